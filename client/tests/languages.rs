//! Tests the translations of the monitor and of commands that need no ledger. The other commands are tested in `cli`.

use crate::prelude::*;
use ed25519_dalek::SigningKey;
use tamga_labels::records::{Describer, TextOptions};

/// Runs the program, and returns its output and exit code.
fn run_for_text(arguments: &[&str]) -> (String, Option<i32>) {
    let output = program().args(arguments).run_blocking();
    (output.text(), Some(output.code))
}

fn data(path: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("data").join(path).display().to_string()
}

/// Asserts that none of these English words appears. Text from input files is not translated, so it is not checked.
fn no_english(text: &str, words: &[&str]) {
    for word in words {
        assert!(!text.contains(word), "{word}: {text}");
    }
}

#[test]
fn definition_output_is_translated() {
    let words = [
        "REHEARSAL",
        "constituencies",
        "seats",
        "candidates",
        "stations",
        "units",
        "forms",
        "Embargo",
        "Act ",
        "hard ",
        "soft ",
    ];
    for (lang, first, seats) in [("ky", "МАШЫГУУ", "мандат"), ("ru", "ТРЕНИРОВКА", "мандатов")]
    {
        for step in ["check", "show"] {
            let (text, code) = run_for_text(&["election", step, "example-small-v6", "--lang", lang]);
            assert!(text.starts_with(first) && text.contains(seats) && code == Some(0), "{text}");
            no_english(&text, &words);
        }
    }
    let (text, _) = run_for_text(&["election", "check", "example-small-v6"]);
    assert!(text.starts_with("REHEARSAL") && text.contains("2 constituencies"), "{text}");

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("election.toml");
    std::fs::write(&file, "rehearsal = 3\n").unwrap();
    for (lang, faults) in [("ky", "Ката: "), ("ru", "Ошибок: "), ("en", "Errors: ")] {
        let (text, code) = run_for_text(&["election", "check", file.to_str().unwrap(), "--lang", lang]);
        assert!(text.contains(faults) && code == Some(1), "{text}");
    }
}

#[test]
fn protocol_table_report_is_translated() {
    let mapping = data("mappings/sample-utf8.toml");
    let table = data("samples/protocols-utf8.csv");
    let check = ["protocols", "check", "--form", "ru-20fz-12", "--mapping", &mapping, &table];
    let words = [
        "rows",
        "malformed",
        "Malformed",
        "accepted",
        "relation",
        "hard ",
        "soft ",
        "holds in",
        "broken",
        "line ",
        "versus",
    ];
    let (english, code) = run_for_text(&check);
    assert!(words.iter().filter(|word| english.contains(**word)).count() > 7, "{english}");
    for (lang, sample) in [("ky", "катуу катыш бузулган"), ("ru", "нарушено жёсткое соотношение")]
    {
        let (text, same) = run_for_text(&[&check[..], &["--lang", lang]].concat());
        assert_eq!(same, code);
        assert!(text.contains(sample), "{text}");
        no_english(&text, &words);
        no_english(&text, &["cells", "whole number", "negative", "missing", "same polling", "is not", "larger"]);
        assert_eq!(text.lines().count(), english.lines().count());
    }
}

#[test]
fn monitor_output_is_translated() {
    let world = World::newest().opened();
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    world.save_copy(Path::new(&path("copy")));
    let genesis = world.scribe.election().to_string();
    for (lang, published, silent) in [
        ("ky", "жазуу жарыяланды", "жооп бербейт"),
        ("ru", "опубликовано записей", "не отвечает"),
        ("en", "published", "unreachable"),
    ] {
        let state = path(&format!("state-{lang}"));
        let look = ["watch", "--once", "--plain", "--genesis", &genesis, "--state", &state, "--lang", lang];
        let (text, code) = run_for_text(&[&look[..], &[&path("copy")]].concat());
        assert!(text.contains(published) && code == Some(0), "{text}");
        let (text, code) = run_for_text(&[&look[..], &[&path("copy"), &path("nothing")]].concat());
        assert!(text.contains(silent) && code == Some(2), "{text}");
        if lang != "en" {
            no_english(&text, &["published", "alarm", "over  ", "cleared"]);
        }
    }
}

