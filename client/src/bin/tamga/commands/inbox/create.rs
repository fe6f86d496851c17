//! Creates an inbox from two tables or from an election's definition, and draws its sample.

use super::args::InboxCreateArgs;
use super::ledger::filing_failure;
use super::{NAME, open_inbox, system_platform};
use crate::support::definition::{MAIN_FILE, read_plan};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, localized_error, usage_error};
use crate::support::files::{read_file, read_text};
use crate::support::import_report::report_import_error;
use crate::support::session::Session;
use crate::support::table_file::TableFile;
use serde::Serialize;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use tamga_analysis::{AnalysisError, SAMPLE_BYTES_MAX, Sample, name_drawn_stations};
use tamga_author::author::time_in_words;
use tamga_author::document::DOCUMENT_BYTES_MAX;
use tamga_author::election::{DefinitionFolder, DefinitionSource, ElectionPlan, shipped_election, shipped_form};
use tamga_import::election::{
    CONSTITUENCIES_FILE, ImportTarget, known_constituencies, read_candidates_for, read_stations_for,
};
use tamga_inbox::ledger::has_founded;
use tamga_inbox::{ElectionTemplate, Inbox, Invitee, Role};
use tamga_labels::names::candidate_name;
use tamga_labels::places::list_stations;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_tables::read::vocabulary;
use tamga_words::{Language, say};
use tamga_workflows::define::{ask_parameters, drop_absent_parameters};
use tamga_workflows::table;

/// The value of `--rule` that stands for the shipped law of presidential or parliamentary elections.
const KYRGYZ_LAW: &str = "kyrgyz-law";
/// The address of an inbox that is created without one. It is where `tamga inbox start` listens by default.
const LOCAL_URL: &str = "http://127.0.0.1:8443";

/// The contents of an election's files, by name.
type ElectionFiles = BTreeMap<String, Vec<u8>>;

/// A new inbox's size, its coordinator's link and its sample.
#[derive(Serialize)]
pub(super) struct NewInbox {
    stations: usize,
    constituencies: usize,
    candidates: usize,
    /// When the last station closes.
    closes_ms: u64,
    /// Absent if the coordinators come from another inbox.
    #[serde(skip_serializing_if = "Option::is_none")]
    coordinator_link: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sample: Option<SampleOutput>,
}

#[derive(Serialize)]
struct SampleOutput {
    commitment: Digest,
    drawn: Vec<String>,
    #[serde(skip)]
    codes: Vec<String>,
}

pub(super) fn run(arguments: &InboxCreateArgs, session: &Session) -> CliResult {
    let (_, created) = create(arguments, arguments.url.as_deref().unwrap_or(LOCAL_URL), session)?;
    session.print(NAME, "written", &created, || created.text(session.language()));
    Ok(())
}

pub(super) fn run_sample(inbox: &Inbox, size: usize, session: &Session) -> CliResult {
    let is_founded = has_founded(inbox).map_err(filing_failure)?;
    let sample = SampleOutput::new(&inbox.draw_sample(size).map_err(library_error)?, inbox.election().definition());
    if is_founded {
        session.print_notice(session.language().say(
            "Warning: the parallel count was founded without this sample, so its site will show no estimate. To get \
             one, found a new count before any station closes.",
        ));
    }
    session.print(NAME, "written", &sample, || sample.text(session.language()));
    Ok(())
}

