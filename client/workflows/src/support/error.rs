//! All failure handling: the [`Failure`] type, its translated messages, how it is printed, and the exit code.

use super::session::{Session, headline};
use serde::Serialize;
use std::fmt::Display;
use std::path::Path;
use std::process::ExitCode;
use tamga_author::drafting::DraftError;
use tamga_ledger::audit::Check;
use tamga_ledger::court::CourtError;
use tamga_ledger::evidence::EvidenceError;
use tamga_verify::source::{DownloadError, SourceError};
use tamga_verify::verify::{Everyday, FailureKind, NoReceipt, Refutation, VerifyError};

use tamga_ledger::note::{CheckpointVerifyError, KeyName};
use tamga_ledger::receipt::ReceiptError;
use tamga_words::{Language, ToMessage, error_code, say};

/// The reason a command exits with a nonzero code.
pub enum Failure {
    /// The failure has already been printed.
    Reported(FailureKind),
    /// A verification error that has not been printed yet.
    Verify(VerifyError),
    /// An error about an unusable file or argument. The message has not been printed yet.
    Usage(LocalizedMessage),
}

/// An error's code, and its message in all three languages.
pub struct LocalizedMessage {
    code: &'static str,
    ky: String,
    ru: String,
    en: String,
}

impl LocalizedMessage {
    /// Returns a failure with the same code, whose message in each language has been transformed by `change`.
    fn map(&self, change: impl Fn(&str, Language) -> String) -> Failure {
        let [ky, ru, en] = Language::ALL.map(|language| change(self.get(language), language));
        Failure::Usage(Self { code: self.code, ky, ru, en })
    }

    pub fn get(&self, language: Language) -> &str {
        language.select(&self.ky, &self.ru, &self.en)
    }
}

impl Failure {
    /// Returns whether a PIN or passphrase was rejected.
    pub fn is_rejected_secret(&self) -> bool {
        matches!(self, Self::Usage(LocalizedMessage { code: "key_file.pin" | "encrypt.passphrase", .. }))
    }

