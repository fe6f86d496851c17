//! Release records, with which the holders open the totals of hidden cells.
//!
//! A holder's sum is a disclosure by itself, because a dishonest holder can complete it. So the set of cells is fixed
//! on the ledger before any sum leaves a holder: a proposal freezes it, enough approvals make it a release, and only
//! then are sums accepted. A record takes one step for any number of constituencies, and is judged as a whole.

use super::sets::ReleaseSet;
use crate::code::Code;
use crate::hidden::{ShareCommitments, SummedShare, interpolate};
use crate::ids::{Digest, Maybe};
use crate::record::{Scope, UnitId};
use crate::rules::denial::{Denial, require};
use crate::rules::seals::Stage;
use crate::rules::{Context, Decision, accept};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// A record in which a holder takes one step towards opening totals of hidden cells: it proposes a set of cells,
/// approves one, or publishes its sum of shares. Scope: the election; signed by that holder.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Release {
    /// The step of the release.
    #[n(0)]
    pub step: Code<ReleaseStep>,
    /// One item for each constituency that this record covers, sorted by constituency number. The list must not be
    /// empty.
    #[n(1)]
    pub items: Vec<ReleaseItem>,
}

body!(Release, Release);

tamga_proof::numbered! {
    /// A step in the release of hidden cells, such as proposing which cells to add up.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum ReleaseStep: u8 {
        /// Proposes the set of hidden cells that can be released now. The set cannot change afterwards.
        Propose = 1,
        /// Approves a proposed set of hidden cells.
        Approve = 2,
        /// Publishes the sum of the holder's shares of the cells in an approved set.
        Sum = 3,
    }
}

/// A holder's proposal, approval or sum for the release of one constituency's hidden cells.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ReleaseItem {
    /// The constituency whose hidden cells are being released.
    #[n(0)]
    pub constituency: u32,
    /// The digest of the set of hidden cells. Empty in a proposal, because the rules determine the proposed set.
    #[n(1)]
    pub set: Maybe<Digest>,
    /// The bytes of the holder's [`SummedShare`]. Empty in a proposal or an approval.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub sum: Vec<u8>,
}

/// A set of hidden cells that has been proposed for release but does not have enough approvals yet.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Proposal {
    /// The hidden cells that are proposed for release.
    #[n(0)]
    pub set: ReleaseSet,
    /// The digest of `set`.
    #[n(1)]
    pub digest: Digest,
    /// The leaf of the record that first proposed this set of cells.
    #[n(2)]
    pub leaf: u64,
    /// The numbers of the holders who currently propose this set of cells. The proposal is dropped once each of these
    /// holders has proposed a different set.
    #[n(3)]
    pub proposers: BTreeSet<u8>,
    /// The numbers of the holders who have approved this proposal.
    #[n(4)]
    pub approvals: BTreeSet<u8>,
    /// Whether this set of cells would replace the latest, still unopened release, rather than be an additional release
    /// ([`State::repaired_release_set`]).
    #[n(5)]
    pub is_repair: bool,
    /// The leaf of the act that orders this further sum, if it needs one.
    #[n(6)]
    pub order: Option<u64>,
}

/// A set of hidden cells that enough holders have approved. They may now publish the sums of their shares.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TotalRelease {
    /// The hidden cells that this release adds up.
    #[n(0)]
    pub set: ReleaseSet,
    /// The digest of `set`.
    #[n(1)]
    pub digest: Digest,
    /// The leaf index of the approval with which this release reached the required number of holders.
    #[n(2)]
    pub leaf: u64,
    /// The numbers of the holders who have approved this release, including any who did so after it reached the
    /// threshold.
    #[n(3)]
    pub approvals: BTreeSet<u8>,
    /// The opened total of the released cells. Empty until enough holders have submitted the sums of their shares.
    #[n(4)]
    pub opened: Option<OpenedTotal>,
    /// The sum of the cells' commitments.
    #[n(5)]
    sharing: ShareCommitments,
    /// Each holder's accepted sum of shares, by holder number.
    #[n(6)]
    sums: BTreeMap<u8, SummedShare>,
    /// The leaf of the act that ordered this further sum, if it needed one.
    #[n(7)]
    pub order: Option<u64>,
}

