//! Describes a court bundle in plain language. It states only facts and leaves the conclusions to the court.

use super::location::describe_location;
use crate::report::sheet::{details, head, list, local_time, rows, signers_table, verify_command, without_ids};
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use tamga_labels::names::{join_organisations, organisation_title};
use tamga_labels::parallel::words as parallel;
use tamga_labels::publication;
use tamga_labels::records::{Describer, TextOptions, class_word, name_place, rotation_word};
use tamga_labels::zone::Zone;
use tamga_ledger::court::{CourtBundle, Subject, VerifiedCourt, VerifiedItem};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Code, Content, Delegation, HolderClass, Holders, KeyRevocation, Kind, RotationReason};
use tamga_ledger::nodes::OrganisationEntry;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::AttestationCheck;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_words::{Language, say};

/// Renders a verified court bundle as plain text.
#[must_use]
pub fn describe_court_bundle(bundle: &CourtBundle, verified: &VerifiedCourt, language: Language) -> String {
    let mut text = format!("{}\n", subject(&bundle.subject, &verified.definition, language));
    for line in facts(bundle, verified, language) {
        let _ = writeln!(text, "  {}: {}", line.0, line.1);
    }
    let _ = writeln!(text, "  {}", Zone::new(&verified.definition).describe(language));
    let _ = writeln!(text, "\n{}", language.say("Entries"));
    let signers = Signers::new(verified);
    for item in verified.items.iter().filter(|item| item.asked) {
        let claim = claim(item, verified, &signers, language).join(" · ").replace('\n', "; ");
        let _ = writeln!(text, "  {claim} · {} {}", language.say("checkpoint"), item.covered_by);
    }
    for (title, beside) in background_sections(verified, language) {
        let _ = writeln!(text, "\n{title}");
        beside.iter().for_each(|row| text += &format!("  {}\n", row.join(" · ")));
    }
    for (title, lines) in [
        (language.say("What is proven"), proven_statements(bundle, verified, language)),
        (language.say("What is not proven"), unproven_statements(bundle, verified, language)),
    ] {
        let _ = writeln!(text, "\n{title}");
        lines.iter().for_each(|line| text += &format!("  - {line}\n"));
    }
    text
}

/// Renders the full report in one language. `continuation` has the statements that did not fit on the summary sheet.
pub(super) fn section(bundle: &CourtBundle, verified: &VerifiedCourt, continuation: &Html, language: Language) -> Html {
    let election = verified.trust.election();
    let zone = Zone::new(&verified.definition);
    let signers = Signers::new(verified);
    // A station has hundreds of identifications, so count them here and list them at the end.
    let is_voter = |item: &&VerifiedItem| {
        item.record.as_ref().is_some_and(|record| record.is_kind(Kind::Identification)) && !item.body
    };
    let asked = || verified.items.iter().filter(|item| item.asked);
    let few = asked().filter(is_voter).count() <= VOTERS_IN_TABLE;
    let claims: Vec<Vec<String>> =
        asked().filter(|item| few || !is_voter(item)).map(|item| claim(item, verified, &signers, language)).collect();
    let voters = if few { BTreeMap::new() } else { voters(asked().filter(is_voter), zone, language) };
    let names = [
        language.say("Entry, time"),
        language.say("What is claimed"),
        language.say_as("court", "Signed by"),
        language.say_as("court", "Verdict"),
    ];
    let title = subject(&bundle.subject, &verified.definition, language);
    html! {
        (head(&title, &parallel::title(election), election.real.is_false(), language))
        @if let Some(place) = describe_location(&bundle.subject, &verified.definition, language) { p { (place) } }
        p.yes { (say!(language, "Verified: the entries below ({asked}) are in the published ledger, unchanged.", asked = asked().count())) }
        @if !bundle.order.is_empty() {
            p { (language.say("By order of the court")) ": " (bundle.order) }
        }
        (continuation)
        h2 { (language.say("What is claimed")) }
        p { (zone.describe(language)) }
        (rows(&names, &claims))
        @if !voters.is_empty() {
            p { (language.say("Identifications")) ": "
                (voters.iter().map(|(verdict, places)| format!("{verdict} – {}", places.len())).collect::<Vec<_>>().join("; "))
                ". " (language.say("They are listed at the end of the page.")) }
        }
        @for (title, beside) in background_sections(verified, language) {
            h2 { (title) }
            (rows(&[
                language.say_as("court", "Entry"),
                language.say("Time"),
                language.say("What happened"),
            ], &beside))
        }
        h2 { (language.say("What is proven")) }
        (list(&proven_statements(bundle, verified, language)))
        h2 { (language.say("Who signed")) }
        @if let Some(last) = verified.checkpoints.last() { (signers_table(last, &verified.trust, zone, language)) }
        h2 { (language.say("What is not proven")) }
        (list(&unproven_statements(bundle, verified, language)))
        h2 { (language.say("Technical details")) }
        (details(&facts(bundle, verified, language)))
        (verify_command("tamga verify FILE --genesis DIGEST", language))
        @for (verdict, places) in &voters {
            h2 { (language.say("Identifications")) ": " (verdict) }
            p.detail { (places.join(" · ")) }
        }
    }
}

