//! Takes a protocol's figures from a vendor's terminal.
//!
//! They stand for one of the two entries. A member still types the other from the paper, so a faulty terminal cannot
//! decide what the members sign, and the hand count stays a check on the scanner.

use super::BallotCount;
use crate::context::DeskError;
use crate::storage::{Count, MemberFigures};
use tamga_author::paper_protocol::{Figures, Sheet};

impl BallotCount {
    /// Stores a terminal's figures, and returns whether the desk has them now. They replace its earlier ones only until
    /// a member has typed theirs. Sending the same figures again changes nothing, even during a correction.
    pub(crate) fn enter_device_figures(&self, sheet: &Sheet<'_>, figures: Figures) -> Result<bool, DeskError> {
        let is_expected = self.context.day().is_closed()
            && !self.context.is_further()
            && self.context.protocol_from_elsewhere().is_none();
        let mut is_stored = false;
        self.store.update(|day| {
            let mut earlier = day.count.iter().chain(&day.corrected).filter_map(Count::device_figures);
            is_stored = earlier.any(|earlier| *earlier == figures);
            if is_stored || !is_expected {
                return;
            }
            let count = day.count.get_or_insert_default();
            if count.typed.len() < 2 {
                count.typed.retain(|typed| typed.by != MemberFigures::DEVICE);
                count.form.clone_from(&sheet.form.code);
                count.typed.push(MemberFigures { by: MemberFigures::DEVICE.to_owned(), figures });
                is_stored = true;
            }
        })?;
        Ok(is_stored)
    }
}
