//! Tests changes to the trust policy and to keys. The organisations decide each change, it takes effect at a particular
//! leaf, and a reader can follow the changes from the genesis digest alone.

use crate::prelude::*;
use proptest::prelude::*;
use tamga_ledger::history::HistoryError;
use tamga_ledger::note::{CheckpointVerifyError, KeyRole, VerifierKey};
use tamga_ledger::policy::{IntersectionError, Name, Policy, Witness, tolerated_liars};
use tamga_ledger::state_cache::load;
use tamga_ledger::tree::{TreeHead, TreeSize, TwinInclusionProof};
use tamga_store::repair::Proofs as _;
use tamga_test_election::audited::sign_checkpoint;

/// A cosigner's name and key.
type Cosigner = (String, SigningKey);

fn cosigner(organisation: u32) -> Cosigner {
    (format!("node{organisation}.example/cosigner"), cosigner_key(organisation))
}

fn standby(organisation: u32) -> Cosigner {
    (format!("org{organisation}.example/standby"), standby_key(organisation))
}

/// Builds a policy that needs `k` of these organisations, each with the given cosigners.
fn policy_of(k: usize, groups: &[(u32, Vec<Cosigner>)]) -> String {
    let mut text = String::new();
    let mut names = String::new();
    for (organisation, cosigners) in groups {
        let mut members = String::new();
        for (name, key) in cosigners {
            let vkey = VerifierKey::new(KeyName::new(name).unwrap(), KeyRole::Cosigner, &public(key).0).unwrap();
            text += &format!("witness {name} {vkey}\n");
            members += &format!(" {name}");
        }
        text += &format!("group org{organisation} any{members}\n");
        names += &format!(" org{organisation}");
    }
    text + &format!("group organisations {k}{names}\nquorum organisations\n")
}

/// Builds a policy that needs `k` of these organisations, with their cosigners from the genesis record.
fn usual(k: usize, organisations: &[u32]) -> String {
    let groups = organisations.iter().map(|one| (*one, vec![cosigner(*one), standby(*one)]));
    policy_of(k, &groups.collect::<Vec<_>>())
}

fn epoch(number: u32, policy: &str) -> Governance {
    Governance::PolicyEpoch { number, policy: policy.to_owned() }
}

/// Returns the explanation of why a policy is refused.
fn objection(world: &mut World, organisations: &[u32], change: &Governance) -> String {
    let keys: Vec<SigningKey> = organisations.iter().copied().map(record_key).collect();
    let record = world.draft(Scope::Election, &keys.iter().collect::<Vec<_>>(), change);
    world.state.epoch_objection(change, &record).unwrap().to_string()
}

#[test]
fn invalid_trust_policy_is_refused() {
    let mut world = World::with_organisations_1(5);
    let all = [1, 2, 3, 4, 5];
    let mut decide = |change: &Governance| world.govern(&all, change);
    assert_eq!(decide(&epoch(2, &usual(4, &all))), refused(Refusal::PolicyEpochOrder));
    assert_eq!(decide(&epoch(1, "quorum\n")), refused(Refusal::PolicyInvalid));
    assert_eq!(decide(&epoch(1, "quorum none\n")), refused(Refusal::PolicySplits));
    let log = VerifierKey::new(KeyName::new("log").unwrap(), KeyRole::Log, &public(&log_key(1)).0).unwrap();
    assert_eq!(decide(&epoch(1, &format!("log {log}\n{}", usual(4, &all)))), refused(Refusal::PolicyInvalid));
    let stranger = policy_of(4, &[1, 2, 3, 4, 6].map(|one| (one, vec![cosigner(one)])));
    assert_eq!(decide(&epoch(1, &stranger)), refused(Refusal::PolicyInvalid));
    // List organisation 5 with a key of organisation 4, with an unknown key, and with its own key under another name.
    let keys: [Cosigner; 3] =
        [standby(4), ("node5.example/cosigner".to_owned(), key(77)), ("another".to_owned(), cosigner_key(5))];
    for foreign in keys {
        let groups = [1, 2, 3, 4].map(|one| (one, vec![cosigner(one)]));
        let groups: Vec<_> = groups.into_iter().chain([(5, vec![foreign])]).collect();
        assert_eq!(decide(&epoch(1, &policy_of(4, &groups))), refused(Refusal::PolicyInvalid));
    }
    assert_eq!(decide(&epoch(1, &usual(3, &all))), refused(Refusal::PolicySplits));
    assert_eq!(
        decide(&epoch(1, &usual(2, &[1, 2]))),
        refused(Refusal::PolicySplits),
        "it meets the old one in one only"
    );
    assert!(world.state.nodes().epochs().is_empty());

    // The explanation gives a counterexample, so the policy's author can see which two groups could fork the ledger.
    let split = objection(&mut world, &all, &epoch(1, &usual(3, &all)));
    assert!(
        split.contains("{org1, org2, org3} and {org1, org4, org5} both satisfy") && split.contains("{org1}"),
        "{split}"
    );
    let parted = objection(&mut world, &all, &epoch(1, &usual(2, &[1, 2])));
    assert!(
        parted.contains("{org1, org2} satisfies the new policy, {") && parted.contains("the previous one"),
        "{parted}"
    );
    assert_eq!(world.govern(&all, &epoch(1, &usual(4, &all))), clean());
}

