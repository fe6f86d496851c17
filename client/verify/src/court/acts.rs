//! Describes legal acts for a court: who issued them, and what they do.

use crate::evidence::Language;
use crate::report::is_single_office;
use crate::report::sheet::local_time;
use crate::words::name_place;
use tamga_labels::acts::{describe_effect, name_issuer};
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Issuer, LegalAct};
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
    let issuer = name_issuer(Issuer::from_number(act.issuer), act.issuer_number, language);
    let finality = match act.final_act {
        1 => language.say_as("court", "final"),
        _ => language.say_as("court", "open to appeal"),
    };
    let place = match scope {
        Scope::Election => String::new(),
        Scope::Constituency(_) if is_single_office(definition) => String::new(),
        _ => format!(", {}", name_place(definition, scope, language)),
    };
    let number = |id: &RecordId| {
        known.iter().find(|act| act.id == *id).map_or_else(|| id.to_string(), |act| act.act.number.clone())
    };
    let effect = describe_effect(definition, scope, &act.effect, number, language);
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
