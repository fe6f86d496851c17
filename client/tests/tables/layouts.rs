//! Lays out the same tables in seeded ways. Every importer must read the same values, or name the column in its way.

use super::results::{PRESIDENTIAL, analyse};
use std::sync::Arc;
use tamga_author::election::{FormFile, shipped_form};
use tamga_commission::service::MemberTable;
use tamga_import::counts::import_counts;
use tamga_import::election::{ImportTarget, read_candidates, read_confirmed_protocols, read_stations_for};
use tamga_import::protocols::{Mapping, read_corrected};
use tamga_ledger::kinds::Basis;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{public, record_key, relation};
use tamga_workflows::define::{ElectionSettings, define_election};
use tamga_workflows::filing::DraftChecker;
use tamga_workflows::import::{ImportRequest, plan_import};
use tamga_workflows::table::people::{PeopleList, TableProblem, read_station_number};
use tamga_workflows::table::{OfficialTable, TableInput};

const SEEDS: u64 = 60;
/// The heading of an added column of small figures, which an importer may ask about.
const EXTRA_FIGURES: &str = "Код анкеты";

/// A table without any layout, and the changes that make sense for it.
struct Sample {
    text: &'static str,
    /// The number of leading columns whose equal cells can be merged.
    merged: usize,
    /// The columns of candidates' votes.
    votes: std::ops::Range<usize>,
    /// The words before the first column's value in a subheading.
    subheading: &'static str,
}

/// A column's two rows of headings, and its cells.
type LaidOutColumn = ([String; 2], Vec<String>);

impl Sample {
    fn lay_out(&self, seed: u64) -> String {
        let entropy = SeededEntropy::new(seed);
        let pick = |count: usize| usize::from(random_bytes::<1>(&entropy)[0]) % count;
        let [is_merged, has_shares, has_two_rows, has_subheadings, has_title, is_decomposed] =
            [(); 6].map(|()| pick(2) == 0);
        let rows: Vec<Vec<&str>> = self.text.lines().map(|row| row.split(';').collect()).collect();
        let column = |upper: &str, lower: &str, cell: &dyn Fn(usize) -> String| -> LaidOutColumn {
            ([upper, lower].map(str::to_owned), (1..rows.len()).map(cell).collect())
        };
        let share_heading = [", %", ", процент", " (доля)"][pick(3)];
        let mut groups: Vec<Vec<LaidOutColumn>> = Vec::new();
        for (index, heading) in rows[0].iter().enumerate() {
            let is_covered = |row: usize| is_merged && index < self.merged && rows[row][index] == rows[row - 1][index];
            let cell = |row: usize| if is_covered(row) { String::new() } else { rows[row][index].to_owned() };
            let share = |row: usize| (10 + row + index).to_string();
            groups.push(match (self.votes.contains(&index), has_shares, has_two_rows) {
                (true, true, true) => vec![column(heading, "голосов", &cell), column("", "%", &share)],
                (true, true, false) => {
                    vec![column(heading, "", &cell), column(&format!("{heading}{share_heading}"), "", &share)]
                }
                (true, false, true) => vec![column(heading, "голосов", &cell)],
                _ => vec![column(heading, "", &cell)],
            });
        }
        let address = |part: &str, row: usize| format!("{part} {}", ["А", "Б", "В"][row % 3]);
        let mut extras = vec![
            vec![column("Источник", "", &|row| address("сайт", row))],
            vec![column("Жумаев Эрлан", "", &|_| String::new())],
            vec![column("", "", &|_| String::new())],
            vec![column(EXTRA_FIGURES, "", &|row| (row * 7 % 11 + 1).to_string())],
        ];
        extras.retain(|_| pick(3) == 0);
        extras.extend(has_two_rows.then(|| {
            vec![
                column("Здание", "улица", &|row| address("ул.", row)),
                column("", "корпус", &|row| address("корп.", row)),
            ]
        }));
        for extra in extras {
            groups.insert(1 + pick(groups.len()), extra);
        }
        let columns = groups.concat();
        let join = |cell: &dyn Fn(&LaidOutColumn) -> String| columns.iter().map(cell).collect::<Vec<_>>().join(";");
        let alone = |text: &str| text.to_owned() + &";".repeat(columns.len() - 1);
        let mut lines = Vec::from_iter(has_title.then(|| alone("Сведения")));
        lines.extend((0..=usize::from(has_two_rows)).map(|level| join(&|(headings, _)| headings[level].clone())));
        for (index, pair) in rows.windows(2).enumerate() {
            lines.extend(
                (has_subheadings && pair[0][0] != pair[1][0]).then(|| alone(&[self.subheading, pair[1][0]].concat())),
            );
            lines.push(join(&|(_, cells)| cells[index].clone()));
        }
        lines.join("\n").replace('й', if is_decomposed { "и\u{306}" } else { "й" })
    }

