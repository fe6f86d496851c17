//! The data model of a trust policy, and its formatting as text.

use std::collections::BTreeMap;
use std::fmt;

use super::parse::{NAME_BYTES_MAX, PolicyError, PolicyProblem};
use crate::note::VerifierKey;

/// The name of a witness, group or organisation within a policy. Names are opaque and compared byte for byte.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(String);

impl Name {
    /// Validates a name: 1 to 255 bytes, without spaces or ASCII control characters, and not `none`.
    ///
    /// # Errors
    /// [`PolicyProblem::BadName`] if the name is invalid.
    pub fn new(name: &str) -> Result<Self, PolicyProblem> {
        let forbidden = |byte: u8| byte == b' ' || byte.is_ascii_control();
        if name.is_empty() || name.len() > NAME_BYTES_MAX || name == "none" || name.bytes().any(forbidden) {
            return Err(PolicyProblem::BadName);
        }
        Ok(Self(name.to_owned()))
    }

    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Name {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

/// A `log` line of a policy, which lists a key that may sign checkpoints on behalf of the log. The key's name is the
/// log's origin.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Log {
    /// The key that signs on behalf of the log. Its role is [`crate::note::KeyRole::Log`].
    pub key: VerifierKey,
    /// The log's URL, if given.
    pub url: Option<String>,
}

/// A `witness` line of a policy, which lists one of an organisation's cosigner keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Witness {
    /// The witness's name in this policy.
    pub name: Name,
    /// The key with which the witness cosigns. Its role is [`crate::note::KeyRole::Cosigner`].
    pub key: VerifierKey,
    /// The witness's URL, if given.
    pub url: Option<String>,
}

/// The number of members that must cosign to satisfy a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Threshold {
    /// At least one member of the group must cosign.
    Any,
    /// Every member of the group must cosign.
    All,
    /// At least this many members of the group must cosign. The value is between 1 and the size of the group.
    AtLeast(usize),
}

impl Threshold {
    /// Returns how many members of a group must cosign, given the group's size, `members`.
    #[must_use]
    pub const fn count(self, members: usize) -> usize {
        match self {
            Self::Any => 1,
            Self::All => members,
            Self::AtLeast(count) => count,
        }
    }
}

impl fmt::Display for Threshold {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => out.write_str("any"),
            Self::All => out.write_str("all"),
            Self::AtLeast(count) => write!(out, "{count}"),
        }
    }
}

/// A member of a group, as an index into [`Policy::witnesses`] or [`Policy::groups`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Member {
    /// The member is the witness with this index.
    Witness(usize),
    /// The member is the group with this index, which must be defined earlier in the policy.
    Group(usize),
}

/// A group in a policy. It is satisfied when enough of its members (witnesses or earlier groups) have cosigned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// The group's name in this policy.
    pub name: Name,
    /// How many members must cosign.
    pub threshold: Threshold,
    /// The group's members, in the order in which the policy lists them. The list is empty only if this group is a
    /// placeholder for a witness with an unsupported key type. Such a group is never satisfied.
    pub members: Vec<Member>,
}

/// A policy line with an unsupported key type (ML-DSA-44). The line is preserved, but its signatures never count.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct UnsupportedKey {
    pub(super) key: String,
    pub(super) url: Option<String>,
}

impl fmt::Display for UnsupportedKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.key)?;
        self.url.iter().try_for_each(|url| write!(out, " {url}"))
    }
}

/// The cosignatures that a checkpoint requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quorum {
    /// No cosignatures are required. This is never acceptable for an election, and [`Policy::check_intersection`]
    /// rejects it.
    None,
    /// The quorum is reached when this witness has cosigned, or when this group has reached its threshold.
    Of(Member),
}

/// An organisation in a trust policy.
///
/// It is usually a group of witnesses (its cosigner keys), nested inside the top-level quorum group. A single witness
/// also counts as an organisation if its parent is the quorum group or a group that contains other groups. The quorum
/// group itself is never an organisation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Organisation {
    /// The name of the group or witness that represents the organisation.
    pub name: Name,
    /// The group or witness that represents the organisation.
    pub member: Member,
    /// The organisation's cosigner keys, as indices into [`Policy::witnesses`].
    pub witnesses: Vec<usize>,
}

