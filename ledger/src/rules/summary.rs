//! Summary tables from commissions above the precinct level. A table is compared with its sources when it is judged,
//! and can be compared again later, since a protocol may be corrected after the table was signed.

use super::acts::Legal;
use super::ballots::Basis;
use super::definition::Form;
use super::denial::require;
use super::protocols::{LineValue, ProtocolInForce, discloses};
use super::{Context, Decision, accept};
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::record::{Scope, UnitId};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of sources per table. Their ids take 1,500 × 34 = 51,000 bytes of a record.
pub const SUMMARY_SOURCES_MAX: usize = 1_500;

/// Maximum number of tables in force. They are kept in the judging state.
pub const SUMMARIES_MAX: usize = 4_096;

/// A summary table, signed by the commission alone or by a quorum of the constituency commission's members.
///
/// With a constituency scope (ОИК, ТИК), it sums the hand protocols of that constituency's units. With the election
/// scope (ЦИК), it sums tables and protocols.
///
/// Results are always computed from protocols, never from tables. A table is recorded so that its arithmetic can be
/// checked.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct SummaryTable {
    /// Code of the form.
    #[n(0)]
    pub form: String,
    /// Version of the form.
    #[n(1)]
    pub form_version: u32,
    /// The records that it sums: hand protocols in force and, with the election scope, also tables in force.
    #[n(2)]
    pub sources: Vec<RecordId>,
    /// All lines of the form, in its order.
    #[n(3)]
    pub lines: Vec<LineValue>,
    /// Sums of the protocols' own-constituency counts, by position. Empty with the election scope, or if no counts are
    /// shown.
    #[n(4)]
    pub counts: Vec<u64>,
    /// Members who recorded a dissenting opinion.
    #[n(5)]
    pub dissenting: Vec<KeyId>,
    /// BLAKE3 digest of a scan of the paper table, if there is one.
    #[n(6)]
    pub scan: Maybe<Digest>,
}

body!(SummaryTable, SummaryTable);

/// A table in force.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TableInForce {
    /// Its leaf.
    #[n(0)]
    pub leaf: u64,
    /// A constituency or the election.
    #[n(1)]
    pub scope: Scope,
    /// The table's body.
    #[n(2)]
    pub table: SummaryTable,
}

pub(super) fn decide(state: &State, table: &SummaryTable, &Context { record, id, time_ms }: &Context<'_>) -> Decision {
    if state.check_commission(record).is_err() {
        state.check_member_quorum(record)?;
    }
    let election = state.election.as_ref().ok_or(Refusal::NotReady)?;
    let form = state.definition.form(&table.form, table.form_version).ok_or(Refusal::FormUnknown)?;
    if !table.lines.iter().map(|line| &line.code).eq(form.lines.iter().map(|line| &line.code)) {
        return Err(Refusal::LinesMissing.into());
    }
    if time_ms < election.embargo_ms && discloses(form, &table.lines, &table.counts) {
        return Err(Refusal::Embargo.into());
    }
    let positions = match record.scope {
        Scope::Constituency(number) => state.definition.constituency(number).map_or(0, |one| one.positions()),
        _ => 0,
    };
    let counts_fit = table.counts.is_empty() || table.counts.len() == positions;
    require((1..=SUMMARY_SOURCES_MAX).contains(&table.sources.len()), "sources")?;
    require(counts_fit, "counts")?;
    require(table.dissenting.len() <= 64, "dissenting")?;
    let replaced = match record.supersedes.0 {
        Some(id) => {
            Some(state.tables.get(&id).filter(|old| old.scope == record.scope).ok_or(Refusal::SupersedesInvalid)?)
        }
        None if state.tables.len() >= SUMMARIES_MAX => return Err(Refusal::TooManyActs.into()),
        None => None,
    };
    let check = check_table(state, record.scope, table, &state.legal_at(time_ms));
    if check.hides && (!check.counts.is_empty() || check.lines.iter().any(|(code, ..)| is_disclosing(form, code))) {
        // Subtracting the computed sum from the table's figures would reveal the votes in a withheld unit.
        return Err(Refusal::SmallCell.into());
    }
    let figures = [
        (FlagCode::SourceVoid, check.void_sources.len()),
        (FlagCode::SummaryDiffers, check.differing()),
        (FlagCode::SummaryIncomplete, check.uncovered.len()),
        (FlagCode::Dissent, table.dissenting.len()),
    ];
    let mut flags: Vec<Flag> =
        figures.iter().filter(|(_, many)| *many > 0).map(|(code, many)| Flag::with(*code, *many as u64)).collect();
    flags.extend(replaced.map(|old| Flag::with(FlagCode::Correction, old.leaf)));
    let (replaces, scope, table) = (record.supersedes.0, record.scope, table.clone());
    accept(flags, move |state, leaf| {
        if let Some(replaced) = replaces {
            state.tables.remove(&replaced);
        }
        state.tables.insert(id, TableInForce { leaf, scope, table });
    })
}

