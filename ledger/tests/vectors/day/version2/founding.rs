//! Vectors for the definition, keys, statements and releases.

use super::{PLACES, statement};
use crate::prelude::*;
use tamga_ledger::kinds::ClosureReason;

pub fn run(day: &mut Day, parts: &[DefinitionPart]) {
    let commission = record_key(1);
    let signers = [&commission];
    let one = Scope::Unit(unit(1));
    let early = statement(3, None, "");
    day.record("a statement before the definition", Scope::Election, &[&record_key(2)], &early, &clean());
    day.record("a statement about a unit that nothing defines yet", one, &[&record_key(2)], &early, &refused(106));
    day.record(
        "a unit closed before the definition",
        one,
        &signers,
        &UnitClosure { reason: ClosureReason::Connection.code() },
        &refused(108),
    );
    for (number, part) in parts.iter().enumerate() {
        day.record(&format!("definition part {number}"), Scope::Election, &signers, part, &clean());
    }
    keys(day);
    statements(day);
    releases(day);
}

fn keys(day: &mut Day) {
    let closes = day.world.grant(&key(50), HolderClass::Member, Scope::Station(1), &[Kind::UnitClosure]);
    let body = KeyRegistration { grants: vec![closes] };
    day.record("a member who may close units", Scope::Election, &[&record_key(1)], &body, &refused(107));
    let mut grants = vec![day.world.grant(
        &registry_key(),
        HolderClass::Registry,
        Scope::Election,
        &[Kind::RollChunk, Kind::RollAmendment, Kind::Identification],
    )];
    for (station, ..) in PLACES {
        let scope = Scope::Unit(unit(station));
        let device = device_key(station);
        let scanner = scanner_key(station);
        grants.push(day.world.grant(&device, HolderClass::Device, scope, &[Kind::Identification, Kind::Statement]));
        grants.push(day.world.grant(&scanner, HolderClass::Scanner, scope, &[Kind::BallotBatch]));
        for member in 1..=2 {
            let kinds =
                [Kind::StationPhase, Kind::IdentificationVoid, Kind::TotalOpening, Kind::Protocol, Kind::Statement];
            let member = member_key(station, member);
            grants.push(day.world.grant(&member, HolderClass::Member, Scope::Station(station), &kinds));
        }
    }
    let body = KeyRegistration { grants };
    day.record("registry, devices, scanners, members", Scope::Election, &[&record_key(1)], &body, &clean());
}

fn statements(day: &mut Day) {
    let all = Scope::Election;
    let one = Scope::Unit(unit(1));
    let node = promise_key(1);
    let member = member_key(1, 1);
    let mut say = |what: &str, scope: Scope, key: &SigningKey, body: &Statement, due: &Due| {
        day.record(what, scope, &[key], body, due);
    };
    let runs = statement(1, Some(1), "tamga-node 2");
    say("a node says which program it runs", all, &node, &runs, &clean());
    say("a node says that it runs none", all, &node, &statement(1, None, ""), &refused(107));
    say("a node says what it runs in a unit", one, &node, &runs, &refused(107));
    say("an organisation says that it runs a program", all, &record_key(1), &runs, &refused(107));
    say("a member has opened a probe", Scope::Station(1), &member, &statement(2, Some(2), ""), &clean());
    say("a member has opened nothing", Scope::Station(1), &member, &statement(2, None, ""), &refused(107));
    say("a device states something", one, &device_key(1), &statement(8, None, "ок"), &clean());
    say("a scanner whose grant does not list statements", one, &scanner_key(1), &statement(8, None, ""), &refused(100));
    say("topic 0", all, &node, &statement(0, None, ""), &refused(107));
    say("topic 9", all, &node, &statement(9, None, ""), &refused(107));
    let long = "ө".repeat(128);
    say("256 bytes of text", all, &node, &statement(3, None, &long), &clean());
    say("257 bytes of text", all, &node, &statement(3, None, &(long + ".")), &refused(107));
    for control in ['\0', '\n', '\u{1f}', '\u{7f}', '\u{9f}'] {
        let what = format!("text with U+{:04X}", u32::from(control));
        say(&what, all, &node, &statement(3, None, &format!("a{control}")), &refused(107));
    }
    say("text with U+00A0 and U+0020", all, &node, &statement(3, None, "a\u{a0} b"), &clean());
    say("about a constituency", Scope::Constituency(2), &record_key(3), &statement(3, None, ""), &clean());
    say("about no constituency", Scope::Constituency(3), &record_key(3), &statement(3, None, ""), &refused(106));
    let two = [&record_key(1), &record_key(2)];
    day.record("a statement of two", all, &two, &statement(3, None, ""), &refused(100));
}

fn releases(day: &mut Day) {
    let keys: Vec<SigningKey> = (1..=3).map(record_key).collect();
    let all: Vec<&SigningKey> = keys.iter().collect();
    let mut decide = |what: &str, keys: &[&SigningKey], version: &str, digests: &[u8], due: &Due| {
        let digests = digests.iter().map(|byte| Digest([*byte; 32])).collect();
        let body = Governance::Release { version: version.to_owned(), digests };
        day.record(what, Scope::Election, keys, &body, due);
    };
    decide("a release", &all, "2.0.0-rc.1+b", &[1, 2], &clean());
    decide("a release of two organisations", &all[..2], "2.0.0", &[1], &refused(200));
    decide("a release of two organisations, without programs", &all[..2], "2.0.0", &[], &refused(200));
    decide("a release without programs", &all, "2.0.0", &[], &refused(107));
    decide("a release of 16 programs", &all, "2.0.0", &(0..16).collect::<Vec<u8>>(), &clean());
    decide("a release of 17 programs", &all, "2.0.0", &(0..17).collect::<Vec<u8>>(), &refused(107));
    decide("programs not ascending", &all, "2.0.0", &[2, 1], &refused(107));
    decide("a program twice", &all, "2.0.0", &[1, 1], &refused(107));
    decide("a release without a name", &all, "", &[1], &refused(107));
    decide("a name of 64 letters", &all, &"a".repeat(64), &[1], &clean());
    decide("a name of 65 letters", &all, &"a".repeat(65), &[1], &refused(107));
    decide("a name with another letter", &all, "2.0_0", &[1], &refused(107));
    decide("a name with a line's end", &all, "2.0\n", &[1], &refused(107));
}
