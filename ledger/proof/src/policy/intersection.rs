//! Quorum intersection: checks that any two sets of organisations that satisfy a policy have enough in common.
//!
//! Two conflicting checkpoints need two satisfying sets, and every organisation that is in both sets has signed both
//! checkpoints. If any two sets share at least f + 1 organisations and at most f are dishonest, then an honest
//! organisation would have to sign both, which it never does.

use super::model::{Name, Policy, Quorum};

/// Maximum number of organisations that the quorum intersection check supports, since it enumerates all 2^n subsets.
pub(crate) const ORGANISATIONS_MAX: usize = 16;

/// Returns how many dishonest organisations a k-of-n quorum must tolerate: f = max(1, ⌊(n − 1) / 3⌋), or 0 if n ≤ 1.
///
/// The usual ⌊(n − 1) / 3⌋ is 0 for n = 3. That would allow a 2-of-3 quorum. Two such quorums can overlap in just one
/// organisation, which could then fork the history. With few organisations we would rather halt than trust a single
/// one, so we always allow for one dishonest organisation. The resulting quorums are 2 of 2, 3 of 3, 3 of 4, 4 of 5, 4
/// of 6 and 5 of 7.
#[must_use]
pub const fn tolerated_liars(organisations: usize) -> usize {
    match organisations {
        0 | 1 => 0,
        2..=6 => 1,
        n => (n - 1) / 3,
    }
}

/// Returns the smallest safe quorum size `k` for `n` organisations. Any two sets of `k` organisations then have at
/// least `f + 1` in common, where `f` is [`tolerated_liars`]. The result is the smallest `k > (n + f) / 2`, or 0 if `n`
/// is 0.
#[must_use]
pub const fn smallest_intersecting_k(organisations: usize) -> usize {
    if organisations == 0 {
        return 0;
    }
    // Halve n and f separately and add back the remainders, so that no input can overflow.
    let liars = tolerated_liars(organisations);
    organisations / 2 + liars / 2 + (organisations % 2 + liars % 2) / 2 + 1
}

/// Two sets of organisations that both satisfy the policy but have too few members in common.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CounterExample {
    /// A set of organisations that satisfies the policy.
    pub set_a: Vec<Name>,
    /// A second set of organisations that satisfies the policy but has too few members in common with `set_a`.
    pub set_b: Vec<Name>,
    /// The organisations that are in both quorums. There are so few that all of them could be dishonest.
    pub shared: Vec<Name>,
}

/// An error from the quorum intersection check, which requires any two quorums to have an honest organisation in
/// common.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("intersection")]
pub enum IntersectionError {
    /// Two quorums of the policy have too few organisations in common.
    #[error(
        "{} and {} both satisfy the policy and share only {}: with {liars} dishonest organisation(s) two histories \
         could be signed; raise the quorum",
        format_names(&.example.set_a), format_names(&.example.set_b), format_names(&.example.shared)
    )]
    Splits {
        /// The number of dishonest organisations that the policy must tolerate.
        liars: usize,
        /// The two quorums that have too few organisations in common.
        example: CounterExample,
    },
    /// A quorum of the new policy and a quorum of the old policy have too few organisations in common.
    #[error(
        "{} satisfies the new policy, {} the previous one, and they share only {}: with {liars} dishonest \
         organisation(s) two histories could be signed; change the policy in smaller steps",
        format_names(&.example.set_a), format_names(&.example.set_b), format_names(&.example.shared)
    )]
    SplitsFromOld {
        /// The number of dishonest organisations that the old policy tolerates.
        liars: usize,
        /// The two quorums that share too few organisations: `set_a` satisfies the new policy, and `set_b` the old one.
        example: CounterExample,
    },
    /// The policy has too many organisations for the quorum intersection check.
    #[error("the policy has {0} organisations; at most 16 can be checked")]
    TooManyOrganisations(usize),
    /// No set of organisations satisfies the policy. This cannot happen for a parsed policy. The variant exists so that
    /// the quorum intersection check cannot pass merely because there are no quorums.
    #[error("the policy cannot be satisfied even by all organisations together")]
    Unsatisfiable,
}

fn format_names(set: &[Name]) -> String {
    format!("{{{}}}", set.iter().map(Name::as_str).collect::<Vec<_>>().join(", "))
}

