//! Rehearsals, signals, long lists, the disk's warning, and erasing afterwards.

use super::*;
use crate::signals::{Signal, SignalKind, SignalStatus};
use crate::{InboxMonitor, SetAsideReason};
use tamga_web::admin::MonitoredService as _;

impl TestInbox {
    fn signal(&self, person: u32, kind: SignalKind) {
        self.signal_from(101, person, kind);
    }

    fn signal_from(&self, station: u32, person: u32, kind: SignalKind) {
        let id = format!("{kind:?}");
        let signal = Signal { person, id, kind, station, at_ms: self.inbox.now_ms(), status: SignalStatus::Delivered };
        self.inbox.accept_signal(&self.inbox.find_link(self.token(person)).unwrap(), signal).unwrap();
    }
}

#[test]
fn copy_from_the_day_before_can_be_typed_but_never_counts() {
    let test = TestInbox::new(&presidential_files());
    test.clock.set(NIGHT_MS - 24 * HOUR_MS);
    let trial = test.send_and_confirm(101, protocol(777, 0));
    let untyped = test.send(102, protocol(777, 0));
    assert_eq!(test.inbox.assign_copy(TYPISTS[0]).unwrap(), Some(untyped));
    test.inbox.draw_sample(2).unwrap();
    test.clock.set(NIGHT_MS);
    assert_eq!(test.inbox.assign_copy(TYPISTS[0]).unwrap(), None);
    let real = test.send_and_confirm(101, protocol(5, 3));
    assert_eq!([trial, real].map(|copy| test.status(copy)), [CopyStatus::Rehearsal, CopyStatus::Confirmed]);
    test.inbox.erase(true).unwrap();
    let progress = reopen(&test.disk).unwrap().progress().unwrap();
    assert_eq!((progress.rehearsals, progress.coverage.received), (2, 1));
    assert_eq!(progress.totals[0].votes, [5, 3, 0, 1]);
}

#[test]
fn erasing_beside_a_running_server_leaves_no_unused_photograph_or_time_and_loses_no_later_copy() {
    let test = TestInbox::new(&presidential_files());
    test.send_and_confirm(101, protocol(5, 3));
    test.send(101, protocol(5, 3));
    let unreadable = test.inbox.copy(test.send(102, Vec::new())).unwrap();
    test.inbox.set_aside(TYPISTS[0], &unreadable, SetAsideReason::Unreadable).unwrap();
    assert!(test.inbox.copy_to_mask(TYPISTS[1], unreadable.id).is_err());
    test.signal(VOLUNTEER, SignalKind::Help);
    let time = NIGHT_MS.to_string();
    let traces = || ["pixels-0.", "upload-0", "pixels-1.", "pixels-2.", "signalled", &time].map(|one| test.stores(one));
    assert_eq!(traces(), [true; 6]);
    reopen(&test.disk).unwrap().erase(false).unwrap();
    assert_eq!(traces(), [true, true, false, false, false, false]);
    test.send_and_confirm(103, protocol(7, 3));
    test.disk.power_loss();
    reopen(&test.disk).unwrap().erase(true).unwrap();
    assert_eq!(traces(), [true, false, false, false, false, false]);
    assert_eq!(reopen(&test.disk).unwrap().progress().unwrap().totals[0].votes, [12, 6, 0, 2]);
}

#[tokio::test]
async fn request_for_help_names_no_other_station_and_reaches_someone_who_can_call() {
    for (station, place, is_southern) in [(999, "Station unknown", false), (103, "Station 103", true)] {
        let mut test = TestInbox::new(&presidential_files());
        let caller = |region: &str| Invitee { region: region.into(), ..Invitee::new(Role::Caller) };
        let callers = test.inbox.invite(&["North", "South"].map(caller), Some(test.token(COORDINATOR))).unwrap();
        test.links.extend(callers);
        test.signal_from(station, VOLUNTEER, SignalKind::Help);
        for reader in [COORDINATOR, 6] {
            let alerts = test.get(reader, "/en/alerts").await;
            assert!(alerts.contains(place) && alerts.contains("Aigul") && !alerts.contains("Station 101"), "{alerts}");
        }
        assert_eq!(test.get(7, "/en/alerts").await.contains("ask a coordinator to call"), is_southern);
    }
}

#[tokio::test]
async fn request_for_help_and_a_filling_disk_reach_the_coordinator_and_the_metrics() {
    let test = TestInbox::new(&presidential_files());
    let monitor = InboxMonitor::new(test.inbox.clone());
    let has_metric = |line: &str| monitor.render_metrics().contains(&format!("\ntamga_inbox_{line}\n"));
    [SignalKind::Refused, SignalKind::Help, SignalKind::Help].into_iter().for_each(|kind| test.signal(VOLUNTEER, kind));
    let page = test.get(COORDINATOR, "/en/copies").await;
    assert!(page.split_once("<h1>").unwrap().0.contains("Aigul") && has_metric("help_requests_unseen 1"));
    assert!(test.post(COORDINATOR, "/en/calls", "status=refused").await.contains("data-rows=\"1\""));
    test.post(COORDINATOR, "/en/help", "person=2&id=Help&step=seen").await;
    assert!(has_metric("help_requests_unseen 0") && test.get(COORDINATOR, "/en").await.contains("Aigul"));
    test.post(COORDINATOR, "/en/help", "person=2&id=Help&step=close").await;
    assert!(!test.get(COORDINATOR, "/en").await.contains("Aigul"));
    for (free_mib, is_low, is_ready) in [(1_000, false, true), (200, true, true), (10, true, false)] {
        test.disk.set_capacity(Some(test.disk.used_bytes() + (free_mib << 20)));
        assert_eq!(test.get(COORDINATOR, "/en").await.contains("The disk may fill up"), is_low);
        assert_eq!((has_metric("disk_low 1"), monitor.check_readiness().is_ok()), (is_low, is_ready));
    }
}

#[tokio::test]
async fn lists_of_three_thousand_volunteers_stay_small_and_can_be_searched_and_exported() {
    let stations: String = (1..=3_000).map(|number| format!("{number},{}\n", ["North", "South"][number % 2])).collect();
    let test = TestInbox::new(&import_files("Name,Sex\nAsanov,m\nBekova,f\n", &format!("Station,Region\n{stations}")));
    let volunteer = |station| Invitee {
        name: format!("=Bermet N{station}x"),
        phone: format!("+996 700 {station:06}"),
        stations: vec![station],
        ..Invitee::new(Role::Volunteer)
    };
    test.inbox.invite(&Vec::from_iter((1..=3_000).map(volunteer)), None).unwrap();
    test.send_and_confirm(1, protocol(876, 3));
    for (path, filter, rows) in [
        ("calls", "page=999", 2_999),
        ("calls", "in=North", 1_500),
        ("calls", "search=77", 1),
        ("calls", "search=n77x+BERMET", 1),
        ("people", "search=0700-000077", 1),
        ("people", "status=unopened", 3_005),
        ("people", "status=typist", 3),
        ("copies", "search=%232&status=confirmed", 1),
        ("copies", "status=conflict", 0),
    ] {
        let page = test.post(COORDINATOR, &format!("/ru/{path}"), filter).await;
        assert!(page.len() < 200_000 && page.contains(&format!("data-rows=\"{rows}\"")), "{path} {filter}");
    }
    let calls = test.post(COORDINATOR, "/en/calls", "in=North&export=csv").await;
    assert!(calls.lines().count() == 1_501 && calls.contains("700 003000") && !calls.contains(";=Bermet"));
    assert!(test.post(COORDINATOR, "/en/copies", "export=csv").await.contains(";876;3;0;1"));
}
