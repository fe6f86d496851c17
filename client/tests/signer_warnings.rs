//! The warnings of `tamga record` for the signers of confirmations, seals, recount orders and protocols.

use crate::legal_choices::{assert_prints, save_ledger};
use crate::prelude::*;
use tamga_author::author::DraftSet;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Content;
use tamga_ledger::tally::Outcome;
use tamga_ledger::testing::{assess, certain_results};
use tamga_test_election::doubts::counted;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, ballot_number, public};

const ACT: &str = "--number 1 --date 2025-12-05 --issuer central --document act.pdf";
const BY_TWO: &str = "--by org1 --by org2";
/// A time in the year 2100, at which an act is still pending when the test runs.
const FAR_FUTURE_MS: u64 = 4_102_444_800_000;

/// Runs `tamga record draft WHAT` on a fresh copy of the ledger, and writes `draft.cbor`.
fn draft(desk: &Desk, world: &World, what: &str) -> Ran {
    let ledger = format!("ledger-{}", world.leaves.len());
    if !desk.path(&ledger).exists() {
        save_ledger(desk, world, &ledger);
    }
    desk.write("act.pdf", "an act");
    let command = format!("record draft {what} {ledger} --genesis {} --out draft.cbor", world.state.election_id());
    desk.tamga(&command.split(' ').collect::<Vec<_>>())
}

fn record_act(world: &mut World, scope: Scope, act: &LegalAct) {
    assert!(world.by_organisations(&[1], scope, act).is_accepted());
}

#[test]
fn a_confirmation_names_the_protocol_in_force_and_shows_its_figures_to_an_offline_signer() {
    let desk = Desk::new();
    let mut world = counted(6, &[19, 7, 0, 0, 0]);
    let outcome = |world: &World| certain_results(&world.state)[0].outcome;
    assert_eq!(outcome(&world), Outcome::Undecided);
    let confirm = format!("act confirm --station North/2 --unit 1 {ACT}");
    assert_prints(&draft(&desk, &world, &confirm), 2, &["a second organisation must sign"]);
    let words = ["checked the ballots and the signed voter list", "\n  | ", "19"];
    assert_prints(&draft(&desk, &world, &format!("{confirm} {BY_TWO}")), 0, &words);

    std::fs::create_dir(desk.path("keys")).unwrap();
    tamga_keys::write_key(&OsDisk, &desk.path("keys"), tamga_keys::Purpose::Record, &record_key(2), None).unwrap();
    let sign = || desk.tamga(&["record", "sign", "draft.cbor", "--key", "keys/record.key"]);
    let signed = sign();
    assert_prints(&signed, 0, &words);
    assert!(!signed.out.contains("cannot be shown"), "{signed:?}");

    let drafted = Draft::from_bytes(&std::fs::read(desk.path("draft.cbor")).unwrap()).unwrap();
    let act = Content::decode_as::<LegalAct>(drafted.record()).unwrap();
    let ActEffect::Confirm { protocol } = act.effect else { panic!("{act:?}") };
    let saved = desk.path(&format!("protocol-{}.cbor", &protocol.to_string()[..16]));
    let mut forged = Draft::from_bytes(&std::fs::read(&saved).unwrap()).unwrap().record().clone();
    forged.body = protocol_4(1, &[6, 6, 0, 0, 0], &[]).to_bytes();
    std::fs::write(&saved, forged.to_bytes()).unwrap();
    assert_prints(&sign(), 0, &["figures cannot be shown"]);

    assert!(world.by_organisations(&[1, 2], drafted.record().scope, &act).is_accepted());
    assert_eq!(outcome(&world), Outcome::Elected);
}

#[test]
fn the_confirmations_that_end_a_dispute_are_one_file_that_is_signed_once() {
    let desk = Desk::new();
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150); 4]).found();
    (1..=4).for_each(|station| assert!(world.publish(station, &[41, 39, 0, 0, 0]).is_accepted()));
    let confirm = format!("act confirm --disputed {ACT} {BY_TWO}");
    assert_prints(&draft(&desk, &world, &confirm), 2, &["no dispute is waiting"]);
    for (station, moved) in (1..).zip([1, 4, 2, 3]) {
        assert!(world.file_copy(3, station, &[41 - moved, 39 + moved, 0, 0, 0], None).is_accepted());
    }
    assert_prints(&draft(&desk, &world, &format!("{confirm} --station North/2")), 2, &["chooses the stations itself"]);
    assert_prints(&draft(&desk, &world, &confirm), 0, &["checked the ballots and the signed voter list"]);

    std::fs::create_dir(desk.path("keys")).unwrap();
    tamga_keys::write_key(&OsDisk, &desk.path("keys"), tamga_keys::Purpose::Record, &record_key(2), None).unwrap();
    let signed = desk.tamga(&["record", "sign", "draft.cbor", "--key", "keys/record.key"]);
    assert_prints(&signed, 0, &["41", &format!("the first {} entries", world.leaves.len())]);
    assert!(!signed.out.contains("cannot be shown"), "{signed:?}");

    let set = DraftSet::from_bytes(&std::fs::read(desk.path("draft.cbor")).unwrap()).unwrap().unwrap();
    let scopes: Vec<Scope> = set.drafts().iter().map(|draft| draft.record().scope).collect();
    assert_eq!(scopes, [2, 4].map(|station| Scope::Unit(unit(station))));
    for draft in set.drafts() {
        let submission = draft.clone().sign(&[&record_key(1), &record_key(2)]).unwrap();
        assert!(world.submit(&submission).is_accepted());
    }
    assert_eq!(assess(&world.state).standing(), Standing::Settled);
}

