//! Describes a paper audit for people, so that the program, the site and the console use the same words.

use crate::{AuditCoverage, AuditStatus, Claim, ConstituencyAudit, Decision, Estimate, Finding, SampledUnit, Workload};
use tamga_ledger::kinds::AuditMethod;
use tamga_words::{Language, say};

/// Returns a short name for the state of the whole audit. Unlike [`decision`], it knows about samples of fixed size,
/// and does not say "confirmed" of constituencies that were not audited.
#[must_use]
pub fn headline(language: Language, status: &AuditStatus) -> &'static str {
    match find_open_decision(status) {
        None => inconclusive(language),
        Some(Decision::Confirmed) if !status.confirms_everything() => language.say("Confirmed in part"),
        Some(open) => decision(language, open),
    }
}

/// Returns a short name for the state of one constituency's audit.
#[must_use]
pub const fn constituency_headline(language: Language, audit: &ConstituencyAudit) -> &'static str {
    if audit.is_inconclusive { inconclusive(language) } else { decision(language, audit.decision) }
}

const fn inconclusive(language: Language) -> &'static str {
    language.say("Sample counted, risk limit not met")
}

/// Returns the least favourable decision, leaving out samples of fixed size that have ended above the risk limit.
/// Returns `None` if such a sample is all that keeps the audit from being confirmed.
fn find_open_decision(status: &AuditStatus) -> Option<Decision> {
    let open = status.constituencies.iter().filter(|audit| !audit.is_inconclusive);
    open.map(|audit| audit.decision).max().filter(|_| !status.is_inconclusive())
}

/// Explains the state of the whole audit, and says what it covers.
#[must_use]
pub fn summary(language: Language, status: &AuditStatus) -> String {
    let state = match find_open_decision(status) {
        Some(open) => explanation(language, open).to_owned(),
        None => say!(
            language,
            "The sample of fixed size has reached a risk of {risk}. It neither confirms nor refutes the outcome.",
            risk = risk(language, status.risk_ppm())
        ),
    };
    format!("{state} {}", coverage(language, status)).trim_end().to_owned()
}

/// Says how many constituencies and units the audit covers.
#[must_use]
pub fn coverage(language: Language, status: &AuditStatus) -> String {
    let AuditCoverage { constituencies, audited, confirmed, units, units_counted: counted } = status.coverage;
    let units = say!(language, "Units counted: {counted} of {units}.", counted, units);
    match constituencies {
        0 => String::new(),
        1 => units,
        _ => {
            let covered = say!(
                language,
                "Constituencies audited: {audited} of {constituencies}. Confirmed: {confirmed}.",
                audited,
                constituencies,
                confirmed
            );
            format!("{covered} {units}")
        }
    }
}

/// States what the risk assumes about voters whom a station left out. Pass 0 for a plan without a method.
#[must_use]
pub fn assumption(language: Language, turnout_max_ppm: u32) -> String {
    if turnout_max_ppm == 0 {
        return language
            .say("The risk assumes that no station left out voters together with their ballots.")
            .to_owned();
    }
    say!(
        language,
        "The risk allows for voters whom a polling room left out, up to a turnout of {turnout}. It assumes that mobile boxes and remote ballots were fully recorded.",
        turnout = language.share(turnout_max_ppm / 100)
    )
}

/// Describes a plan's stake and the size of its sample.
#[must_use]
pub fn method(language: Language, method: Option<AuditMethod>) -> String {
    let Some(method) = method else { return language.say("Kaplan–Markov test").to_owned() };
    let stake = language.share(method.stake_ppm / 100);
    match method.draws_max {
        0 => say!(language, "Betting test with a stake of {stake}", stake),
        draws => say!(language, "Betting test with a stake of {stake}. Fixed number of draws: {draws}", stake, draws),
    }
}

/// Describes the work that one constituency's audit is expected to need.
#[must_use]
pub fn estimate(language: Language, estimate: &Estimate, risk_limit_ppm: u32) -> String {
    let Estimate { units, expected_units, expected_ballots: ballots, .. } = *estimate;
    let mut parts = vec![match estimate.draws {
        Some(draws) => {
            say!(
                language,
                "Draws: {draws}. Units to count: about {expected_units} of {units}",
                draws,
                expected_units,
                units
            )
        }
        None => say!(language, "A sample would save little or nothing. Units to count: all {units}", units),
    }];
    if let Some(margin) = estimate.smallest_margin {
        parts.push(say!(language, "Ballots: {ballots}. Smallest margin: {margin}", ballots, margin));
    }
    if estimate.risk_ppm > risk_limit_ppm {
        parts.push(say!(language, "Risk reached: {risk}", risk = risk(language, estimate.risk_ppm)));
    }
    parts.join(". ")
}

