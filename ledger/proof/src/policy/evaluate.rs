//! Decides whether a set of cosignatures or organisations reaches a policy's quorum.

use super::model::{Member, Name, Policy, Quorum};
use crate::note::VerifierKey;

/// The result of evaluating a set of verified cosigner keys against a policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evaluation {
    /// Whether the quorum is reached.
    pub satisfied: bool,
    /// The organisations that have cosigned, in the policy's order.
    pub organisations: Vec<Name>,
}

impl Policy {
    /// Evaluates a set of keys whose cosignatures over the same text *have already been verified*. Unknown keys are
    /// ignored, and each key counts once.
    #[must_use]
    pub fn evaluate<'a>(&self, verified: impl IntoIterator<Item = &'a VerifierKey>) -> Evaluation {
        let mut cosigned = vec![false; self.witnesses.len()];
        for key in verified {
            if let Some(place) = self.witnesses.iter().position(|witness| witness.key == *key) {
                cosigned[place] = true;
            }
        }
        let witnessed = self.evaluate_groups(|member| match member {
            Member::Witness(place) => Some(cosigned.get(place) == Some(&true)),
            Member::Group(_) => None,
        });
        let has = |member| witnessed.has(member, &cosigned);
        let organisations = self.organisations.iter().filter(|organisation| has(organisation.member));
        Evaluation {
            satisfied: match self.quorum {
                Quorum::None => true,
                Quorum::Of(member) => has(member),
            },
            organisations: organisations.map(|organisation| organisation.name.clone()).collect(),
        }
    }

    /// Returns whether the named organisations reach the quorum, as the signers of a governance decision must. Names
    /// that the quorum does not count are ignored. Always returns `false` for a policy with `quorum none`.
    #[must_use]
    pub fn satisfied_by_organisations<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> bool {
        let place = |name: &str| self.organisations.iter().position(|organisation| organisation.name.as_str() == name);
        let bits = names.into_iter().filter_map(place).filter_map(|place| 1_u32.checked_shl(place as u32));
        self.quorum != Quorum::None && self.satisfied_by(bits.fold(0, |set, bit| set | bit))
    }

    /// Returns whether a set of organisations forms a quorum. The set is a bit mask, in which bit `i` represents
    /// element `i` of [`Policy::organisations`].
    pub(super) fn satisfied_by(&self, organisations: u32) -> bool {
        let given = |member: Member| {
            let place = self.organisations.iter().position(|organisation| organisation.member == member);
            place.map(|place| organisations.checked_shr(place as u32).is_some_and(|set| set & 1 == 1))
        };
        match self.quorum {
            Quorum::None => true,
            Quorum::Of(member) => {
                let groups = self.evaluate_groups(given);
                given(member).unwrap_or_else(|| groups.has(member, &[]))
            }
        }
    }

    /// Determines which of the policy's groups are satisfied. Groups are evaluated in the order in which they are
    /// defined, so a nested group comes before its parent.
    ///
    /// `given` can override the result for any witness or group. A witness for which `given` returns `None` is treated
    /// as not having cosigned.
    fn evaluate_groups(&self, given: impl Fn(Member) -> Option<bool>) -> Groups {
        let mut groups = Groups(Vec::with_capacity(self.groups.len()));
        for (place, group) in self.groups.iter().enumerate() {
            let has = |member: &&Member| given(**member).unwrap_or_else(|| groups.has(**member, &[]));
            let enough = || group.members.iter().filter(has).count() >= group.threshold.count(group.members.len());
            let value = given(Member::Group(place)).unwrap_or_else(enough);
            groups.0.push(value);
        }
        groups
    }
}

/// Whether each of the policy's groups has reached its threshold, in the order in which they are defined.
struct Groups(Vec<bool>);

impl Groups {
    fn has(&self, member: Member, witnesses: &[bool]) -> bool {
        let (values, place) = match member {
            Member::Witness(place) => (witnesses, place),
            Member::Group(place) => (self.0.as_slice(), place),
        };
        values.get(place) == Some(&true)
    }
}
