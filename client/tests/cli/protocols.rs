//! Tests tables of protocols: drafting from them, and comparing observers' copies with the ledger.

use super::tamga;
use crate::prelude::*;
use tamga_spreadsheets::Cell;
use tamga_words::Language;

/// Runs `tamga protocols`, and returns the exit code and the JSON.
fn protocols(world: &World, what: &str, copy: &Path, table: &Path, more: &[&str]) -> (i32, Value) {
    let genesis = world.scribe.election().to_string();
    let copy = copy.to_str().unwrap();
    let table = table.to_str().unwrap();
    tamga(&[&["--json", "protocols", what, copy, table, "--genesis", &genesis], more].concat()).code_and_json()
}

#[test]
fn a_table_of_protocols_becomes_drafts_and_copies_of_observers_are_compared() {
    let mut world = World::sealed();
    world.time_ms = EMBARGO_MS;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let published = |world: &World, name: &str| {
        world.save_copy(&path(name));
        path(name)
    };
    let copy = published(&world, "before");
    std::fs::create_dir(path("scans")).unwrap();
    std::fs::write(path("scans/North-2.pdf"), "station 1").unwrap();
    let [scans, secrets, out] = ["scans", "secrets", "drafts"].map(|name| path(name).display().to_string());
    let files = ["--scans", &scans, "--secrets", &secrets, "--out", &out, "--by", "cec", "--by", "university"];
    let files = [&files[..], &["--encoding", "windows-1251"]].concat();
    // The form has no line for ballots of other constituencies, so the typist confirms that there were none.
    let confirmed = [&files[..], &["--confirm-rows", "3,4"]].concat();
    // The table as a Russian spreadsheet saves it. Invalid ballots only appear in line 9 of the form.
    let heading = "Протоколы;;;;;;;;;\r\n№ УИК;Строка 1;Строка 2;Строка 8;Строка 9;Строка 10;\
                   Асанов;3. Ким;7. Ким;Против всех\r\n";
    let typed = |rows: &str| {
        std::fs::write(path("typed.csv"), format!("\u{feff}{heading}{rows}")).unwrap();
        path("typed.csv")
    };

    // All errors are reported at once, and no draft is written.
    let wrong = typed(
        "North/2;3;3;3;0;3;2;1;0\r\n04.янв;1;1;1;0;1;0;0;0;1\r\n9;1;1;1;0;1;0;0;0;1\r\nNorth/2;3;3;3;0;;2;1;0;0\r\n",
    );
    let (code, printed) = protocols(&world, "enter", &copy, &wrong, &files);
    let faults: Vec<_> = printed["list"].as_array().unwrap().iter().map(|one| one.to_string()).collect();
    assert_eq!((code, faults.len()), (2, 4), "{printed:#}");
    for (fault, words) in faults.iter().zip(["Против всех: a figure is missing", "04.янв", "no unit 9", "twice"])
    {
        assert!(fault.contains(words), "{fault}: {words}");
    }
    let rows =
        "North/2;3;3;3;0;3;2;1;0;0\r\nSouth/1;1;1;1;0;1;0;0;0;1\r\nNorth/4;;;;;;;;;\r\nИтого;4;4;4;0;4;2;1;0;1\r\n";
    let (code, printed) = protocols(&world, "enter", &copy, &typed(rows), &files);
    assert!(
        code == 2 && printed.to_string().contains("there is no scan") && printed.to_string().contains("South-1-1.*"),
        "{printed:#}"
    );
    assert!(!path("drafts").exists() && !path("secrets").exists());

    std::fs::write(path("scans/South-1-1.jpg"), "station 4").unwrap();
    let (code, printed) = protocols(&world, "enter", &copy, &typed(rows), &confirmed);
    assert_eq!((code, &printed["blank"][0], &printed["sums"][0]), (0, &5.into(), &6.into()), "{printed:#}");
    let set = DraftSet::from_bytes(&std::fs::read(path("drafts/protocols.drafts")).unwrap()).unwrap().unwrap();
    let sign = |draft: &Draft| draft.clone().sign(&[&key("cec/record"), &key("university/record")]).unwrap();
    let verdicts: Vec<_> = set.drafts().iter().map(|draft| world.submit(sign(draft)).to_string()).collect();
    // Station 4 has too few ballots to show its counts, so a proof follows its protocol.
    assert_eq!(verdicts, ["accepted with flags transcribed", "accepted with flags transcribed", "accepted"]);
    assert!(path("secrets/4-1.seed").exists());

    // An observer's copies. Station 1's votes are swapped. Station 4 had three ballots, so its counts are not shown.
    let copy = published(&world, "after");
    let compared = |rows: &[(&str, [u32; 5])], more: &[&str]| {
        let columns = ["Копии наблюдателя", "", "", "", "", "", ""];
        let mut table = Table::new("Копии", Language::Ru, columns);
        table.push(["УИК", "Асанов", "3. Ким", "7. Ким", "Против всех", "Недействительные", "Заметки"]);
        for (station, votes) in rows {
            table.push([Cell::from(*station)].into_iter().chain(votes.map(Cell::from)));
        }
        std::fs::write(path("copies.xlsx"), table.write(Form::Workbook).unwrap()).unwrap();
        protocols(&world, "compare", &copy, &path("copies.xlsx"), more)
    };
    let (code, printed) =
        compared(&[("North/2", [2, 1, 0, 0, 0]), ("South/1", [0, 0, 0, 1, 0]), ("North/4", [1, 1, 0, 0, 1])], &[]);
    assert_eq!(
        (code, &printed["compared"], &printed["without_protocol"][0]),
        (0, &1.into(), &"2/1".into()),
        "{printed:#}"
    );
    assert_eq!(printed["votes_hidden"], serde_json::json!(["4/1"]));
    assert_eq!(printed["unused_columns"][0], "Заметки");
    let list = path("differences.csv").display().to_string();
    let (code, printed) =
        compared(&[("North/2", [1, 2, 0, 0, 0]), ("South/1", [0, 0, 0, 3, 0])], &["--out", &list, "--lang", "ru"]);
    assert_eq!((code, printed["differing"].as_array().unwrap().len()), (1, 2), "{printed:#}");
    let first = &printed["differing"][0];
    assert_eq!((&first["unit"], &first["figures"][0]["copy"]), (&"4/1".into(), &3.into()), "{printed:#}");
    let list = std::fs::read_to_string(list).unwrap();
    assert!(
        list.starts_with('\u{feff}') && list.contains("Школа;Асанов;North/2;1;1;2;") && list.lines().count() == 4,
        "{list}"
    );

    // Comparing nothing is not a clean result.
    assert_eq!(compared(&[("North/4", [1, 1, 0, 0, 1])], &[]).0, 2);
    std::fs::write(path("other.csv"), "УИК;Голоса\nNorth/2;5\n").unwrap();
    let (code, printed) = protocols(&world, "compare", &copy, &path("other.csv"), &[]);
    assert!(code == 2 && printed["error"].as_str().unwrap().contains("not read: Голоса"), "{printed:#}");

    // If the headings name no candidate, no votes are read, and the command must not report that everything agrees.
    std::fs::write(path("lines.csv"), "УИК;Строка 1;Первый;Второй\nNorth/2;3;99;1\n").unwrap();
    let (code, printed) = protocols(&world, "compare", &copy, &path("lines.csv"), &[]);
    assert_eq!((code, &printed["compared"], &printed["with_votes"]), (0, &1.into(), &0.into()), "{printed:#}");
    let genesis = world.scribe.election().to_string();
    let lines = path("lines.csv");
    let message =
        tamga(&["protocols", "compare", copy.to_str().unwrap(), lines.to_str().unwrap(), "--genesis", &genesis]);
    assert!(message.out.contains("NO VOTES were read"));

    // The table lists the ledger's flags and the units that have no protocol yet.
    let genesis = world.scribe.election().to_string();
    let list = path("anomalies.csv");
    let arguments = ["anomalies", copy.to_str().unwrap(), "--genesis", &genesis, "--listed", "0", "--out"];
    tamga(&[&arguments[..], &[list.to_str().unwrap()]].concat()).ended_with(0);
    let list = std::fs::read_to_string(list).unwrap();
    assert!(list.contains("transcribed;") && list.contains("Лицей;without a hand protocol;North/4;1;"), "{list}");
}

