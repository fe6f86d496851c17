//! A server's steps: its node and, on the commission's server, the invitations and the enrolment service.

use super::super::exchange::Exchange;
use super::super::party::{Item, Port, Role, digest_of, is_short_name};
use super::super::services::NODE_LOST;
use super::super::{Office, stored, write};
use super::definition::{read_plan, unpack};
use super::round::{Round, passphrase, read, read_text, render_output};
use super::template::is_protocols_only;
use super::{Card, Status, Step};
use maud::{Html, html};
use tamga_commission::service::{Party, issue_access_file};
use tamga_enrolment::new_passphrase;
use tamga_keys::{NodeCard, grouped};
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_web::{FormData, FormField, url};
use tamga_words::Language;
use tamga_workflows::support::definition::MAIN_FILE;
use tamga_workflows::support::error::{CliResult, Failure, describe_failure, library_error};
use tamga_workflows::support::programs::{ProcessState, Program, Readiness};

pub(super) static CREATE_NODE: Step =
    Step { id: "node", title: |language| language.say("Create the node"), show: show_creation, take: create_node };
pub(super) static START_NODE: Step =
    Step { id: "start", title: |language| language.say("Start the node"), show: show_start, take: start_node };
pub(super) static ENROLMENT: Step = Step {
    id: "enrolment",
    title: |language| language.say("Start the enrolment service"),
    show: show_enrolment,
    take: start_enrolment,
};

/// The file that exists while a lost node is being replaced.
pub(super) const REPLACING_FILE: &str = "replacing";
/// The number of hexadecimal digits in a node's code.
const CODE_DIGITS: usize = 24;
/// The file with the address of the round's public site, to which printed protocols link.
const SITE_FILE: &str = "site.txt";

/// Returns the code by which an organisation recognises its own node's key card.
fn node_code(card: &[u8]) -> String {
    grouped(&digest_of(card).to_string()[..CODE_DIGITS])
}

/// Returns the card that a server has published, and its bytes.
pub(super) fn read_node_card(round: &Round<'_>, server: &Role) -> Option<(NodeCard, Vec<u8>)> {
    let bytes = read(&round.shared(server, Item::NodeCard)?.path).ok()?;
    Some((serde_json::from_slice(&bytes).ok()?, bytes))
}

/// Returns whether the election was founded, and this server has no node in it.
pub(super) fn lacks_node(round: &Round<'_>) -> bool {
    let is_complete = round.path("node").join("node.toml").is_file() && !round.path(REPLACING_FILE).exists();
    round.of_commission(Item::Genesis).is_some() && !is_complete
}

fn show_creation(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    match read(&round.own(Item::NodeCard)) {
        _ if lacks_node(round) => Card::waiting(""),
        Ok(card) => Card::done(html! {
            p { (language.say("Node's code")) ": " code.large { (node_code(&card)) } }
            p.hint { (language.say("Tell it to the people who hold your organisation's keys.")) }
        }),
        Err(_) => Card::due(html! {
            (round.render_new_passphrase(CREATE_NODE.id, "passphrase", language.say("New passphrase"), form))
            button { (language.say("Create the node")) }
        }),
    }
}

fn create_node(round: &Round<'_>, form: &mut FormData) -> CliResult {
    new_passphrase::check(form, "passphrase", round.language);
    match round.role() {
        Role::Server { node, .. } if !form.has_errors() => set_up_node(round, *node, form),
        _ => Ok(()),
    }
}

/// Creates the node's folder unless it exists, and publishes its address and its card.
pub(super) fn set_up_node(round: &Round<'_>, node: u32, form: &FormData) -> CliResult {
    let organisation = round.role().organisation().unwrap_or_default();
    let host = round.host()?;
    let port = |port| host.port(round.number, port);
    let folder = round.path("node");
    if !folder.join("node.toml").is_file() {
        let program = Program::new("tamga-node", "init", round.language).argument(&folder);
        let program = program.option("node", node.to_string()).option("organisation", organisation);
        let program = program.option("address", host.address(port(Port::Peers)));
        let program = program.option("public", host.listener(port(Port::Public)).to_string());
        program.option("admin", host.admin_address(round.number, Port::Admin)).passphrase(passphrase(form)).run()?;
    }
    round.publish(Item::NodeAddress, ["https://", &host.address(port(Port::Public))].concat())?;
    round.publish(Item::NodeCard, read(&folder.join(["node-", &node.to_string(), ".card.json"].concat()))?)
}

