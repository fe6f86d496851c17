//! The questions that stop a definition, and the draft mapping in which the user answers them.

use crate::WorkflowError;
use crate::table::{Grid, Mapping, Question, Role, TableInput, UNANSWERED};
use std::fmt::Write as _;
use tamga_message::{Message, ToMessage};
use tamga_tables::read::column_keys;
use tamga_words::Language;
use toml::{Table, Value};

/// The roles that a draft lists for the user to choose from.
const ROLES: &str = "station, station-name, district, region, constituency, electorate, took-part, valid, invalid, \
                     against-all, candidate, candidate:NAME, name, count, only:VALUE, line, seats, ceiling, time-zone, \
                     ignore";

/// Something that the user has to decide or correct.
#[derive(Debug, Clone)]
pub struct OpenQuestion {
    pub message: Message,
    /// The key that takes the answer in [`Mapping::set_answer`], if any.
    pub key: Option<String>,
    /// The possible answers to `key`.
    pub answers: String,
    /// The columns whose roles are the answer.
    pub columns: Vec<String>,
}

impl OpenQuestion {
    pub(super) fn new(message: impl ToMessage, key: &str, answers: &str) -> Self {
        Self { key: Some(key.to_owned()), answers: answers.to_owned(), ..Self::from_error(message) }
    }

    pub(super) fn from_error(error: impl ToMessage) -> Self {
        Self { message: error.to_message(), key: None, answers: String::new(), columns: Vec::new() }
    }

    /// Returns the section and the name of the key in a mapping file.
    fn locate(&self) -> Option<(&'static str, &str)> {
        let key = self.key.as_deref()?;
        Some(match key.strip_prefix("spellings.") {
            Some(name) => ("spellings", name),
            None if key.contains('_') || key == "encoding" => ("", key),
            None => ("election", key),
        })
    }
}

/// Every reason why an election cannot be defined yet. There is at least one.
#[derive(Debug, Default)]
pub struct OpenQuestions {
    pub list: Vec<OpenQuestion>,
    /// The sum of each pile in each constituency. It is empty while a column is in doubt.
    pub totals: Vec<Vec<u64>>,
    /// The key of each column, with the role that it seems to have.
    pub(super) columns: Vec<(String, Option<Role>)>,
    pub(super) samples: Vec<Vec<String>>,
    /// The first question about the columns, which pages and terminals put with the table's own controls.
    pub(super) first_of_table: Option<Question>,
}

impl OpenQuestions {
    /// Adds a question, unless its key already has one.
    pub(super) fn add(&mut self, question: OpenQuestion) {
        if question.key.is_none() || self.list.iter().all(|other| other.key != question.key) {
            self.list.push(question);
        }
    }

    pub(super) fn has_key(&self, keys: &[&str]) -> bool {
        self.list.iter().any(|one| one.key.as_deref().is_some_and(|key| keys.contains(&key)))
    }

    /// Adds the error of a step that reads the table. Returns the indices of the columns that it asks about.
    pub(super) fn add_table_error(&mut self, error: impl Into<WorkflowError>, table: &TableInput) -> Vec<usize> {
        let asked = table.log.lock().question.take();
        let columns = match &asked {
            Some(Question::Unclear(columns) | Question::Rivals(_, columns)) => columns.clone(),
            _ => Vec::new(),
        };
        let (key, answers) = match &asked {
            Some(Question::Missing(role)) if *role == Role::Invalid.to_string() => (Some("no_invalid"), "true | false"),
            Some(Question::Encoding) => (Some("encoding"), "windows-1251 | windows-1252 | utf-8 | …"),
            _ => (None, ""),
        };
        let keys = table.list_keys();
        self.add(OpenQuestion {
            message: error.into().into_message(),
            key: key.map(str::to_owned),
            answers: answers.to_owned(),
            columns: columns.iter().filter_map(|column| keys.get(*column).cloned()).collect(),
        });
        self.first_of_table = self.first_of_table.take().or(asked);
        columns
    }

    /// Makes the last question ask about these columns too.
    pub(super) fn extend_last(&mut self, keys: impl IntoIterator<Item = String>) {
        let Some(last) = self.list.last_mut() else { return };
        for key in keys {
            if !last.columns.contains(&key) {
                last.columns.push(key);
            }
        }
    }

