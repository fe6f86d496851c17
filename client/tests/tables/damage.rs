//! Valid tables of each kind are damaged at random. The result is the clean one, or an error that names the cause.

use super::members::members;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::sync::LazyLock;
use tamga_import::election as import;
use tamga_import::protocols::{TableFinding, Unlikely};
use tamga_platform::entropy::OsEntropy;
use tamga_station::{OfflineVoterList, VoterDirectory};
use tamga_test_client::tables::{
    PROTOCOL_HEADING, SMALL, candidates, counts, import_registry, protocol_row, protocols, roll, roll_file, stations,
    tag_keys, workbook,
};
use tamga_test_election::planned::Plan4;
use tamga_test_election::{World, station_code};
use tamga_words::Language;
use tamga_workflows::table::TableInput;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A whole roll, or an amendment.
    Roll,
    /// The roll from which a station's offline voter list is made.
    OfflineRoll,
    /// The voters' names for an offline voter list.
    OfflineNames,
    /// The voters' names for the registry service.
    RegistryNames,
    Stations,
    Candidates,
    Counts,
    Members,
    /// Observers' copies of protocols.
    Copies,
    /// Copies with a row for each constituency.
    RemoteCopies,
    /// The paper protocols that a commission enters.
    TypedProtocols,
    /// Paper protocols with a row for each constituency.
    RemoteProtocols,
    /// The tables of `protocols check` and `analyse table`.
    CheckedProtocols,
}

const KINDS: [Kind; 13] = {
    use Kind::*;
    [
        Roll,
        OfflineRoll,
        OfflineNames,
        RegistryNames,
        Stations,
        Candidates,
        Counts,
        Members,
        Copies,
        RemoteCopies,
        TypedProtocols,
        RemoteProtocols,
        CheckedProtocols,
    ]
};

/// An election with a station for every row of a sample, because a commission enters each protocol only once.
static MANY_STATIONS: LazyLock<World> = LazyLock::new(|| {
    let mut plan = Plan4::newest();
    plan.founding.stations = (1..=9).map(|station| (station, 0, 1 + station % 2)).collect();
    World::defined_4(&plan)
});

/// A valid table.
struct Sample {
    heading: String,
    rows: Vec<String>,
    /// A correct total, without its name.
    total: String,
    /// A column of numbers that the importer reads.
    number_column: usize,
}

fn personal_number(number: u64) -> String {
    format!("1010119900{number:04}")
}

/// Returns a roll of station 1 with a voter for every row of a sample.
fn station_roll() -> String {
    (1..=9).fold("pin,station\n".to_owned(), |roll, number| roll + &personal_number(number) + ",1\n")
}

/// Lists whether each voter of a sample is on an offline voter list, and under which name.
fn list_voters(list: &OfflineVoterList) -> String {
    let numbers = (1..=9).map(|number| personal_number(number).parse().unwrap());
    format!("{:?}", numbers.map(|number| (list.find(&number).is_some(), list.name_of(&number))).collect::<Vec<_>>())
}

impl Kind {
    const fn has_remote_rows(self) -> bool {
        matches!(self, Self::RemoteCopies | Self::RemoteProtocols)
    }

