//! The section that moves the day on, and says what is happening and whose turn it is.

use super::{View, late_turns, papers};
use crate::director::SetupStage;
use crate::elections::ElectionKind;
use crate::progress::Progress;
use crate::roles::{Role, Trouble};
use crate::round::Round;
use crate::steps::{Phase, Step};
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::names::name_position;
use tamga_ledger::results::Results;
use tamga_ledger::tally::Outcome;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_web::url;
use tamga_words::{Language, say};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DayButton {
    Open,
    Close,
    Count,
    SecondRound,
}

impl DayButton {
    const ALL: [Self; 4] = [Self::Open, Self::Close, Self::Count, Self::SecondRound];

    /// Returns the button that can be pressed now, if any.
    pub(super) fn next(view: &View) -> Option<Self> {
        let round = view.round.as_ref().filter(|_| view.progress.current_step().is_none())?;
        match view.progress.phase {
            Phase::Ready => Some(Self::Open),
            Phase::Open => Some(Self::Close),
            Phase::Close => Some(Self::Count),
            Phase::Count => {
                let results = Results::new(&round.cluster.last_state()).take_certain();
                results.iter().any(|result| result.outcome == Outcome::SecondRound).then_some(Self::SecondRound)
            }
        }
    }

    pub(super) const fn id(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Close => "close",
            Self::Count => "count",
            Self::SecondRound => "second-round",
        }
    }

    pub(super) fn apply(self, progress: &mut Progress) {
        if let Some(phase) = self.phase() {
            progress.phase = progress.phase.max(phase);
        } else if !progress.is_second_round {
            progress.is_second_round = true;
            progress.phase = Phase::Ready;
            progress.last_step = None;
            progress.troubles.remove(&Trouble::Protocol);
        }
    }

    const fn phase(self) -> Option<Phase> {
        match self {
            Self::Open => Some(Phase::Open),
            Self::Close => Some(Phase::Close),
            Self::Count => Some(Phase::Count),
            Self::SecondRound => None,
        }
    }

    const fn label(self, language: Language) -> &'static str {
        match self {
            Self::Open => language.say_as("practice", "Open the polls"),
            Self::Close => language.say_as("practice", "Close the polls"),
            Self::Count => language.say_as("practice", "Count the votes"),
            Self::SecondRound => language.say_as("practice", "Hold the second round"),
        }
    }
}

pub(super) fn render(view: &View) -> Html {
    let language = view.language;
    let progress = &view.progress;
    let next = DayButton::next(view);
    let time = BishkekTime::new(SystemClock.now_ms());
    let has_rounds = progress.kind == ElectionKind::President;
    let has_next_round = has_rounds && !progress.is_second_round;
    let buttons = DayButton::ALL.into_iter().filter(|button| button.phase().is_some() || has_next_round);
    html! {
        section aria-labelledby="day-title" {
            div #day-heading .heading data-live {
                h2 #day-title {
                    @if !has_rounds { (language.say("Election day")) }
                    @else if progress.is_second_round { (language.say_as("practice", "Second round")) }
                    @else { (language.say_as("practice", "First round")) }
                }
                @if view.round.is_some() {
                    p.clock { (say!(language, "Practice clock: {time}", time = time.hour_minute())) }
                }
            }
            ol #day .day data-live {
                @for button in buttons {
                    @let is_pressed = button.phase().is_some_and(|phase| phase <= progress.phase);
                    @let is_running = progress.current_step().is_some() && button.phase() == Some(progress.phase);
                    @let is_next = next == Some(button);
                    li.done[is_pressed && !is_running] aria-current=[(is_running || is_next).then_some("step")] {
                        @if is_next {
                            @let path = format!("/day/{}", button.id());
                            (view.render_button(button.id(), &path, button.label(language), false))
                        } @else {
                            span { (button.label(language)) }
                        }
                    }
                }
            }
            div #now data-live aria-live="polite" { (render_now(view)) }
            noscript { p { a href=(view.url("")) { (language.say("Reload the page to see what has happened.")) } } }
        }
    }
}

