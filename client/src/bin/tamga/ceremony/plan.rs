//! What a ceremony is held about: the election's definition, and a plan for what no definition has. Where both say something, it is
//! the same, or nobody signs.

use super::NAME;
use crate::args::{ElectionPlace, Papers};
use crate::election::read_plan;
use crate::failure::{Failure, failed, said, said_in, unfit};
use crate::governance::read;
use crate::output::Output;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::ceremony::{CeremonyError, Review, review, review_against};
use tamga_client::author::{GenesisDraft, GenesisPlan};
use tamga_client::election::{ElectionPlan, Figure, Stated};
use tamga_keys::OrganisationCard;
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Body as _, Decree, DefinitionPart, OfficialHour, Title};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_platform::calendar::iso_utc;
use tamga_platform::disk::Disk;

/// Longest plan.
const PLAN_BYTES_MAX: u64 = 256 * 1024;
/// Longest decree.
const DECREE_BYTES_MAX: u64 = 64 << 20;
/// Lies beside the parts that `tamga election parts` writes.
const STATED_FILE: &str = "definition.json";

/// What else the definition says of which these are the parts, so that an organisation that has the parts alone can compare it, too.
#[derive(Serialize, Deserialize)]
pub(crate) struct Beside {
    parts: Vec<Digest>,
    stated: Stated,
}

impl Beside {
    /// Its name and its text.
    pub(crate) fn of(plan: &ElectionPlan) -> Result<(&'static str, String), Failure> {
        let stated = Stated::by_plan(&plan.file().genesis_plan(Vec::new()));
        let text = serde_json::to_string_pretty(&Self { parts: digests(plan.parts()), stated }).map_err(failed)?;
        Ok((STATED_FILE, text + "\n"))
    }

    /// What the election is called whose part this file is, if that lies beside it.
    pub(crate) fn title(disk: &dyn Disk, part: &Path) -> Option<String> {
        let bytes = disk.read(&part.with_file_name(STATED_FILE), super::FILE_BYTES_MAX).ok()?;
        let beside: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
        beside["stated"]["title"].as_str().map(str::to_owned)
    }
}

fn digests(parts: &[DefinitionPart]) -> Vec<Digest> {
    parts.iter().map(|part| part_digest(&part.to_bytes())).collect()
}

/// Cards, parts and definition as their holder has them.
pub(super) struct Held {
    pub(super) cards: Vec<OrganisationCard>,
    pub(super) parts: Vec<DefinitionPart>,
    /// What the definition says besides its parts; none where only the parts are at hand.
    stated: Option<Stated>,
    /// The plan made from the definition; none where only the parts are at hand.
    plan: Option<GenesisPlan>,
}

impl Held {
    pub(super) fn read(disk: &Arc<dyn Disk>, papers: &Papers, output: &Output) -> Result<Self, Failure> {
        let card = |path: &PathBuf| super::json(disk, path, "an organisation's card");
        let cards = papers.cards.iter().map(card).collect::<Result<_, _>>()?;
        let parts = papers.parts.iter().map(|path| part(disk, path)).collect::<Result<Vec<_>, _>>()?;
        let Some(definition) = &papers.election else {
            let stated = stated_beside(disk, &papers.parts, &parts)?;
            return Ok(Self { cards, parts, stated, plan: None });
        };
        let election = read_plan(NAME, &ElectionPlace { definition: definition.clone() }, &**disk, output)?;
        if !parts.is_empty() && digests(&parts) != digests(election.parts()) {
            let path = definition.display();
            return Err(said!("the files of --part are not the parts of {path}: name one of both", path));
        }
        let plan = election.file().genesis_plan(Vec::new());
        let (parts, stated) = (election.parts().to_vec(), Some(Stated::by_plan(&plan)));
        Ok(Self { cards, parts, stated, plan: Some(plan) })
    }

    /// What a draft says, if it follows from all of this.
    pub(super) fn review(&self, draft: &GenesisDraft) -> Result<Review, CeremonyError> {
        match &self.stated {
            Some(stated) => review_against(stated, draft, &self.cards, &self.parts),
            None => review(draft, &self.cards, &self.parts),
        }
    }

