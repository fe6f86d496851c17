//! Describes a draft for its signers, with names instead of ids. The description is computed from the bytes that will
//! be signed and from this console's own audit, so it does not depend on who drafted the record.

use super::super::names;
use super::super::steps::seal_title;
use super::page::Page;
use super::{cases, delegation, documents, key_forms, paper_audit};
use crate::service::fingerprint;
use crate::warnings::registration_warnings;
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::author::Draft;
use tamga_author::drafting::{ActRefusal, review};
use tamga_labels::acts::{describe_effect, name_issuer};
use tamga_labels::marks::Whose;
use tamga_labels::places::list_units;
use tamga_labels::records::confirmation_notice;
use tamga_labels::records::rotation_word;
use tamga_labels::records::{Describer, case_state_word, class_word};
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{
    ActEffect, Basis, Case, Code, Content, Delegation, Form, HolderClass, KeyRegistration, KeyReplacement,
    KeyRevocation, Kind, LegalAct, LineValue, RotationReason, Seal, Stage, TerritorialTable,
};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::summary::check_territorial_table;
use tamga_verify::report::effect_word;
use tamga_words::{Language, say};

pub(super) fn read_act(record: &Record) -> Option<LegalAct> {
    Content::decode_as(record).ok()
}

pub(super) fn seal_stage(record: &Record) -> Option<Stage> {
    Content::decode_as::<Seal>(record).ok()?.stage.known()
}

/// Returns a short title for an item of the queue.
pub(super) fn title(page: &Page, drafts: &[Draft]) -> String {
    if let Some(title) = super::paper::title(page, drafts) {
        return title;
    }
    let language = page.language;
    let definition = page.definition();
    let Some(record) = drafts.first().map(Draft::record) else { return String::new() };
    let place = names::place(definition, record.scope, language);
    if let Some(stage) = seal_stage(record) {
        seal_title(stage, language).to_owned()
    } else if let Some(title) = paper_audit::describe::title(record, language) {
        title.to_owned()
    } else if let Some(act) = read_act(record) {
        format!("{} {}: {}", language.say("Act"), act.number, effect_word(act.effect.slug(), language))
    } else if let Ok(case) = Content::decode_as::<Case>(record) {
        format!(
            "{place}: {}, {}",
            tamga_labels::case_category(case.category, language),
            case_state_word(case.state, language)
        )
    } else if let Ok(table) = Content::decode_as::<TerritorialTable>(record) {
        format!("{}: {}", language.say("Summary table"), names::territory(definition, table.territory, language))
    } else {
        match Kind::from_number(record.kind) {
            Some(Kind::Key) if Content::decode_as::<Delegation>(record).is_ok() => {
                language.say("Delegated keys").to_owned()
            }
            Some(Kind::Key) => language.say("Register keys").to_owned(),
            Some(Kind::KeyReplacement) => format!("{}: {place}", language.say("Replace keys")),
            Some(Kind::KeyRevocation) => language.say("Revoke keys").to_owned(),
            _ => Describer::new(definition, language).describe(record).map(|one| one.title).unwrap_or_default(),
        }
    }
}

/// Renders a description of each draft. Returns `None` if any draft cannot be read, in which case none of them may be
/// signed.
pub(super) fn render(page: &Page, drafts: &[Draft]) -> Option<Html> {
    render_records(page, drafts, &BTreeSet::new())
}

