//! Tests who may ask whether a voter has been admitted, and what an answer proves.

use crate::prelude::*;
use proptest::prelude::*;
use std::sync::LazyLock;
use tamga_ledger::inquiry::*;
use tamga_ledger::kinds::IdentificationMethod;

const NODE: u32 = 2;
const NOW_MS: u64 = NOON_MS + 50_000;

/// Voter 5 of station 1 has been admitted, voter 6 has not.
static WORLD: LazyLock<World> = LazyLock::new(|| {
    let mut world = World::open_1();
    assert_eq!(world.identify(1, 1, voter(1, 5)), Verdict::Accepted(vec![]));
    world
});

fn of_registry(voter: u32) -> Inquiry {
    Inquiry {
        version: 1,
        election: WORLD.state.election_id(),
        node: NODE,
        key: id(&registry_key()),
        at_ms: NOW_MS,
        nonce: Nonce([4; 16]),
        home_station: 1,
        tag: tag(voter),
        standing: vec![],
    }
}

/// Builds the registry's attestation that a voter is at this device.
fn standing(attested: &AttestedVoter, at_ms: u64, registry: &SigningKey) -> VoterPresence {
    let nonce = Nonce([8; 16]);
    let message = Attestation::message(&WORLD.state.election_id(), attested, at_ms, &nonce);
    let signature = sign::sign(registry, Domain::Attestation, &message);
    let attestation = Attestation { registry: id(registry), at_ms, nonce, signature };
    VoterPresence { unit: attested.unit, method: attested.method, attestation }
}

fn attested(device: u32, voter: u32) -> AttestedVoter {
    AttestedVoter {
        unit: unit(device),
        device: id(&device_key(device)),
        tag: tag(voter),
        home_station: 1,
        method: IdentificationMethod::Fingerprint.code(),
    }
}

fn of_device(station: u32, voter: u32) -> Inquiry {
    let standing = standing(&attested(station, voter), NOW_MS, &registry_key());
    Inquiry { key: id(&device_key(station)), standing: vec![standing], ..of_registry(voter) }
}

fn admit(inquiry: &Inquiry, key: &SigningKey) -> Result<Inquiry, InquiryError> {
    Inquiry::admit(&inquiry.sign(key), &WORLD.state, NODE, NOW_MS)
}

#[test]
fn registry_and_attested_device_may_inquire_and_get_the_same_answer() {
    for (asked, admitted) in [(voter(1, 5), true), (voter(1, 6), false)] {
        for (inquiry, key) in [(of_registry(asked), registry_key()), (of_device(2, asked), device_key(2))] {
            let sent = inquiry.sign(&key);
            let inquiry = Inquiry::admit(&sent, &WORLD.state, NODE, NOW_MS).unwrap();
            let answer = inquiry.answer(&sent, &WORLD.state, NOW_MS);
            assert_eq!((answer.listed, answer.admitted.is_some()), (true, admitted));
            assert_eq!(answer.size, WORLD.state.head().size);
            let leaf = answer.admitted.map(|leaf| WORLD.leaves[leaf.get() as usize].kind);
            assert_eq!(leaf, admitted.then_some(Kind::Identification));
            let bytes = answer.sign(&promise_key(NODE));
            assert_eq!(Answer::verify(&bytes, &inquiry, &sent, &public(&promise_key(NODE))).unwrap(), answer);
        }
    }
    // Ask about a voter under the wrong home station, and about one who does not exist.
    for inquiry in [Inquiry { home_station: 2, ..of_registry(voter(1, 5)) }, of_registry(9_999_999)] {
        let answer = inquiry.answer(&inquiry.sign(&registry_key()), &WORLD.state, NOW_MS);
        assert_eq!((answer.listed, answer.admitted), (false, None));
    }
}

