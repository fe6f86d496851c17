//! Alarms for ongoing conditions: stalled publishing, a lagging source, an organisation that does not cosign, and clock
//! skew.

use super::{AlarmKind, Event, Monitor, SourceView};
use tamga_ledger::note::{UnverifiedCheckpoint, VerifiedCheckpoint};

/// The longest allowed delay between a checkpoint's last entry and its first cosignature, as a multiple of the allowed
/// clock skew.
///
/// Some delay is normal, because sequencing, creating the checkpoint and cosigning all take time. Cosigners already
/// refuse to sign once the delay reaches the allowed skew.
const LATE_FACTOR: u64 = 2;

impl Monitor {
    /// Raises an alarm for each source that has lagged behind the others for too long.
    pub(super) fn check_lag(&mut self, views: &[SourceView], now_ms: u64, events: &mut Vec<Event>) {
        let newest = self.size();
        for view in views {
            let Some(size) = view.size else { continue };
            // A mirror is always slightly behind the nodes. It only lags if it has not reached the size they had a
            // while ago.
            let due = self.timers.due.entry(view.name.clone()).or_insert(newest);
            if size >= *due {
                *due = newest;
                self.timers.measure(AlarmKind::Behind, &view.name, false, now_ms);
            }
            let held_ms = self.timers.measure(AlarmKind::Behind, &view.name, size < newest, now_ms);
            let long = held_ms.is_some_and(|held_ms| held_ms >= self.options.behind_ms);
            let text = long.then(|| format!("{} shows {size} entries, others {newest}", view.name));
            self.set(AlarmKind::Behind, &view.name, text, now_ms, events);
        }
    }

    /// Returns whether a checkpoint satisfies the operator's own policy, or `None` if there is no such policy.
    pub(super) fn satisfies_own_policy(&self, checkpoint: &VerifiedCheckpoint) -> Option<bool> {
        let policy = self.options.policy.as_ref()?;
        let note = UnverifiedCheckpoint::from_note(checkpoint.note().clone());
        let standing = note.and_then(|note| note.standing(policy, self.trust.origin()));
        Some(standing.is_ok_and(|standing| standing.evaluation.satisfied))
    }

    /// Checks the newest checkpoint for stalled publishing, missing cosigners and cosignatures dated in the future.
    pub(super) fn check_newest(&mut self, newest: &VerifiedCheckpoint, now_ms: u64, events: &mut Vec<Event>) {
        let still_ms = now_ms.saturating_sub(self.timers.newest_seen_ms);
        let stalled = still_ms >= self.options.stall_ms;
        let text = stalled.then(|| {
            format!(
                "nothing was published for {} s: nothing was submitted, or publishing has stopped",
                still_ms / 1_000
            )
        });
        self.set(AlarmKind::Stall, "the ledger", text, now_ms, events);

        let organisations: Vec<String> =
            self.trust.policy().organisations().iter().map(|one| one.name.to_string()).collect();
        for organisation in organisations {
            let missing = !newest.organisations().iter().any(|name| name.as_str() == organisation);
            let held_ms = self.timers.measure(AlarmKind::MissingCosigner, &organisation, missing, now_ms);
            let long = held_ms.is_some_and(|held_ms| held_ms >= self.options.missing_ms);
            let text = long.then(|| format!("{organisation} does not cosign what is published"));
            self.set(AlarmKind::MissingCosigner, &organisation, text, now_ms, events);
        }
        if let Some(is_satisfied) = self.satisfies_own_policy(newest) {
            let about = "your own policy";
            let held_ms = self.timers.measure(AlarmKind::MissingCosigner, about, !is_satisfied, now_ms);
            let long = held_ms.is_some_and(|held_ms| held_ms >= self.options.missing_ms);
            let text = long.then(|| "what is published does not satisfy the policy you gave".to_owned());
            self.set(AlarmKind::MissingCosigner, about, text, now_ms, events);
        }
        let limit_ms = now_ms.saturating_add(self.options.skew_ms);
        let ahead: Vec<String> = newest
            .cosignatures()
            .iter()
            .filter(|one| one.time_s.saturating_mul(1_000) > limit_ms)
            .map(|one| one.cosigner.to_string())
            .collect();
        let text = (!ahead.is_empty())
            .then(|| format!("{} cosigned in the future: compare the clocks, this one too", ahead.join(", ")));
        self.set(AlarmKind::StaleTime, "cosigners", text, now_ms, events);
    }

    /// Raises an alarm if the time of a checkpoint's last entry is too far from the time of its first cosignature.
    pub(super) fn check_timestamps(
        &mut self,
        newest: &VerifiedCheckpoint,
        last_ms: Option<u64>,
        now_ms: u64,
        events: &mut Vec<Event>,
    ) {
        let Some(last_ms) = last_ms else { return };
        let first_ms = newest.cosignatures().iter().map(|one| one.time_s.saturating_mul(1_000)).min();
        let Some(first_ms) = first_ms else { return };
        let skew_ms = self.options.skew_ms;
        let text = if last_ms > first_ms.saturating_add(skew_ms) {
            Some("the last entry's time lies behind its first cosignature: time was set forward")
        } else if first_ms > last_ms.saturating_add(skew_ms.saturating_mul(LATE_FACTOR)) {
            Some(
                "the last entry's time lies far before its first cosignature: time was set back, or cosigning was late",
            )
        } else {
            None
        };
        self.set(AlarmKind::StaleTime, "sequenced time", text.map(str::to_owned), now_ms, events);
    }
}
