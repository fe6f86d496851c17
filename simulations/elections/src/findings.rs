//! Recognises the faults that a review found in rules version 4, to show that general moves find them too.
//!
//! The generator knows nothing of this table. A fault counts as found when a failure, after shrinking, has its symptom
//! and still needs the moves that the review describes.

use crate::generate::generate;
use crate::invariants::Symptom;
use crate::scenario::{Party, Scenario};
use crate::search::{Failure, Rules, play, shrink_against};
use crate::story::{Decision, Edit, Misuse, Move, Route};
use tamga_ledger::irregularities::Guard;
use tamga_ledger::kinds::HolderClass;

/// A known fault of rules version 4.
#[derive(Debug, Clone, Copy)]
pub struct Finding {
    /// A short description.
    pub name: &'static str,
    symptom: Symptom,
    is_told_by: fn(&Scenario, &[Move]) -> bool,
    /// A guard that must prevent the failure. Without this, shrinking can turn one fault into a simpler one.
    cure: Option<Guard>,
}

impl Finding {
    const fn cured_by(self, guard: Guard) -> Self {
        Self { cure: Some(guard), ..self }
    }

    fn find_in(&self, seed: u64) -> Option<Failure> {
        let rules = Rules::released_version_4();
        let mut cured = rules.clone();
        cured.without.retain(|guard| Some(*guard) != self.cure);
        let failure = shrink_against(&rules, self.cure.and(Some(&cured)), seed, self.symptom)?;
        (self.is_told_by)(&failure.scenario, &failure.moves).then_some(failure)
    }
}

const fn finding(name: &'static str, symptom: Symptom, is_told_by: fn(&Scenario, &[Move]) -> bool) -> Finding {
    Finding { name, symptom, is_told_by, cure: None }
}

/// Returns whether the story has a move that matches the pattern.
macro_rules! has {
    ($moves:expr, $pattern:pat $(if $guard:expr)?) => {
        $moves.iter().any(|step| matches!(step, $pattern $(if $guard)?))
    };
}

/// The known faults.
pub const FINDINGS: &[Finding] = &[
    finding("1. a station hides and falsifies its counts", Symptom::FalseMatch, |scenario, _| {
        matches!(scenario.party, Party::Station(_))
    }),
    finding("2a. the audit ignores a reinstated candidate", Symptom::WrongOutcomeConfirmed, |_, moves| {
        let is_exclusion =
            |decision: &Decision| matches!(decision, Decision::Strike { .. } | Decision::Withdraw { .. });
        has!(moves, Move::Act { decision, .. } | Move::Misuse { record: Misuse::Act { decision, .. }, .. } if is_exclusion(decision))
            && has!(moves, Move::Act { decision: Decision::Cancel(_), .. })
    }),
    finding("2b. one impossible count cancels honest findings", Symptom::WrongOutcomeConfirmed, |_, moves| {
        has!(moves, Move::Misuse { record: Misuse::AuditCount(_), .. })
    }),
    finding("3. a recount after the Results seal is rejected", Symptom::RecountRejected, |_, _| true),
    finding("4. one mistyped line decides the presidency", Symptom::WrongWinner, |scenario, moves| {
        scenario.party == Party::Nobody && has!(moves, Move::File { typos, .. } if matches!(typos[..], [Edit::Line(_)]))
    }),
    finding("5a. a second device leaves no trace", Symptom::KeyUnreported, |_, moves| {
        has!(moves, Move::Misuse { record: Misuse::Register { class: HolderClass::Device, .. }, .. })
    }),
    finding("5b. a second quorum forges a protocol", Symptom::WrongWinner, |_, moves| {
        has!(moves, Move::Misuse { record: Misuse::Register { class: HolderClass::Member, .. }, .. })
    }),
    finding("5c. a minority takes over the other members' keys", Symptom::KeyUnreported, |scenario, moves| {
        matches!(scenario.party, Party::Minority(_)) && has!(moves, Move::Misuse { record: Misuse::Replace { .. }, .. })
    }),
    finding("6. an honest station continues on paper", Symptom::WrongWinner, |scenario, moves| {
        let closes = |unit| has!(moves, Move::Close { unit: closed, .. } if *closed == unit);
        scenario.party == Party::Nobody
            && has!(moves, Move::Vote(visit) if visit.route == Route::Paper && closes(visit.unit))
    }),
    finding("7. a silent unit counts ballots of absent voters", Symptom::WrongWinner, |scenario, moves| {
        let opens = |unit| has!(moves, Move::Open(opened) if *opened == unit);
        matches!(scenario.party, Party::Station(_))
            && has!(moves, Move::Misuse { record: Misuse::File(unit, edits), .. }
                if !opens(*unit) && has!(edits, Edit::Add { ballots: 3..=99, .. }))
    }),
    finding("8. an act changes the winner after the Archive seal", Symptom::ChangedAfterArchive, |_, _| true),
    finding("9a. the commission locks out a court", Symptom::ActRejected, |_, _| true),
    finding("9b. the commission locks out an observer", Symptom::CopyRejected, |_, moves| {
        has!(moves, Move::Misuse { record: Misuse::Copy(..), times: 2.. })
    }),
    finding("10. the scanner's count exposes a few ballots", Symptom::FewBallotsExposed, |_, moves| {
        has!(moves, Move::ShowScanner(_))
    }),
    finding("11. annulments isolate a hidden cell", Symptom::HiddenCellExposed, |_, moves| {
        has!(moves, Move::Misuse { record: Misuse::Act { decision: Decision::Annul(_), .. }, .. })
    })
    .cured_by(Guard::NarrowedRelease),
];

/// Plays seeds from 1 to `seeds` on version 4 as released, and reports the first failure that shows each finding.
/// Returns the findings that no seed showed.
pub fn rediscover(seeds: u64, mut report: impl FnMut(&Finding, &Failure)) -> Vec<Finding> {
    let rules = Rules::released_version_4();
    let mut missing = FINDINGS.to_vec();
    for seed in 1..=seeds {
        let (scenario, moves) = generate(seed);
        // Shrinking only removes moves, so most stories can be skipped unplayed.
        let may_show = |finding: &Finding| (finding.is_told_by)(&scenario, &moves);
        if !missing.iter().any(may_show) {
            continue;
        }
        let violations = play(&rules, &scenario, &moves, false).0;
        missing.retain(|finding| {
            let has_symptom = violations.iter().any(|violation| violation.symptom == finding.symptom);
            let failure = (has_symptom && may_show(finding)).then(|| finding.find_in(seed)).flatten();
            failure.inspect(|failure| report(finding, failure)).is_none()
        });
    }
    missing
}
