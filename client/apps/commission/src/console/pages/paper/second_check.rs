//! The second organisation's check of a transcription's hidden votes.
//!
//! A draft has only commitments, so its author alone would otherwise choose those votes. The second signer types the
//! votes and the audit code from the paper, and this console recomputes each commitment. Without the code, the answers
//! reveal nothing about the votes.

use super::super::page::Page;
use super::{audit_code, find_transcription};
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_ledger::kinds::{Content, Kind, Protocol};
use tamga_ledger::record::UnitId;
use tamga_protocol_form::{FieldNames, Prefill, ProtocolForm};
use tamga_web::FormData;

/// The hidden votes that an item's second signer must confirm.
pub(in super::super) struct HiddenVotes<'a> {
    page: &'a Page,
    /// `None` if the item has other records too, or if this console has not read the election's definition.
    transcription: Option<(UnitId, Protocol, ProtocolForm<'a>)>,
}

impl<'a> HiddenVotes<'a> {
    /// Returns `None` if no draft is a protocol with hidden ballots.
    pub(in super::super) fn from_drafts(page: &'a Page, drafts: &[Draft]) -> Option<Self> {
        let records = drafts.iter().map(Draft::record).filter(|record| record.is_kind(Kind::Protocol));
        let mut cells =
            records.filter_map(|record| Content::decode_as::<Protocol>(record).ok()).flat_map(|one| one.cells);
        if cells.all(|cell| cell.papers == 0) {
            return None;
        }
        let transcription = find_transcription(drafts).and_then(|(unit, protocol)| {
            let piles =
                ProtocolForm::from_hidden_cells(page.definition(), &protocol, FieldNames::Console, page.language)?;
            Some((unit, protocol, piles))
        });
        Some(Self { page, transcription })
    }

    const fn describe_obstacle(&self) -> &'static str {
        self.page.language.say(
            "To check hidden votes, the console must have read the ledger, and the draft must have only one protocol.",
        )
    }

    pub(in super::super) fn render(&self, form: &FormData) -> Html {
        let language = self.page.language;
        html! {
            @if let Some((_, _, piles)) = &self.transcription {
                p {
                    (language.say("The draft does not show its hidden votes. Type them yourself from the signed \
                         paper."))
                }
                (piles.render_piles(language.say("Hidden votes"), &piles.vote_groups(), &Prefill::default(), form))
                (audit_code::render(self.page, form))
            } @else {
                p.notice.bad { (self.describe_obstacle()) }
            }
        }
    }

    /// Rejects the form unless the typed votes and code yield every hidden cell of the draft.
    pub(in super::super) fn check(&self, form: &mut FormData) {
        let Some((unit, protocol, piles)) = &self.transcription else {
            return form.reject("", self.describe_obstacle());
        };
        let groups = piles.vote_groups();
        let figures = piles.parse(&groups, form);
        let Some(code) = audit_code::read(self.page, *unit, form) else { return };
        for (group, cell) in groups.iter().zip(protocol.cells.iter().filter(|cell| cell.papers > 0)) {
            let typed = group.fields.iter().filter_map(|(field, _)| figures.get(field));
            let counts: Vec<u64> = typed.copied().map(u64::from).collect();
            let is_same = counts.iter().sum::<u64>() == u64::from(cell.papers)
                && code.commit(cell.constituency, &counts).is_ok_and(|commitment| commitment == cell.commitment);
            if !is_same {
                let input = group.fields.first().map(|(field, _)| piles.error_name(*field)).unwrap_or_default();
                let text = self.page.language.say(
                    "The draft has other votes, or another audit code. Check the paper. If you are right, decline to \
                     sign.",
                );
                form.reject(&input, text);
            }
        }
    }
}
