//! A command's HTML report, in the forms in which the start page shows it.
//!
//! A report is one file with an inline stylesheet and one `section` for each language. This program wrote it and
//! escaped every foreign text in it, so its tags can be found by searching.

use tamga_words::Language;

/// The page that `tamga verify --html` or `tamga audit --html` wrote.
#[derive(Debug)]
pub(super) struct Report(String);

impl Report {
    pub(super) fn from_bytes(bytes: Vec<u8>) -> Option<Self> {
        String::from_utf8(bytes).ok().map(Self)
    }

    /// Returns the whole file, to be saved.
    pub(super) fn file(&self) -> &str {
        &self.0
    }

    /// Returns the content of the first section in `language`. In a court's report, this is the summary sheet.
    pub(super) fn first_sheet(&self, language: Language) -> Option<&str> {
        let code = language.code();
        let (_, rest) = self.0.split_once(&format!(r#" id="{code}" lang="{code}">"#))?;
        rest.split_once("</section>").map(|(sheet, _)| sheet)
    }

    /// Separates the page from its stylesheet, because the start page's policy forbids inline styles. The page links to
    /// the stylesheet as `style.css`.
    pub(super) fn split_stylesheet(&self) -> Option<(String, &str)> {
        let (before, rest) = self.0.split_once("<style>")?;
        let (style, after) = rest.split_once("</style>")?;
        Some((format!(r#"{before}<link rel="stylesheet" href="style.css">{after}"#), style))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::kinds::Title;

    #[test]
    fn tags_in_a_reports_text_do_not_end_its_sheet_or_its_stylesheet() {
        let title = Title { ky: "</style>".to_owned(), ru: "</section>".to_owned(), en: String::new() };
        let said = |language: Language| (language.select("KY", "RU", "EN").to_owned(), "last".to_owned());
        let report = Report(tamga_verify::report::text_page(&title, false, said));
        let sheet = report.first_sheet(Language::Ru).unwrap();
        assert!(sheet.starts_with("<h1>RU</h1>") && sheet.ends_with("last</p>") && !sheet.contains("EN"), "{sheet}");
        let (page, style) = report.split_stylesheet().unwrap();
        assert!(style.contains("@page") && !page.contains("@page") && page.contains("<h1>EN</h1>"));
    }
}
