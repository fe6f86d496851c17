//! The kinds of records and their rules, with one file for each kind or family of related kinds.
//!
//! Each file defines the record's body, what the judging state keeps of it, its rules (`decide`) and the effect of an
//! accepted record. The `kinds!` macro below holds the single table of all kinds: who may sign each, for which scopes,
//! and until which seal. That table determines how bodies are parsed, the checks common to all records (`keys`), which
//! kinds a key may be granted, and what a court bundle may contain.
//!
//! To add a kind, add its number to `tamga_proof::record::Kind`, a file here, a row in the table, its names in
//! [`crate::kinds`], and a field in [`State`] if it needs to be remembered. The compiler then names every reader that
//! must handle it.
//!
//! The rules know nothing about outcomes, except that the verdicts of versions 1 to 5 read them through `frozen_tally`.
//!
//! Every body is an array of fixed length. Adding a field requires a new version of the body (FORMAT.md §5).
//!
//! The behaviour of a released rules version never changes, and `versions` lists the differences between them. A
//! comment that says "version 2 of the rules" names the version that introduced a rule. Later versions have it too.

#![allow(clippy::disallowed_methods, reason = "the table of kinds decodes each version of a body")]

/// Declares a type to be the body of a record kind.
macro_rules! body {
    ($name:ident, $kind:ident) => {
        impl crate::record::Body for $name {
            const KIND: crate::record::Kind = crate::record::Kind::$kind;
        }
    };
}

pub(crate) mod acts;
mod admission;
pub(crate) mod admissions;
pub(crate) mod ballots;
mod box_gap;
pub(crate) mod capacity;
pub(crate) mod cases;
pub(crate) mod claims;
mod clock;
mod commission;
pub(crate) mod content;
pub(crate) mod countersigns;
pub(crate) mod custody;
mod deadlines;
pub mod definition;
pub(crate) mod denial;
pub(crate) mod embargo;
mod frozen_tally;
mod genesis;
pub(crate) mod governance;
pub(crate) mod identification;
pub(crate) mod keys;
pub(crate) mod late_admissions;
pub(crate) mod paper_audit;
pub(crate) mod papers;
pub mod parallel;
pub(crate) mod phases;
pub(crate) mod policies;
pub(crate) mod protocols;
pub(crate) mod publication;
pub(crate) mod recounts;
pub(crate) mod refusals;
pub mod remote;
pub(crate) mod rolls;
pub(crate) mod room;
mod scanner_gap;
pub(crate) mod seals;
mod secrecy;
mod signers;
pub(crate) mod statements;
pub mod summary;
mod suppositions;
pub(crate) mod takedowns;
pub(crate) mod unit_setup;
pub(crate) mod versions;
mod without_roll;

use crate::codec::CodecError;
use crate::ids::RecordId;
use crate::record::{Body, Kind, Record};
use crate::state::State;
use crate::verdict::{Flag, RefusalKind};
use acts::LegalAct;
use admissions::AdmissionTable;
use ballots::{BallotBatch, TotalOpening};
use cases::Case;
use countersigns::Countersign;
use custody::Custody;
use definition::DefinitionPart;
use denial::Denial;
use embargo::ProtocolNotice;
use identification::{Identification, IdentificationVoid, Secret};
use keys::{CarriedRevocation, Delegation, HolderClass, KeyRegistration, KeyReplacement, KeyRevocation};
use paper_audit::{AuditCount, AuditPlan, AuditSeed, BettingPlan, PileCount};
use parallel::{OfficialCounts, OfficialFigures};
use phases::{StationPhase, UnitClosure};
use protocols::Protocol;
use publication::remote_totals::RemoteTotal;
use publication::scans::ProtocolScan;
use refusals::RefusalSummary;
use remote::{CellProof, Holders, ProofCheck, Release, ShareComplaint};
use rolls::{RollAmendment, RollChunk};
use seals::{Seal, Stage, VotingSeal};
use statements::Statement;
use summary::{SummaryTable, TerritorialTable};
use takedowns::Takedown;
use tamga_proof::genesis::Election;
use tamga_proof::governance::Governance;
use unit_setup::UnitSetup;
use versions::Guard;

/// The inputs that the rules need to judge a record, apart from the state and the record's body.
pub(crate) struct Context<'a> {
    pub(crate) record: &'a Record,
    pub(crate) id: RecordId,
    /// The ledger time at which the record is judged, in milliseconds.
    pub(crate) time_ms: u64,
}

/// The result of judging a record: its flags and state change if it is accepted, or else the reason for rejecting it.
pub(crate) type Decision = Result<(Vec<Flag>, Effect), Denial>;

