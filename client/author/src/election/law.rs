//! Parses the `[law]` section: the legal choices of rules version 4 (docs/reference/legal-choices.md).

use super::form::FormFile;
use super::law_values::{choice_key, parse_base, parse_duration, parse_fraction, value_name};
use crate::document::{FileLocation, Problems, Section};
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_ledger::definition::{
    AgainstAllOption, AgainstAllRule, Base, CANDIDATES_MAX, Choice, ChoiceSource, Confirmation, EmbargoRule,
    LegalChoices, OneSexRule, Round, SOURCE_BYTES_MAX, StruckVotes, TieRule, VisitorCounts, Visitors, WinningRule,
};
use tamga_ledger::kinds::Code;

/// The properties of an election that determine which legal choices its definition must specify.
#[derive(Debug, Clone, Copy)]
pub(super) struct Circumstances {
    /// Whether every legal choice must be stated rather than left to its default, as in a real election under rules
    /// version 4.
    pub(super) must_state_all: bool,
    pub(super) needs_majority: bool,
    pub(super) is_second_round: bool,
    pub(super) is_protocols_only: bool,
}

/// The legal choices, with their locations in the main file.
#[derive(Debug, Default)]
pub(super) struct Law {
    /// The legal choices, without the candidates' order of registration, which is added later. An invalid choice has
    /// its default value.
    pub(super) choices: LegalChoices,
    /// The location of the `[law]` section, if there is one.
    pub(super) at: Option<FileLocation>,
    places: BTreeMap<Choice, FileLocation>,
}

impl Law {
    pub(super) fn read(file: &Section<'_, '_>, circumstances: Circumstances) -> Self {
        let mut law = Self::default();
        if circumstances.is_second_round {
            law.choices.round = Round::Second;
        }
        match file.section("law") {
            Some(section) => {
                law.read_section(&section);
                law.require_all(&section, circumstances);
                section.finish();
            }
            None if circumstances.must_state_all && !file.has("law") => {
                file.problem(&file.span(), "law is missing: a real election states every legal choice in [law]");
            }
            None => {}
        }
        // The share that decides must be the one that is displayed.
        if law.needs_majority(circumstances.needs_majority) && !law.places.contains_key(&Choice::ShareBase) {
            law.choices.share_base = law.choices.majority_base.clone();
        }
        law
    }

    /// Returns whether a candidate needs a majority to win. `stated` is the majority setting in the election file's
    /// `[rules]` section. That setting is ignored in a second round.
    pub(super) fn needs_majority(&self, stated: bool) -> bool {
        match self.choices.round {
            Round::First => stated,
            Round::Second => self.choices.second_round.winning_rule == WinningRule::Majority,
        }
    }

    fn read_section(&mut self, section: &Section<'_, '_>) {
        self.at = Some(section.at(&section.span()));
        for key in section.keys() {
            let choice = Choice::ALL.into_iter().find(|choice| choice_key(*choice) == key.value);
            self.places.extend(choice.map(|choice| (choice, section.at(&key.span))));
        }
        let choices = &mut self.choices;
        read_value(section, choice_key(Choice::Visitors), &Visitors::ALL, &mut choices.visitors);
        read_value(section, choice_key(Choice::VisitorCounts), &VisitorCounts::ALL, &mut choices.visitor_counts);
        read_value(section, choice_key(Choice::Embargo), &EmbargoRule::ALL, &mut choices.embargo);
        read_value(section, choice_key(Choice::AgainstAll), &AgainstAllRule::ALL, &mut choices.against_all);
        read_value(section, choice_key(Choice::Ties), &TieRule::ALL, &mut choices.ties);
        read_value(section, choice_key(Choice::OneSex), &OneSexRule::ALL, &mut choices.one_sex);
        let bases = [
            (Choice::MajorityBase, &mut choices.majority_base),
            (Choice::ShareBase, &mut choices.share_base),
            (Choice::TurnoutBase, &mut choices.turnout_base),
        ];
        for (choice, base) in bases {
            match read_base(section, choice) {
                Some(stated) => *base = stated,
                // It is absent or has been reported, so later checks must not mention it.
                None => drop(self.places.remove(&choice)),
            }
        }
        read_cancelled_limit(section, choices);
        read_second_round(section, choices);
        read_deadlines(section, choices);
        read_duration(section, "closing_grace", &mut choices.closing_grace_ms);
        if let Some(tolerance) = section.number("wrong_ballots_max", 0..=u64::from(u16::MAX)) {
            choices.wrong_ballots_max = tolerance.value as u32;
        }
        if let Some(sources) = section.section("sources") {
            choices.sources = Choice::ALL.into_iter().filter_map(|choice| read_source(&sources, choice)).collect();
            sources.finish();
        }
    }