/// English fragments that appear in no Kyrgyz or Russian message.
const ENGLISH: [&str; 11] = [
    "cannot",
    "could",
    "there is",
    "does not",
    "is not",
    "missing",
    "lists",
    "give ",
    "built in",
    "must have",
    "exists",
];

/// A command that cannot use its input, and how it must report that.
struct FailureCase<'a> {
    command: &'a [&'a str],
    /// A part of the text output in Kyrgyz, Russian and English.
    shown: [&'a str; 3],
    /// The JSON field `code`.
    code: &'a str,
    /// A part of the JSON field `error`.
    error: &'a str,
    /// A part of the JSON field `message`.
    message: &'a str,
}

#[test]
fn input_errors_are_translated_but_json_errors_stay_in_english() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    std::fs::write(path("key"), "no key").unwrap();
    let digest = "0".repeat(64);
    let nowhere = path("nowhere");
    let out = path("out");
    let keys = ["--registry-key", &path("key"), "--commission-key", &nowhere];
    let import = [&["roll", "import", &nowhere, "--genesis", &digest, "--out", &out], &keys[..]].concat();
    let key = path("key");
    let not_found = "No such file or directory (os error 2)";
    let cases = [
        FailureCase {
            command: &["audit", &nowhere, "--genesis", &digest],
            shown: ["мүмкүн болбоду", "не удалось", "could not check"],
            code: "source.missing",
            error: "checkpoint is not there",
            message: "checkpoint is not there",
        },
        FailureCase {
            command: &["verify", &nowhere, "--genesis", &digest],
            shown: ["окулган жок", "не удалось прочитать", "could not check"],
            code: "system.not_found",
            error: not_found,
            message: not_found,
        },
        FailureCase {
            command: &["election", "check", &nowhere],
            shown: ["программа менен", "встроенные", "built in"],
            code: "cli.read_failed",
            error: &format!("cannot read {nowhere}: {not_found}; built in: "),
            message: &format!("cannot read {nowhere}: {not_found}; built in: "),
        },
        FailureCase {
            command: &["protocols", "check", &nowhere, "--form", "no-form", "--mapping", &nowhere],
            shown: ["программа менен", "встроенные", "built in"],
            code: "cli.read_failed",
            error: &format!("cannot read no-form: {not_found}; built in: "),
            message: &format!("cannot read no-form: {not_found}; built in: "),
        },
        FailureCase {
            command: &import,
            shown: ["64 белги", "64 шестнадцатеричных", "must have 64 hexadecimal"],
            code: "cli.invalid_tag_key",
            error: "a key file must have 64 hexadecimal digits",
            message: "a key file must have 64 hexadecimal digits",
        },
        FailureCase {
            command: &["record", "seed", "--out", &key],
            shown: ["буга чейин", "уже существует", "already exists"],
            code: "cli.seed_exists",
            error: "already exists: commitments made with a seed can only be opened with that seed",
            message: "already exists: commitments made with a seed can only be opened with that seed",
        },
    ];
    for case in cases {
        let command = case.command;
        let (json, status) = run_for_text(&[command, &["--json"]].concat());
        let failure: Value = serde_json::from_str(&json).unwrap();
        assert_eq!((&failure["outcome"], status), (&"unchecked".into(), Some(2)), "{json}");
        assert_eq!(failure["code"], case.code, "{json}");
        assert!(failure["error"].as_str().unwrap().contains(case.error), "{json}");
        assert!(failure["message"].as_str().unwrap().contains(case.message), "{json}");

        for (lang, words) in ["ky", "ru", "en"].into_iter().zip(case.shown) {
            let (text, status) = run_for_text(&[command, &["--lang", lang]].concat());
            assert!(text.contains(words) && status == Some(2), "{lang} {command:?}: {text} {status:?}");
            if lang != "en" {
                no_english(&text, &ENGLISH);
            }
            let translated = run_for_text(&[command, &["--json", "--lang", lang]].concat());
            assert_eq!(translated, (json.clone(), Some(2)), "{lang} {command:?}");
        }
    }
}