#[test]
fn policy_epoch_needs_quorums_of_both_policies_and_applies_from_its_leaf() {
    let mut world = World::with_organisations_1(5);
    let without = usual(3, &[1, 2, 3, 4]);
    assert_eq!(world.govern(&[1, 2, 3], &epoch(1, &without)), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.govern(&[1, 2, 3, 5], &epoch(1, &usual(5, &[1, 2, 3, 4, 5]))), refused(Refusal::GovernanceQuorum));
    let at = world.state.size().get();
    assert_eq!(world.govern(&[1, 2, 3, 4], &epoch(1, &without)), clean());
    assert_eq!(world.state.nodes().epochs()[0].leaf, at);
    // From now on three organisations are enough, and the one that was left out does not count.
    let remove = Governance::NodeRemove { node: 5, reason: RemovalReason::Lost.code() };
    assert_eq!(world.govern(&[1, 2, 5], &remove), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.govern(&[1, 2, 3], &remove), clean());
    // Bringing it back again needs quorums under both policies.
    assert_eq!(world.govern(&[1, 2, 3], &epoch(2, &usual(4, &[1, 2, 3, 4, 5]))), refused(Refusal::PolicyInvalid));
    let by_standby: Vec<_> = (1..=4).map(|one| (one, vec![cosigner(one)])).chain([(5, vec![standby(5)])]).collect();
    assert_eq!(world.govern(&[1, 2, 3, 4], &epoch(2, &policy_of(4, &by_standby))), clean());
}

fn rotated(node: u32, change: impl FnOnce(&mut NodeKeys)) -> Governance {
    let mut keys = election_1().organisations[node as usize - 1].nodes[0].clone();
    change(&mut keys);
    Governance::NodeRotateKeys { keys, reason: RotationReason::Routine.code() }
}

