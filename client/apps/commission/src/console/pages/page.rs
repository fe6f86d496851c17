//! The context of one request, and the layout around every page.

use super::super::follower::{Delay, LedgerView};
use super::super::proposal::{Proposal, enqueue_proposal};
use super::super::{Console, names};
use super::{cases, fields, notices};
use crate::service::Party;
use axum::extract::FromRequestParts;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodRouter, get};
use maud::{Html, html};
use std::sync::Arc;
use tamga_author::author::{Draft, RecordBuilder};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Body, Code, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::report::audit::sentence;
use tamga_web::{FormData, Layout, PageLanguage, redirect, url};
use tamga_words::{Language, say};

/// The context of one request. The state does not change while the handler runs.
#[derive(Clone)]
pub(super) struct Page {
    pub(super) console: Arc<Console>,
    pub(super) view: Arc<LedgerView>,
    pub(super) language: Language,
    pub(super) now_ms: u64,
    /// The commission or organisation that this console belongs to. `None` if the ledger has not been read yet, or if
    /// the console's signing key is not registered.
    pub(super) party: Option<Party>,
}

impl FromRequestParts<Arc<Console>> for Page {
    type Rejection = StatusCode;

    async fn from_request_parts(parts: &mut Parts, console: &Arc<Console>) -> Result<Self, StatusCode> {
        let language = PageLanguage::from_request_parts(parts, console).await.map_err(|_| StatusCode::NOT_FOUND)?.0;
        let view = console.view();
        let plan = &console.plan;
        let party = console.party(&view.state).filter(|_| view.trust.is_some());
        Ok(Self { console: Arc::clone(console), view, language, now_ms: plan.clock.now_ms(), party })
    }
}

/// Returns the handlers of a form that queues one draft. A rejected form is rendered again with its errors.
pub(super) fn route_draft_form(
    render: fn(&Page, &FormData) -> Response,
    read: fn(&Page, &mut FormData) -> Option<Draft>,
) -> MethodRouter<Arc<Console>> {
    let show = move |page: Page| page.blocking(move |page| render(page, &FormData::default()));
    let submit = move |page: Page, form: FormData| async move {
        match page.propose(form, move |page, form| read(page, form).map(|draft| vec![draft])).await {
            Ok(queued) => queued,
            Err(form) => page.blocking(move |page| render(page, &form)).await,
        }
    };
    get(show).post(submit)
}

impl Page {
    pub(super) fn state(&self) -> &State {
        &self.view.state
    }

    pub(super) fn definition(&self) -> &Definition {
        self.view.state.definition()
    }

    /// Formats an instant in the election's zone.
    pub(super) fn time(&self, time_ms: u64) -> String {
        names::time(self.definition(), time_ms)
    }

    pub(super) fn url(&self, path: &str) -> String {
        url(self.language, path)
    }

    pub(super) fn is_central(&self) -> bool {
        self.party == Some(Party::Central)
    }

    /// Returns `true` if this console belongs to a commission, whether central or territorial.
    pub(super) const fn is_commission(&self) -> bool {
        matches!(self.party, Some(Party::Central | Party::Territory(_)))
    }

    /// Returns the territory to which this console is limited, if it is a territorial commission's.
    pub(super) const fn territory(&self) -> Option<u32> {
        match self.party {
            Some(Party::Territory(number)) => Some(number),
            _ => None,
        }
    }

    pub(super) fn covers_station(&self, station: u32) -> bool {
        self.territory().is_none_or(|territory| self.definition().territory_contains(territory, station))
    }

    pub(super) fn covers(&self, scope: Scope) -> bool {
        scope.station().map_or(self.territory().is_none(), |station| self.covers_station(station))
    }

    /// Returns the public key that this console names as the author of its records. The secret key may be on another
    /// machine.
    pub(super) fn author(&self) -> Option<PublicKey> {
        let party = self.party.as_ref()?;
        self.console.local_keys().author(self.state()).or_else(|| names::key_of_party(self.state(), party))
    }

    /// Returns the name of the organisation that this console belongs to. The central commission is an organisation,
    /// but a territorial one is not.
    pub(super) fn organisation(&self) -> Option<&str> {
        self.state().organisation_of(&self.author()?.id())
    }

    pub(super) fn builder(&self) -> RecordBuilder {
        RecordBuilder::new(self.console.plan.election, Arc::clone(&self.console.plan.entropy))
            .with_seen_size(self.state().size().get())
    }

    /// Drafts one record. If that fails, marks the submitted form as invalid.
    pub(super) fn draft(
        &self,
        form: &mut FormData,
        scope: Scope,
        signers: &[PublicKey],
        body: &impl Body,
    ) -> Option<Draft> {
        self.builder()
            .draft(scope, signers, body)
            .map_err(|error| form.reject("", self.language.translate_error(&error)))
            .ok()
    }

