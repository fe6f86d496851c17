//! The one description of a record, for its signers in a terminal or a console, for the site and for a court.
//!
//! A description is computed from the record's bytes. With the election's definition it names candidates, stations and
//! the lines of a form. Without one it gives their positions and numbers, and says so where that could mislead.

mod audit;
mod cluster;
mod counts;
mod keys;
mod legal;
mod stations;
mod terms;
mod wording;

pub use legal::{confirmation_notice, is_joint_statement, late_admissions_notice, retention_notice};
pub use terms::{case_state_word, class_word, role_word, rotation_word, sealed_in_words, stage_word};
pub use wording::{TextOptions, name_place, place_in_words};

use crate::places::unit_codes;
use crate::zone::Zone;
use tamga_ledger::codec::CodecError;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Content, Kind, OfficialCounts, OutcomeClaim};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::state::RecordedAct;
use tamga_words::{Language, say};

/// The content of a record, in one language.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Description {
    /// One line with the place and the main statement.
    pub title: String,
    /// The other things that it states.
    pub facts: Vec<String>,
    /// The lines of a form and the votes, each with its label.
    pub figures: Vec<String>,
    /// The ids and digests that it cites, and how its candidates are numbered.
    pub references: Vec<String>,
    /// The warnings that a signer must read first.
    pub warnings: Vec<String>,
    /// Whether the record's content is left out, so that nobody may sign it on this description alone.
    pub is_partial: bool,
}

impl Description {
    fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    fn with_facts(mut self, facts: impl IntoIterator<Item = String>) -> Self {
        self.facts.extend(facts);
        self
    }

    /// Returns the text for a signer: the title, and every other line indented below it.
    #[must_use]
    pub fn to_text(&self) -> String {
        let rest = [&self.facts, &self.figures, &self.references, &self.warnings].into_iter().flatten();
        rest.fold(self.title.clone(), |text, line| text + "\n  " + line)
    }

    /// Returns the text for a reader of the ledger: one line, or a line for each statement if there are figures.
    #[must_use]
    pub fn to_summary(&self) -> String {
        let lines: Vec<&str> =
            [&self.title].into_iter().chain(&self.facts).chain(&self.figures).map(String::as_str).collect();
        lines.join(if self.figures.is_empty() { "; " } else { "\n" })
    }
}

/// Describes records with whatever is known about their election.
#[derive(Debug, Clone, Copy)]
pub struct Describer<'a> {
    wording: TextOptions,
    definition: Option<&'a Definition>,
    acts: &'a [RecordedAct],
}

impl<'a> Describer<'a> {
    /// Creates a describer that uses the definition's names.
    #[must_use]
    pub fn new(definition: &'a Definition, language: Language) -> Self {
        Self { wording: TextOptions::for_election(definition, language), definition: Some(definition), acts: &[] }
    }

    /// Creates a describer for a reader who does not have the election's definition.
    #[must_use]
    pub const fn without_definition(wording: TextOptions) -> Self {
        Self { wording, definition: None, acts: &[] }
    }

    /// Names a cancelled or suspended act by its number, if it is among `acts`.
    #[must_use]
    pub const fn with_acts(self, acts: &'a [RecordedAct]) -> Self {
        Self { acts, ..self }
    }

    /// Returns the language of the descriptions.
    #[must_use]
    pub const fn language(&self) -> Language {
        self.wording.language
    }

