//! Builds a dataset from the state and the entries of an audited ledger.
//!
//! Only published counts are used. Totals of hidden cells belong to no station, so they are left out.

use crate::Sample;
use crate::dataset::{
    Constituency, Dataset, Identifications, ObserverCopy, SecondCount, Source, Station, Status, add_counts,
    untranslated,
};
use crate::desks::DeskActivity;
use crate::table::checks_votes;
use std::collections::BTreeMap;
use tamga_import::election::TypedProtocol;
use tamga_ledger::definition::{Definition, Territory};
use tamga_ledger::forms::{Operand, holds, sides};
use tamga_ledger::irregularities::{UnitNote, notes_of};
use tamga_ledger::kinds::{self, Basis, Form, Title};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Legal, State, StationRoll, UnitState};

/// Builds a [`Dataset`] from a ledger, which must have passed its audit.
#[derive(Debug)]
pub struct LedgerDataset<'a> {
    state: &'a State,
    legal: Legal,
    copies: BTreeMap<UnitId, Vec<&'a TypedProtocol>>,
    /// The form against which the copies are checked.
    form: Option<&'a Form>,
    desks: Option<DeskActivity>,
}

impl<'a> LedgerDataset<'a> {
    /// Creates a builder for a ledger's dataset. `state` is the judging state after the ledger's last entry.
    #[must_use]
    pub fn new(state: &'a State) -> Self {
        let forms = state.definition().forms();
        let form = forms.values().next().filter(|_| forms.len() == 1);
        Self { state, legal: state.legal(), copies: BTreeMap::new(), form, desks: None }
    }

    /// Returns the ids of the stations that a quick count can sample. These are the stations that publish their own
    /// counts.
    #[must_use]
    pub fn station_ids(definition: &Definition) -> Vec<String> {
        let numbers = definition.stations().keys();
        numbers.filter(|number| definition.shown_constituency(**number) != 0).map(u32::to_string).collect()
    }

    /// Adds the observer's copies of protocols. Copies that cannot be true are left out.
    #[must_use]
    pub fn with_copies(mut self, copies: &'a [TypedProtocol]) -> Self {
        for copy in copies {
            self.copies.entry(copy.unit).or_default().push(copy);
        }
        self
    }

    /// Says which form the copies are of, for an election that has several.
    #[must_use]
    pub fn with_form(self, form: Option<&'a Form>) -> Self {
        Self { form: form.or(self.form), ..self }
    }

