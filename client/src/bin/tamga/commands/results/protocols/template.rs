//! `tamga protocols template`: writes an empty table of protocols with the right headings.

use super::args::ProtocolsTemplateArgs;
use crate::support::error::{CliResult, unknown_constituency, usage_error};
use crate::support::ledger::{require_definition, select_form};
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::spreadsheet::SpreadsheetFile;
use serde_json::json;
use tamga_import::election::protocol_headings;
use tamga_spreadsheets::Table;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

pub(super) fn run(arguments: &ProtocolsTemplateArgs, session: &Session) -> CliResult {
    let out = &arguments.out;
    let file = SpreadsheetFile::new(out)?;
    if out.exists() {
        return Err(usage_error!(
            "cli.template_exists",
            "{path} already exists, and may hold typed protocols: name another file with --out",
            path = out.display()
        ));
    }
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let definition = require_definition(&opened)?;
    let form = select_form(&definition, arguments.form.as_deref())?;
    let constituency = match (arguments.constituency, definition.constituencies()) {
        (Some(number), _) => Some(definition.constituency(number).ok_or_else(|| unknown_constituency(number))?),
        (None, [only]) => Some(only),
        (None, _) => None,
    };
    let language = session.language();
    let headings = protocol_headings(&definition, form, constituency, language);
    file.write(&[Table::new(form.code.as_str(), language, headings.iter().map(String::as_str))], session.disk())?;
    session.print("protocols", "written", &json!({ "file": out, "headings": headings }), || {
        say!(language, "written to {file}", file = out.display())
    });
    Ok(())
}
