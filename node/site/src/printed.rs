//! The QR codes that carry a signed protocol, and the pages that read them.
//!
//! ```text
//! [site/lang/paper/station#]TAMGA2:station:short code:part:parts:digits
//! ```
//!
//! The record is in the link's fragment, so no server sees it until the reader submits it. A station's page holds all
//! that `printed.js` needs to check it, so the page also works on a mirror and from a folder on disk.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::BTreeMap;

use maud::{Html, html};
use serde_json::{Value, json};
use tamga_labels::names::capitalise;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Code, CommissionRole, Content, HolderClass, Kind, Protocol, ProtocolBasis, StationPhase};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::paper_code;

use super::assets::{self, Asset};
use super::frame::{PageContent, not_found};
use super::notices::Place;
use super::record_index::{Line, check_leaf};
use super::{Response, Scene, find};

const SCRIPTS: [Asset; 4] = [assets::BLAKE3, assets::FALLBACK, assets::VERIFY, assets::PRINTED];

/// Renders a link to the page that reads a protocol's QR code.
pub(super) fn render_link(scene: &Scene, station: Option<u32>) -> Html {
    let path = station.map_or_else(|| "paper".to_owned(), |station| format!("paper/{station}"));
    html! { p { a href=(scene.link(&path)) { (scene.say("Read a protocol's QR code")) } } }
}

/// `GET /{lang}/paper` takes the text of any station's code, and leads to that station's page.
pub(super) fn index(scene: Scene) -> Response {
    let data = json!({ "messages": { "unreadable": describe_unreadable(&scene) } });
    let main = html! { div #printed data-printed=(data.to_string()) { (render_reader(&scene)) } };
    let title = scene.say("Read a protocol's QR code");
    PageContent::new("paper", title, main).scripts(&[assets::PRINTED]).answer(&scene)
}

/// `GET /{lang}/paper/{number}` checks a code of this station, compares it with the ledger and offers to submit it.
pub(super) fn page(scene: Scene) -> Response {
    let number = scene.segment("number").parse().ok();
    let Some(station) = number.filter(|number| scene.definition.station(*number).is_some()) else {
        return not_found(&scene);
    };
    let main = html! {
        p { a href=(scene.link(&format!("stations/{station}"))) { (find::station(&scene, station)) } }
        @for unit in scene.view().units_of(station).iter().filter(|one| one.hand.is_some() || !one.unit.is_mobile()) {
            (Place::Unit(unit.unit).render_acts(&scene))
        }
        @for unit in scene.supplement.assessed_station(station).iter().filter(|one| scene.is_contradicted(one.unit)) {
            (super::evidence::render_elsewhere(&scene, unit.unit))
        }
        div #printed data-printed=(describe_station(&scene, station).to_string()) {
            (render_reader(&scene))
        }
        p.aside {
            (scene.say("Your browser checks the signatures. The members' keys and the ledger's figures come from this \
                 copy of the site, so repeat the check on another copy if you do not trust this one."))
        }
    };
    let path = format!("paper/{station}");
    PageContent::new(&path, scene.say("Printed protocol"), main).scripts(&SCRIPTS).answer(&scene)
}

fn render_reader(scene: &Scene) -> Html {
    html! {
        noscript { p.note { (scene.say("Reading a QR code needs JavaScript. You can still search for the short code.")) } }
        div data-kept {
            div #printed-status role="status" {}
            form #printed-submit .panel hidden {
                p { (scene.say("Anyone may submit a signed protocol. Its figures cannot be changed on the way.")) }
                p #printed-server hidden[!scene.site.is_mirror] {
                    label for="printed-node" { (scene.say("Address of any of the ledger's servers")) }
                    input #printed-node type="url" placeholder="https://" required[scene.site.is_mirror];
                }
                p { button type="submit" { (scene.say("Submit this protocol to the ledger")) } }
                p #printed-outcome role="status" {}
            }
            div #printed-figures {}
            form #printed-paste {
                p {
                    label for="printed-text" { (scene.say("Text or link from the QR code")) }
                    textarea #printed-text rows="3" required spellcheck="false" aria-describedby="printed-hint" {}
                    small #printed-hint {
                        (scene.say("Point your phone's camera at the code. If its link does not open, copy the link \
                             and paste it here."))
                    }
                }
                p { button type="submit" { (scene.say("Read the code")) } }
            }
        }
    }
}

const fn describe_unreadable(scene: &Scene) -> &'static str {
    scene.say("This is not the complete text of a protocol's QR code. Scan it again.")
}

/// Returns the script's messages. It fills in the numbers in braces.
fn list_messages(scene: &Scene) -> Value {
    json!({
        "unreadable": describe_unreadable(scene),
        "moreParts": scene.say("This protocol has several codes. Read so far: {0} of {1}. Scan the next one."),
        "otherElection": scene.say("This protocol belongs to another election."),
        "signed": scene.say("The signatures are valid. Members who signed: {0}."),
        "forged": scene.say("This protocol is not validly signed by this station's commission. Do not rely on it."),
        "inForce": scene.say("This protocol is in the ledger and in force."),
        "withNotice": scene.say("This protocol is in the ledger."),
        "replaced": scene.say("This protocol is in the ledger, but a newer one has replaced it."),
        "setAside": tamga_labels::assessment::terms::recount_set_aside(scene.lang),
        "missing": scene.say("The ledger has no protocol from here yet."),
        "newer": scene.say("This correction is not in the ledger yet. The ledger has the earlier version {0}."),
        "other": scene.say("This protocol is not in the ledger, which has version {0} instead."),
        "differs": scene.say("Figures that differ: {0}."),
        "hidden": scene.say("This protocol shows no votes, so only its other figures can be compared."),
        "accepted": scene.say("The protocol has been submitted. It appears on the site within a few minutes."),
        "failed": scene.say("The protocol was not submitted: {0}"),
        "code": scene.say("Code on the paper protocol"),
        "line": scene.say("Line"),
        "paper": scene.say("On the paper"),
        "ledger": scene.say("In the ledger"),
        "signers": scene.say("Who signed"),
        "roles": [scene.say("Commission member"), scene.say("Chair"), scene.say("Secretary")],
        "key": scene.say("key {0}"),
        "unknownKey": scene.say("not a member's key"),
        "badSignature": scene.say("invalid signature"),
        "revokedKey": scene.say("the key has been revoked"),
        "dissenting": scene.say("with a dissenting opinion"),
    })
}

