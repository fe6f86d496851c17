//! Founds a round with the workflows that a real commission uses, and records everything that precedes election day.

use crate::cluster::{Cluster, SITE_NODE, loopback, node_name};
use crate::director::SetupStage;
use crate::elections::ElectionKind;
use crate::keys::{Keys, PASSPHRASE};
use crate::people::{self, CENTRE, DISTRICT, DISTRICT_TERRITORY, HOLDERS, OBSERVERS, ORGANISATIONS, UNIVERSITY};
use crate::programs::{Shell, run_task};
use crate::progress::FoundedRound;
use crate::{Practice, StepResult, enrolment, paper_audit};
use std::io;
use std::path::Path;
use tamga_author::author::{Grant, roll_seal};
use tamga_keys::Passphrase;
use tamga_ledger::kinds::{HolderClass, Title, territory_scope};
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_platform::calendar::{BISHKEK_OFFSET_MS, BishkekTime};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::port::ReservedPort;
use tamga_workflows::support::table_file::TableFile;
use tamga_workflows::table::{ColumnChoice, Role, TableInput};
use tamga_workflows::tasks::RollImport;

pub(crate) const MINUTE_MS: u64 = 60_000;
pub(crate) const HOUR_MS: u64 = 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * HOUR_MS;
const DAYS_BETWEEN_ROUNDS: u64 = 14;
/// The options that name both halves of the tag key.
pub(crate) const TAG_KEYS: &str = "--registry-key registry.hex --commission-key commission.hex";

/// The nodes must accept the clock's jumps, and need little disk space for so few records.
const NODE_SETTINGS: &str = "
[tuning]
skew_withhold_ms = 3_000_000_000
raft_segment_bytes = 1_048_576
disk_reserve_bytes = 1_048_576
ledger_reserve_bytes = 8_388_608

[limits]
cost_per_second = 0
drain_ms = 500
";

/// Founds a round in the shell's folder, and leaves its nodes running with the roll sealed. Deletes any earlier
/// attempt. `first` is the first round, if this is the second.
pub(crate) fn found(
    practice: &Practice,
    kind: ElectionKind,
    mut shell: Shell,
    keys: Keys,
    first: Option<&FoundedRound>,
) -> StepResult<Cluster> {
    delete_folder(&shell.folder)?;
    std::fs::create_dir_all(shell.folder.join("founding"))?;
    let days = if first.is_some() { DAYS_BETWEEN_ROUNDS } else { 1 };
    let midnight_ms = ((SystemClock.now_ms() + BISHKEK_OFFSET_MS) / DAY_MS + days) * DAY_MS - BISHKEK_OFFSET_MS;
    let day = BishkekTime::new(midnight_ms).date().to_owned();
    let folder = shell.folder.join("founding/election");
    if first.is_some() {
        let ledger = first.map(|first| (first.url(), first.election));
        run_task(ledger, |tasks| tasks.define_second_round(&day, None, None, &folder))?;
    } else {
        ORGANISATIONS.iter().try_for_each(|name| keys.create_organisation(name))?;
        std::fs::create_dir_all(&folder)?;
        std::fs::write(folder.join("election.toml"), kind.write_definition(&day)?)?;
    }
    practice.progress.advance_clock(midnight_ms + 7 * HOUR_MS)?;
    let reserved = ReservedPort::several(3 * ORGANISATIONS.len())?;
    let ports = std::array::from_fn(|node| std::array::from_fn(|index| reserved[3 * node + index].address().port()));
    hold_ceremony(&mut shell, &keys, &ports)?;

    practice.show_setup(SetupStage::Nodes);
    let election = shell.election.ok_or("the ceremony gave no election id")?;
    let founded = FoundedRound { election, midnight_ms, ports };
    if let Some(first) = first {
        link_site(&shell, &founded, first)?;
    }
    let cluster = Cluster::start(kind, shell, keys, founded)?;

    practice.show_setup(SetupStage::Roll);
    cluster.run(|tasks| {
        tasks.submit_definition(folder, cluster.keys.file_of(CENTRE), cluster.path("definition.records"))
    })?;
    cluster.wait_for("the definition", State::is_defined)?;
    // A second round has the first one's keys in its definition.
    if first.is_none() {
        register_keys(&cluster)?;
    }
    submit_roll(&cluster)?;
    appoint_holders(&cluster)?;
    let board = paper_audit::board_keys(&cluster);
    for organisation in [UNIVERSITY, OBSERVERS] {
        board.create(organisation, &Passphrase::new(PASSPHRASE))?;
    }
    let state = cluster.wait_for("the roll and the holders' key tests", |state| is_ready_for_roll_seal(kind, state))?;
    cluster.record(Scope::Election, &[CENTRE], &roll_seal(&state.head()))?;
    Ok(cluster)
}

