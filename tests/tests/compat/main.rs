//! Folders that earlier versions wrote must open in every later version (`tests/compat/README.md`).

#![allow(clippy::unwrap_used, reason = "test code")]

mod answers;
mod client;
mod damage;
mod ledgers;
mod node;
mod offices;
mod release_05deb4a2;
mod release_8e30e5d8;
mod services;
mod site;
mod version_4;
mod version_5;
mod version_6;
mod write_node;

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use serde_json::Value;

fn folders() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("compat")
}

/// Defines a test for each stored folder or file, and lists their names in `OPENED`.
macro_rules! open_stored {
    ($($test:ident: $name:literal => $check:expr;)*) => {
        const OPENED: &[&str] = &[$($name),*];
        $(
            #[tokio::test]
            async fn $test() {
                $check($name).await;
            }
        )*
    };
}

open_stored! {
    pin_part_and_station_of_79e1e5b_open: "client-79e1e5b" => client::check_files;
    rehearsal_of_b40eb4a_delivers_its_records_and_names_0_6_0: "services-b40eb4a" => services::check_rehearsal;
    version_5_ledgers_keep_their_results: "rules-5.jsonl" => ledgers::check_file;
    desks_nodes_and_consoles_of_fa166e16_open_and_name_0_6_0: "services-fa166e16" => version_5::check_services;
    inbox_and_parallel_count_of_fa166e16_open_and_name_0_6_0: "inbox-fa166e16" => version_5::check_inbox;
    offices_of_fa166e16_continue_a_founding: "offices-fa166e16" => version_5::check_offices;
    version_6_ledgers_keep_their_results: "rules-6.jsonl" => ledgers::check_file;
    nodes_and_holder_of_11cfef1f_continue: "nodes-11cfef1f" => version_6::check_nodes;
    commands_keep_the_exit_codes_and_json_fields_of_bb471c21: "answers-bb471c21" => answers::check_answers;
    elections_of_every_version_are_audited_and_served: "elections-05deb4a2" => release_05deb4a2::check_elections;
    version_3_station_of_05deb4a2_delivers_its_protocol: "rules-3-05deb4a2" => release_05deb4a2::check_version_3;
    deployment_of_05deb4a2_seals_its_results: "deployment-05deb4a2" => release_05deb4a2::check_deployment;
    inbox_mirror_and_monitor_of_05deb4a2_continue: "observers-05deb4a2" => release_05deb4a2::check_observers;
    practice_election_of_05deb4a2_opens_and_names_0_6_0: "practice-05deb4a2" => release_05deb4a2::check_practice;
    deployment_of_8e30e5d8_delivers_a_protocol_and_opens_its_total: "deployment-8e30e5d8" => release_8e30e5d8::check_deployment;
    import_inbox_caches_and_alarms_of_8e30e5d8_continue: "imports-8e30e5d8" => release_8e30e5d8::check_imports;
    interrupted_records_file_of_8e30e5d8_is_finished: "records-8e30e5d8" => release_8e30e5d8::check_interrupted_records;
    practice_election_of_8e30e5d8_continues: "practice-8e30e5d8" => release_8e30e5d8::check_practice;
    example_election_in_the_manual_of_8e30e5d8_is_valid: "manual-8e30e5d8" => release_05deb4a2::check_example;
}

#[test]
fn every_stored_folder_is_opened_by_a_test() {
    let nodes = node::list_folders();
    let stored = fs::read_dir(folders()).unwrap().map(|entry| entry.unwrap().path());
    let is_opened = |path: &PathBuf| nodes.contains(path) || OPENED.iter().any(|name| path.ends_with(name));
    let unopened: Vec<_> = stored.filter(|path| !is_opened(path) && !path.ends_with("README.md")).collect();
    assert!(unopened.is_empty(), "add these to open_stored!: {unopened:#?}");
}

/// Restores a stored folder's files into `to`, checking each one against the manifest.
fn unpack(folder: &Path, to: &Path) {
    for line in fs::read_to_string(folder.join("MANIFEST")).unwrap().lines() {
        let [length, digest, path] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let bytes = fs::read(folder.join("files").join(path)).unwrap();
        let path = to.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, bytes).unwrap();
        // Preallocated logs have hundreds of megabytes of trailing zeros, so restore those as a hole.
        let file = fs::File::options().read(true).write(true).open(&path).unwrap();
        file.set_len(length.parse().unwrap()).unwrap();
        let found = blake3::Hasher::new().update_reader(file).unwrap().finalize();
        assert_eq!(found.to_hex().as_str(), digest, "{} from {} was changed", path.display(), folder.display());
        // Git does not preserve this mode, and key files that others can read are rejected.
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }
}

/// Asserts that `found` has every value of `stored`. It may have further fields.
#[track_caller]
fn assert_keeps(found: &Value, stored: &Value, path: &str) {
    match (found, stored) {
        (Value::Object(_), Value::Object(fields)) => {
            for (name, value) in fields {
                assert_keeps(&found[name], value, &format!("{path}.{name}"));
            }
        }
        (Value::Array(found), Value::Array(stored)) if found.len() == stored.len() => {
            for (index, (found, stored)) in found.iter().zip(stored).enumerate() {
                assert_keeps(found, stored, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(found, stored, "{path}"),
    }
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().unwrap_or_else(|| panic!("{name}"))
}

fn number(value: &Value, name: &str) -> u64 {
    value[name].as_u64().unwrap_or_else(|| panic!("{name}"))
}

fn list<'a>(value: &'a Value, name: &str) -> &'a [Value] {
    value[name].as_array().unwrap_or_else(|| panic!("{name}"))
}
