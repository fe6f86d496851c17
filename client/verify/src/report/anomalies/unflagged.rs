//! Ties the ledger's notes about units and keys to entries, and finds what only a reader of all entries can see.

use super::AnomalyKind;
use crate::report::corrections::{are_disjoint, signing_members};
use std::collections::BTreeMap;
use tamga_labels::assessment::MachineDifference;
use tamga_ledger::assessment::{Source, UnitAssessment};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::irregularities::{KeyIrregularity, UnitNote, key_notes, unit_notes};
use tamga_ledger::kinds::{Basis, Kind, Protocol, ProtocolBasis};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::verdict::{FlagCode, Verdict};

/// An irregularity that no verdict flags. A record about the whole election can register a station's keys, so `scope`
/// may differ from the record's.
#[derive(Debug, Clone, Copy)]
pub(super) struct UnflaggedAnomaly {
    pub(super) anomaly: AnomalyKind,
    pub(super) code: &'static str,
    pub(super) detail: u64,
    pub(super) scope: Scope,
    /// The entry that has answered it, according to the assessment.
    pub(super) answered_by: Option<u64>,
}

/// Finds the irregularities that no verdict flags. It must see the entries in ledger order.
pub(super) struct UnflaggedFinder<'a> {
    state: &'a State,
    /// The irregularities that the final state already ties to an entry, by leaf.
    known: BTreeMap<u64, Vec<UnflaggedAnomaly>>,
    /// How many more voters each unit that ends up above its ceiling may admit, and how many it admits in the end.
    ceilings: BTreeMap<UnitId, (u64, u64)>,
    /// The members who signed each unit's latest hand protocol.
    signers: BTreeMap<UnitId, Option<Vec<KeyId>>>,
}

