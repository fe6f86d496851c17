//! An organisation's part in the ceremony. The exchange only carries the files: each office checks them with
//! `tamga ceremony`, and signs only the id that its people have heard read aloud.

use super::super::files::TITLE_FILE;
use super::super::party::{Item, Role, digest_of};
use super::super::{stored, write};
use super::common::{pin_election, read_id, render_id, render_id_field};
use super::definition::{read_plan, unpack};
use super::round::{Round, clear, passphrase, read, read_text, render_output};
use super::server::check_node_code;
use super::{Card, Status, Step};
use maud::{Html, html};
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{GenesisDraft, Share};
use tamga_enrolment::new_passphrase;
use tamga_keys::{OrganisationCard, Passphrase};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField, language_code};
use tamga_words::{Language, say};
use tamga_workflows::prepare::organisation_keys::create_missing_keys;
use tamga_workflows::support::error::{CliResult, library_error, usage_error};
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::tasks::Tasks;

pub(super) static KEYS: Step = Step {
    id: "keys",
    title: |language| language.say("Create the organisation's keys"),
    show: show_keys,
    take: create_keys,
};
pub(super) static CARD: Step =
    Step { id: "card", title: |language| language.say("Vouch for your node"), show: show_card, take: create_card };
pub(super) static DRAFT: Step = Step {
    id: "draft",
    title: |language| language.say("Draft the genesis record"),
    show: show_draft,
    take: create_draft,
};
pub(super) static SIGN: Step = Step {
    id: "sign",
    title: |language| language.say("Read and sign the genesis record"),
    show: show_signing,
    take: review_or_sign,
};
pub(super) static GENESIS: Step = Step {
    id: "genesis",
    title: |language| language.say("Found the election"),
    show: show_genesis,
    take: take_genesis,
};

/// The id of the draft that this organisation has signed.
const SIGNED_FILE: &str = "signed.id";

/// Returns whether this office takes the place of the one with which its organisation founded the round.
pub(super) fn has_taken_over(round: &Round<'_>) -> bool {
    round.of_commission(Item::Genesis).is_some() && !round.path(SIGNED_FILE).is_file()
}

fn show_keys(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    if round.office.folder.join(TITLE_FILE).is_file() {
        let advice = language.say("Keep a copy of this folder in a second place, and its passphrase elsewhere.");
        return Card::done(html! { p { (advice) " " code { (round.keys().display()) } } });
    }
    // The ledger would know none of the keys that this step creates.
    if has_taken_over(round) && !round.record_key().is_file() {
        let folder = round.keys().display().to_string();
        return Card::waiting(&say!(language, "Put the copy of your organisation's keys into {folder}.", folder));
    }
    let name = |code, label| round.field(KEYS.id, FormField::text, code, label, form);
    Card::due(html! {
        div.fields {
            (name("ky", language.say("Title in Kyrgyz")))
            (name("ru", language.say("Title in Russian")))
            (name("en", language.say("Title in English")))
        }
        (round.render_new_passphrase(KEYS.id, "passphrase", language.say("New passphrase"), form))
        button { (language.say("Continue")) }
    })
}

fn create_keys(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let [ky, ru, en] = ["ky", "ru", "en"].map(|name| form.read_required(name, round.language).unwrap_or_default());
    new_passphrase::check(form, "passphrase", round.language);
    if form.has_errors() {
        return Ok(());
    }
    // Keys that are already there may refer to a hardware token.
    create_missing_keys(&OsDisk, &round.keys(), &Passphrase::new(passphrase(form)))?;
    stored(round.office.folder.join(TITLE_FILE)).write_json(&Title { ky, ru, en }).map_err(library_error)
}

fn find_server<'r>(round: &'r Round<'_>) -> Option<&'r Role> {
    let mut servers = round.listing.parties.iter().filter(|party| matches!(party, Role::Server { .. }));
    servers.find(|server| server.organisation() == round.role().organisation())
}

fn show_card(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let node = find_server(round).and_then(|server| round.shared(server, Item::NodeCard));
    let vouched = read(&round.path("node.card.json")).ok().map(|bytes| digest_of(&bytes));
    let card: Option<OrganisationCard> = stored(round.own(Item::Card)).read_json().ok().flatten();
    if let Some(card) =
        card.filter(|_| round.id().is_some() || node.as_ref().is_none_or(|node| Some(node.digest) == vouched))
    {
        return Card::done(html! {
            p { code.large { (card.fingerprint()) } }
            p.hint { (language.say("This is your key card's fingerprint. Read it aloud to the other organisations.")) }
        });
    }
    if node.is_none() || !round.office.folder.join(TITLE_FILE).is_file() {
        return Card::waiting(&node.map_or_else(|| round.describe_waiting(find_server(round)), |_| String::new()));
    }
    let hint = language.say("Your own server shows it. Take it from nobody else.");
    Card::due(html! {
        (round.field(CARD.id, FormField::text, "code", language.say("Node's code"), form).hint(hint))
        (round.render_passphrase(CARD.id, form))
        button { (language.say("Sign")) }
    })
}

