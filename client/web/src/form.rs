//! A submitted form's values, and the errors that a handler has found in them.

use axum::Form;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, Request};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::collections::BTreeMap;
use tamga_words::{Language, say};
use zeroize::Zeroize as _;

/// The values of a submitted form, or of the query string of a GET request.
///
/// A handler marks invalid fields with [`reject`](Self::reject) and renders the page again, so that each error appears
/// beside its field and nothing has to be retyped. The values are zeroed on drop, because they can be passphrases.
#[derive(Default, Clone)]
pub struct FormData {
    values: BTreeMap<String, Vec<String>>,
    files: BTreeMap<String, Vec<Vec<u8>>>,
    errors: BTreeMap<String, String>,
}

impl FormData {
    /// Returns the field's first value, exactly as it was sent.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name)?.first().map(String::as_str)
    }

    /// Returns the field's value without surrounding spaces, or an empty string if it is absent.
    #[must_use]
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default().trim()
    }

    /// Returns whether the field was sent. A checkbox is only sent if it is ticked.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// Returns the values of all fields with this name.
    #[must_use]
    pub fn all(&self, name: &str) -> Vec<&str> {
        self.values.get(name).into_iter().flatten().map(String::as_str).collect()
    }

    /// Returns the content of an uploaded file, or `None` if no file was chosen.
    #[must_use]
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.files.get(name)?.first().map(Vec::as_slice)
    }

    /// Returns the contents of all files that were uploaded in this field.
    #[must_use]
    pub fn files(&self, name: &str) -> Vec<&[u8]> {
        self.files.get(name).into_iter().flatten().map(Vec::as_slice).collect()
    }

    /// Returns whether the form has no values, as when its page is first shown.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Sets a field's value.
    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.values.insert(name.to_owned(), vec![value.into()]).zeroize();
    }

    /// Frees the uploaded files, so that a rejected form can be kept.
    pub fn discard_files(&mut self) {
        self.files.clear();
    }

    /// Records an error in a field, unless it has one already. An empty `name` stands for the form as a whole.
    /// Advice to add an option of the command line is left out.
    pub fn reject(&mut self, name: &str, error: impl Into<String>) {
        self.errors.entry(name.to_owned()).or_insert_with(|| crate::remove_option_advice(&error.into()));
    }

    /// Returns the field's error.
    #[must_use]
    pub fn error(&self, name: &str) -> Option<&str> {
        self.errors.get(name).map(String::as_str)
    }

    /// Returns whether any field, or the form as a whole, has been rejected.
    #[must_use]
    pub fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    /// Parses a whole number, which may have spaces between its digits. Rejects the field if that fails.
    pub fn number(&mut self, name: &str, language: Language) -> Option<u32> {
        let typed = self.text(name);
        let error = match typed.split_whitespace().collect::<String>().parse() {
            Ok(number) => return Some(number),
            Err(_) if typed.is_empty() => language.say("Enter a number.").to_owned(),
            Err(_) => say!(language, "“{typed}” is not a number.", typed = typed.chars().take(40).collect::<String>()),
        };
        self.reject(name, error);
        None
    }

    /// Returns the field's text without surrounding spaces. Rejects the field if it is empty.
    pub fn read_required(&mut self, name: &str, language: Language) -> Option<String> {
        let text = Some(self.text(name).to_owned()).filter(|text| !text.is_empty());
        if text.is_none() {
            self.reject(name, language.say("Fill in this field."));
        }
        text
    }

    /// Renders the form-level error message, or a hint that some fields have errors. Renders nothing if there are no
    /// errors.
    #[must_use]
    pub fn render_errors(&self, language: Language) -> Html {
        html! {
            @if let Some(error) = self.error("") {
                p.notice.bad role="alert" tabindex="-1" autofocus { (error) }
            } @else if self.has_errors() {
                p.notice.bad role="alert" { (language.say("Nothing was saved or signed. Correct the marked fields.")) }
            }
        }
    }

    async fn from_multipart(body: Bytes, boundary: String) -> multer::Result<Self> {
        let mut parts = multer::Multipart::new(Body::from(body).into_data_stream(), boundary);
        let mut form = Self::default();
        while let Some(part) = parts.next_field().await? {
            let name = part.name().unwrap_or_default().to_owned();
            match part.file_name() {
                None => form.push(name, String::from_utf8_lossy(&part.bytes().await?).into_owned()),
                // The user has chosen no file.
                Some("") => {}
                Some(_) => {
                    let content = part.bytes().await?;
                    form.files.entry(name).or_default().push(content.into());
                }
            }
        }
        Ok(form)
    }

    fn push(&mut self, name: String, value: String) {
        self.values.entry(name).or_default().push(value);
    }
}

impl FromIterator<(String, String)> for FormData {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        let mut form = Self::default();
        pairs.into_iter().for_each(|(name, value)| form.push(name, value));
        form
    }
}

impl Drop for FormData {
    fn drop(&mut self) {
        self.values.values_mut().for_each(|values| values.zeroize());
    }
}

impl<S: Send + Sync> FromRequest<S> for FormData {
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let content_type = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let Some(boundary) = content_type.and_then(|value| multer::parse_boundary(value).ok()) else {
            let form = Form::<Vec<(String, String)>>::from_request(request, state).await;
            return form.map(|Form(pairs)| pairs.into_iter().collect()).map_err(|error| error.into_response());
        };
        let body = Bytes::from_request(request, state).await.map_err(|error| error.into_response())?;
        Self::from_multipart(body, boundary).await.map_err(|_| StatusCode::BAD_REQUEST.into_response())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn file_keeps_its_bytes_and_a_truncated_body_is_rejected() {
        let body = b"--b\r\nContent-Disposition: form-data; name=\"step\"\r\n\r\n\r\n\
            --b\r\nContent-Disposition: form-data; name=\"scan\"; filename=\"\"\r\n\r\n\r\n\
            --b\r\nContent-Disposition: form-data; name=\"table\"; filename=\"a.csv\"\r\n\r\n\xff\r\n\r\n--\r\n--b--";
        let parse = |length: usize| FormData::from_multipart(Bytes::from_static(&body[..length]), "b".to_owned());
        let form = parse(body.len()).await.unwrap();
        assert_eq!((form.get("step"), form.file("scan")), (Some(""), None));
        assert_eq!(form.file("table"), Some(&b"\xff\r\n\r\n--"[..]));
        for length in 0..body.len() {
            assert!(parse(length).await.is_err(), "{length}");
        }
    }
}
