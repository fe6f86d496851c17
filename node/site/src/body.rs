//! Renders the public bodies of records as JSON, for people and scripts. Only the encoded bytes are authoritative.

mod paper_audit;
mod remote;

use serde::Serialize;
use serde_json::{Value, json};
use tamga_ledger::codec::{self, CodecError};
use tamga_ledger::definition::{BallotNumbers, CountingRule, Presentation, ProtocolsOnly, StationLabel};
use tamga_ledger::definition::{LegalChoices, StationLimits, Territory, part_digest};
use tamga_ledger::kinds::{
    ActEffect, BallotBatch, CHECKS, CarriedRevocation, Case, CaseState, Cell, Connection, Constituency, Content,
    Countersign, Custody, DefinitionPart, Election, Form, Governance, Identification, KeyGrant, Kind, LegalAct,
    MajorityRule, NodeKeys, OfficialCounts, Organisation, OutcomeClaim, PartKind, Protocol, RefusalCount,
    RefusalSummary, RollAmendment, RollChunk, Seal, SeatRule, Statement, Station, StationPhase, SummaryTable,
    TotalOpening, VoterMode, VotingSeal,
};
use tamga_ledger::kinds::{
    AdmissionRow, DelegatedGrant, Delegation, KeyReplacement, OrderedRecount, RemoteTotal, ReplacementKey,
    TerritorialTable,
};
use tamga_ledger::parallel::{OfficialFigures, ParallelCount};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record, Scope, UnitId};

/// Renders a record's body as JSON. Returns null if this version cannot decode the kind or the body.
pub fn to_json(record: &Record) -> Value {
    let Ok(content) = Content::from_record(record) else { return Value::Null };
    let mut value = match &content {
        Content::Election(body) => election(body),
        Content::DefinitionPart(part) => definition_part(part, &record.body),
        Content::Key(keys) => json!({ "grants": list(&keys.grants, grant) }),
        Content::Delegation(body) => delegation(body),
        Content::KeyRevocation(revocation) | Content::CarriedRevocation(CarriedRevocation { revocation, .. }) => {
            json!({ "keys": revocation.keys, "reason": revocation.reason.known() })
        }
        Content::RollChunk(body) => roll_chunk(body),
        Content::RollAmendment(body) => roll_amendment(body),
        Content::StationPhase(body) => station_phase(body),
        Content::Identification(body, _) => identification(body),
        Content::IdentificationVoid(void) => json!({ "target": void.target, "ballot": void.ballot.known() }),
        Content::BallotBatch(body) => ballot_batch(body),
        Content::TotalOpening(body) => total_opening(body),
        Content::Protocol(body) => protocol(body),
        Content::Countersign(body) => countersign(body),
        Content::OfficialFigures(body) | Content::OfficialCounts(OfficialCounts(body)) => official_figures(body),
        Content::SummaryTable(body) => summary_table(body),
        Content::TerritorialTable(body) => territorial_table(body),
        Content::Custody(body) => custody(body),
        Content::LegalAct(body) => legal_act(body),
        Content::Case(body) => case(body),
        Content::Governance(body) => governance(body),
        Content::Seal(body) => seal(body),
        Content::VotingSeal(body) => voting_seal(body),
        Content::RefusalSummary(body) => refusals(body),
        Content::UnitClosure(closure) => json!({ "reason": closure.reason.known() }),
        Content::Statement(body) => statement(body),
        Content::Holders(body) => remote::holders(body),
        Content::CellProof(body, _) => remote::cell_proof(body),
        Content::ShareComplaint(body) => remote::share_complaint(body),
        Content::Release(body) => remote::release(body),
        Content::ProtocolNotice(notice) => json!({ "protocol": notice.protocol }),
        Content::UnitSetup(body) => json!({ "setup": body.setup.known() }),
        Content::AuditPlan(body) => paper_audit::plan(body),
        Content::BettingPlan(body) => paper_audit::betting_plan(body),
        Content::AuditSeed(body) => paper_audit::seed(body),
        Content::AuditCount(body) => paper_audit::count(body),
        Content::PileCount(body) => paper_audit::pile_count(body),
        Content::KeyReplacement(body) => key_replacement(body),
        Content::AdmissionTable(table) => {
            let row = |row: &AdmissionRow| json!({ "unit": row.unit.format_numbers(), "visitors": row.visitors });
            json!({ "rows": list(&table.rows, row) })
        }
        Content::RemoteTotal(body) => remote_total(body),
        Content::ProtocolScan(body) => json!({ "protocol": body.protocol, "scan": body.scan }),
        Content::Takedown(vote) => json!({ "file": vote.file, "reason": vote.reason }),
    };
    if let Some(order) = OrderedRecount::order_of(record) {
        value["order"] = json!(order);
    }
    if let Some(claim) = OutcomeClaim::from_record(record) {
        value["claim"] = json!({ "revision": claim.revision, "inputs": claim.inputs, "outcome": claim.outcome.0 });
    }
    value
}

