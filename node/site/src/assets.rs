//! The embedded stylesheet, scripts and icon. Each has an integrity hash (W3C Subresource Integrity), so that a page
//! that someone has reviewed can only run the scripts that they reviewed with it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::header;
use maud::{Markup, html};
use sha2::{Digest as _, Sha384};

use super::answer::{Response, respond, tag_of, with_etag};
use super::with_security_headers;

/// A static file of the site.
#[derive(Debug, Clone, Copy)]
pub(super) struct Asset {
    pub(super) name: &'static str,
    pub(super) text: &'static str,
    media: &'static str,
}

macro_rules! asset {
    ($name:literal, $media:literal) => {
        Asset { name: $name, text: include_str!(concat!("static/", $name)), media: $media }
    };
}

pub(super) const STYLE: Asset = asset!("site.css", "text/css; charset=utf-8");
/// The script that updates a page when a new checkpoint is published.
pub(super) const LIVE: Asset = asset!("live.js", "text/javascript; charset=utf-8");
/// An implementation of BLAKE3, which browsers lack.
pub(super) const BLAKE3: Asset = asset!("blake3.js", "text/javascript; charset=utf-8");
/// The script that verifies Merkle proofs, signed checkpoints and receipts.
pub(super) const VERIFY: Asset = asset!("verify.js", "text/javascript; charset=utf-8");
/// SHA-256 and Ed25519 for browsers whose WebCrypto lacks them. `tests/browser/fallback-build.mjs` generates it.
pub(super) const FALLBACK: Asset = asset!("ed25519-fallback.js", "text/javascript; charset=utf-8");
/// The script that verifies court bundles.
pub(super) const COURT: Asset = asset!("court.js", "text/javascript; charset=utf-8");
/// The script that handles the buttons of the verification page.
pub(super) const VERIFY_PAGE: Asset = asset!("verify-page.js", "text/javascript; charset=utf-8");
/// The script that provides search and protocol comparison in the browser, because a mirror has no server to do them.
const FILES: Asset = asset!("files.js", "text/javascript; charset=utf-8");
const ICON: Asset = asset!("icon.svg", "image/svg+xml");

const ALL: [Asset; 9] = [STYLE, LIVE, BLAKE3, VERIFY, FALLBACK, COURT, VERIFY_PAGE, FILES, ICON];

/// Returns the name and contents of every asset.
pub(super) fn texts() -> impl Iterator<Item = (&'static str, &'static str)> {
    ALL.iter().map(|asset| (asset.name, asset.text))
}

impl Asset {
    /// Returns the `sha384-…` value for the `integrity` attribute.
    pub(super) fn integrity(&self) -> String {
        format!("sha384-{}", BASE64.encode(Sha384::digest(self.text.as_bytes())))
    }

    /// Returns the asset's URL. It includes a content hash, so it can be cached forever and a new version gets a new
    /// URL.
    fn address(&self) -> String {
        format!("/site/{}", self.relative_address())
    }

    /// Returns the asset's URL relative to any other asset.
    pub(super) fn relative_address(&self) -> String {
        let digest = blake3::hash(self.text.as_bytes()).to_hex();
        format!("{}?{}", self.name, &digest[..12])
    }
}

pub(super) fn stylesheet() -> Markup {
    html! { link rel="stylesheet" href=(STYLE.address()) integrity=(STYLE.integrity()); }
}

pub(super) fn script(asset: &Asset) -> Markup {
    html! { script src=(asset.address()) integrity=(asset.integrity()) defer {} }
}

/// Serves `GET /site/{file}`. The response is marked immutable if `query` is the asset's content hash.
pub fn asset(file: &str, query: Option<&str>) -> Option<Response> {
    let asset = ALL.iter().find(|asset| asset.name == file)?;
    let tag = tag_of(asset.text.as_bytes());
    let named = query.is_some_and(|query| asset.address().ends_with(&format!("?{query}")));
    let cache = match query {
        _ if named => "public, max-age=31536000, immutable",
        // Made-up queries must not fill a cache.
        Some(_) => "no-store",
        None => "no-cache",
    };
    let answer = respond([(header::CONTENT_TYPE, asset.media)], asset.text);
    Some(with_security_headers(with_etag(answer, tag, cache), "default-src 'none'; style-src 'unsafe-inline'"))
}
