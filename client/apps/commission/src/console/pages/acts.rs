//! Legal acts: their list, and one form for each effect.

use super::super::names;
use super::fields::{self, Cosigners, read_choice, read_time, time_field, with_blank};
use super::page::Page;
use super::{Routes, accounts, act_groups, disputed, documents, paper_audit};
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::{Draft, iso_date};
use tamga_author::drafting::{ActRequest, DraftError, draft_acts, extension_end_ms, parse_act_number};
use tamga_labels::records::{confirmation_notice, late_admissions_notice};
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::Agreement;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Basis, Issuer};
use tamga_ledger::record::{Scope, UnitId};
use tamga_verify::report::issuer_word;
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

/// The maximum number of candidates that can be ranked in the form for recording a drawing of lots.
const LOT_CANDIDATES_MAX: usize = 12;

/// The kind of effect that a legal act has, such as an annulment or a recount.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ActKind {
    Annul,
    Recount,
    /// One order that covers several of the units whose recount the paper audit calls for.
    AuditRecounts,
    Extend,
    RaiseCapacity,
    Confirm,
    /// One act that confirms the fewest protocols which end the disputes.
    ConfirmDisputed,
    ConfirmAdmissions,
    OpenSum,
    Strike,
    Withdraw,
    Lot,
    Elect,
    Succeed,
    Cancel,
    Suspend,
}

/// Lists the kinds of legal act as (kind, last segment of its web form's URL, translated title).
const fn kinds(language: Language) -> [(ActKind, &'static str, &'static str); 16] {
    [
        (ActKind::Annul, "annul", language.say("Annul a vote")),
        (ActKind::Recount, "recount", language.say("Order a recount")),
        (ActKind::AuditRecounts, "audit-recounts", language.say("Order the audit's recounts")),
        (ActKind::Extend, "extend", language.say("Extend the voting")),
        (ActKind::RaiseCapacity, "raise-capacity", language.say("Raise a unit's limit on ballots")),
        (ActKind::Confirm, "confirm", language.say("Confirm a protocol")),
        (ActKind::ConfirmDisputed, "confirm-disputed", language.say("Confirm the protocols in dispute")),
        (ActKind::ConfirmAdmissions, "confirm-admissions", language.say("Confirm late admissions")),
        (ActKind::OpenSum, "open-sum", language.say("Order a further sum")),
        (ActKind::Strike, "strike", language.say("Disqualify a candidate")),
        (ActKind::Withdraw, "withdraw", language.say("Record a candidate's withdrawal")),
        (ActKind::Lot, "lot", language.say("Record a drawing of lots")),
        (ActKind::Elect, "elect", language.say("Declare the winners")),
        (ActKind::Succeed, "succeed", language.say("Fill a vacant seat")),
        (ActKind::Cancel, "cancel", language.say("Cancel an act")),
        (ActKind::Suspend, "suspend", language.say("Suspend an act")),
    ]
}

impl ActKind {
    fn from_slug(slug: &str) -> Option<Self> {
        kinds(Language::En).into_iter().find(|(_, own, _)| *own == slug).map(|(kind, ..)| kind)
    }

    const fn cosigners(self) -> Cosigners {
        match self {
            Self::RaiseCapacity | Self::Confirm | Self::ConfirmDisputed | Self::ConfirmAdmissions => {
                Cosigners::Required
            }
            Self::OpenSum => Cosigners::Quorum,
            Self::Elect | Self::Cancel | Self::Suspend => Cosigners::Optional,
            _ => Cosigners::OnlyForQuorum,
        }
    }

