//! The policy parser (C2SP tlog-policy, "Policy file syntax and structure").

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use super::model::{Group, Log, Member, Name, Policy, Quorum, Threshold, UnsupportedKey, Witness};
use crate::note::{KeyRole, VerifierKey, VerifierKeyError, ml_dsa_44};

/// Maximum size of a policy text.
pub const POLICY_BYTES_MAX: usize = 256 * 1024;
/// Maximum number of `log` lines in a policy. C2SP tlog-policy requires support for at least 32.
pub const LOGS_MAX: usize = 256;
/// Maximum number of `witness` lines in a policy. C2SP tlog-policy requires support for at least 32.
pub const WITNESSES_MAX: usize = 256;
/// Maximum number of `group` lines in a policy. C2SP tlog-policy requires support for at least 32.
pub(crate) const GROUPS_MAX: usize = 128;
/// Maximum length of a witness's or group's name, in bytes.
pub const NAME_BYTES_MAX: usize = 255;
/// Maximum length of a URL.
pub const URL_BYTES_MAX: usize = 2048;

/// A policy parse error, with its line number.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("policy")]
#[error("trust policy, line {line}: {problem}")]
pub struct PolicyError {
    /// The line number, starting at 1.
    pub line: usize,
    /// The problem with this line of the policy.
    pub problem: PolicyProblem,
}

/// A problem with one line of a policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("policy_problem")]
pub enum PolicyProblem {
    /// The policy text as a whole exceeds the size limit.
    #[error("the text has {0} bytes; at most 262144 are allowed")]
    TooLarge(usize),
    /// The text is not valid UTF-8.
    #[error("the text is not valid UTF-8")]
    NotUtf8,
    /// The line contains a control character other than a tab.
    #[error("control character 0x{0:02x}; only tab and newline are allowed")]
    ControlCharacter(u8),
    /// The last line has no terminating newline.
    #[error("the last line does not end in a newline")]
    NoNewline,
    /// The line does not start with a known keyword.
    #[error("expected log, witness, group or quorum")]
    UnknownLine,
    /// The line has too few or too many words.
    #[error("expected: {0}")]
    Shape(&'static str),
    /// A witness's or group's name is invalid.
    #[error("a name must be 1 to 255 bytes without spaces or control characters, and not \"none\"")]
    BadName,
    /// An organisation's name would be read as a keyword by third-party parsers.
    #[error(
        "no organisation may be called {0:?}: log, witness, group, quorum, any and all are keywords in trust policies"
    )]
    Keyword(String),
    /// A URL is too long.
    #[error("the URL has {0} bytes; at most 2048 are allowed")]
    UrlTooLong(usize),
    /// A verifier key is malformed.
    #[error("{0}")]
    BadKey(#[from] VerifierKeyError),
    /// A `log` line has a cosigner key, or a `witness` line has a log key.
    #[error("this line needs a key of type 0x{expected:02x}, but the key has type 0x{actual:02x}")]
    WrongKeyType {
        /// The key type byte that a line of this kind (`log` or `witness`) requires.
        expected: u8,
        /// The key's actual type byte.
        actual: u8,
    },
    /// The same public key appears on two lines.
    #[error("this public key already appears in an earlier line; a key has one purpose and one name")]
    DuplicateKey,
    /// The same name is defined twice.
    #[error("the name {0} is already defined in an earlier line")]
    DuplicateName(Name),
    /// A name is used before it is defined.
    #[error("the name {0} is not defined in an earlier line")]
    UnknownName(String),
    /// A member is listed in two groups, or twice in one group.
    #[error("{0} is already a member of a group; it may count only once")]
    MemberTwice(Name),
    /// The threshold is not `any`, `all` or a number from 1 to the number of members.
    #[error("the threshold must be any, all or a decimal number from 1 to the number of members, {members}")]
    BadThreshold {
        /// The number of members that the group lists.
        members: usize,
    },
    /// The policy has too many `log`, `witness` or `group` lines.
    #[error("more than {0} lines of this kind")]
    TooMany(usize),
    /// The policy has more than one `quorum` line.
    #[error("there is already a quorum line")]
    SecondQuorum,
    /// The policy has no `quorum` line.
    #[error("the text has no quorum line")]
    NoQuorum,
}

const LOG_SHAPE: PolicyProblem = PolicyProblem::Shape("log <vkey> [<url>]");
const WITNESS_SHAPE: PolicyProblem = PolicyProblem::Shape("witness <name> <vkey> [<url>]");
const GROUP_SHAPE: PolicyProblem = PolicyProblem::Shape("group <name> <any|all|k> <member>…");
const QUORUM_SHAPE: PolicyProblem = PolicyProblem::Shape("quorum <name|none>");

