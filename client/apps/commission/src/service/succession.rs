//! Hands the stations over to the service of the ledger that succeeds this one, so that nobody has to deliver a sheet.
//!
//! Both services run on one machine, and read each other's folders. [`link_services`] tells each where the other's is.
//!
//! | file | contents |
//! |---|---|
//! | `next-round.json`, `previous-round.json` | the path of the other service's folder |
//! | `election.json` | this ledger's genesis entry and definition |
//! | `ready` | exists once the service has had a registry to give to stations |
//! | `correction.json` | the proof that a correction has replaced this ledger |
//! | `paused` | exists while a correction is being founded |

use super::key_index::KeyStatus;
use super::server::{EnrolmentService, encode_result, run_blocking};
use super::store::{MEMBERS_FILE, ServiceSettings, StationFile, UNKNOWN_GENERATION, station_path};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::routing::post;
use serde::de::DeserializeOwned;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::election::find_correction;
use tamga_author::registry::scan_accepted;
use tamga_enrolment::{
    CORRECTION_PATH, CorrectionChain, CorrectionProof, Credentials, ElectionData, EnrolmentCode, EnrolmentError,
    EnrolmentRequest, HexBytes, NEXT_ROUND_PATH, NextSheet, Rejection,
};
use tamga_ledger::kinds::{HolderClass, Kind};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::succession::{CORRECTIONS_MAX, is_about_correction};
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;
use tamga_verify::verify::{VerifiedSource, VerifyError};

const NEXT_FILE: &str = "next-round.json";
const PREVIOUS_FILE: &str = "previous-round.json";
const ELECTION_FILE: &str = "election.json";
const PROOF_FILE: &str = "correction.json";
const READY_FILE: &str = "ready";
const PAUSED_FILE: &str = "paused";
const CREDENTIALS_BYTES_MAX: usize = 4_096;
const FILE_BYTES_MAX: u64 = 64 << 20;

pub(super) fn routes() -> Router<Arc<EnrolmentService>> {
    Router::new().route(NEXT_ROUND_PATH, post(handle_next_sheet)).route(CORRECTION_PATH, post(handle_correction))
}

/// Makes the service in `next` the successor of the one in `previous`. It starts with that one's table of members, and
/// that one hands out its codes. Call this before the succeeding service opens its folder.
///
/// # Errors
/// Fails if `previous` is not a service's folder, or if a file cannot be written.
pub fn link_services(disk: &dyn Disk, previous: &Path, next: &Path) -> Result<(), EnrolmentError> {
    ServiceSettings::read_existing(disk, previous)?;
    disk.create_dir_all(next).map_err(EnrolmentError::in_file(next))?;
    let members = StoredFile::new(disk, next.join(MEMBERS_FILE));
    if matches!(members.read_json::<serde_json::Value>(), Ok(None))
        && let Some(table) = StoredFile::new(disk, previous.join(MEMBERS_FILE)).read_json::<serde_json::Value>()?
    {
        members.write_json(&table)?;
    }
    for (file, other) in [(next.join(PREVIOUS_FILE), previous), (previous.join(NEXT_FILE), next)] {
        let other = std::path::absolute(other).map_err(EnrolmentError::in_file(other))?;
        StoredFile::new(disk, file).write_json(&other)?;
    }
    Ok(())
}

/// Pauses or resumes enrolment at the service in `folder`, which may be running.
///
/// A correction only carries the keys that were registered when it was defined. The pause ends by itself when the polls
/// are due to open, because no correction can follow then, and a broken computer must be replaceable.
///
/// # Errors
/// Fails if `folder` is not a service's, or cannot be written.
pub fn set_paused(disk: &dyn Disk, folder: &Path, is_paused: bool) -> Result<(), EnrolmentError> {
    ServiceSettings::read_existing(disk, folder)?;
    let path = folder.join(PAUSED_FILE);
    let changed = if is_paused { disk.replace(&path, &[]) } else { disk.remove(&path) };
    match changed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        changed => changed.and_then(|()| disk.sync_dir(folder)).map_err(EnrolmentError::in_file(&path)),
    }
}

