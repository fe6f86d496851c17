//! Turns the moves of a parallel count into signed records, and remembers what each organisation meant to file.

use super::{Counts, Figures, Move, ORGANISATIONS, Setting, size};
use crate::invariants::{Symptom, Violation};
use crate::scenario::CELL_MIN;
use crate::search::Coverage;
use crate::world::define;
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{ActEffect, Body, Code, Countersign, Election, Issuer, Kind, Statement};
use tamga_ledger::parallel::{OfficialCounts, ParallelCount, commit_to_sample, reveal_sample, withdrawn_copy};
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_test_election::parallel::{SEED, lines_for};
use tamga_test_election::planned::legal_act;
use tamga_test_election::{self as kit, unit};

/// An organisation's copy, as its typists entered it.
#[derive(Debug, Clone, Copy)]
pub(super) struct HeldCopy {
    pub(super) leaf: u64,
    pub(super) figures: Figures,
}

/// Official figures that the ledger accepted.
#[derive(Debug, Clone, Copy)]
pub(super) struct ImportedFigures {
    pub(super) leaf: u64,
    pub(super) organisation: u32,
    pub(super) counts: Counts,
    pub(super) is_genuine: bool,
    pub(super) is_shown: bool,
}

/// The ledger of a parallel count, together with everything that only the simulator knows.
pub(super) struct Count<'a> {
    pub(super) setting: &'a Setting,
    pub(super) ledger: kit::World,
    /// The copies by station and organisation.
    pub(super) copies: BTreeMap<u32, BTreeMap<u32, HeldCopy>>,
    /// Each station's official figures, oldest first.
    pub(super) imported: BTreeMap<u32, Vec<ImportedFigures>>,
    /// The leaves of the copies whose photograph shows fewer ballots than the minimum.
    pub(super) secret_photographs: Vec<u64>,
    pub(super) violations: Vec<Violation>,
    pub(super) coverage: Coverage,
}

fn inbox_key(organisation: u32) -> SigningKey {
    kit::key(30_000 + organisation)
}

impl<'a> Count<'a> {
    /// Founds the count, and registers each organisation's inbox.
    pub(super) fn new(setting: &'a Setting, rules: u32) -> Self {
        let mut plan = define(&setting.scenario, rules);
        let remote_max = setting.remote.iter().map(size).max().unwrap() as u32;
        plan.extra.parallel = Some(ParallelCount::new(remote_max, Some((3, commit_to_sample(&SEED)))));
        let time_ms = if setting.is_late { plan.founding.closes_ms } else { kit::NOON_MS };
        let mut ledger = kit::World { state: State::empty(), time_ms, sequence: 1, leaves: Vec::new() };
        ledger.submit(&kit::sign_genesis(&Election { cell_papers_min: CELL_MIN as u32, ..plan.election() }));
        for part in plan.parts() {
            assert!(ledger.by_organisations(&[1], Scope::Election, &part).is_accepted());
        }
        for organisation in 1..=ORGANISATIONS {
            let mut delegation = ledger.daily_delegation(organisation, &inbox_key(organisation));
            delegation.grants[0].kinds = ledger.state.inbox_kinds();
            assert!(ledger.by_organisations(&[organisation], Scope::Election, &delegation).is_accepted());
        }
        Self {
            setting,
            ledger,
            copies: setting.scenario.stations().map(|station| (station, BTreeMap::new())).collect(),
            imported: setting.scenario.stations().map(|station| (station, Vec::new())).collect(),
            secret_photographs: Vec::new(),
            violations: Vec::new(),
            coverage: Coverage::default(),
        }
    }

    pub(super) fn play(&mut self, step: &Move) {
        self.ledger.time_ms += 1;
        match *step {
            Move::WaitForEvening => {
                self.ledger.time_ms = self.ledger.time_ms.max(kit::EMBARGO_MS);
                self.publish(
                    ORGANISATIONS,
                    &Statement { topic: Code::from_number(3), subject: Maybe(None), text: "time".to_owned() },
                );
            }
            Move::Copy { organisation, station, figures, is_raw } => {
                self.file_copy(organisation, station, figures, is_raw);
            }
            Move::Overtake { organisation, station, typo } => {
                let earlier = self.sign(organisation, station, &self.build_copy(station, typo, false));
                if self.file_copy(organisation, station, self.setting.true_figures(station), false) {
                    self.submit(&earlier, Kind::Countersign);
                }
            }
            Move::Withdraw { organisation, station } => {
                let record = self.sign(organisation, station, &withdrawn_copy());
                if self.submit(&record, Kind::Countersign).is_some() {
                    self.copies.get_mut(&station).unwrap().remove(&organisation);
                }
            }
            Move::Import { organisation, station, counts, is_genuine, is_raw } => {
                self.import(
                    station,
                    ImportedFigures { leaf: 0, organisation, counts, is_genuine, is_shown: false },
                    is_raw,
                );
            }
            Move::RevealSample(organisation) => self.publish(organisation, &reveal_sample(SEED)),
            Move::Annul(station) => {
                let act = legal_act("1", Issuer::Supreme, ActEffect::Annul);
                let signers: Vec<u32> = self.setting.dishonest.into_iter().collect();
                let verdict = self.ledger.by_organisations(&signers, Scope::Station(station), &act);
                self.coverage.count_verdict(Kind::LegalAct, &verdict);
            }
        }
    }

