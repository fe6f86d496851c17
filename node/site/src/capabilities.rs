//! Asks which features an election has, so that pages mention only what exists.

use tamga_labels::ballot::BallotKind;
use tamga_ledger::tally::CertainResult;

use super::Scene;

impl Scene {
    /// Returns whether the ledger identifies voters itself. Only then are there holders, station reports and members.
    pub(super) fn has_roll(&self) -> bool {
        self.definition.has_roll() && !self.is_parallel()
    }

    /// Returns whether there are scanner counts to show or to wait for. Without station keys they are optional.
    pub(super) fn has_machine_counts(&self) -> bool {
        self.has_roll() || self.view().results.machine_protocols.n > 0
    }

    /// Returns whether the totals leave out the units that await a recount.
    pub(super) fn excludes_recounts(&self) -> bool {
        self.supplement.certain.first().is_some_and(CertainResult::excludes_recounts)
    }

    /// Returns what the whole election's voters choose between.
    pub(super) fn ballot_kind(&self) -> BallotKind {
        BallotKind::for_election(&self.definition)
    }

    /// Returns the heading of a column of candidates, lists or answers.
    pub(super) fn choice_column(&self) -> &'static str {
        self.ballot_kind().column(self.lang)
    }

    /// Returns the heading of a list of candidates, lists or answers.
    pub(super) fn choices_heading(&self) -> &'static str {
        self.ballot_kind().heading(self.lang)
    }

    /// Returns the heading for the number of people who may vote.
    pub(super) fn electorate_word(&self) -> &'static str {
        if self.has_roll() { self.say("Voters on the roll") } else { self.say("Registered voters") }
    }

    /// Returns the label of a protocol's short code. Only a station that runs Tamga prints it on the paper.
    pub(super) fn code_word(&self) -> &'static str {
        if self.has_roll() { self.say("Code on the paper protocol") } else { self.say("Code") }
    }

    /// Returns the heading for the number of people who voted.
    pub(super) fn voters_word(&self) -> &'static str {
        if self.has_roll() { self.say("Identified") } else { self.say("Voters who took part") }
    }

    /// Returns the heading for a share of the people who may vote.
    pub(super) fn turnout_word(&self) -> &'static str {
        if self.has_roll() {
            self.say("Share of the voters on the roll")
        } else {
            self.say("Share of the registered voters")
        }
    }
}
