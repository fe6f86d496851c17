//! `tamga trust`: pins elections under a name, and resolves those names for every other command.
//!
//! A name stands for a genesis digest, and usually for the addresses of the election's nodes. Pins are stored per user
//! in `trust.toml`, which can be edited by hand:
//!
//! | system | folder |
//! |---|---|
//! | Linux | `$XDG_CONFIG_HOME/tamga`, else `~/.config/tamga` |
//! | macOS | `~/Library/Application Support/tamga` |
//! | Windows | `%APPDATA%\tamga` |
//!
//! A command takes its digest from the first of: `--genesis` (a digest or a name), a name given in place of an address,
//! `TAMGA_GENESIS`, and the only pinned election. If several are pinned and none is named, it fails rather than
//! guessing.

mod fallback;
pub(crate) mod servers;

pub(crate) use fallback::FallbackSource;

use crate::args::{self, Arguments, Trust, TrustAdd};
use crate::failure::{Done, Failure, said, unfit, unread, unwritten};
use crate::output::{Output, open_source_as_it_is};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use serde::{Deserialize, Serialize};
use servers::Server;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::evidence::Language;
use tamga_client::verify::{Opened, VerifyError};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_words::say;

const FILE: &str = "trust.toml";
const FILE_BYTES_MAX: u64 = 1 << 20;
const NAME_CHARS_MAX: usize = 64;
const VARIABLE: &str = "TAMGA_GENESIS";
const HEAD: &str = "# Elections that the program tamga trusts on this computer: tamga trust add NAME DIGEST URL.\n\
                    # `genesis` is the digest that is printed in the gazette; everything else is verified from it.\n\n";

/// One pinned election.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Pin {
    pub(crate) genesis: ElectionId,
    /// A node, a mirror or the folder of a copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<String>,
    /// The election's title, if a source answered when it was pinned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    title: Option<Named>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rehearsal: Option<bool>,
    /// All addresses, including `source`. Omitted if there is only one, so that older programs can still read the file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    servers: Vec<Server>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Named {
    ky: String,
    ru: String,
    en: String,
}

impl Pin {
    /// The servers in the order in which they are tried. `source` is among them even if the file was edited by hand.
    fn all_servers(&self) -> Vec<Server> {
        let unlisted = self.source.clone().filter(|source| self.servers.iter().all(|server| server.address != *source));
        unlisted.map(Server::new).into_iter().chain(self.servers.iter().cloned()).collect()
    }

    /// Formats the addresses, one per line.
    fn address_lines(&self) -> String {
        let addresses: Vec<String> = self.all_servers().into_iter().map(|server| server.address).collect();
        if addresses.is_empty() { "–".to_owned() } else { addresses.join("\n  ") }
    }

    fn in_words(&self, language: Language) -> String {
        let title = self.title.as_ref().map(|title| language.of(&title.ky, &title.ru, &title.en).to_owned());
        let title = title.unwrap_or_else(|| language.say("its title is not known yet").to_owned());
        match self.rehearsal {
            Some(true) => format!("{title} ({})", language.say("REHEARSAL, no real election")),
            _ => title,
        }
    }
}

/// The pinned elections, by name.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Pins(BTreeMap<String, Pin>);

/// Returns the user's configuration folder for this program.
pub(crate) fn config_folder() -> Option<PathBuf> {
    folder("XDG_CONFIG_HOME", ".config", "Library/Application Support", "APPDATA")
}

/// Returns the user's cache folder for this program.
pub(crate) fn cache_folder() -> Option<PathBuf> {
    folder("XDG_CACHE_HOME", ".cache", "Library/Caches", "LOCALAPPDATA")
}

fn folder(variable: &str, unix: &str, mac: &str, windows: &str) -> Option<PathBuf> {
    let path = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let parent = if cfg!(windows) {
        path(windows)
    } else if cfg!(target_os = "macos") {
        path("HOME").map(|home| home.join(mac))
    } else {
        path(variable).or_else(|| Some(path("HOME")?.join(unix)))
    };
    Some(parent?.join("tamga"))
}

