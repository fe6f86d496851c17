//! The terms that only the commands use. Those that the site and the reports share are in `tamga_labels`.

pub use tamga_labels::abbreviate_list;
use tamga_ledger::balance::BalanceCheck;
use tamga_verify::act_copies::SurvivingCopy;
use tamga_verify::monitor::AlarmKind;
use tamga_verify::report::AnomalyKind;
use tamga_words::{Language, say};

/// Returns the display label for the figure that a reconciliation check examines, such as "ballots issued".
pub const fn term_label(term: BalanceCheck, language: Language) -> &'static str {
    match term {
        BalanceCheck::Ballots => language.say("ballots issued"),
        BalanceCheck::Slips => language.say("slips kept"),
        BalanceCheck::Papers => language.say("ballots scanned"),
        BalanceCheck::IdentifiedLocal => language.say("identified, home constituency"),
        BalanceCheck::IdentifiedRemote => language.say("identified, other constituency"),
        BalanceCheck::Scanned => language.say("ballots scanned, compared with the batches"),
        BalanceCheck::Fell => language.say("counters that decreased"),
    }
}

/// Returns the heading for a group of anomalies.
pub const fn anomaly_label(kind: AnomalyKind, language: Language) -> &'static str {
    match kind {
        AnomalyKind::SecondAttempt => language.say("rejected second attempts"),
        AnomalyKind::OfflineConflict => language.say("conflicts from offline work"),
        AnomalyKind::IdentificationRefused => language.say("other rejected identifications"),
        AnomalyKind::AfterHours => language.say("outside voting hours"),
        AnomalyKind::BalanceBroken => language.say("balances that do not add up"),
        AnomalyKind::PapersAboveVoters => language.say("more ballots than voters"),
        AnomalyKind::OfflineUndeclared => language.say("undeclared or unauthorised offline work"),
        AnomalyKind::NumberGap => language.say("gaps in numbering"),
        AnomalyKind::RelationBroken => language.say("protocols that break a hard relation"),
        AnomalyKind::Correction => language.say("corrections"),
        AnomalyKind::CountsDiffer => language.say("counts differ"),
        AnomalyKind::Dissent => language.say("dissenting members"),
        AnomalyKind::CopyDiffers => language.say("an observer's copy differs"),
        AnomalyKind::CopyWithheld => language.say("a copy refused, or a protocol not posted"),
        AnomalyKind::TableFlagged => language.say("summary tables that do not match their sources"),
        AnomalyKind::LateProtocol => language.say("late protocols"),
        AnomalyKind::Suspension => language.say("suspensions"),
        AnomalyKind::VoidIdentification => language.say("identifications without a ballot"),
        AnomalyKind::Replacement => language.say("devices replaced"),
        AnomalyKind::CustodyFlagged => language.say("unexpected change of seals, box or equipment"),
        AnomalyKind::KeysRevoked => language.say("keys revoked"),
        AnomalyKind::ActFlagged => language.say("acts that conflict with the computed result, rank or deadline"),
        AnomalyKind::RollFlagged => language.say("late or duplicate additions to rolls"),
        AnomalyKind::UnitFlagged => language.say("units declared closed, reopened or never opened"),
        AnomalyKind::TimeSetBack => language.say("steps back in the ledger's time"),
        AnomalyKind::CountsHidden => language.say("protocols that hide counts which they should show"),
        AnomalyKind::LineImplausible => language.say("protocols whose number of voters differs from the ledger's"),
        AnomalyKind::AboveCeiling => language.say("units above their ceiling on voters"),
        AnomalyKind::EarlierCopyDiffers => language.say("copies that differ from a later protocol"),
        AnomalyKind::SurplusKeys => language.say("surplus keys"),
        AnomalyKind::KeysReplaced => language.say("replacement of keys"),
        AnomalyKind::Resolved => language.say("flags that later entries have resolved"),
        AnomalyKind::OtherSigners => language.say("corrections by entirely different signers"),
        AnomalyKind::AfterVotingSeal => language.say("records that arrived after the Voting seal"),
        AnomalyKind::OtherRefused => language.say("other rejected records"),
        AnomalyKind::OtherFlagged => language.say("other flags"),
    }
}

/// Formats a note saying that a unit's discrepancy was caused by a voter who was also identified elsewhere. The note
/// cites the entries at `leaves`.
pub fn describe_explanation(leaves: &[u64], language: Language) -> String {
    let leaves = leaves.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
    let what = language.say("explained by a voter who was also identified elsewhere: entry");
    format!("{what} {leaves}")
}

/// Returns the label for a kind of alarm. The alarm's own text has the details.
pub const fn alarm_label(kind: AlarmKind, language: Language) -> &'static str {
    match kind {
        AlarmKind::SplitView => language.say("two signed checkpoints contradict each other"),
        AlarmKind::Regress => language.say("the checkpoint is smaller than one shown earlier"),
        AlarmKind::Stall => language.say("nothing has been published recently"),
        AlarmKind::Behind => language.say("behind the others"),
        AlarmKind::MissingCosigner => language.say("an organisation is not cosigning"),
        AlarmKind::StaleTime => language.say("a stated time is impossible"),
        AlarmKind::BrokenPromise => language.say("a promise was not kept"),
        AlarmKind::Invalid => language.say("a checkpoint does not verify"),
        AlarmKind::FalseFiles => language.say("files do not match the checkpoint"),
        AlarmKind::Finding => language.say("the ledger differs from what the rules require"),
        AlarmKind::Contradiction => language.say("two statements of a quorum contradict each other"),
        AlarmKind::Replaced => language.say("a correction has replaced the ledger"),
        AlarmKind::NumberTwice => language.say("a record number was used twice"),
        AlarmKind::Unreachable => language.say("cannot be read"),
    }
}

/// Formats the warning about a legal act that was recorded twice, and is still in force because only one copy was
/// cancelled or suspended.
pub fn describe_surviving_copy(survivor: &SurvivingCopy, language: Language) -> String {
    let SurvivingCopy { number, leaf, record, set_aside_leaf, .. } = survivor;
    say!(
        language,
        "WARNING: act {number} was recorded more than once. The copy in entry {set_aside_leaf} is cancelled or \
         suspended, but the copy in entry {leaf} is still in force (record {record})",
        number,
        set_aside_leaf,
        leaf,
        record
    )
}
