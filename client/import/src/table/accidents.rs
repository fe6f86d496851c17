//! Compares an export with itself, the election's definition and the ledger, to find the accidents after which every
//! row still adds up: a copied row, a slipped digit, swapped columns, or another election's file.
//!
//! Each finding is a [`Doubt`], which the user can overrule. The thresholds leave room for what honest counts do.

mod dates;

use super::{BallotColumns, Doubt, Grid, GridRow, Problem, Role, RowSums, is_named_by};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::Definition;
use tamga_message::ToMessage as _;
use time::OffsetDateTime;

/// Smaller stations often have the same counts.
const COPIED_BALLOTS_MIN: u64 = 100;
/// Equal counts are taken for a copy if fewer than one table in this many would have them by chance.
const COPY_ODDS_MIN: u128 = 20;
/// The row with which the user overrules a doubt about the whole file.
const FILE_ROW: u64 = 1;
const DAY_S: u64 = 86_400;

/// The reason to think that a row or a file is not what the commission meant to publish.
#[derive(Debug, Clone, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow_problem")]
pub enum Accident {
    #[error("station {station} has the same counts as station {other}, so one may be a copy")]
    CopiedRow { station: String, other: String },
    #[error("these counts were published earlier and then corrected, so this may be an older export")]
    SupersededRow,
    #[error("the row has {ballots} ballots, but the election's definition allows at most {ceiling} there")]
    AboveCeiling { ballots: u64, ceiling: u64 },
    #[error("the row has {ballots} ballots, which is impossible with {stated} in the column “{heading}”")]
    ImpossibleRow { ballots: u64, stated: u64, heading: String },
    #[error(
        "the column “{heading}” has the date {date}, but the election is on {day}, so this may be another election"
    )]
    OtherDate { heading: String, date: String, day: String },
    #[error("row {row} has the date {date}, but the election is on {day}, so this may be another election")]
    OtherDateInRow { row: u64, date: String, day: String },
    #[error("station {station} has {defined} voters, but the row has {stated}")]
    OtherElectorate { station: String, defined: u64, stated: u64 },
    #[error("station {station} has {defined} voters, but the row has {stated}, like station {other}")]
    ShiftedRow { station: String, defined: u64, stated: u64, other: String },
    #[error(
        "the electorates of {count} of {all} stations differ from this election's by over a tenth, so this may be \
         another election"
    )]
    OtherElectorates { count: usize, all: usize },
}

impl Accident {
    /// Returns the doubt that holds back one row.
    pub fn hold_row(self, row: u64) -> Doubt {
        Doubt::from_row(row, Problem::Suspected { row, accident: self.to_message() })
    }

    fn hold_file(self) -> Doubt {
        Doubt { lines: 0..=u64::MAX, ..self.hold_row(FILE_ROW) }
    }
}

/// An export, and what is known about its election.
pub struct AccidentSearch<'a> {
    pub grid: &'a Grid,
    pub definition: &'a Definition,
    pub ballots: &'a BallotColumns<'a>,
    pub sums: &'a RowSums,
    /// The station of each row that has one, by its line.
    pub stations: BTreeMap<u64, u32>,
    /// The counts that the ledger has for the stations which the export lacks.
    pub published: Vec<(u32, &'a [u64])>,
    /// The electorates that the stations' published protocols state.
    pub electorates: BTreeMap<u32, u64>,
    /// Whether the figures may be invented. Such tables often give many stations the same electorate and counts.
    pub is_rehearsal: bool,
}

/// A station that has some counts, with its row in the export if it has one.
struct Holder<'a> {
    station: u32,
    row: Option<(usize, &'a GridRow)>,
}

