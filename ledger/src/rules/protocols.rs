//! Protocols: the form's lines, its control relations, and how they compare with what the ledger holds.
//!
//! A protocol is a fact. It is recorded as it was signed; a broken hard relation keeps it out of every sum. The one thing
//! refused is what must not become public: counts before the embargo's end, or of too few papers.

use super::acts::{ActEffect, Issuer, in_force};
use super::ballots::{Basis, Cell};
use super::definition::Form;
use super::keys::unit_of;
use super::{Context, Decision, accept};
use crate::commitment::Commitment;
use crate::forms;
use crate::forms::Operand;
use crate::ids::{Digest, KeyId, Maybe, Nonce, RecordId};
use crate::record::{Body as _, Record, UnitId};
use crate::state::{State, UnitState};
use crate::state_cache::packed;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A unit's protocol. Scope: the unit; signed by the member quorum.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Protocol {
    /// Code of the form.
    #[n(0)]
    pub form: String,
    /// Version of the form.
    #[n(1)]
    pub form_version: u32,
    /// Number of a [`ProtocolBasis`].
    #[n(2)]
    pub basis: u8,
    /// All lines of the form, in its order.
    #[n(3)]
    pub lines: Vec<LineValue>,
    /// Counts of the own constituency by position; empty where there is none or its cell is too small to show.
    #[n(4)]
    pub counts: Vec<u64>,
    /// Hand protocols: one cell a constituency other than those in `counts`, as counted. Machine protocols: empty.
    #[n(5)]
    pub cells: Vec<Cell>,
    /// Seal numbers on the packed papers.
    #[n(6)]
    pub seals: Vec<String>,
    /// Members present.
    #[n(7)]
    pub present: Vec<KeyId>,
    /// Members who hold another opinion.
    #[n(8)]
    pub dissenting: Vec<KeyId>,
    /// Why it is not the first, or not as it should be: 0 nothing said, 1 arithmetic, 2 a figure in a wrong line, 3 counted again,
    /// 4 decided by a commission or a court, 5 the paper could not be read, 6 an opening was lost, 7 another reason.
    #[n(9)]
    pub explanation: u32,
    /// BLAKE3 of the scanned paper, or nothing.
    #[n(10)]
    pub scan: Maybe<Digest>,
    /// Machine protocols: the salt of the digest that the closing record carried.
    #[n(11)]
    pub closing_salt: Maybe<Nonce>,
}

body!(Protocol, Protocol);

impl Protocol {
    /// What the closing record carries of this protocol while the embargo lasts: BLAKE3 (context `tamga 2025 closing
    /// digest v1`) of the body, whose own salt makes it unguessable.
    #[must_use]
    pub fn closing_digest(&self) -> Digest {
        Digest(
            *blake3::Hasher::new_derive_key("tamga 2025 closing digest v1")
                .update(&self.to_bytes())
                .finalize()
                .as_bytes(),
        )
    }
}

/// Largest code of an explanation.
pub const EXPLANATION_MAX: u32 = 7;

tamga_proof::numbered! {
    /// What a protocol rests on.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum ProtocolBasis: u8 {
        /// The reading box: preliminary.
        Machine = 0,
        /// The hand count: the legal result.
        Hand = 1,
        /// The papers, counted again.
        Recount = 2,
        /// A paper protocol, typed in by a commission that was not there; its scan is named.
        Transcribed = 3,
    }
}

impl ProtocolBasis {
    /// Which of the two counts of a unit it states: everything but the machine's is the legal one.
    #[must_use]
    pub const fn side(self) -> Basis {
        match self {
            Self::Machine => Basis::Machine,
            Self::Hand | Self::Recount | Self::Transcribed => Basis::Hand,
        }
    }
}

/// A line with its figure.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct LineValue {
    /// Code of the line.
    #[n(0)]
    pub code: String,
    /// Its figure.
    #[n(1)]
    pub value: u64,
}

