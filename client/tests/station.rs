//! Starts the programs of a polling station and its registry offline, from a copy of the ledger.

use crate::prelude::*;
use crate::registry_service::revoke;
use tamga_station::VoterListFile;
use tamga_test_support::wait::block_on;

/// The manual's station, and the code of the test election's.
const STATION: (&str, &str) = ("--station 1", "--station North/2");
const DEFINITION: &str = "--definition election.toml";

/// Returns a command from docs/guides/station.md without its first word, with these values substituted.
fn documented_command(begins: &str, values: &[(&str, &str)]) -> String {
    let page = include_str!("../../docs/guides/station.md").replace("\\\n", " ");
    let mut blocks = page.split("```sh\n").skip(1).flat_map(|block| block.split("```").next().unwrap().lines());
    let command = blocks.find(|line| line.starts_with(begins)).unwrap_or_else(|| panic!("no {begins} on the page"));
    let command = command.strip_prefix("tamga ").unwrap().to_owned();
    values.iter().fold(command, |command, (word, value)| {
        assert!(command.contains(word), "{command}: {word}");
        command.replace(word, value)
    })
}

fn run(desk: &Desk, arguments: &str) {
    desk.run(&format!("--json {arguments}")).ended_with(0);
}

fn serve(desk: &Desk, arguments: &str) -> Process {
    block_on(desk.program("--json").line(arguments).serve())
}

/// Runs a station that must refuse to start, and checks that it prints `reason`.
#[track_caller]
fn assert_refused(desk: &Desk, arguments: &str, reason: &str) {
    let mut station = block_on(desk.program("--json").line(arguments).start());
    assert_ne!(station.printed["outcome"], "serving", "{arguments}");
    assert_prints(&station.wait(), 2, &[reason]);
}

/// Prepares station 1 as the manual says. Also returns the options that name the election, its file and the tag keys.
fn prepare_station() -> (World, Desk, String) {
    let mut world = World::newest();
    world.seal_roll();
    let desk = Desk::new();
    world.save_copy(&desk.path("copy"));
    for (folder, name) in [("device", "device 1"), ("chair", "chair 1"), ("registry", "registry")] {
        desk.write_key(folder, &key(name));
    }
    for (name, text) in [("voters.csv", ROLL), ("registry.tag", &"03".repeat(32)), ("commission.tag", &"04".repeat(32))]
    {
        desk.write(name, text);
    }
    desk.write("election.toml", &world.format_election_file());
    let genesis = world.scribe.election().to_string();
    let keys = format!("--genesis {genesis} --registry-key registry.tag --commission-key commission.tag {DEFINITION}");
    run(&desk, &format!("roll import voters.csv {keys} --out roll.tamga"));
    run(&desk, &format!("{} {DEFINITION}", documented_command("tamga station card", &[STATION])));
    run(&desk, &format!("{} {DEFINITION}", documented_command("tamga registry pack", &[("DIGEST", &genesis)])));
    (world, desk, keys)
}

/// A node that accepts connections and closes them at once.
fn unreachable_node() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || listener.incoming().for_each(drop));
    address
}

fn station_command(world: &World) -> String {
    let genesis = world.scribe.election();
    let node = unreachable_node();
    format!(
        "station run copy --genesis {genesis} --node 1={node} --folder station-1 --key device/record.key \
         --station North/2"
    )
}

#[test]
fn the_same_command_starts_a_station_when_the_ledger_is_unreachable() {
    let (world, desk, _) = prepare_station();
    let start = format!("{} --pack station-1.pack", station_command(&world));
    std::fs::rename(desk.path("copy"), desk.path("away")).unwrap();
    assert_refused(&desk, &start, "Start the station once with a connection");
    std::fs::rename(desk.path("away"), desk.path("copy")).unwrap();
    assert_eq!(serve(&desk, &start).printed["from_folder"], false);

    std::fs::rename(desk.path("copy"), desk.path("away")).unwrap();
    let printed = serve(&desk, &start).printed.clone();
    assert!(printed["from_folder"] == true && printed["pack_signed"] == true, "{printed}");

    let saved = desk.path("station-1/election");
    change_file(&saved, |bytes| *bytes.last_mut().unwrap() ^= 1);
    assert_refused(&desk, &start, "is damaged");
    std::fs::rename(desk.path("away"), desk.path("copy")).unwrap();
    assert_eq!(serve(&desk, &start).printed["from_folder"], false);
}

