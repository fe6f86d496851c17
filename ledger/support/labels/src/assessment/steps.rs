//! Says how a dispute or an open act is ended most cheaply.

use super::{ContestEvidence, EvidenceFormatter, terms};
use crate::names::join_organisations;
use crate::outcome::describe_winners;
use crate::{abbreviate, places};
use tamga_ledger::assessment::{Dispute, Standing};
use tamga_ledger::tally::CertainResult;
use tamga_words::say;

/// The most units or entries that one sentence names. JSON has all of them.
const NAMED_MAX: usize = 10;

fn list_entries(leaves: &[u64]) -> String {
    abbreviate(leaves.iter().map(u64::to_string), NAMED_MAX, ", ")
}

impl EvidenceFormatter<'_> {
    /// Says which entries keep a result from being settled.
    pub(super) fn name_open_acts(&self, contest: &ContestEvidence) -> String {
        say!(
            self.language,
            "The outcome depends on acts that are not yet in force, are suspended, or rest on the commission's word alone. \
             Entries: {entries}.",
            entries = list_entries(&contest.open_acts)
        )
    }

    /// Gives the result with and without a contest's open acts, and says who can close them. These lines follow the
    /// [heading](Self::heading).
    #[must_use]
    pub fn describe_open_acts(&self, contest: &ContestEvidence) -> Vec<String> {
        let language = self.language;
        if contest.open_acts.is_empty() {
            return Vec::new();
        }
        // The heading of a dispute is its warning.
        let mut lines = Vec::from_iter(contest.dispute.is_some().then(|| self.name_open_acts(contest)));
        let entries = list_entries(&contest.to_endorse);
        let Some((own, other)) = contest.with_open_acts.as_deref().zip(contest.without_open_acts.as_deref()) else {
            lines.push(match contest.to_endorse.is_empty() {
                true => language
                    .say("Next step: those acts take effect, or another act cancels them or their suspension.")
                    .to_owned(),
                false => say!(
                    language,
                    "Next step: a second organisation endorses the commission's acts, or they are cancelled. Entries: {entries}.",
                    entries
                ),
            });
            return lines;
        };
        let outcome = self.state_outcome(&CertainResult { has_open_acts: false, ..own.clone() }, contest.standing);
        lines.push(say!(language, "If they stand: {outcome}.", outcome));
        let outcome = self.state_outcome(&other.result, other.standing);
        lines.push(say!(language, "Without the entries that only the commission has signed: {outcome}.", outcome));
        let organisations = join_organisations(self.organisations, &other.endorsers, language);
        lines.push(say!(
            language,
            "Next step: one of these organisations endorses them: {organisations}. Entries: {entries}.",
            organisations,
            entries
        ));
        let alternative = match other.is_archived {
            true => language.say("A quorum of organisations can reject the acts instead."),
            false => language.say("A quorum of organisations can cancel the acts instead."),
        };
        lines.push(alternative.to_owned());
        lines
    }

    /// States an outcome in one line, without a full stop.
    fn state_outcome(&self, result: &CertainResult, standing: Standing) -> String {
        let Self { definition, language, .. } = *self;
        let known = definition.constituency(result.constituency);
        let result = CertainResult { doubts: Vec::new(), ..result.clone() };
        let lines = known.map(|known| describe_winners(definition, known, &result, language)).unwrap_or_default();
        terms::mark(lines.join(". ").trim_end_matches('.'), standing, language)
    }

    /// Names the fewest units whose confirmation ends a dispute, unless those are simply all that it lists.
    #[must_use]
    pub fn describe_enough(&self, dispute: &Dispute) -> Option<String> {
        let count = Some(dispute.to_confirm.len()).filter(|count| ![0, dispute.units.len()].contains(count))?;
        let codes = dispute.to_confirm.iter().map(|unit| places::unit_code(self.definition, *unit));
        let units = abbreviate(codes, NAMED_MAX, ", ");
        Some(say!(self.language, "Confirming these protocols is enough ({count}): {units}.", count, units))
    }
}
