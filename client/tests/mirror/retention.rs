//! A mirror withdraws the confidential bodies after the retention period, and erases them thirty days later.

use super::*;
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::retention::Hold;
use tamga_platform::calendar::iso_utc;
use tamga_store::{Retention, RetentionStage};

const DAY_MS: u64 = 86_400_000;

/// An archived election, with a source that serves its bodies and one that no longer does.
struct ArchivedElection {
    id: ElectionId,
    serving: StoreSource,
    expired: StoreSource,
    body: Vec<u8>,
    sealed_ms: u64,
}

/// Whether the published folder and the work folder hold the bodies.
type Places = (bool, bool);
const PUBLISHED: Places = (true, false);
const WITHHELD: Places = (false, true);
const ERASED: Places = (false, false);

impl ArchivedElection {
    fn new() -> Self {
        Self::started_by(|world| world.accept_seal(Stage::Archive))
    }

    fn started_by(start: impl FnOnce(&mut World)) -> Self {
        let mut world = World::finished();
        start(&mut world);
        let mut archive = BTreeMap::new();
        publish(&world, &mut archive);
        let [serving, expired] = [(); 2].map(|()| {
            let mut source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
            source.archive = Some(archive.clone());
            source
        });
        expired.erase();
        let voter = world.leaves.iter().find(|leaf| (1..100).contains(&leaf.confidential.len())).unwrap();
        Self {
            id: *world.scribe.election(),
            serving,
            expired,
            body: voter.confidential.clone(),
            sealed_ms: world.time_ms,
        }
    }

    /// Returns a mirror that was made on the day of the Archive seal.
    fn mirror(&self) -> TestMirror {
        let place = TestMirror::new(self.id);
        assert_eq!(self.update(&place, &self.serving, 0), PUBLISHED);
        place
    }

    fn update(&self, place: &TestMirror, source: &dyn Source, day: u64) -> Places {
        place.clock.set(self.sealed_ms + day * DAY_MS);
        place.update(source).unwrap();
        let places = self.find_body(place);
        let lists_voters = |files: Files| files.keys().any(|name| name.contains("admitted/leaves/"));
        let list_places = (lists_voters(place.files()), lists_voters(files_in(&place.root.path().join("work"))));
        assert_eq!(list_places, places, "the list of admitted voters follows the bodies");
        let has_cache = files_in(&place.root.path().join("work")).keys().any(|name| name.contains("memory/"));
        assert_eq!(has_cache, places != ERASED, "so does the audit cache, which has that list too");
        places
    }

    fn find_body(&self, place: &TestMirror) -> Places {
        let holds =
            |files: Files| files.values().any(|file| file.windows(self.body.len()).any(|part| part == self.body));
        (holds(place.files()), holds(files_in(&place.root.path().join("work"))))
    }
}

#[test]
fn bodies_are_withdrawn_after_the_period_and_erased_thirty_days_later() {
    let election = ArchivedElection::new();
    let place = election.mirror();
    assert_eq!(election.update(&place, &election.serving, 360), PUBLISHED);
    // The nodes may have been retired by then.
    place.clock.set(election.sealed_ms + 400 * DAY_MS);
    place.update(&DirectorySource::new(Arc::new(OsDisk), &place.root.path().join("nothing"))).unwrap_err();
    assert_eq!(election.find_body(&place), WITHHELD);
    place.audited();
    assert_eq!(election.update(&place, &election.expired, 429), WITHHELD);
    assert_eq!(election.update(&place, &election.expired, 430), ERASED);
    assert_eq!(election.update(&place, &election.serving, 431), ERASED);
    assert_eq!(place.mirror(Arc::new(OsDisk)).retention_stage().unwrap(), RetentionStage::Erased);
    place.audited();

    let late = TestMirror::new(election.id);
    assert_eq!(election.update(&late, &election.serving, 400), ERASED);
    late.audited();
}

#[test]
fn quorum_starts_the_period_and_a_hold_in_the_ledger_delays_the_erasure() {
    let election = ArchivedElection::started_by(|world| {
        world.state_jointly(&QuorumStatement::start_retention().to_statement());
        let until = iso_utc(world.time_ms + 600 * DAY_MS)[..10].to_owned();
        world.state_jointly(&Hold { until, order: "No. 5".to_owned() }.to_statement());
    });
    let place = election.mirror();
    for (day, expected) in [(400, WITHHELD), (600, WITHHELD), (601, ERASED)] {
        assert_eq!(election.update(&place, &election.expired, day), expected, "day {day}");
    }
    place.audited();
}

#[test]
fn wrong_clock_of_a_mirror_erases_nothing_and_publishes_nothing_again() {
    let election = ArchivedElection::new();
    let place = election.mirror();
    let files = place.files();
    for day in [4_000, 4_100] {
        assert_eq!(election.update(&place, &election.serving, day), WITHHELD);
    }
    assert_eq!(election.update(&place, &election.serving, 10), PUBLISHED);
    assert!(place.files() == files);
    for day in [400, 10] {
        assert_eq!(election.update(&place, &election.expired, day), WITHHELD);
    }
}

#[test]
fn court_order_and_folder_of_an_earlier_release_each_prevent_the_erasure() {
    let election = ArchivedElection::new();
    let place = election.mirror();
    let work = place.root.path().join("work");
    let retention = Retention::new(&OsDisk, &work);
    for name in ["retention.confirmed", "retention.ends"] {
        std::fs::remove_file(work.join(name)).unwrap();
    }
    for day in [400, 500] {
        assert_eq!(election.update(&place, &election.expired, day), WITHHELD);
    }
    assert_eq!(place.mirror(Arc::new(OsDisk)).retention_stage().unwrap(), RetentionStage::Unconfirmed);
    retention.set_order(Some("No. 5")).unwrap();
    retention.confirm().unwrap();
    assert_eq!(election.update(&place, &election.expired, 500), WITHHELD);
    retention.set_order(None).unwrap();
    assert_eq!(election.update(&place, &election.expired, 500), ERASED);
}

#[test]
fn interrupted_withdrawal_loses_no_body_and_is_completed() {
    let election = ArchivedElection::new();
    for changes in 0.. {
        let place = election.mirror();
        place.clock.set(election.sealed_ms + 400 * DAY_MS);
        let outcome = place.update_on(Arc::new(FailingDisk::after(OsDisk, changes)), &election.expired);
        assert_ne!(election.find_body(&place), ERASED, "{changes}");
        assert_eq!(election.update(&place, &election.expired, 400), WITHHELD, "{changes}");
        if outcome.is_ok() {
            return assert!(changes > 3);
        }
    }
}
