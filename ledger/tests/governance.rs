//! Tests node membership: the organisations decide it, every node judges those decisions, and no id or key is reused.

use crate::prelude::*;
use proptest::prelude::*;
use tamga_ledger::batch::{Batch, BatchError, SignedBatch};
use tamga_ledger::kinds::{Code, NodeRole};
use tamga_ledger::promise::PromiseError;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_test_election::audited::sign_checkpoint;
use tamga_test_election::bodies::cluster_epoch;

const ALL: [u32; 3] = [1, 2, 3];

#[test]
fn a_node_joins_is_promoted_is_removed_and_stays_known() {
    let mut world = World::new_1();
    assert_eq!(world.state.nodes().voters().map(|(id, _)| id).collect::<Vec<_>>(), [1, 2, 3]);
    let before = Arc::clone(world.state.nodes());

    assert_eq!(world.govern(&ALL, &node_add(2, NodeRole::Learner, node_keys(4))), clean());
    let added = world.state.nodes().member(4).unwrap().clone();
    assert_eq!((added.organisation.as_str(), added.role, added.since_leaf), ("org2", NodeRole::Learner, 1));
    assert_eq!(world.state.nodes().by_spki(&Digest([104; 32])), Some(4));
    assert!(before.get(4).is_none(), "whoever holds the earlier registry keeps it");

    let promote = Governance::NodeSetRole { node: 4, role: NodeRole::Voter.code() };
    assert_eq!(world.govern(&ALL, &promote), clean());
    assert_eq!(world.govern(&ALL, &promote), refused(Refusal::NodeRoleUnchanged));
    assert_eq!(world.state.nodes().voters().count(), 4);

    let remove = Governance::NodeRemove { node: 4, reason: RemovalReason::Replaced.code() };
    let at = world.state.head().size.get();
    assert_eq!(world.govern(&ALL, &remove), clean());
    assert_eq!(world.govern(&ALL, &remove), refused(Refusal::NodeUnknown));
    assert_eq!(world.govern(&ALL, &promote), refused(Refusal::NodeUnknown));
    assert_eq!(world.state.nodes().member(4), None);
    assert_eq!(world.state.nodes().by_spki(&Digest([104; 32])), None);
    assert_eq!(world.state.nodes().get(4).unwrap().removed, Some(at));
}

#[test]
fn node_registry_is_reallocated_only_when_it_changes() {
    let mut world = World::new_1();
    let before = Arc::clone(world.state.nodes());
    world.define();
    assert_eq!(world.govern(&[1, 2], &node_add(1, NodeRole::Voter, node_keys(4))), refused(Refusal::GovernanceQuorum));
    assert!(Arc::ptr_eq(&before, world.state.nodes()));
    assert_eq!(world.govern(&ALL, &node_add(1, NodeRole::Voter, node_keys(4))), clean());
    assert!(!Arc::ptr_eq(&before, world.state.nodes()));
}

#[test]
fn governance_quorum_follows_the_trust_policy_and_counts_organisations() {
    for (organisations, k) in [(3_u32, 3), (4, 3), (5, 4), (7, 5)] {
        let mut world = World::with_organisations_1(organisations);
        for signing in 1..=organisations {
            let signers: Vec<u32> = (1..=signing).collect();
            let verdict = world.govern(&signers, &node_add(1, NodeRole::Learner, node_keys(20 + signing)));
            let due = if signing < k { refused(Refusal::GovernanceQuorum) } else { clean() };
            assert_eq!(verdict, due, "{signing} of {organisations}");
        }
    }
}

#[test]
fn only_organisations_may_sign_governance_decisions() {
    let mut world = World::new_1();
    world.define();
    world.register_keys();
    let body = node_add(1, NodeRole::Learner, node_keys(4));
    let keys = [record_key(1), record_key(2), record_key(3), registry_key()];
    let verdict = world.record(Scope::Election, &keys.iter().collect::<Vec<_>>(), &body);
    assert_eq!(verdict, refused(Refusal::KeyNotAuthorised));
    let members = [member_key(1, 1), member_key(1, 2)];
    let verdict = world.record(Scope::Election, &[&members[0], &members[1]], &body);
    assert_eq!(verdict, refused(Refusal::KeyNotAuthorised));
    // Being able to sign decisions gives an organisation none of the commission's other rights.
    let part = world.record(Scope::Election, &[&record_key(2)], &parts()[0]);
    assert_eq!(part, refused(Refusal::KeyNotAuthorised));
    let verdict = world.record(Scope::Station(1), &[&keys[0], &keys[1], &keys[2]], &body);
    assert_eq!(verdict, refused(Refusal::ScopeInvalid));
}

