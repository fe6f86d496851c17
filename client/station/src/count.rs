//! Takes the hand count into the ledger: it is entered twice, reconciled, signed by each member in turn, and sent.
//!
//! ```text
//! first member types ─► second member types ─► differences are resolved ─► draft ─► signatures ─► device
//! ```
//!
//! Each step is saved in the station journal before it is shown, so a power cut loses at most the page being typed. A
//! signed protocol is held here until the embargo has ended, because the ledger permanently refuses counts that arrive
//! earlier.
//!
//! | module | purpose |
//! |---|---|
//! | `ballot_checks` | compares the counted ballots with those handed out |
//! | `signing` | drafts, signs and sends the protocol |
//! | `attachments` | the records that accompany it under rules version 4: its notice and its proofs |
//! | `proofs` | drafts and sends those records |
//! | `secrets` | the seed and, up to rules version 3, the part |

mod attachments;
mod ballot_checks;
mod proofs;
mod secrets;
mod signing;

pub use attachments::ProofStatus;
pub(crate) use ballot_checks::BallotRemark;

use super::desk::Desk;
use super::error::DeskError;
use super::journal::Day;
use super::known_lines::{LineQuantity, line_quantity};
use super::sheet::{Field, Figures, Sheet};
use attachments::Attachment;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use tamga_author::author::{Draft, Share};
use tamga_ledger::ids::{KeyId, PublicKey, RecordId, Signature};
use tamga_ledger::kinds::{Body as _, Form, FormLine, Protocol};
use tamga_ledger::submission::Submission;

/// The protocol's figures as one member entered them.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct MemberFigures {
    /// The name of the member who entered the figures.
    #[n(0)]
    pub by: String,
    /// The figures that the member entered.
    #[n(1)]
    pub figures: Figures,
}

/// The hand protocol that the members are currently preparing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Count {
    /// The code of the protocol form that is being filled in.
    #[n(0)]
    pub form: String,
    /// The sets of figures entered so far. Two members each enter one set, independently.
    #[n(1)]
    pub typed: Vec<MemberFigures>,
    /// The figures that the members entered after rechecking the paper protocol. They override the figures typed
    /// earlier.
    #[n(2)]
    pub settled: Figures,
    /// The encoded draft that members sign. Empty until it has been drafted.
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    draft: Vec<u8>,
    #[n(4)]
    shares: Vec<MemberSignature>,
    /// The protocol's leaf in the ledger, once it is known.
    #[n(5)]
    pub leaf: Option<u64>,
    /// The ledger's rejection code for the protocol, or 0 if it was not rejected.
    #[n(6)]
    pub refusal: u16,
    /// The protocol that this one replaces.
    #[n(7)]
    pub corrects: Option<RecordId>,
    /// The reason code for the correction, or 0 for the original protocol.
    #[n(8)]
    pub explanation: u32,
    /// The seal numbers on the packed ballots, as last entered. They are kept when a draft is discarded.
    #[n(9)]
    pub seals: Option<Vec<String>>,
    /// The protocol notice and cell proofs, oldest first. If this protocol corrects earlier ones, their accepted cell
    /// proofs are included too.
    #[n(10)]
    attachments: Option<Vec<Attachment>>,
    /// When the last signature was added, in milliseconds since the Unix epoch.
    #[n(11)]
    pub(crate) signed_ms: Option<u64>,
}

/// One member's signature over a draft, as the journal stores it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct MemberSignature {
    #[n(0)]
    key: PublicKey,
    #[n(1)]
    signature: Signature,
}

impl Count {
    /// Returns a field's agreed figure: either the value that both members typed, or the value that a recheck settled
    /// on. Returns `None` if there is no agreed figure yet.
    #[must_use]
    pub fn figure(&self, field: Field) -> Option<u32> {
        let [first, second] = self.typed.as_slice() else { return None };
        let typed = |typed: &MemberFigures| typed.figures.get(&field).copied().unwrap_or(0);
        let same = Some(typed(first)).filter(|figure| *figure == typed(second));
        self.settled.get(&field).copied().or(same)
    }

