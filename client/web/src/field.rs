//! A form's input, with its label, its hint and its error.

use super::FormData;
use maud::{Html, Output, ToHtml, html};

enum Control {
    Text,
    Number,
    Password,
    Date,
    File,
    TextArea,
    Checkbox,
    /// A drop-down list of `(value, title)` pairs.
    Select(Vec<(String, String)>),
    /// A group of radio buttons, as `(value, title)` pairs.
    Radios(Vec<(String, String)>),
}

/// One labelled input. If it was rejected, it shows the error, tells screen readers about it, and takes the focus.
#[must_use]
pub struct FormField<'a> {
    control: Control,
    name: String,
    id: String,
    label: String,
    hint: Option<String>,
    default: Option<String>,
    form: Option<&'a FormData>,
    wants_focus: bool,
    is_multiple: bool,
}

impl<'a> FormField<'a> {
    fn new(control: Control, name: &str, label: &str) -> Self {
        Self {
            control,
            name: name.to_owned(),
            id: name.to_owned(),
            label: label.to_owned(),
            hint: None,
            default: None,
            form: None,
            wants_focus: false,
            is_multiple: false,
        }
    }

    /// Creates a field for one line of text.
    pub fn text(name: &str, label: &str) -> Self {
        Self::new(Control::Text, name, label)
    }

    /// Creates a field for a whole number. Read it with [`FormData::number`].
    pub fn number(name: &str, label: &str) -> Self {
        Self::new(Control::Number, name, label)
    }

    /// Creates a field for a passphrase. Its value is never sent back to the browser.
    pub fn password(name: &str, label: &str) -> Self {
        Self::new(Control::Password, name, label)
    }

    /// Creates a field for a date, which the browser sends as `YYYY-MM-DD`.
    pub fn date(name: &str, label: &str) -> Self {
        Self::new(Control::Date, name, label)
    }

    /// Creates a field for uploading a file. Its form needs `enctype="multipart/form-data"`.
    pub fn file(name: &str, label: &str) -> Self {
        Self::new(Control::File, name, label)
    }

    /// Creates a field for several lines of text.
    pub fn textarea(name: &str, label: &str) -> Self {
        Self::new(Control::TextArea, name, label)
    }

    /// Creates a checkbox, whose value is `yes`.
    pub fn checkbox(name: &str, label: &str) -> Self {
        Self::new(Control::Checkbox, name, label)
    }

    /// Creates a drop-down list from `(value, title)` pairs.
    pub fn select(name: &str, label: &str, options: Vec<(String, String)>) -> Self {
        Self::new(Control::Select(options), name, label)
    }

    /// Creates a group of radio buttons from `(value, title)` pairs. Each button's id is `{id}-{value}`.
    pub fn radios(name: &str, label: &str, options: Vec<(String, String)>) -> Self {
        Self::new(Control::Radios(options), name, label)
    }

    /// Fills in the field's value and error message from a submitted form.
    pub fn state(self, form: &'a FormData) -> Self {
        Self { form: Some(form), ..self }
    }

    /// Sets the default value, which is shown if the user has not submitted one. For a checkbox, the value `yes` means
    /// ticked. When a rejected form is shown again, the checkbox keeps the state that the user submitted.
    pub fn value(self, default: impl ToString) -> Self {
        Self { default: Some(default.to_string()), ..self }
    }

    /// Sets the element's id, which is otherwise the field's name.
    pub fn id(self, id: &str) -> Self {
        Self { id: id.to_owned(), ..self }
    }

    /// Adds an explanation below the label.
    pub fn hint(self, hint: &str) -> Self {
        Self { hint: Some(hint.to_owned()), ..self }
    }

    /// Gives this field the focus when the page loads, unless the form has errors.
    pub fn autofocus(self) -> Self {
        Self { wants_focus: true, ..self }
    }

    /// Lets the user choose several files. Read them with [`FormData::files`].
    pub fn multiple(self) -> Self {
        Self { is_multiple: true, ..self }
    }

    fn error(&self) -> Option<&str> {
        self.form?.error(&self.name)
    }

    fn is_form_rejected(&self) -> bool {
        self.form.is_some_and(FormData::has_errors)
    }

    fn current_value(&self) -> Option<&str> {
        let sent = self.form.and_then(|form| form.get(&self.name));
        match self.control {
            Control::Password | Control::File => None,
            // Browsers do not send a checkbox that the user has cleared.
            Control::Checkbox if self.is_form_rejected() => sent,
            _ => sent.or(self.default.as_deref()),
        }
    }

    fn render_control(&self) -> Html {
        let Self { id, name, .. } = self;
        let value = self.current_value();
        let invalid = self.error().map(|_| "true");
        let has_focus = invalid.is_some() || (self.wants_focus && !self.is_form_rejected());
        let notes = [self.hint.as_ref().map(|_| format!("{id}-hint")), invalid.map(|_| format!("{id}-error"))];
        let notes = Some(notes.into_iter().flatten().collect::<Vec<_>>().join(" ")).filter(|ids| !ids.is_empty());
        let input = |kind: &str, mode: Option<&str>| {
            html! {
                input type=(kind) id=(id) name=(name) value=[value] inputmode=[mode] autocomplete="off"
                    multiple[self.is_multiple] aria-invalid=[invalid] aria-describedby=[&notes] autofocus[has_focus];
            }
        };
        html! {
            @match &self.control {
                Control::Text => (input("text", None)),
                Control::Number => (input("text", Some("numeric"))),
                Control::Password => (input("password", None)),
                Control::Date => (input("date", None)),
                Control::File => (input("file", None)),
                Control::TextArea => {
                    textarea id=(id) name=(name) rows="5" aria-invalid=[invalid] aria-describedby=[&notes]
                        autofocus[has_focus] { (value.unwrap_or_default()) }
                }
                Control::Checkbox => {
                    input type="checkbox" id=(id) name=(name) value="yes" checked[value == Some("yes")]
                        aria-invalid=[invalid] aria-describedby=[&notes] autofocus[has_focus];
                }
                Control::Select(options) => {
                    select id=(id) name=(name) aria-invalid=[invalid] aria-describedby=[&notes] autofocus[has_focus] {
                        @for (option, title) in options {
                            option value=(option) selected[value == Some(option.as_str())] { (title) }
                        }
                    }
                }
                Control::Radios(options) => {
                    @for (index, (option, title)) in options.iter().enumerate() {
                        label.choice {
                            input type="radio" id=(format!("{id}-{option}")) name=(name) value=(option)
                                checked[value == Some(option.as_str())] aria-describedby=[&notes]
                                autofocus[has_focus && index == 0];
                            " " (title)
                        }
                    }
                }
            }
        }
    }
}

impl ToHtml for FormField<'_> {
    fn append_html_to(&self, output: &mut Output) {
        output.push(self.render());
    }
}

impl FormField<'_> {
    fn render(&self) -> Html {
        let id = &self.id;
        let hint = html! { @if let Some(hint) = &self.hint { p.hint id=(format!("{id}-hint")) { (hint) } } };
        let error = html! { @if let Some(error) = self.error() { p.error id=(format!("{id}-error")) { (error) } } };
        let control = self.render_control();
        html! {
            @match self.control {
                Control::Radios(_) => { fieldset.field { legend { (self.label) } (hint) (control) (error) } }
                Control::Checkbox => { div.field { label.choice { (control) " " (self.label) } (hint) (error) } }
                _ => { div.field { label for=(id) { (self.label) } (hint) (control) (error) } }
            }
        }
    }
}