    /// Reads the times of the identifications from the ledger's entries.
    #[must_use]
    pub fn with_entries(self, entries: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Self {
        Self { desks: Some(DeskActivity::from_entries(entries)), ..self }
    }

    /// Returns the dataset.
    #[must_use]
    pub fn build(self) -> Dataset {
        let definition = self.state.definition();
        let election = self.state.election();
        let used = definition.stations().values().filter(|station| !self.state.is_unused_spare(station.number));
        let stations = used.map(|station| self.read_station(station)).collect();
        Dataset {
            title: election.map_or_else(|| untranslated(""), |election| tamga_labels::parallel::words::title(election)),
            source: Source::Ledger {
                election: self.state.election_id(),
                rehearsal: election.is_some_and(|election| election.real.is_false()),
                entries: self.state.size().get(),
                offline_allowance: self.offline_allowance(),
            },
            constituencies: definition.constituencies().iter().map(|one| read_constituency(definition, one)).collect(),
            territories: definition.territories().iter().map(|territory| territory.title.clone()).collect(),
            stations,
            desks: self.desks,
            lacks_invalid_ballots: definition.lacks_invalid_ballots(),
        }
    }

    fn offline_allowance(&self) -> u32 {
        self.state.election().map_or(0, |election| election.offline_identifications_max)
    }

    fn read_station(&self, defined: &kinds::Station) -> Station {
        let definition = self.state.definition();
        let number = defined.number;
        let units: Vec<UnitId> = defined.units.iter().map(|unit| UnitId { station: number, unit: *unit }).collect();
        let in_force: Vec<UnitId> = units.iter().copied().filter(|unit| !self.legal.is_annulled(*unit)).collect();
        let index = |territory: &Territory| (territory.number as usize).checked_sub(1);
        let mut station = Station {
            id: definition.station_code(number),
            record_number: definition.station_label(number).map(|label| label.station),
            location: Some(defined.title.clone()),
            constituency: (definition.shown_constituency(number) as usize).checked_sub(1),
            region: definition.region_of(number).and_then(index),
            district: definition.territory_of(number).and_then(index),
            status: self.status(&in_force),
            voters: self.state.roll(number).map(StationRoll::total).map(u64::from),
            copy: self.read_copies(&units),
            has_uncompared_copy: units
                .iter()
                .any(|unit| self.copies.contains_key(unit) && self.hides_large_cell(*unit)),
            identifications: self.count_identifications(&units),
            ..Station::default()
        };
        if station.status != Status::Counted {
            return station;
        }
        for unit in in_force.iter().filter_map(|id| self.state.unit(*id)) {
            *station.voted.get_or_insert(0) += local_voters(unit);
            let Some(hand) = shown_counts(unit) else { continue };
            add_counts(&mut station.counts, hand);
            if let Some(machine) = unit.own_opening.as_ref().filter(|machine| machine.len() == hand.len()) {
                let both = station.machine.get_or_insert_default();
                add_counts(&mut both.counts, machine);
                add_counts(&mut both.official, hand);
            }
        }
        station
    }

    /// Returns a station's status. `units` lists the station's units that are not annulled.
    fn status(&self, units: &[UnitId]) -> Status {
        let protocol = |id: &UnitId| self.state.unit(*id).and_then(|unit| unit.protocol(Basis::Hand));
        // A mobile box that never opened has no ballots to wait for.
        let is_awaited = |id: &UnitId| protocol(id).is_none() && (!id.is_mobile() || self.state.has_opened(*id));
        if units.iter().all(|id| id.is_mobile()) {
            Status::Annulled
        } else if units.iter().filter_map(protocol).any(|protocol| protocol.blocked) {
            Status::Blocked
        } else if units.iter().any(is_awaited) {
            Status::Missing
        } else if units.iter().filter_map(protocol).all(|protocol| protocol.counts.is_empty()) {
            Status::Hidden
        } else {
            Status::Counted
        }
    }

    fn hides_large_cell(&self, unit: UnitId) -> bool {
        notes_of(self.state, unit).iter().any(|note| matches!(note, UnitNote::CountsHidden { .. }))
    }

    fn count_identifications(&self, units: &[UnitId]) -> Option<Identifications> {
        let mut sum = Identifications::default();
        for unit in units.iter().filter_map(|id| self.state.unit(*id)) {
            // The offline count includes voters who had already been admitted elsewhere, so the total must too.
            sum.total += unit.identified() + u64::from(unit.conflicts);
            sum.offline += u64::from(unit.identified_offline);
            sum.above_allowance |= unit.identified_offline > self.offline_allowance();
        }
        (sum.total > 0).then_some(sum)
    }

    /// Returns whether a copy satisfies the hard relations for which it has the figures. If none of them covers the
    /// votes, the copy must not have more ballots than the station has voters and visitors.
    fn is_possible(&self, copy: &TypedProtocol) -> bool {
        let Some(counts) = legible_counts(copy) else { return true };
        let Some((candidates, [against_all, invalid])) = counts.split_last_chunk() else { return true };
        let candidates: u64 = candidates.iter().sum();
        let figure = |operand: Operand<'_>| match operand {
            Operand::Line(code) => copy.lines.iter().find(|(line, _)| line == code).map(|(_, value)| *value),
            Operand::Valid => Some(candidates + against_all),
            Operand::Candidates => Some(candidates),
            Operand::AgainstAll => Some(*against_all),
            Operand::Invalid => Some(*invalid),
        };
        let hard = self.form.iter().flat_map(|form| &form.relations).filter(|relation| relation.hard.is_true());
        let tested: Vec<_> = hard.filter_map(|relation| Some((relation, sides(relation, figure)?))).collect();
        let roll = self.state.roll(copy.unit.station).map_or(0, |roll| u64::from(roll.total()));
        let visitors = self.state.unit(copy.unit).map_or(0, |unit| u64::from(unit.identified_remote));
        let fits_roll = roll == 0 || candidates + against_all + invalid <= roll + visitors;
        tested.iter().all(|(relation, sides)| holds(relation, *sides))
            && (fits_roll || tested.iter().any(|(relation, _)| checks_votes(relation)))
    }

