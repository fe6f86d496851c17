//! The parts of a station's page that change with every voter.
//!
//! Until the Voting seal, a station's [content](crate::StationContent) has gaps in their place. A node fills those for
//! each reader, so that a voter does not make it render the whole page again.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::UnitStatus;
use tamga_words::Language;

use super::marks::Whose;
use super::{Scene, overview, station_accounts};
use crate::view::{UnitView, View};

/// The start of a gap in rendered HTML. Text from the ledger is escaped, so it cannot contain this.
const GAP_START: &str = "<!--voters ";
const GAP_END: &str = "-->";

/// A part of a station's page that shows how many voters have been identified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VoterCount {
    /// A station's key figures.
    Turnout {
        /// The station's number.
        station: u32,
    },
    /// The rows of local and remote voters in a unit's balance.
    BalanceRows {
        /// The unit.
        unit: UnitId,
        /// Selects the rows' headings.
        is_single_office: bool,
    },
}

/// HTML in pieces, each with the count that follows it.
pub type GappedHtml = Vec<(String, Option<VoterCount>)>;

impl VoterCount {
    /// Renders this part with the figures of `view`.
    #[must_use]
    pub fn render(self, view: &View, lang: Language) -> String {
        let markup = match self {
            Self::Turnout { station } => render_turnout(view, lang, station),
            Self::BalanceRows { unit, is_single_office } => html! {
                @if let Some(unit) = view.unit(unit) { (station_accounts::voter_rows(lang, unit, is_single_office)) }
            },
        };
        markup.into_string()
    }

    /// Renders this part, or a gap for it while it can still change.
    pub(super) fn render_or_mark(self, scene: &Scene) -> Html {
        Html::from_already_escaped(match self {
            _ if scene.view().voting_sealed => self.render(scene.view(), scene.lang),
            Self::Turnout { .. } => format!("{GAP_START}{GAP_END}"),
            Self::BalanceRows { unit, .. } => format!("{GAP_START}{}{GAP_END}", unit.unit),
        })
    }
}

/// Splits a station's HTML at the gaps that [`VoterCount::render_or_mark`] has left.
pub(super) fn split_at_gaps(scene: &Scene, station: u32, html: String) -> GappedHtml {
    if !html.contains(GAP_START) {
        return vec![(html, None)];
    }
    let is_single_office = scene.is_single_office();
    let mut pieces = Vec::new();
    let mut rest = html.as_str();
    while let Some((before, gap)) = rest.split_once(GAP_START)
        && let Some((unit, after)) = gap.split_once(GAP_END)
    {
        let rows = |unit| VoterCount::BalanceRows { unit: UnitId { station, unit }, is_single_office };
        pieces.push((before.to_owned(), Some(unit.parse().map_or(VoterCount::Turnout { station }, rows))));
        rest = after;
    }
    pieces.push((rest.to_owned(), None));
    pieces
}

/// Returns whether two states of a unit differ in nothing but what the gaps show.
pub(super) fn differs_only_in_voters(old: &UnitView, new: &UnitView) -> bool {
    // The first voter of a mobile box that was never opened gives it a section of its own.
    let was_shown = old.status != UnitStatus::NotOpened || old.identified_local > 0 || old.identified_remote > 0;
    let UnitView { identified_local, identified_remote, .. } = *old;
    was_shown && *old == UnitView { identified_local, identified_remote, ..new.clone() }
}

/// Renders a station's turnout. Visitors are not on its roll, so they are counted separately.
fn render_turnout(view: &View, lang: Language, station: u32) -> Html {
    let language = lang;
    let units = view.units_of(station);
    let turnout = view.station_turnout(station);
    let roll = turnout.roll();
    let visitors: u64 = units.iter().map(|unit| u64::from(unit.identified_remote)).sum();
    html! {
        dl.figures data-whose=(Whose::Station(station)) {
            @if roll > 0 {
                div {
                    dt { (language.say("Turnout, as a share of the roll")) }
                    dd data-figure="turnout" { (overview::render_turnout(lang, turnout)) }
                }
                div {
                    dt { (language.say("Voted at their own polling station")) }
                    dd data-figure="local-voters roll" { strong { (lang.number(turnout.voters())) } " / " (lang.number(roll)) }
                }
            }
            @if visitors > 0 || roll == 0 {
                div {
                    dt { (language.say("Visitors from other stations' rolls")) }
                    dd data-figure="remote-voters" { strong { (lang.number(visitors)) } }
                }
            }
        }
    }
}
