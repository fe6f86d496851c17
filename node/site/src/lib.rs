//! The public results site, at `/ky/`, `/ru/` and `/en/`. Nodes serve it, and mirrors publish it as static files.
//!
//! Pages are rendered here, use one stylesheet and work without scripts. [`Ledger`] is the interface to the node or to
//! a mirror's copy. To render a page, pass a [`Scene`] to one of the functions in [`pages`]:
//!
//! ```
//! use std::sync::Arc;
//! use tamga_site::{PublishedState, Request, Response, Scene, Site, pages};
//! use tamga_words::Language;
//!
//! fn results_page(site: &Arc<Site>, latest: Arc<PublishedState>) -> Option<Response> {
//!     let (_, render) = pages().find(|(route, _)| *route == "/{lang}/results")?;
//!     let own = "https://results.example".to_owned();
//!     let request = Request { lang: Language::En, segments: Vec::new(), query: Vec::new(), own };
//!     match Scene::new(site, latest, request) {
//!         Ok(scene) => Some(render(scene)),
//!         Err(error_page) => Some(*error_page),
//!     }
//! }
//! ```
//!
//! | file | contents |
//! |---|---|
//! | [`view`] | figures, units, decisions and equipment at one size of the ledger |
//! | [`record_index`] | lists of published records |
//! | [`moments`], `moment_files` | saved past states, and their files |
//! | [`admitted`] | the admitted voters, in files that do not reveal which voter a reader looks up |
//! | [`files`] | the site as static files for mirrors, and how it differs there |
//! | `shown_state` | finds the stations that have changed since their pages were rendered |
//! | `stale_pages` | tracks which of a mirror's files need not be regenerated |
//! | `answer`, [`body`] | a page as a response or a file; a record's body as JSON |
//! | [`entry_json`] | a whole entry as JSON |
//! | `lang`, `words`, `codes` | number formats, the script's messages, and explanations of flags and refusals |
//! | `frame` | the common layout: head, navigation, rehearsal banner, checkpoint |
//! | `sharing` | the text and links for sharing a page |
//! | `chart`, `map` | SVG charts; tile maps of regions and constituencies |
//! | `race` | who is elected or leading in a constituency, what is missing, and why |
//! | `headline` | the outcome as a page's title, and the two leading candidates |
//! | `status` | how sure a result is, and whether it was sealed or declared |
//! | `spares` | which stations are unused spares, and stay out of sight |
//! | `rounds` | the link to the other round; the candidates' colours |
//! | `certain` | a certain result: its outcome, the uncounted ballots and their remedies |
//! | `counting` | the steps of a counting rule, and the chart of the lists' seats |
//! | `ranking`, `shares` | candidates in order of votes; their shares and the base of those shares |
//! | `marks` | the attributes that say what a figure is and whose, for the election simulator |
//! | `remote_notice` | the notice beside a remote total that still includes annulled ballots |
//! | `vote_table`, `by_station` | tables of votes that add up to the result; results by station and by region |
//! | `candidate`, `elected`, `closest` | a candidate's page; the list of those elected; the closest races |
//! | `turnout` | turnout by place of voting and by home constituency |
//! | `territories`, `totals` | the pages of regions and districts; the page of holders and releases |
//! | `embargo`, `unit_notes` | when counts will appear; a unit's scanner, capacity and hidden ballots |
//! | `station_accounts` | the tables folded below a unit's result: its protocols and its balance |
//! | `station_frame` | a station's page as its own content and a shared frame, which nodes keep separately |
//! | `voter_counts` | the parts of a station's page that change with every voter |
//! | `station_notes` | unusual figures, keys and signers that no verdict flags |
//! | [`json`] | responses of the HTTP API that are built from a view |
//! | `overview`, `results`, `constituency`, `station`, `lists`, `record` | the pages |
//! | `names` | display and search forms of the names of places and people |
//! | `paper` | compares a paper protocol with the one in the ledger |
//! | `printed` | the QR codes that carry a signed protocol, and the pages that read them |
//! | `scans` | the images of protocols, and other documents |
//! | `evidence` | the assessment: a result's standing, and a unit's accounts side by side |
//! | `parallel` | the pages of a parallel count |
//! | `publication`, `capabilities` | what only a ledger of protocols shows; what an election has and lacks |
//! | `paper_audit` | the risk-limiting audit of the paper ballots |
//! | `find` | one search field for numbers, places, candidates and printed codes |
//! | `changes` | changes since a given moment |
//! | `decisions` | acts in chronological order, cases and summary tables, and which of them concern a place |
//! | `hyphens` | hyphenation of long Kyrgyz and Russian words |
//! | `tables` | downloadable tables and the feed |
//! | [`download`] | helpers for a server that caches those tables |
//! | `equipment` | custody: a station's equipment, and the history of one item |
//! | `check` | instructions for verifying the ledger; verification in the browser |
//! | `assets` | stylesheet and scripts, with their integrity hashes |
//!
//! Invariants:
//! - Every figure is shown with its checkpoint and coverage, and nothing beyond the published checkpoint is shown.
//! - No page divides. A share, a turnout or a progress figure arrives as one value that holds both of its terms.
//! - Under rules version 4, only the certain result names winners.
//! - Only the assessment calls a result disputed, and every page that names its winner says so.
//! - Every page of a parallel count says that it is unofficial, and none names a winner.
//! - Pages make no third-party requests and have no inline scripts or styles. The policy in `frame` forbids them.
//! - All text from the ledger is escaped (by maud).

