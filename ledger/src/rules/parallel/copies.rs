//! Each organisation's copy of a station's protocol, and the counts that stand in for that protocol.
//!
//! The counts that stand become the unit's hand protocol in the state, so the tally needs no second path.

use super::count_ballots;
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::kinds::{Basis, Countersign, CountersignFinding, Form, HolderClass, LineValue, ProtocolBasis};
use crate::record::UnitId;
use crate::rules::protocols::{Disclosure, RANK_PLAIN, broken_relations};
use crate::rules::versions::Guard;
use crate::rules::{Context, Decision, accept};
use crate::state::{BlockReason, ProtocolInForce, RecordedCountersign, State};
use crate::verdict::{Flag, FlagCode};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// An organisation's latest copy of one station's protocol.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct FiledCopy {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// The name of the organisation that filed the copy.
    #[n(2)]
    pub organisation: String,
    /// The key that signed the record.
    #[n(3)]
    pub author: KeyId,
    /// The record's sequence number.
    #[n(4)]
    pub sequence: u64,
    /// The copy's lines, without any that no form has.
    #[n(5)]
    pub lines: Vec<LineValue>,
    /// The counts by ballot position. Empty if there are too few ballots to show them.
    #[n(6)]
    pub counts: Vec<u64>,
    /// The digest of the photograph, if there is one.
    #[n(7)]
    pub photo: Option<Digest>,
    #[n(8)]
    is_withdrawal: bool,
}

/// Whether a station's copies are in the count, or why they are not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CopyStatus {
    /// No organisation has a copy.
    Missing,
    /// Most copies have no counts, because the station has too few ballots to show them.
    WithoutCounts,
    /// The counts that most copies have are in the count. Since rules version 6, so is what slightly different copies
    /// have in common.
    Counted,
    /// No counts are held by more than half of the organisations that have a copy.
    Disputed,
    /// The figures break a hard control relation of the form.
    BreaksRelation,
    /// The copy has more ballots than the station's ceiling, and no second organisation agrees with it.
    AboveCeiling,
}

impl CopyStatus {
    /// Returns the status's name in JSON and exports.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Missing => "missing",
            Self::WithoutCounts => "without-counts",
            Self::Counted => "counted",
            Self::Disputed => "disputed",
            Self::BreaksRelation => "breaks-relation",
            Self::AboveCeiling => "above-ceiling",
        }
    }
}

/// Returns the body with which an organisation withdraws its copy from a parallel count.
#[must_use]
pub const fn withdrawn_copy() -> Countersign {
    let finding = CountersignFinding::Copy.code();
    Countersign { target: Maybe(None), finding, lines: Vec::new(), counts: Vec::new(), photo: Maybe(None) }
}

/// Returns whether two honest readings of `ballots` can differ by `difference` ballots: by one, or by 2 % up to ten.
pub(crate) fn is_slight_difference(difference: u64, ballots: u64) -> bool {
    difference <= (ballots / 50).clamp(1, 10)
}

/// Returns the least count at each position. The result is empty if any of the lists is.
pub(crate) fn find_common_counts<'a>(mut all: impl Iterator<Item = &'a [u64]>) -> Vec<u64> {
    let first = all.next().unwrap_or_default().to_vec();
    all.fold(first, |common, counts| common.iter().zip(counts).map(|(least, count)| *least.min(count)).collect())
}

impl State {
    /// Returns the body of a copy, for an official ledger or a parallel count. If the counts may not be shown, they are
    /// left out, and so are the lines that could reveal them. The embargo is left to the caller.
    #[must_use]
    pub fn build_copy(
        &self,
        station: u32,
        mut lines: Vec<LineValue>,
        mut counts: Vec<u64>,
        photo: Option<Digest>,
    ) -> Countersign {
        if self.definition.shown_constituency(station) == 0 || !self.may_show(count_ballots(&counts)) {
            counts.clear();
            lines.retain(|line| !self.may_disclose(&line.code));
            if lines.is_empty() {
                // A copy without any figures would be a withdrawal. A disclosing line that is 0 says nothing.
                let mut all = self.definition.forms().values().flat_map(|form| &form.lines);
                let blank = all.clone().find(|line| line.discloses.is_true()).or_else(|| all.next());
                lines.extend(blank.map(|line| LineValue { code: line.code.clone(), value: 0 }));
            }
        }
        Countersign { lines, counts, photo: Maybe(photo), ..withdrawn_copy() }
    }

