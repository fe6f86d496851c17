//! Describes the records that rules versions 4 and 5 add.

use super::{TextOptions, class_word, figures, rotation_word, table, time_in_words};
use crate::evidence::Language;
use tamga_ledger::codec::CodecError;
use tamga_ledger::kinds::{
    AuditCount, AuditMethod, AuditPlan, AuditSeed, BallotCondition, Basis, Body as _, CellProof, Delegation,
    HolderClass, Holders, KeyReplacement, ProtocolNotice, ProtocolScan, RecordKind, RemoteTotal, RotationReason, Setup,
    SummaryTable, Takedown, TerritorialTable, UnitSetup,
};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::Record;
use tamga_words::say;

/// Describes a record whose body was introduced in rules version 4 or later. Returns `None` for any other.
pub(super) fn describe(record: &Record, wording: TextOptions) -> Result<Option<String>, CodecError> {
    let language = wording.language;
    let body = record.body.as_slice();
    Ok(Some(match RecordKind::from_number(record.kind) {
        Some(RecordKind::Holders) => describe_holders(&Holders::from_bytes(body)?, language),
        Some(RecordKind::CellProof) => describe_proof(&CellProof::from_bytes(body)?, wording),
        Some(RecordKind::UnitSetup) => describe_setup(UnitSetup::from_bytes(body)?, language).to_owned(),
        Some(RecordKind::ProtocolNotice) => {
            let protocol = ProtocolNotice::from_bytes(body)?.protocol;
            say!(language, "notice that protocol {protocol} is signed and waits for the end of the embargo", protocol)
        }
        Some(RecordKind::SummaryTable) if record.kind_version != SummaryTable::VERSION => {
            let TerritorialTable { territory, constituency, table: sums } = TerritorialTable::from_bytes(body)?;
            let place = if wording.omits(constituency) {
                say!(language, "territory {territory}", territory)
            } else {
                say!(language, "territory {territory}, constituency {constituency}", territory, constituency)
            };
            format!("{place}: {}", table(&sums, language))
        }
        Some(RecordKind::RemoteTotal) => {
            let RemoteTotal { basis, ballots, counts, .. } = RemoteTotal::from_bytes(body)?;
            let what = match Basis::from_number(basis) {
                Some(Basis::Machine) => {
                    say!(language, "unproven machine count of remote votes; ballots: {ballots}", ballots)
                }
                _ => say!(language, "unproven hand count of remote votes; ballots: {ballots}", ballots),
            };
            what + &figures(&[], &counts, language)
        }
        Some(RecordKind::ProtocolScan) => {
            let ProtocolScan { protocol, scan, .. } = ProtocolScan::from_bytes(body)?;
            say!(language, "scan {scan} of protocol {protocol}", scan, protocol)
        }
        Some(RecordKind::Takedown) => {
            let Takedown { file: digest, reason, .. } = Takedown::from_bytes(body)?;
            say!(language, "votes to take down the file {digest}, because: {reason}", digest, reason)
        }
        _ if OfficialFigures::are_in(record) => {
            let OfficialFigures { as_of_ms, source, counts, .. } = OfficialFigures::from_bytes(body)?;
            let date = tamga_labels::parallel::words::date(tamga_labels::zone::Zone::default(), as_of_ms, language);
            let what = say!(language, "official figures of {date}, imported from: {source}", date, source);
            what + &figures(&[], &counts, language)
        }
        Some(RecordKind::Key) if record.kind_version == Delegation::VERSION => {
            describe_delegation(&Delegation::from_bytes(body)?, language)
        }
        Some(RecordKind::AuditPlan) => {
            let (plan, method) = AuditPlan::from_any_version(body)?;
            let method = method.map(|method| describe_method(method, language)).unwrap_or_default();
            describe_plan(&plan, wording) + &method
        }
        Some(RecordKind::AuditSeed) => {
            let AuditSeed { plan, dice } = AuditSeed::from_bytes(body)?;
            let dice = dice.escape_default().to_string();
            say!(language, "the dice for audit plan {plan} show {dice}", plan, dice)
        }
        Some(RecordKind::AuditCount) => {
            let (count, piles) = AuditCount::from_any_version(body)?;
            describe_audit_count(&count, piles.as_deref(), wording)
        }
        Some(RecordKind::KeyReplacement) => describe_replacement(&KeyReplacement::from_bytes(body)?, wording),
        _ => return Ok(None),
    }))
}

fn describe_holders(body: &Holders, language: Language) -> String {
    let mut text = say!(
        language,
        "appoints {count} holders; any {threshold} of them together can open totals, or read any hidden count",
        count = body.holders.len(),
        threshold = body.threshold
    );
    for (number, holder) in (1..).zip(&body.holders) {
        text += &format!("\n  {number}. {}: {}", holder.organisation, holder.signing_key.id());
    }
    text
}

fn describe_proof(body: &CellProof, wording: TextOptions) -> String {
    let language = wording.language;
    let mut text = language.say("proof of the hidden counts, with encrypted shares for the holders").to_owned();
    for cell in &body.proof.cells {
        text += &format!("\n  {}: {}", wording.label_hidden_cell(cell.constituency), cell.ballots);
    }
    text
}

