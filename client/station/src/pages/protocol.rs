//! The pages for the hand-count protocol. Two members type it independently and resolve any differences. The members
//! then sign it in turn, and it is printed.

use super::PageState;
use super::layout::{language_code, parse_language, render_page};
use super::{members, proofs};
use crate::{Count, DeskError, Field, Figures, MemberFigures, ReportOutcome, Sheet};
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Form, Json, Router};
use maud::{Markup, PreEscaped, html};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use tamga_author::author::time_in_words;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Constituency, Protocol};
use tamga_ledger::summary::paper_code;
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_site::qr_svg;
use tamga_words::{Language, say};

type Fields = HashMap<String, String>;

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/protocol.js", get(script))
        .route("/{language}/protocol", get(show).post(post_step))
        .route("/{language}/protocol/check", post(check))
        .route("/{language}/protocol/print", get(print))
}

/// Serves the live validation script. Without it, the protocol's control relations are only checked when a member
/// submits all figures.
async fn script() -> Response {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], include_str!("protocol.js")).into_response()
}

/// Returns a field's name in the HTML form.
fn field_name(field: Field) -> String {
    format!("f{}-{}", field.constituency, field.place)
}

/// Returns the protocol layout selected by the submitted fields or query parameters.
pub(super) fn sheet<'a>(site: &'a PageState, params: &Fields) -> Option<Sheet<'a>> {
    let also = params.get("also").map_or("", String::as_str);
    let also: Vec<u32> =
        also.split(|character: char| !character.is_ascii_digit()).filter_map(|one| one.parse().ok()).collect();
    site.desk().sheet(params.get("form").map(String::as_str), &also)
}

async fn show(State(site): State<Arc<PageState>>, Path(code): Path<String>, Query(params): Query<Fields>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let refused = site.desk().protocol_refusal().map(|reason| {
        (false, say!(language, "No node accepts the protocol: {reason}", reason = language.translate_error(&reason)))
    });
    let notice = site.notices().remark.take().map(|remark| (true, remark)).or(refused);
    render_page(&site, language, "/protocol", &render_current_step(&site, language, &params, notice))
}

/// Renders the next step of entering and signing the protocol.
fn render_current_step(
    site: &PageState,
    language: Language,
    params: &Fields,
    notice: Option<(bool, String)>,
) -> Markup {
    let day = site.desk().day();
    let sheet = sheet(site, params);
    let closed = day.is_closed() || params.contains_key("closed");
    let count = day.count.unwrap_or_default();
    let corrected = day.corrected;
    // The submitted values, if this step's form was rejected.
    let sent = |step: &str| params.get("step").is_some_and(|sent| sent == step).then_some(params);
    html! {
        h1 { (language.say("Hand count protocol")) }
        @if let Some((good, text)) = notice { p.notice.bad[!good] role="status" { (text) } }
        @match &sheet {
            None => p { (language.say("This election has no protocol form.")) },
            Some(_) if !closed && count.typed.is_empty() => {
                p { (language.say("Fill in the protocol after the polls have closed and the ballots have been counted.")) }
                p {
                    a href="?closed=yes" {
                        (language.say("The polls were closed elsewhere: fill in the protocol here"))
                    }
                }
            }
            Some(sheet) if count.typed.len() < 2 => (render_entry_form(site, language, sheet, &count, params)),
            Some(sheet) => {
                @if count.record().is_some() {
                    (render_signing(site, language, sheet, &count))
                } @else if !count.unresolved_fields().is_empty() || sheet.remarks(&count.figures()).iter().any(|one| one.hard) {
                    (render_reconciliation(language, sheet, &count, sent("settle")))
                } @else {
                    (render_review(site, language, sheet, &count, sent("draft")))
                }
            }
        }
        @if corrected.is_some() && count.can_be_given_up() {
            form method="post" {
                input type="hidden" name="step" value="keep";
                button.quiet { (language.say("Keep the protocol that is in the ledger")) }
            }
        }
    }
}

/// A group of fields as on the paper form, each with its label.
pub(super) struct FieldGroup {
    pub(super) title: String,
    pub(super) fields: Vec<(Field, String)>,
}

