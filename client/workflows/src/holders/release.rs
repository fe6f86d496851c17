//! `tamga holders release`: one holder's whole part in opening the totals.

use super::NAME;
use super::follower::{HolderSession, POLL_EVERY, rejection_error};
use super::shares::{ShareReport, complaint_effect, describe_fault};
use crate::holders::options::HolderOptions;
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, describe_failure, library_error};
use crate::support::session::Session;
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::thread::sleep;
use std::time::{Duration, Instant};
use tamga_author::holder::{Concern, Round, TotalStage, TotalStatus};
use tamga_labels::places::{list_units, unit_codes};
use tamga_labels::records::TextOptions;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::{Language, say};

/// The maximum number of consecutive retries after the ledger rejects this holder's records. Holders work concurrently,
/// so a record can be out of date by the time it arrives.
const REJECTED_ROUNDS_MAX: u32 = 5;
/// The maximum number of invalid shares for which this command offers complaints.
const COMPLAINTS_MAX: usize = 10;

/// An irreversible step that the holder must confirm.
pub struct Question {
    /// The circumstances to consider.
    pub notes: Vec<String>,
    pub effect: &'static str,
}

/// Puts a question to the holder in their language, and returns whether they confirm it.
pub type Operator<'a> = &'a dyn Fn(&dyn Fn(Language) -> Question) -> bool;

#[derive(Serialize)]
struct ReleaseReport<'a> {
    totals: &'a [TotalStatus],
    outstanding: Option<&'a Concern>,
    shares: ShareReport,
}

pub fn run(arguments: &HolderOptions, yes: bool, timeout_s: u64, session: &Session) -> CliResult {
    let language = session.language();
    let mut follower = HolderSession::open(arguments, session.disk(), session)?;
    let ask = |question: &dyn Fn(Language) -> Question| {
        let Question { notes, effect } = question(language);
        notes.iter().for_each(|note| session.print_notice(note));
        confirm(yes, effect, session).is_ok()
    };
    let round = run_rounds(&mut follower, &ask, Duration::from_secs(timeout_s), session)?;
    let outstanding = round.outstanding.as_ref();
    let report = ReleaseReport { totals: &round.totals, outstanding, shares: ShareReport::new(&follower) };
    let text = || {
        [
            report.shares.text(follower.state().definition(), language),
            describe_round(&round, follower.state(), language),
        ]
        .join("\n")
    };
    if round.is_complete() {
        session.print_verified(NAME, &report, text);
        return Ok(());
    }
    Err(session.report_failed_check(NAME, None, &report, text))
}

/// Describes the progress of each total, and what is outstanding.
pub fn describe_round(round: &Round, state: &State, language: Language) -> String {
    let wording = TextOptions::for_election(state.definition(), language);
    let has = |stage: TotalStage| round.totals.iter().any(|total| total.stage == stage);
    let totals =
        round.totals.iter().map(|total| describe_total(state.definition(), total, wording.is_single_office, language));
    let mut lines: Vec<String> = totals.collect();
    lines.extend(round.outstanding.iter().map(|concern| describe_concern(state.definition(), concern, wording)));
    let summary = if !round.is_complete() {
        language.say("Not finished. You can safely run this command again.")
    } else if has(TotalStage::TooSmall) && !has(TotalStage::Opened) {
        language.say("No total was opened. The result treats the hidden ballots as uncounted.")
    } else {
        language.say("Every total that can be opened is open.")
    };
    lines.push(summary.to_owned());
    lines.join("\n")
}

/// Submits this holder's records for opening the totals, round by round. Stops when there is nothing left to submit, or
/// after waiting `timeout` for the other holders.
pub fn run_rounds(
    follower: &mut HolderSession<'_>,
    ask: Operator<'_>,
    timeout: Duration,
    session: &Session,
) -> Result<Round, Failure> {
    let mut rejected_rounds = 0;
    let mut waiting_since = None;
    let mut has_offered_complaints = false;
    follower.require_writable()?;
    follower.refresh()?;
    let definition = Definition::clone(follower.state().definition());
    let wording = TextOptions::for_election(&definition, session.language());
    let mut confirm = |concerns: &[Concern]| {
        ask(&|language| Question {
            notes: concerns
                .iter()
                .map(|one| describe_concern(&definition, one, TextOptions { language, ..wording }))
                .collect(),
            effect: if concerns.iter().any(|one| matches!(one, Concern::FurtherSum { .. })) {
                language.say("Anyone can subtract two totals, which may give the hidden counts of a single station")
            } else {
                language.say("A total can be released at most twice, and later changes may never be counted")
            },
        })
    };
    loop {
        let state = follower.filer.ledger().state();
        let round = follower.holder.next_round(&follower.builder, state, SystemClock.now_ms(), &mut confirm);
        let round = round.map_err(library_error)?;
        if !has_offered_complaints && offer_complaints(follower, &round, ask, session)? {
            has_offered_complaints = true;
            continue;
        }
        if round.is_finished() || (round.records.is_empty() && timeout.is_zero()) {
            return Ok(round);
        }
        if round.records.is_empty() {
            let since = waiting_since.get_or_insert_with(|| {
                session.print_notice(session.language().say("Waiting for the other holders."));
                Instant::now()
            });
            if since.elapsed() >= timeout {
                return Ok(round);
            }
        } else {
            waiting_since = None;
            match submit_round(follower, &round, session)? {
                None => {
                    rejected_rounds = 0;
                    continue;
                }
                Some(verdict) if rejected_rounds == REJECTED_ROUNDS_MAX => {
                    return Err(rejection_error(&verdict, session));
                }
                Some(_) => rejected_rounds += 1,
            }
        }
        sleep(POLL_EVERY * (1 + rejected_rounds));
        follower.refresh()?;
    }
}