#[test]
fn offline_voter_list_must_be_signed_by_the_registry_and_cannot_be_downgraded() {
    let (mut world, desk, keys) = prepare_station();
    desk.write_key("stranger", &key("stranger"));
    let make_pack = format!("registry pack voters.csv --card device.card {keys}");
    assert_prints(&desk.run(&format!("{make_pack} --out unsigned.pack")), 2, &["--key"]);
    for signer in ["stranger", "chair", "registry"] {
        run(&desk, &format!("{make_pack} --key {signer}/record.key --out {signer}.pack"));
    }
    // A genuine signature in front of another list.
    let election = world.scribe.election();
    let unsigned = VoterListFile::from_bytes(&desk.read("chair.pack"), election).unwrap().encrypted().to_vec();
    std::fs::write(desk.path("unsigned.pack"), &unsigned).unwrap();
    let mut spliced = desk.read("registry.pack");
    spliced.truncate(spliced.len() - unsigned.len());
    std::fs::write(desk.path("spliced.pack"), [spliced, unsigned].concat()).unwrap();
    let start = station_command(&world);
    let with = |pack: &str| format!("{start} --pack {pack}");

    assert_refused(&desk, &with("unsigned.pack --require-signed-pack"), "only signed offline voter lists");
    assert_refused(&desk, &with("unsigned.pack"), "only signed offline voter lists");
    // A start without a list does not make the next one an installed list.
    drop(serve(&desk, &start));
    assert_refused(&desk, &with("unsigned.pack"), "only signed offline voter lists");
    for pack in ["stranger.pack", "chair.pack"] {
        assert_refused(&desk, &with(pack), "not a valid registry key");
    }
    assert_refused(&desk, &with("spliced.pack"), "damaged");
    assert_eq!(serve(&desk, &with("station-1.pack")).printed["pack_signed"], true);
    drop(serve(&desk, &start));
    assert_refused(&desk, &with("unsigned.pack"), "only signed offline voter lists");

    revoke(&mut world, "registry");
    world.save_copy(&desk.path("copy"));
    assert_refused(&desk, &with("registry.pack"), "not a valid registry key");
    std::fs::rename(desk.path("copy"), desk.path("away")).unwrap();
    assert_refused(&desk, &with("stranger.pack"), "must be checked against the ledger");
    assert_eq!(serve(&desk, &with("station-1.pack")).printed["pack_signed"], true, "the pack in use keeps working");
}

#[test]
fn a_station_is_prepared_and_started_as_the_manual_says() {
    let (world, desk, keys) = prepare_station();
    let genesis = world.scribe.election().to_string();
    let digest = ("DIGEST", genesis.as_str());
    // The register's table has extra columns, so the relevant ones are named, as for `roll import`.
    let voters = ROLL.lines().skip(1).map(|line| format!("{line},Мисалова\n")).collect::<String>();
    desk.write("register.csv", &format!("ПИН,Участок,ФИО\n{voters}"));
    let columns = "--pin-column ПИН --station-column Участок";
    run(
        &desk,
        &format!(
            "registry pack register.csv {columns} --card device.card {keys} --key registry/record.key --out own.pack"
        ),
    );
    let copy = ("kg-2025", "copy");
    let registry =
        serve(&desk, &documented_command("tamga registry serve", &[copy, digest, ("127.0.0.1:7443", "127.0.0.1:0")]));
    assert_eq!(registry.printed["devices"], 1);

    // The station starts even though the node does not answer.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let place = format!("copy --genesis {genesis} --node 1={}", silent.local_addr().unwrap());
    let known = ("HOST:PORT#SHA256", registry.announced("registry"));
    let starts = documented_command("tamga station run", &[("kg-2025", &place), known, STATION]);
    let station = serve(&desk, &starts);
    let (host, start) = station.announced("address").trim_start_matches("http://").split_once('/').unwrap();
    assert_eq!(http::get_blocking(host.parse().unwrap(), &format!("/{start}")).status, 303);
    let answer = block_on(async { PageClient::open(station.announced("address")).await.get("/ru/day").await });
    let page = answer.text();
    assert!(answer.status == 200 && page.contains("Участок North/2"), "{page}");
    assert!(page.contains("value=\"4\""), "the pack says how many voters are listed: {page}");

    // Two processes would issue the same sequence numbers.
    assert_refused(&desk, &starts, "another program is using");
}
