//! Arguments for the records of election day, from a unit's opening to the stage seals.

use super::signing_args::{MergeArgs, NumberingArgs, SignArgs, SubmitArgs};
use crate::support::args::{ScopeArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{ClosureReason, CustodyEvent, EquipmentKind, MEMBER_ROLES, Setup, Stage};

#[derive(Debug, Subcommand)]
pub(crate) enum DayCommand {
    /// Make the seed of a unit's commitments, a secret file. Needs no network.
    Seed(SeedArgs),
    /// Write a record that waits for signatures: a phase, a void, a batch, an opening, a protocol, a countersignature, a table, custody.
    Draft(Box<DayDraftArgs>),
    /// Read a draft and sign it with one key. Needs no network.
    Sign(SignArgs),
    /// Put the signatures of all signers together.
    Merge(MergeArgs),
    /// Submit the signed record and wait for the verdict.
    Submit(SubmitArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SeedArgs {
    /// Where to write it; nothing there is replaced.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct DayDraftArgs {
    #[command(flatten)]
    pub(crate) common: DayCommonArgs,
    #[command(subcommand)]
    pub(crate) what: DayRecord,
}

/// The options that all records of election day share.
#[derive(Debug, Args)]
pub(crate) struct DayCommonArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// Who will sign, the author first: an organisation's name, a person's (the file NAME.request is here), or a public key.
    /// Without it the commission, for what it alone can sign.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) by: Vec<String>,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    #[command(flatten)]
    pub(crate) about: ScopeArgs,
    /// The record that this one corrects: protocols and tables only.
    #[arg(long, value_name = "RECORD")]
    pub(crate) supersedes: Option<RecordId>,
    /// A phase: a member present and the role, chair, secretary or member; the member as with --by, or the key's id.
    #[arg(long = "role", value_name = "ROLE=NAME|KEY", value_parser = parse_role)]
    pub(crate) roles: Vec<(u8, String)>,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

/// Parses `ROLE=KEY` into the role's number and the member who has it.
fn parse_role(text: &str) -> Result<(u8, String), String> {
    let (name, key) = text.split_once('=').ok_or("expected ROLE=KEY")?;
    let place = MEMBER_ROLES.iter().position(|role| *role == name);
    let place = place.ok_or_else(|| format!("{name:?} is no role, but {}", MEMBER_ROLES.join(", ")))?;
    // Three roles, numbered from 1.
    Ok((place as u8 + 1, key.to_owned()))
}

#[derive(Debug, Args, Default, Clone, Copy)]
pub(crate) struct CountersArgs {
    /// Voters identified with the own constituency's ballot.
    #[arg(long, default_value_t = 0)]
    pub(crate) identified_local: u32,
    /// Voters identified with another constituency's ballot.
    #[arg(long, default_value_t = 0)]
    pub(crate) identified_remote: u32,
    /// Slips kept.
    #[arg(long, default_value_t = 0)]
    pub(crate) slips: u32,
    /// Signatures in the paper list.
    #[arg(long, default_value_t = 0)]
    pub(crate) signatures: u32,
    /// Ballots printed, own constituency.
    #[arg(long, default_value_t = 0)]
    pub(crate) printed_own: u32,
    /// Ballots printed, other constituencies.
    #[arg(long, default_value_t = 0)]
    pub(crate) printed_other: u32,
    /// Printed ballots spoiled and replaced.
    #[arg(long, default_value_t = 0)]
    pub(crate) spoiled: u32,
    /// Papers the scanner took.
    #[arg(long, default_value_t = 0)]
    pub(crate) scanned: u32,
}

#[derive(Debug, Args)]
pub(crate) struct FiguresArgs {
    /// The form's code. Without it the election's only form.
    #[arg(long)]
    pub(crate) form: Option<String>,
    /// Its version.
    #[arg(long, default_value_t = 1)]
    pub(crate) form_version: u32,
    /// A line of the form; all of them, in any order.
    #[arg(long = "line", value_name = "CODE=FIGURE", value_parser = parse_line)]
    pub(crate) lines: Vec<(String, u64)>,
    /// All lines at once, in the form's order.
    #[arg(long = "lines", value_name = "N,N,…", value_delimiter = ',', conflicts_with = "lines")]
    pub(crate) in_order: Vec<u64>,
    /// Own counts by ballot position: the candidates, against all, invalid.
    #[arg(long = "counts", value_name = "N,N,…", value_delimiter = ',')]
    pub(crate) counts: Vec<u64>,
    /// A member who holds another opinion: as with --by, or the key's id.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) dissenting: Vec<String>,
    /// The scanned paper; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub(crate) scan: Option<PathBuf>,
}

fn parse_line(text: &str) -> Result<(String, u64), String> {
    let (code, figure) = text.split_once('=').ok_or("expected CODE=FIGURE")?;
    let figure = figure.parse().map_err(|_| format!("{figure:?} is not a figure"))?;
    Ok((code.to_owned(), figure))
}

fn parse_remote(text: &str) -> Result<(u32, Vec<u64>), String> {
    let (constituency, counts) = text.split_once('=').ok_or("expected CONSTITUENCY=N,N,…")?;
    let constituency = constituency.parse().map_err(|_| format!("{constituency:?} is not a constituency"))?;
    let counts = counts.split(',').map(|count| count.parse().map_err(|_| format!("{count:?} is not a figure")));
    Ok((constituency, counts.collect::<Result<_, _>>()?))
}

#[derive(Debug, Subcommand)]
pub(crate) enum DayRecord {
    /// The unit opens: the zero report.
    Open {
        /// Voters on the list that the station holds.
        #[arg(long)]
        list_total: u32,
        /// Serial numbers in use.
        #[arg(long = "equipment")]
        equipment: Vec<String>,
        /// Seals put on.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Voting pauses.
    Suspend {
        /// Seals put on.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Voting goes on: after a pause, or, from version 2 of the rules on, in a unit that was closed too early.
    Resume {
        /// Seals found.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// The connection is lost; identifications will be reported later.
    OfflineStart,
    /// The connection is back.
    OfflineEnd,
    /// The mobile box goes out.
    BoxOut {
        /// Seals put on.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// The mobile box is back.
    BoxIn {
        /// Seals found.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// A piece of equipment is replaced.
    Replace {
        /// Serial number of what goes.
        old: String,
        /// Serial number of what comes.
        new: String,
    },
    /// A running balance.
    Balance {
        #[command(flatten)]
        counters: CountersArgs,
        /// Voters on the list.
        #[arg(long)]
        list_total: u32,
    },
    /// Voting has ended: the final report.
    Close {
        #[command(flatten)]
        counters: CountersArgs,
        /// Voters on the list.
        #[arg(long)]
        list_total: u32,
        /// The device's digest of the machine protocol that follows after the embargo.
        #[arg(long)]
        protocol_digest: Option<Digest>,
    },
    /// The commission closes a unit whose members cannot; it alone signs (from version 2 of the rules on).
    CloseUnit {
        /// Why.
        #[arg(long, value_enum)]
        reason: ClosureName,
    },
    /// An identified voter got no ballot; two members sign.
    Void {
        /// Record of the identification.
        target: RecordId,
        /// A ballot was printed, and not given out.
        #[arg(long)]
        printed: bool,
    },
    /// A batch of the scanner's papers, committed and not shown; the scanner's key signs.
    Batch {
        /// Its number: from 1, without gaps.
        #[arg(long, value_name = "N")]
        number: u32,
        /// No other batch follows.
        #[arg(long)]
        last: bool,
        /// The counts of all batches so far: lines of batch, constituency, counts by position.
        #[arg(long, value_name = "FILE")]
        counts: PathBuf,
        /// The unit's seed (tamga record seed).
        #[arg(long, value_name = "FILE")]
        seed: PathBuf,
        /// What opens the unit's cells: a secret file, begun with the first batch and carried on with each.
        #[arg(long, value_name = "FILE")]
        part: PathBuf,
    },
    /// Open the machine's count of the unit's own constituency; members sign. Audits the ledger first.
    Opening {
        /// The unit's part, with the last batch.
        #[arg(long, value_name = "FILE")]
        part: PathBuf,
    },
    /// Open the nation's sum of a constituency's cells that are not shown by themselves; the commission signs. Audits the ledger first.
    Total {
        /// Of ballot batches, or of protocols by hand.
        #[arg(long, value_enum)]
        basis: TotalBasisName,
        /// The parts of all units.
        #[arg(required = true, value_name = "PART")]
        parts: Vec<PathBuf>,
    },
    /// The unit's protocol; its hard relations have to hold, unless it is typed in from paper.
    Protocol(ProtocolArgs),
    /// A new proof of a recorded protocol's hidden counts, for example when a holder's share is invalid (rules version
    /// 4).
    Proof(ProofArgs),
    /// State whether a unit has a scanner, that its scanner has failed, or that a mobile box was not used (rules
    /// version 4).
    Setup {
        /// The commission or a territorial key signs the first two, and the members sign the others.
        #[arg(value_enum)]
        setup: SetupName,
    },
    /// A territory's summary table, added up from the audited ledger (rules version 4).
    TerritoryTable {
        /// The territory's number.
        #[arg(long, value_name = "N")]
        territory: u32,
        /// The form's code, if the election has several.
        #[arg(long, value_name = "CODE")]
        form: Option<String>,
    },
    /// What an observer, a member or an organisation says of a protocol.
    Countersign {
        /// What was found.
        #[arg(value_enum)]
        finding: FindingName,
        /// The protocol's record.
        #[arg(long, value_name = "RECORD")]
        target: Option<RecordId>,
        /// A line as it stands on the copy.
        #[arg(long = "line", value_name = "CODE=FIGURE", value_parser = parse_line)]
        lines: Vec<(String, u64)>,
        /// Own counts by position as they stand on the copy.
        #[arg(long, value_name = "N,N,…", value_delimiter = ',')]
        counts: Vec<u64>,
        /// A photograph; its BLAKE3 digest is recorded.
        #[arg(long, value_name = "FILE")]
        photo: Option<PathBuf>,
    },
    /// A summary table of a constituency or of the nation.
    Table {
        #[command(flatten)]
        figures: FiguresArgs,
        /// The protocols, or tables, that it sums.
        #[arg(long = "source-record", required = true, value_name = "RECORD")]
        sources: Vec<RecordId>,
    },
    /// An event in the custody of a piece of equipment; two sign.
    Custody(CustodyEventArgs),
    /// The commission ends a stage. Says first what is still missing. Audits the ledger first.
    Seal {
        /// Which one.
        #[arg(value_enum)]
        stage: StageName,
        /// Do not ask, even if something stays missing for good.
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum StageName {
    /// The voters' roll is complete; stations can open.
    Roll,
    /// Voting is over everywhere.
    Voting,
    /// The results are final.
    Results,
    /// The election is over.
    Archive,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolArgs {
    #[command(flatten)]
    pub(crate) figures: FiguresArgs,
    /// What it rests on.
    #[arg(long, value_enum, default_value = "hand")]
    pub(crate) basis: BasisName,
    /// Counts of another constituency, which are committed and not shown.
    #[arg(long = "remote", value_name = "CONSTITUENCY=N,N,…", value_parser = parse_remote)]
    pub(crate) remote: Vec<(u32, Vec<u64>)>,
    /// The unit's seed, from which the commitments' blindings derive: 64 hexadecimal digits. Whoever has it can open them.
    #[arg(long, value_name = "FILE")]
    pub(crate) seed: Option<PathBuf>,
    /// Where to keep what opens the protocol's cells, a secret file: the commission's sum needs it.
    #[arg(long, value_name = "FILE", requires = "seed")]
    pub(crate) part: Option<PathBuf>,
    /// Seals on the packed papers.
    #[arg(long = "seal")]
    pub(crate) seals: Vec<String>,
    /// A member who is present: as with --by, or the key's id.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) present: Vec<String>,
    /// Why it corrects another: 1 arithmetic, 2 a figure in a wrong line, 3 counted again, 4 decided by a commission or a court,
    /// 5 the paper could not be read, 6 an opening was lost, 7 another reason.
    #[arg(long, default_value_t = 0)]
    pub(crate) explanation: u32,
}

#[derive(Debug, Args)]
pub(crate) struct ProofArgs {
    /// The hidden counts of one constituency, exactly as they were given for the protocol.
    #[arg(long = "remote", required = true, value_name = "CONSTITUENCY=N,N,…", value_parser = parse_remote)]
    pub(crate) remote: Vec<(u32, Vec<u64>)>,
    /// The seed with which the protocol was drafted.
    #[arg(long, value_name = "FILE")]
    pub(crate) seed: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum SetupName {
    Scanner,
    NoScanner,
    ScannerFailed,
    Unused,
}

impl From<SetupName> for Setup {
    fn from(name: SetupName) -> Self {
        match name {
            SetupName::Scanner => Self::Scanner,
            SetupName::NoScanner => Self::NoScanner,
            SetupName::ScannerFailed => Self::ScannerFailed,
            SetupName::Unused => Self::Unused,
        }
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ClosureName {
    /// The unit has no connection.
    Connection,
    /// Its equipment failed or is lost.
    Equipment,
    /// Too few members are there, or their keys are lost.
    Members,
    /// People were in danger.
    Danger,
    /// A commission or a court decided it.
    Decision,
    /// Another reason.
    Other,
}

impl From<ClosureName> for ClosureReason {
    fn from(name: ClosureName) -> Self {
        match name {
            ClosureName::Connection => Self::Connection,
            ClosureName::Equipment => Self::Equipment,
            ClosureName::Members => Self::Members,
            ClosureName::Danger => Self::Danger,
            ClosureName::Decision => Self::Decision,
            ClosureName::Other => Self::Other,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum BasisName {
    Machine,
    Hand,
    Recount,
    Transcribed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum TotalBasisName {
    Machine,
    Hand,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum FindingName {
    Assent,
    Copy,
    CopyRefused,
    NotPosted,
}

#[derive(Debug, Args)]
pub(crate) struct CustodyEventArgs {
    /// enter, seal, unseal, store, move, hand-over, check, deploy, take-back, lose, find, retire.
    #[arg(value_parser = parse_event)]
    pub(crate) event: CustodyEvent,
    /// Its serial number.
    #[arg(long)]
    pub(crate) serial: String,
    /// device, printer, scanner, modem, box, mobile-box, key-carrier, other.
    #[arg(long, value_parser = parse_item)]
    pub(crate) item: EquipmentKind,
    /// Seals put on, or found.
    #[arg(long = "seal")]
    pub(crate) seals: Vec<String>,
    /// hand-over: who gives; as with --by, or the key's id.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) from: Option<String>,
    /// hand-over: who receives.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) to: Option<String>,
    /// check: a point of the checklist that holds (power, battery, clock, software, connection, paper, reader, counters-zero), or all.
    #[arg(long = "holds", value_name = "POINT")]
    pub(crate) holds: Vec<String>,
    /// Which store.
    #[arg(long = "store", value_name = "NAME", default_value = "")]
    pub(crate) store: String,
    /// enter: the device's or scanner's key in it.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) key: Option<String>,
}

/// Finds the value whose JSON name is `text`.
fn parse_json_name<T: serde::Serialize + Copy>(all: &[T], text: &str) -> Result<T, String> {
    let same = |one: &&T| serde_json::to_value(one).is_ok_and(|name| name == text);
    all.iter().find(same).copied().ok_or_else(|| format!("{text:?} is none of them"))
}

fn parse_event(text: &str) -> Result<CustodyEvent, String> {
    parse_json_name(&CustodyEvent::ALL, text)
}

fn parse_item(text: &str) -> Result<EquipmentKind, String> {
    parse_json_name(&EquipmentKind::ALL, text)
}

impl From<StageName> for Stage {
    fn from(name: StageName) -> Self {
        match name {
            StageName::Roll => Self::Roll,
            StageName::Voting => Self::Voting,
            StageName::Results => Self::Results,
            StageName::Archive => Self::Archive,
        }
    }
}
