//! The steps of an election from founding to archive, each with what still blocks it.

mod deciding;
mod disputes;
pub(super) mod retention;

pub(super) use deciding::{find_form, title as deciding_title};
pub(super) use disputes::list_due_confirmations;

use super::board::enrolled_stations;
use super::names::{self, abbreviate};
use super::servers::{Health, ServerKind, ServerStatus};
use crate::warnings::{describe_open_matters, describe_unconfirmed_admissions, describe_unconfirmed_audit};
use std::collections::BTreeMap;
use tamga_author::author::{Lack, lacking};
use tamga_author::drafting::{check_seal_allowed, describe_prerequisite};
use tamga_labels::places::{has_codes, list_stations, unit_codes};
use tamga_ledger::assessment::ContestAssessment;
use tamga_ledger::kinds::{Basis, HolderClass, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::succession::LinkKind;
use tamga_ledger::summary::TableChecker;
use tamga_ledger::tally::ElectionFigures;
use tamga_paper_audit::{Decision, recounts_called_for};
use tamga_words::{Language, say};

/// One step in running the election, as listed in the console.
pub(super) struct Step {
    pub(super) id: &'static str,
    pub(super) title: &'static str,
    pub(super) is_done: bool,
    /// Whether the election can continue without this step, or has already moved beyond it.
    pub(super) is_optional: bool,
    /// Whether the step is due although an earlier one is not done.
    is_urgent: bool,
    /// The step's unmet prerequisites. The list is empty if the step is done or can be taken now.
    pub(super) blockers: Vec<String>,
    /// The URL path of the console page on which this step is carried out, if there is one.
    pub(super) path: Option<&'static str>,
    /// The place to fill in on that page, if the step concerns only one.
    pub(super) place: Option<Scope>,
    /// The command that performs this step, if the step is done outside the console.
    pub(super) command: Option<&'static str>,
}

impl Step {
    /// Creates one step in running the election. The step counts as done if it has no unmet prerequisites (`blockers`).
    fn new(id: &'static str, title: &'static str, blockers: impl IntoIterator<Item = String>) -> Self {
        let blockers: Vec<String> = blockers.into_iter().collect();
        let is_done = blockers.is_empty();
        Self {
            id,
            title,
            is_done,
            is_optional: false,
            is_urgent: false,
            blockers,
            path: None,
            place: None,
            command: None,
        }
    }

    fn with_page(self, path: &'static str) -> Self {
        Self { path: Some(path), ..self }
    }

    fn with_command(self, command: &'static str) -> Self {
        Self { command: Some(command), ..self }
    }
}

/// A heading under which steps are listed, in the order of the page.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StepGroup {
    Due,
    /// The election can continue without these steps.
    Optional,
    Later,
    Done,
}

impl StepGroup {
    pub(super) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Due => language.say_as("steps", "Due now"),
            Self::Optional => language.say_as("steps", "Optional or skipped"),
            Self::Later => language.say_as("steps", "Later"),
            Self::Done => language.say_as("steps", "Done"),
        }
    }
}

/// Returns the position of the first step that the election is waiting for.
pub(super) fn find_current(steps: &[Step]) -> Option<usize> {
    steps.iter().position(|step| !step.is_done && !step.is_optional)
}

/// Groups the steps, each with its position.
pub(super) fn group_steps(steps: &[Step]) -> BTreeMap<StepGroup, Vec<(usize, &Step)>> {
    let current = find_current(steps).unwrap_or(steps.len());
    let mut groups = BTreeMap::<StepGroup, Vec<_>>::new();
    for (index, step) in steps.iter().enumerate() {
        let group = if step.is_done {
            StepGroup::Done
        } else if index == current || (step.is_urgent && current < steps.len()) {
            StepGroup::Due
        } else if index < current {
            StepGroup::Optional
        } else {
            StepGroup::Later
        };
        groups.entry(group).or_default().push((index, step));
    }
    groups
}

