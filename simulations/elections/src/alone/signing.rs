//! Turns a step into signed records. Exports go through the real importer.

use super::night::{DAY_MS, Headline, Night, Witness};
use super::story::{COMMISSION, Counts, Export, Figures, INVALID, Intent, Note, Signers, Station, Step};
use crate::oracle::Act;
use crate::story::Decision;
use crate::untidy::{label_station, name_station};
use ed25519_dalek::SigningKey;
use itertools::Itertools as _;
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_ledger::assessment::Standing;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{
    ActEffect, Basis, Body, Code, Countersign, CountersignFinding, Issuer, LegalAct, Stage, Statement, VotingSeal,
};
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::{ExportFact, ExportNote, ExportPlace, nonce_with_seen_size};
use tamga_ledger::submission::Submission;
use tamga_ledger::tally::results_digest;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election::planned::legal_act;
use tamga_test_election::{self as kit, bodies};
use tamga_workflows::filing::DraftChecker;
use tamga_workflows::import::{Completeness, ImportRequest, WaitingRows, plan_import, plan_waiting_rows};
use tamga_workflows::table::{Mapping, TableInput};

/// The topic of a statement that endorses a record.
const ENDORSES: u8 = 5;
/// The code of a reason for a correction.
const REASON: u32 = 7;

/// A record, and what the simulator notes if the ledger accepts it.
pub(super) struct SignedRecord {
    pub(super) submission: Submission,
    pub(super) purpose: Purpose,
}

pub(super) enum Purpose {
    Act(Act),
    /// With `may_close`, the assessment has asked for it.
    Endorsement {
        organisation: u32,
        leaf: u64,
        may_close: bool,
    },
    TrueCopy(u32),
    /// The commission's note that ends the claim about a station's scanner.
    ScannerAgrees(u32),
    /// `signers` is the number of organisations, and the rest is what the ledger said at that `size`.
    Seal {
        stage: Stage,
        size: u64,
        signers: usize,
        seen: Headline,
        hand_counts: Vec<Option<Counts>>,
    },
    /// A protocol or a note of the importer on the first or the second computer.
    Export {
        is_elsewhere: bool,
    },
    Other,
}

impl Purpose {
    pub(super) const fn name(&self) -> &'static str {
        match self {
            Self::Act(_) => "act",
            Self::Endorsement { .. } => "endorsement",
            Self::TrueCopy(_) => "copy",
            Self::Seal { .. } => "seal",
            Self::Export { .. } | Self::ScannerAgrees(_) => "export",
            Self::Other => "other",
        }
    }
}

/// The files that the importer keeps on one of the commission's computers.
pub(super) struct Computer {
    mapping: Mapping,
    salt: [u8; 32],
    waiting: WaitingRows,
}

impl Computer {
    pub(super) fn new(number: u8, mapping: Mapping) -> Self {
        Self { mapping, salt: [number; 32], waiting: WaitingRows::default() }
    }
}

pub(super) fn daily_key(organisation: u32) -> SigningKey {
    kit::key(49_000 + organisation)
}

fn find_importer_key(is_elsewhere: bool) -> SigningKey {
    if is_elsewhere { daily_key(COMMISSION) } else { kit::record_key(COMMISSION) }
}

/// Writes an export. Each row has a station's counts and the voters who took part, unless it has not reported.
pub(super) fn write_table(rows: impl Iterator<Item = Option<(Counts, u64)>>) -> String {
    let mut table = "District,Station,Voters,Took part,Invalid,Arin,Bolot,Cholpon\n".to_owned();
    for (row, station) in rows.zip(1..) {
        let figures = row.map(|([first, second, third, _, invalid], voters)| [voters, invalid, first, second, third]);
        let figures = figures.map_or_else(|| ",,,,".to_owned(), |figures| figures.iter().join(","));
        let (district, code) = label_station(station);
        table.push_str(&format!("{district},{code},{},{figures}\n", 90 + station));
    }
    table
}

