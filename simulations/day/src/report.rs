//! The JSON report. Fields are only ever added. [`crate::tables`] formats the same figures for people.

use crate::aftermath::AuditReport;
use crate::arguments::ElectionKind;
use crate::measure::{Measures, Percentiles};
use crate::tables::name_candidate;
use serde::Serialize;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, ElectedCandidate, Outcome};
use tamga_ledger::testing::certain_results;
use tamga_paper_audit::{ConstituencyAudit, Decision};
use tamga_verify::documents::DocumentReport;

/// The report of one round. The first round's report is the top level of the JSON file.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct RoundReport {
    #[serde(flatten)]
    pub(crate) day: Report,
    pub(crate) election: ElectionKind,
    pub(crate) election_id: String,
    pub(crate) rules: u32,
    pub(crate) organisations: usize,
    pub(crate) territories: usize,
    pub(crate) stations_without_scanner: usize,
    /// The number of keys carried over from the first round.
    pub(crate) carried_keys: usize,
    /// The peak memory of each running node.
    pub(crate) node_rss_mib: Vec<u64>,
    pub(crate) proofs: Option<ProofFigures>,
    pub(crate) holders: Vec<HolderFigures>,
    pub(crate) readers: Option<ReaderFigures>,
    pub(crate) results: Vec<ConstituencyReport>,
    pub(crate) paper_audit: Option<PaperAuditFigures>,
    pub(crate) documents: DocumentFigures,
    pub(crate) second_round: Option<Box<Self>>,
}

/// The findings of the audit about the images of protocols and the documents of acts.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct DocumentFigures {
    pub(crate) named: u64,
    pub(crate) intact: u64,
    /// The images that were never sent, because they show hidden counts.
    pub(crate) withheld: u64,
    pub(crate) missing: usize,
    pub(crate) altered: usize,
}

impl DocumentFigures {
    pub(crate) const fn from_report(report: &DocumentReport) -> Self {
        Self {
            named: report.named,
            intact: report.intact,
            withheld: report.withheld,
            missing: report.missing.len(),
            altered: report.altered.len(),
        }
    }
}

/// The paper audit's result, as recomputed from the downloaded copy of the ledger.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct PaperAuditFigures {
    pub(crate) decision: Decision,
    /// The number of audited constituencies. Those with an undecided outcome are not audited.
    pub(crate) constituencies: usize,
    /// The constituencies whose outcome the paper audit did not confirm.
    pub(crate) unconfirmed: Vec<u32>,
    pub(crate) units: u32,
    pub(crate) units_counted: usize,
    pub(crate) discrepancies: usize,
    pub(crate) risk_ppm: u32,
}

impl PaperAuditFigures {
    pub(crate) fn from_state(state: &State) -> Option<Self> {
        let status = tamga_paper_audit::status(state)?;
        let unconfirmed = status.constituencies.iter().filter(|audit| audit.decision != Decision::Confirmed);
        Some(Self {
            decision: status.decision,
            constituencies: status.constituencies.len(),
            unconfirmed: unconfirmed.map(|audit| audit.constituency).collect(),
            units: status.coverage.units,
            units_counted: status.coverage.units_counted as usize,
            discrepancies: status.constituencies.iter().flat_map(ConstituencyAudit::discrepancies).count(),
            risk_ppm: status.risk_ppm(),
        })
    }
}

/// The time and storage that the cell proofs required.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct ProofFigures {
    /// The number of stations that had hidden cells to prove.
    pub(crate) stations: u64,
    pub(crate) records: u64,
    pub(crate) prove_seconds_max: f64,
    pub(crate) prove_seconds_mean: f64,
    /// The time that the cluster took to accept all hand protocols and cell proofs, measured from when the last proof
    /// was built.
    pub(crate) accept_seconds: f64,
    /// The total size of the cell proofs' entries in the public ledger, in bytes.
    pub(crate) public_bytes: u64,
    /// The size of the encrypted shares that each node stores.
    pub(crate) share_bytes: u64,
}

/// The time that one holder spent on auditing and on releasing the totals.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct HolderFigures {
    pub(crate) organisation: String,
    /// The time that the holder spent auditing the ledger before it released the totals.
    pub(crate) audit_seconds: f64,
    /// The time from the end of the holder's audit until all totals were open, or `None` if the holder was absent.
    pub(crate) release_seconds: Option<f64>,
    /// All the time that the holder spent auditing and releasing after the Voting seal, or `None` if it was absent.
    pub(crate) seal_to_release_seconds: Option<f64>,
}

/// Statistics on the requests made by simulated anonymous readers.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct ReaderFigures {
    pub(crate) readers: u64,
    pub(crate) served: u64,
    /// The number of requests that were answered with "busy, retry later".
    pub(crate) busy: u64,
    pub(crate) failed: u64,
    /// The latency of the requests that were served.
    pub(crate) latency_ms: Percentiles,
}

