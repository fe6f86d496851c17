//! Explains what each chart can and cannot show, and the rule by which it names stations.

use crate::analysis::{Analysis, Topic};
use crate::dataset::Source;
use crate::machine::NAMED_VOTES_MIN;
use crate::text::{number, translate};
use tamga_words::{Language, say};

/// The explanations next to one chart.
pub(super) struct Notes {
    pub(super) can_show: &'static str,
    pub(super) cannot_show: Vec<&'static str>,
    pub(super) rule: String,
}

pub(super) fn for_topic(analysis: &Analysis, topic: Topic, language: Language) -> Notes {
    match topic {
        Topic::QuickCount => quick_count(&analysis.dataset.source, language),
        Topic::Turnout => turnout(analysis, language),
        Topic::Swaps => swaps(language),
        Topic::Machine => machine(language),
        Topic::Desks => desks(analysis, language),
        Topic::Offline => offline(&analysis.dataset.source, language),
    }
}

fn quick_count(source: &Source, language: Language) -> Notes {
    let before_signing = language.say(
        "Anything that happened before a protocol was signed: a copy of a false protocol is false too. The margin does \
         not allow for missing copies.",
    );
    let hidden = matches!(source, Source::Ledger { .. })
        .then(|| language.say("Remote ballots that are counted in hidden cells are in neither figure."));
    Notes {
        can_show: language.say(
            "Whether the official result agrees with the protocols that observers received at the stations. For a \
             random sample, the margin covers the true share 19 times out of 20, so an occasional miss is expected.",
        ),
        cannot_show: std::iter::once(before_signing).chain(hidden).collect(),
        rule: language
            .say(
                "A station is named if the votes on its copy differ from the official protocol. A typing error or a \
                 later correction can explain this.",
            )
            .to_owned(),
    }
}

fn turnout(analysis: &Analysis, language: Language) -> Notes {
    let visitors = match analysis.dataset.source {
        Source::Table { excludes_visitors: false, .. } => language.say(
            "This table does not identify voters from other stations. Where there are many, turnout looks too high.",
        ),
        _ => language.say(
            "Turnout counts only voters of the station's own roll who voted there, so it is lower than the official \
             figure. Visitors' ballots can still affect the share.",
        ),
    };
    let (compared, plotted) = analysis.turnout.as_ref().map_or((0, 0), |part| (part.compared, part.plotted));
    let rule = if compared == 0 {
        language.say("There are too few comparable stations to tell which are unusual, so none is named.").to_owned()
    } else {
        say!(
            language,
            "A station is named if its turnout and share are both further above those of its territory than the \
             spread between stations explains. Very small stations and territories are not compared. Stations \
             compared: {compared} of {plotted}.",
            compared = number(compared, language),
            plotted = number(plotted, language),
        )
    };
    Notes {
        can_show: language.say(
            "Ballots added for one candidate raise both turnout and that candidate's share. They move a station up and \
             to the right, away from the others in its territory.",
        ),
        cannot_show: vec![
            language.say(
                "Why a station differs: a candidate's home village or a barracks looks the same. It also misses small \
                 additions, votes moved between candidates, and changes made across a whole territory.",
            ),
            visitors,
        ],
        rule,
    }
}

fn swaps(language: Language) -> Notes {
    Notes {
        can_show: language.say(
            "Where the two leading candidates may have been given each other's votes. A swap keeps every sum on the \
             protocol, so no control relation exposes it.",
        ),
        cannot_show: vec![language.say(
            "Whether the votes were really swapped: the runner-up's home village looks the same. It also misses swaps \
             where the two are about level.",
        )],
        rule: language
            .say(
                "A station is named if its split between the two is further from that of its territory than the spread \
                 between stations explains, but would be typical if swapped. It is not named if stations with \
                 neighbouring numbers lean the same way. A few honest stations may still be named.",
            )
            .to_owned(),
    }
}

pub(super) fn territories(language: Language) -> Notes {
    Notes {
        can_show: language.say(
            "Results that were changed or invented across a whole territory, where no station stands out from its \
             neighbours.",
        ),
        cannot_show: vec![language.say(
            "Why a territory differs. It also misses changes that leave turnout ordinary and the stations as varied as \
             elsewhere.",
        )],
        rule: language
            .say(
                "A territory is named if its turnout is far above that of the others, if its stations are too alike, or \
                 if too many have a whole percentage. Chance names a territory in at most one election in 20.",
            )
            .to_owned(),
    }
}

