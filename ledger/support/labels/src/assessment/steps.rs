//! Says how a dispute or an open act is ended most cheaply.

use super::EvidenceFormatter;
use crate::{abbreviate, places};
use tamga_ledger::assessment::Dispute;
use tamga_words::{Language, say};

/// The most units or entries that one sentence names. JSON has all of them.
const NAMED_MAX: usize = 10;

/// Says which acts keep a result from being settled, and what closes them.
pub(super) fn describe_open_acts(open: &[u64], to_endorse: &[u64], language: Language) -> String {
    let list = |leaves: &[u64]| abbreviate(leaves.iter().map(u64::to_string), NAMED_MAX, ", ");
    let cause = say!(
        language,
        "The outcome depends on acts that are not yet in force, are suspended, or rest on the commission's word alone. \
         Entries: {entries}.",
        entries = list(open)
    );
    let step = match to_endorse {
        [] => language
            .say("Next step: those acts take effect, or another act cancels them or their suspension.")
            .to_owned(),
        _ => say!(
            language,
            "Next step: a second organisation endorses the commission's acts, or they are cancelled. Entries: {entries}.",
            entries = list(to_endorse)
        ),
    };
    format!("{cause} {step}")
}

impl EvidenceFormatter<'_> {
    /// Names the fewest units whose confirmation ends a dispute, unless those are simply all that it lists.
    #[must_use]
    pub fn describe_enough(&self, dispute: &Dispute) -> Option<String> {
        let count = Some(dispute.to_confirm.len()).filter(|count| ![0, dispute.units.len()].contains(count))?;
        let codes = dispute.to_confirm.iter().map(|unit| places::unit_code(self.definition, *unit));
        let units = abbreviate(codes, NAMED_MAX, ", ");
        Some(say!(self.language, "Confirming these protocols is enough ({count}): {units}.", count, units))
    }
}
