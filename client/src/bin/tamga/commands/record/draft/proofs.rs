//! Drafts the proofs of a protocol's hidden counts (rules version 4).

use crate::args::ProofArguments;
use crate::counts::seed;
use crate::day::{hidden_counts, known_definition};
use crate::drafting::scribe;
use crate::duplicates::accepted_records;
use crate::failure::{Failure, failed, said};
use crate::output::Output;
use crate::second_signature::require_rules_4;
use std::sync::Arc;
use tamga_client::author::Draft;
use tamga_client::counting::{Opening, ShareRecipients, hide_cells};
use tamga_client::verify::{Opened, find_record, prove};
use tamga_ledger::commitment::commit;
use tamga_ledger::entry::Payload;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{Body as _, Kind, Protocol};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::Disk;

/// Reads the holders: the last Holders record before the Roll seal. Its entry is verified, because whoever chose these
/// keys could read the shares.
pub(crate) fn share_recipients(opened: &Opened<'_>, output: &Output) -> Result<ShareRecipients, Failure> {
    let unnamed = || said!("the ledger has not named any holders yet");
    let roll_seal = accepted_records(opened, Kind::Seal, output)?.first().map_or(u64::MAX, |seal| seal.leaf);
    let mut leaves = accepted_records(opened, Kind::Holders, output)?.into_iter().map(|holders| holders.leaf);
    let leaf = leaves.rfind(|leaf| *leaf < roll_seal).ok_or_else(unnamed)?;
    let (_, receipt) = prove(opened, LeafIndex::new(leaf).map_err(failed)?)?;
    match &receipt.entry().payload {
        Payload::Full(signed) if receipt.entry().verdict.is_accepted() => {
            ShareRecipients::from_record(&signed.record).ok_or_else(unnamed)
        }
        _ => Err(unnamed()),
    }
}

/// Reads a published record with its receipt.
pub(crate) fn published_record(opened: &Opened<'_>, id: &RecordId) -> Result<Option<Record>, Failure> {
    let leaf = find_record(opened, id, |_, _| {})?;
    Ok(record_of(prove(opened, leaf)?.1.entry()))
}

/// Drafts the proofs that follow `protocol`. A cell that a correction leaves unchanged keeps its earlier proof.
pub(crate) fn draft_for_protocol(
    protocol: &Draft,
    mut openings: Vec<Opening>,
    signers: &[PublicKey],
    opened: &Opened<'_>,
    output: &Output,
) -> Result<Vec<Draft>, Failure> {
    let Scope::Unit(unit) = protocol.record().scope else { return Ok(Vec::new()) };
    if let Some(earlier) = protocol.record().supersedes.0.filter(|_| !openings.is_empty()) {
        let earlier = published_record(opened, &earlier)?.and_then(|record| Protocol::from_bytes(&record.body).ok());
        let cells = earlier.map(|protocol| protocol.cells).unwrap_or_default();
        openings.retain(|opening| {
            let commitment = commit(&opening.counts, &opening.blinding);
            !cells.iter().any(|cell| cell.constituency == opening.constituency && cell.commitment == commitment)
        });
    }
    draft_proofs(unit, &openings, signers, opened, output)
}

/// Drafts new proofs for a protocol that is already in the ledger, from its seed and its hidden counts.
pub(crate) fn draft_again(
    arguments: &ProofArguments,
    (scope, signers): (Scope, &[PublicKey]),
    opened: &Opened<'_>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<Vec<Draft>, Failure> {
    require_rules_4(opened)?;
    let Scope::Unit(unit) = scope else {
        return Err(said!("a protocol is a unit's: give --station and --unit"));
    };
    let counts = hidden_counts(&arguments.remote, None)?;
    let seed = seed(&arguments.seed, disk)?;
    let hidden = hide_cells(&seed, opened.trust.election_id(), unit, &known_definition(opened)?, &counts, None);
    let (_, openings) = hidden.map_err(failed)?;
    if openings.is_empty() {
        return Err(said!("a cell without ballots needs no proof"));
    }
    draft_proofs(unit, &openings, signers, opened, output)
}

fn draft_proofs(
    unit: UnitId,
    openings: &[Opening],
    signers: &[PublicKey],
    opened: &Opened<'_>,
    output: &Output,
) -> Result<Vec<Draft>, Failure> {
    if openings.is_empty() {
        return Ok(Vec::new());
    }
    scribe(opened).draft_cell_proofs(signers, unit, &share_recipients(opened, output)?, openings).map_err(failed)
}
