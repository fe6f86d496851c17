//! The page on which a coordinator makes and revokes links.

use super::copies::describe_person;
use super::links::{self, join_stations};
use super::list::{ListQuery, ROWS_PER_PAGE};
use super::{Page, Visit, describe_role};
use crate::contacts::Contacts;
use crate::election::select_title;
use crate::people_table::parse_stations;
use crate::{InboxError, Invitee, PEOPLE_COLUMNS_FILE, Person, Role, read_people_table};
use maud::{Html, html};
use tamga_import::page::{TableField, is_check, render_check_button, render_reading};
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_web::{FormData, FormField, url};
use tamga_words::{Language, say};

const ROLES: [(&str, Role); 4] = [
    ("volunteer", Role::Volunteer),
    ("typist", Role::Typist),
    ("caller", Role::Caller),
    ("coordinator", Role::Coordinator),
];
/// The number of a table's errors that the page lists.
const ERRORS_SHOWN_MAX: usize = 20;

static TABLE: TableField = TableField::new("table");

pub(super) fn show(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let action = url(language, "/people");
    let (contacts, faults) = visit.inbox.read_contacts_and_faults(&visit.token)?;
    let query = ListQuery::new(visit, "/people", form);
    let people = list_people(visit, &query, &contacts)?;
    if let Some(format) = query.export_form() {
        return query.export(&tabulate(visit, &people, &contacts), format);
    }
    let regions = visit.inbox.election().regions().map(|one| (one.ru.clone(), select_title(one, language).to_owned()));
    let regions: Vec<_> = [(String::new(), "–".to_owned())].into_iter().chain(regions).collect();
    let is_browsing = !form.has_errors() && ["search", "page", "status"].iter().any(|name| form.has(name));
    let roles = ROLES.map(|(value, role)| (value.to_owned(), describe_role(role, language).to_owned()));
    let main = html! {
        (form.render_errors(language))
        @for fault in &faults { p.notice.bad { (language.translate_error(fault)) } }
        div.columns hidden[is_browsing] {
            form method="post" action=(action) autocomplete="off" {
                (links::render_form_id(visit))
                h2 { (language.say("One person")) }
                (FormField::select("role", language.say_as("inbox", "Role"), roles.to_vec()).state(form))
                (FormField::text("name", language.say("Name or nickname")).state(form))
                (FormField::text("phone", language.say("Phone number")).state(form))
                (FormField::text("stations", language.say("A volunteer's stations, separated by commas")).state(form))
                (FormField::select("region", language.say("A caller's region"), regions).state(form))
                button #invite name="step" value="invite" { (language.say("Make a link")) }
            }
            form method="post" action=(action) enctype="multipart/form-data" {
                (links::render_form_id(visit))
                h2 { (language.say("Many people")) }
                @let label = language.say("A table with the columns Name, Phone, Station and Role");
                (TABLE.render(FormField::file("table", label).state(form), form, language))
                (FormField::checkbox("again", language.say("Invite everybody again")).state(form))
                button #invite-table name="step" value="table" { (language.say("Make the links")) }
                (render_check_button(language))
            }
        }
        (render_list(visit, &query, &people, &contacts))
    };
    Ok(visit.render("/people", language.say("People and links"), &main))
}

/// A person, with the title of their link's status.
type Row = (Person, &'static str);

const fn list_statuses(language: Language) -> [(&'static str, &'static str); 4] {
    [
        ("unopened", language.say("Not opened yet")),
        ("opened", language.say("Link opened")),
        ("ended", language.say("Needs a new link")),
        ("revoked", language.say_as("inbox", "Revoked")),
    ]
}

fn list_people(visit: &Visit, query: &ListQuery<'_>, contacts: &Contacts) -> Result<Vec<Row>, InboxError> {
    let [unopened, opened, ended, revoked] = list_statuses(visit.language);
    let (people, opened_links) =
        visit.inbox.read(|state| (state.people.all().to_vec(), state.signals.opened_links.clone()))?;
    let select = |person: Person| {
        let (code, title) = match opened_links.contains(&person.id) {
            _ if person.is_revoked => revoked,
            _ if !person.has_access(visit.inbox.now_ms()) => ended,
            true => opened,
            false => unopened,
        };
        let (role, _) = ROLES.into_iter().find(|(_, role)| *role == person.role)?;
        let is_listed = query.has_status(&[code, role]) && query.matches(&person.stations, &[person.id], contacts, "");
        is_listed.then_some((person, title))
    };
    Ok(people.into_iter().filter_map(select).collect())
}

fn render_list(visit: &Visit, query: &ListQuery<'_>, people: &[Row], contacts: &Contacts) -> Html {
    let language = visit.language;
    let statuses = [list_statuses(language), ROLES.map(|(code, role)| (code, describe_role(role, language)))].concat();
    let (rows, pager) = query.paginate(people, ROWS_PER_PAGE);
    let question = language.say("This person's current link will never work again. Continue?");
    html! {
        (query.render_filter(&statuses))
        form method="post" action=(url(language, "/people")) data-confirm=(question) {
            (links::render_form_id(visit))
            (query.render_position())
            table #people.list {
                tr.head {
                    th scope="col" { (language.say_as("inbox", "Link")) }
                    th scope="col" { (language.say_as("inbox", "Role")) }
                    th scope="col" { (language.say("Stations")) }
                    th scope="col" { (language.say("Status")) }
                    td {}
                }
                @for (person, status) in rows {
                    tr {
                        th scope="row" { (describe_person(person.id, contacts)) }
                        td { (describe_role(person.role, language)) }
                        td { (join_stations(visit.inbox.election(), &person.stations)) (person.region.as_deref().unwrap_or_default()) }
                        td { (status) }
                        td {
                            @if !person.is_revoked && person.id != visit.person.id {
                                button.quiet name="renew" value=(person.id) { (language.say("New link")) } " "
                                button.quiet name="revoke" value=(person.id) { (language.say_as("inbox", "Revoke")) }
                            }
                        }
                    }
                }
            }
        }
        (pager)
    }
}

