//! The site for people, at `/ky/`, `/ru/`, `/en/`: nodes serve it, mirrors have it as files. Readable without scripts, rendered
//! here, one stylesheet. What it needs of a node or of a mirror's copy is [`Ledger`].
//!
//! | file | what |
//! |---|---|
//! | [`view`] | figures, units, decisions and equipment at one size of the ledger |
//! | [`record_index`] | lists of published records |
//! | [`moments`], `moment_files` | states of the day that people come back to; their files |
//! | [`admitted`] | who was admitted, in files that do not show for which voter a reader looks |
//! | [`files`] | the site as files, as mirrors have it, and all that differs there |
//! | `drawn` | which of those files need not be made again |
//! | `answer`, [`body`] | a page as it is sent or written; a record's body as JSON |
//! | `lang`, `words`, `codes` | three languages: numbers, phrases, what flags and refusals mean |
//! | `frame` | what every page has: head, navigation, rehearsal banner, checkpoint |
//! | `chart` | turnout as SVG, beside its table |
//! | `race` | who has the seats of a constituency or is ahead, what is missing, and why |
//! | `overview`, `results`, `constituency`, `station`, `lists`, `record` | the pages |
//! | `names` | places and people as a reader looks for them |
//! | `paper` | a protocol on paper beside the one in the ledger |
//! | `find` | one field for numbers, places, candidates and codes on paper |
//! | `changes` | what is new since a moment of the day |
//! | `decisions` | acts in order of time, cases, summary tables; which concern a place |
//! | `hyphens` | where long Kyrgyz and Russian words may break |
//! | `tables` | what the pages show as files; a feed |
//! | [`download`] | what a server needs to cache those files |
//! | `equipment` | custody: what a station has, the history of one piece |
//! | `check` | how to check this yourself; verification in the browser |
//! | `assets` | stylesheet and scripts, with their integrity hashes |
//!
//! Invariants: no figure without its checkpoint and coverage; nothing beyond the published checkpoint; no request to anybody else,
//! no inline script or style (the policy in `frame` forbids them); everything out of the ledger is escaped (maud).

pub mod admitted;
mod answer;
mod assets;
pub mod body;
mod changes;
mod chart;
mod check;
mod codes;
mod constituency;
mod decisions;
pub mod download;
mod drawn;
mod equipment;
pub mod files;
mod find;
mod frame;
mod hyphens;
mod lang;
mod lists;
mod moment_files;
pub mod moments;
mod names;
mod overview;
mod paper;
#[cfg(test)]
mod promises;
mod race;
mod record;
pub mod record_index;
mod results;
mod station;
mod tables;
#[cfg(test)]
mod tests;
pub mod view;
mod words;

pub use answer::{Response, tag_of};
pub use assets::asset;
pub use codes::{flag_text, refusal_text};
pub use frame::{damaged, lost, not_kept, nothing_yet};
pub use lang::Lang;
pub use record::qr_svg;

use std::fmt::Debug;
use std::sync::Arc;

