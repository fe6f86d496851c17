//! A ledger of protocols. Constituency 1 has stations 1 and 2 and remote votes, and gives five seats to lists.
//! Constituency 2 has stations 3 to 5, and one seat. Each station has 100 voters, except station 5, which has 20.

use super::{FILE, FIRST, elect};
use crate::kit::protocols::ProtocolsPlan;
use crate::prelude::*;
use tamga_ledger::definition::{BallotNumbers, LinkedLedger};
use tamga_ledger::kinds::{Basis, Code, ProtocolBasis};

const COUNTS: [u64; 5] = [50, 30, 4, 0, 2];
const SECOND: Scope = Scope::Constituency(2);

impl Day {
    /// Builds the ledger of protocols.
    pub fn protocols() -> Self {
        let mut day = define();
        register_keys(&mut day);
        day.publish("a protocol during the embargo", 1, &hand_protocol(&day, 1, &COUNTS), &refused(170));
        let total = day.world.state.build_remote_total(Basis::Hand, COUNTS.to_vec());
        day.organisations("a remote total during the embargo", &[1], FIRST, &total, &refused(170));
        day.seal_4("the Voting seal before the polls close", &[1], Stage::Voting, &refused(191));
        day.world.time_ms = EMBARGO_MS;
        refuse_protocols(&mut day);
        publish_protocols(&mut day);
        let in_force = publish_remote_totals(&mut day);
        day.record_act("the lists with seats, before any seal", FIRST, elect(&[1, 2]));
        day.record_act("a winner whom the missing station cannot change", SECOND, elect(&[1]));
        day.seal_4("the Voting seal without a Roll seal", &[1], Stage::Voting, &clean());
        day.seal_4("the Roll seal without holders", &[1], Stage::Roll, &clean());
        day.seal_4("the Results seal by the commission alone", &[1], Stage::Results, &refused(280));
        day.seal_4("the Results seal", &[1, 2], Stage::Results, &clean());
        day.publish("a protocol after that seal", 5, &hand_protocol(&day, 5, &COUNTS), &refused(105));
        day.replace("a remote total after that seal", FIRST, Some(in_force), &total, &refused(105));
        day.record_act("a recount order, which leaves the counts in the totals", Scope::Station(3), ActEffect::Recount);
        day.replace("a remote total after that order", FIRST, Some(in_force), &total, &flagged(&[20, 37, 80]));
        day.finish(&[])
    }

    fn replace<B: Body>(&mut self, what: &str, scope: Scope, earlier: Option<RecordId>, body: &B, due: &Due) {
        self.altered(what, scope, &[&key(915)], body, |record: &mut Record| record.supersedes = Maybe(earlier), due);
    }

    fn publish<B: Body>(&mut self, what: &str, station: u32, body: &B, due: &Due) {
        self.replace(what, Scope::Unit(unit(station)), None, body, due);
    }
}

fn hand_protocol(day: &Day, station: u32, counts: &[u64]) -> Protocol {
    day.world.published_protocol(station, Basis::Hand, counts.iter().sum(), counts)
}

fn define() -> Day {
    let mut plan = ProtocolsPlan::plain(&[3, 3], &[(1, 100), (1, 100), (2, 100), (2, 100), (2, 20)]);
    plan.constituencies[0].seats = 5;
    plan.settings().remote_ballots_max = vec![50, 0];
    plan.extra.ballot_numbers = vec![BallotNumbers::new(1, vec![2, 5, 41])];
    let parameters = vec![("method".into(), "dhondt".into()), ("threshold".into(), "5%".into())];
    plan.extra.counting_rules = vec![CountingRule::new(1, "closed-lists".into(), parameters)];
    let presentation = plan.extra.presentation.as_mut().unwrap();
    presentation.has_against_all = false;
    presentation.links = vec![LinkedLedger::new(title("Referendum"), "https://referendum.example".into())];
    let mut day = Day::founded(plan.election());
    day.routine("the definition", |world| {
        *world = plan.try_found().unwrap();
        world.time_ms = NOON_MS;
    });
    day
}

fn register_keys(day: &mut Day) {
    let daily = day.world.daily_delegation(1, &key(915));
    day.organisations("the commission's daily key", &[1], Scope::Election, &daily, &clean());
    for (what, class, due) in
        [("a member's key", HolderClass::Member, refused(100)), ("an observer's key", HolderClass::Observer, clean())]
    {
        let grants = vec![day.world.grant(&key(950), class, Scope::Station(1), &[Kind::Countersign])];
        day.organisations(what, &[1, 2], Scope::Election, &KeyRegistration { grants }, &due);
    }
}

