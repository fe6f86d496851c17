//! The documents that accepted records name, and the files that have been taken down.
//!
//! The register is part of the state, so that nodes, mirrors and auditors agree on it. No verdict depends on it.

use super::secrecy::HiddenCells;
use super::{MediaType, Page, Secrecy, UnitSecrecy, Withheld};
use crate::ids::{Digest, KeyId, Maybe, PublicKey, RecordId};
use crate::kinds::{
    Basis, Case, Code, Countersign, Kind, LegalAct, Protocol, ProtocolBasis, ProtocolScan, Statement, Takedown, Topic,
};
use crate::record::{Record, Scope, UnitId};
use crate::rules::Content;
use crate::rules::versions::Guard;
use crate::state::{KeyEntry, ProtocolInForce, State};
use crate::submission::Authentic;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// The most documents that a key of one station or unit can name. Nodes keep no file for its later records.
const STATION_DOCUMENTS_MAX: u32 = 64;
/// The most documents that any other key can name. Each vote for a takedown also counts as one.
const DOCUMENTS_MAX: u32 = 65_536;
/// How many more documents such a key can name for each station, on a ledger where one key files all protocols.
const PUBLISHED_DOCUMENTS_MAX: u32 = 8;

/// Before rules version 6, a takedown is a statement with this topic and a text that starts with [`TAKEDOWN_TEXT`]. The
/// text is needed because the topic's number is free for other uses.
const TAKEDOWN_TOPIC: Code<Topic> = Code::from_number(3);
const TAKEDOWN_TEXT: &str = "take down: ";

/// Returns an organisation's vote to take down the file with this digest. Scope: the election; signed with its record
/// key. Unlike an act, a statement is still accepted after the Archive seal.
#[must_use]
pub fn takedown_statement(digest: Digest, reason: &str) -> Statement {
    Statement { topic: TAKEDOWN_TOPIC, subject: Maybe(Some(digest)), text: [TAKEDOWN_TEXT, reason].concat() }
}

fn takedown_subject(statement: &Statement) -> Option<Digest> {
    statement.subject.0.filter(|_| statement.topic == TAKEDOWN_TOPIC && statement.text.starts_with(TAKEDOWN_TEXT))
}

/// Returns the file's digest and the reason, if the record is a vote for a takedown.
#[must_use]
pub fn read_takedown(record: &Record) -> Option<(Digest, String)> {
    if record.is_kind(Kind::Takedown) {
        return Content::decode_as::<Takedown>(record).ok().map(|vote| (vote.file, vote.reason));
    }
    let statement = Content::decode_as::<Statement>(record).ok()?;
    Some((takedown_subject(&statement)?, statement.text.strip_prefix(TAKEDOWN_TEXT)?.to_owned()))
}

/// Returns the digest of the document that a record names, if any.
#[must_use]
pub fn named_digest(record: &Record) -> Option<Digest> {
    match Kind::from_number(record.kind)? {
        Kind::Protocol => Content::decode_as::<Protocol>(record).ok()?.scan.0,
        Kind::ProtocolScan => Content::decode_as::<ProtocolScan>(record).ok().map(|body| body.scan),
        Kind::Countersign => Content::decode_as::<Countersign>(record).ok()?.photo.0,
        Kind::LegalAct => Content::decode_as::<LegalAct>(record).ok().map(|act| act.document),
        Kind::Case => Content::decode_as::<Case>(record).ok().map(|case| case.document),
        _ => None,
    }
}

/// A document that an accepted record names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct NamedDocument {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The record's id.
    #[n(1)]
    pub record: RecordId,
    /// The record's kind. A scan that followed its protocol is listed as the protocol's own.
    #[n(2)]
    pub kind: Kind,
    /// The record's scope.
    #[n(3)]
    pub scope: Scope,
    /// The key that filed the record.
    #[n(4)]
    pub author: KeyId,
    /// The digest of the document's root.
    #[n(5)]
    pub digest: Digest,
    /// The version of the protocol that the document shows, if the record names one.
    #[n(6)]
    pub protocol: Option<RecordId>,
    #[n(7)]
    subject: Subject,
}

/// The subject of a document, as far as its secrecy depends on that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
enum Subject {
    #[n(0)]
    Decision,
    #[n(1)]
    Complaint,
    /// A unit's paper, named by a record without counts.
    #[n(2)]
    Paper,
    /// A unit's paper, named by a record that itself publishes the counts for the unit's own constituency.
    #[n(3)]
    PaperWithCounts,
    /// A machine protocol.
    #[n(4)]
    MachineProtocol,
}

