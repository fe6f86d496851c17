//! The exchange: a service on the commission's server through which offices pass public files to each other.
//!
//! A party can write only its own files, under fixed names and within fixed sizes. Every file is on disk before its
//! upload is answered. An invitation belongs to the first machine that exchanges files with it.

use super::files::{list_exchanged, read_checked};
use super::party::{DEFINITION_BYTES_MAX, Host, Index, Invitation, Item, ROUNDS, Role, digest_of};
use super::{stored, write};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::routing::post;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_enrolment::{EnrolmentCode, HexBytes, Rejection};
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_registry::TlsIdentity;
use tamga_web::tls::{TlsServer, TlsTimeouts};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, Failure, invalid_file, library_error};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::timeout;

pub(super) const PATH: &str = "/v1/exchange";
const PARTIES_FILE: &str = "parties.json";
/// How long a request for the listing waits for a change.
const CHANGE_WITHIN: Duration = Duration::from_secs(25);
const TIMEOUTS: TlsTimeouts = TlsTimeouts {
    handshake: Duration::from_secs(10),
    connection: Duration::from_secs(120),
    drain: Duration::from_secs(1),
};

/// An office's call. Each can be repeated safely.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Call {
    /// Returns the caller's [`Role`]. It leaves the invitation unused, because the set-up may still fail.
    Join,
    /// Returns the [`Index`] as soon as its version differs from this one, or after a while.
    List(Option<Digest>),
    Download(String),
    Upload {
        round: u8,
        item: Item,
        bytes: HexBytes,
    },
}

/// An invited party. Its number is its position in the list, counted from 1.
#[derive(Clone, Serialize, Deserialize)]
struct Party {
    role: Role,
    /// `None` once the invitation has been withdrawn.
    code: Option<EnrolmentCode>,
    /// The digest of the secret of the machine that has used the invitation.
    #[serde(default)]
    machine: Option<Digest>,
}

pub(super) struct Exchange {
    folder: PathBuf,
    address: String,
    tls_key: Digest,
    parties: Mutex<Vec<Party>>,
    files: Mutex<BTreeMap<String, Digest>>,
    changed: watch::Sender<()>,
}

impl Exchange {
    /// Opens the exchange in an office's folder, and serves it until the runtime ends.
    pub(super) async fn listen(office: &Path, host: &Host) -> Result<Arc<Self>, Failure> {
        let folder = office.join("exchange");
        let identity = TlsIdentity::open(&OsDisk, &folder).map_err(library_error)?;
        let address = host.listener(host.first);
        let listener =
            TcpListener::bind(address).await.map_err(|error| invalid_file(address.to_string().as_ref(), error))?;
        let exchange = Arc::new(Self::open(folder, host.address(host.first), identity.spki_sha256())?);
        let config = identity.server_config().map_err(|error| library_error(error.to_string()))?;
        let router = Router::new().route(PATH, post(handle)).with_state(Arc::clone(&exchange));
        tokio::spawn(async move {
            TlsServer::new(config, TIMEOUTS).serve_until(listener, router, std::future::pending()).await
        });
        Ok(exchange)
    }

    fn open(folder: PathBuf, address: String, tls_key: Digest) -> Result<Self, Failure> {
        let mut files = BTreeMap::new();
        // An office uploads a file again if it is missing here, or differs.
        for name in list_exchanged(&folder.join("files")).map_err(library_error)? {
            let bytes = read_checked(&stored(folder.join("files").join(&name))).map_err(library_error)?;
            files.extend(bytes.map(|bytes| (name, digest_of(&bytes))));
        }
        let parties =
            Mutex::new(stored(folder.join(PARTIES_FILE)).read_json().map_err(library_error)?.unwrap_or_default());
        Ok(Self { folder, address, tls_key, parties, files: Mutex::new(files), changed: watch::channel(()).0 })
    }

    /// Returns the invitations that have not been withdrawn.
    pub(super) fn invitations(&self) -> Vec<(Role, Invitation)> {
        let invitation = |(number, party): (u32, &Party)| {
            Some((party.role.clone(), Invitation { address: self.address.clone(), number, code: party.code.clone()? }))
        };
        (1..).zip(lock(&self.parties).iter()).filter_map(invitation).collect()
    }

    /// Returns the servers that have ever been invited, each once.
    pub(super) fn list_servers(&self) -> Vec<Role> {
        let parties = lock(&self.parties);
        let servers = parties.iter().filter(|party| matches!(party.role, Role::Server { .. }));
        servers.map(|party| (party.role.id(), party.role.clone())).collect::<BTreeMap<_, _>>().into_values().collect()
    }

    /// Invites a party, unless it has an invitation already.
    pub(super) fn invite(&self, role: Role) -> CliResult {
        self.change_parties(|parties| {
            if !parties.iter().any(|party| party.code.is_some() && party.role.id() == role.id()) {
                let number = parties.len() as u32 + 1;
                let code = EnrolmentCode::new(random_bytes(&OsEntropy), number, &self.tls_key, &ElectionId([0; 32]));
                parties.push(Party { role, code: Some(code), machine: None });
            }
        })
    }

