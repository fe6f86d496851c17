//! Every error that can be planted, with the finding that an audit must report for it.
//!
//! The cheaters have keys. With [`Method::Lie`], all organisations sign the lie, and only the rules expose it. With
//! [`Method::Files`], one server serves data that differs from what was signed, or that only its own keys have signed.

mod version_4;

pub use version_4::ERRORS_V4;

use crate::day::{Day, Lie};
use crate::publish::{Signers, note};
use crate::random::RandomStream;
use tamga_ledger::audit::{Check, NotProven};
use tamga_ledger::entry::Entry;
use tamga_ledger::note::{CosignerKey, KeyName, UnverifiedCheckpoint};
use tamga_ledger::verdict::Verdict;
use tamga_test_election::copy::{Copy, Files};

/// An error that can be deliberately planted in a copy of a ledger, to test an auditor.
#[derive(Debug)]
pub struct Error {
    /// The error's machine-readable name.
    pub name: &'static str,
    /// The category of data that the error falsifies.
    pub class: &'static str,
    /// An English description of the error, which is also its translation key.
    pub said: &'static str,
    /// The outcome that an audit must reach.
    pub due: Due,
    pub(crate) make: Method,
}

/// The expected outcome of auditing a ledger with a planted error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// The audit must detect the error, and the given check must be the first to report a finding.
    Found(Check),
    /// The audit must report nothing, because no audit can detect this kind of error.
    Nothing(NotProven),
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Method {
    Lie(Lie),
    /// A function that plants an error by modifying a copy of the honest ledger's files. It returns the leaf index that
    /// an audit must report, if any.
    Files(fn(&HonestLedger<'_>, &mut RandomStream, &mut Files) -> Option<u64>),
}

/// The honest ledger, from which the modified copies are derived.
pub(crate) struct HonestLedger<'a> {
    pub(crate) seed: &'a str,
    pub(crate) day: &'a Day,
    pub(crate) copy: &'a Copy,
}

/// Marks a string for translation.
const fn say(english: &'static str) -> &'static str {
    english
}

const fn lie(name: &'static str, class: &'static str, lie: Lie, check: Check, said: &'static str) -> Error {
    Error { name, class, said, due: Due::Found(check), make: Method::Lie(lie) }
}

const fn undetectable(name: &'static str, lie: Lie, why: NotProven, said: &'static str) -> Error {
    Error { name, class: "beyond an audit", said, due: Due::Nothing(why), make: Method::Lie(lie) }
}

type Change = fn(&HonestLedger<'_>, &mut RandomStream, &mut Files) -> Option<u64>;

const fn files(name: &'static str, class: &'static str, change: Change, check: Check, said: &'static str) -> Error {
    Error { name, class, said, due: Due::Found(check), make: Method::Files(change) }
}

/// [`ERRORS`] under the newest rules, where a false outcome is a finding of its own rather than a false verdict.
pub static NEWEST_ERRORS: std::sync::LazyLock<[Error; 38]> = std::sync::LazyLock::new(|| {
    ERRORS.each_ref().map(|error| {
        let is_outcome = matches!(error.make, Method::Lie(Lie::OtherElected | Lie::OtherTally));
        Error { due: if is_outcome { Due::Found(Check::OutcomeFalse) } else { error.due }, ..*error }
    })
});

/// All errors that can be planted under rules version 3, grouped by class.
pub static ERRORS: [Error; 38] = [
    files(
        "entry-changed",
        "bytes",
        entry_changed,
        Check::LeafDiffers,
        say("A server shows an entry that was changed after it was signed."),
    ),
    files(
        "entries-cut",
        "bytes",
        entries_cut,
        Check::EntriesMissing,
        say("The entries file is truncated, as if a download had been interrupted."),
    ),
    files(
        "entries-more",
        "bytes",
        entries_more,
        Check::BundleLong,
        say("The file has an extra entry at the end, which nobody has signed."),
    ),
    files(
        "genesis-changed",
        "bytes",
        genesis_changed,
        Check::LeafDiffers,
        say("The genesis record's file gives a different time from the ledger."),
    ),
    files(
        "body-left-out",
        "bytes",
        body_left_out,
        Check::BodyMissing,
        say("A server shows the confidential data of all voters but one."),
    ),
    lie(
        "entry-unreadable",
        "bytes",
        Lie::Unreadable,
        Check::EntryMalformed,
        say("One of the entries cannot be read. All organisations have signed it."),
    ),
    files(
        "entries-swapped",
        "order",
        entries_swapped,
        Check::LeafDiffers,
        say("A server shows two entries in the wrong order."),
    ),
    lie(
        "time-set-back",
        "order",
        Lie::SetBack,
        Check::TimeReversed,
        say("A record is backdated by one minute. All organisations have signed it."),
    ),
    lie(
        "entry-backdated",
        "order",
        Lie::Backdated,
        Check::Backdated,
        say(
            "After the polls have closed, the time is set back and a voter is admitted. All organisations have signed it.",
        ),
    ),
    lie(
        "entry-repeated",
        "order",
        Lie::Repeated,
        Check::Duplicate,
        say("One voter's record appears in the ledger twice. All organisations have signed it."),
    ),
    files(
        "voter-changed",
        "signatures",
        voter_changed,
        Check::RecordUnauthentic,
        say("A server shows confidential data for a voter that differs from what the device signed."),
    ),
    lie(
        "signature-forged",
        "signatures",
        Lie::ForgedSignature,
        Check::RecordUnauthentic,
        say("A voter's record was never signed by the device that it names. All organisations have accepted it."),
    ),
    lie(
        "attestation-forged",
        "signatures",
        Lie::ForgedAttestation,
        Check::VerdictDiffers,
        say("A voter was attested by the device itself, not by the registry. All organisations have accepted it."),
    ),
    lie(
        "admitted-twice",
        "verdicts",
        Lie::SecondAdmission,
        Check::VerdictDiffers,
        say("Somebody who has voted comes to another station and is admitted again. All organisations have signed it."),
    ),
    lie(
        "turned-away",
        "verdicts",
        Lie::TurnedAway,
        Check::VerdictDiffers,
        say("A voter who is on the roll is turned away. All organisations have signed it."),
    ),
    lie(
        "voter-silenced",
        "verdicts",
        Lie::Silenced,
        Check::VerdictDiffers,
        say("A voter's record is hidden as if it contained secret counts. All organisations have signed it."),
    ),
    lie(
        "admitted-unseen",
        "verdicts",
        Lie::AdmittedUnseen,
        Check::VerdictDiffers,
        say("After voting is sealed, a member of another station admits a voter. The confidential data is left out."),
    ),
    lie(
        "closing-report",
        "counts",
        Lie::ClosingReport,
        Check::VerdictDiffers,
        say("A station reports a different number of ballots from its scanner, and the ledger does not flag it."),
    ),
    lie(
        "hand-count",
        "counts",
        Lie::HandCount,
        Check::VerdictDiffers,
        say("The hand count has one ballot more than the scanner accepted, and the ledger does not flag it."),
    ),
    lie(
        "vote-moved",
        "openings",
        Lie::MovedVote,
        Check::VerdictDiffers,
        say("When a station's total is opened, a vote has moved from one candidate to another. All organisations \
             have accepted it."),
    ),
    lie(
        "other-elected",
        "seats",
        Lie::OtherElected,
        Check::VerdictDiffers,
        say("The commission declares a losing candidate elected, and the ledger does not flag it."),
    ),
    lie(
        "other-voters-sealed",
        "seals",
        Lie::OtherAdmitted,
        Check::VerdictDiffers,
        say("The Voting seal lists different voters from those who came. All organisations have accepted it."),
    ),
    lie(
        "other-results-sealed",
        "seals",
        Lie::OtherTally,
        Check::VerdictDiffers,
        say("The Results seal refers to different results. All organisations have accepted it."),
    ),
    lie(
        "policy-by-two",
        "policies",
        Lie::FewPolicySigners,
        Check::VerdictDiffers,
        say("Two of three organisations change who has to sign. The change is recorded as accepted."),
    ),
    files(
        "lost-key",
        "policies",
        lost_key,
        Check::CheckpointMissing,
        say("An earlier state of the ledger was signed with a key that was no longer valid."),
    ),
    files(
        "decision-hidden",
        "policies",
        decision_hidden,
        Check::PolicyDiffers,
        say("A server hides the file that shows how the organisations changed who has to sign."),
    ),
    files(
        "signed-alone",
        "checkpoints",
        signed_alone,
        Check::CheckpointInvalid,
        say("The commission changes a verdict, recomputes everything and signs alone."),
    ),
    files(
        "signature-borrowed",
        "checkpoints",
        signature_borrowed,
        Check::CheckpointInvalid,
        say("An earlier state carries a signature that an organisation made for a different state."),
    ),
    files(
        "checkpoint-gone",
        "checkpoints",
        checkpoint_gone,
        Check::CheckpointMissing,
        say("One of the published states is missing from the archive."),
    ),
    files(
        "tile-changed",
        "tiles",
        tile_changed,
        Check::TileDiffers,
        say("One of the hashes that a server keeps for proofs is wrong. All entries are correct."),
    ),
    files(
        "two-roots",
        "split views",
        two_roots,
        Check::SplitView,
        say("All organisations have signed two different ledgers of the same length."),
    ),
    files(
        "other-past",
        "split views",
        other_past,
        Check::RootDiffers,
        say("All organisations signed an earlier state that is not the beginning of this ledger."),
    ),
    files(
        "other-election",
        "split views",
        other_election,
        Check::OtherElection,
        say("This ledger has no errors, but belongs to another election."),
    ),
    undetectable(
        "votes-exchanged",
        Lie::SwappedVotes,
        NotProven::Papers,
        say("At one station a vote was counted for the wrong candidate, both by machine and by hand."),
    ),
    undetectable(
        "votes-below-zero",
        Lie::BelowZero,
        NotProven::ClosedCells,
        say("In a total that is never opened separately, a machine has taken a vote from one candidate and given it \
             to another."),
    ),
    undetectable(
        "nobody-there",
        Lie::NobodyThere,
        NotProven::Devices,
        say("The registry and a device have identified somebody who stayed at home."),
    ),
    undetectable(
        "voter-left-out",
        Lie::LeftOut,
        NotProven::Collusion,
        say("All organisations have left out one voter, and signed as if that voter had never come."),
    ),
    Error {
        name: "line-added",
        class: "beyond an audit",
        said: say("The latest state carries an extra signature from an unknown signer."),
        due: Due::Nothing(NotProven::Weightless),
        make: Method::Files(line_added),
    },
];

/// Returns the path of the bundle file under `tile/{kind}/`, which holds entries or confidential bodies. This ledger is
/// so small that it has only one file of each kind.
fn bundle(files: &Files, kind: &str) -> String {
    files.keys().find(|name| name.starts_with(&format!("tile/{kind}/"))).unwrap().clone()
}

/// Replaces the served entries with modified ones, but keeps the hashes of the original entries.
fn serve_modified(honest: &HonestLedger<'_>, files: &mut Files, change: impl FnOnce(&mut Copy)) {
    let mut copy = honest.copy.clone();
    change(&mut copy);
    let changed = copy.files();
    for kind in ["entries", "confidential"] {
        let name = bundle(files, kind);
        files.insert(name.clone(), changed[&name].clone());
    }
}

/// Picks the leaf of a random voter's identification.
fn voter(honest: &HonestLedger<'_>, random: &mut RandomStream) -> usize {
    let of_voters = |(_, body): &(usize, &Vec<u8>)| !body.is_empty();
    let leaves: Vec<usize> = honest.copy.bodies.iter().enumerate().filter(of_voters).map(|(leaf, _)| leaf).collect();
    leaves[random.below(leaves.len() as u64 - 1) as usize]
}

fn entry_changed(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    // Flip a bit of the signature, which is at the end of the entry.
    serve_modified(honest, files, |copy| *copy.entries[leaf].last_mut().unwrap() ^= 4);
    Some(leaf as u64)
}

fn entries_swapped(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    serve_modified(honest, files, |copy| {
        copy.entries.swap(leaf, leaf + 1);
        copy.bodies.swap(leaf, leaf + 1);
    });
    Some(leaf as u64)
}

fn voter_changed(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    serve_modified(honest, files, |copy| copy.bodies[leaf][40] ^= 1);
    Some(leaf as u64)
}

fn body_left_out(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    serve_modified(honest, files, |copy| copy.bodies[leaf].clear());
    Some(leaf as u64)
}

fn entries_cut(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    let before: usize = honest.copy.entries[..leaf].iter().map(|entry| entry.len() + 2).sum();
    let name = bundle(files, "entries");
    files.get_mut(&name)?.truncate(before + 20);
    Some(leaf as u64)
}

fn entries_more(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let name = bundle(files, "entries");
    let last = honest.copy.entries.last()?;
    files.get_mut(&name)?.extend([&(last.len() as u16).to_be_bytes()[..], last].concat());
    Some(honest.copy.entries.len() as u64)
}

fn genesis_changed(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let mut entry = Entry::from_bytes(&honest.copy.entries[0]).unwrap();
    entry.time_ms -= 3_600_000;
    files.insert("genesis".to_owned(), entry.to_bytes());
    Some(0)
}

fn tile_changed(_: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let name = files.keys().find(|name| name.starts_with("tile/0/")).unwrap().clone();
    let tile = files.get_mut(&name)?;
    let at = random.below(tile.len() as u64) as usize;
    tile[at] ^= 1;
    // The published root does not reveal which hash was changed, so the audit names no leaf.
    None
}

/// Picks the size of a random checkpoint other than the first and the last.
fn pick_earlier_size(honest: &HonestLedger<'_>, random: &mut RandomStream) -> u64 {
    let sizes = &honest.day.published;
    sizes[1 + random.below(sizes.len() as u64 - 2) as usize]
}

fn checkpoint_gone(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let size = pick_earlier_size(honest, random);
    files.remove(&format!("checkpoints/{size}"));
    Some(size - 1)
}

/// Returns the size of the second-to-last checkpoint. There are no governance decisions between that checkpoint and its
/// predecessor.
fn second_to_last_size(honest: &HonestLedger<'_>) -> u64 {
    honest.day.published[honest.day.published.len() - 2]
}

fn lost_key(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let size = second_to_last_size(honest);
    let signed = note(honest.day, &honest.copy.entries, size, Signers::LostKey);
    files.insert(format!("checkpoints/{size}"), signed.into_bytes());
    Some(size - 1)
}

fn signature_borrowed(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let size = pick_earlier_size(honest, random);
    let line = |note: &str| note.lines().find(|line| line.contains("node2.example")).unwrap().to_owned();
    let (_, own) = honest.copy.archive.iter().find(|(other, _)| *other == size)?;
    files.insert(format!("checkpoints/{size}"), own.replace(&line(own), &line(&honest.copy.note)).into_bytes());
    Some(size - 1)
}

fn decision_hidden(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    files.remove("history");
    honest.day.world.state.nodes().epochs().first().map(|epoch| epoch.leaf)
}

fn signed_alone(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let leaf = voter(honest, random);
    let mut copy = honest.copy.clone();
    let mut entry = Entry::from_bytes(&copy.entries[leaf]).unwrap();
    entry.verdict = Verdict::Refused(tamga_ledger::verdict::Refusal::NotOnRoll);
    copy.entries[leaf] = entry.to_bytes();
    copy.archive.iter_mut().filter(|(size, _)| *size > leaf as u64).for_each(|(size, signed)| {
        *signed = note(honest.day, &copy.entries, *size, Signers::Commission);
    });
    copy.note.clone_from(&copy.archive.last()?.1);
    *files = copy.files();
    // The audit stops at the invalid checkpoint, so it names no leaf.
    None
}

/// Returns a checkpoint, signed by all organisations, for a ledger whose last entry differs from the honest one.
fn forked_checkpoint(honest: &HonestLedger<'_>, size: u64) -> String {
    let mut entries = honest.copy.entries[..size as usize].to_vec();
    let mut last = Entry::from_bytes(&entries[size as usize - 1]).unwrap();
    last.time_ms += 1;
    entries[size as usize - 1] = last.to_bytes();
    note(honest.day, &entries, size, Signers::All)
}

fn two_roots(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let size = honest.copy.entries.len() as u64;
    files.insert(format!("checkpoints/{size}"), forked_checkpoint(honest, size).into_bytes());
    Some(size - 1)
}

fn other_past(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let size = second_to_last_size(honest);
    files.insert(format!("checkpoints/{size}"), forked_checkpoint(honest, size).into_bytes());
    Some(size - 1)
}

fn other_election(honest: &HonestLedger<'_>, _: &mut RandomStream, files: &mut Files) -> Option<u64> {
    *files = crate::publish::build_copy(&Day::run(
        &format!("{}, another one", honest.seed),
        honest.day.world.state.rules(),
        None,
    ))
    .files();
    None
}

fn line_added(honest: &HonestLedger<'_>, random: &mut RandomStream, files: &mut Files) -> Option<u64> {
    let mut signed = UnverifiedCheckpoint::from_bytes(honest.copy.note.as_bytes()).unwrap();
    let stranger = ed25519_dalek::SigningKey::from_bytes(&random.bytes());
    let stranger = CosignerKey::new(KeyName::new("stranger.example").unwrap(), stranger).unwrap();
    signed.add(stranger.cosign(signed.note(), tamga_test_election::NOON_MS / 1_000).unwrap()).unwrap();
    files.insert("checkpoint".to_owned(), signed.note().to_string().into_bytes());
    None
}
