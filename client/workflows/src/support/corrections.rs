//! Leads a reader from a replaced ledger to its correction, so that the first digest stays enough.
//!
//! The correction is looked for in the replaced copy's subfolder, under the user's pins, and at the addresses in the
//! link. These are only hints: the digest in the link verifies whatever is read there.
//!
//! A pinned name moves to the correction. The replaced ledger stays pinned as `NAME@1`, the next as `NAME@2`.

use super::error::{Failure, describe_verify_error, usage_error};
use super::options::{GenesisOptions, SourceOptions};
use super::pins::{Pin, PinnedServer, PinnedTitle, Pins, is_replaced_name, pinned_name, resolve_addresses};
use super::session::Session;
use super::source::{is_local, open_source_without_waiting};
use std::collections::BTreeSet;
use std::path::Path;
use std::thread;
use tamga_labels::succession::describe_link;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_ledger::succession::{CORRECTIONS_MAX, Link, SuccessorFault};
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_verify::source::Source as _;
use tamga_verify::verify::{VerifiedSource, VerifyError, open_successor};
use tamga_words::say;

/// The subfolder of a replaced ledger's copy that holds the copy of its correction.
pub(crate) const CORRECTION_FOLDER: &str = "correction";

/// The replaced ledgers that one command has passed.
#[derive(Debug, Default)]
pub struct CorrectionChain {
    replaced: Vec<ElectionId>,
}

/// A correction as one address serves it.
struct FoundCorrection {
    size: TreeSize,
    title: Title,
    /// The server's node id, or `None` for a mirror or a copy.
    node: Option<u32>,
}

impl CorrectionChain {
    /// Finds the correction that has replaced the ledger at `place`, checks it, and returns where to read it.
    ///
    /// # Errors
    /// Fails if no address serves the correction, it may not replace the ledger, or the chain is endless.
    pub fn follow(&mut self, place: &SourceOptions, link: &Link, session: &Session) -> Result<SourceOptions, Failure> {
        self.pass(place.pinned.genesis, link)?;
        session.print_notice(&describe_link(link, &[], session.language()));
        let source = open_source_without_waiting(&place.source, session)?;
        let replaced = VerifiedSource::open(&*source, &place.pinned.genesis)?;
        let at = |source: String| SourceOptions { source, pinned: GenesisOptions { genesis: link.successor } };
        let from = replaced.files.source().name();
        let copy = Path::new(from).join(CORRECTION_FOLDER);
        let copy = (!from.contains("://") && copy.is_dir()).then(|| copy.display().to_string());
        let pinned = pinned_name(&link.successor, &**session.disk());
        let is_moved = |name: &String| is_replaced_name(name) || is_replaced_name(&place.source);
        if let Some(name) = pinned.clone().filter(is_moved) {
            probe(&replaced.trust, link, &name, session)?;
            return Ok(at(name));
        }
        let mut addresses = match copy {
            Some(copy) => vec![copy],
            None => [list_pinned_addresses(pinned.as_deref(), session), list_hints(link, from)].concat(),
        };
        let mut seen = BTreeSet::new();
        addresses.retain(|address| seen.insert(address.clone()));
        let probed = probe_all(&replaced.trust, link, addresses, session);
        let (address, title) = choose_newest(&probed).ok_or_else(|| explain_failure(link, &probed, session))?;
        let has_moved = move_pin(place, link, title, list_servers(&probed), session);
        Ok(at(if has_moved { place.source.clone() } else { address.clone() }))
    }

    fn pass(&mut self, replaced: ElectionId, link: &Link) -> Result<(), SuccessorFault> {
        self.replaced.push(replaced);
        let is_endless = self.replaced.len() > CORRECTIONS_MAX || self.replaced.contains(&link.successor);
        if is_endless { Err(SuccessorFault::EndlessChain) } else { Ok(()) }
    }
}

type Probed = (String, Result<FoundCorrection, VerifyError>);

fn list_pinned_addresses(name: Option<&str>, session: &Session) -> Vec<String> {
    name.and_then(|name| resolve_addresses(name, &**session.disk()).ok()).unwrap_or_default()
}

/// Returns the link's addresses. A ledger on a remote server cannot point at the reader's own machine.
fn list_hints(link: &Link, from: &str) -> Vec<String> {
    let is_remote = from.contains("://") && !is_local(from);
    let urls = link.addresses.iter().map(|address| address.url.clone());
    urls.filter(|url| !(is_remote && is_local(url))).collect()
}

fn probe(replaced: &Trust, link: &Link, address: &str, session: &Session) -> Result<FoundCorrection, VerifyError> {
    let source = open_source_without_waiting(address, session)?;
    let opened = open_successor(replaced, link, &*source)?;
    let title = opened.trust.election().title.clone();
    Ok(FoundCorrection { size: opened.size(), title, node: source.node().ok().flatten() })
}

