//! A commission publishes its protocols from tables, with the real programs.

mod console;
mod court;
mod declaration;
mod failover;
mod imports;
mod office;
mod real;
mod recount;
mod signer;
mod tables;

use crate::prelude::*;

const GUIDE: &str = "docs/guides/publish-protocols.md";
const SAMPLE: &str = include_str!("../../client/data/samples/results.csv");
const KEY: &str = "demo/rehearsal/cec/organisation/record.key";

/// A commission's computer, with its own working folder and pinned elections.
struct Computer {
    /// Killing a rehearsal stops its nodes too.
    services: Vec<Process>,
    reader: Reader,
}

impl Computer {
    fn new() -> Self {
        let reader = Reader::new();
        reader.add_program(&tamga_node());
        for variable in ["XDG_CONFIG_HOME", "XDG_CACHE_HOME"] {
            reader.set(variable, reader.desk().to_str().unwrap());
        }
        Self { services: Vec::new(), reader }
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.reader.desk().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    fn write_pdf(&self, name: &str) {
        self.write(name, &tamga_pictures::samples::pdf(name));
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.reader.desk().join(name)).unwrap()
    }

    fn command(&self, line: &str) -> Program {
        Program::new(tamga()).at_home(self.reader.desk()).arg("--json").line(line)
    }

    /// Runs a command of `tamga` that must exit with `code`, and returns its JSON.
    async fn run(&self, code: i32, line: &str) -> Value {
        self.command(line).run().await.ended_with(code).json()
    }

    async fn publish(&self, code: i32, table: &str, options: &str) -> Value {
        self.write("export.csv", table);
        self.run(code, &format!("protocols publish demo export.csv --key {KEY} {options}")).await
    }

    /// Starts a service, and returns the JSON with which it announces itself.
    async fn serve(&mut self, line: &str) -> Value {
        self.services.push(self.command(line).serve().await);
        self.services.last().unwrap().printed.clone()
    }

    /// Defines the rehearsal `demo` from a table, and starts it without publishing anything.
    async fn start_rehearsal(&mut self, table: &str, options: &str) -> Value {
        self.write("stations.csv", table);
        self.run(0, &format!("protocols define stations.csv --out demo {options}")).await;
        self.serve("protocols rehearse demo").await
    }

    /// Returns the audited result of each constituency.
    async fn read_results(&self) -> Value {
        self.run(0, "results demo").await["certain"]["constituencies"].take()
    }

    async fn read_size(&self) -> u64 {
        self.run(0, "results demo").await["size"].as_u64().unwrap()
    }
}

/// Returns one field of each item of a JSON list.
fn pluck(list: &Value, field: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

/// Adds up a table that has the sample's columns, in the order of a result's counts.
fn add_up(table: &str) -> Value {
    let sum = |column| {
        table.lines().skip(1).map(|row| row.split(',').nth(column).unwrap().parse::<u64>().unwrap()).sum::<u64>()
    };
    json!([sum(5), sum(6), sum(7), 0, sum(4)])
}

/// Returns the sample with other figures for its first station.
fn correct_sample() -> String {
    SAMPLE.replace(SAMPLE.lines().nth(1).unwrap(), "North,1,1183,700,10,417,200,73")
}

#[test]
fn readme_shows_the_three_commands_that_the_guide_starts_with() {
    let list_commands = |page: &str, heading: &str| -> Vec<String> {
        let text = std::fs::read_to_string(format!("{}/../{page}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        tamga_tests::page::steps(page, &text, heading).into_iter().map(|step| step.command).collect()
    };
    let commands = list_commands("README.md", "Publish a table of results");
    assert_eq!(commands.len(), 3);
    assert_eq!(commands, list_commands(GUIDE, "Rehearse with a table"));
}

#[tokio::test]
async fn guide_leads_from_a_table_to_a_sealed_result_with_evidence() {
    let mut computer = Computer::new();
    computer.reader.copy_from_repository("client/data/samples/results.csv");
    computer.reader.follow(GUIDE, "Rehearse with a table").await;
    computer.reader.follow("README.md", "Check a proof").await;
    let result = &computer.read_results().await[0];
    assert_eq!(result["counts"], add_up(SAMPLE));
    assert_eq!(pluck(&result["elected"], "position"), json!([1]));

    let corrected = correct_sample();
    computer.write("export.csv", &corrected);
    computer.write_pdf("scans/North-1.pdf");
    let size = computer.read_size().await;
    for expected in ["New scans: 1; unchanged: 0", "New scans: 0; unchanged: 1"] {
        let printed = computer.reader.follow(GUIDE, "Publish an export").await;
        assert!(printed[2].out.contains(expected), "{printed:?}");
        assert_eq!(computer.read_size().await, size + 3);
    }
    computer.run(0, &format!("prove demo --leaf {size} --out receipt.tamga")).await;
    computer.run(0, "verify receipt.tamga").await;
    computer.run(0, "verify scans/North-1.pdf --ledger demo").await;

    computer.write_pdf("act.pdf");
    computer.reader.follow(GUIDE, "Acts, seals and evidence").await;
    let (without_annulled, _) = corrected.split_once("South,4").unwrap();
    assert_eq!(computer.read_results().await[0]["counts"], add_up(without_annulled));
    let report = computer.read("north-1.html");
    assert!(report.contains("Misalova") && report.contains(">417<"), "{report}");
    computer.run(0, "audit ./site --genesis demo").await;

    let size = computer.read_size().await;
    let late = computer.publish(1, SAMPLE, "--count hand --reason other").await;
    assert_eq!(pluck(&late["problems"], "code"), json!(["workflow_problem.rejected"]));
    // The ledger takes no protocol any more, but records the export and its difference.
    assert_eq!(late["published"], size + 2);
}

#[tokio::test]
async fn real_election_is_defined_without_votes_and_reviewed_by_its_founders() {
    let mut computer = Computer::new();
    computer.write("stations.csv", "Район;УИК;Число избирателей\nСеверный;001;900\nЮжный;001;1 100\n");
    computer.write("candidates.csv", "Номер в бюллетене;ФИО;Пол\n7;Мисалова Үлгү;ж\n3;Үлгүев Көчүрмө;м\n");
    computer.write_pdf("act.pdf");
    computer.reader.follow(GUIDE, "A real election").await;
    assert_eq!(computer.run(2, "protocols rehearse founding/election").await["code"], "workflow.not_rehearsal");

    let names = ["cec", "one", "two", "three"];
    for (name, node) in names.iter().zip(1..) {
        let options = format!("--organisation {name} --address 127.0.0.1:700{node} --organisation-keys {name}/own");
        let init = Program::new(tamga_node()).line(&format!("init {name} --node {node} --plaintext {options}"));
        init.in_folder(computer.reader.desk()).run().await.ended_with(0);
        computer.write(&format!("founding/{name}.card.json"), &computer.read(&format!("{name}/{name}.card.json")));
    }
    let review = computer.run(0, "ceremony draft founding").await["lines"].to_string();
    for line in ["A REAL ELECTION", "rules version 6", "7. Мисалова Үлгү", "Electorate: 2000", "are withheld"]
    {
        assert!(review.contains(line), "{line}: {review}");
    }
}
