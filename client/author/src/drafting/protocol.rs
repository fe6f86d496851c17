//! Checks the numbers and names that a commission types in for a protocol or a phase record.

use super::DraftError;
use crate::author::lines_of;
use crate::counting::CountsByConstituency;
use tamga_ledger::kinds::{CommissionRole, Election, Form, LineValue, MEMBER_ROLES, MemberRole};

/// Sorts a protocol's (line code, value) pairs into the order of the lines on its form.
///
/// # Errors
/// Fails if a line is unknown, repeated or missing.
pub fn order_lines(form: &Form, lines: &[(String, u64)]) -> Result<Vec<LineValue>, DraftError> {
    for (index, (code, _)) in lines.iter().enumerate() {
        if !form.lines.iter().any(|line| line.code == *code) {
            return Err(DraftError::UnknownLine { code: code.clone() });
        }
        if lines[..index].iter().any(|(earlier, _)| earlier == code) {
            return Err(DraftError::RepeatedLine { code: code.clone() });
        }
    }
    let value = |code: &str| lines.iter().find(|(other, _)| other == code).map(|(_, value)| *value);
    if let Some(missing) = form.lines.iter().find(|line| value(&line.code).is_none()) {
        return Err(DraftError::MissingLine { code: missing.code.clone(), title: Box::new(missing.title.clone()) });
    }
    Ok(lines_of(form, |code| value(code).unwrap_or(0)))
}

/// Returns the counts that a unit's protocol publishes for its own `constituency`. If nobody voted the result is empty,
/// as the ledger requires.
///
/// # Errors
/// Returns [`DraftError::TooFewBallots`] if the counts could reveal how individuals voted. They must then be hidden.
pub fn counts_to_show(election: &Election, constituency: u32, counts: &[u64]) -> Result<Vec<u64>, DraftError> {
    let minimum = u64::from(election.cell_papers_min);
    match counts.iter().fold(0_u64, |sum, count| sum.saturating_add(*count)) {
        0 => Ok(Vec::new()),
        ballots if ballots >= minimum => Ok(counts.to_vec()),
        ballots => Err(DraftError::TooFewBallots { ballots, minimum, constituency }),
    }
}

/// Collects a protocol's hidden counts by constituency. `shown` is the constituency whose counts are public, if any.
///
/// # Errors
/// Returns [`DraftError::RepeatedConstituency`] if a constituency appears twice or equals `shown`. The likely cause is
/// a mistyped constituency number, which would corrupt the counts of two constituencies.
pub fn collect_hidden_counts(
    hidden: &[(u32, Vec<u64>)],
    shown: Option<u32>,
) -> Result<CountsByConstituency, DraftError> {
    let mut counts = CountsByConstituency::new();
    for (number, votes) in hidden {
        if shown == Some(*number) || counts.insert(*number, votes.clone()).is_some() {
            return Err(DraftError::RepeatedConstituency { number: *number });
        }
    }
    Ok(counts)
}

/// Checks the members that a unit's phase report, such as its opening report, lists as present.
///
/// # Errors
/// Fails if a member appears twice, or if there is more than one chair or secretary.
pub fn check_member_roles(members: &[MemberRole]) -> Result<(), DraftError> {
    for (index, member) in members.iter().enumerate() {
        let earlier = &members[..index];
        if earlier.iter().any(|other| other.key == member.key) {
            return Err(DraftError::RepeatedMember { key: member.key });
        }
        // Roles are numbered from 1: chair, secretary, member.
        if member.role < CommissionRole::Member.code() && earlier.iter().any(|other| other.role == member.role) {
            let name = usize::from(member.role.number()).checked_sub(1).and_then(|index| MEMBER_ROLES.get(index));
            return Err(DraftError::RepeatedRole { name: name.copied().unwrap_or("?") });
        }
    }
    Ok(())
}
