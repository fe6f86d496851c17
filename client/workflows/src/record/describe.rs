//! Describes a record in plain language, for its signers to read before they sign.

use crate::support::error::{Failure, usage_error};
use crate::support::preview::DraftOutlook;
use crate::warnings::{confirmation_notice, late_admissions_notice};
use serde::Serialize;
use tamga_author::author::{BrokenRelation, Draft, rotation_word, sealed_in_words, time_in_words};
use tamga_labels::acts::name_issuer;
use tamga_labels::names::candidate_name;
use tamga_labels::{ballot, places};
use tamga_ledger::definition::Definition;
use tamga_ledger::documents::read_takedown;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{
    ActEffect, Body as _, Case, ENDORSEMENT_TOPIC, Governance as Decision, Issuer, KeyRevocation, LegalAct, NodeKeys,
    OutcomeClaim, RecordKind, RemovalReason, RotationReason, Stage, Statement, VotingSeal,
};
use tamga_ledger::record::{Record, Scope};
use tamga_verify::verify::{VerifiedSource, definition};
use tamga_verify::words::{TextOptions, case_category_word, case_state_word, record_in_wording};
use tamga_words::{Language, say};

/// Describes an act for its signers to read before they sign.
fn describe_act(scope: Scope, act: &LegalAct, wording: TextOptions) -> String {
    let language = wording.language;
    let place = wording.describe_place(scope);
    let effect = match &act.effect {
        ActEffect::Annul => {
            format!("{} {place}", language.say("annuls the vote in"))
        }
        ActEffect::Cancel { act } => format!("{} {act}", language.say("cancels act")),
        ActEffect::Suspend { act } => {
            format!("{} {act}", language.say("suspends act"))
        }
        ActEffect::Strike { position } => {
            say!(language, "removes the candidate at position {position} in {place}", position, place)
        }
        ActEffect::Withdraw { position } => {
            say!(language, "the candidate at position {position} in {place} withdraws", position, place)
        }
        ActEffect::Recount => say!(language, "orders a recount in {place}", place),
        ActEffect::Lot { order } => {
            let drawn = language.say("order decided by lot:");
            format!("{place}: {drawn} {order:?}")
        }
        ActEffect::Extend { until_ms } => {
            let longer = language.say("extends voting until");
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
        ActEffect::RaiseCapacity { constituency, ballots } if wording.omits(*constituency) => {
            say!(language, "allows {place} up to {ballots} ballots", place, ballots)
        }
        ActEffect::RaiseCapacity { constituency, ballots } => say!(
            language,
            "allows {place} up to {ballots} ballots for constituency {constituency}",
            place,
            ballots,
            constituency
        ),
        ActEffect::Confirm { protocol } => {
            let effect =
                say!(language, "confirms that protocol {protocol} of {place} agrees with the paper", protocol, place);
            format!("{effect}\n  {}", confirmation_notice(language))
        }
        ActEffect::OpenSum => format!("{place}: {}", language.say("orders a further sum of hidden ballots")),
        ActEffect::ConfirmAdmissions { admissions } => {
            let effect = language.say("confirms late admissions");
            format!("{place}: {effect}: {admissions}\n  {}", late_admissions_notice(language))
        }
    };
    let issuer = name_issuer(Issuer::from_number(act.issuer), act.issuer_number, language);
    let appeal = match act.final_act {
        1 => language.say_as("act", "final"),
        _ => language.say("open to appeal"),
    };
    let number = &act.number;
    let date = &act.date;
    let document = &act.document;
    let name = language.say("act");
    let paper = language.say("document");
    format!("{name} {number}, {date}, {issuer}, {appeal}: {effect}\n  {paper} {document}")
}

/// Describes a case (a complaint or incident) for its signer to read before signing.
fn describe_case(scope: Scope, case: &Case, wording: TextOptions) -> String {
    let language = wording.language;
    let category = case_category_word(case.category, language);
    let state = case_state_word(case.state, language);
    let earlier = language.say("case");
    let paper = language.say("document");
    let opened = case.opened_by.0.map_or_else(String::new, |id| format!("\n  {earlier} {id}"));
    format!("{category}, {}: {state}{opened}\n  {paper} {}", wording.describe_place(scope), case.document)
}

fn describe_node_keys(keys: &NodeKeys) -> String {
    format!(
        "\n  cosigner {} {}\n  log {}\n  promise {}\n  batch {}\n  TLS {}",
        keys.cosigner_name, keys.cosigner_key, keys.log_key, keys.promise_key, keys.batch_key, keys.tls_spki_sha256
    )
}

fn rotation_reason_label(reason: u8, language: Language) -> &'static str {
    language.say(rotation_word(RotationReason::from_number(reason), Language::En))
}

