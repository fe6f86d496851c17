//! [`Inbox`]: the handle to an inbox's folder. The other modules add their own methods to it.

use crate::copies::{Change, Copies, Event};
use crate::journal::{JOURNAL_FILE, Journal};
use crate::people::People;
use crate::signals::Signals;
use crate::{Election, InboxError, Invitation, Invitee};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_analysis::{SAMPLE_BYTES_MAX, Sample};
use tamga_author::document::Problems;
use tamga_author::election::{DefinitionFolder, DefinitionSource, ElectionPlan};
use tamga_ledger::definition::Definition;
use tamga_ledger::parallel::draw_stations;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _, BoxFuture, ThreadPool};
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::disk::{Disk, LockGuard, OsDisk};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tamga_platform::stored::StoredFile;

pub(crate) const MAIN_FILE: &str = "election.toml";
pub(crate) const CONTACTS_FOLDER: &str = "contacts";
pub(crate) const IMAGES_FOLDER: &str = "images";
pub(crate) const INCOMING_FOLDER: &str = "incoming";
const ELECTION_FOLDER: &str = "election";
/// This file is written last, so a folder that has it is a complete inbox.
const SETTINGS_FILE: &str = "settings.json";
const SAMPLE_FILE: &str = "sample.json";
const LOCK_FILE: &str = "lock";
/// How often and how long a writer waits for another process to release the lock file.
const LOCK_ATTEMPTS: u32 = 12_000;
const LOCK_PAUSE: Duration = Duration::from_millis(5);

/// The inbox's injected dependencies.
#[derive(Debug, Clone)]
pub struct Platform {
    pub disk: Arc<dyn Disk>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
    pub blocking: Arc<dyn BlockingExecutor>,
}

impl Platform {
    #[must_use]
    pub fn system() -> Self {
        Self {
            disk: Arc::new(OsDisk),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
            blocking: Arc::new(ThreadPool),
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Settings {
    /// The address with which every link begins, without a final slash.
    url: String,
}

/// The stations that were drawn for the estimate.
#[derive(Debug, Clone)]
pub(crate) struct DrawnSample {
    pub stations: BTreeSet<u32>,
}

/// Links that a coordinator can print and export for a while.
pub(crate) struct NewLinks {
    pub(crate) expires_ms: u64,
    /// Identifies the form that made the links, so that a browser which sends it again gets the same ones.
    pub(crate) form_id: String,
    pub(crate) invitees: Vec<Invitee>,
    pub(crate) invitations: Vec<Invitation>,
}

/// Everything that the inbox keeps in memory.
#[derive(Default)]
pub(crate) struct State {
    pub(crate) copies: Copies,
    pub(crate) people: People,
    pub(crate) sample: Option<DrawnSample>,
    /// For each typist, the copy that they were last given and when. This only avoids duplicate work.
    pub(crate) assignments: BTreeMap<u32, (u32, u64)>,
    pub(crate) signals: Signals,
    /// Whether a coordinator has withdrawn or kept a record that this inbox did not file, by ledger and leaf.
    pub(crate) withdrawals: BTreeMap<(String, u64), bool>,
    /// The links that each coordinator has made last. They are never written to disk.
    pub(crate) new_links: BTreeMap<u32, Arc<NewLinks>>,
    are_people_current: bool,
}

impl State {
    pub(crate) fn is_sampled(&self, station: u32) -> bool {
        self.sample.as_ref().is_some_and(|sample| sample.stations.contains(&station))
    }
}

struct OpenFolder {
    platform: Platform,
    folder: PathBuf,
    election: Election,
    url: Mutex<String>,
    journal: Journal,
    state: Mutex<State>,
}

/// An open inbox. Clones share their state, and other processes may use the same folder at the same time.
///
/// Methods block on the disk, so async code calls them through [`run`](Self::run).
#[derive(Clone)]
pub struct Inbox(Arc<OpenFolder>);

/// Exclusive access to the inbox, among all processes.
pub(crate) struct Transaction<'a> {
    inbox: &'a Inbox,
    pub(crate) state: &'a mut State,
}

impl Transaction<'_> {
    pub(crate) fn record(&mut self, event: Event) -> Result<(), InboxError> {
        self.inbox.journal().append(&event)?;
        self.inbox.apply(self.state, event)
    }

    pub(crate) fn change(&mut self, copy: u32, change: Change) -> Result<(), InboxError> {
        self.state.copies.get(copy).ok_or(InboxError::UnknownCopy { copy })?;
        self.record(Event::Changed { copy, change })
    }
}

impl Inbox {
    /// Creates an inbox in a new or empty folder. `files` are the election's files, including `election.toml`.
    pub fn create(
        platform: Platform,
        folder: &Path,
        files: &BTreeMap<String, impl AsRef<[u8]>>,
        url: &str,
    ) -> Result<Self, InboxError> {
        let disk = &platform.disk;
        let url = parse_url(url)?;
        read_plan(files)?;
        if disk.list(folder).is_ok_and(|names| names.iter().any(|name| !name.starts_with('.'))) {
            return Err(InboxError::NotEmpty { folder: folder.display().to_string() });
        }
        let leaves_folder = |name: &&String| Path::new(name).components().any(|part| part == Component::ParentDir);
        if let Some(name) = files.keys().find(|name| leaves_folder(name) || Path::new(name).has_root()) {
            return Err(InboxError::OutsideFolder { file: name.clone() });
        }
        for (name, text) in files {
            let path = folder.join(ELECTION_FOLDER).join(name);
            disk.create_dir_all(path.parent().unwrap_or(folder))?;
            disk.replace(&path, text.as_ref())?;
        }
        disk.replace(&folder.join(JOURNAL_FILE), b"")?;
        People::default().save(&**disk, folder)?;
        StoredFile::new(&**disk, folder.join(SETTINGS_FILE)).write_json(&Settings { url })?;
        Self::open(platform, folder)
    }

