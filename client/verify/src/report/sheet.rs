//! The shared layout of human-readable reports. Each is a self-contained HTML file in three languages that works on a
//! desktop, a phone and A4 paper. All third-party text is escaped.
//!
//! Every page has the same sections in the same order: the subject, the outcome, what is claimed, what was checked, who
//! signed, what is not proven, and details for experts.

use super::html_report::{HtmlReport, ReportLayout};
use maud::{Html, html};
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::Title;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::trust::Trust;
use tamga_words::Language;

/// The inline stylesheet, for print and for screens of any size. It loads no external resources.
pub const STYLE: &str = "\
*{box-sizing:border-box}\
body{font:16px/1.5 'PT Serif','Noto Serif','DejaVu Serif',Georgia,serif;max-width:50rem;margin:0 auto;padding:1rem;color:#111;\
background:#fff}\
nav{font-family:sans-serif;display:flex;gap:1rem;padding-bottom:.5rem}\
nav a{color:#0b3d91}\
section{border-top:4px solid #111;padding-top:.5rem;margin:0 0 3rem}\
h1{font-size:1.6rem;line-height:1.25;margin:.5rem 0 .25rem}\
h2{font-size:1.15rem;margin:1.75rem 0 .5rem;border-bottom:1px solid #999}\
p{margin:.5rem 0}ul{margin:.5rem 0;padding-left:1.3rem}li{margin:.35rem 0}\
.election{font-size:1.1rem;margin:0}\
.trial{border:2px dashed #8a4b00;padding:.4rem .7rem;font-weight:bold}\
.yes,.no{font-size:1.2rem;font-weight:bold;padding:.6rem .8rem;border:2px solid;border-left-width:10px}\
.yes{border-color:#176117}.no{border-color:#a11}\
table{border-collapse:collapse;width:100%;margin:.5rem 0 1rem}\
td,th{border:1px solid #999;padding:.35rem .5rem;text-align:left;vertical-align:top;overflow-wrap:break-word;white-space:pre-line}\
th{background:#f3f3f3;font-weight:bold}\
.facts th{width:34%}\
.bad{background:#fde8e8}\
.detail{font-size:.85rem}.text{white-space:pre-line;overflow-wrap:anywhere}\
code{font:.85em 'DejaVu Sans Mono',monospace;word-break:break-all}\
@media(max-width:34rem){\
.rows,.rows tbody,.rows tr,.rows td{display:block;border:0;padding:0}\
.rows tr.names{display:none}\
.rows tr{border:1px solid #999;padding:.5rem .6rem;margin:.5rem 0}\
.rows td[data-name]::before{content:attr(data-name) ': ';font-weight:bold}\
.facts,.facts tbody,.facts tr,.facts th,.facts td{display:block;width:100%}\
.facts th,.facts td{border-bottom:0}.facts tr:last-child td{border-bottom:1px solid #999}}\
@page{size:A4;margin:18mm 16mm}\
@media print{body{font-size:10.5pt;max-width:none;padding:0}nav{display:none}section{break-before:page;margin:0}\
section:first-of-type{break-before:auto}.facts tr,li,.yes,.no,.trial{break-inside:avoid}h2{break-after:avoid}th{background:none}}";

pub(crate) const LANGUAGES: [(Language, &str, &str); 3] =
    [(Language::Ky, "ky", "Кыргызча"), (Language::Ru, "ru", "Русский"), (Language::En, "en", "English")];

/// Returns each language with its code and its native name, starting with `first`.
pub(crate) fn languages_from(first: Language) -> [(Language, &'static str, &'static str); 3] {
    let mut languages = LANGUAGES;
    languages.sort_by_key(|(language, ..)| *language != first);
    languages
}

/// Renders a page with one section per language.
pub(crate) fn sheet(title: &str, section: impl Fn(Language) -> Html) -> HtmlReport {
    HtmlReport::new(&ReportLayout::new(title, Language::Ky, ""), section, html! {})
}

/// Renders an HTML page that has only a heading and a short text. The `said` callback returns the heading and the text
/// for a language.
#[must_use]
pub fn text_page(title: &Title, rehearsal: bool, said: impl Fn(Language) -> (String, String)) -> HtmlReport {
    sheet(&title.ky, |language| {
        let (name, text) = said(language);
        html! { (head(&name, title, rehearsal, language)) p.text { (text) } }
    })
}

