//! The markup of a table's field, and of the account of a finished import.

use crate::page::{CHECK, TableField};
use crate::table::{Question, Role, TableInput, TableReading};
use maud::{Html, html};
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

/// The most columns that get a list of roles. In a wider table, only those that were not read do.
const COLUMNS_SHOWN_MAX: usize = 100;

impl TableField {
    /// Renders `file`, which must have this field's name, with the controls that correct the reading of its table.
    pub fn render(&self, file: FormField<'_>, form: &FormData, language: Language) -> Html {
        let kept = self.find_kept(form);
        let skipped = self.name_part("skipped");
        let question = kept.as_ref().and_then(TableInput::question);
        let needs_option = matches!(question, Some(Question::Sheet(_) | Question::Encoding));
        let has_options =
            ["encoding", "sheet", "ignored", "skipped"].iter().any(|part| !form.text(&self.name_part(part)).is_empty());
        html! {
            div {
                (self.render_file(file, form, language))
                @if let Some(input) = &kept { (self.render_columns(input, form, language)) }
                details open[needs_option || has_options] {
                    summary { (language.say("Encoding, sheet and unread columns")) }
                    (self.render_options("", form, language))
                    (FormField::text(&skipped, language.say("Rows to leave out, separated by commas")).state(form))
                }
            }
        }
    }

    /// Renders only `file`, for a file that is sent along with a table and must survive its corrections too.
    pub fn render_file(&self, file: FormField<'_>, form: &FormData, language: Language) -> Html {
        let name = self.name_part("kept");
        html! {
            @if self.lock().iter().any(|upload| upload.digest == form.text(&name)) {
                (file.hint(language.say("Your file is still here. Choose another only to replace it.")))
                input type="hidden" name=(name) value=(form.text(&name));
            } @else {
                (file)
            }
        }
    }

    /// Renders the fields for the encoding, the sheet and the ignored columns. Their ids start with `id_prefix`.
    pub fn render_options(&self, id_prefix: &str, form: &FormData, language: Language) -> Html {
        let [encoding, sheet, ignored] = ["encoding", "sheet", "ignored"].map(|part| self.name_part(part));
        let mut encodings = vec![(String::new(), language.say("UTF-8, or as last time").to_owned())];
        encodings.extend(self.find_previews(form).into_iter().map(|(encoding, words)| {
            (encoding.to_string(), if words.is_empty() { encoding.to_string() } else { format!("{encoding}: {words}") })
        }));
        let id = |name: &str| [id_prefix, name].concat();
        html! {
            (FormField::select(&encoding, language.say("Encoding"), encodings).id(&id(&encoding)).state(form))
            (FormField::text(&sheet, language.say("Sheet of the workbook")).id(&id(&sheet)).state(form))
            (FormField::textarea(&ignored, language.say("Columns to ignore, one per line"))
                .id(&id(&ignored)).state(form))
        }
    }

    /// Renders the columns of a table that was last read with [`Self::read_stored`].
    pub fn render_stored_columns(&self, form: &FormData, language: Language) -> Html {
        let name = self.name_part("kept");
        html! {
            @if let Some(input) = self.find_kept(form) {
                input type="hidden" name=(name) value=(form.text(&name));
                (self.render_columns(&input, form, language))
            }
        }
    }

    fn render_columns(&self, input: &TableInput, form: &FormData, language: Language) -> Html {
        let name = self.name_part("column");
        let chosen = form.all(&name);
        let taken = input.log.lock().roles.clone();
        let mut roles = input.list_roles();
        let mut open = Vec::new();
        match input.question() {
            Some(Question::Unclear(columns) | Question::Rivals(_, columns)) => open = columns,
            Some(Question::Missing(role)) => {
                roles.extend(Role::try_from(role).ok().filter(|role| !input.list_roles().contains(role)))
            }
            _ => {}
        }
        let render = |(index, key): (usize, String)| {
            let role = taken.get(index).cloned().flatten().and_then(|role| Role::try_from(role).ok());
            let current = match open.contains(&index) {
                true => language.say("Choose what it holds").to_owned(),
                false => {
                    say!(language, "{role} (as it is)", role = role.unwrap_or(Role::Ignored).describe_exactly(language))
                }
            };
            let mut options = vec![(String::new(), current)];
            options.extend(roles.iter().map(|role| (format!("{role}={key}"), role.describe_exactly(language))));
            let value = chosen.iter().find(|text| text.split_once('=').is_some_and(|(_, column)| column == key));
            let select = FormField::select(&name, &key, options).id(&format!("{name}-{}", index + 1));
            html! { div.waits[open.contains(&index)] { (select.value(value.copied().unwrap_or_default())) } }
        };
        let is_shown = |(index, key): &(usize, String)| {
            taken.len() <= COLUMNS_SHOWN_MAX
                || open.contains(index)
                || taken.get(*index) == Some(&None)
                || chosen.iter().any(|text| text.ends_with(key.as_str()))
        };
        let columns = input.list_keys().into_iter().enumerate().filter(is_shown).take(COLUMNS_SHOWN_MAX);
        html! {
            @if !taken.is_empty() {
                fieldset.table-columns {
                    legend { (language.say("The columns were read as follows:")) }
                    @for column in columns { (render(column)) }
                }
                @for line in input.reading().describe_notices(language) {
                    p.hint { (crate::page::name_fields(&line, &[], language)) }
                }
            }
        }
    }
}

/// Renders the button for [`is_check`](super::is_check). Put it after the form's main button, which Enter presses.
pub fn render_check_button(language: Language) -> Html {
    html! { button.quiet id=(CHECK) name=(CHECK) value="yes" { (language.say("Only check the columns")) } }
}

/// Renders what each column and each skipped row of an imported table was taken for.
pub fn render_reading(reading: &TableReading, language: Language) -> Html {
    html! {
        table {
            caption { (language.say("The columns were read as follows:")) }
            @for (role, headings) in reading.describe_columns(language) {
                tr { th scope="row" { (role) } td { (headings) } }
            }
        }
        @for line in reading.describe_notices(language) { p { (crate::page::name_fields(&line, &[], language)) } }
    }
}
