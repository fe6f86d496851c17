//! Tests that `tamga-node erase` warns of folders that it cannot read.

use std::fs;
use std::os::unix::fs::symlink;

use tamga_ledger::kinds::ConfidentialClass;
use tamga_node::erase::{holds_shares, not_erased};
use tamga_platform::disk::OsDisk;

#[test]
fn unreadable_folders_may_still_hold_shares_and_bodies() {
    let data = tempfile::tempdir().unwrap();
    let data = data.path();
    let confidential = data.join("ledger/confidential");
    fs::create_dir_all(&confidential).unwrap();
    assert!(!holds_shares(&OsDisk, data));
    assert!(not_erased(&OsDisk, data).is_empty());

    let shares = confidential.join((ConfidentialClass::Shares as u8).to_string());
    let quarantine = data.join("quarantine");
    // Permissions do not stop root, but nobody can open a link to itself.
    symlink(&shares, &shares).unwrap();
    symlink(&quarantine, &quarantine).unwrap();
    assert!(holds_shares(&OsDisk, data));
    assert_eq!(not_erased(&OsDisk, data), [quarantine.as_path()]);
    // The same link stands in for a data folder that cannot be listed.
    assert_eq!(not_erased(&OsDisk, &quarantine), [quarantine.as_path()]);
}
