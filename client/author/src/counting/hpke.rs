//! Public-key encryption with single-shot HPKE (RFC 9180) in base mode, using DHKEM(X25519, HKDF-SHA256), HKDF-SHA256
//! and ChaCha20-Poly1305.
//!
//! A ciphertext starts with the encapsulated key. Any HPKE library can decrypt it.

use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::X25519HkdfSha256;
use hpke::rand_core::{Infallible, TryCryptoRng, TryRng};
use hpke::{Deserializable, Kem, OpModeR, OpModeS, Serializable as _, single_shot_open, single_shot_seal_with_rng};
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

/// The length of the encapsulated key.
const ENCAPSULATED_BYTES: usize = 32;

/// Returns the public key for a secret key.
pub(super) fn public_of(secret: &[u8; 32]) -> [u8; 32] {
    let secret = Deserializable::from_bytes(secret).expect("any 32 bytes are an X25519 key");
    X25519HkdfSha256::sk_to_pk(&secret).to_bytes().into()
}

/// Encrypts `plain` to the key `to`. Returns `None` for a low-order key, whose shared secret everyone would know.
pub(crate) fn encrypt(
    to: &[u8; 32],
    info: &[u8],
    context: &[u8],
    plain: &[u8],
    entropy: &dyn Entropy,
) -> Option<Vec<u8>> {
    let to = Deserializable::from_bytes(to).ok()?;
    let seal = single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, X25519HkdfSha256>;
    let (encapsulated, ciphertext) = seal(&OpModeS::Base, &to, info, plain, context, &mut EntropyRng(entropy)).ok()?;
    Some([&encapsulated.to_bytes()[..], &ciphertext].concat())
}

/// Decrypts a message. Returns `None` if it was encrypted to another key or has been altered.
pub(crate) fn decrypt(secret: &[u8; 32], info: &[u8], context: &[u8], ciphertext: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let (encapsulated, rest) = ciphertext.split_at_checked(ENCAPSULATED_BYTES)?;
    let encapsulated = Deserializable::from_bytes(encapsulated).ok()?;
    let secret = Deserializable::from_bytes(secret).ok()?;
    let open = single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519HkdfSha256>;
    open(&OpModeR::Base, &secret, &encapsulated, info, rest, context).ok().map(Zeroizing::new)
}

/// Lets the library draw its ephemeral key from the platform's randomness.
struct EntropyRng<'a>(&'a dyn Entropy);

impl TryRng for EntropyRng<'_> {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(u32::from_le_bytes(random_bytes(self.0)))
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(u64::from_le_bytes(random_bytes(self.0)))
    }

    fn try_fill_bytes(&mut self, out: &mut [u8]) -> Result<(), Infallible> {
        self.0.fill(out);
        Ok(())
    }
}

impl TryCryptoRng for EntropyRng<'_> {}

#[cfg(test)]
mod tests {
    use super::*;

    /// Supplies the RFC's `ikmE`, from which the ephemeral key is derived.
    #[derive(Debug)]
    struct VectorEntropy;

    impl Entropy for VectorEntropy {
        fn fill(&self, out: &mut [u8]) {
            hex::decode_to_slice("909a9b35d3dc4713a5e72a4da274b55d3d3821a37e5d099e74a647db583a904b", out).unwrap();
        }
    }

    /// Versions up to 0.4.0 had their own implementation of HPKE, which made this key and ciphertext.
    #[test]
    fn ciphertext_of_an_earlier_version_is_decrypted() {
        let secret = [0xff; 32];
        assert_eq!(hex::encode(public_of(&secret)), "847c0d2c375234f365e660955187a3735a0f7613d1609d3a6a4d8c53aeaa5a22");
        let ciphertext = hex::decode(
            "13be4feaeaf204c7fd3358fc9c00721881d174278128227ec674f37f7fe97b6d\
             25ab487638245f301ae6aba867b9746e1089b500faa1",
        );
        assert_eq!(*decrypt(&secret, b"info", b"context", &ciphertext.unwrap()).unwrap(), b"stored");
    }

    /// Checks the test vector in RFC 9180, appendix A.2.1, sequence number 0.
    #[test]
    fn encryption_and_decryption_match_the_rfc_9180_test_vector() {
        let bytes = |digits: &str| hex::decode(digits).unwrap();
        let key = |digits: &str| <[u8; 32]>::try_from(bytes(digits)).unwrap();
        let ephemeral = key("f4ec9b33b792c372c1d2c2063507b684ef925b8c75a42dbcbf57d63ccd381600");
        let recipient = key("8057991eef8f1f1af18f4a9491d16a1ce333f695d4db8e38da75975c4478e0fb");
        let info = bytes("4f6465206f6e2061204772656369616e2055726e");
        let plain = bytes("4265617574792069732074727574682c20747275746820626561757479");
        let ciphertext = encrypt(&public_of(&recipient), &info, b"Count-0", &plain, &VectorEntropy).unwrap();
        let expected = "1afa08d3dec047a643885163f1180476fa7ddb54c6a8029ea33f95796bf2ac4a\
                   1c5250d8034ec2b784ba2cfd69dbdb8af406cfe3ff938e131f0def8c8b60b4db21993c62ce81883d2dd1b51a28";
        assert_eq!(hex::encode(&ciphertext), expected);
        assert_eq!(decrypt(&recipient, &info, b"Count-0", &ciphertext).as_deref(), Some(&plain));
        assert_eq!(decrypt(&recipient, &info, b"Count-1", &ciphertext), None);
        assert_eq!(decrypt(&ephemeral, &info, b"Count-0", &ciphertext), None);
        assert_eq!(encrypt(&[0; 32], &info, b"", &plain, &VectorEntropy), None, "a point of small order");
        for place in 0..ciphertext.len() {
            let mut other = ciphertext.clone();
            other[place] ^= 1;
            assert_eq!(decrypt(&recipient, &info, b"Count-0", &other), None, "byte {place}");
        }
    }
}
