//! Checks the direction of imports in the sources of the ledger, the node, the station and the client.
//!
//! Paths are followed through `crate`, `super`, `self`, grouped `use` trees and re-exports, both in `use` items and in
//! code. A glob counts as an import of the module that it names. Comments, strings and test modules are ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

#[path = "../../ledger/support/words/tests/complete/lexer.rs"]
mod lexer;

/// The node's inner modules, from the bottom up. Each may only import those before it, so no two stages import each
/// other, and none imports `core` or a listener.
const NODE_LAYERS: [&str; 10] =
    ["proto", "view", "shared", "roster", "documents", "evidence", "publish", "leader", "apply", "intake"];

/// The station's modules, from the bottom up.
const STATION_LAYERS: [&str; 9] =
    ["storage", "context", "admission", "count", "delivery", "desk", "form", "pages", "enrolment"];

/// The longest chain of re-exports that is followed.
const REEXPORTS_MAX: usize = 8;

/// A path, split at `::`. A module is identified by its path from the crate root.
type Segments = Vec<String>;

/// For each source file, the other files that it imports from. Files are identified by their modules.
type Imports = BTreeMap<Segments, BTreeSet<Segments>>;

/// Splits source code into words, `::` and single punctuation marks, leaving out comments and literals.
fn tokenize(source: &str) -> Vec<String> {
    let mut tokens: Vec<String> = Vec::new();
    for token in lexer::tokenise(source) {
        match (token, tokens.last_mut()) {
            (lexer::Token::Mark(':'), Some(last)) if last == ":" => last.push(':'),
            (lexer::Token::Mark(mark), _) => tokens.push(mark.into()),
            (lexer::Token::Word(word), _) => tokens.push(word),
            (lexer::Token::Text(_) | lexer::Token::Doc(_), _) => {}
        }
    }
    tokens
}

