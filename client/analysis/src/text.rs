//! The wording that the report, the spreadsheets and the terminal share.

use crate::analysis::{Analysis, Gap, Topic};
use crate::dataset::{Dataset, DifferingStation, Station, StationRef, Status};
use crate::desks::FastStation;
use crate::offline::OfflineStation;
use crate::quick_count::{QuickCount, ShareEstimate};
use crate::statistics::ratio;
use crate::swaps::SwappedStation;
use crate::territories::{Finding, NamedTerritory};
use crate::turnout::{HighStation, Panel};
use crate::whole_percentages::WholePercentages;
use std::fmt::Display;
use tamga_labels::names::select_name;
use tamga_ledger::kinds::Title;
use tamga_platform::calendar::BishkekTime;
use tamga_words::{Language, say};

/// A station that the report recommends visiting, and the figures that explain why.
pub(crate) struct NamedStation<'a> {
    pub(crate) station: &'a Station,
    pub(crate) reason: String,
}

pub(crate) fn translate(title: &Title, language: Language) -> &str {
    language.select(&title.ky, &title.ru, &title.en)
}

/// Formats a whole number with its digits in groups of three.
pub(crate) fn number(value: impl Display, language: Language) -> String {
    let digits = value.to_string();
    let mut grouped = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            grouped.push_str(language.select("\u{a0}", "\u{a0}", ","));
        }
        grouped.push(digit);
    }
    grouped
}

/// Formats a fraction as percentage points with one decimal.
fn points(fraction: f64, language: Language) -> String {
    format!("{:.1}", fraction * 100.0).replace('.', language.select(",", ",", "."))
}

pub(crate) fn percent(fraction: f64, language: Language) -> String {
    points(fraction, language) + "\u{a0}%"
}

/// Formats an estimated vote share and its margin of error, such as `52.8 % ± 3.8`.
pub(crate) fn estimate(estimate: &ShareEstimate, language: Language) -> String {
    let margin = estimate.margin.map(|margin| format!("\u{a0}±\u{a0}{}", points(margin, language)));
    percent(estimate.share, language) + &margin.unwrap_or_default()
}

impl Topic {
    pub(crate) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::QuickCount => language.say("Quick count"),
            Self::Turnout => language.say("Share against turnout"),
            Self::Swaps => language.say("Votes that seem swapped"),
            Self::Machine => language.say("Machine count against hand count"),
            Self::Desks => language.say("Pace of identification"),
            Self::Offline => language.say("Offline work"),
        }
    }
}

impl Status {
    pub(crate) const fn label(self, language: Language) -> &'static str {
        match self {
            Self::Counted => language.say("With published counts"),
            Self::Missing => language.say("Without an official protocol"),
            Self::Hidden => language.say("With hidden counts only"),
            Self::Blocked => language.say("With a blocked protocol"),
            Self::Annulled => language.say("With an annulled vote"),
            Self::Unreadable => language.say("With malformed or conflicting rows"),
        }
    }
}

impl Gap {
    pub(crate) const fn explain(self, language: Language) -> &'static str {
        match self {
            Self::NoOfficialCounts => language.say("There are no official counts, so none could be tested."),
            Self::NoRoll => language.say("Turnout cannot be computed, because the table has no number of voters."),
            Self::TooFewStations => language.say("Some tests were not made, because they need 30 comparable stations."),
            Self::TooFewTerritories => {
                language.say("Territories were not tested, because that needs several with at least 8 stations.")
            }
        }
    }
}

impl QuickCount {
    /// Says how many copies the estimates rest on.
    pub(crate) fn describe_copies(&self, language: Language) -> String {
        let counts = self.count_copies();
        let used = number(counts.used, language);
        let left_out = number(counts.left_out, language);
        say!(language, "Copies used: {used}. Left out: {left_out}.", used, left_out)
    }

    /// Returns the stations that are missing from the estimates or the comparison, under each reason that applies.
    pub(crate) fn list_omissions(&self, language: Language) -> Vec<(&'static str, &[String])> {
        let sample = self.sample.as_ref();
        let lists = [
            (language.say("Copies whose figures cannot be true, left out"), &self.impossible[..]),
            (language.say("Illegible or conflicting copies"), &self.unusable),
            (language.say("Copies of hidden counts, left out"), &self.hidden),
            (language.say("Not drawn, and left out"), sample.map_or(&[][..], |sample| &sample.outside)),
            (language.say("Drawn, but without a usable copy"), sample.map_or(&[][..], |sample| &sample.missing)),
            (
                language.say("Copies NOT compared, because the protocol hides counts that it should show"),
                &self.uncompared,
            ),
        ];
        lists.into_iter().filter(|(_, ids)| !ids.is_empty()).collect()
    }
}

