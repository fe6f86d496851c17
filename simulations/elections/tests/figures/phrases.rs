//! Names the numbers in sentences, from the list in `phrases.txt`. That file explains its notation.

use super::sentence::{NAME, NUMBER, Sentence, Token};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::LazyLock;

static PHRASES: LazyLock<Vec<Vec<Piece>>> = LazyLock::new(|| {
    let text: &'static str = std::fs::read_to_string("tests/figures/phrases.txt").unwrap().leak();
    text.lines().filter(|line| !line.is_empty() && !line.starts_with("//")).map(parse_phrase).collect()
});

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Piece {
    Text(&'static str),
    /// Any wording without a number.
    Gap,
    Number(&'static str),
    /// Numbers that are separated by commas.
    List(&'static str),
    Choice,
    Rival,
}

/// The meaning that a phrase gives to one of a sentence's numbers.
#[derive(Debug, Clone, Copy)]
pub(super) struct PhraseFigure {
    /// The name of the figure, with its qualifier if it has one.
    pub(super) name: &'static str,
    /// The indexes of the tokens that name whose figure it is, and with whom it is compared.
    pub(super) choice: Option<usize>,
    pub(super) rival: Option<usize>,
}

/// A sentence, with the meaning of each token that a phrase explains.
pub(super) struct ParsedText {
    pub(super) sentence: Sentence,
    pub(super) meanings: Rc<[Option<PhraseFigure>]>,
}

/// Remembers what it has read, because most sentences are on many pages.
#[derive(Default)]
pub(super) struct SentenceReader {
    names: Vec<String>,
    by_text: BTreeMap<String, Rc<ParsedText>>,
    by_shape: BTreeMap<String, Rc<[Option<PhraseFigure>]>>,
}

impl SentenceReader {
    /// Sets the names of the next election's candidates.
    pub(super) fn start_election(&mut self, names: Vec<String>) {
        self.names = names;
        self.by_text.clear();
    }

    pub(super) fn read(&mut self, text: &str) -> Rc<ParsedText> {
        if let Some(reading) = self.by_text.get(text) {
            return Rc::clone(reading);
        }
        let sentence = Sentence::new(text, &self.names);
        let meanings = self.by_shape.entry(sentence.shape.clone()).or_insert_with(|| find_meanings(&sentence));
        let reading = Rc::new(ParsedText { meanings: Rc::clone(meanings), sentence });
        self.by_text.insert(text.to_owned(), Rc::clone(&reading));
        reading
    }
}

fn parse_phrase(mut rest: &'static str) -> Vec<Piece> {
    let mut pieces = Vec::new();
    while !rest.is_empty() {
        let (piece, after) = if let Some(inner) = rest.strip_prefix('{') {
            let (name, after) = inner.split_once('}').unwrap();
            let piece = match name {
                "choice" => Piece::Choice,
                "rival" => Piece::Rival,
                _ => name.strip_suffix(",…").map_or(Piece::Number(name), Piece::List),
            };
            (piece, after)
        } else if let Some(after) = rest.strip_prefix('*') {
            (Piece::Gap, after)
        } else {
            let (text, after) = rest.split_at(rest.find(['{', '*']).unwrap_or(rest.len()));
            (Piece::Text(text), after)
        };
        pieces.push(piece);
        rest = after;
    }
    pieces
}

/// Gives each number the meaning that it has in the first phrase that covers it.
fn find_meanings(sentence: &Sentence) -> Rc<[Option<PhraseFigure>]> {
    let shape = sentence.shape.as_str();
    let mut meanings = vec![None; sentence.tokens.len()];
    if sentence.tokens.iter().all(|token| matches!(token, Token::Name(_))) {
        return meanings.into();
    }
    let offsets: Vec<usize> = shape.match_indices([NUMBER, NAME]).map(|(at, _)| at).collect();
    for pieces in PHRASES.iter() {
        let starts = match pieces[0] {
            Piece::Text(text) => shape.match_indices(text).map(|(at, _)| at).collect(),
            _ => offsets.clone(),
        };
        for found in starts.into_iter().filter_map(|start| match_pieces(pieces, shape, start)) {
            let index = |at: usize| offsets.binary_search(&at).unwrap();
            let find = |wanted: Piece| found.iter().find(|(_, piece)| *piece == wanted).map(|(at, _)| index(*at));
            for (at, piece) in &found {
                if let Piece::Number(name) | Piece::List(name) = *piece {
                    let meaning = PhraseFigure { name, choice: find(Piece::Choice), rival: find(Piece::Rival) };
                    meanings[index(*at)].get_or_insert(meaning);
                }
            }
        }
    }
    meanings.into()
}

/// Matches `pieces` at an offset of `shape`. Returns the offset of each token that they cover, with its piece.
fn match_pieces(pieces: &[Piece], shape: &str, at: usize) -> Option<Vec<(usize, Piece)>> {
    let Some((&piece, later)) = pieces.split_first() else { return Some(Vec::new()) };
    let rest = &shape[at..];
    let mut found = match piece {
        Piece::Text(text) => return rest.strip_prefix(text).and_then(|_| match_pieces(later, shape, at + text.len())),
        Piece::Gap => {
            let longest = rest.find(NUMBER).unwrap_or(rest.len());
            let mut lengths = (0..=longest).filter(|length| rest.is_char_boundary(*length));
            return lengths.find_map(|length| match_pieces(later, shape, at + length));
        }
        Piece::List(_) if rest.starts_with("#, #") => match_pieces(pieces, shape, at + "#, ".len())?,
        Piece::Number(_) | Piece::List(_) if rest.starts_with(NUMBER) => match_pieces(later, shape, at + 1)?,
        Piece::Choice | Piece::Rival if rest.starts_with(NAME) => match_pieces(later, shape, at + 1)?,
        _ => return None,
    };
    found.push((at, piece));
    Some(found)
}
