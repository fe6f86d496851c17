//! Territorial commissions: their keys, grants, tables and cases stay within their territory.

use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::definition::EmbargoRule;
use tamga_ledger::kinds::RotationReason;
use tamga_ledger::summary::compute_territorial_table;

const NORTH: u32 = 1;
const SOUTH: u32 = 2;
/// A district of the north, with station 1. Station 2 belongs to the north directly.
const DISTRICT: u32 = 3;

/// Returns an election with one constituency, joined counts and three territories.
pub(crate) fn plan_with_territories() -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, ..Plan4::new() };
    plan.choices().visitor_counts = VisitorCounts::Joined;
    plan.extra.territories = vec![
        Territory::new(NORTH, 0, title("north"), vec![2]),
        Territory::new(SOUTH, 0, title("south"), vec![3, 4]),
        Territory::new(DISTRICT, NORTH, title("district"), vec![1]),
    ];
    plan
}

fn territorial_key(territory: u32) -> SigningKey {
    key(8_000 + territory)
}

fn territorial_grant(world: &World, key: &SigningKey, territory: u32) -> KeyGrant {
    let kinds = [Kind::Key, Kind::SummaryTable, Kind::Case, Kind::UnitSetup];
    world.grant(key, HolderClass::Territorial, territory_scope(territory), &kinds)
}

fn with_commissions(mut world: World) -> World {
    let grants = [NORTH, SOUTH, DISTRICT].map(|number| territorial_grant(&world, &territorial_key(number), number));
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: grants.to_vec() }), clean());
    world
}

fn register(world: &mut World, signers: &[SigningKey], grant: &KeyGrant) -> Verdict {
    world.record(Scope::Election, &signers.iter().collect::<Vec<_>>(), &KeyRegistration { grants: vec![grant.clone()] })
}

fn member_grant(world: &World, station: u32) -> KeyGrant {
    world.grant(&key(8_100 + station), HolderClass::Member, Scope::Station(station), &[Kind::Protocol])
}

#[test]
fn the_commission_cannot_appoint_a_member_alone_or_with_its_own_territory() {
    let mut world = with_commissions(World::defined_4(&plan_with_territories()));
    let grant = member_grant(&world, 1);
    let attempts = [
        (vec![record_key(1)], Refusal::SecondSignatureMissing),
        (vec![territorial_key(DISTRICT)], Refusal::SecondSignatureMissing),
        (vec![record_key(1), territorial_key(DISTRICT)], Refusal::KeyNotAuthorised),
        (vec![territorial_key(NORTH), territorial_key(DISTRICT)], Refusal::KeyNotAuthorised),
        (vec![record_key(2), record_key(3), record_key(4)], Refusal::KeyNotAuthorised),
    ];
    for (signers, refusal) in attempts {
        assert_eq!(register(&mut world, &signers, &grant), refused(refusal));
    }
    // An observer's grant needs no second signature, and cannot carry a member's along.
    let observer = world.grant(&key(8_200), HolderClass::Observer, Scope::Election, &[Kind::Case]);
    let mixed = KeyRegistration { grants: vec![observer.clone(), grant.clone()] };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &mixed), refused(Refusal::SecondSignatureMissing));
    assert_eq!(register(&mut world, &[record_key(1)], &observer), clean());
    assert_eq!(register(&mut world, &[territorial_key(NORTH), record_key(3)], &grant), clean());
    check_story(&world);
}

#[test]
fn a_territorial_key_has_no_rights_outside_its_stations() {
    let mut world = with_commissions(World::defined_4(&plan_with_territories()));
    let district = territorial_key(DISTRICT);
    let foreign = [
        member_grant(&world, 2),
        territorial_grant(&world, &key(8_201), DISTRICT),
        world.grant(&key(8_202), HolderClass::Registry, Scope::Election, &[Kind::RollChunk]),
    ];
    for grant in &foreign {
        assert_eq!(register(&mut world, &[district.clone(), record_key(2)], grant), refused(Refusal::KeyNotAuthorised));
    }
    let setup = UnitSetup { setup: Setup::NoScanner.code() };
    assert_eq!(world.record(Scope::Unit(unit(2)), &[&district], &setup), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&district], &setup), clean());
    // The north has the same number as the constituency, which must not matter.
    for scope in [Scope::Constituency(NORTH), Scope::Election] {
        let verdict = world.record(scope, &[&territorial_key(NORTH)], &case_step(CaseState::Filed, None));
        assert_eq!(verdict, refused(Refusal::KeyNotAuthorised));
    }
    let unknown = territorial_grant(&world, &key(8_203), 9);
    assert_eq!(register(&mut world, &[record_key(1), record_key(2)], &unknown), refused(Refusal::ContentInvalid));
    check_story(&world);
}