impl WholePercentages {
    pub(crate) fn describe(&self, language: Language) -> String {
        let counts = say!(
            language,
            "Stations with a whole percentage: {found}. Chance gives about {expected}, and rarely more than {max}.",
            found = number(self.found, language),
            expected = number(self.expected.round(), language),
            max = number(self.chance_max, language),
        );
        if self.is_excess { counts + " " + language.say("This is more than chance explains.") } else { counts }
    }
}

impl NamedTerritory {
    pub(crate) fn explain(&self, language: Language) -> String {
        let explain = |finding: &Finding| match *finding {
            Finding::HighTurnout { turnout, typical } => say!(
                language,
                "Median turnout is {turnout}, against {typical} elsewhere.",
                turnout = percent(turnout, language),
                typical = percent(typical, language),
            ),
            Finding::UniformTurnout { turnout } => say!(
                language,
                "Every station's turnout is closer to {turnout} than chance allows.",
                turnout = percent(turnout, language),
            ),
            Finding::UniformShare { share } => say!(
                language,
                "Every station's share is closer to {share} than chance allows.",
                share = percent(share, language),
            ),
            Finding::WholePercentages { found, expected } => say!(
                language,
                "Stations with a whole percentage: {found}, where chance gives about {expected}.",
                found = number(found, language),
                expected = number(expected.round(), language),
            ),
        };
        self.findings.iter().map(explain).collect::<Vec<_>>().join(" ")
    }
}

impl Dataset {
    /// Returns the name of a territory, after the constituency and the region that contain it.
    pub(crate) fn named_territory_label(&self, named: &NamedTerritory, language: Language) -> String {
        let constituency =
            (self.constituencies.len() > 1).then(|| self.constituency_label(named.constituency, language));
        let region = self.stations[named.first_station].region;
        let region = region.filter(|_| named.territory.is_some() && named.territory != region);
        let territories = region.into_iter().chain(named.territory).map(|one| self.territory_label(one, language));
        constituency.flatten().into_iter().chain(territories).collect::<Vec<_>>().join(" · ")
    }

    /// Returns the name of a candidate, or the label of "against all" or invalid ballots.
    pub(crate) fn position_label(&self, constituency: usize, position: usize, language: Language) -> String {
        match self.constituencies[constituency].candidates.get(position).filter(|name| is_name(&name.ky)) {
            Some(name) => select_name(&name.ky, &name.ru, language).into_owned(),
            None => self.exported_label(constituency, position, language),
        }
    }

    /// Like [`position_label`](Self::position_label), but keeps the source's spelling, as exported tables do.
    pub(crate) fn exported_label(&self, constituency: usize, position: usize, language: Language) -> String {
        let candidates = &self.constituencies[constituency].candidates;
        match candidates.get(position).map(|name| translate(name, language)) {
            Some(name) if is_name(name) => name.to_owned(),
            Some(_) => say!(language, "Candidate {position}", position = position + 1),
            None if position == candidates.len() => language.say("Against all").to_owned(),
            None => language.say("Invalid ballots").to_owned(),
        }
    }

    /// Returns the name of the candidate whose share is charted in a constituency.
    pub(crate) fn charted_label(&self, constituency: usize, language: Language) -> Option<String> {
        self.constituencies[constituency].charted.map(|position| self.position_label(constituency, position, language))
    }

    pub(crate) fn constituency_label(&self, constituency: usize, language: Language) -> Option<String> {
        let name = translate(self.constituencies[constituency].title.as_ref()?, language);
        Some(if is_name(name) { name.to_owned() } else { say!(language, "Constituency {name}", name) })
    }

    pub(crate) fn territory_label(&self, territory: usize, language: Language) -> String {
        let name = translate(&self.territories[territory], language);
        if is_name(name) { name.to_owned() } else { say!(language, "Territory {name}", name) }
    }

    pub(crate) fn panel_label(&self, panel: &Panel, language: Language) -> String {
        let territory = panel.territory.map(|territory| self.territory_label(territory, language));
        let label = territory.or_else(|| self.constituency_label(panel.constituency, language));
        label.unwrap_or_else(|| language.say("All stations").to_owned())
    }

