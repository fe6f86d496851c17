//! The program that a station runs all day: first the enrolment pages, then the desk, on one port and in one tab.

use super::correction::Handover;
use super::folder::{Folder, SettingsFile};
use super::session::Session;
use super::{leftovers, pages, sync};
use crate::enrolment::error::SetupError;
use crate::pages::{MemberRole, SigningMember, SitePlan, StationPages};
use crate::{Attestor, Desk, DeskError, DeskPlan, OfflineVoterList};
use std::io;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tamga_device::{DeliveryError, DeviceClient, NodeEndpoint, PATIENCE, TcpDial, Transport};
use tamga_enrolment::{AnswerFile, EnrolmentError, Role, registry_client};
use tamga_ledger::ids::ElectionId;
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::StoredError;
use tamga_registry::PartialVoterList;
use tamga_registry::RegistryFailover;
use tamga_web::{LocalServer, ServerHandle};
use tamga_words::Language;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long the desk waits to catch up with the nodes before it opens. The wait is short because voters may be queuing.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(3);
/// How long to delay opening the desk while waiting for a missing offline voter list.
const VOTER_LIST_WITHIN: Duration = Duration::from_secs(8);
const LOCK_FILE: &str = "enrolment.lock";
/// The file from which an identification device on this computer reads its token.
const DEVICE_TOKEN_FILE: &str = "device.token";

/// The settings and dependencies of a station's computer.
#[derive(Debug)]
pub struct StationPlan {
    /// The folder that holds the keys, the settings and the desk's files. It is created if it is missing.
    pub folder: PathBuf,
    /// The loopback port for the pages, or 0 for any free one.
    pub port: u16,
    /// The language in which the station's pages initially open.
    pub language: Language,
    /// The computer's disk.
    pub disk: Arc<dyn Disk>,
    /// The computer's clock.
    pub clock: Arc<dyn Clock>,
    /// The computer's source of randomness.
    pub entropy: Arc<dyn Entropy>,
}

/// A station's local web server. It enrols the computer if necessary, and then serves the desk.
pub struct StationApp {
    server: LocalServer,
    /// The program's state for the election that it opens at startup.
    app: Arc<App>,
    _lock: Option<LockGuard>,
}

impl StationApp {
    /// Locks the station's folder, reads the settings and listens on the loopback address. This works offline.
    ///
    /// # Errors
    /// [`EnrolmentError`] if the folder is in use or unreadable, or the port cannot be bound.
    pub async fn listen(plan: StationPlan) -> Result<Self, EnrolmentError> {
        let StationPlan { folder: path, port, language, disk, clock, entropy } = plan;
        disk.create_dir_all(&path).map_err(EnrolmentError::in_file(&path))?;
        let lock = match disk.lock(&path.join(LOCK_FILE)) {
            Ok(lock) => Some(lock),
            Err(error) if error.kind() == io::ErrorKind::Unsupported => None,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(EnrolmentError::InUse(path)),
            Err(error) => return Err(EnrolmentError::File { path, error }),
        };
        let server = LocalServer::bind(port, new_token(&*entropy), language).await?;
        let root = Folder { path, disk, entropy };
        let number = root.read_current_election()?;
        let computer = Computer { root, clock, language, server: server.handle(), tasks: Mutex::default() };
        let app = App::open(Arc::new(computer), number)?;
        Ok(Self { server, app, _lock: lock })
    }

    /// Returns the URL to open in a browser on this computer. Keep it secret: anyone who has it can use the desk.
    #[must_use]
    pub fn address(&self) -> String {
        self.app.computer.server.address()
    }

    /// Returns the base URL for an identification device on this computer. It works once the desk is open.
    #[must_use]
    pub fn device_address(&self) -> String {
        self.app.computer.server.device_address()
    }

    /// Serves the pages and talks to the commission's service until the program ends.
    ///
    /// # Errors
    /// Any I/O error from the server.
    pub async fn serve(self) -> io::Result<()> {
        let Self { server, app, _lock } = self;
        let _tasks = BackgroundTasks(Arc::clone(&app.computer));
        app.activate();
        server.serve().await
    }
}

