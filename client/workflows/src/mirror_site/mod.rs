//! Renders a mirror's website from its audited copy of the ledger, using the same pages as a node (the `tamga-site`
//! crate).
//!
//! Between updates, the mirror's work folder holds digests of the written pages, so that only changed ones are
//! rewritten, and the snapshots behind historical pages. Both may be lost: all current pages are then rewritten, and
//! historical ones stay as they are. A process that keeps running between updates can also skip rendering unchanged
//! pages.

mod entry_file;

use entry_file::EntryFile;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::disk_index::{AdmittedList, StateFolder};
use tamga_ledger::documents::{DocumentFilter, ListedDocument};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{Content, Kind, Seal, Stage};
use tamga_ledger::note::Checkpoint;
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_site::admitted::Buckets;
use tamga_site::files::MirrorFiles;
use tamga_site::moments::{COUNTING_INTERVAL_MS, KEPT_IN_MEMORY_MAX, Moments};
use tamga_site::record_index::{Line, RecordIndex};
use tamga_site::view::{Supplement, View, Views};
use tamga_site::{Ledger, PublishedState, RoundAddress, SeenNode};
use tamga_verify::mirror::{MirrorError, PageWriter, Put};
use tamga_verify::verify::{VerifiedSource, VerifyError};

/// The file in the work folder that holds the [`SavedState`].
const STATE_FILE: &str = "site";
/// The file that exists while pages are being replaced. The saved digests may then not describe the pages on disk.
const UNFINISHED_FILE: &str = "site-unfinished";
const HOUR_MS: u64 = 3_600_000;
/// The placeholder for the mirror's address in displayed commands, if `--address` is not given.
const UNKNOWN_ADDRESS: &str = "URL";

/// The generator of one mirror's website.
#[derive(Debug)]
pub struct MirrorSite {
    disk: Arc<dyn Disk>,
    work: PathBuf,
    address: String,
    other_round: Option<RoundAddress>,
    /// The digests of the pages written so far, or `None` until the first update has loaded the saved state.
    files: Option<MirrorFiles>,
    /// The Merkle root over all admitted voters, as recorded in the Voting seal.
    admitted_root: Option<Digest>,
    /// Whether the files that list the admitted voters have been written. They never change afterwards.
    has_admitted: bool,
    moments: Arc<Moments>,
    /// The state that the mirror currently shows.
    shown: Option<Arc<PublishedState>>,
    /// Whether the checkpoint being published is the first one after a legal act or stage seal. If so, its state is
    /// kept as a historical snapshot.
    follows_decision: bool,
    record_index: Arc<RecordIndex>,
    /// The encoded entries of protocols and their copies, keyed by leaf index, for the pages that compare them.
    protocols: Option<Arc<EntryFile>>,
    views: Views,
    /// The time of the last ledger entry read, in Unix milliseconds.
    last_ms: u64,
    /// Whether a protocol has been read since the last entry that triggered a snapshot.
    has_new_protocols: bool,
    /// The documents for the next pages, in leaf order.
    documents: Vec<ListedDocument>,
    defers_bulky_pages: bool,
}

/// The state of a mirror's web site, which is saved to disk between updates.
#[derive(Debug, Default, Serialize, Deserialize)]
struct SavedState {
    written: MirrorFiles,
    #[serde(default)]
    has_admitted: bool,
    moments: Vec<SavedSnapshot>,
    /// A full copy of the state that the site currently shows. The copy is kept on disk because it may become a
    /// historical snapshot when the next hour begins.
    shown: Option<SavedSnapshot>,
}

/// A snapshot for historical pages: a published checkpoint and the figures that the site showed for it.
#[derive(Debug, Serialize, Deserialize)]
struct SavedSnapshot {
    note: String,
    view: View,
    #[serde(default)]
    supplement: Supplement,
}

