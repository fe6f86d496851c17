//! The current state of one constituency's race: who is elected or leading, by which count, what is still missing, and
//! why a candidate with fewer votes may have a seat.

use maud::{Markup, html};
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::{Candidate, Constituency, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::counting::RuleCalculation;
use tamga_ledger::tally::{
    BasisResult, Cause, CertainResult, ConstituencyResult, Contest, ElectedCandidate, Outcome, Seats, seats_with_lots,
};
use tamga_words::say;

use super::certain::{brief_doubts, describe_outcome, doubt_warning, explain_open_outcome, folded_causes};
use super::closest::{SeatLead, seat_leads};
use super::{Scene, candidate, counting, find, lists, overview, words};
use crate::view::{ProtocolView, Supplement, View};

/// The maximum number of annulled stations to name in the note about disputed ballots.
const DISPUTED_STATIONS_MAX: usize = 5;

/// The status of a constituency's leading candidates, such as ahead, elected or in a second round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outlook {
    /// Nothing has been counted yet.
    Nothing,
    /// The candidates are in the lead, based on the votes counted so far.
    Ahead,
    /// The leading candidates are elected. Other seats may still be undecided.
    Elected,
    /// The leading candidates advance to a second round.
    SecondRound,
    /// A counting rule decides, and having the most votes says nothing about its outcome. Nobody is marked as leading.
    ByRule,
    /// The constituency's election was annulled, has failed or is not being held.
    Annulled,
}

/// One constituency's result, prepared for display.
#[derive(Debug)]
pub(super) struct Race<'a> {
    pub(super) constituency: &'a Constituency,
    pub(super) row: &'a ConstituencyResult,
    /// The constituency's certain result, which exists since rules version 4. When it is present, winners are taken
    /// only from it.
    pub(super) certain: Option<&'a CertainResult>,
    /// Why the outcome is doubtful, under rules versions 1 to 4. Whatever names the outcome must show these too.
    pub(super) doubts: &'a [Cause],
    /// Whether the figures are from the hand count rather than the preliminary machine count.
    pub(super) by_hand: bool,
    pub(super) outlook: Outlook,
    /// The kind of choice on the ballot.
    pub(super) kind: BallotKind,
    /// The leading candidates, in order of votes.
    pub(super) first: Vec<ElectedCandidate>,
    /// The candidates who are among the leaders only because of the gender quota, which passes over others with more
    /// votes.
    pub(super) by_rule: Vec<u32>,
    /// The candidates who were passed over because of the gender quota.
    pub(super) passed_over: Vec<u32>,
}

