//! Recognises error values and the labels of totals.

use tamga_words::spelling::{plain, words};

/// Returns whether a text is a spreadsheet's error value, or the `####` of a column that is too narrow.
pub(super) fn is_error_value(text: &str) -> bool {
    let is_error = |rest: &str| {
        (rest.ends_with(['!', '?']) && !rest.contains(' '))
            || matches!(rest, "N/A" | "Н/Д" | "NV" | "N/D")
            || (rest.len() > 1 && rest.bytes().all(|byte| byte == b'#'))
    };
    let code = text.strip_prefix("Err:").or_else(|| text.strip_prefix("Ошибка:"));
    text.strip_prefix('#').is_some_and(is_error) || code.is_some_and(|code| code.parse::<u16>().is_ok())
}

/// Words that mark a totals row when they are the first or last word of a label.
const TOTALS: [&str; 10] =
    ["всего", "итого", "итог", "итоги", "жыйынтыгы", "бардыгы", "баардыгы", "total", "totals", "subtotal"];
/// Words that mark a totals row only if they are the cell's whole text, because ordinary names can also start with
/// them. For example, a school's name may start with "Жалпы" ("general").
const WHOLE_TOTALS: [&str; 7] = ["жалпы", "жалпысынан", "баары", "жыйынтык", "сумма", "sum", "grand total"];

/// Returns whether a cell labels a totals row, such as `Итого`, `Всего: 5`, `По округу № 1 всего`,
/// `Округ боюнча бардыгы`.
#[must_use]
pub fn is_total(text: &str) -> bool {
    let words = words(&plain(text));
    let (Some(first), Some(last)) = (words.first(), words.last()) else { return false };
    let is_total_word = |word: &String| TOTALS.contains(&word.as_str());
    // Kyrgyz puts the word after "боюнча" ("for"), and may then add what is being counted.
    let follows_for =
        |pair: &[String]| pair[0] == "боюнча" && (is_total_word(&pair[1]) || WHOLE_TOTALS.contains(&pair[1].as_str()));
    // In quotation marks the word is a name.
    let is_quoted = text.contains(['«', '"', '“']);
    is_total_word(first)
        || (is_total_word(last) && !is_quoted)
        || words.windows(2).any(follows_for)
        || WHOLE_TOTALS.contains(&words.join(" ").as_str())
}
