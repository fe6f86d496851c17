//! The assessments of units and contests. Lists of counts are by ballot position: the candidates, "against
//! all", and the invalid ballots.

use crate::ids::KeyId;
use crate::irregularities::KeyNote;
use crate::record::UnitId;
use crate::tally::{CertainResult, Outcome, Reason};
use crate::verdict::FlagCode;
use serde::{Deserialize, Serialize};

/// Declares an enum with the names that its variants have in JSON and exports.
macro_rules! named {
    ($(#[$meta:meta])* $name:ident { $($(#[$doc:meta])* $variant:ident = $slug:literal,)+ }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum $name {
            $($(#[$doc])* #[serde(rename = $slug)] $variant,)+
        }

        impl $name {
            /// Returns the name used in JSON and exports.
            #[must_use]
            pub const fn slug(self) -> &'static str {
                match self {
                    $(Self::$variant => $slug,)+
                }
            }
        }
    };
}

named! {
    /// How a unit's accounts compare.
    Agreement {
        /// Every comparison that could be made found a match, or the unit had no ballots to count.
        Agrees = "agrees",
        /// Later entries have answered or explained every difference, or have annulled the unit.
        Explained = "explained",
        /// The unit owes a protocol or a recount.
        Missing = "missing",
        /// An unanswered account differs from the protocol in force, or there is an objection to that protocol.
        Differs = "differs",
    }
}

/// Everything that the ledger says about one unit's ballots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitAssessment {
    /// The unit.
    pub unit: UnitId,
    /// The constituency whose counts the unit shows, or 0 for none.
    pub constituency: u32,
    /// How the accounts compare.
    pub status: Agreement,
    /// Whether the unit differs by more than honest counts do. [`Results`](crate::results::Results) also set this for a
    /// slight difference that is part of a dispute. Only such units deserve an alarm.
    pub needs_attention: bool,
    /// The largest [`Account::difference`] of an unanswered account.
    pub difference: u64,
    /// The accounts. The one in force comes first, and the others follow by source, oldest first.
    pub accounts: Vec<Account>,
    /// The faults of the protocol in force itself, such as its arithmetic, its size or its signers.
    pub objections: Vec<Reason>,
    /// The comparisons that this kind of ledger allows, but that could not be made here.
    pub not_compared: Vec<Omission>,
    /// The signers of the protocol in force whose keys are not those first registered.
    pub keys: Vec<KeyNote>,
    /// The leaf of the act in which two organisations confirmed the figures in force.
    pub confirmed_by: Option<u64>,
    /// Whether an act annuls the unit.
    pub is_annulled: bool,
    /// The flags that are no longer true of the unit, if any of its entries has them.
    pub explained_flags: Vec<ExplainedFlag>,
    /// The step that would end the difference, or supply what is missing.
    pub step: Option<Step>,
}

impl UnitAssessment {
    /// Returns the account that the result uses.
    #[must_use]
    pub fn in_force(&self) -> Option<&Account> {
        self.accounts.first().filter(|account| account.status == AccountStatus::InForce)
    }

    /// Iterates over the unanswered accounts that differ from the one in force.
    pub fn differing(&self) -> impl Iterator<Item = &Account> {
        self.accounts.iter().filter(|account| account.status == AccountStatus::Differs)
    }

    /// Returns the entries that explain a flag on one of the unit's entries, if it no longer needs attention.
    #[must_use]
    pub fn explanation(&self, flag: impl Into<FlagCode>) -> Option<&ExplainedFlag> {
        let code = flag.into() as u16;
        self.explained_flags.iter().find(|explained| explained.code == code)
    }
}

/// A kind of flag that later entries have explained.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExplainedFlag {
    /// The flag's number.
    pub code: u16,
    /// The first entry that explains it.
    pub first_leaf: u64,
    /// The last entry that explains it.
    pub last_leaf: u64,
}

named! {
    /// Where an account comes from.
    Source {
        /// A hand protocol.
        Protocol = "protocol",
        /// The protocol of a recount.
        Recount = "recount",
        /// A protocol that was typed in from paper.
        Transcription = "transcription",
        /// The voters who received a ballot, according to the ledger's identifications.
        Admissions = "admissions",
        /// The voters according to the station: the lines of its protocol, or the counters of a report.
        StatedVoters = "stated-voters",
        /// The station's declaration that a mobile box was not used.
        UnusedBox = "unused-box",
        /// The ballots in the scanner's batches.
        Batches = "batches",
        /// The scanner's counts.
        Scanner = "scanner",
        /// A copy of the protocol.
        Copy = "copy",
        /// The figures that the commission published, in a parallel count.
        Official = "official",
        /// An audit board's count of the paper ballots.
        Audit = "audit",
    }
}

