//! The former names of public items, kept so that existing programs still compile. Do not use them in new code.

use crate::author::{AuthorError, Draft};
use crate::counting::{DrillAnswer, HolderError, HolderList, OpeningKey};
use crate::document::Problems;
use crate::election::{DefinitionFolder, ElectionFile, ElectionPlan, GenesisField, GenesisValues};
use crate::registry::{NumberError, PersonalNumber};
use ed25519_dalek::SigningKey;
use std::path::Path;
use tamga_platform::disk::Disk;

pub(crate) mod author {
    pub use crate::author::RecordBuilder as Scribe;
}

pub(crate) mod counting {
    pub use crate::counting::DrillAnswer as Answer;
    pub use crate::counting::HolderList as Holders;
}

pub(crate) mod document {
    pub use crate::document::FileLocation as Where;
    pub use crate::document::TextOrNumber as Item;
    pub use crate::document::WithSpan as At;
}

pub(crate) mod election {
    pub use crate::election::DefinitionFolder as Folder;
    pub use crate::election::DefinitionSource as Files;
    pub use crate::election::GenesisField as Figure;
    pub use crate::election::GenesisValues as Stated;
    pub use crate::election::PollingHours as Voting;
    pub use crate::election::SecondRoundDecree as Appointed;
    pub use crate::election::ShippedForm as Shipped;
}

pub(crate) mod protocols {
    pub use crate::protocols::CheckReport as Report;
    pub use crate::protocols::MalformedReason as Malformed;
    pub use crate::protocols::RowLocation as Place;
    pub use crate::protocols::TableFinding as Finding;
}

impl Draft {
    #[doc(hidden)]
    pub fn numbered(self, sequence: u64) -> Result<Self, AuthorError> {
        self.with_sequence(sequence)
    }
}

impl OpeningKey {
    #[must_use]
    #[doc(hidden)]
    pub fn of(record: &SigningKey) -> Self {
        Self::from_record_key(record)
    }
}

impl HolderList {
    #[doc(hidden)]
    pub fn opened(&self, answer: &DrillAnswer) -> Result<usize, HolderError> {
        self.verify_answer(answer)
    }
}

impl ElectionFile {
    #[doc(hidden)]
    pub fn shipped(code: &str) -> Result<Self, Problems> {
        Self::from_shipped(code)
    }
}

impl ElectionPlan {
    #[doc(hidden)]
    pub fn shipped(code: &str) -> Result<Self, Problems> {
        Self::from_shipped(code)
    }
}

impl<'a> DefinitionFolder<'a> {
    #[must_use]
    #[doc(hidden)]
    pub fn of(disk: &'a dyn Disk, file: &Path) -> (Self, String) {
        Self::from_main_file(disk, file)
    }
}

impl GenesisValues {
    #[must_use]
    #[doc(hidden)]
    pub fn of(value_of: impl Fn(GenesisField) -> Option<String>) -> Self {
        Self::from_fn(value_of)
    }
}

impl PersonalNumber {
    #[doc(hidden)]
    pub fn typed(text: &str) -> Result<Self, NumberError> {
        Self::parse_grouped(text)
    }
}
