//! Percentages. A share is never above 100 %, and is withheld with a reason if its inputs do not support one.
//!
//! Programs, pages, tables and the API take all their percentages from here, so that a figure is the same everywhere.
//! Each share is rounded half up independently. Equal counts therefore have equal shares, and the shares of one table
//! may add up to slightly more or less than 100.00 %.
//!
//! `tamga_words::Language::share` formats a share for display.

use serde::{Deserialize, Serialize};

/// One hundred per cent, in hundredths of a per cent.
pub const WHOLE: u32 = 10_000;

/// Each count's share of a total, in hundredths of a per cent, or the reason why the shares are withheld.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "shares")]
pub enum Shares {
    /// One share for each count, in the same order as the counts. Each is rounded separately, so they may not add up to
    /// exactly 10,000 (100%).
    Shown {
        /// The shares, in hundredths of a per cent.
        hundredths: Vec<u32>,
    },
    /// No percentage is shown.
    Withheld {
        /// Why the percentages are withheld.
        reason: Withheld,
    },
}

/// Why no percentage is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Withheld {
    /// No shares can be calculated, because the total is zero.
    NothingCounted,
    /// A count exceeds the total that it is divided by, so one of the two is wrong.
    PartAboveWhole,
    /// The sum overflows, so the inputs cannot be real counts.
    TooLarge,
}

/// Returns `part` as a share of `whole`, in hundredths of a per cent, rounded half up. The result is 100.00 % only if
/// `part` equals `whole`.
///
/// # Errors
/// Returns [`Withheld`] if `whole` is zero or smaller than `part`.
pub fn share(part: u64, whole: u64) -> Result<u32, Withheld> {
    in_parts(part, whole, WHOLE)
}

/// Like [`share`], but in tenths of a per cent. It rounds only once, from the exact ratio: 36.946 % gives 36.9 %,
/// whereas rounding to 36.95 % first would give 37.0 %.
///
/// # Errors
/// Returns [`Withheld`] if `whole` is zero or smaller than `part`.
pub fn permille(part: u64, whole: u64) -> Result<u32, Withheld> {
    in_parts(part, whole, WHOLE / 10)
}

fn in_parts(part: u64, whole: u64, all: u32) -> Result<u32, Withheld> {
    match (part, whole) {
        (_, 0) => Err(Withheld::NothingCounted),
        _ if part > whole => Err(Withheld::PartAboveWhole),
        _ if part == whole => Ok(all),
        _ => {
            let part = u128::from(part);
            let whole = u128::from(whole);
            let half_up = (2 * part * u128::from(all) + whole) / (2 * whole);
            // `half_up` is at most `all`, so the cast cannot truncate.
            Ok((half_up as u32).min(all - 1))
        }
    }
}

/// Returns each count as a [`share`] of the sum of all counts.
#[must_use]
pub fn shares(counts: &[u64]) -> Shares {
    match counts.iter().try_fold(0_u64, |sum, count| sum.checked_add(*count)) {
        Some(whole) => shares_of(counts, whole),
        None => Shares::Withheld { reason: Withheld::TooLarge },
    }
}

/// Returns each count as a [`share`] of `whole`. `whole` may include ballots that are in none of the counts.
#[must_use]
pub fn shares_of(counts: &[u64], whole: u64) -> Shares {
    if whole == 0 {
        return Shares::Withheld { reason: Withheld::NothingCounted };
    }
    match counts.iter().map(|count| share(*count, whole)).collect() {
        Ok(hundredths) => Shares::Shown { hundredths },
        Err(reason) => Shares::Withheld { reason },
    }
}
