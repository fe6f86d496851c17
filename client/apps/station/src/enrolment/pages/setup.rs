//! The first steps on a new computer: the sheet's code, the election, and each member's passphrase.

use super::switch::render_previous_election;
use super::{Shared, action, describe, finish_step, name_place, read_seat, render_role};
use crate::enrolment::app::{App, Stage};
use crate::enrolment::carry_over::CarryOver;
use crate::enrolment::folder::MemberKey;
use crate::enrolment::session::{Invitation, Session};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use maud::{Html, html};
use std::sync::Arc;
use tamga_enrolment::{
    Credentials, DESKS_MAX, EnrolmentCode, EnrolmentError, MEMBERS_MAX, NEXT_ROUND_PATH, NextSheet, Rejection, Role,
    ServiceConnection, desks_max, fingerprint, new_passphrase, to_json,
};
use tamga_keys::grouped;
use tamga_labels::names::station_name;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::record::UnitId;
use tamga_ledger::succession::CORRECTIONS_MAX;
use tamga_web::{FormData, FormField, PageLanguage};
use tamga_words::{Language, say};

/// The name of a hidden form field that is set when the enrolment service cannot be reached. The form then also asks
/// for the genesis digest.
const OFFLINE: &str = "offline";
/// The number of mobile boxes that the first page offers.
const BOXES_MAX: u32 = 20;

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route("/{language}/enrolment/start", post(start))
        .route("/{language}/enrolment/confirm", post(confirm))
        .route("/{language}/enrolment/keep-keys", post(keep_keys))
        .route("/{language}/enrolment/member", post(add_member))
        .route("/{language}/enrolment/absent", post(mark_absent))
        .route("/{language}/enrolment/send", post(send))
        .route("/{language}/enrolment/restart", post(restart))
}

pub(super) fn render_start(app: &App, language: Language, form: &FormData) -> Html {
    html! {
        h1 { (language.say("Enrol this computer")) }
        p { (language.say("Copy these details from your station's enrolment sheet, in Latin letters.")) }
        form.enrolment method="post" action=(action(language, "start")) autocomplete="off" {
            (form.render_errors(language))
            div.columns {
                div { (FormField::text("address", language.say("Service address")).state(form).autofocus()) }
                div {
                    (FormField::number("station", language.say("Station number"))
                        .hint(language.say("If the sheet has a sheet number, type that."))
                        .state(form))
                }
            }
            (FormField::text("code", language.say("One-time code")).state(form))
            (FormField::select("unit", language.say("This computer is for"), list_places(language))
                .hint(language.say("For a spare computer, choose the next free desk."))
                .state(form))
            @if form.has(OFFLINE) {
                input type="hidden" name=(OFFLINE) value="yes";
                @let hint = language.say(
                    "To enrol without a connection, type it from the sheet. You will then carry one file to the commission and one back.",
                );
                (FormField::text("genesis", language.say("Genesis digest")).hint(hint).state(form))
            }
            button { (language.say("Continue")) }
        }
        (render_previous_election(app, language))
    }
}

/// Lists what a computer can be enrolled for. The station is not known yet, so the service checks the choice.
fn list_places(language: Language) -> Vec<(String, String)> {
    let room = (String::new(), language.say("The polling room (desk 1)").to_owned());
    let desks = (2..=DESKS_MAX).map(|desk| (format!("desk{desk}"), say!(language, "Desk {desk}", desk)));
    let boxes = (1..=BOXES_MAX).map(|number| (format!("box{number}"), say!(language, "Mobile box {number}", number)));
    std::iter::once(room).chain(desks).chain(boxes).collect()
}

/// Returns the unit's number and the further desk, if any, for a value of [`list_places`]. A box's unit is never 1, so
/// its computer cannot take the place of the polling room's.
fn parse_place(value: &str) -> Option<(u32, Option<u32>)> {
    let number = |prefix: &str| value.strip_prefix(prefix)?.parse::<u32>().ok();
    match (number("desk"), number("box")) {
        (Some(desk @ 2..=DESKS_MAX), _) => Some((1, Some(desk))),
        (_, Some(number @ 1..=BOXES_MAX)) => Some((number + 1, None)),
        _ => value.is_empty().then_some((1, None)),
    }
}

