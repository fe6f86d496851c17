//! Options for the records of election day, from a unit's opening to the stage seals.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{ScopeOptions, SourceOptions};
use crate::support::table_options::TableOptions;
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{ClosureReason, CustodyEvent, EquipmentKind, Setup, Stage};
use tamga_ledger::kinds::{CountersignFinding, ProtocolBasis};

#[derive(Debug)]
pub struct SeedOptions {
    pub out: PathBuf,
}

/// The options that all records of election day share.
#[derive(Debug)]
pub struct DayCommonOptions {
    pub place: SourceOptions,
    pub by: Vec<String>,
    pub numbering: NumberingOptions,
    pub about: ScopeOptions,
    pub supersedes: Option<RecordId>,
    pub roles: Vec<(u8, String)>,
    pub out: PathBuf,
}

#[derive(Debug, Default, Clone, Copy)]
pub struct CountersOptions {
    pub identified_local: u32,
    pub identified_remote: u32,
    pub slips: u32,
    pub signatures: u32,
    pub printed_own: u32,
    pub printed_other: u32,
    pub spoiled: u32,
    pub scanned: u32,
}

#[derive(Debug)]
pub struct FiguresOptions {
    pub form: Option<String>,
    pub form_version: u32,
    pub lines: Vec<(String, u64)>,
    pub in_order: Vec<u64>,
    pub counts: Vec<u64>,
    pub dissenting: Vec<String>,
    pub scan: Option<PathBuf>,
}

#[derive(Debug)]
pub enum DayRecord {
    Open {
        list_total: u32,
        equipment: Vec<String>,
        seals: Vec<String>,
    },
    Suspend {
        seals: Vec<String>,
    },
    Resume {
        seals: Vec<String>,
    },
    OfflineStart,
    OfflineEnd,
    BoxOut {
        seals: Vec<String>,
    },
    BoxIn {
        seals: Vec<String>,
    },
    Replace {
        old: String,
        new: String,
    },
    Balance {
        counters: CountersOptions,
        list_total: u32,
    },
    Close {
        counters: CountersOptions,
        list_total: u32,
        protocol_digest: Option<Digest>,
    },
    CloseUnit {
        reason: ClosureReason,
    },
    Void {
        target: RecordId,
        printed: bool,
    },
    Batch {
        number: u32,
        last: bool,
        counts: PathBuf,
        reading: Box<TableOptions>,
        seed: PathBuf,
        part: PathBuf,
    },
    Opening {
        part: PathBuf,
    },
    Protocol(ProtocolOptions),
    Proof(ProofOptions),
    Notice {
        protocol: RecordId,
    },
    Setup {
        setup: Setup,
    },
    TerritoryTable {
        territory: u32,
        form: Option<String>,
    },
    Countersign {
        finding: CountersignFinding,
        target: Option<RecordId>,
        lines: Vec<(String, u64)>,
        counts: Vec<u64>,
        photo: Option<PathBuf>,
    },
    Table {
        figures: FiguresOptions,
        sources: Vec<RecordId>,
    },
    Custody(CustodyEventOptions),
    Seal {
        stage: Stage,
        yes: bool,
    },
}

#[derive(Debug)]
pub struct ProtocolOptions {
    pub figures: FiguresOptions,
    pub basis: ProtocolBasis,
    pub remote: Vec<(u32, Vec<u64>)>,
    pub seed: Option<PathBuf>,
    pub seals: Vec<String>,
    pub present: Vec<String>,
    pub explanation: u32,
}

#[derive(Debug)]
pub struct ProofOptions {
    pub remote: Vec<(u32, Vec<u64>)>,
    pub seed: PathBuf,
}

#[derive(Debug)]
pub struct CustodyEventOptions {
    pub event: CustodyEvent,
    pub serial: String,
    pub item: EquipmentKind,
    pub seals: Vec<String>,
    pub from: Option<String>,
    pub to: Option<String>,
    pub holds: Vec<String>,
    pub store: String,
    pub key: Option<String>,
}