/// A copy is handed out at night and the protocol is corrected in the morning, or the copy is of the machine count.
#[test]
fn differing_copy_points_to_the_entry_with_matching_figures() {
    const HEADING: &str = "УИК;Кандидат 2;Кандидат 3;Кандидат 7;Против всех;Недействительные\n";
    let mut world = World::sealed();
    world.time_ms = EMBARGO_MS;
    let [chair, secretary] = World::members(1);
    let (machine, _) = protocol(&world, 1, Basis::Machine);
    let (mut hand, _) = protocol(&world, 1, Basis::Hand);
    let mut leaves = Vec::new();
    let mut record = |world: &mut World, body: &Protocol, corrects| {
        let signed = world.scribe.protocol(&[&chair, &secretary], unit(1), &form(), body, corrects).unwrap();
        let id = signed.signed.id();
        assert!(world.submit(signed).is_accepted());
        leaves.push(world.leaves.len() - 1);
        id
    };
    record(&mut world, &machine, None);
    hand.counts = vec![1, 2, 0, 0, 0];
    let first = record(&mut world, &hand, None);
    (hand.counts, hand.explanation) = (vec![0, 3, 0, 0, 0], 3);
    record(&mut world, &hand, Some(first));

    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("copy");
    let table = folder.path().join("copies.csv");
    world.save_copy(&copy);
    let same_as = |votes: &str| {
        let text = format!("{HEADING}North/2;{votes};0;0;0\n");
        std::fs::write(&table, text).unwrap();
        let (code, printed) = protocols(&world, "compare", &copy, &table, &[]);
        assert_eq!(code, 1, "{printed:#}");
        printed["differing"][0]["same_as"].clone()
    };
    assert_eq!(same_as("2;1"), serde_json::json!({ "leaf": leaves[0], "basis": "machine" }));
    assert_eq!(same_as("1;2"), serde_json::json!({ "leaf": leaves[1], "basis": "hand" }));
    assert_eq!(same_as("3;0"), Value::Null, "nobody has signed these");
    // Each of two observers' copies is compared.
    std::fs::write(&table, format!("{HEADING}North/2;0;3;0;0;0\nNorth/2;2;1;0;0;0\n")).unwrap();
    let (code, printed) = protocols(&world, "compare", &copy, &table, &[]);
    assert_eq!((code, &printed["compared"], &printed["differing"][0]["row"]), (1, &2.into(), &3.into()), "{printed:#}");
    // An illegible figure on one copy does not stop the rest from being compared.
    std::fs::write(&table, format!("{HEADING}North/2;0;?;0;0;0\nNorth/2;2;1;0;0;0\n")).unwrap();
    let (code, printed) = protocols(&world, "compare", &copy, &table, &[]);
    assert_eq!((code, &printed["compared"], &printed["differing"][0]["row"]), (1, &2.into(), &3.into()), "{printed:#}");
    assert_eq!(printed["illegible"], serde_json::json!([[2, "Кандидат 3: not a whole number"]]));
    // If nothing is legible, nothing was compared.
    std::fs::write(&table, format!("{HEADING}North/2;?;?;?;?;?\n")).unwrap();
    assert_eq!(protocols(&world, "compare", &copy, &table, &[]).0, 2);
}

