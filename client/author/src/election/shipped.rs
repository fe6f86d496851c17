//! The forms and elections that are built into the program.

/// The file of a built-in protocol form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShippedForm {
    /// The code by which a definition selects this form.
    pub code: &'static str,
    /// The file's name.
    pub name: &'static str,
    /// The file's TOML text.
    pub text: &'static str,
}

/// A built-in election with all its files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShippedElection {
    /// The code by which a user selects this built-in election.
    pub code: &'static str,
    /// The name and contents of each file.
    pub files: &'static [(&'static str, &'static [u8])],
}

/// The name of a built-in election's main file.
pub(super) const ELECTION_FILE: &str = "election.toml";

macro_rules! forms {
    ($($code:literal),* $(,)?) => {
        &[$(ShippedForm {
            code: $code,
            name: concat!($code, ".toml"),
            text: include_str!(concat!("../../../data/forms/", $code, ".toml")),
        }),*]
    };
}

macro_rules! elections {
    ($($code:literal: [$($file:literal),*]),* $(,)?) => {
        &[$(ShippedElection {
            code: $code,
            files: &[$(($file, include_bytes!(concat!("../../../data/elections/", $code, "/", $file)))),*],
        }),*]
    };
}

const FORMS: &[ShippedForm] = forms!["ru-20fz-12", "kg-2025-rehearsal", "kg-president-rehearsal"];

const ELECTIONS: &[ShippedElection] = elections![
    "example-small-v6": ["election.toml"],
    "example-president-small-v6": ["election.toml"],
    "kg-2025-parliament-v6": ["election.toml", "constituencies.toml", "stations.toml", "decree.txt"],
    "kg-2027-president-v6": ["election.toml", "stations.toml", "territories.toml"],
];

/// Returns all built-in protocol forms.
#[must_use]
pub const fn shipped_forms() -> &'static [ShippedForm] {
    FORMS
}

/// Returns the built-in protocol form with the given code.
#[must_use]
pub fn shipped_form(code: &str) -> Option<ShippedForm> {
    FORMS.iter().find(|form| form.code == code).copied()
}

/// Returns all built-in elections.
#[must_use]
pub const fn shipped_elections() -> &'static [ShippedElection] {
    ELECTIONS
}

/// Returns the built-in election with the given code.
#[must_use]
pub fn shipped_election(code: &str) -> Option<ShippedElection> {
    ELECTIONS.iter().find(|election| election.code == code).copied()
}
