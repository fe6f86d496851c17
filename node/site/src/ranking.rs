//! The table that ranks candidates by their votes, for a constituency or a territory.

use std::cmp::Reverse;

use maud::{Markup, html};
use tamga_ledger::kinds::{Candidate, Constituency};

use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::{Scene, constituency, words};

/// The figures for a table that ranks candidates by their votes.
pub(super) struct RankingTable<'a> {
    pub(super) caption: &'a str,
    pub(super) constituency: &'a Constituency,
    /// Votes by ballot position, followed by "against all" and invalid ballots.
    pub(super) counts: &'a [u64],
    pub(super) shares: ShareColumn,
    /// The constituency's result, if the table covers a whole constituency. Only then are winners and the 50 % line
    /// marked.
    pub(super) race: Option<&'a Race<'a>>,
}

/// Renders a whole constituency's candidates, ranked by their votes.
pub(super) fn for_race(scene: &Scene, race: &Race<'_>) -> Markup {
    let ranking = RankingTable {
        caption: constituency::count_caption(scene, race.by_hand),
        constituency: race.constituency,
        counts: &race.basis().counts,
        shares: ShareColumn::for_race(scene, race, race.by_hand),
        race: Some(race),
    };
    ranking.render(scene)
}

impl RankingTable<'_> {
    /// Renders the candidates in order of votes, with bars, followed by "against all" and invalid ballots.
    pub(super) fn render(&self, scene: &Scene) -> Markup {
        let candidates = &self.constituency.candidates;
        let mut order: Vec<(usize, &Candidate)> = candidates.iter().enumerate().collect();
        order.sort_by_key(|(place, _)| (Reverse(self.votes(*place)), *place));
        let has_half_line = self.race.is_some() && scene.definition.needs_majority();
        // Marking the two leaders would suggest a second round that may never be held.
        let marked = self.race.filter(|race| !has_half_line || race.outlook != Outlook::Ahead);
        let against_all = scene.definition.offers_against_all().then_some((words::AGAINST_ALL, candidates.len()));
        let rest = against_all.into_iter().chain([(words::INVALID, candidates.len() + 1)]);
        html! {
            table.ranking {
                caption { (self.caption) }
                thead {
                    tr {
                        th scope="col" { (scene.t(words::CANDIDATE)) }
                        th.n scope="col" { (scene.t(words::VOTES)) }
                        th.n scope="col" { (scene.hyphenate(self.shares.heading(scene))) }
                    }
                }
                tbody {
                    @for (place, candidate) in order {
                        tr.elected[marked.is_some_and(|race| race.is_first(candidate.position))] {
                            th scope="row" {
                                (scene.lang.candidate(candidate))
                                (self.notes(scene, candidate))
                                (self.shares.bar(place, has_half_line))
                            }
                            (self.figures(scene, place))
                        }
                    }
                    @for (word, place) in rest {
                        tr.rest { th scope="row" { (scene.t(word)) } (self.figures(scene, place)) }
                    }
                }
            }
            @if has_half_line || scene.has_rules_4() {
                p.aside {
                    @if has_half_line { (self.shares.describe_majority(scene)) " " }
                    (self.shares.describe_base(scene))
                }
            }
        }
    }

    fn votes(&self, place: usize) -> u64 {
        self.counts.get(place).copied().unwrap_or(0)
    }

    fn figures(&self, scene: &Scene, place: usize) -> Markup {
        html! { td.n { (scene.lang.number(self.votes(place))) } td.n { (self.shares.format(scene, place)) } }
    }

    fn notes(&self, scene: &Scene, candidate: &Candidate) -> Markup {
        let position = candidate.position;
        html! {
            @if let Some(race) = self.race {
                @if race.is_first(position) {
                    @match race.outlook {
                        Outlook::Elected => { " " small.sure { "✓ " (race::elected_label(scene)) } },
                        Outlook::SecondRound => { " " small.sure { (scene.say("advances to the second round")) } },
                        _ => {},
                    }
                }
                @if race.by_rule.contains(&position) { " " small { (scene.say("under the gender quota")) } }
                @if race.outlook == Outlook::Elected && race.passed_over.contains(&position) {
                    " " small { (passed_over(scene, candidate.sex)) }
                }
            }
            @if race::struck_positions(scene.view(), self.constituency.number).contains(&position) {
                " " small { (constituency::struck_out(scene)) }
            }
        }
    }
}

const fn passed_over(scene: &Scene, sex: u8) -> &'static str {
    if sex == 0 {
        scene.say("more votes, but all seats open to men are filled")
    } else {
        scene.say("more votes, but all seats open to women are filled")
    }
}
