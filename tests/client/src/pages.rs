//! Requests an application's pages as a browser would.

use tamga_test_support::pages::{PageClient, find_field};

/// Returns the form data that the protocol's page sends for each member who has not signed yet.
pub fn signatures(page: &str) -> Vec<String> {
    let filled =
        |form| format!("step=sign&passphrase=&key={}&record={}", field_value(form, "key"), field_value(form, "record"));
    page.split(r#"name="step" value="sign""#).skip(1).map(filled).collect()
}

/// Returns the value of the page's first field with this name.
pub fn field_value<'a>(page: &'a str, name: &str) -> &'a str {
    find_field(page, name).unwrap_or_else(|| panic!("no {name}: {page}"))
}

/// A browser that has opened the station's address.
pub struct Browser {
    pub client: PageClient,
}

impl Browser {
    pub async fn open(host: &str) -> Self {
        Self::open_with_token(host, "browser").await
    }

    pub async fn open_with_token(host: &str, token: &str) -> Self {
        Self { client: PageClient::open(&format!("http://{host}/?start={token}")).await }
    }

    /// Returns the page that a browser would show at this path.
    pub async fn get(&self, path: &str) -> String {
        self.client.follow(self.client.get(path).await).await
    }

    /// Submits a form and returns the page that a browser would show next.
    pub async fn post(&self, path: &str, form: &str) -> String {
        self.client.follow(self.client.post(path, form).await).await
    }

    /// Like [`post`](Self::post), for a form with files.
    pub async fn upload(&self, path: &str, fields: &[(&str, &str)], files: &[(&str, &[u8])]) -> String {
        self.client.follow(self.client.upload(path, fields, files).await).await
    }

    /// Types a voter's number, and confirms their name or types the number again. Returns the page with the answer.
    pub async fn identify(&self, number: &str) -> String {
        let page = self.post("/en", &format!("number={number}")).await;
        if !page.contains(r#"id="confirmation""#) {
            return page;
        }
        self.post("/en/confirm", &format!("voter={}&again={number}", field_value(&page, "voter"))).await
    }

    /// Has both members type these figures and sign, confirming any remarks. Returns the page after the last signature.
    pub async fn protocol(&self, figures: &str) -> String {
        const PAGE: &str = "/en/protocol";
        for member in ["chair", "secretary"] {
            self.post(PAGE, &format!("step=type&by={member}{figures}")).await;
        }
        let mut page = self.post(PAGE, "step=draft&seals=&recounted=yes&signs0=yes&signs1=yes").await;
        let members = signatures(&page);
        assert_eq!(members.len(), 2, "{page}");
        for member in members {
            page = self.post(PAGE, &member).await;
        }
        page
    }
}
