//! Enters a paper protocol, for a station whose computer cannot send it.
//!
//! ```text
//! unit ─► figures ─► the same figures again ─► audit code, scan and signers ─► queue
//! ```
//!
//! A figure is accepted only when two typings in a row agree. The earlier typing travels in hidden fields, so the
//! console stores nothing until the draft is queued.
//!
//! | module | purpose |
//! |---|---|
//! | `audit_code` | the field for the seed of the commitments, and a new code if the station's is lost |
//! | `scan` | publishes the scan, or encrypts it if it may show hidden votes |
//! | `second_check` | has the second organisation type the hidden votes, which a draft does not show |

mod audit_code;
mod scan;
mod second_check;
#[cfg(test)]
mod tests;

pub(super) use second_check::HiddenVotes;

use super::super::names;
use super::fields::{self, Cosigners, place_value, read_choice};
use super::page::Page;
use super::{Routes, tables};
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::BTreeSet;
use tamga_author::author::{AuthorError, Draft};
use tamga_author::counting::ShareRecipients;
use tamga_author::paper_protocol::{Field, Figures, UnitRecords};
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{Basis, Content, Form, Kind, Protocol, ProtocolBasis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::UnitStatus;
use tamga_protocol_form::{
    FieldNames, Finding, KnownBallots, Prefill, ProtocolForm, read_added_constituencies, render_table,
};
use tamga_web::{FormData, FormField};
use tamga_words::say;
use tamga_workflows::record::draft::proofs::is_proven;
use tamga_workflows::record::draft::protocol::BY_DECISION;

/// The checkbox that confirms piles which disagree with the protocol's lines or with the ledger.
const AS_WRITTEN: &str = "as-written";

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/paper", get(show).post(submit))
}

/// The unit and the form whose figures are being typed.
struct Sheet<'a> {
    page: &'a Page,
    unit: UnitId,
    records: UnitRecords<'a>,
    protocol: ProtocolForm<'a>,
}

fn list_units(page: &Page) -> Vec<Scope> {
    page.definition().units().filter(|unit| page.covers_station(unit.station)).map(Scope::Unit).collect()
}

async fn show(page: Page, Query(query): Query<Vec<(String, String)>>) -> Response {
    let mut form: FormData = query.into_iter().collect();
    page.blocking(move |page| match form.has("place").then(|| Sheet::choose(page, &mut form)).flatten() {
        Some(sheet) => sheet.render_typing(&FormData::default()),
        None => render_choice(page, &form),
    })
    .await
}

async fn submit(page: Page, form: FormData) -> Response {
    let mut form = match form.has("agreed") && !form.has(audit_code::CREATE) {
        true => match page.propose(form, |page, form| Sheet::choose(page, form)?.read_drafts(form)).await {
            Ok(queued) => return queued,
            Err(form) => form,
        },
        false => form,
    };
    page.blocking(move |page| {
        let Some(sheet) = Sheet::choose(page, &mut form) else { return render_choice(page, &form) };
        let is_agreed = !form.has("add") && sheet.compare_typings(&mut form);
        if is_agreed { sheet.render_signing(&form) } else { sheet.render_typing(&form) }
    })
    .await
}

fn render_choice(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let forms: Vec<_> = tables::newest_forms(page).iter().map(|one| (one.code.clone(), one.code.clone())).collect();
    let main = html! {
        p {
            (language.say(
                "If a station cannot send its protocol, type it from the signed paper. Two people should each type it \
                 once."
            ))
        }
        form method="get" action=(page.url("/paper")) {
            (form.render_errors(language))
            (fields::render_place(page, form, &list_units(page)))
            @if forms.len() > 1 { (FormField::select("form", language.say("Protocol form"), forms).state(form)) }
            button id="continue" { (language.say("Continue")) }
        }
    };
    page.render("/paper", language.say("Enter a paper protocol"), &main)
}

