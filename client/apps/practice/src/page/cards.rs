//! The sections that offer the roles, the passphrase with the sample voters, and the trouble.

use super::View;
use crate::elections::{ElectionKind, Voter};
use crate::keys::PASSPHRASE;
use crate::people::{OWN_STATION, SCANNER_STATION};
use crate::roles::{Role, Trouble};
use maud::{Html, html};
use tamga_words::Language;

/// The number of the station's own voters who are offered as samples. They are the last on its roll.
const OWN_SAMPLES: usize = 3;
/// A station in the other parliamentary constituency, where some of the person's voters vote.
const DISTANT_STATION: u32 = 4001;

pub(super) fn render_roles(view: &View) -> Html {
    let language = view.language;
    html! {
        section #roles aria-labelledby="roles-title" {
            h2 #roles-title { (language.say("Take a role")) }
            p { (language.say("Each role opens in a new tab. The day waits for you whenever it is your turn.")) }
            ul.cards.roles { @for role in Role::ALL { (render_role(view, role)) } }
        }
    }
}

fn render_role(view: &View, role: Role) -> Html {
    let language = view.language;
    let card = role.card(language);
    let is_taken = view.progress.taken.contains(&role);
    let path = format!("/role/{}", card.id);
    html! {
        li.taken[is_taken] id=(format!("role-{}", card.id)) data-live {
            h3 {
                @if view.round.is_some() {
                    a id=(format!("take-{}", card.id)) href=(view.url(&path)) target="_blank" { (card.title) }
                } @else {
                    (card.title)
                }
            }
            p { (role.description(view.progress.kind, language)) }
            @if is_taken {
                p.badge { (language.say("You play this role")) }
                @if role == Role::Court {
                    a #court-file .extra href=(view.url("/court-file")) { (language.say("Download the court's file")) }
                }
                (view.render_button(&format!("give-back-{}", card.id), &path, language.say("Leave the role"), true))
            }
        }
    }
}

/// Returns the voters whom a person can identify, each with a note on what is special about them.
fn list_samples(kind: ElectionKind, language: Language) -> Vec<(Voter, &'static str)> {
    let last_of = |station| kind.roll(station).last().copied();
    let others = match kind {
        ElectionKind::President => vec![
            (last_of(SCANNER_STATION), language.say("A visitor from station 1002")),
            (kind.roll(SCANNER_STATION).first().copied(), language.say("Has voted at station 1002, and tries again")),
        ],
        ElectionKind::Parliament => vec![
            (last_of(DISTANT_STATION), language.say("A visitor from constituency 2, who gets its ballot")),
            (
                last_of(SCANNER_STATION),
                language.say("Belongs to station 1002 in this constituency, and must vote there"),
            ),
            (
                kind.visitors(DISTANT_STATION).first().copied(),
                language.say("Has voted at station 4001, and tries again"),
            ),
        ],
    };
    let own = kind.roll(OWN_STATION).into_iter().rev().take(OWN_SAMPLES);
    let own = own.map(|voter| (voter, language.say("On this station's list")));
    own.chain(others.into_iter().filter_map(|(voter, note)| Some((voter?, note)))).collect()
}

pub(super) fn render_supplies(view: &View) -> Html {
    let language = view.language;
    html! {
        section #supplies aria-labelledby="supplies-title" {
            h2 #supplies-title { (language.say("Passphrase and sample voters")) }
            div.supplies {
                div #secrets data-live {
                    p { (language.say("Everybody signs with this passphrase:")) }
                    p #passphrase .secret { (PASSPHRASE) }
                    @if let Some(round) = &view.round {
                        p { (language.say("Pages that verify a file ask for the genesis digest:")) }
                        p { code #election-id { (round.cluster.founded.election) } }
                    }
                }
                table #voters data-live {
                    caption { (language.say("Voters who wait for you at station 1001")) }
                    thead {
                        tr {
                            th scope="col" { (language.say("Personal number")) }
                            th scope="col" { (language.say_as("role", "Voter")) }
                        }
                    }
                    tbody {
                        @for (voter, note) in list_samples(view.progress.kind, language) {
                            tr {
                                td { code { (voter.number) } }
                                td { span lang="ru" { (voter.name) } small { (note) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

pub(super) fn render_troubles(view: &View) -> Html {
    html! {
        section aria-labelledby="trouble-title" {
            h2 #trouble-title { (view.language.say("Cause trouble")) }
            ul.cards.troubles { @for trouble in Trouble::ALL { (render_trouble(view, trouble)) } }
        }
    }
}

fn render_trouble(view: &View, trouble: Trouble) -> Html {
    let language = view.language;
    let card = trouble.card(language);
    let id = card.id;
    let is_on = view.progress.troubles.contains(&trouble);
    html! {
        li.active[is_on] id=(format!("trouble-{id}")) data-live {
            h3 { (card.title) }
            p { (card.description) }
            @if is_on {
                p.effect { (card.effect) }
                p { (language.say("See the effect here:")) }
                ul {
                    @for (index, sight) in card.sights.iter().enumerate() {
                        li { a href=(view.url(&format!("/effect/{id}/{index}"))) target="_blank" { (sight.title) } }
                    }
                }
            }
            @if !view.can_switch(trouble) {
                @if view.round.is_some() && !is_on {
                    p.hint { (language.say("This is only possible before the count.")) }
                }
            } @else if is_on {
                (view.render_button(&format!("end-{id}"), &format!("/trouble/{id}/off"), card.undo, false))
            } @else {
                (view.render_button(&format!("cause-{id}"), &format!("/trouble/{id}/on"), card.title, true))
            }
        }
    }
}