pub(super) fn field_groups(sheet: &Sheet<'_>, language: Language) -> Vec<FieldGroup> {
    let field = |constituency, place: usize| Field { constituency, place: u32::try_from(place).unwrap_or(u32::MAX) };
    let lines = sheet.form.lines.iter().enumerate().map(|(place, line)| {
        let title = language.select(&line.title.ky, &line.title.ru, &line.title.en);
        (field(0, place), format!("{}. {title}", line.code))
    });
    let lines = FieldGroup { title: language.say("Protocol lines").to_owned(), fields: lines.collect() };
    let ballot = |one: &&Constituency| {
        let names = positions(one, language).into_iter().enumerate();
        FieldGroup {
            title: say!(language, "Votes, constituency {number}", number = one.number),
            fields: names.map(|(place, name)| (field(one.number, place), name)).collect(),
        }
    };
    std::iter::once(lines).chain(sheet.own.iter().chain(&sheet.others).map(ballot)).collect()
}

/// Returns the labels of a ballot's positions: the candidates, "against all" and invalid ballots.
fn positions(constituency: &Constituency, language: Language) -> Vec<String> {
    let candidates = constituency.candidates.iter();
    let names = candidates
        .map(|one| format!("{}. {}", one.position, language.select(&one.name_ky, &one.name_ru, &one.name_ky)));
    names.chain([language.say("Against all").to_owned(), language.say("Invalid ballots").to_owned()]).collect()
}

/// Renders a field with its label, and a message if its figure breaks a control relation.
fn render_field(
    (field, title): (Field, &str),
    value: Option<String>,
    [first, foreign]: [bool; 2],
    messages: Option<&String>,
    more: &Markup,
) -> Markup {
    let name = field_name(field);
    html! {
        div.row {
            label for=(name) { (title) (more) }
            input id=(name) name=(name) inputmode="numeric" pattern="[0-9 ]*" maxlength="12"
                required[!foreign] placeholder=[foreign.then_some("0")] autocomplete="off" value=[value]
                autofocus[first];
            output for=(name) data-about=(name) { @if let Some(messages) = messages { (messages) } }
        }
    }
}

/// Returns the validation messages, keyed by field name.
fn remarks(sheet: &Sheet<'_>, figures: &Figures, language: Language) -> BTreeMap<String, String> {
    let mut messages = BTreeMap::<String, String>::new();
    for remark in sheet.remarks(figures) {
        let text = messages.entry(field_name(remark.field)).or_default();
        if !text.is_empty() {
            text.push(' ');
        }
        text.push_str(&remark.text(language));
    }
    messages
}

/// Renders the form in which one member types the protocol. The other member's figures are hidden.
fn render_entry_form(
    site: &PageState,
    language: Language,
    sheet: &Sheet<'_>,
    count: &Count,
    params: &Fields,
) -> Markup {
    let known = site.desk().known_figures(sheet);
    let typed = |field: Field| {
        let typed = params.get(&field_name(field)).cloned();
        typed.or_else(|| known.get(&field).map(u32::to_string))
    };
    let messages = remarks(sheet, &parse_figures(sheet, params).0, language);
    let others = site.plan.members.iter().filter(|member| count.typed.iter().all(|typed| typed.by != member.name));
    let groups = field_groups(sheet, language);
    let is_empty = |field: Field| typed(field).is_none_or(|typed| typed.is_empty());
    let first = groups.iter().flat_map(|group| &group.fields).find(|(field, _)| is_empty(*field));
    let first = first.map(|(field, _)| *field);
    html! {
        p {
            @match count.typed.first() {
                None => (language.say("Two members each type in the paper protocol, one after the other.")),
                Some(first) => {
                    (say!(
                        language,
                        "{name} has typed in the protocol. Another member must now type it in from the paper.",
                        name = first.by
                    ))
                }
            }
        }
        @if !sheet.has_known_lines() {
            p.waits { (language.say("This program does not recognise the lines of this form. Type in every figure from the paper.")) }
        }
        @if count.typed.is_empty() { (render_sheet_choices(site, language, sheet, params)) }
        form method="post" autocomplete="off" data-check=(format!("/{}/protocol/check", language_code(language))) {
            input type="hidden" name="step" value="type";
            input type="hidden" name="form" value=(sheet.form.code);
            input type="hidden" name="also" value=(other_constituency_numbers(sheet));
            @if params.contains_key("closed") { input type="hidden" name="closed" value="yes"; }
            label for="by" { (language.say("Who is typing?")) }
            select id="by" name="by" {
                @for member in others { option selected[params.get("by") == Some(&member.name)] { (member.name) } }
            }
            @for group in &groups {
                fieldset {
                    legend { (group.title) }
                    @for (field, title) in &group.fields {
                        @let marks = [first == Some(*field), is_other_constituency(sheet, *field)];
                        (render_field((*field, title), typed(*field), marks, messages.get(&field_name(*field)), &html! {}))
                    }
                }
            }
            button { (language.say("Finish typing")) }
        }
        @if count.typed.len() == 1 { (render_restart_button(language)) }
        script src="/protocol.js" defer {}
    }
}

