//! All failure handling: the [`Failure`] type, its translated messages, how it is printed, and the exit code. JSON
//! output carries the English message, because programs compare it.

use super::output::{Output, headline};
use serde::Serialize;
use std::fmt::Display;
use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use tamga_client::drafting::DraftError;
use tamga_client::source::{DownloadError, SourceError};
use tamga_client::verify::{FailureKind, VerifyError};
use tamga_ledger::audit::Check;
use tamga_ledger::court::CourtError;
use tamga_ledger::evidence::EvidenceError;

use tamga_ledger::note::{CheckpointVerifyError, KeyName};
use tamga_ledger::receipt::ReceiptError;
use tamga_words::{Language, say};

/// The reason a command exits with a nonzero code.
pub(crate) enum Failure {
    /// The failure has already been printed.
    Reported(FailureKind),
    /// A verification error that has not been printed yet.
    Verify(VerifyError),
    /// An unusable file or argument that has not been reported yet.
    Usage(LocalizedMessage),
}

/// A message in all three languages.
pub(crate) struct LocalizedMessage {
    ky: String,
    ru: String,
    en: String,
}

impl LocalizedMessage {
    pub(crate) fn get(&self, language: Language) -> &str {
        language.of(&self.ky, &self.ru, &self.en)
    }
}

impl Failure {
    /// Appends the list of built-in alternatives to an error about an unreadable file.
    pub(crate) fn with_builtin_names(self, known: &str) -> Self {
        match self {
            Self::Usage(message) => localized_error(|language| {
                let what = message.get(language);
                say!(language, "{what}; those that come with the program: {known}", what, known)
            }),
            other => other,
        }
    }
}

impl<E: Into<VerifyError>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Verify(error.into())
    }
}

/// The result of a command that prints its own output.
pub(crate) type CliResult = Result<(), Failure>;

fn exit_code(weight: FailureKind) -> ExitCode {
    match weight {
        FailureKind::Refuted => ExitCode::from(1),
        FailureKind::Unchecked => ExitCode::from(2),
    }
}

/// Wraps and translates an English error message from a library.
pub(crate) fn library_error(what: impl Display) -> Failure {
    let what = what.to_string();
    localized_error(|language| language.fault(&what))
}

/// Builds a usage failure from a function that produces the message in a given language.
pub(crate) fn localized_error(say: impl Fn(Language) -> String) -> Failure {
    Failure::Usage(LocalizedMessage { ky: say(Language::Ky), ru: say(Language::Ru), en: say(Language::En) })
}

/// Joins usage failures, one per line. If there is any other kind of failure, returns that alone.
pub(crate) fn join_errors(failures: impl IntoIterator<Item = Failure>) -> Failure {
    let mut sentences = Vec::new();
    for failure in failures {
        match failure {
            Failure::Usage(sentence) => sentences.push(sentence),
            other => return other,
        }
    }
    localized_error(|language| sentences.iter().map(|one| one.get(language)).collect::<Vec<_>>().join("\n"))
}

/// Builds a translated usage failure: `usage_error!("there is no unit {unit}", unit)`. Error messages in
/// placeholders are translated too.
macro_rules! usage_error {
    ($english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::support::error::localized_error(|language| {
            tamga_words::say!(
                language,
                $english
                $(, $name = language.fault(&tamga_words::say!(@ $name $(= $value)?).to_string()))*
            )
        })
    };
}
pub(crate) use usage_error;

/// Returns the failure for a file that cannot be read.
pub(crate) fn read_error(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    usage_error!("cannot read {path}: {error}", path, error)
}

/// Returns the failure for a file that cannot be written.
pub(crate) fn write_error(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    usage_error!("cannot write {path}: {error}", path, error)
}

/// Returns the failure for a file with invalid contents.
pub(crate) fn invalid_file(path: &Path, error: impl Display) -> Failure {
    let path = path.display();
    usage_error!("{path}: {error}", path, error)
}

/// Returns the failure for an organisation that is not in the election.
pub(crate) fn unknown_organisation(name: impl Display) -> Failure {
    usage_error!("there is no organisation “{name}”", name)
}

/// Returns the failure for a constituency that is not in the election.
pub(crate) fn unknown_constituency(number: u32) -> Failure {
    usage_error!("there is no constituency {number}", number)
}

/// Returns a failure's message, or an empty string if it has already been printed.
pub(crate) fn describe_failure(failure: &Failure, language: Language) -> String {
    match failure {
        Failure::Reported(_) => String::new(),
        Failure::Verify(error) => describe_verify_error(error, language),
        Failure::Usage(what) => what.get(language).to_owned(),
    }
}

/// Translates an error. Text from third-party programs is left unchanged.
pub(crate) fn describe_verify_error(error: &VerifyError, language: Language) -> String {
    describe_proof_error(error, language).unwrap_or_else(|| match language {
        Language::En => error.to_string(),
        _ => describe_source_error(error, language).unwrap_or_else(|| language.fault(&error.to_string())),
    })
}

