//! Formats the results and measurements as plain-text tables.

use crate::aftermath::DiskUse;
use crate::report::Report;
use crate::schedule::CURVE;
use crate::truth::ledger_hours;
use std::fmt::Write as _;
use tamga_labels::names::name_position;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, ContestFigures, Difference, Outcome, differences, share};
use tamga_ledger::testing::certain_results;
use tamga_words::Language;

/// Formats the turnout at each official hour, as the audited ledger has it. The site shows the same figures.
#[must_use]
pub fn turnout(state: &State) -> String {
    let mut out = String::from("Turnout by hour of the simulated day\n");
    let _ = writeln!(out, "  {:>7}  {:>10}  {:>11}", "hour", "admitted", "of the roll");
    let mut admitted = 0;
    for ((label, _), arrived) in CURVE.iter().zip(ledger_hours(state)) {
        admitted += arrived;
        let label = if *label == "abroad" { "final" } else { label };
        let _ = writeln!(out, "  {label:>7}  {admitted:>10}  {:>11}", percent(admitted, state.counts().roll));
    }
    out
}

/// Formats `part` as a percentage of `whole`, or as a dash if that is undefined.
pub(crate) fn percent(part: u64, whole: u64) -> String {
    share(part, whole).map_or_else(|_| "-".to_owned(), |share| Language::En.share(share))
}

/// Formats the hand count by constituency: units counted, votes, invalid ballots, difference from the machine count,
/// and winners.
#[must_use]
pub fn results(state: &State) -> String {
    let results = Results::new(state);
    let tally = &results.tally;
    let (differences, _) = differences(state);
    let mut out = String::from("Results by hand count (rehearsal; every name is invented)\n");
    let _ = writeln!(
        out,
        "  {:<26} {:>9} {:>6} {:>9} {:>7} {:>8}  elected",
        "constituency", "coverage", "remote", "votes", "invalid", "Δmachine"
    );
    let rows = tally.constituencies.iter().zip(results.official(state.definition()));
    for ((row, result), constituency) in rows.zip(state.definition().constituencies()) {
        let elected = format_winners(&result, state.definition());
        let differing = differences.iter().filter(|one| one.constituency == constituency.number);
        let figures = format_figures(row, constituency, differing.map(Difference::ballots).sum());
        let _ = writeln!(out, "{figures}  {elected}");
    }
    if !tally.blocked.is_empty() {
        let _ = writeln!(out, "  blocked protocols: {}", tally.blocked.len());
    }
    out
}

/// Formats the result of an election with a single seat: every candidate's votes, and then the votes by region.
pub(crate) fn presidential_results(state: &State) -> String {
    let mut out = String::from("Results by hand count (rehearsal; every name is invented)\n");
    let definition = state.definition();
    for (constituency, result) in definition.constituencies().iter().zip(certain_results(state)) {
        let withdrawn = state.legal().gone(constituency.number);
        let candidates = constituency.candidates.iter().map(|candidate| {
            let number = definition.ballot_number(constituency.number, candidate.position);
            let note = if withdrawn.contains(&candidate.position) { "  withdrawn" } else { "" };
            (format!("{number}. {}", candidate.name_ru), note)
        });
        let others = ["Against all", "Invalid"].map(|name| (name.to_owned(), ""));
        for ((name, note), votes) in candidates.chain(others).zip(&result.counts) {
            let _ = writeln!(out, "  {name:<26} {votes:>9} {:>9}{note}", percent(*votes, result.base.value));
        }
    }
    out.push_str("\nBy region, in the same order (without the hidden counts of very small units)\n");
    for (territory, result) in definition.territories().iter().zip(Results::new(state).territories) {
        if territory.is_region() {
            let counts = result.constituencies.iter().flat_map(|row| &row.counts);
            let counts: Vec<String> = counts.map(|votes| format!("{votes:>8}")).collect();
            let _ = writeln!(out, "  {:<26} {}", clip(&territory.title.en, 26), counts.join(" "));
        }
    }
    out
}

fn format_figures(row: &ContestFigures, constituency: &Constituency, delta: u64) -> String {
    let hand = &row.hand;
    let invalid = hand.counts.last().copied().unwrap_or(0);
    let votes = hand.counts.iter().sum::<u64>();
    let coverage = format!("{} of {}", hand.coverage.n, hand.coverage.of);
    let remote = if hand.remote_opened { "open" } else { "closed" };
    let title = clip(constituency.title.en.trim_start_matches("Constituency "), 26);
    format!("  {title:<26} {coverage:>9} {remote:>6} {votes:>9} {invalid:>7} {delta:>8}")
}

/// Formats the candidates who are certain to win, and the reason why any other seats are undecided.
fn format_winners(result: &CertainResult, definition: &Definition) -> String {
    let name = |position| name_candidate(definition, result.constituency, position);
    let winners = result.elected.iter().map(|one| format!("{} {}", name(one.position), one.votes));
    let reason = match result.outcome {
        Outcome::Elected => None,
        Outcome::Undecided => Some(format!("undecided: {} ballots stay hidden", result.bound.total())),
        Outcome::Tied => {
            let tied: Vec<String> = result.contenders.iter().copied().map(name).collect();
            Some(format!("tied, to be decided by lot: {}", tied.join(" / ")))
        }
        other => Some(other.slug().to_owned()),
    };
    winners.chain(reason).collect::<Vec<_>>().join(", ")
}

