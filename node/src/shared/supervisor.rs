//! Starts and supervises the node's long-lived tasks, each under a name that operators see.
//!
//! | kind | if it panics or ends before shutdown |
//! |---|---|
//! | essential | the node stops and reports the task's name and the reason |
//! | side | it restarts with exponential backoff; `/status` and `tamga_task_failures_total` show the failure |
//!
//! Essential tasks are those that the node's promises depend on: judging, storing, sequencing, forwarding, cosigning
//! and the listeners. A side task can restart at any time, and no promise waits for it. A record that makes the site's
//! lists panic on every node therefore breaks the lists, not the election.
//!
//! [`Supervisor::essential`] takes the task itself, while [`Supervisor::side`] takes a closure that creates it for each
//! start. Both take the [`Stop`] signal after which the task is expected to end. The core's tasks are listed in
//! `core/tasks.rs` and the others in `run/`.

use std::any::Any;
use std::collections::BTreeMap;
use std::future::Future;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tamga_platform::panic_text;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use tamga_server::Stop;

/// The initial delay before a failed non-essential task restarts. The delay doubles with each failure.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// The maximum delay before a failed task restarts. After a task has run this long without failing, the delay resets.
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// How long to wait for a root cause after a task ends unexpectedly. The task may have ended only because something
/// that it depends on has failed.
const OTHER_REASON: Duration = Duration::from_millis(200);

/// A task that resolves to its error message, if any. Boxing avoids compiling tokio's task code again for each task.
type BoxedTask = BoxFuture<'static, Option<String>>;

/// Starts and monitors a node's tasks. Clones share the same state.
#[derive(Debug, Clone, Default)]
pub(crate) struct Supervisor(Arc<SupervisorState>);

#[derive(Debug, Default)]
struct SupervisorState {
    /// The reason this node must stop. Only the first reason is kept.
    fatal: watch::Sender<Option<String>>,
    failed: Mutex<BTreeMap<&'static str, FailureHistory>>,
}

/// A task's return type: `()`, or a result with an error message.
pub(crate) trait TaskResult: Send + 'static {
    /// Returns the error message, if any.
    fn failure(self) -> Option<String>;
}

impl TaskResult for () {
    fn failure(self) -> Option<String> {
        None
    }
}

impl TaskResult for Result<(), String> {
    fn failure(self) -> Option<String> {
        self.err()
    }
}

/// The failure history of a non-essential task, which restarts when it fails.
#[derive(Debug)]
struct FailureHistory {
    times: u64,
    last: String,
    at: Instant,
    paused: bool,
}

/// A report for operators on a non-essential task that has failed since the node started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FailedTask {
    /// The task's name.
    pub name: &'static str,
    /// How many times the task has failed.
    pub failures: u64,
    /// The most recent error.
    pub last_failure: String,
    /// Milliseconds since the most recent failure.
    pub failed_ms: u64,
    /// Whether the task has been restarted since its most recent failure.
    pub running: bool,
}

impl Supervisor {
    /// Spawns a task that the node cannot run without. The handle resolves when the task ends.
    pub(crate) fn essential<E: TaskResult>(
        &self,
        name: &'static str,
        stop: &Stop,
        task: impl Future<Output = E> + Send + 'static,
    ) -> JoinHandle<()> {
        self.spawn_essential(name, stop, task.map(E::failure).boxed())
    }

    fn spawn_essential(&self, name: &'static str, stop: &Stop, task: BoxedTask) -> JoinHandle<()> {
        let supervisor = self.clone();
        let stop = stop.clone();
        tokio::spawn(async move {
            let failure = match failure(task).await {
                Some(failure) => failure,
                None if supervisor.is_over(&stop) => return,
                None => {
                    sleep(OTHER_REASON).await;
                    if supervisor.is_over(&stop) {
                        return;
                    }
                    ENDED_EARLY.to_owned()
                }
            };
            supervisor.fail(&format!("the task \"{name}\" failed: {failure}"));
        })
    }

