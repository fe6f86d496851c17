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
//! | `known_ballots` | the ballots that were handed out or scanned, to compare with the count |
//! | `from_device` | a terminal's figures, which stand for one member's |
//! | `signing` | drafts, signs and sends the protocol |
//! | `proofs` | drafts and sends its notice and its proofs |
//! | `secrets` | the seed, and any part that was stored under rules versions 1 to 3 |
//! | `spare` | gives a spare computer the seed and the members' key files |
//! | `scanner` | a ballot scanner's counts, entered here and signed by the members |
//! | `scanner_secrecy` | withholds those counts if they may lack a few ballots |

mod from_device;
mod known_ballots;
mod proofs;
mod scanner;
mod scanner_secrecy;
mod secrets;
mod signing;
mod spare;

pub(crate) use scanner::ScannerError;
pub(crate) use scanner_secrecy::WithheldReason;

use crate::context::{DeskError, UnitContext};
use crate::storage::{Count, CountStore, Day, MemberFigures, Protocols};
use std::sync::{Arc, Mutex};
use tamga_author::paper_protocol::{Figures, Sheet, UnitRecords, VoterFigures};
use tamga_ledger::kinds::Form;

impl Day {
    /// Returns the unit's figures about its voters, if `admitted` of them were admitted. `listed` is the size of this
    /// machine's voter list.
    fn voter_figures(&self, admitted: [u32; 2], listed: Option<u32>) -> VoterFigures {
        // Exclude voters who left without a ballot, or the lines would not add up.
        let [own, other] = admitted;
        let [own_left, other_left] = self.without_ballot();
        let served = [own.saturating_sub(own_left), other.saturating_sub(other_left)];
        // Before the unit closes, the counters come from an interim balance and may be out of date.
        VoterFigures::new(self.list_total.or(listed), served, self.counters.filter(|_| self.is_closed()))
    }
}

/// The part of a desk that counts. Only it changes the figures, and reads the secrets of the hidden counts.
pub(crate) struct BallotCount {
    context: Arc<UnitContext>,
    store: CountStore,
    /// The reason why the nodes rejected the last signed protocol. It is kept for later display, because the protocol
    /// may be sent after the members have gone home.
    protocol_refusal: Mutex<Option<String>>,
}

impl BallotCount {
    pub(crate) fn new(context: Arc<UnitContext>, store: CountStore) -> Self {
        Self { context, store, protocol_refusal: Mutex::default() }
    }

