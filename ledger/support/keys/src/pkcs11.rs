//! Keys that never leave a hardware device, accessed through PKCS #11 version 3 (CKM_EDDSA with CKK_EC_EDWARDS, curve
//! edwards25519).
//!
//! Each key has one session behind a lock, because a device signs one message at a time. A dead session, as after the
//! device was unplugged and reconnected, is reopened once. Every signature is verified before it is returned, so that a
//! faulty device cannot invalidate this node's signatures or leak its key through a bad one.

use std::fmt;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use cryptoki::context::{CInitializeArgs, CInitializeFlags, Function, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::eddsa::{EddsaParams, EddsaSignatureScheme};
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::{Session, UserType};
use cryptoki::types::AuthPin;
use ed25519_dalek::VerifyingKey;
use tamga_ledger::ids::{PublicKey, Signature};
use tamga_ledger::sign::{Signer, SignerError};

use crate::passphrase::Passphrase;
use crate::uri::TokenUri;

/// The two encodings of the curve that PKCS #11 v3 allows: the PrintableString `edwards25519` (SoftHSM, YubiHSM 2) and
/// the object identifier 1.3.101.112 (Nitrokey NetHSM). No device accepts both.
const CURVE_FORMS: [&[u8]; 2] = [b"\x13\x0cedwards25519", b"\x06\x03\x2b\x65\x70"];

/// The PINs that tokens have rejected in this process, each with its token's module and label. A device locks itself
/// after a few wrong PINs, so no key tries one of these again.
static REJECTED_PINS: Mutex<Vec<(PathBuf, String, Passphrase)>> = Mutex::new(Vec::new());

/// A key held in a hardware device.
pub struct DeviceKey {
    uri: TokenUri,
    pin: Passphrase,
    public: PublicKey,
    /// The session with the hardware token. It is `None` after a failure, and is reopened for the next signing request.
    session: Mutex<Option<KeySession>>,
}

struct KeySession {
    session: Session,
    private: ObjectHandle,
}

impl fmt::Debug for DeviceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeviceKey").field("uri", &self.uri.to_string()).finish_non_exhaustive()
    }
}

fn signer_error(what: impl fmt::Display) -> SignerError {
    SignerError(what.to_string())
}

impl DeviceKey {
    /// Logs in, finds the key, and checks with a test signature that it matches `public`.
    ///
    /// # Errors
    /// [`SignerError`] with the device's message if any step fails.
    pub fn open(uri: TokenUri, public: PublicKey, pin: Passphrase) -> Result<Self, SignerError> {
        let key = Self { uri, pin, public, session: Mutex::new(None) };
        // No other signed message starts with this prefix.
        key.sign_bytes(b"tamga/device-key/v1\n")?;
        Ok(key)
    }

    fn connect(&self) -> Result<KeySession, SignerError> {
        let session = log_in(&self.uri, &self.pin)?;
        let template = [
            Attribute::Class(ObjectClass::PRIVATE_KEY),
            Attribute::KeyType(KeyType::EC_EDWARDS),
            Attribute::Label(self.uri.object.clone().into_bytes()),
        ];
        let found = session.find_objects(&template).map_err(signer_error)?;
        match found.as_slice() {
            [private] => Ok(KeySession { private: *private, session }),
            [] => Err(signer_error(format!("token {:?} has no Ed25519 key {:?}", self.uri.token, self.uri.object))),
            _ => Err(signer_error(format!("token {:?} has several keys {:?}", self.uri.token, self.uri.object))),
        }
    }
}

impl Signer for DeviceKey {
    fn public_key(&self) -> PublicKey {
        self.public
    }

    fn sign_bytes(&self, message: &[u8]) -> Result<Signature, SignerError> {
        let mut held = self.session.lock().unwrap_or_else(PoisonError::into_inner);
        let was_open = held.is_some();
        let mut signed = self.sign_in_session(&mut held, message);
        if signed.is_err() && was_open {
            signed = self.sign_in_session(&mut held, message);
        }
        let signature = signed?;
        let verified = VerifyingKey::from_bytes(&self.public.0)
            .and_then(|key| key.verify_strict(message, &ed25519_dalek::Signature::from_bytes(&signature.0)));
        match verified {
            Ok(()) => Ok(signature),
            Err(_) => Err(signer_error(
                "its signature does not verify under the public key in the key file: it is another key",
            )),
        }
    }
}