#[test]
fn node_keys_can_be_rotated_and_old_ones_cannot_be_reused() {
    let mut world = World::new_1();
    let all = [1, 2, 3];
    let promise = Promise {
        election: world.state.election_id(),
        record: RecordId([5; 32]),
        node: 1,
        deadline_ms: NOON_MS,
        judged: None,
    };
    let old = promise.sign(&promise_key(1));
    let new = promise.sign(&key(501));
    let change = rotated(1, |keys| {
        keys.promise_key = public(&key(501));
        keys.tls_spki_sha256.0 = [201; 32];
    });
    let nodes = Arc::clone(world.state.nodes());
    assert!(Promise::verify(&new, |id| nodes.promise_keys(id)).is_err());
    assert_eq!(world.govern(&[1, 2], &change), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.govern(&all, &change), clean());
    assert_eq!(world.govern(&all, &change), refused(Refusal::KeysUnchanged));
    let nodes = Arc::clone(world.state.nodes());
    for bytes in [&old, &new] {
        assert_eq!(Promise::verify(bytes, |id| nodes.promise_keys(id)), Ok(promise.clone()));
    }
    // After an orderly rotation both TLS keys are accepted. After a compromise only the new one is.
    assert_eq!((nodes.by_spki(&Digest([1; 32])), nodes.by_spki(&Digest([201; 32]))), (Some(1), Some(1)));
    let Governance::NodeRotateKeys { keys, .. } = &change else { unreachable!() };
    let again = NodeKeys { tls_spki_sha256: Digest([202; 32]), ..keys.clone() };
    let again = Governance::NodeRotateKeys { keys: again, reason: RotationReason::Compromised.code() };
    assert_eq!(world.govern(&all, &again), clean());
    assert_eq!(world.state.nodes().by_spki(&Digest([201; 32])), None);
    assert_eq!(world.state.nodes().by_spki(&Digest([202; 32])), Some(1));

    // No key can be reused, by any party or in any role.
    let used: [PublicKey; 8] = [
        public(&promise_key(1)),
        public(&key(501)),
        public(&cosigner_key(2)),
        public(&log_key(1)),
        public(&batch_key(3)),
        public(&record_key(2)),
        public(&standby_key(2)),
        public(&promise_key(3)),
    ];
    for key in used {
        let change = rotated(2, |keys| keys.log_key = key);
        assert_eq!(world.govern(&all, &change), refused(Refusal::NodeKeyUsed), "{key}");
    }
    assert_eq!(
        world.govern(&all, &rotated(2, |keys| keys.batch_key = public(&key(502)))),
        refused(Refusal::KeysUnchanged)
    );
    assert_eq!(world.govern(&all, &rotated(2, |keys| keys.id = 9)), refused(Refusal::NodeUnknown));
    assert_eq!(
        world.govern(
            &all,
            &node_add(1, NodeRole::Learner, NodeKeys { log_key: public(&promise_key(1)), ..node_keys(4) })
        ),
        refused(Refusal::NodeKeyUsed)
    );
    // The standby key can become the cosigner key, but only once and only under its name in the policy.
    let by_standby = |name: &str| {
        let name = name.to_owned();
        rotated(2, |keys| (keys.cosigner_name, keys.cosigner_key) = (name, public(&standby_key(2))))
    };
    assert_eq!(world.govern(&all, &by_standby("node2.example/cosigner")), refused(Refusal::ContentInvalid));
    assert_eq!(world.govern(&all, &by_standby("org2.example/standby")), clean());
    let second = NodeKeys {
        cosigner_key: public(&standby_key(2)),
        cosigner_name: "org2.example/standby".to_owned(),
        ..node_keys(4)
    };
    assert_eq!(world.govern(&all, &node_add(2, NodeRole::Learner, second)), refused(Refusal::NodeKeyUsed));
}

#[test]
fn nobody_changes_a_nodes_keys_without_its_organisation() {
    let mut world = World::with_organisations_1(5);
    let change = rotated(1, |keys| keys.log_key = public(&key(501)));
    assert_eq!(world.govern(&[2, 3, 4, 5], &change), refused(Refusal::OrganisationConsent));
    assert_eq!(world.govern(&[1, 2, 3, 4], &change), clean());
}

fn organisation_keys(world: &World, organisation: u32, record: &SigningKey, standby: PublicKey) -> Governance {
    bodies::organisation_keys(&world.state.election_id(), organisation, record, standby, RotationReason::Lost)
}

#[test]
fn other_organisations_can_replace_a_lost_record_key() {
    let mut world = World::with_organisations_1(5);
    let new = key(601);
    let change = organisation_keys(&world, 1, &new, public(&standby_key(1)));
    assert_eq!(world.govern(&[2, 3, 4], &change), refused(Refusal::GovernanceQuorum));
    let mut unproven = change.clone();
    if let Governance::OrganisationKeys { possession, .. } = &mut unproven {
        possession.0[0] ^= 1;
    }
    assert_eq!(world.govern(&[2, 3, 4, 5], &unproven), refused(Refusal::PossessionInvalid));
    let taken = organisation_keys(&world, 1, &cosigner_key(2), public(&standby_key(1)));
    assert_eq!(world.govern(&[2, 3, 4, 5], &taken), refused(Refusal::NodeKeyUsed));
    assert_eq!(world.govern(&[2, 3, 4, 5], &change), clean());
    let leaf = world.state.size().get() - 1;
    let nodes = world.state.nodes();
    let replaced_at = [&record_key(1), &new, &standby_key(1)].map(|key| nodes.replaced_at(&public(key)));
    assert_eq!(replaced_at, [Some(leaf), None, None], "the standby key has stayed");
    // The commission's role passes to the new key, and the old key can no longer sign.
    let part = &parts()[0];
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], part), refused(Refusal::KeyRevoked));
    assert_eq!(world.record(Scope::Election, &[&new], part), clean());
    let change = rotated(2, |keys| keys.log_key = public(&key(501)));
    assert_eq!(world.govern(&[1, 2, 3, 4], &change), refused(Refusal::KeyRevoked));
    let keys = [&new, &record_key(2), &record_key(3), &record_key(4)];
    assert_eq!(world.record(Scope::Election, &keys, &change), clean());
    // A new standby key counts once a policy lists it. The old one can no longer be listed.
    let change = organisation_keys(&world, 1, &new, public(&key(602)));
    assert_eq!(world.record(Scope::Election, &keys, &change), clean());
    let listed = |standby: Cosigner| {
        let groups = (2..=5).map(|one| (one, vec![cosigner(one)])).chain([(1, vec![cosigner(1), standby])]);
        epoch(1, &policy_of(4, &groups.collect::<Vec<_>>()))
    };
    assert_eq!(world.record(Scope::Election, &keys, &listed(standby(1))), refused(Refusal::PolicyInvalid));
    assert_eq!(world.record(Scope::Election, &keys, &listed(("org1.example/standby-2".to_owned(), key(602)))), clean());
}

