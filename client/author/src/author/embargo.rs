//! Computes the end of the embargo for authors, who hold the definition and the acts but have not audited the ledger.

use tamga_ledger::definition::{Definition, EmbargoRule};
use tamga_ledger::kinds::{ActEffect, Election};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{RecordedAct, in_force};

/// Returns when the embargo ends for `scope`, taking into account the `acts` in force at `now_ms`. Counts must not be
/// sent to a node before that time.
///
/// This mirrors [`tamga_ledger::state::State::embargo_end_ms`]. A record's author must check the embargo before
/// sending, because a node sees early counts even if it rejects them.
#[must_use]
pub fn embargo_end_ms(
    election: &Election,
    definition: &Definition,
    acts: &[RecordedAct],
    scope: Scope,
    now_ms: u64,
) -> u64 {
    let station = scope.station().and_then(|number| definition.station(number));
    let own_station = station.filter(|_| definition.choices().embargo == EmbargoRule::OwnStation);
    let scheduled_ms = match own_station {
        Some(station) => station.closes_ms,
        None => election.embargo_ms.max(definition.last_closing_ms()),
    };
    let is_relevant =
        |act: &&RecordedAct| own_station.is_none_or(|station| act.scope.station() == Some(station.number));
    let extensions = in_force(acts, now_ms).into_iter().filter(is_relevant).filter_map(|act| match act.act.effect {
        ActEffect::Extend { until_ms } => Some(until_ms),
        _ => None,
    });
    extensions.fold(scheduled_ms, u64::max)
}
