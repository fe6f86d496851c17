//! Puts the assessment of a contest or a unit into sentences.

use std::cmp::Reverse;

use tamga_ledger::assessment::{
    Account, AccountStatus, Agreement, Dispute, DisputedUnit, Lead, PaperResult, Source, Standing, SummedDifference,
    UnitAssessment,
};
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::Reason;
use tamga_ledger::tally::counting::{OpenSeats, Rule};
use tamga_words::{Language, say};

use super::{ContestEvidence, EvidenceSummary, terms};
use crate::{abbreviate, ballot, causes, number, places};
use tamga_ledger::kinds::Organisation;
use tamga_ledger::state::State;

/// The most candidates, and the most units, that one sentence names. JSON and exports have all of them.
const NAMED_MAX: usize = 6;
const UNITS_MAX: usize = 10;

/// Words an election's assessment in one language.
#[derive(Debug, Clone, Copy)]
pub struct EvidenceFormatter<'a> {
    /// The names of the candidates and places.
    pub definition: &'a Definition,
    /// The reader's language.
    pub language: Language,
    /// The organisations whose titles are known. Any other keeps its short name.
    pub organisations: &'a [Organisation],
}

impl<'a> EvidenceFormatter<'a> {
    /// Creates a formatter.
    #[must_use]
    pub fn new(definition: &'a Definition, language: Language) -> Self {
        Self { definition, language, organisations: &[] }
    }

    /// Creates a formatter that names organisations by their titles.
    #[must_use]
    pub fn from_state(state: &'a State, language: Language) -> Self {
        let organisations = state.election().map_or(&[][..], |election| &election.organisations[..]);
        Self { definition: state.definition(), language, organisations }
    }

    /// Names a zero-based ballot position.
    #[must_use]
    pub fn choice(&self, constituency: u32, place: usize) -> String {
        crate::parallel::words::choice(self.definition, constituency, place, self.language)
    }

    fn candidate(&self, constituency: u32, position: u32) -> String {
        self.choice(constituency, (position as usize).saturating_sub(1))
    }

    /// Describes the notable contests, and then up to `units_max` units that need attention.
    #[must_use]
    pub fn describe_all(&self, summary: &EvidenceSummary, units_max: usize) -> Vec<String> {
        let mut lines = Vec::new();
        for contest in summary.contests.iter().filter(|contest| contest.is_notable()) {
            if !ballot::is_single_contest(self.definition) {
                lines.push(format!("{} {}:", self.language.say("Constituency"), contest.constituency));
            }
            lines.extend(self.describe_contest(contest));
        }
        lines.extend(self.describe_attention(summary, units_max));
        lines
    }

    /// Describes up to `units_max` units that need attention, one per line.
    #[must_use]
    pub fn describe_attention(&self, summary: &EvidenceSummary, units_max: usize) -> Vec<String> {
        let count = summary.attention.len().saturating_sub(units_max);
        let more = (count > 0).then(|| say!(self.language, "and {count} more", count));
        summary.attention.iter().take(units_max).map(|unit| self.summarise_unit(unit)).chain(more).collect()
    }

    /// Describes a contest: its standing, the sums against the margin, the units in dispute, and the next step. Returns
    /// no lines unless it is notable.
    #[must_use]
    pub fn describe_contest(&self, contest: &ContestEvidence) -> Vec<String> {
        let Some(heading) = self.heading(contest) else { return Vec::new() };
        let mut lines = vec![heading];
        lines.extend(self.describe_open_acts(contest));
        lines.extend(self.explain_sums(contest));
        if let Some(dispute) = &contest.dispute {
            lines.extend(self.describe_disputed_units(dispute));
            lines.push(terms::step(dispute.step, self.language).to_owned());
            lines.extend(self.describe_enough(dispute));
        }
        lines
    }