pub(super) const fn seal_title(stage: Stage, language: Language) -> &'static str {
    match stage {
        Stage::Roll => language.say("Seal the voter roll"),
        Stage::Voting => language.say("Seal the voting"),
        Stage::Results => language.say("Seal the results"),
        Stage::Archive => language.say("Seal the archive"),
    }
}

pub(super) const fn seal_path(stage: Stage) -> &'static str {
    match stage {
        Stage::Roll => "/next/seal/roll",
        Stage::Voting => "/next/seal/voting",
        Stage::Results => "/next/seal/results",
        Stage::Archive => "/next/seal/archive",
    }
}

/// Describes what would make the ledger reject a stage's seal now.
pub(super) fn seal_blockers(state: &State, stage: Stage, now_ms: u64, language: Language) -> Vec<String> {
    let lacks = lacking(stage, state, now_ms);
    let mut blockers: Vec<String> =
        lacks.iter().filter(|lack| lack.refuses()).map(|lack| describe_lack(state, lack, language)).collect();
    if stage == Stage::Roll {
        blockers.extend(check_seal_allowed(state, stage, &[], &[], now_ms).err().map(|error| error.message(language)));
    }
    if stage == Stage::Voting && blockers.is_empty() && state.units_without_admissions().next().is_some() {
        blockers.push(language.say("the nodes are still recording the number of admitted voters").to_owned());
    }
    blockers
}

/// Describes the outstanding tasks that can no longer be done once `stage` is sealed. They do not block the seal.
pub(super) fn seal_losses(state: &State, stage: Stage, now_ms: u64, language: Language) -> Vec<String> {
    let lacks = lacking(stage, state, now_ms);
    let losses = lacks.iter().filter(|lack| !lack.refuses()).map(|lack| describe_lack(state, lack, language));
    losses.chain((stage == Stage::Results).then(|| describe_unsigned_tables(state, language)).flatten()).collect()
}

/// Names the territories that still owe a summary table. The seal's warnings name the outdated ones.
fn describe_unsigned_tables(state: &State, language: Language) -> Option<String> {
    let definition = state.definition();
    let owes_table = |number: u32| {
        table_constituencies(state, number).into_iter().any(|one| state.territorial_table(number, one).is_none())
    };
    let owing = definition.territories().iter().filter(|one| !one.stations.is_empty() && owes_table(one.number));
    let owing: Vec<&str> = owing.map(|territory| names::title(&territory.title, language)).collect();
    (definition.has_roll() && !owing.is_empty())
        .then(|| say!(language, "no up-to-date table: {territories}", territories = abbreviate(&owing)))
}

/// Lists the election's steps in order, as far as the ledger shows them. `results` must apply the acts that are in
/// force at `now_ms`.
pub(super) fn list_steps(state: &State, results: &Results, now_ms: u64, language: Language) -> Vec<Step> {
    let contests = if state.is_defined() { &results.contests[..] } else { &[] };
    let planner = Planner { state, contests, tally: &results.tally, now_ms, language };
    let missing = |is_there: bool, what: &str| (!is_there).then(|| what.to_owned());
    let founding = missing(state.election().is_some(), language.say("The ledger has not been read yet."));
    let definition = missing(state.is_defined(), language.say("the definition is not complete"));
    let mut steps = vec![
        Step::new("founding", language.say("Found the election"), founding).with_command("tamga office"),
        Step::new("definition", language.say("Submit the definition"), definition).with_command("tamga office"),
    ];
    if state.is_defined() && state.definition().is_protocols_only() {
        steps.extend(planner.publication());
    } else if state.is_defined() {
        steps.extend(planner.before_voting());
        steps.extend(planner.voting());
        steps.extend(planner.after_voting());
    }
    // A seal cannot be undone, so nothing before it is still the next step.
    let sealed = steps.iter().rposition(|step| step.is_done && step.id.starts_with("seal-")).unwrap_or(0);
    steps[..sealed].iter_mut().for_each(|step| step.is_optional = true);
    planner.add_deciding_steps(&mut steps);
    planner.add_dispute_steps(&mut steps);
    add_open_matters_step(&mut steps, state, results, language);
    planner.add_retention_step(&mut steps);
    steps
}

