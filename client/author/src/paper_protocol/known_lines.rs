//! Recognises the lines of a protocol form that the station can fill in itself.

use crate::election::form_lines::list_quantities;
use tamga_ledger::kinds::FormLine;

/// A quantity that a form line can hold and that the station already knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineQuantity {
    /// The voters on the station's list.
    Listed,
    /// The voters who received a ballot of the unit's own constituency.
    AdmittedOwn,
    /// The voters who received a ballot of another constituency.
    AdmittedOther,
    /// The ballots printed for the unit's own constituency.
    PrintedOwn,
    /// The ballots printed for other constituencies.
    PrintedOther,
    /// The spoiled ballots.
    Spoiled,
    /// The number of ballots for other constituencies that were found in the ballot boxes. The station program checks
    /// this protocol line, but does not fill it in.
    CountedOther,
}

impl LineQuantity {
    /// Parses a quantity's name as it is written in `known-lines.txt`.
    fn from_name(name: &str) -> Option<Self> {
        Some(match name {
            "listed" => Self::Listed,
            "admitted-own" => Self::AdmittedOwn,
            "admitted-other" => Self::AdmittedOther,
            "printed-own" => Self::PrintedOwn,
            "printed-other" => Self::PrintedOther,
            "spoiled" => Self::Spoiled,
            "counted-other" => Self::CountedOther,
            _ => return None,
        })
    }
}

/// Returns the quantity that a form line counts, judging by its title. Returns `None` if the title is not recognised in
/// any language, or if its translations suggest different quantities.
#[must_use]
pub fn line_quantity(line: &FormLine) -> Option<LineQuantity> {
    let mut found = list_quantities(line).filter_map(LineQuantity::from_name);
    let first = found.next()?;
    found.all(|other| other == first).then_some(first)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use crate::election::{FormFile, shipped_form};
    use tamga_ledger::kinds::Form;

    fn shipped(code: &str) -> Form {
        FormFile::parse(code, shipped_form(code).unwrap().text).unwrap().form
    }

    #[test]
    fn shipped_form_lines_are_recognised_by_their_title_in_any_one_language() {
        let form = shipped("kg-2025-rehearsal");
        let expected = [
            Some(LineQuantity::Listed),
            Some(LineQuantity::AdmittedOwn),
            Some(LineQuantity::AdmittedOther),
            Some(LineQuantity::PrintedOwn),
            Some(LineQuantity::PrintedOther),
            Some(LineQuantity::Spoiled),
            None,
            Some(LineQuantity::CountedOther),
        ];
        for language in 0..3 {
            let found = form.lines.iter().map(|line| {
                let mut line = line.clone();
                for (index, title) in
                    [&mut line.title.ky, &mut line.title.ru, &mut line.title.en].into_iter().enumerate()
                {
                    *title = if index == language { title.to_uppercase().replace(',', " –") } else { "?".to_owned() };
                }
                line_quantity(&line)
            });
            let found: Vec<_> = found.collect();
            assert_eq!(found[..8], expected);
            assert!(found[8..].iter().all(Option::is_none));
        }
        assert_eq!(line_quantity(&shipped("ru-20fz-12").lines[0]), Some(LineQuantity::Listed));
    }

    #[test]
    fn form_line_with_contradictory_titles_is_not_recognised() {
        let lines = shipped("kg-2025-rehearsal").lines;
        let mut line = lines[5].clone();
        line.title.ru.clone_from(&lines[0].title.ru);
        assert_eq!(line_quantity(&line), None);
    }
}
