//! Delivers alarms as JSON objects to a webhook (by POST) or a command (on its standard input). Delivery never blocks
//! monitoring. A failure is reported and not retried.

use std::io::Write as _;
use std::process::Stdio;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;
use tamga_client::monitor::Alarm;
use tamga_client::source::strict_agent;
use tamga_platform::process::shell_command;

/// How long a webhook may take.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Hooks {
    alarms: Sender<String>,
    worker: JoinHandle<()>,
}

impl Hooks {
    pub(super) fn new(webhook: Option<&str>, command: Option<String>) -> Result<Self, String> {
        if webhook.is_some_and(|url| !url.starts_with("http://") && !url.starts_with("https://")) {
            return Err("--webhook takes an address that begins with https:// or http://".to_owned());
        }
        // Only the TLS certificate authenticates the recipient, so it must be checked strictly.
        let webhook = webhook.map(|url| strict_agent(url, TIMEOUT)).transpose()?;
        let post = move |alarm: &str| {
            let Some((agent, url)) = &webhook else { return Ok(()) };
            let sent = agent.post(url).header("content-type", "application/json").send(alarm.as_bytes());
            let response = sent.map_err(|error| error.to_string())?;
            // Redirects are not followed, so the alarm has not arrived.
            match response.headers().get("location").filter(|_| response.status().is_redirection()) {
                Some(location) => Err(format!("it redirects to {location:?}")),
                None => Ok(()),
            }
        };
        let (alarms, due) = channel::<String>();
        let worker = std::thread::spawn(move || {
            for alarm in due {
                if let Err(error) = post(&alarm) {
                    let _ = writeln!(std::io::stderr(), "the webhook was not told: {error}");
                }
                if let Some(command) = &command
                    && let Err(error) = execute(command, &alarm)
                {
                    let _ = writeln!(std::io::stderr(), "the command was not run: {error}");
                }
            }
        });
        Ok(Self { alarms, worker })
    }

    pub(super) fn notify(&self, alarm: &Alarm) {
        if let Ok(text) = serde_json::to_string(alarm) {
            // Sending cannot fail, because the delivery thread runs until shutdown.
            let _ = self.alarms.send(text);
        }
    }

    /// Waits until all queued alarms have been delivered.
    pub(super) fn finish(self) {
        drop(self.alarms);
        let _ = self.worker.join();
    }
}

fn execute(command: &str, alarm: &str) -> std::io::Result<()> {
    let mut child = shell_command(command).stdin(Stdio::piped()).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // It is not an error if the command ignores its input.
        let _ = input.write_all(alarm.as_bytes());
    }
    child.wait().map(drop)
}
