//! Chooses the legal choices: those of a built-in election, or else neutral ones.

use super::ballots::Ballot;
use super::facts::{Choices, Fact, parse_minutes};
use super::open::{OpenQuestion, OpenQuestions};
use super::{ElectionSettings, MAIN_FILE};
use crate::table::{Grid, Role};
use crate::{Notice, WorkflowError};
use std::fmt::Write as _;
use tamga_author::election::{ShippedElection, shipped_election, shipped_elections};
use toml::{Table, Value};

/// The legal choices that add nothing to the counting rule. The command prints them, and the founders review them.
const NEUTRAL_LAW: &str = r#"counts_wait_for = "last-station"
cancelled_votes_max = "none"
ties = "lot"
one_sex = "votes"
deadlines = { result = "none", publication = "none", complaint_filing = "none", complaint_decision = "none" }
"#;

/// The choices about visitors and about stations that file their own protocols.
const UNUSED_CHOICES: [&str; 4] = ["visitors", "visitor_counts", "wrong_ballots_max", "closing_grace"];

/// The keys of `[rules]` that a ledger of protocols takes from an edited law.
const KEPT_RULES: [&str; 4] = ["cell_papers_min", "ballot_design", "retention_months", "checkpoint_interval_ms"];

/// The law of a built-in election.
pub(super) struct ShippedLaw {
    choices: Table,
    sources: Table,
    /// The main file, with the user's edits.
    file: Table,
    /// The edited values of [`KEPT_RULES`].
    pub(super) rules: Table,
    same_sex_max: u32,
}

fn read_main_file(election: &ShippedElection) -> Option<Table> {
    let (_, bytes) = election.files.iter().find(|(name, _)| *name == MAIN_FILE)?;
    toml::from_slice::<Table>(bytes).ok().filter(|file| file.contains_key("law"))
}

impl ShippedLaw {
    /// Reads the law of the built-in election `code`. Fails if the settings ask for another counting rule.
    pub(super) fn read(code: &str, settings: &ElectionSettings) -> Result<Self, WorkflowError> {
        let Some(mut file) = shipped_election(code).as_ref().and_then(read_main_file) else {
            let known = shipped_elections().iter().filter(|one| read_main_file(one).is_some());
            return Err(WorkflowError::UnknownLaw { codes: known.map(|one| one.code).collect::<Vec<_>>().join(", ") });
        };
        let mut rules = Table::new();
        if let Some(text) = &settings.edited_law {
            let edited: Table = toml::from_str(text).map_err(|error| WorkflowError::from_other(error.message()))?;
            reject_unused_edits(&file, &edited)?;
            rules = edited.get("rules").and_then(Value::as_table).cloned().unwrap_or_default();
            rules.retain(|key, _| KEPT_RULES.contains(&key));
            file.extend(edited);
        }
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
        Ok(Self { choices, sources, file, rules, same_sex_max })
    }

    /// Adds what the law knows and the user has not stated.
    pub(super) fn complete_settings(&self, settings: &mut ElectionSettings) {
        let read = |key: &str| self.file.get(key).and_then(Value::as_str);
        settings.same_sex_max = self.same_sex_max;
        settings.hours = settings.hours.or_else(|| parse_minutes(read("opens")?).zip(parse_minutes(read("closes")?)));
        if settings.utc_offset.is_empty() {
            read("utc_offset").unwrap_or_default().clone_into(&mut settings.utc_offset);
        }
    }

    /// Returns how visitors' ballots are counted, or `None` if the law admits no visitors.
    fn find_visitor_counts(&self) -> Option<&str> {
        let read = |key: &str| self.file.get("law")?.get(key)?.as_str();
        read("visitor_counts").filter(|_| read("visitors") != Some("nobody"))
    }

    /// Returns whether a station's protocol includes voters who are not on its list.
    pub(super) fn counts_visitors_at_station(&self) -> bool {
        self.find_visitor_counts() == Some("joined")
    }

    /// Returns whether a constituency has ballots that are in none of its stations' protocols.
    pub(super) fn has_remote_ballots(&self) -> bool {
        self.find_visitor_counts().is_some_and(|counts| counts != "joined")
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

    /// Replaces the choices that need figures which the tables lack, and asks for the user's consent.
    pub(super) fn adapt(
        &mut self,
        grid: &mut Grid,
        ballots: &[Ballot],
        settings: &ElectionSettings,
        choices: &Choices,
        open: &mut OpenQuestions,
    ) {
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
        if line.is_none() && bases.contains(&"majority_base") && !choices.accepts_all_ballots {
            open.add(OpenQuestion::new(Fact::LawBase, "law-base", "all-ballots"));
        }
        self.choices.extend(bases.into_iter().map(|key| (key.to_owned(), Value::from(&*base))));
        if self.needs_registration() && ballots.iter().flatten().any(|one| one.registration.is_none()) {
            // A tie that waits for a lot names no winner, so a rehearsal loses nothing.
            if settings.real.is_some() && !choices.accepts_lot {
                open.add(OpenQuestion::new(Fact::Ties, "ties", "lot"));
            }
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

/// Returns whether a ledger of protocols takes this key of a section from an edited law.
#[must_use]
pub fn is_used_by_protocols(section: &str, key: &str) -> bool {
    match section {
        "rules" => KEPT_RULES.contains(&key) || ["majority", "same_sex_max"].contains(&key),
        "law" => !["wrong_ballots_max", "closing_grace"].contains(&key),
        _ => false,
    }
}

/// Fails if the user has changed a setting that a ledger of protocols does not have.
fn reject_unused_edits(shipped: &Table, edited: &Table) -> Result<(), WorkflowError> {
    for (section, entries) in edited {
        let is_dropped = |(key, value): &(&String, &Value)| {
            !is_used_by_protocols(section, key) && shipped.get(section).and_then(|known| known.get(key)) != Some(value)
        };
        let dropped = entries.as_table().map_or(Some(section), |all| all.iter().find(is_dropped).map(|(key, _)| key));
        if let Some(key) = dropped {
            return Err(WorkflowError::from_other(Fact::UnknownKey { key: key.clone() }));
        }
    }
    Ok(())
}

/// Formats the choices of an election without a named law. `majority_base` is `None` unless it has two rounds.
pub(super) fn format_neutral_law(
    majority_base: Option<&str>,
    has_took_part: bool,
    against_all: Option<&str>,
) -> String {
    let turnout = if has_took_part { "identified-voters" } else { "all-ballots" };
    let effect = against_all.unwrap_or("ignored");
    let mut text = format!("{NEUTRAL_LAW}against_all = {effect:?}\nturnout_base = {turnout:?}\n");
    let _ = match majority_base {
        Some(base) => {
            let option = if against_all.is_some() { "on-ballot" } else { "not-on-ballot" };
            let second_round = format!("candidates = 2, winning_rule = \"most-votes\", against_all = {option:?}");
            writeln!(text, "majority_base = {base:?}\nsecond_round = {{ {second_round} }}")
        }
        None => writeln!(text, "share_base = \"valid-ballots\""),
    };
    text
}
