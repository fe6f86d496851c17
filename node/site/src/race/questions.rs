//! Explains what is still unknown about a race, and what legal acts have changed since the count.

use crate::lang::SiteFormat as _;
use tamga_labels::outcome::describe_holders;
use tamga_ledger::kinds::Stage;
use tamga_ledger::tally::Reason;
use tamga_words::say;

use super::{Outlook, Race, counting_protocol};
use crate::certain::explain_open_outcome;
use crate::quantities::{Ballots, Stations};
use crate::vote_table::total;
use crate::{Scene, find, lists};

/// The maximum number of annulled stations to name in the note about disputed ballots.
const DISPUTED_STATIONS_MAX: usize = 5;

/// Returns one sentence for each part of a constituency's result that is still unknown, with the reason.
pub(crate) fn open_questions(scene: &Scene, race: &Race<'_>) -> Vec<String> {
    let lang = scene.lang;
    let row = race.row;
    let mut statements = explain_open_outcome(scene, race);
    if race.outlook == Outlook::Annulled {
        return statements;
    }
    statements.extend(Stations::from_units(&row.standing.annulled_units).caption_annulled(scene));
    let protocols = row.standing.annulled_units.iter().filter_map(|id| counting_protocol(scene.view(), *id, true));
    statements.extend(Ballots(protocols.map(|protocol| total(&protocol.counts)).sum()).caption_annulled(scene));
    let in_total = race.result.bound.causes.iter().find(|cause| cause.reason == Reason::AnnulledInTotal);
    statements.extend(in_total.and_then(|cause| Ballots(cause.ballots).caption_annulled_in_total(scene)));
    statements.extend(Stations::from_units(&row.recounts()).caption_recounted(scene));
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
    if coverage.is_complete() && !row.hand.remote_opened && race.result.obstacle.is_some() {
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

/// Names those who were declared elected or hold the seats, where they are not the computed winners.
pub(crate) fn since_elected(scene: &Scene, race: &Race<'_>) -> Vec<String> {
    describe_holders(&scene.definition, race.constituency, race.row, &race.result, scene.lang)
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
