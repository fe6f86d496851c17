//! A ledger of rules version 5 that shows the bodies which that version adds: delegated keys, a plan with a method, and
//! counts of piles.
//!
//! Station 1 has 10 ballots for constituency 1, and station 3 has 10 for constituency 2. Station 2 has a roll but no
//! voters, and station 4 has neither.

mod parallel;
mod whole;

use crate::kit::founding::organisation_name;
use crate::prelude::*;
use tamga_ledger::kinds::BallotCondition;

pub(super) const QUORUM: [u32; 3] = [1, 3, 4];
pub(super) const STATION_1: [u64; 5] = [6, 3, 1, 0, 0];
pub(super) const METHOD: AuditMethod = AuditMethod::new(900_000, 0, 600_000);

// The seeds of the delegated keys. The second digit is the organisation's number.
pub(super) const FIRST_BOARD: [u32; 2] = [920, 930];
const SECOND_BOARD: [u32; 2] = [921, 931];
const THIRD_BOARD: [u32; 2] = [922, 940];

impl Day {
    /// The day of version 5.
    pub fn version_5() -> Self {
        let mut day = vote(5);
        delegate(&mut day);
        let plan = plan_audit(&mut day);
        count_first(&mut day, plan);
        count_again(&mut day, plan);
        revoke(&mut day, plan);
        sign_daily(&mut day);
        day.checked()
    }

    pub(super) fn board<B: Body>(&mut self, what: &str, seeds: [u32; 2], station: u32, body: &B, due: &Due) {
        let keys = seeds.map(key);
        self.record(what, Scope::Unit(unit(station)), &keys.each_ref(), body, due);
    }
}

pub(super) fn vote(rules: u32) -> Day {
    let mut plan = Plan4::plain();
    plan.founding.rules = rules;
    let mut day = Day::founded(plan.election());
    day.routine("the definition, keys, rolls and holders", |world| {
        *world = World::enrolled_4(&plan);
        world.appoint_holders();
    });
    day.routine("the Roll seal and the voting", |world| {
        assert!(world.seal(Stage::Roll).is_accepted());
        for station in 1..=4 {
            assert!(world.report(unit(station), Phase::Open, Counters::default()).is_accepted());
        }
        world.admit(1, 1, 0..10);
        world.admit(3, 3, 0..10);
    });
    day.routine("the stations close", |world| {
        (1..).zip([[10, 0], [0, 0], [0, 10], [0, 0]]).for_each(|(station, ballots)| world.close_4(station, ballots));
    });
    day.routine("the Voting seal and the protocols", |world| {
        assert!(world.seal_voting_4().is_accepted());
        let nobody = [(1, [0; 5]), (2, [0; 5])];
        let protocols = [
            protocol_4(1, &STATION_1, &nobody[1..]),
            protocol_4(2, &[], &nobody),
            protocol_4(3, &[6, 4, 0, 0, 0], &nobody[..1]),
            protocol_4(4, &[], &nobody),
        ];
        (1..).zip(&protocols).for_each(|(station, body)| assert!(world.file_protocol(station, body).is_accepted()));
    });
    day
}

pub(super) fn delegation(day: &Day, organisation: u32, seeds: &[u32], stations: &[u32]) -> Delegation {
    let units: Vec<_> = stations.iter().copied().map(unit).collect();
    let grants = seeds.iter().map(|seed| day.world.delegated_grant(organisation, &key(*seed), &units));
    Delegation::new(organisation_name(organisation), grants.collect())
}

fn delegate(day: &mut Day) {
    let valid = delegation(day, 2, &[920, 921, 922], &[1, 2, 4]);
    let changed = |change: &dyn Fn(&mut Vec<DelegatedGrant>)| {
        let mut body = valid.clone();
        change(&mut body.grants);
        body
    };
    let of_third = delegation(day, 3, &[920], &[1]).grants;
    let member = vec![day.world.delegated_grant(2, &member_key(1, 1), &[unit(1)])];
    let cases: [(&str, &[u32], Delegation, Due); 14] = [
        ("the commission delegates for another organisation", &[1], valid.clone(), refused(100)),
        ("a delegation with a second signer", &[2, 3], valid.clone(), refused(100)),
        ("a delegation without keys", &[2], changed(&Vec::clear), refused(107)),
        ("a key that is listed twice", &[2], delegation(day, 2, &[920, 920], &[1]), refused(107)),
        ("a delegated key for seals", &[2], changed(&|all| all[0].kinds.insert(0, Kind::Seal as u16)), refused(107)),
        ("a delegated key without units", &[2], delegation(day, 2, &[920], &[]), refused(107)),
        ("a unit that does not exist", &[2], delegation(day, 2, &[920], &[99]), refused(107)),
        ("units out of order", &[2], changed(&|all| all[0].units.reverse()), refused(107)),
        (
            "a key that was proven for another organisation",
            &[2],
            changed(&|all| all.clone_from(&of_third)),
            refused(121),
        ),
        ("a member's key", &[2], changed(&|all| all.clone_from(&member)), refused(120)),
        ("an organisation delegates three keys", &[2], valid.clone(), clean()),
        ("another organisation claims one of them", &[3], delegation(day, 3, &[920], &[1]), refused(120)),
        ("a second organisation delegates", &[3], delegation(day, 3, &[930, 931], &[1, 2, 3, 4]), clean()),
        ("a third organisation delegates", &[4], delegation(day, 4, &[940], &[1, 2, 3]), clean()),
    ];
    for (what, signers, body, due) in cases {
        day.organisations(what, signers, Scope::Election, &body, &due);
    }
    let onward = delegation(day, 2, &[923], &[1]);
    day.record("a delegated key delegates", Scope::Election, &[&key(920)], &onward, &refused(100));
}