impl AccidentSearch<'_> {
    /// Doubts the whole file if its dates or its electorates are another election's.
    pub fn doubt_file(&self) -> Option<Doubt> {
        self.find_other_electorates().or_else(|| self.find_other_date()).map(Accident::hold_file)
    }

    /// Doubts the rows that are impossible, or that have another station's counts or electorate.
    pub fn doubt_rows(&self) -> Vec<Doubt> {
        let doubt = |(row, station): (&GridRow, u32)| Some(self.find_impossibility(row, station)?.hold_row(row.line));
        self.list_rows().filter_map(doubt).chain(self.doubt_copies()).chain(self.doubt_electorates()).collect()
    }

    fn list_rows(&self) -> impl Iterator<Item = (&GridRow, u32)> {
        self.grid.rows.iter().filter_map(|row| Some((row, *self.stations.get(&row.line)?)))
    }

    /// Real protocols do have more ballots than voters, which the ledger flags and weighs. Only a gross surplus waits.
    fn find_impossibility(&self, row: &GridRow, station: u32) -> Option<Accident> {
        let ballots = self.ballots.add_up(self.grid, row);
        let ceiling = self.definition.ceiling(station);
        if ceiling > 0 && ballots > ceiling {
            return Some(Accident::AboveCeiling { ballots, ceiling });
        }
        let electorate = self.sums.read_electorate(self.grid, row);
        let admits_others = electorate == 0 || ceiling > self.definition.electorate(station);
        let sums = self.sums.compare(self.grid, row).into_iter().filter(|sum| sum.ballots > 0 && sum.is_impossible());
        let mut wrong = sums.filter(|sum| sum.stated.abs_diff(sum.ballots) > (sum.stated / 5).max(10));
        let sum = wrong.find(|sum| !(admits_others && sum.stated == electorate))?;
        let heading = self.grid.label(*sum.columns.first()?);
        Some(Accident::ImpossibleRow { ballots: sum.ballots, stated: sum.stated, heading })
    }

    fn doubt_copies(&self) -> Vec<Doubt> {
        let mut holders: BTreeMap<Vec<u64>, Vec<Holder<'_>>> = BTreeMap::new();
        for (index, (row, station)) in self.list_rows().enumerate() {
            let counts = self.ballots.read_counts(self.grid, row, self.definition.shown_constituency(station));
            if let Ok(Some(counts)) = counts {
                holders.entry(counts).or_default().push(Holder { station, row: Some((index, row)) });
            }
        }
        for (station, counts) in &self.published {
            holders.entry(counts.to_vec()).or_default().push(Holder { station: *station, row: None });
        }
        let mut doubts = Vec::new();
        for (counts, group) in holders.iter().filter(|(_, group)| group.len() > 1 && !self.is_invented(group)) {
            for (index, holder) in group.iter().enumerate() {
                let neighbours = [index.wrapping_sub(1), index + 1].into_iter().filter_map(|other| group.get(other));
                let mut others = neighbours.filter(|other| other.station != holder.station);
                let copied = others.find(|other| self.is_copy(counts, holder, other));
                doubts.extend(holder.row.zip(copied).map(|((_, row), other)| {
                    let [station, other] = [holder, other].map(|one| self.definition.station_code(one.station));
                    Accident::CopiedRow { station, other }.hold_row(row.line)
                }));
            }
        }
        doubts
    }

    fn is_invented(&self, group: &[Holder<'_>]) -> bool {
        let electorate = |holder: &Holder<'_>| self.definition.electorate(holder.station);
        self.is_rehearsal
            && group.len() > 2
            && group.windows(2).all(|pair| electorate(&pair[0]) == electorate(&pair[1]))
    }

    /// Returns whether chance cannot explain that two stations have the same `counts`.
    ///
    /// Even among identical voters, a count of about `n` is equal at two stations only once in √(4πn) times. Real
    /// stations differ far more. A large table has many pairs of stations, but few pairs of adjacent rows.
    fn is_copy(&self, counts: &[u64], one: &Holder<'_>, other: &Holder<'_>) -> bool {
        if counts.iter().copied().fold(0, u64::saturating_add) < COPIED_BALLOTS_MIN {
            return false;
        }
        let defined = [one, other].map(|holder| self.definition.electorate(holder.station));
        let stated = [one, other].map(|holder| match holder.row {
            Some((_, row)) => self.sums.read_electorate(self.grid, row),
            None => self.electorates.get(&holder.station).copied().unwrap_or(0),
        });
        let shared = Some(stated[0]).filter(|electorate| *electorate > 0 && *electorate == stated[1]);
        // Two stations of nearly the same size both pass the rule about electorates, although one row has the other's.
        if shared.is_some_and(|electorate| defined.contains(&electorate) && defined[0] != defined[1]) {
            return true;
        }
        let spreads = counts.iter().copied().chain(shared).map(|count| (12 * u128::from(count)).isqrt().max(1));
        let stations = (self.stations.len() + self.published.len()) as u128;
        let are_adjacent = one.row.zip(other.row).is_some_and(|((first, _), (second, _))| first.abs_diff(second) == 1);
        let pairs = if are_adjacent { stations } else { stations * stations / 2 };
        spreads.fold(1, u128::saturating_mul) >= COPY_ODDS_MIN * pairs
    }

    /// Returns whether a row's electorate is far from its station's, if both are known. Lists change a little until
    /// election day, so only a difference of over ten voters and a tenth counts.
    fn has_other_electorate(&self, row: &GridRow, station: u32) -> Option<bool> {
        let stated = self.sums.read_electorate(self.grid, row);
        let defined = self.definition.electorate(station);
        let mut known = std::iter::once(defined).chain(self.electorates.get(&station).copied());
        (stated > 0 && defined > 0).then(|| known.all(|known| stated.abs_diff(known) > (known / 10).max(10)))
    }

    /// Applies the same rule to the whole file. If most rows have another electorate, the rest only fit by chance, and
    /// would be filed for good.
    fn find_other_electorates(&self) -> Option<Accident> {
        let compared: Vec<bool> =
            self.list_rows().filter_map(|(row, station)| self.has_other_electorate(row, station)).collect();
        let count = compared.iter().filter(|differs| **differs).count();
        (count > 1 && count * 2 > compared.len()).then_some(Accident::OtherElectorates { count, all: compared.len() })
    }

    /// Doubts each row that has another electorate, and names the nearest station that has that one.
    fn doubt_electorates(&self) -> Vec<Doubt> {
        let definition = self.definition;
        if self.find_other_electorates().is_some() {
            return Vec::new();
        }
        let owners = LazyCell::new(|| {
            let mut owners: BTreeMap<u64, Vec<u32>> = BTreeMap::new();
            definition
                .stations()
                .keys()
                .for_each(|one| owners.entry(definition.electorate(*one)).or_default().push(*one));
            owners
        });
        let doubt = |(row, number): (&GridRow, u32)| {
            let stated = self.sums.read_electorate(self.grid, row);
            let station = definition.station_code(number);
            let defined = definition.electorate(number);
            let accident = match owners.get(&stated).into_iter().flatten().min_by_key(|other| other.abs_diff(number)) {
                Some(other) => {
                    Accident::ShiftedRow { station, defined, stated, other: definition.station_code(*other) }
                }
                None => Accident::OtherElectorate { station, defined, stated },
            };
            accident.hold_row(row.line)
        };
        let rows = self.list_rows().filter(|(row, station)| self.has_other_electorate(row, *station) == Some(true));
        rows.map(doubt).collect()
    }

    /// Looks for a date that precedes the election, or follows it by over a year. A later date may be that of the count
    /// or of the export.
    fn find_other_date(&self) -> Option<Accident> {
        let stations = self.definition.stations().values();
        let noon_s = stations.map(|one| one.opens_ms.midpoint(one.closes_ms) / 1000).min()?;
        let to_date = |seconds: u64| Some(OffsetDateTime::from_unix_timestamp(seconds.try_into().ok()?).ok()?.date());
        let day = to_date(noon_s)?.to_string();
        let plausible = to_date(noon_s.saturating_sub(DAY_S))?..=to_date(noon_s + 366 * DAY_S)?;
        let other = self.grid.list_dates().find(|one| !one.readings.iter().any(|date| plausible.contains(date)))?;
        let date = other.readings.first()?.to_string();
        Some(match other.column {
            Some(column) => Accident::OtherDate { heading: self.grid.label(column), date, day },
            None => Accident::OtherDateInRow { row: other.row, date, day },
        })
    }
}