/// The maximum number of voter identifications that the court report lists in its main table. If there are more, they
/// are listed separately.
const VOTERS_IN_TABLE: usize = 20;

/// Lists the entry number and time of each identification, grouped by verdict.
fn voters<'a>(
    items: impl Iterator<Item = &'a VerifiedItem>,
    zone: Zone,
    language: Language,
) -> BTreeMap<String, Vec<String>> {
    let mut voters: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for item in items {
        let place = format!(
            "№\u{a0}{}, {}",
            item.leaf,
            local_time(zone, item.entry.time_ms).split(", ").last().unwrap_or_default()
        );
        voters.entry(verdict_in_words(&item.entry.verdict, language)).or_default().push(place);
    }
    voters
}

/// Finds out who owns each signing key, using the key registrations and carried keys in the court bundle.
pub(super) struct Signers<'a> {
    trust: &'a Trust,
    definition: &'a Definition,
    /// The role and the scope that each key was registered with.
    granted: BTreeMap<KeyId, (Code<HolderClass>, Scope)>,
    /// The name of the organisation that each delegated key signs for.
    delegated: BTreeMap<KeyId, String>,
}

impl<'a> Signers<'a> {
    pub(super) fn new(verified: &'a VerifiedCourt) -> Self {
        // Use only accepted registrations. A refused one could attribute a key to the wrong holder.
        let accepted = verified.items.iter().filter(|item| item.entry.verdict.is_accepted());
        let records = accepted.filter_map(|item| item.record.as_ref());
        let mut delegated = BTreeMap::new();
        for body in records.clone().filter_map(|record| Content::decode_as::<Delegation>(record).ok()) {
            delegated.extend(body.grants.iter().map(|grant| (grant.key.id(), body.organisation.clone())));
        }
        let grants = records.clone().flat_map(Content::granted_keys);
        let grants = grants
            .flat_map(|new| new.replaces.into_iter().chain([new.key.id()]).map(move |id| (id, (new.class, new.scope))));
        let carried = verified.definition.carried_keys().into_iter().flat_map(|carried| &carried.keys);
        let carried = carried.map(|key| (key.key.id(), (key.class.code(), key.scope)));
        let holders = records.filter_map(|record| Content::decode_as::<Holders>(record).ok());
        let holders = holders.flat_map(|named| named.holders);
        let holders =
            holders.map(|holder| (holder.signing_key.id(), (HolderClass::ShareHolder.code(), Scope::Election)));
        let granted = grants.chain(carried).chain(holders).collect();
        Self { trust: &verified.trust, definition: &verified.definition, granted, delegated }
    }

    /// Lists each kind of signer once, with a count: `member of station 7 (2)`.
    pub(super) fn describe(&self, record: &Record, language: Language) -> String {
        let mut counted: Vec<(String, usize)> = Vec::new();
        for key in &record.signers {
            let name = self.name(key, language);
            match counted.iter_mut().find(|(known, _)| *known == name) {
                Some((_, count)) => *count += 1,
                None => counted.push((name, 1)),
            }
        }
        let with_count = |(name, count): (String, usize)| if count > 1 { format!("{name} ({count})") } else { name };
        counted.into_iter().map(with_count).collect::<Vec<_>>().join("; ")
    }