#[test]
fn adding_a_node_needs_its_organisations_consent() {
    let mut world = World::with_organisations_1(5);
    let body = node_add(5, NodeRole::Learner, node_keys(9));
    assert_eq!(world.govern(&[1, 2, 3, 4], &body), refused(Refusal::OrganisationConsent));
    assert_eq!(world.govern(&[1, 2, 3, 5], &body), clean());
    let stranger = node_add(6, NodeRole::Learner, node_keys(10));
    assert_eq!(world.govern(&[1, 2, 3, 4, 5], &stranger), refused(Refusal::OrganisationUnknown));
    // A node can be removed without its organisation's consent, because that organisation may be the one misbehaving.
    let remove = Governance::NodeRemove { node: 9, reason: RemovalReason::Misbehaved.code() };
    assert_eq!(world.govern(&[1, 2, 3, 4], &remove), clean());
}

#[test]
fn node_ids_and_keys_can_never_be_reused() {
    let mut world = World::new_1();
    world.define();
    world.register_keys();
    let mut add = |keys: NodeKeys| world.govern(&ALL, &node_add(2, NodeRole::Learner, keys));
    assert_eq!(add(NodeKeys { id: 0, ..node_keys(4) }), refused(Refusal::ContentInvalid));
    assert_eq!(add(NodeKeys { id: 2, ..node_keys(4) }), refused(Refusal::NodeIdUsed));
    let used: [PublicKey; 7] = [
        public(&record_key(1)),
        public(&device_key(1)),
        public(&cosigner_key(1)),
        public(&log_key(1)),
        public(&promise_key(1)),
        public(&batch_key(1)),
        public(&standby_key(1)),
    ];
    for key in used {
        assert_eq!(add(NodeKeys { log_key: key, ..node_keys(4) }), refused(Refusal::NodeKeyUsed));
        assert_eq!(add(NodeKeys { cosigner_key: key, ..node_keys(4) }), refused(Refusal::NodeKeyUsed));
    }
    let twice = NodeKeys { promise_key: node_keys(4).batch_key, ..node_keys(4) };
    assert_eq!(add(twice), refused(Refusal::NodeKeyUsed));
    let spki = NodeKeys { tls_spki_sha256: Digest([1; 32]), ..node_keys(4) };
    assert_eq!(add(spki), refused(Refusal::NodeKeyUsed));
    let weak = NodeKeys { log_key: PublicKey([0; 32]), ..node_keys(4) };
    assert_eq!(add(weak), refused(Refusal::KeyUnacceptable));
    let nameless = NodeKeys { cosigner_name: "no name+".to_owned(), ..node_keys(4) };
    assert_eq!(add(nameless), refused(Refusal::ContentInvalid));

    // A removed node's id and keys stay reserved.
    assert_eq!(add(node_keys(4)), clean());
    let remove = Governance::NodeRemove { node: 4, reason: RemovalReason::Lost.code() };
    assert_eq!(world.govern(&ALL, &remove), clean());
    let mut add = |keys: NodeKeys| world.govern(&ALL, &node_add(2, NodeRole::Learner, keys));
    assert_eq!(add(node_keys(4)), refused(Refusal::NodeIdUsed));
    assert_eq!(add(NodeKeys { id: 5, ..node_keys(4) }), refused(Refusal::NodeKeyUsed));
    assert_eq!(
        add(NodeKeys { tls_spki_sha256: node_keys(4).tls_spki_sha256, ..node_keys(5) }),
        refused(Refusal::NodeKeyUsed)
    );
}

#[test]
fn node_key_cannot_be_registered_for_another_role() {
    let mut world = World::new_1();
    world.define();
    assert_eq!(world.govern(&ALL, &node_add(2, NodeRole::Learner, node_keys(4))), clean());
    let batch = key(100_000 + 4 * 10 + 4);
    assert_eq!(public(&batch), node_keys(4).batch_key);
    let grant = world.grant(&batch, HolderClass::Device, Scope::Unit(unit(1)), &[Kind::Identification]);
    let verdict = world.record(Scope::Election, &[&record_key(1)], &KeyRegistration { grants: vec![grant] });
    assert_eq!(verdict, refused(Refusal::KeyAlreadyRegistered));
}

