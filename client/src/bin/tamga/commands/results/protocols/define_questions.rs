//! Reports the open questions of `tamga protocols define`, and writes the draft mapping that answers them.

use crate::support::error::{Failure, library_error, write_error};
use crate::support::files::shell_quote;
use crate::support::session::Session;
use serde_json::json;
use std::path::{Path, PathBuf};
use tamga_words::{Language, error_code, say};
use tamga_workflows::define::{OpenQuestion, OpenQuestions};
use tamga_workflows::table::{MAPPING_FILE, Mapping};

/// The questions that have an option of their own.
const OPTIONS: [&str; 6] = ["ceiling", "remote-ceiling", "seats", "same-sex-max", "utc-offset", "encoding"];

/// Returns the draft's path, which is beside the folder that does not exist yet.
pub(super) fn locate_draft(out: &Path) -> PathBuf {
    let name = out.file_name().unwrap_or_else(|| "election".as_ref()).to_string_lossy();
    out.parent().unwrap_or(out).join(format!("{name}.{MAPPING_FILE}"))
}

/// Writes the draft with the answers in `kept`, and reports the questions. `is_named` says that the user has given
/// another mapping, which the next run would read in place of the draft.
pub(super) fn report_questions(
    open: &OpenQuestions,
    kept: &Mapping,
    draft: &Path,
    is_named: bool,
    session: &Session,
) -> Failure {
    let language = session.language();
    let first = &open.list[0].message;
    if !open.has_draft() {
        return library_error(first);
    }
    // Only an earlier draft may be replaced.
    if let Err(error) = Mapping::from_file(&**session.disk(), draft) {
        return library_error(error);
    }
    let folder = draft.parent().filter(|folder| !folder.as_os_str().is_empty());
    let created = folder.map_or(Ok(()), |folder| session.disk().create_dir_all(folder));
    if let Err(error) =
        created.and_then(|()| session.disk().replace(draft, open.format_draft(kept, language).as_bytes()))
    {
        return write_error(draft, error);
    }
    let to_json = |one: &OpenQuestion| {
        let message = one.message.to_string();
        json!({ "code": error_code(&one.message), "message": message, "key": one.key, "answers": one.answers, "columns": one.columns })
    };
    // No outcome is known while a question is open.
    let to_contest = |counts| json!({ "counts": counts, "outcome": null, "named": [], "seats": {} });
    let content = json!({
        "code": error_code(first),
        "message": first.to_string(),
        "error": first.to_string(),
        "draft": draft.display().to_string(),
        "questions": open.list.iter().map(to_json).collect::<Vec<_>>(),
        "contests": open.totals.iter().map(to_contest).collect::<Vec<_>>(),
    });
    session.report_failed_check("protocols", None, &content, || {
        let mut lines = vec![language.say("Nothing was defined yet. These questions are open:").to_owned()];
        lines.extend(open.list.iter().zip(1..).map(|(question, number)| describe(question, number, language)));
        let file = draft.display();
        lines.push(match is_named {
            true => say!(language, "Answer them in {file}, and run the command again with --mapping {file}.", file),
            false => say!(language, "Answer them in {file} or with these options, and run the command again.", file),
        });
        lines.join("\n")
    })
}

fn describe(question: &OpenQuestion, number: usize, language: Language) -> String {
    let text = format!("{number:>3}. {}", language.translate_error(&question.message));
    match question.key.as_deref() {
        Some(key) if OPTIONS.contains(&key) => format!("{text}\n     --{key} {}", question.answers),
        Some(key) => format!("{text}\n     --answer {}={}", shell_quote(key), question.answers),
        None => text,
    }
}
