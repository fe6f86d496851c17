//! Record kinds, their numbers, and the trait that all record bodies implement.
//!
//! A verifier only needs to understand two bodies: [`crate::genesis::Election`] and [`crate::governance::Governance`].
//! The others are defined in the `tamga-ledger` crate, next to the rules that judge them.

use crate::codec::{self, CodecError};
use minicbor::{Decode, Encode};

crate::numbered! {
    /// The kind of a record. The numbers are part of the format, and the gaps are reserved for future kinds.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Kind: u16 {
        /// The genesis record, at leaf 0.
        Election = 1,
        /// A part of the election definition: constituencies, stations, forms or the seat allocation rule.
        DefinitionPart = 2,
        /// Registers one or more public keys.
        Key = 3,
        /// Revokes one or more registered keys.
        KeyRevocation = 4,
        /// A part of one station's roll.
        RollChunk = 5,
        /// Removes voters from a station's roll or adds voters to it.
        RollAmendment = 6,
        /// A change in a unit's status, such as opening or closing.
        StationPhase = 7,
        /// A voter was identified.
        Identification = 8,
        /// An identified voter did not receive a ballot.
        IdentificationVoid = 9,
        /// Commitments to the ballots that a scanner has counted since its last batch.
        BallotBatch = 10,
        /// Reveals the total counts behind the summed commitments of several cells.
        TotalOpening = 11,
        /// A polling station's protocol (its results form).
        Protocol = 12,
        /// A statement about a protocol by an observer, an organisation or a commission member.
        Countersign = 13,
        /// A table that sums protocols.
        SummaryTable = 15,
        /// A decision of a commission or a court.
        LegalAct = 16,
        /// A step in the handling of a complaint, an incident or a disputed identification.
        Case = 17,
        /// An event in the custody of a piece of equipment.
        Custody = 18,
        /// A decision of the organisations about their nodes, keys or trust policy.
        Governance = 20,
        /// A stage seal, which closes one stage of the election.
        Seal = 21,
        /// Counts of the submissions that a node refused without recording them in the ledger.
        RefusalSummary = 22,
        /// The commission closes a unit. Requires rules version 2.
        UnitClosure = 23,
        /// A signer's statement about itself, such as which program a node runs. Requires rules version 2.
        Statement = 24,
        /// Appoints the holders: the parties that receive encrypted shares of hidden cells. Requires rules version 4.
        Holders = 25,
        /// Proves a unit's hidden cells valid, and carries their encrypted shares. Requires rules version 4.
        CellProof = 26,
        /// A holder's evidence that its share is invalid. Requires rules version 4.
        ShareComplaint = 27,
        /// A holder proposes or approves a set of hidden cells to add up, or publishes the sum of its shares for that
        /// set. Requires rules version 4.
        Release = 28,
        /// Announces the id of a protocol that cannot be submitted until the embargo ends. Requires rules version 4.
        ProtocolNotice = 29,
        /// States whether a unit has a working scanner, or declares that a mobile box was not used. Requires rules
        /// version 4.
        UnitSetup = 30,
        /// Starts a paper audit, and freezes the results that it checks. Requires rules version 4.
        AuditPlan = 31,
        /// The public dice roll that seeds a paper audit's draw. Requires rules version 4.
        AuditSeed = 32,
        /// A part of the admission table, which counts each unit's visitors by constituency. Requires rules version 4.
        AdmissionTable = 33,
        /// An audit board's count of one unit's paper ballots. Requires rules version 4.
        AuditCount = 34,
        /// Replaces keys of a station's members, devices or scanners. Requires rules version 4.
        KeyReplacement = 35,
        /// A constituency's remote votes in a ledger of protocols, as one unproven total. Requires rules version 6.
        RemoteTotal = 36,
        /// The scan of a protocol that was filed earlier. Requires rules version 6.
        ProtocolScan = 37,
        /// The figures that the commission published for a station, as imported into a parallel count. Requires rules
        /// version 6.
        OfficialFigures = 38,
        /// An organisation's vote to stop serving a file. Requires rules version 6.
        Takedown = 39,
    }
}

impl Kind {
    /// Returns the default format version for this kind's body. This is the version of the body type that has the same
    /// name as the kind. For other body types, use [`Body::VERSION`].
    #[must_use]
    pub const fn version(self) -> u16 {
        1
    }

    /// Returns the first rules version that accepts this record kind with the given body format `version`. Returns
    /// `None` if the kind has no such format version.
    #[must_use]
    pub const fn rules_of(self, version: u16) -> Option<u32> {
        match (self, version) {
            (Self::UnitClosure | Self::Statement, 1) | (Self::Seal, 2) => Some(2),
            (Self::Holders | Self::CellProof | Self::ShareComplaint | Self::Release, 1) => Some(4),
            (Self::KeyRevocation | Self::SummaryTable, 2) => Some(4),
            (Self::ProtocolNotice | Self::UnitSetup | Self::AdmissionTable, 1) => Some(4),
            (Self::AuditPlan | Self::AuditSeed | Self::AuditCount | Self::KeyReplacement, 1) => Some(4),
            (Self::Key | Self::Countersign | Self::AuditPlan | Self::AuditCount, 2) => Some(5),
            (Self::Protocol | Self::LegalAct, 2) | (Self::Seal | Self::AuditPlan, 3) => Some(6),
            (Self::RemoteTotal | Self::ProtocolScan | Self::OfficialFigures | Self::Takedown, 1) => Some(6),
            (_, 1) => Some(1),
            _ => None,
        }
    }

    /// The confidentiality class of this kind's confidential body, if the kind has one.
    #[must_use]
    pub const fn confidential_class(self) -> Option<ConfidentialClass> {
        match self {
            Self::Identification => Some(ConfidentialClass::UntilVotingSeal),
            Self::CellProof => Some(ConfidentialClass::Shares),
            _ => None,
        }
    }
}

/// A confidentiality class, which determines who may see a confidential body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum ConfidentialClass {
    /// Class V: visible to nodes immediately, and to the public after the Voting seal.
    UntilVotingSeal = 1,
    /// Class C: visible to the commission and to courts.
    CommissionAndCourt = 2,
    /// Class S: encrypted shares. Nodes serve each ciphertext only to its holder, and never publish it.
    Shares = 3,
}

/// Maximum size of a confidential body, except for encrypted shares ([`crate::submission::SHARES_BYTES_MAX`]).
pub const CONFIDENTIAL_BYTES_MAX: usize = 16 * 1024;

/// The body of a record of a particular kind.
pub trait Body: Encode<()> + for<'b> Decode<'b, ()> + Sized {
    /// The record kind that this body belongs to.
    const KIND: Kind;
    /// The format version of this body, which is numbered separately for each record kind.
    const VERSION: u16 = 1;

    /// Decodes one version of the body from canonical bytes. Readers use `Content` in `tamga-ledger`, which knows every
    /// version.
    ///
    /// # Errors
    /// Returns the same errors as [`codec::decode`].
    fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
        codec::decode(bytes, super::RECORD_BYTES_MAX)
    }

    /// Encodes the body canonically.
    fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }
}

/// A title in three languages: Kyrgyz, Russian and English.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Title {
    /// The text in Kyrgyz.
    #[n(0)]
    pub ky: String,
    /// The text in Russian.
    #[n(1)]
    pub ru: String,
    /// The text in English.
    #[n(2)]
    pub en: String,
}