#[test]
fn a_lost_nodes_successor_cosigns_with_the_standby_key() {
    let mut world = World::new_1();
    let standby = |name: &str, organisation: u32, id: u32| NodeKeys {
        cosigner_name: name.to_owned(),
        cosigner_key: public(&standby_key(organisation)),
        ..node_keys(id)
    };
    let add = |keys| node_add(2, NodeRole::Voter, keys);
    assert_eq!(
        world.govern(&ALL, &add(standby("other.example/name", 2, 4))),
        refused(Refusal::ContentInvalid),
        "the policy counts it under one name"
    );
    let others = standby("org1.example/standby", 1, 4);
    assert_eq!(world.govern(&ALL, &add(others)), refused(Refusal::NodeKeyUsed), "another organisation's");
    let own = standby("org2.example/standby", 2, 4);
    let as_log = NodeKeys { log_key: own.cosigner_key, ..own.clone() };
    assert_eq!(world.govern(&ALL, &add(as_log)), refused(Refusal::NodeKeyUsed));
    assert_eq!(world.govern(&ALL, &add(own)), clean());
    assert_eq!(
        world.govern(&ALL, &add(standby("org2.example/standby", 2, 5))),
        refused(Refusal::NodeKeyUsed),
        "two nodes with one cosigning memory each would be two histories"
    );
}

#[test]
fn last_voting_node_cannot_be_demoted_or_removed() {
    let mut world = World::new_1();
    let remove = |node| Governance::NodeRemove { node, reason: RemovalReason::Withdrawn.code() };
    let demote = |node| Governance::NodeSetRole { node, role: NodeRole::Learner.code() };
    assert_eq!(world.govern(&ALL, &remove(1)), clean());
    assert_eq!(world.govern(&ALL, &demote(2)), clean());
    assert_eq!(world.govern(&ALL, &demote(3)), refused(Refusal::LastVoter));
    assert_eq!(world.govern(&ALL, &remove(3)), refused(Refusal::LastVoter));
    assert_eq!(world.govern(&ALL, &remove(2)), clean(), "a learner may always go");
}

#[test]
fn unknown_governance_codes_are_refused() {
    let mut world = World::new_1();
    let cases = [
        Governance::NodeSetRole { node: 1, role: Code::from_number(3) },
        Governance::NodeRemove { node: 1, reason: Code::from_number(0) },
        Governance::NodeAdd { organisation: "org1".to_owned(), role: Code::from_number(0), keys: node_keys(4) },
    ];
    for change in cases {
        assert_eq!(world.govern(&ALL, &change), refused(Refusal::ContentInvalid), "{change:?}");
    }
    let unknown = Governance::NodeSetRole { node: 77, role: NodeRole::Learner.code() };
    assert_eq!(world.govern(&ALL, &unknown), refused(Refusal::NodeUnknown));
    // An action from a later version does not parse.
    let mut bytes = Governance::NodeSetRole { node: 1, role: NodeRole::Learner.code() }.to_bytes();
    assert_eq!(bytes, [0x82, 2, 0x82, 1, 1]);
    bytes[1] = 16;
    assert!(codec::decode::<Governance>(&bytes, RECORD_BYTES_MAX).is_err());
}

#[test]
fn repeated_governance_decision_is_not_applied_again() {
    let mut world = World::new_1();
    let change = Governance::NodeSetRole { node: 3, role: NodeRole::Learner.code() };
    let keys: Vec<_> = ALL.iter().map(|number| record_key(*number)).collect();
    let keys: Vec<_> = keys.iter().collect();
    let first = world.draft(Scope::Election, &keys, &change);
    let again = Record { nonce: Nonce([3; 16]), ..first.clone() };
    assert_eq!(world.submit(&Submission::public(first.sign(&keys).unwrap())), clean());
    assert!(matches!(world.try_submit(&Submission::public(first.sign(&keys).unwrap())), Outcome::Duplicate));
    assert_eq!(world.submit(&Submission::public(again.sign(&keys).unwrap())), refused(Refusal::SequenceUsed));
}

