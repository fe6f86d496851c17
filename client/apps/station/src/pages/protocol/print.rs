//! The official printout of a protocol, in Kyrgyz and Russian, and the blank form that has the same layout.

use crate::Count;
use crate::context::format_date_time;
use crate::pages::layout::render_page;
use crate::pages::paper::{in_paper_languages, render_print_button};
use crate::pages::{PageState, place_title};
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::sync::Arc;
use tamga_author::paper_protocol::Sheet;
use tamga_labels::ballot;
use tamga_labels::links::{encode_protocol, qr_svg};
use tamga_labels::names::{candidate_name, station_title};
use tamga_ledger::kinds::{Constituency, Protocol};
use tamga_ledger::summary::paper_code;
use tamga_platform::calendar::BishkekTime;
use tamga_protocol_form::{line_title, position_labels, votes_title};
use tamga_web::{PageLanguage, url};
use tamga_words::{Language, say};

/// A longer ballot is printed in two columns, which leaves room for the signatures on the same sheet.
const SINGLE_COLUMN_ROWS_MAX: usize = 8;

pub(super) async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let count = site.desk().counting().signed_count();
    let protocol = count.as_ref().and_then(Count::protocol);
    let (Some(count), Some(protocol), Some(sheet)) = (count, protocol, site.desk().sheet(None, &[])) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let main = html! {
        (render_print_button(language))
        (super::secret_sheet::render_link(&site, language))
        article.paper.official id="protocol" {
            (render_title(&site, language))
            @if let Some(earlier) = count.corrects {
                p { (in_paper_languages(language, |language| {
                    say!(language, "This protocol replaces the one with code {code}.", code = paper_code(&earlier))
                })) }
            }
            (render_lines(&sheet, Some(&protocol), language))
            @if let Some(own) = sheet.own.filter(|_| !protocol.counts.is_empty()) {
                (render_votes(&site, own, &protocol.counts, language))
            }
            (render_hidden_cells(&protocol, language))
            (render_closing(&site, &count, &protocol, language))
        }
    };
    render_page(&site, language, "/protocol/print", &main)
}

/// Renders a protocol without figures, to be filled in by hand.
pub(in crate::pages) fn render_blank(site: &PageState, sheet: &Sheet<'_>, language: Language) -> Html {
    html! {
        (render_print_button(language))
        article.paper.official.blank {
            (render_title(site, language))
            (render_lines(sheet, None, language))
            @for ballot in sheet.own.iter().chain(&sheet.others) { (render_votes(site, ballot, &[], language)) }
            section.closing {
                (render_place(site, language))
                (render_seals(&[], language))
                (render_signatures(site, None, language))
                div.verification { (render_stamp_place(language)) }
            }
        }
    }
}

fn render_title(site: &PageState, language: Language) -> Html {
    let title =
        in_paper_languages(language, |language| language.say("Precinct commission's protocol of the hand count"));
    render_letterhead(site, &title, language)
}

/// Renders the top of an official printout: its title, the election, its date and the station.
pub(in crate::pages) fn render_letterhead(site: &PageState, title: &Html, language: Language) -> Html {
    let desk = site.desk();
    let election = &desk.context().election().title;
    html! {
        div.letterhead {
            p {
                (in_paper_languages(language, |language| language.select(&election.ky, &election.ru, &election.en)))
                " · " (BishkekTime::new(desk.station().opens_ms).dotted_date())
            }
            h1 { (title) }
            (render_place(site, language))
        }
    }
}

/// Renders the station's name. It is repeated above the signatures, in case they are printed on a sheet of their own.
fn render_place(site: &PageState, language: Language) -> Html {
    let desk = site.desk();
    let title = station_title(&desk.station().title, desk.station().station_kind, language);
    html! {
        p.place { (in_paper_languages(language, |language| place_title(desk.definition(), desk.unit(), language))) " · " (title) }
    }
}

/// Renders the form's lines. As in the ledger, lines that would reveal hidden counts have no figure.
fn render_lines(sheet: &Sheet<'_>, protocol: Option<&Protocol>, language: Language) -> Html {
    let is_hidden = protocol.is_some_and(|protocol| protocol.counts.is_empty());
    html! {
        table.list {
            @for (index, line) in sheet.form.lines.iter().enumerate() {
                @let value = protocol.and_then(|protocol| protocol.lines.get(index));
                tr {
                    td.number { (line.code) }
                    td { (in_paper_languages(language, |language| line_title(line, language))) }
                    td.n.figure {
                        @if is_hidden && line.discloses.is_true() { "—" } @else if let Some(value) = value { (value.value) }
                    }
                }
            }
        }
    }
}

