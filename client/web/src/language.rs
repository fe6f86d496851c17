//! The language code with which the path of every page begins.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use tamga_words::Language;

/// Extracts the language from the first segment of a request's path. An unknown code is answered with status 404.
#[derive(Debug, Clone, Copy)]
pub struct PageLanguage(pub Language);

impl<S: Send + Sync> FromRequestParts<S> for PageLanguage {
    type Rejection = StatusCode;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, StatusCode> {
        let code = parts.uri.path().split('/').nth(1);
        let language = Language::ALL.into_iter().find(|language| Some(language_code(*language)) == code);
        language.map(Self).ok_or(StatusCode::NOT_FOUND)
    }
}

/// Returns the language of the first page: the program's, or the browser's favourite if the program is in English.
#[must_use]
pub fn first_language(program: Language, headers: &HeaderMap) -> Language {
    let accepted = headers.get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    Language::from_accept_language(accepted).filter(|_| program == Language::En).unwrap_or(program)
}

/// Returns the language's two-letter code.
#[must_use]
pub const fn language_code(language: Language) -> &'static str {
    language.code()
}

/// Returns the URL of the page at `path`, such as `/day`, in the given language.
#[must_use]
pub fn url(language: Language, path: &str) -> String {
    format!("/{}{path}", language_code(language))
}

/// Redirects to the page at `path`, so that reloading it does not resubmit a form.
#[must_use]
pub fn redirect(language: Language, path: &str) -> Response {
    Redirect::to(&url(language, path)).into_response()
}
