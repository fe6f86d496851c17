//! Types an organisation's copies into an inbox, and compares its running total with the copies that could be counted.

use super::Source;
use std::path::Path;
use std::sync::Arc;
use tamga_election_simulator::TypedCopy;
use tamga_inbox::{ElectionTemplate, Inbox, Invitee, Platform, Role, Submission};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;

const DAY: &str = "2027-01-24";
/// 21:00 in Bishkek on that day.
const NIGHT_MS: u64 = 1_800_802_800_000;
const VOLUNTEER: u32 = 1;
const TYPIST: u32 = 2;

const CANDIDATES: &str = r#"
[[constituency]]
number = 1
seats = 1
title = { ky = "Country", ru = "Country", en = "Country" }
candidate = [
  { position = 1, name = { ky = "Asanov", ru = "Asanov" }, sex = "man" },
  { position = 2, name = { ky = "Bekova", ru = "Bekova" }, sex = "woman" },
  { position = 3, name = { ky = "Isakov", ru = "Isakov" }, sex = "man" },
]
"#;

pub(super) fn read(source: &mut Source<'_>) {
    let copies = &source.truth.count.typed;
    if copies.is_empty() {
        return;
    }
    let inbox = create_inbox(copies);
    copies.iter().for_each(|copy| send_and_confirm(&inbox, copy));
    let total = inbox.progress().unwrap().totals.remove(0);
    let counted = || copies.iter().filter(|copy| copy.adds_up && copy.counts.iter().sum::<u64>() <= copy.ceiling);
    let votes = Vec::from_iter((0..total.votes.len()).map(|choice| counted().map(|copy| copy.counts[choice]).sum()));
    let expected: (usize, Vec<u64>) = (counted().count(), votes);
    let shown = (total.counted, total.votes);
    if shown != expected {
        source.report("votes", &format!("the protocols and votes are {shown:?}, but should be {expected:?}"));
    }
}

/// Creates the inbox of one ballot at the stations of `copies`.
fn create_inbox(copies: &[TypedCopy]) -> Inbox {
    let list_station = |TypedCopy { station, .. }: &TypedCopy| {
        format!("[[stations]]\nnumber = {station}\nkind = \"ordinary\"\nconstituency = 1\ntitle = \"School\"\n")
    };
    let mut template = ElectionTemplate::new(None);
    template.set_limits(Some(copies[0].ceiling as u32), None).unwrap();
    template.set_candidates(CANDIDATES.to_owned()).unwrap();
    template.set_stations(copies.iter().map(list_station).collect(), None).unwrap();
    let files = template.finish(DAY, None).unwrap();
    let platform = Platform {
        disk: Arc::new(SimDisk::new(1)),
        clock: Arc::new(ManualClock::at(NIGHT_MS)),
        entropy: Arc::new(SeededEntropy::new(1)),
        blocking: Arc::new(Inline),
    };
    let inbox = Inbox::create(platform, Path::new("/inbox"), &files, "https://inbox.example").unwrap();
    inbox.invite(&[Invitee::new(Role::Volunteer), Invitee::new(Role::Typist)], None).unwrap();
    inbox
}

fn send_and_confirm(inbox: &Inbox, copy: &TypedCopy) {
    let ballots: u64 = copy.counts.iter().sum();
    let valid = ballots - copy.counts.last().unwrap();
    let lines = [ballots, ballots, valid + u64::from(!copy.adds_up)];
    let figures: Vec<u32> = lines.iter().chain(&copy.counts).map(|figure| *figure as u32).collect();
    let images = vec![inbox.store_image(&tamga_pictures::samples::jpeg("")).unwrap()];
    let station = copy.station;
    let submission = Submission { id: format!("upload-{station}"), station, unit: 1, figures: figures.clone(), images };
    let number = inbox.accept(VOLUNTEER, submission).unwrap();
    inbox.type_copy(TYPIST, &inbox.copy(number).unwrap(), figures).unwrap();
}
