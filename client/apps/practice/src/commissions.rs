//! The work of the commissions and the holders after voting, as it is played automatically.

use crate::cluster::Cluster;
use crate::keys::PASSPHRASE;
use crate::people::{CENTRE, DISTRICT, DISTRICT_TERRITORY, OBSERVERS, UNIVERSITY};
use crate::round::Round;
use crate::{StepResult, block_on};
use std::collections::BTreeSet;
use tamga_author::author::{Draft, is_release_due};
use tamga_author::drafting::{draft_stage_seal, draft_territorial_table};
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{ActEffect, Basis, Case, CaseState, Code, Issuer, LegalAct, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::sign::public_key;
use tamga_ledger::state::{RecordedCase, State};
use tamga_ledger::summary::check_territorial_table;
use tamga_ledger::tally::Remedy;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};

fn digest_of(text: &str) -> Digest {
    Digest(*blake3::hash(text.as_bytes()).as_bytes())
}

pub(crate) fn seal_voting(cluster: &Cluster) -> StepResult {
    // Only a node knows the root of the admitted voters, and the workflow asks it.
    let draft = cluster.path("voting-seal.cbor");
    let _ = std::fs::remove_file(&draft);
    cluster.run(|tasks| tasks.seal_voting(cluster.keys.file_of(CENTRE), draft))?;
    cluster.wait_for("the Voting seal", |state| state.seal(Stage::Voting).is_some()).map(drop)
}

/// Has two organisations confirm the protocols that the ledger cannot corroborate.
pub(crate) fn confirm_protocols(cluster: &Cluster, state: &State) -> StepResult {
    let causes = Results::new(state).take_certain().into_iter().flat_map(|result| result.bound.causes);
    let unconfirmed = causes.filter(|cause| cause.remedy == Remedy::Confirmation).flat_map(|cause| cause.units);
    for unit in unconfirmed.map(|listed| listed.unit).collect::<BTreeSet<UnitId>>() {
        let Some(protocol) = state.unit(unit).and_then(|recorded| recorded.protocol(Basis::Hand)) else { continue };
        let act = LegalAct {
            number: format!("{}-{}", unit.station, state.size().get()),
            date: BishkekTime::new(SystemClock.now_ms()).date().to_owned(),
            issuer: Issuer::Central.code(),
            issuer_number: 0,
            effect: ActEffect::Confirm { protocol: protocol.id },
            effective_ms: 0,
            final_act: Code::FALSE,
            document: digest_of("A confirmation in a practice election."),
        };
        cluster.record(Scope::Unit(unit), &[CENTRE, UNIVERSITY], &act)?;
    }
    Ok(())
}

/// Returns whether the holders have a total to open now. Annulments can leave one that they must keep closed.
pub(crate) fn awaits_holders(state: &State) -> bool {
    let now_ms = SystemClock.now_ms();
    let legal = state.legal_at(now_ms);
    let is_due = |constituency| {
        let latest = state.total_releases(constituency).last();
        let first_set = state.next_release(constituency, &legal).ok().filter(|_| latest.is_none());
        let is_refused =
            first_set.is_some_and(|(set, order)| order.is_none() && state.is_narrowed_by_annulments(&set, &legal));
        let is_under_way = latest.is_some_and(|release| release.opened.is_none());
        is_under_way || (is_release_due(state, constituency, &legal) && !is_refused)
    };
    state.may_release(now_ms).is_ok() && state.definition().constituencies().iter().any(|one| is_due(one.number))
}

/// Has an organisation's holder start to release the totals. It finishes once a second holder has joined in.
pub(crate) fn start_release(cluster: &Cluster, holder: &str) -> StepResult {
    let line = format!("tamga holders release {} --folder holder-{holder} --yes", cluster.url);
    let name = format!("release-{holder}");
    // A holder that has given up waiting starts again.
    cluster.shell.start(&name, &line)
}

pub(crate) fn release_totals(cluster: &Cluster) -> StepResult {
    start_release(cluster, UNIVERSITY)?;
    start_release(cluster, CENTRE)?;
    cluster.shell.finish(&format!("release-{CENTRE}"))?;
    cluster.state().map(drop)
}

