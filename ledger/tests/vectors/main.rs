//! Conformance vectors, which any other implementation must reproduce bit for bit (FORMAT.md §15).
//!
//! They are committed in `json/`. This test regenerates them and compares the results. After a deliberate change to the
//! format, rewrite them with:
//!
//! ```text
//! TAMGA_VECTORS=write cargo test --workspace --test vectors
//! ```
//!
//! | file | covers |
//! |---|---|
//! | `bytes` | `codec.json`: canonical CBOR, and each kind of non-canonical encoding |
//! | `hashes` | `hashes.json`: each derive-key context |
//! | `ed25519` | `ed25519.json`: edge cases of the acceptance rule |
//! | `hidden` | `commitments.json`: generators, blinding factors, commitments, openings |
//! | `cells` | `cells.json`: cell proofs, shares, complaints and sums |
//! | `trees` | `trees.json`: leaves, nodes, roots, proofs, and proofs that must fail |
//! | `day/` | `ledger.json`: a whole small ledger, a record of every kind; `second.json`: one of five organisations, the other verdicts |
//! | `day/version2/` | the same for version 2 of the rules: `version2.json`, `majority.json`, `definitions.json`; for version 3: `version3.json` |
//! | `day/version4/` | `version4.json`: a day under version 4, with cell proofs and releases |
//! | `day/version5` | version 5: `version5.json`, a paper audit; `version5-day.json`, a whole day; `parallel.json` |
//! | `day/version6` | version 6: `version6.json`, `version6-parallel.json`, `recounts.json`, `sums.json`, `late.json`, `partners.json` and `protocols.json` |
//! | `notes` | `checkpoints.json`: keys, policies, notes, cosignatures, receipts, histories, bundles |
//! | `messages` | `messages.json`: what nodes and authors send each other |
//! | `evidence` | `evidence.json`: what convicts somebody, and what proves nothing |
//! | `offline` | `courts.json`: courts' bundles; `copies.json`: who was admitted, the archive's index |
//! | `checker` | the same through the independent checker in Python, and copies of the ledger tampered with |
//! | `seeded` | seeded ledgers of protocols under every counting rule, through the same checker |
//! | `golang` | trees and notes against Go's, both directions; `.tlog-proof` |
//!
//! Every new record kind, code and flag needs a vector in `day/`. Until it has one, `vectors_cover_every_kind` or
//! `vectors_cover_every_refusal_code_and_flag` fails.

#![allow(clippy::unwrap_used, unreachable_pub, reason = "test code")]

mod bytes;
mod cells;
mod checker;
mod day;
mod ed25519;
mod evidence;
mod golang;
mod hashes;
mod hidden;
use tamga_test_election as kit;
mod messages;
mod notes;
mod offline;
mod prelude;
mod seeded;
mod trees;

use day::Day;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use tamga_ledger::codec;
use tamga_ledger::kinds::{Content, Kind, LegalAct};
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};

fn file(name: &str) -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors/json").join(name)
}

/// Formats each case on its own line, so that a diff is easy to review.
fn text_of(value: &Value) -> String {
    let Value::Object(sections) = value else { panic!("a vector file is an object of sections") };
    let mut sections: Vec<_> = sections.iter().collect();
    sections.sort_by_key(|(name, _)| *name);
    let section = |(name, value): (&String, &Value)| match value {
        Value::Array(cases) if cases.iter().any(Value::is_object) => {
            let cases: Vec<String> = cases.iter().map(|case| format!("    {}", line_of(case))).collect();
            format!("  {}: [\n{}\n  ]", Value::from(name.as_str()), cases.join(",\n"))
        }
        value => format!("  {}: {}", Value::from(name.as_str()), line_of(value)),
    };
    format!("{{\n{}\n}}\n", sections.into_iter().map(section).collect::<Vec<_>>().join(",\n"))
}

/// Sorts object keys, so that the output does not depend on the JSON library's features.
fn line_of(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let mut fields: Vec<_> = fields.iter().collect();
            fields.sort_by_key(|(name, _)| *name);
            let field =
                |(name, value): (&String, &Value)| format!("{}: {}", Value::from(name.as_str()), line_of(value));
            format!("{{{}}}", fields.into_iter().map(field).collect::<Vec<_>>().join(", "))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(line_of).collect::<Vec<_>>().join(", ")),
        plain => plain.to_string(),
    }
}

