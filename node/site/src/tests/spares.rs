//! Tests that spare stations stay out of sight until they have ballots.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use tamga_ledger::state::ExportFact;
use tamga_test_election::World;
use tamga_test_election::protocols::ProtocolsPlan;

use super::{build_site, read};
use crate::Site;
use crate::files::MirrorFiles;
use crate::view::Views;

const ONLY_SPARES: &str = "The result stays open only because the commission can still add stations";

/// A ledger of two stations and two spares, and its mirror.
struct Night {
    plan: ProtocolsPlan,
    world: World,
    mirror: MirrorFiles,
    files: BTreeMap<String, String>,
}

impl Night {
    fn new() -> Self {
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]);
        plan.untidy.spares = 2;
        let mut world = plan.try_found().unwrap();
        world.note_export(&[ExportFact::ListComplete]);
        Self { world, plan, mirror: MirrorFiles::default(), files: BTreeMap::new() }
    }

    fn publish(&mut self, station: u32, counts: [u64; 5]) {
        assert!(self.world.publish(station, &counts).is_accepted());
        let (site, latest) = build_site(&self.plan.election(), &self.world, &Views::default());
        let site = Arc::new(Site { is_mirror: true, ..Arc::into_inner(site).unwrap() });
        let put = |file: &str, bytes: &[u8]| {
            self.files.insert(file.to_owned(), String::from_utf8_lossy(bytes).into_owned());
            Ok::<(), Infallible>(())
        };
        self.mirror.write(&site, &latest, "https://site.example", put).unwrap();
    }

    fn list_files_with(&self, text: &str) -> Vec<&str> {
        self.files.iter().filter(|(_, content)| content.contains(text)).map(|(file, _)| file.as_str()).collect()
    }

    fn page(&self, address: &str) -> String {
        let (site, latest) = build_site(&self.plan.election(), &self.world, &Views::default());
        read(&site, latest, address)
    }
}

#[test]
fn spare_appears_only_once_it_has_ballots_and_an_open_result_says_why() {
    let mut night = Night::new();
    night.publish(1, [30, 20, 10, 0, 0]);
    assert!(!night.page("").contains(ONLY_SPARES) && night.page("results").contains("can still add: 2."));
    night.publish(2, [30, 20, 10, 0, 0]);
    assert_eq!(night.page("").matches(ONLY_SPARES).count(), 1);
    night.publish(4, [0; 5]);
    assert_eq!(night.list_files_with("spare-"), [""; 0]);
    assert!(night.page("find?q=spare").contains("Nothing was found"));

    night.publish(3, [5, 30, 0, 0, 0]);
    assert!(night.page("").contains("All votes have been counted") && !night.page("").contains(ONLY_SPARES));
    assert_eq!(night.list_files_with("spare-2"), [""; 0]);
    let files = night.list_files_with("spare-1");
    for file in ["en/stations/index.html", "en/votes/1/index.html", "en/tables/stations.csv", "site/places-en.json"] {
        assert!(files.contains(&file), "{file}: {files:?}");
    }
}

#[test]
fn candidate_only_leads_on_every_page_until_the_list_of_stations_is_complete() {
    let plan = ProtocolsPlan::new();
    let mut night = Night { world: plan.try_found().unwrap(), plan, ..Night::new() };
    night.world.close_spares();
    (1..=4).for_each(|station| night.publish(station, [30, 20, 10, 0, 0]));
    assert_eq!(night.list_files_with("wins the election"), [""; 0]);
    assert!(night.page("").contains("Asanov leads") && night.page("").contains("nobody wins yet"));

    night.world.note_export(&[ExportFact::ListComplete]);
    night.publish(4, [30, 20, 10, 0, 1]);
    assert!(night.page("").contains("Asanov wins the election"));
    assert_eq!(night.list_files_with("nobody wins yet"), [""; 0]);
}
