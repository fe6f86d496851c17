//! The one label of each value in a ledger, shared by the site, the commands and the reports.
//!
//! Labels are in lower case, so that they fit into a sentence. Matches are exhaustive, so a new variant does not
//! compile until it has a label.

pub mod acts;
pub mod assessment;
pub mod ballot;
pub mod causes;
pub mod counting;
#[cfg(feature = "links")]
pub mod links;
pub mod marks;
pub mod names;
pub mod outcome;
pub mod paper;
pub mod parallel;
pub mod places;
pub mod publication;
pub mod records;
pub mod stations;
pub mod status;
pub mod succession;
pub mod zone;

use tamga_ledger::kinds::{
    CaseState, ClosureReason, Constituency, CountersignFinding, CustodyEvent, EquipmentKind, HolderClass, Issuer, Kind,
    Phase, ProtocolBasis,
};
use tamga_ledger::state::{CustodyStatus, UnitStatus};
use tamga_ledger::tally::{Cause, Effect, Reason};
use tamga_ledger::verdict::{Flag, FlagCode};
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// Names a kind of record.
#[must_use]
pub const fn kind(kind: Kind, language: Language) -> &'static str {
    match kind {
        Kind::Election => language.say_as("kind", "founding of the election"),
        Kind::DefinitionPart => language.say_as("kind", "election definition"),
        Kind::Key => language.say_as("kind", "keys registered"),
        Kind::KeyRevocation => language.say_as("kind", "keys revoked"),
        Kind::RollChunk => language.say_as("kind", "voter roll"),
        Kind::RollAmendment => language.say_as("kind", "roll amendment"),
        Kind::StationPhase => language.say_as("kind", "station report"),
        Kind::Identification => language.say_as("kind", "identification"),
        Kind::IdentificationVoid => language.say_as("kind", "no ballot issued"),
        Kind::BallotBatch => language.say_as("kind", "ballot batch"),
        Kind::TotalOpening => language.say_as("kind", "vote total published"),
        Kind::Protocol => language.say_as("kind", "protocol"),
        Kind::Countersign => language.say_as("kind", "statement on a protocol copy"),
        Kind::SummaryTable => language.say_as("kind", "summary table"),
        Kind::Custody => language.say_as("kind", "equipment custody"),
        Kind::LegalAct => language.say_as("kind", "legal act"),
        Kind::Case => language.say_as("kind", "complaint or incident"),
        Kind::Governance => language.say_as("kind", "decision of the organisations"),
        Kind::Seal => language.say_as("kind", "stage seal"),
        Kind::RefusalSummary => language.say_as("kind", "summary of rejections"),
        Kind::UnitClosure => language.say_as("kind", "station declared closed"),
        Kind::Statement => language.say_as("kind", "statement"),
        Kind::Holders => language.say_as("kind", "appointment of those who open hidden totals"),
        Kind::CellProof => language.say_as("kind", "proof of hidden counts"),
        Kind::ShareComplaint => language.say_as("kind", "complaint about a proof of hidden counts"),
        Kind::Release => language.say_as("kind", "release of hidden totals"),
        Kind::ProtocolNotice => language.say_as("kind", "notice of a protocol"),
        Kind::UnitSetup => language.say_as("kind", "scanner or mobile box status"),
        Kind::AdmissionTable => language.say_as("kind", "admitted voters by constituency"),
        Kind::AuditPlan => language.say_as("kind", "paper audit plan"),
        Kind::AuditSeed => language.say_as("kind", "dice roll for the paper audit"),
        Kind::AuditCount => language.say_as("kind", "audit board's count"),
        Kind::KeyReplacement => language.say_as("kind", "keys replaced"),
        Kind::RemoteTotal => language.say_as("kind", "total of remote votes"),
        Kind::ProtocolScan => language.say_as("kind", "scan of a protocol"),
        Kind::OfficialFigures => language.say_as("kind", "official figures"),
        Kind::Takedown => language.say_as("kind", "takedown vote or export note"),
    }
}

/// Names the step of the day that a station reports.
#[must_use]
pub const fn phase(phase: Phase, language: Language) -> &'static str {
    match phase {
        Phase::Open => language.say("opening, zero report"),
        Phase::Suspend => language.say("voting is suspended"),
        Phase::Resume => language.say("voting has resumed"),
        Phase::OfflineStart => language.say("the connection is lost"),
        Phase::OfflineEnd => language.say("the connection is restored"),
        Phase::Balance => language.say("running balance"),
        Phase::Close => language.say("closing, final report"),
        Phase::BoxOut => language.say("the mobile box goes out"),
        Phase::BoxIn => language.say("the mobile box is back"),
        Phase::Replace => language.say("equipment is replaced"),
    }
}

