//! Shows signers what they sign, with whatever names this machine can find for the election.

use crate::support::error::{Failure, usage_error};
use crate::support::pins::pinned_wording;
use crate::support::preview::DraftOutlook;
use crate::support::session::Session;
use crate::support::source::open_source;
use serde::Serialize;
use tamga_author::author::{BrokenRelation, Draft};
use tamga_labels::places::coded_place;
use tamga_labels::records::{Describer, TextOptions, is_joint_statement, sealed_in_words};
use tamga_ledger::definition::Definition;
use tamga_ledger::documents::read_takedown;
use tamga_ledger::kinds::{Content, Governance as Decision, Kind, Seal};
use tamga_ledger::record::Record;
use tamga_verify::verify::{VerifiedSource, definition};
use tamga_words::{Language, say};

/// The names that descriptions can use: all of the definition's, or only what a pin remembers.
pub(super) struct Names {
    pub(super) wording: TextOptions,
    definition: Option<Definition>,
}

impl Names {
    /// Reads the definition from `opened`, unless it cannot affect the description of `drafts`. It can be large.
    pub(super) fn from_ledger(
        opened: &VerifiedSource<'_>,
        drafts: &[Draft],
        language: Language,
    ) -> Result<Self, Failure> {
        let needs_names = |draft: &Draft| draft.record().kind != Kind::Governance as u16;
        let definition = if drafts.iter().any(needs_names) { definition(opened)? } else { None };
        let wording =
            definition.as_ref().map_or(TextOptions::new(language), |one| TextOptions::for_election(one, language));
        Ok(Self { wording, definition })
    }

    /// Reads the definition from the ledger at `place`, if the signer gave one.
    pub(super) fn for_signer(drafts: &[Draft], place: Option<&str>, session: &Session) -> Result<Self, Failure> {
        let language = session.language();
        let Some(election) = drafts.first().map(|draft| draft.record().election) else {
            return Ok(Self { wording: TextOptions::new(language), definition: None });
        };
        match place {
            Some(place) => {
                Self::from_ledger(&VerifiedSource::open(&*open_source(place, session)?, &election)?, drafts, language)
            }
            None => Ok(Self { wording: pinned_wording(&election, &**session.disk(), language), definition: None }),
        }
    }

    /// Describes a record for its signers. If its station has a code, the text also says how it reads to a signer who
    /// has no ledger.
    pub(super) fn describe(&self, record: &Record) -> Result<String, Failure> {
        let language = self.wording.language;
        let Some(definition) = &self.definition else { return describe_record(record, self.wording) };
        let mut text = require_description(record, Describer::new(definition, language))?;
        if let Some(coded) = coded_place(definition, record.scope, language) {
            let numbered = TextOptions::new(language).describe_place(record.scope);
            text += "\n  ";
            text += &say!(language, "signers without the ledger see {coded} as {numbered}", coded, numbered);
        }
        Ok(text)
    }
}

/// Describes a record without the election's definition.
pub(super) fn describe_record(record: &Record, wording: TextOptions) -> Result<String, Failure> {
    require_description(record, Describer::without_definition(wording))
}

/// Fails for a record that this program cannot describe in full, so that nobody signs it blindly.
fn require_description(record: &Record, describer: Describer<'_>) -> Result<String, Failure> {
    let description = describer.describe(record).ok().filter(|description| !description.is_partial);
    let unknown = || usage_error!("cli.unknown_record", "this program cannot interpret the record: do not sign it");
    Ok(description.ok_or_else(unknown)?.to_text())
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
    pub(super) fn new(draft: &Draft, soft: &'a [BrokenRelation], names: &Names) -> Result<Self, Failure> {
        let record = draft.record();
        let description = names.describe(record)?;
        // Programs read the JSON fields, so those always name the constituency.
        let says = describe_record(record, TextOptions::new(names.wording.language))?;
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

/// Describes a record's irreversible effect, if it has one.
pub(super) fn irreversible_effect(record: &Record, language: Language) -> Option<&'static str> {
    match Kind::from_number(record.kind)? {
        Kind::Seal => {
            let seal = Content::decode_as::<Seal>(record).ok()?;
            Some(language.say(sealed_in_words(seal.stage.known()?, Language::En)))
        }
        Kind::TotalOpening => Some(language.say("everyone will see these counts")),
        Kind::KeyRevocation => Some(language.say("these keys will never sign anything again")),
        Kind::KeyReplacement => Some(language.say("the old keys will never sign anything again")),
        Kind::Statement if is_joint_statement(record) => Some(language.say("this signature cannot be withdrawn")),
        Kind::Statement | Kind::Takedown => {
            read_takedown(record).map(|_| language.say("a vote for a takedown cannot be withdrawn"))
        }
        Kind::AuditSeed => Some(language.say("the dice cannot be rolled again for this outcome")),
        Kind::AuditCount => Some(language.say("an audit count cannot be withdrawn")),
        Kind::Governance => match Content::decode_as::<Decision>(record).ok()? {
            Decision::NodeRemove { .. } => {
                Some(language.say("the node is removed permanently, and its id and keys will never be used again"))
            }
            _ => None,
        },
        _ => None,
    }
}
