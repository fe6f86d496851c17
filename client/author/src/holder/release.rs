//! Decides a holder's next step for every constituency: propose a set, approve it, or publish a sum.
//!
//! Every step follows from the audited state and the journal, so an interrupted holder can simply start again.

use super::concerns::{self, Concern};
use super::{Holder, ShareHolderError};
use crate::author::{RecordBuilder, has_open_seat};
use serde::Serialize;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Release, ReleaseItem, ReleaseStep};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::ReleaseSet;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::submission::Submission;

/// The maximum total size of the items in one Release record. The limit leaves room for the record's header.
const ITEMS_BYTES_MAX: usize = 48 << 10;
/// An upper bound on the size of one item in a Release record, not counting its summed share.
const ITEM_OVERHEAD_BYTES: usize = 48;

/// The records that a holder should submit now, and the progress of every total.
#[derive(Debug)]
pub struct Round {
    /// The signed records that the holder should submit now. After submitting them, wait for a checkpoint that covers
    /// them, audit the ledger, and call `next_round` again.
    pub records: Vec<Submission>,
    /// The progress of each constituency's total, in order.
    pub totals: Vec<TotalStatus>,
    /// The units that still owe a protocol, a recount or a proof.
    pub outstanding: Option<Concern>,
}

impl Round {
    /// Whether this holder is done: it has nothing to submit and is not waiting for another holder.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        let is_moving = |total: &TotalStatus| {
            matches!(total.stage, TotalStage::Submitting | TotalStage::AwaitingApprovals | TotalStage::AwaitingSums)
        };
        !self.totals.iter().any(is_moving)
    }

    /// Whether the holders have opened every total that can be opened.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.totals.iter().all(|total| match total.stage {
            TotalStage::Opened | TotalStage::NotDecisive => true,
            TotalStage::NothingHidden | TotalStage::TooSmall => self.outstanding.is_none(),
            _ => false,
        })
    }
}

/// How far the holders have got with opening one constituency's total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TotalStatus {
    /// The constituency's number.
    pub constituency: u32,
    /// How far the holders have progressed towards opening this constituency's total.
    #[serde(flatten)]
    pub stage: TotalStage,
    /// The number of ballots in the most recently opened total, or 0 if no total has been opened.
    pub opened_ballots: u64,
}

/// The progress of opening a constituency's total, as one holder sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "stage", rename_all = "kebab-case")]
pub enum TotalStage {
    /// Voting is not sealed, or the embargo has not ended.
    Premature,
    /// No unit has hidden ballots for this constituency.
    NothingHidden,
    /// The hidden cells that have proofs contain too few ballots: opening their total could reveal individual votes.
    TooSmall,
    /// The operator has not confirmed a [`Concern`].
    Unconfirmed,
    /// This holder has no valid share from these units. The other holders may still open the total.
    SharesMissing {
        /// The units whose shares are missing or invalid.
        units: Vec<UnitId>,
    },
    /// This release of hidden cells would reveal too much when combined with the earlier releases in the holder's
    /// journal.
    JournalConflict,
    /// This holder is about to submit a record that helps to open the total.
    Submitting,
    /// This holder has approved the set of cells to release, and is waiting for enough other holders to approve it.
    AwaitingApprovals,
    /// This holder has published the sum of its shares, and is waiting for enough other holders to publish theirs.
    AwaitingSums,
    /// The total has been opened, and no more cells can be released.
    Opened,
    /// Annulments have left fewer than three stations in the first release, so this holder refuses to open it.
    Narrowed,
    /// An act orders a further sum, but no seat depends on it, so this holder refuses to open it.
    NotDecisive,
}

/// A planned step towards opening a total. The operator must confirm all of the step's warnings before it is taken.
struct PlannedStep {
    step: ReleaseStep,
    set: ReleaseSet,
    concerns: Vec<Concern>,
}

/// The inputs that all constituencies share in one call of `next_round`.
struct RoundContext<'a> {
    state: &'a State,
    legal: Legal,
    now_ms: u64,
    number: u8,
    outstanding: Option<Concern>,
}

