//! The kinds of election that the office can define, and the parts that each takes from a built-in definition.

use tamga_author::election::{DefinitionSource as _, shipped_election};
use tamga_workflows::define::is_used_by_protocols;
use tamga_workflows::support::definition::MAIN_FILE;

/// Replaces the built-in definition's placeholder.
const BALLOT_DESIGN: &str =
    r#"ballot_design = "one design for each constituency, with the candidates in the definition's order""#;

/// A kind of election.
pub(super) struct Template {
    /// The value of the form's choice.
    pub(super) id: &'static str,
    /// The name of the form's field with this kind's rules.
    pub(super) rules_field: &'static str,
    /// The same for a ledger of protocols under this kind's law.
    pub(super) protocols_field: &'static str,
    /// The built-in definition whose rules and legal choices the form starts with.
    pub(super) code: &'static str,
    /// The code of the built-in protocol form.
    pub(super) protocol_form: &'static str,
    /// The usual title in Kyrgyz, Russian and English.
    pub(super) titles: [&'static str; 3],
    /// The seats of a constituency for which the table of candidates has none.
    pub(super) constituency_seats: u32,
}

pub(super) static PRESIDENT: Template = Template {
    id: "president",
    rules_field: "rules",
    protocols_field: "protocols-rules",
    code: "kg-2027-president-v6",
    protocol_form: "kg-president-rehearsal",
    titles: ["Президентти шайлоо", "Выборы Президента", "Election of the President"],
    constituency_seats: 1,
};

pub(super) static PARLIAMENT: Template = Template {
    id: "parliament",
    rules_field: "parliament-rules",
    protocols_field: "protocols-parliament-rules",
    code: "kg-2025-parliament-v6",
    protocol_form: "kg-2025-rehearsal",
    titles: [
        "Жогорку Кеңештин депутаттарын шайлоо",
        "Выборы депутатов Жогорку Кенеша",
        "Election of deputies of the Jogorku Kenesh",
    ],
    constituency_seats: 3,
};

impl Template {
    /// Returns the text of one of the built-in definition's files.
    pub(super) fn read_file(&self, name: &str) -> String {
        let bytes = shipped_election(self.code).and_then(|shipped| shipped.read(name).ok());
        bytes.and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or_default()
    }

    /// Returns the rules and legal choices, without the version and the seats, which [`complete_rules`] adds.
    pub(super) fn format_rules(&self) -> String {
        let main = self.read_file(MAIN_FILE);
        let lines = main.lines().skip_while(|line| *line != "[rules]").take_while(|line| *line != "[[constituency]]");
        let lines = lines.filter(|line| !["version", "seats"].contains(&key_of(line)));
        lines.flat_map(|line| [if key_of(line) == "ballot_design" { BALLOT_DESIGN } else { line }, "\n"]).collect()
    }

    /// Like [`format_rules`](Self::format_rules), without the settings that a ledger of protocols does not have.
    pub(super) fn format_protocol_rules(&self) -> String {
        let rules = self.format_rules();
        let mut section = "";
        let mut text = String::new();
        for line in rules.lines() {
            if let Some(name) = line.strip_prefix('[') {
                section = name.split(['.', ']']).next().unwrap_or_default();
            }
            if line.starts_with(['[', '#']) || line.is_empty() || is_used_by_protocols(section, key_of(line)) {
                text.extend([line, "\n"]);
            }
        }
        text
    }

    /// Returns the only constituency of a presidential election, whose candidates the import replaces. A parliament's
    /// constituencies all come from its table.
    pub(super) fn format_constituency(&self) -> String {
        let main = self.read_file(MAIN_FILE);
        main.find("[[constituency]]").map(|start| main[start..].to_owned()).unwrap_or_default()
    }
}

fn key_of(line: &str) -> &str {
    line.split('=').next().unwrap_or_default().trim()
}

/// Returns the rules version that the typed rules state, if any.
pub(super) fn find_version(rules: &str) -> Option<String> {
    Some(rules.parse::<toml::Table>().ok()?.get("rules")?.get("version")?.as_integer()?.to_string())
}

/// Sets the version in the typed rules, and removes the seats, which the table of members supplies.
pub(super) fn complete_rules(rules: &str, version: u32) -> String {
    let mut lines = Vec::new();
    for line in rules.lines().filter(|line| !["version", "seats"].contains(&key_of(line))) {
        lines.push(line.to_owned());
        if line.trim_start().starts_with("[rules]") {
            lines.push(format!("version = {version}"));
        }
    }
    lines.join("\n") + "\n"
}

/// Returns whether a definition's main file requires no majority, so that no second round can follow.
pub(super) fn has_one_round(main: &str) -> bool {
    let rules = main.parse::<toml::Table>().ok().and_then(|mut main| main.remove("rules"));
    rules.is_some_and(|rules| rules.get("majority").and_then(toml::Value::as_bool) != Some(true))
}

/// Returns whether a definition's main file describes a ledger of protocols.
pub(super) fn is_protocols_only(main: &str) -> bool {
    main.lines().any(|line| line.trim() == "[protocols]")
}
