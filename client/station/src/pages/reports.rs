//! The forms for the reports that a unit's members can make next, and the signing of those reports.

use super::PageState;
use super::layout::language_code;
use super::{members, setup};
use crate::{Day, ReportOutcome, format_time_of_day};
use maud::{Markup, html};
use std::collections::HashMap;
use tamga_author::author::{balance_phase, box_phase, close_phase, open_phase, phase, replace_phase};
use tamga_keys::Key;
use tamga_ledger::balance::{BalanceCheck, Discrepancy, Moment, discrepancies};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Counters, MemberRole, Phase, StationPhase, VoidedBallot};
use tamga_ledger::sign::Signer;
use tamga_ledger::state::UnitState;
use tamga_ledger::verdict::FlagCode;
use tamga_words::{Language, say};

pub(super) type Fields = HashMap<String, String>;

/// A figure that members count by hand.
#[derive(Clone, Copy)]
enum CounterField {
    PrintedOwn,
    PrintedOther,
    Spoiled,
    Slips,
    Signatures,
    Scanned,
}

impl CounterField {
    const ALL: [Self; 6] =
        [Self::PrintedOwn, Self::PrintedOther, Self::Spoiled, Self::Slips, Self::Signatures, Self::Scanned];

    /// Returns the name of the figure's field in the HTML form.
    const fn field(self) -> &'static str {
        match self {
            Self::PrintedOwn => "printed_own",
            Self::PrintedOther => "printed_other",
            Self::Spoiled => "spoiled",
            Self::Slips => "slips",
            Self::Signatures => "signatures",
            Self::Scanned => "scanned",
        }
    }

    fn text(self, site: &PageState, language: Language) -> &'static str {
        let by_station = site.desk().serves_everybody();
        match self {
            Self::PrintedOwn if by_station => language.say("Ballots printed for this station's voters"),
            Self::PrintedOther if by_station => language.say("Ballots printed for voters of other stations"),
            Self::PrintedOwn => language.say("Ballots printed, own constituency"),
            Self::PrintedOther => language.say("Ballots printed, other constituencies"),
            Self::Spoiled => language.say("Ballots spoiled and replaced"),
            Self::Slips => language.say("Slips kept"),
            Self::Signatures => language.say("Signatures on the paper list"),
            Self::Scanned => language.say("Ballots in the scanner"),
        }
    }
}

/// Returns a phase's display name.
pub(super) const fn phase_name(phase: Phase, language: Language) -> &'static str {
    match phase {
        Phase::Open => language.say("Opening"),
        Phase::Suspend => language.say("Suspension"),
        Phase::Resume => language.say("End of suspension"),
        Phase::OfflineStart => language.say("Work offline"),
        Phase::OfflineEnd => language.say("Connection restored"),
        Phase::Balance => language.say("Balance"),
        Phase::Close => language.say("Closing"),
        Phase::BoxOut => language.say("Mobile box taken out"),
        Phase::BoxIn => language.say("Mobile box returned"),
        Phase::Replace => language.say("Replacement"),
    }
}

/// Returns the label for the number of admitted voters who are on another station's roll.
pub(super) fn visitors_label(site: &PageState, language: Language) -> &'static str {
    match site.desk().serves_everybody() {
        true => language.say("Voters admitted from other stations"),
        false => language.say("Voters admitted from other constituencies"),
    }
}

/// The HTML form for a phase report, with the values that were typed in if it was submitted but not signed.
struct ReportForm<'a> {
    site: &'a PageState,
    language: Language,
    phase: Phase,
    typed: Option<&'a Fields>,
}

impl ReportForm<'_> {
    fn id(&self, name: &str) -> String {
        format!("{name}-{}", self.phase as u8)
    }

    fn field(&self, name: &str, title: &str, known: Option<String>, number: bool) -> Markup {
        let value = self.typed.and_then(|typed| typed.get(name).cloned()).or(known);
        html! {
            label for=(self.id(name)) { (title) }
            input id=(self.id(name)) name=(name) inputmode=[number.then_some("numeric")] required[number] value=[value];
        }
    }

    fn seals(&self) -> Markup {
        self.field("seals", self.language.say("Seal numbers, separated by spaces"), None, false)
    }

    fn figures(&self) -> Markup {
        let has_scanner = self.site.desk().has_scanner();
        let figures =
            CounterField::ALL.into_iter().filter(|figure| has_scanner || !matches!(figure, CounterField::Scanned));
        html! {
            div.figures {
                @for figure in figures {
                    div { (self.field(figure.field(), figure.text(self.site, self.language), None, true)) }
                }
            }
        }
    }

    fn form(&self, title: &str, content: &Markup) -> Markup {
        html! {
            details open[self.phase == Phase::Open || self.typed.is_some()] {
                summary { strong { (title) } }
                form method="post" action=(format!("/{}/day", language_code(self.language))) autocomplete="off" {
                    input type="hidden" name="phase" value=(self.phase as u8);
                    (content)
                    (members::render_signature_fields(self.site, self.language, self.phase as u8, self.typed))
                    button { (title) }
                }
            }
        }
    }
}

