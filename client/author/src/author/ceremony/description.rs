//! Describes a genesis draft in plain language.

use super::describe_weaknesses;
use crate::author::time_in_words;
use crate::election::{describe_choices, describe_extras, is_rehearsal_form};
use tamga_labels::succession::describe_predecessor;
use tamga_ledger::definition::{Definition, EmbargoRule};
use tamga_ledger::kinds::{Candidate, Code, Election};
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// Describes a genesis draft in plain language, and returns the lines of text.
pub(super) fn describe_draft(
    election: &Election,
    definition: &Definition,
    quorum: usize,
    language: Language,
) -> Vec<String> {
    let all = election.organisations.len();
    let title = &election.title;
    let decree = &election.decree;
    let mut lines = vec![
        if election.real.is_false() {
            language.say("A REHEARSAL: votes do not count")
        } else if definition.is_parallel() {
            language.say("AN UNOFFICIAL COUNT: it decides no election")
        } else {
            language.say("A REAL ELECTION: votes count")
        }
        .to_owned(),
        format!("{} / {} / {}", title.ky, title.ru, title.en),
        say!(
            language,
            "decree {number} of {date}, SHA-256 {sha256}",
            number = decree.number,
            date = decree.date,
            sha256 = decree.sha256
        ),
        format!(
            "{} {}/<{}>",
            language.say("ledger"),
            election.origin_prefix,
            language.say("first 16 digits of the id")
        ),
        if definition.is_parallel() {
            say!(language, "{quorum} of {all} organisations publish together", quorum, all)
        } else {
            say!(language, "{quorum} of {all} organisations publish together; the first is the commission", quorum, all)
        },
    ];
    lines.splice(1..1, weaknesses(election, language));
    for organisation in &election.organisations {
        let name = match language {
            Language::Ky => &organisation.title.ky,
            Language::Ru => &organisation.title.ru,
            Language::En => &organisation.title.en,
        };
        lines.push(format!("{} {}: {name}", language.say("organisation"), organisation.name));
        lines.push(format!("  {} {}", language.say("record key"), organisation.record_key));
        let standby = language.say("standby cosigner");
        lines.push(format!("  {standby} {}", organisation.standby_cosigner_key));
        for node in &organisation.nodes {
            let what = language.say("node");
            let cosigner = language.say("cosigner");
            lines.push(format!("  {what} {}: {cosigner} {} {}", node.id, node.cosigner_name, node.cosigner_key));
        }
    }
    lines.extend(describe_ballots(definition, language));
    if definition.needs_majority() && !definition.has_choices() {
        lines.push(
            language
                .say(
                    "a seat requires the votes of more than half of all who take part; otherwise two candidates \
                     advance to a second round",
                )
                .to_owned(),
        );
    }
    // Earlier versions keep the UTC time in front, which scripts compare.
    let format_time = |ms: u64| match election.rules_version {
        ..=3 => format!("{} = {}", iso_utc(ms), time_in_words(ms)),
        _ => time_in_words(ms),
    };
    let stations = || definition.stations().values();
    let opens = stations().map(|station| station.opens_ms).min().map_or_else(String::new, format_time);
    let closes = stations().map(|station| station.closes_ms).max().map_or_else(String::new, format_time);
    lines.push(say!(
        language,
        "the first polling station opens at {opens}, and the last closes at {closes}",
        opens,
        closes
    ));
    let hours = election.official_hours.iter().map(|hour| hour.label.as_str()).collect::<Vec<_>>().join(", ");
    // Earlier parallel counts keep the lines that their founders compared.
    let has_no_desks = !definition.has_roll() && election.rules_version >= 6;
    if !has_no_desks {
        lines.push(say!(language, "turnout is announced at {hours}", hours));
    }
    let embargo = format_time(election.embargo_ms);
    lines.push(match definition.choices().embargo {
        EmbargoRule::LastStation => say!(language, "no counts before {embargo}", embargo),
        EmbargoRule::OwnStation => say!(language, "no totals of hidden counts before {embargo}", embargo),
    });
    let interval = election.checkpoint_interval_ms;
    let cell = election.cell_papers_min;
    let validity = election.attestation_validity_ms;
    let members = election.member_quorum;
    let offline = election.offline_identifications_max;
    let months = election.retention_months;
    lines.push(if has_no_desks {
        say!(language, "checkpoints every {interval} ms; a station is small below {cell} ballots", interval, cell)
    } else {
        say!(
            language,
            "checkpoints every {interval} ms; cells with fewer than {cell} ballots stay hidden; attestations are valid \
             for {validity} ms; member signatures required: {members}; at most {offline} offline identifications; \
             confidential bodies are kept for {months} months",
            interval,
            cell,
            validity,
            members,
            offline,
            months
        )
    });
    let rules = election.rules_version;
    let epoch = election.cluster_epoch;
    lines.push(say!(language, "rules version {rules}, cluster epoch {epoch}", rules, epoch));
    lines.extend(describe_extras(definition, language));
    lines.extend(describe_choices(definition, language));
    lines.extend(warnings(election, definition, quorum, language));
    lines
}

