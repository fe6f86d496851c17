//! `tamga day`: the records that commissions, observers and custodians make on election day. Each is drafted here,
//! reviewed and signed wherever the keys are, then merged and submitted.

use crate::act::scope_of;
use crate::args::{
    BasisName, CountersArguments, CustodyArguments, Day, DayCommon, DayRecord, Figures, FindingName, ProtocolArguments,
    SetupName,
};
use crate::counts::{BatchFiles, batch, keep, new_seed, own_opening, seed, total};
use crate::drafting::{asking_key, commission, scribe, signers, signing_keys, tells_too_early};
use crate::extension::warn_of_early_close;
use crate::failure::{Done, Failure, failed, said, said_in};
use crate::governance::digest_of;
use crate::output::{Output, open_source, scratch};
use crate::people::{id_of, key_of};
use crate::proofs::{draft_again, draft_for_protocol};
use crate::protocols::explain_broken;
use crate::record::{Family, Proposal, merge, propose, sign};
use crate::record_sets::{Followers, propose_set};
use crate::seal::seal;
use crate::second_signature::{has_rules_4, require_rules_4, require_second_signer};
use crate::share_holder::require_parts;
use crate::submit::submit;
use crate::territory::draft_table;
use std::sync::Arc;
use tamga_client::author::{
    Draft, balance_phase, box_phase, check_protocol, close_phase, lines_of, open_phase, phase, replace_phase,
};
use tamga_client::counting::{
    CountsByConstituency, Opening, Part, UnitSeed, commit_cells, hide_cells, protocol_number,
};
use tamga_client::verify::{Opened, definition};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{KeyId, Maybe, PublicKey};
use tamga_ledger::kinds::{
    CHECKS, CHECKS_ALL, ClosureReason, Counters, Countersign, Custody, Finding, Form, IdentificationVoid, LineValue,
    MEMBER_ROLES, MemberRole, Phase, Protocol, ProtocolBasis, Setup, StationPhase, SummaryTable, UnitClosure,
    UnitSetup, VoidedBallot,
};
use tamga_ledger::record::Scope;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;

pub(crate) fn run(arguments: &Day, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        Day::Seed(arguments) => new_seed(arguments, disk, output),
        Day::Draft(arguments) => draft(Family::Day, &arguments.of, &arguments.what, disk, output),
        Day::Sign(arguments) => sign(Family::Day, arguments, disk, output),
        Day::Merge(arguments) => merge(Family::Day, arguments, disk, output),
        Day::Submit(arguments) => submit(Family::Day, arguments, disk, output),
    }
}