/// Inserts a step before the Archive seal while anything is open, so that the seal is not called due. It stays
/// possible, because the ledger cannot tell when the time to appeal an act has run out.
fn add_open_matters_step(steps: &mut Vec<Step>, state: &State, results: &Results, language: Language) {
    let is_next = |step: &Step| step.id == "seal-archive" && !step.is_done && state.seal(Stage::Results).is_some();
    let Some(index) = steps.iter().position(is_next) else { return };
    if let Some(open) = describe_open_matters(state, results, language) {
        let title = language.say("Wait until nothing can change the result");
        steps.insert(index, Step::new("open-matters", title, [open]).with_page("/acts"));
    }
}

/// Inserts the steps of starting the services, which the ledger does not show. They matter until voting is sealed.
pub(super) fn add_service_steps(steps: &mut Vec<Step>, state: &State, servers: &[ServerStatus], language: Language) {
    let Some(index) = steps.iter().position(|step| step.id == "enrolment") else { return };
    if state.seal(Stage::Voting).is_some() {
        return;
    }
    // Stations can also be set up with commands, and then the console cannot see the registry.
    let is_watched = servers.iter().any(|server| server.kind == ServerKind::Enrolment);
    let step = |id, title, kind| {
        let is_working = servers.iter().any(|server| server.kind == kind && server.health == Health::Working);
        let blocker = (!is_working).then(|| match is_watched {
            true => Health::Silent.title(language).to_owned(),
            false => describe_unwatched(language).to_owned(),
        });
        Step { is_optional: !is_watched, ..Step::new(id, title, blocker).with_command("tamga office") }
    };
    let services = [
        step("registry-service", language.say("Start the registry service"), ServerKind::Registry),
        step("enrolment-service", language.say("Start the enrolment service"), ServerKind::Enrolment),
    ];
    steps.splice(index..index, services);
}

pub(super) const fn describe_unwatched(language: Language) -> &'static str {
    language.say("Without an access file, the console cannot watch the enrolment service or the registry.")
}

#[derive(Clone, Copy)]
struct Planner<'a> {
    state: &'a State,
    contests: &'a [ContestAssessment],
    tally: &'a ElectionFigures,
    now_ms: u64,
    language: Language,
}

