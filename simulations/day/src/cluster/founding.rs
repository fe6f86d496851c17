//! The founding ceremony: creates each organisation's keys and certificates, and the genesis record that they all sign.

use crate::blueprint::Blueprint;
use crate::error::RunResult;
use ed25519_dalek::SigningKey;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{GenesisDraft, GenesisPlan};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{DefinitionPart, Title};
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_node::provision::{self, GeneratedNode, GeneratedOrganisation};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::Entropy;

/// Each organisation's short name and its Kyrgyz, Russian and English titles. The first is the commission. A cluster of
/// N nodes uses the first N.
const ORGANISATIONS: [(&str, &str, &str, &str); 7] = [
    (
        "cec",
        "Борбордук шайлоо комиссиясы (машыгуу)",
        "Центральная избирательная комиссия (тренировка)",
        "Commission (rehearsal)",
    ),
    ("university", "Университет (машыгуу)", "Университет (тренировка)", "University (rehearsal)"),
    ("observers-1", "Байкоочулар 1 (машыгуу)", "Наблюдатели 1 (тренировка)", "Observers 1 (rehearsal)"),
    ("observers-2", "Байкоочулар 2 (машыгуу)", "Наблюдатели 2 (тренировка)", "Observers 2 (rehearsal)"),
    ("observers-3", "Байкоочулар 3 (машыгуу)", "Наблюдатели 3 (тренировка)", "Observers 3 (rehearsal)"),
    ("bar", "Адвокатура (машыгуу)", "Адвокатура (тренировка)", "Bar association (rehearsal)"),
    ("ombudsman", "Акыйкатчы (машыгуу)", "Омбудсмен (тренировка)", "Ombudsman (rehearsal)"),
];

/// The keys and records that the founding ceremony produces.
#[derive(Debug)]
pub struct FoundedElection {
    /// The root of trust that verifiers pin, derived from the genesis record.
    pub trust: Trust,
    /// The signed genesis record.
    pub genesis: Submission,
    /// The definition's parts, in order.
    pub parts: Vec<DefinitionPart>,
    /// The definition assembled from `parts`.
    pub definition: Definition,
    /// One node per organisation, with ids starting at 1.
    pub nodes: Vec<GeneratedNode>,
    /// The organisations, starting with the commission.
    pub organisations: Vec<GeneratedOrganisation>,
}

impl FoundedElection {
    /// Returns the commission's record key.
    #[must_use]
    pub fn commission(&self) -> Option<&SigningKey> {
        self.organisations.first().map(|organisation| &organisation.record)
    }
}

/// Founds an election with `nodes` organisations and writes their record keys below `folder`.
///
/// # Errors
/// Fails if a key cannot be written or the ledger would reject the genesis record.
pub fn found_election(
    blueprint: Blueprint,
    nodes: u32,
    folder: &Path,
    entropy: &Arc<dyn Entropy>,
) -> RunResult<FoundedElection> {
    let organisations = ORGANISATIONS
        .into_iter()
        .take(nodes as usize)
        .map(|(name, ky, ru, en)| (name.to_owned(), Title { ky: ky.to_owned(), ru: ru.to_owned(), en: en.to_owned() }));
    found_with_organisations(blueprint, organisations, folder, entropy)
}

/// Like [`found_election`], for the organisations with these names and titles. The first is the commission.
///
/// # Errors
/// Same as [`found_election`].
pub fn found_with_organisations(
    blueprint: Blueprint,
    names: impl IntoIterator<Item = (String, Title)>,
    folder: &Path,
    entropy: &Arc<dyn Entropy>,
) -> RunResult<FoundedElection> {
    let Blueprint { rules, parts, definition, genesis } = blueprint;
    let mut generated = Vec::new();
    let mut organisations = Vec::new();
    let mut listed = Vec::new();
    for (id, (name, title)) in (1..).zip(names) {
        let organisation = provision::generate_organisation(&**entropy, &name, title);
        organisation.write(&OsDisk, &folder.join("organisations").join(&name))?;
        let node = provision::generate_node(&**entropy, id, &format!("{name}/node-{id}"))?;
        listed.push(organisation.organisation(vec![node.public.clone()]));
        organisations.push(organisation);
        generated.push(node);
    }
    let plan = GenesisPlan { organisations: listed, ..genesis };
    let draft = GenesisDraft::under(rules, plan, &parts, &**entropy)?;
    let shares = organisations.iter().map(|organisation| draft.share(&organisation.record));
    let shares = shares.collect::<Result<Vec<_>, _>>()?;
    let genesis = draft.merge(&shares)?;
    let trust = Trust::from_submission(genesis.clone(), None)?;
    Ok(FoundedElection { trust, genesis, parts, definition, nodes: generated, organisations })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::definition;
    use crate::scale::Size;
    use crate::schedule::Schedule;
    use tamga_platform::entropy::SeededEntropy;

    #[test]
    fn genesis_record_is_marked_as_a_rehearsal_and_signed_by_all() {
        let folder = tempfile::tempdir().unwrap();
        let entropy: Arc<dyn Entropy> = Arc::new(SeededEntropy::new(1));
        let size = Size::at(0.01).unwrap();
        let schedule = Schedule::new(&size, 1_000, 500.0, 100);
        for (nodes, quorum) in [(3, 3), (5, 4), (7, 5)] {
            let folder = folder.path().join(nodes.to_string());
            let blueprint = Blueprint::parliament(&size, &schedule).unwrap();
            let founded = found_election(blueprint, nodes, &folder, &entropy).unwrap();
            assert_eq!(founded.nodes.len(), nodes as usize);
            let election = founded.trust.election();
            assert!(election.origin_prefix.starts_with("rehearsal.") && election.real.is_false());
            assert!(election.trust_policy.contains(&format!(" {quorum} ")), "{}", election.trust_policy);
            assert_eq!(election.decree.sha256, definition::decree().sha256);
            assert_eq!(election.official_hours.len(), 7);
        }
    }
}