impl MirrorSite {
    /// Creates a site generator that keeps its state in the mirror's work folder, `work`. `address` is the mirror's
    /// public URL, if known. It appears in the example commands on the pages.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, work: &Path, address: Option<&str>) -> Self {
        Self {
            disk,
            work: work.to_owned(),
            address: address.unwrap_or(UNKNOWN_ADDRESS).trim_end_matches('/').to_owned(),
            other_round: None,
            files: None,
            admitted_root: None,
            has_admitted: false,
            moments: Arc::default(),
            shown: None,
            follows_decision: false,
            record_index: Arc::default(),
            protocols: None,
            views: Views::default(),
            last_ms: 0,
            has_new_protocols: false,
            documents: Vec::new(),
            defers_bulky_pages: false,
        }
    }

    /// Makes the pages link to the site of the election's other round.
    #[must_use]
    pub fn with_other_round(self, other_round: Option<RoundAddress>) -> Self {
        Self { other_round, ..self }
    }

    fn stored(&self, name: &str) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.work.join(name))
    }

    fn work_error(&self, error: io::Error) -> MirrorError {
        MirrorError::Disk { path: self.work.clone(), error }
    }

    fn open_protocols(&mut self) -> Result<Arc<EntryFile>, MirrorError> {
        if let Some(protocols) = &self.protocols {
            return Ok(Arc::clone(protocols));
        }
        let create = |()| EntryFile::create(&*self.disk, &self.work.join("protocols"));
        let created = self.disk.create_dir_all(&self.work).and_then(create).map_err(|error| self.work_error(error))?;
        Ok(Arc::clone(self.protocols.insert(Arc::new(created))))
    }

    /// Loads the site's state as saved by earlier updates of the mirror. A new mirror starts with an empty state.
    fn load(&mut self, opened: &VerifiedSource<'_>, before: Option<TreeSize>) -> Result<(), StoredError> {
        // If another process has updated the mirror meanwhile, only the saved state describes its pages.
        let is_current = self.shown.as_ref().is_some_and(|shown| Some(shown.checkpoint.size) == before);
        if self.files.is_some() && is_current {
            return Ok(());
        }
        // Damaged snapshots would put false figures on the pages, so the site is rebuilt without them.
        let file = self.stored(STATE_FILE);
        let saved = file.read_json::<SavedState>().or_else(|_| file.set_aside().map(|()| None))?;
        let mut saved = saved.filter(|_| before.is_some()).unwrap_or_default();
        if self.stored(UNFINISHED_FILE).read()?.is_some() {
            saved.written.distrust();
        }
        let published = |SavedSnapshot { note, view, supplement }: SavedSnapshot| {
            let verified = opened.trust.verify_checkpoint(note.as_bytes()).ok()?;
            let view = Arc::new(View { supplement: Arc::new(supplement), ..view });
            Some(Arc::new(PublishedState::new(&verified, view)))
        };
        self.moments = Arc::default();
        saved.moments.into_iter().filter_map(published).for_each(|moment| self.moments.keep(&moment));
        self.shown = saved.shown.and_then(published);
        (self.files, self.has_admitted) = (Some(saved.written), saved.has_admitted);
        Ok(())
    }

    /// After the Voting seal, writes the files that list the admitted voters. With these files, readers can look up
    /// their tag without revealing it to the server.
    fn write_admitted(&mut self, state: &State, writer: &mut dyn PageWriter) -> Result<(), MirrorError> {
        let Some(root) = self.admitted_root.filter(|_| !self.has_admitted) else { return Ok(()) };
        let folder = StateFolder::new(Arc::clone(&self.disk), self.work.clone());
        let list = AdmittedList::write(state, &folder).map_err(|error| self.work_error(error))?;
        // Without the identifications' confidential bodies, the state's set is incomplete and its root differs.
        let buckets = Buckets::from_file(list).filter(|buckets| buckets.root() == root);
        for (address, bytes) in buckets.iter().flat_map(Buckets::files) {
            writer.put(&address, &bytes)?;
        }
        if let Some(why) = folder.failure().or(state.ids_failure()) {
            return Err(self.work_error(io::Error::other(why.to_owned())));
        }
        let Some(buckets) = buckets else { return Ok(()) };
        // Write this file last, because pages request it first.
        writer.flush()?;
        writer.put("api/v1/admitted", buckets.summary(&self.record_index.now()).to_string().as_bytes())?;
        self.has_admitted = true;
        Ok(())
    }

    fn save(&mut self, files: MirrorFiles, site: &tamga_site::Site) -> Result<(), MirrorError> {
        let whole = |moment: &Arc<PublishedState>| SavedSnapshot {
            note: moment.note.clone(),
            view: (*moment.view).clone(),
            supplement: (*moment.view.supplement).clone(),
        };
        let slim = |moment: &Arc<PublishedState>| {
            let SavedSnapshot { note, view, mut supplement } = whole(moment);
            // This snapshot's pages are already written. Later pages only compare its results and acts.
            supplement.units.clear();
            supplement.assessed.clear();
            supplement.parallel = supplement.parallel.map(|report| Arc::new(report.without_stations()));
            SavedSnapshot { note, view: View { units: Vec::new(), equipment: Arc::default(), ..view }, supplement }
        };
        let saved = SavedState {
            written: files,
            has_admitted: self.has_admitted,
            moments: self.moments.all().iter().filter_map(|one| site.moment(one.size)).map(|one| slim(&one)).collect(),
            shown: self.shown.as_ref().map(whole),
        };
        self.stored(STATE_FILE).write_json(&saved).map_err(VerifyError::Stored)?;
        self.files = Some(saved.written);
        Ok(())
    }

    /// Indexes new entries, and returns the leaves at which the site should keep a historical snapshot.
    ///
    /// A snapshot holds the state just before its leaf. Each leaf is paired with a `bool`. It is `true` for a legal act
    /// or stage seal, where the state after the leaf is also kept. It is `false` for the first leaf of each hour, or of
    /// each quarter-hour while protocols are arriving.
    fn read(&mut self, opened: &VerifiedSource<'_>) -> Result<Vec<(u64, bool)>, MirrorError> {
        let size = opened.size();
        let mut next = self.record_index.now().size();
        let mut marks = Vec::new();
        let is_parallel = opened.trust.election().is_unofficial();
        let protocols = self.open_protocols()?;
        while next < size.get() {
            let index = next / TILE_WIDTH;
            let bundle = opened.files.entries(index, size)?;
            let skipped = usize::try_from(next % TILE_WIDTH).unwrap_or(usize::MAX);
            let entries = bundle.entries.get(skipped..).unwrap_or_default();
            let last_ms = &mut self.last_ms;
            let has_new_protocols = &mut self.has_new_protocols;
            let admitted_root = &mut self.admitted_root;
            let opens_ms =
                self.record_index.now().definition().stations().values().map(|station| station.opens_ms).min();
            self.record_index.take(next, entries, |line: Line, bytes| {
                let decides =
                    [Kind::LegalAct, Kind::Seal].iter().any(|kind| *kind as u16 == line.kind) && line.verdict < 2;
                let is_day = opens_ms.is_some_and(|opens_ms| line.time_ms >= opens_ms);
                let interval_ms = if *has_new_protocols { COUNTING_INTERVAL_MS } else { HOUR_MS };
                if decides || (is_day && *last_ms / interval_ms != line.time_ms / interval_ms) {
                    marks.push((line.leaf, decides));
                    *has_new_protocols = false;
                }
                if line.is_kind(Kind::Seal) && line.detail == Stage::Voting as u8 && line.verdict < 2 {
                    *admitted_root = admitted_root_of(bytes);
                }
                let is_protocol = line.is_kind(Kind::Protocol);
                let is_copy = line.is_kind(Kind::Countersign) || line.is_kind(Kind::OfficialFigures);
                // A parallel count's pages take their figures from the view.
                if is_protocol || (is_copy && !is_parallel) {
                    protocols.insert(line.leaf, bytes);
                }
                *has_new_protocols |= is_protocol || (is_copy && is_parallel);
                *last_ms = line.time_ms;
            });
            next = (index + 1) * TILE_WIDTH;
        }
        Ok(marks)
    }
}

