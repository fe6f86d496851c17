//! Applies the legal choices to the rest of the definition. Without part 6, every answer is that of rules version 3.

use super::choices::{AgainstAllOption, LegalChoices, OneSexRule, Round, VisitorCounts, Visitors};
use super::{Definition, Station};
use std::fmt;
use std::sync::{LazyLock, OnceLock};

/// Remembers [`Definition::last_closing_ms`], which every check of the embargo needs. It follows from the stations, so
/// it never makes two definitions differ, not even in their debug output.
#[derive(Clone, Default, Eq)]
pub(super) struct LastClosing(OnceLock<u64>);

impl PartialEq for LastClosing {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl fmt::Debug for LastClosing {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_tuple("LastClosing").finish_non_exhaustive()
    }
}

impl Definition {
    /// Returns the legal choices, or their defaults if the definition has none.
    #[must_use]
    pub fn choices(&self) -> &LegalChoices {
        static DEFAULTS: LazyLock<LegalChoices> = LazyLock::new(LegalChoices::default);
        self.choices.as_deref().unwrap_or_else(|| &DEFAULTS)
    }

    /// Returns whether the definition states its legal choices.
    #[must_use]
    pub const fn has_choices(&self) -> bool {
        self.choices.is_some()
    }

    /// Returns whether `station` admits a voter who is on the roll of station `home`.
    #[must_use]
    pub fn admits(&self, station: u32, home: u32) -> bool {
        let constituency_of = |number| self.station(number).map_or(0, |station| station.constituency);
        let here = constituency_of(station);
        if station == home || here == 0 {
            return true;
        }
        match self.choices().visitors {
            Visitors::Nobody => false,
            Visitors::OtherConstituencies => here != constituency_of(home),
            Visitors::Everybody => true,
        }
    }

    /// Returns the constituency for which this station's units publish their counts, or 0 if all their cells are
    /// hidden.
    #[must_use]
    pub fn shown_constituency(&self, station: u32) -> u32 {
        self.station(station).map_or(0, |station| self.constituency_shown_by(station))
    }

    /// Like [`shown_constituency`](Self::shown_constituency), without looking the station up.
    pub(crate) fn constituency_shown_by(&self, station: &Station) -> u32 {
        match self.choices().visitor_counts {
            VisitorCounts::Hidden => station.constituency,
            VisitorCounts::Joined => 1,
        }
    }

    /// Returns the ballot positions of a constituency's candidates in the order in which they were registered, or
    /// `None` if ties are decided by lot.
    #[must_use]
    pub fn registration_order(&self, constituency: u32) -> Option<&[u32]> {
        self.choices().registration_order.get((constituency as usize).checked_sub(1)?).map(Vec::as_slice)
    }

    /// Returns whether a vote is held in this constituency. Depending on a legal choice, there may be no vote in a
    /// constituency whose candidates are all of the same sex.
    #[must_use]
    pub fn holds_vote(&self, constituency: u32) -> bool {
        let Some(constituency) = self.constituency(constituency) else { return false };
        let is_limited = self.seat_rule().is_some_and(|rule| (1..constituency.seats).contains(&rule.same_sex_max));
        let is_limited = is_limited && self.counting_rule(constituency.number).is_none();
        let has_one_sex = constituency.candidates.is_sorted_by(|a, b| a.sex == b.sex);
        !(self.choices().one_sex == OneSexRule::DoesNotVote && is_limited && has_one_sex)
    }

    /// Returns whether this election is a second round. If a second round requires a majority and no candidate achieves
    /// it, the election fails.
    #[must_use]
    pub fn is_second_round(&self) -> bool {
        self.choices().round == Round::Second
    }

    /// Returns whether the ballot offers "against all".
    #[must_use]
    pub fn offers_against_all(&self) -> bool {
        self.presentation.as_ref().is_none_or(|presentation| presentation.has_against_all)
            && (!self.is_second_round() || self.choices().second_round.against_all == AgainstAllOption::OnBallot)
    }

    /// Returns whether every form has this line, and none lets it disclose votes.
    pub(super) fn has_public_line(&self, code: &str) -> bool {
        self.forms().values().all(|form| form.lines.iter().any(|line| line.code == code && line.discloses.is_false()))
    }

    /// Returns the latest scheduled closing time of any station, in Unix milliseconds. Extensions are not included.
    #[must_use]
    pub fn last_closing_ms(&self) -> u64 {
        let find = || self.stations().values().map(|station| station.closes_ms).max().unwrap_or(0);
        *self.last_closing.0.get_or_init(find)
    }

    /// Returns the time by which the results must be sealed, if the definition sets a deadline.
    #[must_use]
    pub fn result_deadline_ms(&self) -> Option<u64> {
        self.after_last_closing(self.choices().deadlines.result_ms)
    }

    /// Returns the time by which complaints must be filed, if the definition sets a deadline.
    #[must_use]
    pub fn filing_deadline_ms(&self) -> Option<u64> {
        self.after_last_closing(self.choices().deadlines.complaint_filing_ms)
    }

    fn after_last_closing(&self, duration_ms: u64) -> Option<u64> {
        (duration_ms != 0).then(|| self.last_closing_ms().saturating_add(duration_ms))
    }
}
