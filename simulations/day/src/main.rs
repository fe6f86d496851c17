//! `election-day` as `cargo demo` builds it, without the benchmarks and their dependencies.

fn main() -> std::process::ExitCode {
    tamga_election_day::command::run()
}