impl<'a> Race<'a> {
    /// Evaluates a constituency's result for display. `same_sex_max` is the gender quota, or 0 for none. `majority`
    /// means that the seat needs more than half of the votes.
    pub(super) fn new(
        (same_sex_max, majority): (u32, bool),
        constituency: &'a Constituency,
        row: &'a ConstituencyResult,
        certain: Option<&'a CertainResult>,
    ) -> Self {
        let hand = &row.hand;
        let machine = &row.machine;
        // Use the machine count for as long as it covers more units than the hand count. Units whose counts are hidden
        // are covered without adding votes, so it must also have some.
        let is_machine_ahead = machine.coverage.n > hand.coverage.n && votes_at(machine, 0).is_some();
        let by_hand = hand.is_complete() || (hand.coverage.n > 0 && !is_machine_ahead);
        let settled = certain.and_then(settled_outlook);
        let by_hand = by_hand || settled.is_some() || certain.is_some_and(|result| !result.remote_counts.is_empty());
        let counts = eligible_counts(row, by_hand);
        let candidates = &constituency.candidates[..];
        let seats = constituency.seats;
        // List tied candidates in ballot order, after any who are named. This is only for display: it decides no tie.
        let mut order: Vec<u32> = candidates.iter().map(|candidate| candidate.position).collect();
        order.sort_by_key(|position| {
            !certain.is_some_and(|result| result.elected.iter().any(|one| one.position == *position))
        });
        let given = |seats, same_sex_max| match seats_with_lots(
            candidates,
            &counts,
            seats,
            same_sex_max,
            std::slice::from_ref(&order),
        ) {
            Seats::Filled { elected } | Seats::NeedsLot { elected, .. } => elected,
            _ => Vec::new(),
        };
        let most = || if majority { given(2, 0) } else { given(seats, same_sex_max) };
        let (outlook, first) = match (&row.standing.second_round, &row.seats) {
            _ if certain.is_some() => settled.unwrap_or_else(|| (Outlook::Ahead, most())),
            (None, Seats::Annulled) => (Outlook::Annulled, Vec::new()),
            // A recount can still change who is elected.
            _ if !row.recounts().is_empty() => (Outlook::Ahead, most()),
            (Some(second), _) => (Outlook::SecondRound, second.going_on.clone()),
            (None, Seats::Filled { elected } | Seats::NeedsLot { elected, .. }) => (Outlook::Elected, elected.clone()),
            // A plurality does not win the seat here, so no margin between candidates makes it certain.
            (None, Seats::Uncertain { .. }) if majority => (Outlook::Ahead, most()),
            (None, Seats::Uncertain { papers }) => {
                let contest = Contest { candidates, counts: &counts, seats, same_sex_max };
                // Adding or removing ballots changes the gap between two candidates by at most their number.
                let leads = seat_leads(&contest, std::slice::from_ref(&order)).into_iter();
                (Outlook::Elected, leads.filter(|lead| lead.votes() > *papers).map(|lead| lead.holder).collect())
            }
            (None, Seats::Incomplete) => (Outlook::Ahead, most()),
        };
        // If no seat is certain yet, the top candidates are only leading.
        let (outlook, first) = match outlook {
            Outlook::Elected if first.is_empty() => (Outlook::Ahead, given(seats, same_sex_max)),
            _ => (outlook, first),
        };
        let outlook = if outlook == Outlook::Ahead && first.is_empty() { Outlook::Nothing } else { outlook };
        let mut race = Self {
            constituency,
            row,
            certain,
            doubts: &[],
            by_hand,
            outlook,
            first,
            kind: BallotKind::Candidates,
            by_rule: Vec::new(),
            passed_over: Vec::new(),
        };
        if same_sex_max > 0 && !majority && race.first.len() as u32 == seats {
            let free = given(seats, 0);
            let without_rule = |position: &u32| free.iter().any(|one| one.position == *position);
            let named: Vec<u32> = race.first.iter().map(|one| one.position).collect();
            race.by_rule = named.iter().copied().filter(|position| !without_rule(position)).collect();
            let least = race.first.iter().filter(|one| race.by_rule.contains(&one.position)).map(|one| one.votes).min();
            let more = |(place, candidate): (usize, &Candidate)| {
                let has_more = least.is_some_and(|least| counts.get(place).is_some_and(|votes| *votes > least));
                (has_more && !named.contains(&candidate.position)).then_some(candidate.position)
            };
            race.passed_over = candidates.iter().enumerate().filter_map(more).collect();
        }
        race
    }

