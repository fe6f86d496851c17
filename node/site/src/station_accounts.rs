//! The accounting that is folded below a unit's result: its protocols side by side, and its balance.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::ballot::omits_against_all;
use tamga_labels::names::capitalise;
use tamga_ledger::balance::BalanceCheck;
use tamga_ledger::kinds::{Counters, Station};
use tamga_words::Language;

use super::voter_counts::VoterCount;
use super::{Scene, constituency, hyphens, race, station};
use crate::view::{ProtocolView, Scanner, UnitView};
use tamga_labels::places::unit_code;

/// Renders a unit's machine and hand counts and its protocols' details.
pub(super) fn folded_protocols(scene: &Scene, station: &Station, unit: &UnitView) -> Html {
    let id = format!("protocols-{}", unit.unit.unit);
    html! {
        details.more {
            summary id=(id) {
                @if has_machine_column(scene, unit) { (scene.say("The protocol, and the machine count beside it")) }
                @else { (scene.say("Protocol")) }
            }
            div.wide tabindex="0" role="region" aria-labelledby=(id) { (protocols(scene, station, unit)) }
            @for protocol in [&unit.hand, &unit.machine].into_iter().flatten() { (paper(scene, protocol)) }
        }
    }
}

/// Renders a unit's numbers of voters and ballots, according to the ledger and to its last report.
pub(super) fn folded_balance(scene: &Scene, unit: &UnitView) -> Html {
    let id = format!("balance-{}", unit.unit.unit);
    html! {
        details.more {
            summary id=(id) { (scene.say("Balance of voters and ballots")) }
            p.aside { (scene.say("These figures are counted independently and must agree.")) }
            div.wide tabindex="0" role="region" aria-labelledby=(id) { (balance(scene, unit)) }
        }
    }
}

fn balance(scene: &Scene, unit: &UnitView) -> Html {
    let report = |of: fn(&Counters) -> u32| unit.reported.as_ref().map(of);
    let lang = scene.lang;
    let row = |word, ledger, report| balance_row(lang, unit, word, ledger, report);
    let has_scanner = scene.supplement.unit(unit.unit).is_none_or(|details| details.scanner != Scanner::Absent);
    let is_single_office = scene.is_single_office();
    let [printed_own, printed_other] = if is_single_office {
        [lang.say("Ballots printed, this station's voters"), lang.say("Ballots printed, voters from other stations")]
    } else {
        [lang.say("Ballots printed, own constituency"), lang.say("Ballots printed, other constituencies")]
    };
    html! {
        table {
            caption.unseen { (scene.say("Balance")) }
            thead {
                tr {
                    td {}
                    th.n scope="col" { (scene.say_column("According to the ledger")) }
                    th.n scope="col" { (scene.say_column("According to the last report")) }
                }
            }
            tbody {
                (row(lang.say("Voters on the roll"), Some(unit.roll), None))
                (VoterCount::BalanceRows { unit: unit.unit, is_single_office }.render_or_mark(scene))
                (row(lang.say("Without a ballot"), Some(unit.without_ballot.into()), None))
                @if has_scanner { (row(lang.say("Ballots (in batches)"), Some(unit.papers), report(|c| c.scanned))) }
                (row(lang.say("Slips kept"), None, report(|c| c.slips)))
                (row(lang.say("Signatures on the list"), None, report(|c| c.signatures)))
                (row(printed_own, None, report(|c| c.printed_own)))
                (row(printed_other, None, report(|c| c.printed_other)))
                (row(lang.say("Spoiled and replaced"), None, report(|c| c.spoiled)))
                (row(lang.say("Identifications rejected"), Some(unit.refused.into()), None))
                (row(lang.say("Duplicate offline identifications"), Some(unit.conflicts.into()), None))
            }
        }
    }
}

/// Renders the balance's rows of local and remote voters.
pub(super) fn voter_rows(lang: Language, unit: &UnitView, is_single_office: bool) -> Html {
    let report = unit.reported.as_ref();
    let [local, remote] = if is_single_office {
        [lang.say("Identified, from this station's roll"), lang.say("Identified, from other stations")]
    } else {
        [lang.say("Identified, own constituency"), lang.say("Identified, other constituency")]
    };
    html! {
        (balance_row(lang, unit, local, Some(unit.identified_local.into()), report.map(|c| c.identified_local)))
        (balance_row(lang, unit, remote, Some(unit.identified_remote.into()), report.map(|c| c.identified_remote)))
    }
}

