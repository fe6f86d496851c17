//! The paginated list of stations, and each station's page with its units' status, balance, machine and hand protocols,
//! and records.

use std::collections::BTreeSet;

use maud::{Markup, html};
use tamga_ledger::kinds::{Candidate, Form, LineValue, Station};
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::ConstituencyResult;

use super::frame::{PageContent, not_found};
use super::lang::{Lang, Phrase};
use super::{
    Response, Scene, by_station, constituency, decisions, embargo, equipment, find, hyphens, lists, local_time, race,
    station_notes, tables, territories, unit_notes, words,
};
use crate::view::{ActView, ProtocolView, Scanner, UnitView};

/// The number of stations per page. It is kept small for slow phones.
const PAGE: usize = 60;
/// The number of leading candidates shown above the protocols.
const MOST: usize = 3;

/// Serves `GET /{lang}/stations?constituency=&territory=&from=&number=`, the list of polling stations.
pub(super) fn list(scene: Scene) -> Response {
    let number = |name| scene.number_parameter(name).map(|number| u32::try_from(number).unwrap_or(u32::MAX));
    let constituency = number("constituency").and_then(|number| scene.definition.constituency(number));
    let constituency = constituency.filter(|_| !scene.is_single_office());
    let territory = number("territory").and_then(|number| scene.definition.territory(number));
    let from = number("number").or_else(|| number("from")).unwrap_or(0);
    let belongs = |station: &&Station| {
        constituency.is_none_or(|only| station.constituency == only.number)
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
                a href=(scene.link(&format!("constituencies/{}", only.number))) { "← " (scene.lang.constituency(only)) }
            },
            None => (find::field(&scene, "")),
        }
        @if let Some(only) = territory { p { "← " (territories::link(&scene, only)) } }
        @if let Some(only) = constituency.or(single) {
            p.actions { (by_station::link(&scene, only.number, territory.map(|only| only.number))) }
        }
        @if here.is_empty() { p.note { (scene.say("There is no station with this number or a higher one.")) } }
        @else { (table(&scene, &here)) (tables::links(&scene, "stations")) }
        p.pages {
            @if from > 0 { a href=(scene.link(&format!("stations?{of_same}"))) { (scene.t(words::FIRST)) } " " }
            @if let Some(next) = next {
                a href=(scene.link(&format!("stations?{of_same}from={next}"))) { (scene.t(words::NEXT)) " →" }
            }
        }
    };
    let place = territory.map(|only| scene.lang.title(&only.title).to_owned());
    let place = place.or_else(|| constituency.map(|only| scene.lang.constituency(only)));
    let stations = scene.t(words::STATIONS);
    let title = place.map_or_else(|| stations.to_owned(), |place| format!("{stations}: {place}"));
    let path = format!("stations?{of_same}").trim_end_matches(['&', '?']).to_owned();
    PageContent::new(&path, &title, main).json("/api/v1/stations").answer(&scene)
}

fn units_of(scene: &Scene, station: u32) -> impl Iterator<Item = &UnitView> {
    scene.view().units_of(station).iter().map(|unit| &**unit)
}

const fn status(scene: &Scene, unit: &UnitView) -> &'static str {
    match unit.status {
        UnitStatus::NotOpened => scene.say("not opened"),
        UnitStatus::Open if unit.offline => scene.say("offline"),
        UnitStatus::Open => scene.say("voting"),
        UnitStatus::Suspended => scene.say("suspended"),
        UnitStatus::Closed => scene.say("closed"),
    }
}

