//! Drafts legal acts and the steps of cases.

use super::confirmations::draft_due_confirmations;
use super::endorsement::{draft_endorsements, find_endorsed};
use super::schedule::resolve_extension;
use crate::record::confirmation::prepare_confirmation;
use crate::record::duplicates::ensure_new;
use crate::record::legal_options::{ActCommonOptions, ActKind, CaseDraftOptions};
use crate::record::outcomes::claim_outcome;
use crate::record::proposal::{DraftKeys, Proposal};
use crate::record::propose::{numbered_path, propose, write_draft};
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::dates::warn_of_distant_date;
use crate::support::documents::{DocumentFile, find_parties};
use crate::support::error::{CliResult, Failure, draft_error, library_error, usage_error};
use crate::support::ledger::read_labels;
use crate::support::ledger::{
    read_accepted_records, read_published_record, read_recorded_acts, record_builder, require_writable, scope_from_args,
};
use crate::support::preview::number_drafts;
use crate::support::session::Session;
use crate::support::signers::{commission_names, organisation_record_keys, require_second_signer, resolve_key};
use crate::support::source::open_source;
use crate::warnings::{late_recount_warning, restored_protocol_warning};
use tamga_author::author::{Draft, TypedTime};
use tamga_author::drafting::{CaseRequest, draft_acts};
use tamga_ledger::irregularities::takes_late_admissions;
use tamga_ledger::kinds::{ActEffect, Case, Content, Kind, LegalAct, Seal, Stage};
use tamga_ledger::record::Scope;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

