//! The inputs of a ceremony: the election's definition, and a plan for the settings that a definition lacks. A setting
//! that appears in both must agree, or the ceremony fails.

use super::{FILE_BYTES_MAX, NAME, read_ceremony_json};
use crate::prepare::ceremony::options::CeremonyFilesOptions;
use crate::support::definition::read_plan;
use crate::support::error::{Failure, invalid_file, library_error, localized_error, usage_error};
use crate::support::files::{read_file, read_text};
use crate::support::session::Session;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::ceremony::{CeremonyError, Review, review, review_against};
use tamga_author::author::{GenesisDraft, GenesisPlan};
use tamga_author::election::{ElectionPlan, GenesisField, GenesisValues};
use tamga_keys::OrganisationCard;
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Body as _, Decree, DefinitionPart, OfficialHour, Title};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_platform::calendar::iso_utc;
use tamga_platform::disk::Disk;

/// The maximum size of the TOML file with the commission's settings for the genesis record.
const PLAN_BYTES_MAX: u64 = 256 * 1024;
/// The maximum size of a decree file.
const DECREE_BYTES_MAX: u64 = 64 << 20;
/// The name of the settings file that `tamga election parts` writes next to the encoded definition parts.
const SETTINGS_FILE: &str = "definition.json";

/// A file with the settings that go into the genesis record but not into the definition records. It lets an
/// organisation check the whole genesis draft without having the definition's source files.
#[derive(Serialize, Deserialize)]
pub(crate) struct SettingsFile {
    parts: Vec<Digest>,
    stated: GenesisValues,
}

impl SettingsFile {
    /// Serialises the plan's genesis settings as JSON. Returns the name of the settings file and its contents.
    pub(crate) fn render(plan: &ElectionPlan) -> Result<(&'static str, String), Failure> {
        let stated = GenesisValues::by_plan(&plan.file().genesis_plan(Vec::new()));
        let text = serde_json::to_string_pretty(&Self { parts: part_digests(plan.parts()), stated })
            .map_err(|error| library_error(error.to_string()))?;
        Ok((SETTINGS_FILE, text + "\n"))
    }

    /// Reads the election's title from the `definition.json` file in the same folder as `part`. Returns `None` if that
    /// file is missing or unreadable.
    pub(crate) fn title(disk: &dyn Disk, part: &Path) -> Option<String> {
        let bytes = disk.read(&part.with_file_name(SETTINGS_FILE), FILE_BYTES_MAX).ok()?;
        let settings: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
        settings["stated"]["title"].as_str().map(str::to_owned)
    }
}

fn part_digests(parts: &[DefinitionPart]) -> Vec<Digest> {
    parts.iter().map(|part| part_digest(&part.to_bytes())).collect()
}

/// The files that one participant brings to the genesis ceremony: the organisations' cards, the election's definition
/// and the encoded definition parts.
pub(super) struct CeremonyInputs {
    pub(super) cards: Vec<OrganisationCard>,
    pub(super) parts: Vec<DefinitionPart>,
    /// The genesis settings from the election's definition, or `None` if only the definition's encoded parts are
    /// available.
    stated: Option<GenesisValues>,
    /// The plan for the genesis record, derived from the definition. It is `None` if only the definition's encoded
    /// parts are available.
    plan: Option<GenesisPlan>,
}

impl CeremonyInputs {
    pub(super) fn read(files: &CeremonyFilesOptions, session: &Session) -> Result<Self, Failure> {
        let card = |path: &PathBuf| read_ceremony_json(session.disk(), path, "an organisation's card");
        let cards = files.cards.iter().map(card).collect::<Result<_, _>>()?;
        let parts =
            files.parts.iter().map(|path| read_definition_part(session.disk(), path)).collect::<Result<Vec<_>, _>>()?;
        let Some(definition) = &files.election else {
            let stated = read_settings_file(session.disk(), &files.parts, &parts)?;
            return Ok(Self { cards, parts, stated, plan: None });
        };
        let election = read_plan(NAME, definition, session)?;
        if !parts.is_empty() && part_digests(&parts) != part_digests(election.parts()) {
            let path = definition.display();
            return Err(usage_error!(
                "cli.parts_mismatch",
                "the --part files are not the parts of {path}: give only one or the other",
                path
            ));
        }
        let plan = election.file().genesis_plan(Vec::new());
        let parts = election.parts().to_vec();
        let stated = Some(GenesisValues::by_plan(&plan));
        Ok(Self { cards, parts, stated, plan: Some(plan) })
    }

