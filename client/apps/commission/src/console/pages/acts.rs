//! Legal acts: their list, and one form for each row of the table of acts.

use super::fields::{self, read_choice, read_time, time_field};
use super::page::Page;
use super::{Routes, act_fields, act_groups, disputed, documents, paper_audit};
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::{Draft, iso_date};
use tamga_author::drafting::{
    ActRefusal, ActRequest, ActType, ActValues, DraftError, FieldKind, draft_acts, parse_act_number, review,
};
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::{ActEffect, Issuer};
use tamga_ledger::record::Scope;
use tamga_verify::report::issuer_word;
use tamga_web::{FormData, FormField};

/// A form for one kind of act.
pub(super) struct ActForm {
    /// The last segment of the form's URL.
    name: &'static str,
    title: &'static str,
    act_type: ActType,
    places: PlaceChoice,
}

/// How a form chooses the places of its act.
#[derive(Clone, Copy)]
enum PlaceChoice {
    /// From all places that the act can apply to.
    Free,
    /// Among the units whose recount the paper audit calls for.
    Audit,
    /// Among the fewest units whose confirmation ends the disputes.
    Disputes,
}

impl ActForm {
    /// Lists a form for each kind of act, followed by those that suggest their places and have some to suggest.
    fn list(page: &Page) -> Vec<Self> {
        let language = page.language;
        let plain = |act_type: ActType| Self {
            name: act_type.name,
            title: act_type.title,
            act_type,
            places: PlaceChoice::Free,
        };
        let mut forms: Vec<Self> = ActType::list(language).into_iter().map(plain).collect();
        let mut add = |name, title, act: &str, places| {
            forms.extend(ActType::find(act, language).map(|act_type| Self { name, title, act_type, places }));
        };
        if !paper_audit::list_recounts(page).is_empty() {
            add("audit-recounts", language.say("Order the audit's recounts"), "recount", PlaceChoice::Audit);
        }
        if !disputed::list_units(page).is_empty() {
            add("confirm-disputed", language.say("Confirm the protocols in dispute"), "confirm", PlaceChoice::Disputes);
        }
        forms
    }

    pub(super) fn find(page: &Page, name: &str) -> Option<Self> {
        Self::list(page).into_iter().find(|form| form.name == name)
    }

    /// Returns whether there is any occasion for the act.
    fn is_offered(&self, page: &Page) -> bool {
        let state = page.state();
        let takes_admissions =
            || page.definition().units().any(|unit| state.is_open_to_late_admissions(Scope::Unit(unit)));
        self.act_type.find_obstacle(state).is_none()
            && (!self.act_type.has_field(FieldKind::Admissions) || takes_admissions())
    }

    fn render_effect(&self, page: &Page, form: &FormData) -> Html {
        match self.places {
            PlaceChoice::Free => act_fields::render(page, &self.act_type, form),
            PlaceChoice::Audit => paper_audit::render_recount_choices(page, form),
            PlaceChoice::Disputes => disputed::render_choices(page, form),
        }
    }

    fn read_effects(&self, page: &Page, form: &mut FormData) -> Option<Vec<(Scope, ActEffect)>> {
        match self.places {
            PlaceChoice::Free => act_fields::read(page, &self.act_type, form),
            PlaceChoice::Audit => {
                let build = |scope| Some((scope, self.act_type.build_effect(ActValues::default())?));
                paper_audit::read_recount_choices(page, form)?.into_iter().map(build).collect()
            }
            PlaceChoice::Disputes => disputed::read_choices(page, &self.act_type, form),
        }
    }
}

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/acts", get(list)).route("/{language}/acts/new/{kind}", get(show_form).post(submit))
}

async fn list(page: Page) -> Response {
    let language = page.language;
    let in_force = page.state().legal_at(page.now_ms).in_force;
    let main = html! {
        ul.actions { @for act in ActForm::list(&page).iter().filter(|act| act.is_offered(&page)) {
            li { a.button.quiet href=(page.url(&format!("/acts/new/{}", act.name))) { (act.title) } }
        } }
        div.scroll id="acts" data-live tabindex="0" role="region" aria-label=(language.say("Legal acts")) {
            @if page.state().acts().is_empty() { p { (language.say("No act has been recorded.")) } } @else {
                table.wide {
                    thead {
                        tr {
                            th { (language.say("Act")) }
                            th { (language.say("Issued by")) }
                            th { (language.say("Status")) } th.n data-figure="entry" { (language.say("Entry")) }
                        }
                    }
                    tbody { @for parts in act_groups::group(page.state().acts()).iter().rev() {
                        @let recorded = parts[0];
                        @let valid = parts.iter().filter(|part| in_force.binary_search(&part.leaf).is_ok()).count();
                        tr {
                            td {
                                a href=(page.url(&format!("/acts/{}", recorded.leaf))) {
                                    (act_groups::name(&page, parts))
                                }
                            }
                            td {
                                @if let Some(issuer) = recorded.act.issuer.known() {
                                    (issuer_word(issuer, language))
                                }
                            }
                            td {
                                @if valid == 0 { (language.say("not in force")) } @else { (language.say("in force")) }
                                @if (1..parts.len()).contains(&valid) { ": " (valid) " / " (parts.len()) }
                            }
                            td.n { (recorded.leaf) }
                        }
                    } }
                }
            }
        }
    };
    page.render("/acts", language.say("Legal acts"), &main)
}