    #[must_use]
    pub fn exists(disk: &dyn Disk, folder: &Path) -> bool {
        disk.list(folder).is_ok_and(|names| names.iter().any(|name| name == SETTINGS_FILE))
    }

    pub fn open(platform: Platform, folder: &Path) -> Result<Self, InboxError> {
        let disk = &*platform.disk;
        let settings = StoredFile::new(disk, folder.join(SETTINGS_FILE)).read_json()?;
        let Some(Settings { url }) = settings else {
            return Err(InboxError::NoInbox { folder: folder.display().to_string() });
        };
        let (source, main) = DefinitionFolder::from_main_file(disk, &folder.join(ELECTION_FOLDER).join(MAIN_FILE));
        let election = Election::new(ElectionPlan::read(&source, &main)?);
        let journal = Journal::open(disk, folder)?;
        // Many backup and archive programs leave out empty folders.
        for name in [CONTACTS_FOLDER, IMAGES_FOLDER, INCOMING_FOLDER] {
            disk.create_dir_all(&folder.join(name))?;
        }
        let folder = folder.to_owned();
        let shared = OpenFolder { platform, folder, election, url: Mutex::new(url), journal, state: Mutex::default() };
        let inbox = Self(Arc::new(shared));
        // A running server may append at any time, so the noted length must be read before the journal.
        let note = inbox.journal().synced_length(inbox.disk());
        let synced = note.read()?;
        // Most of the journal is read without the lock file, so that a running server is not held up.
        inbox.read(|_| ())?;
        if Some(inbox.journal().length()) < synced {
            return Err(note.shortfall().into());
        }
        inbox.write(|_| Ok(inbox.journal().write_again()?))?;
        Ok(inbox)
    }

    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.0.folder
    }

    #[must_use]
    pub(crate) fn election_folder(&self) -> PathBuf {
        self.folder().join(ELECTION_FOLDER)
    }

    #[must_use]
    pub fn platform(&self) -> &Platform {
        &self.0.platform
    }

    #[must_use]
    pub fn election(&self) -> &Election {
        &self.0.election
    }

    /// Returns the address with which every link begins.
    #[must_use]
    pub fn url(&self) -> String {
        self.0.url.lock().clone()
    }

    /// Sets the address of the links that are made from now on.
    pub fn set_url(&self, url: &str) -> Result<(), InboxError> {
        let settings = Settings { url: parse_url(url)? };
        self.write(|_| Ok(StoredFile::new(self.disk(), self.folder().join(SETTINGS_FILE)).write_json(&settings)?))?;
        *self.0.url.lock() = settings.url;
        Ok(())
    }

