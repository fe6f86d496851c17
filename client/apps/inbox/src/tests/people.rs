//! Links, contact details, and erasing them.

use super::*;
use crate::{InboxError, read_people_table};
use tamga_import::table::TableInput;
use tamga_platform::entropy::random_bytes;

#[test]
fn folder_holds_no_name_phone_number_link_or_image_metadata() {
    let test = TestInbox::new(&presidential_files());
    test.send(101, protocol(5, 3));
    assert!(test.stores("pixels-0."));
    let secrets = ["Aigul", "123456", "LOCATION", test.token(VOLUNTEER), test.token(COORDINATOR)];
    assert_eq!(secrets.map(|secret| test.stores(secret)), [false; 5]);
    assert_eq!(test.inbox.read_contacts(test.token(COORDINATOR)).unwrap()[&VOLUNTEER].name, "Aigul");
    assert!(test.inbox.read_contacts(test.token(TYPISTS[0])).unwrap().is_empty());
}

#[test]
fn new_coordinator_reads_earlier_contacts_only_if_another_coordinator_made_the_link() {
    let test = TestInbox::new(&presidential_files());
    let invite = |by| test.inbox.invite(&[Invitee::new(Role::Coordinator)], by).unwrap().remove(0).token;
    let tokens = [invite(Some(test.token(COORDINATOR))), invite(None)];
    test.inbox.revoke(COORDINATOR).unwrap();
    test.inbox.invite(&[Invitee { name: "Nurlan".into(), ..Invitee::new(Role::Volunteer) }], None).unwrap();
    assert_eq!(tokens.map(|token| test.inbox.read_contacts(&token).unwrap().len()), [2, 1]);
    let files = test.inbox.disk().list(Path::new("/inbox/contacts")).unwrap();
    assert!(files.iter().all(|name| !name.starts_with("1-")), "{files:?}");
}

#[test]
fn table_that_is_invited_again_gives_links_only_to_new_people() {
    let test = TestInbox::new(&presidential_files());
    let select = |rows: &str, by| {
        let table = format!("Name;Phone;Station;Role\n{rows}");
        let rows = read_people_table(&TableInput::new(table), test.inbox.election()).unwrap();
        let new = test.inbox.select_uninvited(&rows, by)?;
        Ok::<_, InboxError>(new.into_iter().map(|one| one.name).collect::<Vec<_>>())
    };
    let coordinator = Some(test.token(COORDINATOR));
    let known = "AIGUL;+996555123456;101;\n";
    let longer = format!("Bermet;;101;\n{known}Nurlan;;;typist\nBermet;;101;\n");
    assert!(matches!(select(known, coordinator), Err(InboxError::AllInvited)));
    assert_eq!(select(&longer, coordinator).unwrap(), ["Bermet", "Nurlan"]);
    // Without the names, nobody can tell which of a station's volunteers is new.
    assert!(matches!(select(&longer, None), Err(InboxError::MaybeInvited { stations }) if stations == "101"));
    assert!(matches!(select("Nurlan;;;typist\n", None), Err(InboxError::MaybeInvited { .. })));
    assert_eq!(select("Bermet;;102;\nNurlan;;;typist\n", None).unwrap(), ["Bermet", "Nurlan"]);
    test.inbox.revoke(VOLUNTEER).unwrap();
    assert_eq!(select(known, coordinator).unwrap(), ["AIGUL"]);
}

#[test]
fn link_revoked_by_another_process_stops_working_at_once() {
    let test = TestInbox::new(&presidential_files());
    assert_eq!(test.inbox.find_link(test.token(VOLUNTEER)).unwrap().stations, [101]);
    let upload = submission(&test.inbox, 0, 101, protocol(5, 3));
    reopen(&test.disk).unwrap().revoke(VOLUNTEER).unwrap();
    assert!(matches!(test.inbox.find_link(test.token(VOLUNTEER)), Err(InboxError::Link)));
    assert!(matches!(test.inbox.accept(VOLUNTEER, upload), Err(InboxError::Link)));
    assert!(matches!(test.inbox.revoke(99), Err(InboxError::UnknownPerson { person: 99 })));
}

#[test]
fn erasing_removes_contacts_and_originals_but_keeps_the_evidence() {
    let test = TestInbox::new(&presidential_files());
    let copy = test.send_and_confirm(101, protocol(5, 3));
    let (_, masked) = test.mask(copy, 77);
    test.send(102, protocol(6, 3));
    let erased = reopen(&test.disk).unwrap().erase(false).unwrap();
    assert_eq!((erased.photographs, erased.links, erased.unchecked_copies), (1, 0, 1));
    assert_eq!(["pixels-0.", "pixels-77.", "pixels-1."].map(|mark| test.stores(mark)), [false, true, true]);
    assert!(test.inbox.read_contacts(test.token(COORDINATOR)).unwrap().is_empty());
    // Undoing the typing must not bring back a photograph that no longer exists.
    test.inbox.reopen(COORDINATOR, &test.inbox.copy(copy).unwrap()).unwrap();
    assert_eq!(test.inbox.copy(copy).unwrap().images, [masked]);
    assert!(test.inbox.find_link(test.token(VOLUNTEER)).is_ok());
    assert_eq!(test.inbox.erase(true).unwrap().links, 5);
    assert!(test.inbox.find_link(test.token(VOLUNTEER)).is_err() && !test.stores("[101]"));
}

#[test]
fn table_of_people_is_read_as_saved_and_every_bad_row_is_named() {
    let test = TestInbox::new(&presidential_files());
    let read = |bytes: &[u8]| read_people_table(&TableInput::new(bytes), test.inbox.election());
    let table = "Volunteers\n\nSurname;First name;Mobile;Station;Role\nBekova;Aigul;0555 12 34 56;No. 101;\n\
                 Isakov;Daniyar;;\"102, 103\";Volunteer\nSamatov;Nurlan;;;typist\n";
    let people = read(table.as_bytes()).unwrap();
    assert_eq!((people[0].name.as_str(), people[0].phone.as_str()), ("Bekova Aigul", "0555 12 34 56"));
    let duties: Vec<_> = people.iter().map(|one| (one.role, one.stations.clone())).collect();
    assert_eq!(duties, [(Role::Volunteer, vec![101]), (Role::Volunteer, vec![102, 103]), (Role::Typist, vec![])]);
    let bad = "Name;Phone;Station;Role\nA;1;999;\nB;9,96555E+11;101;\nC;3;101;former coordinator\nD;4;101;\n";
    let errors: Vec<String> = read(bad.as_bytes()).unwrap_err().iter().map(ToString::to_string).collect();
    assert_eq!(errors.iter().map(|error| &error[..5]).collect::<Vec<_>>(), ["row 2", "row 3", "row 4"]);
    assert!(read(b"Colour;Shape\nred;round\n").is_err());
    let entropy = SeededEntropy::new(1);
    for _ in 0..200 {
        let [place, byte] = random_bytes(&entropy);
        let mut changed = table.as_bytes().to_vec();
        changed[usize::from(place) % table.len()] = byte;
        let stations = read(&changed).into_iter().flatten().flat_map(|one| one.stations);
        assert!(stations.into_iter().all(|station| (101..=104).contains(&station)));
    }
}