fn revoke(keys: &[&SigningKey]) -> KeyRevocation {
    let mut keys: Vec<KeyId> = keys.iter().map(|key| public(key).id()).collect();
    keys.sort_unstable();
    KeyRevocation { keys, reason: RotationReason::Compromised.code() }
}

#[test]
fn revocation_keeps_earlier_records_valid_and_refuses_later_ones() {
    let mut world = World::open_1();
    let device = device_key(1);
    let commission = record_key(1);
    let before = world.identify(1, 1, voter(1, 0));
    assert_eq!(before, clean());
    let by = |world: &mut World, keys: &[&SigningKey], body: &KeyRevocation| world.record(Scope::Election, keys, body);
    // Only the commission or a quorum may revoke, and neither may revoke an organisation's key or an unknown key.
    assert_eq!(by(&mut world, &[&record_key(2)], &revoke(&[&device])), refused(Refusal::GovernanceQuorum));
    assert_eq!(by(&mut world, &[&device], &revoke(&[&device])), refused(Refusal::KeyNotAuthorised));
    assert_eq!(by(&mut world, &[&commission], &revoke(&[&record_key(2)])), refused(Refusal::ContentInvalid));
    assert_eq!(by(&mut world, &[&commission], &revoke(&[&key(999)])), refused(Refusal::KeyUnknown));
    assert_eq!(by(&mut world, &[&commission], &revoke(&[])), refused(Refusal::ContentInvalid));
    let at = world.state.size().get();
    assert_eq!(by(&mut world, &[&commission], &revoke(&[&device])), clean());
    assert_eq!(by(&mut world, &[&commission], &revoke(&[&device])), refused(Refusal::KeyUnknown));
    assert_eq!(world.state.key(&public(&device).id()).unwrap().revoked, Some(at));
    assert_eq!(world.identify(1, 1, voter(1, 1)), refused(Refusal::KeyRevoked));
    assert_eq!(world.identify(2, 2, voter(2, 1)), clean());
    // All organisations revoke the registry's key, which invalidates its attestations.
    let all = [record_key(1), record_key(2), record_key(3)];
    assert_eq!(by(&mut world, &all.iter().collect::<Vec<_>>(), &revoke(&[&registry_key()])), clean());
    assert_eq!(world.identify(2, 2, voter(2, 2)), refused(Refusal::AttestationInvalid));
    // A replay reaches the same verdicts, using the roll and the revocations as they were at each leaf.
    let entries: Vec<Vec<u8>> = world.leaves.iter().map(|leaf| leaf.entry.clone()).collect();
    let bodies: Vec<Vec<u8>> = world.leaves.iter().map(|leaf| leaf.confidential.clone()).collect();
    let mut auditor = Auditor::new(Trust::from_submission(sign_genesis(&election_1()), None).unwrap());
    auditor.add(&entries, &bodies);
    assert!(auditor.findings().is_empty(), "{:?}", auditor.findings());
    // A saved and reloaded state has the same keys and nodes.
    let step = world.state.save(&Mark::new(), None);
    let loaded = load(&step.head.unwrap(), &mut step.append.as_slice(), &world.state.election_id()).unwrap().state;
    assert!(loaded.keys().all(|(id, _)| loaded.key(id) == world.state.key(id)));
    assert_eq!(loaded.nodes(), world.state.nodes());
}

