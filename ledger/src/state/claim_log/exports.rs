//! Keeps the differences between a commission's exports and its ledger, and whether its list of stations is complete.

use super::export_note::{ExportFact, ExportNote, ExportPlace};
use crate::ids::{Digest, RecordId};
use crate::kinds::{ActEffect, Basis, Stage};
use crate::record::{Record, Scope};
use crate::rules::Content;
use crate::state::{RecordedAct, State};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The facts of all notes about exports.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(super) struct ExportLog {
    /// The claims that no filing has answered, as each note has left them, oldest first.
    #[n(0)]
    claims: BTreeMap<ExportPlace, Vec<ExportClaim>>,
    /// The leaf and id of each note that calls the list of stations complete, oldest first.
    #[n(1)]
    completions: Vec<(u64, RecordId)>,
    /// The leaf of the latest note that reopens each constituency's list. 0 stands for any.
    #[n(2)]
    reopenings: BTreeMap<u32, u64>,
    /// Each topic's latest note that counts an export's rows.
    #[n(3)]
    summaries: BTreeMap<u8, ExportNote>,
    /// The ballots in the field `open`, by constituency. Releases up to 0.5.0 wrote it instead of naming places.
    #[n(4)]
    unnamed: BTreeMap<u32, u32>,
}

/// A difference between an export and the ledger at one place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ExportClaim {
    /// The latest note that stated a difference.
    #[n(0)]
    pub leaf: u64,
    /// The subject of that note, which identifies its export.
    #[n(1)]
    pub export: Digest,
    /// The most ballots that any of the differing exports had there.
    #[n(2)]
    pub ballots: u64,
}

impl ExportLog {
    pub(super) fn add_note(&mut self, note: ExportNote, id: RecordId, leaf: u64) {
        for fact in note.facts() {
            match fact {
                ExportFact::Differs(place, ballots) => {
                    let claims = self.claims.entry(place).or_default();
                    let ballots = claims.last().map_or(ballots, |earlier| earlier.ballots.max(ballots));
                    claims.push(ExportClaim { leaf, export: note.export, ballots });
                }
                ExportFact::Agrees(place) => drop(self.claims.remove(&place)),
                ExportFact::ListOpen(constituency) => drop(self.reopenings.insert(constituency, leaf)),
                ExportFact::ListComplete => self.completions.push((leaf, id)),
            }
        }
        if let Some(unnamed) = read_unnamed(&note.text) {
            if note.topic == ExportNote::HAND_TOPIC {
                self.unnamed = unnamed;
            }
            self.summaries.insert(note.topic, note);
        }
    }

    /// Answers the claim about a place that has got a new protocol or remote total.
    pub(super) fn add_filing(&mut self, basis: Basis, scope: Scope) {
        match scope {
            Scope::Unit(unit) => self.claims.remove(&ExportPlace::Station(basis, unit.station)),
            Scope::Constituency(number) => self.claims.remove(&ExportPlace::Remote(basis, number)),
            Scope::Election | Scope::Station(_) => None,
        };
    }
}

/// Reads `open=1:704,3:20` from a note that counts an export's rows. Returns `None` for any other, or a malformed one.
fn read_unnamed(text: &str) -> Option<BTreeMap<u32, u32>> {
    let Some(open) = text.split(' ').find_map(|field| field.strip_prefix("open=")) else {
        return text.split(' ').any(|field| field.starts_with("rows=")).then(BTreeMap::new);
    };
    let read_pair = |pair: &str| {
        let (constituency, ballots) = pair.split_once(':')?;
        Some((constituency.parse().ok()?, ballots.parse::<u64>().ok()?.try_into().unwrap_or(u32::MAX)))
    };
    open.split(',').map(read_pair).collect()
}

impl State {
    const fn export_log(&self) -> &ExportLog {
        &self.indexes.claim_log.exports
    }

    /// Returns whether no station is missing from a constituency's list. Only a ledger of protocols can have more
    /// stations than its definition. There, the commission's note, a seal of the results or a declaration must say so.
    #[must_use]
    pub fn has_complete_list(&self, constituency: u32) -> bool {
        if !self.definition.is_protocols_only() {
            return true;
        }
        let reopening = |number| self.export_log().reopenings.get(&number).copied();
        let reopened = reopening(0).max(reopening(constituency));
        let noted = self.export_log().completions.last().map(|(leaf, _)| *leaf);
        let declares = |act: &&RecordedAct| {
            matches!(act.act.effect, ActEffect::Elect { .. }) && act.scope == Scope::Constituency(constituency)
        };
        noted.max(self.seal(Stage::Results)).max(self.seal(Stage::Archive)) > reopened
            || self.proceedings.acts.iter().rfind(declares).map(|act| act.leaf) > reopened
    }

