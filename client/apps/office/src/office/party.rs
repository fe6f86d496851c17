//! The parties of an election, their invitations, and the names of the files that they exchange.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use tamga_enrolment::EnrolmentCode;
use tamga_ledger::ids::Digest;
use tamga_words::{Language, say};

/// The maximum size of a packed definition, which is the largest file on the exchange.
pub(super) const DEFINITION_BYTES_MAX: usize = 30 << 20;
const SMALL_FILE_BYTES_MAX: usize = 256 << 10;
const NAME_BYTES_MAX: usize = 24;
/// The most ledgers that one election can have: its first, and its corrections, second round and repeat elections.
/// The offices call each a round. `packaging/tamga-office.service` has units for as many.
pub(super) const ROUNDS_MAX: u8 = 8;
/// The rounds' numbers.
pub(super) const ROUNDS: RangeInclusive<u8> = 1..=ROUNDS_MAX;
/// The number of ports that each round uses on a machine.
const PORTS_PER_ROUND: u16 = 5;

/// A machine's role in the election.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Role {
    /// Runs an organisation's node. The commission's node has the number 1.
    Server {
        organisation: String,
        node: u32,
    },
    /// Holds an organisation's keys, and runs its console.
    Organisation(String),
    Holder(String),
    District {
        territory: u32,
        title: String,
    },
    Registry,
}

impl Role {
    /// Returns the prefix of the names of this party's files.
    pub(super) fn id(&self) -> String {
        match self {
            Self::Server { organisation, .. } => ["server-", organisation].concat(),
            Self::Organisation(name) => ["office-", name].concat(),
            Self::Holder(name) => ["holder-", name].concat(),
            Self::District { territory, .. } => ["district-", &territory.to_string()].concat(),
            Self::Registry => "registry".to_owned(),
        }
    }

    pub(super) fn title(&self, language: Language) -> String {
        match self {
            Self::Server { organisation, .. } => say!(language, "Server: {organisation}", organisation),
            Self::Organisation(organisation) => say!(language, "Organisation: {organisation}", organisation),
            Self::Holder(organisation) => say!(language, "Holder: {organisation}", organisation),
            Self::District { title, .. } => say!(language, "Territorial commission: {territory}", territory = title),
            Self::Registry => language.say_as("server", "Registry").to_owned(),
        }
    }

    pub(super) fn organisation(&self) -> Option<&str> {
        match self {
            Self::Server { organisation, .. } | Self::Organisation(organisation) | Self::Holder(organisation) => {
                Some(organisation)
            }
            Self::District { .. } | Self::Registry => None,
        }
    }

    /// Returns whether the role's names are safe to use in paths and in commands.
    pub(super) fn is_valid(&self) -> bool {
        self.organisation().is_none_or(is_short_name)
    }

    pub(super) const fn hosts_exchange(&self) -> bool {
        matches!(self, Self::Server { node: 1, .. })
    }

    pub(super) const fn has_services(&self) -> bool {
        matches!(self, Self::Server { .. } | Self::Registry)
    }
}

pub(super) fn is_short_name(name: &str) -> bool {
    let is_allowed = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    name.starts_with(|letter: char| letter.is_ascii_lowercase())
        && name.len() <= NAME_BYTES_MAX
        && name.chars().all(is_allowed)
}

/// A file that a party publishes once in each round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Item {
    NodeCard,
    NodeAddress,
    /// Which earlier round this one succeeds, and how.
    Succession,
    /// The packed definition. It is empty once the commission has withdrawn it.
    Definition,
    Card,
    Draft,
    Signature,
    Genesis,
    /// An empty file that says that the definition is in the ledger, and that any link to it is complete.
    Submitted,
    KeyRequest,
    HolderRequest,
    RegistryAddress,
    /// An organisation's progress in replacing its lost node.
    Replacement,
    /// An organisation's signatures for the decisions of such a replacement.
    Consent,
    /// A console's access file. The commission's server writes it for one party, and no other party can read it.
    Access,
}

