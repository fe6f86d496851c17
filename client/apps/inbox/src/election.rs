//! The election whose protocols the inbox collects: its stations, ballots and form.
//!
//! A protocol's figures are one list, in the order of [`Sheet::fields`]: the form's lines, the candidates, "against
//! all" and invalid ballots. Counts for other constituencies are secret, so the inbox does not collect them.

use crate::InboxError;
use std::fmt::Display;
use std::sync::OnceLock;
use tamga_author::election::ElectionPlan;
use tamga_author::paper_protocol::{Figures, Remark, Sheet};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Form, LineValue, Title};
use tamga_platform::planted;
use tamga_protocol_form::{FieldNames, ProtocolForm};
use tamga_words::spelling::same_heading;
use tamga_words::{Language, say};

/// The ceiling for a station whose own is unknown. It is also that of the built-in elections.
pub(crate) const VOTERS_MAX_DEFAULT: u32 = 3_000;

/// Why a confirmed copy is left out of the totals.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Defect {
    /// The figures violate a hard control relation.
    Impossible,
    /// There are more ballots than the station can have voters.
    AboveCeiling,
}

/// An election's definition, as the inbox uses it.
#[derive(Debug)]
pub struct Election {
    plan: ElectionPlan,
    stations: OnceLock<StationIndex<'static>>,
}

impl Election {
    pub(crate) const fn new(plan: ElectionPlan) -> Self {
        Self { plan, stations: OnceLock::new() }
    }

    #[must_use]
    pub(crate) const fn plan(&self) -> &ElectionPlan {
        &self.plan
    }

    #[must_use]
    pub const fn definition(&self) -> &Definition {
        self.plan.definition()
    }