#[test]
fn nodes_beyond_the_limit_are_refused() {
    let mut world = World::new_1();
    let mut id = 3_u32;
    loop {
        id += 1;
        let keys = NodeKeys { tls_spki_sha256: Digest(*blake3::hash(&id.to_be_bytes()).as_bytes()), ..node_keys(id) };
        match world.govern(&ALL, &node_add(1, NodeRole::Learner, keys)) {
            Verdict::Accepted(_) => {}
            verdict => {
                assert_eq!(
                    (verdict, id as usize),
                    (refused(Refusal::TooManyNodes), tamga_ledger::nodes::NODES_MAX + 1)
                );
                break;
            }
        }
    }
    // A verifier accepts the maximum number of nodes.
    let trust = Trust::from_submission(sign_genesis(&election_1()), None).unwrap();
    assert_eq!(trust.with_nodes(world.state.nodes()).unwrap().nodes().len(), tamga_ledger::nodes::NODES_MAX);
}

fn batch_of(world: &World, proposer: u32, key: &SigningKey) -> Vec<u8> {
    let election = world.state.election_id();
    let batch =
        Batch { version: 1, election, epoch: 0, term: 1, number: 1, time_ms: NOON_MS, proposer, cut: 0, items: vec![] };
    batch.sign(key).bytes().to_vec()
}

#[test]
fn batches_of_an_added_node_count_and_those_of_a_removed_one_do_not() {
    let mut world = World::new_1();
    let bytes = batch_of(&world, 4, &key(100_000 + 4 * 10 + 4));
    let verify = |world: &World, bytes: &[u8]| {
        let nodes = world.state.nodes();
        let signed = SignedBatch::verify(bytes, &world.state.election_id(), |id| nodes.batch_key(id))?;
        signed.check_member(nodes)
    };
    let unknown = verify(&world, &bytes).unwrap_err();
    assert_eq!(unknown, BatchError::UnknownProposer(4));
    assert!(unknown.wants_node());
    world.govern(&ALL, &node_add(1, NodeRole::Learner, node_keys(4)));
    assert_eq!(verify(&world, &bytes), Ok(()));
    let forged = batch_of(&world, 4, &batch_key(1));
    assert_eq!(verify(&world, &forged), Err(BatchError::Signature(4)));
    let leaf = world.state.head().size.get();
    world.govern(&ALL, &Governance::NodeRemove { node: 4, reason: RemovalReason::Replaced.code() });
    assert_eq!(verify(&world, &bytes), Err(BatchError::RemovedProposer { node: 4, leaf }));
    assert_eq!(verify(&world, &batch_of(&world, 1, &batch_key(1))), Ok(()));
}

/// Returns a receipt for the last leaf, cosigned by all organisations and signed with one log key.
fn receipt_of_last(world: &World, trust: &Trust, log: &SigningKey) -> Receipt {
    let cosigners = ALL.map(|number| (founding::cosigner_name(number), cosigner_key(number)));
    let checkpoint = sign_checkpoint(trust, &world.state.head(), cosigners, 1_764_489_600, log.clone());
    world.receipt(world.leaves.last().unwrap().index, checkpoint)
}

#[test]
fn a_verifier_learns_of_a_node_from_a_receipt() {
    let mut world = World::new_1();
    let trust = Trust::from_submission(sign_genesis(&election_1()), None).unwrap();
    let promise = Promise {
        election: world.state.election_id(),
        record: RecordId([5; 32]),
        node: 4,
        deadline_ms: NOON_MS,
        judged: None,
    };
    let bytes = promise.sign(&key(100_000 + 4 * 10 + 3));
    let mut nodes = trust.registry().clone();
    assert_eq!(Promise::verify(&bytes, |id| nodes.promise_keys(id)), Err(PromiseError::UnknownNode(4)));

    // A refused decision does not change the registry.
    world.govern(&[1, 2], &node_add(1, NodeRole::Learner, node_keys(4)));
    let receipt = receipt_of_last(&world, &trust, &log_key(1)).verify(&trust).unwrap();
    assert!(!nodes.learn(&receipt, &trust));
    world.govern(&ALL, &node_add(1, NodeRole::Learner, node_keys(4)));
    let receipt = receipt_of_last(&world, &trust, &log_key(1)).verify(&trust).unwrap();
    assert!(nodes.learn(&receipt, &trust));
    assert!(!nodes.learn(&receipt, &trust), "nothing new");
    assert_eq!(&nodes, world.state.nodes().as_ref());
    assert_eq!(Promise::verify(&bytes, |id| nodes.promise_keys(id)), Ok(promise.clone()));

    // The added node's checkpoints verify only with the updated registry.
    let later = trust.with_nodes(&nodes).unwrap();
    assert_eq!(later.node(4).unwrap().organisation, "org1");
    let own_log = key(100_000 + 4 * 10 + 2);
    assert!(receipt_of_last(&world, &trust, &own_log).verify(&trust).is_err());
    assert!(receipt_of_last(&world, &trust, &own_log).verify(&later).is_ok());

    // A promise stays valid after its node has been removed from the membership.
    world.govern(&ALL, &Governance::NodeRemove { node: 4, reason: RemovalReason::Lost.code() });
    let receipt = receipt_of_last(&world, &trust, &log_key(1)).verify(&trust).unwrap();
    assert!(nodes.learn(&receipt, &trust));
    assert_eq!(Promise::verify(&bytes, |id| nodes.promise_keys(id)), Ok(promise));
    assert!(later.with_nodes(&nodes).unwrap().node(4).is_none());
    assert!(receipt_of_last(&world, &trust, &own_log).verify(&later.with_nodes(&nodes).unwrap()).is_ok());
}

