//! Runs a workflow for a page, and returns everything that a terminal would have shown or asked.

use super::concurrent::lock;
use super::error::{Failure, library_error};
use super::session::{Frontend, ProgressBar, Question, Session};
use std::io;
use std::mem::take;
use std::sync::{Arc, Mutex};
use tamga_verify::report::HtmlReport;
use tamga_words::Language;
use zeroize::Zeroizing;

/// A workflow's result, with what its user must see.
#[must_use = "the user must see the notices and the question"]
pub struct Outcome<T> {
    pub result: Result<T, Failure>,
    /// The result in words.
    pub report: String,
    /// The result for printing, if the workflow has such a report.
    pub page: Option<HtmlReport>,
    /// The warnings. A server that did not answer is only named if the workflow has failed: a page keeps these long
    /// after that server has come back, or has been removed.
    pub notices: Vec<String>,
    /// The question at which the workflow stopped. Run it again once the user has confirmed the effect.
    pub question: Option<Question>,
}

impl<T> Outcome<T> {
    /// Runs `workflow`. `confirmed` is the effect to which the user has agreed, in the words of an earlier question.
    pub fn collect(
        language: Language,
        confirmed: Option<&str>,
        workflow: impl FnOnce(&Session) -> Result<T, Failure>,
    ) -> Self {
        let collector = Arc::new(Collector { confirmed: confirmed.map(str::to_owned), ..Collector::default() });
        let session = Session::new(false, language, Arc::<Collector>::clone(&collector));
        let result = workflow(&session);
        let report = lock(&collector.report).join("\n");
        let mut notices = take(&mut *lock(&collector.notices));
        if result.is_err() {
            notices.append(&mut lock(&collector.server_problems));
        }
        let question = lock(&collector.question).take();
        let page = lock(&collector.page).take();
        Self { result, report, page, notices, question }
    }
}

impl Failure {
    /// Gives a failure that has only been described in `report` that text as its message.
    pub fn with_report(self, report: &str) -> Self {
        if matches!(self, Self::Reported(_)) { library_error(report.to_owned()) } else { self }
    }
}

impl Session {
    /// Returns a session that shows nothing, for reading that has nothing to report but its progress.
    pub(crate) fn silent() -> Self {
        Self::new(true, Language::En, Arc::new(Collector::default()))
    }
}

#[derive(Default)]
struct Collector {
    confirmed: Option<String>,
    report: Mutex<Vec<String>>,
    page: Mutex<Option<HtmlReport>>,
    notices: Mutex<Vec<String>>,
    server_problems: Mutex<Vec<String>>,
    question: Mutex<Option<Question>>,
}

impl Frontend for Collector {
    fn show_report(&self, text: &str) {
        lock(&self.report).push(text.to_owned());
    }

    fn takes_pages(&self) -> bool {
        true
    }

    fn show_page(&self, page: HtmlReport) {
        *lock(&self.page) = Some(page);
    }

    fn show_notice(&self, text: &str) {
        lock(&self.notices).push(text.strip_prefix("tamga: ").unwrap_or(text).to_owned());
    }

    fn show_server_problem(&self, text: &str) {
        lock(&self.server_problems).push(text.to_owned());
    }

    fn show_progress(&self, _: &'static str) -> ProgressBar {
        ProgressBar::hidden()
    }

    fn is_interactive(&self) -> bool {
        true
    }

    fn ask(&self, question: &Question, _: Language) -> io::Result<Zeroizing<String>> {
        if matches!(question, Question::Confirm { effect } if self.confirmed.as_ref() == Some(effect)) {
            return Ok(Zeroizing::new("yes".to_owned()));
        }
        *lock(&self.question) = Some(question.clone());
        Ok(Zeroizing::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::confirm::confirm;

    #[test]
    fn silent_server_is_only_named_if_the_workflow_fails() {
        for has_failed in [false, true] {
            let outcome = Outcome::collect(Language::En, None, |session| {
                session.print_server_problem("a node did not answer");
                if has_failed { Err(library_error("no node answers".to_owned())) } else { Ok(()) }
            });
            assert_eq!(outcome.notices.len(), usize::from(has_failed));
        }
    }

    #[test]
    fn a_workflow_keeps_its_notices_and_stops_until_this_very_effect_is_confirmed() {
        for (confirmed, is_asked) in [(None, true), (Some("1 roll is empty"), true), (Some("2 rolls are empty"), false)]
        {
            let outcome = Outcome::collect(Language::En, confirmed, |session| {
                session.print_notice("tamga: a warning");
                confirm(false, "2 rolls are empty", session)
            });
            assert_eq!(outcome.notices, ["a warning"]);
            assert_eq!(outcome.result.is_err(), is_asked);
            assert_eq!(
                outcome.question,
                is_asked.then(|| Question::Confirm { effect: "2 rolls are empty".to_owned() })
            );
        }
    }
}