/// Asks the addresses side by side, so that those that hang cost one timeout together.
fn probe_all(replaced: &Trust, link: &Link, addresses: Vec<String>, session: &Session) -> Vec<Probed> {
    thread::scope(|scope| {
        let ask = |address: String| {
            scope.spawn(move || {
                let found = probe(replaced, link, &address, session);
                (address, found)
            })
        };
        let asked: Vec<_> = addresses.into_iter().map(ask).collect();
        asked.into_iter().filter_map(|thread| thread.join().ok()).collect()
    })
}

/// Returns the first address with the largest checkpoint, so that one organisation's stale hint hides nothing.
fn choose_newest(probed: &[Probed]) -> Option<(&String, &Title)> {
    let found = probed.iter().filter_map(|(address, found)| Some((address, found.as_ref().ok()?)));
    found.min_by_key(|(_, found)| std::cmp::Reverse(found.size)).map(|(address, found)| (address, &found.title))
}

/// Returns the servers to pin. One that is down now may be back later.
fn list_servers(probed: &[Probed]) -> Vec<PinnedServer> {
    let describe = |(address, found): &Probed| {
        let server = PinnedServer::new(address.clone());
        match found {
            Ok(found) => Some(PinnedServer { node: found.node, read_only: found.node.is_none(), ..server }),
            Err(error) => error.is_out_of_reach().then_some(server),
        }
    };
    probed.iter().filter_map(describe).collect()
}

fn explain_failure(link: &Link, probed: &[Probed], session: &Session) -> Failure {
    for (address, found) in probed {
        match found {
            Err(VerifyError::Successor(fault)) if *fault != SuccessorFault::Undefined => return fault.clone().into(),
            Err(error) => {
                session.print_notice(&format!("{address}: {}", describe_verify_error(error, session.language())));
            }
            Ok(_) => {}
        }
    }
    usage_error!(
        "cli.correction_not_found",
        "the correction cannot be read at any known address. Pin one that serves it, and run this command again: \
         tamga trust add NEW-NAME {digest} URL",
        digest = link.successor
    )
}

/// Makes a pinned name stand for the correction, and returns whether `place` was such a name.
fn move_pin(
    place: &SourceOptions,
    link: &Link,
    Title { ky, ru, en }: &Title,
    servers: Vec<PinnedServer>,
    session: &Session,
) -> bool {
    let name = &place.source;
    let mut pins = Pins::read(&**session.disk()).unwrap_or_default();
    let pin = pins.get(name).filter(|pin| pin.genesis == place.pinned.genesis && !is_replaced_name(name));
    let Some(replaced) = pin.cloned() else { return false };
    let correction = Pin {
        genesis: link.successor,
        source: servers.first().map(|server| server.address.clone()),
        title: Some(PinnedTitle { ky: ky.clone(), ru: ru.clone(), en: en.clone() }),
        servers: if servers.len() > 1 { servers } else { Vec::new() },
        ..replaced
    };
    let old_name = pins.next_replaced_name(name);
    pins.0.insert(old_name.clone(), replaced);
    pins.0.insert(name.clone(), correction);
    // A service may be unable to write its pins. It then follows the link again each time.
    if pins.write(&**session.disk()).is_err() {
        return false;
    }
    session.print_notice(&say!(
        session.language(),
        "{name} now stands for the correction, and {old_name} for the replaced ledger.",
        name,
        old_name
    ));
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::succession::{LinkAddress, LinkKind};

    fn link_to(number: u8, urls: &[&str]) -> Link {
        let address = |url: &&str| LinkAddress { organisation: "cec".to_owned(), url: (*url).to_owned() };
        Link {
            kind: LinkKind::Correction,
            successor: ElectionId([number; 32]),
            leaf: 9,
            time_ms: 1,
            organisations: Vec::new(),
            replaces: true,
            addresses: urls.iter().map(address).collect(),
        }
    }

    #[test]
    fn chain_of_corrections_is_bounded_and_has_no_cycle() {
        let pass = |chain: &mut CorrectionChain, from, to| chain.pass(ElectionId([from; 32]), &link_to(to, &[]));
        let mut chain = CorrectionChain::default();
        let passed = (0..u8::MAX).take_while(|from| pass(&mut chain, *from, from + 1).is_ok()).count();
        assert_eq!(passed, CORRECTIONS_MAX);
        let mut chain = CorrectionChain::default();
        assert_eq!([pass(&mut chain, 1, 2), pass(&mut chain, 2, 1)], [Ok(()), Err(SuccessorFault::EndlessChain)]);
    }

    #[test]
    fn remote_ledger_cannot_point_at_the_readers_machine() {
        let link = link_to(1, &["https://b.example", "http://127.0.0.1:9"]);
        assert_eq!(list_hints(&link, "https://a.example"), ["https://b.example"]);
        assert_eq!(list_hints(&link, "http://localhost:8"), ["https://b.example", "http://127.0.0.1:9"]);
    }
}
