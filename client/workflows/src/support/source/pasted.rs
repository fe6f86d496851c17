//! Finds the ledger behind an address that was pasted from a browser.

use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_verify::source::{FetchOutcome, HttpSource, Resource, Source as _};

/// The path segments with which a site's pages and routes begin.
const PAGE_ROOTS: [&str; 7] = ["ky", "ru", "en", "p", "api", "checkpoint", "index.html"];

/// Removes the page from an address such as `https://example.org/ru/stations/14?at=21:00`. A mirror may itself lie
/// under `/ru/`, so the server is asked where the checkpoint is. Any other address is returned without a request.
pub(crate) fn find_ledger_address(address: &str) -> String {
    let candidates = list_candidates(address);
    let found = candidates.iter().find(|candidate| has_checkpoint(candidate));
    found.or(candidates.first()).map_or(address, String::as_str).to_owned()
}

/// Lists the places where the ledger may be, the longest first, or none if the address names no page.
fn list_candidates(address: &str) -> Vec<String> {
    let (url, fragment) = address.split_once('#').unwrap_or((address, ""));
    let url = url.split('?').next().unwrap_or(url);
    let Some((scheme, rest)) = url.split_once("://") else { return Vec::new() };
    let segments: Vec<&str> = rest.split('/').collect();
    let mut ends: Vec<usize> = (1..segments.len()).filter(|end| PAGE_ROOTS.contains(&segments[*end])).collect();
    if !ends.is_empty() {
        ends.push(segments.len());
    }
    // A page's fragment is an anchor. A server's key stays, even if it is mistyped, so that it is never ignored.
    let is_key = fragment.len() > 32 && !fragment.contains(':');
    let key = if is_key { format!("#{fragment}") } else { String::new() };
    ends.into_iter().rev().map(|end| format!("{scheme}://{}{key}", segments[..end].join("/"))).collect()
}

fn has_checkpoint(address: &str) -> bool {
    let Ok(source) = HttpSource::new(address) else { return false };
    match source.fetch(&Resource::Checkpoint) {
        Ok(FetchOutcome::Found(note)) => UnverifiedCheckpoint::from_bytes(&note).is_ok(),
        _ => source.awaits_first_checkpoint(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_is_removed_step_by_step_and_the_servers_key_is_kept() {
        let candidates = list_candidates("https://a.example/ru/vote/en/stations/1?at=21:00#records");
        let expected = ["https://a.example/ru/vote/en/stations/1", "https://a.example/ru/vote", "https://a.example"];
        assert_eq!(candidates, expected);
        let key = "ab".repeat(32);
        assert_eq!(list_candidates(&format!("https://a.example/en/#{key}"))[1], format!("https://a.example#{key}"));
        for address in ["https://en", "http://a.example:80/mirror/", "copy/en"] {
            assert!(list_candidates(address).is_empty(), "{address}");
        }
    }
}