fn render_now(view: &View) -> Html {
    let language = view.language;
    let step = view.progress.current_step();
    let is_cut = view.round.is_some() && view.progress.troubles.contains(&Trouble::Connection);
    html! {
        @match (&view.round, view.turn(), step) {
            (None, ..) => div.now.busy data-now="setup" {
                p.headline { (describe_setup(view.activity.setup, language)) }
                p { (language.say("This takes about half a minute.")) }
            },
            (Some(round), Some((step, role)), _) => (render_turn(view, round, step, role)),
            (Some(_), None, Some(step)) => div.now.busy data-now="busy" {
                p.headline { (describe_step(step, language)) }
            },
            (Some(round), None, None) => (render_pause(view, round)),
        }
        @if let Some(round) = &view.round { (late_turns::render(view, round)) }
        @if is_cut && matches!(step, Some(Step::OwnProtocol | Step::Delivery)) {
            div.now.problem {
                p { (language.say("Station 1001 cannot send its protocol while its connection is cut.")) }
                @let label = Trouble::Connection.card(language).undo;
                (view.render_button("reconnect", "/trouble/connection/off", label, false))
            }
        }
        @if let Some(failure) = &view.activity.failure {
            div #failure .now.problem {
                p {
                    (language.say(
                        "This step keeps failing. It is tried again, and you can also start a new election below."
                    ))
                }
                pre lang="en" { (failure) }
            }
        }
    }
}

fn render_turn(view: &View, round: &Round, step: Step, role: Role) -> Html {
    let language = view.language;
    let card = role.card(language);
    html! {
        div.now.turn data-now="turn" data-role=(card.id) data-step=(format!("{step:?}")) {
            p.headline { (say!(language, "Your turn: {role}", role = card.title)) }
            @if step == Step::OwnClosing && round.own_station.desk.has_scanner() {
                p { (language.say("First enter the scanner's report. The closing form links to its page.")) }
            }
            p { (describe_task(step, role, language)) }
            (papers::render(round, step, language))
            div.actions {
                a #play .button href=(view.url(&format!("/role/{}", card.id))) target="_blank" {
                    (language.say("Open the page"))
                }
                (view.render_button("delegate", "/delegate", language.say("Do it for me"), true))
            }
        }
    }
}

/// Says where the day stands while it waits for a button, and where to see that.
fn render_pause(view: &View, round: &Round) -> Html {
    let language = view.language;
    let progress = &view.progress;
    let (headline, advice) = match progress.phase {
        Phase::Ready => (
            language.say("Everything is ready.").to_owned(),
            language.say("Take a role below, or just watch. Then open the polls."),
        ),
        Phase::Open => (
            language.say("The polls are open, and the morning's voters have come.").to_owned(),
            language.say("The public site shows the turnout. This is a good time to admit a voter or cause trouble."),
        ),
        Phase::Close => (
            language.say("The polls have closed.").to_owned(),
            language.say("The public site shows the final turnout. Take any roles that you want to play in the count."),
        ),
        Phase::Count => (
            describe_outcome(round, language),
            language.say("The results are sealed. Anyone can check them on the public site."),
        ),
    };
    let first = progress.rounds.first().filter(|_| progress.is_second_round);
    let state = if progress.is_round_over() { "over" } else { "pause" };
    html! {
        div.now data-now=(state) {
            p.headline { (headline) }
            @if progress.phase == Phase::Count && progress.kind == ElectionKind::Parliament {
                (render_deputies(round, language))
            }
            p { (advice) }
            p.links {
                a #site href=(round.cluster.founded.url() + &url(language, "/")) target="_blank" {
                    (language.say("Open the public site"))
                }
                @if let Some(first) = first {
                    a #first-site href=(first.url() + &url(language, "/")) target="_blank" {
                        (language.say("See the first round's results"))
                    }
                }
            }
        }
    }
}

fn describe_outcome(round: &Round, language: Language) -> String {
    let state = round.cluster.last_state();
    let assessment = Results::new(&state);
    let result = assessment.contests.first().map(|contest| &contest.result);
    let winner = result.and_then(|result| result.elected.first());
    let outcome = if round.cluster.kind == ElectionKind::Parliament {
        let is_filled = assessment.contests.iter().all(|contest| contest.result.outcome == Outcome::Elected);
        match is_filled {
            true => language.say("The deputies are elected.").to_owned(),
            false => language.say("Some seats are not filled. The public site says why.").to_owned(),
        }
    } else if let Some((result, winner)) = result.zip(winner) {
        let name = name_position(state.definition(), result.constituency, winner.position, language);
        say!(language, "{name} is elected President.", name)
    } else if result.is_some_and(|result| result.outcome == Outcome::SecondRound) {
        language.say("Nobody has a majority, so a second round is needed.").to_owned()
    } else {
        language.say("Nobody is elected. The public site says why.").to_owned()
    };
    match terms::warning(assessment.standing(), language) {
        Some(warning) => format!("{outcome} {warning}."),
        None => outcome,
    }
}

