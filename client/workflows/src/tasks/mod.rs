//! The workflows with the options that the office, the start page and the practice election use.

mod papers;
mod replacement;

pub use crate::prepare::election::import::DefinitionTables;
pub use replacement::Replacement;

use crate::holders::args::{HolderArgs, HolderRequestArgs, HoldersDraftArgs};
use crate::holders::keys::{create_holder, renew_request};
use crate::holders::shares::test_key;
use crate::prepare::ceremony::args::{
    CeremonyArgs, CeremonyCardArgs, CeremonyDraftArgs, CeremonyFilesArgs, CeremonySignArgs, CeremonyStep,
};
use crate::prepare::election::args::{
    BothRoundsArgs, CopyRevocationsArgs, DefinitionArgs, ElectionCommand, ElectionSubmitArgs, SecondRoundArgs,
    VerifySecondRoundArgs, parse_date,
};
use crate::prepare::key_args::{ClassName, KeyCommand, KeyNewArgs, KeyRequestArgs};
use crate::prepare::{ceremony, election, key};
use crate::record::day_args::{DayCommonArgs, DayRecord, StageName};
use crate::record::draft::day::draft_day_record;
use crate::record::draft::holders::draft_holders;
use crate::record::signing_args::NumberingArgs;
use crate::registry::args::{
    RegistryTagKeyArgs, RollCommand, RollImportArgs, RollSubmitArgs, TagKeyArgs, VoterTableArgs,
};
use crate::registry::{roll, tag_key};
use crate::support::args::{GenesisArgs, NodeArgs, PassphraseArgs, ScopeArgs, SourceArgs, SubmitAllArgs};
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::output::Output;
use crate::support::table_file::TableFile;
use crate::verify;
use crate::verify::args::{AuditArgs, BundleArgs, BundleSubjectArgs, DownloadArgs, VerifyArgs};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_keys::{Passphrase, Purpose};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_platform::disk::{Disk, OsDisk};

const WHOLE_ELECTION: ScopeArgs = ScopeArgs { constituency: None, station: None, unit: None };
/// Records go to the nodes of the source.
const SOURCE_NODES: NodeArgs = NodeArgs { nodes: Vec::new() };
const FINDINGS_LISTED: usize = 20;

/// The context of a page's workflows: the election, the user's passphrase, and where they report.
pub struct Tasks<'a> {
    /// The ledger's address or pinned name, and the election's id. `None` before the founding.
    ledger: Option<(String, ElectionId)>,
    passphrase: &'a str,
    disk: Arc<dyn Disk>,
    pub output: &'a Output,
}

/// The act that calls an election.
pub struct DecreeFile {
    pub path: PathBuf,
    pub number: String,
    pub date: String,
}

/// A table of voters, and the files that turn it into a roll.
pub struct RollImport<'a> {
    pub table: PathBuf,
    /// The table's label, and the user's choices.
    pub reading: TableFile,
    pub definition: PathBuf,
    /// The registry's half of the tag key, and the commission's. A missing one is created.
    pub tag_keys: [PathBuf; 2],
    /// The passphrase of the commission's half. Without it, both are unencrypted, which only a rehearsal allows.
    pub second_passphrase: Option<&'a str>,
    pub out: PathBuf,
}

fn ceremony_files(folder: &Path) -> CeremonyFilesArgs {
    CeremonyFilesArgs { draft: folder.to_owned(), cards: Vec::new(), election: None, parts: Vec::new() }
}

impl<'a> Tasks<'a> {
    pub fn new(ledger: Option<(String, ElectionId)>, passphrase: &'a str, output: &'a Output) -> Self {
        Self { ledger, passphrase, disk: Arc::new(OsDisk), output }
    }

    fn place(&self) -> Result<SourceArgs, Failure> {
        let (source, genesis) = self
            .ledger
            .clone()
            .ok_or_else(|| usage_error!("cli.not_founded", "the election has not been founded yet"))?;
        Ok(SourceArgs { source, pinned: GenesisArgs { genesis } })
    }

    fn passphrase(&self) -> PassphraseArgs {
        PassphraseArgs::from_typed(self.passphrase)
    }

    fn submission(&self, key: PathBuf, records: PathBuf) -> SubmitAllArgs {
        SubmitAllArgs { nodes: SOURCE_NODES, key, passphrase: self.passphrase(), records, sequence: None }
    }

    fn signers(&self, keys: Vec<PathBuf>) -> NumberingArgs {
        NumberingArgs {
            sequence: None,
            reserve_with: None,
            submit_with: keys,
            yes: true,
            passphrase: self.passphrase(),
        }
    }

    fn run_election(&self, command: &ElectionCommand) -> CliResult {
        election::run(command, &self.disk, self.output)
    }