    /// Runs `work` on a thread that may block.
    pub fn run<T: Send + 'static>(&self, work: impl FnOnce(&Self) -> T + Send + 'static) -> BoxFuture<T> {
        let inbox = self.clone();
        self.platform().blocking.run(move || work(&inbox))
    }

    /// Draws the stations for the estimate. This is refused once any result is known here, because a sample could then
    /// be redrawn until it gives the desired estimate.
    pub fn draw_sample(&self, size: usize) -> Result<Sample, InboxError> {
        let stations = self.election().definition().stations().keys().map(u32::to_string).collect();
        let sample = Sample::draw(stations, size, &*self.platform().entropy)?;
        self.adopt_sample(&sample)?;
        Ok(sample)
    }

    /// Uses a sample that has been drawn already, such as that of a coalition's founder. See [`check_sample`].
    pub fn adopt_sample(&self, sample: &Sample) -> Result<(), InboxError> {
        check_sample(sample, self.election().definition())?;
        self.write(|transaction| {
            if transaction.state.sample.is_some()
                || transaction.state.copies.all().iter().any(|copy| !copy.is_rehearsal)
            {
                return Err(InboxError::SampleTooLate);
            }
            self.disk().replace(&self.folder().join(SAMPLE_FILE), sample.as_bytes())?;
            let stations = sample.drawn().iter().filter_map(|id| id.parse().ok()).collect();
            transaction.record(Event::SampleDrawn { at_ms: self.now_ms(), stations })
        })
    }

    pub(crate) fn drawn_sample(&self) -> Result<Option<DrawnSample>, InboxError> {
        self.read(|state| state.sample.clone())
    }

    /// Returns the sample with the file that proves how it was drawn.
    pub(crate) fn sample(&self) -> Result<Option<Sample>, InboxError> {
        let read = |_| {
            let file = StoredFile::new(self.disk(), self.folder().join(SAMPLE_FILE)).with_limit(SAMPLE_BYTES_MAX);
            Ok(file.read_with(|bytes| Sample::from_bytes(bytes, None).ok())?.ok_or_else(|| file.absence())?)
        };
        self.drawn_sample()?.map(read).transpose()
    }

    pub(crate) fn disk(&self) -> &dyn Disk {
        &*self.platform().disk
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.platform().clock.now_ms()
    }

    pub(crate) fn journal(&self) -> &Journal {
        &self.0.journal
    }

    /// Calls `look` with the current state, which may include events that are not durable yet.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&mut State) -> T) -> Result<T, InboxError> {
        let mut state = self.0.state.lock();
        self.catch_up(&mut state, false)?;
        Ok(look(&mut state))
    }

    /// Calls `decide` with exclusive access. On success, everything that it saw or recorded is durable.
    pub(crate) fn write<T>(
        &self,
        decide: impl FnOnce(&mut Transaction<'_>) -> Result<T, InboxError>,
    ) -> Result<T, InboxError> {
        let decided = {
            let mut state = self.0.state.lock();
            let _lock = self.lock_folder()?;
            let tail = self.catch_up(&mut state, true)?;
            self.journal().cut_tail(self.disk(), &tail)?;
            decide(&mut Transaction { inbox: self, state: &mut state })?
        };
        self.journal().sync(self.disk())?;
        Ok(decided)
    }

    fn lock_folder(&self) -> io::Result<LockGuard> {
        let path = self.folder().join(LOCK_FILE);
        for _ in 0..LOCK_ATTEMPTS {
            match self.disk().lock(&path) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => std::thread::sleep(LOCK_PAUSE),
                other => return other,
            }
        }
        self.disk().lock(&path)
    }

    /// Applies what other processes have written, and returns the journal's unreadable tail.
    fn catch_up(&self, state: &mut State, is_locked: bool) -> Result<Vec<u8>, InboxError> {
        let mut tail = self.journal().read_new(|event| self.apply(state, event))?;
        if self.journal().reopen_if_stale(self.disk(), is_locked)? {
            tail = self.journal().read_new(|event| self.apply(state, event))?;
        }
        state.new_links.retain(|_, links| self.now_ms() < links.expires_ms);
        if !state.are_people_current {
            state.people = People::load(self.disk(), self.folder())?;
            state.are_people_current = true;
        }
        Ok(tail)
    }

    fn apply(&self, state: &mut State, event: Event) -> Result<(), InboxError> {
        let check_layout = |station: u32, unit: u32, layout: &str| {
            let election = self.election();
            let is_same = election.check_unit(station, unit).is_ok() && election.fingerprint_layout(station) == layout;
            if is_same {
                Ok(())
            } else {
                Err(InboxError::BallotChanged { station: election.definition().station_code(station) })
            }
        };
        match event {
            Event::Received { volunteer, at_ms, layout, submission } => {
                check_layout(submission.station, submission.unit, &layout)?;
                let is_rehearsal = at_ms < self.election().opens_ms(submission.station);
                state.copies.add(volunteer, at_ms, layout, submission, is_rehearsal);
            }
            Event::Changed { copy, change } => {
                if let Change::Moved { station, unit, layout, .. } = &change {
                    check_layout(*station, *unit, layout)?;
                }
                state.copies.change(copy, change).ok_or_else(|| self.journal().damage())?;
            }
            Event::SampleDrawn { stations, .. } => {
                state.sample = Some(DrawnSample { stations: stations.into_iter().collect() });
            }
            Event::OriginalsErased => state.copies.forget_originals(),
            Event::PeopleChanged => state.are_people_current = false,
            Event::Erased => {
                state.copies.forget_unused();
                state.signals = Signals::default();
                state.new_links.clear();
            }
            Event::Blank => {}
            Event::LinkOpened { person } => _ = state.signals.opened_links.insert(person),
            Event::Signalled(signal) => state.signals.add(signal),
            Event::SignalAnswered { person, id, status } => state.signals.answer(person, &id, status),
            Event::Called { station, at_ms } => _ = state.signals.called_ms.insert(station, at_ms),
            Event::RecordDecided { ledger, leaf, is_withdrawn } => {
                _ = state.withdrawals.insert((ledger, leaf), is_withdrawn)
            }
        }
        Ok(())
    }
}