fn tabulate(visit: &Visit, people: &[Row], contacts: &Contacts) -> Table {
    let language = visit.language;
    let mut table = links::start_table(Column::new("status", language.say("Status")), language);
    for (person, status) in people {
        let contact = contacts.get(&person.id).cloned().unwrap_or_default();
        table.push([
            Cell::from(person.id),
            contact.name.into(),
            contact.phone.into(),
            describe_role(person.role, language).into(),
            join_stations(visit.inbox.election(), &person.stations).into(),
            (*status).into(),
        ]);
    }
    table
}

pub(super) fn change(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    if let Ok(person) = form.text("revoke").parse() {
        visit.inbox.revoke(person)?;
    }
    if let Ok(person) = form.text("renew").parse() {
        let made = links::find_repeated(visit, form)?;
        if let Some(made) = made.filter(|made| matches!(&made.invitations[..], [only] if only.person == person)) {
            return links::present(visit, form, made.invitees.clone(), made.invitations.clone(), &Html::default());
        }
        let (invitee, invitation) = visit.inbox.renew(person, Some(&visit.token))?;
        return links::present(visit, form, vec![invitee], vec![invitation], &Html::default());
    }
    if !form.has("step") && !form.has("role") && !is_check(form) {
        return show(visit, form);
    }
    let mut form = form.clone();
    let read = if form.text("step") == "table" || is_check(&form) {
        read_table(visit, &mut form)
    } else {
        read_one(visit, &mut form)
    };
    let Some((invitees, reading)) = read else { return show(visit, &form) };
    if let Some(made) = links::find_repeated(visit, &form)?.filter(|made| made.invitees == invitees) {
        return links::present(visit, &form, invitees, made.invitations.clone(), &reading);
    }
    let invitations = match visit.inbox.invite(&invitees, Some(&visit.token)) {
        Err(error @ (InboxError::ContactTooLong | InboxError::Region { .. } | InboxError::TooManyPeople { .. })) => {
            form.reject("", language.translate_error(&error));
            return show(visit, &form);
        }
        other => other?,
    };
    links::present(visit, &form, invitees, invitations, &reading)
}

/// Parses the form for one person. Like [`read_table`], it also returns what was left out, which is nothing.
fn read_one(visit: &Visit, form: &mut FormData) -> Option<(Vec<Invitee>, Html)> {
    let Some(stations) = parse_stations(form.text("stations"), visit.inbox.election()) else {
        form.reject("stations", visit.language.say("Enter the numbers of this election's stations."));
        return None;
    };
    let role = ROLES.iter().find(|(value, _)| *value == form.text("role")).map_or(Role::Volunteer, |(_, role)| *role);
    let invitee = Invitee {
        role,
        name: form.text("name").to_owned(),
        phone: form.text("phone").to_owned(),
        stations,
        region: form.text("region").to_owned(),
    };
    Some((vec![invitee], Html::default()))
}

fn read_table(visit: &Visit, form: &mut FormData) -> Option<(Vec<Invitee>, Html)> {
    let language = visit.language;
    let saved = visit.inbox.folder().join(PEOPLE_COLUMNS_FILE);
    let input = TABLE.read(form, visit.inbox.disk(), &saved, language)?;
    let rows = read_people_table(&input, visit.inbox.election()).map_err(|errors| {
        let errors = errors.iter().take(ERRORS_SHOWN_MAX).map(|error| language.translate_error(error));
        TABLE.reject(form, &input, &errors.collect::<Vec<_>>().join("\n"), language);
    });
    let rows = rows.ok().filter(|_| !is_check(form))?;
    let count = rows.len();
    let invitees = if form.has("again") { Ok(rows) } else { visit.inbox.select_uninvited(&rows, Some(&visit.token)) };
    let invitees = invitees.map_err(|error| form.reject("table", language.translate_error(&error))).ok()?;
    TABLE.finish(form, &input, visit.inbox.disk(), &saved, language)?;
    let repeated = describe_repeated_rows(count - invitees.len(), language);
    Some((invitees, html! { (render_reading(&input.reading(), language)) p.hint { (repeated) } }))
}

/// Says how many rows of a table were left out because their people have a link. Returns an empty string for none.
#[must_use]
pub fn describe_repeated_rows(count: usize, language: Language) -> String {
    if count == 0 {
        String::new()
    } else {
        say!(language, "rows left out, because the person has a link: {count}", count)
    }
}
