//! Tells the signers of a plan, a dice roll or an assignment of boards what they are agreeing to.

use super::super::super::names;
use super::super::page::Page;
use super::plan::plan_title;
use crate::service::fingerprint;
use maud::{Html, html};
use tamga_author::author::time_in_words;
use tamga_author::drafting::paper_audit::{DICE_DAYS_MAX, freeze_for_plan, is_dice_roll_distant};
use tamga_labels::places::list_units;
use tamga_ledger::kinds::{AuditMethod, AuditPlan, AuditSeed, BettingPlan, Content, DelegatedGrant, Delegation, Kind};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_paper_audit::{estimate_plan, words};
use tamga_words::{Language, say};

/// Returns the title of one of the paper audit's records, or `None` for any other record.
pub(in super::super) fn title(record: &Record, language: Language) -> Option<&'static str> {
    match Kind::from_number(record.kind)? {
        Kind::AuditPlan => Some(language.say("Plan the paper audit")),
        Kind::AuditSeed => Some(language.say("Record the dice roll")),
        _ => read_assignment(record).map(|_| language.say("Assign audit boards")),
    }
}

/// Describes one of the paper audit's records, or returns `None` for any other record.
pub(in super::super) fn render(page: &Page, record: &Record) -> Option<Html> {
    if let Ok(plan) = Content::decode_as::<AuditPlan>(record) {
        let method = Content::decode_as::<BettingPlan>(record).ok().map(|body| body.method);
        return Some(render_plan(page, &plan, method));
    }
    if let Ok(seed) = Content::decode_as::<AuditSeed>(record) {
        return Some(render_dice(page, &seed));
    }
    read_assignment(record).map(|delegation| render_assignment(page, &delegation))
}

/// Decodes a delegation, if it allows nothing but audit counts.
fn read_assignment(record: &Record) -> Option<Delegation> {
    Content::decode_as::<Delegation>(record)
        .ok()
        .filter(|one| one.grants.iter().all(|grant| grant.kinds == [Kind::AuditCount as u16]))
}

pub(super) fn distant_roll_warning(roll_ms: u64, language: Language) -> String {
    let time = time_in_words(roll_ms);
    say!(language, "{time} is more than {max} days from now. Check the date.", time, max = DICE_DAYS_MAX)
}

fn render_plan(page: &Page, plan: &AuditPlan, method: Option<AuditMethod>) -> Html {
    let language = page.language;
    let definition = page.definition();
    let name = |number: &u32| names::place(definition, Scope::Constituency(*number), language);
    let total = definition.constituencies().len();
    html! {
        @if is_dice_roll_distant(plan.roll_ms, page.now_ms) {
            p.notice.bad id="distant" { (distant_roll_warning(plan.roll_ms, language)) }
        }
        dl {
            dt { (language.say("Dice roll")) } dd { strong { (time_in_words(plan.roll_ms)) } }
            dt { (language.say("Risk limit")) } dd { (words::risk(language, plan.risk_limit_ppm)) }
            @if total != 1 {
                dt { (language.say("Constituencies")) }
                dd {
                    @if total > 0 { strong { (plan.constituencies.len()) " / " (total) } ": " }
                    (plan.constituencies.iter().map(name).collect::<Vec<_>>().join(", "))
                }
            }
            dt { (language.say("Method")) } dd { (words::method(language, method)) }
        }
        p {
            (language.say(
                "The plan fixes the protocols that the audit checks. Once the time of the dice roll has passed, the \
                 same outcome cannot be planned again."
            ))
        }
        p { (words::assumption(language, method.map_or(0, |method| method.turnout_max_ppm))) }
        (render_workload(page, &plan.constituencies, plan.risk_limit_ppm, method))
    }
}

/// Renders how much the boards would have to count. Renders nothing unless all `constituencies` are decided.
pub(super) fn render_workload(
    page: &Page,
    constituencies: &[u32],
    risk_limit_ppm: u32,
    method: Option<AuditMethod>,
) -> Html {
    let language = page.language;
    let state = page.state();
    let frozen = freeze_for_plan(state, constituencies, method);
    let Some(frozen) = frozen else { return html! {} };
    let workload = estimate_plan(state, &frozen, risk_limit_ppm, method);
    let limit = words::risk(language, risk_limit_ppm);
    html! {
        section id="workload" {
            p { (say!(language, "With a risk limit of {limit}, and if no discrepancy is found:", limit)) }
            @if workload.constituencies.len() > 1 { p { strong { (words::workload(language, &workload)) } } }
            ul { @for estimate in &workload.constituencies {
                li {
                    @if page.definition().constituencies().len() > 1 {
                        (names::place(page.definition(), Scope::Constituency(estimate.constituency), language)) ". "
                    }
                    (words::estimate(language, estimate, risk_limit_ppm))
                }
            } }
        }
    }
}

fn render_dice(page: &Page, seed: &AuditSeed) -> Html {
    let language = page.language;
    let digits: Vec<char> = seed.dice.escape_default().collect();
    let groups: Vec<String> = digits.chunks(5).map(|group| group.iter().collect()).collect();
    let audit = page.state().paper_audit(&seed.plan);
    html! {
        p { (audit.map_or_else(|| seed.plan.to_string(), |audit| plan_title(audit, language))) }
        p id="digits" { @for group in &groups { strong.code { (group) } " " } }
        p.notice.pending {
            (language.say(
                "Sign only if your organisation watched the roll, and every digit matches its own notes. The digits \
                 decide which units are counted, and the dice cannot be rolled again."
            ))
        }
    }
}

fn render_assignment(page: &Page, delegation: &Delegation) -> Html {
    let language = page.language;
    let organisation = names::organisation(page.state(), &delegation.organisation, language);
    html! {
        p.notice.pending {
            (say!(
                language,
                "These keys will sign audit counts of the listed units for {organisation}, and nothing else. Before \
                 you sign, have each member read their fingerprint to you.",
                organisation
            ))
        }
        @for grant in &delegation.grants { (render_grant(page, grant)) }
    }
}

fn render_grant(page: &Page, grant: &DelegatedGrant) -> Html {
    let language = page.language;
    let earlier = page.state().key(&grant.key.id()).and_then(|key| key.delegation());
    let earlier = earlier.into_iter().flat_map(|rights| &rights.units);
    // An assignment replaces the key's units, so one that was drafted before another was recorded can take some away.
    let lost: Vec<UnitId> = earlier.filter(|unit| !grant.units.contains(unit)).copied().collect();
    html! {
        h2 { (language.say("Fingerprint")) ": " (fingerprint(&grant.key)) }
        ul { @for unit in &grant.units { li { (names::place(page.definition(), Scope::Unit(*unit), language)) } } }
        @if !lost.is_empty() {
            @let units = list_units(page.definition(), &lost);
            p.notice.bad { (say!(language, "This key will lose these units: {units}", units)) }
        }
    }
}
