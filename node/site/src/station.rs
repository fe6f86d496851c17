//! The paginated list of stations, and each station's page: its turnout, each unit's result, and its records.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::BTreeSet;

use maud::{Html, html};
use tamga_labels::names::capitalise;
use tamga_ledger::kinds::{Candidate, Form, LineValue, Station, StationKind};
use tamga_ledger::state::UnitStatus;

use super::frame::{PageContent, not_found};
use super::marks::Whose;
use super::notices::{Place, explain_annulment};
use super::ranking::{RankedVotes, RankingTable};
use super::shares::ShareColumn;
use super::voter_counts::{VoterCount, split_at_gaps};
use super::{
    Response, Scene, StationContent, by_station, constituency, decisions, embargo, equipment, evidence, find, lists,
    local_time, publication, race, station_accounts, station_notes, tables, territories, unit_notes,
};
use crate::view::{ActView, UnitView};

/// The number of stations per page. It is kept small for slow phones.
const PAGE: usize = 60;
/// The number of leading candidates named when a station's page is shared.
const MOST: usize = 3;

/// Serves `GET /{lang}/stations?constituency=&territory=&from=&number=`, the list of polling stations.
pub(super) fn list(scene: Scene) -> Response {
    let number = |name| scene.number_parameter(name).map(|number| u32::try_from(number).unwrap_or(u32::MAX));
    let constituency = number("constituency").and_then(|number| scene.definition.constituency(number));
    let constituency = constituency.filter(|_| !scene.is_single_office());
    let territory = number("territory").and_then(|number| scene.definition.territory(number));
    let from = number("number").or_else(|| number("from")).unwrap_or(0);
    let belongs = |station: &&Station| {
        scene.is_listed(station.number)
            && constituency.is_none_or(|only| station.constituency == only.number)
            && territory.is_none_or(|only| scene.definition.territory_contains(only.number, station.number))
    };
    let mut rest = scene.definition.stations().range(from..).map(|(_, station)| station).filter(belongs);
    let here: Vec<&Station> = rest.by_ref().take(PAGE).collect();
    let next = rest.next().map(|station| station.number);
    let filters = [
        constituency.map(|only| format!("constituency={}&", only.number)),
        territory.map(|only| format!("territory={}&", only.number)),
    ];
    let single = scene.definition.constituencies().first().filter(|_| scene.is_single_office());
    let of_same: String = filters.into_iter().flatten().collect();
    let main = html! {
        @match constituency {
            Some(only) => p {
                a href=(scene.link(&format!("constituencies/{}", only.number))) { "← " (scene.constituency_name(only)) }
            },
            None => (find::field(&scene, "")),
        }
        @if let Some(only) = territory { p { "← " (territories::link(&scene, only)) } }
        @if let Some(only) = constituency.or(single).filter(|_| !scene.is_parallel()) {
            p.actions { (by_station::link(&scene, only.number, territory.map(|only| only.number))) }
        }
        @if here.is_empty() { p.note { (scene.say("There is no station with this number or a higher one.")) } }
        @else { (table(&scene, &here)) (tables::links(&scene, "stations")) }
        p.pages {
            @if from > 0 { a href=(scene.link(&format!("stations?{of_same}"))) { (scene.say("Back to the start")) } " " }
            @if let Some(next) = next {
                a href=(scene.link(&format!("stations?{of_same}from={next}"))) { (scene.say("Next")) " →" }
            }
        }
    };
    let place = territory.map(|only| scene.lang.title(&only.title).to_owned());
    let place = place.or_else(|| constituency.map(|only| scene.constituency_name(only)));
    let stations = scene.say("Polling stations");
    let title = place.map_or_else(|| stations.to_owned(), |place| format!("{stations}: {place}"));
    let path = format!("stations?{of_same}").trim_end_matches(['&', '?']).to_owned();
    PageContent::new(&path, &title, main).json("/api/v1/stations").answer(&scene)
}