/// One constituency's outcome, according to the audit.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct ConstituencyReport {
    pub(crate) constituency: u32,
    pub(crate) outcome: Outcome,
    pub(crate) seats: u32,
    pub(crate) elected: Vec<CandidateReport>,
    pub(crate) advancing: Vec<CandidateReport>,
    /// An upper bound on the number of uncounted ballots.
    pub(crate) uncounted_ballots: u64,
}

/// A candidate who is elected or advances to the second round.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct CandidateReport {
    pub(crate) position: u32,
    pub(crate) ballot_number: u32,
    pub(crate) name: String,
    /// The name that summaries print, which tells namesakes apart.
    #[serde(skip)]
    pub(crate) label: String,
    pub(crate) votes: u64,
    /// The denominator of the candidate's vote share.
    pub(crate) share_base: u64,
}

impl ConstituencyReport {
    pub(crate) fn from_state(state: &State) -> Vec<Self> {
        let constituencies = state.definition().constituencies().iter();
        constituencies
            .zip(certain_results(state))
            .map(|(known, result)| Self::new(state.definition(), known, &result))
            .collect()
    }

    fn new(definition: &Definition, constituency: &Constituency, result: &CertainResult) -> Self {
        let describe = |&ElectedCandidate { position, votes }: &ElectedCandidate| CandidateReport {
            position,
            ballot_number: definition.ballot_number(constituency.number, position),
            name: constituency.candidates[position as usize - 1].name_ru.clone(),
            label: name_candidate(definition, constituency.number, position),
            votes,
            share_base: result.base.value,
        };
        Self {
            constituency: constituency.number,
            outcome: result.outcome,
            seats: constituency.seats,
            elected: result.elected.iter().map(describe).collect(),
            advancing: result.advancing.iter().map(describe).collect(),
            uncounted_ballots: result.bound.total(),
        }
    }
}

impl RoundReport {
    /// Returns false if this round had a paper audit that did not confirm its outcome.
    pub(crate) fn is_confirmed(&self) -> bool {
        self.paper_audit.as_ref().is_none_or(|audit| audit.decision == Decision::Confirmed)
    }

    /// Iterates over this round's report and, if there was a second round, that round's report.
    pub(crate) fn rounds(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |round| round.second_round.as_deref())
    }
}

/// The figures of one election day, as they appear in the JSON report.
#[derive(Debug, Clone, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys; sizes are in bytes unless the name says otherwise")]
pub struct Report {
    pub scale: f64,
    pub nodes: u32,
    pub seed: u64,
    pub constituencies: u32,
    pub stations: u32,
    pub roll: u64,
    pub identifications: Identifications,
    pub batches: u64,
    pub ballots: u64,
    pub protocols: Protocols,
    pub openings: Openings,
    pub entries: u64,
    pub wall_seconds: f64,
    pub verdict_ms: Percentiles,
    pub receipt_ms: Percentiles,
    pub node_rss_mib_max: u64,
    /// The largest disk usage of any node, in bytes, excluding the Raft log.
    pub disk_bytes: u64,
    pub entry_bytes: u64,
    pub checkpoint: CheckpointReport,
    pub nodes_agree: bool,
    pub results_match_simulation: bool,
    pub audit: AuditReport,
}

/// Counts of identifications, by outcome.
#[derive(Debug, Clone, Copy, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys")]
pub struct Identifications {
    pub accepted: u64,
    pub refused: u64,
    /// The number of voters who were identified at two devices at once and admitted by exactly one.
    pub conflicts: u64,
}

/// How many stations filed their machine count, as a protocol or as an opening, and how many a hand protocol.
#[derive(Debug, Clone, Copy, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys")]
pub struct Protocols {
    pub machine: u64,
    pub hand: u64,
}

/// Counts of the accepted records that open a commitment.
#[derive(Debug, Clone, Copy, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys")]
pub struct Openings {
    pub own: u64,
    pub remote: u64,
}

/// The last published checkpoint.
#[derive(Debug, Clone, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys")]
pub struct CheckpointReport {
    pub size: u64,
    pub sha256: String,
    pub blake3: String,
    pub cosigners: Vec<String>,
}

impl CheckpointReport {
    /// Summarises a verified checkpoint.
    #[must_use]
    pub fn from_verified(verified: &VerifiedCheckpoint) -> Self {
        let checkpoint = verified.checkpoint();
        Self {
            size: checkpoint.size.get(),
            sha256: checkpoint.roots.sha256.to_string(),
            blake3: checkpoint.roots.blake3.to_string(),
            cosigners: verified.cosignatures().iter().map(|one| one.cosigner.as_str().to_owned()).collect(),
        }
    }
}

impl Identifications {
    /// Builds the identification counts from a simulated day's measurements.
    #[must_use]
    pub fn from_measures(measures: &Measures) -> Self {
        Self { accepted: measures.admitted.get(), refused: measures.refused(), conflicts: measures.conflicts.get() }
    }
}

impl Report {
    /// Returns whether the nodes agree, the results match the simulated votes, and the audit passed.
    #[must_use]
    pub const fn is_good(&self) -> bool {
        self.nodes_agree && self.results_match_simulation && self.audit.ok
    }
}
