//! Practice mode, in which `tamga practice` runs itself and every program that it starts.
//!
//! | in practice mode | so that |
//! |---|---|
//! | [`SystemClock`](crate::clock::SystemClock) is shifted by the offset in a shared file | a button can move election day on |
//! | key files get another format, and each mode refuses those of the other | no key serves both kinds of election |
//! | the ceremony, nodes and readers refuse a real election | no real record gets a practice time |
//! | pages carry a practice banner | nobody mistakes them for real ones |
//!
//! The demo's nodes use [`CLOCK_VARIABLE`] instead. It only shifts the clock and refuses real elections.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// The environment variable that puts a program into practice mode. It holds the path of the clock's file.
pub const VARIABLE: &str = "TAMGA_PRACTICE";
/// The environment variable that shifts a program's clock outside practice mode. It holds the path of the clock's file.
pub const CLOCK_VARIABLE: &str = "TAMGA_REHEARSAL_CLOCK";

/// How long a reading of the clock's file is reused. A node asks for the time several times for each record.
const OFFSET_REUSED_FOR: Duration = Duration::from_millis(20);

static ENTERED: OnceLock<PathBuf> = OnceLock::new();
static INHERITED: LazyLock<Option<PathBuf>> = LazyLock::new(|| read_path(VARIABLE));
static REHEARSAL_CLOCK: LazyLock<Option<PathBuf>> = LazyLock::new(|| read_path(CLOCK_VARIABLE));
/// When the clock's file was last read, and the last offset in it. That keeps the time steady if it is unreadable.
static LAST_OFFSET: Mutex<(Option<Instant>, i64)> = Mutex::new((None, 0));

fn read_path(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Puts this process into practice mode for good, with its clock's offset in `clock_file`.
pub fn enter(clock_file: &Path) {
    ENTERED.get_or_init(|| clock_file.to_owned());
}

/// Returns whether this process is in practice mode.
#[must_use]
pub fn is_active() -> bool {
    ENTERED.get().is_some() || INHERITED.is_some()
}

/// Returns whether this process's clock follows a file. Such a process must refuse a real election.
#[must_use]
pub fn is_clock_shifted() -> bool {
    clock_file().is_some()
}

/// Sets the clock of every program of this practice election to `now_ms`. The clock keeps running from there.
///
/// # Errors
/// Fails outside practice mode, or if the clock's file cannot be written.
pub fn set_clock(now_ms: u64) -> io::Result<()> {
    let file = clock_file().ok_or(io::ErrorKind::Unsupported)?;
    write_clock_offset(file, i128::from(now_ms) - i128::from(crate::clock::real_now_ms()))
}

/// Writes a clock's file, and blocks for a moment until every program that follows it has the new time.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write_clock_offset(file: &Path, offset_ms: i128) -> io::Result<()> {
    // Other processes read the file at any moment, so it is replaced in one step.
    let next = file.with_extension("next");
    std::fs::write(&next, offset_ms.to_string())?;
    std::fs::rename(next, file)?;
    std::thread::sleep(OFFSET_REUSED_FOR);
    Ok(())
}

/// Returns how far the shifted clock is ahead of the real one, or 0 if the clock is not shifted.
#[must_use]
pub fn clock_offset_ms() -> i64 {
    let Some(file) = clock_file() else { return 0 };
    let mut last = LAST_OFFSET.lock().unwrap_or_else(PoisonError::into_inner);
    if last.0.is_none_or(|read_at| read_at.elapsed() >= OFFSET_REUSED_FOR) {
        last.0 = Some(Instant::now());
        last.1 = std::fs::read_to_string(file).ok().and_then(|text| text.parse().ok()).unwrap_or(last.1);
    }
    last.1
}

fn clock_file() -> Option<&'static PathBuf> {
    ENTERED.get().or_else(|| INHERITED.as_ref()).or_else(|| REHEARSAL_CLOCK.as_ref())
}
