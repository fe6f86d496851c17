//! Parses the product's HTML, in which every attribute is quoted and every element but a void one is closed.
//!
//! The loops are over bytes, because iterators are several times slower in the tests' unoptimised build.

/// An element, or a piece of text, whose name is empty.
#[derive(Debug, Default)]
pub(super) struct Node<'a> {
    pub(super) name: &'a str,
    pub(super) text: &'a str,
    pub(super) href: &'a str,
    class: &'a str,
    /// The element's id, or that of its heading.
    pub(super) id: &'a str,
    /// The value of `data-figure`.
    pub(super) figure: Option<&'a str>,
    /// The value of `data-whose`.
    pub(super) whose: &'a str,
    /// Whether there is a digit, a dash or a mark anywhere in this node.
    pub(super) may_have_figures: bool,
    pub(super) children: Vec<Self>,
}

/// A parsed page, or a part of one.
pub(super) struct Document<'a> {
    pub(super) root: Node<'a>,
    /// The addresses of all links.
    pub(super) links: Vec<&'a str>,
}

impl<'a> Document<'a> {
    pub(super) fn parse(html: &'a str) -> Self {
        let bytes = html.as_bytes();
        let mut links = Vec::new();
        let mut ancestors = Vec::new();
        let mut current = Node { name: "document", ..Node::default() };
        let mut at = 0;
        while at < bytes.len() {
            if bytes[at] != b'<' {
                current.add(read_text(html, &mut at));
                continue;
            }
            let element = read_tag(html, &mut at);
            match element.name {
                name if name.as_bytes()[0] == b'/' => {
                    assert_eq!(current.name, &name[1..]);
                    let closed = std::mem::replace(&mut current, ancestors.pop().unwrap());
                    current.add(closed);
                }
                name @ ("script" | "style") => at += html[at..].find(&format!("</{name}>")).unwrap() + name.len() + 3,
                "!DOCTYPE" | "br" | "col" | "hr" | "img" | "input" | "link" | "meta" | "wbr" => current.add(element),
                _ if bytes[at - 2] == b'/' => current.add(element),
                name => {
                    if name == "a" {
                        links.push(element.href);
                    }
                    ancestors.push(std::mem::replace(&mut current, element));
                }
            }
        }
        assert!(ancestors.is_empty(), "an element is not closed");
        Self { root: current, links }
    }
}

/// Returns a page's `main` element, or all of a chart.
pub(super) fn cut_main(html: &str) -> &str {
    const END: &str = "</main>";
    html.find("<main").zip(html.rfind(END)).map_or(html, |(start, end)| &html[start..end + END.len()])
}

fn read_text<'a>(html: &'a str, at: &mut usize) -> Node<'a> {
    let bytes = html.as_bytes();
    let start = *at;
    let mut end = start;
    let mut may_have_figures = false;
    while end < bytes.len() && bytes[end] != b'<' {
        // Dashes start with the byte 0xE2.
        may_have_figures |= matches!(bytes[end], b'0'..=b'9' | 0xE2);
        end += 1;
    }
    *at = end;
    Node { text: &html[start..end], may_have_figures, ..Node::default() }
}

fn read_tag<'a>(html: &'a str, at: &mut usize) -> Node<'a> {
    let bytes = html.as_bytes();
    let mut end = *at + 1;
    while !matches!(bytes[end], b' ' | b'>') {
        end += 1;
    }
    let mut node = Node { name: &html[*at + 1..end], ..Node::default() };
    let mut name_start = end;
    while bytes[end] != b'>' {
        if bytes[end] == b' ' {
            name_start = end + 1;
        } else if bytes[end] == b'"' {
            let quote = end;
            end += 1;
            while bytes[end] != b'"' {
                end += 1;
            }
            node.set_attribute(&html[name_start..quote - 1], &html[quote + 1..end]);
        }
        end += 1;
    }
    *at = end + 1;
    node
}

impl<'a> Node<'a> {
    fn set_attribute(&mut self, name: &str, value: &'a str) {
        match name {
            "class" => self.class = value,
            "href" => self.href = value,
            "id" | "aria-labelledby" if self.id.is_empty() => self.id = value,
            "data-whose" => self.whose = value,
            "data-figure" => {
                self.figure = Some(value);
                self.may_have_figures = true;
            }
            _ => {}
        }
    }

    fn add(&mut self, child: Self) {
        self.may_have_figures |= child.may_have_figures;
        self.children.push(child);
    }

    pub(super) fn has_class(&self, class: &str) -> bool {
        self.class.len() >= class.len() && self.class.split(' ').any(|other| other == class)
    }

    /// Returns the first node for which `is_wanted` holds: this one, or one within it.
    pub(super) fn find(&self, is_wanted: fn(&Self) -> bool) -> Option<&Self> {
        if is_wanted(self) { Some(self) } else { self.children.iter().find_map(|child| child.find(is_wanted)) }
    }

    /// Returns all text within this node.
    pub(super) fn collect_text(&self) -> String {
        let mut text = self.text.to_owned();
        self.children.iter().for_each(|child| append_text(&mut text, &child.collect_text()));
        text
    }
}

/// Appends the text of another element, and keeps its first word apart from the last one so far.
pub(super) fn append_text(text: &mut String, next: &str) {
    let is_word = |byte: Option<&u8>| matches!(byte, Some(b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' | b'%' | 0x80..));
    if (is_word(text.as_bytes().last()) || text.ends_with([':', '.', ')'])) && is_word(next.as_bytes().first()) {
        text.push(' ');
    }
    text.push_str(next);
}
