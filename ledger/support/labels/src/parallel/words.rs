//! The sentences about a parallel count. They report leads and differences, and never name a winner or a culprit.

use crate::names::{candidate_name, export_language, name_position, organisation_title};
use crate::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Election, Organisation, Title};
use tamga_ledger::parallel::{CopyStatus, NoEstimate};
use tamga_ledger::tally::Coverage;
use tamga_words::{Language, say};

use super::{
    Baseline, Contest, CopyFigures, Difference, Lead, OfficialReport, Overview, Sample, StationReport, Version,
};
use crate::assessment::EvidenceFormatter;

/// Returns the short label that marks a title, a table or a command's output.
#[must_use]
pub const fn label(language: Language) -> &'static str {
    language.say("Unofficial count")
}

/// Returns the notice that every page and report of a parallel count carries.
#[must_use]
pub const fn notice(language: Language) -> &'static str {
    language.say("Unofficial count by observers. These are not the official results.")
}

/// Returns the reminder that accompanies every list of differences.
#[must_use]
pub const fn caution(language: Language) -> &'static str {
    language.say(
        "A difference accuses nobody. It can come from a typing error on either side, a recount or a lawful \
         correction.",
    )
}

/// Returns an election's title, with the label in front if its ledger is a parallel count.
#[must_use]
pub fn title(election: &Election) -> Title {
    let Title { ky, ru, en } = &election.title;
    let mark = |title: &String, language| {
        if election.is_unofficial() { format!("{}: {title}", label(language)) } else { title.clone() }
    };
    Title { ky: mark(ky, Language::Ky), ru: mark(ru, Language::Ru), en: mark(en, Language::En) }
}

/// Formats the date of a version of the official figures.
#[must_use]
pub fn date(zone: Zone, ms: u64, language: Language) -> String {
    let time = zone.local(ms);
    let day = if language == Language::En { time.date().to_owned() } else { time.dotted_date() };
    format!("{day} {}", time.hour_minute())
}

/// Returns the label of a zero-based ballot position: a candidate, "against all" or "invalid".
#[must_use]
pub fn choice(definition: &Definition, constituency: u32, place: usize, language: Language) -> String {
    let candidates = definition.constituency(constituency).map_or(&[][..], |one| &one.candidates);
    match candidates.get(place) {
        Some(one) => name_position(definition, constituency, one.position, language),
        None if place == candidates.len() => language.say("against all").to_owned(),
        None => language.say("invalid").to_owned(),
    }
}

/// Like [`choice`], but spells a candidate's name as exported tables do.
#[must_use]
pub fn exported_choice(definition: &Definition, constituency: u32, place: usize, language: Language) -> String {
    match definition.constituency(constituency).and_then(|one| one.candidates.get(place)) {
        Some(candidate) => candidate_name(candidate, export_language(language)).into_owned(),
        None => choice(definition, constituency, place, language),
    }
}

/// Says who leads. `names` lists the contest's leaders.
#[must_use]
pub fn lead(contest: &Contest, definition: &Definition, names: &str, language: Language) -> String {
    match contest.lead {
        Lead::Open if contest.totals.stations.n == 0 => language.say("No copy has been counted yet").to_owned(),
        Lead::Open => language.say("Too early to say who leads").to_owned(),
        Lead::Ahead | Lead::MajorityOpen => say!(language, "In the lead: {names}", names),
        Lead::Majority => say!(language, "In the lead, with more than half of the votes: {names}", names),
        Lead::NoMajority if names.is_empty() => language.say("Nobody has more than half of the votes").to_owned(),
        Lead::NoMajority => {
            say!(language, "Nobody has more than half of the votes. Among the first two: {names}", names)
        }
        Lead::ByRule => {
            let outcome =
                contest.by_rule.as_ref().and_then(|result| crate::counting::headline(definition, result, language));
            say!(language, "According to the observers' copies. {outcome}", outcome = outcome.unwrap_or_default())
        }
        Lead::Tied => say!(language, "Level on votes: {names}", names),
        Lead::AgainstAll => language.say("\"Against all\" has the most votes").to_owned(),
    }
}

