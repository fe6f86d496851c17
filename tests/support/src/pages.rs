//! Fills in a program's forms over HTTP, as a person does in a browser.

use crate::http::{self, Answer};
use crate::snapshot;
use crate::wait::{GENEROUS, until};
use std::net::SocketAddr;

/// The media type of a form without files.
pub const FORM: &str = "application/x-www-form-urlencoded";

/// A browser's session with a station, a console, an inbox or the public site.
#[derive(Debug, Clone)]
pub struct PageClient {
    /// The server's address.
    pub address: SocketAddr,
    /// The session's cookie, which is empty if the server has set none.
    pub cookie: String,
}

impl PageClient {
    /// Opens the address that a program printed, and keeps the cookie that it sets.
    pub async fn open(url: &str) -> Self {
        let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
        let address = host.parse().unwrap();
        let answer = http::get(address, &format!("/{path}")).await.unwrap();
        assert!(answer.status < 400, "{url}: {}", answer.text());
        Self { address, cookie: answer.cookie().unwrap_or_default().to_owned() }
    }

    /// Signs in to an inbox with the token of a personal link.
    pub async fn sign_in(address: SocketAddr, token: &str) -> Self {
        let answer = Self { address, cookie: String::new() }.post("/s", &format!("token={token}")).await;
        assert_eq!(answer.status, 303, "{}", answer.text());
        Self { address, cookie: answer.cookie().unwrap().to_owned() }
    }

    /// Requests a path, without following a redirect.
    pub async fn get(&self, path: &str) -> Answer {
        self.request("GET", path, &[("Cookie", &self.cookie)], &[]).await
    }

    /// Submits a form whose fields are already encoded.
    pub async fn post(&self, path: &str, form: &str) -> Answer {
        self.post_body(path, FORM, form.as_bytes()).await
    }

    /// Submits a form with these names and values.
    pub async fn submit(&self, path: &str, fields: &[(&str, &str)]) -> Answer {
        self.upload(path, fields, &[]).await
    }

    /// Submits a form with fields and files.
    pub async fn upload(&self, path: &str, fields: &[(&str, &str)], files: &[(&str, &[u8])]) -> Answer {
        let fields = fields.iter().map(|(name, value)| (*name, "", value.as_bytes()));
        let files = files.iter().map(|(name, bytes)| (*name, "; filename=\"upload\"", *bytes));
        let mut body = Vec::new();
        for (name, file, bytes) in fields.chain(files) {
            let head = format!("--next-field\r\nContent-Disposition: form-data; name=\"{name}\"{file}\r\n\r\n");
            body.extend([head.as_bytes(), bytes, b"\r\n"].concat());
        }
        body.extend(b"--next-field--\r\n");
        self.post_body(path, "multipart/form-data; boundary=next-field", &body).await
    }

    /// Posts a body of any media type from the server's own origin.
    pub async fn post_body(&self, path: &str, media: &str, body: &[u8]) -> Answer {
        let origin = format!("http://{}", self.address);
        self.request("POST", path, &[("Content-Type", media), ("Cookie", &self.cookie), ("Origin", &origin)], body)
            .await
    }

    /// Sends a request with only these headers, as a device or another site would.
    pub async fn request(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Answer {
        let answer = http::send(self.address, (method, path), headers, body, GENEROUS).await;
        answer.unwrap_or_else(|error| panic!("no answer to {method} {path}: {error}"))
    }

    /// Returns the page that a browser shows after `answer`, which may be a redirect.
    pub async fn follow(&self, answer: Answer) -> String {
        match answer.header("location") {
            Some(next) => self.get(next).await.text().to_owned(),
            None => answer.text().to_owned(),
        }
    }

    /// Reloads a page until it contains `text`, and returns it.
    pub async fn wait_for_page(&self, path: &str, text: &str) -> String {
        until(text, async || {
            let page = self.get(path).await.text().to_owned();
            if page.contains(text) { Ok(page) } else { Err(page) }
        })
        .await
    }
}

/// Returns a page without its markup.
#[must_use]
pub fn read_text(page: &str) -> String {
    let texts = page.split('<').filter_map(|piece| Some(piece.split_once('>')?.1));
    texts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

/// Adds the text of the first element with an attribute, such as `role=alert`, to the test's [snapshot](mod@snapshot).
#[track_caller]
pub fn snapshot_element(page: &str, attribute: &str) {
    let Some(element) = find_element(page, attribute) else { panic!("no element has {attribute}: {page}") };
    snapshot::add(&format!("[{attribute}]"), read_text(element));
}

fn find_element<'a>(page: &'a str, attribute: &str) -> Option<&'a str> {
    let (name, value) = attribute.split_once('=')?;
    let rest = &page[page[..page.find(&format!(r#" {name}="{value}""#))?].rfind('<')?..];
    let tag = rest[1..].split(' ').next()?;
    let is_opened = |piece: &&str| piece.split([' ', '>']).next() == Some(tag);
    // The element ends at the first closing tag that leaves none of its kind open.
    let closing = format!("</{tag}>");
    let mut ends = rest.match_indices(&closing).map(|(end, _)| &rest[..end]).zip(1..);
    ends.find(|(element, closed)| element.split('<').filter(is_opened).count() == *closed).map(|(element, _)| element)
}

/// Returns the value of the page's first field with this name.
#[must_use]
pub fn find_field<'a>(page: &'a str, name: &str) -> Option<&'a str> {
    find_value(page, &format!(r#"name="{name}" value=""#))
}

/// Returns the text between `prefix` and the next quotation mark.
#[must_use]
pub fn find_value<'a>(page: &'a str, prefix: &str) -> Option<&'a str> {
    page.split_once(prefix)?.1.split('"').next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn element_includes_nested_ones_of_its_kind_and_nothing_after_it() {
        let page = r#"<div>before</div><div class="a" role="alert">one <div>two</div><divider></div><div>after</div>"#;
        assert_eq!(find_element(page, "role=alert").map(read_text).unwrap(), "one two");
        assert_eq!(find_element(page, "role=status"), None);
    }
}
