//! A table of hand-counted votes by place, whose rows visibly add up to a constituency's result.
//!
//! Every table ends with the remote votes and the total. It uses only counts that are public by themselves (stations'
//! shown counts and opened totals), so no difference between its figures reveals a hidden cell.

use crate::lang::SiteFormat as _;
use std::cmp::Reverse;

use maud::{Html, html};
use tamga_labels::publication;
use tamga_ledger::definition::VisitorCounts;
use tamga_ledger::tally::{BaseKind, BasisResult};

use super::marks::Whose;
use super::notices::Place;
use super::race::Race;
use super::{Scene, remote_notice};

/// The number of candidates who get a column of their own in a table of all candidates.
const CANDIDATE_COLUMNS_MAX: usize = 5;

/// A column of figures in a table of votes. Where a variant holds an index, it is the candidate's ballot position minus
/// one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum VoteColumn {
    /// One candidate's votes, under the heading "Votes".
    Votes(usize),
    /// The column with one candidate's share of the vote.
    Share(usize),
    /// A column with one candidate's votes. Its heading is the candidate's name.
    Candidate(usize),
    /// The column for all ballots that are not shown in a `Candidate` column.
    Others,
    /// The column with the total number of ballots.
    Ballots,
}

impl VoteColumn {
    /// Returns the value of the `sort` parameter that sorts by this column, or `None` if the column is not sortable.
    pub(super) fn sort_key(self) -> Option<String> {
        match self {
            Self::Votes(_) => Some("votes".to_owned()),
            Self::Share(_) => Some("share".to_owned()),
            Self::Candidate(place) => Some((place + 1).to_string()),
            Self::Ballots => Some("ballots".to_owned()),
            Self::Others => None,
        }
    }

    /// Returns the [mark](super::marks) that says what the column's figures are.
    pub(super) const fn figure(self) -> &'static str {
        match self {
            Self::Share(_) => "part-share",
            Self::Others => "other-ballots",
            Self::Votes(_) | Self::Candidate(_) | Self::Ballots => "votes",
        }
    }

    pub(super) const fn whose(self) -> Option<Whose> {
        match self {
            Self::Votes(place) | Self::Share(place) | Self::Candidate(place) => Some(Whose::Choice(place)),
            Self::Others | Self::Ballots => None,
        }
    }
}

/// Adds `counts` to `sum`, position by position.
pub(super) fn add(sum: &mut Vec<u64>, counts: &[u64]) {
    sum.resize(sum.len().max(counts.len()), 0);
    sum.iter_mut().zip(counts).for_each(|(sum, count)| *sum = sum.saturating_add(*count));
}

/// Returns the sum of `counts`.
pub(super) fn total(counts: &[u64]) -> u64 {
    counts.iter().copied().fold(0, u64::saturating_add)
}

/// Returns whether stations count visitors' ballots together with their own voters' ballots. In that case, only the
/// counts of very small units are hidden.
pub(super) fn are_visitors_joined(scene: &Scene) -> bool {
    scene.has_roll() && scene.definition.choices().visitor_counts == VisitorCounts::Joined
}

/// Returns whether a constituency's count still lacks its remote votes.
pub(super) fn awaits_remote(scene: &Scene, constituency: u32, count: &BasisResult) -> bool {
    if scene.has_roll() {
        !count.remote_opened && !are_visitors_joined(scene)
    } else {
        !count.remote_opened && count.remote_counts.is_empty() && scene.definition.remote_ballots_max(constituency) > 0
    }
}

/// Returns the label for votes from an opened total of hidden cells, as opposed to the counts that stations publish.
pub(super) fn remote_label(scene: &Scene) -> &'static str {
    if !scene.has_roll() {
        publication::remote_label(scene.lang)
    } else if are_visitors_joined(scene) {
        scene.say("Hidden ballots")
    } else {
        scene.say("Remote votes")
    }
}

/// Returns a note that explains the table row labelled with [`remote_label`].
pub(super) fn explain_remote(scene: &Scene) -> &'static str {
    if !scene.has_roll() {
        publication::explain_remote(scene.lang)
    } else if are_visitors_joined(scene) {
        scene.say(
            "Hidden ballots come from stations and mobile boxes with too few voters to publish a count. Only their \
             total is public.",
        )
    } else {
        scene.say(
            "Remote votes were cast at other polling stations, or at places with too few voters to publish a count. \
             Only their total is public, to keep each vote secret.",
        )
    }
}

/// The columns of a table of votes, and the constituency that it is about.
pub(super) struct VoteTable<'a> {
    pub(super) race: &'a Race<'a>,
    pub(super) columns: Vec<VoteColumn>,
}

impl<'a> VoteTable<'a> {
    pub(super) const fn new(race: &'a Race<'a>, columns: Vec<VoteColumn>) -> Self {
        Self { race, columns }
    }