/// Parses the path or `use` tree at the start of `tokens`. Adds each path in it to `paths`, along with the name that it
/// binds, and returns the remaining tokens.
fn parse_tree<'a>(mut tokens: &'a [&'a str], mut path: Segments, paths: &mut Vec<(String, Segments)>) -> &'a [&'a str] {
    while let [segment, "::", rest @ ..] = tokens {
        path.push((*segment).to_owned());
        tokens = rest;
    }
    let [last, rest @ ..] = tokens else { return tokens };
    tokens = rest;
    if *last == "{" {
        while !matches!(tokens, [] | ["}", ..]) {
            tokens = parse_tree(tokens, path.clone(), paths);
            tokens = tokens.strip_prefix(&[","]).unwrap_or(tokens);
        }
        return tokens.get(1..).unwrap_or_default();
    }
    if *last != "self" {
        path.push((*last).to_owned());
    }
    let mut name = path.last().cloned().unwrap_or_default();
    if let ["as", alias, rest @ ..] = tokens {
        name = (*alias).to_owned();
        tokens = rest;
    }
    paths.push((name, path));
    tokens
}

/// The modules of one crate, and the paths that they mention.
#[derive(Default)]
struct SourceTree {
    /// The file that holds each module. It differs from the module itself for an inline `mod name { … }`.
    files: BTreeMap<Segments, Segments>,
    /// The path that each `use` binds, by module and name.
    aliases: BTreeMap<(Segments, String), Segments>,
    /// Every path, with the module that mentions it.
    mentions: Vec<(Segments, Segments)>,
    /// The modules that define a function of each name.
    functions: BTreeMap<String, BTreeSet<Segments>>,
    /// The name of every method that is called on `self`, with the module that calls it.
    calls: Vec<(Segments, String)>,
    /// Every `receiver.member`, with the module that mentions it.
    members: Vec<(Segments, String, String)>,
    /// The words in each file's code, including its tests.
    words: BTreeMap<Segments, BTreeSet<String>>,
}

impl SourceTree {
    /// Reads the crate whose root file is in `folder`, relative to the repository.
    fn read(folder: &str) -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(folder);
        let mut tree = Self::default();
        let mut pending = vec![root.clone()];
        while let Some(path) = pending.pop() {
            let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
            if name == "bin" || path.file_stem().is_some_and(|stem| stem == "tests") {
                continue;
            }
            if path.is_dir() {
                pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            } else if name.ends_with(".rs") {
                tree.add_file(name, &std::fs::read_to_string(&path).unwrap());
            }
        }
        tree
    }

    fn from_sources(sources: &[(&str, &str)]) -> Self {
        let mut tree = Self::default();
        for (name, source) in sources {
            tree.add_file(name, source);
        }
        tree
    }

    fn add_file(&mut self, name: &str, source: &str) {
        let mut file: Segments = name.trim_end_matches(".rs").split('/').map(str::to_owned).collect();
        if matches!(name, "lib.rs" | "main.rs") || name.ends_with("/mod.rs") {
            file.pop();
        }
        let tokens = tokenize(source);
        self.add_module(&file, &file, &tokens.iter().map(String::as_str).collect::<Vec<_>>());
        self.words.insert(file, tokens.into_iter().collect());
    }

    fn add_module<'a>(&mut self, file: &Segments, module: &Segments, mut tokens: &'a [&'a str]) {
        self.files.insert(module.clone(), file.clone());
        loop {
            let mut paths = Vec::new();
            if let [receiver, ".", member, ..] = tokens {
                self.members.push((module.clone(), (*receiver).to_owned(), (*member).to_owned()));
            }
            tokens = match tokens {
                [] => return,
                ["#", "[", "cfg", "(", "test", ")", "]", "mod", _, "{", rest @ ..] => split_block(rest).1,
                ["mod", name, "{", rest @ ..] => {
                    let (block, rest) = split_block(rest);
                    self.add_module(file, &[module.clone(), vec![(*name).to_owned()]].concat(), block);
                    rest
                }
                ["fn", name, rest @ ..] => {
                    self.functions.entry((*name).to_owned()).or_default().insert(module.clone());
                    rest
                }
                ["self", ".", name, "(", rest @ ..] => {
                    self.calls.push((module.clone(), (*name).to_owned()));
                    rest
                }
                ["use", rest @ ..] => {
                    let rest = parse_tree(rest, Vec::new(), &mut paths);
                    self.aliases.extend(paths.iter().cloned().map(|(name, path)| ((module.clone(), name), path)));
                    rest
                }
                [first, "::", ..] if first.starts_with(char::is_alphabetic) => {
                    parse_tree(tokens, Vec::new(), &mut paths)
                }
                [_, rest @ ..] => rest,
            };
            self.mentions.extend(paths.into_iter().map(|(_, path)| (module.clone(), path)));
        }
    }

    /// Returns the module in which `path` ends, preceded by the modules whose re-exports it passes through. A path into
    /// another crate ends where it started.
    fn resolve(&self, mut module: Segments, path: &[String], reexports: usize) -> Vec<Segments> {
        for (index, segment) in path.iter().enumerate() {
            let child = [module.clone(), vec![segment.clone()]].concat();
            match segment.as_str() {
                "crate" => module.clear(),
                "super" => module.truncate(module.len().saturating_sub(1)),
                "self" => {}
                _ if self.files.contains_key(&child) => module = child,
                name => {
                    let alias = self.aliases.get(&(module.clone(), name.to_owned()));
                    let Some(alias) = alias.filter(|_| name != "*" && reexports < REEXPORTS_MAX) else { break };
                    let path = [alias, &path[index + 1..]].concat();
                    return [vec![module.clone()], self.resolve(module, &path, reexports + 1)].concat();
                }
            }
        }
        vec![module]
    }

    /// Returns the imports between files, except those between a module and its own ancestors or descendants.
    fn imports(&self) -> Imports {
        let mut imports = Imports::new();
        for (module, path) in &self.mentions {
            let from = &self.files[module];
            let modules = self.resolve(module.clone(), path, 0);
            let files = modules.iter().filter_map(|module| self.files.get(module));
            let unrelated = files.filter(|to| !to.starts_with(from) && !from.starts_with(to));
            imports.entry(from.clone()).or_default().extend(unrelated.cloned());
        }
        imports
    }
}

