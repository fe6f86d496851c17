//! Files batches while the inbox is served.
//!
//! Someone who watches the network sees when each phone uploads. So batches leave at fixed times on the clock, and a
//! small one waits for more copies. The order within a batch is that of the stations.

use super::filing::file_batch;
use super::report::{FilingReport, REPORT_FILE, in_all_languages};
use super::session::{Connection, wait_for_lock};
use super::{FilingError, ledger_file};
use crate::{FilingPanel, Inbox};
use maud::{Html, html};
use std::sync::Arc;
use std::time::Duration;
use tamga_words::Language;

/// The size below which a batch is postponed.
const BATCH_RECORDS_MIN: usize = 10;
/// How often in a row a batch is postponed, before it leaves whatever its size.
const POSTPONEMENTS_MAX: u32 = 3;
const TICK: Duration = Duration::from_secs(1);

/// Starts a thread that files the inbox's copies until the process ends, from the moment the inbox is connected.
/// Returns the coordinator's view of it.
#[must_use]
pub fn keep_filing(inbox: &Inbox) -> Arc<dyn FilingPanel> {
    let own = inbox.clone();
    std::thread::spawn(move || {
        let mut schedule = BatchSchedule::default();
        loop {
            if let Ok(connection) = Connection::read(&own)
                && let Some(records_min) = schedule.poll(own.platform().clock.now_ms(), connection.batch_seconds)
            {
                match file_batch(&own, records_min, &|_, _| ()) {
                    Ok(report) => schedule.finish(report.waiting),
                    // If the disk fails, the failure cannot be recorded either.
                    Err(error) => drop(record_failure(&own, &error)),
                }
            }
            std::thread::sleep(TICK);
        }
    });
    Arc::new(FilingStatus(inbox.clone()))
}

/// Decides when a batch leaves.
#[derive(Default)]
struct BatchSchedule {
    /// The number of the interval in which the last pass ran.
    interval: Option<u64>,
    postponements: u32,
}

impl BatchSchedule {
    /// Returns the smallest batch to file, if a pass is due.
    fn poll(&mut self, now_ms: u64, batch_seconds: u64) -> Option<usize> {
        let interval = now_ms / 1_000 / batch_seconds.max(1);
        let is_due = self.interval.replace(interval) != Some(interval);
        is_due.then_some(if self.postponements < POSTPONEMENTS_MAX { BATCH_RECORDS_MIN } else { 1 })
    }

    const fn finish(&mut self, waiting: usize) {
        self.postponements = if waiting == 0 { 0 } else { self.postponements.saturating_add(1) };
    }
}

fn record_failure(inbox: &Inbox, error: &FilingError) -> Result<(), FilingError> {
    let _lock = wait_for_lock(inbox)?;
    // The next pass rebuilds a damaged report.
    let mut report: FilingReport = ledger_file(inbox, REPORT_FILE).read_json().ok().flatten().unwrap_or_default();
    report.failure = Some(in_all_languages(|language| language.translate_error(error)));
    Ok(ledger_file(inbox, REPORT_FILE).write_derived_json(&report)?)
}

/// Returns whether a served inbox's last pass has failed.
pub(crate) fn has_filing_failed(inbox: &Inbox) -> bool {
    ledger_file(inbox, REPORT_FILE)
        .read_json::<FilingReport>()
        .ok()
        .flatten()
        .is_some_and(|last| last.failure.is_some())
}

struct FilingStatus(Inbox);

impl FilingPanel for FilingStatus {
    fn render(&self, language: Language) -> Html {
        match Connection::read(&self.0).and_then(|_| Ok(ledger_file(&self.0, REPORT_FILE).read_json::<FilingReport>()?))
        {
            Ok(report) => report.unwrap_or_default().render(self.0.election().definition(), language),
            Err(FilingError::NotConnected) => html! {
                p { (language.say("The inbox is not connected to a ledger, so no copy leaves it.")) }
            },
            Err(error) => html! { p { (language.translate_error(&error)) } },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_leave_at_fixed_times_and_a_small_one_is_postponed_three_times() {
        let mut schedule = BatchSchedule::default();
        let mut passes = Vec::new();
        for second in 70..400 {
            if let Some(records_min) = schedule.poll(second * 1_000, 60) {
                passes.push((second, records_min));
                // One copy is confirmed after 130 seconds.
                schedule.finish(usize::from(second > 130 && records_min > 1));
            }
        }
        assert_eq!(passes, [(70, 10), (120, 10), (180, 10), (240, 10), (300, 10), (360, 1)]);
    }
}
