//! Each role's steps, and the jobs that carry them out.
//!
//! | module | steps |
//! |---|---|
//! | `round` | none: it has one round's files, commands and form fields |
//! | `definition` | the commission defines the election, a correction, a second round or a repeat election |
//! | `succession` | how the rounds follow each other; pausing and stopping a corrected round's services |
//! | `template` | none: it has the built-in rules of a presidential and a parliamentary election |
//! | `founding` | an organisation's keys, key card and signature; the draft and the genesis record |
//! | `server` | a node; on the commission's server also the invitations and the enrolment service |
//! | `registry` | the roll, and the registry service |
//! | `replacement` | a new node in place of a lost one |
//! | `common` | pinning the election, requesting a key, the console, the holder's page and the archive |

mod common;
mod definition;
mod founding;
mod registry;
mod replacement;
mod round;
mod server;
mod succession;
mod template;
mod voters_encoding;

pub(super) use common::refresh_pins;
pub(super) use server::{change_invitations, render_invitations};

use super::party::{ROUNDS, Role};
use super::{Office, write};
use maud::{Html, html};
use round::{Remarks, Round, read_text};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tamga_web::{FormData, language_code};
use tamga_words::Language;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, describe_failure};
use tamga_workflows::support::session::Question;

/// The field of a rejected form that holds the effect which the user must confirm.
pub(super) const QUESTION_FIELD: &str = "question";
/// How long an automatic step rests after it has failed.
const RETRY_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    /// The step needs something from another step or party.
    Waiting,
    /// The step can be taken, and needs nobody's input.
    Automatic,
    Due,
    /// The step can be taken, but nobody is asked to.
    Optional,
    Running,
    Done,
}

/// A step as the page shows it.
pub(super) struct Card {
    pub(super) status: Status,
    /// The step's result, or the reason why it waits.
    pub(super) text: Html,
    /// The fields and the button that take the step, or take it again.
    pub(super) fields: Option<Html>,
}

impl Card {
    fn waiting(reason: &str) -> Self {
        Self { status: Status::Waiting, text: html! { @if !reason.is_empty() { p.hint { (reason) } } }, fields: None }
    }

    fn automatic() -> Self {
        Self { status: Status::Automatic, text: html! {}, fields: None }
    }

    fn due(fields: Html) -> Self {
        Self { status: Status::Due, text: html! {}, fields: Some(fields) }
    }

    const fn done(text: Html) -> Self {
        Self { status: Status::Done, text, fields: None }
    }
}