/// Offers a complaint about each invalid share that keeps this holder from a total, and files those that the operator
/// confirms. Returns whether any complaint was offered.
fn offer_complaints(
    follower: &mut HolderSession<'_>,
    round: &Round,
    ask: Operator<'_>,
    session: &Session,
) -> Result<bool, Failure> {
    let is_missing = |total: &TotalStatus| matches!(total.stage, TotalStage::SharesMissing { .. });
    if !round.totals.iter().any(is_missing) {
        return Ok(false);
    }
    let mut faults = follower.holder.faults(follower.state());
    if suggests_software_fault(faults.len(), follower.holder.valid_proofs(follower.state())) {
        return Ok(false);
    }
    faults.retain(|fault| {
        round
            .totals
            .iter()
            .any(|total| matches!(&total.stage, TotalStage::SharesMissing { units } if units.contains(&fault.unit)))
    });
    let language = session.language();
    let mut complaints = Vec::new();
    for fault in &faults {
        if ask(&|language| Question {
            notes: vec![describe_fault(follower.state().definition(), fault, language)],
            effect: complaint_effect(language),
        }) {
            let complaint = follower.holder.complain(&follower.builder, follower.state(), &fault.record);
            complaints.push(complaint.map_err(library_error)?);
        }
    }
    // Another holder may just have complained about the same record, so a rejection does not end the command.
    if let Some(verdict) = submit_and_audit(follower, &complaints)? {
        session.print_notice(&describe_failure(&rejection_error(&verdict, session), language));
        sleep(POLL_EVERY * 2);
        follower.refresh()?;
    }
    Ok(!faults.is_empty())
}

/// Returns whether so many proofs have invalid shares that a bug is likelier than fraud. Complaints would then publish
/// the shares of honest stations.
const fn suggests_software_fault(invalid_proofs: usize, valid_proofs: usize) -> bool {
    invalid_proofs > COMPLAINTS_MAX || invalid_proofs >= valid_proofs
}

fn submit_round(
    follower: &mut HolderSession<'_>,
    round: &Round,
    session: &Session,
) -> Result<Option<ReportedVerdict>, Failure> {
    let count = round.totals.iter().filter(|total| total.stage == TotalStage::Submitting).count();
    session.print_notice(&say!(session.language(), "Submitting this holder's next step. Totals: {count}", count));
    submit_and_audit(follower, &round.records)
}

/// Submits the records, then audits the ledger until a published checkpoint covers them. If any were rejected, returns
/// the verdict of the last rejected record.
fn submit_and_audit(
    follower: &mut HolderSession<'_>,
    records: &[Submission],
) -> Result<Option<ReportedVerdict>, Failure> {
    let outcomes = follower.file(records)?;
    follower.refresh()?;
    Ok(outcomes.iter().rfind(|outcome| !outcome.is_accepted()).map(ReportedVerdict::from))
}

/// Formats a heading, followed by each of the labelled lists that is not empty.
fn with_lists(heading: String, lists: &[(&str, String)]) -> String {
    let lists = lists.iter().filter(|(_, items)| !items.is_empty());
    lists.fold(heading, |text, (label, items)| format!("{text}\n  {label}: {items}"))
}