    /// Returns the fields that the two members typed differently and that have not been rechecked yet.
    #[must_use]
    pub fn unresolved_fields(&self) -> Vec<Field> {
        let typed = || self.typed.iter().flat_map(|typed| typed.figures.keys().copied());
        let all: BTreeSet<Field> = typed().collect();
        all.into_iter().filter(|field| self.typed.len() == 2 && self.figure(*field).is_none()).collect()
    }

    /// Returns the agreed figures: those that both members typed identically, and those that a recheck settled.
    /// Unresolved fields are omitted.
    #[must_use]
    pub fn figures(&self) -> Figures {
        let all = self.typed.iter().flat_map(|typed| typed.figures.keys());
        all.filter_map(|field| Some((*field, self.figure(*field)?))).collect()
    }

    /// Returns the drafted protocol, or `None` if there is no draft yet.
    #[must_use]
    pub fn protocol(&self) -> Option<Protocol> {
        Protocol::from_bytes(&self.decode_draft()?.record().body).ok()
    }

    fn decode_draft(&self) -> Option<Draft> {
        Draft::from_bytes(&self.draft).ok()
    }

    /// Returns the id of the record that members sign, or `None` if there is no draft yet.
    #[must_use]
    pub fn record(&self) -> Option<RecordId> {
        (!self.draft.is_empty()).then(|| RecordId::from_record_bytes(&self.draft))
    }

    /// Returns the key id of each of the protocol's signers, and whether they have signed yet.
    #[must_use]
    pub fn signers(&self) -> Vec<(KeyId, bool)> {
        let signed = |id: &KeyId| self.shares.iter().any(|share| share.key.id() == *id);
        let signers = self.decode_draft().map(|draft| draft.record().signers.clone()).unwrap_or_default();
        signers.into_iter().map(|id| (id, signed(&id))).collect()
    }

    /// Whether any member has started entering the protocol's figures.
    #[must_use]
    pub const fn has_begun(&self) -> bool {
        !self.typed.is_empty()
    }

    /// Whether all signers have signed.
    #[must_use]
    pub fn is_signed(&self) -> bool {
        let signers = self.signers();
        !signers.is_empty() && signers.iter().all(|(_, signed)| *signed)
    }

    /// Whether the ledger has accepted the protocol.
    #[must_use]
    pub const fn is_recorded(&self) -> bool {
        self.leaf.is_some() && self.refusal == 0
    }

    /// Whether this is a correction that the members can still abandon, either because it is not fully signed or
    /// because the ledger rejected it.
    #[must_use]
    pub fn can_be_given_up(&self) -> bool {
        self.corrects.is_some() && (!self.is_signed() || self.refusal > 0)
    }

    fn submission(&self) -> Option<Submission> {
        let shares = self.shares.iter().map(|one| Share { key: one.key, signature: one.signature });
        self.decode_draft()?.merge(&shares.collect::<Vec<_>>()).ok()
    }

    /// Discards the draft, its signatures and its verdict, but keeps the figures.
    fn discard_draft(&mut self) {
        self.draft.clear();
        self.shares.clear();
        self.attachments = self.accepted_proofs();
        (self.leaf, self.refusal) = (None, 0);
    }
}

/// Returns the figure for a form line, if it can be taken from the station's own data, such as its counters.
fn known_figure(day: &Day, listed: Option<u32>, line: &FormLine) -> Option<u32> {
    // Exclude voters who left without a ballot, or the lines would not add up.
    let [own, other] = day.admitted();
    let [own_left, other_left] = day.without_ballot();
    // Before the unit closes, the counters come from an interim balance and may be out of date.
    let counters = day.counters.as_ref().filter(|_| day.is_closed());
    match line_quantity(line)? {
        LineQuantity::Listed => day.list_total.or(listed),
        LineQuantity::AdmittedOwn => Some(own.saturating_sub(own_left)),
        LineQuantity::AdmittedOther => Some(other.saturating_sub(other_left)),
        LineQuantity::PrintedOwn => counters.map(|counters| counters.printed_own),
        LineQuantity::PrintedOther => counters.map(|counters| counters.printed_other),
        LineQuantity::Spoiled => counters.map(|counters| counters.spoiled),
        LineQuantity::CountedOther => None,
    }
}

