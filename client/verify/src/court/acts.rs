//! Describes legal acts for a court: who issued them, and what they do.

use crate::evidence::Language;
use crate::report::sheet::local_time;
use crate::report::{is_single_office, issuer_word};
use crate::words::{name_place, place_in_words};
use tamga_labels::names::candidate_name;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{ActEffect, Issuer, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::state::RecordedAct;
use tamga_words::say;

/// Describes a legal act in one sentence. If the act cancels or suspends another act, that act's number is looked up in
/// `known`.
pub(super) fn describe_act(
    act: &LegalAct,
    scope: Scope,
    known: &[RecordedAct],
    definition: &Definition,
    language: Language,
) -> String {
    let issuer = Issuer::from_number(act.issuer);
    let mut issuer = issuer.map_or(language.say("unknown issuer"), |issuer| issuer_word(issuer, language)).to_owned();
    if act.issuer_number != 0 {
        issuer += &format!(" {}", act.issuer_number);
    }
    let finality = match act.final_act {
        1 => language.say_as("court", "final"),
        _ => language.say_as("court", "open to appeal"),
    };
    let place = match scope {
        Scope::Election => String::new(),
        Scope::Constituency(_) if is_single_office(definition) => String::new(),
        _ => format!(", {}", name_place(definition, scope, language)),
    };
    let effect = describe_effect(&act.effect, scope, known, definition, language);
    let name = say!(language, "Act {number} of {date}", number = act.number, date = dotted(&act.date));
    let mut text = format!("{name} ({issuer}; {finality}){place}: {effect}.");
    if act.effective_ms != 0 {
        text += &format!(
            " {}",
            say!(language, "Effective from {time}.", time = local_time(Zone::new(definition), act.effective_ms))
        );
    }
    text
}

/// Converts `2025-12-03` to `03.12.2025`, the format of the report's other dates.
fn dotted(date: &str) -> String {
    date.rsplit('-').collect::<Vec<_>>().join(".")
}

fn describe_effect(
    effect: &ActEffect,
    scope: Scope,
    known: &[RecordedAct],
    definition: &Definition,
    language: Language,
) -> String {
    let candidates = match scope {
        Scope::Constituency(number) => definition.constituency(number).map_or(&[][..], |one| &one.candidates),
        _ => &[],
    };
    let name = |position: &u32| match candidates.iter().find(|one| one.position == *position) {
        Some(one) => candidate_name(one, language).into_owned(),
        None => format!("{} {position}", language.say("position")),
    };
    let names = |positions: &[u32]| positions.iter().map(name).collect::<Vec<_>>().join(", ");
    let number =
        |id| known.iter().find(|act| act.id == id).map_or_else(|| format!("{id}"), |act| act.act.number.clone());
    match effect {
        ActEffect::Annul => language.say("annuls the vote, so its ballots do not count").to_owned(),
        ActEffect::Cancel { act } => say!(language, "cancels act {number}", number = number(*act)),
        ActEffect::Suspend { act } => say!(language, "suspends act {number}", number = number(*act)),
        ActEffect::Strike { position } => {
            say!(language, "disqualifies a candidate, whose votes do not count ({name})", name = name(position))
        }
        ActEffect::Withdraw { position } => say!(language, "a candidate withdraws ({name})", name = name(position)),
        ActEffect::Recount => language.say("orders a recount").to_owned(),
        ActEffect::Lot { order } => say!(language, "breaks a tie by lot, in this order: {names}", names = names(order)),
        ActEffect::Extend { until_ms } => {
            say!(language, "extends voting until {time}", time = local_time(Zone::new(definition), *until_ms))
        }
        ActEffect::Elect { positions } => say!(language, "declares elected: {names}", names = names(positions)),
        ActEffect::Succeed { vacated, successor } => {
            say!(language, "transfers a mandate ({from} → {to})", from = name(vacated), to = name(successor))
        }
        ActEffect::RaiseCapacity { constituency, ballots } => {
            let text = say!(language, "raises the limit on ballots to {ballots}", ballots);
            match is_single_office(definition) {
                true => text,
                false => format!("{text} ({})", place_in_words(Scope::Constituency(*constituency), language)),
            }
        }
        ActEffect::Confirm { protocol } => say!(language, "confirms protocol {protocol}", protocol),
        ActEffect::OpenSum => language.say("orders a further sum of hidden ballots").to_owned(),
        ActEffect::ConfirmAdmissions { admissions } => {
            format!("{}: {admissions}", language.say("confirms late admissions"))
        }
    }
}
