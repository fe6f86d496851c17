//! Checks that the libraries keep no mutable statics and use no shortcut that is meant for tests.

use super::imports::tokenize;
use std::path::Path;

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
        ("ledger/src/hidden/range.rs", "constant tables, each computed on first use"),
        ("ledger/support/keys/src/pkcs11.rs", "a rejected PIN is never sent again, whoever asks"),
        ("ledger/support/platform/src/planted.rs", "the simulators' planted bugs"),
        ("ledger/support/platform/src/practice.rs", "whether the process belongs to a practice election"),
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
