//! Keeps glibc's allocator from retaining much more memory than a program uses.
//!
//! By default, glibc has up to eight arenas for each core. Once a large buffer has been freed, it also keeps later ones
//! of that size in its arenas instead of returning them to the system (mallopt(3)). The settings can only be changed
//! through `unsafe` code or the environment at startup. Other allocators ignore the variables.

use std::env;

/// The number of arenas for a node. `packaging/tamga-node.service` has the same settings.
const NODE_ARENAS: usize = 2;

/// Returns the allocator's variables for a node, except those that the user has set.
pub fn node_variables() -> impl Iterator<Item = (&'static str, String)> {
    missing_variables(NODE_ARENAS)
}

fn missing_variables(arenas: usize) -> impl Iterator<Item = (&'static str, String)> {
    let settings =
        [("MALLOC_ARENA_MAX", arenas), ("MALLOC_MMAP_THRESHOLD_", 2 << 20), ("MALLOC_TRIM_THRESHOLD_", 4 << 20)];
    settings.into_iter().filter(|(name, _)| env::var_os(name).is_none()).map(|(name, value)| (name, value.to_string()))
}

/// Executes this program again, in the same process, with one arena for each core and the thresholds of a node.
///
/// Call this before reading any input or starting a thread. It returns if the variables are all set, which is the case
/// after the restart, or if the program cannot be executed again. The program then merely uses more memory.
pub fn restart_with_limits() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        use std::os::unix::process::CommandExt as _;

        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let variables: Vec<_> = missing_variables(cores).collect();
        let mut arguments = env::args_os();
        if !variables.is_empty()
            && let Ok(program) = env::current_exe()
            && let Some(name) = arguments.next()
        {
            let _not_executable = std::process::Command::new(program).arg0(name).args(arguments).envs(variables).exec();
        }
    }
}
