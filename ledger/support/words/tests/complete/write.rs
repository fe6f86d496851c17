//! Writes PO files.

use crate::PoEntry;

pub(crate) fn format_po(entries: &[PoEntry]) -> String {
    entries.iter().map(format_entry).collect::<Vec<_>>().join("\n")
}

fn format_entry(entry: &PoEntry) -> String {
    let mut lines = entry.comments.clone();
    if !entry.context.is_empty() {
        lines.push(format!("msgctxt {}", quote(&entry.context)));
    }
    lines.push(format!("msgid {}", quote(&entry.english)));
    if entry.english_plural.is_empty() {
        lines.push(format!("msgstr {}", quote(entry.forms.first().map_or("", String::as_str))));
    } else {
        lines.push(format!("msgid_plural {}", quote(&entry.english_plural)));
        lines.extend(entry.forms.iter().enumerate().map(|(index, form)| format!("msgstr[{index}] {}", quote(form))));
    }
    lines.join("\n") + "\n"
}

fn quote(text: &str) -> String {
    let text = text.replace('\\', "\\\\").replace('"', "\\\"").replace('\t', "\\t");
    let lines: Vec<String> =
        text.split_inclusive('\n').map(|line| format!("\"{}\"", line.replace('\n', "\\n"))).collect();
    match lines.as_slice() {
        [] => "\"\"".to_owned(),
        [line] => line.clone(),
        lines => format!("\"\"\n{}", lines.join("\n")),
    }
}