    /// Checks that `import` reads `expected` from each layout, at the latest once the extra figures are ignored.
    #[track_caller]
    fn check(&self, expected: &str, import: impl Fn(&TableInput) -> Result<String, String>) {
        for seed in 0..SEEDS {
            let table = self.lay_out(seed);
            let input = TableInput::new(&*table);
            let read = match import(&input) {
                Err(error) if error.contains(EXTRA_FIGURES) && input.question().is_some() => {
                    import(&input.ignoring(&[EXTRA_FIGURES.to_owned()]))
                }
                read => read,
            };
            assert_eq!(read.as_deref(), Ok(expected), "seed {seed}:\n{table}");
        }
    }
}

fn describe(error: impl ToString) -> String {
    error.to_string()
}

/// Returns the values of one key in a generated file.
fn list_values(file: &str, key: &str) -> String {
    let values = file.split(key).skip(1).filter_map(|rest| rest.split(['"', '\n']).next());
    values.collect::<Vec<_>>().join(", ")
}

const RESULTS: Sample = Sample {
    text: "Область;УИК;В списке;Асанов Азамат;Бекова Айгуль;Исаков Данияр;Против всех;Недействительные;Действительные\n\
           Чуйская;1;900;210;320;55;7;5;592\nЧуйская;2;800;180;240;60;10;9;490\nОшская;3;950;50;700;20;4;6;774",
    merged: 1,
    votes: 3..6,
    subheading: "Область ",
};
const COUNTS: &str = "[[210, 320, 55, 7, 5], [180, 240, 60, 10, 9], [50, 700, 20, 4, 6]]";
const NAMES: &str = "Асанов Азамат, Бекова Айгуль, Исаков Данияр";
const PEOPLE: Sample = Sample {
    text: "УИК;ФИО;Роль;Телефон\n1;Асанов Азамат;член;0555000001\n1;Бекова Айгуль;член;0555000002\n\
           2;Исаков Данияр;член;0555000003",
    merged: 1,
    votes: 0..0,
    subheading: "УИК № ",
};

#[test]
fn analysis_reads_every_layout_with_or_without_a_sum() {
    for ignored in [vec![], vec!["Действительные".to_owned()]] {
        RESULTS.check(&format!("{NAMES} {COUNTS} 2"), |input| {
            let (table, counts) = analyse(&input.clone().ignoring(&ignored))?;
            Ok(format!("{} {counts:?} {}", table.candidates.join(", "), table.areas.len()))
        });
    }
}

#[test]
fn official_figures_and_typed_protocols_read_every_layout() {
    let definition = PRESIDENTIAL.definition();
    let form = definition.forms().values().next().unwrap();
    RESULTS.check(COUNTS, |input| {
        let table = OfficialTable::read(input, definition, form).map_err(describe)?;
        assert!(table.contradictions.is_empty() && table.unreadable.is_empty(), "{table:?}");
        Ok(format!("{:?}", table.counts.values()))
    });
    RESULTS.check(COUNTS, |input| {
        let ((typed, _), _) = read_confirmed_protocols(input, definition, form, true).map_err(describe)?;
        let counts = typed.protocols.iter().map(|one| one.counts.iter().flatten().collect::<Vec<_>>());
        Ok(format!("{:?}", counts.collect::<Vec<_>>()))
    });
}

#[test]
fn election_is_defined_alike_from_every_layout() {
    let [title, day, utc_offset, rule] = ["Test", "2027-01-24", "+06:00", "majority"].map(str::to_owned);
    let settings = ElectionSettings { title, day, utc_offset, rule, ..ElectionSettings::default() };
    RESULTS.check(&format!("{NAMES} [900, 800, 950]"), |input| {
        let defined = define_election(input, None, &settings).map_err(describe)?;
        let definition = defined.plan.definition();
        let names: Vec<&str> = definition.constituencies()[0].candidates.iter().map(|one| &*one.name_ru).collect();
        let voters: Vec<u64> = definition.stations().keys().map(|number| definition.electorate(*number)).collect();
        Ok(format!("{} {voters:?}", names.join(", ")))
    });
}

#[test]
fn candidates_and_stations_read_every_layout() {
    let text = "Округ;ФИО;Пол\n1;Асанов Азамат;м\n1;Бекова Айгуль;ж\n2;Исаков Данияр;м";
    Sample { text, subheading: "Округ № ", ..PEOPLE }.check(&format!("{NAMES} 2"), |input| {
        let (ballots, _) = read_candidates(input.open().unwrap(), &[].into(), Some(1), &[]).map_err(describe)?;
        Ok(format!("{} {}", list_values(&ballots.file, "name = { ky = \""), ballots.constituencies))
    });
    let text = "Область;ТИК;УИК\nЧуйская;Кемин;1\nЧуйская;Кемин;2\nЧуйская;Токмок;3\nОшская;Алай;4\nОшская;Алай;5";
    let target = ImportTarget::from_files(tamga_inbox::ElectionTemplate::new(None).files());
    Sample { text, merged: 2, votes: 0..0, ..RESULTS }.check("2, 2, 3, 5, 5", |input| {
        let (list, ..) = read_stations_for(input.open().unwrap(), &[], &target).map_err(describe)?;
        Ok(list_values(&list.file, "territory = "))
    });
}

