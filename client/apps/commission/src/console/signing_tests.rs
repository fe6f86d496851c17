//! Tests the evidence for a second signer, refusals, and the choice of signers' keys.

use super::cosigners::address_drafts;
use super::evidence::{Evidence, import_appointments, read_appointments};
use super::queue::QueueItem;
use super::tests::{draft_annulment, open_console, open_console_on, plan_with_seats, signed_item};
use super::{Console, courier, relay};
use crate::service::{MemberTable, Role};
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_author::author::{Draft, DraftSet, RecordBuilder};
use tamga_enrolment::{EnrolmentCode, EnrolmentRequest, RequestedMember, Seat};
use tamga_keys::Key;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, KeyId};
use tamga_ledger::kinds::{ActEffect, HolderClass, Issuer, KeyRegistration, LegalAct, Stage};
use tamga_ledger::letter::Letter;
use tamga_ledger::record::Scope;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::failing_disk::{FailingDisk, Operation};
use tamga_registry::StationCard;
use tamga_test_election::planned::{Plan4, legal_act, member_kinds};
use tamga_test_election::{World, id, key, public, record_key, unit};
use tempfile::TempDir;

fn open(world: &World) -> (Arc<Console>, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    (open_console(folder.path(), world).unwrap(), folder)
}

fn builder(world: &World) -> RecordBuilder {
    RecordBuilder::new(world.state.election_id(), Arc::new(OsEntropy))
}

fn queue_item(world: &World, drafts: Vec<Draft>) -> QueueItem {
    QueueItem::new(DraftSet::new(drafts).unwrap(), &world.state.election_id(), 0).unwrap()
}

/// Returns an item that registers one computer and its chair, Asan Asanov, at each of the first `stations`.
fn enrolment(world: &World, stations: u32) -> QueueItem {
    let election = world.state.election_id();
    let form = |station: u32| {
        let device = key(700_000 + station);
        let seat = Seat { name: "Asan Asanov".to_owned(), role: Role::Chair };
        let chair = RequestedMember::new(seat, &key(800_000 + station), &election, unit(station));
        let code = EnrolmentCode::new([0; 8], station, &Digest([0; 32]), &election);
        let card = StationCard::make(unit(station), &device, Digest([0; 32]));
        EnrolmentRequest::new(&election, &code, &device, card, vec![chair], 1)
    };
    let forms: Vec<EnrolmentRequest> = (1..=stations).map(form).collect();
    let signers = [1, 2].map(|number| public(&record_key(number)));
    let register = |form: &EnrolmentRequest| {
        builder(world).draft(Scope::Election, &signers, &KeyRegistration { grants: form.grants() }).unwrap()
    };
    let item = queue_item(world, forms.iter().map(register).collect());
    QueueItem { forms: Arc::new(forms), ..item }
}

fn sample(console: &Console, item: &QueueItem) -> BTreeSet<u32> {
    let evidence = Evidence::new(console, item);
    evidence.forms.iter().filter(|one| one.is_sampled).map(|one| one.form.unit().station).collect()
}

#[test]
fn sample_depends_on_the_signers_secret_and_survives_a_restart() {
    let world = World::defined_4(&Plan4::newest());
    let item = enrolment(&world, 60);
    let (console, folder) = open(&world);
    let drawn = sample(&console, &item);
    assert_eq!(drawn.len(), 6);
    // Two honest consoles agree once in 50 million runs.
    assert_ne!(sample(&open(&world).0, &item), drawn);
    drop(console);
    let console = open_console(folder.path(), &world).unwrap();
    assert_eq!(sample(&console, &item), drawn);
    assert_eq!(sample(&console, &enrolment(&world, 2)), BTreeSet::from([1, 2]));
}

#[test]
fn read_error_overwrites_neither_the_appointments_nor_the_sample_secret() {
    let world = World::defined_4(&Plan4::newest());
    let item = enrolment(&world, 60);
    let table =
        |station: u32| MemberTable::read(format!("station,name,role\n{station},Asan Asanov,chair\n").as_bytes());
    let (console, folder) = open(&world);
    let drawn = sample(&console, &item);
    drop(console);

    let open_failing = |name: &'static str| {
        let disk = FailingDisk::with_hook(OsDisk, move |operation, path| match operation {
            Operation::OpenToRead if path.ends_with(name) => Err(std::io::Error::other("read error")),
            _ => Ok(()),
        });
        open_console_on(Arc::new(disk), folder.path(), &world).unwrap()
    };
    let reopen = || open_console(folder.path(), &world).unwrap();
    assert_eq!(sample(&open_failing("sample.secret"), &item).len(), drawn.len());
    assert_eq!(sample(&reopen(), &item), drawn);

    import_appointments(&reopen(), table(1).unwrap()).unwrap();
    assert!(import_appointments(&open_failing("appointments.json"), table(2).unwrap()).is_err());
    import_appointments(&reopen(), table(2).unwrap()).unwrap();
    assert_eq!(read_appointments(&reopen()).unwrap().unwrap().stations(), 2);
}