    /// Returns each organisation's copy of a station, in leaf order. Returns none on an official ledger.
    #[must_use]
    pub fn copies(&self, station: u32) -> Vec<&FiledCopy> {
        let filed = self.totals.parallel.as_ref().and_then(|parallel| parallel.copies.get(&station));
        filed.into_iter().flatten().filter(|copy| !copy.is_withdrawal).collect()
    }

    /// Returns whether a station's copies are in the count.
    #[must_use]
    pub fn copy_status(&self, station: u32) -> CopyStatus {
        self.weigh_copies(station).0
    }

    /// Returns the status of a station's copies, and the copy with counts that the state shows for it.
    fn weigh_copies(&self, station: u32) -> (CopyStatus, Option<&FiledCopy>) {
        let copies = self.copies(station);
        let agreeing = |counts: &[u64]| copies.iter().copied().filter(|copy| copy.counts == counts).collect::<Vec<_>>();
        let is_majority = |group: &Vec<_>| 2 * group.len() > copies.len() || !self.enforces(Guard::AgreeingCopies);
        let Some(group) = copies.iter().rev().map(|copy| agreeing(&copy.counts)).find(is_majority) else {
            if self.find_agreed_part(&copies).is_some() {
                return (CopyStatus::Counted, copies.first().copied());
            }
            let latest = copies.iter().copied().rfind(|copy| !copy.counts.is_empty());
            return (if copies.is_empty() { CopyStatus::Missing } else { CopyStatus::Disputed }, latest);
        };
        let Some(first) = group.first().copied().filter(|copy| !copy.counts.is_empty()) else {
            return (CopyStatus::WithoutCounts, None);
        };
        if !self.enforces(Guard::ImpossibleCopies) {
            return (CopyStatus::Counted, Some(first));
        }
        let Some(sound) = group.iter().copied().find(|copy| !self.breaks_hard_relation(copy)) else {
            return (CopyStatus::BreaksRelation, Some(first));
        };
        let is_plausible = group.len() > 1 || count_ballots(&sound.counts) <= self.definition.ceiling(station);
        (if is_plausible { CopyStatus::Counted } else { CopyStatus::AboveCeiling }, Some(sound))
    }

    /// Returns the counts that all copies have in common, and the most further ballots on any of them. Returns `None`
    /// unless the copies are sound, lack a majority and differ only slightly (since rules version 6).
    fn find_agreed_part(&self, copies: &[&FiledCopy]) -> Option<(Vec<u64>, u64)> {
        let all = || copies.iter().map(|copy| &copy.counts[..]);
        let has_majority = all().any(|counts| 2 * all().filter(|other| *other == counts).count() > copies.len());
        let most = all().map(count_ballots).max().filter(|_| self.has_rules_6() && !has_majority)?;
        let common = find_common_counts(all());
        let contested = most - count_ballots(&common);
        let are_sound = || !common.is_empty() && !copies.iter().any(|copy| self.breaks_hard_relation(copy));
        (is_slight_difference(contested, most) && are_sound()).then_some((common, contested))
    }

    /// Returns the ballots that are left out of a counted station, because its copies disagree about them.
    pub(crate) fn contested_copy_ballots(&self, unit: UnitId) -> u64 {
        let agreed = self.totals.parallel.as_ref().and_then(|_| self.find_agreed_part(&self.copies(unit.station)));
        agreed.map_or(0, |(_, contested)| contested)
    }

    /// Returns whether a copy has all the lines of some form, and breaks a hard relation of every such form.
    fn breaks_hard_relation(&self, copy: &FiledCopy) -> bool {
        let has_line = |code: &str| copy.lines.iter().any(|line| line.code == code);
        let is_filled = |form: &&Form| form.lines.iter().all(|line| has_line(&line.code));
        let shown = Disclosure::from_counts(&copy.counts);
        let is_broken = |form: &Form| broken_relations(form, &copy.lines, &shown).iter().any(|(_, is_hard)| *is_hard);
        self.definition.forms().values().filter(is_filled).map(is_broken).min().unwrap_or(false)
    }

