//! A pile: all the ballots of one other constituency.
//!
//! A station has a few ballots for each of many constituencies, so only positions with votes are typed, and the others
//! count as 0. A pile that is entirely blank is an error, because the typist may have overlooked it.

use super::{FieldGroup, ProtocolForm};
use tamga_author::paper_protocol::Figures;
use tamga_ledger::kinds::Constituency;
use tamga_web::FormData;

/// Returns the name under which a whole pile is rejected.
pub(super) fn error_name(constituency: u32) -> String {
    format!("pile-{constituency}")
}

impl ProtocolForm<'_> {
    /// Parses a pile. It yields no figures if it is rejected.
    pub(super) fn parse_pile(&self, group: &FieldGroup, ballot: &Constituency, form: &mut FormData) -> Figures {
        let name = error_name(ballot.number);
        let inputs = || group.fields.iter().map(|(field, _)| (*field, self.field_name(*field)));
        if inputs().all(|(_, input)| form.text(&input).is_empty()) {
            form.reject(&name, self.language.say("Enter this pile's votes, or 0 if it has no ballots."));
            return Figures::new();
        }
        let figures: Figures = inputs()
            .filter_map(|(field, input)| match form.text(&input) {
                "" => Some((field, 0)),
                _ => Some((field, form.number(&input, self.language)?)),
            })
            .collect();
        if figures.len() == group.fields.len() { figures } else { Figures::new() }
    }
}
