//! Starts the offices of a stored deployment, and waits for the programs that they run.

use std::time::Duration;

use tamga_test_support::pages::{PageClient, find_value, read_text};
use tamga_tests::wait::GENEROUS;
use tokio::time::{Instant, sleep};

use super::site::Site;

/// Reloads a page until `find` returns something. That takes the work of several programs, so it may be slow.
async fn wait_for_programs<T>(pages: &PageClient, path: &str, find: impl Fn(&str) -> Option<T>) -> T {
    let deadline = Instant::now() + 5 * GENEROUS;
    loop {
        let page = pages.get(path).await;
        if let Some(found) = find(page.text()) {
            return found;
        }
        assert!(Instant::now() < deadline, "{path}: {}", read_text(page.text()));
        sleep(Duration::from_millis(500)).await;
    }
}

pub(super) async fn wait_for_text(pages: &PageClient, path: &str, text: &str) {
    wait_for_programs(pages, path, |page| page.contains(text).then_some(())).await;
}

pub(super) async fn open_office(site: &mut Site, machine: &str) -> PageClient {
    site.switch_machine(machine);
    site.open_pages("office").await
}

/// Waits until a step of an office's first round is done, and returns its markup.
pub(super) async fn wait_for_step(office: &PageClient, step: &str) -> String {
    let find = |page: &str| {
        let (markup, _) = page.split_once(&format!("id=\"{step}-1\""))?.1.split_once("</section>")?;
        markup.contains("data-status=\"done\"").then(|| markup.to_owned())
    };
    wait_for_programs(office, "/en", find).await
}

/// Starts an organisation's office, and opens the console that it starts.
pub(super) async fn open_console(site: &mut Site, machine: &str) -> PageClient {
    let step = wait_for_step(&open_office(site, machine).await, "console").await;
    PageClient::open(find_value(&step, "href=\"").unwrap()).await
}
