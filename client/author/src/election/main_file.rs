//! Parses a definition's main file, apart from the lists of constituencies and stations.

use super::file::{REHEARSAL_TITLES, Rules, has_rehearsal_mark};
use super::follows::Follows;
use super::form::{FormFile, TITLE_BYTES_MAX};
use super::hours::Hours;
use super::instant::{instant_ms, time_of_day};
use super::law::{Circumstances, Law};
use super::limits::StatedLimits;
use super::lists::WithLocation;
use super::parallel::ParallelSection;
use super::placeholders::check_placeholders;
use super::shipped::shipped_form;
use super::sources::{DefinitionSource, read_text};
use crate::document::{FileLocation, Problems, Section};
use sha2::Digest as _;
use std::ops::RangeInclusive;
use tamga_ledger::ids::Digest;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{Decree, OfficialHour, SeatRule, Title};
use tamga_ledger::note::KeyName;
use tamga_ledger::parallel::is_unofficial_origin;
use tamga_ledger::record::SIGNERS_MAX;
use tamga_ledger::succession::{LinkKind, Predecessor};

/// The rules version of a file that states none, and the lowest that a file may state. This never changes, or stored
/// files would no longer match their genesis records. Such a file cannot found a new election.
pub(crate) const UNSTATED_RULES: u32 = 3;
/// The prefix of a rehearsal's origin (the ledger's name in its checkpoints).
const REHEARSAL_ORIGIN: &str = "rehearsal.";
/// An election definition may include at most this many files and at most this many protocol forms.
const FILES_MAX: usize = 64;
/// The maximum number of times of day at which turnout is announced.
const HOURS_MAX: usize = 64;

/// The settings that could be parsed from the definition's main file.
pub(super) struct MainFile {
    pub(super) rehearsal: Option<bool>,
    pub(super) title: Option<Title>,
    pub(super) origin_prefix: Option<String>,
    pub(super) decree: Option<Decree>,
    pub(super) embargo: Option<WithLocation<u64>>,
    pub(super) official_hours: Vec<OfficialHour>,
    pub(super) rules: Rules,
    pub(super) seat_rule: Option<SeatRule>,
    pub(super) same_sex_max: Option<FileLocation>,
    /// The location of the setting that requires a majority, or `None` if no majority is required.
    pub(super) majority: Option<FileLocation>,
    /// Identifies the ledger that this one succeeds, if any.
    pub(super) follows: Option<Follows>,
    /// The name of the file that lists a second round's carried keys, and where that name appears in the main file.
    pub(super) carried_keys: Option<(String, FileLocation)>,
    /// The rules version that the file states, or else [`UNSTATED_RULES`].
    pub(super) version: u32,
    /// The usual limits of a station.
    pub(super) limits: StatedLimits,
    pub(super) parallel: Option<ParallelSection>,
    /// Whether the ledger itself admits voters. A parallel count and a ledger of protocols do not.
    pub(super) has_roll: bool,
    pub(super) law: Law,
    pub(super) forms: Vec<(String, FileLocation)>,
    pub(super) includes: Vec<(String, FileLocation)>,
    pub(super) start: FileLocation,
}

impl MainFile {
    pub(super) fn read(file: &Section<'_, '_>, hours: &Hours, files: &dyn DefinitionSource) -> Self {
        let rehearsal = file.flag("rehearsal");
        if rehearsal.is_none() && !file.has("rehearsal") {
            file.problem(&file.span(), "rehearsal is missing: true or false");
        }
        let rehearsal = rehearsal.map(|flag| flag.value);
        // Only a commission must state every seat and legal choice.
        let is_real = rehearsal == Some(false) && !file.has("parallel");
        check_placeholders(file, is_real);
        let is_protocols_only = file.has("protocols");
        let section_rules = file
            .section_due("rules")
            .map(|section| read_rules(&section, is_real, is_protocols_only))
            .unwrap_or_default();
        let origin_prefix = read_origin(file, rehearsal);
        let first_round = file.section("follows");
        let keys = first_round.as_ref().and_then(|section| section.text("keys"));
        let follows = first_round.and_then(|section| Follows::read(&section, origin_prefix.as_deref()));
        let version = section_rules.version.unwrap_or(UNSTATED_RULES);
        let circumstances = Circumstances {
            must_state_all: version >= 4 && is_real,
            needs_majority: section_rules.majority.is_some(),
            is_protocols_only,
            is_second_round: file.has("follows") && is_second_round(follows.as_ref(), origin_prefix.as_deref()),
        };
        let file_names = |key: &str| {
            let texts = file.texts(key);
            if let Some(one) = texts.get(FILES_MAX) {
                file.problem(&one.span, format!("more than {FILES_MAX} files"));
            }
            texts.into_iter().take(FILES_MAX).map(|text| (text.value, file.at(&text.span))).collect::<Vec<_>>()
        };
        Self {
            title: read_title(file, rehearsal),
            origin_prefix,
            decree: file.section_due("decree").and_then(|section| read_decree(&section, files)),
            embargo: read_embargo(file),
            official_hours: read_hours(file, hours),
            rules: section_rules.rules,
            seat_rule: section_rules.seat_rule,
            same_sex_max: section_rules.same_sex_max,
            majority: section_rules.majority,
            follows,
            carried_keys: keys.map(|name| (name.value, file.at(&name.span))),
            version,
            limits: section_rules.limits,
            parallel: file.section("parallel").map(|section| ParallelSection::read(&section, version)),
            has_roll: !is_protocols_only && !file.has("parallel"),
            law: Law::read(file, circumstances),
            forms: file_names("forms"),
            includes: file_names("include"),
            start: file.at(&file.span()),
            rehearsal,
        }
    }

