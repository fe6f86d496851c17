//! Translates the command line's `--help` and usage errors, since clap only produces English.

use crate::{Language, say};
use clap::builder::PossibleValue;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{Command, Parser, ValueEnum};
use std::error::Error as _;
use std::ffi::{OsStr, OsString};
use std::io::{IsTerminal as _, Write as _};

impl ValueEnum for Language {
    fn value_variants<'a>() -> &'a [Self] {
        &Self::ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        Some(PossibleValue::new(self.code()))
    }
}

/// Parses a program's arguments. The first element of `words` is the program's name.
///
/// # Errors
/// Returns an error if the arguments are invalid or `--help` was requested. Pass it to [`end`] to print it.
pub fn parse<A: Parser>(words: &[OsString]) -> Result<A, Error> {
    let mut command = A::command();
    let language = language(words);
    if language != Language::En {
        command = translate_help(command, language);
    }
    command.try_get_matches_from(words).and_then(|matches| A::from_arg_matches(&matches))
}

/// Prints the help or usage error and exits.
pub fn end(error: &Error, words: &[OsString]) -> ! {
    let language = language(words);
    if language == Language::En && error.kind() != ErrorKind::ValueValidation {
        error.exit();
    }
    let text = render_error(error, language);
    // Ignore write errors such as a closed pipe.
    let _ = if error.use_stderr() { write!(std::io::stderr(), "{text}") } else { write!(std::io::stdout(), "{text}") };
    std::process::exit(error.exit_code());
}

/// Returns the requested language. This runs before argument parsing, so that usage errors are translated too.
#[must_use]
pub fn language(words: &[OsString]) -> Language {
    requested_language(words, std::env::var_os("TAMGA_LANG"))
}

fn requested_language(words: &[OsString], environment: Option<OsString>) -> Language {
    let mut language = environment.as_deref().and_then(OsStr::to_str);
    let mut words = words.iter().map(|word| word.to_str().unwrap_or_default()).take_while(|word| *word != "--");
    while let Some(word) = words.next() {
        if word == "--lang" {
            language = words.next();
        } else if let Some(code) = word.strip_prefix("--lang=") {
            language = Some(code);
        }
    }
    language.and_then(Language::from_code).unwrap_or(Language::En)
}

/// The message context of `--help` texts in the `.po` files.
const HELP: &str = "help";

fn translate_help(mut command: Command, language: Language) -> Command {
    let text = |english: Option<&clap::builder::StyledStr>| language.translated(HELP, &english?.to_string());
    if let Some(about) = text(command.get_about()) {
        command = command.about(about);
    }
    if let Some(about) = text(command.get_long_about()) {
        command = command.long_about(about);
    }
    if let Some(after) = text(command.get_after_help()) {
        command = command.after_help(after);
    }
    command = command.mut_args(|mut argument| {
        if let Some(help) = text(argument.get_help()) {
            argument = argument.help(help);
        }
        if let Some(help) = text(argument.get_long_help()) {
            argument = argument.long_help(help);
        }
        argument
    });
    let names: Vec<String> = command.get_subcommands().map(|one| one.get_name().to_owned()).collect();
    names.into_iter().fold(command, |command, name| command.mut_subcommand(name, |one| translate_help(one, language)))
}

/// Returns the `--help` texts that lack a translation.
#[must_use]
pub fn untranslated(command: &Command) -> Vec<String> {
    let arguments = command.get_arguments().flat_map(|argument| {
        let values = argument.get_possible_values();
        let own = [argument.get_help(), argument.get_long_help()].into_iter().flatten().map(ToString::to_string);
        own.chain(values.iter().filter_map(|one| one.get_help()).map(ToString::to_string)).collect::<Vec<_>>()
    });
    let own = [command.get_about(), command.get_long_about(), command.get_after_help()];
    let texts = own.into_iter().flatten().map(ToString::to_string).chain(arguments);
    let missing = |text: &String| [Language::Ky, Language::Ru].iter().any(|one| one.translated(HELP, text).is_none());
    texts.filter(missing).chain(command.get_subcommands().flat_map(untranslated)).collect()
}

