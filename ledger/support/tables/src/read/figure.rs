//! Parses whole numbers in the formats that spreadsheets write.
//!
//! | text | value |
//! |---|---|
//! | `8.0`, `8,00` | 8 |
//! | `1 234`, `1'234`, `1,234`, `1.234` | 1234, because counts have no thousandths |
//! | `1,000`, `1.000` | 1 or 1000, depending on the other cells of the column ([`Marks::learn`]) |
//! | `84.99999999999999` | 85, allowing for floating-point error |
//! | `211 (35.2 %)`, `211¹` | 211 |
//! | `20 0` | an error, because it may be two numbers in one cell |

use super::raised::strip_footnote_mark;
use tamga_words::spelling::trimmed;

/// Why a cell is not a whole number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("table_number")]
pub enum NotWhole {
    /// The cell is empty.
    #[error("a figure is missing")]
    Empty,
    /// The number is negative.
    #[error("the figure is negative")]
    Negative,
    /// The number has a fractional part, as in `1.5`.
    #[error("the figure has a fraction")]
    Fraction,
    /// Scientific notation has dropped digits, as in `1.2E+13`.
    #[error("a spreadsheet has truncated the number's digits")]
    Rounded,
    /// The cell is a date, such as `01.апр` or `2025-04-01`.
    #[error("a spreadsheet has converted it to a date")]
    Date,
    /// The number is ambiguous, like `1,000`, and no other cell in the column shows what the separator means.
    #[error("it may be {small} or {large}: write it without a separator")]
    Either {
        /// The value if the comma or point is a decimal separator.
        small: u64,
        /// The value if the comma or point is a thousands separator.
        large: u64,
    },
    /// The number is too large to be a count.
    #[error("the figure is too large")]
    TooLarge,
    /// The cell contains letters, or its digits are grouped incorrectly.
    #[error("not a whole number")]
    Other,
}

/// The decimal and thousands separators of one column, as far as they are known.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Marks {
    decimal: Option<char>,
    thousands: Option<char>,
}

/// A number split at its separators: `1 234,0` has the digit groups `1`, `234` and `0`, separated by a space and a
/// comma.
struct Pieces<'a> {
    digits: Vec<&'a str>,
    marks: Vec<char>,
}

impl<'a> Pieces<'a> {
    /// Splits `text` into groups of digits and the separators between them. Returns `None` if it contains anything
    /// else, or if a separator is not between two digits.
    fn split(text: &'a str) -> Option<Self> {
        let marks: Vec<char> =
            text.chars().filter(|letter| !letter.is_ascii_digit()).map(mark).collect::<Option<_>>()?;
        let digits: Vec<&str> = text.split(|letter: char| !letter.is_ascii_digit()).collect();
        digits.iter().all(|digits| !digits.is_empty()).then_some(Self { digits, marks })
    }

    /// Returns whether the digits are correctly grouped in thousands: one to three digits, then groups of three.
    fn grouped(digits: &[&str]) -> bool {
        let [first, rest @ ..] = digits else { return false };
        first.len() <= 3 && (rest.is_empty() || !first.starts_with('0')) && rest.iter().all(|digits| digits.len() == 3)
    }
}

/// Normalises a digit separator: any whitespace becomes a plain space, and any apostrophe becomes `'`.
fn mark(letter: char) -> Option<char> {
    match letter {
        '.' | ',' => Some(letter),
        '\'' | '\u{2019}' | '\u{2bc}' => Some('\''),
        blank if blank.is_whitespace() => Some(' '),
        _ => None,
    }
}

/// Returns the nearest whole number, if `value` differs from it only by a floating-point rounding error.
pub(super) fn nearly_whole(value: f64) -> Option<f64> {
    // Adding zero turns -0 into 0.
    ((value - value.round()).abs() < 1e-9).then(|| value.round() + 0.0)
}

/// Parses a whole number with floating-point noise, such as `84.99999999999999` or `2.8e-14`.
fn parse_unrounded(text: &str) -> Option<u64> {
    let decimals = text.split_once(['.', ',']).map_or(0, |(_, decimals)| decimals.len());
    if (decimals < 10 || text.contains(['E', 'e'])) && !text.contains("e-") && !text.contains("E-") {
        return None;
    }
    let whole = nearly_whole(text.replacen(',', ".", 1).parse().ok()?)?;
    (0.0..1e9).contains(&whole).then_some(whole as u64)
}

