//! The wording of a ledger of protocols, on the site, in commands and in reports.

use tamga_ledger::definition::Definition;
use tamga_ledger::irregularities::{BallotBalance, BallotBalances};
use tamga_ledger::kinds::LineValue;
use tamga_words::Language;

/// Returns the sentence that says what a ledger of protocols proves, or `None` for any other ledger.
#[must_use]
pub fn notice(definition: &Definition, language: Language) -> Option<&'static str> {
    definition.is_protocols_only().then_some(language.say(
        "This ledger proves that the commission published these figures at the times shown and never silently changed \
         them, not that they match the ballots.",
    ))
}

/// Returns the heading for the number of people who may vote.
#[must_use]
pub const fn electorate(definition: &Definition, language: Language) -> &'static str {
    if definition.has_roll() { language.say("Voters on the roll") } else { language.say("Registered voters") }
}

/// Returns the label of a remote total that the commission has only stated.
#[must_use]
pub const fn remote_label(language: Language) -> &'static str {
    language.say("Remote votes (unproven)")
}

/// Explains [`remote_label`].
#[must_use]
pub const fn explain_remote(language: Language) -> &'static str {
    language.say("The total of remote votes is unproven: the commission signed it, but no station's protocol shows it.")
}

/// Explains why a small station has no counts.
#[must_use]
pub const fn explain_withheld(language: Language) -> &'static str {
    language.say(
        "So few people voted here that the counts could reveal their votes. The counts and the scan are withheld, and \
         the totals do not include these ballots.",
    )
}

/// A station's turnout, according to its protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StationTurnout {
    /// The voters who took part, or `None` if neither a line nor a count shows them.
    pub voters: Option<u64>,
    /// The registered voters, or 0 if their number is unknown.
    pub electorate: u64,
}

impl StationTurnout {
    /// Reads the turnout from a protocol's lines and counts. Both are empty if there is no protocol.
    #[must_use]
    pub fn new(definition: &Definition, station: u32, lines: &[LineValue], counts: &[u64]) -> Self {
        Self {
            voters: definition.stated_voters(lines).or_else(|| counts.iter().copied().reduce(u64::saturating_add)),
            electorate: definition.stated_electorate(lines).unwrap_or_else(|| definition.electorate(station)),
        }
    }
}

/// The stations whose ballots differ from their voters in one way.
#[derive(Debug, Clone)]
pub struct BalanceGroup<'a> {
    /// The group's identifier in tables and pages.
    pub slug: &'static str,
    /// The group's heading.
    pub title: &'static str,
    /// The meaning of such a difference.
    pub explanation: &'static str,
    /// Whether the difference needs an explanation. A shortfall does not.
    pub is_irregular: bool,
    /// The stations, with the largest difference first.
    pub stations: Vec<&'a BallotBalance>,
}

/// Returns the groups that have any station, with the shortfalls last.
#[must_use]
pub fn balance_groups(balances: &BallotBalances, language: Language) -> Vec<BalanceGroup<'_>> {
    let doubt = language.say("These counts stay in the totals until they are corrected or annulled.");
    let usual = language.say("A small shortfall is normal: a voter may leave without putting the ballot in the box.");
    let groups = [
        ("surplus", language.say("More ballots than voters who took part"), true, &balances.surplus),
        ("above-ceiling", language.say("More ballots than the ceiling"), true, &balances.above_ceiling),
        ("shortfall", language.say("Fewer ballots than voters who took part"), false, &balances.shortfalls),
    ];
    let groups = groups.into_iter().filter(|(.., stations)| !stations.is_empty());
    groups
        .map(|(slug, title, is_irregular, stations)| {
            let mut stations = Vec::from_iter(stations);
            stations.sort_by_key(|one| std::cmp::Reverse(one.ballots.abs_diff(one.voters)));
            BalanceGroup { slug, title, explanation: if is_irregular { doubt } else { usual }, is_irregular, stations }
        })
        .collect()
}

/// Formats a station's ballots minus its voters, with the sign.
#[must_use]
pub fn format_difference(balance: &BallotBalance) -> String {
    format!("{}{}", if balance.ballots < balance.voters { '−' } else { '+' }, balance.ballots.abs_diff(balance.voters))
}

/// Describes each group in three lines, naming at most `stations_max` of its stations.
#[must_use]
pub fn balance_lines(
    definition: &Definition,
    balances: &BallotBalances,
    stations_max: usize,
    language: Language,
) -> Vec<String> {
    let name =
        |one: &&BallotBalance| format!("{} ({})", definition.station_code(one.unit.station), format_difference(one));
    let mut lines = Vec::new();
    for group in balance_groups(balances, language) {
        let mut named: Vec<String> = group.stations.iter().take(stations_max).map(name).collect();
        named.extend((group.stations.len() > stations_max).then(|| "…".to_owned()));
        lines.push(format!("{}. {}: {}", group.title, language.say("Stations"), group.stations.len()));
        lines.push(format!("  {}", named.join(", ")));
        lines.push(format!("  {}", group.explanation));
    }
    lines
}

/// Returns the title of the list of all balances.
#[must_use]
pub const fn balances_title(language: Language) -> &'static str {
    language.say("Ballots compared with voters")
}

/// Builds the table of all balances. Each row starts with the cells of `stamp`, which name the checkpoint.
#[cfg(feature = "tables")]
#[must_use]
pub fn build_balance_table(
    definition: &Definition,
    balances: &BallotBalances,
    stamp: &[(tamga_spreadsheets::Column, tamga_spreadsheets::Cell)],
    language: Language,
) -> tamga_spreadsheets::Table {
    use tamga_spreadsheets::{Cell, Column, Table};
    let columns = stamp.iter().map(|(column, _)| column.clone()).chain([
        Column::new("station", language.say("Station")).name(),
        Column::new("finding", language.say("Description")),
        Column::new("ballots", language.say("Ballots")),
        Column::new("voters", language.say("Voters who took part, or the ceiling")),
    ]);
    let mut table = Table::new(balances_title(language), language, columns);
    for group in balance_groups(balances, language) {
        for one in &group.stations {
            table.push(stamp.iter().map(|(_, cell)| cell.clone()).chain([
                crate::places::station_cell(definition, one.unit.station),
                Cell::Code(group.slug.to_owned(), group.title.to_owned()),
                one.ballots.into(),
                one.voters.into(),
            ]));
        }
    }
    table
}