/// Builds notes and receipts for a world's ledger, with any chosen signers.
struct Publisher {
    store: Store,
    trust: Trust,
}

impl Publisher {
    fn new(world: &World) -> Self {
        let (store, _) = Store::open(Arc::new(MemDisk::default()), "/ledger".as_ref(), Options::default()).unwrap();
        let entries: Vec<NewEntry<'_>> = world.leaves.iter().map(|leaf| NewEntry::public(&leaf.entry)).collect();
        store.append(LogPosition::default(), &entries).unwrap();
        Self { store, trust: world.genesis_trust() }
    }

    /// Returns the note for the first `size` entries, signed by `cosigners` and by a log key.
    fn note(&self, size: u64, cosigners: &[Cosigner]) -> String {
        let size = TreeSize::new(size).unwrap();
        let roots = self.store.roots_at(size).unwrap();
        let cosigners = cosigners.iter().map(|(name, key)| (name.clone(), key.clone()));
        sign_checkpoint(&self.trust, &TreeHead { size, roots }, cosigners, 1_764_489_600, log_key(1))
    }

    fn step(&self, leaf: u64, note: &str) -> Receipt {
        let leaf = LeafIndex::new(leaf).unwrap();
        let size = UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().size;
        let proof = TwinInclusionProof {
            sha256: self.store.inclusion_proof(leaf, size).unwrap(),
            blake3: self.store.inclusion_proof(leaf, size).unwrap(),
        };
        Receipt { leaf, entry: self.store.entry(leaf).unwrap(), proof, checkpoint: note.to_owned() }
    }
}

/// A server can add a signature line that names a key that is not registered yet. The line was ignored when the
/// checkpoint was archived, and must not invalidate the checkpoint once the key is registered.
#[test]
fn forged_signature_of_a_later_log_key_does_not_invalidate_an_earlier_checkpoint() {
    let mut world = World::new_1();
    world.define();
    let size = world.state.size().get();
    let keys = node_keys(4);
    assert_eq!(world.govern(&[1, 2, 3], &node_add(2, NodeRole::Learner, keys)), clean());
    let publisher = Publisher::new(&world);
    let later = LogKey::new(publisher.trust.origin().clone(), key(100_042)).unwrap();
    let foreign = UnverifiedCheckpoint::from_bytes(publisher.note(1, &[cosigner(1)]).as_bytes()).unwrap();
    let line = later.sign(foreign.note());
    let [before, covering] = [size, size + 1]
        .map(|size| format!("{}{line}\n", publisher.note(size, &[cosigner(1), cosigner(2), cosigner(3)])));
    let trust = publisher.trust.with_nodes(world.state.nodes()).unwrap();
    assert!(trust.registry().log_keys().any(|log| log.0 == *later.verifier_key().key_bytes()));
    for trust in [&publisher.trust, &trust] {
        trust.verify_checkpoint(before.as_bytes()).unwrap();
        trust.verify_due(TreeSize::ZERO, before.as_bytes()).unwrap();
    }
    let refused = trust.verify_checkpoint(covering.as_bytes()).unwrap_err();
    assert!(matches!(refused, CheckpointVerifyError::BadSignature { .. }), "{refused}");
}

/// Returns a world in which leaf 1 gives node 1 a new cosigner key, and leaf 2 sets a policy that lists it instead of
/// the old one. More entries follow.
fn changed() -> (World, Cosigner) {
    let mut world = World::new_1();
    let new: Cosigner = ("node1.example/cosigner-2".to_owned(), key(701));
    let change = rotated(1, |keys| (keys.cosigner_name, keys.cosigner_key) = (new.0.clone(), public(&new.1)));
    assert_eq!(world.govern(&[1, 2, 3], &change), clean());
    let groups = [(1, vec![new.clone()]), (2, vec![cosigner(2)]), (3, vec![cosigner(3)])];
    assert_eq!(world.govern(&[1, 2, 3], &epoch(1, &policy_of(3, &groups))), clean());
    world.define();
    (world, new)
}

