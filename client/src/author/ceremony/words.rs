//! Describes a genesis draft in plain language.

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Election;
use tamga_platform::calendar::iso_utc;
use tamga_verify::evidence::Language;
use tamga_words::say;

/// Returns the description as a list of lines.
pub(super) fn in_words(election: &Election, definition: &Definition, quorum: usize, language: Language) -> Vec<String> {
    let all = election.organisations.len();
    let title = &election.title;
    let decree = &election.decree;
    let mut lines = vec![
        if election.real == 0 {
            language.say("A REHEARSAL: no vote counts")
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
        say!(language, "{quorum} of {all} organisations publish together; the first is the commission", quorum, all),
    ];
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
            let (what, cosigner) = (language.say("node"), language.say("cosigner"));
            lines.push(format!("  {what} {}: {cosigner} {} {}", node.id, node.cosigner_name, node.cosigner_key));
        }
    }
    let seats: u64 = definition.constituencies().iter().map(|one| u64::from(one.seats)).sum();
    let (constituencies, stations) = (definition.constituencies().len(), definition.stations().len());
    lines.push(say!(
        language,
        "{constituencies} constituencies, {seats} seats, {stations} stations",
        constituencies,
        seats,
        stations
    ));
    if definition.needs_majority() {
        lines.push(
            language
                .say("a seat needs more than half of all who take part; otherwise two go on to a second round")
                .to_owned(),
        );
    }
    let stations = || definition.stations().values();
    let opens = stations().map(|station| station.opens_ms).min().map_or_else(String::new, iso_utc);
    let closes = stations().map(|station| station.closes_ms).max().map_or_else(String::new, iso_utc);
    lines.push(say!(language, "the first polling place opens {opens}, the last one closes {closes}", opens, closes));
    let hours = election.official_hours.iter().map(|hour| hour.label.as_str()).collect::<Vec<_>>().join(", ");
    lines.push(say!(language, "turnout is announced at {hours}", hours));
    let embargo = iso_utc(election.embargo_ms);
    lines.push(say!(language, "no counts before {embargo}", embargo));
    let (interval, cell) = (election.checkpoint_interval_ms, election.cell_papers_min);
    let (validity, members) = (election.attestation_validity_ms, election.member_quorum);
    let (offline, months) = (election.offline_identifications_max, election.retention_months);
    lines.push(say!(
        language,
        "checkpoints every {interval} ms; cells below {cell} papers stay closed; attestations hold {validity} ms; \
         {members} members sign; at most {offline} offline identifications; bodies are kept {months} months",
        interval,
        cell,
        validity,
        members,
        offline,
        months
    ));
    let (rules, epoch) = (election.rules_version, election.cluster_epoch);
    lines.push(say!(language, "rules version {rules}, cluster epoch {epoch}", rules, epoch));
    lines
}
