//! `tamga election`: works with the files that define an election. Only `submit` and the commands about a successor
//! need a ledger.

mod copy;
pub(crate) mod import;
pub(crate) mod link;
pub mod options;
mod review;
mod revocations;
mod second_round;
mod show;
mod successor;

pub use review::describe_successor;

use super::ceremony::ceremony_error;
use super::ceremony::plan::SettingsFile;
use crate::prepare::election::options::{DefinitionOptions, ElectionRequest, ElectionSubmitOptions};
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, library_error, localized_error, usage_error};
use crate::support::files::{read_file, write_file};
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::submit_all::submit_all;
use revocations::{copy_revocations, list_revocations};
use serde::Serialize;
use show::{DefinitionDetails, DefinitionSummary};
use std::path::Path;
use tamga_author::author::ceremony::check_real_election;
use tamga_author::author::{RecordBuilder, can_be_founded};
use tamga_author::election::{ElectionPlan, shipped_election, shipped_elections};
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::{Body as _, DefinitionPart};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_ledger::succession::LinkKind;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

const NAME: &str = "election";

pub fn run(arguments: &ElectionRequest, session: &Session) -> CliResult {
    match arguments {
        ElectionRequest::Check(place) => {
            let election = read_plan(NAME, &place.definition, session)?;
            // The summary of an older definition says that it cannot be founded, and why.
            if !election.file().rehearsal && can_be_founded(election.rules_version()) {
                check_real_election(election.definition(), election.file().rules.cell_papers_min, None)
                    .map_err(|error| ceremony_error(&error))?;
            }
            let content = DefinitionSummary::new(&election);
            session.print(NAME, "clean", &content, || content.text(session.language()));
            Ok(())
        }
        ElectionRequest::Show(place) => {
            let election = read_plan(NAME, &place.definition, session)?;
            let content = DefinitionDetails::new(&election);
            session.print(NAME, "shown", &content, || content.text(session.language()));
            Ok(())
        }
        ElectionRequest::Copy(arguments) => copy::run(arguments, session),
        ElectionRequest::Import(arguments) => import::run(arguments, session),
        ElectionRequest::Parts { place, out } => write_parts(place, out, session),
        ElectionRequest::Submit(arguments) => submit_definition(arguments, session),
        ElectionRequest::SecondRound(arguments) => second_round::run(arguments, session),
        ElectionRequest::Correct(arguments) => successor::run(LinkKind::Correction, arguments, session),
        ElectionRequest::Repeat(arguments) => successor::run(LinkKind::RepeatElection, arguments, session),
        ElectionRequest::Compare(arguments) | ElectionRequest::VerifySecondRound(arguments) => {
            review::compare(arguments, session)
        }
        ElectionRequest::Sign(arguments) => link::sign(arguments, session),
        ElectionRequest::Link(arguments) => link::link(arguments, session),
        ElectionRequest::Revocations(arguments) => list_revocations(arguments, session),
        ElectionRequest::CopyRevocations(arguments) => copy_revocations(arguments, session),
        ElectionRequest::List => {
            let codes: Vec<&str> = shipped_elections().iter().map(|election| election.code).collect();
            #[derive(Serialize)]
            struct Codes<'a> {
                elections: &'a [&'a str],
            }
            session.print(NAME, "shown", &Codes { elections: &codes }, || format_shipped(&codes, session));
            Ok(())
        }
    }
}

/// Lists the built-in definitions with their titles.
fn format_shipped(codes: &[&str], session: &Session) -> String {
    let plans = codes.iter().filter_map(|code| Some((code, ElectionPlan::from_shipped(code).ok()?)));
    let width = codes.iter().map(|code| code.len()).max().unwrap_or(0);
    let lines = plans.map(|(code, plan)| {
        let title = &plan.file().title;
        format!("{code:<width$}  {}\n", session.language().select(&title.ky, &title.ru, &title.en))
    });
    lines.collect()
}

#[derive(Serialize)]
struct PartsOutput {
    /// The path of each definition part, with the digest that the genesis record lists for it, in order.
    parts: Vec<(String, Digest)>,
}

fn write_parts(place: &DefinitionOptions, out: &Path, session: &Session) -> CliResult {
    let election = read_plan(NAME, &place.definition, session)?;
    session.disk().create_dir_all(out).map_err(library_error)?;
    let (name, settings) = SettingsFile::render(&election)?;
    write_file(session.disk(), &out.join(name), settings.as_bytes())?;
    let mut content = PartsOutput { parts: Vec::new() };
    for (number, part) in election.parts().iter().enumerate() {
        let path = out.join(format!("part-{number}.cbor"));
        let bytes = part.to_bytes();
        write_file(session.disk(), &path, &bytes)?;
        content.parts.push((path.display().to_string(), part_digest(&bytes)));
    }
    session.print(NAME, "written", &content, || {
        content.parts.iter().map(|(path, digest)| format!("{digest}  {path}")).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}

/// Submits the definition's parts. They must be exactly the parts that the genesis record lists, in the same order, or
/// the ledger would reject them.
fn submit_definition(arguments: &ElectionSubmitOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let due = &opened.trust.election().parts;
    let mut parts = Vec::with_capacity(arguments.parts.len());
    match &arguments.parts[..] {
        [definition]
            if definition.is_dir()
                || definition.extension().is_some_and(|end| end == "toml")
                || definition.to_str().and_then(shipped_election).is_some() =>
        {
            parts.extend_from_slice(read_plan(NAME, definition, session)?.parts());
            if parts.iter().map(|part| part_digest(&part.to_bytes())).ne(due.iter().copied()) {
                let definition = definition.display();
                return Err(usage_error!(
                    "cli.definition_mismatch",
                    "{definition}: this election was not founded on this definition; use the one that everyone signed",
                    definition
                ));
            }
        }
        paths => {
            for (position, path) in paths.iter().enumerate() {
                let bytes = read_file(session.disk(), path, RECORD_BYTES_MAX as u64)?;
                let digest = part_digest(&bytes);
                if due.get(position) != Some(&digest) {
                    let file = path.display();
                    if due.contains(&digest) {
                        return Err(usage_error!(
                            "cli.parts_out_of_order",
                            "{file} is out of order: list the parts in order",
                            file
                        ));
                    }
                    let title = &opened.trust.election().title;
                    let found = SettingsFile::title(&**session.disk(), path);
                    return Err(localized_error("cli.part_of_other_definition", |language| {
                        let own = language.select(&title.ky, &title.ru, &title.en);
                        let found = found.as_deref().unwrap_or("?");
                        say!(
                            language,
                            "{file} belongs to another definition ({found}); this election was founded on the \
                             definition of “{own}”",
                            file,
                            found,
                            own
                        )
                    }));
                }
                parts.push(DefinitionPart::from_unsigned(&bytes).map_err(library_error)?);
            }
        }
    }
    if parts.len() != due.len() {
        return Err(usage_error!(
            "cli.definition_parts_missing",
            "give all the parts that the genesis record lists ({due})",
            due = due.len()
        ));
    }
    let draft = |builder: &RecordBuilder, commission: PublicKey| {
        parts.iter().map(|part| builder.draft(Scope::Election, &[commission], part)).collect()
    };
    submit_all(NAME, &opened, &arguments.submit, draft, session)
}