fn describe_revocation(revocation: &KeyRevocation, language: Language) -> String {
    let keys: Vec<String> = revocation.keys.iter().map(ToString::to_string).collect();
    let what = language.say("these keys can no longer sign anything");
    format!("{what} ({}): {}", rotation_reason_label(revocation.reason, language), keys.join(", "))
}

fn removal_reason_label(reason: u8, language: Language) -> &'static str {
    match RemovalReason::from_number(reason) {
        Some(RemovalReason::Replaced) => language.say("another node takes its place"),
        Some(RemovalReason::Lost) => language.say("its machine or its disk is lost"),
        Some(RemovalReason::KeyCompromised) => language.say("one of its keys may be compromised"),
        Some(RemovalReason::Withdrawn) => language.say("its organisation withdraws it"),
        Some(RemovalReason::Misbehaved) => language.say("it has signed contradictory statements or broken promises"),
        None => language.say("a reason unknown to this program"),
    }
}

fn describe_decision(decision: &Decision, language: Language) -> String {
    let role = |role: u8| match role {
        2 => language.say("voter"),
        _ => language.say("learner"),
    };
    match decision {
        Decision::NodeAdd { organisation, role: number, keys } => {
            let id = keys.id;
            let role = role(*number);
            let keys = describe_node_keys(keys);
            say!(language, "node {id} joins {organisation} as a {role}{keys}", id, organisation, role, keys)
        }
        Decision::NodeSetRole { node, role: number } => {
            say!(language, "node {node} becomes a {role}", node, role = role(*number))
        }
        Decision::NodeRemove { node, reason } => {
            let reason = removal_reason_label(*reason, language);
            say!(
                language,
                "node {node} is removed permanently: {reason}; its id and keys will never be used again",
                node,
                reason
            )
        }
        Decision::NodeRotateKeys { keys, reason } => {
            let id = keys.id;
            let reason = rotation_reason_label(*reason, language);
            let keys = describe_node_keys(keys);
            say!(language, "node {id} gets these keys ({reason}){keys}", id, reason, keys)
        }
        Decision::OrganisationKeys { organisation, record_key, standby_cosigner_key, reason, .. } => {
            let reason = rotation_reason_label(*reason, language);
            let head = say!(language, "organisation {organisation} gets these keys ({reason})", organisation, reason);
            format!("{head}\n  record {record_key}\n  standby cosigner {standby_cosigner_key}")
        }
        Decision::ClusterEpoch { number, size, sha256, blake3, voters, learners } => {
            let list = |ids: &[u32]| ids.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
            let head = say!(language, "cluster epoch {number}: the cluster restarts from size {size}", number, size);
            let rest =
                language.say("all other nodes are removed permanently; records beyond that size are submitted again");
            let voting = language.say("voters");
            let learning = language.say("learners");
            let voters = list(voters);
            let learners = if learners.is_empty() { "-".to_owned() } else { list(learners) };
            format!(
                "{head}\n  SHA-256 {sha256}\n  BLAKE3 {blake3}\n  {voting} {voters}\n  {learning} {learners}\n  {rest}"
            )
        }
        Decision::Release { version, digests } => {
            let files: String = digests.iter().map(|digest| format!("\n  SHA-256 {digest}")).collect();
            say!(language, "release {version} of the program; nodes run one of these files{files}", version, files)
        }
        Decision::ClockCorrection { leaf } => {
            say!(language, "the step back in time in entry {leaf} corrected a clock that was ahead", leaf)
        }
        Decision::PolicyEpoch { number, policy } => {
            let lines: String = policy.lines().map(|line| format!("\n  | {line}")).collect();
            say!(language, "trust policy epoch {number}: from this record on, checkpoints need{lines}", number, lines)
        }
    }
}

