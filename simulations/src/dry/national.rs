//! Writes the ledger of a day without a cluster as `tamga download` would, for measuring audits and mirrors.

use super::DryRun;
use crate::error::RunResult;
use crate::folder::Folder;
use crate::population::{Event, Population, Visit};
use crate::scale::{CONSTITUENCIES, Size};
use crate::schedule::{HOURS, Schedule};
use crate::world::Desk;
use rayon::prelude::*;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use tamga_author::counting::ShareRecipients;
use tamga_ledger::documents::Document;
use tamga_ledger::judge::CandidateHead;
use tamga_ledger::submission::{Confidential, KeyRing, RandomnessSource, Submission, authenticate_all};
use tamga_test_election::audited::sign_checkpoint;
use tamga_test_election::copy::{Copy as LedgerCopy, write};

const SEED: u64 = 1;
/// 08:00 in Bishkek on 30 November 2025.
const OPENS_MS: u64 = 1_764_468_000_000;
/// The number of identifications in one second of the compressed day.
const VOTERS_PER_SECOND: usize = 2_048;
/// The number of hand protocols in one checkpoint, and so between the two early copies.
const PROTOCOLS_AT_ONCE: usize = 10;

/// Writes copies of a parliamentary election's ledger without running nodes.
///
/// DIR/counting lacks the last twenty hand protocols, DIR/ten-more has ten of them, and DIR/final ends with the Results
/// seal. DIR/genesis-digest holds the value for `--genesis`.
#[derive(Debug, clap::Parser)]
#[command(name = "national-ledger")]
pub struct Arguments {
    /// The fraction of the voters and stations of 2025, from 0.0005 to 1
    #[arg(long, value_name = "F", default_value_t = 1.0)]
    scale: f64,
    /// Saves proving time: only every Nth station gets remote voters from all constituencies, and the others from one
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    full_proofs_every: u32,
    /// An empty folder for the copies
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

/// Runs the election, and writes its three copies.
///
/// # Errors
/// Fails if the scale is out of range, or if the folder is not empty or cannot be written.
pub fn write_copies(arguments: &Arguments) -> RunResult {
    let size = Size::at(arguments.scale)?;
    let folder = Folder::new(Some(&arguments.out), "national-ledger")?;
    let mut schedule = Schedule::new(&size, OPENS_MS, VOTERS_PER_SECOND as f64, 1_000);
    // Stations abroad close an hour later, so that the day's attestations have expired before the count.
    schedule.ends_ms[HOURS] += 3_600_000;
    let mut dry = DryRun::with_schedule(SEED, Population::new(SEED, size), schedule, &folder.path);
    std::fs::write(folder.path.join("genesis-digest"), dry.state.election_id().to_string())?;
    dry.set_up();
    dry.vote_with(|dry, interval| dry.identify_in_batches(interval, arguments.full_proofs_every));

    let recipients = dry.begin_counting();
    // The first stations report last, because they are ordinary ones.
    let mut documents = dry.file_protocols(2 * PROTOCOLS_AT_ONCE..dry.world.desks.len(), &recipients);
    dry.write_copy(&documents, &folder.path.join("counting"))?;
    documents.extend(dry.file_protocols(0..PROTOCOLS_AT_ONCE, &recipients));
    dry.write_copy(&documents, &folder.path.join("ten-more"))?;
    documents.extend(dry.file_protocols(PROTOCOLS_AT_ONCE..2 * PROTOCOLS_AT_ONCE, &recipients));
    dry.finish_counting();
    Ok(dry.write_copy(&documents, &folder.path.join("final"))?)
}

/// Lists the visits of one interval. Remote voters whom `full_proofs_every` excludes vote at home while they can.
fn list_visits(population: &Population, interval: usize, full_proofs_every: u32) -> Vec<Visit> {
    let stays_home = |visit: &Visit| {
        interval < HOURS
            && !visit.station.is_multiple_of(full_proofs_every)
            && population.home(visit.voter) != visit.station % CONSTITUENCIES + 1
    };
    let to_visits = |event| match event {
        Event::Admission(visit) if stays_home(&visit) => {
            vec![Visit { station: population.home_station(visit.voter), remote: false, ..visit }]
        }
        Event::Admission(visit) | Event::SecondAttempt(visit) | Event::WrongStation(visit) => vec![visit],
        Event::Race(one, other) => vec![one, other],
    };
    population.events(interval).flat_map(to_visits).collect()
}

impl DryRun {
    /// Identifies the voters of one interval, spread evenly over its time.
    fn identify_in_batches(&mut self, interval: usize, full_proofs_every: u32) {
        let visits = list_visits(&self.world.population, interval, full_proofs_every);
        let batches = visits.chunks(VOTERS_PER_SECOND);
        let step_ms = (self.world.schedule.ends_ms[interval] - self.world.now_ms()) / (batches.len() as u64 + 1);
        let election = self.state.election_id();
        let mut keys = KeyRing::of_rules(self.state.rules());
        keys.extend(self.state.keys());
        let randomness = RandomnessSource::Secret(self.world.random());
        let authenticate = |records: &[Submission]| {
            let items = records.iter().map(|record| ((), Some((record.clone(), election))));
            authenticate_all(items, &keys, Confidential::Required, randomness)
        };
        for batch in batches {
            self.clock.advance(step_ms);
            let records: Vec<_> = batch.iter().map(|visit| self.sign_identification(visit)).collect();
            let halves: Vec<_> = records.par_chunks(VOTERS_PER_SECOND / 2).map(authenticate).collect();
            for (visit, ((), authentic)) in batch.iter().zip(halves.into_iter().flatten()) {
                if self.integrate(authentic.unwrap().unwrap()).is_accepted() {
                    self.world.cast(self.world.desk_for(visit).unwrap(), visit);
                }
            }
        }
        eprintln!("voting: {} entries", self.state.size());
    }

