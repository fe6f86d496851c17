//! [`Desk`]: opens the parts of a station's software, and passes each public method to the part that does the work.

use crate::admission::{Admission, DeskAnswer, ListedVoter};
use crate::context::{DeskError, DeskPlan, ReportOutcome, UnitContext};
use crate::count::BallotCount;
use crate::delivery::Delivery;
use crate::storage::{AdmissionStore, CountStore, Day, DeliveryStore};
use std::path::Path;
use std::sync::Arc;
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::{Figures, Sheet};
use tamga_author::registry::PersonalNumber;
use tamga_device::PendingRecord;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{Code, Form, IdentificationMethod, Station, StationPhase, VoidedBallot};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::Signer;
use tamga_registry::OfflineVoterList;

/// A unit's identification desk, which admits one voter at a time.
pub struct Desk {
    // The getters of these three copies are promised to be `const`, so they cannot read through an `Arc`.
    unit: UnitId,
    station: Station,
    definition: Definition,
    context: Arc<UnitContext>,
    admission: Arc<Admission>,
    counting: Arc<BallotCount>,
    delivery: Delivery,
}

impl std::fmt::Debug for Desk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Desk({:?})", self.unit)
    }
}

impl Desk {
    /// Opens the desk in its folder, resuming from its saved state.
    ///
    /// # Errors
    /// [`DeskError`] if the election has no such unit, or the device's files or the journal cannot be opened.
    pub fn open(folder: &Path, mut plan: DeskPlan) -> Result<Self, DeskError> {
        let attestor = plan.attestor.take();
        let voter_list = plan.pack.take();
        let (context, storage) = UnitContext::open(folder, plan)?;
        let context = Arc::new(context);
        let visits = AdmissionStore::new(Arc::clone(&storage));
        let admission = Arc::new(Admission::new(Arc::clone(&context), visits, attestor, voter_list));
        let counting = Arc::new(BallotCount::new(Arc::clone(&context), CountStore::new(Arc::clone(&storage))));
        let scans = DeliveryStore::new(storage);
        let delivery = Delivery::new(Arc::clone(&context), Arc::clone(&admission), Arc::clone(&counting), scans);
        let station = context.station().clone();
        let definition = context.definition().clone();
        Ok(Self { unit: context.unit(), station, definition, context, admission, counting, delivery })
    }

    /// Makes this the desk with the given number in its room. A desk is number 1 unless this is called.
    ///
    /// # Errors
    /// [`DeskError::UnknownDesk`] if the election's definition gives the unit fewer desks.
    pub fn with_number(self, number: u32) -> Result<Self, DeskError> {
        self.context.set_number(number).map(|()| self)
    }

    pub(crate) fn context(&self) -> &UnitContext {
        &self.context
    }

    pub(crate) fn admission(&self) -> &Admission {
        &self.admission
    }

    pub(crate) fn counting(&self) -> &BallotCount {
        &self.counting
    }

    pub(crate) fn delivery(&self) -> &Delivery {
        &self.delivery
    }
}

/// The unit and its day.
impl Desk {
    /// Returns the desk's unit.
    #[must_use]
    pub const fn unit(&self) -> UnitId {
        self.unit
    }

    /// Returns the unit's station, as the election defines it.
    #[must_use]
    pub const fn station(&self) -> &Station {
        &self.station
    }

    /// Returns the election's definition.
    #[must_use]
    pub const fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Returns when voting ends here, including any extension by a legal act, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn closes_ms(&self) -> u64 {
        self.context.closes_ms()
    }

    /// Whether a closed unit can reopen. That must happen before counting begins and before the closing time,
    /// including any extension by a legal act.
    #[must_use]
    pub(crate) fn can_reopen(&self) -> bool {
        self.context.can_reopen()
    }

    /// Returns a copy of the station journal's content.
    #[must_use]
    pub fn day(&self) -> Day {
        self.context.day()
    }

    /// Returns the records that have no receipt yet.
    #[must_use]
    pub fn waiting(&self) -> Vec<PendingRecord> {
        self.context.waiting()
    }

