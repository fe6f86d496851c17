//! Draws what goes wrong at the stations in the evening, and the order in which the commission deals with it.

use super::schedule::{ALL_STATIONS, CONSTITUENCIES, STATIONS};
use tamga_simulations::random::Randomness;

/// Something that happens after the Voting seal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    Courier,
    Transcription,
    /// The holders open the totals for the first time.
    Release,
    Recount,
    Annulment,
}

/// The station that suffers each mishap. One station may suffer several.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Mishaps {
    /// Its folder is restored from a backup that lacks some voters.
    pub(super) restored: u32,
    /// Its computer dies while the polls are open, and the spare takes over.
    pub(super) replaced: u32,
    /// It loses its connection before the last voters, and its courier arrives after the Voting seal.
    pub(super) silent: u32,
    /// Its computer dies before it has sent the signed protocol, which two organisations then transcribe.
    pub(super) destroyed: u32,
    /// Its first count is wrong.
    pub(super) recounted: u32,
    /// A court annuls it after the release.
    pub(super) annulled: u32,
    /// Whether two organisations file the recount, instead of the station.
    pub(super) is_recount_transcribed: bool,
    pub(super) events: [Event; 5],
}

impl Mishaps {
    pub(super) fn from_seed(seed: u64) -> Self {
        let mut draws = Randomness::new(seed).stream("mishaps");
        let mut pick = |among: &[u32], except: &[u32]| {
            let stations: Vec<u32> = among.iter().copied().filter(|station| !except.contains(station)).collect();
            stations[draws.below(stations.len() as u64) as usize]
        };
        // Annulling a busy station would cancel over a third of a constituency's votes, and nobody would be elected.
        let annulled = pick(&ALL_STATIONS, &STATIONS);
        let [restored, replaced, silent] = std::array::from_fn(|_| pick(&CONSTITUENCIES, &[annulled]));
        let destroyed = pick(&ALL_STATIONS, &[annulled, silent]);
        let recounted = pick(&ALL_STATIONS, &[annulled]);
        let is_recount_transcribed = recounted == destroyed || draws.below(3) == 0;
        let events = [Event::Courier, Event::Transcription, Event::Release, Event::Recount, Event::Annulment];
        let mut mishaps =
            Self { restored, replaced, silent, destroyed, recounted, annulled, is_recount_transcribed, events };
        loop {
            draws.shuffle(&mut mishaps.events);
            if mishaps.is_order_possible() {
                return mishaps;
            }
        }
    }

    /// A recount needs a first protocol, and a first release needs three stations whose piles nobody has transcribed.
    fn is_order_possible(&self) -> bool {
        let at = |event| self.events.iter().position(|one| *one == event);
        at(Event::Release) < at(Event::Annulment)
            && (!self.is_recount_transcribed || at(Event::Release) < at(Event::Recount))
            && (self.recounted != self.silent || at(Event::Courier) < at(Event::Recount))
            && (self.recounted != self.destroyed || at(Event::Transcription) < at(Event::Recount))
    }
}
