//! Warnings for the signers of a record that the ledger would accept. The console and the `tamga` program
//! share these warnings.

use crate::open_seats::{DecidingStep, explain_sealed_protocols, list_open_contests, prefix_with_contest};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::author::{Draft, Lack, lacking, time_in_words};
use tamga_author::drafting::describe_prerequisite;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary, SIGNER_UNITS_MAX};
use tamga_labels::places::{unit_code, unit_codes};
use tamga_labels::status::StatusFormatter;
use tamga_ledger::assessment::ContestAssessment;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{HolderClass, KeyGrant, Stage, TerritorialTable};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::{ContestStage, Results};
use tamga_ledger::state::{Legal, State};
use tamga_ledger::summary::TableChecker;
use tamga_ledger::verdict::Refusal;
use tamga_paper_audit::{Decision, words};
use tamga_words::{Language, say};

/// Lists the reasons to postpone a seal, apart from the missing records that [`lacking`] lists.
#[must_use]
pub fn seal_warnings(state: &State, stage: Stage, now_ms: u64, language: Language) -> Vec<String> {
    match stage {
        Stage::Roll => return Vec::new(),
        Stage::Voting => return describe_unsent_records(state, language).into_iter().collect(),
        Stage::Results | Stage::Archive => {}
    }
    let definition = state.definition();
    let legal = state.legal_at(now_ms);
    let assessment = Results::with_acts(state, legal.clone());
    let mut warnings = describe_open_seats(state, &legal, &assessment.contests, stage, language);
    let annulled: Vec<u32> = legal.annulled_constituencies.keys().copied().collect();
    if stage == Stage::Archive && !annulled.is_empty() {
        warnings.push(say!(
            language,
            "Annulled constituencies: {numbers}. If a court reinstates one after this seal, its act cannot be \
             recorded.",
            numbers = join(&annulled)
        ));
    }
    warnings.extend(describe_unconfirmed_admissions(state, language));
    if let Some(status) = describe_unconfirmed_audit(state, language) {
        warnings.push(say!(language, "The paper audit has not confirmed the outcome: {status}", status));
    }
    if stage == Stage::Archive {
        warnings.extend(describe_open_matters(state, &assessment, language));
    }
    let evidence = EvidenceSummary::from(&assessment);
    let formatter = EvidenceFormatter::new(definition, language);
    for contest in evidence.contests.iter().filter(|contest| contest.is_notable()) {
        let text = formatter.describe_contest(contest).join(" ");
        warnings.push(prefix_with_contest(definition, contest.constituency, &text, language));
    }
    warnings.extend(formatter.describe_attention(&evidence, SIGNER_UNITS_MAX));
    let units = assessment.tally.awaiting_recount;
    if !units.is_empty() && !lacking(stage, state, now_ms).iter().any(|lack| matches!(lack, Lack::Recounts { .. })) {
        warnings.push(describe_prerequisite(state.definition(), &Lack::Recounts { units }, language));
    }
    for pending in state.pending_acts(now_ms) {
        let number = &pending.act.number;
        let time = time_in_words(pending.act.effective_ms);
        warnings.push(say!(language, "Act {number} only takes effect at {time}.", number, time));
    }
    for status in assessment.statuses {
        if status.stage == ContestStage::ChangedSinceSeal
            || status.declaration.as_ref().is_some_and(|act| !act.is_current)
        {
            warnings.push(prefix_with_contest(
                definition,
                status.constituency,
                &StatusFormatter::new(definition, language).describe_stage(&status),
                language,
            ));
        }
    }
    if stage == Stage::Results {
        warnings.extend(describe_outdated_tables(state, &legal, language));
    }
    warnings
}

/// Names the complaints, acts and paper audit that may still change a result, which the Archive seal would cut off.
#[must_use]
pub fn describe_open_matters(state: &State, results: &Results, language: Language) -> Option<String> {
    results.statuses.iter().find(|status| status.has_open_matters())?;
    let open = StatusFormatter::new(state.definition(), language).describe_open(&results.statuses)?;
    let advice = language.say("Seal the archive only once these are decided, or the time to appeal has run out.");
    Some(format!("{open} {advice}"))
}