    fn sample(self, seeds: &[u64]) -> Sample {
        let seeds = &seeds.repeat(1 + usize::from(self.has_remote_rows()));
        let count = seeds.len() as u64;
        let sum = seeds.iter().sum::<u64>();
        let (heading, total, number_column) = match self {
            Self::Roll | Self::OfflineRoll => ("ПИН;Адрес;УИК;Округ", format!(";;{count};"), 2),
            Self::OfflineNames | Self::RegistryNames => ("ПИН;Адрес;Фамилия;Имя", format!(";;{count};"), 0),
            Self::RemoteCopies | Self::RemoteProtocols => (
                "УИК;Округ бюллетеня;К2;К3;К7;Против всех;Недействительные;L1;L2;L9;L10",
                format!(";;{sum};{};{};{count};{};;;;", 2 * sum, 3 * sum, 7 * count),
                2,
            ),
            Self::Stations => ("УИК;Адрес;Округ;Помещений", format!(";{count};;"), 2),
            Self::Candidates => ("Округ;ФИО;Пол;Статус", format!(";{count};;"), 0),
            Self::Counts => (
                "Партия;Округ;К1;К2;К3;Против всех;Недействительные",
                format!(";;{sum};{};{};{count};{}", 2 * sum, 3 * sum, 7 * count),
                2,
            ),
            Self::Members => ("УИК;ФИО;Должность;Телефон", format!(";{count};;"), 0),
            Self::Copies | Self::TypedProtocols => (
                match self {
                    Self::Copies => "УИК;К1;К2;К3;Против всех;Недействительные",
                    _ => "УИК;К2;К3;К7;Против всех;Недействительные",
                },
                format!(";{sum};{};{};{count};{}", 2 * sum, 3 * sum, 7 * count),
                1,
            ),
            Self::CheckedProtocols => (PROTOCOL_HEADING, protocol_row("", seeds), 11),
        };
        let row = |(number, seed): (u64, &u64)| match self {
            Self::Roll => format!("{};ул. Мисал {seed};{};{}", personal_number(number), 1 + seed % 9, 1 + seed % 2),
            Self::OfflineRoll => format!("{};ул. Мисал {seed};{};1", personal_number(number), 2 - number % 2),
            Self::OfflineNames | Self::RegistryNames => {
                format!("{};ул. Мисал {seed};Мисалов-{seed};Үлгү-{number}", personal_number(number))
            }
            Self::RemoteCopies | Self::RemoteProtocols => {
                let station = station_code(number.div_ceil(2) as u32);
                format!("{station};{};{seed};{};{};1;7;900;500;7;493", 1 + number % 2, 2 * seed, 3 * seed)
            }
            Self::Stations => format!("{};Школа № {seed};{};{}", 1000 + number, 1 + seed % 2, 1 + seed % 3),
            Self::Candidates => {
                format!("{};Мисалов {seed}-{number};м;{}", 1 + seed % 2, ["", "выбыл"][(seed % 3 / 2) as usize])
            }
            Self::Counts => format!("{number};1;{seed};{};{};1;7", 2 * seed, 3 * seed),
            Self::Members => format!("{};Мисалов {seed}-{number};Член;0555{seed:06}", 1 + seed % 3),
            Self::TypedProtocols => format!("{};{seed};{};{};1;7", station_code(number as u32), 2 * seed, 3 * seed),
            Self::Copies => format!("{};{seed};{};{};1;7", [1, 3][(number % 2) as usize], 2 * seed, 3 * seed),
            Self::CheckedProtocols => protocol_row(&(1000 + number).to_string(), &[*seed]),
        };
        Sample { heading: heading.to_owned(), rows: (1..).zip(seeds).map(row).collect(), total, number_column }
    }

    /// Returns everything that the import produces, without line numbers.
    fn import(self, table: &str) -> Result<String, String> {
        match self {
            Self::Roll => roll(table).map(|(roll, _)| format!("{:?}", roll.stations())),
            Self::Stations => stations(table).map(|(file, _)| file),
            Self::Candidates => candidates(table).map(|(file, _)| file),
            Self::Counts => counts(table).map(|counts| format!("{counts:?}")),
            Self::Members => members(table).map(|members| members.join("\n")),
            Self::OfflineRoll => {
                let list = OfflineVoterList::import(roll_file(table.as_bytes()), &tag_keys(), 1, &OsEntropy);
                list.map(|(list, _)| list_voters(&list)).map_err(|error| error.to_string())
            }
            Self::OfflineNames | Self::RegistryNames => self.import_names(table.as_bytes()),
            Self::Copies | Self::RemoteCopies | Self::TypedProtocols | Self::RemoteProtocols => {
                self.import_protocols(table)
            }
            Self::CheckedProtocols => {
                let (report, findings) = protocols(table)?;
                match (findings.first(), report.notices.iter().any(|notice| notice.what == Unlikely::WrongSum)) {
                    (Some(TableFinding::Fault(fault)), _) => Err(format!("line {}: {}", fault.place.line, fault.what)),
                    (_, true) => Err("the total is wrong".to_owned()),
                    _ => Ok(format!("{} {:?}", report.rows, report.relations)),
                }
            }
        }
    }

    /// Imports a table of names. Some damage must not stop the registry, so the notice about it counts as the error.
    fn import_names(self, table: &[u8]) -> Result<String, String> {
        let keys = tag_keys();
        let imported = if self == Self::OfflineNames {
            let mut list = OfflineVoterList::make(station_roll().as_bytes(), &keys, 1, &OsEntropy).unwrap();
            list.import_names(table, &TableInput::default()).map(|(_, skipped)| (list_voters(&list), skipped))
        } else {
            let registry = import_registry(&station_roll(), tag_keys());
            let imported = VoterDirectory::import(table, &TableInput::default(), &registry, &keys, |_| {});
            imported.map(|(directory, skipped)| (list_voters(directory.list(1).unwrap()), skipped))
        };
        let (voters, skipped) = imported.map_err(|error| error.to_string())?;
        let notices = skipped.text(Language::En);
        if notices.contains("personal number") || notices.contains("Прочее") { Err(notices) } else { Ok(voters) }
    }

