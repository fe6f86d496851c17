//! The table that ranks candidates by their votes, for a constituency, a territory or a unit.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::cmp::Reverse;

use maud::{Html, html};
use tamga_labels::ballot::has_own_numbers;
use tamga_ledger::kinds::{Candidate, Code, Constituency, Sex};
use tamga_ledger::record::UnitId;
use tamga_words::say;

use super::marks::Whose;
use super::notices::{self, Place};
use super::race::{self, Outlook, Race};
use super::rounds::colour_class;
use super::shares::ShareColumn;
use super::vote_table::{are_visitors_joined, awaits_remote, explain_remote, remote_label, total};
use super::{Scene, candidate, constituency, remote_notice};

/// The number of candidates that the home page ranks, besides those who have a seat.
const LEADERS_MAX: usize = 6;
/// The longest name, and the longest word in it, that fit beside their figures on a phone.
const NARROW_NAME_MAX: usize = 32;
const NARROW_WORD_MAX: usize = 13;

/// The figures for a table that ranks candidates by their votes.
pub(super) struct RankingTable<'a> {
    pub(super) caption: &'a str,
    pub(super) constituency: &'a Constituency,
    /// Whether the votes were counted by hand, rather than by machine.
    pub(super) by_hand: bool,
    /// The votes, with their shares.
    pub(super) shares: ShareColumn,
    pub(super) votes: RankedVotes<'a>,
}

/// Whose votes a table ranks. The table renders the acts and doubts that concern them.
#[derive(Clone, Copy)]
pub(super) enum RankedVotes<'a> {
    /// A whole constituency's. Only such a table marks the winners and the 50% line.
    Contest(&'a Race<'a>),
    Territory(u32),
    Unit(UnitId),
}

/// Renders a constituency's candidates, ranked by their total votes.
pub(super) fn for_race(scene: &Scene, race: &Race<'_>) -> Html {
    RankingTable::from_race(scene, race).render(scene)
}

/// Like [`for_race`], but adds up a long ballot's minor candidates in one row.
pub(super) fn for_leaders(scene: &Scene, race: &Race<'_>) -> Html {
    let is_long = race.constituency.candidates.len() > LEADERS_MAX + 1;
    RankingTable::from_race(scene, race).render_first(scene, if is_long { LEADERS_MAX } else { usize::MAX })
}

impl<'a> RankingTable<'a> {
    fn from_race(scene: &Scene, race: &'a Race<'a>) -> Self {
        Self {
            caption: constituency::count_caption(scene, race.by_hand),
            constituency: race.constituency,
            by_hand: race.by_hand,
            shares: ShareColumn::for_race(race, race.by_hand),
            votes: RankedVotes::Contest(race),
        }
    }

    const fn race(&self) -> Option<&'a Race<'a>> {
        if let RankedVotes::Contest(race) = self.votes { Some(race) } else { None }
    }

    /// Renders the candidates in order of votes, with bars, followed by "against all", invalid ballots and the total.
    pub(super) fn render(&self, scene: &Scene) -> Html {
        self.render_first(scene, usize::MAX)
    }

