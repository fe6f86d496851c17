//! Tests the roster against unsigned decisions, reused ids and keys, and a ledger that lags or decides differently.

use tamga_ledger::ids::Signature;
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{Code, NodeKeys, RemovalReason, RotationReason};
use tamga_ledger::record::Scope;
use tamga_ledger::sign;
use tamga_ledger::submission::authenticate_submission;

use crate::roster::*;
use crate::testing::{TestElection, organisation_name, record_key, secrets};

const NOW_MS: u64 = 1_760_000_000_000;
/// The number of organisations, each with one node. A quorum is three of them.
const NODES: u32 = 4;

fn election() -> (TestElection, Trust) {
    let election = TestElection::new(NODES, 1, 1, NOW_MS);
    let trust = Trust::from_submission(election.genesis().clone(), None).unwrap();
    (election, trust)
}

/// Returns the keys of a node added after genesis. `pin` stands in for its certificate.
fn keys(id: u32, pin: u8) -> NodeKeys {
    let secrets = secrets(100 + id);
    NodeKeys {
        id,
        cosigner_name: format!("node{id}.example/later"),
        cosigner_key: sign::public_key(&secrets.cosigner),
        log_key: sign::public_key(&secrets.log),
        promise_key: sign::public_key(&secrets.promise),
        batch_key: sign::public_key(&secrets.batch),
        tls_spki_sha256: Digest([pin; 32]),
    }
}

fn add(id: u32, pin: u8) -> Governance {
    Governance::NodeAdd { organisation: "org2".to_owned(), role: NodeRole::Voter.code(), keys: keys(id, pin) }
}

fn remove(node: u32) -> Governance {
    Governance::NodeRemove { node, reason: RemovalReason::Lost.code() }
}

fn signed(election: &TestElection, organisations: &[u32], change: &Governance) -> Vec<u8> {
    let keys: Vec<_> = organisations.iter().copied().map(record_key).collect();
    election.record(Scope::Election, &keys.iter().collect::<Vec<_>>(), change).to_vec()
}

/// The judging state after the genesis record and these decisions, all accepted.
fn ledger(election: &TestElection, changes: &[Governance]) -> State {
    let mut state = State::empty();
    let records = changes.iter().map(|change| signed(election, &[2, 1, 3], change));
    for record in std::iter::once(election.genesis().to_bytes()).chain(records) {
        let submission = Submission::from_bytes(&record).unwrap();
        let genesis = state.head().size.is_empty();
        let id = if genesis { ElectionId::ZERO } else { state.election_id() };
        let keys = state.clone();
        let authentic = authenticate_submission(submission, &id, &keys, Confidential::Required).unwrap();
        state.advance_time(NOW_MS);
        let IntegrationOutcome::Leaf(leaf) = state.integrate(NOW_MS, authentic) else { panic!("no leaf") };
        assert!(leaf.verdict.is_accepted(), "{}", leaf.verdict);
    }
    state
}

fn ids(roster: &Roster) -> Vec<u32> {
    roster.in_force().map(|(id, _)| id).collect()
}

#[test]
fn roster_comes_from_genesis_before_the_first_leaf_and_then_from_the_ledger() {
    let (election, trust) = election();
    assert_eq!(Roster::from_state(&State::empty(), &trust), Roster::of_genesis(&trust));
    let roster = Roster::from_state(&ledger(&election, &[]), &trust);
    assert_eq!((ids(&roster), &roster), (vec![1, 2, 3, 4], &Roster::of_genesis(&trust)));
    let roster = Roster::from_state(&ledger(&election, &[add(5, 50), remove(3)]), &trust);
    assert_eq!(ids(&roster), [1, 2, 4, 5]);
    assert_eq!(roster.get(5).unwrap().organisation, "org2");
    assert!(roster.is_removed(3) && roster.get(3).is_none() && !roster.is_removed(5) && !roster.is_removed(99));
    let pins: BTreeMap<Digest, NodeId> = roster.pins().collect();
    assert_eq!(pins.get(&Digest([50; 32])), Some(&NodeId(5)));
    assert_eq!(pins.get(&Digest([3; 32])), None, "whoever was removed is not let in");
}

