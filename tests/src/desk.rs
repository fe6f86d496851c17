//! Runs a commission's command-line workflows against running nodes.

use crate::Rehearsal;
use crate::program::{ProgramOutput, run, tamga};
use serde_json::Value;
use std::path::PathBuf;

/// A commission's workstation, from which the programs are run.
#[derive(Debug)]
pub struct Desk<'a> {
    /// The rehearsal election and the running cluster that this workstation uses.
    pub rehearsal: &'a Rehearsal,
    /// The URL of node 1.
    pub url: String,
    /// The pinned genesis digest.
    pub genesis: String,
}

/// A person with their own key.
#[derive(Debug)]
pub struct Person {
    /// The folder that holds the key.
    pub folder: PathBuf,
    /// The public key.
    pub public: String,
    /// The key's id.
    pub id: String,
}

impl<'a> Desk<'a> {
    /// Creates a workstation whose commands connect to node 1.
    #[must_use]
    pub fn new(rehearsal: &'a Rehearsal) -> Self {
        let url = format!("http://{}", rehearsal.public(1));
        Self { rehearsal, url, genesis: rehearsal.world.trust.election_id().to_string() }
    }

    /// Returns the path of a file in the rehearsal's folder.
    ///
    /// # Panics
    /// If the path is not UTF-8.
    #[must_use]
    pub fn path(&self, name: &str) -> String {
        self.rehearsal.folder().join(name).to_str().unwrap().to_owned()
    }

    /// Runs `tamga --json`.
    ///
    /// # Panics
    /// If the program cannot be run.
    pub async fn tamga(&self, arguments: &[&str]) -> ProgramOutput {
        run(tamga(), &[&["--json"], arguments].concat()).await
    }

    /// Creates a key for a person.
    ///
    /// # Panics
    /// If the command fails.
    pub async fn person(&self, name: &str) -> Person {
        let folder = self.path(&format!("people/{name}"));
        let made = self.tamga(&["key", "new", "--clear", "--out", &folder]).await.ended_with(0).json();
        let text = |field: &str| made[field].as_str().unwrap().to_owned();
        Person { folder: folder.into(), public: text("public_key"), id: text("key") }
    }

    /// Signs a draft with each key and merges the signatures, by running `tamga FAMILY sign` and `tamga FAMILY merge`.
    /// `family` is a command group such as `day`.
    ///
    /// # Panics
    /// If a command fails.
    pub async fn sign_and_merge(&self, family: &str, draft: &str, keys: &[String], record: &str) {
        let mut shares = Vec::new();
        for (number, key) in keys.iter().enumerate() {
            let share = self.path(&format!("share-{number}.json"));
            let said = self.tamga(&[family, "sign", draft, "--key", key, "--out", &share, "--lang", "ky"]).await;
            said.ended_with(0);
            shares.push(share);
        }
        let shares: Vec<&str> = shares.iter().map(String::as_str).collect();
        self.tamga(&[&[family, "merge", draft], &shares[..], &["--out", record]].concat()).await.ended_with(0);
    }

    /// Signs a draft with each key, merges the signatures, and submits the record. Returns the JSON output of `submit`.
    ///
    /// # Panics
    /// If signing or merging fails, or `submit` prints no JSON.
    pub async fn sign_and_submit(&self, draft: &str, keys: &[String]) -> Value {
        let record = self.path("day.record");
        self.sign_and_merge("day", draft, keys, &record).await;
        let node = format!("1={}", self.rehearsal.public(1));
        let submit = ["day", "submit", &record, &self.url, "--genesis", &self.genesis, "--node", &node];
        self.tamga(&submit).await.json()
    }

    /// Registers people's keys. Each person comes with a key class and further arguments for the request.
    ///
    /// # Panics
    /// If a command fails, or the record is not accepted.
    pub async fn register(&self, people: &[(&Person, &str, &[&str])]) {
        let mut requests = Vec::new();
        for (number, (person, class, about)) in people.iter().enumerate() {
            let key = person.key();
            let out = self.path(&format!("request-{number}.cbor"));
            let ask = ["key", "request", "--key", &key, "--genesis", &self.genesis, "--class", class, "--out", &out];
            self.tamga(&[&ask[..], about].concat()).await.ended_with(0);
            requests.push(out);
        }
        let draft = self.path("keys.cbor");
        let requests: Vec<&str> = requests.iter().map(String::as_str).collect();
        let place = ["key", "draft", "--genesis", &self.genesis, "--out", &draft, &self.url];
        let is_joint = self.rehearsal.world.plan.rules >= 4;
        let by: &[&str] = if is_joint { &["--by", "org-1", "--by", "org-2"] } else { &[] };
        self.tamga(&[&place[..], &requests[..], by].concat()).await.ended_with(0);
        let keys = ["org-1", "org-2"].map(|name| self.path(&format!("organisations/{name}/record.key")));
        let judged = self.sign_and_submit(&draft, if is_joint { &keys[..] } else { &keys[..1] }).await;
        assert_eq!(judged["verdict"], "accepted", "{judged:#}");
    }

    /// Runs `tamga day draft`, which writes `day.cbor`.
    ///
    /// # Panics
    /// If the program cannot be run.
    pub async fn draft(&self, by: &[&Person], more: &[&str], what: &[&str]) -> ProgramOutput {
        let draft = self.path("day.cbor");
        let mut arguments = vec!["day", "draft", &self.url, "--genesis", &self.genesis, "--out", &draft];
        by.iter().for_each(|person| arguments.extend(["--by", &person.public]));
        self.tamga(&[&arguments[..], more, what].concat()).await
    }

    /// Drafts, signs and submits a record, checks its verdict, and returns its id.
    ///
    /// # Panics
    /// If a command fails, or the verdict differs.
    pub async fn record(&self, by: &[&Person], more: &[&str], what: &[&str], verdict: &str) -> String {
        let drafted = self.draft(by, more, what).await.ended_with(0).json();
        assert!(!drafted["says"].as_str().unwrap().is_empty());
        let keys: Vec<String> = by.iter().map(|person| person.key()).collect();
        let judged = self.sign_and_submit(&self.path("day.cbor"), &keys).await;
        assert_eq!(judged["verdict"], verdict, "{what:?}: {judged:#}");
        judged["record"].as_str().unwrap().to_owned()
    }

    /// Runs a command that reads the ledger.
    ///
    /// # Panics
    /// If the program cannot be run.
    pub async fn query(&self, command: &[&str]) -> ProgramOutput {
        self.tamga(&[command, &[&self.url, "--genesis", &self.genesis]].concat()).await
    }
}

impl Person {
    /// Returns the path of the person's `record.key`.
    ///
    /// # Panics
    /// If the path is not UTF-8.
    #[must_use]
    pub fn key(&self) -> String {
        self.folder.join("record.key").to_str().unwrap().to_owned()
    }
}
