//! Delivers alarms as JSON objects to a webhook (by POST) and a command (on its standard input).
//!
//! Each recipient has its own queue and thread, so it holds up neither the other one nor the monitor. A failed delivery
//! is repeated with growing pauses, and by the next run.

use super::super::args::WatchArgs;
use crate::support::error::{Failure, library_error};
use serde::Serialize;
use std::io::{self, Write as _};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tamga_platform::disk::Disk;
use tamga_platform::process::shell_command;
use tamga_verify::monitor::AlarmQueue;
use tamga_verify::source::strict_agent;

const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(10);
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
/// How long one pass over a queue may spend on failures. This bounds a single run whose recipient hangs.
const FAILURES_TIME_MAX: Duration = Duration::from_secs(10);
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(300);
const CHECK_EXIT_EVERY: Duration = Duration::from_millis(20);

/// A recipient whose last delivery failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct DeliveryFailure {
    recipient: &'static str,
    /// The number of alarms that wait.
    alarms: usize,
    error: String,
}

impl std::fmt::Display for DeliveryFailure {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { recipient, alarms, error } = self;
        write!(formatter, "the {recipient} failed: {error}; alarms that will be sent again: {alarms}")
    }
}

/// Delivers an alarm's JSON, or says why that failed.
type SendAlarm = Box<dyn Fn(&str) -> Result<(), String> + Send + Sync>;

struct Recipient {
    name: &'static str,
    queue: Arc<AlarmQueue>,
    send: SendAlarm,
    failure: Mutex<Option<DeliveryFailure>>,
}

impl Recipient {
    /// Delivers the queue whenever `wake` has a message, until its sender is dropped.
    fn run(&self, wake: &Receiver<()>) {
        let mut pause = Duration::MAX;
        while wake.recv_timeout(pause) != Err(RecvTimeoutError::Disconnected) {
            let error = self.deliver_waiting();
            pause = match error {
                None => Duration::MAX,
                Some(_) if pause == Duration::MAX => FIRST_PAUSE,
                Some(_) => PAUSE_MAX.min(pause * 2),
            };
            let failure =
                error.map(|error| DeliveryFailure { recipient: self.name, alarms: self.queue.waiting().len(), error });
            *self.failure.lock().unwrap_or_else(PoisonError::into_inner) = failure;
        }
    }

    /// Tries each waiting alarm once, and returns the last error.
    fn deliver_waiting(&self) -> Option<String> {
        let mut last_error = None;
        let mut lost = Duration::ZERO;
        for alarm in self.queue.waiting() {
            let began = Instant::now();
            let json = serde_json::to_string(&alarm).map_err(|error| error.to_string());
            let sent = json.and_then(|json| (self.send)(&json));
            let saved = self.queue.record_attempt(&alarm, sent.is_ok()).map_err(|error| error.to_string());
            if let Err(error) = sent.and(saved) {
                last_error = Some(error);
                lost += began.elapsed();
                if lost >= FAILURES_TIME_MAX {
                    break;
                }
            }
        }
        last_error
    }
}

/// The recipients of alarms, and their threads.
#[derive(Default)]
pub(super) struct Hooks {
    recipients: Vec<Arc<Recipient>>,
    wakers: Vec<SyncSender<()>>,
    threads: Vec<JoinHandle<()>>,
}

impl Hooks {
    pub(super) fn open(arguments: &WatchArgs, disk: &Arc<dyn Disk>) -> Result<Self, Failure> {
        let mut hooks = Self::default();
        let mut add = |name, send| -> Result<(), Failure> {
            let queue = Arc::new(AlarmQueue::open(Arc::clone(disk), &arguments.state, name).map_err(library_error)?);
            let recipient = Arc::new(Recipient { name, queue, send, failure: Mutex::default() });
            let (waker, wake) = sync_channel(1);
            hooks.recipients.push(Arc::clone(&recipient));
            hooks.wakers.push(waker);
            hooks.threads.push(std::thread::spawn(move || recipient.run(&wake)));
            Ok(())
        };
        if let Some(url) = &arguments.webhook {
            add("webhook", Box::new(connect_webhook(url).map_err(library_error)?))?;
        }
        if let Some(command) = arguments.command.clone() {
            let send = move |alarm: &str| execute(&command, alarm, COMMAND_TIMEOUT).map_err(|error| error.to_string());
            add("command", Box::new(send))?;
        }
        Ok(hooks)
    }

    pub(super) fn queues(&self) -> Vec<Arc<AlarmQueue>> {
        self.recipients.iter().map(|recipient| Arc::clone(&recipient.queue)).collect()
    }

    /// Has every recipient try its queue now.
    pub(super) fn wake(&self) {
        for waker in &self.wakers {
            // If the channel is full, a further pass is already due.
            let _ = waker.try_send(());
        }
    }

    /// Waits for the deliveries that are due, and ends the threads.
    pub(super) fn finish(&mut self) {
        self.wakers.clear();
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }

    pub(super) fn list_undelivered(&self) -> Vec<DeliveryFailure> {
        let failures = self.recipients.iter().map(|recipient| &recipient.failure);
        failures.filter_map(|failure| failure.lock().unwrap_or_else(PoisonError::into_inner).clone()).collect()
    }
}

/// Returns a function that posts an alarm to `url`.
fn connect_webhook(url: &str) -> Result<impl Fn(&str) -> Result<(), String> + use<>, String> {
    if !url.starts_with("http://") && !url.starts_with("https://") {
        return Err("--webhook takes an address that begins with https:// or http://".to_owned());
    }
    // Only the TLS certificate authenticates the recipient, so it must be checked strictly.
    let (agent, url) = strict_agent(url, WEBHOOK_TIMEOUT)?;
    Ok(move |alarm: &str| {
        let sent = agent.post(&url).header("content-type", "application/json").send(alarm.as_bytes());
        let response = sent.map_err(|error| error.to_string())?;
        match response.headers().get("location") {
            _ if response.status().is_success() => Ok(()),
            // Redirects are not followed, so the alarm has not arrived.
            Some(location) => Err(format!("it redirects to {location:?}")),
            None => Err(format!("status {}", response.status())),
        }
    })
}

/// Runs a command with `alarm` as its input. Fails unless it exits with 0 within `limit`.
fn execute(command: &str, alarm: &str, limit: Duration) -> io::Result<()> {
    let mut command = shell_command(command);
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    let mut child = command.stdin(Stdio::piped()).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        let alarm = alarm.to_owned();
        // The command may ignore its input, so the write may fail or block.
        std::thread::spawn(move || drop(input.write_all(alarm.as_bytes())));
    }
    let began = Instant::now();
    while began.elapsed() < limit {
        match child.try_wait()? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(io::Error::other(status.to_string())),
            None => std::thread::sleep(CHECK_EXIT_EVERY),
        }
    }
    kill_with_children(&mut child)?;
    Err(io::Error::other(format!("it was stopped after {} s", limit.as_secs())))
}

/// Kills a shell and, on Unix, the programs that it started. A hanging pipeline would otherwise pile up processes.
fn kill_with_children(shell: &mut Child) -> io::Result<()> {
    #[cfg(unix)]
    let _ = shell_command(&format!("kill -s KILL -- -{}", shell.id())).status();
    shell.kill()?;
    shell.wait().map(drop)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn hanging_command_is_stopped_and_counts_as_failed() {
        let error = execute("sleep 600 | sleep 600", "{}", Duration::from_millis(100)).unwrap_err();
        assert!(error.to_string().contains("stopped"), "{error}");
    }
}
