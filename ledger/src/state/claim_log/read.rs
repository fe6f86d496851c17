//! Turns an accepted record into its claim.
//!
//! Every kind of record, effect of an act and field of a body is named here, so a new one does not compile until
//! somebody decides what it claims. A field that is bound to `_` claims nothing, for the reason given above it.
#![deny(clippy::wildcard_enum_match_arm)]

use super::{Claim, Document, DocumentKind, ExportNote};
use crate::ids::RecordId;
use crate::kinds::*;
use crate::record::{Record, Scope};
use crate::rules::Content;
use crate::state::{CellSum, State};
use std::collections::BTreeMap;

impl State {
    /// Returns what the record at `leaf` claims. Call this before applying the record.
    pub(crate) fn read_claim(&self, content: &Content, record: &Record, id: RecordId, leaf: u64) -> Claim {
        let blank = |kind: DocumentKind, counts: &[u64]| Document {
            leaf,
            id,
            kind,
            signers: record.signers.clone(),
            organisations: self.list_organisations(&record.signers),
            form: None,
            lines: Vec::new(),
            counts: counts.to_vec(),
            cells: BTreeMap::new(),
            order: None,
        };
        let keep = |document: Document| Claim::Document(Box::new(document));
        let keep_note = |note: Option<ExportNote>| {
            let is_read = self.definition.is_protocols_only() && self.seal(Stage::Archive).is_none();
            note.filter(|_| is_read && self.is_by_commission(record))
                .map_or(Claim::Nothing, |note| Claim::Export(note, id))
        };
        match content {
            Content::Election(_) => Claim::Nothing,
            // The seals, the attendance, the reason and the scan describe the paper, and count no ballot.
            Content::Protocol(Protocol {
                form,
                form_version,
                basis,
                lines,
                counts,
                cells,
                seals: _,
                present: _,
                dissenting: _,
                explanation: _,
                scan: _,
                closing_salt: _,
            }) => basis.known().map_or(Claim::Nothing, |basis| {
                let read_cell =
                    |&Cell { constituency, papers, commitment }: &Cell| (constituency, (papers, commitment));
                keep(Document {
                    form: Some((form.clone(), *form_version)),
                    lines: lines.clone(),
                    cells: cells.iter().map(read_cell).collect(),
                    order: OrderedRecount::order_of(record),
                    ..blank(DocumentKind::Original(basis), counts)
                })
            }),
            Content::RemoteTotal(RemoteTotal { basis, ballots, counts, explanation: _ }) => {
                let basis = if *basis == Basis::Machine { ProtocolBasis::Machine } else { ProtocolBasis::Hand };
                let mut total = blank(DocumentKind::Original(basis), counts);
                if let (Scope::Constituency(number), []) = (record.scope, &counts[..]) {
                    total
                        .cells
                        .insert(number, ((*ballots).try_into().unwrap_or(u32::MAX), CellSum::empty().commitment));
                }
                keep(total)
            }
            // A parallel count keeps each organisation's copy itself, because the copies are its figures in force.
            Content::Countersign(Countersign { target, finding, lines, counts, photo: _ }) => {
                if *finding != CountersignFinding::Copy || self.definition.is_parallel() {
                    return Claim::Nothing;
                }
                let basis = if self.is_machine_protocol(record.scope, target.0) { Basis::Machine } else { Basis::Hand };
                let form_lines = || self.definition.forms().values().flat_map(|form| &form.lines);
                let lines = lines.iter().filter(|line| form_lines().any(|known| known.code == line.code));
                keep(Document { lines: lines.cloned().collect(), ..blank(DocumentKind::Copy(basis), counts) })
            }
            // The rules check that a unit's opening is that of its own batches, and keep every opening of a total.
            Content::TotalOpening(TotalOpening { basis: _, constituency: _, counts, blinding: _ }) => {
                if record.scope.station().is_some() {
                    keep(blank(DocumentKind::Opening, counts))
                } else {
                    Claim::Nothing
                }
            }
            // The roll is the electorate, whatever a station's list says. The other fields count no voter.
            Content::StationPhase(StationPhase {
                phase,
                counters,
                list_total: _,
                seals: _,
                equipment: _,
                roles: _,
                checkpoint_size_seen: _,
                protocol_digest: _,
            }) => Claim::Report {
                counters: *counters,
                is_closing: *phase == Phase::Close,
                resumes: *phase == Phase::Resume,
                reopens_box: *phase == Phase::Open && matches!(record.scope, Scope::Unit(unit) if self.is_unused(unit)),
            },
            // The rules keep each admission after the Voting seal, with its leaf.
            Content::Identification(..) if self.is_open_to_late_admissions(record.scope) => Claim::Nothing,
            // The rules add these up.
            Content::Identification(Identification { mode: _, online: _, device_counter: _ }, _)
            | Content::IdentificationVoid(IdentificationVoid { target: _, ballot: _ }) => Claim::Admission,
            Content::BallotBatch(BallotBatch { number: _, cells: _, last: _ }) => Claim::Batch,
            Content::AdmissionTable(AdmissionTable { rows }) => {
                let with_visitors = |AdmissionRow { unit, visitors }: &AdmissionRow| {
                    visitors.iter().any(|one| *one > 0).then_some(*unit)
                };
                Claim::Visitors(rows.iter().filter_map(with_visitors).collect())
            }
            // The rules keep the act. Only its signers are lost there.
            Content::LegalAct(LegalAct {
                effect,
                number: _,
                date: _,
                issuer: _,
                issuer_number: _,
                effective_ms: _,
                final_act: _,
                document: _,
            }) => read_act(effect, leaf),
            Content::Statement(statement @ Statement { topic, subject, text: _ }) => match *topic {
                _ if self.seal(Stage::Archive).is_some() => Claim::Nothing,
                ENDORSEMENT_TOPIC => {
                    subject.0.and_then(|id| self.leaf_of(&RecordId(id.0))).map_or(Claim::Nothing, Claim::Support)
                }
                _ => keep_note(ExportNote::from_statement(statement)),
            },
            Content::Takedown(takedown @ Takedown { file: _, reason: _ }) => {
                keep_note(ExportNote::from_takedown(takedown))
            }
            // The rules keep every version of these figures, with its leaf and its authors.
            Content::OfficialFigures(OfficialFigures { as_of_ms: _, source: _, counts: _ })
            | Content::OfficialCounts(OfficialCounts(OfficialFigures { as_of_ms: _, source: _, counts: _ }))
            | Content::AuditCount(AuditCount { plan: _, condition: _, counts: _, mismatches: _, line: _ })
            | Content::PileCount(PileCount { count: _, piles: _ }) => Claim::Nothing,
            // The result reads these: the electorate and ceilings, which units are due, and the opened totals.
            Content::DefinitionPart(DefinitionPart { part_kind: _, number: _, content: _ })
            | Content::RollChunk(RollChunk { list_version: _, number: _, chunks: _, total: _, leaves: _ })
            | Content::RollAmendment(RollAmendment {
                list_version: _,
                basis: _,
                document: _,
                removed: _,
                added: _,
                total: _,
            })
            | Content::UnitSetup(UnitSetup { setup: _ })
            | Content::UnitClosure(UnitClosure { reason: _ })
            | Content::Seal(Seal { stage: _, size: _, sha256_root: _, blake3_root: _, admitted_root: _, tally: _ })
            | Content::VotingSeal(VotingSeal { seal: _, units: _ })
            | Content::Holders(Holders { threshold: _, holders: _ })
            | Content::Release(Release { step: _, items: _ })
            | Content::CellProof(..)
            | Content::ShareComplaint(_) => Claim::Nothing,
            // A table only adds up protocols. The rules flag one that differs from its sources.
            Content::SummaryTable(SummaryTable {
                form: _,
                form_version: _,
                sources: _,
                lines: _,
                counts: _,
                dissenting: _,
                scan: _,
            })
            | Content::TerritorialTable(TerritorialTable { territory: _, constituency: _, table: _ }) => Claim::Nothing,
            // These decide who may sign. The objections to a protocol's signers read the register of keys.
            Content::Key(KeyRegistration { grants: _ })
            | Content::Delegation(Delegation { organisation: _, grants: _ })
            | Content::KeyRevocation(KeyRevocation { keys: _, reason: _ })
            | Content::CarriedRevocation(CarriedRevocation { revocation: _, genesis: _, history: _, receipt: _ })
            | Content::KeyReplacement(KeyReplacement { keys: _, reason: _ })
            | Content::Governance(_) => Claim::Nothing,
            // These count no voter and no ballot.
            Content::AuditPlan(AuditPlan { constituencies: _, risk_limit_ppm: _, roll_ms: _ })
            | Content::BettingPlan(BettingPlan { plan: _, method: _ })
            | Content::AuditSeed(AuditSeed { plan: _, dice: _ })
            | Content::Case(Case {
                category: _,
                state: _,
                opened_by: _,
                deadline_ms: _,
                target: _,
                act: _,
                document: _,
            })
            | Content::Custody(Custody {
                item: _,
                serial: _,
                event: _,
                from: _,
                to: _,
                seals: _,
                checks: _,
                place: _,
                key: _,
            })
            | Content::RefusalSummary(RefusalSummary { node: _, from_ms: _, until_ms: _, rows: _ })
            | Content::ProtocolNotice(ProtocolNotice { protocol: _ })
            | Content::ProtocolScan(ProtocolScan { protocol: _, scan: _ }) => Claim::Nothing,
        }
    }

