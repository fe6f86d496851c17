//! Inserts soft hyphens into long Cyrillic words. Browsers hyphenate English, but many lack rules for Russian and all
//! lack them for Kyrgyz, so in narrow columns they break words anywhere, without a hyphen.
//!
//! Both languages hyphenate by syllable: before a single consonant between vowels, or after the first of several, but
//! never before й, ь or ъ. At least two letters stay on the line and at least three move to the next. Compound words
//! get no special treatment.

const SOFT_HYPHEN: char = '\u{ad}';
/// The minimum word length for inserting soft hyphens. Shorter words never need to be broken across lines.
const LETTERS_MIN: usize = 7;

/// The part that a character plays in a syllable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sound {
    Vowel,
    Consonant,
    /// The letter й.
    ShortI,
    /// The letters ь and ъ.
    Sign,
    ForeignLetter,
    NoLetter,
}

impl Sound {
    fn new(letter: char) -> Self {
        match letter {
            'а' | 'е' | 'ё' | 'и' | 'о' | 'у' | 'ы' | 'э' | 'ю' | 'я' | 'ө' | 'ү' => Self::Vowel,
            'А' | 'Е' | 'Ё' | 'И' | 'О' | 'У' | 'Ы' | 'Э' | 'Ю' | 'Я' | 'Ө' | 'Ү' => Self::Vowel,
            'й' | 'Й' => Self::ShortI,
            'ь' | 'ъ' | 'Ь' | 'Ъ' => Self::Sign,
            'А'..='я' | 'ң' | 'Ң' => Self::Consonant,
            _ if letter.is_alphabetic() => Self::ForeignLetter,
            _ => Self::NoLetter,
        }
    }
}

/// Returns the text with soft hyphens inserted into its long words.
pub(super) fn soft(text: &str) -> String {
    let mut out = String::with_capacity(text.len() * 3 / 2);
    let mut sounds = Vec::with_capacity(text.len());
    for (place, word) in text.split(' ').enumerate() {
        if place > 0 {
            out.push(' ');
        }
        sounds.clear();
        sounds.extend(word.chars().map(Sound::new));
        for (at, letter) in word.chars().enumerate() {
            if sounds.len() >= LETTERS_MIN && begins_syllable(&sounds, at) {
                out.push(SOFT_HYPHEN);
            }
            out.push(letter);
        }
    }
    out
}

/// Whether a word may break before the letter at `at`.
fn begins_syllable(word: &[Sound], at: usize) -> bool {
    use Sound::{Consonant, NoLetter, ShortI, Sign, Vowel};
    let (before, from) = word.split_at(at);
    let is_boundary = match (before, from) {
        // A lone й between vowels stays with the first part.
        ([.., Vowel], [Consonant, Vowel, ..]) | ([.., Vowel, ShortI], [Vowel, ..]) => true,
        // The first part keeps one consonant, with its ь or ъ.
        (
            [.., Vowel, Consonant | ShortI | Sign] | [.., Vowel, Consonant | ShortI | Sign, Sign],
            [Consonant, rest @ ..],
        ) => rest.iter().find(|sound| !matches!(sound, Consonant | ShortI | Sign)) == Some(&Vowel),
        _ => false,
    };
    is_boundary && before.len() >= 2 && from.get(..3).is_some_and(|moved| !moved.contains(&NoLetter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_break_at_syllables() {
        for (text, due) in [
            ("Прошли идентификацию", "Прошли иден-ти-фи-ка-цию"),
            ("дистанционно", "дис-тан-ционно"),
            ("По последнему отчёту", "По пос-лед-нему отчёту"),
            ("Мандаттар", "Ман-дат-тар"),
            ("Идентификациядан өттү", "Иден-ти-фи-ка-ция-дан өттү"),
            ("аралыктан", "ара-лык-тан"),
            ("большинство", "боль-шин-ство"),
            ("районный", "рай-он-ный"),
            ("Машина (АСУ)", "Машина (АСУ)"),
            ("Вручную", "Вруч-ную"),
            ("По журналу", "По жур-налу"),
            ("Машина", "Машина"),
            ("machine protocols", "machine protocols"),
        ] {
            assert_eq!(soft(text).replace(SOFT_HYPHEN, "-"), due);
        }
    }
}
