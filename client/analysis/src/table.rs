//! Builds a dataset from tables of protocols that share one form and one mapping.

use crate::dataset::{
    Constituency, Dataset, ID_SEPARATOR, ObserverCopy, SecondCount, Source, Station, Status, number_key, untranslated,
};
use crate::error::AnalysisError;
use std::collections::HashMap;
use std::sync::Arc;
use tamga_author::election::form_lines::{find_invalid_line, list_quantities};
use tamga_import::protocols::{FaultKind, ProtocolRow, ProtocolTable};
use tamga_ledger::forms::Operand;
use tamga_ledger::kinds::{Form, Relation, Title};
use tamga_tables::read::vocabulary::recognise_heading;
use tamga_words::spelling::{same, same_heading};

/// The maximum number of constituencies in a table.
const CONSTITUENCIES_MAX: usize = 2_000;

/// The codes of the form lines from which turnout is computed. If a code is not specified, the line is identified by
/// its title instead.
#[derive(Debug, Clone, Copy, Default)]
pub struct TurnoutLines<'a> {
    /// The code of the form line that gives the number of voters on the station's roll. If `None`, the line is
    /// identified by its title. Failing that, the form's first line is used if it usually exceeds the ballots.
    pub voters: Option<&'a str>,
    /// The protocol line that gives the number of voters who came from other stations.
    pub visitors: Option<&'a str>,
}

/// Builds a [`Dataset`] from the official protocols, the machine protocols and the observer's copies.
#[derive(Debug)]
pub struct TableDataset {
    dataset: Dataset,
    layout: Layout,
    candidates: Arc<[Title]>,
    /// Maps each station to its index in the dataset. The key is a pair: the id that `prefixes` assigns to the
    /// station's territory names, and the normalised station number.
    stations: HashMap<(usize, String), usize>,
    /// Maps each normalised station id prefix (the names of the station's territories) to a unique number.
    prefixes: HashMap<String, usize>,
    /// Maps normalised `(region, constituency)` names to the constituency's index.
    constituencies: HashMap<(String, String), usize>,
    /// Maps normalised `(region, district)` names to the territory's index. For a region, the district name is empty.
    territories: HashMap<(String, String), usize>,
    unnamed_rows: u64,
    broken_protocols: u64,
    filled_rows: u64,
    /// Whether the first table has "against all", and whether it has the invalid ballots.
    has_piles: [bool; 2],
}

/// The position of each quantity, such as the number of voters, among a table row's figures.
#[derive(Debug)]
struct Layout {
    lines: usize,
    voters: Option<usize>,
    local: Option<usize>,
    visitors: Option<usize>,
    /// The lines that count ballots issued to voters.
    issued: Vec<usize>,
    /// The line that counts invalid ballots, if the mapping has no column for them under `[votes]`.
    invalid: Option<usize>,
    /// For each relation of the form, whether it would expose a mistyped vote.
    checks_votes: Vec<bool>,
}

/// The territories and constituency shared by a group of stations in a table.
struct Area {
    /// The id prefix shared by all stations in this area. It consists of the territory names, each followed by a
    /// separator.
    prefix: String,
    prefix_number: usize,
    constituency: usize,
    region: Option<usize>,
    district: Option<usize>,
}

/// One station's figures in a table, or the reason why there are none.
#[derive(Clone, Copy)]
enum StationRows<'a> {
    Blank,
    Malformed,
    /// The figures of a copy cannot be true.
    Impossible,
    Figures(&'a [u64]),
    Conflicting,
}

impl TableDataset {
    /// Starts an empty dataset for tables with the same columns as `like`. `title` appears at the top of the report.
    ///
    /// # Errors
    /// Fails if `lines` names a line that the table does not have.
    pub fn new(title: &str, form: &Form, like: &ProtocolTable, lines: TurnoutLines<'_>) -> Result<Self, AnalysisError> {
        let layout = Layout::new(form, like, lines)?;
        let includes_invalid = like.has_invalid || layout.invalid.is_some();
        let source = Source::Table {
            voters_line: layout.voters.map(|line| form.lines[line].title.clone()),
            excludes_visitors: layout.visitors.is_some(),
            includes_invalid,
            broken_protocols: 0,
            unnamed_rows: 0,
            filled_rows: 0,
        };
        Ok(Self {
            dataset: Dataset {
                title: untranslated(title),
                source,
                constituencies: Vec::new(),
                territories: Vec::new(),
                stations: Vec::new(),
                desks: None,
                lacks_invalid_ballots: !includes_invalid,
            },
            has_piles: layout.find_piles(like),
            layout,
            candidates: like.candidates.iter().map(|name| untranslated(name)).collect(),
            stations: HashMap::new(),
            prefixes: HashMap::new(),
            constituencies: HashMap::new(),
            territories: HashMap::new(),
            unnamed_rows: 0,
            broken_protocols: 0,
            filled_rows: 0,
        })
    }

