//! Each role's program, its files, and what it shows while they are intact.

use std::fs;

use serde_json::Value;
use tamga_platform::disk::OsDisk;
use tamga_platform::stored::StoredFile;

use super::files::Snapshot;
use super::run::{Access, Script};
use super::{Campaign, Role, is_among};
use crate::site::Site;
use crate::{folders, text, unpack};

/// The election of `client-79e1e5b`, which is the only folder with promises.
const PROMISES_ELECTION: &str = "2cfeabedb5b06f9dcc4b7f09934e0eb6e89edde0be498a1cd1a2e1fe39997be0";

pub(super) async fn check_all(campaign: &mut Campaign) {
    check_offices(campaign).await;
    check_inbox(campaign).await;
    check_holder(campaign).await;
    let mut site = Site::unpack("services-fa166e16", "127.57.0.1").await;
    // No server runs yet, so the station has only its own files.
    check_station(campaign, &site).await;
    check_monitor(campaign, &site).await;
    site.check_nodes(&["cec", "university", "observers"]).await;
    check_auditor(campaign, &site).await;
    check_mirror(campaign, &site).await;
    check_consoles(campaign, &site).await;
}

/// Saves JSON files again with a checksum, as the current programs do whenever they change one.
fn add_checksums(site: &Site, folder: &str, names: &[&str]) {
    for file in Snapshot::take(&site.path(""), &[folder]).files().filter(|file| is_among(file, names)) {
        let file = StoredFile::new(&OsDisk, site.path("").join(file));
        file.write_json(&file.read_json::<Value>().unwrap().unwrap()).unwrap();
    }
}

/// Returns the pages and texts that `facts.json` lists for a program.
fn list_pages<'a>(site: &'a Site, program: &str) -> Vec<(&'a str, &'a str)> {
    let mut pages = Vec::new();
    for (path, parts) in site.facts["pages"][program].as_object().unwrap() {
        pages.extend(parts.as_array().unwrap().iter().map(|part| (path.as_str(), part.as_str().unwrap())));
    }
    pages
}

const fn expect_output<'a>(command: &'a str, result: &'static str) -> Script<'a> {
    Script { command, access: Access::Prints(result), pages: &[] }
}

async fn check_auditor(campaign: &mut Campaign, site: &Site) {
    let role = Role {
        script: expect_output("--json results kg", "\"verified\""),
        folders: &["cache", "config"],
        essential: &["/checkpoint"],
        rebuilt: &["/entries$"],
        edited: &["trust.toml"],
    };
    // The stored audit cache has an older version, so the program would replace it without reading it.
    role.script.run_intact(site).await;
    campaign.check(site, &role).await;
}

async fn check_monitor(campaign: &mut Campaign, site: &Site) {
    unpack(&folders().join("client-79e1e5b"), &site.path("old"));
    let command = format!(
        "--json watch old/copy --genesis {PROMISES_ELECTION} --state monitor --promises old/station/promises --once"
    );
    let role = Role {
        script: expect_output(&command, "\"size\":18"),
        folders: &["monitor", "old/station/promises"],
        essential: &["monitor/", ".promise"],
        rebuilt: &[],
        edited: &[],
    };
    role.script.run_intact(site).await;
    campaign.check(site, &role).await;
}

/// The mirror is a few entries behind its source, so each run has to build on its files.
async fn check_mirror(campaign: &mut Campaign, site: &Site) {
    site.run("mirror kg source").await;
    let latest = fs::read(site.path("source/checkpoint")).unwrap();
    fs::copy(site.path("source/checkpoints/35"), site.path("source/checkpoint")).unwrap();
    site.run("mirror source mirror --genesis kg").await;
    fs::write(site.path("source/checkpoint"), latest).unwrap();
    let role = Role {
        script: expect_output("--json mirror source mirror --genesis kg", "\"verified\""),
        folders: &["mirror", "mirror.work"],
        essential: &["mirror/genesis", "/checkpoint$", "mirror/tile/entries/000.p/35"],
        rebuilt: &["mirror/documents/"],
        edited: &[],
    };
    campaign.check(site, &role).await;
}