    pub(super) const fn has_rules_4(&self) -> bool {
        self.version >= 4
    }

    pub(super) fn needs_majority(&self) -> bool {
        self.law.needs_majority(self.majority.is_some())
    }

    pub(super) fn forms(&self, files: &dyn DefinitionSource, problems: &mut Problems) -> Vec<FormFile> {
        if self.forms.is_empty() {
            problems.add(self.start.problem("forms is missing: list the codes of built-in forms, or files"));
        }
        let mut forms: Vec<FormFile> = Vec::new();
        for (name, at) in &self.forms {
            let text = match shipped_form(name) {
                Some(shipped) => Some(shipped.text.to_owned()),
                None => read_text(files, name, at, problems),
            };
            let Some(text) = text else { continue };
            match FormFile::parse(name, &text) {
                Ok(form) if forms.iter().any(|one| is_same_form(one, &form)) => {
                    problems.add(
                        at.problem(&format!("form {} version {} is listed twice", form.form.code, form.form.version)),
                    );
                }
                Ok(form) => forms.push(form),
                Err(found) => problems.extend(found),
            }
        }
        forms
    }
}

fn is_same_form(one: &FormFile, other: &FormFile) -> bool {
    (&one.form.code, one.form.version) == (&other.form.code, other.form.version)
}

/// Reads the election's title. In each language, the title must start with the rehearsal marker if and only if the
/// election is a rehearsal.
fn read_title(file: &Section<'_, '_>, rehearsal: Option<bool>) -> Option<Title> {
    let title = file.title_due("title", TITLE_BYTES_MAX)?;
    let place = file.keys().into_iter().find(|key| key.value == "title").map_or_else(|| file.span(), |key| key.span);
    for (text, mark) in [&title.ky, &title.ru, &title.en].into_iter().zip(REHEARSAL_TITLES) {
        match rehearsal {
            Some(true) if !has_rehearsal_mark(text, mark) => {
                file.problem(
                    &place,
                    format!("the title of a rehearsal must begin with {mark:?}, but {text:?} does not"),
                );
            }
            Some(false) if has_rehearsal_mark(text, mark) => {
                file.problem(&place, format!("the title of a real election must not begin with {mark:?}"));
            }
            _ => {}
        }
    }
    Some(title)
}

/// Returns whether a definition with `[follows]` is a second round. Its correction or repetition is one too, and keeps
/// the part of the origin that names the first round.
fn is_second_round(follows: Option<&Follows>, origin: Option<&str>) -> bool {
    let earlier = origin.and_then(|origin| Predecessor::from_origin(origin.rsplit_once('/')?.0));
    follows.is_none_or(|follows| follows.kind == LinkKind::SecondRound)
        || earlier.is_some_and(|earlier| earlier.kind == LinkKind::SecondRound)
}

fn read_origin(file: &Section<'_, '_>, rehearsal: Option<bool>) -> Option<String> {
    let origin = file.text_due("origin")?;
    if KeyName::new(&origin.value).is_err() {
        file.problem(&origin.span, "origin must look like \"elections.example/2025\", without spaces or plus signs");
    }
    let marked = origin.value.starts_with(REHEARSAL_ORIGIN);
    if rehearsal.is_some_and(|rehearsal| rehearsal != marked) {
        let what = format!(
            "the origin of a rehearsal must begin with {REHEARSAL_ORIGIN:?}, and that of a real election must not"
        );
        file.problem(&origin.span, what);
    }
    if is_unofficial_origin(&origin.value) != file.has("parallel") {
        let what =
            "an origin begins with \"unofficial.\" or \"rehearsal.unofficial.\" exactly if the file has [parallel]";
        file.problem(&origin.span, what);
    }
    Some(origin.value)
}

