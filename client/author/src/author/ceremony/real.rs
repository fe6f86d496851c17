//! What a real election must have beyond the ledger's rules. Commands and pages alike are checked here, and a rehearsal
//! needs none of it.

use super::error::CeremonyError;
use crate::election::is_whole_country;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Code, Election};

/// The fewest founding organisations. With only three, a quorum would need all of them, so any one of them could block
/// checkpoints and therefore the result.
const ORGANISATIONS_MIN: usize = 4;
/// The lowest `cell_papers_min`. A published count of fewer ballots too often shows how each of its voters voted.
const PUBLISHED_BALLOTS_MIN: u32 = 10;

/// Decides whether an election may be founded for real. `organisations` is `None` if the founders are not known yet.
///
/// # Errors
/// Returns the first requirement that the election does not meet.
pub fn check_real_election(
    definition: &Definition,
    cell_papers_min: u32,
    organisations: Option<usize>,
) -> Result<(), CeremonyError> {
    // A parallel count decides nothing, so one organisation may run it alone.
    if let Some(count) = organisations.filter(|count| *count < ORGANISATIONS_MIN && !definition.is_parallel()) {
        return Err(CeremonyError::TooFewOrganisations(count));
    }
    // A second round must repeat the settings of its first, which an earlier release may have founded.
    if definition.is_second_round() {
        return Ok(());
    }
    if cell_papers_min < PUBLISHED_BALLOTS_MIN {
        return Err(CeremonyError::SmallCounts { stated: cell_papers_min, least: PUBLISHED_BALLOTS_MIN });
    }
    if let Some(station) = definition.stations().keys().find(|station| definition.ceiling(**station) == 0) {
        return Err(CeremonyError::NoCeiling(definition.station_code(*station)));
    }
    // An unofficial count and a ledger of protocols take their titles from elsewhere.
    let constituencies = definition.constituencies();
    let is_checked = constituencies.len() > 1 && definition.has_roll();
    let inherited = constituencies.iter().find(|one| is_checked && is_whole_country(&one.title));
    inherited.map_or(Ok(()), |one| Err(CeremonyError::PlaceholderTitle(one.number)))
}

/// Returns how many of `holders` are needed to open a total: the `stated` number, or else a majority.
///
/// # Errors
/// Returns [`CeremonyError::MinorityOfHolders`] if a real election states less than a majority.
pub fn choose_threshold(election: &Election, holders: usize, stated: Option<u8>) -> Result<u8, CeremonyError> {
    let majority = u8::try_from(holders / 2 + 1).unwrap_or(u8::MAX);
    match stated {
        Some(stated) if election.real != Code::FALSE && stated < majority => {
            Err(CeremonyError::MinorityOfHolders { majority, holders })
        }
        _ => Ok(stated.unwrap_or(majority)),
    }
}
