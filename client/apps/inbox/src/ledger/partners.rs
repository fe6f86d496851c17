//! A partner files on a parallel count under its own name, without a node or a record key. Its inbox makes a key, and
//! the founder registers it.

use super::connect::{check_lists, prepare_key, revoke_filing_keys};
use super::session::{CONNECTION_FILE, Connection, LedgerSession, wait_for_lock};
use super::{FilingError, Notices, ledger_file};
use crate::Inbox;
use serde::{Deserialize, Serialize};
use tamga_author::author::{is_delegated_key_proven, prove_delegated_key};
use tamga_ledger::ids::{PublicKey, Signature};
use tamga_ledger::kinds::DelegatedGrant;
use tamga_ledger::sign::Signer;
use tamga_proof::genesis::is_organisation_name;

/// A partner's request to the founder. It holds no secret.
#[derive(Debug, Serialize, Deserialize)]
pub struct PartnerRequest {
    pub organisation: String,
    pub key: PublicKey,
    possession: Signature,
}

/// Makes this the ledger that the inbox files on, once the founder has [admitted](admit) the returned request.
///
/// # Errors
/// Fails if the ledger cannot be reached, has other lists or takes no partner of this name.
pub fn join(inbox: &Inbox, connection: Connection, name: &str) -> Result<(PartnerRequest, Notices), FilingError> {
    let session = LedgerSession::with_connection(inbox, connection, wait_for_lock(inbox)?)?;
    check_partner(&session, name)?;
    let notices = check_lists(&session)?;
    let key = prepare_key(&session)?;
    let possession = prove_delegated_key(&session.connection.election, name, key.signer())?;
    ledger_file(inbox, CONNECTION_FILE).write_json(&session.connection)?;
    Ok((PartnerRequest { organisation: name.to_owned(), key: key.signer().public_key(), possession }, notices))
}

/// Registers a partner's key, and revokes its earlier ones. Calling this again is harmless.
///
/// # Errors
/// Fails if the request is for another count, or `record_key` is not the founder's.
pub fn admit(inbox: &Inbox, request: &PartnerRequest, record_key: &dyn Signer) -> Result<(), FilingError> {
    let PartnerRequest { organisation, key, possession } = request;
    let mut session = LedgerSession::open(inbox)?;
    check_partner(&session, organisation)?;
    if !session.state.nodes().organisations().any(|(_, one)| one.record_key == record_key.public_key()) {
        return Err(FilingError::NotAnOrganisation);
    }
    if let Some(entry) = session.state.key(&key.id()) {
        let is_admitted =
            entry.revoked.is_none() && session.state.organisation_of(&key.id()) == Some(organisation.as_str());
        return if is_admitted { Ok(()) } else { Err(FilingError::PartnerRequest) };
    }
    if !is_delegated_key_proven(&session.connection.election, organisation, key, possession) {
        return Err(FilingError::PartnerRequest);
    }
    revoke_filing_keys(&mut session, organisation, record_key)?;
    let grants = [DelegatedGrant::for_whole_election(*key, *possession, session.state.inbox_kinds())];
    session.sign_and_publish(record_key, |builder| {
        Ok(builder.delegate_keys(&record_key.public_key(), organisation, &grants)?)
    })
}

fn check_partner(session: &LedgerSession, name: &str) -> Result<(), FilingError> {
    let state = &session.state;
    if !state.is_defined() {
        Err(FilingError::NotDefined)
    } else if !state.admits_partners() {
        Err(FilingError::NoPartners)
    } else if !is_organisation_name(name) || state.nodes().organisations().any(|(founder, _)| founder == name) {
        Err(FilingError::PartnerName)
    } else {
        Ok(())
    }
}