impl Policy {
    /// Parses policy text.
    ///
    /// # Errors
    /// A [`PolicyError`] with the first invalid line and its problem.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, PolicyError> {
        if bytes.len() > POLICY_BYTES_MAX {
            return Err(PolicyError { line: 1, problem: PolicyProblem::TooLarge(bytes.len()) });
        }
        match std::str::from_utf8(bytes) {
            Ok(text) => text.parse(),
            Err(error) => {
                let before = bytes.get(..error.valid_up_to()).unwrap_or_default();
                let line = 1 + before.iter().filter(|byte| **byte == b'\n').count();
                Err(PolicyError { line, problem: PolicyProblem::NotUtf8 })
            }
        }
    }

    /// Parses a trust policy from a ledger record. A key of an unsupported type is an error. This must not change,
    /// because it would change the verdicts of existing records.
    ///
    /// # Errors
    /// Returns the same errors as [`Policy::from_bytes`].
    pub fn of_record(text: &str) -> Result<Self, PolicyError> {
        Self::read(text, false)
    }

    fn read(text: &str, unread_allowed: bool) -> Result<Self, PolicyError> {
        if text.len() > POLICY_BYTES_MAX {
            return Err(PolicyError { line: 1, problem: PolicyProblem::TooLarge(text.len()) });
        }
        let mut reading = PolicyParser { unread_allowed, ..PolicyParser::default() };
        let mut line = 0;
        for content in text.split_inclusive('\n') {
            line += 1;
            reading.line(content).map_err(|problem| PolicyError { line, problem })?;
        }
        reading.finish().map_err(|problem| PolicyError { line: line.max(1), problem })
    }
}

impl FromStr for Policy {
    type Err = PolicyError;

    fn from_str(text: &str) -> Result<Self, PolicyError> {
        Self::read(text, true)
    }
}

/// Parser state: everything defined by the lines read so far.
#[derive(Default)]
struct PolicyParser {
    logs: Vec<Log>,
    witnesses: Vec<Witness>,
    groups: Vec<Group>,
    quorum: Option<Quorum>,
    names: BTreeMap<Name, Member>,
    keys: BTreeSet<Vec<u8>>,
    taken: BTreeSet<Member>,
    /// Whether keys of an unsupported type are allowed.
    unread_allowed: bool,
    unread_logs: Vec<UnsupportedKey>,
    unread_witnesses: BTreeMap<usize, UnsupportedKey>,
}

impl PolicyParser {
    fn line(&mut self, content: &str) -> Result<(), PolicyProblem> {
        let line = content.strip_suffix('\n').ok_or(PolicyProblem::NoNewline)?;
        if let Some(byte) = line.bytes().find(|byte| byte.is_ascii_control() && *byte != b'\t') {
            return Err(PolicyProblem::ControlCharacter(byte));
        }
        let mut words = line.split([' ', '\t']).filter(|word| !word.is_empty());
        match words.next() {
            None => Ok(()),
            Some(comment) if comment.starts_with('#') => Ok(()),
            Some("log") => self.log(&words.collect::<Vec<_>>()),
            Some("witness") => self.witness(&words.collect::<Vec<_>>()),
            Some("group") => self.group(&words.collect::<Vec<_>>()),
            Some("quorum") => self.quorum(&words.collect::<Vec<_>>()),
            Some(_) => Err(PolicyProblem::UnknownLine),
        }
    }

    fn log(&mut self, words: &[&str]) -> Result<(), PolicyProblem> {
        let (key, url) = match words {
            [key] => (key, None),
            [key, url] => (key, Some(*url)),
            _ => return Err(LOG_SHAPE),
        };
        if self.logs.len() + self.unread_logs.len() == LOGS_MAX {
            return Err(PolicyProblem::TooMany(LOGS_MAX));
        }
        if let Some(unread) = self.unread(key, url)? {
            self.unread_logs.push(unread);
            return Ok(());
        }
        let log = Log { key: self.key(key, KeyRole::Log)?, url: checked_url(url)? };
        self.logs.push(log);
        Ok(())
    }

    fn witness(&mut self, words: &[&str]) -> Result<(), PolicyProblem> {
        let (name, key, url) = match words {
            [name, key] => (name, key, None),
            [name, key, url] => (name, key, Some(*url)),
            _ => return Err(WITNESS_SHAPE),
        };
        if self.witnesses.len() + self.unread_witnesses.len() == WITNESSES_MAX {
            return Err(PolicyProblem::TooMany(WITNESSES_MAX));
        }
        if let Some(unread) = self.unread(key, url)? {
            // A group without members is never satisfied.
            let place = self.groups.len();
            let name = self.define(name, Member::Group(place))?;
            self.groups.push(Group { name, threshold: Threshold::Any, members: Vec::new() });
            self.unread_witnesses.insert(place, unread);
            return Ok(());
        }
        let name = self.define(name, Member::Witness(self.witnesses.len()))?;
        let witness = Witness { name, key: self.key(key, KeyRole::Cosigner)?, url: checked_url(url)? };
        self.witnesses.push(witness);
        Ok(())
    }