named! {
    /// How an account compares with the one in force.
    AccountStatus {
        /// It is the protocol in force, or the copy that stands in for one.
        InForce = "in-force",
        /// It matches, as far as the two can be compared.
        Agrees = "agrees",
        /// It differs, and nothing has answered it.
        Differs = "differs",
        /// It differs, but [`Account::answered_by`] has answered or replaced it.
        Answered = "answered",
        /// There is nothing to compare it with, or it is not complete yet.
        NotCompared = "not-compared",
    }
}

/// One statement about a unit's ballots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Where it comes from.
    pub source: Source,
    /// How it compares with the account in force.
    pub status: AccountStatus,
    /// Its entry. `None` for a sum of entries, and for most openings of a scanner's counts.
    pub leaf: Option<u64>,
    /// The keys that signed it, where the state keeps them.
    pub signers: Vec<KeyId>,
    /// The organisations that signed it.
    pub organisations: Vec<String>,
    /// The date of official figures, in Unix milliseconds.
    pub as_of_ms: Option<u64>,
    /// Its counts for the unit's own constituency. Empty if it shows none.
    pub counts: Vec<u64>,
    /// Its ballots or voters for the unit's own constituency, if it states them.
    pub ballots: Option<u64>,
    /// Its ballots or voters for all other constituencies together, if it states them.
    pub remote_ballots: Option<u64>,
    /// The fewest ballots that explain its difference from the account in force. A pile that differs in an unknown way
    /// counts in full. This is 0 if only lines of the form differ.
    pub difference: u64,
    /// The constituencies whose piles differ, in ascending order.
    pub differing_piles: Vec<u32>,
    /// The codes of the form's lines that differ.
    pub differing_lines: Vec<String>,
    /// The entry that answered or replaced it.
    pub answered_by: Option<u64>,
    /// Whether it states more ballots than the unit can hold. It is then only weighed up to that number.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_impossible: bool,
}

/// A comparison that could not be made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Omission {
    /// The account that was not compared.
    pub source: Source,
    /// Why not.
    pub obstacle: Obstacle,
}

named! {
    /// Why a comparison could not be made.
    Obstacle {
        /// The ledger has no such account.
        NotFiled = "not-filed",
        /// More of its entries may still arrive.
        Incomplete = "incomplete",
        /// The unit has no scanner, or its scanner failed.
        NoScanner = "no-scanner",
        /// The counts are secret.
        CountsHidden = "counts-hidden",
    }
}

named! {
    /// The step that ends a difference or a dispute.
    Step {
        /// The unit files a usable protocol, or the recount that was ordered.
        FileProtocol = "file-protocol",
        /// Two organisations check the paper, and confirm the protocol or a corrected one.
        Confirm = "confirm",
        /// An act orders a recount, and two organisations confirm its protocol.
        Recount = "recount",
        /// The commission publishes the hand count's remote total.
        CorrectRemoteTotal = "correct-remote-total",
        /// Two organisations check the remote ballots, and endorse their total or a corrected one.
        ConfirmRemoteTotal = "confirm-remote-total",
        /// The results are sealed, so an act orders a recount at the station. The commission can then correct the
        /// remote total, and two organisations endorse it.
        ReopenRemoteTotal = "reopen-remote-total",
        /// The audit boards count the further units that the paper audit asks for.
        CountMore = "count-more",
        /// In a parallel count, the organisations check their photographs, and file or correct their copies.
        CheckCopies = "check-copies",
        /// This ledger cannot record a confirmation, so the commission or a court decides.
        Court = "court",
    }
}

named! {
    /// Whether the evidence bears out a contest's result. Later variants are worse.
    Standing {
        /// The result is proven to hold whichever unanswered account is true, and however the open acts end.
        Settled = "settled",
        /// The protocols have not decided everything yet, or the result is neither proven nor disputed.
        Incomplete = "incomplete",
        /// Unanswered accounts could change what the protocols decide, or the paper audit's sample casts doubt on it.
        Disputed = "disputed",
        /// The audit boards' counts rule the result out, whatever the ballots that they have not counted say.
        Refuted = "refuted",
    }
}

