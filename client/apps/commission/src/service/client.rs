//! A commission's client for the enrolment service.

use super::access::{AccessFile, Party};
use super::approval::PendingRequest;
use super::calls::{Board, COMMISSION_PATH, CommissionCall};
use super::mailbox::LETTER_BYTES_MAX;
use super::sheets::Sheet;
use super::{Appointee, Appointments, MemberTable};
use serde::de::DeserializeOwned;
use std::time::Duration;
use tamga_enrolment::{AnswerFile, EnrolmentError, HexBytes, REQUEST_BYTES_MAX, Rejection, Seat, ServiceConnection};
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};

/// A client that acts for one commission or organisation. The service limits every answer to that party's territory.
///
/// Each method fails with [`EnrolmentError::Rejected`] if the service refuses the call, and with
/// [`EnrolmentError::Unreachable`] if it does not answer in time.
#[derive(Debug, Clone)]
pub struct ServiceClient {
    pub(super) connection: ServiceConnection,
    pub(super) access: AccessFile,
}

impl ServiceClient {
    /// Creates a client from the contents of an access file.
    ///
    /// # Errors
    /// [`EnrolmentError::AccessFileInvalid`] for any other file.
    pub fn from_access_file(bytes: &[u8]) -> Result<Self, EnrolmentError> {
        let access = AccessFile::from_bytes(bytes).ok_or(EnrolmentError::AccessFileInvalid)?;
        Ok(Self { connection: ServiceConnection::with_key(&access.address, access.service_key)?, access })
    }

    /// Returns a client whose calls fail once the service has been quiet for `quiet_max`.
    #[must_use]
    pub fn with_quiet_max(&self, quiet_max: Duration) -> Self {
        Self { connection: self.connection.clone().with_quiet_max(quiet_max), access: self.access.clone() }
    }

    /// Returns the election that the service enrols stations for.
    #[must_use]
    pub const fn election(&self) -> &ElectionId {
        &self.access.election
    }

    /// Returns the party for whom the access file was issued.
    #[must_use]
    pub fn party(&self) -> Party {
        self.access.party.clone()
    }

    /// Returns the territory's number if this client acts for a territorial commission.
    #[must_use]
    pub const fn territory(&self) -> Option<u32> {
        if let Party::Territory(number) = self.access.party { Some(number) } else { None }
    }

    /// Returns the state and the last heartbeat of every station.
    pub async fn board(&self) -> Result<Board, EnrolmentError> {
        self.call(&CommissionCall::Board).await
    }

    /// Returns a station's appointed members.
    pub async fn members(&self, station: u32) -> Result<Vec<Appointee>, EnrolmentError> {
        self.call(&CommissionCall::Members(station)).await
    }

    /// Returns the facts against which a table of members is checked, or `None` if the service is too old to give them.
    pub async fn appointments(&self) -> Result<Option<Appointments>, EnrolmentError> {
        match self.call(&CommissionCall::Appointments).await {
            Err(EnrolmentError::Rejected(Rejection::RequestInvalid)) => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// Replaces the members of every station that the table lists. Either all stations are updated, or none is.
    pub async fn import_members(&self, table: &MemberTable) -> Result<(), EnrolmentError> {
        self.call(&CommissionCall::ImportMembers(table.clone())).await
    }

    /// Returns the enrolment sheet for `station`. If `station` is `None`, returns a sheet for every station whose
    /// members have been appointed and whose enrolment code is still unused.
    pub async fn sheets(&self, station: Option<u32>) -> Result<Vec<Sheet>, EnrolmentError> {
        self.call(&CommissionCall::Sheets(station)).await
    }

    /// Gives a station a new code. This cancels the old code and the requests of all computers that are not registered.
    pub async fn reissue(&self, station: u32) -> Result<Sheet, EnrolmentError> {
        self.call(&CommissionCall::Reissue(station)).await
    }

    /// Returns the enrolment requests that are awaiting approval, ordered by station.
    pub async fn requests(&self) -> Result<Vec<PendingRequest>, EnrolmentError> {
        self.call(&CommissionCall::Requests).await
    }

    /// Submits the request file of a station that has no connection, and returns the station's number.
    pub async fn upload_request(&self, file: &[u8]) -> Result<u32, EnrolmentError> {
        let request = (file.len() <= REQUEST_BYTES_MAX).then(|| serde_json::from_slice(file).ok()).flatten();
        self.call(&CommissionCall::UploadRequest(request.ok_or(Rejection::RequestInvalid)?)).await
    }

    /// Returns the answer file with which an offline station completes its enrolment.
    pub async fn answer_file(&self, station: u32) -> Result<Vec<u8>, EnrolmentError> {
        Ok(self.call::<AnswerFile>(&CommissionCall::AnswerFile(station)).await?.to_bytes())
    }

    /// Sends a message to another party through the enrolment service. The service keeps messages only in memory, so
    /// the caller should resend the message until it has had its effect. Duplicates are delivered only once.
    pub(crate) async fn send_letter(&self, to: &Party, bytes: &[u8]) -> Result<(), EnrolmentError> {
        if bytes.len() > LETTER_BYTES_MAX {
            return Err(Rejection::MailboxFull.into());
        }
        self.call(&CommissionCall::SendLetter(to.clone(), HexBytes(bytes.to_vec()))).await
    }

    /// Removes and returns the oldest message that the enrolment service holds for this client. The message's sender is
    /// not authenticated.
    pub(crate) async fn take_letter(&self) -> Result<Option<Vec<u8>>, EnrolmentError> {
        Ok(self.call::<Option<HexBytes>>(&CommissionCall::TakeLetter).await?.map(|letter| letter.0))
    }

    /// Returns the name and role behind each member's key that a station's computers have sent.
    pub(crate) async fn key_owners(&self, station: u32) -> Result<Vec<(PublicKey, Seat)>, EnrolmentError> {
        self.call(&CommissionCall::KeyOwners(station)).await
    }

    /// Returns the encrypted text of a station's case. The caller must check the plain text against `digest`.
    pub(crate) async fn case_text(&self, station: u32, digest: Digest) -> Result<Option<HexBytes>, EnrolmentError> {
        self.call(&CommissionCall::CaseText(station, digest)).await
    }

    async fn call<R: DeserializeOwned>(&self, call: &CommissionCall) -> Result<R, EnrolmentError> {
        let json = serde_json::to_string(call).map_err(|_| Rejection::RequestInvalid)?;
        self.connection.call(COMMISSION_PATH, Some(&self.access.token.0), json).await
    }
}
