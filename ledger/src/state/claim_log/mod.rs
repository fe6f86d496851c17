//! Logs the claims of accepted entries about ballots, in order and with their authors. The rules keep only the latest
//! figures, so the assessment reads this log instead. No verdict reads it.
//!
//! The log never forgets a claim. Admissions and batches are the exception: the rules keep their sums, and the log only
//! keeps the leaf of their last entry.

mod export_note;
mod exports;
mod read;
pub(crate) mod signing;
mod vouching;

pub use export_note::{ExportFact, ExportNote, ExportPlace};
pub use exports::ExportClaim;

use super::State;
use crate::commitment::Commitment;
use crate::ids::{KeyId, RecordId};
use crate::kinds::{Basis, Counters, LineValue, ProtocolBasis};
use crate::record::{Record, Scope, UnitId};
use crate::state_cache::compact;
use crate::verdict::{FlagCode, Verdict};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_proof::policy::Policy;

/// The most closing reports, and the most machine protocols, that the log keeps from one unit's members. The rules do
/// not limit their number.
const STATION_CLAIMS_MAX: usize = 64;

/// The flags that an entry can get by arriving before the admissions or batches that it counts.
const ORDER_FLAGS: [FlagCode; 4] =
    [FlagCode::PapersAboveIdentified, FlagCode::PapersDiffer, FlagCode::CellDiffers, FlagCode::CountersDiffer];

/// The claims of a whole ledger.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ClaimLog {
    #[n(0)]
    units: BTreeMap<UnitId, UnitClaims>,
    /// Each constituency's stated remote totals of both bases, oldest first.
    #[n(1)]
    remote_totals: BTreeMap<u32, Vec<Document>>,
    /// For the leaf of a record, each organisation that vouches for it and the latest leaf at which it did.
    #[n(2)]
    vouchers: BTreeMap<u64, BTreeMap<String, u64>>,
    /// For the leaf of an endorsed record, the leaf of its endorsement.
    #[n(3)]
    endorsements: BTreeMap<u64, u64>,
    #[n(4)]
    exports: exports::ExportLog,
    #[n(5)]
    signing: signing::SigningLog,
    #[n(6)]
    vouching: vouching::VouchingLog,
}

/// One unit's part of the log.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct UnitClaims {
    /// The protocols, copies and the scanner's opening, oldest first.
    #[n(0)]
    pub(crate) documents: Vec<Document>,
    /// The leaf and the counters of each closing report since voting last resumed.
    #[n(1)]
    pub(crate) closing_reports: Vec<(u64, Counters)>,
    /// The highest counter of any other report, after the leaf of that report.
    #[n(2)]
    pub(crate) running_report: Option<(u64, u64)>,
    #[n(3)]
    pub(crate) admissions_leaf: u64,
    #[n(4)]
    pub(crate) batches_leaf: u64,
    /// The leaf and the signers of the report that opened the unit although it had been declared unused.
    #[n(5)]
    pub(crate) reopened_by: Option<(u64, Vec<KeyId>)>,
    /// The leaf of the latest claim that was beyond [`STATION_CLAIMS_MAX`]. It may have stated anything.
    #[n(6)]
    pub(crate) overflow_leaf: Option<u64>,
    /// The first and last admission or batch that arrived after an entry which had counted it.
    #[n(7)]
    pub(crate) late_leaves: Option<(u64, u64)>,
    #[n(8)]
    awaits_late_entries: bool,
}

/// The type of a [`Document`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub(crate) enum DocumentKind {
    /// A protocol or a remote total.
    #[n(0)]
    Original(#[n(0)] ProtocolBasis),
    #[n(1)]
    Copy(#[n(0)] Basis),
    #[n(2)]
    Opening,
}

/// The figures of one record.
#[derive(Debug, Clone, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Document {
    #[n(0)]
    pub(crate) leaf: u64,
    #[n(1)]
    pub(crate) id: RecordId,
    #[n(2)]
    pub(crate) kind: DocumentKind,
    #[n(3)]
    pub(crate) signers: Vec<KeyId>,
    /// The signers' organisations at the time, in ascending order.
    #[n(4)]
    pub(crate) organisations: Vec<String>,
    /// The code and version of a protocol's form.
    #[n(5)]
    pub(crate) form: Option<(String, u32)>,
    #[n(6)]
    pub(crate) lines: Vec<LineValue>,
    #[n(7)]
    pub(crate) counts: Vec<u64>,
    /// The piles whose counts are not shown, by constituency.
    #[n(8)]
    #[cbor(with = "compact::cells")]
    pub(crate) cells: BTreeMap<u32, (u32, Commitment)>,
    /// The order that a recount names.
    #[n(9)]
    pub(crate) order: Option<RecordId>,
}

