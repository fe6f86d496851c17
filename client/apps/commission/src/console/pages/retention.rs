//! The form with which an organisation joins the quorum's statement that starts the retention period.

use super::super::names;
use super::super::steps::retention::{PATH, title};
use super::Routes;
use super::page::{Page, route_draft_form};
use axum::response::Response;
use maud::html;
use tamga_author::author::{Draft, Lack};
use tamga_author::drafting::{check_retention_can_start, describe_prerequisite, draft_quorum_statement};
use tamga_labels::records::retention_notice;
use tamga_ledger::quorum::QuorumStatement;
use tamga_web::{FormData, notice};
use tamga_words::say;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/next/retention", route_draft_form(render, read))
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let state = page.state();
    let signers = state.list_joint_signers(&QuorumStatement::start_retention().to_statement());
    let may_sign = page.organisation().is_some_and(|own| !signers.contains(&own));
    let signers: Vec<String> = signers.iter().map(|name| names::organisation(state, name, language)).collect();
    let open = state.cases().values().filter(|case| case.is_open()).count() as u64;
    let main = html! {
        @if let Some(ends_ms) = state.retention_end_ms() {
            (notice(&say!(language, "The retention period ends at {time}.", time = page.time(ends_ms))))
        } @else if let Err(error) = check_retention_can_start(state) {
            p.notice.bad id="blockers" { (error.message(language)) }
        } @else {
            p { (retention_notice(language)) }
            @if open > 0 {
                p.notice.bad id="losses" { (describe_prerequisite(page.definition(), &Lack::Cases { open }, language)) }
            }
            p id="signers" {
                (say!(
                    language,
                    "Each organisation of a quorum signs on its own console, with its record key. Signed so far: \
                     {organisations}.",
                    organisations = if signers.is_empty() { "—".to_owned() } else { signers.join(", ") }
                ))
            }
            (form.render_errors(language))
            @if may_sign {
                form method="post" action=(page.url(PATH)) {
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render(PATH, title(language), &main)
}

fn read(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let state = page.state();
    let Some(own) = page.organisation().and_then(|name| state.nodes().organisation(name)) else {
        form.reject("", language.say("This console's key does not belong to a commission or an organisation."));
        return None;
    };
    let statement = QuorumStatement::start_retention();
    let draft = check_retention_can_start(state)
        .and_then(|()| draft_quorum_statement(&page.builder(), state, &statement, own.record_key));
    draft.map_err(|error| form.reject("", error.message(language))).ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::super::super::queue::QueueItem;
    use super::super::super::steps::find_current;
    use super::super::super::tests::list_steps_at;
    use super::super::describe;
    use super::super::tests::{counted, open_page};
    use super::*;
    use tamga_author::author::DraftSet;
    use tamga_ledger::ids::{Digest, Maybe};
    use tamga_ledger::kinds::{Stage, Statement, Topic};
    use tamga_ledger::record::Scope;
    use tamga_ledger::retention::PROGRAM_MARK;
    use tamga_test_election::{World, promise_key};

    fn draft(world: &World) -> Option<Draft> {
        read(&open_page(world).0, &mut FormData::default())
    }

    fn state_program(world: &mut World, text: &str) {
        let subject = Maybe(Some(Digest([1; 32])));
        let statement = Statement { topic: Topic::Program.code(), subject, text: text.to_owned() };
        assert!(world.record(Scope::Election, &[&promise_key(2)], &statement).is_accepted());
    }

    #[test]
    fn step_is_offered_after_the_results_seal_once_every_node_is_upgraded() {
        let mut world = counted(6, &[9, 3, 0, 0, 0]);
        assert!(draft(&world).is_none());
        assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
        state_program(&mut world, "0.6.0");
        assert!(draft(&world).is_none());
        state_program(&mut world, PROGRAM_MARK);
        let drafts = vec![draft(&world).unwrap()];
        let text = describe::render(&open_page(&world).0, &drafts).unwrap().into_string();
        assert!(text.contains("Legal acts stay possible"), "{text}");
        assert!(QueueItem::new(DraftSet::new(drafts).unwrap(), &world.state.election_id(), 0).is_ok());

        for organisation in 1..=3 {
            let statement = QuorumStatement::start_retention().to_statement();
            assert!(world.by_organisations(&[organisation], Scope::Election, &statement).is_accepted());
        }
        assert_eq!(find_current(&list_steps_at(&world.state, world.time_ms)), None, "the archive can stay open");
    }
}
