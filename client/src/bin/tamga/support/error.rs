//! Command failures and their translated messages. JSON output carries the English message, because programs compare
//! it.

use crate::proof_words;
use std::fmt::Display;
use std::path::Path;
use std::process::ExitCode;
use tamga_client::evidence::Language;
use tamga_client::source::{DownloadError, SourceError};
use tamga_client::verify::{VerifyError, Weight};
use tamga_words::say;

/// The reason a command exits with a nonzero code.
pub(crate) enum Failure {
    /// The failure has already been printed.
    Shown(Weight),
    /// A verification error that has not been printed yet.
    Error(VerifyError),
    /// An unusable file or argument that has not been reported yet.
    Use(Sentence),
}

/// A message in all three languages.
pub(crate) struct Sentence {
    ky: String,
    ru: String,
    pub(crate) en: String,
}

impl Sentence {
    pub(crate) fn of(&self, language: Language) -> &str {
        language.of(&self.ky, &self.ru, &self.en)
    }
}

impl Failure {
    /// Appends the list of built-in alternatives to an error about an unreadable file.
    pub(crate) fn and(self, known: &str) -> Self {
        match self {
            Self::Use(sentence) => said_in(|language| {
                let what = sentence.of(language);
                say!(language, "{what}; those that come with the program: {known}", what, known)
            }),
            other => other,
        }
    }
}

impl<E: Into<VerifyError>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Error(error.into())
    }
}

pub(crate) type Done = Result<(), Failure>;

pub(crate) fn exit_code(weight: Weight) -> ExitCode {
    match weight {
        Weight::Refuted => ExitCode::from(1),
        Weight::Unchecked => ExitCode::from(2),
    }
}

/// Wraps and translates an English error message from a library.
pub(crate) fn failed(what: impl Display) -> Failure {
    let what = what.to_string();
    said_in(|language| language.fault(&what))
}

/// Builds a usage failure from a function that produces the message in a given language.
pub(crate) fn said_in(say: impl Fn(Language) -> String) -> Failure {
    Failure::Use(Sentence { ky: say(Language::Ky), ru: say(Language::Ru), en: say(Language::En) })
}

/// Joins usage failures, one per line. If there is any other kind of failure, returns that alone.
pub(crate) fn together(failures: impl IntoIterator<Item = Failure>) -> Failure {
    let mut sentences = Vec::new();
    for failure in failures {
        match failure {
            Failure::Use(sentence) => sentences.push(sentence),
            other => return other,
        }
    }
    said_in(|language| sentences.iter().map(|one| one.of(language)).collect::<Vec<_>>().join("\n"))
}

/// Builds a translated usage failure: `said!("there is no unit {unit}", unit)`. Error messages in placeholders are
/// translated too.
macro_rules! unusable {
    ($english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::failure::said_in(|language| {
            tamga_words::say!(
                language,
                $english
                $(, $name = language.fault(&tamga_words::say!(@ $name $(= $value)?).to_string()))*
            )
        })
    };
}

pub(crate) use unusable as said;

/// A file that cannot be read.
pub(crate) fn unread(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    said!("cannot read {path}: {error}", path, error)
}

/// A file that cannot be written.
pub(crate) fn unwritten(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    said!("cannot write {path}: {error}", path, error)
}

/// Returns the failure for a file with invalid contents.
pub(crate) fn unfit(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    said!("{path}: {error}", path, error)
}

/// An organisation that is not in the election.
pub(crate) fn no_organisation(name: impl Display) -> Failure {
    said!("there is no organisation “{name}”", name)
}

/// A constituency that is not in the election.
pub(crate) fn no_constituency(number: u32) -> Failure {
    said!("there is no constituency {number}", number)
}

/// Returns a failure's message, or an empty string if it has already been printed.
pub(crate) fn sentence_of(failure: &Failure, language: Language) -> String {
    match failure {
        Failure::Shown(_) => String::new(),
        Failure::Error(error) => sentence(error, language),
        Failure::Use(what) => what.of(language).to_owned(),
    }
}

/// Translates an error. Text from third-party programs is left unchanged.
pub(crate) fn sentence(error: &VerifyError, language: Language) -> String {
    proof_words::of(error, language).unwrap_or_else(|| match language {
        Language::En => error.to_string(),
        _ => of_source(error, language).unwrap_or_else(|| language.fault(&error.to_string())),
    })
}

/// Translates source errors whose English text is just a location and a cause, adding what is wrong with the location.
fn of_source(error: &VerifyError, language: Language) -> Option<String> {
    let (VerifyError::Source(error) | VerifyError::Download(DownloadError::Source(error))) = error else { return None };
    let (place, error) = match error {
        SourceError::Unreadable { place, what } => {
            let error = language.fault(what);
            return Some(say!(language, "cannot read {path}: {error}", path = place, error));
        }
        SourceError::Malformed { place, what } => (place, what.clone()),
        SourceError::Tile { place, error } => (place, error.to_string()),
        SourceError::Bundle { place, error } => (place, error.to_string()),
        _ => return None,
    };
    Some(say!(language, "{place} is damaged: {error}", place, error = language.fault(&error)))
}
