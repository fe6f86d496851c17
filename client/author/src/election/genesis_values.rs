//! Compares the values that a definition, a plan and a genesis draft all contain. The definition is authoritative: if
//! another source disagrees with it, nobody should sign.

use crate::author::GenesisPlan;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_ledger::kinds::{Election, OfficialHour, Title};
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// A setting that appears in both the genesis record and the definition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "each is the field of the same name in `Election`")]
pub enum GenesisField {
    Real,
    Title,
    OriginPrefix,
    DecreeNumber,
    DecreeDate,
    DecreeText,
    Embargo,
    OfficialHours,
    CheckpointInterval,
    CellPapersMin,
    AttestationValidity,
    MemberQuorum,
    OfflineIdentificationsMax,
    Retention,
}

impl GenesisField {
    const ALL: [Self; 14] = [
        Self::Real,
        Self::Title,
        Self::OriginPrefix,
        Self::DecreeNumber,
        Self::DecreeDate,
        Self::DecreeText,
        Self::Embargo,
        Self::OfficialHours,
        Self::CheckpointInterval,
        Self::CellPapersMin,
        Self::AttestationValidity,
        Self::MemberQuorum,
        Self::OfflineIdentificationsMax,
        Self::Retention,
    ];

    const fn word(self, language: Language) -> &'static str {
        match self {
            Self::Real => language.say("a real election"),
            Self::Title => language.say("the title"),
            Self::OriginPrefix => language.say("the origin"),
            Self::DecreeNumber => language.say("the decree's number"),
            Self::DecreeDate => language.say("the decree's date"),
            Self::DecreeText => language.say("the SHA-256 of the decree's text"),
            Self::Embargo => language.say("the end of the embargo"),
            Self::OfficialHours => language.say("the schedule of turnout reports"),
            Self::CheckpointInterval => language.say("the checkpoint interval in ms"),
            Self::CellPapersMin => language.say("the minimum number of ballots for a count to be shown"),
            Self::AttestationValidity => language.say("the validity of attestations in ms"),
            Self::MemberQuorum => language.say("the number of members who must sign"),
            Self::OfflineIdentificationsMax => language.say("the limit on offline identifications"),
            Self::Retention => language.say("the retention period in months"),
        }
    }
}

/// The values of the settings that appear in both the genesis record and the definition, formatted for display. Each
/// instance is read from one of those two sources.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GenesisValues(BTreeMap<GenesisField, String>);

/// Extracts the `GenesisValues` from a `GenesisPlan` or an `Election`, which use the same field names.
macro_rules! stated_by {
    ($source:expr, $real:expr) => {
        GenesisValues::from_fn(|figure| {
            Some(match figure {
                GenesisField::Real => $real.to_string(),
                GenesisField::Title => GenesisValues::title(&$source.title),
                GenesisField::OriginPrefix => $source.origin_prefix.clone(),
                GenesisField::DecreeNumber => $source.decree.number.clone(),
                GenesisField::DecreeDate => $source.decree.date.clone(),
                GenesisField::DecreeText => $source.decree.sha256.to_string(),
                GenesisField::Embargo => iso_utc($source.embargo_ms),
                GenesisField::OfficialHours => GenesisValues::hours(&$source.official_hours),
                GenesisField::CheckpointInterval => $source.checkpoint_interval_ms.to_string(),
                GenesisField::CellPapersMin => $source.cell_papers_min.to_string(),
                GenesisField::AttestationValidity => $source.attestation_validity_ms.to_string(),
                GenesisField::MemberQuorum => $source.member_quorum.to_string(),
                GenesisField::OfflineIdentificationsMax => $source.offline_identifications_max.to_string(),
                GenesisField::Retention => $source.retention_months.to_string(),
            })
        })
    };
}

impl GenesisValues {
    /// Calls `value_of` for each genesis setting and collects the results. `value_of` returns `None` for a setting that
    /// is not stated.
    #[must_use]
    pub fn from_fn(value_of: impl Fn(GenesisField) -> Option<String>) -> Self {
        Self(GenesisField::ALL.into_iter().filter_map(|figure| Some((figure, value_of(figure)?))).collect())
    }

    /// Extracts the settings from a genesis plan. The plan may have been derived from a definition.
    #[must_use]
    pub fn by_plan(plan: &GenesisPlan) -> Self {
        stated_by!(plan, plan.real)
    }

    /// Collects the settings from a genesis record.
    #[must_use]
    pub fn by_election(election: &Election) -> Self {
        stated_by!(election, (election.real.is_true()))
    }

    /// Formats a title for [`GenesisField::Title`].
    #[must_use]
    pub fn title(title: &Title) -> String {
        format!("{} / {} / {}", title.ky, title.ru, title.en)
    }

    /// Formats the times at which turnout is announced, for [`GenesisField::OfficialHours`].
    #[must_use]
    pub fn hours(hours: &[OfficialHour]) -> String {
        let one = |hour: &OfficialHour| format!("{} ({})", hour.label, iso_utc(hour.at_ms));
        hours.iter().map(one).collect::<Vec<_>>().join(", ")
    }

    /// Lists each setting's name and value, except the origin.
    pub(super) fn list_without_origin(self, language: Language) -> Vec<(String, String)> {
        let listed = self.0.into_iter().filter(|(field, _)| *field != GenesisField::OriginPrefix);
        listed.map(|(field, value)| (field.word(language).to_owned(), value)).collect()
    }

    /// Returns the first setting for which `self` and `definition` both specify a value and the values differ.
    #[must_use]
    pub fn contradiction(&self, definition: &Self) -> Option<Contradiction> {
        self.0.iter().find_map(|(figure, stated)| {
            let defined = definition.0.get(figure).filter(|defined| *defined != stated)?;
            Some(Contradiction { figure: *figure, stated: stated.clone(), defined: defined.clone() })
        })
    }
}

/// A setting on which the definition disagrees with the genesis plan or draft.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Contradiction {
    /// The setting on which the definition and the genesis plan or draft disagree.
    pub figure: GenesisField,
    /// The setting's value in the genesis plan or draft.
    pub stated: String,
    /// The setting's value in the definition.
    pub defined: String,
}

impl Contradiction {
    /// Returns a sentence that describes how this setting differs between the genesis record and the definition.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        let Self { figure, stated, defined } = self;
        let figure = figure.word(language);
        say!(language, "{figure} is {stated} here and {defined} in the election's definition", figure, stated, defined)
    }
}