/// Returns the card of a service that needs passphrases to start. If it has stopped, the card shows why.
pub(super) fn show_service(round: &Round<'_>, names: &[&'static str], address: &str, fields: &Html) -> Card {
    let language = round.language;
    let mut states = names.iter().map(|name| round.service(name).state());
    let Some(state) = states.find(|state| !matches!(state, Some(ProcessState::Running(_)))) else {
        return Card::done(html! { p { (language.say("Running at")) " " code { (address) } } });
    };
    let card = Card::due(html! { (fields) button { (language.say_as("service", "Start")) } });
    let Some(state) = state else { return card };
    let is_lost = matches!(state, ProcessState::Ended { code: Some(NODE_LOST), .. });
    let text = html! {
        @if let ProcessState::Ended { reason, .. } = &state {
            p.notice.bad { (language.say("It has stopped. This is the end of its log:")) }
            (render_output(reason))
        }
        @if !is_lost { p.hint { (language.say("It restarts by itself.")) } }
    };
    Card { status: if is_lost { Status::Optional } else { Status::Running }, text, ..card }
}

fn show_start(round: &Round<'_>, form: &FormData) -> Card {
    if round.id().is_none() || !round.own(Item::NodeCard).is_file() || lacks_node(round) {
        return Card::waiting("");
    }
    show_service(
        round,
        &["node"],
        &read_text(&round.own(Item::NodeAddress)),
        &round.render_passphrase(START_NODE.id, form),
    )
}

fn start_node(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let config = round.path("node").join("node.toml");
    let node = |words| {
        Program::new("tamga-node", words, round.language).option("config", &config).passphrase(passphrase(form))
    };
    if !round.path("joined").is_file() {
        let id = round.id().map(|id| id.to_string()).unwrap_or_default();
        // The organisation's own card may name a node that this one replaces.
        let others = round.listing.organisations().filter(|party| party.organisation() != round.role().organisation());
        let cards = others.filter_map(|party| round.shared(party, Item::Card));
        let join = node("join").argument(round.path("genesis.cbor")).option("id", id);
        cards.fold(join, |join, card| join.option("card", card.path)).run()?;
        write(&round.path("joined"), "")?;
    }
    let host = round.host()?;
    let readiness = Readiness::Listens(host.own_address(host.port(round.number, Port::Public)));
    round.service("node").start(node("run"), readiness, String::new())
}

/// Returns the enrolment service's changing options, one per line: the operator's own, the site and the registry.
fn list_enrolment_options(round: &Round<'_>) -> String {
    let registry = round.shared(&Role::Registry, Item::RegistryAddress).map(|file| read_text(&file.path));
    let registry = registry.map(|lines| lines.lines().flat_map(|line| ["\n--registry=", line]).collect::<String>());
    let site = Some(read_text(&round.path(SITE_FILE))).filter(|site| !site.is_empty());
    let site = site.map(|site| ["\n--site=", &site].concat());
    read_text(&round.path("enrolment.options")) + &site.unwrap_or_default() + &registry.unwrap_or_default()
}

/// Lists the parties with a console that have no access file yet.
fn list_without_access(round: &Round<'_>, exchange: &Exchange) -> Vec<(Role, Party)> {
    let commission = round.listing.commission();
    let roles = exchange.invitations().into_iter().map(|(role, _)| role);
    let with_party = |role: Role| match &role {
        _ if exchange.has(&Item::Access.file_name(&role, round.number)) => None,
        _ if commission.as_ref() == Some(&role) => Some((role, Party::Central)),
        Role::Organisation(name) => Some((role.clone(), Party::Organisation(name.clone()))),
        Role::District { .. } => {
            // No territory has the number 0, so an absent district gets no access.
            let territory = find_territory(round, &list_districts(round).ok()?, &role).unwrap_or(0);
            Some((role, Party::Territory(territory)))
        }
        _ => None,
    };
    roles.filter_map(with_party).collect()
}

fn show_enrolment(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let is_defined = round.id().is_some() && round.of_commission(Item::Submitted).is_some();
    let Some(exchange) = round.office.exchange.as_ref().filter(|_| is_defined) else { return Card::waiting("") };
    match round.service("enrolment").find() {
        Some((announcement, options))
            if options == list_enrolment_options(round) && list_without_access(round, exchange).is_empty() =>
        {
            let site = read_text(&round.path(SITE_FILE));
            let text = html! {
                p { (language.say("Running at")) " " code { (announcement["address"].as_str().unwrap_or_default()) } }
                @if !options.contains("--registry") && has_roll(round) {
                    p.hint.without-registry { (round.describe_waiting([&Role::Registry])) }
                }
                @if site.is_empty() { p.hint { (language.say("Printed protocols do not link to a public site yet.")) } }
            };
            let field = round.field(ENROLMENT.id, FormField::text, "site", language.say("Public site's address"), form);
            let fields = html! { (field.value(&site)) button { (language.say("Continue")) } };
            Card { fields: Some(fields), ..Card::done(text) }
        }
        _ => Card::automatic(),
    }
}

