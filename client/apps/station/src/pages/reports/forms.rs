//! The forms for the reports that a unit's members can make next.

use super::{EARLY, REPEATED, SIGN_ANYWAY, WARNED};
use super::{can_follow, closing, counters, may_have_late_admissions, visitors_label};
use crate::Day;
use crate::context::format_time_of_day;
use crate::pages::{PageState, desks, members};
use maud::{Html, html};
use tamga_ledger::kinds::Phase;
use tamga_web::{FormData, FormField, url};
use tamga_words::{Language, say};

/// Returns the id of the form element for a phase's report.
pub(super) fn form_id(phase: Phase) -> String {
    format!("report-{}", phase as u8)
}

/// The form for one phase's report.
pub(super) struct ReportForm<'a> {
    pub(super) site: &'a PageState,
    pub(super) language: Language,
    phase: Phase,
    /// The submitted values and their errors, if this form was rejected. Otherwise empty.
    pub(super) sent: &'a FormData,
}

impl<'a> ReportForm<'a> {
    /// Creates a field that shows the value submitted for it in this form, and any error. The field's HTML id is unique
    /// across all forms on the page.
    pub(super) fn field(&self, create: fn(&str, &str) -> FormField<'a>, name: &str, label: &str) -> FormField<'a> {
        create(name, label).id(&format!("{name}-{}", self.phase as u8)).state(self.sent)
    }

    pub(super) fn number(&self, name: &str, label: &str, known: Option<impl ToString>) -> FormField<'a> {
        self.field(FormField::number, name, label).value(known.map(|known| known.to_string()).unwrap_or_default())
    }

    fn render_desks(&self) -> Html {
        let id = format!("{}-{}", desks::DESKS, self.phase as u8);
        html! { @if let Some(field) = desks::count_field(self.site, self.language) { (field.id(&id).state(self.sent)) } }
    }

    fn seals(&self) -> FormField<'a> {
        self.field(FormField::text, "seals", self.language.say("Seal numbers, separated by spaces"))
    }

    /// Renders the form around `content`. The form is expanded if `is_next` is set or if it was just submitted and
    /// rejected. Otherwise it is collapsed.
    pub(super) fn render(&self, title: &str, is_next: bool, content: &Html) -> Html {
        self.render_for(self.site.plan.quorum, title, is_next, content)
    }

    /// Like [`render`](Self::render), for a report that `quorum` members must sign.
    fn render_for(&self, quorum: usize, title: &str, is_next: bool, content: &Html) -> Html {
        let anyway = self.language.say("We have checked again and this is correct. Sign anyway.");
        html! {
            details open[is_next || !self.sent.is_empty()] {
                summary { strong { (title) } }
                form id=(form_id(self.phase)) method="post" action=(url(self.language, "/day")) autocomplete="off" {
                    input type="hidden" name="phase" value=(self.phase as u8);
                    (content)
                    @if self.sent.has(WARNED) || self.sent.has(SIGN_ANYWAY) {
                        (self.field(FormField::checkbox, SIGN_ANYWAY, anyway))
                    }
                    (members::render_fields_for(self.site, quorum, self.language, &(self.phase as u8).to_string(),
                        self.sent))
                    button { (title) }
                }
            }
        }
    }

    /// Renders the checkbox that lets members sign a report early. The checkbox appears only after the members have
    /// been warned that the report is early.
    pub(super) fn render_early(&self, label: &str) -> Html {
        html! {
            @if self.sent.has(EARLY) || self.sent.error(EARLY).is_some() {
                (self.field(FormField::checkbox, EARLY, label))
            }
        }
    }
}

