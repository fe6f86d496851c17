//! Tests that a signature which fails individually never passes in a group. The library's individual check is the
//! reference.

use super::*;
use crate::ids::PublicKey;
use crate::sign;
use curve25519_dalek::constants::EIGHT_TORSION;
use ed25519_dalek::SigningKey;
use sha2::{Digest as _, Sha512};

const B: EdwardsPoint = ED25519_BASEPOINT_POINT;

struct SignedSample {
    key: VerificationKey,
    message: Vec<u8>,
    signature: Signature,
}

impl SignedSample {
    fn holds_alone(&self) -> bool {
        self.key.verify(Domain::Record, &self.message, &self.signature)
    }

    /// Crafts a signature using the secret scalar. `of_key` and `of_nonce` add torsion components to the key and the
    /// nonce, and `off` is added to the signature's scalar S to make it wrong.
    fn made_up(seed: u8, of_key: EdwardsPoint, of_nonce: EdwardsPoint, off: Scalar) -> Self {
        let scalar = |use_for: u8| Scalar::from_bytes_mod_order([seed ^ use_for; 32]);
        let secret = scalar(1);
        let nonce = scalar(2);
        let message = vec![seed; 20];
        let key = (B * secret + of_key).compress().to_bytes();
        let point = (B * nonce + of_nonce).compress().to_bytes();
        let hash = Sha512::new().chain_update(point).chain_update(key).chain_update(Domain::Record.line());
        let k = Scalar::from_bytes_mod_order_wide(&hash.chain_update(&message).finalize().into());
        let s = nonce + k * secret + off;
        let signature = Signature([point, s.to_bytes()].concat().try_into().unwrap());
        Self { key: VerificationKey::new(&PublicKey(key)), message, signature }
    }
}

/// Returns as many valid signatures as the smallest batch on a node has. They are made with five different keys.
fn honest() -> Vec<SignedSample> {
    let keys: Vec<SigningKey> = (1..=5).map(|seed| SigningKey::from_bytes(&[seed; 32])).collect();
    let sign = |number: usize| {
        let key = &keys[number % keys.len()];
        let message = number.to_le_bytes().to_vec();
        let signature = sign::sign(key, Domain::Record, &message);
        SignedSample { key: VerificationKey::new(&sign::public_key(key)), message, signature }
    };
    (0..RandomnessSource::Secret([0; 32]).group_min()).map(sign).collect()
}

/// Adds the signatures to a new batch verifier. Returns `None` if one is rejected immediately.
fn group<'s>(all: impl IntoIterator<Item = &'s SignedSample>) -> Option<BatchVerifier> {
    let mut verifier = BatchVerifier::new(RandomnessSource::Public);
    let noted = all.into_iter().all(|one| verifier.add(&one.key, Domain::Record, &one.message, &one.signature));
    noted.then_some(verifier)
}

/// Verifies the signatures as one batch with public randomness, in parallel parts, and with secret randomness. Asserts
/// that the results agree.
fn verify_group<'s>(all: impl IntoIterator<Item = &'s SignedSample>) -> bool {
    let all: Vec<_> = all.into_iter().collect();
    let Some(verifier) = group(all.iter().copied()) else { return false };
    let publicly = verifier.verify(Cores::One);
    let parts = all.chunks(103).map(|part| group(part.iter().copied()).unwrap()).collect();
    assert_eq!(BatchVerifier::from_parts(RandomnessSource::Public, parts).verify(Cores::All), publicly);
    let randomness = RandomnessSource::Secret([7; 32]);
    let secretly = BatchVerifier { hasher: randomness.hasher(), randomness, ..verifier };
    assert_eq!(secretly.verify(Cores::One), publicly);
    publicly
}

/// Returns whether the batch's equation holds, whatever the order of its points.
fn errors_vanish(verifier: &BatchVerifier) -> bool {
    verifier.combine(Cores::One).unwrap().1.is_identity()
}

#[test]
fn batch_of_valid_signatures_verifies() {
    let honest = honest();
    assert!(verify_group(&honest));
}

#[test]
fn batch_with_one_altered_signature_fails() {
    let honest = honest();
    for bit in 0..512 {
        let mut altered = honest[7].signature;
        altered.0[bit / 8] ^= 1 << (bit % 8);
        let altered = SignedSample { key: honest[7].key, message: honest[7].message.clone(), signature: altered };
        assert!(!altered.holds_alone());
        assert!(!verify_group(honest.iter().chain([&altered])), "bit {bit}");
    }
}

