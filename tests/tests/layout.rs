//! Checks the direction of imports in the sources of the ledger, the node, the station and the client.
//!
//! `crates` checks the dependencies between crates against ARCHITECTURE.md, `deadlines` that no transfer has a fixed
//! deadline, and `numbers` that people meet no internal numbers.

#[path = "../../ledger/support/words/tests/complete/lexer.rs"]
mod lexer;

mod crates;
mod deadlines;
mod imports;
mod libraries;
mod numbers;

use imports::{Segments, SourceTree, assert_has_modules, cyclic_imports, forbidden_calls, forbidden_imports};

/// The node's inner modules, from the bottom up. Each may only import those before it, so no two stages import each
/// other, and none imports `core` or a listener.
const NODE_LAYERS: [&str; 10] =
    ["proto", "view", "shared", "roster", "documents", "evidence", "publish", "leader", "apply", "intake"];

/// The station's modules, from the bottom up.
const STATION_LAYERS: [&str; 8] =
    ["storage", "context", "admission", "count", "delivery", "desk", "pages", "enrolment"];

fn breaks_layers(layers: &[&str], from: &str, to: &str) -> bool {
    let rank = layers.iter().position(|layer| *layer == from);
    rank.is_some_and(|rank| !layers[..=rank].contains(&to))
}

fn breaks_node_layers(from: &str, to: &str) -> bool {
    breaks_layers(&NODE_LAYERS, from, to)
}

fn breaks_station_layers(from: &str, to: &str) -> bool {
    breaks_layers(&STATION_LAYERS, from, to) || (from, to) == ("count", "admission")
}

#[test]
fn node_stages_only_import_lower_layers() {
    let tree = SourceTree::read("node/src");
    assert_has_modules(&tree, &NODE_LAYERS);
    let forbidden = forbidden_imports(&tree.imports(), breaks_node_layers);
    assert!(forbidden.is_empty(), "move what both sides need to a lower layer: {forbidden:#?}");
}

#[test]
fn station_modules_only_import_and_call_lower_layers() {
    let tree = SourceTree::read("client/apps/station/src");
    assert_has_modules(&tree, &STATION_LAYERS);
    let mut forbidden = forbidden_imports(&tree.imports(), breaks_station_layers);
    forbidden.extend(forbidden_calls(&tree, breaks_station_layers));
    assert!(forbidden.is_empty(), "move what both sides need to a lower layer: {forbidden:#?}");
}

/// Lists the ways in which the ledger's state and rules reach an outcome, an assessment or a document, except through
/// the one file for the frozen versions, and in which the outcome reaches an assessment.
fn check_ledger_layers(tree: &SourceTree) -> Vec<String> {
    /// The fields in which the state keeps what no verdict may read.
    const OUTCOME_FIELDS: [&str; 5] = ["frozen", "checked_statements", "sealed", "claim_log", "document_register"];
    let is_forbidden = |from: &str, to: &str| {
        matches!(
            (from, to),
            ("state" | "rules", "tally" | "documents" | "results")
                | ("state" | "rules" | "tally", "assessment" | "audit")
                | ("rules" | "tally", "irregularities")
        )
    };
    let mut found = forbidden_imports(&tree.imports(), is_forbidden);
    for (module, receiver, member) in &tree.members {
        let Some(from) = module.first() else { continue };
        let is_above = |to: &Segments| to.first().is_some_and(|to| is_forbidden(from, to));
        let is_call =
            receiver == "state" && tree.functions.get(member).is_some_and(|modules| modules.iter().all(is_above));
        if is_call || (from == "rules" && OUTCOME_FIELDS.contains(&member.as_str())) {
            found.push(format!("{} uses {member}", module.join("::")));
        }
    }
    found.extend(forbidden_calls(tree, is_forbidden));
    found.retain(|line| !line.starts_with("rules::frozen_tally "));
    found
}

#[test]
fn only_the_frozen_verdicts_read_the_tally() {
    let tree = SourceTree::read("ledger/src");
    assert_has_modules(
        &tree,
        &["state", "rules", "tally", "documents", "results", "assessment", "irregularities", "audit"],
    );
    let forbidden = check_ledger_layers(&tree);
    assert!(forbidden.is_empty(), "each layer must know nothing about those after it: {forbidden:#?}");
}

#[test]
fn a_verdict_that_reads_an_outcome_is_found() {
    for source in ["use crate::kinds::Seats;", "state.winners()", "self.winners()", "audit.frozen.units"] {
        let tree = SourceTree::from_sources(&[
            ("tally.rs", "pub struct Seats; impl State { fn winners(&self) {} }"),
            ("kinds.rs", "pub use crate::tally::Seats;"),
            ("rules/seals.rs", source),
            ("rules/frozen_tally.rs", source),
        ]);
        assert_eq!(check_ledger_layers(&tree).len(), 1, "{source}");
    }
}

#[test]
fn registry_and_web_files_import_each_other_without_cycles() {
    for folder in ["client/registry/src", "client/web/src"] {
        let cyclic = cyclic_imports(&SourceTree::read(folder).imports());
        assert!(cyclic.is_empty(), "these imports in {folder} form a cycle: {cyclic:#?}");
    }
}

