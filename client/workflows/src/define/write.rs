//! Formats an election's files (docs/guides/election-files.md).

use super::ballots::Ballot;
use super::counting::{ChosenRules, Parameters};
use super::facts::choose_zone;
use super::law::{ShippedLaw, format_neutral_law};
use super::places::{ListedStation, Places, repeat_title};
use super::{BALLOTS_MIN, ElectionFiles, ElectionSettings, MAIN_FILE};
use crate::table::{Grid, Role};
use std::fmt::Write as _;
use tamga_author::election::{
    REHEARSAL_TITLES, format_toml_text as quote, format_toml_title as format_title, parse_utc_offset,
};
use tamga_import::election::{CONSTITUENCIES_FILE, STATIONS_FILE};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Title;
use tamga_words::Language;

const FORM_FILE: &str = "form.toml";
/// The longest heading that a line's title repeats, in characters.
const HEADING_CHARS_MAX: usize = 100;

pub(super) struct ElectionOutline<'a> {
    pub(super) settings: &'a ElectionSettings,
    pub(super) places: &'a Places,
    pub(super) ballots: &'a [Ballot],
    pub(super) counting: &'a ChosenRules,
    pub(super) law: Option<&'a ShippedLaw>,
    /// The effect of "against all" in an election without a named law, or `None` if it is not on the ballot.
    pub(super) against_all: Option<&'a str>,
    pub(super) has_invalid: bool,
}

/// Tells the grid which line of the form each column has become.
pub(super) fn number_lines(grid: &mut Grid) {
    for (column, code) in grid.select(Role::is_line).into_iter().zip(1_u32..) {
        grid.roles[column] = Some(Role::Line(code.to_string()));
    }
}

fn format_time(minutes: usize) -> String {
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}