use http::{HeaderValue, header};
use maud::{Markup, html};
use serde::{Deserialize, Serialize};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::{Checkpoint, VerifiedCheckpoint};
use tamga_ledger::tree::{Hash, LeafIndex, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::calendar::iso_utc;

use self::frame::not_read;
use self::lang::Word;
use self::moments::Moments;
use self::record_index::RecordIndex;
use self::view::View;

/// The OpenAPI document of what nodes answer to programs.
pub const OPENAPI: &str = include_str!("openapi.json");

/// Makes a page.
pub type Page = fn(Scene) -> Response;

/// Every page, by its address. What stands in braces is a segment of the address.
pub const PAGES: [(&str, Page); 22] = [
    ("/{lang}/", overview::page),
    ("/{lang}/results", results::page),
    ("/{lang}/constituencies", constituency::list),
    ("/{lang}/constituencies/{number}", constituency::page),
    ("/{lang}/find", find::page),
    ("/{lang}/p/{code}", paper::page),
    ("/{lang}/p/{code}/copy.txt", paper::copy),
    ("/{lang}/stations", station::list),
    ("/{lang}/stations/{number}", station::page),
    ("/{lang}/equipment/{serial}", equipment::page),
    ("/{lang}/irregularities", lists::irregularities),
    ("/{lang}/acts", decisions::page),
    ("/{lang}/changes", changes::page),
    ("/{lang}/records/{leaf}", record::page),
    ("/{lang}/tables", tables::page),
    ("/{lang}/tables/{file}", tables::file),
    ("/{lang}/chart/{file}", chart::picture),
    ("/{lang}/feed.xml", tables::feed),
    ("/{lang}/how", check::how),
    ("/{lang}/verify", check::verify),
    ("/{lang}/verify.html", check::saved),
    ("/{lang}/api", check::api),
];

/// A published checkpoint with what the public sees at it.
#[derive(Debug, Clone)]
pub struct Published {
    /// The signed note with all cosignatures known.
    pub note: String,
    /// Its text, read.
    pub checkpoint: Checkpoint,
    /// Organisations that cosigned.
    pub organisations: Vec<String>,
    /// Who cosigned, in the policy's order.
    pub cosigners: Vec<Cosigner>,
    /// When this node published it, ms UTC by its clock.
    pub published_ms: u64,
    /// Sequenced time of the last leaf it covers, ms UTC.
    pub sequenced_ms: u64,
    /// Figures at exactly this size.
    pub view: Arc<View>,
}

impl Published {
    /// What readers see of a verified checkpoint; published when its last entry was sequenced, as far as anybody can tell later.
    #[must_use]
    pub fn new(verified: &VerifiedCheckpoint, view: Arc<View>) -> Self {
        let cosigners = verified.cosignatures().iter().map(|cosignature| Cosigner {
            name: cosignature.cosigner.to_string(),
            organisation: cosignature.organisation.as_ref().map(ToString::to_string),
            time_s: cosignature.time_s,
        });
        Self {
            note: verified.note().to_string(),
            checkpoint: verified.checkpoint().clone(),
            organisations: verified.organisations().iter().map(ToString::to_string).collect(),
            cosigners: cosigners.collect(),
            published_ms: view.time_ms,
            sequenced_ms: view.time_ms,
            view,
        }
    }
}

/// A cosignature under a published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cosigner {
    /// The cosigner's name.
    pub name: String,
    /// The organisation it counts for, if any.
    pub organisation: Option<String>,
    /// When it signed, seconds since 1970 by its own clock.
    pub time_s: u64,
}

/// A checkpoint's identity, as it stands beside every figure.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Source {
    origin: String,
    /// Entries that it covers.
    pub size: u64,
    sha256: Hash,
    blake3: Hash,
    sequenced: String,
    /// Sequenced time of the last of them, ms UTC.
    pub sequenced_ms: u64,
    published_ms: u64,
    /// Size at which the figures beside this were computed, if that failed here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    figures_size: Option<u64>,
}

impl Source {
    /// That of a published checkpoint.
    #[must_use]
    pub fn of(published: &Published) -> Self {
        let checkpoint = &published.checkpoint;
        Self {
            origin: checkpoint.origin.to_string(),
            size: checkpoint.size.get(),
            sha256: checkpoint.roots.sha256,
            blake3: checkpoint.roots.blake3,
            sequenced: iso_utc(published.sequenced_ms),
            sequenced_ms: published.sequenced_ms,
            published_ms: published.published_ms,
            figures_size: published.view.figures_of.map(TreeSize::get),
        }
    }
}

/// What the pages need of the program that shows them: a node, or a mirror with the copy that it has verified.
pub trait Ledger: Debug + Send + Sync {
    /// What the genesis record says.
    fn trust(&self) -> &Trust;
    /// The same after all published decisions of the organisations.
    fn trust_now(&self) -> Arc<Trust>;
    /// An entry's canonical bytes; none if it cannot be read. Blocks.
    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>>;
    /// The leaf of a record.
    fn lookup(&self, id: &RecordId) -> Option<LeafIndex>;
    /// Whether the ledger has this checkpoint's roots at its size. Blocks.
    fn has(&self, checkpoint: &Checkpoint) -> bool;
    /// The way from the genesis record to today's policy, as it is published; empty if it cannot be read. Blocks.
    fn history(&self) -> Vec<u8>;
    /// The nodes, as far as something is known of them.
    fn nodes(&self) -> Vec<SeenNode>;
    /// Whether the roll should be sealed by now and is not.
    fn is_roll_due(&self) -> bool;
}

/// A node, as another one or itself sees it.
#[derive(Debug, Clone)]
pub struct SeenNode {
    /// Its number.
    pub id: u32,
    /// Its organisation.
    pub organisation: String,
    /// Whether it is the one that shows the page.
    pub own: bool,
    /// Entries that it has.
    pub size: Option<u64>,
    /// How long ago it was heard, ms.
    pub heard_ms: Option<u64>,
}

/// What all pages are made from.
#[derive(Debug)]
pub struct Site {
    /// The node's core, or a mirror's copy.
    pub core: Arc<dyn Ledger>,
    /// Lists of published records.
    pub record_index: Arc<RecordIndex>,
    /// States of the day that are kept.
    pub moments: Arc<Moments>,
    /// Whether the pages become files: then there is no server that could answer a question.
    pub is_mirror: bool,
}

