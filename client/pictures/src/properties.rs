//! Tells from the names of a PDF file's properties what they reveal. Values do not count, because an act may well be
//! titled "On the location of polling station 3".

use quick_xml::events::Event;

/// The words that mark a property as a place, or as a thumbnail that may have one.
const PLACE_WORDS: [&str; 8] =
    ["gps", "location", "geolocation", "sublocation", "latitude", "longitude", "photoshop:city", "xmpgimg"];
/// The words that mark a property as a camera's or an image editor's.
const CAMERA_WORDS: [&str; 3] = ["exif", "tiff:", "photoshop:"];

/// The most that some part of a file reveals about its maker.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Disclosure {
    Nothing,
    /// Details of a camera or an editor. They are removed, but are not worth a signature.
    Equipment,
    /// A place, or data that cannot be searched for one.
    Place,
}

impl Disclosure {
    pub(crate) fn from_name(name: &[u8]) -> Self {
        let name = decode(name);
        let lower = name.to_ascii_lowercase();
        // A word starts after a separator or with a capital: `GPSLatitude` has two, but `Allocation` is one.
        let starts_word =
            |at: usize| !name[..at].ends_with(char::is_alphabetic) || name[at..].starts_with(char::is_uppercase);
        let has = |word: &&str| lower.match_indices(word).any(|(at, _)| starts_word(at));
        match (PLACE_WORDS.iter().any(has), CAMERA_WORDS.iter().any(has)) {
            (true, _) => Self::Place,
            (false, true) => Self::Equipment,
            (false, false) => Self::Nothing,
        }
    }

    /// Judges the elements and attributes of an XMP packet. If it is not XML, all its text counts as a name.
    pub(crate) fn from_xml(xml: &[u8]) -> Self {
        let text = decode(xml);
        let mut reader = quick_xml::Reader::from_str(&text);
        let mut found = Self::Nothing;
        loop {
            let element = match reader.read_event() {
                Ok(Event::Start(element) | Event::Empty(element)) => element,
                Ok(Event::Eof) => return found,
                Ok(_) => continue,
                Err(_) => return Self::from_name(xml),
            };
            found = found.max(Self::from_name(element.name().as_ref().as_bytes()));
            for attribute in element.attributes().with_checks(false) {
                let Ok(attribute) = attribute else { return Self::from_name(xml) };
                if attribute.key.as_namespace_binding().is_none() {
                    found = found.max(Self::from_name(attribute.key.as_ref().as_bytes()));
                }
            }
        }
    }
}

/// Without its zeros, Latin text in UTF-16 reads like UTF-8.
fn decode(bytes: &[u8]) -> String {
    bytes
        .iter()
        .map(|byte| if byte.is_ascii() { char::from(*byte) } else { '?' })
        .filter(|letter| *letter != '\0')
        .collect()
}
