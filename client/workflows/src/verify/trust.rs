//! `tamga trust` pins elections under a name. [`crate::support::pins`] stores and resolves the names.

use crate::support::corrections::CorrectionChain;
use crate::support::error::{CliResult, Failure, describe_failure, describe_verify_error, usage_error};
use crate::support::options::{GenesisOptions, SourceOptions};
use crate::support::pins::{PINS_FILE, Pin, PinnedServer, PinnedTitle, Pins, check_pin_name};
use crate::support::session::Session;
use crate::support::source::{find_ledger_address, open_source_without_waiting};
use crate::verify::options::{TrustAddOptions, TrustRequest};
use serde::Serialize;
use std::path::PathBuf;
use tamga_author::election::find_correction;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::succession::Link;
use tamga_platform::paths::config_folder;
use tamga_verify::report::is_single_office;
use tamga_verify::source::{Source as _, SourceError};
use tamga_verify::verify::{VerifiedSource, VerifyError, definition};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct PinListOutput<'a> {
    file: Option<PathBuf>,
    elections: &'a Pins,
}

pub fn run(arguments: &TrustRequest, session: &Session) -> CliResult {
    let mut pins = Pins::read(&**session.disk())?;
    match arguments {
        TrustRequest::Add(arguments) => return add(arguments, pins, session),
        TrustRequest::List => {}
        TrustRequest::Remove { name } => {
            if pins.0.remove(name).is_none() {
                return Err(unknown_pin(name));
            }
            pins.remove_replaced(name);
            pins.write(&**session.disk())?;
        }
    }
    let file = config_folder().map(|folder| folder.join(PINS_FILE));
    session
        .print_verified("trust", &PinListOutput { file, elections: &pins }, || format_pins(&pins, session.language()));
    Ok(())
}

fn unknown_pin(name: &str) -> Failure {
    usage_error!("cli.unknown_pin", "no election is pinned as “{name}”", name)
}

fn format_pins(pins: &Pins, language: Language) -> String {
    if pins.0.is_empty() {
        return language.say("no election is pinned").to_owned();
    }
    let one = |(name, pin): (&String, &Pin)| {
        let source = pin.address_lines();
        format!("{name}  {}\n  {}\n  {source}", pin.display_title(language), format_digest(&pin.genesis))
    };
    pins.0.iter().map(one).collect::<Vec<_>>().join("\n")
}

/// Formats a digest in groups of four digits, as the official gazette prints it.
fn format_digest(id: &ElectionId) -> String {
    let digits: Vec<char> = id.to_string().chars().collect();
    digits.chunks(4).map(|group| group.iter().collect::<String>()).collect::<Vec<_>>().join(" ")
}

/// Splits the arguments into the genesis digest and the addresses that follow it. The digest may span several arguments
/// if it was typed as groups of hex digits.
fn split_digest(args: &[String]) -> Result<(ElectionId, &[String]), Failure> {
    let digits = |word: &&String| word.chars().all(|letter| letter.is_ascii_hexdigit() || letter.is_whitespace());
    let count = args.iter().take_while(digits).count();
    let (digest, rest) = args.split_at(count);
    let genesis = digest.concat().parse::<ElectionId>().map_err(|error| {
        usage_error!("cli.invalid_digest", "expected the digest as printed in the gazette: {error}", error)
    })?;
    Ok((genesis, rest))
}

#[derive(Serialize)]
struct PinOutput<'a> {
    name: &'a str,
    #[serde(flatten)]
    pin: &'a Pin,
    file: PathBuf,
    /// Whether at least one of the pinned addresses responded and serves this election.
    seen: bool,
}

fn add(arguments: &TrustAddOptions, mut pins: Pins, session: &Session) -> CliResult {
    let name = &arguments.name;
    let language = session.language();
    check_pin_name(name)?;
    let (genesis, addresses) = split_digest(&arguments.digest_and_source)?;
    // The first digest stays enough: the name goes back to that ledger, and `follow_pin` moves it on again.
    let before = pins.get(pins.find_replaced_name(name, &genesis).unwrap_or(name)).cloned();
    if pins.get(name).is_none_or(|pin| pin.genesis != genesis) {
        pins.remove_replaced(name);
    }
    if let Some(before) = before.as_ref().filter(|before| before.genesis != genesis && !arguments.replace) {
        let old = format_digest(&before.genesis);
        return Err(usage_error!(
            "cli.pin_exists",
            "{name} is pinned to another election: {old}. Add --replace to replace it",
            name,
            old
        ));
    }
    // Store folders as absolute paths, so that the name works from any directory.
    let absolute = |place: String| match place.contains("://") {
        true => find_ledger_address(&place),
        false => std::path::absolute(&place).map_or(place, |path| path.display().to_string()),
    };
    let previous =
        before.filter(|before| before.genesis == genesis).map(|before| before.all_servers()).unwrap_or_default();
    let mut servers: Vec<PinnedServer> = Vec::new();
    for address in addresses.iter().cloned().map(absolute) {
        if servers.iter().all(|server| server.address != address) {
            let known = previous.iter().find(|server| server.address == address).cloned();
            servers.push(known.unwrap_or_else(|| PinnedServer::new(address)));
        }
    }
    if servers.is_empty() {
        servers = previous;
    }
    let source = servers.first().map(|server| server.address.clone());
    let mut pin = Pin { genesis, source, title: None, rehearsal: None, single_office: false, servers: Vec::new() };
    let seen = probe_all(&mut servers, &mut pin, session)?;
    if servers.len() > 1 {
        pin.servers = servers;
    }
    pins.0.insert(name.clone(), pin.clone());
    let file = pins.write(&**session.disk())?;
    session.print_verified("trust", &PinOutput { name, pin: &pin, file: file.clone(), seen }, || {
        let pinned = language.say("PINNED");
        let next = language.say("from now on, use");
        let source = pin.address_lines();
        let next_command =
            if pin.source.is_some() { format!("tamga audit {name}") } else { format!("--genesis {name}") };
        let description = pin.display_title(language);
        let digest = format_digest(&genesis);
        let file = file.display();
        format!("{pinned}  {name}: {description}\n  {digest}\n  {source}\n  {file}\n  {next}: {next_command}")
    });
    Ok(())
}

