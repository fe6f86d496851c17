//! Writes an election's files from a table of candidates and a table of stations.
//!
//! One constituency with one seat makes a presidential election, and anything else a parliamentary one.
//! The rules and the law come from the built-in definition of such an election.

use crate::InboxError;
use crate::election::VOTERS_MAX_DEFAULT;
use crate::inbox::{MAIN_FILE, read_plan};
use std::io;
use tamga_author::election::{DefinitionFiles, shipped_election};
use tamga_import::election::{CONSTITUENCIES_FILE, STATIONS_FILE, TERRITORIES_FILE, known_constituencies, with_list};
use tamga_ledger::tally::counting::{Rule, RuleError};
use tamga_platform::calendar::{BishkekTime, parse_utc};
use tamga_web::language_code;
use tamga_words::Language;
use toml_edit::{DocumentMut, InlineTable, Item, Table, value};

const FORM_FILE: &str = "form.toml";
const PRESIDENTIAL: &str = "kg-2027-president-v6";
const PARLIAMENTARY: &str = "kg-2025-parliament-v6";
/// The rules version of new counts.
pub(crate) const RULES_VERSION: i64 = 6;
/// Every station on Earth closes within this time after the start of election day.
const VOTING_MS_MAX: u64 = 3 * 86_400_000;

/// An election's files while its lists are being added.
#[derive(Debug)]
pub struct ElectionTemplate {
    files: DefinitionFiles,
    counting: Option<Table>,
}

impl ElectionTemplate {
    /// Starts with a presidential election that has no candidates or stations. `form` is the text of a form's file.
    #[must_use]
    pub fn new(form: Option<&str>) -> Self {
        let main = (MAIN_FILE, include_str!("../data/election.toml"));
        let form = (FORM_FILE, form.unwrap_or(include_str!("../data/form.toml")));
        Self {
            files: [main, form].into_iter().map(|(name, text)| (name.to_owned(), text.to_owned())).collect(),
            counting: None,
        }
    }

    #[must_use]
    pub const fn files(&self) -> &DefinitionFiles {
        &self.files
    }

    /// Adds the file that the importer made from the table of candidates.
    pub fn set_candidates(&mut self, list: String) -> Result<(), InboxError> {
        self.set_list("constituency", CONSTITUENCIES_FILE, list)
    }

    /// Adds the files that the importer made from the table of stations.
    pub fn set_stations(&mut self, list: String, territories: Option<String>) -> Result<(), InboxError> {
        self.set_list("stations", STATIONS_FILE, list)?;
        territories.map_or(Ok(()), |list| self.set_list("territory", TERRITORIES_FILE, list))
    }

    /// Decides the election by a counting rule, in place of the Kyrgyz law.
    pub fn set_counting_rule(&mut self, rule: &str, parameters: &[(String, String)]) -> Result<(), RuleError> {
        let parameters: Vec<_> =
            parameters.iter().map(|(name, text)| (name.replace('_', "-"), text.as_str())).collect();
        let pairs = parameters.iter().map(|(name, text)| (name.as_str(), *text));
        Rule::parse(rule, pairs.clone())?;
        self.counting = Some([("rule", rule)].into_iter().chain(pairs).collect());
        Ok(())
    }

    /// States the stations' usual ceiling and zone, or else takes those of the Kyrgyz law. Call this before importing
    /// the stations.
    pub fn set_limits(&mut self, ceiling: Option<u32>, utc_offset: Option<&str>) -> Result<(), InboxError> {
        let mut main = parse(&self.files[MAIN_FILE])?;
        main["rules"]["voters_max"] = value(i64::from(ceiling.unwrap_or(VOTERS_MAX_DEFAULT)));
        if let Some(offset) = utc_offset {
            main["utc_offset"] = value(offset);
        }
        self.files.insert(MAIN_FILE.to_owned(), main.to_string());
        Ok(())
    }

    /// Declares that the candidates have no sex, as lists and answers do not. Call this before importing them.
    pub fn omit_sex(&mut self) {
        self.files.entry(MAIN_FILE.to_owned()).or_default().push_str("\n[ballot]\nsex = false\n");
    }

    fn set_list(&mut self, key: &str, file: &str, list: String) -> Result<(), InboxError> {
        Ok(with_list(&mut self.files, MAIN_FILE, (key, file, list)).map_err(io::Error::other)?)
    }

