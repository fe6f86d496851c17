//! Checks that no part raises an alarm, audits a downloaded copy, and reads the public site.

use super::check::{Finding, Identification, LedgerReport};
use super::machines::Machines;
use super::schedule::{ALL_STATIONS, Part, REGISTRIES};
use super::wait_for;
use crate::http;
use futures::future::join_all;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_ledger::codec;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, IdentificationSecret, Kind};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_platform::disk::OsDisk;
use tamga_store::{Confidential, Options, Store};

impl Machines {
    /// Waits until the running stations have all their receipts, and the nodes have published everything.
    pub(super) async fn settle(&self) {
        for station in ALL_STATIONS {
            let clerk = self.open_pages(station).await;
            let what = format!("the receipts of station {station}");
            wait_for(&what, async || clerk.has_all_receipts().await.then_some(()).ok_or("some are missing")).await;
        }
        self.rehearsal.agreed(self.health.nodes.clone()).await;
    }

    /// Waits until the node that commands read has published every record so far, and returns their number.
    pub(super) async fn wait_for_publication(&self) -> u64 {
        let applied = join_all(self.health.nodes.iter().map(|id| self.rehearsal.applied(*id))).await;
        let size = applied.into_iter().max().unwrap();
        wait_for("a checkpoint", async || {
            let published = self.rehearsal.checkpoint(self.health.nodes[0]).await?.checkpoint().size.get();
            if published >= size { Ok(size) } else { Err(format!("{published} of {size}")) }
        })
        .await
    }

    /// Reads a node's public API, once that covers every record so far.
    pub(super) async fn read_api(&self, path: &str) -> Value {
        let size = self.wait_for_publication().await;
        wait_for("the site to reach the published size", async || {
            let answer = http::found(self.rehearsal.public(self.health.nodes[0]), path).await.json();
            let shown = answer["checkpoint"]["size"].as_u64();
            if shown >= Some(size) { Ok(answer) } else { Err(shown) }
        })
        .await
    }

    pub(super) async fn wait_until_closed(&self, station: u32) {
        wait_for("a closing report", async || {
            let status = self.read_api(&format!("/api/v1/units/{station}")).await["units"][0]["status"].take();
            if status == "closed" { Ok(()) } else { Err(status) }
        })
        .await;
    }

    /// Checks that every repaired registry instance is back at work, and then stops it for the night.
    pub(super) async fn stop_registries(&mut self) {
        for instance in REGISTRIES {
            wait_for("every registry instance to be ready", async || {
                let answer = http::get(self.registry_admin(instance), "/readyz").await.unwrap();
                if answer.status == 200 { Ok(()) } else { Err(format!("instance {instance}: {}", answer.text())) }
            })
            .await;
            self.kill(Part::Registry(instance)).await;
        }
    }

    /// Asserts that every repaired node is back at work, and that no part has panicked or accuses another.
    pub(super) async fn assert_no_alarm(&self) {
        for id in &self.health.nodes {
            wait_for("every node to cosign", async || {
                let cosigner = self.rehearsal.status(*id).await?["cosigner"].take();
                if cosigner == "signing" { Ok(()) } else { Err(format!("node {id}: {cosigner}")) }
            })
            .await;
            let evidence = std::fs::read_dir(self.rehearsal.data(*id).join("evidence")).into_iter().flatten();
            let evidence: Vec<_> = evidence.map(|entry| entry.unwrap().file_name()).collect();
            assert!(evidence.is_empty(), "node {id} holds evidence against an honest party: {evidence:?}");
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
        let turnout = self.read_turnout(node).await;
        LedgerReport { identifications: self.read_identifications(node, size).await, reported_duplicates, turnout }
    }

    /// Returns the number of voters on a node's front page.
    async fn read_turnout(&self, node: u32) -> u64 {
        self.read_api("/api/v1/turnout").await;
        let page = http::found(self.rehearsal.public(node), "/en/").await;
        let figures = page.text().split_once(" voters on the roll</span>").and_then(|(text, _)| text.rsplit_once('>'));
        let turnout = figures.and_then(|(_, figures)| figures.split(' ').next()?.parse().ok());
        turnout.unwrap_or_else(|| panic!("no turnout on the front page: {}", page.text()))
    }

    /// Reads the identifications from a node's files, because no copy says which voter each of them names.
    async fn read_identifications(&mut self, node: u32, size: u64) -> Vec<Identification> {
        self.rehearsal.node_mut(node).kill().await;
        let folder = self.rehearsal.data(node).join("ledger");
        let (store, _) = Store::open(Arc::new(OsDisk), &folder, Options::default()).unwrap();
        let read = |leaf: u64| {
            let index = LeafIndex::new(leaf).unwrap();
            let entry = Entry::from_bytes(&store.entry(index).unwrap()).unwrap();
            let record = record_of(&entry).filter(|record| record.is_kind(Kind::Identification))?;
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
    let duplicates = [FlagCode::OfflineCollision, FlagCode::PossibleDoubleVote].map(FlagCode::number);
    match verdict {
        Verdict::Accepted(flags) if flags.iter().any(|flag| duplicates.contains(&flag.code)) => Finding::Collision,
        Verdict::Accepted(_) => Finding::Admission,
        Verdict::Refused(_) => Finding::Rejection,
    }
}

/// Returns the entries that `tamga anomalies` lists as offline duplicates.
fn list_duplicates(output: &Value) -> BTreeSet<u64> {
    let groups = output["anomalies"]["groups"].as_array().unwrap_or_else(|| panic!("no anomalies in {output}"));
    let findings = groups.iter().flat_map(|group| group["findings"].as_array().unwrap());
    let duplicates = findings
        .filter(|finding| matches!(finding["code"].as_str(), Some("offline-collision" | "possible-double-vote")));
    duplicates.map(|finding| finding["leaf"].as_u64().unwrap()).collect()
}