async fn check_holder(campaign: &mut Campaign) {
    let mut site = Site::unpack("services-b40eb4a", "127.56.0.1").await;
    site.check_nodes(&["node-1", "node-2", "node-3", "node-4"]).await;
    let role = Role {
        script: expect_output("--json holders verify small --folder holder-cec", "\"verified\""),
        folders: &["holder-cec"],
        essential: &["holder-cec/journal", "/checkpoint", ".key"],
        rebuilt: &[],
        edited: &[],
    };
    // This renews the holder's audit cache, as in `check_auditor`.
    role.script.run_intact(&site).await;
    campaign.check(&site, &role).await;
}

async fn check_station(campaign: &mut Campaign, site: &Site) {
    add_checksums(site, "village", &["enrolment.json"]);
    let mut pages = list_pages(site, "village");
    pages.push(("/en", "Station 5002"));
    let role = Role {
        script: Script { command: "station --folder village --no-browser", access: Access::Station, pages: &pages },
        folders: &["village"],
        essential: &["/book", "/annex", "/records$", "enrolment.json", "voters.pack"],
        rebuilt: &["device.token", ".synced"],
        edited: &[],
    };
    role.script.run_intact(site).await;
    campaign.check(site, &role).await;
}

async fn check_consoles(campaign: &mut Campaign, site: &Site) {
    add_checksums(site, "laptop", &["appointments.json"]);
    fs::create_dir(site.path("laptop/requests")).unwrap();
    site.run(
        "key request --key district/record.key --class registry --genesis kg --out laptop/requests/registry.request",
    )
    .await;
    let mut pages = list_pages(site, "laptop");
    pages.push(("/en/requests", "Keys and holders"));
    let role = Role {
        script: Script {
            command: "commission kg --folder laptop --no-browser",
            access: Access::Browser,
            pages: &pages,
        },
        folders: &["laptop"],
        essential: &["appointments.json", ".request", ".packed"],
        rebuilt: &[],
        edited: &[],
    };
    campaign.check(site, &role).await;
    let command = "commission kg --folder central --key cec/organisation/record.key --no-browser";
    let pages = [("/en/queue", text(&site.facts, "draft"))];
    let script = Script { command, access: Access::Browser, pages: &pages };
    campaign.check(site, &Role { script, folders: &["central"], essential: &["/outbox/"], ..role }).await;
}

async fn check_offices(campaign: &mut Campaign) {
    let site = Site::unpack("offices-fa166e16", "127.59.0.1").await;
    for folder in ["office-cec", "server-cec"] {
        add_checksums(&site, folder, &["office.json", "listing.json", "title.json", "parties.json", "districts.json"]);
        let command = format!("office --folder {folder} --no-browser");
        let pages = list_pages(&site, folder);
        let role = Role {
            script: Script { command: &command, access: Access::Browser, pages: &pages },
            folders: &[folder],
            essential: &["office.json", "listing.json", "/outbox/", "/shared/"],
            rebuilt: &[],
            edited: &[".toml"],
        };
        role.script.run_intact(&site).await;
        campaign.check(&site, &role).await;
    }
}

async fn check_inbox(campaign: &mut Campaign) {
    let mut site = Site::unpack("inbox-fa166e16", "127.58.0.1").await;
    site.check_nodes(&["node"]).await;
    add_checksums(&site, "inbox", &["people.json", "settings.json"]);
    add_checksums(&site, "inbox/ledger", &[".json"]);
    let role = Role {
        script: expect_output("--json inbox file inbox", "\"filed\": 1"),
        folders: &["inbox"],
        essential: &["inbox/journal$", "journal.json", "people.json", "connection.json", "/checkpoint"],
        rebuilt: &[".synced"],
        edited: &[".toml"],
    };
    role.script.run_intact(&site).await;
    campaign.check(&site, &role).await;
    let pages = list_pages(&site, "inbox");
    let command = "inbox start inbox --listen 127.58.0.1:24030";
    let script = Script { command, access: Access::Inbox("127.58.0.1:24030"), pages: &pages };
    campaign.check(&site, &Role { script, folders: &["inbox/contacts"], essential: &["/contacts/"], ..role }).await;
}