pub(crate) fn draft(
    family: Family,
    arguments: &DayCommon,
    what: &DayRecord,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    // Report errors that do not depend on the ledger before reading it.
    if !arguments.roles.is_empty() && phase_of(what).is_none() {
        return Err(said!("only a phase names members by their roles: leave --role away"));
    }
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch(disk));
    let keys = keys_of(arguments, what, &opened, disk)?;
    let key = asking_key(&arguments.numbering, disk)?;
    let sequence = arguments.numbering.sequence;
    let own_keys = signing_keys(&arguments.numbering, disk)?;
    let key = key.as_ref().or(own_keys.first());
    let scope = scope_of(&arguments.about);
    let scribe = scribe(&opened);
    let mut soft = Vec::new();
    let mut openings = Vec::new();
    let mut proofs = Vec::new();
    let draft = match what {
        DayRecord::Seal { stage, yes } => Ok(seal((*stage).into(), &keys, key, *yes, &opened, output)?),
        DayRecord::Void { target, printed } => {
            let ballot = if *printed { VoidedBallot::Spoiled } else { VoidedBallot::NotPrinted };
            scribe.draft(scope, &keys, &IdentificationVoid { target: *target, ballot: ballot as u8 })
        }
        DayRecord::CloseUnit { reason } => {
            if opened.trust.election().rules_version < 2 {
                return Err(said!("this election has version 1 of the rules: only its own members close a unit"));
            }
            warn_of_early_close(scope, &opened, output.language())?;
            scribe.draft(scope, &keys, &UnitClosure { reason: ClosureReason::from(*reason) as u8 })
        }
        DayRecord::Batch { number, last, counts, seed, part } => {
            let known = known_definition(&opened)?;
            let files = BatchFiles { seed, counts, part };
            let signed = (scope, &keys[..]);
            Ok(batch(&files, (*number, *last), signed, (&opened, &known), disk, output.language())?)
        }
        DayRecord::Opening { part } => scribe.draft(scope, &keys, &own_opening(part, scope, &opened, disk, output)?),
        DayRecord::Total { basis, parts } => {
            scribe.draft(scope, &keys, &total(parts, *basis, scope, &opened, disk, output)?)
        }
        DayRecord::Protocol(protocol) => {
            let known = known_definition(&opened)?;
            if protocol.basis == BasisName::Transcribed {
                require_second_signer(&opened, &keys)?;
            }
            let (body, hidden) = protocol_of(protocol, scope, &opened, &known, disk)?;
            openings = hidden;
            let form = form_of(&known, &body.form, body.form_version)?;
            match check_protocol(form, &body) {
                Ok(broken) => soft = broken,
                // A signed paper protocol is recorded as it is. The ledger flags it and excludes it from the totals.
                Err(error) if protocol.basis == BasisName::Transcribed => {
                    eprintln!("tamga: WARNING: {}", explain_broken(&error, form, &body, output.language()));
                }
                Err(error) => return Err(said_in(|language| explain_broken(&error, form, &body, language))),
            }
            scribe.draft(scope, &keys, &body)
        }
        DayRecord::Proof(proof) => {
            proofs = draft_again(proof, (scope, &keys), &opened, disk, output)?;
            Ok(proofs.remove(0))
        }
        DayRecord::Setup { setup } => {
            require_rules_4(&opened)?;
            scribe.draft(scope, &keys, &UnitSetup { setup: Setup::from(*setup) as u8 })
        }
        DayRecord::TerritoryTable { territory, form } => {
            Ok(draft_table((*territory, form.as_deref()), (scope, &keys), &opened, output)?)
        }
        DayRecord::Countersign { finding, target, lines, counts, photo } => {
            // The ledger would record an unknown line as it is, even during the embargo, and count it as a discrepancy.
            let known = known_definition(&opened)?;
            let has = |code: &str| known.forms().values().any(|form| form.lines.iter().any(|line| line.code == code));
            if let Some((code, _)) = lines.iter().find(|(code, _)| !has(code)) {
                return Err(said!("no form of this election has a line {code}", code));
            }
            let body = Countersign {
                target: Maybe(*target),
                finding: finding_of(*finding) as u8,
                lines: lines.iter().map(|(code, value)| LineValue { code: code.clone(), value: *value }).collect(),
                counts: counts.clone(),
                photo: Maybe(photo.as_deref().map(|path| digest_of(disk, path)).transpose()?),
            };
            scribe.draft(scope, &keys, &body)
        }
        DayRecord::Table { figures, sources } => {
            let known = known_definition(&opened)?;
            let form = form_asked(&known, figures)?;
            let body = SummaryTable {
                form: form.code.clone(),
                form_version: form.version,
                sources: sources.clone(),
                lines: lines_in_order(figures, form)?,
                counts: figures.counts.clone(),
                dissenting: ids_of(&figures.dissenting, &opened, disk)?,
                scan: Maybe(figures.scan.as_deref().map(|path| digest_of(disk, path)).transpose()?),
            };
            scribe.draft(scope, &keys, &body)
        }
        DayRecord::Custody(custody) => scribe.draft(scope, &keys, &custody_of(custody, &opened, disk)?),
        other => {
            let mut body = phase_of(other).ok_or_else(|| said!("this is no phase of a unit"))?;
            if matches!(other, DayRecord::Close { .. }) {
                warn_of_early_close(scope, &opened, output.language())?;
            }
            body.checkpoint_size_seen = opened.size().get();
            body.roles = roles_of(&arguments.roles, &opened, disk)?;
            scribe.draft(scope, &keys, &body)
        }
    };
    let mut draft = draft.map_err(failed)?;
    if let Some(earlier) = arguments.supersedes {
        draft = draft.superseding(earlier).map_err(failed)?;
    }
    let called = arguments.by.iter().zip(&keys).filter(|(name, _)| name.parse::<PublicKey>().is_err());
    let called: Vec<(KeyId, String)> = called.map(|(name, key)| (key.id(), name.clone())).collect();
    let yes = arguments.numbering.yes || matches!(what, DayRecord::Seal { yes: true, .. });
    proofs.extend(draft_for_protocol(&draft, openings, &keys, &opened, output)?);
    let followers = Followers { proofs, notice_by: needs_notice(what, &draft, &opened)?.then_some(&keys[..]) };
    let is_alone = followers.proofs.is_empty() && followers.notice_by.is_none() && !matches!(what, DayRecord::Proof(_));
    let proposal = Proposal { draft, soft: &soft, called: &called, sequence, key, signers: &own_keys, yes };
    if is_alone {
        return propose(family, &opened, proposal, &arguments.out, disk, output);
    }
    propose_set(family, &opened, (proposal, followers), &arguments.out, disk, output)
}