impl Planner<'_> {
    /// Returns the steps of a ledger of protocols, which has no roll, holders or station keys.
    fn publication(self) -> Vec<Step> {
        let Self { state, language, .. } = self;
        let mut missing = self.missing_protocols();
        let mut constituencies = state.definition().constituencies().iter().map(|one| one.number);
        if constituencies
            .any(|one| state.definition().remote_ballots_max(one) > 0 && state.remote_total(Basis::Hand, one).is_none())
        {
            missing.push(language.say("Waiting for the total of remote votes").to_owned());
        }
        if !state.has_complete_lists() {
            missing
                .push(language.say("The list of stations is not recorded as complete, so nobody wins yet.").to_owned());
        }
        let mut steps = vec![
            Step::new("protocols", language.say("Publish the protocols"), missing).with_page("/import"),
            self.seal("seal-voting", Stage::Voting),
            self.cases(),
            self.appeals(),
            self.seal("seal-results", Stage::Results),
        ];
        steps.extend(self.second_round().map(|step| step.with_command("tamga protocols define")));
        steps.push(self.seal("seal-archive", Stage::Archive));
        steps
    }

    fn cases(self) -> Step {
        let Self { state, language, .. } = self;
        let open = state.cases().values().filter(|case| case.is_open()).count() as u64;
        let blocker = (open > 0).then(|| describe_prerequisite(state.definition(), &Lack::Cases { open }, language));
        let step = Step::new("cases", language.say("Decide the complaints"), blocker).with_page("/cases");
        // Complaints can be decided at any time, but more are to be expected until the voting has ended.
        Step { is_done: step.is_done && state.seal(Stage::Voting).is_some(), is_urgent: open > 0, ..step }
    }

    fn before_voting(self) -> Vec<Step> {
        let Self { state, now_ms, language, .. } = self;
        let mut keys = state.keys().filter_map(|(id, _)| state.key(id));
        let has_registry = keys.any(|key| key.class == HolderClass::Registry && key.revoked.is_none());
        let registry = (!has_registry).then(|| language.say("the registry has no key").to_owned());
        let enrolled = enrolled_stations(state);
        let stations = state.definition().stations().keys();
        let waiting: Vec<u32> = stations.copied().filter(|station| !enrolled.contains(station)).collect();
        let waiting = (!waiting.is_empty()).then(|| {
            say!(
                language,
                "stations that are not enrolled: {stations}",
                stations = list_stations(state.definition(), &waiting)
            )
        });
        let mut steps =
            vec![Step::new("registry", language.say("Register the registry's key"), registry).with_page("/requests")];
        steps.extend(self.territorial_keys());
        let roll = self.describe(Stage::Roll, |_| true);
        steps.push(Step::new("roll", language.say("Submit the voter roll"), roll).with_command("tamga office"));
        let holders = check_seal_allowed(state, Stage::Roll, &[], &[], now_ms).err();
        let holders = holders.map(|error| error.message(language));
        steps.push(Step::new("holders", language.say("Appoint the holders"), holders).with_page("/requests"));
        // Enrolment takes weeks, during which the roll is still being corrected.
        steps.push(Step::new("enrolment", language.say("Enrol the stations"), waiting).with_page("/enrolment"));
        steps.push(self.seal("seal-roll", Stage::Roll));
        steps
    }

    /// Returns the step of registering the districts' keys. The central commission can act for a district without one.
    fn territorial_keys(self) -> Option<Step> {
        let Self { state, language, .. } = self;
        let definition = state.definition();
        let keys = state.keys().filter_map(|(id, _)| state.key(id)).filter(|key| key.revoked.is_none());
        let registered: Vec<u32> = keys.filter_map(|key| key.territory()).collect();
        let districts = || definition.territories().iter().filter(|one| !one.is_region() && !one.stations.is_empty());
        districts().next()?;
        let waiting =
            districts().filter(|one| !registered.iter().any(|own| definition.territory_includes(*own, one.number)));
        let waiting: Vec<&str> = waiting.map(|territory| names::title(&territory.title, language)).collect();
        let waiting =
            (!waiting.is_empty()).then(|| say!(language, "no key: {territories}", territories = abbreviate(&waiting)));
        let step = Step::new("territorial-keys", language.say("Register the territorial commissions' keys"), waiting);
        Some(Step { is_optional: true, ..step.with_page("/requests") })
    }

    fn voting(self) -> Vec<Step> {
        let language = self.language;
        let opening = self.describe(Stage::Voting, |lack| matches!(lack, Lack::NeverOpened { .. }));
        let closing = self.describe(Stage::Voting, Lack::refuses);
        vec![
            Step::new("opening", language.say("Stations open the polls"), opening).with_page(""),
            Step::new("closing", language.say("Stations close the polls"), closing).with_page(""),
            self.seal("seal-voting", Stage::Voting),
        ]
    }

    fn after_voting(self) -> Vec<Step> {
        let Self { state, language, .. } = self;
        let protocols = self.missing_protocols();
        let totals = self.totals(protocols.is_empty());
        let mut steps =
            vec![Step::new("protocols", language.say("Stations send their protocols"), protocols).with_page("")];
        if let Some(units) = describe_unconfirmed_admissions(state, language) {
            // Invented admissions must stay unconfirmed, so the election cannot wait for this step.
            let step = Step::new("late-admissions", language.say("Confirm late admissions"), [units]);
            steps.push(Step { is_optional: true, is_urgent: true, ..step.with_page("") });
        }
        // A complaint may end in an annulment, whose ballots are hard to take out of an opened total.
        steps.extend([self.cases(), totals]);
        if !state.definition().territories().is_empty() {
            steps
                .push(Step::new("tables", language.say("Sign the summary tables"), self.tables()).with_page("/tables"));
        }
        // The paper audit and the appeals may lead to recounts, which the Results seal should cover.
        let audit = describe_unconfirmed_audit(state, language);
        let title = language.say("Check a sample of the paper ballots");
        // A full count that has failed asks for nothing more once its recounts are ordered.
        let is_exhausted = audit.is_some()
            && tamga_paper_audit::status(state).is_some_and(|status| {
                status.decision == Decision::NotConfirmed && recounts_called_for(state, &status).is_empty()
            });
        let step = Step::new("paper-audit", title, audit).with_page("/paper-audit");
        steps.push(Step { is_optional: is_exhausted, ..step });
        steps.push(self.appeals());
        steps.push(self.seal("seal-results", Stage::Results));
        steps.extend(self.second_round());
        steps.push(self.seal("seal-archive", Stage::Archive));
        steps
    }

    /// Returns the step of opening the totals. It is done only when no hidden ballot is left out of them.
    fn totals(self, are_protocols_in: bool) -> Step {
        let Self { state, now_ms, language, .. } = self;
        let title = language.say("Open the totals of hidden counts");
        let mut blockers = self.describe(Stage::Results, |lack| matches!(lack, Lack::Totals { .. }));
        let legal = state.legal_at(now_ms);
        let units = || state.units().keys().filter(|unit| !legal.is_annulled(**unit));
        let count_unopened = |constituency: u32| {
            let opened = state.opened_total(constituency).map(|(set, _)| set);
            let unopened = units().filter(|unit| opened.is_none_or(|set| set.cell(**unit).is_none()));
            unopened
                .filter_map(|unit| state.hidden_cell_in_force(*unit, constituency))
                .map(|cell| u64::from(cell.ballots))
                .sum::<u64>()
        };
        let ballots: u64 = state.definition().constituencies().iter().map(|one| count_unopened(one.number)).sum();
        let is_stuck = blockers.is_empty() && ballots > 0;
        if is_stuck {
            blockers.push(say!(
                language,
                "hidden ballots that cannot be opened, and count as uncertain: {ballots}",
                ballots
            ));
        }
        let step = Step::new("totals", title, blockers).with_page("/requests");
        // A missing protocol may still bring hidden ballots.
        Step { is_done: step.is_done && are_protocols_in, is_optional: is_stuck, ..step }
    }

    /// Returns the step of founding the second round, if there will be one. It is done once this ledger links to it.
    fn second_round(self) -> Option<Step> {
        let Self { state, language, .. } = self;
        state.seal(Stage::Voting).filter(|_| state.seal(Stage::Archive).is_none())?;
        self.contests.iter().find(|contest| contest.result.second_round)?;
        let advice = language.say("The second round is a separate election. Keep this one running for appeals.");
        let is_linked = state.links().iter().any(|link| link.kind == LinkKind::SecondRound);
        let blocker = (!is_linked).then(|| advice.to_owned());
        Some(Step::new("second-round", language.say("Found the second round"), blocker).with_command("tamga office"))
    }

    /// Returns the step of waiting for the courts. The ledger cannot tell when the time for appeals has run out, so
    /// only the Results seal marks this step as done.
    fn appeals(self) -> Step {
        let language = self.language;
        let advice = language.say("Seal the results only when the appeals are decided and their acts are recorded.");
        let advice = self.state.seal(Stage::Results).is_none().then(|| advice.to_owned());
        Step::new("appeals", language.say("Wait for appeals"), advice).with_page("/acts")
    }

    /// Describes the hand protocols and recounts that are still outstanding. Stations can start submitting protocols
    /// before the Voting seal.
    fn missing_protocols(self) -> Vec<String> {
        let Self { state, tally, language, .. } = self;
        let is_due = |unit: &UnitId| tally.annulled.binary_search(unit).is_err() && state.is_due(*unit, Basis::Hand);
        let is_missing = |unit: &UnitId| {
            state.unit(*unit).and_then(|unit| unit.protocol(Basis::Hand)).is_none_or(|protocol| protocol.blocked)
        };
        let units = hide_spares(state, state.definition().units().filter(is_due).filter(is_missing).collect());
        let missing = (!units.is_empty()).then_some(Lack::Protocols { units });
        let recounts =
            (!tally.awaiting_recount.is_empty()).then(|| Lack::Recounts { units: tally.awaiting_recount.clone() });
        missing.iter().chain(&recounts).map(|lack| describe_lack(state, lack, language)).collect()
    }

    /// Describes the unmet prerequisites for sealing `stage`, filtered by `select`. A missing seal for an earlier stage
    /// is always included.
    fn describe(self, stage: Stage, select: impl Fn(&Lack) -> bool) -> Vec<String> {
        let lacks = lacking(stage, self.state, self.now_ms);
        let selected = lacks.iter().filter(|lack| matches!(lack, Lack::Stage { .. }) || select(lack));
        selected.map(|lack| describe_prerequisite(self.state.definition(), lack, self.language)).collect()
    }

    fn seal(self, id: &'static str, stage: Stage) -> Step {
        let is_done = self.state.seal(stage).is_some();
        let blockers = if is_done { Vec::new() } else { seal_blockers(self.state, stage, self.now_ms, self.language) };
        Step { is_done, ..Step::new(id, seal_title(stage, self.language), blockers).with_page(seal_path(stage)) }
    }

    /// Lists the territories that directly contain stations but lack an up-to-date summary table.
    fn tables(self) -> Option<String> {
        let Self { state, language, .. } = self;
        let definition = state.definition();
        let with_stations = definition.territories().iter().filter(|territory| !territory.stations.is_empty());
        let legal = state.legal();
        let checker = TableChecker::new(state, &legal);
        let lacks_table = |territory: u32| {
            table_constituencies(state, territory)
                .into_iter()
                .any(|one| !has_current_table(state, &checker, territory, one))
        };
        let late = with_stations.filter(|territory| lacks_table(territory.number));
        let late: Vec<&str> = late.map(|territory| names::title(&territory.title, language)).collect();
        (!late.is_empty())
            .then(|| say!(language, "no up-to-date table: {territories}", territories = abbreviate(&late)))
    }
}