/// Describes the known weaknesses of the election's rules version. Returns no lines for a rehearsal.
pub(super) fn weaknesses(election: &Election, language: Language) -> Vec<String> {
    if election.real.is_false() { Vec::new() } else { describe_weaknesses(election.rules_version, language) }
}

/// Describes the constituencies and names every candidate, in ballot order.
fn describe_ballots(definition: &Definition, language: Language) -> Vec<String> {
    let seats: u64 = definition.constituencies().iter().map(|one| u64::from(one.seats)).sum();
    let constituencies = definition.constituencies().len();
    let stations = definition.stations().keys().filter(|station| !definition.is_spare(**station)).count();
    let mut lines = vec![if definition.has_choices() && seats == 1 && definition.counting_rules().is_empty() {
        say!(language, "one winner; stations: {stations}; candidates:", stations)
    } else {
        say!(
            language,
            "{constituencies} constituencies, {seats} seats, {stations} stations",
            constituencies,
            seats,
            stations
        )
    }];
    for constituency in definition.constituencies() {
        let title = &constituency.title;
        if constituencies > 1 {
            lines.push(format!("  {}:", language.select(&title.ky, &title.ru, &title.en)));
        }
        if constituencies > 1 && definition.counting_rule(constituency.number).is_some() {
            lines.push(format!("    {}: {}", language.say("seats"), constituency.seats));
        }
        let registered = definition.registration_order(constituency.number).unwrap_or_default();
        for Candidate { position, name_ky, name_ru, .. } in &constituency.candidates {
            let mut name = if name_ky == name_ru { name_ky.clone() } else { format!("{name_ky} / {name_ru}") };
            if let Some(index) = registered.iter().position(|other| other == position) {
                name = say!(language, "{name} (order of registration: {place})", name, place = index + 1);
            }
            lines.push(format!("  {:>3}. {name}", definition.ballot_number(constituency.number, *position)));
        }
    }
    lines
}

/// Returns the warnings and advice that an organisation must read before signing.
fn warnings(election: &Election, definition: &Definition, quorum: usize, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    for form in definition.forms().values().filter(|form| election.real != Code::FALSE && is_rehearsal_form(form)) {
        lines.push(say!(
            language,
            "WARNING: form {code} was invented for rehearsals. A real election needs the official protocol form",
            code = form.code
        ));
    }
    // The list of candidates can push the top of the text off the screen.
    if !weaknesses(election, language).is_empty() {
        lines.push(language.say("WARNING: read the known weaknesses at the top of this text").to_owned());
    } else if !describe_weaknesses(election.rules_version, language).is_empty() {
        lines.push(say!(
            language,
            "Note: rules version {version} has known weaknesses. A real election should use version 6",
            version = election.rules_version
        ));
    }
    let organisations = election.organisations.len();
    let is_official = !definition.is_parallel();
    if definition.has_roll() && organisations < 3 && election.rules_version >= 4 {
        let warning = language.say("WARNING: voting cannot start without holders of shares from 3 organisations");
        lines.push(warning.to_owned());
    } else if quorum == organisations && (is_official || organisations > 1) {
        let warning =
            language.say("WARNING: a quorum needs every organisation, so any one of them can stop publication");
        lines.push(warning.to_owned());
    }
    let predecessor = Predecessor::from_origin(&election.origin_prefix);
    if let Some(predecessor) = predecessor.filter(|one| one.kind != LinkKind::SecondRound) {
        lines.push(describe_predecessor(&predecessor, language));
        lines.push(language.say("Before you sign, read what it changes: tamga election compare").to_owned());
    } else if definition.carried_keys().is_some() {
        let advice = language.say("Before you sign, check the carried keys: tamga election verify-second-round");
        lines.push(advice.to_owned());
    }
    lines
}
