//! Describes acts, cases, statements and seals.

use super::{Describer, Description, case_state_word, list, sealed_in_words, stage_word, state};
use crate::acts::{describe_effect, name_issuer};
use crate::ballot::has_own_numbers;
use crate::names::candidate_name;
use tamga_ledger::definition::Definition;
use tamga_ledger::documents::read_takedown;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{ActEffect, Case, Content, ENDORSEMENT_TOPIC, LegalAct, Seal, Statement, Takedown};
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::retention::Hold;
use tamga_ledger::state::ExportNote;
use tamga_words::{Language, say};

impl Describer<'_> {
    /// Describes a legal act that applies to `scope`.
    #[must_use]
    pub fn describe_act(&self, act: &LegalAct, scope: Scope) -> Description {
        let language = self.language();
        let issuer = name_issuer(act.issuer.known(), act.issuer_number, language);
        let finality = match act.final_act.is_true() {
            true => language.say_as("court", "final"),
            false => language.say_as("court", "open to appeal"),
        };
        let place = match self.wording.simplify_scope(scope) {
            Scope::Election => String::new(),
            _ => format!(", {}", self.name_place(scope)),
        };
        let name_act = |id: &RecordId| {
            self.acts.iter().find(|act| act.id == *id).map_or_else(|| id.to_string(), |act| act.act.number.clone())
        };
        let unknown = Definition::default();
        let effect = describe_effect(self.definition.unwrap_or(&unknown), scope, &act.effect, name_act, language);
        let date = act.date.rsplit('-').collect::<Vec<_>>().join(".");
        let name = say!(language, "Act {number} of {date}", number = act.number, date);
        let mut description = Description::new(format!("{name} ({issuer}; {finality}){place}: {effect}."));
        if act.effective_ms != 0 {
            let time = self.zone().format_time(act.effective_ms);
            description.title += &format!(" {}", say!(language, "Effective from {time}.", time));
        }
        description.references.push(format!("{} {}", language.say("document"), act.document));
        let positions = match &act.effect {
            ActEffect::Strike { position } | ActEffect::Withdraw { position } => vec![*position],
            ActEffect::Lot { order: positions } | ActEffect::Elect { positions } => positions.clone(),
            ActEffect::Succeed { vacated, successor } => vec![*vacated, *successor],
            ActEffect::Confirm { .. } => {
                description.warnings.push(confirmation_notice(language).to_owned());
                Vec::new()
            }
            ActEffect::ConfirmAdmissions { .. } => {
                description.warnings.push(late_admissions_notice(language).to_owned());
                Vec::new()
            }
            _ => Vec::new(),
        };
        match (self.definition, scope) {
            (Some(definition), Scope::Constituency(number)) => {
                description.references.extend(list_ballot_numbers(definition, number, &positions, language));
            }
            _ if positions.is_empty() => {}
            _ => description.warnings.push(
                language
                    .say(
                        "WARNING: a position counts the candidates from the top of the ballot, and may differ from the \
                         number printed there. Check the names against the ledger",
                    )
                    .to_owned(),
            ),
        }
        description
    }

    pub(super) fn describe_case(&self, case: &Case) -> Description {
        let language = self.language();
        let category = crate::case_category(case.category, language);
        let mut description = Description::new(format!("{category}, {}", case_state_word(case.state, language)));
        if case.deadline_ms != 0 {
            description.facts.push(state(language.say("Decide by"), self.zone().format_time(case.deadline_ms)));
        }
        let cited = [
            (language.say("case"), case.opened_by.0),
            (language.say_as("prove", "record"), case.target.0),
            (language.say("act"), case.act.0),
        ];
        description.references.extend(cited.iter().filter_map(|(label, id)| Some(format!("{label} {}", (*id)?))));
        description.references.push(format!("{} {}", language.say("document"), case.document));
        description
    }

    pub(super) fn describe_statement(&self, statement: &Statement, record: &Record) -> Description {
        let language = self.language();
        // The rules reject control characters, but a draft has not been judged, and could redraw a signer's terminal.
        let text = statement.text.replace(char::is_control, "\u{fffd}");
        if let Some(description) = describe_joint_statement(statement, language) {
            return description;
        }
        match (read_takedown(record), statement.subject.0) {
            (Some((digest, reason)), _) => name_takedown(digest, &reason, language),
            (None, Some(endorsed)) if statement.topic == ENDORSEMENT_TOPIC => Description::new(say!(
                language,
                "confirms the record {endorsed}, by the act {act}",
                endorsed,
                act = text
            )),
            (None, subject) => Description {
                references: subject.iter().map(ToString::to_string).collect(),
                ..Description::new(say!(language, "statement on topic {topic}: {text}", topic = statement.topic, text))
            },
        }
    }

    pub(super) fn describe_seal(&self, seal: &Seal, units: &[UnitId]) -> Description {
        let language = self.language();
        let Some(stage) = seal.stage.known() else { return Description::new("?") };
        let sealed = language.say(sealed_in_words(stage, Language::En));
        Description::new(state(language.say(stage_word(stage, Language::En)), sealed))
            .with_facts([state(language.say("entries"), seal.size)])
            .with_facts(seal.admitted_root.0.map(|root| state(language.say("root hash of admitted voters"), root)))
            .with_facts(seal.tally.0.map(|tally| state(language.say("digest of the tally"), tally)))
            .with_facts(list(language.say_as("record", "units that never opened"), &self.name_units(units)))
    }
}

