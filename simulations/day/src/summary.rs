//! The benchmark figures of a round, and the summary that ends a run.

use crate::arguments::ElectionKind;
use crate::report::{CandidateReport, ConstituencyReport, DocumentFigures, Report, RoundReport};
use crate::tables::{checks, percent};
use std::fmt::Write as _;
use std::net::SocketAddr;
use tamga_ledger::tally::Outcome;

/// Formats a table of one election round's costs in time and storage. It covers the cell proofs, the holders, the audit
/// and the anonymous readers.
pub(crate) fn format_costs(round: &RoundReport) -> String {
    let mut rows: Vec<(String, String)> = Vec::new();
    let mut add = |label: &str, value: String| rows.push((label.to_owned(), value));
    if let Some(proofs) = &round.proofs {
        let longest = proofs.prove_seconds_max;
        let mean = proofs.prove_seconds_mean;
        add(
            "Proving time per station",
            format!("{longest:.2} s at most, {mean:.2} s on average ({} stations)", proofs.stations),
        );
        add("All protocols accepted", format!("{:.1} s after the last was proven", proofs.accept_seconds));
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
    let DocumentFigures { intact, withheld, missing, altered, .. } = round.documents;
    add("Images and documents", format!("{intact} intact, {withheld} withheld, {missing} missing, {altered} altered"));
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

/// Formats the summary that ends a run. It fits on one screen of 24 lines and 100 columns.
///
/// If the nodes keep running, `sites` has the address of one node for each round.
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
    first.rounds().for_each(|round| write_paper_audit(&mut out, round));
    out.push_str(&format_site_hint(first.election, sites));
    out
}

fn write_paper_audit(out: &mut String, round: &RoundReport) {
    let Some(audit) = &round.paper_audit else { return };
    let counted = format!("{} of {} units counted", audit.units_counted, audit.units);
    let outcomes = audit.constituencies;
    let subject = if outcomes == 1 { "the outcome".to_owned() } else { format!("all {outcomes} decided outcomes") };
    let answer = match audit.unconfirmed.len() {
        0 => format!("yes ({counted}, risk {} %)", tamga_paper_audit::format_risk(audit.risk_ppm)),
        _ if outcomes == 1 => format!("NO ({counted}, {} differ)", audit.discrepancies),
        wrong => format!("NO, {wrong} are wrong ({counted})"),
    };
    let _ = writeln!(out, "Paper ballots confirm {subject}: {answer}");
}

/// Tells the user how to open the results site.
fn format_site_hint(election: ElectionKind, sites: &[SocketAddr]) -> String {
    const HOW_TO_STOP: &str = "Press Ctrl+C to stop the nodes.";
    match (sites, election) {
        ([], ElectionKind::Parliament) => "To open the results site, run: cargo demo --serve\n".to_owned(),
        ([], ElectionKind::President) => {
            "To open the results site, run: cargo demo --serve --election president\n".to_owned()
        }
        ([site], _) => format!("Open the results site at http://{site}/\n{HOW_TO_STOP}\n"),
        ([first, second, ..], _) => format!(
            "Open the first round's results site at http://{first}/\n\
             Open the second round's results site at http://{second}/\n{HOW_TO_STOP}\n"
        ),
    }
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
    let width = left.iter().map(|result| format_cell(result).chars().count() + 2).max().unwrap_or(0);
    for (index, result) in left.iter().enumerate() {
        let line = format!("{:<width$}{}", format_cell(result), right.get(index).map(format_cell).unwrap_or_default());
        let _ = writeln!(out, "{}", line.trim_end());
    }
}

fn write_president(out: &mut String, first: &RoundReport) {
    let describe = |candidates: &[CandidateReport]| {
        let with_share = |one: &CandidateReport| format!("{} ({})", one.label, percent(one.votes, one.share_base));
        candidates.iter().map(with_share).collect::<Vec<_>>().join(" and ")
    };
    for (label, round) in ["First round", "Second round"].into_iter().zip(first.rounds()) {
        for result in &round.results {
            let text = match result.outcome {
                Outcome::Elected => format!("{} is elected President", describe(&result.elected)),
                Outcome::SecondRound => format!("{} advance", describe(&result.advancing)),
                Outcome::Undecided => format!(
                    "undecided: {} hidden ballots are too few to open; try a larger --scale",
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aftermath::AuditReport;
    use crate::definition::constituencies;
    use crate::measure::Percentiles;
    use crate::report::{CheckpointReport, HolderFigures, Identifications, Openings, PaperAuditFigures, Protocols};
    use crate::scale::{ROLL_2025, VOTED_2025};
    use tamga_ledger::kinds::Constituency;

    /// Returns a report for one round of a full-size election. Its large numbers produce the longest summary lines.
    fn national_round(election: ElectionKind, results: Vec<ConstituencyReport>) -> RoundReport {
        let day = Report {
            scale: 1.0,
            nodes: 7,
            seed: 2025,
            constituencies: 30,
            stations: 2_619,
            roll: ROLL_2025,
            identifications: Identifications { accepted: VOTED_2025, refused: 0, conflicts: 0 },
            batches: 0,
            ballots: VOTED_2025,
            protocols: Protocols { machine: 0, hand: 0 },
            openings: Openings { own: 0, remote: 30 },
            entries: ROLL_2025,
            wall_seconds: 36_000.0,
            verdict_ms: Percentiles::default(),
            receipt_ms: Percentiles::default(),
            node_rss_mib_max: 0,
            disk_bytes: 0,
            entry_bytes: 0,
            checkpoint: CheckpointReport { size: 0, sha256: String::new(), blake3: String::new(), cosigners: vec![] },
            nodes_agree: true,
            results_match_simulation: true,
            audit: AuditReport { ok: true, entries: ROLL_2025, seconds: 3_600.0, findings: Vec::new() },
        };
        let holder = HolderFigures {
            organisation: "cec".to_owned(),
            audit_seconds: 1.0,
            release_seconds: Some(1.0),
            seal_to_release_seconds: Some(1.5),
        };
        RoundReport {
            day,
            election,
            election_id: String::new(),
            rules: 4,
            organisations: 7,
            territories: 0,
            stations_without_scanner: 0,
            carried_keys: 20_000,
            node_rss_mib: Vec::new(),
            proofs: None,
            holders: vec![holder],
            readers: None,
            paper_audit: Some(PaperAuditFigures {
                decision: tamga_paper_audit::Decision::Confirmed,
                constituencies: results.len(),
                unconfirmed: Vec::new(),
                units: 2_619,
                units_counted: 2_619,
                discrepancies: 0,
                risk_ppm: 49_900,
            }),
            results,
            documents: DocumentFigures { named: 0, intact: 0, withheld: 0, missing: 0, altered: 0 },
            second_round: None,
        }
    }

    /// Returns a result in which the candidates with the longest surnames win.
    fn result_with_long_names(constituency: &Constituency, outcome: Outcome) -> ConstituencyReport {
        let mut names: Vec<&String> = constituency.candidates.iter().map(|candidate| &candidate.name_ru).collect();
        names.sort_by_key(|name| name.chars().take_while(|letter| *letter != ' ').count());
        let describe = |name: &&String| CandidateReport {
            position: 1,
            ballot_number: 23,
            name: (*name).clone(),
            label: format!("{name} (№ 23)"),
            votes: 1,
            share_base: 3,
        };
        ConstituencyReport {
            constituency: constituency.number,
            outcome,
            seats: 3,
            elected: names.iter().rev().take(3).map(describe).collect(),
            advancing: names.iter().rev().take(2).map(describe).collect(),
            uncounted_ballots: 9,
        }
    }

    fn assert_fits_one_screen(report: &RoundReport) {
        let sites: Vec<SocketAddr> = report.rounds().map(|_| ([127, 0, 0, 1], 65_535).into()).collect();
        for (sites, hint) in [(&[][..], "cargo demo --serve"), (&sites[..], "http://127.0.0.1:65535/")] {
            let summary = format_summary(report, sites);
            assert!(summary.lines().count() <= 24, "{summary}");
            assert!(summary.lines().all(|line| line.chars().count() <= 100), "{summary}");
            assert!(summary.contains(hint), "{summary}");
        }
    }

    #[test]
    fn the_parliamentary_summary_fits_one_screen() {
        let results = constituencies().iter().map(|one| result_with_long_names(one, Outcome::Elected)).collect();
        assert_fits_one_screen(&national_round(ElectionKind::Parliament, results));
    }

    #[test]
    fn the_presidential_summary_fits_one_screen() {
        let round = |outcome| {
            let mut result = result_with_long_names(&constituencies()[0], outcome);
            result.elected.truncate(1);
            national_round(ElectionKind::President, vec![result])
        };
        for outcome in [Outcome::Elected, Outcome::Undecided] {
            let second_round = Some(Box::new(round(outcome)));
            assert_fits_one_screen(&RoundReport { second_round, ..round(Outcome::SecondRound) });
        }
    }
}
