// A reader for the part of the PO format that the catalogues use. It is shared by `build.rs` and the `complete` test.
// The crates that read the whole format depend on unmaintained ones.

/// One message in a PO file.
#[derive(Debug, Clone, Default)]
struct PoEntry {
    /// The comment lines, including their `#`.
    comments: Vec<String>,
    context: String,
    english: String,
    /// The `msgid_plural`, or empty if the translation has a single form.
    english_plural: String,
    /// The translation, or one for each plural form.
    forms: Vec<String>,
}

impl PoEntry {
    /// Returns whether the entry has a usable translation. A fuzzy one is a guess, and counts as missing.
    fn is_translated(&self) -> bool {
        let mut flags = self.comments.iter().filter_map(|line| line.strip_prefix("#,")).flat_map(|line| line.split(','));
        !flags.any(|flag| flag.trim() == "fuzzy") && !self.forms.is_empty() && !self.forms.iter().any(String::is_empty)
    }

    /// Returns the values of the comments of the form `#. name: value`.
    fn annotations(&self, name: &str) -> impl Iterator<Item = &str> {
        let prefix = format!("#. {name}: ");
        self.comments.iter().filter_map(move |line| line.strip_prefix(&prefix))
    }
}

/// Parses a PO file, including its header, whose English is empty. The error names the first invalid line.
fn parse_po(file: &str) -> Result<Vec<PoEntry>, String> {
    let mut entries = Vec::new();
    let mut entry = PoEntry::default();
    // The keyword that a bare string continues.
    let mut keyword = "";
    for (number, line) in (1..).zip(file.trim_start_matches('\u{feff}').lines().chain([""])) {
        let line = line.trim();
        let invalid = || format!("line {number}: {line}");
        if line.is_empty() {
            // An obsolete entry has only comments, which must not be attached to the next one.
            let entry = std::mem::take(&mut entry);
            if !std::mem::take(&mut keyword).is_empty() {
                entries.push(entry);
            }
            continue;
        }
        if line.starts_with('#') {
            entry.comments.push(line.to_owned());
            continue;
        }
        let mut quoted = line;
        if !line.starts_with('"') {
            (keyword, quoted) = line.split_once(' ').ok_or_else(invalid)?;
            if keyword == "msgstr" || keyword == format!("msgstr[{}]", entry.forms.len()) {
                keyword = "msgstr";
                entry.forms.push(String::new());
            }
        }
        let text = match keyword {
            "msgctxt" => &mut entry.context,
            "msgid" => &mut entry.english,
            "msgid_plural" => &mut entry.english_plural,
            "msgstr" => entry.forms.last_mut().ok_or_else(invalid)?,
            _ => return Err(invalid()),
        };
        text.push_str(&unquote(quoted).ok_or_else(invalid)?);
    }
    Ok(entries)
}

fn unquote(quoted: &str) -> Option<String> {
    let mut characters = quoted.strip_prefix('"')?.strip_suffix('"')?.chars();
    let mut text = String::new();
    while let Some(character) = characters.next() {
        text.push(match character {
            '\\' => match characters.next()? {
                'n' => '\n',
                't' => '\t',
                escaped @ ('"' | '\\') => escaped,
                _ => return None,
            },
            other => other,
        });
    }
    Some(text)
}