#[test]
fn version_3_has_no_territorial_keys_and_no_second_signer() {
    let mut world = World::open_1();
    let territorial = territorial_grant(&world, &key(8_201), 1);
    assert_eq!(register(&mut world, &[record_key(1)], &territorial), refused(Refusal::ContentInvalid));
    let member = member_grant(&world, 1);
    assert_eq!(register(&mut world, &[record_key(1), record_key(2)], &member), refused(Refusal::KeyNotAuthorised));
}

#[test]
fn only_a_quorum_revokes_a_holder_and_nobody_an_organisation() {
    let mut world = World::open_4(&Plan4::new(), &[]);
    let is_holder = |id: &_| world.state.key(id).unwrap().class == HolderClass::ShareHolder;
    let holder = world.state.keys().map(|(id, _)| *id).find(is_holder).unwrap();
    let revoke = |key| KeyRevocation { keys: vec![key], reason: RotationReason::ALL[0].code() };
    for signers in [&[1][..], &[1, 2]] {
        assert_eq!(
            world.by_organisations(signers, Scope::Election, &revoke(holder)),
            refused(Refusal::GovernanceQuorum)
        );
    }
    let organisation = revoke(id(&record_key(2)));
    assert_eq!(world.by_organisations(&[1], Scope::Election, &organisation), refused(Refusal::ContentInvalid));
    assert_eq!(world.by_organisations(&[2, 3, 4], Scope::Election, &revoke(holder)), clean());
    check_story(&world);
}

/// Returns a world in which stations 1 and 2 show 12 and 15 ballots, and station 3 hides its only ballot.
fn counted_world(plan: &Plan4, time_ms: u64) -> World {
    let mut world = with_commissions(World::open_4(plan, &[1, 2, 3]));
    let ballots = [(1, 12), (2, 15), (3, 1)];
    ballots.iter().for_each(|(station, ballots)| world.admit(*station, *station, 0..*ballots));
    ballots.iter().for_each(|(station, ballots)| world.close_4(*station, [u64::from(*ballots), 0]));
    world.time_ms = world.time_ms.max(time_ms);
    assert_eq!(world.file_protocol(1, &protocol_4(1, &[7, 5, 0, 0, 0], &[])), clean());
    assert_eq!(world.file_protocol(2, &protocol_4(2, &[3, 9, 1, 1, 1], &[])), clean());
    assert!(world.file_protocol(3, &protocol_4(3, &[], &[(1, [0, 1, 0, 0, 0])])).is_accepted());
    world
}

fn computed_table(world: &World, territory: u32) -> TerritorialTable {
    let form = world.state.definition().form("test", 1).unwrap();
    compute_territorial_table(&world.state, territory, 1, form, &world.state.legal_at(world.time_ms))
}

fn sign_table(world: &mut World, signer: u32, table: &TerritorialTable, supersedes: Option<RecordId>) -> Verdict {
    world.supersede(Scope::Election, &[territorial_key(signer)], table, supersedes)
}

#[test]
fn tables_add_up_from_district_to_region_to_nation() {
    let mut world = counted_world(&plan_with_territories(), EMBARGO_MS);
    let district = computed_table(&world, DISTRICT);
    assert_eq!(sign_table(&mut world, SOUTH, &district, None), refused(Refusal::KeyNotAuthorised));
    assert_eq!(sign_table(&mut world, DISTRICT, &district, None), clean());
    let district_id = last_id(&world);
    assert_eq!(sign_table(&mut world, DISTRICT, &district, None), refused(Refusal::SupersedesInvalid));

    let mut north = computed_table(&world, NORTH);
    assert_eq!(north.table.counts, [10, 14, 1, 1, 1]);
    assert_eq!(sign_table(&mut world, DISTRICT, &north, None), refused(Refusal::KeyNotAuthorised));
    north.table.sources[0] = district_id;
    assert_eq!(sign_table(&mut world, NORTH, &north, None), clean());
    let north_id = last_id(&world);
    let north_leaf = world.state.leaf_of(&north_id).unwrap();

    // The nation's table may name the region's, but not the district's as well. Stations 3 and 4 are left out.
    let national = SummaryTable { sources: vec![north_id, district_id], ..north.table.clone() };
    let flags = [(FlagCode::SourceVoid, 1), (FlagCode::SummaryIncomplete, 2)];
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &national), flagged(&flags));

    north.table.counts[0] += 1;
    let flags = [(FlagCode::Correction, north_leaf), (FlagCode::SummaryDiffers, 1)];
    assert_eq!(sign_table(&mut world, NORTH, &north, Some(north_id)), flagged(&flags));
    check_story(&world);
}