/// Returns whether [`set_paused`] has paused the service in `folder`.
#[must_use]
pub fn is_paused(disk: &dyn Disk, folder: &Path) -> bool {
    has_file(disk, folder, PAUSED_FILE)
}

fn has_file(disk: &dyn Disk, folder: &Path, name: &str) -> bool {
    matches!(StoredFile::new(disk, folder.join(name)).read(), Ok(Some(_)))
}

/// The computers of one station that are still on a ledger which this one replaces.
#[derive(Default)]
pub(super) struct Stragglers {
    /// Each computer's request, and every code that it may have reached by now.
    pub(super) computers: Vec<(EnrolmentRequest, Vec<EnrolmentCode>)>,
    pub(super) corrections: CorrectionChain,
}

impl EnrolmentService {
    /// Looks for the link to a correction, if a Statement from leaf `from` on may have completed one.
    pub(super) fn read_correction(&self, opened: &VerifiedSource<'_>, from: u64) -> Result<(), VerifyError> {
        let mut has_news = false;
        let look = |_, _, record: &Record| {
            has_news = is_about_correction(record);
            Ok(if has_news { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        };
        if self.correction.get().is_none() {
            scan_accepted(opened, &[Kind::Statement], from, look, |_, _| {})?;
        }
        if has_news && let Some(found) = find_correction(opened)? {
            let proof = self.correction.get_or_init(|| CorrectionProof {
                replaced: self.settings.election,
                history: HexBytes(opened.history.to_bytes()),
                receipts: found.receipts.iter().map(|receipt| HexBytes(receipt.to_bytes())).collect(),
            });
            // The folder reports a failure, and the next start tries again. Only answer files need this copy.
            let _ = StoredFile::new(&*self.folder, self.folder.path.join(PROOF_FILE)).write_json(proof);
        }
        Ok(())
    }

    /// Lets the previous service send its stations here. A desk keeps the registries with which it was opened, so this
    /// waits for a start that names one.
    pub(super) fn offer_election(&self) {
        let file = |name| StoredFile::new(&*self.folder, self.folder.path.join(name));
        // The folder reports a failure, and the next start tries again.
        if file(ELECTION_FILE).write_json(&self.election).is_ok() && !self.addresses.registries.is_empty() {
            let _ = file(READY_FILE).write(&[]);
        }
    }

    pub(super) fn check_not_replaced(&self) -> Result<(), Rejection> {
        if self.correction.get().is_some() { Err(Rejection::Replaced) } else { Ok(()) }
    }

    /// Checks that a key which is registered now would be of use on election day.
    pub(super) fn check_enrolling(&self) -> Result<(), Rejection> {
        self.check_not_replaced()?;
        let is_paused = is_paused(&*self.folder, &self.folder.path) && self.definition.opens_after(self.clock.now_ms());
        if is_paused { Err(Rejection::Paused) } else { Ok(()) }
    }

    fn read_file<T: DeserializeOwned>(&self, path: PathBuf) -> Result<Option<T>, Rejection> {
        let file = StoredFile::new(&*self.folder, path).with_limit(FILE_BYTES_MAX);
        file.read_json().map_err(|_| Rejection::StorageFailed)
    }

    /// Returns the folder and the settings of the service that `file` in `folder` names, once that has started.
    fn read_linked(&self, folder: &Path, file: &str) -> Result<Option<(PathBuf, ServiceSettings)>, Rejection> {
        let Some(other) = self.read_file::<PathBuf>(folder.join(file))? else { return Ok(None) };
        let settings = self.read_file::<ServiceSettings>(ServiceSettings::path(&other))?;
        Ok(settings.filter(|settings| settings.election != self.settings.election).map(|settings| (other, settings)))
    }

    /// Returns the caller's unit, and whether the caller lacks this ledger's data.
    fn identify_station(&self, body: &[u8]) -> Result<(UnitId, bool), Rejection> {
        match serde_json::from_slice::<Credentials>(body).map_err(|_| Rejection::RequestInvalid)? {
            Credentials::Computer(signed) => {
                let (device, poll) = signed.verify(&self.settings.election)?;
                let status = self.keys.read().status(&device, HolderClass::Device, Scope::Unit(poll.unit));
                match status {
                    KeyStatus::Valid => Ok((poll.unit, poll.wants_election)),
                    KeyStatus::Revoked => Err(Rejection::ComputerRevoked),
                    KeyStatus::Unregistered => Err(Rejection::AccessDenied),
                }
            }
            // A sheet belongs to one vote, so it only leads on to a correction.
            Credentials::Sheet { .. } if self.correction.get().is_none() => Err(Rejection::AccessDenied),
            Credentials::Sheet { unit, code_proof } => {
                self.check_sheet(unit, &code_proof, &self.store.lock()).map(|()| (unit, true))
            }
        }
    }

    /// Returns the caller's sheet for the succeeding ledger, or `None` if that has no service yet.
    ///
    /// The code is always the station's first. Once the commission has reissued it, only a carried key can use it.
    fn find_next_sheet(&self, body: &[u8]) -> Result<Option<NextSheet>, Rejection> {
        let (unit, _) = self.identify_station(body)?;
        let next = self.read_linked(&self.folder.path, NEXT_FILE)?;
        Ok(next.map(|(_, next)| (next.address.clone(), next.first_code(unit.station))))
    }

    fn build_chain(&self, body: &[u8]) -> Result<CorrectionChain, Rejection> {
        let (_, wants_election) = self.identify_station(body)?;
        let proof = self.correction.get().ok_or(Rejection::RequestInvalid)?;
        let mut elections: Vec<ElectionData> = wants_election.then(|| self.election.clone()).into_iter().collect();
        // A correction that was itself replaced before it got a registry must not hold the stations back.
        if let Some((folder, _)) = self.read_linked(&self.folder.path, NEXT_FILE)?
            && [READY_FILE, PROOF_FILE].iter().any(|name| has_file(&*self.folder, &folder, name))
        {
            elections.extend(self.read_file::<ElectionData>(folder.join(ELECTION_FILE))?);
        }
        Ok(CorrectionChain { proofs: vec![proof.clone()], elections })
    }

    /// Finds a station's computers whose keys this ledger carries, and which have only enrolled with a replaced one.
    /// A station without a connection learns of the corrections from its answer file.
    pub(super) fn find_stragglers(&self, station: u32, own: &StationFile) -> Result<Stragglers, Rejection> {
        let mut found = Stragglers::default();
        let mut chain = CorrectionChain { proofs: Vec::new(), elections: vec![self.election.clone()] };
        // An answer file may have moved a computer on without any service knowing.
        let mut later_codes = Vec::new();
        let mut folder = self.folder.path.clone();
        for _ in 0..CORRECTIONS_MAX {
            let Some((previous, settings)) = self.read_linked(&folder, PREVIOUS_FILE)? else { break };
            let Some(proof) = self.read_file(previous.join(PROOF_FILE))? else { break };
            chain.proofs.push(proof);
            chain.elections.extend(self.read_file::<ElectionData>(previous.join(ELECTION_FILE))?);
            let file: StationFile = self.read_file(station_path(&previous, station))?.unwrap_or_default();
            for computer in file.computers.iter().filter(|computer| computer.generation != UNKNOWN_GENERATION) {
                let known =
                    own.computers.iter().map(|own| &own.request).chain(found.computers.iter().map(|one| &one.0));
                let is_known =
                    known.map(|request| request.card.record_key).any(|key| key == computer.request.card.record_key);
                if !is_known && computer.status(&self.keys.read()) == KeyStatus::Valid {
                    let mut codes = later_codes.clone();
                    codes.push(settings.code(station, &file, computer.generation));
                    found.computers.push((computer.request.clone(), codes));
                    found.corrections = chain.clone();
                }
            }
            later_codes.push(settings.first_code(station));
            folder = previous;
        }
        Ok(found)
    }
}

async fn handle_next_sheet(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    let body = to_bytes(body, CREDENTIALS_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| encode_result(&service.find_next_sheet(&body))).await
}

async fn handle_correction(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    let body = to_bytes(body, CREDENTIALS_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| encode_result(&service.build_chain(&body))).await
}