impl Holder {
    /// Works out this holder's next step towards opening each constituency's total, and signs the records for those
    /// steps.
    ///
    /// `state` must be audited up to a published checkpoint, and `now_ms` must come from this holder's own clock.
    /// `confirm` is called at most once, with the concerns that the operator has not answered before.
    ///
    /// # Errors
    /// [`ShareHolderError`] if the journal cannot be written or a record cannot be signed. In that case, no sum of
    /// shares is returned.
    pub fn next_round(
        &mut self,
        builder: &RecordBuilder,
        state: &State,
        now_ms: u64,
        confirm: &mut dyn FnMut(&[Concern]) -> bool,
    ) -> Result<Round, ShareHolderError> {
        let constituencies = || state.definition().constituencies().iter().map(|known| known.number);
        // An open total is public whoever summed it, so the limits on releases apply to it too.
        let releases = constituencies().flat_map(|constituency| state.total_releases(constituency));
        self.journal.add(releases.filter(|release| release.opened.is_some()).map(|release| &release.set))?;

        let legal = state.legal_at(now_ms);
        let outstanding = concerns::outstanding(state, &legal);
        let context = RoundContext { state, legal, now_ms, number: self.number(state)?, outstanding };
        let plans: Vec<_> = constituencies().map(|constituency| self.plan(&context, constituency)).collect();
        self.ask(plans.iter().flatten().flat_map(|step| &step.concerns), confirm);

        let mut steps = Vec::new();
        let mut totals = Vec::new();
        for (constituency, plan) in constituencies().zip(plans) {
            let stage = match plan {
                Ok(step) if step.concerns.iter().all(|concern| self.answer(concern) == Some(true)) => {
                    steps.push(step);
                    TotalStage::Submitting
                }
                Ok(_) if awaits_sums(&context, constituency) => TotalStage::AwaitingSums,
                Ok(_) => TotalStage::Unconfirmed,
                Err(stage) => stage,
            };
            let opened_ballots = state.opened_total(constituency).map_or(0, |(set, _)| set.ballots());
            totals.push(TotalStatus { constituency, stage, opened_ballots });
        }
        self.journal.add(steps.iter().filter(|step| step.step == ReleaseStep::Sum).map(|step| &step.set))?;
        Ok(Round { records: self.sign_steps(builder, state, &steps)?, totals, outstanding: context.outstanding })
    }

    /// Returns this holder's next step towards opening one constituency's total, or the reason why there is none.
    fn plan(&self, context: &RoundContext<'_>, constituency: u32) -> Result<PlannedStep, TotalStage> {
        let RoundContext { state, number, .. } = *context;
        state.may_release(context.now_ms).map_err(|_| TotalStage::Premature)?;
        let latest = state.total_releases(constituency).last();
        if let Some(release) = latest.filter(|release| release.opened.is_none() && !release.has_sum_of(number)) {
            let is_approved = release.approvals.contains(&number);
            let step = self.check_step(context, ReleaseStep::Sum, release.set.clone(), release.order, is_approved);
            // A holder that was given an invalid share cannot sum, but can help to repair the release.
            if step.is_ok() || state.repaired_release_set(constituency).is_none() {
                return step;
            }
        }
        let (set, order) = state.next_release(constituency, &context.legal).map_err(|_| match latest {
            Some(release) if release.opened.is_some() => TotalStage::Opened,
            Some(_) => TotalStage::AwaitingSums,
            None if has_hidden_ballots(context, constituency) => TotalStage::TooSmall,
            None => TotalStage::NothingHidden,
        })?;
        // Only a set that this holder has derived from its own audit is ever approved.
        match state.proposals(constituency).iter().find(|proposal| proposal.set == set) {
            Some(proposal) if proposal.approvals.contains(&number) => Err(TotalStage::AwaitingApprovals),
            Some(_) => self.check_step(context, ReleaseStep::Approve, set, order, false),
            None => self.check_step(context, ReleaseStep::Propose, set, order, false),
        }
    }

    /// Checks that this holder has the shares for the cells in `set` and is allowed to sum them. Also lists what the
    /// operator must confirm, unless the holder has already approved the set.
    fn check_step(
        &self,
        context: &RoundContext<'_>,
        step: ReleaseStep,
        set: ReleaseSet,
        order: Option<u64>,
        is_approved: bool,
    ) -> Result<PlannedStep, TotalStage> {
        let RoundContext { state, now_ms, .. } = *context;
        let checked = match order {
            Some(_) if !is_approved && !has_open_seat(state, set.constituency, &context.legal) => {
                return Err(TotalStage::NotDecisive);
            }
            Some(_) => state.check_ordered_against_journal(self.journal.sets(), &set),
            None => state.check_against_journal(self.journal.sets(), &set),
        };
        checked.map_err(|_| TotalStage::JournalConflict)?;
        let is_first = order.is_none() && state.opened_total(set.constituency).is_none();
        if is_first && state.is_narrowed_by_annulments(&set, &context.legal) {
            return Err(TotalStage::Narrowed);
        }
        let units = self.units_without_share(state, &set);
        if !units.is_empty() {
            return Err(TotalStage::SharesMissing { units });
        }
        let mut concerns = Vec::new();
        if !is_approved {
            let in_ledger = state.total_releases(set.constituency).iter().map(|release| &release.set);
            let mut earlier = self.journal.sets().iter().chain(in_ledger);
            let first = earlier.find(|other| other.constituency == set.constituency && **other != set);
            concerns.extend(context.outstanding.clone());
            concerns.extend(concerns::annulments(state, &context.legal, set.constituency, now_ms));
            let second_release = || first.map(|first| concerns::second_release(state, first, &set, now_ms));
            let further_sum = || order.map(|order| concerns::further_sum(state, &set, order));
            concerns.extend(concerns::repair(state, &set).or_else(further_sum).or_else(second_release));
        }
        Ok(PlannedStep { step, set, concerns })
    }

