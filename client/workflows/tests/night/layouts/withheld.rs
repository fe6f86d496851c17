//! Withholds each fact of a seeded election in turn. The result is the true one, or a question about that fact.

use super::super::{Dice, settings, to_input};
use super::{Layout, SEEDS, invent_stations, write};
use serde_json::{Value, json};
use tamga_platform::entropy::SeededEntropy;
use tamga_workflows::define::{ElectionSettings, RealElection, define_or_ask};

const ELECTION: &str = "ceiling=2000 remote-ceiling=none utc-offset=+04:00 hours=08:00-20:00 scanner_counts=at-once";
const LAWS: [(&str, &str); 4] = [
    ("majority", "base=all-ballots advancing=2"),
    ("plurality", "seats=1 same-sex-max=none"),
    ("referendum", "proposal=Ulguev majority=>50% majority-base=all-ballots turnout=50% turnout-base=valid-ballots"),
    (
        "closed-lists",
        "seats=30 method=dhondt threshold=9% threshold-base=all-ballots national-threshold=none \
         regional-threshold=none cap=17 whole-law=yes",
    ),
];
const INVALID: [&str; 2] = ["ignore=Invalid", "ignore=Недействительные"];

/// Returns the outcome, or the keys of the open questions.
fn define(table: &str, columns: &[&str], facts: &[&str], settings: &ElectionSettings) -> Result<Value, Vec<String>> {
    let mut input = to_input(table, columns);
    for (key, answer) in facts.iter().map(|fact| fact.split_once('=').unwrap()) {
        input.mapping.set_answer(key, answer).unwrap();
    }
    match define_or_ask(&input, None, settings) {
        Ok(defined) => Ok(defined.contests.iter().map(|one| json!([one.outcome, one.named, one.seats])).collect()),
        Err(open) => Err(open.list.into_iter().map(|one| one.key.unwrap_or_else(|| one.message.to_string())).collect()),
    }
}

#[test]
fn withheld_fact_gives_the_true_outcome_or_a_question() {
    let decree = ("txt".to_owned(), b"Act".to_vec());
    let [origin, decree_number, decree_date] = ["elections.example/1", "1", "2025-09-01"].map(str::to_owned);
    let real = RealElection { origin, decree_number, decree_date, decree };
    let layouts = [Layout::Wide, Layout::Transposed, Layout::Long, Layout::Groups];
    let mut assumed = 0;
    for (seed, layout) in (0..SEEDS).zip(layouts) {
        let table = write(&invent_stations(&Dice(SeededEntropy::new(seed))), layout, seed, false);
        let columns: &[&str] = if layout == Layout::Groups { &["name=Nom 1", "count=Voix 1"] } else { &[] };
        for (rule, law) in LAWS {
            let rehearsal = ElectionSettings { utc_offset: String::new(), ..settings(rule) };
            let real = ElectionSettings { real: Some(real.clone()), ..rehearsal.clone() };
            let facts: Vec<&str> = law.split(' ').chain(ELECTION.split(' ')).collect();
            let truth = define(&table, columns, &facts, &real).unwrap();
            assert!(!truth.to_string().contains("undecided"), "{rule}: {truth}");
            for fact in &facts {
                let key = fact.split_once('=').unwrap().0.to_owned();
                let others: Vec<&str> = facts.iter().copied().filter(|other| other != fact).collect();
                let context = format!("{layout:?}, {rule} without {key}");
                let asked = define(&table, columns, &others, &real).err().unwrap_or_default();
                // One seat leaves no room for a limit by sex.
                assert!(asked.contains(&key) || key == "same-sex-max", "{context}: {asked:?}");
                match define(&table, columns, &others, &rehearsal) {
                    Ok(outcome) => {
                        assert_eq!(outcome, truth, "{context}");
                        assumed += 1;
                    }
                    Err(asked) => assert!(asked.contains(&key), "{context}: {asked:?}"),
                }
            }
            let without_invalid = [columns, &INVALID].concat();
            let asked = define(&table, &without_invalid, &facts, &rehearsal).unwrap_err();
            assert!(asked.contains(&"no_invalid".to_owned()), "{layout:?}, {rule}: {asked:?}");
            let denied = define(&table, &without_invalid, &[&facts[..], &["no_invalid=true"]].concat(), &rehearsal);
            assert!(denied.is_err() || !law.contains("all-ballots"), "{layout:?}, {rule}");
        }
    }
    assert!(assumed > 80, "a rehearsal asks even where the answer changes nothing: {assumed}");
}
