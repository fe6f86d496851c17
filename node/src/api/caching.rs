//! Keeps made-up addresses out of shared caches, and out of the node's own.
//!
//! Caches store one copy per address, so `?x=1`, `?x=2`, … could fill them with the same response. Refusing such
//! requests would break links to which social networks add a tracking parameter. They are answered with `no-store`.

use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::{HeaderValue, Method, Uri, header};

use super::{SiteState, response_cache};

/// Uses the node's response cache if the request's URL is in canonical form. Otherwise adds `Cache-Control: no-store`,
/// which stops clients from filling shared caches with arbitrary variants of a URL.
pub(super) async fn cache_if_canonical(State(site): SiteState, request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    if !is_canonical(route, request.uri()) {
        let mut response = next.run(request).await;
        response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        return response;
    }
    let cached_route = response_cache::cached_route(route).filter(|_| request.method() == Method::GET);
    match cached_route {
        Some(route) => response_cache::respond(&site, route, request, next).await,
        None => next.run(request).await,
    }
}

/// Returns whether a URL has the canonical form that the site and its clients use.
pub(super) fn is_canonical(route: &str, uri: &Uri) -> bool {
    // Percent-encoding and leading zeros spell one path in many ways. Only tile paths are padded by design.
    let is_padded = |segment: &str| segment.parse::<u64>().is_ok_and(|number| number.to_string() != segment);
    let path = uri.path();
    if path.contains('%') || (!route.ends_with("{*path}") && path.split('/').any(is_padded)) {
        return false;
    }
    let Some(query) = uri.query() else { return true };
    // An asset checks its own query, which is the hash of its content.
    route == "/site/{file}"
        || query.split('&').enumerate().all(|(index, pair)| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let is_repeated = query.split('&').take(index).any(|earlier| earlier.split('=').next() == Some(name));
            !is_repeated && is_cacheable_parameter(route, name, value)
        })
}

/// Returns whether responses to URLs with this query parameter are worth caching. Free text and list offsets have too
/// many possible values.
fn is_cacheable_parameter(route: &str, name: &str, value: &str) -> bool {
    let number = value.parse::<u64>().ok().filter(|number| number.to_string() == value);
    match (route, name) {
        ("/api/v1/proofs/inclusion", "leaf" | "size") | ("/api/v1/proofs/consistency", "from" | "to") => {
            number.is_some()
        }
        ("/{lang}/stations" | "/api/v1/stations", "constituency") | ("/{lang}/irregularities", "what") => {
            number.is_some_and(|number| number < 1_000)
        }
        // These pages answer 404, which is not cached, unless the territory, column or page exists.
        ("/{lang}/votes/{number}" | "/{lang}/candidates/{number}/{position}", "territory" | "sort" | "page") => {
            number.is_some() || ["votes", "share", "ballots"].contains(&value)
        }
        ("/{lang}/paper-audit" | "/{lang}/differences", "page") => number.is_some(),
        // A size that is not a kept moment gets 404, which is not cached.
        ("/{lang}/changes" | "/api/v1/changes", "since") => number.is_some() || is_full_hour(value),
        (_, "at") if route.starts_with("/{lang}/") => number.is_some() || is_full_hour(value),
        _ => false,
    }
}

fn is_full_hour(value: &str) -> bool {
    let hour = [":00", "%3A00", "-00"].iter().find_map(|minutes| value.strip_suffix(minutes));
    hour.is_some_and(|hour| hour.len() == 2 && hour.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_that_the_site_and_its_clients_use_are_cached() {
        for (route, address, expected) in [
            ("/tile/{*path}", "/tile/entries/001", true),
            ("/tile/{*path}", "/tile/entries/001?x=1", false),
            ("/tile/{*path}", "/tile/entries/%3001", false),
            ("/api/v1/entries/{index}", "/api/v1/entries/0", true),
            ("/api/v1/entries/{index}", "/api/v1/entries/007", false),
            ("/api/v1/proofs/inclusion", "/api/v1/proofs/inclusion?leaf=5&size=60", true),
            ("/api/v1/proofs/inclusion", "/api/v1/proofs/inclusion?leaf=05&size=60", false),
            ("/api/v1/proofs/inclusion", "/api/v1/proofs/inclusion?leaf=5&size=60&", false),
            ("/{lang}/results", "/ru/results?at=21%3A00", true),
            ("/{lang}/results", "/ru/results?at=32794", true),
            ("/{lang}/results", "/ru/results?at=21:00&at=7", false),
            ("/{lang}/results", "/ru/results?at=2025-11-30T15:00:01Z", false),
            ("/{lang}/results", "/ru/results?constituency=3", false),
            ("/{lang}/stations", "/ru/stations?constituency=3&at=21:00", true),
            ("/{lang}/votes/{number}", "/ru/votes/1?territory=2&sort=ballots&page=3", true),
            ("/{lang}/votes/{number}", "/ru/votes/1?page=03", false),
            ("/{lang}/find", "/ru/find?q=anything", false),
        ] {
            assert_eq!(is_canonical(route, &Uri::from_static(address)), expected, "{address}");
        }
    }
}
