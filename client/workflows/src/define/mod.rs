//! Writes the files of a ledger of protocols from a table of stations, with or without their results.
//!
//! The votes only show who stands where. No ceiling or other setting is derived from them. A column that is empty
//! throughout a constituency is not on its ballot, and ballot numbers that no table states follow the columns' order.
//!
//! A question does not end the work: it continues with a stand-in answer, so that one run finds every question. Files
//! that rest on a stand-in are never returned.
//!
//! | module | purpose |
//! |---|---|
//! | `open`, `interview` | the open questions, as a draft mapping or a dialogue |
//! | `facts`, `parameters` | what no table states, and when it must be asked for |
//! | `columns` | the role of each column |
//! | `candidates` | the optional table of candidates |
//! | `places` | stations, territories and constituencies |
//! | `ballots` | each constituency's candidates |
//! | `counting` | seats and counting rules |
//! | `law` | the legal choices |
//! | `questions`, `preview` | stop at a guess that could change the outcome, and show the outcome |
//! | `write` | the files |

mod answers;
mod ballots;
mod candidates;
mod columns;
mod counting;
mod facts;
mod interview;
mod law;
mod open;
mod parameters;
mod places;
mod preview;
mod questions;
mod write;

pub(crate) use crate::table::index_constituencies;
pub use interview::ask_open_questions;
pub use law::is_used_by_protocols;
pub use open::{OpenQuestion, OpenQuestions};
pub(crate) use parameters::allow_unknown_invalid;
pub use parameters::{ask_parameters, drop_absent_parameters};
pub use preview::ContestPreview;

use crate::table::{Grid, MAPPING_FILE, ReadingError, Role, TableInput, TableReading};
use crate::{Notice, WorkflowError};
use candidates::CandidateList;
use facts::{Choices, TableFacts};
use law::ShippedLaw;
use parameters::Parameter;
use places::Places;
use preview::TableCounts;
use std::collections::BTreeMap;
use tamga_author::election::STATIONS_MAX;
use tamga_author::election::{DefinitionSource, ElectionPlan};
use tamga_ledger::definition::CANDIDATES_MAX;
use tamga_ledger::kinds::Title;
use tamga_tables::read::vocabulary::recognise_heading;
use write::ElectionOutline;

/// The name of an election's main file.
pub const MAIN_FILE: &str = "election.toml";
/// The fewest ballots whose counts are published, unless the law publishes every station.
const BALLOTS_MIN: u64 = 10;

/// The facts about an election that no table states. The mapping's answers supply those that are missing here.
#[derive(Debug, Clone, Default)]
pub struct ElectionSettings {
    pub title: String,
    /// The title in each language, if it is not `title` in all three.
    pub titles: Option<Title>,
    /// The day of voting, as `2027-01-24`.
    pub day: String,
    /// The opening and closing time, in minutes after midnight. A rehearsal's default is 08:00 to 20:00.
    pub hours: Option<(usize, usize)>,
    /// The zone, as `+06:00`. It is empty if nobody has stated it.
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
    /// The sections `[rules]` and `[law]` of that election, if the user has edited them.
    pub edited_law: Option<String>,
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

/// Like [`define_or_ask`], but fails with only the first question.
pub fn define_election(
    table: &TableInput,
    candidates: Option<&TableInput>,
    settings: &ElectionSettings,
) -> Result<DefinedElection, WorkflowError> {
    define_or_ask(table, candidates, settings).map_err(|mut open| WorkflowError::Other(open.list.remove(0).message))
}

/// Defines an election, or returns everything that the user has to state or correct first.
pub fn define_or_ask(
    table: &TableInput,
    candidates: Option<&TableInput>,
    settings: &ElectionSettings,
) -> Result<DefinedElection, Box<OpenQuestions>> {
    let mut draft = match ElectionDraft::new(table, settings) {
        Ok(draft) => draft,
        Err(error) => return Err(fail_without_questions(error)),
    };
    let defined = match draft.define(candidates) {
        Err(error) if draft.exceeds_limit => return Err(fail_without_questions(error)),
        defined => defined.map_err(|error| draft.add_fatal_error(error)),
    };
    let ElectionDraft { settings, choices, law, facts, unsettled, mut open, is_unreadable, .. } = draft;
    if is_unreadable {
        // The table may answer every other question. Only its encoding or its sheet can be asked for.
        open.list.truncate(1);
    } else {
        let is_needed = |one: &&Parameter| !(one.name == "women" && facts.has_reserved_seats);
        unsettled.into_iter().filter(is_needed).for_each(|one| open.add(one.to_question()));
        answers::ask_facts(&settings, &choices, law.as_ref(), &facts, &table.mapping, &mut open);
    }
    if let (Ok(defined), true) = (defined, open.list.is_empty()) {
        return Ok(defined);
    }
    if open.samples.is_empty() {
        open.samples = table.list_samples();
    }
    table.log.lock().question.clone_from(&open.first_of_table);
    Err(Box::new(open))
}

/// Returns an error that no answer can remove.
fn fail_without_questions(error: WorkflowError) -> Box<OpenQuestions> {
    let list = vec![OpenQuestion::from_error(error.into_message())];
    Box::new(OpenQuestions { list, ..OpenQuestions::default() })
}

/// A definition in the making.
struct ElectionDraft<'a> {
    table: &'a TableInput,
    settings: ElectionSettings,
    choices: Choices,
    law: Option<ShippedLaw>,
    facts: TableFacts,
    /// The parameters that are neither stated nor safe to assume.
    unsettled: Vec<&'static Parameter>,
    open: OpenQuestions,
    /// Whether the table, read beyond doubt, has more stations or candidates than any election can have.
    exceeds_limit: bool,
    /// Whether the file could not be read as a table at all.
    is_unreadable: bool,
}

