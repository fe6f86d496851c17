//! Starts other programs and waits for stop signals, on Linux, macOS and Windows.

use std::io;
use std::process::{Command, Stdio};

/// Whether people usually start programs with a double click, in a window that closes when the program exits.
pub const STARTS_BY_DOUBLE_CLICK: bool = cfg!(windows);

/// Runs a program's main function with as much stack as on Linux. The main thread gets only 1 MiB on Windows.
pub fn run_with_large_stack<T: Send + 'static>(main: fn() -> T) -> T {
    const STACK_BYTES: usize = 8 << 20;
    if cfg!(windows)
        && let Ok(thread) = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(main)
    {
        return thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    }
    main()
}

/// Returns a command that runs `line` in the system's shell: `cmd` on Windows, and `sh` elsewhere.
#[must_use]
pub fn shell_command(line: &str) -> Command {
    let mut command = Command::new(if cfg!(windows) { "cmd" } else { "sh" });
    // `cmd` does not understand the usual escaping of quotes. With `/S` it only removes the outer pair.
    #[cfg(windows)]
    std::os::windows::process::CommandExt::raw_arg(&mut command, format!("/D /S /C \"{line}\""));
    #[cfg(not(windows))]
    command.args(["-c", line]);
    command
}

/// Opens `url` in the user's browser, without waiting for it. Does nothing if `BROWSER` is `none`, or on Linux without
/// a display. The caller should also print the address.
///
/// # Errors
/// Fails if the system's program for opening addresses cannot be started.
pub fn open_browser(url: &str) -> io::Result<()> {
    if std::env::var_os("BROWSER").is_some_and(|browser| browser == "none") {
        return Ok(());
    }
    let mut command = if cfg!(windows) {
        // Unlike `cmd /C start`, this passes the address on without a shell interpreting it.
        let mut command = Command::new("rundll32");
        command.arg("url.dll,FileProtocolHandler");
        command
    } else if cfg!(target_os = "macos") {
        Command::new("open")
    } else if ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some()) {
        Command::new("xdg-open")
    } else {
        return Ok(());
    };
    let mut child = command.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
    std::thread::spawn(move || child.wait());
    Ok(())
}

/// Tells systemd that the service has started, if the unit has `Type=notify`. See sd_notify(3).
///
/// An error is ignored: the service works anyway, and `systemctl` shows it as still starting.
pub fn notify_started() {
    #[cfg(unix)]
    if let Some(path) = std::env::var_os("NOTIFY_SOCKET") {
        let _ = std::os::unix::net::UnixDatagram::unbound().and_then(|socket| socket.send_to(b"READY=1", path));
    }
}

/// Keeps a service running after SIGHUP, which a closed terminal or a log rotation sends. systemd takes death by that
/// signal for a clean exit, and would not restart the service. Must be called inside a tokio runtime.
#[cfg(feature = "tokio")]
pub fn ignore_hangup() {
    // The handler stays installed after its stream is dropped.
    #[cfg(unix)]
    let _ = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::hangup());
}

/// Returns a future that completes on SIGTERM or Ctrl-C. The handlers are installed at once, so a signal that arrives
/// before the first poll is not lost. Must be called inside a tokio runtime.
///
/// # Errors
/// Fails if a signal handler cannot be installed.
#[cfg(feature = "tokio")]
pub fn stop_requested() -> io::Result<impl Future<Output = ()> + Send + use<>> {
    #[cfg(unix)]
    let [mut terminate, mut interrupt] = {
        use tokio::signal::unix::{SignalKind, signal};
        [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?]
    };
    #[cfg(windows)]
    let mut terminate = tokio::signal::windows::ctrl_close()?;
    #[cfg(windows)]
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    })
}
