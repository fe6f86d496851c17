//! The paper ballots, the scanners that may misread them on purpose, and the records of the paper audit.

use super::{Desk, World};
use crate::error::{OutOfOrder, RunResult};
use crate::population::hand_count;
use crate::random::below;
use ed25519_dalek::SigningKey;
use serde::Serialize;
use tamga_author::author::prove_delegated_key;
use tamga_author::counting::{AuditCode, CountsByConstituency};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{AuditCount, AuditMethod, AuditPlan, AuditSeed, BallotCondition, DelegatedGrant};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::public_key;
use tamga_ledger::state::{PaperAudit, State};
use tamga_ledger::submission::Submission;
use tamga_paper_audit::PendingCount;

/// The number of dice that are rolled to seed the paper audit's random sample.
const DICE: u64 = 20;

/// The organisations that each send one member to every board, counted from 0 for the commission.
const BOARD_ORGANISATIONS: [u32; 2] = [1, 2];

/// The contents of the sealed bag that holds a station's ballots.
#[derive(Serialize)]
pub(crate) struct BallotBag {
    unit: UnitId,
    /// The code by which pages and commands name the unit's station.
    station: String,
    /// The ballots by constituency and ballot position.
    counts: CountsByConstituency,
    /// The number of voters who signed for a ballot.
    signatures: u32,
    audit_code: String,
}

impl World {
    /// Makes two out of every three stations credit the most popular candidate's votes to the least popular candidate
    /// in the constituency. Scanners and hand protocols agree, so only the paper ballots show the fraud.
    #[must_use]
    pub(crate) const fn with_falsified_counts(mut self, is_falsified: bool) -> Self {
        self.is_falsified = is_falsified;
        self
    }

    pub(crate) const fn is_falsified(&self) -> bool {
        self.is_falsified
    }

    /// Returns whether this station reports false counts.
    pub(super) fn falsifies(&self, station: u32) -> bool {
        self.is_falsified && !station.is_multiple_of(3) && !self.definition.is_spare(station)
    }

    /// Returns the ballot position under which a station counts a ballot that is marked for `choice`.
    pub(super) fn counted_choice(&self, desk: &Desk, constituency: u32, choice: usize) -> usize {
        if !self.falsifies(desk.unit.station) || desk.home != Some(constituency) {
            return choice;
        }
        match self.population.rank_candidates(constituency)[..] {
            [most, .., least] if most == choice => least,
            _ => choice,
        }
    }

    fn audit_code(&self, desk: &Desk) -> AuditCode {
        AuditCode::new(&self.keys.seed_in(desk.unit), self.scribe.election(), desk.unit)
    }

    /// Returns a station's paper ballots as counted by hand, which can differ slightly from the scanner's count.
    pub(crate) fn ballot_bag(&self, desk: &Desk) -> BallotBag {
        let boxes = desk.boxes();
        let mut counts = boxes.paper.clone();
        let own = desk.home.and_then(|home| counts.get_mut(&home));
        if let Some(own) = own.filter(|own| own.iter().sum::<u64>() >= self.cell_papers_min) {
            *own = hand_count(self.population.randomness(), desk.unit.station, own);
        }
        let audit_code = self.audit_code(desk).to_text().to_string();
        let station = self.definition.station_code(desk.unit.station);
        BallotBag { unit: desk.unit, station, counts, signatures: boxes.counters.signatures, audit_code }
    }

    /// Builds the plan of the paper audit, signed by all organisations.
    pub(crate) fn audit_plan(
        &self,
        state: &State,
        plan: &AuditPlan,
        method: Option<AuditMethod>,
    ) -> RunResult<Submission> {
        let signers: Vec<&SigningKey> = self.organisations.iter().collect();
        let keys: Vec<_> = self.organisations.iter().map(public_key).collect();
        Ok(self.scribe.audit_plan_with(&keys, plan, method)?.with_claim(state, self.now_ms())?.sign(&signers)?)
    }

    /// Simulates the dice roll that seeds the paper audit, and builds the record for it.
    pub(crate) fn audit_seed(&self, plan: RecordId) -> RunResult<Submission> {
        let dice = (0..DICE).map(|die| below(self.population.randomness().fact("dice", die), 10).to_string()).collect();
        let signers: Vec<&SigningKey> = self.organisations.iter().collect();
        Ok(self.scribe.write(Scope::Election, &signers, &AuditSeed { plan, dice })?)
    }

    fn record_key_of(&self, organisation: u32) -> RunResult<&SigningKey> {
        Ok(self.organisations.get(organisation as usize).ok_or(OutOfOrder("too few organisations for a board"))?)
    }

    /// Builds the records in which the organisations give their members of `boards` a key for the assigned units.
    pub(crate) fn delegate_boards(&self, boards: &[(u32, &[PendingCount])]) -> RunResult<Vec<Submission>> {
        let mut records = Vec::new();
        for organisation in BOARD_ORGANISATIONS {
            let record_key = self.record_key_of(organisation)?;
            let name = &self.trust.election().organisations[organisation as usize].name;
            let mut grants = Vec::new();
            for (board, assigned) in boards {
                let key = self.keys.board_member(*board, organisation);
                let possession = prove_delegated_key(self.scribe.election(), name, &key)?;
                let units = assigned.iter().map(|count| count.unit);
                grants.push(DelegatedGrant::for_audit_board(public_key(&key), possession, units));
            }
            for draft in self.scribe.delegate_keys(&public_key(record_key), name, &grants)? {
                records.push(draft.sign(&[record_key])?);
            }
        }
        Ok(records)
    }

    /// Counts the piles that `pending` names, and builds the record. The members of `board` sign it with their own
    /// keys, or with their organisations' record keys if the plan has no method.
    pub(crate) fn audit_count(&self, audit: &PaperAudit, board: u32, pending: &PendingCount) -> RunResult<Submission> {
        let unit = pending.unit;
        let found = self.find_desk(unit).zip(audit.frozen.units.get(&unit));
        let (desk, frozen) = found.ok_or(OutOfOrder("a count of a unit that is not under audit"))?;
        let bag = self.ballot_bag(desk);
        let counts_of = |constituency: u32| {
            bag.counts.get(&constituency).cloned().unwrap_or_else(|| vec![0; self.population.positions(constituency)])
        };
        let code = self.audit_code(desk);
        let mut mismatches = Vec::new();
        for cell in frozen.cells.iter().filter(|cell| pending.piles.contains(&cell.constituency)) {
            if code.commit(cell.constituency, &counts_of(cell.constituency))?.to_bytes() != cell.commitment.0 {
                mismatches.push(cell.constituency);
            }
        }
        let count = AuditCount {
            plan: audit.id,
            condition: BallotCondition::Intact.code(),
            counts: if pending.piles.contains(&frozen.shown) { counts_of(frozen.shown) } else { Vec::new() },
            mismatches,
            line: tamga_paper_audit::majority_line(&self.definition).map_or(0, |_| bag.signatures.into()),
        };
        let key_of = |organisation: u32| match audit.method {
            Some(_) => Ok(self.keys.board_member(board, organisation)),
            None => self.record_key_of(organisation).cloned(),
        };
        let members = BOARD_ORGANISATIONS.into_iter().map(key_of).collect::<Result<Vec<_>, _>>()?;
        let keys: Vec<_> = members.iter().map(public_key).collect();
        let draft = self.scribe.audit_pile_count(&keys, unit, audit, &count, &pending.piles)?;
        Ok(draft.sign(&members.iter().collect::<Vec<_>>())?)
    }
}