    fn run_ceremony(&self, step: CeremonyStep) -> CliResult {
        ceremony::run(&CeremonyArgs { folder: PathBuf::new(), step: Some(step) }, &self.disk, self.output)
    }

    /// Imports the tables into the definition with this `main` file.
    pub fn import_lists(&self, main: &Path, tables: DefinitionTables) -> CliResult {
        election::import::import_lists(main.to_owned(), tables, &[], &self.disk, self.output)
    }

    pub fn show_definition(&self, definition: &Path) -> CliResult {
        self.run_election(&ElectionCommand::Show(DefinitionArgs { definition: definition.to_owned() }))
    }

    pub fn submit_definition(&self, definition: PathBuf, key: PathBuf, records: PathBuf) -> CliResult {
        let submit = self.submission(key, records);
        self.run_election(&ElectionCommand::Submit(ElectionSubmitArgs {
            place: self.place()?,
            parts: vec![definition],
            submit,
        }))
    }

    /// Writes the definition of this election's second round. Without `hours`, the stations keep theirs.
    pub fn define_second_round(
        &self,
        day: &str,
        hours: Option<(String, String)>,
        decree: Option<DecreeFile>,
        out: &Path,
    ) -> CliResult {
        let (opens, closes) = hours.unzip();
        self.run_election(&ElectionCommand::SecondRound(SecondRoundArgs {
            place: self.place()?,
            day: parse_date(day).map_err(library_error)?,
            opens,
            closes,
            decree_number: decree.as_ref().map(|decree| decree.number.clone()),
            decree_date: decree.as_ref().map(|decree| decree.date.clone()),
            decree: decree.map(|decree| decree.path),
            out: out.to_owned(),
        }))
    }

    pub fn verify_second_round(&self, definition: PathBuf) -> CliResult {
        self.run_election(&ElectionCommand::VerifySecondRound(VerifySecondRoundArgs {
            place: self.place()?,
            definition,
        }))
    }

    pub fn copy_revocations(&self, first_round: String, key: PathBuf, records: PathBuf) -> CliResult {
        let rounds = BothRoundsArgs { place: self.place()?, first_round };
        self.run_election(&ElectionCommand::CopyRevocations(CopyRevocationsArgs {
            rounds,
            submit: self.submission(key, records),
        }))
    }

    /// Writes an organisation's key card, which vouches for the card of its `node`.
    pub fn write_card(&self, name: &str, title: Title, keys: PathBuf, node: PathBuf, out: PathBuf) -> CliResult {
        self.run_ceremony(CeremonyStep::Card(CeremonyCardArgs {
            name: name.to_owned(),
            title_ky: title.ky,
            title_ru: title.ru,
            title_en: title.en,
            keys,
            passphrase: self.passphrase(),
            nodes: vec![node],
            out,
        }))
    }

    pub fn draft_genesis(&self, folder: &Path) -> Result<ElectionId, Failure> {
        let arguments = CeremonyDraftArgs { papers: ceremony_files(folder), plan: None, rules: None };
        Ok(ceremony::write_draft(&arguments, &self.disk, self.output)?.0)
    }

    pub fn review_genesis(&self, folder: &Path) -> Result<String, Failure> {
        ceremony::describe_draft(&ceremony_files(folder), &self.disk, self.output)
    }

    pub fn sign_genesis(&self, folder: &Path, id: ElectionId, keys: Vec<PathBuf>, out: Option<PathBuf>) -> CliResult {
        let papers = ceremony_files(folder);
        let id = Some(id);
        self.run_ceremony(CeremonyStep::Sign(CeremonySignArgs { papers, id, keys, passphrase: self.passphrase(), out }))
    }

    /// Writes `FOLDER.request` for a territorial commission's key, or else the registry's. A missing key is created.
    pub fn request_key(&self, folder: &Path, territory: Option<u32>) -> CliResult {
        let class = if territory.is_some() { ClassName::Territorial } else { ClassName::Registry };
        let key = folder.join(Purpose::Record.file());
        let pinned = self.place()?.pinned;
        let passphrase = self.passphrase();
        let about = WHOLE_ELECTION;
        let command = if key.is_file() {
            let out = folder.with_extension("request");
            KeyCommand::Request(KeyRequestArgs {
                key,
                passphrase,
                pinned,
                class,
                about,
                territory,
                from: None,
                until: None,
                out,
            })
        } else {
            KeyCommand::New(KeyNewArgs {
                out: vec![folder.to_owned()],
                clear: false,
                passphrase,
                class: Some(class),
                genesis: Some(pinned.genesis),
                about,
                territory,
                from: None,
                until: None,
            })
        };
        key::run(&command, &self.disk, self.output)
    }

