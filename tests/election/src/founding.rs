//! The definition of a test election, and its genesis record.

use ed25519_dalek::SigningKey;
use tamga_ledger::codec;
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::{Digest, ElectionId, Nonce, PublicKey};
use tamga_ledger::kinds::{
    Body as _, Candidate, Code, Constituency, Decree, DefinitionPart, Election, Form, FormLine, NodeKeys, OfficialHour,
    Organisation, Relation, SeatRule, Sex, Station, Term, Title,
};
use tamga_ledger::note::{KeyName, KeyRole, VerifierKey};
use tamga_ledger::policy::smallest_intersecting_k;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;

/// The name of every candidate in a plain election.
pub(crate) const PLAIN_NAME: &str = "К";

/// The role of a key that belongs to an organisation or its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Record,
    Cosigner,
    Standby,
    Log,
    Promise,
    Batch,
}

/// The settings that differ between test elections. Every test election has two constituencies of three candidates
/// each, and one node per organisation.
#[derive(Debug, Clone)]
pub struct ElectionSettings {
    pub organisations: u32,
    /// The rules version.
    pub rules: u32,
    /// Each station's number, kind (1 for remote voters only) and constituency (0 for none).
    pub stations: Vec<(u32, u8, u32)>,
    pub opens_ms: u64,
    pub closes_ms: u64,
    pub embargo_ms: u64,
    pub official_hour: OfficialHour,
    pub checkpoint_interval_ms: u64,
    pub attestation_validity_ms: u64,
    /// The control relations that a protocol must satisfy.
    pub relations: Vec<Relation>,
    /// Returns an organisation's key for a role.
    pub key: fn(Role, u32) -> SigningKey,
}

impl ElectionSettings {
    /// Returns the parts of the definition, in order.
    pub fn parts(&self) -> Vec<DefinitionPart> {
        let candidate =
            |position, sex| Candidate { position, name_ky: PLAIN_NAME.to_owned(), name_ru: PLAIN_NAME.to_owned(), sex };
        let constituency = |number| Constituency {
            number,
            title: title("c"),
            seats: 2,
            candidates: vec![
                candidate(1, Sex::Male.code()),
                candidate(2, Sex::Female.code()),
                candidate(3, Sex::Male.code()),
            ],
        };
        let station = |(number, station_kind, constituency): &(u32, u8, u32)| Station {
            number: *number,
            station_kind: Code::from_number(*station_kind),
            constituency: *constituency,
            title: "s".to_owned(),
            opens_ms: self.opens_ms,
            closes_ms: self.closes_ms,
            units: vec![1],
        };
        let line = |code: &str, discloses| FormLine { code: code.to_owned(), title: title("l"), discloses };
        let form = Form {
            code: "test".to_owned(),
            version: 1,
            lines: vec![line("1", Code::FALSE), line("2", Code::FALSE), line("9", Code::TRUE), line("10", Code::TRUE)],
            relations: self.relations.clone(),
        };
        let mut contents = vec![(1, codec::encode(&vec![constituency(1), constituency(2)]))];
        // One record can hold about 2,000 stations.
        contents.extend(self.stations.chunks(1_000).map(|stations| {
            let stations: Vec<Station> = stations.iter().map(station).collect();
            (2, codec::encode(&stations))
        }));
        contents.push((3, codec::encode(&vec![form])));
        contents.push((4, codec::encode(&SeatRule { same_sex_max: 1, ballot_design: Digest([0; 32]) })));
        let numbered = contents.into_iter().zip(0..);
        numbered
            .map(|((part_kind, content), number)| DefinitionPart {
                part_kind: Code::from_number(part_kind),
                number,
                content,
            })
            .collect()
    }

