//! Numbers of stations, of ballots and of votes. Each type has its own captions, so none can be given another's.

use crate::lang::SiteFormat as _;
use tamga_ledger::record::UnitId;
use tamga_words::say;

use super::Scene;

/// A number of polling stations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Stations(u64);

impl Stations {
    /// Counts the distinct stations of `units`, which must be sorted.
    pub(super) fn from_units(units: &[UnitId]) -> Self {
        Self(units.chunk_by(|one, next| one.station == next.station).count() as u64)
    }

    pub(super) fn caption_annulled(self, scene: &Scene) -> Option<String> {
        let stations = format_positive(scene, self.0)?;
        Some(say!(scene, "Stations where the vote was annulled: {stations}", stations))
    }

    pub(super) fn caption_recounted(self, scene: &Scene) -> Option<String> {
        let places = format_positive(scene, self.0)?;
        Some(say!(scene, "Stations where ballots are being recounted: {places}", places))
    }
}

/// A number of ballots, whether valid or not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Ballots(pub(super) u64);

impl Ballots {
    pub(super) fn caption_annulled(self, scene: &Scene) -> Option<String> {
        let ballots = format_positive(scene, self.0)?;
        Some(say!(scene, "Ballots of annulled stations that are not counted: {ballots}", ballots))
    }

    pub(super) fn caption_annulled_in_total(self, scene: &Scene) -> Option<String> {
        let ballots = format_positive(scene, self.0)?;
        Some(say!(scene, "Ballots of annulled stations that are still in the total: {ballots}", ballots))
    }

    pub(super) fn caption_uncounted(self, scene: &Scene) -> Option<String> {
        let ballots = format_positive(scene, self.0)?;
        Some(say!(scene, "Uncounted ballots: at most {ballots}", ballots))
    }

    pub(super) fn caption_miscounted(self, scene: &Scene) -> Option<String> {
        let ballots = format_positive(scene, self.0)?;
        Some(say!(scene, "Wrongly counted ballots: at most {ballots}", ballots))
    }
}

/// The number of votes for one choice on the ballot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Votes(pub(super) u64);

impl Votes {
    pub(super) fn caption(self, scene: &Scene) -> String {
        say!(scene, "Votes: {votes}", votes = scene.lang.number(self.0))
    }
}

fn format_positive(scene: &Scene, number: u64) -> Option<String> {
    (number > 0).then(|| scene.lang.number(number))
}
