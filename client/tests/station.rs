//! Starts the programs of a polling station and its registry offline, from a copy of the ledger.

#![allow(clippy::unwrap_used, reason = "a test")]

use crate::common::{self, mirror};
use crate::registry_service::revoke;

use common::{ORGANISATIONS, ROLL, World, key};
use mirror::StoreSource;
use serde_json::Value;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tamga_client::source::download;
use tamga_keys::{Purpose, write_key};
use tamga_platform::disk::{Disk as _, OsDisk};
use tempfile::TempDir;

/// A program that serves until the test ends.
struct ServerProcess {
    child: Child,
    printed: Value,
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn tamga(folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_tamga"));
    command.current_dir(folder).arg("--json").args(arguments.split_whitespace());
    command
}

/// Returns a command from docs/guides/station.md without its first word, with these values substituted.
fn documented_command(begins: &str, values: &[(&str, &str)]) -> String {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/guides/station.md");
    let page = String::from_utf8(OsDisk.read(Path::new(page), 1 << 20).unwrap()).unwrap().replace("\\\n", " ");
    let mut blocks = page.split("```sh\n").skip(1).flat_map(|block| block.split("```").next().unwrap().lines());
    let command = blocks.find(|line| line.starts_with(begins)).unwrap_or_else(|| panic!("no {begins} on the page"));
    let command = command.strip_prefix("tamga ").unwrap().to_owned();
    values.iter().fold(command, |command, (word, value)| {
        assert!(command.contains(word), "{command}: {word}");
        command.replace(word, value)
    })
}

fn run(folder: &Path, arguments: &str) {
    let output = tamga(folder, arguments).output().unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
}

fn serve(folder: &Path, arguments: &str) -> ServerProcess {
    let mut child = tamga(folder, arguments).stdout(Stdio::piped()).spawn().unwrap();
    let mut text = String::new();
    for line in BufReader::new(child.stdout.take().unwrap()).lines() {
        text += &line.unwrap();
        if let Ok(printed) = serde_json::from_str(&text) {
            return ServerProcess { child, printed };
        }
    }
    panic!("{arguments}: {text}, {:?}", child.wait())
}

fn get(address: &str, cookie: &str) -> String {
    let (host, path) = address.strip_prefix("http://").unwrap().split_once('/').unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(stream, "GET /{path} HTTP/1.1\r\nHost: {host}\r\nCookie: {cookie}\r\nConnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

/// Publishes the world's ledger as the folder `copy`.
fn publish_copy(world: &World, path: &Path) {
    let source = StoreSource::new(world, world.checkpoint(&ORGANISATIONS));
    download(&source, &world.trust, &OsDisk, &path.join("copy"), |_, _| {}).unwrap();
}

/// Prepares station 1 as the manual says. Also returns the options that name the election and the tag keys.
fn prepare_station() -> (World, TempDir, String) {
    let mut world = World::newest();
    world.seal_roll();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path();
    publish_copy(&world, path);
    for (name, key) in [("device", key("device 1")), ("chair", key("chair 1")), ("registry", key("registry"))] {
        OsDisk.create_dir_all(&path.join(name)).unwrap();
        write_key(&OsDisk, &path.join(name), Purpose::Record, &key, None).unwrap();
    }
    for (name, text) in [("voters.csv", ROLL), ("registry.hex", &"03".repeat(32)), ("commission.hex", &"04".repeat(32))]
    {
        OsDisk.replace(&path.join(name), text.as_bytes()).unwrap();
    }
    let genesis = world.scribe.election().to_string();
    let keys = format!("--genesis {genesis} --registry-key registry.hex --commission-key commission.hex");
    run(path, &format!("roll import voters.csv {keys} --out roll.tamga"));
    run(path, &documented_command("tamga station card", &[]));
    run(path, &documented_command("tamga registry pack", &[("DIGEST", &genesis)]));
    (world, folder, keys)
}

/// Runs a station that must refuse to start, and returns what it printed.
fn refused(folder: &Path, arguments: &str) -> String {
    let mut child = tamga(folder, arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut text = String::new();
    for line in BufReader::new(child.stdout.take().unwrap()).lines() {
        text += &line.unwrap();
        if text.contains("\"serving\"") {
            child.kill().unwrap();
            break;
        }
    }
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{arguments}: {text}");
    text + &String::from_utf8_lossy(&output.stderr)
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
        "station run copy --genesis {genesis} --node 1={node} --folder station-1 --key device/record.key --station 1"
    )
}

#[test]
fn the_same_command_starts_a_station_when_the_ledger_is_unreachable() {
    let (world, folder, _) = prepare_station();
    let path = folder.path();
    let start = format!("{} --pack station-1.pack", station_command(&world));
    std::fs::rename(path.join("copy"), path.join("away")).unwrap();
    assert!(refused(path, &start).contains("Start the station once with a connection"));
    std::fs::rename(path.join("away"), path.join("copy")).unwrap();
    assert_eq!(serve(path, &start).printed["from_folder"], false);

    std::fs::rename(path.join("copy"), path.join("away")).unwrap();
    let printed = serve(path, &start).printed.clone();
    assert!(printed["from_folder"] == true && printed["pack_signed"] == true, "{printed}");

    let saved = path.join("station-1/election");
    let mut bytes = std::fs::read(&saved).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&saved, bytes).unwrap();
    assert!(refused(path, &start).contains("is damaged"));
    std::fs::rename(path.join("away"), path.join("copy")).unwrap();
    assert_eq!(serve(path, &start).printed["from_folder"], false);
}

#[test]
fn offline_voter_list_must_be_signed_by_the_registry_and_cannot_be_downgraded() {
    let (mut world, folder, keys) = prepare_station();
    let path = folder.path();
    OsDisk.create_dir_all(&path.join("stranger")).unwrap();
    write_key(&OsDisk, &path.join("stranger"), Purpose::Record, &key("stranger"), None).unwrap();
    let make_pack = format!("registry pack voters.csv --card device.card {keys}");
    run(path, &format!("{make_pack} --out unsigned.pack"));
    for signer in ["stranger", "chair", "registry"] {
        run(path, &format!("{make_pack} --key {signer}/record.key --out {signer}.pack"));
    }
    // A genuine signature in front of another list.
    let unsigned = std::fs::read(path.join("unsigned.pack")).unwrap();
    let mut spliced = std::fs::read(path.join("registry.pack")).unwrap();
    spliced.truncate(spliced.len() - unsigned.len());
    std::fs::write(path.join("spliced.pack"), [spliced, unsigned].concat()).unwrap();
    let start = station_command(&world);
    let with = |pack: &str| format!("{start} --pack {pack}");

    assert!(refused(path, &with("unsigned.pack --require-signed-pack")).contains("only signed packs"));
    assert_eq!(serve(path, &with("unsigned.pack")).printed["pack_signed"], false);
    for pack in ["stranger.pack", "chair.pack"] {
        assert!(refused(path, &with(pack)).contains("not a valid registry key"), "{pack}");
    }
    assert!(refused(path, &with("spliced.pack")).contains("damaged"));
    assert_eq!(serve(path, &with("station-1.pack")).printed["pack_signed"], true);
    drop(serve(path, &start));
    assert!(refused(path, &with("unsigned.pack")).contains("only signed packs"));

    revoke(&mut world, "registry");
    publish_copy(&world, path);
    assert!(refused(path, &with("registry.pack")).contains("not a valid registry key"));
    std::fs::rename(path.join("copy"), path.join("away")).unwrap();
    assert!(refused(path, &with("stranger.pack")).contains("must be checked against the ledger"));
    assert_eq!(serve(path, &with("station-1.pack")).printed["pack_signed"], true, "the pack in use keeps working");
}

#[test]
fn a_station_is_prepared_and_started_as_the_manual_says() {
    let (world, folder, keys) = prepare_station();
    let path = folder.path();
    let genesis = world.scribe.election().to_string();
    let digest = ("DIGEST", genesis.as_str());
    // The register's table has extra columns, so the relevant ones are named, as for `roll import`.
    let voters = ROLL.lines().skip(1).map(|line| format!("{line},Мисалова\n")).collect::<String>();
    OsDisk.replace(&path.join("register.csv"), format!("ПИН,Участок,ФИО\n{voters}").as_bytes()).unwrap();
    let columns = "--pin-column ПИН --station-column Участок";
    run(path, &format!("registry pack register.csv {columns} --card device.card {keys} --out own.pack"));
    let copy = ("kg-2025", "copy");
    let registry =
        serve(path, &documented_command("tamga registry serve", &[copy, digest, ("127.0.0.1:7443", "127.0.0.1:0")]));
    assert_eq!(registry.printed["devices"], 1);

    // The station starts even though the node does not answer.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let place = format!("copy --genesis {genesis} --node 1={}", silent.local_addr().unwrap());
    let known = ("HOST:PORT#SHA256", registry.printed["registry"].as_str().unwrap());
    let starts = documented_command("tamga station run", &[("kg-2025", &place), known]);
    let station = serve(path, &starts);
    let address = station.printed["address"].as_str().unwrap();
    let (place, token) = address.split_once("?start=").unwrap();
    let port = place.trim_end_matches('/').rsplit(':').next().unwrap();
    assert!(get(address, "").starts_with("HTTP/1.1 303"));
    let page = get(&format!("{place}ru/day"), &format!("tamga-{port}={token}"));
    assert!(page.starts_with("HTTP/1.1 200") && page.contains("Участок 1"), "{page}");
    assert!(page.contains("value=\"4\""), "the pack says how many voters are listed: {page}");

    // Two processes would issue the same sequence numbers.
    let output = tamga(path, &starts).output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("another program uses"), "{output:?}");
}