    /// Returns the scopes that the user can choose for this kind of act. The list is empty if the act concerns
    /// candidates or another act.
    fn places(self, page: &Page) -> Vec<Scope> {
        match self {
            Self::Annul => fields::station_places(page).into_iter().chain(fields::constituency_places(page)).collect(),
            Self::Recount | Self::Extend => fields::station_places(page),
            Self::RaiseCapacity => page.definition().units().map(Scope::Unit).collect(),
            Self::OpenSum => fields::constituency_places(page).collect(),
            Self::Confirm => {
                let units = page.definition().units();
                units.filter(|unit| unconfirmed_protocol(page, *unit).is_some()).map(Scope::Unit).collect()
            }
            Self::ConfirmAdmissions => {
                let units = page.definition().units();
                units
                    .filter(|unit| page.state().late_admissions(*unit).to_confirm().is_some())
                    .map(Scope::Unit)
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns whether the act confirms a unit's records. It takes effect at once, and there may be no unit to choose.
    const fn is_confirmation(self) -> bool {
        matches!(self, Self::Confirm | Self::ConfirmAdmissions)
    }

    /// Returns whether one act of this kind can cover all stations of a territory.
    const fn covers_territories(self) -> bool {
        matches!(self, Self::Annul | Self::Recount | Self::Extend)
    }

    /// Returns whether the election's rules version has this kind of act, and whether there is any occasion for it.
    fn is_offered(self, page: &Page) -> bool {
        match self {
            Self::Confirm => page.state().rules() >= 5,
            Self::OpenSum => page.state().rules() >= 6 && page.state().holders().is_some(),
            Self::ConfirmAdmissions => {
                page.definition().units().any(|unit| page.state().is_open_to_late_admissions(Scope::Unit(unit)))
            }
            Self::ConfirmDisputed => !disputed::list_units(page).is_empty(),
            Self::AuditRecounts => !paper_audit::list_recounts(page).is_empty(),
            _ => true,
        }
    }

    /// Returns the label of each field that names a candidate, and how many of those fields must be filled in.
    fn candidate_labels(self, page: &Page) -> (Vec<String>, usize) {
        let language = page.language;
        let constituencies = || page.definition().constituencies().iter();
        match self {
            Self::Strike | Self::Withdraw => (vec![language.say("Candidate").to_owned()], 1),
            Self::Succeed => {
                (vec![language.say("Who leaves the seat").to_owned(), language.say("Who takes the seat").to_owned()], 2)
            }
            Self::Elect => {
                let seats = constituencies().map(|one| one.seats).max().unwrap_or(1);
                ((1..=seats).map(|number| say!(language, "Winner {number}", number)).collect(), 1)
            }
            Self::Lot => {
                let most = constituencies().map(|one| one.candidates.len()).max().unwrap_or(2).min(LOT_CANDIDATES_MAX);
                ((1..=most).map(|number| say!(language, "Drawn in place {number}", number)).collect(), 2)
            }
            _ => (Vec::new(), 0),
        }
    }
}

/// Returns the id of the unit's hand protocol in force, unless an act confirms it and no later claim differs.
fn unconfirmed_protocol(page: &Page, unit: UnitId) -> Option<RecordId> {
    let protocol = page.state().unit(unit)?.protocol(Basis::Hand)?;
    let differs = || page.view.results().unit(unit).is_some_and(|found| found.status == Agreement::Differs);
    (!page.state().is_confirmed(unit) || differs()).then_some(protocol.id)
}

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/acts", get(list)).route("/{language}/acts/new/{kind}", get(show_form).post(submit))
}

async fn list(page: Page) -> Response {
    let language = page.language;
    let in_force = page.state().legal_at(page.now_ms).in_force;
    let main = html! {
        ul.actions { @for (_, slug, title) in kinds(language).into_iter().filter(|one| one.0.is_offered(&page)) {
            li { a.button.quiet href=(page.url(&format!("/acts/new/{slug}"))) { (title) } }
        } }
        div.scroll id="acts" data-live tabindex="0" role="region" aria-label=(language.say("Legal acts")) {
            @if page.state().acts().is_empty() { p { (language.say("No act has been recorded.")) } } @else {
                table.wide {
                    thead {
                        tr {
                            th { (language.say("Act")) }
                            th { (language.say("Issued by")) }
                            th { (language.say("Status")) } th.n { (language.say("Entry")) }
                        }
                    }
                    tbody { @for parts in act_groups::group(page.state().acts()).iter().rev() {
                        @let recorded = parts[0];
                        @let valid = parts.iter().filter(|part| in_force.binary_search(&part.leaf).is_ok()).count();
                        tr {
                            td {
                                a href=(page.url(&format!("/acts/{}", recorded.leaf))) {
                                    (act_groups::name(&page, parts))
                                }
                            }
                            td {
                                @if let Some(issuer) = recorded.act.issuer.known() {
                                    (issuer_word(issuer, language))
                                }
                            }
                            td {
                                @if valid == 0 { (language.say("not in force")) } @else { (language.say("in force")) }
                                @if (1..parts.len()).contains(&valid) { ": " (valid) " / " (parts.len()) }
                            }
                            td.n { (recorded.leaf) }
                        }
                    } }
                }
            }
        }
    };
    page.render("/acts", language.say("Legal acts"), &main)
}

async fn show_form(
    page: Page,
    Path((_, slug)): Path<(String, String)>,
    Query(query): Query<Vec<(String, String)>>,
) -> Response {
    render_form(&page, &slug, &query.into_iter().filter(|(name, _)| name == "place").collect())
}

async fn submit(page: Page, Path((_, slug)): Path<(String, String)>, form: FormData) -> Response {
    let Some(kind) = ActKind::from_slug(&slug).filter(|kind| kind.is_offered(&page)) else { return page.not_found() };
    let queued = page.propose(form, move |page, form| read(page, kind, form)).await;
    queued.unwrap_or_else(|form| render_form(&page, &slug, &form))
}

fn render_form(page: &Page, slug: &str, form: &FormData) -> Response {
    let language = page.language;
    let found = kinds(language).into_iter().find(|(kind, own, _)| *own == slug && kind.is_offered(page));
    let Some((kind, _, title)) = found else { return page.not_found() };
    let path = format!("/acts/new/{slug}");
    let issuers = Issuer::ALL.map(|issuer| ((issuer as u8).to_string(), issuer_word(issuer, language).to_owned()));
    let today = Zone::new(page.definition()).local(page.now_ms).dotted_date();
    let main = html! {
        form method="post" action=(page.url(&path)) enctype="multipart/form-data" {
            (form.render_errors(language))
            div.columns {
                div {
                    (render_effect_fields(page, kind, form))
                    div.pair {
                        (FormField::text("number", language.say("Act's number")).state(form))
                        (FormField::text("date", language.say("Date")).value(today).state(form))
                    }
                    div.pair {
                        (FormField::select("issuer", language.say("Issued by"), issuers.into())
                            .value(Issuer::Central.code()).state(form))
                        (FormField::number("issuer_number", language.say("Issuer's number, if any")).state(form))
                    }
                    @if !kind.is_confirmation() && kind != ActKind::ConfirmDisputed {
                        (time_field("effective", language.say("Takes effect at, if not at once"), form, page))
                    }
                    (FormField::checkbox("final", language.say("The act is final and cannot be appealed")).state(form))
                }
                div {
                    (documents::render_fields(page, form))
                    (fields::render_cosigners(page, form, kind.cosigners()))
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render(&path, title, &main)
}

fn render_effect_fields(page: &Page, kind: ActKind, form: &FormData) -> Html {
    let language = page.language;
    let places = kind.places(page);
    let (labels, _) = kind.candidate_labels(page);
    let candidates = with_blank(candidates(page).map(|(value, _, name)| (value, name)).collect());
    let constituencies = page.definition().constituencies().iter();
    let constituencies =
        constituencies.map(|one| (one.number.to_string(), names::title(&one.title, language).to_owned()));
    html! {
        @if !places.is_empty() || kind.is_confirmation() { (fields::render_place(page, form, &places)) }
        @if let Some(scope) = fields::read_place(page, &mut form.clone(), &places) {
            (accounts::render_summary(page, scope))
        }
        @if kind.covers_territories() { (act_groups::render_territory(page, form)) }
        @for (index, label) in labels.iter().enumerate() {
            (FormField::select(&format!("candidate{index}"), label, candidates.clone()).state(form))
        }
        @match kind {
            ActKind::Extend => { (time_field("until", language.say("New closing time"), form, page)) }
            ActKind::Cancel | ActKind::Suspend => {
                (FormField::select("act", language.say("Earlier act"), with_blank(act_groups::options(page)))
                    .state(form))
            }
            ActKind::RaiseCapacity => {
                (FormField::select("constituency", language.say("Constituency"), constituencies.collect()).state(form))
                (FormField::number("ballots", language.say("New limit on ballots")).state(form))
            }
            ActKind::AuditRecounts => { (paper_audit::render_recount_choices(page, form)) }
            ActKind::Confirm => { p.hint { (confirmation_notice(language)) } }
            ActKind::ConfirmDisputed => { (disputed::render_choices(page, form)) }
            ActKind::ConfirmAdmissions => { p.hint { (late_admissions_notice(language)) } }
            _ => {}
        }
    }
}

/// Lists every candidate as `(drop-down value, (constituency, ballot position), name)`.
fn candidates(page: &Page) -> impl Iterator<Item = (String, (u32, u32), String)> {
    let definition = page.definition();
    definition.constituencies().iter().flat_map(move |constituency| {
        let number = constituency.number;
        constituency.candidates.iter().map(move |candidate| {
            let mut name = names::candidate(definition, number, candidate.position, page.language);
            if definition.constituencies().len() > 1 {
                name = format!("{name} · {}", names::title(&constituency.title, page.language));
            }
            (format!("{number}-{}", candidate.position), (number, candidate.position), name)
        })
    })
}

/// Returns the constituency and the ballot positions of the chosen candidates, in the order of the fields.
fn read_candidates(page: &Page, kind: ActKind, form: &mut FormData) -> Option<(Scope, Vec<u32>)> {
    let language = page.language;
    let (labels, required) = kind.candidate_labels(page);
    let mut chosen: Vec<(u32, u32)> = Vec::new();
    for index in 0..labels.len() {
        let name = format!("candidate{index}");
        if index >= required && form.text(&name).is_empty() {
            continue;
        }
        let candidate = read_choice(form, &name, candidates(page).map(|(value, id, _)| (value, id)), language)?;
        if chosen.iter().any(|earlier| earlier.0 != candidate.0 || *earlier == candidate) {
            form.reject(&name, language.say("Choose different candidates from the same constituency."));
        }
        chosen.push(candidate);
    }
    Some((Scope::Constituency(chosen.first()?.0), chosen.into_iter().map(|(_, position)| position).collect()))
}

fn read_effect(page: &Page, kind: ActKind, form: &mut FormData) -> Option<(Scope, ActEffect)> {
    let language = page.language;
    let places = kind.places(page);
    let (scope, positions) = match places.is_empty() && !kind.is_confirmation() {
        true => read_candidates(page, kind, form)?,
        false => (fields::read_place(page, form, &places)?, Vec::new()),
    };
    let effect = match kind {
        ActKind::Extend => {
            let until_ms = extension_end_ms(page.definition(), scope.station()?, read_time(form, "until", page)?);
            ActEffect::Extend {
                until_ms: until_ms.map_err(|error| form.reject("until", error.message(language))).ok()?,
            }
        }
        ActKind::RaiseCapacity => ActEffect::RaiseCapacity {
            constituency: form.number("constituency", language)?,
            ballots: form.number("ballots", language)?,
        },
        ActKind::Confirm => {
            let Scope::Unit(unit) = scope else { return None };
            ActEffect::Confirm { protocol: unconfirmed_protocol(page, unit)? }
        }
        ActKind::ConfirmAdmissions => {
            let Scope::Unit(unit) = scope else { return None };
            ActEffect::ConfirmAdmissions { admissions: page.state().late_admissions(unit).to_confirm()? }
        }
        ActKind::Strike => ActEffect::Strike { position: *positions.first()? },
        ActKind::Withdraw => ActEffect::Withdraw { position: *positions.first()? },
        ActKind::Succeed => ActEffect::Succeed { vacated: *positions.first()?, successor: *positions.get(1)? },
        ActKind::Lot => ActEffect::Lot { order: positions },
        ActKind::Elect => ActEffect::Elect { positions },
        ActKind::Annul => ActEffect::Annul,
        ActKind::Recount => ActEffect::Recount,
        ActKind::OpenSum => ActEffect::OpenSum,
        ActKind::Cancel | ActKind::Suspend | ActKind::AuditRecounts | ActKind::ConfirmDisputed => return None,
    };
    Some((scope, effect))
}

/// Returns the act's effect on each place that it covers. The ledger needs one record for each place.
fn read_effects(page: &Page, kind: ActKind, form: &mut FormData) -> Option<Vec<(Scope, ActEffect)>> {
    match kind {
        ActKind::ConfirmDisputed => disputed::read_choices(page, form),
        ActKind::AuditRecounts => {
            let scopes = paper_audit::read_recount_choices(page, form)?;
            Some(scopes.into_iter().map(|scope| (scope, ActEffect::Recount)).collect())
        }
        ActKind::Cancel | ActKind::Suspend => {
            let undo =
                |act| if kind == ActKind::Cancel { ActEffect::Cancel { act } } else { ActEffect::Suspend { act } };
            Some(act_groups::read_earlier(page, form)?.into_iter().map(|act| (Scope::Election, undo(act))).collect())
        }
        _ if kind.covers_territories() && !form.text("territory").is_empty() => read_territory(page, kind, form),
        _ => read_effect(page, kind, form).map(|effect| vec![effect]),
    }
}

/// Returns the act's effect on each station of the chosen territory. An extension leaves out the stations that it would
/// not extend, such as those abroad that close later anyway.
fn read_territory(page: &Page, kind: ActKind, form: &mut FormData) -> Option<Vec<(Scope, ActEffect)>> {
    let stations = act_groups::read_territory(page, form)?;
    let until = if kind == ActKind::Extend { Some(read_time(form, "until", page)?) } else { None };
    let mut effects = Vec::new();
    let mut refusal = None;
    for station in stations {
        match until.map(|until| extension_end_ms(page.definition(), station, until)) {
            Some(Ok(until_ms)) => effects.push((Scope::Station(station), ActEffect::Extend { until_ms })),
            Some(Err(error)) => refusal = Some(error),
            None if kind == ActKind::Annul => effects.push((Scope::Station(station), ActEffect::Annul)),
            None => effects.push((Scope::Station(station), ActEffect::Recount)),
        }
    }
    if let Some(error) = refusal.filter(|_| effects.is_empty()) {
        form.reject("until", error.message(page.language));
        return None;
    }
    Some(effects)
}

fn read(page: &Page, kind: ActKind, form: &mut FormData) -> Option<Vec<Draft>> {
    let language = page.language;
    // Read every field before giving up, so that all errors are shown at once.
    let effects = read_effects(page, kind, form);
    let number =
        parse_act_number(form.text("number")).map_err(|error| form.reject("number", language.translate_error(&error)));
    let date = iso_date(form.text("date")).map_err(|error| form.reject("date", language.translate_error(&error)));
    let issuer = read_choice(form, "issuer", Issuer::ALL.map(|one| (one.code().to_string(), one)), language);
    let issuer_number = (!form.text("issuer_number").is_empty()).then(|| form.number("issuer_number", language));
    let effective = (!form.text("effective").is_empty()).then(|| read_time(form, "effective", page));
    let signers = fields::read_signers(page, form, kind.cosigners());
    let request = ActRequest {
        // This stores nothing, and ends here, if any field has been rejected.
        document: documents::store(page, form)?,
        number: number.ok()?,
        date: date.ok()?,
        issuer: issuer?,
        issuer_number: issuer_number.flatten(),
        effective: effective.flatten(),
        is_final: form.has("final"),
    };
    let acts = draft_acts(&request, effects?, (page.state().election()?, page.state().acts()), page.now_ms);
    let acts = acts.map_err(|error| match error {
        DraftError::ActRecorded { .. } => form.reject("number", language.say("This act is already in the ledger.")),
        error => form.reject("effective", error.message(language)),
    });
    let signers = signers?;
    acts.ok()?.iter().map(|(scope, act)| page.draft(form, *scope, &signers, act)).collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::{counted, open_page};
    use super::*;
    use tamga_test_election::unit;

    #[test]
    fn confirmation_form_targets_the_protocol_in_force_and_needs_version_5() {
        let world = counted(5, &[19, 7, 0, 0, 0]);
        let (page, _folder) = open_page(&world);
        let mut form: FormData = [("place".to_owned(), "1-1".to_owned())].into_iter().collect();
        let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
        let expected = (Scope::Unit(unit(1)), ActEffect::Confirm { protocol });
        assert_eq!(read_effect(&page, ActKind::Confirm, &mut form), Some(expected));
        assert!(render_form(&page, "confirm", &form).status().is_success());
        let (earlier, _folder) = open_page(&counted(4, &[9, 3, 0, 0, 0]));
        assert!(render_form(&earlier, "confirm", &form).status().is_client_error());
    }

    #[test]
    fn late_admissions_lead_from_the_stations_page_to_a_confirmation() {
        use super::super::{describe::render_act, late_admissions::render_status};
        use tamga_test_election::{World, late, planned::legal_act};
        let mut world = World::sealed_without_courier(&late::plan(6));
        (2..6).for_each(|number| assert!(world.identify_offline(1, 1, number).is_accepted()));
        let status = |world: &World| render_status(&open_page(world).0, unit(1)).into_string();
        let unsigned = status(&world);
        assert!(unsigned.contains("not signed for: 4.") && !unsigned.contains("/acts/new"), "{unsigned}");
        assert!(world.close_by_majority(6).is_accepted());
        let signed = status(&world);
        assert!(signed.contains("admissions: 4; possible double votes: 1"), "{signed}");
        assert!(signed.contains("/acts/new/confirm-admissions?place=1-1"), "{signed}");

        let (page, _folder) = open_page(&world);
        let mut form: FormData = [("place".to_owned(), "1-1".to_owned())].into_iter().collect();
        assert!(render_form(&page, "confirm-admissions", &form).status().is_success());
        let (scope, effect) = read_effect(&page, ActKind::ConfirmAdmissions, &mut form).unwrap();
        let act = legal_act("1", Issuer::Central, effect);
        let review = render_act(&page, scope, &act).into_string();
        assert!([">2<", ">4<", "also admitted at", ">1<"].iter().all(|words| review.contains(words)), "{review}");
        assert!(world.by_organisations(&[1, 2], scope, &act).is_accepted());
        let confirmed = status(&world);
        assert!(confirmed.contains("admissions: 4; double votes: 1") && !confirmed.contains("/acts/new"));
    }

    #[test]
    fn order_for_a_further_sum_names_a_constituency_and_needs_version_6() {
        let (page, _folder) = open_page(&counted(6, &[19, 7, 0, 0, 0]));
        let mut form: FormData = [("place".to_owned(), "c1".to_owned())].into_iter().collect();
        let expected = (Scope::Constituency(1), ActEffect::OpenSum);
        assert_eq!(read_effect(&page, ActKind::OpenSum, &mut form), Some(expected));
        assert!(render_form(&page, "open-sum", &form).status().is_success());
        let (earlier, _folder) = open_page(&counted(5, &[19, 7, 0, 0, 0]));
        assert!(render_form(&earlier, "open-sum", &form).status().is_client_error());
    }
}
