//! Tests the service with damaged files, a restored folder, a full disk and revoked registry keys.

use super::*;
use crate::health::{DamagedFile, FolderWarning};
use tamga_ledger::kinds::{KeyRevocation, RotationReason};
use tamga_platform::clock::{Clock as _, ManualClock};
use tamga_platform::tight_disk::TightDisk;
use tamga_web::admin::MonitoredService as _;

impl Country {
    async fn restart_with_file(self, name: &str, bytes: &[u8]) -> Self {
        self.restart_with(|plan| std::fs::write(plan.folder.join(name), bytes).unwrap()).await
    }

    fn read_file(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.folder.path().join(name)).unwrap()
    }

    fn take_damage(&self) -> Vec<DamagedFile> {
        let contents = |warning| if let FolderWarning::Damaged(_, contents) = warning { Some(contents) } else { None };
        self.running.service.take_warnings().into_iter().filter_map(contents).collect()
    }

    #[track_caller]
    fn assert_metric(&self, line: &str) {
        let metrics = self.running.service.render_metrics();
        assert!(metrics.lines().any(|found| found == line), "{line}: {metrics}");
    }

    /// Reissues a station's code, and returns a computer that has the new one.
    async fn reissue(&self, station: u32, seed: u32) -> Computer {
        self.central().reissue(station).await.unwrap();
        self.computer(unit(station), seed).await
    }

    async fn offered_registries(&self, computer: &Computer) -> Vec<String> {
        let Ok(Progress::Registered(Some(answer))) = self.poll(computer, None).await else { panic!("not registered") };
        answer.addresses.registries.into_iter().map(|pin| pin.address).collect()
    }
}

#[tokio::test]
async fn a_damaged_station_file_cancels_only_that_stations_codes() {
    let country = Country::new().await;
    let neighbour = country.computer(unit(2), 1).await;
    let mut earlier = vec![country.computer(unit(1), 2).await];
    earlier.push(country.reissue(1, 3).await);
    earlier.push(country.reissue(1, 4).await);

    let country = country.restart_with_file("stations/1.json", b"{\"gen").await;
    assert_eq!(country.take_damage(), [DamagedFile::Station(1)]);
    assert_eq!(country.read_file("stations/1.json.damaged"), b"{\"gen");
    country.assert_metric("tamga_service_damaged_files 1");
    std::fs::remove_file(country.folder.path().join("stations/1.json.damaged")).unwrap();
    country.assert_metric("tamga_service_damaged_files 0");
    country.enrol(&neighbour).await.unwrap();
    let real = country.computer(unit(1), 5).await;

    let country = country.restart().await;
    assert_eq!(country.take_damage(), []);
    country.enrol(&real).await.unwrap();
    for seed in 6..9 {
        for computer in &earlier {
            assert_rejected(country.enrol(computer).await, &Rejection::CodeInvalid);
        }
        country.reissue(1, seed).await;
    }
}

#[tokio::test]
async fn an_enrolled_station_survives_its_damaged_file_and_its_code_stays_spent() {
    let mut country = Country::new().await;
    let mut real = country.reissue(1, 1).await;
    let thief = country.computer(unit(1), 2).await;
    country.enrol(&real).await.unwrap();
    country.register(&real).await;

    let mut country = country.restart_with_file("stations/1.json", b"").await;
    assert_rejected(country.enrol(&thief).await, &Rejection::CodeInvalid);
    assert_rejected(country.enrol(&country.computer(unit(1), 3).await).await, &Rejection::CodeUsed);
    let forgotten = std::mem::replace(&mut real.members[0], key(899_998));
    real.revision += 1;
    assert!(matches!(country.poll(&real, None).await, Ok(Progress::Missing)));
    country.enrol(&real).await.unwrap();
    assert_eq!(country.status(1).await.state, EnrolmentState::Enrolled);
    assert_rejected(country.enrol(&country.computer(unit(1), 3).await).await, &Rejection::CodeUsed);
    let approval = country.register(&real).await;
    assert_eq!(approval.replacements[0].1.keys.iter().map(|key| key.old).collect::<Vec<_>>(), [id(&forgotten)]);
}

#[tokio::test]
async fn a_restored_backup_neither_revives_a_spent_code_nor_hides_the_keys_to_replace() {
    let mut country = Country::new().await;
    let thief = country.reissue(1, 1).await;
    let backup = country.read_file("stations/1.json");
    let real = country.reissue(1, 2).await;
    country.enrol(&real).await.unwrap();
    country.register(&real).await;

    let mut country = country.restart_with_file("stations/1.json", &backup).await;
    assert_rejected(country.enrol(&thief).await, &Rejection::CodeUsed);
    let spare = country.reissue(1, 3).await;
    assert_ne!(spare.code, real.code, "a code was issued twice");
    country.enrol(&spare).await.unwrap();
    assert!(country.central().requests().await.unwrap()[0].replaces_machine());
    assert_eq!(country.register(&spare).await.registrations, []);
    assert!(real.request().keys().all(|key| country.world.state.replacement_of(&key.id()).is_some()));
}

