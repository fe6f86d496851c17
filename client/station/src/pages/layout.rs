//! The layout that all station pages share.

use super::PageState;
use axum::http::{HeaderName, header};
use axum::response::{IntoResponse as _, Response};
use maud::{DOCTYPE, Markup, html};
use tamga_device::{DeliveryStage, PendingRecord};
use tamga_words::{Language, say};

/// Returns the path and title of each page in the navigation.
const fn navigation(language: Language) -> [(&'static str, &'static str); 4] {
    [
        ("", language.say("Identify")),
        ("/day", language.say("Election day")),
        ("/protocol", language.say("Protocol")),
        ("/paper", language.say("Printouts")),
    ]
}

/// Parses the language code in a URL.
pub(super) fn parse_language(code: &str) -> Option<Language> {
    Language::ALL.into_iter().find(|language| language_code(*language) == code)
}

pub(super) const fn language_code(language: Language) -> &'static str {
    language.select("ky", "ru", "en")
}

pub(super) fn render_page(site: &PageState, language: Language, path: &str, main: &Markup) -> Response {
    let desk = site.desk();
    // Take the last matching prefix, so that a printable page belongs to the page that links to it.
    let pages = navigation(language);
    let own = pages.iter().rfind(|(address, _)| path.starts_with(address)).copied();
    let (here, title) = own.unwrap_or_default();
    let unit = desk.unit();
    let place = say!(language, "Station {station}, unit {unit}", station = unit.station, unit = unit.unit);
    let day = desk.day();
    let not_sent = desk.not_sent();
    let state = match (day.is_closed(), day.is_open(), day.is_offline()) {
        (true, ..) => language.say_as("unit", "closed"),
        (_, false, _) if day.has_begun() => language.say_as("unit", "suspended"),
        (_, false, _) => language.say_as("unit", "not open"),
        (.., true) => language.say_as("unit", "open, offline"),
        _ => language.say_as("unit", "open"),
    };
    let whole = html! {
        (DOCTYPE)
        html lang=(language_code(language)) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · " (place) }
                link rel="stylesheet" href="/station.css";
            }
            body {
                @if site.plan.rehearsal {
                    p.rehearsal { (language.say("Rehearsal: these votes do not count.")) }
                }
                header {
                    p.place { strong { (place) } " · " (state) }
                    nav {
                        @for (address, title) in pages {
                            a href=(format!("/{}{address}", language_code(language)))
                                aria-current=[(address == here).then_some("page")] { (title) }
                        }
                    }
                    nav.languages {
                        @for other in Language::ALL {
                            a href=(format!("/{}{path}", language_code(other))) lang=(language_code(other))
                                aria-current=[(other == language).then_some("true")] {
                                (other.of("Кыргызча", "Русский", "English"))
                            }
                        }
                    }
                }
                main { (main) }
                footer { (render_delivery_status(not_sent, &desk.waiting(), language)) }
            }
        }
    };
    let headers: [(HeaderName, &str); 1] = [(header::CONTENT_TYPE, "text/html; charset=utf-8")];
    (headers, whole.into_string()).into_response()
}

/// Renders a notice that says whether it is safe to switch the machine off. It is not safe while a record has only one
/// node's promise. If that node fails, this machine must resend the record.
fn render_delivery_status(not_sent: usize, waiting: &[PendingRecord], language: Language) -> Markup {
    html! {
        @if not_sent > 0 {
            p.waits { (say!(language, "{count} not sent yet", count = not_sent)) }
        } @else if waiting.iter().any(|one| one.stage == DeliveryStage::Promised) {
            p.waits { (language.say("Some records are not in the ledger yet: leave the program running.")) }
        } @else {
            p { (language.say("Everything is in the ledger.")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::RecordId;

    #[test]
    fn a_promise_of_one_node_is_not_the_ledger() {
        let promised = [PendingRecord { record: RecordId([1; 32]), stage: DeliveryStage::Promised }];
        let render =
            |not_sent, waiting: &[PendingRecord]| render_delivery_status(not_sent, waiting, Language::En).into_string();
        assert!(render(2, &promised).contains("2 not sent yet"));
        assert!(render(0, &promised).contains("leave the program running"));
        assert!(render(0, &[]).contains("Everything is in the ledger."));
    }
}
