//! The page that shows what has changed since an earlier time of day, and why.

use crate::lang::SiteFormat as _;
use std::sync::Arc;

use maud::{Html, html};
use tamga_ledger::kinds::{Kind, Stage};
use tamga_ledger::tally::ContestFigures;
use tamga_words::say;

use super::frame::PageContent;
use super::race::{self, Race};
use super::{CheckpointInfo, Response, Scene, decisions, find, lists};
use crate::moments::Changes;
use crate::view::{DecisionSubject, Supplement};

/// The maximum number of corrected protocols listed next to a constituency on the changes page. The page's main list
/// shows every correction.
const REASONS_MAX: usize = 5;

/// Serves `GET /{lang}/changes?since=`, which shows what has changed since an earlier checkpoint.
pub(super) fn page(scene: Scene) -> Response {
    let moments = scene.site.moments.all();
    let size =
        scene.parameter("since").map_or_else(|| scene.site.moments.usual(), |asked| scene.site.moments.find(asked));
    let then = size.and_then(|size| scene.site.moment(size));
    let labels = label_moments(&scene, &moments);
    let main = html! {
        form.find method="get" action=(scene.link("changes")) {
            label for="since" { (scene.say("Since")) }
            div {
                select #since name="since" {
                    @for (moment, label) in moments.iter().zip(&labels).rev() {
                        // The id lets the selection survive a live update of the page.
                        option id=(format!("since-{}", moment.size)) value=(moment.size) selected[size == Some(moment.size)] {
                            (scene.time(moment.sequenced_ms)) (label)
                        }
                    }
                }
                button type="submit" { (scene.say("Show")) }
            }
        }
        (past_result_links(&scene, &moments, &labels))
        @match &then {
            None => p.note { (super::frame::explain_snapshots(scene.lang)) },
            Some(then) => {
                @let changes = Changes::between(then, &scene.published, &scene.site.record_index.now());
                @let time = scene.clock_text(then.sequenced_ms);
                h2 { (say!(scene, "Since {time}", time)) }
                (protocols(&scene, then))
                section aria-labelledby="legal" {
                    h2 #legal { (scene.say("Legal acts")) }
                    (decisions::acts(&scene, changes.acts.iter().copied()))
                }
                section aria-labelledby="corrections" {
                    h2 #corrections { (scene.say("Corrected protocols and recounts")) }
                    (lists::table(&scene, &changes.corrections, scene.say("Corrected protocols and recounts")))
                }
                section aria-labelledby="moved" {
                    h2 #moved {
                        @if scene.is_single_office() { (scene.say("Results")) }
                        @else { (scene.say("Constituencies whose figures changed")) }
                    }
                    @let earlier = &then.view.supplement;
                    @if changes.moved.is_empty() { p { (scene.say("None.")) } }
                    ol.races {
                        @for (before, after) in &changes.moved { (changed_race(&scene, &changes, earlier, *before, after)) }
                    }
                }
            },
        }
    };
    let since = then.map_or_else(String::new, |then| format!("?since={}", then.checkpoint.size));
    let json = format!("/api/v1/changes{since}");
    PageContent::new("changes", scene.say("What has changed"), main).json(&json).answer(&scene)
}

/// Returns a label for each snapshot, to be shown after its time. The label names the legal act or stage seal that was
/// recorded just before or after the snapshot, and is empty if there is none.
fn label_moments(scene: &Scene, moments: &[CheckpointInfo]) -> Vec<String> {
    let acts = scene.view().decisions.acts.iter();
    let mut events: Vec<(u64, String, String)> = acts
        .map(|act| {
            let number = &act.number;
            let before = say!(scene, "before decision No. {number}", number);
            (act.leaf, before, say!(scene, "after decision No. {number}", number))
        })
        .collect();
    for line in lists::up_to(scene, scene.site.record_index.now().kind(Kind::Seal)) {
        let Some(stage) = Stage::from_number(line.detail).filter(|_| line.verdict < 2) else { continue };
        let stage = lists::name_stage(stage, scene.lang);
        let before = say!(scene, "before the “{stage}” stage was sealed", stage);
        events.push((line.leaf, before, say!(scene, "after the “{stage}” stage was sealed", stage)));
    }
    events.sort_by_key(|(leaf, ..)| *leaf);
    let covered: Vec<usize> = moments.iter().map(|one| events.partition_point(|(leaf, ..)| *leaf < one.size)).collect();
    let label = |(index, count): (usize, &usize)| {
        let is_after =
            index.checked_sub(1).and_then(|previous| covered.get(previous)).is_some_and(|other| other < count);
        let is_before = covered.get(index + 1).is_some_and(|other| other > count);
        let after = count.checked_sub(1).and_then(|last| events.get(last)).filter(|_| is_after).map(|event| &event.2);
        let before = events.get(*count).filter(|_| is_before).map(|event| &event.1);
        after.into_iter().chain(before).flat_map(|text| [", ", text]).collect()
    };
    covered.iter().enumerate().map(label).collect()
}

/// Renders links to the results at each of the saved earlier checkpoints. Those pages never change, so they can be
/// cited.
fn past_result_links(scene: &Scene, moments: &[CheckpointInfo], labels: &[String]) -> Html {
    html! {
        @if !moments.is_empty() && scene.at.is_none() {
            details {
                summary { (scene.say("Earlier results")) }
                ul.plain {
                    @for (moment, label) in moments.iter().zip(labels).rev() {
                        li {
                            a href=(scene.link(&format!("results?at={}", moment.size))) { (scene.time(moment.sequenced_ms)) }
                            (label) " · "
                            a href=(scene.link(&format!("changes?since={}", moment.size))) { (scene.say("what has changed")) }
                        }
                    }
                }
            }
        }
    }
}