/// Renders the checkbox for signing despite a warning. It stays ticked if signing fails, since otherwise the same
/// warning would stop the members again.
fn render_override(sheet: &ReportForm<'_>, name: &str, text: &str) -> Markup {
    let ticked = sheet.typed.is_some_and(|typed| typed.contains_key(name));
    html! { label { input type="checkbox" name=(name) value="yes" checked[ticked]; " " (text) } }
}

/// Renders the forms for the phase reports that the unit can make next. After closing, the only option is to resume
/// voting. `typed` holds the values of a failed submission.
pub(super) fn render_report_forms(site: &PageState, day: &Day, language: Language, typed: &Fields) -> Markup {
    let sheet = |phase: Phase| {
        let sent = typed.get("phase").is_some_and(|sent| *sent == (phase as u8).to_string());
        ReportForm { site, language, phase, typed: sent.then_some(typed) }
    };
    let plain = |phase: Phase, title: &str, text: &str| sheet(phase).form(title, &html! { p { (text) } });
    let with_seals = |phase: Phase, title: &str, text: &str| {
        let sheet = sheet(phase);
        sheet.form(title, &html! { p { (text) } (sheet.seals()) (render_numbers_override(&sheet, day)) })
    };
    if day.is_closed() {
        return with_seals(
            Phase::Resume,
            language.say_as("report", "Resume voting"),
            language.say(
                "If the polls were closed by mistake, or voting was extended, you can resume voting until closing \
                 time.",
            ),
        );
    }
    html! {
        @if !day.has_begun() {
            (render_opening(&sheet(Phase::Open)))
            (render_replacement(&sheet(Phase::Replace), day, true))
        } @else {
            (render_balance(&sheet(Phase::Balance)))
            @if can_follow(Phase::OfflineEnd, day) {
                (plain(Phase::OfflineEnd, language.say("Connection restored"), language.say("Saved records are sent first.")))
            }
            @if day.is_open() && !day.is_offline() {
                (plain(
                    Phase::OfflineStart,
                    language.say("Work offline"),
                    language.say("Until the connection is restored, only voters on this station's roll can be identified.")
                ))
            }
            @if day.is_box_out() {
                (with_seals(
                    Phase::BoxIn,
                    language.say("Mobile box returned"),
                    language.say("The seals must be the same as when the box was taken out.")
                ))
            } @else if day.is_open() {
                (with_seals(
                    Phase::BoxOut,
                    language.say("Mobile box taken out"),
                    language.say("For voters who cannot come to the station. Each voter must be identified before receiving a \
                         ballot.")
                ))
            }
            @if day.is_open() {
                (with_seals(
                    Phase::Suspend,
                    language.say("Suspend voting"),
                    language.say("No voters can be identified until voting resumes. The boxes are sealed.")
                ))
            } @else {
                (with_seals(
                    Phase::Resume,
                    language.say_as("report", "Resume voting"),
                    language.say("The seals must be the same as when voting was suspended.")
                ))
            }
            (render_replacement(&sheet(Phase::Replace), day, day.is_new_here()))
            (render_closing(&sheet(Phase::Close), day))
        }
    }
}

fn render_opening(sheet: &ReportForm<'_>) -> Markup {
    let language = sheet.language;
    let desk = sheet.site.desk();
    // Stations abroad and stations for remote voting usually have no roll.
    let listed = desk.listed().or((desk.station().constituency == 0).then_some(0)).map(|listed| listed.to_string());
    sheet.form(
        language.say("Open the polls"),
        &html! {
            p { (language.say("Zero report: every counter is zero, and the boxes are empty and sealed.")) }
            (sheet.field("list_total", language.say("Voters on the paper list"), listed, true))
            (sheet.seals())
            (sheet.field("equipment", language.say("Equipment serial numbers, separated by spaces"), None, false))
        },
    )
}