pub mod admitted;
mod answer;
mod assets;
pub mod ballot_chain;
pub mod body;
mod by_station;
mod candidate;
mod capabilities;
mod certain;
mod changes;
mod chart;
mod check;
mod closest;
mod codes;
mod constituency;
mod counting;
mod decisions;
pub mod download;
mod elected;
mod embargo;
pub mod entry_json;
mod equipment;
mod evidence;
pub mod files;
mod find;
mod frame;
mod headline;
mod hyphens;
pub mod json;
mod lang;
mod lists;
mod local_time;
mod map;
mod marks;
mod moment_files;
pub mod moments;
mod names;
mod node_warning;
mod notices;
mod overview;
mod paper;
mod paper_audit;
mod parallel;
pub mod printed;
mod publication;
mod quantities;
mod race;
mod ranking;
mod record;
pub mod record_index;
mod remote_notice;
mod results;
mod rounds;
mod scans;
mod shares;
mod sharing;
mod shown_state;
mod spares;
mod stale_pages;
mod station;
mod station_accounts;
mod station_frame;
mod station_notes;
mod status;
mod succession;
mod tables;
mod territories;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod totals;
mod turnout;
mod unit_notes;
pub mod view;
mod vote_table;
mod voter_counts;
mod words;

pub use answer::{Response, tag_of};
pub use assets::asset;
pub use codes::{field_hint, flag_text, refusal_text};
pub use frame::{damaged, lost, not_kept, nothing_yet};
pub use lang::accepted_language;
pub use node_warning::NodeWarning;
pub use rounds::RoundAddress;
pub use shown_state::ShownState;
pub use spares::is_unused_spare;
pub use station_frame::{StationContent, StationFrame};
pub use voter_counts::{GappedHtml, VoterCount};

use crate::names::SiteNames as _;
use std::fmt::Debug;
use std::sync::Arc;
use tamga_labels::links::encoded;
use tamga_words::Language;