/// Creates the inbox, with its first coordinator. Invalid input is refused before anything is written.
pub(super) fn create(arguments: &InboxCreateArgs, url: &str, session: &Session) -> Result<(Inbox, NewInbox), Failure> {
    let paths = [arguments.candidates.as_deref(), arguments.stations.as_deref()];
    let mut tables = arguments.tables.read(
        paths,
        arguments.people_from.as_ref().unwrap_or(&arguments.inbox.folder),
        &**session.disk(),
    )?;
    let files = match (arguments, &mut tables) {
        (InboxCreateArgs { election: Some(path), .. }, _) => copy_definition(path, session)?,
        (InboxCreateArgs { day: Some(day), .. }, [Some(candidates), Some(stations)]) => {
            require_facts(arguments)?;
            let mut template = import_tables(arguments, stations, candidates, session)?;
            if let Some(rule) = find_own_rule(arguments) {
                template
                    .set_counting_rule(rule, &drop_absent_parameters(&arguments.parameter))
                    .map_err(library_error)?;
            }
            let files = template.finish(&day.to_string(), arguments.title.as_deref()).map_err(library_error)?;
            files.into_iter().map(|(name, text)| (name, text.into_bytes())).collect()
        }
        _ => {
            return Err(usage_error!(
                "cli.inbox_needs_lists",
                "a new inbox needs --stations, --candidates and --day, or else --election"
            ));
        }
    };
    let plan = tamga_inbox::read_plan(&files).map_err(library_error)?;
    let stations = plan.definition().stations().len();
    let given = arguments.sample_file.as_deref().map(|path| read_sample(path, &plan, session.disk())).transpose()?;
    let earlier = arguments.people_from.as_deref().map(|folder| open_inbox(folder, session.disk())).transpose()?;
    let url = &earlier.as_ref().filter(|_| arguments.url.is_none()).map_or_else(|| url.to_owned(), Inbox::url);
    if arguments.sample.is_some_and(|size| !(2..=stations).contains(&size)) {
        return Err(library_error(AnalysisError::SampleSize { stations }));
    }
    let inbox =
        Inbox::create(system_platform(session.disk()), &arguments.inbox.folder, &files, url).map_err(library_error)?;
    for table in tables.iter_mut().flatten() {
        // The corrections may have come from an earlier inbox.
        table.saved = table.saved.as_ref().and_then(|saved| Some(inbox.folder().join(saved.file_name()?)));
        table.save(session)?;
    }
    report_ballots(&plan, session);
    if arguments.rule.as_deref() == Some(KYRGYZ_LAW) && !session.is_json() {
        session.print_notice(session.language().say(
            "The Kyrgyz law decides, with two changes: a tie is left open, and all ballots stand for the voters who \
             took part.",
        ));
    }
    let sample = arguments.sample.map(|size| inbox.draw_sample(size)).transpose().map_err(library_error)?;
    given.iter().try_for_each(|sample| inbox.adopt_sample(sample)).map_err(library_error)?;
    let invitations = match &earlier {
        Some(earlier) => adopt_people(&inbox, earlier, session).map(|()| Vec::new())?,
        None => inbox.invite(&[Invitee::new(Role::Coordinator)], None).map_err(library_error)?,
    };
    let ballots = inbox.election().definition().constituencies();
    let closing_times = inbox.election().definition().stations().values().map(|station| station.closes_ms);
    let closes_ms = closing_times.max().unwrap_or(0);
    if closes_ms < inbox.platform().clock.now_ms() {
        session.print_notice(session.language().say(
            "Warning: this election is over, so no count will be held back. If the day is wrong, delete the folder and \
             create the inbox again.",
        ));
    }
    let created = NewInbox {
        stations,
        constituencies: ballots.len(),
        candidates: ballots.iter().map(|ballot| ballot.candidates.len()).sum(),
        closes_ms,
        coordinator_link: invitations.into_iter().map(|invitation| invitation.link).next(),
        sample: sample.as_ref().map(|sample| SampleOutput::new(sample, inbox.election().definition())),
    };
    Ok((inbox, created))
}

/// Returns the counting rule, unless the Kyrgyz law supplies it.
fn find_own_rule(arguments: &InboxCreateArgs) -> Option<&str> {
    arguments.rule.as_deref().filter(|rule| *rule != KYRGYZ_LAW)
}

