//! Options for the records of election day, from a unit's opening to the stage seals.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{ScopeOptions, SourceOptions, one_of};
use crate::support::table_options::TableOptions;
use clap::builder::{PossibleValue, TypedValueParser};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{ClosureReason, CustodyEvent, EquipmentKind, MEMBER_ROLES, Setup, Stage};
use tamga_ledger::kinds::{CountersignFinding, ProtocolBasis};

#[derive(Debug, Args)]
pub struct SeedOptions {
    /// The output file. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

/// The options that all records of election day share.
#[derive(Debug, Args)]
pub struct DayCommonOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The signers, author first: an organisation's name, a person's name (if NAME.request is in the current folder) or
    /// a public key. Default: the commission, for records that it can sign alone.
    #[arg(long, value_name = "NAME|KEY")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    #[command(flatten)]
    pub about: ScopeOptions,
    /// The record that this one corrects: protocols and tables only.
    #[arg(long, value_name = "RECORD")]
    pub supersedes: Option<RecordId>,
    /// For a phase record: a member who is present, and their role (chair, secretary or member). Name the member as for
    /// --by, or by key id.
    #[arg(long = "role", value_name = "ROLE=NAME|KEY", value_parser = parse_role)]
    pub roles: Vec<(u8, String)>,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

/// Parses `ROLE=KEY` into the role's number and the member who has it.
fn parse_role(text: &str) -> Result<(u8, String), String> {
    let (name, key) = text.split_once('=').ok_or("expected ROLE=KEY")?;
    let place = MEMBER_ROLES.iter().position(|role| *role == name);
    let place = place.ok_or_else(|| format!("{name:?} is no role, but {}", MEMBER_ROLES.join(", ")))?;
    // Three roles, numbered from 1.
    Ok((place as u8 + 1, key.to_owned()))
}

#[derive(Debug, Default, Clone, Copy, Args)]
pub struct CountersOptions {
    /// Voters identified for the home constituency's ballot.
    #[arg(long, default_value_t = 0)]
    pub identified_local: u32,
    /// Voters identified for another constituency's ballot.
    #[arg(long, default_value_t = 0)]
    pub identified_remote: u32,
    /// Number of voter identification slips kept at the unit.
    #[arg(long, default_value_t = 0)]
    pub slips: u32,
    /// Number of voters' signatures on the paper roll.
    #[arg(long, default_value_t = 0)]
    pub signatures: u32,
    /// Ballots printed for the home constituency.
    #[arg(long, default_value_t = 0)]
    pub printed_own: u32,
    /// Ballots printed for other constituencies.
    #[arg(long, default_value_t = 0)]
    pub printed_other: u32,
    /// Printed ballots spoiled and replaced.
    #[arg(long, default_value_t = 0)]
    pub spoiled: u32,
    /// Ballots accepted by the scanner.
    #[arg(long, default_value_t = 0)]
    pub scanned: u32,
}

#[derive(Debug, Args)]
pub struct FiguresOptions {
    /// The form's code. Default: the election's only form.
    #[arg(long)]
    pub form: Option<String>,
    /// The form's version.
    #[arg(long, default_value_t = 1)]
    pub form_version: u32,
    /// A line of the form. Repeat for every line, in any order.
    #[arg(long = "line", value_name = "CODE=FIGURE", value_parser = parse_line)]
    pub lines: Vec<(String, u64)>,
    /// All lines at once, in the form's order.
    #[arg(long = "lines", value_name = "N,N,…", value_delimiter = ',', conflicts_with = "lines")]
    pub in_order: Vec<u64>,
    /// The home constituency's counts in ballot order: candidates, against all, invalid.
    #[arg(long = "counts", value_name = "N,N,…", value_delimiter = ',')]
    pub counts: Vec<u64>,
    /// A member who dissents from the figures. Give a name or public key, as for --by, or a key id.
    #[arg(long, value_name = "NAME|KEY")]
    pub dissenting: Vec<String>,
    /// A scan of the paper original; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub scan: Option<PathBuf>,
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
pub enum DayRecord {
    /// Open the polls at a unit and record the zero report.
    Open {
        /// Number of voters on the station's copy of the roll.
        #[arg(long)]
        list_total: u32,
        /// Serial numbers of the equipment in use.
        #[arg(long = "equipment")]
        equipment: Vec<String>,
        /// The numbers on the physical seals that were applied.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Pause voting.
    Suspend {
        /// The numbers on the physical seals that were applied.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Resume voting after a pause or in a unit that was closed too early.
    Resume {
        /// The numbers on the physical seals that were found in place.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Record that the connection is lost; identifications will be reported later.
    OfflineStart,
    /// Record that the connection is restored.
    OfflineEnd,
    /// Record that the mobile box has left the station.
    BoxOut {
        /// The numbers on the physical seals that were applied.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Record that the mobile box has returned.
    BoxIn {
        /// The numbers on the physical seals that were found in place.
        #[arg(long = "seal")]
        seals: Vec<String>,
    },
    /// Record the replacement of a piece of equipment.
    Replace {
        /// Serial number of the old equipment.
        old: String,
        /// Serial number of the new equipment.
        new: String,
    },
    /// Record a unit's current counts of voters and ballots while the polls are open.
    Balance {
        #[command(flatten)]
        counters: CountersOptions,
        /// Number of voters on the roll.
        #[arg(long)]
        list_total: u32,
    },
    /// Close the polls at a unit and record the final report.
    Close {
        #[command(flatten)]
        counters: CountersOptions,
        /// Number of voters on the roll.
        #[arg(long)]
        list_total: u32,
        /// The device's digest of the machine protocol, which is submitted after the embargo.
        #[arg(long)]
        protocol_digest: Option<Digest>,
    },
    /// Close a unit whose members cannot do so. The commission signs alone.
    CloseUnit {
        /// Why the members cannot close the unit themselves.
        #[arg(long, value_parser = closure_reasons())]
        reason: ClosureReason,
    },
    /// Record that an identified voter received no ballot. Two members sign.
    Void {
        /// The record id of the voter's identification.
        target: RecordId,
        /// A ballot was printed but not issued.
        #[arg(long)]
        printed: bool,
    },
    /// Commit to a batch of scanned ballots without revealing the counts. The scanner's key signs.
    Batch {
        /// The batch number, counting from 1 without gaps.
        #[arg(long, value_name = "N")]
        number: u32,
        /// Mark this as the scanner's last batch of ballots.
        #[arg(long)]
        last: bool,
        /// A file with the counts of all batches so far. Each line has a batch, a constituency and the counts by
        /// position.
        #[arg(long, value_name = "FILE")]
        counts: PathBuf,
        #[command(flatten)]
        reading: Box<TableOptions>,
        /// The unit's secret seed file, created by `tamga record seed`.
        #[arg(long, value_name = "FILE")]
        seed: PathBuf,
        /// The unit's part: a secret file that opens its cells. It is created with the first batch and updated with
        /// each later one.
        #[arg(long, value_name = "FILE")]
        part: PathBuf,
    },
    /// Reveal a unit's machine count for its home constituency. The unit's members sign. The command audits the ledger
    /// first.
    Opening {
        /// The unit's part: the secret file that opens its cells. It must include the last batch of ballots.
        #[arg(long, value_name = "FILE")]
        part: PathBuf,
    },
    /// Draft a unit's protocol. Its hard control relations must hold, unless it is transcribed from paper.
    Protocol(ProtocolOptions),
    /// Draft a new proof of a recorded protocol's hidden counts, for example when a holder's share is invalid.
    Proof(ProofOptions),
    /// Announce a signed protocol whose embargo was extended after it had been drafted, so that its QR code says when
    /// it will appear.
    Notice {
        /// The protocol's record id.
        #[arg(long, value_name = "RECORD")]
        protocol: RecordId,
    },
    /// State whether a unit has a scanner, that its scanner has failed, or that a mobile box was not used.
    Setup {
        /// The unit's setup. The central or a territorial commission signs `scanner` and `no-scanner`; the unit's
        /// members sign `scanner-failed` and `unused`.
        #[arg(value_parser = setups())]
        setup: Setup,
    },
    /// Draft a territory's summary table from the audited ledger.
    TerritoryTable {
        /// The territory's number.
        #[arg(long, value_name = "N")]
        territory: u32,
        /// The form's code, if the election has several.
        #[arg(long, value_name = "CODE")]
        form: Option<String>,
    },
    /// Record a statement on a protocol by an observer, a member or an organisation.
    Countersign {
        /// What the signer states: that they agree with the protocol, hold a copy or were refused one, or that it was
        /// not posted.
        #[arg(value_parser = findings())]
        finding: CountersignFinding,
        /// The record id of the protocol that the statement is about.
        #[arg(long, value_name = "RECORD")]
        target: Option<RecordId>,
        /// A form line as it appears on your copy of the protocol.
        #[arg(long = "line", value_name = "CODE=FIGURE", value_parser = parse_line)]
        lines: Vec<(String, u64)>,
        /// The home constituency's vote counts in ballot order, as they appear on your copy of the protocol.
        #[arg(long, value_name = "N,N,…", value_delimiter = ',')]
        counts: Vec<u64>,
        /// A photograph that supports the statement; its BLAKE3 digest is recorded.
        #[arg(long, value_name = "FILE")]
        photo: Option<PathBuf>,
    },
    /// Draft a constituency's or the national summary table.
    Table {
        #[command(flatten)]
        figures: FiguresOptions,
        /// The protocols or tables to add up.
        #[arg(long = "source-record", required = true, value_name = "RECORD")]
        sources: Vec<RecordId>,
    },
    /// Record a custody event for a piece of equipment. Two people sign.
    Custody(CustodyEventOptions),
    /// Seal a stage of the election, as the commission. First audits the ledger and lists what is still missing.
    Seal {
        /// The stage to seal.
        #[arg(value_parser = stages())]
        stage: Stage,
        /// Seal the stage without asking, even if this prevents missing records from ever being added.
        #[arg(long)]
        yes: bool,
    },
}

fn stages() -> impl TypedValueParser<Value = Stage> {
    one_of([
        (PossibleValue::new("roll").help("The voter roll is complete; stations can open"), Stage::Roll),
        (PossibleValue::new("voting").help("Voting has ended at all stations"), Stage::Voting),
        (PossibleValue::new("results").help("The results are final"), Stage::Results),
        (PossibleValue::new("archive").help("The election is over"), Stage::Archive),
    ])
}

#[derive(Debug, Args)]
pub struct ProtocolOptions {
    #[command(flatten)]
    pub figures: FiguresOptions,
    /// The source of the protocol's figures: machine count, hand count, recount or a transcribed paper protocol.
    #[arg(long, default_value = "hand", value_parser = protocol_bases())]
    pub basis: ProtocolBasis,
    /// Another constituency's counts, which are committed but stay hidden.
    #[arg(long = "remote", value_name = "CONSTITUENCY=N,N,…", value_parser = parse_remote)]
    pub remote: Vec<(u32, Vec<u64>)>,
    /// The unit's seed, from which the commitments' blinding factors are derived: 64 hexadecimal digits. Anyone who has
    /// it can open the commitments.
    #[arg(long, value_name = "FILE")]
    pub seed: Option<PathBuf>,
    /// Physical seals on the packed ballots.
    #[arg(long = "seal")]
    pub seals: Vec<String>,
    /// A member who is present, named as for --by or by key id.
    #[arg(long, value_name = "NAME|KEY")]
    pub present: Vec<String>,
    /// The reason for a correction: 1 arithmetic error, 2 figure in the wrong line, 3 recount, 4 decision of a
    /// commission or court, 5 illegible paper, 6 lost opening, 7 other.
    #[arg(long, default_value_t = 0)]
    pub explanation: u32,
}

#[derive(Debug, Args)]
pub struct ProofOptions {
    /// The hidden counts of one constituency, exactly as they were given for the protocol.
    #[arg(long = "remote", required = true, value_name = "CONSTITUENCY=N,N,…", value_parser = parse_remote)]
    pub remote: Vec<(u32, Vec<u64>)>,
    /// The seed with which the protocol was drafted.
    #[arg(long, value_name = "FILE")]
    pub seed: PathBuf,
}

fn setups() -> impl TypedValueParser<Value = Setup> {
    one_of([
        ("scanner", Setup::Scanner),
        ("no-scanner", Setup::NoScanner),
        ("scanner-failed", Setup::ScannerFailed),
        ("unused", Setup::Unused),
    ])
}

fn closure_reasons() -> impl TypedValueParser<Value = ClosureReason> {
    one_of([
        (PossibleValue::new("connection").help("The unit has no connection"), ClosureReason::Connection),
        (PossibleValue::new("equipment").help("The unit's equipment has failed or is lost"), ClosureReason::Equipment),
        (
            PossibleValue::new("members").help("Too few members are present, or their keys are lost"),
            ClosureReason::Members,
        ),
        (PossibleValue::new("danger").help("People were in danger"), ClosureReason::Danger),
        (
            PossibleValue::new("decision").help("A commission or a court ordered the unit to close"),
            ClosureReason::Decision,
        ),
        (PossibleValue::new("other").help("Another reason"), ClosureReason::Other),
    ])
}

fn protocol_bases() -> impl TypedValueParser<Value = ProtocolBasis> {
    one_of([
        ("machine", ProtocolBasis::Machine),
        ("hand", ProtocolBasis::Hand),
        ("recount", ProtocolBasis::Recount),
        ("transcribed", ProtocolBasis::Transcribed),
    ])
}

fn findings() -> impl TypedValueParser<Value = CountersignFinding> {
    one_of([
        ("assent", CountersignFinding::Assent),
        ("copy", CountersignFinding::Copy),
        ("copy-refused", CountersignFinding::CopyRefused),
        ("not-posted", CountersignFinding::NotPosted),
    ])
}

#[derive(Debug, Args)]
pub struct CustodyEventOptions {
    /// The event: enter, seal, unseal, store, move, hand-over, check, deploy, take-back, lose, find, retire.
    #[arg(value_parser = parse_event)]
    pub event: CustodyEvent,
    /// The equipment's serial number.
    #[arg(long)]
    pub serial: String,
    /// The kind of equipment: device, printer, scanner, modem, box, mobile-box, key-carrier, other.
    #[arg(long, value_parser = parse_item)]
    pub item: EquipmentKind,
    /// The numbers on the physical seals that were applied to the equipment or found on it.
    #[arg(long = "seal")]
    pub seals: Vec<String>,
    /// For hand-over: the person handing over, named as for --by or by key id.
    #[arg(long, value_name = "NAME|KEY")]
    pub from: Option<String>,
    /// For a `hand-over` event: the person who receives the equipment.
    #[arg(long, value_name = "NAME|KEY")]
    pub to: Option<String>,
    /// For check: a checklist item that passed (power, battery, clock, software, connection, paper, reader,
    /// counters-zero), or all.
    #[arg(long = "holds", value_name = "POINT")]
    pub holds: Vec<String>,
    /// The place where the equipment is stored.
    #[arg(long = "store", value_name = "NAME", default_value = "")]
    pub store: String,
    /// For an `enter` event: the key of the device or scanner that is added to the inventory.
    #[arg(long, value_name = "NAME|KEY")]
    pub key: Option<String>,
}

/// Finds the value in `all` that serialises to the JSON string `text`.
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
