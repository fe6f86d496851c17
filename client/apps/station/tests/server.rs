//! Serves a desk's pages on loopback.

use std::sync::Arc;
use tamga_keys::{Purpose, write_key};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_station::Desk;
use tamga_station::pages::{Pages, SigningMember, SitePlan};
use tamga_test_client::key;
use tamga_words::Language;
use tempfile::TempDir;

/// Serves the pages of a desk with these members, two of whom sign. Returns the host and the folder of the members'
/// keys.
pub(crate) async fn serve(desk: Desk, members: &[&str]) -> (String, TempDir) {
    serve_shared(Arc::new(desk), members).await
}

/// Like [`serve`], for a desk that the caller keeps using.
pub(crate) async fn serve_shared(desk: Arc<Desk>, members: &[&str]) -> (String, TempDir) {
    let keys = tempfile::tempdir().unwrap();
    let member = |name: &&str| {
        let folder = keys.path().join(name);
        OsDisk.create_dir_all(&folder).unwrap();
        write_key(&OsDisk, &folder, Purpose::Record, &key(&format!("{name} 1")), None).unwrap();
        SigningMember { name: (*name).to_owned(), key: folder.join(Purpose::Record.file()) }
    };
    let plan = SitePlan {
        desk,
        members: members.iter().map(member).collect(),
        quorum: 2,
        disk: Arc::new(OsDisk),
        language: Language::En,
        site: Some("https://ledger.example".to_owned()),
        browser_token: "browser".to_owned(),
        device_token: "device".to_owned(),
        rehearsal: true,
    };
    let pages = Pages::listen(plan, 0).await.unwrap();
    let host = pages.address().split('/').nth(2).unwrap().to_owned();
    tokio::spawn(pages.serve());
    (host, keys)
}
