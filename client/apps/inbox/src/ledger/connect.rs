//! Connects an inbox to a ledger. This is the only step that needs the organisation's record key.

use super::founding::find_definition;
use super::journal::{FilingJournal, SignedRecord};
use super::matching::{BallotMatcher, has_form};
use super::report::Notices;
use super::session::{CONNECTION_FILE, Connection, LedgerSession, sign, wait_for_lock};
use super::{FilingError, file_error, ledger_file};
use crate::Inbox;
use ed25519_dalek::SigningKey;
use std::io::ErrorKind;
use tamga_author::author::{RecordBuilder, prove_delegated_key};
use tamga_keys::{Key, KeyFileError, Purpose, write_key};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{DelegatedGrant, RotationReason};
use tamga_ledger::parallel::{SampleStatus, commit_to_sample, reveal_sample, sample_status};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Verdict;
use tamga_platform::entropy::random_bytes;

/// The sequence numbers that the record key can still use before the statement that reveals the sample. The ledger
/// accepts a number that is up to 255 below the highest.
const NUMBERS_BEFORE_REVEAL: u64 = 128;

/// Registers the inbox's key as a delegated key of the organisation that holds `record_key`, and makes this the ledger
/// that the inbox files on. The key may only sign copies. Calling this again is harmless, and replaces a revoked key.
/// With `replaces_keys`, it first revokes all the organisation's keys that only sign copies.
///
/// Returns the key's id, and the parts of the inbox that the ledger cannot take.
///
/// # Errors
/// Fails if the ledger cannot be reached, is of another election or has older rules. The earlier connection then stays.
pub fn connect(
    inbox: &Inbox,
    connection: Connection,
    record_key: &dyn Signer,
    replaces_keys: bool,
) -> Result<(KeyId, Notices), FilingError> {
    let mut session = LedgerSession::with_connection(inbox, connection, wait_for_lock(inbox)?)?;
    session.check_writable()?;
    let owner = session.state.nodes().organisations().find(|(_, one)| one.record_key == record_key.public_key());
    let organisation = owner.ok_or(FilingError::NotAnOrganisation)?.0.to_owned();
    submit_definition(&mut session, record_key)?;
    let notices = check_lists(&session)?;
    if replaces_keys {
        revoke_filing_keys(&mut session, &organisation, record_key)?;
    }
    let key = prepare_key(&session)?;
    let public = key.signer().public_key();
    if session.state.organisation_of(&public.id()) != Some(organisation.as_str()) {
        let possession = prove_delegated_key(&session.connection.election, &organisation, key.signer())?;
        let grants = [DelegatedGrant::for_whole_election(public, possession, session.state.inbox_kinds())];
        let draft =
            |builder: &RecordBuilder| Ok(builder.delegate_keys(&record_key.public_key(), &organisation, &grants)?);
        session.sign_and_publish(record_key, draft)?;
    }
    prepare_sample_reveal(&session, record_key)?;
    ledger_file(inbox, CONNECTION_FILE).write_json(&session.connection)?;
    Ok((public.id(), notices))
}

/// Submits the missing parts of the definition, if this inbox founded the ledger.
fn submit_definition(session: &mut LedgerSession, record_key: &dyn Signer) -> Result<(), FilingError> {
    if session.state.is_defined() {
        return Ok(());
    }
    let election = session.state.election().ok_or(FilingError::NotDefined)?;
    let parts = find_definition(&session.inbox, &election.parts)?;
    let signers = [record_key.public_key()];
    let builder = session.builder(signers[0].id(), 0);
    // The rules accept only the part that comes next, and only from the founding organisation.
    let next = parts.iter().position(|part| {
        let draft = builder.draft(Scope::Election, &signers, part).ok();
        let verdict = draft.and_then(|draft| session.state.review_draft(session.now_ms(), draft.bytes()).ok()?);
        matches!(verdict, Some(Verdict::Accepted(_)))
    });
    let missing = &parts[next.ok_or(FilingError::NotDefined)?..];
    session.sign_and_publish(record_key, |builder| {
        missing.iter().map(|part| Ok(builder.draft(Scope::Election, &signers, part)?)).collect()
    })
}

