//! The ceremony folder that the organisations pass around. It holds only public files, so anyone may copy it.
//!
//! ```text
//! election/ (or election.toml) ─► each NAME.card.json ─► draft.cbor ─► each NAME.share.json ─► genesis.cbor
//! ```
//! `tamga ceremony FOLDER` reports what is present, what is missing and which command to run next.

use super::{NAME, json, refuted};
use crate::args::{ElectionPlace, Papers};
use crate::election::read_plan;
use crate::failure::{Done, Failure, failed, said, said_in, unfit, unread};
use crate::governance::read;
use crate::output::Output;
use serde::Serialize;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{GenesisDraft, Share};
use tamga_client::evidence::Language;
use tamga_keys::{OrganisationCard, grouped};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_words::say;

const DRAFT: &str = "draft.cbor";
const GENESIS: &str = "genesis.cbor";
const CARD: &str = ".card.json";
const SHARE: &str = ".share.json";

/// The contents of a ceremony folder, recognised by file name.
pub(super) struct Folder {
    path: PathBuf,
    /// The definition's folder or main file.
    election: Option<PathBuf>,
    /// The organisations' cards, sorted by lowest node id. The first is the commission's.
    cards: Vec<(PathBuf, OrganisationCard)>,
    /// Cards of individual nodes, as opposed to organisations.
    nodes: Vec<PathBuf>,
    shares: Vec<(PathBuf, Share)>,
    drafted: bool,
    founded: bool,
}

impl Folder {
    pub(super) fn read(path: &Path, disk: &Arc<dyn Disk>) -> Result<Self, Failure> {
        let mut names = match disk.list(path) {
            Ok(names) => names,
            // Treat a missing folder like an empty one.
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(unread(path, error)),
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
            if name.ends_with(SHARE) {
                let share = json(disk, &file, "a signature of tamga ceremony sign")?;
                shares.push((file, share));
            } else if name.ends_with(CARD) {
                let card: serde_json::Value = json(disk, &file, "a card")?;
                match card["format"].as_str() {
                    Some(tamga_keys::NodeCard::FORMAT) => nodes.push(file),
                    _ => cards.push((file.clone(), json(disk, &file, "an organisation's card")?)),
                }
            }
        }
        let first = |card: &OrganisationCard| card.nodes.iter().map(|node| node.id).min().unwrap_or(u32::MAX);
        cards.sort_by_key(|(_, card)| (first(card), card.name.clone()));
        let drafted = has(DRAFT);
        let founded = has(GENESIS);
        Ok(Self { path: path.to_owned(), election, cards, nodes, shares, drafted, founded })
    }

    /// Returns the files needed to review the draft, using this folder's files for any not given in `asked`.
    pub(super) fn papers(&self, asked: &Papers) -> Papers {
        let named = |own: &[PathBuf], found: Vec<PathBuf>| if own.is_empty() { found } else { own.to_vec() };
        Papers {
            draft: self.draft(),
            cards: named(&asked.cards, self.cards.iter().map(|(path, _)| path.clone()).collect()),
            election: asked.election.clone().or_else(|| self.election.clone().filter(|_| asked.parts.is_empty())),
            parts: asked.parts.clone(),
        }
    }

    /// Returns the path of an organisation's signature file.
    pub(super) fn share_of(&self, key: &PublicKey) -> Result<PathBuf, Failure> {
        let card = self.cards.iter().find(|(_, card)| card.record_key == *key);
        let (_, card) = card.ok_or_else(|| {
            let path = self.path.display();
            said!("no card in {path} has this key: take your own organisation's record.key", path)
        })?;
        Ok(self.path.join(format!("{}{SHARE}", card.name)))
    }

    /// Returns the organisations' own folders if they are all next to this one, as `tamga-node init --rehearsal`
    /// creates them.
    fn rehearsal(&self) -> Option<Vec<PathBuf>> {
        let folders: Vec<PathBuf> = self.cards.iter().map(|(_, card)| self.path.with_file_name(&card.name)).collect();
        folders.iter().all(|folder| folder.join("node.toml").is_file()).then_some(folders)
    }

    pub(super) fn draft(&self) -> PathBuf {
        self.path.join(DRAFT)
    }

    pub(super) fn shares(&self) -> Vec<PathBuf> {
        self.shares.iter().map(|(path, _)| path.clone()).collect()
    }

    pub(super) fn genesis(&self) -> PathBuf {
        self.path.join(GENESIS)
    }

