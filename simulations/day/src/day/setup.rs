//! The phases before election day: the definition, the keys and the voter roll.

use super::Day;
use super::tasks::for_each;
use crate::console::Console;
use crate::error::RunResult;
use crate::keys::MEMBERS;
use crate::world::Desk;
use tamga_author::author::roll_seal;
use tamga_ledger::kinds::{DefinitionPart, GRANTS_MAX, KeyGrant};

/// The maximum number of records that one author may have in flight. It must stay within the ledger's window of 256
/// sequence numbers per author.
const AT_ONCE: usize = 32;
/// The number of stations whose member, device and scanner keys fit into one Key record.
const STATIONS_PER_REGISTRATION: usize = GRANTS_MAX / (MEMBERS as usize + 2);

impl Day {
    /// Submits the definition's parts one at a time, because they must arrive in order.
    pub(super) async fn define(&self, parts: &[DefinitionPart], console: &Console) -> RunResult {
        let phase = console.phase("definition", parts.len() as u64);
        let world = &self.world;
        let records = world.scribe.definition(&world.commission, parts)?;
        for record in &records {
            self.send("a definition part", record).await?;
            phase.advance(1);
        }
        phase.finish("");
        Ok(())
    }

    /// Registers the national keys and then the stations' keys. If territorial commissions take part, they sign
    /// the stations' registrations.
    pub(super) async fn register_keys(&self, console: &Console) -> RunResult {
        let world = &self.world;
        let phase = console.phase("keys", world.desks.len() as u64);
        self.register(None, &world.national_grants()).await?;
        let territory_of = |desk: &Desk| {
            let own = world.definition.territory_of(desk.unit.station);
            own.filter(|_| !world.signing_territories().is_empty()).map(|own| own.number)
        };
        let territories = world.desks.chunk_by(|one, next| territory_of(one) == territory_of(next));
        let groups = territories.flat_map(|desks| desks.chunks(STATIONS_PER_REGISTRATION));
        for_each(Some(&phase), groups, AT_ONCE, |desks| {
            let day = self.clone();
            let territory = desks.first().and_then(territory_of);
            let grants: Vec<KeyGrant> = desks.iter().flat_map(|desk| world.station_grants(desk)).collect();
            let stations = desks.len() as u64;
            async move {
                day.register(territory, &grants).await?;
                Ok(stations)
            }
        })
        .await?;
        phase.finish("");
        Ok(())
    }

    async fn register(&self, territory: Option<u32>, grants: &[KeyGrant]) -> RunResult {
        for record in self.world.register_keys(territory, grants)? {
            self.send("a registration of keys", &record).await?;
        }
        Ok(())
    }

    /// Submits the voter roll. Stations run concurrently, but each station's chunks are sent in order.
    pub(super) async fn load_roll(&self, console: &Console) -> RunResult {
        let size = *self.world.population.size();
        let phase = console.phase("roll", size.roll);
        for_each(Some(&phase), 1..=size.ordinary, AT_ONCE, |station| {
            let day = self.clone();
            async move {
                let roll = day.world.population.roll(station);
                for record in day.world.roll(station)? {
                    day.send("a roll chunk", &record).await?;
                }
                Ok(roll.end - roll.start)
            }
        })
        .await?;
        phase.finish("");
        Ok(())
    }

    pub(super) async fn seal_roll(&self, console: &Console) -> RunResult {
        let phase = console.phase("Roll seal", 1);
        let head = self.head().await?;
        let world = &self.world;
        let seal = world.scribe.seal(&world.commission, &roll_seal(&head))?;
        self.send("the Roll seal", &seal).await?;
        phase.advance(1);
        phase.finish("");
        Ok(())
    }
}