/// Parses the enrolment service's address and the one-time code from the form's `address` and `code` fields.
pub(super) fn read_invitation(form: &mut FormData, unit: UnitId, language: Language) -> Option<Invitation> {
    let service = form.read_required("address", language);
    let service = service.map(|address| address.split_whitespace().collect::<String>());
    let has_port = |address: &String| address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if service.as_ref().is_some_and(|address| !address.is_ascii() || !has_port(address)) {
        form.reject("address", language.say("Type the whole address, with the colon and the number after it."));
    }
    let code = EnrolmentCode::parse(form.text("code"), unit.station);
    if code.is_none() {
        form.reject("code", language.say("The code is mistyped, or belongs to another station."));
    }
    (!form.has_errors()).then_some(Invitation { unit, service: service?, code: code? })
}

async fn start(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let station = form.number("station", language);
    let Some((unit, desk)) = parse_place(form.text("unit")) else {
        form.reject("unit", language.say("Choose an answer."));
        return finish_step(&app, language, form, Ok(()));
    };
    let unit = station.map(|station| UnitId { station, unit });
    let is_new = matches!(*app.stage(), Stage::New);
    let Some(sheet) = unit.filter(|_| is_new).and_then(|unit| read_invitation(&mut form, unit, language)) else {
        return finish_step(&app, language, form, Ok(()));
    };
    let session = if form.text("genesis").is_empty() {
        start_online(&app, sheet).await
    } else if let Some(id) = form.text("genesis").parse::<ElectionId>().ok().filter(|id| sheet.code.names_election(id))
    {
        Session::from_digest(app.folder.clone(), sheet, id)
    } else {
        form.reject("genesis", language.say("The digest is mistyped. Compare it with the sheet."));
        return finish_step(&app, language, form, Ok(()));
    };
    match session.and_then(|session| place_at_desk(session, desk)) {
        Ok(session) => {
            let mut stage = app.stage();
            if matches!(*stage, Stage::New) {
                *stage = Stage::Unlocked(Box::new(session));
            }
        }
        Err(error) => {
            let field = match error {
                EnrolmentError::Unreachable(_) | EnrolmentError::OtherService => "address",
                EnrolmentError::Rejected(Rejection::CodeInvalid | Rejection::CodeUsed) => "code",
                EnrolmentError::Rejected(Rejection::UnknownUnit | Rejection::UnknownDesk) => "unit",
                _ => "",
            };
            if field == "address" {
                form.set(OFFLINE, "yes");
            }
            form.reject(field, describe(&error, language));
        }
    }
    finish_step(&app, language, form, Ok(()))
}

fn place_at_desk(mut session: Session, desk: Option<u32>) -> Result<Session, EnrolmentError> {
    session.settings.desk = desk;
    let unit = session.settings.unit;
    let most =
        session.election.as_ref().map(|election| desks_max(election.trust.election(), &election.definition, unit));
    if most.is_some_and(|most| desk > Some(most)) { Err(Rejection::UnknownDesk.into()) } else { Ok(session) }
}

/// Starts enrolment with a sheet. One that was printed before a correction leads on to that correction's service.
pub(super) async fn start_online(app: &App, mut sheet: Invitation) -> Result<Session, EnrolmentError> {
    for _ in 0..=CORRECTIONS_MAX {
        let service = ServiceConnection::with_code(&sheet.service, &sheet.code)?;
        match service.hello(sheet.unit, &sheet.code).await {
            Err(EnrolmentError::Rejected(Rejection::Replaced)) => {}
            welcome => return Session::from_welcome(app.folder.clone(), sheet, welcome?),
        }
        let credentials = to_json(&Credentials::from_sheet(sheet.unit, &sheet.code));
        let next: Option<NextSheet> = service.call(NEXT_ROUND_PATH, None, credentials).await?;
        (sheet.service, sheet.code) = next.ok_or(Rejection::Paused)?;
    }
    Err(EnrolmentError::AnswerInvalid)
}