use http::{HeaderValue, header};
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use tamga_ledger::definition::Definition;
use tamga_ledger::documents::{DocumentFilter, ListedDocument};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::kinds::Constituency;
use tamga_ledger::note::{Checkpoint, VerifiedCheckpoint};
use tamga_ledger::parallel::is_unofficial_origin;
use tamga_ledger::tree::{Hash, LeafIndex, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::calendar::iso_utc;

use self::frame::still_indexing;
use self::moments::Moments;
use self::record_index::RecordIndex;
use self::view::{Supplement, View};

/// The OpenAPI document for the nodes' HTTP API.
pub const OPENAPI: &str = include_str!("openapi.json");

/// A function that renders a page.
pub type Page = fn(Scene) -> Response;

/// Returns a page that is rendered by one function on an official ledger, and by another on a parallel count.
macro_rules! either {
    ($official:path, $parallel:path) => {
        |scene: Scene| if scene.is_parallel() { $parallel(scene) } else { $official(scene) }
    };
}

/// Returns a page that only a ledger with a voter roll has.
macro_rules! with_roll {
    ($page:path) => {
        |scene: Scene| if scene.has_roll() { $page(scene) } else { absent(scene) }
    };
}

/// Returns a page of results, which a replaced ledger does not show.
macro_rules! counted {
    ($page:expr) => {
        |scene: Scene| {
            let page: Page = if scene.is_replaced() { succession::replaced_page } else { $page };
            page(scene)
        }
    };
}

/// Stands in for a page that this type of ledger does not have.
fn absent(scene: Scene) -> Response {
    lost(&scene.site, scene.lang)
}

/// The site's main pages and their routes. In a route, a name in braces is a path parameter. For the full list of
/// pages, see [`pages`].
pub const PAGES: [(&str, Page); 22] = [
    ("/{lang}/", counted!(either!(overview::page, parallel::totals::home))),
    ("/{lang}/results", counted!(either!(results::page, parallel::totals::home))),
    ("/{lang}/constituencies", counted!(either!(constituency::list, parallel::totals::home))),
    ("/{lang}/constituencies/{number}", counted!(either!(constituency::page, parallel::totals::constituency))),
    ("/{lang}/find", find::page),
    ("/{lang}/p/{code}", either!(paper::page, absent)),
    ("/{lang}/p/{code}/copy.txt", either!(paper::copy, absent)),
    ("/{lang}/stations", station::list),
    ("/{lang}/stations/{number}", either!(station::page, parallel::stations::page)),
    ("/{lang}/equipment/{serial}", with_roll!(equipment::page)),
    ("/{lang}/irregularities", lists::irregularities),
    ("/{lang}/acts", either!(decisions::page, absent)),
    ("/{lang}/changes", counted!(either!(changes::page, absent))),
    ("/{lang}/records/{leaf}", record::page),
    ("/{lang}/tables", counted!(either!(tables::page, parallel::downloads))),
    ("/{lang}/tables/{file}", tables::file),
    ("/{lang}/chart/{file}", either!(chart::picture, absent)),
    ("/{lang}/feed.xml", tables::feed),
    ("/{lang}/how", check::how),
    ("/{lang}/verify", check::verify),
    ("/{lang}/verify.html", check::offline_page),
    ("/{lang}/api", check::api),
];

/// The pages that are not in [`PAGES`]. Adding them there would change the array's length, which is part of its public
/// type.
const MORE_PAGES: [(&str, Page); 11] = [
    ("/{lang}/differences", either!(absent, parallel::stations::differences)),
    ("/{lang}/elected", counted!(either!(elected::page, absent))),
    ("/{lang}/closest", counted!(either!(closest::page, absent))),
    ("/{lang}/candidates/{number}/{position}", counted!(either!(candidate::page, parallel::totals::constituency))),
    ("/{lang}/votes/{number}", counted!(either!(by_station::page, absent))),
    ("/{lang}/territories", counted!(either!(territories::list, parallel::totals::home))),
    ("/{lang}/territories/{number}", counted!(either!(territories::page, parallel::totals::territory))),
    ("/{lang}/totals", counted!(with_roll!(totals::page))),
    ("/{lang}/paper-audit", counted!(with_roll!(paper_audit::page))),
    ("/{lang}/paper", with_roll!(printed::index)),
    ("/{lang}/paper/{number}", with_roll!(printed::page)),
];

/// Returns every page with its route.
pub fn pages() -> impl Iterator<Item = (&'static str, Page)> {
    PAGES.into_iter().chain(MORE_PAGES)
}

/// A published checkpoint and the public figures computed from the entries that it covers.
#[derive(Debug, Clone)]
pub struct PublishedState {
    /// The checkpoint's signed text, with all known cosignatures.
    pub note: String,
    /// The parsed checkpoint.
    pub checkpoint: Checkpoint,
    /// The organisations that cosigned the checkpoint.
    pub organisations: Vec<String>,
    /// The checkpoint's cosigners, in the order in which the trust policy lists them.
    pub cosigners: Vec<Cosigner>,
    /// When this node published the checkpoint, in Unix milliseconds by the node's clock.
    pub published_ms: u64,
    /// The ledger time of the last entry that the checkpoint covers, in Unix milliseconds.
    pub sequenced_ms: u64,
    /// The public figures, computed from exactly the entries that this checkpoint covers.
    pub view: Arc<View>,
}

impl PublishedState {
    /// Builds the published state for a verified checkpoint. A checkpoint does not record when it was published, so the
    /// time of its last entry is used instead.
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

/// A cosignature on a published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cosigner {
    /// The cosigner's name.
    pub name: String,
    /// The organisation that the cosignature counts for, if any.
    pub organisation: Option<String>,
    /// When the cosigner signed, in Unix seconds by its own clock.
    pub time_s: u64,
}

/// Identifies a checkpoint. It accompanies every published figure, to show where the figure comes from.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CheckpointInfo {
    origin: String,
    /// The number of entries that the checkpoint covers.
    pub size: u64,
    sha256: Hash,
    blake3: Hash,
    sequenced: String,
    /// The ledger time of the last entry that the checkpoint covers, in Unix milliseconds.
    pub sequenced_ms: u64,
    published_ms: u64,
    /// The ledger size that the figures were computed at. It is only set if computing the current figures failed and
    /// older ones are shown instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    figures_size: Option<u64>,
    /// Whether the ledger is a parallel count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    unofficial: bool,
    /// The genesis digest of the correction that has replaced the ledger. No figure of a replaced ledger counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    replaced_by: Option<ElectionId>,
}