    /// Returns the index that finds a station by what people type. Without codes, it accepts any number.
    pub fn stations(&self) -> &StationIndex<'static> {
        self.stations.get_or_init(|| StationIndex::from_labels(self.definition().station_labels().to_vec()))
    }

    #[must_use]
    pub fn title(&self, language: Language) -> &str {
        select_title(&self.plan.file().title, language)
    }

    /// Returns the definition's first form. A valid definition has at least one.
    #[must_use]
    pub fn form(&self) -> &Form {
        &self.plan.file().forms[0].form
    }

    /// Returns the layout of a station's protocol, or `None` if there is no such station.
    #[must_use]
    pub fn sheet(&self, station: u32) -> Option<Sheet<'_>> {
        self.definition().station(station)?;
        Some(Sheet { form: self.form(), own: self.ballot(station), others: Vec::new() })
    }

    /// Returns the form in which a station's protocol is typed, or `None` if there is no such station.
    pub(crate) fn protocol_form(&self, station: u32, language: Language) -> Option<ProtocolForm<'_>> {
        Some(ProtocolForm::new(self.definition(), self.sheet(station)?, FieldNames::Inbox, language))
    }

    /// Returns the label of each figure on a station's protocol.
    #[must_use]
    pub fn labels(&self, station: u32, language: Language) -> Vec<String> {
        let groups = self.protocol_form(station, language).map(|form| form.groups()).unwrap_or_default();
        groups.into_iter().flat_map(|group| group.fields).map(|(_, label)| label).collect()
    }

    /// Returns the [`labels`](Self::labels) for an exported table. Imports would not recognise a transliterated name.
    pub(crate) fn exported_labels(&self, station: u32, language: Language) -> Vec<String> {
        let mut labels = self.labels(station, language);
        if let Some(sheet) = self.sheet(station).filter(|_| language == Language::En) {
            let candidates = sheet.own.map_or(0, |ballot| ballot.candidates.len());
            let pairs = labels.iter_mut().zip(self.labels(station, Language::Ky));
            pairs.skip(sheet.form.lines.len()).take(candidates).for_each(|(label, name)| *label = name);
        }
        labels
    }

    /// Splits a protocol's figures into the form's lines and the vote counts.
    #[must_use]
    pub fn split(&self, figures: &[u32]) -> (Vec<LineValue>, Vec<u64>) {
        let mut figures = figures.iter().copied().map(u64::from);
        let lines = self.form().lines.iter().zip(&mut figures);
        let lines = lines.map(|(line, value)| LineValue { code: line.code.clone(), value }).collect();
        (lines, figures.collect())
    }

    /// Returns the control relations that a station's figures violate.
    #[must_use]
    pub(crate) fn remarks(&self, station: u32, figures: &[u32]) -> Vec<Remark<'_>> {
        let Some(sheet) = self.sheet(station) else { return Vec::new() };
        let figures: Figures = sheet.fields().into_iter().zip(figures.iter().copied()).collect();
        sheet.remarks(&figures)
    }

    /// Returns why a parallel count would leave these figures out if no other organisation had a copy.
    pub(crate) fn find_defect(&self, station: u32, figures: &[u32]) -> Option<Defect> {
        if self.remarks(station, figures).iter().any(|remark| remark.hard) {
            return Some(Defect::Impossible);
        }
        self.find_excess(station, figures)
            .filter(|_| !planted::is("inbox-ignores-ceiling"))
            .map(|_| Defect::AboveCeiling)
    }

    /// Returns a station's ballots and its ceiling, if the definition states one and the ballots exceed it.
    fn find_excess(&self, station: u32, figures: &[u32]) -> Option<(u64, u64)> {
        let ballots: u64 = self.split(figures).1.iter().sum();
        let ceiling = self.definition().ceiling(station);
        (ceiling > 0 && ballots > ceiling).then_some((ballots, ceiling))
    }

    /// Warns of figures that have more ballots than their station's ceiling.
    pub(crate) fn warn_of_excess(&self, station: u32, figures: &[u32], language: Language) -> Option<String> {
        self.find_excess(station, figures).map(|(ballots, ceiling)| describe_excess(&ballots, &ceiling, language))
    }

    /// Returns the constituency whose votes a station's protocol shows.
    pub(crate) fn ballot(&self, station: u32) -> Option<&Constituency> {
        self.definition().constituency(self.definition().shown_constituency(station))
    }

    /// Returns when a station opens. Whatever is sent for it earlier is a rehearsal.
    pub(crate) fn opens_ms(&self, station: u32) -> u64 {
        self.definition().station(station).map_or(0, |station| station.opens_ms)
    }

    /// Returns the most ballots that a station can have.
    pub(crate) fn ceiling(&self, station: u32) -> u64 {
        Some(self.definition().ceiling(station)).filter(|stated| *stated > 0).unwrap_or(VOTERS_MAX_DEFAULT.into())
    }

    pub(crate) fn regions(&self) -> impl Iterator<Item = &Title> {
        self.definition().territories().iter().filter(|one| one.is_region()).map(|region| &region.title)
    }

    /// Returns the Russian name of a station's region. Unlike its number, that survives a corrected list of stations.
    pub(crate) fn region_key(&self, station: u32) -> Option<&str> {
        self.definition().region_of(station).map(|region| region.title.ru.as_str())
    }

    /// Returns the key of the region with this name. An empty name stands for the stations that are in no region.
    pub(crate) fn find_region(&self, name: &str) -> Result<Option<String>, InboxError> {
        if name.is_empty() && self.definition().stations().keys().any(|station| self.region_key(*station).is_none()) {
            return Ok(None);
        }
        let is_named = |title: &&Title| {
            [&title.ky, &title.ru, &title.en].iter().any(|one| same_heading(one) == same_heading(name))
        };
        let list = || self.regions().map(|title| title.ru.as_str()).collect::<Vec<_>>().join(", ");
        self.regions()
            .find(is_named)
            .map(|title| Some(title.ru.clone()))
            .ok_or_else(|| InboxError::Region { regions: list() })
    }

    pub(crate) fn count_figures(&self, station: u32) -> usize {
        self.form().lines.len() + self.ballot(station).map_or(0, Constituency::positions)
    }

    /// Returns whether any station has more than one protocol.
    pub(crate) fn has_several_units(&self) -> bool {
        self.definition().stations().values().any(|station| station.units.len() > 1)
    }

    pub(crate) fn check_unit(&self, station: u32, unit: u32) -> Result<(), InboxError> {
        match self.definition().station(station) {
            Some(known) if known.units.contains(&unit) => Ok(()),
            Some(_) => Err(InboxError::UnknownUnit { station: self.definition().station_code(station), unit }),
            None => Err(InboxError::UnknownStation { station: self.definition().station_code(station) }),
        }
    }

    /// Returns a fingerprint of what a station's figures mean. It is stored with each copy, so that editing the
    /// election's files cannot silently give one candidate's votes to another.
    pub(crate) fn fingerprint_layout(&self, station: u32) -> String {
        let codes = self.form().lines.iter().map(|line| line.code.as_str());
        let names = self.ballot(station).into_iter().flat_map(|ballot| &ballot.candidates);
        let layout: Vec<&str> = codes.chain(names.map(|candidate| candidate.name_ru.as_str())).collect();
        hex::encode(&blake3::hash(layout.join("\n").as_bytes()).as_bytes()[..8])
    }
}

pub(crate) fn describe_excess(ballots: &dyn Display, ceiling: &dyn Display, language: Language) -> String {
    say!(language, "There are more ballots ({ballots}) than the station can have voters ({ceiling}).", ballots, ceiling)
}

pub(crate) fn select_title(title: &Title, language: Language) -> &str {
    language.select(&title.ky, &title.ru, &title.en)
}
