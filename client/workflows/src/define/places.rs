//! Numbers a table's stations, territories and constituencies.

use super::ElectionSettings;
use super::facts::parse_minutes;
use crate::table::{Grid, GridRow, PLACE_KEYS, Role, index_constituencies, normalise_constituency};
use crate::{Notice, Problem, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::election::STATIONS_MAX;
use tamga_import::election::{RowFault, normalise_offset};
use tamga_ledger::definition::{Definition, TERRITORIES_MAX};
use tamga_ledger::kinds::Title;
use tamga_message::ToMessage as _;

/// One territory is kept for the spares.
const LISTED_TERRITORIES_MAX: usize = TERRITORIES_MAX - 1;

#[derive(Default)]
pub(super) struct ListedStation {
    pub(super) district: String,
    pub(super) code: String,
    pub(super) title: String,
    /// The index of the station's constituency.
    pub(super) constituency: usize,
    /// The number of the station's territory, or 0 if the election has none.
    pub(super) territory: usize,
    pub(super) electorate: u64,
    /// The station's own ceiling, or 0 if it has the usual one.
    pub(super) ceiling: u64,
    pub(super) clock: StationClock,
}

/// A station's own zone and hours. Whatever is `None` is the election's.
#[derive(Default)]
pub(super) struct StationClock {
    pub(super) utc_offset: Option<String>,
    /// The opening time, in minutes after midnight.
    pub(super) opens: Option<usize>,
    pub(super) closes: Option<usize>,
}

impl StationClock {
    fn read(row: &GridRow, columns: &[Option<usize>; 3]) -> Result<Self, RowFault> {
        let [zone, opens, closes] =
            columns.map(|column| column.map(|one| row.text(one)).filter(|text| !text.is_empty()));
        let read_time = |text: String| parse_minutes(&text).ok_or(RowFault::Time { text });
        Ok(Self {
            utc_offset: zone.map(|text| normalise_offset(&text).ok_or(RowFault::Offset { text })).transpose()?,
            opens: opens.map(read_time).transpose()?,
            closes: closes.map(read_time).transpose()?,
        })
    }
}

pub(super) struct Places {
    /// One station for each of the table's rows, and then the spares.
    pub(super) stations: Vec<ListedStation>,
    pub(super) constituencies: Vec<Title>,
    /// Each territory's name, with the number of its region or 0.
    pub(super) territories: Vec<(String, usize)>,
    /// Whether the table states a ceiling for every station.
    pub(super) has_own_ceilings: bool,
}

pub(super) fn repeat_title(text: &str) -> Title {
    Title { ky: text.to_owned(), ru: text.to_owned(), en: text.to_owned() }
}

/// Turns the constituencies into territories, for a vote that is decided nationwide.
pub(super) fn merge_constituencies(grid: &mut Grid) {
    let role = if grid.columns(&Role::Region).is_empty() { Role::Region } else { Role::District };
    grid.assign(&grid.columns(&Role::Constituency), &role);
    grid.assign(&grid.columns(&Role::ConstituencyName), &Role::Ignored);
}

impl Places {
    pub(super) fn read(grid: &mut Grid, settings: &ElectionSettings) -> Result<Self, WorkflowError> {
        let codes = grid.list_texts(&[Role::Station]);
        let keys = PLACE_KEYS.iter().map(|key| grid.list_texts(key));
        let count_repeats =
            |districts: &Vec<String>| codes.len() - districts.iter().zip(&codes).collect::<BTreeSet<_>>().len();
        let districts = keys.min_by_key(count_repeats).unwrap_or_default();
        let clocks = ["time-zone", "opens", "closes"].map(|name| grid.columns(&Role::from_field(name)).pop());
        check_rows(grid, &districts, &codes, &clocks)?;
        let (constituencies, homes) = number_constituencies(grid, &settings.title);
        let (territories, areas) = number_territories(grid);
        let names = grid.list_texts(&[Role::StationName]);
        let electorate = grid.columns(&Role::Electorate);
        let ceiling = grid.columns(&Role::Ceiling);
        let read_station = |(index, row): (usize, &GridRow)| {
            let electorate = grid.sum(row, &electorate);
            let exceeds_usual = settings.ceiling.is_some_and(|usual| electorate > u64::from(usual));
            let stated = grid.sum(row, &ceiling);
            let area = areas[index].checked_sub(1).map_or(&districts[index], |area| &territories[area].0);
            let title = match &names[index] {
                name if name.is_empty() => format!("{area} {}", codes[index]).trim().to_owned(),
                name => name.clone(),
            };
            ListedStation {
                district: districts[index].clone(),
                code: codes[index].clone(),
                title,
                constituency: homes[index],
                territory: areas[index],
                electorate,
                ceiling: if stated == 0 && exceeds_usual { electorate } else { stated },
                clock: StationClock::read(row, &clocks).unwrap_or_default(),
            }
        };
        let stations = grid.rows.iter().enumerate().map(read_station).collect();
        let has_own_ceilings = grid.rows.iter().all(|row| grid.sum(row, &ceiling) > 0);
        Ok(Self { stations, constituencies, territories, has_own_ceilings })
    }

    /// Adds `count` spares to each constituency, or by default one for every ten of its stations. Nobody knows yet
    /// where they will be, so they form a region of their own.
    pub(super) fn reserve_spares(&mut self, count: Option<u16>) {
        let listed = self.stations.len();
        let room = STATIONS_MAX.saturating_sub(listed) / self.constituencies.len();
        let territory = if self.territories.is_empty() { 0 } else { self.territories.len() + 1 };
        let mut sizes = vec![0_usize; self.constituencies.len()];
        self.stations.iter().for_each(|station| sizes[station.constituency] += 1);
        for (constituency, size) in sizes.into_iter().enumerate() {
            // One more than the definition has room for is enough to have it refused.
            for _ in 0..count.map_or_else(|| size.div_ceil(10).min(room), |count| usize::from(count).min(room + 1)) {
                let code = format!("{}{}", Definition::SPARE_PREFIX, self.stations.len() - listed + 1);
                let title = code.clone();
                self.stations.push(ListedStation { code, title, constituency, territory, ..ListedStation::default() });
            }
        }
    }

    /// Returns a function that finds the index of a constituency that another table or an option names.
    pub(super) fn index_constituencies(&self) -> impl Fn(&str) -> Result<usize, WorkflowError> + use<> {
        let find = index_constituencies(&self.constituencies.iter().collect::<Vec<_>>());
        move |name| find(name).ok_or_else(|| WorkflowError::UnknownConstituency { name: name.to_owned() })
    }
}

/// Fails unless every row is a different station with a readable size and clock.
fn check_rows(
    grid: &Grid,
    districts: &[String],
    codes: &[String],
    clocks: &[Option<usize>; 3],
) -> Result<(), WorkflowError> {
    let required = [Role::Station, Role::Constituency].map(|role| grid.columns(&role));
    let sizes = grid.select(|role| matches!(role, Role::Electorate | Role::Ceiling | Role::Seats));
    let mut problems = grid.problems.clone();
    let mut first_rows = BTreeMap::new();
    for (row, place) in grid.rows.iter().zip(districts.iter().zip(codes)) {
        let other = *first_rows.entry(place).or_insert(row.line);
        // A place that several columns name needs only one of them.
        let is_unnamed = |columns: &&Vec<usize>| columns.iter().all(|column| row.text(*column).is_empty());
        let problem = match required.iter().filter(is_unnamed).find_map(|columns| columns.first()) {
            Some(column) => Some(Problem::EmptyPlace { heading: grid.label(*column) }),
            None if other != row.line => Some(Problem::RepeatedCode { name: place.1.clone(), other }),
            None => grid.read_sum(row, &sizes, true).err(),
        };
        let problem = problem.or_else(|| Some(Problem::Other(StationClock::read(row, clocks).err()?.to_message())));
        problems.extend(problem.map(|problem| problem.in_row(row.line)));
    }
    let count = problems.len();
    let first = problems.into_iter().min_by_key(|problem| problem.row);
    first.map_or(Ok(()), |first| Err(WorkflowError::Rows { first: Box::new(first), count }))
}

/// Returns the constituencies' titles in the order of their codes, and the index of each row's constituency.
fn number_constituencies(grid: &Grid, election: &str) -> (Vec<Title>, Vec<usize>) {
    let codes = grid.list_texts(&[Role::Constituency]);
    let names = grid.list_texts(&[Role::ConstituencyName]);
    let keys = codes.iter().map(|code| normalise_constituency(code));
    let keys: Vec<(Option<u64>, String)> = keys.map(|key| (key.parse().ok(), key)).collect();
    let first_rows: BTreeMap<_, usize> = keys.iter().enumerate().rev().map(|(row, key)| (key, row)).collect();
    let title = |row: &usize| match (&*codes[*row], &*names[*row], keys[*row].0) {
        ("", ..) => repeat_title(election),
        (code, "", Some(number)) if !code.contains(char::is_alphabetic) => Title {
            ky: format!("№ {number} шайлоо округу"),
            ru: format!("Избирательный округ № {number}"),
            en: format!("Constituency No {number}"),
        },
        (code, "", _) => repeat_title(code),
        (code, name, _) => repeat_title(&format!("{name} ({code})")),
    };
    let order: Vec<_> = first_rows.keys().copied().collect();
    (
        first_rows.values().map(title).collect(),
        keys.iter().map(|key| order.partition_point(|other| *other < key)).collect(),
    )
}

/// Returns the territories, and the number of each row's. A level with too many territories is left out.
fn number_territories(grid: &mut Grid) -> (Vec<(String, usize)>, Vec<usize>) {
    let mut territories = Vec::new();
    let mut numbers = vec![0; grid.rows.len()];
    for (code, name) in [(Role::Region, Role::Region), (Role::District, Role::DistrictName)] {
        let columns = grid.columns(&code);
        let codes = grid.list_texts(&[code]);
        let count = numbers.iter().zip(&codes).collect::<BTreeSet<_>>().len();
        if codes.iter().all(String::is_empty) {
            continue;
        }
        if territories.len() + count > LISTED_TERRITORIES_MAX {
            grid.notices
                .push(Notice::TooManyTerritories { heading: grid.label(columns[0]), max: LISTED_TERRITORIES_MAX });
            continue;
        }
        let mut known = BTreeMap::new();
        for ((number, code), name) in numbers.iter_mut().zip(&codes).zip(grid.list_texts(&[name])) {
            let region = *number;
            *number = *known.entry((region, code)).or_insert_with(|| {
                let title = [name.as_str(), code].into_iter().find(|text| !text.is_empty()).unwrap_or("–");
                territories.push((title.to_owned(), region));
                territories.len()
            });
        }
    }
    (territories, numbers)
}