#[test]
fn a_replay_gives_the_same_registry() {
    let mut world = World::new_1();
    world.govern(&ALL, &node_add(2, NodeRole::Learner, node_keys(4)));
    world.govern(&[1], &Governance::NodeRemove { node: 4, reason: RemovalReason::Lost.code() });
    world.govern(&ALL, &Governance::NodeSetRole { node: 4, role: NodeRole::Voter.code() });
    world.govern(&ALL, &Governance::NodeRemove { node: 1, reason: RemovalReason::Lost.code() });
    let trust = Trust::from_submission(sign_genesis(&election_1()), None).unwrap();
    let mut auditor = Auditor::new(trust);
    let entries: Vec<Vec<u8>> = world.leaves.iter().map(|leaf| leaf.entry.clone()).collect();
    auditor.add(&entries, &[]);
    assert!(auditor.findings().is_empty(), "{:?}", auditor.findings());
    assert_eq!(auditor.state().nodes(), world.state.nodes());
    assert_eq!(auditor.state().head(), world.state.head());
    // An audit detects a decision that was accepted without a quorum's signatures.
    let mut forged = Entry::from_bytes(&entries[2]).unwrap();
    assert_eq!(forged.verdict, refused(Refusal::GovernanceQuorum));
    forged.verdict = clean();
    let mut auditor = Auditor::new(auditor.trust().clone());
    auditor.add(&[entries[0].clone(), entries[1].clone(), forged.to_bytes()], &[]);
    assert_eq!(auditor.findings().len(), 1, "{:?}", auditor.findings());
}

proptest! {
    #[test]
    fn arbitrary_governance_bodies_parse_or_are_rejected(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        if let Ok(change) = codec::decode::<Governance>(&bytes, RECORD_BYTES_MAX) {
            prop_assert_eq!(change.to_bytes(), bytes);
        }
    }

    /// After any series of decisions by any signers, each id and key has one holder, and at least one node is a voter.
    #[test]
    fn node_registry_invariants_hold_after_any_decisions(
        steps in proptest::collection::vec((0_u8..4, 1_u32..9, 1_u32..4, 1_u8..4), 1..40),
    ) {
        let mut world = World::new_1();
        let mut seen = std::collections::BTreeMap::new();
        for (what, node, organisation, role) in steps {
            let change = match what {
                0 => node_add(organisation, NodeRole::Voter, node_keys(node)),
                1 => node_add(organisation, NodeRole::Learner, NodeKeys { id: node + 1, ..node_keys(node) }),
                2 => Governance::NodeSetRole { node, role: Code::from_number(role) },
                _ => Governance::NodeRemove { node, reason: Code::from_number(role) },
            };
            world.govern(&ALL, &change);
            let nodes = world.state.nodes();
            prop_assert!(nodes.voters().count() > 0);
            for (id, entry) in nodes.iter() {
                prop_assert_eq!(id, entry.keys.id);
                for key in [entry.keys.cosigner_key, entry.keys.log_key, entry.keys.promise_key, entry.keys.batch_key] {
                    prop_assert_eq!(*seen.entry(key).or_insert(id), id);
                }
            }
        }
    }
}

pub(crate) fn new_cluster_epoch(world: &World, voters: &[u32], learners: &[u32]) -> Governance {
    let head = world.state.head();
    cluster_epoch(world.state.nodes().cluster_epoch() + 1, &head, voters, learners)
}