    /// Renders the first `rows` candidates, any others who have a seat, and the sum of the rest.
    fn render_first(&self, scene: &Scene, rows: usize) -> Html {
        let candidates = &self.constituency.candidates;
        let mut order: Vec<(usize, &Candidate)> = candidates.iter().enumerate().collect();
        order.sort_by_key(|(place, _)| (Reverse(self.votes(*place)), *place));
        let has_seat = |one: &Candidate| {
            self.race().is_some_and(|race| race.is_first(one.position)) || self.seats(one.position).is_some()
        };
        let (seated, minor): (Vec<_>, Vec<_>) =
            order.split_off(rows.min(order.len())).into_iter().partition(|(_, one)| has_seat(one));
        order.extend(seated);
        let minor_votes = minor.iter().map(|(place, _)| self.votes(*place)).fold(0, u64::saturating_add);
        let has_long_names = order.iter().any(|(_, one)| is_long_name(&scene.lang.candidate(one)));
        let has_half_line = self.race().is_some() && scene.definition.needs_majority();
        // Marking the two leaders would suggest a second round that may never be held.
        let marked = self.race().filter(|race| !has_half_line || race.outlook != Outlook::Ahead);
        let against_all = scene.definition.offers_against_all().then_some((scene.say("Against all"), candidates.len()));
        let rest = against_all.into_iter().chain([(scene.say("Invalid"), candidates.len() + 1)]);
        let has_numbers = has_own_numbers(&scene.definition, self.constituency);
        let number = |one: &Candidate| scene.definition.ballot_number(self.constituency.number, one.position);
        let has_colours = scene.definition.constituencies().len() == 1;
        let contest = self.constituency.number;
        let (notice, place) = match self.votes {
            RankedVotes::Contest(_) => (Place::Contest(contest).render_acts(scene), Place::Contest(contest)),
            RankedVotes::Territory(number) => (notices::render_contest(scene, contest), Place::Territory(number)),
            RankedVotes::Unit(unit) => (html! {}, Place::Unit(unit)),
        };
        let whose = self.whose();
        html! {
            (notice)
            table.ranking.long[has_long_names] data-whose=(whose) {
                caption { (self.caption) (place.render_label(scene)) }
                thead {
                    tr {
                        th scope="col" { (scene.choice_column()) }
                        th.n scope="col" data-figure="votes" { (scene.say("Votes")) }
                        th.n scope="col" data-figure="share" { (scene.hyphenate(self.shares.heading(scene))) }
                    }
                }
                tbody {
                    @for (place, candidate) in order {
                        @let is_marked = marked.is_some_and(|race| race.is_first(candidate.position));
                        @let colour = if has_colours { colour_class(scene, candidate.position) } else { String::new() };
                        tr class=(format!("{colour}{}", if is_marked { " elected" } else { "" }))
                            data-whose=(Whose::Choice(place)) {
                            th scope="row" {
                                @if has_numbers {
                                    small { "№\u{a0}" (number(candidate)) } " "
                                    (candidate::link_after_number(scene, self.constituency, candidate))
                                } @else { (candidate::link(scene, self.constituency, candidate.position)) }
                                (self.notes(scene, candidate))
                                (self.shares.bar(place, has_half_line))
                                (self.origin(scene, place))
                            }
                            (self.figures(scene, place))
                        }
                    }
                    @if !minor.is_empty() {
                        tr.rest data-whose=(Whose::Rest) {
                            th scope="row" { (say!(scene, "and {count} more", count = minor.len())) }
                            td.n { (scene.lang.number(minor_votes)) } td {}
                        }
                    }
                    @for (word, place) in rest {
                        tr.rest data-whose=(Whose::Choice(place)) {
                            th scope="row" { (word) (self.origin(scene, place)) } (self.figures(scene, place))
                        }
                    }
                }
                (self.totals(scene))
            }
            @if !self.remote_counts().is_empty() { p.aside { (explain_remote(scene)) } }
            @if has_half_line || scene.has_rules_4() {
                p.aside data-figure=(if has_half_line { "half majority base" } else { "base" }) data-whose=(whose) {
                    @if has_half_line { (self.shares.describe_majority(scene)) " " }
                    (self.shares.describe_base(scene))
                }
            }
        }
    }

    fn whose(&self) -> String {
        let count = Whose::Contest(self.constituency.number).and(Whose::Count { by_hand: self.by_hand });
        match self.votes {
            RankedVotes::Contest(_) => count,
            RankedVotes::Territory(number) => format!("{count} {}", Whose::Territory(number)),
            RankedVotes::Unit(unit) => format!("{count} {}", Whose::Unit(unit)),
        }
    }

    /// Returns the votes that come from an opened total of hidden cells. It is always empty for a territory.
    fn remote_counts(&self) -> &[u64] {
        self.race().map_or(&[], |race| &race.basis().remote_counts)
    }

    /// Renders a breakdown of the votes at index `place`: those from stations' published counts and those from hidden
    /// cells. Renders nothing until the total of the hidden cells has been opened.
    fn origin(&self, scene: &Scene, place: usize) -> Html {
        let Some(remote) = self.remote_counts().get(place).copied() else { return html! {} };
        let shown = scene.lang.number(self.votes(place).saturating_sub(remote));
        let remote = scene.lang.number(remote);
        html! {
            " "
            small.origin data-figure="station-votes remote-votes" {
                @if are_visitors_joined(scene) {
                    (say!(scene, "{shown} + {remote} from small stations and boxes, counted together", shown, remote))
                }
                @else { (say!(scene, "{shown} at stations + {remote} remote", shown, remote)) }
            }
        }
    }

