//! Uses a station's pages over HTTP, as its staff do in a browser.

use super::election::personal_number;
use crate::http::{self, Answer};
use crate::wait::GENEROUS;
use crate::world::Voter;
use std::net::SocketAddr;
use tamga_ledger::kinds::Phase;

/// The first letters of every voter's surname, "Аса", encoded for a form.
const SURNAME_START: &str = "%D0%90%D1%81%D0%B0";
/// The form fields with which all three members sign.
const SIGNERS: &str = "signs0=yes&signs1=yes&signs2=yes";

/// A browser session on a station's pages.
#[derive(Debug)]
pub(super) struct Clerk {
    address: SocketAddr,
    cookie: String,
}

/// The desk's answer about one voter.
#[derive(Debug)]
pub(super) struct DeskReply {
    /// The answer's name, such as `ballot` or `no-line`.
    pub(super) name: String,
    id: String,
}

impl Clerk {
    /// Opens the address that the station program printed.
    pub(super) async fn open(url: &str) -> Self {
        let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
        let address = host.parse().unwrap();
        let answer = http::get(address, &format!("/{path}")).await.unwrap();
        let cookie = answer.header("set-cookie").and_then(|value| value.split(';').next());
        Self { address, cookie: cookie.unwrap_or_else(|| panic!("no cookie: {answer:?}")).to_owned() }
    }

    async fn send(&self, method: &str, path: &str, form: &str) -> Answer {
        let origin = format!("http://{}", self.address);
        let headers =
            [("Cookie", &*self.cookie), ("Origin", &origin), ("Content-Type", "application/x-www-form-urlencoded")];
        let answer = http::send(self.address, (method, path), &headers, form.as_bytes(), GENEROUS).await;
        let answer = answer.unwrap_or_else(|error| panic!("the station does not answer {method} {path}: {error}"));
        assert!(answer.status < 500, "{method} {path}: {}: {}", answer.status, answer.text());
        answer
    }

    async fn fetch_page(&self, path: &str) -> String {
        self.send("GET", path, "").await.text().to_owned()
    }

    /// Submits a form, and returns the page that the browser shows next.
    async fn submit(&self, path: &str, form: &str) -> String {
        let answer = self.send("POST", path, form).await;
        match answer.header("location") {
            Some(next) => self.fetch_page(next).await,
            None => answer.text().to_owned(),
        }
    }

    /// Types the voter's number, confirms it in whichever way the page asks for, and returns the desk's answer.
    pub(super) async fn identify(&self, voter: Voter) -> DeskReply {
        let number = personal_number(voter);
        let mut page = self.submit("/en", &format!("number={number}")).await;
        // If the registry cannot check the surname, the page asks for the number again.
        for _ in 0..2 {
            let Some(pending) = find_value(&page, r#"name="voter" value=""#) else { break };
            page = self.submit("/en/confirm", &format!("voter={pending}&letters={SURNAME_START}&again={number}")).await;
        }
        let name = find_value(&page, r#"data-answer=""#).unwrap_or_else(|| panic!("no answer on the page: {page}"));
        let id = find_value(&page, r#"name="answer" value=""#).unwrap_or_default();
        DeskReply { name: name.to_owned(), id: id.to_owned() }
    }

    /// Confirms that the voter has the ballot.
    pub(super) async fn hand_out(&self, reply: &DeskReply) {
        let page = self.submit("/en", &format!("number=&answer={}", reply.id)).await;
        assert!(page.contains("handed out."), "the desk did not record the ballot: {page}");
    }

    /// Has the members open the polls.
    pub(super) async fn open_polls(&self, list_total: u32) {
        // The offline list differs from the roll, so the members must confirm the figure.
        let form = format!("phase={}&{SIGNERS}&list_total={list_total}&different=yes", Phase::Open as u8);
        let page = self.submit("/en/day", &form).await;
        assert!(page.contains("· open"), "the polls did not open: {page}");
    }

    /// Has the members sign "Work offline" or "Connection restored".
    pub(super) async fn sign_report(&self, phase: Phase) {
        self.submit("/en/day", &format!("phase={}&{SIGNERS}", phase as u8)).await;
    }

    /// Has the members sign that the station continues beyond its offline allowance.
    pub(super) async fn continue_offline(&self) {
        self.submit("/en/day/allowance", &format!("allowance=yes&{SIGNERS}")).await;
    }

    pub(super) async fn is_offline(&self) -> bool {
        self.fetch_page("/en").await.contains("· open, offline")
    }

    /// Returns whether the page asks the members to sign "Connection restored".
    pub(super) async fn is_connection_back(&self) -> bool {
        self.fetch_page("/en").await.contains("The connection seems to be back")
    }

    pub(super) async fn has_all_receipts(&self) -> bool {
        self.fetch_page("/en/finish").await.contains(r#"class="done"><strong>Get a receipt for every record"#)
    }
}

/// Returns the text between `prefix` and the next quotation mark.
fn find_value<'a>(page: &'a str, prefix: &str) -> Option<&'a str> {
    page.split_once(prefix)?.1.split('"').next()
}