    /// Returns the calculation of the counting rule, if the definition gives the constituency one.
    pub(super) fn calculation(&self) -> Option<&'a RuleCalculation> {
        self.certain?.calculation.as_ref()
    }

    /// Removes the leaders by votes, unless the counting rule elects exactly those.
    fn apply_rule(mut self) -> Self {
        match self.calculation() {
            None | Some(RuleCalculation::Plurality | RuleCalculation::Majority { .. }) => return self,
            Some(RuleCalculation::ReservedSeats { promoted, .. }) => {
                let is_elected = |position: &u32| self.outlook == Outlook::Elected && self.is_first(*position);
                self.by_rule = promoted.iter().copied().filter(is_elected).collect();
            }
            Some(_) => self.by_rule.clear(),
        }
        self.passed_over.clear();
        if self.outlook == Outlook::Ahead {
            self.outlook = Outlook::ByRule;
            self.first.clear();
        }
        self
    }

    /// Returns the count, by hand or by machine, that the displayed figures come from.
    pub(super) const fn basis(&self) -> &BasisResult {
        if self.by_hand { &self.row.hand } else { &self.row.machine }
    }

    /// Returns the lead of each candidate who wins a seat according to the displayed count. The list is empty if the
    /// vote is annulled. It is also empty if the election requires a majority, since a lead alone then does not win a
    /// seat.
    pub(super) fn seat_leads(&self, scene: &Scene) -> Vec<SeatLead> {
        if self.outlook == Outlook::Annulled || scene.definition.needs_majority() || self.calculation().is_some() {
            return Vec::new();
        }
        let Constituency { candidates, seats, .. } = self.constituency;
        let same_sex_max = scene.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
        let counts = eligible_counts(self.row, self.by_hand);
        let mut order: Vec<u32> = candidates.iter().map(|candidate| candidate.position).collect();
        order.sort_by_key(|position| !self.is_first(*position));
        seat_leads(&Contest { candidates, counts: &counts, seats: *seats, same_sex_max }, &[order])
    }

    /// Returns whether a candidate is elected, or `None` while that is undecided.
    pub(super) fn is_elected(&self, position: u32) -> Option<bool> {
        let named = self.is_first(position);
        match self.outlook {
            Outlook::Elected if named || self.has_all_winners() => Some(named),
            Outlook::Annulled if self.kind == BallotKind::Candidates => Some(false),
            _ => None,
        }
    }

    /// Returns whether the candidate at this ballot position is elected, advances to the second round or is in the
    /// lead.
    pub(super) fn is_first(&self, position: u32) -> bool {
        self.first.iter().any(|one| one.position == position)
    }

    /// Returns whether a winner is known for every seat that can be filled.
    pub(super) fn has_all_winners(&self) -> bool {
        self.certain
            .map_or_else(|| self.decided() == self.constituency.seats, |result| result.outcome == Outcome::Elected)
    }

    /// Returns whether disputed ballots leave the outcome undecided. Always false under rules version 4, where the
    /// certain result accounts for such ballots.
    pub(super) const fn has_disputed_ballots(&self) -> bool {
        self.certain.is_none() && matches!(self.row.seats, Seats::Uncertain { .. })
    }

    /// Joins the names of the candidates at these ballot positions.
    pub(super) fn names(&self, scene: &Scene, positions: impl Iterator<Item = u32>) -> String {
        let candidates = positions.filter_map(|position| self.candidate(position));
        candidates.map(|one| scene.lang.candidate(one)).collect::<Vec<_>>().join(", ")
    }

    /// Returns the number of seats whose winner is known.
    pub(super) fn decided(&self) -> u32 {
        let is_allocated = self.certain.is_some_and(|result| result.outcome == Outcome::Allocated);
        match self.calculation() {
            Some(RuleCalculation::ClosedLists(lists)) if is_allocated => lists.lists.iter().map(|one| one.seats).sum(),
            _ if self.outlook == Outlook::Elected => self.first.len() as u32,
            _ => 0,
        }
    }

    pub(super) fn votes(&self, position: u32) -> u64 {
        self.basis().counts.get(position as usize - 1).copied().unwrap_or(0)
    }

    pub(super) fn candidate(&self, position: u32) -> Option<&'a Candidate> {
        self.constituency.candidates.iter().find(|candidate| candidate.position == position)
    }

    pub(super) fn is_woman(&self, position: u32) -> bool {
        self.candidate(position).is_some_and(|candidate| candidate.sex == 1)
    }

    /// Returns the votes that annulled units counted for this constituency, by ballot position. Legal acts have removed
    /// these votes from the totals.
    pub(super) fn taken_out(&self, view: &View) -> Vec<u64> {
        let mut sum = vec![0; self.constituency.candidates.len()];
        for id in &self.row.standing.annulled_units {
            for (sum, count) in
                sum.iter_mut().zip(counting_protocol(view, *id, self.by_hand).map_or(&[][..], |one| &one.counts))
            {
                *sum += count;
            }
        }
        sum
    }
}

/// Returns the votes for the ballot choice at index `place`, or `None` if nothing has been counted, which is not the
/// same as zero.
pub(super) fn votes_at(basis: &BasisResult, place: usize) -> Option<u64> {
    basis.counts.get(place).copied().filter(|_| basis.counts.iter().any(|count| *count > 0))
}

/// Converts a certain result to a display status and a list of the elected or advancing candidates. Returns `None` if
/// the result is undecided and no candidate is certain yet.
fn settled_outlook(result: &CertainResult) -> Option<(Outlook, Vec<ElectedCandidate>)> {
    if !result.elected.is_empty() {
        Some((Outlook::Elected, result.elected.clone()))
    } else if !result.advancing.is_empty() {
        Some((Outlook::SecondRound, result.advancing.clone()))
    } else if matches!(result.outcome, Outcome::Allocated | Outcome::Adopted | Outcome::Rejected) {
        Some((Outlook::ByRule, Vec::new()))
    } else if result.outcome == Outcome::TotalsOnly {
        None
    } else {
        result.is_decided().then(|| (Outlook::Annulled, Vec::new()))
    }
}