/// A closure that applies an accepted record to the state, given the record's leaf index. It is separate from judging
/// so that a verdict can be previewed without changing anything.
pub(crate) type Effect = Box<dyn FnOnce(&mut State, u64)>;

/// Returns a decision that accepts a record with `flags`. The closure `change` applies the record to the state.
pub(crate) fn accept(flags: Vec<Flag>, change: impl FnOnce(&mut State, u64) + 'static) -> Decision {
    Ok((flags, Box::new(change)))
}

/// The type of a record's scope: the whole election, a constituency, a station or a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Level {
    Election,
    Constituency,
    Station,
    Unit,
}

/// A party that may sign a given kind of record. The rules for that kind decide whether one signature is enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SignerRole {
    /// The election commission, which is the first organisation listed in the genesis record.
    Commission,
    /// Any organisation may sign the record.
    Organisation,
    /// Any organisation may sign the record, but only under rules version 4 or later.
    Second,
    Holder(HolderClass),
    /// A unit's member may sign the record, but only under rules version 4 or later.
    MemberSince4,
}

/// A special rule that applies only to some record kinds, such as being allowed to correct an earlier record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Special {
    /// The record may be submitted before all parts of the election's definition have been recorded.
    Early,
    /// The record may correct an earlier record of the same kind.
    Corrects,
    /// A court bundle may include this kind of record as context, because other records depend on it.
    Background,
    /// If the record's scope is a constituency, the record also applies to every station in it.
    ReachesStations,
    /// Since rules version 5, the kind's own rules decide whether it is accepted between the Results and Archive seals.
    Recounts,
    /// Since rules version 6, a unit that the commission closed can still send this kind until the Archive seal.
    Late,
}
use Special::{Background, Corrects, Early, Late, ReachesStations, Recounts};

/// The properties shared by all records of a kind, regardless of their bodies.
#[derive(Debug, Clone, Copy)]
struct KindProperties {
    about: &'static [Level],
    by: &'static [SignerRole],
    /// The stage seal after which records of this kind are rejected. The first element applies to rules version 1, and
    /// the second to later versions.
    until: [Option<Stage>; 2],
    special: &'static [Special],
}

const ELECTION: &[Level] = &[Level::Election];
const CONSTITUENCY: &[Level] = &[Level::Constituency];
const STATION: &[Level] = &[Level::Station];
const UNIT: &[Level] = &[Level::Unit];
const STATION_OR_UNIT: &[Level] = &[Level::Station, Level::Unit];
const TOTALS: &[Level] = &[Level::Constituency, Level::Unit];
const TABLES: &[Level] = &[Level::Election, Level::Constituency];
const PLACES: &[Level] = &[Level::Election, Level::Station, Level::Unit];
const ANY: &[Level] = &[Level::Election, Level::Constituency, Level::Station, Level::Unit];

const COMMISSION: SignerRole = SignerRole::Commission;
const ORGANISATION: SignerRole = SignerRole::Organisation;
const SECOND: SignerRole = SignerRole::Second;
const REGISTRY: SignerRole = SignerRole::Holder(HolderClass::Registry);
const DEVICE: SignerRole = SignerRole::Holder(HolderClass::Device);
const SCANNER: SignerRole = SignerRole::Holder(HolderClass::Scanner);
const NODE: SignerRole = SignerRole::Holder(HolderClass::Node);
const MEMBER: SignerRole = SignerRole::Holder(HolderClass::Member);
const OBSERVER: SignerRole = SignerRole::Holder(HolderClass::Observer);
const CUSTODIAN: SignerRole = SignerRole::Holder(HolderClass::Custodian);
const SHARE_HOLDER: SignerRole = SignerRole::Holder(HolderClass::ShareHolder);
const TERRITORIAL: SignerRole = SignerRole::Holder(HolderClass::Territorial);
const ANY_HOLDER: [SignerRole; 10] =
    [ORGANISATION, REGISTRY, DEVICE, SCANNER, NODE, MEMBER, OBSERVER, CUSTODIAN, SHARE_HOLDER, TERRITORIAL];

const ROLL: [Option<Stage>; 2] = [Some(Stage::Roll); 2];
/// The stage seal after which roll amendments are rejected. It is the Roll seal under rules version 1. Later versions
/// allow adding omitted voters to a sealed roll, so for them it is the Voting seal.
const ROLL_LATE: [Option<Stage>; 2] = [Some(Stage::Roll), Some(Stage::Voting)];
const VOTING: [Option<Stage>; 2] = [Some(Stage::Voting); 2];
const RESULTS: [Option<Stage>; 2] = [Some(Stage::Results); 2];
const ARCHIVE: [Option<Stage>; 2] = [Some(Stage::Archive); 2];
/// The stage seal after which records about nodes and keys are rejected. Under rules version 1, this is the Archive
/// seal. Later versions have no such cut-off.
const NEVER: [Option<Stage>; 2] = [Some(Stage::Archive), None];

