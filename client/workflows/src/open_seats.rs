//! The contests that are still open after the count, and the steps that would decide them.

use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::ballot::is_single_contest;
use tamga_labels::causes;
use tamga_labels::outcome::Winners;
use tamga_ledger::assessment::ContestAssessment;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::tally::{Cause, CertainResult, Outcome, Remedy};
use tamga_words::{Language, say};

/// A step that could decide an open contest, in the order in which the steps are taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DecidingStep {
    /// A protocol, an ordered recount, a copy or a remote total is filed.
    Protocol,
    /// An act orders a recount.
    RecountOrder,
    /// Two organisations confirm a protocol.
    Confirmation,
    /// A unit proves its hidden counts again.
    Proof,
    /// The holders open a total.
    Release,
    /// An act orders a further sum.
    FurtherSum,
    /// An act records a drawing of lots.
    Lot,
    /// An act decides what no count can.
    Decision,
}

impl DecidingStep {
    /// Returns the step that brings about `remedy` at the ledger's stage, unless only an act can still decide.
    /// `is_ordered` says whether the place awaits a recount.
    fn from_remedy(remedy: Remedy, is_ordered: bool, state: &State) -> Option<Self> {
        let is_sealed = state.seal(Stage::Results).is_some();
        match remedy {
            Remedy::CellProof => Some(Self::Proof),
            Remedy::Release => Some(Self::Release),
            Remedy::Order => Some(Self::FurtherSum),
            Remedy::Confirmation => Some(Self::Confirmation),
            Remedy::Recount | Remedy::Copy => Some(Self::Protocol),
            Remedy::Protocol | Remedy::RemoteTotal if !is_sealed => Some(Self::Protocol),
            Remedy::Protocol | Remedy::RemoteTotal | Remedy::Correction => {
                Some(if is_ordered { Self::Protocol } else { Self::RecountOrder })
            }
            _ => None,
        }
    }

    /// Says who takes this step, unless its name says enough.
    #[must_use]
    pub fn explain(self, state: &State, language: Language) -> Option<&'static str> {
        let is_sealed = state.seal(Stage::Results).is_some();
        let remedy = match self {
            Self::Protocol if state.definition().is_parallel() => Remedy::Copy,
            Self::Protocol if is_sealed => Remedy::Recount,
            Self::Protocol => Remedy::Protocol,
            Self::RecountOrder if is_sealed => return Some(explain_sealed_protocols(language)),
            Self::RecountOrder => Remedy::Correction,
            Self::Confirmation => Remedy::Confirmation,
            Self::Proof => Remedy::CellProof,
            Self::Release => Remedy::Release,
            Self::FurtherSum => Remedy::Order,
            Self::Lot => return None,
            Self::Decision => Remedy::Act,
        };
        Some(causes::remedy(state.definition(), remedy, language))
    }
}

/// A contest whose outcome depends on uncounted ballots or on a lot.
#[derive(Debug)]
pub struct OpenContest<'a> {
    /// The contest's result.
    pub result: &'a CertainResult,
    /// The steps that could decide it, each with the units concerned. It is empty in a parallel count that has all the
    /// copies that it can get.
    pub steps: BTreeMap<DecidingStep, BTreeSet<UnitId>>,
}

/// Lists the open contests. One that only an act could decide is left out once a declaration has done so.
#[must_use]
pub fn list_open_contests<'a>(state: &State, legal: &Legal, contests: &'a [ContestAssessment]) -> Vec<OpenContest<'a>> {
    let mut open = Vec::new();
    for ContestAssessment { result, .. } in contests {
        let mut steps = match result.outcome {
            Outcome::Tied => BTreeMap::from([(DecidingStep::Lot, BTreeSet::new())]),
            // A threshold for lists can depend on the ballots of other constituencies alone.
            Outcome::Undecided if result.bound.causes.is_empty() => {
                find_steps(state, legal, contests.iter().flat_map(|other| &other.result.bound.causes))
            }
            Outcome::Undecided | Outcome::MayFail => find_steps(state, legal, result.bound.causes.iter()),
            _ => continue,
        };
        if steps.is_empty() && !state.definition().is_parallel() {
            if is_decided_by_act(state.definition(), legal, result) {
                continue;
            }
            steps.insert(DecidingStep::Decision, BTreeSet::new());
        }
        open.push(OpenContest { result, steps });
    }
    open
}

fn find_steps<'a>(
    state: &State,
    legal: &Legal,
    causes: impl Iterator<Item = &'a Cause>,
) -> BTreeMap<DecidingStep, BTreeSet<UnitId>> {
    let mut steps = BTreeMap::<_, BTreeSet<_>>::new();
    for cause in causes {
        // A remote total has no units, and a recount at any station may include its ballots.
        let units = cause.units.iter().map(|one| Some(one.unit)).chain(cause.units.is_empty().then_some(None));
        for unit in units {
            let is_ordered = unit.map_or(!legal.recounts.is_empty(), |unit| state.awaits_recount(unit, legal));
            if let Some(step) = DecidingStep::from_remedy(cause.remedy, is_ordered, state) {
                steps.entry(step).or_default().extend(unit);
            }
        }
    }
    steps
}

/// Returns whether a declaration is in force, and the counts do not speak against it as far as that can be checked.
fn is_decided_by_act(definition: &Definition, legal: &Legal, result: &CertainResult) -> bool {
    let can_be_checked = result.calculation.is_none() && !definition.needs_majority();
    let declared = legal.declared.get(&result.constituency);
    declared.is_some_and(|(_, positions)| !can_be_checked || result.is_consistent_with(definition, positions))
}

impl OpenContest<'_> {
    /// Names the open seats, and who may still get them.
    #[must_use]
    pub fn describe(&self, definition: &Definition, language: Language) -> String {
        let Some(constituency) = definition.constituency(self.result.constituency) else { return String::new() };
        let mut text = match self.result.count_open_seats(constituency) {
            open @ 1.. if constituency.seats > 1 => {
                say!(language, "Undecided seats: {open} of {seats}.", open, seats = constituency.seats)
            }
            _ => format!("{}.", causes::outcome(definition, self.result.outcome, language)),
        };
        let winners = Winners::from_certain(self.result);
        if let Some(contenders) = winners.describe_contenders(definition, constituency, language) {
            text = format!("{text} {contenders}.");
        }
        prefix_with_contest(definition, constituency.number, &text, language)
    }
}

/// Says how the Results seal restricts protocols.
pub(crate) const fn explain_sealed_protocols(language: Language) -> &'static str {
    language.say("After the Results seal, a missing or corrected protocol is only accepted as an ordered recount.")
}

/// Puts a constituency's title before `text`, unless the election is a single contest.
pub(crate) fn prefix_with_contest(definition: &Definition, number: u32, text: &str, language: Language) -> String {
    match definition.constituency(number).filter(|_| !is_single_contest(definition)) {
        Some(one) => format!("{}. {text}", language.select(&one.title.ky, &one.title.ru, &one.title.en)),
        None => text.to_owned(),
    }
}