    /// Notes a violation, unless the story has already shown this symptom.
    pub(super) fn violate(&mut self, symptom: Symptom, detail: String) {
        if self.violations.iter().all(|violation| violation.symptom != symptom) {
            self.violations.push(Violation { symptom, detail });
        }
    }

    fn build_copy(&self, station: u32, figures: Figures, is_raw: bool) -> Countersign {
        let mut lines = lines_for(&figures.counts);
        lines[1].value += u64::from(!figures.adds_up);
        let photo = Some(Digest([self.ledger.sequence as u8; 32]));
        let built = self.ledger.state.build_copy(station, lines.clone(), figures.counts.to_vec(), photo);
        if is_raw { Countersign { lines, counts: figures.counts.to_vec(), ..built } } else { built }
    }

    /// Files a copy, and returns whether it was accepted.
    pub(super) fn file_copy(&mut self, organisation: u32, station: u32, figures: Figures, is_raw: bool) -> bool {
        // Nobody has a protocol to copy at a station that shows no counts.
        if self.setting.scenario.shown_cell(station).is_none() {
            return false;
        }
        let body = self.build_copy(station, figures, is_raw);
        let record = self.sign(organisation, station, &body);
        let Some(leaf) = self.submit(&record, Kind::Countersign) else {
            if !is_raw && self.ledger.time_ms >= kit::EMBARGO_MS {
                self.violate(Symptom::CopyRejected, format!("a copy of station {station} is rejected"));
            }
            return false;
        };
        self.check_shown(station, &body.counts);
        self.copies.get_mut(&station).unwrap().insert(organisation, HeldCopy { leaf, figures });
        self.secret_photographs.extend((size(&figures.counts) < CELL_MIN).then_some(leaf));
        true
    }

    fn import(&mut self, station: u32, figures: ImportedFigures, is_raw: bool) {
        if self.setting.scenario.shown_cell(station).is_none() {
            return;
        }
        let counts = figures.counts.to_vec();
        let mut body = self.ledger.state.build_official_figures(station, self.ledger.time_ms, "web", counts.clone());
        if is_raw {
            body.counts = counts;
        }
        let (record, kind) = match self.ledger.state.takes_official_counts() {
            true => {
                (self.sign(figures.organisation, station, &OfficialCounts::from(body.clone())), Kind::OfficialFigures)
            }
            false => (self.sign(figures.organisation, station, &body), Kind::Countersign),
        };
        let Some(leaf) = self.submit(&record, kind) else { return };
        let figures = ImportedFigures { leaf, is_shown: !body.counts.is_empty(), ..figures };
        self.coverage.count("official figures", if figures.is_shown { "shown" } else { "withheld" });
        self.check_shown(station, &body.counts);
        self.check_subtraction(station, &figures);
        self.imported.get_mut(&station).unwrap().push(figures);
    }

    fn publish(&mut self, organisation: u32, statement: &Statement) {
        let verdict = self.ledger.by_organisations(&[organisation], Scope::Election, statement);
        self.coverage.count_verdict(Kind::Statement, &verdict);
    }

    fn sign<B: Body>(&mut self, organisation: u32, station: u32, body: &B) -> Submission {
        let key = inbox_key(organisation);
        Submission::public(self.ledger.draft(Scope::Unit(unit(station)), &[&key], body).sign(&[&key]).unwrap())
    }

    /// Submits a record, and returns its leaf if it is accepted.
    fn submit(&mut self, record: &Submission, kind: Kind) -> Option<u64> {
        let verdict = self.ledger.submit(record);
        self.coverage.count_verdict(kind, &verdict);
        verdict.is_accepted().then(|| self.ledger.state.size().get() - 1)
    }
}
