//! Tests that a mirror's updates leave no page stale, on a ledger whose tables of stations have two pages.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_test_election::World;
use tamga_test_election::protocols::ProtocolsPlan;

use super::results::table_rows;
use super::{build_site, read};
use crate::Site;
use crate::files::renderer::strip_timestamps;
use crate::files::{MirrorFiles, file_of};
use crate::view::Views;

const STATIONS: u32 = 104;

#[derive(Default)]
struct TestMirror {
    views: Views,
    files: MirrorFiles,
    /// The pages and CSV tables, without the parts that name a checkpoint.
    contents: BTreeMap<String, String>,
}

impl TestMirror {
    /// Returns the files that the update wrote.
    fn update(&mut self, plan: &ProtocolsPlan, world: &World) -> BTreeSet<String> {
        let (site, latest) = build_site(&plan.election(), world, &self.views);
        let site = Arc::new(Site { is_mirror: true, ..Arc::into_inner(site).unwrap() });
        let mut written = BTreeSet::new();
        let put = |file: &str, bytes: &[u8]| {
            if file.ends_with("index.html") || file.ends_with(".csv") {
                let text = strip_timestamps(str::from_utf8(bytes).unwrap());
                let separator = if file.starts_with("en/") { ',' } else { ';' };
                let size = format!("{separator}{}\r", latest.checkpoint.size);
                self.contents.insert(file.to_owned(), text.replace(&size, ""));
            }
            written.insert(file.to_owned());
            Ok::<(), Infallible>(())
        };
        self.files.write(&site, &latest, "https://site.example", put).unwrap();
        written
    }
}

#[test]
fn updated_mirror_equals_a_new_one_after_seeded_protocols_and_corrections() {
    let entropy = SeededEntropy::new(1);
    let draw = |count: u32| u32::from_be_bytes(random_bytes(&entropy)) % count;
    let plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); STATIONS as usize]);
    let mut world = plan.found();
    let mut running = TestMirror::default();
    for round in 0..4 {
        for _ in 0..8 {
            // These stations are on both sides of the page break.
            let counts = [draw(30), draw(30), draw(30), 0, 1 + draw(5)].map(u64::from);
            assert!(world.publish(STATIONS - draw(16), &counts).is_accepted());
        }
        running.update(&plan, &world);
        let mut fresh = TestMirror::default();
        fresh.update(&plan, &world);
        for (file, expected) in &fresh.contents {
            assert_eq!(running.contents.get(file), Some(expected), "{file} in round {round}");
        }
        // A node's pages share no rows or sort orders.
        let (site, latest) = build_site(&plan.election(), &world, &Views::default());
        for address in ["candidates/1/1?sort=votes", "candidates/1/2?sort=votes", "votes/1?sort=3", "votes/1?page=2"] {
            let mirrored = table_rows(&running.contents[&file_of(&format!("/en/{address}"))]);
            let served = table_rows(&read(&site, Arc::clone(&latest), address));
            assert!(mirrored.len() >= 4 && served.starts_with(&mirrored), "{address} in round {round}");
        }
    }
    assert!(world.publish(1, &[5, 5, 5, 0, 1]).is_accepted());
    let written = running.update(&plan, &world);
    assert!(written.contains("en/candidates/1/1/index.html") && written.contains("en/stations/1/index.html"));
    assert!(!written.contains("en/candidates/1/1/page=2/index.html") && !written.contains("en/stations/2/index.html"));
}

#[test]
fn page_that_has_lost_its_links_is_still_updated_after_a_restart() {
    let plan = ProtocolsPlan::with_stations(&[6], &[(1, 100); 4]);
    let mut world = plan.found();
    let mut mirror = TestMirror::default();
    // Only the five leaders have a column, and the second protocol puts candidate 6 last.
    for (station, counts) in [(1, [1, 2, 3, 4, 5, 6, 0, 0]), (2, [15, 15, 15, 15, 15, 0, 0, 0])] {
        assert!(world.publish(station, &counts).is_accepted());
        mirror.files = serde_json::from_value(serde_json::to_value(&mirror.files).unwrap()).unwrap();
        assert!(mirror.update(&plan, &world).contains("en/votes/1/sort=6/index.html"), "station {station}");
    }
}

#[test]
fn deferred_pages_are_brought_up_to_date_without_a_new_entry() {
    let plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 8]);
    let mut world = plan.found();
    let mut running = TestMirror::default();
    assert!(world.publish(1, &[1, 2, 3, 0, 1]).is_accepted());
    running.update(&plan, &world);
    running.files.defer_bulky_pages(true);
    for station in [2, 3] {
        assert!(world.publish(station, &[9, 5, 3, 0, 1]).is_accepted());
        let written = running.update(&plan, &world);
        assert!(written.contains(&format!("en/stations/{station}/index.html")) && written.contains("en/index.html"));
        let is_bulky =
            |file: &&String| ["en/candidates/", "en/tables/", "en/chart/"].iter().any(|start| file.starts_with(start));
        assert_eq!(written.iter().find(|file| is_bulky(file) && !file.contains('=')), None);
    }
    running.files.defer_bulky_pages(false);
    assert!(running.update(&plan, &world).contains("en/candidates/1/1/index.html"));
    let mut fresh = TestMirror::default();
    fresh.update(&plan, &world);
    for (file, expected) in &fresh.contents {
        assert_eq!(running.contents.get(file), Some(expected), "{file}");
    }
}