/// The printed form and `tamga protocols check` call this relation R4. The ledger numbers it 3.
#[test]
fn cli_names_a_broken_relation_as_the_form_does() {
    let mut world = World::sealed();
    world.time_ms = EMBARGO_MS;
    let [chair, secretary] = World::members(1);
    let (mut body, _) = protocol(&world, 1, Basis::Hand);
    // R1: line 1 is at least line 2. R4: line 10 is the number of valid ballots.
    body.lines[0].value = 0;
    body.lines[4].value += 1;
    let signed = world.scribe.protocol_unchecked(&[&chair, &secretary], unit(1), &body, None).unwrap();
    assert!(world.submit(signed).is_accepted());

    let folder = tempfile::tempdir().unwrap();
    let [copy, list] = ["copy", "list.csv"].map(|name| folder.path().join(name));
    world.save_copy(&copy);
    let genesis = world.scribe.election().to_string();
    let file = list.to_str().unwrap();
    let message = tamga(&["anomalies", copy.to_str().unwrap(), "--genesis", &genesis, "--out", file]);
    for text in [message.out, std::fs::read_to_string(&list).unwrap()] {
        assert!(text.contains("soft-relation-broken (R1)") && text.contains("hard-relation-broken (R4)"), "{text}");
    }
}

/// A mistyped number must not replace the votes of another constituency.
#[test]
fn hand_protocol_with_a_constituency_given_twice_is_not_drafted() {
    let desk = Desk::new();
    desk.write("unit.seed", &"07".repeat(32));
    let world = World::sealed();
    world.save_copy(&desk.path("copy"));
    let [chair, secretary] = World::members(1).each_ref().map(public_key);
    let draft = |more: &str| {
        desk.run(&format!(
            "--json record draft protocol copy --genesis {} --station North/2 --unit 1 --by {chair} --by {secretary} \
             --seed unit.seed --out protocol.cbor --lines 4,3,3,0,3 --counts 2,1,0,0,0 --remote 2=1,0,0,0,0 {more}",
            world.scribe.election()
        ))
    };
    for second in ["2=0,1,0,0,0", "1=0,1,0,0,0"] {
        draft(&format!("--remote {second}")).failed_with("are given twice");
        assert!(!desk.path("protocol.cbor").exists());
    }
    draft("").ended_with(0);
}
