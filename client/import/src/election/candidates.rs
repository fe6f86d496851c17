//! Converts a table of candidates into a definition's constituencies.

use super::{ImportError, ImportTarget, RowFault, RowFaults, import_rows, matches_phrase, number_in};
use crate::table::is_against_all;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Read;
use tamga_author::election::{format_toml_text, format_toml_title, has_lost_letters, is_whole_country};
use tamga_ledger::definition::{CANDIDATES_MAX, CONSTITUENCIES_MAX};
use tamga_ledger::kinds::Title;
use tamga_tables::read::{
    Column, ImportPlan, NotWhole, Noun, Omissions, Record, Table, TableContents, UnreadColumn, is_one_of,
    mentions_removal, vocabulary, words,
};
use tamga_words::spelling::{has_old_font_letters, is_garbled};

const CONSTITUENCY: usize = 0;
const PLACE: usize = 1;
const NAME_KY: usize = 2;
const NAME_RU: usize = 3;
const SURNAME: usize = 4;
const GIVEN: usize = 5;
const FATHER: usize = 6;
const SEX: usize = 7;
const STATUS: usize = 8;
const SEATS: usize = 9;
const TITLE: usize = 10;
/// The index of the column with the candidates' order of registration. This column and any later ones are only read
/// under rules version 4.
const REGISTRATION: usize = 11;

/// The columns of a table of candidates, in the order of the column index constants.
const COLUMNS: [Column<'static>; 12] = [
    vocabulary::CONSTITUENCY.required(),
    vocabulary::BALLOT_NUMBER,
    vocabulary::CANDIDATE_NAME_KY,
    vocabulary::CANDIDATE_NAME,
    vocabulary::SURNAME,
    vocabulary::GIVEN_NAME,
    vocabulary::PATRONYMIC,
    vocabulary::SEX.required(),
    vocabulary::STATUS,
    vocabulary::SEATS,
    vocabulary::CONSTITUENCY_NAME,
    vocabulary::REGISTRATION,
];

/// The maximum number of rows in a table of candidates. It is twice the maximum number of candidates in an election, to
/// leave room for candidates who have withdrawn.
const ROWS_MAX: usize = 2 * CONSTITUENCIES_MAX * CANDIDATES_MAX;

/// The constituencies imported from a table of candidates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Ballots {
    /// The number of constituencies.
    pub constituencies: usize,
    /// The number of candidates on the ballots.
    pub candidates: usize,
    /// The number of candidates in the imported table who do not appear on any ballot.
    pub not_on_ballot: usize,
    /// The names of the first and the last imported candidate, so that the user can check them against the table.
    pub first_and_last: Option<(String, String)>,
    /// The number of names that were given in only one language and copied to the other.
    pub one_language: usize,
    /// The numbers of the rows that were skipped because they hold totals.
    pub totals: Vec<u64>,
    /// Rows whose constituency cell was empty and was filled in from the row above.
    pub from_above: Vec<u64>,
    /// The generated TOML file for the definition.
    #[serde(skip)]
    pub file: String,
}

struct CandidateRow {
    line: u64,
    place: Option<u32>,
    ky: String,
    ru: String,
    /// Whether the name was given in only one language and copied to the other.
    one_language: bool,
    woman: Option<bool>,
    registration: Option<u32>,
    status: Option<&'static str>,
}

#[derive(Default)]
struct ConstituencyRows {
    line: u64,
    seats: Option<u32>,
    title: String,
    candidates: Vec<CandidateRow>,
}

/// Reads a table of candidates. `known` holds the constituencies that the definition already has. If the table omits a
/// constituency's title, it is taken from `known`. If it omits the number of seats, that is taken from `seats` or
/// `known`.
///
/// # Errors
/// [`ImportError`] if the table cannot be read, or has incomplete or ambiguous rows. All such rows are listed.
pub fn read_candidates(
    table: Table<impl Read>,
    known: &BTreeMap<u32, (u32, Title)>,
    seats: Option<u32>,
    ignored: &[String],
) -> Result<(Ballots, Omissions), ImportError> {
    read_candidates_for(table, known, seats, ignored, &ImportTarget::default())
}