/// Whether this is a protocol that its members should announce, because it has to wait for the end of the embargo.
fn needs_notice(what: &DayRecord, draft: &Draft, opened: &Opened<'_>) -> Result<bool, Failure> {
    let is_by_members = matches!(what, DayRecord::Protocol(protocol) if protocol.basis != BasisName::Transcribed);
    Ok(has_rules_4(opened) && is_by_members && tells_too_early(opened, draft.record())?)
}

/// Returns the signers' keys. `--by` is optional for records that the commission can sign alone.
fn keys_of(
    arguments: &DayCommon,
    what: &DayRecord,
    opened: &Opened<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Vec<PublicKey>, Failure> {
    let alone = matches!(what, DayRecord::Seal { .. } | DayRecord::CloseUnit { .. } | DayRecord::Total { .. })
        || matches!(what, DayRecord::Setup { setup: SetupName::Scanner | SetupName::NoScanner });
    if alone && arguments.by.is_empty() {
        return signers(opened, &commission(opened));
    }
    if arguments.by.is_empty() {
        return Err(said!("name with --by who will sign, the author first"));
    }
    arguments.by.iter().map(|by| key_of(opened, by, disk)).collect()
}

fn ids_of(people: &[String], opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<Vec<KeyId>, Failure> {
    people.iter().map(|who| id_of(opened, who, disk)).collect()
}

/// Resolves the members' roles. Each member may appear once, and there is at most one chair and one secretary.
fn roles_of(named: &[(u8, String)], opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<Vec<MemberRole>, Failure> {
    let member = |(role, who): &(u8, String)| Ok(MemberRole { key: id_of(opened, who, disk)?, role: *role });
    let given = named.iter().map(member).collect::<Result<Vec<_>, Failure>>()?;
    for (place, one) in given.iter().enumerate() {
        let before = &given[..place];
        if before.iter().any(|other| other.key == one.key) {
            return Err(said!("member {key} is named twice", key = one.key));
        }
        if one.role < 3 && before.iter().any(|other| other.role == one.role) {
            let name = MEMBER_ROLES.get(usize::from(one.role) - 1).unwrap_or(&"?");
            return Err(said!("a unit has one {name}: --role {name} is given twice", name));
        }
    }
    Ok(given)
}

pub(crate) fn known_definition(opened: &Opened<'_>) -> Result<Definition, Failure> {
    definition(opened)?.ok_or_else(|| said!("the ledger does not have the election's whole definition"))
}

fn form_of<'a>(known: &'a Definition, code: &str, version: u32) -> Result<&'a Form, Failure> {
    let all =
        || known.forms().values().map(|form| format!("{} {}", form.code, form.version)).collect::<Vec<_>>().join(", ");
    known.form(code, version).ok_or_else(|| {
        let all = all();
        said!("the election has no form {code} {version}, but {all}", code, version, all)
    })
}

/// Returns the form that the user named, or the election's only form.
fn form_asked<'a>(known: &'a Definition, figures: &Figures) -> Result<&'a Form, Failure> {
    let mut forms = known.forms().values();
    match (&figures.form, forms.next(), forms.next()) {
        (Some(code), ..) => form_of(known, code, figures.form_version),
        (None, Some(only), None) => Ok(only),
        (None, ..) => form_of(known, "", figures.form_version),
    }
}