fn other_constituency_numbers(sheet: &Sheet<'_>) -> String {
    sheet.others.iter().map(|one| one.number.to_string()).collect::<Vec<_>>().join(" ")
}

/// Renders the controls for switching to another protocol form and for adding constituencies. Members add a
/// constituency if they find ballots that this desk did not issue. That can happen during data entry, so the page's
/// script preserves the figures typed so far.
fn render_sheet_choices(site: &PageState, language: Language, sheet: &Sheet<'_>, params: &Fields) -> Markup {
    let forms = site.desk().forms();
    html! {
        details {
            summary { (language.say("The boxes contained ballots for another constituency")) }
            form method="post" autocomplete="off" {
                input type="hidden" name="step" value="show";
                @if params.contains_key("closed") { input type="hidden" name="closed" value="yes"; }
                @if forms.len() > 1 {
                    label for="form" { (language.say("Form")) }
                    select id="form" name="form" {
                        @for form in forms { option selected[form.code == sheet.form.code] { (form.code) } }
                    }
                }
                label for="also" { (language.say("Constituency numbers, separated by spaces")) }
                input id="also" name="also" inputmode="numeric" value=(other_constituency_numbers(sheet));
                button.quiet { (language.say("Add these constituencies")) }
            }
        }
    }
}

/// Renders the fields on which the two members disagree, or that break a control relation, for rechecking against the
/// paper.
fn render_reconciliation(language: Language, sheet: &Sheet<'_>, count: &Count, sent: Option<&Fields>) -> Markup {
    let open = count.unresolved_fields();
    let figures = count.figures();
    let differ = !open.is_empty();
    let messages = remarks(sheet, &figures, language);
    let broken = sheet.remarks(&figures).into_iter().filter(|remark| !differ && remark.hard);
    let broken: Vec<Field> = broken.flat_map(|remark| sheet.fields_in(&remark)).collect();
    let groups = field_groups(sheet, language);
    let fields = groups.iter().flat_map(|group| &group.fields);
    let fields: Vec<_> = fields.filter(|(field, _)| open.contains(field) || broken.contains(field)).collect();
    let typed = |field: Field| count.typed.iter().map(move |typed| (&typed.by, typed.figures.get(&field).copied()));
    let value = |field: Field| {
        let sent = sent.and_then(|sent| sent.get(&field_name(field)).cloned());
        sent.or_else(|| count.figure(field).map(|figure| figure.to_string()))
    };
    html! {
        p.notice.bad {
            @if differ {
                (language.say("The two members typed different figures here. Check the paper protocol together."))
            } @else {
                (language.say("Both members typed the same figures, but they do not add up. If the paper protocol is wrong, \
                     correct it first."))
            }
        }
        form method="post" autocomplete="off" {
            input type="hidden" name="step" value="settle";
            @for (index, (field, title)) in fields.into_iter().enumerate() {
                @let both = html! {
                    @if differ {
                        @for (by, figure) in typed(*field) {
                            span.typed { (by) ": " (figure.map_or_else(|| "–".to_owned(), |figure| figure.to_string())) }
                        }
                    }
                };
                (render_field((*field, title), value(*field), [index == 0, false], messages.get(&field_name(*field)), &both))
            }
            button { (language.say("These figures match the paper")) }
        }
        (render_restart_button(language))
    }
}

fn render_restart_button(language: Language) -> Markup {
    html! {
        form method="post" {
            input type="hidden" name="step" value="again";
            button.quiet { (language.say("Clear everything and start again")) }
        }
    }
}

