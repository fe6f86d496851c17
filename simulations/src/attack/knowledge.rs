//! Reads entries as an attacker would: it checks no signatures and keeps everything that it can parse.

use super::shares::ShareRecords;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::codec;
use tamga_ledger::commitment::Commitment;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::{ElectionId, RecordId, RollLeaf, Tag};
use tamga_ledger::kinds::{
    ActEffect, BallotBatch, Basis, CONFIDENTIAL_BYTES_MAX, Content, Countersign, Identification, IdentificationSecret,
    Kind, LegalAct, Protocol, ProtocolBasis, RollAmendment, RollChunk, SummaryTable, TotalOpening, VoterMode,
};
use tamga_ledger::record::{Record, Scope, UnitId};

/// A published vote count for one constituency, over a set of units.
#[derive(Debug, Clone)]
pub struct Statement {
    /// Whether the figures come from the machine count or the hand count.
    pub basis: Basis,
    /// The constituency that the ballots were cast for.
    pub constituency: u32,
    /// The units at which the ballots were cast.
    pub units: BTreeSet<UnitId>,
    /// The votes by ballot position.
    pub counts: Vec<u64>,
    /// The sum of the blinding factors, if the counts come from opening a commitment.
    pub blinding: Option<[u8; 32]>,
}

/// An identification that admitted a voter.
#[derive(Debug, Clone)]
pub struct AdmittedVoter {
    /// The identification's leaf index.
    pub leaf: u64,
    /// The unit that admitted the voter.
    pub unit: UnitId,
    /// Whether the voter voted remotely, with another constituency's ballot.
    pub remote: bool,
    /// The voter's tag and home station, if the attacker has the confidential body.
    pub voter: Option<(Tag, u32)>,
}

/// One unit's ballots for one constituency, with the commitment to their counts.
#[derive(Debug, Clone)]
pub(super) struct CommittedCell {
    pub(super) basis: Basis,
    pub(super) number: u64,
    pub(super) constituency: u32,
    pub(super) papers: u64,
    pub(super) commitment: Commitment,
}

/// Everything that the attacker has read.
#[derive(Debug)]
pub struct AttackerKnowledge {
    /// The election's id.
    pub election: ElectionId,
    /// The election's definition, which lists the stations and candidates.
    pub definition: Definition,
    /// The secrecy threshold: counts may be published only for groups of at least this many ballots.
    pub minimum: u64,
    /// The published vote counts, in ledger order.
    pub statements: Vec<Statement>,
    /// The admitted voters, in ledger order.
    pub identified: Vec<AdmittedVoter>,
    /// The leaves of each station's voter roll.
    pub rolls: BTreeMap<u32, Vec<RollLeaf>>,
    pub(super) cells: BTreeMap<UnitId, Vec<CommittedCell>>,
    /// Every 32-byte string in each unit's records and confidential bodies. Any of them might be a leaked secret.
    pub(super) strings: BTreeMap<UnitId, BTreeSet<[u8; 32]>>,
    /// The strings that are not from identifications.
    pub(super) members_strings: BTreeMap<UnitId, BTreeSet<[u8; 32]>>,
    /// The units whose counts are hidden but whose protocols still leak votes through a line of the form. Each is
    /// paired with the number of ballots leaked.
    pub(super) disclosing_lines: Vec<(UnitId, u64)>,
    pub(super) shares: ShareRecords,
    annulled: BTreeMap<RecordId, Vec<UnitId>>,
    tables: BTreeMap<RecordId, UnitId>,
}

impl AttackerKnowledge {
    /// Creates the initial state of an attacker, who knows only the election's public parameters. Counts may be
    /// published only for groups of at least `minimum` ballots.
    #[must_use]
    pub fn new(election: ElectionId, definition: Definition, minimum: u64) -> Self {
        Self {
            election,
            definition,
            minimum,
            statements: Vec::new(),
            identified: Vec::new(),
            rolls: BTreeMap::new(),
            cells: BTreeMap::new(),
            strings: BTreeMap::new(),
            members_strings: BTreeMap::new(),
            disclosing_lines: Vec::new(),
            shares: ShareRecords::default(),
            annulled: BTreeMap::new(),
            tables: BTreeMap::new(),
        }
    }