#[test]
fn new_cluster_epoch_starts_at_its_leaf_with_only_the_listed_nodes() {
    let mut world = World::new_1();
    assert_eq!(world.govern(&ALL, &node_add(2, NodeRole::Learner, node_keys(4))), clean());
    let first = world.state.nodes().cluster_epoch();
    let at = world.state.head().size.get();
    assert_eq!(world.govern(&ALL, &new_cluster_epoch(&world, &[1, 4], &[2])), clean());
    let nodes = Arc::clone(world.state.nodes());
    assert_eq!((nodes.cluster_epoch(), nodes.cluster_epochs()[0].leaf), (first + 1, at));
    assert_eq!(nodes.voters().map(|(id, _)| id).collect::<Vec<_>>(), [1, 4]);
    assert_eq!(nodes.members().map(|(id, _)| id).collect::<Vec<_>>(), [1, 2, 4]);
    assert_eq!(nodes.get(3).unwrap().removed, Some(at));
    assert_eq!((nodes.last_leaf(), nodes.leaves().contains(&at)), (at, true));
    // A node that has left cannot return, either by a role change or by a new cluster epoch.
    let back = Governance::NodeSetRole { node: 3, role: NodeRole::Voter.code() };
    assert_eq!(world.govern(&ALL, &back), refused(Refusal::NodeUnknown));
    assert_eq!(world.govern(&ALL, &new_cluster_epoch(&world, &[1, 3], &[])), refused(Refusal::NodeUnknown));
    assert_eq!(world.govern(&ALL, &new_cluster_epoch(&world, &[1], &[])), clean());
    assert_eq!(world.state.nodes().cluster_epoch(), first + 2);
}

#[test]
fn cluster_epoch_that_rolls_back_skips_or_lists_a_node_twice_is_refused() {
    let mut world = World::new_1();
    world.define();
    let good = new_cluster_epoch(&world, &[1, 2], &[3]);
    assert_eq!(world.govern(&[1, 2], &good), refused(Refusal::GovernanceQuorum));
    // One leaf later, the position that the decision names is out of date.
    assert_eq!(world.govern(&ALL, &good), refused(Refusal::ClusterEpochPlace));
    let mut other_roots = new_cluster_epoch(&world, &[1, 2], &[3]);
    if let Governance::ClusterEpoch { blake3, .. } = &mut other_roots {
        blake3.0[0] ^= 1;
    }
    assert_eq!(world.govern(&ALL, &other_roots), refused(Refusal::ClusterEpochPlace));
    let mut later = new_cluster_epoch(&world, &[1, 2], &[3]);
    if let Governance::ClusterEpoch { number, .. } = &mut later {
        *number += 1;
    }
    assert_eq!(world.govern(&ALL, &later), refused(Refusal::ClusterEpochOrder));
    for (voters, learners, refusal) in [
        (&[2, 1][..], &[][..], Refusal::ContentInvalid),
        (&[1, 1], &[], Refusal::ContentInvalid),
        (&[1, 2], &[2], Refusal::ContentInvalid),
        (&[], &[1, 2], Refusal::LastVoter),
        (&[1, 9], &[], Refusal::NodeUnknown),
    ] {
        assert_eq!(world.govern(&ALL, &new_cluster_epoch(&world, voters, learners)), refused(refusal), "{voters:?}");
    }
}

#[test]
fn a_log_key_is_known_from_the_leaf_that_registered_it() {
    let mut world = World::new_1();
    let genesis = world.state.nodes().get(1).unwrap().keys.clone();
    let at = world.state.head().size.get();
    assert_eq!(world.govern(&ALL, &node_add(2, NodeRole::Learner, node_keys(4))), clean());
    let mut rotated = genesis.clone();
    rotated.log_key = node_keys(5).log_key;
    let reason = RotationReason::Routine.code();
    assert_eq!(world.govern(&ALL, &Governance::NodeRotateKeys { keys: rotated.clone(), reason }), clean());
    let nodes = world.state.nodes();
    let since = |key: &PublicKey| nodes.log_key_since(key);
    assert_eq!(since(&genesis.log_key), Some(0));
    assert_eq!(since(&node_keys(4).log_key), Some(at));
    assert_eq!(since(&rotated.log_key), Some(at + 1));
    assert_eq!(since(&node_keys(6).log_key), None);
}
