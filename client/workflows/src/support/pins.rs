//! The elections that the user has pinned with `tamga trust`.
//!
//! A name stands for a genesis digest, and usually for the addresses of the election's nodes. Pins are stored per user
//! in `trust.toml`, which follows nodes and [corrections](super::corrections) by itself, and can be edited by hand:
//!
//! | system | folder |
//! |---|---|
//! | Linux | `$XDG_CONFIG_HOME/tamga`, else `~/.config/tamga` |
//! | macOS | `~/Library/Application Support/tamga` |
//! | Windows | `%APPDATA%\tamga` |

use super::error::{Failure, invalid_file, read_error, usage_error, write_error};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use tamga_labels::records::TextOptions;
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::Disk;
use tamga_platform::paths::config_folder;
use tamga_words::Language;

pub(crate) const PINS_FILE: &str = "trust.toml";
/// Separates a name from the number of a replaced ledger that it has stood for. Users cannot choose such names.
const REPLACED_MARK: char = '@';
const FILE_BYTES_MAX: u64 = 1 << 20;
const FILE_HEADER: &str = "# Elections that the program tamga trusts on this computer: tamga trust add NAME DIGEST URL.\n\
                    # `genesis` is the digest that is printed in the gazette; everything else is verified from it.\n\n";

/// One pinned election: a genesis digest that the user has saved under a name, with the addresses to read it from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pin {
    pub genesis: ElectionId,
    /// The first location to read the ledger from: a node, a mirror or a folder with a local copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The election's title, if it could be fetched when the election was pinned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<PinnedTitle>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal: Option<bool>,
    /// Whether the election is known to be for a single office. If so, descriptions of its drafts and receipts
    /// omit the constituency.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub single_office: bool,
    /// All of the election's pinned server addresses, including `source`. The list is omitted if there is only one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub servers: Vec<PinnedServer>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PinnedTitle {
    pub ky: String,
    pub ru: String,
    pub en: String,
}

impl Pin {
    /// Returns the pinned election's servers in the order in which they are tried. The `source` address is always
    /// included, even if someone has removed it from the file's list of servers.
    pub fn all_servers(&self) -> Vec<PinnedServer> {
        let unlisted = self.source.clone().filter(|source| self.servers.iter().all(|server| server.address != *source));
        unlisted.map(PinnedServer::new).into_iter().chain(self.servers.iter().cloned()).collect()
    }

    /// Formats the addresses, one per line.
    pub(crate) fn address_lines(&self) -> String {
        let addresses: Vec<String> = self.all_servers().into_iter().map(|server| server.address).collect();
        if addresses.is_empty() { "–".to_owned() } else { addresses.join("\n  ") }
    }

    /// Returns the election's title, with a warning appended if the election is a rehearsal.
    pub(crate) fn display_title(&self, language: Language) -> String {
        let title = self.title.as_ref().map(|title| language.select(&title.ky, &title.ru, &title.en).to_owned());
        let title = title.unwrap_or_else(|| language.say("its title is not known yet").to_owned());
        match self.rehearsal {
            Some(true) => format!("{title} ({})", language.say("REHEARSAL, not a real election")),
            _ => title,
        }
    }
}

/// Returns the wording options for describing a draft or a receipt without access to the ledger. The election is only
/// treated as single-office (presidential) if the user has pinned it as such.
pub(crate) fn pinned_wording(election: &ElectionId, disk: &dyn Disk, language: Language) -> TextOptions {
    let pins = Pins::read(disk).unwrap_or_default();
    TextOptions { language, is_single_office: pins.0.values().any(|pin| pin.genesis == *election && pin.single_office) }
}

/// The pinned elections, by name.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Pins(pub BTreeMap<String, Pin>);

impl Pins {
    pub fn read(disk: &dyn Disk) -> Result<Self, Failure> {
        let Some(path) = config_folder().map(|folder| folder.join(PINS_FILE)) else { return Ok(Self::default()) };
        let bytes = match disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(read_error(&path, error)),
        };
        let text = tamga_keys::decode_text(&bytes).ok_or_else(|| {
            usage_error!("cli.not_text", "{path} is not UTF-8 or UTF-16 text: save it as UTF-8", path = path.display())
        })?;
        toml::from_str(&text).map_err(|error| invalid_file(&path, error.message()))
    }

    /// Atomically replaces the file of pinned elections, and returns its path.
    pub fn write(&self, disk: &dyn Disk) -> Result<PathBuf, Failure> {
        let folder = config_folder().ok_or_else(|| {
            usage_error!("cli.no_settings_folder", "cannot find a folder for settings: set the HOME variable")
        })?;
        let path = folder.join(PINS_FILE);
        let text = toml::to_string(self).map_err(|error| write_error(&path, error.to_string()))?;
        disk.create_dir_all(&folder).map_err(|error| write_error(&folder, error))?;
        disk.replace(&path, format!("{FILE_HEADER}{text}").as_bytes()).map_err(|error| write_error(&path, error))?;
        Ok(path)
    }

    pub fn get(&self, name: &str) -> Option<&Pin> {
        self.0.get(name)
    }

    /// Returns the first free name for a replaced ledger that `name` has stood for.
    pub(super) fn next_replaced_name(&self, name: &str) -> String {
        let mut names = (1..=self.0.len() + 1).map(|number| format!("{name}{REPLACED_MARK}{number}"));
        names.find(|name| !self.0.contains_key(name)).unwrap_or_default()
    }

    /// Returns the name of the replaced ledger `election`, if `name` has stood for it.
    pub fn find_replaced_name(&self, name: &str, election: &ElectionId) -> Option<&str> {
        let mut replaced = self.0.iter().filter(|(other, _)| is_earlier_name(other, name));
        replaced.find(|(_, pin)| pin.genesis == *election).map(|(name, _)| name.as_str())
    }

    /// Unpins the replaced ledgers that `name` has stood for.
    pub(crate) fn remove_replaced(&mut self, name: &str) {
        self.0.retain(|other, _| !is_earlier_name(other, name));
    }

    /// Whether this election is pinned under some name.
    pub fn has(&self, election: &ElectionId) -> bool {
        self.0.values().any(|pin| pin.genesis == *election)
    }
}