    fn organisation_title(&self, name: &str, language: Language) -> String {
        organisation_title(&self.trust.election().organisations, name, language).to_owned()
    }

    /// Names the organisation that a record key or a delegated key signs for.
    pub(super) fn organisation(&self, key: &KeyId, language: Language) -> String {
        self.delegated.get(key).map_or_else(|| self.name(key, language), |name| self.organisation_title(name, language))
    }

    fn name(&self, key: &KeyId, language: Language) -> String {
        let mut organisations = self.trust.registry().organisations();
        let holds = |entry: &OrganisationEntry| {
            entry.record_key.id() == *key || entry.retired.iter().any(|(record, ..)| record.id() == *key)
        };
        if let Some((name, _)) = organisations.find(|(_, entry)| holds(entry)) {
            return self.organisation_title(name, language);
        }
        if let Some(name) = self.delegated.get(key) {
            return format!("{}, {}", self.organisation_title(name, language), language.say("delegated key"));
        }
        match self.granted.get(key) {
            Some(&(class, scope)) => describe_role(class.known(), scope, self.definition, language),
            None => format!("{} {key}", language.say("key")),
        }
    }
}

/// Describes the role of a key's owner and where they serve. A territorial key's scope holds a territory's number, not
/// a constituency's.
fn describe_role(class: Option<HolderClass>, scope: Scope, definition: &Definition, language: Language) -> String {
    let place = match (class, scope) {
        (Some(HolderClass::Territorial), Scope::Constituency(territory)) => {
            say!(language, "territory {territory}", territory)
        }
        _ => name_place(definition, scope, language),
    };
    format!("{}, {place}", class_word(class, language))
}

/// Returns one record's row: leaf and time, the record's contents, its signers, and the verdict.
fn claim(item: &VerifiedItem, verified: &VerifiedCourt, signers: &Signers<'_>, language: Language) -> Vec<String> {
    let kind = item.record.as_ref().and_then(|record| Kind::from_number(record.kind));
    let describer = Describer::new(&verified.definition, language);
    let words = item.record.as_ref().and_then(|record| describer.describe(record).ok());
    let what = words.map_or_else(
        || {
            let place = item.record.as_ref().map(|record| name_place(&verified.definition, record.scope, language));
            place.map_or_else(
                || kind_name(kind, language).to_owned(),
                |place| format!("{place}: {}", kind_name(kind, language)),
            )
        },
        |words| without_ids(&words.to_summary()),
    );
    let body = describe_body(item, language).map(|body| format!("; {body}")).unwrap_or_default();
    vec![
        format!("№ {}, {}", item.leaf, local_time(Zone::new(&verified.definition), item.entry.time_ms)),
        what + &body,
        item.record.as_ref().map_or_else(|| "–".to_owned(), |record| signers.describe(record, language)),
        verdict_in_words(&item.entry.verdict, language),
    ]
}

/// Returns the title of a bundle about this subject.
#[must_use]
pub fn subject(subject: &Subject, definition: &Definition, language: Language) -> String {
    match subject {
        Subject::Constituency(number) if TextOptions::for_election(definition, language).omits(*number) => {
            language.say("Court bundle: the whole election").to_owned()
        }
        Subject::Station(number) => {
            say!(language, "Court bundle: station {number}", number = definition.station_code(*number))
        }
        Subject::Constituency(number) => say!(language, "Court bundle: constituency {number}", number),
        Subject::Records(ids) => say!(language, "Court bundle: records {ids}", ids = ids.len()),
    }
}