/// Splits the tokens after an opening brace into the contents of the block and the tokens that follow it.
fn split_block<'a>(tokens: &'a [&'a str]) -> (&'a [&'a str], &'a [&'a str]) {
    let mut depth = 1;
    let end = tokens.iter().position(|token| {
        depth += i32::from(*token == "{") - i32::from(*token == "}");
        depth == 0
    });
    end.map_or((tokens, &[]), |end| (&tokens[..end], &tokens[end + 1..]))
}

/// Lists the imports for which `is_forbidden` is true. It receives the top-level modules of both sides.
fn forbidden_imports(imports: &Imports, is_forbidden: impl Fn(&str, &str) -> bool) -> Vec<String> {
    let edges = imports.iter().flat_map(|(from, targets)| targets.iter().map(move |to| (from, to)));
    let forbidden = edges.filter(|(from, to)| is_forbidden(&from[0], &to[0]));
    forbidden.map(|(from, to)| format!("{} -> {}", from.join("::"), to.join("::"))).collect()
}

/// Lists the calls on `self` of methods that only forbidden modules define. Such a call needs no import if the type has
/// `impl` blocks in several modules.
fn forbidden_calls(tree: &SourceTree, is_forbidden: impl Fn(&str, &str) -> bool) -> Vec<String> {
    let is_bad = |(from, name): &&(Segments, String)| {
        let is_above = |to: &Segments| from.first().zip(to.first()).is_some_and(|(from, to)| is_forbidden(from, to));
        tree.functions.get(name).is_some_and(|modules| modules.iter().all(is_above))
    };
    tree.calls.iter().filter(is_bad).map(|(from, name)| format!("{} calls {name}", from.join("::"))).collect()
}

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

/// Lists the imports that are part of a cycle.
fn cyclic_imports(imports: &Imports) -> Vec<String> {
    let reaches = |start: &Segments, goal: &Segments| {
        let mut visited = BTreeSet::new();
        let mut pending = vec![start];
        while let Some(file) = pending.pop() {
            if visited.insert(file) {
                pending.extend(imports.get(file).into_iter().flatten());
            }
        }
        visited.contains(goal)
    };
    let edges = imports.iter().flat_map(|(from, targets)| targets.iter().map(move |to| (from, to)));
    let cyclic = edges.filter(|(from, to)| reaches(to, from));
    cyclic.map(|(from, to)| format!("{} -> {}", from.join("::"), to.join("::"))).collect()
}

/// Fails unless each of these top-level modules exists, so that a renamed folder cannot disable a check.
fn assert_has_modules(tree: &SourceTree, names: &[&str]) {
    for name in names {
        assert!(tree.files.contains_key(&vec![(*name).to_owned()]), "there is no module `{name}`");
    }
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
    assert_eq!(find_words("client/workflows/src", &["maud", "axum", "tamga_web", "tamga_station", "clap"]), [""; 0]);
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

/// Lists the statics and thread-local variables in `source` that can change after their first use.
fn list_mutable_statics(source: &str) -> Vec<String> {
    const CELLS: [&str; 6] = ["Mutex", "RwLock", "Cell", "RefCell", "OnceLock", "OnceCell"];
    let tokens = tokenize(source.split("#[cfg(test)]\nmod tests {").next().unwrap());
    let declarations = (0..tokens.len()).filter(|at| tokens[*at] == "static").map(|at| &tokens[at + 1..]);
    let name_if_mutable = |rest: &[String]| match rest {
        [first, name, ..] if first == "mut" => Some(name.clone()),
        [name, colon, rest @ ..] if colon == ":" => {
            let mut words = rest.iter().take_while(|word| *word != "=");
            words.any(|word| CELLS.contains(&word.as_str()) || word.starts_with("Atomic")).then(|| name.clone())
        }
        _ => None,
    };
    declarations.filter_map(name_if_mutable).collect()
}

/// Iterates over the source files of the product's libraries, relative to the repository.
fn read_library_sources() -> impl Iterator<Item = (String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut pending = ["ledger", "consensus", "node", "client"].map(|folder| root.join(folder)).to_vec();
    std::iter::from_fn(move || {
        loop {
            let path = pending.pop()?;
            let stem = path.file_stem().unwrap().to_str().unwrap();
            if ["bin", "benches", "examples", "target"].contains(&stem) || stem.ends_with("tests") {
                continue;
            }
            if path.is_dir() {
                pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let name = path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
                return Some((name, std::fs::read_to_string(&path).unwrap()));
            }
        }
    })
}

/// Servers call the libraries for days, and for several elections. What one call remembers belongs to a value.
#[test]
fn libraries_keep_no_mutable_statics() {
    const OF_THE_PROCESS: [(&str, &str); 7] = [
        ("client/pictures/src/memory.rs", "the memory that all decoders together may use"),
        ("client/pictures/src/pdf.rs", "a limit for a parser whose callback takes no context"),
        ("ledger/support/keys/src/pkcs11.rs", "a rejected PIN is never sent again, whoever asks"),
        ("ledger/support/platform/src/planted.rs", "the simulators' planted bugs"),
        ("ledger/support/platform/src/practice.rs", "whether the process belongs to a practice election"),
        ("ledger/src/hidden/range.rs", "constant tables, each computed on first use"),
        ("node/src/api/middleware.rs", "the number of the request that a task serves, for its log lines"),
    ];
    let mut files: Vec<String> = read_library_sources()
        .filter(|(_, source)| !list_mutable_statics(source).is_empty())
        .map(|(name, _)| name)
        .collect();
    files.sort_unstable();
    assert_eq!(files, OF_THE_PROCESS.map(|(file, _)| file));
    let source = "static A: Mutex<u8> = x; static mut B: u8 = 0; static C: LazyLock<u8> = x; fn f(_: &'static str) {}";
    assert_eq!(list_mutable_statics(source), ["A", "B"]);
}

#[test]
fn product_gets_its_results_from_one_value() {
    let has_layers =
        |(_, source): &(String, String)| source.split("#[cfg(test)]").next().unwrap().contains("ledger::testing");
    assert_eq!(read_library_sources().filter(has_layers).map(|(name, _)| name).collect::<Vec<_>>(), [""; 0]);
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
