//! The page of the paper audit: its conclusion, risk, sample and discrepancies.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Constituency;
use tamga_paper_audit::{AuditStatus, Decision, Finding, SampledUnit, UnitCount, words as sentences};
use tamga_words::Language;
use tamga_words::say;

use super::frame::{PageContent, not_found, organisation};
use super::marks::Whose;
use super::{Response, Scene, by_station, check, evidence, find, race};

/// The number of sampled units on one page.
const PAGE_ROWS: usize = 100;
/// The marks of the figures with which the audit's summary ends.
const SUMMARY_FIGURES: &str = "units-counted units-frozen";

/// Serves `GET /{lang}/paper-audit?page=`, which shows the paper audit's status and its sampled units.
pub(super) fn page(scene: Scene) -> Response {
    let status = scene.supplement.paper_audit.as_deref();
    let mut rows: Vec<_> = status.into_iter().flat_map(sample).collect();
    // Discrepancies first, then the units that the boards still have to count.
    rows.sort_by_key(|(_, unit)| if is_discrepancy(unit) { 0 } else { 1 + u8::from(unit.is_counted()) });
    let pages = rows.len().div_ceil(PAGE_ROWS).max(1);
    let page = scene.parameter("page").map_or(Some(1), |page| page.parse().ok());
    let Some(page) = page.filter(|page| (1..=pages).contains(page) && scene.has_rules_4()) else {
        return not_found(&scene);
    };
    let path = |page: usize| if page == 1 { "paper-audit".to_owned() } else { format!("paper-audit?page={page}") };
    let main = html! {
        p {
            (scene.say(
                "Audit boards count the paper ballots of a random sample of stations and mobile boxes again. The \
                 sample is drawn with dice rolled in public, after the protocols have been fixed."
            ))
        }
        @if let Some(status) = status {
            (conclusion(&scene, status))
            (evidence::render_national(&scene, &race::all(&scene)))
            (evidence::render_attention_link(&scene))
            (key_figures(&scene, status))
            p.aside {
                (scene.say(
                    "If the announced outcome is wrong, the chance that this audit confirms it anyway is at most the \
                     risk limit. The outcome is confirmed once the measured risk has fallen to that limit."
                ))
                " " (sentences::assumption(scene.lang, status.turnout_max_ppm()))
            }
            (plans(&scene, status))
            @if let Some(listed) = rows.chunks(PAGE_ROWS).nth(page - 1) {
                (sample_section(&scene, listed))
                (by_station::page_links(&scene, page, pages, |page| format!("{}#sample", scene.link(&path(page)))))
            }
            p { (scene.say("Anyone can recompute the sample and the risk from the ledger:")) }
            pre tabindex="0" {
                "tamga paper-audit status " (check::own_address(&scene))
                " --genesis " (scene.site.core.trust().election_id())
            }
        } @else { p.note { (scene.say("No paper audit has been planned yet.")) } }
    };
    PageContent::new(&path(page), scene.say("Paper audit"), main).json("/api/v1/paper-audit").answer(&scene)
}

/// Returns the sampled units of all constituencies, each with the number of its constituency.
pub(super) fn sample(status: &AuditStatus) -> impl Iterator<Item = (u32, &SampledUnit)> {
    status.constituencies.iter().flat_map(|audit| audit.sample.iter().map(|unit| (audit.constituency, unit)))
}

/// Renders the paper audit's conclusion, with a link to the audit's page. Renders nothing if no paper audit has been
/// planned.
pub(super) fn notice(scene: &Scene) -> Html {
    html! {
        @if let Some(status) = &scene.supplement.paper_audit {
            p class=(note_class(scene, status)) data-figure=(SUMMARY_FIGURES) {
                a href=(scene.link("paper-audit")) { (scene.say("Paper audit")) } ": "
                (sentences::summary(scene.lang, status))
            }
        }
    }
}

fn is_discrepancy(unit: &SampledUnit) -> bool {
    unit.is_counted() && unit.count.as_ref().is_some_and(|count| count.finding != Finding::Matches)
}

/// Returns the colour of the audit's notice. It is green only if the audit confirms every constituency, and no result
/// is disputed. Units that cannot change a result do not count, because every large election has some.
fn note_class(scene: &Scene, status: &AuditStatus) -> &'static str {
    match status.decision {
        _ if status.confirms_everything() && scene.supplement.worst_standing() < Standing::Disputed => "note good",
        _ if status.is_inconclusive() => "note",
        Decision::Confirmed | Decision::AwaitingEndorsement | Decision::Counting | Decision::AwaitingSeed => "note",
        Decision::DrawMore | Decision::CountEverything | Decision::Restart | Decision::NotConfirmed => {
            "note preliminary"
        }
    }
}

fn conclusion(scene: &Scene, status: &AuditStatus) -> Html {
    let language = scene.lang;
    html! {
        p #conclusion class=(note_class(scene, status)) data-figure=(SUMMARY_FIGURES) {
            strong { (sentences::headline(language, status)) } br;
            (sentences::summary(language, status))
        }
    }
}

fn percentage(lang: Language, ppm: u32) -> String {
    sentences::risk(lang, ppm)
}

fn key_figures(scene: &Scene, status: &AuditStatus) -> Html {
    let lang = scene.lang;
    let sample = status.sample_progress();
    let limit_ppm = status.constituencies.iter().map(|audit| audit.risk_limit_ppm).max().unwrap_or(0);
    html! {
        dl.figures {
            div {
                dt { (scene.say("Risk")) } dd data-figure="risk" { strong { (percentage(lang, status.risk_ppm())) } }
            }
            div {
                dt { (scene.say("Risk limit")) } dd data-figure="risk-limit" { strong { (percentage(lang, limit_ppm)) } }
            }
            div {
                dt { (scene.say("Sample counted")) }
                dd data-figure="units-counted units-drawn" {
                    strong { (lang.number(sample.n.into())) } " / " (lang.number(sample.of.into()))
                }
            }
            div {
                dt { (scene.say("Discrepancies")) }
                dd data-figure="discrepancies" { strong { (lang.number(status.count_discrepancies() as u64)) } }
            }
        }
    }
}