fn facts(bundle: &CourtBundle, verified: &VerifiedCourt, language: Language) -> Vec<(&'static str, String)> {
    let title = parallel::title(verified.trust.election());
    let mut facts = vec![
        (language.say("Election"), language.select(&title.ky, &title.ru, &title.en).to_owned()),
        (language.say("Genesis digest"), verified.trust.election_id().to_string()),
        (
            language.say("A real election"),
            if verified.trust.election().real.is_false() {
                language.say("no, a rehearsal")
            } else {
                language.say("yes")
            }
            .to_owned(),
        ),
    ];
    for checkpoint in &verified.checkpoints {
        let head = checkpoint.checkpoint();
        let organisations = checkpoint.organisations();
        let names: Vec<String> = organisations.iter().map(ToString::to_string).collect();
        let latest = checkpoint.cosignatures().iter().map(|one| one.time_s).max().unwrap_or_default();
        let line = format!(
            "{} · SHA-256 {} · {} · {}/{}: {}",
            head.size,
            head.roots.sha256.to_base64(),
            local_time(Zone::new(&verified.definition), latest.saturating_mul(1_000)),
            names.len(),
            verified.trust.policy_at(head.size).organisations().len(),
            join_organisations(&verified.trust.election().organisations, &names, language)
        );
        facts.push((language.say("Checkpoint"), line));
    }
    if !bundle.order.is_empty() {
        facts.push((language.say("Court order"), bundle.order.clone()));
    }
    facts.push((language.say("Created with"), bundle.tool.clone()));
    facts
}

/// Returns the court report's background sections: equipment history and revoked keys. Empty sections are omitted.
fn background_sections(
    verified: &VerifiedCourt,
    language: Language,
) -> impl Iterator<Item = (&'static str, Vec<Vec<String>>)> + use<> {
    let equipment = equipment(verified, language);
    let revoked = revocation_rows(verified, language);
    [
        (language.say("History of the same equipment elsewhere"), equipment),
        (language.say("Signers' keys that were revoked"), revoked),
    ]
    .into_iter()
    .filter(|(_, rows)| !rows.is_empty())
}

/// Returns the accepted key revocations that affect a signer of the requested entries. Each returned revocation is
/// trimmed to list only those signers' keys.
fn revocations(verified: &VerifiedCourt) -> Vec<(&VerifiedItem, KeyRevocation)> {
    let asked = verified.items.iter().filter(|item| item.asked).filter_map(|item| item.record.as_ref());
    let signed: BTreeSet<KeyId> = asked.flat_map(|record| record.signers.iter().copied()).collect();
    let of_signers = |item: &VerifiedItem| {
        let mut revocation = Content::revocation(item.record.as_ref()?)?;
        revocation.keys.retain(|key| signed.contains(key));
        (item.entry.verdict.is_accepted() && !revocation.keys.is_empty()).then_some(revocation)
    };
    verified.items.iter().filter_map(|item| Some((item, of_signers(item)?))).collect()
}

/// Returns one table row for each key revocation. The columns are the leaf, the time, and a description
/// that gives the keys' owners and the reason.
fn revocation_rows(verified: &VerifiedCourt, language: Language) -> Vec<Vec<String>> {
    let signers = Signers::new(verified);
    let to_row = |(item, revocation): (&VerifiedItem, KeyRevocation)| {
        let keys = revocation.keys.iter().map(|key| format!("{} ({key})", signers.name(key, language)));
        let why = language.say(rotation_word(revocation.reason.known(), Language::En));
        let what = format!("{}: {why}", keys.collect::<Vec<_>>().join("; "));
        vec![format!("№ {}", item.leaf), local_time(Zone::new(&verified.definition), item.entry.time_ms), what]
    };
    revocations(verified).into_iter().map(to_row).collect()
}

/// Returns the rows of the court report's equipment history, one per custody event. Events that are among the bundle's
/// requested records are left out. Each row has the leaf, the time and a description.
fn equipment(verified: &VerifiedCourt, language: Language) -> Vec<Vec<String>> {
    let to_row = |item: &VerifiedItem| {
        let record = item.record.as_ref().filter(|record| !item.asked && record.is_kind(Kind::Custody))?;
        let words = Describer::new(&verified.definition, language).describe(record).ok()?;
        let time = local_time(Zone::new(&verified.definition), item.entry.time_ms);
        Some(vec![format!("№ {}", item.leaf), time, words.to_summary()])
    };
    verified.items.iter().filter_map(to_row).collect()
}

