//! One claim about a unit's ballots, and its comparison with the protocol in force.
//!
//! A *pile* is a unit's ballots for one constituency. Every account is reduced to [`Figure`]s about piles, so nothing
//! after this module needs to know what kind of fault a difference may be.

use super::lines::Sheet;
use super::{Account, AccountStatus, Source, total};
use crate::ids::KeyId;
use crate::kinds::{Basis, Form, LineValue};
use crate::record::UnitId;
use crate::state::{Document, ProtocolInForce, State};
use crate::tally::ballots_counted_differently;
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

/// A [`Figure`] that outlives the state.
#[derive(Debug, Clone)]
pub(super) enum OwnedFigure {
    Counts(Vec<u64>),
    Other(Figure<'static>),
}

impl From<Figure<'_>> for OwnedFigure {
    fn from(figure: Figure<'_>) -> Self {
        match figure {
            Figure::Counts(counts) => Self::Counts(counts.to_vec()),
            Figure::Unread(ballots) => Self::Other(Figure::Unread(ballots)),
            Figure::Size(ballots) => Self::Other(Figure::Size(ballots)),
            Figure::SetAside => Self::Other(Figure::SetAside),
            Figure::Line(value) => Self::Other(Figure::Line(value)),
            Figure::Electorate(value) => Self::Other(Figure::Electorate(value)),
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
    /// The unit's protocols and copies, oldest first.
    pub(super) documents: &'a [Document],
    /// The one of them that is `protocol`. A parallel count has none.
    pub(super) document: Option<&'a Document>,
}

impl<'a> Subject<'a> {
    pub(super) fn new(state: &'a State, unit: UnitId) -> Self {
        let home = state.definition().shown_constituency(unit.station);
        let protocol = state.hand_protocol(unit);
        let documents = state.unit_claims(unit).map_or(&[][..], |claims| &claims.documents);
        let document = documents.iter().find(|one| protocol.is_some_and(|in_force| in_force.leaf == one.leaf));
        Self { state, unit, home, protocol, documents, document }
    }

    /// Iterates over the hand protocols that have the figures in force, oldest first.
    pub(super) fn same_protocols(self) -> impl Iterator<Item = &'a Document> {
        let is_same = move |one: &&Document| self.document.is_some_and(|in_force| in_force.has_same_figures(one));
        self.documents.iter().filter(|one| one.is_original(Basis::Hand)).filter(is_same)
    }

    /// Returns the form of a document. A copy names none, and is read on the form in force.
    pub(super) fn form(self, document: Option<&Document>) -> Option<&'a Form> {
        let forms = self.state.definition().forms();
        let named = document.into_iter().chain(self.document).find_map(|one| one.form.as_ref());
        named.map_or_else(|| forms.values().next(), |name| forms.get(name))
    }

    fn sheet(self) -> Option<Sheet<'a>> {
        self.protocol.map(|protocol| Sheet { form: self.form(None), lines: &protocol.lines, counts: &protocol.counts })
    }

    /// Returns the figures that would repair the relations of the protocol in force, unless it is left out anyway.
    pub(super) fn repaired_figures(self) -> Vec<Figure<'static>> {
        let is_usable = self.protocol.is_some_and(|protocol| !protocol.blocked) && self.home != 0;
        self.sheet().filter(|_| is_usable).map_or_else(Vec::new, |sheet| sheet.repair_relations(self))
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
    pub(super) subject: Subject<'a>,
    pub(super) account: Account,
    /// The leaf of its latest entry. Only a later one can answer it.
    pub(super) leaf: u64,
    pub(super) document: Option<&'a Document>,
    /// Whether it is only weighed up to what the unit can hold.
    pub(super) is_limited: bool,
    /// Each figure with its constituency.
    pub(super) figures: Vec<(u32, Figure<'a>)>,
    /// The values of `account.differing_lines`.
    pub(super) line_values: Vec<u64>,
    /// Whether the protocol has ballots that this account of their number lacks.
    pub(super) finds_surplus: bool,
    /// Whether more of the account's entries may arrive.
    pub(super) is_incomplete: bool,
}

