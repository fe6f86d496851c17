//! Builds a response body from fragments that were compressed in advance.
//!
//! Compressing a page costs several times as much as sending it. A deflate stream is a sequence of blocks (RFC 1951
//! §3.2.3), so fragments that end on a byte boundary and refer to no earlier data can simply be concatenated.

use flate2::{Compress, Compression, Crc, FlushCompress};
use parking_lot::Mutex;

/// A gzip header without a name or a time (RFC 1952 §2.3).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];
/// An empty deflate block that is marked as the last.
const LAST_BLOCK: [u8; 2] = [3, 0];
/// The length below which compression saves too little to be worth its time.
const COMPRESSED_BYTES_MIN: usize = 256;

/// The compressors that are not in use.
///
/// One takes some 300 KiB. If each fragment had its own, the small result would be allocated behind it, and glibc's
/// heap would grow by nearly that much for every page that is kept.
#[derive(Debug, Default)]
pub(super) struct Compressors(Mutex<Vec<Compress>>);

impl Compressors {
    fn with_one<T>(&self, work: impl FnOnce(&mut Compress) -> T) -> T {
        let idle = self.0.lock().pop();
        let mut compressor = idle.unwrap_or_else(|| Compress::new(Compression::default(), false));
        let result = work(&mut compressor);
        compressor.reset();
        self.0.lock().push(compressor);
        result
    }
}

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
    /// Prepares a fragment for a gzip body, or without compressors for a plain one. Returns `None` if they fail.
    pub(super) fn new(text: &str, gzip: Option<&Compressors>) -> Option<Self> {
        let Some(compressors) = gzip else { return Some(Self::Plain(text.as_bytes().into())) };
        let mut checksum = Crc::new();
        checksum.update(text.as_bytes());
        Some(Self::Deflated {
            blocks: compressors.with_one(|compressor| deflate(text.as_bytes(), compressor))?,
            checksum,
        })
    }

    /// Makes a plain fragment take less memory, and more time to send.
    pub(super) fn shrink(self) -> Self {
        match self {
            Self::Plain(text) if text.len() >= COMPRESSED_BYTES_MIN => {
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

    /// Returns the room that the fragment takes in a body.
    pub(super) fn sent_bytes(&self) -> usize {
        match self {
            Self::Plain(data) | Self::Deflated { blocks: data, .. } => data.len(),
            Self::Lz4 { plain_bytes, .. } => *plain_bytes,
        }
    }
}

/// Returns deflate blocks that end on a byte boundary, none of which is marked as the last.
fn deflate(text: &[u8], compressor: &mut Compress) -> Option<Box<[u8]>> {
    if text.len() < COMPRESSED_BYTES_MIN {
        let mut blocks = Vec::new();
        write_stored_blocks(&mut blocks, text);
        return Some(blocks.into());
    }
    let mut blocks = Vec::with_capacity(2 * text.len());
    compressor.compress_vec(text, &mut blocks, FlushCompress::Sync).ok()?;
    // The flush is only complete if the compressor has left some room.
    let is_complete = compressor.total_in() == text.len() as u64 && blocks.len() < blocks.capacity();
    is_complete.then(|| blocks[..].into())
}

/// Appends deflate blocks that hold `text` without compression (RFC 1951 §3.2.4).
fn write_stored_blocks(blocks: &mut Vec<u8>, text: &[u8]) {
    for block in text.chunks(u16::MAX.into()) {
        let length = block.len() as u16;
        blocks.push(0);
        blocks.extend(length.to_le_bytes());
        blocks.extend((!length).to_le_bytes());
        blocks.extend_from_slice(block);
    }
}

/// A response body that is being joined from fragments.
pub(super) struct BodyBuilder {
    bytes: Vec<u8>,
    /// The checksum of the text so far, if the body is compressed with gzip.
    checksum: Option<Crc>,
}

impl BodyBuilder {
    pub(super) fn new(is_gzip: bool, capacity: usize) -> Self {
        let mut bytes = Vec::with_capacity(capacity);
        if is_gzip {
            bytes.extend(GZIP_HEADER);
        }
        Self { bytes, checksum: is_gzip.then(Crc::new) }
    }

    /// Appends a fragment. Returns `None` if it was prepared for the other encoding.
    pub(super) fn push(&mut self, fragment: &Fragment) -> Option<()> {
        match (fragment, &mut self.checksum) {
            (Fragment::Plain(text), None) => self.bytes.extend_from_slice(text),
            (Fragment::Lz4 { block, plain_bytes }, None) => {
                let start = self.bytes.len();
                self.bytes.resize(start + plain_bytes, 0);
                lz4_flex::block::decompress_into(block, self.bytes.get_mut(start..)?).ok()?;
            }
            (Fragment::Deflated { blocks, checksum }, Some(total)) => {
                self.bytes.extend_from_slice(blocks);
                total.combine(checksum);
            }
            _ => return None,
        }
        Some(())
    }

    /// Appends a text that is only sent once, without compressing it.
    pub(super) fn push_text(&mut self, text: &str) {
        match &mut self.checksum {
            None => self.bytes.extend_from_slice(text.as_bytes()),
            Some(total) => {
                write_stored_blocks(&mut self.bytes, text.as_bytes());
                total.update(text.as_bytes());
            }
        }
    }

    pub(super) fn finish(mut self) -> Vec<u8> {
        if let Some(total) = self.checksum {
            self.bytes.extend(LAST_BLOCK);
            self.bytes.extend(total.sum().to_le_bytes());
            self.bytes.extend(total.amount().to_le_bytes());
        }
        self.bytes
    }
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
        let compressors = Compressors::default();
        for is_gzip in [false, true] {
            let fragments =
                texts.each_ref().map(|text| Fragment::new(text, is_gzip.then_some(&compressors)).unwrap().shrink());
            assert!(fragments.iter().all(|fragment| BodyBuilder::new(!is_gzip, 0).push(fragment).is_none()));
            for count in 0..20 {
                let order: Vec<usize> = (0..count).map(|_| draw(texts.len())).collect();
                let mut body = BodyBuilder::new(is_gzip, 0);
                for index in &order {
                    match draw(3) {
                        0 => body.push_text(&texts[*index]),
                        _ => body.push(&fragments[*index]).unwrap(),
                    }
                }
                let body = body.finish();
                let text = match is_gzip {
                    true => std::io::read_to_string(gunzip(&body[..])).unwrap(),
                    false => String::from_utf8(body).unwrap(),
                };
                assert!(text == order.iter().map(|index| &*texts[*index]).collect::<String>(), "{order:?}");
            }
        }
    }
}