fn describe_setup(body: UnitSetup, language: Language) -> &'static str {
    match Setup::from_number(body.setup) {
        Some(Setup::Scanner) => language.say("has a ballot scanner"),
        Some(Setup::NoScanner) => language.say("has no ballot scanner and counts by hand only"),
        Some(Setup::ScannerFailed) => language.say("its ballot scanner has failed"),
        Some(Setup::Unused) => language.say("was not used and has no ballots"),
        None => "?",
    }
}

fn describe_plan(body: &AuditPlan, wording: TextOptions) -> String {
    let language = wording.language;
    let percent = format_percent(body.risk_limit_ppm);
    let time = time_in_words(body.roll_ms);
    if matches!(body.constituencies[..], [only] if wording.omits(only)) {
        return say!(
            language,
            "paper audit with a risk limit of {percent} %; the dice will be rolled at {time}",
            percent,
            time
        );
    }
    say!(
        language,
        "paper audit of constituencies {constituencies} with a risk limit of {percent} %; the dice will be rolled at \
         {time}",
        constituencies = join_numbers(&body.constituencies),
        percent,
        time
    )
}

/// Describes a plan's method, one figure on each line.
fn describe_method(method: AuditMethod, language: Language) -> String {
    let stake = say!(language, "stake on each draw: {percent} %", percent = format_percent(method.stake_ppm));
    let size = match method.draws_max {
        0 => language.say("draws continue until the risk limit is met").to_owned(),
        draws => say!(language, "fixed number of draws: {draws}", draws),
    };
    let percent = format_percent(method.turnout_max_ppm);
    let turnout = say!(language, "assumed highest turnout at a station: {percent} %", percent);
    format!("\n  {stake}\n  {size}\n  {turnout}")
}

fn format_percent(ppm: u32) -> String {
    let percent = format!("{}.{:04}", ppm / 10_000, ppm % 10_000);
    percent.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn describe_delegation(body: &Delegation, language: Language) -> String {
    let organisation = body.organisation.escape_default().to_string();
    let is_for_audit = body.grants.iter().all(|grant| grant.kinds == [RecordKind::AuditCount as u16]);
    let mut text = match is_for_audit {
        true => say!(language, "{organisation} delegates keys for the paper audit's counts", organisation),
        false => say!(language, "{organisation} delegates keys that will sign in its name", organisation),
    };
    for grant in &body.grants {
        let key = grant.key.id();
        let units = grant.units.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let mut line = match units.is_empty() {
            true => say!(language, "key {key} may sign for the whole election", key),
            false => say!(language, "key {key} may sign for units {units}", key, units),
        };
        if !is_for_audit {
            let kinds = grant.kinds.iter().map(|number| match RecordKind::from_number(*number) {
                Some(kind) => tamga_labels::kind(kind, language).to_owned(),
                None => number.to_string(),
            });
            line += &format!(": {}", kinds.collect::<Vec<_>>().join(", "));
        }
        text += &format!("\n  {line}");
    }
    text
}

fn describe_audit_count(body: &AuditCount, piles: Option<&[u32]>, wording: TextOptions) -> String {
    let language = wording.language;
    let condition = match BallotCondition::from_number(body.condition) {
        Some(BallotCondition::Intact) => language.say("the seals were intact and the ballots were counted"),
        Some(BallotCondition::BallotsMissing) => language.say("ballots are missing"),
        Some(BallotCondition::SealsBroken) => language.say("the seals on the ballots are broken"),
        None => "?",
    };
    let title = say!(language, "count by an audit board under plan {plan}", plan = body.plan);
    let mut text = format!("{title}\n  {condition}{}", figures(&[], &body.counts, language));
    if let Some(piles) = piles.filter(|piles| !matches!(**piles, [only] if wording.omits(only))) {
        text += &format!("\n  {}: {}", language.say("constituencies that this count covers"), join_numbers(piles));
    }
    if body.line != 0 {
        text += &format!("\n  {}: {}", language.say("value of the line on which the majority is based"), body.line);
    }
    if matches!(body.mismatches[..], [only] if wording.omits(only)) {
        text += &format!("\n  {}", language.say("the hidden counts do not match the ballots"));
    } else if !body.mismatches.is_empty() {
        let label = language.say("constituencies whose hidden counts do not match the ballots");
        text += &format!("\n  {label}: {}", join_numbers(&body.mismatches));
    }
    text
}

fn describe_replacement(body: &KeyReplacement, wording: TextOptions) -> String {
    let language = wording.language;
    let reason = language.say(rotation_word(RotationReason::from_number(body.reason), Language::En));
    let mut text = format!("{} ({reason})", language.say("replacement of keys"));
    for new in &body.keys {
        let class = class_word(HolderClass::from_number(new.class), language);
        let change = say!(language, "key {old} is replaced by key {new}", old = new.old, new = new.key.id());
        text += &format!("\n  {class}, {}: {change}", wording.describe_place(new.scope));
    }
    text
}

fn join_numbers(numbers: &[u32]) -> String {
    numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(", ")
}