impl<'a> Claim<'a> {
    /// Creates the claim of one entry.
    pub(super) fn new(subject: Subject<'a>, source: Source, leaf: u64, signers: &[KeyId]) -> Self {
        let mut claim = Self::from_sum(subject, source, leaf);
        claim.account.leaf = Some(leaf);
        claim.account.signers = signers.to_vec();
        claim
    }

    /// Creates the claim of a logged document, with its counts and its hidden piles.
    pub(super) fn from_document(subject: Subject<'a>, source: Source, document: &'a Document) -> Self {
        let mut claim =
            Self { document: Some(document), ..Self::new(subject, source, document.leaf, &document.signers) };
        claim.account.organisations.clone_from(&document.organisations);
        claim.compare_counts(&document.counts);
        for (constituency, (ballots, commitment)) in &document.cells {
            claim.compare_cell(*constituency, *ballots, commitment.to_bytes());
        }
        claim
    }

    /// Creates a claim that outputs cite no single entry for.
    pub(super) fn from_sum(subject: Subject<'a>, source: Source, leaf: u64) -> Self {
        let account = Account {
            source,
            status: AccountStatus::Agrees,
            leaf: None,
            signers: Vec::new(),
            organisations: Vec::new(),
            as_of_ms: None,
            counts: Vec::new(),
            ballots: None,
            remote_ballots: None,
            difference: 0,
            differing_piles: Vec::new(),
            differing_lines: Vec::new(),
            answered_by: None,
            is_impossible: false,
        };
        Self {
            subject,
            account,
            leaf,
            document: None,
            is_limited: false,
            figures: Vec::new(),
            line_values: Vec::new(),
            finds_surplus: false,
            is_incomplete: false,
        }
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

    /// Compares the lines that both the account and the protocol have, and what they mean.
    pub(super) fn compare_lines(&mut self, lines: &[LineValue]) {
        let Some(protocol) = self.subject.protocol else { return };
        let stated = |own: &LineValue| lines.iter().find(|line| line.code == own.code && line.value != own.value);
        for line in protocol.lines.iter().filter_map(stated) {
            self.account.differing_lines.push(line.code.clone());
            self.line_values.push(line.value);
        }
        self.compare_meaning(lines);
    }

    /// Adds the sizes, electorates and bases that `lines` claim, unless the protocol in force claims them too.
    pub(super) fn compare_meaning(&mut self, lines: &[LineValue]) {
        let subject = self.subject;
        let Some(in_force) = subject.sheet().filter(|_| !lines.is_empty()) else { return };
        let counts =
            if self.account.counts.is_empty() && self.is_limited { in_force.counts } else { &self.account.counts };
        if lines == in_force.lines && counts == in_force.counts {
            return;
        }
        let mut known = in_force.list_figures(subject);
        known.push(Figure::Size(subject.ballots(subject.home)));
        for figure in (Sheet { form: subject.form(self.document), lines, counts }).list_figures(subject) {
            let pile = if matches!(figure, Figure::Line(_)) { 1 } else { subject.home };
            if !known.contains(&figure) && pile != 0 {
                known.push(figure);
                self.figures.push((pile, figure));
            }
        }
    }

    /// Compares the number of all the unit's ballots. The difference may be in any of its piles.
    pub(super) fn compare_total(&mut self, size: u64) {
        let subject = self.subject;
        let counted = subject.all_ballots();
        self.account.ballots = Some(size);
        if size < counted && self.is_incomplete {
            self.account.status = AccountStatus::NotCompared;
            return;
        }
        self.finds_surplus = size < counted;
        self.account.difference = size.abs_diff(counted);
        for pile in subject.piles() {
            let own = (subject.ballots(pile) + size).saturating_sub(counted);
            self.figures.extend((own != subject.ballots(pile)).then_some((pile, Figure::Size(own))));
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