/// Names a type of equipment.
#[must_use]
pub const fn equipment(item: EquipmentKind, language: Language) -> &'static str {
    match item {
        EquipmentKind::Device => language.say("identification device"),
        EquipmentKind::Printer => language.say("printer"),
        EquipmentKind::Scanner => language.say("ballot scanner"),
        EquipmentKind::Modem => language.say("modem"),
        EquipmentKind::Box => language.say("stationary box"),
        EquipmentKind::MobileBox => language.say("mobile box"),
        EquipmentKind::KeyCarrier => language.say("key storage device"),
        EquipmentKind::Other => language.say("other equipment"),
    }
}

/// Names what happened to a piece of equipment.
#[must_use]
pub const fn custody_event(event: CustodyEvent, language: Language) -> &'static str {
    match event {
        CustodyEvent::Enter => language.say("added to the inventory"),
        CustodyEvent::Seal => language.say("sealed"),
        CustodyEvent::Unseal => language.say("unsealed"),
        CustodyEvent::Store => language.say("stored"),
        CustodyEvent::Move => language.say("in transit"),
        CustodyEvent::HandOver => language.say("handed over"),
        CustodyEvent::Check => language.say("readiness checked"),
        CustodyEvent::Deploy => language.say("deployed"),
        CustodyEvent::TakeBack => language.say("returned"),
        CustodyEvent::Lose => language.say("lost"),
        CustodyEvent::Find => language.say("found"),
        CustodyEvent::Retire => language.say("retired"),
    }
}

/// Names the state of a piece of equipment.
#[must_use]
pub const fn custody_status(status: CustodyStatus, language: Language) -> &'static str {
    match status {
        CustodyStatus::Held => language.say("held"),
        CustodyStatus::Stored => language.say_as("custody", "stored"),
        CustodyStatus::Moving => language.say("in transit"),
        CustodyStatus::Deployed => language.say("in use"),
        CustodyStatus::Lost => language.say("lost"),
        CustodyStatus::Retired => language.say_as("custody", "retired"),
    }
}

/// Names the issuer of a legal act.
#[must_use]
pub const fn issuer(issuer: Issuer, language: Language) -> &'static str {
    match issuer {
        Issuer::Candidate => language.say("candidate"),
        Issuer::Precinct => language.say("precinct commission"),
        Issuer::Constituency => language.say("constituency commission"),
        Issuer::Central => language.say("central commission"),
        Issuer::Court => language.say("court of first instance"),
        Issuer::Appeal => language.say("court of appeal"),
        Issuer::Supreme => language.say("supreme court"),
    }
}

/// Names a unit's status.
#[must_use]
pub const fn unit_status(status: UnitStatus, language: Language) -> &'static str {
    match status {
        UnitStatus::NotOpened => language.say("not opened"),
        UnitStatus::Open => language.say("open"),
        UnitStatus::Suspended => language.say("suspended"),
        UnitStatus::Closed => language.say("closed"),
    }
}

/// Says why a unit was declared closed.
#[must_use]
pub const fn closure_reason(reason: ClosureReason, language: Language) -> &'static str {
    match reason {
        ClosureReason::Connection => language.say("it has no connection"),
        ClosureReason::Equipment => language.say("its equipment failed or is lost"),
        ClosureReason::Members => language.say("its members cannot sign"),
        ClosureReason::Danger => language.say("people were in danger"),
        ClosureReason::Decision => language.say("a commission or a court decided it"),
        ClosureReason::Other => language.say("another reason"),
    }
}

/// Says what an observer or a member stated about a protocol.
#[must_use]
pub const fn finding(finding: CountersignFinding, language: Language) -> &'static str {
    match finding {
        CountersignFinding::Assent => language.say("saw the same figures"),
        CountersignFinding::Copy => language.say("has a copy with these figures"),
        CountersignFinding::CopyRefused => language.say("was refused a copy"),
        CountersignFinding::NotPosted => language.say("saw no protocol posted"),
    }
}

/// Names the role for which a key is registered.
#[must_use]
pub const fn role(class: HolderClass, language: Language) -> &'static str {
    match class {
        HolderClass::Organisation => language.say("organisation"),
        HolderClass::Registry => language.say("registry"),
        HolderClass::Device => language.say("device"),
        HolderClass::Scanner => language.say("ballot scanner"),
        HolderClass::Member => language.say("member"),
        HolderClass::Node => language.say("node"),
        HolderClass::Observer => language.say("observer"),
        HolderClass::Custodian => language.say("custodian"),
        HolderClass::ShareHolder => language.say("holder of shares"),
        HolderClass::Territorial => language.say("territorial commission"),
    }
}