/// Renders the forms for the phase reports that the unit can make next. After closing, the only option is to resume
/// voting. `sent` holds the values of a form that was just rejected, and is empty otherwise.
pub(in crate::pages) fn render_report_forms(site: &PageState, day: &Day, language: Language, sent: &FormData) -> Html {
    let blank = FormData::default();
    let sheet = |phase: Phase| {
        let is_sent = sent.text("phase") == (phase as u8).to_string();
        ReportForm { site, language, phase, sent: if is_sent { sent } else { &blank } }
    };
    let plain = |phase: Phase, title: &str, text: &str| sheet(phase).render(title, false, &html! { p { (text) } });
    let with_seals = |phase: Phase, title: &str, text: &str| {
        let sheet = sheet(phase);
        sheet.render(title, false, &html! { p { (text) } (sheet.seals()) })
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
                @let text = match site.desk().context().room().working_desks().is_empty() {
                    true => language.say("Saved records are sent first."),
                    false => language.say("First press “Connection restored” at every other desk."),
                };
                (plain(Phase::OfflineEnd, language.say("Connection restored"), text))
            }
            @if day.is_open() && !day.is_offline() {
                (plain(
                    Phase::OfflineStart,
                    language.say("Work offline"),
                    language.say("Until the connection is restored, only voters on this station's roll can be \
                         identified.")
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
                    language.say("For voters who cannot come to the station. Each voter must be identified before \
                         receiving a ballot.")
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
            (closing::render(&sheet(Phase::Close), day))
        }
    }
}

/// Renders the form with which a majority signs the closing report again, so that admissions which arrived after the
/// Voting seal can be confirmed. The first report may have had too few signers, or the commission closed the unit.
pub(in crate::pages) fn render_repeated_closing(
    site: &PageState,
    day: &Day,
    language: Language,
    sent: &FormData,
) -> Html {
    if !may_have_late_admissions(day) {
        return html! {};
    }
    let blank = FormData::default();
    let sheet =
        ReportForm { site, language, phase: Phase::Close, sent: if sent.has(REPEATED) { sent } else { &blank } };
    let content = html! {
        input type="hidden" name=(REPEATED) value="yes";
        p { (language.say("Only do this if the commission asks, because admissions arrived after the voting was sealed.")) }
        (counters::render(&sheet, site.desk().context().scanner_count().ballots()))
    };
    sheet.render_for(site.protocol_quorum(), language.say("Sign the closing report again"), false, &content)
}

fn render_opening(sheet: &ReportForm<'_>) -> Html {
    let language = sheet.language;
    let desk = sheet.site.desk();
    // Stations abroad and stations for remote voting usually have no roll.
    let listed = desk.listed().or((desk.station().constituency == 0).then_some(0));
    sheet.render(
        language.say("Open the polls"),
        true,
        &html! {
            p { (language.say("Zero report: every counter is zero, and the boxes are empty and sealed.")) }
            (sheet.number("list_total", language.say("Voters on the paper list"), listed))
            (sheet.render_desks())
            (sheet.seals())
            (sheet.field(FormField::text, "equipment", language.say("Equipment serial numbers, separated by spaces")))
            (sheet.render_early(language.say("Open the polls ahead of time")))
        },
    )
}

/// Renders the form for replacing a piece of equipment. If `this_machine` is true, the form is for making this machine
/// take over from another one during election day.
fn render_replacement(sheet: &ReportForm<'_>, day: &Day, this_machine: bool) -> Html {
    let language = sheet.language;
    let listed = day.list_total.map(|total| total as usize).or_else(|| sheet.site.desk().listed());
    let title = match this_machine {
        true => language.say("Take over from another computer"),
        false => language.say("Replace a device"),
    };
    sheet.render(
        title,
        false,
        &html! {
            @if this_machine {
                p {
                    (language.say("The polls are open, and the computer used until now has failed. Count the \
                         signatures on the paper list."))
                }
                (sheet.number("list_total", language.say("Voters on the paper list"), listed))
                (sheet.render_desks())
                (render_admitted_fields(sheet, day, None))
            }
            (sheet.field(FormField::text, "old", language.say("Serial number of the old device")))
            (sheet.field(FormField::text, "new", language.say("Serial number of the new device")))
        },
    )
}

/// Renders the fields in which members confirm the number of admitted voters. `entered` holds the values that they
/// entered previously.
fn render_admitted_fields(sheet: &ReportForm<'_>, day: &Day, entered: Option<[u32; 2]>) -> Html {
    let language = sheet.language;
    // Use the ledger's count, unless it has no opening report, which means that the other machine was offline too.
    // With several desks, that count includes voters whom their files will add again.
    let desk = sheet.site.desk();
    let may_have_desks = desk.context().desks_max() > 1 && desk.context().room().desks != 1;
    let read = day.elsewhere.filter(|_| day.has_begun() && !may_have_desks);
    let known = read.and(day.in_ledger()).or(entered);
    let [own, other] = [0, 1].map(|index| known.map(|known| known[index]));
    html! {
        @if may_have_desks { p { (language.say("Leave out the voters of any desk whose file you will read later.")) } }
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
        (sheet.number("own", language.say("Voters admitted from this station"), own))
        (sheet.number("other", visitors_label(sheet.site, language), other))
    }
}

/// Renders the form for correcting the number of admitted voters. Members enter that number when this machine replaces
/// another one. Without a way to correct it, a typo would affect every later report.
pub(in crate::pages) fn render_admitted_correction(
    site: &PageState,
    day: &Day,
    language: Language,
    sent: &FormData,
) -> Html {
    let blank = FormData::default();
    let is_sent = sent.has("own") && !sent.has("phase");
    let sheet = ReportForm { site, language, phase: Phase::Replace, sent: if is_sent { sent } else { &blank } };
    let title = language.say("Correct the number of voters admitted");
    html! {
        details open[is_sent] {
            summary { strong { (title) } }
            form method="post" action=(url(language, "/day/admitted")) autocomplete="off" {
                (render_admitted_fields(&sheet, day, Some(day.admitted())))
                button { (title) }
            }
        }
    }
}

fn render_balance(sheet: &ReportForm<'_>) -> Html {
    sheet.render(sheet.language.say("Report the balance"), false, &counters::render(sheet, None))
}