/// Renders the heading, the election's title and, for a rehearsal, a warning.
pub(crate) fn head(what: &str, title: &Title, rehearsal: bool, language: Language) -> Html {
    html! {
        h1 { (what) }
        p.election { (language.select(&title.ky, &title.ru, &title.en)) }
        @if rehearsal {
            p.trial { (language.say("This is a rehearsal, not a real election.")) }
        }
    }
}

/// Renders a table of labels and values.
pub(crate) fn facts(rows: &[(&str, String)]) -> Html {
    html! { table.facts { @for (what, value) in rows { tr { th { (what) } td { (value) } } } } }
}

/// Renders a table of technical values, such as digests, in monospace.
pub(crate) fn details(rows: &[(&str, String)]) -> Html {
    html! { table.facts.detail { @for (what, value) in rows { tr { th { (what) } td { code { (value) } } } } } }
}

/// Renders an HTML table that becomes a list of cards on a narrow screen.
pub(crate) fn rows(names: &[&str], rows: &[Vec<String>]) -> Html {
    html! {
        table.rows {
            tr.names { @for name in names { th { (name) } } }
            @for row in rows {
                tr { @for (name, cell) in names.iter().zip(row) { td data-name=(name) { (cell) } } }
            }
        }
    }
}

pub(crate) fn list(lines: &[&str]) -> Html {
    html! { ul { @for line in lines { li { (line) } } } }
}

/// Shortens the long hex ids in `text` to a prefix that people can compare by eye.
pub(crate) fn without_ids(text: &str) -> String {
    const SHOWN: usize = 8;
    let is_id = |word: &str| word.len() >= 32 && word.bytes().all(|digit| digit.is_ascii_hexdigit());
    let short = |part: &str| {
        let word = part.trim_end_matches([' ', ';', ',']);
        match (is_id(word), word.get(..SHOWN), part.get(word.len()..)) {
            (true, Some(shown), Some(end)) => format!("{shown}…{end}"),
            _ => part.to_owned(),
        }
    };
    text.split_inclusive(' ').map(short).collect()
}

/// Formats a time in `zone`, such as `30.11.2025, 14:05:12`.
#[must_use]
pub fn local_time(zone: Zone, ms: u64) -> String {
    let local = zone.local(ms);
    format!("{}, {}", local.dotted_date(), local.hour_minute_second())
}

/// Renders the full names of the organisations that signed a checkpoint, and when each did.
pub(crate) fn signers_table(checkpoint: &VerifiedCheckpoint, trust: &Trust, zone: Zone, language: Language) -> Html {
    let head = checkpoint.checkpoint();
    let organisations = checkpoint.organisations();
    let all = trust.policy_at(head.size).organisations().len();
    let row = |organisation: &tamga_ledger::policy::Name| {
        let name = organisation.to_string();
        let known = trust.election().organisations.iter().find(|one| one.name == name);
        let title = known.map(|one| language.select(&one.title.ky, &one.title.ru, &one.title.en).to_owned());
        let times = checkpoint.cosignatures().iter().filter(|one| one.organisation.as_ref() == Some(organisation));
        let time = times.map(|one| one.time_s).min().map(|time_s| local_time(zone, time_s.saturating_mul(1_000)));
        let title = title.filter(|title| !title.is_empty() && *title != name);
        vec![title.map_or_else(|| name.clone(), |title| format!("{title} ({name})")), time.unwrap_or_default()]
    };
    let signers: Vec<Vec<String>> = organisations.iter().map(row).collect();
    html! {
        p { (language.say("These organisations independently signed this state of the ledger")) " (" (organisations.len()) "/" (all) "):" }
        (rows(&[language.say("Organisation"), language.say("Signed at")], &signers))
    }
}

/// Renders the command with which anyone can repeat the verification.
pub(crate) fn verify_command(command: &str, language: Language) -> Html {
    html! {
        p { (language.say("Anyone can repeat this check with the following command; take the digest from the official gazette:")) " " code { (command) } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_sheets_show_bishkek_time() {
        assert_eq!(local_time(Zone::default(), 1_764_500_712_345), "30.11.2025, 17:05:12");
    }

    #[test]
    fn ids_are_abbreviated_and_other_text_is_kept() {
        let id = "2ffef18dd7bbeee5a52254475a12a7cb";
        assert_eq!(without_ids(&format!("төрага: {id}; катчы: {id}")), "төрага: 2ffef18d…; катчы: 2ffef18d…");
    }
}
