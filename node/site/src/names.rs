//! Names places and ballot positions on the site. People and stations get their names from [`tamga_labels::names`].

use crate::lang::SiteFormat as _;
use std::borrow::Cow;
use tamga_words::Language;

use maud::{Html, html};
use tamga_labels::names::{candidate_name, station_name};
use tamga_labels::{ballot, places};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Station};
use tamga_ledger::record::UnitId;

use super::Scene;

impl Scene {
    /// Returns a station's display name.
    pub(super) fn station_name(&self, station: &Station) -> String {
        station_name(&self.definition, station, self.lang)
    }

    /// Names a candidate in a text that has no ballot numbers. Namesakes get theirs.
    pub(super) fn name_candidate(&self, constituency: u32, candidate: &Candidate) -> String {
        tamga_labels::names::name_position(&self.definition, constituency, candidate.position, self.lang)
    }

    /// Like [`name_candidate`](Self::name_candidate), for each of a constituency's counts.
    pub(super) fn name_counts(&self, constituency: u32) -> impl Iterator<Item = String> {
        let candidates = self.definition.constituency(constituency).map_or(&[][..], |one| &one.candidates);
        let others = self.lang.count_labels(&[]).map(|(_, name)| name);
        candidates.iter().map(move |one| self.name_candidate(constituency, one)).chain(others)
    }

    /// Renders a unit's short name as a link to its station.
    pub(super) fn unit_link(&self, unit: UnitId) -> Html {
        let address = self.link(&format!("stations/{}", unit.station));
        html! { a href=(address) { (places::unit_code(&self.definition, unit)) } }
    }

    /// Returns the [`SiteNames::count_labels`] that this election's tables list, each with the index of its count.
    pub(super) fn count_rows(
        &self,
        constituency: &Constituency,
    ) -> impl Iterator<Item = (usize, (Option<u32>, String))> {
        let rows = self.lang.count_labels(&constituency.candidates).enumerate();
        rows.filter(move |(place, _)| ballot::is_listed(&self.definition, constituency, *place))
    }
}

/// Names the parts of an election in a page's language.
pub(crate) trait SiteNames {
    /// Returns a constituency's number and short name, such as `15 Ноокен`.
    fn constituency(self, constituency: &Constituency) -> String;

    /// Returns a constituency's display name, like [`constituency`](Self::constituency). In an election for a single
    /// office, it returns "The whole election" instead.
    fn constituency_in(self, definition: &Definition, constituency: &Constituency) -> String;

    /// Returns a candidate's name in the page's language.
    fn candidate(self, candidate: &Candidate) -> Cow<'_, str>;

    /// Returns the labels of a protocol's counts, in order: each candidate with their ballot position, then "against
    /// all" and invalid ballots.
    fn count_labels(self, candidates: &[Candidate]) -> impl Iterator<Item = (Option<u32>, String)>;

    /// Names a unit within its station, in lower case: the polling room or one of the mobile boxes.
    fn unit(self, number: u32) -> String;
}

impl SiteNames for Language {
    fn constituency(self, constituency: &Constituency) -> String {
        let number = constituency.number.to_string();
        let title = self.title(&constituency.title);
        let own = |word: &&str| {
            let word = word.trim_matches(|sign: char| !sign.is_alphanumeric() && sign != '№');
            let small = word.to_lowercase();
            word != number
                && word != "№"
                && !self.say_as("site", "constituency electoral district no").split(' ').any(|common| common == small)
        };
        let name = title.split_whitespace().filter(own).collect::<Vec<_>>().join(" ");
        if name.is_empty() { format!("{number} {title}") } else { format!("{number} {name}") }
    }

    fn constituency_in(self, definition: &Definition, constituency: &Constituency) -> String {
        if super::is_single_office(definition) {
            return self.say("The whole election").to_owned();
        }
        // Constituencies that come with station codes were numbered by a tool, so only their titles mean anything.
        if places::has_codes(definition) {
            return self.title(&constituency.title).to_owned();
        }
        self.constituency(constituency)
    }

    fn candidate(self, candidate: &Candidate) -> Cow<'_, str> {
        candidate_name(candidate, self)
    }

    fn count_labels(self, candidates: &[Candidate]) -> impl Iterator<Item = (Option<u32>, String)> {
        let names = candidates.iter().map(move |one| (Some(one.position), self.candidate(one).into_owned()));
        names.chain([self.say("Against all"), self.say("Invalid")].map(|word| (None, word.to_owned())))
    }

    fn unit(self, number: u32) -> String {
        tamga_labels::unit(number, self)
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::Title;

    use super::*;

    #[test]
    fn constituency_names_are_formatted_for_each_language() {
        let title = |ky: &str, ru: &str, en: &str| Title { ky: ky.to_owned(), ru: ru.to_owned(), en: en.to_owned() };
        let nooken = title("№ 15 Ноокен шайлоо округу", "Избирательный округ № 15 Ноокен", "Constituency No 15 Nooken");
        let nooken = Constituency { number: 15, title: nooken, seats: 3, candidates: Vec::new() };
        assert_eq!(Language::ALL.map(|lang| lang.constituency(&nooken)), ["15 Ноокен", "15 Ноокен", "15 Nooken"]);
    }
}