#[test]
fn the_results_seal_warns_of_the_paper_audit_and_of_awaited_recounts() {
    let seal = format!("seal results --yes {BY_TWO}");
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    record_act(&mut world, Scope::Station(1), &legal_act("1", Issuer::Court, ActEffect::Recount));
    let newest = draft(&Desk::new(), &world, &seal);
    assert_prints(&newest, 0, &["no paper audit has been planned", "recount: North/2"]);
    assert!(!newest.err.contains("doubt"), "{newest:?}");
}

#[test]
fn the_archive_seal_warns_of_a_changed_result_and_of_a_pending_act_that_nodes_wait_for() {
    let desk = Desk::new();
    let seal = format!("seal archive --yes {BY_TWO}");
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let warnings =
        ["changed since the Results seal", "recount: North/2", "Act 2 only takes effect", "turn this seal away"];
    let calm = draft(&desk, &world, &seal);
    assert!(calm.code == 0 && !warnings.iter().any(|warning| calm.err.contains(warning)), "{calm:?}");

    let pending = LegalAct { effective_ms: FAR_FUTURE_MS, ..legal_act("2", Issuer::Central, ActEffect::Annul) };
    record_act(&mut world, Scope::Station(1), &pending);
    assert_prints(&draft(&desk, &world, &seal), 0, &warnings[2..]);

    // The recount leaves the seats undecided, so that not even `--yes` drafts the seal.
    record_act(&mut world, Scope::Station(1), &legal_act("1", Issuer::Court, ActEffect::Recount));
    assert_prints(&draft(&desk, &world, &seal), 2, &[&warnings[..3], &["could never be decided"]].concat());
}

/// Returns the arguments that draft a protocol of station 1's room by this many members.
fn protocol_by(signers: usize, figures: &str) -> String {
    let by: Vec<String> = members(1).iter().take(signers).map(|key| format!("--by {}", public(key))).collect();
    format!("protocol --station North/2 --unit 1 {} {figures}", by.join(" "))
}

#[test]
fn a_protocol_is_not_drafted_with_a_large_hidden_own_cell_or_without_a_majority() {
    const SHOWN: &str = "--lines 30,12,0,12 --counts 9,3,0,0,0";
    let desk = Desk::new();
    let world = counted(6, &[9, 3, 0, 0, 0]);
    let hidden = draft(&desk, &world, &protocol_by(2, "--lines 30,0,0,0 --remote 1=7,3,0,0,0"));
    assert_prints(&hidden, 2, &["give them with --counts"]);
    assert_prints(&draft(&desk, &world, &protocol_by(2, SHOWN)), 0, &[]);
    assert_prints(&draft(&desk, &world, &protocol_by(1, SHOWN)), 2, &["name at least 2 members"]);
}

#[test]
fn a_false_declaration_is_neither_drafted_nor_signed_and_fails_the_audit() {
    let desk = Desk::new();
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let elect = |position| format!("act elect --constituency 1 {ACT} {}", ballot_number(position));
    assert_prints(&draft(&desk, &world, &elect(2)), 2, &["outcome-false"]);
    assert_prints(&draft(&desk, &world, &format!("seal results --yes {BY_TWO}")), 0, &["revision 2"]);
    assert_prints(&draft(&desk, &world, &elect(1)), 0, &["revision 2"]);

    std::fs::create_dir(desk.path("keys")).unwrap();
    tamga_keys::write_key(&OsDisk, &desk.path("keys"), tamga_keys::Purpose::Record, &record_key(1), None).unwrap();
    let ledger = format!("ledger-{}", world.leaves.len());
    let sign = ["record", "sign", "draft.cbor", "--key", "keys/record.key", "--ledger", &ledger];
    assert_prints(&desk.tamga(&sign), 0, &[]);
    assert_prints(&desk.tamga(&sign[..5]), 0, &["has not been checked"]);
    let lie = legal_act("2", Issuer::Central, ActEffect::Elect { positions: vec![2] });
    let forged = world.draft(Scope::Constituency(1), &[&record_key(1)], &lie);
    std::fs::write(desk.path("draft.cbor"), forged.to_bytes()).unwrap();
    assert_prints(&desk.tamga(&sign), 2, &["outcome-false"]);

    record_act(&mut world, Scope::Constituency(1), &lie);
    save_ledger(&desk, &world, "false");
    let election = world.state.election_id().to_string();
    for (command, code) in [("audit", 1), ("results", 0)] {
        assert_prints(&desk.tamga(&[command, "false", "--genesis", &election]), code, &["does not follow"]);
    }
}
