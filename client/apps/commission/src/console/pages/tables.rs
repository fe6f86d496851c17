//! The territories' summary tables. They are added up from the audited protocols, so nobody types a figure.

use super::super::names;
use super::super::progress::count_table_protocols;
use super::super::steps::{has_current_table, table_constituencies};
use super::fields::{read_author, read_choice};
use super::page::{Page, route_draft_form};
use super::{Routes, result};
use axum::response::Response;
use maud::html;
use tamga_author::author::Draft;
use tamga_author::drafting::draft_territorial_table;
use tamga_labels::marks::Whose;
use tamga_ledger::kinds::Form;
use tamga_ledger::record::Scope;
use tamga_ledger::summary::TableChecker;
use tamga_web::{FormData, FormField};

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/tables", route_draft_form(render, read))
}

/// Returns a `(territory, constituency)` pair for each summary table that this console may sign.
fn tables(page: &Page) -> Vec<(u32, u32)> {
    let definition = page.definition();
    let territories = definition.territories().iter().map(|territory| territory.number);
    let own = territories.filter(|one| page.territory().is_none_or(|own| definition.territory_includes(own, *one)));
    own.flat_map(|one| table_constituencies(page.state(), one).into_iter().map(move |number| (one, number))).collect()
}

/// Returns the newest version of each protocol form.
pub(super) fn newest_forms(page: &Page) -> Vec<&Form> {
    let mut forms: Vec<&Form> = page.definition().forms().values().rev().collect();
    forms.dedup_by(|older, newer| older.code == newer.code);
    forms
}

fn read(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let choices =
        tables(page).into_iter().map(|(territory, number)| (format!("{territory}-{number}"), (territory, number)));
    let (territory, constituency) = read_choice(form, "table", choices, language)?;
    let protocol_form = match newest_forms(page)[..] {
        [only] => only,
        ref several => read_choice(form, "form", several.iter().map(|one| (one.code.clone(), *one)), language)?,
    };
    let author = read_author(page, form)?;
    let drafted =
        draft_territorial_table(&page.builder(), page.state(), territory, constituency, protocol_form, &[author]);
    drafted.map(|(draft, _)| draft).map_err(|error| form.reject("", language.translate_error(&error))).ok()
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let definition = page.definition();
    let forms: Vec<_> = newest_forms(page).into_iter().map(|one| (one.code.clone(), one.code.clone())).collect();
    let hint =
        language.say("A table adds up the protocols in the ledger. Compare it with the paper table before you sign.");
    let tables = tables(page);
    let legal = page.state().legal_at(page.now_ms);
    let ledger_legal = page.state().legal();
    let checker = TableChecker::new(page.state(), &ledger_legal);
    let main = html! {
        (form.render_errors(language))
        p {
            (hint)
        }
        @if tables.is_empty() { p { (language.say("This election has no territories.")) } } @else {
            form method="post" action=(page.url("/tables")) {
                @if forms.len() > 1 { (FormField::select("form", language.say("Protocol form"), forms).state(form)) }
                div.scroll tabindex="0" role="region" aria-label=(language.say("Summary tables")) { table.wide {
                    thead { tr {
                        th { (language.say("Territory")) } th { (language.say("Constituency")) }
                        th { (language.say("Protocols")) } th colspan="2" { (language.say("Summary table")) }
                    } }
                    tbody { @for (territory, constituency) in tables {
                        @let protocols = count_table_protocols(page.state(), &legal, territory, constituency);
                        @let is_current = has_current_table(page.state(), &checker, territory, constituency);
                        tr data-territory=(territory) data-current[is_current]
                            data-whose=(Whose::Territory(territory).and(Whose::Contest(constituency))) {
                            th scope="row" { (names::territory(definition, territory, language)) }
                            td { (names::place(definition, Scope::Constituency(constituency), language)) }
                            td.waits[!protocols.is_complete()] data-figure="counted due" {
                                (result::format_coverage(protocols, language))
                            }
                            td {
                                @if is_current {
                                    a href=(page.url(&format!("/tables/{territory}/{constituency}"))) {
                                        (language.say("signed and up to date"))
                                    }
                                }
                                @else if page.state().territorial_table(territory, constituency).is_some() {
                                    span.waits { (language.say("signed, but incomplete or out of date")) }
                                } @else { (language.say("not signed")) }
                            }
                            td { @if !is_current && protocols.n > 0 {
                                button.quiet name="table" value=(format!("{territory}-{constituency}")) {
                                    (language.say("Review before signing"))
                                }
                            } }
                        }
                    } }
                } }
            }
        }
    };
    page.render("/tables", language.say("Summary tables"), &main)
}
