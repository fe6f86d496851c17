//! Replaces libc's `clock_gettime` and `getrandom`, so that a simulated thread gets simulated time and randomness.
//!
//! The product gets all outside input through injected dependencies, but libraries do not: hash map seeds, hyper's
//! `date` header, instants in h2, and openraft's election timeouts (through `rand`) all come from libc. A symbol in the
//! executable takes precedence over libc's, so on a simulated thread these libraries get simulated time and seeded
//! bytes. All other threads get the real values by system call.
//!
//! This is the only file in the workspace with `unsafe` code, which is needed to define a C symbol and to write through
//! the caller's pointer. It is not linked into any other program.
#![expect(unsafe_code, reason = "C symbols, and what C callers point to")]

use std::cell::Cell;
use std::time::Duration;

use libc::{c_int, c_uint, c_void, clockid_t, size_t, ssize_t, timespec};
use tamga_simulate::machine::Machine;

thread_local! {
    /// This thread's time in nanoseconds since 1970, or 0 to use the real time.
    static NOW_NS: Cell<u64> = const { Cell::new(0) };
    /// The state of this thread's generator, or `None` to use real randomness.
    static STATE: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Controls the libc replacements in this process.
#[derive(Debug)]
pub(crate) struct Shim;

impl Machine for Shim {
    fn seed(&self, seed: u64) {
        STATE.set(Some(seed));
    }

    fn set_now(&self, since_1970: Duration) {
        NOW_NS.set(u64::try_from(since_1970.as_nanos()).unwrap_or(u64::MAX));
    }
}

/// Implements clock_gettime(2). On a simulated thread, every clock shows the simulated time.
///
/// # Safety
/// `out` must point to a `timespec`, as the C function requires.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, out: *mut timespec) -> c_int {
    let now_ns = NOW_NS.get();
    if now_ns == 0 {
        // SAFETY: the arguments are passed to the kernel unchanged.
        return unsafe { libc::syscall(libc::SYS_clock_gettime, clock, out) } as c_int;
    }
    let time = timespec { tv_sec: (now_ns / 1_000_000_000) as i64, tv_nsec: (now_ns % 1_000_000_000) as i64 };
    // SAFETY: the caller guarantees that `out` points to a `timespec`.
    unsafe { out.write(time) };
    0
}

/// Implements getrandom(2). A simulated thread gets bytes derived from its seed (SplitMix64).
///
/// # Safety
/// `out` must point to `length` writable bytes, as the C function requires.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(out: *mut c_void, length: size_t, flags: c_uint) -> ssize_t {
    let Some(mut state) = STATE.get() else {
        // SAFETY: the arguments are passed to the kernel unchanged.
        return unsafe { libc::syscall(libc::SYS_getrandom, out, length, flags) } as ssize_t;
    };
    if length == 0 {
        return 0;
    }
    // SAFETY: the caller guarantees `length` writable bytes at `out`. `length` is not zero, so `out` is not null.
    let bytes = unsafe { std::slice::from_raw_parts_mut(out.cast::<u8>(), length) };
    for chunk in bytes.chunks_mut(8) {
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        chunk.copy_from_slice(&(mixed ^ (mixed >> 31)).to_le_bytes()[..chunk.len()]);
    }
    STATE.set(Some(state));
    length as ssize_t
}