/// A trust policy. It is parsed from text, and displays as canonical text that parses to an equal policy.
///
/// Invariants: a group's members are witnesses or earlier groups, no member belongs to two groups, and no public key
/// occurs twice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    pub(super) logs: Vec<Log>,
    pub(super) witnesses: Vec<Witness>,
    pub(super) groups: Vec<Group>,
    pub(super) quorum: Quorum,
    pub(super) organisations: Vec<Organisation>,
    pub(super) unread_logs: Vec<UnsupportedKey>,
    /// The witnesses whose key type is unsupported. Each is represented by an empty placeholder in `groups`, and is
    /// keyed here by that placeholder's index.
    pub(super) unread_witnesses: BTreeMap<usize, UnsupportedKey>,
}

impl Policy {
    /// Builds Tamga's standard policy: an organisation cosigns with any one of its keys, and `k` organisations form a
    /// quorum.
    ///
    /// # Errors
    /// A [`PolicyError`] if the result would be invalid. Its line number refers to the generated text.
    pub fn of_organisations(
        logs: &[Log],
        organisations: &[(Name, Vec<Witness>)],
        k: usize,
    ) -> Result<Self, PolicyError> {
        // Third-party parsers reject keywords as names, so we never generate them. C2SP forbids only `none`, and our
        // parser must keep accepting policies that are already in ledgers.
        let keyword = |name: &Name| ["log", "witness", "group", "quorum", "any", "all"].contains(&name.as_str());
        if let Some((at, (name, _))) = organisations.iter().enumerate().find(|(_, (name, _))| keyword(name)) {
            return Err(PolicyError { line: at + 1, problem: PolicyProblem::Keyword(name.to_string()) });
        }
        let mut text: String = logs.iter().map(|log| format!("{log}\n")).collect();
        for (name, witnesses) in organisations {
            witnesses.iter().for_each(|witness| text += &format!("{witness}\n"));
            let members: String = witnesses.iter().map(|witness| format!(" {}", witness.name)).collect();
            text += &format!("group {name} any{members}\n");
        }
        let names: String = organisations.iter().map(|(name, _)| format!(" {name}")).collect();
        text += &format!("group organisations {k}{names}\nquorum organisations\n");
        text.parse()
    }

    /// Returns the keys that may sign on behalf of the log. The list is empty if the policy does not identify the log
    /// by a key.
    #[must_use]
    pub fn logs(&self) -> &[Log] {
        &self.logs
    }

    /// Returns all cosigner keys, whether or not the quorum counts them.
    #[must_use]
    pub fn witnesses(&self) -> &[Witness] {
        &self.witnesses
    }

    /// Returns all groups. Each one comes before any group that contains it.
    #[must_use]
    pub fn groups(&self) -> &[Group] {
        &self.groups
    }

    /// Returns the quorum that a checkpoint must reach.
    #[must_use]
    pub const fn quorum(&self) -> Quorum {
        self.quorum
    }

    /// Returns the organisations that count towards the quorum, in the order in which the quorum's group lists them.
    #[must_use]
    pub fn organisations(&self) -> &[Organisation] {
        &self.organisations
    }

    /// Returns the organisation that a witness cosigns for, or `None` if the witness does not count towards the quorum.
    #[must_use]
    pub fn organisation_of(&self, witness: &Name) -> Option<&Name> {
        let place = self.witnesses.iter().position(|one| one.name == *witness)?;
        let organisation = self.organisations.iter().find(|organisation| organisation.witnesses.contains(&place))?;
        Some(&organisation.name)
    }

    /// Returns whether a checkpoint must be signed by a log key. This can be `true` even if [`logs`](Self::logs) is
    /// empty, because that list omits keys of unsupported types. In that case, no checkpoint can satisfy the policy.
    #[must_use]
    pub const fn names_logs(&self) -> bool {
        !self.logs.is_empty() || !self.unread_logs.is_empty()
    }