impl tamga_verify::mirror::SiteGenerator for MirrorSite {
    fn moments(
        &mut self,
        opened: &VerifiedSource<'_>,
        before: Option<TreeSize>,
        published: &[TreeSize],
    ) -> Result<Vec<TreeSize>, MirrorError> {
        self.load(opened, before).map_err(VerifyError::Stored)?;
        let known = self.moments.all().last().map_or(0, |last| last.size);
        let mut sizes: BTreeSet<TreeSize> = BTreeSet::new();
        for (leaf, decides) in self.read(opened)? {
            let at = published.partition_point(|size| size.get() <= leaf);
            sizes.extend(at.checked_sub(1).and_then(|before| published.get(before)));
            sizes.extend(published.get(at).filter(|_| decides));
        }
        self.follows_decision = sizes.contains(&opened.size());
        let sizes: Vec<TreeSize> = sizes.into_iter().filter(|size| size.get() > known).collect();
        if let Some(shown) = self.shown.take_if(|shown| sizes.contains(&shown.checkpoint.size)) {
            self.moments.keep(&shown);
        }
        Ok(sizes.split_at(sizes.len().saturating_sub(KEPT_IN_MEMORY_MAX)).1.to_vec())
    }

    fn moment(&mut self, opened: &VerifiedSource<'_>, state: &State) {
        self.moments.keep(&Arc::new(PublishedState::new(&opened.checkpoint, self.views.compute(state))));
    }

    fn set_documents(&mut self, documents: Vec<ListedDocument>) {
        self.documents = documents;
    }

    fn defer_bulky_pages(&mut self, is_deferred: bool) {
        self.defers_bulky_pages = is_deferred;
    }

    fn write(&mut self, opened: &VerifiedSource<'_>, state: &State, mut put: &mut Put<'_>) -> Result<u64, MirrorError> {
        self.write_batched(opened, state, &mut put)
    }

