//! The commission's enrolment service, and the stations' dealings with it: their requests, their heartbeats and the
//! texts of their complaints.

use crate::cluster::Cluster;
use crate::people::{CENTRE, DISTRICT, DISTRICT_TERRITORY, MEMBERS};
use crate::station::{device_key, folder_of, member_keys, unit_of};
use crate::{StepResult, block_on};
use ed25519_dalek::SigningKey;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tamga_commission::service::{
    CENTRAL_ACCESS_FILE, EnrolmentState, MemberTable, Party, ServiceClient, approve, issue_access_file,
};
use tamga_enrolment::{
    EnrolmentCode, EnrolmentRequest, FormCode, HEARTBEAT_EVERY, Poll, RequestedMember, Seat, ServiceConnection,
    SignedMessage,
};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::KeyGrant;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_registry::{StationCard, TlsIdentity};
use tamga_station::Desk;
use tamga_station::enrolment::{read_heartbeat, send_case_texts};

/// The name of the service's program, and of its folder.
const SERVICE: &str = "enrolment";
/// The roles of [`MEMBERS`], as a table of appointments names them.
const ROLES: [&str; 3] = ["chair", "secretary", "member"];
/// The revision of every request, since no station changes its keys.
const REVISION: u64 = 1;
const CHECK_EVERY: Duration = Duration::from_secs(2);

/// A running enrolment service.
pub(crate) struct Enrolment {
    pub(crate) address: SocketAddr,
    central: ServiceClient,
}

impl Enrolment {
    /// Starts a round's service. `registry` is the registry's signed address, once that is running.
    pub(crate) fn start(cluster: &Cluster, registry: Option<&str>) -> StepResult<Self> {
        let site = cluster.founded.url();
        let registry = registry.map(|pin| format!(" --registry {pin}")).unwrap_or_default();
        let line = format!("tamga enrolment serve {} --folder {SERVICE} --site {site}{registry}", cluster.url);
        let address = cluster.shell.serve(SERVICE, &line, "address")?.parse()?;
        let access = std::fs::read(cluster.path(SERVICE).join(CENTRAL_ACCESS_FILE))?;
        Ok(Self { address, central: ServiceClient::from_access_file(&access)? })
    }

    /// Returns a client for a party's console. The service's port changes at each start, so it gets a new access file.
    pub(crate) fn connect_console(&self, cluster: &Cluster, party: &str) -> StepResult<ServiceClient> {
        let file = cluster.path(&format!("{party}.access"));
        let party = match party {
            CENTRE => return Ok(self.central.clone()),
            DISTRICT => Party::Territory(DISTRICT_TERRITORY),
            name => Party::Organisation(name.to_owned()),
        };
        issue_access_file(&OsDisk, &cluster.path(SERVICE), &party, &file, &OsEntropy)??;
        Ok(ServiceClient::from_access_file(&std::fs::read(file)?)?)
    }

    /// Returns a station's connection to the service, which it reaches at `address`.
    pub(crate) fn connect_station(&self, station: u32, address: SocketAddr) -> StepResult<ServiceConnection> {
        Ok(ServiceConnection::with_code(&address.to_string(), &self.read_code(station)?)?)
    }

    /// Appoints the members of each station that is not enrolled, and sends its request. Returns the codes on the key
    /// forms. Keys that the ledger has already, as in a second round, need no approval.
    pub(crate) fn send_requests(&self, cluster: &Cluster) -> StepResult<Vec<FormCode>> {
        let mut stations = block_on(self.central.board())?.stations;
        stations.retain(|status| status.state != EnrolmentState::Enrolled);
        if stations.is_empty() {
            return Ok(Vec::new());
        }
        let mut rows = vec!["station,name,role".to_owned()];
        for status in &stations {
            rows.extend(MEMBERS.lines().zip(ROLES).map(|(name, role)| format!("{},{name},{role}", status.station)));
        }
        block_on(self.central.import_members(&MemberTable::read(rows.join("\n").as_bytes())?))?;
        stations.iter().map(|status| self.send_request(cluster, status.station)).collect()
    }

    fn send_request(&self, cluster: &Cluster, station: u32) -> StepResult<FormCode> {
        let election = &cluster.founded.election;
        let unit = unit_of(station);
        let device = device_key(&cluster.keys, station)?;
        let identity = TlsIdentity::open(&OsDisk, &folder_of(cluster, station))?;
        let card = StationCard::make(unit, &device, identity.spki_sha256());
        let appointed = block_on(self.central.members(station))?;
        let seats = appointed.into_iter().map(|member| Seat { name: member.name, role: member.role });
        let members = seats.zip(member_keys(&cluster.keys, station)?);
        let members = members.map(|(seat, key)| RequestedMember::new(seat, &key, election, unit)).collect();
        let code = self.read_code(station)?;
        let request = EnrolmentRequest::new(election, &code, &device, card, members, REVISION);
        let service = ServiceConnection::with_code(&self.address.to_string(), &code)?;
        block_on(service.enrol(SignedMessage::new(&request, election, &device)))?;
        Ok(request.form_code(election))
    }

    /// Returns the code on a station's enrolment sheet.
    fn read_code(&self, station: u32) -> StepResult<EnrolmentCode> {
        let sheet = block_on(self.central.sheets(Some(station)))?.pop();
        Ok(sheet.and_then(|sheet| EnrolmentCode::parse(&sheet.code, station)).ok_or("the station has no sheet")?)
    }
}

/// Has every station ask for enrolment, and the commission approve the key forms. Returns the keys to register.
pub(crate) fn enrol_stations(cluster: &Cluster) -> StepResult<Vec<KeyGrant>> {
    let enrolment = Enrolment::start(cluster, None)?;
    let codes: Vec<String> = enrolment.send_requests(cluster)?.iter().map(ToString::to_string).collect();
    let requests = block_on(enrolment.central.requests())?;
    // It starts again with the registry's address, which can only be signed once the registry's key is registered.
    cluster.shell.stop(SERVICE);
    let approval = approve(&cluster.founded.election, &requests, &codes.join("\n"), |_| false);
    match approval.problems.into_iter().next() {
        Some(problem) => Err(problem.into()),
        None => Ok(approval.registrations.into_iter().flat_map(|registration| registration.grants).collect()),
    }
}

/// Sends a desk's heartbeats and the texts of its complaints, until the future is dropped.
pub(crate) async fn keep_reporting(desk: Arc<Desk>, service: ServiceConnection, election: ElectionId, key: SigningKey) {
    let send_heartbeats = async {
        let mut reported = None;
        loop {
            let heartbeat = Some(read_heartbeat(&desk));
            // The interval is measured on the practice clock. Otherwise each of its jumps would look like a silence.
            let due = Some((heartbeat, desk.now_ms() / 1000 / HEARTBEAT_EVERY.as_secs()));
            if reported != due {
                let poll = Poll {
                    unit: desk.unit(),
                    revision: REVISION,
                    heartbeat,
                    wants_answer: false,
                    wants_election: false,
                    known_answer: None,
                };
                reported = service.poll(SignedMessage::new(&poll, &election, &key)).await.ok().and(due);
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    };
    tokio::select! {
        () = send_heartbeats => {}
        () = send_case_texts(&desk, || Some(service.clone())) => {}
    }
}