    /// Adds the stations that a table lists. Their figures are ignored, and may be blank.
    ///
    /// # Errors
    /// Fails if the table has too many constituencies.
    pub fn add_stations(&mut self, table: &ProtocolTable) -> Result<(), AnalysisError> {
        self.read_stations(table, false).map(drop)
    }

    /// Adds the official hand protocols. Call this before adding machine protocols or copies.
    ///
    /// # Errors
    /// Fails if the table has no votes, has too many constituencies, or lists different candidates from the first
    /// table.
    pub fn add_official(&mut self, table: &ProtocolTable) -> Result<(), AnalysisError> {
        self.broken_protocols += table.report.broken_hard;
        self.add_figures(table, false, |station, rows, layout| match rows {
            StationRows::Blank => {}
            StationRows::Malformed | StationRows::Impossible | StationRows::Conflicting => {
                station.status = Status::Unreadable;
            }
            StationRows::Figures(figures) => {
                station.status = Status::Counted;
                station.counts = layout.counts(figures);
                station.voters = layout.voters.map(|line| figures[line]);
                let line = |line: Option<usize>| line.map_or(0, |line| figures[line]);
                station.voted = Some(station.ballots().saturating_sub(line(layout.visitors)).max(line(layout.local)));
                station.issued = layout
                    .count_issued(figures, station.ballots())
                    .map(|issued| issued.saturating_sub(line(layout.visitors)));
            }
        })
    }

    /// Adds the machine protocols.
    ///
    /// # Errors
    /// Same as [`add_official`](Self::add_official).
    pub fn add_machine(&mut self, table: &ProtocolTable) -> Result<(), AnalysisError> {
        let unknown = self.list_unknown_positions(table);
        self.add_figures(table, false, |station, rows, layout| {
            if let (StationRows::Figures(figures), Status::Counted) = (rows, station.status) {
                station.machine = Some(SecondCount {
                    counts: layout.counts(figures),
                    official: station.counts.clone(),
                    unknown: unknown.clone(),
                });
            }
        })
    }

    /// Adds the figures from a table of an observer's copies of protocols. Copies that cannot be true are left out.
    ///
    /// # Errors
    /// Same as [`add_official`](Self::add_official).
    pub fn add_copies(&mut self, table: &ProtocolTable) -> Result<(), AnalysisError> {
        let unknown = self.list_unknown_positions(table);
        self.add_figures(table, true, |station, rows, layout| {
            station.copy = match rows {
                StationRows::Blank => None,
                StationRows::Impossible => Some(ObserverCopy::Impossible),
                StationRows::Malformed | StationRows::Conflicting => Some(ObserverCopy::Unusable),
                StationRows::Figures(figures) => {
                    let official = station.counts.clone();
                    Some(ObserverCopy::Usable(SecondCount {
                        counts: layout.counts(figures),
                        official,
                        unknown: unknown.clone(),
                    }))
                }
            };
        })
    }

    /// Returns the dataset.
    #[must_use]
    pub fn build(mut self) -> Dataset {
        if let Source::Table { broken_protocols, unnamed_rows, filled_rows, .. } = &mut self.dataset.source {
            *broken_protocols = self.broken_protocols;
            *unnamed_rows = self.unnamed_rows;
            *filled_rows = self.filled_rows;
        }
        self.dataset
    }

    /// Returns the ballot positions for which either this table or the first one has a column, but not both.
    fn list_unknown_positions(&self, table: &ProtocolTable) -> Vec<usize> {
        let has_piles = self.layout.find_piles(table);
        (0..2)
            .filter(|pile| has_piles[*pile] != self.has_piles[*pile])
            .map(|pile| self.candidates.len() + pile)
            .collect()
    }

