//! Decides what a unit files after voting: its scanner's batch and opening, and its hand protocol.
//!
//! Nothing here reads a disk, a clock or the network. A station's desk calls it with the figures from its
//! journal, and the demo with those of its simulated voters, so both file the same records.

use super::figures::{Field, Figures};
use super::known_lines::{LineQuantity, line_quantity};
use super::sheet::Sheet;
use crate::counting::{AuditCode, BatchBuilder, CountingError, CountsByConstituency, Opening, UnitSeed, hide_cells};
use std::collections::BTreeSet;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{BallotBatch, Counters, Election, Form, FormLine, Protocol, ProtocolBasis, TotalOpening};
use tamga_ledger::record::UnitId;

/// One unit of one election, for which records are built.
#[derive(Debug, Clone, Copy)]
pub struct UnitRecords<'a> {
    id: &'a ElectionId,
    election: &'a Election,
    definition: &'a Definition,
    unit: UnitId,
}

impl<'a> UnitRecords<'a> {
    /// Creates the filing of `unit` in the election with this id, genesis record and definition.
    #[must_use]
    pub const fn new(id: &'a ElectionId, election: &'a Election, definition: &'a Definition, unit: UnitId) -> Self {
        Self { id, election, definition, unit }
    }

    /// Returns the constituency whose counts the unit shows, or 0 if it has none.
    fn home(&self) -> u32 {
        self.definition.shown_constituency(self.unit.station)
    }

    /// Lays out the unit's protocol on `form`, for its own constituency and all of `constituencies`.
    #[must_use]
    pub fn sheet(&self, form: &'a Form, constituencies: impl IntoIterator<Item = u32>) -> Sheet<'a> {
        let home = self.home();
        let others: BTreeSet<u32> = constituencies.into_iter().filter(|number| *number != home).collect();
        let others = others.into_iter().filter_map(|number| self.definition.constituency(number)).collect();
        Sheet { form, own: self.definition.constituency(home), others }
    }

    /// Builds a single ballot batch that commits to all of the scanner's counts. Also builds the opening for the unit's
    /// own constituency, if there are enough ballots for its counts to be published.
    ///
    /// # Errors
    /// [`CountingError`] if the counts do not fit the election's ballots.
    pub fn scanner_records(
        &self,
        seed: UnitSeed,
        counts: &CountsByConstituency,
    ) -> Result<(BallotBatch, Option<TotalOpening>), CountingError> {
        let mut builder = BatchBuilder::new(seed, self.definition)?;
        let batch = builder.batch(counts, true)?;
        let own = builder.opening(self.home());
        let shown = own.filter(|own| own.papers() >= u64::from(self.election.cell_papers_min));
        Ok((batch, shown.map(|opening| opening.body())))
    }

    /// Builds the body of the hand protocol from the typed figures, and returns it with the openings of its hidden
    /// cells.
    ///
    /// # Errors
    /// [`CountingError`] if a hidden cell cannot be committed to.
    pub fn hand_protocol(
        &self,
        sheet: &Sheet<'_>,
        figures: &Figures,
        seed: &UnitSeed,
    ) -> Result<(Protocol, Vec<Opening>), CountingError> {
        let votes = sheet.divide_votes(figures, self.election.cell_papers_min);
        let shown = votes.shown.as_ref().map(|(constituency, _)| *constituency);
        let (cells, openings) = hide_cells(seed, self.id, self.unit, self.definition, &votes.hidden, shown)?;
        Ok((sheet.protocol(figures, votes, cells), openings))
    }

    /// Like [`hand_protocol`](Self::hand_protocol), for a transcription. With the station's own
    /// audit code, each unchanged pile gets the commitment that the station gave it. A changed pile gets a new blinding
    /// factor, so its two commitments reveal nothing about the change.
    ///
    /// # Errors
    /// [`CountingError`] if a hidden cell cannot be committed to.
    pub fn transcribed_protocol(
        &self,
        sheet: &Sheet<'_>,
        figures: &Figures,
        code: &AuditCode,
    ) -> Result<(Protocol, Vec<Opening>), CountingError> {
        let votes = sheet.divide_votes(figures, self.election.cell_papers_min);
        let shown = votes.shown.as_ref().map(|(constituency, _)| *constituency);
        let (cells, openings) = code.hide_cells(self.definition, &votes.hidden, shown)?;
        Ok((Protocol { basis: ProtocolBasis::Transcribed.code(), ..sheet.protocol(figures, votes, cells) }, openings))
    }

    /// Returns whether a protocol with these figures would hide any ballots.
    #[must_use]
    pub fn hides_ballots(&self, sheet: &Sheet<'_>, figures: &Figures) -> bool {
        !sheet.divide_votes(figures, self.election.cell_papers_min).hidden.is_empty()
    }
}

/// The numbers of voters that a unit knows before it counts the ballots.
#[derive(Debug, Clone, Copy)]
pub struct VoterFigures {
    listed: Option<u32>,
    served: [u32; 2],
    closing: Option<Counters>,
}

impl VoterFigures {
    /// Creates the figures from the size of the voter list, the voters who received a ballot (for the unit's own
    /// constituency and for others) and the counters of the closing report.
    #[must_use]
    pub const fn new(listed: Option<u32>, served: [u32; 2], closing: Option<Counters>) -> Self {
        Self { listed, served, closing }
    }

    /// Returns the lines of `form` that follow from these figures, so that members do not have to enter them.
    #[must_use]
    pub fn known_lines(&self, form: &Form) -> Figures {
        let known = |(place, line)| Some((Field { constituency: 0, place }, self.line(line)?));
        (0..).zip(&form.lines).filter_map(known).collect()
    }

    /// Returns the figure of one line, if it follows from these figures.
    pub fn line(&self, line: &FormLine) -> Option<u32> {
        let [own, other] = self.served;
        match line_quantity(line)? {
            LineQuantity::Listed => self.listed,
            LineQuantity::AdmittedOwn => Some(own),
            LineQuantity::AdmittedOther => Some(other),
            LineQuantity::PrintedOwn => self.closing.map(|counters| counters.printed_own),
            LineQuantity::PrintedOther => self.closing.map(|counters| counters.printed_other),
            LineQuantity::Spoiled => self.closing.map(|counters| counters.spoiled),
            LineQuantity::CountedOther => None,
        }
    }

    /// Returns whether the closing report and the voters served agree that the scanner has all the ballots. Only then
    /// may its counts be published before the hand protocol. `scanned_own` is the part of `scanned` that belongs to the
    /// unit's own constituency.
    ///
    /// A large gap is not safe either: voters who took their ballots away can make a small one look large.
    #[must_use]
    pub fn are_all_scanned(&self, scanned_own: u64, scanned: u64) -> bool {
        let Some(closing) = self.closing else { return false };
        let [own, other] = self.served.map(u64::from);
        let printed = u64::from(closing.printed_own) + u64::from(closing.printed_other);
        own <= scanned_own
            && own + other <= scanned
            && u64::from(closing.signatures) <= scanned
            && printed.saturating_sub(closing.spoiled.into()) <= scanned
    }
}