    fn filing(&self) -> UnitRecords<'_> {
        UnitRecords::new(
            self.context.builder().election(),
            self.context.election(),
            self.context.definition(),
            self.context.unit(),
        )
    }

    pub(crate) fn forms(&self) -> Vec<&Form> {
        let forms = self.context.definition().forms();
        let newer = |form: &Form| forms.keys().any(|(code, version)| *code == form.code && *version > form.version);
        forms.values().filter(|form| !newer(form)).collect()
    }

    pub(crate) fn sheet(&self, form: Option<&str>, also: &[u32]) -> Option<Sheet<'_>> {
        let day = self.context.day();
        let forms = self.forms();
        let typed = day.count.as_ref();
        let code = typed.filter(|count| !count.typed.is_empty()).map(|count| count.form.as_str()).or(form);
        let form = *forms.iter().find(|form| code == Some(form.code.as_str())).or_else(|| forms.first())?;
        let handed_out = day.visits_with_ballot().map(|visit| visit.constituency);
        // A correction starts with the constituencies of the protocol that it replaces.
        let corrected = day.corrected.as_ref().filter(|_| typed.is_none_or(|count| !count.has_begun()));
        let counts = typed.into_iter().chain(corrected);
        let fields = counts.flat_map(|count| &count.typed).flat_map(|typed| typed.figures.keys());
        let others = handed_out.chain(fields.map(|field| field.constituency)).chain(also.iter().copied());
        Some(self.filing().sheet(form, others))
    }

    pub(crate) fn known_figures(&self, sheet: &Sheet<'_>, listed: Option<usize>) -> Figures {
        let day = self.context.day();
        let listed = listed.and_then(|listed| u32::try_from(listed).ok());
        day.voter_figures(day.admitted(), listed).known_lines(sheet.form)
    }

    pub(crate) fn type_in(&self, sheet: &Sheet<'_>, by: &str, figures: Figures) -> Result<bool, DeskError> {
        let mut is_accepted = false;
        self.store.update(|day| {
            let count = day.count.get_or_insert_default();
            is_accepted = count.typed.len() < 2 && count.typed.iter().all(|typed| typed.by != by);
            if is_accepted {
                count.form.clone_from(&sheet.form.code);
                count.typed.push(MemberFigures { by: by.to_owned(), figures });
            }
        })?;
        Ok(is_accepted)
    }

    pub(crate) fn resolve_figures(&self, figures: Figures) -> Result<(), DeskError> {
        let resolve = |day: &mut Protocols| {
            if let Some(count) = day.count.as_mut().filter(|count| count.draft.is_empty()) {
                count.settled.extend(figures);
            }
        };
        Ok(self.store.update(resolve)?)
    }

    pub(crate) fn type_again(&self) -> Result<(), DeskError> {
        let reset = |day: &mut Protocols| {
            if let Some(count) = day.count.as_mut().filter(|count| !count.is_signed() || count.refusal > 0) {
                let attachments = count.accepted_proofs();
                *count =
                    Count { corrects: count.corrects, explanation: count.explanation, attachments, ..Count::default() };
            }
        };
        Ok(self.store.update(reset)?)
    }

    pub(crate) fn choose_signers(&self) -> Result<(), DeskError> {
        let choose = |day: &mut Protocols| {
            if let Some(count) = day.count.as_mut().filter(|count| !count.is_signed() || count.refusal > 0) {
                count.discard_draft();
            }
        };
        Ok(self.store.update(choose)?)
    }

    /// Whether members may correct this protocol.
    pub(crate) fn may_correct(&self, count: &Count) -> bool {
        count.is_recorded() || (count.is_signed() && count.refusal == 0)
    }

    pub(crate) fn correct(&self, explanation: u32) -> Result<(), DeskError> {
        self.promote_corrected_part()?;
        let elsewhere = self.context.protocol_from_elsewhere();
        let correct = |day: &mut Protocols| {
            if let Some(count) = day.count.take_if(|count| self.may_correct(count)) {
                let attachments = count.accepted_proofs();
                day.count = Some(Count { corrects: count.record(), explanation, attachments, ..Count::default() });
                day.corrected = Some(count);
            } else if elsewhere.is_some() {
                day.count = Some(Count { corrects: elsewhere, explanation, ..Count::default() });
            }
        };
        Ok(self.store.update(correct)?)
    }

    pub(crate) fn keep_protocol(&self) -> Result<(), DeskError> {
        let mut discarded = Ok(());
        self.store.update(|day| {
            if day.count.as_ref().is_some_and(Count::can_be_given_up) {
                // Remove the correction's part first, or it could be mistaken for that of the protocol that stays.
                discarded = self.discard_next_part();
                if discarded.is_ok() {
                    day.count = day.corrected.take();
                    self.set_protocol_refusal(None);
                }
            }
        })?;
        Ok(discarded?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::{MemberReport, Visit, VisitState};
    use tamga_ledger::ids::{RecordId, RollLeaf};
    use tamga_ledger::kinds::{Code, FormLine};
    use tamga_ledger::record::Title;

    fn known_figure(day: &Day, listed: Option<u32>, line: &FormLine) -> Option<u32> {
        day.voter_figures(day.admitted(), listed).line(line)
    }

    #[test]
    fn voter_who_left_without_a_ballot_is_excluded_from_the_ballot_balance_lines() {
        let visit = |id: u8, progress: VisitState| {
            let records = vec![RecordId([id; 32])];
            let leaves = Vec::new();
            let progress = progress as u8;
            let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
            (RollLeaf([id; 16]), visit)
        };
        let title = ["?", "?", "Identified, own constituency"].map(str::to_owned);
        let [ky, ru, en] = title;
        let line = FormLine { code: "2".to_owned(), title: Title { ky, ru, en }, discloses: Code::FALSE };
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
