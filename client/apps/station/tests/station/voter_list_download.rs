//! An interrupted download of the offline voter list continues where it stopped.

use super::town::tag_keys;
use crate::prelude::*;
use std::net::SocketAddr;
use tamga_registry::PartialVoterList;
use tamga_station::{LocalRegistry, OfflineVoterList, VoterDirectory, VoterListFile};
use tamga_test_client::voters::import_voters;
use tokio::io::AsyncReadExt as _;
use tokio::net::{TcpListener, TcpStream};

const VOTERS: usize = 2_000;
/// How much of each response gets through. The list has 96 kB.
const CUT_AFTER_BYTES: u64 = 40_000;

/// Relays connections to `server`, and cuts each of them. The second one is cut at once.
async fn relay(listener: TcpListener, server: SocketAddr) {
    for number in 1..=100 {
        let (mut near, _) = listener.accept().await.unwrap();
        if number == 2 {
            continue;
        }
        #[allow(clippy::disallowed_methods, reason = "tests dial their own servers")]
        let mut far = TcpStream::connect(server).await.unwrap();
        tokio::spawn(async move {
            let (mut request, mut to_client) = near.split();
            let (response, mut to_server) = far.split();
            let mut response = response.take(CUT_AFTER_BYTES);
            tokio::select! {
                _ = tokio::io::copy(&mut request, &mut to_server) => {}
                _ = tokio::io::copy(&mut response, &mut to_client) => {}
            }
        });
    }
}

#[tokio::test]
async fn voter_list_arrives_although_no_connection_lasts_long_enough() {
    let town = Town::new().await;
    let folder = tempfile::tempdir().unwrap();
    let identity = TlsIdentity::open(&OsDisk, folder.path()).unwrap();
    let card = StationCard::make(unit(1), &key("device 1"), identity.spki_sha256());
    let rows = (1..=VOTERS).map(|voter| format!("1{voter:013},North/2\n"));
    let table = format!("pin,station\n{}", rows.collect::<String>());
    let keys = tag_keys(town.election);
    let voters = import_voters(&table, &keys).into_registry(keys.clone()).unwrap();
    let directory = VoterDirectory::read(table.as_bytes(), &voters, &keys, |_| {}).unwrap();
    let registry = Registry::new(town.election, key("registry"), Arc::new(OsEntropy));
    let registry = LocalRegistry { voters, registry, clock: Arc::<ManualClock>::clone(&town.clock) };
    let trust = town.world.lock().unwrap().trust.clone();
    let server = RegistryServer::new(&trust, registry, vec![card.clone()], &identity).unwrap();
    let direct = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let relayed = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = relayed.local_addr().unwrap().to_string();
    tokio::spawn(relay(relayed, direct.local_addr().unwrap()));
    tokio::spawn(server.with_directory(directory).serve(direct));

    let client = RegistryClient::new(&address, identity.spki_sha256(), &identity).unwrap();
    let mut partial = PartialVoterList::default();
    assert!(matches!(client.resume_voter_list(&card, &mut partial).await, Err(RegistryError::Unavailable(_))));
    let bytes = client.resume_voter_list(&card, &mut partial).await.unwrap().unwrap();
    assert!(bytes.len() as u64 > 2 * CUT_AFTER_BYTES);
    let file = VoterListFile::from_bytes(&bytes, &town.election).unwrap();
    let list = OfflineVoterList::open(file.encrypted(), &key("device 1"), &town.election, card.station).unwrap();
    assert_eq!(list.voters(), VOTERS);
}
