//! Verdicts: the outcome of judging a record, expressed in codes whose meaning never changes.
//!
//! A *refusal* means that the record has no effect. A *flag* marks a rule that an accepted record breaks. Requests for
//! permission may be refused, but reports of fact are accepted and flagged. The numbers are part of the format and are
//! never reused.
//!
//! [`Refusal`] is frozen, because entries hold its numbers. A new reason goes in the `later` block, which only
//! [`RefusalKind`] includes.

use minicbor::{Decode, Encode};

macro_rules! codes {
    ($(#[$doc:meta])* $name:ident { $($variant:ident = $number:literal, $slug:literal, $text:literal;)* }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u16)]
        pub enum $name {
            $(#[doc = $text] $variant = $number,)*
        }

        impl $name {
            /// All codes known to this version, in ascending order.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// Returns the code's number in the wire format.
            #[must_use]
            pub const fn number(self) -> u16 {
                self as u16
            }

            /// The code with this number, if this version knows it.
            #[must_use]
            pub fn from_number(number: u16) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)*
                    _ => None,
                }
            }

            /// Returns the code's machine-readable name.
            #[must_use]
            pub const fn slug(self) -> &'static str {
                match self { $(Self::$variant => $slug,)* }
            }

            /// Returns a human-readable description.
            #[must_use]
            pub const fn text(self) -> &'static str {
                match self { $(Self::$variant => $text,)* }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.slug())
            }
        }
    };
}

