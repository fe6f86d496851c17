//! Generates a second round from the first round's ledger. In each constituency where nobody won a majority, two
//! candidates stand again on another day, with the same stations, units, forms and hours.
//!
//! | file | purpose |
//! |---|---|
//! | `clock` | converts the ledger's timestamps to local times on the new day |
//! | `write` | formats the definition as text |
//! | `law` | formats the legal choices and territories |
//! | `verify` | compares a successor's definition with the earlier ledger |

mod clock;
mod law;
mod result_settings;
mod verify;
pub(super) mod write;

pub use law::write_territory;
pub use verify::{Discrepancy, discrepancies, later_discrepancy};

use super::follows::Follows;
use super::shipped::ELECTION_FILE;
use super::successor::{GeneratedFile, add_carried_keys, read_generated};
use crate::author::{AuthorError, check_writable};
use crate::document::Problems;
use clock::Clock;
pub(super) use clock::offset;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_labels::names::name_position;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Election, Stage, Station};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::succession::LinkKind;
use tamga_ledger::tally::{ContestFigures, Outcome};
use tamga_words::Language;
use toml::value::Date;

/// The name of the file with a human-readable summary of the first round's result.
const RESULT_FILE: &str = "first-round.txt";

/// The date of the second round and the legal act that calls it.
#[derive(Debug, Clone)]
pub struct SecondRoundDecree {
    /// The day of voting.
    pub day: Date,
    /// The number of the legal act that calls the second round.
    pub number: String,
    /// The date of the legal act that calls the second round.
    pub date: String,
    /// The name of the file that holds the legal act calling the second round. The file is stored next to the
    /// definition.
    pub file: String,
}

/// A generated second-round definition and its summary.
#[derive(Debug, Clone, Serialize)]
pub struct SecondRound {
    /// The definition's files.
    #[serde(skip)]
    pub files: Vec<GeneratedFile>,
    /// The reference to the first round: its election id, checkpoint and result digest.
    pub follows: Follows,
    /// Whether the first round's result is sealed. Until then it may change.
    pub sealed: bool,
    /// The first-round numbers of the constituencies that vote again.
    pub constituencies: Vec<u32>,
    /// The Russian names of the candidates who advance to the second round. A namesake also has their ballot number.
    pub candidates: Vec<String>,
    /// The number of stations that take part in the second round.
    pub stations: usize,
    /// The number of voters on the first-round rolls of the stations that take part in the second round.
    pub voters: u64,
    /// Whether some stations are left out of the second round. Their voters must not be on any second-round roll.
    pub fewer_stations: bool,
    /// The number of keys that are carried over.
    pub keys: usize,
}

/// The reason a second round cannot be generated from a ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("second_round")]
pub enum SecondRoundError {
    /// Every constituency has a winner, or no majority is required.
    #[error("no constituency of this election needs a second round")]
    NotNeeded,
    /// The first round's result in a constituency is not known yet.
    #[error("constituency {constituency}: counts are missing or may still change who advances")]
    Open {
        /// The constituency's number.
        constituency: u32,
    },
    /// A tie for a place in the second round has not been decided by lot yet.
    #[error(
        "constituency {constituency}: who advances must be decided by lot; record the draw with `tamga record draft \
         act lot` first"
    )]
    Lot {
        /// The constituency's number.
        constituency: u32,
    },
    /// Fewer than two candidates received votes.
    #[error("constituency {constituency}: a second round needs two candidates, but the number with votes is {count}")]
    TooFew {
        /// The constituency's number.
        constituency: u32,
        /// The number of candidates who received votes.
        count: usize,
    },
    /// A station's opening and closing times are not on the same day.
    #[error("station {station}: its opening hours do not fall within one day, as a definition requires")]
    Hours {
        /// The station's code.
        station: String,
    },
    /// The first round's ledger has a setting that cannot be written in a definition file.
    #[error("the first round cannot be written as a definition: {0}")]
    Unwritable(&'static str),
    /// The generated definition is invalid because of the election date or the legal act that the caller supplied.
    #[error("{0}")]
    Unsound(Problems),
    /// The first round has a rules version that this release no longer writes.
    #[error(transparent)]
    Author(#[from] AuthorError),
}

impl SecondRoundError {
    /// Returns the error message in the given language.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        language.translate_error(self)
    }
}