/// Renders how the number of received protocols has changed since the snapshot `then`.
fn protocols(scene: &Scene, then: &Arc<crate::PublishedState>) -> Html {
    let before = &then.view.results;
    let after = &scene.view().results;
    let lang = scene.lang;
    let rows = [
        (scene.say("Hand count protocols"), before.hand_protocols.n, after.hand_protocols.n),
        (scene.say("Machine counts"), before.machine_protocols.n, after.machine_protocols.n),
    ];
    html! {
        ul.plain {
            @for (what, before, after) in rows {
                @let was = lang.number(before.into());
                @let is = lang.number(after.into());
                li { (what) ": " @if before == after { (is) } @else { (say!(scene, "was {was} → now {is}", was, is)) } }
            }
        }
    }
}

/// Renders the reasons why a constituency's figures changed: acts, corrections, recounts and new protocols.
fn reasons(scene: &Scene, changes: &Changes<'_>, before: Option<&ContestFigures>, after: &ContestFigures) -> Html {
    let number = after.constituency;
    let within = |station| scene.definition.shown_constituency(station) == number;
    let here = |about: &DecisionSubject| about.constituency == Some(number) || about.station.is_some_and(within);
    // An act that cancels or suspends another affects the other act's subject.
    let other = |id: &String| scene.view().decisions.acts.iter().any(|act| act.id == *id && here(&act.about));
    let acts = changes.acts.iter().filter(|act| here(&act.about) || act.act.as_ref().is_some_and(other));
    let corrections = changes.corrections.iter().filter(|line| within(line.station));
    let was = before.map_or(0, |before| before.hand.coverage.n);
    let is = after.hand.coverage.n;
    let disputed = (before.map_or(0, |before| before.hand.remote_uncertain), after.hand.remote_uncertain);
    let has_total = !scene.has_rules_4() || !after.hand.remote_counts.is_empty();
    let remote = has_total
        && scene.definition.has_remote_votes()
        && after.hand.remote_opened
        && before.is_none_or(|before| !before.hand.remote_opened);
    html! {
        @for act in acts {
            p.why.strong { (decisions::citation(scene, act)) ": " (decisions::effect(scene, &act.effect)) }
        }
        @for line in corrections.take(REASONS_MAX) {
            p.why {
                a href=(scene.link(&format!("records/{}", line.leaf))) { (scene.say("Corrected protocol or recount")) }
                ": " (find::station(scene, line.station))
            }
        }
        @if was != is {
            @let was = scene.lang.number(was.into());
            @let is = scene.lang.number(is.into());
            p.why { (scene.say("Hand count protocols")) ": " (say!(scene, "was {was} → now {is}", was, is)) }
        }
        @if disputed.0 != disputed.1 {
            @let was = scene.lang.number(disputed.0);
            @let is = scene.lang.number(disputed.1);
            p.why {
                @if scene.has_rules_4() { (scene.say("Ballots that may be wrongly counted")) }
                @else { (scene.say("Disputed ballots cast at annulled stations elsewhere")) }
                ": "
                (say!(scene, "was {was} → now {is}", was, is))
            }
        }
        @if remote { p.why { (scene.say("The total of remote votes has arrived")) } }
    }
}

/// Renders one constituency on the changes page: its leading candidates, with their earlier and current vote counts.
fn changed_race(
    scene: &Scene,
    changes: &Changes<'_>,
    earlier: &Supplement,
    before: Option<&ContestFigures>,
    after: &ContestFigures,
) -> Html {
    let Some(constituency) = scene.definition.constituency(after.constituency) else { return html! {} };
    let now = race::evaluate_current(scene, constituency, after);
    let then: Option<Race<'_>> = before.map(|row| race::evaluate(scene, earlier, constituency, row));
    // There were no leaders before the first votes were counted.
    let then = then.filter(|then| !then.first.is_empty());
    let was_first =
        |position: u32| then.as_ref().is_none_or(|then| then.first.iter().any(|one| one.position == position));
    let gone =
        then.iter().flat_map(|then| &then.first).filter(|one| now.first.iter().all(|now| now.position != one.position));
    let lang = scene.lang;
    html! {
        li.race {
            h3 { (race::link(scene, &now)) }
            p.state { (race::heading(scene, &now)) }
            (super::evidence::render_heading(scene, now.constituency.number))
            ol.first {
                @for one in &now.first {
                    li {
                        span.who {
                            @if let Some(candidate) = now.candidate(one.position) { (scene.name_candidate(now.constituency.number, candidate)) }
                            @if !was_first(one.position) { " " small { (scene.say("new to this list")) } }
                        }
                        " "
                        span.n {
                            @let was = then.as_ref().map(|then| then.votes(one.position)).filter(|was| *was != one.votes);
                            @if let Some(was) = was { (lang.number(was)) " → " }
                            (lang.number(one.votes))
                        }
                    }
                }
            }
            @for one in gone {
                @if let Some(candidate) = now.candidate(one.position) {
                    @let name = scene.name_candidate(now.constituency.number, candidate);
                    p.why { (say!(scene, "No longer on this list: {name}", name)) }
                }
            }
            (reasons(scene, changes, before, after))
        }
    }
}
