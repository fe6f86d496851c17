//! Text is UTF-8 unless something names another encoding. Nothing is guessed.

use super::{COLUMNS, texts};
use encoding_rs::{IBM866, KOI8_R, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251};
use tamga_tables::read::{Encoding, Format, Table, TableError};

/// Returns the name in the last row.
fn read_name(file: &[u8], encoding: &str) -> Result<String, TableError> {
    let format = Format { encoding: encoding.parse().ok(), ..Format::default() };
    Ok(texts(&super::import_records(Table::open(file, &format)?, &COLUMNS)?).pop().unwrap().swap_remove(1))
}

fn encode_utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn legacy_text_is_refused_until_its_encoding_is_named() {
    // The second byte of `ポ` is a separator in ASCII.
    for (encoding, name) in [(WINDOWS_1251, "Школа"), (IBM866, "Школа"), (WINDOWS_1250, "Łódź"), (SHIFT_JIS, "ポート")]
    {
        // The name lies beyond the first buffer.
        let text = format!("Station|Name\n{}2|{name}\n", "1|School\n".repeat(8_000));
        let file = encoding.encode(&text).0;
        for unnamed in ["", "utf-8"] {
            let error = read_name(&file, unnamed).unwrap_err();
            assert!(matches!(error, TableError::WrongEncoding { line: 8_002, .. }), "{error}");
        }
        assert_eq!(read_name(&file, encoding.name()).unwrap(), name);
    }
}

#[test]
fn zero_byte_in_utf8_is_not_blamed_on_the_encoding() {
    for (text, expected) in [("Station;Name\n1;Ү\0й\n", 2), ("Sta\0tion;Name\n1;School\n", 1)] {
        let error = read_name(text.as_bytes(), "").unwrap_err();
        assert!(matches!(error, TableError::ZeroByte { line } if line == expected), "{error}");
    }
}

#[test]
fn utf16_needs_a_byte_order_mark_or_a_name() {
    let text = "Station;Name\n1;Үй\n";
    assert!(matches!(read_name(&encode_utf16(text), ""), Err(TableError::WrongEncoding { line: 1, .. })));
    let cyrillic = encode_utf16("Участок;Название\n1;Школа\n");
    assert!(matches!(read_name(&cyrillic, ""), Err(TableError::WrongEncoding { line: 1, .. })));
    assert_eq!(read_name(&encode_utf16(text), "utf-16").unwrap(), "Үй");
    let marked = format!("\u{feff}{text}");
    for named in ["", "utf-8", "windows-1251"] {
        assert_eq!(read_name(&encode_utf16(&marked), named).unwrap(), "Үй");
        assert_eq!(read_name(marked.as_bytes(), named).unwrap(), "Үй");
    }
}

#[test]
fn utf8_is_never_read_as_a_code_page() {
    for file in ["Station;Name\n1;Үй\n", "<table><tr><td>Station<td>Name<tr><td>1<td>Үй</table>"] {
        assert!(matches!(read_name(file.as_bytes(), "windows-1251"), Err(TableError::Utf8 { .. })));
    }
}

#[test]
fn page_is_read_in_the_encoding_that_it_declares_unless_the_user_names_one() {
    let save = |head: &str| {
        KOI8_R.encode(&format!("{head}\n<table><tr><td>Station<td>Name<tr><td>1<td>Школа</table>")).0.into_owned()
    };
    for head in [
        "<script charset=utf-8></script><meta name=a><META CHARSET='KOI8-R'>",
        "<meta http-equiv=Content-Type content=\"text/html; charset=koi8-r\">",
        "<?xml version=\"1.0\" encoding = \"koi8-r\"?>",
        "MIME-Version: 1.0\r\nContent-Type: text/html;\r\n\tcharset=\"koi8-r\"\r\n",
    ] {
        assert_eq!(read_name(&save(head), "").unwrap(), "Школа", "{head}");
    }
    for head in ["<html>", "<meta charset=utf-8>"] {
        assert!(matches!(read_name(&save(head), ""), Err(TableError::WrongEncoding { line: 2, .. })));
        assert_eq!(read_name(&save(head), "koi8-r").unwrap(), "Школа");
    }
}

#[test]
fn preview_shows_words_in_each_encoding_but_no_digits() {
    let previews = Encoding::list_previews(&WINDOWS_1250.encode("pin;name\n10101199000001;Wałęsa;7\n").0);
    let find = |name: &str| previews.iter().find(|(encoding, _)| encoding.name() == name).unwrap().1.as_str();
    assert_eq!([find("windows-1250"), find("windows-1251")], ["Wałęsa", "Waікsa"]);
    assert!(Encoding::list_previews(b"PK\x03\x04\xff").iter().all(|(_, words)| words.is_empty()));
}
