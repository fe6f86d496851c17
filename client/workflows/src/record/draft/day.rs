//! Drafts the records that commissions, observers and custodians make on election day.

use super::counts::{BatchFiles, draft_batch, open_own_count, warn_of_small_box, warn_of_withheld_counts};
use super::proofs::{draft_protocol_proofs, redraft_proofs};
use super::protocol::{build_protocol, build_summary_table, check_majority, explain_broken_protocol, find_form};
use super::schedule::warn_of_early_close;
use super::seal::draft_seal;
use super::territory::draft_territory_table;
use crate::record::day_options::{CountersOptions, CustodyEventOptions, DayCommonOptions, DayRecord, ProtocolOptions};
use crate::record::proposal::{DraftKeys, Proposal};
use crate::record::propose::propose;
use crate::record::sets::{FollowUpRecords, propose_set};
use crate::support::audit_cache::find_sound_ledger;
use crate::support::documents::DocumentFile;
use crate::support::embargo::is_held_by_embargo;
use crate::support::error::{CliResult, Failure, draft_error, library_error, localized_error, usage_error};
use crate::support::ledger::{
    read_recorded_acts, record_builder, require_definition, require_writable, scope_from_args,
};
use crate::support::options::AuditCacheOptions;
use crate::support::session::Session;
use crate::support::signers::{
    commission_names, organisation_record_keys, require_second_signer, resolve_key, resolve_key_id,
};
use crate::support::source::{open_source, scratch_space};
use std::sync::Arc;
use tamga_author::author::{
    BrokenRelation, Draft, balance_phase, box_phase, check_protocol, close_phase, open_phase, phase, replace_phase,
};
use tamga_author::counting::Opening;
use tamga_author::drafting::check_member_roles;
use tamga_keys::Key;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{KeyId, Maybe, PublicKey};
use tamga_ledger::kinds::ProtocolBasis;
use tamga_ledger::kinds::{
    Body, CHECKS, CHECKS_ALL, Code, Counters, Countersign, Custody, IdentificationVoid, LineValue, MemberRole, Phase,
    Setup, Stage, StationPhase, UnitClosure, UnitSetup, VoidedBallot,
};
use tamga_ledger::record::Scope;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;

/// Drafts an election-day record, together with any cell proofs and protocol notice that must be signed with it.
pub(crate) fn draft_day_record(arguments: &DayCommonOptions, kind: &DayRecord, session: &Session) -> CliResult {
    // Report errors that do not depend on the ledger before reading it.
    if !arguments.roles.is_empty() && build_phase(kind).is_none() {
        return Err(usage_error!("cli.role_without_phase", "member roles apply only to phase records: omit --role"));
    }
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    // An older ledger still needs its Archive seal, months after the election, before its voters' tags can be erased.
    if !matches!(kind, DayRecord::Seal { stage, .. } if *stage == Stage::Archive) {
        require_writable(&opened)?;
    }
    let keys = resolve_signers(arguments, kind, &opened, session.disk())?;
    let own_keys = DraftKeys::load(&arguments.numbering, &opened, session)?;
    let drafter =
        DayDrafter { opened: &opened, scope: scope_from_args(&arguments.about, &opened)?, signers: &keys, session };
    let mut extras = DraftExtras::default();
    let mut draft = drafter.build(kind, &arguments.roles, own_keys.key(), &mut extras)?;
    if let Some(earlier) = arguments.supersedes {
        draft = draft.superseding(earlier).map_err(library_error)?;
    }
    if matches!(kind, DayRecord::Protocol(one) if matches!(one.basis, ProtocolBasis::Recount | ProtocolBasis::Transcribed))
    {
        let acts = read_recorded_acts(&opened, session)?;
        draft =
            draft.with_recount_order(opened.trust.election(), &acts, SystemClock.now_ms()).map_err(library_error)?;
    }
    if let (DayRecord::Countersign { counts, .. }, Scope::Unit(unit)) = (kind, drafter.scope)
        && !counts.is_empty()
        && has_box(&require_definition(&opened)?, unit.station)
        && let Some(ledger) = find_sound_ledger(&opened, &AuditCacheOptions::default(), session)?
    {
        warn_of_small_box(ledger.state(), unit, counts, session);
    }
    let scan = match kind {
        DayRecord::Countersign { photo, .. } => photo.as_deref(),
        DayRecord::Protocol(protocol) => protocol.figures.scan.as_deref(),
        _ => None,
    };
    if let Some(path) = scan {
        DocumentFile::read(session.disk(), path, false)?.keep(&arguments.out, arguments.numbering.yes, session)?;
    }
    let DraftExtras { soft, openings, mut proofs } = extras;
    let labels = arguments.by.iter().zip(&keys).filter(|(name, _)| name.parse::<PublicKey>().is_err());
    let labels: Vec<(KeyId, String)> = labels.map(|(name, key)| (key.id(), name.clone())).collect();
    let yes = arguments.numbering.yes || matches!(kind, DayRecord::Seal { yes: true, .. });
    proofs.extend(draft_protocol_proofs(&draft, openings, &keys, &opened, session)?);
    let followers =
        FollowUpRecords { drafts: proofs, notice_by: needs_notice(kind, &draft, &opened)?.then_some(&keys[..]) };
    let is_alone = followers.drafts.is_empty() && followers.notice_by.is_none() && !matches!(kind, DayRecord::Proof(_));
    let proposal = Proposal { soft: &soft, labels: &labels, yes, ..own_keys.propose(draft) };
    if is_alone {
        return propose(&opened, proposal, &arguments.out, session);
    }
    propose_set(&opened, (proposal, followers), &arguments.out, session)
}