/// Renders one row of the balance. A row that only comes from a report is omitted until the first report arrives.
fn balance_row(lang: Language, unit: &UnitView, word: &str, ledger: Option<u64>, report: Option<u32>) -> Html {
    let report = report.map(u64::from);
    // While polls are open, the report and the ledger describe different moments, so differences are expected.
    let differs = unit.closing.is_some() && ledger.zip(report).is_some_and(|(ledger, report)| ledger != report);
    html! {
        @if ledger.is_some() || report.is_some() {
            tr.differs[differs] {
                th scope="row" { (word) }
                @for figure in [ledger, report] {
                    td.n { @if let Some(figure) = figure { (lang.number(figure)) } @else { "–" } }
                }
            }
        }
    }
}

/// Renders a protocol's details, such as how it was counted and how many members signed it, with a link for comparing
/// it with the paper copy.
fn paper(scene: &Scene, protocol: &ProtocolView) -> Html {
    let lang = scene.lang;
    let figure = |figure: u32| lang.number(figure.into());
    html! {
        dl {
            dt { (scene.say_column("Protocol")) }
            dd {
                (capitalise(tamga_labels::protocol(protocol.basis, lang))) ": "
                a href=(scene.link(&format!("records/{}", protocol.leaf))) { (scene.say("Verify")) }
            }
            dt { (scene.hyphenate(scene.code_word())) }
            dd {
                code { (protocol.code) } ": "
                a href=(scene.link(&format!("p/{}", protocol.code))) { (scene.say("compare with the paper")) }
            }
            @if protocol.explanation > 0 {
                dt { (scene.say_column("Reason")) } dd { (station::reason(scene, protocol.explanation)) }
            }
            @if scene.has_roll() {
                dt { (scene.hyphenate(scene.lang.say_as("site", "Signed by"))) }
                dd { (figure(protocol.signers)) " (" (scene.say("registered members")) ": " (figure(protocol.members)) ")" }
            }
            @if protocol.dissenting > 0 { dt { (scene.say_column("Dissenting")) } dd { (figure(protocol.dissenting)) } }
            @if protocol.absent > 0 { dt { (scene.say_column("Absent")) } dd { (figure(protocol.absent)) } }
        }
    }
}

/// Renders each discrepancy between a unit's report and the ledger, showing both figures. Any known explanation is
/// shown too, so that readers do not blame the unit unfairly.
pub(super) fn discrepancies(scene: &Scene, unit: &UnitView) -> Html {
    let lang = scene.lang;
    let unexplained = unit.discrepancies.iter().any(|one| !unit.explained.contains_key(&one.term));
    let record = |leaf: u64| html! { a href=(scene.link(&format!("records/{leaf}"))) { (leaf) } };
    html! {
        @if !unit.discrepancies.is_empty() {
            p.flag[unexplained] { (scene.say("Discrepancies")) }
            ul {
                @for one in &unit.discrepancies {
                    @let explained = unit.explained.get(&one.term);
                    li.flag[explained.is_none()] {
                        (describe_check(one.term, lang)) ": " (lang.number(one.reported)) " / " (lang.number(one.due))
                        @for (place, leaf) in explained.into_iter().flatten().enumerate() {
                            @if place == 0 { "; " (scene.say("explained by a voter who was also identified at another station, record")) " " } @else { ", " }
                            (record(*leaf))
                        }
                    }
                }
            }
        }
        @if !unit.collisions.is_empty() {
            p { (scene.say("Voters identified twice (station, record → offline station, record)")) }
            ul {
                @for one in &unit.collisions {
                    li {
                        @if let Some(first) = one.first_unit { (unit_code(&scene.definition, first)) ", " }
                        (record(one.first_leaf)) " → " (unit_code(&scene.definition, one.unit)) ", " (record(one.leaf))
                    }
                }
            }
        }
    }
}

const fn describe_check(check: BalanceCheck, lang: Language) -> &'static str {
    match check {
        BalanceCheck::Ballots => {
            lang.say("Ballots issued (printed minus spoiled) must equal the number of voters who received a ballot")
        }
        BalanceCheck::Slips => lang.say("Slips kept must match the number of voters identified"),
        BalanceCheck::Papers => lang.say("Ballots scanned must not exceed the number of voters who received a ballot"),
        BalanceCheck::IdentifiedLocal | BalanceCheck::IdentifiedRemote => {
            lang.say("The number of voters identified must match the ledger")
        }
        BalanceCheck::Scanned => lang.say("Ballots scanned must match the batches"),
        BalanceCheck::Fell => lang.say("Counters must not decrease"),
    }
}

