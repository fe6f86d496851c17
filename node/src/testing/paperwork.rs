//! The records and files of a current election beyond its voters: holders, delegated keys, documents, proofs and seals.

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{
    ActEffect, Body, CellProof, DelegatedGrant, Delegation, Issuer, Kind, LegalAct, Stage, VotingSeal,
};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::State;
use tamga_ledger::submission::{Submission, confidential_digest};
use tamga_ledger::tally::results_digest;
use tamga_test_election::planned::{legal_act, protocol_4};
use tamga_test_election::remote::holder_key;
use tamga_test_election::{World, bodies, unit};

use super::{TestElection, key, member_key, organisation_name, public, record_key};
use crate::core::Core;
use crate::documents::Origin;

/// A signed record, with the document that it names.
#[derive(Debug, Clone)]
pub struct RecordWithDocument {
    /// The record, and its shares if it is a cell proof.
    pub submission: Submission,
    /// The document to upload once the record is accepted.
    pub document: Option<Document>,
}

#[expect(clippy::expect_used, reason = "the test election is valid by construction")]
impl TestElection {
    /// Returns the records that appoint and test the holders, which the Roll seal needs since rules version 4.
    #[must_use]
    pub fn appointment(&self) -> Vec<Bytes> {
        if self.founding.rules < 4 { Vec::new() } else { self.holders().1.clone() }
    }

    /// Returns a ledger that has only the definition and the holders, and the records about the holders.
    fn holders(&self) -> &(World, Vec<Bytes>) {
        self.holders.get_or_init(|| {
            let mut world = World { state: State::empty(), time_ms: self.now_ms, sequence: 1, leaves: Vec::new() };
            world.submit(&self.genesis);
            for part in self.founding.parts() {
                world.submit(&self.sign(Scope::Election, &[record_key(1)], &part, |record| record));
            }
            let everyone: Vec<SigningKey> = (1..=self.nodes()).map(record_key).collect();
            let holders = self.sign(Scope::Election, &everyone, &world.holders_body(2, 3), |record| record);
            assert!(world.submit(&holders).is_accepted(), "three holders need three organisations");
            let test = |holder| self.record(Scope::Election, &[&holder_key(holder)], &world.key_test(holder));
            let records = std::iter::once(holders.to_bytes().into()).chain((1..=3).map(test)).collect();
            (world, records)
        })
    }

    /// Returns records that are accepted in this order once the roll is sealed, and that do not affect the voting.
    ///
    /// In each of up to eight rounds, the commission delegates a key, that key records an act with a document, and
    /// station 1 files hidden counts and their proof.
    ///
    /// # Panics
    /// Panics before rules version 4, or with fewer than three organisations.
    #[must_use]
    pub fn paperwork(&self, rounds: u32) -> Vec<RecordWithDocument> {
        let (world, _) = self.holders();
        let members = [member_key(1, 1), member_key(1, 2)];
        let place = Scope::Unit(unit(1));
        let mut filings = Vec::new();
        let mut supersedes = Maybe(None);
        for round in 1..=rounds {
            let daily = key(14, round);
            let possession = world.delegated_grant(1, &daily, &[]).possession;
            let grant = DelegatedGrant::for_whole_election(public(&daily), possession, vec![Kind::LegalAct as u16]);
            let delegation = Delegation::new(organisation_name(1), vec![grant]);
            let delegation = self.sign(Scope::Election, &[record_key(1)], &delegation, |record| record);

            let document = Document::from_file(format!("Decision {round}.\n").repeat(100).as_bytes()).expect("a text");
            let act = legal_act(&round.to_string(), Issuer::Central, ActEffect::Withdraw { position: 3 });
            let act = LegalAct { document: document.digest(), ..act };
            let act = self.sign(Scope::Constituency(2), &[daily], &act, |record| record);

            let cells = [(1, [0; 5]), (2, [round.into(), 0, 0, 0, 0])];
            let protocol = protocol_4(1, &[], &cells);
            let protocol = self.sign(place, &members, &protocol, |record| Record { supersedes, ..record });
            supersedes = Maybe(Some(protocol.signed.id()));

            let proven = world.prove(unit(1), &cells);
            let proof = CellProof::new(world.state.holders().expect("appointed"), proven.proof);
            let confidential = Maybe(Some(confidential_digest(&proven.ciphertexts)));
            let mut proof = self.sign(place, &members, &proof, |record| Record { confidential, ..record });
            proof.confidential = proven.ciphertexts;

            let records = [(delegation, None), (act, Some(document)), (protocol, None), (proof, None)];
            filings.extend(records.map(|(submission, document)| RecordWithDocument { submission, document }));
        }
        filings
    }

    /// Returns the seal of everything that a node has applied. It is accepted if the next entry falls in a later
    /// checkpoint interval.
    #[must_use]
    pub fn seal_ledger(&self, stage: Stage, core: &Core) -> Bytes {
        let signers = if self.founding.rules >= 4 && stage >= Stage::Results { 2 } else { 1 };
        let keys: Vec<SigningKey> = (1..=signers).map(record_key).collect();
        let signed = core.read_state(|state| {
            let admitted = (stage == Stage::Voting).then(|| state.admitted_root());
            let results = (stage == Stage::Results).then(|| results_digest(state, state.time_ms()));
            let seal = bodies::seal(stage, &state.head(), admitted, results);
            let claim = |record| state.with_claim(state.time_ms(), record);
            if stage == Stage::Voting {
                self.sign(Scope::Election, &keys, &VotingSeal { seal, units: state.never_opened().collect() }, claim)
            } else {
                self.sign(Scope::Election, &keys, &seal, claim)
            }
        });
        signed.to_bytes().into()
    }

    fn sign<B: Body>(
        &self,
        scope: Scope,
        keys: &[SigningKey],
        body: &B,
        finish: impl FnOnce(Record) -> Record,
    ) -> Submission {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        Submission::public(finish(self.draft(scope, &keys, body)).sign(&keys).expect("the keys are the signers"))
    }
}

/// Uploads a record's document to a node, and returns whether a majority of the nodes has acknowledged it.
pub async fn upload_document(core: &Core, record: RecordId, document: &Document) -> bool {
    core.documents().store_document(record, document).await.is_ok()
}

/// Stores a record's document of one file on this node alone, and returns whether the node would acknowledge it.
pub async fn store_file(core: &Core, record: RecordId, file: &[u8]) -> bool {
    let Ok(named) = core.documents().find_named(record).await else { return false };
    core.documents().store(named, named.digest, Bytes::copy_from_slice(file), Origin::Author).await.is_ok()
}

/// Reads a file as the public would once its record is published.
pub async fn read_file(core: &Core, digest: Digest) -> Option<Bytes> {
    core.documents().check_readable(digest, u64::MAX).await.ok()?;
    core.documents().read_public(digest, None).await.ok()
}