/// Renders the form for replacing a piece of equipment, or for this machine to take over during the day.
fn render_replacement(sheet: &ReportForm<'_>, day: &Day, this_machine: bool) -> Markup {
    let language = sheet.language;
    let listed = sheet.site.desk().listed().map(|listed| listed.to_string());
    let listed = day.list_total.map(|total| total.to_string()).or(listed);
    let title = match this_machine {
        true => language.say("Take over from another computer"),
        false => language.say("Replace a device"),
    };
    sheet.form(
        title,
        &html! {
            @if this_machine {
                p { (language.say("The polls are open, and the computer used until now has failed. Count the signatures on the \
                     paper list.")) }
                (sheet.field("list_total", language.say("Voters on the paper list"), listed, true))
                (render_admitted_fields(sheet, day, None))
            }
            (sheet.field("old", language.say("Serial number of the old device"), None, false))
            (sheet.field("new", language.say("Serial number of the new device"), None, false))
            (render_numbers_override(sheet, day))
        },
    )
}

/// Renders the fields in which members confirm the number of admitted voters. `entered` holds the values that they
/// entered previously.
fn render_admitted_fields(sheet: &ReportForm<'_>, day: &Day, entered: Option<[u32; 2]>) -> Markup {
    let language = sheet.language;
    // Use the ledger's count, unless it has no opening report, which means that the other machine was offline too.
    let read = day.elsewhere.filter(|_| day.has_begun());
    let known = read.and(day.in_ledger()).or(entered);
    let [own, other] = [0, 1].map(|index| known.map(|known| known[index].to_string()));
    html! {
        @if let Some(elsewhere) = read {
            p {
                (say!(
                    language,
                    "The voter counts are from the ledger as of {time}. If the paper list has more signatures, enter \
                     that number.",
                    time = format_time_of_day(elsewhere.at_ms)
                ))
            }
        }
        (sheet.field("own", language.say("Voters admitted from this station"), own, true))
        (sheet.field("other", visitors_label(sheet.site, language), other, true))
    }
}

/// Renders the form for correcting the number of admitted voters. Members enter that number when this machine replaces
/// another, and a typo would otherwise affect every later report.
pub(super) fn render_admitted_correction(site: &PageState, day: &Day, language: Language) -> Markup {
    let sheet = ReportForm { site, language, phase: Phase::Replace, typed: None };
    let title = language.say("Correct the number of voters admitted");
    html! {
        details {
            summary { strong { (title) } }
            form method="post" action=(format!("/{}/day/admitted", language_code(language))) autocomplete="off" {
                (render_admitted_fields(&sheet, day, Some(day.admitted())))
                button { (title) }
            }
        }
    }
}

fn render_balance(sheet: &ReportForm<'_>) -> Markup {
    sheet.form(sheet.language.say("Report the balance"), &html! { (sheet.figures()) (render_figures_override(sheet)) })
}

/// Renders the "sign anyway" checkbox that appears if the seal or serial numbers differ from those reported earlier. It
/// is only shown after a failed form submission.
fn render_numbers_override(sheet: &ReportForm<'_>, day: &Day) -> Markup {
    html! {
        @if sheet.typed.is_some() && day.named_before(sheet.phase).is_some() {
            (render_override(sheet, "different", sheet.language.say("We have checked again and this is correct. Sign anyway.")))
        }
    }
}

/// Renders the "sign anyway" checkbox for figures that do not add up. It only appears after a failed submission.
fn render_figures_override(sheet: &ReportForm<'_>) -> Markup {
    html! {
        @if sheet.typed.is_some() {
            (render_override(sheet, "different", sheet.language.say("We have counted again and this is correct. Sign anyway.")))
        }
    }
}

fn render_closing(sheet: &ReportForm<'_>, day: &Day) -> Markup {
    let language = sheet.language;
    sheet.form(
        language.say("Close the polls"),
        &html! {
            p { (language.say("After closing time, the polls cannot be reopened. First serve everyone who is waiting and may still \
                 vote.")) }
            @if day.is_box_out() { p.waits { (language.say("The mobile box has not been returned yet.")) } }
            (render_uncollected_ballots(sheet, day))
            (sheet.figures())
            (setup::questions(sheet.site, language, sheet.typed))
            (render_figures_override(sheet))
            @if is_before_closing_time(sheet.site) {
                (render_override(sheet, "early", language.say("It is not closing time yet. Close anyway.")))
            }
        },
    )
}

