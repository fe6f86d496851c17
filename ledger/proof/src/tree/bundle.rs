//! Entry bundles (C2SP tlog-tiles, "Log entries"): up to 256 entries, each prefixed with its length as a big-endian
//! `u16`.

/// The number of entries in a full C2SP entry bundle.
pub const ENTRIES_PER_BUNDLE: usize = 256;
/// Maximum size of an entry, set by the `u16` length prefix.
pub const ENTRY_BYTES_MAX: usize = u16::MAX as usize;

/// An error from encoding or decoding an entry bundle.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("entry_bundle")]
pub enum BundleError {
    /// The bundle has more than 256 entries.
    #[error("an entry bundle holds at most 256 entries; the extra entries start from byte {at}")]
    TooManyEntries {
        /// The offset at which the 257th entry would start.
        at: usize,
    },
    /// An entry is longer than [`ENTRY_BYTES_MAX`].
    #[error("entry {place} of the bundle has {length} bytes; the limit is 65535 per entry")]
    EntryTooLong {
        /// The entry's zero-based index in the bundle.
        place: usize,
        /// The entry's length, in bytes.
        length: usize,
    },
    /// The bundle ends in the middle of an entry.
    #[error("the bundle ends inside entry {place}, which starts at byte {at}")]
    Truncated {
        /// The entry's zero-based index in the bundle.
        place: usize,
        /// The offset at which the entry starts.
        at: usize,
    },
}

/// Encodes entries as one bundle.
///
/// # Errors
/// [`BundleError::TooManyEntries`] or [`BundleError::EntryTooLong`] if a limit is exceeded.
pub fn encode_bundle<E: AsRef<[u8]>>(entries: &[E]) -> Result<Vec<u8>, BundleError> {
    let mut bundle = Vec::with_capacity(entries.iter().map(|entry| entry.as_ref().len() + 2).sum());
    for (place, entry) in entries.iter().map(AsRef::as_ref).enumerate() {
        if place == ENTRIES_PER_BUNDLE {
            return Err(BundleError::TooManyEntries { at: bundle.len() });
        }
        let length =
            u16::try_from(entry.len()).map_err(|_| BundleError::EntryTooLong { place, length: entry.len() })?;
        bundle.extend_from_slice(&length.to_be_bytes());
        bundle.extend_from_slice(entry);
    }
    Ok(bundle)
}

/// Splits an entry bundle into borrowed entries. The caller must check that the number of entries matches the count in
/// the bundle's file path.
///
/// # Errors
/// [`BundleError::TooManyEntries`] if there are more than 256, or [`BundleError::Truncated`] if the last is cut off.
pub fn decode_bundle(bundle: &[u8]) -> Result<Vec<&[u8]>, BundleError> {
    let mut entries = Vec::new();
    let mut rest = bundle;
    while !rest.is_empty() {
        let place = entries.len();
        let at = bundle.len() - rest.len();
        if place == ENTRIES_PER_BUNDLE {
            return Err(BundleError::TooManyEntries { at });
        }
        let (entry, after) = split_entry(rest).ok_or(BundleError::Truncated { place, at })?;
        entries.push(entry);
        rest = after;
    }
    Ok(entries)
}

fn split_entry(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<2>()?;
    rest.split_at_checked(usize::from(u16::from_be_bytes(*length)))
}
