//! Lays out `tamga --help`: what the program is, its main commands, and the others by role.

use crate::commands::args::Arguments;
use clap::builder::StyledStr;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser};
use std::ffi::OsString;
use std::fmt::Write as _;
use tamga_words::Language;
use tamga_words::arguments::language;

/// The column at which help text wraps. It matches the `max_term_width` setting on [`Arguments`].
const WIDTH_MAX: usize = 100;

/// The commands that the first screen lists.
const MAIN_COMMANDS: [&str; 7] = ["practice", "start", "trust", "verify", "audit", "results", "bundle"];

/// The examples at the end of a command's help. They need no translation.
const EXAMPLES: [(&str, &[&str]); 3] = [
    (
        "verify",
        &[
            "receipt.tamga --genesis DIGEST",
            "3JMV3-9V001 --ledger https://results.example --genesis DIGEST",
            "station-12.tamga --ledger kg-2025 --html report.html",
        ],
    ),
    ("audit", &["https://results.example --genesis DIGEST", "kg-2025 --html report.html"]),
    (
        "bundle",
        &[
            "https://results.example --genesis DIGEST --station 12 --out station-12.tamga",
            "kg-2025 --constituency 3 --out constituency-3.tamga",
        ],
    ),
];

/// The program's arguments, with the grouped help screen in place of clap's single list of commands.
pub(crate) struct WithGroupedHelp(pub(crate) Arguments);

impl Parser for WithGroupedHelp {}

impl CommandFactory for WithGroupedHelp {
    fn command() -> clap::Command {
        // clap passes no context to this function, so the language is read from the process's arguments.
        let args: Vec<OsString> = std::env::args_os().collect();
        with_grouped_help(Arguments::command(), language(&args))
    }

    fn command_for_update() -> clap::Command {
        Arguments::command_for_update()
    }
}

impl FromArgMatches for WithGroupedHelp {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Arguments::from_arg_matches(matches).map(Self)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.update_from_arg_matches(matches)
    }
}

/// Returns the heading and the names of each group of the other commands, in the order in which they are shown.
const fn groups(language: Language) -> [(&'static str, &'static [&'static str]); 7] {
    [
        (language.say_as("help", "Work in a browser:"), &["office", "inbox"]),
        (language.say_as("help", "Verify an election:"), &["prove", "checkpoint", "paper-audit"]),
        (
            language.say_as("help", "Examine the results:"),
            &["unit", "tables", "anomalies", "custody", "protocols", "analyse", "export"],
        ),
        (language.say_as("help", "Copy and monitor a ledger:"), &["status", "log", "download", "mirror", "watch"]),
        (language.say_as("help", "Prepare an election:"), &["election", "ceremony", "key"]),
        (language.say_as("help", "Manage the voter roll:"), &["roll", "registry"]),
        (
            language.say_as("help", "Run the vote and the count:"),
            &["station", "commission", "enrolment", "record", "documents", "holders"],
        ),
    ]
}

/// Lists the commands in groups, sets the global options apart, and adds the examples. This does not affect the
/// commands themselves, shell completions or man pages.
fn with_grouped_help(command: clap::Command, language: Language) -> clap::Command {
    let header = *command.get_styles().get_header();
    let heading = |text: &str| format!("{header}{text}{header:#}\n");
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    let main = (language.say_as("help", "Commands:"), &MAIN_COMMANDS[..]);
    for (title, names) in [main].into_iter().chain(groups(language)) {
        let _ = writeln!(text, "{}{}", heading(title), list_commands(&command, names, language).ansi());
    }
    let global = language.say_as("help", "Global options");
    let _ = writeln!(text, "{}{}", heading(&format!("{global}:")), list_options(&command, language).ansi());
    text += language.say_as("help", "Run 'tamga help COMMAND' to learn more about a command.");
    // Few commands ever wait, so only the list above mentions that option.
    let command = command.mut_args(|option| option.help_heading(global)).mut_arg("wait", |option| option.hide(true));
    EXAMPLES.into_iter().fold(command.help_template(text), |command, (name, examples)| {
        let lines: String = examples.iter().map(|words| format!("  tamga {name} {words}\n")).collect();
        let after = heading(language.say_as("help", "Examples:")) + lines.trim_end();
        command.mut_subcommand(name, |own| own.after_help(after))
    })
}

/// Renders the program's own options with their descriptions.
fn list_options(program: &clap::Command, language: Language) -> StyledStr {
    let options = program.get_arguments().map(|option| {
        let help = option.get_help().map(ToString::to_string).unwrap_or_default();
        option.clone().help(language.say_as("help", &help).to_owned())
    });
    let group = clap::Command::new("group").args(options).version("0");
    group.max_term_width(WIDTH_MAX).help_template("{options}").render_help()
}

/// Renders the named commands with their descriptions. clap does the alignment and wrapping.
fn list_commands(program: &clap::Command, names: &[&'static str], language: Language) -> StyledStr {
    let entries = names.iter().enumerate().map(|(order, name)| {
        let about = program.find_subcommand(name).and_then(clap::Command::get_about);
        let about = about.map(ToString::to_string).unwrap_or_default();
        clap::Command::new(*name).about(language.say_as("help", &about).to_owned()).display_order(order)
    });
    let group = clap::Command::new("group").subcommands(entries).disable_help_subcommand(true);
    group.max_term_width(WIDTH_MAX).help_template("{subcommands}").render_help()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_in_exactly_one_group_of_at_most_eight() {
        let mut grouped = MAIN_COMMANDS.to_vec();
        for (title, names) in groups(Language::En) {
            assert!(names.len() <= 8, "{title}");
            grouped.extend(names);
        }
        grouped.sort_unstable();
        let program = Arguments::command();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible: Vec<&str> = visible.map(clap::Command::get_name).collect();
        visible.sort_unstable();
        assert_eq!(grouped, visible);
    }

    #[test]
    fn help_says_what_the_program_is_and_shows_the_main_commands_on_one_screen() {
        for language in Language::ALL {
            let help = with_grouped_help(Arguments::command(), language).render_long_help().to_string();
            assert!(help.starts_with("Tamga is "), "{help}");
            let screen = help.lines().take(24).collect::<Vec<_>>().join("\n");
            assert!(MAIN_COMMANDS.iter().all(|name| screen.contains(&format!("\n  {name}  "))), "{screen}");
            for (title, names) in groups(language) {
                let group = help.split_once(&format!("\n{title}")).unwrap().1.split("\n\n").next().unwrap();
                assert!(names.iter().all(|name| group.contains(&format!("\n  {name}  "))), "{group}");
            }
            assert!(help.contains("--wait <SECONDS>"), "{help}");
        }
    }

    #[test]
    fn a_command_lists_its_own_options_then_the_global_ones_then_examples_that_parse() {
        let digest = "0f".repeat(32);
        for (name, examples) in EXAMPLES {
            let program = with_grouped_help(Arguments::command(), Language::En);
            let help = program.try_get_matches_from(["tamga", name, "--help"]).unwrap_err().to_string();
            let places = ["--genesis <DIGEST>  ", "Global options:", "--json", "Examples:"].map(|text| help.find(text));
            assert!(places[0].is_some() && places.is_sorted() && !help.contains("--wait"), "{help}");
            for example in examples {
                let line = format!("tamga {name} {} --genesis {digest}", example.replace(" --genesis DIGEST", ""));
                Arguments::try_parse_from(line.split(' ')).unwrap();
            }
        }
    }
}