#[tokio::test]
async fn the_service_starts_with_a_damaged_table_secret_or_access_file() {
    let country = Country::new().await;
    let computer = country.computer(unit(1), 1).await;
    let country = country.restart_with_file("members.json", b"[").await;
    assert_eq!(country.take_damage(), [DamagedFile::Members]);
    country.central().import_members(&table(&[1])).await.unwrap();
    country.enrol(&computer).await.unwrap();

    let backup = country.read_file("service.json");
    let country = country.restart_with_file("service.json", b"").await;
    assert_eq!(country.take_damage(), [DamagedFile::Settings]);
    assert_rejected(country.enrol(&computer).await, &Rejection::CodeInvalid);
    let country = country.restart_with_file("service.json", &backup).await;
    country.enrol(&computer).await.unwrap();

    let grant = std::fs::read_dir(country.folder.path().join("access")).unwrap().next().unwrap().unwrap().path();
    let country = country.restart_with_file(grant.to_str().unwrap(), b"").await;
    assert_eq!(country.take_damage(), [DamagedFile::Access]);
    assert_rejected(country.central().board().await, &Rejection::AccessDenied);
    country.issue(&Party::Central).board().await.unwrap();
    let country = country.restart_with_file(CENTRAL_ACCESS_FILE, b"").await;
    assert_eq!(country.take_damage(), [DamagedFile::Access]);
}

#[tokio::test]
async fn the_service_starts_on_a_full_disk_and_reports_failed_writes() {
    let country = Country::new().await;
    let computer = country.computer(unit(1), 1).await;
    let disk = TightDisk::default();
    disk.has(0);
    let clock = Arc::new(ManualClock::at(SystemClock.now_ms()));
    let country = country
        .restart_with(|plan| {
            plan.disk = Arc::new(disk.clone());
            plan.clock = Arc::<ManualClock>::clone(&clock);
            // A folder in place of its temporary file makes every write of a file fail.
            for name in ["service.json.new", "contacts.json.new", "stations/1.json.new"] {
                std::fs::create_dir(plan.folder.join(name)).unwrap();
            }
        })
        .await;
    let service = Arc::clone(&country.running.service);
    assert!(matches!(service.take_warnings()[..], [FolderWarning::DiskFull(_), FolderWarning::WriteFailed(..)]));
    assert_eq!(service.check_readiness(), Err("disk-full"));
    assert_eq!(country.status(1).await.state, EnrolmentState::NotStarted);

    disk.has(1 << 30);
    clock.advance(61_000);
    assert_eq!(service.check_readiness(), Err("ledger-unreachable"));
    for _ in 0..2 {
        assert_rejected(country.enrol(&computer).await, &Rejection::StorageFailed);
    }
    assert!(matches!(service.take_warnings()[..], [FolderWarning::WriteFailed(..)]), "one warning for both");
    assert_eq!(service.check_readiness(), Err("write-failed"));
    assert!(!service.render_metrics().contains("tamga_service_write_failures_total 0"));
    drop(service);
    // The service stops without an error, although it cannot save the heartbeats.
    country.restart().await;
}

#[tokio::test]
async fn stations_are_not_sent_to_a_registry_whose_key_is_revoked() {
    let mut country = Country::new().await;
    let signers = [key(880_001), key(880_002)];
    let grant = |signer| country.world.grant(signer, HolderClass::Registry, Scope::Election, &[Kind::Identification]);
    let registration = KeyRegistration { grants: signers.iter().map(grant).collect() };
    assert!(country.world.by_organisations(&[1, 2], Scope::Election, &registration).is_accepted());
    let computer = country.computer(unit(1), 1).await;
    country.enrol(&computer).await.unwrap();
    country.register(&computer).await;
    let revoke = |country: &mut Country, signer: &SigningKey| {
        let revocation = KeyRevocation { keys: vec![id(signer)], reason: RotationReason::Compromised.code() };
        assert!(country.world.by_organisations(&[1], Scope::Election, &revocation).is_accepted());
    };
    revoke(&mut country, &signers[0]);

    let election = country.election();
    let pin = |address, signer| RegistryPin::new(address, Digest([4; 32]), &election, signer).unwrap();
    let pins = vec![pin("first", &signers[0]), pin("second", &signers[1])];
    let mut country = country.restart_with(|plan| plan.addresses.registries = pins).await;
    assert_eq!(country.running.service.find_unknown_registry(), None);
    assert_eq!(country.running.service.revoked_registries(), ["first"]);
    assert_eq!(country.offered_registries(&computer).await, ["second"]);
    country.publish();
    country.assert_metric("tamga_service_ready 1");
    country.assert_metric("tamga_enrolment_revoked_registries 1");

    revoke(&mut country, &signers[1]);
    country.publish();
    assert_eq!(country.running.service.check_readiness(), Err("no-registry"));
    assert_eq!(country.offered_registries(&computer).await.len(), 2, "an empty list would erase the saved one");
    let mistyped = RegistryPin::new("third", Digest([4; 32]), &election, &key(880_003)).unwrap();
    let country = country.restart_with(|plan| plan.addresses.registries = vec![mistyped]).await;
    assert_eq!(country.running.service.find_unknown_registry(), Some("third"));
}
