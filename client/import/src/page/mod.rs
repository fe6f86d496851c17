//! The import step of a page: a field for a table, which shows what each column and skipped row was taken for, and
//! lets the user correct that without choosing the file again.
//!
//! A page declares a `static` [`TableField`] and renders it. Its handler [reads](TableField::read) the table, passes it
//! to an importer, and then either [rejects](TableField::reject) it or [finishes](TableField::finish).

mod render;

pub use render::{render_check_button, render_reading};

use crate::table::{ColumnChoice, Encoding, Mapping, TableInput};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_platform::disk::Disk;
use tamga_web::{FormData, remove_option_advice};
use tamga_words::{Language, say};

/// The most uploads that one field keeps. The oldest gives way.
const KEPT_MAX: usize = 4;
/// The name of the button that only shows how a table would be read.
const CHECK: &str = "check-table";

/// A file field whose uploads stay in memory until they are imported. A form refers to its upload by the digest, so
/// only someone who has the file can use it.
pub struct TableField {
    name: &'static str,
    kept: Mutex<Vec<Upload>>,
}

#[derive(Clone)]
struct Upload {
    digest: String,
    input: TableInput,
    /// Some of the file's words in each encoding.
    previews: Vec<(Encoding, String)>,
}

/// Returns whether the user has asked to see the columns, without importing anything.
pub fn is_check(form: &FormData) -> bool {
    form.has(CHECK)
}

/// Replaces the options that an error recommends with the labels of their fields, and removes the other options.
/// `more` pairs options with the labels of the form's own fields.
#[must_use]
pub fn name_fields(error: &str, more: &[(&str, &str)], language: Language) -> String {
    let labels = [
        ("--sheet", language.say("Sheet of the workbook")),
        ("--ignore-column", language.say("Columns to ignore, one per line")),
    ];
    let named = labels
        .iter()
        .chain(more)
        .fold(error.to_owned(), |text, (option, label)| text.replace(option, &format!("“{label}”")));
    remove_option_advice(&named)
}

impl TableField {
    /// Creates a field with this name in its form.
    pub const fn new(name: &'static str) -> Self {
        Self { name, kept: Mutex::new(Vec::new()) }
    }

