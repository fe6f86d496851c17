//! The differences between the versions of the rules. The genesis record fixes a ledger's version for good.
//!
//! | version | adds | tested with |
//! |---|---|---|
//! | 2 | voting hours, closures, late additions to a roll, majorities | [`State::has_rules_2`] |
//! | 3 | quotas for each author; own ballots stay in or out of an opened total | [`State::has_rules_3`] |
//! | 4 | proven cells, holders, capacities, territories and the paper audit | [`State::has_rules_4`] |
//! | 5 | the [`Guard`]s below that start at version 5 | [`State::enforces`] |
//! | 6 | stated outcomes, ledgers of protocols, counting rules, further sums, guards | [`State::has_rules_6`] |
//! | 6 | admissions after the Voting seal | [`State::takes_late_admissions`] |
//!
//! The election simulator (`simulations/elections`) turns each guard off in turn, and must then find a failure. A guard
//! can only be turned off in a build with the feature `planted-bugs`.

use crate::state::State;
use tamga_platform::planted;

/// Declares [`Guard`] from a table of names and first versions.
macro_rules! guards {
    ($($(#[$doc:meta])* $guard:ident = $name:literal, since $version:literal;)+) => {
        /// A rule, or a measure outside the verdicts, that protects an invariant of docs/design/rules.md.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Guard {
            $($(#[$doc])* $guard,)+
        }

        impl Guard {
            /// All guards.
            pub const ALL: &'static [Self] = &[$(Self::$guard),+];

            /// Returns the name under which the simulator turns this guard off.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$guard => $name,)+
                }
            }

            /// Returns the first rules version that has this guard.
            #[must_use]
            pub const fn since(self) -> u32 {
                match self {
                    $(Self::$guard => $version,)+
                }
            }
        }
    };
}

guards! {
    /// A hand protocol must show its own cell if the cell is large enough.
    ShownOwnCell = "shown-own-cell", since 5;
    /// Hand protocols, key replacements and unused boxes need a majority of the station's seats.
    MajorityOfSeats = "majority-of-seats", since 5;
    /// A protocol whose majority depends on keys that organisations gave the station needs a confirmation.
    ImposedKeys = "imposed-keys", since 5;
    /// Ballots beyond the admitted voters are uncertain until they are confirmed.
    SurplusBallots = "surplus-ballots", since 5;
    /// A unit without a usable protocol may hold its station's whole roll.
    WholeRoll = "whole-roll", since 5;
    /// The base of a majority lies between the stated line and the ledger's own figures.
    LineRange = "line-range", since 5;
    /// A unit that admitted more voters than its ceiling needs a confirmation.
    VoterCeiling = "voter-ceiling", since 5;
    /// An ordered recount is accepted until the Archive seal.
    LateRecounts = "late-recounts", since 5;
    /// The last quarter of each limited list is reserved. Nodes apply this at admission under earlier versions.
    ReservedRoom = "reserved-room", since 5;
    /// A scanner's counts stay hidden while they may lack a few ballots. Nodes apply a weaker test at admission under
    /// earlier versions.
    ScannerGap = "scanner-gap", since 5;
    /// Every total of hidden cells covers at least three stations.
    ThreeStations = "three-stations", since 5;
    /// A paper audit can be planned again when other candidates are in the running.
    NewAuditPlan = "new-audit-plan", since 5;
    /// A copy is compared with whichever protocol is in force, including a later one.
    LastingCopies = "lasting-copies", since 5;
    /// A delegated key signs only for the units that its organisation assigned to it.
    AssignedUnits = "assigned-units", since 5;
    /// The keys that sign an audit count belong to at least two organisations.
    MixedBoards = "mixed-boards", since 5;
    /// A correction may name a protocol that was never sent, so a submitter cannot choose between versions.
    UnsentPredecessors = "unsent-predecessors", since 5;
    /// No organisation signs a record with two of its keys.
    OneKeyEach = "one-key-each", since 5;
    /// A device may restore an online admission that a cluster recovery lost.
    RestoredAdmissions = "restored-admissions", since 5;
    /// After closing time, an opening report is accepted although a printed protocol has overtaken it.
    LateOpenings = "late-openings", since 5;
    /// A recount that obeys an order is not flagged as a correction.
    OrderedRecounts = "ordered-recounts", since 5;
    /// Only a protocol that names a recount order answers it.
    NamedOrders = "named-orders", since 6;
    /// Members replace a confirmed protocol only after a new recount order.
    ConfirmedProtocols = "confirmed-protocols", since 6;
    /// Setting a recount order aside puts the earlier protocol back in force.
    RestoredFigures = "restored-figures", since 6;
    /// A box that was declared unused opens or files a protocol only with its station's majority.
    UnusedBoxes = "unused-boxes", since 6;
    /// A scanner's counts and copies stay hidden while they may include a small mobile box.
    BoxGap = "box-gap", since 6;

    // The guards of a parallel count.

    /// A parallel count takes no act, seal or protocol, so its first organisation has no power over the result.
    CopiesOnly = "copies-only", since 5;
    /// Counts stand only if more than half of the organisations with a copy hold them.
    AgreeingCopies = "agreeing-copies", since 5;
    /// A copy that breaks a hard relation is not counted, and nor is a lone one above its station's ceiling.
    ImpossibleCopies = "impossible-copies", since 5;
    /// A copy does not replace one that the same key signed later.
    CopyOrder = "copy-order", since 5;
    /// The bound includes the ballots that were cast for a constituency at other stations.
    RemoteBallots = "remote-ballots", since 5;
    /// A photograph is public only if its own record shows the counts, whatever other copies claim.
    CopyPhotographs = "copy-photographs", since 5;
    /// Official figures are withheld if they differ from the station's other figures by only a few ballots. Version
    /// 6 drops this, because the commission has already published them.
    OfficialGap = "official-gap", since 5;
    /// A sample gives an estimate only if it was fixed before any station closed.
    SampleInAdvance = "sample-in-advance", since 5;

    // No verdict depends on the measures below, so they apply to every ledger.

    /// An archived ledger is evaluated at the time of its Archive seal.
    ArchiveTime = "archive-time", since 1;
    /// Nodes turn away an Archive seal while an act has yet to take effect.
    PendingActs = "pending-acts", since 1;
    /// The paper audit's assertions follow from the acts now in force.
    CurrentAssertions = "current-assertions", since 1;
    /// An audit count with more ballots than its unit can hold earns no credit.
    ImpossibleCounts = "impossible-counts", since 1;
    /// Surplus keys and replaced keys are reported.
    KeyReport = "key-report", since 1;
    /// Hidden counts are never described as compared, or as too few if they are not.
    HiddenLabels = "hidden-labels", since 1;
    /// A result is disputed if the other accounts of its units could change it.
    Doubts = "doubts", since 1;
    /// Under earlier versions, nodes turn away the records that later guards would reject, as far as they can.
    Admission = "admission", since 1;
    /// Holders refuse a first release that annulments have narrowed, even if the annulled units never filed.
    NarrowedRelease = "narrowed-release", since 1;
}

/// Like [`State::takes_late_admissions`], for programs that only have the genesis record.
#[must_use]
pub const fn takes_late_admissions(election: &tamga_proof::genesis::Election) -> bool {
    election.rules_version >= 6
}

impl State {
    /// Returns the version of the rules for this ledger, which the genesis record fixes permanently. Returns 1 if the
    /// genesis record has not been applied yet.
    #[must_use]
    pub fn rules(&self) -> u32 {
        self.election.as_ref().map_or(1, |election| election.rules_version)
    }

    /// Returns whether `guard` applies to this ledger.
    #[must_use]
    pub fn enforces(&self, guard: Guard) -> bool {
        self.rules() >= guard.since() && !planted::is(guard.name())
    }

    /// Returns whether a unit that the commission closed can report admissions after the Voting seal.
    #[must_use]
    pub fn takes_late_admissions(&self) -> bool {
        self.election.as_deref().is_some_and(takes_late_admissions)
    }

    /// Returns whether this ledger uses rules version 2 or later.
    pub(crate) fn has_rules_2(&self) -> bool {
        self.rules() >= 2
    }

    /// Returns whether this ledger uses rules version 3 or later.
    pub(crate) fn has_rules_3(&self) -> bool {
        self.rules() >= 3
    }

    /// Returns whether this ledger uses rules version 4 or later.
    pub(crate) fn has_rules_4(&self) -> bool {
        self.rules() >= 4
    }

    /// Returns whether this ledger uses rules version 5 or later. Use it for the shape of records, and
    /// [`enforces`](Self::enforces) for rules.
    pub(crate) fn has_rules_5(&self) -> bool {
        self.rules() >= 5
    }

    /// Returns whether this ledger uses rules version 6 or later.
    pub(crate) fn has_rules_6(&self) -> bool {
        self.rules() >= 6
    }
}