/// Lists each constituency's elected candidates, in order of votes.
fn render_deputies(round: &Round, language: Language) -> Html {
    let state = round.cluster.last_state();
    let definition = state.definition();
    let assessment = Results::new(&state);
    let results = assessment.contests.iter().map(|contest| &contest.result);
    html! {
        ul #deputies {
            @for result in results.filter(|result| !result.elected.is_empty()) {
                @let number = result.constituency;
                @let elected = result.elected.iter();
                @let names = elected.map(|one| name_position(definition, number, one.position, language));
                li { (papers::name_ballot(definition, number, language)) ": " (names.collect::<Vec<_>>().join(", ")) }
            }
        }
    }
}

const fn describe_setup(stage: SetupStage, language: Language) -> &'static str {
    match stage {
        SetupStage::Ceremony => language.say("Four organisations are founding the election…"),
        SetupStage::Nodes => language.say("The organisations are starting their nodes…"),
        SetupStage::Roll => language.say("The keys and the voter roll are being recorded…"),
        SetupStage::Services => language.say("The registry, the stations and the consoles are starting…"),
    }
}

const fn describe_step(step: Step, language: Language) -> &'static str {
    match step {
        Step::OthersOpen | Step::OwnOpening => language.say("The stations are opening…"),
        Step::MorningVoters | Step::EveningVoters => language.say("Voters are arriving…"),
        Step::VendorScanner | Step::OthersClose | Step::OwnClosing | Step::ExtendedClose => {
            language.say("The stations are closing…")
        }
        Step::VendorProtocol | Step::OthersCount | Step::OwnProtocol | Step::Delivery => {
            language.say("The stations are counting and sending their protocols…")
        }
        Step::VotingSeal | Step::Confirmations => language.say("The central commission is sealing the voting…"),
        Step::Release => language.say("The holders are opening the total of the hidden counts…"),
        Step::DistrictCases | Step::CentralCases | Step::DistrictTable | Step::RegionalTables => {
            language.say("The commissions are deciding complaints and signing their tables…")
        }
        Step::AuditPlan | Step::BoardCount | Step::OtherBoards => {
            language.say("The audit boards are checking the paper ballots…")
        }
        Step::ResultsSeal => language.say("Two organisations are sealing the results…"),
    }
}

pub(super) const fn describe_task(step: Step, role: Role, language: Language) -> &'static str {
    match (step, role) {
        (Step::OwnOpening, _) => {
            language.say("Sign the report that opens the polls. Two of the three members must sign.")
        }
        (Step::OwnClosing, _) => language.say("Enter these counters, and sign the report that closes the polls."),
        (Step::OwnProtocol, _) => {
            language.say("These are the ballots that you counted. Type them into the protocol twice, and sign it.")
        }
        (Step::VendorScanner, _) => {
            language.say("Identify voters with your terminal. Sending the scanner's counts closes the polls.")
        }
        (Step::VendorProtocol, _) => language.say("Send the protocol from your terminal. The members then sign it."),
        (Step::VotingSeal, _) => language.say("All stations have closed. Seal the voting."),
        (Step::Release, _) => language.say("The university's holder is waiting for you. Open the totals together."),
        (Step::DistrictCases | Step::CentralCases, _) => language.say("Decide the open complaints."),
        (Step::DistrictTable, _) => language.say("Both protocols have arrived. Check the summary table and sign it."),
        (Step::BoardCount, _) => {
            language.say("You have opened a station's bag and counted these ballots. Enter and sign them.")
        }
        (Step::ResultsSeal, Role::Centre) => language.say(
            "Seal the results, and choose a second organisation to sign. If you play that organisation too, sign in \
             its console afterwards.",
        ),
        (Step::ResultsSeal, _) => {
            language.say("The central commission has signed the results. Check them and add your signature.")
        }
        _ => describe_step(step, language),
    }
}