/// Returns whether a pin is that of a replaced ledger, such as `NAME@1`.
pub fn is_replaced_name(name: &str) -> bool {
    name.contains(REPLACED_MARK)
}

fn is_earlier_name(other: &str, name: &str) -> bool {
    other.split_once(REPLACED_MARK).is_some_and(|(base, _)| base == name)
}

/// Returns the place at which to read exactly this ledger: `place` itself, unless it is a name that has moved on to a
/// correction.
pub fn name_for_ledger(place: &str, election: &ElectionId, disk: &dyn Disk) -> String {
    Pins::read(disk).unwrap_or_default().find_replaced_name(place, election).unwrap_or(place).to_owned()
}

/// Fails if an election cannot be pinned under this name.
pub fn check_pin_name(name: &str) -> Result<(), Failure> {
    const NAME_CHARS_MAX: usize = 64;
    let plain = |letter: char| letter.is_alphanumeric() || "-_.".contains(letter);
    if !name.starts_with(char::is_alphanumeric) || !name.chars().all(plain) || name.chars().count() > NAME_CHARS_MAX {
        return Err(usage_error!(
            "cli.invalid_pin_name",
            "“{name}” is not a valid name: use only letters, digits and - _ . (at most {most} characters)",
            name,
            most = NAME_CHARS_MAX
        ));
    }
    Ok(())
}

/// Returns a name under which the user has pinned this election. Pins without an address are ignored, so the returned
/// name can always be used as a source.
pub(crate) fn pinned_name(election: &ElectionId, disk: &dyn Disk) -> Option<String> {
    let mut pins = Pins::read(disk).ok()?.0.into_iter();
    pins.find(|(_, pin)| pin.genesis == *election && !pin.all_servers().is_empty()).map(|(name, _)| name)
}

/// Resolves a pinned election's name to the first address or folder that [`resolve_addresses`] returns.
pub fn resolve_address(place: &str, disk: &dyn Disk) -> Result<String, String> {
    Ok(resolve_addresses(place, disk)?.into_iter().next().unwrap_or_default())
}

/// Returns the address of the site at `place`, if any browser can open it. A node's own TLS certificate is pinned by
/// the ledger and unknown to browsers, so a link to it would stop at a warning.
pub fn resolve_site(place: &str, disk: &dyn Disk) -> Option<String> {
    resolve_address(place, disk).ok().filter(|address| address.starts_with("http://"))
}

/// Returns the pin that `place` names, if any.
pub(super) fn find_pin(place: &str, disk: &dyn Disk) -> Option<Pin> {
    let is_name = !place.contains("://") && Path::new(place).components().count() == 1 && !place.starts_with('.');
    is_name.then(|| Pins::read(disk).ok()?.0.remove(place)).flatten()
}

/// If `place` is the name of a pinned election, returns that election's addresses and folders. Otherwise returns
/// `place` unchanged. `./NAME` is always treated as a folder. Fails if the pinned election has no address.
pub fn resolve_addresses(place: &str, disk: &dyn Disk) -> Result<Vec<String>, String> {
    match find_pin(place, disk).map(|pin| pin.all_servers()) {
        None => Ok(vec![place.to_owned()]),
        Some(servers) if servers.is_empty() => {
            Err(format!("an address of {place} (tamga trust add {place} DIGEST URL)"))
        }
        Some(servers) => Ok(servers.into_iter().map(|server| server.address).collect()),
    }
}

/// A location from which a pinned election's ledger can be read: a node, a mirror or a folder with a local copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PinnedServer {
    pub address: String,
    /// The node id that the server reported when it was pinned, or `None` if it is not a node or did not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<u32>,
    /// Whether the server is known to be a mirror or a copy, which accepts no records.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
}

impl PinnedServer {
    pub const fn new(address: String) -> Self {
        Self { address, node: None, read_only: false }
    }

    /// Whether this server is the source called `name`. The name must have neither a `#KEY` suffix nor a trailing
    /// slash.
    pub fn is_named(&self, name: &str) -> bool {
        let base = |address: &str| address.split('#').next().unwrap_or_default().trim_end_matches('/').to_owned();
        base(&self.address) == base(name)
    }
}