/// Renders clap's output with its built-in phrases translated.
fn render_error(error: &Error, language: Language) -> String {
    let coloured = if error.use_stderr() { std::io::stderr().is_terminal() } else { std::io::stdout().is_terminal() }
        && std::env::var_os("NO_COLOR").is_none();
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            let text = error.render();
            translate_labels(if coloured { text.ansi().to_string() } else { text.to_string() }, language)
        }
        ErrorKind::ValueValidation if language == Language::En => {
            let cause = error.source().map(ToString::to_string).unwrap_or_default();
            error.to_string().replacen(&cause, &language.translate_error(&cause), 1)
        }
        _ => {
            let usage = match error.get(ContextKind::Usage) {
                Some(ContextValue::StyledStr(usage)) => translate_labels(usage.to_string(), language) + "\n\n",
                _ => String::new(),
            };
            let heading = language.say_as("help", "error:");
            let more = language.say_as("help", "For more information, try '--help'.");
            format!("{heading} {}\n\n{usage}{more}\n", describe_usage_error(error, language))
        }
    }
}

/// Translates clap's built-in headings and labels.
fn translate_labels(text: String, language: Language) -> String {
    let words = [
        ("Usage:", language.say_as("help", "Usage:")),
        ("Commands:", language.say_as("help", "Commands:")),
        ("Arguments:", language.say_as("help", "Arguments:")),
        ("Options:", language.say_as("help", "Options:")),
        ("Possible values:", language.say_as("help", "Possible values:")),
        ("[possible values: ", language.say_as("help", "[possible values: ")),
        ("[default: ", language.say_as("help", "[default: ")),
        ("[env: ", language.say_as("help", "[env: ")),
        ("[OPTIONS]", language.say_as("help", "[OPTIONS]")),
        ("<COMMAND>", language.say_as("help", "<COMMAND>")),
        ("(see more with '--help')", language.say_as("help", "(see more with '--help')")),
        ("(see a summary with '-h')", language.say_as("help", "(see a summary with '-h')")),
        ("Print help", language.say_as("help", "Print help")),
        ("Print version", language.say_as("help", "Print version")),
        (
            "Print this message or the help of the given subcommand(s)",
            language.say_as("help", "Print this message or the help of the given subcommand(s)"),
        ),
    ];
    let text = words.into_iter().fold(text, |text, (english, own)| text.replace(english, own));
    // An option's possible values are described on separate lines, as in "- link:  The unit has no connection".
    let line = |line: &str| match line.split_once("- ").and_then(|(_, value)| value.split_once(':')) {
        Some((_, english)) => match language.translated(HELP, english.trim()) {
            Some(own) => line.replace(english.trim(), own),
            None => line.to_owned(),
        },
        None => line.to_owned(),
    };
    text.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

fn describe_usage_error(error: &Error, language: Language) -> String {
    let given = |kind| error.get(kind).map(ToString::to_string).unwrap_or_default();
    let argument = given(ContextKind::InvalidArg);
    let value = given(ContextKind::InvalidValue);
    let text = match error.kind() {
        ErrorKind::UnknownArgument => say!(language, "unexpected argument “{argument}”", argument),
        ErrorKind::InvalidSubcommand => {
            let command = given(ContextKind::InvalidSubcommand);
            say!(language, "unknown command “{command}”", command)
        }
        ErrorKind::MissingSubcommand => {
            let commands = given(ContextKind::ValidSubcommand);
            say!(language, "a command is required: one of {commands}", commands)
        }
        ErrorKind::MissingRequiredArgument => say!(language, "missing: {argument}", argument),
        ErrorKind::ArgumentConflict => {
            let other = given(ContextKind::PriorArg);
            say!(language, "{argument} cannot be used together with {other}", argument, other)
        }
        ErrorKind::InvalidValue if value.is_empty() => say!(language, "{argument} needs a value", argument),
        ErrorKind::InvalidValue => {
            let values = given(ContextKind::ValidValue);
            say!(language, "{argument}: “{value}” is not one of {values}", argument, value, values)
        }
        ErrorKind::ValueValidation => {
            let what = error.source().map(|source| language.translate_error(&source.to_string())).unwrap_or_default();
            say!(language, "{argument}: invalid value “{value}”: {what}", argument, value, what)
        }
        _ => error.to_string(),
    };
    let meant = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    match meant.into_iter().map(given).find(|meant| !meant.is_empty()) {
        Some(meant) => text + &say!(language, "; perhaps {meant} was meant", meant),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn language_is_detected_before_the_arguments_are_parsed() {
        let found = |arguments: &[&str], environment: Option<&str>| {
            let words: Vec<OsString> = arguments.iter().map(OsString::from).collect();
            requested_language(&words, environment.map(OsString::from))
        };
        assert_eq!(found(&["day", "--lang", "ru", "--help"], Some("ky")), Language::Ru);
        assert_eq!(found(&["--lang=ky", "nonsense"], None), Language::Ky);
        assert_eq!(found(&["audit"], Some("ru")), Language::Ru);
        assert_eq!(found(&["audit", "--", "--lang", "ru"], None), Language::En);
    }
}