    /// Returns the time by the desk's clock, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.context.now_ms()
    }

    /// If this machine's clock is wrong, returns an estimate of the current time on the nodes' clocks. Otherwise
    /// returns `None`.
    #[must_use]
    pub(crate) fn right_time_ms(&self) -> Option<u64> {
        self.context.right_time_ms()
    }

    /// Reads this unit's records from the ledger and updates the station journal. The records are verified, but the
    /// node's count of admitted voters is taken on trust.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the station is offline.
    pub async fn catch_up(&self) -> Result<(), DeskError> {
        self.context.catch_up().await
    }

    /// Corrects the number of voters admitted in this unit so far. `counted` is
    /// `[own constituency, other constituencies]`. Members use this on a replacement machine.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the station journal cannot be written.
    pub(crate) fn correct_admitted(&self, counted: [u32; 2]) -> Result<(), DeskError> {
        self.context.correct_admitted(counted)
    }

    /// Returns whether the ledger has been read since the program started.
    #[must_use]
    pub(crate) fn knows_the_ledger(&self) -> bool {
        self.context.knows_the_ledger()
    }

    /// Whether the unit was set up with a ballot scanner.
    #[must_use]
    pub fn has_scanner(&self) -> bool {
        self.context.has_scanner()
    }

    /// Whether the members can still report that the unit's scanner has failed.
    #[must_use]
    pub(crate) fn can_report_scanner_failure(&self) -> bool {
        self.context.can_report_scanner_failure()
    }

    /// Returns the station's mobile boxes that this desk's members can still declare unused.
    #[must_use]
    pub fn mobile_boxes(&self) -> Vec<UnitId> {
        self.context.mobile_boxes()
    }

    /// Signs and sends the members' statement that the scanner has failed and will produce no more ballot batches.
    ///
    /// # Errors
    /// Same as [`report`](Self::report).
    pub async fn report_scanner_failure(&self, members: &[&dyn Signer]) -> Result<ReportOutcome, DeskError> {
        self.context.report_scanner_failure(members).await
    }

    /// Signs and sends the members' statement that a mobile box was never used. Without this statement, the results
    /// must assume that the box may hold uncounted ballots.
    ///
    /// # Errors
    /// Same as [`report`](Self::report).
    pub(crate) async fn report_unused_box(
        &self,
        members: &[&dyn Signer],
        unit: UnitId,
    ) -> Result<ReportOutcome, DeskError> {
        self.context.report_unused_box(members, unit).await
    }
}

/// Admitting voters.
impl Desk {
    /// Returns the number of voters on the offline voter list, or `None` if the desk has no such list.
    #[must_use]
    pub fn listed(&self) -> Option<usize> {
        self.admission.listed()
    }

    /// Replaces the offline voter list, for example with one that was downloaded after the program started. The caller
    /// must have checked who signed it.
    pub fn set_voter_list(&self, list: OfflineVoterList) {
        self.admission.set_voter_list(list)
    }

    /// Returns the station's own voters sorted by name, with their admission times. Empty unless the offline voter list
    /// has names.
    #[must_use]
    pub fn list(&self) -> Vec<ListedVoter> {
        self.admission.list()
    }

