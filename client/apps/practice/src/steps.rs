//! The steps of a round: their order, whose turn each is, how the ledger shows that it is done, and how it is played.

use crate::commissions::{self, has_current_table, open_cases};
use crate::founding::{HOUR_MS, MINUTE_MS};
use crate::people::{DISTRICT_TERRITORY, OWN_STATION, SCANNER_STATION, UNIVERSITY};
use crate::roles::{Role, Trouble};
use crate::round::Round;
use crate::station::Station;
use crate::{Practice, StepResult, ballots, block_on, for_each_at_once, paper_audit};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use tamga_device::DeliveryStage;
use tamga_ledger::kinds::Stage;
use tamga_ledger::state::State;

/// The number of groups in which the voters come: one before each announcement of the turnout.
const WAVES: usize = 6;
/// How long after its closing time a station closes. It holds its protocol back for a minute after the embargo.
const AFTER_CLOSING_MS: u64 = 2 * MINUTE_MS;

/// A part of the day. Each but the first is started by a button.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Phase {
    #[default]
    Ready,
    Open,
    Close,
    Count,
}

/// A step of a round. The variants are in the order in which they are played.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Step {
    OthersOpen,
    OwnOpening,
    MorningVoters,
    EveningVoters,
    VendorScanner,
    OthersClose,
    OwnClosing,
    ExtendedClose,
    VendorProtocol,
    OthersCount,
    OwnProtocol,
    Delivery,
    VotingSeal,
    Confirmations,
    DistrictCases,
    CentralCases,
    Release,
    DistrictTable,
    RegionalTables,
    AuditPlan,
    BoardCount,
    OtherBoards,
    ResultsSeal,
}

impl Step {
    const ALL: [Self; 23] = [
        Self::OthersOpen,
        Self::OwnOpening,
        Self::MorningVoters,
        Self::EveningVoters,
        Self::VendorScanner,
        Self::OthersClose,
        Self::OwnClosing,
        Self::ExtendedClose,
        Self::VendorProtocol,
        Self::OthersCount,
        Self::OwnProtocol,
        Self::Delivery,
        Self::VotingSeal,
        Self::Confirmations,
        Self::DistrictCases,
        Self::CentralCases,
        Self::Release,
        Self::DistrictTable,
        Self::RegionalTables,
        Self::AuditPlan,
        Self::BoardCount,
        Self::OtherBoards,
        Self::ResultsSeal,
    ];

    /// Returns the step that follows `last`, or the first one.
    pub(crate) fn after(last: Option<Self>) -> Option<Self> {
        Self::ALL.into_iter().find(|step| Some(*step) > last)
    }

    pub(crate) fn phase(self) -> Phase {
        match self {
            step if step < Self::EveningVoters => Phase::Open,
            step if step < Self::VendorProtocol => Phase::Close,
            _ => Phase::Count,
        }
    }

    /// Returns the roles for which this step waits, each with the page on which it is done. If a person has taken
    /// several of them, the first one counts.
    pub(crate) const fn roles(self) -> &'static [(Role, &'static str)] {
        match self {
            Self::OwnOpening | Self::OwnClosing => &[(Role::Station, "/day")],
            Self::OwnProtocol => &[(Role::Station, "/protocol")],
            Self::VendorScanner | Self::VendorProtocol => &[(Role::Vendor, "/stations/1002")],
            Self::VotingSeal => &[(Role::Centre, "/next")],
            Self::Release => &[(Role::Holder, "")],
            Self::DistrictCases => &[(Role::District, "/cases")],
            Self::CentralCases => &[(Role::Centre, "/cases")],
            Self::DistrictTable => &[(Role::District, "/tables")],
            Self::BoardCount => &[(Role::AuditBoard, "")],
            Self::ResultsSeal => &[(Role::Centre, "/next"), (Role::Observers, "/queue")],
            _ => &[],
        }
    }

    /// Returns whether the step's work is done, whoever did it. Steps that no person can take are always played.
    pub(crate) fn is_done(self, round: &Round, state: &State) -> bool {
        // A person may seal the results early, after which the ledger takes none of the remaining records.
        if state.seal(Stage::Results).is_some() {
            return true;
        }
        let own = &round.own_station;
        let vendors_desk = round.station(SCANNER_STATION).map(|station| &station.desk);
        match self {
            Self::VendorScanner => vendors_desk.is_none_or(|desk| desk.scanner_counts().is_some()),
            Self::VendorProtocol => vendors_desk.is_none_or(|desk| desk.day().count.is_some_and(|one| one.has_begun())),
            Self::OwnOpening => own.desk.day().has_begun(),
            Self::OwnClosing => own.desk.day().is_closed(),
            Self::OwnProtocol => own.desk.day().count.is_some_and(|count| count.is_recorded()),
            Self::VotingSeal => state.seal(Stage::Voting).is_some(),
            Self::Release => !commissions::awaits_holders(state),
            Self::DistrictCases => open_cases(state, true).is_empty(),
            Self::CentralCases => open_cases(state, false).is_empty(),
            Self::DistrictTable => has_current_table(state, DISTRICT_TERRITORY),
            Self::BoardCount => paper_audit::unit_for_person(state).is_none(),
            _ => false,
        }
    }

    /// Does the other parties' share of the step, before a person takes their turn as `role`.
    pub(crate) fn prepare_turn(self, role: Role, round: &Round, state: &State) -> StepResult {
        match self {
            Self::Release => commissions::start_release(&round.cluster, UNIVERSITY),
            Self::BoardCount => paper_audit::assign_person(round, state),
            Self::ResultsSeal if role == Role::Observers => commissions::propose_results_seal(round),
            _ => Ok(()),
        }
    }

    /// Plays the step automatically, and returns whether it is finished. If not, it is played again later.
    pub(crate) fn play(self, practice: &Practice, round: &Round, state: &State) -> StepResult<bool> {
        let cluster = &round.cluster;
        let own = &round.own_station;
        match self {
            Self::OthersOpen => {
                set_hour(practice, round, 8)?;
                for_each_at_once(&round.other_stations, Station::open_polls)?;
            }
            Self::OwnOpening => own.open_polls()?,
            Self::MorningVoters => admit_voters(practice, round, 0..WAVES / 2)?,
            Self::EveningVoters => admit_voters(practice, round, WAVES / 2..WAVES)?,
            Self::OthersClose => close_on_time(practice, round)?,
            Self::OwnClosing => own.close_polls()?,
            Self::ExtendedClose => close_extended(practice, round)?,
            Self::OthersCount => count_other_stations(practice, round)?,
            Self::OwnProtocol => return own.sign_protocol(&own.paper_counts()).map(|()| false),
            Self::Delivery => {
                let has_admissions = state.units_without_admissions().next().is_none();
                return Ok(has_admissions && round.stations().all(Station::has_delivered));
            }
            Self::VotingSeal => commissions::seal_voting(cluster)?,
            Self::Confirmations => commissions::confirm_protocols(cluster, state)?,
            Self::Release => commissions::release_totals(cluster)?,
            Self::DistrictCases => commissions::dismiss_cases(cluster, state, true)?,
            Self::CentralCases => commissions::dismiss_cases(cluster, state, false)?,
            Self::DistrictTable => commissions::sign_table(cluster, DISTRICT_TERRITORY)?,
            Self::RegionalTables => commissions::sign_regional_tables(cluster, state)?,
            Self::AuditPlan => paper_audit::plan_and_roll(cluster, &practice.progress)?,
            // The next step does this work along with the other units'.
            Self::VendorScanner | Self::VendorProtocol | Self::BoardCount => {}
            Self::OtherBoards => return paper_audit::count_pending(round, state),
            Self::ResultsSeal => commissions::seal_results(cluster)?,
        }
        Ok(true)
    }
}