    /// Extends an error about an unreadable file with `known`, a list of built-in names that the user could pass
    /// instead.
    pub fn with_builtin_names(self, known: &str) -> Self {
        match self {
            Self::Usage(message) => {
                message.map(|what, language| say!(language, "{what}; built in: {known}", what, known))
            }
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
pub type CliResult = Result<(), Failure>;

fn exit_code(weight: FailureKind) -> ExitCode {
    match weight {
        FailureKind::Refuted => ExitCode::from(1),
        FailureKind::Unchecked => ExitCode::from(2),
    }
}

/// Returns the `outcome` that JSON output gives for a failure.
const fn outcome_name(kind: FailureKind) -> &'static str {
    match kind {
        FailureKind::Refuted => "refuted",
        FailureKind::Unchecked => "unchecked",
    }
}

/// Wraps and translates an error from a library.
pub fn library_error(error: impl ToMessage) -> Failure {
    localized_error(error_code(&error), |language| language.translate_error(&error))
}

/// Builds a usage failure from its code and a function that produces the message in a given language.
pub fn localized_error(code: &'static str, say: impl Fn(Language) -> String) -> Failure {
    let [ky, ru, en] = Language::ALL.map(&say);
    Failure::Usage(LocalizedMessage { code, ky, ru, en })
}

/// Combines several usage failures into one, with one message per line and the first failure's code. If there is a
/// failure of any other kind, returns the first such failure instead.
pub fn join_errors(failures: impl IntoIterator<Item = Failure>) -> Failure {
    let mut messages = Vec::new();
    for failure in failures {
        match failure {
            Failure::Usage(message) => messages.push(message),
            other => return other,
        }
    }
    let join = |text: &dyn Fn(&LocalizedMessage) -> &str| messages.iter().map(text).collect::<Vec<_>>().join("\n");
    let [ky, ru, en] = Language::ALL.map(|language| join(&|message| message.get(language)));
    let code = messages.first().map_or("other", |message| message.code);
    Failure::Usage(LocalizedMessage { code, ky, ru, en })
}

/// Builds a usage failure from its code, its English text and the values of its placeholders:
/// `usage_error!("cli.unknown_unit", "there is no unit {unit}", unit)`. Errors among the values are translated too.
#[macro_export]
macro_rules! usage_error {
    ($code:literal, $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        const { tamga_words::check($english, &[$(stringify!($name)),*]) };
        let arguments = vec![$((stringify!($name), tamga_words::message!(*tamga_words::say!(@ $name $(= $value)?)))),*];
        $crate::support::error::library_error(tamga_words::Message::Coded { code: $code, template: $english, arguments })
    }};
}
pub use usage_error;

/// Returns the failure for a file that cannot be read.
pub fn read_error(path: &Path, error: impl ToMessage) -> Failure {
    let path = path.display();
    usage_error!("cli.read_failed", "cannot read {path}: {error}", path, error)
}

/// Returns the failure for a file that cannot be written.
pub fn write_error(path: &Path, error: impl ToMessage) -> Failure {
    let path = path.display();
    usage_error!("cli.write_failed", "cannot write {path}: {error}", path, error)
}

/// Returns the failure for a file with invalid contents.
pub fn invalid_file(path: &Path, error: impl ToMessage) -> Failure {
    let path = path.display();
    usage_error!("cli.invalid_file", "{path}: {error}", path, error)
}

/// Returns the failure for a checkpoint that the user has saved in a file. Unless it is false, the message names the
/// file, so that nobody suspects the ledger's source.
pub(crate) fn saved_checkpoint_error(path: &Path, error: CheckpointVerifyError) -> Failure {
    let is_foreign = matches!(error, CheckpointVerifyError::OtherOrigin { .. });
    let error = VerifyError::from(error);
    if is_foreign || Refutation::from_error(&error).is_some() {
        return Failure::Verify(error);
    }
    localized_error(error_code(&error), |language| {
        say!(language, "{path}: {error}", path = path.display(), error = describe_verify_error(&error, language))
    })
}

/// Returns the failure for an organisation that is not in the election.
pub(crate) fn unknown_organisation(name: impl Display) -> Failure {
    usage_error!("cli.unknown_organisation", "there is no organisation “{name}”", name)
}

/// Returns the failure for a constituency that is not in the election.
pub fn unknown_constituency(number: u32) -> Failure {
    usage_error!("cli.unknown_constituency", "there is no constituency {number}", number)
}

/// Returns a failure's message, or an empty string if it has already been printed.
pub fn describe_failure(failure: &Failure, language: Language) -> String {
    match failure {
        Failure::Reported(_) => String::new(),
        Failure::Verify(error) => describe_verify_error(error, language),
        Failure::Usage(what) => what.get(language).to_owned(),
    }
}

/// Translates a verification error into `language`. Any quoted text from third-party software stays untranslated.
pub fn describe_verify_error(error: &VerifyError, language: Language) -> String {
    describe_proof_error(error, language)
        .or_else(|| describe_source_error(error, language).filter(|_| language != Language::En))
        .unwrap_or_else(|| language.translate_error(error))
}

/// Translates an error from a ledger source, and says whether the source is unreadable or damaged. The error's own text
/// gives only a location and a cause.
fn describe_source_error(error: &VerifyError, language: Language) -> Option<String> {
    let (VerifyError::Source(error) | VerifyError::Download(DownloadError::Source(error))) = error else { return None };
    let (place, error) = match error {
        SourceError::Unreadable { place, what } => {
            let error = language.translate_error(what);
            return Some(say!(language, "cannot read {path}: {error}", path = place, error));
        }
        SourceError::Malformed { place, what } => (place, what.to_message()),
        SourceError::Tile { place, error } => (place, error.to_message()),
        SourceError::Bundle { place, error } => (place, error.to_message()),
        _ => return None,
    };
    Some(say!(language, "{place} is damaged: {error}", place, error = language.translate_error(&error)))
}

/// Converts an error from drafting a record into a `Failure`. These errors have their own translations.
pub fn draft_error(error: DraftError) -> Failure {
    match error {
        DraftError::Verify(error) => Failure::Verify(*error),
        error => localized_error(error.code(), |language| error.message(language)),
    }
}

/// Returns the error for an attempt to submit vote counts during the embargo.
pub(crate) fn embargo_error(ends_ms: u64) -> Failure {
    draft_error(DraftError::Embargo { ends_ms })
}

/// The JSON output for a failure.
#[derive(Serialize)]
struct ErrorOutput {
    /// A stable error code that scripts and other programs can match on.
    code: &'static str,
    /// The human-readable message, in English. Its wording may change between releases.
    message: String,
    /// The error alone, without the advice that `message` may add.
    error: String,
    /// The number of the audit check that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u16>,
}

impl ErrorOutput {
    fn from_verify_error(error: &VerifyError) -> Self {
        Self {
            code: error_code(error),
            message: describe_verify_error(error, Language::En),
            error: error.to_string(),
            number: error.check().map(Check::number),
        }
    }
}

impl Session {
    /// Prints a command's result with the outcome "refuted" (proven false), and returns the matching failure.
    pub(crate) fn report_refutation<T: Serialize>(
        &self,
        command: &str,
        content: &T,
        text: impl FnOnce() -> String,
    ) -> Failure {
        self.print(command, "refuted", content, text);
        Failure::Reported(FailureKind::Refuted)
    }

    /// Prints a command's result with the outcome "verified" if it `holds`. Otherwise reports it as refuted.
    pub(crate) fn report_check<T: Serialize>(
        &self,
        command: &str,
        holds: bool,
        content: &T,
        text: impl FnOnce() -> String,
    ) -> CliResult {
        if !holds {
            return Err(self.report_refutation(command, content, text));
        }
        self.print_verified(command, content, text);
        Ok(())
    }

    /// Prints the result of a check that did not pass, and returns the matching failure. The outcome is "refuted" only
    /// if there is a refutation, and "unchecked" otherwise.
    pub fn report_failed_check<T: Serialize>(
        &self,
        command: &str,
        refutation: Option<Refutation>,
        content: &T,
        text: impl FnOnce() -> String,
    ) -> Failure {
        let kind = FailureKind::from_refutation(refutation);
        self.print(command, outcome_name(kind), content, text);
        Failure::Reported(kind)
    }