impl TotalRelease {
    /// Returns whether this holder's sum has been accepted.
    #[must_use]
    pub fn has_sum_of(&self, holder: u8) -> bool {
        self.sums.contains_key(&holder)
    }
}

/// The opened total of a release: the sum of the counts of all its cells.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OpenedTotal {
    /// The leaf index of the record that opened the total by supplying the last required sum of shares.
    #[n(0)]
    pub leaf: u64,
    /// The counts by ballot position.
    #[n(1)]
    pub counts: Vec<u64>,
}

/// The proposals and releases of one constituency.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(super) struct ReleaseHistory {
    #[n(0)]
    pending: Vec<Proposal>,
    #[n(1)]
    releases: Vec<TotalRelease>,
}

impl ReleaseHistory {
    pub(super) fn drop_proposals_using(&mut self, unit: UnitId, proof_leaf: u64) {
        self.pending.retain(|proposal| proposal.set.cell(unit).is_none_or(|cell| cell.proof_leaf != proof_leaf));
    }

    fn add_proposal(&mut self, holder: u8, new: Proposal) {
        for proposal in &mut self.pending {
            proposal.proposers.remove(&holder);
        }
        if let Some(same) = self.pending.iter_mut().find(|proposal| proposal.digest == new.digest) {
            same.proposers.insert(holder);
        } else {
            self.pending.push(new);
        }
        self.pending.retain(|proposal| !proposal.proposers.is_empty());
    }

    /// Records a holder's approval of a proposed release. If the number of approvals reaches the threshold, clears all
    /// pending proposals and returns the approved one.
    fn add_approval(&mut self, holder: u8, digest: Digest, threshold: u8) -> Option<Proposal> {
        let Some(proposal) = self.pending.iter_mut().find(|proposal| proposal.digest == digest) else {
            self.release_mut(digest)?.approvals.insert(holder);
            return None;
        };
        proposal.approvals.insert(holder);
        if proposal.approvals.len() < usize::from(threshold) {
            return None;
        }
        std::mem::take(&mut self.pending).into_iter().find(|proposal| proposal.digest == digest)
    }

    /// Returns the latest release with this digest. A further sum repeats an earlier set if it reinstates a station.
    fn release_mut(&mut self, digest: Digest) -> Option<&mut TotalRelease> {
        self.releases.iter_mut().rfind(|release| release.digest == digest)
    }
}

impl State {
    /// Returns a constituency's proposed releases that still lack approvals, oldest first.
    #[must_use]
    pub fn proposals(&self, constituency: u32) -> &[Proposal] {
        self.total(constituency).map_or(&[], |total| total.pending.as_slice())
    }

    /// Returns a constituency's releases, oldest first.
    #[must_use]
    pub fn total_releases(&self, constituency: u32) -> &[TotalRelease] {
        self.total(constituency).map_or(&[], |total| total.releases.as_slice())
    }

    /// Returns the cells and counts of a constituency's latest release that has been opened.
    #[must_use]
    pub fn opened_total(&self, constituency: u32) -> Option<(&ReleaseSet, &OpenedTotal)> {
        let mut releases = self.total_releases(constituency).iter().rev();
        releases.find_map(|release| Some((&release.set, release.opened.as_ref()?)))
    }

    /// Checks that the Voting seal has been recorded and that every embargo has ended by `time_ms`.
    ///
    /// # Errors
    /// [`Refusal::ReleasePremature`] if either condition does not hold.
    pub fn may_release(&self, time_ms: u64) -> Result<(), Refusal> {
        let is_over = self.seal(Stage::Voting).is_some() && !self.is_embargoed(Scope::Election, time_ms);
        if is_over { Ok(()) } else { Err(Refusal::ReleasePremature) }
    }