    /// Reads one entry. `confidential` is its confidential body, or empty if the attacker does not have it.
    pub fn read(&mut self, leaf: u64, entry: &[u8], confidential: &[u8]) {
        let Ok(entry) = Entry::from_bytes(entry) else { return };
        let Payload::Full(signed) = &entry.payload else { return };
        let Ok(record) = signed.parse() else { return };
        if let Scope::Unit(unit) = record.scope {
            let mut strings = BTreeSet::new();
            for bytes in [&signed.record[..], &record.body, confidential] {
                collect_strings(bytes, &mut strings);
            }
            if !record.is_kind(Kind::Identification) {
                self.members_strings.entry(unit).or_default().extend(&strings);
            }
            self.strings.entry(unit).or_default().extend(strings);
        }
        if entry.verdict.is_accepted() {
            let collided = entry.verdict.flags().iter().any(|flag| flag.code == 10);
            self.read_accepted(leaf, entry.record_id(), &record, confidential, collided);
        }
    }

    fn read_accepted(&mut self, leaf: u64, id: RecordId, record: &Record, confidential: &[u8], collided: bool) {
        match (Kind::from_number(record.kind), record.scope) {
            (Some(Kind::RollChunk), Scope::Station(station)) => {
                let leaves = Content::decode_as::<RollChunk>(record).ok().and_then(|chunk| chunk.roll_leaves());
                self.rolls.entry(station).or_default().extend(leaves.unwrap_or_default());
            }
            (Some(Kind::RollAmendment), Scope::Station(station)) => {
                let leaves =
                    Content::decode_as::<RollAmendment>(record).ok().and_then(|amendment| amendment.roll_leaves());
                let (removed, added) = leaves.unwrap_or_default();
                let roll = self.rolls.entry(station).or_default();
                roll.retain(|leaf| !removed.contains(leaf));
                roll.extend(added);
            }
            (Some(Kind::Identification), Scope::Unit(unit)) if !collided => {
                let remote =
                    Content::decode_as::<Identification>(record).is_ok_and(|public| public.mode == VoterMode::Remote);
                let secret = codec::decode::<IdentificationSecret>(confidential, CONFIDENTIAL_BYTES_MAX).ok();
                let voter = secret.map(|secret| (secret.tag, secret.home_station));
                self.identified.push(AdmittedVoter { leaf, unit, remote, voter });
            }
            (Some(Kind::BallotBatch), Scope::Unit(unit)) => {
                let Ok(batch) = Content::decode_as::<BallotBatch>(record) else { return };
                let number = u64::from(batch.number);
                self.add_cells(unit, Basis::Machine, number, &batch.cells);
            }
            (Some(Kind::TotalOpening), scope) => {
                if let Ok(opening) = Content::decode_as::<TotalOpening>(record) {
                    self.read_opening(scope, &opening);
                }
            }
            (Some(Kind::Protocol), Scope::Unit(unit)) => {
                if let Ok(protocol) = Content::decode_as::<Protocol>(record) {
                    self.tables.insert(id, unit);
                    self.read_protocol(unit, &protocol);
                }
            }
            (Some(Kind::Countersign), Scope::Unit(unit)) => {
                if let Ok(copy) = Content::decode_as::<Countersign>(record) {
                    self.add_statement(Basis::Hand, self.home(unit), BTreeSet::from([unit]), &copy.counts, None);
                }
            }
            (Some(Kind::SummaryTable), Scope::Constituency(number)) => {
                if let Ok(table) = Content::decode_as::<SummaryTable>(record) {
                    let units = table.sources.iter().filter_map(|source| self.tables.get(source)).copied().collect();
                    self.add_statement(Basis::Hand, number, units, &table.counts, None);
                }
            }
            (Some(Kind::LegalAct), scope) => self.read_act(id, scope, record),
            (Some(Kind::Holders), _) => self.shares.read_holders(id, record),
            (Some(Kind::CellProof), Scope::Unit(unit)) => self.shares.read_proof(unit, record, confidential),
            (Some(Kind::Release), _) => self.read_release(record),
            _ => {}
        }
    }

    pub(super) fn home(&self, unit: UnitId) -> u32 {
        self.definition.shown_constituency(unit.station)
    }

    fn add_statement(
        &mut self,
        basis: Basis,
        constituency: u32,
        units: BTreeSet<UnitId>,
        counts: &[u64],
        blinding: Option<[u8; 32]>,
    ) {
        if !counts.is_empty() {
            self.statements.push(Statement { basis, constituency, units, counts: counts.to_vec(), blinding });
        }
    }

