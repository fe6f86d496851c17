//! Summary tables from commissions above the precinct level. A table is compared with its sources when it is judged,
//! and can be compared again later, since a protocol may be corrected after the table was signed.

mod compare;
mod territorial;

pub use compare::TableChecker;
pub(crate) use territorial::TerritorialState;
pub(super) use territorial::decide_territorial;
pub use territorial::{TerritorialTable, TerritorialTableInForce, check_territorial_table, compute_territorial_table};

use super::acts::Legal;
use super::definition::{EmbargoRule, Form};
use super::denial::{Denial, require};
use super::protocols::{LineValue, discloses};
use super::{Context, Decision, accept};
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::record::{Scope, UnitId};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use compare::Area;
use minicbor::{Decode, Encode};

/// Maximum number of source records that one summary table can add up. Their ids take 1,500 × 34 = 51,000 bytes of its
/// record.
pub const SUMMARY_SOURCES_MAX: usize = 1_500;

/// Maximum number of summary tables in force. The limit is needed because the ledger state stores all of them.
pub(crate) const SUMMARIES_MAX: usize = 4_096;

/// A summary table, signed by the commission alone or by a quorum of the constituency commission's members.
///
/// A table with constituency scope (ОИК, ТИК) sums the hand protocols of that constituency's units. A table with
/// election scope (ЦИК) sums protocols and other tables. Since rules version 4, either kind can also sum
/// [`TerritorialTable`]s.
///
/// Results are always computed from protocols, never from tables. A table is recorded so that its arithmetic can be
/// checked.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct SummaryTable {
    /// The code of the results form that this table fills in.
    #[n(0)]
    pub form: String,
    /// The version of the results form.
    #[n(1)]
    pub form_version: u32,
    /// The ids of the records that this table adds up: hand protocols in force and, for an election-wide table, also
    /// summary tables in force.
    #[n(2)]
    pub sources: Vec<RecordId>,
    /// The value of every line of the results form, in the form's order.
    #[n(3)]
    pub lines: Vec<LineValue>,
    /// The constituency's vote counts by ballot position, summed over the protocols. Since rules version 6, they may
    /// also include the opened total of hidden cells. Empty in an election-wide table, or if no counts are shown.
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

/// A summary table that has been accepted and not replaced.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TableInForce {
    /// The leaf index of the summary table's record.
    #[n(0)]
    pub leaf: u64,
    /// The table's scope, which is a constituency or the whole election.
    #[n(1)]
    pub scope: Scope,
    /// The body of the summary table's record.
    #[n(2)]
    pub table: SummaryTable,
}

pub(super) fn decide(state: &State, table: &SummaryTable, &Context { record, id, time_ms }: &Context<'_>) -> Decision {
    if state.check_commission(record).is_err() {
        state.check_member_quorum(record)?;
    }
    let constituency = match record.scope {
        Scope::Constituency(number) => number,
        _ => 0,
    };
    let form = check_shape(state, table, constituency, time_ms)?;
    let replaced = match record.supersedes.0 {
        Some(id) => Some(
            state.totals.tables.get(&id).filter(|old| old.scope == record.scope).ok_or(Refusal::SupersedesInvalid)?,
        ),
        None if state.totals.tables.len() >= SUMMARIES_MAX => return Err(Refusal::TooManyActs.into()),
        None => None,
    };
    let area = Area::from_scope(record.scope);
    let mut flags = check_figures(state, area, table, form, time_ms)?;
    flags.extend(replaced.and_then(|old| area.correction_flag(state, old.leaf)));
    let replaces = record.supersedes.0;
    let scope = record.scope;
    let table = table.clone();
    accept(flags, move |state, leaf| {
        if let Some(replaced) = replaces {
            state.totals.tables.remove(&replaced);
        }
        state.totals.tables.insert(id, TableInForce { leaf, scope, table });
    })
}

