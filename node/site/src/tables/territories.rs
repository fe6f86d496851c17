//! The downloadable tables by territory. A territory has only shown counts; opened totals get rows of their own.

use crate::lang::SiteFormat as _;
use tamga_labels::assessment::terms;
use tamga_ledger::definition::Territory;
use tamga_ledger::tally::TerritoryResult;
use tamga_spreadsheets::{Cell, Table};

use super::{doubt_column, new, notice_cell, notice_column, number, size, total_notice_cell};
use crate::notices::{Place, is_contest_annulled};
use crate::shares::ShareColumn;
use crate::view::TurnoutFigure;
use crate::vote_table::remote_label;
use crate::{Scene, constituency, race};

/// Returns each territory with its figures.
fn rows(scene: &Scene) -> impl Iterator<Item = (&Territory, &TerritoryResult)> {
    let results = scene.supplement.territories.iter();
    results.filter_map(|result| Some((scene.definition.territory(result.territory)?, result)))
}

/// Returns the leading columns of the per-territory turnout and vote tables. One column names each district's region,
/// so that readers do not double-count a region and its districts.
const fn territory_columns(scene: &Scene) -> [(&'static str, &'static str); 3] {
    [("territory", "№"), ("territory_title", scene.say("Territory")), ("region", scene.say("Part of region"))]
}

fn territory_cells(scene: &Scene, territory: &Territory) -> [Cell; 3] {
    let name = |territory: &Territory| Cell::Text(scene.lang.title(&territory.title).to_owned());
    let region = scene.definition.territory(territory.parent);
    [number(territory.number.into()), name(territory), region.map_or(Cell::Empty, name)]
}

/// Builds the downloadable turnout table, which has one row for each territory.
pub(super) fn turnout(scene: &Scene) -> Table {
    let columns = [
        ("stations", scene.say("Polling stations")),
        ("roll", scene.electorate_word()),
        ("voters", scene.say("Voters who took part")),
        ("share", crate::territories::share_heading(scene)),
        ("hand_protocols", scene.say("Hand count protocols")),
        ("protocols", scene.say("Total protocols")),
        ("hidden_ballots", scene.say("Hidden ballots")),
    ];
    let turnouts: Vec<_> = rows(scene).map(|(_, result)| crate::territories::own_turnout(scene, result)).collect();
    let has_visitors = turnouts.iter().any(|turnout| turnout.visitors > 0);
    let visitors = Vec::from_iter(has_visitors.then(|| ("visitors", scene.say("Voters at stations without a roll"))));
    let columns = [&territory_columns(scene)[..], &columns, &visitors, &notice_column(scene)].concat();
    let mut table = new(scene, "territories", &columns);
    for ((territory, result), turnout) in rows(scene).zip(turnouts) {
        // Once the protocols are in, the table has the turnout that the API and the exports have, visitors included.
        let is_counted = result.protocols.n > 0 && result.protocols.is_complete();
        let (voters, share) = match is_counted {
            true => (Some(result.turnout.voters), result.turnout.hundredths),
            false => (turnout.own.map(TurnoutFigure::voters), turnout.own.and_then(TurnoutFigure::hundredths)),
        };
        let figures = [
            number(result.stations.into()),
            number(result.turnout.roll),
            voters.map_or(Cell::Empty, number),
            share.map_or(Cell::Empty, Cell::Share),
            number(result.protocols.n.into()),
            number(result.protocols.of.into()),
            number(result.hidden_ballots),
        ];
        let visitors = has_visitors.then(|| number(turnout.visitors));
        let notice = notice_cell(scene, &[Place::Territory(territory.number)]);
        let cells = territory_cells(scene, territory).into_iter().chain(figures).chain(visitors);
        table.push(cells.chain(notice).chain([size(scene)]));
    }
    table
}

/// Returns the last cells of a row of votes: the doubts and acts that concern them, and the ledger's size. A row
/// without a territory has the remote votes.
fn status_cells(scene: &Scene, constituency: u32, territory: Option<u32>) -> Vec<Cell> {
    let standing = scene.supplement.standing(constituency);
    let doubt = doubt_column(scene).first().map(|_| terms::doubt_cell(standing, scene.lang));
    let notice = match territory {
        Some(_) if is_contest_annulled(scene, constituency) => notice_cell(scene, &[Place::Contest(constituency)]),
        Some(number) => notice_cell(scene, &[Place::Territory(number)]),
        None => total_notice_cell(scene, constituency),
    };
    doubt.into_iter().chain(notice).chain([size(scene)]).collect()
}

/// Builds the table with one row for each territory and candidate.
pub(super) fn votes(scene: &Scene) -> Table {
    let first = rows(scene).find_map(|(_, result)| result.constituencies.first());
    let heading = first.map(|shown| ShareColumn(shown.vote_shares()).heading(scene));
    let columns = [
        ("constituency", scene.say("Constituency")),
        ("name", scene.choice_column()),
        ("hand", scene.say("Votes counted by hand")),
        ("share", heading.unwrap_or_else(|| scene.say("Share of the valid votes"))),
        ("hand_protocols", scene.say("Hand count protocols")),
        ("protocols", scene.say("Total protocols")),
        ("struck", constituency::struck_out(scene)),
    ];
    let mut table = new(
        scene,
        "territory-votes",
        &[&territory_columns(scene)[..], &columns, &doubt_column(scene), &notice_column(scene)].concat(),
    );
    for (territory, result) in rows(scene) {
        for shown in &result.constituencies {
            let Some(constituency) = scene.definition.constituency(shown.constituency) else { continue };
            let shares = shown.vote_shares();
            let struck = race::struck_positions(scene.view(), constituency.number);
            let status = status_cells(scene, constituency.number, Some(territory.number));
            let is_counted = shown.counts.iter().any(|count| *count > 0);
            for (place, (position, name)) in scene.count_rows(constituency) {
                let figures = [
                    Cell::Text(scene.constituency_name(constituency)),
                    Cell::Text(name),
                    shown.counts.get(place).filter(|_| is_counted).map_or(Cell::Empty, |votes| number(*votes)),
                    shares.get(place).filter(|_| is_counted).map_or(Cell::Empty, Cell::Share),
                    number(result.protocols.n.into()),
                    number(result.protocols.of.into()),
                    Cell::Flag(position.is_some_and(|position| struck.contains(&position))),
                ];
                table.push(territory_cells(scene, territory).into_iter().chain(figures).chain(status.clone()));
            }
        }
    }
    for row in scene.view().results.constituencies.iter().filter(|_| first.is_some()) {
        let Some(constituency) = scene.definition.constituency(row.constituency) else { continue };
        for (place, (position, name)) in scene.count_rows(constituency) {
            let Some(votes) = row.hand.remote_counts.get(place) else { continue };
            let place = [Cell::Empty, remote_label(scene).into(), Cell::Empty];
            let figures = [
                Cell::Text(scene.constituency_name(constituency)),
                Cell::Text(name),
                number(*votes),
                Cell::Empty,
                Cell::Empty,
                Cell::Empty,
                Cell::Flag(position.is_some_and(|position| row.standing.struck.contains(&position))),
            ];
            table.push(place.into_iter().chain(figures).chain(status_cells(scene, row.constituency, None)));
        }
    }
    table
}