/// Renders the figures that both members agree on.
fn render_agreed_figures(language: Language, sheet: &Sheet<'_>, figures: &Figures) -> Markup {
    html! {
        @for group in field_groups(sheet, language) {
            table.figures-typed {
                caption { (group.title) }
                @for (field, title) in &group.fields {
                    tr { td { (title) } td.n { (figures.get(field).copied().unwrap_or(0)) } }
                }
            }
        }
    }
}

/// Renders the agreed figures for review, and asks who will sign.
fn render_review(
    site: &PageState,
    language: Language,
    sheet: &Sheet<'_>,
    count: &Count,
    sent: Option<&Fields>,
) -> Markup {
    let figures = count.figures();
    let messages = remarks(sheet, &figures, language);
    let seals = sent.and_then(|sent| sent.get("seals").cloned());
    let seals = seals.or_else(|| count.seals.as_ref().map(|seals| seals.join(" ")));
    html! {
        p.notice { (language.say("Both members typed the same figures. Check them against the paper protocol once more.")) }
        @for text in messages.values() { p.notice.bad { (text) } }
        (render_agreed_figures(language, sheet, &figures))
        form method="post" autocomplete="off" {
            input type="hidden" name="step" value="draft";
            label for="seals" { (language.say("Seal numbers on the packed ballots, separated by spaces")) }
            input id="seals" name="seals" autofocus value=[seals];
            (members::render_signer_choice(site, language, sent))
            button { (language.say("Sign these figures")) }
        }
        (render_restart_button(language))
    }
}

/// A member who is to sign the protocol.
struct ProtocolSigner {
    name: String,
    key: KeyId,
    signed: bool,
}

/// Returns the signers with the chair first, as on the paper form.
fn signers(site: &PageState, count: &Count) -> Vec<ProtocolSigner> {
    let members = members::key_ids(site);
    let place = |key: KeyId| members.iter().find(|(_, id)| *id == key).map(|(place, _)| *place);
    let mut signers = count.signers();
    signers.sort_by_key(|(key, _)| place(*key).unwrap_or(usize::MAX));
    let signer = |(key, signed)| {
        let name = place(key).map_or_else(|| key.to_string(), |place| site.plan.members[place].name.clone());
        ProtocolSigner { name, key, signed }
    };
    signers.into_iter().map(signer).collect()
}

/// Renders the signing step, in which members sign in turn, and then the protocol's status.
fn render_signing(site: &PageState, language: Language, sheet: &Sheet<'_>, count: &Count) -> Markup {
    let signers = signers(site, count);
    let due = signers.iter().find(|signer| !signer.signed).map(|signer| signer.key);
    let code = count.record().map(|record| paper_code(&record)).unwrap_or_default();
    html! {
        @match (count.leaf, Refusal::from_number(count.refusal)) {
            (_, Some(refusal)) => p.notice.bad {
                (say!(language, "The protocol was rejected: {reason}", reason = language.localize(refusal.text())))
            },
            (Some(leaf), None) => p.notice { (say!(language, "The protocol is in the ledger: entry {leaf}.", leaf)) },
            (None, None) if due.is_some() => p { (language.say("Each member signs with their own passphrase.")) },
            (None, None) if site.desk().node_time_ms() < site.desk().protocol_due_ms() => p.notice {
                (say!(
                    language,
                    "Signed. It will be sent automatically once counts may be published: {time}.",
                    time = time_in_words(site.desk().protocol_due_ms())
                ))
            },
            (None, None) => p.notice { (language.say("Signed and saved. It will be sent when the connection is restored.")) },
        }
        @if due.is_some() {
            (render_agreed_figures(language, sheet, &count.figures()))
            @if let Some(seals) = count.seals.as_ref().filter(|seals| !seals.is_empty()) {
                p { (say!(language, "Seals on the packed ballots: {seals}", seals = seals.join(" "))) }
            }
        }
        @for ProtocolSigner { name, key, signed } in &signers {
            @if *signed {
                p { "✓ " (say!(language, "{name} has signed.", name)) }
            } @else {
                form method="post" autocomplete="off" {
                    input type="hidden" name="step" value="sign";
                    input type="hidden" name="key" value=(key);
                    input type="hidden" name="record" value=[count.record()];
                    label for=(format!("sign-{key}")) { (say!(language, "Passphrase for {name}", name)) }
                    input id=(format!("sign-{key}")) type="password" name="passphrase" autocomplete="off"
                        autofocus[due == Some(*key)];
                    button { (say!(language, "Sign as {name}", name)) }
                }
            }
        }
        @if due.is_none() && count.refusal == 0 {
            p { (language.say("Code on the paper protocol")) ": " strong.code { (code) } }
            p { a.button href=(format!("/{}/protocol/print", language_code(language))) { (language.say("Print the protocol")) } }
            @if count.leaf.is_none() {
                p { (language.say("If a figure is wrong, correct it here once the protocol is in the ledger.")) }
            }
            (proofs::section(site, language, count))
        }
        @if count.is_recorded() {
            (render_correction_form(language))
        } @else if due.is_some() || count.refusal > 0 {
            form method="post" {
                input type="hidden" name="step" value="signers";
                button.quiet { (language.say("Keep the figures and change who signs")) }
            }
            (render_restart_button(language))
        }
    }
}