/// Returns the station's ballot, its members' keys and its protocols in the ledger.
fn describe_station(scene: &Scene, station: u32) -> Value {
    let trust = scene.site.core.trust();
    let ballot = scene.definition.constituency(scene.definition.shown_constituency(station));
    let labels = ballot.into_iter().flat_map(|ballot| scene.lang.count_labels(&ballot.candidates));
    let number = |position| scene.definition.ballot_number(scene.definition.shown_constituency(station), position);
    let prefix = |position: Option<u32>| position.map(|place| format!("{}. ", number(place))).unwrap_or_default();
    let labels = labels.map(|(position, name)| prefix(position) + &name);
    let forms = scene.definition.forms().iter().map(|((code, version), form)| {
        let lines = form.lines.iter().map(|line| json!([scene.lang.title(&line.title), line.discloses.is_true()]));
        (format!("{code}/{version}"), lines.collect::<Value>())
    });
    let units = scene.definition.station(station).into_iter().flat_map(|one| &one.units);
    let units = units.map(|unit| (unit.to_string(), json!(capitalise(&scene.lang.unit(*unit)))));
    let lines = scene.site.record_index.now().station(station).to_vec();
    let versions = read_accepted(scene, &lines, Kind::Protocol).filter_map(|one| describe_version(scene, one));
    json!({
        "election": trust.election_id().to_string(),
        "station": station,
        "units": units.collect::<Value>(),
        "quorum": scene.definition.protocol_quorum(trust.election(), station),
        "ballot": labels.collect::<Value>(),
        "forms": forms.collect::<Value>(),
        "keys": describe_keys(scene, station, &lines),
        "versions": versions.collect::<Value>(),
        "messages": list_messages(scene),
    })
}

/// Returns the published, accepted records of one kind among `lines`, oldest first.
fn read_accepted(scene: &Scene, lines: &[Line], kind: Kind) -> impl Iterator<Item = (Entry, Record)> {
    lines.iter().filter(move |line| line.is_kind(kind) && line.verdict < 2).filter_map(move |line| {
        let bytes = scene.site.core.entry(check_leaf(line.leaf, scene.published.checkpoint.size)?)?;
        let entry = Entry::from_bytes(&bytes).ok()?;
        let record = record_of(&entry)?;
        Some((entry, record))
    })
}

fn describe_version(scene: &Scene, (entry, record): (Entry, Record)) -> Option<Value> {
    let protocol = Content::decode_as::<Protocol>(&record).ok().filter(|one| one.basis != ProtocolBasis::Machine)?;
    let Scope::Unit(unit) = record.scope else { return None };
    let id = entry.record_id().to_string();
    let in_force = scene.view().unit(unit).and_then(|view| view.hand.as_ref());
    Some(json!({
        "id": id,
        "isContradicted": scene.is_contradicted(unit),
        "hasNotice": scene.has_notice(unit),
        "isInForce": in_force.is_some_and(|hand| hand.id == id),
        "code": paper_code(&entry.record_id()),
        "unit": unit.unit,
        "sequence": record.sequence,
        "isTranscribed": protocol.basis == ProtocolBasis::Transcribed,
        "lines": protocol.lines.iter().map(|line| json!([line.code, line.value])).collect::<Value>(),
        "counts": protocol.counts,
    }))
}

/// Returns the members' keys by id. The ledger has no names, but the opening report says who chairs the commission.
fn describe_keys(scene: &Scene, station: u32, lines: &[Line]) -> Value {
    let reports = read_accepted(scene, lines, Kind::StationPhase).take(1);
    let roles =
        reports.filter_map(|(_, record)| Content::decode_as::<StationPhase>(&record).ok()).flat_map(|one| one.roles);
    let roles: BTreeMap<KeyId, Code<CommissionRole>> =
        roles.filter(|one| one.role < CommissionRole::Member.code()).map(|one| (one.key, one.role)).collect();
    let size = scene.published.checkpoint.size.get();
    let lists = scene.site.record_index.now();
    let registered = lists.members().station(station).iter().filter(|one| one.leaf < size);
    let carried = scene.definition.carried_keys().into_iter().flat_map(|carried| &carried.keys);
    let carried = carried.filter(|one| one.scope.station() == Some(station) && one.class == HolderClass::Member);
    let keys = carried.map(|one| (one.key, one.scope)).chain(registered.map(|one| (one.key, one.scope)));
    keys.map(|(key, scope)| {
        let id = key.id();
        let member = json!({
            "key": key.to_string(),
            "unit": if let Scope::Unit(unit) = scope { unit.unit } else { 0 },
            "role": roles.get(&id).copied().unwrap_or(Code::from_number(0)),
            "isRevoked": lists.members().revoked_at(&id).is_some_and(|leaf| leaf < size),
        });
        (id.to_string(), member)
    })
    .collect()
}
