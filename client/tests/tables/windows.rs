//! Checkpoints, keys and dates as Windows saves them and as people type them.

use super::tamga;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tamga_author::author::iso_date;
use tamga_ledger::kinds::RotationReason;
use tamga_ledger::sign::public_key;
use tamga_platform::disk::OsDisk;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, key};
use tamga_verify::source::download;

fn saved_on_windows(text: &str) -> [Vec<u8>; 4] {
    let crlf = text.replace('\n', "\r\n");
    let utf16 = format!("\u{feff}{crlf}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    [format!("\u{feff}{text}").into(), text.trim_end().into(), crlf.into(), utf16]
}

#[test]
fn a_checkpoint_saved_on_windows_is_verified() {
    let world = World::newest();
    let folder = tempfile::tempdir().unwrap();
    let [copy, saved] = ["copy", "saved.txt"].map(|name| folder.path().join(name).display().to_string());
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    download(&source, &world.trust, &OsDisk, copy.as_ref(), |_, _| {}).unwrap();
    let note = std::fs::read_to_string(folder.path().join("copy/checkpoint")).unwrap();
    let genesis = world.scribe.election().to_string();
    let exit_codes = |bytes: &[u8]| {
        std::fs::write(&saved, bytes).unwrap();
        let extends = tamga(&["checkpoint", &copy, "--genesis", &genesis, "--since-file", &saved]);
        [extends.0, tamga(&["verify", &saved, "--genesis", &genesis, "--ledger", &copy]).0]
    };
    for bytes in saved_on_windows(&note) {
        assert_eq!(exit_codes(&bytes), [0, 0]);
    }
    let [.., forged] = saved_on_windows(&note.replacen('\n', "\n1", 1));
    assert!(!exit_codes(&forged).contains(&0));
}

#[test]
fn pins_policies_shares_and_proofs_saved_on_windows_are_read() {
    let world = World::newest();
    let folder = tempfile::tempdir().unwrap();
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    download(&source, &world.trust, &OsDisk, &folder.path().join("copy"), |_, _| {}).unwrap();
    let run = |line: &str| drop(crate::cards::program().at_home(&folder).line(line).run_blocking().ended_with(0));
    let write = |name: &str, bytes: &[u8]| std::fs::write(folder.path().join(name), bytes).unwrap();
    let genesis = world.scribe.election();
    run(&format!("trust add test {genesis} copy"));
    write("policy", world.trust.policy().to_string().as_bytes());
    let response = serde_json::json!({ "cbor": BASE64.encode(source.receipt(1).to_bytes()) });
    write("receipt", format!("{response:#}").as_bytes());
    let commission = key("cec/record");
    let revoked = [public_key(&key("device 1")).id()];
    let draft = world.scribe.revoke_keys(&[public_key(&commission)], &revoked, RotationReason::Compromised).unwrap();
    write("draft", draft.bytes());
    write("share", &serde_json::to_vec_pretty(&draft.share(&commission).unwrap()).unwrap());
    for (file, command) in [
        ("tamga/trust.toml", "checkpoint test"),
        ("policy", "watch test --once --state state --policy policy --stall 99999999999"),
        ("share", "record merge draft share --out record"),
        ("receipt", "verify receipt --ledger copy"),
    ] {
        for bytes in saved_on_windows(&std::fs::read_to_string(folder.path().join(file)).unwrap()) {
            write(file, &bytes);
            run(command);
        }
    }
}

#[test]
fn roll_keys_saved_on_windows_give_the_same_roll() {
    let folder = tempfile::tempdir().unwrap();
    let [table, registry, commission, out] =
        ["voters.csv", "registry", "commission", "roll"].map(|name| folder.path().join(name).display().to_string());
    std::fs::write(&table, "pin,station\n10000000000001,1\n").unwrap();
    std::fs::write(&commission, "22".repeat(32)).unwrap();
    let rolls = saved_on_windows(&("11".repeat(32) + "\n")).map(|key| {
        std::fs::write(&registry, key).unwrap();
        let keys = ["--registry-key", &registry, "--commission-key", &commission, "--genesis", &"33".repeat(32)];
        let (code, printed) = tamga(&[&["roll", "import", &table, "--out", &out], &keys[..]].concat());
        assert_eq!(code, 0, "{printed}");
        std::fs::read(&out).unwrap()
    });
    assert!(rolls.iter().all(|roll| *roll == rolls[0]));
}

#[test]
fn dates_are_read_as_people_type_them() {
    for text in ["2025-12-05", "05.12.2025", "5.12.2025 г.", "05.12.2025-ж.", "2025/12/5"] {
        assert_eq!(iso_date(text).as_deref(), Ok("2025-12-05"), "{text}");
    }
    for text in ["05/12/2025", "31.02.2025", "05.12.25", "5 December", ""] {
        assert!(iso_date(text).is_err(), "{text}");
    }
}

#[test]
fn an_acts_date_and_number_are_checked_by_their_options() {
    let draft = |number: &str, date: &str| {
        let options = ["--number", number, "--date", date, "--issuer", "central", "--document", "absent"];
        let place = ["record", "draft", "act", "annul", "absent", "--genesis", &"33".repeat(32), "--out", "absent"];
        tamga(&[&place[..], &options].concat()).1
    };
    assert!(draft("12/3", "05/12/2025").contains("--date"));
    assert!(draft("12#3", "05.12.2025").contains("--number"));
    assert!(!draft("12/3", "05.12.2025").contains("--date"));
}

#[test]
fn zipped_copy_of_a_ledger_gives_advice_to_unpack_it() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("copy.ZIP");
    std::fs::write(&copy, b"PK\x03\x04").unwrap();
    for (language, expected) in [("en", "unpack it"), ("ru", "распакуйте")] {
        let (code, printed) =
            tamga(&["results", copy.to_str().unwrap(), "--genesis", &"ab".repeat(32), "--lang", language]);
        assert!(code == 2 && printed.contains(expected), "{printed}");
    }
}
