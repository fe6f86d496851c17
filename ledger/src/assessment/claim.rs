//! One account of a unit's ballots, and its comparison with the protocol in force.
//!
//! A *pile* is a unit's ballots for one constituency. Every account is reduced to [`Figure`]s about piles, so nothing
//! after this module needs to know what kind of fault a difference may be.

use super::{Account, AccountStatus, Source, total};
use crate::ids::KeyId;
use crate::kinds::LineValue;
use crate::record::UnitId;
use crate::state::{ProtocolInForce, State};
use crate::tally::{ballots_counted_differently, majority_line};
use itertools::Itertools as _;

/// A figure that may be true of a pile instead of its protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Figure<'a> {
    /// The pile has these counts.
    Counts(&'a [u64]),
    /// The pile has this many ballots, marked in an unknown way.
    Unread(u64),
    /// The pile has this many ballots, so some are missing from its counts or are a surplus.
    Size(u64),
    /// The protocol proves nothing, so the pile may be anything that the unit could hold.
    SetAside,
    /// The line that is the base of the majority has this value.
    Line(u64),
    /// The station has this electorate.
    Electorate(u64),
}

impl Figure<'_> {
    pub(super) fn ballots(self) -> Option<u64> {
        match self {
            Self::Counts(counts) => Some(total(counts)),
            Self::Unread(ballots) | Self::Size(ballots) => Some(ballots),
            Self::SetAside | Self::Line(_) | Self::Electorate(_) => None,
        }
    }
}

/// The unit whose accounts are compared, with its protocol in force.
#[derive(Clone, Copy)]
pub(super) struct Subject<'a> {
    pub(super) state: &'a State,
    pub(super) unit: UnitId,
    /// The constituency whose counts the unit shows, or 0.
    pub(super) home: u32,
    pub(super) protocol: Option<&'a ProtocolInForce>,
}

impl<'a> Subject<'a> {
    pub(super) fn new(state: &'a State, unit: UnitId) -> Self {
        let home = state.definition().shown_constituency(unit.station);
        Self { state, unit, home, protocol: state.hand_protocol(unit) }
    }

    pub(super) fn counts(self) -> &'a [u64] {
        self.protocol.map_or(&[], |protocol| &protocol.counts)
    }

    /// Returns the ballots that the protocol states for a constituency.
    pub(super) fn ballots(self, constituency: u32) -> u64 {
        let hidden = self.protocol.and_then(|protocol| protocol.cells.get(&constituency));
        let shown = if constituency == self.home { total(self.counts()) } else { 0 };
        shown + hidden.map_or(0, |(ballots, _)| u64::from(*ballots))
    }

    pub(super) fn all_ballots(self) -> u64 {
        let cells = self.protocol.into_iter().flat_map(|protocol| protocol.cells.values());
        total(self.counts()) + cells.map(|(ballots, _)| u64::from(*ballots)).sum::<u64>()
    }

    pub(super) fn line(self, code: &str) -> Option<u64> {
        self.protocol?.lines.iter().find(|line| line.code == code).map(|line| line.value)
    }

    /// Returns the constituencies for which the unit can have a pile.
    pub(super) fn piles(self) -> std::ops::RangeInclusive<u32> {
        let definition = self.state.definition();
        if definition.has_roll() { 1..=definition.constituencies().len() as u32 } else { self.home.max(1)..=self.home }
    }
}

/// An account, with the figures in which it departs from the protocol in force.
pub(super) struct Claim<'a> {
    subject: Subject<'a>,
    pub(super) account: Account,
    /// Each figure with its constituency.
    pub(super) figures: Vec<(u32, Figure<'a>)>,
    /// The values of `account.differing_lines`.
    line_values: Vec<u64>,
    /// Whether the protocol has ballots that this account of their number lacks.
    pub(super) finds_surplus: bool,
    /// Whether more of the account's entries may arrive.
    pub(super) is_incomplete: bool,
}

impl<'a> Claim<'a> {
    pub(super) fn new(subject: Subject<'a>, source: Source, leaf: Option<u64>, signers: &[KeyId]) -> Self {
        let state = subject.state;
        // A station's members never sign together with organisations.
        let of_organisations = signers.iter().take_while(|key| !state.is_station_key(key));
        let organisations = of_organisations.filter_map(|key| state.organisation_of(key));
        let account = Account {
            source,
            status: AccountStatus::Agrees,
            leaf,
            signers: signers.to_vec(),
            organisations: organisations.sorted_unstable().dedup().map(str::to_owned).collect(),
            as_of_ms: None,
            counts: Vec::new(),
            ballots: None,
            remote_ballots: None,
            difference: 0,
            differing_piles: Vec::new(),
            differing_lines: Vec::new(),
            answered_by: None,
        };
        let figures = Vec::new();
        Self { subject, account, figures, line_values: Vec::new(), finds_surplus: false, is_incomplete: false }
    }

    pub(super) fn differs(&self) -> bool {
        !self.figures.is_empty() || !self.line_values.is_empty()
    }

    /// Returns whether `earlier` already had every figure in which this claim differs.
    pub(super) fn repeats(&self, earlier: &Self) -> bool {
        let earlier_lines = || earlier.account.differing_lines.iter().zip(&earlier.line_values);
        self.figures.iter().all(|figure| earlier.figures.contains(figure))
            && self.account.differing_lines.iter().zip(&self.line_values).all(|line| earlier_lines().contains(&line))
    }

