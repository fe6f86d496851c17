//! Runs a simulated national election. See `election-day --help`.

/// Uses mimalloc, because with thousands of devices in one process the system allocator would take a fifth of the CPU
/// time away from the nodes. The nodes themselves keep the system allocator: mimalloc would save about 5 % of their
/// CPU time, but use a third more memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    tamga_election_day::command::run()
}