    /// Files the hand protocols, proofs and scans of these desks. Returns the scans that may be published.
    fn file_protocols(&mut self, desks: Range<usize>, recipients: &ShareRecipients) -> Vec<Document> {
        let mut documents = Vec::new();
        for first in desks.clone().step_by(PROTOCOLS_AT_ONCE) {
            self.clock.advance(1_000);
            let world = &self.world;
            let count = |desk: &Desk| {
                let records = world.prove_hand_count(desk, recipients).unwrap();
                (records, world.scan_protocol(desk).unwrap())
            };
            let group = &world.desks[first..desks.end.min(first + PROTOCOLS_AT_ONCE)];
            for (records, scan) in group.par_iter().map(count).collect::<Vec<_>>() {
                for record in records.iter().chain([&scan.record]) {
                    let verdict = self.judge(record);
                    assert!(verdict.is_accepted(), "{verdict}");
                }
                if scan.document.pages().iter().all(|page| scan.secrecy.check(page).is_ok()) {
                    documents.push(scan.document);
                }
            }
            eprintln!("counting: {} entries", self.state.size());
        }
        documents
    }

    /// Publishes the ledger as it is now, with every earlier checkpoint.
    fn write_copy(&mut self, documents: &[Document], folder: &Path) -> io::Result<()> {
        self.checkpoints.extend(self.state.checkpoint_candidate());
        let nodes = &self.founded.nodes;
        let sign = |CandidateHead { head, time_ms }: &CandidateHead| {
            let cosigners =
                nodes.iter().map(|node| (node.public.cosigner_name.clone(), node.identity.secrets.cosigner.clone()));
            let log = nodes[0].identity.secrets.log.clone();
            (head.size.get(), sign_checkpoint(&self.founded.trust, head, cosigners, time_ms / 1_000 + 1, log))
        };
        let archive: Vec<_> = self.checkpoints.iter().map(sign).collect();
        let note = archive.last().unwrap().1.clone();
        let mut files = LedgerCopy { note, archive, ..LedgerCopy::from_leaves(&self.leaves) }.files();
        let pages = documents.iter().chain(&self.documents).flat_map(Document::files);
        files.extend(pages.map(|(digest, bytes)| (format!("documents/{digest}"), bytes.to_vec())));
        write(&files, folder)
    }
}
