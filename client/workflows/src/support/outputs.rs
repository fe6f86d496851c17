//! Decides whether a command's output may replace an existing file.
//!
//! An output replaces only a file of its own kind, and never a secret. Kinds are recognised by content, because names
//! prove nothing: an export and the user's own list are both called `candidates.csv`.

use super::error::{CliResult, Failure, read_error, usage_error};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use tamga_author::author::Draft;
use tamga_author::streams::FileReader;
use tamga_ledger::codec;
use tamga_ledger::entry::Entry;
use tamga_ledger::history::History;
use tamga_ledger::kinds::{DefinitionPart, Holder, KeyGrant};
use tamga_ledger::submission::Submission;
use tamga_platform::disk::Disk;
use tamga_spreadsheets::is_own_workbook;
use tamga_tables::read::BOOK_BYTES_MAX;
use tamga_verify::verify::ProofBundle;
use zeroize::Zeroizing;

/// How much of a file is searched for the marks of a text format.
const TEXT_BYTES_MAX: usize = 256 * 1024;
/// How many headings identify a table. Later columns come and go with the election's stage.
const NAMING_COLUMNS: usize = 4;

/// The kind of a file, as its content shows.
#[derive(Debug, PartialEq, Eq)]
enum FileKind {
    /// A key or a seed, which cannot be made again.
    Secret,
    /// Something that no command writes.
    Foreign,
    /// One of the commands' formats, under a name that tells it from the others.
    Output(String),
    /// A CSV file. It is disposable if it has no rows, or its rows cite a checkpoint, as exported results do.
    Table { heading: Vec<String>, is_disposable: bool },
}

impl FileKind {
    fn from_content(bytes: &[u8]) -> Self {
        let text = Zeroizing::new(String::from_utf8_lossy(bytes.get(..TEXT_BYTES_MAX).unwrap_or(bytes)).into_owned());
        let text = text.trim_start_matches('\u{feff}');
        let mut lines = text.lines();
        let first = lines.next().unwrap_or_default();
        let is_key = first.trim_start_matches("practice-").starts_with("tamga-key/");
        if is_key || is_digest(text.trim()) || (first.starts_with("-----BEGIN") && text.contains("PRIVATE KEY-----")) {
            return Self::Secret;
        }
        if let Some(name) = name_binary_format(bytes).or_else(|| name_text_format(text, first)) {
            return Self::Output(name.to_owned());
        }
        if first.contains([',', ';']) && !first.contains(['\0', '<']) {
            let heading = first.split([',', ';']).take(NAMING_COLUMNS).map(str::to_owned).collect();
            return Self::Table { heading, is_disposable: lines.next().is_none_or(cites_checkpoint) };
        }
        Self::Foreign
    }

    fn may_be_replaced_by(&self, new: &Self) -> bool {
        match (self, new) {
            (Self::Output(old), Self::Output(new)) => old == new,
            (Self::Table { heading: old, is_disposable }, Self::Table { heading: new, .. }) => {
                *is_disposable || old == new
            }
            _ => false,
        }
    }
}

fn is_digest(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Returns whether a row has an election's id and a checkpoint's root, which is in base64.
fn cites_checkpoint(row: &str) -> bool {
    let mut cells = row.split([',', ';']);
    // A root that starts with a plus sign has an apostrophe in front.
    cells.clone().any(is_digest) && cells.any(|cell| cell.trim_start_matches('\'').len() == 44 && cell.ends_with('='))
}

fn name_binary_format(bytes: &[u8]) -> Option<&'static str> {
    let first_of_list =
        bytes.split_first_chunk().and_then(|(length, rest)| rest.get(..u32::from_be_bytes(*length) as usize));
    let formats = [
        ("draft", Draft::from_bytes(bytes).is_ok()),
        ("signed record", Submission::from_bytes(bytes).is_ok()),
        ("list of records", first_of_list.is_some_and(|first| Submission::from_bytes(first).is_ok())),
        ("key request", codec::decode::<KeyGrant>(bytes, bytes.len()).is_ok()),
        ("holder's request", codec::decode::<Holder>(bytes, bytes.len()).is_ok()),
        ("definition part", DefinitionPart::from_unsigned(bytes).is_ok()),
        ("receipt", ProofBundle::from_bytes(bytes).is_ok()),
        ("entry", Entry::from_bytes(bytes).is_ok()),
        ("history", History::from_bytes(bytes).is_ok()),
        ("court bundle", bytes.get(2..).is_some_and(|rest| rest.starts_with(b"tamga/court/"))),
        ("workbook", is_own_workbook(bytes)),
    ];
    formats.into_iter().find(|(_, matches)| *matches).map(|(name, _)| name)
}