impl Document {
    /// Returns whether this is a protocol or a remote total of one basis.
    pub(crate) fn is_original(&self, basis: Basis) -> bool {
        matches!(self.kind, DocumentKind::Original(own) if own.side() == basis)
    }

    pub(crate) fn has_same_figures(&self, other: &Self) -> bool {
        self.counts == other.counts && self.lines == other.lines && self.cells == other.cells
    }
}

/// The claims that one record adds to the log.
pub(crate) enum Claim {
    /// The record states no figure of its own.
    Nothing,
    Document(Box<Document>),
    /// The voters of the record's unit have changed.
    Admission,
    /// An act has confirmed late admissions.
    LateAdmissions,
    /// These units' voters are now divided among the constituencies.
    Visitors(Vec<UnitId>),
    Batch,
    Report {
        counters: Counters,
        is_closing: bool,
        resumes: bool,
        reopens_box: bool,
    },
    /// The signers vouch for the record at this leaf.
    Support(u64),
    /// The commission describes an export, in the record with this id.
    Export(ExportNote, RecordId),
}

impl State {
    pub(crate) fn unit_claims(&self, unit: UnitId) -> Option<&UnitClaims> {
        self.indexes.claim_log.units.get(&unit)
    }

    /// Returns every remote total that the commission has stated for a constituency, oldest first.
    pub(crate) fn stated_remote_totals(&self, constituency: u32) -> &[Document] {
        self.indexes.claim_log.remote_totals.get(&constituency).map_or(&[], Vec::as_slice)
    }

    /// Returns the leaf from which two organisations vouch for the record at `leaf`, if they do.
    pub(crate) fn endorsement(&self, leaf: u64) -> Option<u64> {
        self.indexes.claim_log.endorsements.get(&leaf).copied()
    }

    /// Logs the claim of an accepted record. Call this after applying the record.
    pub(crate) fn log_claim(&mut self, claim: Claim, record: &Record, verdict: &Verdict, leaf: u64) {
        if let Claim::Document(document) = &claim
            && let DocumentKind::Original(basis) = document.kind
        {
            self.withdraw_export_claim(basis.side(), record.scope, leaf);
        }
        match (claim, record.scope) {
            (Claim::Nothing, _) => {}
            (Claim::Support(subject), _) => {
                self.log_support(subject, &record.signers, signing::count_answerable(record, leaf));
            }
            (Claim::Export(note, id), _) => {
                self.indexes.claim_log.exports.add_note(note, id, leaf);
            }
            (Claim::Visitors(units), _) => {
                units.into_iter().for_each(|one| self.claims_mut(one).admissions_leaf = leaf)
            }
            (Claim::Document(total), Scope::Constituency(number)) => {
                self.indexes.claim_log.remote_totals.entry(number).or_default().push(*total);
            }
            (Claim::Document(document), Scope::Unit(unit)) => self.claims_mut(unit).add_document(*document),
            (Claim::Admission, Scope::Unit(unit)) => self.log_running_sum(unit, leaf).admissions_leaf = leaf,
            (Claim::LateAdmissions, Scope::Unit(unit)) => {
                self.log_support(leaf, &record.signers, leaf);
                self.log_running_sum(unit, leaf).admissions_leaf = leaf;
            }
            (Claim::Batch, Scope::Unit(unit)) => self.log_running_sum(unit, leaf).batches_leaf = leaf,
            (Claim::Report { counters, is_closing, resumes, reopens_box }, Scope::Unit(unit)) => {
                let claims = self.claims_mut(unit);
                claims.add_report(leaf, counters, is_closing, resumes);
                if reopens_box {
                    claims.reopened_by = Some((leaf, record.signers.clone()));
                }
            }
            // The rules accept no other scopes for these.
            (
                Claim::Document(_) | Claim::Admission | Claim::LateAdmissions | Claim::Batch | Claim::Report { .. },
                _,
            ) => {}
        }
        if let Scope::Unit(unit) = record.scope
            && verdict.flags().iter().any(|flag| ORDER_FLAGS.iter().any(|code| code.number() == flag.code))
        {
            self.claims_mut(unit).awaits_late_entries = true;
        }
    }

    fn claims_mut(&mut self, unit: UnitId) -> &mut UnitClaims {
        self.indexes.claim_log.units.entry(unit).or_default()
    }

