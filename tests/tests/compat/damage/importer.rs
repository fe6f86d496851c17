//! The folder from which a commission imports its tables: the journal, the mapping and the audit cache.

use std::fs;
use std::path::Path;
use std::time::Duration;

use tamga_tests::program::{tamga, tamga_node};

use super::run::{Access, Script};
use super::{Campaign, Role};
use crate::site::Site;

const TABLE: &str = include_str!("../../../../client/data/samples/results.csv");
const IMPORTS: &str = "config/tamga/imports";
const PUBLISH: &str =
    "--json protocols publish demo results.csv --count hand --key demo/rehearsal/cec/organisation/record.key";

/// Imports the table, and leaves the journal that a kill just before the end would have left.
async fn import_and_keep_journal(site: &Site, journal: &Path) {
    let mut import = site.program(&tamga(), PUBLISH).spawn();
    let round = loop {
        if let Ok(round) = fs::read(journal) {
            break round;
        }
        assert!(!import.has_ended(), "the import ended before its journal was seen");
        tokio::time::sleep(Duration::from_millis(1)).await;
    };
    import.wait().ended_with(0);
    fs::write(journal, round).unwrap();
}

#[tokio::test]
async fn import_keeps_every_damaged_file_and_recovers_or_names_it() {
    // A rehearsal starts the node program that is next to `tamga`.
    assert_eq!(tamga_node().parent(), tamga().parent());
    let mut site = Site::new();
    fs::write(site.path("results.csv"), TABLE).unwrap();
    site.run("protocols define results.csv --rule majority --out demo").await;
    site.serve("--json protocols rehearse demo", "serving").await;
    let folder = fs::read_dir(site.path(IMPORTS)).unwrap().next().unwrap().unwrap().path();
    import_and_keep_journal(&site, &folder.join("last-round.records")).await;

    let role = Role {
        script: Script { command: PUBLISH, access: Access::Prints("\"unchanged\": 12"), pages: &[] },
        folders: &[IMPORTS],
        essential: &["last-round.records", "/checkpoint"],
        rebuilt: &[],
        edited: &[".toml"],
    };
    let mut campaign = Campaign::new(usize::MAX);
    campaign.check(&site, &role).await;
    campaign.assert_passed();

    // An import that brings its own mapping does not read the saved one, but must not overwrite its damage either.
    let mapping = folder.join("columns.toml");
    fs::copy(&mapping, site.path("own.toml")).unwrap();
    fs::write(&mapping, "[colu").unwrap();
    let command = format!("{PUBLISH} --mapping own.toml");
    let outcome = Script { command: &command, ..role.script }.run(&site, |_| false).await;
    assert!(outcome.code == Some(2) && outcome.names(&mapping), "{outcome:?}");
    assert_eq!(fs::read_to_string(mapping).unwrap(), "[colu");
}