/// Says what the uncounted ballots could change. `format` writes a number.
#[must_use]
pub fn bound(contest: &Contest, format: impl Fn(u64) -> String, language: Language) -> String {
    let ballots = match contest.uncounted_ballots_max {
        None => return language.say("No lead can be named until voting has ended everywhere.").to_owned(),
        Some(0) => return language.say("Every station is counted.").to_owned(),
        Some(ballots) => format(ballots),
    };
    let effect = match contest.lead {
        Lead::Open => language.say("They could change who leads."),
        Lead::ByRule if contest.by_rule.as_ref().is_none_or(|result| result.winners().is_none()) => {
            language.say("They could change the result.")
        }
        Lead::MajorityOpen => language.say("They cannot change who leads, but could decide whether it is a majority."),
        _ => language.say("They cannot change this, provided that the copies are true."),
    };
    format!("{} {effect}", say!(language, "Ballots that this count lacks: at most {ballots}.", ballots))
}

/// Says what a contest's estimate rests on, or why it has no margin of error.
#[must_use]
pub fn estimate(contest: &Contest, sample: Sample, language: Language) -> String {
    let reason = match (sample, &contest.estimate) {
        (Sample::Revealed { stations: Coverage { n, of } }, Some(estimate)) => {
            let basis = say!(
                language,
                "The estimate uses a random sample that was drawn in advance. Drawn stations counted: {n} of {of}. \
                 The margin of error is for 95 % confidence, and only covers the chance of the draw.",
                n,
                of
            );
            let missing = (n < of).then(|| language.say("The missing stations may differ from the others."));
            let few = (!estimate.is_reliable).then(|| language.say("With so few stations, the true margin is wider."));
            return [Some(basis.as_str()), missing, few].into_iter().flatten().collect::<Vec<_>>().join(" ");
        }
        (Sample::Revealed { .. }, None) if contest.no_estimate == Some(NoEstimate::Overtaken) => {
            return say!(language, "The estimate is no longer shown, because the count itself has overtaken it.");
        }
        (Sample::Revealed { .. }, None) => {
            language.say("Too few stations of the random sample have been counted here.")
        }
        (Sample::None, _) => language.say("No random sample was drawn in advance."),
        (Sample::Sealed, _) => language.say("A random sample was drawn in advance, but has not been revealed yet."),
        (Sample::Late, _) => language.say("The sample was only fixed after stations had closed."),
    };
    let limit = language.say(
        "The shares only describe the counted stations, which may not be typical, so there is no margin of error.",
    );
    format!("{reason} {limit}")
}

/// Says whether a station is in the totals, and if not, why.
#[must_use]
pub const fn status(status: CopyStatus, language: Language) -> &'static str {
    match status {
        CopyStatus::Missing => language.say("No copy yet"),
        CopyStatus::Counted => language.say("Included in the totals"),
        CopyStatus::WithoutCounts => language.say("Left out: the votes are withheld to keep the ballot secret"),
        CopyStatus::Disputed => language.say("Left out: the organisations' copies differ"),
        CopyStatus::BreaksRelation => language.say("Left out: the copy's figures do not add up"),
        CopyStatus::AboveCeiling => language.say("Left out: the copy has more ballots than expected for this station"),
    }
}

/// Says how a station's official figures compare. A comparison that was not made is never called a match.
#[must_use]
pub const fn comparison(station: &StationReport, language: Language) -> &'static str {
    match (station.differs_from_copy, station.has_changed, station.matches_copy) {
        (true, true, _) => language.say("The official figures differ from a copy, and have changed between versions"),
        (true, false, _) => language.say("The official figures differ from a copy"),
        (false, true, true) => language.say("The official figures have changed, and now match the copy"),
        (false, true, false) => language.say("The official figures have changed between versions"),
        (false, false, true) => language.say("The official figures match the copy"),
        (false, false, false) => language.say("Not compared with official figures"),
    }
}

/// Explains why official figures are not shown.
#[must_use]
pub const fn withheld(language: Language) -> &'static str {
    language.say("Some figures are withheld, because they could reveal how a few people voted.")
}

