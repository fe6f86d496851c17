//! Drafts legal acts and the steps of cases.

use super::act_review::build_reviewed_drafts;
use super::confirmations::draft_due_confirmations;
use super::endorsement::{draft_endorsements, find_endorsed};
use super::schedule::resolve_extension;
use crate::record::act_options::ChosenAct;
use crate::record::confirmation::prepare_confirmation;
use crate::record::duplicates::ensure_new;
use crate::record::legal_options::{ActCommonOptions, CaseDraftOptions};
use crate::record::outcomes::claim_outcome;
use crate::record::proposal::{DraftKeys, Proposal};
use crate::record::propose::{numbered_path, propose, write_draft};
use crate::record::sets::{FollowUpRecords, propose_set};
use crate::support::audit::require_audit;
use crate::support::dates::warn_of_distant_date;
use crate::support::documents::{DocumentFile, find_parties};
use crate::support::error::{CliResult, Failure, draft_error, library_error, usage_error};
use crate::support::ledger::{
    read_published_record, read_station_option, record_builder, require_writable, scope_from_args,
};
use crate::support::preview::number_drafts;
use crate::support::session::Session;
use crate::support::signers::{commission_names, organisation_record_keys, resolve_key};
use crate::support::source::open_source;
use tamga_author::author::Draft;
use tamga_author::drafting::{ActScopes, ActValues, CaseRequest, DraftError, FieldKind, draft_acts};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Case, Content};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{RecordedAct, State};
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::act_copies::group_by_decision;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Reads the act's fields from the command line, and builds its effect.
fn read_effect(
    (chosen, arguments): (&ChosenAct, &ActCommonOptions),
    scope: Scope,
    (opened, state): (&VerifiedSource<'_>, &State),
    session: &Session,
) -> Result<ActEffect, Failure> {
    let definition = state.definition();
    // People name a candidate by the number on the ballot, and records by position.
    let find_position = |number: u32| match scope {
        Scope::Constituency(constituency) if definition.constituency(constituency).is_some() => {
            let unknown =
                || usage_error!("cli.unknown_ballot_number", "nobody on this ballot has the number {number}", number);
            definition.find_position(constituency, number).ok_or_else(unknown)
        }
        _ => Ok(number),
    };
    let mut values = ActValues::default();
    for field in &chosen.act_type.fields {
        match field.kind {
            FieldKind::EarlierAct => values.record = chosen.values(field).next(),
            FieldKind::Protocol => {
                let named = chosen.values(field).next();
                values.record = Some(prepare_confirmation(named, scope, &arguments.out, (opened, state), session)?);
            }
            FieldKind::Candidate { .. } | FieldKind::Winners | FieldKind::Ranking => {
                for number in chosen.values(field) {
                    values.positions.push(find_position(number)?);
                }
            }
            FieldKind::ClosingTime => {
                let resolve = |until| resolve_extension(until, scope, definition);
                values.until_ms = chosen.values(field).next().map(resolve).transpose()?;
            }
            FieldKind::Constituency => values.constituency = chosen.values(field).next(),
            FieldKind::Ballots | FieldKind::Admissions => values.count = chosen.values(field).next(),
        }
    }
    let incomplete = || draft_error(DraftError::WouldBeRejected(Refusal::ContentInvalid));
    chosen.act_type.build_effect(values).ok_or_else(incomplete)
}

/// Returns the act's effect on each place that it covers. The ledger needs one record for each.
fn list_effects(
    (chosen, arguments): (&ChosenAct, &ActCommonOptions),
    scope: Scope,
    (opened, state): (&VerifiedSource<'_>, &State),
    session: &Session,
) -> Result<Vec<(Scope, ActEffect)>, Failure> {
    let read = |scope: Scope| read_effect((chosen, arguments), scope, (opened, state), session);
    if !arguments.stations.is_empty() {
        let read_station = |typed: &String| {
            let scope = Scope::Station(read_station_option(state.definition(), typed)?);
            Ok((scope, read(scope)?))
        };
        return arguments.stations.iter().map(read_station).collect();
    }
    let effect = read(scope)?;
    let Some(named) = effect.about().filter(|_| chosen.earlier.whole) else { return Ok(vec![(scope, effect)]) };
    let in_force = state.legal_at(SystemClock.now_ms()).in_force;
    let is_cancelled = |act: RecordId| {
        let cancels = |one: &RecordedAct| one.act.effect == ActEffect::Cancel { act } && in_force.contains(&one.leaf);
        state.acts().iter().any(cancels)
    };
    let decision = group_by_decision(state.acts()).into_iter().find(|parts| parts.iter().any(|one| one.id == *named));
    let targets = decision.into_iter().flatten().map(|part| part.id).filter(|id| !is_cancelled(*id));
    let build = |id| chosen.act_type.build_effect(ActValues { record: Some(id), ..ActValues::default() });
    let effects: Vec<(Scope, ActEffect)> = targets.filter_map(build).map(|effect| (scope, effect)).collect();
    // If nothing is left, the review of the named record says why.
    Ok(if effects.is_empty() { vec![(scope, effect)] } else { effects })
}

pub(crate) fn draft_act(arguments: &ActCommonOptions, chosen: &ChosenAct, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let commission: Vec<String> = commission_names(&opened);
    let by = if arguments.by.is_empty() { &commission } else { &arguments.by };
    let signers = organisation_record_keys(&opened, by)?;
    let scope = scope_from_args(&arguments.about, &opened)?;
    if !arguments.stations.is_empty() && !matches!(chosen.act_type.scopes, ActScopes::Station | ActScopes::AnyPlace) {
        return Err(usage_error!("cli.act_takes_no_stations", "this act is not about whole stations: omit --stations"));
    }
    let (_, state) = require_audit("act", &opened, session.language(), session)?;
    let ledger = (&opened, &state);
    if let Some(record) = find_endorsed(chosen, scope, &state, session)? {
        return draft_endorsements(&opened, (record, &signers), arguments, session);
    }
    let mut document = DocumentFile::read(session.disk(), &arguments.document, false)?;
    if let Some(author) = signers.first().filter(|_| arguments.encrypt) {
        let parties = || find_parties(&opened, &signers, scope, None, session);
        document = document.encrypt(author, parties, &arguments.out, session.disk())?;
    }
    if chosen.instead.disputed {
        return draft_due_confirmations(ledger, (&signers, arguments), document, session);
    }
    let effects = list_effects((chosen, arguments), scope, ledger, session)?;
    let has_several_places = effects.len() > 1;
    let needs_results =
        effects.iter().any(|(_, effect)| effect.states_outcome()) || chosen.act_type.has_field(FieldKind::Ranking);
    let recorded = if arguments.duplicates.allow_duplicate { &[] } else { state.acts() };
    let request = arguments.to_request(document.digest);
    let acts = draft_acts(&request, effects, (opened.trust.election(), recorded), SystemClock.now_ms());
    let drafts = build_reviewed_drafts(ledger, &acts.map_err(draft_error)?, (&signers, arguments), session)?;
    let claim = |draft| if needs_results { claim_outcome(draft, &state, session) } else { Ok(draft) };
    let drafts: Vec<Draft> = drafts.into_iter().map(claim).collect::<Result<_, _>>()?;
    document.keep(&arguments.out, arguments.numbering.yes, session)?;
    match <[Draft; 1]>::try_from(drafts) {
        Ok([draft]) => write_draft(&opened, (draft, &arguments.numbering), &arguments.out, session),
        Err(mut drafts) if has_several_places && !drafts.is_empty() => {
            let keys = DraftKeys::load(&arguments.numbering, &opened, session)?;
            let first = keys.propose(drafts.remove(0));
            propose_set(&opened, (first, FollowUpRecords { drafts, notice_by: None }), &arguments.out, session)
        }
        Err(drafts) => propose_all(&opened, drafts, arguments, session),
    }
}

/// Assigns sequence numbers to the drafts and writes them. If the signers' keys were given, also signs and submits
/// them. There can be several drafts, because a legal act that was recorded more than once needs a separate
/// cancellation or suspension for each copy.
fn propose_all(
    opened: &VerifiedSource<'_>,
    drafts: Vec<Draft>,
    arguments: &ActCommonOptions,
    session: &Session,
) -> CliResult {
    let count = drafts.len();
    let warning = say!(
        session.language(),
        "WARNING: the act was recorded more than once, and each copy needs a record of its own. Sign and submit all \
         {count} drafts",
        count
    );
    session.print_notice(&format!("tamga: {warning}"));
    let keys = DraftKeys::load(&arguments.numbering, opened, session)?;
    let numbered = number_drafts(opened, drafts, (arguments.numbering.sequence, keys.key()), session)?;
    for (number, (draft, outlook)) in (1..).zip(numbered) {
        let proposal = Proposal { sequence: Some(outlook.sequence()), ..keys.propose(draft) };
        propose(opened, proposal, &numbered_path(&arguments.out, number), session)?;
    }
    Ok(())
}

pub(crate) fn draft_case(arguments: &CaseDraftOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let author = resolve_key(&opened, &arguments.by, session.disk())?;
    let mut document = DocumentFile::read(session.disk(), &arguments.document, false)?;
    // Every step must have the case's scope and category. If it is not published yet, the node reports a mismatch.
    let filed = arguments.opened_by.and_then(|filed| read_published_record(&opened, &filed).ok().flatten());
    let filed_category = || Some(Content::decode_as::<Case>(filed.as_ref()?).ok()?.category);
    let request = CaseRequest {
        state: arguments.state,
        opened_by: arguments.opened_by,
        category: arguments.category.or_else(filed_category),
        deadline: arguments.deadline,
        target: arguments.target,
        act: arguments.act,
    };
    let now_ms = SystemClock.now_ms();
    warn_of_distant_date(arguments.deadline.map_or(0, |time| time.on_day_of(now_ms)), now_ms, session);
    let scope = match scope_from_args(&arguments.about, &opened)? {
        Scope::Election => filed.map_or(Scope::Election, |record| record.scope),
        scope => scope,
    };
    if arguments.publish && !request.may_be_published() {
        return Err(usage_error!("cli.only_decisions_published", "only a decision can be published: omit --publish"));
    }
    if !arguments.publish {
        let parties = || find_parties(&opened, &[author], scope, arguments.opened_by, session);
        document = document.encrypt(&author, parties, &arguments.out, session.disk())?;
    }
    let case = request.draft(document.keep(&arguments.out, arguments.numbering.yes, session)?, now_ms);
    let draft = record_builder(&opened).case(author, scope, &case).map_err(library_error)?;
    if !arguments.duplicates.allow_duplicate {
        ensure_new(&opened, draft.record(), session)?;
    }
    write_draft(&opened, (draft, &arguments.numbering), &arguments.out, session)
}