    /// Returns whether `target` is one of a unit's machine protocols, even a replaced one.
    fn is_machine_protocol(&self, scope: Scope, target: Option<RecordId>) -> bool {
        let Scope::Unit(unit) = scope else { return false };
        let mut documents = self.unit_claims(unit).into_iter().flat_map(|claims| &claims.documents);
        documents.any(|one| Some(one.id) == target && one.is_original(Basis::Machine))
    }

    pub(crate) fn is_by_commission(&self, record: &Record) -> bool {
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        commission.is_some_and(|commission| self.list_organisations(&record.signers).contains(&commission.name))
    }
}

const fn read_act(effect: &ActEffect, leaf: u64) -> Claim {
    match effect {
        ActEffect::ConfirmAdmissions { admissions: _ } => Claim::LateAdmissions,
        // These answer claims.
        ActEffect::Confirm { protocol: _ } | ActEffect::RaiseCapacity { constituency: _, ballots: _ } => {
            Claim::Support(leaf)
        }
        // These change the law under which the ballots are counted.
        ActEffect::Annul
        | ActEffect::Recount
        | ActEffect::Cancel { act: _ }
        | ActEffect::Suspend { act: _ }
        | ActEffect::Strike { position: _ }
        | ActEffect::Withdraw { position: _ }
        | ActEffect::Lot { order: _ }
        | ActEffect::Elect { positions: _ } => Claim::Support(leaf),
        // These change no outcome by themselves.
        ActEffect::Extend { until_ms: _ } | ActEffect::Succeed { vacated: _, successor: _ } | ActEffect::OpenSum => {
            Claim::Support(leaf)
        }
    }
}