/// Returns the reasons for replacing a protocol, in the order of their codes, starting at 1.
fn correction_reasons(language: Language) -> [&'static str; 7] {
    [
        language.say("arithmetic error"),
        language.say("a figure on the wrong line"),
        language.say("recounted"),
        language.say("decided by a commission or a court"),
        language.say("the paper was illegible"),
        language.say("the data for opening a count was lost"),
        language.say("another reason"),
    ]
}

fn render_correction_form(language: Language) -> Markup {
    html! {
        details {
            summary { (language.say("Correct the protocol")) }
            form method="post" {
                input type="hidden" name="step" value="correct";
                p { (language.say("The new protocol will replace this one. Both stay in the ledger.")) }
                label for="reason" { (language.say("Reason")) }
                select id="reason" name="reason" {
                    @for (number, reason) in (1..).zip(correction_reasons(language)) { option value=(number) { (reason) } }
                }
                button.quiet { (language.say("Type a new protocol")) }
            }
        }
    }
}

/// Returns whether a field belongs to another constituency's ballot.
fn is_other_constituency(sheet: &Sheet<'_>, field: Field) -> bool {
    sheet.others.iter().any(|one| one.number == field.constituency)
}

/// Parses the submitted figures, and returns them with the first field that has no valid number.
fn parse_figures(sheet: &Sheet<'_>, fields: &Fields) -> (Figures, Option<Field>) {
    let mut figures = Figures::new();
    let mut missing = None;
    for field in sheet.fields() {
        let typed = fields.get(&field_name(field)).map_or("", String::as_str);
        let digits: String = typed.chars().filter(|character| !character.is_whitespace()).collect();
        match digits.parse::<u32>() {
            Ok(figure) => drop(figures.insert(field, figure)),
            // Most positions on another constituency's ballot have no votes, so an empty field there means zero.
            Err(_) if typed.is_empty() && is_other_constituency(sheet, field) => drop(figures.insert(field, 0)),
            Err(_) => missing = missing.or(Some(field)),
        }
    }
    (figures, missing)
}

/// Validates the figures typed so far, and returns messages by field.
async fn check(State(site): State<Arc<PageState>>, Path(code): Path<String>, Form(fields): Form<Fields>) -> Response {
    let (Some(language), Some(sheet)) = (parse_language(&code), sheet(&site, &fields)) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    Json(remarks(&sheet, &parse_figures(&sheet, &fields).0, language)).into_response()
}

