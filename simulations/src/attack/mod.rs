//! An attack on the secrecy of the vote. It tries everything that a reader of the ledger could try, without access to
//! the true votes. Its guesses are then scored against those votes.
//!
//! | file | purpose |
//! |---|---|
//! | `knowledge` | reads the public entries, and optionally the confidential bodies that a node stores |
//! | `cells` | opens cells by subtraction, or because they have no blinding |
//! | `seeds` | opens cells whose seed has leaked or is easy to guess |
//! | `shares` | opens cells with the keys and files of some holders |
//! | `people` | links personal numbers to tags and rolls, to find out who did not vote |
//! | `score` | compares the attack with the true votes and with plain guessing |
//!
//! The baseline is guessing. Anyone who knows where a person voted can guess that station's most frequent choice from
//! its published result. A ledger keeps the vote secret if the attack gets no more votes right than that.
//!
//! The attack does not try to break BLAKE3, ristretto255 or Ed25519, and uses neither timing nor social engineering.

mod cells;
mod knowledge;
mod people;
mod score;
mod seeds;
mod shares;

pub use cells::{ExposedBallots, open_cells};
pub use knowledge::{AdmittedVoter, AttackerKnowledge, Statement};
pub use people::{NamedPerson, name_people};
pub use score::{Report, Truth, score};
pub use shares::CapturedHolder;

/// The attacker's conclusions, before they are scored against the truth.
#[derive(Debug, Default)]
pub struct Claims {
    /// The groups of ballots whose counts the attack recovered, even though each group is too small for its counts to
    /// be published.
    pub opened: Vec<ExposedBallots>,
    /// The people whom the attacker managed to find on a voter roll.
    pub named: Vec<NamedPerson>,
}

/// Runs the whole attack. `register` lists all personal numbers, which the attacker is assumed to know already.
#[must_use]
pub fn attack(seen: &AttackerKnowledge, register: &[String]) -> Claims {
    attack_with_holders(seen, register, &[])
}

/// Like [`attack`], for an attacker who also has everything that these holders know.
#[must_use]
pub fn attack_with_holders(seen: &AttackerKnowledge, register: &[String], holders: &[CapturedHolder]) -> Claims {
    let mut opened = open_cells(seen);
    opened.extend(shares::open_with_shares(seen, holders));
    Claims { opened, named: name_people(seen, register) }
}