/// Names a protocol by the source of its figures.
#[must_use]
pub const fn protocol(basis: ProtocolBasis, language: Language) -> &'static str {
    match basis {
        ProtocolBasis::Machine => language.say("machine protocol"),
        ProtocolBasis::Hand => language.say("hand protocol"),
        ProtocolBasis::Recount => language.say("recount protocol"),
        ProtocolBasis::Transcribed => language.say("protocol typed in from paper"),
    }
}

/// Names the reason that a protocol gives for replacing another (FORMAT.md §5).
#[must_use]
pub const fn correction_reason(explanation: u32, language: Language) -> &'static str {
    match explanation {
        0 => language.say("none given"),
        1 => language.say("an arithmetic error"),
        2 => language.say("a figure on the wrong line"),
        3 => language.say("recounted"),
        4 => language.say("decided by a commission or a court"),
        5 => language.say("the paper was illegible"),
        6 => language.say("the key to a total was lost, so the ballots were recounted"),
        _ => language.say("another reason"),
    }
}

/// Names the category of a case.
#[must_use]
pub const fn case_category(category: u8, language: Language) -> &'static str {
    match category {
        1 => language.say("complaint"),
        2 => language.say("incident"),
        3 => language.say("disputed identification"),
        _ => language.say("unknown category"),
    }
}

/// Names the state of a complaint or an incident.
#[must_use]
pub fn case_state(state: CaseState, language: Language) -> &'static str {
    match state {
        CaseState::Filed => language.say_as("act", "filed"),
        CaseState::Examined => language.say("under review"),
        CaseState::Granted => language.say_as("act", "granted"),
        CaseState::Dismissed => language.say_as("act", "dismissed"),
        CaseState::Withdrawn => language.say_as("act", "withdrawn"),
        CaseState::Appealed => language.say("appealed"),
    }
}

/// Names a unit within its station. Unit 1 is the polling room, so the first mobile box is unit 2.
#[must_use]
pub fn unit(number: u32, language: Language) -> String {
    match number {
        0 | 1 => language.say_as("unit", "polling room").to_owned(),
        _ => say!(language, "unit" => "mobile box {number}", number = number - 1),
    }
}

/// Formats a number as `1 584 446`, or `1,584,446` in English.
#[must_use]
pub fn number(number: u64, language: Language) -> String {
    let digits = number.to_string();
    if digits.len() <= 3 {
        return digits;
    }
    let gap = if language == Language::En { ',' } else { '\u{a0}' };
    let mut text = String::with_capacity(2 * digits.len());
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(gap);
        }
        text.push(digit);
    }
    text
}

/// Joins the first `max` items. If there are more, appends their total number.
pub fn abbreviate(items: impl IntoIterator<Item = impl ToString>, max: usize, separator: &str) -> String {
    let mut items = items.into_iter();
    let shown = items.by_ref().take(max).map(|item| item.to_string()).collect::<Vec<_>>().join(separator);
    match items.count() {
        0 => shown,
        more => format!("{shown}{separator}… ({})", max + more),
    }
}

/// Lists the first ten items. If there are more, appends their total number.
#[must_use]
pub fn abbreviate_list<T: ToString>(items: &[T]) -> String {
    abbreviate(items.iter().map(T::to_string), 10, ", ")
}

/// Says that an election is not real. The practice election's site uses the same words as its other pages.
#[must_use]
pub fn rehearsal_notice(language: Language) -> &'static str {
    match tamga_platform::practice::is_active() {
        true => language.say("Practice election: these votes do not count."),
        false => language.say("Rehearsal. This is not a real election."),
    }
}

/// Names each position of a ballot: the candidates, "against all" and "invalid".
#[must_use]
pub fn positions(constituency: &Constituency, language: Language) -> Vec<String> {
    let names = constituency.candidates.iter().map(|one| names::candidate_name(one, language).into_owned());
    names.chain([language.say("against all"), language.say("invalid")].map(str::to_owned)).collect()
}

/// Names the ballots behind a cause of uncertainty. Hidden ballots are accounted for, so they are never "missing".
#[must_use]
pub fn uncertain_ballots(cause: &Cause, language: Language) -> &'static str {
    match (cause.effect, cause.reason) {
        (Effect::Missing, Reason::NotReleasable) => language.say("ballots kept secret"),
        (Effect::Missing, Reason::NotReleased) => language.say("ballots waiting to be added"),
        (effect, _) => tamga_words::results::effect(effect.slug(), language),
    }
}

