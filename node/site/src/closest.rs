//! The closest races: for each constituency, the smallest gap between a candidate with a seat and the one next in line.

use maud::{Markup, html};
use tamga_ledger::tally::{Contest, ElectedCandidate, Seats, seats_with_lots};

use super::frame::PageContent;
use super::race::{self, Outlook, Race};
use super::{Response, Scene, candidate, map, results, status};

/// The number of closest races shown on the home page.
const HOME_RACES_MAX: usize = 3;

/// A candidate's lead over the candidate who would otherwise take their seat.
#[derive(Debug)]
pub(super) struct SeatLead {
    pub(super) holder: ElectedCandidate,
    /// The candidate next in line for this seat, or `None` if nobody else with votes is eligible for it.
    pub(super) challenger: Option<ElectedCandidate>,
}

impl SeatLead {
    pub(super) fn votes(&self) -> u64 {
        self.holder.votes.saturating_sub(self.challenger.as_ref().map_or(0, |challenger| challenger.votes))
    }
}

/// Returns the lead of each candidate who wins a seat on the current counts. `order` lists all ballot positions, and is
/// used to break ties.
///
/// A winner's challenger is the candidate who would get the seat if it were reallocated without the winner. This method
/// respects the gender quota.
pub(super) fn seat_leads(contest: &Contest<'_>, order: &[Vec<u32>]) -> Vec<SeatLead> {
    let allocate = |counts: &[u64]| match seats_with_lots(
        contest.candidates,
        counts,
        contest.seats,
        contest.same_sex_max,
        order,
    ) {
        Seats::Filled { elected } => elected,
        _ => Vec::new(),
    };
    let holders = allocate(contest.counts);
    let lead = |holder: &ElectedCandidate| {
        let without = contest.counts.iter().zip(1..);
        let without = without.map(|(votes, position)| if position == holder.position { 0 } else { *votes });
        let challenger = allocate(&without.collect::<Vec<u64>>()).into_iter().find(|one| !holders.contains(one));
        SeatLead { holder: holder.clone(), challenger }
    };
    holders.iter().map(lead).collect()
}

/// Finds, in each constituency, the smallest lead that a seat's winner has over a challenger. Returns these leads in
/// ascending order, omitting constituencies that have none.
fn rank<'a>(scene: &Scene, races: &'a [Race<'a>]) -> Vec<(&'a Race<'a>, SeatLead)> {
    let narrowest = |race: &'a Race<'a>| {
        let contested = race.seat_leads(scene).into_iter().filter(|lead| lead.challenger.is_some());
        Some((race, contested.min_by_key(SeatLead::votes)?))
    };
    let has_count = |race: &&Race<'_>| matches!(race.outlook, Outlook::Ahead | Outlook::Elected);
    let mut ranked: Vec<_> = races.iter().filter(has_count).filter_map(narrowest).collect();
    ranked.sort_by_key(|(_, lead)| lead.votes());
    ranked
}

/// Serves `GET /{lang}/closest`, which lists all constituencies, sorted by the winning margin for their last seat.
pub(super) fn page(scene: Scene) -> Response {
    if scene.is_single_office() || !scene.definition.counting_rules().is_empty() {
        return results::page(scene);
    }
    let races = race::all(&scene);
    let ranked = rank(&scene, &races);
    let main = html! {
        @if scene.definition.has_sex() {
            p {
                (scene.say(
                    "For each constituency, the smallest gap between a candidate who would have a seat on the current \
                     count and the candidate next in line for it. Gaps take the gender quota into account."
                ))
            }
        } @else {
            p { (scene.say("For each constituency, the gap between the last winner and the candidate next in line.")) }
        }
        (status::render_election(&scene))
        ol.closest.races { @for (race, lead) in &ranked { (item(&scene, race, lead)) } }
    };
    PageContent::new("closest", scene.say("Closest races"), main).json("/api/v1/results").answer(&scene)
}

/// Renders the home page's short list of the closest races.
pub(super) fn section(scene: &Scene, races: &[Race<'_>]) -> Markup {
    let ranked = rank(scene, races);
    html! {
        @if !ranked.is_empty() {
            section.panel aria-labelledby="closest" {
                h2 #closest { a href=(scene.link("closest")) { (scene.say("Closest races")) } }
                ol.closest { @for (race, lead) in ranked.iter().take(HOME_RACES_MAX) { (item(scene, race, lead)) } }
            }
        }
    }
}

fn item(scene: &Scene, race: &Race<'_>, lead: &SeatLead) -> Markup {
    html! {
        li {
            p.gap { small { (scene.say("Gap in votes")) } " " strong { (scene.lang.number(lead.votes())) } }
            div {
                p { strong { (race::link(scene, race)) } " " small { (map::race_status(scene, race).1) } }
                ul.first {
                    @for one in std::iter::once(&lead.holder).chain(&lead.challenger) {
                        li {
                            (candidate::link(scene, race.constituency, one.position)) " "
                            span.n { (scene.lang.number(one.votes)) }
                        }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::Candidate;

    use super::*;

    fn leads(sexes: &[u8], counts: &[u64]) -> Vec<(u32, Option<u32>, u64)> {
        let candidate = |(sex, position): (&u8, u32)| Candidate {
            position,
            name_ky: String::new(),
            name_ru: String::new(),
            sex: *sex,
        };
        let candidates: Vec<Candidate> = sexes.iter().zip(1..).map(candidate).collect();
        let contest = Contest { candidates: &candidates, counts, seats: 3, same_sex_max: 2 };
        let leads = seat_leads(&contest, &[candidates.iter().map(|one| one.position).collect()]);
        // Without a tie, each lead must be the margin that the ledger computes by search.
        for margin in contest.margins().into_iter().flatten().filter(|margin| margin.elected) {
            let lead = leads.iter().find(|lead| lead.holder.position == margin.position);
            assert_eq!(lead.map(SeatLead::votes), margin.votes, "{counts:?}");
        }
        leads
            .iter()
            .map(|lead| (lead.holder.position, lead.challenger.as_ref().map(|one| one.position), lead.votes()))
            .collect()
    }

    #[test]
    fn the_challenger_is_the_next_candidate_whom_the_quota_allows() {
        let expected = [(1, Some(3), 113), (2, Some(3), 26), (4, Some(5), 2)];
        assert_eq!(leads(&[0, 0, 0, 1, 1], &[253, 166, 140, 51, 49, 0, 0]), expected);
        assert_eq!(leads(&[0, 0, 0, 1], &[9, 8, 7, 1, 0, 0])[2], (4, None, 1), "no other woman stands");
        assert_eq!(leads(&[0, 1, 0, 1], &[53, 33, 23, 23, 0, 0])[2], (3, Some(4), 0), "a tie");
    }
}