    /// Whether the genesis record is there.
    pub(super) const fn is_founded(&self) -> bool {
        self.founded
    }

    /// Returns the organisations that have a card here but have not signed this draft.
    pub(super) fn unsigned(&self, draft: &GenesisDraft) -> Vec<&str> {
        let signed = |card: &OrganisationCard| {
            let share = self.shares.iter().find(|(_, share)| share.key == card.record_key);
            share.is_some_and(|(_, share)| draft.is_signed_by(share))
        };
        self.cards.iter().filter(|(_, card)| !signed(card)).map(|(_, card)| card.name.as_str()).collect()
    }
}

/// Resolves the ceremony's files, either as given on the command line or from the given folder.
pub(super) fn found(asked: &Papers, disk: &Arc<dyn Disk>) -> Result<(Papers, Option<Folder>), Failure> {
    let folder = asked.draft.is_dir().then(|| Folder::read(&asked.draft, disk)).transpose()?;
    let papers = folder.as_ref().map_or_else(|| asked.clone(), |folder| folder.papers(asked));
    let lacks = |what: &dyn Fn(Language) -> &'static str| {
        let path = asked.draft.display();
        Err(said_in(|language| format!("{path}: {}", what(language))))
    };
    if papers.cards.is_empty() {
        return lacks(&|language| {
            language.say("there are no cards of organisations: put them into this folder, or name them with --card")
        });
    }
    if papers.election.is_none() && papers.parts.is_empty() {
        return lacks(&|language| {
            language.say(
                "there is no definition of the election: put it into this folder as election, or name it with \
                 --election",
            )
        });
    }
    Ok((papers, folder))
}

/// The step that a ceremony has reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Stage {
    Definition,
    Cards,
    Draft,
    Signatures,
    Merge,
    Founded,
}

#[derive(Serialize)]
struct Progress {
    stage: Stage,
    organisations: Vec<String>,
    /// The organisations that have not signed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    election_id: Option<String>,
    /// The command that comes next.
    next: String,
    #[serde(skip)]
    lines: Vec<String>,
    /// The party that should run that command.
    #[serde(skip)]
    who: &'static str,
}

pub(super) fn stand(path: &Path, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let folder = Folder::read(path, disk)?;
    let standing = folder.standing(disk, output)?;
    let next = output.language().say("Next command");
    output.print(NAME, "shown", &standing, || {
        format!("{}\n\n{next} ({}):\n  {}", standing.lines.join("\n"), standing.who, standing.next)
    });
    Ok(())
}

