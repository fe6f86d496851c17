//! The minimal library needed to verify a Tamga ledger's checkpoints and receipts.
//!
//! Verification starts from a pinned genesis digest and ends with proof that an entry is in the ledger:
//!
//! ```text
//! genesis record ─► Trust ─► History (decisions about who cosigns) ─► current Trust ─► Receipt ─► VerifiedReceipt
//! ```
//!
//! ```no_run
//! use std::fs;
//! use tamga_proof::history::History;
//! use tamga_proof::ids::ElectionId;
//! use tamga_proof::receipt::Receipt;
//! use tamga_proof::trust::Trust;
//!
//! // Only the election id has to come from a trusted source. The other files are verified against it.
//! let pinned: ElectionId = fs::read_to_string("election-id.txt")?.trim().parse()?;
//! let history = History::from_bytes(&fs::read("history")?)?;
//! let trust = Trust::from_entry(&fs::read("genesis")?, &pinned)?.follow(&history)?;
//!
//! let receipt = Receipt::from_bytes(&fs::read("protocol.receipt")?)?.verify(&trust)?;
//! println!("record {} is entry {}: {:?}", receipt.record_id(), receipt.leaf().get(), receipt.entry().verdict);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Read the modules in this order. Each one uses only the modules above it.
//!
//! | layer | modules | contents |
//! |---|---|---|
//! | bytes | [`codec`], [`code`], [`ids`], [`sign`] | canonical CBOR, typed codes, identifiers, signatures |
//! | mathematics | [`tree`] | two Merkle trees and their proofs |
//! | checkpoints | [`note`], [`policy`], [`checkpoint`] | signed notes, trust policies, verified sizes and roots |
//! | records | [`record`], [`verdict`], [`entry`], [`submission`] | signed records and the leaf format |
//! | operators | [`genesis`], [`governance`], [`nodes`] | the genesis record, later decisions, the node registry |
//! | proofs | [`trust`], [`receipt`], [`history`], [`promise`] | trust state, inclusion proofs, nodes' promises |
//!
//! This crate does not judge records; an audit (`tamga_ledger::audit`) checks whether verdicts are correct. It holds no
//! election state and uses no disk, sockets, clock or threads.

/// Defines an enum whose variants are numbered in the wire format. Each number is written once, and the macro derives
/// the lookup by number, the list of variants and the CBOR encoding.
#[macro_export]
macro_rules! numbered {
    (@code $name:ident u8) => {
        impl $name {
            /// Returns the variant as the field of a record's body.
            #[must_use]
            pub const fn code(self) -> $crate::code::Code<Self> {
                $crate::code::Code::from_number(self as u8)
            }
        }

        impl $crate::code::WireNumber for $name {
            fn from_wire(number: u8) -> Option<Self> {
                Self::from_number(number)
            }

            fn to_wire(self) -> u8 {
                self as u8
            }
        }
    };
    (@code $name:ident $wider:ident) => {};
    ($(#[$meta:meta])* pub enum $name:ident: $number_type:ident {
        $($(#[$variant_meta:meta])* $variant:ident = $number:literal,)+
    }) => {
        $(#[$meta])*
        #[repr($number_type)]
        pub enum $name {
            $($(#[$variant_meta])* $variant = $number,)+
        }

        impl $name {
            /// All variants, in ascending numeric order.
            pub const ALL: [Self; [$($number),+].len()] = [$(Self::$variant),+];

            /// Returns the variant with this number, or `None` if this version does not know it.
            #[must_use]
            pub const fn from_number(number: $number_type) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)+
                    _ => None,
                }
            }
        }

        $crate::numbered!(@code $name $number_type);

        impl<C> minicbor::Encode<C> for $name {
            fn encode<W: minicbor::encode::Write>(
                &self,
                encoder: &mut minicbor::Encoder<W>,
                context: &mut C,
            ) -> Result<(), minicbor::encode::Error<W::Error>> {
                minicbor::Encode::encode(&(*self as $number_type), encoder, context)
            }
        }

        impl<'b, C> minicbor::Decode<'b, C> for $name {
            fn decode(decoder: &mut minicbor::Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
                let number = <$number_type as minicbor::Decode<'b, C>>::decode(decoder, context)?;
                Self::from_number(number).ok_or_else(|| minicbor::decode::Error::message("a number without a meaning"))
            }
        }
    };
}

pub mod checkpoint;
pub mod code;
pub mod codec;
pub mod entry;
pub mod genesis;
pub mod governance;
pub mod history;
pub mod ids;
pub mod nodes;
pub mod note;
pub mod policy;
pub mod promise;
pub mod receipt;
pub mod record;
pub mod sign;
pub mod submission;
pub mod tree;
pub mod trust;
pub mod verdict;