/// Joins all items without abbreviating the list, because the operator has to review each of them.
fn join_all<T: ToString>(items: &[T]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn describe_concern(definition: &Definition, concern: &Concern, wording: TextOptions) -> String {
    let name_all = |units: &[UnitId]| join_all(&unit_codes(definition, units));
    let language = wording.language;
    let acts_label = language.say("entries of the annulling acts");
    match concern {
        Concern::Outstanding { protocols, recounts, proofs } => with_lists(
            language.say("Some units may still add or change hidden counts.").to_owned(),
            &[
                (language.say("protocol missing or blocked"), list_units(definition, protocols)),
                (language.say("units awaiting a recount"), list_units(definition, recounts)),
                (language.say("proof missing"), list_units(definition, proofs)),
            ],
        ),
        Concern::Annulments { constituency, annulled_ballots, hidden_ballots, units, acts } => with_lists(
            if wording.omits(*constituency) {
                say!(
                    language,
                    "Annulments remove {annulled_ballots} of {hidden_ballots} hidden ballots.",
                    annulled_ballots,
                    hidden_ballots
                )
            } else {
                say!(
                    language,
                    "Constituency {constituency}: annulments remove {annulled_ballots} of {hidden_ballots} hidden \
                     ballots.",
                    constituency,
                    annulled_ballots,
                    hidden_ballots
                )
            },
            &[(language.say("units removed"), name_all(units)), (acts_label, join_all(acts))],
        ),
        Concern::SecondRelease { constituency, added, removed, corrected, acts } => with_lists(
            if wording.omits(*constituency) {
                language.say("This is the second and last release. Anyone can subtract it from the first.").to_owned()
            } else {
                say!(
                    language,
                    "Constituency {constituency}: this is the second and last release. Anyone can subtract it from the \
                     first.",
                    constituency
                )
            },
            &[
                (language.say("units added"), name_all(added)),
                (language.say("units removed"), name_all(removed)),
                (language.say("units corrected"), name_all(corrected)),
                (acts_label, join_all(acts)),
            ],
        ),
        Concern::Repair { constituency, removed } => with_lists(
            if wording.omits(*constituency) {
                language
                    .say(
                        "The release contains invalid shares and will be replaced. The counts of any unit that is \
                         removed may become known.",
                    )
                    .to_owned()
            } else {
                say!(
                    language,
                    "Constituency {constituency}: the release contains invalid shares and will be replaced. The counts \
                     of any unit that is removed may become known.",
                    constituency
                )
            },
            &[(language.say("units removed"), name_all(removed))],
        ),
        Concern::FurtherSum { constituency, order, added, removed, corrected, .. } => {
            let heading = say!(language, "The act in entry {order} orders a further sum.", order);
            with_lists(
                match wording.omits(*constituency) {
                    true => heading,
                    false => format!("{} {constituency}. {heading}", language.say("Constituency")),
                },
                &[
                    (language.say("units added"), name_all(added)),
                    (language.say("units removed"), name_all(removed)),
                    (language.say("units corrected"), name_all(corrected)),
                ],
            )
        }
    }
}

fn describe_total(definition: &Definition, total: &TotalStatus, is_single_office: bool, language: Language) -> String {
    let stage = match &total.stage {
        TotalStage::Opened => say!(language, "open; ballots: {ballots}", ballots = total.opened_ballots),
        TotalStage::SharesMissing { units } => {
            say!(
                language,
                "this holder has no valid share from these units: {units}",
                units = list_units(definition, units)
            )
        }
        other => match other {
            TotalStage::Premature => language.say("voting is not sealed yet, or the embargo has not ended"),
            TotalStage::NothingHidden => language.say("no hidden ballots"),
            TotalStage::TooSmall => language.say("too few proven ballots to open without revealing votes"),
            TotalStage::Unconfirmed => language.say("needs your confirmation: answer yes, or give --yes"),
            TotalStage::JournalConflict => {
                language.say("REFUSED: together with an earlier sum in this holder's journal, it could reveal votes")
            }
            TotalStage::Narrowed => {
                language.say("REFUSED: annulments leave fewer than three stations, so the total could reveal votes")
            }
            TotalStage::NotDecisive => language.say("the ordered sum stays closed, because no seat depends on it"),
            _ => language.say("waiting for the other holders"),
        }
        .to_owned(),
    };
    match is_single_office {
        true => format!("{}: {stage}", language.say("Total of hidden ballots")),
        false => format!("{} {}: {stage}", language.say("Constituency"), total.constituency),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complaints_are_only_offered_for_isolated_invalid_shares() {
        assert!(!suggests_software_fault(1, 2) && !suggests_software_fault(10, 2_609));
        assert!(suggests_software_fault(11, 2_608), "many stations in a national election");
        assert!(suggests_software_fault(3, 0), "every station in a small election");
    }

    #[test]
    fn a_warning_names_the_constituency_unless_the_election_is_presidential() {
        let concern = Concern::Repair { constituency: 1, removed: Vec::new() };
        let describe = |is_single_office| {
            describe_concern(&Definition::default(), &concern, TextOptions { language: Language::En, is_single_office })
        };
        assert!(describe(false).starts_with("Constituency 1: the release contains invalid shares"));
        assert!(describe(true).starts_with("The release contains invalid shares"));
    }
}