/// Checks that a batch never accepts a signature that fails individual verification. In other libraries, this can
/// happen when a point has a torsion component.
#[test]
fn batch_never_accepts_a_torsion_signature_that_fails_alone() {
    let honest = honest();
    let none = EIGHT_TORSION[0];
    let mut refused = 0;
    let mut accepted = 0;
    for (at, of_nonce) in EIGHT_TORSION.into_iter().enumerate() {
        for (seed, of_key) in [none, EIGHT_TORSION[4], EIGHT_TORSION[1]].into_iter().enumerate() {
            let made = SignedSample::made_up((at * 3 + seed) as u8 + 40, of_key, of_nonce, Scalar::ZERO);
            let alone = made.holds_alone();
            let in_group = verify_group(honest.iter().chain([&made]));
            assert!(alone || !in_group, "{at} {seed}");
            refused += u32::from(!alone);
            accepted += u32::from(in_group);
        }
    }
    assert!(refused >= 7 && accepted == 1, "{refused} refused alone, {accepted} accepted together");
}

/// Uses two invalid signatures that are each off by the point of order two. Their errors cancel out in half of all
/// random combinations, so the batch must rely on the prime-order test to reject them.
#[test]
fn small_order_errors_that_cancel_out_are_detected() {
    let honest = honest();
    let none = EIGHT_TORSION[0];
    let mut cancelled = 0;
    for seed in 10..26 {
        let pair = [seed, seed + 100].map(|seed| SignedSample::made_up(seed, none, EIGHT_TORSION[4], Scalar::ZERO));
        assert!(pair.iter().all(|one| !one.holds_alone()));
        let verifier = group(honest.iter().chain(&pair)).unwrap();
        cancelled += u32::from(errors_vanish(&verifier));
        assert!(!verifier.verify(Cores::One));
    }
    assert!(cancelled > 2, "{cancelled} of 16");
}

#[test]
fn opposite_errors_do_not_cancel_out() {
    let honest = honest();
    let none = EIGHT_TORSION[0];
    let pair = [(11, Scalar::ONE), (12, -Scalar::ONE)].map(|(seed, off)| SignedSample::made_up(seed, none, none, off));
    assert!(pair.iter().all(|one| !one.holds_alone()));
    assert!(!verify_group(honest.iter().chain(&pair)));
}

#[test]
fn non_canonical_encodings_are_rejected_in_a_batch_as_they_are_alone() {
    let honest = honest();
    let made = |r: [u8; 32], s: Scalar| {
        let signature = Signature([r, s.to_bytes()].concat().try_into().unwrap());
        SignedSample { key: honest[0].key, message: Vec::new(), signature }
    };
    let mut one_with_sign = [0; 32];
    let mut above_prime = [0xff; 32];
    (one_with_sign[0], one_with_sign[31]) = (1, 0x80);
    (above_prime[0], above_prime[31]) = (0xf0, 0x7f);
    for r in [one_with_sign, above_prime] {
        assert!(CompressedEdwardsY(r).decompress().is_some(), "the library reads it");
        assert!(!made(r, Scalar::ONE).holds_alone());
        assert!(!verify_group(honest.iter().chain([&made(r, Scalar::ONE)])));
    }
    let mut high = made([0; 32], Scalar::ONE);
    high.signature.0[63] = 0xff;
    assert!(group([&high]).is_none(), "S above the order is refused at once");
}

#[test]
fn prime_order_test_agrees_with_is_torsion_free() {
    let sound: Vec<EdwardsPoint> = (1..40_u8).map(|seed| B * Scalar::from_bytes_mod_order([seed; 32])).collect();
    for (at, part) in EIGHT_TORSION.into_iter().enumerate() {
        let mut points = sound.clone();
        points[at * 5] += part;
        let expected = points.iter().all(EdwardsPoint::is_torsion_free);
        assert_eq!(have_prime_order(&points, Cores::All), expected);
        assert_eq!(expected, at == 0);
    }
}

