//! Options that the commands of several roles share.

use std::path::PathBuf;
use tamga_keys::{Passphrase, Passphrases};
use tamga_ledger::ids::ElectionId;
use tamga_tables::read::{Encoding, Format};

/// The scope of a record or key. Without any option, it is the whole election.
#[derive(Debug)]
pub struct ScopeOptions {
    pub constituency: Option<u32>,
    pub station: Option<String>,
    pub unit: Option<u32>,
}

#[derive(Debug, Clone)]
pub struct GenesisOptions {
    pub genesis: ElectionId,
}

#[derive(Debug, Clone)]
pub struct SourceOptions {
    pub source: String,
    pub pinned: GenesisOptions,
}

/// Options that choose the audit cache from which a query resumes.
#[derive(Debug, Default)]
pub struct AuditCacheOptions {
    pub afresh: bool,
    pub memory: Option<PathBuf>,
    pub past: bool,
}

/// The option to write a command's output as a spreadsheet too.
#[derive(Debug)]
pub struct SpreadsheetOptions {
    pub out: Option<PathBuf>,
}

/// The options that say how to open an input table.
#[derive(Debug, Default)]
pub struct InputSheetOptions {
    pub sheet: Option<String>,
    pub encoding: Option<Encoding>,
}

impl InputSheetOptions {
    /// Returns the input format. Everything except the sheet and the encoding is detected from the file.
    pub fn format(&self) -> Format {
        Format { encoding: self.encoding, sheet: self.sheet.clone(), ..Format::default() }
    }
}

/// The option that confirms the unread columns of an input table.
#[derive(Debug, Default)]
pub struct IgnoredColumnOptions {
    pub ignore_column: Vec<String>,
}

/// The source of a key file's passphrase, or of a hardware key's PIN. Without either option it is read from
/// `TAMGA_PASSPHRASE` or the terminal.
#[derive(Debug, Clone)]
pub struct PassphraseOptions {
    pub passphrase_file: Option<PathBuf>,
    pub passphrase_fd: Option<u32>,
    pub typed: Option<Passphrase>,
}

/// Options of a command that serves pages to a browser on this machine.
#[derive(Debug)]
pub struct BrowserOptions {
    pub port: u16,
    pub no_browser: bool,
}

impl PassphraseOptions {
    /// Creates the source for a passphrase that was typed into a page.
    pub(crate) fn from_typed(text: &str) -> Self {
        Self { passphrase_file: None, passphrase_fd: None, typed: Some(Passphrase::new(text)) }
    }

    /// Returns whether a passphrase is available without asking at the terminal.
    pub fn is_given(&self) -> bool {
        let has_variable = std::env::var_os(tamga_keys::PASSPHRASE_VARIABLE).is_some();
        self.passphrase_file.is_some() || self.passphrase_fd.is_some() || has_variable || self.typed.is_some()
    }

    pub fn source(&self) -> Passphrases {
        match &self.typed {
            Some(typed) => Passphrases::fixed(typed.as_str()),
            None => Passphrases::choose(self.passphrase_file.as_deref(), self.passphrase_fd),
        }
    }
}

#[derive(Debug, Clone)]
pub struct NodeOptions {
    pub nodes: Vec<(u32, String)>,
}

/// Options for signing a list of records with one key and submitting them.
#[derive(Debug)]
pub struct SubmitAllOptions {
    pub nodes: NodeOptions,
    pub key: PathBuf,
    pub passphrase: PassphraseOptions,
    pub records: PathBuf,
    pub sequence: Option<u64>,
}
