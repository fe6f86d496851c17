//! Reads a passphrase from a file, a file descriptor, the environment or the terminal. It is never taken from a
//! command-line argument, which every user of the machine could read.
//!
//! The passphrase is the first line of the input, without its line ending. It is read once, when the first key file
//! needs it, and reused for the rest of the run. This module calls the operating system directly, so it is meant for a
//! program's `main`.

use std::collections::BTreeSet;
use std::fmt;
use std::fs::File;
use std::io::{IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use zeroize::Zeroizing;

use crate::mode::check_mode;

/// The environment variable that may hold a passphrase. Prefer a file or a descriptor: a process's environment can be
/// read by its user and is inherited by child processes.
pub const PASSPHRASE_VARIABLE: &str = "TAMGA_PASSPHRASE";
/// The minimum length of a passphrase for new files, in characters.
pub const PASSPHRASE_CHARACTERS_MIN: usize = 12;
/// The maximum size of a passphrase file, in bytes.
const PASSPHRASE_BYTES_MAX: usize = 1_024;

/// Why a passphrase could not be obtained.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("passphrase")]
pub enum PassphraseError {
    /// No source of passphrases is available.
    #[error(
        "it is encrypted: give its passphrase with --passphrase-file, --passphrase-fd, {PASSPHRASE_VARIABLE}, or at a terminal"
    )]
    None,
    /// The passphrase could not be read from its file, file descriptor or terminal.
    #[error("cannot read the passphrase from {from}: {what}")]
    Unreadable {
        /// The name of the file, file descriptor or terminal that could not be read.
        from: String,
        /// A description of the failure.
        what: String,
    },
    /// The new passphrase is too short to be secure.
    #[error(
        "the new passphrase is too short: use at least {PASSPHRASE_CHARACTERS_MIN} characters; six random words work \
         well"
    )]
    Short,
    /// The new passphrase would be among an attacker's first guesses.
    #[error("the new passphrase is easy to guess: use four unrelated words")]
    Guessable,
    /// The two passphrases typed at the terminal do not match.
    #[error("the passphrases do not match")]
    Different,
}

/// A passphrase. It is zeroed on drop and never printed.
#[derive(Clone)]
pub struct Passphrase(Zeroizing<String>);

impl Passphrase {
    /// Creates a passphrase from the first line of `text`.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(Zeroizing::new(text.lines().next().unwrap_or_default().to_owned()))
    }

    /// Returns the secret text, for deriving a key or logging in to a device.
    #[must_use]
    pub fn as_str(&self) -> &str {
        self.0.trim_start_matches('\u{feff}')
    }

    /// Checks that the passphrase is fit to protect a new key. Commands and pages alike call this.
    ///
    /// # Errors
    /// Returns [`PassphraseError::Short`] or [`PassphraseError::Guessable`].
    pub fn check_strength(&self) -> Result<(), PassphraseError> {
        if self.as_str().chars().count() < PASSPHRASE_CHARACTERS_MIN {
            return Err(PassphraseError::Short);
        }
        if is_guessable(self.as_str()) { Err(PassphraseError::Guessable) } else { Ok(()) }
    }

    /// Returns the passphrase including its leading byte order mark, or `None` if it has no such mark.
    ///
    /// Earlier versions of Tamga treated the mark as part of the passphrase. Keys encrypted by those versions must
    /// remain readable.
    pub(crate) fn with_byte_order_mark(&self) -> Option<&str> {
        self.0.starts_with('\u{feff}').then_some(self.0.as_str())
    }
}

impl fmt::Debug for Passphrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Passphrase(..)")
    }
}

#[derive(Debug, Clone)]
enum PassphraseSource {
    Nowhere,
    Fixed(Passphrase),
    File(PathBuf),
    Descriptor(u32),
    Terminal,
}

/// A passphrase source that caches the passphrase after the first read. Clones share the cache.
#[derive(Debug, Clone)]
pub struct Passphrases {
    source: PassphraseSource,
    known: Arc<Mutex<Option<Passphrase>>>,
}

impl Default for Passphrases {
    fn default() -> Self {
        Self::nowhere()
    }
}

impl Passphrases {
    fn from_source(source: PassphraseSource) -> Self {
        Self { source, known: Arc::default() }
    }

    /// Creates a passphrase source that never supplies a passphrase. Use it when all keys are unencrypted.
    #[must_use]
    pub fn nowhere() -> Self {
        Self::from_source(PassphraseSource::Nowhere)
    }

    /// Creates a source that always returns the first line of `text`.
    #[must_use]
    pub fn fixed(text: &str) -> Self {
        Self::from_source(PassphraseSource::Fixed(Passphrase::new(text)))
    }

    /// Chooses the first available source out of `file`, `descriptor`, the environment and the terminal.
    #[must_use]
    pub fn choose(file: Option<&Path>, descriptor: Option<u32>) -> Self {
        let variable = || std::env::var(PASSPHRASE_VARIABLE).ok().map(Zeroizing::new);
        match (file, descriptor) {
            (Some(path), _) => Self::from_source(PassphraseSource::File(path.to_owned())),
            (None, Some(number)) => Self::from_source(PassphraseSource::Descriptor(number)),
            (None, None) => match variable() {
                Some(text) => Self::fixed(&text),
                None if std::io::stdin().is_terminal() => Self::from_source(PassphraseSource::Terminal),
                None => Self::nowhere(),
            },
        }
    }

