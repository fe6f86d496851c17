//! The calls that a commission makes to the service, and the data of its board.
//!
//! Every call is `POST /v1/commission` with a bearer token and a [`CommissionCall`] in JSON.

use super::access::Party;
use super::{Appointee, MemberTable};
use serde::{Deserialize, Serialize};
use tamga_enrolment::{EnrolmentRequest, Heartbeat, HexBytes, SignedMessage};
use tamga_ledger::ids::Digest;

pub(super) const COMMISSION_PATH: &str = "/v1/commission";

/// A request to the enrolment service. Each variant is named after the [`ServiceClient`](super::ServiceClient) method
/// that sends it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum CommissionCall {
    Board,
    Members(u32),
    Appointments,
    ImportMembers(MemberTable),
    Sheets(Option<u32>),
    Reissue(u32),
    Requests,
    UploadRequest(SignedMessage<EnrolmentRequest>),
    AnswerFile(u32),
    SendLetter(Party, HexBytes),
    TakeLetter,
    KeyOwners(u32),
    CaseText(u32, Digest),
}

/// The live state of the stations in a commission's territory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Board {
    /// The time on the service's clock, in Unix milliseconds.
    pub now_ms: u64,
    /// The stations in ascending order.
    pub stations: Vec<StationStatus>,
}

/// One station's row on the console's status board. It only covers the computer in the polling room, and not the
/// computers used with mobile boxes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StationStatus {
    /// The station's number.
    pub station: u32,
    /// The progress of the station's enrolment.
    pub state: EnrolmentState,
    /// The number of enrolment requests awaiting approval, including those from mobile boxes.
    pub waiting_requests: u32,
    /// The chair of the station's commission, according to the table of appointed members.
    pub chair: Option<Appointee>,
    /// The last heartbeat of the registered computer.
    pub contact: Option<Contact>,
}

/// The progress of a station's enrolment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EnrolmentState {
    /// The table of members has no rows for the station.
    NoMembers,
    /// None of the station's computers has sent an enrolment request yet.
    NotStarted,
    /// An enrolment request is awaiting approval.
    Waiting,
    /// One of the station's computers has enrolled, and its key is registered in the ledger.
    Enrolled,
}

/// A heartbeat and the time of its arrival.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contact {
    /// When the heartbeat arrived, by the service's clock, in Unix milliseconds.
    pub at_ms: u64,
    /// The heartbeat that the station sent.
    pub heartbeat: Heartbeat,
}