/// Renders the setup step that follows entering the enrolment code: confirming the election, choosing a member's
/// passphrase, or sending the request.
pub(super) fn render(app: &App, session: &Session, language: Language, form: &FormData) -> Html {
    if !session.is_confirmed {
        return render_election(app, session, language, form);
    }
    let members = &session.settings.members;
    let keys = session.members_with_keys();
    html! {
        h1 { (language.say("Create the members' keys")) }
        (form.render_errors(language))
        @if session.settings.desk.is_some() {
            p { (language.say("These passphrases only unlock this computer. Only the members who will work at it need one.")) }
        }
        @if let Some(seats) = session.seats() {
            (seats.render(language))
            @if session.next_member().is_none() { (seats.render_warning(keys, language)) }
        }
        div.columns.enrolment {
            div {
                @if let Some(index) = session.next_member() {
                    (render_member(session, index, language, form))
                } @else {
                    @if session.election.is_none() && members.len() < MEMBERS_MAX {
                        (render_unlisted_member(members.len(), language, form))
                    } @else {
                        p { (language.say("Each member writes down their fingerprint, to check it on the key form.")) }
                    }
                }
                @if keys > 0 && (session.next_member().is_none() || session.settings.desk.is_some()) {
                    form method="post" action=(action(language, "send")) {
                        button #send autofocus[session.election.is_some() && session.next_member().is_none()] {
                            (language.say("Finish and show the key form"))
                        }
                    }
                }
            }
            div {
                (render_progress(session, language))
                (render_restart(language.say("Delete these keys and start again"), language))
            }
        }
    }
}

fn render_election(app: &App, session: &Session, language: Language, form: &FormData) -> Html {
    let station = session.settings.unit.station;
    html! {
        h1 { (language.say("Check the election")) }
        @if let Some(election) = &session.election {
            @let title = &election.trust.election().title;
            p { strong { (language.select(&title.ky, &title.ru, &title.en)) } }
            @if let Some(station) = election.definition.station(station) {
                p { (station_name(&election.definition, station, language)) }
            }
        }
        p { strong #place { (name_place(session.election.as_deref(), &session.settings, language)) } }
        @if session.election.as_ref().is_some_and(|election| election.successor_kind().is_some()) {
            p { (language.say("Compare this genesis digest with the one in the official announcement.")) }
        } @else {
            p { (language.say("Compare this genesis digest with the one on the sheet and in the official announcement.")) }
        }
        p.digest #digest { (grouped(&session.settings.election.to_string())) }
        @if let Some((carry_over, _)) = CarryOver::from_previous(app, session) {
            (render_carry_over(&carry_over, language, form))
        } @else {
            form method="post" action=(action(language, "confirm")) {
                button #confirm-election autofocus { (language.say("The digest is the same")) }
            }
        }
        (render_restart(language.say("The digest differs: start again"), language))
    }
}

/// Renders the choice between keeping the first round's keys and creating new ones. Either confirms the genesis digest.
fn render_carry_over(carry_over: &CarryOver, language: Language, form: &FormData) -> Html {
    let option = |(index, key): (usize, &Option<MemberKey>)| {
        key.as_ref().map(|key| (index.to_string(), key.public.seat.name.clone()))
    };
    let options = carry_over.keys.iter().enumerate().filter_map(option).collect();
    html! {
        p { (language.say("This station's keys carry over from the previous election. To keep them, any one member types their passphrase. No key form is needed.")) }
        form method="post" action=(action(language, "keep-keys")) autocomplete="off" {
            (form.render_errors(language))
            (FormField::select("member", language.say("Commission member"), options).state(form))
            (FormField::password("passphrase", language.say("Passphrase")).state(form))
            button #keep-keys { (language.say("The digest is the same: keep our keys")) }
            " "
            button.quiet #confirm-election formaction=(action(language, "confirm")) formnovalidate {
                (language.say("The digest is the same: create new keys"))
            }
        }
    }
}

fn render_restart(label: &str, language: Language) -> Html {
    html! {
        details {
            summary { (label) }
            form method="post" action=(action(language, "restart")) { button.quiet #restart { (language.say("Start again")) } }
        }
    }
}

fn render_member(session: &Session, index: usize, language: Language, form: &FormData) -> Html {
    let seat = &session.settings.members[index].appointed;
    html! {
        h2 #member-name { (seat.name) }
        p { (say!(language, "{role}. Type your own passphrase while the others look away.", role = seat.role.title(language))) }
        form method="post" action=(action(language, "member")) autocomplete="off" {
            input type="hidden" name="index" value=(index);
            (new_passphrase::render(form, language, true))
            button { (language.say("Create my key")) }
            " "
            button.quiet #absent formaction=(action(language, "absent")) formnovalidate {
                (language.say("This member is absent"))
            }
        }
    }
}

