//! Connects the two rounds of an election: the link between their sites, and the colours of the candidates.
//!
//! Each round has its own ledger. The first is founded before the second exists, so its definition cannot hold the
//! other round's address. The operator configures it, and `succession` shows the link that the founders record later.

use crate::lang::SiteFormat as _;
use std::collections::BTreeSet;
use std::str::FromStr;

use maud::{Html, html};
use serde::Deserialize;

use super::Scene;

/// The number of candidate colours that the stylesheet defines.
pub(super) const COLOURS: u32 = 20;

/// The address of the other round's site, without a trailing slash.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct RoundAddress(String);

impl FromStr for RoundAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address = text.trim_end_matches('/');
        let rest = address.strip_prefix("https://").or_else(|| address.strip_prefix("http://")).unwrap_or_default();
        let is_plain = rest.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-_:[]/".contains(sign));
        if rest.is_empty() || rest.starts_with('/') || !is_plain {
            return Err("expected https://HOST or https://HOST/FOLDER, in ASCII");
        }
        Ok(Self(address.to_owned()))
    }
}

impl TryFrom<String> for RoundAddress {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl Scene {
    /// Makes the page link to the site of the election's other round.
    #[must_use]
    pub fn with_other_round(self, other_round: Option<RoundAddress>) -> Self {
        Self { other_round, ..self }
    }
}

/// Renders the switch between the two rounds, or nothing if the other round's address is unknown.
pub(super) fn switch(scene: &Scene) -> Html {
    let Some(RoundAddress(other)) = &scene.other_round else { return html! {} };
    let is_second = scene.definition.is_second_round() || origin(scene).contains("/after-");
    let language = scene.lang;
    let home = format!("/{}/", scene.lang.code());
    let rounds = [(language.say_as("rounds", "First round"), false), (language.say_as("rounds", "Second round"), true)];
    html! {
        nav.rounds aria-label=(scene.say("Rounds")) {
            @for (name, second) in rounds {
                @if second == is_second { a href=(home) aria-current="true" { (name) } }
                @else { a href={ (other) (home) } { (name) } }
            }
        }
    }
}

/// Renders the links to the ledgers of the same day's other ballots.
pub(super) fn same_day_links(scene: &Scene) -> Html {
    let links = scene.definition.linked_ledgers();
    html! {
        @if !links.is_empty() {
            p.aside #same-day {
                (scene.say("Also voted on that day:"))
                @for (index, link) in links.iter().enumerate() {
                    (if index == 0 { " " } else { " · " }) a href=(link.address) { (scene.lang.title(&link.title)) }
                }
            }
        }
    }
}

fn origin(scene: &Scene) -> &str {
    &scene.site.core.trust().election().origin_prefix
}

/// Returns the CSS class that gives a candidate their colour. It follows the ballot position in the first round, so it
/// stays the same throughout the count and in a second round.
pub(super) fn colour_class(scene: &Scene, position: u32) -> String {
    format!("k{}", super::counting::seated_colour(scene, position).unwrap_or_else(|| usual_colour(scene, position)))
}

/// Returns the colour of a ballot position, which another position of a long ballot may share.
pub(super) fn usual_colour(scene: &Scene, position: u32) -> u32 {
    let position =
        printed_number(scene, position).or_else(|| first_round_position(origin(scene), position)).unwrap_or(position);
    position.saturating_sub(1) % COLOURS
}

/// Returns a candidate's ballot number, which stays the same in a second round. Returns `None` if the ballot has no
/// numbers of its own, or if they would needlessly give two candidates one colour.
fn printed_number(scene: &Scene, position: u32) -> Option<u32> {
    let definition = &scene.definition;
    let [only] = definition.constituencies() else { return None };
    if !tamga_labels::ballot::has_own_numbers(definition, only) {
        return None;
    }
    let number = |position| definition.ballot_number(only.number, position);
    let colours: BTreeSet<u32> =
        only.candidates.iter().map(|one| number(one.position).saturating_sub(1) % COLOURS).collect();
    (colours.len() == only.candidates.len() || only.candidates.len() > COLOURS as usize).then(|| number(position))
}

/// Looks up a candidate's ballot position in the first round. `tamga election second-round` writes both positions into
/// the second round's origin, as in `president.example/runoff-2-14/after-…`.
fn first_round_position(origin: &str, position: u32) -> Option<u32> {
    let (first, second) = origin.rsplit('/').find_map(|part| part.strip_prefix("runoff-"))?.split_once('-')?;
    let positions: [u32; 2] = [first.parse().ok()?, second.parse().ok()?];
    let are_distinct = positions[0] % COLOURS != positions[1] % COLOURS;
    positions.get((position as usize).checked_sub(1)?).copied().filter(|_| are_distinct)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_round_keeps_the_colours_unless_both_candidates_would_share_one() {
        let positions = |origin| [1, 2, 3].map(|position| first_round_position(origin, position));
        assert_eq!(positions("president.example/runoff-2-14/after-00ff"), [Some(2), Some(14), None]);
        for origin in ["president.example", "a/runoff-2-22", "a/runoff-2", "a/runoff-2-x", "a/runoff--"] {
            assert_eq!(positions(origin), [None; 3], "{origin}");
        }
    }

    #[test]
    fn the_stylesheet_has_a_different_colour_for_every_class() {
        let colour = |class: u32| {
            let (_, rest) = crate::assets::STYLE.text.split_once(&format!(".k{class} {{ --own: ")).unwrap();
            rest.split(';').next().unwrap()
        };
        assert_eq!((0..COLOURS).map(colour).collect::<BTreeSet<_>>().len(), COLOURS as usize);
    }

    #[test]
    fn only_a_web_address_can_name_the_other_round() {
        assert_eq!("https://a.example/2027/".parse(), Ok(RoundAddress("https://a.example/2027".to_owned())));
        for wrong in ["", "a.example", "https://", "https:///a", "javascript:alert(1)", "https://a\"b", "https://a?b"] {
            assert!(wrong.parse::<RoundAddress>().is_err(), "{wrong}");
        }
    }
}