    /// Notes a figure that differs from the protocol by `ballots`.
    pub(super) fn depart(&mut self, constituency: u32, figure: Figure<'a>, ballots: u64) {
        self.figures.push((constituency, figure));
        self.account.difference = self.account.difference.saturating_add(ballots);
    }

    /// Compares the counts of the unit's own pile, if there are any.
    pub(super) fn compare_counts(&mut self, counts: &'a [u64]) {
        if counts.is_empty() {
            return;
        }
        let subject = self.subject;
        self.account.counts = counts.to_vec();
        self.account.ballots = Some(total(counts));
        let ballots = match subject.counts() {
            [] => subject.ballots(subject.home).abs_diff(total(counts)),
            shown => ballots_counted_differently(shown, counts),
        };
        if ballots > 0 {
            self.depart(subject.home, Figure::Counts(counts), ballots);
        } else if subject.counts().is_empty() {
            self.account.status = AccountStatus::NotCompared;
        }
    }

    /// Compares a hidden cell by its commitment. Another commitment may hide any other counts.
    pub(super) fn compare_cell(&mut self, constituency: u32, ballots: u32, commitment: [u8; 32]) {
        let in_force = self.subject.protocol.and_then(|protocol| protocol.cells.get(&constituency));
        if in_force.is_none_or(|(size, own)| *size != ballots || own.to_bytes() != commitment) {
            self.reject_pile(constituency, ballots.into());
        }
    }

    /// Notes that a pile has `ballots` which need not be marked as the protocol says.
    pub(super) fn reject_pile(&mut self, constituency: u32, ballots: u64) {
        let affected = ballots.max(self.subject.ballots(constituency));
        if affected > 0 {
            self.depart(constituency, Figure::Unread(ballots), affected);
        }
    }

    /// Compares the lines that both the account and the protocol have.
    pub(super) fn compare_lines(&mut self, lines: &[LineValue]) {
        let Some(protocol) = self.subject.protocol else { return };
        let definition = self.subject.state.definition();
        let stated = |own: &LineValue| lines.iter().find(|line| line.code == own.code && line.value != own.value);
        for line in protocol.lines.iter().filter_map(stated) {
            self.account.differing_lines.push(line.code.clone());
            self.line_values.push(line.value);
            if majority_line(definition) == Some(line.code.as_str()) {
                self.depart(1, Figure::Line(line.value), 0);
            }
        }
        if self.line_values.is_empty() {
            return;
        }
        let merged: Vec<LineValue> = protocol.lines.iter().map(|own| stated(own).unwrap_or(own).clone()).collect();
        let in_force = definition.stated_electorate(&protocol.lines);
        if let Some(electorate) = definition.stated_electorate(&merged).filter(|stated| Some(*stated) != in_force) {
            self.depart(self.subject.home, Figure::Electorate(electorate), 0);
        }
    }

    /// Compares numbers of ballots or voters. Each is for one constituency, or with `None` for all but the unit's own.
    /// Of those voters, `void` received no ballot, and nothing says which.
    pub(super) fn compare_sizes(&mut self, sizes: impl Iterator<Item = (Option<u32>, u64)> + Clone, void: u64) {
        let subject = self.subject;
        let remote = || subject.all_ballots() - subject.ballots(subject.home);
        let counted = |pile: Option<u32>| pile.map_or_else(remote, |number| subject.ballots(number));
        let mut shortfall: u64 = 0;
        let mut surplus: u64 = 0;
        for (pile, stated) in sizes.clone() {
            let account = &mut self.account;
            let sum = if pile == Some(subject.home) { &mut account.ballots } else { &mut account.remote_ballots };
            *sum.get_or_insert(0) += stated;
            let ballots = counted(pile);
            shortfall += stated.saturating_sub(ballots);
            surplus += ballots.saturating_sub(stated);
        }
        let own_void = void.min(self.account.ballots.unwrap_or(0));
        self.account.ballots = self.account.ballots.map(|voters| voters - own_void);
        self.account.remote_ballots = self.account.remote_ballots.map(|voters| voters.saturating_sub(void - own_void));

        let missing = shortfall.saturating_sub(void);
        let unexplained_void = void.saturating_sub(shortfall);
        let surplus = surplus + unexplained_void;
        if surplus > 0 && self.is_incomplete {
            self.account.status = AccountStatus::NotCompared;
        }
        self.finds_surplus = surplus > 0 && !self.is_incomplete;
        self.account.difference = if self.finds_surplus { missing.max(surplus) } else { missing };
        if self.account.difference == 0 {
            return;
        }
        for (pile, stated) in sizes {
            let more = stated.saturating_sub(counted(pile)).min(missing);
            let fewer = if self.finds_surplus { counted(pile).saturating_sub(stated) + unexplained_void } else { 0 };
            let piles = pile.map_or_else(|| subject.piles(), |number| number..=number);
            for number in piles.filter(|number| pile.is_some() || *number != subject.home) {
                let ballots = subject.ballots(number);
                let size = (ballots + more).saturating_sub(fewer);
                self.figures.extend((size != ballots).then_some((number, Figure::Size(size))));
            }
        }
    }
}