fn has_box(definition: &Definition, station: u32) -> bool {
    definition.station(station).is_some_and(|station| station.units.len() > 1)
}

/// Extra outputs from drafting a protocol: the soft relations that it breaks, the secret openings of its hidden cells,
/// and their cell proofs.
#[derive(Default)]
struct DraftExtras {
    /// The soft (advisory) control relations that the protocol breaks.
    soft: Vec<BrokenRelation>,
    /// The counts and blinding factors of the protocol's hidden cells, which still need cell proofs.
    openings: Vec<Opening>,
    /// Drafts of the cell proofs that are signed together with the main draft.
    proofs: Vec<Draft>,
}

/// Builds a draft without a sequence number, for one scope and one list of signers.
#[derive(Clone, Copy)]
struct DayDrafter<'a> {
    opened: &'a VerifiedSource<'a>,
    scope: Scope,
    signers: &'a [PublicKey],
    session: &'a Session,
}

impl DayDrafter<'_> {
    /// Builds the draft. For a phase report, `roles` lists the members who are present. Drafting a Voting seal requires
    /// a request to a node, and `key` signs that request.
    fn build(
        &self,
        kind: &DayRecord,
        roles: &[(u8, String)],
        key: Option<&Key>,
        extras: &mut DraftExtras,
    ) -> Result<Draft, Failure> {
        let Self { opened, scope, signers: keys, session } = *self;
        let disk = session.disk();
        match kind {
            DayRecord::Seal { stage, yes } => draft_seal(*stage, keys, key, *yes, opened, session),
            DayRecord::Void { target, printed } => {
                let ballot = if *printed { VoidedBallot::Spoiled } else { VoidedBallot::NotPrinted };
                self.encode(&IdentificationVoid { target: *target, ballot: ballot.code() })
            }
            DayRecord::CloseUnit { reason } => {
                warn_of_early_close(scope, opened, session)?;
                self.encode(&UnitClosure { reason: reason.code() })
            }
            DayRecord::Batch { number, last, counts, reading, seed, part } => {
                let definition = require_definition(opened)?;
                let files = BatchFiles { seed, counts, part, reading };
                draft_batch(&files, (*number, *last), (scope, keys), (opened, &definition), session)
            }
            DayRecord::Opening { part } => match open_own_count(part, scope, opened, session)? {
                Some(opening) => self.encode(&opening),
                None => self.encode(&tamga_ledger::kinds::ProtocolNotice::SCANNER_DIFFERS),
            },
            DayRecord::Protocol(protocol) => self.draft_protocol(protocol, extras),
            DayRecord::Proof(proof) => {
                extras.proofs = redraft_proofs(proof, (scope, keys), opened, session)?;
                Ok(extras.proofs.remove(0))
            }
            DayRecord::Notice { protocol } => self.encode(&tamga_ledger::kinds::ProtocolNotice { protocol: *protocol }),
            DayRecord::Setup { setup } => self.encode(&UnitSetup { setup: setup.code() }),
            DayRecord::TerritoryTable { territory, form } => {
                draft_territory_table((*territory, form.as_deref()), (scope, keys), opened, session)
            }
            DayRecord::Countersign { finding, target, lines, counts, photo } => self.encode(&Countersign {
                target: Maybe(*target),
                finding: finding.code(),
                lines: copied_lines(lines, &require_definition(opened)?)?,
                counts: counts.clone(),
                photo: Maybe(photo.as_deref().map(|path| DocumentFile::read_digest(disk, path)).transpose()?),
            }),
            DayRecord::Table { figures, sources } => self.encode(&build_summary_table(figures, sources, opened, disk)?),
            DayRecord::Custody(custody) => self.encode(&build_custody(custody, opened, disk)?),
            other => {
                let mut body = build_phase(other)
                    .ok_or_else(|| usage_error!("cli.invalid_phase", "this is not a phase of a unit"))?;
                if matches!(other, DayRecord::Close { .. }) {
                    warn_of_early_close(scope, opened, session)?;
                }
                body.checkpoint_size_seen = opened.size().get();
                body.roles = resolve_roles(roles, opened, disk)?;
                self.encode(&body)
            }
        }
    }

    fn draft_protocol(&self, arguments: &ProtocolOptions, extras: &mut DraftExtras) -> Result<Draft, Failure> {
        let definition = require_definition(self.opened)?;
        let is_transcribed = arguments.basis == ProtocolBasis::Transcribed;
        if is_transcribed {
            require_second_signer(self.opened, self.signers)?;
        }
        let (body, openings) = build_protocol(arguments, self.scope, self.opened, &definition, self.session.disk())?;
        if !openings.is_empty() && arguments.seed.is_none() && self.opened.trust.election().real != Code::FALSE {
            return Err(usage_error!(
                "cli.seed_would_be_lost",
                "the protocol has hidden votes, which a paper audit must be able to open: create a seed with tamga \
                 record seed, and give it with --seed"
            ));
        }
        extras.openings = openings;
        match (arguments.basis, self.scope) {
            (ProtocolBasis::Hand | ProtocolBasis::Recount, Scope::Unit(unit)) => {
                check_majority(self.opened.trust.election(), &definition, unit, self.signers.len())?;
            }
            (ProtocolBasis::Machine, Scope::Unit(unit)) if has_box(&definition, unit.station) => {
                if let Some(ledger) = find_sound_ledger(self.opened, &AuditCacheOptions::default(), self.session)? {
                    warn_of_withheld_counts(ledger.state(), unit, &body.counts, self.session);
                }
            }
            _ => {}
        }
        let form = find_form(&definition, &body.form, body.form_version)?;
        match check_protocol(form, &body) {
            Ok(broken) => extras.soft = broken,
            // A signed paper protocol is recorded as it is. The ledger flags it and excludes it from the totals.
            Err(error) if is_transcribed => {
                self.session.print_notice(&format!(
                    "tamga: WARNING: {}",
                    explain_broken_protocol(&error, form, &body, self.session.language())
                ));
            }
            Err(error) => {
                return Err(localized_error("cli.broken_protocol", |language| {
                    explain_broken_protocol(&error, form, &body, language)
                }));
            }
        }
        self.encode(&body)
    }

    fn encode(&self, body: &impl Body) -> Result<Draft, Failure> {
        record_builder(self.opened).draft(self.scope, self.signers, body).map_err(library_error)
    }
}

