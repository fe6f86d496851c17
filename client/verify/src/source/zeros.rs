//! Recognises data that a power cut or a failed copy has replaced with zeros.
//!
//! Such data still has its length, and often still parses, so it would otherwise pass for an alteration. Honest data
//! may contain zeros too, so zeros only count as damage in an item that fails its check.

/// The shortest run of zeros inside an item that counts as a hole. A disk loses at least 512 bytes at a time.
const HOLE_BYTES_MIN: usize = 64;

/// Returns whether `bytes` has a hole, or ends in several zeros.
pub(crate) fn looks_zero_filled(bytes: &[u8]) -> bool {
    bytes.ends_with(&[0, 0]) || has_hole(bytes)
}

fn has_hole(bytes: &[u8]) -> bool {
    // Every entry passes through here. The first test is much faster, and nearly always fails.
    bytes.as_chunks().0.contains(&[0; HOLE_BYTES_MIN / 2])
        && bytes.split(|byte| *byte != 0).any(|run| run.len() >= HOLE_BYTES_MIN)
}

/// Returns whether `item` fails `is_intact`, and zeros explain why. `is_last` says that zeros or the end of the file
/// follow the item. `is_intact` is only called for an item with suspicious zeros.
pub(crate) fn is_zero_filled(item: &[u8], is_last: bool, is_intact: impl Fn(&[u8]) -> bool) -> bool {
    let is_likely = item.is_empty() || if is_last { looks_zero_filled(item) } else { has_hole(item) };
    match item.strip_suffix(&[0]) {
        _ if is_likely => !is_intact(item),
        // One signature in 16 ends in a zero, so that byte only explains the failure if another value repairs it.
        Some(rest) if is_last => !is_intact(item) && (1..=u8::MAX).any(|last| is_intact(&[rest, &[last]].concat())),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_explain_a_lost_tail_or_a_hole_but_not_an_alteration() {
        for last in [0, 7] {
            let honest = [&[9; 200][..], &[last]].concat();
            let is_explained = |change: &dyn Fn(&mut [u8])| {
                let mut item = honest.clone();
                change(&mut item);
                is_zero_filled(&item, true, |item| item == honest)
            };
            assert!(!is_explained(&|_| ()));
            assert!(!is_explained(&|item| item[5] ^= 1));
            assert!(!is_explained(&|item| item[5..5 + HOLE_BYTES_MIN - 1].fill(0)));
            assert!(is_explained(&|item| item[5..5 + HOLE_BYTES_MIN].fill(0)));
            assert!(is_explained(&|item| item[199..].fill(0)));
            assert_eq!(is_explained(&|item| item[200] = 0), last != 0);
        }
    }
}
