//! The page that names the holders and shows how far each total of hidden ballots has been opened.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::BTreeSet;

use maud::{Html, html};
use tamga_ledger::tally::{Effect, Outcome, Reason};
use tamga_words::{results as sentences, say};

use super::frame::{PageContent, not_found, organisation};
use super::{Response, Scene, embargo};
use crate::view::{HoldersView, ReleaseStage, ReleaseView, TotalView};

/// Serves `GET /{lang}/totals`, which shows the progress towards opening the totals of hidden cells.
pub(super) fn page(scene: Scene) -> Response {
    if !scene.has_rules_4() {
        return not_found(&scene);
    }
    let supplement = &scene.supplement;
    let main = html! {
        p { (explain_hidden_ballots(&scene)) }
        (embargo::for_election(&scene))
        section aria-labelledby="holders" {
            h2 #holders { (scene.say("Holders")) }
            @match &supplement.holders {
                Some(appointed) => (holders(&scene, appointed)),
                None => p { (scene.say("No holders have been appointed yet.")) },
            }
        }
        section aria-labelledby="releases" {
            h2 #releases { (scene.say("Opening the totals")) }
            ol.races { @for total in &supplement.totals { (card(&scene, total)) } }
        }
    };
    PageContent::new("totals", scene.say("How hidden ballots are counted"), main).json("/api/v1/totals").answer(&scene)
}

/// Explains what hidden ballots and holders are. Every page that mentions holders shows this text.
pub(super) const fn explain_hidden_ballots(scene: &Scene) -> &'static str {
    scene.say(
        "Some counts stay hidden because they could reveal how somebody voted. Holders from different organisations \
         open only their total for the whole country. No single holder can read a count or change a total.",
    )
}

fn holders(scene: &Scene, appointed: &HoldersView) -> Html {
    html! {
        p {
            (say!(
                scene,
                "Holders needed to open a total: {threshold} of {all}.",
                threshold = appointed.threshold,
                all = appointed.holders.len()
            ))
            " " (record_link(scene, appointed.leaf))
        }
        ol {
            @for holder in &appointed.holders {
                li {
                    (organisation(&scene.site, scene.lang, &holder.organisation)) ": "
                    @if holder.key_tested { span.good { (scene.say("key test passed")) } }
                    @else { span.flag { (scene.say("key test missing")) } }
                }
            }
        }
    }
}

fn card(scene: &Scene, total: &TotalView) -> Html {
    let constituency = scene.definition.constituency(total.constituency).filter(|_| !scene.is_single_office());
    html! {
        li.race {
            @if let Some(constituency) = constituency {
                h3 { a href=(scene.constituency_link(constituency.number)) { (scene.lang.constituency(constituency)) } }
            }
            @for one in &total.releases { (release(scene, one)) }
            (remainder(scene, total))
        }
    }
}

fn release(scene: &Scene, release: &ReleaseView) -> Html {
    let stage = match release.stage {
        ReleaseStage::Proposed => scene.say("Proposed: waiting for the holders' approvals"),
        ReleaseStage::Approved => scene.say("Approved: waiting for the holders' sums"),
        ReleaseStage::Opened => scene.say("The total has been opened"),
    };
    let list = |numbers: &BTreeSet<u8>| {
        let holders = scene.supplement.holders.iter().flat_map(|appointed| &appointed.holders);
        let holders = holders.filter(|holder| numbers.contains(&holder.number));
        holders.map(|holder| organisation(&scene.site, scene.lang, &holder.organisation)).collect::<Vec<_>>().join(", ")
    };
    html! {
        p.sure[release.stage == ReleaseStage::Opened] { strong { (stage) } }
        p.why {
            (scene.say("Hidden ballots")) ": " (scene.lang.number(release.ballots)) ". "
            (say!(scene, "Stations and mobile boxes: {count}.", count = scene.lang.number(release.units))) " "
            @if !release.approvals.is_empty() {
                (say!(scene, "Approved by: {holders}.", holders = list(&release.approvals))) " "
            }
            @if !release.sums.is_empty() {
                (say!(scene, "Sums received from: {holders}.", holders = list(&release.sums))) " "
            }
            (record_link(scene, release.leaf))
        }
    }
}

/// Renders the number of ballots in hidden cells that no opened total includes, or explains why the holders have not
/// released the cells.
fn remainder(scene: &Scene, total: &TotalView) -> Html {
    let Some(result) = scene.supplement.certain_result(total.constituency) else { return html! {} };
    let reasons = [Reason::CellUnproven, Reason::NotReleased, Reason::NotReleasable];
    let causes = result.bound.causes.iter();
    let causes: Vec<_> = causes.filter(|one| one.effect == Effect::Missing && reasons.contains(&one.reason)).collect();
    html! {
        @for cause in &causes {
            p.why {
                (sentences::reason(cause.reason.slug(), scene.lang)) ": " (scene.lang.number(cause.ballots))
            }
        }
        @if result.outcome == Outcome::Voting {
            p.why { (scene.say("No total can be opened until voting is sealed")) }
        } @else if causes.is_empty() && total.releases.is_empty() {
            p.why { (scene.say("The protocols counted so far have no hidden ballots")) }
        }
    }
}

fn record_link(scene: &Scene, leaf: u64) -> Html {
    html! { a href=(scene.link(&format!("records/{leaf}"))) { (scene.say("Entry")) "\u{a0}" (leaf) } }
}
