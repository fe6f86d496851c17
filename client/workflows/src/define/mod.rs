//! Writes the files of a ledger of protocols from a table of stations, with or without their results.
//!
//! The votes only show who stands where. No ceiling or other setting is derived from them. A column that is empty
//! throughout a constituency is not on its ballot, and ballot numbers that no table states follow the columns' order.
//!
//! | module | purpose |
//! |---|---|
//! | `candidates` | the optional table of candidates |
//! | `places` | stations, territories and constituencies |
//! | `ballots` | each constituency's candidates |
//! | `counting` | seats and counting rules |
//! | `law` | the legal choices |
//! | `questions`, `preview` | stop at a guess that could change the outcome, and show the outcome |
//! | `write` | the files |

mod ballots;
mod candidates;
mod counting;
mod law;
mod places;
mod preview;
mod questions;
mod write;

pub(crate) use places::index_constituencies;
pub use preview::ContestPreview;

use crate::table::{Grid, MAPPING_FILE, Role, RowSums, TableInput, TableReading};
use crate::{Notice, WorkflowError};
use candidates::CandidateList;
use law::ShippedLaw;
use places::Places;
use std::collections::BTreeMap;
use tamga_author::election::import::RowFault;
use tamga_author::election::{DefinitionSource, ElectionPlan, parse_utc_offset};

/// The name of an election's main file.
pub const MAIN_FILE: &str = "election.toml";
/// The fewest ballots whose counts are published, unless the law publishes every station.
const BALLOTS_MIN: u64 = 10;

/// The facts about an election that no table states.
#[derive(Debug, Clone, Default)]
pub struct ElectionSettings {
    pub title: String,
    /// The day of voting, as `2027-01-24`.
    pub day: String,
    /// The opening and closing time, in minutes after midnight. The default is 08:00 to 20:00.
    pub hours: Option<(usize, usize)>,
    /// The zone, as `+06:00`.
    pub utc_offset: String,
    /// The name of the counting rule.
    pub rule: String,
    pub parameters: Vec<(String, String)>,
    /// The seats of each named constituency. The empty name stands for all others.
    pub seats: Vec<(String, u32)>,
    /// The seats of each constituency if neither `seats` nor a table states any.
    pub default_seats: Option<u32>,
    pub same_sex_max: u32,
    /// The most ballots that a station can have, unless its electorate is larger.
    pub ceiling: Option<u32>,
    /// The most remote ballots that a constituency can have.
    pub remote_ceiling: Option<u32>,
    pub publishes_small_stations: bool,
    /// The spare stations of each constituency. By default, only a table without results gets any.
    pub spares: Option<u16>,
    /// The code of the built-in election whose law applies.
    pub law: Option<String>,
    /// The title and address of each other ballot on the same day.
    pub links: Vec<(String, String)>,
    /// `None` for a rehearsal.
    pub real: Option<RealElection>,
}

/// The ledger's name and the act that calls a real election.
#[derive(Debug, Clone)]
pub struct RealElection {
    pub origin: String,
    pub decree_number: String,
    pub decree_date: String,
    /// The extension of the act's file, and its contents.
    pub decree: (String, Vec<u8>),
}

/// An election's files, by name.
#[derive(Debug, Default)]
pub struct ElectionFiles(pub BTreeMap<String, Vec<u8>>);

impl DefinitionSource for ElectionFiles {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        self.0.get(name).cloned().ok_or_else(|| name.to_owned())
    }
}

/// An election whose files the ledger's own rules have accepted.
#[derive(Debug)]
#[must_use]
pub struct DefinedElection {
    pub files: ElectionFiles,
    pub plan: ElectionPlan,
    pub reading: TableReading,
    /// The heading and role of each column in the table of candidates.
    pub candidate_columns: Vec<(String, Role)>,
    /// The headings of the columns that only the table's sums show to be votes.
    pub guessed: Vec<String>,
    pub contests: Vec<ContestPreview>,
    /// The defaults of the counting rule on which those outcomes rest.
    pub assumptions: Vec<Notice>,
}