impl Marks {
    /// The separators for a workbook's numeric cells. The point is always the decimal separator, so `1.512` never means
    /// 1512.
    pub(super) const NUMERIC_CELL: Self = Self::with_separators(None, Some('.'));

    /// Creates a column's number format from separators that are known in advance.
    #[must_use]
    pub const fn with_separators(thousands: Option<char>, decimal: Option<char>) -> Self {
        Self { decimal, thousands }
    }

    /// Infers the decimal and thousands separators from one cell of the column. For example, `2 345,0` and `1,5` show
    /// that the comma is the decimal separator, whereas `1,000` is ambiguous.
    pub fn learn(&mut self, text: &str) {
        let text = trimmed(text);
        if text.bytes().all(|byte| byte.is_ascii_digit()) {
            return;
        }
        let Some(pieces) = Pieces::split(text.trim_start_matches('-')) else { return };
        let [.., last] = pieces.digits[..] else { return };
        match pieces.marks[..] {
            [one] if matches!(one, '.' | ',') => match Pieces::grouped(&pieces.digits) {
                true if last == "000" => {}
                true => self.thousands = self.thousands.or(Some(one)),
                false => self.decimal = self.decimal.or(Some(one)),
            },
            [first, .., end] if first != end && matches!(end, '.' | ',') => {
                (self.thousands, self.decimal) = (self.thousands.or(Some(first)), self.decimal.or(Some(end)));
            }
            [first, ..] if matches!(first, '.' | ',') && Pieces::grouped(&pieces.digits) => {
                self.thousands = self.thousands.or(Some(first));
            }
            _ => {}
        }
    }

    /// Like [`Self::read`], but also accepts a single number within text, as in `УИК № 5`. A number directly followed
    /// by a letter, such as `5А`, is a name and is rejected.
    ///
    /// # Errors
    /// Returns [`NotWhole`] if the text does not contain exactly one whole number.
    pub fn read_among_words(self, text: &str) -> Result<u64, NotWhole> {
        // List items are numbered like `1.` or `1)`.
        let text = trimmed(text).trim_end_matches(['.', ')']);
        let read = self.read(text);
        if read != Err(NotWhole::Other) || !text.contains(|letter: char| letter.is_alphabetic() || letter == '№') {
            return read;
        }
        let mut numbers = text.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty());
        let (Some(one), None) = (numbers.next(), numbers.next()) else { return read };
        let named = text.split_once(one).is_some_and(|(_, rest)| rest.starts_with(char::is_alphabetic));
        if named { read } else { number(&[one]) }
    }

    /// Parses a cell as a whole number.
    ///
    /// # Errors
    /// Returns a [`NotWhole`] that says why the cell is not a whole number.
    pub fn read(self, text: &str) -> Result<u64, NotWhole> {
        let text = trimmed(text);
        // A leading apostrophe (`'123`) tells a spreadsheet to treat a number as text.
        let text = text.strip_prefix('\'').unwrap_or(text);
        let text = strip_share(text).or_else(|| strip_footnote_mark(text)).unwrap_or(text);
        if text.is_empty() {
            return Err(NotWhole::Empty);
        }
        if text.bytes().all(|byte| byte.is_ascii_digit()) {
            return number(&[text]);
        }
        if let Some(whole) = parse_unrounded(text) {
            return Ok(whole);
        }
        if let Some(rest) = text.strip_prefix(['-', '−']) {
            let is_number = !rest.starts_with(['-', '−']) && self.read(rest).is_ok();
            return Err(if is_number { NotWhole::Negative } else { NotWhole::Other });
        }
        let Some(Pieces { digits, marks }) = Pieces::split(text) else {
            if let Some(number) = exponent(text) {
                return number;
            }
            return Err(if is_date(text) { NotWhole::Date } else { NotWhole::Other });
        };
        let [whole @ .., last] = &digits[..] else { return Err(NotWhole::Other) };
        let end = marks.last().copied().unwrap_or(' ');
        let alike = marks.iter().all(|mark| *mark == end);
        let grouped = alike && Pieces::grouped(&digits);
        // Before a decimal separator there must be either one group, or thousands groups joined by one other mark.
        let before = &marks[..marks.len() - 1];
        let decimals = matches!(end, '.' | ',')
            && before.iter().all(|mark| *mark != end && Some(mark) == before.first())
            && (before.is_empty() || Pieces::grouped(whole));
        let zeros = last.bytes().all(|byte| byte == b'0');
        match (grouped, decimals) {
            (true, true) if self.decimal == Some(end) => fraction(whole, zeros),
            (true, true) if zeros && self.thousands != Some(end) => {
                Err(NotWhole::Either { small: number(whole)?, large: number(&digits)? })
            }
            (true, _) => number(&digits),
            (false, true) => fraction(whole, zeros),
            (false, false) if is_date(text) => Err(NotWhole::Date),
            (false, false) => Err(NotWhole::Other),
        }
    }
}