/// Names the territories whose signed summary table no longer matches their protocols.
fn describe_outdated_tables(state: &State, legal: &Legal, language: Language) -> Option<String> {
    let checker = TableChecker::new(state, legal);
    let is_outdated = |table: &&TerritorialTable| {
        let check = checker.check_territorial(table);
        !(check.void_sources.is_empty()
            && check.lines.is_empty()
            && check.counts.is_empty()
            && check.uncovered.is_empty())
    };
    let tables = state.territorial_tables().map(|table| &table.body).filter(is_outdated);
    let numbers: BTreeSet<u32> = tables.map(|table| table.territory).collect();
    let titles = numbers.into_iter().filter_map(|number| state.definition().territory(number)).map(|one| &one.title);
    let titles: Vec<&str> = titles.map(|title| language.select(&title.ky, &title.ru, &title.en)).collect();
    (!titles.is_empty()).then(|| {
        say!(
            language,
            "These territories' summary tables are out of date, and cannot be signed again after this seal: {territories}.",
            territories = join(&titles)
        )
    })
}

/// Names every seat that a Results or Archive seal would leave undecided, and says what the seal rules out.
pub(crate) fn describe_open_seats(
    state: &State,
    legal: &Legal,
    contests: &[ContestAssessment],
    stage: Stage,
    language: Language,
) -> Vec<String> {
    let open = list_open_contests(state, legal, contests);
    let mut warnings = Vec::new();
    for contest in &open {
        let advice = contest.steps.keys().filter_map(|step| step.explain(state, language));
        warnings.push(advice.fold(contest.describe(state.definition(), language), |text, next| text + " " + next));
    }
    if open.is_empty() {
        return warnings;
    }
    if stage == Stage::Archive {
        let warning = language.say(
            "After this seal, whatever is undecided stays undecided for good: no recount, further sum, drawing of lots \
             or declaration can be recorded.",
        );
        warnings.push(warning.to_owned());
        return warnings;
    }
    warnings.push(language.say("This seal would record an undecided result, not the final one.").to_owned());
    let mut steps = open.iter().flat_map(|contest| contest.steps.keys());
    if steps.any(|step| *step <= DecidingStep::Confirmation) {
        warnings.push(explain_sealed_protocols(language).to_owned());
    }
    warnings
}

/// Names the units that were closed in place of their members. Nothing shows that all their records have arrived.
fn describe_unsent_records(state: &State, language: Language) -> Option<String> {
    let units: Vec<UnitId> =
        state.units().keys().copied().filter(|unit| state.closed_by_commission(*unit).is_some()).collect();
    (!units.is_empty()).then(|| {
        say!(
            language,
            "These units were closed in place of their members, and may have unsent records: {units}. Deliver their \
             courier files before you seal.",
            units = unit_codes(state.definition(), &units).join(", ")
        )
    })
}

/// Names the units whose late admissions two organisations can still confirm, if there are any.
#[must_use]
pub fn describe_unconfirmed_admissions(state: &State, language: Language) -> Option<String> {
    let open = state.definition().units().filter(|unit| state.is_open_to_late_admissions(Scope::Unit(*unit)));
    let units: Vec<UnitId> = open.filter(|unit| state.late_admissions(*unit).to_confirm().is_some()).collect();
    (!units.is_empty()).then(|| {
        say!(
            language,
            "These units have unconfirmed late admissions: {units}.",
            units = unit_codes(state.definition(), &units).join(", ")
        )
    })
}

