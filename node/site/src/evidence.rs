//! Renders the assessment: a contest's standing with its sums, and a unit's accounts beside its scans.

use crate::lang::SiteFormat as _;
use std::sync::Arc;

use maud::{Html, html};
use tamga_labels::assessment::table::AccountTable;
use tamga_labels::assessment::{ContestEvidence, EvidenceFormatter, concerns, terms};
use tamga_labels::causes;
use tamga_labels::parallel::words::caution;
use tamga_ledger::assessment::{Agreement, Dispute, Source, Standing, UnitAssessment};
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Content, Countersign, LineValue};
use tamga_ledger::record::UnitId;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_words::say;

use super::certain::unit_number;
use super::marks::Whose;
use super::race::{self, Race};
use super::{Scene, scans};

/// The most units that a summary names, and that a contest's own page does.
const BRIEF_UNITS_MAX: usize = 3;
const UNITS_MAX: usize = 30;
/// The most constituencies whose evidence a national page explains. It only links to the others.
const CONTESTS_MAX: usize = 3;

impl Scene {
    pub(super) fn wording(&self) -> EvidenceFormatter<'_> {
        let organisations = &self.site.core.trust().election().organisations;
        EvidenceFormatter { definition: &self.definition, language: self.lang, organisations }
    }

    /// Adds a disputed or refuted standing to a title.
    pub(super) fn mark(&self, title: &str, standing: Standing) -> String {
        terms::mark(title, standing, self.lang)
    }

    /// Appends the warning about a disputed or refuted result to a text that readers share.
    pub(super) fn warn(&self, text: String, standing: Standing) -> String {
        match terms::warning(standing, self.lang) {
            Some(warning) => format!("{text} {warning}."),
            None => text,
        }
    }

    /// Returns whether other evidence contradicts a unit's protocol, which then must not be shown in green.
    pub(super) fn is_contradicted(&self, unit: UnitId) -> bool {
        self.supplement.assessed_unit(unit).is_some_and(|one| one.needs_attention || one.status == Agreement::Differs)
    }

    /// Cites the entries that have resolved a flag on one of a unit's entries, if any have.
    pub(super) fn resolve_flag(&self, unit: UnitId, code: u16) -> Option<String> {
        let flag = self.supplement.assessed_unit(unit)?.explained_flags.iter().find(|flag| flag.code == code)?;
        Some(terms::resolution(flag, self.lang))
    }
}

/// Renders what the evidence says about a contest and its largest units, or nothing if its result needs no remark.
pub(super) fn render_brief(scene: &Scene, constituency: u32) -> Html {
    render_notice(scene, constituency, BRIEF_UNITS_MAX, None)
}

/// Renders the evidence for a page whose status already has the warning. A summary names only the largest units.
pub(super) fn render_below_status(scene: &Scene, constituency: u32, is_summary: bool) -> Html {
    let title = html! { (scene.say("The figures in question")) };
    render_notice(scene, constituency, if is_summary { BRIEF_UNITS_MAX } else { UNITS_MAX }, Some(title))
}

/// Renders only the first sentence of [`render_brief`], for a card.
pub(super) fn render_heading(scene: &Scene, constituency: u32) -> Html {
    let heading = scene.supplement.evidence(constituency).and_then(|contest| scene.wording().heading(contest));
    html! { @if let Some(heading) = heading { p.note.preliminary { (heading) } } }
}

/// Renders a contest's evidence. `title` takes the place of the warning about a dispute.
fn render_notice(scene: &Scene, constituency: u32, units_max: usize, title: Option<Html>) -> Html {
    let wording = scene.wording();
    let Some(contest) = scene.supplement.evidence(constituency) else {
        let warning = terms::warning(scene.supplement.standing(constituency), wording.language);
        let warning = warning.filter(|_| title.is_none());
        return html! { @if let Some(warning) = warning { div.band { p { strong { (warning) } } } } };
    };
    let Some(heading) = wording.heading(contest) else { return html! {} };
    let title = title.filter(|_| contest.standing >= Standing::Disputed);
    html! {
        div class=(if contest.dispute.is_some() { "evidence band" } else { "evidence note preliminary" }) {
            p { strong { @if let Some(title) = title { (title) } @else { (heading) } } }
            @for line in wording.describe_open_acts(contest) { p { (line) } }
            // Nobody leads a vote that is annulled.
            @if !super::notices::is_contest_annulled(scene, constituency) {
                @for line in wording.explain_sums(contest) { p data-whose=(Whose::Contest(constituency)) { (line) } }
            }
            @if let Some(dispute) = &contest.dispute { (render_dispute(scene, constituency, dispute, units_max)) }
            @else {
                @let units = scene.supplement.needing_attention().into_iter().filter(|one| concerns(one, constituency));
                p.units {
                    @for one in units.take(units_max) { (unit_number(scene, one.unit)) " " }
                    (render_more(scene, contest.units_needing_attention, units_max))
                }
            }
        }
    }
}