/// Returns the count in a cell that also has its percentage, as in `211 (35,2 %)` or `211 35.17%`.
fn strip_share(text: &str) -> Option<&str> {
    let rest = text.trim_end_matches(')').strip_suffix('%')?.trim_end();
    let (count, share) = rest.rsplit_once(|letter: char| letter == '(' || letter.is_whitespace())?;
    // Three digits could be a group of thousands in one large percentage.
    let is_share = share.replace(',', ".").parse::<f64>().is_ok_and(|share| (0.0..=100.0).contains(&share))
        && !(share.starts_with('0') && share.len() == 3 && !share.contains(['.', ',']));
    Some(count.trim_end()).filter(|count| is_share && count.ends_with(|letter: char| letter.is_ascii_digit()))
}

fn fraction(whole: &[&str], zeros: bool) -> Result<u64, NotWhole> {
    if zeros { number(whole) } else { Err(NotWhole::Fraction) }
}

fn number(digits: &[&str]) -> Result<u64, NotWhole> {
    let mut digits = digits.iter().flat_map(|digits| digits.bytes());
    let add = |sum: u64, digit: u8| sum.checked_mul(10)?.checked_add(u64::from(digit - b'0'));
    digits.try_fold(0, add).ok_or(NotWhole::TooLarge)
}

/// Parses scientific notation. `9E+13` and `9,00E+13` may have lost digits and are errors, while `2.0101199000123E+13`
/// and `1.20E+01` have kept all their digits.
fn exponent(text: &str) -> Option<Result<u64, NotWhole>> {
    let (digits, power) = text.split_once(['E', 'e', 'Е', 'е'])?;
    let (whole, decimals) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    let plain = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let power = power.trim_start_matches('+');
    let power = Some(power).filter(|power| plain(power))?.parse::<usize>().ok()?;
    if whole.is_empty() || !plain(whole) || !plain(decimals) {
        return None;
    }
    Some(match decimals.split_at_checked(power) {
        Some((more, rest)) if rest.bytes().all(|byte| byte == b'0') => number(&[whole, more]),
        Some(_) => Err(NotWhole::Fraction),
        None => Err(NotWhole::Rounded),
    })
}

