//! Tests elections pinned under a name, and queries that resume from the last audit.

use super::{ledger, respond_with_file, serve};
use crate::prelude::*;
use std::sync::atomic::AtomicUsize;

/// A folder for settings and one for caches, as each user of a machine has them.
struct Home(TempDir);

impl Home {
    fn runs(&self, arguments: &[&str], genesis: &str) -> (i32, Value) {
        let program = program().env("XDG_CONFIG_HOME", self.0.path().join("config")).env("TAMGA_GENESIS", genesis);
        let program = program.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        program.arg("--json").args(arguments).run_blocking().code_and_json()
    }
}

#[test]
fn election_is_pinned_once_and_later_commands_resume_from_its_audit() {
    let home = Home(tempfile::tempdir().unwrap());
    let copy = ledger().folder.path().display().to_string();
    let genesis = ledger().world.scribe.election().to_string();
    // The digest as the gazette prints it: sixteen groups, in capitals.
    let groups: Vec<String> = (0..64).step_by(4).map(|at| genesis[at..at + 4].to_uppercase()).collect();
    let add =
        [&["trust", "add", "kg-2025"], &groups.iter().map(String::as_str).collect::<Vec<_>>()[..], &[&copy]].concat();
    let (code, added) = home.runs(&add, "");
    assert_eq!((code, &added["genesis"], &added["seen"]), (0, &genesis.as_str().into(), &true.into()), "{added}");
    // Another election cannot take over the name, and a mistyped digest is not stored.
    let other = "07".repeat(32);
    assert_eq!(home.runs(&["trust", "add", "kg-2025", &other], "").0, 2);
    assert_eq!(home.runs(&["trust", "add", "typo", &other, &copy], "").0, 2);
    assert_eq!(home.runs(&["trust", "list"], "").1["elections"].as_object().unwrap().len(), 1);

    let entries = ledger().world.leaves.len();
    let asked = |arguments: &[&str]| {
        let (code, printed) = home.runs(arguments, "");
        assert_eq!(code, 0, "{printed}");
        printed["checkpoint"]["from_audit"]["entries"].clone()
    };
    assert_eq!(asked(&["audit", "kg-2025"]), Value::Null);
    for question in [&["results", "kg-2025"][..], &["unit", "kg-2025", "--station", "North/2"], &["anomalies", &copy]] {
        assert_eq!(asked(question), entries, "{question:?}");
    }
    assert_eq!(asked(&["results", "kg-2025", "--afresh"]), Value::Null);
    // Tampering with any of the files is detected.
    let cache = home.0.path().join("cache/tamga/audits").join(&genesis);
    let head = ["head-a", "head-b"].map(|name| cache.join(name)).into_iter().find(|path| path.exists()).unwrap();
    for file in [head, cache.join("journal"), cache.join("audit")] {
        change_file(&file, |bytes| flip_middle(bytes));
        assert_eq!(asked(&["results", "kg-2025"]), Value::Null, "{}", file.display());
        assert_eq!(asked(&["results", "kg-2025"]), entries, "{}", file.display());
    }

    // The digest can also come from the environment variable.
    let nobody = Home(tempfile::tempdir().unwrap());
    assert_eq!((nobody.runs(&["checkpoint", &copy], &genesis).0, nobody.runs(&["checkpoint", &copy], "").0), (0, 2));
    let tables = home.0.path().join("tables");
    asked(&["export", "kg-2025", "--out", tables.to_str().unwrap(), "--spreadsheet"]);
    let table = std::fs::read_to_string(tables.join("candidates.csv")).unwrap();
    let names = "\u{feff}Constituency name;Name in Kyrgyz;Name in Russian;";
    let proofs = ";Checkpoint root;Rehearsal\r\n";
    assert!(table.starts_with(names) && table.contains(proofs), "{table}");
}

