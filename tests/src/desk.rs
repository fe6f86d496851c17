//! Runs a commission's command-line workflows against running nodes.

#![allow(clippy::missing_panics_doc, reason = "a command that fails unexpectedly fails the test")]

use crate::Rehearsal;
use crate::program::{Program, ProgramOutput};
use serde_json::Value;

/// A commission's workstation. Its commands run in the rehearsal's folder.
#[derive(Debug)]
pub struct Desk<'a> {
    /// The rehearsal election and the running cluster that this workstation uses.
    pub rehearsal: &'a Rehearsal,
    /// The URL of node 1.
    pub url: String,
    /// The pinned genesis digest.
    pub genesis: String,
    /// The arguments that name the ledger: `URL --genesis DIGEST`.
    pub ledger: String,
    /// The option that sends records to node 1.
    pub node: String,
}

/// A person or an organisation that signs records.
#[derive(Debug)]
pub struct Person {
    /// The path of the `record.key`.
    pub key: String,
    /// The value of `--by`: the public key, or an organisation's name.
    pub public: String,
    /// The key's id, which is empty for an organisation.
    pub id: String,
}

impl<'a> Desk<'a> {
    /// Creates a workstation whose commands connect to node 1.
    #[must_use]
    pub fn new(rehearsal: &'a Rehearsal) -> Self {
        let url = format!("http://{}", rehearsal.public(1));
        let genesis = rehearsal.world.trust.election_id().to_string();
        let ledger = format!("{url} --genesis {genesis}");
        Self { rehearsal, url, genesis, ledger, node: format!("--node 1={}", rehearsal.public(1)) }
    }

    /// Returns the path of a file in the rehearsal's folder.
    #[must_use]
    pub fn path(&self, name: &str) -> String {
        self.rehearsal.folder().join(name).to_str().unwrap().to_owned()
    }

    /// Writes a file in the rehearsal's folder.
    pub fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        std::fs::write(self.path(name), contents).unwrap();
    }

    /// Prepares `tamga` with this command line.
    pub fn program(&self, line: &str) -> Program {
        self.rehearsal.program().in_folder(self.rehearsal.folder()).line(line)
    }

    /// Runs `tamga --json` with this command line.
    pub async fn run(&self, line: &str) -> ProgramOutput {
        self.program("--json").line(line).run().await
    }

    /// Runs `tamga --json` with these arguments.
    pub async fn tamga(&self, arguments: &[&str]) -> ProgramOutput {
        self.program("--json").args(arguments).run().await
    }

    /// Runs a command that takes the ledger as its last argument.
    pub async fn query(&self, line: &str) -> ProgramOutput {
        self.run(&format!("{line} {}", self.ledger)).await
    }

    /// Creates a key for a person.
    pub async fn person(&self, name: &str) -> Person {
        self.create_key(&self.path(&format!("people/{name}")), "").await
    }

    /// Runs `tamga key new` with further options.
    pub async fn create_key(&self, folder: &str, options: &str) -> Person {
        let made = self.run(&format!("key new --clear {options} --out {folder}")).await.ended_with(0).json();
        let text = |field: &str| made[field].as_str().unwrap().to_owned();
        Person { key: format!("{folder}/record.key"), public: text("public_key"), id: text("key") }
    }

    /// Returns a founding organisation as a signer. The commission is the first.
    #[must_use]
    pub fn organisation(&self, number: u32) -> Person {
        let key = self.path(&format!("organisations/org-{number}/record.key"));
        Person { key, public: format!("org-{number}"), id: String::new() }
    }

    /// Signs a draft with each key and merges the signatures into the file `record`.
    pub async fn sign_and_merge(&self, draft: &str, by: &[&Person], record: &str) {
        let mut shares = String::new();
        for (number, Person { key, .. }) in by.iter().enumerate() {
            let sign = format!("record sign {draft} --key {key} --out share-{number}.json --lang ky");
            self.run(&sign).await.ended_with(0);
            shares += &format!(" share-{number}.json");
        }
        self.run(&format!("record merge {draft} {shares} --out {record}")).await.ended_with(0);
    }

    /// Signs a draft with each key, merges the signatures, and submits the record. Returns the JSON output of `submit`.
    pub async fn sign_and_submit(&self, draft: &str, by: &[&Person]) -> Value {
        self.sign_and_merge(draft, by, "day.record").await;
        self.run(&format!("record submit day.record {} {} --yes", self.ledger, self.node)).await.json()
    }

    /// Asks for a person's key to be registered. `class` may be followed by further options.
    pub async fn request_key(&self, person: &Person, class: &str, out: &str) -> ProgramOutput {
        self.run(&format!("key request --key {} --genesis {} --class {class} --out {out}", person.key, self.genesis))
            .await
    }

    /// Registers people's keys, each with its class as in [`request_key`](Self::request_key).
    pub async fn register(&self, people: &[(&Person, &str)]) {
        let mut requests = String::new();
        for (number, (person, class)) in people.iter().enumerate() {
            self.request_key(person, class, &format!("request-{number}.cbor")).await.ended_with(0);
            requests += &format!(" request-{number}.cbor");
        }
        let signers = [&self.organisation(1), &self.organisation(2)];
        let by = name_signers(&signers);
        self.run(&format!("record draft keys --out keys.cbor {} {requests} {by}", self.ledger)).await.ended_with(0);
        let judged = self.sign_and_submit("keys.cbor", &signers).await;
        assert_eq!(judged["verdict"], "accepted", "{judged:#}");
    }

    /// Runs `tamga record draft`, which writes `day.cbor`. `what` is the record's kind, followed by its own options.
    pub async fn draft(&self, by: &[&Person], place: &str, what: &str) -> ProgramOutput {
        self.run(&format!("record draft {what} {} --out day.cbor {} {place}", self.ledger, name_signers(by))).await
    }

    /// Drafts, signs and submits a record, checks its verdict, and returns its id.
    pub async fn record(&self, by: &[&Person], place: &str, what: &str, verdict: &str) -> String {
        let drafted = self.draft(by, place, what).await.ended_with(0).json();
        assert!(!drafted["says"].as_str().unwrap().is_empty());
        let judged = self.sign_and_submit("day.cbor", by).await;
        assert_eq!(judged["verdict"], verdict, "{what}: {judged:#}");
        judged["record"].as_str().unwrap().to_owned()
    }
}

/// Returns the `--by` options for these signers.
#[must_use]
pub fn name_signers(by: &[&Person]) -> String {
    by.iter().map(|person| format!("--by {}", person.public)).collect::<Vec<_>>().join(" ")
}