/// Renders the form for adding a member by hand. It is used when the computer could not fetch the list of members.
fn render_unlisted_member(index: usize, language: Language, form: &FormData) -> Html {
    html! {
        p { (language.say("Add the members one at a time, with their names as on the sheet.")) }
        form method="post" action=(action(language, "member")) autocomplete="off" {
            input type="hidden" name="index" value=(index);
            (FormField::text("name", language.say("Full name")).state(form).autofocus())
            (render_role(language, form, if index == 0 { Role::Chair } else { Role::Member }))
            (new_passphrase::render(form, language, false))
            button { (language.say("Create my key")) }
        }
    }
}

fn render_progress(session: &Session, language: Language) -> Html {
    html! {
        @if !session.settings.members.is_empty() {
            table #progress {
                tr { th scope="col" { (language.say("Full name")) } th scope="col" { (language.say("Key fingerprint")) } }
                @for (index, member) in session.settings.members.iter().enumerate() {
                    tr {
                        td { (member.seat().name) }
                        td {
                            @if let Some(key) = member.newest_key() {
                                span.fingerprint { (fingerprint(&key.public.key)) }
                            } @else if member.is_absent {
                                form method="post" action=(action(language, "absent")) {
                                    input type="hidden" name="index" value=(index);
                                    button.quiet name="arrived" value="yes" { (language.say("Has arrived")) }
                                }
                            } @else {
                                "–"
                            }
                        }
                    }
                }
            }
        }
    }
}

async fn confirm(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let outcome = app.change(|session| {
        session.is_confirmed = true;
        Ok(())
    });
    finish_step(&app, language, form, outcome.map_err(Into::into))
}

async fn keep_keys(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let member = form.text("member").parse().unwrap_or(usize::MAX);
    let carried = app.carry_keys_over(member, form.get("passphrase").unwrap_or_default()).await;
    if let Err(error) = carried {
        let field = if matches!(error, EnrolmentError::PassphraseWrong) { "passphrase" } else { "" };
        form.reject(field, describe(&error, language));
    }
    let outcome = app.open_desk().await;
    finish_step(&app, language, form, outcome)
}

async fn add_member(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let index = form.text("index").parse().unwrap_or(usize::MAX);
    let outcome = app.change(|session| {
        let members = &session.settings.members;
        let is_additional = session.election.is_none() && index == members.len() && index < MEMBERS_MAX;
        // Anything else is a form that was submitted twice. It must not create the next member's key.
        let seat = match members.get(index) {
            _ if !session.is_confirmed || session.is_sent() => None,
            Some(member) => member.newest_key().is_none().then(|| member.appointed.clone()),
            None => is_additional.then(|| read_seat(&mut form, language)).flatten(),
        };
        match seat.and_then(|seat| Some((seat, new_passphrase::read(&mut form, language)?))) {
            Some((seat, passphrase)) => session.create_key(index, seat, &passphrase),
            None => Ok(()),
        }
    });
    finish_step(&app, language, form, outcome.map_err(Into::into))
}

async fn mark_absent(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let outcome = app.change(|session| {
        session.update(|settings| {
            if let Some(member) =
                form.text("index").parse().ok().and_then(|index: usize| settings.members.get_mut(index))
            {
                member.is_absent = !form.has("arrived");
            }
        })
    });
    finish_step(&app, language, form, outcome.map_err(Into::into))
}

async fn send(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    finish_step(&app, language, form, app.change(Session::send).map_err(Into::into))
}

/// Discards the keys and restarts enrolment. This is only possible before the request is sent, because after that the
/// keys may already be registered.
async fn restart(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let mut stage = app.stage();
    let outcome = match &*stage {
        Stage::Unlocked(session) if !session.is_sent() => app.folder.remove_settings().map(|()| *stage = Stage::New),
        _ => Ok(()),
    };
    drop(stage);
    finish_step(&app, language, form, outcome.map_err(Into::into))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_polling_room_option_enrols_as_the_first_desk() {
        let places = list_places(Language::En).into_iter().map(|(value, _)| parse_place(&value));
        assert_eq!(places.filter(|place| place.is_none_or(|place| place == (1, None))).count(), 1);
        assert_eq!(parse_place("box1"), Some((2, None)));
        assert_eq!(["1", "box0", "desk1", "box4294967295"].map(parse_place), [None; 4]);
    }
}
