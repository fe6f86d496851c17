//! Chooses the signers of the commission's records, and explains when rules version 4 needs a second organisation.

use crate::drafting::{commission, signers};
use crate::failure::{Done, Failure, said};
use crate::people::key_of;
use std::sync::Arc;
use tamga_client::verify::Opened;
use tamga_ledger::ids::PublicKey;
use tamga_platform::disk::Disk;

/// Whether the election has rules version 4 or later.
pub(crate) fn has_rules_4(opened: &Opened<'_>) -> bool {
    opened.trust.election().rules_version >= 4
}

/// Fails unless the election has rules version 4 or later.
pub(crate) fn require_rules_4(opened: &Opened<'_>) -> Done {
    if has_rules_4(opened) {
        return Ok(());
    }
    let version = opened.trust.election().rules_version;
    Err(said!("this needs rules version 4, and the election has version {version}", version))
}

/// Returns the keys of the signers named with `--by`, or the commission's key if there are none.
pub(crate) fn named_or_commission(
    opened: &Opened<'_>,
    by: &[String],
    disk: &Arc<dyn Disk>,
) -> Result<Vec<PublicKey>, Failure> {
    if by.is_empty() {
        return signers(opened, &commission(opened));
    }
    by.iter().map(|name| key_of(opened, name, disk)).collect()
}

/// Fails if the election has rules version 4 and the record has only one signer. The node checks who the signers are.
pub(crate) fn require_second_signer(opened: &Opened<'_>, keys: &[PublicKey]) -> Done {
    if !has_rules_4(opened) || keys.len() > 1 {
        return Ok(());
    }
    let mut names = opened.trust.election().organisations.iter().map(|organisation| organisation.name.as_str());
    let commission = names.next().unwrap_or_default();
    let others = names.collect::<Vec<_>>().join(", ");
    Err(said!(
        "a second organisation must sign this record. Name both signers, for example --by {commission} --by NAME, \
         where NAME is one of: {others}",
        commission,
        others
    ))
}
