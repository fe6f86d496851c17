//! Questions typed dates that are so far ahead that their month or year is probably wrong.

use super::error::{CliResult, usage_error};
use super::session::Session;
use tamga_author::author::time_in_words;
use tamga_author::drafting::paper_audit::{DICE_DAYS_MAX, is_dice_roll_distant};
use tamga_words::say;

const DAY_MS: u64 = 86_400_000;
/// How far ahead a legal date may be without a warning.
const LEGAL_DAYS_MAX: u64 = 300;

/// Fails if the dice of a paper audit would be rolled months from now, which would hold up the audit until then.
pub fn check_dice_roll(roll_ms: u64, now_ms: u64) -> CliResult {
    if !is_dice_roll_distant(roll_ms, now_ms) {
        return Ok(());
    }
    Err(usage_error!(
        "cli.dice_roll_too_late",
        "the dice would be rolled at {time}, more than {max} days from now: check the date in --roll-at",
        time = time_in_words(roll_ms),
        max = DICE_DAYS_MAX
    ))
}

/// Warns if a case's deadline is most of a year after `now_ms`.
pub(crate) fn warn_of_distant_date(at_ms: u64, now_ms: u64, session: &Session) {
    if at_ms.saturating_sub(now_ms) / DAY_MS > LEGAL_DAYS_MAX {
        let time = time_in_words(at_ms);
        let warning =
            say!(session.language(), "WARNING: {time} is far in the future: check the year before you sign", time);
        session.print_notice(&format!("tamga: {warning}"));
    }
}