/// Stops the background tasks when it is dropped, so that none writes to the folder after its lock is released.
struct BackgroundTasks(Arc<Computer>);

impl Drop for BackgroundTasks {
    fn drop(&mut self) {
        self.0.tasks().abort_all();
    }
}

/// The program state that is kept when the computer switches to another election.
struct Computer {
    /// The station's folder, which contains the files of all elections.
    root: Folder,
    clock: Arc<dyn Clock>,
    language: Language,
    server: ServerHandle,
    /// The current election's background tasks.
    tasks: Mutex<JoinSet<()>>,
}

impl Computer {
    fn tasks(&self) -> MutexGuard<'_, JoinSet<()>> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The computer's start-up state: new, locked or unlocked.
#[derive(Clone)]
pub(super) enum Stage {
    /// The computer's folder contains no keys yet.
    New,
    /// The computer's folder contains keys, but no member has unlocked them with a passphrase yet.
    Locked(Box<SettingsFile>),
    Unlocked(Box<Session>),
}

/// One election's state, which the pages and the background tasks share.
pub(super) struct App {
    computer: Arc<Computer>,
    /// The election's sequence number on this computer: 1 for the first election that it is used for, and so on.
    number: NonZeroU32,
    pub(super) folder: Folder,
    stage: Mutex<Stage>,
    /// Why the last exchange with the service failed, if it did.
    problem: Mutex<Option<Arc<SetupError>>>,
    desk: OnceLock<StationPages>,
    /// Held while the desk is being opened, which must happen only once. It is `true` once the computer has moved to a
    /// correction, whose pages a late desk must not displace.
    opening: tokio::sync::Mutex<bool>,
    handover: Mutex<Handover>,
    /// Held during each step of moving to a correction. Lock it before `opening`.
    pub(super) moving: tokio::sync::Mutex<()>,
    /// The desks of replaced ledgers that deliver in the background.
    leftovers: Mutex<Vec<Arc<Desk>>>,
    /// The received bytes of an interrupted download of the offline voter list.
    pub(super) partial_list: tokio::sync::Mutex<PartialVoterList>,
}

impl App {
    fn open(computer: Arc<Computer>, number: NonZeroU32) -> Result<Arc<Self>, EnrolmentError> {
        let folder = computer.root.open_election(number)?;
        let stage = folder.read_settings()?.map_or(Stage::New, |file| Stage::Locked(Box::new(file)));
        Ok(Arc::new(Self {
            computer,
            number,
            folder,
            stage: Mutex::new(stage),
            problem: Mutex::default(),
            desk: OnceLock::new(),
            opening: tokio::sync::Mutex::default(),
            handover: Mutex::default(),
            moving: tokio::sync::Mutex::default(),
            leftovers: Mutex::default(),
            partial_list: tokio::sync::Mutex::default(),
        }))
    }

    /// Switches the pages and the background tasks to this election. This drops the last reference to the previously
    /// active election, which closes its desk and drops its device key.
    fn activate(self: Arc<Self>) {
        let mut tasks = JoinSet::new();
        tasks.spawn(sync::keep_reporting(Arc::clone(&self)));
        tasks.spawn(super::case_texts::keep_sending(Arc::clone(&self)));
        tasks.spawn(sync::keep_voter_list_current(Arc::clone(&self)));
        tasks.spawn(sync::keep_asking_nodes(Arc::clone(&self)));
        tasks.spawn(leftovers::deliver_leftovers(Arc::clone(&self)));
        // Dropping a `JoinSet` aborts its tasks.
        *self.computer.tasks() = tasks;
        self.computer.server.mount(pages::setup_routes(&self));
    }

    /// Returns the number that this computer will give to its next election. The first election on a computer is number
    /// 1, and so on. Returns `None` if the computer has no keys for the current election yet.
    pub(super) fn next_election(&self) -> Option<NonZeroU32> {
        self.number.checked_add(1).filter(|_| !matches!(*self.stage(), Stage::New))
    }