/// Names a format that starts with text. The name leaves out whatever differs between two files of one format.
fn name_text_format<'a>(text: &'a str, first_line: &'a str) -> Option<&'a str> {
    if let Some((name, _version)) = first_line.strip_prefix("tamga ").and_then(|header| header.rsplit_once(" v")) {
        // A set takes the place of a single record, and a signed voter list that of an unsigned one.
        return Some(match name {
            "drafts" => "draft",
            "records" => "signed record",
            other => other.trim_start_matches("signed "),
        });
    }
    if let Some(page) = text.strip_prefix("<!DOCTYPE html><html lang=") {
        let (head, rest) = page.split_once("><head>")?.1.split_once("<title>")?;
        return rest.contains("</title><style>").then_some(head);
    }
    if text.starts_with(['{', '[']) {
        // JSON is named after its format, or else after its first field.
        let mut strings = text.split('"').skip(1).step_by(2);
        return strings.next().and_then(|field| if field == "format" { strings.next() } else { Some(field) });
    }
    let formats = [
        ("proof", first_line.starts_with("c2sp.org/tlog-proof")),
        ("checkpoint", text.contains("\n\n\u{2014} ")),
        ("trust policy", text.lines().any(|line| line.starts_with("quorum ")) && text.contains("witness ")),
    ];
    formats.into_iter().find(|(_, matches)| *matches).map(|(name, _)| name)
}

/// Reads as much of a file as is needed to recognise it. A missing file is empty.
fn read_start(disk: &dyn Disk, path: &Path) -> Result<Zeroizing<Vec<u8>>, Failure> {
    let mut bytes = Zeroizing::new(Vec::new());
    match FileReader::open(disk, path).and_then(|file| file.take(BOOK_BYTES_MAX).read_to_end(&mut bytes)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(read_error(path, error)),
        _ => Ok(bytes),
    }
}

fn refusal(path: &Path, kind: &FileKind) -> Failure {
    let path = path.display();
    match kind {
        FileKind::Secret => usage_error!(
            "cli.output_is_secret",
            "{path} already exists, and holds a key or another secret, which is never replaced: choose another name",
            path
        ),
        _ => usage_error!(
            "cli.output_is_foreign",
            "{path} already exists, and is not an earlier output of this kind: choose another name, or move it away",
            path
        ),
    }
}

/// Checks that an output may be written to `path`. `content` is the output, or at least its first line.
pub fn check_replaceable(disk: &dyn Disk, path: &Path, content: &[u8]) -> CliResult {
    let old = read_start(disk, path)?;
    if old.is_empty() || *old == content {
        return Ok(());
    }
    let kind = FileKind::from_content(&old);
    if kind.may_be_replaced_by(&FileKind::from_content(content)) { Ok(()) } else { Err(refusal(path, &kind)) }
}

