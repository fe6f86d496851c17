//! The benchmark figures of a round, and the summary that ends a run.

use crate::arguments::ElectionKind;
use crate::report::{CandidateReport, ConstituencyReport, Report, RoundReport};
use crate::tables::{checks, percent};
use std::fmt::Write as _;
use std::net::SocketAddr;
use tamga_ledger::tally::Outcome;

/// Formats what proofs, holders, the audit and readers cost.
pub(crate) fn format_costs(round: &RoundReport) -> String {
    let mut rows: Vec<(String, String)> = Vec::new();
    let mut add = |label: &str, value: String| rows.push((label.to_owned(), value));
    if let Some(proofs) = &round.proofs {
        let longest = proofs.prove_seconds_max;
        let mean = proofs.prove_seconds_mean;
        add(
            "A station proves",
            format!("{longest:.2} s at most, {mean:.2} s on average ({} stations)", proofs.stations),
        );
        add("All protocols are accepted", format!("{:.1} s after the last was proven", proofs.accept_seconds));
        add(
            "Proofs in the public ledger",
            format!("{:.1} MB in {} records", to_mb(proofs.public_bytes), proofs.records),
        );
        add("Encrypted shares on a node", format!("{:.1} MB", to_mb(proofs.share_bytes)));
    }
    for holder in &round.holders {
        let describe = |seconds| format!("{seconds:.1} s to release, after {:.1} s of auditing", holder.audit_seconds);
        add(&format!("Holder {}", holder.organisation), holder.release_seconds.map_or("absent".to_owned(), describe));
    }
    add("Full audit", format!("{:.1} s", round.day.audit.seconds));
    let memory: Vec<String> = round.node_rss_mib.iter().map(u64::to_string).collect();
    add("Peak memory of each node", format!("{} MiB", memory.join(", ")));
    if let Some(readers) = &round.readers {
        let latency = format!("p50 {:.0} ms, p99 {:.0} ms", readers.latency_ms.p50, readers.latency_ms.p99);
        let value = format!("{} served ({latency}), {} busy, {} failed", readers.served, readers.busy, readers.failed);
        add(&format!("Requests of {} readers", readers.readers), value);
    }
    rows.iter().fold("Costs\n".to_owned(), |out, (label, value)| format!("{out}  {label:<28} {value}\n"))
}

fn to_mb(bytes: u64) -> f64 {
    bytes as f64 / 1e6
}

/// Formats the end of a run in at most 24 lines. `sites` has a node's address for each round if the nodes keep running.
pub(crate) fn format_summary(first: &RoundReport, sites: &[SocketAddr]) -> String {
    let rounds: Vec<&Report> = first.rounds().map(|round| &round.day).collect();
    let seconds: f64 = rounds.iter().map(|round| round.wall_seconds).sum();
    let mut out = format!(
        "Rehearsal under rules version {}: {} voters at {} stations, {} nodes, {seconds:.0} s\n",
        first.rules, first.day.identifications.accepted, first.day.stations, first.day.nodes
    );
    match first.election {
        ElectionKind::Parliament => write_deputies(&mut out, &first.results),
        ElectionKind::President => write_president(&mut out, first),
    }
    let present = first.holders.iter().filter(|holder| holder.release_seconds.is_some()).count();
    let opened: u64 = rounds.iter().map(|round| round.openings.remote).sum();
    if present > 0 {
        let holders = first.holders.len();
        let _ = writeln!(out, "Totals of hidden counts opened by {present} of {holders} holders: {opened}");
    }
    out.push_str(&checks(&rounds));
    match sites {
        [] => out.push_str("To open the results site, run this again with --serve.\n"),
        [site] => out.push_str(&format!("Open http://{site}/ in a browser. Press Ctrl+C to stop.\n")),
        [first, second, ..] => out.push_str(&format!(
            "Open http://{first}/ (first round) or http://{second}/ (second round). Press Ctrl+C to stop.\n"
        )),
    }
    out
}

/// Lists the winners' surnames in two columns.
fn write_deputies(out: &mut String, results: &[ConstituencyReport]) {
    let is_open = |result: &ConstituencyReport| result.elected.len() < result.seats as usize;
    out.push_str("Elected, by constituency");
    out.push_str(if results.iter().any(is_open) {
        " (? = tied, or too close for the hidden ballots):\n"
    } else {
        ":\n"
    });
    let format_cell = |result: &ConstituencyReport| {
        let mut names: Vec<&str> = result.elected.iter().filter_map(|winner| winner.name.split(' ').next()).collect();
        names.resize(result.seats as usize, "?");
        format!("{:>2} {}", result.constituency, names.join(", "))
    };
    let (left, right) = results.split_at(results.len().div_ceil(2));
    for (index, result) in left.iter().enumerate() {
        let line = format!("{:<40}{}", format_cell(result), right.get(index).map(format_cell).unwrap_or_default());
        let _ = writeln!(out, "{}", line.trim_end());
    }
}

fn write_president(out: &mut String, first: &RoundReport) {
    let describe = |candidates: &[CandidateReport]| {
        let with_share = |one: &CandidateReport| format!("{} ({})", one.name, percent(one.votes, one.share_base));
        candidates.iter().map(with_share).collect::<Vec<_>>().join(" and ")
    };
    for (label, round) in ["First round", "Second round"].into_iter().zip(first.rounds()) {
        for result in &round.results {
            let text = match result.outcome {
                Outcome::Elected => format!("{} is elected President", describe(&result.elected)),
                Outcome::SecondRound => format!("no majority; {} advance", describe(&result.advancing)),
                Outcome::Undecided => format!(
                    "undecided, because {} hidden ballots are too few to be opened; try a larger --scale",
                    result.uncounted_ballots
                ),
                other => other.slug().replace('-', " "),
            };
            let _ = writeln!(out, "{label}: {text}");
        }
        if round.carried_keys > 0 {
            let _ = writeln!(out, "Keys carried over from the first round: {}", round.carried_keys);
        }
    }
}
