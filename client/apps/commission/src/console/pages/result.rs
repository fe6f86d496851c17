//! The result: each contest's status, in the words of `tamga_labels::status`, and its public figures.

use super::super::names;
use super::super::steps::{deciding_title, find_form};
use super::page::Page;
use super::{accounts, places};
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use tamga_labels::assessment::{ContestEvidence, EvidenceSummary, terms};
use tamga_labels::ballot::{self, BallotKind};
use tamga_labels::marks::Whose;
use tamga_labels::status::{StatusFormatter, stage_label};
use tamga_labels::{counting, number, outcome};
use tamga_ledger::assessment::{ContestAssessment, Step};
use tamga_ledger::kinds::{Constituency, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::ContestStatus;
use tamga_ledger::state::Legal;
use tamga_ledger::tally::{CertainResult, Coverage, Outcome, Reason, Remedy, Turnout};
use tamga_words::{Language, say};
use tamga_workflows::open_seats::list_open_contests;

/// The results of all contests under one set of acts.
pub(super) struct ContestResults<'a> {
    page: &'a Page,
    legal: Legal,
    assessed: Vec<ContestAssessment>,
    evidence: EvidenceSummary,
    pub(super) statuses: Vec<ContestStatus>,
}

/// One contest of [`ContestResults`].
#[derive(Clone, Copy)]
pub(super) struct Contest<'a> {
    pub(super) constituency: &'a Constituency,
    pub(super) result: &'a CertainResult,
    pub(super) status: &'a ContestStatus,
    evidence: &'a ContestEvidence,
}

