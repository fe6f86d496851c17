//! The work of the commission, the other organisations and the holders, with the commands that their guides give.

use super::clerk::{Clerk, read_text};
use super::election::WITH_SCANNER;
use super::machines::Machines;
use super::paper::BallotBox;
use super::service::Service;
use super::wait_for;
use crate::program::tamga;
use futures::future::join_all;
use serde_json::Value;

const HOLDERS: [u32; 3] = [1, 2, 3];

/// The organisations that sign a record. The commission is always the first.
#[derive(Debug, Clone, Copy)]
pub(super) enum Signers {
    Commission,
    Two,
    All,
}

impl Machines {
    /// Returns the arguments with which a command reads the ledger from a working node.
    pub(super) fn ledger_arguments(&self) -> String {
        format!("http://{} {}", self.rehearsal.public(self.health.nodes[0]), self.genesis_option())
    }

    /// Runs a command that must succeed, and waits until the nodes have published its records.
    async fn run_and_publish(&self, arguments: &str) {
        let output = self.run_tamga(arguments).await;
        assert_eq!(output.code, 0, "tamga {arguments}\n{}{}", output.out, output.err);
        self.wait_for_publication().await;
    }

    /// Runs `tamga record draft WHAT`, and signs and submits the record.
    pub(super) async fn record(&self, what: &str, signers: Signers) {
        let options = format!("{} {}", self.ledger_arguments(), self.signing_options(signers));
        self.run_and_publish(&format!("record draft {what} {options}")).await;
    }

    fn signing_options(&self, signers: Signers) -> String {
        let count = match signers {
            Signers::Commission => 1,
            Signers::Two => 2,
            Signers::All => self.rehearsal.world.plan.nodes,
        };
        let options: Vec<String> =
            (1..=count).map(|id| format!("--by org-{id} --submit-with {}", key_path(id))).collect();
        format!("--yes --out draft.cbor {}", options.join(" "))
    }

    /// Records a court's decision. `what` is its effect and its place.
    pub(super) async fn record_act(&self, what: &str, signers: Signers) {
        let number = self.rehearsal.applied(self.health.nodes[0]).await;
        self.write_file("act.txt", &format!("Decision {number}: {what}\n"));
        let act = format!("act {what} --number {number} --date 2025-12-05 --issuer court --document act.txt");
        self.record(&act, signers).await;
    }

    pub(super) async fn appoint_holders(&self) {
        let genesis = self.genesis_option();
        let ledger = self.ledger_arguments();
        for id in HOLDERS {
            let create = format!("holders new --clear --out holder-{id} --organisation org-{id} {genesis}");
            self.run_tamga(&create).await.ended_with(0);
        }
        let requests = HOLDERS.map(|id| format!("holder-{id}.holder")).join(" ");
        let signing = self.signing_options(Signers::All);
        self.run_and_publish(&format!("record draft holders {ledger} {requests} {signing}")).await;
        let tests = HOLDERS.map(|id| format!("holders test {ledger} --folder holder-{id}"));
        join_all(tests.iter().map(|test| self.run_and_publish(test))).await;
    }

    /// Has two holders open every total that they can. Each `turn` leaves out another holder.
    pub(super) async fn release_totals(&self, turn: u64) {
        let ledger = self.ledger_arguments();
        let present = [turn, turn + 1].map(|index| HOLDERS[index as usize % HOLDERS.len()]);
        let commands = present.map(|id| format!("holders release {ledger} --folder holder-{id} --yes --timeout 40"));
        for output in join_all(commands.iter().map(|command| self.run_tamga(command))).await {
            // While protocols are missing, a total may lack the three stations that it needs.
            let is_settled = |total: &Value| total["stage"] == "opened" || total["stage"] == "too-small";
            let is_done = output.json()["totals"].as_array().is_some_and(|totals| totals.iter().all(is_settled));
            assert!(is_done, "{}{}", output.out, output.err);
        }
        self.wait_for_publication().await;
    }

    /// Has the commission type a paper protocol and its secret sheet, and a second organisation check the draft.
    pub(super) async fn transcribe(&self, ballots: &BallotBox, audit_code: &str, is_recount: bool) {
        let station = ballots.station;
        let folder = format!("paper-{}", self.rehearsal.applied(self.health.nodes[0]).await);
        self.write_file(&format!("{folder}/table.csv"), &format_table(ballots));
        self.write_file(&format!("{folder}/codes/{station}-1.txt"), audit_code);
        self.write_file(&format!("{folder}/scans/{station}-1.pdf"), &format!("%PDF-1.4\n%{folder}\n%%EOF\n"));
        let ledger = self.ledger_arguments();
        let enter =
            format!("protocols enter {ledger} {folder}/table.csv --scans {folder}/scans --audit-codes {folder}/codes");
        let drafts = format!("{folder}/protocols.drafts");
        for command in [
            format!("{enter} --by org-1 --by org-2 --out {folder} {}", if is_recount { "--replace" } else { "" }),
            format!("{enter} --compare {drafts}"),
            format!("record sign {drafts} --key {}", key_path(2)),
            format!("record submit {drafts} {ledger} --key {}", key_path(1)),
        ] {
            self.run_and_publish(&command).await;
        }
    }

    /// Delivers a courier's file through the commission's console.
    pub(super) async fn deliver_courier_file(&self, station: u32, file: &[u8]) {
        let arguments = format!("commission {} --folder console --no-browser", self.ledger_arguments());
        let command = self.build_command(&self.operator_clock, &tamga(), &arguments);
        let mut console = Service::start(command, &self.rehearsal.folder().join("console.log")).await;
        let clerk = Clerk::open(console.announced("address")).await;
        let report = wait_for("the whole file to be delivered", async || {
            let page = clerk.upload("/en/station-file", "", file).await;
            if page.contains(r#"data-finished="true""#) { Ok(read_text(&page)) } else { Err(read_text(&page)) }
        })
        .await;
        // The rules accept no scanner's batch after the Voting seal, nor the opening that may come with it.
        let mut rejected = if WITH_SCANNER.contains(&station) { 1..=2 } else { 0..=0 };
        assert!(rejected.any(|count| report.contains(&format!("Rejected: {count}."))), "{report}");
        console.kill();
        self.wait_for_publication().await;
    }

    /// Returns the output of `tamga results`, which audits the ledger.
    pub(super) async fn audit_results(&self) -> Value {
        self.run_tamga(&format!("results {}", self.ledger_arguments())).await.ended_with(0).json()
    }

    fn write_file(&self, name: &str, content: &str) {
        let path = self.rehearsal.folder().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }
}

fn key_path(organisation: u32) -> String {
    format!("organisations/org-{organisation}/record.key")
}

/// Returns a protocol as a table with one row for each pile.
fn format_table(ballots: &BallotBox) -> String {
    let heading = "Station,Ballot constituency,L1,L2,L3,L4,L5,L6,L7,L8,L9,L10,\
                   Candidate 1,Candidate 2,Candidate 3,Candidate 4,Candidate 5,Against all,Invalid";
    let join = |figures: &[u64]| figures.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
    let lines = join(&ballots.fill_in_lines());
    let rows =
        ballots.piles.iter().map(|(number, votes)| format!("{},{number},{lines},{}", ballots.station, join(votes)));
    format!("{heading}\n{}\n", rows.collect::<Vec<_>>().join("\n"))
}
