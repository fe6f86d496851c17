//! The table of HTTP routes, and the OpenAPI document that describes them.
//!
//! The document is written by hand, because readers need explanations rather than type names. It is in
//! `node/site/src/openapi.json` because mirrors serve it too. A test compares it with the routes, and third-party tools
//! check it against a running node (`.ci/run`).

use std::sync::Arc;

use axum::extract::{DefaultBodyLimit, State};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodRouter, get, post};
use http::{HeaderMap, header};
use tamga_site::{OPENAPI as DOCUMENT, tag_of};

use super::{
    Site, SiteState, admitted, archive, catalogue, changes, checkpoint, custody, decisions, drafts, entries, events,
    figures, inquiry, log, middleware, proofs, tiles,
};

/// The route of the event stream, whose response never ends.
pub(crate) const EVENTS: &str = "/api/v1/events";

/// Returns every route of the HTTP API with its handler.
pub(crate) fn routes() -> Vec<(&'static str, MethodRouter<Arc<Site>>)> {
    vec![
        ("/checkpoint", get(checkpoint::note)),
        ("/checkpoints/{size}", get(archive::note)),
        ("/policy", get(checkpoint::policy)),
        ("/history", get(archive::history)),
        ("/tile/{*path}", get(tiles::sha256)),
        ("/blake3/tile/{*path}", get(tiles::blake3)),
        ("/api/openapi.json", get(document)),
        ("/api/v1/checkpoint", get(checkpoint::summary)),
        ("/api/v1/checkpoints", get(archive::list)),
        ("/api/v1/genesis", get(checkpoint::genesis)),
        ("/api/v1/election", get(catalogue::election)),
        ("/api/v1/constituencies", get(catalogue::constituencies)),
        ("/api/v1/constituencies/{number}", get(catalogue::constituency)),
        ("/api/v1/stations", get(catalogue::stations)),
        ("/api/v1/stations/{number}", get(catalogue::station)),
        ("/api/v1/stations/{number}/records", get(log::station_records)),
        ("/api/v1/stations/{number}/bundle", get(super::court::station_bundle)),
        ("/api/v1/units/{station}", get(figures::units)),
        ("/api/v1/turnout", get(figures::turnout)),
        ("/api/v1/results", get(figures::results)),
        ("/api/v1/territories", get(super::territories::territories)),
        ("/api/v1/totals", get(super::territories::totals)),
        ("/api/v1/paper-audit", get(super::territories::paper_audit)),
        ("/api/v1/differences", get(catalogue::differences)),
        ("/api/v1/changes", get(changes::changes)),
        ("/api/v1/acts", get(decisions::acts)),
        ("/api/v1/cases", get(decisions::cases)),
        ("/api/v1/documents", get(super::documents::list)),
        ("/documents/{digest}", get(super::documents::file)),
        ("/api/v1/tables", get(decisions::tables)),
        ("/api/v1/custody", get(custody::pieces)),
        ("/api/v1/custody/{serial}", get(custody::history)),
        ("/api/v1/records", get(log::records)),
        ("/api/v1/records/{id}", get(entries::record)),
        ("/api/v1/irregularities", get(catalogue::irregularities)),
        (log::ENTRIES, get(log::entries)),
        ("/api/v1/entries/{index}", get(entries::entry)),
        ("/api/v1/proofs/inclusion", get(proofs::inclusion)),
        ("/api/v1/proofs/consistency", get(proofs::consistency)),
        ("/api/v1/receipts/{leaf}", get(proofs::receipt)),
        ("/api/v1/nodes", get(catalogue::nodes)),
        (EVENTS, get(events::stream)),
        (inquiry::INQUIRIES, post(inquiry::ask)),
        (drafts::DRAFTS, post(drafts::ask).layer(DefaultBodyLimit::max(drafts::BODY_BYTES_MAX))),
        (
            super::printed::PROTOCOLS,
            post(super::printed::post).layer(DefaultBodyLimit::max(super::printed::BODY_BYTES_MAX)),
        ),
        ("/api/v1/admitted", get(admitted::summary)),
        ("/admitted/index", get(admitted::index)),
        ("/admitted/leaves/{*path}", get(admitted::leaves)),
        ("/admitted/tile/{*path}", get(admitted::tile)),
    ]
}

/// `GET /api/openapi.json` returns the OpenAPI description of the HTTP API.
async fn document(State(_): SiteState, headers: HeaderMap) -> Response {
    middleware::conditional(&headers, tag_of(DOCUMENT.as_bytes()), "public, max-age=300", || {
        ([(header::CONTENT_TYPE, "application/json")], DOCUMENT).into_response()
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::*;

    fn described() -> Value {
        serde_json::from_str(DOCUMENT).unwrap()
    }

    #[test]
    fn openapi_document_describes_exactly_the_existing_routes() {
        // axum writes a wildcard as `{*path}`, and OpenAPI as `{path}`.
        let served: BTreeSet<String> = routes().iter().map(|(path, _)| path.replace("{*", "{")).collect();
        let document = described();
        let documented: BTreeSet<String> = document["paths"].as_object().unwrap().keys().cloned().collect();
        assert_eq!(served, documented);
        // Generated clients name their functions after these ids.
        let operations =
            document["paths"].as_object().unwrap().values().map(|item| item.get("get").unwrap_or(&item["post"]));
        let ids: BTreeSet<&str> = operations.filter_map(|operation| operation["operationId"].as_str()).collect();
        assert_eq!(ids.len(), served.len());
    }

    /// The list of routes at `/api` must be complete, because the response for an unknown URL refers callers to it.
    #[test]
    fn the_short_list_at_api_leaves_out_no_route() {
        let list = include_str!("index.txt");
        for (path, _) in routes() {
            let place = path.split('{').next().unwrap().trim_end_matches('/');
            assert!(list.contains(place), "{path}");
        }
    }

    #[test]
    fn openapi_path_parameters_match_their_templates_and_references_resolve() {
        let document = described();
        for (path, item) in document["paths"].as_object().unwrap() {
            let braces = path.split('{').skip(1).filter_map(|rest| rest.split('}').next());
            let braces: BTreeSet<&str> = braces.collect();
            let asked = item.get("get").unwrap_or(&item["post"]);
            let parameters = asked["parameters"].as_array().cloned().unwrap_or_default();
            let inside = parameters.iter().filter(|parameter| parameter["in"] == "path");
            let inside: BTreeSet<&str> = inside.filter_map(|parameter| parameter["name"].as_str()).collect();
            assert_eq!(braces, inside, "{path}");
        }
        let schemas = document["components"]["schemas"].as_object().unwrap();
        for reference in DOCUMENT.split("#/components/schemas/").skip(1) {
            let name = reference.split('"').next().unwrap();
            assert!(schemas.contains_key(name), "{name}");
        }
    }
}
