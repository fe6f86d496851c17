//! `tamga act` and `tamga case`: drafts legal acts and complaints. They are signed, merged and submitted in the same
//! way as the organisations' decisions (see `governance`).

use crate::args::{About, Act, ActCommon, CaseCategory, CaseCommand, CaseDraft, CaseStep, Effect};
use crate::drafting::{asking_key, commission, ready_all, scribe, signers, signing_keys};
use crate::duplicates::{ensure_new, ensure_new_act, recorded_acts};
use crate::extension::{effective, extended_until, warn_of_early_counts};
use crate::failure::{Done, Failure, failed, said};
use crate::governance::digest_of;
use crate::output::{Output, open_source};
use crate::people::key_of;
use crate::proofs::published_record;
use crate::record::{Family, Proposal, merge, propose, sign, written};
use crate::second_signature::{require_rules_4, require_second_signer};
use crate::submit::submit;
use crate::words::issuer_word;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{Draft, place_in_words, time_in_words};
use tamga_client::evidence::Language;
use tamga_client::report::{copies_left_by, earlier_copy};
use tamga_client::verify::Opened;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{ActEffect, Case, CaseState, Issuer, LegalAct};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::RecordedAct;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_words::say;

pub(crate) fn run(arguments: &Act, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        Act::Draft(arguments) => draft(Family::Act, &arguments.of, &arguments.effect, disk, output),
        Act::Sign(arguments) => sign(Family::Act, arguments, disk, output),
        Act::Merge(arguments) => merge(Family::Act, arguments, disk, output),
        Act::Submit(arguments) => submit(Family::Act, arguments, disk, output),
    }
}

pub(crate) fn run_case(arguments: &CaseCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        CaseCommand::Draft(arguments) => draft_case(Family::Case, arguments, disk, output),
        CaseCommand::Sign(arguments) => sign(Family::Case, arguments, disk, output),
        CaseCommand::Merge(arguments) => merge(Family::Case, arguments, disk, output),
        CaseCommand::Submit(arguments) => submit(Family::Case, arguments, disk, output),
    }
}

pub(crate) const fn scope_of(about: &About) -> Scope {
    match (about.constituency, about.station, about.unit) {
        (Some(number), _, _) => Scope::Constituency(number),
        (None, Some(station), Some(unit)) => Scope::Unit(UnitId { station, unit }),
        (None, Some(station), None) => Scope::Station(station),
        (None, None, _) => Scope::Election,
    }
}

fn effect_of(effect: &Effect, scope: Scope, opened: &Opened<'_>) -> Result<ActEffect, Failure> {
    Ok(match effect {
        Effect::Annul => ActEffect::Annul,
        Effect::Cancel { act } => ActEffect::Cancel { act: *act },
        Effect::Suspend { act } => ActEffect::Suspend { act: *act },
        Effect::Strike { position } => ActEffect::Strike { position: *position },
        Effect::Withdraw { position } => ActEffect::Withdraw { position: *position },
        Effect::Recount => ActEffect::Recount,
        Effect::Lot { order } => ActEffect::Lot { order: order.clone() },
        Effect::Extend { until } => ActEffect::Extend { until_ms: extended_until(*until, scope, opened)? },
        Effect::Elect { positions } => {
            let mut positions = positions.clone();
            positions.sort_unstable();
            ActEffect::Elect { positions }
        }
        Effect::Succeed { vacated, successor } => ActEffect::Succeed { vacated: *vacated, successor: *successor },
        Effect::RaiseCapacity { for_constituency, ballots } => {
            require_rules_4(opened)?;
            ActEffect::RaiseCapacity { constituency: *for_constituency, ballots: *ballots }
        }
    })
}

