//! Collects the acts and counts that a court's summary reports, from the bundle or from the audited ledger.

use super::irregularities::{Irregularity, find_in_entry};
use super::ledger::LedgerFindings;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::assessment::EvidenceFormatter;
use tamga_ledger::court::{Subject, VerifiedCourt};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{
    ActEffect, Basis, Constituency, Content, Kind, LegalAct, Organisation, PileCount, Protocol, ProtocolBasis, Setup,
    TotalOpening, UnitSetup,
};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::state::RecordedAct;
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_words::Language;

/// An accepted record with one unit's counts.
#[derive(Debug, Clone)]
pub(super) struct CountEntry {
    pub(super) leaf: u64,
    pub(super) time_ms: u64,
    pub(super) unit: UnitId,
    id: RecordId,
    supersedes: Option<RecordId>,
    /// The leaf that a correction replaced, which differs from `supersedes` if that protocol was never sent.
    replaced_leaf: Option<u64>,
    body: CountBody,
}

#[derive(Debug, Clone)]
enum CountBody {
    Protocol(Box<Protocol>),
    /// The counts that a unit's scanner committed to and that the unit's members later revealed.
    Opening(Vec<u64>),
    /// An audit board's count of the paper ballots, which never replaces a protocol. It comes with the constituencies
    /// whose piles the board counted, unless it counted all of the plan's.
    Audit(AuditFinding, Option<Vec<u32>>),
}

/// The outcome of an audit board's count, derived from the flags on the count's record.
#[derive(Debug, Clone, Copy)]
pub(super) enum AuditFinding {
    Agrees,
    Differs,
    /// Ballots were missing, or their seals were broken.
    Unusable,
}

impl AuditFinding {
    fn from_verdict(verdict: &Verdict) -> Self {
        let has = |code: FlagCode| verdict.flags().iter().any(|flag| flag.code == code as u16);
        if has(FlagCode::BallotsUnusable) {
            Self::Unusable
        } else if has(FlagCode::AuditCountDiffers) {
            Self::Differs
        } else {
            Self::Agrees
        }
    }
}

impl CountEntry {
    /// Extracts the counts from an entry. Returns `None` unless it is a unit's accepted protocol, opening or audit
    /// count.
    pub(super) fn new(leaf: u64, entry: &Entry, record: &Record) -> Option<Self> {
        let Scope::Unit(unit) = record.scope else { return None };
        let body = match Kind::from_number(record.kind).filter(|_| entry.verdict.is_accepted())? {
            Kind::Protocol => CountBody::Protocol(Box::new(Content::decode_as::<Protocol>(record).ok()?)),
            Kind::TotalOpening => CountBody::Opening(Content::decode_as::<TotalOpening>(record).ok()?.counts),
            Kind::AuditCount => {
                let piles = Content::decode_as::<PileCount>(record).ok().map(|count| count.piles);
                CountBody::Audit(AuditFinding::from_verdict(&entry.verdict), piles)
            }
            _ => return None,
        };
        let supersedes = record.supersedes.0;
        let replaced_leaf = entry.verdict.replaced_leaf();
        Some(Self { leaf, time_ms: entry.time_ms, unit, id: entry.record_id(), supersedes, replaced_leaf, body })
    }

    pub(super) fn protocol(&self) -> Option<&Protocol> {
        match &self.body {
            CountBody::Protocol(protocol) => Some(protocol),
            CountBody::Opening(_) | CountBody::Audit(..) => None,
        }
    }

    /// Returns the source of a protocol's figures, or `None` for other records.
    pub(super) fn basis(&self) -> Option<ProtocolBasis> {
        self.protocol()?.basis.known()
    }

    /// Returns the public counts by ballot position. The slice is empty if the counts are hidden.
    pub(super) fn counts(&self) -> &[u64] {
        match &self.body {
            CountBody::Protocol(protocol) => &protocol.counts,
            CountBody::Opening(counts) => counts,
            CountBody::Audit(..) => &[],
        }
    }

    fn has_ballots(&self) -> bool {
        let has_hidden = self.protocol().is_some_and(|protocol| protocol.cells.iter().any(|cell| cell.papers > 0));
        has_hidden || self.counts().iter().any(|votes| *votes > 0)
    }

    pub(super) const fn audit_finding(&self) -> Option<AuditFinding> {
        match self.body {
            CountBody::Audit(finding, _) => Some(finding),
            _ => None,
        }
    }