impl<'a> ContestResults<'a> {
    pub(super) fn new(page: &'a Page, legal: Legal) -> Self {
        let results = page.view.results_with(legal.clone());
        Self {
            page,
            legal,
            assessed: results.contests.clone(),
            evidence: EvidenceSummary::from(&*results),
            statuses: results.statuses.clone(),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Contest<'_>> {
        let constituencies = self.page.definition().constituencies().iter();
        let all = constituencies.zip(&self.assessed).zip(self.statuses.iter().zip(&self.evidence.contests));
        all.map(|((constituency, assessed), (status, evidence))| Contest {
            constituency,
            result: &assessed.result,
            status,
            evidence,
        })
    }

    /// Renders every contest whose polls have closed. A sheet for signing also explains each counting rule's steps.
    pub(super) fn render(&self, is_sheet: bool) -> Html {
        let page = self.page;
        let language = page.language;
        let shown: Vec<_> =
            self.iter().filter(|one| !matches!(one.status.outcome, Outcome::Voting | Outcome::NoVote)).collect();
        let Some(first) = shown.first() else { return html! {} };
        let chamber = counting::national_seats(page.definition(), shown.iter().map(|one| one.result));
        html! {
            section id="result" {
                h2 { (language.say("Result")) }
                @if let Some(chamber) = chamber.filter(|_| shown.len() > 1) {
                    div.verdict { p.outcome { (chamber.headline(language)) } }
                    (render_step(&chamber.summary(language)))
                }
                @let open = list_open_contests(page.state(), &self.legal, &self.assessed);
                @for contest in &shown {
                    @let own = open.iter().filter(|one| one.result.constituency == contest.constituency.number);
                    @let steps = own.flat_map(|one| one.steps.keys());
                    @let forms = steps.filter_map(|step| Some((*step, find_form(*step)?)));
                    @let place = Some(Scope::Constituency(contest.constituency.number));
                    section.contest data-constituency=(contest.constituency.number) data-stage=(contest.status.stage.slug())
                        data-standing=(contest.status.standing.slug())
                        data-whose=(Whose::Contest(contest.constituency.number)) {
                        (self.render_status(*contest))
                        @for (step, path) in forms.filter(|_| may_record_acts(page)) {
                            a.button.quiet.screen href=(places::link(page, path, place)) {
                                (deciding_title(step, page.definition(), language))
                            }
                        }
                        (render_votes(page, *contest, &self.legal))
                        (self.render_facts(*contest))
                    }
                    @if is_sheet {
                        @let whose = Whose::Contest(contest.constituency.number);
                        @for step in counting::explain(page.definition(), contest.result, language) {
                            div data-whose=(whose) { (render_step(&step)) }
                        }
                    }
                }
                (self.render_unconfirmed())
                @if let Some(revision) = ballot::describe_revision(first.result, language) { p.hint { (revision) } }
            }
        }
    }

    /// Renders a contest's title, its outcome with the reason, and its stage.
    fn render_status(&self, contest: Contest<'_>) -> Html {
        let page = self.page;
        let language = page.language;
        let status = contest.status;
        let election = page.state().election().map(|election| &**election);
        let formatter = StatusFormatter::new(page.definition(), language).with_founders(election);
        let own = std::slice::from_ref(status);
        // The outcome itself names those whom a quorum has declared instead.
        let is_other = status.declaration.as_ref().is_some_and(|act| !act.is_current)
            && !status.have_seats_changed
            && contest.result.other_declaration.is_none();
        html! {
            h3 {
                (names::title(&contest.constituency.title, language)) " "
                span.badge.stage { (stage_label(status.stage, language)) }
            }
            div.verdict { (render_outcome(page, contest)) }
            @if let Some(support) = formatter.describe_support(own) { p.support { (support) } }
            p.stage { (formatter.describe_stage(status)) }
            @if let Some(open) = formatter.describe_open(own) { p.open-matters { (open) } }
            @if let Some((leaf, positions)) = self.legal.declared.get(&status.constituency).filter(|_| is_other) {
                p.declared {
                    (language.say("declared elected by the act in entry")) " " (leaf) ": "
                    strong { (contest.describe_declared(page, positions)) }
                }
            }
            (render_annulled_in_totals(page, contest.count_annulled_in_total()))
        }
    }

    /// Renders the figures behind a contest's shares, and the annulled units that had ballots for it.
    fn render_facts(&self, Contest { result, .. }: Contest<'_>) -> Html {
        let page = self.page;
        let language = page.language;
        let definition = page.definition();
        let turnout = result.turnout;
        let annulled_voters = page.state().count_annulled_voters(&self.legal, result.constituency);
        let had_ballots = |unit: &&UnitId| {
            definition.shown_constituency(unit.station) == result.constituency
                || page.state().hidden_cell_in_force(**unit, result.constituency).is_some_and(|cell| cell.ballots > 0)
        };
        let annulled = self.legal.annulled_units.keys().filter(had_ballots);
        let annulled: Vec<String> =
            annulled.map(|unit| names::place(definition, Scope::Unit(*unit), language)).collect();
        html! {
            ul.facts {
                @if definition.needs_majority() && result.base.value > 0 {
                    @let needed = number(result.vote_shares().majority(), language);
                    li.threshold {
                        (say!(language, "50 %: a majority needs {needed} of the votes counted so far", needed))
                    }
                }
                li data-figure="base" {
                    (language.say("Percentage base")) " (" (ballot::base(definition, result.base.kind, language)) "): "
                    (number(result.base.value, language))
                }
                li data-figure="counted due" {
                    (language.say("Protocols")) ": " (format_coverage(result.coverage, language))
                }
                @if !annulled.is_empty() {
                    li.annulled { (say!(language, "Voting was annulled at: {places}", places = annulled.join("; "))) }
                }
                @let share = format_turnout(turnout, language);
                @let [voters, roll] = [turnout.voters, turnout.roll].map(|count| number(count, language));
                li data-figure="legal-turnout legal-voters roll" {
                    (say!(language, "Turnout: {share} ({voters} of {roll})", share, voters, roll))
                }
                @if annulled_voters > 0 {
                    @let voters = number(annulled_voters, language);
                    li { (say!(language, "Of these, voters at annulled stations: {voters}", voters)) }
                }
            }
        }
    }

    /// Lists the units that a confirmation would resolve, each with a link to the form for that act.
    fn render_unconfirmed(&self) -> Html {
        const LISTED_MAX: usize = 100;
        let page = self.page;
        let language = page.language;
        let causes = self.assessed.iter().flat_map(|contest| &contest.result.bound.causes);
        let causes = causes.filter(|cause| cause.remedy == Remedy::Confirmation);
        let mut units: BTreeSet<UnitId> = causes.flat_map(|cause| &cause.units).map(|one| one.unit).collect();
        let disputed = self.assessed.iter().filter_map(|contest| contest.dispute.as_ref()).flat_map(|one| &one.units);
        units.extend(disputed.filter(|one| one.step == Step::Confirm).filter_map(|one| one.unit));
        html! {
            @if may_record_acts(page) && !units.is_empty() {
                ul.screen id="unconfirmed" {
                    @for scope in units.iter().take(LISTED_MAX).copied().map(Scope::Unit) {
                        li {
                            (names::place(page.definition(), scope, language)) ": "
                            a href=(places::link(page, "/acts/new/confirm", Some(scope))) {
                                (language.say("Confirm a protocol"))
                            }
                        }
                    }
                    @if units.len() > LISTED_MAX { li { "… (" (units.len()) ")" } }
                }
            }
        }
    }
}

impl Contest<'_> {
    /// Names the candidates whom an act declares elected, and says how that compares with the result.
    pub(super) fn describe_declared(self, page: &Page, positions: &[u32]) -> String {
        outcome::describe_declared(page.definition(), self.constituency, self.result, positions, page.language)
    }

    /// Returns the number of ballots of annulled units that are still in the opened total.
    pub(super) fn count_annulled_in_total(self) -> u64 {
        let causes = self.result.bound.causes.iter();
        causes.filter(|cause| cause.reason == Reason::AnnulledInTotal).map(|cause| cause.ballots).sum()
    }
}

fn may_record_acts(page: &Page) -> bool {
    page.territory().is_none() && page.state().seal(Stage::Archive).is_none()
}

/// Renders the current result. Renders nothing while the polls are open.
pub(super) fn render_current(page: &Page) -> Html {
    ContestResults::new(page, page.state().legal_at(page.now_ms)).render(false)
}