pub(crate) fn draft(
    family: Family,
    arguments: &ActCommon,
    effect: &Effect,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let commission: Vec<String> = commission(&opened);
    let by = if arguments.by.is_empty() { &commission } else { &arguments.by };
    let signers = signers(&opened, by)?;
    let needs_two = matches!(effect, Effect::RaiseCapacity { .. });
    if needs_two {
        require_second_signer(&opened, &signers)?;
    }
    let is_commission = *by == commission || (needs_two && commission.iter().all(|name| by.contains(name)));
    if !is_commission && !opened.trust.policy().satisfied_by_organisations(by.iter().map(String::as_str)) {
        return Err(said!(
            "an act is recorded by the commission alone, or by organisations that satisfy the trust policy's quorum: \
             name more with --by"
        ));
    }
    let scope = scope_of(&arguments.about);
    let act = LegalAct {
        number: arguments.number.clone(),
        date: arguments.date.clone(),
        issuer: Issuer::from(arguments.issuer) as u8,
        issuer_number: arguments.issuer_number,
        effect: effect_of(effect, scope, &opened)?,
        effective_ms: arguments.effective.map_or(Ok(0), |time| effective(time, &opened))?,
        final_act: u8::from(arguments.final_act),
        document: digest_of(disk, &arguments.document)?,
    };
    if let ActEffect::Extend { until_ms } = act.effect {
        warn_of_early_counts(until_ms, &opened, output.language());
    }
    let due = match arguments.duplicates.allow_duplicate {
        true => vec![act],
        false => records_due(&recorded_acts(&opened, output)?, scope, act)?,
    };
    let scribe = scribe(&opened);
    let draft = |act: &LegalAct| scribe.legal_act(&signers, scope, act).map_err(failed);
    if let [act] = due.as_slice() {
        return written(family, &opened, (draft(act)?, &arguments.numbering), &arguments.out, disk, output);
    }
    let drafts = due.iter().map(draft).collect::<Result<_, _>>()?;
    propose_all(family, &opened, drafts, arguments, disk, output)
}

/// Returns the records that an act still needs: one, or one for each copy of the act that it cancels or suspends. Fails
/// if the ledger has them all.
fn records_due(recorded: &[RecordedAct], scope: Scope, act: LegalAct) -> Result<Vec<LegalAct>, Failure> {
    let for_copy = |copy: &RecordedAct| {
        let effect = match act.effect {
            ActEffect::Suspend { .. } => ActEffect::Suspend { act: copy.id },
            _ => ActEffect::Cancel { act: copy.id },
        };
        LegalAct { effect, ..act.clone() }
    };
    let mut due: Vec<LegalAct> = copies_left_by(recorded, &act.effect).into_iter().map(for_copy).collect();
    due.retain(|one| earlier_copy(recorded, scope, one).is_none());
    match ensure_new_act(recorded, scope, &act) {
        Ok(()) => due.insert(0, act),
        Err(duplicate) if due.is_empty() => return Err(duplicate),
        Err(_) => {}
    }
    Ok(due)
}

/// Numbers and writes the drafts that set aside all copies of an act, and submits them if the keys were given.
fn propose_all(
    family: Family,
    opened: &Opened<'_>,
    drafts: Vec<Draft>,
    arguments: &ActCommon,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let count = drafts.len();
    let warning = say!(
        output.language(),
        "WARNING: the act was recorded more than once, and each copy needs a record of its own. Sign and submit all \
         {count} drafts",
        count
    );
    eprintln!("tamga: {warning}");
    let numbering = &arguments.numbering;
    let signers = signing_keys(numbering, disk)?;
    let key = asking_key(numbering, disk)?;
    let key = key.as_ref().or(signers.first());
    for (number, (draft, outlook)) in (1..).zip(ready_all(opened, drafts, (numbering.sequence, key), output)?) {
        let sequence = Some(outlook.sequence());
        let proposal = Proposal { draft, soft: &[], called: &[], sequence, key, signers: &signers, yes: numbering.yes };
        propose(family, opened, proposal, &numbered_path(&arguments.out, number), disk, output)?;
    }
    Ok(())
}

/// Returns `act.cbor` for the first draft, `act-2.cbor` for the second, and so on.
fn numbered_path(first: &Path, number: u32) -> PathBuf {
    if number == 1 {
        return first.to_owned();
    }
    let name = first.file_name().unwrap_or_default().to_string_lossy();
    first.with_file_name(format!("{}-{number}.cbor", name.strip_suffix(".cbor").unwrap_or(&name)))
}

