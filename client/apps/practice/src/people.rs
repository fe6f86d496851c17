//! The parties of the practice election, and the stations that a person deals with.

pub(crate) const CENTRE: &str = "cec";
pub(crate) const UNIVERSITY: &str = "university";
pub(crate) const OBSERVERS: &str = "observers";
pub(crate) const LAWYERS: &str = "lawyers";
pub(crate) const DISTRICT: &str = "district";
/// The organisations, in the order of their nodes.
pub(crate) const ORGANISATIONS: [&str; 4] = [CENTRE, UNIVERSITY, OBSERVERS, LAWYERS];
/// The organisations that have a holder. A person who takes that role plays the observers' one.
pub(crate) const HOLDERS: [&str; 3] = [CENTRE, UNIVERSITY, OBSERVERS];
/// The territory of the district commission that a person can play.
pub(crate) const DISTRICT_TERRITORY: u32 = 3;

/// The station that a person can play.
pub(crate) const OWN_STATION: u32 = 1001;
/// The station that has a scanner. A vendor's terminal can serve it, and its protocol can be falsified.
pub(crate) const SCANNER_STATION: u32 = 1002;

/// The members of every station's commission, starting with the chair and the secretary.
pub(crate) const MEMBERS: &str = include_str!("../data/members.txt");

/// Returns an organisation's name in Kyrgyz, Russian and English.
pub(crate) fn titles(organisation: &str) -> Vec<&'static str> {
    let mut rows = include_str!("../data/organisations.txt").lines().filter_map(|line| line.split_once('|'));
    rows.find(|(name, _)| *name == organisation).map(|(_, titles)| titles.split('|').collect()).unwrap_or_default()
}
