//! What a polling station uses: voters are identified, and the unit's day is reported, with a line and without one.
//!
//! ```text
//! browser, or a country's own identification device ─► pages ─► Desk ─► Attestor (the registry)
//!                                                                │ └──► Device (kept, sent in order, receipt, forgotten)
//!                                                                └► book (whose ballot is due), pack (own voters)
//! ```
//! | file | what |
//! |---|---|
//! | `desk` | [`Desk`]: one question, one answer; reports of the unit's members |
//! | `error` | [`DeskError`]: why a desk fails; [`Reported`]: what became of a report |
//! | `answer` | [`Answer`]: what to do with the voter, in three languages |
//! | `attestor` | [`Attestor`]: the registry's word on a voter who stands here |
//! | `pack` | [`StationPack`]: the station's own voters, sealed for one device |
//! | `signed_pack` | [`PackFile`]: the registry's signature on a pack |
//! | `ledger_keys` | [`RevokedKeys`], [`is_registry_key`]: key lookups in the ledger |
//! | `card` | [`StationCard`]: what the registry knows of a device |
//! | [`mod@line`] | the registry over mutual TLS: both ends |
//! | `book` | what the station knows of its day, encrypted on its disk |
//! | `handing` | who has the ballot, and who has left without it |
//! | `unanswered` | voters about whom the ledger was asked when the line broke |
//! | `elsewhere` | what the ledger has of the unit's day that was not signed on this machine |
//! | `numbers` | record numbers that several machines of a station choose without meeting |
//! | `meaning` | which lines of a form the station knows itself |
//! | `sheet` | [`Sheet`]: the fields of the unit's protocol, and what is wrong with figures in them |
//! | `count` | [`Count`]: typed twice, settled, signed, sent |
//! | `pages` | the same in a browser, and for devices on this machine |
//!
//! Architecture invariants: a personal number is in memory only, while it is looked up; nothing about a voter is logged; no
//! voter is linked to a paper, only to the constituency whose ballot is handed out.

mod answer;
mod attestor;
mod book;
mod card;
mod count;
mod desk;
mod elsewhere;
mod error;
mod handing;
mod ledger_keys;
pub mod line;
mod meaning;
mod numbers;
mod pack;
pub mod pages;
mod sheet;
mod signed_pack;
mod unanswered;

use crate::author::time_in_words;

pub use answer::Answer;
pub use attestor::{Asking, Attested, Attesting, Attestor, LocalRegistry};
pub use book::{Conflict, Day, Elsewhere, Progress, Report, Visit};
pub use card::{CARD_BYTES_MAX, CardInvalid, StationCard};
pub use count::{Count, Typed};
pub use desk::{DELIVER_EVERY, Desk, DeskPlan, Listed, PATIENCE, RECEIPT_WITHIN};
pub use error::{DeskError, Reported};
pub use ledger_keys::{RevokedKeys, is_registry_key};
pub use pack::{PACK_BYTES_MAX, PackError, StationPack};
pub use sheet::{Field, Figures, Remark, Sheet};
pub use signed_pack::PackFile;

/// `10:12`, where the day is known.
fn hour(at_ms: u64) -> String {
    let time = time_in_words(at_ms);
    time.split(' ').nth(1).unwrap_or(&time).to_owned()
}
