//! The moves that a story is made of, and how they read.
//!
//! Every move can be made in every state, if only without effect. So a story stays playable when moves are removed.

use crate::scenario::Order;
use itertools::Itertools as _;
use std::fmt;
use tamga_ledger::kinds::{AuditMethod, Basis, HolderClass, Phase, Setup, Stage};
use tamga_ledger::record::{Scope, UnitId};

/// Ballots by position: five candidates, "against all" and invalid. A candidate who is not on the ballot has 0.
pub(crate) type Counts = [u64; 7];
pub(crate) const AGAINST_ALL: usize = 5;
pub(crate) const INVALID: usize = 6;

pub(crate) fn size(counts: &Counts) -> u64 {
    counts.iter().sum()
}

pub(crate) fn add(first: Counts, second: Counts) -> Counts {
    std::array::from_fn(|position| first[position] + second[position])
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route {
    Online,
    Offline,
    /// The voter signs the printed list, and the ledger never hears of it.
    Paper,
}

/// Voters from one roll who come to one unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Visit {
    pub(crate) unit: UnitId,
    pub(crate) home: u32,
    pub(crate) ballots: Counts,
    /// The number of further voters, who take their ballot away.
    pub(crate) taken_away: u64,
    pub(crate) route: Route,
    pub(crate) is_scanned: bool,
}

/// A difference between true figures and those that are signed. Positions are indexes into [`Counts`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Edit {
    /// The line for signatures has this value.
    Line(u64),
    /// The line for signatures equals the number of ballots stated.
    LineOfBallots,
    Swap(usize, usize),
    Set(usize, u64),
    /// Ballots are added to the cell of a constituency, which need not be the unit's own.
    Add {
        constituency: u32,
        position: usize,
        ballots: u64,
    },
    /// The lines do not add up, which breaks a hard control relation.
    WrongSum,
    /// The unit's own cell is hidden whatever its size.
    Hide,
    /// Two positions are swapped in the cells that the station does not show.
    SwapRemote(usize, usize),
    /// The cells that the station does not show are left blank.
    BlankRemote,
    /// The protocol is an ordinary one, although a recount is ordered.
    IgnoreOrder,
    /// The hidden cells get new blinding factors, because the signers lack the station's seed.
    NewSeed,
}

/// The counts of a summary table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Table {
    True,
    Mistyped,
    /// The sums are taken from the paper protocols, including counts that the ledger hides.
    WithHiddenCounts,
}

/// A decision of the commission or a court.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    Annul(Scope),
    Recount(Scope),
    Strike {
        constituency: u32,
        candidate: u32,
    },
    Withdraw {
        constituency: u32,
        candidate: u32,
    },
    Lot {
        constituency: u32,
        order: Order,
    },
    Extend(u32),
    /// Orders a further sum of this constituency's hidden cells.
    OpenSum(u32),
    /// Cancels a recorded act, counted back from the latest, which is 0.
    Cancel(usize),
    Suspend(usize),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Move {
    Open(UnitId),
    /// An offline station's opening report arrives behind its printed protocol.
    OpenLate(UnitId),
    DeclareUnused(UnitId),
    Vote(Visit),
    /// The voters are served, but a slow cluster recovery loses their admissions.
    Recover(Visit),
    /// These ballots are cast for a constituency at other stations, on a ledger of protocols.
    VoteRemotely(u32, Counts),
    /// The station's computer sends the admissions of the voters whom it served on paper.
    DeliverAdmissions(UnitId),
    ConfirmAdmissions(UnitId),
    /// One record of each kind that an ordinary story lacks.
    FileRoutineRecords,
    ScannerFails(UnitId),
    /// Sends the last batch and the closing report, perhaps with a mistyped number of signatures.
    Close {
        unit: UnitId,
        signatures: Option<u32>,
    },
    ShowScanner(UnitId),
    File {
        unit: UnitId,
        typos: Vec<Edit>,
    },
    PublishMachine(UnitId, Vec<Edit>),
    PublishRemote {
        constituency: u32,
        basis: Basis,
        typos: Vec<Edit>,
    },
    ConfirmRemote(u32),
    HoldConfirmations,
    HoldMistakenCopy(UnitId),
    SubmitHeld,
    CopyInParts(UnitId),
    /// The members correct a protocol that was never sent, and somebody submits the correction.
    CorrectUnsent(UnitId),
    Export {
        export: crate::world::Export,
        by_daily_key: bool,
    },
    /// A member names a scan of the protocol in force.
    Scan(UnitId),
    Prove(UnitId),
    /// The members sign and print a protocol, but do not send it. With `is_correction`, it corrects another such one.
    Print {
        unit: UnitId,
        typos: Vec<Edit>,
        is_correction: bool,
    },
    /// Somebody submits the unit's unsent printout.
    SubmitPrintout(UnitId),
    Transcribe(UnitId, Vec<Edit>),
    RaiseCapacity(UnitId),
    Confirm(UnitId),
    LoseKeys {
        station: u32,
        keys: usize,
        replaced_by_members: bool,
    },
    Copy(UnitId),
    /// An observer's copy adds up the station's room and its mobile box.
    CopyStation(u32),
    /// The commission signs a constituency's summary table.
    Summarise(u32, Table),
    /// The moves that follow belong to a second round, which takes over the keys.
    SecondRound,
    Act {
        decision: Decision,
        delay_days: u64,
        by_quorum: bool,
    },
    WaitForEvening,
    WaitDays(u64),
    EndVoting,
    /// `absent` is a holder's number, or 0. `is_forced` means that the holders continue despite their tool's warnings.
    Release {
        absent: u8,
        is_forced: bool,
    },
    PlanAudit(u32),
    /// A plan with a method, which becomes a plain one under version 4. With `covers_all`, it includes the other
    /// constituency if it can.
    PlanBettingAudit {
        constituency: u32,
        method: AuditMethod,
        covers_all: bool,
    },
    /// An honest board counts a unit for the latest plan, and makes a typing error.
    Miscount(UnitId, Edit),
    CountAudit,
    CountAgain(UnitId),
    Seal(Stage),
    Misuse {
        record: Misuse,
        times: u32,
    },
}