    /// Records that the most recently admitted voter has received their ballot.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub async fn ballot_given(&self) -> Result<(), DeskError> {
        self.admission.ballot_given().await
    }

    /// Records that the most recently admitted voter has not received their ballot and is still due one, even if the
    /// desk had assumed otherwise.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub async fn keep_ballot(&self) -> Result<(), DeskError> {
        self.admission.keep_ballot().await
    }

    /// Returns whether [`keep_ballot`](Self::keep_ballot) can be called now. This requires that the desk has told the
    /// clerk to hand out a ballot, and that no other voter has arrived since then.
    #[must_use]
    pub(crate) fn can_keep_ballot(&self) -> bool {
        self.admission.can_keep_ballot()
    }

    /// Records the members' statement that a ballot was in fact handed out, although the desk still lists it as waiting
    /// to be issued. After a power cut, only the members know whether the voter received the ballot.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub(crate) fn mark_ballot_given(&self, identification: &RecordId) -> Result<(), DeskError> {
        self.admission.mark_ballot_given(identification)
    }

    /// Signs and sends the members' statement that an admitted voter left without a ballot.
    ///
    /// Without this statement, the unit's figures do not add up and its protocol cannot be signed. Members should sign
    /// the statement just before closing, because the figures would also fail to add up if the voter came back for the
    /// ballot afterwards.
    ///
    /// # Errors
    /// Same as [`report`](Self::report).
    pub async fn left_without_ballot(
        &self,
        members: &[&dyn Signer],
        identification: &RecordId,
        ballot: VoidedBallot,
    ) -> Result<ReportOutcome, DeskError> {
        self.admission.left_without_ballot(members, identification, ballot).await
    }

    /// Identifies a voter and returns which ballot they should get, if any. The previous voter is assumed to have
    /// received their ballot, unless [`keep_ballot`](Self::keep_ballot) has been called since they were identified.
    pub async fn identify(&self, number: &PersonalNumber, method: Code<IdentificationMethod>) -> DeskAnswer {
        self.admission.identify(number, method).await
    }

    /// Signs a report with the members' keys and sends it. The first member is its author.
    ///
    /// # Errors
    /// [`DeskError`] if the report cannot be drafted, signed or saved.
    pub async fn report(&self, members: &[&dyn Signer], phase: &StationPhase) -> Result<ReportOutcome, DeskError> {
        self.admission.report(members, phase).await
    }
}

/// The count.
impl Desk {
    /// Returns the newest version of each of the election's forms.
    #[must_use]
    pub fn forms(&self) -> Vec<&Form> {
        self.counting.forms()
    }