fn create_card(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let Some(node) = find_server(round).and_then(|server| round.shared(server, Item::NodeCard)) else { return Ok(()) };
    let Some(title) = stored(round.office.folder.join(TITLE_FILE)).read_json::<Title>().map_err(library_error)? else {
        return Ok(());
    };
    let node = read(&node.path)?;
    if !check_node_code(round, &node, form) {
        return Ok(());
    }
    // The workflow reads this copy, which the exchange can no longer change.
    let checked = round.path("checked-node.card.json");
    write(&checked, &node)?;
    let name = round.role().organisation().unwrap_or_default();
    round.run(form, |tasks| tasks.write_card(name, title, round.keys(), checked, round.path("card.json")))?;
    round.publish(Item::Card, read(&round.path("card.json"))?)?;
    write(&round.path("node.card.json"), node)
}

fn list_missing<'r>(round: &'r Round<'_>, item: Item) -> Vec<&'r Role> {
    round.listing.organisations().filter(|party| round.shared(party, item).is_none()).collect()
}

/// Identifies the definition and the key cards. Returns `None` while one is missing.
fn describe_inputs(round: &Round<'_>) -> Option<String> {
    let cards = round.listing.organisations().map(|party| round.shared(party, Item::Card));
    cards.chain([round.of_commission(Item::Definition)]).map(|file| Some(file?.digest.to_string())).collect()
}

/// Fills a ceremony's folder with the definition and the key cards. This organisation's card is its own copy.
fn gather(round: &Round<'_>, folder: &Path) -> CliResult {
    clear(folder)?;
    for party in round.listing.organisations() {
        let card = if party == round.role() {
            Some(round.own(Item::Card))
        } else {
            round.shared(party, Item::Card).map(|file| file.path)
        };
        let name = [party.organisation().unwrap_or_default(), ".card.json"].concat();
        card.map_or(Ok(()), |card| write(&folder.join(name), read(&card)?))?;
    }
    round
        .of_commission(Item::Definition)
        .map_or(Ok(()), |packed| unpack(&read(&packed.path)?, &folder.join("election")))
}

fn show_draft(round: &Round<'_>, _: &FormData) -> Card {
    match describe_inputs(round) {
        _ if round.own(Item::Genesis).is_file() => Card::done(html! {}),
        Some(inputs) if inputs == read_text(&round.path("drafted.inputs")) => Card::done(html! {}),
        Some(_) => Card::automatic(),
        None => match &list_missing(round, Item::Card)[..] {
            [] => Card::waiting(""),
            missing => Card::waiting(&round.describe_waiting(missing.iter().copied())),
        },
    }
}

fn create_draft(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let folder = round.path("drafting");
    gather(round, &folder)?;
    round.run(form, |tasks| tasks.draft_genesis(&folder))?;
    round.publish(Item::Draft, read(&folder.join("draft.cbor"))?)?;
    write(&round.path("drafted.inputs"), describe_inputs(round).unwrap_or_default())
}

/// Identifies the draft and everything that it is checked against.
fn describe_review_inputs(round: &Round<'_>) -> Option<String> {
    Some(describe_inputs(round)? + &round.of_commission(Item::Draft)?.digest.to_string())
}

fn show_signing(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    // A restored or older folder only has the review in the office's own language.
    let files = [name_review_file(language), "review.txt".to_owned()];
    let read_review = || files.iter().map(|file| read_text(&round.path(file))).find(|text| !text.is_empty());
    let review = || html! { (render_changes(round)) (render_output(&read_review().unwrap_or_default())) };
    let signed = || Card::done(html! { details { summary { (language.say("What you signed")) } (review()) } });
    match describe_review_inputs(round) {
        _ if round.id().is_some() => signed(),
        None => Card::waiting(round.describe_waiting_for_commission()),
        Some(inputs) if inputs != read_text(&round.path("reviewed.inputs")) => Card::automatic(),
        Some(inputs) if inputs == read_text(&round.path("signed.inputs")) => signed(),
        Some(_) => Card {
            status: Status::Due,
            text: html! {
                p {
                    (language.say(
                        "Meet the other organisations. Each reads out its key card's fingerprint, and then the \
                         genesis digest."
                    ))
                }
                (review())
            },
            fields: Some(html! {
                (render_id_field(round, SIGN.id, form))
                (round.render_passphrase(SIGN.id, form))
                button { (language.say("Sign")) }
            }),
        },
    }
}

/// Renders how a successor's definition differs from the earlier ledger's.
fn render_changes(round: &Round<'_>) -> Html {
    let changes = read_text(&round.path(&name_changes_file(round.language)));
    html! {
        @if !changes.is_empty() {
            div.notice.changes {
                p { strong { (round.language.say("Compared with your own audit of the earlier ledger:")) } }
                ul { @for line in changes.lines() { li { (line) } } }
            }
        }
    }
}

