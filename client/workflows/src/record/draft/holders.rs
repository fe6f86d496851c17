//! Drafts the record that names the holders.

use crate::holders::options::HoldersDraftOptions;
use crate::prepare::ceremony::ceremony_error;
use crate::record::propose::write_draft;
use crate::support::error::{CliResult, Failure, library_error, unknown_organisation, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, read_file};
use crate::support::ledger::{record_builder, require_writable};
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::ceremony::choose_threshold;
use tamga_ledger::codec;
use tamga_ledger::hidden::{HOLDERS_MAX, THRESHOLD_MAX};
use tamga_ledger::kinds::Holder as HolderEntry;
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;

fn read_holder_request(path: &Path, opened: &VerifiedSource<'_>, disk: &Arc<dyn Disk>) -> Result<HolderEntry, Failure> {
    let bytes = read_file(disk, path, SMALL_FILE_BYTES_MAX)?;
    let entry = codec::decode::<HolderEntry>(&bytes, bytes.len()).ok();
    let entry = entry.filter(|entry| entry.possesses_keys(opened.trust.election_id())).ok_or_else(|| {
        usage_error!(
            "cli.invalid_holder_request",
            "{path} is not a holder's request for this election, or it is damaged",
            path = path.display()
        )
    })?;
    opened
        .trust
        .registry()
        .organisation(&entry.organisation)
        .ok_or_else(|| unknown_organisation(&entry.organisation))?;
    Ok(entry)
}

/// Drafts the Holders record. Without `--by`, the holders' own organisations sign it.
pub(crate) fn draft_holders(arguments: &HoldersDraftOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let holders = arguments.requests.iter().map(|path| read_holder_request(path, &opened, session.disk()));
    let holders = holders.collect::<Result<Vec<_>, _>>()?;
    let threshold = choose_threshold(opened.trust.election(), holders.len(), arguments.threshold)
        .map_err(|error| ceremony_error(&error))?;
    if !(2..=THRESHOLD_MAX).contains(&threshold) || !(usize::from(threshold) + 1..=HOLDERS_MAX).contains(&holders.len())
    {
        return Err(usage_error!(
            "cli.invalid_threshold",
            "the threshold must be from 2 to {most}, with more holders than that and at most {holders} of them",
            most = THRESHOLD_MAX,
            holders = HOLDERS_MAX
        ));
    }
    let mut names = arguments.by.clone();
    for (index, holder) in holders.iter().enumerate() {
        let organisation = &holder.organisation;
        if holders[..index].iter().any(|earlier| earlier.organisation == *organisation) {
            return Err(usage_error!(
                "cli.holders_share_organisation",
                "two holders belong to {organisation}: each needs a different organisation",
                organisation
            ));
        }
        if !names.contains(organisation) {
            names.push(organisation.clone());
        }
    }
    if !opened.trust.policy().satisfied_by_organisations(names.iter().map(String::as_str)) {
        return Err(usage_error!(
            "cli.holders_need_quorum",
            "a quorum of organisations must name the holders: add more signers with --by"
        ));
    }
    let draft = record_builder(&opened)
        .draft_holders(&organisation_record_keys(&opened, &names)?, threshold, &holders)
        .map_err(library_error)?;
    write_draft(&opened, (draft, &arguments.numbering), &arguments.out, session)
}
