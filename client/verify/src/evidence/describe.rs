//! Describes evidence in plain language.

use std::fmt::Write as _;
use tamga_labels::records::rotation_word;
use tamga_ledger::evidence::{
    Consequence, EvidenceKind, KeyHolder, KeyUse, ReplacedKey, StatementContent, VerifiedEvidence, VerifiedSigner,
};
use tamga_platform::calendar::iso_utc;
use tamga_words::Language;
use tamga_words::say;

/// Describes what verified evidence does and does not prove.
#[must_use]
pub fn describe_evidence(evidence: &VerifiedEvidence, language: Language) -> String {
    let mut text = format!("{}\n\n", finding(evidence.kind(), language));
    let _ = writeln!(text, "{}", language.say("What was signed:"));
    for (number, statement) in (1..).zip(evidence.statements()) {
        let _ = writeln!(text, "  {number}. {}", describe_statement(&statement.what, language));
        for signer in &statement.signers {
            let _ = writeln!(text, "     — {}", describe_signer(signer, language));
        }
    }
    let _ = writeln!(text, "\n{}", language.say("What follows:"));
    for line in conclusions(evidence, language).into_iter().chain(replaced_keys(evidence, language)) {
        let _ = writeln!(text, "  - {line}");
    }
    let heading = language.say("What does not follow:");
    let _ = writeln!(text, "\n{heading}");
    for line in limitations(evidence.kind(), language) {
        let _ = writeln!(text, "  - {line}");
    }
    if evidence.is_confidential() {
        let _ = writeln!(
            text,
            "\n{}",
            language.say(
                "The file may contain confidential data (class V): show it only to those authorised to see such data."
            )
        );
    }
    text
}

const fn finding(kind: EvidenceKind, language: Language) -> &'static str {
    match kind {
        EvidenceKind::OtherRoots => {
            language.say("Two signed checkpoints of the same size have different contents. They cannot both be true.")
        }
        EvidenceKind::OtherHistory => language
            .say("The larger of two signed checkpoints does not extend the smaller: earlier entries were changed."),
        EvidenceKind::TwoBatches => {
            language.say("One node signed two different batches of records for the same position.")
        }
        EvidenceKind::UnauthenticItem => {
            language.say("A node signed a batch containing an item that no honest node would accept.")
        }
        EvidenceKind::BrokenPromise => language.say(
            "A node promised that a record would be in the published ledger by a deadline. The deadline has passed, \
             and the record is not there.",
        ),
        EvidenceKind::FalsePromise => language.say(
            "A node confirmed a record's entry number and verdict. The published ledger has something else under \
             that number.",
        ),
        EvidenceKind::NumberTwice => language.say("One author used the same number for two different records."),
        EvidenceKind::KeyMisuse => language.say("A key was used to sign something outside its purpose."),
    }
}

fn describe_statement(what: &StatementContent, language: Language) -> String {
    match what {
        StatementContent::Checkpoint { size, sha256, blake3, published } => {
            let words = language.say("a checkpoint, number of entries:");
            let standing =
                if *published { language.say("published (a quorum signed)") } else { language.say("without a quorum") };
            format!("{words} {size}, SHA-256 {sha256}, BLAKE3 {blake3}; {standing}")
        }
        StatementContent::Batch { epoch, term, number, time_ms, items, blake3 } => {
            let words = language.say("a batch for position");
            let contents = language.say("items");
            let at = iso_utc(*time_ms);
            format!("{words} ({epoch}, {term}, {number}), {at}, {contents}: {items}, BLAKE3 {blake3}")
        }
        StatementContent::Item { number, code, why } => {
            let words = language.say("batch item no.");
            format!("{words} {number}: {code} ({why})")
        }
        StatementContent::Promise { record, deadline_ms, leaf, verdict } => {
            let words = language.say("a promise: record");
            let by = language.say("deadline");
            let deadline = iso_utc(*deadline_ms);
            let place = leaf.map(|leaf| format!(", {} {leaf}", language.say("entry"))).unwrap_or_default();
            let verdict = verdict.as_ref().map(|verdict| format!(", {verdict}")).unwrap_or_default();
            format!("{words} {record}, {by} {deadline}{place}{verdict}")
        }
        StatementContent::Absent { record, size } => {
            say!(language, "computed: record {record} is not among the first {size} entries", record, size)
        }
        StatementContent::Entry { leaf, record, verdict, time_ms } => {
            let words = language.say("the ledger has at entry");
            format!("{words} {leaf}: {record}, {verdict}, {}", iso_utc(*time_ms))
        }
        StatementContent::Record { record, kind, sequence } => {
            let words = language.say("record");
            let number = language.say("author's sequence number");
            let kind_word = language.say("kind");
            format!("{words} {record}, {kind_word} {kind}, {number} {sequence}")
        }
        StatementContent::Message { purpose, bytes } => {
            let words = language.say("a message with the purpose");
            format!("{words} {purpose} ({bytes} B)")
        }
    }
}

fn describe_signer(signer: &VerifiedSigner, language: Language) -> String {
    let time = signer.time_s.map(|time_s| format!(", {}", iso_utc(time_s.saturating_mul(1_000)))).unwrap_or_default();
    format!("{}{time}", holder(&signer.holder, language))
}

