//! Matches a table's columns with an election's ballots, and reads a row's counts.

use super::headings::split_number;
use super::{Grid, GridRow, Problem, Question, ReadingError, Role, find_ballot_number, is_named_by};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Form, FormLine};
use tamga_ledger::state::Legal;
use tamga_tables::read::TableError;
use tamga_words::spelling::same_heading;

/// Where a table has the counts of each constituency's ballot.
pub struct BallotColumns<'a> {
    definition: &'a Definition,
    /// For each constituency, the columns of each candidate, of "against all" and of the invalid ballots.
    counts: BTreeMap<u32, Vec<Vec<usize>>>,
    /// All columns of votes and of invalid ballots.
    ballots: Vec<usize>,
    /// The constituency and position of each candidate who is out by an act.
    excused: BTreeSet<(u32, u32)>,
    empty_is_zero: bool,
}

impl<'a> BallotColumns<'a> {
    pub fn new(grid: &Grid, definition: &'a Definition, empty_is_zero: bool) -> Self {
        let names: BTreeSet<String> = list_candidates(definition).flat_map(spell).collect();
        let find_counts = |one: &Constituency| {
            let number = |candidate: &Candidate| definition.ballot_number(one.number, candidate.position);
            let mut piles = find_candidate_columns(grid, &one.candidates, &names, &number);
            piles.push(if definition.offers_against_all() { grid.columns(&Role::AgainstAll) } else { Vec::new() });
            piles.push(grid.columns(&Role::Invalid));
            (one.number, piles)
        };
        let counts = definition.constituencies().iter().map(find_counts).collect();
        Self { definition, counts, ballots: grid.select(Role::is_ballots), excused: BTreeSet::new(), empty_is_zero }
    }

    /// Lets the candidates who have withdrawn or been struck off have no column or empty cells, which mean no votes.
    pub fn excuse_candidates(&mut self, legal: &Legal) {
        let list_gone =
            |number: &u32| legal.gone(*number).into_iter().map(|position| (*number, position)).collect::<Vec<_>>();
        self.excused = self.counts.keys().flat_map(list_gone).collect();
    }

    /// Fails unless each candidate of the constituency has exactly one column.
    pub(super) fn require_candidates(&self, grid: &Grid, constituency: u32) -> Result<(), ReadingError> {
        let candidates = self.definition.constituency(constituency).into_iter().flat_map(|one| &one.candidates);
        let mut piles = self.counts.get(&constituency).into_iter().flatten().zip(candidates);
        let Some((columns, one)) = piles.find(|(columns, _)| columns.len() != 1) else { return Ok(()) };
        if columns.len() > 1 {
            grid.ask(Question::Unclear(columns.clone()));
            return Err(TableError::Rivals { columns: grid.list_labels(columns) }.into());
        }
        grid.ask(Question::Missing(Role::Candidate(one.name_ru.clone()).to_string()));
        Err(ReadingError::MissingCandidate { name: one.name_ru.clone() })
    }

    /// Adds up those of a row's ballots that can be read.
    pub fn add_up(&self, grid: &Grid, row: &GridRow) -> u64 {
        grid.sum(row, &self.ballots)
    }

    /// Returns whether one of a row's ballot cells holds something other than a number.
    pub fn is_garbled(&self, grid: &Grid, row: &GridRow) -> bool {
        grid.read_sum(row, &self.ballots, true).is_err()
    }

    /// Reads a row's counts by ballot position. Returns `None` if it has no figures yet.
    pub fn read_counts(&self, grid: &Grid, row: &GridRow, constituency: u32) -> Result<Option<Vec<u64>>, Problem> {
        let unknown = || Problem::UnknownConstituency { name: constituency.to_string() };
        let (piles, known) =
            self.counts.get(&constituency).zip(self.definition.constituency(constituency)).ok_or_else(unknown)?;
        let is_excused = |position: u32| self.excused.contains(&(constituency, position));
        let is_unclear = |(columns, one): &(&Vec<usize>, &Candidate)| {
            columns.len() > 1 || (columns.is_empty() && !is_excused(one.position))
        };
        if let Some((_, one)) = piles.iter().zip(&known.candidates).find(is_unclear) {
            return Err(Problem::CandidateColumn { name: one.name_ru.clone() });
        }
        if self.ballots.iter().all(|column| row.is_blank(*column)) {
            return Ok(None);
        }
        let ballots = grid.read_sum(row, &self.ballots, true)?;
        // Where nobody voted, exports often leave the candidates' cells empty.
        let read = |(position, columns): (u32, &Vec<usize>)| {
            grid.read_sum(row, columns, self.empty_is_zero || ballots == 0 || is_excused(position))
        };
        let counts: Vec<u64> = (1..).zip(piles).map(read).collect::<Result<_, _>>()?;
        if counts.iter().sum::<u64>() == ballots {
            return Ok(Some(counts));
        }
        let is_stray =
            |column: &&usize| grid.sum(row, &[**column]) > 0 && !piles.iter().any(|pile| pile.contains(column));
        Err(Problem::NotOnBallot {
            heading: self.ballots.iter().find(is_stray).map(|one| grid.label(*one)).unwrap_or_default(),
        })
    }
}