impl<'a> Sheet<'a> {
    fn choose(page: &'a Page, form: &mut FormData) -> Option<Self> {
        let language = page.language;
        let state = page.state();
        let Scope::Unit(unit) = fields::read_place(page, form, &list_units(page))? else { return None };
        let status = state.unit(unit).map_or(UnitStatus::NotOpened, |unit| unit.status);
        let obstacle =
            if page.territory().is_some() {
                Some(language.say("Only the central commission and a second organisation can enter a paper protocol."))
            } else if state.is_embargoed(Scope::Unit(unit), page.now_ms) {
                Some(language.say("This unit's counts may not be shown yet, because its embargo has not ended."))
            } else if matches!(status, UnitStatus::Open | UnitStatus::Suspended) {
                Some(language.say(
                    "This unit's polls are still open. The central commission can close them on the station's page.",
                ))
            } else {
                None
            };
        if let Some(obstacle) = obstacle {
            form.reject("place", obstacle);
            return None;
        }
        let chosen = match tables::newest_forms(page)[..] {
            [only] => only,
            ref several => read_choice(form, "form", several.iter().map(|one| (one.code.clone(), *one)), language)?,
        };
        let definition = page.definition();
        let records = UnitRecords::new(&page.console.plan.election, state.election()?, definition, unit);
        let known = KnownBallots::from_ledger(state, unit);
        let mut piles = read_added_constituencies(form);
        for ballot in definition.constituencies() {
            let number = ballot.number;
            let is_typed =
                (0..ballot.positions()).any(|place| !form.text(&format!("votes-{number}-{place}")).is_empty());
            let is_known = known.has_scanned(number) || state.hidden_cell_in_force(unit, number).is_some();
            if is_typed || is_known || form.has(&format!("earlier-votes-{number}-0")) {
                piles.push(number);
            }
        }
        let protocol = ProtocolForm::new(definition, records.sheet(chosen, piles), FieldNames::Console, language);
        Some(Self { page, unit, records, protocol: protocol.with_known_ballots(known) })
    }

    fn earlier_name(&self, field: Field) -> String {
        format!("earlier-{}", self.protocol.field_name(field))
    }

    /// Returns the figures once both typings agree.
    fn read_agreed(&self, form: &FormData) -> Figures {
        let read = |field: Field| Some((field, form.text(&self.earlier_name(field)).parse::<u32>().ok()?));
        self.protocol.sheet().fields().into_iter().filter_map(read).collect()
    }

    fn has_doubtful_piles(&self, figures: &Figures) -> bool {
        self.protocol.check(figures).iter().any(|finding| finding.is_remote)
    }

    /// Compares each typed figure with its earlier typing, and returns whether all agree. A figure that has no earlier
    /// typing, or differs from it, becomes the earlier one and must be typed again, with the rest of its pile.
    fn compare_typings(&self, form: &mut FormData) -> bool {
        let language = self.page.language;
        let sheet = self.protocol.sheet();
        let is_first = !form.has("repeated");
        let typed = self.protocol.parse(&self.protocol.groups(), form);
        // An error about the scan or the signers must not restart the typing, so count the figures instead.
        if typed.len() < sheet.fields().len() {
            return false;
        }
        if self.can_have_piles() && sheet.others.is_empty() && self.has_doubtful_piles(&typed) {
            let text = language.say(
                "This unit had voters from other constituencies. Add those constituencies, and type their votes from \
                 the secret sheet in the bag, or from the handwritten protocol.",
            );
            form.reject("also", text);
            return false;
        }
        let earlier = self.read_agreed(form);
        let differing = typed.iter().filter(|(field, figure)| is_first || earlier.get(*field) != Some(*figure));
        let inputs: BTreeSet<String> = differing.map(|(field, _)| self.protocol.error_name(*field)).collect();
        for (field, figure) in typed {
            form.set(&self.earlier_name(field), figure.to_string());
            if inputs.contains(&self.protocol.error_name(field)) {
                form.set(&self.protocol.field_name(field), "");
            }
        }
        for input in inputs.iter().filter(|_| !is_first) {
            form.reject(input, language.say("The two typings differ. Look at the paper, and type this figure again."));
        }
        form.set("repeated", "yes");
        inputs.is_empty()
    }

    fn can_have_piles(&self) -> bool {
        self.page.definition().constituencies().len() > usize::from(self.protocol.sheet().own.is_some())
    }

    fn render(&self, form: &FormData, step: &str, content: &Html) -> Response {
        let page = self.page;
        let language = page.language;
        let place = place_value(Scope::Unit(self.unit));
        let has_protocol = page.state().unit(self.unit).is_some_and(|unit| unit.protocol(Basis::Hand).is_some());
        let main = html! {
            p { strong { (names::place(page.definition(), Scope::Unit(self.unit), language)) } }
            @if has_protocol { p.notice.bad { (language.say("This unit already has a protocol in the ledger.")) } }
            h2 id="typing" { (step) }
            form method="post" action=(page.url("/paper")) enctype="multipart/form-data" autocomplete="off" {
                (form.render_errors(language))
                input type="hidden" name="place" value=(place);
                input type="hidden" name="form" value=(self.protocol.sheet().form.code);
                @if form.has("repeated") {
                    input type="hidden" name="repeated" value="yes";
                    @for field in self.protocol.sheet().fields() {
                        @let name = self.earlier_name(field);
                        input type="hidden" name=(name) value=(form.text(&name));
                    }
                }
                (content)
            }
        };
        page.render("/paper", language.say("Enter a paper protocol"), &main)
    }