impl Pins {
    pub(crate) fn read(disk: &dyn Disk) -> Result<Self, Failure> {
        let Some(path) = config_folder().map(|folder| folder.join(FILE)) else { return Ok(Self::default()) };
        let bytes = match disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(unread(&path, error)),
        };
        let text = tamga_keys::decode_text(&bytes)
            .ok_or_else(|| said!("{path} is not UTF-8 or UTF-16 text: save it as UTF-8", path = path.display()))?;
        toml::from_str(&text).map_err(|error| unfit(&path, error.message()))
    }

    /// Replaces the file atomically and returns its path.
    fn write(&self, disk: &dyn Disk) -> Result<PathBuf, Failure> {
        let folder =
            config_folder().ok_or_else(|| said!("this system names no folder for settings: set the variable HOME"))?;
        let path = folder.join(FILE);
        let text = toml::to_string(self).map_err(|error| unwritten(&path, error))?;
        disk.create_dir_all(&folder).map_err(|error| unwritten(&folder, error))?;
        disk.replace(&path, format!("{HEAD}{text}").as_bytes()).map_err(|error| unwritten(&path, error))?;
        Ok(path)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Pin> {
        self.0.get(name)
    }

    /// Whether this election is pinned under some name.
    pub(crate) fn has(&self, election: &ElectionId) -> bool {
        self.0.values().any(|pin| pin.genesis == *election)
    }

    /// Determines the election for a command that has no `--genesis`.
    fn meant(&self, words: &[OsString]) -> Result<ElectionId, Failure> {
        if let Some(pin) = words.iter().skip(1).filter_map(|word| word.to_str()).find_map(|word| self.get(word)) {
            return Ok(pin.genesis);
        }
        if let Some(value) = std::env::var(VARIABLE).ok().filter(|value| !value.trim().is_empty()) {
            let pinned = self.get(value.trim()).map(|pin| pin.genesis);
            return pinned.map_or_else(|| value.parse(), Ok).map_err(|error| {
                said!(
                    "{variable} is neither a digest nor the name of a pinned election: {error}",
                    variable = VARIABLE,
                    error
                )
            });
        }
        let mut elections: Vec<_> = self.0.values().map(|pin| pin.genesis).collect();
        elections.sort_unstable();
        elections.dedup();
        match elections[..] {
            [only] => Ok(only),
            [] => Err(said!(
                "which election? Give --genesis with the digest from the gazette, or pin it once: tamga trust add NAME DIGEST URL"
            )),
            _ => {
                let names = self.0.keys().cloned().collect::<Vec<_>>().join(", ");
                Err(said!("several elections are pinned: {names}. Say which one with --genesis NAME", names))
            }
        }
    }
}

/// Parses the command line, resolving pinned names. Exits the process on an error.
pub(crate) fn arguments() -> Arguments {
    let pins = Pins::read(&OsDisk);
    let words = named(std::env::args_os().collect(), pins.as_ref().ok());
    let error = match args::parse(&words) {
        Ok(arguments) => return arguments,
        Err(error) => error,
    };
    if !lacks_genesis(&error) {
        args::end(&error, &words);
    }
    match pins.and_then(|pins| pins.meant(&words)) {
        Ok(election) => {
            let pinned = ["--genesis".into(), election.to_string().into()];
            let words: Vec<OsString> = words.into_iter().chain(pinned).collect();
            args::parse(&words).unwrap_or_else(|error| args::end(&error, &words))
        }
        Err(failure) => {
            let (output, command) = spoken(&words);
            output.failure(&command, failure);
            std::process::exit(2)
        }
    }
}

/// Extracts the output options and the command name from an incomplete command line, in order to report an error.
fn spoken(words: &[OsString]) -> (Output, String) {
    let language = args::language(words);
    let words: Vec<&str> = words.iter().skip(1).filter_map(|word| word.to_str()).collect();
    let command = words.iter().find(|word| !word.starts_with('-') && !["ky", "ru", "en"].contains(word));
    (Output::new(words.contains(&"--json"), language), command.map_or_else(String::new, |word| (*word).to_owned()))
}

fn lacks_genesis(error: &clap::Error) -> bool {
    let missing = match error.get(ContextKind::InvalidArg) {
        Some(ContextValue::Strings(missing)) => missing.iter().any(|argument| argument.starts_with("--genesis")),
        _ => false,
    };
    error.kind() == ErrorKind::MissingRequiredArgument && missing
}

/// Rewrites `--genesis NAME` to `--genesis DIGEST`, and joins a digest that was typed as sixteen separate groups.
fn named(words: Vec<OsString>, pins: Option<&Pins>) -> Vec<OsString> {
    let mut named = Vec::with_capacity(words.len());
    let mut rest = words.into_iter().peekable();
    while let Some(word) = rest.next() {
        let is_genesis = word == "--genesis";
        named.push(word);
        if !is_genesis {
            continue;
        }
        let mut digits = String::new();
        while digits.len() < 64
            && let Some(group) = rest.next_if(|word| word.to_str().is_some_and(is_group))
        {
            digits.push_str(&group.to_string_lossy());
        }
        if !digits.is_empty() {
            named.push(digits.into());
        } else if let Some(value) = rest.next() {
            let pin = value.to_str().and_then(|name| pins?.get(name));
            named.push(pin.map_or(value, |pin| pin.genesis.to_string().into()));
        }
    }
    named
}

