//! Renders a race: its card, its leaders and its calculation.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::status::StatusFormatter;

use super::{Outlook, Race, heading, open_questions, quota_label, rule_headline};
use crate::certain::folded_causes;
use crate::marks::Whose;
use crate::{Scene, candidate, counting, evidence, status};

/// Renders a summary panel for a constituency: the elected or leading candidates with their votes, and what is still
/// undecided.
pub(crate) fn card(scene: &Scene, race: &Race<'_>) -> Html {
    html! {
        li.race id=(format!("c{}", race.constituency.number)) data-whose=(Whose::Contest(race.constituency.number)) {
            h3 { (link(scene, race)) (status::render_badge(scene, race.constituency.number)) }
            (leaders(scene, race))
            (evidence::render_brief(scene, race.constituency.number))
            @for line in open_questions(scene, race) { p.why { (line) } }
            (folded_causes(scene, race))
        }
    }
}

/// Renders the constituency's name as a link to its page.
pub(crate) fn link(scene: &Scene, race: &Race<'_>) -> Html {
    html! {
        a href=(scene.constituency_link(race.constituency.number)) { (scene.constituency_name(race.constituency)) }
    }
}

/// Renders a constituency's leading candidates under a heading that gives their status.
pub(crate) fn leaders(scene: &Scene, race: &Race<'_>) -> Html {
    let lang = scene.lang;
    html! {
        p.state.sure[race.outlook == Outlook::Elected && !race.is_disputed()].flag[race.outlook == Outlook::Annulled] {
            (rule_headline(scene, race).unwrap_or_else(|| heading(scene, race)))
        }
        @if !race.first.is_empty() {
            ol.first data-whose=(race.whose()) {
                @for one in &race.first {
                    li data-figure="votes" data-whose=(Whose::from_position(one.position)) {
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

/// Renders the steps of the counting rule, once there is a hand count to apply it to.
pub(crate) fn calculation(scene: &Scene, race: &Race<'_>) -> Html {
    let result = &*race.result;
    let is_shown = result.calculation.is_some() && result.coverage.n > 0;
    html! { @if is_shown { (counting::section(scene, race.constituency, result)) } }
}

/// Renders the seats of all party lists, once there is a hand count.
pub(crate) fn list_seats(scene: &Scene) -> Html {
    let is_counting = scene.view().results.hand_protocols.n > 0;
    html! { @if is_counting { (counting::national(scene, &scene.supplement.certain)) } }
}

/// Renders a note if the gender quota gives a seat to a candidate with fewer votes than a rival, or would do so on the
/// current count. Otherwise renders nothing.
pub(crate) fn explain_quota(scene: &Scene, race: &Race<'_>) -> Html {
    let quota = race.quota.as_ref().filter(|_| race.calculation().is_none());
    let is_decided = race.outlook == Outlook::Elected;
    let formatter = StatusFormatter::new(&scene.definition, scene.lang);
    let reason = quota.and_then(|quota| formatter.describe_quota(quota, race.constituency, is_decided));
    html! { @if let Some(reason) = reason { p.why.strong data-whose=(race.whose()) { (reason) } } }
}