/// Moves the clock forward to an hour of election day.
fn set_hour(practice: &Practice, round: &Round, hour: u64) -> StepResult {
    set_time(practice, round, round.cluster.founded.midnight_ms + hour * HOUR_MS)
}

fn set_time(practice: &Practice, round: &Round, time_ms: u64) -> StepResult {
    // A node has promised to publish each record within a minute, and a jump before that would break its promise.
    let is_cut = *practice.is_cut.borrow();
    let connected = round.stations().filter(|station| !is_cut || station.number() != OWN_STATION);
    let records = connected.flat_map(|station| station.desk.waiting());
    let judged = records.filter(|waiting| matches!(waiting.stage, DeliveryStage::Judged(_)));
    let judged: Vec<_> = judged.map(|waiting| waiting.record).collect();
    round.cluster.wait_for("the stations' records", |state| judged.iter().all(|id| state.leaf_of(id).is_some()))?;
    Ok(practice.progress.advance_clock(time_ms)?)
}

fn admit_voters(practice: &Practice, round: &Round, waves: Range<usize>) -> StepResult {
    for wave in waves {
        set_hour(practice, round, 9 + 2 * wave as u64)?;
        for_each_at_once(&round.stations().collect::<Vec<_>>(), |station| {
            if station.number() != OWN_STATION {
                return station.admit_voters(wave, WAVES);
            }
            // A person whose connection is cut decides when to work offline. Until then, their voters wait.
            if *practice.is_cut.borrow() && !station.desk.day().is_offline() {
                return Ok(());
            }
            (0..=wave).try_for_each(|waiting| station.admit_voters(waiting, WAVES))
        })?;
    }
    Ok(())
}

/// Moves the clock to just after a station's closing time.
pub(crate) fn skip_to_closing(practice: &Practice, round: &Round, station: &Station) -> StepResult {
    set_time(practice, round, station.desk.closes_ms() + AFTER_CLOSING_MS)
}

/// Closes the automatic stations whose voting no act has extended. Then moves on to the person's closing time.
fn close_on_time(practice: &Practice, round: &Round) -> StepResult {
    let own = &round.own_station;
    let closes_ms = own.desk.station().closes_ms;
    set_time(practice, round, closes_ms + AFTER_CLOSING_MS)?;
    for_each_at_once(&round.other_stations, |station| {
        block_on(station.desk.catch_up())?;
        if station.desk.closes_ms() > closes_ms { Ok(()) } else { station.close_polls() }
    })?;
    // A station whose connection is cut does not hear of an extension, and closes on time.
    if !*practice.is_cut.borrow() {
        block_on(own.desk.catch_up())?;
    }
    skip_to_closing(practice, round, own)
}

/// Closes each remaining station at its own time, because an earlier closing would be flagged.
fn close_extended(practice: &Practice, round: &Round) -> StepResult {
    let mut open: Vec<_> = round.other_stations.iter().filter(|station| !station.desk.day().is_closed()).collect();
    open.sort_by_key(|station| station.desk.closes_ms());
    open.into_iter().try_for_each(|station| {
        skip_to_closing(practice, round, station)?;
        station.close_polls()
    })
}

fn count_other_stations(practice: &Practice, round: &Round) -> StepResult {
    let is_falsified = practice.progress.get().troubles.contains(&Trouble::Protocol);
    for_each_at_once(&round.other_stations, |station| {
        let mut counts = station.paper_counts();
        if is_falsified && station.number() == SCANNER_STATION {
            counts.entry(station.constituency()).and_modify(|own| ballots::falsify(own));
        }
        station.sign_protocol(&counts)
    })
}