/// Lists the inbox's units that do not fit the ledger, and fails if none does.
pub(super) fn check_lists(session: &LedgerSession) -> Result<Notices, FilingError> {
    let election = session.inbox.election();
    let ledger = session.state.definition();
    let mut matcher = BallotMatcher::new(election.definition(), ledger);
    let mut notices = Notices::default();
    let mut first_mismatch = None;
    let mut has_match = false;
    for unit in election.definition().units() {
        match matcher.find_positions(unit) {
            Ok(positions) => has_match |= !positions.is_empty(),
            Err(mismatch) => {
                notices.add_unfiled(unit, "mismatch", &mismatch);
                first_mismatch.get_or_insert(mismatch);
            }
        }
    }
    if let Some(reason) = first_mismatch.filter(|_| !has_match) {
        return Err(FilingError::OtherElection { reason });
    }
    if !has_form(ledger, election.form()) {
        notices.add(None, "other-form", |language| {
            language.say("The ledger uses another protocol form, so only the votes are filed.").to_owned()
        });
    }
    if session.has_other_sample()? {
        notices.add(None, "other-sample", |language| {
            language
                .say(
                    "This inbox lacks the count's sample, so it shows no estimate. Create it with the \
                     founder's --sample-file.",
                )
                .to_owned()
        });
    }
    Ok(notices)
}

pub(super) fn revoke_filing_keys(
    session: &mut LedgerSession,
    organisation: &str,
    record_key: &dyn Signer,
) -> Result<(), FilingError> {
    let keys = session.state.delegated_keys().filter(|(_, key, rights)| {
        rights.organisation == organisation && key.revoked.is_none() && key.kinds == session.state.inbox_kinds()
    });
    let keys: Vec<KeyId> = keys.map(|(id, ..)| *id).collect();
    session.sign_and_publish(record_key, |builder| {
        let revoke =
            |key: &KeyId| builder.revoke_keys(&[record_key.public_key()], &[*key], RotationReason::Compromised);
        keys.iter().map(|key| Ok(revoke(key)?)).collect()
    })
}

/// Returns the inbox's key for this ledger. Creates one if there is none, or if it has been revoked.
pub(super) fn prepare_key(session: &LedgerSession) -> Result<Key, FilingError> {
    let platform = session.inbox.platform();
    let folder = session.folder();
    let path = folder.join(Purpose::Record.file());
    let is_revoked =
        |key: &Key| session.state.key(&key.signer().public_key().id()).is_some_and(|entry| entry.revoked.is_some());
    match session.read_key() {
        Ok(key) if !is_revoked(&key) => return Ok(key),
        Err(FilingError::Key(KeyFileError::Io { source, .. })) if source.kind() == ErrorKind::NotFound => {}
        // A crash can leave an empty file, before any key was registered.
        Err(error) if platform.disk.read(&path, 0).is_err() => return Err(error),
        _ => platform.disk.remove(&path).map_err(|error| file_error(&path, error))?,
    }
    write_key(
        &*platform.disk,
        &folder,
        Purpose::Record,
        &SigningKey::from_bytes(&random_bytes(&*platform.entropy)),
        None,
    )?;
    session.read_key()
}

/// Signs the statement that reveals the inbox's sample, so that the record key is not needed on election night. The
/// statement stays in the journal until the embargo ends.
fn prepare_sample_reveal(session: &LedgerSession, record_key: &dyn Signer) -> Result<(), FilingError> {
    let commitment = session.state.definition().parallel().and_then(|count| count.sample_commitment.0);
    let seed = session.inbox.sample()?.map(|sample| sample.seed());
    let Some(seed) = seed.filter(|seed| Some(commit_to_sample(seed)) == commitment) else { return Ok(()) };
    if !matches!(sample_status(&session.state), SampleStatus::Sealed { .. }) {
        return Ok(());
    }
    let key = record_key.public_key();
    let last_used = session.state.next_number(&key.id()).unwrap_or(0).saturating_add(NUMBERS_BEFORE_REVEAL);
    let draft = session.builder(key.id(), last_used).draft(Scope::Election, &[key], &reveal_sample(seed))?;
    let mut journal = FilingJournal::read(session)?;
    journal.sample_reveal = Some(SignedRecord(sign(draft, record_key)?));
    journal.save(session)
}
