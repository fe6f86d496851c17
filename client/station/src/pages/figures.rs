//! The labels, input rows and tables of a protocol's figures. The scanner's page uses them for its counts too.

use super::PageState;
use super::kit::FormData;
use crate::{Field, Figures, Sheet};
use maud::{Markup, html};
use tamga_ledger::kinds::{Constituency, FormLine};
use tamga_words::{Language, say};

/// Returns a field's name in the HTML form.
pub(super) fn field_name(field: Field) -> String {
    format!("f{}-{}", field.constituency, field.place)
}

/// Returns the protocol layout selected by the submitted fields or query parameters.
pub(super) fn sheet<'a>(site: &'a PageState, form: &FormData) -> Option<Sheet<'a>> {
    let also = form.text("also").split(|character: char| !character.is_ascii_digit());
    let also: Vec<u32> = also.filter_map(|one| one.parse().ok()).collect();
    site.desk().sheet(form.get("form"), &also)
}

/// Returns the numbers of the sheet's other constituencies, separated by spaces, for the form's `also` field.
pub(super) fn other_constituency_numbers(sheet: &Sheet<'_>) -> String {
    sheet.others.iter().map(|one| one.number.to_string()).collect::<Vec<_>>().join(" ")
}

/// A group of labelled input fields that corresponds to a section of the paper form.
pub(super) struct FieldGroup {
    /// The constituency whose votes these are, or 0 for the lines of the form.
    pub(super) constituency: u32,
    /// Whether these fields count remote ballots. Most ballot positions get no remote votes, so an empty field means
    /// zero.
    pub(super) is_remote: bool,
    pub(super) title: String,
    pub(super) fields: Vec<(Field, String)>,
}

/// Returns the groups of input fields: one for the protocol form's lines, followed by those from [`vote_groups`].
pub(super) fn field_groups(site: &PageState, sheet: &Sheet<'_>, language: Language) -> Vec<FieldGroup> {
    let label = |line: &FormLine| format!("{}. {}", line.code, line_title(line, language));
    let fields = (0..).zip(&sheet.form.lines).map(|(place, line)| (Field { constituency: 0, place }, label(line)));
    let title = language.say("Protocol lines").to_owned();
    let lines = FieldGroup { constituency: 0, is_remote: false, title, fields: fields.collect() };
    std::iter::once(lines).chain(vote_groups(site, sheet, language)).collect()
}

/// Returns one group of vote fields per constituency, starting with the unit's own constituency.
pub(super) fn vote_groups(site: &PageState, sheet: &Sheet<'_>, language: Language) -> Vec<FieldGroup> {
    let group = |ballot: &Constituency, is_remote| {
        let constituency = ballot.number;
        let names = (0..).zip(positions(ballot, language));
        let fields = names.map(|(place, name)| (Field { constituency, place }, name)).collect();
        FieldGroup { constituency, is_remote, title: votes_title(site, constituency, language), fields }
    };
    let own = sheet.own.iter().map(|own| group(own, false));
    own.chain(sheet.others.iter().map(|other| group(other, true))).collect()
}

pub(super) fn line_title(line: &FormLine, language: Language) -> &str {
    language.select(&line.title.ky, &line.title.ru, &line.title.en)
}

/// Returns the heading for a constituency's votes. It omits the constituency's number if the election has only one.
pub(super) fn votes_title(site: &PageState, number: u32, language: Language) -> String {
    match site.desk().definition().constituencies().len() {
        1 => language.say_as("protocol", "Votes").to_owned(),
        _ => say!(language, "Votes, constituency {number}", number),
    }
}

/// Returns the labels of a ballot's positions: the candidates, "against all" and invalid ballots.
pub(super) fn positions(constituency: &Constituency, language: Language) -> Vec<String> {
    let candidates = constituency.candidates.iter();
    let names = candidates
        .map(|one| format!("{}. {}", one.position, language.select(&one.name_ky, &one.name_ru, &one.name_ky)));
    names.chain([language.say("Against all").to_owned(), language.say("Invalid ballots").to_owned()]).collect()
}

/// One figure's row in a form: its label, its input, and a message beside it.
pub(super) struct FigureRow<'a> {
    pub(super) field: Field,
    pub(super) label: Markup,
    /// The default value, which is shown if the submitted form has no value for this field.
    pub(super) known: Option<u32>,
    pub(super) is_optional: bool,
    /// Whether this input gets the initial focus when the form has no errors.
    pub(super) is_first: bool,
    /// A remark to show if the field has no error.
    pub(super) remark: Option<&'a String>,
}

impl FigureRow<'_> {
    pub(super) fn render(&self, form: &FormData) -> Markup {
        let name = field_name(self.field);
        let value = form.get(&name).map(str::to_owned).or_else(|| self.known.map(|known| known.to_string()));
        let error = form.error(&name);
        let message = format!("{name}-error");
        html! {
            div.row {
                label for=(name) { (self.label) }
                input id=(name) name=(name) inputmode="numeric" maxlength="12" autocomplete="off" value=[value]
                    placeholder=[self.is_optional.then_some("0")] aria-invalid=[error.map(|_| "true")]
                    aria-describedby=(message) autofocus[error.is_some() || (self.is_first && !form.has_errors())];
                output id=(message) for=(name) data-about=(name) {
                    (error.or_else(|| self.remark.map(String::as_str)).unwrap_or_default())
                }
            }
        }
    }
}

/// Parses the figures that were entered in `groups`, and marks each non-numeric field as invalid.
pub(super) fn parse_figures(groups: &[FieldGroup], form: &mut FormData, language: Language) -> Figures {
    let mut figures = Figures::new();
    for group in groups {
        for (field, _) in &group.fields {
            let name = field_name(*field);
            let is_zero = group.is_remote && form.text(&name).is_empty();
            let figure = if is_zero { Some(0) } else { form.number(&name, language) };
            figures.extend(figure.map(|figure| (*field, figure)));
        }
    }
    figures
}

/// Renders the figures entered in a group of fields, so that members can check them. For remote ballots, only the
/// positions with votes are listed.
pub(super) fn render_table(group: &FieldGroup, figures: &Figures, language: Language) -> Markup {
    let rows = group.fields.iter().map(|(field, title)| (title, figures.get(field).copied().unwrap_or(0)));
    let rows: Vec<_> = rows.filter(|(_, figure)| *figure > 0 || !group.is_remote).collect();
    let total: u64 = rows.iter().map(|(_, figure)| u64::from(*figure)).sum();
    html! {
        table.figures-typed {
            caption { (group.title) }
            @for (title, figure) in &rows { tr { td { (title) } td.n { (figure) } } }
            @if group.constituency > 0 { tr.total { td { (language.say("Total")) } td.n { (total) } } }
        }
    }
}