pub(super) fn whole_percentages(language: Language) -> Notes {
    Notes {
        can_show: language.say("Results that were worked out from a round target, such as a turnout of exactly 80 %."),
        cannot_show: vec![language.say(
            "Which stations are false: about one in five has a whole percentage by chance. It only sees invention at \
             many stations.",
        )],
        rule: language
            .say(
                "A station counts if its turnout or the charted candidate's share is within 0.05 of a whole percentage. \
                 Chance exceeds the upper figure in at most one election in 100.",
            )
            .to_owned(),
    }
}

fn machine(language: Language) -> Notes {
    Notes {
        can_show: language.say(
            "Where the hand count departs from the scanner's. Counting errors are small and go both ways, so look for \
             large differences, or for many in one direction.",
        ),
        cannot_show: vec![language.say(
            "Which count is right: only a recount can tell. Ballots that were fed into the scanner improperly are in \
             both counts. Units without a scanner and hidden cells are not compared.",
        )],
        rule: say!(
            language,
            "A station is named if one of its counts differs by {votes} or more, and by at least 1 % of its ballots.",
            votes = NAMED_VOTES_MIN
        ),
    }
}

fn desks(analysis: &Analysis, language: Language) -> Notes {
    let rule = analysis.desks.as_ref().map(|part| {
        if part.limit_fits {
            return say!(
                language,
                "A station is named if one desk exceeded the limit, which is {limit} in 15 minutes. The limit is an \
                 assumption, not a legal rule.",
                limit = part.limit
            );
        }
        say!(
            language,
            "Most stations ({above} of {all}) exceeded the limit of {limit} in 15 minutes, so none is named. Either \
             the limit is too low for this equipment, or the times are not those of a real election day.",
            above = number(part.above_limit, language),
            all = number(part.stations, language),
            limit = part.limit
        )
    });
    Notes {
        can_show: language.say(
            "Whether a desk recorded voters faster than people can walk up and be identified. Each identification \
             device counts as one desk.",
        ),
        cannot_show: vec![language.say(
            "False identifications that were made at a normal pace, spread over several devices, or made offline. The \
             times are the ledger's, so a correction of its clock can inflate a bar.",
        )],
        rule: rule.unwrap_or_default(),
    }
}

fn offline(source: &Source, language: Language) -> Notes {
    let allowance = match source {
        Source::Ledger { offline_allowance, .. } => *offline_allowance,
        Source::Table { .. } => 0,
    };
    Notes {
        can_show: language.say(
            "How much of the voting rests on the station's word alone. Offline, the registry does not confirm that a \
             voter is present.",
        ),
        cannot_show: vec![language.say(
            "Whether the connection was really down, or whether any offline identification was false. Remote villages \
             lose their connection more often, and may also vote differently.",
        )],
        rule: say!(
            language,
            "A station is named if a unit exceeded the offline allowance ({allowance}), or if it identified at least a \
             quarter of its voters offline and its turnout is unusually high for its territory.",
            allowance
        ),
    }
}

/// Returns the caveats about the data source that apply to the whole report.
pub(super) fn for_source(source: &Source, language: Language) -> Vec<String> {
    let Source::Table { voters_line, includes_invalid, broken_protocols, unnamed_rows, filled_rows, .. } = source
    else {
        let notes = [
            language.say("Shares are of all ballots, including invalid ones."),
            language.say("Hidden cells and their totals are left out, so the shares can differ from the final result."),
            language.say("All times are Bishkek time."),
        ];
        return notes.map(str::to_owned).to_vec();
    };
    let base = match includes_invalid {
        true => language.say("Shares are of all ballots, including invalid ones."),
        false => language.say("Shares are of valid ballots, because the table has no column of invalid ones."),
    };
    let turnout = match voters_line {
        Some(line) => say!(language, "Turnout is based on the line “{line}”.", line = translate(line, language)),
        None => language.say("The table has no number of voters, so turnout cannot be charted.").to_owned(),
    };
    let broken = (*broken_protocols > 0).then(|| {
        let count = number(broken_protocols, language);
        say!(language, "Protocols that break a hard control relation, and were analysed as they are: {count}.", count)
    });
    let unnamed = (*unnamed_rows > 0).then(|| {
        say!(language, "Rows that name no station, and were left out: {count}.", count = number(unnamed_rows, language))
    });
    let filled = (*filled_rows > 0).then(|| {
        let count = number(filled_rows, language);
        say!(language, "Rows whose empty territory was taken from the row above: {count}.", count)
    });
    let unverified = language.say("The figures come from a table. Nothing proves that it matches the protocols.");
    [unverified.to_owned(), base.to_owned(), turnout].into_iter().chain(broken).chain(unnamed).chain(filled).collect()
}