    /// Returns whether every constituency [has a complete list](Self::has_complete_list).
    #[must_use]
    pub fn has_complete_lists(&self) -> bool {
        self.definition.constituencies().iter().all(|one| self.has_complete_list(one.number))
    }

    /// Returns whether the commission would seal or declare a result in this record before completing its list. A
    /// quorum that acts without the commission cannot wait for it, so its records never do.
    #[must_use]
    pub fn needs_complete_list(&self, record: &Record) -> bool {
        let is_complete = match (Content::from_record(record), record.scope) {
            (Ok(Content::Seal(seal)), _) if seal.stage == Stage::Results => self.has_complete_lists(),
            (Ok(Content::Seal(seal)), _) if seal.stage == Stage::Archive => self.has_complete_lists(),
            (Ok(Content::LegalAct(act)), Scope::Constituency(number)) => {
                !matches!(act.effect, ActEffect::Elect { .. }) || self.has_complete_list(number)
            }
            _ => true,
        };
        !is_complete && self.is_by_commission(record)
    }

    /// Returns the latest note that calls the list of stations complete.
    #[must_use]
    pub fn list_completion(&self) -> Option<RecordId> {
        self.export_log().completions.last().map(|(_, id)| *id)
    }

    /// Returns the latest note on a topic that counts an export's rows.
    #[must_use]
    pub fn export_summary(&self, topic: u8) -> Option<&ExportNote> {
        self.export_log().summaries.get(&topic)
    }

    /// Returns the claim about a place, unless the place has been filed since. A confirmation may have answered it.
    #[must_use]
    pub fn export_claim(&self, place: &ExportPlace) -> Option<ExportClaim> {
        self.export_claim_within(place, u64::MAX)
    }

    /// Like [`export_claim`](Self::export_claim), by the notes among the first `size` entries.
    pub(crate) fn export_claim_within(&self, place: &ExportPlace, size: u64) -> Option<ExportClaim> {
        find_latest(self.export_log().claims.get(place)?, size)
    }

    /// Iterates over the unanswered claims about rows that are no station of the ledger, each after its constituency
    /// and name. Two organisations answer them by endorsing a later note that calls the list complete.
    pub fn unfiled_rows(&self) -> impl Iterator<Item = (u32, &str, ExportClaim)> {
        self.unfiled_rows_within(u64::MAX)
    }

    fn unfiled_rows_within(&self, size: u64) -> impl Iterator<Item = (u32, &str, ExportClaim)> {
        let log = self.export_log();
        let confirmed = log.completions.iter().map(|(leaf, _)| *leaf).rfind(|leaf| self.endorsement(*leaf).is_some());
        log.claims.range(ExportPlace::Row(0, String::new())..).filter_map(move |(place, claims)| {
            let ExportPlace::Row(number, name) = place else { return None };
            let claim = find_latest(claims, size).filter(|claim| confirmed < Some(claim.leaf))?;
            Some((*number, &**name, claim))
        })
    }

    /// Returns how many ballots of the commission's exports may belong to a constituency, but to none of its stations.
    /// Only the notes among the first `size` entries count.
    pub(crate) fn unfiled_ballots(&self, constituency: u32, size: u64) -> u64 {
        let unnamed = self.export_log().unnamed.iter().map(|(number, ballots)| (*number, u64::from(*ballots)));
        let all = self.unfiled_rows_within(size).map(|(number, _, claim)| (number, claim.ballots)).chain(unnamed);
        all.filter(|(number, _)| [0, constituency].contains(number)).map(|(_, ballots)| ballots).sum()
    }

    /// Iterates over the counts of every protocol or remote total of one basis that a place has had, oldest first.
    /// Withheld counts are empty.
    pub fn filed_counts(&self, scope: Scope, basis: Basis) -> impl Iterator<Item = &[u64]> {
        let documents = match scope {
            Scope::Unit(unit) => self.unit_claims(unit).map_or(&[][..], |claims| &claims.documents),
            Scope::Constituency(number) => self.stated_remote_totals(number),
            Scope::Election | Scope::Station(_) => &[],
        };
        documents.iter().filter(move |one| one.is_original(basis)).map(|one| one.counts.as_slice())
    }
}

fn find_latest(claims: &[ExportClaim], size: u64) -> Option<ExportClaim> {
    claims.iter().rfind(|claim| claim.leaf < size).copied()
}