/// The part of the state that tracks documents. It is created by the first record that could name one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct DocumentRegister {
    /// In leaf order. The two maps below hold positions in this list.
    #[n(0)]
    named: Vec<NamedDocument>,
    #[n(1)]
    by_digest: BTreeSet<(Digest, usize)>,
    #[n(2)]
    by_station: BTreeSet<(u32, usize)>,
    #[n(3)]
    count_by_author: BTreeMap<KeyId, u32>,
    /// The hidden cells of each version of a hand protocol that a document may show.
    #[n(4)]
    hiding: BTreeMap<(UnitId, RecordId), HiddenCells>,
    /// The record keys that have voted for each takedown that still lacks a quorum.
    #[n(5)]
    votes: BTreeMap<Digest, BTreeSet<KeyId>>,
    /// Each file that was taken down, with the leaf of the deciding vote.
    #[n(6)]
    taken_down: BTreeMap<Digest, u64>,
    /// Each photograph that its own organisation took down, with that record's leaf (rules version 6). This affects
    /// only copies, because anyone can name the digest of an official page as their photograph.
    #[n(7)]
    withdrawn: BTreeMap<Digest, u64>,
}

impl DocumentRegister {
    /// Counts one more item against an author's limit, and returns whether it fits.
    fn charge(&mut self, author: KeyId, max: u32) -> bool {
        let count = self.count_by_author.entry(author).or_default();
        let fits = *count < max;
        *count += u32::from(fits);
        fits
    }
}

/// Whether a reader can get a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileStatus {
    /// Anyone can read the file here.
    Available,
    /// The file may be public, but is not here.
    Missing,
    /// Only the parties can read the file.
    Encrypted,
    /// The file may not be served.
    Withheld(Withheld),
}

impl FileStatus {
    /// Returns the status's name in JSON.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Available => "available",
            Self::Missing => "missing",
            Self::Encrypted => "encrypted",
            Self::Withheld(reason) => reason.slug(),
        }
    }
}

/// A document, and which of its pages one node or copy can serve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedDocument {
    /// The record that names the document.
    pub named: NamedDocument,
    /// [`FileStatus::Available`] if any page is, else [`FileStatus::Missing`] if any page is.
    pub status: FileStatus,
    /// The pages. Empty until the document's root has arrived.
    pub pages: Vec<(Page, FileStatus)>,
}

/// Selects documents for a listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DocumentFilter {
    /// The documents about a station or its units.
    Station(u32),
    /// The document that the record at this leaf names.
    Leaf(u64),
}

impl State {
    /// Updates the register with a record that has just been accepted at `leaf`.
    pub(crate) fn register_document(&mut self, authentic: &Authentic, leaf: u64) {
        let record = authentic.record();
        let id = *authentic.id();
        let paper = |counts: &[u64], is_of_machine: bool| match counts {
            _ if is_of_machine => Subject::MachineProtocol,
            [] => Subject::Paper,
            _ => Subject::PaperWithCounts,
        };
        let (digest, protocol, subject) = match (authentic.content(), record.scope) {
            (Content::LegalAct(act), _) => (Some(act.document), None, Subject::Decision),
            (Content::Case(case), _) => {
                let is_public = Secrecy::from_case(case) == Secrecy::Public;
                (Some(case.document), None, if is_public { Subject::Decision } else { Subject::Complaint })
            }
            (Content::ProtocolScan(body), Scope::Unit(unit)) => {
                (Some(body.scan), Some(body.protocol), self.register_published_protocol(unit, body.protocol))
            }
            (Content::Protocol(body), Scope::Unit(unit)) if self.definition.is_protocols_only() => {
                (body.scan.0, Some(id), self.register_published_protocol(unit, id))
            }
            (Content::Protocol(body), Scope::Unit(unit)) => {
                let is_of_machine = body.basis == ProtocolBasis::Machine;
                // Under earlier rules, the saved state of a ledger without documents must stay the same.
                if !is_of_machine && (self.has_rules_5() || body.scan.0.is_some()) {
                    self.register_hidden_cells(unit, id);
                }
                let Some(scan) = body.scan.0 else { return };
                (Some(scan), Some(id), paper(&body.counts, is_of_machine))
            }
            (Content::Countersign(copy), Scope::Unit(unit)) => {
                let machine = self.unit(unit).and_then(|unit| unit.protocol(Basis::Machine));
                let is_of_machine = machine.is_some_and(|machine| copy.target.0 == Some(machine.id));
                if let Some(target) = copy.target.0.filter(|_| !is_of_machine && copy.photo.0.is_some()) {
                    self.register_hidden_cells(unit, target);
                }
                (copy.photo.0, copy.target.0, paper(&copy.counts, is_of_machine))
            }
            (Content::Takedown(vote), _) => return self.register_takedown(Some(vote.file), record, leaf),
            (Content::Statement(statement), _) if !self.has_rules_6() => {
                return self.register_takedown(takedown_subject(statement), record, leaf);
            }
            _ => return,
        };
        let author = record.author_key();
        let documents_max = author.map_or(0, |author| self.documents_max(&author));
        let register = &mut self.indexes.document_register;
        let Some((digest, author)) = digest.zip(author) else { return };
        if register.charge(author, documents_max) {
            let position = register.named.len();
            let kind = authentic.content().kind();
            let kind = if kind == Kind::ProtocolScan { Kind::Protocol } else { kind };
            let scope = record.scope;
            register.by_digest.insert((digest, position));
            register.by_station.extend(scope.station().map(|station| (station, position)));
            register.named.push(NamedDocument { leaf, record: id, kind, scope, author, digest, protocol, subject });
        }
    }