    fn answer(&self, concern: &Concern) -> Option<bool> {
        self.answers.iter().find(|(asked, _)| asked == concern).map(|(_, answer)| *answer)
    }

    /// Asks the operator to confirm any warnings in `concerns` that have not been answered yet.
    fn ask<'c>(&mut self, concerns: impl Iterator<Item = &'c Concern>, confirm: &mut dyn FnMut(&[Concern]) -> bool) {
        let mut new: Vec<Concern> = Vec::new();
        for concern in concerns {
            if self.answer(concern).is_none() && !new.contains(concern) {
                new.push(concern.clone());
            }
        }
        if !new.is_empty() {
            let answer = confirm(&new);
            self.answers.extend(new.into_iter().map(|concern| (concern, answer)));
        }
    }

    /// Groups the planned steps by kind (sum, approve or propose), and signs one Release record for each group. A group
    /// that does not fit into one record is split across several.
    fn sign_steps(
        &self,
        builder: &RecordBuilder,
        state: &State,
        steps: &[PlannedStep],
    ) -> Result<Vec<Submission>, ShareHolderError> {
        let mut records = Vec::new();
        for kind in [ReleaseStep::Sum, ReleaseStep::Approve, ReleaseStep::Propose] {
            let items = steps.iter().filter(|step| step.step == kind).map(|step| self.item(state, step));
            for items in split_to_fit(items.collect::<Result<_, _>>()?) {
                records.push(self.sign(builder, state, Scope::Election, &Release { step: kind.code(), items })?);
            }
        }
        Ok(records)
    }

    fn item(
        &self,
        state: &State,
        PlannedStep { step, set, .. }: &PlannedStep,
    ) -> Result<ReleaseItem, ShareHolderError> {
        Ok(ReleaseItem {
            constituency: set.constituency,
            set: Maybe((*step != ReleaseStep::Propose).then(|| set.digest(&state.election_id()))),
            sum: if *step == ReleaseStep::Sum { self.sum(state, set)?.0 } else { Vec::new() },
        })
    }
}

/// Returns whether this holder has published its sum for the constituency's latest release, and the total is not open
/// yet.
fn awaits_sums(context: &RoundContext<'_>, constituency: u32) -> bool {
    let latest = context.state.total_releases(constituency).last();
    latest.is_some_and(|release| release.opened.is_none() && release.has_sum_of(context.number))
}

fn has_hidden_ballots(context: &RoundContext<'_>, constituency: u32) -> bool {
    let mut counted = context.state.units().keys().filter(|unit| !context.legal.is_annulled(**unit));
    counted.any(|unit| context.state.hidden_cell_in_force(*unit, constituency).is_some())
}

/// Splits items into groups that each fit into a record, keeping their order.
fn split_to_fit(items: Vec<ReleaseItem>) -> Vec<Vec<ReleaseItem>> {
    let mut groups: Vec<Vec<ReleaseItem>> = Vec::new();
    let mut used_bytes = 0;
    for item in items {
        let bytes = item.sum.len() + ITEM_OVERHEAD_BYTES;
        used_bytes += bytes;
        match groups.last_mut().filter(|_| used_bytes <= ITEMS_BYTES_MAX) {
            Some(group) => group.push(item),
            None => {
                groups.push(vec![item]);
                used_bytes = bytes;
            }
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::Digest;
    use tamga_ledger::kinds::Body as _;
    use tamga_ledger::record::RECORD_BYTES_MAX;

    #[test]
    fn the_sums_of_the_largest_election_are_split_into_records_that_fit() {
        let item =
            |constituency| ReleaseItem { constituency, set: Maybe(Some(Digest([1; 32]))), sum: vec![0; 65 * 32] };
        let groups = split_to_fit((1..=512).map(item).collect());
        assert!(groups.iter().flatten().map(|item| item.constituency).eq(1..=512));
        for items in groups {
            assert!(Release { step: ReleaseStep::Sum.code(), items }.to_bytes().len() + 1_000 < RECORD_BYTES_MAX);
        }
    }
}
