//! Exchanges the organisations' letters with the nodes, and asks them for a station's keys. These items are not part of
//! the API.
//!
//! Every call goes to all nodes at once. One honest node is then enough to deliver a letter or to reveal a key.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use tamga_ledger::documents::PARTIES_MAX;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::letter::digest_letter;
use tokio::task::JoinSet;

use super::channel::NodeChannel;
use super::client::DeviceClient;
use super::error::Attempt;
use crate::proto::{
    GetLetterRequest, GetStationKeysReply, GetStationKeysRequest, ListLettersRequest, PostLetterRequest, StationKey,
};

/// How long a node may be quiet when it is asked for its letters or a station's keys.
const LIST_QUIET_MAX: Duration = Duration::from_secs(5);
/// How long a node may be quiet while it takes one letter, or sends those of one call.
const TRANSFER_QUIET_MAX: Duration = Duration::from_secs(20);
/// The traffic for which a node is given time when it sends a list. Each call waits for every node, so this limits how
/// long one of them can hold up the others' answers.
const LIST_BYTES: usize = 16 * 1024;
/// The same for the letters of one call. It makes about two minutes, which a faster connection fills with more bytes.
const FETCH_BYTES: usize = 128 * 1024;
/// The most letters that one call fetches from one node.
const FETCHED_MAX: usize = 16;

/// A key that a node lists for a station.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedKey {
    /// The public key.
    pub key: PublicKey,
    /// The role of the key's owner.
    pub class: HolderClass,
    /// The key's unit, or 0 if it covers the whole station.
    pub unit: u32,
    /// The entry that registered the key.
    pub leaf: u64,
    /// Whether every node that lists the key says that it is revoked.
    pub is_revoked: bool,
    /// The number of nodes that list the key.
    pub nodes: usize,
}

impl ListedKey {
    fn from_reply(listed: &StationKey) -> Option<Self> {
        let key = PublicKey(listed.public_key[..].try_into().ok()?);
        let class = HolderClass::from_number(u8::try_from(listed.holder_class).ok()?)?;
        Some(Self { key, class, unit: listed.unit, leaf: listed.leaf, is_revoked: listed.is_revoked, nodes: 0 })
    }
}

// Hiding the module does not hide the methods that it adds to a documented type.
impl DeviceClient {
    /// Posts an encoded letter to every node that lacks it.
    ///
    /// # Errors
    /// Returns each node's failure if no node has the letter afterwards.
    pub async fn post_letter(&self, letter: Vec<u8>) -> Result<(), Vec<Attempt>> {
        let digest = digest_letter(&letter);
        let letter = Bytes::from(letter);
        let post = |node: NodeChannel| {
            let request = PostLetterRequest { letter: letter.clone() };
            async move {
                if !list_letters(&node).await?.contains(&digest) {
                    let bytes = request.letter.len();
                    node.call(TRANSFER_QUIET_MAX, bytes, node.signers.clone().post_letter(request)).await?;
                }
                Ok(())
            }
        };
        let (posted, failures) = self.ask_every_node(post).await;
        if posted.is_empty() { Err(failures) } else { Ok(()) }
    }

    /// Fetches some of the letters whose digests are not in `seen`, and replaces `seen` with those that have been
    /// fetched and are still listed. The caller must verify each letter's signature.
    pub async fn fetch_letters(&self, seen: &mut BTreeSet<Digest>) -> Vec<Bytes> {
        let fetch = |node: NodeChannel| {
            let seen = seen.clone();
            async move {
                let listed = list_letters(&node).await?;
                let mut letters = Vec::new();
                let download = async {
                    for digest in listed.difference(&seen).take(FETCHED_MAX) {
                        let request = GetLetterRequest { digest: Bytes::copy_from_slice(&digest.0) };
                        let Ok(reply) = node.signers.clone().get_letter(request).await else { break };
                        letters.push(reply.into_inner().letter);
                    }
                };
                // The rest is fetched in the next call.
                let _ = node.traffic.start_clock(FETCH_BYTES).run(TRANSFER_QUIET_MAX, download).await;
                Ok((listed, letters))
            }
        };
        let (replies, _) = self.ask_every_node(fetch).await;
        seen.retain(|digest| replies.iter().any(|(listed, _)| listed.contains(digest)));
        let letters = replies.into_iter().flat_map(|(_, letters)| letters);
        letters.filter(|letter| seen.insert(digest_letter(letter))).collect()
    }