    fn render_typing(&self, form: &FormData) -> Response {
        let language = self.page.language;
        let groups = self.protocol.groups();
        let (lines, votes) = groups.split_at(1);
        let content = html! {
            div.columns {
                div { (self.protocol.render_groups(lines, &Prefill::default(), form)) }
                div { (self.protocol.render_groups(votes, &Prefill::default(), form)) }
            }
            button id="continue" { (language.say("Continue")) }
            @if self.can_have_piles() {
                fieldset {
                    legend { (language.say("The boxes contained ballots for another constituency")) }
                    (FormField::text("also", language.say("Constituency numbers, separated by spaces")).state(form))
                    button.quiet id="add" name="add" value="yes" { (language.say("Add these constituencies")) }
                }
            }
        };
        let step = if form.has("repeated") { language.say("Second typing") } else { language.say("First typing") };
        self.render(form, step, &content)
    }

    fn render_signing(&self, form: &FormData) -> Response {
        let page = self.page;
        let language = page.language;
        let figures = self.read_agreed(form);
        let hides_ballots = self.records.hides_ballots(self.protocol.sheet(), &figures);
        let content = html! {
            input type="hidden" name="agreed" value="yes";
            @for (field, figure) in &figures {
                input type="hidden" name=(self.protocol.field_name(*field)) value=(figure);
            }
            div.columns {
                div {
                    (render_findings(&self.protocol.check(&figures)))
                    @for group in self.protocol.groups() { (render_table(&group, &figures, language)) }
                }
                div {
                    @if self.has_doubtful_piles(&figures) {
                        (FormField::checkbox(AS_WRITTEN, language.say("The protocol really has these figures")).state(form))
                    }
                    @if hides_ballots { (audit_code::render_with_new_code(page, self.unit, form)) }
                    (scan::render_fields(page, form, !self.protocol.sheet().others.is_empty()))
                    (fields::render_cosigners(page, form, Cosigners::Required))
                    button id="review" { (language.say("Review before signing")) }
                    @if hides_ballots { (audit_code::render_creation(page, self.unit, form)) }
                }
            }
        };
        self.render(form, language.say("Both typings agree"), &content)
    }

    /// Drafts the protocol, and the proofs of its hidden cells.
    fn read_drafts(&self, form: &mut FormData) -> Option<Vec<Draft>> {
        let page = self.page;
        if !self.compare_typings(form) {
            return None;
        }
        let figures = self.read_agreed(form);
        if self.has_doubtful_piles(&figures) && !form.has(AS_WRITTEN) {
            form.reject(
                AS_WRITTEN,
                page.language.say("Compare every figure with the signed paper protocol before you sign."),
            );
            return None;
        }
        let signers = fields::read_signers(page, form, Cosigners::Required);
        let code = match self.records.hides_ballots(self.protocol.sheet(), &figures) {
            true => audit_code::read(page, self.unit, form)?,
            // Empty cells do not depend on the code.
            false => audit_code::create(page, self.unit),
        };
        let built = self.records.transcribed_protocol(self.protocol.sheet(), &figures, &code);
        let (mut protocol, mut openings) =
            built.map_err(|error| form.reject("", page.language.translate_error(&error))).ok()?;
        openings.retain(|opening| !is_proven(page.state(), self.unit, opening));
        let signers = signers?;
        protocol.scan = Maybe(Some(scan::store(page, form, self.unit, &protocol, &signers)?));
        let earlier = page.state().unit(self.unit).and_then(|unit| unit.protocol(Basis::Hand));
        protocol.explanation = earlier.map_or(0, |_| BY_DECISION);
        let draft_all = || -> Result<Vec<Draft>, AuthorError> {
            let builder = page.builder();
            let mut draft = builder.draft(Scope::Unit(self.unit), &signers, &protocol)?;
            if let Some(election) = page.state().election() {
                draft = draft.with_recount_order(election, page.state().acts(), page.now_ms)?;
            }
            let mut drafts = vec![match earlier {
                Some(earlier) => draft.superseding(earlier.id)?,
                None => draft,
            }];
            if let Some(recipients) = ShareRecipients::from_state(page.state()).filter(|_| !openings.is_empty()) {
                drafts.extend(builder.draft_cell_proofs(&signers, self.unit, &recipients, &openings)?);
            }
            Ok(drafts)
        };
        draft_all().map_err(|error| form.reject("", page.language.translate_error(&error))).ok()
    }
}

/// Returns the unit and the protocol if `drafts` are one transcribed protocol, followed only by that unit's proofs.
fn find_transcription(drafts: &[Draft]) -> Option<(UnitId, Protocol)> {
    let (first, proofs) = drafts.split_first()?;
    let scope @ Scope::Unit(unit) = first.record().scope else { return None };
    let protocol = Content::decode_as::<Protocol>(first.record()).ok();
    let protocol = protocol.filter(|one| one.basis == ProtocolBasis::Transcribed)?;
    let is_proof = |draft: &Draft| draft.record().is_kind(Kind::CellProof) && draft.record().scope == scope;
    proofs.iter().all(is_proof).then_some((unit, protocol))
}