/// Fails unless a sample was drawn from exactly this election's stations.
pub fn check_sample(sample: &Sample, definition: &Definition) -> Result<(), InboxError> {
    let drawn: BTreeSet<u32> = sample.drawn().iter().filter_map(|id| id.parse().ok()).collect();
    let expected = draw_stations(definition, &sample.seed(), sample.drawn().len() as u32);
    let fits = sample.population() == definition.stations().len() && drawn.into_iter().eq(expected);
    if fits { Ok(()) } else { Err(InboxError::OtherSample) }
}

/// Checks an address, and removes its final slash. Phones work offline only on HTTPS pages, and links must not travel
/// in the clear, so plain HTTP is allowed only within this machine.
fn parse_url(url: &str) -> Result<String, InboxError> {
    let trimmed = url.trim_end_matches('/');
    let is_local = |host: &&str| {
        let name = host.rsplit_once(':').map_or(*host, |(name, _)| name).trim_matches(['[', ']']);
        name == "localhost" || name.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
    };
    let host = trimmed.strip_prefix("https://").or_else(|| trimmed.strip_prefix("http://").filter(is_local));
    let is_host = |host: &str| host.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.:[]".contains(letter));
    if host.is_some_and(is_host) { Ok(trimmed.to_owned()) } else { Err(InboxError::Url { url: url.to_owned() }) }
}

/// Reads an election from its files' contents, by name.
pub fn read_plan(files: &BTreeMap<String, impl AsRef<[u8]>>) -> Result<ElectionPlan, Problems> {
    struct InMemory<'a, T>(&'a BTreeMap<String, T>);
    impl<T: AsRef<[u8]>> DefinitionSource for InMemory<'_, T> {
        fn read(&self, name: &str) -> Result<Vec<u8>, String> {
            let text = self.0.get(name).ok_or_else(|| io::Error::from(io::ErrorKind::NotFound).to_string())?;
            Ok(text.as_ref().to_vec())
        }
    }
    ElectionPlan::read(&InMemory(files), MAIN_FILE)
}
