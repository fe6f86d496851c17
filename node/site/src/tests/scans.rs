//! The scans of a protocol's versions, on a node and on a mirror.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tamga_ledger::documents::{Document, DocumentFilter, ListedDocument, NamedDocument};
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{Countersign, CountersignFinding};
use tamga_ledger::note::Checkpoint;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::summary::paper_code;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_test_election::{EMBARGO_MS, World, record_key, unit};

use super::{protocol, read, site_for};
use crate::files::MirrorFiles;
use crate::{Ledger, SeenNode, Site};

/// A ledger whose documents' files arrive when the test says so.
#[derive(Debug)]
pub(super) struct LedgerWithFiles {
    pub(super) entries: Arc<dyn Ledger>,
    pub(super) state: State,
    pub(super) scans: Vec<Document>,
    pub(super) has_files: AtomicBool,
}

impl Ledger for LedgerWithFiles {
    fn documents(&self, filter: DocumentFilter) -> Vec<ListedDocument> {
        let list = |named: &NamedDocument| {
            let scan = self.scans.iter().find(|scan| named.digest == scan.digest());
            self.state.list_document(named, scan.unwrap().pages(), |_| self.has_files.load(Ordering::Relaxed))
        };
        self.state.select_documents(filter).into_iter().map(list).collect()
    }

    fn trust(&self) -> &Trust {
        self.entries.trust()
    }

    fn trust_now(&self) -> Arc<Trust> {
        self.entries.trust_now()
    }

    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>> {
        self.entries.entry(leaf)
    }

    fn lookup(&self, _: &RecordId) -> Option<LeafIndex> {
        None
    }

    fn has(&self, _: &Checkpoint) -> bool {
        true
    }

    fn history(&self) -> Vec<u8> {
        Vec::new()
    }

    fn nodes(&self) -> Vec<SeenNode> {
        Vec::new()
    }

    fn is_roll_due(&self) -> bool {
        false
    }
}

/// Files a version of station 1's protocol and its scan. Returns the protocol's short code and the scan.
fn file_with_scan(world: &mut World, first: u64) -> (String, Document) {
    protocol(world, 1, 20, first);
    let id = world.leaves.last().unwrap().id;
    let scan = Document::from_file(format!("%PDF-1.7\n{first} votes\n%%EOF").as_bytes()).unwrap();
    let assent = Countersign {
        target: Maybe(Some(id)),
        finding: CountersignFinding::Assent.code(),
        lines: Vec::new(),
        counts: Vec::new(),
        photo: Maybe(Some(scan.digest())),
    };
    assert!(world.record(Scope::Unit(unit(1)), &[&record_key(2)], &assent).is_accepted());
    (paper_code(&id), scan)
}

#[test]
fn every_version_shows_its_scan_once_the_file_arrives() {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    let [(earlier, old_scan), (_, new_scan)] = [12, 11].map(|first| file_with_scan(&mut world, first));
    let [old_link, new_link] = [&old_scan, &new_scan].map(|scan| format!("href=\"/documents/{}\"", scan.digest()));
    let (site, latest) = site_for(&world);
    let site = Arc::into_inner(site).unwrap();
    let scans = vec![old_scan, new_scan];
    let entries = Arc::clone(&site.core);
    let ledger = Arc::new(LedgerWithFiles { entries, state: world.state, scans, has_files: false.into() });
    let site = Arc::new(Site { core: Arc::<LedgerWithFiles>::clone(&ledger), ..site });
    let mut mirror = MirrorFiles::default();
    let mut update_mirror = || {
        let mut written = BTreeSet::new();
        let put = |file: &str, _: &[u8]| {
            written.insert(file.to_owned());
            Ok::<(), Infallible>(())
        };
        mirror.write(&site, &latest, "https://site.example", put).unwrap();
        written
    };
    assert!(update_mirror().contains("en/paper/1/index.html"));
    assert_eq!(read(&site, Arc::clone(&latest), "stations/1").matches("it has not arrived here").count(), 2);

    ledger.has_files.store(true, Ordering::Relaxed);
    assert!(update_mirror().contains("en/stations/1/index.html"), "no new entry announces a file");
    let page = read(&site, Arc::clone(&latest), "stations/1");
    let (current, replaced) = page.split_once(&format!("Scan of the earlier version {earlier}")).unwrap();
    assert!(current.contains("from an observer or organisation"), "{page}");
    assert!(current.contains(&new_link) && !current.contains(&old_link) && replaced.contains(&old_link), "{page}");
    let page = read(&site, Arc::clone(&latest), &format!("p/{earlier}"));
    assert!(page.contains(&old_link) && !page.contains(&new_link), "{page}");
}