    fn require_all(&self, section: &Section<'_, '_>, circumstances: Circumstances) {
        let needs_majority = self.needs_majority(circumstances.needs_majority);
        let applies = |choice: &Choice| match choice {
            Choice::Visitors | Choice::VisitorCounts => !circumstances.is_protocols_only,
            Choice::MajorityBase => needs_majority,
            Choice::ShareBase => !needs_majority,
            Choice::SecondRound => needs_majority || circumstances.is_second_round,
            _ => true,
        };
        let required = Choice::ALL.into_iter().filter(applies).map(choice_key);
        for key in required.filter(|key| circumstances.must_state_all && !section.has(key)) {
            section
                .problem(&section.span(), format!("law.{key} is missing: a real election states every legal choice"));
        }
    }

    /// Reports the legal choices that are inconsistent with the constituencies or the forms.
    pub(super) fn check(&self, constituencies: usize, majority: bool, forms: &[FormFile], problems: &mut Problems) {
        let choices = &self.choices;
        let mut report = |choice: Choice, what: &str| {
            if let Some(at) = self.places.get(&choice) {
                problems.add(at.problem(what));
            }
        };
        if choices.visitor_counts == VisitorCounts::Joined && constituencies > 1 {
            report(Choice::VisitorCounts, "counts can only be joined if there is a single constituency");
        }
        let bases = [
            (Choice::MajorityBase, &choices.majority_base),
            (Choice::ShareBase, &choices.share_base),
            (Choice::TurnoutBase, &choices.turnout_base),
        ];
        let mut are_valid = true;
        for (choice, base) in bases {
            if let Some(what) = line_error(base, constituencies, forms) {
                report(choice, &what);
                are_valid = false;
            }
        }
        let is_stated = self.places.contains_key(&Choice::MajorityBase);
        if are_valid && is_stated && majority && choices.share_base != choices.majority_base {
            report(Choice::ShareBase, "share_base must equal majority_base, so that the share displayed decides");
        }
    }
}

/// Checks that the protocol line named by `base` can be used to compute a majority, a vote share or the turnout, and
/// returns an error message if not. Returns `None` if the line is usable or `base` does not name a line.
fn line_error(base: &Base, constituencies: usize, forms: &[FormFile]) -> Option<String> {
    let Base::Line(code) = base else { return None };
    if constituencies > 1 {
        return Some("a protocol line can only be a base if there is a single constituency".to_owned());
    }
    forms.iter().find_map(|file| {
        let form = &file.form.code;
        match file.form.lines.iter().find(|line| line.code == *code) {
            None => Some(format!("form {form} does not have line {code}")),
            Some(line) if line.discloses != Code::FALSE => {
                Some(format!("line {code} of form {form} is hidden in small units, so it cannot be a base"))
            }
            Some(_) => None,
        }
    })
}