/// Like [`read_candidates`], but adapts to the election's definition. If there is only one constituency, the
/// constituency column is optional. Under rules version 4, the order in which the candidates were registered is read
/// too.
///
/// # Errors
/// Same as [`read_candidates`].
pub fn read_candidates_for(
    mut table: Table<impl Read>,
    known: &BTreeMap<u32, (u32, Title)>,
    seats: Option<u32>,
    ignored: &[String],
    target: &ImportTarget,
) -> Result<(Ballots, Omissions), ImportError> {
    let is_single = target.implies_constituency(&mut table)?;
    let mut columns = COLUMNS;
    columns[CONSTITUENCY].due = !is_single;
    if target.lacks_sex {
        columns[SEX] = Column::optional(vocabulary::SEX.title, &[]);
    }
    let columns = if target.has_rules_4 { &columns[..] } else { &columns[..REGISTRATION] };
    let is_important = |column: &UnreadColumn| column.looks_important(vocabulary::BALLOT_WORDS);
    let needs_constituency = |_: &Record| !is_single;
    let plan = ImportPlan::new(columns, ROWS_MAX)
        .confirming(&is_important, ignored)
        .filling_down(CONSTITUENCY, &needs_constituency);
    import_rows(table, &plan, |table, faults| Ok(convert_candidates(table, known, seats, is_single, target, faults)))
}

/// Converts the rows to a definition's file. If `is_single`, a row without a constituency belongs to constituency 1.
fn convert_candidates(
    table: &TableContents,
    known: &BTreeMap<u32, (u32, Title)>,
    seats: Option<u32>,
    is_single: bool,
    target: &ImportTarget,
    faults: &mut RowFaults,
) -> Ballots {
    let records = &table.records;
    let mut all: BTreeMap<u32, ConstituencyRows> = BTreeMap::new();
    for row in &records.rows {
        let Some(number) = number_in(row, Noun::Constituency, CONSTITUENCY).or(is_single.then_some(1)) else {
            faults.add(row.line, RowFault::Constituency { text: row.text(CONSTITUENCY).to_owned() });
            continue;
        };
        let stated_seats = number_in(row, Noun::Quantity, SEATS);
        if stated_seats.is_none() && !row.text(SEATS).is_empty() {
            faults.add(row.line, not_a_number(row, SEATS, "Мандаты"));
        }
        let constituency =
            all.entry(number).or_insert_with(|| ConstituencyRows { line: row.line, ..Default::default() });
        if !constituency.merge_details(stated_seats, row.text(TITLE)) {
            faults.add(row.line, RowFault::Otherwise { constituency: number });
        }
        if let Some(one) = parse_candidate(row, records.heading.places[SEX].is_some(), faults) {
            constituency.candidates.push(one);
        }
    }
    let names = || all.values().flat_map(|one| &one.candidates);
    let is_damaged = |name: &str| has_lost_letters(name) || is_garbled(name);
    let titles = all.values().map(|one| (one.line, one.title.as_str()));
    faults.check_letters(
        names().map(|one| (one.line, if is_damaged(&one.ky) { &*one.ky } else { &*one.ru })).chain(titles),
    );
    let on_ballot = names().filter(|one| one.status.is_none()).count();
    let mut ballots = Ballots {
        constituencies: all.len(),
        candidates: on_ballot,
        not_on_ballot: names().count() - on_ballot,
        first_and_last: names()
            .next()
            .zip(names().next_back())
            .map(|(first, last)| (first.ru.clone(), last.ru.clone())),
        one_language: names().filter(|one| one.one_language).count(),
        totals: records.totals.clone(),
        from_above: table.omitted.filled_down.clone(),
        file: String::from("# From a table: `tamga election import` writes this file anew.\n"),
    };
    let has_several = all.len() > 1;
    let is_kept = |title: &&Title| !(target.has_example_titles || (has_several && is_whole_country(title)));
    for (number, mut constituency) in all {
        let known = known.get(&number);
        let seats = constituency.seats.or(seats).or(known.map(|(seats, _)| *seats));
        let Some(seats) = seats else {
            faults.add(constituency.line, RowFault::Seats { constituency: number });
            continue;
        };
        let title = match (constituency.title.as_str(), known.map(|(_, title)| title).filter(is_kept)) {
            ("", Some(title)) => title.clone(),
            ("", None) => Title {
                ky: format!("№ {number} шайлоо округу"),
                ru: format!("Избирательный округ № {number}"),
                en: format!("Constituency No {number}"),
            },
            (title, _) => Title { ky: title.to_owned(), ru: title.to_owned(), en: title.to_owned() },
        };
        constituency.sort_by_position(number, faults);
        constituency.write(number, seats, &title, &mut ballots.file);
    }
    ballots
}