pub(crate) fn draft_case(family: Family, arguments: &CaseDraft, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let author = key_of(&opened, &arguments.by, disk)?;
    let case = Case {
        category: match arguments.category {
            CaseCategory::Complaint => 1,
            CaseCategory::Incident => 2,
            CaseCategory::DisputedIdentification => 3,
        },
        state: match arguments.state {
            CaseStep::Filed => CaseState::Filed,
            CaseStep::Examined => CaseState::Examined,
            CaseStep::Granted => CaseState::Granted,
            CaseStep::Dismissed => CaseState::Dismissed,
            CaseStep::Withdrawn => CaseState::Withdrawn,
            CaseStep::Appealed => CaseState::Appealed,
        } as u8,
        opened_by: Maybe(arguments.opened_by),
        deadline_ms: arguments.deadline.map_or(0, |time| time.on_day_of(SystemClock.now_ms())),
        target: Maybe(arguments.target),
        act: Maybe(arguments.act),
        document: digest_of(disk, &arguments.document)?,
    };
    let scope = match (scope_of(&arguments.about), arguments.opened_by) {
        // Every step has the place of the case. If that is not published yet, the node reports a wrong place.
        (Scope::Election, Some(filed)) => {
            published_record(&opened, &filed).ok().flatten().map_or(Scope::Election, |record| record.scope)
        }
        (scope, _) => scope,
    };
    let draft = scribe(&opened).case(author, scope, &case).map_err(failed)?;
    if !arguments.duplicates.allow_duplicate {
        ensure_new(&opened, draft.record(), output)?;
    }
    written(family, &opened, (draft, &arguments.numbering), &arguments.out, disk, output)
}

/// Describes an act for its signers to read before they sign.
pub(crate) fn in_words(scope: Scope, act: &LegalAct, language: Language) -> String {
    let place = place_in_words(scope, language);
    let effect = match &act.effect {
        ActEffect::Annul => {
            format!("{} {place}", language.say("annuls the vote in"))
        }
        ActEffect::Cancel { act } => format!("{} {act}", language.say("cancels act")),
        ActEffect::Suspend { act } => {
            format!("{} {act}", language.say("suspends act"))
        }
        ActEffect::Strike { position } => {
            say!(language, "strikes out the candidate at position {position} in {place}", position, place)
        }
        ActEffect::Withdraw { position } => {
            say!(language, "the candidate at position {position} in {place} withdraws", position, place)
        }
        ActEffect::Recount => say!(language, "orders the papers of {place} to be counted again", place),
        ActEffect::Lot { order } => {
            let drawn = language.say("a lot gives the order");
            format!("{place}: {drawn} {order:?}")
        }
        ActEffect::Extend { until_ms } => {
            let longer = language.say("voting goes on until");
            format!("{place}: {longer} {}", time_in_words(*until_ms))
        }
        ActEffect::Elect { positions } => {
            let elected = language.say("declares elected the candidates at positions");
            format!("{place}: {elected} {positions:?}")
        }
        ActEffect::Succeed { vacated, successor } => say!(
            language,
            "the seat of position {vacated} in {place} goes to position {successor}",
            vacated,
            place,
            successor
        ),
        ActEffect::RaiseCapacity { constituency, ballots } => say!(
            language,
            "allows {place} up to {ballots} ballots for constituency {constituency}",
            place,
            ballots,
            constituency
        ),
    };
    let issuer = Issuer::from_number(act.issuer);
    let issuer = issuer.map_or(language.say("unknown issuer"), |issuer| issuer_word(issuer, language));
    let which = if act.issuer_number == 0 { String::new() } else { format!(" {}", act.issuer_number) };
    let appeal = match act.final_act {
        1 => language.say_as("act", "final"),
        _ => language.say("can be appealed against"),
    };
    let number = &act.number;
    let date = &act.date;
    let document = &act.document;
    let name = language.say("act");
    let paper = language.say("document");
    format!("{name} {number}, {date}, {issuer}{which}, {appeal}: {effect}\n  {paper} {document}")
}

/// Describes a case for its signer to read before signing.
pub(crate) fn case_in_words(scope: Scope, case: &Case, language: Language) -> String {
    let category = match case.category {
        1 => language.say("complaint"),
        2 => language.say("incident"),
        3 => language.say("disputed identification"),
        _ => language.say("unknown category"),
    };
    let state = match CaseState::from_number(case.state) {
        Some(CaseState::Filed) => language.say_as("act", "filed"),
        Some(CaseState::Examined) => language.say("examined"),
        Some(CaseState::Granted) => language.say_as("act", "granted"),
        Some(CaseState::Dismissed) => language.say_as("act", "dismissed"),
        Some(CaseState::Withdrawn) => language.say_as("act", "withdrawn"),
        Some(CaseState::Appealed) => language.say("appealed"),
        None => language.say("a state that this program does not know"),
    };
    let earlier = language.say("case");
    let paper = language.say("document");
    let opened = case.opened_by.0.map_or_else(String::new, |id| format!("\n  {earlier} {id}"));
    format!("{category}, {}: {state}{opened}\n  {paper} {}", place_in_words(scope, language), case.document)
}
