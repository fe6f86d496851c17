//! The annex of the station journal: the scanner's counts and the filed cases, with their signed records.

use super::cases::FiledCase;
use super::encrypted_file::FileContent;
use super::room::{Equipment, Room};
use super::scans::FiledScan;
use super::spare::Spare;
use super::tracked::TrackedRecord;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use tamga_author::counting::CountsByConstituency;
use tamga_ledger::ids::{RecordId, RollLeaf};
use tamga_ledger::verdict::Refusal;

/// The state that is stored alongside the station journal: scanner counts, filed cases and the hand-over of hidden
/// counts.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Annex {
    #[n(0)]
    pub(crate) scanner: ScannerCount,
    /// The cases filed on this machine, oldest first.
    #[n(1)]
    pub(crate) cases: Vec<FiledCase>,
    /// The id of the protocol whose file of hidden counts the members have handed over to the commission. Only used
    /// under rules versions 1 to 3.
    #[n(2)]
    pub(crate) part_handed_over: Option<RecordId>,
    /// The voters who are on the station's own list, but whom the registry did not confirm.
    #[n(3)]
    pub(crate) unconfirmed: Option<BTreeSet<RollLeaf>>,
    #[n(4)]
    pub(crate) room: Option<Room>,
    #[n(5)]
    pub(crate) equipment: Option<Equipment>,
    /// The scans of the signed protocols, oldest first.
    #[n(8)]
    pub(crate) scans: Option<Vec<FiledScan>>,
    /// The number above which identifications continue, since this folder turned out to be an old copy.
    #[n(9)]
    pub(crate) renumbered_above: Option<u64>,
    /// Whether the ledger has taken any of this machine's identifications after the Voting seal.
    #[n(12)]
    pub(crate) has_late_admissions: Option<bool>,
    #[n(13)]
    pub(crate) spare: Option<Spare>,
    #[n(14)]
    pub(crate) device_answer: Option<DeviceAnswer>,
}

/// The last answer about a ballot that went to the device API, so that the device can refer to it after a restart.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct DeviceAnswer {
    #[n(0)]
    pub(crate) id: String,
    #[n(1)]
    pub(crate) voter: RollLeaf,
    /// Whether the answer said to hand out a ballot, as opposed to asking whether the voter has one.
    #[n(2)]
    pub(crate) is_ballot: bool,
}

impl FileContent for Annex {
    const FILE_NAME: &'static str = "annex";
    const HEADER: &'static [u8] = b"tamga station annex v1\n";
}

impl Annex {
    pub(crate) fn records(&self) -> impl Iterator<Item = &TrackedRecord> {
        // The opening of a rejected batch is never sent.
        let opening = self.scanner.opening.iter().filter(|_| self.scanner.is_signed());
        let scanner = self.scanner.batch.iter().chain(opening).chain(&self.scanner.notice);
        scanner.chain(self.cases.iter().map(|case| &case.record))
    }

    pub(crate) fn record_mut(&mut self, id: &RecordId) -> Option<&mut TrackedRecord> {
        let scanner = self.scanner.batch.iter_mut().chain(&mut self.scanner.opening).chain(&mut self.scanner.notice);
        let scans = self.scans.iter_mut().flatten().map(|scan| &mut scan.record);
        scanner.chain(self.cases.iter_mut().map(|case| &mut case.record)).chain(scans).find(|record| record.id == *id)
    }
}

/// The scanner's final counts, and the records that put them into the ledger.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ScannerCount {
    /// The scanner's final counts, or `None` if they have not been entered yet.
    #[n(0)]
    pub(crate) counts: Option<CountsByConstituency>,
    /// The secret from which the batch's blinding factors are derived. Each set of counts gets a new seed, because two
    /// commitments with the same blinding factor would reveal the difference between their counts.
    #[n(1)]
    pub(crate) seed: [u8; 32],
    #[n(2)]
    pub(crate) batch: Option<TrackedRecord>,
    #[n(3)]
    pub(crate) opening: Option<TrackedRecord>,
    /// If the opening was refused as too revealing, the leaf of the hand protocol then in force, or 0 for none.
    #[n(4)]
    pub(crate) refused_at: Option<u64>,
    /// The notice that the withheld counts contradict the hand count, as long as nothing shows that they do. It is
    /// signed with the opening, because the hand protocol may arrive after the members have left.
    #[n(5)]
    pub(crate) unused_notice: Option<TrackedRecord>,
    /// That notice, once it is to be sent.
    #[n(6)]
    pub(crate) notice: Option<TrackedRecord>,
}

impl ScannerCount {
    /// Whether the counts have been signed by the members and not rejected by the ledger. If so, the counts are final.
    pub(crate) fn is_signed(&self) -> bool {
        self.batch.as_ref().is_some_and(|batch| batch.rejection.is_none())
    }

    /// Whether the batch arrived after the Voting seal, so that signing it again cannot help.
    pub(crate) fn is_too_late(&self) -> bool {
        self.batch.as_ref().is_some_and(|batch| batch.refusal == Some(Refusal::StageClosed.number()))
    }

    /// Whether the ledger has accepted the batch.
    pub(crate) fn is_recorded(&self) -> bool {
        self.batch.as_ref().is_some_and(|batch| batch.leaf.is_some())
    }

    /// Whether `record` is the record that reveals the counts.
    pub(crate) fn is_opening(&self, record: &RecordId) -> bool {
        self.opening.as_ref().is_some_and(|opening| opening.id == *record)
    }

    /// Returns why the batch, its opening or the notice was rejected, in English.
    pub(crate) fn rejection(&self) -> Option<&String> {
        self.batch.iter().chain(&self.opening).chain(&self.notice).find_map(|record| record.rejection.as_ref())
    }

    /// Returns the scanner's total number of ballots across all constituencies, or `None` if there are no counts yet.
    pub(crate) fn ballots(&self) -> Option<u64> {
        Some(self.counts.as_ref()?.values().flatten().sum())
    }

    /// Returns a token that changes whenever the counts change. HTML forms include it, so that members can only sign
    /// the counts that they were shown.
    pub(crate) fn version(&self) -> String {
        hex::encode(&blake3::hash(&self.seed).as_bytes()[..8])
    }
}