#[test]
fn form_that_differs_from_the_signers_appointments_is_always_sampled() {
    let world = World::defined_4(&Plan4::newest());
    let (console, _folder) = open(&world);
    let row = |station: u32| match station {
        7 => "7,Bakyt Bekov,chair\n".to_owned(),
        9 => "9,Asan Asanov,secretary\n".to_owned(),
        _ => format!("{station},ASAN ASANOV,chair\n"),
    };
    let table = format!("station,name,role\n{}", (1..=39).map(row).collect::<String>());
    import_appointments(&console, MemberTable::read(table.as_bytes()).unwrap()).unwrap();
    let item = enrolment(&world, 40);
    let evidence = Evidence::new(&console, &item);
    let differing = evidence.forms.iter().filter(|one| one.differs);
    assert_eq!(differing.map(|one| one.form.unit().station).collect::<Vec<_>>(), [7, 9, 40]);
    assert!(sample(&console, &item).is_superset(&BTreeSet::from([7, 9, 40])));
}

#[test]
fn extra_key_beside_a_genuine_form_is_reported_as_unexplained() {
    let world = World::defined_4(&Plan4::newest());
    let (console, _folder) = open(&world);
    let genuine = enrolment(&world, 1);
    assert_eq!(Evidence::new(&console, &genuine).unexplained, 0);
    let mut grants = genuine.forms[0].grants();
    grants.push(world.grant(&key(900_000), HolderClass::Member, Scope::Station(1), &member_kinds()));
    // The form's own member is also moved to another station.
    grants[1].scope = Scope::Station(2);
    let draft = builder(&world).draft(Scope::Election, &[public(&record_key(1))], &KeyRegistration { grants }).unwrap();
    let forged = QueueItem { forms: genuine.forms, ..queue_item(&world, vec![draft]) };
    assert_eq!(Evidence::new(&console, &forged).unexplained, 2);
}

#[test]
fn only_a_listed_signer_can_decline_and_only_the_item_that_they_named() {
    let world = World::defined_4(&Plan4::newest());
    let election = world.state.election_id();
    let [mut item, other] = [(); 2].map(|()| signed_item(&world, &[record_key(1), record_key(2)]));
    let refusal = |organisation: u32, of: &QueueItem, reason: &str| {
        Letter::sign(&record_key(organisation), &election, 0, of.write_refusal(reason)).unwrap().to_bytes()
    };
    for wrong in [refusal(3, &item, "no"), refusal(2, &other, "no"), refusal(2, &item, &"x".repeat(501))] {
        assert!(item.add_refusal(&wrong, &election).is_err());
    }

    let (author, _folder) = open(&world);
    let (cosigner, _other_folder) = open(&world);
    courier::receive(&author, &item.to_bytes());
    courier::receive(&cosigner, &item.to_bytes());
    let secret = Key::Memory(Box::new(record_key(2)));
    cosigner.decline(&item, &secret, "The act is not signed.").unwrap();
    let declined = cosigner.queue.lock().get(&item.id).unwrap();
    assert!(!declined.is_open(&world.state));
    courier::receive(&author, &declined.to_bytes());
    let told = author.queue.lock().get(&item.id).unwrap();
    assert_eq!(told.decliners().collect::<Vec<_>>(), [(&id(&record_key(2)), "The act is not signed.")]);
    assert!(told.is_open(&world.state));
}

#[test]
fn letter_on_the_nodes_has_no_names_and_reaches_only_its_signers() {
    let world = World::defined_4(&Plan4::newest());
    let (author, folder) = open(&world);
    let read_letter = |item: &QueueItem| std::fs::read(folder.path().join(format!("outbox/{}", item.id))).unwrap();
    let item = enrolment(&world, 1);
    author.queue.lock().merge(item.clone()).unwrap();
    author.sign(&item, &Key::Memory(Box::new(record_key(1)))).unwrap();
    assert!(!read_letter(&item).windows(6).any(|window| window == b"Asanov"));

    // A console without a key is the central commission's.
    for (signers, is_received) in [([2, 3], false), ([2, 1], true)] {
        let draft = draft_annulment(world.state.election_id(), &signers.map(|number| public(&record_key(number))));
        let item = queue_item(&world, vec![draft]);
        author.queue.lock().merge(item.clone()).unwrap();
        author.sign(&item, &Key::Memory(Box::new(record_key(2)))).unwrap();
        let (central, _folder) = open(&world);
        relay::receive(&central, &read_letter(&item));
        assert_eq!(central.queue.lock().get(&item.id).is_some(), is_received);
    }
}