    /// Returns every key that any node lists for `station`, and the number of nodes that answered.
    pub async fn list_station_keys(&self, station: u32) -> (Vec<ListedKey>, usize) {
        let replies = self.fetch_station_keys(station).await;
        let mut merged = BTreeMap::new();
        for reply in &replies {
            // Each version of a key's role gets its own row, so that one node cannot disguise a member as an observer.
            let keys = reply.keys.iter().filter_map(ListedKey::from_reply);
            let distinct: BTreeMap<_, _> = keys.map(|one| ((one.class, one.unit, one.key), one)).collect();
            for (identity, listed) in distinct {
                let known = merged.entry(identity).or_insert(listed);
                known.is_revoked &= listed.is_revoked;
                known.nodes += 1;
            }
        }
        (merged.into_values().collect(), replies.len())
    }

    /// Returns the keys of the commissions that decide a station's cases. Only keys that more than half of this
    /// client's nodes list are returned, so that a minority cannot make itself a reader.
    pub async fn list_case_readers(&self, station: u32) -> Vec<PublicKey> {
        select_by_majority(&self.fetch_station_keys(station).await, self.inner.nodes.len())
    }

    async fn fetch_station_keys(&self, station: u32) -> Vec<GetStationKeysReply> {
        let ask = |node: NodeChannel| async move {
            let mut signers = node.signers.clone();
            let request = signers.get_station_keys(GetStationKeysRequest { station });
            Ok(node.call(LIST_QUIET_MAX, LIST_BYTES, request).await?.into_inner())
        };
        self.ask_every_node(ask).await.0
    }

    /// Runs `ask` against all nodes at once, and returns the answers and the failures.
    async fn ask_every_node<T, F>(&self, ask: impl Fn(NodeChannel) -> F) -> (Vec<T>, Vec<Attempt>)
    where
        T: Send + 'static,
        F: Future<Output = Result<T, String>> + Send + 'static,
    {
        let mut calls = JoinSet::new();
        for channel in &self.inner.nodes {
            let node = channel.node;
            let call = ask(channel.clone());
            calls.spawn(async move { call.await.map_err(|what| Attempt { node, what }) });
        }
        let mut answers = Vec::new();
        let mut failures = Vec::new();
        while let Some(joined) = calls.join_next().await {
            match joined {
                Ok(Ok(answer)) => answers.push(answer),
                Ok(Err(failure)) => failures.push(failure),
                // The runtime is shutting down.
                Err(_) => {}
            }
        }
        (answers, failures)
    }
}

async fn list_letters(node: &NodeChannel) -> Result<BTreeSet<Digest>, String> {
    let mut signers = node.signers.clone();
    let reply = node.call(LIST_QUIET_MAX, LIST_BYTES, signers.list_letters(ListLettersRequest {})).await?.into_inner();
    Ok(reply.digests.iter().filter_map(|digest| digest[..].try_into().ok().map(Digest)).collect())
}

fn select_by_majority(replies: &[GetStationKeysReply], nodes: usize) -> Vec<PublicKey> {
    let mut votes: BTreeMap<PublicKey, usize> = BTreeMap::new();
    for reply in replies {
        let keys = reply.case_readers.iter().filter_map(|key| key[..].try_into().ok().map(PublicKey));
        for key in keys.collect::<BTreeSet<_>>() {
            *votes.entry(key).or_default() += 1;
        }
    }
    votes.into_iter().filter(|(_, listing)| 2 * listing > nodes).map(|(key, _)| key).take(PARTIES_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minority_of_nodes_cannot_add_a_reader_of_complaints() {
        let reply = |keys: &[u8]| GetStationKeysReply {
            keys: Vec::new(),
            case_readers: keys.iter().map(|key| Bytes::from(vec![*key; 32])).collect(),
        };
        let replies = [reply(&[1, 9, 9, 9]), reply(&[1, 9]), reply(&[1])];
        assert_eq!(select_by_majority(&replies, 4), [PublicKey([1; 32])]);
        assert_eq!(select_by_majority(&replies[..1], 4), []);
    }
}