fn parse_candidate(row: &Record, has_sex: bool, faults: &mut RowFaults) -> Option<CandidateRow> {
    let parts = [SURNAME, GIVEN, FATHER].map(|column| row.text(column)).join(" ");
    let parts = parts.split_whitespace().collect::<Vec<_>>().join(" ");
    let or = |text: &str, other: &str| if text.is_empty() { other.to_owned() } else { text.to_owned() };
    let ru = or(row.text(NAME_RU), &or(&parts, row.text(NAME_KY)));
    let ky = or(row.text(NAME_KY), &ru);
    if ru.is_empty() {
        faults.add(row.line, RowFault::Nameless);
        return None;
    }
    let is_standing = parse_status(row.text(STATUS)) == Some(None);
    if let Some(name) = [&ru, &ky].into_iter().find(|name| is_standing && is_not_a_candidate(name)) {
        faults.add(row.line, RowFault::NotACandidate { name: name.clone() });
        return None;
    }
    if let Some(name) = [&ky, &ru].into_iter().find(|name| has_old_font_letters(name) && !is_garbled(name)) {
        faults.add(row.line, RowFault::OldFont { name: name.clone() });
    }
    let sex = row.text(SEX);
    let woman = parse_is_woman(sex);
    if has_sex && woman.is_none() {
        faults.add(row.line, RowFault::Sex { text: sex.to_owned() });
    }
    let status = parse_status(row.text(STATUS)).unwrap_or_else(|| {
        faults.add(row.line, RowFault::Status { text: row.text(STATUS).to_owned() });
        None
    });
    let place = number_in(row, Noun::Quantity, PLACE);
    // Ignoring an unreadable position would silently make the row order the ballot order.
    if place.is_none() && status.is_none() && !row.text(PLACE).is_empty() {
        faults.add(row.line, not_a_number(row, PLACE, "№"));
    }
    let is_stated = !row.text(REGISTRATION).is_empty();
    let registration = is_stated.then(|| number_in(row, Noun::Quantity, REGISTRATION)).flatten();
    if is_stated && registration.is_none() {
        faults.add(row.line, not_a_number(row, REGISTRATION, "Очередность регистрации"));
    }
    let one_language = row.text(NAME_KY).is_empty() != (row.text(NAME_RU).is_empty() && parts.is_empty());
    Some(CandidateRow { line: row.line, place, ky, ru, one_language, woman, registration, status })
}

/// Returns whether a name is another line of the ballot or a vacancy, or says that the candidate has left.
fn is_not_a_candidate(name: &str) -> bool {
    is_against_all(name)
        || mentions_removal(name)
        || vocabulary::is_ditto(name)
        || words(name)
            .iter()
            .any(|word| is_one_of(word, &["вакан*", "vacan*", "withdrew", "недейств*", "жараксыз", "invalid"]))
}

/// Returns whether a cell says "woman" rather than "man", or `None` if it says neither.
#[must_use]
pub fn parse_is_woman(text: &str) -> Option<bool> {
    let is_woman = matches_phrase(text, &["ж", "жен*", "а", "аял*", "f", "female", "w", "woman"], &[]);
    (is_woman || matches_phrase(text, &["м", "муж*", "э", "эр*", "m", "male", "man"], &[])).then_some(is_woman)
}

/// Returns the error for a cell that should be a number but is not.
fn not_a_number(row: &Record, column: usize, name: &str) -> RowFault {
    let why = row.figure_as(Noun::Quantity, column).err().unwrap_or(NotWhole::Other);
    RowFault::Figure { column: name.to_owned(), why }
}