    /// Checks a genesis draft against the key cards and the definition, and returns a summary of the draft.
    pub(super) fn review(&self, draft: &GenesisDraft) -> Result<Review, CeremonyError> {
        match &self.stated {
            Some(stated) => review_against(stated, draft, &self.cards, &self.parts),
            None => review(draft, &self.cards, &self.parts),
        }
    }

    /// Builds the genesis plan from the definition and the plan file at `path`. If the definition is not available, the
    /// plan file must contain every setting, as it did in the older format.
    pub(super) fn plan(&self, disk: &Arc<dyn Disk>, path: Option<&Path>) -> Result<GenesisPlan, Failure> {
        let Some(path) = path else {
            return self.plan.clone().ok_or_else(|| library_error("a plan or a definition is needed"));
        };
        let text = read_text(&**disk, path, PLAN_BYTES_MAX)?;
        let file: PlanFile = toml::from_str(&text).map_err(|error| invalid_file(path, error.to_string()))?;
        let decree = file.decree.as_ref().map(|decree| decree.read(disk, path)).transpose()?;
        if let Some(stated) = &self.stated
            && let Some(contradiction) = file.stated(decree.as_ref()).contradiction(stated)
        {
            let path = path.display();
            return Err(localized_error("cli.plan_contradicts_definition", |language| {
                format!("{path}: {}", contradiction.in_words(language))
            }));
        }
        match &self.plan {
            Some(plan) => Ok(GenesisPlan {
                quorum: file.quorum,
                cluster_epoch: file.cluster_epoch.unwrap_or(plan.cluster_epoch),
                ..plan.clone()
            }),
            None => file.complete_plan(decree).map_err(|missing| {
                let path = path.display();
                usage_error!(
                    "cli.plan_incomplete",
                    "{path}: {missing} is missing; if you pass the definition (--election), no plan is needed",
                    path,
                    missing
                )
            }),
        }
    }
}

fn read_definition_part(disk: &Arc<dyn Disk>, path: &Path) -> Result<DefinitionPart, Failure> {
    let bytes = read_file(disk, path, RECORD_BYTES_MAX as u64)?;
    DefinitionPart::from_unsigned(&bytes).map_err(|_| {
        let path = path.display();
        usage_error!("cli.not_a_definition_part", "{path} is not a definition part", path)
    })
}

/// Reads `definition.json` from the folder of the first definition part, if it exists and belongs to these parts.
fn read_settings_file(
    disk: &Arc<dyn Disk>,
    paths: &[PathBuf],
    parts: &[DefinitionPart],
) -> Result<Option<GenesisValues>, Failure> {
    let folder = paths.first().and_then(|path| path.parent());
    let Some(path) = folder.map(|folder| folder.join(SETTINGS_FILE)).filter(|path| path.is_file()) else {
        return Ok(None);
    };
    let settings: SettingsFile =
        read_ceremony_json(disk, &path, "what `tamga election parts` writes beside the parts")?;
    Ok((settings.parts == part_digests(parts)).then_some(settings.stated))
}

/// The TOML file with the commission's settings for the genesis record. It does not list the organisations, which are
/// read from their cards.
///
/// All settings except `quorum` and `cluster_epoch` also appear in the definition. They are required here only if the
/// definition is not available.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PlanFile {
    real: Option<bool>,
    title: Option<Title>,
    origin_prefix: Option<String>,
    decree: Option<DecreeFile>,
    /// How many organisations must cosign a checkpoint. Defaults to the smallest number for which any two quorums
    /// intersect.
    quorum: Option<usize>,
    cluster_epoch: Option<u32>,
    embargo_ms: Option<u64>,
    official_hours: Option<Vec<HourFile>>,
    checkpoint_interval_ms: Option<u64>,
    cell_papers_min: Option<u32>,
    attestation_validity_ms: Option<u64>,
    member_quorum: Option<u32>,
    offline_identifications_max: Option<u32>,
    retention_months: Option<u32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DecreeFile {
    number: String,
    date: String,
    /// The path of the decree's published text, relative to the plan file.
    file: PathBuf,
}