pub(super) fn render_annulled_in_totals(page: &Page, ballots: u64) -> Html {
    let language = page.language;
    html! {
        @if ballots > 0 {
            p.waits { (say!(language, "Ballots of annulled stations that are still in the total: {ballots}", ballots)) }
        }
    }
}

/// Warns that a table's rows overlap, if `territories` has a region and one of its districts.
pub(super) fn render_nesting_note(page: &Page, territories: impl Iterator<Item = u32>) -> Html {
    let listed: BTreeSet<u32> = territories.collect();
    let mut known = listed.iter().filter_map(|number| page.definition().territory(*number));
    html! {
        @if known.any(|territory| listed.contains(&territory.parent)) {
            p.hint { (page.language.say("A region's row includes its districts, so do not add them to it.")) }
        }
    }
}

/// Formats a turnout as a percentage, or as a dash if there is none.
pub(super) fn format_turnout(turnout: Turnout, language: Language) -> String {
    turnout.hundredths.map_or_else(|| "—".to_owned(), |share| language.share(share))
}

pub(super) fn format_coverage(coverage: Coverage, language: Language) -> String {
    say!(language, "{received} of {total}", received = coverage.n, total = coverage.of)
}

/// Renders a bar that is filled to `hundredths` of a per cent. The figure must also appear as text beside it.
pub(super) fn render_bar(hundredths: u32, marks_half: bool) -> Html {
    let width = format!("{}%", f64::from(hundredths.min(10_000)) / 100.0);
    html! {
        svg.bar aria-hidden="true" {
            rect.track width="100%" height="100%" rx="3" {}
            rect.fill width=(width) height="100%" rx="3" {}
            @if marks_half { line x1="50%" x2="50%" y1="-35%" y2="135%" {} }
        }
    }
}

/// Renders a contest's outcome, its reason, and what the evidence says about it.
pub(super) fn render_outcome(page: &Page, contest: Contest<'_>) -> Html {
    let Contest { constituency, result, .. } = contest;
    let mut lines = outcome::describe_winners(page.definition(), constituency, result, page.language);
    if let Some(first) = lines.first_mut() {
        *first = terms::mark(first, contest.status.standing, page.language);
    }
    lines.extend(outcome::describe_bound(page.definition(), result, page.language));
    lines.extend(StatusFormatter::new(page.definition(), page.language).describe_reason(contest.status));
    html! {
        @for line in lines { p.outcome { (line) } }
        (accounts::render_contest(page, contest.evidence))
    }
}

/// Renders a contest's choices in order of votes, with the winners in bold, and the seats of lists.
fn render_votes(page: &Page, Contest { constituency, result, status, .. }: Contest<'_>, legal: &Legal) -> Html {
    let language = page.language;
    let definition = page.definition();
    let candidates = constituency.candidates.len();
    let mut rows: Vec<(usize, u64)> = result.counts.iter().copied().enumerate().collect();
    rows.sort_by_key(|(index, votes)| if *index < candidates { (0, Reverse(*votes)) } else { (*index, Reverse(0)) });
    rows.retain(|(index, votes)| *index != candidates || *votes > 0 || definition.offers_against_all());
    let shares = result.vote_shares();
    let marks_half = definition.needs_majority() && result.base.value > 0;
    let allocation = result.allocation();
    html! {
        table.wide.bars {
            thead { tr {
                th colspan="2" { (BallotKind::new(definition, constituency.number).column(language)) }
                th.n { (language.say("Votes")) } th.n { "%" }
                @if let Some(allocation) = allocation {
                    th.n {
                        @if allocation.is_final { (language.say("Seats")) }
                        @else { (language.say("Provisional seats")) }
                    }
                }
            } }
            tbody { @for (index, votes) in rows {
                @let position = constituency.candidates.get(index).map(|one| one.position);
                tr data-winner=[position.filter(|one| status.winners.contains(one))] data-whose=(Whose::Choice(index)) {
                    th scope="row" {
                        (names::ballot_row(definition, result.constituency, index, language))
                        @if legal.struck(constituency.number).any(|struck| Some(struck) == position) {
                            " " small.waits { (language.say("struck off: votes do not count")) }
                        }
                    }
                    td.graph { @if let Some(share) = shares.get(index) { (render_bar(share, marks_half)) } }
                    td.n data-figure="votes" { (number(votes, language)) }
                    td.n data-figure="share" {
                        @if let Some(share) = shares.get_with_invalid(index) { (language.share(share)) }
                    }
                    @if let Some(allocation) = allocation {
                        td.n data-figure="seats-won" { @if let Some(list) = allocation.lists.get(index) { (list.seats) } }
                    }
                }
            } }
        }
    }
}

/// Renders one step of a counting rule's calculation.
fn render_step(step: &counting::Step) -> Html {
    html! {
        p.step { (step.text) }
        @if let Some(table) = &step.table {
            table.wide.step {
                thead { tr {
                    @for (column, heading) in table.headings.iter().enumerate() { th.n[column > 0] { (heading) } }
                } }
                tbody { @for row in &table.rows {
                    tr { @for (column, cell) in row.iter().enumerate() { td.n[column > 0] { (cell) } } }
                } }
            }
        }
    }
}
