//! Splits an English text into its numbers, its candidates' names and the wording around them.

/// The characters that stand for a [`Token`] in a sentence's shape.
pub(super) const NUMBER: char = '#';
pub(super) const NAME: char = '@';

/// The fewest digits of a word that is a digest, and not a number.
const DIGEST_DIGITS_MIN: usize = 12;

/// A part of a sentence that depends on the election.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Token {
    /// A percentage or a decimal is in hundredths, and a dash is `None`.
    Number(Option<u64>),
    Name(Name),
}

/// A candidate's name. That of a namesake is followed by the ballot number, as in `Kim (№ 7)`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Name {
    pub(super) text: String,
    pub(super) number: Option<u32>,
}

/// A text whose tokens are taken out.
#[derive(Debug, Default)]
pub(super) struct Sentence {
    /// The wording, with a character for each token. Words whose digits are no figure beyond doubt are replaced too:
    /// dates and times by `DATE`, and words that also have letters by `CODE`.
    pub(super) shape: String,
    pub(super) tokens: Vec<Token>,
}

impl Sentence {
    /// Parses `text`, which may contain the candidates' `names`.
    pub(super) fn new(text: &str, names: &[String]) -> Self {
        let text = normalise(text);
        let mut sentence = Self::default();
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let word = rest.trim_start_matches(['(', '"', '“']);
            sentence.shape.push_str(&rest[..rest.len() - word.len()]);
            rest = word;
            if let Some(name) = names.iter().find(|name| starts_with_word(rest, name)) {
                rest = &rest[name.len()..];
                let numbered = rest.strip_prefix(" (№ ").and_then(|inner| inner.split_once(')'));
                rest = numbered.map_or(rest, |(_, after)| after);
                let number = numbered.map(|(number, _)| number.parse().unwrap());
                sentence.push(Token::Name(Name { text: name.clone(), number }));
            }
            let (word, after) = rest.split_once(' ').unwrap_or((rest, ""));
            sentence.push_word(word);
            sentence.shape.push(' ');
            rest = after.trim_start();
        }
        sentence
    }

    fn push(&mut self, token: Token) {
        self.shape.push(if matches!(token, Token::Name(_)) { NAME } else { NUMBER });
        self.tokens.push(token);
    }

    fn push_word(&mut self, word: &str) {
        let body = word.trim_end_matches([')', '.', ',', ':', ';', '"', '”']);
        if matches!(body, "–" | "—") {
            self.push(Token::Number(None));
        } else if !body.bytes().any(|byte| matches!(byte, b'0'..=b'9' | b'#' | b'@')) {
            self.shape.push_str(body);
        } else if body.contains(char::is_alphabetic) || body.bytes().all(|byte| !byte.is_ascii_digit()) {
            self.shape.push_str("CODE");
        } else if body.trim_start_matches('-').contains(['-', ':']) {
            self.shape.push_str("DATE");
        } else if body.len() >= DIGEST_DIGITS_MIN && body.bytes().all(|byte| byte.is_ascii_digit()) {
            self.shape.push_str("CODE");
        } else {
            self.push_numbers(body);
        }
        self.shape.push_str(&word[body.len()..]);
    }

    /// Reads the numbers of a word such as `+1,204`, `4.07%` or `1/5`.
    fn push_numbers(&mut self, mut rest: &str) {
        while let Some(start) = rest.find(|sign: char| sign.is_ascii_digit()) {
            self.shape.push_str(&rest[..start]);
            rest = &rest[start..];
            let end = rest.find(|sign: char| !matches!(sign, '0'..='9' | ',' | '.' | '%')).unwrap_or(rest.len());
            let digits = rest[..end].replace(',', "");
            let hundredths = || (digits.trim_end_matches('%').parse::<f64>().unwrap() * 100.0).round() as u64;
            self.push(Token::Number(Some(digits.parse().unwrap_or_else(|_| hundredths()))));
            rest = &rest[end..];
        }
        self.shape.push_str(rest);
    }
}

fn normalise(text: &str) -> String {
    let mut text = text.replace('\u{a0}', " ").replace(" %", "%");
    if text.contains('&') {
        for (entity, sign) in [("&quot;", "\""), ("&#39;", "'"), ("&gt;", ">"), ("&lt;", "<"), ("&amp;", "&")] {
            text = text.replace(entity, sign);
        }
    }
    text
}

fn starts_with_word(text: &str, word: &str) -> bool {
    text.strip_prefix(word).is_some_and(|after| !after.starts_with(char::is_alphanumeric))
}

/// Returns whether `text` has `word`, and not only as a part of a longer word.
pub(super) fn has_word(text: &str, word: &str) -> bool {
    let is_whole = |at: usize| !text[..at].ends_with(char::is_alphanumeric) && starts_with_word(&text[at..], word);
    text.match_indices(word).any(|(at, _)| is_whole(at))
}

/// Returns the numbers of a text.
pub(super) fn read_numbers(text: &str) -> Vec<Option<u64>> {
    if let Ok(number) = text.parse() {
        return vec![Some(number)];
    }
    let tokens = Sentence::new(text, &[]).tokens.into_iter();
    tokens.filter_map(|token| if let Token::Number(number) = token { Some(number) } else { None }).collect()
}

#[test]
fn numbers_percentages_and_dashes_are_read() {
    let numbers = read_numbers("Kaplan–Markov: 4.07\u{a0}% (1,204 of –), 3\u{a0}/\u{a0}4. 50 %.");
    assert_eq!(numbers, [Some(407), Some(1_204), None, Some(3), Some(4), Some(5_000)]);
}

#[test]
fn codes_and_dates_are_no_numbers_but_a_units_internal_name_is() {
    let sentence = Sentence::new("D1/2 and 7/1, at 2025-11-30 20:15: Kim (№ 7) (−6), Kimov", &["Kim".to_owned()]);
    assert_eq!(sentence.shape, "CODE and #/#, at DATE DATE: @ (−#), Kimov ");
}