impl ElectionOutline<'_> {
    pub(super) fn write_files(&self, grid: &Grid) -> ElectionFiles {
        let lines = grid.select(Role::is_line);
        let mut files = ElectionFiles::default();
        let main = self.format_head(&mut files) + &self.format_rules(grid, &lines);
        let texts = [
            (MAIN_FILE, main),
            (FORM_FILE, format_form(grid, &lines, self.has_invalid)),
            (CONSTITUENCIES_FILE, self.format_constituencies()),
            (STATIONS_FILE, self.format_stations()),
        ];
        files.0.extend(texts.map(|(name, text)| (name.to_owned(), text.into_bytes())));
        files
    }

    /// Formats the main file up to the decree, and adds a real election's decree to `files`.
    fn format_head(&self, files: &mut ElectionFiles) -> String {
        let ElectionSettings { title, titles, day, real, .. } = self.settings;
        let utc_offset = choose_zone(self.settings);
        let [ky, _, en] = REHEARSAL_TITLES;
        let [ky, ru, en] = [ky, "Тренировка:", en].map(|mark| format!("{mark} {title}"));
        let title =
            if real.is_some() { titles.clone().unwrap_or_else(|| repeat_title(title)) } else { Title { ky, ru, en } };
        let origin = real.as_ref().map_or("rehearsal.protocols.example", |real| &real.origin);
        let mut text =
            "# Written by `tamga protocols define`. docs/guides/election-files.md explains each key.\n\n".to_owned();
        let _ = writeln!(text, "include = {:?}\nforms = [{FORM_FILE:?}]\n", [CONSTITUENCIES_FILE, STATIONS_FILE]);
        let _ = writeln!(
            text,
            "rehearsal = {}\norigin = {}\ntitle = {}\n",
            real.is_none(),
            quote(origin),
            format_title(&title)
        );
        let hours = <[usize; 2]>::from(self.settings.hours.unwrap_or((8 * 60, 20 * 60)));
        let [opens, closes] = hours.map(format_time);
        let _ =
            writeln!(text, "day = {day}\nutc_offset = {}\nopens = {opens:?}\ncloses = {closes:?}", quote(utc_offset));
        let closings = self
            .places
            .stations
            .iter()
            .map(|station| &station.clock)
            .map(|clock| (clock.closes.unwrap_or(hours[1]), clock.utc_offset.as_deref().unwrap_or(utc_offset)));
        let last = closings.max_by_key(|(closes, zone)| *closes as i64 - parse_utc_offset(zone).unwrap_or(0));
        let (closes, utc_offset) = last.unwrap_or((hours[1], utc_offset));
        let closes = format_time(closes);
        let _ = writeln!(text, "embargo = {day}T{closes}:00{utc_offset}   # when the last station closes\n\n[decree]");
        let Some(real) = real else {
            return text
                + &format!("number = \"0\"\ndate = \"{day}\"\ntext = \"A rehearsal, which no act has called.\"\n");
        };
        let name = format!("decree.{}", real.decree.0);
        let _ = writeln!(
            text,
            "number = {}\ndate = {}\nfile = {}",
            quote(&real.decree_number),
            quote(&real.decree_date),
            quote(&name)
        );
        files.0.insert(name, real.decree.1.clone());
        text
    }

    fn format_rules(&self, grid: &Grid, lines: &[usize]) -> String {
        let Self { settings, counting, against_all, .. } = self;
        let list_codes = |role: Role| -> Vec<String> {
            let found = lines.iter().zip(1_u32..).filter(|(column, _)| grid.has_role(**column, |other| *other == role));
            found.map(|(_, code)| code.to_string()).collect()
        };
        let took_part = list_codes(Role::TookPart);
        let mut text = format!("\n[rules]\nversion = 6\nmajority = {}\n", counting.majority_base.is_some());
        let _ = writeln!(text, "same_sex_max = {}", settings.same_sex_max);
        let mut rules = toml::toml! {
            ballot_design = "the commission's own ballot"
            retention_months = 12
            checkpoint_interval_ms = 1000
        };
        rules.insert("cell_papers_min".to_owned(), (BALLOTS_MIN as i64).into());
        rules.extend(self.law.map(|law| law.rules.clone()).unwrap_or_default());
        text += &rules.to_string();
        if let Some(ceiling) = settings.ceiling {
            let _ = writeln!(text, "voters_max = {ceiling}");
        }
        let _ = writeln!(text, "\n[protocols]\npublish_small_stations = {}", settings.publishes_small_stations);
        let _ =
            writeln!(text, "electorate_lines = {:?}\ntook_part_lines = {took_part:?}", list_codes(Role::Electorate));
        let _ = writeln!(text, "\n[ballot]\nsex = {}\nagainst_all = {}", counting.has_sex, against_all.is_some());
        if let Some(parameters) = self.find_shared_parameters() {
            let _ = writeln!(text, "\n[counting]\n{}", self.format_rule(parameters, "\n"));
        }
        text += "\n# Check these against the law: docs/reference/legal-choices.md.\n[law]\n";
        text += &self.law.map_or_else(
            || format_neutral_law(counting.majority_base, !took_part.is_empty(), *against_all),
            ShippedLaw::format,
        );
        for (title, address) in &settings.links {
            let _ = writeln!(
                text,
                "\n[[link]]\ntitle = {}\naddress = {}",
                format_title(&repeat_title(title)),
                quote(address)
            );
        }
        text
    }

    fn find_shared_parameters(&self) -> Option<&Parameters> {
        let all = &self.counting.parameters;
        all.first().filter(|first| all.iter().all(|other| other == *first))
    }

    fn format_rule(&self, parameters: &Parameters, separator: &str) -> String {
        let mut pairs = vec![format!("rule = {}", quote(&self.settings.rule))];
        pairs.extend(parameters.iter().map(|(name, value)| format!("{name} = {}", quote(value))));
        pairs.join(separator)
    }

    fn format_constituencies(&self) -> String {
        let has_own_rules = self.find_shared_parameters().is_none();
        let mut text = String::new();
        for (index, (title, ballot)) in self.places.constituencies.iter().zip(self.ballots).enumerate() {
            let seats = self.counting.seats[index];
            let _ = writeln!(
                text,
                "[[constituency]]\nnumber = {}\nseats = {seats}\ntitle = {}",
                index + 1,
                format_title(title)
            );
            if let Some(parameters) = self.counting.parameters.get(index).filter(|_| has_own_rules) {
                let _ = writeln!(text, "counting = {{ {} }}", self.format_rule(parameters, ", "));
            }
            if let Some(ballots) = self.settings.remote_ceiling {
                let _ = writeln!(text, "remote_ballots_max = {ballots}");
            }
            text += "candidate = [\n";
            for (one, position) in ballot.iter().zip(1..) {
                let _ = write!(text, "  {{ position = {position}, ballot_number = {}", one.number.unwrap_or(position));
                if let Some(rank) = one.registration.filter(|_| self.law.is_some_and(ShippedLaw::needs_registration)) {
                    let _ = write!(text, ", registration = {rank}");
                }
                if self.counting.has_sex {
                    let _ = write!(text, ", sex = {:?}", if one.is_woman == Some(true) { "woman" } else { "man" });
                }
                let _ = writeln!(text, ", name = {{ ky = {}, ru = {} }} }},", quote(&one.name_ky), quote(&one.name));
            }
            text += "]\n\n";
        }
        text
    }

    fn format_stations(&self) -> String {
        let format_if_set =
            |key: &str, value: u64| if value == 0 { String::new() } else { format!(", {key} = {value}") };
        let mut text = "territory = [\n".to_owned();
        for ((name, region), number) in self.places.territories.iter().zip(1_u32..) {
            let region = format_if_set("region", *region as u64);
            let _ = writeln!(text, "  {{ number = {number}{region}, title = {} }},", format_title(&repeat_title(name)));
        }
        let number = self.places.territories.len() + 1;
        if self.places.stations.last().is_some_and(|spare| spare.territory == number) {
            let [ky, ru, en] = Language::ALL.map(|language| language.say("Added stations").to_owned());
            let _ = writeln!(text, "  {{ number = {number}, title = {} }},", format_title(&Title { ky, ru, en }));
        }
        text += "]\n\nstations = [\n";
        for (station, number) in self.places.stations.iter().zip(1_u32..) {
            let ListedStation { district, code, title, constituency, territory, electorate, ceiling, clock } = station;
            let _ = write!(text, "  {{ number = {number}, code = {}", quote(code));
            if !district.is_empty() {
                let _ = write!(text, ", district = {}", quote(district));
            }
            text += &format_if_set("electorate", *electorate);
            text += &format_if_set("voters_max", *ceiling);
            let hours =
                [("opens", clock.opens), ("closes", clock.closes)].map(|(key, time)| (key, time.map(format_time)));
            for (key, value) in hours.into_iter().chain([("utc_offset", clock.utc_offset.clone())]) {
                text.extend(value.map(|value| format!(", {key} = {value:?}")));
            }
            text += &format_if_set("territory", *territory as u64);
            let _ = writeln!(
                text,
                ", constituency = {}, kind = \"ordinary\", title = {} }},",
                constituency + 1,
                quote(title)
            );
        }
        text + "]\n"
    }
}