/// A protocol that counts unless something replaces it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ProtocolInForce {
    /// Its leaf.
    #[n(0)]
    pub leaf: u64,
    /// Its id.
    #[n(1)]
    pub id: RecordId,
    /// A hard relation is broken: shown, but kept out of every sum.
    #[n(2)]
    pub blocked: bool,
    /// What it rests on.
    #[n(3)]
    pub basis: ProtocolBasis,
    /// What it takes to replace it: 1 any protocol, 2 a recount that was ordered, 3 a recount that a court ordered.
    #[n(4)]
    pub rank: u8,
    /// Code of the reason given; 0 for none.
    #[n(5)]
    pub explanation: u32,
    /// Who signed.
    #[n(6)]
    pub signers: Vec<KeyId>,
    /// Members present, as the protocol names them.
    #[n(7)]
    pub present: Vec<KeyId>,
    /// Members who hold another opinion.
    #[n(8)]
    pub dissenting: Vec<KeyId>,
    /// Members registered for the unit when it was recorded.
    #[n(9)]
    pub members: u32,
    /// Of them, those who neither signed nor are named as present.
    #[n(10)]
    pub absent: u32,
    /// Its lines.
    #[n(11)]
    pub lines: Vec<LineValue>,
    /// Own counts by position; empty where not shown.
    #[n(12)]
    pub counts: Vec<u64>,
    /// Cells that are not shown, by constituency.
    #[n(13)]
    #[cbor(with = "packed::cells")]
    pub cells: BTreeMap<u32, (u32, Commitment)>,
}

/// Most text of seals and similar in one protocol.
const SEALS_MAX: usize = 64;

/// Ranks of protocols: none replaces one of a higher rank.
const RANK_PLAIN: u8 = 1;

const RANK_RECOUNT: u8 = 2;

const RANK_COURT: u8 = 3;

impl State {
    /// Lines fit; counts are absent, or one per position of the own constituency and of enough papers.
    pub(super) fn check_shown(
        &self,
        lines: &[LineValue],
        counts: &[u64],
        form: &Form,
        home: u32,
    ) -> Result<(), Refusal> {
        if lines.iter().any(|line| line.value > u64::from(u32::MAX)) {
            return Err(Refusal::ContentInvalid);
        }
        if counts.is_empty() {
            return if discloses(form, lines, counts) { Err(Refusal::SmallCell) } else { Ok(()) };
        }
        let positions = self.definition.constituency(home).map_or(0, crate::kinds::Constituency::positions);
        if counts.len() != positions || counts.iter().any(|count| *count > u64::from(u32::MAX)) {
            return Err(Refusal::ContentInvalid);
        }
        if self.may_show(counts.iter().sum()) { Ok(()) } else { Err(Refusal::SmallCell) }
    }
}

pub(super) fn decide(state: &State, body: &Protocol, &Context { record, id, time_ms }: &Context<'_>) -> Decision {
    let stated = ProtocolBasis::from_number(body.basis).ok_or(Refusal::ContentInvalid)?;
    // A paper protocol may come without its commission: the commission above it types it in.
    if stated != ProtocolBasis::Transcribed || state.check_commission(record).is_err() {
        state.check_member_quorum(record)?;
    }
    let unit_id = unit_of(record)?;
    let election = state.election.as_ref().ok_or(Refusal::NotReady)?;
    let basis = stated.side();
    let scan_due = stated == ProtocolBasis::Transcribed && body.scan.0.is_none();
    if scan_due || body.explanation > EXPLANATION_MAX {
        return Err(Refusal::ContentInvalid);
    }
    let form = state.definition.form(&body.form, body.form_version).ok_or(Refusal::FormUnknown)?;
    if !body.lines.iter().map(|line| &line.code).eq(form.lines.iter().map(|line| &line.code)) {
        return Err(Refusal::LinesMissing);
    }
    if time_ms < election.embargo_ms && discloses(form, &body.lines, &body.counts) {
        return Err(Refusal::Embargo);
    }
    let home = state.definition.station(unit_id.station).map_or(0, |station| station.constituency);
    let named = body.seals.len().max(body.present.len()).max(body.dissenting.len());
    if named > SEALS_MAX {
        return Err(Refusal::ContentInvalid);
    }
    state.check_shown(&body.lines, &body.counts, form, home)?;
    check_cells(state, body, basis, home)?;
    let default = UnitState::default();
    let unit = state.units.get(&unit_id).unwrap_or(&default);
    let rank = rank(state, stated, unit_id, time_ms);
    let replaced = check_supersedes(record, unit.protocol(basis), rank)?;
    let late = replaced.is_none() && comes_after_total(state, unit_id, body);
    if basis == Basis::Hand && (late || moves_own_papers(state, unit_id, home, body)) {
        return Err(Refusal::OpeningExists);
    }

    let mut flags = Vec::new();
    let mut blocked = false;
    for (number, hard) in broken_relations(form, &body.lines, &Disclosure::of(&body.counts)) {
        blocked |= hard;
        let code = if hard { FlagCode::HardRelationBroken } else { FlagCode::SoftRelationBroken };
        flags.push(Flag::with(code, number));
    }
    if let Some(leaf) = replaced {
        flags.push(Flag::with(FlagCode::Correction, leaf));
        if body.explanation == 0 {
            flags.push(Flag::new(FlagCode::CorrectionUnexplained));
        }
    }
    if stated == ProtocolBasis::Transcribed {
        flags.push(Flag::new(FlagCode::Transcribed));
    }
    if stated == ProtocolBasis::Recount && rank == RANK_PLAIN {
        flags.push(Flag::new(FlagCode::RecountNotOrdered));
    }
    if !body.dissenting.is_empty() {
        flags.push(Flag::with(FlagCode::Dissent, body.dissenting.len() as u64));
    }
    if basis == Basis::Machine {
        machine_flags(body, unit, &mut flags);
    } else if papers_of(body) != unit.papers() {
        flags.push(Flag::with(FlagCode::PapersDiffer, unit.papers()));
    }
    let members = state.members_of(unit_id);
    let there = |member: &KeyId| record.signers.contains(member) || body.present.contains(member);
    let protocol = ProtocolInForce {
        leaf: 0,
        id,
        blocked,
        basis: stated,
        rank,
        explanation: body.explanation,
        signers: record.signers.clone(),
        present: body.present.clone(),
        dissenting: body.dissenting.clone(),
        members: members.len() as u32,
        absent: members.iter().filter(|member| !there(member)).count() as u32,
        lines: body.lines.clone(),
        counts: body.counts.clone(),
        cells: body.cells.iter().map(|cell| (cell.constituency, (cell.papers, cell.commitment))).collect(),
    };
    accept(flags, move |state, leaf| {
        state.unit_entry(unit_id).protocols[basis as usize] = Some(ProtocolInForce { leaf, ..protocol });
    })
}