impl DecreeFile {
    fn read(&self, disk: &Arc<dyn Disk>, plan: &Path) -> Result<Decree, Failure> {
        let path = plan.parent().unwrap_or_else(|| Path::new(".")).join(&self.file);
        let text = read_file(disk, &path, DECREE_BYTES_MAX)?;
        if text.trim_ascii().is_empty() {
            let path = path.display();
            return Err(usage_error!(
                "cli.empty_decree",
                "{path} is empty: everyone would sign the digest of an empty file",
                path
            ));
        }
        Ok(Decree {
            number: self.number.clone(),
            date: self.date.clone(),
            blake3: Digest(*blake3::hash(&text).as_bytes()),
            sha256: Digest(Sha256::digest(&text).into()),
        })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct HourFile {
    label: String,
    at_ms: u64,
}

impl PlanFile {
    fn hours(&self) -> Option<Vec<OfficialHour>> {
        let hour = |hour: &HourFile| OfficialHour { label: hour.label.clone(), at_ms: hour.at_ms };
        self.official_hours.as_ref().map(|hours| hours.iter().map(hour).collect())
    }

    /// Returns the complete plan for the genesis record, or the name of the first missing setting.
    fn complete_plan(&self, decree: Option<Decree>) -> Result<GenesisPlan, &'static str> {
        Ok(GenesisPlan {
            real: self.real.ok_or("real")?,
            title: self.title.clone().ok_or("title")?,
            origin_prefix: self.origin_prefix.clone().ok_or("origin_prefix")?,
            decree: decree.ok_or("decree")?,
            organisations: Vec::new(),
            quorum: self.quorum,
            cluster_epoch: self.cluster_epoch.unwrap_or(1),
            embargo_ms: self.embargo_ms.ok_or("embargo_ms")?,
            official_hours: self.hours().ok_or("official_hours")?,
            checkpoint_interval_ms: self.checkpoint_interval_ms.ok_or("checkpoint_interval_ms")?,
            cell_papers_min: self.cell_papers_min.ok_or("cell_papers_min")?,
            attestation_validity_ms: self.attestation_validity_ms.ok_or("attestation_validity_ms")?,
            member_quorum: self.member_quorum.ok_or("member_quorum")?,
            offline_identifications_max: self.offline_identifications_max.ok_or("offline_identifications_max")?,
            retention_months: self.retention_months.ok_or("retention_months")?,
        })
    }

    /// Returns the genesis settings that this plan file specifies, for comparison with the definition.
    fn stated(&self, decree: Option<&Decree>) -> GenesisValues {
        GenesisValues::from_fn(|figure| match figure {
            GenesisField::Real => self.real.map(|real| real.to_string()),
            GenesisField::Title => self.title.as_ref().map(GenesisValues::title),
            GenesisField::OriginPrefix => self.origin_prefix.clone(),
            GenesisField::DecreeNumber => decree.map(|decree| decree.number.clone()),
            GenesisField::DecreeDate => decree.map(|decree| decree.date.clone()),
            GenesisField::DecreeText => decree.map(|decree| decree.sha256.to_string()),
            GenesisField::Embargo => self.embargo_ms.map(iso_utc),
            GenesisField::OfficialHours => self.hours().map(|hours| GenesisValues::hours(&hours)),
            GenesisField::CheckpointInterval => self.checkpoint_interval_ms.map(|value| value.to_string()),
            GenesisField::CellPapersMin => self.cell_papers_min.map(|value| value.to_string()),
            GenesisField::AttestationValidity => self.attestation_validity_ms.map(|value| value.to_string()),
            GenesisField::MemberQuorum => self.member_quorum.map(|value| value.to_string()),
            GenesisField::OfflineIdentificationsMax => self.offline_identifications_max.map(|value| value.to_string()),
            GenesisField::Retention => self.retention_months.map(|value| value.to_string()),
        })
    }
}