/// Returns the heading of a note about admissions that arrived after the Voting seal.
#[must_use]
pub const fn late_admissions_title(is_confirmed: bool, language: Language) -> &'static str {
    if is_confirmed {
        language.say("Two organisations confirmed admissions that arrived after the Voting seal")
    } else {
        language.say("Unconfirmed admissions arrived after the Voting seal, and are not counted")
    }
}

/// Returns the figures of such a note. A double vote is only called possible until it is confirmed.
#[must_use]
pub fn late_admissions_figures(voters: u64, double_votes: u64, is_confirmed: bool, language: Language) -> String {
    if is_confirmed {
        say!(language, "admissions: {voters}; double votes: {double_votes}", voters, double_votes)
    } else {
        say!(language, "admissions: {voters}; possible double votes: {double_votes}", voters, double_votes)
    }
}

/// Splits a flag's text into what happened and, if the text has one, the name of the number that comes with it.
fn split_flag(code: FlagCode, language: Language) -> (&'static str, Option<&'static str>) {
    const DETAIL: &str = " (detail: ";
    let text = language.say(code.text());
    if !code.text().contains(DETAIL) {
        return (text, None);
    }
    // A translation puts the name in brackets after a colon, as English does, or after a semicolon.
    let bracketed = text.rsplit_once(" (").and_then(|(what, rest)| Some((what, rest.split_once(": ")?.1)));
    let parts = bracketed.or_else(|| text.rsplit_once("; "));
    parts.map_or((text, None), |(what, name)| (what, Some(name.trim_end_matches([')', '.']))))
}

/// Explains a kind of flag, without mentioning the number that comes with it.
#[must_use]
pub fn flag_code(code: FlagCode, language: Language) -> &'static str {
    split_flag(code, language).0
}

/// Explains one record's flag, with its number. A flag from a later version is described by its code.
#[must_use]
pub fn flag(flag: Flag, language: Language) -> String {
    let Some(code) = FlagCode::from_number(flag.code) else {
        return say!(language, "Unknown flag, code {code}.", code = flag.code);
    };
    let detail = flag.detail;
    let (what, name) = split_flag(code, language);
    let detail = match code {
        // The ledger numbers relations from 0, while forms number them from R1.
        FlagCode::HardRelationBroken | FlagCode::SoftRelationBroken => {
            return format!("{what}: R{}", detail.saturating_add(1));
        }
        _ if detail == 0 => return what.to_owned(),
        FlagCode::DeadlinePassed | FlagCode::ComplaintLate | FlagCode::ResultLate | FlagCode::TimeSteppedBack => {
            iso_utc(detail)
        }
        FlagCode::BallotsUnusable if detail == 2 => language.say("ballots are missing").to_owned(),
        FlagCode::BallotsUnusable => language.say("seals are broken").to_owned(),
        FlagCode::ClosedByCommission => {
            let reason = u8::try_from(detail).ok().and_then(ClosureReason::from_number);
            reason.map_or_else(|| detail.to_string(), |reason| closure_reason(reason, language).to_owned())
        }
        FlagCode::SummaryIncomplete => say!(language, "missing: {count}", count = detail),
        FlagCode::AuditCountDiffers => say!(language, "figures that differ: {count}", count = detail),
        _ if code.text().contains("(detail: how many") => say!(language, "{count} in total", count = detail),
        _ => name.map_or_else(|| detail.to_string(), |name| format!("{name}: {detail}")),
    };
    format!("{what} ({detail})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_has_a_name_of_its_own() {
        for one in Kind::ALL {
            assert_ne!(kind(one, Language::En), "record", "{one:?}");
        }
    }

    #[test]
    fn a_flag_names_its_number_only_when_it_shows_one() {
        let collision = flag(FlagCode::OfflineCollision.with(57), Language::En);
        assert_eq!(collision, "Identified offline although admitted before (entry number of the first admission: 57)");
        assert!(flag(FlagCode::OfflineCollision.with(57), Language::Ru).ends_with("(номер первой записи: 57)"));
        assert!(flag(FlagCode::HardRelationBroken.with(3), Language::En).ends_with(": R4"));
        assert!(flag(FlagCode::ComplaintLate.with(1_764_500_712_000), Language::En).contains("(2025-11-30T11:05:12"));
        for code in FlagCode::ALL {
            let texts = [Language::En, Language::Ru, Language::Ky]
                .map(|language| format!("{} {}", flag_code(*code, language), flag(code.with(3), language)))
                .join(" ");
            for placeholder in ["detail", "how many", ", ms", "подробность", "(сколько", "чоо-жайы"]
            {
                assert!(!texts.contains(placeholder), "{texts}");
            }
        }
    }
}