/// A record that the dishonest party signs with the most suitable keys that it holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Misuse {
    Admit {
        unit: UnitId,
        home: u32,
        voters: u32,
        is_online: bool,
    },
    Void(UnitId),
    Report(UnitId, Phase),
    Setup(UnitId, Setup),
    Batch(UnitId, Counts),
    File(UnitId, Vec<Edit>),
    /// `victim` is the holder who gets a bad share, or 0.
    Prove {
        unit: UnitId,
        victim: u8,
    },
    Register {
        unit: UnitId,
        class: HolderClass,
        keys: usize,
    },
    Replace {
        station: u32,
        keys: usize,
    },
    /// Enrols its own members and computer for a mobile box, and opens it.
    EnrolBox(UnitId),
    Revoke(u32),
    Act {
        decision: Decision,
        delay_days: u64,
    },
    Vouch(UnitId),
    CloseUnit(UnitId),
    Seal(Stage),
    Copy(UnitId, Counts),
    Case(UnitId),
    Propose,
    Approve,
    Sum {
        is_false: bool,
    },
    Complain(UnitId),
    AuditCount(Vec<Edit>),
    /// Signs audit counts that copy the protocols, for units that the party's board was not sent to.
    CountOthers,
}

impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Line(value) => write!(f, "{value} signatures"),
            Self::LineOfBallots => write!(f, "as many signatures as ballots"),
            Self::Swap(first, second) => write!(f, "positions {} and {} swapped", first + 1, second + 1),
            Self::Set(position, value) => write!(f, "{value} for position {}", position + 1),
            Self::Add { constituency, position, ballots } => {
                write!(f, "{ballots} more for position {} of constituency {constituency}", position + 1)
            }
            Self::WrongSum => write!(f, "lines that do not add up"),
            Self::SwapRemote(first, second) => write!(f, "remote positions {} and {} swapped", first + 1, second + 1),
            Self::BlankRemote => write!(f, "its remote cells blank"),
            Self::IgnoreOrder => write!(f, "no regard to a recount order"),
            Self::NewSeed => write!(f, "a new seed"),
            Self::Hide => write!(f, "its own counts hidden"),
        }
    }
}

fn describe_place(scope: Scope) -> String {
    match scope {
        Scope::Election => "the election".to_owned(),
        Scope::Constituency(number) => format!("constituency {number}"),
        Scope::Station(number) => format!("station {number}"),
        Scope::Unit(unit) => format!("unit {unit:?}"),
    }
}

fn describe_edits(edits: &[Edit]) -> String {
    if edits.is_empty() { String::new() } else { format!(", with {}", edits.iter().join(" and ")) }
}

pub(crate) fn describe_act(decision: Decision, delay_days: u64) -> String {
    let effect = match decision {
        Decision::Annul(scope) => format!("annuls {}", describe_place(scope)),
        Decision::Recount(scope) => format!("orders a recount of {}", describe_place(scope)),
        Decision::Strike { constituency, candidate } => {
            format!("strikes out candidate {candidate} of constituency {constituency}")
        }
        Decision::Withdraw { constituency, candidate } => {
            format!("records that candidate {candidate} of constituency {constituency} withdraws")
        }
        Decision::Lot { constituency, order } => format!("records the lot {order:?} in constituency {constituency}"),
        Decision::Extend(station) => format!("extends voting at station {station}"),
        Decision::OpenSum(constituency) => format!("orders a further sum in constituency {constituency}"),
        Decision::Cancel(back) => format!("cancels act {} from the end", back + 1),
        Decision::Suspend(back) => format!("suspends act {} from the end", back + 1),
    };
    if delay_days == 0 { effect } else { format!("{effect}, with effect in {delay_days} days") }
}