/// Renders the list of admitted voters who have not received a ballot. Members wait until closing to report that these
/// voters left, because they may still return and the report cannot be undone.
fn render_uncollected_ballots(sheet: &ReportForm<'_>, day: &Day) -> Markup {
    let due = day.due().into_iter().filter_map(|visit| Some((visit.at_ms, visit.records.last()?.to_string())));
    let language = sheet.language;
    let due = due.collect::<Vec<_>>();
    let identifications: Vec<&str> = due.iter().map(|(_, identification)| identification.as_str()).collect();
    let printed = language.say("The ballot was printed. It counts as spoiled.");
    html! {
        @if !due.is_empty() {
            p.waits { (say!(language, "Voters admitted who have no ballot yet: {count}", count = due.len())) }
            p { (language.say("Mark above which of them received a ballot. By signing the closing report, you confirm that the \
                 others left without one.")) }
            input type="hidden" name="left" value=(identifications.join(" "));
            @for (at_ms, identification) in &due {
                (render_override(sheet, &format!("printed-{identification}"), &format!("{}. {printed}", format_time_of_day(*at_ms))))
            }
        }
    }
}

fn is_before_closing_time(site: &PageState) -> bool {
    !site.desk().unit().is_mobile() && site.desk().node_time_ms() < site.desk().closes_ms()
}

/// Signs and submits the report in the form. Returns its outcome, or a message explaining why it was not submitted.
pub(super) async fn sign_report(
    site: &PageState,
    fields: &Fields,
    language: Language,
) -> Result<(Phase, ReportOutcome), String> {
    let number = fields.get("phase").and_then(|phase| phase.parse().ok()).and_then(Phase::from_number);
    let kind = number.ok_or_else(|| language.say("This form did not come from these pages.").to_owned())?;
    let day = site.desk().day();
    if kind == Phase::Close && is_before_closing_time(site) && !fields.contains_key("early") {
        return Err(language.say("It is not closing time yet. Nothing was signed.").to_owned());
    }
    let body = build_report(site, kind, fields, &day, language)?;
    let left = voters_who_left(fields, &day);
    if matches!(kind, Phase::Balance | Phase::Close) && !fields.contains_key("different") {
        let wrong = find_discrepancies(&body.counters, &day, left.len());
        let wrong: Vec<String> = wrong.iter().map(|one| describe_discrepancy(one, language)).collect();
        if !wrong.is_empty() {
            return Err(say!(language, "{wrong} Nothing was signed. Count again.", wrong = wrong.join(" ")));
        }
    }
    if let Some(numbers) = mismatched_numbers(kind, &body, &day).filter(|_| !fields.contains_key("different")) {
        return Err(say!(
            language,
            "Previously reported: {numbers}. Nothing was signed. Check the numbers again.",
            numbers
        ));
    }
    if kind == Phase::Close && can_follow(kind, &day) {
        setup::check_last_batch(site, fields, language).await?;
    }
    let keys = members::unlock(site, fields, language)?;
    let body = if kind == Phase::Open { StationPhase { roles: roles(&keys), ..body } } else { body };
    // If the nodes are slow, people press the button again while the first report is still in flight.
    if !can_follow(kind, &site.desk().day()) {
        return Err(language.say("This has already been reported. Nothing was signed.").to_owned());
    }
    // Resuming needs a connection. The ledger judges by arrival time, so a stored report would arrive after closing
    // time and be refused, along with the second closing.
    if kind == Phase::Resume && site.desk().day().is_closed() && site.desk().catch_up().await.is_err() {
        return Err(language.say("Not possible offline").to_owned());
    }
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    if kind == Phase::Close {
        setup::sign_answers(site, fields, &signers, language).await?;
    }
    for (identification, ballot) in left {
        // If the ledger refuses this record, the list of reports shows it.
        let signed = site.desk().left_without_ballot(&signers, &identification, ballot).await;
        signed.map_err(|error| language.translate_error(&error))?;
    }
    let reported = site.desk().report(&signers, &body).await;
    let reported = reported.map_err(|error| language.translate_error(&error))?;
    match reported {
        ReportOutcome::Refused(_) | ReportOutcome::NotTaken(_) => {
            Err(describe_outcome(phase_name(kind, language), &reported, language))
        }
        reported => Ok((kind, reported)),
    }
}