fn units_of(scene: &Scene, station: u32) -> impl Iterator<Item = &UnitView> {
    scene.view().units_of(station).iter().map(|unit| &**unit)
}

/// Returns whether a unit is a mobile box that nobody has used. Most stations never need theirs, so such a box must
/// not look like a station that failed to open.
fn is_idle_box(scene: &Scene, unit: &UnitView) -> bool {
    let is_declared = scene.supplement.unit(unit.unit).is_some_and(|details| details.unused);
    let has_voters = unit.identified_local > 0 || unit.identified_remote > 0;
    let has_nothing = unit.status == UnitStatus::NotOpened && !has_voters && unit.machine.is_none();
    unit.unit.is_mobile() && unit.hand.is_none() && (is_declared || has_nothing)
}

/// Returns a station's polling room and the mobile boxes that it has used.
fn used_units(scene: &Scene, station: u32) -> impl Iterator<Item = &UnitView> {
    units_of(scene, station).filter(|unit| !is_idle_box(scene, unit))
}

fn status(scene: &Scene, unit: &UnitView) -> &'static str {
    if !scene.has_roll() {
        return match (&unit.hand, &unit.machine) {
            (Some(_), _) => scene.say("protocol published"),
            (None, Some(_)) => scene.say("preliminary"),
            (None, None) => scene.say("not counted yet"),
        };
    }
    if matches!(unit.status, UnitStatus::Open) && unit.offline {
        return scene.say("offline");
    }
    tamga_labels::unit_status(unit.status, scene.lang)
}