fn compare(name: &str, value: &Value) {
    let path = file(name);
    let due = text_of(value);
    if std::env::var("TAMGA_VECTORS").is_ok_and(|what| what == "write") {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, due).unwrap();
        return;
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    if committed != due {
        // Leave the new version where a diff tool can read it.
        std::fs::write(Path::new(env!("CARGO_TARGET_TMPDIR")).join(name), &due).unwrap();
    }
    let differs = committed.lines().zip(due.lines()).position(|(committed, due)| committed != due);
    let line = differs.unwrap_or_else(|| committed.lines().count().min(due.lines().count()));
    assert!(
        committed == due,
        "{} differs from what the code gives, first in line {}. If the format was changed on purpose (FORMAT.md first):\n\
         TAMGA_VECTORS=write cargo test --workspace --test vectors",
        path.display(),
        line + 1
    );
}

#[test]
fn committed_vectors_match_the_generated_ones() {
    compare("codec.json", &bytes::vectors());
    compare("hashes.json", &hashes::vectors());
    compare("ed25519.json", &ed25519::vectors());
    compare("commitments.json", &hidden::vectors());
    compare("trees.json", &trees::vectors());
    let day = Day::whole();
    compare("ledger.json", &day.vectors());
    compare("second.json", &Day::second().vectors());
    compare("version2.json", &Day::version_2().vectors());
    compare("version3.json", &Day::version_3().vectors());
    compare("majority.json", &Day::majority().vectors());
    compare("definitions.json", &day::version2::ledgers());
    compare("checkpoints.json", &notes::vectors(&day));
    compare("messages.json", &messages::vectors(&day));
    compare("evidence.json", &evidence::vectors(&day));
    compare("courts.json", &offline::courts(&day));
    compare("copies.json", &offline::copies(&day));
}

#[test]
fn committed_version_4_ledger_matches_the_generated_one() {
    compare("version4.json", &Day::version_4().vectors());
}

#[test]
fn committed_version_5_ledgers_match_the_generated_ones() {
    compare("version5.json", &Day::version_5().vectors());
    compare("version5-day.json", &Day::whole_version_5().vectors());
    compare("parallel.json", &Day::parallel_count().vectors());
}

#[test]
fn committed_version_6_ledgers_match_the_generated_ones() {
    compare("version6-parallel.json", &Day::parallel_count_6().vectors());
    compare("recounts.json", &Day::recounts().vectors());
    compare("sums.json", &Day::further_sums().vectors());
    compare("late.json", &Day::late_admissions().vectors());
    compare("partners.json", &Day::partners().vectors());
    compare("version6.json", &Day::version_6().vectors());
}

#[test]
fn committed_ledger_of_protocols_matches_the_generated_one() {
    compare("protocols.json", &Day::protocols().vectors());
}

