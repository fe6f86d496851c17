//! Sets up the protocol form for this station. The scanner's page uses it for its counts too.

use super::PageState;
use tamga_author::paper_protocol::Sheet;
use tamga_protocol_form::{FieldNames, ProtocolForm, read_added_constituencies};
use tamga_web::FormData;
use tamga_words::Language;

/// Returns the protocol layout selected by the submitted fields or query parameters.
pub(super) fn sheet<'a>(site: &'a PageState, form: &FormData) -> Option<Sheet<'a>> {
    site.desk().sheet(form.get("form"), &read_added_constituencies(form))
}

pub(super) fn protocol_form<'a>(site: &'a PageState, sheet: &Sheet<'a>, language: Language) -> ProtocolForm<'a> {
    ProtocolForm::new(site.desk().definition(), sheet.clone(), FieldNames::Station, language)
        .with_known_ballots(site.desk().counting().known_ballots(sheet))
}