/// Checks that a summary table matches its results form, has lists of valid length, and respects the embargo. Returns
/// the form. `constituency` is the constituency whose counts the table may hold, or 0 if there is none.
fn check_shape<'a>(
    state: &'a State,
    table: &SummaryTable,
    constituency: u32,
    time_ms: u64,
) -> Result<&'a Form, Denial> {
    let form = state.definition.form(&table.form, table.form_version).ok_or(Refusal::FormUnknown)?;
    if !table.lines.iter().map(|line| &line.code).eq(form.lines.iter().map(|line| &line.code)) {
        return Err(Refusal::LinesMissing.into());
    }
    let waits_for_all = state.definition.choices().embargo == EmbargoRule::LastStation;
    if waits_for_all && state.is_embargoed(Scope::Election, time_ms) && discloses(form, &table.lines, &table.counts) {
        return Err(Refusal::Embargo.into());
    }
    let positions = state.definition.constituency(constituency).map_or(0, |one| one.positions());
    require((1..=SUMMARY_SOURCES_MAX).contains(&table.sources.len()), "sources")?;
    require(table.counts.is_empty() || table.counts.len() == positions, "counts")?;
    require(table.dissenting.len() <= 64, "dissenting")?;
    Ok(form)
}

/// Compares a summary table with its sources and returns its flags. Rejects the table if a discrepancy between it and
/// its sources could reveal secret votes.
fn check_figures(
    state: &State,
    area: Area,
    table: &SummaryTable,
    form: &Form,
    time_ms: u64,
) -> Result<Vec<Flag>, Refusal> {
    let check = TableChecker::new(state, &state.legal_at(time_ms)).check_area(area, table);
    let votes_differ = !check.counts.is_empty() || check.lines.iter().any(|(code, ..)| is_disclosing(form, code));
    // While some stations are still embargoed, a table may only repeat what its sources have published.
    if votes_differ && state.is_embargoed(Scope::Election, time_ms) && discloses(form, &table.lines, &table.counts) {
        return Err(Refusal::Embargo);
    }
    // Subtracting the computed sum from the table's figures would reveal the votes in a withheld unit.
    if votes_differ && check.hides {
        return Err(Refusal::SmallCell);
    }
    let figures = [
        (FlagCode::SourceVoid, check.void_sources.len()),
        (FlagCode::SummaryDiffers, check.differing()),
        (FlagCode::SummaryIncomplete, check.uncovered.len()),
        (FlagCode::Dissent, table.dissenting.len()),
    ];
    Ok(figures.iter().filter(|(_, many)| *many > 0).map(|(code, many)| Flag::with(*code, *many as u64)).collect())
}

fn is_disclosing(form: &Form, code: &str) -> bool {
    form.lines.iter().any(|line| line.code == code && line.discloses.is_true())
}

/// The result of comparing a summary table with the protocols and tables that it adds up.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct TableCheck {
    /// The table's invalid sources: records that are not in force, cannot be part of this table, or are counted twice.
    pub void_sources: Vec<RecordId>,
    /// The form lines that do not add up, as (line code, value in the table, sum of the source records).
    pub lines: Vec<(String, u64, u64)>,
    /// The vote counts that do not add up, as (ballot position, value in the table, sum of the source records).
    pub counts: Vec<(usize, u64, u64)>,
    /// Units that the table should cover and does not.
    pub uncovered: Vec<UnitId>,
    /// Whether the table involves hidden vote counts, either in a source record or in a unit that the table omits. If
    /// so, the table's vote figures must equal the computed sums, because any difference could reveal the hidden votes.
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

/// Compares a summary table for `scope` with the protocols and tables that are currently in force. For several
/// tables, a [`TableChecker`] is faster.
#[must_use]
pub fn check_table(state: &State, scope: Scope, table: &SummaryTable, legal: &Legal) -> TableCheck {
    TableChecker::new(state, legal).check(scope, table)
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

/// Returns the text for a paper protocol's QR code when no site URL is known. Older printouts also use this format.
///
/// It contains `TAMGA1`, the first 16 hex digits of the election id, the station and unit, the record id and the short
/// code. It only uses characters from QR's alphanumeric mode.
#[must_use]
pub fn paper_qr(election: &crate::ids::ElectionId, unit: UnitId, id: &RecordId) -> String {
    let election = election.to_string().to_uppercase();
    let election = election.get(..16).unwrap_or_default();
    format!("TAMGA1:{election}:{}/{}:{}:{}", unit.station, unit.unit, id.to_string().to_uppercase(), paper_code(id))
}