    fn name_part(&self, part: &str) -> String {
        match (self.name, part) {
            // Scripts already post these two to the console.
            ("table", "sheet" | "ignored") => part.to_owned(),
            _ => [self.name, part].join("-"),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Upload>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn find_kept(&self, form: &FormData) -> Option<TableInput> {
        let wanted = form.text(&self.name_part("kept"));
        self.lock().iter().find(|upload| upload.digest == wanted).map(|upload| upload.input.clone())
    }

    /// Returns the previews of the form's upload, or else the bare list of encodings.
    fn find_previews(&self, form: &FormData) -> Vec<(Encoding, String)> {
        let wanted = form.text(&self.name_part("kept"));
        let kept = self.lock().iter().find(|upload| upload.digest == wanted).map(|upload| upload.previews.clone());
        kept.unwrap_or_else(|| Encoding::list_previews(&[]))
    }

    /// Returns the file that was just chosen, or else the one that the form was sent with earlier.
    pub fn read_file(&self, form: &mut FormData) -> Option<TableInput> {
        let Some(bytes) = form.file(self.name) else { return self.find_kept(form) };
        let digest = blake3::hash(bytes).to_string();
        let input = TableInput::new(bytes);
        Some(self.keep(form, digest, input))
    }

    fn keep(&self, form: &mut FormData, digest: String, input: TableInput) -> TableInput {
        let previews = form.file(self.name).map_or_else(|| self.find_previews(form), Encoding::list_previews);
        self.forget(form);
        form.set(&self.name_part("kept"), &*digest);
        let mut kept = self.lock();
        kept.insert(0, Upload { digest, input: input.clone(), previews });
        kept.truncate(KEPT_MAX);
        input
    }

    /// Returns the table with the mapping in the file `saved` and the user's corrections, or rejects the field.
    pub fn read(&self, form: &mut FormData, disk: &dyn Disk, saved: &Path, language: Language) -> Option<TableInput> {
        let earlier = form.text(&self.name_part("kept")).to_owned();
        let Some(input) = self.read_file(form) else {
            form.reject(self.name, language.say("Choose a file."));
            return None;
        };
        self.apply_choices(input, &earlier, form, disk, saved, language)
    }

    /// Like [`Self::read`], for a table that the page stores and streams. Only its columns stay in memory.
    pub fn read_stored(
        &self,
        form: &mut FormData,
        disk: &dyn Disk,
        saved: &Path,
        language: Language,
    ) -> Option<TableInput> {
        let earlier = form.text(&self.name_part("kept")).to_owned();
        let digest = match form.file(self.name) {
            None if !earlier.is_empty() => earlier.clone(),
            bytes => blake3::hash(bytes.unwrap_or_default()).to_string(),
        };
        let input = self.keep(form, digest, TableInput::default());
        self.apply_choices(input, &earlier, form, disk, saved, language)
    }

    /// Adds the saved mapping and the form's choices, which were made for the upload with the digest `earlier`.
    fn apply_choices(
        &self,
        input: TableInput,
        earlier: &str,
        form: &mut FormData,
        disk: &dyn Disk,
        saved: &Path,
        language: Language,
    ) -> Option<TableInput> {
        let mut input = input.ignoring(&self.list_ignored(form));
        input.sheet = self.find_sheet(form);
        input.mapping = Mapping::from_file(disk, saved)
            .map_err(|error| form.reject(self.name, language.translate_error(&error)))
            .ok()?;
        input.mapping.name_encoding(self.find_encoding(form));
        let choices =
            form.all(&self.name_part("column")).into_iter().filter_map(|text| text.parse::<ColumnChoice>().ok());
        let rows = self.name_part("skipped");
        if earlier.is_empty() || earlier == form.text(&self.name_part("kept")) {
            input.columns.extend(choices);
        } else {
            // The corrections were made for another file, which may have other columns and has other rows.
            input.mapping.columns.extend(choices.map(|choice| (choice.column, choice.role)));
            form.set(&rows, "");
        }
        let listed = form.text(&rows).to_owned();
        for typed in listed.split([',', ';', ' ']).filter(|typed| !typed.is_empty()) {
            let row =
                typed.parse().map_err(|_| form.reject(&rows, say!(language, "“{typed}” is not a number.", typed)));
            input.skipped_rows.push(row.ok()?);
        }
        Some(input)
    }

    /// Returns the encoding that the user has chosen in this form.
    pub fn find_encoding(&self, form: &FormData) -> Option<Encoding> {
        form.text(&self.name_part("encoding")).parse().ok()
    }

    fn find_sheet(&self, form: &FormData) -> Option<String> {
        Some(form.text(&self.name_part("sheet")).to_owned()).filter(|name| !name.is_empty())
    }

    fn list_ignored(&self, form: &FormData) -> Vec<String> {
        let lines = form.text(&self.name_part("ignored")).lines().map(str::trim);
        lines.filter(|line| !line.is_empty()).map(str::to_owned).collect()
    }

    /// Rejects the field with the import's open question, or else with `error`. The question is preferred because its
    /// error would name options of the command line.
    pub fn reject(&self, form: &mut FormData, input: &TableInput, error: &str, language: Language) {
        form.reject(self.name, input.describe_question(language).unwrap_or_else(|| name_fields(error, &[], language)));
    }

    /// Names the form's fields that refer to the upload and say how to read it.
    pub fn list_fields(&self) -> [String; 5] {
        ["kept", "encoding", "sheet", "ignored", "skipped"].map(|part| self.name_part(part))
    }

    /// Saves the corrections for the next file. Rejects the field if they cannot be saved.
    pub fn save_corrections(
        &self,
        form: &mut FormData,
        input: &TableInput,
        disk: &dyn Disk,
        saved: &Path,
        language: Language,
    ) -> Option<()> {
        let written = input.to_corrected_mapping().save(disk, saved);
        written.map(drop).map_err(|error| form.reject(self.name, language.translate_error(&error))).ok()
    }

    /// Like [`Self::save_corrections`], and frees the upload.
    pub fn finish(
        &self,
        form: &mut FormData,
        input: &TableInput,
        disk: &dyn Disk,
        saved: &Path,
        language: Language,
    ) -> Option<()> {
        self.save_corrections(form, input, disk, saved, language)?;
        self.forget(form);
        form.set(&self.name_part("skipped"), "");
        Some(())
    }

    /// Frees the form's upload.
    pub fn forget(&self, form: &FormData) {
        self.lock().retain(|upload| upload.digest != form.text(&self.name_part("kept")));
    }
}