/// Generates [`Content`], [`read`], [`decide`] and [`row`] from the table of kinds.
macro_rules! kinds {
    ($($number:literal $kind:ident $version:literal: $variant:ident($($field:ident: $type:ty),+) $(read $read:path)? => $decide:path;
        $about:expr, $by:expr, $until:expr, $special:expr;)+) => {
        /// A record's parsed body, with one variant for each kind and body version. The versions that only add an
        /// [`OutcomeClaim`](claims::OutcomeClaim) or a recount's order share the variant of the body that they wrap.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is the body of the same name")]
        pub enum Content {
            $($variant($($type),+),)+
        }

        impl Content {
            /// Returns the record kind of this body.
            #[must_use]
            pub const fn kind(&self) -> Kind {
                match self {
                    $(Self::$variant(..) => Kind::$kind,)+
                }
            }
        }

        /// Parses a record's public body. Returns `None` if the record's body version is unknown for this kind.
        pub(crate) fn read(kind: Kind, record: &Record, rules: u32) -> Option<Result<Content, CodecError>> {
            match (kind, record.kind_version) {
                $((Kind::$kind, $version) => Some(reader!($variant $($read)?)(record, rules)),)+
                (Kind::Protocol, 2) => Some(recounts::read(record)),
                _ => claims::read(record).map(|stated| stated.map(|(content, _)| content)),
            }
        }

        /// Dispatches to the rules of the record's kind.
        pub(crate) fn decide(state: &State, content: &Content, context: &Context<'_>) -> Decision {
            match content {
                $(Content::$variant($($field),+) => $decide(state, $($field,)+ context),)+
            }
        }

        #[expect(unreachable_patterns, reason = "a kind has a row for each version of its body")]
        const fn row(kind: Kind) -> KindProperties {
            match kind {
                $(Kind::$kind => KindProperties { about: $about, by: &$by, until: $until, special: &$special },)+
                // The enum is non-exhaustive. Nobody may sign a kind that has no row.
                _ => KindProperties { about: &[], by: &[], until: NEVER, special: &[] },
            }
        }

        // Check that the numbers in the table match the wire format.
        const _: () = {
            $(assert!(Kind::$kind as u16 == $number);)+
        };
    };
}

/// Selects the body parser for one row of the `kinds!` table. If the row names a function after `read`, that function
/// is used. Otherwise the body is simply decoded.
macro_rules! reader {
    ($variant:ident) => {
        |record: &Record, _: u32| Body::from_bytes(&record.body).map(Content::$variant)
    };
    ($variant:ident $read:path) => {
        $read
    };
}