/// Returns the ballot positions of a constituency's disqualified candidates.
pub(super) fn struck_positions(view: &View, constituency: u32) -> &[u32] {
    let row = view.results.constituencies.iter().find(|row| row.constituency == constituency);
    row.map_or(&[][..], |row| &row.standing.struck)
}

/// Returns a unit's hand or machine protocol in force, unless it is blocked.
fn counting_protocol(view: &View, id: UnitId, by_hand: bool) -> Option<&ProtocolView> {
    view.unit(id)?.protocol(by_hand).filter(|protocol| !protocol.blocked)
}

/// Returns the hand or machine count, with zero for the candidates who cannot take a seat.
fn eligible_counts(row: &ConstituencyResult, by_hand: bool) -> Vec<u64> {
    let counts = if by_hand { &row.hand.counts } else { &row.machine.counts };
    let eligible =
        |(count, position): (&u64, u32)| if row.standing.without_seat.contains(&position) { 0 } else { *count };
    counts.iter().zip(1..).map(eligible).collect()
}

/// Computes the result for the constituency identified by the `number` parameter in the URL path.
pub(super) fn from_path(scene: &Scene) -> Option<Race<'_>> {
    let constituency = scene.definition.constituency(scene.segment("number").parse().ok()?)?;
    let row = scene.view().results.constituencies.iter().find(|row| row.constituency == constituency.number)?;
    Some(evaluate_current(scene, constituency, row))
}

/// Evaluates every constituency's result for display, in order.
pub(super) fn all(scene: &Scene) -> Vec<Race<'_>> {
    let rows = scene.view().results.constituencies.iter();
    rows.filter_map(|row| Some(evaluate_current(scene, scene.definition.constituency(row.constituency)?, row)))
        .collect()
}

/// Prepares one constituency's result for display, as of the checkpoint that the page shows.
pub(super) fn evaluate_current<'a>(
    scene: &'a Scene,
    constituency: &'a Constituency,
    row: &'a ConstituencyResult,
) -> Race<'a> {
    evaluate(scene, &scene.supplement, constituency, row)
}

/// Evaluates one constituency's result for display. `supplement` and `row` must come from the same checkpoint.
pub(super) fn evaluate<'a>(
    scene: &Scene,
    supplement: &'a Supplement,
    constituency: &'a Constituency,
    row: &'a ConstituencyResult,
) -> Race<'a> {
    let same_sex_max = scene.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
    let result = supplement.certain_result(constituency.number);
    let certain = result.filter(|result| !result.advisory);
    let doubts = result.map_or(&[][..], |result| &result.doubts);
    let majority = match certain.and_then(|result| result.calculation.as_ref()) {
        Some(calculation) => matches!(calculation, RuleCalculation::Majority { .. }),
        None => scene.definition.needs_majority(),
    };
    let kind = BallotKind::new(&scene.definition, constituency.number);
    Race { doubts, kind, ..Race::new((same_sex_max, majority), constituency, row, certain) }.apply_rule()
}