    /// Chooses the source of a replacement passphrase. The terminal takes priority over the environment, which may
    /// still hold the old passphrase.
    #[must_use]
    pub fn choose_new(file: Option<&Path>) -> Self {
        if file.is_none() && std::io::stdin().is_terminal() {
            Self::from_source(PassphraseSource::Terminal)
        } else {
            Self::choose(file, None)
        }
    }

    /// Returns whether a passphrase source is configured.
    #[must_use]
    pub const fn are_somewhere(&self) -> bool {
        !matches!(self.source, PassphraseSource::Nowhere)
    }

    /// Returns the passphrase for decrypting existing key files.
    ///
    /// # Errors
    /// Returns a [`PassphraseError`] if there is no source or it cannot be read.
    pub fn get(&self) -> Result<Passphrase, PassphraseError> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = &*known {
            return Ok(known.clone());
        }
        let found = self.ask("Passphrase: ")?;
        *known = Some(found.clone());
        Ok(found)
    }

    /// Returns the passphrase for encrypting new key files. At a terminal it has to be typed twice.
    ///
    /// # Errors
    /// Returns a [`PassphraseError`] if the passphrase cannot be read, is weak or was not repeated correctly.
    pub fn get_new(&self) -> Result<Passphrase, PassphraseError> {
        let found = if matches!(self.source, PassphraseSource::Terminal) {
            let first = self.ask("New passphrase: ")?;
            let again = self.ask("Once more: ")?;
            if first.as_str() != again.as_str() {
                return Err(PassphraseError::Different);
            }
            *self.known.lock().unwrap_or_else(PoisonError::into_inner) = Some(first.clone());
            first
        } else {
            self.get()?
        };
        match found.check_strength() {
            // A practice election's keys share one published passphrase, and open nowhere else.
            Err(PassphraseError::Guessable) if tamga_platform::practice::is_active() => Ok(found),
            checked => checked.map(|()| found),
        }
    }

    fn ask(&self, prompt: &str) -> Result<Passphrase, PassphraseError> {
        match &self.source {
            PassphraseSource::Nowhere => Err(PassphraseError::None),
            PassphraseSource::Fixed(passphrase) => Ok(passphrase.clone()),
            PassphraseSource::File(path) => {
                let from = path.display().to_string();
                check_mode(path)
                    .map_err(|error| PassphraseError::Unreadable { from: from.clone(), what: error.to_string() })?;
                read(path, from)
            }
            PassphraseSource::Descriptor(number) => {
                read(&tamga_platform::paths::descriptor_path(number), format!("file descriptor {number}"))
            }
            PassphraseSource::Terminal => match rpassword::prompt_password(prompt) {
                Ok(text) => Ok(Passphrase::new(&Zeroizing::new(text))),
                Err(error) => {
                    Err(PassphraseError::Unreadable { from: "the terminal".to_owned(), what: error.to_string() })
                }
            },
        }
    }
}

fn read(path: &Path, from: String) -> Result<Passphrase, PassphraseError> {
    let unreadable = |what: String| PassphraseError::Unreadable { from: from.clone(), what };
    let mut bytes = Zeroizing::new(Vec::with_capacity(PASSPHRASE_BYTES_MAX + 1));
    let file = File::open(path).map_err(|error| unreadable(error.to_string()))?;
    file.take(PASSPHRASE_BYTES_MAX as u64 + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| unreadable(error.to_string()))?;
    if bytes.len() > PASSPHRASE_BYTES_MAX {
        return Err(unreadable(format!("it is longer than {PASSPHRASE_BYTES_MAX} bytes")));
    }
    let decoded = crate::decode_text(&bytes).ok_or_else(|| unreadable("it is not text".to_owned()))?;
    // UTF-8 input keeps its byte order mark here: see `with_byte_order_mark`.
    match Passphrase::new(std::str::from_utf8(&bytes).unwrap_or(&decoded)) {
        passphrase if passphrase.as_str().is_empty() => Err(unreadable("its first line is empty".to_owned())),
        passphrase => Ok(passphrase),
    }
}

/// Whether a passphrase has hardly any different characters, has no letter, or runs along the keyboard or the alphabet.
fn is_guessable(passphrase: &str) -> bool {
    const RUNS: [&str; 4] = [
        "qwertyuiopasdfghjklzxcvbnm",
        "йцукенгшщзхъфывапролджэячсмитьбю",
        "abcdefghijklmnopqrstuvwxyz",
        "абвгдеёжзийклмнопрст",
    ];
    let letters: String = passphrase.to_lowercase().chars().filter(|key| key.is_alphabetic()).collect();
    passphrase.chars().collect::<BTreeSet<_>>().len() < 6 || RUNS.iter().any(|run| run.contains(&letters))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeats_digits_and_keyboard_runs_are_not_passphrases() {
        for weak in ["111111111111", "abababababab", "199012310001", "qwertyuiop12", "Йцукенгшщзхъ"] {
            assert!(matches!(Passphrases::fixed(weak).get_new(), Err(PassphraseError::Guessable)), "{weak}");
        }
        assert!(Passphrases::fixed("тоо суу талаа бир").get_new().is_ok());
    }
}