#[test]
fn members_and_volunteers_read_every_layout() {
    PEOPLE.check(&format!("{NAMES} 2"), |input| {
        let table = MemberTable::import(input, None).map_err(|errors| describe(&errors[0]))?.table;
        Ok(format!("{} {}", list_values(&serde_json::to_string(&table).unwrap(), "\"name\":\""), table.stations()))
    });
    PEOPLE.check("1 0555000001, 1 0555000002, 2 0555000003", |input| {
        let list = PeopleList { are_appointed: false, rows_max: 10, needs_station: |_| true };
        let read = list.import::<Vec<String>, TableProblem>(input, |rows, _| {
            rows.into_iter()
                .filter_map(|row| Some(format!("{} {}", read_station_number(row.cells)?, row.contact?.phone)))
                .collect()
        });
        Ok(read.map_err(|errors| describe(&errors[0]))?.0.join(", "))
    });
}

#[test]
fn roll_reads_every_layout() {
    let text = "УИК;ПИН\n1;10101199000001\n1;10101199000002\n2;10101199000003";
    Sample { text, merged: 0, ..PEOPLE }.check("[1, 1, 2]", |input| {
        let input = TableInput { columns: vec!["station=УИК".parse().unwrap()], ..input.clone() };
        let voters = input.open_roll(&input.bytes[..]);
        let stations = voters.map(|voter| voter.map_err(describe)?.map(|voter| voter.station).map_err(describe));
        Ok(format!("{:?}", stations.collect::<Result<Vec<_>, _>>()?))
    });
}

#[test]
fn scanner_counts_read_every_layout() {
    let text = "Партия;Округ;Бекова Айгуль;Асанов Азамат;Исаков Данияр;Против всех;Недействительные\n\
                1;1;320;210;55;7;5\n2;1;240;180;60;10;9\n3;1;700;50;20;4;6";
    Sample { text, merged: 0, votes: 2..5, subheading: "Партия № " }.check(COUNTS, |input| {
        let explain = |errors| format!("{errors:?} {:?}", input.describe_question(tamga_words::Language::En));
        let batches = import_counts(&input.bytes, input, PRESIDENTIAL.definition()).map_err(explain)?;
        Ok(format!("{:?}", batches.values().map(|batch| &batch[&1]).collect::<Vec<_>>()))
    });
}

#[test]
fn protocols_to_check_read_every_layout() {
    let shipped = shipped_form("kg-2025-rehearsal").unwrap();
    let form = FormFile::parse(shipped.name, shipped.text).unwrap();
    let mapping = "absent = ['2', '3', '4', '5', '6', '7', '8']\n[identify]\nregion = 'Область'\nprecinct = 'УИК'\n\
                   [lines]\n1 = 'В списке'\n9 = 'Недействительные'\n10 = 'Действительные'\n\
                   [votes]\ncandidates = ['Асанов Азамат', 'Бекова Айгуль', 'Исаков Данияр']\n\
                   against_all = 'Против всех'\ninvalid = 'Недействительные'\n";
    let mapping = Mapping::parse("mapping", mapping, &form.form).unwrap();
    RESULTS.check(&format!("{COUNTS} 2 true"), |input| {
        let table = read_corrected(&input.bytes[..], input, &form, &mapping, |_, _| {}).map_err(describe)?;
        let counts = table.rows.iter().flat_map(|row| &row.figures).map(|all| &all[table.has_line.len()..]);
        Ok(format!("{:?} {} {}", counts.collect::<Vec<_>>(), table.areas.len(), table.report.is_clean()))
    });
}

#[test]
fn protocols_to_publish_match_the_ledger_in_every_layout() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 900), (1, 800), (1, 950)]);
    plan.founding.relations.push(relation(&["9"], 0, &["@invalid"], 1));
    plan.extra.presentation.as_mut().unwrap().has_against_all = true;
    for (candidate, name) in plan.constituencies[0].candidates.iter_mut().zip(NAMES.split(", ")) {
        name.clone_into(&mut candidate.name_ru);
    }
    let mut world = plan.found();
    for (station, counts) in (1..).zip(serde_json::from_str::<Vec<Vec<u64>>>(COUNTS).unwrap()) {
        assert!(world.publish(station, &counts).is_accepted());
    }
    let checker =
        DraftChecker::new(&world.state, public(&record_key(1)), world.time_ms, Arc::new(SeededEntropy::new(1)))
            .unwrap();
    let text = "Район;УИК;В списке;Асанов Азамат;Бекова Айгуль;Исаков Данияр;Против всех;Недействительные;\
                Действительные;Проголосовало\n\
                North;2;900;210;320;55;7;5;592;597\nNorth;4;800;180;240;60;10;9;490;499\nSouth;2;950;50;700;20;4;6;774;780";
    Sample { text, subheading: "Район ", ..RESULTS }.check("3 []", |input| {
        let report = plan_import(&ImportRequest::new(input.clone(), Basis::Hand), &checker).map_err(describe)?.report;
        Ok(format!("{} {:?}", report.unchanged, report.problems))
    });
}
