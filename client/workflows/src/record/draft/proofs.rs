//! Drafts the proofs of a protocol's hidden counts.

use super::counts::read_seed;
use crate::record::day_options::ProofOptions;
use crate::support::error::{Failure, draft_error, library_error, usage_error};
use crate::support::ledger::{read_accepted_records, read_published_record, record_builder, require_definition};
use crate::support::session::Session;
use tamga_author::author::Draft;
use tamga_author::counting::{Opening, ShareRecipients, hide_cells};
use tamga_author::drafting::collect_hidden_counts;
use tamga_ledger::commitment::commit;
use tamga_ledger::entry::Payload;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Content, Kind, Protocol};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::CellStatus;
use tamga_ledger::state::State;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::{VerifiedSource, prove};

/// Reads the holders' keys from the last Holders record before the Roll seal. Verifies the record's receipt, because a
/// dishonest source could otherwise substitute its own keys and decrypt the shares.
fn read_share_recipients(opened: &VerifiedSource<'_>, session: &Session) -> Result<ShareRecipients, Failure> {
    let unnamed = || usage_error!("cli.no_holders", "the ledger has not named any holders yet");
    if let Some(record) = opened.holders.get() {
        return ShareRecipients::from_record(record).ok_or_else(unnamed);
    }
    let roll_seal = read_accepted_records(opened, Kind::Seal, session)?.first().map_or(u64::MAX, |seal| seal.leaf);
    let mut leaves = read_accepted_records(opened, Kind::Holders, session)?.into_iter().map(|holders| holders.leaf);
    let leaf = leaves.rfind(|leaf| *leaf < roll_seal).ok_or_else(unnamed)?;
    let (_, receipt) = prove(opened, LeafIndex::new(leaf).map_err(library_error)?)?;
    match &receipt.entry().payload {
        Payload::Full(signed) if receipt.entry().verdict.is_accepted() => {
            ShareRecipients::from_record(opened.holders.get_or_init(|| signed.record.clone())).ok_or_else(unnamed)
        }
        _ => Err(unnamed()),
    }
}

/// Drafts the cell proofs to submit after `protocol`. If the protocol is a correction, its unchanged cells keep their
/// earlier proofs.
pub fn draft_protocol_proofs(
    protocol: &Draft,
    mut openings: Vec<Opening>,
    signers: &[PublicKey],
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Vec<Draft>, Failure> {
    let Scope::Unit(unit) = protocol.record().scope else { return Ok(Vec::new()) };
    if let Some(earlier) = protocol.record().supersedes.0.filter(|_| !openings.is_empty()) {
        let earlier =
            read_published_record(opened, &earlier)?.and_then(|record| Content::decode_as::<Protocol>(&record).ok());
        let cells = earlier.map(|protocol| protocol.cells).unwrap_or_default();
        openings.retain(|opening| {
            let commitment = commit(&opening.counts, &opening.blinding);
            !cells.iter().any(|cell| cell.constituency == opening.constituency && cell.commitment == commitment)
        });
    }
    draft_proofs(unit, &openings, signers, opened, session)
}

/// Returns whether the ledger already has this very cell with a valid proof. It accepts only a few proofs for each.
#[must_use]
pub fn is_proven(state: &State, unit: UnitId, opening: &Opening) -> bool {
    let commitment = commit(&opening.counts, &opening.blinding).to_bytes();
    let in_force = state.hidden_cell_in_force(unit, opening.constituency);
    in_force.is_some_and(|cell| cell.commitment.0 == commitment && cell.status == CellStatus::Proven)
}

/// Drafts new proofs for a protocol that is already in the ledger, from its seed and its hidden counts.
pub(super) fn redraft_proofs(
    arguments: &ProofOptions,
    (scope, signers): (Scope, &[PublicKey]),
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Vec<Draft>, Failure> {
    let Scope::Unit(unit) = scope else {
        return Err(usage_error!("cli.protocol_needs_unit", "a protocol belongs to a unit: pass --station and --unit"));
    };
    let counts = collect_hidden_counts(&arguments.remote, None).map_err(draft_error)?;
    let seed = read_seed(&arguments.seed, session.disk())?;
    let hidden = hide_cells(&seed, opened.trust.election_id(), unit, &require_definition(opened)?, &counts, None);
    let (_, openings) = hidden.map_err(library_error)?;
    if openings.is_empty() {
        return Err(usage_error!("cli.empty_cell", "a cell without ballots needs no proof"));
    }
    draft_proofs(unit, &openings, signers, opened, session)
}

fn draft_proofs(
    unit: UnitId,
    openings: &[Opening],
    signers: &[PublicKey],
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Vec<Draft>, Failure> {
    if openings.is_empty() {
        return Ok(Vec::new());
    }
    let recipients = read_share_recipients(opened, session)?;
    record_builder(opened).draft_cell_proofs(signers, unit, &recipients, openings).map_err(library_error)
}