    fn add_figures(
        &mut self,
        table: &ProtocolTable,
        has_copies: bool,
        add: impl Fn(&mut Station, StationRows<'_>, &Layout),
    ) -> Result<(), AnalysisError> {
        if table.candidates.is_empty() {
            return Err(AnalysisError::NoCandidates);
        }
        // A mapping may select a range of columns, whose order could differ between the tables.
        let known = self.candidates.iter().map(|name| same_heading(&name.en));
        if !known.eq(table.candidates.iter().map(|name| same_heading(name)))
            || table.has_line.len() != self.layout.lines
        {
            return Err(AnalysisError::OtherCandidates);
        }
        if table.rows.iter().all(|row| row.figures.is_err()) {
            return Err(AnalysisError::NoFigures);
        }
        let merged = self.read_stations(table, has_copies)?;
        for (station, rows) in self.dataset.stations.iter_mut().zip(merged) {
            add(station, rows, &self.layout);
        }
        Ok(())
    }

    /// Adds the table's stations to the dataset, unless they are already in it. Returns one element for each station in
    /// the dataset, holding the figures that the table gives for that station, if any.
    fn read_stations<'t>(
        &mut self,
        table: &'t ProtocolTable,
        has_copies: bool,
    ) -> Result<Vec<StationRows<'t>>, AnalysisError> {
        self.filled_rows += table.filled_rows;
        let are_votes_checked = self.layout.are_votes_checked(table);
        let areas = table.areas.iter().map(|names| self.add_area(names, table.is_identifying));
        let areas = areas.collect::<Result<Vec<_>, _>>()?;
        let mut merged = vec![StationRows::Blank; self.dataset.stations.len()];
        self.stations.reserve(table.rows.len().saturating_sub(merged.len()));
        for row in &table.rows {
            if row.station.is_empty() {
                self.unnamed_rows += 1;
                continue;
            }
            let area = &areas[row.area];
            let number = row.station.replace(ID_SEPARATOR, "/");
            let index = *self.stations.entry((area.prefix_number, number_key(&number))).or_insert(merged.len());
            if index == merged.len() {
                merged.push(StationRows::Blank);
                self.dataset.stations.push(Station {
                    id: area.prefix.clone() + &number,
                    constituency: Some(area.constituency),
                    region: area.region,
                    district: area.district,
                    ..Station::default()
                });
            }
            let is_impossible = has_copies
                && (row.breaks_hard_relation
                    || (!are_votes_checked && self.layout.exceeds_roll(row, &self.dataset.stations[index])));
            merged[index] = merged[index].merge(row, is_impossible);
        }
        Ok(merged)
    }

    fn add_area(&mut self, names: &[String; 3], is_identifying: [bool; 3]) -> Result<Area, AnalysisError> {
        let [region, constituency, district] = names;
        let identifying = names.iter().zip(is_identifying).filter(|(name, is_used)| *is_used && !name.is_empty());
        let prefix: String = identifying.flat_map(|(name, _)| [name, ID_SEPARATOR]).collect();
        let unused_number = self.prefixes.len();
        Ok(Area {
            prefix_number: *self.prefixes.entry(same(&prefix)).or_insert(unused_number),
            prefix,
            constituency: self.add_constituency(region, constituency)?,
            region: self.add_territory((same(region), String::new()), region),
            district: self.add_territory((same(region), same(district)), district),
        })
    }

    /// Returns a constituency's index, adding it if it is new. Constituencies are identified by region and name,
    /// because their numbering may restart in each region.
    fn add_constituency(&mut self, region: &str, name: &str) -> Result<usize, AnalysisError> {
        let region = if name.is_empty() { "" } else { region };
        let constituencies = &mut self.dataset.constituencies;
        let index = *self.constituencies.entry((same(region), same(name))).or_insert(constituencies.len());
        if index == CONSTITUENCIES_MAX {
            return Err(AnalysisError::TooManyConstituencies { max: CONSTITUENCIES_MAX });
        }
        if index == constituencies.len() {
            let title = if region.is_empty() { name.to_owned() } else { format!("{region}, {name}") };
            let title = (!name.is_empty()).then(|| untranslated(&title));
            constituencies.push(Constituency {
                title,
                candidates: Arc::clone(&self.candidates),
                ballot_numbers: Vec::new(),
                charted: None,
            });
        }
        Ok(index)
    }

    fn add_territory(&mut self, key: (String, String), name: &str) -> Option<usize> {
        if name.is_empty() {
            return None;
        }
        let territories = &mut self.dataset.territories;
        Some(*self.territories.entry(key).or_insert_with(|| {
            territories.push(untranslated(name));
            territories.len() - 1
        }))
    }
}

impl<'a> StationRows<'a> {
    /// Merges another table row for the same station into the figures read so far.
    fn merge(self, row: &'a ProtocolRow, is_impossible: bool) -> Self {
        match (self, &row.figures) {
            (Self::Blank | Self::Malformed, Ok(_)) if is_impossible => Self::Impossible,
            (_, Ok(_)) if is_impossible => self,
            (Self::Blank | Self::Malformed | Self::Impossible, Ok(figures)) => Self::Figures(figures),
            (Self::Figures(earlier), Ok(figures)) if earlier != figures.as_slice() => Self::Conflicting,
            (Self::Blank, Err(fault)) if *fault != FaultKind::Blank => Self::Malformed,
            _ => self,
        }
    }
}