/// Like [`render`], but leaves the keys in `omitted` out of the table of new keys.
pub(super) fn render_records(page: &Page, drafts: &[Draft], omitted: &BTreeSet<PublicKey>) -> Option<Html> {
    if let Some(whole) = super::paper::describe(page, drafts).or_else(|| super::act_groups::describe(page, drafts)) {
        return Some(html! { (whole) (render_review(page, drafts)) });
    }
    let mut registered = Vec::new();
    let mut others = Vec::new();
    for record in drafts.iter().map(Draft::record) {
        match Content::decode_as::<KeyRegistration>(record).ok() {
            Some(registration) => registered.extend(registration.grants),
            None => others.push(render_record(page, record, drafts.len() == 1)?),
        }
    }
    let warnings = registration_warnings(page.state(), &registered, page.language);
    let mut groups: BTreeMap<(Scope, HolderClass), Vec<PublicKey>> = BTreeMap::new();
    for grant in registered.into_iter().filter(|grant| !omitted.contains(&grant.key)) {
        groups.entry((grant.scope, grant.class.known()?)).or_default().push(grant.key);
    }
    Some(html! {
        @if !warnings.is_empty() {
            div.notice.bad id="key-warnings" { ul { @for warning in &warnings { li { (warning) } } } }
        }
        @for other in others { (other) }
        (render_review(page, drafts))
        @if !groups.is_empty() { (render_registrations(page, &groups)) }
    })
}

/// Warns the signers of a legal act. An act can also lose its effect while it waits for their signatures.
pub(super) fn render_review(page: &Page, drafts: &[Draft]) -> Html {
    let review = review(page.state(), drafts, page.now_ms, page.language);
    html! {
        @if let Some(ActRefusal::NoEffect(reason) | ActRefusal::Repeated(reason)) = &review.refusal {
            p.notice.bad id="no-effect" { (reason) }
        }
        @for same in review.warnings.chunk_by(|one, next| one.name == next.name) {
            @for (index, warning) in same.iter().enumerate() {
                p.notice.bad id=[(index == 0).then_some(warning.name)] { (warning.text) }
            }
        }
    }
}

/// Describes one record. `is_alone` is true if it is the only record in its queue item.
fn render_record(page: &Page, record: &Record, is_alone: bool) -> Option<Html> {
    if let Some(act) = read_act(record) {
        return Some(render_act(page, record.scope, &act));
    }
    if let Ok(case) = Content::decode_as::<Case>(record) {
        return Some(render_case(page, record.scope, &case));
    }
    if let Ok(table) = Content::decode_as::<TerritorialTable>(record) {
        return Some(render_table(page, &table));
    }
    if let Some(description) = paper_audit::describe::render(page, record) {
        return Some(description);
    }
    if let Ok(delegated) = Content::decode_as::<Delegation>(record) {
        return Some(delegation::describe(page, &delegated));
    }
    if let Ok(replacement) = Content::decode_as::<KeyReplacement>(record) {
        return Some(render_replacement(page, record.scope, &replacement));
    }
    if let Ok(revocation) = Content::decode_as::<KeyRevocation>(record) {
        return Some(html! {
            p {
                (page.language.say("These keys will never sign anything again."))
                " " (render_reason(revocation.reason, page.language))
            }
            ul { @for key in &revocation.keys { li { (key_forms::describe_key(page, key)) } } }
        });
    }
    let description = Describer::new(page.definition(), page.language).describe(record).ok()?;
    let text = (!description.is_partial).then(|| description.to_text())?;
    // The page's title and its warnings already say what a seal's first line says.
    let is_explained = seal_stage(record).is_some() && page.view.trust.is_some() && is_alone;
    let text = text.lines().skip(usize::from(is_explained)).map(str::trim_start).collect::<Vec<_>>().join("\n");
    Some(html! { p.lines { (text) } })
}

fn render_reason(reason: Code<RotationReason>, language: Language) -> Html {
    html! {
        (language.say("Reason"))
        ": " (language.say(rotation_word(reason.known(), Language::En)))
    }
}

