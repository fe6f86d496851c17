//! Chooses the legal choices: those of a built-in election, or else neutral ones.

use super::ballots::Ballot;
use super::{ElectionSettings, MAIN_FILE};
use crate::table::{Grid, Role};
use crate::{Notice, WorkflowError};
use std::fmt::Write as _;
use tamga_author::election::{ShippedElection, shipped_election, shipped_elections};
use toml::{Table, Value};

/// The legal choices that add nothing to the counting rule. The command prints them, and the founders review them.
const NEUTRAL_LAW: &str = r#"counts_wait_for = "last-station"
against_all = "ignored"
cancelled_votes_max = "none"
ties = "lot"
one_sex = "votes"
deadlines = { result = "none", publication = "none", complaint_filing = "none", complaint_decision = "none" }
"#;

/// The choices about visitors and about stations that file their own protocols.
const UNUSED_CHOICES: [&str; 4] = ["visitors", "visitor_counts", "wrong_ballots_max", "closing_grace"];

/// The law of a built-in election.
pub(super) struct ShippedLaw {
    choices: Table,
    sources: Table,
    pub(super) same_sex_max: u32,
}

fn read_main_file(election: &ShippedElection) -> Option<Table> {
    let (_, bytes) = election.files.iter().find(|(name, _)| *name == MAIN_FILE)?;
    toml::from_slice::<Table>(bytes).ok().filter(|file| file.contains_key("law"))
}

impl ShippedLaw {
    /// Reads the law of the built-in election `code`. Fails if the settings ask for another counting rule.
    pub(super) fn read(code: &str, settings: &ElectionSettings) -> Result<Self, WorkflowError> {
        let Some(file) = shipped_election(code).as_ref().and_then(read_main_file) else {
            let known = shipped_elections().iter().filter(|one| read_main_file(one).is_some());
            return Err(WorkflowError::UnknownLaw { codes: known.map(|one| one.code).collect::<Vec<_>>().join(", ") });
        };
        let read_rule = |key: &str| file.get("rules")?.get(key);
        let rule = if read_rule("majority").and_then(Value::as_bool) == Some(true) { "majority" } else { "plurality" };
        let same_sex_max = read_rule("same_sex_max").and_then(Value::as_integer).unwrap_or(0) as u32;
        if settings.rule != rule
            || !settings.parameters.is_empty()
            || ![0, same_sex_max].contains(&settings.same_sex_max)
        {
            return Err(WorkflowError::OtherRule { rule: rule.to_owned() });
        }
        let mut choices = file.get("law").and_then(Value::as_table).cloned().unwrap_or_default();
        let mut sources = choices.remove("sources").and_then(|all| all.as_table().cloned()).unwrap_or_default();
        for key in UNUSED_CHOICES {
            choices.remove(key);
            sources.remove(key);
        }
        Ok(Self { choices, sources, same_sex_max })
    }

    fn find_text(&self, key: &str) -> Option<&str> {
        self.choices.get(key)?.as_str()
    }

    pub(super) fn has_against_all(&self) -> bool {
        self.find_text("against_all").is_some_and(|rule| rule != "ignored")
    }

    pub(super) fn needs_registration(&self) -> bool {
        self.find_text("ties") == Some("earlier-registration")
    }

    /// Replaces the choices that need figures which the tables lack, and says so.
    pub(super) fn adapt(&mut self, grid: &mut Grid, ballots: &[Ballot], settings: &ElectionSettings) {
        // A built-in law only ever names the line of the voters who took part, by its code in another form.
        let line = match grid.columns(&Role::TookPart)[..] {
            [column] if ballots.len() == 1 && settings.remote_ceiling.is_none() => {
                grid.select(Role::is_line).iter().position(|other| *other == column)
            }
            _ => None,
        };
        let base = line.map_or_else(|| "all-ballots".to_owned(), |index| format!("line {}", index + 1));
        let mut bases = ["majority_base", "share_base", "turnout_base"].to_vec();
        bases.retain(|key| self.find_text(key).is_some_and(|text| text.starts_with("line ")));
        grid.notices.extend((line.is_none() && !bases.is_empty()).then_some(Notice::BallotsAsBase));
        self.choices.extend(bases.into_iter().map(|key| (key.to_owned(), Value::from(&*base))));
        if self.needs_registration() && ballots.iter().flatten().any(|one| one.registration.is_none()) {
            grid.notices.push(Notice::TiesByLot);
            self.choices.insert("ties".to_owned(), "lot".into());
            self.sources.remove("ties");
        }
    }

    pub(super) fn format(&self) -> String {
        let format_table =
            |table: &Table| table.iter().map(|(key, value)| format!("{key} = {value}\n")).collect::<Vec<_>>().concat();
        format!("{}\n[law.sources]\n{}", format_table(&self.choices), format_table(&self.sources))
    }
}

/// Formats the choices of an election without a named law. `majority_base` is `None` unless it has two rounds.
pub(super) fn format_neutral_law(majority_base: Option<&str>, has_took_part: bool, has_against_all: bool) -> String {
    let turnout = if has_took_part { "identified-voters" } else { "all-ballots" };
    let mut text = format!("{NEUTRAL_LAW}turnout_base = {turnout:?}\n");
    let _ = match majority_base {
        Some(base) => {
            let option = if has_against_all { "on-ballot" } else { "not-on-ballot" };
            let second_round = format!("candidates = 2, winning_rule = \"most-votes\", against_all = {option:?}");
            writeln!(text, "majority_base = {base:?}\nsecond_round = {{ {second_round} }}")
        }
        None => writeln!(text, "share_base = \"valid-ballots\""),
    };
    text
}