/// Configures a round's site to link to the other round's. Returns whether that has changed its node's configuration.
pub(crate) fn link_site(shell: &Shell, own: &FoundedRound, other: &FoundedRound) -> io::Result<bool> {
    let path = shell.folder.join(node_name(SITE_NODE)).join("node.toml");
    let config = std::fs::read_to_string(&path)?;
    if config.contains("\nother_round = ") {
        return Ok(false);
    }
    let section = format!("\n[public]\naddress = \"{}\"\nother_round = \"{}\"\n", own.url(), other.url());
    OsDisk.replace(&path, config.replacen("\n[public]\n", &section, 1).as_bytes()).map(|()| true)
}

/// Deletes a folder with all its contents, if it exists.
pub(crate) fn delete_folder(folder: &Path) -> io::Result<()> {
    match std::fs::remove_dir_all(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        outcome => outcome,
    }
}

fn is_ready_for_roll_seal(kind: ElectionKind, state: &State) -> bool {
    state.check_holders_ready().is_ok() && kind.stations().all(|station| state.roll(station).is_some())
}

/// Creates the nodes' folders, and has every organisation sign the genesis record. Gives the shell the election's id.
fn hold_ceremony(shell: &mut Shell, keys: &Keys, ports: &[[u16; 3]; 4]) -> StepResult {
    for ((name, ports), node) in ORGANISATIONS.iter().zip(ports).zip(1..) {
        let [peer, public, admin] = ports.map(loopback);
        let addresses = format!("--address {peer} --public {public} --admin {admin}");
        shell
            .run(&format!("tamga-node init node-{node} --node {node} --organisation {name} {addresses} --plaintext"))?;
        let titles = <[&str; 3]>::try_from(people::titles(name)).map_err(|_| "an organisation lacks a title")?;
        let [ky, ru, en] = titles.map(str::to_owned);
        let node = shell.folder.join(format!("node-{node}/node-{node}.card.json"));
        let card = shell.folder.join(format!("founding/{name}.card.json"));
        run_task(None, |tasks| tasks.write_card(name, Title { ky, ru, en }, keys.folder_of(name), node, card))?;
    }
    let folder = shell.folder.join("founding");
    let election = run_task(None, |tasks| tasks.draft_genesis(&folder))?;
    shell.election = Some(election);
    let signers = ORGANISATIONS.map(|name| keys.file_of(name));
    run_task(None, |tasks| tasks.sign_genesis(&folder, election, signers.into(), None))?;
    let cards = ORGANISATIONS.map(|name| format!("founding/{name}.card.json")).join(" ");
    for node in 1..=ORGANISATIONS.len() {
        let config = format!("node-{node}/node.toml");
        shell.run(&format!("tamga-node join founding/genesis.cbor --config {config} --card {cards}"))?;
        let config = shell.folder.join(config);
        std::fs::write(&config, std::fs::read_to_string(&config)? + NODE_SETTINGS)?;
    }
    Ok(())
}

/// Registers the keys of the registry, the district commission and every station.
fn register_keys(cluster: &Cluster) -> StepResult {
    let keys = &cluster.keys;
    let owners = [
        (HolderClass::Registry, Scope::Election, keys.load_unencrypted("registry")?),
        (HolderClass::Territorial, territory_scope(DISTRICT_TERRITORY), keys.load_encrypted(DISTRICT)?),
    ];
    let grants =
        owners.iter().map(|(class, scope, key)| Grant::new(*class, *scope).possess(&cluster.founded.election, key));
    let grants: Vec<_> = grants.chain(enrolment::enrol_stations(cluster)?).collect();
    let signers = cluster.organisation_keys(&[CENTRE, UNIVERSITY])?;
    cluster.publish(&cluster.builder()?.register_keys_jointly(&signers.iter().collect::<Vec<_>>(), &grants)?)
}

fn submit_roll(cluster: &Cluster) -> StepResult {
    std::fs::write(cluster.path("voters.csv"), cluster.kind.voters_table())?;
    cluster.run(|tasks| {
        tasks.import_roll(RollImport {
            table: cluster.path("voters.csv"),
            reading: TableFile::from_upload(
                "voters.csv",
                TableInput { columns: vec![ColumnChoice::new(Role::Station, "station")], ..TableInput::default() },
            ),
            definition: cluster.path("founding/election"),
            tag_keys: ["registry.hex", "commission.hex"].map(|name| cluster.path(name)),
            second_passphrase: None,
            out: cluster.path("roll"),
        })?;
        tasks.submit_roll(cluster.path("roll"), cluster.keys.file_of("registry"), cluster.path("roll.records"))
    })
}

fn appoint_holders(cluster: &Cluster) -> StepResult {
    let folder = |name: &str| cluster.path(&format!("holder-{name}"));
    cluster.run(|tasks| {
        HOLDERS.iter().try_for_each(|name| tasks.request_holder(&folder(name), name, false))?;
        let requests = HOLDERS.map(|name| folder(name).with_extension("holder"));
        let keys = HOLDERS.map(|name| cluster.keys.file_of(name));
        tasks.appoint_holders(requests.into(), keys.into(), cluster.path("holders.cbor"))
    })?;
    cluster.wait_for("the holders", |state| state.holders().is_some())?;
    cluster.run(|tasks| HOLDERS.iter().try_for_each(|name| tasks.test_holder(folder(name))))
}
