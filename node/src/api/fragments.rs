//! Builds a response body from fragments that were compressed in advance.
//!
//! Compressing a page costs several times as much as sending it. A deflate stream is a sequence of blocks (RFC 1951
//! §3.2.3), so fragments that end on a byte boundary and refer to no earlier data can simply be concatenated.

use flate2::{Compress, Compression, Crc, FlushCompress};

/// A gzip header without a name or a time (RFC 1952 §2.3).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];
/// An empty deflate block that is marked as the last.
const LAST_BLOCK: [u8; 2] = [3, 0];
/// The length below which compression saves too little to be worth its time.
const COMPRESSED_BYTES_MIN: u16 = 256;

/// A part of a response body.
#[derive(Debug)]
pub(super) enum Fragment {
    Plain(Box<[u8]>),
    /// A part of a plain body. LZ4 saves memory, and takes far less time to undo than deflate.
    Lz4 {
        block: Box<[u8]>,
        plain_bytes: usize,
    },
    /// A part of a gzip body.
    Deflated {
        blocks: Box<[u8]>,
        checksum: Crc,
    },
}

impl Fragment {
    /// Prepares a fragment for a gzip body, or for a plain one. Returns `None` if the compressor fails.
    pub(super) fn new(text: &str, is_gzip: bool) -> Option<Self> {
        if !is_gzip {
            return Some(Self::Plain(text.as_bytes().into()));
        }
        let mut checksum = Crc::new();
        checksum.update(text.as_bytes());
        Some(Self::Deflated { blocks: deflate(text.as_bytes())?, checksum })
    }

    /// Makes a plain fragment take less memory, and more time to send.
    pub(super) fn shrink(self) -> Self {
        match self {
            Self::Plain(text) if text.len() >= COMPRESSED_BYTES_MIN.into() => {
                // The compressor's buffer has room for the worst case. Shrinking it in place would fragment the heap.
                Self::Lz4 { block: lz4_flex::block::compress(&text)[..].into(), plain_bytes: text.len() }
            }
            other => other,
        }
    }

    /// Returns the memory that the fragment takes.
    pub(super) fn bytes(&self) -> usize {
        let (Self::Plain(data) | Self::Lz4 { block: data, .. } | Self::Deflated { blocks: data, .. }) = self;
        size_of::<Self>() + data.len()
    }

    fn sent_bytes(&self) -> usize {
        match self {
            Self::Plain(data) | Self::Deflated { blocks: data, .. } => data.len(),
            Self::Lz4 { plain_bytes, .. } => *plain_bytes,
        }
    }
}

/// Returns deflate blocks that end on a byte boundary, none of which is marked as the last.
fn deflate(text: &[u8]) -> Option<Box<[u8]>> {
    if let Ok(length @ ..COMPRESSED_BYTES_MIN) = u16::try_from(text.len()) {
        // A stored block (RFC 1951 §3.2.4).
        return Some([&[0][..], &length.to_le_bytes(), &(!length).to_le_bytes(), text].concat().into());
    }
    let mut blocks = Vec::with_capacity(2 * text.len());
    let mut compressor = Compress::new(Compression::default(), false);
    compressor.compress_vec(text, &mut blocks, FlushCompress::Sync).ok()?;
    // The flush is only complete if the compressor has left some room.
    let is_complete = compressor.total_in() == text.len() as u64 && blocks.len() < blocks.capacity();
    is_complete.then(|| blocks[..].into())
}

/// Joins fragments into a body. Returns `None` if one was prepared for the other encoding.
pub(super) fn join<'a>(fragments: impl Iterator<Item = &'a Fragment> + Clone, is_gzip: bool) -> Option<Vec<u8>> {
    let bytes: usize = fragments.clone().map(Fragment::sent_bytes).sum();
    let mut body = Vec::with_capacity(GZIP_HEADER.len() + bytes + LAST_BLOCK.len() + 2 * size_of::<u32>());
    let mut total = Crc::new();
    if is_gzip {
        body.extend(GZIP_HEADER);
    }
    for fragment in fragments {
        match (fragment, is_gzip) {
            (Fragment::Plain(text), false) => body.extend_from_slice(text),
            (Fragment::Lz4 { block, plain_bytes }, false) => {
                let start = body.len();
                body.resize(start + plain_bytes, 0);
                lz4_flex::block::decompress_into(block, body.get_mut(start..)?).ok()?;
            }
            (Fragment::Deflated { blocks, checksum }, true) => {
                body.extend_from_slice(blocks);
                total.combine(checksum);
            }
            _ => return None,
        }
    }
    if is_gzip {
        body.extend(LAST_BLOCK);
        body.extend(total.sum().to_le_bytes());
        body.extend(total.amount().to_le_bytes());
    }
    Some(body)
}

#[cfg(test)]
mod tests {
    use tamga_platform::entropy::{SeededEntropy, random_bytes};
    use tamga_site::download::gunzip;

    use super::*;

    #[test]
    fn fragments_in_any_order_decode_to_their_texts() {
        let entropy = SeededEntropy::new(1);
        let draw = |count: usize| usize::from(u16::from_be_bytes(random_bytes(&entropy))) % count;
        let texts = [0, 1, 255, 256, 257, 5_000, 65_536, 200_000]
            .map(|length| (0..length).map(|_| char::from(b'a' + draw(20) as u8)).collect::<String>());
        for is_gzip in [false, true] {
            let fragments = texts.each_ref().map(|text| Fragment::new(text, is_gzip).unwrap().shrink());
            assert!(join(fragments.iter(), !is_gzip).is_none());
            for count in 0..20 {
                let order: Vec<usize> = (0..count).map(|_| draw(texts.len())).collect();
                let body = join(order.iter().map(|index| &fragments[*index]), is_gzip).unwrap();
                let text = match is_gzip {
                    true => std::io::read_to_string(gunzip(&body[..])).unwrap(),
                    false => String::from_utf8(body).unwrap(),
                };
                assert!(text == order.iter().map(|index| &*texts[*index]).collect::<String>(), "{order:?}");
            }
        }
    }
}
