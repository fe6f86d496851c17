//! Formats candidates' shares. No page shows a share without naming its base.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::tally::{BaseKind, VoteShares, WHOLE};
use tamga_words::say;

use super::Scene;
use super::race::Race;

/// A table column with each candidate's percentage of the vote.
#[derive(Debug, Clone)]
pub(super) struct ShareColumn(pub(super) VoteShares);

impl ShareColumn {
    /// Returns the vote shares in a constituency's hand count or machine count.
    pub(super) fn for_race(race: &Race<'_>, by_hand: bool) -> Self {
        Self(if by_hand { race.result.vote_shares() } else { race.row.machine_shares(&race.result) })
    }

    /// Returns the vote share of the ballot choice at index `place`, in hundredths of a per cent.
    pub(super) fn get(&self, place: usize) -> Option<u32> {
        self.0.get(place)
    }

    /// Formats the vote share of the ballot choice at index `place`, or a dash if there is none.
    pub(super) fn format(&self, scene: &Scene, place: usize) -> String {
        scene.lang.share_or_dash(self.0.get(place))
    }

    /// Like [`format`](Self::format), but also gives the share of the invalid ballots if the base includes them.
    /// Without it the column would not add up.
    pub(super) fn format_with_invalid(&self, scene: &Scene, place: usize) -> String {
        scene.lang.share_or_dash(self.0.get_with_invalid(place))
    }

    /// Returns the column's heading, which names the denominator of the percentages.
    pub(super) fn heading(&self, scene: &Scene) -> &'static str {
        match self.0.base().kind {
            BaseKind::ValidBallots => scene.say("Share of the valid votes"),
            BaseKind::Roll => scene.turnout_word(),
            BaseKind::AllBallots if scene.has_rules_4() => scene.say("Share of all ballots"),
            BaseKind::AllBallots => scene.say("Share of all ballots (decides the majority)"),
            _ => scene.say("Share of the voters who took part"),
        }
    }

    /// Returns a sentence that defines the denominator of the percentages and gives its value.
    pub(super) fn describe_base(&self, scene: &Scene) -> String {
        let base = tamga_labels::ballot::base(&scene.definition, self.0.base().kind, scene.lang);
        say!(scene, "Shares are based on {base} ({value}).", base, value = scene.lang.number(self.0.base().value))
    }

    /// Returns a sentence that explains the 50 % line drawn across the candidates' bars.
    pub(super) fn describe_majority(&self, scene: &Scene) -> String {
        let needed = scene.lang.number(self.0.majority());
        say!(scene, "The line marks 50 %. Votes needed for a majority on this count: {needed}.", needed)
    }

    /// Draws a vote share as a bar, optionally marking 50%. The largest share fills the width, unless the scale must be
    /// extended to show the 50% mark. The bar is decorative, because the figure is shown next to it.
    pub(super) fn bar(&self, place: usize, has_half_line: bool) -> Html {
        let shortest_scale = if has_half_line { WHOLE * 55 / 100 } else { 1 };
        let scale = self.0.largest().max(shortest_scale);
        html! {
            svg.share viewBox=(format!("0 0 {scale} 100")) preserveAspectRatio="none" aria-hidden="true" {
                rect width=(self.get(place).unwrap_or(0)) height="100" {}
                @if has_half_line { line.half x1=(WHOLE / 2) x2=(WHOLE / 2) y1="-40" y2="140" {} }
            }
        }
    }
}
