//! The observers' inbox, which runs only while a person plays their volunteer at the scanner station.
//!
//! The computer plays the typists, and has the inbox file each confirmed copy at once. No step of the day waits for
//! any of this, since a ledger takes copies until it is archived.

use crate::StepResult;
use crate::cluster::{Cluster, SITE_NODE};
use crate::people::{OBSERVERS, SCANNER_STATION};
use crate::station::Station;
use parking_lot::Mutex;
use tamga_inbox::ledger::{Connection, connect, file_confirmed};
use tamga_inbox::{CopyStatus, Inbox, InboxError, Invitation, Invitee, Platform, ProtocolCopy, Role};
use tamga_words::Language;

/// The name of the inbox's program, and of its folder.
const INBOX: &str = "inbox";
/// The time between the served inbox's own batches. The director files each copy sooner.
const BATCH_SECONDS: u64 = 300;

/// How far the volunteer's most advanced copy has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CopyStage {
    #[default]
    Awaited,
    /// The copy was sent before the count, so the typists have no protocol to read yet.
    Early,
    Checking,
    /// The copy is on the ledger, with the typists' figures instead of the volunteer's.
    Corrected,
    Filed,
}

/// An inbox that is being served, with the people who were invited in this run.
struct ServedInbox {
    inbox: Inbox,
    volunteer_link: String,
    coordinator: u32,
    typists: [u32; 2],
}

#[derive(Default)]
pub(crate) struct Observers {
    served: Mutex<Option<ServedInbox>>,
    /// Has a lock of its own, so that the page does not wait while the inbox starts.
    stage: Mutex<CopyStage>,
}

impl Observers {
    pub(crate) fn stage(&self) -> CopyStage {
        *self.stage.lock()
    }

    /// Returns the personal link of the volunteer or the coordinator. Starts the inbox if necessary.
    pub(crate) fn link(&self, cluster: &Cluster, role: Role) -> StepResult<String> {
        self.with_inbox(cluster, |served| {
            // A coordinator's link signs in only once.
            Ok(if role == Role::Volunteer {
                served.volunteer_link.clone()
            } else {
                served.inbox.renew(served.coordinator, None)?.1.link
            })
        })
    }

    pub(crate) fn stop(&self, cluster: &Cluster) {
        let mut served = self.served.lock();
        if served.take().is_some() {
            cluster.shell.stop(INBOX);
        }
    }

    /// Types and files the copies that have arrived. `counted` is the volunteer's station, once it has counted.
    pub(crate) fn play_typists(&self, cluster: &Cluster, counted: Option<&Station>) -> StepResult {
        let is_filing_due = self.with_inbox(cluster, |served| {
            let mut copies = served.inbox.copies()?;
            copies.retain(|(copy, status)| !copy.is_rehearsal && !matches!(status, CopyStatus::SetAside(_)));
            let stages = copies.iter().map(|(copy, _)| find_stage(copy, counted.is_some()));
            *self.stage.lock() = stages.max().unwrap_or_default();
            let Some(station) = counted else { return Ok(false) };
            let mut is_filing_due = false;
            for (copy, status) in &copies {
                match status {
                    CopyStatus::Typing | CopyStatus::Disputed => served.check_copy(copy, station)?,
                    CopyStatus::Confirmed if !copy.is_cleared() => {
                        served.typists.iter().try_for_each(|typist| served.inbox.check_images(*typist, copy))?;
                    }
                    CopyStatus::Confirmed => is_filing_due |= copy.station == SCANNER_STATION && copy.filed.is_empty(),
                    _ => {}
                }
            }
            Ok(is_filing_due)
        })?;
        if is_filing_due { file_copies(cluster) } else { Ok(()) }
    }

    fn with_inbox<T>(&self, cluster: &Cluster, work: impl FnOnce(&ServedInbox) -> StepResult<T>) -> StepResult<T> {
        let mut slot = self.served.lock();
        let served = match slot.take().filter(|_| cluster.shell.check_running(INBOX).is_ok()) {
            Some(served) => served,
            None => ServedInbox::start(cluster)?,
        };
        work(slot.insert(served))
    }
}

impl ServedInbox {
    /// Creates or reopens the round's inbox. It keeps only digests of its links, so everybody gets a new one.
    fn start(cluster: &Cluster) -> StepResult<Self> {
        let line = format!("tamga inbox start {INBOX} --election founding/election --listen 127.0.0.1:0");
        cluster.shell.serve(INBOX, &line, "url")?;
        let inbox = Inbox::open(Platform::system(), &cluster.shell.folder.join(INBOX))?;
        let mut invitees = [Role::Volunteer, Role::Coordinator, Role::Typist, Role::Typist].map(Invitee::new);
        invitees[0].stations = vec![SCANNER_STATION];
        let invitations = <[Invitation; 4]>::try_from(inbox.invite(&invitees, None)?);
        let [volunteer, coordinator, typists @ ..] = invitations.map_err(|_| "the inbox has not invited everybody")?;
        let typists = typists.map(|typist| typist.person);
        Ok(Self { inbox, volunteer_link: volunteer.link, coordinator: coordinator.person, typists })
    }

    /// Takes a copy one step further. The typists take every photograph for the protocol of `station`.
    fn check_copy(&self, copy: &ProtocolCopy, station: &Station) -> Result<(), InboxError> {
        let [second, third] = self.typists;
        let unit = station.desk.unit();
        if copy.station != unit.station {
            return self.inbox.move_copy(third, copy, unit.station, unit.unit);
        }
        let type_as = |typist| self.inbox.type_copy(typist, copy, station.posted_figures().into_values().collect());
        match type_as(second) {
            Err(InboxError::SameTypist) => type_as(third),
            outcome => outcome,
        }
    }
}

fn find_stage(copy: &ProtocolCopy, is_counted: bool) -> CopyStage {
    match (copy.filed.is_empty(), is_counted) {
        (true, false) => CopyStage::Early,
        (true, true) => CopyStage::Checking,
        (false, _) if copy.figures() == copy.first_entry() => CopyStage::Filed,
        (false, _) => CopyStage::Corrected,
    }
}

/// Registers the inbox's key unless that has been done, and files the confirmed copies. Only the director may call
/// this: it signs with the same record key, and must not move the clock while a record waits for publication.
fn file_copies(cluster: &Cluster) -> StepResult {
    let inbox = Inbox::open(Platform::system(), &cluster.path(INBOX))?;
    let connection = Connection {
        election: cluster.founded.election,
        addresses: vec![cluster.founded.url()],
        nodes: vec![(SITE_NODE, cluster.founded.addresses()[0].to_string())],
        batch_seconds: BATCH_SECONDS,
        has_own_sheets: false,
    };
    connect(&inbox, connection, &cluster.keys.load_encrypted(OBSERVERS)?, false)?;
    match file_confirmed(&inbox)?.held.lines(inbox.election().definition(), Language::En).first() {
        Some(held) => Err(format!("the inbox holds a copy back: {held}").into()),
        None => Ok(()),
    }
}