/// Month abbreviations as spreadsheets write them in Russian (also used for Kyrgyz) and English.
const MONTHS: [&str; 25] = [
    "янв", "фев", "мар", "апр", "май", "мая", "июн", "июл", "авг", "сен", "окт", "ноя", "дек", "jan", "feb", "mar",
    "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];

/// Returns whether `text` is a date in a spreadsheet format, such as `01.апр`, `4-Jan`, `01.04.2025` or `2025-04-01`.
#[must_use]
pub fn is_date(text: &str) -> bool {
    let text = trimmed(text).to_lowercase();
    let text =
        text.split_once(['t', ' ']).filter(|(_, time)| time.contains(':')).map_or(text.as_str(), |(date, _)| date);
    let parts: Vec<&str> = text.split(['.', '-', '/', ' ']).filter(|part| !part.is_empty()).collect();
    let number = |part: &str| part.len() <= 4 && part.bytes().all(|byte| byte.is_ascii_digit());
    let at_most =
        |part: &str, max: u32| number(part) && part.parse().is_ok_and(|number: u32| (1..=max).contains(&number));
    let year = |part: &str| part.len() == 4 && at_most(part, 2_199) && !at_most(part, 1_799);
    let month = |part: &str| MONTHS.iter().any(|name| part.starts_with(name) && part.chars().count() <= 8);
    match parts[..] {
        [one, other] => (month(one) && number(other)) || (number(one) && month(other)),
        [day, middle, end] => {
            (at_most(day, 31)
                && (month(middle) || at_most(middle, 31))
                && (year(end) || (month(middle) && number(end))))
                || (year(day) && at_most(middle, 12) && at_most(end, 31))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_parsed_from_spreadsheet_number_formats() {
        let column = |cells: &[&str], text: &str| {
            let mut marks = Marks::default();
            cells.iter().for_each(|cell| marks.learn(cell));
            marks.read(text)
        };
        for (text, value) in [
            ("0", 0),
            ("007", 7),
            (" 12\u{a0}", 12),
            ("8.0", 8),
            ("8,00", 8),
            ("1 234", 1_234),
            ("1\u{a0}234\u{202f}567", 1_234_567),
            ("1,234", 1_234),
            ("1.234", 1_234),
            ("1,234.0", 1_234),
            ("1 234,0", 1_234),
            ("1'234", 1_234),
            ("'15", 15),
            ("1,000,000", 1_000_000),
            ("0.000", 0),
            ("1500.0", 1_500),
            ("1234,000", 1_234),
            ("2.0101199000123E+13", 20_101_199_000_123),
            ("1E+00", 1),
            ("1.20E+01", 12),
            ("3,45E+02", 345),
        ] {
            assert_eq!(column(&[], text), Ok(value), "{text}");
        }
        for (text, why) in [
            ("", NotWhole::Empty),
            ("\u{200b} ", NotWhole::Empty),
            ("-4", NotWhole::Negative),
            ("−4", NotWhole::Negative),
            ("1,5", NotWhole::Fraction),
            ("0,125", NotWhole::Fraction),
            ("20 0", NotWhole::Other),
            ("1 0 0", NotWhole::Other),
            ("1.2E+13", NotWhole::Rounded),
            ("1.20E+03", NotWhole::Rounded),
            ("1.25E+01", NotWhole::Fraction),
            ("9E+13", NotWhole::Rounded),
            ("01.апр", NotWhole::Date),
            ("+1", NotWhole::Other),
            ("01.04.2025", NotWhole::Date),
            ("x", NotWhole::Other),
            ("1..2", NotWhole::Other),
            ("99999999999999999999", NotWhole::TooLarge),
            ("1,000", NotWhole::Either { small: 1, large: 1_000 }),
            ("12.000", NotWhole::Either { small: 12, large: 12_000 }),
        ] {
            assert_eq!(column(&[], text), Err(why), "{text}");
        }
        let among = |text: &str| Marks::default().read_among_words(text);
        assert_eq!([among("УИК № 5"), among("№5"), among("5-й округ"), among("5")], [Ok(5); 4]);
        assert_eq!([among("5А"), among("УИК 5, 6")], [Err(NotWhole::Other); 2]);
        assert_eq!(among("01.апр"), Err(NotWhole::Date));
        // The other cells of the column resolve the ambiguity.
        assert_eq!(column(&["12", "2,345", "1,000"], "1,000"), Ok(1_000));
        assert_eq!(column(&["8,0", "1,000"], "1,000"), Ok(1));
        assert_eq!(column(&["8,0"], "1,234"), Err(NotWhole::Fraction));
        assert_eq!(column(&["1.234,0"], "1.000"), Ok(1_000));
    }

    #[test]
    fn dates_are_recognised_and_station_numbers_are_not_mistaken_for_them() {
        for date in
            ["01.апр", "4-Jan", "янв.25", "01.04.2025", "2025-04-01", "2025-04-01T00:00:00", "1/4/2025", "01 апр"]
        {
            assert!(is_date(date), "{date}");
        }
        for other in ["1-4", "11-А", "1011", "12.5", "УИК 5", "", "5/12", "1.2.3"] {
            assert!(!is_date(other), "{other}");
        }
    }
}
