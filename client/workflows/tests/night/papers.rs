//! A paper protocol is compared with the station whose code it has.

use super::exports::{HEADING, found_ledger};
use tamga_import::election::protocol_headings;
use tamga_ledger::definition::Definition;
use tamga_words::Language;
use tamga_workflows::papers::read_papers;
use tamga_workflows::table::TableInput;

/// Every code but the last is also another station's number in records.
const ROWS: &str = "2,900,5,380,320\n3,900,4,330,310\n4,900,3,270,290\n9,900,2,250,260\n";

/// Returns the code of the station that a table's only row is about, and the number of its lines that were read.
fn read_row(definition: &Definition, table: &str) -> Option<(String, usize)> {
    let ((typed, _), _) =
        read_papers(&TableInput::new(table), definition, definition.forms().values().next().unwrap()).ok()?;
    let [paper] = &typed.protocols[..] else { panic!("{typed:?}") };
    Some((definition.station_code(paper.unit.station), paper.lines.len()))
}

#[test]
fn template_is_read_by_station_codes_with_every_line() {
    let ledger = found_ledger(ROWS, 0);
    let definition = ledger.world.state.definition();
    let form = definition.forms().values().next().unwrap();
    let headings = protocol_headings(definition, form, Some(&definition.constituencies()[0].candidates), Language::En);
    let heading = headings.iter().map(|one| format!("\"{one}\"")).collect::<Vec<_>>().join(",");
    let figures = ",7".repeat(headings.len() - 2);
    for unit in ["1", ""] {
        let read = |code: &str| read_row(definition, &format!("{heading}\n{code},{unit}{figures}\n"));
        for code in ["2", "3", "4", "9"] {
            assert_eq!(read(code), Some((code.to_owned(), form.lines.len())));
        }
        assert_eq!(read("1"), None, "no station has that code");
    }
}

#[test]
fn further_column_of_digits_never_selects_another_station() {
    let ledger = found_ledger(ROWS, 0);
    let definition = ledger.world.state.definition();
    let table = format!("{},Against all,Photo\n3,900,4,330,310,0,17\n", HEADING.trim_end());
    assert_eq!(read_row(definition, &table).map(|(code, _)| code), Some("3".to_owned()));
}