    /// Spawns a non-essential task, and restarts it whenever it fails. The returned handle resolves when the task stops
    /// permanently at shutdown.
    pub(crate) fn side<E: TaskResult, F: Future<Output = E> + Send + 'static>(
        &self,
        name: &'static str,
        stop: &Stop,
        mut start: impl FnMut() -> F + Send + 'static,
    ) -> JoinHandle<()> {
        self.spawn_side(name, stop, Box::new(move || start().map(E::failure).boxed()))
    }

    fn spawn_side(
        &self,
        name: &'static str,
        stop: &Stop,
        mut start: Box<dyn FnMut() -> BoxedTask + Send>,
    ) -> JoinHandle<()> {
        let supervisor = self.clone();
        let stop = stop.clone();
        tokio::spawn(async move {
            let mut pause = PAUSE_MIN;
            loop {
                let started = Instant::now();
                let failure = failure(async { start().await }).await;
                if supervisor.is_over(&stop) {
                    return;
                }
                if started.elapsed() >= PAUSE_MAX {
                    pause = PAUSE_MIN;
                }
                supervisor.record_side_failure(name, failure.unwrap_or_else(|| ENDED_EARLY.to_owned()), pause);
                tokio::select! {
                    () = sleep(pause) => {}
                    () = stop.stopped() => return,
                }
                supervisor.mark_restarted(name);
                pause = (pause * 2).min(PAUSE_MAX);
            }
        })
    }

    /// Returns whether tasks are expected to end, because of the stop signal or a fatal error.
    fn is_over(&self, stop: &Stop) -> bool {
        stop.is_signalled() || self.0.fatal.borrow().is_some()
    }

    /// Runs essential work inline in the caller's task, such as judging records in the consensus task. A panic stops
    /// the node and is returned as the error.
    pub(crate) async fn guard<T>(&self, name: &'static str, work: impl Future<Output = T>) -> Result<T, String> {
        AssertUnwindSafe(work).catch_unwind().await.map_err(|panic| {
            let what = format!("the task \"{name}\" failed: {}", describe_panic(panic.as_ref()));
            self.fail(&what);
            what
        })
    }

    /// Runs a non-essential task's final work during shutdown. A panic is only logged.
    pub(crate) async fn last(&self, name: &'static str, work: impl Future<Output = ()>) {
        if let Err(panic) = AssertUnwindSafe(work).catch_unwind().await {
            tracing::error!(
                task = name,
                what = describe_panic(panic.as_ref()),
                "a background task failed during shutdown"
            );
        }
    }

    /// Reports a fatal error, which stops the node.
    pub(crate) fn fail(&self, what: &str) {
        let first = self.0.fatal.send_if_modified(|fatal| {
            let first = fatal.is_none();
            fatal.get_or_insert_with(|| what.to_owned());
            first
        });
        if first {
            tracing::error!(what, "this node must stop");
        }
    }

    /// Returns the channel that holds the fatal error, or `None` while there is none.
    pub(crate) fn fatal(&self) -> &watch::Sender<Option<String>> {
        &self.0.fatal
    }

    /// Returns the non-essential tasks that have failed since the node started, by name.
    pub(crate) fn failed_tasks(&self) -> Vec<FailedTask> {
        let line = |(name, failed): (&&'static str, &FailureHistory)| FailedTask {
            name,
            failures: failed.times,
            last_failure: failed.last.clone(),
            failed_ms: u64::try_from(failed.at.elapsed().as_millis()).unwrap_or(u64::MAX),
            running: !failed.paused,
        };
        self.failed().iter().map(line).collect()
    }

    fn failed(&self) -> MutexGuard<'_, BTreeMap<&'static str, FailureHistory>> {
        self.0.failed.lock()
    }

    fn record_side_failure(&self, name: &'static str, what: String, pause: Duration) {
        tracing::error!(
            task = name,
            what,
            pause_s = pause.as_secs(),
            "a background task failed; restarting it after a pause"
        );
        metrics::counter!("tamga_task_failures_total", "task" => name).increment(1);
        let mut failed = self.failed();
        let times = failed.get(name).map_or(0, |before| before.times) + 1;
        failed.insert(name, FailureHistory { times, last: what, at: Instant::now(), paused: true });
    }

    fn mark_restarted(&self, name: &'static str) {
        if let Some(failed) = self.failed().get_mut(name) {
            failed.paused = false;
        }
    }
}