fn plan_audit(day: &mut Day) -> RecordId {
    let roll_ms = day.world.time_ms + 3_600_000;
    let plan = AuditPlan { constituencies: vec![1, 2], risk_limit_ppm: 50_000, roll_ms };
    for (what, method, due) in [
        ("a stake below half", AuditMethod::new(499_999, 0, 0), refused(107)),
        ("a stake above the whole", AuditMethod::new(1_000_001, 0, 0), refused(107)),
        ("too large a sample", AuditMethod::new(900_000, 10_001, 0), refused(107)),
        ("a turnout above the roll", AuditMethod::new(900_000, 0, 1_000_001), refused(107)),
        ("a plan with the highest figures", AuditMethod::new(1_000_000, 10_000, 1_000_000), clean()),
        ("it is replaced before the dice are rolled", METHOD, clean()),
    ] {
        day.organisations(what, &QUORUM, Scope::Election, &BettingPlan::new(plan.clone(), method), &due);
    }
    let id = day.world.leaves.last().unwrap().id;
    day.board("a count before the dice", FIRST_BOARD, 1, &found(id, &[1], &STATION_1, &[]), &refused(292));
    day.world.time_ms = roll_ms;
    let seed = AuditSeed { plan: id, dice: "31415926535897932384".to_owned() };
    day.organisations("the dice", &QUORUM, Scope::Election, &seed, &clean());
    let later = BettingPlan::new(AuditPlan { roll_ms: roll_ms + 3_600_000, ..plan }, AuditMethod::new(500_000, 0, 0));
    day.organisations("another method after the dice", &QUORUM, Scope::Election, &later, &refused(293));
    id
}

pub(super) fn found(plan: RecordId, piles: &[u32], counts: &[u64], mismatches: &[u32]) -> PileCount {
    let count = AuditCount {
        plan,
        condition: BallotCondition::Intact.code(),
        counts: counts.to_vec(),
        mismatches: mismatches.to_vec(),
        line: 0,
    };
    PileCount::new(count, piles.to_vec())
}

fn count_first(day: &mut Day, plan: RecordId) {
    let shown = found(plan, &[1], &STATION_1, &[]);
    day.organisations("record keys sign a count of piles", &[2, 3], Scope::Unit(unit(1)), &shown, &refused(100));
    day.board("two keys of one organisation", [920, 921], 1, &shown, &refused(280));
    day.board("a count of version 1", FIRST_BOARD, 1, &shown.count, &refused(107));
    let hidden = found(plan, &[1], &[], &[]);
    for (what, station, body, due) in [
        ("a unit that is not assigned", 3, hidden.clone(), refused(100)),
        ("a unit with neither ballots nor a roll", 4, hidden.clone(), refused(291)),
        ("a count of no piles", 1, found(plan, &[], &[], &[]), refused(107)),
        ("a pile that is not planned", 1, found(plan, &[3], &[], &[]), refused(107)),
        ("piles out of order", 1, found(plan, &[2, 1], &STATION_1, &[]), refused(107)),
        ("the shown pile without its counts", 1, hidden.clone(), refused(107)),
        ("the counts of a hidden pile", 1, found(plan, &[2], &STATION_1, &[]), refused(107)),
        ("a mismatch in a pile that was not counted", 1, found(plan, &[1], &STATION_1, &[2]), refused(107)),
        ("too few ballots to show", 1, found(plan, &[1], &[1, 0, 0, 0, 0], &[]), refused(171)),
        ("the board types 1010", 1, found(plan, &[1], &[6, 3, 1_010, 0, 0], &[]), with_details(&[(75, 1)])),
        ("it counts the unit's other pile later", 1, found(plan, &[2], &[], &[]), clean()),
        ("a hall that reported nobody has ballots", 2, found(plan, &[1], &[], &[1]), with_details(&[(75, 1)])),
    ] {
        day.board(what, FIRST_BOARD, station, &body, &due);
    }
    let moved = delegation(day, 2, &[920], &[1, 3]);
    day.organisations("a key is assigned other units", &[2], Scope::Election, &moved, &clean());
    day.board("it counts its new unit", FIRST_BOARD, 3, &hidden, &clean());
    day.board("it counts a former unit", FIRST_BOARD, 2, &found(plan, &[2], &[], &[]), &refused(100));
}

