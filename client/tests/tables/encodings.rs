//! Tables that are not UTF-8, in the commands that read them.

use crate::cards::{assert_prints, program};
use encoding_rs::{WINDOWS_1250, WINDOWS_1251};
use std::fs;
use tempfile::TempDir;

#[test]
fn every_command_that_reads_a_table_takes_an_encoding() {
    let mut commands = vec![String::new()];
    let mut readers = 0;
    while let Some(command) = commands.pop() {
        let help = program().line(&format!("--lang en {command} --help")).run_blocking().ended_with(0).out;
        let listed = help.lines().skip_while(|line| *line != "Commands:");
        let names = listed.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        commands.extend(
            names
                .filter(|name| name.starts_with(char::is_lowercase) && *name != "help")
                .map(|name| format!("{command} {name}")),
        );
        let signs = ["sheet <NAME>", "<ROLE=COLUMN>", ".ods"];
        if signs.iter().any(|sign| help.contains(sign)) {
            assert!(help.contains("--encoding <NAME>"), "tamga{command}");
            readers += 1;
        }
    }
    assert!(readers >= 15, "{readers}");
}

#[test]
fn names_reach_the_ballot_only_in_a_named_encoding_which_the_mapping_keeps() {
    let folder = TempDir::new().unwrap();
    let table = "Station,Voters,Invalid,Wałęsa,Dvořák\n1,900,5,300,200\n2,800,7,250,310\n";
    fs::write(folder.path().join("t.csv"), WINDOWS_1250.encode(table).0).unwrap();
    let define = |options: &str| {
        let line =
            format!("--lang en protocols define t.csv --rule majority --column candidate=4..5 --out e {options}");
        program().in_folder(&folder).line(&line).run_blocking()
    };
    assert_prints(&define(""), 2, &["line 1: the text is not UTF-8", "--encoding windows-1251"]);
    assert_prints(&define("--encoding polish"), 2, &["not a known encoding"]);
    assert!(!folder.path().join("e").exists());
    assert_prints(&define("--encoding cp1250"), 0, &["Wałęsa", "Dvořák"]);
    assert!(fs::read_to_string(folder.path().join("e/columns.toml")).unwrap().contains("encoding = \"windows-1250\""));
}

#[test]
fn remembered_encoding_reads_the_next_table_but_never_garbles_utf8() {
    let folder = TempDir::new().unwrap();
    let table = "УИК;Асанов Азамат;Бекова Айгуль;Действительные\n1;30;20;50\n2;45;15;60\n3;41;12;53\n";
    fs::write(folder.path().join("old"), WINDOWS_1251.encode(table).0).unwrap();
    fs::write(folder.path().join("new"), table).unwrap();
    for (arguments, code, expected) in [
        ("old --encoding windows-1251", 0, "Асанов Азамат"),
        ("old", 0, "Асанов Азамат"),
        ("new", 2, "use --encoding utf-8"),
        ("new --encoding utf-8", 0, "Асанов Азамат"),
        ("old", 2, "--encoding windows-1251"),
    ] {
        let line = format!("--lang en analyse table {arguments} --columns-file columns.toml --out report");
        assert_prints(&program().in_folder(&folder).line(&line).run_blocking(), code, &[expected]);
    }
}