/// Rejects a secret or a foreign file as an output, before its content is known.
///
/// [`check_replaceable`] would refuse these too, but only after a long audit, or after a step that cannot be repeated.
pub fn check_output_path(disk: &dyn Disk, path: &Path) -> CliResult {
    let old = if path.is_file() { read_start(disk, path)? } else { Zeroizing::default() };
    let kind = FileKind::from_content(&old);
    if !old.is_empty() && matches!(kind, FileKind::Secret | FileKind::Foreign) {
        Err(refusal(path, &kind))
    } else {
        Ok(())
    }
}

/// Checks that a new mirror would not replace another site's files in `folder`.
pub fn check_site_folder(disk: &dyn Disk, folder: &Path) -> CliResult {
    let names = disk.list(folder).unwrap_or_default();
    // A ledger's tiles are written before anything else, so they also mark an interrupted first run.
    if names.iter().any(|name| name == "checkpoint" || name == "tile") {
        return Ok(());
    }
    let paths = names.iter().filter(|name| !name.starts_with('.')).map(|name| folder.join(name));
    let is_taken = |path: &PathBuf| path.is_file() || ["ky", "ru", "en"].iter().any(|code| path.ends_with(code));
    paths.into_iter().find(is_taken).map_or(Ok(()), |path| Err(refusal(&path, &FileKind::Foreign)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_spreadsheets::{Column, Form, Table};
    use tamga_words::Language;

    fn replaces(new: &[u8], old: &[u8]) -> bool {
        FileKind::from_content(old).may_be_replaced_by(&FileKind::from_content(new))
    }

    #[test]
    fn each_kind_replaces_its_own_files_and_no_others() {
        let workbook =
            |title: &str| Table::new(title, Language::En, [Column::from(title)]).write(Form::Workbook).unwrap();
        let page = |language: &str| {
            format!("<!DOCTYPE html><html lang=\"{language}\"><head><meta charset=\"utf-8\"><title>a</title><style>")
        };
        let stamped = |heading: &str| format!("{heading}\n1,{},{}=\n", "ab".repeat(32), "A".repeat(43));
        let pair = |one: &str, other: &str| [one.as_bytes().to_vec(), other.as_bytes().to_vec()];
        let outputs = [
            pair("tamga station pack v1\n1", "tamga signed station pack v1\n2"),
            pair("tamga roll v1\n1", "tamga roll v1\n2"),
            pair(r#"{"key": "1"}"#, r#"[{"key": "2"}]"#),
            pair(r#"{"format": "a", "id": 1}"#, r#"{"format": "a", "id": 2}"#),
            pair(r#"{"format": "b", "id": 1}"#, r#"{"format": "b", "id": 2}"#),
            pair("a\n1\nAA==\n\n\u{2014} a AA==\n", "a\n2\nAA==\n\n\u{2014} a AA==\n"),
            pair(&page("en"), &page("ru")),
            pair(&stamped("station,election,sha256"), &stamped("Участок,Выборы,SHA-256")),
            [workbook("Results"), workbook("Итоги")],
        ];
        let others =
            ["Number,Name\n1,Arin\n", "<!DOCTYPE html>\n<html>Our site", "My notes\n", "PK\x03\x04 a workbook"];
        for (place, [new, _]) in outputs.iter().enumerate() {
            for (other_place, [_, old]) in outputs.iter().enumerate() {
                assert_eq!(replaces(new, old), place == other_place, "{place} over {other_place}");
            }
            assert!(others.iter().all(|old| !replaces(new, old.as_bytes())), "{place}");
        }
    }

    #[test]
    fn secret_is_not_replaced_even_by_another() {
        let secret = |digit: &str| {
            let digits = digit.repeat(64);
            [
                format!("tamga-key/v1 record {digits}\n"),
                format!("-----BEGIN ENCRYPTED PRIVATE KEY-----\n{digits}"),
                digits,
            ]
        };
        for (new, old) in secret("1").iter().zip(secret("2")) {
            assert_eq!(FileKind::from_content(old.as_bytes()), FileKind::Secret);
            assert!(!replaces(new.as_bytes(), old.as_bytes()));
        }
    }
}