fn is_disclosing(form: &Form, code: &str) -> bool {
    form.lines.iter().any(|line| line.code == code && line.discloses == 1)
}

/// The result of comparing a table with its sources.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct TableCheck {
    /// Sources that are not in force, cannot be summed by this table, or are counted twice.
    pub void_sources: Vec<RecordId>,
    /// Mismatched lines, as (code, value in the table, sum of the sources).
    pub lines: Vec<(String, u64, u64)>,
    /// Mismatched counts, as (position, value in the table, sum of the sources).
    pub counts: Vec<(usize, u64, u64)>,
    /// Units that the table should cover and does not.
    pub uncovered: Vec<UnitId>,
    /// Whether a source, or a unit that the table omits, shows no counts. If so, figures that disclose votes must equal
    /// the computed sums, because any difference could reveal the withheld votes.
    #[serde(skip)]
    pub hides: bool,
}

impl TableCheck {
    /// Returns the number of figures that differ from the computed sums.
    #[must_use]
    pub fn differing(&self) -> usize {
        self.lines.len() + self.counts.len()
    }

    /// Returns whether the table passed every check.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.void_sources.is_empty() && self.differing() == 0 && self.uncovered.is_empty()
    }
}

/// One source's contribution to a table.
struct Part<'a> {
    lines: &'a [LineValue],
    counts: &'a [u64],
    hides: bool,
    units: BTreeSet<UnitId>,
}

/// Compares a table of this scope with the protocols and tables in force now.
#[must_use]
pub fn check_table(state: &State, scope: Scope, table: &SummaryTable, legal: &Legal) -> TableCheck {
    let protocols = protocols_by_id(state, legal);
    let mut check = TableCheck::default();
    let mut lines: BTreeMap<&str, u64> = BTreeMap::new();
    let (mut counts, mut covered, mut seen) = (vec![0_u64; table.counts.len()], BTreeSet::new(), BTreeSet::new());
    for source in &table.sources {
        let part = seen.insert(source).then(|| part_of(state, scope, table, source, &protocols)).flatten();
        let Some(part) = part.filter(|part| part.units.is_disjoint(&covered)) else {
            check.void_sources.push(*source);
            continue;
        };
        for line in part.lines {
            let sum = lines.entry(line.code.as_str()).or_default();
            *sum = sum.saturating_add(line.value);
        }
        for (sum, count) in counts.iter_mut().zip(part.counts) {
            *sum = sum.saturating_add(*count);
        }
        check.hides |= part.hides;
        covered.extend(part.units);
    }
    for line in &table.lines {
        let due = lines.get(line.code.as_str()).copied().unwrap_or(0);
        if line.value != due {
            check.lines.push((line.code.clone(), line.value, due));
        }
    }
    let counts = (1..).zip(table.counts.iter().zip(counts)).filter(|(_, (said, due))| **said != *due);
    check.counts = counts.map(|(position, (said, due))| (position, *said, due)).collect();
    let due = state.definition().units().filter(|id| in_scope(state, scope, *id) && state.is_due(*id, Basis::Hand));
    let left_out: Vec<UnitId> = due.filter(|id| !covered.contains(id)).collect();
    // The table's figures might still include the ballots of a unit that it omits (since rules version 3).
    check.hides |= state.has_rules_3() && left_out.iter().any(|id| !shows_counts(state, *id));
    check.uncovered = left_out.into_iter().filter(|id| !legal.is_annulled(*id)).collect();
    check
}

