//! A small election day that leaves a wide range of records in the ledger, for tests of what the public sees.

use crate::rehearsal::Rehearsal;
use crate::station::{ClosingRecords, Sums};
use crate::world::{CONSTITUENCIES, STATIONS, Voter, unit};
use std::sync::Arc;
use tamga_client::author::{admitted_root, voting_seal};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{
    ActEffect, CHECKS_ALL, Case, CaseState, Custody, CustodyEvent, EquipmentKind, Issuer, LegalAct,
};
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::Scope;
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_test_election::bodies::case_step;
use tamga_test_election::bodies::custody_event;
use tamga_test_election::version_4::legal_act;

/// A summary of a test election day, for use in assertions.
#[derive(Debug)]
pub struct Day {
    /// The identifications, each with its verdict.
    pub identifications: Vec<(Submission, Judgement)>,
    /// The admitted voters in order, each with the station where they voted.
    pub voters: Vec<(u32, Voter)>,
    /// The leaf index of the rejected record from a voter's second attempt to vote.
    pub second_attempt: u64,
    /// The leaf of the Voting seal.
    pub voting_seal: u64,
    /// The leaves of the hand protocols, in station order from station 1.
    pub hand_protocols: Vec<u64>,
}

/// Returns each voter with the station that they visit. That station is either the voter's own, a station in the other
/// constituency, or the station for remote voters.
#[must_use]
pub fn visits() -> Vec<(u32, Voter)> {
    let voter = |home, number| Voter { home, number };
    let local = (1..=4).flat_map(|home| (0..8).map(move |number| (home, voter(home, number))));
    let away = (8..12).flat_map(|number| [(3, voter(1, number)), (1, voter(4, number)), (5, voter(2, number))]);
    local.chain(away).collect()
}

/// Runs the whole election day: voting (in which one voter tries to vote twice), the closing of all stations, and the
/// Voting seal. If `one_missing` is set, the last hand protocol is left out.
///
/// # Panics
/// If a record is unexpectedly rejected.
pub async fn pass(rehearsal: &Rehearsal, one_missing: bool) -> Day {
    let voted = vote(rehearsal).await;
    count(rehearsal, voted, one_missing).await
}

/// The state of a test election after the voters have voted, while the stations are still open.
#[derive(Debug)]
pub struct AfterVoting {
    identifications: Vec<(Submission, Judgement)>,
    voters: Vec<(u32, Voter)>,
    second_attempt: u64,
}

/// Runs the first half of the day: all voters are identified, and one of them tries a second time.
///
/// # Panics
/// If a record is unexpectedly accepted or rejected.
pub async fn vote(rehearsal: &Rehearsal) -> AfterVoting {
    let mut identifications = Vec::new();
    let voters = visits();
    for (station, voter) in &voters {
        identifications.push(rehearsal.admit(*station, *voter).await);
    }
    let again = rehearsal.judged(&rehearsal.world.identification(1, voters[0].1)).await;
    assert!(!again.verdict.is_accepted(), "{}", again.verdict);
    AfterVoting { identifications, voters, second_attempt: again.leaf.get() }
}

/// Runs the second half of the day: the stations close and count, and voting is sealed.
///
/// # Panics
/// If a record is rejected.
pub async fn count(rehearsal: &Rehearsal, voted: AfterVoting, one_missing: bool) -> Day {
    let AfterVoting { identifications, voters, second_attempt } = voted;
    let world = Arc::clone(&rehearsal.world);
    let sums = Sums::new(CONSTITUENCIES);
    let closings: Vec<ClosingRecords> = STATIONS.iter().map(|(station, _)| world.close(*station, &sums)).collect();
    for closing in &closings {
        rehearsal.accepted(&closing.batch).await;
        rehearsal.accepted(&closing.report).await;
    }
    let applied = rehearsal.applied(1).await;
    let head = rehearsal.published(1, applied).await.checkpoint().head();
    let leaves = voters.iter().map(|(_, voter)| world.tag(*voter).roll_leaf()).collect();
    let seal = world.record_builder.seal(&world.commission, &voting_seal(&head, admitted_root(leaves))).unwrap();
    let voting_seal = rehearsal.accepted(&seal).await.leaf.get();
    let mut hand_protocols = Vec::new();
    let last = closings.len() - 1;
    for (place, closing) in closings.into_iter().enumerate() {
        rehearsal.accepted(&closing.machine).await;
        if let Some(opening) = &closing.opening {
            rehearsal.accepted(opening).await;
        }
        if !(one_missing && place == last) {
            hand_protocols.push(rehearsal.accepted(&closing.hand).await.leaf.get());
        }
    }
    if !one_missing {
        for record in world.remote_openings(&sums) {
            rehearsal.accepted(&record).await;
        }
    }
    court(rehearsal).await;
    Day { identifications, voters, second_attempt, voting_seal, hand_protocols }
}