#[test]
fn version_5_vectors_have_an_accepted_record_of_every_kind_and_body() {
    // Each item is a kind, its version, and the part kind, action or effect if it has one.
    let mut missing: BTreeSet<(u16, u16, u8)> =
        Kind::ALL.iter().filter(|kind| kind.rules_of(1) <= Some(5)).map(|kind| (*kind as u16, 1, 0)).collect();
    missing.extend([3, 4, 13, 15, 21, 31, 34].map(|kind| (kind, 2, 0)));
    missing.extend((1..=11).map(|part_kind| (Kind::DefinitionPart as u16, 1, part_kind)));
    missing.extend([1, 2, 3, 4, 5, 16, 18, 19, 20].map(|action| (Kind::Governance as u16, 1, action)));
    missing.extend((1..=12).map(|effect| (Kind::LegalAct as u16, 1, effect)));
    let days = [Day::version_5(), Day::whole_version_5(), Day::parallel_count()];
    for leaf in days.iter().flat_map(|day| &day.world.leaves).filter(|leaf| leaf.verdict.is_accepted()) {
        let record = kit::signed(leaf).parse().unwrap();
        // The byte after a short array's header is its first number.
        let variant = match leaf.kind {
            Kind::DefinitionPart | Kind::Governance => record.body[1],
            Kind::LegalAct => codec::encode(&Content::decode_as::<LegalAct>(&record).unwrap().effect)[1],
            _ => 0,
        };
        missing.remove(&(leaf.kind as u16, record.kind_version, 0));
        missing.remove(&(leaf.kind as u16, record.kind_version, variant));
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn vectors_cover_every_kind() {
    let days = [Day::whole(), Day::version_2(), Day::version_4(), Day::parallel_count_6(), Day::protocols()];
    let leaves = days.iter().flat_map(|day| &day.world.leaves).filter(|leaf| leaf.verdict.is_accepted());
    let kinds: BTreeSet<u16> = leaves.map(|leaf| kit::signed(leaf).parse().unwrap().kind).collect();
    for kind in Kind::ALL {
        let accepted = kinds.contains(&(kind as u16));
        assert!(
            accepted,
            "no accepted record of kind {kind:?} in tests/vectors/day: add one, and write the vectors anew"
        );
    }
}

/// Codes and flags that no vector can cover, each with the reason. The list is empty, and any addition needs a
/// justification here.
const NOT_SHOWN: [(u16, &str); 0] = [];

#[test]
fn vectors_cover_every_refusal_code_and_flag() {
    let days =
        [Day::whole(), Day::second(), Day::version_2(), Day::version_4(), Day::protocols(), Day::late_admissions()];
    let verdicts: Vec<&Verdict> = days.iter().flat_map(|day| &day.world.leaves).map(|leaf| &leaf.verdict).collect();
    let excused = |number: u16| NOT_SHOWN.iter().any(|(code, _)| *code == number);
    let refused = |number: u16| verdicts.iter().any(|verdict| verdict.code() == number);
    let flagged = |number: u16| verdicts.iter().any(|verdict| verdict.flags().iter().any(|flag| flag.code == number));
    for code in Refusal::ALL.iter().map(|code| code.number()) {
        assert!(refused(code) != excused(code), "code {code}: show it in tests/vectors/day, or argue in NOT_SHOWN");
    }
    for flag in FlagCode::ALL.iter().map(|code| code.number()) {
        assert!(flagged(flag) != excused(flag), "flag {flag}: show it in tests/vectors/day, or argue in NOT_SHOWN");
    }
    assert!(verdicts.iter().any(|verdict| **verdict == Verdict::Accepted(vec![])));
}

fn format() -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../FORMAT.md")).unwrap()
}

/// The limits in FORMAT.md §3 are those of the code.
#[test]
fn limits_in_format_md_match_the_code() {
    use tamga_ledger::{batch, commitment, court, definition, entry, evidence, history, inquiry, kinds, note, promise};
    let format = format();
    let table: Vec<(&str, usize)> = format
        .split("| limit | bytes, or how many |")
        .nth(1)
        .unwrap()
        .lines()
        .skip(2)
        .take_while(|line| line.starts_with('|'))
        .map(|line| {
            let cells: Vec<&str> = line.split('|').map(str::trim).collect();
            (cells[1], cells[2].replace(',', "").parse().unwrap())
        })
        .collect();
    let due = [
        ("entry", entry::ENTRY_BYTES_MAX),
        ("record", tamga_ledger::record::RECORD_BYTES_MAX),
        ("signed record", tamga_ledger::record::SIGNED_RECORD_BYTES_MAX),
        ("confidential body", kinds::CONFIDENTIAL_BYTES_MAX),
        ("submission", tamga_ledger::submission::SUBMISSION_BYTES_MAX),
        ("signers", tamga_ledger::record::SIGNERS_MAX),
        ("roll leaves a chunk", kinds::ROLL_CHUNK_LEAVES_MAX),
        ("roll leaves an amendment", kinds::ROLL_AMENDMENT_LEAVES_MAX),
        ("keys a Key record", kinds::GRANTS_MAX),
        ("constituencies", definition::CONSTITUENCIES_MAX),
        ("positions of a ballot", commitment::POSITIONS_MAX),
        ("sources of a table", kinds::SUMMARY_SOURCES_MAX),
        ("rows of a refusal summary", kinds::REFUSAL_ROWS_MAX),
        ("batch", batch::BATCH_BYTES_MAX),
        ("items a batch", batch::BATCH_ITEMS_MAX),
        ("note", note::NOTE_BYTES_MAX),
        ("receipt", tamga_ledger::receipt::RECEIPT_BYTES_MAX),
        ("promise, refusal, inquiry, answer", promise::PROMISE_BYTES_MAX),
        ("history", history::HISTORY_BYTES_MAX),
        ("decisions of a history", history::HISTORY_STEPS_MAX),
        ("evidence", evidence::EVIDENCE_BYTES_MAX),
        ("receipts in evidence", evidence::RECEIPTS_MAX),
        ("bytes of entries in evidence", evidence::INLINE_BYTES_MAX),
        ("court's bundle", court::COURT_BYTES_MAX),
        ("checkpoints of a court's bundle", court::LINKS_MAX),
        // The verifier defines this limit as `ARCHIVE_INDEX_BYTES_MAX`, which this crate cannot import.
        ("archive's index", 16 << 20),
    ];
    assert_eq!(table, due);
    assert_eq!(promise::PROMISE_BYTES_MAX, inquiry::INQUIRY_BYTES_MAX);
}

/// FORMAT.md lists every derive-key context that the source code uses.
#[test]
fn format_md_lists_every_key_derivation_context() {
    fn sources(folder: &Path, found: &mut Vec<std::path::PathBuf>) {
        for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            match path.extension() {
                _ if path.is_dir() => sources(&path, found),
                Some(extension) if extension == "rs" => found.push(path),
                _ => {}
            }
        }
    }
    let format = format();
    let mut files = Vec::new();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for folder in [
        "ledger/src",
        "ledger/store/src",
        "ledger/support/keys/src",
        "node/src",
        "client/src",
        "client/author/src",
        "client/enrolment/src",
        "client/import/src",
        "client/protocol-form/src",
        "client/registry/src",
        "client/apps/station/src",
        "client/apps/commission/src",
        "client/analysis/src",
        "ledger/paper-audit/src",
        "consensus/src",
    ] {
        sources(&root.join(folder), &mut files);
    }
    let mut seen = 0;
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        for context in text.split("\"tamga 2025 ").skip(1).filter_map(|rest| rest.split('"').next()) {
            let context = context.trim_end_matches("\\n");
            assert!(format.contains(&format!("`tamga 2025 {context}`")), "{}: {context}", file.display());
            seen += 1;
        }
    }
    assert!(seen > 15, "{seen} contexts: are they elsewhere now?");
}