/// Translates source errors whose English text is just a location and a cause, adding what is wrong with the location.
fn describe_source_error(error: &VerifyError, language: Language) -> Option<String> {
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

/// Converts an error from the drafting rules, which have their own translations.
pub(crate) fn draft_error(error: DraftError) -> Failure {
    match error {
        DraftError::Verify(error) => Failure::Verify(*error),
        error => localized_error(|language| error.message(language)),
    }
}

/// Returns the failure for counts that are still under embargo.
pub(crate) fn embargo_error(ends_ms: u64) -> Failure {
    draft_error(DraftError::Embargo { ends_ms })
}

/// The JSON output for a failure.
#[derive(Serialize)]
struct ErrorOutput {
    error: String,
    /// The number of the audit check that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u16>,
}

impl Output {
    /// Prints an answer with the outcome "refuted", and returns the matching failure.
    pub(crate) fn report_refutation<T: Serialize>(
        &self,
        command: &str,
        content: &T,
        text: impl FnOnce() -> String,
    ) -> Failure {
        self.print(command, "refuted", content, text);
        Failure::Reported(FailureKind::Refuted)
    }

    /// Prints a failure unless it was already printed, and returns the exit code.
    pub(crate) fn report_failure(&self, command: &str, failure: Failure) -> ExitCode {
        let language = self.language();
        let mut number = None;
        let (kind, text, error) = match failure {
            Failure::Reported(kind) => return exit_code(kind),
            Failure::Verify(error) => {
                number = error.check().map(Check::number);
                let prefix = match error.weight() {
                    FailureKind::Refuted => headline(false, language),
                    FailureKind::Unchecked => language.say("could not check"),
                };
                (error.weight(), format!("{prefix}: {}", describe_verify_error(&error, language)), error.to_string())
            }
            Failure::Usage(message) => {
                (FailureKind::Unchecked, format!("tamga {command}: {}", message.get(language)), message.en)
            }
        };
        if self.is_json() {
            let outcome = if kind == FailureKind::Refuted { "refuted" } else { "unchecked" };
            self.print(command, outcome, &ErrorOutput { error, number }, String::new);
        } else {
            let _ = writeln!(std::io::stderr(), "{text}");
        }
        exit_code(kind)
    }
}

/// Explains a file or checkpoint that fails verification or belongs to another election, giving the cause and what to
/// do. Returns `None` for other errors.
fn describe_proof_error(error: &VerifyError, language: Language) -> Option<String> {
    match error {
        VerifyError::OtherElection { pinned, found, title, rehearsal } => {
            let name = language.of(&title.ky, &title.ru, &title.en);
            let what = election_kind(*rehearsal, language);
            Some(say!(
                language,
                "this is of another election: “{name}”, {what}, election id {found}; you asked for {pinned}",
                name,
                what,
                found,
                pinned
            ))
        }
        VerifyError::NoReceipt(cause) => Some(language.fault(&cause.to_string())),
        other => describe_checkpoint_error(checkpoint_error(other)?, language),
    }
}

const fn election_kind(rehearsal: bool, language: Language) -> &'static str {
    match rehearsal {
        true => language.say("a rehearsal"),
        false => language.say("a real election"),
    }
}

const fn checkpoint_error(error: &VerifyError) -> Option<&CheckpointVerifyError> {
    match error {
        VerifyError::Checkpoint(error)
        | VerifyError::Receipt(ReceiptError::Checkpoint(error))
        | VerifyError::Court(CourtError::Checkpoint { error, .. })
        | VerifyError::Evidence(EvidenceError::Checkpoint(error)) => Some(error),
        _ => None,
    }
}

fn describe_checkpoint_error(error: &CheckpointVerifyError, language: Language) -> Option<String> {
    let hint = language.say(
        "if the organisations have changed who has to sign, their decisions are needed: give --history or --source",
    );
    Some(match error {
        CheckpointVerifyError::OtherOrigin { found, .. } => describe_other_ledger(found, language),
        CheckpointVerifyError::NoQuorum { organisations } => {
            let names: Vec<String> = organisations.iter().map(ToString::to_string).collect();
            let names = if names.is_empty() { "–".to_owned() } else { names.join(", ") };
            say!(language, "too few organisations have signed the checkpoint ({names}); {hint}", names, hint)
        }
        CheckpointVerifyError::NoLogSignature { .. } => {
            let what = language.say("no node that is known here has signed the checkpoint");
            format!("{what}; {hint}")
        }
        _ => return None,
    })
}

/// Describes another ledger by its origin, which shows whether it is a rehearsal and the start of its election id.
fn describe_other_ledger(origin: &KeyName, language: Language) -> String {
    let what = election_kind(origin.as_str().starts_with("rehearsal."), language);
    say!(language, "this is of another election: {origin}, {what}", origin, what)
}