    /// Notes whether an admission or a batch explains an earlier flag, and returns the unit's claims.
    fn log_running_sum(&mut self, unit: UnitId, leaf: u64) -> &mut UnitClaims {
        let claims = self.indexes.claim_log.units.entry(unit).or_default();
        if claims.awaits_late_entries {
            claims.late_leaves.get_or_insert((leaf, leaf)).1 = leaf;
            claims.awaits_late_entries = self.stations.units.get(&unit).is_some_and(|recorded| {
                let has_ended = recorded.closing.is_some() || recorded.protocol(Basis::Hand).is_some();
                has_ended || recorded.papers() > recorded.with_ballot()
            });
        }
        claims
    }

    fn log_support(&mut self, subject: u64, signers: &[KeyId], leaf: u64) {
        let organisations = self.list_organisations(signers);
        let Some(election) = self.election.as_ref().filter(|_| !organisations.is_empty()) else { return };
        let log = &mut self.indexes.claim_log;
        let vouchers = log.vouchers.entry(subject).or_default();
        vouchers.extend(organisations.into_iter().map(|name| (name, leaf)));
        // An endorsement only answers what all its organisations had seen, so the latest of them count first.
        let latest = vouchers.iter().sorted_by_key(|(_, leaf)| Reverse(**leaf)).collect_vec();
        let suffices = |count: &usize| {
            let names = || latest.iter().take(*count).map(|(name, _)| name.as_str());
            let is_quorum = |policy: Policy| policy.satisfied_by_organisations(names());
            election.organisations.first().is_some_and(|commission| names().contains(&commission.name.as_str()))
                || self.signers.nodes.policy_text(election).parse().is_ok_and(is_quorum)
        };
        let first = (2..=latest.len()).find(suffices).and_then(|count| latest.get(count - 1));
        log.endorsements.extend(first.map(|(_, leaf)| (subject, **leaf)));
    }

    /// Returns the organisations that `signers` belong to, in ascending order.
    pub(crate) fn list_organisations(&self, signers: &[KeyId]) -> Vec<String> {
        // A station's members never sign together with organisations.
        let keys = signers.iter().take_while(|key| !self.is_station_key(key));
        keys.filter_map(|key| self.organisation_of(key)).sorted_unstable().dedup().map(str::to_owned).collect()
    }
}

impl UnitClaims {
    fn add_document(&mut self, document: Document) {
        let is_unlimited = |one: &&Document| one.is_original(Basis::Machine) && one.organisations.is_empty();
        if is_unlimited(&&document) && self.documents.iter().filter(is_unlimited).count() >= STATION_CLAIMS_MAX {
            self.overflow_leaf = Some(document.leaf);
        } else {
            self.documents.reserve_exact(1);
            self.documents.push(document);
        }
    }

    fn add_report(&mut self, leaf: u64, counters: Counters, is_closing: bool, resumes: bool) {
        let mut running = if resumes { std::mem::take(&mut self.closing_reports) } else { Vec::new() };
        match is_closing {
            true if self.closing_reports.len() >= STATION_CLAIMS_MAX => self.overflow_leaf = Some(leaf),
            true => self.closing_reports.push((leaf, counters)),
            false => running.push((leaf, counters)),
        }
        for (leaf, counters) in running {
            let ReportedSizes { identified, others, scanned } = ReportedSizes::new(&counters);
            let highest = others.into_iter().fold(scanned.max(identified.0 + identified.1), u64::max);
            if highest > self.running_report.map_or(0, |(_, size)| size) {
                self.running_report = Some((leaf, highest));
            }
        }
    }
}

/// The numbers of voters or ballots in a unit's report.
pub(crate) struct ReportedSizes {
    /// The local and the remote voters.
    pub(crate) identified: (u64, u64),
    /// The slips, the signatures, and the printed ballots that were not spoiled.
    pub(crate) others: [u64; 3],
    pub(crate) scanned: u64,
}

impl ReportedSizes {
    pub(crate) fn new(counters: &Counters) -> Self {
        let &Counters {
            identified_local,
            identified_remote,
            slips,
            signatures,
            printed_own,
            printed_other,
            spoiled,
            scanned,
        } = counters;
        let issued = (u64::from(printed_own) + u64::from(printed_other)).saturating_sub(spoiled.into());
        Self {
            identified: (identified_local.into(), identified_remote.into()),
            others: [slips.into(), signatures.into(), issued],
            scanned: scanned.into(),
        }
    }
}