    fn group(&mut self, words: &[&str]) -> Result<(), PolicyProblem> {
        let [name, threshold, members @ ..] = words else { return Err(GROUP_SHAPE) };
        if members.is_empty() {
            return Err(GROUP_SHAPE);
        }
        if self.groups.len() - self.unread_witnesses.len() == GROUPS_MAX {
            return Err(PolicyProblem::TooMany(GROUPS_MAX));
        }
        let threshold = parse_threshold(threshold, members.len())?;
        let members = members.iter().map(|name| self.take_member(name)).collect::<Result<Vec<_>, _>>()?;
        // Define the name after resolving the members, so that a group cannot contain itself.
        let name = self.define(name, Member::Group(self.groups.len()))?;
        self.groups.push(Group { name, threshold, members });
        Ok(())
    }

    fn quorum(&mut self, words: &[&str]) -> Result<(), PolicyProblem> {
        let [name] = words else { return Err(QUORUM_SHAPE) };
        if self.quorum.is_some() {
            return Err(PolicyProblem::SecondQuorum);
        }
        self.quorum = Some(if *name == "none" { Quorum::None } else { Quorum::Of(self.look_up(name)?.1) });
        Ok(())
    }

    fn finish(self) -> Result<Policy, PolicyProblem> {
        let Self { logs, witnesses, groups, quorum, unread_logs, unread_witnesses, .. } = self;
        let quorum = quorum.ok_or(PolicyProblem::NoQuorum)?;
        let organisations = Vec::new();
        let mut policy = Policy { logs, witnesses, groups, quorum, organisations, unread_logs, unread_witnesses };
        policy.organisations = policy.find_organisations();
        Ok(policy)
    }

    fn key(&mut self, text: &str, role: KeyRole) -> Result<VerifierKey, PolicyProblem> {
        let key: VerifierKey = text.parse()?;
        if key.role() != role {
            let expected = role.type_byte();
            let actual = key.role().type_byte();
            return Err(PolicyProblem::WrongKeyType { expected, actual });
        }
        if self.keys.insert(key.key_bytes().to_vec()) { Ok(key) } else { Err(PolicyProblem::DuplicateKey) }
    }

    /// Parses `key` as an ML-DSA-44 key, a type that a policy may list but this crate cannot verify. Returns `None` if
    /// it is another type of key, or if the parser does not allow unsupported keys.
    fn unread(&mut self, key: &str, url: Option<&str>) -> Result<Option<UnsupportedKey>, PolicyProblem> {
        let Some(bytes) = ml_dsa_44(key)?.filter(|_| self.unread_allowed) else { return Ok(None) };
        if !self.keys.insert(bytes) {
            return Err(PolicyProblem::DuplicateKey);
        }
        Ok(Some(UnsupportedKey { key: key.to_owned(), url: checked_url(url)? }))
    }

    fn define(&mut self, name: &str, member: Member) -> Result<Name, PolicyProblem> {
        let name = Name::new(name)?;
        match self.names.insert(name.clone(), member) {
            None => Ok(name),
            Some(_) => Err(PolicyProblem::DuplicateName(name)),
        }
    }

    fn look_up(&self, name: &str) -> Result<(Name, Member), PolicyProblem> {
        let name = Name::new(name)?;
        match self.names.get(&name) {
            Some(member) => Ok((name, *member)),
            None => Err(PolicyProblem::UnknownName(name.as_str().to_owned())),
        }
    }

    fn take_member(&mut self, name: &str) -> Result<Member, PolicyProblem> {
        let (name, member) = self.look_up(name)?;
        if self.taken.insert(member) { Ok(member) } else { Err(PolicyProblem::MemberTwice(name)) }
    }
}

fn parse_threshold(text: &str, members: usize) -> Result<Threshold, PolicyProblem> {
    match text {
        "any" => return Ok(Threshold::Any),
        "all" => return Ok(Threshold::All),
        _ => {}
    }
    match text.parse::<usize>() {
        Ok(count) if (1..=members).contains(&count) && count.to_string() == text => Ok(Threshold::AtLeast(count)),
        _ => Err(PolicyProblem::BadThreshold { members }),
    }
}

fn checked_url(url: Option<&str>) -> Result<Option<String>, PolicyProblem> {
    match url {
        Some(url) if url.len() > URL_BYTES_MAX => Err(PolicyProblem::UrlTooLong(url.len())),
        _ => Ok(url.map(str::to_owned)),
    }
}
