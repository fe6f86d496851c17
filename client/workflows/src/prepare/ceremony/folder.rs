//! The ceremony folder that the organisations pass around. It holds only public files, so anyone may copy it.
//!
//! ```text
//! election/ (or election.toml) ─► each NAME.card.json ─► draft.cbor ─► each NAME.share.json ─► genesis.cbor
//! ```

use super::read_ceremony_json;
use crate::prepare::ceremony::options::CeremonyFilesOptions;
use crate::support::error::{Failure, localized_error, read_error, usage_error};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{GenesisDraft, Share};
use tamga_keys::OrganisationCard;
use tamga_ledger::ids::PublicKey;
use tamga_platform::disk::Disk;
use tamga_words::{Language, say};

const DRAFT_FILE: &str = "draft.cbor";
const GENESIS_FILE: &str = "genesis.cbor";
pub(super) const CARD_SUFFIX: &str = ".card.json";
const SIGNATURE_SUFFIX: &str = ".share.json";

/// The files in the folder where the genesis record is drafted and signed, recognised by their names.
pub(super) struct CeremonyFolder {
    pub(super) path: PathBuf,
    /// The definition's folder or main file.
    pub(super) election: Option<PathBuf>,
    /// The organisations' cards, sorted by the lowest node id on each card. The commission's card comes first.
    pub(super) cards: Vec<(PathBuf, OrganisationCard)>,
    /// Cards of individual nodes, as opposed to organisations.
    pub(super) nodes: Vec<PathBuf>,
    shares: Vec<(PathBuf, Share)>,
    pub(super) has_draft: bool,
    founded: bool,
}

impl CeremonyFolder {
    pub(super) fn read(path: &Path, disk: &Arc<dyn Disk>) -> Result<Self, Failure> {
        let mut names = match disk.list(path) {
            Ok(names) => names,
            // Treat a missing folder like an empty one.
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(read_error(path, error)),
        };
        // Ignore hidden files, such as the `._cec.card.json` that macOS creates when copying to a USB stick.
        names.retain(|name| !name.starts_with('.'));
        names.sort_unstable();
        let has = |name: &str| names.iter().any(|known| known == name);
        let election = ["election", "election.toml"].into_iter().find(|name| has(name)).map(|name| path.join(name));
        let mut cards = Vec::new();
        let mut nodes = Vec::new();
        let mut shares = Vec::new();
        for name in &names {
            let file = path.join(name);
            if name.ends_with(SIGNATURE_SUFFIX) {
                let share = read_ceremony_json(disk, &file, "a signature of tamga ceremony sign")?;
                shares.push((file, share));
            } else if name.ends_with(CARD_SUFFIX) {
                let card: serde_json::Value = read_ceremony_json(disk, &file, "a card")?;
                match card["format"].as_str() {
                    Some(tamga_keys::NodeCard::FORMAT) => nodes.push(file),
                    _ => cards.push((file.clone(), read_ceremony_json(disk, &file, "an organisation's card")?)),
                }
            }
        }
        let first = |card: &OrganisationCard| card.nodes.iter().map(|node| node.id).min().unwrap_or(u32::MAX);
        cards.sort_by_key(|(_, card)| (first(card), card.name.clone()));
        if let Some([(one, card), (other, _)]) = cards.windows(2).find(|pair| pair[0].1.name == pair[1].1.name) {
            return Err(usage_error!(
                "cli.two_cards",
                "{one} and {other} are both cards of the organisation {name}: remove one",
                one = one.display(),
                other = other.display(),
                name = card.name
            ));
        }
        let has_draft = has(DRAFT_FILE);
        let founded = has(GENESIS_FILE);
        Ok(Self { path: path.to_owned(), election, cards, nodes, shares, has_draft, founded })
    }