/// Renders a dispute's units and the next step. A summary of many units folds them.
fn render_dispute(scene: &Scene, constituency: u32, dispute: &Dispute, units_max: usize) -> Html {
    let wording = scene.wording();
    // One unit's stake can be far below the margin. It is their sum that puts the result in doubt.
    let stake = dispute.units.iter().map(|one| one.votes).fold(0, u64::saturating_add);
    let count = scene.lang.number(dispute.units.len() as u64);
    let total = format!("{} ({count}): {}", scene.say("Need attention"), wording.describe_stake(stake));
    let list = html! {
        ul.causes {
            @for one in dispute.units.iter().take(units_max) {
                li {
                    @if let Some(unit) = one.unit { (unit_number(scene, unit)) }
                    @else { (wording.name_place(one)) }
                    ". " (causes::reason(&scene.definition, one.reason, wording.language))
                    @let gains = wording.list_gains(constituency, &one.gains);
                    @if gains.is_empty() { " (" (wording.describe_stake(one.votes)) ")" } @else { ": " (gains) }
                }
            }
            @if dispute.units.len() > units_max { li { (render_more(scene, dispute.units.len(), units_max)) } }
        }
        p { (terms::step(dispute.step, wording.language)) }
        @if let Some(enough) = wording.describe_enough(dispute) { p { (enough) } }
    };
    html! {
        @if dispute.units.len() > BRIEF_UNITS_MAX {
            details open[units_max > BRIEF_UNITS_MAX] { summary { (total) } (list) }
        } @else { (list) }
    }
}

fn render_more(scene: &Scene, total: usize, shown: usize) -> Html {
    let list = if scene.is_parallel() { "differences" } else { "irregularities" };
    html! {
        @if total > shown { a href=(scene.link(list)) { (say!(scene, "and {count} more", count = total - shown)) } }
    }
}

/// Renders the evidence about the worst disputes, each under the name of its constituency.
pub(super) fn render_national(scene: &Scene, races: &[Race<'_>]) -> Html {
    let mut disputed: Vec<&Race<'_>> = races.iter().filter(|race| race.is_disputed()).collect();
    disputed.sort_by_key(|race| std::cmp::Reverse(race.standing));
    html! {
        @for one in disputed.into_iter().take(CONTESTS_MAX) {
            @let title = html! { (race::link(scene, one)) ": " (terms::standing(one.standing, scene.lang)) };
            (render_notice(scene, one.constituency.number, BRIEF_UNITS_MAX, Some(title)))
        }
    }
}

/// Renders a link to the protocols that need a second look, if there are any.
pub(super) fn render_attention_link(scene: &Scene) -> Html {
    let count = scene.supplement.assessed.iter().filter(|unit| unit.needs_attention).count();
    html! {
        @if count > 0 {
            p {
                a href=(scene.link("irregularities")) {
                    (say!(scene, "Protocols that need a second look: {count}.", count))
                }
            }
        }
    }
}

/// Renders each contest's differences, added up for each candidate and set against the margin.
pub(super) fn render_sums(scene: &Scene) -> Html {
    let wording = scene.wording();
    let has_sums = |contest: &&ContestEvidence| contest.is_notable() || !contest.differences.is_empty();
    html! {
        @for contest in scene.supplement.contests.iter().filter(has_sums) {
            @if let Some(known) = scene.definition.constituency(contest.constituency) {
                h2 { (scene.constituency_name(known)) }
            }
            (render_heading(scene, contest.constituency))
            @for line in scene.wording().explain_sums(contest) { p { (line) } }
            @for sum in contest.differences.iter().filter(|_| scene.is_single_office()) {
                (render_table(scene, AccountTable::from_sum(wording, contest.constituency, sum), &html! {}))
            }
        }
    }
}

/// Renders one row for each unit that needs a second look, largest difference first.
pub(super) fn render_attention(scene: &Scene) -> Html {
    const ROWS_MAX: usize = 300;
    let units = scene.supplement.needing_attention();
    html! {
        @if !units.is_empty() {
            h2 #attention { (scene.say("Need attention")) }
            ul.causes {
                @for one in units.iter().take(ROWS_MAX) {
                    li { (unit_number(scene, one.unit)) " " (scene.wording().describe_problems(one).join(" ")) }
                }
                @if units.len() > ROWS_MAX { li { (say!(scene, "and {count} more", count = units.len() - ROWS_MAX)) } }
            }
        }
    }
}

/// Renders a line for a station's row in a list, if any of these units needs a second look.
pub(super) fn render_flag<'a>(scene: &Scene, units: impl IntoIterator<Item = &'a Arc<UnitAssessment>>) -> Html {
    let needs_attention = units.into_iter().any(|unit| unit.needs_attention);
    html! { @if needs_attention { br; small.flag { (scene.say("These figures need a second look.")) } } }
}