/// One constituency's result, and what the other evidence says about it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContestAssessment {
    /// The result to show, by the protocols in force. It uses the current revision where that corrects the outcome of a
    /// version 5 ledger.
    pub result: CertainResult,
    /// Whether the evidence bears the result out.
    pub standing: Standing,
    /// The closest race on the counts so far.
    pub margin: Option<Lead>,
    /// The sums of the unanswered differences in shown counts, for each source that has any. The largest comes first.
    pub differences: Vec<SummedDifference>,
    /// The number of units that differ about this constituency.
    pub units_differing: u32,
    /// Present exactly if the result is disputed or refuted.
    pub dispute: Option<Dispute>,
    /// The leaves of the acts that may or may not end up in force and keep the result from being settled, and of the
    /// lone records without which it would differ.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_acts: Vec<u64>,
    /// The leaves of the commission's own records that a second organisation can endorse to close some of those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to_endorse: Vec<u64>,
    /// The result without the records that only the commission vouches for, if it has another outcome or standing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_open_acts: Option<Box<VouchedResult>>,
}

/// A contest's result without the records that only the commission vouches for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VouchedResult {
    /// The counts and the outcome.
    pub result: CertainResult,
    /// Whether the evidence bears that result out.
    pub standing: Standing,
    /// The organisations that can close the open records. The endorsement of any one of them is enough.
    pub endorsers: Vec<String>,
    /// Whether the ledger is archived, so that a quorum can no longer cancel the acts, but only reject them.
    pub is_archived: bool,
}

/// The lead of the last winner over the first loser who could take the place. Without winners, it compares the top two.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lead {
    /// The ballot position of the one ahead.
    pub leader: u32,
    /// The ballot position of the one behind.
    pub rival: u32,
    /// The difference in votes.
    pub votes: u64,
    /// If a majority is needed, the votes that the first candidate has to spare. It is negative below the majority.
    pub above_majority: Option<i64>,
}

/// The sums over the units at which one source differs. Each unit adds its most different account from that source.
/// Earlier protocols of every basis are summed under [`Source::Protocol`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SummedDifference {
    /// The source.
    pub source: Source,
    /// The number of units.
    pub units: u32,
    /// The fewest ballots that explain the differences.
    pub ballots: u64,
    /// The counts in force at those units.
    pub in_force: Vec<u64>,
    /// The source's counts at those units.
    pub stated: Vec<u64>,
    /// The votes that each position gained: `in_force − stated`, or the reverse for [`Source::Official`].
    pub gains: Vec<i64>,
}

/// Why a result is disputed or refuted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dispute {
    /// The positions of the named candidates, or of the lists, whose seats could change, in ascending order.
    pub challenged: Vec<u32>,
    /// The units that could change the result, largest first.
    pub units: Vec<DisputedUnit>,
    /// The sum of those units' gains.
    pub gains: Vec<i64>,
    /// The step for the largest unit, or a recount if the result is refuted and confirmations cannot end that.
    pub step: Step,
    /// The fewest units whose confirmation ends the dispute, largest first. Empty if confirmations alone cannot.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to_confirm: Vec<UnitId>,
    /// The result by the paper ballots. Present exactly if the result is refuted.
    pub paper: Option<PaperResult>,
}

impl Dispute {
    /// Returns [`to_confirm`](Self::to_confirm), or else all units that a confirmation would take out of the dispute.
    #[must_use]
    pub fn list_due_confirmations(&self) -> Vec<UnitId> {
        if !self.to_confirm.is_empty() {
            return self.to_confirm.clone();
        }
        self.units.iter().filter(|one| one.step == Step::Confirm).filter_map(|one| one.unit).collect()
    }
}

/// One unit's part in a dispute.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisputedUnit {
    /// The unit, or `None` for the remote total and for [`Reason::BallotsUnfiled`].
    pub unit: Option<UnitId>,
    /// The constituency of these ballots, if it is another one that a national or regional threshold reads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub constituency: Option<u32>,
    /// The most votes by which it could narrow a lead that is in dispute.
    pub votes: u64,
    /// Why its figures are in question.
    pub reason: Reason,
    /// The votes that each position gained, as in [`SummedDifference::gains`]. Empty if no account shows them.
    pub gains: Vec<i64>,
    /// The step that takes the unit out of the dispute.
    pub step: Step,
}

/// The result with the audit boards' counts in place of the protocols.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaperResult {
    /// The counts.
    pub counts: Vec<u64>,
    /// The outcome, as far as the boards' counts make it certain.
    pub outcome: Outcome,
    /// The positions of those who are elected or advance, in order of votes.
    pub named: Vec<u32>,
}