    /// Writes `FOLDER.holder`. Missing keys are created.
    pub fn request_holder(&self, folder: &Path, organisation: &str, is_encrypted: bool) -> CliResult {
        let organisation = organisation.to_owned();
        let request = HolderRequestArgs { organisation, pinned: self.place()?.pinned, passphrase: self.passphrase() };
        match folder.join(Purpose::Record.file()).is_file() {
            true => renew_request(folder, &request, &self.disk, self.output),
            false => create_holder(folder, &request, !is_encrypted, &self.disk, self.output),
        }
    }

    /// Appoints holders of whom a majority can open a total. All signers' `keys` must be on this machine.
    pub fn appoint_holders(&self, requests: Vec<PathBuf>, keys: Vec<PathBuf>, out: PathBuf) -> CliResult {
        let numbering = self.signers(keys);
        let arguments =
            HoldersDraftArgs { place: self.place()?, requests, threshold: None, by: Vec::new(), numbering, out };
        draft_holders(&arguments, &self.disk, self.output)
    }

    pub fn test_holder(&self, folder: PathBuf) -> CliResult {
        let arguments = HolderArgs { place: self.place()?, folder, nodes: SOURCE_NODES, passphrase: self.passphrase() };
        test_key(&arguments, &self.disk, self.output)
    }

    pub fn import_roll(&self, import: RollImport<'_>) -> CliResult {
        let typed = import.second_passphrase.map(|second| vec![self.passphrase, second]).unwrap_or_default();
        for (out, typed) in import.tag_keys.iter().zip(&typed).filter(|(path, _)| !path.is_file()) {
            let key =
                RegistryTagKeyArgs { from: None, passphrase: PassphraseArgs::from_typed(typed), out: out.clone() };
            tag_key::create_tag_key(&key, &*self.disk, &Output::silent())?;
        }
        let [registry_key, commission_key] = import.tag_keys;
        let keys = TagKeyArgs {
            pinned: self.place()?.pinned,
            registry_key,
            commission_key,
            registry_passphrase_file: None,
            commission_passphrase_file: None,
            typed: typed.into_iter().map(Passphrase::new).collect(),
        };
        let arguments = RollImportArgs {
            table: import.table,
            input: VoterTableArgs::default(),
            keys,
            earlier: None,
            definition: Some(import.definition),
            new_keys: import.second_passphrase.is_none(),
            out: import.out,
        };
        roll::import_roll(&arguments, import.reading, &*self.disk, self.output)
    }

    /// Submits a roll. Asks first if a station would get an empty one.
    pub fn submit_roll(&self, roll: PathBuf, key: PathBuf, records: PathBuf) -> CliResult {
        let submit = self.submission(key, records);
        let arguments = RollSubmitArgs { roll, place: self.place()?, list_version: 1, yes: false, submit };
        roll::run(&RollCommand::Submit(arguments), &self.disk, self.output)
    }

    pub fn seal_voting(&self, key: PathBuf, out: PathBuf) -> CliResult {
        let arguments = DayCommonArgs {
            place: self.place()?,
            by: Vec::new(),
            numbering: self.signers(vec![key]),
            about: WHOLE_ELECTION,
            supersedes: None,
            roles: Vec::new(),
            out,
        };
        let seal = DayRecord::Seal { stage: StageName::Voting, yes: true };
        draft_day_record(&arguments, &seal, &self.disk, self.output)
    }

    pub fn download(&self, folder: PathBuf) -> CliResult {
        let SourceArgs { source, pinned } = self.place()?;
        verify::download::run(&DownloadArgs { source, folder, no_documents: false, pinned }, &self.disk, self.output)
    }

    /// Audits the copy of this election at `source`. `html` receives a report for printing.
    pub fn audit(&self, source: String, html: Option<PathBuf>) -> CliResult {
        let place = SourceArgs { source, ..self.place()? };
        let arguments =
            AuditArgs { place, findings: FINDINGS_LISTED, memory: None, past: false, no_documents: false, html };
        verify::audit::run(&arguments, &self.disk, self.output)
    }

    pub fn bundle_station(&self, station: u32, out: PathBuf) -> CliResult {
        let what = BundleSubjectArgs { station: Some(station.to_string()), constituency: None, record: Vec::new() };
        let arguments = BundleArgs { place: self.place()?, what, order: None, bodies: None, no_documents: false, out };
        verify::bundle::run(&arguments, &self.disk, self.output)
    }

    /// Verifies a file, and compares it with the ledger unless that has no address.
    pub fn verify_file(&self, file: PathBuf, html: PathBuf) -> CliResult {
        let SourceArgs { source, pinned } = self.place()?;
        let ledger = Some(source).filter(|source| !source.is_empty());
        let arguments =
            VerifyArgs { file, pinned, html: Some(html), genesis_file: None, history: None, ledger, document: None };
        verify::file::run(&arguments, &self.disk, self.output)
    }
}