/// Returns the number of stations that differ from the official figures and of those that match, with their labels.
#[must_use]
pub const fn comparison_counts(overview: &Overview, language: Language) -> [(&'static str, usize); 2] {
    [
        (language.say("Stations where they differ from a copy or have changed"), overview.differing_stations),
        (language.say("Stations where they match the copy"), overview.matching_stations),
    ]
}

/// Describes a version of the official figures. `organisation` is the importer's display name.
#[must_use]
pub fn version(zone: Zone, version: &Version, organisation: &str, language: Language) -> String {
    let Version { as_of_ms, source, stations, .. } = version;
    let date = date(zone, *as_of_ms, language);
    say!(
        language,
        "{date}. Source: {source}. Imported by: {organisation}. Stations: {stations}.",
        date,
        source,
        organisation,
        stations
    )
}

fn cite_copy(copy: &CopyFigures, organisations: &[Organisation], language: Language) -> String {
    let organisation = organisation_title(organisations, &copy.organisation, language);
    say!(language, "copy of {organisation} (entry {leaf})", organisation, leaf = copy.leaf)
}

/// Describes a copy of a station's protocol in a line, with its votes.
#[must_use]
pub fn copy(station: u32, copy: &CopyFigures, wording: EvidenceFormatter<'_>) -> String {
    let EvidenceFormatter { definition, language, organisations } = wording;
    let constituency = definition.shown_constituency(station);
    let station = definition.station_code(station);
    let figure = |(place, votes)| format!("{} {votes}", choice(definition, constituency, place, language));
    let figures: Vec<String> = copy.counts.iter().enumerate().map(figure).collect();
    let figures = if figures.is_empty() { language.say("withheld").to_owned() } else { figures.join("; ") };
    format!("{} {station}, {}: {figures}", language.say("Station"), cite_copy(copy, organisations, language))
}

/// Describes one difference at a station in a line, with its dates, entries and figures.
#[must_use]
pub fn difference(station: u32, difference: &Difference<'_>, wording: EvidenceFormatter<'_>) -> String {
    let EvidenceFormatter { definition, language, organisations } = wording;
    let version = |report: &OfficialReport| {
        let OfficialReport { leaf, organisation, as_of_ms, until_ms, .. } = report;
        let [first, last] = [as_of_ms, until_ms].map(|ms| date(Zone::new(definition), *ms, language));
        let date = if first == last { first } else { format!("{first} – {last}") };
        say!(
            language,
            "official figures of {date} (imported by {organisation}, entry {leaf})",
            date,
            organisation = organisation_title(organisations, organisation, language),
            leaf
        )
    };
    let baseline = match difference.baseline {
        Baseline::Copy(copy) => cite_copy(copy, organisations, language),
        Baseline::Earlier(earlier) => version(earlier),
    };
    let official = version(difference.official);
    let constituency = definition.shown_constituency(station);
    let station = definition.station_code(station);
    let figure =
        |(place, before, after)| format!("{} {before} → {after}", choice(definition, constituency, place, language));
    let figures: Vec<String> = difference.figures().map(figure).collect();
    let figures = if figures.is_empty() { withheld(language).to_owned() } else { figures.join("; ") };
    format!("{} {station}, {baseline} → {official}: {figures}", language.say("Station"))
}

/// Summarises a contest in plain sentences: its coverage, who leads, and what could still change.
#[must_use]
pub fn summarise(contest: &Contest, definition: &Definition, language: Language) -> String {
    let name = |position: &u32| name_position(definition, contest.totals.constituency, *position, language);
    let names = contest.leaders.iter().map(name).collect::<Vec<_>>().join(", ");
    let bound = bound(contest, |ballots| ballots.to_string(), language);
    let text = format!(
        "{} {}. {bound}",
        coverage(contest.totals.stations, language),
        lead(contest, definition, &names, language)
    );
    match definition.constituencies() {
        [_] => text,
        _ => format!("{} {}. {text}", language.say("Constituency"), contest.totals.constituency),
    }
}

/// Says how many stations are counted.
#[must_use]
pub fn coverage(Coverage { n, of }: Coverage, language: Language) -> String {
    say!(language, "Stations counted: {n} of {of}.", n, of)
}
