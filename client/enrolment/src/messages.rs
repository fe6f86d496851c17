//! The messages between a station and the enrolment service.
//!
//! Every call is `POST /v1/station` with a [`StationCall`] in JSON. The response is `{"Ok": …}` or `{"Err": …}` with a
//! [`Rejection`]. All calls can be repeated safely.

use super::answer::{Answer, ElectionData};
use super::code::EnrolmentCode;
use super::error::Rejection;
use super::request::EnrolmentRequest;
use ed25519_dalek::{Signer as _, SigningKey, VerifyingKey};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::marker::PhantomData;
use std::time::Duration;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;

#[doc(inline)]
pub use tamga_import::table::members::Role;

/// The path to which stations send their calls.
pub const STATION_PATH: &str = "/v1/station";
/// The interval between the heartbeats of a station that has unsent records, or whose last heartbeat failed. A change
/// of state is reported at once.
pub const HEARTBEAT_EVERY: Duration = Duration::from_secs(30);
/// The interval between a station's heartbeats while all is well. One retry still arrives within the two minutes after
/// which the commission sees the station as out of contact.
pub const QUIET_HEARTBEAT_EVERY: Duration = Duration::from_secs(75);
const DOMAIN: &[u8] = b"tamga/enrolment/v1\n";

/// A station's call to the service.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StationCall {
    /// Requests the election's data and the list of appointed members. The response is a [`Welcome`].
    Hello {
        /// The unit that the computer will serve.
        unit: UnitId,
        /// A MAC of the empty message, keyed with the enrolment code. It proves that the caller knows the code.
        code_proof: Digest,
    },
    /// Submits or revises an enrolment request. The response is empty.
    Enrol(SignedMessage<EnrolmentRequest>),
    /// Sends a heartbeat and asks for the status of the enrolment request. The response is a [`Progress`].
    Poll(SignedMessage<Poll>),
}

/// The service's response to a caller with a valid enrolment code. It omits the members' phone numbers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Welcome {
    /// The genesis entry and the definition.
    pub election: ElectionData,
    /// The station's appointed members, in the order in which the enrolment sheet lists them.
    pub seats: Vec<Seat>,
}

/// An appointed member's name and role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seat {
    /// The member's full name.
    pub name: String,
    /// The member's role.
    pub role: Role,
}

/// The message that a station's computer periodically sends to the enrolment service.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Poll {
    /// The unit that the computer serves.
    pub unit: UnitId,
    /// The revision number of the station computer's latest enrolment request.
    pub revision: u64,
    /// The desk's current status, or `None` until the desk has opened.
    pub heartbeat: Option<Heartbeat>,
    /// Whether the station's computer is requesting an [`Answer`] from the enrolment service.
    pub wants_answer: bool,
    /// Whether the enrolment service's answer must include the election's data, because the computer was set up without
    /// a connection.
    pub wants_election: bool,
    /// The [digest](Answer::digest) of the answer that the computer has. The service does not send that answer again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known_answer: Option<Digest>,
}

/// The state of a station computer's enrolment request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Progress {
    /// The enrolment service lacks this revision of the enrolment request, so the station's computer must send it.
    Missing,
    /// The computer's key is not in the ledger yet.
    Waiting,
    /// The computer's key is in the ledger. Holds the enrolment service's `Answer` (addresses and proofs) if the
    /// computer asked for one, and does not have it yet.
    Registered(Option<Box<Answer>>),
}

/// A desk's state, as shown on the commission's status board. It contains no figures about voters or ballots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    /// The unit's current phase of election day.
    pub stage: DayStage,
    /// Whether the members have reported that the unit is working offline.
    pub is_offline: bool,
    /// The number of records that no node has accepted yet.
    pub not_sent: u32,
    /// Whether the desk has its offline voter list.
    pub has_voter_list: bool,
}

/// A unit's phase, according to its own desk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DayStage {
    /// The polls have not opened yet.
    NotOpened,
    /// The polls are open.
    Open,
    /// Voting is suspended.
    Suspended,
    /// The polls have closed.
    Closed,
}

/// A message that is signed with a computer's device key. It is kept as JSON text to preserve the exact bytes that were
/// signed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SignedMessage<T> {
    device: PublicKey,
    text: String,
    signature: Signature,
    #[serde(skip)]
    content: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> SignedMessage<T> {
    /// Signs `content` with the device's key. The signature is only valid for `election`.
    #[must_use]
    pub fn new(content: &T, election: &ElectionId, device: &SigningKey) -> Self {
        let text = to_json(content);
        let signature = Signature(device.sign(&signed_bytes(election, &text)).to_bytes());
        Self { device: sign::public_key(device), text, signature, content: PhantomData }
    }

    /// Verifies the signature, and returns the signer and the content.
    ///
    /// # Errors
    /// [`Rejection::RequestInvalid`] if the signature or the content is invalid.
    pub fn verify(&self, election: &ElectionId) -> Result<(PublicKey, T), Rejection> {
        let signature = ed25519_dalek::Signature::from_bytes(&self.signature.0);
        let key = VerifyingKey::from_bytes(&self.device.0);
        let verified = key.and_then(|key| key.verify_strict(&signed_bytes(election, &self.text), &signature));
        let content = verified.ok().and_then(|()| serde_json::from_str(&self.text).ok());
        Ok((self.device, content.ok_or(Rejection::RequestInvalid)?))
    }
}

fn signed_bytes(election: &ElectionId, text: &str) -> Vec<u8> {
    [DOMAIN, election.as_ref(), text.as_bytes()].concat()
}

/// Serialises an enrolment message as JSON. This cannot fail, because all maps in these messages have string keys.
pub fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

/// Bytes that are written in hexadecimal in JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HexBytes(pub Vec<u8>);

impl Serialize for HexBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hex::encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for HexBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        hex::decode(String::deserialize(deserializer)?).map(Self).map_err(serde::de::Error::custom)
    }
}

/// The path to which stations send a signed [`CaseText`].
pub const CASE_TEXT_PATH: &str = "/v1/case";
/// The path at which a service answers [`Credentials`] with the [`NextSheet`], once its successor has a service.
pub const NEXT_ROUND_PATH: &str = "/v1/next-round";
/// The path at which a replaced ledger's service answers [`Credentials`] with a [`crate::CorrectionChain`].
pub const CORRECTION_PATH: &str = "/v1/correction";

/// The contents of a station's sheet for the succeeding ledger: the service's `HOST:PORT`, and the code.
pub type NextSheet = (String, EnrolmentCode);

/// How a station shows who it is when it asks for its ledger's successor.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Credentials {
    /// The caller is a registered computer.
    Computer(SignedMessage<Poll>),
    /// The caller has a sheet whose code is not spent yet.
    Sheet {
        /// The unit that the computer will serve.
        unit: UnitId,
        /// The same proof as in [`StationCall::Hello`].
        code_proof: Digest,
    },
}

impl Credentials {
    /// Proves that the caller knows a sheet's code.
    #[must_use]
    pub fn from_sheet(unit: UnitId, code: &EnrolmentCode) -> Self {
        Self::Sheet { unit, code_proof: code.prove(&[]) }
    }
}

/// The document of a case.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CaseText {
    /// The unit at which the case was filed.
    pub unit: UnitId,
    /// The digest that the Case record names.
    pub digest: Digest,
    /// The encrypted file.
    pub encrypted: HexBytes,
}