#[test]
fn a_method_of_a_higher_layer_is_found_without_an_import() {
    let tree = SourceTree::from_sources(&[
        ("context/mod.rs", "impl Desk { fn open(&self) { self.send_count(); self.open(); self.clone(); } }"),
        ("count/mod.rs", "impl Desk { fn send_count(&self) { self.open(); } }"),
    ]);
    assert_eq!(forbidden_calls(&tree, breaks_station_layers), ["context calls send_count"]);
}

#[test]
fn tamga_support_imports_no_command() {
    let tree = SourceTree::read("client/src/bin/tamga");
    assert_has_modules(&tree, &["support", "commands"]);
    let forbidden = forbidden_imports(&tree.imports(), |from, to| from == "support" && to == "commands");
    assert!(forbidden.is_empty(), "move what both sides need to `support`: {forbidden:#?}");
}

#[test]
fn tamga_files_import_each_other_without_cycles() {
    for folder in ["client/src/bin/tamga", "client/workflows/src", "client/apps/office/src"] {
        let cyclic = cyclic_imports(&SourceTree::read(folder).imports());
        assert!(cyclic.is_empty(), "these imports in {folder} form a cycle: {cyclic:#?}");
    }
}

/// Lists the modules in `folder` whose code has one of these words.
fn find_words(folder: &str, words: &[&str]) -> Vec<String> {
    let mut modules = SourceTree::read(folder).words;
    modules.retain(|_, used| words.iter().any(|word| used.contains(*word)));
    modules.keys().map(|module| module.join("::")).collect()
}

#[test]
fn workflows_know_no_terminal_or_page_and_their_support_imports_none_of_them() {
    let terminal = ["println", "eprint", "eprintln", "stdin", "stdout", "stderr", "indicatif", "crossterm"];
    // The runner connects its children's streams.
    assert_eq!(find_words("client/workflows/src", &terminal), ["support::programs"]);
    assert_eq!(find_words("client/apps/office/src", &terminal), [""; 0]);
    assert_eq!(find_words("client/workflows/src", &["maud", "axum", "tamga_web", "tamga_station"]), [""; 0]);
    assert_eq!(find_words("client/src/bin/tamga", &["maud", "axum"]), [""; 0]);
    let tree = SourceTree::read("client/workflows/src");
    assert_has_modules(&tree, &["support", "tasks"]);
    assert_eq!(forbidden_imports(&tree.imports(), |from, to| from == "support" && to != "support"), [""; 0]);
}

#[test]
fn only_the_runner_starts_processes_for_workflows_and_pages() {
    assert_eq!(find_words("client/workflows/src", &["Stdio", "Child"]), ["support::programs"]);
    for folder in ["client/apps/office/src", "client/apps/practice/src"] {
        assert_eq!(find_words(folder, &["Command", "PASSPHRASE_VARIABLE"]), [""; 0], "{folder}");
    }
}

/// Returns the forbidden imports of a tiny node in which `leader/queue.rs` has the given source.
fn check_leader(source: &str) -> Vec<String> {
    let tree = SourceTree::from_sources(&[
        ("lib.rs", "pub use core::Core as Handle;"),
        ("core/mod.rs", "pub use crate::shared::Answer; pub struct Core;"),
        ("shared/mod.rs", "pub struct Answer;"),
        ("intake/mod.rs", "pub const MAX: usize = 1;"),
        ("leader/mod.rs", ""),
        ("leader/queue.rs", source),
    ]);
    forbidden_imports(&tree.imports(), breaks_node_layers)
}

#[test]
fn a_forbidden_import_is_found_however_it_is_written() {
    for (source, target) in [
        ("use crate::intake::MAX;", "intake"),
        ("use crate::{shared::Answer, intake::{self as other, MAX}};", "intake"),
        ("use super::super::intake::*;", "intake"),
        ("mod inner { use super::super::super::intake::MAX; }", "intake"),
        ("fn f<'a>(_: &'a str) -> usize { g('\"', '\\''); crate::intake::MAX }", "intake"),
        ("#[cfg(test)] mod tests { fn f() {} } use crate::intake;", "intake"),
        ("use crate::core::Answer;", "core"),
        ("use crate::Handle;", "core"),
    ] {
        assert_eq!(check_leader(source), [format!("leader::queue -> {target}")], "{source}");
    }
}

#[test]
fn comments_strings_and_test_modules_are_not_imports() {
    let source = r##"
        use crate::shared::Answer; // crate::intake::MAX
        /* crate::intake::MAX */
        const TEXTS: [&str; 2] = ["\" crate::intake::MAX", r#"" crate::intake::MAX"#];
        #[cfg(test)]
        mod tests { fn f() {} use crate::core::Core; }
    "##;
    assert_eq!(check_leader(source), [""; 0]);
}

#[test]
fn a_cycle_is_found_but_a_parent_may_use_its_children() {
    let cycles = |last: &str| {
        let tree = SourceTree::from_sources(&[
            ("main.rs", "use a::run;"),
            ("a/mod.rs", "pub use self::child::run;"),
            ("a/child.rs", "use super::Shared; use crate::b; fn run() { b::f() }"),
            ("b.rs", "fn f() { super::c::g() }"),
            ("c.rs", last),
        ]);
        cyclic_imports(&tree.imports())
    };
    assert_eq!(cycles(""), [""; 0]);
    assert_eq!(cycles("use crate::a::run;"), ["a::child -> b", "b -> c", "c -> a::child"]);
}
