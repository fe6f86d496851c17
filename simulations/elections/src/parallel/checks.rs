//! The invariants of a parallel count, and its remedy.

use super::count::{Count, HeldCopy, ImportedFigures};
use super::{Counts, Move, ORGANISATIONS, size};
use crate::invariants::{Symptom, agrees, describe};
use crate::oracle::{Law, Paper, REMOTE, find_outcomes};
use crate::scenario::{CEILING, CELL_MIN};
use std::collections::BTreeMap;
use tamga_ledger::documents::{DocumentFilter, MediaType, Page};
use tamga_ledger::parallel::{SampleStatus, compare_station, sample_status};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::CertainResult;
use tamga_ledger::testing::certain_results;
use tamga_test_election::{self as kit, unit};

type Found = Option<(Symptom, String)>;

impl Count<'_> {
    /// Checks the invariants that must hold after every move.
    pub(super) fn check(&mut self) {
        let results = certain_results(&self.ledger.state);
        let mut found: Vec<_> = results.iter().filter_map(|result| self.check_leaders(result)).collect();
        for station in self.setting.scenario.stations() {
            found.extend(self.check_latest_copies(station));
            found.extend(self.check_differences(station));
        }
        found.extend(self.check_photographs());
        if self.setting.is_late && matches!(sample_status(&self.ledger.state), SampleStatus::Revealed(_)) {
            found.push((Symptom::FalseMargin, "a sample that was fixed after the vote has a margin".to_owned()));
        }
        found.into_iter().for_each(|(symptom, detail)| self.violate(symptom, detail));
    }

    /// Returns the ballots that the count may rely on at a station. They are the true ones, unless most copies share a
    /// plausible error, or the station is above its ceiling and no copy says so.
    fn excused_ballots(&self, station: u32) -> Counts {
        let truth = self.setting.true_figures(station).counts;
        let held = || self.copies[&station].values().map(|copy| copy.figures);
        let support = |counts: Counts| held().filter(|other| other.counts == counts).count();
        let convincing = held().find(|one| {
            let is_plausible = size(&one.counts) <= CEILING || support(one.counts) > 1;
            one.adds_up && is_plausible && size(&one.counts) >= CELL_MIN && 2 * support(one.counts) > held().count()
        });
        let is_unforeseen = size(&truth) > CEILING && support(truth) == 0;
        convincing.map_or(if is_unforeseen { [0; 5] } else { truth }, |figures| figures.counts)
    }

    fn check_leaders(&self, result: &CertainResult) -> Found {
        let scenario = &self.setting.scenario;
        let cell = result.constituency as usize - 1;
        let paper = |[first, second, third, against_all, invalid]: Counts| Paper {
            ballots: [first, second, third, 0, 0, against_all, invalid],
            signatures: 0,
        };
        let own = scenario.stations().filter(|station| scenario.shown_cell(*station) == Some(cell));
        let mut papers: BTreeMap<UnitId, Paper> =
            own.map(|station| (unit(station), paper(self.excused_ballots(station)))).collect();
        papers.insert(REMOTE, paper(self.setting.remote[cell]));
        let outcomes = find_outcomes(scenario, &Law::new(&[], 0), result.constituency, &papers, Default::default());
        let lawful = outcomes.into_iter().find(|lawful| !agrees(result, lawful))?;
        Some((Symptom::WrongWinner, format!("the count says {}, and the paper says {lawful:?}", describe(result))))
    }

    fn check_latest_copies(&self, station: u32) -> Found {
        let mut meant: Vec<u64> = self.copies[&station].values().map(|copy| copy.leaf).collect();
        meant.sort_unstable();
        let is_kept = self.ledger.state.copies(station).iter().map(|copy| copy.leaf).eq(meant);
        (!is_kept).then(|| (Symptom::CorrectionRejected, format!("station {station} shows an outdated copy")))
    }

    /// Compares what the ledger reports with the honest importer's latest figures and the copies.
    fn check_differences(&self, station: u32) -> Found {
        let reported = compare_station(&self.ledger.state, station);
        let imported = &self.imported[&station];
        let copies = || self.copies[&station].values();
        let mut all = imported.iter().map(|one| one.counts).chain(copies().map(|copy| copy.figures.counts));
        if reported.votes > 0 && all.all(|counts| counts == imported[0].counts) {
            return Some((Symptom::HonestStationAccused, format!("station {station} is listed, but nothing differs")));
        }
        let own = || imported.iter().filter(|one| one.organisation == ORGANISATIONS);
        let latest = own().next_back()?;
        let is_different = |copy: &&HeldCopy| copy.figures.counts != latest.counts;
        // Withheld figures can only be compared with those that were public before them.
        let is_comparable = |copy: &HeldCopy| {
            if size(&copy.figures.counts) >= CELL_MIN {
                latest.is_shown || copy.leaf < latest.leaf
            } else {
                // A copy without counts may have no ballots either.
                latest.is_shown && size(&latest.counts) > 0
            }
        };
        if reported.matches_copy && copies().any(|copy| is_different(&copy)) {
            return Some((Symptom::FalseMatch, format!("station {station}'s official figures are said to match")));
        }
        let has_changed = own().any(|earlier| earlier.is_shown && earlier.counts != latest.counts);
        let is_missed = (copies().filter(is_different).any(is_comparable) && !reported.differs_from_copy)
            || (has_changed && !reported.has_changed);
        is_missed.then(|| (Symptom::DifferenceUnreported, format!("station {station}'s official figures differ")))
    }

    fn check_photographs(&self) -> Found {
        let state = &self.ledger.state;
        let mut secret =
            self.secret_photographs.iter().flat_map(|leaf| state.select_documents(DocumentFilter::Leaf(*leaf)));
        // With two constituencies, a whole protocol also shows the visitors' ballots.
        let mut whole = state.documents().iter().filter(|_| self.setting.scenario.constituencies() > 1);
        let exposed = secret.find(|named| state.may_be_public(named)).or_else(|| {
            whole.find(|named| state.check_page(named, &Page::single(named.digest, MediaType::Jpeg, 1)).is_ok())
        })?;
        Some((Symptom::ScanExposesCounts, format!("nodes would serve the photograph of entry {}", exposed.leaf)))
    }

    /// Checks the counts of a record that the ledger has just accepted.
    pub(super) fn check_shown(&mut self, station: u32, counts: &[u64]) {
        // Zeros reveal no ballot.
        if !counts.is_empty()
            && ((1..CELL_MIN).contains(&counts.iter().sum::<u64>()) || self.ledger.time_ms < kit::EMBARGO_MS)
        {
            self.violate(
                Symptom::FewBallotsExposed,
                format!("station {station} shows {counts:?}, too few or too soon"),
            );
        }
    }

    /// Checks that new official figures, minus true figures that are already public, do not isolate a few ballots.
    /// Version 6 does not promise this, because the commission has published those figures anyway.
    pub(super) fn check_subtraction(&mut self, station: u32, new: &ImportedFigures) {
        if self.ledger.state.election().is_some_and(|election| election.rules_version >= 6) {
            return;
        }
        let truth = self.setting.true_figures(station).counts;
        let copies = self.copies[&station].values().map(|copy| copy.figures.counts);
        let rows = || self.imported[&station].iter().filter(|one| one.is_shown);
        let is_public = copies.clone().chain(rows().map(|one| one.counts)).any(|counts| counts == new.counts);
        let mut genuine = copies
            .filter(|counts| *counts == truth && size(counts) >= CELL_MIN)
            .chain(rows().filter(|one| one.is_genuine).map(|one| one.counts));
        let has_gap = genuine.any(|counts| (1..CELL_MIN).contains(&size(&counts).abs_diff(size(&new.counts))));
        if has_gap && new.is_shown && new.is_genuine && !is_public {
            self.violate(
                Symptom::FewBallotsExposed,
                format!("a subtraction reveals a few ballots of station {station}"),
            );
        }
    }

    pub(super) fn count_outcomes(&mut self) {
        for result in certain_results(&self.ledger.state) {
            self.coverage.count("outcomes before the remedy", result.outcome.slug());
        }
        for station in self.setting.scenario.stations() {
            self.coverage.count("copies", self.ledger.state.copy_status(station).slug());
        }
        if let SampleStatus::Revealed(_) = sample_status(&self.ledger.state) {
            self.coverage.count("samples", "revealed");
        }
    }

    /// Invariant 4: once the honest organisations have filed their true copies, every large station is counted.
    pub(super) fn apply_remedy(&mut self) {
        let setting = self.setting;
        self.play(&Move::WaitForEvening);
        let mut expected = vec![vec![0; 5]; setting.scenario.constituencies() as usize];
        for station in setting.scenario.stations() {
            let truth = setting.true_figures(station);
            for organisation in setting.honest() {
                self.file_copy(organisation, station, truth, false);
            }
            if let Some(cell) = setting.scenario.shown_cell(station).filter(|_| size(&truth.counts) >= CELL_MIN) {
                expected[cell].iter_mut().zip(truth.counts).for_each(|(sum, count)| *sum += count);
            }
        }
        self.check();
        let counts: Vec<Vec<u64>> = certain_results(&self.ledger.state).into_iter().map(|one| one.counts).collect();
        if counts != expected {
            self.violate(Symptom::NoRemedy, format!("true copies add up to {counts:?}, not {expected:?}"));
        }
    }
}
