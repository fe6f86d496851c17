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

pub use legal::{confirmation_notice, late_admissions_notice};
pub use terms::{case_state_word, class_word, role_word, rotation_word, sealed_in_words, stage_word};
pub use wording::{TextOptions, name_place, place_in_words};

use crate::zone::Zone;
use tamga_ledger::codec::CodecError;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Body, Delegation, KeyRevocation, Kind, LegalAct, OutcomeClaim, Protocol, VotingSeal};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::{Record, Scope};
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
        let unknown = || CodecError::Shape(format!("record kind {} is unknown", record.kind));
        let kind = Kind::from_number(record.kind).ok_or_else(unknown)?;
        let scope = record.scope;
        let body = record.body.as_slice();
        let mut description = match kind {
            Kind::LegalAct => self.describe_act(&LegalAct::from_record(record)?, scope),
            Kind::Governance => cluster::describe_decision(&read(body)?, language),
            Kind::Case => self.describe_case(&read(body)?),
            Kind::Statement => self.describe_statement(&read(body)?, record),
            Kind::Takedown => legal::describe_takedown(&read(body)?, language),
            Kind::Seal => self.describe_seal(&VotingSeal::of_record(record)?),
            Kind::Key if record.kind_version == Delegation::VERSION => self.describe_delegation(&read(body)?),
            Kind::Key => self.describe_registration(&read(body)?),
            Kind::KeyRevocation => self.describe_revocation(&KeyRevocation::from_any_version(body)?),
            Kind::KeyReplacement => self.describe_replacement(&read(body)?),
            Kind::Holders => self.describe_holders(&read(body)?),
            Kind::RollChunk => self.describe_roll_chunk(&read(body)?),
            Kind::RollAmendment => self.describe_amendment(&read(body)?),
            Kind::StationPhase => self.describe_phase(&read(body)?),
            Kind::UnitClosure => self.describe_closure(&read(body)?),
            Kind::UnitSetup => self.describe_setup(read(body)?),
            Kind::IdentificationVoid => self.describe_void(&read(body)?),
            Kind::Custody => self.describe_custody(&read(body)?),
            Kind::BallotBatch => self.describe_batch(&read(body)?),
            Kind::TotalOpening => self.describe_opening(&read(body)?, scope),
            Kind::Protocol => self.describe_protocol(&Protocol::from_record(record)?, record),
            Kind::ProtocolNotice => self.describe_notice(&read(body)?),
            Kind::ProtocolScan => self.describe_scan(&read(body)?),
            Kind::CellProof => self.describe_proof(&read(body)?),
            Kind::RemoteTotal => self.describe_remote_total(&read(body)?, scope),
            Kind::Countersign if !OfficialFigures::are_in(record) => self.describe_copy(&read(body)?, scope),
            Kind::Countersign | Kind::OfficialFigures => self.describe_official(&read(body)?, scope),
            Kind::SummaryTable => self.describe_summary(record)?,
            Kind::AuditPlan => self.describe_plan(body)?,
            Kind::AuditSeed => self.describe_seed(&read(body)?),
            Kind::AuditCount => self.describe_audit_count(body)?,
            // Only programs and the founding ceremony sign these.
            Kind::Election
            | Kind::DefinitionPart
            | Kind::Identification
            | Kind::RefusalSummary
            | Kind::ShareComplaint
            | Kind::Release
            | Kind::AdmissionTable => Description { is_partial: true, ..Description::new(crate::kind(kind, language)) },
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

    fn zone(&self) -> Zone {
        self.definition.map_or_else(Zone::default, Zone::new)
    }
}

fn read<B: Body>(bytes: &[u8]) -> Result<B, CodecError> {
    B::from_bytes(bytes)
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
