//! Builds court bundles from a ledger and describes them in plain language.
//!
//! | file | contents |
//! |---|---|
//! | `make` | [`make()`]: selects the entries, checkpoints and confidential bodies |
//! | `figures` | labels counts with candidate names and form lines with their titles |
//! | `words` | what a bundle does and does not prove, in Kyrgyz, Russian and English, as text or HTML |

mod figures;
mod make;
mod words;

pub use make::{MakeError, Wanted, make};
pub use words::{court_page, kind_name, tell_court, verdict_in_words};
