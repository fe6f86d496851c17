//! Without any safety option, nothing is destroyed or published, and weak elections are refused.

use crate::legal_choices::{real, shipped_text, without_placeholders};
use crate::prelude::*;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use tamga_author::author::ceremony::choose_threshold;
use tamga_keys::{Passphrase, Purpose, rewrite_key};
use tamga_ledger::kinds::{Case, Code, Content};

const PASSPHRASE: &str = "mountain river meadow horse";

/// Writes the smallest built-in election as a real one, with one change.
fn define_real(desk: &Desk, from: &str, to: &str) {
    desk.write("election.toml", &without_placeholders(&real(&shipped_text("example-small-v6"))).replace(from, to));
}

fn draft_genesis(desk: &Desk) -> Ran {
    desk.run("--json ceremony draft .")
}

/// Returns a desk with a copy of a counted election, and the arguments that name it.
fn prepare_copy() -> (Desk, String) {
    let mut world = World::newest().opened();
    world.vote_and_count();
    let desk = Desk::new();
    world.save_copy(&desk.path("copy"));
    (desk, format!("copy --genesis {}", world.scribe.election()))
}

#[test]
fn real_election_needs_four_organisations_ten_ballots_and_ceilings() {
    let desk = Desk::new();
    define_real(&desk, "", "");
    assert_prints(&draft_genesis(&desk), 2, &["at least 4 organisations"]);
    desk.add_card("court", 4);
    draft_genesis(&desk).ended_with(0);
    for (from, to, code) in [
        ("cell_papers_min = 10", "cell_papers_min = 9", "ceremony.small_counts"),
        ("voters_max = 3000", "", "ceremony.no_ceiling"),
    ] {
        define_real(&desk, from, to);
        assert_prints(&draft_genesis(&desk), 2, &[code]);
        assert_prints(&desk.run("--json election check election.toml"), 2, &[code]);
        desk.write("election.toml", &shipped_text("example-small-v6").replace(from, to));
        draft_genesis(&desk).ended_with(0);
    }
}

#[test]
fn majority_of_holders_is_the_default_and_a_real_elections_minimum() {
    let mut election = tamga_ledger::kinds::Election::clone(World::newest().state.election().unwrap());
    let defaults = [3, 4, 5, 6, 7].map(|holders| choose_threshold(&election, holders, None).unwrap());
    assert_eq!(defaults, [2, 3, 3, 4, 4]);
    assert_eq!(choose_threshold(&election, 7, Some(2)).unwrap(), 2);
    election.real = Code::TRUE;
    assert!(choose_threshold(&election, 7, Some(3)).is_err());
    assert_eq!(choose_threshold(&election, 7, Some(4)).unwrap(), 4);
}

#[test]
fn real_election_refuses_unencrypted_keys_and_opens_an_encrypted_one_that_others_can_read() {
    let desk = Desk::new();
    desk.add_card("court", 4);
    define_real(&desk, "", "");
    let id = draft_genesis(&desk).ended_with(0).json()["election_id"].as_str().unwrap().to_owned();
    let path = desk.keys("cec");
    let sign = format!("ceremony sign . --id {id} --key {path}");
    assert_prints(&desk.run(&sign), 2, &["tamga-node protect-keys cec-keys"]);
    assert!(!desk.path("cec.share.json").exists());
    let protection = (&Passphrase::new(PASSPHRASE), &OsEntropy as _);
    rewrite_key(&OsDisk, &desk.path("cec-keys"), Purpose::Record, &key("cec/record"), protection).unwrap();
    // Every file on a FAT stick has such a mode.
    std::fs::set_permissions(desk.path(&path), Permissions::from_mode(0o755)).unwrap();
    desk.program(&sign).env("TAMGA_PASSPHRASE", PASSPHRASE).run_blocking().ended_with(0);

    desk.write("voters.csv", "pin,station\n10101199000001,1\n");
    desk.write("registry.hex", &"03".repeat(32));
    desk.write("commission.hex", &"04".repeat(32));
    let keys = "--registry-key registry.hex --commission-key commission.hex";
    let import = format!("roll import voters.csv --genesis {id} {keys} --definition election.toml --out roll");
    assert_prints(&desk.run(&import), 2, &["tamga registry tag-key --from"]);
}

#[test]
fn export_and_mirror_replace_their_own_files_but_not_the_users() {
    let (desk, ledger) = prepare_copy();
    for options in ["", "--spreadsheet --lang ru", "--spreadsheet --lang en", ""] {
        desk.run(&format!("export {ledger} --out tables {options}")).ended_with(0);
    }
    let own = "Number,Name\n1,Arin\n";
    for (path, command) in [
        ("tables/candidates.csv", format!("export {ledger} --out tables")),
        ("notes/doubts.csv", format!("export {ledger} --out notes")),
        ("site/index.html", format!("mirror {ledger} site")),
    ] {
        desk.write(path, own);
        assert_prints(&desk.run(&command), 2, &[&format!("{path} already exists")]);
        assert_eq!(desk.read(path), own.as_bytes());
    }
}

#[test]
fn decision_is_encrypted_unless_published_and_its_signer_is_told() {
    let (desk, ledger) = prepare_copy();
    let text = "The complaint of the voter 10101199000001 is granted.";
    desk.write("decision.txt", text);
    let sign = format!("record sign case.cbor --key {}", desk.keys("cec"));
    let case = format!("record draft case {ledger} --by cec --document decision.txt --out case.cbor");
    let decide = format!("{case} --state granted --opened-by {}", "ab".repeat(32));
    for (options, is_public) in [("", false), ("--publish", true)] {
        let drafted = desk.run(&format!("{decide} {options}")).ended_with(0);
        let draft = Draft::from_bytes(&desk.read("case.cbor")).unwrap();
        let digest = Content::decode_as::<Case>(draft.record()).unwrap().document;
        assert_eq!(digest == tamga_ledger::documents::digest_file(text.as_bytes()), is_public);
        for ran in [drafted, desk.run("record show case.cbor"), desk.run(&sign).ended_with(0)] {
            assert_eq!(ran.err.contains("will be published"), is_public, "{ran:?}");
        }
    }
    assert_prints(&desk.run(&format!("{case} --state filed --publish")), 2, &["only a decision"]);
}