fn remote_total(total: &RemoteTotal) -> Value {
    json!({
        "basis": total.basis.known(),
        "ballots": total.ballots,
        "counts": total.counts,
        "explanation": total.explanation,
    })
}

fn delegation(body: &Delegation) -> Value {
    let key = |grant: &DelegatedGrant| {
        json!({
            "key": grant.key,
            "key_id": grant.key.id(),
            "kinds": list(&grant.kinds, |kind| json!(Kind::from_number(*kind))),
            "units": list(&grant.units, |unit| json!(unit.format_numbers())),
            "possession": grant.possession,
        })
    };
    json!({ "organisation": body.organisation, "grants": list(&body.grants, key) })
}

fn key_replacement(body: &KeyReplacement) -> Value {
    let key = |new: &ReplacementKey| {
        json!({
            "old": new.old,
            "new": new.key.id(),
            "key": new.key,
            "class": new.class.known(),
            "scope": scope_json(&new.scope),
        })
    };
    json!({ "keys": list(&body.keys, key), "reason": body.reason.known() })
}

/// Renders a record's scope as JSON.
#[must_use]
pub fn scope_json(scope: &Scope) -> Value {
    match scope {
        Scope::Election => json!({ "level": "election" }),
        Scope::Constituency(constituency) => json!({ "level": "constituency", "constituency": constituency }),
        Scope::Station(station) => json!({ "level": "station", "station": station }),
        Scope::Unit(unit) => json!({ "level": "unit", "station": unit.station, "unit": unit.unit }),
    }
}

fn list<T>(items: &[T], to_json: impl Fn(&T) -> Value) -> Vec<Value> {
    items.iter().map(to_json).collect()
}

fn refusals(body: &RefusalSummary) -> Value {
    let row = |row: &RefusalCount| json!({ "author": row.author.0, "code": row.code, "count": row.count });
    json!({
        "node": body.node,
        "from_ms": body.from_ms,
        "until_ms": body.until_ms,
        "total": body.total(),
        "rows": list(&body.rows, row),
    })
}

fn election(body: &Election) -> Value {
    json!({
        "real": body.real.is_true(),
        "title": body.title,
        "origin_prefix": body.origin_prefix,
        "decree": body.decree,
        "rules_version": body.rules_version,
        "parts": body.parts,
        "organisations": list(&body.organisations, organisation),
        "trust_policy": body.trust_policy,
        "cluster_epoch": body.cluster_epoch,
        "embargo_ms": body.embargo_ms,
        "official_hours": body.official_hours,
        "checkpoint_interval_ms": body.checkpoint_interval_ms,
        "cell_papers_min": body.cell_papers_min,
        "attestation_validity_ms": body.attestation_validity_ms,
        "member_quorum": body.member_quorum,
        "offline_identifications_max": body.offline_identifications_max,
        "retention_months": body.retention_months,
    })
}

fn organisation(body: &Organisation) -> Value {
    json!({
        "name": body.name,
        "title": body.title,
        "record_key": body.record_key,
        "standby_cosigner_key": body.standby_cosigner_key,
        "nodes": list(&body.nodes, node),
    })
}

fn node(keys: &NodeKeys) -> Value {
    json!({
        "id": keys.id,
        "cosigner_name": keys.cosigner_name,
        "cosigner_key": keys.cosigner_key,
        "log_key": keys.log_key,
        "promise_key": keys.promise_key,
        "batch_key": keys.batch_key,
        "tls_spki_sha256": keys.tls_spki_sha256,
    })
}