#[test]
fn a_verifier_walks_from_the_genesis_digest_to_todays_policy() {
    let (world, new) = changed();
    let publisher = Publisher::new(&world);
    let old_ones = [cosigner(1), cosigner(2), cosigner(3)];
    let new_ones = [new.clone(), cosigner(2), cosigner(3)];
    let both = [cosigner(1), new, cosigner(2), cosigner(3)];
    let before = publisher.note(2, &old_ones);
    let joining = publisher.note(4, &both);
    let last = world.state.size().get();
    let after = publisher.note(last, &new_ones);
    let stale = publisher.note(last, &old_ones);
    let genesis = &publisher.trust;
    let history = History { steps: vec![publisher.step(1, &before), publisher.step(2, &joining)] };
    assert_eq!(History::from_bytes(&history.to_bytes()).unwrap(), history);

    let trust = genesis.follow(&history).unwrap();
    assert_eq!(trust.registry().epochs(), world.state.nodes().epochs());
    assert_eq!(trust.registry(), world.state.nodes().as_ref());
    let stepped = history.steps.iter().try_fold(genesis.clone(), |trust, step| trust.step(step).unwrap()).unwrap();
    assert_eq!(stepped.registry(), trust.registry(), "one by one, as evidence is read");
    assert!(stepped.policies().eq(trust.policies()));
    // Checkpoints from before the change still verify. Later ones verify only under the new policy.
    for note in [&before, &joining, &after] {
        assert!(trust.verify_checkpoint(note.as_bytes()).is_ok());
    }
    assert!(trust.verify_checkpoint(stale.as_bytes()).is_err());
    assert!(genesis.verify_checkpoint(before.as_bytes()).is_ok());
    assert!(genesis.verify_checkpoint(after.as_bytes()).is_err(), "who does not know of the change is not fooled");
    assert!(publisher.step(last - 1, &after).verify(&trust).is_ok());
    assert!(publisher.step(1, &before).verify(&trust).is_ok());
    let size = |size| TreeSize::new(size).unwrap();
    assert_eq!([2, 3, 4].map(|at| trust.epoch_at(size(at))), [0, 1, 1]);
    // The first checkpoint that covers the change must satisfy both policies. Later ones need only the new policy.
    assert!(trust.verify_due(size(2), joining.as_bytes()).is_ok());
    assert!(trust.verify_due(size(2), after.as_bytes()).is_err());
    assert!(trust.verify_due(size(4), after.as_bytes()).is_ok());

    // An audit of the archive detects a skipped joint checkpoint, and a history that differs from the ledger's.
    let entries: Vec<Vec<u8>> = world.leaves.iter().map(|leaf| leaf.entry.clone()).collect();
    let audit = |trust: &Trust, notes: &[(u64, &String)]| {
        let mut auditor = Auditor::new(trust.clone());
        for (before, note) in notes {
            auditor.add_archived(size(*before), note.as_bytes());
        }
        auditor.add(&entries, &[]);
        auditor.finish().0.findings.into_iter().map(|finding| finding.check).collect::<Vec<_>>()
    };
    assert_eq!(audit(&trust, &[(0, &before), (2, &joining), (4, &after)]), []);
    assert_eq!(audit(&trust, &[(0, &before), (2, &after)]), [Check::CheckpointMissing]);
    assert_eq!(audit(genesis, &[(0, &before), (2, &stale)]), [Check::PolicyDiffers]);
    // The same, with the archive read page by page. A joint checkpoint known from the history counts as published.
    let archive = |known: &[&String], pages: &[&[(u64, &String)]]| {
        let mut auditor = Auditor::new(trust.clone());
        known.iter().for_each(|note| drop(auditor.checkpoint(note.as_bytes())));
        for page in pages {
            let page: Vec<_> = page.iter().map(|(at, note)| (size(*at), note.as_bytes().to_vec())).collect();
            auditor.archive(&page);
        }
        auditor.add(&entries, &[]);
        let report = auditor.finish().0;
        (report.checkpoints_archived, report.findings.into_iter().map(|one| (one.check, one.leaf)).collect::<Vec<_>>())
    };
    let [first, joint, last] = [&before, &joining, &after]
        .map(|note| (UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().size.get(), note));
    assert_eq!(archive(&[], &[&[first, joint, last]]), (3, vec![]));
    assert_eq!(archive(&[], &[&[first], &[joint], &[last]]), (3, vec![]));
    let skipped = vec![(Check::CheckpointMissing, Some(last.0 - 1))];
    assert_eq!(archive(&[], &[&[first, last]]), (2, skipped.clone()));
    assert_eq!(archive(&[], &[&[first], &[last]]), (2, skipped));
    assert_eq!(archive(&[&joining], &[&[last]]), (1, vec![]), "an archive that begins late");
}