fn render_registrations(page: &Page, groups: &BTreeMap<(Scope, HolderClass), Vec<PublicKey>>) -> Html {
    let language = page.language;
    let state = page.state();
    let mut existing: BTreeMap<(Scope, HolderClass), usize> = BTreeMap::new();
    for key in state.keys().filter_map(|(id, _)| state.key(id)).filter(|key| key.revoked.is_none()) {
        *existing.entry((key.scope, key.class)).or_default() += 1;
    }
    let mut groups: Vec<_> = groups.iter().collect();
    groups.sort_by_key(|((scope, _), _)| scope.station());
    html! {
        table.wide {
            thead { tr {
                th { (language.say("Place")) }
                th { (language.say("Whose keys")) } th.n { (language.say("Keys so far")) }
                th { (language.say("New keys")) }
            } }
            tbody { @for (&(scope, class), keys) in groups {
                @let new = keys.iter().filter(|key| state.key(&key.id()).is_none()).count();
                @let earlier = existing.get(&(scope, class)).map_or(0, |count| count.saturating_sub(keys.len() - new));
                tr {
                    td { (names::key_place(page.definition(), class, scope, language)) }
                    td { (class_word(Some(class), language)) }
                    td.n.waits[earlier > 0] { (earlier) }
                    td { @for key in keys { code.key { (fingerprint(key)) } " " } }
                }
            } }
        }
    }
}

fn render_replacement(page: &Page, scope: Scope, replacement: &KeyReplacement) -> Html {
    let language = page.language;
    html! {
        table.wide {
            caption {
                (names::place(page.definition(), scope, language)) ". " (render_reason(replacement.reason, language))
            }
            thead { tr { th { (language.say("Revoked key")) } th { (language.say("New key")) } } }
            tbody { @for one in &replacement.keys {
                tr { td { (key_forms::describe_key(page, &one.old)) } td { code { (fingerprint(&one.key)) } } }
            } }
        }
    }
}

pub(super) fn render_act(page: &Page, scope: Scope, act: &LegalAct) -> Html {
    let language = page.language;
    let name_act = |id: &RecordId| {
        page.state().act(id).map_or_else(|| id.to_string(), |earlier| names::act(page.definition(), earlier, language))
    };
    html! {
        dl {
            dt { (language.say("Act")) }
            dd {
                (act.number) ", " (act.date) ", "
                @if act.final_act.is_true() { (language.say_as("act", "final")) }
                @else { (language.say("open to appeal")) }
            }
            dt { (language.say("Issued by")) }
            dd { (name_issuer(act.issuer.known(), act.issuer_number, language)) }
            dt { (language.say("Effect")) }
            dd { strong { (describe_effect(page.definition(), scope, &act.effect, name_act, language)) } }
            @if scope != Scope::Election {
                dt { (language.say("Place")) } dd { strong { (names::place(page.definition(), scope, language)) } }
            }
            @if act.effective_ms != 0 { dt { (language.say("Takes effect")) } dd { (page.time(act.effective_ms)) } }
            dt { (language.say("Document")) } dd { (documents::render_link(page, &act.document)) }
        }
        @if let (ActEffect::Confirm { protocol }, Scope::Unit(unit)) = (&act.effect, scope) {
            p.notice id="attestation" { (confirmation_notice(language)) }
            (render_confirmed_protocol(page, unit, protocol))
        }
        @if let (ActEffect::ConfirmAdmissions { admissions }, Scope::Unit(unit)) = (&act.effect, scope) {
            (super::late_admissions::render_confirmation(page, unit, *admissions))
        }
    }
}

/// Shows the figures that the signers of a confirmation must check against the paper.
fn render_confirmed_protocol(page: &Page, unit: UnitId, id: &RecordId) -> Html {
    let language = page.language;
    let definition = page.definition();
    let recorded = page.state().unit(unit);
    let Some(protocol) = recorded.and_then(|unit| unit.protocol(Basis::Hand)).filter(|protocol| protocol.id == *id)
    else {
        let warning = say!(language, "Protocol {id} is not in force here, so its figures cannot be shown.", id);
        return html! { p.notice.bad { (warning) } };
    };
    let is_its_form =
        |form: &&Form| form.lines.iter().map(|line| &line.code).eq(protocol.lines.iter().map(|line| &line.code));
    let form = definition.forms().values().find(is_its_form);
    let shown = definition.shown_constituency(unit.station);
    html! {
        table.wide id="confirmed-protocol" data-whose=(Whose::Unit(unit)) {
            caption { (say!(language, "Hand protocol: entry {leaf}", leaf = protocol.leaf)) }
            tbody {
                @if definition.has_roll() {
                    tr data-figure="admitted" {
                        th scope="row" { (language.say("Voters admitted according to the ledger")) }
                        td.n { (recorded.map_or(0, |unit| unit.identified())) }
                    }
                }
                (render_figures(page, form, &protocol.lines, shown, &protocol.counts))
                @for (constituency, (ballots, _)) in protocol.cells.iter().filter(|(_, (ballots, _))| *ballots > 0) {
                    tr data-figure="hidden-cell" data-whose=(Whose::Contest(*constituency)) {
                        th scope="row" {
                            (language.say("Ballots with hidden counts")) ": "
                            (names::place(definition, Scope::Constituency(*constituency), language))
                        }
                        td.n { (ballots) }
                    }
                }
            }
        }
    }
}