/// Whether a word is a group of four hexadecimal digits, as in a printed digest.
fn is_group(word: &str) -> bool {
    word.len() == 4 && word.bytes().all(|digit| digit.is_ascii_hexdigit())
}

#[derive(Serialize)]
struct Listed<'a> {
    file: Option<PathBuf>,
    elections: &'a Pins,
}

pub(crate) fn run(arguments: &Trust, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let mut pins = Pins::read(&**disk)?;
    match arguments {
        Trust::Add(arguments) => return add(arguments, pins, disk, output),
        Trust::List => {}
        Trust::Remove { name } => {
            if pins.0.remove(name).is_none() {
                return Err(unknown(name));
            }
            pins.write(&**disk)?;
        }
    }
    let file = config_folder().map(|folder| folder.join(FILE));
    output.answer("trust", &Listed { file, elections: &pins }, || list(&pins, output.language()));
    Ok(())
}

fn unknown(name: &str) -> Failure {
    said!("no election is pinned as “{name}”", name)
}

fn list(pins: &Pins, language: Language) -> String {
    if pins.0.is_empty() {
        return language.say("no election is pinned").to_owned();
    }
    let one = |(name, pin): (&String, &Pin)| {
        let source = pin.address_lines();
        format!("{name}  {}\n  {}\n  {source}", pin.in_words(language), grouped(&pin.genesis))
    };
    pins.0.iter().map(one).collect::<Vec<_>>().join("\n")
}

/// Formats a digest in groups of four digits, as the official gazette prints it.
fn grouped(id: &ElectionId) -> String {
    let digits: Vec<char> = id.to_string().chars().collect();
    digits.chunks(4).map(|group| group.iter().collect::<String>()).collect::<Vec<_>>().join(" ")
}

/// Splits the words into the digest, which may come in groups, and the addresses after it.
fn split_digest(words: &[String]) -> Result<(ElectionId, &[String]), Failure> {
    let digits = |word: &&String| word.chars().all(|letter| letter.is_ascii_hexdigit() || letter.is_whitespace());
    let count = words.iter().take_while(digits).count();
    let (digest, rest) = words.split_at(count);
    let genesis = digest
        .concat()
        .parse::<ElectionId>()
        .map_err(|error| said!("the digest is needed, as the gazette prints it: {error}", error))?;
    Ok((genesis, rest))
}

#[derive(Serialize)]
struct Added<'a> {
    name: &'a str,
    #[serde(flatten)]
    pin: &'a Pin,
    file: PathBuf,
    /// Whether one of the addresses answered and serves this election.
    seen: bool,
}

fn add(arguments: &TrustAdd, mut pins: Pins, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let name = &arguments.name;
    let language = output.language();
    let plain = |letter: char| letter.is_alphanumeric() || "-_.".contains(letter);
    if !name.starts_with(char::is_alphanumeric) || !name.chars().all(plain) || name.chars().count() > NAME_CHARS_MAX {
        return Err(said!(
            "“{name}” cannot be a name: letters, digits, - _ . only, at most {most}",
            name,
            most = NAME_CHARS_MAX
        ));
    }
    let (genesis, addresses) = split_digest(&arguments.digest_and_source)?;
    let before = pins.get(name).cloned();
    if let Some(before) = before.as_ref().filter(|before| before.genesis != genesis && !arguments.replace) {
        let old = grouped(&before.genesis);
        return Err(said!("{name} is pinned to another election: {old}. Add --replace to replace it", name, old));
    }
    // Store folders as absolute paths, so that the name works from any directory.
    let absolute = |place: String| match place.contains("://") {
        true => place,
        false => std::path::absolute(&place).map_or(place, |path| path.display().to_string()),
    };
    let kept = before.filter(|before| before.genesis == genesis).map(|before| before.all_servers()).unwrap_or_default();
    let mut servers: Vec<Server> = Vec::new();
    for address in addresses.iter().cloned().map(absolute) {
        if servers.iter().all(|server| server.address != address) {
            let known = kept.iter().find(|server| server.address == address).cloned();
            servers.push(known.unwrap_or_else(|| Server::new(address)));
        }
    }
    if servers.is_empty() {
        servers = kept;
    }
    let source = servers.first().map(|server| server.address.clone());
    let mut pin = Pin { genesis, source, title: None, rehearsal: None, servers: Vec::new() };
    let seen = probe_all(&mut servers, &mut pin, disk, output)?;
    if servers.len() > 1 {
        pin.servers = servers;
    }
    pins.0.insert(name.clone(), pin.clone());
    let file = pins.write(&**disk)?;
    output.answer("trust", &Added { name, pin: &pin, file: file.clone(), seen }, || {
        let pinned = language.say("PINNED");
        let next = language.say("from now on");
        let source = pin.address_lines();
        let asked = if pin.source.is_some() { format!("tamga audit {name}") } else { format!("--genesis {name}") };
        let said = pin.in_words(language);
        let digest = grouped(&genesis);
        let file = file.display();
        format!("{pinned}  {name}: {said}\n  {digest}\n  {source}\n  {file}\n  {next}: {asked}")
    });
    Ok(())
}