/// Defines an election. It fails if a station cannot be read, or a guess could change the outcome.
pub fn define_election(
    table: &TableInput,
    candidates: Option<&TableInput>,
    settings: &ElectionSettings,
) -> Result<DefinedElection, WorkflowError> {
    if parse_utc_offset(&settings.utc_offset).is_none() {
        return Err(WorkflowError::from_other(RowFault::Offset { text: settings.utc_offset.clone() }));
    }
    let mut law = settings.law.as_ref().map(|code| ShippedLaw::read(code, settings)).transpose()?;
    let same_sex_max = law.as_ref().map_or(settings.same_sex_max, |law| law.same_sex_max);
    let settings = &ElectionSettings { same_sex_max, ..settings.clone() };
    let listed = candidates.map(CandidateList::read).transpose();
    let mut listed = listed.map_err(|error| WorkflowError::Candidates(error.into_message()))?.unwrap_or_default();
    let mut grid = Grid::read_stations_or_totals(table)?;
    listed.find_columns(&mut grid);
    let guessed = recognise_columns(&mut grid, table, settings)?;
    let mut places = Places::read(&mut grid, settings)?;
    questions::confirm_undivided(&grid, &places)?;
    let ballots = ballots::list_ballots(&mut grid, &places, &listed)?;
    questions::confirm_constituencies(&grid, &ballots, settings)?;
    let counting = counting::choose_rules(&mut grid, &places, &ballots, settings)?;
    let counts = preview::add_up_contests(&mut grid, &places, &ballots);
    if settings.ceiling.is_none() && settings.rule != "totals-only" {
        let count_winners = |seats: &u32| if settings.rule == "closed-lists" { 1 } else { *seats as usize };
        let leads =
            counts.iter().zip(&counting.seats).map(|(one, seats)| preview::find_lead(one, count_winners(seats)));
        questions::confirm_ceilings(&grid, &places, &leads.collect::<Vec<_>>())?;
    }
    let has_results = grid.add_up(&grid.select(Role::is_ballots)) > 0;
    if !has_results {
        grid.keep_empty_lines();
    }
    // No list could pass a threshold in the spares' region.
    let counts_regions = settings.parameters.iter().any(|(name, _)| name.contains("region"));
    if counts_regions && settings.spares.is_some_and(|count| count > 0) {
        return Err(WorkflowError::SparesWithoutRegion);
    }
    places.reserve_spares(settings.spares.or((has_results || counts_regions).then_some(0)));
    match &mut law {
        Some(law) => law.adapt(&mut grid, &ballots, settings),
        None => grid.notices.extend(settings.real.is_some().then_some(Notice::AssumedLaw)),
    }
    note_small_stations(&mut grid, settings);
    let reading = grid.to_reading();
    let law = law.as_ref();
    let has_against_all = listed.has_against_all
        || !grid.columns(&Role::AgainstAll).is_empty()
        || law.is_some_and(ShippedLaw::has_against_all);
    let outline = write::ElectionOutline {
        settings,
        places: &places,
        ballots: &ballots,
        counting: &counting,
        law,
        has_against_all,
    };
    let mut files = outline.write_files(&mut grid);
    files.0.insert(MAPPING_FILE.to_owned(), grid.to_mapping(&table.mapping).to_toml().into_bytes());
    drop(grid);
    // The files have not been written, so their line numbers would mean nothing to the user.
    let plan = ElectionPlan::read(&files, MAIN_FILE)
        .map_err(|problems| WorkflowError::from_other(problems.list.first().map_or("", |first| &first.what)))?;
    let contests = plan.definition().constituencies().iter().zip(counts);
    let contests = contests.map(|(one, counts)| ContestPreview::new(plan.definition(), one, counts)).collect();
    let assumptions = counting::list_assumptions(settings);
    Ok(DefinedElection { files, plan, reading, candidate_columns: listed.columns, guessed, contests, assumptions })
}

/// Gives every column a role, and removes the totals. Returns the headings that only the sums show to be votes.
fn recognise_columns(
    grid: &mut Grid,
    table: &TableInput,
    settings: &ElectionSettings,
) -> Result<Vec<String>, WorkflowError> {
    grid.recognise_headings()?;
    grid.recognise_blank_ballots();
    grid.require(&Role::Station)?;
    questions::confirm_one_row_each(grid)?;
    // Unrecognised invalid ballots would complete the sums, and so pass for a candidate.
    let has_votes = !grid.select(Role::is_votes).is_empty() || grid.unknown_columns().len() > 1;
    if has_votes {
        grid.require_invalid(&table.mapping)?;
    }
    let sizes = grid.select(|role| matches!(role, Role::Electorate | Role::Ceiling));
    if settings.ceiling.is_none() && grid.add_up(&sizes) == 0 {
        return Err(WorkflowError::MissingElectorate);
    }
    let mut guessed = grid.unknown_columns();
    grid.recognise_votes()?;
    guessed.retain(|column| grid.has_role(*column, Role::is_votes));
    grid.remove_totals(|_| true);
    grid.confirm_candidates(&guessed)?;
    let sums = RowSums::new(grid);
    grid.review_doubts(&sums, table);
    grid.note_contradictions(&sums);
    if settings.rule == "referendum" {
        places::merge_constituencies(grid);
    }
    Ok(guessed.into_iter().map(|column| grid.label(column)).collect())
}

fn note_small_stations(grid: &mut Grid, settings: &ElectionSettings) {
    let ballots = grid.select(Role::is_ballots);
    let count = grid.rows.iter().filter(|row| (1..BALLOTS_MIN).contains(&grid.sum(row, &ballots))).count();
    if count > 0 && !settings.publishes_small_stations {
        grid.notices.push(Notice::SmallStations { minimum: BALLOTS_MIN, count });
    }
}
