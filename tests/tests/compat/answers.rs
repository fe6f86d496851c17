//! The exit codes and JSON fields of commit bb471c21's commands, on files that it wrote.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tamga_tests::program::tamga;

use super::site::Site;
use super::{list, number, text};

/// The fields that describe the stored ledger's dispute. A board's matching count now answers it, so they are empty.
const ANSWERED_DISPUTE: [&str; 12] = [
    ".assessment.attention[]",
    ".assessment.contests[].differences[]",
    ".assessment.contests[].dispute",
    ".assessment.step:",
    ".certain.constituencies[].doubts",
    ".certain[].doubts",
    ".doubtful[]",
    ".ledger.assessment.differences[]",
    ".ledger.assessment.dispute",
    ".ledger.influence.if_annulled.doubts[]",
    ".ledger.result.doubts[]",
    ".ledger.units[].step:",
];

/// Adds the path of every field in `value`, both by itself and followed by its type, as in `.units[].station:number`.
fn collect_fields(value: &Value, path: &str, fields: &mut BTreeSet<String>) {
    let kind = match value {
        Value::Object(members) => {
            members.iter().for_each(|(name, member)| collect_fields(member, &format!("{path}.{name}"), fields));
            "object"
        }
        Value::Array(items) => {
            items.iter().for_each(|item| collect_fields(item, &format!("{path}[]"), fields));
            "array"
        }
        Value::String(_) => "string",
        Value::Number(_) => "number",
        Value::Bool(_) => "boolean",
        Value::Null => "null",
    };
    fields.extend([path.to_owned(), format!("{path}:{kind}")]);
}

fn find_missing_fields<'a>(answer: &Value, promised: &'a [Value]) -> Vec<&'a str> {
    let mut fields = BTreeSet::new();
    collect_fields(answer, "", &mut fields);
    promised.iter().map(|field| field.as_str().unwrap()).filter(|field| !fields.contains(*field)).collect()
}

pub(super) async fn check_answers(folder: &str) {
    let site = Site::unpack(folder, "127.61.0.1").await;
    let mut breaks = Vec::new();
    for promised in list(&site.facts, "answers") {
        let command = text(promised, "command");
        let run = async || site.command(&tamga(), &format!("--json {command}")).output().await.unwrap();
        if command.contains("--memory") {
            // That commit's audit cache lacks claims that the assessment reads, so the first audit rebuilds it.
            assert!(run().await.status.success(), "{command}");
        }
        let output = run().await;
        let answer = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let mut missing = find_missing_fields(&answer, list(promised, "fields"));
        missing.retain(|field| !ANSWERED_DISPUTE.iter().any(|path| field.starts_with(path)));
        if output.status.code() != number(promised, "code").try_into().ok() || !missing.is_empty() {
            breaks.push(format!("{command}: {}, {}, without {missing:?}", output.status, answer["message"]));
        }
    }
    assert!(breaks.is_empty(), "{breaks:#?}");
}

#[test]
fn removed_or_retyped_field_is_missing() {
    let promised = [".a[].b:number", ".a[].c:number", ".d", ".e"].map(Value::from);
    let answer = json!({ "a": [{ "b": 1, "c": "1" }], "d": null });
    assert_eq!(find_missing_fields(&answer, &promised), [".a[].c:number", ".e"]);
}