/// The bytes in FORMAT.md §16 are those of the leaf that it names.
#[test]
fn worked_example_in_format_md_matches_its_leaf() {
    let format = format();
    let section = format.split("\n## 16.").nth(1).unwrap().split("\n## ").next().unwrap();
    let leaf: usize = section.split("Leaf ").nth(1).unwrap().split(' ').next().unwrap().parse().unwrap();
    let ledger: Value = serde_json::from_str(&std::fs::read_to_string(file("ledger.json")).unwrap()).unwrap();
    let case = &ledger["entries"][leaf];
    let text = |name: &str| case[name].as_str().unwrap().to_owned();
    for name in ["record_id", "sha256_leaf", "blake3_leaf"] {
        assert!(section.contains(&text(name)), "{name} of leaf {leaf}: {}", text(name));
    }
    // Read the record field by field. Each line has a field's bytes, followed by its description.
    let lines = section
        .lines()
        .skip_while(|line| !line.starts_with("record "))
        .take_while(|line| !line.starts_with("record id"));
    let bytes = |line: &str| -> String {
        let line = line.strip_prefix("record").unwrap_or(line).trim_start();
        let given = line.split("  ").next().unwrap_or_default();
        // A description may follow after a single space, so keep only the hexadecimal digits.
        given.split(' ').take_while(|word| word.chars().all(|c| c.is_ascii_hexdigit())).collect()
    };
    let record: String = lines.map(bytes).collect();
    // The whole signature appears, split over two lines.
    let signature: String = section
        .lines()
        .skip_while(|line| !line.starts_with("signed "))
        .skip(1)
        .take_while(|line| !line.starts_with("entry "))
        .map(bytes)
        .collect();
    assert!(text("submission").contains(&signature) && signature.len() == 128, "{signature}");
    assert!(text("entry").contains(&record) && record.len() == 2 * 105, "{record}\nin {}", text("entry"));
    let time: u64 =
        section.split("sequenced time ").nth(1).unwrap().split_whitespace().next().unwrap().parse().unwrap();
    assert_eq!(case["time_ms"], time);
}