    /// Returns the first sentence about a notable contest.
    #[must_use]
    pub fn heading(&self, contest: &ContestEvidence) -> Option<String> {
        let language = self.language;
        let count = contest.units_needing_attention;
        let has_outcome = || Rule::from_definition(self.definition, contest.constituency) != Some(Ok(Rule::TotalsOnly));
        match terms::warning(contest.standing, language) {
            Some(warning) => Some(format!("{warning}.")),
            None if !contest.open_acts.is_empty() => Some(self.name_open_acts(contest)),
            None if count == 0 => None,
            None if contest.standing == Standing::Settled && has_outcome() => Some(say!(
                language,
                "Protocols that need a second look: {count}. They cannot change the outcome.",
                count
            )),
            None => Some(say!(language, "Protocols that need a second look: {count}.", count)),
        }
    }

    /// Says what the paper shows, who gained how many votes, and how large the margin is.
    #[must_use]
    pub fn describe_sums(&self, contest: &ContestEvidence) -> Vec<String> {
        let number = contest.constituency;
        let paper = contest.dispute.as_ref().and_then(|dispute| dispute.paper.as_ref());
        let paper = paper.map(|paper| self.describe_paper(number, paper));
        let sums = contest.differences.iter().map(|sum| self.describe_sum(number, sum));
        let margin = match &contest.open_seats {
            Some(open) => Some(self.describe_open_seats(number, open)),
            None => contest.margin.map(|lead| self.describe_margin(number, lead)),
        };
        paper.into_iter().chain(sums).chain(margin).collect()
    }

    /// Like [`describe_sums`](Self::describe_sums). A harmless difference can exceed the margin, so this also says why.
    #[must_use]
    pub fn explain_sums(&self, contest: &ContestEvidence) -> Vec<String> {
        let mut lines = self.describe_sums(contest);
        if contest.standing == Standing::Settled && !contest.differences.is_empty() && contest.margin.is_some() {
            let reason = self.language.say(
                "The differences cannot close this margin: they widen it, concern other choices, or are too small.",
            );
            lines.push(reason.to_owned());
        }
        lines
    }

    fn describe_open_seats(&self, constituency: u32, open: &OpenSeats) -> String {
        let language = self.language;
        let seats = say!(language, "Seats in dispute: {seats}.", seats = open.seats);
        let Some((position, votes)) = open.closest else { return seats };
        let name = self.candidate(constituency, position);
        let votes = number(votes, language);
        format!("{seats} {}", say!(language, "Votes that {name} lacks for another seat: {votes}.", name, votes))
    }

    fn describe_paper(&self, constituency: u32, paper: &PaperResult) -> String {
        let language = self.language;
        let mut ranked: Vec<_> = paper.counts.iter().copied().enumerate().filter(|(_, votes)| *votes > 0).collect();
        ranked.sort_by_key(|(_, votes)| Reverse(*votes));
        let figure = |(place, votes)| format!("{} {}", self.choice(constituency, place), number(votes, language));
        let votes = abbreviate(ranked.into_iter().map(figure), NAMED_MAX, "; ");
        let names = paper.named.iter().map(|position| self.candidate(constituency, *position));
        let names = abbreviate(names, usize::MAX, ", ");
        let outcome = causes::outcome(self.definition, paper.outcome, language);
        let outcome = if names.is_empty() { outcome.to_owned() } else { format!("{outcome}: {names}") };
        say!(language, "With the audit boards' counts: {votes}. {outcome}.", votes, outcome)
    }

    fn describe_sum(&self, constituency: u32, sum: &SummedDifference) -> String {
        self.describe_gains(constituency, sum.source, &sum.gains, sum.units)
    }

    /// Says who gained and lost votes at the `count` units where a source differs.
    #[must_use]
    pub fn describe_gains(&self, constituency: u32, source: Source, gains: &[i64], count: u32) -> String {
        let language = self.language;
        let compared = match source {
            Source::Official => language.say("The official figures compared with the copies"),
            Source::Copy if self.definition.is_parallel() => language.say("This count compared with other copies"),
            Source::Copy => language.say("The protocols compared with observers' copies"),
            Source::Scanner => language.say("The protocols compared with the scanners"),
            Source::Audit => language.say("The protocols compared with the audit boards' counts"),
            _ => language.say("The protocols compared with their earlier versions"),
        };
        let gains = self.list_gains(constituency, gains);
        let gains = if gains.is_empty() { language.say("the differences cancel out") } else { &gains };
        say!(language, "{compared}: {gains}. Protocols concerned: {count}.", compared, gains, count)
    }