/// Generates the second round's files from the first round's audited `state` and its genesis body, `election`.
///
/// `act` is the text of the act that calls the second round. For a rehearsal it may be `None`, in which case the first
/// round's result is used in place of that text.
///
/// # Errors
/// [`SecondRoundError`] if no second round is needed, the first is undecided or has an older rules version, or no
/// valid definition can be written.
pub fn second_round(
    state: &State,
    election: &Election,
    decree: SecondRoundDecree,
    act: Option<Vec<u8>>,
) -> Result<SecondRound, SecondRoundError> {
    check_writable(election)?;
    let definition = state.definition();
    let results = Results::new(state);
    let advancing = advancing_candidates(definition, &results)?;
    let clock = Clock::new(definition.stations(), decree.day, definition.utc_offset_minutes())
        .ok_or(SecondRoundError::Unwritable("most stations do not vote within one day"))?;
    let follows = Follows::new(LinkKind::SecondRound, state);
    let renumbered: BTreeMap<u32, u32> = advancing.iter().map(|(known, _)| known.number).zip(1..).collect();
    let stations = stations_voting_again(definition.stations().values(), &renumbered);
    let (names, mut files) = write::forms(law::forms(definition).iter());
    let result = summarise_first_round(&follows, &results, &advancing);
    let decree =
        SecondRoundDecree { file: act.as_ref().map_or(RESULT_FILE.to_owned(), |_| decree.file.clone()), ..decree };
    let mut text = write::head(election, definition, &names, &follows, &advancing, &decree, &clock)?;
    for ((known, candidates), number) in advancing.iter().zip(1..) {
        write::constituency(&mut text, number, known, candidates, definition);
    }
    let territories = law::remaining_territories(definition, &stations);
    territories.iter().for_each(|territory| write_territory(&mut text, territory));
    write::stations(&mut text, &stations, &territories, definition, &clock)?;
    files.push(GeneratedFile { name: ELECTION_FILE.to_owned(), bytes: text.into_bytes() });
    files.push(GeneratedFile { name: RESULT_FILE.to_owned(), bytes: result.into_bytes() });
    files.extend(act.map(|bytes| GeneratedFile { name: decree.file, bytes }));
    let keys = if definition.is_protocols_only() { Ok(0) } else { add_carried_keys(state, &follows, &mut files) };
    let keys = keys.and_then(|keys| read_generated(&files).map(|_| keys)).map_err(SecondRoundError::Unsound)?;
    let voters = stations.iter().filter_map(|station| state.roll(station.number));
    let names = advancing.iter().flat_map(|(known, candidates)| {
        candidates.iter().map(|one| name_position(definition, known.number, one.position, Language::Ru))
    });
    Ok(SecondRound {
        follows,
        sealed: state.seal(Stage::Results).is_some(),
        constituencies: renumbered.into_keys().collect(),
        candidates: names.collect(),
        voters: voters.map(|roll| u64::from(roll.total())).sum(),
        fewer_stations: stations.len() < definition.stations().len(),
        stations: stations.len(),
        keys,
        files,
    })
}

/// The constituencies that hold a second round, each with its advancing candidates in first-round ballot order.
type AdvancingCandidates<'a> = Vec<(&'a Constituency, Vec<&'a Candidate>)>;

fn advancing_candidates<'a>(
    definition: &'a Definition,
    results: &Results,
) -> Result<AdvancingCandidates<'a>, SecondRoundError> {
    let mut found = Vec::new();
    for (known, result) in definition.constituencies().iter().zip(results.official(definition)) {
        let constituency = known.number;
        let positions: Vec<u32> = match result.outcome {
            Outcome::SecondRound => result.advancing.iter().map(|one| one.position).collect(),
            Outcome::Tied if result.second_round => return Err(SecondRoundError::Lot { constituency }),
            Outcome::Voting | Outcome::Undecided | Outcome::MayFail | Outcome::TotalsOnly | Outcome::UnknownRule => {
                return Err(SecondRoundError::Open { constituency });
            }
            _ => continue,
        };
        if positions.len() < 2 {
            return Err(SecondRoundError::TooFew { constituency, count: positions.len() });
        }
        let advances = |candidate: &&Candidate| positions.contains(&candidate.position);
        found.push((known, known.candidates.iter().filter(advances).collect()));
    }
    if found.is_empty() { Err(SecondRoundError::NotNeeded) } else { Ok(found) }
}

/// Returns the stations whose constituency has a second round, with their constituency numbers updated. Stations that
/// belong to no constituency are also included.
fn stations_voting_again<'a>(
    stations: impl Iterator<Item = &'a Station>,
    renumbered: &BTreeMap<u32, u32>,
) -> Vec<Station> {
    let new = |station: &Station| match station.constituency {
        0 => Some(station.clone()),
        old => renumbered.get(&old).map(|number| Station { constituency: *number, ..station.clone() }),
    };
    stations.filter_map(new).collect()
}

/// Summarises the first round's result in a few lines that anyone can verify.
fn summarise_first_round(follows: &Follows, results: &Results, advancing: &AdvancingCandidates<'_>) -> String {
    let Follows { election, size, sha256, tally: digest, .. } = follows;
    let mut text = format!(
        "Биринчи тур / Первый тур / First round\n\nelection {election}\ncheckpoint of {size} entries, SHA-256 root \
         {sha256}\ntally {digest}\n"
    );
    for (known, candidates) in advancing {
        let row = results.tally.constituencies.iter().find(|row| row.constituency == known.number);
        let took_part = row.map_or(0, ContestFigures::took_part);
        let _ = write!(
            text,
            "\n{} / {} / {}\nкатышты / участвовало / took part: {took_part}\n",
            known.title.ky, known.title.ru, known.title.en
        );
        for candidate in candidates {
            let place = candidate.position as usize - 1;
            let votes = row.and_then(|row| row.hand.counts.get(place)).copied().unwrap_or(0);
            let _ = writeln!(text, "{votes:>10}  {} / {}", candidate.name_ky, candidate.name_ru);
        }
    }
    text
}