impl<'a> UnflaggedFinder<'a> {
    /// Creates a finder. `state` is the state after the last entry.
    pub(super) fn new(state: &'a State, assessment: &Results) -> Self {
        let mut known: BTreeMap<u64, Vec<UnflaggedAnomaly>> = BTreeMap::new();
        let mut ceilings = BTreeMap::new();
        for (unit, note) in unit_notes(state) {
            let (anomaly, code, detail) = match note {
                UnitNote::CountsHidden { ballots } => (AnomalyKind::CountsHidden, "counts-hidden", ballots),
                UnitNote::LineImplausible { line, .. } => (AnomalyKind::LineImplausible, "line-implausible", line),
                UnitNote::AboveCeiling { voters, ceiling } => {
                    ceilings.insert(unit, (ceiling, voters));
                    continue;
                }
                // The assessment compares the copies, under every rules version.
                UnitNote::EarlierCopyDiffers { .. } => continue,
                // The verdict flags these.
                UnitNote::SurplusBallots { .. } | UnitNote::LateAdmissions { .. } => continue,
            };
            if let Some(protocol) = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)) {
                let found = UnflaggedAnomaly { anomaly, code, detail, scope: Scope::Unit(unit), answered_by: None };
                known.entry(protocol.leaf).or_default().push(found);
            }
        }
        // In a parallel count, a later copy is a correction or is flagged itself.
        for unit in assessment.units.iter().filter(|_| !state.definition().is_parallel()) {
            for (leaf, found) in list_differing_accounts(unit) {
                known.entry(leaf).or_default().push(found);
            }
        }
        for note in key_notes(state) {
            let (anomaly, code) = match note.irregularity {
                KeyIrregularity::Surplus => (AnomalyKind::SurplusKeys, "surplus-keys"),
                KeyIrregularity::Replacement => (AnomalyKind::KeysReplaced, "replaced-keys"),
                KeyIrregularity::Imposed => (AnomalyKind::KeysReplaced, "imposed-keys"),
            };
            let scope = Scope::Station(note.station);
            let of_entry = known.entry(note.leaf).or_default();
            match of_entry.last_mut().filter(|last| last.scope == scope && last.code == code) {
                Some(last) => last.detail += 1,
                None => of_entry.push(UnflaggedAnomaly { anomaly, code, detail: 1, scope, answered_by: None }),
            }
        }
        Self { state, known, ceilings, signers: BTreeMap::new() }
    }

    /// Returns the irregularities of the next entry, whose record is `record`.
    pub(super) fn check(&mut self, leaf: u64, entry: &Entry, record: &Record) -> Vec<UnflaggedAnomaly> {
        let mut found = self.known.remove(&leaf).unwrap_or_default();
        let (Verdict::Accepted(flags), Scope::Unit(unit)) = (&entry.verdict, record.scope) else { return found };
        let has = |kind: FlagCode| flags.iter().any(|flag| flag.code == kind.number());
        let is_conflict = has(FlagCode::OfflineCollision) || has(FlagCode::PossibleDoubleVote);
        let one = match Kind::from_number(record.kind) {
            Some(Kind::Identification) if !is_conflict => {
                self.count_voter(unit).map(|voters| (AnomalyKind::AboveCeiling, "above-ceiling", voters))
            }
            Some(Kind::Protocol) => {
                self.has_other_signers(unit, record).then_some((AnomalyKind::OtherSigners, "other-signers", 0))
            }
            _ => None,
        };
        found.extend(one.map(|(anomaly, code, detail)| UnflaggedAnomaly {
            anomaly,
            code,
            detail,
            scope: record.scope,
            answered_by: None,
        }));
        found
    }

    /// Like [`check`](Self::check), for a routine entry.
    pub(super) fn check_routine(&mut self, leaf: u64, kind: Kind, scope: Scope) -> Vec<UnflaggedAnomaly> {
        let mut found = self.known.remove(&leaf).unwrap_or_default();
        if let (Kind::Identification, Scope::Unit(unit)) = (kind, scope)
            && let Some(detail) = self.count_voter(unit)
        {
            let anomaly = AnomalyKind::AboveCeiling;
            found.push(UnflaggedAnomaly { anomaly, code: "above-ceiling", detail, scope, answered_by: None });
        }
        found
    }

    /// Counts an admitted voter. For the first voter above the unit's ceiling, returns the unit's final total.
    fn count_voter(&mut self, unit: UnitId) -> Option<u64> {
        let (left, _) = self.ceilings.get_mut(&unit)?;
        if *left > 0 {
            *left -= 1;
            return None;
        }
        self.ceilings.remove(&unit).map(|(_, voters)| voters)
    }

    /// Remembers a protocol, and returns whether it has no signer in common with the hand protocol that it replaces.
    fn has_other_signers(&mut self, unit: UnitId, record: &Record) -> bool {
        if Protocol::read_basis(record) == Some(ProtocolBasis::Machine) {
            return false;
        }
        let members = signing_members(record);
        let earlier = self.signers.insert(unit, members.clone()).flatten();
        self.state.definition().has_roll()
            && earlier.zip(members).is_some_and(|(earlier, later)| are_disjoint(&earlier, &later))
    }
}

/// Lists the scanner and the earlier copies whose counts differ from a unit's protocol, each with the leaf to cite.
fn list_differing_accounts(unit: &UnitAssessment) -> Vec<(u64, UnflaggedAnomaly)> {
    let Some(protocol) = unit.in_force().and_then(|account| account.leaf) else { return Vec::new() };
    let scope = Scope::Unit(unit.unit);
    let describe = |anomaly, code, detail, answered_by| UnflaggedAnomaly { anomaly, code, detail, scope, answered_by };
    let machine = MachineDifference::from_unit(unit)
        .map(|one| (protocol, describe(AnomalyKind::CountsDiffer, "machine-differs", one.ballots, one.answered_by)));
    let copies = unit.accounts.iter().filter(|one| one.source == Source::Copy && one.difference > 0);
    let copies = copies.filter_map(|copy| {
        let leaf = copy.leaf.filter(|leaf| *leaf < protocol)?;
        Some((leaf, describe(AnomalyKind::EarlierCopyDiffers, "earlier-copy-differs", protocol, copy.answered_by)))
    });
    machine.into_iter().chain(copies).collect()
}