fn table(scene: &Scene, stations: &[&Station]) -> Markup {
    let lang = scene.lang;
    html! {
        table.stack {
            caption.unseen { (scene.t(words::STATIONS)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::STATION)) }
                    th scope="col" { (scene.t(words::STATUS)) }
                    th.n scope="col" { (scene.column(words::IDENTIFIED)) }
                    th scope="col" { (scene.say("Counted")) }
                }
            }
            tbody {
                @for station in stations {
                    @for unit in units_of(scene, station.number) {
                        @let annulled = annulment_reason(scene, unit).is_some();
                        tr {
                            th scope="row" {
                                a href=(scene.link(&format!("stations/{}", station.number))) { (lang.station(station)) }
                                @if station.units.len() > 1 { ", " (scene.t(words::PART)) " " (unit.unit.unit) }
                            }
                            td.flag[annulled] data-of=(scene.t(words::STATUS)) {
                                @if annulled { (scene.t(words::ANNULLED)) } @else { (status(scene, unit)) }
                            }
                            td.n data-of=(scene.t(words::IDENTIFIED)) {
                                (lang.number(u64::from(unit.identified_local) + u64::from(unit.identified_remote)))
                            }
                            td data-of=(scene.say("Counted")) {
                                (describe_counts(scene, unit))
                                @if is_excluded(unit) { br; small.flag { (scene.say("the hand count is not included in the totals")) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Describes whether the unit has reported a hand count, a machine count, both or neither.
fn describe_counts(scene: &Scene, unit: &UnitView) -> &'static str {
    let language = scene.lang.language();
    match (&unit.hand, &unit.machine) {
        (Some(_), Some(_)) => language.say("by hand and by machine"),
        (Some(_), None) => language.say("by hand"),
        (None, Some(_)) => language.say("by machine"),
        (None, None) => language.say("not yet"),
    }
}

/// Explains why this unit's votes for its own constituency are annulled. Returns `None` if they count.
pub(super) fn annulment_reason(scene: &Scene, unit: &UnitView) -> Option<&'static str> {
    let results = &scene.view().results;
    // When only the constituency is annulled, the station's ballots for other constituencies still count, so the ledger
    // does not list the station as annulled.
    let is_home =
        |row: &&ConstituencyResult| row.constituency == scene.definition.shown_constituency(unit.unit.station);
    let home = results.constituencies.iter().find(is_home);
    if results.annulled.contains(&unit.unit) {
        Some(scene.say("The vote here is annulled. Its votes are not counted."))
    } else if home.is_some_and(|row| !row.standing.annulled_by.is_empty()) {
        if scene.is_single_office() {
            return Some(scene.say("The election is annulled. The votes are not counted."));
        }
        Some(scene.say("The vote in this constituency is annulled. The votes for its candidates are not counted."))
    } else {
        None
    }
}

/// Returns whether the hand protocol is blocked, which keeps it out of every sum.
pub(super) fn is_excluded(unit: &UnitView) -> bool {
    unit.hand.as_ref().is_some_and(|hand| hand.blocked)
}

/// Serves `GET /{lang}/stations/{number}`, the page for one polling station.
pub(super) fn page(scene: Scene) -> Response {
    let Some(station) = scene.segment("number").parse().ok().and_then(|number| scene.definition.station(number)) else {
        return not_found(&scene);
    };
    let number = station.number;
    let title = scene.lang.station(station);
    let main = html! {
        @for (place, unit) in units_of(&scene, number).enumerate() {
            @let is_own = scene.view().results.annulled.contains(&unit.unit);
            // Show a constituency-wide annulment only once.
            @if let Some(why) = annulment_reason(&scene, unit).filter(|_| is_own || place == 0) {
                div.band {
                    p {
                        strong { (why) }
                        @if is_own && station.units.len() > 1 { " (" (scene.t(words::PART)) " " (unit.unit.unit) ")" }
                        " " (decisions::annulment_citations(&scene, unit.unit))
                    }
                }
            }
        }
        div.columns {
            div.side.panel { (about(&scene, station)) }
            div { @for unit in units_of(&scene, number) { (unit_section(&scene, station, unit)) } }
        }
        (station_notes::for_station(&scene, number))
        (equipment::for_station(&scene, number, units_of(&scene, number)))
        (decisions::for_station(&scene, number, scene.definition.shown_constituency(number)))
        (lists::for_station(&scene, number))
    };
    let path = format!("stations/{number}");
    let json = format!("/api/v1/stations/{number}");
    let statements: Vec<String> = units_of(&scene, number).map(|unit| summary_line(&scene, station, unit)).collect();
    PageContent::new(&path, &title, main).about(statements.join(" ")).json(&json).answer(&scene)
}

/// Returns a one-line summary of a unit for when its page is shared. The summary names the leading candidates if it
/// can, and otherwise gives the unit's status.
fn summary_line(scene: &Scene, station: &Station, unit: &UnitView) -> String {
    if let Some(why) = annulment_reason(scene, unit) {
        return why.to_owned();
    }
    let Some((by_hand, order)) = by_votes(scene, station, unit) else {
        return format!("{}: {}.", scene.t(words::STATUS), status(scene, unit));
    };
    let names = order.into_iter().take(MOST);
    let names = names.map(|(one, votes)| format!("{} {}", scene.lang.candidate(one), scene.lang.number(votes)));
    format!("{}: {}.", constituency::count_caption(scene, by_hand), names.collect::<Vec<_>>().join(", "))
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

fn about(scene: &Scene, station: &Station) -> Markup {
    let kind = match station.station_kind {
        0 => scene.say("ordinary station"),
        1 => scene.say("remote voting only"),
        _ => scene.say("abroad"),
    };
    let (closes_ms, longer) = closing(scene, station);
    html! {
        dl {
            dt { (scene.column(words::KIND)) } dd { (kind) }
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
                dt { (scene.column(words::CONSTITUENCY)) }
                dd {
                    a href=(scene.link(&format!("constituencies/{}", constituency.number))) {
                        (scene.lang.constituency(constituency))
                    }
                }
            }
            dt { (scene.column(words::HOURS)) }
            dd {
                (scene.lang.clock_text(station.opens_ms)) " – " (scene.lang.clock_text(closes_ms)) " (UTC+6)"
                @for act in longer { ". " (decisions::effect(scene, &act.effect)) ": " (decisions::citation(scene, act)) }
                (local_time::hours_abroad(scene, station, closes_ms))
            }
        }
    }
}

fn unit_section(scene: &Scene, station: &Station, unit: &UnitView) -> Markup {
    let number = unit.unit.unit;
    let id = format!("unit-{number}");
    html! {
        section aria-labelledby=(id) {
            h2 id=(id) {
                (scene.t(words::VOTES))
                @if station.units.len() > 1 { ", " (scene.t(words::PART)) " " (number) }
            }
            p { (scene.t(words::STATUS)) ": " (status(scene, unit)) @if unit.box_out { ", " (scene.say("the mobile box is out")) } }
            (unit_notes::setup(scene, unit.unit))
            (embargo::pending_notices(scene, unit.unit))
            @if unit.machine.is_none() && unit.hand.is_none() {
                p { (scene.say("No protocol yet.")) }
                (embargo::for_unit(scene, unit.unit))
            } @else {
                (leaders(scene, station, unit))
                @if is_excluded(unit) { p.flag { (unit_notes::describe_block(scene, unit.unit)) } }
                (unit_notes::confirmation(scene, unit.unit))
                (difference_note(scene, unit))
                div.wide tabindex="0" role="region" aria-labelledby=(id) { (protocols(scene, station, unit)) }
                @for protocol in [&unit.hand, &unit.machine].into_iter().flatten() { (paper(scene, protocol)) }
                (unit_notes::hidden_ballots(scene, unit.unit))
                (countersignatures(scene, unit))
            }
            h3 id=(format!("balance-{number}")) { (scene.t(words::BALANCE)) }
            p.aside { (scene.say("These figures are counted independently and must agree.")) }
            (discrepancies(scene, unit))
            div.wide tabindex="0" role="region" aria-labelledby=(format!("balance-{number}")) { (balance(scene, unit)) }
        }
    }
}

/// Ranks the candidates by their votes in this unit, omitting disqualified ones. It uses the hand count if available,
/// and otherwise the machine count. The returned flag is `true` for the hand count. Returns `None` if neither count can
/// be shown.
fn by_votes<'a>(scene: &'a Scene, station: &Station, unit: &UnitView) -> Option<(bool, Vec<(&'a Candidate, u64)>)> {
    let shown = |protocol: &&ProtocolView| !protocol.counts.is_empty() && !protocol.blocked;
    let hand = unit.hand.as_ref().filter(shown);
    let protocol = hand.or_else(|| unit.machine.as_ref().filter(shown))?;
    let constituency = scene.definition.shown_constituency(station.number);
    let candidates = &scene.definition.constituency(constituency)?.candidates;
    let struck = race::struck_positions(scene.view(), constituency);
    let counted = candidates.iter().zip(protocol.counts.iter().copied());
    let mut order: Vec<_> = counted.filter(|(candidate, _)| !struck.contains(&candidate.position)).collect();
    order.sort_by_key(|(candidate, votes)| (std::cmp::Reverse(*votes), candidate.position));
    Some((hand.is_some(), order))
}

fn leaders(scene: &Scene, station: &Station, unit: &UnitView) -> Markup {
    html! {
        @if let Some((by_hand, order)) = by_votes(scene, station, unit) {
            @let basis = if by_hand { words::COUNTED_HAND } else { words::COUNTED_MACHINE };
            p.state { (scene.say("Most votes here")) " (" (scene.t(basis)) ")" }
            ol.first {
                @for (candidate, votes) in order.into_iter().take(MOST) {
                    li { span.who { (scene.lang.candidate(candidate)) } " " span.n { (scene.lang.number(votes)) } }
                }
            }
        }
    }
}

/// Returns whether a unit's machine and hand protocols differ in a count or a line.
pub(super) fn do_counts_differ(unit: &UnitView) -> bool {
    unit.machine.as_ref().zip(unit.hand.as_ref()).is_some_and(|(machine, hand)| {
        let is_other = |line: &LineValue| hand.lines.iter().any(|one| one.code == line.code && one.value != line.value);
        // Counts are hidden if there are too few ballots.
        let are_shown = !machine.counts.is_empty() && !hand.counts.is_empty();
        (are_shown && machine.counts != hand.counts) || machine.lines.iter().any(is_other)
    })
}

/// Renders a note that the hand count prevails, if it differs from the machine count.
fn difference_note(scene: &Scene, unit: &UnitView) -> Markup {
    html! {
        @if do_counts_differ(unit) && annulment_reason(scene, unit).is_none() {
            p.why.strong { (scene.say("The machine count and the hand count differ here. The hand count prevails.")) }
        }
    }
}

fn balance(scene: &Scene, unit: &UnitView) -> Markup {
    let lang = scene.lang;
    let report = |of: fn(&tamga_ledger::kinds::Counters) -> u32| unit.reported.as_ref().map(of);
    let has_scanner = scene.supplement.unit(unit.unit).is_none_or(|details| details.scanner != Scanner::Absent);
    let [local, remote, printed_own, printed_other] = if scene.is_single_office() {
        [words::IDENTIFIED_HOME, words::IDENTIFIED_VISITORS, words::PRINTED_HOME, words::PRINTED_VISITORS]
    } else {
        [words::IDENTIFIED_LOCAL, words::IDENTIFIED_REMOTE, words::PRINTED_OWN, words::PRINTED_OTHER]
    };
    let rows: [(Phrase, Option<u64>, Option<u32>); 12] = [
        (words::ON_ROLL, Some(unit.roll), None),
        (local, Some(unit.identified_local.into()), report(|c| c.identified_local)),
        (remote, Some(unit.identified_remote.into()), report(|c| c.identified_remote)),
        (words::WITHOUT_BALLOT, Some(unit.without_ballot.into()), None),
        (words::PAPERS, has_scanner.then_some(unit.papers), report(|c| c.scanned).filter(|_| has_scanner)),
        (words::SLIPS, None, report(|c| c.slips)),
        (words::SIGNATURES, None, report(|c| c.signatures)),
        (printed_own, None, report(|c| c.printed_own)),
        (printed_other, None, report(|c| c.printed_other)),
        (words::SPOILED, None, report(|c| c.spoiled)),
        (words::REFUSED_IDENTIFICATIONS, Some(unit.refused.into()), None),
        (words::CONFLICTS, Some(unit.conflicts.into()), None),
    ];
    html! {
        table {
            caption.unseen { (scene.t(words::BALANCE)) }
            thead {
                tr {
                    td {}
                    th.n scope="col" { (scene.column(words::IN_LEDGER)) }
                    th.n scope="col" { (scene.column(words::BY_REPORT)) }
                }
            }
            tbody {
                // Omit rows that only come from a report until the first report arrives.
                @for (word, ledger, report) in rows.into_iter().filter(|(_, ledger, report)| ledger.is_some() || report.is_some()) {
                    // While polls are open, the report and the ledger describe different moments, so differences are
                    // expected.
                    @let differs = unit.closing.is_some() && ledger.zip(report).is_some_and(|(ledger, report)| ledger != u64::from(report));
                    tr.differs[differs] {
                        th scope="row" { (scene.t(word)) }
                        td.n { (ledger.map_or_else(|| "–".to_owned(), |figure| lang.number(figure))) }
                        td.n { (report.map_or_else(|| "–".to_owned(), |figure| lang.number(figure.into()))) }
                    }
                }
            }
        }
    }
}

/// Renders a protocol's details, such as how it was counted and how many members signed it, with a link for comparing
/// it with the paper copy.
fn paper(scene: &Scene, protocol: &ProtocolView) -> Markup {
    let lang = scene.lang;
    let figure = |figure: u32| lang.number(figure.into());
    html! {
        dl {
            dt { (scene.column(words::PROTOCOL)) }
            dd {
                (scene.t(lists::basis_word(protocol.basis))) ": "
                a href=(scene.link(&format!("records/{}", protocol.leaf))) { (scene.t(words::VERIFY)) }
            }
            dt { (scene.column(words::PAPER_CODE)) }
            dd {
                code { (protocol.code) } ": "
                a href=(scene.link(&format!("p/{}", protocol.code))) { (scene.say("compare with the paper")) }
            }
            @if protocol.explanation > 0 {
                dt { (scene.column(words::REASON)) } dd { (reason(scene, protocol.explanation)) }
            }
            dt { (scene.column(words::SIGNED_BY_MEMBERS)) }
            dd { (figure(protocol.signers)) " (" (scene.say("registered members")) ": " (figure(protocol.members)) ")" }
            @if protocol.dissenting > 0 { dt { (scene.column(words::DISSENTING)) } dd { (figure(protocol.dissenting)) } }
            @if protocol.absent > 0 { dt { (scene.column(words::ABSENT)) } dd { (figure(protocol.absent)) } }
        }
    }
}

/// Describes why a protocol replaces another.
pub(super) const fn reason(scene: &Scene, explanation: u32) -> &'static str {
    match explanation {
        1 => scene.say("an arithmetic error"),
        2 => scene.say("a figure on the wrong line"),
        3 => scene.say("recounted"),
        4 => scene.say("decided by a commission or a court"),
        5 => scene.say("the paper was illegible"),
        6 => scene.say("the key to a total was lost, so the ballots were recounted"),
        7 => scene.lang.language().say_as("site", "another reason"),
        _ => scene.say("none given"),
    }
}

/// Renders the statements of observers and others about the unit's protocols.
fn countersignatures(scene: &Scene, unit: &UnitView) -> Markup {
    let statements = &unit.countersigned;
    let rows = [
        (words::ASSENTS, statements.assents),
        (words::COPIES_SAME, statements.copies_same),
        (words::COPIES_DIFFER, statements.copies_differing),
        (words::COPIES_UNCOMPARED, statements.copies_uncompared),
        (words::COPIES_REFUSED, statements.copies_refused),
        (words::NOT_POSTED, statements.not_posted),
    ];
    html! {
        @if rows.iter().any(|(_, many)| *many > 0) {
            h3 { (scene.say("Observers and others")) }
            ul {
                @for (word, many) in rows.into_iter().filter(|(_, many)| *many > 0) {
                    li { (scene.t(word)) ": " (scene.lang.number(many.into())) }
                }
            }
        }
    }
}

/// Renders each discrepancy between a unit's report and the ledger, showing both figures. Any known explanation is
/// shown too, so that readers do not blame the unit unfairly.
fn discrepancies(scene: &Scene, unit: &UnitView) -> Markup {
    let lang = scene.lang;
    let unexplained = unit.discrepancies.iter().any(|one| !unit.explained.contains_key(&one.term));
    let record = |leaf: u64| html! { a href=(scene.link(&format!("records/{leaf}"))) { (leaf) } };
    html! {
        @if !unit.discrepancies.is_empty() {
            p.flag[unexplained] { (scene.say("Discrepancies")) }
            ul {
                @for one in &unit.discrepancies {
                    @let explained = unit.explained.get(&one.term);
                    li.flag[explained.is_none()] {
                        (scene.t(words::term(one.term))) ": " (lang.number(one.reported)) " / " (lang.number(one.due))
                        @for (place, leaf) in explained.into_iter().flatten().enumerate() {
                            @if place == 0 { "; " (scene.say("explained by a voter who was also identified at another station, record")) " " } @else { ", " }
                            (record(*leaf))
                        }
                    }
                }
            }
        }
        @if !unit.collisions.is_empty() {
            p { (scene.say("Voters identified twice (station, record → offline station, record)")) }
            ul {
                @for one in &unit.collisions {
                    li {
                        @if let Some(first) = one.first_unit { (first) ", " }
                        (record(one.first_leaf)) " → " (one.unit) ", " (record(one.leaf))
                    }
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
    counts.is_empty() && form.is_some_and(|form| form.lines.iter().any(|line| line.code == code && line.discloses == 1))
}

fn protocols(scene: &Scene, station: &Station, unit: &UnitView) -> Markup {
    let machine = unit.machine.as_ref();
    let hand = unit.hand.as_ref();
    let lines = hand.or(machine).map_or(&[][..], |protocol| &protocol.lines);
    let form = form_of(scene, lines);
    let line = |protocol: Option<&ProtocolView>, code: &str| {
        let protocol = protocol.filter(|protocol| !is_withheld(form, &protocol.counts, code))?;
        protocol.lines.iter().find(|line| line.code == code).map(|line| line.value)
    };
    let constituency = scene.definition.constituency(scene.definition.shown_constituency(station.number));
    let shown = |protocol: Option<&ProtocolView>| protocol.is_some_and(|protocol| !protocol.counts.is_empty());
    let count = |protocol: Option<&ProtocolView>, place: usize| protocol?.counts.get(place).copied();
    html! {
        table {
            // Only for screen readers: sighted readers have the heading above.
            caption.unseen { (scene.say("Protocols side by side")) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::LINE)) }
                    th.n scope="col" { (scene.column(words::MACHINE)) }
                    th.n scope="col" { (scene.column(words::HAND)) }
                    th.n scope="col" { (scene.column(words::DIFFERENCE)) }
                }
            }
            tbody {
                @if let Some(constituency) = constituency {
                    tr { th.group scope="rowgroup" colspan="4" {
                        @if scene.is_single_office() { (scene.t(words::VOTES)) } @else {
                            (scene.say("Votes for this station's constituency"))
                        }
                    } }
                    @if shown(machine) || shown(hand) {
                        @let struck = race::struck_positions(scene.view(), constituency.number);
                        @for (place, candidate) in constituency.candidates.iter().enumerate() {
                            @let name = format!("{}. {}", candidate.position, scene.lang.candidate(candidate));
                            @let is_struck = struck.contains(&candidate.position);
                            @let name = if is_struck { format!("{name} ({})", constituency::struck_out(scene)) } else { name };
                            (row(scene, &name, count(machine, place), count(hand, place)))
                        }
                        @let last = constituency.candidates.len();
                        (row(scene, scene.t(words::AGAINST_ALL), count(machine, last), count(hand, last)))
                        (row(scene, &scene.column(words::INVALID), count(machine, last + 1), count(hand, last + 1)))
                    } @else if let Some(why) = unit_notes::needlessly_hidden(scene, unit.unit) {
                        tr { td.flag colspan="4" { (why) } }
                    } @else if hand.is_none() && unit_notes::is_scanner_waiting(scene, unit.unit) {
                        tr { td colspan="4" { (scene.say("not counted yet")) } }
                    } @else if embargo::applies_to(scene, unit.unit) {
                        tr { td colspan="4" { (embargo::for_unit(scene, unit.unit)) } }
                    } @else {
                        tr { td colspan="4" { (scene.say("Not shown, to protect the secrecy of the vote: there are too few ballots. They are \
                             included in the national total.")) } }
                    }
                }
                tr { th.group scope="rowgroup" colspan="4" { (scene.say("Protocol lines")) } }
                @for one in lines {
                    @let title = form.and_then(|form| form.lines.iter().find(|line| line.code == one.code));
                    @let title = title.map_or("", |line| scene.lang.title(&line.title));
                    @let title = if scene.lang == Lang::En { title.to_owned() } else { hyphens::soft(title) };
                    (row(scene, &format!("{} {title}", one.code), line(machine, &one.code), line(hand, &one.code)))
                }
            }
        }
    }
}

fn row(scene: &Scene, name: &str, machine: Option<u64>, hand: Option<u64>) -> Markup {
    let lang = scene.lang;
    let figure = |figure: Option<u64>| figure.map_or_else(|| "–".to_owned(), |figure| lang.number(figure));
    let difference = machine.zip(hand);
    html! {
        tr.differs[difference.is_some_and(|(machine, hand)| machine != hand)] {
            th scope="row" { (name) }
            td.n { (figure(machine)) }
            td.n { (figure(hand)) }
            td.n { (difference.map_or_else(|| "–".to_owned(), |(machine, hand)| lang.difference(machine, hand))) }
        }
    }
}
