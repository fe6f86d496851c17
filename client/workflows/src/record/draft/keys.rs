//! Drafts the registration of keys. Each request is checked before the commission signs.

use crate::prepare::key_options::KeyDraftOptions;
use crate::record::propose::write_draft;
use crate::support::error::{CliResult, Failure, library_error, localized_error, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, read_file};
use crate::support::ledger::{read_place_names, record_builder, require_writable};
use crate::support::preview::{describe_objection, preview_quietly};
use crate::support::session::Session;
use crate::support::signers::{require_second_signer, signers_or_commission};
use crate::support::source::open_source;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{RecordBuilder, with_required_kinds};
use tamga_author::drafting::{KeyRequestProblem, check_key_requests};
use tamga_labels::records::name_place;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{HolderClass, KeyGrant, KeyRegistration};
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::Refusal;
use tamga_platform::disk::Disk;
use tamga_verify::source::{DraftAnswer, Objection};
use tamga_verify::verify::{VerifiedSource, definition};
use tamga_words::{Language, say};

/// The rejection codes that are caused by a single key, rather than by the registration record as a whole.
const GRANT_REFUSALS: [u16; 4] = [
    Refusal::ContentInvalid.number(),
    Refusal::KeyAlreadyRegistered.number(),
    Refusal::PossessionInvalid.number(),
    Refusal::KeyUnacceptable.number(),
];

/// A registration request and the file that it was read from.
struct RequestFile<'a> {
    file: &'a Path,
    grant: KeyGrant,
}

pub(crate) fn draft_keys(arguments: &KeyDraftOptions, session: &Session) -> CliResult {
    let KeyDraftOptions { place, requests, by, numbering, out } = arguments;
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    require_writable(&opened)?;
    let keys = signers_or_commission(&opened, by, session.disk())?;
    let mut request_files =
        requests.iter().map(|path| read_request(path, session.disk())).collect::<Result<Vec<_>, _>>()?;
    if request_files.iter().any(|one| one.grant.needs_second_signature()) {
        require_second_signer(&opened, &keys)?;
    }
    request_files.iter_mut().for_each(|one| one.grant = with_required_kinds(one.grant.clone()));
    let builder = record_builder(&opened);
    let faults = find_invalid_requests(&request_files, &opened, (&builder, &keys), session)?;
    if !faults.is_empty() {
        let names = read_place_names(&opened);
        return Err(localized_error("cli.invalid_key_requests", |language| {
            let listed: String = faults.iter().map(|error| error.line(&names, language)).collect();
            say!(language, "the ledger would not register these keys, so nothing was written:{listed}", listed)
        }));
    }
    let grants = request_files.into_iter().map(|one| one.grant).collect();
    let draft = builder.draft(Scope::Election, &keys, &KeyRegistration { grants }).map_err(library_error)?;
    write_draft(&opened, (draft, numbering), out, session)
}

/// A key registration request that would make the ledger reject the whole record that contains it.
struct InvalidRequest {
    file: PathBuf,
    class: Option<HolderClass>,
    scope: Scope,
    key: KeyId,
    why: RequestProblem,
}

enum RequestProblem {
    Request(KeyRequestProblem),
    Twice(PathBuf),
    /// A node predicts that the ledger would reject the key, for this reason.
    Ledger(Objection),
}

impl InvalidRequest {
    fn line(&self, definition: &Definition, language: Language) -> String {
        let why = match &self.why {
            RequestProblem::Request(problem) => problem.describe(language).to_owned(),
            RequestProblem::Twice(first) => format!("{} {}", language.say("the same key as in"), first.display()),
            RequestProblem::Ledger(objection) => describe_objection(objection, language).to_owned(),
        };
        let class = self.class.map_or("?", |class| tamga_labels::role(class, language));
        let place = match (self.class, self.scope) {
            (Some(HolderClass::Territorial), Scope::Constituency(territory)) => {
                say!(language, "territory {territory}", territory)
            }
            _ => name_place(definition, self.scope, language),
        };
        format!("\n  {}: {class}, {place}, {}: {why}", self.file.display(), self.key)
    }
}

/// Finds every key that the ledger would reject. Offline checks run first. A node is only asked about individual keys
/// if it predicts that the record as a whole would be rejected.
fn find_invalid_requests(
    request_files: &[RequestFile<'_>],
    opened: &VerifiedSource<'_>,
    (scribe, keys): (&RecordBuilder, &[PublicKey]),
    session: &Session,
) -> Result<Vec<InvalidRequest>, Failure> {
    let known = definition(opened)?;
    let error = |one: &RequestFile<'_>, why| InvalidRequest {
        file: one.file.to_owned(),
        class: one.grant.class.known(),
        scope: one.grant.scope,
        key: one.grant.key.id(),
        why,
    };
    let grants: Vec<KeyGrant> = request_files.iter().map(|one| one.grant.clone()).collect();
    let mut invalid = Vec::new();
    for (index, problem) in check_key_requests(opened.trust.election_id(), known.as_ref(), &grants) {
        let why = match problem {
            KeyRequestProblem::Repeated { first } => RequestProblem::Twice(request_files[first].file.to_owned()),
            other => RequestProblem::Request(other),
        };
        invalid.push(error(&request_files[index], why));
    }
    if !invalid.is_empty() {
        return Ok(invalid);
    }
    let draft = |grants| scribe.draft(Scope::Election, keys, &KeyRegistration { grants }).map_err(library_error);
    let of_grant =
        |answer: &DraftAnswer| answer.refusal.clone().filter(|refusal| GRANT_REFUSALS.contains(&refusal.code));
    let all = draft(grants)?;
    let Some(answer) = preview_quietly(opened, &all, 1, session.language()).filter(|answer| of_grant(answer).is_some())
    else {
        return Ok(invalid);
    };
    for one in request_files {
        let alone = draft(vec![one.grant.clone()])?.with_sequence(answer.sequence).map_err(library_error)?;
        let refusal = preview_quietly(opened, &alone, 0, session.language()).and_then(|answer| of_grant(&answer));
        invalid.extend(refusal.map(|refusal| error(one, RequestProblem::Ledger(refusal))));
    }
    Ok(invalid)
}

fn read_request<'a>(path: &'a Path, disk: &Arc<dyn Disk>) -> Result<RequestFile<'a>, Failure> {
    let bytes = read_file(disk, path, SMALL_FILE_BYTES_MAX)?;
    let refused = |error: tamga_ledger::codec::CodecError| {
        let path = path.display();
        usage_error!("cli.invalid_key_request", "{path} is not a key registration request: {error}", path, error)
    };
    Ok(RequestFile { file: path, grant: tamga_ledger::codec::decode(&bytes, bytes.len()).map_err(refused)? })
}