    /// Returns why the copy that the state shows for a station is left out of the count.
    pub(in crate::rules) fn copy_block_reason(&self, station: u32) -> Option<BlockReason> {
        match self.weigh_copies(station) {
            (CopyStatus::Disputed, _) => Some(BlockReason::CopiesDiffer),
            (CopyStatus::BreaksRelation, _) => Some(BlockReason::HardRelation),
            (CopyStatus::AboveCeiling, Some(copy)) => Some(BlockReason::AboveCapacity {
                constituency: self.definition.shown_constituency(station),
                ballots: count_ballots(&copy.counts),
                capacity: self.definition.ceiling(station),
            }),
            _ => None,
        }
    }

    fn file_copy(&mut self, unit: UnitId, copy: FiledCopy) {
        let filed = self.totals.parallel.get_or_insert_default().copies.entry(unit.station).or_default();
        filed.retain(|earlier| earlier.organisation != copy.organisation);
        filed.push(copy);
        let (status, shown) = self.weigh_copies(unit.station);
        let agreed = self.find_agreed_part(&self.copies(unit.station));
        let protocol = shown.map(|copy| ProtocolInForce {
            leaf: copy.leaf,
            id: copy.id,
            blocked: status != CopyStatus::Counted,
            basis: ProtocolBasis::Hand,
            rank: RANK_PLAIN,
            explanation: 0,
            signers: vec![copy.author],
            present: Vec::new(),
            dissenting: Vec::new(),
            members: 0,
            absent: 0,
            lines: copy.lines.clone(),
            counts: agreed.map_or_else(|| copy.counts.clone(), |(common, _)| common),
            cells: BTreeMap::new(),
        });
        self.unit_entry(unit).protocols[Basis::Hand as usize] = protocol;
    }
}

/// Judges a copy or a withdrawal that has passed the checks of every countersignature.
pub(in crate::rules) fn decide_copy(
    state: &State,
    body: &Countersign,
    unit: UnitId,
    &Context { record, id, .. }: &Context<'_>,
) -> Decision {
    let (author, organisation) = state.filer(record)?;
    let is_withdrawal = body.lines.is_empty() && body.counts.is_empty();
    let count_differences = |other: &FiledCopy| match other.counts.len() == body.counts.len() {
        true => other.counts.iter().zip(&body.counts).filter(|(theirs, ours)| theirs != ours).count() as u64,
        false => 1,
    };
    let others = state.copies(unit.station).into_iter().filter(|other| other.organisation != organisation);
    let differing = others.filter(|_| !is_withdrawal).map(count_differences).max();
    let flags = differing.filter(|count| *count > 0).map(|count| Flag::with(FlagCode::CopyDiffers, count));
    let recorded = RecordedCountersign {
        leaf: 0,
        protocol: None,
        class: HolderClass::Organisation,
        finding: CountersignFinding::Copy,
        compared: differing.is_some(),
        differing: differing.unwrap_or(0),
        by: author,
    };

    // A batch may reach the ledger in any order, and a typing error must not replace its own correction.
    let mut filed = state.totals.parallel.iter().filter_map(|parallel| parallel.copies.get(&unit.station)).flatten();
    let is_outdated =
        state.enforces(Guard::CopyOrder) && filed.any(|own| own.author == author && own.sequence > record.sequence);
    let form_lines = || state.definition.forms().values().flat_map(|form| &form.lines);
    let lines = body.lines.iter().filter(|line| form_lines().any(|known| known.code == line.code)).cloned().collect();
    let copy = FiledCopy {
        leaf: 0,
        id,
        organisation,
        author,
        sequence: record.sequence,
        lines,
        counts: body.counts.clone(),
        photo: body.photo.0,
        is_withdrawal,
    };
    accept(flags.into_iter().collect(), move |state, leaf| {
        state.unit_entry(unit).countersigned.push(RecordedCountersign { leaf, ..recorded });
        if !is_outdated {
            state.file_copy(unit, FiledCopy { leaf, ..copy });
        }
    })
}