impl Item {
    pub(super) const PUBLIC: [Self; 14] = [
        Self::NodeCard,
        Self::NodeAddress,
        Self::Succession,
        Self::Definition,
        Self::Card,
        Self::Draft,
        Self::Signature,
        Self::Genesis,
        Self::Submitted,
        Self::KeyRequest,
        Self::HolderRequest,
        Self::RegistryAddress,
        Self::Replacement,
        Self::Consent,
    ];

    pub(super) fn file_name(self, party: &Role, round: u8) -> String {
        let extension = match self {
            Self::NodeCard => "node.json",
            Self::NodeAddress => "url",
            Self::Succession => "succession.json",
            Self::Definition => "definition.json",
            Self::Card => "card.json",
            Self::Draft => "draft.cbor",
            Self::Signature => "share.json",
            Self::Genesis => "genesis.cbor",
            Self::Submitted => "submitted",
            Self::KeyRequest => "request",
            Self::HolderRequest => "holder",
            Self::RegistryAddress => "address",
            Self::Replacement => "replacement.json",
            Self::Consent => "consent.json",
            Self::Access => "access",
        };
        [&party.id(), &round.to_string(), extension].join(".")
    }

    pub(super) const fn bytes_max(self) -> usize {
        if matches!(self, Self::Definition) { DEFINITION_BYTES_MAX } else { SMALL_FILE_BYTES_MAX }
    }
}

/// The parties, and the digest of each file that one of them may read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Index {
    pub(super) parties: Vec<Role>,
    pub(super) files: BTreeMap<String, Digest>,
}

impl Index {
    /// Returns the central commission's office.
    pub(super) fn commission(&self) -> Option<Role> {
        let server = self.parties.iter().find(|party| party.hosts_exchange())?;
        server.organisation().map(|name| Role::Organisation(name.to_owned()))
    }

    pub(super) fn organisations(&self) -> impl Iterator<Item = &Role> {
        self.parties.iter().filter(|party| matches!(party, Role::Organisation(_)))
    }

    pub(super) fn version(&self) -> Digest {
        digest_of(&serde_json::to_vec(self).unwrap_or_default())
    }
}

pub(super) fn digest_of(bytes: &[u8]) -> Digest {
    Digest(*blake3::hash(bytes).as_bytes())
}

/// The line that admits a machine to the exchange: `HOST:PORT/NUMBER/CODE`. The code pins the exchange's TLS key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Invitation {
    pub(super) address: String,
    pub(super) number: u32,
    pub(super) code: EnrolmentCode,
}

impl Invitation {
    /// Returns `None` if the line is mistyped.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let line: String = line.split_whitespace().collect();
        let (address, rest) = line.split_once('/')?;
        let (number, code) = rest.split_once('/')?;
        let number = number.parse().ok()?;
        address.rsplit_once(':')?.1.parse::<u16>().ok()?;
        Some(Self { address: address.to_owned(), number, code: EnrolmentCode::parse(code, number)? })
    }
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.address, self.number, self.code)
    }
}

/// A listener of one round. Its value is the port's offset.
#[derive(Clone, Copy)]
pub(super) enum Port {
    Peers = 1,
    Public = 2,
    Admin = 3,
    Enrolment = 4,
    Registry = 5,
}

/// A machine is either a server or the registry, so each role can reuse the other's ports.
impl Port {
    pub(super) const ENROLMENT_ADMIN: Self = Self::Registry;
    pub(super) const SPARE_REGISTRY: Self = Self::Enrolment;
    pub(super) const SPARE_REGISTRY_ADMIN: Self = Self::Public;
}

/// Where other machines reach this one. It uses the port `first`, for the exchange, and five more for each round.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Host {
    pub(super) name: String,
    pub(super) first: u16,
}