/// Explains to its signers what the start of the retention period does.
#[must_use]
pub const fn retention_notice(language: Language) -> &'static str {
    language.say(
        "Sign this after the last appeal. When the period ends, late admissions are refused, hidden counts can no \
         longer be opened, and voters can no longer look themselves up. Personal data is erased 30 days later. Legal \
         acts stay possible.",
    )
}

/// Returns whether a record is one organisation's part of a statement that several sign, and whose meaning is known.
#[must_use]
pub fn is_joint_statement(record: &Record) -> bool {
    Content::decode_as::<Statement>(record).is_ok_and(|body| describe_joint_statement(&body, Language::En).is_some())
}

fn describe_joint_statement(statement: &Statement, language: Language) -> Option<Description> {
    if let Some(Hold { until, order }) = Hold::from_statement(statement) {
        let order = order.replace(char::is_control, "\u{fffd}");
        let title = say!(language, "keep personal data until {until}, because of: {order}", until, order);
        return Some(Description::new(title));
    }
    let statement = QuorumStatement::from_statement(statement)?;
    if statement == QuorumStatement::start_retention() {
        let title = language.say("Start the retention period of personal data");
        return Some(Description::new(title).with_facts([retention_notice(language).to_owned()]));
    }
    let title = language.say("reject the open acts that the signers of the Archive seal did not see");
    (statement == QuorumStatement::reject_later_records()).then(|| Description::new(title))
}

pub(super) fn describe_takedown(body: &Takedown, language: Language) -> Description {
    let Some(ExportNote { export: digest, text, .. }) = ExportNote::from_takedown(body) else {
        return name_takedown(body.file, &body.reason, language);
    };
    let text = text.replace(char::is_control, "\u{fffd}");
    Description::new(say!(language, "describes the export {digest}: {text}", digest, text))
}

fn name_takedown(digest: Digest, reason: &str, language: Language) -> Description {
    let reason = reason.replace(char::is_control, "\u{fffd}");
    Description::new(say!(language, "votes to take down the file {digest}, because: {reason}", digest, reason))
}

/// Relates positions to the numbers on the ballot where they differ, because an offline signer sees positions.
fn list_ballot_numbers(
    definition: &Definition,
    constituency: u32,
    positions: &[u32],
    language: Language,
) -> Vec<String> {
    let known = definition.constituency(constituency).filter(|one| has_own_numbers(definition, one));
    let named = known.into_iter().flat_map(|one| &one.candidates).filter(|one| positions.contains(&one.position));
    let lines = named.map(|one| {
        let printed = definition.ballot_number(constituency, one.position);
        format!("{} {} = № {printed}, {}", language.say("position"), one.position, candidate_name(one, language))
    });
    lines.collect()
}

/// Returns what the signers of a confirmation attest.
#[must_use]
pub const fn confirmation_notice(language: Language) -> &'static str {
    language.say(
        "By signing, you attest that you have checked the ballots and the signed voter list, and that this protocol \
         agrees with both. Comparing it with the paper protocol is not enough.",
    )
}

/// Returns what the signers of an act that confirms late admissions attest.
#[must_use]
pub const fn late_admissions_notice(language: Language) -> &'static str {
    language.say(
        "By signing, you attest that the signed voter list has as many voters as the unit reports, and that each voter \
         who is reported to have voted twice has signed both lists. The station could have invented these admissions.",
    )
}