struct Step {
    id: &'static str,
    title: fn(Language) -> &'static str,
    /// Works out the step's status from the files. The form is the last one that was rejected, or a blank one.
    show: fn(&Round<'_>, &FormData) -> Card,
    /// Takes the step. It returns `Ok` without doing anything after it has rejected a field.
    take: fn(&Round<'_>, &mut FormData) -> CliResult,
}

fn list_steps(round: &Round<'_>) -> Vec<&'static Step> {
    let is_first = round.number == 1;
    let is_commission = round.is_commission();
    // Until the commission defines another round, there is nothing else to show of it.
    if !is_first && (!round.is_defined() || round.is_abandoned()) {
        let may_define = is_commission && definition::plan_succession(round).is_some();
        return if may_define { vec![&definition::DEFINE] } else { Vec::new() };
    }
    let hosts = round.office.exchange.is_some();
    let steps: &[(&'static Step, bool)] = match round.role() {
        Role::Server { .. } => &[
            (&server::CREATE_NODE, true),
            (&common::PIN, true),
            (&replacement::NEW_NODE, replacement::is_offered(round)),
            (&server::START_NODE, true),
            (&server::ENROLMENT, hosts),
            (&succession::PAUSE, succession::concerns_pause(round)),
        ],
        Role::Organisation(_) if founding::has_taken_over(round) => &[
            (&founding::KEYS, is_first),
            (&common::PIN, true),
            (&common::CONSOLE, true),
            (&replacement::DECIDE, replacement::is_requested(round)),
            (&common::REVOCATIONS, !is_first),
            (&common::ARCHIVE, true),
        ],
        Role::Organisation(_) => &[
            (&founding::KEYS, is_first),
            (&definition::DEFINE, is_commission),
            (&founding::CARD, true),
            (&founding::DRAFT, is_commission),
            (&founding::SIGN, true),
            (&founding::GENESIS, true),
            (&definition::SUBMIT, is_commission),
            (&common::CONSOLE, true),
            (&replacement::DECIDE, replacement::is_requested(round)),
            (&common::REVOCATIONS, !is_first),
            (&common::ARCHIVE, true),
        ],
        // A replaced ledger only keeps its nodes, its enrolment service and the organisations' consoles.
        Role::Registry if round.is_replaced() => &[(&succession::RETIRE, round.id().is_some())],
        Role::Holder(_) | Role::District { .. } if round.is_replaced() => &[],
        Role::Holder(_) => &[(&common::PIN, true), (&common::KEY, true), (&common::HOLDER_PAGE, true)],
        Role::District { .. } => {
            &[(&common::PIN, true), (&common::KEY, common::needs_key(round)), (&common::CONSOLE, true)]
        }
        Role::Registry => &[
            (&common::PIN, true),
            (&common::KEY, common::needs_key(round)),
            (&registry::IMPORT, true),
            (&registry::SUBMIT, true),
            (&registry::SERVE, true),
        ],
    };
    steps.iter().filter(|(_, applies)| *applies).map(|(step, _)| *step).collect()
}

/// A step's round and id.
type StepKey = (u8, &'static str);

enum Job {
    Running,
    /// Holds the form with its errors, and without its passphrases.
    Failed(FormData, Instant),
}

/// The steps that are being taken, or have failed.
#[derive(Default)]
pub(super) struct Jobs(Mutex<BTreeMap<StepKey, Job>>);

/// A step of one round, ready to be rendered.
pub(super) struct ShownStep {
    pub(super) round: u8,
    /// The round's title.
    pub(super) heading: String,
    pub(super) id: &'static str,
    pub(super) title: &'static str,
    pub(super) card: Card,
    /// The warnings from the last time that the step was taken.
    pub(super) notices: String,
    pub(super) form: FormData,
}

/// Returns the steps of all rounds, in order.
pub(super) fn show_steps(office: &Office, language: Language) -> Vec<ShownStep> {
    let mut shown = Vec::new();
    for round in ROUNDS.map(|number| Round::new(office, number, language)) {
        for step in list_steps(&round) {
            let succession = round.succession().or_else(|| definition::plan_succession(&round));
            let form = match lock(&office.jobs.0).get(&(round.number, step.id)) {
                Some(Job::Running) => None,
                Some(Job::Failed(form, _)) => Some(form.clone()),
                None => Some(FormData::default()),
            };
            let running = || Card { status: Status::Running, ..Card::waiting(language.say("Working")) };
            let card = form.as_ref().map_or_else(running, |form| (step.show)(&round, form));
            let form = form.unwrap_or_default();
            let notices = read_text(&round.path(step.id).with_extension("notices"));
            shown.push(ShownStep {
                round: round.number,
                heading: round.describe(succession.map(|succession| succession.kind)),
                id: step.id,
                title: (step.title)(language),
                card,
                notices,
                form,
            });
        }
    }
    shown
}

pub(super) fn start_automatic_steps(office: &Arc<Office>) {
    let language = Language::ALL.into_iter().find(|one| language_code(*one) == office.settings.language);
    let language = language.unwrap_or(Language::En);
    for round in ROUNDS.map(|number| Round::new(office, number, language)) {
        for step in list_steps(&round) {
            let is_resting = match lock(&office.jobs.0).get(&(round.number, step.id)) {
                Some(Job::Failed(_, since)) => since.elapsed() < RETRY_AFTER,
                job => job.is_some(),
            };
            if !is_resting && (step.show)(&round, &FormData::default()).status == Status::Automatic {
                start_job(office, round.number, step, FormData::default(), language);
            }
        }
    }
}

/// Takes the step that a submitted form names, if the page offers its form now.
pub(super) fn submit_step(office: &Arc<Office>, form: FormData, language: Language) -> Option<JoinHandle<()>> {
    let number = form.text("round").parse().ok().filter(|number| ROUNDS.contains(number));
    let round = Round::new(office, number.unwrap_or(1), language);
    let step = list_steps(&round).into_iter().find(|step| step.id == form.text("step"))?;
    (step.show)(&round, &FormData::default()).fields?;
    start_job(office, round.number, step, form, language)
}

/// Takes a step on a thread of its own, unless it is being taken already.
fn start_job(
    office: &Arc<Office>,
    number: u8,
    step: &'static Step,
    mut form: FormData,
    language: Language,
) -> Option<JoinHandle<()>> {
    let key = (number, step.id);
    if matches!(lock(&office.jobs.0).insert(key, Job::Running), Some(Job::Running)) {
        return None;
    }
    let office = Arc::clone(office);
    Some(std::thread::spawn(move || {
        take_step(&Round::new(&office, number, language), step, &mut form);
        round::PASSPHRASE_FIELDS.iter().for_each(|name| form.set(name, ""));
        form.discard_files();
        let mut jobs = lock(&office.jobs.0);
        match form.has_errors() {
            true => jobs.insert(key, Job::Failed(form, Instant::now())),
            false => jobs.remove(&key),
        };
    }))
}

/// Takes a step, and saves its notices. A failure or a question rejects the form.
fn take_step(round: &Round<'_>, step: &Step, form: &mut FormData) {
    let mut result = (step.take)(round, form);
    let Remarks { notices, question } = std::mem::take(&mut *lock(&round.remarks));
    let path = round.path(step.id).with_extension("notices");
    let notices = notices.join("\n");
    if notices != read_text(&path) {
        result = result.and(write(&path, notices));
    }
    match (result, question) {
        (Ok(()), _) => {}
        (Err(_), Some(Question::Confirm { effect })) => {
            form.reject("", &effect);
            form.set(QUESTION_FIELD, effect);
        }
        (Err(failure), _) => form.reject("", describe_failure(&failure, round.language)),
    }
}