    pub(super) const fn previous_election(&self) -> Option<NonZeroU32> {
        NonZeroU32::new(self.number.get() - 1)
    }

    /// Returns the folder of the election that this computer served before the current one.
    pub(super) fn previous_folder(&self) -> Option<Folder> {
        self.computer.root.open_election(self.previous_election()?).ok()
    }

    /// Iterates over the folders of all elections that this computer served before the current one.
    pub(super) fn earlier_folders(&self) -> impl Iterator<Item = Folder> {
        let numbers = (1..self.number.get()).filter_map(NonZeroU32::new);
        numbers.filter_map(|number| self.computer.root.open_election(number).ok())
    }

    /// Returns the number and the folder that the later ledger `id` has on this computer, or will get.
    pub(super) fn find_later_election(&self, id: &ElectionId) -> Result<(NonZeroU32, Folder), EnrolmentError> {
        let number = self.computer.root.find_later_election(self.number, id)?;
        Ok((number, self.computer.root.open_election(number)?))
    }

    /// Reads the state of another election on this computer, without switching to it.
    pub(super) fn open_other(&self, number: NonZeroU32) -> Result<Arc<Self>, EnrolmentError> {
        Self::open(Arc::clone(&self.computer), number)
    }

    pub(super) fn unlock_with(&self, session: Session) {
        *self.stage() = Stage::Unlocked(Box::new(session));
    }

    /// Switches the computer to the correction of this election, unless it has done so already.
    pub(super) async fn hand_over_to(&self, next: Arc<Self>) -> Result<(), EnrolmentError> {
        let mut has_moved = self.opening.lock().await;
        if !*has_moved {
            self.computer.root.write_current_election(next.number)?;
            *has_moved = true;
            next.activate();
        }
        Ok(())
    }

