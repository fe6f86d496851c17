//! Assembles a whole definition from its main file, lists and forms. Checks that they are consistent and that the
//! ledger would accept them.

use super::assembly::{extra_parts, legal_notices};
use super::checks::{check, notices};
use super::dry_run::refusal;
use super::file::ElectionFile;
use super::follows::Follows;
use super::form::FormFile;
use super::hours::{Hours, PollingHours};
use super::lists::Lists;
use super::main_file::MainFile;
use super::result_settings::ResultSettings;
use super::shipped::{ELECTION_FILE, shipped_election};
use super::sources::{DefinitionSource, read_text};
use crate::author::DefinitionPlan;
use crate::document::{Document, FileLocation, Problem, Problems, Section};
use tamga_ledger::definition::{Definition, ExtraParts};
use tamga_ledger::kinds::{DefinitionPart, MajorityRule, SeatRule};
use tamga_ledger::tally::counting::check_rules;

/// The maximum number of definition parts that a genesis record can list.
const PARTS_MAX: usize = 256;

/// Everything needed to create an election except the organisations' keys. It has been read from files, validated, and
/// checked against the ledger's own rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ElectionPlan {
    file: ElectionFile,
    parts: Vec<DefinitionPart>,
    definition: Definition,
    follows: Option<Follows>,
    notices: Vec<Problem>,
    voting: Vec<PollingHours>,
    rules_version: u32,
}

impl ElectionPlan {
    /// Reads a definition and everything it includes.
    ///
    /// # Errors
    /// [`Problems`] if any file is unreadable or invalid. Every error is listed with its line and column.
    pub fn read(files: &dyn DefinitionSource, name: &str) -> Result<Self, Problems> {
        let mut problems = Problems::default();
        let nowhere = FileLocation { file: name.to_owned(), line: 1, column: 1 };
        let Some(text) = read_text(files, name, &nowhere, &mut problems) else { return Err(problems) };
        let mut lists = Lists::default();
        let read = |file: &Section<'_, '_>| {
            let hours = Hours::read(file);
            let main_file = MainFile::read(file, &hours, files);
            lists.result_settings = ResultSettings::from_main_file(file, hours.offset_minutes.unwrap_or(0));
            lists.read(file, &hours);
            (main_file, hours)
        };
        let mut broken = Document::new(name, &text).syntax();
        if !broken.is_empty() {
            return Err(broken.sorted());
        }
        let ((main_file, hours), found) = Document::new(name, &text).read(read);
        problems.extend(found);
        for (include, at) in &main_file.includes {
            let Some(text) = read_text(files, include, at, &mut problems) else {
                (lists.lacks_constituencies, lists.lacks_stations) = (true, true);
                lists.extras.lacks_territories = true;
                continue;
            };
            let (_, found) = Document::new(include, &text).read(|file| lists.read(file, &hours));
            if !found.is_empty() {
                broken.extend(Document::new(include, &text).syntax());
            }
            problems.extend(found);
        }
        // Skip the consistency checks: an entry that seems to be missing may be in the file that could not be parsed.
        if !broken.is_empty() {
            return Err(problems.sorted());
        }
        let forms = main_file.forms(files, &mut problems);
        check(&main_file, &mut lists, &mut problems);
        let extra = extra_parts(&main_file, &lists, &forms, files, &mut problems);
        match finish(main_file, lists, forms, &extra, &mut problems) {
            Some(plan) if problems.is_empty() => Ok(plan),
            _ => Err(problems.sorted()),
        }
    }

    /// Reads a built-in definition by its code.
    ///
    /// # Errors
    /// [`Problems`] if there is no definition with this code, or it is invalid.
    pub fn from_shipped(code: &str) -> Result<Self, Problems> {
        let Some(election) = shipped_election(code) else {
            let mut problems = Problems::default();
            let nowhere = FileLocation { file: code.to_owned(), line: 1, column: 1 };
            problems.add(nowhere.problem("there is no built-in election with this code"));
            return Err(problems);
        };
        Self::read(&election, ELECTION_FILE)
    }

    /// Returns the parsed contents of the definition's files.
    #[must_use]
    pub const fn file(&self) -> &ElectionFile {
        &self.file
    }

    /// Consumes the plan and returns the parsed content of the files.
    #[must_use]
    pub fn into_file(self) -> ElectionFile {
        self.file
    }

    /// Returns the definition's parts, in the order in which they must be submitted.
    #[must_use]
    pub fn parts(&self) -> &[DefinitionPart] {
        &self.parts
    }

    /// Returns the definition as the ledger will store it.
    #[must_use]
    pub const fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Returns the reference to the ledger that this one succeeds, if there is one.
    #[must_use]
    pub const fn follows(&self) -> Option<&Follows> {
        self.follows.as_ref()
    }

    /// Returns the distinct polling hours with their time zones, in the order in which they appear in the files.
    #[must_use]
    pub fn voting(&self) -> &[PollingHours] {
        &self.voting
    }

    /// Returns warnings about items in the definition that are valid but probably unintended.
    #[must_use]
    pub fn notices(&self) -> &[Problem] {
        &self.notices
    }

    /// Returns the rules version that the definition asks for, or else the default for new elections.
    #[must_use]
    pub const fn rules_version(&self) -> u32 {
        self.rules_version
    }
}

/// Builds the election plan and checks it against the ledger's rules. Returns `None` if a required value is missing. In
/// that case, `problems` already contains the error.
fn finish(
    main_file: MainFile,
    lists: Lists,
    forms: Vec<FormFile>,
    extra: &ExtraParts,
    problems: &mut Problems,
) -> Option<ElectionPlan> {
    let start = main_file.start.clone();
    let notices = [legal_notices(&main_file, &lists, &forms), notices(&lists)].concat();
    let voting = lists.voting;
    let rules_version = main_file.version;
    let majority = main_file.needs_majority().then_some(MajorityRule::OF_ALL_WHO_TOOK_PART);
    let values = |seat_rule: SeatRule| DefinitionPlan {
        constituencies: lists.constituencies.into_iter().map(|one| one.value).collect(),
        stations: lists.stations.into_iter().map(|one| one.value).collect(),
        forms: forms.iter().map(|form| form.form.clone()).collect(),
        seat_rule,
    };
    let definition = main_file.seat_rule.filter(|_| problems.is_empty()).map(values)?;
    let split = definition.clone().into_all_parts(majority, extra);
    let (parts, whole) = split.map_err(|error| problems.add(start.problem(&error.to_string()))).ok()?;
    check_rules(&whole).map_err(|error| problems.add(start.problem(&error.to_string()))).ok()?;
    if parts.len() > PARTS_MAX {
        let count = parts.len();
        let what =
            format!("the definition takes {count} records, but a genesis record can list only {PARTS_MAX}: shorten it");
        problems.add(start.problem(&what));
        return None;
    }
    let file = ElectionFile {
        rehearsal: main_file.rehearsal?,
        title: main_file.title?,
        origin_prefix: main_file.origin_prefix?,
        decree: main_file.decree?,
        embargo_ms: main_file.embargo?.value,
        official_hours: main_file.official_hours,
        rules: main_file.rules,
        definition,
        forms,
        not_on_ballot: lists.not_on_ballot,
        mobile_units: lists.mobile,
        parts: parts.len(),
    };
    if let Some(what) = refusal(&file, &parts, rules_version) {
        problems.add(start.problem(&format!("the ledger would reject this: {what}")));
    }
    Some(ElectionPlan { file, parts, definition: whole, follows: main_file.follows, notices, voting, rules_version })
}
