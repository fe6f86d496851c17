//! Checks typed figures. Each program decides what follows from a finding: a station cannot sign a contradiction, but
//! whoever copies a signed paper must be able to record one.

use super::{ProtocolForm, votes_title};
use crate::BallotRemark;
use std::collections::BTreeMap;
use tamga_author::paper_protocol::{Field, Figures};

/// How serious a finding is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// It has an everyday explanation.
    Note,
    /// The figures are possible, but irregular.
    Doubt,
    /// The protocol contradicts itself.
    Contradiction,
}

/// Something that is wrong with a protocol's figures.
#[derive(Debug)]
pub struct Finding {
    /// How serious it is.
    pub severity: Severity,
    /// The message for the typist.
    pub text: String,
    /// The fields to compare with the paper.
    pub fields: Vec<Field>,
    /// Whether it concerns remote ballots, whose votes nobody can check once they are hidden.
    pub is_remote: bool,
}

impl ProtocolForm<'_> {
    fn compare_ballots(&self, figures: &Figures) -> Vec<BallotRemark> {
        self.known.iter().flat_map(|known| known.compare(&self.sheet, figures)).collect()
    }

    /// Checks a complete protocol.
    #[must_use]
    pub fn check(&self, figures: &Figures) -> Vec<Finding> {
        let language = self.language;
        let relations = self.sheet.remarks(figures).into_iter().map(|remark| Finding {
            severity: if remark.hard { Severity::Contradiction } else { Severity::Doubt },
            text: remark.text(language),
            fields: self.sheet.fields_in(&remark),
            is_remote: false,
        });
        let ballots = self.compare_ballots(figures).into_iter().map(|remark| Finding {
            severity: match remark {
                BallotRemark::LineDiffers { .. } => Severity::Contradiction,
                BallotRemark::BelowHandedOut { .. } => Severity::Note,
                _ => Severity::Doubt,
            },
            text: match remark.constituency() {
                0 => remark.text(language),
                number => format!("{}. {}", votes_title(self.definition, number, language), remark.text(language)),
            },
            fields: remark.fields(&self.sheet),
            is_remote: self.sheet.own.is_none_or(|own| own.number != remark.constituency()),
        });
        relations.chain(ballots).collect()
    }

    /// Checks the figures typed so far, and returns the message to show beside each field that has a problem.
    pub fn check_so_far(&self, figures: &Figures) -> BTreeMap<Field, String> {
        let mut messages = BTreeMap::<Field, String>::new();
        let mut add = |field: Field, text: &str| {
            let message = messages.entry(field).or_default();
            *message = format!("{message} {text}").trim_start().to_owned();
        };
        for remark in self.sheet.remarks(figures) {
            add(remark.field, &remark.text(self.language));
        }
        let is_complete = self.sheet.fields().iter().all(|field| figures.contains_key(field));
        for remark in self.compare_ballots(figures) {
            match remark {
                BallotRemark::LineDiffers { field, .. } if is_complete => add(field, &remark.text(self.language)),
                BallotRemark::AboveHandedOut { .. } => {
                    // The largest figure is the likeliest typo.
                    let largest = remark.fields(&self.sheet).into_iter().max_by_key(|field| figures.get(field));
                    largest.into_iter().for_each(|field| add(field, &remark.text(self.language)));
                }
                _ => {}
            }
        }
        messages
    }
}