async fn post_step(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let result = match fields.get("step").map_or("", String::as_str) {
        "show" => {
            return render_page(&site, language, "/protocol", &render_current_step(&site, language, &fields, None));
        }
        "type" => enter_figures(&site, &fields, language),
        "settle" => resolve_differences(&site, &fields, language),
        "draft" => draft_for_signing(&site, &fields, language),
        "sign" => add_signature(&site, &fields, language).await,
        "prove" => proofs::sign_form(&site, &fields, language).await.map(|()| None),
        "signers" => site.desk().choose_signers().map(|()| None).map_err(|error| error_message(&error, language)),
        "keep" => site.desk().keep_protocol().map(|()| None).map_err(|error| error_message(&error, language)),
        "again" => site.desk().type_again().map(|()| None).map_err(|error| error_message(&error, language)),
        "correct" => {
            let reason =
                fields.get("reason").and_then(|reason| reason.parse().ok()).filter(|one| (1..=7).contains(one));
            site.desk().correct(reason.unwrap_or(7)).map(|()| None).map_err(|error| error_message(&error, language))
        }
        _ => Err(language.say("This form did not come from these pages.").to_owned()),
    };
    match result {
        Ok(notice) => {
            site.notices().remark = notice;
            Redirect::to(&format!("/{}/protocol", language_code(language))).into_response()
        }
        // Render directly instead of redirecting, so that the typed values are not lost.
        Err(text) => render_page(
            &site,
            language,
            "/protocol",
            &render_current_step(&site, language, &fields, Some((false, text))),
        ),
    }
}

/// The result of submitting one step of the protocol entry page: an optional message to show, or an error message.
type StepResult = Result<Option<String>, String>;

fn error_message(error: &DeskError, language: Language) -> String {
    let error = language.translate_error(&error);
    say!(language, "Nothing was saved or signed: {error}", error)
}

fn missing_figure_message(field: Field, sheet: &Sheet<'_>, language: Language) -> String {
    let groups = field_groups(sheet, language);
    let title = groups.iter().flat_map(|group| &group.fields).find(|(one, _)| *one == field);
    say!(language, "Enter a number for “{title}”.", title = title.map_or("", |(_, title)| title.as_str()))
}

fn enter_figures(site: &PageState, fields: &Fields, language: Language) -> StepResult {
    let Some(sheet) = sheet(site, fields) else { return Ok(None) };
    let (figures, gap) = parse_figures(&sheet, fields);
    if let Some(gap) = gap {
        return Err(missing_figure_message(gap, &sheet, language));
    }
    let by = fields.get("by").filter(|by| site.plan.members.iter().any(|member| member.name == **by));
    // Ignore a double submit. An error page would show these figures to the next member, who must type independently.
    let same = |typed: &MemberFigures| Some(&typed.by) == by && typed.figures == figures;
    if site.desk().day().count.is_some_and(|count| count.typed.iter().any(same)) {
        return Ok(None);
    }
    let is_accepted = match by {
        Some(by) => site.desk().type_in(&sheet, by, figures).map_err(|error| error_message(&error, language))?,
        None => false,
    };
    if is_accepted {
        Ok(None)
    } else {
        Err(language.say("A different member must type the protocol the second time.").to_owned())
    }
}

fn resolve_differences(site: &PageState, fields: &Fields, language: Language) -> StepResult {
    let Some(sheet) = sheet(site, &Fields::new()) else { return Ok(None) };
    let (mut figures, _) = parse_figures(&sheet, fields);
    figures.retain(|field, _| fields.contains_key(&field_name(*field)));
    let gap = sheet
        .fields()
        .into_iter()
        .find(|field| fields.contains_key(&field_name(*field)) && !figures.contains_key(field));
    if let Some(gap) = gap {
        return Err(missing_figure_message(gap, &sheet, language));
    }
    site.desk().resolve_figures(figures).map(|()| None).map_err(|error| error_message(&error, language))
}

fn draft_for_signing(site: &PageState, fields: &Fields, language: Language) -> StepResult {
    let keys = members::chosen_keys(site, fields, language)?;
    let seals = fields.get("seals").map_or("", String::as_str).split_whitespace().map(str::to_owned).collect();
    site.desk().draft_protocol(&keys, seals).map(|()| None).map_err(|error| error_message(&error, language))
}