/// A unit that never opened was not waited for: papers of it may be missing in a total that is open already. To
/// open that total again for one unit would show how this unit voted.
fn comes_after_total(state: &State, unit: UnitId, body: &Protocol) -> bool {
    let opened = |constituency| !state.remote_openings(Basis::Hand, constituency).is_empty();
    !state.is_due(unit, Basis::Hand) && body.cells.iter().any(|cell| cell.papers > 0 && opened(cell.constituency))
}

/// Own papers count once: shown by the unit, or in the nationwide total. Once that is open, a protocol that shows what
/// the total has would count it twice, and one that hides what the total lacks would not count it at all (version 3 of
/// the rules).
///
/// Only as many papers as may be shown are looked at. An honest recount may lead from fewer to more, or back: that is a
/// fact, and recorded.
pub(super) fn moves_own_papers(state: &State, unit: UnitId, home: u32, body: &Protocol) -> bool {
    let total = state.remote_openings(Basis::Hand, home).last().filter(|_| state.has_rules_3());
    let Some(total) = total else { return false };
    let counted = total.own.get(&unit).copied().unwrap_or(0);
    if !body.counts.is_empty() {
        return state.may_show(counted);
    }
    let hidden = body.cells.iter().find(|cell| cell.constituency == home).map_or(0, |cell| u64::from(cell.papers));
    counted == 0 && state.may_show(hidden)
}

/// What may replace what: a recount what was counted before, one that a court ordered also a recount.
fn rank(state: &State, stated: ProtocolBasis, unit: UnitId, time_ms: u64) -> u8 {
    if stated != ProtocolBasis::Recount {
        return RANK_PLAIN;
    }
    let ordered = in_force(&state.acts, time_ms).into_iter().filter(|act| act.act.effect == ActEffect::Recount);
    let own = ordered.filter(|act| state.units_of(act.scope).contains(&unit)).map(|act| act.act.issuer);
    match own.max() {
        Some(issuer) if issuer >= Issuer::Court as u8 => RANK_COURT,
        Some(_) => RANK_RECOUNT,
        None => RANK_PLAIN,
    }
}