    /// Lists the largest gains and losses, such as `A +9; B −6`.
    #[must_use]
    pub fn list_gains(&self, constituency: u32, gains: &[i64]) -> String {
        let mut changed: Vec<_> = gains.iter().copied().enumerate().filter(|(_, gain)| *gain != 0).collect();
        changed.sort_by_key(|(_, gain)| Reverse((gain.unsigned_abs(), *gain)));
        let figure = |(place, gain): (usize, i64)| {
            format!("{} {}", self.choice(constituency, place), terms::signed(gain.into(), self.language))
        };
        abbreviate(changed.into_iter().map(figure), NAMED_MAX, "; ")
    }

    fn describe_margin(&self, constituency: u32, lead: Lead) -> String {
        let language = self.language;
        let leader = self.candidate(constituency, lead.leader);
        let rival = self.candidate(constituency, lead.rival);
        let votes = number(lead.votes, language);
        let margin = say!(language, "Margin of {leader} over {rival}: {votes}.", leader, rival, votes);
        let Some(spare) = lead.above_majority else { return margin };
        let votes = number(spare.unsigned_abs(), language);
        let majority = match spare < 0 {
            true => say!(language, "Votes that the leader lacks for a majority: {votes}.", votes),
            false => say!(language, "Votes that the leader has above a majority: {votes}.", votes),
        };
        format!("{margin} {majority}")
    }

    /// Lists a dispute's units by reason, largest first.
    fn describe_disputed_units(&self, dispute: &Dispute) -> Vec<String> {
        let mut reasons: Vec<Reason> = Vec::new();
        for one in &dispute.units {
            if !reasons.contains(&one.reason) {
                reasons.push(one.reason);
            }
        }
        let describe = |reason: Reason| {
            let units = || dispute.units.iter().filter(|one| one.reason == reason);
            let names = abbreviate(units().map(|one| self.name_place(one)), UNITS_MAX, ", ");
            let stake = self.describe_stake(units().map(|one| one.votes).fold(0, u64::saturating_add));
            format!("{}: {names} ({stake}).", causes::reason(self.definition, reason, self.language))
        };
        reasons.into_iter().map(describe).collect()
    }

    /// Names a unit, or the total of remote votes.
    #[must_use]
    pub fn name_part(&self, unit: Option<UnitId>) -> String {
        let remote = || crate::publication::remote_label(self.language).to_owned();
        unit.map_or_else(remote, |unit| places::unit_code(self.definition, unit))
    }

    /// Names the place of some disputed ballots.
    #[must_use]
    pub fn name_place(&self, place: &DisputedUnit) -> String {
        let constituency = self.language.say("Constituency");
        match (place.unit, place.constituency) {
            _ if place.reason == Reason::BallotsUnfiled => self.language.say("Unpublished rows").to_owned(),
            (None, Some(number)) => format!("{} ({constituency} {number})", self.name_part(None)),
            (unit, _) => self.name_part(unit),
        }
    }

    /// Says by how many votes a disputed lead could shrink.
    #[must_use]
    pub fn describe_stake(&self, votes: u64) -> String {
        say!(self.language, "the margin could shrink by {votes}", votes = number(votes, self.language))
    }

