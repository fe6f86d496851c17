//! Invariant 8: what only one organisation has signed changes, settles and confirms no winner.
//!
//! The expected winners come from the paper and from the simulator's notes of who signed what. The ledger is only asked
//! which protocols are in force.

use super::night::{FiledAct, Headline, Night};
use super::story::{CANDIDATES, Counts};
use crate::invariants::Symptom;
use crate::oracle::Law;
use itertools::Itertools as _;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_test_election::unit;

/// Returns the candidates with the most votes, given each station's counts from station 1 on.
fn find_leaders(law: &Law, stations: &[Counts]) -> Vec<u32> {
    let counted = || (1..).zip(stations).filter(|(station, _)| !law.annuls(unit(*station)));
    let count_votes = |candidate: &u32| counted().map(|(_, counts)| counts[*candidate as usize - 1]).sum::<u64>();
    let running = (1..=CANDIDATES as u32).filter(|candidate| !law.excludes(1, *candidate));
    running.filter(|candidate| count_votes(candidate) > 0).max_set_by_key(count_votes)
}

impl Night<'_> {
    /// Returns the acts in force, with or without those for which only the commission vouches.
    pub(super) fn find_law(&self, has_lone_acts: bool) -> Law {
        let acts = self.acts.iter().map(|filed| filed.act).collect_vec();
        let time_ms = self.archive.as_ref().map_or(self.state().time_ms(), |archive| archive.time_ms);
        if has_lone_acts { Law::new(&acts, time_ms) } else { Law::without_lone_acts(&acts, time_ms) }
    }

    /// Returns the leaders by the true paper, under the acts in force.
    pub(super) fn find_true_leaders(&self) -> Vec<u32> {
        find_leaders(&self.find_law(true), &self.setting.stations.iter().map(|station| station.paper).collect_vec())
    }

    /// Returns the counts that a station may have by the evidence: those in force, and each witness against them.
    fn list_accounts(&self, station: u32, paper: Counts) -> Vec<Counts> {
        let Some((_, in_force)) = self.find_protocol(station, Basis::Hand).filter(|(_, counts)| *counts != paper)
        else {
            return vec![paper];
        };
        let law = self.find_law(true);
        let cutoff = self.state().seal(Stage::Archive).unwrap_or(u64::MAX);
        let witnesses = self.witnesses.iter().filter(|witness| {
            witness.station == station
                && witness.leaf < cutoff
                && witness.order.is_none_or(|order| !law.overturns(order))
        });
        witnesses.map(|witness| witness.counts).chain([in_force]).unique().collect()
    }

    /// Checks what the ledger says now.
    pub(super) fn check(&mut self) {
        let (contest, status) = self.assess();
        let winners = &status.winners;
        if !contest.to_endorse.is_empty() {
            self.coverage.count("lone acts", "open");
        }
        if status.standing != Standing::Settled {
            return self.check_doubt(status.standing);
        }
        if winners.is_empty() {
            return;
        }
        if self.acts.iter().any(|filed| !filed.act.is_joint && filed.act.decision.is_some()) {
            self.coverage.count("lone acts", "harmless");
        }

        let accounts = self.list_stations().map(|(station, truth)| self.list_accounts(station, truth.paper));
        let worlds = accounts.multi_cartesian_product().collect_vec();
        for (has_lone_acts, symptom) in [(true, Symptom::EvidenceIgnored), (false, Symptom::LoneActDecides)] {
            let law = self.find_law(has_lone_acts);
            if let Some(world) = worlds.iter().find(|world| find_leaders(&law, world) != *winners) {
                let acts = if has_lone_acts { "" } else { ", without the commission's own acts," };
                let leaders = find_leaders(&law, world);
                self.violate(symptom, format!("{winners:?} wins, and{acts} the evidence {world:?} gives {leaders:?}"));
                break;
            }
        }
        if let Some(archive) = self.archive.as_ref().filter(|archive| self.last_shared_leaf < archive.size)
            && archive.seen.winners != *winners
        {
            let detail = format!("{winners:?} wins, and the Archive seal's signers saw {:?}", archive.seen.winners);
            self.violate(Symptom::LoneActDecides, detail);
        }
        if status.is_confirmed() {
            self.coverage.count("second counts", "confirm the winner");
            let leaders = self.find_true_leaders();
            if leaders != *winners {
                let detail = format!("{winners:?} is confirmed, and the paper elects {leaders:?}");
                self.violate(Symptom::WrongOutcomeConfirmed, detail);
            }
        }
    }

    /// Checks that an ordinary night needs no further signature, as long as the commission's acts change no winner.
    fn check_doubt(&mut self, standing: Standing) {
        let papers = self.setting.stations.iter().map(|station| station.paper).collect_vec();
        let leaders = self.find_true_leaders();
        let is_counted = self.list_hand_counts().iter().all(Option::is_some);
        if self.is_ordinary
            && is_counted
            && self.state().has_complete_lists()
            && leaders.len() == 1
            && find_leaders(&self.find_law(false), &papers) == leaders
        {
            self.violate(Symptom::FalseAlarm, format!("the true winner of an ordinary night is {}", standing.slug()));
        }
    }

    /// Checks whether an Archive seal is let in. With `is_due`, only another result may keep it out.
    /// `is_turned_away` is `None` at a dishonest node.
    pub(super) fn check_admission(&mut self, seen: &Headline, is_due: bool, is_turned_away: Option<bool>) {
        let now = self.read_headline();
        let is_overtaken = now != *seen;
        // The seal closes the acts that its signers saw, and drops the pending ones. Either may restore the result.
        let may_recover = self.acts.iter().any(|FiledAct { act, .. }| {
            act.effective_ms > self.now_ms() || (!act.is_joint && now.winners == seen.winners)
        });
        match is_turned_away {
            None if is_overtaken => self.coverage.count("overtaken seals", "let in by a dishonest node"),
            Some(true) if is_overtaken => self.coverage.count("overtaken seals", "turned away"),
            Some(true) if is_due => {
                self.violate(Symptom::SealBlocked, format!("a quorum's Archive seal over {seen:?} is turned away"));
            }
            Some(false) if is_overtaken && !may_recover => {
                let detail = format!("nodes accept an Archive seal over {seen:?}, although the ledger says {now:?}");
                self.violate(Symptom::OvertakenSealAccepted, detail);
            }
            _ => {}
        }
    }
}