    /// Invites an organisation's server and its office. Its node keeps its number, or gets one that was never used.
    pub(super) fn invite_organisation(&self, name: &str) -> CliResult {
        let servers: BTreeMap<u32, String> = lock(&self.parties)
            .iter()
            .filter_map(|party| match &party.role {
                Role::Server { organisation, node } => Some((*node, organisation.clone())),
                _ => None,
            })
            .collect();
        let node = servers.iter().find(|(_, known)| *known == name).map_or(servers.len() as u32 + 1, |(node, _)| *node);
        self.invite(Role::Server { organisation: name.to_owned(), node })?;
        self.invite(Role::Organisation(name.to_owned()))
    }

    /// Withdraws an invitation. Removes its access files, so that a successor's new ones cancel them.
    pub(super) fn withdraw(&self, number: u32) -> CliResult {
        let mut role = None;
        self.change_parties(|parties| {
            if let Some((_, party)) =
                (1..).zip(parties).find(|(own, party)| *own == number && !party.role.hosts_exchange())
            {
                role = party.code.take().map(|_| party.role.clone());
            }
        })?;
        for name in role.iter().flat_map(|role| ROUNDS.map(move |round| Item::Access.file_name(role, round))) {
            if lock(&self.files).remove(&name).is_some() {
                OsDisk.remove(&self.folder.join("files").join(name)).map_err(library_error)?;
            }
        }
        Ok(())
    }

    fn change_parties(&self, change: impl FnOnce(&mut Vec<Party>)) -> CliResult {
        let mut parties = lock(&self.parties);
        let mut changed = parties.clone();
        change(&mut changed);
        stored(self.folder.join(PARTIES_FILE)).write_json(&changed).map_err(library_error)?;
        *parties = changed;
        self.changed.send_replace(());
        Ok(())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        lock(&self.files).contains_key(name)
    }

    pub(super) fn store(&self, name: String, bytes: &[u8]) -> CliResult {
        let mut files = lock(&self.files);
        write(&self.folder.join("files").join(&name), bytes)?;
        files.insert(name, digest_of(bytes));
        self.changed.send_replace(());
        Ok(())
    }

    /// Returns the role of a token's sender. With `is_claim`, an unused invitation becomes that machine's. Blocks.
    fn authenticate(&self, token: &str, is_claim: bool) -> Result<Role, Rejection> {
        let (line, secret) = token.split_once('+').unwrap_or((token, ""));
        let given = Invitation::parse(line).ok_or(Rejection::CodeInvalid)?;
        let is_same = |own: &Invitation| own.number == given.number && own.code.verify(&[], &given.code.prove(&[]));
        let (role, _) = self.invitations().into_iter().find(|(_, own)| is_same(own)).ok_or(Rejection::CodeInvalid)?;
        let machine = digest_of(secret.as_bytes());
        let index = given.number as usize - 1;
        let find_owner = || lock(&self.parties).get(index).and_then(|party| party.machine);
        if is_claim && find_owner().is_none() {
            let claim = |parties: &mut Vec<Party>| {
                if let Some(party) = parties.get_mut(index) {
                    party.machine.get_or_insert(machine);
                }
            };
            self.change_parties(claim).map_err(|_| Rejection::StorageFailed)?;
        }
        if find_owner().is_some_and(|owner| owner != machine) { Err(Rejection::CodeUsed) } else { Ok(role) }
    }

    fn list_for(&self, caller: &Role) -> Index {
        let parties: Vec<Role> = self.invitations().into_iter().map(|(role, _)| role).collect();
        let public = parties.iter().flat_map(|party| Item::PUBLIC.map(|item| (party, item)));
        let names = public
            .chain([(caller, Item::Access)])
            .flat_map(|(party, item)| ROUNDS.map(move |round| item.file_name(party, round)));
        let stored = lock(&self.files);
        let files = names.filter_map(|name| stored.get(&name).map(|digest| (name, *digest))).collect();
        drop(stored);
        Index { parties, files }
    }

    fn download(&self, caller: &Role, name: &str) -> Result<HexBytes, Rejection> {
        if !self.list_for(caller).files.contains_key(name) {
            return Err(Rejection::AccessDenied);
        }
        let bytes = read_checked(&stored(self.folder.join("files").join(name)));
        bytes.ok().flatten().map(HexBytes).ok_or(Rejection::StorageFailed)
    }

    fn upload(&self, caller: &Role, round: u8, item: Item, bytes: &[u8]) -> Result<(), Rejection> {
        let is_commission = self.list_for(caller).commission().as_ref() == Some(caller);
        let is_allowed =
            item != Item::Access && (!matches!(item, Item::Definition | Item::Succession) || is_commission);
        if !is_allowed || !ROUNDS.contains(&round) || bytes.len() > item.bytes_max() {
            return Err(Rejection::RequestInvalid);
        }
        self.store(item.file_name(caller, round), bytes).map_err(|_| Rejection::StorageFailed)
    }
}

