//! The registry's defences against a stolen station machine: signatures, revocation and the rate limit.

use crate::prelude::*;
use std::num::NonZeroU32;
use tamga_ledger::kinds::{IdentificationMethod, RotationReason};
use tamga_station::RevokedKeys;
use tamga_test_client::ORGANISATIONS;
use tamga_test_client::mirror::StoreSource;
use tamga_verify::verify::VerifiedSource;

/// A running registry that knows the devices of stations 1 and 2.
struct Fixture {
    world: World,
    clock: Arc<ManualClock>,
    address: String,
    folder: TempDir,
}

impl Fixture {
    async fn start(
        configure: impl FnOnce(RegistryServer<ImportedRegistry>) -> RegistryServer<ImportedRegistry>,
    ) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let fixture = Self {
            world: World::newest(),
            clock: Arc::new(ManualClock::at(OPENS_MS)),
            address: listener.local_addr().unwrap().to_string(),
            folder: tempfile::tempdir().unwrap(),
        };
        let election = *fixture.world.scribe.election();
        let registry = local_registry(election, &fixture.clock);
        let card = |station| {
            let device = format!("device {station}");
            StationCard::make(unit(station), &key(&device), fixture.identity(&device).spki_sha256())
        };
        let cards = vec![card(1), card(2)];
        let server = RegistryServer::new(&fixture.world.trust, registry, cards, &fixture.identity("registry")).unwrap();
        tokio::spawn(configure(server).serve(listener));
        fixture
    }

    fn identity(&self, name: &str) -> TlsIdentity {
        TlsIdentity::open(&OsDisk, &self.folder.path().join(name)).unwrap()
    }

    /// Looks up a voter with this station's TLS key, signing with the named key. The station's clock is a day ahead.
    async fn ask(&self, station: u32, signer: Option<&str>) -> Result<(), RegistryError> {
        let device = format!("device {station}");
        let registry = self.identity("registry").spki_sha256();
        let mut line = RegistryClient::new(&self.address, registry, &self.identity(&device)).unwrap();
        if let Some(signer) = signer {
            let clock = Arc::new(ManualClock::at(OPENS_MS + 86_400_000));
            line = line.with_signing_key(*self.world.scribe.election(), key(signer), clock);
        }
        let asking = AttestationRequest {
            unit: unit(station),
            device: public_key(&key(&device)).id(),
            method: IdentificationMethod::Document.code(),
        };
        let attested = line.attest(&"10000000000001".parse().unwrap(), asking).await?;
        assert!(attested.is_some());
        Ok(())
    }
}

#[tokio::test]
async fn the_tls_key_alone_is_not_enough_when_signatures_are_required() {
    for required in [false, true] {
        let registry = Fixture::start(|server| server.with_signatures_required(required)).await;
        registry.ask(1, Some("device 1")).await.unwrap();
        assert!(matches!(registry.ask(1, Some("device 2")).await, Err(RegistryError::Refused)));
        let unsigned = registry.ask(1, None).await;
        assert!(matches!((required, &unsigned), (false, Ok(())) | (true, Err(RegistryError::Refused))), "{unsigned:?}");
    }
}

#[tokio::test]
async fn each_device_is_rate_limited_whether_it_signs_or_not() {
    let registry = Fixture::start(|server| server.with_requests_per_minute(NonZeroU32::new(2).unwrap())).await;
    for signer in [None, Some("device 1")] {
        registry.ask(1, signer).await.unwrap();
        registry.ask(1, signer).await.unwrap();
        let limited = registry.ask(1, signer).await;
        assert!(matches!(&limited, Err(RegistryError::Unavailable(why)) if why.contains("429")), "{limited:?}");
    }
    registry.ask(2, None).await.unwrap();
    registry.clock.advance(30_000);
    registry.ask(1, None).await.unwrap();
    registry.ask(1, None).await.unwrap_err();
}

#[tokio::test]
async fn a_revoked_device_is_refused_whether_it_signs_or_not() {
    let revoked = RevokedKeys::default();
    let mut registry = Fixture::start(|server| server.with_revoked_keys(revoked.clone())).await;
    registry.ask(1, None).await.unwrap();
    let world = &mut registry.world;
    let mut next_leaf = 0;
    // The ledger refuses the first revocation: one organisation other than the commission cannot revoke a key.
    for (signer, device, is_accepted) in [("observers/record", "device 2", false), ("cec/record", "device 1", true)] {
        let keys = [public_key(&key(device)).id()];
        let draft = world.scribe.revoke_keys(&[public_key(&key(signer))], &keys, RotationReason::Compromised).unwrap();
        assert_eq!(world.submit(draft.sign(&[&key(signer)]).unwrap()).is_accepted(), is_accepted);
        let source = StoreSource::new(world, world.checkpoint(&ORGANISATIONS));
        let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
        next_leaf = revoked.update(&opened, next_leaf, |_, _| {}).unwrap();
    }
    for signer in [None, Some("device 1")] {
        assert!(matches!(registry.ask(1, signer).await, Err(RegistryError::Revoked)));
    }
    registry.ask(2, None).await.unwrap();
}
