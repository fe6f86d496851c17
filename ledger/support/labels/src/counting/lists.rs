//! The steps from the votes of closed lists to their seats.

use std::cmp::Reverse;

use tamga_ledger::tally::Outcome;
use tamga_ledger::tally::counting::{Allocation, Area, ListResult, ListThreshold, QuotaRound, QuotaShare, Quotient};
use tamga_words::say;

use super::{RuleReport, Step, national_seats};

impl RuleReport<'_> {
    pub(super) fn explain_lists(&self, allocation: &Allocation) -> Vec<Step> {
        let language = self.language;
        let mut steps = Vec::new();
        let excluded = self.names(allocation.lists.iter().filter(|list| list.is_excluded).map(|list| list.position));
        if !excluded.is_empty() {
            steps.push(Step::new(say!(language, "Disqualified or withdrawn: {names}.", names = excluded)));
        }
        for area in [Area::Constituency, Area::Nation, Area::Region] {
            steps.extend(self.explain_threshold(allocation, area));
        }
        if let Some(cap) = allocation.cap {
            steps.push(Step::new(say!(language, "The most seats that one list may take is {cap}.", cap)));
        }
        for round in &allocation.rounds {
            steps.push(self.explain_round(round));
            let capped = round.shares.iter().filter(|share| allocation.cap.is_some_and(|cap| share.seats > cap));
            let names = self.names(capped.map(|share| share.position));
            if !names.is_empty() {
                let text =
                    say!(language, "Reduced to the cap: {names}. Any other lists share the remaining seats.", names);
                steps.push(Step::new(text));
            }
        }
        if !allocation.quotients.is_empty() {
            steps.push(self.explain_quotients(allocation));
        }
        steps.extend(self.explain_tie(allocation));
        let chamber = national_seats(self.definition, [self.result]);
        steps.extend(chamber.map(|chamber| chamber.summary(language)));
        steps
    }

    fn explain_threshold(&self, allocation: &Allocation, area: Area) -> Option<Step> {
        let language = self.language;
        let find = |list: &ListResult| Some((list.position, *list.thresholds.iter().find(|one| one.area == area)?));
        let mut tests: Vec<(u32, ListThreshold)> = allocation.lists.iter().filter_map(find).collect();
        tests.sort_by_key(|(_, one)| Reverse(one.test.distance()));
        let first = tests.first()?.1.test;
        let share = self.requirement(first.threshold);
        let needed = self.number(first.needed);
        let base = self.number(first.base);
        let text = match area {
            Area::Constituency => say!(language, "A list needs {share}: {needed} of {base}.", share, needed, base),
            Area::Nation => say!(language, "A list needs {share} nationwide: {needed} of {base}.", share, needed, base),
            Area::Region => say!(
                language,
                "A list needs {share} in each region that is not exempt. The table shows where it has the fewest votes \
                 to spare.",
                share
            ),
        };
        let row = |(position, ListThreshold { region, test, .. }): (u32, ListThreshold)| {
            let mut name = self.name(position);
            if let Some(title) = region.and_then(|number| self.definition.territory(number)).map(|one| &one.title) {
                name = format!("{name} ({})", language.select(&title.ky, &title.ru, &title.en));
            }
            vec![name, self.number(test.votes), self.distance(&test)]
        };
        let headings =
            [language.say_as("ballot", "List"), language.say("Votes"), language.say("Distance from the threshold")];
        Some(Step::with_table(text, &headings, tests.into_iter().map(row).collect()))
    }

    fn explain_round(&self, round: &QuotaRound) -> Step {
        let language = self.language;
        let text = say!(
            language,
            "The quota is the votes of the remaining lists divided by the seats: {votes} ÷ {seats} ≈ {quota}. Each \
             full quota gives a seat, and the seats left over go to the largest remainders.",
            votes = self.number(round.votes),
            seats = round.seats,
            quota = self.decimal(round.votes, round.seats.into(), 2)
        );
        let row = |share: &QuotaShare| {
            let remainder = self.decimal(share.remainder, round.votes, 5);
            vec![self.name(share.position), share.quotas.to_string(), remainder, share.seats.to_string()]
        };
        let headings = [
            language.say_as("ballot", "List"),
            language.say("Full quotas"),
            language.say("Remainder"),
            language.say("Seats"),
        ];
        Step::with_table(text, &headings, round.shares.iter().map(row).collect())
    }

    fn explain_quotients(&self, allocation: &Allocation) -> Step {
        let language = self.language;
        let text = say!(
            language,
            "Each remaining list's votes are divided by 1, 2, 3 and so on, and the highest quotients take the seats \
             (the D'Hondt method)."
        );
        let row = |(claim, seat): (&Quotient, u32)| {
            let quotient = self.decimal(claim.votes, claim.divisor.into(), 2);
            let seat = if claim.wins { seat.to_string() } else { "–".to_owned() };
            vec![self.name(claim.position), claim.divisor.to_string(), quotient, seat]
        };
        let headings = [
            language.say_as("ballot", "List"),
            language.say("Divisor"),
            language.say("Quotient"),
            language.say("Seat number"),
        ];
        Step::with_table(text, &headings, allocation.quotients.iter().zip(1..).map(row).collect())
    }

    fn explain_tie(&self, allocation: &Allocation) -> Option<Step> {
        let language = self.language;
        let names = self.names(allocation.tied.iter().copied());
        Some(Step::new(match allocation.undrawn {
            _ if allocation.tied.is_empty() => return None,
            0 if self.definition.registration_order(self.result.constituency).is_some() => {
                say!(language, "The order of registration decided the tie between: {names}.", names)
            }
            0 => say!(language, "A lot decided the tie between: {names}.", names),
            _ if self.result.outcome == Outcome::Tied => say!(language, "Lots must be drawn between: {names}.", names),
            _ => say!(language, "Tied for a seat so far: {names}.", names),
        }))
    }
}