/// Renders how a unit's accounts compare. Only a unit that needs attention is shown as a warning.
pub(super) fn render_status(scene: &Scene, unit: &UnitAssessment) -> Html {
    let wording = scene.wording();
    html! {
        @if let Some(heading) = wording.unit_heading(unit) {
            div.evidence.note.preliminary[unit.needs_attention] id=(format!("evidence-{}", unit.unit.unit)) {
                p { strong { (heading) } }
                @for line in wording.describe_unit(unit) { p { (line) } }
            }
        }
    }
}

/// Renders the assessment of a unit's protocol on a page that compares it with a paper. That the ledger's own accounts
/// agree is left out, because a reader would take it for a statement about their paper.
pub(super) fn render_elsewhere(scene: &Scene, unit: UnitId) -> Html {
    let assessed = scene.supplement.assessed_unit(unit);
    html! {
        @if let Some(assessed) = assessed.filter(|one| one.needs_attention || one.status != Agreement::Agrees) {
            (render_status(scene, assessed))
        }
        @if scene.is_contradicted(unit) {
            @let address = format!("{}#accounts-{}", scene.link(&format!("stations/{}", unit.station)), unit.unit);
            p { a href=(address) { (scene.say("All counts side by side")) " →" } }
        }
    }
}

/// Renders a unit's accounts beside its scans. They are folded if they all agree. May block on I/O.
pub(super) fn render_accounts(scene: &Scene, id: UnitId) -> Html {
    let scans = scans::render_unit(scene, id);
    let Some(unit) = scene.supplement.assessed_unit(id).filter(|unit| unit.in_force().is_some()) else {
        return html! { div.scans { (scans) } };
    };
    let omissions = html! { @if let Some(text) = scene.wording().describe_omissions(unit) { p.aside { (text) } } };
    let mut table = AccountTable::from_unit(scene.wording(), unit);
    if unit.status != Agreement::Differs && !unit.needs_attention {
        link_headings(scene, &mut table);
        return html! {
            div.scans { (scans) }
            details.more { summary { (scene.say("All counts side by side")) } (table.render()) (omissions) }
        };
    }
    add_differing_lines(scene, unit, &mut table);
    html! {
        h3 { (scene.say("All counts side by side")) }
        (render_table(scene, table, &scans))
        (omissions)
        p.why { (caution(scene.lang)) }
    }
}

/// Adds the form's lines to the copies that differ in them, and to the protocol.
fn add_differing_lines(scene: &Scene, unit: &UnitAssessment, table: &mut AccountTable<'_>) {
    let copies = unit.differing().filter(|one| one.source == Source::Copy && !one.differing_lines.is_empty());
    let leaves: Vec<u64> = copies.filter_map(|copy| copy.leaf).collect();
    let protocol = scene.view().unit(unit.unit).and_then(|view| view.hand.as_ref());
    let Some(protocol) = protocol.filter(|_| !leaves.is_empty()) else { return };
    for column in &mut table.columns {
        match column.leaf {
            Some(leaf) if leaf == protocol.leaf => column.lines.clone_from(&protocol.lines),
            Some(leaf) if leaves.contains(&leaf) => column.lines = read_copy_lines(scene, leaf).unwrap_or_default(),
            _ => {}
        }
    }
}

fn read_copy_lines(scene: &Scene, leaf: u64) -> Option<Vec<LineValue>> {
    let entry = Entry::from_bytes(&scene.site.core.entry(LeafIndex::new(leaf).ok()?)?).ok()?;
    Some(Content::decode_as::<Countersign>(&record_of(&entry)?).ok()?.lines)
}

/// Renders a table of accounts beside `scans`, with links to its records.
pub(super) fn render_table(scene: &Scene, mut table: AccountTable<'_>, scans: &Html) -> Html {
    link_headings(scene, &mut table);
    table.render_beside(scans)
}

fn link_headings(scene: &Scene, table: &mut AccountTable<'_>) {
    for column in &mut table.columns {
        column.title = scene.hyphenate(&column.title);
        column.link = column.leaf.map(|leaf| scene.link(&format!("records/{leaf}")));
    }
}