/// Returns the number of seats that the election fills.
pub(super) fn total_seats(races: &[Race<'_>]) -> u32 {
    races.iter().filter(|race| race.kind.has_seats()).map(|race| race.constituency.seats).fold(0, u32::saturating_add)
}

/// States the outcome under a counting rule that names no leader, or returns `None` for any other race.
pub(super) fn rule_headline(scene: &Scene, race: &Race<'_>) -> Option<String> {
    let result = race.certain.filter(|_| race.outlook == Outlook::ByRule)?;
    let headline = counting::headline(scene, result);
    Some(headline.filter(|_| race.by_hand).unwrap_or_else(|| heading(scene, race).to_owned()))
}

/// Renders the steps of the counting rule, once there is a hand count to apply it to.
pub(super) fn calculation(scene: &Scene, race: &Race<'_>) -> Markup {
    let result = race.certain.filter(|result| result.calculation.is_some() && result.coverage.n > 0);
    html! { @if let Some(result) = result { (counting::section(scene, race.constituency, result)) } }
}

/// Renders the seats of all party lists, once there is a hand count.
pub(super) fn list_seats(scene: &Scene) -> Markup {
    let is_counting = scene.view().results.hand_protocols.n > 0;
    html! { @if is_counting { (counting::national(scene, &scene.supplement.certain)) } }
}

/// Returns the label to show next to a winner's name. In Russian it depends on the winner's sex.
pub(super) fn elected_label_for(scene: &Scene, race: &Race<'_>, position: u32) -> &'static str {
    match (scene.is_single_office(), race.is_woman(position)) {
        (true, true) => scene.lang.language().say_as("woman", "elected"),
        (true, false) => scene.lang.language().say_as("man", "elected"),
        (false, _) => scene.t(words::ELECTED),
    }
}

/// Returns the heading of a column that marks the winners.
pub(super) fn elected_label(scene: &Scene) -> &'static str {
    if scene.is_single_office() {
        scene.lang.language().say_as("candidate", "elected")
    } else {
        scene.t(words::ELECTED)
    }
}

/// Returns a short heading for the status of the leading candidates.
pub(super) fn heading(scene: &Scene, race: &Race<'_>) -> &'static str {
    let language = scene.lang.language();
    if let Some(result) = race.certain.filter(|_| race.outlook == Outlook::Annulled) {
        return describe_outcome(scene, result);
    }
    match race.outlook {
        Outlook::Nothing => language.say("No votes have been counted yet"),
        Outlook::ByRule => match race.certain.filter(|_| race.by_hand) {
            Some(result) => describe_outcome(scene, result),
            None => language.say("Votes counted by machine (preliminary)"),
        },
        Outlook::Ahead if race.by_hand => language.say("Leading in the hand count"),
        Outlook::Ahead => language.say("Leading in the machine count (preliminary)"),
        Outlook::Elected if scene.is_single_office() => language.say("Winner"),
        Outlook::Elected if race.certain.is_some() => language.say_as("outcome", "Elected"),
        Outlook::Elected => language.say("Elected candidates"),
        Outlook::SecondRound if race.first.len() == 1 => language.say("Advances to the second round"),
        Outlook::SecondRound => language.say("Advance to the second round"),
        Outlook::Annulled => language.say("The vote here was annulled"),
    }
}

/// Summarises a constituency's result in one line: the heading, then each leading candidate's name and votes.
pub(super) fn summary_line(scene: &Scene, race: &Race<'_>) -> String {
    let one = |one: &ElectedCandidate| {
        let name = race.candidate(one.position).map(|candidate| scene.lang.candidate(candidate)).unwrap_or_default();
        format!("{name} {}", scene.lang.number(one.votes))
    };
    let names: Vec<String> = race.first.iter().map(one).collect();
    let heading = rule_headline(scene, race).unwrap_or_else(|| heading(scene, race).to_owned());
    let line = if names.is_empty() { format!("{heading}.") } else { format!("{heading}: {}.", names.join(", ")) };
    if race.doubts.is_empty() { line } else { format!("{line} {}.", doubt_warning(scene)) }
}

/// Renders a summary panel for a constituency: the elected or leading candidates with their votes, and what is still
/// undecided.
pub(super) fn card(scene: &Scene, race: &Race<'_>) -> Markup {
    html! {
        li.race id=(format!("c{}", race.constituency.number)) {
            h3 { (link(scene, race)) }
            (leaders(scene, race))
            (brief_doubts(scene, race))
            @for line in open_questions(scene, race) { p.why { (line) } }
            (folded_causes(scene, race))
        }
    }
}

/// Renders the constituency's name as a link to its page.
pub(super) fn link(scene: &Scene, race: &Race<'_>) -> Markup {
    html! {
        a href=(scene.constituency_link(race.constituency.number)) { (scene.constituency_name(race.constituency)) }
    }
}

/// Renders a constituency's leading candidates under a heading that gives their status.
pub(super) fn leaders(scene: &Scene, race: &Race<'_>) -> Markup {
    let lang = scene.lang;
    html! {
        p.state.sure[race.outlook == Outlook::Elected].flag[race.outlook == Outlook::Annulled] {
            (rule_headline(scene, race).as_deref().unwrap_or_else(|| heading(scene, race)))
        }
        @if !race.first.is_empty() {
            ol.first {
                @for one in &race.first {
                    li {
                        span.who {
                            (candidate::link(scene, race.constituency, one.position))
                            @if race.by_rule.contains(&one.position) {
                                " " small { (quota_label(scene, race)) }
                            }
                        }
                        " " span.n { (lang.number(one.votes)) }
                    }
                }
            }
        }
    }
}

/// If legal acts have changed the winners since the count, describes who now holds the seats.
pub(super) fn since_elected(scene: &Scene, race: &Race<'_>) -> Vec<String> {
    let Some(elected) = race.row.elected().filter(|_| race.kind == BallotKind::Candidates) else { return Vec::new() };
    let names = |positions: &[u32]| race.names(scene, positions.iter().copied());
    let standing = &race.row.standing;
    let mut statements = Vec::new();
    if let Some(declared) = standing.declared.as_ref().filter(|declared| !declared.as_computed) {
        let what = scene.say("declared elected by the act in entry");
        statements.push(format!("{what} {}: {}", declared.leaf, names(&declared.positions)));
    }
    if elected != standing.seated {
        statements.push(format!("{}: {}", scene.say("seats are held by"), names(&standing.seated)));
    }
    if !standing.vacant.is_empty() {
        statements.push(format!("{}: {}", scene.say("seat vacated, no successor yet"), names(&standing.vacant)));
    }
    statements
}

/// If disputed ballots leave a seat undecided, returns a note that lists the annulled stations. Those stations may be
/// in other constituencies.
fn describe_disputed(scene: &Scene, race: &Race<'_>) -> Option<String> {
    let annulled = &scene.view().results.annulled;
    if !race.has_disputed_ballots() || annulled.is_empty() {
        return None;
    }
    let mut names: Vec<String> = Vec::new();
    for units in annulled.chunk_by(|one, next| one.station == next.station) {
        if names.len() == DISPUTED_STATIONS_MAX {
            names.push("…".to_owned());
            break;
        }
        names.extend(units.first().map(|unit| find::station(scene, unit.station)));
    }
    Some(say!(
        scene,
        "The disputed ballots are in the total of remote votes, and cannot be taken out of it without revealing them. \
         Annulled stations: {stations}",
        stations = names.join("; ")
    ))
}

/// Returns one sentence for each part of a constituency's result that is still unknown, with the reason.
pub(super) fn open_questions(scene: &Scene, race: &Race<'_>) -> Vec<String> {
    let lang = scene.lang;
    let row = race.row;
    let mut statements = race.certain.map(|result| explain_open_outcome(scene, race, result)).unwrap_or_default();
    if race.outlook == Outlook::Annulled {
        return statements;
    }
    let stations = |units: &[UnitId]| lang.number(overview::stations(units));
    if !row.standing.annulled_units.is_empty() {
        let places = stations(&row.standing.annulled_units);
        statements.push(say!(scene, "Votes from annulled stations are not counted: {places}", places));
    }
    let recounts = row.recounts();
    if !recounts.is_empty() {
        let places = stations(&recounts);
        statements.push(say!(scene, "Stations where ballots are being recounted: {places}", places));
    }
    match &row.seats {
        _ if race.certain.is_some() => {}
        Seats::Uncertain { papers } if scene.is_single_office() => {
            let papers = lang.number(*papers);
            statements.push(say!(scene, "Not decided: disputed ballots ({papers}) could change the outcome", papers));
        }
        Seats::Uncertain { papers } => {
            let papers = lang.number(*papers);
            statements.push(match race.outlook {
                Outlook::Ahead => {
                    say!(scene, "Seats not decided: disputed ballots ({papers}) could change who wins them", papers)
                }
                _ => say!(
                    scene,
                    "Remaining seats not decided: disputed ballots ({papers}) could change who wins them",
                    papers
                ),
            });
        }
        Seats::NeedsLot { tied, .. } if recounts.is_empty() => {
            statements.push(scene.say("Tied: to be decided by lot").to_owned());
            statements.push(say!(scene, "Drawing lots: {names}", names = race.names(scene, tied.iter().copied())));
        }
        _ => {}
    }
    statements.extend(describe_disputed(scene, race));
    statements.extend(since_elected(scene, race));
    if row.hand.is_complete() {
        return statements;
    }
    let coverage = row.hand.coverage;
    if race.by_hand || race.outlook == Outlook::Nothing || coverage.is_complete() {
        if !coverage.is_complete() {
            let n = lang.number(coverage.n.into());
            let of = lang.number(coverage.of.into());
            statements.push(say!(scene, "Counted by hand: {n} of {of} protocols", n, of));
        }
    } else {
        let n = lang.number(row.machine.coverage.n.into());
        let of = lang.number(row.machine.coverage.of.into());
        let hand = lang.number(coverage.n.into());
        statements.push(say!(scene, "Counted by machine: {n} of {of} protocols, by hand: {hand}", n, of, hand));
    }
    if coverage.is_complete() && !row.hand.remote_opened && race.certain.is_none() {
        statements.push(if lists::is_sealed(scene, Stage::Results) {
            scene
                .say(
                    "The results were sealed without the total of remote votes: a total of very few ballots stays \
                     secret, so that nobody can tell how anyone voted",
                )
                .to_owned()
        } else {
            scene.say("Waiting for the total of remote votes").to_owned()
        });
    }
    statements
}

/// Renders a note if the gender quota gives a seat to a candidate with fewer votes than a rival, or would do so on the
/// current count. Otherwise renders nothing.
pub(super) fn explain_quota(scene: &Scene, race: &Race<'_>) -> Markup {
    let lang = scene.lang;
    let named = |positions: &[u32]| {
        let one = |position: &u32| {
            let name = race.candidate(*position).map(|candidate| lang.candidate(candidate)).unwrap_or_default();
            format!("{name} ({})", lang.number(race.votes(*position)))
        };
        positions.iter().map(one).collect::<Vec<_>>().join(", ")
    };
    let most = scene.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
    html! {
        @if !race.by_rule.is_empty() && race.calculation().is_none() {
            @let seats = race.constituency.seats;
            @let by_rule = named(&race.by_rule);
            @let over = named(&race.passed_over);
            p.why.strong {
                @if race.outlook == Outlook::Elected {
                    (say!(
                        scene,
                        "By law, at most {most} of a constituency's {seats} seats can go to candidates of one sex. A \
                         seat therefore goes to {by_rule}, ahead of candidates with more votes: {over}.",
                        most,
                        seats,
                        by_rule,
                        over
                    ))
                } @else {
                    (say!(
                        scene,
                        "By law, at most {most} of a constituency's {seats} seats can go to candidates of one sex. \
                         On the current count, a seat would go to {by_rule}, ahead of candidates with more votes: \
                         {over}.",
                        most,
                        seats,
                        by_rule,
                        over
                    ))
                }
            }
        }
    }
}

/// Returns the label of a candidate who has a seat ahead of others with more votes.
pub(super) fn quota_label(scene: &Scene, race: &Race<'_>) -> &'static str {
    match race.calculation() {
        Some(RuleCalculation::ReservedSeats { .. }) => scene.say("in a seat reserved for women"),
        _ => scene.say("under the gender quota"),
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::Title;
    use tamga_ledger::tally::{Coverage, LegalStatus};

    use super::*;

    fn constituency(sexes: &[u8]) -> Constituency {
        let candidate = |(sex, position): (&u8, u32)| Candidate {
            position,
            name_ky: String::new(),
            name_ru: String::new(),
            sex: *sex,
        };
        let title = Title { ky: String::new(), ru: String::new(), en: String::new() };
        Constituency { number: 1, title, seats: 3, candidates: sexes.iter().zip(1..).map(candidate).collect() }
    }

    fn basis(n: u32, counts: &[u64]) -> BasisResult {
        let coverage = Coverage { n, of: 4 };
        BasisResult { coverage, remote_opened: n == 4, counts: counts.to_vec(), ..BasisResult::default() }
    }

    #[test]
    fn race_lists_candidates_passed_over_by_the_gender_quota() {
        let constituency = constituency(&[0, 0, 0, 1, 0]);
        let seats = tamga_ledger::tally::seats(&constituency.candidates, &[253, 166, 140, 51, 100, 9, 9], 3, 2);
        let hand = basis(4, &[253, 166, 140, 51, 100, 9, 9]);
        let row = ConstituencyResult { constituency: 1, hand, seats, ..ConstituencyResult::default() };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!((race.outlook, race.decided()), (Outlook::Elected, 3));
        assert_eq!((&race.by_rule[..], &race.passed_over[..]), (&[4][..], &[3, 5][..]));
        assert_eq!((race.is_elected(4), race.is_elected(3)), (Some(true), Some(false)));
    }

    #[test]
    fn scanner_figures_are_shown_while_the_hand_count_is_behind() {
        let constituency = constituency(&[0, 1, 0]);
        let hand = basis(1, &[1, 2, 3, 0, 0]);
        let machine = basis(3, &[5, 4, 9, 0, 0]);
        let row = ConstituencyResult { constituency: 1, hand, machine, ..ConstituencyResult::default() };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!((race.outlook, race.by_hand, race.first[0].position), (Outlook::Ahead, false, 3));
        assert_eq!(race.is_elected(3), None, "the count goes on");
        let row = ConstituencyResult { constituency: 1, hand: basis(0, &[0; 5]), ..ConstituencyResult::default() };
        assert_eq!(Race::new((2, false), &constituency, &row, None).outlook, Outlook::Nothing);
    }

    #[test]
    fn uncounted_votes_are_distinguished_from_zero_votes() {
        assert_eq!(votes_at(&basis(0, &[0, 0, 0]), 1), None);
        assert_eq!(votes_at(&basis(1, &[4, 0, 0]), 1), Some(0));
        assert_eq!(votes_at(&basis(1, &[4, 0, 0]), 3), None);
    }

    #[test]
    fn certain_winners_are_named_despite_a_few_disputed_ballots() {
        let constituency = constituency(&[0, 1, 0, 1]);
        let hand = basis(4, &[263, 162, 115, 114, 0, 0]);
        let seats = Seats::Uncertain { papers: 2 };
        let row = ConstituencyResult { constituency: 1, hand, seats, ..ConstituencyResult::default() };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!(race.first.iter().map(|one| one.position).collect::<Vec<_>>(), [1, 2]);
        assert_eq!((race.is_elected(1), race.is_elected(3)), (Some(true), None), "one seat is open");
        let row = ConstituencyResult { seats: Seats::Uncertain { papers: 200 }, ..row };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!(
            (race.outlook, race.decided(), race.first.len()),
            (Outlook::Ahead, 0, 3),
            "nobody is sure of a seat"
        );
    }

    #[test]
    fn certain_winners_are_named_despite_a_tie_for_the_last_seat() {
        let constituency = constituency(&[0, 1, 0, 1]);
        let hand = basis(4, &[53, 33, 23, 23, 0, 0]);
        let seats = Seats::Uncertain { papers: 1 };
        let row = ConstituencyResult { constituency: 1, hand, seats, ..ConstituencyResult::default() };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!([1, 2, 3].map(|position| race.is_elected(position)), [Some(true), Some(true), None]);
    }

    #[test]
    fn plurality_is_not_shown_as_a_majority_while_ballots_are_disputed() {
        let constituency = Constituency { seats: 1, ..constituency(&[0, 1, 0]) };
        // The first candidate is far ahead with 40 of 100 votes. Their opponent in the second round is undecided.
        let hand = basis(4, &[40, 29, 28, 3, 0]);
        let seats = Seats::Uncertain { papers: 5 };
        let row = ConstituencyResult { constituency: 1, hand, seats, ..ConstituencyResult::default() };
        let race = Race::new((0, true), &constituency, &row, None);
        assert_eq!((race.outlook, race.decided(), race.is_elected(1)), (Outlook::Ahead, 0, None));
        assert_eq!(race.first.iter().map(|one| one.position).collect::<Vec<_>>(), [1, 2]);
    }

    #[test]
    fn no_seat_is_shown_as_certain_during_a_recount() {
        let constituency = constituency(&[0, 1, 0, 1]);
        let unit = UnitId { station: 1, unit: 1 };
        let hand = basis(4, &[263, 162, 115, 114, 0, 0]);
        let seats = tamga_ledger::tally::seats(&constituency.candidates, &hand.counts, 3, 2);
        let standing = LegalStatus { awaiting_recount: vec![unit], ..LegalStatus::default() };
        let row = ConstituencyResult { constituency: 1, hand, seats, standing, ..ConstituencyResult::default() };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!((race.outlook, race.decided(), race.first.len()), (Outlook::Ahead, 0, 3));
        let standing = LegalStatus { annulled_units: vec![unit], ..row.standing.clone() };
        let row = ConstituencyResult { standing, ..row };
        let race = Race::new((2, false), &constituency, &row, None);
        assert_eq!((race.outlook, race.decided()), (Outlook::Elected, 3), "papers of a void vote decide nothing");
    }
}
