//! The program `election-day`: runs one or two rounds, reports on them, and keeps the nodes running if asked to.

use crate::arguments::{ElectionKind, Options};
use crate::cluster::node_binary;
use crate::console::Console;
use crate::error::{RunResult, io_error};
use crate::folder::Folder;
use crate::round::{RoundNodes, RunInputs, tour};
use crate::scale::Size;
use crate::summary::format_summary;
use std::path::Path;
use std::sync::OnceLock;

/// The smallest scale at which every one of the nation's stations has a voter on its roll.
const ALL_STATIONS_SCALE_MIN: f64 = 0.002;
/// The smallest scale that leaves voters for the stations' own constituencies after the national remote vote.
const ALL_REMOTE_VOTERS_SCALE_MIN: f64 = 0.15;

/// Runs an election and returns whether every check passed. The result is also stored in `verdict` as soon as it is
/// known, because this function never returns with `--serve`.
///
/// # Errors
/// Fails if the election could not be run. No process is left behind. Files are kept after an error, or if the
/// options ask for it.
pub async fn run_election(options: &Options, console: &Console, verdict: &OnceLock<bool>) -> RunResult<bool> {
    let options = &tour::apply_settings(options);
    let size = check_options(options)?;
    let binary = tokio::task::block_in_place(node_binary)?;
    let mut folder = Folder::new(options.day.dir.as_deref(), "election-day")?;
    console.line(&format!("data in {}", folder.path.display()));
    let inputs = RunInputs { options, size, binary: &binary, console };
    let done = match options.tour {
        true => inputs.run_tour(&folder.path, verdict).await,
        false => run_rounds(&inputs, &folder.path, verdict).await,
    };
    if done.is_err() && !folder.keep {
        // The nodes' logs are needed to find the cause.
        folder.keep = true;
        console.line(&format!("kept {} for debugging; remove it when you are done", folder.path.display()));
    }
    done
}

fn check_options(options: &Options) -> RunResult<Size> {
    let size = Size::at(options.day.scale)?;
    if options.all_remote_voters && options.day.scale < ALL_REMOTE_VOTERS_SCALE_MIN {
        return Err(
            "--all-remote-voters needs a --scale of at least 0.15, so that stations also have voters of their own"
                .into(),
        );
    }
    match options.all_stations {
        true if options.day.scale < ALL_STATIONS_SCALE_MIN => {
            Err("--all-stations needs a --scale of at least 0.002, so that every station has voters on its roll".into())
        }
        true => Ok(size.with_all_stations()),
        false => Ok(size),
    }
}

async fn run_rounds(inputs: &RunInputs<'_>, folder: &Path, verdict: &OnceLock<bool>) -> RunResult<bool> {
    let arguments = &inputs.options.day;
    let first_folder = match inputs.options.election {
        ElectionKind::Parliament => folder.to_owned(),
        ElectionKind::President => folder.join("round-1"),
    };
    let first = inputs.run_round(&first_folder, None).await?;
    let mut report = first.report;
    let mut clusters = vec![first.nodes];
    // The first round's nodes keep running beside the second's, as they do in a real election.
    if let Some(runoff) = first.runoff.filter(|_| report.is_confirmed() && !inputs.options.manual_audit) {
        inputs.console.line("second round");
        let second = inputs.run_round(&folder.join("round-2"), Some(runoff)).await?;
        report.second_round = Some(Box::new(second.report));
        clusters.push(second.nodes);
    }
    if let Some(file) = &arguments.report {
        let text = serde_json::to_string_pretty(&report).unwrap_or_default() + "\n";
        std::fs::write(file, text).map_err(io_error(format!("write {}", file.display())))?;
    }
    let is_good = report.rounds().all(|round| round.day.is_good() && round.is_confirmed());
    // Interrupting the serving nodes gives the election's exit code, not the interrupt's.
    let _ = verdict.set(is_good);

    let mut sites = Vec::new();
    if arguments.serve {
        println!("The nodes are still running:");
        clusters.iter().for_each(RoundNodes::print_addresses);
        sites.extend(clusters.iter().filter_map(|nodes| nodes.public_addresses().first().copied()));
        println!();
    }
    print!("{}", format_summary(&report, &sites));
    if arguments.serve {
        // The program's signal handler ends the run.
        std::future::pending::<()>().await;
    }
    for nodes in clusters {
        nodes.stop().await;
    }
    Ok(is_good)
}
