//! The input of an analysis: one row of figures for each station, whether they came from a ledger or from tables.
//!
//! Every list of counts is in ballot order: the candidates, "against all", and then invalid ballots.

use crate::desks::DeskActivity;
use serde::Serialize;
use std::sync::Arc;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_tables::read::Marks;
use tamga_words::spelling::same;
use tamga_words::stations::station_key;

/// The separator between the parts of a station's id: the names of its territories and its number.
pub(crate) const ID_SEPARATOR: &str = " / ";

/// The figures of an election's stations. Build a `Dataset` with [`LedgerDataset`](crate::LedgerDataset) or
/// [`TableDataset`](crate::TableDataset).
#[derive(Debug, Clone, Serialize)]
pub struct Dataset {
    pub(crate) title: Title,
    pub(crate) source: Source,
    pub(crate) constituencies: Vec<Constituency>,
    pub(crate) territories: Vec<Title>,
    pub(crate) stations: Vec<Station>,
    #[serde(skip)]
    pub(crate) desks: Option<DeskActivity>,
    /// Whether the source does not report invalid ballots, so that a count of 0 means nothing.
    #[serde(skip)]
    pub(crate) lacks_invalid_ballots: bool,
}

/// The origin of the analysed figures, such as a ledger or a table, and the limitations of that data.
#[derive(Debug, Clone, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(crate) enum Source {
    Ledger {
        election: ElectionId,
        rehearsal: bool,
        entries: u64,
        /// The number of voters whom one unit may identify offline.
        offline_allowance: u32,
    },
    Table {
        /// The title of the form line that gives the number of voters on the roll, if the tables have it.
        voters_line: Option<Title>,
        /// Whether turnout leaves out the voters who came from other stations.
        excludes_visitors: bool,
        includes_invalid: bool,
        /// The number of official protocols that break a hard control relation. They are analysed like the others.
        broken_protocols: u64,
        /// The number of rows that were ignored because they name no station.
        unnamed_rows: u64,
        /// The number of rows whose empty territory was taken from the row above.
        filled_rows: u64,
    },
}

/// A constituency: a group of stations that all use the same ballot.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Constituency {
    /// The constituency's name, or `None` if the data comes from a table without a constituency column.
    pub(crate) title: Option<Title>,
    pub(crate) candidates: Arc<[Title]>,
    /// The number that the ballot prints beside each candidate. Empty if the source does not say.
    #[serde(skip)]
    pub(crate) ballot_numbers: Vec<u32>,
    /// The index of the candidate whose share the charts show.
    pub(crate) charted: Option<usize>,
}

/// Whether a station has official counts, and if not, why.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Status {
    Counted,
    #[default]
    Missing,
    Hidden,
    Blocked,
    Annulled,
    /// The table's row is malformed, or two rows disagree.
    Unreadable,
}

/// One station's figures, summed over its units.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Station {
    /// The station's code or number. For data read from a table, the number is prefixed with as many territory names as
    /// are needed to make it unique.
    pub(crate) id: String,
    /// The station's number in a ledger's records, if its id is a code.
    #[serde(skip)]
    pub(crate) record_number: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) location: Option<String>,
    /// An index into [`Dataset::constituencies`], or `None` if the station shows no counts.
    pub(crate) constituency: Option<usize>,
    /// The station's region, as an index into [`Dataset::territories`].
    pub(crate) region: Option<usize>,
    /// The station's district, as an index into [`Dataset::territories`].
    pub(crate) district: Option<usize>,
    pub(crate) status: Status,
    /// The number of voters on the station's roll.
    pub(crate) voters: Option<u64>,
    /// The number of voters on the station's roll who voted at this station.
    pub(crate) voted: Option<u64>,
    /// The number of ballots issued to the station's own voters, if a table states it.
    #[serde(skip)]
    pub(crate) issued: Option<u64>,
    /// The published hand counts. Empty unless the status is [`Status::Counted`].
    pub(crate) counts: Vec<u64>,
    /// The machine counts, limited to units that also have published hand counts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) machine: Option<SecondCount>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copy: Option<ObserverCopy>,
    /// Whether a copy could not be compared because its protocol hides counts that are large enough to be shown.
    #[serde(skip)]
    pub(crate) has_uncompared_copy: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) identifications: Option<Identifications>,
}

/// Vote counts from a source other than the official hand count, paired with the official counts of the same units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub(crate) struct SecondCount {
    pub(crate) counts: Vec<u64>,
    /// The official hand counts of the units that `counts` covers. Empty if they are not available.
    pub(crate) official: Vec<u64>,
    /// The ballot positions for which one of the two tables has no column. They are not compared.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) unknown: Vec<usize>,
}

/// The observer's copies of one station's protocols.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "kebab-case")]
pub(crate) enum ObserverCopy {
    Usable(SecondCount),
    /// A count on the observer's copy of the protocol is illegible, or two such copies disagree.
    Unusable,
    /// The copy breaks a hard control relation, or has more ballots than the station can have had voters.
    Impossible,
    /// The counts on the observer's copy were discarded, because the ledger does not publish them.
    Hidden,
}

/// The voters whom a station identified.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Identifications {
    pub(crate) total: u64,
    pub(crate) offline: u64,
    /// Whether one of the station's units exceeded the offline allowance.
    pub(crate) above_allowance: bool,
}

