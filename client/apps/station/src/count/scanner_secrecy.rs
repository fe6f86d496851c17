//! Decides whether the scanner's counts may leave this machine.
//!
//! If they lack a few of the unit's ballots, subtracting them from the hand count reveals those ballots, and the ledger
//! shows who was admitted last. Nodes refuse such counts, but a node has then seen them. So the station applies the
//! test of `State::withholds_scanner_counts` itself.
//!
//! If they have a few ballots too many, those may be a mobile box's. This machine cannot know how many ballots a box
//! holds, so it assumes a small one unless the members have declared it unused.
//!
//! Counts that stay here must not be forgotten. If they contradict the hand count, a notice says so in their place.

use super::BallotCount;
use crate::storage::{Count, Day, ScannerCount, TrackedRecord};
use std::io;
use tamga_author::paper_protocol::Figures;
use tamga_ledger::kinds::ProtocolNotice;

/// The reason why the scanner's counts are not published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WithheldReason {
    /// The scanner may have missed ballots, and only the hand protocol can show how many.
    UntilHandProtocol,
    /// The scanner may have read a mobile box's ballots, and only the hand protocol can show that.
    MayIncludeBox,
    /// The counts differ from the hand protocol in force by a few ballots, or the nodes have refused them as unsafe.
    WhileProtocolStands,
}

impl BallotCount {
    /// Returns why the scanner's counts stay on this machine, or `None` if they are safe to publish or there are none
    /// left to send.
    pub(crate) fn scanner_withholding(&self) -> Option<WithheldReason> {
        let scanner = self.context.scanner_count();
        scanner.opening.as_ref().filter(|opening| opening.is_pending() && scanner.is_signed())?;
        let day = self.context.day();
        let home = self.context.definition().shown_constituency(self.context.unit().station);
        let scanned_own: u64 = scanner.counts.as_ref()?.get(&home)?.iter().sum();
        let in_force = self.context.hand_ballots_in_force(&day);
        let is_refused = scanner.refused_at == Some(in_force.as_ref().map_or(0, |hand| hand.leaf));
        // A protocol or correction that is still being prepared already tells what the ledger will hold.
        let is_next = |count: &&Count| !count.is_recorded() && (in_force.is_none() || count.corrects.is_some());
        let typed = day.count.iter().filter(is_next).flat_map(typed_figures);
        let boxes = self.context.mobile_boxes().len();
        let small = 1..u64::from(self.context.election().cell_papers_min);
        // With several boxes, a larger surplus may be a shown box plus a small one.
        let may_reveal_box =
            |own: u64| own < scanned_own && (boxes > 1 || (boxes == 1 && small.contains(&(scanned_own - own))));
        let is_typed_unsafe =
            typed.map(|figures| ballots_of(&figures, home)).any(|own| own > scanned_own || may_reveal_box(own));
        let must_wait = match in_force {
            Some(hand) => {
                if is_refused || may_reveal_box(hand.own) || small.contains(&hand.own.saturating_sub(scanned_own)) {
                    return Some(WithheldReason::WhileProtocolStands);
                }
                is_typed_unsafe
            }
            None if boxes > 0 => return Some(WithheldReason::MayIncludeBox),
            None => is_refused || is_typed_unsafe || !day.accounts_for_every_voter(scanned_own, scanner.ballots()?),
        };
        must_wait.then_some(WithheldReason::UntilHandProtocol)
    }

    /// Whether the protocol in force keeps the scanner's counts secret and contradicts them, and the notice of that has
    /// not been released for delivery.
    pub(crate) fn owes_scanner_notice(&self) -> bool {
        let in_force = || self.context.hand_ballots_in_force(&self.context.day());
        self.scanner_withholding() == Some(WithheldReason::WhileProtocolStands)
            && in_force().and_then(|hand| self.find_notice_against(&hand.counts)).is_some()
    }

    /// Releases the notice for delivery if it is [owed](Self::owes_scanner_notice).
    pub(crate) fn release_scanner_notice(&self) -> io::Result<()> {
        if !self.owes_scanner_notice() {
            return Ok(());
        }
        self.store.update_scanner(|scanner| {
            if let Some(notice) = scanner.unused_notice.take() {
                scanner.notice = Some(notice);
            }
        })
    }

    /// Returns the notice that a courier must carry with the signed protocol. This machine may never connect again, so
    /// the notice also stands in for counts that only wait for that protocol.
    pub(crate) fn find_notice_for_courier(&self) -> Option<TrackedRecord> {
        self.scanner_withholding()?;
        self.find_notice_against(&self.signed_count()?.protocol()?.counts)
    }

    /// Returns the unused notice if the scanner's counts contradict these.
    fn find_notice_against(&self, hand: &[u64]) -> Option<TrackedRecord> {
        let ScannerCount { counts, unused_notice, .. } = self.context.scanner_count();
        let home = self.context.definition().shown_constituency(self.context.unit().station);
        let scanned = counts?.remove(&home)?;
        unused_notice.filter(|_| ProtocolNotice::is_needed_for(&scanned, hand))
    }
}

impl Day {
    /// Whether the closing report and every other count of the voters agree that the scanner has all the ballots.
    fn accounts_for_every_voter(&self, scanned_own: u64, scanned: u64) -> bool {
        let is_covered = |admitted| self.voter_figures(admitted, None).are_all_scanned(scanned_own, scanned);
        is_covered(self.admitted()) && self.in_ledger().is_none_or(is_covered)
    }
}

/// Returns each member's figures, with the results of any recheck applied.
fn typed_figures(count: &Count) -> impl Iterator<Item = Figures> {
    count.typed.iter().map(|typed| {
        let mut figures = typed.figures.clone();
        figures.extend(&count.settled);
        figures
    })
}

fn ballots_of(figures: &Figures, constituency: u32) -> u64 {
    let votes = figures.iter().filter(|(field, _)| field.constituency == constituency);
    votes.map(|(_, votes)| u64::from(*votes)).sum()
}
