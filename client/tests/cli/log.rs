//! `tamga log` prints what its filters select, and only what it has verified.

use super::*;
use std::process::Stdio;
use std::sync::Mutex;
use tamga_ledger::ids::ElectionId;

fn log(source: &Path, election: &ElectionId, options: &str) -> Ran {
    program().arg("log").arg(source).line(&format!("--genesis {election} {options}")).run_blocking()
}

fn parse_lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn save(world: &World, organisations: &[&str]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    world.save_copy(folder.path());
    std::fs::write(folder.path().join("checkpoint"), world.checkpoint(organisations)).unwrap();
    folder
}

#[test]
fn log_prints_the_selected_entries_and_no_altered_one() {
    let Ledger { world, folder } = ledger();
    let election = world.scribe.election();
    let list =
        |options: &str| parse_lines(&log(folder.path(), election, &format!("--json {options}")).ended_with(0).out);
    let all = list("");
    assert!(all.iter().map(|entry| entry["leaf"].as_u64().unwrap()).eq(0..world.leaves.len() as u64));
    assert_eq!(list("--from 300"), all[300..]);
    let is_wanted = |entry: &&Value| {
        entry["scope"]["station"] == 1
            && ["identification", "protocol"].iter().any(|kind| entry["kind"]["name"] == *kind)
    };
    let wanted: Vec<Value> = all.iter().filter(is_wanted).cloned().collect();
    assert!(wanted.iter().any(|entry| entry["body"]["mode"] == "local"));
    assert_eq!(list("--station North/2 --kind identification,protocol"), wanted);
    let text = log(folder.path(), election, "--station North/2 --kind identification,protocol").ended_with(0);
    assert_eq!(text.out.lines().count(), wanted.len());
    for options in ["--station 999", "--kind nothing", "--from 99999"] {
        log(folder.path(), election, options).ended_with(2);
    }

    let altered = copy();
    let mut bytes = std::fs::read(bundle(altered.path(), 1)).unwrap();
    let place = offset_of(&bytes, 9) + 40;
    bytes[place] ^= 1;
    std::fs::write(bundle(altered.path(), 1), bytes).unwrap();
    let printed = parse_lines(&log(altered.path(), election, "--json").ended_with(1).out);
    assert!(printed.len() <= 256 && all.starts_with(&printed));
}

#[test]
fn log_of_a_station_leaves_out_identifications_until_voting_is_sealed() {
    let mut world = World::newest().opened();
    world.vote();
    let election = world.scribe.election();
    let folder = save(&world, &ORGANISATIONS);
    let station = log(folder.path(), election, "--json --station North/2").ended_with(0);
    assert!(station.out.contains("station-phase") && !station.out.contains(r#""name":"identification""#));
    assert!(station.err.contains("identifications are left out"), "{}", station.err);
    assert_ne!(log(folder.path(), election, "--json --kind identification").ended_with(0).out, "");
    assert_eq!(log(save(&world, &ORGANISATIONS[..1]).path(), election, "").ended_with(2).out, "", "no quorum");
}

#[test]
fn log_follows_across_an_outage_and_stops_at_a_fork() {
    let grow = |delay_ms: u64, reports: u32| {
        let mut world = World::newest().opened();
        world.time_ms += delay_ms;
        phase_filler(&mut world, reports);
        (save(&world, &ORGANISATIONS), world)
    };
    let [(early, first), (late, second), (fork, _)] = [grow(0, 2), grow(0, 4), grow(1, 6)];
    let served = Arc::new(Mutex::new(Some(early.path().to_owned())));
    let current = Arc::clone(&served);
    let url = serve(move |path, _| Some(respond_with_file(&current.lock().unwrap().as_ref()?.join(path))));
    let line = format!("--json log {url} --follow --genesis {}", first.scribe.election());
    let mut follower = program().line(&line).command().stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(follower.stdout.take().unwrap()).lines();
    let mut leaves = lines.map(|line| parse_lines(&line.unwrap())[0]["leaf"].as_u64().unwrap() as usize);
    let mut notices = BufReader::new(follower.stderr.take().unwrap()).lines();

    assert!(leaves.by_ref().take(first.leaves.len()).eq(0..first.leaves.len()));
    *served.lock().unwrap() = None;
    assert!(notices.any(|notice| notice.unwrap().contains("will be tried again")));
    *served.lock().unwrap() = Some(late.path().to_owned());
    let new = first.leaves.len()..second.leaves.len();
    assert!(leaves.by_ref().take(new.len()).eq(new));
    *served.lock().unwrap() = Some(fork.path().to_owned());
    assert_eq!(leaves.next(), None);
    assert_eq!(follower.wait().unwrap().code(), Some(1));
}
