//! Keeps the differences between a commission's exports and its ledger, and whether its list of stations is complete.

use super::Document;
use super::export_note::{ExportFact, ExportNote, ExportPlace};
use crate::ids::{Digest, RecordId};
use crate::kinds::{ActEffect, Basis, Stage};
use crate::record::{Record, Scope};
use crate::rules::Content;
use crate::state::{RecordedAct, State};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use tamga_platform::planted;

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
    /// The claims that the commission has ended by its word alone, each after the leaf of the record that did so.
    #[n(5)]
    withdrawn: BTreeMap<ExportPlace, Vec<(u64, Vec<ExportClaim>)>>,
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
                ExportFact::Agrees(place) => self.withdraw(place, leaf),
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

    fn withdraw(&mut self, place: ExportPlace, leaf: u64) {
        if let Some(claims) = self.claims.remove(&place).filter(|_| !planted::is("own-doubt-withdrawn")) {
            self.withdrawn.entry(place).or_default().push((leaf, claims));
        }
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

    /// Ends the claim about a place that gets a protocol or a remote total at `leaf`.
    ///
    /// A note has no counts, so nothing shows that the record has the export's. Even a first one only withdraws
    /// the claim.
    pub(super) fn withdraw_export_claim(&mut self, basis: Basis, scope: Scope, leaf: u64) {
        let place = match scope {
            Scope::Unit(unit) => ExportPlace::Station(basis, unit.station),
            Scope::Constituency(number) => ExportPlace::Remote(basis, number),
            Scope::Election | Scope::Station(_) => return,
        };
        self.indexes.claim_log.exports.withdraw(place, leaf);
    }

    /// Returns the claim about a place, unless the place has been filed since. A confirmation may have answered it.
    #[must_use]
    pub fn export_claim(&self, place: &ExportPlace) -> Option<ExportClaim> {
        self.export_log().claims.get(place)?.last().copied()
    }

    /// Returns the claims about a place by the notes among the first `size` entries: the one that stands, and those
    /// whose withdrawal is at a leaf for which `is_omitted` holds.
    pub(crate) fn list_export_claims(
        &self,
        place: &ExportPlace,
        size: u64,
        is_omitted: impl Fn(u64) -> bool,
    ) -> Vec<ExportClaim> {
        let revived = self.list_withdrawals(place).filter(|(leaf, _)| is_omitted(*leaf)).map(|(_, claims)| claims);
        let all = self.export_log().claims.get(place).into_iter().chain(revived);
        all.filter_map(|claims| claims.iter().rfind(|claim| claim.leaf < size).copied()).collect()
    }

    /// Iterates over the places whose claims the commission has withdrawn, each with the leaf of the withdrawal.
    pub(crate) fn withdrawn_export_claims(&self) -> impl Iterator<Item = (&ExportPlace, u64)> {
        let places = self.export_log().withdrawn.keys();
        places.flat_map(|place| self.list_withdrawals(place).map(move |(leaf, _)| (place, *leaf)))
    }

    /// A scanner's row that only waited for the first hand count contradicted nothing, so its withdrawal is left out.
    fn list_withdrawals(&self, place: &ExportPlace) -> impl Iterator<Item = &(u64, Vec<ExportClaim>)> + use<'_> {
        let all = self.export_log().withdrawn.get(place).map_or(&[][..], Vec::as_slice);
        let find_first = |scope: Scope| {
            self.list_documents(scope).iter().find(|one| one.is_original(Basis::Hand)).map_or(u64::MAX, |one| one.leaf)
        };
        let counted_leaf = match *place {
            _ if all.is_empty() => 0,
            ExportPlace::Station(Basis::Machine, number) => {
                self.units_of(Scope::Station(number)).into_iter().map(Scope::Unit).map(find_first).min().unwrap_or(0)
            }
            ExportPlace::Remote(Basis::Machine, number) => find_first(Scope::Constituency(number)),
            ExportPlace::Station(Basis::Hand, _) | ExportPlace::Remote(Basis::Hand, _) | ExportPlace::Row(..) => 0,
        };
        all.iter().filter(move |(_, claims)| claims.last().is_some_and(|claim| claim.leaf > counted_leaf))
    }

    /// Iterates over the unanswered claims about rows that are no station of the ledger, each after its constituency
    /// and name. Two organisations answer them by endorsing a later note that calls the list complete.
    pub fn unfiled_rows(&self) -> impl Iterator<Item = (u32, &str, ExportClaim)> {
        self.list_unfiled_rows(u64::MAX, |_| false).into_iter()
    }

    fn list_unfiled_rows(&self, size: u64, is_omitted: impl Fn(u64) -> bool) -> Vec<(u32, &str, ExportClaim)> {
        let log = self.export_log();
        let confirmed = log.completions.iter().map(|(leaf, _)| *leaf).rfind(|leaf| self.endorsement(*leaf).is_some());
        let rows = || ExportPlace::Row(0, String::new())..;
        let standing = log.claims.range(rows()).map(|(place, _)| place);
        let places = standing.merge(log.withdrawn.range(rows()).map(|(place, _)| place)).dedup();
        let found = places.filter_map(|place| {
            let ExportPlace::Row(number, name) = place else { return None };
            let claims = self.list_export_claims(place, size, &is_omitted).into_iter();
            let claim = claims.filter(|claim| confirmed < Some(claim.leaf)).max_by_key(|claim| claim.ballots)?;
            Some((*number, name.as_str(), claim))
        });
        found.collect()
    }

    /// Returns how many ballots of the commission's exports may belong to a constituency, but to none of its stations.
    /// The other arguments are those of [`list_export_claims`](Self::list_export_claims).
    pub(crate) fn unfiled_ballots(&self, constituency: u32, size: u64, is_omitted: impl Fn(u64) -> bool) -> u64 {
        let unnamed = self.export_log().unnamed.iter().map(|(number, ballots)| (*number, u64::from(*ballots)));
        let rows = self.list_unfiled_rows(size, is_omitted).into_iter();
        let all = rows.map(|(number, _, claim)| (number, claim.ballots)).chain(unnamed);
        all.filter(|(number, _)| [0, constituency].contains(number)).map(|(_, ballots)| ballots).sum()
    }

    /// Iterates over the counts of every protocol or remote total of one basis that a place has had, oldest first.
    /// Withheld counts are empty.
    pub fn filed_counts(&self, scope: Scope, basis: Basis) -> impl Iterator<Item = &[u64]> {
        self.list_documents(scope).iter().filter(move |one| one.is_original(basis)).map(|one| one.counts.as_slice())
    }

    fn list_documents(&self, scope: Scope) -> &[Document] {
        match scope {
            Scope::Unit(unit) => self.unit_claims(unit).map_or(&[][..], |claims| &claims.documents),
            Scope::Constituency(number) => self.stated_remote_totals(number),
            Scope::Election | Scope::Station(_) => &[],
        }
    }
}