fn shows_counts(state: &State, unit: UnitId) -> bool {
    let protocol = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
    protocol.is_some_and(|protocol| !protocol.counts.is_empty())
}

fn in_scope(state: &State, scope: Scope, unit: UnitId) -> bool {
    match scope {
        Scope::Constituency(number) => {
            state.definition().station(unit.station).is_some_and(|station| station.constituency == number)
        }
        _ => true,
    }
}

/// Indexes the hand protocols in force by record id, excluding blocked protocols and annulled units.
fn protocols_by_id<'a>(state: &'a State, legal: &Legal) -> BTreeMap<RecordId, (UnitId, &'a ProtocolInForce)> {
    let units = state.units().iter().filter(|(id, _)| !legal.is_annulled(**id));
    let protocol = |(id, unit): (&UnitId, &'a crate::state::UnitState)| {
        let protocol = unit.protocol(Basis::Hand).filter(|protocol| !protocol.blocked)?;
        Some((protocol.id, (*id, protocol)))
    };
    units.filter_map(protocol).collect()
}

fn part_of<'a>(
    state: &'a State,
    scope: Scope,
    table: &SummaryTable,
    source: &RecordId,
    protocols: &BTreeMap<RecordId, (UnitId, &'a ProtocolInForce)>,
) -> Option<Part<'a>> {
    let same_form =
        |lines: &[LineValue]| lines.iter().map(|line| &line.code).eq(table.lines.iter().map(|line| &line.code));
    if let Some((unit, protocol)) = protocols.get(source) {
        let fits = in_scope(state, scope, *unit) && same_form(&protocol.lines);
        return fits.then(|| Part {
            lines: &protocol.lines,
            counts: &protocol.counts,
            hides: protocol.counts.is_empty(),
            units: BTreeSet::from([*unit]),
        });
    }
    let other = state.tables().get(source).filter(|_| scope == Scope::Election)?;
    if other.scope == Scope::Election || !same_form(&other.table.lines) {
        return None;
    }
    // Only protocols still in force count as covered. Later corrections are reported when `other` itself is checked.
    let units = other.table.sources.iter().filter_map(|id| protocols.get(id)).map(|(unit, _)| *unit).collect();
    Some(Part { lines: &other.table.lines, counts: &[], hides: true, units })
}

/// Returns the short code that is printed on a paper protocol for people to read aloud.
///
/// The code is the first 50 bits of the record id's BLAKE3 hash (context `tamga 2025 paper code v1`), written in
/// Crockford's base 32 as two groups of five characters.
#[must_use]
pub fn paper_code(id: &RecordId) -> String {
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    let digest =
        Digest(*blake3::Hasher::new_derive_key("tamga 2025 paper code v1").update(&id.0).finalize().as_bytes());
    let mut bits = digest.0.iter().take(8).fold(0_u64, |bits, byte| (bits << 8) | u64::from(*byte));
    let mut code = String::with_capacity(11);
    for place in 0..10 {
        if place == 5 {
            code.push('-');
        }
        code.push(char::from(DIGITS[(bits >> 59) as usize]));
        bits <<= 5;
    }
    code
}

/// Returns the URL for a paper protocol's QR code: the page on `site` that shows the protocol with this short code.
#[must_use]
pub fn paper_address(site: &str, code: &str) -> String {
    format!("{}/p/{code}", site.trim_end_matches('/'))
}

/// Returns the QR payload that is used on older printouts and when no site is known.
///
/// It contains `TAMGA1`, the first 16 hex digits of the election id, the station and unit, the record id and the short
/// code. It only uses characters from QR's alphanumeric mode.
#[must_use]
pub fn paper_qr(election: &crate::ids::ElectionId, unit: UnitId, id: &RecordId) -> String {
    let election = election.to_string().to_uppercase();
    let election = election.get(..16).unwrap_or_default();
    format!("TAMGA1:{election}:{}/{}:{}:{}", unit.station, unit.unit, id.to_string().to_uppercase(), paper_code(id))
}
