//! The encoding of the stored table of voters, which the registry's service reads again whenever it starts.

use super::super::write;
use super::round::read_text;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use tamga_import::table::Encoding;
use tamga_workflows::support::error::{CliResult, Failure, read_error};

/// Records the encoding in which the table at this path is read.
pub(super) fn save(table: &Path, encoding: Option<Encoding>) -> CliResult {
    write(&table.with_extension("encoding"), encoding.map(String::from).unwrap_or_default())
}

/// Returns the encoding in which the table at this path was last imported, if one had to be named.
pub(super) fn load(table: &Path) -> Result<Option<Encoding>, Failure> {
    let saved = table.with_extension("encoding");
    let label = match saved.is_file() {
        true => read_text(&saved),
        false => repeat_earlier_choice(table).map_err(|error| read_error(table, error))?.to_owned(),
    };
    Ok(label.parse().ok())
}

/// Returns the encoding that releases up to 0.5.0 chose for a table, because they did not record it. The table must
/// read as it did when it was imported, so never change this rule.
fn repeat_earlier_choice(table: &Path) -> io::Result<&'static str> {
    let mut file = BufReader::new(File::open(table)?);
    let head = file.fill_buf()?;
    // Workbooks and byte order marks name their own encoding.
    if matches!(
        head,
        [b'P', b'K', 3, 4, ..]
            | [0xd0, 0xcf, 0x11, 0xe0, ..]
            | [0xef, 0xbb, 0xbf, ..]
            | [0xff, 0xfe, ..]
            | [0xfe, 0xff, ..]
    ) {
        return Ok("");
    }
    if let Some(zero) = head.iter().take(128).position(|byte| *byte == 0) {
        return Ok(["utf-16be", "utf-16le"][zero % 2]);
    }
    let row = file.split(b'\n').find(|row| !row.as_ref().is_ok_and(|row| row.is_ascii())).transpose()?;
    let Some(row) = row else { return Ok("") };
    let count = |first: u8, last: u8| row.iter().filter(|byte| (first..=last).contains(*byte)).count();
    let rare = count(0x80, 0x95) + count(0x98, 0x9f) + count(0xa1, 0xaf);
    Ok(match std::str::from_utf8(&row) {
        Ok(_) => "utf-8",
        Err(_) if rare > 2 && rare * 2 > count(0xe0, 0xff) && count(0xc0, 0xdf) == 0 => "ibm866",
        Err(_) => "windows-1251",
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_import::table::TableInput;

    #[test]
    fn table_of_an_earlier_release_reads_as_it_did_and_a_new_one_is_never_guessed() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("voters");
        let read_name = || {
            let mut input = TableInput::new(std::fs::read(&path).unwrap());
            input.mapping.encoding = load(&path).ok().unwrap();
            Some(input.open().ok()?.next_unchecked_row().ok()??.text(1).into_owned())
        };
        let utf16: Vec<u8> = "1;Иван\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for table in ["1;Иван\n".as_bytes(), &utf16, b"1;\x88\xa2\xa0\xad\n", b"1;\xc8\xe2\xe0\xed\n"] {
            std::fs::write(&path, table).unwrap();
            assert_eq!(read_name().as_deref(), Some("Иван"));
        }
        assert!(save(&path, None).is_ok());
        assert_eq!(read_name(), None);
        assert!(save(&path, "windows-1252".parse().ok()).is_ok());
        assert_eq!(read_name().as_deref(), Some("Èâàí"));
    }
}