    fn total(&self, constituency: u32) -> Option<&ReleaseHistory> {
        Some(&self.totals.remote.as_ref()?.totals.get(&constituency)?.0)
    }

    fn total_mut(&mut self, constituency: u32) -> Option<&mut ReleaseHistory> {
        Some(self.totals.remote.as_mut()?.totals.entry(constituency).or_default().make_mut())
    }

    fn find_release(&self, item: &ReleaseItem) -> Option<&TotalRelease> {
        self.total_releases(item.constituency).iter().rfind(|release| Some(release.digest) == item.set.0)
    }
}

/// The holder that signed a Release record, along with the number of holders needed to open a total.
#[derive(Debug, Clone, Copy)]
struct ReleaseSigner {
    holder: u8,
    threshold: u8,
}

pub(in crate::rules) fn decide(state: &State, body: &Release, context: &Context<'_>) -> Decision {
    let holder = state.check_holder(context.record)?;
    let step = check_shape(state, body)?;
    state.may_release(context.time_ms)?;
    let signer = ReleaseSigner { holder, threshold: state.holders().ok_or(Refusal::HoldersMissing)?.threshold };
    match step {
        ReleaseStep::Propose => decide_proposals(state, &body.items, holder, context.time_ms),
        ReleaseStep::Approve => decide_approvals(state, &body.items, signer),
        ReleaseStep::Sum => decide_sums(state, &body.items, signer),
    }
}

fn check_shape(state: &State, body: &Release) -> Result<ReleaseStep, Denial> {
    let step = body.step.known().ok_or(Denial::field("step"))?;
    let is_ascending = body.items.is_sorted_by(|one, next| one.constituency < next.constituency);
    require(!body.items.is_empty() && is_ascending, "items")?;
    for item in &body.items {
        require(state.definition.constituency(item.constituency).is_some(), "constituency")?;
        require(item.set.0.is_none() == (step == ReleaseStep::Propose), "set")?;
        require(item.sum.is_empty() == (step != ReleaseStep::Sum), "sum")?;
    }
    Ok(step)
}

/// Judges a holder's proposals to release hidden cells.
///
/// The number of proposals must not be limited, because holders make a new proposal whenever the set of cells changes.
/// A single station or the commission could keep changing that set until any limit was exhausted, which would block the
/// total forever.
fn decide_proposals(state: &State, items: &[ReleaseItem], holder: u8, time_ms: u64) -> Decision {
    let legal = state.legal_at(time_ms);
    let mut frozen = Vec::with_capacity(items.len());
    for item in items {
        let (set, order) = state.next_release(item.constituency, &legal)?;
        let digest = set.digest(&state.election_id());
        let is_repeated = |proposal: &Proposal| proposal.digest == digest && proposal.proposers.contains(&holder);
        if state.proposals(item.constituency).iter().any(is_repeated) {
            return Err(Refusal::ReleaseStepRepeated.into());
        }
        let is_repair = state.repaired_release_set(item.constituency).is_some();
        let proposers = BTreeSet::from([holder]);
        frozen.push(Proposal { set, digest, leaf: 0, proposers, approvals: BTreeSet::new(), is_repair, order });
    }
    accept(Vec::new(), move |state, leaf| {
        for proposal in frozen {
            if let Some(total) = state.total_mut(proposal.set.constituency) {
                total.add_proposal(holder, Proposal { leaf, ..proposal });
            }
        }
    })
}