    /// Runs slow work off the server's threads.
    pub(super) async fn blocking<T: Send + 'static>(self, work: impl FnOnce(&Self) -> T + Send + 'static) -> T {
        let executor = Arc::clone(&self.console.plan.blocking);
        executor.run(move || work(&self)).await
    }

    /// Calls `read` to build drafts from a submitted web form, and queues them. Returns a redirect to the queued
    /// drafts. On failure, returns the form with its errors.
    pub(super) async fn propose(
        &self,
        form: FormData,
        read: impl FnOnce(&Self, &mut FormData) -> Option<Vec<Draft>> + Send + 'static,
    ) -> Result<Response, FormData> {
        self.propose_with_evidence(form, move |page, form| read(page, form).map(Proposal::new)).await
    }

    /// Like [`propose`](Self::propose), for drafts that come with evidence for their other signers.
    pub(super) async fn propose_with_evidence(
        &self,
        mut form: FormData,
        read: impl FnOnce(&Self, &mut FormData) -> Option<Proposal> + Send + 'static,
    ) -> Result<Response, FormData> {
        let work = move |page: &Self| {
            let Some(proposal) = read(page, &mut form).filter(|_| !form.has_errors()) else { return Err(form) };
            let proposal = Proposal { needs_any_one: form.has(fields::ANY_ONE), ..proposal };
            match enqueue_proposal(&page.console, proposal, page.language) {
                Ok(id) => Ok(redirect(page.language, &format!("/queue/{id}"))),
                Err(error) => {
                    form.reject("", error);
                    Err(form)
                }
            }
        };
        self.clone().blocking(work).await
    }

    pub(super) fn not_found(&self) -> Response {
        let language = self.language;
        let main = html! { p { a href=(self.url("")) { (language.say("Stations")) } } };
        (StatusCode::NOT_FOUND, self.render("", language.say("There is no such page"), &main)).into_response()
    }

    /// Renders a complete page. `path` is its URL path without the language prefix.
    pub(super) fn render(&self, path: &str, title: &str, content: &Html) -> Response {
        let language = self.language;
        let election = self.state().election();
        let place = html! {
            strong {
                (self.party.as_ref().map(|party| names::party(self.state(), party, language)).unwrap_or_default())
            }
            @if let Some(election) = election { " · " (names::title(&election.title, language)) }
        };
        let layout = Layout::new(language, path, title)
            .place(place)
            .rehearsal(election.is_some_and(|election| election.real != Code::TRUE))
            .stylesheet("/console.css")
            .stylesheet("/form.css")
            .stylesheet("/signing.css")
            .stylesheet("/sheet.css");
        let main = html! {
            div id="delay" .screen data-live=(self.url(path)) {
                (self.render_delay()) (super::overview::render_outages(self))
                (super::succession::render(self, path))
            }
            p id="stopped" .notice.bad.screen hidden {
                (language.say("The console does not answer, so this page is out of date."))
            }
            h1.screen { (title) }
            (content)
            script src="/console.js" defer {}
            script src="/notices.js" defer {}
        };
        self.add_navigation(layout).render(&main)
    }

    /// Adds the tabs in three groups: what waits for the user, how the election stands, and the forms for records.
    fn add_navigation(&self, mut layout: Layout) -> Layout {
        let has_roll = self.definition().has_roll();
        let language = self.language;
        let waiting = self.console.queue.lock().distinct_items(|item| item.is_open(self.state())).len();
        let undecided = self.state().cases().iter().filter(|(id, case)| cases::is_to_decide(self, id, case)).count();
        let complaints = notices::with_count(language.say("Complaints"), undecided);
        let is_territorial = self.territory().is_some();
        let is_counting = self.state().seal(Stage::Voting).is_some();
        let to_sign = notices::with_count(language.say("To sign"), waiting);
        let tasks = vec![
            ("/next", language.say("What is next"), true),
            ("/queue", to_sign.as_str(), true),
            ("/cases", complaints.as_str(), true),
        ];
        let progress = vec![
            ("/overview", language.say("Overview"), true),
            ("", language.say("Stations"), true),
            ("/result", language.say("Result"), self.state().seal(Stage::Voting).is_some() || !has_roll),
            ("/paper-audit", language.say("Paper audit"), is_counting && has_roll),
        ];
        let records = vec![
            ("/import", language.say("Publish protocols"), super::import::is_offered(self)),
            ("/acts", language.say("Legal acts"), !is_territorial),
            ("/paper", language.say("Paper protocol"), self.is_central() && self.state().seal(Stage::Roll).is_some()),
            ("/tables", language.say("Summary tables"), self.is_commission() && has_roll),
            ("/enrolment", language.say("Enrolment"), self.is_commission() && has_roll),
            ("/keys", language.say("Keys"), self.is_commission()),
        ];
        for group in [tasks, progress, records] {
            layout = layout.start_group();
            for (path, title, _) in group.into_iter().filter(|(.., is_shown)| *is_shown) {
                layout = layout.link(path, title);
            }
        }
        layout
    }

    /// Renders a warning if the page does not reflect the current ledger.
    fn render_delay(&self) -> Html {
        let language = self.language;
        let warning = match &self.view.delay {
            Some(Delay::Reading { done, total }) => {
                say!(language, "Checking the ledger: {done} of {total} entries.", done, total)
            }
            Some(Delay::Unreadable(error)) => {
                say!(language, "The ledger cannot be read: {error}", error = language.translate_error(&**error))
            }
            Some(Delay::Refuted(finding)) => say!(
                language,
                "The ledger has failed its audit. Run tamga audit before you sign anything. {finding}",
                finding = sentence(finding, language)
            ),
            None if self.view.trust.is_none() => language.say("The ledger has not been read yet.").to_owned(),
            None if self.party.is_none() => {
                language.say("This console's key does not belong to a commission or an organisation.").to_owned()
            }
            None => return html! {},
        };
        html! {
            p.notice.bad {
                (warning)
                @if self.view.delay.is_some() && self.view.trust.is_some() {
                    @let time = names::time(self.definition(), self.view.checked_ms);
                    br; (say!(language, "This page shows the ledger as of {time}.", time))
                }
            }
        }
    }
}
