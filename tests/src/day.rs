//! A small election day that leaves a wide range of records in the ledger, for tests of what the public sees.

use crate::holders::release_totals;
use crate::rehearsal::Rehearsal;
use crate::wait::until;
use crate::world::{STATIONS, Voter, unit};
use tamga_author::author::admitted_root;
use tamga_author::counting::ShareRecipients;
use tamga_author::drafting::draft_stage_seal;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{
    ActEffect, CHECKS_ALL, Case, CaseState, Code, Custody, CustodyEvent, EquipmentKind, Issuer, LegalAct, Stage,
};
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::Scope;
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_test_election::bodies::case_step;
use tamga_test_election::bodies::custody_event;
use tamga_test_election::planned::legal_act;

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

/// Returns each voter with the station that they visit. Each constituency has six remote voters, two at each of three
/// stations, which is the fewest stations whose total the holders open.
#[must_use]
pub fn visits() -> Vec<(u32, Voter)> {
    let voter = |home, number| Voter { home, number };
    let local = (1..=4).flat_map(|home| (0..8).map(move |number| (home, voter(home, number))));
    let trips = [(3, 1, 8), (4, 2, 8), (5, 1, 10), (1, 4, 8), (2, 3, 8), (5, 3, 10)];
    let away = trips.map(|(station, home, first)| [first, first + 1].map(|number| (station, voter(home, number))));
    local.chain(away.into_iter().flatten()).collect()
}

/// Runs a [`Plan::whole_day`](crate::Plan::whole_day): [`vote`], and then [`count`].
///
/// # Panics
/// If a record is unexpectedly rejected.
pub async fn pass(rehearsal: &Rehearsal) -> Day {
    let voted = vote(rehearsal).await;
    count(rehearsal, voted).await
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

/// Runs the second half of the day: the stations close, voting is sealed, the stations count, the holders open the
/// totals, and a court cancels an annulment.
///
/// # Panics
/// If a record is rejected.
pub async fn count(rehearsal: &Rehearsal, voted: AfterVoting) -> Day {
    let AfterVoting { identifications, voters, second_attempt } = voted;
    let world = &rehearsal.world;
    rehearsal.end_voting_hours().await;
    let closings = STATIONS.map(|(station, _)| (station, world.close(station)));
    for (_, closing) in &closings {
        rehearsal.clean(&closing.batch).await;
        rehearsal.clean(&closing.report).await;
    }
    let voting_seal = seal(rehearsal, Stage::Voting, &voters).await.1.leaf.get();
    let holders = ShareRecipients::from_state(&rehearsal.audit().await.state).unwrap();
    let mut hand_protocols = Vec::new();
    for (station, closing) in closings {
        for record in [Some(closing.machine), closing.opening].iter().flatten() {
            rehearsal.clean(record).await;
        }
        hand_protocols.push(rehearsal.clean(&closing.hand).await.leaf.get());
        for proof in world.prove(station, &closing.hidden, &holders) {
            rehearsal.clean(&proof).await;
        }
    }
    release_totals(rehearsal).await;
    court(rehearsal).await;
    Day { identifications, voters, second_attempt, voting_seal, hand_protocols }
}

/// Seals a stage after the polls have closed. `voters` are the admitted ones, which only the Voting seal needs.
///
/// # Panics
/// If the seal is rejected.
pub async fn seal(rehearsal: &Rehearsal, stage: Stage, voters: &[(u32, Voter)]) -> (Submission, Judgement) {
    let world = &rehearsal.world;
    let state = until("the nodes to publish the admission table", async || {
        rehearsal.agreed(rehearsal.ids()).await;
        let state = rehearsal.audit().await.state;
        let waiting = state.units_without_admissions().count();
        if waiting == 0 { Ok(state) } else { Err(waiting) }
    })
    .await;
    let organisations = rehearsal.founded.organisations.iter().take(if stage == Stage::Voting { 1 } else { 2 });
    let signers: Vec<_> = organisations.map(|organisation| &organisation.record).collect();
    let keys: Vec<_> = signers.iter().copied().map(sign::public_key).collect();
    let root = admitted_root(voters.iter().map(|(_, voter)| world.tag(*voter).roll_leaf()).collect());
    let draft = draft_stage_seal(&world.record_builder, &state, stage, &keys, Some(root), world.clock().now_ms());
    let record = draft.unwrap().sign(&signers).unwrap();
    let judged = rehearsal.accepted(&record).await;
    (record, judged)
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
        final_act: Code::from(issuer > Issuer::Central),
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
