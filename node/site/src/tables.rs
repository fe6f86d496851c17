//! The site's figures as downloadable spreadsheets, and a feed of acts and protocols.

mod territories;

use crate::lang::SiteFormat as _;
use http::header;
use maud::{Html, html};
use tamga_labels::acts::name_issuer;
use tamga_labels::assessment::terms;
use tamga_labels::ballot::{BallotKind, rule_columns};
use tamga_labels::counting::export_cells;
use tamga_labels::places::station_cell;
use tamga_labels::publication;
use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::tally::Outcome;
use tamga_platform::calendar::iso_utc;
use tamga_spreadsheets::{Cell, Column, Table};

use super::answer::{Response, respond, tag_of, with_etag};
use super::download::TableFile;
use super::frame::{PageContent, not_found, server_error};
use super::notices::{Place, explain_annulment};
use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::vote_table::{remote_label, total};
use super::{
    Scene, by_station, certain, chart, check, constituency, decisions, files, find, lists, parallel, remote_notice,
    with_security_headers,
};

/// The Atom feed lists at most this many legal acts, and at most this many protocols.
const FEED_MAX: usize = 50;

/// The names of the tables, as used in URLs.
pub(super) const NAMES: [&str; 8] =
    ["candidates", "stations", "constituencies", "territories", "territory-votes", "turnout", "acts", "balances"];

/// Returns whether the downloads page lists a table. Tables that do not apply to this election are left out.
fn is_listed(scene: &Scene, name: &str) -> bool {
    match name {
        "constituencies" => !scene.is_single_office(),
        "territories" | "territory-votes" => !scene.definition.territories().is_empty(),
        "turnout" => scene.has_roll(),
        "balances" => !scene.has_roll(),
        _ => true,
    }
}

pub(super) fn title(scene: &Scene, name: &str) -> &'static str {
    let language = scene.lang;
    match name {
        "candidates" if scene.ballot_kind() != BallotKind::Candidates => scene.say("Votes"),
        "stations" if scene.ballot_kind() != BallotKind::Candidates => language.say("Results by station"),
        "balances" => publication::balances_title(language),
        "candidates" => language.say("Votes for all candidates"),
        "stations" => language.say("Votes for all candidates, by station"),
        "constituencies" if scene.is_single_office() => scene.say("Results"),
        "constituencies" => scene.say("Constituencies"),
        "territories" => language.say("Turnout by territory"),
        "territory-votes" => language.say("Votes by territory"),
        "turnout" => scene.say("Turnout at the official reporting times"),
        _ => scene.say("Legal acts"),
    }
}

/// Renders the download links for a table.
pub(super) fn links(scene: &Scene, name: &str) -> Html {
    html! {
        p.aside.files {
            (scene.say("Download this table:")) " "
            a href=(scene.link(&format!("tables/{name}.xlsx"))) { "Excel" } " · "
            a href=(scene.link(&format!("tables/{name}.csv"))) { "CSV" }
        }
    }
}

/// Serves `GET /{lang}/tables`, the downloads page.
pub(super) fn page(scene: Scene) -> Response {
    let main = html! {
        p { (scene.say("Download everything that these pages show, for your own analysis. Figures are stored as numbers, and \
             names come first.")) }
        @for name in NAMES.into_iter().filter(|name| is_listed(&scene, name)) {
            h2 { (title(&scene, name)) } (links(&scene, name))
        }
        h2 { (scene.say("Charts for other sites")) }
        p { (scene.say("You may embed these charts on any page. They always show the latest figures.")) }
        ul.plain {
            @if scene.has_roll() { li { a href=(scene.link("chart/turnout.svg")) { (scene.say("Turnout at the official reporting times")) } } }
            @for one in scene.definition.constituencies() {
                li { a href=(scene.link(&format!("chart/{}.svg", one.number))) { (scene.constituency_name(one)) } }
            }
        }
        @let chart = if scene.has_roll() { "chart/turnout.svg" } else { "chart/1.svg" };
        pre tabindex="0" {
            "<img src=\"" (check::own_address(&scene)) (scene.link(chart))
            "\" alt=\"" (if scene.has_roll() { scene.say("Turnout at the official reporting times") } else { scene.say("Results") }) "\">"
        }
    };
    PageContent::new("tables", scene.say("Tables and charts"), main).answer(&scene)
}