/// Parses a candidate's status. Returns `Some(None)` for a candidate on the ballot, `Some(Some(reason))` for one who is
/// not, and `None` for unrecognised text.
#[must_use]
pub fn parse_status(text: &str) -> Option<Option<&'static str>> {
    // Words that add a date or a reason without changing the status.
    const FILLER: &[&str] = &[
        "в",
        "с",
        "по",
        "от",
        "из",
        "г",
        "года",
        "свою",
        "кандидат*",
        "регистрации",
        "выборов",
        "списка",
        "бюллетеня",
        "решени*",
        "постановлени*",
        "суд*",
        "цик",
        "заявлени*",
        "личному",
        "собственному",
        "желанию",
        "участия",
        "out",
        "off",
        "on",
        "by",
        "court",
        "candidate",
        "candidacy",
        "registration",
    ];
    let kinds: [(Option<&'static str>, &[&str]); 4] = [
        (None, &["", "зарегистрирован*", "катталган", "катталды", "registered"]),
        (Some("withdrawn"), &["выбыл*", "снял*", "отказался", "отказалась", "чыкты", "чыккан", "withdr*"]),
        (Some("refused"), &["отказано*", "отказ в", "катталган эмес", "катталбады", "refused"]),
        (
            Some("struck-out"),
            &[
                "исключ*",
                "снят*",
                "регистрация отменена",
                "регистрация аннулирована",
                "чыгарылды",
                "чыгарылган",
                "struck*",
            ],
        ),
    ];
    kinds.into_iter().find(|(_, words)| matches_phrase(text, words, FILLER)).map(|(status, _)| status)
}

impl ConstituencyRows {
    /// Updates the constituency's title and number of seats from one row. Either may be empty, as is usual with merged
    /// cells. Returns `false` if the row contradicts an earlier one.
    fn merge_details(&mut self, seats: Option<u32>, title: &str) -> bool {
        self.seats = self.seats.or(seats);
        if self.title.is_empty() {
            title.clone_into(&mut self.title);
        }
        (seats.is_none() || seats == self.seats) && (title.is_empty() || title == self.title)
    }

    /// Sorts the candidates by ballot position if the table has positions. Otherwise the row order is kept.
    fn sort_by_position(&mut self, number: u32, faults: &mut RowFaults) {
        let on_ballot = || self.candidates.iter().filter(|one| one.status.is_none());
        let mut places: Vec<u32> = on_ballot().filter_map(|one| one.place).collect();
        if places.is_empty() {
            return;
        }
        let due = on_ballot().count();
        let shown = places.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
        places.sort_unstable();
        if !places.into_iter().eq(1..=due as u32) {
            faults.add(self.line, RowFault::Places { constituency: number, places: shown, due });
        }
        // Candidates without a position go last.
        self.candidates.sort_by_key(|one| one.place.filter(|_| one.status.is_none()).unwrap_or(u32::MAX));
    }

    fn write(&self, number: u32, seats: u32, title: &Title, file: &mut String) {
        let _ = writeln!(
            file,
            "\n[[constituency]]\nnumber = {number}\nseats = {seats}\ntitle = {}",
            format_toml_title(title)
        );
        *file += "candidate = [\n";
        let mut position = 0;
        for CandidateRow { ky, ru, woman, registration, status, .. } in &self.candidates {
            let place = match status {
                Some(_) => String::new(),
                None => {
                    position += 1;
                    format!("position = {position}, ")
                }
            };
            let status = status.map_or_else(String::new, |status| format!(", status = \"{status}\""));
            let ky = format_toml_text(ky);
            let ru = format_toml_text(ru);
            let sex = woman.map_or("", |is_woman| if is_woman { ", sex = \"woman\"" } else { ", sex = \"man\"" });
            let rest = status + &registration.map_or_else(String::new, |number| format!(", registration = {number}"));
            let _ = writeln!(file, "  {{ {place}name = {{ ky = {ky}, ru = {ru} }}{sex}{rest} }},");
        }
        *file += "]\n";
    }
}