impl<'a> ElectionDraft<'a> {
    fn new(table: &'a TableInput, settings: &ElectionSettings) -> Result<Self, WorkflowError> {
        let (mut settings, choices) = answers::apply_answers(settings, &table.mapping)?;
        let law = settings.law.as_ref().map(|code| ShippedLaw::read(code, &settings)).transpose()?;
        let unsettled = match &law {
            Some(law) => {
                law.complete_settings(&mut settings);
                Vec::new()
            }
            None => parameters::list_unstated(&settings.rule, &settings.parameters),
        };
        counting::check_rule(&settings)?;
        let open = OpenQuestions::default();
        Ok(Self {
            table,
            settings,
            choices,
            law,
            facts: TableFacts::default(),
            unsettled,
            open,
            exceeds_limit: false,
            is_unreadable: false,
        })
    }

    /// Adds an error after which the table cannot be examined further, with the questions that may still follow it.
    fn add_fatal_error(&mut self, error: WorkflowError) {
        let Self { table, open, facts, .. } = self;
        // Only a row's own error is certain not to come from a stand-in.
        if open.list.is_empty() || matches!(error, WorkflowError::Rows { .. } | WorkflowError::RowForEachCandidate) {
            open.add_table_error(error, table);
        }
        if open.columns.is_empty() {
            open.columns = table.list_keys().into_iter().map(|key| (key, None)).collect();
            let has_invalid = open.columns.iter().any(|(key, _)| recognise_heading(key) == Some("invalid"));
            if !open.columns.is_empty() && !has_invalid && !table.mapping.no_invalid {
                open.add(OpenQuestion::new(ReadingError::MissingInvalid, "no_invalid", "true | false"));
            }
        } else if open.list.len() == 1 && open.first_of_table.is_none() {
            facts.is_read = true;
        }
    }