kinds! {
    // First line: kind number, kind name, body version: body => function that judges it;
    // Second line: allowed scopes, allowed signers, the seal that closes the kind, special properties.
    1 Election 1: Election(body: Box<Election>) read genesis::read => genesis::decide;
        ELECTION, [], ARCHIVE, [Early];
    2 DefinitionPart 1: DefinitionPart(body: DefinitionPart) => definition::decide;
        ELECTION, [COMMISSION], ROLL, [Early, Background];
    3 Key 1: Key(body: KeyRegistration) => keys::decide;
        ELECTION, [COMMISSION, SECOND, TERRITORIAL], NEVER, [Early, Background];
    3 Key 2: Delegation(body: Delegation) => keys::decide_delegation;
        ELECTION, [COMMISSION, SECOND, TERRITORIAL], NEVER, [Early, Background];
    4 KeyRevocation 1: KeyRevocation(body: KeyRevocation) => keys::decide_revocation;
        ELECTION, [ORGANISATION], NEVER, [Early, Background];
    4 KeyRevocation 2: CarriedRevocation(body: CarriedRevocation) => keys::decide_carried_revocation;
        ELECTION, [ORGANISATION], NEVER, [Early, Background];
    5 RollChunk 1: RollChunk(body: RollChunk) => rolls::decide;
        STATION, [REGISTRY], ROLL, [];
    6 RollAmendment 1: RollAmendment(body: RollAmendment) => rolls::decide_amendment;
        STATION, [REGISTRY], ROLL_LATE, [];
    7 StationPhase 1: StationPhase(body: StationPhase) => phases::decide;
        UNIT, [MEMBER], VOTING, [Late];
    8 Identification 1: Identification(body: Identification, secret: Secret) read identification::read => identification::decide;
        UNIT, [DEVICE, REGISTRY], VOTING, [Late];
    9 IdentificationVoid 1: IdentificationVoid(body: IdentificationVoid) => identification::decide_void;
        UNIT, [MEMBER], VOTING, [];
    10 BallotBatch 1: BallotBatch(body: BallotBatch) => ballots::decide;
        UNIT, [SCANNER, SignerRole::MemberSince4], VOTING, [];
    11 TotalOpening 1: TotalOpening(body: TotalOpening) => ballots::decide_opening;
        TOTALS, [COMMISSION, MEMBER], RESULTS, [];
    12 Protocol 1: Protocol(body: Protocol) => protocols::decide;
        UNIT, [COMMISSION, SECOND, MEMBER], RESULTS, [Corrects, Recounts];
    13 Countersign 1: Countersign(body: Countersign) => countersigns::decide;
        UNIT, [ORGANISATION, MEMBER, OBSERVER], ARCHIVE, [];
    13 Countersign 2: OfficialFigures(body: OfficialFigures) => parallel::decide_official_figures;
        UNIT, [ORGANISATION, MEMBER, OBSERVER], ARCHIVE, [];
    15 SummaryTable 1: SummaryTable(body: SummaryTable) => summary::decide;
        TABLES, [COMMISSION, MEMBER, TERRITORIAL], RESULTS, [Corrects];
    15 SummaryTable 2: TerritorialTable(body: TerritorialTable) => summary::decide_territorial;
        TABLES, [COMMISSION, MEMBER, TERRITORIAL], RESULTS, [Corrects];
    16 LegalAct 1: LegalAct(body: LegalAct) read acts::read => acts::decide;
        ANY, [ORGANISATION], ARCHIVE, [ReachesStations];
    17 Case 1: Case(body: Case) => cases::decide;
        ANY, [ORGANISATION, MEMBER, OBSERVER, TERRITORIAL], ARCHIVE, [ReachesStations];
    18 Custody 1: Custody(body: Custody) => custody::decide;
        PLACES, [COMMISSION, MEMBER, CUSTODIAN], ARCHIVE, [Background];
    20 Governance 1: Governance(body: Governance) read governance::read => governance::decide;
        ELECTION, [ORGANISATION], NEVER, [Early, Background];
    21 Seal 1: Seal(body: Seal) => seals::decide;
        ELECTION, [COMMISSION, SECOND], ARCHIVE, [Background];
    21 Seal 2: VotingSeal(body: VotingSeal) => seals::decide_voting;
        ELECTION, [COMMISSION, SECOND], ARCHIVE, [Background];
    22 RefusalSummary 1: RefusalSummary(body: RefusalSummary) => refusals::decide;
        ELECTION, [NODE], ARCHIVE, [Early];
    23 UnitClosure 1: UnitClosure(body: UnitClosure) => phases::decide_closure;
        UNIT, [COMMISSION, SECOND], VOTING, [];
    24 Statement 1: Statement(body: Statement) => statements::decide;
        ANY, ANY_HOLDER, NEVER, [Early];
    25 Holders 1: Holders(body: Holders) => remote::holders::decide;
        ELECTION, [ORGANISATION], ARCHIVE, [Background];
    26 CellProof 1: CellProof(body: Box<CellProof>, check: ProofCheck) read remote::proofs::read => remote::proofs::decide;
        UNIT, [ORGANISATION, MEMBER], ARCHIVE, [];
    27 ShareComplaint 1: ShareComplaint(body: Box<ShareComplaint>) read remote::complaints::read => remote::complaints::decide;
        UNIT, [SHARE_HOLDER], ARCHIVE, [];
    28 Release 1: Release(body: Release) => remote::releases::decide;
        ELECTION, [SHARE_HOLDER], ARCHIVE, [];
    29 ProtocolNotice 1: ProtocolNotice(body: ProtocolNotice) => embargo::decide_notice;
        UNIT, [MEMBER], RESULTS, [];
    30 UnitSetup 1: UnitSetup(body: UnitSetup) => unit_setup::decide;
        UNIT, [COMMISSION, TERRITORIAL, MEMBER], VOTING, [];
    31 AuditPlan 1: AuditPlan(body: AuditPlan) => paper_audit::decide_plan;
        ELECTION, [ORGANISATION], ARCHIVE, [];
    31 AuditPlan 2: BettingPlan(body: BettingPlan) => paper_audit::decide_betting_plan;
        ELECTION, [ORGANISATION], ARCHIVE, [];
    32 AuditSeed 1: AuditSeed(body: AuditSeed) => paper_audit::decide_seed;
        ELECTION, [ORGANISATION], ARCHIVE, [];
    33 AdmissionTable 1: AdmissionTable(body: AdmissionTable) => admissions::decide;
        ELECTION, [ORGANISATION, NODE], VOTING, [Background];
    34 AuditCount 1: AuditCount(body: AuditCount) => paper_audit::decide_count;
        UNIT, [ORGANISATION], ARCHIVE, [];
    34 AuditCount 2: PileCount(body: PileCount) => paper_audit::decide_pile_count;
        UNIT, [ORGANISATION], ARCHIVE, [];
    35 KeyReplacement 1: KeyReplacement(body: KeyReplacement) => keys::decide_replacement;
        STATION_OR_UNIT, [ORGANISATION, TERRITORIAL, MEMBER], ARCHIVE, [Background];
    36 RemoteTotal 1: RemoteTotal(body: RemoteTotal) => publication::remote_totals::decide;
        CONSTITUENCY, [COMMISSION], RESULTS, [Corrects, Recounts];
    37 ProtocolScan 1: ProtocolScan(body: ProtocolScan) => publication::scans::decide;
        UNIT, [COMMISSION], ARCHIVE, [];
    38 OfficialFigures 1: OfficialCounts(body: OfficialCounts) => parallel::decide_official_counts;
        UNIT, [ORGANISATION], ARCHIVE, [];
    39 Takedown 1: Takedown(body: Takedown) => takedowns::decide;
        ELECTION, [ORGANISATION], NEVER, [];
}