/// Asks each server which election and which node it is, and returns whether any of them answered.
fn probe_all(servers: &mut [Server], pin: &mut Pin, disk: &Arc<dyn Disk>, output: &Output) -> Result<bool, Failure> {
    let language = output.language();
    let mut voters = None;
    for server in &mut *servers {
        match probe(server, pin, disk) {
            Ok(ids) => voters = Some(ids),
            Err(error) if error.is_out_of_reach() => output.remark(&say!(
                language,
                "the address does not answer now; the election is pinned all the same: {why}",
                why = crate::failure::sentence(&error, language)
            )),
            // Either the digest is mistyped or the address serves another election, so do not pin it.
            Err(error) => return Err(error.into()),
        }
    }
    let Some(mut missing) = voters else { return Ok(false) };
    missing.retain(|id| servers.iter().all(|server| server.node != Some(*id)));
    let unidentified = servers.iter().filter(|server| server.node.is_none() && !server.read_only).count();
    if missing.len() > unidentified && servers.iter().any(|server| server.node.is_some()) {
        output.remark(&say!(
            language,
            "No address is pinned for these nodes: {nodes}. List all nodes after the digest, so that commands keep working when one fails.",
            nodes = missing.iter().map(u32::to_string).collect::<Vec<_>>().join(", ")
        ));
    }
    Ok(true)
}

/// Reads the election's title, verified from the digest, and the server's node id. Returns the ids of the voting nodes.
fn probe(server: &mut Server, pin: &mut Pin, disk: &Arc<dyn Disk>) -> Result<Vec<u32>, VerifyError> {
    let source = open_source_as_it_is(&server.address, disk)?;
    let opened = Opened::open(&*source, &pin.genesis)?;
    let election = opened.trust.election();
    let title = &election.title;
    pin.title = Some(Named { ky: title.ky.clone(), ru: title.ru.clone(), en: title.en.clone() });
    pin.rehearsal = Some(election.real == 0);
    if let Ok(node) = source.node() {
        server.node = node;
        server.read_only = node.is_none();
    }
    Ok(opened.trust.registry().voters().map(|(id, _)| id).collect())
}

/// The name under which this election is pinned with an address. It can be opened as a source.
pub(crate) fn place_of_election(election: &ElectionId, disk: &dyn Disk) -> Option<String> {
    let mut pins = Pins::read(disk).ok()?.0.into_iter();
    pins.find(|(_, pin)| pin.genesis == *election && !pin.all_servers().is_empty()).map(|(name, _)| name)
}

/// Returns the first result of [`places_of`].
pub(crate) fn place_of(place: &str, disk: &dyn Disk) -> Result<String, String> {
    Ok(places_of(place, disk)?.into_iter().next().unwrap_or_default())
}

/// Resolves a pinned name to its addresses and folders, and returns anything else unchanged. `./NAME` is always a
/// folder. The error says what is missing.
pub(crate) fn places_of(place: &str, disk: &dyn Disk) -> Result<Vec<String>, String> {
    let is_name = !place.contains("://") && Path::new(place).components().count() == 1 && !place.starts_with('.');
    let servers = is_name.then(|| Some(Pins::read(disk).ok()?.get(place)?.all_servers())).flatten();
    match servers {
        None => Ok(vec![place.to_owned()]),
        Some(servers) if servers.is_empty() => {
            Err(format!("an address of {place} (tamga trust add {place} DIGEST URL)"))
        }
        Some(servers) => Ok(servers.into_iter().map(|server| server.address).collect()),
    }
}
