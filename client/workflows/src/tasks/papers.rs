//! The start page's test of paper protocols against a ledger.

use super::Tasks;
use crate::papers::{NamedFile, PaperForm, examine_papers, prepare_inputs, read_papers};
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::import_report::report_import_error;
use crate::support::ledger::{require_definition, select_form};
use crate::support::source::{open_source, scratch_space};
use crate::table::TableInput;
use tamga_verify::verify::{FailureKind, VerifiedSource};

const NAME: &str = "protocols";

impl Tasks<'_> {
    /// Returns the fields for typing a station's paper protocol.
    pub fn read_paper_form(&self, station: &str) -> Result<PaperForm, Failure> {
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
        PaperForm::new(&require_definition(&opened)?, station, self.session.language())
    }

    /// Makes the report of `tamga protocols compare --html`.
    pub fn report_on_papers(&self, table: NamedFile, pictures: Vec<NamedFile>) -> CliResult {
        let session = self.session;
        let language = session.language();
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let opened =
            VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(self.session.disk()));
        let definition = require_definition(&opened)?;
        let form = select_form(&definition, None)?;
        let read = read_papers(&TableInput::new(&table.bytes[..]), &definition, form);
        let ((typed, remote), _) =
            read.map_err(|error| match report_import_error(NAME, table.name.as_ref(), error, session) {
                Failure::Reported(_) => Failure::Reported(FailureKind::Unchecked),
                other => other,
            })?;
        if typed.protocols.is_empty() {
            return Err(usage_error!("cli.papers_without_figures", "no figures were given"));
        }
        let inputs = prepare_inputs(table, Vec::new(), pictures, &opened, language)?;
        let (_, state) = require_audit(NAME, &opened, language, session)?;
        let exhibit = examine_papers(&typed.protocols, &remote, form, &opened, &state, session)?;
        session.deliver_page(None, || exhibit.render_report(&inputs, language))?;
        session.print_verified(NAME, &exhibit, || exhibit.describe_outcomes(language));
        Ok(())
    }
}