    pub(super) fn handover(&self) -> Handover {
        self.handover.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set_handover(&self, handover: Handover) {
        *self.handover.lock().unwrap_or_else(PoisonError::into_inner) = handover;
    }

    pub(super) fn leftovers(&self) -> MutexGuard<'_, Vec<Arc<Desk>>> {
        self.leftovers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Switches the computer to another election. Does nothing if the computer is unlocked and its election day is not
    /// finished yet.
    ///
    /// A locked computer may switch, because its members may have changed or forgotten their passphrases since the
    /// last election.
    pub(super) fn switch_election(&self, number: NonZeroU32) -> Result<(), EnrolmentError> {
        // Hold the lock throughout, so that nobody unlocks the computer in the meantime.
        let stage = self.stage();
        let is_finished = self.desk().is_some_and(|pages| pages.desk().can_switch_off());
        if is_finished || !matches!(*stage, Stage::Unlocked(_)) {
            let other = self.open_other(number)?;
            self.computer.root.write_current_election(number)?;
            other.activate();
        }
        Ok(())
    }

    pub(super) fn stage(&self) -> MutexGuard<'_, Stage> {
        self.stage.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn problem(&self) -> MutexGuard<'_, Option<Arc<SetupError>>> {
        self.problem.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn desk(&self) -> Option<&StationPages> {
        self.desk.get()
    }

    /// Returns a copy of the session, or `None` if the computer has not been unlocked.
    pub(super) fn session(&self) -> Option<Session> {
        match &*self.stage() {
            Stage::Unlocked(session) => Some((**session).clone()),
            Stage::New | Stage::Locked(_) => None,
        }
    }

    /// Applies `change` to the enrolment session, and then updates the desk's list of members who can sign. Does
    /// nothing unless the computer is unlocked.
    pub(super) fn change(
        &self,
        change: impl FnOnce(&mut Session) -> Result<(), EnrolmentError>,
    ) -> Result<(), EnrolmentError> {
        let mut stage = self.stage();
        let Stage::Unlocked(session) = &mut *stage else { return Ok(()) };
        let changed = change(session);
        if let Some(pages) = self.desk() {
            set_signers(pages, session);
        }
        changed
    }

    /// Applies the commission's answer file, with which a station enrols without a connection.
    pub(super) async fn apply_answer_file(self: &Arc<Self>, bytes: &[u8]) -> Result<(), SetupError> {
        let Some(session) = self.session() else { return Ok(()) };
        let file = AnswerFile::from_bytes(bytes)?;
        let section = file.find_section(&session.settings.code, &session.settings.device)?;
        if section.next_sheet.is_some() {
            return self.follow_correction_in_file(&file.corrections, section).await;
        }
        self.change(|session| session.apply_answer(section.answer))?;
        Ok(section.voter_list.map_or(Ok(()), |list| self.install_voter_list(&list.0))?)
    }

    /// Whether a new offline voter list may be used. The station journal refers to voters by their index in the current
    /// list, so that list cannot be replaced once the polls have opened.
    pub(super) fn wants_voter_list(&self) -> bool {
        self.desk().is_none_or(|pages| pages.desk().listed().is_none() || !pages.desk().day().has_begun())
    }

    /// Verifies an offline voter list, saves it, and gives it to the desk.
    pub(super) fn install_voter_list(&self, bytes: &[u8]) -> Result<(), EnrolmentError> {
        self.change(|session| {
            let list = session.open_voter_list(bytes)?;
            if self.wants_voter_list() {
                self.folder.write_voter_list(bytes)?;
                if let Some(pages) = self.desk() {
                    pages.desk().set_voter_list(list);
                }
            }
            Ok(())
        })
    }

    /// Switches from the enrolment pages to the desk's pages once enough keys are registered. Does nothing if the desk
    /// is already open.
    pub(super) async fn open_desk(self: &Arc<Self>) -> Result<(), SetupError> {
        let has_moved = self.opening.lock().await;
        let is_due = !*has_moved && self.desk().is_none();
        let Some(session) = self.session().filter(|session| is_due && session.can_open_desk()) else { return Ok(()) };
        if !matches!(read_voter_list(&session), Ok(Some(_))) && session.settings.corrected_by.is_none() {
            // If this fails, the download continues in the background.
            let _ = timeout(VOTER_LIST_WITHIN, sync::await_voter_list(self)).await;
        }
        let Some(desk) = self.build_desk(&session)?.map(Arc::new) else { return Ok(()) };
        let device_token = new_token(&*self.folder.entropy);
        self.computer.root.write(DEVICE_TOKEN_FILE, device_token.as_bytes())?;
        // If no node answers, the desk catches up later.
        let _ = timeout(CATCH_UP_WITHIN, desk.catch_up()).await;
        let station = StationPages::new(SitePlan {
            desk: Arc::clone(&desk),
            members: Vec::new(),
            quorum: desk.context().election().member_quorum as usize,
            disk: Arc::clone(&self.folder.disk),
            language: self.computer.language,
            site: session.settings.registration.as_ref().and_then(|known| known.addresses.site.clone()),
            browser_token: String::new(),
            device_token,
            rehearsal: session.is_rehearsal(),
        });
        station.add_link(pages::MEMBERS_PATH, |language| language.say("Members"));
        if desk.listed().is_none()
            && let Err(error) = read_voter_list(&session)
        {
            station.report_unusable_list(error.path().to_owned());
        }
        station.set_after_finish(pages::render_next_election);
        let app = Arc::downgrade(self);
        station.set_banner(Box::new(move |language| {
            app.upgrade().map(|app| pages::render_correction_banner(&app, language)).unwrap_or_default()
        }));
        // The stage stays locked, so that no change of members is missed and no page sees a half-open desk.
        if let Stage::Unlocked(session) = &*self.stage() {
            set_signers(&station, session);
            if session.settings.corrected_by.is_some() {
                desk.context().mark_corrected();
            }
            station.mount(&self.computer.server, pages::desk_routes(self));
            self.desk.get_or_init(|| station);
        }
        self.computer.tasks().spawn(async move { desk.keep_delivering().await });
        Ok(())
    }

    /// Opens the desk in the session's folder. Returns `None` if the computer is not registered there.
    pub(super) fn build_desk(&self, session: &Session) -> Result<Option<Desk>, SetupError> {
        let Some(plan) = self.plan_desk(session)? else { return Ok(None) };
        Ok(Some(Desk::open(&session.folder.path, plan)?.with_number(session.settings.desk.unwrap_or(1))?))
    }

    fn plan_desk(&self, session: &Session) -> Result<Option<DeskPlan>, SetupError> {
        let Some((election, known)) = session.election.as_ref().zip(session.settings.registration.as_ref()) else {
            return Ok(None);
        };
        let trust = election.follow(&known.history)?;
        let station = session.settings.unit.station;
        let nodes = known.addresses.nodes.iter().filter(|(id, _)| trust.registry().member(*id).is_some());
        let endpoint = |(node, address): &(u32, String)| NodeEndpoint {
            node: *node,
            address: address.clone(),
            transport: Transport::Tls,
        };
        let endpoints = rotate_for(station, nodes.map(endpoint).collect());
        let entropy = Arc::clone(&self.folder.entropy);
        let client = DeviceClient::new(Arc::new(trust), &endpoints, PATIENCE, Arc::new(TcpDial), Arc::clone(&entropy));
        let client = client.map(DeviceClient::with_batched_promises);
        let mut registries: Vec<Arc<dyn Attestor>> = Vec::new();
        for registry in &known.addresses.registries {
            let client = registry_client(registry, &session.identity)?;
            let clock = Arc::clone(&self.computer.clock);
            registries.push(Arc::new(client.with_signing_key(
                session.settings.election,
                session.device.clone(),
                clock,
            )));
        }
        let failover = || Arc::new(RegistryFailover::new(rotate_for(station, registries.clone()))) as Arc<dyn Attestor>;
        Ok(Some(DeskPlan {
            unit: session.settings.unit,
            definition: election.definition.clone(),
            key: session.device.clone(),
            client: client.map_err(|error| DeskError::from(DeliveryError::from(error)))?,
            attestor: (!registries.is_empty()).then(failover),
            pack: read_voter_list(session).ok().flatten(),
            disk: Arc::clone(&self.folder.disk),
            clock: Arc::clone(&self.computer.clock),
            entropy,
        }))
    }
}

/// Reads the saved offline voter list. If that fails, the pages name the file until it has been fetched again.
fn read_voter_list(session: &Session) -> Result<Option<OfflineVoterList>, StoredError> {
    session.folder.voter_list_file().read_with(|bytes| session.open_voter_list(&bytes).ok())
}

/// Rotates a list of servers by the station's number, so that stations are spread across all the servers.
fn rotate_for<T>(station: u32, mut servers: Vec<T>) -> Vec<T> {
    let first = (station as usize).checked_rem(servers.len()).unwrap_or(0);
    servers.rotate_left(first);
    servers
}

/// Makes every member who has a registered key available as a signer on the station's pages.
fn set_signers(pages: &StationPages, session: &Session) {
    let mut members = Vec::new();
    let mut roles = Vec::new();
    for key in session.settings.members.iter().filter_map(|member| member.current.as_ref()) {
        let path = session.folder.key_path(&key.public.key);
        members.push(SigningMember { name: key.public.seat.name.clone(), key: path.clone() });
        roles.push((path, to_member_role(key.public.seat.role)));
    }
    pages.set_members(members);
    pages.set_roles(roles);
    let without_keys = session.settings.members.iter().filter(|member| member.current.is_none());
    let seats = without_keys.map(|member| member.pending.as_ref().map_or(&member.appointed, |key| &key.public.seat));
    pages.set_members_without_keys(seats.map(|seat| (seat.name.clone(), to_member_role(seat.role))).collect());
}

const fn to_member_role(role: Role) -> MemberRole {
    match role {
        Role::Chair => MemberRole::Chair,
        Role::Deputy => MemberRole::DeputyChair,
        Role::Secretary => MemberRole::Secretary,
        Role::Member => MemberRole::Member,
    }
}

fn new_token(entropy: &dyn Entropy) -> String {
    hex::encode(random_bytes::<32>(entropy))
}