    /// What the genesis record is drafted from: the definition, with the plan for what it does not say; or an old plan alone.
    pub(super) fn plan(&self, disk: &Arc<dyn Disk>, path: Option<&Path>) -> Result<GenesisPlan, Failure> {
        let Some(path) = path else {
            return self.plan.clone().ok_or_else(|| failed("a plan or a definition is needed"));
        };
        let text = crate::governance::read_text(&**disk, path, PLAN_BYTES_MAX)?;
        let file: PlanFile = toml::from_str(&text).map_err(|error| unfit(path, error))?;
        let decree = file.decree.as_ref().map(|decree| decree.read(disk, path)).transpose()?;
        if let Some(stated) = &self.stated
            && let Some(contradiction) = file.stated(decree.as_ref()).contradiction(stated)
        {
            let path = path.display();
            return Err(said_in(|language| format!("{path}: {}", contradiction.in_words(language))));
        }
        match &self.plan {
            Some(plan) => Ok(GenesisPlan {
                quorum: file.quorum,
                cluster_epoch: file.cluster_epoch.unwrap_or(plan.cluster_epoch),
                ..plan.clone()
            }),
            None => file.whole(decree).map_err(|missing| {
                let path = path.display();
                said!(
                    "{path}: {missing} is missing; name the definition (--election), and no plan is needed",
                    path,
                    missing
                )
            }),
        }
    }
}

fn part(disk: &Arc<dyn Disk>, path: &Path) -> Result<DefinitionPart, Failure> {
    let bytes = read(disk, path, RECORD_BYTES_MAX as u64)?;
    DefinitionPart::from_bytes(&bytes).map_err(|_| {
        let path = path.display();
        said!("{path} is no definition part", path)
    })
}

/// What lies beside the first part, if it is of these parts.
fn stated_beside(disk: &Arc<dyn Disk>, paths: &[PathBuf], parts: &[DefinitionPart]) -> Result<Option<Stated>, Failure> {
    let folder = paths.first().and_then(|path| path.parent());
    let Some(path) = folder.map(|folder| folder.join(STATED_FILE)).filter(|path| path.is_file()) else {
        return Ok(None);
    };
    let beside: Beside = super::json(disk, &path, "what `tamga election parts` writes beside the parts")?;
    Ok((beside.parts == digests(parts)).then_some(beside.stated))
}

/// What the commission decides, as a file (TOML). Organisations come from the cards; everything but `quorum` and `cluster_epoch`
/// stands in the definition, and is needed here only where that is not at hand.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PlanFile {
    real: Option<bool>,
    title: Option<Title>,
    origin_prefix: Option<String>,
    decree: Option<DecreeFile>,
    /// How many organisations publish together; the fewest that are safe if not stated.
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
    /// Its text as published, relative to the plan.
    file: PathBuf,
}

impl DecreeFile {
    fn read(&self, disk: &Arc<dyn Disk>, plan: &Path) -> Result<Decree, Failure> {
        let path = plan.parent().unwrap_or_else(|| Path::new(".")).join(&self.file);
        let text = read(disk, &path, DECREE_BYTES_MAX)?;
        if text.trim_ascii().is_empty() {
            let path = path.display();
            return Err(said!("{path} is empty: everybody would sign the digest of nothing", path));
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

    /// The plan, if everything is in it; else the first thing that is not.
    fn whole(&self, decree: Option<Decree>) -> Result<GenesisPlan, &'static str> {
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

    /// What is stated here, to be compared with the definition.
    fn stated(&self, decree: Option<&Decree>) -> Stated {
        Stated::of(|figure| match figure {
            Figure::Real => self.real.map(|real| real.to_string()),
            Figure::Title => self.title.as_ref().map(Stated::title),
            Figure::OriginPrefix => self.origin_prefix.clone(),
            Figure::DecreeNumber => decree.map(|decree| decree.number.clone()),
            Figure::DecreeDate => decree.map(|decree| decree.date.clone()),
            Figure::DecreeText => decree.map(|decree| decree.sha256.to_string()),
            Figure::Embargo => self.embargo_ms.map(iso_utc),
            Figure::OfficialHours => self.hours().map(|hours| Stated::hours(&hours)),
            Figure::CheckpointInterval => self.checkpoint_interval_ms.map(|value| value.to_string()),
            Figure::CellPapersMin => self.cell_papers_min.map(|value| value.to_string()),
            Figure::AttestationValidity => self.attestation_validity_ms.map(|value| value.to_string()),
            Figure::MemberQuorum => self.member_quorum.map(|value| value.to_string()),
            Figure::OfflineIdentificationsMax => self.offline_identifications_max.map(|value| value.to_string()),
            Figure::Retention => self.retention_months.map(|value| value.to_string()),
        })
    }
}
