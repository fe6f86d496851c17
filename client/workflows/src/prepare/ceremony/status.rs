//! `tamga ceremony FOLDER` reports what is present, what is missing and which command to run next.

use super::folder::{CARD_SUFFIX, CeremonyFolder};
use super::plan::CeremonyInputs;
use super::{NAME, report_mismatch};
use crate::prepare::ceremony::options::CeremonyFilesOptions;
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, Failure, invalid_file, library_error};
use crate::support::files::read_file;
use crate::support::files::shell_quote;
use crate::support::session::Session;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::GenesisDraft;
use tamga_keys::grouped;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_words::Language;

/// The progress of the ceremony in which the genesis record is drafted and signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum CeremonyStage {
    Definition,
    Cards,
    Draft,
    Signatures,
    Merge,
    Founded,
}

#[derive(Serialize)]
struct CeremonyStatus {
    stage: CeremonyStage,
    organisations: Vec<String>,
    /// The organisations that have not signed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    election_id: Option<String>,
    /// The command to run next.
    next: String,
    #[serde(skip)]
    lines: Vec<String>,
    /// The party that should run the next command.
    #[serde(skip)]
    who: &'static str,
}

/// Prints the state of a ceremony folder and the command to run next.
pub(super) fn print_status(path: &Path, session: &Session) -> CliResult {
    let folder = CeremonyFolder::read(path, session.disk())?;
    let mut status = CeremonyStatus {
        stage: CeremonyStage::Definition,
        organisations: folder.cards.iter().map(|(_, card)| card.name.clone()).collect(),
        missing: Vec::new(),
        election_id: None,
        next: String::new(),
        lines: Vec::new(),
        who: session.language().say("the commission"),
    };
    if status.check_inputs(&folder, session)?
        && let Some(draft) = status.check_draft(&folder, session)?
        && status.check_signatures(&folder, &draft, session.language())
    {
        status.check_genesis(&folder, &draft, session.disk(), session.language())?;
    }
    let next = session.language().say("Next command");
    session.print(NAME, "shown", &status, || {
        format!("{}\n\n{next} ({}):\n  {}", status.lines.join("\n"), status.who, status.next)
    });
    Ok(())
}

/// Returns the path of `file` in each folder, quoted for a shell and separated by spaces.
fn quote_each(folders: &[PathBuf], file: &str) -> String {
    folders.iter().map(|folder| shell_quote(folder.join(file))).collect::<Vec<_>>().join(" ")
}

impl CeremonyStatus {
    fn add_line(&mut self, mark: &str, item: &str, detail: &str) {
        self.lines.push(format!("{mark} {item}{}{detail}", if detail.is_empty() { "" } else { ": " }));
    }

    /// Adds the definition and the cards to the status report, and returns whether both are present.
    fn check_inputs(&mut self, folder: &CeremonyFolder, session: &Session) -> Result<bool, Failure> {
        let language = session.language();
        let label = language.say("definition");
        let Some(election) = &folder.election else {
            self.add_line("–", label, language.say("none"));
            self.next = format!(
                "tamga election copy example-small-v6 --day today --out {}",
                shell_quote(folder.path.join("election"))
            );
            return Ok(false);
        };
        let plan = read_plan(NAME, election, session)?;
        if plan.definition().is_parallel() {
            self.who = language.say("the first organisation");
        }
        let title = &plan.file().title;
        self.add_line("✓", label, language.select(&title.ky, &title.ru, &title.en));
        for (file, card) in &folder.cards {
            card.check().map_err(|error| invalid_file(file, error))?;
            let nodes: Vec<String> = card.nodes.iter().map(|node| node.id.to_string()).collect();
            let detail = format!("{} {}, {}", language.say("node"), nodes.join(", "), card.fingerprint());
            self.add_line("✓", &format!("{} {}", language.say("key card"), card.name), &detail);
        }
        if !folder.cards.is_empty() {
            return Ok(true);
        }
        self.stage = CeremonyStage::Cards;
        self.add_line("–", language.say("key cards"), language.say("none"));
        for node in &folder.nodes {
            self.add_line(
                "✓",
                &node.display().to_string(),
                language.say("will be included in its organisation's key card"),
            );
        }
        self.who = language.say("each organisation");
        self.next = format!(
            "tamga ceremony card --name NAME --title-ky \"…\" --title-ru \"…\" --title-en \"…\" --keys organisation \
             --node node-N{} --out {}",
            CARD_SUFFIX,
            shell_quote(folder.path.join(format!("NAME{}", CARD_SUFFIX)))
        );
        Ok(false)
    }