    /// States how a unit's accounts compare. Returns `None` while it has nothing to compare.
    #[must_use]
    pub fn unit_heading(&self, unit: &UnitAssessment) -> Option<&'static str> {
        let language = self.language;
        let has_match = unit.accounts.iter().any(|one| one.status == AccountStatus::Agrees);
        match unit.status {
            _ if unit.needs_attention => Some(language.say("These figures need a second look.")),
            _ if unit.is_annulled => None,
            Agreement::Missing => None,
            Agreement::Agrees => has_match.then(|| language.say("All the figures that could be compared agree.")),
            Agreement::Explained => Some(language.say("Later entries have resolved every discrepancy here.")),
            Agreement::Differs => Some(language.say("The figures differ slightly, as honest counts often do.")),
        }
    }

    /// Lists the objections to a unit's protocol, and the unanswered accounts that differ from it.
    #[must_use]
    pub fn describe_problems(&self, unit: &UnitAssessment) -> Vec<String> {
        let reason = |reason: &Reason| format!("{}.", causes::reason(self.definition, *reason, self.language));
        unit.objections.iter().map(reason).chain(unit.differing().map(|one| self.describe_account(one))).collect()
    }

    /// Names a unit and its problems in one line.
    #[must_use]
    pub fn summarise_unit(&self, unit: &UnitAssessment) -> String {
        let problems = abbreviate(self.describe_problems(unit), NAMED_MAX, " ");
        format!("{}. {problems}", places::unit_title(self.definition, unit.unit, self.language))
    }

    /// Lists a unit's problems, the differences that were answered, its unusual signers and the next step.
    #[must_use]
    pub fn describe_unit(&self, unit: &UnitAssessment) -> Vec<String> {
        let language = self.language;
        let mut lines = self.describe_problems(unit);
        for account in unit.accounts.iter().filter(|one| one.status == AccountStatus::Answered) {
            let answer = account.answered_by.map(|leaf| terms::cite_resolution(leaf, leaf, language));
            lines.extend(answer.map(|answer| format!("{}: {answer}.", self.name_account(account))));
        }
        if !unit.keys.is_empty() {
            let count = unit.keys.len();
            lines.push(say!(language, "Signatures with keys that were registered later: {count}.", count));
        }
        lines.extend(unit.step.filter(|_| unit.needs_attention).map(|step| terms::step(step, language).to_owned()));
        lines
    }

    /// Lists the comparisons that could not be made for a unit that has a protocol.
    #[must_use]
    pub fn describe_omissions(&self, unit: &UnitAssessment) -> Option<String> {
        let language = self.language;
        unit.in_force().and(unit.not_compared.first())?;
        let omissions = unit.not_compared.iter().map(|one| {
            format!("{} ({})", terms::source(one.source, language), terms::obstacle(one.obstacle, language))
        });
        Some(say!(language, "Not compared: {accounts}.", accounts = abbreviate(omissions, usize::MAX, "; ")))
    }

    fn name_account(&self, account: &Account) -> String {
        let source = terms::source(account.source, self.language);
        let entry = self.language.say("entry");
        account.leaf.map_or_else(|| source.to_owned(), |leaf| format!("{source} ({entry} {leaf})"))
    }

    fn describe_account(&self, account: &Account) -> String {
        let language = self.language;
        let name = self.name_account(account);
        let ballots = number(account.difference, language);
        let detail = match account.source {
            _ if account.difference == 0 && account.differing_lines.is_empty() => String::new(),
            _ if account.difference == 0 => {
                say!(language, "Lines of the form: {lines}.", lines = account.differing_lines.join(", "))
            }
            Source::Admissions | Source::StatedVoters | Source::Batches | Source::UnusedBox => {
                say!(language, "Difference in ballots: {ballots}.", ballots)
            }
            _ if account.counts.is_empty() => say!(language, "Ballots concerned: at most {ballots}.", ballots),
            _ => format!("{}: {ballots}.", language.say("Ballots counted differently")),
        };
        let claim = match self.definition.is_parallel() {
            true => say!(language, "{name}: differs from the observers' count.", name),
            false => say!(language, "{name}: differs from the protocol in force.", name),
        };
        let impossible = account.is_impossible.then(|| language.say("The station cannot hold that many ballots."));
        [claim.as_str(), &detail]
            .into_iter()
            .chain(impossible)
            .filter(|one| !one.is_empty())
            .collect::<Vec<_>>()
            .join(" ")
    }
}
