//! Tile maps: the regions, laid out on the grid that the definition gives, and the constituencies.
//!
//! The Content Security Policy forbids inline styles, so a tile's position and colour are classes in `site.css`.

use crate::lang::SiteFormat as _;
use std::collections::BTreeSet;

use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::ballot::BallotKind;
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::Candidate;
use tamga_ledger::tally::{TerritoryResult, WHOLE};

use super::marks::Whose;
use super::notices::Place;
use super::race::{Outlook, Race};
use super::rounds::colour_class;
use super::shares::ShareColumn;
use super::{Scene, territories};
use crate::view::TurnoutFigure;

/// The maximum number of columns or rows in a grid map. The stylesheet has no classes for larger grids.
const GRID_MAX: usize = 8;
/// The number of candidate names that fit in a constituency's box on the results map.
const NAMES_MAX: usize = 3;

/// Returns each territory's 1-based column and row on the map, after removing empty columns and rows. Returns `None` if
/// a territory has no position, two share a position, or the grid is too large. In that case, the map falls back to
/// listing the territories in order.
fn lay_out(territories: &[&Territory]) -> Option<Vec<(usize, usize)>> {
    let tiles: Vec<(u8, u8)> = territories.iter().map(|one| one.tile_position()).collect::<Option<_>>()?;
    let columns: BTreeSet<u8> = tiles.iter().map(|(column, _)| *column).collect();
    let rows: BTreeSet<u8> = tiles.iter().map(|(_, row)| *row).collect();
    let are_distinct = tiles.iter().collect::<BTreeSet<_>>().len() == tiles.len();
    let place = |(column, row): &(u8, u8)| (columns.range(..=column).count(), rows.range(..=row).count());
    (are_distinct && columns.len() <= GRID_MAX && rows.len() <= GRID_MAX).then(|| tiles.iter().map(place).collect())
}

/// Renders the map of regions as a section. It is empty if the definition has no territories.
pub(super) fn regions_section(scene: &Scene) -> Html {
    let regions: Vec<&Territory> = territories::regions(scene).collect();
    html! {
        @if !regions.is_empty() {
            section.panel aria-labelledby="regions" {
                h2 #regions { a href=(scene.link("territories")) { (scene.say("By region")) } }
                (territory_tiles(scene, &regions))
            }
        }
    }
}

/// Renders a map of territories. If the whole country has one ballot and some votes are counted, each territory's
/// square shows the leading candidate. Otherwise the squares show turnout.
pub(super) fn territory_tiles(scene: &Scene, territories: &[&Territory]) -> Html {
    let grid = lay_out(territories);
    let results = || territories.iter().map(|one| scene.supplement.territory(one.number));
    let has_leaders = results().flatten().any(|result| territories::leaders(scene, result).is_some());
    let first = results().flatten().find_map(|result| result.constituencies.first());
    html! {
        ul.map.placed[grid.is_some()] {
            @for (index, (territory, result)) in territories.iter().zip(results()).enumerate() {
                @let place = grid.as_ref().and_then(|grid| grid.get(index));
                @let tile = match result {
                    Some(result) if has_leaders => leader_tile(scene, result),
                    Some(result) => turnout_tile(scene, result),
                    None => Tile::default(),
                };
                li class=[place.map(|(column, row)| format!("x{column} y{row}"))]
                    data-whose=(Whose::Territory(territory.number)) {
                    a class=(tile.class) href=(scene.link(&format!("territories/{}", territory.number))) {
                        span.place { (scene.lang.title(&territory.title)) } " "
                        strong data-figure=(if has_leaders { "top-share" } else { "turnout" }) { (tile.figure) } " "
                        span.caption { (tile.caption) }
                    }
                }
            }
        }
        p.aside data-figure=[has_leaders.then_some("half")] {
            @if let Some(shown) = first.filter(|_| has_leaders) {
                (scene.say("Each tile shows who has the most votes there. A strong colour means more than 50 %.")) " "
                (ShareColumn(shown.vote_shares()).heading(scene)) "."
            } @else {
                (territories::voters_caption(scene)) "."
                @if !territories::counts_visitors(scene) { " " (scene.turnout_word()) "." }
                (territories::explain_visitors(scene, results().flatten()))
            }
        }
    }
}

/// The content of the box that represents a territory on the map, apart from the territory's name.
#[derive(Default)]
struct Tile {
    class: String,
    figure: String,
    caption: String,
}

