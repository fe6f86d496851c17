//! The encryption of courier files.
use crate::prelude::*;
use tamga_ledger::courier::{CourierContent, CourierError, CourierFile};
use tamga_ledger::sign::public_key;
use tamga_platform::entropy::OsEntropy;

const ELECTION: ElectionId = ElectionId([7; 32]);
const TAG: &[u8] = b"a voter's secret tag";

fn content() -> CourierContent {
    CourierContent { submissions: vec![TAG.to_vec().into()], documents: vec![(RecordId([1; 32]), vec![2; 9].into())] }
}

fn encrypt(content: &CourierContent) -> Result<Vec<u8>, CourierError> {
    CourierFile::encrypt(ELECTION, unit(1), content, &[1, 2].map(|node| public_key(&key(node))), &OsEntropy)
}

fn decrypt(bytes: &[u8], node: u32) -> Result<CourierContent, CourierError> {
    CourierFile::from_bytes(bytes, &ELECTION)?.decrypt(&key(node))
}

#[test]
fn courier_file_is_readable_by_each_node_and_nobody_else() {
    let bytes = encrypt(&content()).unwrap();
    assert!(!bytes.windows(TAG.len()).any(|window| window == TAG));
    assert_eq!([1, 2, 3].map(|node| decrypt(&bytes, node)), [Ok(content()), Ok(content()), Err(CourierError::NoKey)]);
    assert_eq!(CourierFile::from_bytes(&bytes, &ElectionId([8; 32])), Err(CourierError::OtherElection));
}

#[test]
fn changed_or_truncated_courier_file_never_yields_other_content() {
    let bytes = encrypt(&content()).unwrap();
    for place in 0..bytes.len() {
        assert!(decrypt(&bytes[..place], 1).is_err(), "cut at {place}");
        let mut changed = bytes.clone();
        changed[place] ^= 1 << (place % 8);
        // A change in one node's wrapped key does not affect the other node.
        let read = [1, 2].map(|node| decrypt(&changed, node).ok());
        assert!(read.contains(&None) && read.iter().flatten().all(|read| *read == content()), "changed at {place}");
    }
}

#[test]
fn courier_file_with_too_many_records_is_refused() {
    let many = CourierContent { submissions: vec![Vec::new().into(); 20_001], documents: Vec::new() };
    assert_eq!(encrypt(&many), Err(CourierError::TooLarge));
}