/// Serves `GET /{lang}/tables/{file}`, which downloads one table.
pub(super) fn file(scene: Scene) -> Response {
    let Some(file) = TableFile::parse(&scene.site, scene.lang, scene.segment("file")) else { return not_found(&scene) };
    let TableFile { name, form, .. } = file;
    let races = race::all(&scene);
    let written = match name {
        _ if scene.is_parallel() => match parallel::build_table(&scene, name) {
            Some(table) => table.write(form),
            None => return not_found(&scene),
        },
        "candidates" => candidates(&scene, &races).write(form),
        "stations" => stations(&scene).write_streaming(form, station_rows(&scene).chain(remote_rows(&scene, &races))),
        "constituencies" => constituencies(&scene, &races).write(form),
        "territories" => territories::turnout(&scene).write(form),
        "territory-votes" => territories::votes(&scene).write(form),
        "turnout" => hourly_turnout(&scene).write(form),
        "acts" => acts(&scene).write(form),
        "balances" => {
            let Some(balances) = &scene.supplement.balances else { return not_found(&scene) };
            let stamp = [(Column::new("size", scene.say("State of the ledger")).proof(), size(&scene))];
            publication::build_balance_table(&scene.definition, balances, &stamp, scene.lang).write(form)
        }
        _ => return not_found(&scene),
    };
    let Ok(bytes) = written else { return server_error(&scene) };
    let size = scene.published.checkpoint.size;
    let tag = file.tag(size.get());
    let prefix = if scene.is_parallel() { "unofficial-" } else { "" };
    let disposition = format!("attachment; filename=\"{prefix}{name}-{size}.{}\"", form.ending());
    let fields = [(header::CONTENT_TYPE, form.media_type().to_owned()), (header::CONTENT_DISPOSITION, disposition)];
    with_security_headers(with_etag(respond(fields, bytes), tag, "no-cache"), "default-src 'none'")
}

/// Returns whether a column applies to this election.
fn has_column(scene: &Scene, key: &str) -> bool {
    match key {
        "constituency" | "constituency_title" => !scene.is_single_office(),
        "unit" | "home_local" | "home_remote" | "remote" | "hidden_ballots" => scene.has_roll(),
        "hand_at_stations" | "hand_remote" | "ballots_at_stations" | "remote_ballots" => {
            scene.definition.has_remote_votes()
        }
        "elected" | "first" => {
            let mut constituencies = scene.definition.constituencies().iter();
            scene.has_roll()
                || constituencies.any(|one| BallotKind::new(&scene.definition, one.number) == BallotKind::Candidates)
        }
        _ => true,
    }
}