impl Layout {
    fn new(form: &Form, table: &ProtocolTable, lines: TurnoutLines<'_>) -> Result<Self, AnalysisError> {
        let is_mapped = |index: usize| table.has_line.get(index) == Some(&true);
        let mapped = || form.lines.iter().enumerate().filter(|(index, _)| is_mapped(*index));
        let by_title = |quantity: &str| {
            mapped().find(|(_, line)| list_quantities(line).any(|name| name == quantity)).map(|(at, _)| at)
        };
        let select = |code: Option<&str>, quantity| match code {
            None => Ok(by_title(quantity)),
            Some(code) => match mapped().find(|(_, line)| line.code == code) {
                Some((index, _)) => Ok(Some(index)),
                None => Err(AnalysisError::UnknownLine { code: code.to_owned() }),
            },
        };
        let first =
            mapped().next().map(|(index, _)| index).filter(|index| *index == 0 && starts_with_roll(form, table));
        let invalid = find_invalid_line(form, is_mapped);
        let is_issued = |Title { ru, en, .. }: &Title| {
            [ru, en].into_iter().any(|title| recognise_heading(title) == Some("other/issued"))
        };
        Ok(Self {
            issued: mapped().filter(|(_, line)| is_issued(&line.title)).map(|(index, _)| index).collect(),
            lines: form.lines.len(),
            voters: select(lines.voters, "listed")?.or(first),
            local: by_title("admitted-own"),
            visitors: select(lines.visitors, "admitted-other")?,
            invalid: invalid.filter(|_| !table.has_invalid),
            checks_votes: form.relations.iter().map(checks_votes).collect(),
        })
    }

    const fn find_piles(&self, table: &ProtocolTable) -> [bool; 2] {
        [table.has_against_all, table.has_invalid || self.invalid.is_some()]
    }

    /// Returns the ballots issued. A sum far from the `ballots` counted means that its lines count something else.
    fn count_issued(&self, figures: &[u64], ballots: u64) -> Option<u64> {
        let issued = self.issued.iter().map(|line| figures[*line]).sum();
        (ballots..=ballots + ballots / 4).contains(&issued).then_some(issued)
    }

    /// Returns whether the table has the columns for a relation that would expose a mistyped vote.
    fn are_votes_checked(&self, table: &ProtocolTable) -> bool {
        let mut relations = self.checks_votes.iter().zip(&table.report.relations);
        relations.any(|(checks_votes, relation)| *checks_votes && relation.not_tested.is_none())
    }

    /// Returns whether a row has more ballots than the station has voters and visitors, if its roll is known.
    fn exceeds_roll(&self, row: &ProtocolRow, station: &Station) -> bool {
        let Ok(figures) = &row.figures else { return false };
        let line = |line: Option<usize>| line.map_or(0, |line| figures[line]);
        let roll = line(self.voters).max(station.voters.unwrap_or(0));
        // The official protocol shows whether the station had visitors that the copy does not mention.
        let ballots_max = (roll + line(self.visitors)).max(station.ballots());
        roll > 0 && self.counts(figures).iter().sum::<u64>() > ballots_max
    }

    fn counts(&self, figures: &[u64]) -> Vec<u64> {
        let mut counts = figures[self.lines..].to_vec();
        if let (Some(line), Some(invalid)) = (self.invalid, counts.last_mut()) {
            *invalid = figures[line];
        }
        counts
    }
}

/// Returns whether the form's first line exceeds the votes in most rows. Otherwise it counts ballots, and taking it for
/// the roll would make every turnout 100 %.
fn starts_with_roll(form: &Form, table: &ProtocolTable) -> bool {
    let rows = || table.rows.iter().filter_map(|row| row.figures.as_ref().ok());
    // The margin covers invalid ballots, which a table may count on its first line without having a column for them.
    let exceeds_votes = |figures: &&Vec<u64>| {
        let votes: u64 = figures.iter().skip(form.lines.len()).sum();
        figures.first().is_some_and(|first| *first > votes + votes / 20)
    };
    rows().filter(exceeds_votes).count() * 2 > rows().count()
}

/// Returns whether a relation is hard, and covers the candidates' votes.
pub(crate) fn checks_votes(relation: &Relation) -> bool {
    let mut operands = relation.left.iter().chain(&relation.right).map(|term| Operand::parse(&term.line));
    relation.hard.is_true() && operands.any(|operand| matches!(operand, Some(Operand::Valid | Operand::Candidates)))
}