#[test]
fn language_can_be_set_by_an_environment_variable() {
    let run = |arguments: &[&str]| program().env("TAMGA_LANG", "ky").args(arguments).run_blocking().out;
    assert!(run(&["election", "show", "example-small-v6"]).starts_with("МАШЫГУУ"));
    assert!(run(&["--lang", "ru", "election", "show", "example-small-v6"]).starts_with("ТРЕНИРОВКА"));
}

#[test]
fn each_table_error_is_translated() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    for (name, digit) in [("registry", "1"), ("commission", "2")] {
        std::fs::write(path(name), digit.repeat(64)).unwrap();
    }
    // Messages about voters never include a personal number.
    let number = "1".repeat(14);
    let roll =
        format!("pin,station\n{number},1\n{number},2\n{number}\n12,1\n{number},0\n{number},1,1\n{}\n", "x".repeat(300));
    std::fs::write(path("voters.csv"), roll).unwrap();
    let digest = "0".repeat(64);
    let table = path("voters.csv");
    let out = path("out");
    let registry = path("registry");
    let commission = path("commission");
    let import = ["roll", "import", &table, "--genesis", &digest, "--out", &out];
    let import = [&import[..], &["--registry-key", &registry, "--commission-key", &commission]].concat();
    let english = ["line ", "same voter", "fields", "digits", "positive", "longer", "Errors", "nothing", "station"];
    for (lang, words) in [
        (
            "ky",
            ["3-сап: 2-саптагы шайлоочунун өзү", "4-сап: эки талаа", "5-сап: жеке номер", "6-сап: участок", "Ката: 6"],
        ),
        (
            "ru",
            [
                "строка 3: тот же избиратель",
                "строка 4: нужны",
                "строка 5: в персон",
                "строка 6: номер участка",
                "Ошибок: 6",
            ],
        ),
    ] {
        let (text, code) = run_for_text(&[&import[..], &["--lang", lang]].concat());
        assert!(words.iter().all(|word| text.contains(word)) && code == Some(1), "{code:?} {text}");
        assert!(!text.contains(&number), "{text}");
        no_english(&text, &english);
    }
    let (text, _) = run_for_text(&import);
    assert!(["line 3: the same voter as in line 2", "Errors: 6"].iter().all(|word| text.contains(word)), "{text}");
    assert!(!Path::new(&out).exists(), "nothing is half-imported");
}

/// Checks the text that signers read before they close a unit whose members cannot. It must not name the commission,
/// because a quorum of organisations may sign instead.
#[test]
fn description_of_a_closure_by_the_commission_is_translated() {
    let scribe = RecordBuilder::new("ab".repeat(32).parse().unwrap(), Arc::new(OsEntropy));
    let key = SigningKey::from_bytes(&[7; 32]);
    let unit = UnitId { station: 3, unit: 2 };
    let closure = scribe.unit_closure(&key, unit, ClosureReason::Members).unwrap();
    let record = closure.signed.parse().unwrap();
    for (language, words) in [
        (Language::Ky, "пункт 3/2: добуш берүү пункту жабык деп жарыяланды: мүчөлөрү кол коё албайт"),
        (Language::Ru, "пункт 3/2: пункт голосования объявлен закрытым: члены комиссии не могут подписать"),
        (Language::En, "unit 3/2: the unit is declared closed: its members cannot sign"),
    ] {
        assert_eq!(
            Describer::without_definition(TextOptions::new(language)).describe(&record).unwrap().to_text(),
            words
        );
    }
}
