//! Decides whether a page may leave its author's machine, and whether a node may keep and serve it.
//!
//! Nobody can tell what an image shows, so an image of a unit's paper is assumed to show every count on that paper.
//! Clients apply [`Secrecy::check`] before they send, because a node's operator must not see hidden counts either.

use super::{MediaType, Page, PageRole};
use crate::kinds::{Case, CaseState, Content, Kind, Protocol, ProtocolBasis};
use crate::record::Record;

/// The restrictions on one record's document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Secrecy {
    /// An act or a decision. Its author encrypts it if it contains personal data.
    Public,
    /// A complaint, or another step of a case that is not a decision. It must be encrypted.
    PartiesOnly,
    /// An image of a unit's paper.
    Unit(UnitSecrecy),
}

/// Which of a unit's counts are not public. A count is treated as hidden until the ledger shows otherwise.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnitSecrecy {
    /// Whether the unit's counts are still under embargo.
    pub is_embargoed: bool,
    /// Whether the counts for the unit's own constituency are hidden.
    pub hides_own_counts: bool,
    /// Whether the unit has ballots for other constituencies, whose counts are always hidden.
    pub hides_remote_counts: bool,
    /// Whether the scanner's counts are withheld.
    pub withholds_scanner_counts: bool,
}

/// The reason why a page may not be sent or served.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("withheld")]
pub enum Withheld {
    /// The embargo has not ended.
    #[error("the image is withheld until the embargo ends")]
    Embargo,
    /// The paper may show the counts of a hidden cell.
    #[error("the image is withheld because it may show counts that are hidden to keep the ballot secret")]
    HiddenCounts,
    /// The page is a scanner's report, and the ledger does not show the scanner's counts.
    #[error("the scanner's report is withheld until the scanner's counts are public")]
    ScannerCounts,
    /// A complaint was not encrypted.
    #[error("a complaint must be encrypted to its parties before it is sent")]
    NotEncrypted,
    /// A unit's paper was filed as text, or was encrypted.
    #[error("a protocol must be a JPEG or PNG image or a PDF file")]
    WrongType,
    /// The organisations took the file down.
    #[error("this file has been taken down")]
    TakenDown,
}

impl Withheld {
    /// Returns the reason's name in JSON.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Embargo => "embargo",
            Self::HiddenCounts => "hidden-counts",
            Self::ScannerCounts => "scanner-counts",
            Self::NotEncrypted => "not-encrypted",
            Self::WrongType => "wrong-type",
            Self::TakenDown => "taken-down",
        }
    }
}

impl Secrecy {
    /// Checks that a page may be sent to a node and kept there. Unless it is encrypted, anyone may then read it.
    ///
    /// # Errors
    /// Returns the reason why the page must stay with its author.
    pub fn check(&self, page: &Page) -> Result<(), Withheld> {
        match self {
            Self::Public => Ok(()),
            Self::PartiesOnly if page.media == MediaType::Encrypted => Ok(()),
            Self::PartiesOnly => Err(Withheld::NotEncrypted),
            // The counts in a short text could be guessed from its digest.
            Self::Unit(_) if !page.media.is_image() && page.media != MediaType::Pdf => Err(Withheld::WrongType),
            Self::Unit(unit) if unit.is_embargoed => Err(Withheld::Embargo),
            Self::Unit(unit) if unit.hides_own_counts || (unit.hides_remote_counts && !page.is_own_sheet) => {
                Err(Withheld::HiddenCounts)
            }
            Self::Unit(unit) if unit.withholds_scanner_counts && page.role == PageRole::ScannerReport => {
                Err(Withheld::ScannerCounts)
            }
            Self::Unit(_) => Ok(()),
        }
    }

    /// Returns the restrictions on images of a hand protocol, for a caller that does not have the ledger's state.
    /// `home` is the station's own constituency.
    #[must_use]
    pub fn from_protocol(hand: &Protocol, home: u32, is_embargoed: bool, shows_scanner_counts: bool) -> Self {
        let hidden = HiddenCells::new(hand.cells.iter().map(|cell| (cell.constituency, cell.papers)), home);
        Self::Unit(UnitSecrecy {
            is_embargoed,
            hides_own_counts: hidden.own,
            hides_remote_counts: hidden.remote,
            withholds_scanner_counts: !shows_scanner_counts,
        })
    }

    /// Returns the restrictions on the document of a record that the ledger has accepted, if the record alone decides
    /// them. That is so for acts, cases and hand protocols.
    #[must_use]
    pub fn from_accepted(record: &Record) -> Option<Self> {
        match Kind::from_number(record.kind)? {
            Kind::LegalAct => Some(Self::Public),
            Kind::Case => Content::decode_as::<Case>(record).ok().map(|case| Self::from_case(&case)),
            Kind::Protocol => {
                let body = Content::decode_as::<Protocol>(record).ok()?;
                // The ledger accepts no counts before the embargo ends, and shown counts have no cell.
                (body.basis != ProtocolBasis::Machine).then_some(Self::Unit(UnitSecrecy {
                    is_embargoed: false,
                    hides_own_counts: body.counts.is_empty(),
                    hides_remote_counts: body.cells.iter().any(|cell| cell.papers > 0),
                    withholds_scanner_counts: true,
                }))
            }
            _ => None,
        }
    }

    /// Returns the restrictions on the document of one step in a case.
    #[must_use]
    pub(crate) fn from_case(case: &Case) -> Self {
        match CaseState::from_number(case.state) {
            Some(CaseState::Granted | CaseState::Dismissed) => Self::Public,
            _ => Self::PartiesOnly,
        }
    }
}

/// Which cells of a hand protocol hide at least one ballot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, minicbor::Encode, minicbor::Decode)]
#[cbor(array)]
pub(super) struct HiddenCells {
    #[n(0)]
    pub(super) own: bool,
    #[n(1)]
    pub(super) remote: bool,
}

impl HiddenCells {
    /// Classifies cells, each given as a constituency and its number of ballots.
    pub(super) fn new(cells: impl Iterator<Item = (u32, u32)>, home: u32) -> Self {
        cells.filter(|(_, ballots)| *ballots > 0).fold(Self::default(), |hidden, (constituency, _)| Self {
            own: hidden.own || constituency == home,
            remote: hidden.remote || constituency != home,
        })
    }
}