fn render_votes(site: &PageState, ballot: &Constituency, counts: &[u64], language: Language) -> Html {
    let definition = site.desk().definition();
    // A candidate's number is printed once, in a column of its own.
    let name = |index: usize, language: Language| match ballot.candidates.get(index) {
        Some(candidate) => candidate_name(candidate, language).into_owned(),
        None => position_labels(definition, ballot, language).into_iter().nth(index).unwrap_or_default(),
    };
    let positions = ballot.positions();
    let rows = if positions > SINGLE_COLUMN_ROWS_MAX { positions.div_ceil(2) } else { positions.max(1) };
    html! {
        section.votes {
            h2 { (in_paper_languages(language, |language| votes_title(definition, ballot.number, language))) }
            div {
                @for first in (0..positions).step_by(rows) {
                    table.list {
                        @for index in first..positions.min(first + rows) {
                            tr {
                                td.number { @if let Some(number) = ballot::number(definition, ballot, index) { (number) } }
                                td { (in_paper_languages(language, |language| name(index, language))) }
                                td.n.figure { @if let Some(votes) = counts.get(index) { (votes) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Renders the number of ballots in each hidden cell. Their votes are not printed, because the printout is public.
fn render_hidden_cells(protocol: &Protocol, language: Language) -> Html {
    let cells = protocol.cells.iter().filter(|cell| cell.papers > 0);
    let cells: Vec<String> = cells.map(|cell| format!("№\u{a0}{}:\u{a0}{}", cell.constituency, cell.papers)).collect();
    html! {
        @if !cells.is_empty() {
            p {
                (in_paper_languages(language, |language| {
                    language.say("Ballots whose votes only appear in the national total, by constituency")
                }))
                ": " strong { (cells.join("; ")) }
            }
        }
    }
}

fn render_seals(seals: &[String], language: Language) -> Html {
    html! {
        p {
            (in_paper_languages(language, |language| language.say("Seal numbers on the packed ballots")))
            ": " @if seals.is_empty() { span.blank-line {} } @else { strong { (seals.join(", ")) } }
        }
    }
}

/// Renders a signature line for each appointed member, including those without a key. `signed` is the protocol with its
/// signers, whose keys are named so that a reader of the QR code can tell who signed.
pub(super) fn render_signatures(site: &PageState, signed: Option<(&Count, &Protocol)>, language: Language) -> Html {
    let signers = signed.map(|(count, _)| count.signers()).unwrap_or_default();
    let dissenting = signed.map_or(&[][..], |(_, protocol)| &protocol.dissenting);
    let with_keys = site.members().into_iter().enumerate().map(|(index, member)| {
        (site.role(index, &member), site.public_key(&member).ok().map(|key| key.id()), member.name)
    });
    let without_keys = site.members_without_keys().into_iter().map(|(name, role)| (role, None, name));
    let mut members: Vec<_> = with_keys.chain(without_keys).collect();
    members.sort_by_key(|(role, ..)| *role as u8);
    html! {
        ul.signatories {
            @for (role, key, name) in members {
                li {
                    span {
                        small {
                            (in_paper_languages(language, |language| role.title(language)))
                            @if let Some(key) = key.filter(|key| signers.contains(&(*key, true))) {
                                " · " (hex::encode(&key.0[..4]))
                            }
                        }
                        (name)
                        @if key.is_some_and(|key| dissenting.contains(&key)) {
                            small {
                                (in_paper_languages(language, |language| language.say("with a dissenting opinion")))
                            }
                        }
                    }
                    span.blank-line {}
                }
            }
        }
    }
}

/// Renders the seals, the signatures and the QR codes that carry the signed record. A single code is next to the
/// signatures, and several follow them.
fn render_closing(site: &PageState, count: &Count, protocol: &Protocol, language: Language) -> Html {
    let home = site.plan.site.as_ref().map(|site| format!("{}{}", site.trim_end_matches('/'), url(language, "")));
    let station = site.desk().unit().station;
    let texts =
        count.submission().map(|one| encode_protocol(&one.signed, station, home.as_deref())).unwrap_or_default();
    let code = count.record().map(|record| paper_code(&record)).unwrap_or_default();
    let label = language.say("This QR code holds the signed protocol");
    let codes = html! {
        @for (part, text) in (1..).zip(&texts) {
            figure {
                @if let Some(svg) = qr_svg(text) {
                    div.qr role="img" aria-label=(label) data-text=(text) { (Html::from_already_escaped(svg)) }
                }
                figcaption {
                    @if texts.len() > 1 { strong { (code) " · " (part) "/" (texts.len()) } br; }
                    (in_paper_languages(language, |language| language.say("This QR code holds the signed protocol")))
                }
            }
        }
    };
    html! {
        section.closing {
            (render_place(site, language))
            (render_seals(&protocol.seals, language))
            div.signing {
                (render_signatures(site, Some((count, protocol)), language))
                @if texts.len() == 1 { (codes) }
            }
            (render_verification(site, count, &code, language))
        }
        @if texts.len() > 1 { div.codes { (codes) } }
    }
}

fn render_stamp_place(language: Language) -> Html {
    html! { div.stamp { (in_paper_languages(language, |language| language.say("Place for the stamp"))) } }
}

/// Renders the space for the commission's stamp, and the short code with which anyone can look up the protocol.
fn render_verification(site: &PageState, count: &Count, code: &str, language: Language) -> Html {
    let address = site.plan.site.as_ref().map(|site| format!("{}/p/{code}", site.trim_end_matches('/')));
    let status = |language: Language| match count.leaf {
        Some(leaf) => say!(language, "The protocol is in the ledger: entry {leaf}.", leaf),
        None => say!(
            language,
            "Printed before the protocol was in the ledger. It will not appear there before {time}.",
            time = format_date_time(site.desk().protocol_due_ms())
        ),
    };
    html! {
        div.verification {
            (render_stamp_place(language))
            div {
                @if let Some(signed_ms) = count.signed_ms {
                    p {
                        (in_paper_languages(language,
                            |language| language.say_as("protocol", "Signed"))) ": " (format_date_time(signed_ms))
                    }
                }
                p {
                    (in_paper_languages(language,
                        |language| language.say("Code on the paper protocol"))) ": " strong.code {
                        (code)
                    }
                }
                p { (in_paper_languages(language, status)) }
                @if let Some(address) = &address { p #short-address { (address) } }
            }
        }
    }
}
