//! Parses the file that describes a protocol form.
//!
//! ```toml
//! code = "ru-20fz-12"
//! version = 1
//! source = "the law that has the form"
//!
//! [[line]]
//! code = "1"
//! title = { ky = "…", ru = "…", en = "…" }
//!
//! [[relation]]
//! expression = "L1 >= L3 + L4 + L5"
//! hard = true
//! ```

use crate::document::{Document, Problems, Section, WithSpan};
use std::collections::BTreeMap;
use std::ops::Range;
use tamga_ledger::definition::RELATIONS_MAX;
use tamga_ledger::forms::parse_relation;
use tamga_ledger::kinds::{Code, Form, FormLine, Relation};

/// Maximum number of lines in a form.
pub const FORM_LINES_MAX: usize = 200;
/// The maximum length of a title in one language, in bytes.
pub(super) const TITLE_BYTES_MAX: usize = 400;

/// A protocol form, together with human-readable details that the ledger does not store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FormFile {
    /// The form as the ledger stores it.
    pub form: Form,
    /// Where the form comes from: the law and its article.
    pub source: String,
    /// The names and source text of the form's control relations (its arithmetic checks), in order.
    pub relations: Vec<NamedRelation>,
}

/// The name and source text of a control relation, an arithmetic check on a protocol form.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct NamedRelation {
    /// The relation's code. It defaults to `R1`, `R2` and so on.
    pub code: String,
    /// The expression as written in the file.
    pub expression: String,
    /// Whether a protocol that breaks this relation is excluded from the totals.
    pub hard: bool,
}

impl FormFile {
    /// Parses a form. `name` is the file name shown in problems.
    ///
    /// # Errors
    /// [`Problems`] lists every error with its line and column.
    pub fn parse(name: &str, text: &str) -> Result<Self, Problems> {
        let (form, problems) = Document::new(name, text).read(Self::read);
        match form {
            Some(form) if problems.is_empty() => Ok(form),
            _ => Err(problems.sorted()),
        }
    }

    fn read(file: &Section<'_, '_>) -> Option<Self> {
        let code = file.text_due("code");
        let version = file.number_due("version", 1..=u64::from(u32::MAX));
        let source = file.text_due("source");
        let lines = lines(file);
        let (relations, named) = relations(file, &lines);
        let lines = lines.into_iter().map(|line| line.value).collect();
        let form = Form { code: code?.value, version: version?.value as u32, lines, relations };
        Some(Self { form, source: source?.value, relations: named })
    }
}

fn lines(file: &Section<'_, '_>) -> Vec<WithSpan<FormLine>> {
    let mut lines = Vec::new();
    let mut seen: BTreeMap<String, Range<usize>> = BTreeMap::new();
    for section in file.sections("line") {
        let code = section.text_due("code");
        let title = section.title_due("title", TITLE_BYTES_MAX);
        let discloses = section.flag("discloses").is_some_and(|flag| flag.value);
        section.finish();
        let Some(code) = code else { continue };
        // Validate the code with the expression parser, whose grammar defines it.
        if parse_relation(&format!("L{} = 0", code.value)).is_err() {
            section.problem(
                &code.span,
                format!("{:?} is not a valid code: use 1 to 16 bytes of letters, digits and full stops", code.value),
            );
        }
        if seen.insert(code.value.clone(), code.span.clone()).is_some() {
            section.problem(&code.span, format!("line {} is listed twice", code.value));
        }
        if let Some(title) = title {
            let line = FormLine { code: code.value, title, discloses: Code::from(discloses) };
            lines.push(WithSpan { value: line, span: code.span });
        }
    }
    if seen.is_empty() {
        file.problem(&(0..0), "the form has no lines: write [[line]]");
    }
    if let Some(line) = lines.get(FORM_LINES_MAX) {
        file.problem(&line.span, format!("more than {FORM_LINES_MAX} lines"));
    }
    lines
}

fn relations(file: &Section<'_, '_>, lines: &[WithSpan<FormLine>]) -> (Vec<Relation>, Vec<NamedRelation>) {
    let mut relations = Vec::new();
    let mut named: Vec<NamedRelation> = Vec::new();
    for (section, place) in file.sections("relation").into_iter().zip(1_usize..) {
        let expression = section.text_due("expression");
        let hard = section.flag("hard").map(|flag| flag.value);
        if hard.is_none() && !section.has("hard") {
            section
                .problem(&section.span(), "hard is missing: true keeps a protocol out of the summary, false flags it");
        }
        let code =
            section.text("code").unwrap_or_else(|| WithSpan { value: format!("R{place}"), span: section.span() });
        section.finish();
        if place > RELATIONS_MAX {
            section.problem(&section.span(), format!("more than {RELATIONS_MAX} relations"));
            break;
        }
        if named.iter().any(|other| other.code == code.value) {
            section.problem(&code.span, format!("relation {} is listed twice", code.value));
        }
        let Some(expression) = expression else { continue };
        // A missing `hard` has already been reported.
        let hard = hard.unwrap_or(true);
        match parse_relation(&expression.value) {
            Err(error) => section.problem_inside(&expression.span, error.at, error.what),
            Ok(parsed) => {
                for code in parsed.lines().filter(|code| !lines.iter().any(|line| line.value.code == **code)) {
                    section.problem(&expression.span, format!("the form does not have line {code}"));
                }
                relations.push(parsed.into_relation(hard));
                named.push(NamedRelation { code: code.value, expression: expression.value, hard });
            }
        }
    }
    (relations, named)
}