/// Formats a form with one line for each of the columns `lines`. No relation is hard, because only the law can say
/// that a protocol does not count.
fn format_form(grid: &Grid, lines: &[usize], has_invalid: bool) -> String {
    let code = if has_invalid { "protocol" } else { Definition::FORM_WITHOUT_INVALID };
    let mut text = format!(
        "code = {code:?}
version = 1
source = \"the headings of the commission's table\"
"
    );
    let mut add_line = |code: u32, role: &Role, heading: Option<String>| {
        let [ky, ru, en] = Language::ALL.map(|language| match (name_line(role, language), &heading) {
            (Some(name), Some(heading)) if heading.len() < HEADING_CHARS_MAX => format!("{name} ({heading})"),
            (_, Some(heading)) => heading.chars().take(HEADING_CHARS_MAX).collect(),
            (name, None) => name.unwrap_or_default().to_owned(),
        });
        let _ = writeln!(text, "\n[[line]]\ncode = \"{code}\"\ntitle = {}", format_title(&Title { ky, ru, en }));
        // Any other figure might reveal votes, so a small station withholds it.
        let _ = writeln!(text, "discloses = {}", !matches!(role, Role::Electorate | Role::TookPart));
        if matches!(role, Role::Valid | Role::Invalid) && heading.is_none() {
            let _ = writeln!(text, "\n[[relation]]\nexpression = \"L{code} = @{role}\"\nhard = false");
        }
    };
    for (column, code) in lines.iter().zip(1..) {
        let role = grid.roles[*column].clone().unwrap_or(Role::OtherLine);
        let needs_heading = name_line(&role, Language::En).is_none() || grid.columns(&role).len() > 1;
        add_line(code, &role, needs_heading.then(|| grid.label(*column)));
    }
    if lines.is_empty() {
        add_line(1, &Role::Invalid, None);
    }
    text
}

const fn name_line(role: &Role, language: Language) -> Option<&'static str> {
    Some(match role {
        Role::Electorate => language.say("Voters on the list"),
        Role::TookPart => language.say("Voters who took part"),
        Role::Valid => language.say("Valid ballots"),
        Role::Invalid => language.say("Invalid ballots"),
        _ => return None,
    })
}