impl DeviceKey {
    fn sign_in_session(&self, held: &mut Option<KeySession>, message: &[u8]) -> Result<Signature, SignerError> {
        let opened = match held.take() {
            Some(opened) => opened,
            None => self.connect()?,
        };
        let mechanism = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        let signature = opened.session.sign(&mechanism, opened.private, message).map_err(signer_error)?;
        let signature = signature.try_into().map_err(|_| signer_error("its signature does not have 64 bytes"))?;
        *held = Some(opened);
        Ok(Signature(signature))
    }
}

fn module(path: &Path) -> Result<Pkcs11, SignerError> {
    let module = Pkcs11::new(path).map_err(|error| signer_error(format!("module {}: {error}", path.display())))?;
    match module.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK)) {
        // The module is initialised once per process, even if it holds several keys.
        Ok(()) | Err(Error::Pkcs11(RvError::CryptokiAlreadyInitialized, Function::Initialize)) => Ok(module),
        Err(error) => Err(signer_error(format!("module {}: {error}", path.display()))),
    }
}

/// Why a login failed.
pub(crate) enum LoginError {
    /// The PIN is wrong, or the token is locked or nearly so. Only a person may try again.
    Pin(SignerError),
    /// The token is absent or failing, which may pass.
    Device(SignerError),
}

impl From<SignerError> for LoginError {
    fn from(error: SignerError) -> Self {
        Self::Device(error)
    }
}

impl From<LoginError> for SignerError {
    fn from((LoginError::Pin(error) | LoginError::Device(error)): LoginError) -> Self {
        error
    }
}

pub(crate) fn log_in(uri: &TokenUri, pin: &Passphrase) -> Result<Session, LoginError> {
    // The lock is held during the login, so that two keys cannot try the same wrong PIN at once.
    let mut rejected = REJECTED_PINS.lock().unwrap_or_else(PoisonError::into_inner);
    if rejected
        .iter()
        .any(|(module, token, wrong)| *module == uri.module && *token == uri.token && wrong.as_str() == pin.as_str())
    {
        let error = signer_error("the device has rejected this PIN; restart the program with the right one");
        return Err(LoginError::Pin(error));
    }
    let module = module(&uri.module)?;
    let slots = module.get_slots_with_token().map_err(signer_error)?;
    let labelled = |slot: &cryptoki::slot::Slot| {
        module.get_token_info(*slot).is_ok_and(|info| info.label().trim_end() == uri.token)
    };
    let mut slots = slots.into_iter().filter(labelled);
    let slot = slots.next().ok_or_else(|| signer_error(format!("there is no token {:?}", uri.token)))?;
    if slots.next().is_some() {
        return Err(signer_error(format!("several tokens are called {:?}", uri.token)).into());
    }
    if module.get_token_info(slot).map_err(signer_error)?.user_pin_final_try() && !std::io::stdin().is_terminal() {
        return Err(LoginError::Pin(signer_error(
            "one more wrong PIN would lock the device, so none is tried unattended; log in to it once at a terminal",
        )));
    }
    let session = module.open_rw_session(slot).map_err(signer_error)?;
    // A login applies to all of this process's sessions with the token.
    match session.login(UserType::User, Some(&AuthPin::new(pin.as_str().into()))) {
        Ok(()) | Err(Error::Pkcs11(RvError::UserAlreadyLoggedIn, Function::Login)) => Ok(session),
        Err(error) => {
            let failure = signer_error(format!("the login (the passphrase is the PIN): {error}"));
            match error {
                Error::Pkcs11(RvError::PinIncorrect | RvError::PinInvalid | RvError::PinLenRange, _) => {
                    rejected.push((uri.module.clone(), uri.token.clone(), pin.clone()));
                    Err(LoginError::Pin(failure))
                }
                Error::Pkcs11(RvError::PinLocked | RvError::PinExpired, _) => Err(LoginError::Pin(failure)),
                _ => Err(LoginError::Device(failure)),
            }
        }
    }
}