impl CheckpointInfo {
    /// Returns the details that identify a published checkpoint.
    #[must_use]
    pub fn new(published: &PublishedState) -> Self {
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
            unofficial: is_unofficial_origin(checkpoint.origin.as_str()),
            replaced_by: published.view.supplement.links.iter().find(|link| link.replaces).map(|link| link.successor),
        }
    }
}

/// The interface through which pages read the ledger. It is implemented by a node, and by a mirror's verified copy.
pub trait Ledger: Debug + Send + Sync {
    /// Returns the trust configuration from the genesis record.
    fn trust(&self) -> &Trust;
    /// Returns the trust configuration after all published decisions of the organisations.
    fn trust_now(&self) -> Arc<Trust>;
    /// Returns an entry's canonical bytes, or `None` if it cannot be read. May block on I/O.
    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>>;
    /// Returns a record's leaf index.
    fn lookup(&self, id: &RecordId) -> Option<LeafIndex>;
    /// Returns whether the ledger's root hashes at the checkpoint's size match the checkpoint. May block on I/O.
    fn has(&self, checkpoint: &Checkpoint) -> bool;
    /// Returns the encoded governance decisions that lead from the genesis record to the current trust policy. Returns
    /// an empty vector if they cannot be read. May block on I/O.
    fn history(&self) -> Vec<u8>;
    /// Returns the known nodes.
    fn nodes(&self) -> Vec<SeenNode>;
    /// Returns whether the Roll seal is due but still missing.
    fn is_roll_due(&self) -> bool;
    /// Returns why the pages may be out of date. Only a running node can know that.
    fn warning(&self) -> Option<NodeWarning> {
        None
    }
    /// Returns the documents that records name, and which of their pages can be served. It may include records that
    /// are not published yet. May block on I/O.
    fn documents(&self, _filter: DocumentFilter) -> Vec<ListedDocument> {
        Vec::new()
    }
}

