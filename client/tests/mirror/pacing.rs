//! Tests that a running mirror defers its tables for a minute at most, and never past a change of status.

use super::{TestMirror, days};
use crate::prelude::*;

/// Returns the size of the checkpoint that the mirror's table of units cites.
fn cited_size(place: &TestMirror) -> u64 {
    let mut table = csv::Reader::from_path(place.folder().join("data/units.csv")).unwrap();
    table.records().next().unwrap().unwrap()[1].parse().unwrap()
}

#[test]
fn deferred_tables_cite_their_own_checkpoint_and_catch_up_after_a_minute_or_a_restart() {
    let days = days();
    for restarts in [false, true] {
        let place = TestMirror::new(days.election);
        let mirror = place.mirror(Arc::new(OsDisk));
        let mut site = place.site(Arc::new(OsDisk));
        let mut update = |moment: usize| mirror.update_with(&days.moments[moment], &mut site, |_, _, _| {}).unwrap();
        let first = update(0).checkpoint.checkpoint().size.get();
        let second = update(1).checkpoint.checkpoint().size.get();
        assert!(second > first && !update(1).changed);
        assert_eq!((cited_size(&place), place.audited()), (first, second));
        if restarts {
            place.update(&days.moments[1]).unwrap();
        } else {
            place.clock.advance(60_000);
            update(1);
        }
        assert_eq!(cited_size(&place), second);
        assert!(!place.update(&days.moments[1]).unwrap().changed);
        let sealed = update(2).checkpoint.checkpoint().size.get();
        assert_eq!(cited_size(&place), sealed);
    }
}
