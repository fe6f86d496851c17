//! The summary of a checkpoint that commands include in their output.

use serde::Serialize;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::names::join_organisations;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Organisation;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// A checkpoint, in the form that all commands print.
#[derive(Serialize)]
pub struct CheckpointView {
    pub election: ElectionId,
    /// Whether this is a rehearsal rather than a real election.
    pub rehearsal: bool,
    /// Whether the ledger is a parallel count.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unofficial: bool,
    pub origin: String,
    pub size: u64,
    pub sha256: String,
    pub blake3: String,
    pub organisations: Vec<String>,
    pub organisations_of: usize,
    /// The trust policy's version number (epoch). The policy in the genesis record is epoch 0.
    pub policy_epoch: usize,
    pub cosignatures: Vec<CosignatureView>,
    /// The earlier audit that this one resumed from, if any. Entries covered by the earlier audit were not judged
    /// again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_audit: Option<EarlierAudit>,
    /// The election's organisations, whose titles the text shows.
    #[serde(skip)]
    pub founders: Vec<Organisation>,
}

/// An earlier audit that a command resumed from.
#[derive(Serialize)]
pub struct EarlierAudit {
    /// The number of ledger entries covered by the earlier audit that this command resumed from.
    pub entries: u64,
    /// The time of the earlier audit that this command resumed from, in milliseconds since the Unix epoch.
    pub time_ms: Option<u64>,
}

impl EarlierAudit {
    fn describe(&self, language: Language) -> String {
        let entries = self.entries;
        let time = self.time_ms.map_or_else(|| "?".to_owned(), iso_utc);
        say!(language, "{entries} of them verified by the audit of {time}", entries, time)
    }
}

#[derive(Serialize)]
pub struct CosignatureView {
    pub cosigner: String,
    pub organisation: Option<String>,
    pub time_s: u64,
}

impl CheckpointView {
    pub fn new(checkpoint: &VerifiedCheckpoint, trust: &tamga_ledger::trust::Trust) -> Self {
        let head = checkpoint.checkpoint();
        let cosignature = |one: &tamga_ledger::note::Cosignature| CosignatureView {
            cosigner: one.cosigner.to_string(),
            organisation: one.organisation.as_ref().map(ToString::to_string),
            time_s: one.time_s,
        };
        Self {
            election: *trust.election_id(),
            rehearsal: trust.election().real.is_false(),
            unofficial: trust.election().is_unofficial(),
            origin: head.origin.to_string(),
            size: head.size.get(),
            sha256: head.roots.sha256.to_base64(),
            blake3: head.roots.blake3.to_base64(),
            organisations: checkpoint.organisations().iter().map(ToString::to_string).collect(),
            organisations_of: trust.policy_at(head.size).organisations().len(),
            policy_epoch: trust.epoch_at(head.size),
            cosignatures: checkpoint.cosignatures().iter().map(cosignature).collect(),
            from_audit: None,
            founders: trust.election().organisations.clone(),
        }
    }

    /// Returns a formatter of evidence that knows the organisations' titles.
    pub fn format_evidence<'a>(&'a self, definition: &'a Definition, language: Language) -> EvidenceFormatter<'a> {
        EvidenceFormatter { definition, language, organisations: &self.founders }
    }

    /// Describes how many entries the checkpoint covers and who has signed it.
    pub fn describe(&self, language: Language) -> String {
        let rehearsal = match self.rehearsal {
            true => format!("{}: ", language.say("REHEARSAL, not a real election")),
            false => String::new(),
        };
        let unofficial = match self.unofficial {
            true => format!("{}: ", tamga_labels::parallel::words::label(language)),
            false => String::new(),
        };
        let size = self.size;
        let signed = self.organisations.len();
        let of = self.organisations_of;
        let summary = say!(
            language,
            "checkpoint of {size} entries, cosigned by {signed} of {of} organisations",
            size,
            signed,
            of
        );
        let earlier = self.from_audit.as_ref().map(|audit| format!("\n  {}", audit.describe(language)));
        let titles = join_organisations(&self.founders, &self.organisations, language);
        format!("{rehearsal}{unofficial}{summary}: {titles}{}", earlier.unwrap_or_default())
    }
}
