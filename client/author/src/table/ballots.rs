//! Matches a table's columns with an election's ballots, and reads a row's counts.

use super::headings::split_number;
use super::{Grid, GridRow, Problem, Question, ReadingError, Role, find_ballot_number, is_named_by};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Form, FormLine};
use tamga_tables::read::{TableError, same_heading};

/// Where a table has the counts of each constituency's ballot.
pub struct BallotColumns<'a> {
    definition: &'a Definition,
    /// For each constituency, the columns of each candidate, of "against all" and of the invalid ballots.
    counts: BTreeMap<u32, Vec<Vec<usize>>>,
    /// All columns of votes and of invalid ballots.
    ballots: Vec<usize>,
    empty_is_zero: bool,
}

impl<'a> BallotColumns<'a> {
    pub fn new(grid: &Grid, definition: &'a Definition, empty_is_zero: bool) -> Self {
        let names: BTreeSet<String> = list_candidates(definition).flat_map(spell).collect();
        let counts =
            definition.constituencies().iter().map(|one| (one.number, find_counts(grid, definition, one, &names)));
        Self { definition, counts: counts.collect(), ballots: grid.select(Role::is_ballots), empty_is_zero }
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

    /// Reads a row's counts by ballot position. Returns `None` if it has no figures yet.
    pub fn read_counts(&self, grid: &Grid, row: &GridRow, constituency: u32) -> Result<Option<Vec<u64>>, Problem> {
        let unknown = || Problem::UnknownConstituency { name: constituency.to_string() };
        let (piles, known) =
            self.counts.get(&constituency).zip(self.definition.constituency(constituency)).ok_or_else(unknown)?;
        if let Some((_, one)) = piles.iter().zip(&known.candidates).find(|(columns, _)| columns.len() != 1) {
            return Err(Problem::CandidateColumn { name: one.name_ru.clone() });
        }
        if self.ballots.iter().all(|column| row.is_blank(*column)) {
            return Ok(None);
        }
        let ballots = grid.read_sum(row, &self.ballots, true)?;
        // Where nobody voted, exports often leave the candidates' cells empty.
        let read = |columns: &Vec<usize>| grid.read_sum(row, columns, self.empty_is_zero || ballots == 0);
        let counts: Vec<u64> = piles.iter().map(read).collect::<Result<_, _>>()?;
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
            let is_titled = |line: &&FormLine| {
                let titles = [&line.title.ky, &line.title.ru, &line.title.en];
                titles
                    .iter()
                    .any(|title| is_named_by(title, heading, false) || title.ends_with(&format!(" ({heading})")))
            };
            let line = form.lines.iter().find(is_titled).map(|line| Role::Line(line.code.clone()));
            let number = find_ballot_number(heading).map(Role::Number);
            let exact = names.get(&same_heading(heading)).filter(|name| name.contains('%') == heading.contains('%'));
            let find_candidate = || exact.map(|name| (*name).clone()).or_else(find_variant).map(Role::Candidate);
            if let Some(role) = line.or(number).or_else(find_candidate) {
                self.roles[column] = Some(role);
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

fn list_candidates(definition: &Definition) -> impl Iterator<Item = &Candidate> {
    definition.constituencies().iter().flat_map(|one| &one.candidates)
}

fn spell(one: &Candidate) -> [String; 2] {
    [same_heading(&one.name_ky), same_heading(&one.name_ru)]
}

fn is_variant(one: &Candidate, heading: &str) -> bool {
    is_named_by(&one.name_ru, heading, true) || (one.name_ky != one.name_ru && is_named_by(&one.name_ky, heading, true))
}

/// Returns the index of the only candidate whom a heading can mean. A number before the name tells namesakes apart.
fn find_by_variant(definition: &Definition, constituency: &Constituency, heading: &str) -> Option<usize> {
    let mut named: Vec<&Candidate> = constituency.candidates.iter().filter(|one| is_variant(one, heading)).collect();
    if let Some(number) = split_number(heading).0 {
        named.retain(|one| definition.ballot_number(constituency.number, one.position) == number);
    }
    named.first().filter(|_| named.len() == 1).map(|one| one.position as usize - 1)
}

fn find_counts(
    grid: &Grid,
    definition: &Definition,
    constituency: &Constituency,
    all_names: &BTreeSet<String>,
) -> Vec<Vec<usize>> {
    let candidates = constituency.candidates.iter();
    let names: Vec<[String; 2]> = candidates.map(spell).collect();
    let mut piles = vec![Vec::new(); names.len()];
    for (column, role) in grid.roles.iter().enumerate() {
        let index = match role {
            Some(Role::Number(number)) => {
                definition.find_position(constituency.number, *number).map(|one| one as usize - 1)
            }
            Some(Role::Candidate(name)) => {
                let key = same_heading(name);
                match all_names.contains(&key) {
                    true => names.iter().position(|spellings| spellings.contains(&key)),
                    false => find_by_variant(definition, constituency, name),
                }
            }
            _ => None,
        };
        if let Some(pile) = index.and_then(|index| piles.get_mut(index)) {
            pile.push(column);
        }
    }
    piles.push(if definition.offers_against_all() { grid.columns(&Role::AgainstAll) } else { Vec::new() });
    piles.push(grid.columns(&Role::Invalid));
    piles
}