#[test]
fn version_5_exempts_only_the_first_table_after_an_ordered_recount_from_the_correction_flag() {
    for rules in [4, 5] {
        let mut plan = plan_with_territories();
        plan.founding.rules = rules;
        let mut world = counted_world(&plan, EMBARGO_MS);
        let sign_again = |world: &mut World, territory| {
            let earlier = world.state.territorial_table(territory, 1).map(|table| table.id);
            let table = computed_table(world, territory);
            let verdict = sign_table(world, territory, &table, earlier);
            assert!(verdict.is_accepted());
            verdict.flags().iter().any(|flag| flag.code == FlagCode::Correction.number())
        };
        assert!(!sign_again(&mut world, DISTRICT) && !sign_again(&mut world, NORTH));

        let order = legal_act("1", Issuer::Supreme, ActEffect::Recount);
        assert_eq!(world.by_organisations(&[1], Scope::Station(2), &order), clean());
        let recount = Protocol { basis: ProtocolBasis::Recount.code(), ..protocol_4(2, &[4, 8, 1, 1, 1], &[]) };
        assert!(world.file_protocol(2, &recount).is_accepted());
        assert!(sign_again(&mut world, DISTRICT), "station 2 is not in the district");
        assert_eq!(sign_again(&mut world, NORTH), rules == 4);
        assert!(sign_again(&mut world, NORTH));
        check_story(&world);
    }
}

#[test]
fn a_table_cannot_include_a_hidden_ballot() {
    let mut world = counted_world(&plan_with_territories(), EMBARGO_MS);
    let honest = computed_table(&world, SOUTH);
    assert!(honest.table.counts.is_empty());
    let mut leaking = honest.clone();
    leaking.table.counts = vec![0, 1, 0, 0, 0];
    assert_eq!(sign_table(&mut world, SOUTH, &leaking, None), refused(Refusal::SmallCell));
    assert!(sign_table(&mut world, SOUTH, &honest, None).is_accepted());
    check_story(&world);
}

#[test]
fn before_the_last_station_closes_a_table_may_only_repeat_published_counts() {
    let mut plan = plan_with_territories();
    plan.choices().embargo = EmbargoRule::OwnStation;
    let mut world = counted_world(&plan, CLOSES_MS);
    let honest = computed_table(&world, NORTH);
    let mut early = honest.clone();
    early.table.counts[1] += 20;
    assert!(world.time_ms < EMBARGO_MS);
    assert_eq!(sign_table(&mut world, NORTH, &early, None), refused(Refusal::Embargo));
    assert_eq!(sign_table(&mut world, NORTH, &honest, None), clean());
    check_story(&world);
}

#[test]
fn a_territory_decides_its_own_complaints_but_not_the_appeals() {
    let mut world = with_commissions(World::enrolled_4(&plan_with_territories()));
    let [filer, _] = members(1);
    assert_eq!(world.record(Scope::Station(1), &[&filer], &case_step(CaseState::Filed, None)), clean());
    let opened = Some(last_id(&world));
    let steps = [
        (territorial_key(SOUTH), CaseState::Dismissed, refused(Refusal::KeyNotAuthorised)),
        (territorial_key(DISTRICT), CaseState::Dismissed, clean()),
        (filer, CaseState::Appealed, clean()),
        (record_key(1), CaseState::Examined, clean()),
        (territorial_key(DISTRICT), CaseState::Dismissed, refused(Refusal::CaseStateInvalid)),
        (record_key(1), CaseState::Granted, clean()),
    ];
    for (signer, state, due) in steps {
        assert_eq!(world.record(Scope::Station(1), &[&signer], &case_step(state, opened)), due, "{state:?}");
    }
    check_story(&world);
}

#[test]
fn late_complaints_and_decisions_are_flagged_and_the_commission_cannot_move_the_deadline() {
    let mut plan = Plan4::new();
    plan.choices().deadlines.complaint_filing_ms = 60_000;
    plan.choices().deadlines.complaint_decision_ms = 100_000;
    let mut world = World::enrolled_4(&plan);
    world.time_ms = CLOSES_MS + 60_001;
    let late = flagged(&[(FlagCode::ComplaintLate, CLOSES_MS + 60_000)]);
    assert_eq!(world.by_organisations(&[2], Scope::Station(1), &case_step(CaseState::Filed, None)), late);
    let opened = Some(last_id(&world));
    let deadline_ms = world.state.time_ms() + 100_000;
    let postponed = Case { deadline_ms: deadline_ms * 2, ..case_step(CaseState::Examined, opened) };
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &postponed), clean());
    world.time_ms = deadline_ms + 1;
    let verdict = world.by_organisations(&[1], Scope::Station(1), &case_step(CaseState::Dismissed, opened));
    assert_eq!(verdict, flagged(&[(FlagCode::DeadlinePassed, deadline_ms)]));
    check_story(&world);
}