    fn add_cells(&mut self, unit: UnitId, basis: Basis, number: u64, cells: &[tamga_ledger::kinds::Cell]) {
        let seen = cells.iter().map(|cell| CommittedCell {
            basis,
            number,
            constituency: cell.constituency,
            papers: u64::from(cell.papers),
            commitment: cell.commitment,
        });
        self.cells.entry(unit).or_default().extend(seen);
    }

    fn read_protocol(&mut self, unit: UnitId, protocol: &Protocol) {
        let Some(basis) = protocol.basis.known().map(ProtocolBasis::side) else { return };
        self.add_statement(basis, self.home(unit), BTreeSet::from([unit]), &protocol.counts, None);
        if basis == Basis::Hand {
            // A corrected protocol replaces the cells of the earlier one.
            self.cells.entry(unit).or_default().retain(|cell| cell.basis != Basis::Hand);
            self.add_cells(unit, basis, 0, &protocol.cells);
        }
        let form = self.definition.form(&protocol.form, protocol.form_version);
        let disclosing =
            form.map(|form| form.lines.iter().filter(|line| line.discloses.is_true())).into_iter().flatten();
        let disclosed = disclosing.filter_map(|line| protocol.lines.iter().find(|one| one.code == line.code));
        let disclosed: u64 = disclosed.map(|line| line.value).sum();
        if protocol.counts.is_empty() && disclosed > 0 {
            self.disclosing_lines.push((unit, disclosed));
        }
    }

    fn read_opening(&mut self, scope: Scope, opening: &TotalOpening) {
        let Some(basis) = opening.basis.known() else { return };
        let units = match scope {
            Scope::Unit(unit) => BTreeSet::from([unit]),
            _ => self.covered_units(basis, opening.constituency),
        };
        self.add_statement(basis, opening.constituency, units, &opening.counts, Some(opening.blinding.0));
    }

    /// Reads a holder's published sums of shares, and computes a constituency's total once enough holders have
    /// published their sums.
    fn read_release(&mut self, record: &Record) {
        for constituency in self.shares.read_sums(record) {
            let units = self.covered_units(Basis::Hand, constituency);
            if let Some((counts, blinding)) = self.shares.open_total(constituency, &units) {
                self.add_statement(Basis::Hand, constituency, units, &counts, Some(blinding));
            }
        }
    }

    /// Returns the number of ballots that a unit has committed to for a constituency.
    pub(super) fn papers(&self, unit: UnitId, basis: Basis, constituency: u32) -> u64 {
        let own = self.cells.get(&unit).into_iter().flatten();
        own.filter(|cell| cell.basis == basis && cell.constituency == constituency).map(|cell| cell.papers).sum()
    }

    /// Returns the units that a nationwide total would cover if it were opened now.
    fn covered_units(&self, basis: Basis, constituency: u32) -> BTreeSet<UnitId> {
        let annulled: BTreeSet<&UnitId> = self.annulled.values().flatten().collect();
        let hidden = |unit: &UnitId| {
            let papers = self.papers(*unit, basis, constituency);
            let shown = basis == Basis::Machine && self.home(*unit) == constituency && papers >= self.minimum;
            papers > 0 && !shown && !annulled.contains(unit)
        };
        self.cells.keys().copied().filter(hidden).collect()
    }

    fn read_act(&mut self, id: RecordId, scope: Scope, record: &Record) {
        let Ok(act) = Content::decode_as::<LegalAct>(record) else { return };
        match (&act.effect, scope) {
            (ActEffect::Annul, Scope::Unit(unit)) => drop(self.annulled.insert(id, vec![unit])),
            (ActEffect::Annul, Scope::Station(number)) => {
                let units = self.definition.units().filter(|unit| unit.station == number).collect();
                self.annulled.insert(id, units);
            }
            (ActEffect::Cancel { act } | ActEffect::Suspend { act }, _) => drop(self.annulled.remove(act)),
            _ => {}
        }
    }
}

/// Collects every 32-byte CBOR string, by searching for its header `58 20` at every offset.
fn collect_strings(bytes: &[u8], found: &mut BTreeSet<[u8; 32]>) {
    for (at, head) in bytes.windows(2).enumerate() {
        if head == [0x58, 0x20]
            && let Some(string) = bytes.get(at + 2..at + 34).and_then(|string| <[u8; 32]>::try_from(string).ok())
        {
            found.insert(string);
        }
    }
}