/// Returns the voters to report as having left without a ballot. These are the voters listed on the submitted form who
/// still have not received one.
fn voters_who_left(fields: &Fields, day: &Day) -> Vec<(RecordId, VoidedBallot)> {
    let shown = fields.get("left").map_or("", String::as_str);
    let due = day.due().into_iter().filter_map(|visit| visit.records.last().copied());
    let left = due.filter(|identification| shown.contains(&identification.to_string()));
    let ballot = |identification: RecordId| match fields.contains_key(&format!("printed-{identification}")) {
        true => (identification, VoidedBallot::Spoiled),
        false => (identification, VoidedBallot::NotPrinted),
    };
    left.map(ballot).collect()
}

/// Whether a report of this phase may be the unit's next one. This matches both [`render_report_forms`] and the
/// ledger's rules.
fn can_follow(kind: Phase, day: &Day) -> bool {
    match kind {
        Phase::Open => !day.has_begun(),
        Phase::Suspend => day.is_open(),
        Phase::Resume => day.has_begun() && !day.is_open(),
        Phase::OfflineStart => day.is_open() && !day.is_offline(),
        // The ledger refuses it while voting is suspended.
        Phase::OfflineEnd => day.is_open() && day.is_declared_offline(),
        Phase::BoxOut => day.is_open() && !day.is_box_out(),
        Phase::BoxIn => day.is_box_out(),
        Phase::Close => day.has_begun() && !day.is_closed(),
        Phase::Balance | Phase::Replace => true,
    }
}

/// Describes the outcome of the report called `name`.
pub(super) fn describe_outcome(name: &str, reported: &ReportOutcome, language: Language) -> String {
    match reported {
        ReportOutcome::Recorded(flags) if flags.is_empty() => say!(language, "{name}: recorded.", name),
        ReportOutcome::Recorded(flags) => {
            let flags =
                flags.iter().filter_map(|flag| FlagCode::from_number(*flag)).map(|flag| language.localize(flag.text()));
            let remarks = flags.collect::<Vec<_>>().join(" ");
            say!(language, "{name}: recorded with a flag: {remarks}", name, remarks)
        }
        ReportOutcome::Kept => {
            say!(language, "{name}: signed and saved. It will be sent when the connection is restored.", name)
        }
        ReportOutcome::Refused(refusal) => {
            say!(language, "{name}: rejected. {reason}", name, reason = language.localize(refusal.text()))
        }
        ReportOutcome::NotTaken(reason) => say!(language, "{name}: rejected. {reason}", name, reason),
    }
}

/// Returns the previously reported seal or serial numbers if the new ones differ. The ledger treats a seal number with
/// one typo as a different seal, and flags it.
fn mismatched_numbers(kind: Phase, body: &StationPhase, day: &Day) -> Option<String> {
    let mut before = day.named_before(kind)?;
    let mut now: Vec<&String> = body.seals.iter().collect();
    before.sort_unstable();
    now.sort_unstable();
    let is_same = match kind {
        // If the opening report listed no equipment, there is nothing to match.
        Phase::Replace => before.is_empty() || body.equipment.first().is_some_and(|old| before.contains(&old)),
        _ => before == now,
    };
    let before: Vec<&str> = before.into_iter().map(String::as_str).collect();
    (!is_same).then(|| if before.is_empty() { "–".to_owned() } else { before.join(", ") })
}

/// Returns the discrepancies that the ledger would flag. `leaving` is how many more voters are about to be recorded as
/// leaving without a ballot.
fn find_discrepancies(counters: &Counters, day: &Day, leaving: usize) -> Vec<Discrepancy> {
    let [identified_local, identified_remote] = day.admitted();
    let left = day.without_ballot().iter().sum::<u32>() as usize + leaving;
    let voided = (0..).take(left).map(|voter| (voter, VoidedBallot::NotPrinted)).collect();
    let unit =
        UnitState { identified_local, identified_remote, voided, reported: day.counters, ..UnitState::default() };
    discrepancies(counters, &unit, Moment::Running)
}

fn describe_discrepancy(&Discrepancy { term, reported, due }: &Discrepancy, language: Language) -> String {
    match term {
        BalanceCheck::Ballots => {
            say!(
                language,
                "Ballots printed, excluding spoiled ones: {reported}; voters admitted: {due}.",
                reported,
                due
            )
        }
        BalanceCheck::Slips => say!(language, "Slips kept: {reported}; voters admitted: {due}.", reported, due),
        BalanceCheck::Fell => language.say("A figure is smaller than in the last report.").to_owned(),
        _ => say!(language, "Ballots in the scanner: {reported}; voters admitted: {due}.", reported, due),
    }
}

