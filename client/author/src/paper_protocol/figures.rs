//! The fields of a paper protocol, and the figures that were typed into them. The station journal stores both.

use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A field of the paper protocol: a line of the form, or a position on the ballot of a constituency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(array)]
pub struct Field {
    /// The constituency whose ballot this field belongs to, or 0 for a line of the form.
    #[n(0)]
    pub constituency: u32,
    /// The zero-based index of the line or ballot position.
    #[n(1)]
    pub place: u32,
}

/// The figures that were typed in from the paper protocol, by field.
pub type Figures = BTreeMap<Field, u32>;