/// Returns the figures in the form's line order. Fails if a line is missing, repeated or unknown.
fn lines_in_order(figures: &Figures, form: &Form) -> Result<Vec<LineValue>, Failure> {
    if !figures.in_order.is_empty() {
        let given = figures.in_order.len();
        let due = form.lines.len();
        if given != due {
            return Err(said!("the form has {due} lines, and --lines gives {given} figures", due, given));
        }
        let mut figures = figures.in_order.iter();
        return Ok(lines_of(form, |_| figures.next().copied().unwrap_or_default()));
    }
    for (place, (code, _)) in figures.lines.iter().enumerate() {
        if !form.lines.iter().any(|line| line.code == *code) {
            return Err(said!("the form has no line \"{code}\"", code));
        }
        if figures.lines[..place].iter().any(|(before, _)| before == code) {
            return Err(said!("line \"{code}\" is given twice", code));
        }
    }
    let given = |code: &str| figures.lines.iter().find(|(own, _)| own == code).map(|(_, value)| *value);
    if let Some(missing) = form.lines.iter().find(|line| given(&line.code).is_none()) {
        let code = &missing.code;
        let title = &missing.title;
        return Err(said_in(|language| {
            let title = language.of(&title.ky, &title.ru, &title.en);
            say!(language, "line \"{code}\" ({title}) is missing", code, title)
        }));
    }
    Ok(lines_of(form, |code| given(code).unwrap_or(0)))
}

/// Builds a protocol's body. Under rules version 4, it also returns the openings of the cells that need a proof.
pub(crate) fn protocol_of(
    arguments: &ProtocolArguments,
    scope: Scope,
    opened: &Opened<'_>,
    known: &Definition,
    disk: &Arc<dyn Disk>,
) -> Result<(Protocol, Vec<Opening>), Failure> {
    let figures = &arguments.figures;
    let Scope::Unit(unit) = scope else {
        return Err(said!("a protocol is a unit's: give --station and --unit"));
    };
    let own = Some(known.shown_constituency(unit.station)).filter(|number| *number > 0);
    let own_counts = counts_to_show(&figures.counts, own, opened)?;
    let basis = match arguments.basis {
        BasisName::Machine => ProtocolBasis::Machine,
        BasisName::Hand => ProtocolBasis::Hand,
        BasisName::Recount => ProtocolBasis::Recount,
        BasisName::Transcribed => ProtocolBasis::Transcribed,
    };
    let shown = own.filter(|_| !own_counts.is_empty());
    let (cells, openings) = if basis == ProtocolBasis::Machine {
        (Vec::new(), Vec::new())
    } else if has_rules_4(opened) {
        if arguments.part.is_some() {
            require_parts(opened)?;
        }
        // Without a seed, nothing on this machine can open the cells afterwards. A new proof then needs a correction.
        let seed = arguments.seed.as_deref().map(|path| seed(path, disk)).transpose()?;
        let seed = seed.unwrap_or_else(|| UnitSeed::new(random_bytes(&OsEntropy)));
        let counts = hidden_counts(&arguments.remote, shown)?;
        hide_cells(&seed, opened.trust.election_id(), unit, known, &counts, shown).map_err(failed)?
    } else {
        let counts = hidden_counts(&arguments.remote, shown)?;
        let path = arguments.seed.as_deref().ok_or_else(|| said!("a hand count commits its cells: give --seed"))?;
        let number = protocol_number(unit, basis, &counts);
        let made = commit_cells(&seed(path, disk)?, number, known, &counts, shown);
        let (cells, openings) = made.map_err(failed)?;
        if let Some(path) = &arguments.part {
            keep(&Part::of_protocol(*opened.trust.election_id(), unit, openings), path, disk)?;
        }
        (cells, Vec::new())
    };
    let form = form_asked(known, figures)?;
    let body = Protocol {
        form: form.code.clone(),
        form_version: form.version,
        basis: basis as u8,
        lines: lines_in_order(figures, form)?,
        counts: own_counts,
        cells,
        seals: arguments.seals.clone(),
        present: ids_of(&arguments.present, opened, disk)?,
        dissenting: ids_of(&figures.dissenting, opened, disk)?,
        explanation: arguments.explanation,
        scan: Maybe(figures.scan.as_deref().map(|path| digest_of(disk, path)).transpose()?),
        closing_salt: Maybe(None),
    };
    Ok((body, openings))
}

