//! A cluster recovery that loses the admissions of one visit, and the honest station's response.

use super::World;
use crate::invariants::Symptom;
use crate::story::Visit;
use tamga_ledger::codec;
use tamga_ledger::ids::Digest;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::{
    CONFIDENTIAL_BYTES_MAX, Code, Connection, Content, Governance, Identification, IdentificationSecret,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::Verdict;
use tamga_test_election as kit;

impl World<'_> {
    /// Serves the voters, and then restarts the cluster from the ledger as it was before them. The station only
    /// reconnects once their attestations have expired.
    pub(super) fn serve_and_recover(&mut self, visit: &Visit) {
        let published = self.state().clone();
        let size = self.ledger.leaves.len();
        self.serve(visit);
        let mut lost = self.ledger.leaves.split_off(size);
        self.ledger.state = published;
        lost.retain(|leaf| leaf.verdict.is_accepted());
        if lost.is_empty() {
            return;
        }
        let is_decided = self.start_cluster_epoch();
        self.ledger.time_ms += self.state().election().unwrap().attestation_validity_ms + 1;
        for leaf in &lost {
            if !self.refile(visit.unit, leaf) && is_decided && self.state().rules() >= 5 {
                let detail = format!("unit {:?} can only report an admitted voter as identified offline", visit.unit);
                self.violate(Symptom::AdmissionNotRestored, detail);
            }
        }
    }

    fn start_cluster_epoch(&mut self) -> bool {
        let head = self.state().head();
        let nodes = self.state().nodes();
        let decision = Governance::ClusterEpoch {
            number: nodes.cluster_epoch() + 1,
            size: head.size.get(),
            sha256: Digest(*head.roots.sha256.as_bytes()),
            blake3: Digest(*head.roots.blake3.as_bytes()),
            voters: nodes.voters().map(|(id, _)| id).collect(),
            learners: Vec::new(),
        };
        self.submit(Scope::Election, &self.quorum(), &decision).is_accepted()
    }

    /// Reports a lost admission again, as a restored identification or else as an offline one. Returns whether it was
    /// restored.
    fn refile(&mut self, unit: UnitId, lost: &NewLeaf) -> bool {
        let secret: IdentificationSecret = codec::decode(&lost.confidential, CONFIDENTIAL_BYTES_MAX).unwrap();
        let mode = Content::decode_as::<Identification>(&kit::signed(lost).parse().unwrap()).unwrap().mode;
        let is_restored = self.report_admission(unit, mode.number(), Connection::Restored as u8, &secret).is_accepted();
        if !is_restored {
            let offline = IdentificationSecret { attestation: Vec::new(), ..secret };
            assert!(self.report_admission(unit, mode.number(), 0, &offline).is_accepted());
        }
        let id = self.last_id();
        let identifications = &mut self.units.get_mut(&unit).unwrap().identifications;
        identifications.iter_mut().filter(|old| **old == lost.id).for_each(|old| *old = id);
        is_restored
    }

    fn report_admission(&mut self, unit: UnitId, mode: u8, online: u8, secret: &IdentificationSecret) -> Verdict {
        let device = self.keys.devices[&unit].clone();
        let body = Identification {
            mode: Code::from_number(mode),
            online: Code::from_number(online),
            device_counter: self.ledger.sequence + 1,
        };
        self.submit_with(Scope::Unit(unit), &[device], &body, None, codec::encode(secret))
    }
}
