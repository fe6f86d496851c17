//! Reads and replaces the lists in a definition's files.

use std::collections::BTreeMap;
use tamga_author::election::DefinitionFiles;
use tamga_ledger::kinds::Title;
use toml_edit::{Array, DocumentMut, Item, TomlError, value};

/// Returns the names of the files that the main file includes.
///
/// # Errors
/// Returns an error if `main` is not valid TOML.
pub fn includes(main: &str) -> Result<Vec<String>, TomlError> {
    let main: DocumentMut = main.parse()?;
    let names = main.get("include").and_then(Item::as_array);
    Ok(names.into_iter().flatten().filter_map(|name| name.as_str()).map(str::to_owned).collect())
}

/// Returns the seats and title of each constituency in the files, by number. Unreadable entries are skipped.
#[must_use]
pub fn known_constituencies(files: &DefinitionFiles) -> BTreeMap<u32, (u32, Title)> {
    let mut known = BTreeMap::new();
    for text in files.values() {
        let Ok(table) = text.parse::<toml::Table>() else { continue };
        for one in table.get("constituency").and_then(toml::Value::as_array).into_iter().flatten() {
            let number = |key: &str| one.get(key)?.as_integer().and_then(|number| u32::try_from(number).ok());
            let title = |key: &str| one.get("title")?.get(key)?.as_str().map(str::to_owned);
            if let (Some(at), Some(seats), Some(ky), Some(ru), Some(en)) =
                (number("number"), number("seats"), title("ky"), title("ru"), title("en"))
            {
                known.insert(at, (seats, Title { ky, ru, en }));
            }
        }
    }
    known
}

/// Stores a list (`constituency`, `stations` or `territory`) in its own file, and includes that file from the main
/// one. The list is removed from the other files, whose remaining content and comments are preserved.
///
/// # Errors
/// Returns an error if a file is not valid TOML.
pub fn with_list(
    files: &mut DefinitionFiles,
    main: &str,
    (list, file, text): (&str, &str, String),
) -> Result<(), TomlError> {
    for (name, text) in files.iter_mut() {
        let mut document: DocumentMut = text.parse()?;
        let mut changed = document.remove(list).is_some();
        if name == main {
            let names = document.entry("include").or_insert_with(|| value(Array::new()));
            if let Some(names) = names.as_array_mut()
                && !names.iter().any(|name| name.as_str() == Some(file))
            {
                names.push(file);
                changed = true;
            }
        }
        if changed {
            *text = document.to_string();
        }
    }
    files.insert(file.to_owned(), text);
    Ok(())
}