/// Returns a candidate's Russian name, with the ballot number if another candidate has the same name.
pub(crate) fn name_candidate(definition: &Definition, constituency: u32, position: u32) -> String {
    name_position(definition, constituency, position, Language::Ru)
}

fn clip(text: &str, most: usize) -> String {
    text.chars().take(most).collect()
}

/// Formats the details of a run: latencies, record counts, disk usage, and the checkpoint with its cosigners.
pub(crate) fn details(report: &Report, disk: &DiskUse, checkpoint: &VerifiedCheckpoint) -> String {
    let mut out = String::from("Latency, ms\n");
    let _ = writeln!(out, "  {:>8}  {:>9}  {:>9}  {:>9}", "", "p50", "p99", "max");
    for (what, times) in [("verdict", report.verdict_ms), ("receipt", report.receipt_ms)] {
        let _ = writeln!(out, "  {what:>8}  {:>9.1}  {:>9.1}  {:>9.1}", times.p50, times.p99, times.max);
    }
    let ids = &report.identifications;
    let _ = writeln!(
        out,
        "\nIdentifications: {} accepted, {} rejected ({} in races between two stations); {} batches, {} ballots",
        ids.accepted, ids.refused, ids.conflicts, report.batches, report.ballots
    );
    let most = report.entry_bytes * 5 / 4 + 70 * report.entries;
    let _ = writeln!(
        out,
        "Entries: {} ({:.1} MiB). Disk use of a node, in MiB: entries and trees {:.1} (budget {:.1}), confidential \
         bodies {:.1}, index {:.1}, outbox and other {:.1}, Raft log {:.1}",
        report.entries,
        mib(report.entry_bytes),
        mib(disk.ledger),
        mib(most),
        mib(disk.confidential),
        mib(disk.index),
        mib(disk.fixed),
        mib(disk.raft)
    );
    let _ = writeln!(out, "Peak memory of the largest node: {} MiB", report.node_rss_mib_max);
    let _ = writeln!(out, "\nCheckpoint\n  origin {}", checkpoint.checkpoint().origin);
    let _ = writeln!(out, "  size   {}\n  sha256 {}", report.checkpoint.size, report.checkpoint.sha256);
    let _ = writeln!(out, "  blake3 {}", report.checkpoint.blake3);
    for one in checkpoint.cosignatures() {
        let of = one.organisation.as_ref().map_or("no organisation in the policy", |name| name.as_str());
        let _ = writeln!(out, "  cosigned by {} for {of}", one.cosigner.as_str());
    }
    out
}

/// Formats the three checks that determine the exit code: the nodes agree, the audit passes, and the totals match the
/// votes cast. Each check must pass in every round.
pub(crate) fn checks(rounds: &[&Report]) -> String {
    let answer = |holds: fn(&Report) -> bool| if rounds.iter().all(|round| holds(round)) { "yes" } else { "NO" };
    let entries: u64 = rounds.iter().map(|round| round.audit.entries).sum();
    let seconds: f64 = rounds.iter().map(|round| round.audit.seconds).sum();
    let findings: usize = rounds.iter().map(|round| round.audit.findings.len()).sum();
    format!(
        "All nodes publish the same ledger: {}\n\
         Audit of a downloaded copy passes: {} ({entries} entries in {seconds:.1} s, {findings} findings)\n\
         Every total equals what the voters cast: {}\n",
        answer(|round| round.nodes_agree),
        answer(|round| round.audit.ok),
        answer(|round| round.results_match_simulation)
    )
}

fn mib(bytes: u64) -> f64 {
    bytes as f64 / 1_048_576.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blueprint::Blueprint;
    use crate::scale::Size;
    use crate::schedule::Schedule;

    #[test]
    fn a_tie_names_its_candidates_and_a_namesake_gets_the_ballot_number() {
        let size = Size::at(0.0005).unwrap();
        let definition = Blueprint::parliament(&size, &Schedule::new(&size, 1_000, 500.0, 100)).unwrap().definition;
        let constituency = Constituency { seats: 2, ..definition.constituencies()[0].clone() };
        let candidates = &constituency.candidates;
        let mut row = ContestFigures::new(1);
        row.hand.counts = vec![9, 5, 5];
        row.hand.remote_opened = true;
        let result = row.decide(&constituency, 0, false);
        let [first, second, third] = [0, 1, 2].map(|index| &candidates[index].name_ru);
        let expected = format!("{first} (№ 2) 9, tied, to be decided by lot: {second} / {third}");
        assert_eq!(format_winners(&result, &definition), expected);
    }

    #[test]
    fn a_share_above_the_whole_is_not_shown() {
        assert_eq!(percent(369, 1_000), "36.90\u{a0}%");
        assert_eq!(percent(1_001, 1_000), "-");
        assert_eq!(percent(0, 0), "-");
    }
}