impl Policy {
    /// Checks that any two quorums of the policy share at least `liars + 1` organisations.
    ///
    /// Only minimal sets are compared, because adding organisations to a set can only enlarge an intersection.
    ///
    /// # Errors
    /// [`IntersectionError::Splits`] if the check fails, with the two sets that have the smallest intersection.
    pub fn check_intersection(&self, liars: usize) -> Result<(), IntersectionError> {
        let count = self.organisations.len();
        if count > ORGANISATIONS_MAX {
            return Err(IntersectionError::TooManyOrganisations(count));
        }
        let minimal = self.minimal_sets(count as u32);
        if minimal.is_empty() {
            return Err(IntersectionError::Unsatisfiable);
        }
        let mut fewest = u32::MAX;
        let mut worst = (0, 0);
        for (at, a) in minimal.iter().enumerate() {
            for b in &minimal[at..] {
                let shared = (a & b).count_ones();
                if shared < fewest {
                    (fewest, worst) = (shared, (*a, *b));
                }
            }
        }
        if fewest as usize > liars {
            return Ok(());
        }
        let (a, b) = worst;
        let example = CounterExample { set_a: self.names(a), set_b: self.names(b), shared: self.names(a & b) };
        Err(IntersectionError::Splits { liars, example })
    }

    /// Runs [`Policy::check_intersection`] with the [`tolerated_liars`] for this number of organisations.
    ///
    /// # Errors
    /// Returns the same errors as [`Policy::check_intersection`].
    pub fn check_quorum(&self) -> Result<(), IntersectionError> {
        self.check_intersection(tolerated_liars(self.organisations.len()))
    }

    /// Checks that it is safe to switch from the policy `old` to this one. If `old` tolerates f dishonest
    /// organisations, each old quorum must have more than f organisations in common with each new quorum. Organisations
    /// are matched by name.
    ///
    /// # Errors
    /// [`IntersectionError::SplitsFromOld`] if the check fails, with the two sets that have the smallest intersection.
    pub fn check_transition(&self, old: &Self) -> Result<(), IntersectionError> {
        let sets = |policy: &Self| -> Result<Vec<u32>, IntersectionError> {
            let count = policy.organisations.len();
            if count > ORGANISATIONS_MAX {
                return Err(IntersectionError::TooManyOrganisations(count));
            }
            let minimal = policy.minimal_sets(count as u32);
            let none = minimal.is_empty() || policy.quorum == Quorum::None;
            if none { Err(IntersectionError::Unsatisfiable) } else { Ok(minimal) }
        };
        let new_sets = sets(self)?;
        let old_sets = sets(old)?;
        let liars = tolerated_liars(old.organisations.len());
        let mut fewest = u32::MAX;
        let mut worst = (0, 0);
        for new in new_sets {
            let in_old = self.translate_set(new, old);
            for old in &old_sets {
                let shared = (in_old & old).count_ones();
                if shared < fewest {
                    (fewest, worst) = (shared, (new, *old));
                }
            }
        }
        if fewest as usize > liars {
            return Ok(());
        }
        let set_a = self.names(worst.0);
        let set_b = old.names(worst.1);
        let shared = set_a.iter().filter(|name| set_b.contains(name)).cloned().collect();
        Err(IntersectionError::SplitsFromOld { liars, example: CounterExample { set_a, set_b, shared } })
    }

    /// Re-indexes a bit set of this policy's organisations for the policy `other`, dropping organisations that `other`
    /// does not list.
    fn translate_set(&self, set: u32, other: &Self) -> u32 {
        let place = |name: &Name| other.organisations.iter().position(|one| one.name == *name);
        let members = self.organisations.iter().enumerate().filter(|(at, _)| set >> at & 1 == 1);
        members.filter_map(|(_, one)| place(&one.name)).fold(0, |bits, place| bits | 1 << place)
    }

    /// Returns the minimal quorums: those that stop being a quorum if any one organisation is removed. Adding an
    /// organisation never breaks a threshold, so the policy's quorums are exactly the supersets of the minimal ones.
    fn minimal_sets(&self, count: u32) -> Vec<u32> {
        let satisfying: Vec<bool> = (0..1_u32 << count).map(|set| self.satisfied_by(set)).collect();
        let satisfies = |set: u32| satisfying.get(set as usize) == Some(&true);
        let minimal =
            |set: &u32| satisfies(*set) && (0..count).all(|one| set & (1 << one) == 0 || !satisfies(set & !(1 << one)));
        (0..1_u32 << count).filter(minimal).collect()
    }

    fn names(&self, set: u32) -> Vec<Name> {
        let members = self.organisations.iter().enumerate().filter(|(place, _)| set >> place & 1 == 1);
        members.map(|(_, organisation)| organisation.name.clone()).collect()
    }
}
