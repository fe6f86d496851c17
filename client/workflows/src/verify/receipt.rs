//! Reports a verified receipt. If the whole ledger is at hand, a unit's counts come with their assessment.

use super::document::{ProvenRecords, compare_with_proof};
use crate::support::audit_cache::find_sound_ledger;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, describe_failure, usage_error};
use crate::support::options::AuditCacheOptions;
use crate::support::pins::pinned_wording;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use crate::verify::options::VerifyOptions;
use serde::Serialize;
use tamga_labels::records::{TextOptions, name_place};
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::UnitAssessment;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;
use tamga_ledger::trust::Trust;
use tamga_verify::court::{kind_name, verdict_in_words};
use tamga_verify::documents::NamingRecord;
use tamga_verify::report::{UnitEvidence, is_single_office, render_receipt};
use tamga_verify::verify::{VerifiedSource, check_extends};
use tamga_words::say;

#[derive(Serialize)]
struct ReceiptOutput<'a> {
    record: RecordId,
    leaf: u64,
    kind: Option<Kind>,
    scope: Option<String>,
    verdict: String,
    time_ms: u64,
    checkpoint: CheckpointView,
    /// How the accounts of the record's unit compare. Absent unless the ledger was audited.
    #[serde(skip_serializing_if = "Option::is_none")]
    assessment: Option<&'a UnitAssessment>,
}

/// A verified receipt, and what belongs in its report.
pub(super) struct ProvenReceipt<'a> {
    pub(super) verified: &'a VerifiedReceipt,
    pub(super) trust: &'a Trust,
    /// The ledger to audit, if the record has a unit's counts.
    pub(super) ledger: Option<&'a str>,
    /// A closing remark.
    pub(super) note: Option<String>,
}

impl ProvenReceipt<'_> {
    /// Prints the receipt, or compares it with `--document`.
    pub(super) fn report(&self, arguments: &VerifyOptions, session: &Session) -> CliResult {
        let Self { verified, trust, .. } = *self;
        let leaf = verified.leaf().get();
        let entry = verified.entry();
        let checkpoint = CheckpointView::new(verified.checkpoint(), trust);
        if let Some(path) = &arguments.document {
            let records = Vec::from_iter(NamingRecord::from_entry(leaf, entry));
            let proven = ProvenRecords { checkpoint, records, attached: Vec::new() };
            return compare_with_proof(path, proven, arguments, session);
        }
        let record = record_of(entry);
        let kind = record.as_ref().and_then(|record| Kind::from_number(record.kind));
        let unit = find_counted_unit(verified);
        // The receipt is valid whatever the state of that ledger, so a failed audit does not change the exit code.
        let warn =
            |failure| session.print_notice(&format!("tamga: {}", describe_failure(&failure, session.language())));
        let state = unit.and(self.ledger).and_then(|place| self.audit(place, session).map_err(warn).ok());
        let evidence = state.as_ref().zip(unit).and_then(|(state, unit)| UnitEvidence::new(state, unit));
        let evidence = evidence.map(|one| if kind == Some(Kind::Protocol) { one.about_protocol(leaf) } else { one });
        let mut wording = pinned_wording(trust.election_id(), &**session.disk(), session.language());
        wording.is_single_office |= state.as_ref().is_some_and(|state| is_single_office(state.definition()));
        session.deliver_page(arguments.html.as_deref(), || {
            render_receipt(verified, trust, wording.is_single_office, evidence.as_ref())
        })?;
        let content = ReceiptOutput {
            record: verified.record_id(),
            leaf,
            kind,
            scope: record.as_ref().map(|record| format!("{:?}", record.scope)),
            verdict: entry.verdict.to_string(),
            time_ms: entry.time_ms,
            checkpoint,
            assessment: evidence.as_ref().map(|evidence| &evidence.assessment),
        };
        session.print_verified("verify", &content, || self.format(&content, evidence.as_ref(), wording, session));
        Ok(())
    }

    /// Audits the ledger at `place`, which must contain the receipt's checkpoint.
    fn audit(&self, place: &str, session: &Session) -> Result<State, Failure> {
        let source = open_source(place, session)?;
        let opened =
            VerifiedSource::open(&*source, self.trust.election_id())?.with_scratch(scratch_space(session.disk()));
        check_extends(&opened, self.verified.checkpoint())?;
        let ledger = find_sound_ledger(&opened, &AuditCacheOptions::default(), session)?.ok_or_else(|| {
            usage_error!("cli.ledger_unsound", "the ledger fails its audit: run tamga audit {place}", place)
        })?;
        ledger.require_unreplaced()?;
        Ok(ledger.into_state())
    }

    fn format(
        &self,
        content: &ReceiptOutput<'_>,
        evidence: Option<&UnitEvidence<'_>>,
        wording: TextOptions,
        session: &Session,
    ) -> String {
        let language = wording.language;
        let entry = self.verified.entry();
        let title = &self.trust.election().title;
        let definition = evidence.map(UnitEvidence::definition);
        let mut what = kind_name(content.kind, language).to_owned();
        if let Some(scope) = record_of(entry).map(|record| record.scope) {
            let place =
                definition.map_or_else(|| wording.describe_place(scope), |all| name_place(all, scope, language));
            what = format!("{what}, {place}");
        }
        let statement = say!(
            language,
            "Entry {leaf} ({what}) was recorded on {time}. Verdict: {verdict}",
            leaf = content.leaf,
            what,
            time = definition.map(Zone::new).unwrap_or_default().format_time(entry.time_ms),
            verdict = verdict_in_words(&entry.verdict, language)
        );
        let first = format!("{}  {}", headline(true, language), language.select(&title.ky, &title.ru, &title.en));
        let caveats = evidence.map(|evidence| evidence.list_caveats(language)).unwrap_or_default();
        let first = if caveats.is_empty() { first } else { format!("{first}. {}", caveats.join(" ")) };
        let mut lines = vec![first, statement];
        match evidence {
            Some(evidence) => {
                lines.extend(evidence.render_text(language).into_iter().skip(caveats.len()).chain([String::new()]))
            }
            None if content.kind == Some(Kind::Protocol) => {
                lines.push(UnitEvidence::describe_absence(language).to_owned());
            }
            None => {}
        }
        lines.push(content.checkpoint.describe(language));
        if session.is_verbose() {
            lines.push(format!("{} {}", language.say("record"), content.record));
            lines.push(content.checkpoint.origin.clone());
        }
        lines.extend(self.note.clone());
        lines.join("\n  ").replace("\n  \n", "\n\n")
    }
}

/// Returns the unit whose votes a receipt's record counts.
pub(super) fn find_counted_unit(verified: &VerifiedReceipt) -> Option<UnitId> {
    let record = record_of(verified.entry())?;
    let Scope::Unit(unit) = record.scope else { return None };
    let kinds = [Kind::Protocol, Kind::TotalOpening, Kind::Countersign, Kind::AuditCount];
    kinds.contains(&Kind::from_number(record.kind)?).then_some(unit)
}