    fn define(&mut self, candidates: Option<&TableInput>) -> Result<DefinedElection, WorkflowError> {
        let Self { table, settings, choices, law, facts, unsettled, open, exceeds_limit, is_unreadable } = self;
        let listed = candidates.map(CandidateList::read).transpose();
        let mut listed = listed.map_err(|error| WorkflowError::Candidates(error.into_message()))?.unwrap_or_default();
        facts.has_seats = listed.candidates.iter().any(|one| one.seats.is_some());
        facts.has_reserved_seats = listed.candidates.iter().any(|one| one.reserved.is_some());
        let grid = columns::read_grid(table, open);
        *is_unreadable = matches!(grid, Err(ReadingError::Table(_))) && open.list.is_empty();
        let mut grid = grid?;
        listed.find_columns(&mut grid);
        let guessed = columns::recognise_columns(&mut grid, table, settings, open)?;
        facts.has_seats |= grid.add_up(&grid.columns(&Role::Seats)) > 0;
        facts.has_results = grid.add_up(&grid.select(Role::is_ballots)) > 0;
        facts.has_against_all = listed.has_against_all || !grid.columns(&Role::AgainstAll).is_empty();
        let mut places = Places::read(&mut grid, settings)?;
        if open.list.is_empty() && places.stations.len() > STATIONS_MAX {
            *exceeds_limit = true;
            return Err(WorkflowError::from_other(format!("an election can have at most {STATIONS_MAX} stations")));
        }
        match questions::confirm_undivided(&grid, &places) {
            Ok(()) => questions::ask_about_spellings(&grid, &places, &table.mapping, open),
            Err(error) => drop(open.add_table_error(error, table)),
        }
        let ballots = ballots::list_ballots(&mut grid, &places, &listed)?;
        if let Err(error) = questions::confirm_constituencies(&grid, &ballots, settings) {
            open.add_table_error(error, table);
        }
        facts.is_read = open.list.is_empty();
        *exceeds_limit = facts.is_read && ballots.iter().any(|ballot| ballot.len() > CANDIDATES_MAX);
        facts.has_own_ceilings = places.has_own_ceilings;
        questions::confirm_ceilings(&grid, &places, settings, open);
        let seats = counting::choose_seats(&mut grid, &places, &ballots, settings, open)?;
        facts.has_several_seats = seats.iter().any(|seats| *seats > 1);
        let counts = TableCounts::read(&mut grid, &places, &ballots);
        facts.may_fail = counts.has_against_all_ahead();
        if !facts.has_results {
            grid.keep_empty_lines();
        }
        places.reserve_spares(choose_spares(settings, facts.has_results)?);
        match law {
            Some(law) => law.adapt(&mut grid, &ballots, settings, choices, open),
            None => grid.notices.extend(settings.real.is_some().then_some(Notice::AssumedLaw)),
        }
        note_small_stations(&mut grid, settings);
        let has_against_all = facts.has_against_all || law.as_ref().is_some_and(ShippedLaw::has_against_all);
        let has_invalid = !grid.columns(&Role::Invalid).is_empty() || !table.mapping.no_invalid;
        let write = |settings: &ElectionSettings, open: &mut OpenQuestions| {
            let counting = counting::choose_rules(&grid, &places, &ballots, &seats, settings, open)?;
            let outline = ElectionOutline {
                settings,
                places: &places,
                ballots: &ballots,
                counting: &counting,
                law: law.as_ref(),
                against_all: has_against_all.then(|| choices.against_all.as_deref().unwrap_or("ignored")),
                has_invalid,
            };
            let files = outline.write_files(&grid);
            // The files have not been written, so their line numbers would mean nothing to the user.
            let plan = ElectionPlan::read(&files, MAIN_FILE)
                .map_err(|problems| WorkflowError::from_other(problems.list.first().map_or("", |first| &first.what)))?;
            Ok::<_, WorkflowError>((files, plan))
        };
        open.totals = if facts.is_read { counts.add_up() } else { Vec::new() };
        let (mut files, plan) = write(settings, open)?;
        if !has_invalid && let Err(error) = allow_unknown_invalid(plan.definition()) {
            open.add(OpenQuestion::from_error(error.into_message()));
        }
        unsettled.retain(|one| !(one.name == "women" && facts.has_reserved_seats));
        let defaults = unsettled.iter().filter_map(|one| one.to_assumption());
        let assumptions = defaults.chain(choices.assumes_whole_law.then_some(Notice::AssumedWholeLaw)).collect();
        let is_counted = facts.is_read && facts.has_results && !open.has_key(&["seats", "proposal"]);
        if settings.real.is_none() && is_counted && unsettled.iter().all(|one| one.to_stand_in().is_none()) {
            let tally =
                |settings: &ElectionSettings| counts.tally_whole(&write(settings, &mut OpenQuestions::default())?.1);
            *unsettled = parameters::find_deciding(unsettled, settings, plan.definition(), has_invalid, tally)?;
        }
        let contests = counts.preview(&plan)?;
        let reading = grid.to_reading();
        write::number_lines(&mut grid);
        files.0.insert(MAPPING_FILE.to_owned(), grid.to_mapping(&table.mapping).to_toml().into_bytes());
        Ok(DefinedElection { files, plan, reading, candidate_columns: listed.columns, guessed, contests, assumptions })
    }
}

/// Returns the spares of each constituency, or `None` for the usual share.
fn choose_spares(settings: &ElectionSettings, has_results: bool) -> Result<Option<u16>, WorkflowError> {
    // No list could pass a threshold in the spares' region.
    let counts_regions = drop_absent_parameters(&settings.parameters).iter().any(|(name, _)| name.contains("region"));
    if counts_regions && settings.spares.is_some_and(|count| count > 0) {
        return Err(WorkflowError::SparesWithoutRegion);
    }
    Ok(settings.spares.or((has_results || counts_regions).then_some(0)))
}

fn note_small_stations(grid: &mut Grid, settings: &ElectionSettings) {
    let ballots = grid.select(Role::is_ballots);
    let count = grid.rows.iter().filter(|row| (1..BALLOTS_MIN).contains(&grid.sum(row, &ballots))).count();
    if count > 0 && !settings.publishes_small_stations {
        grid.notices.push(Notice::SmallStations { minimum: BALLOTS_MIN, count });
    }
}