/// Fails with every fact that the options leave open. The Kyrgyz law supplies all of them.
fn require_facts(arguments: &InboxCreateArgs) -> CliResult {
    if arguments.rule.is_none() || (find_own_rule(arguments).is_none() && !arguments.parameter.is_empty()) {
        return Err(usage_error!(
            "cli.inbox_needs_rule",
            "say how the winners are determined: --rule kyrgyz-law, which takes no --parameter, for a Kyrgyz \
             presidential or parliamentary election, or else another rule from --help"
        ));
    }
    let Some(rule) = find_own_rule(arguments) else { return Ok(()) };
    let questions = ask_parameters(rule, &arguments.parameter);
    let options =
        [("--ceiling N", arguments.ceiling.is_none()), ("--utc-offset +HH:MM", arguments.utc_offset.is_none())];
    let options: Vec<&str> =
        options.into_iter().filter_map(|(option, is_missing)| is_missing.then_some(option)).collect();
    if questions.is_empty() && options.is_empty() {
        return Ok(());
    }
    Err(localized_error("cli.inbox_needs_facts", |language| {
        let mut lines = vec![language.say("a count under this rule must also state:").to_owned()];
        lines.extend(options.iter().map(|option| format!("  {option}")));
        for one in &questions {
            let text = language.translate_error(&one.message);
            lines.push(format!(
                "  --parameter {}={}\n      {text}",
                one.key.as_deref().unwrap_or_default(),
                one.answers
            ));
        }
        lines.join("\n")
    }))
}

fn read_sample(path: &Path, plan: &ElectionPlan, disk: &Arc<dyn Disk>) -> Result<Sample, Failure> {
    let sample = Sample::from_bytes(read_file(disk, path, SAMPLE_BYTES_MAX)?, None)
        .map_err(|error| invalid_file(path, error))?;
    tamga_inbox::check_sample(&sample, plan.definition()).map_err(|error| invalid_file(path, error))?;
    Ok(sample)
}

fn adopt_people(inbox: &Inbox, earlier: &Inbox, session: &Session) -> CliResult {
    let lost = inbox.adopt_people(earlier).map_err(library_error)?;
    if !lost.is_empty() {
        let stations = list_stations(earlier.election().definition(), &lost);
        session.print_notice(&say!(
            session.language(),
            "Warning: these volunteers' stations are not in the new list: {stations}",
            stations
        ));
    }
    Ok(())
}

/// Shows the names on each ballot, and what looks unintended about them.
fn report_ballots(plan: &ElectionPlan, session: &Session) {
    let language = session.language();
    for ballot in plan.definition().constituencies().iter().filter(|_| !session.is_json()) {
        let names: Vec<_> = ballot.candidates.iter().map(|one| candidate_name(one, language)).collect();
        session.print_notice(&say!(
            language,
            "Ballot {number}: {names}",
            number = ballot.number,
            names = names.join("; ")
        ));
    }
    for notice in plan.notices().iter().filter(|notice| notice.file == CONSTITUENCIES_FILE) {
        session.print_notice(&say!(language, "WARNING: {warning}", warning = language.translate_error(&notice.what)));
    }
}

/// Reads the two tables, and reports the rows and columns that were left out.
fn import_tables(
    arguments: &InboxCreateArgs,
    stations: &mut TableFile,
    candidates: &mut TableFile,
    session: &Session,
) -> Result<ElectionTemplate, Failure> {
    let read_form = |path: &Path| match path.to_str().and_then(shipped_form) {
        Some(shipped) => Ok(shipped.text.to_owned()),
        None => read_text(&**session.disk(), path, DOCUMENT_BYTES_MAX),
    };
    let mut template = ElectionTemplate::new(arguments.form.as_deref().map(read_form).transpose()?.as_deref());
    template.set_limits(arguments.ceiling, arguments.utc_offset.as_deref()).map_err(library_error)?;
    let has_sex = candidates.input.open().and_then(|mut table| table.has_column(vocabulary::SEX)).unwrap_or(true);
    if !has_sex && find_own_rule(arguments).is_some_and(|rule| rule != "reserved-seats") {
        template.omit_sex();
    }
    let confirmed = &arguments.tables.ignore_column;
    let report = |table: &TableFile| {
        table
            .input
            .reading()
            .describe_notices(session.language())
            .iter()
            .for_each(|line| table.print_notice(line, session))
    };
    let target = ImportTarget::from_files(template.files());
    let ballots = candidates.import(session, |input| {
        let read = |known| read_candidates_for(input.open()?, &known, arguments.seats, confirmed, &target);
        match read(known_constituencies(template.files())) {
            // The first constituency must not inherit the title and the single seat of a presidential election.
            Ok((ballots, _)) if ballots.constituencies > 1 => read(BTreeMap::new()),
            other => other,
        }
    });
    let (ballots, _) = ballots.map_err(|error| report_import_error(NAME, &candidates.path, error, session))?;
    report(candidates);
    template.set_candidates(ballots.file).map_err(library_error)?;
    let target = ImportTarget::from_files(template.files());
    let read = stations.import(session, |input| read_stations_for(input.open()?, confirmed, &target));
    let (list, territories, _) = read.map_err(|error| report_import_error(NAME, &stations.path, error, session))?;
    report(stations);
    let constituency =
        stations.input.reading().columns.into_iter().find(|column| column.role == table::Role::Constituency);
    let is_other = |line: &str| line.strip_prefix("constituency = ").is_some_and(|number| number != "1");
    if let Some(column) = constituency.filter(|_| ballots.constituencies == 1 && list.file.lines().any(is_other)) {
        return Err(usage_error!(
            "cli.stations_in_constituencies",
            "the stations are in several constituencies, but the candidates are not. For one nationwide ballot, leave \
             out the column “{heading}” with --ignore-column",
            heading = column.heading
        ));
    }
    template.set_stations(list.file, territories.map(|territories| territories.file)).map_err(library_error)?;
    Ok(template)
}