pub(super) fn title(page: &Page, drafts: &[Draft]) -> Option<String> {
    let place = names::place(page.definition(), Scope::Unit(find_transcription(drafts)?.0), page.language);
    Some([page.language.say("Paper protocol"), &place].join(": "))
}

/// Describes a transcribed protocol to its signers. Returns `None` for all other drafts.
pub(super) fn describe(page: &Page, drafts: &[Draft]) -> Option<Html> {
    let language = page.language;
    let (unit, protocol) = find_transcription(drafts)?;
    Some(html! {
        p { (language.say("Compare every figure with the signed paper protocol before you sign.")) }
        @if let Some(replaced) = drafts.first()?.record().supersedes.0 {
            p.notice.bad { (language.say("This unit already has a protocol in the ledger.")) }
            (render_changed_piles(page, unit, replaced, &protocol))
        }
        (render_protocol(page, unit, &protocol))
        (scan::describe(page, &protocol))
    })
}

/// Lists the hidden cells whose commitments differ from those of the protocol `replaced`, while that is in force.
fn render_changed_piles(page: &Page, unit: UnitId, replaced: RecordId, protocol: &Protocol) -> Html {
    let in_force = page.state().unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
    let Some(in_force) = in_force.filter(|one| one.id == replaced) else { return html! {} };
    let earlier = in_force.cells.iter().map(|(number, (ballots, commitment))| (*number, *ballots, commitment));
    let later = protocol.cells.iter().map(|cell| (cell.constituency, cell.papers, &cell.commitment));
    let [earlier, later] = [earlier.collect::<Vec<_>>(), later.collect()].map(|cells| {
        let filled = cells.into_iter().filter(|(_, ballots, _)| *ballots > 0);
        filled.map(|(number, _, commitment)| (number, commitment.to_bytes())).collect::<BTreeSet<_>>()
    });
    let changed: BTreeSet<u32> = earlier.symmetric_difference(&later).map(|(number, _)| *number).collect();
    let numbers = changed.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
    html! {
        @if !changed.is_empty() {
            p.notice.bad id="changed-piles" {
                (say!(
                    page.language,
                    "The hidden votes or the audit code differ from the ledger's protocol for these constituencies: \
                     {numbers}.",
                    numbers
                ))
            }
        } @else if !later.is_empty() {
            p.notice id="same-piles" {
                (page.language.say("The hidden votes are the same as in the ledger's protocol."))
            }
        }
    }
}

fn render_protocol(page: &Page, unit: UnitId, protocol: &Protocol) -> Html {
    let language = page.language;
    let definition = page.definition();
    let form = definition.form(&protocol.form, protocol.form_version);
    let home = definition.shown_constituency(unit.station);
    let hidden: u64 = protocol.cells.iter().map(|cell| u64::from(cell.papers)).sum();
    html! {
        @if let Some(form) = form { (render_findings(&check_shown_figures(page, home, form, protocol))) }
        table.wide id="figures" {
            tbody { (super::describe::render_figures(page, form, &protocol.lines, home, &protocol.counts)) }
        }
        @if hidden > 0 {
            p {
                (say!(
                    language,
                    "Hidden ballots, which are counted only in the national total: {ballots}",
                    ballots = hidden
                ))
            }
        }
    }
}

/// Checks the figures that a drafted protocol shows.
fn check_shown_figures(page: &Page, home: u32, form: &Form, protocol: &Protocol) -> Vec<Finding> {
    let definition = page.definition();
    let sheet = tamga_author::paper_protocol::Sheet { form, own: definition.constituency(home), others: Vec::new() };
    let lines = form.lines.iter().map(|line| {
        let is_withheld = line.discloses.is_true() && protocol.counts.is_empty();
        protocol.lines.iter().find(|stated| stated.code == line.code && !is_withheld).map(|stated| stated.value)
    });
    let shown = sheet.fields().into_iter().zip(lines.chain(protocol.counts.iter().copied().map(Some)));
    let figures = shown.filter_map(|(field, figure)| Some((field, u32::try_from(figure?).unwrap_or(u32::MAX))));
    ProtocolForm::new(definition, sheet, FieldNames::Console, page.language).check(&figures.collect())
}

/// Lists what is wrong with the figures. A signed paper is recorded as it is, so these are warnings.
fn render_findings(findings: &[Finding]) -> Html {
    html! { @for finding in findings { p.notice.bad { (finding.text) } } }
}