/// A description of the record being signed, for text and JSON output.
#[derive(Serialize)]
pub(crate) struct RecordSummary<'a> {
    record: String,
    election: String,
    says: String,
    signers: Vec<String>,
    /// The soft (advisory) control relations that the protocol breaks, which members must see before they sign.
    soft_relations_broken: &'a [BrokenRelation],
    /// The description of the protocol that the record confirms.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) confirmed_protocol: Option<String>,
    #[serde(flatten)]
    pub(super) outlook: Option<DraftOutlook>,
    /// The record's description in the requested language.
    #[serde(skip)]
    description: String,
    /// The signers' names, or their key ids where the name is unknown.
    #[serde(skip)]
    pub(super) names: Vec<String>,
}

impl<'a> RecordSummary<'a> {
    pub(super) fn new(draft: &Draft, soft: &'a [BrokenRelation], wording: TextOptions) -> Result<Self, Failure> {
        let record = draft.record();
        let description = describe_record(record, wording)?;
        // Programs read the JSON fields, so those always name the constituency.
        let says = describe_record(record, TextOptions::new(wording.language))?;
        let signers: Vec<String> = record.signers.iter().map(ToString::to_string).collect();
        Ok(Self {
            record: draft.id().to_string(),
            election: record.election.to_string(),
            says,
            names: signers.clone(),
            signers,
            soft_relations_broken: soft,
            confirmed_protocol: None,
            outlook: None,
            description,
        })
    }

    /// Adds the station's code and the ballot numbers. The record itself has neither, so the text also says how it
    /// reads to a signer who has no ledger.
    pub(super) fn add_labels(&mut self, record: &Record, definition: &Definition, language: Language) {
        if let Some(coded) = places::coded_place(definition, record.scope, language) {
            let numbered = TextOptions::new(language).describe_place(record.scope);
            let note = say!(language, "signers without the ledger see {coded} as {numbered}", coded, numbered);
            self.description = format!("{}\n  {note}", self.description.replacen(&numbered, &coded, 1));
        }
        let Scope::Constituency(number) = record.scope else { return };
        let Some(known) = definition.constituency(number).filter(|one| ballot::has_own_numbers(definition, one)) else {
            return;
        };
        let Ok(act) = LegalAct::from_record(record) else { return };
        let positions = match act.effect {
            ActEffect::Strike { position } | ActEffect::Withdraw { position } => vec![position],
            ActEffect::Lot { order: positions } | ActEffect::Elect { positions } => positions,
            ActEffect::Succeed { vacated, successor } => vec![vacated, successor],
            _ => return,
        };
        for one in known.candidates.iter().filter(|one| positions.contains(&one.position)) {
            let name = candidate_name(one, language);
            let printed = definition.ballot_number(number, one.position);
            self.description += &format!("\n  {} {} = № {printed}, {name}", language.say("position"), one.position);
        }
    }

    /// Formats the summary, with `done` as its last line.
    pub(super) fn text(&self, done: &str, language: Language) -> String {
        let soft: String = self.soft_relations_broken.iter().map(|broken| format!("\n  ! {broken}")).collect();
        let confirmed = self.confirmed_protocol.iter().flat_map(|text| text.lines());
        let confirmed: String = confirmed.map(|line| format!("\n  | {line}")).collect();
        format!(
            "{}{soft}{confirmed}\n  {} {}\n  {} {}\n  {} {}\n{done}",
            self.description,
            language.say("election"),
            self.election,
            language.say_as("prove", "record"),
            self.record,
            language.say("to be signed by"),
            self.names.join(", "),
        )
    }
}