/// Reads the decree and hashes its text, which is either in a separate file or inline.
fn read_decree(section: &Section<'_, '_>, files: &dyn DefinitionSource) -> Option<Decree> {
    let number = section.text_due("number");
    let date = section.text_due("date");
    let text = match (section.text("file"), section.text("text")) {
        (Some(file), None) => match files.read(&file.value) {
            Ok(bytes) => Some(bytes),
            Err(what) => {
                section.problem(&file.span, what);
                None
            }
        },
        (None, Some(text)) => Some(text.value.into_bytes()),
        // A value of the wrong type has been reported already.
        (None, None) if section.has("file") || section.has("text") => None,
        _ => {
            section
                .problem(&section.span(), "give either file or text: the act whose digests go into the genesis record");
            None
        }
    };
    if text.as_ref().is_some_and(|text| text.trim_ascii().is_empty()) {
        section
            .problem(&section.span(), "the act's text is empty: the founders would sign the digest of an empty text");
    }
    section.finish();
    let text = text?;
    Some(Decree {
        number: number?.value,
        date: date?.value,
        blake3: Digest(*blake3::hash(&text).as_bytes()),
        sha256: Digest(sha2::Sha256::digest(&text).into()),
    })
}

fn read_embargo(file: &Section<'_, '_>) -> Option<WithLocation<u64>> {
    let embargo = file.instant("embargo");
    if embargo.is_none() && !file.has("embargo") {
        file.problem(
            &file.span(),
            "embargo is missing: give the time when the last station abroad closes, like 2025-12-01T10:00:00+06:00",
        );
    }
    let (date, time, offset_minutes) = embargo.as_ref()?.value;
    let span = embargo.as_ref()?.span.clone();
    let value = instant_ms(date, time, offset_minutes);
    if value.is_none() {
        file.problem(&span, "before 1970");
    }
    Some(WithLocation { value: value?, at: file.at(&span) })
}

fn read_hours(file: &Section<'_, '_>, hours: &Hours) -> Vec<OfficialHour> {
    let mut official: Vec<OfficialHour> = Vec::new();
    for text in file.texts("official_hours") {
        let Some(time) = time_of_day(&text.value) else {
            file.problem(&text.span, format!("{:?} is not a time of day such as \"10:00\"", text.value));
            continue;
        };
        // A missing date has already been reported.
        let Some(at_ms) = hours.at(time) else { continue };
        if official.last().is_some_and(|last| last.at_ms >= at_ms) {
            file.problem(&text.span, format!("{} is not later than the previous hour", text.value));
        }
        if official.len() == HOURS_MAX {
            file.problem(&text.span, format!("more than {HOURS_MAX} official hours"));
            break;
        }
        official.push(OfficialHour { label: text.value, at_ms });
    }
    official
}

/// The parsed `[rules]` section.
#[derive(Default)]
struct RulesSection {
    version: Option<u32>,
    limits: StatedLimits,
    rules: Rules,
    seat_rule: Option<SeatRule>,
    same_sex_max: Option<FileLocation>,
    majority: Option<FileLocation>,
}

fn read_rules(section: &Section<'_, '_>, is_real: bool, is_protocols_only: bool) -> RulesSection {
    let number = |key: &str, range| section.number_due(key, range).map_or(0, |number| number.value);
    // A ledger of protocols has no members or identifications, so it need not state their settings.
    let station_setting = |key: &str, range: RangeInclusive<u64>| {
        if is_protocols_only && !section.has(key) { *range.start() } else { number(key, range) }
    };
    let max = u64::from(u32::MAX);
    let rules = Rules {
        member_quorum: station_setting("member_quorum", 1..=SIGNERS_MAX as u64) as u32,
        cell_papers_min: number("cell_papers_min", 2..=max) as u32,
        attestation_validity_ms: station_setting("attestation_validity_s", 1..=86_400) * 1_000,
        offline_identifications_max: station_setting("offline_identifications_max", 0..=max) as u32,
        checkpoint_interval_ms: number("checkpoint_interval_ms", 1..=3_600_000),
        retention_months: number("retention_months", 1..=1_200) as u32,
    };
    let same_sex_max = section.number_due("same_sex_max", 0..=62);
    let design = section.text_due("ballot_design");
    let majority = section.flag("majority").filter(|flag| flag.value).map(|flag| section.at(&flag.span));
    let versions = u64::from(UNSTATED_RULES)..=u64::from(RULES_VERSION);
    let version = section.number("version", versions).map(|version| version.value as u32);
    if is_real && !is_protocols_only && version.is_some_and(|version| version >= 5) && !section.has("seats") {
        let what = "rules.seats is missing: a real election states how many members a station's commission has";
        section.problem(&section.span(), what);
    }
    let limits = StatedLimits::read(section);
    // An invalid version has been reported. Assume the newest, so that its keys are not reported as well.
    let version = version.or(section.has("version").then_some(RULES_VERSION));
    section.finish();
    let place = same_sex_max.as_ref().map(|number| section.at(&number.span));
    let seat_rule = same_sex_max.zip(design).map(|(number, design)| SeatRule {
        same_sex_max: number.value as u32,
        ballot_design: Digest(*blake3::hash(design.value.as_bytes()).as_bytes()),
    });
    RulesSection { version, limits, rules, seat_rule, same_sex_max: place, majority }
}
