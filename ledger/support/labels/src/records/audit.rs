//! Describes the paper audit's plan, dice and counts.

use super::{Describer, Description, join, list, state};
use tamga_ledger::kinds::{AuditCount, AuditMethod, AuditPlan, AuditSeed, BallotCondition};
use tamga_words::{Language, say};

impl Describer<'_> {
    pub(super) fn describe_plan(&self, plan: &AuditPlan, method: Option<AuditMethod>) -> Description {
        let language = self.language();
        let percent = format_percent(plan.risk_limit_ppm);
        let time = self.zone().format_time(plan.roll_ms);
        let title = match self.is_only_constituency(&plan.constituencies) {
            true => say!(
                language,
                "paper audit with a risk limit of {percent} %; the dice will be rolled at {time}",
                percent,
                time
            ),
            false => say!(
                language,
                "paper audit of constituencies {constituencies} with a risk limit of {percent} %; the dice will be \
                 rolled at {time}",
                constituencies = join(&plan.constituencies),
                percent,
                time
            ),
        };
        Description::new(title).with_facts(method.into_iter().flat_map(|method| describe_method(method, language)))
    }

    pub(super) fn describe_seed(&self, AuditSeed { plan, dice }: &AuditSeed) -> Description {
        let dice = dice.escape_default().to_string();
        Description::new(say!(self.language(), "the dice for audit plan {plan} show {dice}", plan, dice))
    }

    pub(super) fn describe_audit_count(&self, count: &AuditCount, piles: Option<&[u32]>) -> Description {
        let language = self.language();
        let condition = match count.condition.known() {
            Some(BallotCondition::Intact) => language.say("the seals were intact and the ballots were counted"),
            Some(BallotCondition::BallotsMissing) => language.say("ballots are missing"),
            Some(BallotCondition::SealsBroken) => language.say("the seals on the ballots are broken"),
            None => "?",
        };
        let piles = piles.filter(|piles| !self.is_only_constituency(piles));
        let line = state(language.say("value of the line on which the majority is based"), count.line);
        let mismatches = match self.is_only_constituency(&count.mismatches) {
            true => Some(language.say("the hidden counts do not match the ballots").to_owned()),
            false => {
                list(language.say("constituencies whose hidden counts do not match the ballots"), &count.mismatches)
            }
        };
        let title = say!(language, "count by an audit board under plan {plan}", plan = count.plan);
        Description::new(title)
            .with_facts([condition.to_owned()])
            .with_facts(self.label_votes(None, &count.counts))
            .with_facts(piles.map(|piles| state(language.say("constituencies that this count covers"), join(piles))))
            .with_facts((count.line != 0).then_some(line))
            .with_facts(mismatches)
    }

    const fn is_only_constituency(&self, numbers: &[u32]) -> bool {
        matches!(numbers, [only] if self.wording.omits(*only))
    }
}

fn describe_method(method: AuditMethod, language: Language) -> [String; 3] {
    let size = match method.draws_max {
        0 => language.say("draws continue until the risk limit is met").to_owned(),
        draws => say!(language, "fixed number of draws: {draws}", draws),
    };
    let percent = format_percent(method.turnout_max_ppm);
    [
        say!(language, "stake on each draw: {percent} %", percent = format_percent(method.stake_ppm)),
        size,
        say!(language, "assumed highest turnout at a station: {percent} %", percent),
    ]
}

fn format_percent(ppm: u32) -> String {
    let percent = format!("{}.{:04}", ppm / 10_000, ppm % 10_000);
    percent.trim_end_matches('0').trim_end_matches('.').to_owned()
}
