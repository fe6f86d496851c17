//! The phases after the last voter: final reports, protocols, openings and seals.

use super::tasks::for_each;
use super::{Day, STATIONS_AT_ONCE};
use crate::console::Console;
use crate::error::RunResult;
use crate::truth::Truth;
use crate::world::{Desk, Sums};
use std::sync::Arc;
use tamga_author::author::{results_seal, voting_seal_of_units};
use tamga_ledger::ids::Nonce;
use tamga_ledger::kinds::Basis;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;

const AT_ONCE: usize = 32;

impl Day {
    /// Submits a station's final report, and the records that go with it.
    pub(super) async fn close(&self, place: usize) -> RunResult {
        let desk = self.desk_at(place)?;
        if !self.world.has_rules_4() {
            let report = self.world.staff(desk).closing(Nonce(self.world.random()))?;
            return self.send_from(desk, "a final report", &report).await.map(drop);
        }
        for record in self.world.close_station(desk)? {
            self.send_from(desk, "a record of the closing form", &record).await?;
        }
        if desk.has_scanner() {
            self.measures.batches.count();
        }
        Ok(())
    }

    /// Submits three records for every station: the machine protocol, the opening of the scanner's count for the
    /// station's own constituency, and the hand protocol.
    pub(super) async fn count(&self, console: &Console) -> RunResult<Arc<Sums>> {
        let sums = Arc::new(Sums::new(self.world.definition.constituencies().len() as u32));
        let count = |day: Self, place| {
            let sums = Arc::clone(&sums);
            async move { day.count_one(place, &sums).await }
        };
        self.run_stations(console, "protocols", STATIONS_AT_ONCE, count).await?;
        Ok(sums)
    }

    async fn count_one(&self, place: usize, sums: &Sums) -> RunResult {
        let desk = self.desk_at(place)?;
        self.send_from(desk, "a machine protocol", &self.world.staff(desk).machine_protocol()?).await?;
        self.send_machine_count(desk, self.world.staff(desk).own_opening()?).await?;
        let hand = self.world.staff(desk).hand_protocol(sums)?;
        self.send_from(desk, "a hand protocol", &hand).await?;
        self.measures.hand_protocols.count();
        Ok(())
    }

    /// Submits the opening of a station's scanner count. There is none if the station has no counts that may be shown.
    pub(super) async fn send_machine_count(&self, desk: &Desk, opening: Option<Submission>) -> RunResult {
        self.measures.machine_protocols.count();
        if let Some(opening) = opening {
            self.send_from(desk, "a station's opening", &opening).await?;
            self.measures.own_openings.count();
        }
        Ok(())
    }

    /// Opens the nationwide totals of remote ballots, for both the machine count and the hand count.
    pub(super) async fn open_remote_totals(&self, sums: &Arc<Sums>, console: &Console) -> RunResult {
        let constituencies = self.world.definition.constituencies().len() as u32;
        let all: Vec<(Basis, u32)> =
            Basis::ALL.into_iter().flat_map(|basis| (1..=constituencies).map(move |number| (basis, number))).collect();
        let phase = console.phase("remote totals", all.len() as u64);
        for_each(Some(&phase), all, AT_ONCE, |(basis, constituency)| {
            let day = self.clone();
            let sums = Arc::clone(sums);
            async move {
                // A total with too few ballots stays closed, because the ledger would reject its opening.
                let Some(opening) = day.world.remote_opening(&sums, basis, constituency)? else { return Ok(1) };
                day.send("a nationwide opening", &opening).await?;
                day.measures.remote_openings.count();
                Ok(1)
            }
        })
        .await?;
        phase.finish("");
        Ok(())
    }

    pub(super) async fn seal_voting(&self, console: &Console) -> RunResult {
        let phase = console.phase("Voting seal", 1);
        let head = self.head().await?;
        let world = &self.world;
        // Every simulated station opens, and declares its mobile boxes unused.
        let seal = voting_seal_of_units(&head, world.admitted_root(), Vec::new());
        let seal = world.scribe.seal_voting(&world.commission, &seal)?;
        self.send("the Voting seal", &seal).await?;
        phase.advance(1);
        phase.finish("");
        Ok(())
    }

    /// Submits the Results seal with the digest of the simulated votes' tally. The ledger rejects the seal if its own
    /// tally differs.
    pub(super) async fn seal_results(&self, console: &Console) -> RunResult<LeafIndex> {
        let phase = console.phase("Results seal", 1);
        let head = self.head().await?;
        let world = &self.world;
        let digest = Truth::from_world(world).tally().digest();
        let seal = world.scribe.seal(&world.commission, &results_seal(&head, digest))?;
        let leaf = self.send("the Results seal", &seal).await?;
        phase.advance(1);
        phase.finish("");
        Ok(leaf)
    }
}
