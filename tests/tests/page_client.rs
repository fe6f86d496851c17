//! Starts a program that serves pages, and fills in their forms without a browser.

use serde_json::Value;
use std::net::SocketAddr;
use std::process::Stdio;
use tamga_tests::http;
use tamga_tests::wait::{GENEROUS, until};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

/// Starts a service, and returns the JSON with which it announces itself. Dropping the process kills it.
pub(crate) async fn start_service(mut command: Command) -> (Child, Value) {
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let mut text = String::new();
    while !text.ends_with("\n}\n") {
        assert!(output.read_line(&mut text).await.unwrap() > 0, "{command:?}: {text}");
    }
    let announcement: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(announcement["outcome"], "serving", "{text}");
    (child, announcement)
}

/// A visitor of a console, a holder's page or the public site.
pub(crate) struct PageClient {
    address: SocketAddr,
    cookie: String,
}

impl PageClient {
    pub(crate) async fn open(url: &str) -> Self {
        let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
        let address = host.parse().unwrap();
        let answer = http::get(address, &format!("/{path}")).await.unwrap();
        Self { address, cookie: answer.header("set-cookie").unwrap_or_default().split(';').next().unwrap().to_owned() }
    }

    pub(crate) async fn get(&self, path: &str) -> http::Answer {
        http::ask(self.address, "GET", path, &[("Cookie", &self.cookie)]).await.unwrap()
    }

    pub(crate) async fn wait_for_page(&self, path: &str, text: &str) -> String {
        until(text, async || {
            let page = self.get(path).await.text().to_owned();
            if page.contains(text) { Ok(page) } else { Err(page) }
        })
        .await
    }

    pub(crate) async fn submit(&self, path: &str, fields: &[(&str, &str)]) -> http::Answer {
        self.upload(path, fields, &[]).await
    }

    pub(crate) async fn upload(&self, path: &str, fields: &[(&str, &str)], files: &[(&str, &[u8])]) -> http::Answer {
        let fields = fields.iter().map(|(name, value)| (*name, "", value.as_bytes()));
        let files = files.iter().map(|(name, bytes)| (*name, "; filename=\"upload\"", *bytes));
        let mut body = Vec::new();
        for (name, file, bytes) in fields.chain(files) {
            let head = format!("--part\r\nContent-Disposition: form-data; name=\"{name}\"{file}\r\n\r\n");
            body.extend([head.as_bytes(), bytes, b"\r\n"].concat());
        }
        body.extend(b"--part--\r\n");
        let origin = format!("http://{}", self.address);
        let headers =
            [("Content-Type", "multipart/form-data; boundary=part"), ("Cookie", &self.cookie), ("Origin", &origin)];
        http::send(self.address, ("POST", path), &headers, &body, GENEROUS).await.unwrap()
    }
}
