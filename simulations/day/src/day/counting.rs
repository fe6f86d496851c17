//! The phases after the last voter: final reports, the scanners' openings and the Voting seal.

use super::Day;
use crate::console::Console;
use crate::error::RunResult;
use crate::world::Desk;
use tamga_author::author::voting_seal_of_units;
use tamga_ledger::submission::Submission;

impl Day {
    /// Submits a station's final report, and the records that go with it.
    pub(super) async fn close(&self, place: usize) -> RunResult {
        let desk = self.desk_at(place)?;
        for record in self.world.close_station(desk)? {
            self.send_from(desk, "a record of the closing form", &record).await?;
        }
        if desk.has_scanner() {
            self.measures.batches.count();
        }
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

    pub(super) async fn seal_voting(&self, console: &Console) -> RunResult {
        let phase = console.phase("Voting seal", 1);
        let head = self.head().await?;
        let world = &self.world;
        // Every simulated unit opens, or is declared unused.
        let seal = voting_seal_of_units(&head, world.admitted_root(), Vec::new());
        let seal = world.scribe.seal_voting(&world.commission, &seal)?;
        self.send("the Voting seal", &seal).await?;
        phase.advance(1);
        phase.finish("");
        Ok(())
    }
}