#[test]
fn inquiry_from_an_unauthorised_key_is_rejected() {
    let voter = voter(1, 5);
    let wrong: Vec<(&str, Inquiry, SigningKey, InquiryError)> = vec![
        ("another key's signature", of_registry(voter), device_key(1), InquiryError::Signature),
        ("an unknown key", Inquiry { key: id(&key(77)), ..of_registry(voter) }, key(77), InquiryError::Key),
        ("a scanner", Inquiry { key: id(&scanner_key(1)), ..of_registry(voter) }, scanner_key(1), InquiryError::Key),
        ("a member", Inquiry { key: id(&member_key(1, 1)), ..of_registry(voter) }, member_key(1, 1), InquiryError::Key),
        ("the commission", Inquiry { key: id(&record_key(1)), ..of_registry(voter) }, record_key(1), InquiryError::Key),
        (
            "a device that shows nothing",
            Inquiry { standing: vec![], ..of_device(1, voter) },
            device_key(1),
            InquiryError::Attestation,
        ),
        (
            "a device of another unit",
            Inquiry { key: id(&device_key(2)), ..of_device(1, voter) },
            device_key(2),
            InquiryError::Attestation,
        ),
        (
            "a device about another voter",
            Inquiry { tag: tag(voter + 1), ..of_device(1, voter) },
            device_key(1),
            InquiryError::Attestation,
        ),
        (
            "a device about the same voter of another roll",
            Inquiry { home_station: 2, ..of_device(1, voter) },
            device_key(1),
            InquiryError::Attestation,
        ),
        (
            "an attestation that the device signed itself",
            Inquiry { standing: vec![standing(&attested(1, voter), NOW_MS, &device_key(1))], ..of_device(1, voter) },
            device_key(1),
            InquiryError::Attestation,
        ),
        (
            "the registry with a standing",
            Inquiry { key: id(&registry_key()), ..of_device(1, voter) },
            registry_key(),
            InquiryError::Key,
        ),
    ];
    for (what, inquiry, key, expected) in wrong {
        assert_eq!(admit(&inquiry, &key), Err(expected), "{what}");
    }
    // An attestation for one device cannot be used by another device, even with the unit changed to match.
    let mut stolen = of_device(1, voter);
    stolen.standing = vec![standing(&attested(2, voter), NOW_MS, &registry_key())];
    stolen.standing[0].unit = unit(1);
    assert_eq!(admit(&stolen, &device_key(1)), Err(InquiryError::Attestation));
}

#[test]
fn inquiry_is_valid_for_one_node_one_election_and_one_minute() {
    let good = of_registry(voter(1, 5));
    let sent = good.sign(&registry_key());
    assert_eq!(Inquiry::admit(&sent, &WORLD.state, NODE + 1, NOW_MS), Err(InquiryError::NotForHere));
    let other = Inquiry { election: ElectionId([9; 32]), ..good.clone() };
    assert_eq!(admit(&other, &registry_key()), Err(InquiryError::NotForHere));
    for (at_ms, expected) in [
        (NOW_MS - INQUIRY_VALIDITY_MS, None),
        (NOW_MS + INQUIRY_VALIDITY_MS, None),
        (NOW_MS - INQUIRY_VALIDITY_MS - 1, Some(InquiryError::Stale { off_ms: INQUIRY_VALIDITY_MS + 1 })),
        (NOW_MS + INQUIRY_VALIDITY_MS + 1, Some(InquiryError::Stale { off_ms: INQUIRY_VALIDITY_MS + 1 })),
    ] {
        assert_eq!(admit(&Inquiry { at_ms, ..good.clone() }, &registry_key()).err(), expected, "{at_ms}");
    }
    // An attestation is valid for exactly the period that the election defines.
    let validity_ms = WORLD.state.election().unwrap().attestation_validity_ms;
    for (at_ms, holds) in
        [(NOW_MS - validity_ms, true), (NOW_MS - validity_ms - 1, false), (NOW_MS + validity_ms + 1, false)]
    {
        let standing = vec![standing(&attested(1, voter(1, 5)), at_ms, &registry_key())];
        let inquiry = Inquiry { standing, ..of_device(1, voter(1, 5)) };
        assert_eq!(admit(&inquiry, &device_key(1)).is_ok(), holds, "{at_ms}");
    }
    for version in [0, 2] {
        assert_eq!(admit(&Inquiry { version, ..good.clone() }, &registry_key()), Err(InquiryError::Content));
    }
    let twice = [of_device(1, voter(1, 5)).standing, of_device(1, voter(1, 5)).standing].concat();
    let twice = Inquiry { standing: twice, ..of_device(1, voter(1, 5)) };
    assert_eq!(admit(&twice, &device_key(1)), Err(InquiryError::Content));
}