    fn import_protocols(self, table: &str) -> Result<String, String> {
        let several = matches!(self, Self::Copies | Self::RemoteCopies);
        let known = if self == Self::Copies { SMALL.definition() } else { MANY_STATIONS.state.definition() };
        let form = known.forms().values().next().unwrap();
        let typed = import::read_confirmed_protocols(&TableInput::new(table), known, form, several);
        let ((typed, hidden), _) = typed.map_err(|error| error.to_string())?;
        let mut faults = typed.illegible.clone();
        if self == Self::RemoteProtocols {
            import::check_complete(&typed, &hidden, known, form).map_err(|error| error.to_string())?;
            faults.extend(import::find_missing_ballots(&typed.protocols, &hidden, known, None).list);
        }
        if let Some((row, fault)) = faults.first() {
            return Err(format!("row {row}: {fault}"));
        }
        let protocols = typed.protocols.iter().map(|one| (one.unit, &one.lines, &one.counts, hidden.get(&one.row)));
        Ok(format!("{:?}", protocols.collect::<Vec<_>>()))
    }
}

#[derive(Debug, Clone, Copy)]
enum Damage {
    ExtraCell,
    MissingCell,
    StrayQuotes,
    ErrorValue,
    Remark,
    LostRow,
    HiddenRow,
    StruckRow,
    UncomputedFormula,
    Fraction,
    RoundingError,
    TotalBelow,
    TotalAbove,
    Subheading,
    RepeatedHeading,
    SwappedColumns,
    Transposed,
    /// A new column says that one row must not be imported.
    Withdrawn,
    /// A title says that no row must be imported.
    RemovalTitle,
    /// One of a protocol's rows is missing, and no total shows it.
    ForgottenRow,
}

const DAMAGES: [Damage; 20] = {
    use Damage::*;
    [
        ExtraCell,
        MissingCell,
        StrayQuotes,
        ErrorValue,
        Remark,
        LostRow,
        HiddenRow,
        StruckRow,
        UncomputedFormula,
        Fraction,
        RoundingError,
        TotalBelow,
        TotalAbove,
        Subheading,
        RepeatedHeading,
        SwappedColumns,
        Transposed,
        Withdrawn,
        RemovalTitle,
        ForgottenRow,
    ]
};

fn edit_cells(row: &mut String, edit: impl FnOnce(&mut Vec<String>)) {
    let mut cells: Vec<String> = row.split(';').map(str::to_owned).collect();
    edit(&mut cells);
    *row = cells.join(";");
}

