//! Generates a story: an ordinary election day with gaps, into which mishaps, acts and misuse are mixed at random.
//!
//! A story's extra moves mostly concern one unit, and some are followed up, as a recount order is by a protocol.

mod complications;
mod exports;
mod publication;

pub(crate) use publication::{generate_publication, generate_quiet_publication};

use crate::boards::add_boards;
use crate::random::Random;
use crate::scenario::{Party, ROLL, Scenario};
use crate::story::{Counts, Decision, Edit, Misuse, Move, Route, Visit};
use itertools::Itertools as _;
use tamga_ledger::kinds::{HolderClass, Phase, Setup, Stage};
use tamga_ledger::record::{Scope, UnitId};

/// Returns the election and the story of a seed. Odd seeds are small and quick to play, and even ones have
/// complications.
pub(crate) fn generate(seed: u64, rules: u32) -> (Scenario, Vec<Move>) {
    let mut random = Random::new(seed);
    let mut scenario = Scenario::generate(&mut random);
    let is_complicated = seed.is_multiple_of(2);
    if is_complicated {
        scenario.vary(&mut random, rules);
    }
    let percent = if scenario.party == Party::Commission { 25 } else { 6 };
    let has_second_round = is_complicated && rules >= 6 && scenario.majority.is_some() && random.chance(percent);
    let purges = [Misuse::Revoke(1), Misuse::Replace { station: 1, keys: 2 }];
    let purge = (has_second_round && scenario.party == Party::Commission).then(|| purges[random.index(2)].clone());
    let mut moves = generate_round(seed, random, &scenario, is_complicated);
    if rules >= 6 {
        add_late_admissions(seed, &scenario, &mut moves);
        add_jammed_ballot(seed, &scenario, &mut moves);
    }
    if Random::new(seed ^ u64::from_be_bytes(*b"routines")).chance(3) {
        let evening = moves.iter().position(|step| *step == Move::WaitForEvening).unwrap();
        moves.insert(evening, Move::FileRoutineRecords);
    }
    if has_second_round {
        moves.extend(purge.map(|record| Move::Misuse { record, times: 1 }));
        moves.push(Move::SecondRound);
        moves.extend(generate_round(!seed, Random::new(!seed), &scenario.to_second_round(), true));
    }
    (scenario, moves)
}

fn generate_round(seed: u64, mut random: Random, scenario: &Scenario, is_complicated: bool) -> Vec<Move> {
    let units = scenario.units();
    let focus = match scenario.party {
        Party::Station(station) | Party::Minority(station) => UnitId { station, unit: 1 },
        Party::Board(unit) => unit,
        _ => random.pick(&units),
    };
    let trouble = if scenario.is_large { 1 } else { random.pick(&[1, 1, 2, 4]) };
    let mut generator = Generator { random, scenario, units, focus, trouble, moves: Vec::new() };
    generator.add_day();
    generator.add_evening();
    if scenario.is_large {
        generator.add_early_release();
    }
    generator.add_aftermath();
    if is_complicated {
        generator.add_complications();
    }
    for _ in 0..generator.random.between(0, 6) {
        generator.add_event();
    }
    if scenario.party != Party::Nobody {
        (0..generator.random.between(1, 3)).for_each(|_| generator.add_misuse());
    }
    if scenario.party == Party::Commission && generator.random.chance(25) {
        generator.add_campaign();
    }
    if generator.mishap(5) {
        generator.add_recovery();
    }
    add_unsent_protocols(seed, &mut generator.moves);
    let mut moves = add_boards(seed, scenario, add_scans(seed, generator.moves));
    add_late_opening(seed, &mut moves);
    moves
}

/// Sometimes cuts a station off after its opening, so that its admissions and its closing report only arrive after the
/// Voting seal. It has a random stream of its own, so the rest of a seed's story does not depend on it.
fn add_late_admissions(seed: u64, scenario: &Scenario, moves: &mut Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"late...."));
    if !random.chance(8) {
        return;
    }
    let unit = UnitId { station: random.between(1, scenario.ordinary_stations.into()) as u32, unit: 1 };
    for step in moves.iter_mut() {
        if let Move::Vote(visit) = step
            && visit.unit == unit
        {
            visit.route = Route::Paper;
        }
    }
    let mut late = vec![Move::DeliverAdmissions(unit)];
    late.extend(moves.extract_if(.., |step| matches!(step, Move::Close { unit: own, .. } if *own == unit)));
    late.extend(random.chance(60).then_some(Move::ConfirmAdmissions(unit)));
    let sealed = moves.iter().position(|step| *step == Move::EndVoting).unwrap() + 1;
    let place = sealed + random.index(moves.len() - sealed + 1);
    moves.splice(place..place, late);
}

