//! Crashes the store at every point of a short scenario: at each operation, at each byte of each write, and with each
//! possible outcome for unsynced data.

use super::support::{
    Batch, Meanwhile, Work, append_batch, assert_clean, batches, check_everything, folder, leaf, open, roots, size,
};
use crate::prelude::*;
use std::sync::Mutex;
use tamga_platform::sim_disk::{Crash, Plan, SimDisk};

/// Small enough for several segment rollovers.
const SEGMENTS: Options = Options { segment_bytes: 4_096, verify_all: false };
const BATCHES: u64 = 24;
const SYNC_EVERY: u64 = 3;
const ERASE_AFTER: u64 = 10;

/// A step of the scenario, with the disk journal's length when it began and when it became durable.
#[derive(Debug, Clone, Copy)]
struct TimedStep {
    begun: usize,
    durable: usize,
    batches: u64,
    checkpoint: Option<u64>,
    erased: bool,
}

fn story(erase: bool) -> (SimDisk, Vec<Batch>, Vec<TimedStep>) {
    let disk = SimDisk::new(1);
    let all = batches(BATCHES);
    disk.record();
    let (store, _) = Store::open(Arc::new(disk.clone()), folder(), SEGMENTS).unwrap();
    let mut timeline = vec![TimedStep { begun: 0, durable: 0, batches: 0, checkpoint: None, erased: false }];
    for batch in &all {
        let index = batch.position.index;
        let last = *timeline.last().unwrap();
        timeline.push(TimedStep { begun: disk.recorded(), durable: usize::MAX, batches: index, ..last });
        append_batch(&store, batch).unwrap();
        if index % SYNC_EVERY == 0 {
            let now = store.size();
            store.archive_checkpoint(now, index * 1000, &format!("note {now}")).unwrap();
            store.sync().unwrap();
            let last = timeline.last_mut().unwrap();
            (last.durable, last.checkpoint) = (disk.recorded(), Some(now.get()));
        }
        if erase && index == ERASE_AFTER {
            let begun = disk.recorded();
            let last = *timeline.last().unwrap();
            store.erase_confidential(2).unwrap();
            timeline.push(TimedStep { begun, durable: disk.recorded(), erased: true, ..last });
        }
    }
    (disk, all, timeline)
}

/// Runs the scenario in one segment. Each time a file is about to be synced, the next batch is appended first.
fn busy_story() -> (SimDisk, Vec<Batch>, Vec<TimedStep>) {
    let disk = SimDisk::new(1);
    let all = batches(BATCHES);
    disk.record();
    let meanwhile = Meanwhile::default();
    let (store, _) = Store::open(Arc::new(meanwhile.wrap(disk.clone())), folder(), Options::default()).unwrap();
    let first = TimedStep { begun: 0, durable: 0, batches: 0, checkpoint: None, erased: false };
    let store = Arc::new(store);
    let timeline = Arc::new(Mutex::new(vec![first]));
    let append_next: Work = {
        let store = Arc::clone(&store);
        let timeline = Arc::clone(&timeline);
        let disk = disk.clone();
        let all = all.clone();
        Arc::new(move || {
            let mut timeline = timeline.lock().unwrap();
            let last = *timeline.last().unwrap();
            let Some(batch) = all.get(last.batches as usize) else { return };
            timeline.push(TimedStep {
                begun: disk.recorded(),
                durable: usize::MAX,
                batches: batch.position.index,
                ..last
            });
            append_batch(&store, batch).unwrap();
        })
    };
    while timeline.lock().unwrap().last().unwrap().batches < BATCHES {
        append_next();
        let step = timeline.lock().unwrap().len() - 1;
        let now = store.size();
        store.archive_checkpoint(now, step as u64 * 1000, &format!("note {now}")).unwrap();
        meanwhile.set(Some(Arc::clone(&append_next)));
        store.sync().unwrap();
        meanwhile.set(None);
        let mut timeline = timeline.lock().unwrap();
        timeline[step].durable = disk.recorded();
        timeline[step].checkpoint = Some(now.get());
    }
    let timeline = timeline.lock().unwrap().clone();
    (disk, all, timeline)
}

fn recover(crash: &Crash<'_>, disk: &SimDisk, all: &[Batch], timeline: &[TimedStep], thoroughly: bool) {
    let durable = &timeline[timeline.iter().rposition(|step| step.durable <= crash.operations).unwrap()];
    let begun = &timeline[timeline.iter().rposition(|step| step.begun <= crash.operations).unwrap()];
    let (store, recovery) = open(disk, SEGMENTS).unwrap_or_else(|error| panic!("{crash}: {error}"));
    let at = recovery.position.map_or(0, |position| position.index);
    assert!((durable.batches..=begun.batches).contains(&at), "{crash}: batch {at}, not {durable:?} to {begun:?}");
    let expected: u64 = all.iter().take(at as usize).map(|batch| batch.count).sum();
    assert_eq!((recovery.size(), recovery.head.roots), (size(expected), roots(expected)), "{crash}");
    for checkpoint in timeline.iter().filter(|step| step.durable <= crash.operations).filter_map(|step| step.checkpoint)
    {
        let found = store.checkpoint_at(size(checkpoint)).unwrap().unwrap_or_else(|| panic!("{crash}: {checkpoint}"));
        assert_eq!(found.note, format!("note {checkpoint}"), "{crash}");
    }
    if thoroughly {
        assert_clean(disk);
        let erasing = timeline.iter().any(|step| step.erased && step.begun <= crash.operations);
        if !erasing {
            check_everything(&store, &[]);
        }
    }
    // The store continues where it stopped, and everything that it then holds is durable.
    for batch in all.iter().skip(at as usize) {
        append_batch(&store, batch).unwrap_or_else(|error| panic!("{crash}: {error}"));
    }
    store.sync().unwrap();
    let total: u64 = all.iter().map(|batch| batch.count).sum();
    drop(store);
    disk.power_loss();
    let options = Options { verify_all: thoroughly, ..SEGMENTS };
    let (store, recovery) = open(disk, options).unwrap_or_else(|error| panic!("{crash}, and gone on: {error}"));
    assert_eq!((recovery.size(), recovery.head.roots), (size(total), roots(total)), "{crash}, and gone on");
    assert!(store.entries(leaf(0)..leaf(1), 1).is_ok());
}

fn enumerate((disk, all, timeline): (SimDisk, Vec<Batch>, Vec<TimedStep>), plan: &Plan) -> usize {
    let journal = disk.journal();
    let promises: Vec<usize> = timeline.iter().map(|step| step.durable).collect();
    let mut number = 0;
    journal.each_crash(plan, &promises, |crash, disk| {
        number += 1;
        recover(crash, &disk, &all, &timeline, number % 32 == 0);
    })
}

#[test]
fn synced_entries_survive_a_crash_at_every_point() {
    let crashes = enumerate(story(false), &Plan { cuts_max: 48, outcomes: 6, ..Plan::default() });
    assert!(crashes > 2_000, "{crashes}");
}

#[test]
fn synced_entries_survive_any_crash_during_an_erasure() {
    let crashes = enumerate(story(true), &Plan { cuts_max: 4, outcomes: 6, ..Plan::default() });
    assert!(crashes > 500, "{crashes}");
}

#[test]
fn synced_entries_survive_any_crash_during_a_sync_with_concurrent_appends() {
    let crashes = enumerate(busy_story(), &Plan { cuts_max: 4, outcomes: 6, ..Plan::default() });
    assert!(crashes > 300, "{crashes}");
}