fn start_enrolment(round: &Round<'_>, form: &mut FormData) -> CliResult {
    if !form.is_empty() {
        let site = form.text("site");
        if !site.is_empty() && (!site.starts_with("https://") || site.contains(char::is_whitespace)) {
            form.reject("site", round.language.say("Type an address such as https://results.example.org."));
            return Ok(());
        }
        write(&round.path(SITE_FILE), site)?;
    }
    let Some(exchange) = &round.office.exchange else { return Ok(()) };
    let options = list_enrolment_options(round);
    let running = round.service("enrolment").inputs();
    if let Err(failure) = serve_enrolment(round, options) {
        // Stations keep the registry that they know, so a service with the earlier options is better than none.
        serve_enrolment(round, running.unwrap_or_default())?;
        return Err(failure);
    }
    let file = round.path("issued.access");
    for (role, party) in list_without_access(round, exchange) {
        let issued =
            issue_access_file(&OsDisk, &round.path("enrolment"), &party, &file, &OsEntropy).map_err(library_error)?;
        // A district that does not vote in this round gets an empty file, so that it is not tried again.
        let bytes = if issued.is_ok() { read(&file)? } else { Vec::new() };
        exchange.store(Item::Access.file_name(&role, round.number), &bytes)?;
        let _ = OsDisk.remove(&file);
    }
    Ok(())
}

fn serve_enrolment(round: &Round<'_>, options: String) -> CliResult {
    let host = round.host()?;
    let port = host.port(round.number, Port::Enrolment);
    let program = round.with_ledger(round.tamga("enrolment serve")).option("folder", round.path("enrolment"));
    let mut program = program.option("listen", host.listener(port).to_string()).option("address", host.address(port));
    if let Some(earlier) = round.predecessor() {
        program = program.option("first-round", earlier.path("enrolment"));
    }
    if !options.contains("--admin") {
        program = program.option("admin", host.admin_address(round.number, Port::ENROLMENT_ADMIN));
    }
    let program = options.lines().map(str::trim).filter(|line| !line.is_empty()).fold(program, Program::argument);
    round.service("enrolment").start(program, Readiness::Announces, options)
}

/// Returns the territories of the round's definition, as roles. The list is cached, because reading is slow.
pub(super) fn list_districts(round: &Round<'_>) -> Result<Vec<Role>, Failure> {
    let Some(packed) = round.of_commission(Item::Definition) else { return Ok(Vec::new()) };
    let cache = round.path("districts.json");
    if let Ok(Some((digest, districts))) = stored(&cache).read_json::<(String, _)>().map_err(library_error)
        && digest == packed.digest.to_string()
    {
        return Ok(districts);
    }
    unpack(&read(&packed.path)?, &round.path("election"))?;
    let plan = read_plan(&round.path("election"))?;
    let territories = plan.definition().territories().iter();
    let districts: Vec<Role> =
        territories.map(|one| Role::District { territory: one.number, title: one.title.ru.clone() }).collect();
    stored(&cache).write_derived_json(&(packed.digest.to_string(), districts.clone())).map_err(library_error)?;
    Ok(districts)
}

/// Returns the number that an invited district has among the round's `districts`. Another table of stations may number
/// the territories differently, and the old number would then open another district's sheets.
pub(super) fn find_territory(round: &Round<'_>, districts: &[Role], invited: &Role) -> Option<u32> {
    let Role::District { territory, title } = invited else { return None };
    if districts.contains(invited) || round.latest().number == 1 {
        return Some(*territory);
    }
    let mut namesakes = districts.iter().filter_map(|district| match district {
        Role::District { territory, title: other } if other == title => Some(*territory),
        _ => None,
    });
    namesakes.next().filter(|_| namesakes.next().is_none())
}

/// Returns whether the election has voters' rolls, and so a registry and holders. Before it is defined, it may.
fn has_roll(round: &Round<'_>) -> bool {
    // `list_districts` keeps this folder up to date. All rounds are of the same kind.
    !is_protocols_only(&read_text(&round.latest().path("election").join(MAIN_FILE)))
}

/// Returns the names of the organisations that have founded the election, or `None` before the founding.
fn list_founders(round: &Round<'_>) -> Option<Vec<String>> {
    // The listing lacks the genesis record while the commission's own invitation is withdrawn.
    let genesis = round.of_commission(Item::Genesis).map_or_else(|| round.path("genesis.cbor"), |file| file.path);
    let trust = Trust::from_submission(Submission::from_bytes(&read(&genesis).ok()?).ok()?, None).ok()?;
    Some(trust.election().organisations.iter().map(|one| one.name.clone()).collect())
}