/// Describes the confidential body that was disclosed under a court order, if any.
fn describe_body(item: &VerifiedItem, language: Language) -> Option<String> {
    if !item.body {
        return None;
    }
    let attested = match item.attestation {
        Some(AttestationCheck::Valid(_)) => language.say("the registry's attestation is valid"),
        Some(AttestationCheck::Invalid) => language.say("the registry's attestation is invalid"),
        _ => language.say("the registry's attestation is absent or was not checked"),
    };
    let body = language.say("confidential body disclosed");
    Some(format!("{body}; {attested}"))
}

/// Describes a verdict, explaining its rejection or flag codes.
#[must_use]
pub fn verdict_in_words(verdict: &Verdict, language: Language) -> String {
    match verdict {
        Verdict::Refused(refusal) => {
            say!(language, "rejected: {why} ({code})", why = language.say(refusal.text()), code = refusal.slug())
        }
        verdict if verdict.flags().is_empty() => language.say("accepted").to_owned(),
        verdict => {
            let flags = verdict.flags().iter().map(|flag| match FlagCode::from_number(flag.code) {
                Some(known) => format!("{} ({})", tamga_labels::flag(*flag, language), known.slug()),
                None => flag.code.to_string(),
            });
            say!(language, "accepted with flags: {flags}", flags = flags.collect::<Vec<_>>().join(" "))
        }
    }
}

/// Returns the display name of a record kind.
#[must_use]
pub const fn kind_name(kind: Option<Kind>, language: Language) -> &'static str {
    match kind {
        Some(kind) => tamga_labels::kind(kind, language),
        None => language.say("a record without its content"),
    }
}

fn proven_statements(bundle: &CourtBundle, verified: &VerifiedCourt, language: Language) -> Vec<&'static str> {
    // If a record has counts that must not be shown, the ledger has neither its contents nor its signatures.
    let signed = if verified.items.iter().all(|item| item.record.is_some()) {
        language.say("Each record was signed by the signers it names, and has not been changed since.")
    } else {
        language.say(
            "Each record whose content is included was signed by the signers it names, and has not been changed \
             since. This file does not include the signatures on records without content.",
        )
    };
    let mut lines = vec![
        language.say(
            "Each entry above is in the published ledger under the number shown, and the organisations signed that \
             ledger's checkpoint.",
        ),
        signed,
        language.say("Each checkpoint extends the one before it: nothing was removed in between."),
        language.say(
            "An entry's time is when the ledger assigned its position; it was recorded no later than the first \
             checkpoint that covers it.",
        ),
    ];
    lines.extend(publication::notice(&verified.definition, language));
    if !bundle.order.is_empty() {
        lines.push(language.say("The disclosed confidential bodies are exactly those that were signed."));
    }
    lines
}

fn unproven_statements(bundle: &CourtBundle, verified: &VerifiedCourt, language: Language) -> Vec<&'static str> {
    let mut lines = vec![
        language.say(
            "That there are no other entries on this subject: only running tamga audit on the whole ledger shows that.",
        ),
        language.say(
            "That each verdict follows from the rules: the organisations signed it, but this file does not recompute \
             it.",
        ),
        language.say("That what the records say is true: for example, that a protocol's figures match the ballots."),
        language.say("How anybody voted: the ledger does not contain this, so this file cannot either."),
        language.say("That a full quorum of organisations did not collude."),
    ];
    if revocations(verified).iter().any(|(_, revoked)| revoked.reason != RotationReason::Routine) {
        lines.push(
            language
                .say("That a revoked key was used by its owner: someone else may have had it before it was revoked."),
        );
    }
    if bundle.order.is_empty() && !verified.definition.is_protocols_only() {
        lines
            .push(language.say("Anything about confidential bodies: without a court order they are not in this file."));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_territorial_signer_is_not_placed_in_the_constituency_of_that_number() {
        let role =
            describe_role(Some(HolderClass::Territorial), Scope::Constituency(7), &Definition::default(), Language::En);
        assert_eq!(role, "territorial commission, territory 7");
    }
}