impl Site {
    /// What was published at a moment that is kept, by its size. Blocks.
    #[must_use]
    pub fn moment(&self, size: u64) -> Option<Arc<Published>> {
        self.moments.read(size, &*self.core)
    }
}

/// What is asked of a page.
#[derive(Debug, Clone)]
pub struct Request {
    /// In which language.
    pub lang: Lang,
    /// Named parts of the address.
    pub segments: Vec<(String, String)>,
    /// Parameters of the query.
    pub query: Vec<(String, String)>,
    /// The address of the site as its reader has it, so that commands on a page work as they are pasted: `https://HOST`.
    pub own: String,
}

impl Request {
    /// Returns the first value of a query parameter.
    #[must_use]
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

/// What a page is made of: one checkpoint, the definition as far as it is published, and what was asked for.
#[derive(Debug)]
pub struct Scene {
    site: Arc<Site>,
    lang: Lang,
    published: Arc<Published>,
    definition: Arc<Definition>,
    /// The address that the page was asked at.
    own: String,
    /// Named parts of the address.
    segments: Vec<(String, String)>,
    /// Parameters of the query.
    query: Vec<(String, String)>,
    /// The moment that was asked for; none for now.
    at: Option<String>,
    /// Whether the lists had come up to the newest checkpoint. Before that, what is not in them may be in the ledger.
    has_read: bool,
}

impl Scene {
    /// The scene of a page at the latest checkpoint, or at the moment that the query names. Blocks.
    ///
    /// # Errors
    /// The page that says that this moment is not kept, or that the node has only begun to read its ledger.
    pub fn new(site: &Arc<Site>, latest: Arc<Published>, request: Request) -> Result<Self, Box<Response>> {
        let at = request.parameter("at").map(str::to_owned);
        let Request { lang, segments, query, own } = request;
        let (definition, has_read, has_begun) = {
            let lists = site.record_index.now();
            (Arc::clone(lists.definition()), lists.has_read(latest.checkpoint.size), lists.size() > 0)
        };
        // The definition is among the first entries. Without it a page would say that there are no stations.
        if !has_read && !has_begun {
            return Err(Box::new(not_read(site, lang)));
        }
        let published = match &at {
            None => latest,
            Some(at) => site
                .moments
                .find(at)
                .and_then(|size| site.moment(size))
                .ok_or_else(|| Box::new(not_kept(site, lang)))?,
        };
        Ok(Self { site: Arc::clone(site), lang, published, definition, own, segments, query, at, has_read })
    }

    fn t(&self, word: Word) -> &'static str {
        self.lang.of(word)
    }

    /// An English text in the page's language; also for `say!`.
    const fn say<'a>(&self, english: &'a str) -> &'a str {
        self.lang.language().say(english)
    }

    /// The heading of a column, or the name of a value, which may have less room than its longest word.
    fn column(&self, word: Word) -> String {
        match self.lang {
            Lang::Ky | Lang::Ru => hyphens::soft(self.t(word)),
            Lang::En => self.t(word).to_owned(),
        }
    }

    fn view(&self) -> &View {
        &self.published.view
    }

    /// An address of the site in this language; from a page about the past to others as they were then.
    fn link(&self, rest: &str) -> String {
        let own = format!("/{}/{rest}", self.lang.code());
        match &self.at {
            Some(at) => format!("{own}{}at={}", if rest.contains('?') { '&' } else { '?' }, encoded(at)),
            None => own,
        }
    }

    /// For forms, which drop the query of the address that they lead to: the moment of a page of the past.
    fn same_moment(&self) -> Markup {
        html! { @if let Some(at) = &self.at { input type="hidden" name="at" value=(at); } }
    }

    /// A named part of the address.
    fn segment(&self, name: &str) -> &str {
        self.segments.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }

    /// A parameter of the query; anything that is not known is as if it were not there.
    fn asked(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn asked_number(&self, name: &str) -> Option<u64> {
        self.asked(name)?.parse().ok()
    }
}

/// A text as one segment of an address (RFC 3986 §2.3).
#[must_use]
pub fn encoded(text: &str) -> String {
    let plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-._~".contains(byte);
    text.bytes().map(|byte| if plain(&byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") }).collect()
}

/// Headers that every answer of the site has.
fn guarded(mut response: Response, policy: &'static str) -> Response {
    let fields = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, policy),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::X_FRAME_OPTIONS, "DENY"),
    ] {
        fields.insert(name, HeaderValue::from_static(value));
    }
    response
}
