//! The organisation's records that this inbox does not know, after a restore or a seizure.

use super::list::{ListQuery, ROWS_PER_PAGE};
use super::{Page, Visit};
use crate::ledger::{LedgerView, UnknownRecord};
use maud::{Html, html};
use tamga_web::{FormData, url};
use tamga_words::{Language, say};

impl UnknownRecord {
    /// Describes the record beside the inbox's own copy, in a few lines.
    #[must_use]
    pub fn describe(&self, language: Language) -> Vec<String> {
        let join = |counts: &[u64]| match counts {
            [] => "–".to_owned(),
            _ => counts.iter().map(u64::to_string).collect::<Vec<_>>().join(", "),
        };
        let mut lines = vec![
            say!(language, "Entry {leaf} on the ledger: {counts}", leaf = self.leaf, counts = join(&self.counts)),
            say!(language, "In this inbox: {counts}", counts = join(self.own_counts.as_deref().unwrap_or_default())),
        ];
        lines.extend(self.is_key_revoked.then(|| language.say("Its key has been revoked.").to_owned()));
        lines.extend(self.is_kept.then(|| language.say("You have kept this record.").to_owned()));
        lines
    }
}

pub(super) fn show(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let mut records = LedgerView::read(&visit.inbox).unknown;
    records.sort_by_key(|record| (record.is_kept, record.own_counts.is_none()));
    let (rows, pager) = ListQuery::new(visit, "/records", form).paginate(&records, ROWS_PER_PAGE);
    let newest = records.iter().filter(|record| !record.is_kept).map(|record| record.leaf).max();
    let main = html! {
        p {
            (language.say("Your organisation filed these records, but this inbox does not know them. After a restore, \
                keep them, and revoke again the links that you revoked after the backup. After a seizure, withdraw \
                those that you cannot confirm."))
        }
        @if let Some(leaf) = newest { (render_button("keep-all", leaf, language.say("Keep all"), language)) }
        table #records.list {
            @for record in rows {
                tr {
                    th scope="row" { (visit.describe_unit(record.unit.station, record.unit.unit)) }
                    td { @for line in record.describe(language) { div { (line) } } }
                    td {
                        @if !record.is_kept { (render_button("keep", record.leaf, language.say("Keep it"), language)) }
                        @if record.own_counts.is_some() {
                            (render_button("withdraw", record.leaf, language.say("Replace it with ours"), language))
                        } @else {
                            (render_button("withdraw", record.leaf, language.say("Withdraw it"), language))
                        }
                    }
                }
            }
        }
        (pager)
    };
    Ok(visit.render("/records", language.say("Unknown records"), &main))
}

fn render_button(name: &str, leaf: u64, title: &str, language: Language) -> Html {
    let question = language.say("This also takes its photographs down for good. Continue?");
    html! {
        form.row method="post" action=(url(language, "/records"))
            data-confirm=[(name == "withdraw").then_some(question)] {
            button.quiet name=(name) value=(leaf) { (title) }
        }
    }
}

pub(super) fn change(visit: &Visit, form: &FormData) -> Page {
    let [keep, keep_up_to, withdraw] = ["keep", "keep-all", "withdraw"].map(|name| form.text(name).parse::<u64>().ok());
    LedgerView::read(&visit.inbox).decide(&visit.inbox, withdraw.is_some(), |record| match withdraw.or(keep) {
        Some(leaf) => record.leaf == leaf,
        None => !record.is_kept && Some(record.leaf) <= keep_up_to,
    })?;
    show(visit, form)
}
