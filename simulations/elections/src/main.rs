//! The command line of the election simulator (`cargo simulate-elections`).

use clap::Parser;
use serde_json::json;
use std::collections::BTreeMap;
use std::process::ExitCode;
use tamga_election_simulator::{
    BUGS, Coverage, FULL_RUN_SEEDS, Rules, Symptom, export_lone_seed, export_parallel_seed, export_publication_seed,
    export_seed, find_bug, play_parallel_seed, play_seed, remove_each_guard, shrink, shrink_parallel,
};
use tamga_ledger::irregularities::Guard;

/// Plays seeded elections on the real rules, and compares them with the true paper ballots.
///
/// Exits with 0 if every check passes, 1 if one fails, and 2 for wrong arguments.
#[derive(Parser)]
#[command(name = "simulate-elections")]
struct Arguments {
    /// How many seeds to play. From 300 on, the run also fails if an expected event never occurs
    #[arg(long, default_value_t = 300)]
    seeds: u64,
    /// The first seed. To replay a failure, give its seed and --seeds 1
    #[arg(long, default_value_t = 1, conflicts_with_all = ["bugs", "guards"])]
    first: u64,
    /// The rules version
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(4..=6))]
    rules: u32,
    /// Play parallel counts instead of official elections
    #[arg(long, conflicts_with_all = ["rules", "bugs", "guards"])]
    parallel: bool,
    /// Turn a guard off. May be repeated; "all" turns off every guard
    #[arg(long, value_name = "GUARD", value_parser = parse_guards)]
    without: Vec<Vec<Guard>>,
    /// Turn one planted bug on
    #[arg(long, value_name = "NAME", value_parser = BUGS.map(|(name, _)| name))]
    #[arg(conflicts_with_all = ["bugs", "guards", "export"])]
    bug: Option<String>,
    /// Turn each planted bug on in turn, and look for a failure
    #[arg(long, alias = "findings", conflicts_with_all = ["rules", "without", "guards"])]
    bugs: bool,
    /// Turn each guard off in turn, and look for a failure
    #[arg(long, conflicts_with_all = ["rules", "without"])]
    guards: bool,
    /// Print each signed ledger and its results as a line of JSON, for another implementation to check
    #[arg(long, conflicts_with_all = ["without", "bugs", "guards"])]
    export: bool,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
}

fn parse_guards(name: &str) -> Result<Vec<Guard>, String> {
    let guards: Vec<Guard> = Guard::ALL.iter().copied().filter(|guard| [guard.name(), "all"].contains(&name)).collect();
    let names: Vec<&str> = Guard::ALL.iter().map(|guard| guard.name()).collect();
    if guards.is_empty() { Err(format!("the guards are {}", names.join(", "))) } else { Ok(guards) }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let has_passed = if arguments.bugs {
        report_bugs(&arguments)
    } else if arguments.guards {
        report_guards(&arguments)
    } else if arguments.export {
        let seeds = (arguments.first..=u64::MAX).take(arguments.seeds as usize);
        let export =
            |seed| if arguments.parallel { export_parallel_seed(seed) } else { export_seed(arguments.rules, seed) };
        for seed in seeds {
            println!("{}", export(seed));
            if arguments.rules >= 6 && !arguments.parallel {
                println!("{}", export_publication_seed(seed));
                println!("{}", export_lone_seed(seed));
            }
        }
        true
    } else {
        report_seeds(&arguments)
    };
    if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Plays the seeds, and prints what occurred and the first story of each symptom.
fn report_seeds(arguments: &Arguments) -> bool {
    let mut rules = Rules::new(arguments.rules);
    rules.without = arguments.without.concat();
    rules.bug = BUGS.into_iter().map(|(name, _)| name).find(|name| arguments.bug.as_deref() == Some(name));
    let mut coverage = Coverage::default();
    let mut failures: BTreeMap<Symptom, Vec<u64>> = BTreeMap::new();
    for (seed, played) in (arguments.first..=u64::MAX).zip(1..=arguments.seeds) {
        let (violations, occurred) =
            if arguments.parallel { play_parallel_seed(&rules, seed) } else { play_seed(&rules, seed) };
        coverage.merge(occurred);
        for violation in violations {
            eprintln!("seed {seed}: {:?}", violation.symptom);
            failures.entry(violation.symptom).or_default().push(seed);
        }
        if played % 500 == 0 {
            eprintln!("{played} of {} seeds played", arguments.seeds);
        }
    }
    let tell = |symptom, seed| match arguments.parallel {
        true => shrink_parallel(&rules, seed, symptom).unwrap_or_default(),
        false => shrink(&rules, seed, symptom).map_or_else(String::new, |failure| failure.to_string()),
    };
    let stories = failures.iter().map(|(symptom, seeds)| (symptom, seeds, tell(*symptom, seeds[0])));
    let mut missing = coverage.list_missing_events(rules.version, arguments.parallel);
    if arguments.seeds < FULL_RUN_SEEDS {
        missing.clear();
    }
    if arguments.json {
        let to_json =
            |(symptom, seeds, story)| json!({ "symptom": format!("{symptom:?}"), "seeds": seeds, "story": story });
        let stories: Vec<_> = stories.map(to_json).collect();
        println!(
            "{}",
            json!({ "seeds": arguments.seeds, "occurred": coverage.0, "missing": missing, "failures": stories })
        );
    } else {
        for (heading, counts) in &coverage.0 {
            println!("{heading}");
            counts.iter().for_each(|(name, count)| println!("{count:>10}  {name}"));
        }
        stories.for_each(|(symptom, seeds, story)| println!("\n{symptom:?}, in {} seeds:\n{story}", seeds.len()));
        missing.iter().for_each(|event| println!("Never occurred: {event}"));
        println!("\n{} seeds played, {} kinds of failure", arguments.seeds, failures.len());
    }
    failures.is_empty() && missing.is_empty()
}

fn report_bugs(arguments: &Arguments) -> bool {
    let mut has_found_all = true;
    for bug @ (name, _) in BUGS {
        let found = find_bug(bug, 1..=arguments.seeds);
        has_found_all &= found.is_some();
        match (found, arguments.json) {
            (Some((seed, symptom)), true) => {
                println!("{}", json!({ "bug": name, "seed": seed, "symptom": format!("{symptom:?}") }))
            }
            (Some((seed, symptom)), false) => println!("with {name}: seed {seed} shows {symptom:?}"),
            (None, true) => println!("{}", json!({ "bug": name, "seed": null })),
            (None, false) => println!("with {name}: no failure in {} seeds", arguments.seeds),
        }
    }
    has_found_all
}

fn report_guards(arguments: &Arguments) -> bool {
    let untested = remove_each_guard(arguments.seeds, |guard, seed, symptom| match arguments.json {
        true => println!("{}", json!({ "guard": guard.name(), "seed": seed, "symptom": format!("{symptom:?}") })),
        false => println!("without {}: seed {seed} shows {symptom:?}", guard.name()),
    });
    for guard in &untested {
        match arguments.json {
            true => println!("{}", json!({ "guard": guard.name(), "seed": null })),
            false => println!("without {}: no failure in {} seeds", guard.name(), arguments.seeds),
        }
    }
    untested.is_empty()
}
