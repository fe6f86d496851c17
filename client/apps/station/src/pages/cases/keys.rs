//! Every key that the ledger has for this station, and the complaint with which a member disputes one.
//!
//! The list comes from all nodes at once and never from the commission, so one honest node is enough to reveal a key.

use super::super::PageState;
use super::super::layout::render_page;
use super::{file, render_filing_fields, slip_path};
use crate::storage::CaseKind;
use axum::extract::State;
use axum::response::Response;
use maud::{Html, html};
use std::sync::Arc;
use tamga_device::signers::ListedKey;
use tamga_keys::grouped;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::HolderClass;
use tamga_web::{FormData, FormField, PageLanguage, error_notice, notice, redirect, url};
use tamga_words::{Language, say};

pub(super) const PATH: &str = "/keys";

/// The station's keys, and the number of nodes that answered.
type KeyList = (Vec<ListedKey>, usize);

async fn list_keys(site: &PageState) -> KeyList {
    site.desk().context().device().client().list_station_keys(site.desk().unit().station).await
}

pub(super) async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &list_keys(&site).await, &FormData::default(), language)
}

pub(super) async fn dispute(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let list = list_keys(&site).await;
    let reason = form.read_required("text", language).unwrap_or_default();
    match list.0.iter().find(|listed| listed.key.id().to_string() == form.text("key")) {
        Some(listed) => {
            let key = describe_key(listed, language);
            let subject = say!(language, "We dispute this key of our station: {key}. Please revoke it.", key);
            form.set("text", format!("{subject}\n\n{reason}"));
            if let Some(index) = file(&site, CaseKind::Complaint, None, &mut form, language).await {
                return redirect(language, &slip_path(index));
            }
            form.set("text", reason);
        }
        None => form.reject("key", language.say("Choose one of the options.")),
    }
    render(&site, &list, &form, language)
}

fn fingerprint(key: &PublicKey) -> String {
    grouped(&hex::encode(&key.id().0[..8]))
}

fn describe_role(listed: &ListedKey, language: Language) -> String {
    let role = match listed.class {
        HolderClass::Member => language.say("Commission member"),
        HolderClass::Device => language.say_as("key", "Computer"),
        HolderClass::Scanner => language.say_as("key", "Ballot scanner"),
        HolderClass::Observer => language.say_as("key", "Observer"),
        _ => language.say_as("key", "Other"),
    };
    match listed.unit {
        0 | 1 => role.to_owned(),
        unit => say!(language, "{role}, mobile box {number}", role, number = unit - 1),
    }
}

fn describe_key(listed: &ListedKey, language: Language) -> String {
    let entry = say!(language, "entry {leaf}", leaf = listed.leaf);
    format!("{} ({}, {entry})", fingerprint(&listed.key), describe_role(listed, language))
}

/// Returns this computer's own keys, each with its owner's name.
fn list_own_keys(site: &PageState, language: Language) -> Vec<(PublicKey, String)> {
    let members = site.members().into_iter().filter_map(|member| Some((site.public_key(&member).ok()?, member.name)));
    let computer =
        (tamga_ledger::sign::public_key(site.desk().context().device_key()), language.say("This computer").to_owned());
    members.chain([computer]).collect()
}

fn render(site: &PageState, (keys, nodes): &KeyList, form: &FormData, language: Language) -> Response {
    let own = list_own_keys(site, language);
    let owner_of = |listed: &ListedKey| own.iter().find(|(key, _)| *key == listed.key).map(|(_, name)| name.as_str());
    let valid = || keys.iter().filter(|listed| !listed.is_revoked);
    let foreign = valid().filter(|listed| owner_of(listed).is_none()).count();
    let mut rows: Vec<&ListedKey> = keys.iter().collect();
    rows.sort_by_key(|listed| (listed.is_revoked, owner_of(listed).is_some()));
    let options = rows.iter().filter(|listed| !listed.is_revoked);
    let options = options.map(|listed| (listed.key.id().to_string(), describe_key(listed, language)));
    let options: Vec<_> = [(String::new(), "—".to_owned())].into_iter().chain(options).collect();
    let main = html! {
        h1 { (language.say("Keys registered for this station")) }
        (form.render_errors(language))
        @if *nodes == 0 {
            (error_notice(language.say("No node has answered. Open this page again when the station is online.")))
        } @else {
            @if foreign == 0 { (notice(language.say("Every valid key is on this computer."))) } @else {
                p.notice.bad id="foreign" {
                    (say!(
                        language,
                        "Valid keys that are not on this computer: {foreign}. Compare them with the key forms of your \
                         other computers. Dispute any key that nobody here knows: it can sign for this station.",
                        foreign
                    ))
                }
            }
            table id="keys" {
                tr {
                    th scope="col" { (language.say("Key fingerprint")) } th scope="col" { (language.say("Whose key")) }
                }
                @for listed in &rows { (render_row(listed, owner_of(listed), *nodes, language)) }
            }
            details id="disputing" open[foreign > 0 || form.has_errors()] {
                summary { (language.say("Dispute a key")) }
                form method="post" action=(url(language, PATH)) autocomplete="off" {
                    (FormField::select("key", language.say("Key fingerprint"), options).state(form))
                    (FormField::text("person", language.say("Full name of the person who brings the case")).state(form))
                    (FormField::textarea("text", language.say("Reason")).state(form))
                    (render_filing_fields(site, form, language))
                }
            }
        }
    };
    render_page(site, language, PATH, &main)
}

fn render_row(listed: &ListedKey, owner: Option<&str>, nodes: usize, language: Language) -> Html {
    html! {
        tr data-foreign[owner.is_none() && !listed.is_revoked] {
            th scope="row" { (fingerprint(&listed.key)) }
            td {
                (describe_role(listed, language)) ": "
                @if listed.is_revoked { (language.say("revoked")) }
                @else if let Some(owner) = owner { (owner) }
                @else { span.waits { (language.say("not on this computer")) } }
                @if listed.nodes < nodes {
                    p.hint {
                        (say!(
                            language, "Nodes that list this key: {listing} of {nodes}.", listing = listed.nodes, nodes
                        ))
                    }
                }
            }
        }
    }
}