async fn show_form(
    page: Page,
    Path((_, slug)): Path<(String, String)>,
    Query(query): Query<Vec<(String, String)>>,
) -> Response {
    render_form(&page, &slug, &query.into_iter().filter(|(name, _)| name == "place").collect())
}

async fn submit(page: Page, Path((_, slug)): Path<(String, String)>, form: FormData) -> Response {
    let Some(act) = ActForm::find(&page, &slug) else { return page.not_found() };
    let queued = page.propose(form, move |page, form| read(page, &act, form)).await;
    queued.unwrap_or_else(|form| render_form(&page, &slug, &form))
}

fn render_form(page: &Page, slug: &str, form: &FormData) -> Response {
    let language = page.language;
    let Some(act) = ActForm::find(page, slug) else { return page.not_found() };
    let path = format!("/acts/new/{slug}");
    let issuers = Issuer::ALL.map(|issuer| ((issuer as u8).to_string(), issuer_word(issuer, language).to_owned()));
    let today = Zone::new(page.definition()).local(page.now_ms).dotted_date();
    let main = html! {
        form method="post" action=(page.url(&path)) enctype="multipart/form-data" {
            (form.render_errors(language))
            @if let Some(reason) = act.act_type.find_obstacle(page.state()).filter(|_| !form.has_errors()) {
                p.notice.bad id="obstacle" { (reason) }
            }
            div.columns {
                div {
                    (act.render_effect(page, form))
                    div.pair {
                        (FormField::text("number", language.say("Act's number")).state(form))
                        (FormField::text("date", language.say("Date")).value(today).state(form))
                    }
                    div.pair {
                        (FormField::select("issuer", language.say("Issued by"), issuers.into())
                            .value(Issuer::Central.code()).state(form))
                        (FormField::number("issuer_number", language.say("Issuer's number, if any")).state(form))
                    }
                    @if !act.act_type.is_immediate() {
                        (time_field("effective", language.say("Takes effect at, if not at once"), form, page))
                    }
                    (FormField::checkbox("final", language.say("The act is final and cannot be appealed")).state(form))
                }
                div {
                    (documents::render_fields(page, form))
                    (fields::render_cosigners(page, form, act.act_type.cosigners))
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render(&path, act.title, &main)
}

pub(super) fn read(page: &Page, act: &ActForm, form: &mut FormData) -> Option<Vec<Draft>> {
    let language = page.language;
    // Read every field before giving up, so that all errors are shown at once.
    let effects = act.read_effects(page, form);
    let number =
        parse_act_number(form.text("number")).map_err(|error| form.reject("number", language.translate_error(&error)));
    let date = iso_date(form.text("date")).map_err(|error| form.reject("date", language.translate_error(&error)));
    let issuer = read_choice(form, "issuer", Issuer::ALL.map(|one| (one.code().to_string(), one)), language);
    let issuer_number = (!form.text("issuer_number").is_empty()).then(|| form.number("issuer_number", language));
    let effective = (!form.text("effective").is_empty()).then(|| read_time(form, "effective", page));
    let signers = fields::read_signers(page, form, act.act_type.cosigners);
    let request = ActRequest {
        // This stores nothing, and ends here, if any field has been rejected.
        document: documents::store(page, form)?,
        number: number.ok()?,
        date: date.ok()?,
        issuer: issuer?,
        issuer_number: issuer_number.flatten(),
        effective: effective.flatten(),
        is_final: form.has("final"),
    };
    let acts = draft_acts(&request, effects?, (page.state().election()?, page.state().acts()), page.now_ms);
    let acts = acts.map_err(|error| match error {
        DraftError::ActRecorded { .. } => form.reject("number", language.say("This act is already in the ledger.")),
        error => form.reject("effective", error.message(language)),
    });
    let signers = signers?;
    let drafts: Vec<Draft> =
        acts.ok()?.iter().map(|(scope, act)| page.draft(form, *scope, &signers, act)).collect::<Option<_>>()?;
    match review(page.state(), &drafts, page.now_ms, language).refusal {
        None => return Some(drafts),
        Some(ActRefusal::Signers(needed)) => form.reject("with", fields::explain_missing_signers(page, needed)),
        Some(ActRefusal::Rejected(reason) | ActRefusal::NoEffect(reason) | ActRefusal::Repeated(reason)) => {
            form.reject("", reason);
        }
    }
    None
}