    /// Returns the constituencies whose piles an audit board counted, if its count names them.
    pub(super) fn audited_piles(&self) -> Option<&[u32]> {
        match &self.body {
            CountBody::Audit(_, piles) => piles.as_deref(),
            _ => None,
        }
    }

    pub(super) const fn is_replacement(&self) -> bool {
        self.supersedes.is_some()
    }
}

/// One unit's latest machine count and latest hand protocol.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct UnitCounts<'a> {
    pub(super) machine: Option<&'a CountEntry>,
    pub(super) hand: Option<&'a CountEntry>,
}

impl<'a> UnitCounts<'a> {
    /// Returns the unit's machine count and hand protocol, if both exist and both show their vote counts publicly.
    pub(super) fn comparable(self) -> Option<(&'a CountEntry, &'a CountEntry)> {
        let (machine, hand) = self.machine.zip(self.hand)?;
        (!hand.counts().is_empty() && hand.counts().len() == machine.counts().len()).then_some((machine, hand))
    }
}

/// The legal acts and vote counts that concern a court bundle's subject. They are taken from the ledger if it has been
/// audited, because the bundle may be incomplete or out of date.
pub(super) struct Facts<'a> {
    pub(super) subject: &'a Subject,
    pub(super) definition: &'a Definition,
    pub(super) ledger: Option<&'a LedgerFindings>,
    /// The accepted acts, in ledger order.
    pub(super) acts: Vec<RecordedAct>,
    /// The accepted protocols, openings and audit counts, in ledger order.
    pub(super) counts: Vec<CountEntry>,
    /// The flags, rejections and steps of cases. The steps of one case are in ledger order.
    pub(super) irregularities: Vec<Irregularity>,
    pub(super) units: Vec<UnitId>,
    /// The mobile boxes that the bundle shows to be unused, each with the leaf that declares it.
    pub(super) unused: BTreeMap<UnitId, u64>,
    leaves_in_file: BTreeSet<u64>,
    organisations: &'a [Organisation],
}

impl<'a> Facts<'a> {
    pub(super) fn new(subject: &'a Subject, verified: &'a VerifiedCourt, ledger: Option<&'a LedgerFindings>) -> Self {
        let (acts, mut counts) = match ledger {
            Some(ledger) => (ledger.acts.clone(), ledger.counts.clone()),
            None => read_bundle(verified),
        };
        let definition = ledger.map_or(&verified.definition, |ledger| &ledger.definition);
        let leaves_in_file = verified.items.iter().map(|item| item.leaf.get()).collect();
        let irregularities =
            ledger.map_or_else(|| read_irregularities(verified), |ledger| ledger.irregularities.clone());
        let mut units = subject_units(subject, definition);
        if matches!(subject, Subject::Constituency(_)) {
            // This is `State::is_unused_spare`, as far as the entries at hand show it.
            let used: BTreeSet<UnitId> = counts.iter().filter(|one| one.has_ballots()).map(|one| one.unit).collect();
            let is_station = |unit: &UnitId| used.contains(unit) || !definition.is_spare(unit.station);
            units.retain(is_station);
            counts.retain(|one| is_station(&one.unit));
        }
        let unused = read_unused(verified);
        let organisations = &verified.trust.election().organisations;
        Self { subject, definition, ledger, acts, counts, irregularities, units, unused, leaves_in_file, organisations }
    }

