//! Custom encodings for state fields that have no CBOR implementation or have millions of elements. A field selects one
//! of these modules with `#[cbor(with = "…")]`.

use minicbor::bytes::{ByteArray, ByteSlice};
use minicbor::decode::{Decode, Decoder, Error as DecodeError};
use minicbor::encode::{Encode, Encoder, Error, Write};

/// Encodes an `Arc` as its contents.
pub(crate) mod arc {
    use super::*;
    use std::sync::Arc;

    pub(crate) fn encode<C, T: Encode<C>, W: Write>(
        value: &Arc<T>,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), Error<W::Error>> {
        T::encode(value, encoder, context)
    }

    pub(crate) fn decode<'b, C, T: Decode<'b, C>>(
        decoder: &mut Decoder<'b>,
        context: &mut C,
    ) -> Result<Arc<T>, DecodeError> {
        T::decode(decoder, context).map(Arc::new)
    }
}

/// Encodes an `Option<Arc<T>>` as if it were an `Option<T>`.
pub(crate) mod optional_arc {
    use super::*;
    use std::sync::Arc;

    pub(crate) fn encode<C, T: Encode<C>, W: Write>(
        value: &Option<Arc<T>>,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), Error<W::Error>> {
        value.as_deref().encode(encoder, context)
    }

    pub(crate) fn decode<'b, C, T: Decode<'b, C>>(
        decoder: &mut Decoder<'b>,
        context: &mut C,
    ) -> Result<Option<Arc<T>>, DecodeError> {
        Ok(Option::<T>::decode(decoder, context)?.map(Arc::new))
    }
}

/// Encodes each leaf index in four bytes. This saves space, because a national election has millions of them.
pub(crate) mod leaves {
    use super::*;

    pub(crate) fn encode<C, W: Write>(
        leaves: &[u32],
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), Error<W::Error>> {
        let bytes: Vec<u8> = leaves.iter().flat_map(|leaf| leaf.to_le_bytes()).collect();
        encoder.bytes(&bytes)?.ok()
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Vec<u32>, DecodeError> {
        let (leaves, []) = decoder.bytes()?.as_chunks::<4>() else {
            return Err(DecodeError::message("a part of a leaf"));
        };
        Ok(leaves.iter().map(|leaf| u32::from_le_bytes(*leaf)).collect())
    }
}

/// Encodes a commitment as a 32-byte compressed point. After decoding, the point is decompressed only when it is needed
/// ([`Commitment::from_trusted_bytes`]).
pub(crate) mod commitment {
    use super::*;
    use crate::commitment::Commitment;

    pub(crate) fn encode<C, W: Write>(
        commitment: &Commitment,
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), Error<W::Error>> {
        encoder.bytes(&commitment.to_bytes())?.ok()
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Commitment, DecodeError> {
        ByteArray::<32>::decode(decoder, context).map(|bytes| Commitment::from_trusted_bytes(*bytes))
    }
}

/// Encodes a protocol's cells: the number of ballots and their commitment, by constituency.
pub(crate) mod cells {
    use super::*;
    use crate::commitment::Commitment;
    use std::collections::BTreeMap;

    type Cells = BTreeMap<u32, (u32, Commitment)>;

    pub(crate) fn encode<C, W: Write>(
        cells: &Cells,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), Error<W::Error>> {
        encoder.array(cells.len() as u64)?;
        for (constituency, (papers, commitment)) in cells {
            (constituency, papers, ByteArray::from(commitment.to_bytes())).encode(encoder, context)?;
        }
        Ok(())
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Cells, DecodeError> {
        let cells: Vec<(u32, u32, ByteArray<32>)> = Decode::decode(decoder, context)?;
        let cell = |(constituency, papers, bytes): (u32, u32, ByteArray<32>)| {
            (constituency, (papers, Commitment::from_trusted_bytes(*bytes)))
        };
        Ok(cells.into_iter().map(cell).collect())
    }
}

/// Encodes the frontier (right edge) of the two Merkle trees in its canonical form.
pub(crate) mod frontier {
    use super::*;
    use crate::tree::TwinFrontier;

    pub(crate) fn encode<C, W: Write>(
        frontier: &TwinFrontier,
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), Error<W::Error>> {
        encoder.bytes(&frontier.to_bytes())?.ok()
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<TwinFrontier, DecodeError> {
        let bytes = <&ByteSlice>::decode(decoder, context)?;
        TwinFrontier::from_bytes(bytes).map_err(|error| DecodeError::message(error.to_string()))
    }
}

/// Encodes tree heads, each as a size and both roots.
pub(crate) mod heads {
    use super::*;
    use crate::tree::{Hash, Roots, TreeHead, TreeSize};
    use std::collections::VecDeque;

    pub(crate) fn encode<C, W: Write>(
        heads: &VecDeque<TreeHead>,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), Error<W::Error>> {
        encoder.array(heads.len() as u64)?;
        for TreeHead { size, roots } in heads {
            let sha256 = roots.sha256.to_bytes();
            let blake3 = roots.blake3.to_bytes();
            (size.get(), ByteArray::from(sha256), ByteArray::from(blake3)).encode(encoder, context)?;
        }
        Ok(())
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<VecDeque<TreeHead>, DecodeError> {
        let heads: Vec<(u64, ByteArray<32>, ByteArray<32>)> = Decode::decode(decoder, context)?;
        let head = |(size, sha256, blake3): (u64, ByteArray<32>, ByteArray<32>)| {
            let size = TreeSize::new(size).map_err(|error| DecodeError::message(error.to_string()))?;
            Ok(TreeHead { size, roots: Roots { sha256: Hash::new(*sha256), blake3: Hash::new(*blake3) } })
        };
        heads.into_iter().map(head).collect()
    }
}