fn render_case(page: &Page, scope: Scope, case: &Case) -> Html {
    let language = page.language;
    let state = page.state();
    html! {
        dl {
            dt { (language.say("Case")) }
            dd { @match case.opened_by.0 {
                Some(id) => {
                    (state.cases().get(&id).map_or_else(|| id.to_string(), |opened| cases::case_name(page, opened)))
                }
                None => { (tamga_labels::case_category(case.category, language)) }
            } }
            dt { (language.say("Place")) } dd { (names::place(page.definition(), scope, language)) }
            dt { (language.say("New status")) } dd { strong { (case_state_word(case.state, language)) } }
            @if case.deadline_ms != 0 { dt { (language.say("Decide by")) } dd { (page.time(case.deadline_ms)) } }
            @if let Some(id) = case.target.0 { dt { (language.say("Record")) } dd { code { (id) } } }
            @if let Some(id) = case.act.0 {
                dt { (language.say("Act")) }
                dd {
                    (state.act(&id).map_or_else(|| id.to_string(), |act| names::act(page.definition(), act, language)))
                }
            }
            dt { (language.say("Document")) } dd { (documents::render_link(page, &case.document)) }
        }
    }
}

pub(super) fn render_table(page: &Page, body: &TerritorialTable) -> Html {
    let language = page.language;
    let definition = page.definition();
    let table = &body.table;
    let form = definition.form(&table.form, table.form_version);
    let uncovered = match definition.territory(body.territory) {
        Some(_) => check_territorial_table(page.state(), body, &page.state().legal()).uncovered,
        None => Vec::new(),
    };
    html! {
        @if !uncovered.is_empty() {
            p.notice.bad {
                (say!(
                    language,
                    "Warning: the table lacks the protocols of these units: {units}",
                    units = list_units(definition, &uncovered)
                ))
            }
        }
        (super::print::render_hidden_note(page, body.territory))
        table.wide data-whose=(Whose::Territory(body.territory).and(Whose::Contest(body.constituency))) {
            caption data-figure="counted" {
                (names::place(definition, Scope::Constituency(body.constituency), language)) ". "
                (language.say("Protocols")) ": " (table.sources.len())
            }
            tbody { (render_figures(page, form, &table.lines, body.constituency, &table.counts)) }
        }
    }
}

/// Renders a table row for each line of a protocol or summary table, and then for each of its counts.
pub(super) fn render_figures(
    page: &Page,
    form: Option<&Form>,
    lines: &[LineValue],
    constituency: u32,
    counts: &[u64],
) -> Html {
    html! {
        @for (index, line) in lines.iter().enumerate() {
            @let known = form.and_then(|form| form.lines.iter().find(|known| known.code == line.code));
            @let title = known.map_or("", |known| names::title(&known.title, page.language));
            tr data-figure="protocol" data-whose=(Whose::Line(index)) {
                th scope="row" { (line.code) ". " (title) } td.n { (line.value) }
            }
        }
        @for (index, count) in counts.iter().enumerate() {
            @let name = names::ballot_row(page.definition(), constituency, index, page.language);
            tr data-figure="protocol" data-whose=(Whose::Choice(index)) { th scope="row" { (name) } td.n { (count) } }
        }
    }
}