impl Doubt {
    /// Returns whether the whole file is in doubt.
    pub const fn concerns_file(&self) -> bool {
        *self.lines.start() == 0
    }
}

impl Grid {
    /// Sets aside each row that names the candidates in another order than the heading, and doubts the rows below it.
    pub fn hold_reordered_rows(&mut self, definition: &Definition) {
        let columns = self.select(Role::is_votes);
        let names: Vec<Vec<&str>> = columns.iter().map(|column| self.list_names(*column, definition)).collect();
        let is_moved = |row: &GridRow, column: usize, own: &[&str]| {
            if row.is_blank(column) || self.figure(row, column).is_ok() {
                return false;
            }
            let text = row.text(column);
            let fits = |name: &&str| {
                is_named_by(name, &text, false) || is_named_by(name, &text, true) || is_named_by(&text, name, true)
            };
            !own.iter().any(fits) && names.iter().flatten().any(fits)
        };
        let is_reordered = |row: &&GridRow| {
            columns.iter().zip(&names).filter(|(column, own)| is_moved(row, **column, own)).count() > 1
        };
        let mut lines: BTreeSet<u64> =
            self.rows.iter().chain(&self.set_aside).filter(is_reordered).map(|row| row.line).collect();
        self.set_aside.extend(self.rows.extract_if(.., |row| lines.contains(&row.line)));
        // The reader has already found the whole headings that are in another order.
        for known in self.doubts.iter().filter(|doubt| matches!(doubt.problem, Problem::OtherHeading { .. })) {
            lines.remove(&known.row);
        }
        let doubt = |heading| Doubt {
            lines: heading..=u64::MAX,
            ..Doubt::from_row(heading, Problem::OtherHeading { heading })
        };
        self.doubts.extend(lines.into_iter().map(doubt));
    }

    /// Lists the heading of a column of votes, and the names of the candidate whose votes it holds.
    fn list_names<'a>(&'a self, column: usize, definition: &'a Definition) -> Vec<&'a str> {
        let mut names = vec![self.headings[column].as_str()];
        match (&self.roles[column], definition.constituencies()) {
            (Some(Role::Candidate(name)), _) => names.push(name),
            (Some(Role::Number(number)), [only]) => {
                let own =
                    only.candidates.iter().filter(|one| definition.ballot_number(only.number, one.position) == *number);
                names.extend(own.flat_map(|one| [one.name_ky.as_str(), one.name_ru.as_str()]));
            }
            _ => {}
        }
        names
    }
}
