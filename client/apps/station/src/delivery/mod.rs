//! Delivers what the desk and the count have stored, in the background, and says when nothing is left (`checklist`).
//! Without a connection, it packs the same records into a file (`courier`). It also keeps and uploads the scan of the
//! signed protocol (`scans`).

mod checklist;
mod courier;
mod scans;

pub(crate) use checklist::{EveningTask, Obstacle};

use crate::admission::Admission;
use crate::context::{DeskError, LedgerPoll, RECEIPT_WITHIN, UnitContext};
use crate::count::{BallotCount, WithheldReason};
use crate::storage::DeliveryStore;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_device::{DeliveredRecord, DeliveryStage};
use tamga_ledger::verdict::{FlagCode, Refusal};
use tokio::time::sleep;

/// The interval between attempts to deliver stored records.
pub const DELIVER_EVERY: Duration = Duration::from_secs(3);
/// How often the desk checks the ledger for reports about this unit that were submitted from another machine. A node
/// closes a connection that has been idle for a minute, and the next voter would have to wait for a new one.
const READ_EVERY: Duration = Duration::from_secs(52);
/// How often a desk that works offline checks whether the nodes and the registry answer again.
const CHECK_CONNECTION_EVERY: Duration = Duration::from_secs(5);

/// The part of a desk that gets everything to the ledger. It owns the scans, and the state of their upload.
pub(crate) struct Delivery {
    context: Arc<UnitContext>,
    admission: Arc<Admission>,
    counting: Arc<BallotCount>,
    store: DeliveryStore,
}

impl Delivery {
    pub(crate) const fn new(
        context: Arc<UnitContext>,
        admission: Arc<Admission>,
        counting: Arc<BallotCount>,
        store: DeliveryStore,
    ) -> Self {
        Self { context, admission, counting, store }
    }

    pub(crate) async fn deliver(&self) -> Result<(), DeskError> {
        // If the disk still fails, the records that it already has must be sent all the same.
        let _ = self.context.device().resume_after_failure();
        self.admission.hand_out_if_idle();
        if self.must_wait_for_first_desk().await? || !self.context.send_first_reports().await? {
            return Ok(());
        }
        self.send_tracked_records().await?;
        self.counting.send_count().await?;
        self.counting.promote_corrected_part()?;
        self.admission.refile_pending()?;
        self.admission.resend_unanswered().await?;
        let mut failed = None;
        let on_delivered = |delivered: &DeliveredRecord| {
            if let Err(error) = self.apply_receipt(delivered) {
                failed.get_or_insert(error);
            }
        };
        self.context.device().deliver(RECEIPT_WITHIN, on_delivered).await?;
        self.deliver_scans().await?;
        if self.context.is_protocol_unchecked() {
            self.context.catch_up().await?;
        }
        failed.map_or(Ok(()), Err)
    }

    /// Applies the final verdict on a record that is about to leave the spool.
    fn apply_receipt(&self, DeliveredRecord { judged, receipt }: &DeliveredRecord) -> Result<(), DeskError> {
        self.context.observe_node_time(&receipt.receipt);
        let record = receipt.receipt.record_id();
        let is_late = judged.verdict.flags().iter().any(|flag| flag.code == FlagCode::AfterVotingSeal.number());
        if is_late && self.context.journal().day().visits.values().any(|visit| visit.records.contains(&record)) {
            self.store.note_late_admission()?;
        }
        let refiled = self.admission.refile_if_rejected(&record, judged);
        self.context.apply_final_verdict(&record, judged)?;
        refiled
    }

    pub(crate) async fn keep_delivering(&self) {
        tokio::join!(self.keep_exchanging(), self.keep_checking_connection());
    }

    async fn keep_exchanging(&self) {
        let mut read: Option<Instant> = None;
        let mut poll = LedgerPoll::default();
        loop {
            // Errors are ignored: while offline, the page shows what is waiting. A record that gets no receipt must not
            // stop the desk from reading.
            let _ = self.deliver().await;
            let due = read.is_none_or(|read| read.elapsed() > READ_EVERY);
            // The voters are only counted while no record is in flight, and a restored desk must learn their number.
            let is_counted = || self.context.waiting().is_empty() || !self.admission.has_forgotten_voters();
            if due && poll.check(&self.context, self.admission.has_forgotten_voters()).await.is_ok() && is_counted() {
                read = Some(Instant::now());
            }
            sleep(DELIVER_EVERY).await;
        }
    }

    async fn keep_checking_connection(&self) {
        loop {
            self.admission.check_connection().await;
            sleep(CHECK_CONNECTION_EVERY).await;
        }
    }

    pub(crate) fn not_sent(&self) -> usize {
        let protocol = usize::from(self.counting.has_unsent_protocol() || self.counting.protocol_refusal().is_some());
        self.context.device().not_sent() + protocol + self.counting.proofs_not_sent() + self.tracked_not_sent()
    }

    /// Queues each tracked record that is due but not queued yet, and withdraws any that the nodes have refused.
    async fn send_tracked_records(&self) -> Result<(), DeskError> {
        self.counting.release_scanner_notice()?;
        let annex = self.context.annex().content().clone();
        let held_back =
            annex.scanner.opening.as_ref().filter(|_| !self.counting.may_open_scanner_count()).map(|held| held.id);
        let pending: Vec<_> = annex.records().filter(|one| one.is_pending()).collect();
        for record in pending {
            let is_held_back = Some(record.id) == held_back;
            let queued = self.context.device().stages().into_iter().find(|waiting| waiting.record == record.id);
            match queued.map(|waiting| waiting.stage) {
                None if !is_held_back => self.context.send_tracked(record).await?,
                // The counts were queued while the connection was down, and the hand count has since shown a gap.
                Some(DeliveryStage::NotSent) if is_held_back && self.counting.scanner_withholding().is_some() => {
                    self.context.device().withdraw(&record.id)?;
                }
                Some(DeliveryStage::Refused { code, text }) => {
                    self.context.device().withdraw(&record.id)?;
                    let is_withheld =
                        code == Refusal::SmallCell.slug() && self.context.withhold_refused_opening(&record.id)?;
                    if code != Refusal::Embargo.slug() && !is_withheld {
                        self.context.reject_tracked(&record.id, text)?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Counts the records in the annex (extra state stored next to the station journal) that have no verdict and are
    /// not queued for delivery. Scanner counts that will not be published are not counted.
    fn tracked_not_sent(&self) -> usize {
        let queued = self.context.device().waiting();
        let is_withheld = self.counting.scanner_withholding() == Some(WithheldReason::WhileProtocolStands);
        let owed = usize::from(self.counting.owes_scanner_notice());
        let annex = self.context.annex();
        let unsent = annex.content().records().filter(|record| record.is_pending() && !queued.contains(&record.id));
        owed + unsent.filter(|record| !(is_withheld && annex.content().scanner.is_opening(&record.id))).count()
    }

    /// Whether a further desk's offline identifications must wait for desk 1's "Work offline" report. The ledger would
    /// flag them if they overtook it.
    async fn must_wait_for_first_desk(&self) -> Result<bool, DeskError> {
        if !self.context.is_further() || !self.context.room().is_offline || self.context.device().not_sent() == 0 {
            return Ok(false);
        }
        self.context.catch_up().await?;
        let journal = self.context.journal();
        Ok(!journal.day().is_declared_offline() && !journal.day().is_closed())
    }
}