/// Serves the test ledger as this node. It answers as many requests as the returned counter allows, and then drops
/// connections.
fn node(id: u32) -> (String, Arc<AtomicUsize>) {
    let answers_left = Arc::new(AtomicUsize::new(usize::MAX));
    let left = Arc::clone(&answers_left);
    let address = serve(move |path, _| {
        if left.load(Ordering::Relaxed) == 0 {
            return None;
        }
        left.fetch_sub(1, Ordering::Relaxed);
        Some(match path {
            "api/v1/nodes" => (200, format!(r#"{{"node":{id}}}"#).into_bytes()),
            path => respond_with_file(&ledger().folder.path().join(path)),
        })
    });
    (address, answers_left)
}

#[test]
fn commands_fall_back_to_the_other_pinned_nodes() {
    let home = Home(tempfile::tempdir().unwrap());
    let genesis = ledger().world.scribe.election().to_string();
    let [(first, first_left), (second, second_left), (third, third_left)] = [1, 2, 3].map(node);
    second_left.store(0, Ordering::Relaxed);
    let (code, added) = home.runs(&["trust", "add", "kg", &genesis, &first, &second, &third], "");
    let ids: Vec<_> = (0..3).map(|position| added["servers"][position]["node"].as_u64()).collect();
    assert_eq!((code, ids), (0, vec![Some(1), None, Some(3)]), "{added}");

    // The first node is down, or fails in the middle of the command.
    for answers in [0, 1, 5] {
        first_left.store(answers, Ordering::Relaxed);
        let (code, printed) = home.runs(&["results", "kg", "--afresh"], "");
        assert_eq!(code, 0, "after {answers} answers: {printed}");
    }
    first_left.store(0, Ordering::Relaxed);
    third_left.store(0, Ordering::Relaxed);
    let (code, printed) = home.runs(&["checkpoint", "kg"], "");
    assert_eq!(code, 2);
    assert!([&first, &second, &third].iter().all(|address| printed.to_string().contains(*address)), "{printed}");

    // A node that hangs, in front of one that was down when it was pinned.
    let hanging = TcpListener::bind("127.0.0.1:0").unwrap();
    let file = home.0.path().join("config/tamga/trust.toml");
    let pins = std::fs::read_to_string(&file).unwrap();
    let pins = pins.replace(&format!("{first}\""), &format!("http://{}\"", hanging.local_addr().unwrap()));
    std::fs::write(&file, pins).unwrap();
    second_left.store(usize::MAX, Ordering::Relaxed);
    assert_eq!(home.runs(&["checkpoint", "kg"], "").0, 0);

    // A pin with one address is written as before, and such a file is read.
    assert_eq!(home.runs(&["trust", "add", "kg", &genesis, &second], "").0, 0);
    assert!(!std::fs::read_to_string(&file).unwrap().contains("servers"));
    std::fs::write(&file, format!("[kg]\ngenesis = \"{genesis}\"\nsource = \"{second}\"\n")).unwrap();
    assert_eq!(home.runs(&["checkpoint", "kg"], "").0, 0);
}

#[test]
fn largest_verified_checkpoint_is_read_and_an_older_state_must_be_asked_for() {
    let (_, earlier, later) = super::accidents::earlier_and_later();
    let home = Home(tempfile::tempdir().unwrap());
    let place = |name: &str| home.0.path().join(name).display().to_string();
    for (name, copy) in [("earlier", &earlier), ("later", &later), ("forged", &later)] {
        write(&copy.files, Path::new(&place(name))).unwrap();
    }
    let genesis = later.election.to_string();
    let run = |line: &str| {
        let program = program().env("XDG_CONFIG_HOME", place("config")).env("XDG_CACHE_HOME", place("cache"));
        program.in_folder(home.0.path()).line("--json").line(line).run_blocking()
    };
    run(&format!("trust add kg {genesis} ./forged ./earlier ./later")).ended_with(0);
    let note = std::fs::read_to_string(place("forged/checkpoint")).unwrap();
    std::fs::write(place("forged/checkpoint"), note.replacen(&format!("\n{}\n", later.size), "\n9999\n", 1)).unwrap();

    let audited = run("audit kg").ended_with(0);
    assert_eq!(audited.json()["checkpoint"]["size"], later.size);
    assert!(audited.err.contains("forged was not used") && audited.err.contains("earlier is behind"), "{audited:?}");

    for command in ["results ./earlier", "audit ./earlier", "export ./earlier --out tables", "anomalies ./earlier"] {
        assert_eq!(run(command).ended_with(2).json()["code"], "verify.outdated", "{command}");
        assert!(!Path::new(&place("tables")).exists());
    }
    for command in
        ["results ./earlier --past", "audit ./earlier --past", &format!("results ./earlier --size {}", earlier.size)]
    {
        run(command).ended_with(0);
    }
}