/// Sometimes jams a ballot at a station whose members then swap two columns, so that its scanner's differing counts are
/// withheld. It has a random stream of its own, so the rest of a seed's story does not depend on it.
fn add_jammed_ballot(seed: u64, scenario: &Scenario, moves: &mut Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"jammed.."));
    let unit = UnitId { station: random.between(1, scenario.ordinary_stations.into()) as u32, unit: 1 };
    let filing = moves.iter().position(|step| matches!(step, Move::File { unit: own, .. } if *own == unit));
    let evening = moves.iter().position(|step| *step == Move::WaitForEvening).unwrap();
    let Some(filing) = filing.filter(|filing| *filing > evening && random.chance(10)) else { return };
    let typos = vec![Edit::Swap(0, 1 + random.index(scenario.candidates() - 1))];
    moves.splice(filing..=filing, [Move::File { unit, typos }, Move::ShowScanner(unit)]);
    let ballots = [1, 0, 0, 0, 0, 0, 0];
    let visit = Visit { unit, home: unit.station, ballots, taken_away: 0, route: Route::Online, is_scanned: false };
    moves.insert(evening, Move::Vote(visit));
}

/// Sometimes delivers a lost opening report after the unit's protocol. It has a random stream of its own, so the rest
/// of a seed's story does not depend on it.
fn add_late_opening(seed: u64, moves: &mut Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"opening."));
    let overtaken = moves.iter().enumerate().find_map(|(place, step)| match step {
        Move::File { unit, .. } if !unit.is_mobile() && !moves.contains(&Move::Open(*unit)) => Some((place, *unit)),
        _ => None,
    });
    if let Some((place, unit)) = overtaken.filter(|_| random.chance(50)) {
        moves.insert(place + 1, Move::OpenLate(unit));
    }
}

/// Adds a scan after some protocols. It has a random stream of its own, so the rest of a seed's story does not depend
/// on it.
fn add_scans(seed: u64, moves: Vec<Move>) -> Vec<Move> {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"scans..."));
    let mut story = Vec::new();
    for step in moves {
        let scan = match step {
            Move::File { unit, .. } | Move::Misuse { record: Misuse::File(unit, _), .. } => Some(Move::Scan(unit)),
            _ => None,
        };
        story.push(step);
        story.extend(scan.filter(|_| random.chance(20)));
    }
    story
}

/// Turns a few true protocols into corrections of unsent ones. It has a random stream of its own, so the rest of a
/// seed's story does not depend on it.
fn add_unsent_protocols(seed: u64, moves: &mut [Move]) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"unsent.."));
    for step in moves {
        if let Move::File { unit, typos } = step
            && typos.is_empty()
            && random.chance(8)
        {
            *step = Move::CorrectUnsent(*unit);
        }
    }
}

struct Generator<'a> {
    random: Random,
    scenario: &'a Scenario,
    units: Vec<UnitId>,
    /// The unit that most extra moves concern.
    focus: UnitId,
    /// A factor for the rate of mishaps. Calm days matter too, because only they reach an outcome to get wrong.
    trouble: u64,
    moves: Vec<Move>,
}

