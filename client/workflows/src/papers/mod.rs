//! Tests paper protocols against a ledger, for `tamga protocols compare --html` and the start page.
//!
//! | module | purpose |
//! |---|---|
//! | `form` | the fields in which a clerk types one paper |
//!
//! A table of papers is read like any other table of typed protocols, by `tamga_import`.

mod form;

pub use form::{PaperForm, write_paper_table};

use crate::support::error::{Failure, invalid_file, library_error, usage_error};
use crate::support::files::shell_quote;
use crate::support::session::Session;
use sha2::{Digest as _, Sha256};
use tamga_import::election::{HiddenCounts, TypedProtocol, TypedProtocols};
use tamga_ledger::kinds::{Form, LineValue};
use tamga_ledger::results::PaperProtocol;
use tamga_ledger::state::State;
use tamga_pictures::prepare_pages;
use tamga_tables::read::listed;
use tamga_verify::court::{Exhibit, ExhibitFile, ExhibitInputs, MakeError};
use tamga_verify::verify::VerifiedSource;

/// The papers that a user presents.
#[derive(Debug)]
pub enum GivenPapers {
    /// One paper, from a [`PaperForm`].
    Typed(TypedProtocol),
    Table(NamedFile),
}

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

/// Hashes a report's files, removes the pictures' metadata, and lists the arguments that repeat the report. `options`
/// say how the table was read into `typed`.
///
/// Fails if the table has figures that were not read, because the report would say that a paper agrees without them.
pub fn prepare_inputs(
    typed: &TypedProtocols,
    table: NamedFile,
    options: Vec<String>,
    pictures: Vec<NamedFile>,
    ledger: &VerifiedSource<'_>,
) -> Result<ExhibitInputs, Failure> {
    if ledger.trust.election().is_unofficial() {
        return Err(usage_error!("cli.papers_unofficial", "a parallel count has no outcome that a paper could change"));
    }
    if !typed.dropped.is_empty() {
        return Err(usage_error!(
            "cli.paper_figures_not_read",
            "these columns have figures that cannot be compared with the ledger: {columns}. Correct or remove them",
            columns = listed(&typed.dropped)
        ));
    }
    // A name that starts with a hyphen would be read as an option.
    let to_path = |name: &str| if name.starts_with('-') { format!("./{name}") } else { name.to_owned() };
    let mut words = vec![to_path(&table.name)];
    words.extend(options);
    words.extend(pictures.iter().flat_map(|picture| ["--picture".to_owned(), to_path(&picture.name)]));
    let arguments = words.iter().map(shell_quote).collect::<Vec<_>>().join(" ");
    let prepare = |picture: NamedFile| match prepare_pages(&picture.bytes) {
        Ok(pages) => Ok(picture.into_exhibit(pages)),
        Err(error) => Err(invalid_file(picture.name.as_ref(), error)),
    };
    let pictures = pictures.into_iter().map(prepare).collect::<Result<_, _>>()?;
    let pages = vec![table.bytes.clone()];
    Ok(ExhibitInputs { table: table.into_exhibit(pages), pictures, arguments })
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
        hidden_ballots: remote.get(&one.row).into_iter().flatten().map(add_up).collect(),
    };
    let papers: Vec<PaperProtocol> = typed.iter().map(to_paper).collect();
    // No unit has that many ballots, and the tally's sums rely on it.
    let is_impossible = |paper: &&PaperProtocol| {
        let figures = paper.counts.iter().flatten().chain(paper.lines.iter().map(|line| &line.value));
        figures.chain(paper.hidden_ballots.values()).any(|figure| *figure > u64::from(u32::MAX))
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
