//! The program `tamga-planted`.

use clap::Parser;
use std::path::PathBuf;
use std::process::ExitCode;
use tamga_ledger::judge::RULES_VERSION;
use tamga_planted::Set;

/// Writes a small honest ledger and copies of it with one error each, to test people who audit elections, and their
/// programs.
///
/// Give FOLDER/ledgers to the auditors, and keep FOLDER/answers.tsv until everybody has answered.
#[derive(Parser)]
#[command(name = "tamga-planted", version)]
struct Arguments {
    /// The output folder, which must not exist yet
    folder: PathBuf,
    /// The random seed: any text. The same seed gives the same ledgers, so an unguessable one keeps the answers secret
    #[arg(long, value_name = "WORDS")]
    seed: String,
    /// The rules version: the newest or 3 for errors in the log, 4 for forgeries of hidden counts
    #[arg(long, value_name = "VERSION", default_value_t = RULES_VERSION)]
    rules: u32,
}

fn main() -> ExitCode {
    let Arguments { folder, seed, rules } = Arguments::parse();
    if folder.exists() {
        eprintln!("{} exists already", folder.display());
        return ExitCode::from(2);
    }
    let set = match rules {
        3 => Set::version_3(&seed),
        4 => Set::version_4(&seed),
        RULES_VERSION => Set::from_seed(&seed),
        _ => {
            eprintln!("--rules must be 3, 4 or {RULES_VERSION}");
            return ExitCode::from(2);
        }
    };
    if let Err(error) = set.write(&folder) {
        eprintln!("cannot write {}: {error}", folder.display());
        return ExitCode::from(2);
    }
    let place = folder.display();
    println!("{place}/ledgers has an honest ledger and {} copies with one error each: hand it over", set.copies.len());
    println!("{place}/answers.tsv has what an audit has to find: keep it");
    ExitCode::SUCCESS
}