/// Returns the undecided complaints that are for the district commission, or else those that are for the central one.
pub(crate) fn open_cases(state: &State, for_district: bool) -> Vec<(&RecordId, &RecordedCase)> {
    let is_for_district = |case: &RecordedCase| {
        let is_inside = |unit: &UnitId| state.definition().territory_contains(DISTRICT_TERRITORY, unit.station);
        let is_local = matches!(case.scope, Scope::Station(_) | Scope::Unit(_));
        is_local && case.state != CaseState::Appealed as u8 && state.units_of(case.scope).iter().all(is_inside)
    };
    state.cases().iter().filter(|(_, case)| case.is_open() && is_for_district(case) == for_district).collect()
}

pub(crate) fn dismiss_cases(cluster: &Cluster, state: &State, for_district: bool) -> StepResult {
    for (id, case) in open_cases(state, for_district) {
        let decision = Case {
            document: digest_of("Dismissed automatically in a practice election."),
            category: case.category,
            state: CaseState::Dismissed as u8,
            opened_by: Maybe(Some(*id)),
            deadline_ms: 0,
            target: Maybe(None),
            act: Maybe(None),
        };
        cluster.record(case.scope, &[if for_district { DISTRICT } else { CENTRE }], &decision)?;
    }
    Ok(())
}

/// Returns the constituency of a territory's stations. No territory of a practice election spans two.
fn constituency_of(state: &State, territory: u32) -> u32 {
    let definition = state.definition();
    definition.stations_in(territory).first().map_or(0, |station| definition.shown_constituency(*station))
}

/// Returns whether a territory has a summary table that matches its protocols.
pub(crate) fn has_current_table(state: &State, territory: u32) -> bool {
    state.territorial_table(territory, constituency_of(state, territory)).is_some_and(|table| {
        let check = check_territorial_table(state, &table.body, &state.legal());
        check.void_sources.is_empty() && check.lines.is_empty() && check.counts.is_empty() && check.uncovered.is_empty()
    })
}

/// Signs a territory's summary table, unless it has a current one. The central commission signs for the regions.
pub(crate) fn sign_table(cluster: &Cluster, territory: u32) -> StepResult {
    let state = cluster.state()?;
    if has_current_table(&state, territory) {
        return Ok(());
    }
    let key = cluster.keys.load_encrypted(if territory == DISTRICT_TERRITORY { DISTRICT } else { CENTRE })?;
    let form = state.definition().forms().values().next().ok_or("the election has no form")?;
    let builder = cluster.builder()?;
    let constituency = constituency_of(&state, territory);
    let (draft, _) = draft_territorial_table(&builder, &state, territory, constituency, form, &[public_key(&key)])?;
    cluster.publish(&[draft.sign(&[&key])?])
}

pub(crate) fn sign_regional_tables(cluster: &Cluster, state: &State) -> StepResult {
    let mut regions = state.definition().territories().iter().filter(|territory| territory.is_region());
    regions.try_for_each(|region| sign_table(cluster, region.number))
}

/// Drafts the Results seal for the central commission and the observers to sign.
fn draft_results_seal(cluster: &Cluster) -> StepResult<Draft> {
    let signers: Vec<_> = cluster.organisation_keys(&[CENTRE, OBSERVERS])?.iter().map(public_key).collect();
    let state = cluster.state()?;
    Ok(draft_stage_seal(&cluster.builder()?, &state, Stage::Results, &signers, None, SystemClock.now_ms())?)
}

/// Has the central commission sign the Results seal, and send it to the observers' console.
pub(crate) fn propose_results_seal(round: &Round) -> StepResult {
    let centre = &round.offices.get(CENTRE).ok_or("no central console")?.console;
    Ok(block_on(centre.play_proposal(vec![draft_results_seal(&round.cluster)?], PASSPHRASE))?)
}

pub(crate) fn seal_results(cluster: &Cluster) -> StepResult {
    let keys = cluster.organisation_keys(&[CENTRE, OBSERVERS])?;
    cluster.publish(&[draft_results_seal(cluster)?.sign(&keys.iter().collect::<Vec<_>>())?])
}