    /// Returns the finished files for an election on `day`, which is written like `2027-01-24`. The embargo ends when
    /// the last station closes.
    pub fn finish(mut self, day: &str, title: Option<&str>) -> Result<DefinitionFiles, InboxError> {
        let mut main = parse(&self.files[MAIN_FILE])?;
        let seats: Vec<u32> = known_constituencies(&self.files).values().map(|(seats, _)| *seats).collect();
        copy_law(
            if seats.len() == 1 && (seats == [1] || self.counting.is_some()) { PRESIDENTIAL } else { PARLIAMENTARY },
            &mut main,
        )?;
        if let Some(counting) = self.counting.take() {
            set_title(&mut main, |language| language.say("Election"));
            apply_counting_rule(counting, &mut main);
        } else if seats != [1] {
            set_title(&mut main, |language| language.say("Election of deputies"));
            // The law keeps one seat in each constituency for the other sex.
            main["rules"]["same_sex_max"] = value(i64::from(seats.iter().max().map_or(0, |seats| seats.max(&1) - 1)));
        }
        if let Some(title) = title {
            set_title(&mut main, |_| title);
        }
        main["day"] = parse_item(day)?;
        main["decree"]["date"] = value(day);
        main["origin"] = value(format!("observers.example/{day}"));
        let start_ms = parse_utc(&format!("{day}T00:00Z")).unwrap_or_default();
        self.set_embargo(&mut main, start_ms + VOTING_MS_MAX)?;
        let last_closing_ms = read_plan(&self.files)?.definition().last_closing_ms();
        self.set_embargo(&mut main, last_closing_ms)?;
        Ok(self.files)
    }

    fn set_embargo(&mut self, main: &mut DocumentMut, ends_ms: u64) -> io::Result<()> {
        let time = BishkekTime::new(ends_ms);
        main["embargo"] = parse_item(&format!("{}T{}+06:00", time.date(), time.hour_minute_second()))?;
        self.files.insert(MAIN_FILE.to_owned(), main.to_string());
        Ok(())
    }
}

fn set_title<'a>(main: &mut DocumentMut, title: impl Fn(Language) -> &'a str) {
    main["title"] = value(InlineTable::from_iter(Language::ALL.map(|one| (language_code(one), title(one)))));
}

/// Copies the rules and the law of a built-in election, except where they need facts that observers lack.
fn copy_law(code: &str, main: &mut DocumentMut) -> io::Result<()> {
    let file = shipped_election(code).and_then(|one| one.files.iter().find(|(name, _)| *name == MAIN_FILE));
    let shipped = parse(&String::from_utf8_lossy(file.ok_or(io::ErrorKind::NotFound)?.1))?;
    for section in ["rules", "law"] {
        for (key, item) in shipped[section].as_table().into_iter().flatten() {
            let Some(setting) = item.as_value() else { continue };
            main[section][key] = match (key, setting.as_str()) {
                ("version" | "desks", _) => continue,
                ("voters_max", _) if main[section].get(key).is_some() => continue,
                ("ballot_design", _) => value("observers' count"),
                // A copy is of a protocol that its station has already posted.
                ("counts_wait_for", _) => value("own-station"),
                // The tables have no order of registration, and only the constituencies that vote.
                ("ties", _) => value("lot"),
                ("one_sex", _) => value("votes"),
                // The inbox has neither the official form's lines nor a roll.
                (_, Some(base)) if key.ends_with("_base") && !base.ends_with("-ballots") => value("all-ballots"),
                _ => value(setting.clone().decorated(" ", "")),
            };
        }
    }
    Ok(())
}

/// Adds a counting rule, and removes the parts of the Kyrgyz law that would change its outcome.
fn apply_counting_rule(counting: Table, main: &mut DocumentMut) {
    main["counting"] = Item::Table(counting);
    main["rules"]["majority"] = value(false);
    main["rules"]["same_sex_max"] = value(0);
    for (key, choice) in [("against_all", "ignored"), ("cancelled_votes_max", "none"), ("share_base", "valid-ballots")]
    {
        main["law"][key] = value(choice);
    }
    if let Some(law) = main["law"].as_table_mut() {
        law.retain(|key, _| !matches!(key, "majority_base" | "second_round" | "struck_votes"));
    }
}

fn parse(text: &str) -> io::Result<DocumentMut> {
    text.parse().map_err(io::Error::other)
}

fn parse_item(text: &str) -> io::Result<Item> {
    text.parse::<toml_edit::Datetime>().map(value).map_err(io::Error::other)
}
