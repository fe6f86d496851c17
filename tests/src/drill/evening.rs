//! The end of a drill: checks that no part raises an alarm, audits a downloaded copy, and reads the public site.

use super::check::{Finding, Identification, LedgerReport};
use super::machines::Machines;
use super::schedule::{REGISTRIES, STATIONS};
use crate::http;
use crate::wait::until;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_ledger::codec;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, IdentificationSecret, Kind};
use tamga_ledger::record::Scope;
use tamga_ledger::store::{Confidential, Options, Store};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_platform::disk::OsDisk;

impl Machines {
    /// Waits until the running stations have all their receipts, and the nodes have published everything.
    pub(super) async fn settle(&self) {
        for station in STATIONS {
            let clerk = self.open_pages(station).await;
            let what = format!("the receipts of station {station}");
            until(&what, async || clerk.has_all_receipts().await.then_some(()).ok_or("some are missing")).await;
        }
        self.rehearsal.agreed(self.health.nodes.clone()).await;
    }

    /// Asserts that every repaired part is back at work, and that none has panicked or accuses another.
    pub(super) async fn assert_no_alarm(&self) {
        for id in &self.health.nodes {
            until("every node to cosign", async || {
                let cosigner = self.rehearsal.status(*id).await?["cosigner"].take();
                if cosigner == "signing" { Ok(()) } else { Err(format!("node {id}: {cosigner}")) }
            })
            .await;
            let evidence = std::fs::read_dir(self.rehearsal.data(*id).join("evidence")).into_iter().flatten();
            let evidence: Vec<_> = evidence.map(|entry| entry.unwrap().file_name()).collect();
            assert!(evidence.is_empty(), "node {id} holds evidence against an honest party: {evidence:?}");
        }
        for instance in REGISTRIES {
            until("every registry instance to be ready", async || {
                let answer = http::get(self.registry_admin(instance), "/readyz").await.unwrap();
                if answer.status == 200 { Ok(()) } else { Err(format!("instance {instance}: {}", answer.text())) }
            })
            .await;
        }
        for (part, log) in self.logs() {
            let log = std::fs::read(log).unwrap();
            assert!(!String::from_utf8_lossy(&log).contains("panicked at"), "{part} panicked");
        }
    }

    /// Audits a downloaded copy of the ledger, and returns what the ledger says about the voters. This stops a node.
    pub(super) async fn audit(&mut self) -> LedgerReport {
        let node = self.health.nodes[0];
        let genesis = self.genesis_option();
        self.run_tamga(&format!("download http://{} copy {genesis}", self.rehearsal.public(node))).await.ended_with(0);
        let audited = self.run_tamga(&format!("audit copy {genesis}")).await.ended_with(0).json();
        let size = audited["checkpoint"]["size"].as_u64().unwrap();
        let reported_duplicates = list_duplicates(&self.run_tamga(&format!("anomalies copy {genesis}")).await.json());
        let turnout = self.read_turnout(node, size).await;
        LedgerReport { identifications: self.read_identifications(node, size).await, reported_duplicates, turnout }
    }

    /// Returns the number of voters on a node's front page, once its site has reached the audited size.
    async fn read_turnout(&self, node: u32, size: u64) -> u64 {
        let address = self.rehearsal.public(node);
        until("the site to reach the audited size", async || {
            let shown = http::found(address, "/api/v1/turnout").await.json()["checkpoint"]["size"].as_u64();
            if shown >= Some(size) { Ok(()) } else { Err(shown) }
        })
        .await;
        let page = http::found(address, "/en/").await;
        let figures = page.text().split_once(" voters on the roll</span>").and_then(|(text, _)| text.rsplit_once('>'));
        let turnout = figures.and_then(|(_, figures)| figures.split(' ').next()?.parse().ok());
        turnout.unwrap_or_else(|| panic!("no turnout on the front page: {}", page.text()))
    }

    /// Reads the identifications from a node's files, because no copy names the voters before the Voting seal.
    async fn read_identifications(&mut self, node: u32, size: u64) -> Vec<Identification> {
        self.rehearsal.node_mut(node).kill().await;
        let folder = self.rehearsal.data(node).join("ledger");
        let (store, _) = Store::open(Arc::new(OsDisk), &folder, Options::default()).unwrap();
        let read = |leaf: u64| {
            let index = LeafIndex::new(leaf).unwrap();
            let entry = Entry::from_bytes(&store.entry(index).unwrap()).unwrap();
            let record = record_of(&entry).filter(|record| record.kind == Kind::Identification as u16)?;
            let Scope::Unit(unit) = record.scope else { panic!("leaf {leaf} belongs to no unit") };
            let Confidential::Kept { body, .. } = store.confidential(index).unwrap() else {
                panic!("leaf {leaf} has lost its confidential body")
            };
            let secret: IdentificationSecret = codec::decode(&body, CONFIDENTIAL_BYTES_MAX).unwrap();
            let voter = self.election.find_voter(&secret.tag).unwrap_or_else(|| panic!("leaf {leaf} names a stranger"));
            Some(Identification { leaf, station: unit.station, voter, finding: classify(&entry.verdict) })
        };
        (0..size).filter_map(read).collect()
    }
}

fn classify(verdict: &Verdict) -> Finding {
    match verdict {
        Verdict::Accepted(flags) if flags.iter().any(|flag| flag.code == FlagCode::OfflineCollision as u16) => {
            Finding::Collision
        }
        Verdict::Accepted(_) => Finding::Admission,
        Verdict::Refused(_) => Finding::Rejection,
    }
}

/// Returns the entries that `tamga anomalies` lists as offline duplicates.
fn list_duplicates(output: &Value) -> BTreeSet<u64> {
    let groups = output["anomalies"]["groups"].as_array().unwrap_or_else(|| panic!("no anomalies in {output}"));
    let findings = groups.iter().flat_map(|group| group["findings"].as_array().unwrap());
    let duplicates = findings.filter(|finding| finding["code"] == "offline-collision");
    duplicates.map(|finding| finding["leaf"].as_u64().unwrap()).collect()
}
