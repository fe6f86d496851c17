//! Tests that a rewrite leaves no purged entry in any file, and loses nothing else.

use super::*;

fn is_on_disk(disk: &MemDisk, index: u64) -> bool {
    let payload = format!("entry {index} of term 1 ");
    let holds = |name: &String| String::from_utf8_lossy(&read(disk, &Path::new(FOLDER).join(name))).contains(&payload);
    disk.list(Path::new(FOLDER)).unwrap().iter().any(holds)
}

#[tokio::test]
async fn rewrite_removes_purged_entries_from_all_files_and_keeps_the_others() {
    for purged in [100, 197, 199] {
        let disk = MemDisk::default();
        let wal = open_with(&disk, Settings { cache_bytes: 0, ..settings(8_192) }).await.unwrap();
        wal.save_vote(vote(1)).await.unwrap();
        append(&wal, 1, 0..200).await;
        wal.purge(at(1, purged)).await.unwrap();
        assert!(is_on_disk(&disk, purged));
        assert!(wal.rewrite().await.unwrap());
        append(&wal, 1, 200..201).await;
        assert_eq!(all(&wal).await, entries(1, purged + 1..201));
        wal.close().await.unwrap();
        disk.power_loss();
        assert!((0..=purged).all(|index| !is_on_disk(&disk, index)), "{purged}");
        let wal = open(&disk).await.unwrap();
        assert_eq!(all(&wal).await, entries(1, purged + 1..201));
        assert_eq!(wal.with_view(|view| (view.vote, view.purged)), (Some(vote(1)), Some(at(1, purged))));
    }
}

#[tokio::test]
async fn steps_queued_around_a_rewrite_keep_their_order() {
    let disk = MemDisk::default();
    let wal = open(&disk).await.unwrap();
    append(&wal, 1, 0..10).await;
    wal.purge(at(1, 5)).await.unwrap();
    let _before = queue(&wal, entries(1, 10..12)).await.unwrap();
    let (is_rewritten, ()) = tokio::join!(biased; wal.rewrite(), append(&wal, 1, 12..14));
    assert!(is_rewritten.unwrap());
    disk.power_loss();
    assert_eq!(all(&open(&disk).await.unwrap()).await, entries(1, 6..14));
}
