//! The workflows with the options that the office, the start page and the practice election use.

mod papers;
mod replacement;
mod succession;

pub use crate::prepare::election::import::DefinitionTables;
pub use replacement::Replacement;

use crate::holders::keys::{create_holder, renew_request};
use crate::holders::options::{HolderOptions, HolderRequestOptions, HoldersDraftOptions};
use crate::holders::shares::test_key;
use crate::prepare::ceremony::options::{
    CeremonyCardOptions, CeremonyDraftOptions, CeremonyFilesOptions, CeremonyOptions, CeremonySignOptions, CeremonyStep,
};
use crate::prepare::election::options::parse_date;
use crate::prepare::election::options::{
    BothRoundsOptions, CopyRevocationsOptions, DefinitionOptions, ElectionRequest, ElectionSubmitOptions,
    SecondRoundOptions,
};
use crate::prepare::key_options::{KeyNewOptions, KeyRequest, KeyRequestOptions};
use crate::prepare::{ceremony, election, key};
use crate::record::day_options::{DayCommonOptions, DayRecord};
use crate::record::draft::day::draft_day_record;
use crate::record::draft::holders::draft_holders;
use crate::record::signing_options::NumberingOptions;
use crate::registry::options::{
    RegistryTagKeyOptions, RollImportOptions, RollRequest, RollSubmitOptions, TagKeyOptions, VoterTableOptions,
};
use crate::registry::{roll, tag_key};
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::ledger::require_definition;
use crate::support::options::{
    GenesisOptions, NodeOptions, PassphraseOptions, ScopeOptions, SourceOptions, StationCodeOptions, SubmitAllOptions,
};
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::table_file::TableFile;
use crate::verify;
use crate::verify::options::{AuditOptions, BundleOptions, BundleSubjectOptions, DownloadOptions, VerifyOptions};
use std::path::{Path, PathBuf};
use tamga_keys::{Passphrase, Purpose};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_ledger::kinds::{HolderClass, Stage};
use tamga_verify::verify::VerifiedSource;

const WHOLE_ELECTION: ScopeOptions = ScopeOptions { constituency: None, station: None, unit: None };
/// Records go to the nodes of the source.
const SOURCE_NODES: NodeOptions = NodeOptions { nodes: Vec::new() };
const FINDINGS_LISTED: usize = 20;

/// The context of a page's workflows: the election, the user's passphrase, and where they report.
pub struct Tasks<'a> {
    /// The ledger's address or pinned name, and the election's id. `None` before the founding.
    ledger: Option<(String, ElectionId)>,
    passphrase: &'a str,
    pub session: &'a Session,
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

fn ceremony_files(folder: &Path) -> CeremonyFilesOptions {
    CeremonyFilesOptions { draft: folder.to_owned(), cards: Vec::new(), election: None, parts: Vec::new() }
}

impl<'a> Tasks<'a> {
    pub fn new(ledger: Option<(String, ElectionId)>, passphrase: &'a str, session: &'a Session) -> Self {
        Self { ledger, passphrase, session }
    }

    fn place(&self) -> Result<SourceOptions, Failure> {
        let (source, genesis) = self
            .ledger
            .clone()
            .ok_or_else(|| usage_error!("cli.not_founded", "the election has not been founded yet"))?;
        Ok(SourceOptions { source, pinned: GenesisOptions { genesis } })
    }

    fn passphrase(&self) -> PassphraseOptions {
        PassphraseOptions::from_typed(self.passphrase)
    }

    fn submission(&self, key: PathBuf, records: PathBuf) -> SubmitAllOptions {
        SubmitAllOptions { nodes: SOURCE_NODES, key, passphrase: self.passphrase(), records, sequence: None }
    }

    fn signers(&self, keys: Vec<PathBuf>) -> NumberingOptions {
        NumberingOptions {
            sequence: None,
            reserve_with: None,
            submit_with: keys,
            yes: true,
            passphrase: self.passphrase(),
        }
    }

    fn run_election(&self, command: &ElectionRequest) -> CliResult {
        election::run(command, self.session)
    }