fn build_effect(
    effect: &ActKind,
    arguments: &ActCommonOptions,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<ActEffect, Failure> {
    let scope = scope_from_args(&arguments.about, Some(opened))?;
    let definition = read_labels(opened)?;
    // People name a candidate by the number on the ballot, and records by position.
    let find = |number: &u32| match scope {
        Scope::Constituency(constituency) if definition.constituency(constituency).is_some() => {
            let unknown =
                || usage_error!("cli.unknown_ballot_number", "nobody on this ballot has the number {number}", number);
            definition.find_position(constituency, *number).ok_or_else(unknown)
        }
        _ => Ok(*number),
    };
    Ok(match effect {
        ActKind::Annul => ActEffect::Annul,
        ActKind::Cancel { act } => ActEffect::Cancel { act: *act },
        ActKind::Suspend { act } => ActEffect::Suspend { act: *act },
        ActKind::Strike { position } => ActEffect::Strike { position: find(position)? },
        ActKind::Withdraw { position } => ActEffect::Withdraw { position: find(position)? },
        ActKind::Recount => ActEffect::Recount,
        ActKind::OpenSum if opened.trust.election().rules_version < 6 => {
            return Err(usage_error!("cli.sum_needs_rules_6", "a further sum needs version 6 of the rules"));
        }
        ActKind::OpenSum => ActEffect::OpenSum,
        ActKind::ConfirmAdmissions { .. } if !takes_late_admissions(opened.trust.election()) => {
            return Err(usage_error!("cli.late_needs_rules_6", "late admissions need version 6 of the rules"));
        }
        ActKind::ConfirmAdmissions { admissions } => ActEffect::ConfirmAdmissions { admissions: *admissions },
        ActKind::Lot { order } => ActEffect::Lot { order: order.iter().map(find).collect::<Result<_, _>>()? },
        ActKind::Extend { until } => ActEffect::Extend { until_ms: resolve_extension(*until, scope, opened)? },
        ActKind::Elect { positions } => {
            ActEffect::Elect { positions: positions.iter().map(find).collect::<Result<_, _>>()? }
        }
        ActKind::Succeed { vacated, successor } => {
            ActEffect::Succeed { vacated: find(vacated)?, successor: find(successor)? }
        }
        ActKind::RaiseCapacity { for_constituency, ballots } => {
            ActEffect::RaiseCapacity { constituency: *for_constituency, ballots: *ballots }
        }
        ActKind::Confirm { protocol, .. } => prepare_confirmation(*protocol, scope, &arguments.out, opened, session)?,
    })
}

/// Warns if a recount that is ordered now can never be filed.
fn warn_of_late_recount(opened: &VerifiedSource<'_>, session: &Session) -> CliResult {
    if opened.trust.election().rules_version >= 5 {
        return Ok(());
    }
    let seals = read_accepted_records(opened, Kind::Seal, session)?;
    let mut seals = seals.iter().filter_map(|one| Content::decode_as::<Seal>(&one.record).ok());
    if seals.any(|one| one.stage == Stage::Results) {
        print_warning(late_recount_warning(session.language()), session);
    }
    Ok(())
}

pub(crate) fn draft_act(arguments: &ActCommonOptions, effect: &ActKind, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let commission: Vec<String> = commission_names(&opened);
    let by = if arguments.by.is_empty() { &commission } else { &arguments.by };
    let signers = organisation_record_keys(&opened, by)?;
    if let ActKind::Confirm { protocol: None, endorse, disputed: false } = effect
        && let Some(record) = find_endorsed(*endorse, arguments, &opened, session)?
    {
        return draft_endorsements(&opened, (record, &signers), arguments, session);
    }
    let needs_two =
        matches!(effect, ActKind::RaiseCapacity { .. } | ActKind::Confirm { .. } | ActKind::ConfirmAdmissions { .. });
    if needs_two {
        require_second_signer(&opened, &signers)?;
    }
    let is_commission = *by == commission || (needs_two && commission.iter().all(|name| by.contains(name)));
    let is_quorum = opened.trust.policy().satisfied_by_organisations(by.iter().map(String::as_str));
    if matches!(effect, ActKind::OpenSum) && !is_quorum {
        return Err(usage_error!(
            "cli.sum_signers",
            "a quorum of organisations must sign the order for a further sum: add more signers with --by"
        ));
    }
    if !is_commission && !is_quorum {
        return Err(usage_error!(
            "cli.act_signers",
            "an act must be signed by the commission alone or by a quorum of organisations: add more signers with --by"
        ));
    }
    let scope = scope_from_args(&arguments.about, Some(&opened))?;
    let mut document = DocumentFile::read(session.disk(), &arguments.document, false)?;
    if let Some(author) = signers.first().filter(|_| arguments.encrypt) {
        let parties = || find_parties(&opened, &signers, scope, None, session);
        document = document.encrypt(author, parties, &arguments.out, session.disk())?;
    }
    if matches!(effect, ActKind::Confirm { disputed: true, .. }) {
        return draft_due_confirmations(&opened, (&signers, arguments), document, session);
    }
    let effect = build_effect(effect, arguments, &opened, session)?;
    if let Ok(TypedTime::At(date_ms)) = format!("{} 00:00", arguments.date).parse() {
        warn_of_distant_date(date_ms, SystemClock.now_ms(), session);
    }
    if effect == ActEffect::Recount {
        warn_of_late_recount(&opened, session)?;
    }
    let needs_results = effect.states_outcome() || matches!(effect, ActEffect::Lot { .. });
    let audited = match needs_results && opened.trust.election().has_stated_outcomes() {
        true => Some(require_audit("act", &opened, session.language(), session)?.1),
        false => None,
    };
    let needs_acts = !arguments.duplicates.allow_duplicate || effect.about().is_some();
    let recorded = if needs_acts { read_recorded_acts(&opened, session)? } else { Vec::new() };
    if let Some(warning) = restored_protocol_warning(opened.trust.election(), &recorded, &effect, session.language()) {
        print_warning(warning, session);
    }
    let known = (opened.trust.election(), if arguments.duplicates.allow_duplicate { &[][..] } else { &recorded });
    let request = arguments.to_request(document.digest);
    let acts = draft_acts(&request, [(scope, effect)], known, SystemClock.now_ms()).map_err(draft_error)?;
    document.keep(&arguments.out, arguments.numbering.yes, session)?;
    let builder = record_builder(&opened);
    let draft = |(scope, act): &(Scope, LegalAct)| {
        let draft = builder.legal_act(&signers, *scope, act).map_err(library_error)?;
        match &audited {
            Some(state) => claim_outcome(draft, state, session),
            None => Ok(draft),
        }
    };
    if let [act] = acts.as_slice() {
        return write_draft(&opened, (draft(act)?, &arguments.numbering), &arguments.out, session);
    }
    let drafts = acts.iter().map(draft).collect::<Result<_, _>>()?;
    propose_all(&opened, drafts, arguments, session)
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
    let scope = match scope_from_args(&arguments.about, Some(&opened))? {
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