/// A node's status, as seen by the node that serves the page.
#[derive(Debug, Clone)]
pub struct SeenNode {
    /// The node's id.
    pub id: u32,
    /// The organisation that runs the node.
    pub organisation: String,
    /// Whether the node described here is the one that is serving the page.
    pub own: bool,
    /// The number of entries in the node's ledger, if known.
    pub size: Option<u64>,
    /// The time since the serving node last heard from the node described here, in milliseconds.
    pub heard_ms: Option<u64>,
}

/// The data sources shared by all pages.
#[derive(Debug)]
pub struct Site {
    /// The ledger, as provided by a node or by a mirror's copy.
    pub core: Arc<dyn Ledger>,
    /// The index of published records.
    pub record_index: Arc<RecordIndex>,
    /// The saved snapshots of earlier results.
    pub moments: Arc<Moments>,
    /// Whether the pages are written as static files, with no server to answer queries.
    pub is_mirror: bool,
}

impl Site {
    /// Returns the definition, as far as it has been indexed.
    fn definition(&self) -> Arc<Definition> {
        Arc::clone(self.record_index.now().definition())
    }

    /// Returns the snapshot of the results that was saved at this ledger size. May block on I/O.
    #[must_use]
    pub fn moment(&self, size: u64) -> Option<Arc<PublishedState>> {
        self.moments.read(size, &*self.core)
    }
}

/// A request for a page.
#[derive(Debug, Clone)]
pub struct Request {
    /// The language of the page.
    pub lang: Language,
    /// The path parameters, by name.
    pub segments: Vec<(String, String)>,
    /// The URL's query parameters.
    pub query: Vec<(String, String)>,
    /// The web origin through which the reader accesses the site (`https://HOST`). Example commands on a page use it,
    /// so that they work when pasted.
    pub own: String,
}

impl Request {
    /// Returns the first value of a query parameter.
    #[must_use]
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

/// The inputs for rendering one page: a checkpoint, the definition as published so far, and the request.
#[derive(Debug)]
pub struct Scene {
    site: Arc<Site>,
    lang: Language,
    published: Arc<PublishedState>,
    supplement: Arc<Supplement>,
    /// The supplement of the latest checkpoint, even if the page shows an earlier moment.
    latest: Arc<Supplement>,
    definition: Arc<Definition>,
    /// The web origin (scheme, host and port) through which the reader accesses the site.
    own: String,
    /// The path parameters, by name.
    segments: Vec<(String, String)>,
    /// The URL's query parameters.
    query: Vec<(String, String)>,
    /// The value of the `at` query parameter, which selects an earlier snapshot by time or by ledger size. `None`
    /// selects the latest state.
    at: Option<String>,
    /// Whether the record index had caught up with the newest checkpoint when the request arrived. If it had not, a
    /// failed lookup does not prove that the record is absent from the ledger.
    has_read: bool,
    /// The number of entries that the record index covered when the request arrived.
    indexed: u64,
    other_round: Option<RoundAddress>,
    /// The rows and sort orders that this page shares with the others of a mirror's update.
    station_tables: Option<Arc<by_station::StationTables>>,
}

impl Scene {
    /// Gathers the inputs for rendering a page. It uses the latest checkpoint, unless the `at` query parameter selects
    /// a saved snapshot. May block on I/O.
    ///
    /// # Errors
    /// Returns an error page if the snapshot does not exist, or if the node has only just started indexing its ledger.
    pub fn new(site: &Arc<Site>, latest: Arc<PublishedState>, request: Request) -> Result<Self, Box<Response>> {
        let at = request.parameter("at").map(str::to_owned);
        let Request { lang, segments, query, own } = request;
        let (definition, has_read, indexed) = {
            let lists = site.record_index.now();
            (Arc::clone(lists.definition()), lists.has_read(latest.checkpoint.size), lists.size())
        };
        // The definition is among the first entries. Without it a page would say that there are no stations.
        if !has_read && indexed == 0 {
            return Err(Box::new(still_indexing(site, lang)));
        }
        let latest_supplement = Arc::clone(&latest.view.supplement);
        let published = match &at {
            None => latest,
            Some(at) => site
                .moments
                .find(at)
                .and_then(|size| site.moment(size))
                .ok_or_else(|| Box::new(not_kept(site, lang)))?,
        };
        let supplement = Arc::clone(&published.view.supplement);
        Ok(Self {
            site: Arc::clone(site),
            lang,
            published,
            supplement,
            latest: latest_supplement,
            definition,
            own,
            segments,
            query,
            at,
            has_read,
            indexed,
            other_round: None,
            station_tables: None,
        })
    }