    /// Renders the total number of ballots. The station and remote subtotals appear above it. While the remote votes
    /// are still pending, a note replaces the subtotals.
    fn totals(&self, scene: &Scene) -> Html {
        let ballots = total(self.shares.0.counts());
        let remote = total(self.remote_counts());
        let is_pending = self.race().is_some_and(|race| awaits_remote(scene, self.constituency.number, race.basis()));
        let row = |label: Html, whose: Option<Whose>, figure: &str| {
            html! { tr data-whose=[whose] { th scope="row" { (label) } td.n { (figure) } td {} } }
        };
        html! {
            tfoot {
                @if is_pending {
                    @let label = html! { (remote_label(scene)) " " small { (scene.say("not included")) } };
                    (row(label, Some(Whose::Remote), "–"))
                } @else if remote > 0 {
                    @let shown = scene.lang.number(ballots.saturating_sub(remote));
                    (row(html! { (scene.say("Ballots counted at stations")) }, Some(Whose::AtStations), &shown))
                    @let label = html! {
                        (remote_label(scene))
                        @if self.by_hand { (remote_notice::render(scene, self.constituency.number)) }
                    };
                    (row(label, Some(Whose::Remote), &scene.lang.number(remote)))
                }
                (row(html! { (scene.say("Total ballots")) }, None, &scene.lang.number(ballots)))
            }
        }
    }

    /// Returns the seats of the list at this ballot position, if it has any.
    fn seats(&self, position: u32) -> Option<u32> {
        let allocation = self.race().filter(|race| race.by_hand)?.result.allocation()?;
        allocation.lists.iter().find(|list| list.position == position && list.seats > 0).map(|list| list.seats)
    }

    fn votes(&self, place: usize) -> u64 {
        self.shares.0.counts().get(place).copied().unwrap_or(0)
    }

    fn figures(&self, scene: &Scene, place: usize) -> Html {
        let is_invalid = place == self.constituency.candidates.len() + 1;
        if is_invalid && self.votes(place) == 0 && scene.definition.lacks_invalid_ballots() {
            return html! { td.n { (scene.say("Not reported")) } td {} };
        }
        html! {
            td.n { (scene.lang.number(self.votes(place))) }
            td.n { (self.shares.format_with_invalid(scene, place)) }
        }
    }

    fn notes(&self, scene: &Scene, candidate: &Candidate) -> Html {
        let position = candidate.position;
        html! {
            @if let Some(seats) = self.seats(position) { " " small.seats { (scene.say("Seats")) ": " (seats) } }
            @if let Some(race) = self.race() {
                @if race.is_first(position) {
                    @match race.outlook {
                        Outlook::Elected => {
                            @let label = race::elected_label_for(scene, race, position);
                            " " small.sure[!race.is_disputed()] { "✓ " (scene.mark(label, race.standing)) }
                        },
                        Outlook::SecondRound => {
                            " " small.sure[!race.is_disputed()] { (scene.say("advances to the second round")) }
                        },
                        _ => {},
                    }
                }
                @if race.by_rule.contains(&position) { " " small { (race::quota_label(scene, race)) } }
                @if race.outlook == Outlook::Elected && race.is_passed_over(position) {
                    " " small { (passed_over(scene, candidate.sex)) }
                }
            }
            @if race::struck_positions(scene.view(), self.constituency.number).contains(&position) {
                " " small { (constituency::struck_out(scene)) }
            }
        }
    }
}

fn is_long_name(name: &str) -> bool {
    name.chars().count() > NARROW_NAME_MAX || name.split([' ', '-']).any(|word| word.chars().count() > NARROW_WORD_MAX)
}

fn passed_over(scene: &Scene, sex: Code<Sex>) -> &'static str {
    if sex == Sex::Male {
        scene.say("more votes, but all seats open to men are filled")
    } else {
        scene.say("more votes, but all seats open to women are filled")
    }
}
