//! `tamga enrolment approve`: signs and submits the records for the key forms that have arrived on paper.

use super::args::EnrolmentApproveArgs;
use super::{NAME, wait_for};
use crate::support::error::{CliResult, Failure, invalid_file, join_errors, library_error, usage_error};
use crate::support::files::read_text;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::{record_builder, require_writable};
use crate::support::preview::number_draft;
use crate::support::sender::NodeClient;
use crate::support::session::{Session, advance};
use crate::support::source::open_source;
use serde_json::json;
use tamga_commission::service::approve;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::Scope;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;
use tamga_workflows::record::signatures::sign_with_keys;

const FORMS_BYTES_MAX: u64 = 1 << 20;

pub(super) fn run(arguments: &EnrolmentApproveArgs, session: &Session) -> CliResult {
    let EnrolmentApproveArgs { place, service, forms, keys, passphrase, nodes } = arguments;
    let typed = read_text(&**session.disk(), forms, FORMS_BYTES_MAX)?;
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    require_writable(&opened)?;
    let requests = wait_for(service.open(session.disk())?.requests())?;
    let approval = approve(&place.pinned.genesis, &requests, &typed, |_| false);
    if !approval.problems.is_empty() {
        return Err(join_errors(approval.problems.into_iter().map(|problem| invalid_file(forms, problem))));
    }
    let keys = keys
        .iter()
        .map(|path| load_record_key(path, ElectionMode::from_trust(&opened.trust), passphrase, session))
        .collect::<Result<Vec<_>, _>>()?;
    let signers: Vec<PublicKey> = keys.iter().map(|key| key.signer().public_key()).collect();
    let builder = record_builder(&opened);
    let replacements = approval.replacements.iter().map(|(scope, body)| builder.draft(*scope, &signers, body));
    let registrations = approval.registrations.iter().map(|body| builder.draft(Scope::Election, &signers, body));
    let drafts = replacements.chain(registrations).collect::<Result<Vec<_>, _>>().map_err(library_error)?;
    let records = drafts.len();
    let client = NodeClient::new(opened.trust.clone(), nodes, &*source)?;
    let bar = session.progress("registering keys");
    let submitted = (1..).zip(drafts).try_for_each(|(done, draft)| -> Result<(), Failure> {
        let (draft, _) = number_draft(&opened, draft, (None, keys.first()), session)?;
        let answer = client.submit_for_verdict(&sign_with_keys(draft, &keys)?)?;
        advance(&bar, done, records as u64);
        answer.accepted.then_some(()).ok_or_else(|| {
            let verdict = answer.verdict.describe(session.language());
            usage_error!(
                "cli.enrolment_record_rejected",
                "record {done} of {records} was not accepted, and the later ones were not sent: {verdict}",
                done,
                records,
                verdict
            )
        })
    });
    bar.finish_and_clear();
    submitted?;
    session.print(NAME, "registered", &json!({ "stations": approval.stations, "records": records }), || {
        let forms = approval.stations.len();
        say!(session.language(), "Approved forms: {forms}. Accepted records: {records}.", forms, records)
    });
    Ok(())
}
