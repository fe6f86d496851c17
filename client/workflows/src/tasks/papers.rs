//! The start page's test of paper protocols against a ledger.

use super::Tasks;
use crate::papers::{GivenPapers, NamedFile, PaperForm, examine_papers, prepare_inputs, write_paper_table};
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::import_report::report_import_error;
use crate::support::ledger::{require_definition, select_form};
use crate::support::source::{open_source, scratch_space};
use crate::table::TableInput;
use tamga_import::election::{HiddenCounts, TypedProtocols, read_confirmed_protocols};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::Language;

const NAME: &str = "protocols";

impl Tasks<'_> {
    /// Returns the fields for typing a station's paper protocol.
    pub fn read_paper_form(&self, station: &str) -> Result<PaperForm, Failure> {
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let definition = require_definition(&VerifiedSource::open(&*source, &place.pinned.genesis)?)?;
        PaperForm::new(&definition, select_form(&definition, None)?, station, self.session.language())
    }

    /// Makes the report of `tamga protocols compare --html`, with a translation into each other language.
    pub fn report_on_papers(&self, papers: GivenPapers, pictures: Vec<NamedFile>) -> CliResult {
        let session = self.session;
        let language = session.language();
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let opened =
            VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(self.session.disk()));
        let definition = require_definition(&opened)?;
        let form = select_form(&definition, None)?;
        let (table, (typed, remote)) = match papers {
            GivenPapers::Typed(paper) => {
                let bytes = write_paper_table(&paper, &definition, form, language)?;
                let typed = TypedProtocols { protocols: vec![paper], ..TypedProtocols::default() };
                (NamedFile { name: "papers.csv".to_owned(), bytes }, (typed, HiddenCounts::new()))
            }
            GivenPapers::Table(table) => {
                let read = self.read_papers(&table, &definition, form)?;
                (table, read)
            }
        };
        let inputs = prepare_inputs(&typed, table, Vec::new(), pictures, &opened)?;
        if typed.protocols.is_empty() {
            return Err(usage_error!("cli.papers_without_figures", "no figures were given"));
        }
        let (_, state) = require_audit(NAME, &opened, language, session)?;
        let exhibit = examine_papers(&typed.protocols, &remote, form, &opened, &state, session)?;
        session.deliver_page(None, || {
            let others = Language::ALL.into_iter().filter(|other| *other != language);
            let translations = others.map(|other| exhibit.render_report(&inputs, other)).collect();
            exhibit.render_report(&inputs, language).with_translations(translations)
        })?;
        session.print(NAME, "compared", &exhibit, || exhibit.describe_outcomes(language));
        Ok(())
    }

    fn read_papers(
        &self,
        table: &NamedFile,
        definition: &Definition,
        form: &Form,
    ) -> Result<(TypedProtocols, HiddenCounts), Failure> {
        let read = read_confirmed_protocols(&TableInput::new(&table.bytes[..]), definition, form, true);
        read.map(|(read, _)| read).map_err(|error| {
            match report_import_error(NAME, table.name.as_ref(), error, self.session) {
                Failure::Reported(_) => Failure::Reported(FailureKind::Unchecked),
                other => other,
            }
        })
    }
}