    /// Returns the paths of the files needed to review the genesis draft. Any path missing from `given` defaults to the
    /// file in this folder.
    pub(super) fn complete_files(&self, given: &CeremonyFilesOptions) -> CeremonyFilesOptions {
        let given_or = |own: &[PathBuf], found: Vec<PathBuf>| if own.is_empty() { found } else { own.to_vec() };
        CeremonyFilesOptions {
            draft: self.draft(),
            cards: given_or(&given.cards, self.cards.iter().map(|(path, _)| path.clone()).collect()),
            election: given.election.clone().or_else(|| self.election.clone().filter(|_| given.parts.is_empty())),
            parts: given.parts.clone(),
        }
    }

    /// Returns the path of an organisation's signature file.
    pub(super) fn signature_path(&self, key: &PublicKey) -> Result<PathBuf, Failure> {
        let card = self.cards.iter().find(|(_, card)| card.record_key == *key);
        let (_, card) = card.ok_or_else(|| {
            let path = self.path.display();
            usage_error!(
                "cli.key_on_no_card",
                "no key card in {path} has this key: use your own organisation's record.key",
                path
            )
        })?;
        Ok(self.path.join(format!("{}{SIGNATURE_SUFFIX}", card.name)))
    }

    /// Returns each organisation's own folder, or `None` if any is missing. The folders are expected next to the
    /// ceremony folder, where `tamga-node init --rehearsal` creates them.
    pub(super) fn rehearsal_folders(&self) -> Option<Vec<PathBuf>> {
        let folders: Vec<PathBuf> = self.cards.iter().map(|(_, card)| self.path.with_file_name(&card.name)).collect();
        folders.iter().all(|folder| folder.join("node.toml").is_file()).then_some(folders)
    }

    pub(super) fn draft(&self) -> PathBuf {
        self.path.join(DRAFT_FILE)
    }

    pub(super) fn shares(&self) -> Vec<PathBuf> {
        self.shares.iter().map(|(path, _)| path.clone()).collect()
    }

    pub(super) fn genesis(&self) -> PathBuf {
        self.path.join(GENESIS_FILE)
    }

    /// Returns whether the folder has the genesis record.
    pub(super) const fn is_founded(&self) -> bool {
        self.founded
    }

    /// Returns the organisations that have a card in the ceremony folder but have not signed this genesis draft.
    pub(super) fn unsigned(&self, draft: &GenesisDraft) -> Vec<&str> {
        let signed = |card: &OrganisationCard| {
            let share = self.shares.iter().find(|(_, share)| share.key == card.record_key);
            share.is_some_and(|(_, share)| draft.is_signed_by(share))
        };
        self.cards.iter().filter(|(_, card)| !signed(card)).map(|(_, card)| card.name.as_str()).collect()
    }
}

/// Determines the paths of the ceremony's files. Paths given on the command line take precedence, and the rest are
/// looked up in the ceremony folder.
pub(super) fn resolve_files(
    given: &CeremonyFilesOptions,
    disk: &Arc<dyn Disk>,
) -> Result<(CeremonyFilesOptions, Option<CeremonyFolder>), Failure> {
    let folder = given.draft.is_dir().then(|| CeremonyFolder::read(&given.draft, disk)).transpose()?;
    let files = folder.as_ref().map_or_else(|| given.clone(), |folder| folder.complete_files(given));
    let lacks = |what: &dyn Fn(Language) -> &'static str| {
        let path = given.draft.display();
        Err(localized_error("cli.ceremony_files_missing", |language| format!("{path}: {}", what(language))))
    };
    if files.cards.is_empty() {
        return lacks(&|language| {
            language.say("no key cards of organisations were found: put them in this folder, or pass them with --card")
        });
    }
    if files.election.is_none() && files.parts.is_empty() {
        return lacks(&|language| {
            language.say(
                "the election definition was not found: put it in this folder as election, or pass it with --election",
            )
        });
    }
    Ok((files, folder))
}

/// Returns the message to print after signing. It either says that the genesis file is complete or lists who has yet to
/// sign.
pub(super) fn format_after_signing(missing: &[String], out: &Path, language: Language) -> String {
    let out = out.display();
    let names = missing.join(", ");
    match missing.is_empty() {
        true => say!(language, "everyone has signed: {out} is the genesis file for every node", out),
        false => say!(language, "signed: {out}; still to sign: {names}", out, names),
    }
}
