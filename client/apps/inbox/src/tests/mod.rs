//! Tests of the inbox on a simulated disk.

mod access;
mod certificate;
pub(crate) mod codes;
mod night;
mod pages;
mod people;
mod review;
mod store;

use crate::{CopyStatus, ElectionTemplate, Inbox, Invitation, Invitee, Platform, Role, Submission};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use tamga_author::election::DefinitionFiles;
use tamga_import::election::{ImportTarget, known_constituencies, read_candidates_for, read_stations_for};
use tamga_ledger::ids::Digest;
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;
use tamga_tables::read::{Format, Table};

const FOLDER: &str = "/inbox";
const URL: &str = "https://inbox.example";
/// The numbers of the links that [`TestInbox`] makes.
const COORDINATOR: u32 = 1;
const VOLUNTEER: u32 = 2;
const TYPISTS: [u32; 3] = [3, 4, 5];
const HOUR_MS: u64 = 3_600_000;
/// 21:00 in Bishkek on 24 January 2027.
pub(crate) const NIGHT_MS: u64 = 1_800_802_800_000;

/// Returns the files of a presidential election with two candidates at stations 101 to 104.
pub(crate) fn presidential_files() -> DefinitionFiles {
    import_files("Name,Sex\nAsanov,m\nBekova,f\n", "Station,Region\n101,North\n102,North\n103,South\n104,South\n")
}

/// Returns the files of an election in which station 101 has two units, and station 201 has another ballot.
fn parliamentary_files() -> DefinitionFiles {
    import_files(
        "Constituency,Name,Sex,Seats\n1,Asanov,m,2\n1,Bekova,f,2\n2,Isakov,m,2\n2,Osmonova,f,2\n",
        "Station,Constituency,Mobile boxes\n101,1,1\n102,1,0\n201,2,0\n",
    )
}

fn import_files(candidates: &str, stations: &str) -> DefinitionFiles {
    let open = |text: &str| Table::open(std::io::Cursor::new(text.to_owned()), &Format::default()).unwrap();
    let mut template = ElectionTemplate::new(None);
    let known = known_constituencies(template.files());
    let target = ImportTarget::from_files(template.files());
    template.set_candidates(read_candidates_for(open(candidates), &known, None, &[], &target).unwrap().0.file).unwrap();
    let (list, regions, _) =
        read_stations_for(open(stations), &[], &ImportTarget::from_files(template.files())).unwrap();
    template.set_stations(list.file, regions.map(|regions| regions.file)).unwrap();
    template.finish("2027-01-24", None).unwrap()
}

fn platform(disk: &SimDisk, clock: &Arc<ManualClock>) -> Platform {
    // Handles on one disk must not choose the same temporary names.
    static SEED: AtomicU64 = AtomicU64::new(0);
    Platform {
        disk: Arc::new(disk.clone()),
        clock: clock.clone(),
        entropy: Arc::new(SeededEntropy::new(SEED.fetch_add(1, Ordering::Relaxed))),
        blocking: Arc::new(Inline),
    }
}

fn reopen(disk: &SimDisk) -> Result<Inbox, crate::InboxError> {
    Inbox::open(platform(disk, &Arc::new(ManualClock::at(NIGHT_MS))), Path::new(FOLDER))
}

/// Returns a consistent protocol with these votes for the two candidates, and one invalid ballot.
fn protocol(first: u32, second: u32) -> Vec<u32> {
    vec![2_000, first + second + 1, first + second, first, second, 0, 1]
}

/// Returns a tiny JPEG file that is different for each `mark`. It has a comment, which counts as metadata.
fn photograph(mark: u32) -> Vec<u8> {
    build_jpeg(b"\xff\xfe\x00\x0aLOCATION", format!("pixels-{mark}.").as_bytes())
}

/// Builds a JPEG file with a metadata segment, and with extra bytes at the end of its pixel data.
pub(crate) fn build_jpeg(metadata: &[u8], pixels: &[u8]) -> Vec<u8> {
    static IMAGE: OnceLock<Vec<u8>> = OnceLock::new();
    let image = IMAGE.get_or_init(|| tamga_pictures::prepare_image(&tamga_pictures::samples::jpeg("")).unwrap());
    [&image[..2], metadata, &image[2..image.len() - 2], pixels, b"\xff\xd9"].concat()
}

/// An inbox with a coordinator, a volunteer at station 101, and three typists.
struct TestInbox {
    disk: SimDisk,
    clock: Arc<ManualClock>,
    inbox: Inbox,
    links: Vec<Invitation>,
}

impl TestInbox {
    fn new(files: &DefinitionFiles) -> Self {
        let disk = SimDisk::new(1);
        let clock = Arc::new(ManualClock::at(NIGHT_MS));
        let inbox = Inbox::create(platform(&disk, &clock), Path::new(FOLDER), files, URL).unwrap();
        let volunteer = Invitee {
            role: Role::Volunteer,
            name: "Aigul".into(),
            phone: "+996 555 123456".into(),
            stations: vec![101],
            region: String::new(),
        };
        let typists = TYPISTS.map(|_| Invitee::new(Role::Typist));
        let mut links = inbox.invite(&[Invitee::new(Role::Coordinator)], None).unwrap();
        links.extend(inbox.invite(&[[volunteer].as_slice(), &typists].concat(), None).unwrap());
        Self { disk, clock, inbox, links }
    }

    fn token(&self, person: u32) -> &str {
        &self.links[person as usize - 1].token
    }

    /// Sends a copy with a new photograph, and returns its number.
    fn send(&self, station: u32, figures: Vec<u32>) -> u32 {
        let mark = self.inbox.copies().unwrap().len() as u32;
        self.inbox.accept(VOLUNTEER, submission(&self.inbox, mark, station, figures)).unwrap()
    }

    fn type_copy(&self, by: u32, copy: u32, figures: Vec<u32>) -> Result<(), crate::InboxError> {
        self.inbox.type_copy(by, &self.inbox.copy(copy).unwrap(), figures)
    }

    fn send_and_confirm(&self, station: u32, figures: Vec<u32>) -> u32 {
        let copy = self.send(station, figures.clone());
        self.type_copy(TYPISTS[0], copy, figures).unwrap();
        copy
    }

    /// Replaces a copy's first photograph, and returns the original and the replacement.
    fn mask(&self, copy: u32, mark: u32) -> (Digest, Digest) {
        let original = self.inbox.copy(copy).unwrap().images[0];
        let masked = self.inbox.store_image(&photograph(mark)).unwrap();
        self.inbox.replace_image(COORDINATOR, copy, original, masked).unwrap();
        (original, masked)
    }

    fn status(&self, copy: u32) -> CopyStatus {
        self.inbox.copy_with_status(copy).unwrap().1
    }

    /// Returns whether any of the inbox's files contains `text`.
    fn stores(&self, text: &str) -> bool {
        self.disk.files_below(Path::new(FOLDER)).iter().any(|path| {
            let bytes = self.inbox.disk().read(path, u64::MAX).unwrap();
            bytes.windows(text.len()).any(|window| window == text.as_bytes())
        })
    }
}

fn submission(inbox: &Inbox, mark: u32, station: u32, figures: Vec<u32>) -> Submission {
    let images = vec![inbox.store_image(&photograph(mark)).unwrap()];
    Submission { id: format!("upload-{mark}"), station, unit: 1, figures, images }
}
