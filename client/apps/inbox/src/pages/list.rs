//! Search, filters, pages and export, which all the staff's lists share.

use super::{Page, Visit};
use crate::Role;
use crate::contacts::Contacts;
use crate::election::select_title;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::io;
use tamga_spreadsheets::{Form, Table};
use tamga_web::{FormData, FormField, url};
use tamga_words::say;
use tamga_words::spelling::same_heading;

pub(super) const ROWS_PER_PAGE: usize = 40;
const SEARCH_CHARS_MAX: usize = 60;
/// A shorter number is compared only with stations, because it is part of many phone numbers.
const PHONE_DIGITS_MIN: usize = 6;

/// The part of a list that a request asks for.
///
/// The filter is posted, and a search is never put in an address: it may be a name, which would stay in the history.
pub(super) struct ListQuery<'a> {
    visit: &'a Visit,
    path: &'static str,
    form: &'a FormData,
    search: String,
    /// The stations that the search names.
    stations: Vec<u32>,
}

impl<'a> ListQuery<'a> {
    pub(super) fn new(visit: &'a Visit, path: &'static str, form: &'a FormData) -> Self {
        let search: String = form.text("search").chars().take(SEARCH_CHARS_MAX).collect();
        let stations = visit.inbox.election().stations().find_all(&search);
        Self { visit, path, form, search, stations }
    }

    pub(super) fn has_status(&self, statuses: &[&str]) -> bool {
        let wanted = self.form.text("status");
        wanted.is_empty() || statuses.contains(&wanted)
    }

    /// Returns whether a row about these stations and people is in the chosen region, and matches the search.
    pub(super) fn matches(&self, stations: &[u32], people: &[u32], contacts: &Contacts, note: &str) -> bool {
        let region = self.form.text("in");
        let is_inside = |station: &u32| self.visit.inbox.election().region_key(*station) == Some(region);
        if !region.is_empty() && !stations.iter().any(is_inside) {
            return false;
        }
        if let Some(link) = self.search.strip_prefix(['№', '#']) {
            return link.trim().parse().is_ok_and(|link| people.contains(&link));
        }
        if self.stations.iter().any(|station| stations.contains(station)) {
            return true;
        }
        let mut known = people.iter().filter_map(|person| contacts.get(person));
        let wanted = simplify(&self.search);
        if wanted.chars().all(|letter| letter.is_ascii_digit()) {
            let digits = wanted.trim_start_matches('0');
            let is_phone = digits.len() >= PHONE_DIGITS_MIN && known.any(|one| simplify(&one.phone).contains(digits));
            return wanted.is_empty() || is_phone;
        }
        let text: String = known.map(|one| one.name.as_str()).chain([note]).map(simplify).collect();
        self.search.split_whitespace().all(|word| text.contains(&simplify(word)))
    }

    /// Returns the format, if the request is for a file.
    pub(super) fn export_form(&self) -> Option<Form> {
        Form::of_ending(self.form.text("export"))
    }

    pub(super) fn export(&self, table: &Table, form: Form) -> Page {
        let name = format!("{}.{}", self.path.trim_start_matches('/'), form.ending());
        Ok(download(&name, form.media_type(), table.write(form).map_err(io::Error::other)?))
    }

    pub(super) fn render_filter(&self, statuses: &[(&str, &str)]) -> Html {
        let Visit { inbox, person, language, .. } = self.visit;
        let language = *language;
        let options = |pairs: &[(&str, &str)]| {
            let all = [("", language.say_as("inbox", "All"))];
            all.iter().chain(pairs).map(|(value, title)| ((*value).to_owned(), (*title).to_owned())).collect()
        };
        let regions: Vec<_> = inbox.election().regions().map(|one| (&*one.ru, select_title(one, language))).collect();
        html! {
            form #filter method="post" action=(url(language, self.path)) {
                (FormField::text("search", language.say("Station, name, phone or № of a link")).value(&self.search))
                @if !regions.is_empty() && person.role == Role::Coordinator {
                    (FormField::select("in", language.say("Region"), options(&regions)).state(self.form))
                }
                (FormField::select("status", language.say("Status"), options(statuses)).state(self.form))
                button #find { (language.say("Search")) }
                button.quiet name="export" value="xlsx" { "↓ Excel" }
                button.quiet name="export" value="csv" { "↓ CSV" }
            }
        }
    }

    /// Renders a form that returns to the same part of the list. A button named `page` goes to another page.
    pub(super) fn render_form(&self, controls: &Html) -> Html {
        html! {
            form.row method="post" action=(url(self.visit.language, self.path)) autocomplete="off" {
                (controls)
                (self.render_position())
            }
        }
    }

    pub(super) fn render_position(&self) -> Html {
        html! {
            @for name in ["search", "in", "status", "page"] {
                @let value = if name == "search" { self.search.as_str() } else { self.form.text(name) };
                @if !value.is_empty() { input type="hidden" name=(name) value=(value); }
            }
        }
    }

    /// Returns the rows of the requested page, and the buttons that lead to its neighbours.
    pub(super) fn paginate<'r, T>(&self, rows: &'r [T], size: usize) -> (&'r [T], Html) {
        let language = self.visit.language;
        let pages = rows.len().div_ceil(size).max(1);
        let page = self.form.text("page").parse::<usize>().unwrap_or(1).clamp(1, pages);
        let controls = html! {
            span.pager data-rows=(rows.len()) {
                (say!(language, "Found: {count}. Page {page} of {pages}.", count = rows.len(), page, pages))
            }
            @if page > 1 { button.quiet name="page" value=(page - 1) { (language.say("Previous page")) } }
            @if page < pages { button.quiet name="page" value=(page + 1) { (language.say("Next page")) } }
        };
        (rows.chunks(size).nth(page - 1).unwrap_or_default(), self.render_form(&controls))
    }
}

pub(super) fn download(name: &str, media_type: &str, bytes: Vec<u8>) -> Response {
    let disposition = format!("attachment; filename=\"{name}\"");
    ([(header::CONTENT_TYPE, media_type), (header::CONTENT_DISPOSITION, disposition.as_str())], bytes).into_response()
}

fn simplify(text: &str) -> String {
    same_heading(&text.replace(|letter: char| !letter.is_alphanumeric(), ""))
}
