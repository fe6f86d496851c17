//! Closes a station and files its protocol through its pages, with the figures of the paper ballots.

use super::clerk::{Clerk, SIGNERS, find_field, read_text};
use super::election::WITH_SCANNER;
use super::paper::BallotBox;
use super::wait_for;
use tamga_ledger::kinds::Phase;

impl Clerk {
    /// Enters the scanner's counts, if there is a scanner, and has the members sign the closing report.
    pub(super) async fn close_polls(&self, ballots: &BallotBox) {
        let [own, other] = ballots.count_ballots();
        let all = own + other;
        if WITH_SCANNER.contains(&ballots.station) {
            let form = format!("step=type&total={all}&{}", encode_votes(ballots));
            self.submit_expecting("/en/scanner", &form, "The counts are saved").await;
        }
        let page = self.fetch_page("/en/day").await;
        let [left, scanned] = ["left", "scanner_counts"].map(|name| find_field(&page, name).unwrap_or_default());
        // After duplicates, the members must confirm figures that differ from the ledger's.
        let form = format!(
            "phase={}&{SIGNERS}&printed_own={own}&printed_other={other}&spoiled=0&slips={all}&signatures={all}\
             &scanned={all}&left={left}&scanner_counts={scanned}&different=yes",
            Phase::Close.code()
        );
        self.submit_expecting("/en/day", &form, "· closed").await;
    }

    /// Has two members type the protocol, and three sign it.
    pub(super) async fn sign_protocol(&self, ballots: &BallotBox) {
        let lines = ballots.fill_in_lines().into_iter().enumerate().map(|(place, value)| format!("f0-{place}={value}"));
        let figures = lines.chain([encode_votes(ballots)]).collect::<Vec<_>>().join("&");
        for (member, expected) in [("member0", "Another member must now"), ("member1", r#"id="draft""#)] {
            self.submit_expecting("/en/protocol", &format!("step=type&by={member}&{figures}"), expected).await;
        }
        let draft = format!("step=draft&seals=P-1&recounted=yes&{SIGNERS}");
        let mut page = self.submit_expecting("/en/protocol", &draft, "Each member signs").await;
        for member in 0..3 {
            let [key, record] = ["key", "record"].map(|name| find_field(&page, name).unwrap());
            let form = format!("step=sign&key={key}&record={record}");
            page = self.submit_expecting("/en/protocol", &form, &format!("member{member} has signed")).await;
        }
    }

    pub(super) async fn file_recount(&self, ballots: &BallotBox) {
        self.submit_expecting("/en/protocol", "step=correct&reason=3", "orders a recount here").await;
        self.sign_protocol(ballots).await;
        self.wait_until_filed().await;
    }

    /// Prints the secret sheet, and returns its audit code.
    pub(super) async fn print_audit_code(&self) -> String {
        self.read_element("/en/finish/audit-code", r#"class="secret""#).await
    }

    /// Waits until the checklist has nothing left to send.
    pub(super) async fn wait_until_filed(&self) {
        wait_for("a station to finish its checklist", async || {
            let page = self.fetch_page("/en/finish").await;
            assert!(!page.contains("The protocol is blocked"), "{}", read_text(&page));
            if page.contains(r#"id="keep-on""#) { Err(read_text(&page)) } else { Ok(()) }
        })
        .await;
    }
}

/// Returns the form fields for the votes. In the piles of other constituencies, positions without votes stay blank.
fn encode_votes(ballots: &BallotBox) -> String {
    let mut fields = Vec::new();
    for (number, votes) in &ballots.piles {
        let typed = votes.iter().enumerate().filter(|(_, count)| **count > 0 || *number == ballots.station);
        fields.extend(typed.map(|(place, count)| format!("f{number}-{place}={count}")));
    }
    let others = ballots.piles.keys().filter(|number| **number != ballots.station).map(u32::to_string);
    format!("{}&also={}", fields.join("&"), others.collect::<Vec<_>>().join("+"))
}