impl Folder {
    fn standing(&self, disk: &Arc<dyn Disk>, output: &Output) -> Result<Progress, Failure> {
        let language = output.language();
        let own = quoted(&self.path);
        let mut standing = Progress {
            stage: Stage::Definition,
            organisations: self.cards.iter().map(|(_, card)| card.name.clone()).collect(),
            missing: Vec::new(),
            election_id: None,
            next: String::new(),
            lines: Vec::new(),
            who: language.say("the commission"),
        };
        let line = |sign: &str, what: &str, rest: &str| {
            format!("{sign} {what}{}{rest}", if rest.is_empty() { "" } else { ": " })
        };
        let definition = language.say("definition");
        let Some(election) = &self.election else {
            standing.lines.push(line("–", definition, language.say("none")));
            standing.next =
                format!("tamga election copy example-small --day today --out {}", quoted(&self.path.join("election")));
            return Ok(standing);
        };
        let plan = read_plan(NAME, &ElectionPlace { definition: election.clone() }, &**disk, output)?;
        let title = &plan.file().title;
        standing.lines.push(line("✓", definition, language.of(&title.ky, &title.ru, &title.en)));
        let everybody = language.say("each organisation");
        for (file, card) in &self.cards {
            card.check().map_err(|error| unfit(file, error))?;
            let nodes: Vec<String> = card.nodes.iter().map(|node| node.id.to_string()).collect();
            let nodes = format!("{} {}", language.say("node"), nodes.join(", "));
            let what = format!("{} {}", language.say("card"), card.name);
            standing.lines.push(line("✓", &what, &format!("{nodes}, {}", card.fingerprint())));
        }
        if self.cards.is_empty() {
            standing.stage = Stage::Cards;
            let rest = language.say("none");
            let who = everybody;
            standing.lines.push(line("–", language.say("cards"), rest));
            for node in &self.nodes {
                let rest = language.say("goes onto its organisation's card");
                standing.lines.push(line("✓", &node.display().to_string(), rest));
            }
            standing.who = who;
            standing.next = format!(
                "tamga ceremony card --name NAME --title-ky \"…\" --title-ru \"…\" --title-en \"…\" --keys organisation \
                 --node node-N{CARD} --out {}",
                quoted(&self.path.join(format!("NAME{CARD}")))
            );
            return Ok(standing);
        }
        let draft_word = language.say("draft");
        if !self.drafted {
            standing.stage = Stage::Draft;
            let rest = language.say("none; it is made when the cards of all organisations are here");
            standing.lines.push(line("–", draft_word, rest));
            standing.next = format!("tamga ceremony draft {own}");
            return Ok(standing);
        }
        let asked = Papers { draft: self.path.clone(), cards: Vec::new(), election: None, parts: Vec::new() };
        let path = self.draft();
        let draft = GenesisDraft::from_bytes(&read(disk, &path, RECORD_BYTES_MAX as u64)?)
            .map_err(|error| unfit(&path, error))?;
        let held = super::plan::Held::read(disk, &self.papers(&asked), output)?;
        if let Err(error) = held.review(&draft) {
            // A card or the definition changed after drafting, so the draft must be redone and reviewed again by
            // everyone.
            let why = language.say("if the definition or a card was changed on purpose, make the draft anew");
            output.remark(&format!("{why}: tamga ceremony draft {own}"));
            return Err(refuted(output, &error, language));
        }
        let id = draft.election_id().to_string();
        standing.lines.push(line("✓", draft_word, &grouped(&id)));
        standing.election_id = Some(id);
        let missing = self.unsigned(&draft);
        for card in self.cards.iter().map(|(_, card)| card.name.as_str()) {
            let (sign, rest) = if missing.contains(&card) { ("–", language.say("none")) } else { ("✓", "") };
            standing.lines.push(line(sign, &format!("{} {card}", language.say("signature")), rest));
        }
        standing.missing = missing.iter().map(|name| (*name).to_owned()).collect();
        if !missing.is_empty() {
            standing.stage = Stage::Signatures;
            standing.who = everybody;
            let keys = match self.rehearsal() {
                Some(folders) => spaced(&folders, "organisation/record.key"),
                None => "organisation/record.key".to_owned(),
            };
            standing.next = format!("tamga ceremony sign {own} --key {keys} --id \"…\"");
            return Ok(standing);
        }
        let founding = language.say("genesis record");
        if !self.founded {
            standing.stage = Stage::Merge;
            standing.lines.push(line("–", founding, language.say("none")));
            standing.next = format!("tamga ceremony merge {own}");
            return Ok(standing);
        }
        let path = self.genesis();
        let genesis = read(disk, &path, SUBMISSION_BYTES_MAX as u64)?;
        let genesis = Submission::from_bytes(&genesis).map_err(|error| unfit(&path, error))?;
        Trust::from_submission(genesis, Some(&draft.election_id())).map_err(failed)?;
        standing.stage = Stage::Founded;
        standing.lines.push(line("✓", founding, &path.display().to_string()));
        standing.who = language.say("each node");
        if let Some(folders) = self.rehearsal() {
            standing.next = format!("tamga-node run --config {}", spaced(&folders, "node.toml"));
            return Ok(standing);
        }
        let cards = self.path.join(format!("*{CARD}"));
        standing.next = format!("tamga-node join {} --card {} --id \"…\"", quoted(&path), cards.display());
        Ok(standing)
    }
}

/// Returns the path of `file` in each folder, quoted for a shell and separated by spaces.
fn spaced(folders: &[PathBuf], file: &str) -> String {
    folders.iter().map(|folder| quoted(&folder.join(file))).collect::<Vec<_>>().join(" ")
}

/// Quotes a path for a shell.
fn quoted(path: &Path) -> String {
    let text = path.display().to_string();
    let plain = |letter: char| letter.is_alphanumeric() || "/._-".contains(letter);
    if !text.is_empty() && text.chars().all(plain) { text } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// Returns the message printed after signing: either that the genesis file is complete, or who has yet to sign.
pub(super) fn after_signing(missing: &[String], out: &Path, language: Language) -> String {
    let out = out.display();
    let names = missing.join(", ");
    match missing.is_empty() {
        true => say!(language, "everybody has signed: {out} is every node's genesis file", out),
        false => say!(language, "signed: {out}; still to sign: {names}", out, names),
    }
}