    /// Returns the names of keys of an unsupported type (ML-DSA-44). Their lines are preserved, but their signatures
    /// never count.
    pub fn unread_keys(&self) -> impl Iterator<Item = &str> {
        let keys = self.unread_logs.iter().chain(self.unread_witnesses.values());
        keys.map(|unread| unread.key.split('+').next().unwrap_or_default())
    }

    /// Iterates over all the policy's keys: log keys first, then witness keys.
    pub fn keys(&self) -> impl Iterator<Item = &VerifierKey> {
        let logs = self.logs.iter().map(|log| &log.key);
        logs.chain(self.witnesses.iter().map(|witness| &witness.key))
    }

    pub(super) fn name_of(&self, member: Member) -> &str {
        let name = match member {
            Member::Witness(place) => self.witnesses.get(place).map(|witness| &witness.name),
            Member::Group(place) => self.groups.get(place).map(|group| &group.name),
        };
        name.map_or("", Name::as_str)
    }

    pub(super) fn find_organisations(&self) -> Vec<Organisation> {
        let mut found = Vec::new();
        if let Quorum::Of(member) = self.quorum {
            self.add_organisations(member, true, &mut found);
        }
        found
    }

    /// Collects the organisations by walking the tree of groups down from the quorum. The recursion depth is at most
    /// `super::GROUPS_MAX`.
    fn add_organisations(&self, member: Member, is_quorum: bool, found: &mut Vec<Organisation>) {
        let mut organisation = |name: &Name, witnesses| {
            found.push(Organisation { name: name.clone(), member, witnesses });
        };
        match member {
            Member::Witness(place) => {
                if let Some(witness) = self.witnesses.get(place) {
                    organisation(&witness.name, vec![place]);
                }
            }
            Member::Group(place) => {
                let Some(group) = self.groups.get(place) else { return };
                match self.only_witnesses(group) {
                    Some(witnesses) if !is_quorum => organisation(&group.name, witnesses),
                    _ => group.members.iter().for_each(|member| self.add_organisations(*member, false, found)),
                }
            }
        }
    }

    /// Returns the indices of the group's witnesses, skipping those with unsupported keys, or `None` if the group
    /// contains another group.
    fn only_witnesses(&self, group: &Group) -> Option<Vec<usize>> {
        let is_unread =
            |member: &&Member| matches!(member, Member::Group(place) if self.unread_witnesses.contains_key(place));
        let witness = |member: &Member| match member {
            Member::Witness(place) => Some(*place),
            Member::Group(_) => None,
        };
        group.members.iter().filter(|member| !is_unread(member)).map(witness).collect()
    }
}

impl fmt::Display for Log {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "log {}", self.key)?;
        self.url.iter().try_for_each(|url| write!(out, " {url}"))
    }
}

impl fmt::Display for Witness {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "witness {} {}", self.name, self.key)?;
        self.url.iter().try_for_each(|url| write!(out, " {url}"))
    }
}

impl fmt::Display for Policy {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.logs.iter().try_for_each(|log| writeln!(out, "{log}"))?;
        self.unread_logs.iter().try_for_each(|log| writeln!(out, "log {log}"))?;
        self.witnesses.iter().try_for_each(|witness| writeln!(out, "{witness}"))?;
        for (place, group) in self.groups.iter().enumerate() {
            if let Some(unread) = self.unread_witnesses.get(&place) {
                writeln!(out, "witness {} {unread}", group.name)?;
                continue;
            }
            write!(out, "group {} {}", group.name, group.threshold)?;
            group.members.iter().try_for_each(|member| write!(out, " {}", self.name_of(*member)))?;
            writeln!(out)?;
        }
        match self.quorum {
            Quorum::None => writeln!(out, "quorum none"),
            Quorum::Of(member) => writeln!(out, "quorum {}", self.name_of(member)),
        }
    }
}
