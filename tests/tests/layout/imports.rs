//! Finds the imports between a crate's modules.
//!
//! Paths are followed through `crate`, `super`, `self`, grouped `use` trees and re-exports, both in `use` items and in
//! code. A glob counts as an import of the module that it names. Comments, strings and test modules are ignored.

use super::lexer;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The longest chain of re-exports that is followed.
const REEXPORTS_MAX: usize = 8;

/// A path, split at `::`. A module is identified by its path from the crate root.
pub(super) type Segments = Vec<String>;

/// For each source file, the other files that it imports from. Files are identified by their modules.
pub(super) type Imports = BTreeMap<Segments, BTreeSet<Segments>>;

/// Splits source code into words, `::` and single punctuation marks, leaving out comments and literals.
pub(super) fn tokenize(source: &str) -> Vec<String> {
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
pub(super) struct SourceTree {
    /// The file that holds each module. It differs from the module itself for an inline `mod name { … }`.
    files: BTreeMap<Segments, Segments>,
    /// The path that each `use` binds, by module and name.
    aliases: BTreeMap<(Segments, String), Segments>,
    /// Every path, with the module that mentions it.
    mentions: Vec<(Segments, Segments)>,
    /// The modules that define a function of each name.
    pub(super) functions: BTreeMap<String, BTreeSet<Segments>>,
    /// The name of every method that is called on `self`, with the module that calls it.
    calls: Vec<(Segments, String)>,
    /// Every `receiver.member`, with the module that mentions it.
    pub(super) members: Vec<(Segments, String, String)>,
    /// The words in each file's code, including its tests.
    pub(super) words: BTreeMap<Segments, BTreeSet<String>>,
}

impl SourceTree {
    /// Reads the crate whose root file is in `folder`, relative to the repository.
    pub(super) fn read(folder: &str) -> Self {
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

    pub(super) fn from_sources(sources: &[(&str, &str)]) -> Self {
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
    pub(super) fn imports(&self) -> Imports {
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
pub(super) fn forbidden_imports(imports: &Imports, is_forbidden: impl Fn(&str, &str) -> bool) -> Vec<String> {
    let edges = imports.iter().flat_map(|(from, targets)| targets.iter().map(move |to| (from, to)));
    let forbidden = edges.filter(|(from, to)| is_forbidden(&from[0], &to[0]));
    forbidden.map(|(from, to)| format!("{} -> {}", from.join("::"), to.join("::"))).collect()
}

/// Lists the calls on `self` of methods that only forbidden modules define. Such a call needs no import if the type has
/// `impl` blocks in several modules.
pub(super) fn forbidden_calls(tree: &SourceTree, is_forbidden: impl Fn(&str, &str) -> bool) -> Vec<String> {
    let is_bad = |(from, name): &&(Segments, String)| {
        let is_above = |to: &Segments| from.first().zip(to.first()).is_some_and(|(from, to)| is_forbidden(from, to));
        tree.functions.get(name).is_some_and(|modules| modules.iter().all(is_above))
    };
    tree.calls.iter().filter(is_bad).map(|(from, name)| format!("{} calls {name}", from.join("::"))).collect()
}

/// Lists the imports that are part of a cycle.
pub(super) fn cyclic_imports(imports: &Imports) -> Vec<String> {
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
pub(super) fn assert_has_modules(tree: &SourceTree, names: &[&str]) {
    for name in names {
        assert!(tree.files.contains_key(&vec![(*name).to_owned()]), "there is no module `{name}`");
    }
}