/// Converts the form lines on an observer's copy of a protocol to `LineValue`s. Fails if a line code is not on any
/// form, because the ledger would publish such a line unchanged, even during the embargo, and count it as a
/// discrepancy.
fn copied_lines(lines: &[(String, u64)], definition: &Definition) -> Result<Vec<LineValue>, Failure> {
    let exists = |code: &str| definition.forms().values().any(|form| form.lines.iter().any(|line| line.code == code));
    if let Some((code, _)) = lines.iter().find(|(code, _)| !exists(code)) {
        return Err(usage_error!("cli.line_in_no_form", "no form of this election has a line {code}", code));
    }
    Ok(lines.iter().map(|(code, value)| LineValue { code: code.clone(), value: *value }).collect())
}

/// Returns whether the draft is a protocol that cannot be submitted until the embargo ends, so that the unit's members
/// should file a protocol notice for it.
fn needs_notice(what: &DayRecord, draft: &Draft, opened: &VerifiedSource<'_>) -> Result<bool, Failure> {
    let is_by_members = matches!(what, DayRecord::Protocol(protocol) if protocol.basis != ProtocolBasis::Transcribed);
    Ok(is_by_members && is_held_by_embargo(opened, draft.record())?)
}

/// Returns the signers' keys. `--by` is optional for records that the commission can sign alone.
fn resolve_signers(
    arguments: &DayCommonOptions,
    what: &DayRecord,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Vec<PublicKey>, Failure> {
    let alone = matches!(what, DayRecord::Seal { .. } | DayRecord::CloseUnit { .. })
        || matches!(what, DayRecord::Setup { setup: Setup::Scanner | Setup::NoScanner });
    if alone && arguments.by.is_empty() {
        return organisation_record_keys(opened, &commission_names(opened));
    }
    if arguments.by.is_empty() {
        return Err(usage_error!("cli.signers_missing", "list the signers with --by, starting with the author"));
    }
    arguments.by.iter().map(|by| resolve_key(opened, by, disk)).collect()
}

/// Resolves the members' roles. Each member may appear once, and there is at most one chair and one secretary.
fn resolve_roles(
    named: &[(u8, String)],
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Vec<MemberRole>, Failure> {
    let member = |(role, who): &(u8, String)| {
        Ok(MemberRole { key: resolve_key_id(opened, who, disk)?, role: Code::from_number(*role) })
    };
    let roles = named.iter().map(member).collect::<Result<Vec<_>, Failure>>()?;
    check_member_roles(&roles).map_err(draft_error)?;
    Ok(roles)
}

fn build_custody(
    arguments: &CustodyEventOptions,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Custody, Failure> {
    let id = |who: &Option<String>| who.as_ref().map(|who| resolve_key_id(opened, who, disk)).transpose();
    let mut checks = 0;
    for point in &arguments.holds {
        checks |= match CHECKS.iter().position(|name| name == point) {
            Some(bit) => 1 << bit,
            None if point == "all" => CHECKS_ALL,
            None => {
                let all = CHECKS.join(", ");
                return Err(usage_error!(
                    "cli.unknown_checklist_item",
                    "the checklist has no item \"{point}\"; available items: {all}",
                    point,
                    all
                ));
            }
        };
    }
    Ok(Custody {
        item: arguments.item.code(),
        serial: arguments.serial.clone(),
        event: arguments.event.code(),
        from: Maybe(id(&arguments.from)?),
        to: Maybe(id(&arguments.to)?),
        seals: arguments.seals.clone(),
        checks,
        place: arguments.store.clone(),
        key: Maybe(id(&arguments.key)?),
    })
}

const fn build_counters(arguments: &CountersOptions) -> Counters {
    Counters {
        identified_local: arguments.identified_local,
        identified_remote: arguments.identified_remote,
        slips: arguments.slips,
        signatures: arguments.signatures,
        printed_own: arguments.printed_own,
        printed_other: arguments.printed_other,
        spoiled: arguments.spoiled,
        scanned: arguments.scanned,
    }
}

/// Returns the body of a unit's phase report, such as opening or closing, or `None` for any other kind of record.
fn build_phase(what: &DayRecord) -> Option<StationPhase> {
    let with = |one: Phase, seals: &Vec<String>| StationPhase { seals: seals.clone(), ..phase(one) };
    Some(match what {
        DayRecord::Open { list_total, equipment, seals } => {
            StationPhase { equipment: equipment.clone(), seals: seals.clone(), ..open_phase(*list_total) }
        }
        DayRecord::Suspend { seals } => with(Phase::Suspend, seals),
        DayRecord::Resume { seals } => with(Phase::Resume, seals),
        DayRecord::OfflineStart => phase(Phase::OfflineStart),
        DayRecord::OfflineEnd => phase(Phase::OfflineEnd),
        DayRecord::BoxOut { seals } => box_phase(Phase::BoxOut, seals.clone()),
        DayRecord::BoxIn { seals } => box_phase(Phase::BoxIn, seals.clone()),
        DayRecord::Replace { old, new } => replace_phase(old, new),
        DayRecord::Balance { counters, list_total } => balance_phase(*list_total, build_counters(counters)),
        DayRecord::Close { counters, list_total, protocol_digest } => {
            close_phase(*list_total, build_counters(counters), *protocol_digest)
        }
        DayRecord::CloseUnit { .. }
        | DayRecord::Void { .. }
        | DayRecord::Batch { .. }
        | DayRecord::Opening { .. }
        | DayRecord::Protocol(_)
        | DayRecord::Proof(_)
        | DayRecord::Notice { .. }
        | DayRecord::Setup { .. }
        | DayRecord::TerritoryTable { .. }
        | DayRecord::Countersign { .. }
        | DayRecord::Table { .. }
        | DayRecord::Seal { .. }
        | DayRecord::Custody(_) => {
            return None;
        }
    })
}