fn governance(change: &Governance) -> Value {
    match change {
        Governance::NodeAdd { organisation, role, keys } => json!({
            "action": "node-add",
            "organisation": organisation,
            "role": role.known(),
            "keys": node(keys),
        }),
        Governance::NodeSetRole { node, role } => {
            json!({ "action": "node-set-role", "node": node, "role": role.known() })
        }
        Governance::NodeRemove { node, reason } => {
            json!({ "action": "node-remove", "node": node, "reason": reason.known() })
        }
        Governance::NodeRotateKeys { keys, reason } => {
            json!({ "action": "node-rotate-keys", "keys": node(keys), "reason": reason.known() })
        }
        Governance::OrganisationKeys { organisation, record_key, standby_cosigner_key, possession, reason } => json!({
            "action": "organisation-keys",
            "organisation": organisation,
            "record_key": record_key,
            "standby_cosigner_key": standby_cosigner_key,
            "possession": possession,
            "reason": reason.known(),
        }),
        Governance::PolicyEpoch { number, policy } => {
            json!({ "action": "policy-epoch", "number": number, "policy": policy })
        }
        Governance::ClusterEpoch { number, size, sha256, blake3, voters, learners } => json!({
            "action": "cluster-epoch",
            "number": number,
            "size": size,
            "sha256": sha256,
            "blake3": blake3,
            "voters": voters,
            "learners": learners,
        }),
        Governance::Release { version, digests } => {
            json!({ "action": "release", "version": version, "sha256": digests })
        }
        Governance::ClockCorrection { leaf } => json!({ "action": "clock-correction", "leaf": leaf }),
    }
}