/// The failure message for a task that ended early without an error.
const ENDED_EARLY: &str = "it ended although nobody had told it to; please report this";

/// Runs a task to completion and returns its panic or error message, if any.
async fn failure(task: impl Future<Output = Option<String>>) -> Option<String> {
    AssertUnwindSafe(task).catch_unwind().await.unwrap_or_else(|panic| Some(describe_panic(panic.as_ref())))
}

fn describe_panic(panic: &(dyn Any + Send)) -> String {
    format!("it panicked: {}; please report this", panic_text(panic))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;
    use tamga_server::Stopper;

    fn leaf_is_good(leaf: u64) -> bool {
        leaf != 7
    }

    #[tokio::test(start_paused = true)]
    async fn essential_task_that_exits_early_stops_the_node_and_is_named() {
        let (stopper, stop) = Stopper::new();
        let panicked = Supervisor::default();
        let judging = async { assert!(leaf_is_good(7), "leaf 7") };
        panicked.essential("judge", &stop, judging).await.unwrap();
        let fatal = panicked.fatal().borrow().clone().unwrap();
        assert!(fatal.contains("\"judge\" failed: it panicked: leaf 7"), "{fatal}");
        let quiet = Supervisor::default();
        quiet.essential("store", &stop, async {}).await.unwrap();
        let fatal = quiet.fatal().borrow().clone().unwrap();
        assert!(fatal.contains("\"store\" failed: it ended"), "{fatal}");

        let outspoken = Supervisor::default();
        outspoken.essential("outbox", &stop, async { Err("no room".to_owned()) }).await.unwrap();
        assert_eq!(outspoken.fatal().borrow().as_deref(), Some("the task \"outbox\" failed: no room"));

        // The root cause takes precedence, even if it is reported slightly later.
        let caused = Supervisor::default();
        let task = caused.essential("forwarding", &stop, async {});
        tokio::task::yield_now().await;
        caused.fail("the disk is gone");
        task.await.unwrap();
        assert_eq!(caused.fatal().borrow().as_deref(), Some("the disk is gone"));

        let orderly = Supervisor::default();
        let task = orderly.essential("cosigning", &stop, stop.stopped());
        stopper.stop();
        task.await.unwrap();
        assert_eq!(*orderly.fatal().borrow(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn side_task_restarts_with_backoff_while_the_node_keeps_running() {
        let (supervisor, (stopper, stop)) = (Supervisor::default(), Stopper::new());
        let starts = Arc::new(AtomicU32::new(0));
        let counted = Arc::clone(&starts);
        let until = stop.clone();
        let began = Instant::now();
        let task = supervisor.side("lists", &stop, move || {
            let start = counted.fetch_add(1, Ordering::Relaxed) + 1;
            let until = until.stopped();
            async move {
                assert!(start > 3, "start {start}");
                until.await;
            }
        });
        while starts.load(Ordering::Relaxed) < 4 {
            sleep(Duration::from_millis(100)).await;
        }
        // 1, 2 and 4 seconds.
        assert!(began.elapsed() >= Duration::from_secs(7) && began.elapsed() < Duration::from_secs(8));
        let failed = supervisor.failed_tasks();
        assert_eq!((failed.len(), failed[0].name, failed[0].failures, failed[0].running), (1, "lists", 3, true));
        assert!(failed[0].last_failure.starts_with("it panicked: start 3"), "{failed:?}");
        assert_eq!(*supervisor.fatal().borrow(), None);
        stopper.stop();
        task.await.unwrap();
        assert_eq!(starts.load(Ordering::Relaxed), 4);
    }
}