    /// Creates a table with columns for the leading candidates, all other ballots and the total. The candidate at
    /// index `required` gets a column even if they are not among the leaders.
    pub(super) fn with_leaders(race: &'a Race<'a>, required: Option<usize>) -> Self {
        let votes = |place: &usize| Reverse(race.row.hand.counts.get(*place).copied());
        let mut places: Vec<usize> = (0..race.constituency.candidates.len()).collect();
        places.sort_by_key(|place| (Some(*place) != required, votes(place)));
        places.truncate(CANDIDATE_COLUMNS_MAX);
        places.sort_by_key(|place| (votes(place), *place));
        let columns = places.into_iter().map(VoteColumn::Candidate).chain([VoteColumn::Others, VoteColumn::Ballots]);
        Self::new(race, columns.collect())
    }

    /// Returns the figure to show in `column` for a row with these vote counts, or `None` if there is no figure. Vote
    /// shares are in hundredths of a per cent.
    pub(super) fn value(&self, column: VoteColumn, counts: &[u64]) -> Option<u64> {
        let ballots = (!counts.is_empty()).then(|| total(counts))?;
        let struck = &self.race.row.standing.struck;
        let votes = |place: usize| counts.get(place).copied();
        match column {
            VoteColumn::Votes(place) | VoteColumn::Candidate(place) => votes(place),
            VoteColumn::Share(place) if struck.contains(&(place as u32 + 1)) => None,
            VoteColumn::Share(place) => {
                self.race.row.shares_within(&self.race.result, counts).get(place).map(u64::from)
            }
            VoteColumn::Others => {
                let shown =
                    |column: &VoteColumn| if let VoteColumn::Candidate(place) = column { votes(*place) } else { None };
                Some(self.columns.iter().filter_map(shown).fold(ballots, u64::saturating_sub))
            }
            VoteColumn::Ballots => Some(ballots),
        }
    }

    /// Renders the table's caption, which says so if the votes are annulled.
    pub(super) fn caption(&self, scene: &Scene) -> Html {
        let notice = Place::Contest(self.race.constituency.number).render_label(scene);
        html! { caption { (scene.say("Votes counted by hand")) (notice) } }
    }

    /// Returns a column's heading.
    pub(super) fn heading(&self, scene: &Scene, column: VoteColumn) -> String {
        scene.hyphenate(match column {
            VoteColumn::Candidate(place) => {
                let position = place as u32 + 1;
                let name = self.race.names(scene, std::iter::once(position));
                let is_struck = self.race.row.standing.struck.contains(&position);
                return if is_struck { format!("{name} ({})", super::constituency::struck_out(scene)) } else { name };
            }
            VoteColumn::Votes(_) => scene.say("Votes"),
            VoteColumn::Share(_) if self.race.result.base.kind == BaseKind::ValidBallots => {
                scene.say("Share of the valid votes")
            }
            VoteColumn::Share(_) => scene.say("Share of all ballots"),
            VoteColumn::Others => scene.say("All other ballots"),
            VoteColumn::Ballots => scene.say("Total ballots"),
        })
    }

    /// Renders one row of the vote table. `counts` is empty if no votes have been counted for that row.
    pub(super) fn row(&self, scene: &Scene, label: &Html, whose: Option<Whose>, counts: &[u64]) -> Html {
        let format = |column: VoteColumn, value: u64| match (column, u32::try_from(value)) {
            (VoteColumn::Share(_), Ok(hundredths)) => scene.lang.share(hundredths),
            _ => scene.lang.number(value),
        };
        html! {
            tr data-whose=[whose] {
                th scope="row" { (label) }
                @for column in &self.columns {
                    td.n {
                        (self.value(*column, counts).map_or_else(|| "–".to_owned(), |value| format(*column, value)))
                    }
                }
            }
        }
    }

    /// Renders the table's footer, with rows for unlisted stations, remote ballots and the constituency's total.
    /// `unlisted` holds the summed counts of the stations that the table leaves out.
    pub(super) fn footer(&self, scene: &Scene, unlisted: &[u64]) -> Html {
        let hand = &self.race.row.hand;
        let is_pending = awaits_remote(scene, self.race.constituency.number, hand);
        let remote = html! {
            (remote_label(scene))
            @if is_pending { " " small { (scene.say("not included")) } }
            (remote_notice::render(scene, self.race.constituency.number))
        };
        html! {
            tfoot {
                @if total(unlisted) > 0 {
                    (self.row(scene, &html! { (scene.say("All other stations")) }, Some(Whose::Rest), unlisted))
                }
                @if is_pending || !hand.remote_counts.is_empty() {
                    (self.row(scene, &remote, Some(Whose::Remote), &hand.remote_counts))
                }
                (self.row(scene, &html! { (scene.say("Total")) }, None, &hand.counts))
            }
        }
    }
}