    /// Describes a record of any kind.
    ///
    /// # Errors
    /// Fails if the kind is unknown, or the body cannot be decoded as that kind.
    pub fn describe(&self, record: &Record) -> Result<Description, CodecError> {
        let language = self.language();
        let content = Content::from_record(record)?;
        let kind = content.kind();
        let scope = record.scope;
        let mut description = match &content {
            Content::LegalAct(act) => self.describe_act(act, scope),
            Content::Governance(decision) => cluster::describe_decision(decision, language),
            Content::Case(case) => self.describe_case(case),
            Content::Statement(statement) => self.describe_statement(statement, record),
            Content::Takedown(vote) => legal::describe_takedown(vote, language),
            Content::Seal(seal) => self.describe_seal(seal, &[]),
            Content::VotingSeal(body) => self.describe_seal(&body.seal, &body.units),
            Content::Delegation(delegation) => self.describe_delegation(delegation),
            Content::Key(registration) => self.describe_registration(registration),
            Content::KeyRevocation(revocation) => self.describe_revocation(revocation),
            Content::CarriedRevocation(copy) => self.describe_revocation(&copy.revocation),
            Content::KeyReplacement(replacement) => self.describe_replacement(replacement),
            Content::Holders(holders) => self.describe_holders(holders),
            Content::RollChunk(chunk) => self.describe_roll_chunk(chunk),
            Content::RollAmendment(amendment) => self.describe_amendment(amendment),
            Content::StationPhase(report) => self.describe_phase(report),
            Content::UnitClosure(closure) => self.describe_closure(closure),
            Content::UnitSetup(setup) => self.describe_setup(*setup),
            Content::IdentificationVoid(void) => self.describe_void(void),
            Content::Custody(custody) => self.describe_custody(custody),
            Content::BallotBatch(batch) => self.describe_batch(batch),
            Content::TotalOpening(opening) => self.describe_opening(opening, scope),
            Content::Protocol(protocol) => self.describe_protocol(protocol, record),
            Content::ProtocolNotice(notice) => self.describe_notice(notice),
            Content::ProtocolScan(scan) => self.describe_scan(scan),
            Content::CellProof(proof, _) => self.describe_proof(proof),
            Content::RemoteTotal(total) => self.describe_remote_total(total, scope),
            Content::Countersign(copy) => self.describe_copy(copy, scope),
            Content::OfficialFigures(figures) | Content::OfficialCounts(OfficialCounts(figures)) => {
                self.describe_official(figures, scope)
            }
            Content::SummaryTable(table) => self.describe_summary(table, self.find_constituency(scope)),
            Content::TerritorialTable(table) => self.describe_territorial_table(table),
            Content::AuditPlan(plan) => self.describe_plan(plan, None),
            Content::BettingPlan(body) => self.describe_plan(&body.plan, Some(body.method)),
            Content::AuditSeed(seed) => self.describe_seed(seed),
            Content::AuditCount(count) => self.describe_audit_count(count, None),
            Content::PileCount(body) => self.describe_audit_count(&body.count, Some(&body.piles)),
            // Only programs and the founding ceremony sign these.
            Content::Election(_)
            | Content::DefinitionPart(_)
            | Content::Identification(..)
            | Content::RefusalSummary(_)
            | Content::ShareComplaint(_)
            | Content::Release(_)
            | Content::AdmissionTable(_) => {
                Description { is_partial: true, ..Description::new(crate::kind(kind, language)) }
            }
        };
        // An act's title has its place already, and a decision about the cluster has none.
        if !matches!(kind, Kind::LegalAct | Kind::Governance) {
            description.title = format!("{}: {}", self.name_place(scope), description.title);
        }
        if let Some(OutcomeClaim { revision, .. }) = OutcomeClaim::from_record(record) {
            description.references.push(say!(language, "computed by revision {revision} of the method", revision));
        }
        Ok(description)
    }

    fn name_place(&self, scope: Scope) -> String {
        match self.definition {
            Some(definition) => name_place(definition, scope, self.language()),
            None => self.wording.describe_place(scope),
        }
    }

    fn name_units(&self, units: &[UnitId]) -> Vec<String> {
        match self.definition {
            Some(definition) => unit_codes(definition, units),
            None => units.iter().map(|unit| unit.format_numbers()).collect(),
        }
    }

    fn zone(&self) -> Zone {
        self.definition.map_or_else(Zone::default, Zone::new)
    }
}

/// Formats a label with its value.
fn state(label: &str, value: impl std::fmt::Display) -> String {
    format!("{label}: {value}")
}

/// Formats a label with its items, unless there are none.
fn list(label: &str, items: &[impl ToString]) -> Option<String> {
    (!items.is_empty()).then(|| state(label, join(items)))
}

fn join(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