/// Declares a frozen enum of codes, and a successor that also has the later ones.
macro_rules! growing_codes {
    ($(#[$doc:meta])* $frozen:ident { $($variant:ident = $number:literal, $slug:literal, $text:literal;)* }
     $(#[$successor_doc:meta])* later $successor:ident { $($later:tt)* }) => {
        codes! { $(#[$doc])* $frozen { $($variant = $number, $slug, $text;)* } }
        codes! {
            $(#[$successor_doc])* $successor { $($variant = $number, $slug, $text;)* $($later)* }
        }

        impl From<$frozen> for $successor {
            fn from(code: $frozen) -> Self {
                match code {
                    $($frozen::$variant => Self::$variant,)*
                }
            }
        }
    };
}

growing_codes! {
    /// The reason why the rules rejected a record.
    Refusal {
        KeyNotAuthorised = 100, "key-not-authorised", "A signing key may not sign this kind of record for this place.";
        KeyNotValidNow = 101, "key-not-valid-now", "A signing key is not valid at this time.";
        SequenceUsed = 102, "sequence-used", "The author has used this sequence number for another record.";
        SequenceTooOld = 103, "sequence-too-old", "The sequence number lies too far behind the author's newest one.";
        Expired = 104, "expired", "The record arrived after the deadline that its author set.";
        StageClosed = 105, "stage-closed", "A seal has closed this kind of record.";
        ScopeInvalid = 106, "scope-invalid", "The record's scope is not one this kind can have, or names a place that does not exist.";
        ContentInvalid = 107, "content-invalid", "The body breaks a rule of its kind.";
        NotReady = 108, "not-ready", "The election's definition is not complete yet.";
        SupersedesInvalid = 109, "supersedes-invalid",
            "The record corrects something that does not exist or may not be corrected this way.";
        DefinitionOrder = 110, "definition-order", "The definition part is not the next one.";
        DefinitionDigest = 111, "definition-digest", "The definition part differs from the digest in the genesis record.";
        GenesisInvalid = 112, "genesis-invalid", "The genesis record breaks a rule.";
        KeyAlreadyRegistered = 120, "key-already-registered", "The key is registered already, perhaps in another role.";
        PossessionInvalid = 121, "possession-invalid", "The holder's signature that shows possession of the key does not verify.";
        KeyUnacceptable = 122, "key-unacceptable", "The public key is not canonical, not on the curve, or of small order.";
        KeyRevoked = 123, "key-revoked", "A signing key has been revoked or replaced.";
        KeyUnknown = 124, "key-unknown", "A key to be revoked is not registered, or is revoked already.";
        RollOrder = 130, "roll-order", "The roll chunk is not the next one of its station, or its leaves are not ascending.";
        RollLeafMisplaced = 131, "roll-leaf-misplaced",
            "A voter to be struck off is not on this roll, or one to be added is already on a roll.";
        PhaseInvalid = 140, "phase-invalid", "The unit cannot go to this phase from the one it is in.";
        QuorumMissing = 141, "quorum-missing", "Fewer members of the unit signed than the quorum.";
        RollNotSealed = 142, "roll-not-sealed", "No unit opens before the roll is sealed.";
        UnitNotOpen = 150, "unit-not-open", "The unit is not open.";
        AttestationMissing = 151, "attestation-missing", "An online identification needs the registry's attestation.";
        AttestationInvalid = 152, "attestation-invalid", "The registry's attestation does not verify for this voter, unit and device.";
        AttestationExpired = 153, "attestation-expired", "The registry's attestation is too old, or from the future.";
        AttestationReused = 154, "attestation-reused", "The registry's attestation has been used before.";
        NotOnRoll = 155, "not-on-roll", "The voter is not on the roll of the station named.";
        AlreadyAdmitted = 156, "already-admitted", "The voter has been admitted before.";
        WrongStation = 157, "wrong-station", "The voter belongs to another station of the same constituency.";
        ModeMismatch = 158, "mode-mismatch", "The mode (local or remote) is not the one that fits the voter and the station.";
        VoidTargetInvalid = 159, "void-target-invalid", "The identification is not one that this unit admitted, or it is void already.";
        CellsInvalid = 160, "cells-invalid", "The cells are not exactly one per constituency in order, or a commitment is not a canonical group element.";
        BatchAfterLast = 161, "batch-after-last", "The unit's last batch has been recorded.";
        Embargo = 170, "embargo", "Counts may not appear in the clear before the embargo ends.";
        SmallCell = 171, "small-cell", "Counts may not be shown for so few ballots.";
        CoverageIncomplete = 172, "coverage-incomplete", "Not every unit's cell is in yet.";
        OpeningInvalid = 173, "opening-invalid", "The counts and blinding do not open the sum of the commitments.";
        OpeningExists = 174, "opening-exists", "This total has been opened already.";
        FormUnknown = 180, "form-unknown", "The form is not one of the election's.";
        LinesMissing = 181, "lines-missing", "The lines are not exactly those of the form, in order.";
        SealHeadUnknown = 190, "seal-head-unknown", "The seal's size and roots are not those of a checkpoint that was cut.";
        SealPremature = 191, "seal-premature", "Something that has to come before this seal is missing.";
        SealRootMismatch = 192, "seal-root-mismatch", "The root over admitted voters differs from the ledger's.";
        SealTallyMismatch = 193, "seal-tally-mismatch", "The tally's digest differs from the ledger's.";
        SealRollsOverlap = 194, "seal-rolls-overlap", "A voter is on the rolls of two stations.";
        SealUnitsDiffer = 195, "seal-units-differ", "The units that the seal names are not exactly those that never opened.";
        GovernanceQuorum = 200, "governance-quorum", "The organisations that signed do not satisfy the trust policy's quorum.";
        OrganisationUnknown = 201, "organisation-unknown", "The organisation is not one of the election's.";
        OrganisationConsent = 202, "organisation-consent", "The node's own organisation has not signed.";
        NodeIdUsed = 203, "node-id-used", "The node id has been used before; ids are never used again.";
        NodeKeyUsed = 204, "node-key-used", "A key of the node has a holder or a role already; keys are never used again.";
        NodeUnknown = 205, "node-unknown", "There is no such node, or it has been removed.";
        NodeRoleUnchanged = 206, "node-role-unchanged", "The node has this role already.";
        LastVoter = 207, "last-voter", "No voting node would be left.";
        TooManyNodes = 208, "too-many-nodes", "The cluster has, or had, as many nodes or keys of nodes as it may.";
        KeysUnchanged = 209, "keys-unchanged", "No key would change, or the batch key would change.";
        PolicyEpochOrder = 210, "policy-epoch-order", "The policy epoch is not the next one.";
        PolicyInvalid = 211, "policy-invalid", "The trust policy cannot be read, or names an organisation or a cosigner that the ledger does not.";
        PolicySplits = 212, "policy-splits",
            "Two quorums of the trust policy, or one of its quorums and one of the previous policy's, share too few \
             organisations.";
        ClusterEpochOrder = 213, "cluster-epoch-order", "The cluster epoch is not the next one.";
        ClusterEpochPlace = 214, "cluster-epoch-place",
            "The cluster epoch's size and roots are not those of the ledger before this entry.";
        ActUnknown = 220, "act-unknown", "The act that this record is about is not in the ledger.";
        TooManyActs = 221, "too-many-acts", "The ledger has as many such records as it may, or as many by this author.";
        CaseUnknown = 222, "case-unknown", "The case was not opened by any record.";
        CaseStateInvalid = 223, "case-state-invalid", "The case cannot go to this state from the one it is in, or not by this signer.";
        PieceUnknown = 230, "piece-unknown", "No piece of equipment with this serial number is in the inventory.";
        PieceKnown = 231, "piece-known", "A piece of equipment with this serial number is in the inventory already.";
        HoldersMissing = 240, "holders-missing", "The holders have not been named, or not all of them have tested their keys.";
        HoldersFixed = 241, "holders-fixed", "After the roll is sealed, only the holders' signing keys may change.";
        ProofCellsDiffer = 242, "proof-cells-differ", "The proof's cells are not hidden cells of the unit's hand protocol in force.";
        ProofInvalid = 243, "proof-invalid", "The proof that the hidden counts are valid does not verify.";
        TooManyProofs = 244, "too-many-proofs", "A cell already has three proofs.";
        ProofUnknown = 245, "proof-unknown", "The unit has no accepted cell proof with this id.";
        ComplaintUnfounded = 246, "complaint-unfounded", "The complaint does not show that the holder's share is invalid.";
        ComplaintExists = 247, "complaint-exists", "A complaint about this cell proof has already been accepted.";
        ReleasePremature = 248, "release-premature", "Totals cannot be released until voting is sealed and the embargo has ended.";
        ReleaseTooSmall = 249, "release-too-small", "The total, or its difference from the earlier release, covers too few ballots or stations.";
        ReleasesExhausted = 250, "releases-exhausted", "This total has already been released twice.";
        ReleaseSetUnknown = 252, "release-set-unknown", "The set of cells has not been proposed, has lapsed, or lacks the approvals for a sum.";
        ReleaseStepRepeated = 253, "release-step-repeated", "The holder has already taken this step for this set of cells.";
        SumInvalid = 254, "sum-invalid", "The holder's sum does not match the commitments of the released cells.";
        CommissionNotLate = 260, "commission-not-late", "A quorum can act without the commission only after the commission's deadline.";
        NoScanner = 261, "no-scanner", "The unit has no ballot scanner, or its scanner has failed.";
        TooManyProtocols = 262, "too-many-protocols", "The unit has filed eight hand protocols, plus one for each recount order.";
        VotingNotOver = 263, "voting-not-over", "Voting has not ended in every unit.";
        AdmissionsDiffer = 264, "admissions-differ", "The table differs from the voters whom the units admitted.";
        StepBackUnknown = 265, "step-back-unknown", "This entry is not the latest step back in the ledger's time.";
        SecondSignatureMissing = 280, "second-signature-missing", "A second organisation must also sign this record.";
        RevokedInFirstRound = 281, "revoked-in-first-round", "The key was revoked in the first round and cannot be registered again.";
        FirstRoundReceiptInvalid = 282, "first-round-receipt-invalid", "The receipt does not prove a revocation in this election's first round.";
        OutcomeUndecided = 290, "outcome-undecided", "A paper audit needs an outcome that the ballots have decided.";
        AuditUnknown = 291, "audit-unknown", "The ledger has no such audit plan, or the plan does not cover this unit.";
        AuditOutOfOrder = 292, "audit-out-of-order", "The plan must be published before the dice are rolled, and the dice must be rolled before ballots are counted.";
        AuditExists = 293, "audit-exists", "This outcome has already had its dice roll, or this unit has already been counted.";
    }
    /// The exact reason why a record is refused, as previews and nodes report it. An entry holds the
    /// [general](Self::general) reason, because [`Verdict`] is frozen.
    later RefusalKind {
        RevisionMissing = 300, "revision-missing", "The record states an outcome, so it must name the revision of the method that computed it.";
        OutcomeOutdated = 301, "outcome-outdated", "A protocol, total or act has changed since this outcome was computed. Draft the record again.";
        OutcomeFalse = 302, "outcome-false", "The stated outcome does not follow from the protocols and acts in force.";
        RevisionUnknown = 303, "revision-unknown", "This software does not know the revision of the method that the record names, so it cannot check the outcome.";
        RuleNotAuditable = 304, "rule-not-auditable", "Paper audits do not support this constituency's counting rule.";
        OrderNotNamed = 305, "order-not-named", "The protocol must be a recount under the unit's latest recount order in force. Draft it again.";
        ProtocolConfirmed = 306, "protocol-confirmed", "Two organisations have confirmed the unit's protocol, so its members can replace it only after a new recount order.";
        BoxUnused = 307, "box-unused", "The mobile box was declared unused, so a majority of the station's own members must sign.";
        KindNotTaken = 310, "kind-not-taken", "This type of ledger does not take such records.";
    }
}

impl RefusalKind {
    /// Returns the reason that an entry holds for this refusal.
    #[must_use]
    pub fn general(self) -> Refusal {
        match self {
            Self::OutcomeOutdated => Refusal::Expired,
            Self::OrderNotNamed | Self::ProtocolConfirmed => Refusal::SupersedesInvalid,
            Self::BoxUnused => Refusal::QuorumMissing,
            Self::KindNotTaken => Refusal::KeyNotAuthorised,
            _ => Refusal::from_number(self.number()).unwrap_or(Refusal::ContentInvalid),
        }
    }
}

codes! {
    /// The code of a flag. It identifies the irregularity that was found in an accepted record.
    FlagCode {
        ListTotalDiffers = 1, "list-total-differs", "The station's list total differs from the roll in the ledger.";
        CountersNotZero = 2, "counters-not-zero", "The zero report has a counter above zero.";
        BalanceBroken = 3, "balance-broken", "Identified voters differ from printed ballots less spoiled ones.";
        BatchNumberGap = 4, "batch-number-gap", "The batch's number does not follow the previous one's.";
        PapersAboveIdentified = 5, "papers-above-identified", "More ballots were counted than voters were identified.";
        HardRelationBroken = 6, "hard-relation-broken", "A hard control relation does not hold (detail: its number).";
        SoftRelationBroken = 7, "soft-relation-broken", "A soft control relation does not hold (detail: its number).";
        OutsideHours = 8, "outside-hours", "Outside the station's hours.";
        OfflineNotDeclared = 9, "offline-not-declared", "Identified offline outside a declared offline phase.";
        OfflineCollision = 10, "offline-collision",
            "Identified offline although admitted before (detail: entry number of the first admission).";
        OfflineForeignVoter = 11, "offline-foreign-voter", "Identified offline although not on this station's own roll.";
        CounterGap = 12, "counter-gap", "The device's counter does not follow its previous one.";
        ClosingDigestMismatch = 13, "closing-digest-mismatch", "The machine protocol is not the one whose digest the closing record carried.";
        UnitNotOpen = 14, "unit-not-open", "The unit is not open.";
        CountersDiffer = 15, "counters-differ", "The closing counters differ from the ledger's figures for this unit.";
        LateIdentification = 16, "late-identification", "More offline identifications than the cap allows.";
        PapersDiffer = 17, "papers-differ", "The protocol's ballots differ from those in the unit's ballot batches.";
        OpeningDiffers = 18, "opening-differs", "The machine protocol's counts differ from the opened total.";
        Dissent = 19, "dissent", "The protocol names dissenting members.";
        Correction = 20, "correction", "This protocol replaces an earlier one (detail: its entry number).";
        ActNumberUsed = 21, "act-number-used",
            "The issuer has given this number to another act (detail: its entry number).";
        IssuerBelowTarget = 22, "issuer-below-target",
            "The act sets aside an act of a higher authority (detail: its entry number).";
        SeatsDiffer = 23, "seats-differ", "Those declared elected are not those whom the ledger computes.";
        LotNotDue = 24, "lot-not-due", "No tie between these candidates decides a seat.";
        SuccessionDiffers = 25, "succession-differs",
            "The vacant seat goes to a different candidate from the one that the seat rule selects.";
        DeadlinePassed = 26, "deadline-passed", "The case was decided after its deadline (detail: the deadline, ms).";
        CasesOpen = 27, "cases-open", "Results are sealed while cases are undecided (detail: how many).";
        RemoteTotalReopened = 28, "remote-total-reopened",
            "This total replaces an earlier one, after units were annulled or reinstated (detail: the earlier one's \
             entry number).";
        CountersFell = 29, "counters-fell", "A counter is below what the unit reported before.";
        BoxNotBack = 30, "box-not-back", "Voting is closed while the mobile box has not been reported back.";
        SealsDiffer = 31, "seals-differ", "The seals are not those with which the box left, or with which voting was suspended.";
        EquipmentUnknown = 32, "equipment-unknown", "The replaced item was not among the unit's equipment.";
        CopyOfOtherVersion = 33, "copy-of-other-version", "The protocol referred to is not in force in this unit.";
        CopyDiffers = 34, "copy-differs", "Figures on the copy are not those of the protocol in force (detail: how many).";
        Transcribed = 35, "transcribed", "Typed in from a paper protocol.";
        RecountNotOrdered = 36, "recount-not-ordered", "No act in force orders a recount of this unit's ballots.";
        CorrectionUnexplained = 37, "correction-unexplained", "The correction gives no reason.";
        SourceVoid = 38, "source-void", "The table sums records that are not in force, do not belong to it or are there twice (detail: how many).";
        SummaryDiffers = 39, "summary-differs", "Figures of the table are not the sums of what it names (detail: how many).";
        SummaryIncomplete = 40, "summary-incomplete", "The table does not cover every unit (detail: how many are missing).";
        NotTheHolder = 41, "not-the-holder",
            "Nobody responsible for this piece of equipment signed (detail: entry number of its last event).";
        CustodyOrder = 42, "custody-order",
            "This event cannot follow the equipment's previous event (detail: that event's entry number).";
        ReadinessIncomplete = 43, "readiness-incomplete",
            "Items on the readiness checklist failed or were not checked (detail: how many).";
        LostKeyValid = 44, "lost-key-valid", "The key in a lost device is still valid.";
        EquipmentNotDeployed = 45, "equipment-not-deployed", "The inventory does not have this equipment in this unit (detail: how many pieces).";
        LateAddition = 46, "late-addition", "Voters came onto the roll after it was sealed (detail: how many).";
        OnSeveralRolls = 47, "on-several-rolls", "Voters are on the rolls of several stations (detail: how many).";
        ClosedByCommission = 48, "closed-by-commission", "The commission closed the unit (detail: the reason's number).";
        Reopened = 49, "reopened", "Voting resumed in a unit that was closed.";
        UnitsNeverOpened = 50, "units-never-opened", "Units never opened (detail: how many).";
        ShareInvalid = 51, "share-invalid",
            "A unit gave a holder an invalid share (detail: entry number of the cell proof).";
        SecondRelease = 52, "second-release", "Totals are released for the second time (detail: how many).";
        CellDiffers = 57, "cell-differs", "The protocol's ballots for a constituency differ from the scanner's (detail: the first such constituency).";
        BallotsAboveAdmitted = 58, "ballots-above-admitted", "The protocol has more ballots for a constituency than the unit admitted voters from it (detail: the first such constituency).";
        AboveCapacity = 59, "above-capacity", "The ballots for a constituency exceed the capacity of this unit (detail: the first such constituency).";
        ProtocolsAboveAdmitted = 60, "protocols-above-admitted", "Earlier protocols have more ballots for a constituency than their units admitted voters from it (detail: how many).";
        ProtocolsAboveCapacity = 61, "protocols-above-capacity", "Earlier protocols exceed the capacity of their units (detail: how many).";
        ScannerFailed = 62, "scanner-failed", "The ballot scanner failed, so the unit has only a hand count.";
        WithoutCommission = 63, "without-commission", "A quorum of organisations acted in place of the commission.";
        TimeSteppedBack = 64, "time-stepped-back", "The entry is dated before the previous one (detail: that entry's time, ms).";
        ComplaintLate = 73, "complaint-late", "The complaint was filed after the deadline (detail: the deadline, ms).";
        ResultLate = 74, "result-late", "The results were sealed after the deadline (detail: the deadline, ms).";
        AuditCountDiffers = 75, "audit-count-differs", "The audit board's count differs from the protocol (detail: how many figures and hidden cells differ).";
        BallotsUnusable = 76, "ballots-unusable", "The audit board could not count the ballots (detail: 2 if ballots are missing, 3 if seals are broken).";
        LateMemberKeys = 77, "late-member-keys", "Organisations registered members' keys for a unit that had already opened (detail: how many).";
        ReleaseRepaired = 78, "release-repaired", "Unopened totals are released again without their invalid shares (detail: how many).";
        SurplusBallots = 79, "surplus-ballots", "The protocol has more ballots than voters who took part (detail: the voters).";
        AboveCeiling = 80, "above-ceiling", "There are more ballots than the declared ceiling (detail: the ceiling).";
        AfterVotingSeal = 81, "after-voting-seal", "Arrived after the Voting seal, and changes no figure unless two organisations confirm it.";
        PossibleDoubleVote = 82, "possible-double-vote", "Names a voter who was identified before, which proves nothing unless two organisations confirm it (detail: entry number of the first admission).";
    }
}

impl FlagCode {
    /// Returns a flag with this code and the given detail.
    #[must_use]
    pub const fn with(self, detail: u64) -> Flag {
        Flag { code: self as u16, detail }
    }
}

/// A flag: a rule that an accepted record breaks, with one number that gives further detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(array)]
pub struct Flag {
    /// The [`FlagCode`], as a number.
    #[n(0)]
    pub code: u16,
    /// An extra value whose meaning depends on the flag's `code`. It is 0 for flags that have no such detail.
    #[n(1)]
    pub detail: u64,
}

impl Flag {
    /// Creates a flag whose detail is 0.
    #[must_use]
    pub const fn new(code: FlagCode) -> Self {
        Self { code: code as u16, detail: 0 }
    }

    /// Creates a flag with the given detail.
    #[must_use]
    pub const fn with(code: FlagCode, detail: u64) -> Self {
        Self { code: code as u16, detail }
    }
}

/// The outcome of judging a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The record is accepted and takes effect. It has one flag for each irregularity, sorted in ascending order.
    Accepted(Vec<Flag>),
    /// The record is stored in the ledger but has no effect.
    Refused(Refusal),
}

impl Verdict {
    /// Returns whether the record was accepted, with or without flags.
    #[must_use]
    pub const fn is_accepted(&self) -> bool {
        matches!(self, Self::Accepted(_))
    }

    /// Returns the verdict's number: 0 for accepted, 1 for accepted with flags, 2 for rejected.
    #[must_use]
    pub fn number(&self) -> u8 {
        match self {
            Self::Accepted(flags) if flags.is_empty() => 0,
            Self::Accepted(_) => 1,
            Self::Refused(_) => 2,
        }
    }

    /// Returns the rejection code, or 0 if the record was accepted.
    #[must_use]
    pub fn code(&self) -> u16 {
        match self {
            Self::Accepted(_) => 0,
            Self::Refused(refusal) => refusal.number(),
        }
    }

    /// Returns the flags. A rejected record has none.
    #[must_use]
    pub fn flags(&self) -> &[Flag] {
        match self {
            Self::Accepted(flags) => flags,
            Self::Refused(_) => &[],
        }
    }

    /// Returns the leaf of the record that a correction replaced. It need not be the record that the correction names,
    /// which may never have been sent.
    #[must_use]
    pub fn replaced_leaf(&self) -> Option<u64> {
        self.flags().iter().find(|flag| flag.code == FlagCode::Correction.number()).map(|flag| flag.detail)
    }

    /// Builds a verdict from the numbers stored in entries and promises. Returns `None` if they are unknown or
    /// inconsistent.
    #[must_use]
    pub fn from_parts(number: u8, code: u16, flags: Vec<Flag>) -> Option<Self> {
        let known = flags.iter().all(|flag| FlagCode::from_number(flag.code).is_some());
        let verdict = match (number, code) {
            (0 | 1, 0) if known => Self::Accepted(flags),
            (2, code) if flags.is_empty() => Self::Refused(Refusal::from_number(code)?),
            _ => return None,
        };
        (verdict.number() == number).then_some(verdict)
    }
}

impl std::fmt::Display for Verdict {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Accepted(flags) if flags.is_empty() => f.write_str("accepted"),
            Self::Accepted(flags) => {
                f.write_str("accepted with flags")?;
                for flag in flags {
                    let name = FlagCode::from_number(flag.code).map_or("unknown", FlagCode::slug);
                    write!(f, " {name}")?;
                }
                Ok(())
            }
            Self::Refused(refusal) => write!(f, "refused: {refusal}"),
        }
    }
}
