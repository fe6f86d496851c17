//! Options of `tamga roll` and `tamga registry tag-key`.

use crate::support::error::Failure;
use crate::support::options::{GenesisOptions, NodeOptions, PassphraseOptions, SourceOptions, SubmitAllOptions};
use crate::support::table_file::TableFile;
use crate::support::table_options::TableOptions;
use std::path::{Path, PathBuf};
use tamga_author::registry::RollColumns;
use tamga_ledger::kinds::AmendmentBasis;
use tamga_platform::disk::Disk;

#[derive(Debug)]
pub enum RollRequest {
    Import(RollImportOptions),
    Show { roll: PathBuf },
    Submit(RollSubmitOptions),
    Amend(RollAmendOptions),
    Find(RollFindOptions),
    Listed(RollListedOptions),
}

#[derive(Debug)]
pub struct TagKeyOptions {
    pub pinned: GenesisOptions,
    pub registry_key: PathBuf,
    pub commission_key: PathBuf,
    pub registry_passphrase_file: Option<PathBuf>,
    pub commission_passphrase_file: Option<PathBuf>,
    /// Both halves' passphrases, if they were typed into a page.
    pub typed: Vec<tamga_keys::Passphrase>,
}

/// Options that select the sheet and columns of a table of voters.
#[derive(Debug, Default)]
pub struct VoterTableOptions {
    pub reading: TableOptions,
    pub pin_column: Option<String>,
    pub station_column: Option<String>,
}

impl VoterTableOptions {
    pub fn prepare(&self, path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<TableFile, Failure> {
        let mut file = self.reading.prepare(path, saved, disk)?;
        if let Some((pin, station)) = self.pin_column.clone().zip(self.station_column.clone()) {
            file.input.choose_roll_columns(&RollColumns { pin, station });
        }
        Ok(file)
    }
}

#[derive(Debug)]
pub struct RollImportOptions {
    pub table: PathBuf,
    pub input: VoterTableOptions,
    pub keys: TagKeyOptions,
    pub earlier: Option<PathBuf>,
    pub definition: Option<PathBuf>,
    pub new_keys: bool,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct RollSubmitOptions {
    pub roll: PathBuf,
    pub place: SourceOptions,
    pub list_version: u32,
    pub yes: bool,
    pub submit: SubmitAllOptions,
}

#[derive(Debug)]
pub struct RollAmendOptions {
    pub roll: PathBuf,
    pub place: SourceOptions,
    pub basis: AmendmentBasis,
    pub add_only: bool,
    pub submitted: Option<PathBuf>,
    pub ignore_column: Vec<String>,
    pub strikes: Option<usize>,
    pub dry_run: bool,
    pub document: Option<PathBuf>,
    pub submit: SubmitAllOptions,
}

#[derive(Debug)]
pub struct RollFindOptions {
    pub roll: PathBuf,
    pub keys: TagKeyOptions,
    pub code: bool,
}

#[derive(Debug)]
pub struct RollListedOptions {
    pub location: VoterStationOptions,
    pub source: String,
    pub keys: TagKeyOptions,
    pub nodes: NodeOptions,
    pub key: PathBuf,
    pub passphrase: PassphraseOptions,
}

#[derive(Debug)]
pub struct VoterStationOptions {
    pub roll: Option<PathBuf>,
    pub station: Option<u32>,
}

#[derive(Debug)]
pub struct RegistryTagKeyOptions {
    pub from: Option<PathBuf>,
    pub passphrase: PassphraseOptions,
    pub out: PathBuf,
}