impl KindProperties {
    fn has(&self, special: Special) -> bool {
        self.special.contains(&special)
    }
}

/// Applies the checks that several kinds share (since rules version 5), after those of the record's own kind.
pub(crate) fn check_shared(state: &State, content: &Content, record: &Record) -> Result<(), RefusalKind> {
    if state.enforces(Guard::OneKeyEach) && state.repeats_an_organisation(record) {
        return Err(RefusalKind::SecondSignatureMissing);
    }
    if state.takes_reserved_room(content, record) && state.enforces(Guard::ReservedRoom) {
        return Err(RefusalKind::TooManyActs);
    }
    if state.exposes_unscanned_ballots(content, record) && state.enforces(Guard::ScannerGap) {
        return Err(RefusalKind::SmallCell);
    }
    if state.exposes_small_box(content, record) && state.enforces(Guard::BoxGap) {
        return Err(RefusalKind::SmallCell);
    }
    if state.takes_over_unused_box(content, record) && state.enforces(Guard::UnusedBoxes) {
        return Err(RefusalKind::BoxUnused);
    }
    Ok(())
}

/// Returns whether a court bundle may include records of this kind as context, even if they are not about the bundle's
/// subject. Identifications, ballots and protocols are never included as context, because the court order only covers
/// the subject.
pub(crate) fn is_background(kind: Kind) -> bool {
    row(kind).has(Background)
}

/// Returns whether records of this kind, when scoped to a constituency, also apply to every station in it.
pub(crate) fn reaches_stations(kind: Kind) -> bool {
    row(kind).has(ReachesStations)
}

/// Returns the numbers of the record kinds that keys of `class` may sign under this version of the rules, in ascending
/// order.
fn kinds_of(class: HolderClass, rules: u32) -> Vec<u16> {
    let may = |by: &SignerRole| match by {
        SignerRole::Commission | SignerRole::Organisation => class == HolderClass::Organisation,
        SignerRole::Second => class == HolderClass::Organisation && rules >= 4,
        SignerRole::Holder(holder) => *holder == class,
        SignerRole::MemberSince4 => class == HolderClass::Member && rules >= 4,
    };
    signed_by(may, rules)
}

/// Returns the numbers of the record kinds that organisations other than the commission may sign.
fn kinds_of_organisations(rules: u32) -> Vec<u16> {
    signed_by(|by| *by == SignerRole::Organisation || (*by == SignerRole::Second && rules >= 4), rules)
}

fn signed_by(may: impl Fn(&SignerRole) -> bool, rules: u32) -> Vec<u16> {
    let known = |kind: &Kind| kind.rules_of(1).is_some_and(|since| since <= rules);
    let kinds = Kind::ALL.iter().copied().filter(known).filter(|kind| row(*kind).by.iter().any(&may));
    kinds.map(|kind| kind as u16).collect()
}