    /// Reviews the draft against the cards and the definition. Returns `None` if there is no draft yet.
    fn check_draft(&mut self, folder: &CeremonyFolder, session: &Session) -> Result<Option<GenesisDraft>, Failure> {
        let language = session.language();
        let label = language.say("draft");
        let draft_command = format!("tamga ceremony draft {}", shell_quote(&folder.path));
        if !folder.has_draft {
            self.stage = CeremonyStage::Draft;
            self.add_line("–", label, language.say("none; create it once all organisations' key cards are here"));
            self.next = draft_command;
            return Ok(None);
        }
        let path = folder.draft();
        let bytes = read_file(session.disk(), &path, RECORD_BYTES_MAX as u64)?;
        let draft = GenesisDraft::from_bytes(&bytes).map_err(|error| invalid_file(&path, error))?;
        let files =
            CeremonyFilesOptions { draft: folder.path.clone(), cards: Vec::new(), election: None, parts: Vec::new() };
        let inputs = CeremonyInputs::read(&folder.complete_files(&files), session)?;
        if let Err(error) = inputs.review(&draft) {
            // A card or the definition changed after drafting, so everyone must review a new draft.
            let advice = language.say("if the definition or a card was changed on purpose, create the draft again");
            session.print_notice(&format!("{advice}: {draft_command}"));
            return Err(report_mismatch(session, &error, language));
        }
        let id = draft.election_id().to_string();
        self.add_line("✓", label, &grouped(&id));
        self.election_id = Some(id);
        Ok(Some(draft))
    }

    /// Adds the signatures to the status report, and returns whether every organisation has signed.
    fn check_signatures(&mut self, folder: &CeremonyFolder, draft: &GenesisDraft, language: Language) -> bool {
        let missing = folder.unsigned(draft);
        for name in folder.cards.iter().map(|(_, card)| card.name.as_str()) {
            let (mark, detail) = if missing.contains(&name) { ("–", language.say("none")) } else { ("✓", "") };
            self.add_line(mark, &format!("{} {name}", language.say("signature")), detail);
        }
        if missing.is_empty() {
            return true;
        }
        self.missing = missing.into_iter().map(str::to_owned).collect();
        self.stage = CeremonyStage::Signatures;
        self.who = language.say("each organisation");
        let keys = match folder.rehearsal_folders() {
            Some(folders) => quote_each(&folders, "organisation/record.key"),
            None => "organisation/record.key".to_owned(),
        };
        self.next = format!("tamga ceremony sign {} --key {keys}", shell_quote(&folder.path));
        false
    }

    /// Verifies that the signed genesis record matches the draft. If there is no genesis record yet, reports that the
    /// next step is to merge the signatures.
    fn check_genesis(
        &mut self,
        folder: &CeremonyFolder,
        draft: &GenesisDraft,
        disk: &Arc<dyn Disk>,
        language: Language,
    ) -> CliResult {
        let label = language.say("genesis record");
        if !folder.is_founded() {
            self.stage = CeremonyStage::Merge;
            self.add_line("–", label, language.say("none"));
            self.next = format!("tamga ceremony merge {}", shell_quote(&folder.path));
            return Ok(());
        }
        let path = folder.genesis();
        let genesis = read_file(disk, &path, SUBMISSION_BYTES_MAX as u64)?;
        let genesis = Submission::from_bytes(&genesis).map_err(|error| invalid_file(&path, error))?;
        Trust::from_submission(genesis, Some(&draft.election_id())).map_err(library_error)?;
        self.stage = CeremonyStage::Founded;
        self.add_line("✓", label, &path.display().to_string());
        self.who = language.say("each node");
        self.next = match folder.rehearsal_folders() {
            Some(folders) => format!("tamga-node run --config {}", quote_each(&folders, "node.toml")),
            None => format!("tamga-node join {} --id \"…\"", shell_quote(&folder.path)),
        };
        Ok(())
    }
}