fn decide_approvals(state: &State, items: &[ReleaseItem], signer: ReleaseSigner) -> Decision {
    let mut second_releases = 0;
    let mut repairs = 0;
    for item in items {
        let proposal = state.proposals(item.constituency).iter().find(|proposal| Some(proposal.digest) == item.set.0);
        // Holders work at the same time, so an approval may arrive after the threshold was reached.
        let released = state.find_release(item).map(|release| &release.approvals);
        let approvals = proposal.map(|proposal| &proposal.approvals).or(released).ok_or(Refusal::ReleaseSetUnknown)?;
        if approvals.contains(&signer.holder) {
            return Err(Refusal::ReleaseStepRepeated.into());
        }
        let is_decisive = proposal.is_some() && approvals.len() + 1 == usize::from(signer.threshold);
        let is_repair = proposal.is_some_and(|proposal| proposal.is_repair);
        repairs += u64::from(is_decisive && is_repair);
        second_releases += u64::from(is_decisive && !is_repair && !state.total_releases(item.constituency).is_empty());
    }
    let figures = [(FlagCode::SecondRelease, second_releases), (FlagCode::ReleaseRepaired, repairs)];
    let flags = figures.into_iter().filter(|(_, many)| *many > 0).map(|(code, many)| Flag::with(code, many));
    let approved: Vec<_> = items.iter().filter_map(|item| Some((item.constituency, item.set.0?))).collect();
    accept(flags.collect(), move |state, leaf| {
        for (constituency, digest) in approved {
            approve(state, constituency, digest, signer, leaf);
        }
    })
}

fn approve(state: &mut State, constituency: u32, digest: Digest, signer: ReleaseSigner, leaf: u64) {
    let Some(total) = state.total_mut(constituency) else { return };
    let Some(Proposal { set, approvals, is_repair, order, .. }) =
        total.add_approval(signer.holder, digest, signer.threshold)
    else {
        return;
    };
    let cells = set.cells.iter().filter_map(|cell| state.cell_proof(cell.unit, cell.proof_leaf)?.cell(constituency));
    // Verified cells always add up. If they did not, no sum would match the empty sharing.
    let sharing = ShareCommitments::sum(signer.threshold, cells.map(|cell| &cell.sharing))
        .unwrap_or(ShareCommitments(Vec::new()));
    if let Some(total) = state.total_mut(constituency) {
        if is_repair {
            // The replaced release accepts no more sums, so the ledger never opens both totals.
            total.releases.pop();
        }
        total.releases.push(TotalRelease {
            set,
            digest,
            leaf,
            approvals,
            opened: None,
            sharing,
            sums: BTreeMap::new(),
            order,
        });
    }
}

fn decide_sums(state: &State, items: &[ReleaseItem], signer: ReleaseSigner) -> Decision {
    let mut checked = Vec::with_capacity(items.len());
    for item in items {
        let release = state.find_release(item).ok_or(Refusal::ReleaseSetUnknown)?;
        if release.has_sum_of(signer.holder) {
            return Err(Refusal::ReleaseStepRepeated.into());
        }
        let sum = SummedShare(item.sum.clone());
        let positions = state.positions_of(item.constituency);
        sum.verify(signer.holder, positions, &release.sharing).map_err(|_| Refusal::SumInvalid)?;
        let counts = complete_total(release, &sum, signer)?;
        checked.push((item.constituency, release.digest, sum, counts));
    }
    accept(Vec::new(), move |state, leaf| {
        for (constituency, digest, sum, counts) in checked {
            let Some(total) = state.total_mut(constituency) else { continue };
            let Some(release) = total.release_mut(digest) else { continue };
            release.sums.insert(signer.holder, sum);
            if let Some(counts) = counts {
                release.opened = Some(OpenedTotal { leaf, counts });
                // An opened total needs no repair, and must never be replaced.
                total.pending.retain(|proposal| !proposal.is_repair);
            }
        }
    })
}

/// If `sum` brings the number of holders' sums up to the threshold, opens the release's total and returns its counts.
/// Otherwise returns `None`.
fn complete_total(
    release: &TotalRelease,
    sum: &SummedShare,
    signer: ReleaseSigner,
) -> Result<Option<Vec<u64>>, Refusal> {
    if release.sums.len() + 1 != usize::from(signer.threshold) {
        return Ok(None);
    }
    let earlier = release.sums.iter().map(|(holder, sum)| (*holder, sum));
    let sums: Vec<_> = earlier.chain([(signer.holder, sum)]).collect();
    let (counts, _) = interpolate(&release.sharing, &sums).map_err(|_| Refusal::SumInvalid)?;
    Ok(Some(counts.as_slice().to_vec()))
}
