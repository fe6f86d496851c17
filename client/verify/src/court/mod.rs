//! Builds court bundles from a ledger and describes them in plain language.
//!
//! | file | contents |
//! |---|---|
//! | `make` | [`make()`]: selects the entries, checkpoints and confidential bodies |
//! | `figures` | labels counts with candidate names and form lines with their titles |
//! | `describe` | what a bundle does and does not prove, in Kyrgyz, Russian and English, as text or HTML |

mod describe;
mod figures;
mod make;

pub use describe::{court_page, describe_court_bundle, kind_name, verdict_in_words};
pub use make::{BundleRequest, MakeError, make};

#[doc(hidden)]
pub use crate::compat::court::*;
