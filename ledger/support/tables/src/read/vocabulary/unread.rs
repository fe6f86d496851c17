//! The words that make an unread column worth a question, for each kind of table.

/// Words that mark a column as important. If an unrecognised column has one in its heading, ignoring the column could
/// change a ballot's names, order or number of seats.
pub const BALLOT_WORDS: &[&str] = &[
    "бюллетен*",
    "жереб*",
    "жребий",
    "чүчүкулак*",
    "порядок",
    "порядковый",
    "мандат*",
    "отказ*",
    "отмен*",
    "ballot",
    "lot",
    "order",
    "seat*",
    "registered",
];
/// Words that mark a column as important. If an unrecognised column's heading contains one of these words, ignoring the
/// column could give a station the wrong constituency, kind, hours or units.
pub const STATION_WORDS: &[&str] = &[
    "округ*",
    "вид",
    "тип",
    "түр*",
    "врем*",
    "час*",
    "откры*",
    "закры*",
    "начал*",
    "оконч*",
    "пояс",
    "убак*",
    "саат*",
    "ачыл*",
    "жабыл*",
    "ящик*",
    "урн*",
    "перенос*",
    "көчмө",
    "помещений",
    "бирдик*",
    "constituency",
    "kind",
    "type",
    "time",
    "hour*",
    "open*",
    "clos*",
    "zone",
    "utc",
    "gmt",
    "mobile",
    "box*",
    "unit*",
];
/// Headings of notes, besides those that stop every import.
pub const NOTE_WORDS: &[&str] =
    &["заметк*", "замечан*", "пометк*", "отметк*", "коммент*", "верси*", "comment*", "version"];
/// Headings of a column that says whether each voter is to be added or removed.
pub const ACTION_WORDS: &[&str] =
    &["действие", "операция", "изменение", "аракет", "өзгөртүү", "action", "operation", "change"];
/// Words in the heading of a column that may hold the decision on a voter, or the station to which they move.
pub const CHANGE_WORDS: &[&str] = &["решени*", "чечим*", "decision", "уик", "шук", "участ*", "station"];
/// Words in the heading of an unread column that may hold a volunteer's stations or role.
pub const DUTY_WORDS: &[&str] = &["уик*", "шук*", "участ*", "station*", "precinct*", "роль", "role*"];
/// Words in the heading of an unread column that may hold part of a name, or the role.
pub const NAME_WORDS: &[&str] =
    &["фио", "фамили*", "имя", "отчеств*", "инициал*", "аты", "surname", "initials", "роль", "role"];
/// Words in the heading of an unread column that may say that someone has left, or has no vote.
pub const SERVICE_WORDS: &[&str] =
    &["освобожд*", "полномочи*", "состав", "голос*", "добуш*", "замен*", "коммент*", "comment*", "vote", "voting"];
/// Words for a member's position in a commission.
pub const POSITION_WORDS: &[&str] = &["должност*", "кызмат", "кызматы", "position"];