    fn documents_max(&self, author: &KeyId) -> u32 {
        if self.is_station_key(author) {
            return STATION_DOCUMENTS_MAX;
        }
        let stations = if self.definition.is_protocols_only() { self.definition.stations().len() as u32 } else { 0 };
        DOCUMENTS_MAX.saturating_add(stations.saturating_mul(PUBLISHED_DOCUMENTS_MAX))
    }

    /// Registers a protocol in force on a ledger of protocols, and returns the subject of its scans. Both counts
    /// are treated alike, so that no later version can expose the scan of one that withheld its counts.
    fn register_published_protocol(&mut self, unit: UnitId, id: RecordId) -> Subject {
        self.register_hidden_cells(unit, id);
        let has_counts = self.find_protocol(unit, id).is_some_and(|protocol| !protocol.counts.is_empty());
        if has_counts { Subject::PaperWithCounts } else { Subject::Paper }
    }

    /// Returns whether `scan` is already named as a scan of this protocol.
    #[must_use]
    pub fn has_scan(&self, unit: UnitId, protocol: RecordId, scan: &Digest) -> bool {
        let named = self.select_documents(DocumentFilter::Station(unit.station));
        named.iter().any(|one| one.kind == Kind::Protocol && one.protocol == Some(protocol) && one.digest == *scan)
    }

    /// Remembers what the protocol `id` hides, so that its image stays withheld after a correction. A version that was
    /// replaced before it was registered counts as wholly hidden.
    fn register_hidden_cells(&mut self, unit: UnitId, id: RecordId) {
        let hand = self.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
        let hidden = self.classify_cells(unit, hand.filter(|hand| hand.id == id));
        self.indexes.document_register.hiding.entry((unit, id)).or_insert(hidden);
    }

    /// Returns the cells that a hand protocol hides. An unknown protocol may hide any.
    fn classify_cells(&self, unit: UnitId, hand: Option<&ProtocolInForce>) -> HiddenCells {
        let home = self.definition.shown_constituency(unit.station);
        match hand {
            Some(hand) => HiddenCells::new(hand.cells.iter().map(|(of, (ballots, _))| (*of, *ballots)), home),
            None => HiddenCells { own: true, remote: self.definition.constituencies().len() > 1 },
        }
    }

    fn register_takedown(&mut self, file: Option<Digest>, record: &Record, leaf: u64) {
        let Some((digest, author)) = file.zip(record.author_key()) else { return };
        let documents_max = self.documents_max(&author);
        let is_record_key =
            self.signers.nodes.organisations().any(|(_, organisation)| organisation.record_key.id() == author);
        let is_own = self.may_take_down_alone(&author, &digest);
        let register = &mut self.indexes.document_register;
        if is_own {
            register.withdrawn.entry(digest).or_insert(leaf);
        }
        if !is_record_key || register.taken_down.contains_key(&digest) || !register.charge(author, documents_max) {
            return;
        }
        let votes = register.votes.entry(digest).or_default();
        votes.insert(author);
        let joint = Record { signers: votes.iter().copied().collect(), ..record.clone() };
        if self.check_quorum(&joint).is_ok() {
            let register = &mut self.indexes.document_register;
            register.votes.remove(&digest);
            register.taken_down.insert(digest, leaf);
        }
    }

