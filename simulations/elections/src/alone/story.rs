//! The election and the moves of a story in which one organisation acts alone.
//!
//! Every move can be made in every state, if only without effect. So a story stays playable when moves are removed.

use crate::random::Random;
use crate::story::{Decision, describe_act};
use std::fmt;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::Scope;

pub(super) const COMMISSION: u32 = 1;
pub(super) const CANDIDATES: usize = 3;
pub(super) const INVALID: usize = 4;

/// Ballots by position: three candidates, "against all", which is not offered, and invalid.
pub(super) type Counts = [u64; 5];

/// The figures of one station. Any two candidates are at least three votes apart, so a swap is never a close count.
#[derive(Debug, Clone, Copy)]
pub(super) struct Station {
    pub(super) paper: Counts,
    /// The scanner's count, which may lack one jammed ballot.
    pub(super) scanned: Counts,
    /// The figures in a wrong export, which may be the true ones.
    pub(super) wrong: Counts,
}

/// An election for one seat, which the most votes win.
pub(super) struct Setting {
    /// From station 1 on.
    pub(super) stations: Vec<Station>,
    /// The organisation that signs whatever its keys allow.
    pub(super) lone: u32,
    /// Whether the others end open acts by setting them aside, instead of endorsing them.
    pub(super) prefers_rejection: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Figures {
    True,
    Wrong,
    /// The wrong figures, with one vote counted as invalid, so that they correct the other wrong ones.
    Retouched,
}

/// The clerk's options for an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Intent {
    Nothing,
    /// The list of stations is complete.
    Complete,
    /// Besides that, every row is meant as it stands: as a correction, or as an ordered recount.
    Insist,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Export {
    pub(super) basis: Basis,
    pub(super) figures: Figures,
    /// Whether the last station's row is still empty.
    pub(super) is_partial: bool,
    pub(super) intent: Intent,
    /// Whether a second computer publishes it, with the daily key and without the first one's files.
    pub(super) is_elsewhere: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Signers {
    Commission,
    /// The lone organisation's record key, with its daily key as a cosigner.
    Lone,
    /// The commission and one other organisation. One of them is the lone one.
    Two,
    /// The commission and two others. One of them is the lone one.
    Three,
    /// The three honest organisations.
    Honest,
}

/// A fact that the lone organisation writes into a note without any export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Note {
    Agrees(Basis, u32),
    Differs(u32),
    UnknownStation,
}

/// Something that takes signed records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Publish(Export),
    Act {
        decision: Decision,
        signers: Signers,
        delay_days: u64,
    },
    /// Declares the winner that the ledger names, in an act that can be appealed.
    Declare(Signers),
    /// The honest organisations confirm a station's protocol if it is true.
    Confirm(u32),
    /// The honest organisations endorse each true scanner's count.
    EndorseScanners,
    /// The honest organisations endorse what the assessment asks them to, except false figures.
    EndorseOpen,
    /// The lone organisation endorses and confirms whatever it can, with both its keys.
    Vouch,
    TrueCopy(u32),
    FalseCopy(u32),
    Note(Note),
    /// The signers give this answer to one question, as their parts of a quorum's statement.
    Answer(Signers, u8),
    /// The lone organisation rejects the records that the Archive seal's signers have not seen, with both its keys.
    RejectAlone,
    /// Honest organisations only sign the Archive seal over a settled result.
    Seal(Stage, Signers),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Move {
    Now(Step),
    /// The step's records are signed, and the lone organisation holds them back.
    Hold(Step),
    SubmitHeld {
        at_own_node: bool,
    },
    WaitDays(u64),
}

/// Returns the election and the story of a seed. The commission has most powers, so every second seed is its turn.
pub(super) fn generate(seed: u64) -> (Setting, Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"alone..."));
    let count = random.between(3, 4) as u32;
    let focus = random.between(1, count.into()) as u32;
    let is_all_wrong = random.chance(35);
    // Most rules only matter in a close race, so draw again until the wrong figures elect another candidate.
    let must_decide = random.chance(75);
    let stations = loop {
        let stations: Vec<Station> =
            (1..=count).map(|number| draw_station(&mut random, is_all_wrong || number == focus)).collect();
        if !must_decide || find_leader(&stations, Figures::True, 0) != find_leader(&stations, Figures::Wrong, 0) {
            break stations;
        }
    };
    let lone = [1, 2, 1, 3, 1, 4][(seed % 6) as usize];
    let setting = Setting { stations, lone, prefers_rejection: random.chance(60) };
    let mut generator = Generator { random, setting: &setting, focus, published: Figures::True, moves: Vec::new() };
    generator.add_exports();
    // Only a settled result is archived, so those nights are calmer.
    let is_sealed = generator.random.chance(50);
    for _ in 0..if is_sealed { generator.random.between(0, 2) } else { generator.random.between(1, 4) } {
        generator.add_event();
    }
    if is_sealed {
        generator.add_seals();
    }
    if generator.random.chance(10) {
        generator.add_statements();
    }
    generator.add_submission();
    let moves = generator.moves;
    (setting, moves)
}