    /// Translates and formats a message in the page's language, so that `say!` accepts a `Scene` in place of a
    /// language.
    fn format(&self, context: &str, english: &str, values: &[(&str, &dyn std::fmt::Display)]) -> String {
        self.lang.format(context, english, values)
    }

    /// Translates an English text into the page's language.
    const fn say<'a>(&self, english: &'a str) -> &'a str {
        self.lang.say(english)
    }

    /// Translates a column heading or label. It adds soft hyphens so that long words can wrap in a narrow column.
    fn say_column(&self, english: &str) -> String {
        self.hyphenate(self.say(english))
    }

    /// Adds soft hyphens to a translated heading or label.
    fn hyphenate(&self, text: &str) -> String {
        match self.lang {
            Language::Ky | Language::Ru => hyphens::soft(text),
            Language::En => text.to_owned(),
        }
    }

    fn has_rules_4(&self) -> bool {
        has_rules_4(&self.site)
    }

    fn is_single_office(&self) -> bool {
        is_single_office(&self.definition)
    }

    /// Returns whether the hand count is complete, with no recount pending and no ballot left uncounted.
    fn is_counted(&self) -> bool {
        self.supplement.is_counted(self.view())
    }

    /// Returns a constituency's display name. In an election for a single office, the name has no constituency number.
    fn constituency_name(&self, constituency: &Constituency) -> String {
        self.lang.constituency_in(&self.definition, constituency)
    }

    /// Returns the link to the page with a constituency's result.
    fn constituency_link(&self, number: u32) -> String {
        self.link(&constituency::path(&self.definition, number))
    }

    fn view(&self) -> &View {
        &self.published.view
    }

    /// Returns a link within the site, in the page's language. If the page shows a snapshot of earlier results, the
    /// link leads to the same snapshot.
    fn link(&self, rest: &str) -> String {
        let own = ["/", self.lang.code(), "/", rest].concat();
        match &self.at {
            Some(at) => format!("{own}{}at={}", if rest.contains('?') { '&' } else { '?' }, encoded(at)),
            None => own,
        }
    }

    /// Renders a hidden form field that preserves the page's `at` parameter (the snapshot shown), because submitting a
    /// form replaces the query string.
    fn same_moment(&self) -> Html {
        html! { @if let Some(at) = &self.at { input type="hidden" name="at" value=(at); } }
    }

    /// Returns a path parameter, or an empty string if it is absent.
    fn segment(&self, name: &str) -> &str {
        self.segments.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }

    /// Returns the first value of a query parameter.
    fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn number_parameter(&self, name: &str) -> Option<u64> {
        self.parameter(name)?.parse().ok()
    }
}

fn has_rules_4(site: &Site) -> bool {
    site.core.trust().election().rules_version >= 4
}

/// Returns whether the election is for a single office, question or set of lists. Pages then mention no constituencies.
fn is_single_office(definition: &Definition) -> bool {
    tamga_labels::ballot::is_single_contest(definition)
}

/// Adds the security headers common to all of the site's responses.
fn with_security_headers(mut response: Response, policy: &'static str) -> Response {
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