#[test]
fn decision_is_accepted_only_with_signatures_from_a_quorum_of_organisations() {
    let (election, trust) = election();
    assert_eq!(
        SignedDecision::verify(&signed(&election, &[2, 1, 3], &add(5, 50)), &trust),
        Some(SignedDecision(add(5, 50)))
    );
    assert_eq!(SignedDecision::verify(&signed(&election, &[2, 1], &add(5, 50)), &trust), None, "two of four");
    // Three keys, one of which belongs to no organisation.
    assert_eq!(SignedDecision::verify(&signed(&election, &[2, 1, 9], &add(5, 50)), &trust), None);
    let other = TestElection::new(NODES, 1, 2, NOW_MS + 1);
    assert_ne!(other.id(), election.id());
    assert_eq!(SignedDecision::verify(&signed(&other, &[2, 1, 3], &add(5, 50)), &trust), None, "of another election");
    assert_eq!(SignedDecision::verify(&election.preparation()[0], &trust), None, "no decision");
    assert_eq!(SignedDecision::verify(&election.genesis().to_bytes(), &trust), None, "no decision either");
    let good = signed(&election, &[2, 1, 3], &add(5, 50));
    for bit in 0..good.len() * 8 {
        let mut bad = good.clone();
        bad[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(SignedDecision::verify(&bad, &trust), None, "bit {bit}");
    }
    assert!((0..good.len()).all(|cut| SignedDecision::verify(&good[..cut], &trust).is_none()));
}

/// Checks that a governance decision stays valid even if a key that signed it is replaced later. A new node relies on
/// these decisions to learn who the Raft voters are, because it must contact a majority of them.
#[test]
fn decisions_are_verified_with_the_keys_in_force_at_the_time() {
    let (election, trust) = election();
    let renewed = |organisation: u32| Governance::OrganisationKeys {
        organisation: organisation_name(organisation),
        record_key: sign::public_key(&record_key(10 + organisation)),
        standby_cosigner_key: sign::public_key(&record_key(20 + organisation)),
        possession: Signature([0; 64]),
        reason: RotationReason::Routine.code(),
    };
    let shown = [
        signed(&election, &[2, 1, 3], &add(5, 50)),
        signed(&election, &[2, 3, 4], &renewed(1)),
        signed(&election, &[3, 4, 11], &renewed(2)),
        signed(&election, &[11, 12, 3], &add(6, 60)),
        signed(&election, &[2, 1, 3], &add(7, 70)),
    ];
    let walked = SignedDecision::walk(&shown.map(Bytes::from), &trust);
    assert_eq!(walked, [add(5, 50), renewed(1), renewed(2), add(6, 60)].map(SignedDecision));
    let voters = voters_after(&Nodes::of_genesis(trust.election()), &walked);
    assert_eq!(voters, (1..=6).collect::<BTreeSet<u32>>());
}

#[test]
fn decisions_from_peers_can_add_nodes_but_not_displace_known_ones() {
    let (_, trust) = election();
    let mut roster = Roster::of_genesis(&trust);
    roster.adopt_decisions(&SignedDecision(add(5, 50)));
    assert_eq!((ids(&roster), roster.ledger().len()), (vec![1, 2, 3, 4, 5], 4));
    let before = roster.clone();
    // The id or certificate is already used, by a node in the ledger or by one learned from peers.
    for taken in [add(3, 60), add(6, 3), add(5, 61), add(6, 50)] {
        roster.adopt_decisions(&SignedDecision(taken.clone()));
        assert_eq!(roster, before, "{taken:?}");
    }
    // Only the ledger can remove a node that is in the ledger.
    roster.adopt_decisions(&SignedDecision(remove(3)));
    assert_eq!(roster, before);
    roster.adopt_decisions(&SignedDecision(Governance::NodeSetRole { node: 5, role: NodeRole::Learner.code() }));
    assert_eq!(roster, before);
    let mut impossible = add(7, 70);
    if let Governance::NodeAdd { role, .. } = &mut impossible {
        *role = Code::from_number(9);
    }
    roster.adopt_decisions(&SignedDecision(impossible));
    assert_eq!(roster, before);

    roster.adopt_decisions(&SignedDecision(remove(5)));
    assert!(roster.is_removed(5) && roster.get(5).is_none() && !roster.pins().any(|(_, id)| id == NodeId(5)));
    // It stays removed, in whatever order the decisions are replayed.
    roster.adopt_decisions(&SignedDecision(add(5, 50)));
    assert!(roster.is_removed(5));
}

#[test]
fn nodes_learned_from_peers_are_limited_in_number() {
    let (_, trust) = election();
    let mut roster = Roster::of_genesis(&trust);
    for id in 5..5 + 2 * SHOWN_MAX as u32 {
        roster.adopt_decisions(&SignedDecision(add(id, id as u8)));
    }
    assert_eq!(ids(&roster).len(), NODES as usize + SHOWN_MAX);
}

#[test]
fn ledger_overrides_nodes_learned_from_peers() {
    let (election, trust) = election();
    let mut roster = Roster::of_genesis(&trust);
    for shown in [add(5, 50), add(6, 60), add(7, 70)] {
        roster.adopt_decisions(&SignedDecision(shown));
    }
    // Node 5 was added as announced. Node 8 took the certificate announced for node 6, so node 6 can never be accepted.
    let state = ledger(&election, &[add(5, 50), add(8, 60)]);
    roster.follow(Arc::clone(state.nodes()));
    assert_eq!(ids(&roster), [1, 2, 3, 4, 5, 8, 7]);
    assert!(roster.get(5).unwrap().since_leaf > 0, "the ledger's entry, not the shown one");
    let pins: BTreeMap<Digest, NodeId> = roster.pins().collect();
    assert_eq!(pins.get(&Digest([60; 32])), Some(&NodeId(8)));
    let removed = ledger(&election, &[add(5, 50), add(8, 60), remove(5)]);
    roster.follow(Arc::clone(removed.nodes()));
    roster.adopt_decisions(&SignedDecision(add(5, 50)));
    assert!(roster.is_removed(5) && roster.get(5).is_none(), "shown again, it stays removed");
}

#[test]
fn roster_subscribers_are_notified_only_of_changes() {
    let (election, trust) = election();
    let now = LiveRoster::new(Roster::of_genesis(&trust));
    let mut follower = now.subscribe();
    now.follow(Arc::new(Nodes::of_genesis(trust.election())));
    now.adopt_decisions(&[SignedDecision(remove(3)), SignedDecision(add(3, 60))]);
    assert!(!follower.has_changed().unwrap());
    now.adopt_decisions(&[SignedDecision(add(5, 50))]);
    assert!(follower.has_changed().unwrap());
    assert_eq!(ids(&follower.borrow_and_update()), [1, 2, 3, 4, 5]);
    now.follow(Arc::clone(ledger(&election, &[add(5, 50)]).nodes()));
    assert!(follower.has_changed().unwrap(), "it is the ledger's word now");
    assert_eq!(now.now().ledger().len(), 5);
}
