//! Scores an attack against the true votes and against plain guessing.

use super::Claims;
use super::knowledge::{AdmittedVoter, AttackerKnowledge, Statement};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use tamga_ledger::ids::Tag;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;

/// The ground truth of the election, such as how each person voted. The attacker does not know it.
#[derive(Debug, Default)]
pub struct Truth {
    /// Each voter's constituency and ballot position, keyed by the leaf index of the voter's admission.
    pub votes: BTreeMap<u64, (u32, usize)>,
    /// The personal numbers of the people who did not vote.
    pub stayed_at_home: BTreeSet<String>,
    /// The tags of all voters. Tags must stay secret until the Voting seal, and the tags of people who did not vote
    /// must stay secret forever.
    pub tags: Vec<Tag>,
}

/// Measures how well a simulated attack on the secrecy of the vote succeeded.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct Report {
    /// The number of admitted voters that the attacker saw.
    pub voters: u64,
    /// The number of votes that the attack guessed correctly.
    pub right: u64,
    /// The baseline score: the number of votes that can be guessed correctly without an attack. The guess for each
    /// voter is the most popular choice in the published result that includes their ballot.
    pub by_guessing: u64,
    /// The number of ballot groups whose counts the attack recovered even though the groups are too small for their
    /// counts to be published.
    pub opened: u64,
    /// The names of the attack techniques that recovered the counts of at least one set of ballots.
    pub how: BTreeSet<&'static str>,
    /// The number of people whom the attack correctly named as non-voters.
    pub abstainers_named: u64,
    /// The number of people who did not vote.
    pub abstainers: u64,
    /// The number of voter tags found in data that must not contain any.
    pub tags_in_the_clear: u64,
}

impl Report {
    /// Returns whether the attack did no better than guessing.
    #[must_use]
    pub const fn is_secret(&self) -> bool {
        self.right <= self.by_guessing && self.opened == 0 && self.abstainers_named == 0 && self.tags_in_the_clear == 0
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { voters, right, by_guessing, opened, how, abstainers_named, abstainers, tags_in_the_clear } = self;
        write!(
            f,
            "votes told rightly: {right} of {voters}, by guessing {by_guessing}; sets opened below the minimum: {opened} {how:?}; \
             abstainers named: {abstainers_named} of {abstainers}; tags in the clear: {tags_in_the_clear}"
        )
    }
}

/// Scores the attacker's claims against the ground truth. Also searches `bytes` for leaked voter tags; there should be
/// none.
#[must_use]
pub fn score<'b>(
    seen: &AttackerKnowledge,
    claims: &Claims,
    truth: &Truth,
    bytes: impl IntoIterator<Item = &'b [u8]>,
) -> Report {
    let mut report = Report {
        voters: seen.identified.len() as u64,
        opened: claims.opened.len() as u64,
        how: claims.opened.iter().map(|one| one.how).collect(),
        abstainers: truth.stayed_at_home.len() as u64,
        ..Report::default()
    };
    let guess = Guess::new(seen, claims);
    for voter in &seen.identified {
        let Some((constituency, choice)) = truth.votes.get(&voter.leaf) else { continue };
        let place = guess.constituency(voter);
        report.by_guessing += u64::from(guess.published(voter, place) == Some((*constituency, *choice)));
        report.right += u64::from(guess.best(voter, place) == Some((*constituency, *choice)));
    }
    let rightly = |one: &&super::NamedPerson| one.stayed_at_home && truth.stayed_at_home.contains(&one.number);
    report.abstainers_named = claims.named.iter().filter(rightly).count() as u64;
    report.tags_in_the_clear = count_tags(truth, bytes);
    report
}

/// Counts the occurrences of voters' tags, at any offset.
fn count_tags<'b>(truth: &Truth, entries: impl IntoIterator<Item = &'b [u8]>) -> u64 {
    let prefix = |bytes: &[u8]| usize::from(bytes[0]) << 8 | usize::from(bytes[1]);
    let mut by_prefix: Vec<Vec<&[u8]>> = vec![Vec::new(); 1 << 16];
    for tag in &truth.tags {
        by_prefix[prefix(&tag.0)].push(&tag.0);
    }
    let windows = entries.into_iter().flat_map(|entry| entry.windows(32));
    windows.filter(|window| by_prefix[prefix(window)].contains(window)).count() as u64
}

/// Guesses how a voter voted. It finds the smallest group of ballots known to include the voter's ballot, and picks
/// that group's most popular choice.
struct Guess<'s> {
    seen: &'s AttackerKnowledge,
    by_unit: BTreeMap<(UnitId, u32), Vec<u64>>,
    elsewhere: BTreeMap<u32, &'s Statement>,
    opened: BTreeMap<(UnitId, u32), Vec<u64>>,
}

impl<'s> Guess<'s> {
    fn new(seen: &'s AttackerKnowledge, claims: &Claims) -> Self {
        let mut by_unit = BTreeMap::new();
        let mut elsewhere = BTreeMap::new();
        // Machine counts come last and so take precedence. Some ballots only have a hand count.
        let of_basis = |basis| seen.statements.iter().filter(move |one| one.basis == basis);
        for one in of_basis(Basis::Hand).chain(of_basis(Basis::Machine)) {
            match one.units.first() {
                Some(unit) if one.units.len() == 1 => {
                    drop(by_unit.insert((*unit, one.constituency), one.counts.clone()))
                }
                _ => drop(elsewhere.insert(one.constituency, one)),
            }
        }
        let mut opened: BTreeMap<_, Vec<u64>> = BTreeMap::new();
        for one in claims.opened.iter().filter(|one| one.units.len() == 1 && !one.counts.is_empty()) {
            for unit in &one.units {
                opened.insert((*unit, one.constituency), one.counts.clone());
            }
        }
        Self { seen, by_unit, elsewhere, opened }
    }

    /// Returns the constituency of the voter's ballot. For a remote voter, this is `None` unless the attacker knows the
    /// voter's home station.
    fn constituency(&self, voter: &AdmittedVoter) -> Option<u32> {
        if !voter.remote {
            return Some(self.seen.home(voter.unit));
        }
        let station = self.seen.definition.station(voter.voter?.1)?;
        Some(station.constituency)
    }

    fn published(&self, voter: &AdmittedVoter, place: Option<u32>) -> Option<(u32, usize)> {
        let constituency = place?;
        let own = self.by_unit.get(&(voter.unit, constituency));
        let counts = own.or_else(|| self.elsewhere.get(&constituency).map(|one| &one.counts))?;
        Some((constituency, mode(counts)))
    }

    fn best(&self, voter: &AdmittedVoter, place: Option<u32>) -> Option<(u32, usize)> {
        let constituency = place?;
        let known = self.opened.get(&(voter.unit, constituency)).map(|counts| (constituency, mode(counts)));
        known.or_else(|| self.published(voter, place))
    }
}

fn mode(counts: &[u64]) -> usize {
    let most = counts.iter().copied().max().unwrap_or(0);
    counts.iter().position(|count| *count == most).unwrap_or(0)
}