impl Desk {
    /// Returns the newest version of each of the election's forms.
    #[must_use]
    pub fn forms(&self) -> Vec<&Form> {
        let forms = self.definition().forms();
        let newer = |form: &Form| forms.keys().any(|(code, version)| *code == form.code && *version > form.version);
        forms.values().filter(|form| !newer(form)).collect()
    }

    /// Returns the layout of the unit's protocol, or `None` if the election defines no form.
    ///
    /// If members have started entering figures, the form that they started with is used. Otherwise `form` gives the
    /// code of the form to use. The layout covers every constituency whose ballots were handed out, plus the
    /// constituencies in `also`.
    #[must_use]
    pub fn sheet(&self, form: Option<&str>, also: &[u32]) -> Option<Sheet<'_>> {
        let day = self.day();
        let forms = self.forms();
        let typed = day.count.as_ref();
        let code = typed.filter(|count| !count.typed.is_empty()).map(|count| count.form.as_str()).or(form);
        let form = *forms.iter().find(|form| code == Some(form.code.as_str())).or_else(|| forms.first())?;
        let home = self.definition().shown_constituency(self.unit().station);
        let handed_out = day.visits_with_ballot().map(|visit| visit.constituency);
        // A correction starts with the constituencies of the protocol that it replaces.
        let corrected = day.corrected.as_ref().filter(|_| typed.is_none_or(|count| !count.has_begun()));
        let counts = typed.into_iter().chain(corrected);
        let fields = counts.flat_map(|count| &count.typed).flat_map(|typed| typed.figures.keys());
        let others: BTreeSet<u32> =
            handed_out.chain(fields.map(|field| field.constituency)).chain(also.iter().copied()).collect();
        let others = others.into_iter().filter(|number| *number != home);
        let others = others.filter_map(|number| self.definition().constituency(number)).collect();
        Some(Sheet { form, own: self.definition().constituency(home), others })
    }

    /// Returns the protocol figures that the desk already knows, so that members do not have to enter them.
    #[must_use]
    pub fn known_figures(&self, sheet: &Sheet<'_>) -> Figures {
        let day = self.day();
        let listed = self.listed().and_then(|listed| u32::try_from(listed).ok());
        let lines = (0..).zip(&sheet.form.lines);
        lines
            .filter_map(|(place, line)| Some((Field { constituency: 0, place }, known_figure(&day, listed, line)?)))
            .collect()
    }

    /// Stores one member's figures and returns whether they were accepted. Only two sets of figures are accepted, and
    /// they must come from different members.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn type_in(&self, sheet: &Sheet<'_>, by: &str, figures: Figures) -> Result<bool, DeskError> {
        let mut is_accepted = false;
        self.journal().update(|day| {
            let count = day.count.get_or_insert_default();
            is_accepted = count.typed.len() < 2 && count.typed.iter().all(|typed| typed.by != by);
            if is_accepted {
                count.form.clone_from(&sheet.form.code);
                count.typed.push(MemberFigures { by: by.to_owned(), figures });
            }
        })?;
        Ok(is_accepted)
    }

    /// Stores the figures that members have rechecked against the paper protocol. Has no effect once the protocol has
    /// been drafted for signing.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn resolve_figures(&self, figures: Figures) -> Result<(), DeskError> {
        let resolve = |day: &mut Day| {
            if let Some(count) = day.count.as_mut().filter(|count| count.draft.is_empty()) {
                count.settled.extend(figures);
            }
        };
        Ok(self.journal().update(resolve)?)
    }

    /// Discards the entered figures. Does nothing once the protocol is fully signed, unless the ledger has rejected it.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn type_again(&self) -> Result<(), DeskError> {
        let reset = |day: &mut Day| {
            if let Some(count) = day.count.as_mut().filter(|count| !count.is_signed() || count.refusal > 0) {
                let attachments = count.accepted_proofs();
                *count =
                    Count { corrects: count.corrects, explanation: count.explanation, attachments, ..Count::default() };
            }
        };
        Ok(self.journal().update(reset)?)
    }

    /// Discards the draft so that other signers can be chosen, for example when a member has gone home or the ledger
    /// rejects a key. The figures are kept. Has no effect if the protocol is fully signed and the ledger has not
    /// rejected it.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn choose_signers(&self) -> Result<(), DeskError> {
        let choose = |day: &mut Day| {
            if let Some(count) = day.count.as_mut().filter(|count| !count.is_signed() || count.refusal > 0) {
                count.discard_draft();
            }
        };
        Ok(self.journal().update(choose)?)
    }

    /// Starts correcting the protocol that is already in the ledger. `explanation` is a reason code from 1 to 7
    /// (docs/guides/election-day.md).
    ///
    /// # Errors
    /// [`DeskError::Book`] if the station's files cannot be written.
    pub fn correct(&self, explanation: u32) -> Result<(), DeskError> {
        self.promote_corrected_part()?;
        let correct = |day: &mut Day| {
            if let Some(count) = day.count.take_if(|count| count.is_recorded()) {
                let attachments = count.accepted_proofs();
                day.count = Some(Count { corrects: count.record(), explanation, attachments, ..Count::default() });
                day.corrected = Some(count);
            }
        };
        Ok(self.journal().update(correct)?)
    }

    /// Abandons a correction that is not fully signed or that the ledger rejected. The earlier protocol stays in force
    /// and can be printed again.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the station's files cannot be written.
    pub fn keep_protocol(&self) -> Result<(), DeskError> {
        let mut journal = self.journal();
        let day = journal.day();
        if day.corrected.is_none() || !day.count.as_ref().is_some_and(Count::can_be_given_up) {
            return Ok(());
        }
        // Remove the correction's part first, or it could be mistaken for that of the protocol that stays.
        self.discard_next_part()?;
        journal.update(|day| day.count = day.corrected.take())?;
        self.set_protocol_refusal(None);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::journal::{MemberReport, Visit, VisitState};
    use super::*;
    use tamga_ledger::ids::RollLeaf;
    use tamga_ledger::record::Title;

    #[test]
    fn who_left_without_a_ballot_is_not_in_the_lines_that_have_to_add_up_with_ballots() {
        let visit = |id: u8, progress: VisitState| {
            let records = vec![RecordId([id; 32])];
            let leaves = Vec::new();
            let progress = progress as u8;
            let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
            (RollLeaf([id; 16]), visit)
        };
        let title = ["?", "?", "Identified, own constituency"].map(str::to_owned);
        let [ky, ru, en] = title;
        let line = FormLine { code: "2".to_owned(), title: Title { ky, ru, en }, discloses: 0 };
        let mut day = Day { visits: [visit(1, VisitState::Given), visit(2, VisitState::Due)].into(), ..Day::default() };
        assert_eq!((known_figure(&day, None, &line), day.due().len()), (Some(2), 1));

        let record = RecordId([3; 32]);
        let about = Some(RecordId([2; 32]));
        let leaf = None;
        let elsewhere = None;
        let named = None;
        day.reports.push(MemberReport { record, phase: 0, at_ms: 2, leaf, refusal: 0, elsewhere, about, named });
        assert_eq!((known_figure(&day, None, &line), day.due().len()), (Some(1), 0));
        assert_eq!(day.admitted(), [2, 0], "nothing undoes that");
        day.reports[0].refusal = 159;
        assert_eq!((known_figure(&day, None, &line), day.due().len()), (Some(2), 1), "the ledger has refused it");
    }
}