/// Returns the wording options for describing `drafts`, based on the election's definition in `opened`. If the
/// definition cannot be read, it falls back to the general wording, which mentions constituencies.
pub(super) fn read_wording(opened: &VerifiedSource<'_>, drafts: &[Draft], language: Language) -> TextOptions {
    let general = TextOptions::new(language);
    let presidential = TextOptions { language, is_single_office: true };
    let differs = |record| describe_record(record, general).ok() != describe_record(record, presidential).ok();
    // The definition can be large, so it is only fetched if it affects a description.
    if !drafts.iter().map(Draft::record).any(differs) {
        return general;
    }
    definition(opened).ok().flatten().map_or(general, |definition| TextOptions::for_election(&definition, language))
}

/// Returns the subject and the text of a statement that vouches for another record.
fn read_endorsement(record: &Record) -> Option<(Digest, String)> {
    let statement = Statement::from_bytes(&record.body).ok().filter(|_| record.kind == RecordKind::Statement as u16)?;
    let is_endorsement = statement.topic == ENDORSEMENT_TOPIC && !statement.text.contains(char::is_control);
    statement.subject.0.filter(|_| is_endorsement).map(|subject| (subject, statement.text))
}

/// Describes a record for its signers. Fails for a record that this program cannot describe, so that nobody signs it
/// blindly.
pub(super) fn describe_record(record: &Record, wording: TextOptions) -> Result<String, Failure> {
    let language = wording.language;
    let unknown = |_| usage_error!("cli.unknown_record", "this program cannot interpret the record: do not sign it");
    let description = if record.kind == RecordKind::KeyRevocation as u16 {
        describe_revocation(&KeyRevocation::from_any_version(&record.body).map_err(unknown)?, language)
    } else if record.kind == RecordKind::LegalAct as u16 {
        describe_act(record.scope, &LegalAct::from_record(record).map_err(unknown)?, wording)
    } else if record.kind == RecordKind::Case as u16 {
        describe_case(record.scope, &Case::from_bytes(&record.body).map_err(unknown)?, wording)
    } else if let Some((digest, reason)) = read_takedown(record) {
        say!(language, "votes to take down the file {digest}, because: {reason}", digest, reason)
    } else if let Some((endorsed, act)) = read_endorsement(record) {
        say!(language, "confirms the record {endorsed}, by the act {act}", endorsed, act)
    } else if let Some(description) = record_in_wording(record, wording).map_err(unknown)? {
        description
    } else {
        describe_decision(&Decision::from_bytes(&record.body).map_err(unknown)?, language)
    };
    Ok(match OutcomeClaim::from_record(record) {
        Some(OutcomeClaim { revision, .. }) => {
            format!("{description}\n  {}", say!(language, "computed by revision {revision} of the method", revision))
        }
        None => description,
    })
}

/// Describes a record's irreversible effect, if it has one.
pub(super) fn irreversible_effect(record: &Record, language: Language) -> Option<&'static str> {
    match RecordKind::from_number(record.kind)? {
        RecordKind::Seal => {
            let seal = VotingSeal::of_record(record).ok()?.seal;
            Some(language.say(sealed_in_words(Stage::from_number(seal.stage)?, Language::En)))
        }
        RecordKind::TotalOpening => Some(language.say("everyone will see these counts")),
        RecordKind::KeyRevocation => Some(language.say("these keys will never sign anything again")),
        RecordKind::KeyReplacement => Some(language.say("the old keys will never sign anything again")),
        RecordKind::Statement | RecordKind::Takedown => {
            read_takedown(record).map(|_| language.say("a vote for a takedown cannot be withdrawn"))
        }
        RecordKind::AuditSeed => Some(language.say("the dice cannot be rolled again for this outcome")),
        RecordKind::AuditCount => Some(language.say("an audit count cannot be withdrawn")),
        RecordKind::Governance => match Decision::from_bytes(&record.body).ok()? {
            Decision::NodeRemove { .. } => {
                Some(language.say("the node is removed permanently, and its id and keys will never be used again"))
            }
            _ => None,
        },
        _ => None,
    }
}
