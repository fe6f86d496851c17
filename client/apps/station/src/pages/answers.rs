//! The desk's most recent answers, so that a page or a device can name the one that it means.
//!
//! Several tabs and an identification device may share one desk. "The ballot was not handed out" must apply to the
//! voter whose answer the clerk is looking at, who need not be the last one that the desk has seen.

use super::PageState;
use crate::admission::{AnswerSubject, Asker};
use crate::{DeskAnswer, DeskError};
use std::collections::VecDeque;
use std::sync::{MutexGuard, PoisonError};
use tamga_ledger::ids::RollLeaf;
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_platform::entropy::random_bytes;

/// How many recent identification results the desk remembers. A browser page that shows an older result can no longer
/// be used to make changes.
const ANSWERS_MAX: usize = 8;
/// How many trailing digits of the personal number are shown with the desk's answer, to tell voters apart.
const LABEL_DIGITS: usize = 3;
const ID_BYTES: usize = 8;

/// Whether a voter's ballot was handed out, as reported by the clerk or the identification device.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BallotState {
    Unconfirmed,
    HandedOut,
    NotHandedOut,
    /// It is too late to record whether a ballot was handed out for this identification. Either the voter has since
    /// been identified again, or the members have signed a report that makes the ballot's status final.
    Superseded,
}

/// The kind of client that asked for an identification.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestOrigin<'a> {
    Browser,
    /// The device API, with the name that the device has given its request, if any.
    Device(Option<&'a str>),
}

/// The desk's answer to one attempt to identify a voter. Each answer has its own id and label, so that answers can be
/// told apart.
#[derive(Clone)]
pub(super) struct LoggedAnswer {
    /// The answer's id. It is random, so that a browser page loaded before a restart cannot refer to an answer given
    /// after the restart. If a device has named its request, the id is derived from that name.
    pub(super) id: String,
    /// The answer's serial number, counted from 1 since the program started.
    pub(super) serial: u64,
    pub(super) at_ms: u64,
    /// The last digits of the personal number; empty if the input was not a personal number.
    pub(super) last_digits: String,
    /// The voter's name, if the station's own list has it.
    pub(super) name: Option<String>,
    pub(super) answer: DeskAnswer,
    pub(super) state: BallotState,
    /// The serial number of an earlier, unconfirmed answer that said to give this voter a ballot, if the log has it.
    pub(super) repeats: Option<u64>,
    subject: Option<AnswerSubject>,
}

impl LoggedAnswer {
    /// Returns the voter if the desk answered that they have already voted. The voter may dispute that answer.
    /// Another desk's voter counts too, because only desk 1 can file cases.
    pub(super) fn disputable_voter(&self) -> Option<RollLeaf> {
        let has_voted = matches!(
            self.answer,
            DeskAnswer::HadBallot { .. }
                | DeskAnswer::Elsewhere
                | DeskAnswer::SeePaperList { .. }
                | DeskAnswer::OtherDesk(_)
        );
        self.subject.filter(|_| has_voted).map(|subject| subject.voter)
    }

    pub(super) fn voter(&self) -> Option<RollLeaf> {
        self.subject.map(|subject| subject.voter)
    }

    /// Returns `true` if staff can still record whether this identified voter received a ballot.
    pub(super) fn controls_ballot(&self) -> bool {
        matches!(self.state, BallotState::Unconfirmed | BallotState::HandedOut)
            && self.subject.is_some_and(|subject| subject.holds_ballot)
    }
}

/// The desk's most recent answers to identification requests, oldest first.
#[derive(Default)]
pub(super) struct AnswerLog {
    answers: VecDeque<LoggedAnswer>,
    /// The serial number of the newest identification request, which may not have been answered yet.
    newest_serial: u64,
    last_for_device: Option<String>,
}

impl AnswerLog {
    pub(super) fn get(&self, id: &str) -> Option<&LoggedAnswer> {
        self.answers.iter().find(|logged| logged.id == id)
    }

    /// Returns the answer to the newest request, or `None` while the desk is still working on it.
    pub(super) fn current(&self) -> Option<&LoggedAnswer> {
        self.answers.iter().find(|logged| logged.serial == self.newest_serial)
    }

    /// Returns the id of the most recent answer that the desk sent to the identification device about a voter.
    pub(super) fn last_for_device(&self) -> Option<String> {
        self.last_for_device.clone()
    }

    fn next_serial(&mut self) -> u64 {
        self.newest_serial += 1;
        self.newest_serial
    }