/// Returns the token with which a machine authenticates its calls.
pub(super) fn format_token(invitation: &Invitation, secret: &str) -> String {
    if secret.is_empty() { invitation.to_string() } else { format!("{invitation}+{secret}") }
}

fn encode<T: Serialize>(result: &Result<T, Rejection>) -> Vec<u8> {
    serde_json::to_vec(result).unwrap_or_default()
}

async fn handle(State(exchange): State<Arc<Exchange>>, headers: HeaderMap, body: Body) -> Vec<u8> {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let authenticate = |is_claim| exchange.authenticate(token.unwrap_or_default(), is_claim);
    if let Err(rejection) = authenticate(false) {
        return encode::<()>(&Err(rejection));
    }
    let body = to_bytes(body, 2 * DEFINITION_BYTES_MAX + 1_024).await.unwrap_or_default();
    let call = serde_json::from_slice(&body);
    let caller = match tokio::task::block_in_place(|| authenticate(!matches!(call, Ok(Call::Join) | Err(_)))) {
        Ok(caller) => caller,
        Err(rejection) => return encode::<()>(&Err(rejection)),
    };
    match call {
        Ok(Call::Join) => encode(&Ok(caller)),
        Ok(Call::List(known)) => {
            let mut changes = exchange.changed.subscribe();
            let differs = async {
                while Some(exchange.list_for(&caller).version()) == known && changes.changed().await.is_ok() {}
            };
            let _ = timeout(CHANGE_WITHIN, differs).await;
            encode(&Ok(exchange.list_for(&caller)))
        }
        Ok(Call::Download(name)) => tokio::task::block_in_place(|| encode(&exchange.download(&caller, &name))),
        Ok(Call::Upload { round, item, bytes }) => {
            tokio::task::block_in_place(|| encode(&exchange.upload(&caller, round, item, &bytes.0)))
        }
        Err(_) => encode::<()>(&Err(Rejection::RequestInvalid)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(folder: &Path) -> Exchange {
        let exchange = Exchange::open(folder.to_owned(), "cec.example:7400".to_owned(), Digest([1; 32])).ok().unwrap();
        assert!(["cec", "university"].iter().all(|name| exchange.invite_organisation(name).is_ok()));
        exchange
    }

    #[test]
    fn a_party_writes_only_its_own_public_files_and_reads_only_its_own_access_file() {
        let folder = tempfile::tempdir().unwrap();
        let exchange = open(folder.path());
        let [cec, university] = ["cec", "university"].map(|name| Role::Organisation(name.to_owned()));
        assert!(exchange.upload(&university, 1, Item::Card, b"card").is_ok());
        let too_large = vec![0; Item::Card.bytes_max() + 1];
        for (round, item, bytes) in
            [(1, Item::Access, &[][..]), (1, Item::Definition, &[]), (9, Item::Card, &[]), (1, Item::Card, &too_large)]
        {
            assert!(exchange.upload(&university, round, item, bytes).is_err(), "{round} {item:?}");
        }
        let access = Item::Access.file_name(&cec, 1);
        assert!(exchange.store(access.clone(), b"secret").is_ok());

        let exchange = open(folder.path());
        assert_eq!(exchange.download(&cec, &Item::Card.file_name(&university, 1)).unwrap().0, b"card");
        assert_eq!(exchange.download(&cec, &access).unwrap().0, b"secret");
        for name in [&access, "../parties.json"] {
            assert!(exchange.download(&university, name).is_err(), "{name}");
        }
    }

    #[test]
    fn an_invitation_works_only_on_the_first_machine_that_uses_it_even_after_a_restart() {
        // A machine that an earlier release has set up has no secret.
        for secret in ["first", ""] {
            let folder = tempfile::tempdir().unwrap();
            let exchange = open(folder.path());
            let (role, invitation) = exchange.invitations().remove(2);
            let [first, second] = [secret, "second"].map(|secret| format_token(&invitation, secret));
            assert!(exchange.authenticate(&second, false).is_ok(), "a set-up that is abandoned uses nothing up");
            assert!(exchange.authenticate(&first, true).is_ok());
            let exchange = open(folder.path());
            for is_claim in [false, true] {
                assert!(matches!(exchange.authenticate(&second, is_claim), Err(Rejection::CodeUsed)));
                assert_eq!(exchange.authenticate(&first, is_claim).ok(), Some(role.clone()));
            }
        }
    }

    #[test]
    fn a_withdrawn_invitation_stops_working_and_its_successor_keeps_the_node_number() {
        let folder = tempfile::tempdir().unwrap();
        let exchange = open(folder.path());
        let (role, invitation) = exchange.invitations().remove(2);
        assert_eq!(exchange.authenticate(&invitation.to_string(), true).ok(), Some(role.clone()));
        assert!(exchange.withdraw(invitation.number).is_ok() && exchange.invite_organisation("university").is_ok());
        assert_eq!(exchange.authenticate(&invitation.to_string(), true).ok(), None);
        let (successor, renewed) = exchange.invitations().pop().unwrap();
        assert_eq!((successor, renewed.number), (role, 5));
    }
}