    /// Prints a failure unless it was already printed, and returns the exit code.
    pub fn report_failure(&self, command: &str, failure: Failure) -> ExitCode {
        let language = self.language();
        let (kind, text, error) = match failure {
            Failure::Reported(kind) => return exit_code(kind),
            Failure::Verify(error) => {
                let cause = describe_verify_error(&error, language);
                let text = match Refutation::from_error(&error) {
                    Some(refutation) => {
                        format!("{}: {cause}\n  {}", headline(false, language), refutation.describe(language))
                    }
                    None => format!("{}: {cause}{}", language.say("could not check"), advise(&error, self)),
                };
                (error.weight(), text, ErrorOutput::from_verify_error(&error))
            }
            Failure::Usage(message) => {
                let text = format!("tamga {command}: {}", message.get(language));
                let LocalizedMessage { code, en, .. } = message;
                (FailureKind::Unchecked, text, ErrorOutput { code, message: en.clone(), error: en, number: None })
            }
        };
        if self.is_json() {
            self.print(command, outcome_name(kind), &error, String::new);
        } else {
            self.print_notice(&text);
        }
        exit_code(kind)
    }
}

/// Returns a further line that says what to try, if the ledger's source has caused an error. Otherwise it is empty.
pub fn advise(error: &VerifyError, session: &Session) -> String {
    let is_of_source = match error {
        VerifyError::Source(error) | VerifyError::Download(DownloadError::Source(error)) => {
            let is_named =
                session.last_source_name().is_some_and(|name| error.to_string().starts_with(&format!("{name}/")));
            is_named && !matches!(error, SourceError::Moved { .. })
        }
        VerifyError::Checkpoint(CheckpointVerifyError::OtherOrigin { .. }) => false,
        VerifyError::Checkpoint(_) | VerifyError::History(_) | VerifyError::Trust(_) | VerifyError::Behind { .. } => {
            true
        }
        _ => false,
    };
    let advice = session.suggest_other_source().filter(|_| is_of_source);
    advice.map(|advice| format!("\n  {advice}")).unwrap_or_default()
}

/// Explains why a file or checkpoint failed verification or belongs to another election, and what the user can do.
/// Returns `None` for all other errors.
fn describe_proof_error(error: &VerifyError, language: Language) -> Option<String> {
    match error {
        VerifyError::OtherElection { pinned, found, title, rehearsal } => {
            let name = language.select(&title.ky, &title.ru, &title.en);
            let what = election_kind(*rehearsal, language);
            Some(say!(
                language,
                "this belongs to another election: “{name}”, {what}, genesis digest {found}; you asked for {pinned}",
                name,
                what,
                found,
                pinned
            ))
        }
        VerifyError::NoReceipt(cause @ NoReceipt::Everyday(Everyday::Pdf | Everyday::Picture)) => {
            let hint = language.say("If it is a scan, look for its record with: tamga verify FILE --ledger LEDGER");
            Some(format!("{}. {hint}", language.translate_error(&cause)))
        }
        VerifyError::NoReceipt(cause) => Some(language.translate_error(&cause)),
        VerifyError::Checkpoint(error) => {
            let hint = language.say("the file may be cut short, or the organisations' decisions may be missing");
            describe_checkpoint_error(error, hint, language)
        }
        other => {
            let hint = language.say(
                "if the organisations have changed who has to sign, their decisions are needed: pass --history or --ledger",
            );
            describe_checkpoint_error(checkpoint_error(other)?, hint, language)
        }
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
        VerifyError::Receipt(ReceiptError::Checkpoint(error))
        | VerifyError::Court(CourtError::Checkpoint { error, .. })
        | VerifyError::Evidence(EvidenceError::Checkpoint(error)) => Some(error),
        _ => None,
    }
}

fn describe_checkpoint_error(error: &CheckpointVerifyError, hint: &str, language: Language) -> Option<String> {
    Some(match error {
        CheckpointVerifyError::OtherOrigin { found, .. } => describe_other_ledger(found, language),
        CheckpointVerifyError::NoQuorum { organisations } => {
            let names: Vec<String> = organisations.iter().map(ToString::to_string).collect();
            let names = if names.is_empty() { "–".to_owned() } else { names.join(", ") };
            say!(language, "too few organisations have signed the checkpoint ({names}); {hint}", names, hint)
        }
        CheckpointVerifyError::NoLogSignature { .. } => {
            let what = language.say("no known node has signed the checkpoint");
            format!("{what}; {hint}")
        }
        _ => return None,
    })
}

/// Formats the error for a checkpoint that belongs to another election. The message quotes the ledger's origin, which
/// includes the start of the genesis digest, and says whether that election is a rehearsal.
fn describe_other_ledger(origin: &KeyName, language: Language) -> String {
    let what = election_kind(origin.as_str().starts_with("rehearsal."), language);
    say!(language, "this belongs to another election: {origin}, {what}", origin, what)
}