    /// Returns all named documents, in leaf order.
    #[must_use]
    pub fn documents(&self) -> &[NamedDocument] {
        &self.indexes.document_register.named
    }

    /// Returns the named documents that match a filter, in leaf order.
    #[must_use]
    pub fn select_documents(&self, filter: DocumentFilter) -> Vec<&NamedDocument> {
        let DocumentRegister { named, by_station, .. } = &self.indexes.document_register;
        match filter {
            DocumentFilter::Station(station) => {
                by_station.range((station, 0)..=(station, usize::MAX)).filter_map(|(_, at)| named.get(*at)).collect()
            }
            DocumentFilter::Leaf(leaf) => {
                named.binary_search_by_key(&leaf, |one| one.leaf).into_iter().filter_map(|at| named.get(at)).collect()
            }
        }
    }

    /// Returns the document that a record names, once that record has been accepted.
    #[must_use]
    pub fn document_named_by(&self, record: &RecordId) -> Option<&NamedDocument> {
        self.select_documents(DocumentFilter::Leaf(self.leaf_of(record)?)).pop().filter(|named| named.record == *record)
    }

    /// Iterates over the records that name the document with this root, in leaf order.
    pub fn documents_with_root(&self, root: Digest) -> impl Iterator<Item = &NamedDocument> {
        let register = &self.indexes.document_register;
        register.by_digest.range((root, 0)..=(root, usize::MAX)).filter_map(|(_, at)| register.named.get(*at))
    }

    /// Returns the leaf of the statement that completed the quorum for taking this file down, if there is one.
    #[must_use]
    pub fn takedown(&self, digest: &Digest) -> Option<u64> {
        self.indexes.document_register.taken_down.get(digest).copied()
    }

    /// Returns the leaf of the record that took a document down, by a quorum or as its organisation's own photograph.
    #[must_use]
    pub fn document_takedown(&self, named: &NamedDocument) -> Option<u64> {
        let withdrawn = || self.indexes.document_register.withdrawn.get(&named.digest).copied();
        self.takedown(&named.digest).or_else(|| withdrawn().filter(|_| named.kind == Kind::Countersign))
    }

    /// Returns whether the organisation of `key` was the first to name `root`, did so with a copy, and can therefore
    /// take it down without a quorum.
    #[must_use]
    pub fn may_take_down_alone(&self, key: &KeyId, root: &Digest) -> bool {
        let first = self.documents_with_root(*root).next().filter(|named| named.kind == Kind::Countersign);
        let filer = first.and_then(|named| self.organisation_of(&named.author));
        self.has_rules_6() && filer.is_some() && filer == self.organisation_of(key)
    }

    /// Iterates over the roots of the photographs that their own organisations have taken down. Another document may
    /// still need such a file.
    pub fn withdrawn_photographs(&self) -> impl Iterator<Item = Digest> {
        self.indexes.document_register.withdrawn.keys().copied()
    }

    /// Iterates over the digests of the files that a quorum has taken down.
    pub fn takedowns(&self) -> impl Iterator<Item = Digest> {
        self.indexes.document_register.taken_down.keys().copied()
    }

    /// Returns the restrictions that apply to a document now.
    #[must_use]
    pub fn document_secrecy(&self, named: &NamedDocument) -> Secrecy {
        match (named.subject, named.scope) {
            (Subject::Decision, _) => Secrecy::Public,
            (Subject::Paper | Subject::PaperWithCounts | Subject::MachineProtocol, Scope::Unit(unit)) => {
                Secrecy::Unit(self.unit_secrecy(unit, named))
            }
            _ => Secrecy::PartiesOnly,
        }
    }