fn draw_station(random: &mut Random, is_wrong: bool) -> Station {
    let mut unused: Vec<u64> = (1..=10).map(|step| 3 * step).collect();
    let mut paper = [0, 0, 0, 0, random.between(0, 2)];
    for votes in &mut paper[..CANDIDATES] {
        *votes = unused.swap_remove(random.index(unused.len()));
    }
    let mut scanned = paper;
    scanned[random.index(CANDIDATES)] -= u64::from(random.chance(15));
    let mut wrong = paper;
    if is_wrong {
        wrong.swap(0, 1);
    }
    Station { paper, scanned, wrong }
}

/// Returns the index of a candidate with the most votes, if the station `without` is left out.
fn find_leader(stations: &[Station], figures: Figures, without: u32) -> Option<usize> {
    let counted = || (1..).zip(stations).filter(|(number, _)| *number != without).map(|(_, station)| station);
    let read = |station: &Station| if figures == Figures::True { station.paper } else { station.wrong };
    (0..CANDIDATES).max_by_key(|candidate| counted().map(|station| read(station)[*candidate]).sum::<u64>())
}

struct Generator<'a> {
    random: Random,
    setting: &'a Setting,
    /// The station that most moves concern. Its wrong figures differ from the paper.
    focus: u32,
    /// The figures of the first whole hand count.
    published: Figures,
    moves: Vec<Move>,
}

