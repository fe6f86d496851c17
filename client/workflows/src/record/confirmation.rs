//! Shows the signers of a confirmation the protocol that they confirm, even offline.
//!
//! The act names the protocol only by its id. So `draft` saves the protocol beside the draft, and `show` and `sign`
//! read it from there. The id is the protocol's hash, so that file needs no trust.

use super::describe::{Names, RecordSummary};
use crate::support::error::{Failure, usage_error};
use crate::support::files::write_file;
use crate::support::ledger::read_published_record;
use crate::support::session::Session;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_labels::places::unit_code;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Basis, Content, Kind, LegalAct};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_ledger::state::{State, seen_size};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Returns the protocol to confirm: the `named` one, or else the unit's hand protocol in force. Saves it beside the
/// `draft` file.
pub(super) fn prepare_confirmation(
    named: Option<RecordId>,
    scope: Scope,
    draft: &Path,
    (opened, state): (&VerifiedSource<'_>, &State),
    session: &Session,
) -> Result<RecordId, Failure> {
    let Scope::Unit(unit) = scope else {
        return Err(usage_error!("cli.protocol_needs_unit", "a protocol belongs to a unit: pass --station and --unit"));
    };
    let protocol = match named {
        Some(id) => id,
        None => {
            let in_force = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
            let unit = unit_code(state.definition(), unit);
            let missing = || usage_error!("cli.no_hand_protocol", "unit {unit} has no hand protocol to confirm", unit);
            in_force.ok_or_else(missing)?.id
        }
    };
    save_protocol(&protocol, draft, opened, session.disk())?;
    Ok(protocol)
}

/// Saves a protocol beside the `draft` file, if it is published.
pub(super) fn save_protocol(
    protocol: &RecordId,
    draft: &Path,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<(), Failure> {
    match read_published_record(opened, protocol)? {
        Some(record) => write_file(disk, &protocol_path(draft, protocol), &record.to_bytes()),
        None => Ok(()),
    }
}

impl RecordSummary<'_> {
    /// Adds the figures of the protocol that `draft` confirms, if it is a confirmation. `path` is the draft's file.
    pub(super) fn with_confirmed(mut self, draft: &Draft, path: &Path, disk: &dyn Disk, names: &Names) -> Self {
        self.confirmed_protocol = describe_confirmed(draft, path, disk, names);
        self
    }
}

/// Describes the protocol that `draft` confirms, or says which file is missing. `path` is the draft's own file. Returns
/// `None` if the draft is not a confirmation.
pub(super) fn describe_confirmed(draft: &Draft, path: &Path, disk: &dyn Disk, names: &Names) -> Option<String> {
    let record = draft.record();
    let ActEffect::Confirm { protocol } = Content::decode_as::<LegalAct>(record).ok()?.effect else {
        return None;
    };
    let path = protocol_path(path, &protocol);
    let saved = disk.read(&path, RECORD_BYTES_MAX as u64).ok().and_then(|bytes| Draft::from_bytes(&bytes).ok());
    let saved = saved.filter(|saved| saved.id() == protocol && saved.record().is_kind(Kind::Protocol));
    let description = saved.and_then(|saved| names.describe(saved.record()).ok());
    let figures = description.unwrap_or_else(|| {
        say!(
            names.wording.language,
            "WARNING: the protocol's figures cannot be shown, because {path} is missing or holds another record. Ask \
             the drafter for that file before you sign",
            path = path.display()
        )
    });
    let reach = match seen_size(record) {
        Some(size) => {
            say!(names.wording.language, "This confirmation answers only the claims in the first {size} entries.", size)
        }
        None => names
            .wording
            .language
            .say("WARNING: this confirmation also answers claims that arrive after you sign it.")
            .to_owned(),
    };
    Some(format!("{figures}\n{reach}"))
}

fn protocol_path(draft: &Path, protocol: &RecordId) -> PathBuf {
    draft.with_file_name(format!("protocol-{}.cbor", &protocol.to_string()[..16]))
}
