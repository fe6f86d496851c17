//! Reads the HTML that the site writes, in which every attribute is quoted and every element but a void one is closed.

const VOID_ELEMENTS: [&str; 8] = ["br", "col", "hr", "img", "input", "link", "meta", "wbr"];

/// An element, or a piece of text, whose name is empty.
#[derive(Debug, Default)]
pub(super) struct Node<'a> {
    pub(super) name: &'a str,
    /// The text, or an element's attributes as they are written.
    pub(super) text: &'a str,
    pub(super) children: Vec<Self>,
}

impl<'a> Node<'a> {
    pub(super) fn parse(mut rest: &'a str) -> Self {
        let mut open = vec![Self { name: "document", ..Self::default() }];
        while let Some((text, after)) = rest.split_once('<') {
            let (tag, after) = after.split_once('>').unwrap();
            let (name, attributes) = tag.split_at(tag.find(' ').unwrap_or(tag.len()));
            let element = Self { name, text: attributes, children: Vec::new() };
            rest = after;
            open.last_mut().unwrap().children.extend((!text.is_empty()).then(|| Self { text, ..Self::default() }));
            if let Some(name) = name.strip_prefix('/') {
                let closed = open.pop().unwrap();
                assert_eq!(closed.name, name);
                open.last_mut().unwrap().children.push(closed);
            } else if ["script", "style"].contains(&name) {
                rest = rest.split_once(&format!("</{name}>")).unwrap().1;
            } else if VOID_ELEMENTS.contains(&name) || tag.ends_with('/') || name.starts_with(['!', '?']) {
                open.last_mut().unwrap().children.push(element);
            } else {
                open.push(element);
            }
        }
        assert_eq!(open.len(), 1, "an element is not closed");
        open.remove(0)
    }

    pub(super) fn attribute(&self, name: &str) -> Option<&'a str> {
        let mut pieces = self.text.split('"').filter(|_| !self.name.is_empty());
        while let Some((before, value)) = pieces.next().zip(pieces.next()) {
            if before.strip_suffix('=').and_then(|before| before.rsplit(' ').next()) == Some(name) {
                return Some(value);
            }
        }
        None
    }

    pub(super) fn has_class(&self, class: &str) -> bool {
        self.attribute("class").is_some_and(|classes| classes.split(' ').any(|other| other == class))
    }

    /// Returns the outermost elements of this name within this one.
    pub(super) fn find_all(&self, name: &str) -> Vec<&Self> {
        let all = self.children.iter();
        all.flat_map(|child| if child.name == name { vec![child] } else { child.find_all(name) }).collect()
    }
}

/// Returns the numbers of an English text. A percentage is in hundredths, and a dash is `None`.
pub(super) fn read_numbers(text: &str) -> Vec<Option<u64>> {
    let text = text.replace("\u{a0}%", "%").replace(" %", "%");
    let words = text.split(|letter: char| letter.is_whitespace() || "()/".contains(letter));
    let read = |word: &str| match word.trim_end_matches(['.', ',', ':', ';']).replace(',', "") {
        dash if dash == "–" => Some(None),
        number => match number.strip_suffix('%') {
            Some(percent) => Some(Some((percent.parse::<f64>().ok()? * 100.0).round() as u64)),
            None => number.parse().ok().map(Some),
        },
    };
    words.filter_map(read).collect()
}

#[test]
fn numbers_percentages_and_dashes_are_read() {
    let numbers = read_numbers("Kaplan–Markov: 4.07\u{a0}% (1,204 of –), 3\u{a0}/\u{a0}4. 50 %.");
    assert_eq!(numbers, [Some(407), Some(1_204), None, Some(3), Some(4), Some(5_000)]);
}