/// The serial numbers of three pieces of equipment. The first is a scanner that passed its checklist and is in use at
/// station 1. The second is a modem that was lost at station 1. The third is a printer that is
/// [registered](enter_printer) at station 2 but never checked.
pub const SERIALS: [&str; 3] = ["KEG-0117", "МОДЕМ-9", "PRN-2-1"];

/// Records the custody of a scanner and a modem at station 1.
///
/// # Panics
/// If a record is rejected.
pub async fn enter_equipment(rehearsal: &Rehearsal) {
    let [scanner, modem, _] = SERIALS;
    for (serial, item, event, seals, checks) in [
        (scanner, EquipmentKind::Scanner, CustodyEvent::Enter, &[][..], 0),
        (scanner, EquipmentKind::Scanner, CustodyEvent::Seal, &["KG-771", "KG-772"], 0),
        (scanner, EquipmentKind::Scanner, CustodyEvent::Store, &["KG-771", "KG-772"], 0),
        // One seal fewer than when the scanner was stored.
        (scanner, EquipmentKind::Scanner, CustodyEvent::Check, &["KG-771"], CHECKS_ALL),
        (scanner, EquipmentKind::Scanner, CustodyEvent::Deploy, &["KG-771", "KG-772"], 0),
        (modem, EquipmentKind::Modem, CustodyEvent::Enter, &[], 0),
        (modem, EquipmentKind::Modem, CustodyEvent::Lose, &[], 0),
    ] {
        let seals = seals.iter().map(|seal| (*seal).to_owned()).collect();
        custody(rehearsal, 1, Custody { seals, checks, ..custody_event(item, serial, event) }).await;
    }
}

/// Submits a custody record for the arrival of a printer at station 2. It is independent of all earlier records.
///
/// # Panics
/// If the record is rejected.
pub async fn enter_printer(rehearsal: &Rehearsal) {
    custody(rehearsal, 2, custody_event(EquipmentKind::Printer, SERIALS[2], CustodyEvent::Enter)).await;
}

/// Submits a custody record signed by two members of the station's unit.
async fn custody(rehearsal: &Rehearsal, station: u32, body: Custody) {
    let members = rehearsal.world.keys.members(station);
    let keys: Vec<_> = members.iter().map(sign::public_key).collect();
    let draft = rehearsal.world.record_builder.draft(Scope::Unit(unit(station)), &keys, &body).unwrap();
    rehearsal.accepted(&draft.sign(&members.iter().collect::<Vec<_>>()).unwrap()).await;
}

/// Annuls station 2 by an act of its precinct commission, files a complaint, and has a court cancel the act. The
/// results end up unchanged.
async fn court(rehearsal: &Rehearsal) {
    let world = &rehearsal.world;
    let record_builder = &world.record_builder;
    let commission = sign::public_key(&world.commission);
    let act = |number: &str, issuer: Issuer, effect: ActEffect| LegalAct {
        date: "2025-12-03".to_owned(),
        issuer_number: 2,
        final_act: u8::from(issuer > Issuer::Central),
        document: Digest([7; 32]),
        ..legal_act(number, issuer, effect)
    };
    let scope = Scope::Unit(unit(2));
    let annul =
        record_builder.legal_act(&[commission], scope, &act("5/2", Issuer::Precinct, ActEffect::Annul)).unwrap();
    let annul = annul.sign(&[&world.commission]).unwrap();
    let annulled = annul.signed.id();
    rehearsal.accepted(&annul).await;
    let complaint =
        Case { target: Maybe(Some(annulled)), document: Digest([8; 32]), ..case_step(CaseState::Filed, None) };
    let complaint = record_builder.case(commission, scope, &complaint).unwrap().sign(&[&world.commission]).unwrap();
    rehearsal.accepted(&complaint).await;
    let cancel = act("17", Issuer::Court, ActEffect::Cancel { act: annulled });
    let cancel = record_builder.legal_act(&[commission], Scope::Election, &cancel).unwrap();
    rehearsal.accepted(&cancel.sign(&[&world.commission]).unwrap()).await;
}