    /// Formats a station's location, listing the areas that contain it from largest to smallest.
    pub(crate) fn place_label(&self, station: &Station, language: Language) -> String {
        let constituency = station.constituency.filter(|_| self.constituencies.len() > 1);
        let territories = [station.region, station.district.filter(|district| station.region != Some(*district))];
        let territories = territories.into_iter().flatten().map(|territory| self.territory_label(territory, language));
        let constituency = constituency.and_then(|constituency| self.constituency_label(constituency, language));
        constituency.into_iter().chain(territories).chain(station.location.clone()).collect::<Vec<_>>().join(" · ")
    }
}

/// Returns whether a label is a meaningful name rather than a bare number.
fn is_name(label: &str) -> bool {
    label.contains(char::is_alphabetic)
}

impl Analysis {
    /// Returns up to `max` stations that the report's `topic` section recommends visiting.
    pub(crate) fn named_stations(&self, topic: Topic, max: usize, language: Language) -> Vec<NamedStation<'_>> {
        let named =
            |station: &StationRef, reason| NamedStation { station: &self.dataset.stations[station.index], reason };
        let differing = |one: &DifferingStation| named(&one.station, self.explain_difference(topic, one, language));
        match topic {
            Topic::QuickCount => {
                self.quick_count.iter().flat_map(|part| &part.named).take(max).map(differing).collect()
            }
            Topic::Machine => self.machine.iter().flat_map(|part| &part.named).take(max).map(differing).collect(),
            Topic::Turnout => {
                let stations = self.turnout.iter().flat_map(|part| &part.named).take(max);
                stations.map(|one| named(&one.station, explain_turnout(one, language))).collect()
            }
            Topic::Swaps => {
                let stations = self.swaps.iter().flat_map(|part| &part.named).take(max);
                stations.map(|one| named(&one.station, self.explain_swap(one, language))).collect()
            }
            Topic::Desks => {
                let stations = self.desks.iter().flat_map(|part| &part.named).take(max);
                stations.map(|one| named(&one.station, explain_pace(one, language))).collect()
            }
            Topic::Offline => {
                let stations = self.offline.iter().flat_map(|part| &part.named).take(max);
                stations.map(|one| named(&one.station, explain_offline(one, language))).collect()
            }
        }
    }

    fn explain_swap(&self, one: &SwappedStation, language: Language) -> String {
        let constituency = self.dataset.stations[one.station.index].constituency.unwrap_or_default();
        let [first, second] =
            one.positions.map(|position| self.dataset.position_label(constituency, position, language));
        say!(
            language,
            "{first} against {second}: {share}. Typical of its territory: {typical}. If swapped: {swapped}.",
            first,
            second,
            share = percent(one.share, language),
            typical = percent(one.typical_share, language),
            swapped = percent(1.0 - one.share, language),
        )
    }

    fn explain_difference(&self, topic: Topic, one: &DifferingStation, language: Language) -> String {
        let constituency = self.dataset.stations[one.station.index].constituency;
        let label = |constituency| self.dataset.position_label(constituency, one.difference.position, language);
        let figure = constituency.map(label).unwrap_or_default();
        let other = number(one.difference.other, language);
        let official = number(one.difference.official, language);
        if topic == Topic::Machine {
            say!(language, "{figure}: {other} by machine, {official} by hand.", figure, other, official)
        } else {
            say!(
                language,
                "{figure}: {other} on the copy, {official} in the official protocol.",
                figure,
                other,
                official
            )
        }
    }
}

fn explain_turnout(one: &HighStation, language: Language) -> String {
    say!(
        language,
        "Turnout {turnout} and share {share}. Typical of its territory: {typical_turnout} and {typical_share}.",
        turnout = percent(one.turnout, language),
        share = percent(one.share, language),
        typical_turnout = percent(one.typical_turnout, language),
        typical_share = percent(one.typical_share, language),
    )
}

fn explain_pace(one: &FastStation, language: Language) -> String {
    let start = BishkekTime::new(one.peak_start_ms);
    say!(
        language,
        "Identifications at one desk in the 15 minutes from {time} on {date}: {peak}.",
        time = start.hour_minute(),
        date = start.dotted_date(),
        peak = number(one.peak, language),
    )
}

fn explain_offline(one: &OfflineStation, language: Language) -> String {
    let counts = one.identifications;
    let sentences = [
        Some(offline_share(counts.offline, counts.total, language)),
        counts.above_allowance.then(|| language.say("That is above the offline allowance.").to_owned()),
        one.high_turnout.then(|| language.say("Turnout is unusually high for its territory.").to_owned()),
    ];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

pub(crate) fn offline_share(offline: u64, total: u64, language: Language) -> String {
    say!(
        language,
        "Offline identifications: {offline} of {total} ({share}).",
        share = percent(ratio(offline, total), language),
        offline = number(offline, language),
        total = number(total, language),
    )
}
