//! Founds a rehearsal in the folder that `tamga-node init --rehearsal` has set up, with the ceremony's own checks.
//!
//! The genesis record is written last and atomically, and every step can be repeated.

use crate::filing::FilingSession;
use crate::{Progress, WorkflowError};
use serde::Deserialize;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::RecordBuilder;
use tamga_author::author::ceremony::assemble_under;
use tamga_author::election::{ElectionPlan, GenesisValues};
use tamga_keys::{Key, KeyFile, OrganisationCard, Passphrases, Purpose};
use tamga_ledger::definition::part_digest;
use tamga_ledger::kinds::{Body as _, Kind};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

/// The organisations' folders, in the order of their nodes' ids. The first is the commission's.
pub const ORGANISATIONS: [&str; 4] = ["cec", "university", "observers", "lawyers"];
const FILE_BYTES_MAX: u64 = 1 << 20;

/// The folder of a rehearsal's nodes and unencrypted keys.
#[derive(Debug, Clone, Copy)]
pub struct RehearsalFolder<'a> {
    pub disk: &'a dyn Disk,
    pub path: &'a Path,
}

#[derive(Deserialize)]
struct NodeFile {
    listen: NodeListeners,
}

#[derive(Deserialize)]
struct NodeListeners {
    public: SocketAddr,
}

/// Fails unless `plan` is the rehearsal of a ledger of protocols. One person must never hold a real election's keys.
pub fn check_plan(plan: &ElectionPlan) -> Result<(), WorkflowError> {
    match (plan.file().rehearsal, plan.definition().is_protocols_only()) {
        (false, _) => Err(WorkflowError::NotRehearsal),
        (_, false) => Err(WorkflowError::NotProtocolsOnly),
        _ => Ok(()),
    }
}

impl RehearsalFolder<'_> {
    /// Lists the rehearsal's organisations. One that was set up without `--fourth` has only three.
    pub fn list_organisations(&self) -> &'static [&'static str] {
        let [.., fourth] = ORGANISATIONS;
        let card = self.disk.read(&self.path.join(format!("founding/{fourth}.card.json")), FILE_BYTES_MAX);
        if card.is_err_and(|error| error.kind() == ErrorKind::NotFound) { &ORGANISATIONS[..3] } else { &ORGANISATIONS }
    }

    /// Founds the election, unless the folder has it already.
    pub fn found_election(&self, plan: &ElectionPlan, entropy: &dyn Entropy) -> Result<Trust, WorkflowError> {
        check_plan(plan)?;
        let path = self.path.join("founding/genesis.cbor");
        let genesis = match self.disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => Submission::from_bytes(&bytes).map_err(|error| WorkflowError::from_file(&path, error))?,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let genesis = self.sign_genesis(plan, entropy)?;
                self.disk
                    .replace(&path, &genesis.to_bytes())
                    .map_err(|error| WorkflowError::from_file(&path, error))?;
                genesis
            }
            Err(error) => return Err(WorkflowError::from_file(&path, error)),
        };
        let trust = Trust::from_submission(genesis, None).map_err(|error| WorkflowError::from_file(&path, error))?;
        let digests = plan.parts().iter().map(|part| part_digest(&part.to_bytes()));
        let settings = GenesisValues::by_plan(&plan.file().genesis_plan(Vec::new()));
        if digests.ne(trust.election().parts.iter().copied())
            || settings != GenesisValues::by_election(trust.election())
        {
            return Err(WorkflowError::DefinitionChanged { folder: self.path.to_owned() });
        }
        Ok(trust)
    }

    fn sign_genesis(&self, plan: &ElectionPlan, entropy: &dyn Entropy) -> Result<Submission, WorkflowError> {
        let mut cards: Vec<OrganisationCard> = Vec::new();
        for name in self.list_organisations() {
            cards.push(self.parse(&format!("founding/{name}.card.json"), |bytes| serde_json::from_slice(bytes))?);
        }
        let draft =
            assemble_under(plan.rules_version(), plan.file().genesis_plan(Vec::new()), &cards, plan.parts(), entropy);
        let draft = draft.map_err(WorkflowError::from_other)?;
        let mut shares = Vec::new();
        for name in self.list_organisations() {
            shares.push(draft.share_with(self.read_key(name)?.signer())?);
        }
        Ok(draft.merge(&shares)?)
    }

    fn parse<T, E: ToString>(&self, name: &str, parse: impl Fn(&[u8]) -> Result<T, E>) -> Result<T, WorkflowError> {
        let path = self.path.join(name);
        let bytes = self.disk.read(&path, FILE_BYTES_MAX).map_err(|error| WorkflowError::from_file(&path, error))?;
        parse(&bytes).map_err(|error| WorkflowError::from_file(&path, error.to_string()))
    }

    /// Reads an organisation's record key.
    pub fn read_key(&self, organisation: &str) -> Result<Key, WorkflowError> {
        let file = KeyFile::read(self.disk, &self.path.join(organisation).join("organisation"), Purpose::Record);
        file.and_then(|file| file.unlock(&Passphrases::nowhere())).map_err(WorkflowError::from_other)
    }

    /// Returns the address at which an organisation's node serves the site.
    pub fn read_address(&self, organisation: &str) -> Result<SocketAddr, WorkflowError> {
        Ok(self.parse(&format!("{organisation}/node.toml"), |bytes| toml::from_slice::<NodeFile>(bytes))?.listen.public)
    }
}

/// Submits the definition's parts that the ledger does not have yet.
pub fn submit_definition(
    filing: &mut FilingSession<'_>,
    plan: &ElectionPlan,
    commission: &dyn Signer,
    progress: Progress<'_>,
) -> Result<(), WorkflowError> {
    let builder = RecordBuilder::new(filing.state().election_id(), Arc::clone(&filing.access.entropy));
    let [accepted, flagged, _] =
        filing.state().counts().by_kind.get(&Kind::DefinitionPart).copied().unwrap_or_default();
    let missing = plan.parts().iter().skip((accepted + flagged) as usize);
    let drafts = missing.map(|part| builder.draft(Scope::Election, &[commission.public_key()], part));
    let stages = drafts.map(|draft| draft.map(|draft| vec![draft])).collect::<Result<_, _>>()?;
    let outcomes = filing.file_in_stages(stages, commission, progress)?;
    outcomes.into_iter().collect::<Result<(), _>>().map_err(WorkflowError::from_other)
}