impl fmt::Display for Visit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let route = match self.route {
            Route::Online => "online",
            Route::Offline => "offline",
            Route::Paper => "on paper",
        };
        write!(f, "Unit {:?} serves voters of station {} {route}, who cast {:?}", self.unit, self.home, self.ballots)?;
        if !self.is_scanned {
            write!(f, " past the scanner")?;
        }
        if self.taken_away > 0 {
            write!(f, "; {} more take their ballot away", self.taken_away)?;
        }
        Ok(())
    }
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Open(unit) => write!(f, "Unit {unit:?} opens"),
            Self::OpenLate(unit) => write!(f, "Unit {unit:?}'s opening report arrives late"),
            Self::DeclareUnused(unit) => write!(f, "Unit {unit:?} is declared unused"),
            Self::Vote(visit) => visit.fmt(f),
            Self::Recover(visit) => write!(f, "{visit}; a slow cluster recovery loses their admissions"),
            Self::VoteRemotely(number, ballots) => write!(f, "Remote voters of constituency {number} cast {ballots:?}"),
            Self::DeliverAdmissions(unit) => write!(f, "Unit {unit:?}'s unsent admissions arrive"),
            Self::ConfirmAdmissions(unit) => write!(f, "Two organisations confirm unit {unit:?}'s late admissions"),
            Self::FileRoutineRecords => write!(f, "Routine records are filed"),
            Self::PublishMachine(unit, typos) => {
                write!(f, "The commission files unit {unit:?}'s machine protocol{}", describe_edits(typos))
            }
            Self::PublishRemote { constituency, basis, typos } => {
                write!(f, "Constituency {constituency} gets a remote total by {basis:?}{}", describe_edits(typos))
            }
            Self::HoldConfirmations => write!(f, "Unchallenged protocols are confirmed unseen, and the acts held back"),
            Self::HoldMistakenCopy(unit) => write!(f, "A copy of unit {unit:?} repeats its protocol, and is delayed"),
            Self::SubmitHeld => write!(f, "The records that were held back are submitted"),
            Self::CopyInParts(unit) => {
                write!(f, "Unit {unit:?}'s true voters are copied, and then its published counts")
            }
            Self::ConfirmRemote(number) => write!(f, "Constituency {number}'s remote total is confirmed if it is true"),
            Self::ScannerFails(unit) => write!(f, "The scanner of unit {unit:?} fails"),
            Self::Export { export, by_daily_key } => {
                write!(f, "{export}{}", [", by a daily key", ""][usize::from(!by_daily_key)])
            }
            Self::Close { unit, signatures: None } => write!(f, "Unit {unit:?} closes"),
            Self::Close { unit, signatures: Some(typed) } => {
                write!(f, "Unit {unit:?} closes, typing {typed} signatures")
            }
            Self::ShowScanner(unit) => write!(f, "Unit {unit:?} sends its scanner's counts"),
            Self::File { unit, typos } => write!(f, "Unit {unit:?} files its protocol{}", describe_edits(typos)),
            Self::CorrectUnsent(unit) => write!(f, "Unit {unit:?} files a correction of a protocol that it never sent"),
            Self::Scan(unit) => write!(f, "Unit {unit:?} files a scan of its protocol"),
            Self::Prove(unit) => write!(f, "Unit {unit:?}'s hidden cells are proven"),
            Self::Print { unit, typos, is_correction } => {
                let subject = if *is_correction { "a correction of an unsent protocol" } else { "a protocol" };
                write!(f, "Unit {unit:?} only prints {subject}{}", describe_edits(typos))
            }
            Self::SubmitPrintout(unit) => write!(f, "Somebody submits unit {unit:?}'s printout"),
            Self::Transcribe(unit, typos) => {
                write!(f, "Two organisations transcribe unit {unit:?}{}", describe_edits(typos))
            }
            Self::CopyStation(station) => write!(f, "An observer organisation files one copy for station {station}"),
            Self::Summarise(number, table) => write!(f, "Constituency {number} gets a summary table: {table:?}"),
            Self::SecondRound => write!(f, "A second round begins"),
            Self::RaiseCapacity(unit) => {
                write!(f, "Two organisations raise unit {unit:?}'s capacity to its true ballots")
            }
            Self::Confirm(unit) => write!(f, "Two organisations confirm unit {unit:?}'s protocol if it is true"),
            Self::LoseKeys { station, keys, replaced_by_members } => {
                let signers = if *replaced_by_members { "the other members" } else { "two organisations" };
                write!(f, "Station {station} loses {keys} members' keys, and {signers} replace them")
            }
            Self::Copy(unit) => write!(f, "An observer organisation files its true copy of unit {unit:?}"),
            Self::Act { decision, delay_days, by_quorum } => {
                let issuer = if *by_quorum { "A court" } else { "The commission" };
                write!(f, "{issuer} lawfully {}", describe_act(*decision, *delay_days))
            }
            Self::WaitForEvening => write!(f, "The polls close"),
            Self::WaitDays(days) => write!(f, "{days} days pass"),
            Self::EndVoting => write!(f, "The remaining units are closed, and voting is sealed"),
            Self::Release { absent, is_forced } => {
                write!(f, "The holders release the totals{}", if *is_forced { " despite any warning" } else { "" })?;
                if *absent == 0 { Ok(()) } else { write!(f, ", without holder {absent}") }
            }
            Self::PlanAudit(number) => {
                write!(f, "A paper audit of constituency {number} is planned, and dice are rolled")
            }
            Self::PlanBettingAudit { constituency, method, covers_all } => {
                let others = if *covers_all { " and any other" } else { "" };
                write!(f, "A paper audit of constituency {constituency}{others} is planned with {method:?}, and rolled")
            }
            Self::Miscount(unit, slip) => write!(f, "An honest board counts unit {unit:?}, but types {slip}"),
            Self::CountAudit => write!(f, "Honest boards count every remaining unit"),
            Self::CountAgain(unit) => write!(f, "Another honest board counts unit {unit:?} again"),
            Self::Seal(stage) => write!(f, "The {stage:?} seal is signed"),
            Self::Misuse { record, times: 1 } => write!(f, "The dishonest party {record}"),
            Self::Misuse { record, times } => write!(f, "{times} times, the dishonest party {record}"),
        }
    }
}