fn holder(holder: &KeyHolder, language: Language) -> String {
    let organisation = holder.organisation.as_deref().map_or_else(
        || language.say("no organisation named").to_owned(),
        |name| format!("{} {name}", language.say("organisation")),
    );
    let node = holder.node.map(|node| format!(", {} {node}", language.say("node"))).unwrap_or_default();
    let place = if holder.place.is_empty() { String::new() } else { format!(", {}", holder.place) };
    let key = language.say("key");
    format!("{organisation}{node}{place}, {} ({key} {})", key_use(holder.key_use, language), holder.key)
}

const fn key_use(key_use: KeyUse, language: Language) -> &'static str {
    match key_use {
        KeyUse::Cosigner => language.say("cosigner key"),
        KeyUse::Standby => language.say("standby cosigner key"),
        KeyUse::Log => language.say("log key"),
        KeyUse::Promise => language.say("promise key"),
        KeyUse::Batch => language.say("batch key"),
        KeyUse::Record => language.say("organisation's record key"),
        KeyUse::Registry => language.say("registry key"),
        KeyUse::Device => language.say("device key"),
        KeyUse::Scanner => language.say("scanner key"),
        KeyUse::Member => language.say("member's key"),
        KeyUse::Observer => language.say("observer's key"),
        KeyUse::Custodian => language.say("custodian's key"),
        KeyUse::ShareHolder => language.say("signing key of a holder"),
        KeyUse::Delegated => language.say("delegated key"),
        KeyUse::Unknown => language.say("key whose owner is not shown in the file"),
    }
}

fn conclusions(evidence: &VerifiedEvidence, language: Language) -> Vec<String> {
    let both = |organisations: &[String]| {
        let words = language.say("organisations that signed both sides:");
        (!organisations.is_empty()).then(|| format!("{words} {}", organisations.join(", ")))
    };
    let named = |words: &str, keys: &[KeyHolder]| -> Vec<String> {
        keys.iter().map(|key| format!("{words} {}", holder(key, language))).collect()
    };
    match evidence.consequence() {
        Consequence::Convicts { keys, .. } if keys.is_empty() => vec![
            language
                .say(
                    "nobody is incriminated: this can also happen to honest authors. The ledger rejects the second \
                     record",
                )
                .to_owned(),
        ],
        Consequence::Convicts { keys, .. } if evidence.kind() == EvidenceKind::BrokenPromise => named(
            language.say("broke its promise, which can also happen to a node that loses power or its connection:"),
            keys,
        ),
        // This can also happen to an honest node, if a recovery gave the leaf to another record.
        Consequence::Convicts { keys, .. } if evidence.kind() == EvidenceKind::FalsePromise => {
            named(language.say("signed something that contradicts the published ledger:"), keys)
        }
        Consequence::Convicts { keys, .. } => {
            named(language.say("signed something that no honest key owner would sign:"), keys)
        }
        Consequence::AgainstPublished { keys, organisations } => {
            let words = language.say("signed something that contradicts the published ledger:");
            named(words, keys).into_iter().chain(both(organisations)).collect()
        }
        Consequence::OneOfTwo { first, second, organisations } => {
            let words = language.say("at least one side has signed something false; the file does not say which");
            let sides = [(1, first), (2, second)];
            let side = sides.iter().flat_map(|(number, keys)| named(&format!("({number})"), keys));
            std::iter::once(words.to_owned()).chain(side).chain(both(organisations)).collect()
        }
    }
}

/// Lists the keys in the evidence that were later replaced, since they may have been compromised.
fn replaced_keys(evidence: &VerifiedEvidence, language: Language) -> impl Iterator<Item = String> {
    evidence.replaced().iter().map(move |ReplacedKey { key, leaf, reason }| {
        let reason = language.say(rotation_word(*reason, Language::En));
        say!(
            language,
            "key {key} was replaced by a decision of the organisations (entry {leaf}): {reason}",
            key,
            leaf,
            reason
        )
    })
}

fn limitations(kind: EvidenceKind, language: Language) -> Vec<&'static str> {
    let mut lines = vec![language.say(
        "who used the key, since a stolen key signs just as well; nor whether it was deliberate or a malfunction",
    )];
    let own = match kind {
        EvidenceKind::OtherRoots | EvidenceKind::OtherHistory => {
            language.say("which of the two versions is right: check the entries themselves (tamga audit)")
        }
        EvidenceKind::TwoBatches | EvidenceKind::UnauthenticItem => {
            language.say("that anything false was published: every node checks batches independently")
        }
        EvidenceKind::BrokenPromise => language.say(
            "that the record is still missing. A receipt for it that a quorum signed by the deadline refutes this \
             evidence",
        ),
        EvidenceKind::FalsePromise => language.say(
            "that the node lied, if the organisations decided on a recovery (a new cluster epoch) in between: the \
             entry number may have changed",
        ),
        EvidenceKind::NumberTwice => language.say(
            "that there was fraud: this also happens when two people draft at the same time, or a device is \
                 restored from a backup",
        ),
        EvidenceKind::KeyMisuse => language.say("that the key's other signatures are void"),
    };
    lines.push(own);
    lines
}