    fn unit_secrecy(&self, id: UnitId, named: &NamedDocument) -> UnitSecrecy {
        let home = self.definition.shown_constituency(id.station);
        let unit = self.unit(id);
        // One organisation's false copy must not expose another's photograph. No copy says who else voted there.
        let is_copy = self.definition.is_parallel() && self.enforces(Guard::CopyPhotographs);
        let in_force = self.classify_cells(id, unit.and_then(|unit| unit.protocol(Basis::Hand)).filter(|_| !is_copy));
        let pictured = named.protocol.and_then(|protocol| self.indexes.document_register.hiding.get(&(id, protocol)));
        let pictured = pictured.copied().unwrap_or_default();
        let batches = unit.into_iter().flat_map(|unit| (1..).zip(&unit.cells).map(|(of, cell)| (of, cell.papers)));
        let shows_scanner_counts = unit.is_some_and(|unit| {
            unit.own_opening.is_some() || unit.protocol(Basis::Machine).is_some_and(|one| !one.counts.is_empty())
        });
        let has_secrets = !self.definition.publishes_every_station();
        // A ledger of protocols does not say which stations have remote ballots.
        let has_remote_ballots = match self.definition.is_protocols_only() {
            true => self.definition.has_remote_votes(),
            false => in_force.remote || pictured.remote || HiddenCells::new(batches, home).remote,
        };
        UnitSecrecy {
            is_embargoed: self.is_embargoed(named.scope, self.log.time_ms),
            hides_own_counts: match named.subject {
                _ if !has_secrets => false,
                Subject::PaperWithCounts => false,
                Subject::MachineProtocol => !shows_scanner_counts,
                // A paper whose counts were left out may be one for the whole station.
                _ => in_force.own || pictured.own || self.has_hidden_box(id.station),
            },
            hides_remote_counts: has_secrets && has_remote_ballots,
            withholds_scanner_counts: has_secrets && !shows_scanner_counts,
        }
    }

    /// Checks that a node may keep one page of a named document.
    ///
    /// # Errors
    /// Returns the reason why the page is withheld, which may be a takedown.
    pub fn check_page(&self, named: &NamedDocument, page: &Page) -> Result<(), Withheld> {
        if self.document_takedown(named).or_else(|| self.takedown(&page.digest)).is_some() {
            return Err(Withheld::TakenDown);
        }
        self.document_secrecy(named).check(page)
    }

    /// Returns whether any page of a document could be public now, whatever its pages turn out to be.
    #[must_use]
    pub fn may_be_public(&self, named: &NamedDocument) -> bool {
        self.check_page(named, &Page { is_own_sheet: true, ..Page::single(named.digest, MediaType::Jpeg, 0) }).is_ok()
    }

    /// Returns the status of a document and of its `pages`, which are empty if its root is not at hand. `has` says
    /// whether a page's file is.
    pub fn list_document(&self, named: &NamedDocument, pages: &[Page], has: impl Fn(&Page) -> bool) -> ListedDocument {
        let status = |page: &Page, is_here: bool| match self.check_page(named, page) {
            Err(reason) => FileStatus::Withheld(reason),
            Ok(()) if page.media == MediaType::Encrypted => FileStatus::Encrypted,
            Ok(()) if is_here => FileStatus::Available,
            Ok(()) => FileStatus::Missing,
        };
        let pages: Vec<_> = pages.iter().map(|page| (*page, status(page, has(page)))).collect();
        let mut statuses = pages.iter().map(|(_, status)| *status);
        let best =
            [FileStatus::Available, FileStatus::Missing].into_iter().find(|best| statuses.clone().contains(best));
        let usual = if named.subject == Subject::Complaint { MediaType::Encrypted } else { MediaType::Jpeg };
        let status =
            best.or_else(|| statuses.next()).unwrap_or_else(|| status(&Page::single(named.digest, usual, 0), false));
        ListedDocument { named: *named, status, pages }
    }

    /// Returns the keys to which a case's documents are encrypted: the filer's, the commission's record key, the
    /// territorial commission's, and the other keys with which the commission and the filer's organisation sign cases.
    /// If there are more than [`PARTIES_MAX`](super::PARTIES_MAX), the oldest of those other keys are left out.
    #[must_use]
    pub fn case_parties(&self, scope: Scope, filer: &KeyId) -> Vec<PublicKey> {
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        let commission = commission.and_then(|commission| self.record_key(&commission.name));
        let mut colleagues = self.keys_of_same_author(*filer);
        colleagues.extend(commission.into_iter().flat_map(|key| self.keys_of_same_author(key.id())));
        let is_territorial = |key: &KeyEntry| {
            let place = key.territory().zip(scope.station());
            place.is_some_and(|(territory, station)| self.definition.territory_contains(territory, station))
        };
        let others =
            self.signers.keys.above_stations().filter(|(id, key)| colleagues.contains(*id) || is_territorial(key));
        let others =
            others.map(|(_, key)| key).filter(|key| key.revoked.is_none() && key.kinds.contains(&(Kind::Case as u16)));
        let others = others.sorted_by_key(|key| (key.territory().is_none(), std::cmp::Reverse(key.leaf)));
        let first = self.key(filer).map(|key| key.key).into_iter().chain(commission);
        first.chain(others.map(|key| key.key)).unique().take(super::PARTIES_MAX).collect()
    }
}