impl fmt::Display for Misuse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Admit { unit, home, voters, is_online } => {
                let route = if *is_online { "online" } else { "offline" };
                write!(f, "admits {voters} absent voters of station {home} at unit {unit:?}, {route}")
            }
            Self::Void(unit) => write!(f, "voids an admission at unit {unit:?}"),
            Self::Report(unit, phase) => write!(f, "reports {phase:?} for unit {unit:?}, with zero counters"),
            Self::Setup(unit, setup) => write!(f, "declares {setup:?} for unit {unit:?}"),
            Self::Batch(unit, counts) => write!(f, "sends the scanner batch {counts:?} for unit {unit:?}"),
            Self::File(unit, edits) => write!(f, "files a protocol for unit {unit:?}{}", describe_edits(edits)),
            Self::Prove { unit, victim: 0 } => write!(f, "proves unit {unit:?}'s hidden cells"),
            Self::Prove { unit, victim } => {
                write!(f, "proves unit {unit:?}'s cells, with a bad share for holder {victim}")
            }
            Self::Register { unit, class, keys } => write!(f, "registers {keys} {class:?} keys for unit {unit:?}"),
            Self::Replace { station, keys } => {
                write!(f, "replaces {keys} members' keys of station {station} with its own")
            }
            Self::EnrolBox(unit) => write!(f, "enrols its own keys for unit {unit:?}, and opens it"),
            Self::Revoke(station) => write!(f, "revokes the members' keys of station {station}"),
            Self::Act { decision, delay_days } => f.write_str(&describe_act(*decision, *delay_days)),
            Self::Vouch(unit) => {
                write!(f, "raises unit {unit:?}'s capacity and confirms its protocol, without a cosigner")
            }
            Self::CloseUnit(unit) => write!(f, "closes unit {unit:?}"),
            Self::Seal(stage) => write!(f, "signs the {stage:?} seal"),
            Self::Copy(unit, counts) => write!(f, "files the copy {counts:?} of unit {unit:?}"),
            Self::Case(unit) => write!(f, "opens a case about unit {unit:?}"),
            Self::Propose => write!(f, "proposes releases"),
            Self::Approve => write!(f, "approves the proposed releases"),
            Self::Sum { is_false } => write!(f, "sends {} sums", if *is_false { "false" } else { "its" }),
            Self::Complain(unit) => write!(f, "complains about unit {unit:?}'s shares"),
            Self::AuditCount(edits) => write!(f, "signs its audit count{}", describe_edits(edits)),
            Self::CountOthers => write!(f, "signs audit counts that copy other units' protocols"),
        }
    }
}