/// A repair that could not learn of a policy change must not accuse the nodes that follow the new policy.
#[test]
fn checkpoint_under_an_unknown_policy_is_not_treated_as_forged_but_an_altered_one_is() {
    let (world, new) = changed();
    let publisher = Publisher::new(&world);
    let last = world.state.size().get();
    let after = publisher.note(last, &[new, cosigner(2), cosigner(3)]);
    let is_lie = |note: &str| {
        assert!(publisher.trust.checkpoint(note).is_err(), "{note}");
        !publisher.trust.may_lack_decisions(note)
    };
    assert!(!is_lie(&after));
    // A later key may have the same name and hash as a known key. Its line then looks like a bad signature by that key.
    let other = publisher.note(2, &[cosigner(1)]);
    let line = other.lines().find(|line| line.contains("node1.example/cosigner ")).unwrap();
    assert!(!is_lie(&format!("{after}{line}\n")));

    let forged = after.replacen(&format!("\n{last}\n"), &format!("\n{}\n", last - 1), 1);
    assert!(is_lie(&forged));
    assert!(is_lie("no checkpoint"));
}

/// A node is demoted and later promoted again. The node registry keeps only the last change, which on its own has no
/// effect.
#[test]
fn served_history_omits_steps_without_effect() {
    let mut world = World::new_1();
    let steps_after = |role: NodeRole| {
        assert_eq!(world.govern(&[1, 2, 3], &Governance::NodeSetRole { node: 3, role: role.code() }), clean());
        let publisher = Publisher::new(&world);
        let leaves = world.state.nodes().leaves();
        let note = publisher.note(world.state.size().get(), &[cosigner(1), cosigner(2), cosigner(3)]);
        let receipts: Vec<Receipt> = leaves.iter().map(|leaf| publisher.step(*leaf, &note)).collect();
        assert_eq!(receipts.len(), 1);
        let history = History::of_decisions(receipts, &publisher.trust);
        let trust = publisher.trust.follow(&history).unwrap();
        assert_eq!(trust.registry().get(3).unwrap().role, role);
        history.steps.len()
    };
    assert_eq!([NodeRole::Learner, NodeRole::Voter, NodeRole::Learner].map(steps_after), [1, 0, 1]);
}

#[test]
fn changing_any_byte_of_a_history_is_detected_or_harmless() {
    let (world, new) = changed();
    let publisher = Publisher::new(&world);
    let old_ones = [cosigner(1), cosigner(2), cosigner(3)];
    let both = [cosigner(1), new, cosigner(2), cosigner(3)];
    let before = publisher.note(2, &old_ones);
    let joining = publisher.note(4, &both);
    let history = History { steps: vec![publisher.step(1, &before), publisher.step(2, &joining)] };
    let good = history.to_bytes();
    let leads_to = publisher.trust.follow(&history).unwrap();
    let mut weightless = 0;
    for at in 0..good.len() {
        let mut bad = good.clone();
        bad[at] ^= 1 << (at % 8);
        let Ok(trust) = History::from_bytes(&bad).map(|history| publisher.trust.follow(&history)) else { continue };
        // The log's signature is not required here. Any history that verifies must lead to the same policies and keys.
        if let Ok(trust) = trust {
            assert_eq!(trust.registry(), leads_to.registry(), "byte {at}");
            weightless += 1;
        }
    }
    let lines: usize = [&before, &joining].iter().filter_map(|note| note.lines().last()).map(str::len).sum();
    assert!(weightless <= lines, "{weightless} bytes of {} can be changed, the logs' lines have {lines}", good.len());
    for length in 0..good.len() {
        assert!(History::from_bytes(&good[..length]).is_err(), "cut at {length}");
    }
    for steps in [vec![history.steps[1].clone(), history.steps[0].clone()], vec![history.steps[0].clone(); 2]] {
        assert!(publisher.trust.follow(&History { steps }).is_err());
    }
}

