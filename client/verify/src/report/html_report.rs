//! A report as one self-contained HTML file, which also knows where its parts are, so that a page can show them.

use super::sheet::{STYLE, languages_from};
use maud::{DOCTYPE, Html, html};
use std::ops::{Deref, Range};
use tamga_words::Language;

/// The frame around a report's sections.
pub(crate) struct ReportLayout<'a> {
    title: &'a str,
    first: Language,
    more_style: &'a str,
    is_monolingual: bool,
    /// Whether each language's first section is a summary sheet.
    has_summaries: bool,
}

impl<'a> ReportLayout<'a> {
    /// Puts the language `first` at the top, and adds `more_style` to the shared stylesheet.
    pub(crate) const fn new(title: &'a str, first: Language, more_style: &'a str) -> Self {
        Self { title, first, more_style, is_monolingual: false, has_summaries: false }
    }

    pub(crate) const fn with_summaries(self) -> Self {
        Self { has_summaries: true, ..self }
    }

    /// Leaves out every language but the first.
    pub(crate) const fn with_one_language(self) -> Self {
        Self { is_monolingual: true, ..self }
    }
}

/// A report in one language or in three. It dereferences to the whole file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HtmlReport {
    file: String,
    /// The `style` element, and its content.
    style: [Range<usize>; 2],
    first_sheets: Vec<(Language, Range<usize>)>,
    /// The same report in other languages, if each has a file of its own.
    translations: Vec<Self>,
}

impl HtmlReport {
    /// Renders a page with a menu of languages, a first section in each of them, and then `rest`.
    pub(crate) fn new(layout: &ReportLayout<'_>, first_sheet: impl Fn(Language) -> Html, rest: Html) -> Self {
        let all = languages_from(layout.first);
        let languages = if layout.is_monolingual { &all[..1] } else { &all[..] };
        let head = html! {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width, initial-scale=1";
            title { "Tamga: " (layout.title) }
        };
        let mut file =
            format!(r#"{}<html lang="{}"><head>{}"#, DOCTYPE.into_string(), layout.first.code(), head.into_string());
        let element = file.len();
        let rules = append_element(&mut file, "<style>", &[STYLE, layout.more_style].concat(), "</style>");
        let style = [element..file.len(), rules];
        let menu = html! {
            @if !layout.is_monolingual {
                nav { @for (_, code, name) in languages { a href={ "#" (code) } lang=(code) { (name) } } }
            }
        };
        file.extend(["</head><body>", &menu.into_string()]);
        let class = if layout.has_summaries { r#" class="summary""# } else { "" };
        let first_sheets = languages.iter().map(|&(language, code, _)| {
            let start = format!(r#"<section{class} id="{code}" lang="{code}">"#);
            (language, append_element(&mut file, &start, &first_sheet(language).into_string(), "</section>"))
        });
        let first_sheets = first_sheets.collect();
        file.extend([rest.into_string().as_str(), "</body></html>"]);
        Self { file, style, first_sheets, translations: Vec::new() }
    }

    /// Attaches the same report in other languages, for a page whose reader can switch between them.
    #[must_use]
    pub fn with_translations(self, translations: Vec<Self>) -> Self {
        Self { translations, ..self }
    }

    /// Returns the file to show to a reader of `language`.
    #[must_use]
    pub fn in_language(&self, language: Language) -> &Self {
        self.translations.iter().find(|other| !other.first_sheet(language).is_empty()).unwrap_or(self)
    }

    /// Returns the content of the first section in `language`. In a court's report, this is the summary sheet.
    #[must_use]
    pub fn first_sheet(&self, language: Language) -> &str {
        let found = self.first_sheets.iter().find(|(own, _)| *own == language);
        found.map_or("", |(_, range)| &self.file[range.clone()])
    }

    /// Returns the stylesheet.
    #[must_use]
    pub fn stylesheet(&self) -> &str {
        &self.file[self.style[1].clone()]
    }

    /// Returns the page with a link to `style.css` in place of its stylesheet, for a server that forbids inline styles.
    #[must_use]
    pub fn link_stylesheet(&self) -> String {
        let Range { start, end } = self.style[0];
        [&self.file[..start], r#"<link rel="stylesheet" href="style.css">"#, &self.file[end..]].concat()
    }
}

impl Deref for HtmlReport {
    type Target = str;

    fn deref(&self) -> &str {
        &self.file
    }
}

impl std::fmt::Display for HtmlReport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.file)
    }
}

/// Appends an element, and returns where its content is.
fn append_element(file: &mut String, start: &str, content: &str, end: &str) -> Range<usize> {
    let from = file.len() + start.len();
    file.extend([start, content, end]);
    from..from + content.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_gives_each_languages_sheet_and_its_stylesheet() {
        let layout = ReportLayout::new("</style>", Language::Ru, "p{color:red}");
        let report = HtmlReport::new(&layout, |language| html! { h1 { (language.code()) } }, html! { p { "rest" } });
        assert_eq!(report.first_sheet(Language::En), "<h1>en</h1>");
        assert!(report.stylesheet().starts_with(STYLE) && report.stylesheet().ends_with("p{color:red}"));
        let page = report.link_stylesheet();
        assert!(page.contains(r#"&lt;/style&gt;</title><link rel="stylesheet" href="style.css"></head>"#), "{page}");
        assert!(page.ends_with("<h1>en</h1></section><p>rest</p></body></html>"), "{page}");
    }
}
