//! The same import in the commission's console, through its forms.

use super::{Computer, KEY, SAMPLE, add_up, correct_sample};
use tamga_test_support::pages::PageClient;

/// The console's page for importing a table.
pub(super) struct ImportPage(pub(super) PageClient);

impl ImportPage {
    pub(super) async fn wait_for(&self, text: &str) {
        self.0.wait_for_page("/en/import", text).await;
    }

    async fn post(&self, path: &str, fields: &[(&str, &str)]) -> String {
        self.0.submit(path, fields).await.text().to_owned()
    }

    pub(super) async fn review(&self, table: &str, option: (&str, &str)) -> String {
        let answer = self.0.upload("/en/import", &[("count", "hand"), option], &[("table", table.as_bytes())]).await;
        answer.text().to_owned()
    }

    pub(super) async fn sign(&self, review: &str) -> String {
        let (_, rest) = review.split_once("name=\"review\" value=\"").expect(review);
        self.post("/en/import/sign", &[("review", rest.split('"').next().unwrap())]).await
    }
}

#[tokio::test]
async fn console_publishes_only_the_reviewed_table_and_remembers_its_columns() {
    let mut computer = Computer::new();
    computer.start_rehearsal(SAMPLE, "--rule majority").await;
    let served = computer.serve(&format!("commission demo --folder console --key {KEY} --no-browser")).await;
    let console = ImportPage(PageClient::open(served["address"].as_str().unwrap()).await);
    console.wait_for("Table of results").await;

    let renamed = SAMPLE.replace("Ulguev", "<U>");
    let question = console.review(&renamed, ("table-column", "")).await;
    assert!(question.contains("&lt;U&gt;") && question.contains("What does each of them hold?"), "{question}");
    let (_, rest) = question.split_once("name=\"table-kept\" value=\"").unwrap();
    let kept = ("table-kept", rest.split('"').next().unwrap());
    let replaced = console.review(&correct_sample(), ("table-column", "")).await;
    let review = console.post("/en/import", &[kept, ("count", "hand"), ("table-column", "number:2=<U>")]).await;
    assert!(review.contains("New: 12") && review.contains("nothing was sent"), "{review}");
    assert!(console.sign(&replaced).await.contains("signed or replaced"));
    console.sign(&review).await;
    console.wait_for("not filed: 0. Published").await;
    assert_eq!(computer.read_results().await[0]["counts"], add_up(SAMPLE));

    console.sign(&console.review(&correct_sample().replace("Ulguev", "<U>"), ("reason", "1")).await).await;
    console.wait_for("New: 0; corrected: 1; unchanged: 11").await;
    assert_eq!(computer.read_results().await[0]["counts"], add_up(&correct_sample()));

    let impossible =
        console.review(&correct_sample().replace("Ulguev", "<U>").replace(",417,", ",4170,"), ("reason", "1")).await;
    assert!(impossible.contains("puts them in doubt” 2") && impossible.contains("not filed: 1"), "{impossible}");

    console.wait_for("nobody wins yet").await;
    console.sign(&console.review(&correct_sample().replace("Ulguev", "<U>"), ("complete", "on")).await).await;
    console.wait_for("The list of stations is recorded as complete.").await;
    assert_eq!(computer.run(0, "results demo").await["assessment"]["contests"][0]["standing"], "settled");
}