    fn write_batched(
        &mut self,
        opened: &VerifiedSource<'_>,
        state: &State,
        writer: &mut dyn PageWriter,
    ) -> Result<u64, MirrorError> {
        let latest = Arc::new(PublishedState::new(&opened.checkpoint, self.views.compute(state)));
        self.moments.reach(&latest);
        if self.follows_decision {
            self.moments.keep(&latest);
        }
        let protocols = self.open_protocols()?;
        let copy = MirroredLedger {
            trust: Arc::new(opened.trust.clone()),
            genesis: opened.genesis.clone(),
            history: opened.files.history()?.unwrap_or_default(),
            protocols: Arc::clone(&protocols),
            by_station: index_by_station(&self.documents),
            documents: std::mem::take(&mut self.documents),
            is_roll_due: latest.view.is_roll_due(latest.sequenced_ms),
        };
        let site = Arc::new(tamga_site::Site {
            core: Arc::new(copy),
            record_index: Arc::clone(&self.record_index),
            moments: Arc::clone(&self.moments),
            is_mirror: true,
        });
        self.write_admitted(state, writer)?;
        let mut files = self.files.take().unwrap_or_default().with_other_round(self.other_round.clone());
        files.defer_bulky_pages(self.defers_bulky_pages);
        self.stored(UNFINISHED_FILE).write(&[]).map_err(VerifyError::Stored)?;
        let check_protocols = || protocols.check().map_err(|error| self.work_error(error));
        let put = |address: &str, bytes: &[u8]| check_protocols().and_then(|()| writer.put(address, bytes));
        let written_pages = files.write(&site, &latest, &self.address, put)?;
        check_protocols()?;
        // The saved digests say that the pages are on disk.
        writer.flush()?;
        self.shown = Some(latest);
        self.save(files, &site)?;
        self.disk.remove(&self.work.join(UNFINISHED_FILE)).map_err(|error| self.work_error(error))?;
        Ok(written_pages)
    }

    fn forget(&mut self) {
        self.files = None;
        self.admitted_root = None;
        self.record_index = Arc::default();
        self.protocols = None;
        self.views = Views::default();
        self.last_ms = 0;
        self.has_new_protocols = false;
    }
}

/// Extracts the Merkle root over all admitted voters from a Voting seal's entry.
fn admitted_root_of(entry: &[u8]) -> Option<Digest> {
    Content::decode_as::<Seal>(&record_of(&Entry::from_bytes(entry).ok()?)?).ok()?.admitted_root.0
}

/// Returns the positions of each station's documents.
fn index_by_station(documents: &[ListedDocument]) -> BTreeMap<Option<u32>, Vec<usize>> {
    let mut by_station: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (position, document) in documents.iter().enumerate() {
        by_station.entry(document.named.scope.station()).or_default().push(position);
    }
    by_station
}

/// The parts of the mirrored ledger that pages need.
#[derive(Debug)]
struct MirroredLedger {
    trust: Arc<Trust>,
    genesis: Vec<u8>,
    history: Vec<u8>,
    protocols: Arc<EntryFile>,
    is_roll_due: bool,
    documents: Vec<ListedDocument>,
    by_station: BTreeMap<Option<u32>, Vec<usize>>,
}

impl Ledger for MirroredLedger {
    fn trust(&self) -> &Trust {
        &self.trust
    }

    fn trust_now(&self) -> Arc<Trust> {
        Arc::clone(&self.trust)
    }

    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>> {
        if leaf == LeafIndex::ZERO { Some(self.genesis.clone()) } else { self.protocols.get(leaf.get()) }
    }

    fn lookup(&self, _: &RecordId) -> Option<LeafIndex> {
        None
    }

    fn has(&self, _: &Checkpoint) -> bool {
        // Snapshots were verified when they were loaded or created.
        true
    }

    fn history(&self) -> Vec<u8> {
        self.history.clone()
    }

    fn nodes(&self) -> Vec<SeenNode> {
        Vec::new()
    }

    fn documents(&self, filter: DocumentFilter) -> Vec<ListedDocument> {
        let positions = match filter {
            DocumentFilter::Station(station) => self.by_station.get(&Some(station)).cloned().unwrap_or_default(),
            DocumentFilter::Leaf(leaf) => {
                Vec::from_iter(self.documents.binary_search_by_key(&leaf, |one| one.named.leaf))
            }
        };
        positions.into_iter().filter_map(|position| self.documents.get(position).cloned()).collect()
    }

    fn is_roll_due(&self) -> bool {
        self.is_roll_due
    }
}
