//! Tests paper protocols against a ledger, for `tamga protocols compare --html` and the start page.
//!
//! | module | purpose |
//! |---|---|
//! | `table` | reads the papers' figures from a table, and turns typed figures into one |

mod table;

pub use table::{PaperForm, read_papers};

use crate::support::error::{Failure, invalid_file, library_error, usage_error};
use crate::support::files::shell_quote;
use crate::support::session::Session;
use sha2::{Digest as _, Sha256};
use tamga_import::election::{HiddenCounts, TypedProtocol};
use tamga_ledger::kinds::{Form, LineValue};
use tamga_ledger::state::State;
use tamga_pictures::prepare_pages;
use tamga_verify::court::{Exhibit, ExhibitFile, ExhibitInputs, MakeError, PaperProtocol};
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;

/// A file that a user has given, with its name.
#[derive(Debug, Clone)]
pub struct NamedFile {
    pub name: String,
    pub bytes: Vec<u8>,
}

impl NamedFile {
    fn into_exhibit(self, pages: Vec<Vec<u8>>) -> ExhibitFile {
        ExhibitFile { name: self.name, sha256: hex::encode(Sha256::digest(&self.bytes)), pages }
    }
}

/// Hashes a report's files, removes the pictures' metadata, and writes the command that repeats the report. `options`
/// are the arguments that say how to read the table.
pub fn prepare_inputs(
    table: NamedFile,
    options: Vec<String>,
    pictures: Vec<NamedFile>,
    ledger: &VerifiedSource<'_>,
    language: Language,
) -> Result<ExhibitInputs, Failure> {
    if ledger.trust.election().is_unofficial() {
        return Err(usage_error!("cli.papers_unofficial", "a parallel count has no outcome that a paper could change"));
    }
    // A name that starts with a hyphen would be read as an option.
    let to_path = |name: &str| if name.starts_with('-') { format!("./{name}") } else { name.to_owned() };
    let mut words = vec![to_path(&table.name)];
    words.extend(options);
    words.extend(pictures.iter().flat_map(|picture| ["--picture".to_owned(), to_path(&picture.name)]));
    let command = format!(
        "tamga protocols compare COPY {} --genesis {} --lang {} --html report.html",
        words.iter().map(shell_quote).collect::<Vec<_>>().join(" "),
        ledger.trust.election_id(),
        language.code()
    );
    let prepare = |picture: NamedFile| match prepare_pages(&picture.bytes) {
        Ok(pages) => Ok(picture.into_exhibit(pages)),
        Err(error) => Err(invalid_file(picture.name.as_ref(), error)),
    };
    let pictures = pictures.into_iter().map(prepare).collect::<Result<_, _>>()?;
    let pages = vec![table.bytes.clone()];
    Ok(ExhibitInputs { table: table.into_exhibit(pages), pictures, command })
}

/// Tests the papers of a table against an audited ledger. `remote` has their votes for other constituencies.
pub fn examine_papers<'a>(
    typed: &[TypedProtocol],
    remote: &HiddenCounts,
    form: &'a Form,
    ledger: &'a VerifiedSource<'a>,
    state: &'a State,
    session: &Session,
) -> Result<Exhibit<'a>, Failure> {
    let add_up = |(number, counts): &(u32, Vec<u64>)| (*number, counts.iter().copied().fold(0, u64::saturating_add));
    let to_paper = |one: &TypedProtocol| PaperProtocol {
        unit: one.unit,
        lines: one.lines.iter().map(|(code, value)| LineValue { code: code.clone(), value: *value }).collect(),
        counts: one.counts.clone(),
        remote_ballots: remote.get(&one.row).into_iter().flatten().map(add_up).collect(),
    };
    let papers: Vec<PaperProtocol> = typed.iter().map(to_paper).collect();
    // No unit has that many ballots, and the tally's sums rely on it.
    let is_impossible = |paper: &&PaperProtocol| {
        let figures = paper.counts.iter().flatten().chain(paper.lines.iter().map(|line| &line.value));
        figures.chain(paper.remote_ballots.values()).any(|figure| *figure > u64::from(u32::MAX))
    };
    if let Some(paper) = papers.iter().find(is_impossible) {
        let station = state.definition().station_code(paper.unit.station);
        return Err(usage_error!("cli.paper_figure_too_large", "a figure of station {station} is too large", station));
    }
    let exhibit =
        session.progress("reading bundles").run(|progress| Exhibit::new(&papers, form, ledger, state, progress));
    exhibit.map_err(|error| match error {
        MakeError::Verify(error) => Failure::Verify(error),
        error => library_error(error),
    })
}