/// Sets `target` to the value of `key`, if the section has a valid one.
fn read_value<T: Copy + Serialize>(section: &Section<'_, '_>, key: &str, values: &[T], target: &mut T) {
    let names: Vec<String> = values.iter().map(value_name).collect();
    let words: Vec<(&str, T)> = names.iter().map(String::as_str).zip(values.iter().copied()).collect();
    if let Some(word) = section.word(key, &words) {
        *target = word.value;
    }
}

fn read_base(section: &Section<'_, '_>, choice: Choice) -> Option<Base> {
    let key = choice_key(choice);
    let text = section.text(key)?;
    let (excluded, allowed) = match choice {
        Choice::TurnoutBase => (Base::Roll, Base::IdentifiedVoters),
        _ => (Base::IdentifiedVoters, Base::Roll),
    };
    let base = parse_base(&text.value).filter(|base| *base != excluded);
    if base.is_none() {
        let other = value_name(&allowed);
        let what = format!("{key} can be \"valid-ballots\", \"all-ballots\", \"{other}\" or a line such as \"line 4\"");
        section.problem(&text.span, what);
    }
    base
}

fn read_cancelled_limit(section: &Section<'_, '_>, choices: &mut LegalChoices) {
    let mut struck_votes = StruckVotes::default();
    read_value(section, "struck_votes", &StruckVotes::ALL, &mut struck_votes);
    let Some(text) = section.text(choice_key(Choice::CancelledVotes)) else { return };
    match parse_fraction(&text.value) {
        Some((0, _)) => {}
        Some((numerator, denominator)) => {
            choices.cancelled = tamga_ledger::definition::CancelledLimit::new(numerator, denominator, struck_votes);
        }
        None => section.problem(&text.span, "write a fraction below 1 such as \"1/3\", or \"none\""),
    }
}

fn read_second_round(law: &Section<'_, '_>, choices: &mut LegalChoices) {
    let Some(section) = law.section(choice_key(Choice::SecondRound)) else { return };
    let rule = &mut choices.second_round;
    if let Some(candidates) = section.number("candidates", 2..=CANDIDATES_MAX as u64) {
        rule.candidates = candidates.value as u32;
    }
    read_value(&section, "winning_rule", &WinningRule::ALL, &mut rule.winning_rule);
    read_value(&section, "against_all", &AgainstAllOption::ALL, &mut rule.against_all);
    section.finish();
}

fn read_deadlines(law: &Section<'_, '_>, choices: &mut LegalChoices) {
    let Some(section) = law.section(choice_key(Choice::Deadlines)) else { return };
    let deadlines = &mut choices.deadlines;
    read_duration(&section, "result", &mut deadlines.result_ms);
    read_duration(&section, "publication", &mut deadlines.publication_ms);
    read_duration(&section, "complaint_filing", &mut deadlines.complaint_filing_ms);
    read_duration(&section, "complaint_decision", &mut deadlines.complaint_decision_ms);
    section.finish();
}

fn read_duration(section: &Section<'_, '_>, key: &str, target_ms: &mut u64) {
    let Some(text) = section.text(key) else { return };
    match parse_duration(&text.value) {
        Some(ms) => *target_ms = ms,
        None => section
            .problem(&text.span, "write up to 366 days as \"20 days\", \"2 hours\" or \"5 minutes\", or \"none\""),
    }
}

fn read_source(sources: &Section<'_, '_>, choice: Choice) -> Option<ChoiceSource> {
    let section = sources.section(choice_key(choice))?;
    let mut source = ChoiceSource { choice, ..ChoiceSource::default() };
    for (text, target) in
        [(section.text("article"), &mut source.article), (section.text_due("source"), &mut source.source)]
    {
        let Some(text) = text else { continue };
        if text.value.len() > SOURCE_BYTES_MAX {
            section.problem(&text.span, format!("longer than {SOURCE_BYTES_MAX} bytes"));
        }
        *target = text.value;
    }
    if section.flag("confirmed").is_some_and(|flag| flag.value) {
        source.confirmation = Confirmation::Confirmed;
    }
    section.finish();
    Some(source)
}
