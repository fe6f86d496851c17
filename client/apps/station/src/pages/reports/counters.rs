//! The figures of a balance or closing report, and the checks that the ledger will apply to them.

use super::forms::ReportForm;
use super::warn;
use crate::Day;
use crate::pages::PageState;
use maud::{Html, html};
use tamga_ledger::balance::{BalanceCheck, Discrepancy, Moment, discrepancies};
use tamga_ledger::kinds::{Counters, VoidedBallot};
use tamga_ledger::state::UnitState;
use tamga_protocol_form::describe_uncounted_voters;
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The name of the field for the number of ballots in the scanner.
pub(super) const SCANNED: &str = "scanned";

/// Renders the figures that members count by hand. `scanned` is the number of ballots scanned, if it is already known.
pub(super) fn render(sheet: &ReportForm<'_>, scanned: Option<u64>) -> Html {
    let language = sheet.language;
    let [own, other] = match sheet.site.desk().context().serves_everybody() {
        true => [
            language.say("Ballots printed for this station's voters"),
            language.say("Ballots printed for voters of other stations"),
        ],
        false => {
            [language.say("Ballots printed, own constituency"), language.say("Ballots printed, other constituencies")]
        }
    };
    let fields = [
        ("printed_own", own),
        ("printed_other", other),
        ("spoiled", language.say("Ballots spoiled and replaced")),
        ("slips", language.say("Slips kept")),
        ("signatures", language.say("Signatures on the paper list")),
    ];
    html! {
        @if sheet.site.desk().context().room().desks > 1 { p { (language.say("Add up the figures of all desks.")) } }
        div.figures {
            @for (name, label) in fields { (sheet.number(name, label, None::<u32>)) }
            @if sheet.site.desk().has_scanner() {
                (sheet.number(SCANNED, language.say("Ballots in the scanner"), scanned))
            }
        }
    }
}

/// Parses the counters in the web form, and adds an error to each field that is not a number. `admitted` is the number
/// of admitted voters to report, as `[own constituency, other constituencies]`.
pub(super) fn parse(site: &PageState, form: &mut FormData, admitted: [u32; 2], language: Language) -> Option<Counters> {
    let names = ["printed_own", "printed_other", "spoiled", "slips", "signatures"];
    let [printed_own, printed_other, spoiled, slips, signatures] = names.map(|name| form.number(name, language));
    let scanned = if site.desk().has_scanner() { form.number(SCANNED, language) } else { Some(0) };
    let [identified_local, identified_remote] = admitted;
    Some(Counters {
        identified_local,
        identified_remote,
        slips: slips?,
        signatures: signatures?,
        printed_own: printed_own?,
        printed_other: printed_other?,
        spoiled: spoiled?,
        scanned: scanned?,
    })
}

/// Warns of the discrepancies that the ledger would flag. `leaving` is the number of voters who left without a ballot
/// and are about to be recorded as such.
pub(super) fn check(counters: &Counters, day: &Day, leaving: usize, form: &mut FormData, language: Language) {
    let [identified_local, identified_remote] = day.admitted();
    let left = day.without_ballot().iter().sum::<u32>() as usize + leaving;
    let voided = (0..).take(left).map(|voter| (voter, VoidedBallot::NotPrinted)).collect();
    let unit =
        UnitState { identified_local, identified_remote, voided, reported: day.counters, ..UnitState::default() };
    for Discrepancy { term, reported, due } in discrepancies(counters, &unit, Moment::Running) {
        let (field, text) = match term {
            BalanceCheck::Ballots => (
                "printed_own",
                say!(
                    language,
                    "Ballots printed, excluding spoiled ones: {reported}; voters admitted: {due}.",
                    reported,
                    due
                ),
            ),
            BalanceCheck::Slips => {
                ("slips", say!(language, "Slips kept: {reported}; voters admitted: {due}.", reported, due))
            }
            BalanceCheck::Fell => ("", language.say("A figure is smaller than in the last report.").to_owned()),
            _ => {
                (SCANNED, say!(language, "Ballots in the scanner: {reported}; voters admitted: {due}.", reported, due))
            }
        };
        warn(form, field, text);
    }
    // The ledger does not compare the signatures, but the site prints them beside the voters.
    let due = u64::from(counters.identified_local) + u64::from(counters.identified_remote);
    let reported = u64::from(counters.signatures);
    if !(due.saturating_sub(left as u64)..=due).contains(&reported) {
        warn(form, "signatures", say!(language, "Signatures: {reported}; voters admitted: {due}.", reported, due));
    }
    if !day.conflicts.is_empty() {
        warn(form, "", describe_uncounted_voters(day.conflicts.len(), language));
    }
}