#[test]
fn draft_variants_for_different_cosigners_close_when_one_is_recorded() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    let signers = [1, 2, 3].map(|number| public(&record_key(number)));
    let act = legal_act("1", Issuer::Central, ActEffect::RaiseCapacity { constituency: 1, ballots: 999 });
    let draft = builder(&world).legal_act(&signers, Scope::Unit(unit(1)), &act).unwrap();
    let draft = draft.with_sequence(world.state.next_number(&signers[0].id()).unwrap()).unwrap();
    let versions = address_drafts(&world.state, &[draft], true).unwrap();
    let [first, second] = [0, 1].map(|index| queue_item(&world, versions[index].clone()));
    assert!(versions.len() == 2 && first.id != second.id && first.is_version_of(&second));
    let expiring = queue_item(&world, vec![versions[1][0].clone().not_after(1).unwrap()]);
    assert!(!first.is_version_of(&expiring));

    let keys = [1, 2, 3].map(record_key);
    let keys: Vec<_> = keys.iter().filter(|key| first.set.signers().contains(&id(key))).collect();
    assert!(second.is_open(&world.state));
    assert!(world.submit(&versions[0][0].clone().sign(&keys).unwrap()).is_accepted());
    assert!(!second.is_open(&world.state));
}

#[test]
fn ordinary_drafts_use_daily_keys_but_seals_use_record_keys() {
    let mut world = World::enrolled_4(&plan_with_seats(2));
    let daily = [key(901), key(902)];
    for (organisation, key) in (1..).zip(&daily) {
        let body = world.daily_delegation(organisation, key);
        assert!(world.by_organisations(&[organisation], Scope::Election, &body).is_accepted());
    }
    let named = [public(&daily[0]), public(&record_key(2))];
    let seal = world.seal_of(Stage::Roll);
    let address = |draft: Draft| {
        let addressed = address_drafts(&world.state, &[draft], false).unwrap().remove(0).remove(0);
        (
            addressed.record().author_key().unwrap(),
            addressed.record().signers.iter().copied().collect::<BTreeSet<KeyId>>(),
        )
    };
    let act = draft_annulment(world.state.election_id(), &named);
    assert_eq!(address(act), (id(&daily[0]), daily.iter().map(id).collect()));
    let record_keys = [1, 2].map(|number| id(&record_key(number)));
    let seal = builder(&world).draft(Scope::Election, &named, &seal).unwrap();
    assert_eq!(address(seal), (record_keys[0], record_keys.into()));
}

#[test]
fn damaged_packets_and_letters_never_panic_or_change_what_was_signed() {
    let world = World::defined_4(&Plan4::newest());
    let election = world.state.election_id();
    let document = Document::from_file(b"The decision.").unwrap();
    let stray = Document::from_file(b"Another file.").unwrap();
    let act = LegalAct { document: document.digest(), ..legal_act("1", Issuer::Court, ActEffect::Annul) };
    let signers = [1, 2].map(|number| public(&record_key(number)));
    let mut item = queue_item(&world, vec![builder(&world).legal_act(&signers, Scope::Station(1), &act).unwrap()]);
    item.add_signatures(item.set.sign_with(&record_key(1)).unwrap()).unwrap();
    let letter = Letter::sign(&record_key(2), &election, 0, item.write_refusal("no")).unwrap().to_bytes();
    item.add_refusal(&letter, &election).unwrap();
    let packet = item.to_packet(&[stray, document.clone()], usize::MAX);
    assert_eq!(QueueItem::from_packet(&packet, &election).unwrap().1, std::slice::from_ref(&document));
    assert!(item.to_packet(std::slice::from_ref(&document), packet.len() - 40).len() <= packet.len() - 40);

    for offset in 0..packet.len() {
        let mut flipped = packet.clone();
        flipped[offset] ^= 1 << (offset % 8);
        for damaged in [&flipped[..], &packet[..offset]] {
            let Ok((read, documents)) = QueueItem::from_packet(damaged, &election) else { continue };
            assert!(read.id == item.id || read.signatures.is_empty(), "offset {offset}");
            assert!(read.decliners().all(|(_, reason)| reason == "no") && documents.iter().all(|one| *one == document));
        }
    }
    for offset in 0..letter.len() {
        let mut flipped = letter.clone();
        flipped[offset] ^= 1 << (offset % 8);
        assert!(
            Letter::from_bytes(&flipped, &election).is_none()
                && Letter::from_bytes(&letter[..offset], &election).is_none()
        );
    }
}

#[test]
fn console_signs_only_the_true_winner() {
    let world = tamga_test_election::doubts::counted(6, &[9, 3, 0, 0, 0]);
    let (console, _folder) = open(&world);
    for (position, is_signed) in [(2, false), (1, true)] {
        let act = legal_act("1", Issuer::Central, ActEffect::Elect { positions: vec![position] });
        let draft = builder(&world).legal_act(&[public(&record_key(1))], Scope::Constituency(1), &act).unwrap();
        let item = queue_item(&world, vec![draft.with_claim(&world.state, world.time_ms).unwrap()]);
        assert_eq!(console.sign(&item, &Key::Memory(record_key(1).into())).is_ok(), is_signed);
    }
}