#[test]
fn incomplete_history_is_rejected() {
    let (world, new) = changed();
    let publisher = Publisher::new(&world);
    let old_ones = [cosigner(1), cosigner(2), cosigner(3)];
    let new_ones = [new.clone(), cosigner(2), cosigner(3)];
    let both = [cosigner(1), new, cosigner(2), cosigner(3)];
    let joining = publisher.note(4, &both);
    let follow = |steps: Vec<Receipt>| publisher.trust.follow(&History { steps });
    let which = |result: Result<Trust, HistoryError>| match result {
        Err(HistoryError::Checkpoint { which, .. }) => which,
        other => panic!("{other:?}"),
    };
    let rotation = || publisher.step(1, &joining);
    assert_eq!(which(follow(vec![rotation(), publisher.step(2, &publisher.note(4, &new_ones))])), "before it");
    assert_eq!(
        which(follow(vec![rotation(), publisher.step(2, &publisher.note(4, &old_ones))])),
        "that it puts in force"
    );
    let not_next = |result| matches!(result, Err(HistoryError::NotNext { .. }));
    assert!(not_next(follow(vec![publisher.step(2, &joining), rotation()])));
    assert!(not_next(follow(vec![rotation(), rotation()])));
    assert!(not_next(follow(vec![publisher.step(0, &joining)])), "the genesis record is no step");
    assert!(not_next(follow(vec![publisher.step(3, &joining)])), "nor is what is no decision");
    // A refused record has no effect.
    let mut refused_epoch = world;
    assert_eq!(refused_epoch.govern(&[1, 2, 3], &epoch(7, "quorum none\n")), refused(Refusal::PolicyEpochOrder));
    let publisher = Publisher::new(&refused_epoch);
    let last = refused_epoch.state.size().get();
    let step = publisher.step(last - 1, &publisher.note(last, &both));
    assert!(not_next(publisher.trust.follow(&History { steps: vec![step] })));
    // A step whose leaf index was altered does not verify.
    let mut moved = publisher.step(2, &publisher.note(4, &both));
    moved.leaf = LeafIndex::new(3).unwrap();
    assert!(publisher.trust.follow(&History { steps: vec![moved] }).is_err());
}

fn policy(names: &[u32], k: usize) -> Policy {
    let witness = |one: u32| Witness {
        name: Name::new(&format!("w{one}")).unwrap(),
        key: VerifierKey::new(KeyName::new(&format!("w{one}")).unwrap(), KeyRole::Cosigner, &public(&key(one)).0)
            .unwrap(),
        url: None,
    };
    let groups: Vec<_> =
        names.iter().map(|one| (Name::new(&format!("o{one}")).unwrap(), vec![witness(*one)])).collect();
    Policy::of_organisations(&[], &groups, k).unwrap()
}

proptest! {
    /// Compares the check with a brute-force count over all pairs of sets.
    #[test]
    fn policy_transition_check_agrees_with_brute_force(
        old in 1_u32..127,
        new in 1_u32..127,
        k_old in 1_usize..8,
        k_new in 1_usize..8
    ) {
        let names = |set: u32| (0..7).filter(|bit| set >> bit & 1 == 1).collect::<Vec<u32>>();
        let old_names = names(old);
        let new_names = names(new);
        let k_old = k_old.min(old_names.len());
        let k_new = k_new.min(new_names.len());
        let fewest = (0..128_u32).filter(|set| set & !old == 0 && set.count_ones() as usize >= k_old).flat_map(|a| {
            (0..128_u32).filter(move |set| set & !new == 0 && set.count_ones() as usize >= k_new).map(move |b| a & b)
        }).map(u32::count_ones).min().unwrap() as usize;
        let judged = policy(&new_names, k_new).check_transition(&policy(&old_names, k_old));
        prop_assert_eq!(judged.is_ok(), fewest > tolerated_liars(old_names.len()));
        if let Err(IntersectionError::SplitsFromOld { example, .. }) = judged {
            prop_assert_eq!(example.shared.len(), fewest);
            prop_assert!(example.shared.iter().all(|one| example.set_a.contains(one) && example.set_b.contains(one)));
        }
    }

    #[test]
    fn arbitrary_history_bytes_round_trip_or_are_rejected(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
        if let Ok(history) = History::from_bytes(&bytes) {
            prop_assert_eq!(history.to_bytes(), bytes);
        }
    }
}
