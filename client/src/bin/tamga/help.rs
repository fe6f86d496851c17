//! Lays out `tamga --help`: what the program is, its main commands, and the names of the others by role.

use crate::commands::args::Arguments;
use clap::builder::StyledStr;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser};
use std::ffi::OsString;
use std::fmt::Write as _;
use tamga_words::Language;
use tamga_words::arguments::language;

/// The column at which help text wraps. It matches the `max_term_width` setting on [`Arguments`].
const WIDTH_MAX: usize = 100;

/// The commands that are listed with their descriptions.
const MAIN_COMMANDS: [&str; 7] = ["practice", "start", "trust", "verify", "audit", "results", "bundle"];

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
        (language.say_as("help", "Copy and monitor a ledger:"), &["download", "mirror", "watch"]),
        (language.say_as("help", "Prepare an election:"), &["election", "ceremony", "key"]),
        (language.say_as("help", "Manage the voter roll:"), &["roll", "registry"]),
        (
            language.say_as("help", "Run the vote and the count:"),
            &["station", "commission", "enrolment", "record", "documents", "holders"],
        ),
    ]
}

/// Sets a top-level help template that lists the commands in groups. This does not affect the commands themselves,
/// shell completions or man pages.
fn with_grouped_help(command: clap::Command, language: Language) -> clap::Command {
    let header = *command.get_styles().get_header();
    let heading = |text: &str| format!("{header}{text}{header:#}\n");
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    text += &heading(language.say_as("help", "Commands:"));
    let _ = writeln!(text, "{}", list_commands(&command, &MAIN_COMMANDS, language).ansi());
    for (title, names) in groups(language) {
        let _ = writeln!(text, "{header}{title}{header:#} {}", names.join(", "));
    }
    text += "\n";
    text += &heading(language.say_as("help", "Options:"));
    text += "{options}\n\n";
    text += language.say_as("help", "Run 'tamga help COMMAND' to learn more about a command.");
    command.help_template(text)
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
                assert!(help.contains(&format!("\n{title} {}\n", names.join(", "))), "{help}");
            }
        }
    }
}