/// Generates a non-extractable key pair in a device and returns the public key.
///
/// # Errors
/// [`SignerError`] if the device fails or the token already has an object with that label.
pub fn make_device_key(uri: &TokenUri, pin: &Passphrase) -> Result<PublicKey, SignerError> {
    let session = log_in(uri, pin)?;
    let label = uri.object.clone().into_bytes();
    let taken = session.find_objects(&[Attribute::Label(label.clone())]).map_err(signer_error)?;
    if !taken.is_empty() {
        return Err(signer_error(format!(
            "token {:?} has an object {:?} already; keys are not replaced. To use the key that is there, name it with --device-key",
            uri.token, uri.object
        )));
    }
    let private = [
        Attribute::Token(true),
        Attribute::Private(true),
        Attribute::Sensitive(true),
        Attribute::Extractable(false),
        Attribute::Sign(true),
        Attribute::Label(label.clone()),
    ];
    let (public, _) = try_curve_encodings(|curve| {
        let public = [
            Attribute::Token(true),
            Attribute::Private(false),
            Attribute::Verify(true),
            Attribute::Label(label.clone()),
            Attribute::EcParams(curve.to_vec()),
        ];
        session.generate_key_pair(&Mechanism::EccEdwardsKeyPairGen, &public, &private)
    })
    .map_err(signer_error)?;
    read_public_key(&session, public)
}

/// Returns the public key of a key pair that is already in the device, such as one created with the vendor's tool. A
/// test signature confirms that the private key matches.
///
/// # Errors
/// [`SignerError`] if the device fails, or does not have exactly one matching pair.
pub fn existing_device_key(uri: &TokenUri, pin: &Passphrase) -> Result<PublicKey, SignerError> {
    let session = log_in(uri, pin)?;
    let template = [
        Attribute::Class(ObjectClass::PUBLIC_KEY),
        Attribute::KeyType(KeyType::EC_EDWARDS),
        Attribute::Label(uri.object.clone().into_bytes()),
    ];
    let found = session.find_objects(&template).map_err(signer_error)?;
    let [public] = found.as_slice() else {
        return Err(signer_error(format!(
            "token {:?} has {} public Ed25519 keys {:?}, and exactly one is needed",
            uri.token,
            found.len(),
            uri.object
        )));
    };
    let key = read_public_key(&session, *public)?;
    DeviceKey::open(uri.clone(), key, pin.clone())?;
    Ok(key)
}

/// Calls `make` with each encoding of the Ed25519 curve until the device accepts one. Other errors are returned at
/// once.
fn try_curve_encodings<T>(mut make: impl FnMut(&[u8]) -> Result<T, Error>) -> Result<T, Error> {
    let [first, second] = CURVE_FORMS;
    match make(first) {
        Err(Error::Pkcs11(
            RvError::CurveNotSupported | RvError::AttributeValueInvalid | RvError::DomainParamsInvalid,
            _,
        )) => make(second),
        done => done,
    }
}

fn read_public_key(session: &Session, public: ObjectHandle) -> Result<PublicKey, SignerError> {
    let attributes = session.get_attributes(public, &[AttributeType::EcPoint]).map_err(signer_error)?;
    let point = attributes.into_iter().find_map(|attribute| match attribute {
        Attribute::EcPoint(point) => Some(point),
        _ => None,
    });
    let point = point.ok_or_else(|| signer_error("it does not give the public key"))?;
    // Version 2.40 wraps the point as an octet string, some as a bit string; others give it bare.
    let bare = match point.as_slice() {
        [0x04, 0x20, rest @ ..] if rest.len() == 32 => rest,
        [0x03, 0x21, 0x00, rest @ ..] if rest.len() == 32 => rest,
        bare => bare,
    };
    bare.try_into().map(PublicKey).map_err(|_| signer_error("its public key does not have 32 bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If a PKCS #11 device rejects the first encoding of the elliptic curve's identifier, the second encoding is
    /// tried. The test covers each error code with which a device may reject it.
    #[test]
    fn second_curve_encoding_is_tried_if_the_device_rejects_the_first() {
        let refusals = [RvError::CurveNotSupported, RvError::AttributeValueInvalid, RvError::DomainParamsInvalid];
        for refusal in refusals {
            let mut asked = Vec::new();
            let made = try_curve_encodings(|curve| {
                asked.push(curve.to_vec());
                if curve[0] == 6 { Ok(()) } else { Err(Error::Pkcs11(refusal, Function::GenerateKeyPair)) }
            });
            assert!(made.is_ok() && asked == CURVE_FORMS);
        }
        let mut asked = 0;
        let full = try_curve_encodings(|_| {
            asked += 1;
            Err::<(), _>(Error::Pkcs11(RvError::DeviceMemory, Function::GenerateKeyPair))
        });
        assert!(full.is_err() && asked == 1, "a device that is full is asked once");
    }
}
