//! Uses the pages of a station or a console over HTTP, as their staff do in a browser.

use super::election::personal_number;
use crate::http::Answer;
use crate::world::Voter;
use tamga_ledger::kinds::Phase;
use tamga_test_support::pages::{PageClient, find_value};

pub(super) use tamga_test_support::pages::{find_field, read_text};

/// The first letters of every voter's surname, "Аса", encoded for a form.
const SURNAME_START: &str = "%D0%90%D1%81%D0%B0";
/// The form fields with which all three members sign.
pub(super) const SIGNERS: &str = "signs0=yes&signs1=yes&signs2=yes";

/// A browser session on a program's pages.
#[derive(Debug)]
pub(super) struct Clerk {
    pages: PageClient,
}

/// The desk's answer about one voter.
#[derive(Debug)]
pub(super) struct DeskReply {
    /// The answer's name, such as `ballot` or `no-line`.
    pub(super) name: String,
    id: String,
}

/// The notices on the desk's page before the next voter.
#[derive(Debug)]
pub(super) struct DeskNotices {
    pub(super) is_offline: bool,
    /// Whether it asks the members to sign "Connection restored".
    pub(super) is_connection_back: bool,
    /// Whether the clerk must first look for the voter's signature.
    pub(super) needs_paper_list: bool,
}

impl Clerk {
    /// Opens the address that the program printed.
    pub(super) async fn open(url: &str) -> Self {
        Self { pages: PageClient::open(url).await }
    }

    pub(super) async fn fetch_page(&self, path: &str) -> String {
        check_status(self.pages.get(path).await).text().to_owned()
    }

    /// Submits a form, and returns the page that the browser shows next.
    async fn submit(&self, path: &str, form: &str) -> String {
        self.follow(self.pages.post(path, form).await).await
    }

    /// Like [`submit`](Self::submit), but requires the next page to contain `expected`.
    pub(super) async fn submit_expecting(&self, path: &str, form: &str, expected: &str) -> String {
        let page = self.submit(path, form).await;
        assert!(page.contains(expected), "{path} does not answer {form} with {expected}: {}", read_text(&page));
        page
    }

    /// Submits a form with the fields `step` and `file`, and returns the next page.
    pub(super) async fn upload(&self, path: &str, step: &str, file: &[u8]) -> String {
        self.follow(self.pages.upload(path, &[("step", step)], &[("file", file)]).await).await
    }

    /// Returns the file at a path, or the one with which it answers a form.
    pub(super) async fn download(&self, path: &str, form: Option<&str>) -> Vec<u8> {
        let answer = match form {
            Some(form) => self.pages.post(path, form).await,
            None => self.pages.get(path).await,
        };
        assert!(answer.header("content-disposition").is_some(), "{path} gives no file: {}", read_text(answer.text()));
        answer.body
    }

    /// Returns the text of the first element on a page that has this attribute.
    pub(super) async fn read_element(&self, path: &str, attribute: &str) -> String {
        let page = self.fetch_page(path).await;
        let text = page.split_once(attribute).and_then(|(_, rest)| rest.split(['>', '<']).nth(1));
        text.unwrap_or_else(|| panic!("{path} has no {attribute}: {}", read_text(&page))).to_owned()
    }

    async fn follow(&self, answer: Answer) -> String {
        let answer = check_status(answer);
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
            let Some(pending) = find_field(&page, "voter") else { break };
            page = self.submit("/en/confirm", &format!("voter={pending}&letters={SURNAME_START}&again={number}")).await;
        }
        let name = find_value(&page, r#"data-answer=""#).unwrap_or_else(|| panic!("no answer on the page: {page}"));
        let id = find_field(&page, "answer").unwrap_or_default();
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
        let form = format!(
            "phase={}&{SIGNERS}&list_total={list_total}&desks=1&equipment=PC-1&different=yes",
            Phase::Open.code()
        );
        self.submit_expecting("/en/day", &form, "· open").await;
    }

    /// Has the members sign "Work offline" or "Connection restored".
    pub(super) async fn sign_report(&self, phase: Phase) {
        self.submit("/en/day", &format!("phase={}&{SIGNERS}", phase as u8)).await;
    }

    /// Has the members sign that the station continues beyond its offline allowance.
    pub(super) async fn continue_offline(&self) {
        self.submit("/en/day/allowance", &format!("allowance=yes&{SIGNERS}")).await;
    }

    pub(super) async fn read_notices(&self) -> DeskNotices {
        let page = self.fetch_page("/en").await;
        DeskNotices {
            is_offline: page.contains("· open, offline"),
            is_connection_back: page.contains("The connection seems to be back"),
            needs_paper_list: page.contains(r#"id="paper-list""#),
        }
    }

    /// Returns whether the checklist no longer waits for a receipt. It may still name a rejected record.
    pub(super) async fn has_all_receipts(&self) -> bool {
        let page = self.fetch_page("/en/finish").await;
        let task = "<strong>Get a receipt for every record</strong>";
        page.contains(task) && !page.contains(&format!(r#"todo">{task}<span"#))
    }
}

/// Asserts that the program did not fail, whatever else is broken.
#[track_caller]
fn check_status(answer: Answer) -> Answer {
    assert!(answer.status < 500, "{}: {}", answer.status, answer.text());
    answer
}
