//! Names the issuers and the effects of legal acts, for their signers, the site and the court's report.

use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Issuer};
use tamga_ledger::record::Scope;
use tamga_words::{Language, say};

use crate::ballot::is_single_contest;
use crate::names::name_position;
use crate::zone::Zone;

/// Names an act's issuer, with its `number` unless that is 0.
#[must_use]
pub fn name_issuer(issuer: Option<Issuer>, number: u32, language: Language) -> String {
    let name = issuer.map_or(language.say("unknown issuer"), |issuer| crate::issuer(issuer, language));
    if number == 0 { name.to_owned() } else { format!("{name} {number}") }
}

/// Names an effect, given its slug. An unknown slug is returned unchanged.
#[must_use]
pub fn effect(effect: &str, language: Language) -> &str {
    match effect {
        "annul" => language.say("annuls the vote"),
        "cancel" => language.say("cancels an act"),
        "suspend" => language.say("suspends an act"),
        "strike" => language.say("strikes out a candidate"),
        "withdraw" => language.say("a candidate withdraws"),
        "recount" => language.say("recount"),
        "lot" => language.say("lot"),
        "extend" => language.say("extends voting"),
        "elect" => language.say("declares who is elected"),
        "succeed" => language.say("transfers a seat"),
        "raise-capacity" => language.say("raises the limit on ballots"),
        "confirm" => language.say("confirms a protocol"),
        "open-sum" => language.say("orders a further sum of hidden ballots"),
        "confirm-admissions" => language.say("confirms late admissions"),
        other => other,
    }
}

/// Describes an effect in full. `name_act` names the act that it cancels or suspends.
pub fn describe_effect(
    definition: &Definition,
    scope: Scope,
    effect: &ActEffect,
    name_act: impl Fn(&RecordId) -> String,
    language: Language,
) -> String {
    let constituency = if let Scope::Constituency(number) = scope { number } else { 0 };
    let name = |position: &u32| name_position(definition, constituency, *position, language);
    let names = |positions: &[u32]| positions.iter().map(name).collect::<Vec<_>>().join(", ");
    match effect {
        ActEffect::Annul => language.say("annuls the vote, so its ballots do not count").to_owned(),
        ActEffect::Cancel { act } => say!(language, "cancels act {number}", number = name_act(act)),
        ActEffect::Suspend { act } => say!(language, "suspends act {number}", number = name_act(act)),
        ActEffect::Strike { position } => {
            say!(language, "disqualifies a candidate, whose votes do not count ({name})", name = name(position))
        }
        ActEffect::Withdraw { position } => say!(language, "a candidate withdraws ({name})", name = name(position)),
        ActEffect::Recount => language.say("orders a recount").to_owned(),
        ActEffect::Lot { order } => say!(language, "breaks a tie by lot, in this order: {names}", names = names(order)),
        ActEffect::Extend { until_ms } => {
            say!(language, "extends voting until {time}", time = Zone::new(definition).format_time(*until_ms))
        }
        ActEffect::Elect { positions } => say!(language, "declares elected: {names}", names = names(positions)),
        ActEffect::Succeed { vacated, successor } => {
            say!(language, "transfers a mandate ({from} → {to})", from = name(vacated), to = name(successor))
        }
        ActEffect::RaiseCapacity { constituency, ballots } => {
            let text = say!(language, "raises the limit on ballots to {ballots}", ballots);
            match is_single_contest(definition) {
                true => text,
                false => format!("{text} ({} {constituency})", language.say("constituency")),
            }
        }
        ActEffect::Confirm { protocol } => say!(language, "confirms protocol {protocol}", protocol),
        ActEffect::OpenSum => language.say("orders a further sum of hidden ballots").to_owned(),
        ActEffect::ConfirmAdmissions { admissions } => {
            format!("{}: {admissions}", language.say("confirms late admissions"))
        }
    }
}