fn has_machine_column(scene: &Scene, unit: &UnitView) -> bool {
    scene.has_roll() || unit.machine.is_some()
}

fn protocols(scene: &Scene, station: &Station, unit: &UnitView) -> Html {
    let has_machine = has_machine_column(scene, unit);
    let columns = if has_machine { 4 } else { 2 };
    let row = |name: &str, machine, hand| row(scene, has_machine, name, machine, hand);
    let machine = unit.machine.as_ref();
    let hand = unit.hand.as_ref();
    let lines = hand.or(machine).map_or(&[][..], |protocol| &protocol.lines);
    let form = station::form_of(scene, lines);
    let line = |protocol: Option<&ProtocolView>, code: &str| {
        let protocol = protocol.filter(|protocol| !station::is_withheld(form, &protocol.counts, code))?;
        protocol.lines.iter().find(|line| line.code == code).map(|line| line.value)
    };
    let constituency = scene.definition.constituency(scene.definition.shown_constituency(station.number));
    let scanned = scene.supplement.machine_counts(unit).unwrap_or_default();
    let counted = hand.map_or(&[][..], |protocol| &protocol.counts);
    let constituency = constituency.filter(|_| !scanned.is_empty() || !counted.is_empty());
    let votes = |name: &str, place: usize| row(name, scanned.get(place).copied(), counted.get(place).copied());
    html! {
        table {
            // Only for screen readers: sighted readers have the heading above.
            caption.unseen { (scene.say("Protocols side by side")) }
            thead {
                tr {
                    th scope="col" { (scene.say("Line")) }
                    @if has_machine { th.n scope="col" { (scene.hyphenate(scene.lang.say_as("site", "Machine"))) } }
                    th.n scope="col" { (scene.say_column("By hand")) }
                    @if has_machine { th.n scope="col" { (scene.say_column("Difference")) } }
                }
            }
            tbody {
                @if let Some(constituency) = constituency {
                    tr { th.group scope="rowgroup" colspan=(columns) {
                        @if scene.is_single_office() { (scene.say("Votes")) } @else {
                            (scene.say("Votes for this station's constituency"))
                        }
                    } }
                    @let struck = race::struck_positions(scene.view(), constituency.number);
                    @for (place, candidate) in constituency.candidates.iter().enumerate() {
                        @let number = scene.definition.ballot_number(constituency.number, candidate.position);
                        @let name = format!("{number}. {}", scene.lang.candidate(candidate));
                        @let is_struck = struck.contains(&candidate.position);
                        @let name = if is_struck { format!("{name} ({})", constituency::struck_out(scene)) } else { name };
                        (votes(&name, place))
                    }
                    @let last = constituency.candidates.len();
                    @if !omits_against_all(&scene.definition) { (votes(scene.say("Against all"), last)) }
                    @if !scene.definition.lacks_invalid_ballots() { (votes(&scene.say_column("Invalid"), last + 1)) }
                }
                @if !lines.is_empty() { tr { th.group scope="rowgroup" colspan=(columns) { (scene.say("Protocol lines")) } } }
                @for one in lines {
                    @let title = form.and_then(|form| form.lines.iter().find(|line| line.code == one.code));
                    @let title = title.map_or("", |line| scene.lang.title(&line.title));
                    @let title = if scene.lang == Language::En { title.to_owned() } else { hyphens::soft(title) };
                    (row(&format!("{} {title}", one.code), line(machine, &one.code), line(hand, &one.code)))
                }
            }
        }
    }
}

fn row(scene: &Scene, has_machine: bool, name: &str, machine: Option<u64>, hand: Option<u64>) -> Html {
    let lang = scene.lang;
    let figure = |figure: Option<u64>| figure.map_or_else(|| "–".to_owned(), |figure| lang.number(figure));
    let difference = machine.zip(hand);
    html! {
        tr.differs[difference.is_some_and(|(machine, hand)| machine != hand)] {
            th scope="row" { (name) }
            @if has_machine { td.n { (figure(machine)) } }
            td.n { (figure(hand)) }
            @if has_machine {
                td.n { (difference.map_or_else(|| "–".to_owned(), |(machine, hand)| lang.difference(machine, hand))) }
            }
        }
    }
}