fn review_or_sign(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let folder = round.path("founding");
    if form.is_empty() {
        return review(round, form, &folder);
    }
    let Some(id) = read_id(round, form) else { return Ok(()) };
    let share = folder.join([round.role().organisation().unwrap_or_default(), ".share.json"].concat());
    let key = round.record_key();
    match round.linked_predecessor() {
        Some(earlier) => earlier.run(form, |tasks| tasks.sign_successor(&folder, id, key))?,
        None => round.run(form, |tasks| tasks.sign_genesis(&folder, id, vec![key], Some(share.clone())))?,
    };
    write(&round.path(SIGNED_FILE), id.to_string())?;
    round.publish(Item::Signature, read(&share)?)?;
    write(&round.path("signed.inputs"), read_text(&round.path("reviewed.inputs")))
}

/// Checks the draft, and a successor's definition against this organisation's own audit of the earlier ledger.
fn review(round: &Round<'_>, form: &FormData, folder: &Path) -> CliResult {
    let Some((draft, inputs)) = round.of_commission(Item::Draft).zip(describe_review_inputs(round)) else {
        return Ok(());
    };
    // Nothing may be signed from this folder until the checks below have passed.
    write(&round.path("reviewed.inputs"), "")?;
    gather(round, folder)?;
    write(&folder.join("draft.cbor"), read(&draft.path)?)?;
    compare_with_predecessor(round, form, &folder.join("election"))?;
    write(&round.path("review.txt"), round.run(form, |tasks| tasks.review_genesis(folder))?.0)?;
    // The review runs by itself, before anybody has chosen the language of the page.
    for language in Language::ALL {
        let outcome = Outcome::collect(language, None, |session| Tasks::new(None, "", session).review_genesis(folder));
        write(&round.path(&name_review_file(language)), outcome.result?)?;
    }
    write(&round.path("reviewed.inputs"), inputs)
}

/// Saves a successor's differences in every language. Fails if it must not be signed.
fn compare_with_predecessor(round: &Round<'_>, form: &FormData, definition: &Path) -> CliResult {
    let kind = read_plan(definition)?.follows().map(|follows| follows.kind);
    if round.number > 1 && (kind.is_none() || kind != round.succession().map(|succession| succession.kind)) {
        return Err(usage_error!(
            "cli.other_kind_of_successor",
            "the definition is not what the commission has announced: do not sign, and tell the other organisations"
        ));
    }
    let Some(earlier) = round.predecessor() else { return Ok(()) };
    // The office's own language comes first, because a failure is reported in it.
    for language in [round.language].into_iter().chain(Language::ALL.into_iter().filter(|one| *one != round.language)) {
        let earlier = Round { language, remarks: Arc::default(), ..earlier.clone() };
        let (changes, _) = earlier.run(form, |tasks| tasks.describe_successor(definition))?;
        write(&round.path(&name_changes_file(language)), changes.join("\n"))?;
    }
    Ok(())
}

fn name_changes_file(language: Language) -> String {
    format!("changes.{}.txt", language_code(language))
}

fn name_review_file(language: Language) -> String {
    format!("review.{}.txt", language_code(language))
}

fn read_signed_id(round: &Round<'_>) -> Option<ElectionId> {
    read_text(&round.path(SIGNED_FILE)).parse().ok()
}

/// Returns the commission's draft, its valid signatures, and the organisations that have not signed it.
fn collect_signatures<'r>(round: &'r Round<'_>) -> Option<(GenesisDraft, Vec<Share>, Vec<&'r Role>)> {
    let draft = GenesisDraft::from_bytes(&read(&round.of_commission(Item::Draft)?.path).ok()?).ok()?;
    let mut shares = Vec::new();
    let mut missing = Vec::new();
    for party in round.listing.organisations() {
        let share =
            round.shared(party, Item::Signature).and_then(|file| stored(&file.path).read_json::<Share>().ok()?);
        match share.filter(|share| draft.is_signed_by(share)) {
            Some(share) => shares.push(share),
            None => missing.push(party),
        }
    }
    Some((draft, shares, missing))
}

fn show_genesis(round: &Round<'_>, _: &FormData) -> Card {
    if let Some(id) = round.id() {
        let advice = round.language.say("Publish it, and tell it to your server's operator.");
        return Card::done(html! { (render_id(round, &id)) p.hint { (advice) } });
    }
    match read_signed_id(round).and_then(|_| collect_signatures(round)) {
        None => Card::waiting(""),
        Some(_) if round.of_commission(Item::Genesis).is_some() => Card::automatic(),
        Some((.., missing)) if !missing.is_empty() => Card::waiting(&round.describe_waiting(missing)),
        Some(_) if round.is_commission() && !round.own(Item::Genesis).is_file() => Card::automatic(),
        Some(_) => Card::waiting(round.describe_waiting_for_commission()),
    }
}

fn take_genesis(round: &Round<'_>, _: &mut FormData) -> CliResult {
    match read_signed_id(round).zip(collect_signatures(round)) {
        Some((id, _)) if round.of_commission(Item::Genesis).is_some() => pin_election(round, id),
        Some((_, (draft, shares, _))) if round.is_commission() => {
            round.publish(Item::Genesis, draft.merge(&shares).map_err(library_error)?.to_bytes())
        }
        _ => Ok(()),
    }
}