fn new(scene: &Scene, name: &str, columns: &[(&'static str, &str)]) -> Table {
    Table::new(title(scene, name), scene.lang, build_columns(scene, columns))
}

fn build_columns(scene: &Scene, columns: &[(&'static str, &str)]) -> Vec<Column> {
    let columns = columns.iter().map(|(key, title)| match *key {
        // Downloads are only written in the forms for people, so this leaves the column out.
        _ if !has_column(scene, key) => Column::new(key, *title).for_programs(),
        _ => Column::new(key, *title),
    });
    // Every row states the ledger size, without which its figures cannot be verified.
    let proof = Column::new("size", scene.say("State of the ledger")).proof();
    columns.chain([proof]).collect()
}

fn number(number: u64) -> Cell {
    i64::try_from(number).map_or(Cell::Empty, Cell::Number)
}

fn size(scene: &Scene) -> Cell {
    number(scene.published.checkpoint.size.get())
}

/// Returns the table columns for the outcome and for the numbers of ballots that may be missing or wrongly counted.
/// Returns an empty list before rules version 4.
fn outcome_columns(scene: &Scene) -> Vec<(&'static str, &'static str)> {
    let columns = [
        ("outcome", scene.say("Result")),
        ("missing", scene.say("Ballots that may be missing")),
        ("excess", scene.say("Ballots that may be wrongly counted")),
    ];
    columns.into_iter().filter(|_| scene.has_rules_4()).collect()
}

fn outcome_cells(scene: &Scene, race: &Race<'_>) -> impl Iterator<Item = Cell> + use<> {
    let result = &race.result;
    // Before the Voting seal there is no bound, which is not the same as a bound of zero.
    let bound = |ballots| if result.outcome == Outcome::Voting { Cell::Empty } else { number(ballots) };
    let outcome = Cell::Text(certain::describe_outcome(scene, race));
    let cells = [outcome, bound(result.bound.missing), bound(result.bound.excess)];
    cells.into_iter().take(outcome_columns(scene).len())
}

/// Returns the column that warns of doubtful outcomes. A table only has it if some outcome is doubtful.
fn doubt_column(scene: &Scene) -> Vec<(&'static str, &'static str)> {
    let has_doubts = scene.supplement.worst_standing() >= Standing::Disputed;
    Vec::from_iter(has_doubts.then(|| ("doubtful", scene.say("Doubtful outcome"))))
}

fn doubt_cell(scene: &Scene, race: &Race<'_>) -> Option<Cell> {
    (!doubt_column(scene).is_empty()).then(|| terms::doubt_cell(race.standing, scene.lang))
}

/// Returns the column that says which figures an act concerns. A table only has it if there is such an act.
fn notice_column(scene: &Scene) -> Vec<(&'static str, &'static str)> {
    let results = &scene.view().results;
    let is_annulled = results.constituencies.iter().any(|row| !row.standing.annulled_by.is_empty());
    let has_notices = is_annulled || !results.annulled.is_empty() || !results.awaiting_recount.is_empty();
    Vec::from_iter(has_notices.then(|| ("notice", scene.say("Legal acts"))))
}

/// Returns the cell of the [`notice_column`], for the first of `places` that has a notice.
fn notice_cell(scene: &Scene, places: &[Place]) -> Option<Cell> {
    (!notice_column(scene).is_empty()).then(|| places.iter().find_map(|place| place.label(scene)).into())
}

/// Returns the cell of the [`notice_column`], for figures that include a constituency's remote votes.
fn total_notice_cell(scene: &Scene, constituency: u32) -> Option<Cell> {
    let notices =
        Place::Contest(constituency).label(scene).into_iter().chain(remote_notice::describe(scene, constituency));
    (!notice_column(scene).is_empty()).then(|| notices.reduce(|first, second| format!("{first}. {second}")).into())
}

/// Like [`outcome_cells`], for the row of one choice. "Elected" must only appear with a winner.
fn choice_outcome_cells(scene: &Scene, race: &Race<'_>, position: Option<u32>) -> Vec<Cell> {
    let mut cells: Vec<Cell> = outcome_cells(scene, race).collect();
    let is_loser = race.has_all_winners() && position.is_none_or(|position| !race.is_first(position));
    if let Some(outcome) = cells.first_mut().filter(|_| is_loser) {
        *outcome = Cell::Empty;
    }
    cells
}

fn candidates(scene: &Scene, races: &[Race<'_>]) -> Table {
    let heading = races.first().map(|race| ShareColumn::for_race(race, true).heading(scene));
    let columns = [
        ("constituency", "№"),
        ("constituency_title", scene.say("Constituency")),
        ("position", scene.say("Ballot position")),
        ("name", scene.choice_column()),
        ("hand", scene.say("By hand")),
        ("share", heading.unwrap_or_else(|| scene.say("Share of the valid votes"))),
        ("machine", scene.lang.say_as("site", "Machine")),
        ("elected", race::elected_label(scene)),
        // Without the coverage, readers would mistake partial counts for final ones.
        ("hand_protocols", scene.say("Hand count protocols")),
        ("machine_protocols", scene.say("Machine counts")),
        ("protocols", scene.say("Total protocols")),
        ("struck", constituency::struck_out(scene)),
        ("hand_at_stations", scene.say("Ballots counted at stations")),
        ("hand_remote", remote_label(scene)),
    ];
    let rule_columns = rule_columns(&scene.definition, scene.lang);
    let mut table = new(
        scene,
        "candidates",
        &[&columns[..], &rule_columns, &outcome_columns(scene), &doubt_column(scene), &notice_column(scene)].concat(),
    );
    for race in races {
        let parts = ShareColumn::for_race(race, true);
        for (place, (position, name)) in scene.count_rows(race.constituency) {
            let votes = |basis| race::votes_at(basis, place).map_or(Cell::Empty, number);
            let remote = race.row.hand.remote_counts.get(place).copied();
            let by_rule = position.map(|position| export_cells(&race.result, position));
            let at_stations = race::votes_at(&race.row.hand, place).map(|all| all.saturating_sub(remote.unwrap_or(0)));
            table.push(
                [
                    number(race.constituency.number.into()),
                    Cell::Text(scene.lang.title(&race.constituency.title).to_owned()),
                    position.map_or(Cell::Empty, |position| {
                        scene.definition.ballot_number(race.constituency.number, position).into()
                    }),
                    Cell::Text(name),
                    votes(&race.row.hand),
                    parts.get(place).map_or(Cell::Empty, Cell::Share),
                    votes(&race.row.machine),
                    position.and_then(|position| race.is_elected(position)).map_or(Cell::Empty, Cell::Flag),
                    number(race.row.hand.coverage.n.into()),
                    number(race.row.machine.coverage.n.into()),
                    number(race.row.hand.coverage.of.into()),
                    Cell::Flag(position.is_some_and(|position| race.row.standing.struck.contains(&position))),
                    at_stations.map_or(Cell::Empty, number),
                    remote.map_or(Cell::Empty, number),
                ]
                .into_iter()
                .chain(by_rule.unwrap_or_default().into_iter().take(rule_columns.len()).map(Cell::from))
                .chain(choice_outcome_cells(scene, race, position))
                .chain(doubt_cell(scene, race))
                .chain(total_notice_cell(scene, race.constituency.number))
                .chain([size(scene)]),
            );
        }
    }
    table
}

/// Builds the header of the stations table. [`station_rows`] and [`remote_rows`] produce its rows.
fn stations(scene: &Scene) -> Table {
    let columns = [
        ("station", "№"),
        ("station_title", scene.say("Polling station")),
        ("unit", scene.say("unit")),
        ("constituency", scene.say("Constituency")),
        ("name", scene.choice_column()),
        ("hand", scene.say("By hand")),
        ("machine", scene.lang.say_as("site", "Machine")),
        ("annulled", scene.say("the vote is annulled")),
        // The hand counts of the rows that say "yes" add up to the results.
        ("counted", scene.say("included in the totals")),
        ("struck", constituency::struck_out(scene)),
    ];
    let territories = [("region", scene.say("Region")), ("territory", scene.say("Territory"))];
    let territories = if scene.definition.territories().is_empty() { &[][..] } else { &territories };
    let mut columns = build_columns(scene, &[&columns[..], territories, &notice_column(scene)].concat());
    // It comes last, so that the older columns keep their places.
    columns.push(Column::new("assessment", scene.say("Comparison with other evidence")).proof());
    Table::new(title(scene, "stations"), scene.lang, columns)
}

/// Returns the names of a station's region and innermost territory, or nothing if the definition has no territories.
fn station_territories(scene: &Scene, station: u32) -> Vec<Cell> {
    let name = |territory: Option<&Territory>| Cell::from(territory.map(|one| scene.lang.title(&one.title)));
    let names = [scene.definition.region_of(station), scene.definition.territory_of(station)].map(name);
    names.into_iter().filter(|_| !scene.definition.territories().is_empty()).collect()
}

/// Yields the rows of the stations table, one for each combination of unit and candidate. They are built lazily,
/// because a national election has tens of thousands of rows.
fn station_rows(scene: &Scene) -> impl Iterator<Item = Vec<Cell>> {
    let units = scene.view().units.iter().filter_map(|unit| {
        let station = scene.definition.station(unit.unit.station).filter(|one| scene.is_listed(one.number))?;
        Some((unit, station, scene.definition.constituency(scene.definition.shown_constituency(station.number))?))
    });
    units.flat_map(move |(unit, station, constituency)| {
        let annulled = explain_annulment(scene, unit.unit).is_some();
        let is_counted = !annulled
            && !scene.is_replaced()
            && by_station::select_counts(scene, unit).is_ok_and(|counts| !counts.is_empty());
        let struck = race::struck_positions(scene.view(), constituency.number);
        let station_title = scene.station_name(station);
        let constituency_title = scene.constituency_name(constituency);
        let territories = station_territories(scene, station.number);
        let notice = notice_cell(scene, &[Place::Unit(unit.unit)]);
        let assessment = scene.supplement.assessed_unit(unit.unit).and_then(|one| scene.wording().unit_heading(one));
        scene.count_rows(constituency).map(move |(place, (position, name))| {
            let at =
                |counts: Option<&[u64]>| counts.and_then(|all| all.get(place)).map_or(Cell::Empty, |one| number(*one));
            let cells = [
                station_cell(&scene.definition, station.number),
                Cell::Text(station_title.clone()),
                number(unit.unit.unit.into()),
                Cell::Text(constituency_title.clone()),
                Cell::Text(name),
                at(unit.hand.as_ref().map(|hand| &hand.counts[..])),
                at(scene.supplement.machine_counts(unit)),
                Cell::Flag(annulled),
                Cell::Flag(is_counted),
                Cell::Flag(position.is_some_and(|position| struck.contains(&position))),
            ];
            let cells = cells.into_iter().chain(territories.iter().cloned()).chain(notice.clone());
            cells.chain([size(scene), assessment.into()]).collect()
        })
    })
}

/// Yields the extra rows for remote votes in the table of stations. Without these rows, the table's totals would be
/// lower than the constituency results.
fn remote_rows<'a>(scene: &'a Scene, races: &'a [Race<'a>]) -> impl Iterator<Item = Vec<Cell>> {
    let has_total =
        |race: &&Race<'_>| !race.row.hand.remote_counts.is_empty() || !race.row.machine.remote_counts.is_empty();
    races.iter().filter(has_total).flat_map(move |race| {
        let standing = &race.row.standing;
        scene.count_rows(race.constituency).map(move |(place, (position, name))| {
            let cells = [
                Cell::Empty,
                remote_label(scene).into(),
                Cell::Empty,
                Cell::Text(scene.constituency_name(race.constituency)),
                Cell::Text(name),
                race.row.hand.remote_counts.get(place).copied().map_or(Cell::Empty, number),
                race.row.machine.remote_counts.get(place).copied().map_or(Cell::Empty, number),
                Cell::Flag(!standing.annulled_by.is_empty()),
                Cell::Flag(standing.annulled_by.is_empty() && !race.row.hand.remote_counts.is_empty()),
                Cell::Flag(position.is_some_and(|position| standing.struck.contains(&position))),
            ];
            let notice = total_notice_cell(scene, race.constituency.number);
            // No station has the number 0, so the territory columns stay empty.
            cells
                .into_iter()
                .chain(station_territories(scene, 0))
                .chain(notice)
                .chain([size(scene), Cell::Empty])
                .collect()
        })
    })
}

fn constituencies(scene: &Scene, races: &[Race<'_>]) -> Table {
    let columns = [
        ("constituency", "№"),
        ("constituency_title", scene.say("Constituency")),
        ("roll", scene.electorate_word()),
        ("identified", scene.voters_word()),
        ("hand_protocols", scene.say("Hand count protocols")),
        ("machine_protocols", scene.say("Machine counts")),
        ("protocols", scene.say("Total protocols")),
        ("first", if scene.is_single_office() { scene.say("Winner") } else { scene.say("Seat winners") }),
        ("home_local", scene.say("Voted at their own polling station")),
        ("home_remote", scene.say("Voted at another polling station")),
        ("ballots_at_stations", scene.say("Ballots counted at stations")),
        ("remote_ballots", remote_label(scene)),
        ("ballots", scene.say("Total ballots")),
    ];
    let mut table = new(
        scene,
        "constituencies",
        &[&columns[..], &outcome_columns(scene), &doubt_column(scene), &notice_column(scene)].concat(),
    );
    for race in races {
        let turnout = scene.view().constituency_turnout(race.constituency.number);
        let home = scene.view().home_turnout(race.constituency.number);
        let hand = &race.row.hand;
        let ballots = total(&hand.counts);
        let remote = total(&hand.remote_counts);
        let counted = |figure: u64| if ballots > 0 { number(figure) } else { Cell::Empty };
        let elected = race.first.iter().filter(|_| race.outlook == Outlook::Elected);
        let names: Vec<String> = elected
            .filter_map(|one| race.candidate(one.position))
            .map(|one| scene.name_candidate(race.constituency.number, one))
            .collect();
        table.push(
            [
                number(race.constituency.number.into()),
                Cell::Text(scene.lang.title(&race.constituency.title).to_owned()),
                number(turnout.roll()),
                number(turnout.voters()),
                number(race.row.hand.coverage.n.into()),
                number(race.row.machine.coverage.n.into()),
                number(race.row.hand.coverage.of.into()),
                Cell::Text(names.join(", ")),
                home.map_or(Cell::Empty, |home| number(home.local)),
                home.map_or(Cell::Empty, |home| number(home.remote)),
                counted(ballots.saturating_sub(remote)),
                if hand.remote_opened { counted(remote) } else { Cell::Empty },
                counted(ballots),
            ]
            .into_iter()
            .chain(outcome_cells(scene, race))
            .chain(doubt_cell(scene, race))
            .chain(total_notice_cell(scene, race.constituency.number))
            .chain([size(scene)]),
        );
    }
    table
}

fn hourly_turnout(scene: &Scene) -> Table {
    let columns = [
        ("hour", scene.say("Hour")),
        ("identified", scene.voters_word()),
        ("remote", scene.say("remotely")),
        ("share", scene.turnout_word()),
    ];
    let mut table = new(scene, "turnout", &columns);
    for point in scene.view().national_hours(scene.published.sequenced_ms) {
        table.push([
            Cell::Text(chart::label(scene, &point).to_owned()),
            number(point.turnout.voters()),
            number(point.remote),
            point.turnout.hundredths().map_or(Cell::Empty, Cell::Share),
            size(scene),
        ]);
    }
    table
}

fn acts(scene: &Scene) -> Table {
    let columns = [
        ("recorded", scene.lang.say_as("site", "Time")),
        ("number", "№"),
        ("date", scene.say("Date")),
        ("issuer", scene.say("Issued by")),
        ("effect", scene.say("Effect of the act")),
        ("station", scene.say("Polling station")),
        ("constituency", scene.say("Constituency")),
        ("in_force", scene.say("in force")),
        ("leaf", scene.say("Entry")),
    ];
    let mut table = new(scene, "acts", &columns);
    for act in &scene.view().decisions.acts {
        let place = |number: Option<u32>| number.map_or(Cell::Empty, |place| self::number(place.into()));
        table.push([
            scene.zone().cell(act.recorded_ms),
            Cell::Text(act.number.clone()),
            Cell::Text(act.date.clone()),
            Cell::Text(name_issuer(act.issuer, 0, scene.lang)),
            Cell::Text(decisions::effect(scene, &act.effect)),
            act.about.station.map(|station| station_cell(&scene.definition, station)).into(),
            place(act.about.constituency),
            Cell::Flag(act.in_force),
            number(act.leaf),
            size(scene),
        ]);
    }
    table
}

/// Serves `GET /{lang}/feed.xml`, an Atom feed (RFC 4287) of legal acts and protocols, newest first.
pub(super) fn feed(scene: Scene) -> Response {
    let lang = scene.lang;
    let own = check::own_address(&scene);
    let id = scene.site.core.trust().election_id();
    let mut entries: Vec<(u64, u64, String, String)> = Vec::new();
    for act in scene.view().decisions.acts.iter().rev().take(FEED_MAX) {
        let title = format!("№ {}, {}: {}", act.number, lang.date(&act.date), decisions::effect(&scene, &act.effect));
        entries.push((act.leaf, act.recorded_ms, title, files::record(&scene.site, act.leaf)));
    }
    {
        let lists = scene.site.record_index.now();
        let lines = lists::up_to(&scene, lists.kind(Kind::Protocol));
        for line in lines.iter().rev().filter(|line| line.verdict < 2 && scene.is_listed(line.station)).take(FEED_MAX) {
            let basis = line.detail.checked_sub(1).and_then(ProtocolBasis::from_number);
            let basis = basis.map_or("", |basis| lists::counted_word(scene.lang, basis));
            let mut title = format!("{}: {}, {basis}", scene.say("Protocol"), find::station(&scene, line.station));
            if scene.supplement.assessed_station(line.station).iter().any(|unit| unit.needs_attention) {
                title = format!("{title}. {}", scene.say("These figures need a second look."));
            }
            entries.push((line.leaf, line.time_ms, title, format!("stations/{}", line.station)));
        }
        let latest = |kind: Kind| {
            lists::up_to(&scene, lists.kind(kind)).iter().rev().filter(|line| line.verdict < 2).take(FEED_MAX)
        };
        let copies = latest(Kind::Countersign).chain(latest(Kind::OfficialFigures));
        for line in copies.take_while(|_| scene.is_parallel()) {
            let title = format!("{}, {}", lists::kind(&scene, line), find::station(&scene, line.station));
            let title = parallel::label(&scene.site, lang, &title);
            entries.push((line.leaf, line.time_ms, title, format!("stations/{}", line.station)));
        }
    }
    entries.sort_by_key(|(leaf, ..)| std::cmp::Reverse(*leaf));
    let name = parallel::label(&scene.site, lang, lang.title(&scene.site.core.trust().election().title));
    // A mirror that does not know its own address may be in any folder, so its links are relative to the feed.
    let address = |place: &str| if own.is_empty() { place.to_owned() } else { format!("{own}{}", scene.link(place)) };
    let feed = html! {
        (Html::from_already_escaped_const("<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"))
        feed xmlns="http://www.w3.org/2005/Atom" xml:lang=(lang.code()) {
            title { (name) }
            id { "urn:tamga:" (id) ":" (lang.code()) }
            updated { (iso_utc(scene.published.sequenced_ms)) }
            author { name { "Tamga" } }
            link rel="self" href=(address("feed.xml")) {}
            @for (leaf, time_ms, title, place) in entries {
                entry {
                    title { (title) }
                    id { "urn:tamga:" (id) ":" (lang.code()) ":" (leaf) }
                    updated { (iso_utc(time_ms)) }
                    link href=(address(&place)) {}
                }
            }
        }
    }
    .into_string();
    let tag = tag_of(feed.as_bytes());
    let answer = respond([(header::CONTENT_TYPE, "application/atom+xml; charset=utf-8")], feed);
    with_security_headers(with_etag(answer, tag, "public, max-age=30"), "default-src 'none'")
}
