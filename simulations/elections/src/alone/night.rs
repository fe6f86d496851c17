//! The ledger of one story, and the simulator's own notes of what it has accepted.

use super::signing::{Computer, Purpose, SignedRecord, daily_key, write_table};
use super::story::{COMMISSION, Counts, Export, Move, Setting, Station, Step};
use crate::invariants::{Symptom, Violation};
use crate::oracle::Act;
use crate::search::Coverage;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::author::GenesisDraft;
use tamga_ledger::assessment::{ContestAssessment, Standing};
use tamga_ledger::ids::RecordId;
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::State;
use tamga_ledger::submission::authenticate;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election as kit;
use tamga_workflows::define::{ElectionSettings, define_election};
use tamga_workflows::table::{MAPPING_FILE, Mapping, TableInput};

/// A week after the day of voting, when a quorum need no longer wait for the commission.
const START_MS: u64 = 1_765_100_000_000;
/// The time between two entries. It exceeds the checkpoint interval, so that a seal can name any head.
const ENTRY_GAP_MS: u64 = 60_000;
pub(super) const DAY_MS: u64 = 86_400_000;

thread_local! {
    /// The elections founded so far, by their number of stations.
    static FOUNDED: RefCell<BTreeMap<usize, (kit::World, Mapping)>> = RefCell::default();
}

pub(super) struct FiledAct {
    pub(super) act: Act,
    pub(super) id: RecordId,
    pub(super) leaf: u64,
}

/// An account of a station's true ballots that the commission has published, or that the ledger has accepted.
pub(super) struct Witness {
    pub(super) station: u32,
    pub(super) counts: Counts,
    pub(super) leaf: u64,
    /// The export, if it is only a row of one. Two organisations can agree to disregard that.
    pub(super) export: Option<Export>,
    /// The index of the recount order that it obeys. It falls if two organisations cancel that order.
    pub(super) order: Option<usize>,
}

/// The contest's standing and winners, as the site reports them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Headline {
    pub(super) standing: Standing,
    pub(super) winners: Vec<u32>,
}

/// The accepted Archive seal.
pub(super) struct Archive {
    /// The number of entries that its signers had seen.
    pub(super) size: u64,
    pub(super) seen: Headline,
    /// Its ledger time, after which no act takes effect.
    pub(super) time_ms: u64,
}

pub(super) struct Night<'a> {
    pub(super) setting: &'a Setting,
    pub(super) ledger: kit::World,
    pub(super) computers: [Computer; 2],
    /// An act is joint once another organisation has signed, endorsed or sealed it.
    pub(super) acts: Vec<FiledAct>,
    pub(super) witnesses: Vec<Witness>,
    /// The leaves of the protocols that do not have the true figures of their count.
    pub(super) false_protocols: BTreeSet<u64>,
    /// The latest leaf, apart from a seal, for which an organisation other than the commission and the lone one stands.
    pub(super) last_shared_leaf: u64,
    /// Whether every step so far belongs to an ordinary night with true figures.
    pub(super) is_ordinary: bool,
    pub(super) archive: Option<Archive>,
    /// Whether the honest quorum has rejected the records that the Archive seal's signers do not see.
    pub(super) has_rejected: bool,
    held: Vec<SignedRecord>,
    is_submitting_held: bool,
    pub(super) violations: Vec<Violation>,
    pub(super) coverage: Coverage,
}

/// Defines the election from a table, founds it with four organisations, and gives each a daily key.
fn found(stations: usize) -> (kit::World, Mapping) {
    let table = write_table((0..stations as u64).map(|index| Some(([30, 20, 10 + index, 0, 1], 61 + index))));
    let table = TableInput { columns: vec!["candidate=Arin..Cholpon".parse().unwrap()], ..TableInput::new(table) };
    let [title, day, utc_offset, rule] = ["Test", "2025-11-30", "+06:00", "plurality"].map(str::to_owned);
    let settings = ElectionSettings { title, day, utc_offset, rule, spares: Some(0), ..ElectionSettings::default() };
    let defined = define_election(&table, None, &settings).unwrap();
    let plan = defined.plan.file().genesis_plan(kit::founding(4).election().organisations);
    let genesis = GenesisDraft::under(6, plan, defined.plan.parts(), &SeededEntropy::new(1)).unwrap();

    let mut ledger = kit::World { time_ms: START_MS, ..kit::World::empty() };
    assert!(ledger.submit(&kit::sign_genesis(genesis.election())).is_accepted());
    for part in defined.plan.parts() {
        assert!(ledger.by_organisations(&[COMMISSION], Scope::Election, part).is_accepted());
    }
    for organisation in 1..=4 {
        let delegation = ledger.daily_delegation(organisation, &daily_key(organisation));
        assert!(ledger.by_organisations(&[organisation], Scope::Election, &delegation).is_accepted());
    }
    (ledger, Mapping::from_bytes(&defined.files.0[MAPPING_FILE]).unwrap())
}

