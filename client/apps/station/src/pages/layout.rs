//! The header, the navigation and the footer of the station's pages, and the files that those pages load.

use super::{PageState, lock, recount, spare};
use crate::Desk;
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::path::Path;
use std::sync::Arc;
use tamga_device::{DeliveryStage, PendingRecord};
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_web::{Layout, script, stylesheet};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/station.css", get(|| async { stylesheet(include_str!("station.css")) }))
        .route("/form.css", get(|| async { stylesheet(tamga_protocol_form::STYLESHEET) }))
        .route("/desk.css", get(|| async { stylesheet(include_str!("desk.css")) }))
        .route("/station.js", get(|| async { script(include_str!("station.js")) }))
}

/// Returns the name of a unit, such as "Station 6, mobile box 1" for that station's second unit.
pub(crate) fn place_title(definition: &Definition, unit: UnitId, language: Language) -> String {
    let station = definition.station_code(unit.station);
    match unit.is_mobile() {
        true => say!(language, "Station {station}, mobile box {number}", station, number = unit.unit - 1),
        false => say!(language, "Station {station}, polling room", station),
    }
}

/// Like [`place_title`], but names the desk instead of the room if there is one.
pub(crate) fn place_title_of_desk(
    definition: &Definition,
    unit: UnitId,
    desk: Option<u32>,
    language: Language,
) -> String {
    match desk {
        Some(desk) => {
            say!(language, "Station {station}, desk {desk}", station = definition.station_code(unit.station), desk)
        }
        None => place_title(definition, unit, language),
    }
}

pub(super) fn desk_title(desk: &Desk, language: Language) -> String {
    place_title_of_desk(
        desk.definition(),
        desk.unit(),
        (desk.context().number() > 1 || desk.context().room().desks > 1).then(|| desk.context().number()),
        language,
    )
}

/// Returns the path and title of each page in the navigation.
fn navigation(site: &PageState, language: Language) -> Vec<(&'static str, &'static str)> {
    let mut pages = vec![("", language.say("Identify")), ("/day", language.say("Election day"))];
    if site.desk().context().is_further() {
        pages.push(("/paper", language.say("Printouts")));
        return pages;
    }
    if site.desk().context().desks_max() > 1 {
        pages.push(("/desks", language.say("Desks")));
    }
    if site.desk().has_scanner() {
        pages.push(("/scanner", language.say_as("station page", "Scanner")));
    }
    pages.extend([
        ("/protocol", language.say("Protocol")),
        ("/finish", language.say("End of the day")),
        ("/cases", language.say_as("station page", "Complaints")),
        ("/paper", language.say("Printouts")),
    ]);
    // A spare only has copies of the members' keys, so it cannot manage them.
    if site.desk().context().number() == 1 {
        pages.extend(lock(&site.links).iter().map(|(path, title)| (*path, title(language))));
    }
    pages
}

pub(super) fn render_page(site: &PageState, language: Language, path: &str, main: &Html) -> Response {
    let desk = site.desk();
    let mut pages = navigation(site, language);
    // Desk 1 rarely needs this page, and reaches it from "Desks".
    if desk.context().allows_spare() && (desk.context().number() > 1 || path == "/spare") {
        pages.push(("/spare", language.say("Spare computer")));
    }
    // Take the last matching prefix, so that a printable page belongs to the page that links to it.
    let (_, title) = pages.iter().rfind(|(address, _)| path.starts_with(address)).copied().unwrap_or_default();
    let place = desk_title(desk, language);
    let day = desk.day();
    let state = match (day.is_closed(), day.is_open(), day.is_offline()) {
        (true, ..) => language.say_as("unit", "closed"),
        (_, false, _) if day.has_begun() => language.say_as("unit", "suspended"),
        (_, false, _) => language.say_as("unit", "not open"),
        (.., true) => language.say_as("unit", "open, offline"),
        _ => language.say_as("unit", "open"),
    };
    let layout = Layout::new(language, path, &format!("{title} · {place}"))
        .place(html! { strong { (place) } " · " (state) })
        .rehearsal(site.plan.rehearsal)
        .stylesheet("/station.css")
        .stylesheet("/form.css")
        .stylesheet("/desk.css")
        .footer(html! {
            (render_delivery_status(desk.not_sent(), &desk.waiting(), language))
            script src="/station.js" defer {}
        });
    let unusable_list = site.unusable_list.get().filter(|_| desk.listed().is_none());
    let main = html! {
        @if let Some(render) = site.banner.get() { (render(language)) }
        @if let Some(list) = unusable_list { (render_unusable_file(list, language)) }
        @if desk.admission().has_forgotten_voters() && day.is_open() {
            p.notice.bad.screen #restored {
                (language.say("This computer does not know some voters who were admitted here. It may have been \
                     restored from a backup. Check the paper list for a signature before you give a ballot, and tell \
                     the commission."))
            }
        }
        (spare::render_notices(site, &day, language))
        (recount::render_order(site, language))
        (main)
    };
    pages.into_iter().fold(layout, |layout, (path, title)| layout.link(path, title)).render(&main)
}

/// Renders a warning about a file that the commission's services can send again.
pub(crate) fn render_unusable_file(path: &Path, language: Language) -> Html {
    let warning = say!(
        language,
        "{path} is damaged or unreadable. Keep this computer online until it has fetched the file again.",
        path = path.display()
    );
    html! { p.notice.bad { (warning) } }
}

/// Renders a notice that says whether all signed records have reached the ledger. A record that only one node has
/// promised does not count: if that node fails, this machine must resend the record.
fn render_delivery_status(not_sent: usize, waiting: &[PendingRecord], language: Language) -> Html {
    html! {
        @if not_sent > 0 {
            p.waits { (say!(language, "{count} not sent yet", count = not_sent)) }
        } @else if waiting.iter().any(|one| one.stage == DeliveryStage::Promised) {
            p.waits { (language.say("Some records are not in the ledger yet: leave the program running.")) }
        } @else {
            p { (language.say("Everything signed so far is in the ledger.")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::RecordId;

    #[test]
    fn promised_record_is_not_shown_as_being_in_the_ledger() {
        let promised = [PendingRecord { record: RecordId([1; 32]), stage: DeliveryStage::Promised }];
        let render =
            |not_sent, waiting: &[PendingRecord]| render_delivery_status(not_sent, waiting, Language::En).into_string();
        assert!(render(2, &promised).contains("2 not sent yet"));
        assert!(render(0, &promised).contains("leave the program running"));
        assert!(render(0, &[]).contains("Everything signed so far is in the ledger."));
    }
}
