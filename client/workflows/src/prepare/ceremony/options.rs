//! Options of `tamga ceremony`.

use crate::support::options::PassphraseOptions;
use std::path::PathBuf;
use tamga_ledger::ids::ElectionId;

/// Arguments of `tamga ceremony`. Without a step, the command reports the state of the folder.
#[derive(Debug)]
pub struct CeremonyOptions {
    pub folder: PathBuf,
    pub step: Option<CeremonyStep>,
}

#[derive(Debug)]
pub enum CeremonyStep {
    Card(CeremonyCardOptions),
    Draft(CeremonyDraftOptions),
    Show(CeremonyFilesOptions),
    Sign(CeremonySignOptions),
    Merge(CeremonyMergeOptions),
}

#[derive(Debug)]
pub struct CeremonyCardOptions {
    pub name: String,
    pub title_ky: String,
    pub title_ru: String,
    pub title_en: String,
    pub keys: PathBuf,
    pub passphrase: PassphraseOptions,
    pub nodes: Vec<PathBuf>,
    pub out: PathBuf,
}

/// A genesis draft, and the reviewer's own copies of the files that it must match.
#[derive(Debug, Clone)]
pub struct CeremonyFilesOptions {
    pub draft: PathBuf,
    pub cards: Vec<PathBuf>,
    pub election: Option<PathBuf>,
    pub parts: Vec<PathBuf>,
}

#[derive(Debug)]
pub struct CeremonyDraftOptions {
    pub papers: CeremonyFilesOptions,
    pub plan: Option<PathBuf>,
    pub rules: Option<u32>,
}

#[derive(Debug)]
pub struct CeremonySignOptions {
    pub papers: CeremonyFilesOptions,
    pub id: Option<ElectionId>,
    pub keys: Vec<PathBuf>,
    pub passphrase: PassphraseOptions,
    pub out: Option<PathBuf>,
}

#[derive(Debug)]
pub struct CeremonyMergeOptions {
    pub draft: PathBuf,
    pub shares: Vec<PathBuf>,
    pub out: Option<PathBuf>,
}