fn join(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// Says why the paper audit has not confirmed every constituency's outcome. Returns `None` if it has.
pub fn describe_unconfirmed_audit(state: &State, language: Language) -> Option<String> {
    match tamga_paper_audit::status(state) {
        Some(status) if status.confirms_everything() => None,
        Some(status) if status.decision == Decision::Confirmed => Some(words::coverage(language, &status)),
        Some(status) => Some(words::summary(language, &status)),
        None => Some(language.say("no paper audit has been planned").to_owned()),
    }
}

/// Returns why the nodes would turn `draft` away although the rules would accept it. Its sequence number is ignored.
#[must_use]
pub fn admission_refusal(state: &State, draft: &Draft, now_ms: u64) -> Option<Refusal> {
    let unused = state.next_number(&draft.record().author_key()?).unwrap_or(1);
    state.draft_admission_refusal(now_ms, draft.clone().with_sequence(unused).ok()?.bytes())
}

/// Explains a refusal that [`admission_refusal`] returned, and what to do about it.
#[must_use]
pub fn describe_admission_refusal(refusal: Refusal, language: Language) -> &'static str {
    match refusal {
        Refusal::SealPremature => language.say(
            "The nodes turn this seal away while an act has yet to take effect, or if later entries have changed an \
             outcome or a standing that its signers saw. Check those entries, and draft the seal again. If they keep \
             coming, a quorum can sign `tamga record draft statement reject-later-records` first.",
        ),
        Refusal::SmallCell => language.say(
            "The nodes turn a scanner's counts away while they may lack a few ballots, because the hand count would \
             then reveal those votes. File the hand protocol first. If it has only a few more ballots, the scanner's \
             counts stay hidden.",
        ),
        Refusal::TooManyActs => {
            language.say("The nodes turn this record away, because the remaining room is reserved for other signers.")
        }
        other => language.say(other.text()),
    }
}

/// Lists the units that registering `grants` would take beyond their seats or desks, or leave with too few members to
/// sign a protocol. Keys that are already registered are ignored.
#[must_use]
pub fn registration_warnings(state: &State, grants: &[KeyGrant], language: Language) -> Vec<String> {
    let Some(election) = state.election() else { return Vec::new() };
    let mut by_unit: BTreeMap<UnitId, Vec<&KeyGrant>> = BTreeMap::new();
    for grant in grants.iter().filter(|grant| grant.scope.station().is_some() && state.key(&grant.key.id()).is_none()) {
        // A key for a whole station is measured against its polling room.
        if let Some(unit) = state.units_of(grant.scope).first() {
            by_unit.entry(*unit).or_default().push(grant);
        }
    }
    let original_devices = count_original_devices(state);
    let mut warnings = Vec::new();
    for (unit, grants) in by_unit {
        let limits = state.definition().limits_of(election, unit.station);
        let new = |class: HolderClass| grants.iter().filter(|grant| grant.class == class).count();
        let members = new(HolderClass::Member);
        let vacant = state.vacant_seats(unit);
        let code = unit_code(state.definition(), unit);
        if members > vacant {
            warnings.push(say!(
                language,
                "Unit {unit}: member keys beyond its seats ({seats}): {surplus}. They will be reported, and will not \
                 count towards a majority.",
                unit = code,
                seats = limits.seats,
                surplus = members - vacant
            ));
        }
        let signers = seated_signers(state, unit) + members.min(vacant);
        let quorum = state.definition().protocol_quorum(election, unit.station) as usize;
        if members > 0 && signers < quorum {
            warnings.push(say!(
                language,
                "Unit {unit} will have too few members to sign a protocol: {signers} of the required {quorum}.",
                unit = code,
                signers,
                quorum
            ));
        }
        let scopes = [Scope::Station(unit.station), Scope::Unit(unit)];
        let registered: usize = scopes.iter().filter_map(|scope| original_devices.get(scope)).sum();
        let devices = registered + new(HolderClass::Device);
        let desks = limits.desks as usize;
        if new(HolderClass::Device) > 0 && devices > desks {
            warnings.push(say!(
                language,
                "Unit {unit} will have more device keys ({devices}) than desks ({desks}). Each can admit voters.",
                unit = code,
                devices,
                desks
            ));
        }
    }
    warnings
}

/// Returns how many valid keys hold seats of `unit`.
pub fn seated_signers(state: &State, unit: UnitId) -> usize {
    state.seated_keys(unit).iter().filter(|id| state.key(id).is_some_and(|key| key.revoked.is_none())).count()
}

/// Counts each scope's device keys that did not replace another, including revoked ones.
fn count_original_devices(state: &State) -> BTreeMap<Scope, usize> {
    let successors: BTreeSet<KeyId> = state.keys().filter_map(|(id, _)| state.replacement_of(id)).collect();
    let originals = state.keys().filter(|(id, _)| !successors.contains(id)).filter_map(|(id, _)| state.key(id));
    let mut counts = BTreeMap::new();
    for key in originals.filter(|key| key.class == HolderClass::Device) {
        *counts.entry(key.scope).or_default() += 1;
    }
    counts
}