/// Returns the files of a valid definition: its main file, and every file that reading it asks for.
fn copy_definition(path: &Path, session: &Session) -> Result<ElectionFiles, Failure> {
    struct Recorder<'a>(DefinitionFolder<'a>, RefCell<ElectionFiles>);
    impl DefinitionSource for Recorder<'_> {
        fn read(&self, name: &str) -> Result<Vec<u8>, String> {
            self.0.read(name).inspect(|bytes| drop(self.1.borrow_mut().insert(name.to_owned(), bytes.clone())))
        }
    }
    if let Some(shipped) = path.to_str().and_then(shipped_election) {
        return Ok(shipped.files.iter().map(|(name, bytes)| ((*name).to_owned(), bytes.to_vec())).collect());
    }
    read_plan(NAME, path, session)?;
    let main = if path.is_dir() { path.join(MAIN_FILE) } else { path.to_owned() };
    let (folder, name) = DefinitionFolder::from_main_file(&**session.disk(), &main);
    let recorder = Recorder(folder, RefCell::default());
    ElectionPlan::read(&recorder, &name).map_err(library_error)?;
    let rename = |(file, bytes)| (if file == name { MAIN_FILE.to_owned() } else { file }, bytes);
    Ok(recorder.1.into_inner().into_iter().map(rename).collect())
}

impl NewInbox {
    pub(super) fn text(&self, language: Language) -> String {
        let Self { stations, constituencies, candidates, closes_ms, coordinator_link: link, sample } = self;
        let lists = say!(
            language,
            "The inbox was created. Stations: {stations}; constituencies: {constituencies}; candidates: {candidates}.",
            stations,
            constituencies,
            candidates
        );
        let day = say!(language, "The last station closes at {time}.", time = time_in_words(*closes_ms));
        let sample = sample.as_ref().map(|sample| sample.text(language) + "\n").unwrap_or_default();
        let advice = match link {
            Some(_) => language.say(
                "This is the coordinator's link. It is shown once and signs in once. Until then it is the key to the \
                 contact details, so open it now:",
            ),
            None => language
                .say("Everybody keeps their link. Serve this folder at the old address, and erase the old inbox."),
        };
        let link = link.as_deref().unwrap_or_default();
        format!("{lists}\n{day}\n{sample}{advice}\n{link}\n")
    }
}

impl SampleOutput {
    fn new(sample: &Sample, definition: &Definition) -> Self {
        Self {
            commitment: sample.commitment(),
            drawn: sample.drawn().to_vec(),
            codes: name_drawn_stations(sample, definition),
        }
    }

    fn text(&self, language: Language) -> String {
        say!(
            language,
            "The sample's stations, which must stay secret until the polls have closed: {stations}\n\
             Publish this digest of the file sample.json before the day: {commitment}",
            stations = self.codes.join(", "),
            commitment = self.commitment
        )
    }
}
