//! How the rounds follow each other, and the steps that an earlier round takes when a correction replaces it.
//!
//! The commission publishes which round a new one succeeds, and how. That only arranges the pages and names the ledger
//! to check against: each founder compares the definition with its own audit of that ledger.

use super::super::party::{Item, ROUNDS, ROUNDS_MAX};
use super::super::stored;
use super::registry::INSTANCES;
use super::round::{Round, read};
use super::{Card, Step};
use maud::html;
use serde::{Deserialize, Serialize};
use tamga_commission::service::{is_paused, set_paused};
use tamga_ledger::succession::LinkKind;
use tamga_platform::disk::OsDisk;
use tamga_web::FormData;
use tamga_words::say;
use tamga_workflows::support::error::{CliResult, library_error};

pub(super) static PAUSE: Step =
    Step { id: "pause", title: |language| language.say("Pause enrolment"), show: show_pause, take: update_pause };
pub(super) static RETIRE: Step = Step {
    id: "retire",
    title: |language| language.say("Stop the registry service"),
    show: show_retirement,
    take: retire_registry,
};

/// A round's relation to an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Succession {
    pub(super) kind: LinkKind,
    /// The earlier round's number.
    pub(super) follows: u8,
}

impl Round<'_> {
    pub(super) fn is_defined(&self) -> bool {
        self.of_commission(Item::Definition).is_some()
    }

    pub(super) fn is_submitted(&self) -> bool {
        self.of_commission(Item::Submitted).is_some()
    }

    /// Returns how a defined round succeeds an earlier one.
    pub(super) fn succession(&self) -> Option<Succession> {
        self.is_defined().then_some(())?;
        let Some(file) = self.of_commission(Item::Succession) else {
            // Earlier releases had only a second round, and published nothing about it.
            return (self.number == 2).then_some(Succession { kind: LinkKind::SecondRound, follows: 1 });
        };
        let published: Succession = serde_json::from_slice(&read(&file.path).ok()?).ok()?;
        (1..self.number).contains(&published.follows).then_some(published)
    }

    pub(super) fn predecessor(&self) -> Option<Self> {
        Some(self.with_number(self.succession()?.follows))
    }

    /// Returns the earlier round in which the founders state the link to this one.
    pub(super) fn linked_predecessor(&self) -> Option<Self> {
        self.of_commission(Item::Succession).and_then(|_| self.predecessor())
    }

    /// Iterates over the rounds before this one, beginning with the latest.
    pub(super) fn earlier_rounds(&self) -> impl Iterator<Item = Self> {
        (1..self.number).rev().map(|number| self.with_number(number))
    }

    fn later_rounds(&self) -> impl Iterator<Item = Self> {
        (self.number + 1..=ROUNDS_MAX).map(|number| self.with_number(number))
    }

    /// Returns the latest round that is defined as this one's correction.
    fn correction(&self) -> Option<Self> {
        let correction = Some(Succession { kind: LinkKind::Correction, follows: self.number });
        self.later_rounds().filter(|later| later.succession() == correction).last()
    }

    pub(super) fn is_replaced(&self) -> bool {
        self.correction().is_some_and(|correction| correction.is_submitted())
    }

    /// Returns whether the commission has gone past this round without putting it in force.
    pub(super) fn is_abandoned(&self) -> bool {
        self.number > 1 && !self.is_submitted() && self.later_rounds().any(|later| later.is_defined())
    }

    /// Returns the latest round that has a definition, or else the first.
    pub(super) fn latest(&self) -> Self {
        let mut rounds = ROUNDS.rev().map(|number| self.with_number(number));
        rounds.find(Self::is_defined).unwrap_or_else(|| self.with_number(1))
    }

    /// Returns the heading above the steps of a round of this kind.
    pub(super) fn describe(&self, kind: Option<LinkKind>) -> String {
        let language = self.language;
        let title = match kind {
            None => language.say("First round"),
            Some(LinkKind::Correction) => language.say_as("ledger", "Correction"),
            Some(LinkKind::SecondRound) => language.say("Second round"),
            Some(LinkKind::RepeatElection) => language.say("Repeat election"),
        };
        if self.is_replaced() { say!(language, "{title} (replaced by a correction)", title) } else { title.to_owned() }
    }

    /// Tells the other offices how this round succeeds an earlier one.
    pub(super) fn publish_succession(&self, succession: Succession) -> CliResult {
        self.publish(Item::Succession, serde_json::to_vec(&succession).unwrap_or_default())
    }

    /// Returns what this office has published with [`publish_succession`](Self::publish_succession).
    pub(super) fn own_succession(&self) -> Option<Succession> {
        stored(self.own(Item::Succession)).read_json().ok()?
    }
}

/// Returns whether a correction is being founded for this round, or the round's enrolment is still paused for one.
pub(super) fn concerns_pause(round: &Round<'_>) -> bool {
    round.office.exchange.is_some() && (needs_pause(round) || is_paused(&OsDisk, &round.path("enrolment")))
}

fn needs_pause(round: &Round<'_>) -> bool {
    round.correction().is_some_and(|correction| !correction.is_submitted() && !correction.is_abandoned())
}

fn show_pause(round: &Round<'_>, _: &FormData) -> Card {
    if needs_pause(round) != is_paused(&OsDisk, &round.path("enrolment")) {
        return Card::automatic();
    }
    Card::done(html! { p { (round.language.say("Enrolment is paused until the correction replaces this ledger.")) } })
}

fn update_pause(round: &Round<'_>, _: &mut FormData) -> CliResult {
    set_paused(&OsDisk, &round.path("enrolment"), needs_pause(round)).map_err(library_error)
}

fn show_retirement(round: &Round<'_>, _: &FormData) -> Card {
    let is_ordered = INSTANCES.iter().any(|instance| round.service(instance.name).is_ordered());
    if is_ordered { Card::automatic() } else { Card::done(html! {}) }
}

/// Stops a replaced ledger's registry, which refuses every request already, so that it forgets its keys and voters.
fn retire_registry(round: &Round<'_>, form: &mut FormData) -> CliResult {
    // The exchange's word alone must not stop the voting.
    round.run(form, |tasks| tasks.require_replaced())?;
    INSTANCES.iter().try_for_each(|instance| round.service(instance.name).stop())
}