/// By hand: a cell for each constituency whose counts are not shown. By machine: none, the batches have them.
fn check_cells(state: &State, body: &Protocol, basis: Basis, home: u32) -> Result<(), Refusal> {
    let own_shown = !body.counts.is_empty();
    let due = state.definition.constituencies().iter().map(|constituency| constituency.number);
    let due = due.filter(|number| basis == Basis::Hand && !(own_shown && *number == home));
    if body.cells.iter().map(|cell| cell.constituency).eq(due) { Ok(()) } else { Err(Refusal::CellsInvalid) }
}

/// A second protocol on one basis has to name the one it corrects, of no higher rank; returns that one's leaf.
fn check_supersedes(record: &Record, in_force: Option<&ProtocolInForce>, rank: u8) -> Result<Option<u64>, Refusal> {
    match (record.supersedes.0, in_force) {
        (None, None) => Ok(None),
        (Some(named), Some(protocol)) if named == protocol.id && rank >= protocol.rank => Ok(Some(protocol.leaf)),
        _ => Err(Refusal::SupersedesInvalid),
    }
}

/// Whether figures say anything about how papers were filled in.
pub(super) fn discloses(form: &Form, lines: &[LineValue], counts: &[u64]) -> bool {
    let disclosing = |code: &str| form.lines.iter().any(|line| line.code == code && line.discloses == 1);
    !counts.is_empty() || lines.iter().any(|line| line.value != 0 && disclosing(&line.code))
}

fn machine_flags(body: &Protocol, unit: &UnitState, flags: &mut Vec<Flag>) {
    if unit.closing_digest.is_some_and(|digest| digest != body.closing_digest()) {
        flags.push(Flag::new(FlagCode::ClosingDigestMismatch));
    }
    if unit.own_opening.as_ref().is_some_and(|opened| !body.counts.is_empty() && *opened != body.counts) {
        flags.push(Flag::new(FlagCode::OpeningDiffers));
    }
}

fn papers_of(body: &Protocol) -> u64 {
    body.counts.iter().sum::<u64>() + body.cells.iter().map(|cell| u64::from(cell.papers)).sum::<u64>()
}

/// What a protocol shows of its own cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disclosure {
    /// Votes for candidates and against all together, and invalid papers.
    Shown {
        /// Valid papers.
        valid: u64,
        /// Those of them that are against all.
        against_all: u64,
        /// Invalid papers.
        invalid: u64,
    },
    /// Nothing: relations that need it are not tested.
    Hidden,
}

impl Disclosure {
    /// From counts by position, the last of which are against all and invalid papers.
    #[must_use]
    pub fn of(counts: &[u64]) -> Self {
        match counts.split_last() {
            Some((invalid, valid)) => Self::Shown {
                valid: valid.iter().fold(0, |sum, count| sum.saturating_add(*count)),
                against_all: valid.last().copied().unwrap_or(0),
                invalid: *invalid,
            },
            None => Self::Hidden,
        }
    }

    /// The figure of an operand in a protocol with these lines; none if it is not shown.
    #[must_use]
    pub fn figure(&self, operand: Operand<'_>, lines: &[LineValue]) -> Option<u64> {
        if let Operand::Line(code) = operand {
            return Some(lines.iter().find(|line| line.code == code).map_or(0, |line| line.value));
        }
        let Self::Shown { valid, against_all, invalid } = *self else { return None };
        match operand {
            Operand::Line(_) => None,
            Operand::Valid => Some(valid),
            Operand::Invalid => Some(invalid),
            Operand::Candidates => Some(valid.saturating_sub(against_all)),
            Operand::AgainstAll => Some(against_all),
        }
    }
}

/// The relations of `form` that do not hold, by number, with whether each is hard. A device calls this before signing, the
/// ledger at judging, an auditor afterwards.
#[must_use]
pub fn broken_relations(form: &Form, lines: &[LineValue], shown: &Disclosure) -> Vec<(u64, bool)> {
    let discloses =
        |code: &str| code.starts_with('@') || form.lines.iter().any(|line| line.code == code && line.discloses == 1);
    let mut broken = Vec::new();
    for (number, relation) in form.relations.iter().enumerate() {
        if *shown == Disclosure::Hidden && relation.left.iter().chain(&relation.right).any(|one| discloses(&one.line)) {
            continue;
        }
        // What the definition let in has operands that are known here.
        let sides = forms::sides(relation, |operand| shown.figure(operand, lines));
        if !sides.is_some_and(|sides| forms::holds(relation, sides)) {
            broken.push((number as u64, relation.hard == 1));
        }
    }
    broken
}