    fn run_ceremony(&self, step: CeremonyStep) -> CliResult {
        ceremony::run(&CeremonyOptions { folder: PathBuf::new(), step: Some(step) }, self.session)
    }

    /// Imports the tables into the definition with this `main` file.
    pub fn import_lists(&self, main: &Path, tables: DefinitionTables) -> CliResult {
        election::import::import_lists(main.to_owned(), tables, &[], self.session)
    }

    pub fn show_definition(&self, definition: &Path) -> CliResult {
        self.run_election(&ElectionRequest::Show(DefinitionOptions { definition: definition.to_owned() }))
    }

    pub fn submit_definition(&self, definition: PathBuf, key: PathBuf, records: PathBuf) -> CliResult {
        let submit = self.submission(key, records);
        self.run_election(&ElectionRequest::Submit(ElectionSubmitOptions {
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
        self.run_election(&ElectionRequest::SecondRound(SecondRoundOptions {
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

    pub fn copy_revocations(&self, first_round: String, key: PathBuf, records: PathBuf) -> CliResult {
        let rounds = BothRoundsOptions { place: self.place()?, first_round };
        self.run_election(&ElectionRequest::CopyRevocations(CopyRevocationsOptions {
            rounds,
            submit: self.submission(key, records),
        }))
    }

    /// Writes an organisation's key card, which vouches for the card of its `node`.
    pub fn write_card(&self, name: &str, title: Title, keys: PathBuf, node: PathBuf, out: PathBuf) -> CliResult {
        self.run_ceremony(CeremonyStep::Card(CeremonyCardOptions {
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
        let arguments = CeremonyDraftOptions { papers: ceremony_files(folder), plan: None, rules: None };
        Ok(ceremony::write_draft(&arguments, self.session)?.0)
    }

    pub fn review_genesis(&self, folder: &Path) -> Result<String, Failure> {
        ceremony::describe_draft(&ceremony_files(folder), self.session)
    }

    pub fn sign_genesis(&self, folder: &Path, id: ElectionId, keys: Vec<PathBuf>, out: Option<PathBuf>) -> CliResult {
        let papers = ceremony_files(folder);
        let id = Some(id);
        self.run_ceremony(CeremonyStep::Sign(CeremonySignOptions {
            papers,
            id,
            keys,
            passphrase: self.passphrase(),
            out,
        }))
    }

    /// Writes `FOLDER.request` for a territorial commission's key, or else the registry's. A missing key is created.
    pub fn request_key(&self, folder: &Path, territory: Option<u32>) -> CliResult {
        let class = if territory.is_some() { HolderClass::Territorial } else { HolderClass::Registry };
        let key = folder.join(Purpose::Record.file());
        let pinned = self.place()?.pinned;
        let passphrase = self.passphrase();
        let about = WHOLE_ELECTION;
        let command = if key.is_file() {
            let out = folder.with_extension("request");
            KeyRequest::Request(KeyRequestOptions {
                key,
                passphrase,
                pinned,
                class,
                about,
                codes: StationCodeOptions::default(),
                territory,
                from: None,
                until: None,
                out,
            })
        } else {
            KeyRequest::New(KeyNewOptions {
                out: vec![folder.to_owned()],
                clear: false,
                passphrase,
                class: Some(class),
                genesis: Some(pinned.genesis),
                about,
                codes: StationCodeOptions::default(),
                territory,
                from: None,
                until: None,
            })
        };
        key::run(&command, self.session)
    }

    /// Writes `FOLDER.holder`. Missing keys are created.
    pub fn request_holder(&self, folder: &Path, organisation: &str, is_encrypted: bool) -> CliResult {
        let organisation = organisation.to_owned();
        let request =
            HolderRequestOptions { organisation, pinned: self.place()?.pinned, passphrase: self.passphrase() };
        match folder.join(Purpose::Record.file()).is_file() {
            true => renew_request(folder, &request, self.session),
            false => create_holder(folder, &request, !is_encrypted, self.session),
        }
    }

    /// Appoints holders of whom a majority can open a total. All signers' `keys` must be on this machine.
    pub fn appoint_holders(&self, requests: Vec<PathBuf>, keys: Vec<PathBuf>, out: PathBuf) -> CliResult {
        let numbering = self.signers(keys);
        let arguments =
            HoldersDraftOptions { place: self.place()?, requests, threshold: None, by: Vec::new(), numbering, out };
        draft_holders(&arguments, self.session)
    }

    pub fn test_holder(&self, folder: PathBuf) -> CliResult {
        let arguments =
            HolderOptions { place: self.place()?, folder, nodes: SOURCE_NODES, passphrase: self.passphrase() };
        test_key(&arguments, self.session)
    }

    pub fn import_roll(&self, import: RollImport<'_>) -> CliResult {
        let typed = import.second_passphrase.map(|second| vec![self.passphrase, second]).unwrap_or_default();
        for (out, typed) in import.tag_keys.iter().zip(&typed).filter(|(path, _)| !path.is_file()) {
            let key = RegistryTagKeyOptions {
                from: None,
                passphrase: PassphraseOptions::from_typed(typed),
                out: out.clone(),
            };
            tag_key::create_tag_key(&key, &Session::silent())?;
        }
        let [registry_key, commission_key] = import.tag_keys;
        let keys = TagKeyOptions {
            pinned: self.place()?.pinned,
            registry_key,
            commission_key,
            registry_passphrase_file: None,
            commission_passphrase_file: None,
            typed: typed.into_iter().map(Passphrase::new).collect(),
        };
        let arguments = RollImportOptions {
            table: import.table,
            input: VoterTableOptions::default(),
            keys,
            earlier: None,
            definition: Some(import.definition),
            new_keys: import.second_passphrase.is_none(),
            out: import.out,
        };
        roll::import_roll(&arguments, import.reading, self.session)
    }

    /// Submits a roll. Asks first if a station would get an empty one.
    pub fn submit_roll(&self, roll: PathBuf, key: PathBuf, records: PathBuf) -> CliResult {
        let submit = self.submission(key, records);
        let arguments = RollSubmitOptions { roll, place: self.place()?, list_version: 1, yes: false, submit };
        roll::run(&RollRequest::Submit(arguments), self.session)
    }

    pub fn seal_voting(&self, key: PathBuf, out: PathBuf) -> CliResult {
        let arguments = DayCommonOptions {
            place: self.place()?,
            by: Vec::new(),
            numbering: self.signers(vec![key]),
            about: WHOLE_ELECTION,
            supersedes: None,
            roles: Vec::new(),
            out,
        };
        let seal = DayRecord::Seal { stage: Stage::Voting, yes: true };
        draft_day_record(&arguments, &seal, self.session)
    }

    pub fn download(&self, folder: PathBuf) -> CliResult {
        let SourceOptions { source, pinned } = self.place()?;
        verify::download::run(&DownloadOptions { source, folder, no_documents: false, pinned }, self.session)
    }

    /// Audits the copy of this election at `source`.
    pub fn audit(&self, source: String) -> CliResult {
        let place = SourceOptions { source, ..self.place()? };
        let arguments = AuditOptions {
            place,
            findings: FINDINGS_LISTED,
            memory: None,
            past: false,
            no_documents: false,
            html: None,
        };
        verify::audit::run(&arguments, self.session)
    }

    pub fn bundle_station(&self, station: u32, out: PathBuf) -> CliResult {
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let code = require_definition(&VerifiedSource::open(&*source, &place.pinned.genesis)?)?.station_code(station);
        let what = BundleSubjectOptions { station: Some(code), constituency: None, record: Vec::new(), link: false };
        let arguments =
            BundleOptions { place, what, order: None, bodies: None, replaced: false, no_documents: false, out };
        verify::bundle::run(&arguments, self.session)
    }

    /// Verifies a file, and compares it with the ledger unless that has no address.
    pub fn verify_file(&self, file: PathBuf, html: Option<PathBuf>) -> CliResult {
        let SourceOptions { source, pinned } = self.place()?;
        let ledger = Some(source).filter(|source| !source.is_empty());
        let arguments = VerifyOptions { file, pinned, html, genesis_file: None, history: None, ledger, document: None };
        verify::file::run(&arguments, self.session)
    }
}