fn definition_part(part: &DefinitionPart, body: &[u8]) -> Value {
    let content = &part.content;
    let (name, content) = match part.part_kind.known() {
        Some(PartKind::Constituencies) => {
            ("constituencies", value(codec::decode::<Vec<Constituency>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::Stations) => ("stations", value(codec::decode::<Vec<Station>>(content, RECORD_BYTES_MAX))),
        Some(PartKind::Forms) => ("forms", value(codec::decode::<Vec<Form>>(content, RECORD_BYTES_MAX))),
        Some(PartKind::SeatRule) => ("seat-rule", value(codec::decode::<SeatRule>(content, RECORD_BYTES_MAX))),
        Some(PartKind::MajorityRule) => {
            ("majority-rule", value(codec::decode::<MajorityRule>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::Choices) => ("legal-choices", value(codec::decode::<LegalChoices>(content, RECORD_BYTES_MAX))),
        Some(PartKind::Territories) => {
            ("territories", value(codec::decode::<Vec<Territory>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::NoScanner) => {
            ("units-without-scanner", value(codec::decode::<Vec<UnitId>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::CarriedKeys) => ("carried-keys", Value::Null),
        Some(PartKind::StationLimits) => {
            ("station-limits", value(codec::decode::<Vec<StationLimits>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::Parallel) => {
            ("parallel-count", value(codec::decode(content, RECORD_BYTES_MAX).map(|one| parallel_count(&one))))
        }
        Some(PartKind::ProtocolsOnly) => {
            ("protocols-only", value(codec::decode::<ProtocolsOnly>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::StationLabels) => {
            ("station-labels", value(codec::decode::<Vec<StationLabel>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::BallotNumbers) => {
            ("ballot-numbers", value(codec::decode::<Vec<BallotNumbers>>(content, RECORD_BYTES_MAX)))
        }
        Some(PartKind::Presentation) => {
            ("presentation", value(codec::decode(content, RECORD_BYTES_MAX).map(|one| presentation(&one))))
        }
        Some(PartKind::CountingRules) => {
            ("counting-rules", value(codec::decode::<Vec<CountingRule>>(content, RECORD_BYTES_MAX)))
        }
        _ => ("unknown", Value::Null),
    };
    json!({ "part_kind": name, "number": part.number, "digest": part_digest(body), "content": content })
}

fn value<T: Serialize>(decoded: Result<T, CodecError>) -> Value {
    decoded.ok().and_then(|value| serde_json::to_value(value).ok()).unwrap_or_default()
}

fn grant(grant: &KeyGrant) -> Value {
    // A territorial key's scope is encoded as a constituency, but its number is that of a territory.
    let territory = grant.territory().map(|territory| json!({ "level": "territory", "territory": territory }));
    json!({
        "key": grant.key,
        "key_id": grant.key.id(),
        "class": grant.class.known(),
        "scope": territory.unwrap_or_else(|| scope_json(&grant.scope)),
        "kinds": list(&grant.kinds, |kind| json!(Kind::from_number(*kind))),
        "valid_from_ms": grant.valid_from_ms,
        "valid_until_ms": grant.valid_until_ms,
        "possession": grant.possession,
    })
}

fn roll_chunk(chunk: &RollChunk) -> Value {
    json!({
        "list_version": chunk.list_version,
        "number": chunk.number,
        "chunks": chunk.chunks,
        "total": chunk.total,
        "leaves": chunk.roll_leaves().map(|leaves| leaves.len()),
    })
}

fn roll_amendment(amendment: &RollAmendment) -> Value {
    let leaves = amendment.roll_leaves();
    json!({
        "list_version": amendment.list_version,
        "basis": amendment.basis.known(),
        "document": amendment.document.0,
        "removed": leaves.as_ref().map(|(removed, _)| removed.len()),
        "added": leaves.as_ref().map(|(_, added)| added.len()),
        "total": amendment.total,
    })
}

fn station_phase(phase: &StationPhase) -> Value {
    json!({
        "phase": phase.phase.known(),
        "list_total": phase.list_total,
        "counters": phase.counters,
        "seals": phase.seals,
        "equipment": phase.equipment,
        "roles": list(&phase.roles, |role| json!({ "key": role.key, "role": role.role })),
        "checkpoint_size_seen": phase.checkpoint_size_seen,
        "protocol_digest": phase.protocol_digest.0,
    })
}

fn identification(body: &Identification) -> Value {
    json!({
        "mode": if body.mode == VoterMode::Local { "local" } else { "remote" },
        "online": body.online == Connection::Online,
        "device_counter": body.device_counter,
    })
}

fn ballot_batch(batch: &BallotBatch) -> Value {
    json!({ "number": batch.number, "cells": list(&batch.cells, cell), "last": batch.last.is_true() })
}

fn cell(cell: &Cell) -> Value {
    json!({
        "constituency": cell.constituency,
        "papers": cell.papers,
        "commitment": hex::encode(cell.commitment.to_bytes()),
    })
}

fn total_opening(opening: &TotalOpening) -> Value {
    json!({
        "basis": opening.basis.known(),
        "constituency": opening.constituency,
        "counts": opening.counts,
        "blinding": opening.blinding,
    })
}

fn protocol(protocol: &Protocol) -> Value {
    json!({
        "form": protocol.form,
        "form_version": protocol.form_version,
        "basis": protocol.basis.known(),
        "lines": protocol.lines,
        "counts": protocol.counts,
        "cells": list(&protocol.cells, cell),
        "seals": protocol.seals,
        "present": protocol.present,
        "dissenting": protocol.dissenting,
        "explanation": protocol.explanation,
        "scan": protocol.scan.0,
        "closing_salt": protocol.closing_salt.0,
    })
}

fn official_figures(body: &OfficialFigures) -> Value {
    json!({ "as_of_ms": body.as_of_ms, "source": body.source, "counts": body.counts })
}

fn parallel_count(settings: &ParallelCount) -> Value {
    json!({
        "remote_ballots_max": settings.remote_ballots_max,
        "sample_size": settings.sample_size,
        "sample_commitment": settings.sample_commitment.0,
    })
}

fn presentation(part: &Presentation) -> Value {
    json!({
        "utc_offset_minutes": part.utc_offset_minutes(),
        "has_sex": part.has_sex,
        "has_against_all": part.has_against_all,
        "links": part.links,
    })
}

fn countersign(copy: &Countersign) -> Value {
    json!({
        "target": copy.target.0,
        "finding": copy.finding.known(),
        "lines": copy.lines,
        "counts": copy.counts,
        "photo": copy.photo.0,
    })
}

fn territorial_table(body: &TerritorialTable) -> Value {
    json!({ "territory": body.territory, "constituency": body.constituency, "table": summary_table(&body.table) })
}

fn summary_table(table: &SummaryTable) -> Value {
    json!({
        "form": table.form,
        "form_version": table.form_version,
        "sources": table.sources,
        "lines": table.lines,
        "counts": table.counts,
        "dissenting": table.dissenting,
        "scan": table.scan.0,
    })
}

fn custody(body: &Custody) -> Value {
    let held = CHECKS.iter().enumerate().filter(|(bit, _)| body.checks & (1 << bit) != 0).map(|(_, name)| *name);
    json!({
        "item": body.item.known(),
        "serial": body.serial,
        "event": body.event.known(),
        "from": body.from.0,
        "to": body.to.0,
        "seals": body.seals,
        "checks": held.collect::<Vec<_>>(),
        "place": body.place,
        "key": body.key.0,
    })
}

fn legal_act(act: &LegalAct) -> Value {
    let detail = match &act.effect {
        ActEffect::Annul | ActEffect::Recount | ActEffect::OpenSum => json!({}),
        ActEffect::Cancel { act } | ActEffect::Suspend { act } => json!({ "act": act }),
        ActEffect::Strike { position } | ActEffect::Withdraw { position } => json!({ "position": position }),
        ActEffect::Lot { order } => json!({ "order": order }),
        ActEffect::Extend { until_ms } => json!({ "until_ms": until_ms }),
        ActEffect::Elect { positions } => json!({ "positions": positions }),
        ActEffect::Succeed { vacated, successor } => json!({ "vacated": vacated, "successor": successor }),
        ActEffect::RaiseCapacity { constituency, ballots } => {
            json!({ "constituency": constituency, "ballots": ballots })
        }
        ActEffect::Confirm { protocol } => json!({ "protocol": protocol }),
        ActEffect::ConfirmAdmissions { admissions } => json!({ "admissions": admissions }),
    };
    json!({
        "number": act.number,
        "date": act.date,
        "issuer": act.issuer.known(),
        "issuer_number": act.issuer_number,
        "effect": act.effect.slug(),
        "detail": detail,
        "effective_ms": act.effective_ms,
        "final": act.final_act.is_true(),
        "document": act.document,
    })
}

fn case(case: &Case) -> Value {
    let category = match case.category {
        1 => "complaint",
        2 => "incident",
        3 => "disputed-identification",
        _ => "unknown",
    };
    json!({
        "category": category,
        "state": CaseState::from_number(case.state),
        "opened_by": case.opened_by.0,
        "deadline_ms": case.deadline_ms,
        "target": case.target.0,
        "act": case.act.0,
        "document": case.document,
    })
}

fn voting_seal(body: &VotingSeal) -> Value {
    let mut value = seal(&body.seal);
    if let Value::Object(fields) = &mut value {
        fields.insert("never_opened".to_owned(), json!(body.units));
    }
    value
}

fn statement(statement: &Statement) -> Value {
    json!({
        "topic": statement.topic,
        "about": statement.topic.known(),
        "subject": statement.subject.0,
        "text": statement.text,
    })
}

fn seal(seal: &Seal) -> Value {
    json!({
        "stage": seal.stage.known(),
        "size": seal.size,
        "sha256_root": seal.sha256_root,
        "blake3_root": seal.blake3_root,
        "admitted_root": seal.admitted_root.0,
        "tally": seal.tally.0,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::{ElectionId, Nonce};

    #[test]
    fn majority_rule_part_of_a_definition_is_rendered_as_json() {
        let content = codec::encode(&MajorityRule::OF_ALL_WHO_TOOK_PART);
        let part = DefinitionPart { part_kind: PartKind::MajorityRule.code(), number: 3, content };
        let record = Record::draft_for(ElectionId::ZERO, Scope::Election, &[], 1, Nonce([0; 16]), &part);
        let rendered = to_json(&record);
        assert_eq!((&rendered["part_kind"], &rendered["content"]), (&json!("majority-rule"), &json!({ "rule": 1 })));
    }
}