    pub(super) fn format_evidence(&self, language: Language) -> EvidenceFormatter<'a> {
        EvidenceFormatter { definition: self.definition, language, organisations: self.organisations }
    }

    pub(super) fn is_in_file(&self, leaf: u64) -> bool {
        self.leaves_in_file.contains(&leaf)
    }

    /// Returns the constituency whose counts are published by the units that this court bundle covers.
    pub(super) fn constituency(&self) -> Option<&'a Constituency> {
        subject_constituency(self.subject, self.definition)
    }

    /// Returns the legal acts that are in force. If the ledger is unavailable, their status is unknown, so all acts in
    /// the court bundle are returned.
    pub(super) fn standing_acts(&self) -> impl DoubleEndedIterator<Item = &RecordedAct> {
        self.acts.iter().filter(|act| self.ledger.is_none_or(|ledger| ledger.acts_in_force.contains(&act.leaf)))
    }

    /// Returns the latest act in `standing_acts` that has the given effect on the unit or its station.
    pub(super) fn latest_act(&self, unit: UnitId, effect: &ActEffect) -> Option<&RecordedAct> {
        let scopes = [Scope::Unit(unit), Scope::Station(unit.station)];
        self.standing_acts().rfind(|act| act.act.effect == *effect && scopes.contains(&act.scope))
    }

    /// Returns the protocol that `entry` replaces, if it is known.
    pub(super) fn replaced(&self, entry: &CountEntry) -> Option<&CountEntry> {
        self.counts.iter().find(|one| Some(one.id) == entry.supersedes || Some(one.leaf) == entry.replaced_leaf)
    }

    /// Returns whether the ledger shows that `entry` is a recount whose order no longer stands.
    pub(super) fn is_set_aside(&self, entry: &CountEntry) -> bool {
        let in_force = self.ledger.and_then(|ledger| ledger.unit(entry.unit)?.in_force()?.leaf);
        entry.basis().map(ProtocolBasis::side) == Some(Basis::Hand) && in_force.is_some_and(|leaf| leaf < entry.leaf)
    }

    /// Returns the latest counts of each unit that the court bundle covers.
    pub(super) fn latest_counts(&self) -> BTreeMap<UnitId, UnitCounts<'_>> {
        let mut latest: BTreeMap<UnitId, UnitCounts<'_>> =
            self.units.iter().map(|unit| (*unit, UnitCounts::default())).collect();
        for entry in self.counts.iter().filter(|entry| entry.audit_finding().is_none()) {
            let unit = latest.entry(entry.unit).or_default();
            match entry.basis().map(ProtocolBasis::side) {
                Some(Basis::Hand) if self.is_set_aside(entry) => {}
                Some(Basis::Hand) => unit.hand = Some(entry),
                // The results use the scanner's opening, so a machine protocol never takes its place.
                Some(Basis::Machine) if unit.machine.is_some_and(|earlier| earlier.protocol().is_none()) => {}
                _ => unit.machine = Some(entry),
            }
        }
        latest
    }
}

fn read_irregularities(verified: &VerifiedCourt) -> Vec<Irregularity> {
    let asked = verified.items.iter().filter(|item| item.asked);
    asked
        .filter_map(|item| Some(find_in_entry(item.leaf.get(), &item.entry, item.record.as_ref()?)))
        .flatten()
        .collect()
}

/// Returns the units whose last accepted record declares them unused.
fn read_unused(verified: &VerifiedCourt) -> BTreeMap<UnitId, u64> {
    let mut unused = BTreeMap::new();
    for item in verified.items.iter().filter(|item| item.asked && item.entry.verdict.is_accepted()) {
        let Some(record) = &item.record else { continue };
        let Scope::Unit(unit) = record.scope else { continue };
        unused.remove(&unit);
        if Content::decode_as::<UnitSetup>(record).is_ok_and(|body| body.setup == Setup::Unused) {
            unused.insert(unit, item.leaf.get());
        }
    }
    unused
}

fn read_bundle(verified: &VerifiedCourt) -> (Vec<RecordedAct>, Vec<CountEntry>) {
    let mut acts = Vec::new();
    let mut counts = Vec::new();
    for item in verified.items.iter().filter(|item| item.asked && item.entry.verdict.is_accepted()) {
        let Some(record) = &item.record else { continue };
        let leaf = item.leaf.get();
        counts.extend(CountEntry::new(leaf, &item.entry, record));
        if let Ok(act) = Content::decode_as::<LegalAct>(record) {
            let id = item.entry.record_id();
            acts.push(RecordedAct { leaf, recorded_ms: item.entry.time_ms, id, scope: record.scope, act });
        }
    }
    (acts, counts)
}

/// Returns the units of the station or constituency that a bundle is about.
pub(super) fn subject_units(subject: &Subject, definition: &Definition) -> Vec<UnitId> {
    let belongs = |unit: &UnitId| match subject {
        Subject::Station(number) => unit.station == *number,
        Subject::Constituency(number) => definition.shown_constituency(unit.station) == *number,
        Subject::Records(_) => false,
    };
    definition.units().filter(belongs).collect()
}

/// Returns the constituency that a court bundle is about. For a bundle about a station, this is the constituency whose
/// counts that station publishes.
pub(super) fn subject_constituency<'a>(subject: &Subject, definition: &'a Definition) -> Option<&'a Constituency> {
    match subject {
        Subject::Station(number) => definition.constituency(definition.shown_constituency(*number)),
        Subject::Constituency(number) => definition.constituency(*number),
        Subject::Records(_) => None,
    }
}
