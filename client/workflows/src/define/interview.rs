//! Puts the open questions to a user who is there to answer.

use super::OpenQuestions;
use crate::support::session::{Question, Session};
use crate::support::table_file::answer_question;
use crate::table::TableInput;

/// Asks, if the frontend can. Returns whether the user has answered anything.
pub fn ask_open_questions(open: &OpenQuestions, table: &mut TableInput, session: &Session) -> bool {
    if !session.is_interactive() || session.is_json() {
        return false;
    }
    let starts_with_key =
        open.list.first().is_some_and(|first| first.key.as_deref().is_some_and(|key| key != "encoding"));
    if !starts_with_key {
        // The other questions may change with the columns.
        return answer_question(table, session);
    }
    let language = session.language();
    let earlier = table.mapping.clone();
    session.print_notice(language.say("An empty answer leaves a question open."));
    for question in &open.list {
        let Some(key) = &question.key else { continue };
        session.print_notice(&language.translate_error(&question.message));
        let prompt = Question::Table { prompt: format!("{key} ({})", question.answers) };
        while let Some(answer) = session.ask(&prompt).ok().filter(|answer| !answer.trim().is_empty()) {
            match table.mapping.set_answer(key, &answer) {
                Ok(()) => break,
                Err(error) => session.print_notice(&language.translate_error(&error)),
            }
        }
    }
    table.mapping != earlier || answer_question(table, session)
}
