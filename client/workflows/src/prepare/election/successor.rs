//! `tamga election correct` and `repeat`: complete an edited definition as the successor of an audited ledger.

use super::NAME;
use super::review::{describe_changes, require_time_to_correct};
use crate::prepare::election::options::SuccessorOptions;
use crate::support::audit::require_audit;
use crate::support::definition::{MAIN_FILE, read_plan};
use crate::support::error::{CliResult, library_error, read_error, usage_error, write_error};
use crate::support::files::{replace_file, shell_quote, write_file};
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::path::Path;
use tamga_author::document::DOCUMENT_BYTES_MAX;
use tamga_author::election::{DefinitionFolder, ElectionPlan, Follows, GeneratedFile, define_successor};
use tamga_ledger::succession::LinkKind;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

#[derive(Serialize)]
struct SuccessorOutput<'a> {
    follows: Option<&'a Follows>,
    /// The number of keys that are carried over.
    keys: usize,
    /// The differences from the earlier ledger, and the keys that are lost, in English.
    changes: Vec<String>,
}

pub(super) fn run(kind: LinkKind, arguments: &SuccessorOptions, session: &Session) -> CliResult {
    let SuccessorOptions { place, definition, out } = arguments;
    let edited = if definition.is_dir() { definition.join(MAIN_FILE) } else { definition.clone() };
    session.disk().read(&edited, DOCUMENT_BYTES_MAX).map_err(|error| read_error(&edited, error))?;
    let main = out.join(MAIN_FILE);
    let is_in_place = main.canonicalize().is_ok_and(|main| edited.canonicalize().is_ok_and(|edited| edited == main));
    if main.exists() && !is_in_place {
        let main = main.display();
        return Err(usage_error!("cli.election_file_exists", "{main} already exists: choose another folder", main));
    }
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (_, state) = require_audit(NAME, &opened, session.language(), session)?;
    if kind == LinkKind::Correction {
        require_time_to_correct(&state)?;
    }
    let (folder, name) = DefinitionFolder::from_main_file(&**session.disk(), &edited);
    let files = define_successor(kind, (&state, opened.trust.election()), &folder, &name).map_err(library_error)?;
    write_files(&files, out, is_in_place, session)?;
    let plan = read_plan(NAME, &main, session)?;
    let content = SuccessorOutput {
        follows: plan.follows(),
        keys: plan.definition().carried_keys().map_or(0, |carried| carried.keys.len()),
        changes: describe_changes(&state, &plan, Language::En),
    };
    session.print(NAME, "written", &content, || {
        let language = session.language();
        let changes = describe_changes(&state, &plan, language).join("\n  ");
        let keys = content.keys;
        let written = say!(language, "Written to {out}. Keys carried over: {keys}", out = out.display(), keys);
        format!("{written}\n  {changes}\n\n{}", format_next_steps(&plan, arguments, language))
    });
    Ok(())
}

fn write_files(files: &[GeneratedFile], out: &Path, is_in_place: bool, session: &Session) -> CliResult {
    // The main file comes last, so that an interrupted run can be repeated.
    let (main, others): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.name == MAIN_FILE);
    for file in others.into_iter().chain(main) {
        let path = out.join(&file.name);
        let folder = path.parent().unwrap_or(out);
        session.disk().create_dir_all(folder).map_err(|error| write_error(folder, error))?;
        let write = if is_in_place { replace_file } else { write_file };
        write(session.disk(), &path, &file.bytes)?;
    }
    Ok(())
}

fn format_next_steps(plan: &ElectionPlan, arguments: &SuccessorOptions, language: Language) -> String {
    let ledger = shell_quote(&arguments.place.source);
    let steps = say!(
        language,
        "Put it into a ceremony folder as “election”, with the key cards of the new nodes. Then:\n  tamga ceremony \
         draft DIR\n  tamga election sign {ledger} DIR --key record.key   (each founder)\n  tamga election link \
         {ledger} DIR URL… --key record.key   (the commission, once the new nodes run)",
        ledger
    );
    if !plan.definition().has_roll() {
        return steps;
    }
    let pause = language.say(
        "Keys that are registered from now on are not carried over. Pause enrolment: tamga enrolment pause --folder DIR",
    );
    format!("{pause}\n{steps}")
}