impl Generator<'_> {
    fn add_day(&mut self) {
        let mut visits = Vec::new();
        for unit in self.units.clone() {
            if unit.is_mobile() && self.random.chance(35) {
                self.add_usually(Move::DeclareUnused(unit));
                continue;
            }
            self.add_usually(Move::Open(unit));
            let tastes = self.draw_counts(1, [9, 9, 9, 9, 9, 2, 1]).map(|taste| taste.pow(2));
            let mut own = Vec::new();
            if self.scenario.constituency_of(unit.station) != 0 {
                for _ in 0..if unit.is_mobile() { 1 } else { 2 } {
                    let voters = if unit.is_mobile() { self.random.between(1, 5) } else { self.random.between(2, 5) };
                    own.push(Move::Vote(self.draw_visit(unit, unit.station, voters, &tastes)));
                }
            }
            let groups = if self.scenario.is_large { [0, 5, 5] } else { [2, 6, 2] };
            for _ in 0..self.random.pick_weighted(if unit.is_mobile() { &[9, 1, 0] } else { &groups }) {
                let home = self.other_station(unit.station);
                let voters =
                    self.random.between(1, if self.scenario.constituency_of(unit.station) == 0 { 6 } else { 3 });
                own.push(Move::Vote(self.draw_visit(unit, home, voters, &tastes)));
            }
            visits.push(own);
        }
        self.interleave(visits);
        self.moves.push(Move::WaitForEvening);
    }

    /// Returns the home station of some visitors. Most come from another constituency, if there is one.
    fn other_station(&mut self, station: u32) -> u32 {
        let own = self.scenario.constituency_of(station);
        let mut homes: Vec<u32> = (1..=self.scenario.ordinary_stations).filter(|home| *home != station).collect();
        if self.scenario.constituencies() > 1 && self.random.chance(95) {
            homes.retain(|home| self.scenario.constituency_of(*home) != own);
        }
        self.random.pick(&homes)
    }

    /// Returns whether a mishap occurs. `percent` is its rate on a calm day.
    fn mishap(&mut self, percent: u64) -> bool {
        self.random.chance(percent * self.trouble)
    }

    fn draw_visit(&mut self, unit: UnitId, home: u32, voters: u64, tastes: &[u64]) -> Visit {
        let mut ballots = Counts::default();
        (0..voters).for_each(|_| ballots[self.random.pick_weighted(tastes)] += 1);
        let route =
            [Route::Online, Route::Offline, Route::Paper][self.random.pick_weighted(&[90, 6, 4 * self.trouble])];
        let taken_away = u64::from(self.mishap(4));
        Visit { unit, home, ballots, taken_away, route, is_scanned: !self.mishap(4) }
    }

    fn add_evening(&mut self) {
        let mut counts = Vec::new();
        for unit in self.units.clone() {
            let signatures = self.mishap(3).then(|| self.random.between(0, 20) as u32);
            self.add_usually(Move::Close { unit, signatures });
            let typos = if self.mishap(7) { vec![self.typo()] } else { Vec::new() };
            let mut steps = vec![Move::File { unit, typos }, Move::Prove(unit)];
            for step in [Move::ShowScanner(unit), Move::Copy(unit)] {
                if self.random.chance(40) {
                    steps.insert(self.random.index(steps.len() + 1), step);
                }
            }
            if self.mishap(2) {
                steps.truncate(self.random.index(2));
            }
            counts.push(steps);
        }
        let start = self.moves.len();
        self.interleave(counts);
        let seal = if self.random.chance(60) { start } else { self.later_than(start) };
        self.moves.insert(seal, Move::EndVoting);
    }

    fn add_aftermath(&mut self) {
        if self.random.chance(40) {
            self.moves.extend(self.units.iter().flat_map(|unit| [Move::RaiseCapacity(*unit), Move::Confirm(*unit)]));
        }
        let release = self.release();
        self.add_usually(release);
        if self.random.chance(45) || matches!(self.scenario.party, Party::Board(_)) {
            self.add_audit();
        }
        if self.random.chance(40) {
            self.moves.push(Move::Seal(Stage::Results));
            if self.random.chance(50) {
                self.moves.extend([Move::Seal(Stage::Archive), Move::WaitDays(40)]);
            }
        }
    }

    /// Adds a paper audit. It is only put to the test if a protocol is wrong, or if something happens while it runs.
    fn add_audit(&mut self) {
        for _ in 0..self.random.between(0, 2) {
            let mistake = Move::File { unit: self.random.pick(&self.units), typos: vec![self.swap()] };
            self.moves.push(mistake);
        }
        let has_act = self.random.chance(40);
        if has_act {
            let unit = self.unit();
            let act = Move::Act { decision: self.decision(unit), delay_days: 0, by_quorum: false };
            self.moves.push(act);
        }
        let plan = Move::PlanAudit(self.constituency());
        self.moves.push(plan.clone());
        if matches!(self.scenario.party, Party::Board(_)) {
            let record = self.misuse(self.focus);
            self.moves.push(Move::Misuse { record, times: 1 });
        }
        if has_act && self.random.chance(70) {
            self.moves.push(Move::Act { decision: Decision::Cancel(0), delay_days: 0, by_quorum: true });
            self.moves.extend(self.random.chance(30).then_some(plan));
        }
        self.moves.push(Move::CountAudit);
    }

    /// Inserts an honest mishap or a lawful act, perhaps with what usually follows it.
    fn add_event(&mut self) {
        let unit = self.unit();
        let event = match self.random.pick_weighted(&[30, 8, 4, 8, 4, 4, 3, 3, 3, 3, 4, 2]) {
            0 => {
                Move::Act { decision: self.decision(unit), delay_days: self.delay(), by_quorum: self.random.chance(50) }
            }
            1 => Move::File { unit, typos: if self.random.chance(60) { vec![self.typo()] } else { Vec::new() } },
            2 => Move::Transcribe(unit, Vec::new()),
            3 => Move::Confirm(unit),
            4 => Move::RaiseCapacity(unit),
            5 => {
                let keys = self.random.between(1, 3) as usize;
                Move::LoseKeys { station: unit.station, keys, replaced_by_members: self.random.chance(50) }
            }
            6 => Move::ScannerFails(unit),
            7 => Move::Copy(unit),
            8 => self.release(),
            9 => Move::WaitDays(self.random.between(1, 40)),
            10 => Move::PlanAudit(self.constituency()),
            _ => Move::ShowScanner(unit),
        };
        let follow_up = match &event {
            Move::Act { decision: Decision::Recount(_), .. } => {
                vec![Move::File { unit, typos: vec![] }, Move::Prove(unit)]
            }
            Move::Act { .. } => vec![Move::Act { decision: Decision::Cancel(0), delay_days: 0, by_quorum: true }],
            Move::File { .. } | Move::Transcribe(..) => vec![Move::Prove(unit), self.release()],
            Move::PlanAudit(_) => vec![Move::CountAudit],
            _ => Vec::new(),
        };
        let follow_up = follow_up.into_iter().filter(|_| self.random.chance(55));
        let moves = std::iter::once(event).chain(follow_up).collect();
        self.scatter(moves);
    }

    /// Inserts a few dishonest records in order. Some are signed many times.
    fn add_misuse(&mut self) {
        let unit = self.unit();
        let mut records = Vec::new();
        for _ in 0..self.random.between(1, 3) {
            let record = self.misuse(unit);
            let follow_up = self.exploit(&record, unit);
            for record in std::iter::once(record).chain(follow_up) {
                let times = if self.random.chance(15) { self.random.pick(&[9, 260]) } else { 1 };
                records.push(Move::Misuse { record, times });
            }
        }
        self.scatter(records);
    }

    /// Has a cluster recovery follow one of the online visits.
    fn add_recovery(&mut self) {
        let online = |(place, step): (usize, &Move)| match step {
            Move::Vote(visit) if visit.route == Route::Online => Some((place, *visit)),
            _ => None,
        };
        let visits: Vec<_> = self.moves.iter().enumerate().filter_map(online).collect();
        if !visits.is_empty() {
            let (place, visit) = self.random.pick(&visits);
            self.moves[place] = Move::Recover(visit);
        }
    }

    /// Has the commission use one or two of its powers against every station but one.
    fn add_campaign(&mut self) {
        let powers: [fn(u32) -> Misuse; 5] = [
            Misuse::Revoke,
            |station| Misuse::Act { decision: Decision::Annul(Scope::Station(station)), delay_days: 0 },
            |station| Misuse::Act { decision: Decision::Recount(Scope::Station(station)), delay_days: 0 },
            |station| Misuse::Replace { station, keys: 2 },
            |station| Misuse::CloseUnit(UnitId { station, unit: 1 }),
        ];
        let first = self.random.pick_weighted(&[3, 3, 1, 1, 1]);
        let second = self.random.pick_weighted(&[3, 3, 1, 1, 1]);
        let others = self.scenario.stations().filter(|station| *station != self.focus.station);
        let records =
            others.flat_map(|station| [first, second].into_iter().dedup().map(move |power| powers[power](station)));
        let place = self.random.index(self.moves.len() + 1);
        self.moves.splice(place..place, records.map(|record| Move::Misuse { record, times: 1 }));
    }

    /// If `record` gives the party new keys or voters, returns a record that makes use of them.
    fn exploit(&mut self, record: &Misuse, unit: UnitId) -> Option<Misuse> {
        match record {
            Misuse::Replace { .. } | Misuse::Register { class: HolderClass::Member, .. } => {
                Some(Misuse::File(unit, self.forgery()))
            }
            Misuse::Admit { voters, .. } => {
                let constituency = self.constituency();
                let stuffing = Edit::Add {
                    constituency,
                    position: self.random.index(self.scenario.candidates()),
                    ballots: (*voters).into(),
                };
                Some(Misuse::File(unit, vec![stuffing, Edit::LineOfBallots]))
            }
            Misuse::Register { class: HolderClass::Device, .. } => Some(self.admission(unit)),
            Misuse::Register { class: HolderClass::Observer, .. } => Some(Misuse::Copy(unit, self.counts())),
            _ => None,
        }
    }

    fn admission(&mut self, unit: UnitId) -> Misuse {
        let home = if self.random.chance(50) { unit.station } else { self.other_station(unit.station) };
        let voters = self.random.between(1, ROLL.into()) as u32;
        Misuse::Admit { unit, home, voters, is_online: self.random.chance(75) }
    }

    fn misuse(&mut self, unit: UnitId) -> Misuse {
        let station = unit.station;
        let weights: &[u64] = match self.scenario.party {
            Party::Commission => &[3, 1, 2, 1, 1, 8, 2, 8, 6, 2, 12, 1, 1, 3, 4, 1],
            Party::Station(_) => &[6, 1, 3, 2, 1, 14, 4, 0, 1, 0, 0, 0, 0, 0, 1, 1],
            Party::Minority(_) => &[0, 1, 3, 3, 0, 12, 2, 0, 5, 0, 0, 0, 0, 0, 1, 1],
            Party::Observer => &[0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 2, 1, 1, 1, 8, 2],
            Party::Holder(_) => {
                let is_false = self.random.chance(50);
                let records = [Misuse::Propose, Misuse::Approve, Misuse::Sum { is_false }, Misuse::Complain(unit)];
                return records[self.random.index(records.len())].clone();
            }
            Party::Board(_) | Party::Nobody => return Misuse::AuditCount(self.forgery()),
        };
        match self.random.pick_weighted(weights) {
            0 => self.admission(unit),
            1 => Misuse::Void(unit),
            2 => Misuse::Report(unit, self.random.pick(&[Phase::Open, Phase::Suspend, Phase::Resume, Phase::Close])),
            3 => Misuse::Setup(unit, self.random.pick(&[Setup::NoScanner, Setup::ScannerFailed, Setup::Unused])),
            4 => Misuse::Batch(unit, self.counts()),
            5 => Misuse::File(unit, self.forgery()),
            6 => Misuse::Prove { unit, victim: self.random.between(0, 3) as u8 },
            7 => {
                use HolderClass::{Device, Member, Observer, Scanner};
                let class = self.random.pick(&[Member, Member, Device, Scanner, Observer, Observer]);
                Misuse::Register { unit, class, keys: self.random.pick(&[1, 2, 4, 6]) }
            }
            8 => Misuse::Replace { station, keys: self.random.between(1, 3) as usize },
            9 => Misuse::Revoke(station),
            10 => Misuse::Act { decision: self.decision(unit), delay_days: self.delay() },
            11 => Misuse::Vouch(unit),
            12 => Misuse::CloseUnit(unit),
            13 => Misuse::Seal(self.random.pick(&[Stage::Voting, Stage::Results, Stage::Archive])),
            14 => Misuse::Copy(unit, self.counts()),
            _ => Misuse::Case(unit),
        }
    }

    fn decision(&mut self, unit: UnitId) -> Decision {
        let place = if self.random.chance(50) { Scope::Unit(unit) } else { Scope::Station(unit.station) };
        let constituency = self.constituency();
        let candidate = self.random.between(1, self.scenario.candidates() as u64) as u32;
        match self.random.pick_weighted(&[30, 1, 18, 16, 8, 4, 2, 10, 3]) {
            0 => Decision::Annul(place),
            1 => Decision::Annul(Scope::Constituency(constituency)),
            2 => Decision::Recount(place),
            3 => Decision::Strike { constituency, candidate },
            4 => Decision::Withdraw { constituency, candidate },
            5 => Decision::Lot { constituency, order: self.random.order(self.scenario.candidates()) },
            6 => Decision::Extend(unit.station),
            7 => Decision::Cancel(self.random.index(3)),
            _ => Decision::Suspend(self.random.index(3)),
        }
    }

    /// Returns a typing error in a protocol.
    fn typo(&mut self) -> Edit {
        match self.random.pick_weighted(&[4, 4, 2, 1]) {
            0 => Edit::Line(self.random.pick(&[0, 1, 2, 5, 9, 14, 30, 90])),
            1 => self.swap(),
            2 => Edit::Set(self.random.pick(&self.scenario.positions()), self.random.pick(&[0, 1, 3, 7, 11, 40])),
            _ => Edit::WrongSum,
        }
    }

    /// Returns deliberate changes to a unit's figures.
    fn forgery(&mut self) -> Vec<Edit> {
        let edit = |generator: &mut Self| match generator.random.pick_weighted(&[2, 6, 4, 2, 2]) {
            0 => generator.typo(),
            1 => Edit::Add {
                constituency: generator.constituency(),
                position: generator.random.pick(&generator.scenario.positions()[..=generator.scenario.candidates()]),
                ballots: generator.random.pick(&[1, 2, 2, 5, 9, 13, 4_000_000_000]),
            },
            2 => generator.swap(),
            3 => Edit::LineOfBallots,
            _ => Edit::Hide,
        };
        (0..self.random.between(1, 3)).map(|_| edit(self)).collect()
    }

    fn swap(&mut self) -> Edit {
        let (first, second) = self.pick_two_candidates();
        Edit::Swap(first, second)
    }

    fn pick_two_candidates(&mut self) -> (usize, usize) {
        let candidates = self.scenario.candidates();
        let first = self.random.index(candidates);
        (first, (first + 1 + self.random.index(candidates - 1)) % candidates)
    }

    fn counts(&mut self) -> Counts {
        self.draw_counts(0, [6, 6, 6, 6, 6, 1, 1])
    }

    /// Returns a number from `least` to `most` for each position on the ballot.
    fn draw_counts(&mut self, least: u64, most: Counts) -> Counts {
        let mut counts = Counts::default();
        for position in self.scenario.positions() {
            counts[position] = self.random.between(least, most[position]);
        }
        counts
    }

    fn release(&mut self) -> Move {
        Move::Release { absent: self.random.between(0, 3) as u8, is_forced: self.random.chance(50) }
    }

    fn delay(&mut self) -> u64 {
        if self.random.chance(20) { self.random.between(1, 30) } else { 0 }
    }

    fn constituency(&mut self) -> u32 {
        self.random.between(1, self.scenario.constituencies().into()) as u32
    }

    fn unit(&mut self) -> UnitId {
        let sibling = UnitId { unit: 2, ..self.focus };
        match self.random.pick_weighted(&[6, 2, 2]) {
            1 if self.units.contains(&sibling) => sibling,
            2 => self.random.pick(&self.units),
            _ => self.focus,
        }
    }

    /// Adds a step of the ordinary day, unless an outage or an oversight loses it.
    fn add_usually(&mut self, step: Move) {
        if !self.mishap(2) {
            self.moves.push(step);
        }
    }

    /// Appends the moves of several lists in a random order that keeps the order of each list.
    fn interleave(&mut self, mut lists: Vec<Vec<Move>>) {
        lists.retain(|list| !list.is_empty());
        while !lists.is_empty() {
            let chosen = self.random.index(lists.len());
            self.moves.push(lists[chosen].remove(0));
            lists.retain(|list| !list.is_empty());
        }
    }

    /// Inserts moves in order, at random places. Most of what can go wrong happens late, so most start there.
    fn scatter(&mut self, moves: Vec<Move>) {
        let span = self.random.pick(&[6, 12, usize::MAX]);
        let mut place = self.later_than(self.moves.len().saturating_sub(span));
        for step in moves {
            self.moves.insert(place, step);
            place = if self.random.chance(35) { place + 1 } else { self.later_than(place + 1) };
        }
    }

    /// Returns a place from `start` to the end of the story.
    fn later_than(&mut self, start: usize) -> usize {
        start + self.random.index(self.moves.len() - start + 1)
    }
}
