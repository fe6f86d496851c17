//! Tests the archived checkpoints of mirrors and downloads: their tiles, their signatures and their repair.

use super::*;

/// C2SP tlog-tiles: "Logs MUST serve partial tiles corresponding to tree sizes for which a checkpoint was produced",
/// until the full tile is there.
#[test]
fn mirrors_have_the_tiles_of_every_checkpoint_that_they_show() {
    let days = days();
    let place = TestMirror::new(days.election);
    for source in &days.moments {
        place.update(source).unwrap();
        let opened = VerifiedSource::open(source, &days.election).unwrap();
        let folder = place.folder();
        let index = std::fs::read_to_string(folder.join("checkpoints/index")).unwrap();
        let sizes: Vec<TreeSize> = index.lines().map(|line| TreeSize::new(line.parse().unwrap()).unwrap()).collect();
        assert!(sizes.contains(&opened.size()));
        for path in sizes.iter().flat_map(|size| tiles_of(*size)) {
            // Third-party clients request the partial file, and fall back to the full one.
            let [partial, full] = [path, path.to_full()].map(|path| std::fs::read(folder.join(path.to_string())));
            let bytes = partial.or(full).unwrap_or_else(|_| panic!("{path} is not there"));
            let due = source.fetch(&resource_of(path)).unwrap();
            assert!(matches!(due, FetchOutcome::Found(due) if bytes.starts_with(&due)), "{path}");
        }
    }
}

/// All tiles and bundles of a tree of that size.
fn tiles_of(size: TreeSize) -> Vec<TilePath> {
    let kinds = (0..3).map(TileKind::Hashes).chain([TileKind::Entries]);
    kinds.flat_map(|kind| (0..).map_while(move |index| TilePath::in_tree(kind, index, size))).collect()
}

fn resource_of(path: TilePath) -> Resource {
    if path.kind() == TileKind::Entries { Resource::Entries(path) } else { Resource::Tile(Tree::Sha256, path) }
}

/// Returns an edit that removes one signature line from each note.
fn without(line: &'static str) -> impl Fn(&Resource, &mut Vec<u8>) + Send + Sync {
    move |resource, bytes| {
        if matches!(resource, Resource::Checkpoint | Resource::Archived(_)) {
            let note = String::from_utf8(bytes.clone()).unwrap();
            *bytes = note.split_inclusive('\n').filter(|one| !one.starts_with(line)).collect::<String>().into_bytes();
        }
    }
}

#[test]
fn late_signature_lines_are_merged_with_the_existing_ones() {
    let days = days();
    let place = TestMirror::new(days.election);
    // The unknown line stands for a signature that a witness or another node adds later. The checkpoint is valid
    // without it.
    let stranger = "\u{2014} witness.example ";
    let with = |resource: &Resource, bytes: &mut Vec<u8>| {
        if matches!(resource, Resource::Checkpoint | Resource::Archived(_)) {
            bytes.extend_from_slice(
                format!("{stranger}jWbPPwAAAABkGFDLEZMHwSRaJNiIDoe9DYn/zXcrtPHeolMI5OU=\n").as_bytes(),
            );
        }
    };
    let first = &days.moments[0];
    let last = &days.moments[1];
    place.update(first).unwrap();
    assert!(!place.files().values().any(|file| String::from_utf8_lossy(file).contains(stranger)));
    assert!(place.update(&TamperedSource { honest: first, change: with }).unwrap().changed);
    let size = VerifiedSource::open(first, &days.election).unwrap().size();
    let shown = |place: &TestMirror, name: &str| String::from_utf8(place.files()[name].clone()).unwrap();
    for name in ["checkpoint".to_owned(), format!("checkpoints/{size}")] {
        assert!(shown(&place, &name).contains(stranger), "{name}");
    }
    // A node that lacks the line neither removes it nor causes an update.
    assert!(
        !place.update(&TamperedSource { honest: first, change: without("\u{2014} witness.example ") }).unwrap().changed
    );
    // Archived notes are read again when the ledger grows.
    let other = TestMirror::new(days.election);
    other.update(first).unwrap();
    other.update(&TamperedSource { honest: last, change: with }).unwrap();
    assert!(shown(&other, &format!("checkpoints/{size}")).contains(stranger));
    other.audited();
}

/// Archived checkpoints that were truncated while being copied do not incriminate their signers, and the next download
/// repairs the copy.
#[test]
fn truncated_archived_checkpoints_count_as_missing_until_the_next_download() {
    let mut world = World::newest();
    let mut published = BTreeMap::new();
    world.open_polls();
    // Use more checkpoints than each download fetches again.
    for _ in 0..20 {
        phase_filler(&mut world, 1);
        publish(&world, &mut published);
    }
    let mut source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    source.archive = Some(published.clone());
    let copy = tempfile::tempdir().unwrap();
    let place = |number: usize| copy.path().join(format!("checkpoints/{}", published.keys().nth(number).unwrap()));
    let fetched_and_audited = || {
        download(&source, &world.trust, &OsDisk, copy.path(), |_, _| {}).unwrap();
        let report = audited(copy.path(), world.scribe.election());
        (report.findings.len(), report.checkpoints_archived)
    };
    assert_eq!(fetched_and_audited(), (0, 20));
    // Remove the whole file, its end, everything after its first line, all signatures, or the last line feed.
    std::fs::remove_file(place(0)).unwrap();
    let note = std::fs::read_to_string(place(1)).unwrap();
    let ends = [0, note.len() / 2, note.find('\n').unwrap() + 1, note.find("\n\n").unwrap() + 2, note.len() - 1];
    for (number, end) in (1..).zip(ends) {
        std::fs::write(place(number), &std::fs::read(place(number)).unwrap()[..end]).unwrap();
    }
    let report = audited(copy.path(), world.scribe.election());
    assert!(report.findings.iter().all(|finding| finding.number == 208) && !report.refutes(), "{:#?}", report.findings);
    assert_eq!(report.findings.len(), 6);
    assert_eq!(fetched_and_audited(), (0, 20));
    // Only signatures are gone.
    let line = note.trim_end().rfind('\n').unwrap() + 1;
    std::fs::write(place(1), &note[..line]).unwrap();
    assert_eq!(fetched_and_audited(), (0, 20));
}

#[test]
fn interrupted_download_resumes_and_repairs_damaged_files() {
    let days = days();
    let last = days.moments.last().unwrap();
    let opened = VerifiedSource::open(last, &days.election).unwrap();
    let copy = tempfile::tempdir().unwrap();
    assert!(download(last, &opened.trust, &FailingDisk::after(OsDisk, 90), copy.path(), |_, _| {}).is_err());
    let done = download(last, &opened.trust, &OsDisk, copy.path(), |_, _| {}).unwrap();
    assert!(done.kept >= 3, "{done:?}");
    // All full files are kept, and a damaged bundle or tile is fetched again.
    let again = download(last, &opened.trust, &OsDisk, copy.path(), |_, _| {}).unwrap();
    assert!(again.kept >= done.kept, "{again:?}");
    for name in ["tile/entries/000", "tile/0/000"] {
        let file = copy.path().join(name);
        change_file(&file, |bytes| bytes[40] ^= 1);
        download(last, &opened.trust, &OsDisk, copy.path(), |_, _| {}).unwrap();
        assert!(audited(copy.path(), &days.election).ok, "{name}");
    }
}
