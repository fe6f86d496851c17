//! The error that ends a run.

/// The reason a run cannot continue. It is only printed, unless a caller recognises its type and tries again.
pub type RunError = Box<dyn std::error::Error + Send + Sync>;

/// The outcome of a step of a run.
pub type RunResult<T = ()> = Result<T, RunError>;

/// A step came before what it depends on. This is never caused by the cluster.
#[derive(Debug, thiserror::Error)]
#[error("the simulation is out of order: {0}")]
pub struct OutOfOrder(pub &'static str);

/// Returns a function that prefixes an I/O error with the operation that failed.
pub fn io_error(what: impl Into<String>) -> impl FnOnce(std::io::Error) -> RunError {
    let what = what.into();
    move |source| format!("{what}: {source}").into()
}
