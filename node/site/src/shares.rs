//! Candidates' shares, and the base that they are divided by. No page shows a share without naming its base.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::tally::{BaseKind, ContestFigures, ShareBase, Shares, WHOLE, shares_of};
use tamga_words::say;

use super::Scene;
use super::race::Race;
use super::vote_table::total;

/// A table column with each candidate's percentage of the vote.
#[derive(Debug, Clone)]
pub(super) struct ShareColumn {
    kind: BaseKind,
    /// The denominator of the percentages, such as the number of valid ballots.
    base: u64,
    /// The vote share of each candidate, followed by "against all", in hundredths of a per cent. Empty if the
    /// percentages must not be shown.
    hundredths: Vec<u32>,
}

impl ShareColumn {
    pub(super) fn new(base: ShareBase, shares: &Shares) -> Self {
        Self::from_parts(base.kind, base.value, shares)
    }

    /// Returns the vote shares in a constituency's hand count or machine count.
    pub(super) fn for_race(race: &Race<'_>, by_hand: bool) -> Self {
        match by_hand {
            true => Self::new(race.result.base, &race.result.shares),
            false => Self::from_machine_count(race.row, race.result.base),
        }
    }

    /// Computes vote shares from a constituency's machine count, with the same kind of base as the hand count. If that
    /// is a protocol line, the total number of ballots is used instead, because a machine count has no lines.
    fn from_machine_count(row: &ContestFigures, ShareBase { kind, value }: ShareBase) -> Self {
        let valid = row.valid_of(&row.machine);
        let sum = |counts: &[u64]| counts.iter().copied().fold(0, u64::saturating_add);
        let (kind, base) = match kind {
            BaseKind::ValidBallots => (kind, sum(&valid)),
            BaseKind::Roll => (kind, value),
            _ => (BaseKind::AllBallots, sum(&row.machine.counts)),
        };
        Self::from_parts(kind, base, &shares_of(&valid, base))
    }

    /// Computes the vote shares in one unit's `counts`. Only valid votes and all ballots are known for every unit, so
    /// any other base of the constituency's result is replaced by all ballots.
    pub(super) fn for_unit(race: &Race<'_>, counts: &[u64]) -> Self {
        let mut valid = counts.split_last().map_or(&[][..], |(_, valid)| valid).to_vec();
        for (votes, position) in valid.iter_mut().zip(1..) {
            if race.row.standing.struck.contains(&position) {
                *votes = 0;
            }
        }
        let (kind, base) = match race.result.base.kind {
            BaseKind::ValidBallots => (BaseKind::ValidBallots, total(&valid)),
            _ => (BaseKind::AllBallots, total(counts)),
        };
        Self::from_parts(kind, base, &shares_of(&valid, base))
    }

    fn from_parts(kind: BaseKind, base: u64, shares: &Shares) -> Self {
        let hundredths = match shares {
            Shares::Shown { hundredths } => hundredths.clone(),
            Shares::Withheld { .. } => Vec::new(),
        };
        Self { kind, base, hundredths }
    }

    /// Returns the vote share of the ballot choice at index `place`, in hundredths of a per cent.
    pub(super) fn get(&self, place: usize) -> Option<u32> {
        self.hundredths.get(place).copied()
    }

    /// Formats the vote share of the ballot choice at index `place`, or a dash if there is none.
    pub(super) fn format(&self, scene: &Scene, place: usize) -> String {
        self.get(place).map_or_else(|| "–".to_owned(), |share| scene.lang.share(share))
    }

    /// Like [`format`](Self::format), but also gives the share of the invalid ballots, which come last in `counts`, if
    /// the base includes them. Without it the column would not add up.
    pub(super) fn format_in(&self, scene: &Scene, counts: &[u64], place: usize) -> String {
        let has_share = self.kind != BaseKind::ValidBallots && !self.hundredths.is_empty();
        match counts.last() {
            Some(invalid) if has_share && place + 1 == counts.len() => scene.lang.share_of(*invalid, self.base),
            _ => self.format(scene, place),
        }
    }

    /// Returns the column's heading, which names the denominator of the percentages.
    pub(super) fn heading(&self, scene: &Scene) -> &'static str {
        match self.kind {
            BaseKind::ValidBallots => scene.say("Share of the valid votes"),
            BaseKind::Roll => scene.turnout_word(),
            BaseKind::AllBallots if scene.has_rules_4() => scene.say("Share of all ballots"),
            BaseKind::AllBallots => scene.say("Share of all ballots (decides the majority)"),
            _ => scene.say("Share of the voters who took part"),
        }
    }

    /// Returns a sentence that defines the denominator of the percentages and gives its value.
    pub(super) fn describe_base(&self, scene: &Scene) -> String {
        let base = tamga_labels::ballot::base(&scene.definition, self.kind, scene.lang);
        say!(scene, "Shares are based on {base} ({value}).", base, value = scene.lang.number(self.base))
    }

    /// Returns a sentence that explains the 50 % line drawn across the candidates' bars.
    pub(super) fn describe_majority(&self, scene: &Scene) -> String {
        let needed = scene.lang.number(self.base / 2 + 1);
        say!(scene, "The line marks 50 %. Votes needed for a majority on this count: {needed}.", needed)
    }

    /// Draws a vote share as a bar, optionally marking 50%. The largest share fills the width, unless the scale must be
    /// extended to show the 50% mark. The bar is decorative, because the figure is shown next to it.
    pub(super) fn bar(&self, place: usize, has_half_line: bool) -> Html {
        let shortest_scale = if has_half_line { WHOLE * 55 / 100 } else { 1 };
        let scale = self.hundredths.iter().copied().fold(shortest_scale, u32::max);
        html! {
            svg.share viewBox=(format!("0 0 {scale} 100")) preserveAspectRatio="none" aria-hidden="true" {
                rect width=(self.get(place).unwrap_or(0)) height="100" {}
                @if has_half_line { line.half x1=(WHOLE / 2) x2=(WHOLE / 2) y1="-40" y2="140" {} }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_votes_have_equal_shares_and_each_base_gives_its_own() {
        let column = |kind, counts: &[u64]| {
            let mut row = ContestFigures::new(1);
            row.machine.counts = counts.to_vec();
            ShareColumn::from_machine_count(&row, ShareBase { kind, value: 400 })
        };
        assert_eq!(column(BaseKind::ValidBallots, &[8, 8, 8, 0, 5]).hundredths, [3_333, 3_333, 3_333, 0]);
        // 92 is more than half of the 183 valid votes, but not of the 187 voters.
        assert_eq!(column(BaseKind::ValidBallots, &[92, 91, 0, 4]).get(0), Some(5_027));
        assert_eq!(column(BaseKind::AllBallots, &[92, 91, 0, 4]).get(0), Some(4_920));
        assert_eq!(column(BaseKind::Roll, &[92, 91, 0, 4]).get(0), Some(2_300));
        assert_eq!(column(BaseKind::ProtocolLine, &[92, 91, 0, 4]).kind, BaseKind::AllBallots);
        assert_eq!(column(BaseKind::AllBallots, &[0, 0, 0, 0]).get(0), None);
    }
}