    /// Notes the clerk's statement that the voter of answer `id` has not received a ballot yet.
    pub(super) fn allow_repeat(&mut self, id: &str) {
        for logged in self.answers.iter_mut().filter(|logged| logged.id == id) {
            logged.answer = logged.answer.without_doubt();
        }
    }

    fn push(&mut self, mut new: LoggedAnswer) {
        if new.controls_ballot() {
            for older in self.answers.iter_mut().filter(|older| older.subject == new.subject) {
                if older.state == BallotState::Unconfirmed {
                    new.repeats = if older.answer.is_ballot() { Some(older.serial) } else { older.repeats };
                }
                older.state = BallotState::Superseded;
            }
        }
        self.answers.retain(|older| older.id != new.id);
        if self.answers.len() == ANSWERS_MAX {
            self.answers.pop_front();
        }
        self.answers.push_back(new);
    }
}

impl PageState {
    pub(super) fn answers(&self) -> MutexGuard<'_, AnswerLog> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Identifies the voter whose number was typed or whose document was scanned, and logs the desk's answer.
    pub(super) async fn identify(
        &self,
        input: &str,
        method: Code<IdentificationMethod>,
        origin: RequestOrigin<'_>,
    ) -> LoggedAnswer {
        let serial = self.answers().next_serial();
        let id = match origin {
            RequestOrigin::Device(Some(name)) => hex::encode(&blake3::hash(name.as_bytes()).as_bytes()[..ID_BYTES]),
            RequestOrigin::Device(None) | RequestOrigin::Browser => self.new_answer_id(),
        };
        let asker = match origin {
            RequestOrigin::Browser => Asker::Clerk,
            RequestOrigin::Device(name) => Asker::Device { id: &id, is_named: name.is_some() },
        };
        let logged = match self.desk().admission().read_number(input).map(|reading| reading.number) {
            Err(answer) => self.new_answer(id, serial, answer),
            Ok(number) => {
                let (answer, subject) = self.desk().admission().identify_subject(&number, method, asker).await;
                let digits = zeroize::Zeroizing::new(number.to_text());
                let last_digits = digits.chars().skip(digits.len().saturating_sub(LABEL_DIGITS)).collect();
                let name = self.desk().admission().listed_name(&number);
                LoggedAnswer { last_digits, name, subject, ..self.new_answer(id, serial, answer) }
            }
        };
        let mut log = self.answers();
        log.push(logged.clone());
        if origin != RequestOrigin::Browser && logged.subject.is_some() {
            log.last_for_device = Some(logged.id.clone());
        }
        logged
    }

    /// Adds a failure, such as a disk error, to the desk's log of identification results, so that the page displays it
    /// prominently. Returns the id of the new log entry.
    pub(super) fn log_failure(&self, failure: DeskAnswer) -> String {
        let serial = self.answers().next_serial();
        let logged = self.new_answer(self.new_answer_id(), serial, failure);
        self.answers().push(logged.clone());
        logged.id
    }

    fn new_answer_id(&self) -> String {
        hex::encode(random_bytes::<ID_BYTES>(self.desk().context().entropy()))
    }

    fn new_answer(&self, id: String, serial: u64, answer: DeskAnswer) -> LoggedAnswer {
        LoggedAnswer {
            id,
            serial,
            at_ms: self.desk().now_ms(),
            last_digits: String::new(),
            name: None,
            answer,
            state: BallotState::Unconfirmed,
            repeats: None,
            subject: None,
        }
    }

    /// Records whether a voter received a ballot. `id` identifies the desk's logged answer for that voter. Returns
    /// whether the stored status now matches `handed_out`. Does nothing if `id` is unknown or the ballot status can no
    /// longer be changed.
    pub(super) async fn record_ballot(&self, id: &str, handed_out: bool) -> Result<bool, DeskError> {
        // Wait for any identification in progress first: it may supersede this answer.
        let mut last_announced = self.desk().admission().lock_last_announced().await;
        let mut log = self.answers();
        let Some(logged) = log.answers.iter_mut().find(|logged| logged.id == id) else {
            return self.desk().admission().record_device_ballot(&mut last_announced, id, handed_out);
        };
        let state = if handed_out { BallotState::HandedOut } else { BallotState::NotHandedOut };
        if let Some(subject) = logged.subject.filter(|_| logged.controls_ballot()) {
            let is_recorded = self.desk().admission().record_ballot(&mut last_announced, subject.voter, handed_out)?;
            logged.state = if is_recorded { state } else { BallotState::Superseded };
        }
        Ok(logged.state == state)
    }
}
