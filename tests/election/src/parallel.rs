//! Parallel counts of rules version 5.

use crate::planned::Plan4;
use crate::{VOTERS_A_STATION, World, counted, unit};
use tamga_ledger::definition::{StationLimits, VisitorCounts};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::LineValue;
use tamga_ledger::parallel::{OfficialCounts, ParallelCount, commit_to_sample};
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::Verdict;

/// The seed of the sample in [`plan_with_sample`].
pub const SEED: Digest = Digest([9; 32]);

/// Describes the parallel count of a presidential election, whose four stations may each have 30 ballots.
pub fn plan() -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.founding.rules = 5;
    plan.choices().visitor_counts = VisitorCounts::Joined;
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, VOTERS_A_STATION)];
    plan.extra.parallel = Some(ParallelCount::new(0, None));
    plan
}

/// Like [`plan`], with a sample of `size` stations.
pub fn plan_with_sample(size: u32) -> Plan4 {
    let mut plan = plan();
    plan.extra.parallel = Some(ParallelCount::new(0, Some((size, commit_to_sample(&SEED)))));
    plan
}

/// Returns the lines of a protocol that agrees with these counts.
pub fn lines_for(counts: &[u64; 5]) -> Vec<LineValue> {
    let ballots = counts.iter().sum();
    counted::protocol([ballots, ballots, counts[4], ballots - counts[4]], counts).lines
}

impl World {
    /// Has an organisation file its copy of a station's protocol, without the counts if they are too few.
    pub fn file_copy(&mut self, organisation: u32, station: u32, counts: &[u64; 5], photo: Option<Digest>) -> Verdict {
        let copy = self.state.build_copy(station, lines_for(counts), counts.to_vec(), photo);
        self.by_organisations(&[organisation], Scope::Unit(unit(station)), &copy)
    }

    /// Has an organisation import a station's official figures, without the counts if they must be withheld.
    pub fn import_figures(&mut self, organisation: u32, station: u32, as_of_ms: u64, counts: &[u64; 5]) -> Verdict {
        let figures = self.state.build_official_figures(station, as_of_ms, "commission.example", counts.to_vec());
        if self.state.takes_official_counts() {
            return self.by_organisations(&[organisation], Scope::Unit(unit(station)), &OfficialCounts::from(figures));
        }
        self.by_organisations(&[organisation], Scope::Unit(unit(station)), &figures)
    }
}