fn table(scene: &Scene, stations: &[&Station]) -> Html {
    if scene.is_parallel() {
        return super::parallel::stations::table(scene, stations);
    }
    let lang = scene.lang;
    html! {
        table.stack {
            caption.unseen { (scene.say("Polling stations")) }
            thead {
                tr {
                    th scope="col" { (scene.say("Polling station")) }
                    th scope="col" { (scene.say("Status")) }
                    th.n scope="col" data-figure="voters" { (scene.hyphenate(scene.voters_word())) }
                    th scope="col" { (scene.say("Counted")) }
                }
            }
            tbody {
                @for station in stations {
                    @for unit in used_units(scene, station.number) {
                        @let notice = Place::Unit(unit.unit).label(scene);
                        tr data-whose=(Whose::Unit(unit.unit)) {
                            th scope="row" {
                                a href=(scene.link(&format!("stations/{}", station.number))) { (scene.station_name(station)) }
                                @if unit.unit.is_mobile() { ", " (lang.unit(unit.unit.unit)) }
                            }
                            td.flag[notice.is_some()] data-of=(scene.say("Status")) {
                                @if let Some(notice) = &notice { (notice) } @else { (status(scene, unit)) }
                            }
                            td.n data-of=(scene.voters_word()) {
                                (count_voters(scene, unit).map_or_else(|| "–".to_owned(), |voters| lang.number(voters)))
                            }
                            td data-of=(scene.say("Counted")) {
                                (describe_counts(scene, unit))
                                (evidence::render_flag(scene, scene.supplement.assessed_unit(unit.unit)))
                                @if is_excluded(unit) { br; small.flag { (scene.say("the hand count is not included in the totals")) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns how many people voted at a unit, if that is known.
fn count_voters(scene: &Scene, unit: &UnitView) -> Option<u64> {
    let identified = u64::from(unit.identified_local) + u64::from(unit.identified_remote);
    if scene.has_roll() { Some(identified) } else { publication::station_turnout(scene, unit).voters }
}

/// Describes whether the unit has reported a hand count, a machine count, both or neither.
fn describe_counts(scene: &Scene, unit: &UnitView) -> &'static str {
    let language = scene.lang;
    match (unit.hand.is_some(), has_machine_count(scene, unit)) {
        (true, true) => language.say("by hand and by machine"),
        (true, false) => language.say("by hand"),
        (false, true) => language.say("by machine"),
        (false, false) => language.say("not yet"),
    }
}

fn has_machine_count(scene: &Scene, unit: &UnitView) -> bool {
    unit.machine.is_some() || scene.supplement.machine_counts(unit).is_some()
}

/// Returns whether the hand protocol is blocked, which keeps it out of every sum.
pub(super) fn is_excluded(unit: &UnitView) -> bool {
    unit.hand.as_ref().is_some_and(|hand| hand.blocked)
}

/// Serves `GET /{lang}/stations/{number}`, the page for one polling station.
pub(super) fn page(scene: Scene) -> Response {
    StationContent::render(&scene).map_or_else(|| not_found(&scene), |content| content.into_page(&scene))
}

impl StationContent {
    /// Renders the content for the requested station. Returns `None` if there is no such station, or if the ledger is
    /// a parallel count, whose stations have another page.
    #[must_use]
    pub fn render(scene: &Scene) -> Option<Self> {
        let station = requested_station(scene).filter(|_| !scene.is_parallel())?;
        let number = station.number;
        let mut statements: Vec<_> = used_units(scene, number).map(|unit| summary_line(scene, station, unit)).collect();
        for unit in scene.supplement.assessed_station(number).iter().filter(|unit| unit.needs_attention) {
            statements.extend(scene.wording().describe_problems(unit));
        }
        let html = html! {
            (render_sections(scene, station))
            (render_bundle_offer(scene, number))
            (Html::from_already_escaped_const(r#"<details class="more">"#)) (lists::for_station(scene, number))
        };
        Some(Self {
            number: number.to_string(),
            title: scene.station_name(station),
            about: statements.join(" "),
            html: split_at_gaps(scene, number, html.into_string()),
        })
    }
}

/// Offers a station's court bundle. A mirror cannot build one, so it only shows the command.
///
/// The content is shared between addresses, so the command has the placeholder that a mirror's script fills in.
fn render_bundle_offer(scene: &Scene, number: u32) -> Html {
    let code = scene.definition.station_code(number);
    let election = scene.site.core.trust().election_id();
    html! {
        details.more #bundle {
            summary { (scene.say("Evidence for a court")) }
            p { (scene.say("A court bundle is one file with this station's records and their proofs. It can be checked offline.")) }
            @if !scene.site.is_mirror {
                @let name = format!("station-{}.tamga", code.replace(|sign: char| !sign.is_alphanumeric(), "-"));
                p { a href=(format!("/api/v1/stations/{number}/bundle")) download=(name) { (scene.say("Download the court bundle")) } }
            }
            @if scene.site.is_mirror || scene.has_roll() {
                @if !scene.site.is_mirror { p { (scene.say("The download omits the voter roll and ordinary identifications.")) } }
                p { (scene.say("This command makes a complete bundle. URL is the address of this site.")) }
                pre tabindex="0" {
                    "tamga bundle URL --genesis " (election) " --station " (shlex::try_quote(&code).unwrap_or_default()) " --out station.tamga"
                }
            }
        }
    }
}

fn requested_station(scene: &Scene) -> Option<&Station> {
    scene.definition.station(scene.segment("number").parse().ok()?)
}

fn render_sections(scene: &Scene, station: &Station) -> Html {
    let number = station.number;
    let home = scene.definition.constituency(scene.definition.shown_constituency(number));
    html! {
        @if let Some(home) = home.filter(|_| !scene.is_single_office()) {
            p.crumbs {
                (scene.say("Results")) ": "
                a href=(scene.constituency_link(home.number)) { (scene.constituency_name(home)) }
            }
        }
        @for (place, unit) in units_of(scene, number).enumerate() {
            @let is_shared = !scene.view().results.annulled.contains(&unit.unit) && explain_annulment(scene, unit.unit).is_some();
            // Show a constituency-wide annulment only once.
            @if !is_shared || place == 0 { (Place::Unit(unit.unit).render_acts(scene)) }
        }
        div.columns {
            div {
                (key_figures(scene, number))
                @for unit in used_units(scene, number) { (unit_section(scene, station, unit)) }
                @for unit in units_of(scene, number).filter(|unit| is_idle_box(scene, unit)) {
                    (unit_notes::idle_box(scene, unit.unit))
                }
            }
            div.side.panel { (about(scene, station)) }
        }
        (station_notes::for_station(scene, number))
        @if scene.has_roll() { (equipment::for_station(scene, number, units_of(scene, number))) }
        (decisions::for_station(scene, number, scene.definition.shown_constituency(number)))
    }
}

/// Returns a one-line summary of a unit for when its page is shared. The summary names the leading candidates if it
/// can, and otherwise gives the unit's status.
fn summary_line(scene: &Scene, station: &Station, unit: &UnitView) -> String {
    if let Some(why) = explain_annulment(scene, unit.unit) {
        return why.to_owned();
    }
    let Some((by_hand, order)) = by_votes(scene, station, unit) else {
        return format!("{}: {}.", scene.say("Status"), status(scene, unit));
    };
    let names = order.into_iter().take(MOST);
    let shown = scene.definition.shown_constituency(station.number);
    let names = names.map(|(one, votes)| format!("{} {}", scene.name_candidate(shown, one), scene.lang.number(votes)));
    let notice = Place::Unit(unit.unit).label(scene).map(|label| format!(" ({label})")).unwrap_or_default();
    format!("{}{notice}: {}.", constituency::count_caption(scene, by_hand), names.collect::<Vec<_>>().join(", "))
}

/// Returns the station's closing time and the legal acts in force that extend it. Acts about mobile boxes are ignored,
/// because mobile boxes have no opening hours.
fn closing<'a>(scene: &'a Scene, station: &Station) -> (u64, Vec<&'a ActView>) {
    let is_longer = |act: &&ActView| {
        let is_hall = act.about.whole_unit().is_none_or(|unit| !unit.is_mobile());
        act.in_force
            && act.about.station == Some(station.number)
            && is_hall
            && act.until_ms.is_some_and(|until_ms| until_ms > station.closes_ms)
    };
    let acts: Vec<&ActView> = scene.view().decisions.acts.iter().filter(is_longer).collect();
    let closes_ms = acts.iter().filter_map(|act| act.until_ms).max().unwrap_or(station.closes_ms);
    (closes_ms, acts)
}

fn about(scene: &Scene, station: &Station) -> Html {
    let kind = match station.station_kind.known() {
        Some(StationKind::Ordinary) => scene.say("ordinary station"),
        Some(StationKind::Remote) => scene.say("remote voting only"),
        _ => scene.say("abroad"),
    };
    let (closes_ms, longer) = closing(scene, station);
    html! {
        dl {
            @if scene.has_roll() { dt { (scene.say_column("Kind")) } dd { (kind) } }
            @if let Some(territory) = scene.definition.territory_of(station.number) {
                dt { (scene.hyphenate(scene.say("Territory"))) }
                dd {
                    @if let Some(region) = scene.definition.territory(territory.parent) {
                        (territories::link(scene, region)) " › "
                    }
                    (territories::link(scene, territory))
                }
            }
            @let home = scene.definition.constituency(station.constituency);
            @if let Some(constituency) = home.filter(|_| !scene.is_single_office()) {
                dt { (scene.say_column("Constituency")) }
                dd {
                    a href=(scene.link(&format!("constituencies/{}", constituency.number))) {
                        (scene.constituency_name(constituency))
                    }
                }
            }
            dt { (scene.say_column("Opening hours")) }
            dd {
                (scene.clock_text(station.opens_ms)) " – " (scene.clock_text(closes_ms)) " (" (scene.zone()) ")"
                @for act in longer { ". " (decisions::effect(scene, &act.effect)) ": " (decisions::citation(scene, act)) }
                (local_time::hours_abroad(scene, station, closes_ms))
            }
        }
    }
}

fn key_figures(scene: &Scene, station: u32) -> Html {
    if scene.has_roll() {
        return VoterCount::Turnout { station }.render_or_mark(scene);
    }
    html! { @for unit in units_of(scene, station) { (publication::station_figures(scene, unit)) } }
}

fn unit_section(scene: &Scene, station: &Station, unit: &UnitView) -> Html {
    let id = format!("unit-{}", unit.unit.unit);
    let is_counted = unit.hand.is_some() || has_machine_count(scene, unit);
    html! {
        section.panel aria-labelledby=(id) data-whose=(Whose::Unit(unit.unit)) {
            h2 id=(id) {
                @if scene.has_roll() { (capitalise(&scene.lang.unit(unit.unit.unit))) }
                @else { (scene.say("Results")) }
            }
            p.state {
                (scene.say("Status")) ": " (status(scene, unit))
                @if unit.box_out { ", " (scene.say("the mobile box is out")) }
            }
            (embargo::pending_notices(scene, unit.unit))
            @if let Some(one) = scene.supplement.assessed_unit(unit.unit) { (evidence::render_status(scene, one)) }
            @if is_counted {
                @if is_excluded(unit) { p.flag { (unit_notes::describe_block(scene, unit.unit)) } }
                @let is_included = unit.hand.is_some() && !is_excluded(unit) && explain_annulment(scene, unit.unit).is_none();
                @if is_included { (station_notes::inclusion_note(scene, unit.unit)) }
                @if !scene.has_roll() { (publication::station_remarks(scene, unit, is_included)) }
                (result(scene, station, unit))
                (unit_notes::confirmation(scene, unit.unit))
            } @else {
                p { (scene.say("No protocol yet.")) }
                (embargo::for_unit(scene, unit.unit))
            }
            @if scene.has_roll() { (unit_notes::setup(scene, unit.unit)) }
            (early_note(scene, unit))
            // With an id, a live update changes this part without disturbing the folded sections below it.
            div id=(format!("accounts-{}", unit.unit.unit)) { (evidence::render_accounts(scene, unit.unit)) }
            (station_accounts::discrepancies(scene, unit))
            (countersignatures(scene, unit))
            @if is_counted { (station_accounts::folded_protocols(scene, station, unit)) }
            @if scene.has_roll() {
                (unit_notes::hidden_ballots(scene, unit.unit))
                (station_accounts::folded_balance(scene, unit))
            }
        }
    }
}

/// Returns the counts that stand for a unit: its hand count if that is public and usable, and otherwise its machine
/// count. The flag is `true` for the hand count.
fn shown_counts<'a>(scene: &'a Scene, unit: &'a UnitView) -> Option<(bool, &'a [u64])> {
    let hand = unit.hand.as_ref().filter(|hand| !hand.counts.is_empty() && !hand.blocked);
    let is_machine_blocked = unit.machine.as_ref().is_some_and(|machine| machine.blocked);
    let machine = || Some((false, scene.supplement.machine_counts(unit).filter(|_| !is_machine_blocked)?));
    hand.map(|hand| (true, &hand.counts[..])).or_else(machine)
}

/// Ranks the candidates by their votes in [`shown_counts`], omitting disqualified ones.
fn by_votes<'a>(scene: &'a Scene, station: &Station, unit: &UnitView) -> Option<(bool, Vec<(&'a Candidate, u64)>)> {
    let (by_hand, counts) = shown_counts(scene, unit)?;
    let constituency = scene.definition.shown_constituency(station.number);
    let candidates = &scene.definition.constituency(constituency)?.candidates;
    let struck = race::struck_positions(scene.view(), constituency);
    let counted = candidates.iter().zip(counts.iter().copied());
    let mut order: Vec<_> = counted.filter(|(candidate, _)| !struck.contains(&candidate.position)).collect();
    order.sort_by_key(|(candidate, votes)| (std::cmp::Reverse(*votes), candidate.position));
    Some((by_hand, order))
}

/// Renders a unit's votes as bars and shares, or explains why they are not shown.
fn result(scene: &Scene, station: &Station, unit: &UnitView) -> Html {
    let number = scene.definition.shown_constituency(station.number);
    let row = scene.view().results.constituencies.iter().find(|row| row.constituency == number);
    let Some((constituency, row)) = scene.definition.constituency(number).zip(row) else { return html! {} };
    if let Some((by_hand, counts)) = shown_counts(scene, unit) {
        let shares = ShareColumn(row.shares_within(&race::evaluate_current(scene, constituency, row).result, counts));
        let caption = constituency::count_caption(scene, by_hand);
        return RankingTable { caption, constituency, by_hand, shares, votes: RankedVotes::Unit(unit.unit) }
            .render(scene);
    }
    html! {
        @if [&unit.hand, &unit.machine].into_iter().flatten().any(|protocol| !protocol.counts.is_empty()) {
            // The counts are public but blocked, so they only appear among the protocol's details.
        } @else if !scene.has_roll() {
            p.note { (tamga_labels::publication::explain_withheld(scene.lang)) }
        } @else if let Some(why) = unit_notes::needlessly_hidden(scene, unit.unit) {
            p.flag { (why) }
        } @else if unit.hand.is_none() && unit_notes::is_scanner_waiting(scene, unit.unit) {
            p.sentence { (scene.say("not counted yet")) }
        } @else if embargo::applies_to(scene, unit.unit) {
            (embargo::for_unit(scene, unit.unit))
        } @else {
            p.note {
                (scene.say("Not shown, to protect the secrecy of the vote: there are too few ballots. They are included in \
                     the national total."))
            }
        }
    }
}

/// Renders a note if the protocol came from its printout, ahead of the unit's closing report.
fn early_note(scene: &Scene, unit: &UnitView) -> Html {
    html! {
        // After the Voting seal, the certain result accounts for such ballots.
        @if unit.hand.is_some() && unit.status != UnitStatus::Closed && !scene.view().voting_sealed {
            p.note.unresolved {
                (scene.say("Unresolved: this protocol arrived before the station's other records, so its ballots \
                     cannot be compared with the number of voters yet."))
            }
        }
    }
}

/// Describes why a protocol replaces another.
pub(super) const fn reason(scene: &Scene, explanation: u32) -> &'static str {
    tamga_labels::correction_reason(explanation, scene.lang)
}

/// Renders the statements of observers and others about the unit's protocols.
fn countersignatures(scene: &Scene, unit: &UnitView) -> Html {
    let statements = &unit.countersigned;
    let rows = [
        (scene.say("Confirmed the figures"), statements.assents),
        (scene.say("Copy matches"), statements.copies_same),
        (scene.say("Copy differs"), statements.copies_differing),
        (scene.say("Copy not compared"), statements.copies_uncompared),
        (scene.say("Copy refused"), statements.copies_refused),
        (scene.say("Not posted"), statements.not_posted),
    ];
    html! {
        @if rows.iter().any(|(_, many)| *many > 0) {
            h3 { (scene.say("Observers and others")) }
            ul {
                @for (word, many) in rows.into_iter().filter(|(_, many)| *many > 0) {
                    li { (word) ": " (scene.lang.number(many.into())) }
                }
            }
        }
    }
}

/// Finds the protocol form in the definition that has exactly these lines.
pub(super) fn form_of<'a>(scene: &'a Scene, lines: &[LineValue]) -> Option<&'a Form> {
    let codes: BTreeSet<&str> = lines.iter().map(|line| line.code.as_str()).collect();
    let same = |form: &&Form| form.lines.iter().map(|line| line.code.as_str()).collect::<BTreeSet<_>>() == codes;
    scene.definition.forms().values().find(same)
}

/// Returns whether a protocol line is withheld for ballot secrecy. If a unit has too few ballots, its vote counts are
/// not published. Lines that would reveal how the ballots were marked are then withheld too, and stored as 0.
pub(super) fn is_withheld(form: Option<&Form>, counts: &[u64], code: &str) -> bool {
    counts.is_empty()
        && form.is_some_and(|form| form.lines.iter().any(|line| line.code == code && line.discloses.is_true()))
}