#[test]
fn expired_key_can_neither_inquire_nor_attest() {
    let mut world = World::new_1();
    world.define();
    let old = key(500);
    let mut grant = world.grant(&old, HolderClass::Registry, Scope::Election, &[Kind::RollChunk]);
    grant.valid_until_ms = NOW_MS - 1;
    let device = world.grant(&device_key(1), HolderClass::Device, Scope::Unit(unit(1)), &[Kind::Identification]);
    let registration = KeyRegistration { grants: vec![grant, device] };
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &registration), Verdict::Accepted(vec![]));
    let ask = |inquiry: &Inquiry, key: &SigningKey, now_ms: u64| {
        let inquiry = Inquiry { at_ms: now_ms, ..inquiry.clone() };
        Inquiry::admit(&inquiry.sign(key), &world.state, NODE, now_ms).err()
    };
    let by_registry = Inquiry { key: id(&old), ..of_registry(voter(1, 5)) };
    assert_eq!(ask(&by_registry, &old, NOW_MS - 1), None);
    assert_eq!(ask(&by_registry, &old, NOW_MS), Some(InquiryError::Key));
    let standing = vec![standing(&attested(1, voter(1, 5)), NOW_MS - 5, &old)];
    let by_device = Inquiry { standing, ..of_device(1, voter(1, 5)) };
    assert_eq!(ask(&by_device, &device_key(1), NOW_MS - 1), None);
    assert_eq!(ask(&by_device, &device_key(1), NOW_MS), Some(InquiryError::Attestation));
}

#[test]
fn answer_verifies_only_for_its_own_inquiry_and_node() {
    let asked = of_registry(voter(1, 5));
    let node_key = promise_key(NODE);
    let sent = asked.sign(&registry_key());
    let answer = asked.answer(&sent, &WORLD.state, NOW_MS);
    let bytes = answer.sign(&node_key);
    let verify = |bytes: &[u8], asked: &Inquiry, sent: &[u8]| Answer::verify(bytes, asked, sent, &public(&node_key));
    assert!(verify(&bytes, &asked, &sent).is_ok());

    // A recorded answer cannot be replayed for another nonce, time, voter or station.
    for other in [
        Inquiry { nonce: Nonce([5; 16]), ..asked.clone() },
        Inquiry { at_ms: NOW_MS + 1, ..asked.clone() },
        Inquiry { tag: tag(voter(1, 6)), ..asked.clone() },
        Inquiry { home_station: 2, ..asked.clone() },
    ] {
        let sent = other.sign(&registry_key());
        assert_eq!(verify(&bytes, &other, &sent), Err(AnswerError::OtherInquiry));
    }
    assert_eq!(verify(&bytes, &Inquiry { node: 1, ..asked.clone() }, &sent), Err(AnswerError::OtherInquiry));
    let election = ElectionId([9; 32]);
    assert_eq!(verify(&bytes, &Inquiry { election, ..asked.clone() }, &sent), Err(AnswerError::OtherInquiry));
    assert_eq!(Answer::verify(&bytes, &asked, &sent, &public(&promise_key(1))), Err(AnswerError::Signature));
    // An impossible answer is refused even if the right key signed it.
    let size = answer.size.get();
    for impossible in
        [Answer { listed: false, ..answer.clone() }, Answer { admitted: Some(LeafIndex::new(size).unwrap()), ..answer }]
    {
        assert_eq!(verify(&impossible.sign(&node_key), &asked, &sent), Err(AnswerError::Content));
    }
    // The same key also signs promises, but an answer must not verify as a promise.
    assert!(Promise::verify(&bytes, |_| Some(public(&node_key))).is_err());
}

proptest! {
    #[test]
    fn altered_inquiries_and_answers_are_rejected(place in 0_usize..4_096, bit in 0_u8..8, cut in any::<bool>()) {
        let asked = of_device(1, voter(1, 5));
        let sent = asked.sign(&device_key(1));
        let answer = asked.answer(&sent, &WORLD.state, NOW_MS).sign(&promise_key(NODE));
        for (bytes, is_question) in [(sent.clone(), true), (answer, false)] {
            let place = place % bytes.len();
            let mut changed = bytes;
            if cut { changed.truncate(place) } else { changed[place] ^= 1 << bit }
            if is_question {
                prop_assert!(Inquiry::admit(&changed, &WORLD.state, NODE, NOW_MS).is_err());
            } else {
                prop_assert!(Answer::verify(&changed, &asked, &sent, &public(&promise_key(NODE))).is_err());
            }
        }
    }

    #[test]
    fn arbitrary_inquiry_and_answer_bytes_are_rejected(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let asked = of_registry(voter(1, 5));
        prop_assert!(Inquiry::admit(&bytes, &WORLD.state, NODE, NOW_MS).is_err());
        prop_assert!(Answer::verify(&bytes, &asked, &bytes, &public(&promise_key(NODE))).is_err());
    }
}
