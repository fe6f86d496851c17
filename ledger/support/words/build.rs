//! Compiles the PO files into sorted tables, so that a lookup reads no files at run time.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;

include!("po.rs");
include!("slots.rs");

/// The files in the order of `Language::ALL`.
const FILES: [&str; 3] = ["po/ky.po", "po/ru.po", "po/en.po"];

#[derive(Default)]
struct Row {
    count: String,
    forms: [Vec<String>; 3],
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo:rerun-if-changed=po");
    println!("cargo:rerun-if-changed=po.rs");
    println!("cargo:rerun-if-changed=slots.rs");
    let mut rows = BTreeMap::<(String, String), Row>::new();
    let mut codes = BTreeMap::new();
    for (language, path) in FILES.into_iter().enumerate() {
        let entries = parse_po(&std::fs::read_to_string(path)?).map_err(|error| format!("{path}, {error}"))?;
        for entry in entries.into_iter().filter(|entry| !entry.english.is_empty()) {
            let key = (entry.context.clone(), entry.english.clone());
            codes.extend(entry.annotations("code").map(|code| (code.to_owned(), key.clone())));
            let row = rows.entry(key).or_default();
            if let Some(count) = entry.annotations("count").next() {
                count.clone_into(&mut row.count);
            }
            if entry.is_translated() && !std::mem::replace(&mut row.forms[language], entry.forms).is_empty() {
                return Err(format!("{path} has {:?} twice", entry.english).into());
            }
        }
    }
    let mut entries = String::new();
    for ((context, english), Row { count, forms: [ky, ru, en] }) in &rows {
        let forms = format!("[&{ky:?}, &{ru:?}, &{en:?}]");
        writeln!(entries, "Entry {{ context: {context:?}, count: {count:?}, english: {english:?}, forms: {forms} }},")?;
    }
    let indices: BTreeMap<_, _> = rows.keys().zip(0_usize..).collect();
    let codes: Vec<_> = codes.iter().map(|(code, key)| (code, indices[key])).collect();
    if rows.len() > SLOT_COUNT / 2 {
        return Err("the hash table of messages is too full: double SLOT_COUNT in slots.rs".into());
    }
    let mut slots = vec![EMPTY_SLOT; SLOT_COUNT];
    for ((_, english), index) in rows.keys().zip(0_u16..) {
        let mut slot = first_slot(english);
        while slots[slot] != EMPTY_SLOT {
            slot = (slot + 1) % SLOT_COUNT;
        }
        slots[slot] = index;
    }
    let folder = PathBuf::from(std::env::var("OUT_DIR")?);
    std::fs::write(folder.join("slots.rs"), format!("{slots:?}"))?;
    std::fs::write(folder.join("entries.rs"), format!("&[\n{entries}]"))?;
    std::fs::write(folder.join("codes.rs"), format!("&{codes:?}"))?;
    Ok(())
}
