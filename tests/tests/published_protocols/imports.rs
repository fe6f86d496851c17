//! Repeated, damaged and interrupted imports.

use super::{Computer, KEY, SAMPLE, add_up, pluck};
use crate::prelude::*;
use rustix::process::{Pid, Signal, kill_process};

const HEADING: &str = "constituency,station,voters,invalid,n1,n4,n9\n";

#[tokio::test]
async fn every_row_of_an_export_is_filed_or_accounted_for() {
    let mut computer = Computer::new();
    let rows = "3,0301,500,1,200,100,\n3,00301,500,2,150,50,\n3,07,40,0,3,2,\n8,11,500,3,90,,210\n8,12,500,0,0,,0\n";
    let table = format!("{HEADING}{rows}");
    computer.start_rehearsal(&table, "--rule plurality --remote-ceiling 400").await;

    let rows = "3,0301,500,1,200,100,\n3,301,500,2,150,50,\n3,7,40,0,3,2,\n8,11,500,3,9O,,210\n8,12,500,0,0,,0\n";
    let size = computer.read_size().await;
    let preview = computer.publish(1, &format!("{HEADING}{rows}"), "--count hand --dry-run").await;
    let first = computer.publish(1, &format!("{HEADING}{rows}"), "--count hand").await;
    assert_eq!(first["published"], size + 4);
    assert_eq!(first["problems"], preview["problems"]);
    let codes = ["unknown_station", "figure", "zeros"].map(|code| format!("workflow_problem.{code}"));
    assert_eq!(pluck(&first["problems"], "code"), json!(codes));
    assert_eq!(pluck(&first["problems"], "row"), json!([3, 5, 6]));
    assert_eq!(first["withheld"], json!(["07"]));

    let rows = "3,0301,500,1,201,99,\n3,00301,500,2,150,50,6\n8,11,500,3,90,,210\n8,11,500,3,91,,209\n8,12,500,,,,\n";
    let second = computer.publish(1, &format!("{HEADING}{rows}"), "--count hand").await;
    let codes =
        ["needs_reason", "not_on_ballot", "repeated", "repeated"].map(|code| format!("workflow_problem.{code}"));
    assert_eq!(pluck(&second["problems"], "code"), json!(codes));
    assert_eq!(json!([second["vanished"], second["waiting"], second["published"]]), json!([["07"], 1, size + 4]));
    assert_eq!(second["may_be_partial"], true);

    assert_eq!(computer.publish(0, &table, "--count hand --confirm-zeros").await["new"], 3);
    assert_eq!(computer.publish(0, &table.replace("200", "260"), "--count scanner --confirm-zeros").await["new"], 5);
    assert_eq!(pluck(&computer.read_results().await, "outcome"), json!(["undecided", "undecided"]));
    let remote = "Округ;Недействительные;№ 9;№ 4;№ 1\n8;0;10;;200\n3;1;;20;30\n";
    assert_eq!(computer.publish(0, remote, "--count hand --remote").await["new"], 2);
    assert_eq!(computer.publish(0, remote, "--count hand --remote").await["unchanged"], 2);
    let results = computer.read_results().await;
    assert_eq!(pluck(&results, "counts"), json!([[380, 170, 0, 4], [290, 220, 0, 3]]));
    assert_eq!(pluck(&results, "outcome"), json!(["elected", "elected"]));

    ["scans/07.pdf", "scans/11.pdf", "scans/99.pdf"].into_iter().for_each(|name| computer.write_pdf(name));
    let scans = &computer.publish(1, &table, "--count hand --scans scans --own-sheets").await["scans"];
    assert_eq!(json!([scans["new"], scans["withheld"]]), json!([1, ["07.pdf"]]));
    assert_eq!(scans["problems"]["99.pdf"]["code"], "workflow_problem.unknown_station");

    let act = "--number 1 --date 2027-01-26 --issuer central --document scans/99.pdf --out act.cbor --yes";
    computer.run(0, &format!("record draft act recount demo --station 11 {act} --submit-with {KEY}")).await;
    for (options, corrected) in [("", json!([])), ("--recounted 11", json!(["11"])), ("--recounted 11", json!([]))] {
        assert_eq!(computer.publish(0, &table, &format!("--count hand {options}")).await["corrected"], corrected);
    }

    let act = act.replace("--number 1", "--number 2");
    computer.run(0, &format!("record draft act annul demo --stations 0301,00301 {act} --submit-with {KEY}")).await;
    assert_eq!(computer.read_results().await[0]["counts"], json!([30, 20, 0, 1]));
    let acts = computer.run(0, "results demo").await["results"]["acts"].take();
    let act = act.replace("--number 2", "--number 3");
    let annulment = acts[2]["id"].as_str().unwrap();
    computer.run(0, &format!("record draft act cancel {annulment} --whole demo {act} --submit-with {KEY}")).await;
    assert_eq!(computer.read_results().await[0]["counts"], json!([380, 170, 0, 4]));
}

#[tokio::test]
async fn killed_import_resumes_without_duplicates_and_leads_to_a_second_round() {
    let mut computer = Computer::new();
    let rows =
        (0..400).map(|row| format!("D{},{},900,{},5,{},150,100", row / 50, row % 50, 355 + row % 90, 100 + row % 90));
    let table = SAMPLE.lines().take(1).map(str::to_owned).chain(rows).collect::<Vec<_>>().join("\n");
    let served = computer.start_rehearsal(&table, "--rule majority --utc-offset -03:00").await;
    let size = computer.read_size().await;

    let line = format!("protocols publish demo stations.csv --count hand --key {KEY}");
    let mut import = computer.command(&line).spawn();
    let folder = computer.reader.desk().join("tamga/imports").join(served["genesis"].as_str().unwrap());
    until("the first round of records", async || std::fs::metadata(folder.join("last-round.records"))).await;
    import.kill();
    let resumed = computer.run(0, &line).await;
    assert!(resumed["unchanged"].as_u64().unwrap() >= 128, "{resumed}");
    assert_eq!(resumed["published"], size + 401);

    let mut rehearsal = computer.services.remove(0);
    kill_process(Pid::from_raw(rehearsal.id().unwrap().try_into().unwrap()).unwrap(), Signal::TERM).unwrap();
    rehearsal.wait().ended_with(0);
    let again = computer.serve("protocols rehearse demo stations.csv").await;
    assert_eq!(
        json!([again["address"], again["unchanged"], again["published"]]),
        json!([served["address"], 400, size + 402])
    );
    assert_eq!(computer.read_results().await[0]["counts"], add_up(&table));

    computer.run(0, "election second-round demo --day 2099-02-07 --out second").await;
    computer.run(0, "election verify-second-round demo second").await;
    assert!(computer.read("second/election.toml").contains("utc_offset = \"-03:00\""));
    // The polls of that round have not closed, so its counts must not be sent.
    computer.write("early.csv", "District,Station,Took part,Invalid,Misalova,Ulguev\nD0,1,305,5,100,200\n");
    let early = computer.serve("protocols rehearse second early.csv").await;
    assert!(early["problems"][0]["message"].as_str().unwrap().contains("embargo"), "{early}");
}