impl<'a> Night<'a> {
    pub(super) fn new(setting: &'a Setting) -> Self {
        let stations = setting.stations.len();
        let (ledger, mapping) =
            FOUNDED.with_borrow_mut(|all| all.entry(stations).or_insert_with(|| found(stations)).clone());
        let mut coverage = Coverage::default();
        coverage.count("lone organisations", &setting.lone.to_string());
        Self {
            setting,
            ledger,
            computers: [1, 2].map(|number| Computer::new(number, mapping.clone())),
            acts: Vec::new(),
            witnesses: Vec::new(),
            false_protocols: BTreeSet::new(),
            last_shared_leaf: 0,
            is_ordinary: true,
            archive: None,
            has_rejected: false,
            held: Vec::new(),
            is_submitting_held: false,
            violations: Vec::new(),
            coverage,
        }
    }
}

impl Night<'_> {
    pub(super) fn play(&mut self, step: Move) {
        match step {
            Move::Now(step) => self.take(step),
            Move::Hold(step) => {
                self.is_ordinary &= !matches!(step, Step::Publish(_));
                let records = self.sign_step(step);
                self.held.extend(records);
            }
            Move::SubmitHeld { at_own_node } => {
                self.is_submitting_held = true;
                for record in std::mem::take(&mut self.held) {
                    let kind = record.purpose.name();
                    if self.submit(record, at_own_node) {
                        self.coverage.count("records submitted late", kind);
                    }
                }
                self.is_submitting_held = false;
            }
            Move::WaitDays(days) => self.ledger.time_ms += days * DAY_MS,
        }
    }

    /// Signs a step's records, and submits them to an honest node.
    pub(super) fn take(&mut self, step: Step) {
        if let Step::Publish(export) = step {
            return self.publish(export);
        }
        for record in self.sign_step(step) {
            self.submit(record, false);
        }
    }

    pub(super) const fn state(&self) -> &State {
        &self.ledger.state
    }

    pub(super) fn size(&self) -> u64 {
        self.state().size().get()
    }

    /// Returns the ledger time of the next entry.
    pub(super) const fn now_ms(&self) -> u64 {
        self.ledger.time_ms + ENTRY_GAP_MS
    }

    /// Iterates over the stations, each after its number.
    pub(super) fn list_stations(&self) -> impl Iterator<Item = (u32, Station)> + use<> {
        (1..).zip(self.setting.stations.clone())
    }

    /// Returns the id and the counts of a station's protocol in force.
    pub(super) fn find_protocol(&self, station: u32, basis: Basis) -> Option<(RecordId, Counts)> {
        let protocol = self.state().unit(kit::unit(station))?.protocol(basis)?;
        Some((protocol.id, protocol.counts[..].try_into().unwrap()))
    }

    pub(super) fn list_hand_counts(&self) -> Vec<Option<Counts>> {
        self.list_stations().map(|(station, _)| Some(self.find_protocol(station, Basis::Hand)?.1)).collect()
    }

    pub(super) fn assess(&self) -> (ContestAssessment, ContestStatus) {
        let mut results = Results::new(self.state());
        (results.contests.remove(0), results.statuses.remove(0))
    }

    pub(super) fn read_headline(&self) -> Headline {
        let ContestStatus { standing, winners, .. } = self.assess().1;
        Headline { standing, winners }
    }

    /// Notes a violation, unless the story has already shown this symptom.
    pub(super) fn violate(&mut self, symptom: Symptom, detail: String) {
        if self.violations.iter().all(|violation| violation.symptom != symptom) {
            self.violations.push(Violation { symptom, detail });
        }
    }

    /// Submits a record, and returns whether it was accepted. The lone organisation's own node turns nothing away.
    pub(super) fn submit(&mut self, SignedRecord { submission, purpose }: SignedRecord, at_own_node: bool) -> bool {
        let time_ms = self.now_ms();
        let Ok(authentic) = authenticate(&submission.to_bytes(), &self.state().election_id(), self.state()) else {
            return false;
        };
        let is_turned_away = !at_own_node && self.state().reason_to_turn_away(time_ms, &authentic).is_some();
        if let Purpose::Seal { stage: Stage::Archive, size, signers, seen, hand_counts } = &purpose
            && self.archive.is_none()
            && self.state().seal(Stage::Results).is_some_and(|leaf| leaf < *size)
            && *signers > 1
            && !self.has_rejected
        {
            // Nodes may also turn a seal away for figures that its signers have not seen, or for lack of a quorum.
            let is_due = *signers > 2 && *hand_counts == self.list_hand_counts();
            self.check_admission(seen, is_due, (!at_own_node).then_some(is_turned_away));
        }
        if is_turned_away {
            return false;
        }
        self.ledger.time_ms = time_ms;
        self.ledger.state.advance_time(time_ms);
        let IntegrationOutcome::Leaf(leaf) = self.ledger.state.integrate(time_ms, authentic) else {
            unreachable!("every record has a new sequence number")
        };
        let is_accepted = leaf.verdict.is_accepted();
        let id = leaf.id;
        self.ledger.leaves.push(*leaf);
        if is_accepted {
            self.note(purpose, id, self.size() - 1);
        }
        is_accepted
    }

    /// Notes what the accepted record at `leaf` means.
    fn note(&mut self, purpose: Purpose, id: RecordId, leaf: u64) {
        match purpose {
            Purpose::Act(act) => {
                self.last_shared_leaf = if act.is_joint { leaf } else { self.last_shared_leaf };
                self.acts.push(FiledAct { act, id, leaf });
            }
            Purpose::Endorsement { organisation: COMMISSION, .. } | Purpose::Other => {}
            Purpose::Endorsement { leaf: endorsed, may_close, .. } => {
                self.last_shared_leaf = leaf;
                match self.acts.iter_mut().find(|filed| filed.leaf == endorsed) {
                    Some(filed) => filed.act.is_joint = true,
                    None if may_close => self.drop_unfiled_rows(endorsed),
                    None => {}
                }
            }
            Purpose::TrueCopy(station) => {
                self.last_shared_leaf = leaf;
                let counts = self.setting.stations[station as usize - 1].paper;
                self.witnesses.push(Witness { station, counts, leaf, export: None, order: None });
            }
            Purpose::Seal { stage, size, signers, seen, .. } => {
                if signers > 1 {
                    self.acts.iter_mut().filter(|filed| filed.leaf < size).for_each(|filed| filed.act.is_joint = true);
                    self.drop_unfiled_rows(size);
                }
                if stage == Stage::Archive {
                    self.archive = Some(Archive { size, seen, time_ms: self.ledger.time_ms });
                }
            }
            Purpose::Export { is_elsewhere } => self.note_protocol(id, leaf, is_elsewhere),
            Purpose::ScannerAgrees(station) if self.find_protocol(station, Basis::Machine).is_none() => {
                self.drop_unseen_rows(station, Basis::Machine, None);
            }
            Purpose::ScannerAgrees(_) => {}
        }
    }

    fn drop_unfiled_rows(&mut self, size: u64) {
        self.witnesses.retain(|witness| witness.export.is_none() || witness.leaf >= size);
    }

    /// Drops the rows of a place that had no protocol. A hand count within its ceiling gets no note, and the note about
    /// a waiting scanner's count is withdrawn freely. The computer that `keeps` its rows has no such excuse.
    fn drop_unseen_rows(&mut self, station: u32, basis: Basis, keeps: Option<bool>) {
        let is_lost = |export: Export| export.basis == basis && Some(export.is_elsewhere) != keeps;
        self.witnesses.retain(|witness| witness.station != station || !witness.export.is_some_and(is_lost));
    }

    /// Notes whether one of the importer's records is a true or a false protocol. It may also be a note.
    fn note_protocol(&mut self, id: RecordId, leaf: u64, is_elsewhere: bool) {
        for (station, truth) in self.list_stations() {
            for (basis, true_counts) in [(Basis::Hand, truth.paper), (Basis::Machine, truth.scanned)] {
                let Some((_, counts)) = self.find_protocol(station, basis).filter(|(own, _)| *own == id) else {
                    continue;
                };
                if counts == true_counts {
                    let order = self.find_law(true).recount_order(kit::unit(station)).filter(|_| basis == Basis::Hand);
                    self.witnesses.push(Witness { station, counts, leaf, export: None, order });
                    continue;
                }
                self.false_protocols.insert(leaf);
                if self.state().filed_counts(Scope::Unit(kit::unit(station)), basis).count() == 1 {
                    let keeps = (basis == Basis::Machine && !self.is_submitting_held).then_some(is_elsewhere);
                    self.drop_unseen_rows(station, basis, keeps);
                }
            }
        }
    }
}