/// A reference to a station. It is serialised to JSON as just the station's id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct StationRef {
    #[serde(skip)]
    pub(crate) index: usize,
    pub(crate) id: String,
}

impl Dataset {
    /// Returns the ids of the stations that a quick count can sample: all that publish counts of their own.
    #[must_use]
    pub fn station_ids(&self) -> Vec<String> {
        let stations = self.stations.iter().filter(|station| station.constituency.is_some());
        stations.map(|station| station.id.clone()).collect()
    }

    pub(crate) fn station_ref(&self, index: usize) -> StationRef {
        StationRef { index, id: self.stations[index].id.clone() }
    }

    /// Returns the sum of the published hand counts in each constituency.
    pub(crate) fn official_totals(&self) -> Vec<Vec<u64>> {
        let mut totals = vec![Vec::new(); self.constituencies.len()];
        for station in &self.stations {
            if let Some(constituency) = station.constituency {
                add_counts(&mut totals[constituency], &station.counts);
            }
        }
        totals
    }

    /// Returns the index of the candidate whose share is charted for this station.
    pub(crate) fn charted_candidate(&self, station: &Station) -> Option<usize> {
        self.constituencies[station.constituency?].charted
    }

    /// Returns a station's votes for the candidate shown in the charts, and its total number of ballots. Returns `None`
    /// if the station has no ballots.
    pub(crate) fn charted_votes(&self, station: &Station) -> Option<(u64, u64)> {
        let votes = *station.counts.get(self.charted_candidate(station)?)?;
        let ballots = station.ballots();
        (ballots > 0).then_some((votes, ballots))
    }
}

impl Station {
    /// Returns the number of ballots in the published hand counts.
    pub(crate) fn ballots(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// Returns the number of local voters who voted and the size of the roll, or `None` if the roll is empty.
    pub(crate) fn turnout(&self) -> Option<(u64, u64)> {
        self.voted.zip(self.voters).filter(|(_, voters)| *voters > 0)
    }

    /// Returns the id that a sample and a ledger's entries have for the station.
    pub(crate) fn recorded_id(&self) -> String {
        self.record_number.map_or_else(|| self.id.clone(), |number| number.to_string())
    }

    /// Returns the station's number, which is its id without the territory prefix.
    pub(crate) fn number(&self) -> &str {
        self.id.rsplit_once(ID_SEPARATOR).map_or(&self.id, |(_, number)| number)
    }

    pub(crate) const fn usable_copy(&self) -> Option<&SecondCount> {
        match &self.copy {
            Some(ObserverCopy::Usable(copy)) => Some(copy),
            _ => None,
        }
    }
}

impl SecondCount {
    /// Returns the ballot position with the largest difference between this count and the official count, or `None` if
    /// the two counts agree.
    pub(crate) fn largest_difference(&self) -> Option<CountDifference> {
        let pairs =
            self.counts.iter().zip(&self.official).enumerate().filter(|(position, _)| !self.unknown.contains(position));
        let differences = pairs.map(|(position, (&other, &official))| CountDifference { position, other, official });
        differences.rev().max_by_key(CountDifference::votes).filter(|difference| difference.votes() > 0)
    }
}

/// A ballot position for which the official count differs from a second count of the same ballots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct CountDifference {
    /// The zero-based index of the ballot position.
    pub(crate) position: usize,
    /// The unofficial vote count, taken from the scanner or from an observer's copy of the protocol.
    pub(crate) other: u64,
    pub(crate) official: u64,
}

impl CountDifference {
    pub(crate) const fn votes(&self) -> u64 {
        self.other.abs_diff(self.official)
    }
}

/// A station that the report lists because two counts of its ballots differ.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct DifferingStation {
    pub(crate) station: StationRef,
    #[serde(flatten)]
    pub(crate) difference: CountDifference,
}

/// Adds `counts` to `sum`, which grows to the same length if it is shorter.
pub(crate) fn add_counts(sum: &mut Vec<u64>, counts: &[u64]) {
    sum.resize(sum.len().max(counts.len()), 0);
    for (sum, count) in sum.iter_mut().zip(counts) {
        *sum += count;
    }
}

/// Creates a title that is the same in all languages.
pub(crate) fn untranslated(text: &str) -> Title {
    Title { ky: text.to_owned(), ru: text.to_owned(), en: text.to_owned() }
}

/// Splits a station's id into its territories and its number, and normalises both so that spelling variants match.
pub(crate) fn id_key(id: &str) -> (String, String) {
    let (territories, number) = id.rsplit_once(ID_SEPARATOR).unwrap_or(("", id));
    (same(territories), number_key(number))
}

/// Normalises a station's number, so that all its spellings compare equal.
pub(crate) fn number_key(number: &str) -> String {
    let is_plain = !number.starts_with('0') && number.bytes().all(|byte| byte.is_ascii_digit());
    if is_plain {
        return number.to_owned();
    }
    // A spreadsheet may show station 1001 as `1,001`. A point is left alone, because `1.001` can be a compound number.
    let digits = number.trim_start_matches(|letter: char| !letter.is_ascii_digit());
    let is_grouped = Marks::with_separators(Some(','), Some('.')).read(digits).is_ok()
        && digits.split(',').skip(1).all(|group| group.len() == 3);
    if is_grouped { station_key(&number.replace(',', "")) } else { station_key(number) }
}