/// Describes the work of all constituencies together.
#[must_use]
pub fn workload(language: Language, workload: &Workload) -> String {
    let Workload { units, expected_units, ballots, expected_ballots, .. } = *workload;
    say!(
        language,
        "Total. Units to open: about {expected_units} of {units}. Ballots to count: about {expected_ballots} of {ballots}",
        expected_units,
        units,
        expected_ballots,
        ballots
    )
}

/// Returns a short name for a decision. Prefer [`headline`] and [`constituency_headline`].
#[must_use]
pub const fn decision(language: Language, decision: Decision) -> &'static str {
    match decision {
        Decision::Confirmed => language.say("Outcome confirmed"),
        Decision::AwaitingEndorsement => language.say("Waiting for a second organisation"),
        Decision::Counting => language.say("Counting the sample"),
        Decision::AwaitingSeed => language.say("Waiting for the dice roll"),
        Decision::DrawMore => language.say("Draw more"),
        Decision::CountEverything => language.say("Count everything"),
        Decision::Restart => language.say("A new plan is needed"),
        Decision::NotConfirmed => language.say("Outcome not confirmed"),
    }
}

/// Returns a sentence that explains a decision. Prefer [`summary`], which also says what the audit covers.
#[must_use]
pub const fn explanation(language: Language, decision: Decision) -> &'static str {
    match decision {
        Decision::Confirmed => language.say("The paper ballots confirm the audited outcome."),
        Decision::AwaitingEndorsement => language.say(
            "The ballots only confirm the outcome if acts stand that nobody but the commission has signed. Another \
             organisation must endorse those acts, or seal the results.",
        ),
        Decision::Counting => language.say("Audit boards are counting the ballots of the drawn units."),
        Decision::AwaitingSeed => language.say("The protocols are fixed. A public dice roll will select the units."),
        Decision::DrawMore => language.say("The sample was not enough, so more units have been drawn."),
        Decision::CountEverything => language
            .say("The margin is too small or the discrepancies too large for a sample. Every unit must be counted."),
        Decision::Restart => {
            language.say("The outcome changed after the audit was planned, so the audit starts again.")
        }
        Decision::NotConfirmed => language.say("Every unit was counted, and the ballots do not confirm the outcome."),
    }
}

/// Describes the result of an audit board's count of a unit's ballots. Pass `None` if they have not been counted.
#[must_use]
pub const fn finding(language: Language, finding: Option<Finding>) -> &'static str {
    match finding {
        None => language.say("Not counted yet"),
        Some(Finding::Matches) => language.say("Matches the protocol"),
        Some(Finding::Differs) => language.say("Differs from the protocol"),
        Some(Finding::HiddenMismatch) => language.say("Hidden counts do not match"),
        Some(Finding::NotCompared) => language.say("Not compared, because the audit code is missing"),
        Some(Finding::BallotsMissing) => language.say("Ballots are missing"),
        Some(Finding::SealsBroken) => language.say("Seals are broken"),
    }
}

/// Like [`finding`], but also says if a unit needs a second count.
#[must_use]
pub fn unit_finding(language: Language, unit: &SampledUnit) -> &'static str {
    if unit.needs_second_count {
        return language.say("Impossible count: another board must count again");
    }
    finding(language, unit.count.as_ref().map(|count| count.finding))
}

/// Describes a claim. `name` returns the name of the candidate at a ballot position.
#[must_use]
pub fn claim(language: Language, claim: Claim, name: &dyn Fn(u32) -> String) -> String {
    match claim {
        Claim::Outranks { winner, loser } => {
            say!(language, "{winner} is ahead of {loser}", winner = name(winner), loser = name(loser))
        }
        Claim::HasVotes { candidate } => say!(language, "{name} has at least one vote", name = name(candidate)),
        Claim::HasNoVotes { candidate } => say!(language, "{name} has no votes", name = name(candidate)),
        Claim::Majority { candidate } => say!(language, "{name} has a majority", name = name(candidate)),
        Claim::NoMajority { candidate } => say!(language, "{name} has no majority", name = name(candidate)),
        Claim::NotBehindAgainstAll { candidate } => {
            say!(language, "{name} is not behind “against all”", name = name(candidate))
        }
        Claim::BehindAgainstAll { candidate } => {
            say!(language, "{name} is behind “against all”", name = name(candidate))
        }
        Claim::FewCancelled => language.say("Cancelled votes are within the limit").to_owned(),
        Claim::TooManyCancelled => language.say("Cancelled votes exceed the limit").to_owned(),
    }
}

/// Formats a risk as a percentage, rounded up to two decimal places.
#[must_use]
pub fn risk(language: Language, ppm: u32) -> String {
    language.share(ppm.div_ceil(100))
}
