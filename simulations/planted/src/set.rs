//! Builds the folder that auditors receive, and the answers that the organiser keeps.

use crate::day::{Day, Lie};
use crate::errors::{Due, ERRORS, ERRORS_V4, Error, HonestLedger, Method, NEWEST_ERRORS};
use crate::publish::build_copy;
use crate::random::RandomStream;
use sha2::{Digest as _, Sha256};
use std::path::Path;
use tamga_ledger::audit::{Check, Class};
use tamga_ledger::judge::RULES_VERSION;
use tamga_test_election::copy::{Files, write};
use tamga_words::Language;

/// A set of test ledgers: a correct one, and copies that each contain one planted error.
#[derive(Debug)]
pub struct Set {
    seed: String,
    /// The genesis digest that auditors pin. It is the same for all copies.
    pub genesis: String,
    /// The files of the correct ledger, which has no planted error.
    pub honest: Files,
    /// The copies of the ledger that have planted errors, sorted by copy number.
    pub copies: Vec<PlantedCopy>,
}

/// A copy of the ledger with one planted error.
#[derive(Debug)]
pub struct PlantedCopy {
    /// The error that was planted.
    pub error: &'static Error,
    /// The leaf index that an audit must report. If the error is undetectable, this is the leaf where it was planted.
    pub leaf: Option<u64>,
    /// The files of the ledger copy that contains the planted error.
    pub files: Files,
}

impl Set {
    /// Builds an honest ledger and its faulty copies under the newest rules. The seed determines every byte,
    /// including which copy has which error.
    #[must_use]
    pub fn from_seed(seed: &str) -> Self {
        Self::with_errors(seed, Day::run(seed, RULES_VERSION, None), &*NEWEST_ERRORS)
    }

    /// Like [`from_seed`](Self::from_seed), but under rules version 3.
    #[must_use]
    pub fn version_3(seed: &str) -> Self {
        Self::with_errors(seed, Day::run(seed, 3, None), &ERRORS)
    }

    /// Like [`from_seed`](Self::from_seed), but under rules version 4. Each planted error forges hidden vote counts.
    #[must_use]
    pub fn version_4(seed: &str) -> Self {
        Self::with_errors(seed, Day::version_4(seed, None), &ERRORS_V4)
    }

    fn with_errors(seed: &str, day: Day, errors: &'static [Error]) -> Self {
        let copy = build_copy(&day);
        let honest = HonestLedger { seed, day: &day, copy: &copy };
        let planted = |error: &'static Error| match error.make {
            Method::Lie(lie) => {
                let day = match lie {
                    Lie::Version4(forgery) => Day::version_4(seed, Some(forgery)),
                    _ => Day::run(seed, day.world.state.rules(), Some(lie)),
                };
                PlantedCopy { error, leaf: day.place, files: build_copy(&day).files() }
            }
            Method::Files(change) => {
                let mut files = copy.files();
                let leaf = change(&honest, &mut RandomStream::new(seed, error.name), &mut files);
                PlantedCopy { error, leaf, files }
            }
        };
        let mut copies: Vec<PlantedCopy> = errors.iter().map(planted).collect();
        let mut random = RandomStream::new(seed, "numbers");
        copies.sort_by_cached_key(|_| random.bytes());
        Self { seed: seed.to_owned(), genesis: day.trust.election_id().to_string(), honest: copy.files(), copies }
    }

    /// Returns the answer key as tab-separated lines: copy, finding, leaf, outcome and error name.
    #[must_use]
    pub fn answers(&self) -> String {
        let mut text = format!("# seed: {}\nhonest\t-\t-\tverified\t-\n", self.seed);
        for (number, PlantedCopy { error, leaf, .. }) in (1..).zip(&self.copies) {
            let finding = match error.due {
                Due::Found(check) => check.number().to_string(),
                Due::Nothing(_) => "-".to_owned(),
            };
            let leaf = leaf.filter(|_| finding != "-").map_or_else(|| "-".to_owned(), |leaf| leaf.to_string());
            text += &format!("{number:02}\t{finding}\t{leaf}\t{}\t{}\n", error.due.outcome(), error.name);
        }
        text
    }

    /// Returns the text of the folder's README, in three languages.
    #[must_use]
    pub fn readme(&self) -> String {
        Language::ALL.map(|language| self.readme_in(language)).join("\n\n")
    }

    fn readme_in(&self, language: Language) -> String {
        let mut text = [
            language.say("LEDGERS WITH PLANTED ERRORS"),
            "",
            language.say(
                "For people who check elections, and for their programs. The election is fictional, and its keys are \
                 public.",
            ),
            language.say(
                "The folder “honest” has a ledger without errors. Each numbered folder has a copy with one error: \
                 find it. Some of the errors cannot be found by any audit.",
            ),
            language.say("Check each copy separately, for example:"),
            &format!("    tamga audit 01 --genesis {}", self.genesis),
            language.say(
                "To write a program that checks ledgers, see docs/guides/test-an-auditor.md in the Tamga project.",
            ),
            language.say(
                "The answers are in another file. Its SHA-256 is in answers.sha256, so that nobody can change them \
                 afterwards.",
            ),
            "",
        ]
        .join("\n");
        for (number, copy) in (1..).zip(&self.copies) {
            text += &format!("\n{number:02}  {}", language.say(copy.error.said));
        }
        text + "\n"
    }

    /// Writes the folder `ledgers` for the auditors, and `answers.tsv` for the organiser.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    pub fn write(&self, folder: &Path) -> std::io::Result<()> {
        let ledgers = folder.join("ledgers");
        let answers = self.answers();
        write(&self.honest, &ledgers.join("honest"))?;
        for (number, copy) in (1..).zip(&self.copies) {
            write(&copy.files, &ledgers.join(format!("{number:02}")))?;
        }
        let digest: String = Sha256::digest(&answers).iter().map(|byte| format!("{byte:02x}")).collect();
        std::fs::write(ledgers.join("answers.sha256"), format!("{digest}  answers.tsv\n"))?;
        std::fs::write(ledgers.join("genesis"), format!("{}\n", self.genesis))?;
        std::fs::write(ledgers.join("README.txt"), self.readme())?;
        std::fs::write(folder.join("answers.tsv"), answers)
    }
}

impl Due {
    /// Returns whether the expected audit finding shows misconduct in the ledger itself: a false verdict, time or
    /// record.
    #[must_use]
    pub fn accuses(self) -> bool {
        matches!(self, Self::Found(check) if check.class() == Class::Consistency)
    }

    /// Returns the outcome that `tamga audit` reports in its JSON.
    #[must_use]
    pub const fn outcome(self) -> &'static str {
        match self {
            Self::Nothing(_) => "verified",
            // Another election's ledger proves nothing about this one.
            Self::Found(Check::OtherElection) => "unchecked",
            Self::Found(check) if check.refutes() => "refuted",
            Self::Found(_) => "unchecked",
        }
    }
}