    /// Returns the layout of the unit's protocol, or `None` if the election defines no form.
    ///
    /// If members have started entering figures, the form that they started with is used. Otherwise `form` gives the
    /// code of the form to use. The layout covers every constituency whose ballots were handed out, plus the
    /// constituencies in `also`.
    #[must_use]
    pub fn sheet(&self, form: Option<&str>, also: &[u32]) -> Option<Sheet<'_>> {
        self.counting.sheet(form, also)
    }

    /// Returns the protocol figures that the desk already knows, so that members do not have to enter them.
    #[must_use]
    pub fn known_figures(&self, sheet: &Sheet<'_>) -> Figures {
        self.counting.known_figures(sheet, self.listed())
    }

    /// Stores one member's figures and returns whether they were accepted. Only two sets of figures are accepted, and
    /// they must come from different members.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn type_in(&self, sheet: &Sheet<'_>, by: &str, figures: Figures) -> Result<bool, DeskError> {
        self.counting.type_in(sheet, by, figures)
    }

    /// Stores the figures that members have rechecked against the paper protocol. Has no effect once the protocol has
    /// been drafted for signing.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn resolve_figures(&self, figures: Figures) -> Result<(), DeskError> {
        self.counting.resolve_figures(figures)
    }

    /// Discards the entered figures. Does nothing once the protocol is fully signed, unless the ledger has rejected it.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn type_again(&self) -> Result<(), DeskError> {
        self.counting.type_again()
    }

    /// Discards the draft so that other signers can be chosen, for example when a member has gone home or the ledger
    /// rejects a key. The figures are kept. Has no effect if the protocol is fully signed and the ledger has not
    /// rejected it.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub(crate) fn choose_signers(&self) -> Result<(), DeskError> {
        self.counting.choose_signers()
    }

    /// Starts correcting the signed protocol. `explanation` is a reason code from 1 to 7
    /// (docs/guides/election-day.md).
    ///
    /// # Errors
    /// [`DeskError::Book`] if the station's files cannot be written.
    pub fn correct(&self, explanation: u32) -> Result<(), DeskError> {
        self.counting.correct(explanation)
    }

    /// Abandons a correction that is not fully signed or that the ledger rejected. The earlier protocol stays in force
    /// and can be printed again.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the station's files cannot be written.
    pub fn keep_protocol(&self) -> Result<(), DeskError> {
        self.counting.keep_protocol()
    }

    /// Signs and sends new cell proofs for the signed protocol. If some hidden cells lack a valid proof, only those
    /// cells are proven. Otherwise all hidden cells are proven again. A holder that received an invalid share may ask
    /// for such a repeat.
    ///
    /// Does nothing while earlier proofs are pending, because the ledger accepts only a few proofs per cell.
    ///
    /// # Errors
    /// [`DeskError::HoldersUnknown`] if this machine has not read the holders yet.
    pub async fn prove_again(&self, members: &[&dyn Signer]) -> Result<(), DeskError> {
        self.counting.prove_again(members).await
    }

    /// Enters the scanner's counts and signs them in one step, unless that has been done. The automatic stations of a
    /// practice election use this.
    pub async fn report_scanner_counts(
        &self,
        members: &[&dyn Signer],
        counts: CountsByConstituency,
    ) -> Result<(), DeskError> {
        self.counting.report_scanner_counts(members, counts).await
    }

    /// Returns the scanner's final counts, once they have been entered. Constituencies without ballots are omitted.
    #[must_use]
    pub fn scanner_counts(&self) -> Option<CountsByConstituency> {
        self.context.scanner_count().counts
    }

    /// Drafts the protocol record for these members to sign. The first signer is its author.
    ///
    /// The proofs of its hidden counts are drafted with it.
    ///
    /// # Errors
    /// [`DeskError::Author`] if a hard relation is violated.
    pub fn draft_protocol(&self, signers: &[PublicKey], seals: Vec<String>) -> Result<(), DeskError> {
        self.counting.draft_protocol(signers, seals)
    }

    /// If the nodes rejected the last signed protocol, returns the reason in English. The members must then sign the
    /// protocol again.
    #[must_use]
    pub(crate) fn protocol_refusal(&self) -> Option<String> {
        self.counting.protocol_refusal()
    }

    /// Adds one member's signature to the draft protocol, its notice and its cell proofs. `shown` is the id of the
    /// draft that the member reviewed. Does nothing if the draft has since changed.
    ///
    /// Once all members have signed and the embargo has ended, the protocol is sent. Returns `None` if it was not sent.
    ///
    /// # Errors
    /// [`DeskError::Author`] if the signer is not one of the record's signers.
    pub async fn sign_protocol(
        &self,
        shown: &RecordId,
        signer: &dyn Signer,
    ) -> Result<Option<ReportOutcome>, DeskError> {
        self.counting.sign_protocol(shown, signer).await
    }

    /// Returns the earliest time at which a signed protocol may be sent, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn protocol_due_ms(&self) -> u64 {
        self.counting.protocol_due_ms()
    }
}

/// Delivery.
impl Desk {
    /// Makes one attempt to deliver the stored records, and applies their verdicts to the journal.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the nodes cannot be reached.
    pub async fn deliver(&self) -> Result<(), DeskError> {
        self.delivery.deliver().await
    }

    /// Keeps delivering records to the nodes until the program exits. Also periodically reads the legal acts and the
    /// unit's reports from other machines, and checks the connection while the desk works offline.
    pub async fn keep_delivering(&self) {
        self.delivery.keep_delivering().await
    }

    /// Returns the number of records that no node has accepted yet. This includes cell proofs and scanner counts that
    /// are waiting to be sent. It also includes the signed protocol, if the protocol was rejected or is being held back
    /// by the embargo.
    #[must_use]
    pub fn not_sent(&self) -> usize {
        self.delivery.not_sent()
    }

    /// Returns whether the unit's day is over and nothing depends on this machine any more.
    #[must_use]
    pub(crate) fn can_switch_off(&self) -> bool {
        self.delivery.can_switch_off()
    }

    /// Returns the encrypted courier file.
    ///
    /// # Errors
    /// [`DeskError`] if a stored record cannot be read, or the file would be too large.
    pub fn write_courier_file(&self) -> Result<Vec<u8>, DeskError> {
        self.delivery.write_courier_file()
    }
}
