//! Finds a correction in single entries, for stations, services and court bundles, which have no audited state.
//!
//! Omitted entries can hide a link, but cannot make one. Unlike an audit, this cannot see that the ledger's clock was
//! set back before the link, which takes a quorum.

use super::check::{policy_at, record_key_at};
use super::{Link, LinkAddress, LinkKind, order_addresses, read_address};
use crate::definition::Definition;
use crate::entry::Entry;
use crate::ids::{Digest, ElectionId, KeyId};
use crate::kinds::{Content, Statement};
use crate::quorum::QuorumStatement;
use crate::record::{Record, Scope};
use crate::submission::record_of;
use crate::trust::Trust;
use std::collections::{BTreeMap, BTreeSet};

/// Returns whether a record is a Statement that [`find_proven_correction`] reads: part of a correction's link, or the
/// address of a successor.
#[must_use]
pub fn is_about_correction(record: &Record) -> bool {
    read_statement(record).is_some_and(|body| read_correction(&body).is_some() || read_address(&body).is_some())
}

/// Returns the correction that replaces the ledger, if these entries complete its link. Each comes with its leaf, and
/// the caller must have proven that it is in the ledger of `trust`, whose definition is given.
#[must_use]
pub fn find_proven_correction<'a>(
    trust: &Trust,
    definition: &Definition,
    entries: impl IntoIterator<Item = (u64, &'a Entry)>,
) -> Option<Link> {
    let entries: BTreeMap<u64, &Entry> = entries.into_iter().filter(|(_, entry)| entry.verdict.is_accepted()).collect();
    let mut signers: BTreeMap<ElectionId, BTreeSet<KeyId>> = BTreeMap::new();
    let mut addresses = Vec::new();
    let mut link = None;
    for (leaf, entry) in entries {
        let Some(record) = record_of(entry) else { continue };
        let Some((body, author)) = read_statement(&record).zip(record.author_key()) else { continue };
        if let Some(url) = read_address(&body) {
            // As in an audit, a key that has been replaced since gives no address.
            let give = |organisation| (body.subject.0, LinkAddress { organisation, url: url.to_owned() });
            addresses.extend(list_owners(trust, &[author].into(), u64::MAX).into_iter().map(give));
        } else if let Some(successor) = read_correction(&body).filter(|_| link.is_none()) {
            let keys = signers.entry(successor).or_default();
            keys.insert(author);
            let organisations = list_owners(trust, keys, leaf);
            link = is_complete(trust, &organisations, leaf).then(|| Link {
                kind: LinkKind::Correction,
                successor,
                leaf,
                time_ms: entry.time_ms,
                organisations,
                replaces: definition.opens_after(entry.time_ms),
                addresses: Vec::new(),
            });
        }
    }
    let link = link.filter(|link| link.replaces)?;
    addresses.retain(|(subject, _)| *subject == Some(Digest(link.successor.0)));
    let mut addresses: Vec<LinkAddress> = addresses.into_iter().map(|(_, address)| address).collect();
    addresses.sort_unstable_by(|a, b| (&a.url, &a.organisation).cmp(&(&b.url, &b.organisation)));
    addresses.dedup();
    Some(Link { addresses: order_addresses(trust.election(), &addresses), ..link })
}

fn read_statement(record: &Record) -> Option<Statement> {
    Content::decode_as::<Statement>(record).ok().filter(|_| record.scope == Scope::Election)
}

fn read_correction(body: &Statement) -> Option<ElectionId> {
    let (kind, successor) = LinkKind::from_statement(&QuorumStatement::from_statement(body)?)?;
    (kind == LinkKind::Correction).then_some(successor)
}

/// Lists the organisations whose record key at `leaf` is among `keys`, in ascending order.
fn list_owners(trust: &Trust, keys: &BTreeSet<KeyId>, leaf: u64) -> Vec<String> {
    let names = trust.registry().organisations().map(|(name, _)| name);
    let owners = names.filter(|name| record_key_at(trust, name, leaf).is_some_and(|key| keys.contains(&key.id())));
    owners.map(str::to_owned).collect()
}

fn is_complete(trust: &Trust, organisations: &[String], leaf: u64) -> bool {
    let names = organisations.iter().map(String::as_str);
    trust.election().organisations.first().is_some_and(|commission| organisations.contains(&commission.name))
        && policy_at(trust, leaf).is_some_and(|policy| policy.satisfied_by_organisations(names))
}