impl Host {
    pub(super) fn new(name: &str, first: u32) -> Option<Self> {
        let is_name = name.starts_with(|letter: char| letter.is_ascii_alphanumeric())
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || ".-".contains(letter));
        let is_ipv6 =
            name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')?.parse::<Ipv6Addr>().ok()).is_some();
        let first_max = u16::MAX - u16::from(ROUNDS_MAX) * PORTS_PER_ROUND;
        let first = u16::try_from(first).ok().filter(|first| (1..=first_max).contains(first))?;
        (is_name || is_ipv6).then(|| Self { name: name.to_owned(), first })
    }

    pub(super) fn port(&self, round: u8, port: Port) -> u16 {
        self.first.saturating_add(u16::from(round - 1) * PORTS_PER_ROUND + port as u16)
    }

    pub(super) fn address(&self, port: u16) -> String {
        [self.name.clone(), port.to_string()].join(":")
    }

    pub(super) fn admin_address(&self, round: u8, port: Port) -> String {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.port(round, port))).to_string()
    }

    /// Returns the address to listen on: loopback if the name is a loopback address, and every interface otherwise.
    pub(super) fn listener(&self, port: u16) -> SocketAddr {
        let ip = match self.name.trim_matches(['[', ']']).parse::<IpAddr>() {
            Ok(ip) if ip.is_loopback() => ip,
            Ok(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
            _ if self.name == "localhost" => Ipv4Addr::LOCALHOST.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        };
        SocketAddr::new(ip, port)
    }

    /// Returns the address at which this machine reaches its own listener, even behind a router.
    pub(super) fn own_address(&self, port: u16) -> SocketAddr {
        match self.listener(port).ip() {
            IpAddr::V4(ip) if ip.is_unspecified() => (Ipv4Addr::LOCALHOST, port).into(),
            IpAddr::V6(_) => (Ipv6Addr::LOCALHOST, port).into(),
            ip => SocketAddr::new(ip, port),
        }
    }
}

/// The settings from an office's first page.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Settings {
    pub(super) role: Role,
    pub(super) invitation: Invitation,
    /// Tells this machine from another that types the same invitation. It is empty in a folder of an earlier release.
    #[serde(default)]
    pub(super) secret: String,
    /// Set for the roles that run services.
    pub(super) host: Option<Host>,
    /// The code of the language in which commands report when nobody has pressed a button.
    pub(super) language: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::ElectionId;

    #[test]
    fn an_invitation_with_any_character_of_its_number_or_code_changed_is_refused() {
        let code = EnrolmentCode::new([7; 8], 12, &Digest([1; 32]), &ElectionId([0; 32]));
        let invitation = Invitation { address: "cec.example:7400".to_owned(), number: 12, code };
        let line = invitation.to_string();
        assert_eq!(Invitation::parse(&line.replace('-', " - ")), Some(invitation.clone()));
        for index in invitation.address.len()..line.len() {
            for replacement in ["", "7", "X", "/", "Ж"] {
                let mut changed = line.clone();
                changed.replace_range(index..=index, replacement);
                assert!(Invitation::parse(&changed).is_none_or(|parsed| parsed == invitation), "{changed}");
            }
        }
    }

    #[test]
    fn the_package_has_units_for_every_round() {
        let unit = include_str!("../../../../../packaging/tamga-office.service");
        for service in ["node", "enrolment", "registry", "spare-registry"] {
            assert!(ROUNDS.into_iter().all(|round| unit.contains(&format!("tamga-service@{service}-{round}.service"))));
        }
        assert!(unit.contains(&format!("-{{1..{ROUNDS_MAX}}}")));
    }

    #[test]
    fn names_that_could_leave_the_folder_or_become_options_are_refused() {
        for name in ["", "../cec", "-cec", "cec.1", "CEC", "a b", &"a".repeat(25)] {
            assert!(!Role::Holder(name.to_owned()).is_valid(), "{name}");
        }
        for (name, first) in [("", 7400), ("--help", 7400), ("a/b", 7400), ("cec.example", 0), ("cec.example", 65_530)]
        {
            assert!(Host::new(name, first).is_none(), "{name}:{first}");
        }
        let listener = |name| Host::new(name, 7400).unwrap().listener(1).ip();
        assert!(listener("127.0.0.1").is_loopback() && listener("cec.example").is_unspecified());
    }
}