/// Collects the counts given with `--remote`. None of them may be for the constituency whose counts are `shown`.
pub(crate) fn hidden_counts(remote: &[(u32, Vec<u64>)], shown: Option<u32>) -> Result<CountsByConstituency, Failure> {
    let mut counts = CountsByConstituency::new();
    for (number, votes) in remote {
        // A repeat is probably a mistyped constituency number, which would corrupt two constituencies' votes.
        if shown == Some(*number) || counts.insert(*number, votes.clone()).is_some() {
            return Err(said!("votes for constituency {number} are given twice, and would count once", number));
        }
    }
    Ok(counts)
}

/// Returns the counts for the unit's own constituency as the protocol may show them.
///
/// If nobody voted the result is empty, as the ledger requires. Fails if there are so few ballots that the counts could
/// reveal how individuals voted.
fn counts_to_show(counts: &[u64], own: Option<u32>, opened: &Opened<'_>) -> Result<Vec<u64>, Failure> {
    let papers = counts.iter().fold(0_u64, |sum, count| sum.saturating_add(*count));
    let least = u64::from(opened.trust.election().cell_papers_min);
    let own = own.unwrap_or(0);
    match papers {
        0 => Ok(Vec::new()),
        papers if papers >= least => Ok(counts.to_vec()),
        papers => Err(said!(
            "counts of {papers} papers may not be shown, only of {least} or more: give --remote {own}=… for --counts, and 0 in the lines that \
                 tell how papers were filled in",
            papers,
            least,
            own
        )),
    }
}

const fn finding_of(name: FindingName) -> Finding {
    match name {
        FindingName::Assent => Finding::Assent,
        FindingName::Copy => Finding::Copy,
        FindingName::CopyRefused => Finding::CopyRefused,
        FindingName::NotPosted => Finding::NotPosted,
    }
}

fn custody_of(arguments: &CustodyArguments, opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<Custody, Failure> {
    let id = |who: &Option<String>| who.as_ref().map(|who| id_of(opened, who, disk)).transpose();
    let mut checks = 0;
    for point in &arguments.holds {
        checks |= match CHECKS.iter().position(|name| name == point) {
            Some(bit) => 1 << bit,
            None if point == "all" => CHECKS_ALL,
            None => {
                let all = CHECKS.join(", ");
                return Err(said!("the checklist has no point \"{point}\", but {all}", point, all));
            }
        };
    }
    Ok(Custody {
        item: arguments.item as u8,
        serial: arguments.serial.clone(),
        event: arguments.event as u8,
        from: Maybe(id(&arguments.from)?),
        to: Maybe(id(&arguments.to)?),
        seals: arguments.seals.clone(),
        checks,
        place: arguments.store.clone(),
        key: Maybe(id(&arguments.key)?),
    })
}

const fn counters_of(arguments: &CountersArguments) -> Counters {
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

/// Returns the body of a phase record, or `None` for any other kind of record.
fn phase_of(what: &DayRecord) -> Option<StationPhase> {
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
        DayRecord::Balance { counters, list_total } => balance_phase(*list_total, counters_of(counters)),
        DayRecord::Close { counters, list_total, protocol_digest } => {
            close_phase(*list_total, counters_of(counters), *protocol_digest)
        }
        DayRecord::CloseUnit { .. }
        | DayRecord::Void { .. }
        | DayRecord::Batch { .. }
        | DayRecord::Opening { .. }
        | DayRecord::Total { .. }
        | DayRecord::Protocol(_)
        | DayRecord::Proof(_)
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