/// Returns a station's counts in an export.
fn read_row(station: &Station, export: Export) -> Counts {
    let mut counts = station.wrong;
    if export.figures == Figures::True || counts == station.paper {
        return if export.basis == Basis::Hand { station.paper } else { station.scanned };
    }
    if export.figures == Figures::Retouched {
        counts[2] -= 1;
        counts[INVALID] += 1;
    }
    counts
}

impl Night<'_> {
    pub(super) fn sign_step(&mut self, step: Step) -> Vec<SignedRecord> {
        let lone = self.setting.lone;
        match step {
            Step::Publish(export) => self.sign_export(export).unwrap_or_default(),
            Step::Act { decision, signers, delay_days } => Vec::from_iter(self.decide(decision, signers, delay_days)),
            Step::Declare(signers) => {
                let Some(positions) = self.assess().0.result.winners() else { return Vec::new() };
                let act = Act { decision: None, confirms: None, sets_aside: None, effective_ms: 0, is_joint: false };
                vec![self.enact(Scope::Constituency(1), ActEffect::Elect { positions }, signers, act)]
            }
            Step::Confirm(station) => {
                let paper = self.setting.stations[station as usize - 1].paper;
                let protocol = self.find_protocol(station, Basis::Hand).filter(|(_, counts)| *counts == paper);
                Vec::from_iter(protocol.map(|(id, _)| self.confirm(station, id, Signers::Honest)))
            }
            Step::EndorseScanners => {
                let leaves = self.list_scanner_leaves();
                self.endorse(&leaves, Signers::Honest, false)
            }
            Step::EndorseOpen => {
                let leaves = self.assess().0.to_endorse;
                self.endorse(&leaves, Signers::Honest, true)
            }
            Step::Vouch => self.vouch_alone(),
            Step::TrueCopy(station) => {
                let copy = build_copy(self.setting.stations[station as usize - 1].paper);
                let author = kit::record_key(if lone == 4 { 3 } else { 4 });
                vec![self.sign(Scope::Unit(kit::unit(station)), &[author], &copy, Purpose::TrueCopy(station))]
            }
            Step::FalseCopy(station) => {
                self.is_ordinary = false;
                let mut counts = self.setting.stations[station as usize - 1].paper;
                counts[..3].rotate_left(1);
                let author = kit::record_key(lone);
                vec![self.sign(Scope::Unit(kit::unit(station)), &[author], &build_copy(counts), Purpose::Other)]
            }
            Step::Note(note) => {
                self.is_ordinary = false;
                let facts = match note {
                    Note::Agrees(basis, station) => vec![ExportFact::Agrees(ExportPlace::Station(basis, station))],
                    Note::Differs(station) => vec![ExportFact::Differs(ExportPlace::Station(Basis::Hand, station), 80)],
                    Note::UnknownStation => {
                        vec![ExportFact::ListOpen(1), ExportFact::Differs(ExportPlace::Row(1, "Ship".to_owned()), 80)]
                    }
                };
                let record = self.sign_note(lone, &facts);
                match note {
                    Note::Agrees(Basis::Machine, station) if lone == COMMISSION => {
                        vec![SignedRecord { purpose: Purpose::ScannerAgrees(station), ..record }]
                    }
                    _ => vec![record],
                }
            }
            Step::Answer(signers, answer) => {
                let statement =
                    QuorumStatement { question: "test".to_owned(), answer: answer.to_string(), subject: None };
                self.state_jointly(&statement, signers)
            }
            Step::RejectAlone => self.state_jointly(&QuorumStatement::reject_later_records(), Signers::Lone),
            Step::Seal(stage, signers) => Vec::from_iter(self.sign_seal(stage, signers)),
        }
    }

    fn list_organisations(&self, signers: Signers) -> Vec<u32> {
        let lone = self.setting.lone;
        match signers {
            Signers::Commission => vec![COMMISSION],
            Signers::Lone => vec![lone],
            Signers::Two => vec![COMMISSION, lone.max(2)],
            Signers::Three => vec![COMMISSION, 2, lone.max(3)],
            Signers::Honest => (1..=4).filter(|organisation| *organisation != lone).collect(),
        }
    }

    fn list_keys(&self, signers: Signers) -> Vec<SigningKey> {
        let daily = (signers == Signers::Lone).then(|| daily_key(self.setting.lone));
        self.list_organisations(signers).into_iter().map(kit::record_key).chain(daily).collect()
    }

    /// Signs a record whose nonce states the size of the ledger, as the programs do.
    fn sign(&mut self, scope: Scope, keys: &[SigningKey], body: &impl Body, purpose: Purpose) -> SignedRecord {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let draft = self.ledger.draft(scope, &keys, body);
        let record = Record { nonce: nonce_with_seen_size(draft.nonce, self.size()), ..draft };
        SignedRecord { submission: Submission::public(record.sign(&keys).unwrap()), purpose }
    }

    pub(super) fn sign_note(&mut self, organisation: u32, facts: &[ExportFact]) -> SignedRecord {
        let note = ExportNote::from_facts(ExportNote::HAND_TOPIC, Digest([7; 32]), facts).remove(0);
        self.sign(Scope::Election, &[kit::record_key(organisation)], &note.to_statement(), Purpose::Other)
    }

    /// Publishes an export at once. Its true rows are then evidence, whether or not the importer has filed them.
    pub(super) fn publish(&mut self, export: Export) {
        let law = self.find_law(true);
        let Some(records) = self.sign_export(export) else { return };
        for record in records {
            self.submit(record, false);
        }
        self.file_waiting_rows(export.is_elsewhere);
        // A repeated export writes nothing, so its claims may be older.
        let leaf = self.size() - 1;
        let reported = self.setting.stations.len() - usize::from(export.is_partial);
        for (station, truth) in self.list_stations().take(reported) {
            let counts = read_row(&truth, export);
            // The importer claims nothing about an annulled station.
            if [truth.paper, truth.scanned].contains(&counts) && !law.annuls(kit::unit(station)) {
                self.witnesses.push(Witness { station, counts, leaf, export: Some(export), order: None });
            }
        }
        if export.basis == Basis::Machine && self.find_protocol(1, Basis::Hand).is_none() {
            self.coverage.count("orders of exports", "scanners first");
        }
    }

    /// Returns the importer's records for an export, or `None` if it asks a question instead.
    fn sign_export(&mut self, export: Export) -> Option<Vec<SignedRecord>> {
        self.is_ordinary &= export.figures == Figures::True && !export.is_partial && !export.is_elsewhere;
        let stations = &self.setting.stations;
        let reported = stations.len() - usize::from(export.is_partial);
        let rows = stations.iter().enumerate().map(|(index, station)| {
            (index < reported).then(|| (read_row(station, export), station.paper.iter().sum()))
        });
        let computer = &self.computers[usize::from(export.is_elsewhere)];
        let table = TableInput { mapping: computer.mapping.clone(), ..TableInput::new(write_table(rows)) };
        let mut request = ImportRequest::new(table, export.basis);
        if export.intent != Intent::Nothing {
            request.completeness = Completeness::Complete;
        } else if export.is_partial {
            request.completeness = Completeness::Partial;
        }
        if export.intent == Intent::Insist {
            request.reason = Some(REASON);
            request.table.accepted_rows.push(format!("2-{}", reported + 1).parse().unwrap());
            request.recounted = (1..=reported as u32).map(name_station).collect();
        }

        let plan = plan_import(&request, &self.open_checker(export.is_elsewhere)).ok()?;
        let records = self.sign_drafts(plan.list_drafts(), export.is_elsewhere);
        let computer = &mut self.computers[usize::from(export.is_elsewhere)];
        computer.mapping = plan.mapping;
        computer.waiting = plan.waiting;
        Some(records)
    }

    /// Files the scanners' rows that a computer has kept, as every import does in the end.
    fn file_waiting_rows(&mut self, is_elsewhere: bool) {
        while let Ok(round) = plan_waiting_rows(&self.open_checker(is_elsewhere)) {
            let records = self.sign_drafts(round.list_drafts(), is_elsewhere);
            let rejected = records.into_iter().map(|record| self.submit(record, false)).filter(|is_in| !is_in).count();
            self.computers[usize::from(is_elsewhere)].waiting = round.waiting;
            if round.filed.is_empty() || rejected > 0 {
                return;
            }
            self.coverage.count("orders of exports", "a waiting row is filed");
        }
    }

    fn open_checker(&self, is_elsewhere: bool) -> DraftChecker<'_> {
        let computer = &self.computers[usize::from(is_elsewhere)];
        let author = kit::public(&find_importer_key(is_elsewhere));
        let entropy = Arc::new(SeededEntropy::new(self.ledger.sequence));
        let checker = DraftChecker::new(self.state(), author, self.now_ms(), entropy).unwrap();
        checker.with_salt(computer.salt).with_waiting_rows(computer.waiting.clone())
    }

    fn sign_drafts<'d>(&mut self, drafts: impl Iterator<Item = &'d Draft>, is_elsewhere: bool) -> Vec<SignedRecord> {
        let key = find_importer_key(is_elsewhere);
        let sign = |draft: &Draft| {
            self.ledger.sequence += 1;
            let submission = draft.clone().with_sequence(self.ledger.sequence).unwrap().sign(&[&key]).unwrap();
            SignedRecord { submission, purpose: Purpose::Export { is_elsewhere } }
        };
        drafts.map(sign).collect()
    }

    /// Has each of the signers' keys sign its part of a quorum's statement.
    pub(super) fn state_jointly(&mut self, statement: &QuorumStatement, signers: Signers) -> Vec<SignedRecord> {
        let body = statement.to_statement();
        let keys = self.list_keys(signers);
        keys.into_iter().map(|key| self.sign(Scope::Election, &[key], &body, Purpose::Other)).collect()
    }

    fn decide(&mut self, decision: Decision, signers: Signers, delay_days: u64) -> Option<SignedRecord> {
        self.is_ordinary &= delay_days == 0 && matches!(decision, Decision::Annul(_) | Decision::Strike { .. });
        let mut sets_aside = None;
        let (scope, effect) = match decision {
            Decision::Annul(scope) => (scope, ActEffect::Annul),
            Decision::Recount(scope) => (scope, ActEffect::Recount),
            Decision::Strike { constituency, candidate } => {
                (Scope::Constituency(constituency), ActEffect::Strike { position: candidate })
            }
            Decision::Cancel(back) => {
                sets_aside = self.acts.len().checked_sub(back + 1);
                (Scope::Election, ActEffect::Cancel { act: self.acts[sets_aside?].id })
            }
            _ => unreachable!("these stories have no other decisions"),
        };
        let effective_ms = if delay_days == 0 { 0 } else { self.now_ms() + delay_days * DAY_MS };
        let act = Act { decision: Some(decision), confirms: None, sets_aside, effective_ms, is_joint: false };
        Some(self.enact(scope, effect, signers, act))
    }

    fn confirm(&mut self, station: u32, protocol: RecordId, signers: Signers) -> SignedRecord {
        let act = Act { decision: None, confirms: Some(protocol), sets_aside: None, effective_ms: 0, is_joint: false };
        self.enact(Scope::Unit(kit::unit(station)), ActEffect::Confirm { protocol }, signers, act)
    }

    /// Signs an act that can still be appealed.
    fn enact(&mut self, scope: Scope, effect: ActEffect, signers: Signers, act: Act) -> SignedRecord {
        let is_joint = self.list_organisations(signers).len() > 1;
        // The commission can call any act a court's.
        let issuer = if is_joint || self.size().is_multiple_of(3) { Issuer::Supreme } else { Issuer::Central };
        let body = LegalAct {
            effective_ms: act.effective_ms,
            final_act: Code::FALSE,
            ..legal_act(&self.ledger.sequence.to_string(), issuer, effect)
        };
        self.sign(scope, &self.list_keys(signers), &body, Purpose::Act(Act { is_joint, ..act }))
    }

    fn list_scanner_leaves(&self) -> Vec<u64> {
        let protocols = self.list_stations().filter_map(|(station, _)| self.find_protocol(station, Basis::Machine));
        protocols.filter_map(|(id, _)| self.state().leaf_of(&id)).collect()
    }

    /// Signs a statement about each leaf with each key. Nobody but the commission vouches for the commission's false
    /// figures, because two parties would then be at fault.
    pub(super) fn endorse(&mut self, leaves: &[u64], signers: Signers, may_close: bool) -> Vec<SignedRecord> {
        let organisations = self.list_organisations(signers);
        let keys = self.list_keys(signers);
        let is_by_commission = organisations == [COMMISSION];
        let leaves = leaves.iter().filter(|leaf| is_by_commission || !self.false_protocols.contains(*leaf));
        let mut records = Vec::new();
        for leaf in leaves.copied().collect_vec() {
            let subject = Maybe(Some(Digest(self.ledger.leaves[leaf as usize].id.0)));
            let statement = Statement { topic: Code::from_number(ENDORSES), subject, text: String::new() };
            // The daily key comes last, and belongs to the only organisation.
            for (key, organisation) in keys.iter().zip(organisations.iter().cycle()) {
                let purpose = Purpose::Endorsement { organisation: *organisation, leaf, may_close };
                records.push(self.sign(Scope::Election, std::slice::from_ref(key), &statement, purpose));
            }
        }
        records
    }

    fn vouch_alone(&mut self) -> Vec<SignedRecord> {
        let open = self.assess().0.to_endorse;
        let scanners = self.list_scanner_leaves();
        let mut records = self.endorse(&open, Signers::Lone, true);
        records.extend(self.endorse(&scanners, Signers::Lone, false));
        for (station, truth) in self.list_stations() {
            let protocol = self.find_protocol(station, Basis::Hand).filter(|(_, counts)| *counts != truth.paper);
            records.extend(protocol.map(|(id, _)| self.confirm(station, id, Signers::Lone)));
        }
        records
    }

    fn sign_seal(&mut self, stage: Stage, signers: Signers) -> Option<SignedRecord> {
        let seen = self.read_headline();
        if stage == Stage::Archive && signers != Signers::Lone && seen.standing != Standing::Settled {
            return None;
        }
        let state = self.state();
        let admitted = (stage == Stage::Voting).then(|| state.admitted_root());
        let tally = (stage == Stage::Results).then(|| results_digest(state, self.now_ms()));
        let seal = bodies::seal(stage, &state.head(), admitted, tally);
        let units = state.never_opened().collect();
        let organisations = self.list_organisations(signers).len();
        let hand_counts = self.list_hand_counts();
        let purpose = Purpose::Seal { stage, size: seal.size, signers: organisations, seen, hand_counts };
        let keys = self.list_keys(signers);
        Some(match stage {
            Stage::Voting => self.sign(Scope::Election, &keys, &VotingSeal { seal, units }, purpose),
            _ => self.sign(Scope::Election, &keys, &seal, purpose),
        })
    }
}

fn build_copy(counts: Counts) -> Countersign {
    Countersign {
        target: Maybe(None),
        finding: CountersignFinding::Copy.code(),
        lines: Vec::new(),
        counts: counts.to_vec(),
        photo: Maybe(None),
    }
}
