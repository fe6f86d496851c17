//! The votes from opened totals. No station publishes them, so tables by place need rows for them to add up.

use super::TableBuilder;
use tamga_ledger::definition::VisitorCounts;
use tamga_spreadsheets::Cell;

/// The remote votes for one ballot position. A count is `None` if its total has not been opened.
pub(super) struct RemoteVotes {
    pub(super) constituency: u32,
    pub(super) position: Cell,
    /// The candidate's name, "against all" or "invalid".
    pub(super) choice: Cell,
    pub(super) hand: Option<u64>,
    pub(super) machine: Option<u64>,
    pub(super) is_annulled: bool,
}

impl TableBuilder<'_> {
    /// Returns the label for the votes from opened totals. If stations count visitors' ballots together with those of
    /// their own voters, the opened totals contain only the ballots of very small units.
    pub(super) fn remote_label(&self) -> &'static str {
        if !self.definition.has_roll() {
            tamga_labels::publication::remote_label(self.language)
        } else if self.definition.choices().visitor_counts == VisitorCounts::Joined {
            self.language.say("Hidden ballots")
        } else {
            self.language.say("Remote votes")
        }
    }

    /// Returns the remote votes for each ballot position of each constituency that has an opened total.
    pub(super) fn remote_votes(&self) -> impl Iterator<Item = RemoteVotes> {
        self.results.tally.constituencies.iter().flat_map(move |row| {
            let known = self.definition.constituency(row.constituency);
            (0..row.hand.remote_counts.len().max(row.machine.remote_counts.len()))
                .filter(move |place| self.is_listed(row.constituency, *place))
                .map(move |place| RemoteVotes {
                    constituency: row.constituency,
                    position: self.position(row.constituency, place),
                    choice: self.choice(known, place),
                    hand: row.hand.remote_counts.get(place).copied(),
                    machine: row.machine.remote_counts.get(place).copied(),
                    is_annulled: !row.standing.annulled_by.is_empty(),
                })
        })
    }
}
