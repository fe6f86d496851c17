//! One wrong value in a definition gives one error, on its own line.

use std::fmt::Write as _;
use tamga_author::document::Problems;
use tamga_author::election::{DefinitionSource, ElectionFile};

const SMALL: &str = include_str!("../../data/elections/example-small-v6/election.toml");

struct Single<'a>(&'a str);

impl DefinitionSource for Single<'_> {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        if name == "e" { Ok(self.0.into()) } else { Err(format!("{name} is not here")) }
    }
}

fn problems(text: &str) -> Problems {
    ElectionFile::read(&Single(text), "e").err().unwrap_or_default()
}

#[test]
fn each_wrong_value_gives_one_error_on_its_line() {
    let mut failures = String::new();
    let mut tried = 0;
    for (at, _) in SMALL.match_indices(" = ") {
        let (before, rest) = SMALL.split_at(at + 3);
        let (length, wrong) = match rest.as_bytes()[0] {
            b'"' => (rest[1..].find('"').unwrap() + 2, "1.5"),
            b'0'..=b'9' | b't' => (rest.find([',', ' ', '\n']).unwrap(), "\"x\""),
            _ => continue,
        };
        tried += 1;
        let found = problems(&format!("{before}{wrong}{}", &rest[length..]));
        let line = before.lines().count();
        if found.total != 1 || found.list[0].line != line {
            writeln!(failures, "line {line}, {}:\n{found}", &rest[..length]).unwrap();
        }
    }
    assert!(tried > 60 && failures.is_empty(), "{tried}\n{failures}");
}

#[test]
fn values_out_of_range_cause_no_further_errors() {
    let range = "numbers = \"5-6\"\nkind = \"ordinary\"\nconstituencies = \"1-2\"\nterritory = 2\ntitle = \"{number}\"";
    let text = format!("{SMALL}[[stations]]\n{range}\n");
    for (from, to) in [
        ("seats = 2", "seats = 0"),
        ("kind = \"ordinary\"", "kind = \"usual\""),
        ("status = \"withdrawn\"", "status = \"gone\""),
        ("closes = \"20:00\"", "closes = \"07:00\""),
        ("utc_offset = \"+02:00\"", "utc_offset = \"MSK\""),
        ("constituencies = \"1-2\"", "constituencies = \"2-1\""),
    ] {
        let found = problems(&text.replacen(from, to, 1));
        let line = text[..text.find(from).unwrap() + 1].lines().count();
        assert_eq!((found.total, found.list[0].line), (1, line), "{to}\n{found}");
    }
}

#[test]
fn the_limit_on_stations_holds_for_single_entries() {
    let one =
        |number: u32| format!("[[stations]]\nnumber = {number}\nkind = \"remote\"\nterritory = 3\ntitle = \"a\"\n");
    let many = "[[stations]]\nnumbers = \"5-50000\"\nkind = \"remote\"\nterritory = 3\ntitle = \"{number}\"\n";
    let found = problems(&format!("{SMALL}{many}{}{}", one(50_001), one(50_002)));
    assert!(found.total == 1 && found.to_string().contains("at most 50000 stations"), "{found}");
}

#[test]
fn long_title_of_a_group_is_refused_before_it_is_copied() {
    let title = "a".repeat(1 << 20);
    let group = "[[stations]]\nnumbers = \"5-49000\"\nkind = \"remote\"\nterritory = 3\n";
    let found = problems(&format!("{SMALL}{group}title = \"{{number}} {title}\"\n"));
    assert!(found.total == 1 && found.to_string().contains("longer than 4096 bytes"), "{found}");
}

#[test]
fn a_windows_path_in_double_quotes_gives_one_error_with_advice() {
    for path in [r"C:\Users\cec\decree.pdf", r"D:\uad\xerox\2027\указ.pdf", r"C:\Указы\1.pdf"] {
        let found = problems(&format!("{SMALL}\n[decree2]\nfile = \"{path}\"\n"));
        assert!(found.total == 1 && found.list[0].what.contains("single quotation marks"), "{found}");
    }
}
