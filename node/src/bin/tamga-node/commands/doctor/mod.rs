//! `tamga-node doctor` checks a node's health and tells the operator what to do. It changes nothing.
//!
//! A running node is queried through its admin listener. A stopped one is started in a dry run, and if its keys are
//! available, its peers are also asked for their versions and clocks.

mod bundle;
mod checks;
mod process;
mod publication;
mod retention;
mod start;
mod witnesses;

use std::path::Path;

use serde::Serialize;
use tamga_node::config::{Config, Settings};
use tamga_node::keys::Passphrases;
use tamga_node::startable::{Healthy, check_settings};
use tamga_platform::open_files::raise_open_files;
use tamga_words::Language;

use crate::{FAILED, Failure, MISUSED};
use process::RunningNode;

/// The outcome of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum CheckOutcome {
    Well,
    ToDo,
    /// The check could not be performed.
    Unseen,
}

/// The result of one check.
#[derive(Debug, Serialize)]
struct CheckResult {
    /// The check's short name, which stays the same between versions.
    check: &'static str,
    state: CheckOutcome,
    /// One sentence that describes what the check found.
    found: String,
    /// The action that the operator should take.
    #[serde(skip_serializing_if = "Option::is_none")]
    todo: Option<String>,
}

impl CheckResult {
    fn well(check: &'static str, found: impl Into<String>) -> Self {
        Self { check, state: CheckOutcome::Well, found: found.into(), todo: None }
    }

    fn to_do(check: &'static str, found: impl Into<String>, todo: impl Into<String>) -> Self {
        Self { check, state: CheckOutcome::ToDo, found: found.into(), todo: Some(todo.into()) }
    }

    fn unseen(check: &'static str, found: impl Into<String>) -> Self {
        Self { check, state: CheckOutcome::Unseen, found: found.into(), todo: None }
    }
}

/// The results of all checks.
#[derive(Debug, Serialize)]
struct DoctorReport {
    node: u32,
    running: bool,
    /// The worst outcome among the checks. It is never `Well` without proof that the node is healthy.
    outcome: CheckOutcome,
    checks: Vec<CheckResult>,
}

impl DoctorReport {
    fn new(node: u32, running: bool, healthy: Option<Healthy>, checks: Vec<CheckResult>) -> Self {
        let any = |state| checks.iter().any(|check| check.state == state);
        let outcome = match (any(CheckOutcome::ToDo), any(CheckOutcome::Unseen), healthy) {
            (true, ..) => CheckOutcome::ToDo,
            (false, false, Some(_)) => CheckOutcome::Well,
            (false, ..) => CheckOutcome::Unseen,
        };
        Self { node, running, outcome, checks }
    }

    /// Formats the report with one line per check, plus one for each required action.
    fn text(&self, language: Language) -> String {
        let mut text = String::new();
        for CheckResult { check, state, found, todo } in &self.checks {
            let mark = match state {
                CheckOutcome::Well => "ok   ",
                CheckOutcome::ToDo => language.say("TO DO"),
                CheckOutcome::Unseen => "?    ",
            };
            text.push_str(&format!("{mark}  {check:<12} {}\n", language.translate_error(found)));
            if let Some(todo) = todo.as_ref().map(|todo| language.translate_error(todo)) {
                text.push_str(&format!("       {:<12} → {todo}\n", ""));
            }
        }
        text
    }
}

/// Returns whether the node that `config` describes is running and ready.
pub(crate) fn is_ready(config: &Config) -> bool {
    RunningNode::find(config).is_some_and(|running| running.is_ready)
}

pub(crate) fn run(
    path: &Path,
    json: bool,
    bundle: Option<&Path>,
    public_name: Option<&str>,
    log: Option<&Path>,
    passphrases: &Passphrases,
) -> Result<(), Failure> {
    let Settings { config, remarks, .. } = crate::load_settings(path)?;
    // A dry run keeps every file open that it has read.
    let _limit = raise_open_files();
    let running = RunningNode::find(&config);
    let (mut checks, healthy) = match &running {
        Some(running) => {
            let settings = check_settings(&config, &crate::deps(Passphrases::nowhere(), None));
            let checks = vec![checks::process(running), start::check_restart(&settings)];
            (checks, settings.ok().and_then(|settings| Healthy::prove(&settings, running.is_ready, &running.status)))
        }
        None => (start::check_silent_node(path, &config, passphrases), None),
    };
    checks.extend(start::check_remarks(&remarks));
    checks.extend(checks::all(&config, running.as_ref(), public_name, passphrases));
    checks.extend(witnesses::all(&config, running.as_ref()));
    checks.extend(retention::check(&config));
    let report = DoctorReport::new(config.node, running.is_some(), healthy, checks);
    if json {
        println!("{}", serde_json::to_string_pretty(&report).unwrap_or_default());
    } else {
        print!("{}", report.text(crate::language()));
    }
    if let Some(out) = bundle {
        bundle::write(out, &config, &report, running.as_ref(), log)?;
        eprintln!("written to {}: read it before you send it; it contains addresses but no secrets", out.display());
    }
    match report.outcome {
        CheckOutcome::Well => Ok(()),
        CheckOutcome::ToDo => Err((FAILED, "action is required".to_owned())),
        CheckOutcome::Unseen => Err((MISUSED, "some checks could not be run".to_owned())),
    }
}
