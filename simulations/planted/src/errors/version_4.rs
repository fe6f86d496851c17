//! The errors that can be planted in a ledger of rules version 4.

use super::{Error, lie, say};
use crate::day::{Forgery, Lie};
use tamga_ledger::audit::Check;

/// Builds the planted error for a forged record. All organisations cosign the ledger that contains it, so an audit can
/// find it only by judging the record again.
const fn forgery(name: &'static str, class: &'static str, forgery: Forgery, said: &'static str) -> Error {
    lie(name, class, Lie::Version4(forgery), Check::VerdictDiffers, said)
}

/// All errors that can be planted under rules version 4, grouped by class.
pub static ERRORS_V4: [Error; 15] = [
    forgery(
        "holders-by-commission",
        "holders",
        Forgery::HoldersByCommission,
        say("The commission names the holders of the shares by itself. All organisations have accepted it."),
    ),
    forgery(
        "transcribed-alone",
        "protocols",
        Forgery::TranscribedAlone,
        say("The commission transcribes a protocol without a second organisation. All organisations have accepted it."),
    ),
    forgery(
        "votes-without-ballots",
        "protocols",
        Forgery::VotesWithoutBallots,
        say(
            "A hidden cell without ballots moves a vote from one candidate to another. All organisations have accepted it.",
        ),
    ),
    forgery(
        "other-constituency",
        "protocols",
        Forgery::OtherConstituency,
        say("A station counts its voters' ballots for another constituency, and the ledger does not flag it."),
    ),
    forgery(
        "negative-counts",
        "proofs",
        Forgery::NegativeCounts,
        say(
            "A hidden cell gives one candidate 20 extra votes and takes 20 from another. All organisations have accepted its proof.",
        ),
    ),
    forgery(
        "proof-copied",
        "proofs",
        Forgery::CopiedProof,
        say("A station copies another station's hidden cells and their proof. All organisations have accepted it."),
    ),
    forgery(
        "proof-rejected",
        "proofs",
        Forgery::ProofRejected,
        say("A station's valid proof is rejected as invalid. All organisations have signed this verdict."),
    ),
    forgery(
        "false-complaint",
        "shares",
        Forgery::FalseComplaint,
        say("A holder complains about a valid share to exclude a station. All organisations have accepted it."),
    ),
    forgery(
        "early-sum",
        "releases",
        Forgery::EarlySum,
        say("A holder publishes their sum before enough holders have approved the release. All organisations have \
             accepted it."),
    ),
    forgery(
        "wrong-sum",
        "releases",
        Forgery::WrongSum,
        say("A holder publishes a wrong sum of their shares. All organisations have accepted it."),
    ),
    forgery(
        "one-cell-released",
        "releases",
        Forgery::OneCellReleased,
        say(
            "After one station is annulled, a second release is proposed that would reveal its votes. All organisations have accepted it.",
        ),
    ),
    forgery(
        "annulled-unit-decides",
        "seats",
        Forgery::AnnulledUnitDecides,
        say(
            "The commission declares a winner whose lead depends on an annulled station, and the ledger does not flag it.",
        ),
    ),
    forgery(
        "member-replaced-alone",
        "keys",
        Forgery::MemberReplacedAlone,
        say("The commission replaces a station member's key by itself. All organisations have accepted it."),
    ),
    forgery(
        "dice-rolled-twice",
        "paper-audit",
        Forgery::DiceRolledTwice,
        say("A second dice roll is recorded for a paper audit. All organisations have accepted it."),
    ),
    forgery(
        "audit-difference-hidden",
        "paper-audit",
        Forgery::AuditDifferenceHidden,
        say("An audit board's count differs from the protocol, and the ledger does not flag it."),
    ),
];