fn roles(keys: &[(usize, Key)]) -> Vec<MemberRole> {
    let role = |(index, key): &(usize, Key)| MemberRole {
        key: key.signer().public_key().id(),
        // The roles are chair, secretary, and then ordinary members.
        role: u8::try_from(index + 1).unwrap_or(3).min(3),
    };
    keys.iter().map(role).collect()
}

/// Returns the label that the forms show for a numeric field.
fn figure_label(site: &PageState, name: &str, language: Language) -> &'static str {
    match (CounterField::ALL.into_iter().find(|figure| figure.field() == name), name) {
        (Some(figure), _) => figure.text(site, language),
        (None, "own") => language.say("Voters admitted from this station"),
        (None, "other") => visitors_label(site, language),
        (None, _) => language.say("Voters on the paper list"),
    }
}

/// Parses a typed number, allowing spaces between digit groups. The error names the field.
pub(super) fn parse_figure(site: &PageState, fields: &Fields, name: &str, language: Language) -> Result<u32, String> {
    let typed = fields.get(name).map_or("", String::as_str).trim();
    let digits: String = typed.split_whitespace().collect();
    digits.parse::<u32>().map_err(|_| {
        let problem = say!(language, "“{typed}” is not a number. Nothing was signed.", typed);
        format!("{}: {problem}", figure_label(site, name, language))
    })
}

fn build_report(
    site: &PageState,
    kind: Phase,
    fields: &Fields,
    day: &Day,
    language: Language,
) -> Result<StationPhase, String> {
    let typed = |name: &str| fields.get(name).map_or("", String::as_str).trim();
    let figure = |name: &str| parse_figure(site, fields, name, language);
    // Split on commas too. Otherwise a trailing comma would make the seal number differ in the evening.
    let listed = |name: &str| {
        let numbers =
            typed(name).split(|character: char| character.is_whitespace() || character == ',' || character == ';');
        numbers.filter(|number| !number.is_empty()).map(str::to_owned).collect::<Vec<_>>()
    };
    let counters = || -> Result<Counters, String> {
        let mut admitted = day.admitted();
        if kind == Phase::Balance {
            // Exclude voters who are still waiting for a ballot, or the ballot and voter counts would differ.
            day.due().iter().for_each(|visit| admitted[usize::from(visit.remote)] -= 1);
        }
        let [identified_local, identified_remote] = admitted;
        Ok(Counters {
            identified_local,
            identified_remote,
            slips: figure(CounterField::Slips.field())?,
            signatures: figure(CounterField::Signatures.field())?,
            printed_own: figure(CounterField::PrintedOwn.field())?,
            printed_other: figure(CounterField::PrintedOther.field())?,
            spoiled: figure(CounterField::Spoiled.field())?,
            scanned: if site.desk().has_scanner() { figure(CounterField::Scanned.field())? } else { 0 },
        })
    };
    let roll_size = site.desk().listed().and_then(|listed| u32::try_from(listed).ok());
    let list_total = day.list_total.or(roll_size).unwrap_or(0);
    Ok(match kind {
        Phase::Open => {
            let seals = listed("seals");
            let equipment = listed("equipment");
            StationPhase { seals, equipment, ..open_phase(figure("list_total")?) }
        }
        Phase::Balance => balance_phase(list_total, counters()?),
        Phase::Close => close_phase(list_total, counters()?, None),
        Phase::BoxOut | Phase::BoxIn => box_phase(kind, listed("seals")),
        Phase::Suspend | Phase::Resume => StationPhase { seals: listed("seals"), ..phase(kind) },
        Phase::Replace => {
            let old = typed("old");
            let new = typed("new");
            if old.is_empty() || new.is_empty() || old == new {
                return Err(language.say("Two different serial numbers are needed. Nothing was signed.").to_owned());
            }
            let replaced = replace_phase(old, new);
            if !fields.contains_key("own") {
                return Ok(replaced);
            }
            let counters = Counters {
                identified_local: figure("own")?,
                identified_remote: figure("other")?,
                ..Counters::default()
            };
            StationPhase { list_total: figure("list_total")?, counters, ..replaced }
        }
        Phase::OfflineStart | Phase::OfflineEnd => phase(kind),
    })
}
