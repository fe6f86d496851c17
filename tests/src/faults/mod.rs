//! Injects faults into real processes from outside, while clients check that their history stays linearizable.
//!
//! | module | provides |
//! |---|---|
//! | [`ground`] | an environment in which the test controls the nodes' network, disks and system calls |
//! | [`links`] | the faults between two nodes: cuts, loss, delay, duplication and reordering |
//! | [`namespace`], [`switch`] | a network namespace for each node, and a packet switch between them |
//! | [`proxy`] | loopback stream proxies, for machines without namespaces |
//! | [`small_disk`] | a file system that fills up quickly |
//! | [`syscalls`] | system call failures, injected with strace |
//! | `clocks` | a wall clock for each process, set with libfaketime |
//! | [`signals`] | pausing and resuming a process |
//! | [`directory`], [`crowd`] | racing clients, and the history of their requests and answers |
//! | [`linear`] | the specification of one voter, for a third-party checker |
//! | [`needs`] | checks of what the machine permits, and reports of skipped tests |

pub(crate) mod clocks;
pub mod crowd;
pub mod directory;
pub mod ground;
pub mod linear;
pub mod links;
pub mod namespace;
pub mod needs;
pub mod proxy;
pub mod signals;
pub mod small_disk;
pub mod switch;
pub mod syscalls;
