//! A dispute names the fewest units whose confirmation ends it.

use super::timing::publish;
use super::*;

#[test]
fn confirming_the_named_units_settles_and_no_smaller_set_does() {
    // Candidate 1 leads by 8, and the copies could narrow that by 2, 8, 4 and 6.
    let dispute = || {
        let mut world = publish(&[[41, 39, 0, 0, 0]; 4]);
        for (station, moved) in (1..).zip([1, 4, 2, 3]) {
            accepted(world.file_copy(3, station, &[41 - moved, 39 + moved, 0, 0, 0], None));
        }
        world
    };
    assert_eq!(contest(&dispute()).dispute.unwrap().to_confirm, [2, 4].map(unit));
    for stations in (1..=4).powerset().filter(|stations| stations.len() == 1 || stations == &[2, 4]) {
        let mut world = dispute();
        stations.iter().for_each(|station| accepted(confirm(&mut world, &[1, 2], unit(*station))));
        assert_eq!(standing(&world) == Standing::Settled, stations.len() == 2, "{stations:?}");
    }
}