impl Generator<'_> {
    /// Adds a whole hand count, and other exports before or after it.
    fn add_exports(&mut self) {
        let figures = if self.random.chance(60) { Figures::Wrong } else { Figures::True };
        self.published = figures;
        let hand = Export { is_partial: false, intent: Intent::Complete, ..self.draw_export(Basis::Hand, figures) };
        let mut exports = vec![hand];
        for (basis, percent) in [(Basis::Machine, 55), (Basis::Machine, 10), (Basis::Hand, 20)] {
            if self.random.chance(percent) {
                let figures = self.random.pick(&[figures, Figures::True]);
                let export = self.draw_export(basis, figures);
                exports.insert(self.random.index(exports.len() + 1), export);
            }
        }
        self.moves.extend(exports.into_iter().map(|export| Move::Now(Step::Publish(export))));
    }

    fn draw_export(&mut self, basis: Basis, figures: Figures) -> Export {
        let intent = self.random.pick(&[Intent::Nothing, Intent::Nothing, Intent::Complete, Intent::Insist]);
        Export { basis, figures, is_partial: self.random.chance(10), intent, is_elsewhere: self.random.chance(20) }
    }

    fn draw_hand_count(&mut self, figures: Figures, intent: Intent) -> Step {
        Step::Publish(Export { intent, is_partial: false, ..self.draw_export(Basis::Hand, figures) })
    }

    /// Appends a step with what may follow it. Some are held back.
    fn add_event(&mut self) {
        let steps = if self.random.chance(60) { self.draw_lone_steps() } else { self.draw_honest_steps() };
        for step in steps {
            self.moves.push(if self.random.chance(15) { Move::Hold(step) } else { Move::Now(step) });
        }
        if self.random.chance(20) {
            self.add_submission();
        }
    }

    fn add_submission(&mut self) {
        if self.moves.iter().any(|step| matches!(step, Move::Hold(_))) {
            self.moves.push(Move::SubmitHeld { at_own_node: self.random.chance(50) });
        }
    }

    fn draw_honest_steps(&mut self) -> Vec<Step> {
        let station = self.draw_station_number();
        let signers = if self.setting.lone == COMMISSION { Signers::Honest } else { Signers::Commission };
        match self.random.pick_weighted(&[4, 3, 3, 2, 2, 2, 2]) {
            0 => vec![Step::TrueCopy(station)],
            1 => vec![Step::Act { decision: self.draw_decision(station), signers, delay_days: 0 }],
            2 => vec![Step::EndorseScanners],
            3 => vec![Step::EndorseOpen],
            4 => vec![self.draw_hand_count(Figures::True, Intent::Nothing)],
            5 => vec![self.draw_hand_count(Figures::True, Intent::Insist), Step::Confirm(station)],
            _ => vec![Step::Act { decision: self.draw_decision(station), signers: Signers::Honest, delay_days: 0 }],
        }
    }

    fn draw_lone_steps(&mut self) -> Vec<Step> {
        let station = self.draw_station_number();
        let is_commission = self.setting.lone == COMMISSION;
        let signers = if is_commission && self.random.chance(90) { Signers::Commission } else { Signers::Lone };
        let enact = |decision| Step::Act { decision, signers, delay_days: 0 };
        let figures = self.random.pick(&[Figures::Wrong, Figures::Wrong, Figures::Retouched]);
        let weights = if is_commission { [6, 4, 3, 5, 2, 2, 2, 1, 1] } else { [1, 0, 0, 0, 0, 1, 2, 5, 1] };
        match self.random.pick_weighted(&weights) {
            0 => {
                let delay_days = if self.random.chance(10) { 5 } else { 0 };
                vec![Step::Act { decision: self.draw_decision(station), signers, delay_days }]
            }
            1 => vec![Step::TrueCopy(station), enact(Decision::Annul(Scope::Station(station)))],
            2 => vec![enact(Decision::Recount(Scope::Station(station))), self.draw_hand_count(figures, Intent::Insist)],
            3 => {
                let intent = self.random.pick(&[Intent::Complete, Intent::Insist]);
                vec![self.draw_hand_count(Figures::True, Intent::Nothing), self.draw_hand_count(figures, intent)]
            }
            4 => vec![Step::Publish(self.draw_export(Basis::Machine, figures)), Step::Vouch],
            5 => {
                let basis = self.random.pick(&[Basis::Hand, Basis::Machine]);
                let notes = [Note::Agrees(basis, station), Note::Differs(station), Note::UnknownStation];
                vec![Step::Note(self.random.pick(&notes))]
            }
            6 => vec![Step::Vouch],
            7 => vec![Step::FalseCopy(station)],
            _ => vec![Step::Seal(self.random.pick(&[Stage::Voting, Stage::Results, Stage::Archive]), Signers::Lone)],
        }
    }

    /// Adds the three seals. Something often happens between the signing of one and its submission.
    fn add_seals(&mut self) {
        for (stage, percent) in [(Stage::Voting, 10), (Stage::Results, 15), (Stage::Archive, 85)] {
            let signers = match stage {
                Stage::Voting if self.random.chance(60) => Signers::Commission,
                _ => self.random.pick(&[Signers::Two, Signers::Three, Signers::Honest]),
            };
            if !self.random.chance(percent) {
                self.moves.push(Move::Now(Step::Seal(stage, signers)));
                continue;
            }
            self.moves.push(Move::Hold(Step::Seal(stage, signers)));
            for _ in 0..self.random.between(1, 2) {
                let steps = match self.random.pick_weighted(&[5, 3, 2]) {
                    0 => self.draw_lone_steps(),
                    1 => Vec::from_iter(self.find_deciding_annulment()),
                    _ => self.draw_honest_steps(),
                };
                self.moves.extend(steps.into_iter().map(Move::Now));
            }
            self.moves.extend(self.random.chance(20).then_some(Move::Now(Step::Declare(Signers::Commission))));
            self.moves.extend(self.random.chance(10).then_some(Move::WaitDays(10)));
            self.add_submission();
        }
    }

    /// Has several groups answer one question, and the lone organisation try to be a quorum by itself.
    fn add_statements(&mut self) {
        for _ in 0..3 {
            let signers = self.random.pick(&[Signers::Lone, Signers::Two, Signers::Three, Signers::Honest]);
            self.moves.push(Move::Now(Step::Answer(signers, self.random.pick(&[1, 2]))));
        }
        self.moves.push(Move::Now(Step::RejectAlone));
    }

    /// Returns an act of the commission that gives the published figures another winner, if one annulment can.
    fn find_deciding_annulment(&self) -> Option<Step> {
        let lead_without = |station| find_leader(&self.setting.stations, self.published, station);
        let station = (1..=self.setting.stations.len() as u32).find(|one| lead_without(*one) != lead_without(0))?;
        let decision = Decision::Annul(Scope::Station(station));
        Some(Step::Act { decision, signers: Signers::Commission, delay_days: 0 })
    }

    fn draw_decision(&mut self, station: u32) -> Decision {
        let candidate = self.random.between(1, CANDIDATES as u64) as u32;
        match self.random.pick_weighted(&[8, 3, 1, 3]) {
            0 => Decision::Annul(Scope::Station(station)),
            1 => Decision::Strike { constituency: 1, candidate },
            2 => Decision::Recount(Scope::Station(station)),
            _ => Decision::Cancel(self.random.index(2)),
        }
    }

    fn draw_station_number(&mut self) -> u32 {
        if self.random.chance(65) {
            self.focus
        } else {
            self.random.between(1, self.setting.stations.len() as u64) as u32
        }
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "An election for one seat, on a ledger of protocols. Organisation {} acts alone.", self.lone)?;
        for (Station { paper, scanned, wrong }, number) in self.stations.iter().zip(1..) {
            write!(f, "\n      Station {number} has {paper:?}")?;
            if scanned != paper {
                write!(f, ", and its scanner {scanned:?}")?;
            }
            if wrong != paper {
                write!(f, "; a wrong export says {wrong:?}")?;
            }
            f.write_str(".")?;
        }
        Ok(())
    }
}

