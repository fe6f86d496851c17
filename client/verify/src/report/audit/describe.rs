//! Plain-language descriptions of audit findings. docs/reference/audit.md and FORMAT.md §17 give their numbers and
//! meanings.

use crate::evidence::Language;
use tamga_ledger::audit::{Check, Class, Finding, NotProven};
use tamga_ledger::time::StepBack;
use tamga_platform::calendar::iso_utc;
use tamga_words::say;

/// Returns the name of the class of guarantee that a finding violates.
#[must_use]
pub const fn class_name(class: Class, language: Language) -> &'static str {
    match class {
        Class::Completeness => language.say("completeness"),
        Class::Authenticity => language.say("authenticity"),
        Class::Consistency => language.say("consistency"),
        Class::Integrity => language.say("integrity"),
        Class::Evidence => language.say("evidence"),
    }
}

/// Returns a heading that states what a check verifies.
#[must_use]
pub const fn check_name(check: Check, language: Language) -> &'static str {
    match check {
        Check::EntryMalformed => language.say("each entry has the form that was laid down"),
        Check::RecordUnauthentic => language.say("each record is signed by those who have to sign it"),
        Check::TimeReversed => language.say("time does not go back"),
        Check::Duplicate => language.say("no record is there twice"),
        Check::VerdictDiffers => language.say("each verdict follows from the rules"),
        Check::Backdated => language.say("no entry is dated before an earlier checkpoint"),
        Check::CheckpointInvalid => language.say("each checkpoint is signed by the organisations that were due"),
        Check::RootDiffers => language.say("the entries are those of the published checkpoints"),
        Check::SplitView => language.say("published checkpoints do not contradict each other"),
        Check::NoCheckpoint => language.say("there is a published checkpoint"),
        Check::EntriesMissing => language.say("all published entries are there"),
        Check::OtherElection => language.say("it is the election that was asked for"),
        Check::PolicyDiffers => language.say("whom to trust is what the ledger itself put in force"),
        Check::CheckpointMissing => language.say("the archive has each published checkpoint"),
        Check::BodyMissing => language.say("no confidential body is left out"),
        Check::TileDiffers => language.say("the hashes for checking are right"),
        Check::LeafDiffers => language.say("each entry has the hash that was published for it"),
        Check::BundleLong => language.say("the files of entries have nothing beyond what is due"),
    }
}

/// Describes a finding and its location in one sentence.
#[must_use]
pub fn sentence(finding: &Finding, language: Language) -> String {
    format!("{}{}", describe_location(finding, language), describe_failure(finding.check, language))
}

fn describe_location(finding: &Finding, language: Language) -> String {
    let mut text = match finding.leaf {
        Some(leaf) => say!(language, "Entry {leaf}", leaf),
        None => language.say("The copy as a whole").to_owned(),
    };
    if let Some(station) = finding.station {
        let word = language.say("station");
        text += &format!(", {word} {station}");
        if let Some(unit) = finding.unit {
            text += &format!("/{unit}");
        }
    }
    text + ": "
}

const fn describe_failure(check: Check, language: Language) -> &'static str {
    match check {
        Check::EntryMalformed => language.say("the bytes at this place are no entry, or are damaged."),
        Check::RecordUnauthentic => {
            language.say("the record was not signed by those who have to sign it, or was changed after they signed.")
        }
        Check::TimeReversed => language.say("its time is before that of the entry in front of it."),
        Check::Duplicate => language.say("the same record stands in the ledger already."),
        Check::VerdictDiffers => language.say("the verdict that is written there is not the one that the rules give."),
        Check::Backdated => language.say("it is dated well before a checkpoint that was signed without it."),
        Check::CheckpointInvalid => language
            .say("the checkpoint lacks signatures of organisations that were due then, or a signature is false."),
        Check::RootDiffers => language.say("the entries up to here are not those that the organisations signed."),
        Check::SplitView => language.say("two signed checkpoints contradict each other: they cannot both be true."),
        Check::NoCheckpoint => language.say("there is no published checkpoint: nothing says that it is complete."),
        Check::EntriesMissing => language.say("from here on, published entries are missing."),
        Check::OtherElection => language.say("this is the ledger of another election."),
        Check::PolicyDiffers => language
            .say("the trust policies by which checkpoints were verified are not those that the ledger puts in force."),
        Check::CheckpointMissing => language.say("a published checkpoint is not in the archive."),
        Check::BodyMissing => language.say("its confidential body is missing, although the copy has others."),
        Check::TileDiffers => language.say("a file of hashes for checking is damaged; that blames no entry."),
        Check::LeafDiffers => {
            language.say("this is not the entry that was published: it was changed or replaced afterwards.")
        }
        Check::BundleLong => {
            language.say("the file has more in it than its name says; nobody has signed for what is beyond.")
        }
    }
}

/// Describes a step back in the ledger's time.
#[must_use]
pub fn step_back_sentence(step: &StepBack, language: Language) -> String {
    let leaf = step.leaf;
    let from = iso_utc(step.from_ms);
    let to = iso_utc(step.to_ms);
    say!(language, "Entry {leaf} sets the ledger's time back from {from} to {to}.", leaf, from, to)
}

/// Describes something that an audit cannot prove.
#[must_use]
pub const fn not_proven(what: NotProven, language: Language) -> &'static str {
    language.localize(what.text())
}
