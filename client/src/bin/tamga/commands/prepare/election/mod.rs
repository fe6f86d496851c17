//! `tamga election`: works with the files that define an election. Only `submit` and the commands about
//! a second round need a ledger.

mod copy;
mod import;
mod omitted;
mod rounds;
mod second_round;
mod show;

pub(crate) use import::{left_out, refused};
pub(crate) use omitted::OmittedView;

use crate::args::{ElectionCommand, ElectionPlace, ElectionSubmit};
use crate::ceremony::Beside;
use crate::failure::{Done, Failure, failed, said, said_in, unread};
use crate::governance::{read as read_file, write};
use crate::output::{Output, open_source};
use crate::submit::submit_all;
use serde::Serialize;
use show::{Shown, Summary};
use std::path::Path;
use std::sync::Arc;
use tamga_client::author::Scribe;
use tamga_client::document::DOCUMENT_BYTES_MAX;
use tamga_client::document::Problems;
use tamga_client::election::{ElectionPlan, Folder, shipped_election, shipped_elections};
use tamga_client::verify::{Opened, Weight};
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::{Body as _, DefinitionPart};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_platform::disk::Disk;
use tamga_words::say;

const NAME: &str = "election";
/// A definition's main file, which names the others.
pub(crate) const MAIN_FILE: &str = "election.toml";

pub(crate) fn run(arguments: &ElectionCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        ElectionCommand::Check(place) => {
            let election = read_plan(NAME, place, &**disk, output)?;
            let content = Summary::of(&election);
            output.print(NAME, "clean", &content, || content.text(output.language()));
            Ok(())
        }
        ElectionCommand::Show(place) => {
            let election = read_plan(NAME, place, &**disk, output)?;
            let content = Shown::of(&election);
            output.print(NAME, "shown", &content, || content.text(output.language()));
            Ok(())
        }
        ElectionCommand::Copy(arguments) => copy::run(arguments, disk, output),
        ElectionCommand::Import(arguments) => import::run(arguments, disk, output),
        ElectionCommand::Parts { place, out } => parts(place, out, disk, output),
        ElectionCommand::Submit(arguments) => submit(arguments, disk, output),
        ElectionCommand::SecondRound(arguments) => second_round::run(arguments, disk, output),
        ElectionCommand::VerifySecondRound(arguments) => rounds::verify(arguments, disk, output),
        ElectionCommand::Revocations(arguments) => rounds::list_revocations(arguments, disk, output),
        ElectionCommand::CopyRevocations(arguments) => rounds::copy_revocations(arguments, disk, output),
        ElectionCommand::List => {
            let codes: Vec<&str> = shipped_elections().iter().map(|election| election.code).collect();
            #[derive(Serialize)]
            struct Codes<'a> {
                elections: &'a [&'a str],
            }
            output.print(NAME, "shown", &Codes { elections: &codes }, || codes.join("\n"));
            Ok(())
        }
    }
}

#[derive(Serialize)]
struct Parts {
    /// Each part's path and its digest in the genesis record, in order.
    parts: Vec<(String, Digest)>,
}

fn parts(place: &ElectionPlace, out: &Path, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let election = read_plan(NAME, place, &**disk, output)?;
    disk.create_dir_all(out).map_err(failed)?;
    let (name, beside) = Beside::of(&election)?;
    write(disk, &out.join(name), beside.as_bytes())?;
    let mut content = Parts { parts: Vec::new() };
    for (number, part) in election.parts().iter().enumerate() {
        let path = out.join(format!("part-{number}.cbor"));
        let bytes = part.to_bytes();
        write(disk, &path, &bytes)?;
        content.parts.push((path.display().to_string(), part_digest(&bytes)));
    }
    output.print(NAME, "written", &content, || {
        content.parts.iter().map(|(path, digest)| format!("{digest}  {path}")).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}

/// Submits the definition's parts. They must match the genesis record's list and order, or nodes would refuse them.
fn submit(arguments: &ElectionSubmit, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let due = &opened.trust.election().parts;
    let mut parts = Vec::with_capacity(arguments.parts.len());
    match &arguments.parts[..] {
        [definition]
            if definition.is_dir()
                || definition.extension().is_some_and(|end| end == "toml")
                || definition.to_str().and_then(shipped_election).is_some() =>
        {
            let place = ElectionPlace { definition: definition.clone() };
            parts.extend_from_slice(read_plan(NAME, &place, &**disk, output)?.parts());
            if parts.iter().map(|part| part_digest(&part.to_bytes())).ne(due.iter().copied()) {
                let definition = definition.display();
                return Err(said!(
                    "{definition}: this election was not founded on this definition; take the one that all have signed",
                    definition
                ));
            }
        }
        paths => {
            for (position, path) in paths.iter().enumerate() {
                let bytes = read_file(disk, path, RECORD_BYTES_MAX as u64)?;
                let digest = part_digest(&bytes);
                if due.get(position) != Some(&digest) {
                    let file = path.display();
                    if due.contains(&digest) {
                        return Err(said!("{file} stands at the wrong place: name the parts in their order", file));
                    }
                    let (title, found) = (&opened.trust.election().title, Beside::title(&**disk, path));
                    return Err(said_in(|language| {
                        let own = language.of(&title.ky, &title.ru, &title.en);
                        let found = found.as_deref().unwrap_or("?");
                        say!(
                            language,
                            "{file} belongs to another definition ({found}); this election was founded on that of “{own}”",
                            file,
                            found,
                            own
                        )
                    }));
                }
                parts.push(DefinitionPart::from_bytes(&bytes).map_err(failed)?);
            }
        }
    }
    if parts.len() != due.len() {
        return Err(said!("the genesis record lists {due} parts: name all of them", due = due.len()));
    }
    let draft = |scribe: &Scribe, commission: PublicKey| {
        parts.iter().map(|part| scribe.draft(Scope::Election, &[commission], part)).collect()
    };
    submit_all(NAME, &opened, &arguments.submit, draft, disk, output)
}

/// The errors found in a definition.
#[derive(Serialize)]
struct Faults<'a> {
    definition: String,
    #[serde(flatten)]
    problems: &'a Problems,
}

/// Reads and validates a definition, printing any errors under the name of `command`.
pub(crate) fn read_plan(
    command: &str,
    place: &ElectionPlace,
    disk: &dyn Disk,
    output: &Output,
) -> Result<ElectionPlan, Failure> {
    let path = &place.definition;
    let result = match path.to_str().and_then(shipped_election) {
        Some(shipped) => ElectionPlan::shipped(shipped.code),
        None if path.is_dir() => from_disk(&path.join(MAIN_FILE), disk)?,
        None => from_disk(path, disk)?,
    };
    result.map_err(|problems| {
        let content = Faults { definition: path.display().to_string(), problems: &problems };
        let total = problems.total;
        output.print(command, "faults", &content, || {
            let language = output.language();
            say!(language, "{problems}\nFaults: {total}", problems = language.fault(&problems.to_string()), total)
        });
        Failure::Shown(Weight::Refuted)
    })
}

/// Reads a definition from disk. An unreadable main file is the outer error; problems in the definition are the inner.
fn from_disk(path: &Path, disk: &dyn Disk) -> Result<Result<ElectionPlan, Problems>, Failure> {
    let (folder, name) = Folder::of(disk, path);
    if let Err(error) = disk.read(path, DOCUMENT_BYTES_MAX) {
        let known = shipped_elections().iter().map(|election| election.code).collect::<Vec<_>>().join(", ");
        return Err(unread(path, error).and(&known));
    }
    Ok(ElectionPlan::read(&folder, &name))
}
