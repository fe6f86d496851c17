//! Tests of an inbox whose stations have codes. Station 101 has the code `102`, and station 102 has `North/7`.

use super::{COORDINATOR, TYPISTS, TestInbox, presidential_files, protocol};
use crate::{Election, read_people_table};
use tamga_author::election::DefinitionFiles;
use tamga_import::election::STATIONS_FILE;
use tamga_import::table::TableInput;
use tamga_words::Language;

pub(crate) fn coded_files() -> DefinitionFiles {
    let mut files = presidential_files();
    let stations = files.get_mut(STATIONS_FILE).unwrap();
    *stations = stations
        .replace("number = 101\n", "number = 101\ncode = \"102\"\n")
        .replace("number = 102\n", "number = 102\ndistrict = \"North\"\ncode = \"7\"\n");
    files
}

#[tokio::test]
async fn staff_see_search_and_type_only_codes() {
    let test = TestInbox::new(&coded_files());
    test.send(101, protocol(5, 3));
    let copies = test.get(COORDINATOR, "/en/copies").await;
    assert!(copies.contains("Station 102") && !copies.contains("Station 101"), "{copies}");
    assert!(test.get(COORDINATOR, "/en/people").await.contains("<td>102</td>"));
    for (search, is_found) in [("102", true), ("%D0%A3%D0%98%D0%9A+0102", true), ("101", false)] {
        let page = test.post(COORDINATOR, "/en/copies", &format!("search={search}")).await;
        assert_eq!(page.contains("Station 102"), is_found, "{search}");
    }
    let type_station =
        async |typed: &str| test.post(TYPISTS[0], "/en/type/1", &format!("revision=0&station={typed}")).await;
    assert!(type_station("101").await.contains("no station has the number or code 101"));
    assert!(type_station("7").await.contains("Move the copy: Station North/7"));
    assert!(!type_station("102").await.contains("id=\"move\""));
}

#[test]
fn table_of_people_names_stations_by_their_codes() {
    let test = TestInbox::new(&coded_files());
    let read = |election: &Election, stations: &str| {
        let input = TableInput::new(format!("Name;Station\nAigul Asanova;{stations}\n"));
        read_people_table(&input, election).ok().map(|people| people[0].stations.clone())
    };
    assert_eq!(read(test.inbox.election(), "102, North/7"), Some(vec![101, 102]));
    assert_eq!(read(test.inbox.election(), "101"), None);
}

#[test]
fn people_keep_their_stations_codes_in_a_corrected_inbox() {
    let earlier = TestInbox::new(&coded_files());
    let disk = tamga_platform::sim_disk::SimDisk::new(2);
    let platform = super::platform(&disk, &earlier.clock);
    let inbox = crate::Inbox::create(platform, super::FOLDER.as_ref(), &presidential_files(), super::URL).unwrap();
    assert!(inbox.adopt_people(&earlier.inbox).unwrap().is_empty());
    let stations = inbox.read(|state| state.people.get(super::VOLUNTEER).unwrap().stations.clone()).unwrap();
    assert_eq!(stations, [102]);
}

#[test]
fn form_shows_the_numbers_on_the_ballot() {
    let mut files = presidential_files();
    for text in files.values_mut() {
        *text = text.replace("position = 2, ", "position = 2, ballot_number = 7, ");
    }
    let labels = TestInbox::new(&files).inbox.election().labels(101, Language::En);
    assert!(labels.contains(&"7. Bekova".to_owned()), "{labels:?}");
}