fn count_again(day: &mut Day, plan: RecordId) {
    let shown = found(plan, &[1], &STATION_1, &[]);
    day.board("the same board counts again", FIRST_BOARD, 1, &shown, &refused(100));
    day.board("a board with one of its members counts again", [921, 930], 1, &shown, &refused(100));
    day.board("another board counts again", SECOND_BOARD, 1, &shown, &clean());
    day.board("a third count", THIRD_BOARD, 1, &shown, &refused(293));
    day.board("a third count among other piles", THIRD_BOARD, 1, &found(plan, &[1, 2], &STATION_1, &[]), &refused(293));
    let mut broken = found(plan, &[2], &[], &[]);
    broken.count.condition = BallotCondition::SealsBroken.code();
    day.board("a second count finds broken seals", THIRD_BOARD, 1, &broken, &with_details(&[(76, 3)]));
}

fn sign_daily(day: &mut Day) {
    let all = Scope::Election;
    let [first, third, fourth] = [915, 935, 945].map(key);
    let mut tables = day.world.daily_delegation(3, &third);
    tables.grants[0].kinds = vec![Kind::SummaryTable as u16];
    day.organisations("an organisation delegates a power that it lacks", &[3], all, &tables, &refused(107));
    for (organisation, daily) in [(1, &first), (3, &third), (4, &fourth)] {
        let body = day.world.daily_delegation(organisation, daily);
        day.organisations("an organisation delegates a daily key", &[organisation], all, &body, &clean());
    }
    let onward = day.world.daily_delegation(3, &key(936));
    day.record("a daily key delegates", all, &[&third], &onward, &refused(100));

    let grants = vec![day.world.grant(&key(950), HolderClass::Registry, all, &[Kind::RollChunk])];
    let keys = KeyRegistration { grants };
    day.record("the commission cosigns with its daily key", all, &[&record_key(1), &first], &keys, &refused(100));
    day.record("two daily keys register a key", all, &[&first, &third], &keys, &clean());

    let place = Scope::Unit(unit(2));
    let raise = legal_act("1", Issuer::Central, ActEffect::RaiseCapacity { constituency: 1, ballots: 99 });
    day.record("the commission vouches with two keys", place, &[&record_key(1), &first], &raise, &refused(280));
    let annul = legal_act("2", Issuer::Supreme, ActEffect::Annul);
    day.record("three keys of two organisations", place, &[&record_key(3), &third, &fourth], &annul, &refused(200));
    day.record("a quorum of daily keys", place, &[&first, &third, &fourth], &annul, &clean());
    let seal = day.world.seal_of(Stage::Results);
    day.record("daily keys sign a seal", all, &[&first, &third], &seal, &refused(100));

    let filed = Case { category: 2, document: Digest([4; 32]), ..case_step(CaseState::Filed, None) };
    day.record("a daily key files a case", place, &[&third], &filed, &clean());
    let opened_by = Maybe(Some(day.world.leaves.last().unwrap().id));
    let step = |state: CaseState| Case { state: state as u8, opened_by, ..filed.clone() };
    day.record("the commission's daily key decides it", place, &[&first], &step(CaseState::Dismissed), &clean());
    day.record("another organisation appeals", place, &[&fourth], &step(CaseState::Appealed), &refused(223));
    day.organisations("the filer's record key appeals", &[3], place, &step(CaseState::Appealed), &clean());
}

fn revoke(day: &mut Day, plan: RecordId) {
    let revocation = |seeds: &[u32]| {
        let mut keys: Vec<_> = seeds.iter().map(|seed| id(&key(*seed))).collect();
        keys.sort_unstable();
        KeyRevocation { keys, reason: RotationReason::Lost.code() }
    };
    let cases: [(&str, &[u32], &[u32], Due); 5] = [
        ("the commission revokes another organisation's key", &[1], &[921], refused(200)),
        ("an organisation revokes another's key with its own", &[2], &[921, 931], refused(200)),
        ("an organisation revokes its own key", &[2], &[921], clean()),
        ("it revokes that key again", &[2], &[921], refused(124)),
        ("a quorum revokes a delegated key", &QUORUM, &[931], clean()),
    ];
    for (what, signers, seeds, due) in cases {
        day.organisations(what, signers, Scope::Election, &revocation(seeds), &due);
    }
    let pile = found(plan, &[2], &[], &[]);
    day.board("revoked keys count", SECOND_BOARD, 2, &pile, &refused(123));
    let revived = delegation(day, 2, &[921], &[1]);
    day.organisations("a revoked key is delegated again", &[2], Scope::Election, &revived, &refused(120));

    let new = key(929);
    let rotation = organisation_keys(
        &day.world.state.election_id(),
        2,
        &new,
        public(&standby_key(2)),
        RotationReason::Compromised,
    );
    day.organisations("a stolen record key is replaced", &QUORUM, Scope::Election, &rotation, &clean());
    day.board("a key that it had delegated counts", THIRD_BOARD, 2, &pile, &refused(123));
    let fresh = delegation(day, 2, &[924], &[2]);
    day.record("the new record key delegates", Scope::Election, &[&new], &fresh, &clean());
    day.board("the new key counts", [924, 940], 2, &pile, &clean());
}