/// Renders each audited constituency's plan and dice roll. If there are several constituencies, it also shows the
/// audit's conclusion for each.
fn plans(scene: &Scene, status: &AuditStatus) -> Html {
    let record = |leaf: u64| {
        html! { a href=(scene.link(&format!("records/{leaf}"))) { (scene.say("Entry")) " " (leaf) } }
    };
    html! {
        h2 { (scene.say("Audit plan")) }
        ol.races {
            @for audit in &status.constituencies {
                li.race data-whose=(Whose::Contest(audit.constituency)) {
                    @if let Some(constituency) = named_constituency(scene, audit.constituency) {
                        h3 {
                            a href=(scene.constituency_link(constituency.number)) {
                                (scene.constituency_name(constituency))
                            }
                        }
                        p {
                            strong { (sentences::constituency_headline(scene.lang, audit)) } " · "
                            (scene.say("Risk")) ": " (percentage(scene.lang, audit.risk_ppm)) " · "
                            (scene.say("Risk limit")) ": " (percentage(scene.lang, audit.risk_limit_ppm))
                        }
                    }
                    p {
                        (scene.say("Audit plan")) ": " (record(audit.plan_leaf)) " · "
                        (sentences::method(scene.lang, audit.method))
                    }
                    p {
                        (scene.say("Dice roll")) ": " (scene.time(audit.roll_ms)) " (" (scene.zone()) ")"
                        @if let Some((dice, leaf)) = audit.seed.as_ref().zip(audit.seed_leaf) {
                            " · " (record(leaf)) br; code { (dice) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the constituency to name on the page. Returns `None` in a single-office election, whose pages do not mention
/// constituencies.
fn named_constituency(scene: &Scene, number: u32) -> Option<&Constituency> {
    scene.definition.constituency(number).filter(|_| !scene.is_single_office())
}

fn sample_section(scene: &Scene, rows: &[(u32, &SampledUnit)]) -> Html {
    let lang = scene.lang;
    let [draws, ballots, finding, board] =
        [scene.say("Times drawn"), scene.say("Ballots"), scene.say("Finding"), scene.say("Audit board")];
    html! {
        h2 #sample { (scene.say("Sample")) }
        p.aside {
            (scene.say(
                "Rows with discrepancies come first. A difference is the audit board's count minus the protocol's. \
                 Audit counts never replace a protocol."
            ))
        }
        table.stack aria-labelledby="sample" {
            thead {
                tr {
                    th scope="col" { (scene.say("Polling station")) }
                    th.n scope="col" data-figure="draws" { (draws) }
                    th.n scope="col" data-figure="frozen-ballots" { (ballots) }
                    th scope="col" { (finding) }
                    th scope="col" { (board) }
                }
            }
            tbody {
                @for (constituency, one) in rows {
                    @let count = one.count.as_ref();
                    tr data-whose=(Whose::Contest(*constituency).and(Whose::Unit(one.unit))) {
                        th scope="row" {
                            a href=(scene.link(&format!("stations/{}", one.unit.station))) {
                                (find::station(scene, one.unit.station))
                            }
                            @if one.unit.is_mobile() { ", " (scene.lang.unit(one.unit.unit)) }
                            @if let Some(named) = named_constituency(scene, *constituency) {
                                " " small { (scene.constituency_name(named)) }
                            }
                        }
                        td.n data-of=(draws) { (one.draws) }
                        td.n data-of=(ballots) { (lang.number(one.ballots)) }
                        td.flag[is_discrepancy(one)] data-of=(finding) {
                            (sentences::unit_finding(lang, one))
                            @if let Some(count) = count { (differences(scene, *constituency, count)) }
                            @if let Some(other) = &one.other_count { (other_count(scene, other)) }
                        }
                        td.empty[count.is_none()] data-of=(board) {
                            @if let Some(count) = count {
                                @let names = count.board.iter().map(|name| organisation(&scene.site, lang, name));
                                @let names = names.collect::<Vec<_>>();
                                a href=(scene.link(&format!("records/{}", count.leaf))) { (names.join(", ")) }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Renders a link to the count that does not stand, with its finding.
fn other_count(scene: &Scene, count: &UnitCount) -> Html {
    html! {
        br;
        small {
            a href=(scene.link(&format!("records/{}", count.leaf))) {
                (scene.say("The other board's count, which does not stand"))
            }
            ": " (sentences::finding(scene.lang, Some(count.finding)))
        }
    }
}

/// Renders the ballot positions for which the audit board's count differs from the protocol. Renders nothing for a
/// hidden cell. As in the assessment, a plus sign means that the protocol has more.
fn differences(scene: &Scene, constituency: u32, count: &UnitCount) -> Html {
    let differing = scene.name_counts(constituency).zip(&count.differences).filter(|(_, votes)| **votes != 0);
    let language = scene.lang;
    let signed = |votes: i64| terms::signed(-i128::from(votes), language);
    let gains: Vec<String> = differing.map(|(name, votes)| format!("{name} {}", signed(*votes))).collect();
    html! {
        @if !gains.is_empty() {
            br; small { (say!(language, "in the protocol: {gains}", gains = gains.join("; "))) }
        }
    }
}