impl Grid {
    /// Gives a role to each column whose heading names a line, a candidate or a ballot number.
    pub fn identify_columns(&mut self, definition: &Definition, form: &Form) {
        self.offer_election_roles(definition, form);
        for column in [self.unknown_columns(), self.columns(&Role::Votes)].concat() {
            let heading = &self.headings[column];
            let is_titled = |line: &&FormLine| {
                let titles = [&line.title.ky, &line.title.ru, &line.title.en];
                titles
                    .iter()
                    .any(|title| is_named_by(title, heading, false) || title.ends_with(&format!(" ({heading})")))
            };
            let line = form.lines.iter().find(is_titled).map(|line| Role::Line(line.code.clone()));
            if let Some(role) = line.or_else(|| find_ballot_number(heading).map(Role::Number)) {
                self.roles[column] = Some(role);
            }
        }
        self.identify_candidates(definition);
    }

    /// Gives a role to each column whose heading is a candidate's name.
    pub(super) fn identify_candidates(&mut self, definition: &Definition) {
        let names: BTreeMap<String, &String> =
            list_candidates(definition).flat_map(|one| spell(one).map(|key| (key, &one.name_ru))).collect();
        for column in [self.unknown_columns(), self.columns(&Role::Votes)].concat() {
            let heading = &self.headings[column];
            let find_variant = || {
                let named = list_candidates(definition).filter(|one| is_variant(one, heading));
                match named.collect::<Vec<_>>()[..] {
                    [] => None,
                    [one] => Some(one.name_ru.clone()),
                    // Each constituency works out which of its own candidates is meant.
                    _ => Some(heading.clone()),
                }
            };
            let exact = names.get(&same_heading(heading)).filter(|name| name.contains('%') == heading.contains('%'));
            if let Some(name) = exact.map(|name| (*name).clone()).or_else(find_variant) {
                self.roles[column] = Some(Role::Candidate(name));
            }
        }
    }

    /// Lets the user choose the form's lines, and the candidates by name or, on several ballots, by number.
    fn offer_election_roles(&mut self, definition: &Definition, form: &Form) {
        self.offered.retain(|role| !matches!(role, Role::Votes | Role::OtherLine | Role::Seats | Role::Ceiling));
        self.offered.extend(form.lines.iter().map(|line| Role::Line(line.code.clone())));
        if definition.constituencies().len() == 1 {
            self.offered.extend(list_candidates(definition).map(|one| Role::Candidate(one.name_ru.clone())));
            return;
        }
        let mut numbers = BTreeSet::new();
        for Constituency { number, candidates, .. } in definition.constituencies() {
            numbers.extend(candidates.iter().map(|one| definition.ballot_number(*number, one.position)));
        }
        self.offered.extend(numbers.into_iter().map(Role::Number));
    }
}

pub(super) fn list_candidates(definition: &Definition) -> impl Iterator<Item = &Candidate> {
    definition.constituencies().iter().flat_map(|one| &one.candidates)
}

pub(super) fn spell(one: &Candidate) -> [String; 2] {
    [same_heading(&one.name_ky), same_heading(&one.name_ru)]
}

fn is_variant(one: &Candidate, heading: &str) -> bool {
    let unnumbered = heading.trim_start_matches(|letter: char| letter.is_ascii_digit()).trim_start_matches(['.', ')']);
    let is_named = |name: &str| is_named_by(name, heading, true) || is_named_by(name, unnumbered, false);
    is_named(&one.name_ru) || (one.name_ky != one.name_ru && is_named(&one.name_ky))
}

/// Returns the columns of each candidate on one ballot. A heading that fits two of them identifies neither, unless the
/// `number` before the name tells them apart. `all_names` has the spellings of the whole election.
pub(super) fn find_candidate_columns(
    grid: &Grid,
    ballot: &[Candidate],
    all_names: &BTreeSet<String>,
    number: &dyn Fn(&Candidate) -> u32,
) -> Vec<Vec<usize>> {
    let names: Vec<[String; 2]> = ballot.iter().map(spell).collect();
    let mut piles = vec![Vec::new(); ballot.len()];
    for (column, role) in grid.roles.iter().enumerate() {
        let mut named: Vec<usize> = (0..ballot.len()).collect();
        match role {
            Some(Role::Number(stated)) => named.retain(|index| number(&ballot[*index]) == *stated),
            Some(Role::Candidate(name)) => {
                let key = same_heading(name);
                if all_names.contains(&key) {
                    named.retain(|index| names[*index].contains(&key));
                } else {
                    let stated = split_number(name).0;
                    named.retain(|index| stated.is_none_or(|stated| number(&ballot[*index]) == stated));
                    named.retain(|index| is_variant(&ballot[*index], name));
                }
            }
            _ => continue,
        }
        if let [index] = named[..] {
            piles[index].push(column);
        }
    }
    piles
}