    /// Adds up the observer's copies of the protocols of a station's units.
    ///
    /// Units whose counts are secret are left out. Otherwise a reader could recover the secret counts by subtracting
    /// the other units' published counts from the sum.
    fn read_copies(&self, units: &[UnitId]) -> Option<ObserverCopy> {
        let mut sum = SecondCount::default();
        let mut is_comparable = true;
        let mut has_hidden = false;
        for id in units {
            let Some(copies) = self.copies.get(id) else { continue };
            let possible: Vec<_> = copies.iter().copied().filter(|copy| self.is_possible(copy)).collect();
            if possible.is_empty() {
                return Some(ObserverCopy::Impossible);
            }
            let Some(counts) = agreed_counts(&possible) else { return Some(ObserverCopy::Unusable) };
            let protocol = self.state.unit(*id).and_then(|unit| unit.protocol(Basis::Hand));
            if !self.state.may_show(counts.iter().sum()) || protocol.is_some_and(|one| one.counts.is_empty()) {
                has_hidden = true;
                continue;
            }
            add_counts(&mut sum.counts, &counts);
            add_counts(&mut sum.official, protocol.map_or(&[], |protocol| &protocol.counts));
            is_comparable &= protocol.is_some();
        }
        if !is_comparable {
            sum.official.clear();
        }
        if sum.counts.is_empty() { has_hidden.then_some(ObserverCopy::Hidden) } else { Some(ObserverCopy::Usable(sum)) }
    }
}

/// Returns the names of the stations in a sample that was drawn from `definition`, whose file has their numbers.
#[must_use]
pub fn name_drawn_stations(sample: &Sample, definition: &Definition) -> Vec<String> {
    let name = |id: &String| id.parse().map_or_else(|_| id.clone(), |number| definition.station_code(number));
    sample.drawn().iter().map(name).collect()
}

fn read_constituency(definition: &Definition, defined: &kinds::Constituency) -> Constituency {
    let name =
        |candidate: &kinds::Candidate| Title { ky: candidate.name_ky.clone(), ..untranslated(&candidate.name_ru) };
    let candidates = defined.candidates.iter().map(name).collect();
    let ballot_numbers =
        defined.candidates.iter().map(|one| definition.ballot_number(defined.number, one.position)).collect();
    Constituency { title: Some(defined.title.clone()), candidates, ballot_numbers, charted: None }
}

fn shown_counts(unit: &UnitState) -> Option<&[u64]> {
    unit.protocol(Basis::Hand).map(|protocol| protocol.counts.as_slice()).filter(|counts| !counts.is_empty())
}

/// Returns how many voters on the station's own roll voted at a unit.
///
/// Visitors are subtracted, because a station near a market or a university would otherwise seem to have a high
/// turnout. Ballots in excess of the number of identifications are included, because that is how ballot stuffing would
/// show up.
fn local_voters(unit: &UnitState) -> u64 {
    let ballots = unit.protocol(Basis::Hand).map_or(0, |protocol| {
        let hidden = protocol.cells.values().map(|(ballots, _)| u64::from(*ballots));
        protocol.counts.iter().copied().chain(hidden).sum()
    });
    ballots.saturating_sub(unit.identified_remote.into()).max(unit.identified_local.into())
}

/// Returns the vote counts on which the observers' copies of a unit's protocol agree. Only copies in which all counts
/// are legible are considered. Returns `None` if there is no such copy or if two of them disagree.
fn agreed_counts(copies: &[&TypedProtocol]) -> Option<Vec<u64>> {
    let mut complete = copies.iter().filter_map(|copy| legible_counts(copy));
    let first = complete.next()?;
    complete.all(|other| other == first).then_some(first)
}

fn legible_counts(copy: &TypedProtocol) -> Option<Vec<u64>> {
    let legible = |count: &Option<u64>| count.filter(|count| *count <= u64::from(u32::MAX));
    copy.counts.iter().map(legible).collect::<Option<Vec<u64>>>().filter(|counts| !counts.is_empty())
}