fn refuse_protocols(day: &mut Day) {
    let valid = hand_protocol(day, 1, &COUNTS);
    let place = Scope::Unit(unit(1));
    day.record("another organisation's protocol", place, &[&record_key(2)], &valid, &refused(100));
    day.replace("a correction of nothing", place, Some(day.last_id()), &valid, &refused(109));
    let small = hand_protocol(day, 1, &[2, 1, 0, 0, 0]);
    let mut large = small.clone();
    large.cells[0].papers = 10;
    for (what, body, code) in [
        (
            "a transcription",
            Protocol { basis: ProtocolBasis::Transcribed.code(), scan: Maybe(Some(FILE)), ..valid.clone() },
            107,
        ),
        ("votes against all, which the ballot lacks", hand_protocol(day, 1, &[50, 30, 4, 1, 2]), 107),
        ("too few ballots to show", Protocol { counts: vec![2, 1, 0, 0, 0], ..valid.clone() }, 171),
        ("counts and a cell", Protocol { cells: small.cells.clone(), ..valid }, 160),
        ("neither counts nor a cell", Protocol { cells: Vec::new(), ..small }, 160),
        ("counts withheld without need", large, 160),
    ] {
        day.publish(what, 1, &body, &refused(code));
    }
}

fn publish_protocols(day: &mut Day) {
    day.publish("a scanner's count", 1, &day.world.published_protocol(1, Basis::Machine, 86, &COUNTS), &clean());
    let surplus = day.world.published_protocol(1, Basis::Hand, 85, &COUNTS);
    day.publish("more ballots than voters", 1, &surplus, &with_details(&[(79, 85)]));
    let scan = ProtocolScan::new(day.last_id(), FILE);
    day.publish("its scan", 1, &scan, &clean());
    day.publish("a scan of another unit's protocol", 2, &scan, &refused(107));
    let broken = Protocol { counts: vec![500, 30, 4, 0, 2], ..hand_protocol(day, 2, &COUNTS) };
    day.publish("a mistyped count", 2, &broken, &with_details(&[(6, 0), (79, 86), (80, 100)]));
    let corrected = Protocol { explanation: 1, ..day.world.published_protocol(2, Basis::Hand, 90, &COUNTS) };
    day.replace(
        "its correction, with a shortfall",
        Scope::Unit(unit(2)),
        Some(day.last_id()),
        &corrected,
        &flagged(&[20]),
    );
    let raise = legal_act("2", Issuer::Central, ActEffect::RaiseCapacity { constituency: 2, ballots: 110 });
    day.organisations("a higher ceiling", &[1, 2], Scope::Unit(unit(3)), &raise, &clean());
    day.publish("ballots above it", 3, &hand_protocol(day, 3, &[90, 20, 1, 0, 0]), &with_details(&[(80, 110)]));
    day.publish("a small station without its counts", 4, &hand_protocol(day, 4, &[2, 1, 0, 0, 0]), &clean());
}

/// Returns the id of the hand total that is left in force.
fn publish_remote_totals(day: &mut Day) -> RecordId {
    let valid = day.world.state.build_remote_total(Basis::Hand, vec![10, 20, 0, 0, 0]);
    day.replace("a constituency without remote votes", SECOND, None, &valid, &refused(106));
    type Change = fn(&mut RemoteTotal);
    let cases: [(&str, Change, Due); 8] = [
        ("a remote total with an unknown basis", |total| total.basis = Code::from_number(2), refused(107)),
        ("an unknown explanation", |total| total.explanation = 8, refused(107)),
        ("remote counts withheld without need", |total| total.counts.clear(), refused(107)),
        ("a count too many", |total| total.counts.push(0), refused(107)),
        ("too few remote ballots to show", |total| total.counts = vec![1, 0, 0, 0, 0], refused(171)),
        ("remote votes against all", |total| total.counts.swap(0, 3), refused(107)),
        ("counts that are not the ballots", |total| total.ballots += 1, refused(107)),
        ("the scanners' remote total", |total| total.basis = Basis::Machine.code(), clean()),
    ];
    for (what, change, due) in cases {
        let mut total = valid.clone();
        change(&mut total);
        day.replace(what, FIRST, None, &total, &due);
    }
    let small = day.world.state.build_remote_total(Basis::Hand, vec![1, 2, 0, 0, 0]);
    day.replace("a small remote total without its counts", FIRST, None, &small, &clean());
    let earlier = day.last_id();
    day.replace("a second total", FIRST, None, &valid, &refused(109));
    day.replace("a correction without a reason", FIRST, Some(earlier), &valid, &flagged(&[20, 37]));
    day.last_id()
}
