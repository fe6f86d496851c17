//! Serves a desk's pages on loopback, and requests them as a browser would.

use super::key;
use std::sync::Arc;
use tamga_client::station::Desk;
use tamga_client::station::pages::{Pages, SigningMember, SitePlan};
use tamga_keys::{Purpose, write_key};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::Language;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// Serves the pages of a desk with these members, two of whom sign. Returns the host and the folder of the members'
/// keys.
pub async fn serve(desk: Desk, members: &[&str]) -> (String, TempDir) {
    let keys = tempfile::tempdir().unwrap();
    let member = |name: &&str| {
        let folder = keys.path().join(name);
        OsDisk.create_dir_all(&folder).unwrap();
        write_key(&OsDisk, &folder, Purpose::Record, &key(&format!("{name} 1")), None).unwrap();
        SigningMember { name: (*name).to_owned(), key: folder.join(Purpose::Record.file()) }
    };
    let plan = SitePlan {
        desk: Arc::new(desk),
        members: members.iter().map(member).collect(),
        quorum: 2,
        disk: Arc::new(OsDisk),
        language: Language::En,
        site: Some("https://ledger.example".to_owned()),
        browser_token: "browser".to_owned(),
        device_token: "device".to_owned(),
        rehearsal: true,
    };
    let pages = Pages::listen(plan, 0).await.unwrap();
    let host = pages.address().split('/').nth(2).unwrap().to_owned();
    tokio::spawn(pages.serve());
    (host, keys)
}

/// Returns the form data that the protocol's page sends for each member who has not signed yet.
pub fn signatures(page: &str) -> Vec<String> {
    let value = |form: &str, name: &str| {
        let field = format!(r#"name="{name}" value=""#);
        form.split(&field).nth(1).unwrap().split('"').next().unwrap().to_owned()
    };
    let filled = |form| format!("step=sign&passphrase=&key={}&record={}", value(form, "key"), value(form, "record"));
    page.split(r#"name="step" value="sign""#).skip(1).map(filled).collect()
}

/// Sends one request as a browser or device would. Returns the status line with the headers, and the body.
pub async fn http(host: &str, request: &str, headers: &str, body: &str) -> (String, String) {
    let mut stream = TcpStream::connect(host).await.unwrap();
    let length = body.len();
    let text = format!("{request} HTTP/1.1\r\nConnection: close\r\nContent-Length: {length}\r\n{headers}\r\n{body}");
    stream.write_all(text.as_bytes()).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.to_owned(), body.to_owned())
}