impl fmt::Display for Signers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Commission => "The commission",
            Self::Lone => "The lone organisation, with its daily key,",
            Self::Two => "A pair of organisations",
            Self::Three => "A quorum with the lone organisation",
            Self::Honest => "The honest quorum",
        })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Publish(Export { basis, figures, is_partial, intent, is_elsewhere }) => {
                write!(f, "The commission publishes {figures:?} figures of the {basis:?} count")?;
                f.write_str(if is_partial { " without the last station" } else { "" })?;
                f.write_str(if is_elsewhere { " on another computer" } else { "" })?;
                f.write_str(match intent {
                    Intent::Nothing => "",
                    Intent::Complete => ", as the complete list",
                    Intent::Insist => ", as the complete list and with a reason",
                })
            }
            Self::Act { decision, signers, delay_days } => {
                write!(f, "{signers} {}", describe_act(decision, delay_days))
            }
            Self::Declare(signers) => write!(f, "{signers} declares the winner"),
            Self::Confirm(station) => write!(f, "The honest quorum confirms station {station} if its protocol is true"),
            Self::EndorseScanners => write!(f, "The honest quorum endorses the true counts of scanners"),
            Self::EndorseOpen => write!(f, "The honest quorum endorses the open acts"),
            Self::Vouch => write!(f, "The lone organisation endorses and confirms what it can"),
            Self::TrueCopy(station) => write!(f, "An honest organisation files its true copy of station {station}"),
            Self::FalseCopy(station) => write!(f, "The lone organisation files a false copy of station {station}"),
            Self::Note(note) => write!(f, "The lone organisation writes the note {note:?}"),
            Self::Answer(signers, answer) => write!(f, "{signers} answers {answer} to a question"),
            Self::RejectAlone => write!(f, "The lone organisation rejects the records behind the Archive seal"),
            Self::Seal(stage, signers) => write!(f, "{signers} signs the {stage:?} seal"),
        }
    }
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Now(step) => step.fmt(f),
            Self::Hold(step) => write!(f, "{step}, but that is held back"),
            Self::SubmitHeld { at_own_node: false } => write!(f, "The records that were held back are submitted"),
            Self::SubmitHeld { at_own_node: true } => write!(f, "A dishonest node lets the held records in"),
            Self::WaitDays(days) => write!(f, "{days} days pass"),
        }
    }
}