/// Moves a name that has just been pinned to the last correction of its ledger. If that cannot be done now, the next
/// audit does it.
pub fn follow_pin(name: &str, session: &Session) {
    let mut chain = CorrectionChain::default();
    while let Some((place, link)) = find_pinned_correction(name, session) {
        match chain.follow(&place, &link, session) {
            Ok(next) if next.source == name => {}
            Ok(_) => return,
            Err(failure) => return session.print_notice(&describe_failure(&failure, session.language())),
        }
    }
}

fn find_pinned_correction(name: &str, session: &Session) -> Option<(SourceOptions, Link)> {
    // A pin has no title if none of its servers has answered.
    let pin = Pins::read(&**session.disk()).ok()?.0.remove(name).filter(|pin| pin.title.is_some())?;
    let source = open_source_without_waiting(name, session).ok()?;
    let link = find_correction(&VerifiedSource::open(&*source, &pin.genesis).ok()?).ok()??.link;
    Some((SourceOptions { source: name.to_owned(), pinned: GenesisOptions { genesis: pin.genesis } }, link))
}

/// Asks each server for its node id and which election it serves. Returns whether any server answered.
fn probe_all(servers: &mut [PinnedServer], pin: &mut Pin, session: &Session) -> Result<bool, Failure> {
    let language = session.language();
    let mut voters = None;
    for server in &mut *servers {
        match probe(server, pin, session) {
            Ok(ids) => voters = Some(ids),
            Err(VerifyError::Source(
                error @ (SourceError::Forbidden { .. } | SourceError::Moved { .. } | SourceError::Proxy(_)),
            )) => session.print_notice(&say!(
                language,
                "the ledger cannot be read at this address, but the election was pinned anyway: {why}",
                why = language.translate_error(&error)
            )),
            Err(error) if error.is_out_of_reach() => session.print_notice(&say!(
                language,
                "the address is not responding, but the election was pinned anyway: {why}",
                why = describe_verify_error(&error, language)
            )),
            // Either the digest is mistyped or the address serves another election, so do not pin it.
            Err(error) => return Err(error.into()),
        }
    }
    let Some(mut missing) = voters else { return Ok(false) };
    missing.retain(|id| servers.iter().all(|server| server.node != Some(*id)));
    let unidentified = servers.iter().filter(|server| server.node.is_none() && !server.read_only).count();
    if missing.len() > unidentified && servers.iter().any(|server| server.node.is_some()) {
        session.print_notice(&say!(
            language,
            "No address is pinned for these nodes: {nodes}. List all nodes after the digest, so that commands keep working when one fails.",
            nodes = missing.iter().map(u32::to_string).collect::<Vec<_>>().join(", ")
        ));
    }
    Ok(true)
}

/// Contacts a server and stores its node id in `server`. Also stores the election's title in `pin`, after verifying it
/// against the genesis digest. Returns the ids of the cluster's voting nodes.
fn probe(server: &mut PinnedServer, pin: &mut Pin, session: &Session) -> Result<Vec<u32>, VerifyError> {
    let source = open_source_without_waiting(&server.address, session)?;
    let opened = VerifiedSource::open(&*source, &pin.genesis)?;
    let election = opened.trust.election();
    let title = &election.title;
    pin.title = Some(PinnedTitle { ky: title.ky.clone(), ru: title.ru.clone(), en: title.en.clone() });
    pin.rehearsal = Some(election.real.is_false());
    // Signers read drafts offline, so this is the only chance to learn which wording suits the election.
    if !pin.single_office {
        pin.single_office = definition(&opened).ok().flatten().as_ref().is_some_and(is_single_office);
    }
    if let Ok(node) = source.node() {
        server.node = node;
        server.read_only = node.is_none();
    }
    Ok(opened.trust.registry().voters().map(|(id, _)| id).collect())
}
