//! The list of a definition's placeholders: the parts of a built-in definition that are only examples.
//!
//! A rehearsal may keep them, but a real election is invalid while any is listed. Only the list tells an example from a
//! real value, since a station's commission can really have five seats.

use super::sources::DefinitionFiles;
use crate::document::Section;
use tamga_ledger::kinds::Title;
use toml_edit::{DocumentMut, Item, TomlError};

const KEY: &str = "placeholders";

/// A part of a definition that is still an example. Its message says how to fill it in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("placeholder")]
#[allow(missing_docs, reason = "each variant names its setting")]
pub enum Placeholder {
    #[error("the origin is a placeholder: set a name under your own domain, and delete \"origin\" from this list")]
    Origin,
    #[error("the day is a placeholder: set the day, the hours and the embargo, and delete \"day\" from this list")]
    Day,
    #[error("the decree is a placeholder: fill in [decree], and delete \"decree\" from this list")]
    Decree,
    #[error("the ballot design is a placeholder: set it in [rules], and delete \"ballot_design\" from this list")]
    BallotDesign,
    #[error(
        "the candidates are placeholders: run tamga election import with --candidates, or edit them and delete \
         \"candidates\" from this list"
    )]
    Candidates,
    #[error(
        "the constituencies' titles are placeholders: run tamga election import with --candidates, or edit them and \
         delete \"constituency_titles\" from this list"
    )]
    ConstituencyTitles,
    #[error(
        "the stations are placeholders: run tamga election import with --stations, or edit them and delete \
         \"stations\" from this list"
    )]
    Stations,
    #[error(
        "the seats of the stations' commissions are placeholders: run tamga election import with --stations and \
         --members, or set them and delete \"seats\" from this list"
    )]
    Seats,
}

impl Placeholder {
    const ALL: [Self; 8] = [
        Self::Origin,
        Self::Day,
        Self::Decree,
        Self::BallotDesign,
        Self::Candidates,
        Self::ConstituencyTitles,
        Self::Stations,
        Self::Seats,
    ];

    /// Returns the word that stands for this placeholder in the list.
    const fn word(self) -> &'static str {
        match self {
            Self::Origin => "origin",
            Self::Day => "day",
            Self::Decree => "decree",
            Self::BallotDesign => "ballot_design",
            Self::Candidates => "candidates",
            Self::ConstituencyTitles => "constituency_titles",
            Self::Stations => "stations",
            Self::Seats => "seats",
        }
    }

    /// Returns whether a parsed file lists this placeholder.
    pub fn is_listed_in(self, file: &toml::Table) -> bool {
        let list = file.get(KEY).and_then(toml::Value::as_array);
        list.into_iter().flatten().any(|word| word.as_str() == Some(self.word()))
    }

    /// Adds this placeholder to the main file's list, or removes it. A file without the list is left alone.
    pub fn set_listed(self, files: &mut DefinitionFiles, main: &str, is_listed: bool) -> Result<(), TomlError> {
        let Some(text) = files.get_mut(main) else { return Ok(()) };
        let mut document: DocumentMut = text.parse()?;
        let Some(list) = document.get_mut(KEY).and_then(Item::as_array_mut) else { return Ok(()) };
        list.retain(|word| word.as_str() != Some(self.word()));
        if is_listed {
            list.push(self.word());
        }
        list.fmt();
        *text = document.to_string();
        Ok(())
    }
}

/// Reads the main file's list. Reports unknown words, and every placeholder if the election is real.
pub(super) fn check_placeholders(file: &Section<'_, '_>, is_real: bool) {
    for word in file.texts(KEY) {
        match Placeholder::ALL.into_iter().find(|placeholder| placeholder.word() == word.value) {
            Some(placeholder) if is_real => file.problem(&word.span, placeholder.to_string()),
            Some(_) => {}
            None => {
                let known = Placeholder::ALL.map(|placeholder| format!("{:?}", placeholder.word())).join(", ");
                file.problem(&word.span, format!("{KEY} is {:?}; allowed values: {known}", word.value));
            }
        }
    }
}

/// Returns whether a constituency has the title of the built-in presidential elections' only one.
pub fn is_whole_country(title: &Title) -> bool {
    title.ky == "Кыргыз Республикасы" || title.ru == "Кыргызская Республика" || title.en == "Kyrgyz Republic"
}