/// Lists the parties that can be invited, for the first time or again. Organisations that have no invitation yet are
/// typed by name instead.
fn list_uninvited(round: &Round<'_>, exchange: &Exchange) -> Vec<Role> {
    let invited: Vec<Role> = exchange.invitations().into_iter().map(|(role, _)| role).collect();
    let mut organisations = list_founders(round)
        .unwrap_or_else(|| invited.iter().filter_map(Role::organisation).map(str::to_owned).collect());
    organisations.sort_unstable();
    organisations.dedup();
    let districts = list_districts(&round.latest()).unwrap_or_default();
    let with_roll = [Role::Registry].into_iter().chain(organisations.iter().cloned().map(Role::Holder));
    let is_wanted = |server: &Role| organisations.iter().any(|name| server.organisation() == Some(name));
    let all = with_roll.filter(|_| has_roll(round)).chain(districts);
    let all = all.chain(organisations.iter().cloned().map(Role::Organisation));
    let all = all.chain(exchange.list_servers().into_iter().filter(is_wanted));
    all.filter(|role| invited.iter().all(|other| other.id() != role.id())).collect()
}

/// Renders the invitations, and the forms that add and withdraw them.
pub(in super::super) fn render_invitations(
    office: &Office,
    exchange: &Exchange,
    form: &FormData,
    language: Language,
) -> Html {
    let round = Round::new(office, 1, language);
    let uninvited: Vec<_> =
        list_uninvited(&round, exchange).iter().map(|role| (role.id(), role.title(language))).collect();
    let action = url(language, "");
    html! {
        section.panel {
            h2 { (language.say("Invitations")) }
            (form.render_errors(language))
            p {
                (language.say(
                    "Each machine types its own invitation once, for all rounds. Hand it over in person or in a \
                     sealed envelope."
                ))
            }
            div.fields {
                @if list_founders(&round).is_none() {
                    form method="post" action=(action) {
                        (FormField::text("organisation", language.say("Organisation's short name")).state(form))
                        button #invite-organisation name="invite" value="organisation" { (language.say("Invite")) }
                    }
                }
                @if !uninvited.is_empty() {
                    form method="post" action=(action) {
                        (FormField::select("party", language.say("Another machine"), uninvited))
                        button #invite-party name="invite" value="party" { (language.say("Invite")) }
                    }
                }
            }
            @for (role, invitation) in exchange.invitations().iter().filter(|(role, _)| !role.hosts_exchange()) {
                details data-party=(role.id()) {
                    summary { (role.title(language)) }
                    form method="post" action=(action) {
                        p { code.large { (invitation) } }
                        input type="hidden" name="number" value=(invitation.number);
                        label.choice {
                            input type="checkbox" name="confirmed" value="yes" required;
                            " " (describe_withdrawal(language))
                        }
                        button.quiet name="invite" value="withdraw" { (language.say("Withdraw the invitation")) }
                    }
                }
            }
        }
    }
}

const fn describe_withdrawal(language: Language) -> &'static str {
    language.say("This machine will be cut off until it types a new invitation.")
}

/// Adds or withdraws an invitation, or rejects the form.
pub(in super::super) fn change_invitations(
    office: &Office,
    exchange: &Exchange,
    form: &mut FormData,
    language: Language,
) {
    let round = Round::new(office, 1, language);
    let changed = match form.text("invite") {
        "organisation" if is_short_name(form.text("organisation")) => {
            exchange.invite_organisation(form.text("organisation"))
        }
        "organisation" => {
            return form.reject("organisation", language.say("Use lower-case Latin letters, digits and hyphens."));
        }
        "withdraw" if !form.has("confirmed") => return form.reject("", describe_withdrawal(language)),
        "withdraw" => exchange.withdraw(form.text("number").parse().unwrap_or(0)),
        _ => {
            let chosen = list_uninvited(&round, exchange).into_iter().find(|role| role.id() == form.text("party"));
            chosen.map_or(Ok(()), |role| exchange.invite(role))
        }
    };
    if let Err(failure) = changed {
        form.reject("", describe_failure(&failure, language));
    }
}

/// Returns whether the form has the code of this node's card, and rejects it otherwise.
pub(super) fn check_node_code(round: &Round<'_>, card: &[u8], form: &mut FormData) -> bool {
    let digits = |text: &str| text.split_whitespace().collect::<String>().to_lowercase();
    if digits(form.text("code")) != digits(&node_code(card)) {
        let error = round.language.say(
            "This is not the code of the node that was sent. If you typed it correctly, stop and tell the other \
             organisations.",
        );
        form.reject("code", error);
        return false;
    }
    true
}
