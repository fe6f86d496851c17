//! Signing in and out, callers' regions, and links that outlive their inbox.

use super::*;
use crate::contacts::{decrypt, derive_key};

#[test]
fn staff_link_signs_in_once_and_a_code_outlasts_the_session() {
    let test = TestInbox::new(&presidential_files());
    let inbox = &test.inbox;
    let link = test.token(COORDINATOR);
    let session = inbox.sign_in(link).unwrap();
    assert!(inbox.read_contacts(link).is_err());
    assert!([link, &session, test.token(VOLUNTEER)].iter().all(|token| inbox.sign_in(token).is_err()));
    let file = test.disk.durable(Path::new("/inbox/contacts/1-2")).unwrap();
    assert!(decrypt(&derive_key(link.as_bytes()), &file).is_none());
    let lost = inbox.replace_code(&session, "").unwrap().unwrap();
    let earlier = inbox.find_link(&session).unwrap().name_code();
    let code = inbox.replace_code(&session, &earlier).unwrap().unwrap();
    assert_eq!(inbox.replace_code(&session, &earlier).unwrap(), None, "a reload keeps the code that was written down");
    assert!(inbox.sign_in(&lost).is_err());
    inbox.sign_out(&session).unwrap();
    assert!(inbox.find_link(&session).is_err());
    let session = inbox.sign_in(&code).unwrap();
    assert!(!test.stores(&session) && !test.stores(&code));
    test.clock.advance(36 * HOUR_MS);
    assert!(inbox.find_link(&session).is_err() && inbox.sign_in(test.token(TYPISTS[0])).is_ok());
    test.clock.advance(6 * 24 * HOUR_MS);
    assert!(inbox.sign_in(test.token(TYPISTS[1])).is_err());
    let (_, renewed) = inbox.renew(COORDINATOR, Some(&inbox.sign_in(&code).unwrap())).unwrap();
    assert!(inbox.sign_in(&code).is_err());
    assert_eq!(inbox.read_contacts(&inbox.sign_in(&renewed.token).unwrap()).unwrap()[&VOLUNTEER].name, "Aigul");
}

#[tokio::test]
async fn caller_can_decrypt_only_the_contacts_and_notes_of_their_region() {
    let mut test = TestInbox::new(&presidential_files());
    test.post(COORDINATOR, "/en/calls", "called=101&note=Battery+low").await;
    let caller = |region: &str| Invitee { region: region.into(), ..Invitee::new(Role::Caller) };
    assert!(["", "West"].iter().all(|region| test.inbox.invite(&[caller(region)], None).is_err()));
    let callers = test.inbox.invite(&["north", "South"].map(caller), Some(test.token(COORDINATOR))).unwrap();
    test.links.extend(callers);
    let southern = Invitee { name: "Nurlan".into(), stations: vec![103], ..Invitee::new(Role::Volunteer) };
    test.inbox.invite(&[southern], None).unwrap();
    assert!(test.post(7, "/en/calls", "called=101&note=Wrong").await.contains("no station 101"));
    for (person, known, notes) in [(6, VOLUNTEER, 1), (7, 8, 0)] {
        assert_eq!(Vec::from_iter(test.inbox.read_contacts(test.token(person)).unwrap().into_keys()), [known]);
        assert_eq!(test.inbox.read_notes(test.token(person)).unwrap().len(), notes);
    }
    let page = test.get(6, "/en/calls").await;
    assert!(page.contains("Battery low") && !page.contains("Station 103") && !test.stores("Battery"), "{page}");
    for path in ["/en", "/en/people", "/en/links", "/en/type", "/en/mask/1"] {
        assert_eq!(test.get(6, path).await, "/en/calls");
    }
}

#[test]
fn links_and_contacts_outlive_a_change_of_the_lists() {
    let test = TestInbox::new(&presidential_files());
    test.inbox.invite(&[Invitee { stations: vec![102, 104], ..Invitee::new(Role::Volunteer) }], None).unwrap();
    let session = test.inbox.sign_in(test.token(COORDINATOR)).unwrap();
    let next = Inbox::create(test.inbox.platform().clone(), Path::new("/next"), &parliamentary_files(), URL).unwrap();
    assert_eq!(next.adopt_people(&test.inbox).unwrap(), [104].into());
    assert_eq!(next.find_link(test.token(VOLUNTEER)).unwrap().stations, [101]);
    assert_eq!(next.read_contacts(&session).unwrap()[&VOLUNTEER].name, "Aigul");
    assert!(next.adopt_sample(&test.inbox.draw_sample(2).unwrap()).is_err());
}