fn leader_tile(scene: &Scene, result: &TerritoryResult) -> Tile {
    let Some((leaders, _)) = territories::leaders(scene, result) else {
        let is_secret = result.protocols.n > 0 && result.hidden_ballots > 0;
        let caption = if is_secret { scene.say("counted, kept secret") } else { scene.say("nothing counted yet") };
        let notice = Place::Territory(result.territory).label(scene);
        return Tile { caption: scene.hyphenate(notice.as_deref().unwrap_or(caption)), ..Tile::default() };
    };
    let share_of = |candidate: &Candidate| {
        let shown = result.constituencies.first()?;
        shown.vote_shares().get((candidate.position as usize).checked_sub(1)?)
    };
    let share = leaders.first().and_then(|first| share_of(first));
    let figure = scene.lang.share_or_dash(share);
    let [leader] = leaders[..] else {
        return Tile { figure, caption: scene.hyphenate(scene.say("Tied for first place")), ..Tile::default() };
    };
    let shade = if share.is_some_and(|share| share > WHOLE / 2) { "solid" } else { "tint" };
    let class = format!("{shade} {}", colour_class(scene, leader.position));
    // Only an election with one constituency has leaders by territory.
    Tile { class, figure, caption: scene.name_candidate(1, leader) }
}

fn turnout_tile(scene: &Scene, result: &TerritoryResult) -> Tile {
    let class = match territories::own_turnout(scene, result).own.and_then(TurnoutFigure::hundredths) {
        Some(share) if share > WHOLE / 2 => "solid",
        Some(1..) => "tint",
        _ => "",
    };
    let caption = Place::Territory(result.territory).label(scene).unwrap_or_default();
    Tile { class: class.to_owned(), figure: territories::format_turnout(scene, result), caption }
}

/// Returns the CSS class and the label for the status of a constituency's result, such as "decided".
pub(super) fn race_status(scene: &Scene, race: &Race<'_>) -> (&'static str, &'static str) {
    match race.outlook {
        _ if race.is_disputed() => ("void", terms::standing(race.standing, scene.lang)),
        Outlook::ByRule if race.kind == BallotKind::Other => ("open", scene.say("totals only")),
        Outlook::ByRule if race.kind == BallotKind::Lists && race.decided() == 0 && race.by_hand => {
            ("open", scene.say("Provisional seats"))
        }
        Outlook::ByRule if race.result.is_decided() => ("done", scene.say("decided")),
        Outlook::Elected if race.has_all_winners() => ("done", scene.say("decided")),
        Outlook::Elected => ("part", scene.say("partly decided")),
        Outlook::SecondRound => ("part", scene.lang.say_as("rounds", "Second round")),
        Outlook::Annulled => ("void", scene.say("nobody is elected")),
        _ if race.row.hand.coverage.n > 0 && race.row.hand.coverage.is_complete() => {
            ("open", scene.say("not decided yet"))
        }
        Outlook::Ahead | Outlook::ByRule => ("open", scene.say("being counted")),
        Outlook::Nothing => ("none", scene.say("nothing counted yet")),
    }
}

/// Renders a box for each constituency, showing its counting progress and its elected or leading candidates.
pub(super) fn constituency_section(scene: &Scene, races: &[Race<'_>]) -> Html {
    html! {
        section aria-labelledby="country" {
            h2 #country { a href=(scene.link("results")) { (scene.say("Results by constituency")) } }
            ol.country {
                @for race in races {
                    @let (class, status) = race_status(scene, race);
                    li class=(class) {
                        a href=(scene.constituency_link(race.constituency.number)) {
                            (scene.constituency_name(race.constituency))
                        }
                        small.sentence {
                            (status) @if race.outlook == Outlook::Ahead { ". " (scene.say("Leading:")) }
                        }
                        @for one in race.first.iter().take(NAMES_MAX) {
                            span {
                                @if race.outlook == Outlook::Elected { "✓ " }
                                (race.names(scene, std::iter::once(one.position)))
                            }
                        }
                        @if race.first.len() > NAMES_MAX { span { "…" } }
                        @if class == "done" {
                            @if let Some(outcome) = super::race::rule_headline(scene, race) { span { (outcome) } }
                        }
                        (super::status::render_badge(scene, race.constituency.number))
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tamga_test_election::title;

    use super::*;

    fn positions(tiles: &[&[u8]]) -> Option<Vec<(usize, usize)>> {
        let territory = |tile: &&[u8]| {
            let mut territory = Territory::new(1, 0, title("region"), Vec::new());
            territory.tile = tile.to_vec();
            territory
        };
        let territories: Vec<Territory> = tiles.iter().map(territory).collect();
        lay_out(&territories.iter().collect::<Vec<_>>())
    }

    #[test]
    fn map_tiles_keep_their_arrangement_unless_it_cannot_be_drawn() {
        assert_eq!(positions(&[&[3, 0], &[200, 0], &[0, 9]]), Some(vec![(2, 1), (3, 1), (1, 2)]));
        assert_eq!(positions(&[&[0, 0], &[]]), None, "a tile without a position");
        assert_eq!(positions(&[&[1, 1], &[1, 1]]), None, "one tile would cover the other");
        let wide: Vec<[u8; 2]> = (0..9).map(|column| [column, 0]).collect();
        assert_eq!(positions(&wide.iter().map(|tile| &tile[..]).collect::<Vec<_>>()), None);
    }
}