#[test]
fn subset_sums_match_naive_summation() {
    let mut random = vec![[0; 16]; 300];
    Hasher::new().finalize_xof().fill(random.as_flattened_mut());
    let factors: Vec<u128> = random.into_iter().map(u128::from_le_bytes).collect();
    let points: Vec<EdwardsPoint> = (1..=300_u64).map(|number| B * Scalar::from(number.pow(5))).collect();
    let naive = |count: usize, bit: u32| -> EdwardsPoint {
        points[..count].iter().zip(&factors).filter(|(_, factor)| *factor >> bit & 1 == 1).map(|(point, _)| point).sum()
    };
    for (count, bits) in [0, 1, 7, 300].into_iter().flat_map(|count| [(count, 64), (count, 128)]) {
        let expected: Vec<_> = (0..bits).map(|bit| naive(count, bit)).collect();
        assert_eq!(sum_by_bits(&points[..count], &factors, bits, Cores::All), expected, "{count} points, {bits} bits");
    }
    for bits in 1..=ROUND_BITS_MAX {
        let expected: Vec<_> = (100..100 + bits).map(|bit| naive(300, bit)).collect();
        assert_eq!(sum_round(&points, &factors, 100, bits), expected, "{bits} bits");
    }
}

/// The security bound assumes that each point is in a random half of the subsets, whichever part it was collected in.
#[test]
fn torsion_in_a_nonce_or_key_shows_in_about_half_of_the_subsets() {
    let honest = honest();
    let [none, of_order_two] = [EIGHT_TORSION[0], EIGHT_TORSION[4]];
    let mut ever_shown = [false; 128];
    for seed in 10..26 {
        let (of_key, of_nonce) = if seed % 2 == 0 { (none, of_order_two) } else { (of_order_two, none) };
        let forged = SignedSample::made_up(seed, of_key, of_nonce, Scalar::ZERO);
        let parts = vec![group(&honest[..9]).unwrap(), group([&forged]).unwrap()];
        let (sums, _) = BatchVerifier::from_parts(RandomnessSource::Public, parts).combine(Cores::One).unwrap();
        let shown: Vec<usize> = (0..sums.len()).filter(|bit| !sums[*bit].is_torsion_free()).collect();
        assert!((44..=84).contains(&shown.len()), "{} of {} subsets", shown.len(), sums.len());
        shown.into_iter().for_each(|bit| ever_shown[bit] = true);
    }
    assert_eq!(ever_shown, [true; 128]);
}

/// A node's bound of 2⁻⁶⁴ needs 64 subsets, each with a random bit of its own.
#[test]
fn secret_randomness_tests_64_random_subsets() {
    let forged = SignedSample::made_up(10, EIGHT_TORSION[0], EIGHT_TORSION[4], Scalar::ZERO);
    let mut times_shown = [0; 64];
    for secret in 0..24 {
        let parts = vec![group([&forged]).unwrap()];
        let verifier = BatchVerifier::from_parts(RandomnessSource::Secret([secret; 32]), parts);
        let (sums, _) = verifier.combine(Cores::One).unwrap();
        assert_eq!(sums.len(), times_shown.len());
        for (times, sum) in times_shown.iter_mut().zip(sums) {
            *times += u32::from(!sum.is_torsion_free());
        }
    }
    assert!(times_shown.iter().all(|times| (3..=21).contains(times)), "{times_shown:?}");
}

/// A signature whose nonce point R is the identity satisfies the verification equation with S = k·a, but must be
/// rejected.
#[test]
fn a_nonce_of_zero_is_refused() {
    let honest = honest();
    let secret = Scalar::from_bytes_mod_order([3; 32]);
    let key = (B * secret).compress().to_bytes();
    let point = EdwardsPoint::identity().compress().to_bytes();
    let hash = Sha512::new().chain_update(point).chain_update(key).chain_update(Domain::Record.line());
    let s = Scalar::from_bytes_mod_order_wide(&hash.finalize().into()) * secret;
    let signature = Signature([point, s.to_bytes()].concat().try_into().unwrap());
    let made = SignedSample { key: VerificationKey::new(&PublicKey(key)), message: Vec::new(), signature };
    assert!(!made.holds_alone());
    let verifier = group(honest.iter().chain([&made])).unwrap();
    assert!(errors_vanish(&verifier), "the equation holds");
    assert!(!verifier.verify(Cores::One));
}