/// Removes the unused spare stations from the units that a step waits for, unless it waits for them alone.
fn hide_spares(state: &State, mut units: Vec<UnitId>) -> Vec<UnitId> {
    if units.iter().any(|unit| !state.is_unused_spare(unit.station)) {
        units.retain(|unit| !state.is_unused_spare(unit.station));
    }
    units
}

/// Returns the constituencies for which a territory's stations publish counts. The territorial commission signs one
/// summary table for each of them.
pub(super) fn table_constituencies(state: &State, territory: u32) -> Vec<u32> {
    let definition = state.definition();
    let stations = definition.stations_in(territory).into_iter();
    let mut shown: Vec<u32> = stations.map(|station| definition.shown_constituency(station)).collect();
    shown.retain(|constituency| *constituency != 0);
    shown.sort_unstable();
    shown.dedup();
    shown
}

/// Returns whether the territory has a summary table that still matches all of the territory's protocols.
pub(super) fn has_current_table(state: &State, checker: &TableChecker<'_>, territory: u32, constituency: u32) -> bool {
    state.territorial_table(territory, constituency).is_some_and(|table| {
        let check = checker.check_territorial(&table.body);
        check.void_sources.is_empty() && check.lines.is_empty() && check.counts.is_empty() && check.uncovered.is_empty()
    })
}

/// Describes what a seal lacks, naming stations by their codes if they have any.
fn describe_lack(state: &State, lack: &Lack, language: Language) -> String {
    let (title, units) = match lack {
        Lack::Protocols { units } if has_codes(state.definition()) => (language.say("No hand protocol"), units),
        Lack::Recounts { units } if has_codes(state.definition()) => (language.say("Awaiting a recount"), units),
        _ => return describe_prerequisite(state.definition(), lack, language),
    };
    format!("{title}: {}", abbreviate(&unit_codes(state.definition(), units)))
}