impl Damage {
    /// Damages the row `at`, which is not the last one. Returns the file, and words of which an error must have one.
    /// Without such words, only the clean result is right.
    fn apply(self, kind: Kind, sample: Sample, at: usize, total_name: &str) -> (String, &'static [&'static str]) {
        let Sample { mut heading, mut rows, total, number_column: column } = sample;
        let total = format!("{total_name}{total}");
        let not_a_number = &["number", "figure"];
        let causes: &[&str] = match self {
            Self::ExtraCell => {
                edit_cells(&mut rows[at], |cells| cells.insert(2, "2".to_owned()));
                &["cells", "6 counts"]
            }
            Self::MissingCell => {
                edit_cells(&mut rows[at], |cells| drop(cells.remove(cells.len() - 2)));
                &["cells", "4 counts", "a figure is missing"]
            }
            Self::StrayQuotes => {
                edit_cells(&mut rows[at], |cells| cells[1].insert(0, '"'));
                edit_cells(rows.last_mut().unwrap(), |cells| cells[1].push('"'));
                &["quotation mark"]
            }
            Self::ErrorValue => {
                edit_cells(&mut rows[at], |cells| {
                    cells[if at.is_multiple_of(2) { 0 } else { column }] = "#N/A".to_owned()
                });
                &["#N/A"]
            }
            Self::Remark => {
                edit_cells(&mut rows[at], |cells| cells[column] += " (исправлено)");
                not_a_number
            }
            Self::LostRow => {
                rows.remove(at);
                rows.push(total);
                &["the total"]
            }
            Self::HiddenRow => {
                rows[at].insert(0, '~');
                &["hidden"]
            }
            Self::StruckRow => {
                rows[at].insert(0, '/');
                &["struck-through"]
            }
            Self::UncomputedFormula => {
                edit_cells(&mut rows[at], |cells| cells[column] = "=".to_owned());
                &["never computed"]
            }
            Self::Fraction => {
                edit_cells(&mut rows[at], |cells| cells[column] += ".512");
                not_a_number
            }
            Self::RoundingError => {
                // A personal number leaves a spreadsheet no digits for a rounding error.
                edit_cells(&mut rows[at], |cells| {
                    let decimals = if cells[column].len() == 14 { ".0" } else { ".00000000000006" };
                    cells[column] += decimals;
                });
                &[]
            }
            Self::TotalBelow | Self::TotalAbove => {
                rows.insert(if matches!(self, Self::TotalAbove) { 0 } else { rows.len() }, total);
                &[]
            }
            Self::Subheading => {
                rows.insert(at, "Избирательный округ № 2".to_owned());
                if kind == Kind::Counts { not_a_number } else { &[] }
            }
            Self::RepeatedHeading => {
                rows.insert(at + 1, heading.clone());
                &[]
            }
            // A mapping names columns by number, so their order is the user's statement.
            Self::SwappedColumns if kind != Kind::CheckedProtocols => {
                rows.iter_mut().chain([&mut heading]).for_each(|row| edit_cells(row, |cells| cells.swap(2, 3)));
                &[]
            }
            Self::Transposed
                if kind.has_remote_rows()
                    || matches!(kind, Kind::Copies | Kind::TypedProtocols | Kind::CheckedProtocols) =>
            {
                let columns: Vec<String> = rows.iter().map(|row| format!("УИК № {row}")).collect();
                let line = |(place, title): (usize, &str)| {
                    let cells = columns.iter().map(|column| column.split(';').nth(place).unwrap());
                    [title].into_iter().chain(cells).collect::<Vec<_>>().join(";") + "\n"
                };
                return (heading.split(';').enumerate().map(line).collect(), &[]);
            }
            // A mapping says which columns matter.
            Self::Withdrawn if kind != Kind::CheckedProtocols => {
                heading += ";Прочее";
                rows.iter_mut().for_each(|row| row.push(';'));
                rows[at] += "исключить";
                &["Прочее", "исключить"]
            }
            Self::RemovalTitle => {
                heading.insert_str(0, "Исключить из списка\n");
                &["marks the rows below it as removed"]
            }
            // An observer's copy may be partial.
            Self::ForgottenRow if kind == Kind::RemoteProtocols => {
                rows.remove(at);
                &["no row for these constituencies", "votes are missing"]
            }
            Self::SwappedColumns | Self::Transposed | Self::Withdrawn | Self::ForgottenRow => &[],
        };
        let text = format!("{heading}\n{}\n", rows.join("\n"));
        let needs_workbook =
            matches!(self, Self::HiddenRow | Self::StruckRow | Self::UncomputedFormula | Self::Fraction);
        (if needs_workbook { workbook(&text) } else { text }, causes)
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 8,
        rng_seed: RngSeed::Fixed(39),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_damaged_table_gives_the_clean_result_or_names_the_cause(
        seeds in prop::collection::vec(1..90_u64, 3..9),
        at in any::<prop::sample::Index>(),
        total_name in prop::sample::select(vec!["Итого", "По району всего", "Район боюнча бардыгы", "Grand total"]),
    ) {
        let mut failures = Vec::new();
        for kind in KINDS {
            let sample = kind.sample(&seeds);
            let clean = kind.import(&format!("{}\n{}\n", sample.heading, sample.rows.join("\n"))).unwrap();
            for damage in DAMAGES {
                let (table, causes) = damage.apply(kind, kind.sample(&seeds), at.index(seeds.len() - 1), total_name);
                // A person who looks at the sheet does not see the clean table.
                let must_fail = matches!(damage, Damage::HiddenRow | Damage::StruckRow)
                    || (matches!(damage, Damage::Withdrawn) && kind != Kind::CheckedProtocols)
                    || (matches!(damage, Damage::RemovalTitle) && !matches!(kind, Kind::Counts | Kind::CheckedProtocols));
                match kind.import(&table) {
                    Ok(result) if result == clean && !must_fail => {}
                    Err(error) if causes.iter().any(|cause| error.contains(cause)) => {}
                    result => failures.push(format!("{kind:?}, {damage:?}: {result:?}\n{table:.600}")),
                }
            }
        }
        prop_assert!(failures.is_empty(), "{}", failures.join("\n"));
    }
}