    pub(super) fn note_columns(&mut self, grid: &Grid) {
        self.columns = column_keys(&grid.headings).into_iter().zip(grid.roles.clone()).collect();
    }

    /// Returns whether the user can answer any of the questions in a mapping.
    #[must_use]
    pub fn has_draft(&self) -> bool {
        self.first_of_table.as_ref().is_some_and(|first| !matches!(first, Question::Sheet(_)))
            || self.list.iter().any(|one| one.key.is_some() || !one.columns.is_empty())
    }

    /// Formats a mapping with the answers in `earlier`, every column, and a place for each open answer.
    ///
    /// A role that was only guessed goes into a comment. Read back as the user's choice, it would escape every check.
    #[must_use]
    pub fn format_draft(&self, earlier: &Mapping, language: Language) -> String {
        let mut stated = Table::try_from(earlier).unwrap_or_default();
        let mut take = |name: &str| stated.remove(name).and_then(|one| one.as_table().cloned()).unwrap_or_default();
        let sections = ["election", "spellings", "columns", "added"].map(|name| (name, take(name)));
        stated.retain(|_, value| value.as_bool() != Some(false));
        let mut text = format_comment(language.say(
            "Replace each \"?\" with an answer, and run the same command again. N stands for a number. Leave a \
             question open if it does not apply.",
        ));
        for (name, mut entries) in [("", stated)].into_iter().chain(sections) {
            let mut body = String::new();
            for question in &self.list {
                if let Some((_, key)) = question.locate().filter(|(section, _)| *section == name) {
                    entries.remove(key);
                    let comment = format!("{}\n{}", language.translate_error(&question.message), question.answers);
                    let _ = writeln!(body, "\n{}{} = {UNANSWERED:?}", format_comment(&comment), format_key(key));
                }
            }
            if name == "columns" {
                body += &self.format_columns(&mut entries, language);
            }
            if !(name.is_empty() || (entries.is_empty() && body.is_empty())) {
                let _ = writeln!(text, "\n[{name}]");
            }
            text.extend(entries.iter().map(|(key, value)| format!("{} = {value}\n", format_key(key))));
            text += &body;
        }
        text
    }

    /// Formats the table's columns, and removes them from `stated`.
    fn format_columns(&self, stated: &mut Table, language: Language) -> String {
        let mut text = String::new();
        for question in self.list.iter().filter(|one| one.key.is_none()) {
            text += &format_comment(&format!("{}\n", language.translate_error(&question.message)));
        }
        text += &format_comment(language.say(
            "A line that starts with # shows what a column was taken for: remove the # to change it. A new line for \
             \"Took part - Valid\" derives a figure from those two columns. The roles are:",
        ));
        text += &format_comment(ROLES);
        for (index, (key, role)) in self.columns.iter().enumerate() {
            let is_asked = self.list.iter().any(|one| one.columns.contains(key));
            let (mark, value) = match (stated.remove(key), role) {
                _ if is_asked => ("", Value::from(UNANSWERED)),
                (Some(value), _) => ("", value),
                (None, Some(role)) => ("# ", Value::from(role.to_string())),
                (None, None) => ("# ", Value::from(UNANSWERED)),
            };
            let samples = self.samples.get(index).map(|values| values.join(", ")).unwrap_or_default();
            let samples = samples.replace(char::is_control, " ");
            let line = format!("{mark}{} = {value}", format_key(key));
            let _ = writeln!(text, "{}", format!("{line:<48} # {samples}").trim_end_matches([' ', '#']));
        }
        text
    }
}

/// Quotes a key on one line, unless it is a plain word.
fn format_key(key: &str) -> String {
    let is_plain = key.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
    if is_plain && !key.is_empty() {
        key.to_owned()
    } else {
        serde_json::Value::from(key).to_string().replace('\x7f', "\\u007f")
    }
}

/// Wraps a text into lines of comment.
fn format_comment(text: &str) -> String {
    const WIDTH: usize = 118;
    let mut lines = Vec::new();
    for paragraph in text.split('\n') {
        let mut line = "#".to_owned();
        for word in paragraph.split(|letter: char| letter == ' ' || letter.is_control()) {
            if line.len() > 1 && line.chars().count() + word.chars().count() > WIDTH {
                lines.push(std::mem::replace(&mut line, "#".to_owned()));
            }
            line.extend([" ", word]);
        }
        lines.push(line.trim_end().to_owned());
    }
    lines.join("\n") + "\n"
}