async fn add_signature(site: &PageState, fields: &Fields, language: Language) -> StepResult {
    let key = fields.get("key").map_or("", String::as_str);
    let member = members::key_ids(site).into_iter().find(|(_, id)| id.to_string() == key);
    let Some((index, _)) = member else {
        return Err(language.say("This member's key is not on this computer.").to_owned());
    };
    // The figures may have been retyped in another window since this page was opened.
    let shown = fields.get("record").and_then(|record| record.parse::<RecordId>().ok());
    let drafted = site.desk().day().count.and_then(|count| count.record());
    let Some(shown) = shown.filter(|shown| drafted == Some(*shown)) else {
        return Err(language
            .say("The protocol has changed since this page was opened. Nothing was signed. Compare the figures again.")
            .to_owned());
    };
    let key = members::unlock_one(site, index, fields.get("passphrase").map_or("", String::as_str), language)?;
    let outcome =
        site.desk().sign_protocol(&shown, key.signer()).await.map_err(|error| error_message(&error, language))?;
    match outcome {
        Some(ReportOutcome::Recorded(flags)) if !flags.is_empty() => {
            let flags = flags.into_iter().filter_map(FlagCode::from_number).map(|flag| language.localize(flag.text()));
            let remarks = flags.collect::<Vec<_>>().join(" ");
            Ok(Some(say!(language, "Recorded with a flag: {remarks}", remarks)))
        }
        Some(ReportOutcome::NotTaken(reason)) => Err(say!(language, "No node accepts the protocol: {reason}", reason)),
        // The page itself shows the other outcomes.
        _ => Ok(None),
    }
}

/// Renders the recorded protocol for printing, with its short code and a QR code for phones.
async fn print(State(site): State<Arc<PageState>>, Path(code): Path<String>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let (Some(count), Some(sheet)) = (site.desk().day().count, site.desk().sheet(None, &[])) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let Some(protocol) = count.protocol().filter(|_| count.is_signed()) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let code = count.record().map(|record| paper_code(&record)).unwrap_or_default();
    let address = site.plan.site.as_ref().map(|site| format!("{}/p/{code}", site.trim_end_matches('/')));
    let station = site.desk().station();
    let main = html! {
        article.paper {
            div.stamp {
                @if let Some(svg) = address.as_deref().and_then(qr_svg) {
                    div.qr role="img" aria-label=[address.as_ref()] { (PreEscaped(svg)) }
                }
                p { (language.say("Code on the paper protocol")) br; strong.code { (code) } }
            }
            h1 { (language.say("Hand count protocol")) }
            p { (station.title) ". " (say!(language, "Unit {unit}.", unit = site.desk().unit().unit)) }
            (render_recorded_figures(&protocol, &sheet, language))
            table.signatures {
                caption { (language.say("Signed by")) }
                @for signer in signers(&site, &count) { tr { td { (signer.name) } td.line {} } }
            }
            @if let Some(address) = &address {
                p { (say!(language, "Check this document against the ledger: {address}", address)) }
            }
            @if count.leaf.is_none() {
                p {
                    (say!(
                        language,
                        "Printed {time}, before the protocol was in the ledger. It will appear there once it has \
                         been sent.",
                        time = time_in_words(site.desk().now_ms())
                    ))
                }
            }
        }
    };
    render_page(&site, language, "/protocol/print", &main)
}

/// Renders a recorded protocol's form lines and votes for printing. As in the ledger, counts are omitted if there are
/// so few ballots that they would reveal how people voted.
fn render_recorded_figures(protocol: &Protocol, sheet: &Sheet<'_>, language: Language) -> Markup {
    let hidden = protocol.counts.is_empty();
    let papers = protocol.cells.iter().filter(|cell| cell.papers > 0);
    html! {
        table {
            caption { (language.say("Protocol lines")) }
            @for (line, form) in protocol.lines.iter().zip(&sheet.form.lines) {
                tr {
                    td { (line.code) ". " (language.select(&form.title.ky, &form.title.ru, &form.title.en)) }
                    td.n { @if hidden && form.discloses == 1 { "—" } @else { (line.value) } }
                }
            }
        }
        @if let Some(own) = sheet.own.filter(|_| !hidden) {
            table {
                caption { (say!(language, "Votes, constituency {number}", number = own.number)) }
                @for (name, votes) in positions(own, language).into_iter().zip(&protocol.counts) {
                    tr { td { (name) } td.n { (votes) } }
                }
            }
        }
        table {
            @for cell in papers {
                tr {
                    td { (say!(language, "Ballots for constituency {number}", number = cell.constituency)) }
                    td.n { (cell.papers) }
                }
            }
        }
        @if protocol.cells.iter().any(|cell| cell.papers > 0) {
            p { (language.say("Where there are very few ballots, only their number is shown. Their votes are included in the \
                 national total.")) }
        }
    }
}
