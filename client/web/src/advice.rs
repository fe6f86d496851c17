//! Adapts a message that was written for the command line to a page, whose user cannot add options.

/// Removes each clause that recommends an option, and keeps those that say what happened. A sentence that gives a whole
/// command stays, and so does a line that would be left empty.
#[must_use]
pub fn remove_option_advice(text: &str) -> String {
    let shorten = |line: &str| {
        let sentences = line.split_inclusive(". ").enumerate();
        let kept: Vec<String> = sentences.filter_map(|(index, one)| shorten_sentence(one, index == 0)).collect();
        if kept.is_empty() { line.to_owned() } else { kept.concat().trim_end().to_owned() }
    };
    text.split('\n').map(shorten).collect::<Vec<_>>().join("\n")
}

fn shorten_sentence(sentence: &str, is_first: bool) -> Option<String> {
    let Some((before, _)) = find_option(sentence).and_then(|at| sentence.split_at_checked(at)) else {
        return Some(sentence.to_owned());
    };
    if before.contains("tamga") {
        return Some(sentence.to_owned());
    }
    // In a later sentence, the clause before a comma is usually only the advice's condition.
    let (problem, _) = before.rsplit_once(|mark| matches!(mark, ':' | ';') || (is_first && mark == ','))?;
    Some([problem, ". "].concat())
}

fn find_option(sentence: &str) -> Option<usize> {
    sentence.match_indices("--").map(|(at, _)| at).find(|at| {
        let (before, option) = sentence.split_at(*at);
        let is_word = before.is_empty() || before.ends_with([' ', '(', '`']);
        is_word && option.chars().nth(2).is_some_and(|letter| letter.is_ascii_lowercase())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FormData;

    #[test]
    fn rejected_form_says_what_happened_and_recommends_no_option() {
        for (error, shown) in [
            (
                "a column is missing: name it with --column roll=COLUMN. The headings are “a”, “b”",
                "a column is missing. The headings are “a”, “b”",
            ),
            ("the column is empty. If an empty cell means zero, use --empty-is-zero", "the column is empty."),
            (
                "row 2: it has one seat, because none was given with --seats\nrow 3: fine",
                "row 2: it has one seat.\nrow 3: fine",
            ),
            ("баган жок: аны --column менен атаңыз", "баган жок."),
        ] {
            let mut form = FormData::default();
            form.reject("table", error);
            assert_eq!(form.error("table"), Some(shown));
        }
    }

    #[test]
    fn commands_and_quoted_text_stay() {
        for text in
            ["“--help” is not a number.", "No key: run `tamga key new --out FILE`.", "--work is inside", "a -- b"]
        {
            assert_eq!(remove_option_advice(text), text);
        }
    }
}