    /// Returns the genesis record's body, with the smallest quorum size at which any two quorums intersect safely.
    pub fn election(&self) -> Election {
        let vkey = |name: &str, key: &PublicKey| {
            VerifierKey::new(KeyName::new(name).unwrap(), KeyRole::Cosigner, &key.0).unwrap().to_string()
        };
        let mut organisations = Vec::new();
        let mut policy = String::new();
        let mut names = String::new();
        for number in 1..=self.organisations {
            let name = organisation_name(number);
            let nodes = vec![self.node(number)];
            let standby = self.public(Role::Standby, number);
            policy += &format!("witness {name}-a {}\n", vkey(&nodes[0].cosigner_name, &nodes[0].cosigner_key));
            policy += &format!("witness {name}-b {}\n", vkey(&standby_name(number), &standby));
            policy += &format!("group {name} any {name}-a {name}-b\n");
            names += &format!(" {name}");
            organisations.push(Organisation {
                name,
                title: title("o"),
                record_key: self.public(Role::Record, number),
                standby_cosigner_key: standby,
                nodes,
            });
        }
        let k = smallest_intersecting_k(self.organisations as usize);
        policy += &format!("group organisations {k}{names}\nquorum organisations\n");
        Election {
            real: Code::FALSE,
            title: title("test"),
            origin_prefix: "rehearsal.example/test".to_owned(),
            decree: Decree {
                number: "1".to_owned(),
                date: "2025-09-30".to_owned(),
                blake3: Digest([1; 32]),
                sha256: Digest([2; 32]),
            },
            rules_version: self.rules,
            parts: self.parts().iter().map(|part| part_digest(&part.to_bytes())).collect(),
            organisations,
            trust_policy: policy,
            cluster_epoch: 0,
            embargo_ms: self.embargo_ms,
            official_hours: vec![self.official_hour.clone()],
            checkpoint_interval_ms: self.checkpoint_interval_ms,
            cell_papers_min: 10,
            attestation_validity_ms: self.attestation_validity_ms,
            member_quorum: 2,
            offline_identifications_max: 3,
            retention_months: 12,
        }
    }

    fn node(&self, number: u32) -> NodeKeys {
        NodeKeys {
            id: number,
            cosigner_name: cosigner_name(number),
            cosigner_key: self.public(Role::Cosigner, number),
            log_key: self.public(Role::Log, number),
            promise_key: self.public(Role::Promise, number),
            batch_key: self.public(Role::Batch, number),
            tls_spki_sha256: Digest([number as u8; 32]),
        }
    }

    fn public(&self, role: Role, number: u32) -> PublicKey {
        sign::public_key(&(self.key)(role, number))
    }
}

/// Returns the genesis record, signed by the given organisations' record keys.
pub fn sign_by(election: &Election, keys: &[SigningKey]) -> Submission {
    let keys: Vec<&SigningKey> = keys.iter().collect();
    let record = Record::draft(ElectionId::ZERO, Scope::Election, &keys, 1, Nonce([7; 16]), election);
    Submission::public(record.sign(&keys).unwrap())
}

/// Builds a control relation that compares one sum of a form's lines with another.
pub fn relation(left: &[&str], comparator: u8, right: &[&str], hard: u8) -> Relation {
    let side = |lines: &[&str]| lines.iter().map(|line| Term { coefficient: 1, line: (*line).to_owned() }).collect();
    Relation {
        left: side(left),
        comparator: Code::from_number(comparator),
        right: side(right),
        hard: Code::from_number(hard),
    }
}

/// Returns a title with the same text in all languages.
pub fn title(text: &str) -> Title {
    Title { ky: text.to_owned(), ru: text.to_owned(), en: text.to_owned() }
}

/// Returns the name of the organisation with this number.
pub fn organisation_name(number: u32) -> String {
    format!("org{number}")
}

/// Returns the name under which a node cosigns.
pub fn cosigner_name(node: u32) -> String {
    format!("node{node}.example/cosigner")
}

/// Returns the name of an organisation's standby key.
pub fn standby_name(organisation: u32) -> String {
    format!("{}.example/standby", organisation_name(organisation))
}
