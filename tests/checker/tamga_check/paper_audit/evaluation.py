"""One constituency's audit under one plan: its weights, its current margins, its sample and its decision."""

from collections import Counter
from collections.abc import Callable
from dataclasses import asdict, replace
from functools import partial
from typing import Any

from ..hidden.context import UnitId
from ..rules import legal
from ..rules4.bounds import find_revised_maximum, new_tally
from ..rules4.capacity import count_admitted, get_unblocked_protocol, list_ballots
from ..rules4.paper_state import AuditCount, FrozenContest, PaperAudit
from ..rules4.state import State
from .assertions import Assertion, AssertionBuilder
from .batches import Batch
from .method import (
    MILLION,
    ONE,
    TOTAL_WEIGHT_MAX,
    Sample,
    StoppingRule,
    count_initial_draws,
    divide_up,
    draw_sample,
    draw_tickets,
)


def count_stated_ballots(state: State, unit: UnitId, constituency: int) -> int:
    protocol = get_unblocked_protocol(state, unit, state.time)
    return list_ballots(state, unit, protocol).get(constituency, 0) if protocol else 0


def find_ballot_limit(state: State, unit: UnitId, constituency: int) -> int:
    return find_revised_maximum(new_tally(state, constituency, state.time), unit)


class Evaluation:
    """`contest` is the result that the plan froze, and `result` the current one."""

    def __init__(self, state: State, audit: PaperAudit, contest: FrozenContest, result: FrozenContest) -> None:
        self.audit = audit
        self.without_code = state.without_code
        self.contest = contest
        number = contest.constituency
        self.planned = AssertionBuilder(state, contest).build()
        under_current_acts = replace(contest, disqualified=result.disqualified, without_seat=result.without_seat)
        lots = [act["body"][4][1][0] for act in legal.of_constituency(state, legal.LOT, number, state.time)]
        builder = AssertionBuilder(state, under_current_acts, lots)
        self.assertions = builder.build()
        self.leads = builder.build_leads()
        has_line = any(assertion.line for assertion in self.planned)
        frozen = {unit: Batch(state, audit, unit, number) for unit in audit.units}
        self.batches = [
            batch for batch in frozen.values() if batch.ballots_max or batch.unrecorded or (has_line and batch.line_max)
        ]
        self.weights = [self.find_largest_share(batch.bound_overstatement) for batch in self.batches]
        if sum(self.weights) > TOTAL_WEIGHT_MAX or any(assertion.margin <= 0 for assertion in self.planned):
            self.weights = [0] * len(self.batches)
        self.errors = {
            index: self.find_error(index, batch.find_overstatement)
            for index, batch in enumerate(self.batches)
            if batch.standing
        }
        self.annulled = legal.annulled_units(state, state.time)
        self.uncounted = sum(
            frozen[unit].uncounted if unit in frozen else find_ballot_limit(state, unit, number)
            for unit in self.annulled - set(audit.annulled)
        )
        self.added = sum(find_ballot_limit(state, unit, number) for unit in set(audit.annulled) - self.annulled)
        for unit in set(state.list_units()) - self.annulled - set(audit.annulled):
            foreseen = max(frozen[unit].stated if unit in frozen else 0, count_admitted(state, unit, number))
            self.added += max(count_stated_ballots(state, unit, number) - foreseen, 0)
        self.margins = [self.find_current_margin(assertion) for assertion in self.assertions]
        self.rule = StoppingRule(audit.risk_limit_ppm)
        if audit.method:
            self.rule = StoppingRule(audit.risk_limit_ppm, audit.method.stake_ppm, audit.method.draws_max)
        self.initial_draws = count_initial_draws(sum(self.weights), self.rule)

    def find_largest_share(self, overstatement: Callable[[Assertion], int]) -> int:
        shares = (divide_up(max(overstatement(one), 0) * ONE, max(one.margin, 1)) for one in self.planned)
        return max(shares, default=0)

    def find_error(self, index: int, overstatement: Callable[[Assertion], int]) -> int:
        return min(self.find_largest_share(overstatement), self.weights[index])

    def find_current_margin(self, assertion: Assertion) -> int:
        """Takes off the worst effect of the ballots that have left or joined the result since the plan."""
        cancellation_loss = -min(assertion.annulled, 0)
        annulled = (batch for batch in self.batches if batch.unit in self.annulled)
        removed = sum(batch.weigh_reported(assertion) + cancellation_loss * batch.line_max for batch in annulled)
        loss = assertion.loss - min(assertion.line, 0) + max(assertion.annulled, 0)
        return assertion.margin - removed - cancellation_loss * self.uncounted - loss * self.added

    def find_threshold(self) -> int:
        if any(assertion not in self.planned for assertion in self.assertions):
            return 0
        counted_twice = [batch for batch in self.batches if len(batch.recorded) == 2]
        shares = [ONE]
        for one, margin in zip(self.assertions, self.margins, strict=True):
            excesses = (batch.find_overstatement(one) - batch.bound_overstatement(one) for batch in counted_twice)
            shares.append(max(margin - sum(max(excess, 0) for excess in excesses), 0) * ONE // max(one.margin, 1))
        return min(shares)

    def draw(self, dice: str, errors: dict[int, int]) -> Sample:
        tickets = draw_tickets(self.audit.id, self.contest.constituency, dice, sum(self.weights))
        return draw_sample(tickets, self.weights, errors, self.find_threshold(), self.rule)

    def is_alarming(self, state: State) -> bool:
        """Whether the boards' discrepancies demand more counting than the same dice would without them."""
        if self.audit.dice is None:
            return False
        number = self.contest.constituency

        def is_evidence(count: AuditCount) -> bool:
            return count.leaf < state.cutoff and not (number in count.mismatches and count.leaf in state.without_code)

        weighed = {at: error * any(map(is_evidence, self.batches[at].recorded)) for at, error in self.errors.items()}
        sample = self.draw(self.audit.dice, weighed)
        clean = self.draw(self.audit.dice, {})
        demands_more = len(sample.draws) > len(clean.draws) or (clean.is_sufficient and not sample.is_sufficient)
        return demands_more and self.find_final_decision(sample) is None

    def find_final_decision(self, sample: Sample) -> tuple[str, int] | None:
        in_force = [batch for batch in self.batches if batch.unit not in self.annulled]

        def holds(assertion: Assertion) -> bool:
            return sum(batch.find_overstatement(assertion) for batch in in_force) < self.find_current_margin(assertion)

        def is_proven(assertion: Assertion) -> bool:
            return any(map(holds, self.leads if assertion.claim["claim"] == "not-behind-against-all" else [assertion]))

        if all(map(is_proven, self.assertions)):
            return "confirmed", 0
        if all(batch.recorded for batch in in_force):
            return "not-confirmed", MILLION
        if sample.is_sufficient and sample.counted == len(sample.draws):
            return "confirmed", sample.risk_ppm
        return None

    def decide(self, sample: Sample) -> tuple[str, int]:
        awaits_second_count = any(batch.recorded and not batch.standing for batch in self.batches)
        initial = self.initial_draws or 0
        final = self.find_final_decision(sample)
        if final and not awaits_second_count:
            return final
        if final or (self.rule.fixed_draws and (awaits_second_count or sample.counted < initial)):
            return "counting", sample.risk_ppm
        drawn_ballots = sum(self.batches[index].ballots_max for index in set(sample.draws))
        if not sample.is_sufficient or 4 * drawn_ballots > 3 * sum(batch.ballots_max for batch in self.batches):
            return "count-everything", sample.risk_ppm
        return "draw-more" if len(sample.draws) > initial else "counting", sample.risk_ppm

    def find_taint(self, index: int, error: int) -> int:
        return divide_up(error * MILLION, max(self.weights[index], 1))

    def describe_count(self, index: int, count: AuditCount) -> dict[str, Any]:
        """Describes a count as if its batch had no other."""
        batch = self.batches[index]
        error = self.find_error(index, partial(batch.compare, count=count))
        described = batch.describe_count(count, self.find_taint(index, error))
        if described["finding"] == "hidden-mismatch" and count.leaf in self.without_code:
            described["finding"] = "not-compared"
        return described

    def describe_unit(self, index: int, draws: int) -> dict[str, Any]:
        batch = self.batches[index]
        counts = [self.describe_count(index, count) for count in batch.recorded]
        standing = {count.leaf for count in batch.standing}
        # The sort is stable, so the first of two equally bad counts stands.
        counts.sort(key=lambda one: (one["leaf"] not in standing, -one["taint_ppm"], one["finding"] == "matches"))
        if standing:
            counts[0]["taint_ppm"] = self.find_taint(index, self.errors[index])
        return {
            "unit": {"station": batch.unit[0], "unit": batch.unit[1]},
            "draws": draws,
            "ballots": batch.ballots,
            "is_hidden": not batch.counts,
            "count": counts[0] if counts else None,
            "other_count": counts[1] if len(counts) == 2 else None,
            "needs_second_count": bool(counts) and not standing,
        }

    def describe(self) -> dict[str, Any]:
        audit = self.audit
        sample = Sample() if audit.dice is None else self.draw(audit.dice, self.errors)
        decision, risk_ppm = ("awaiting-seed", MILLION) if audit.dice is None else self.decide(sample)
        fixed = self.rule.fixed_draws
        draws = sample.draws[: max(fixed, sample.counted)] if fixed else sample.draws
        times = Counter(draws)
        listed = [*times, *(index for index, batch in enumerate(self.batches) if batch.recorded and index not in times)]
        claims = sorted(zip(self.assertions, self.margins, strict=True), key=lambda pair: pair[1])
        return {
            "constituency": self.contest.constituency,
            "decision": decision,
            "is_inconclusive": fixed > 0 and decision in ("draw-more", "count-everything"),
            "plan": audit.id.hex(),
            "plan_leaf": audit.leaf,
            "method": asdict(audit.method) if audit.method else None,
            "roll_ms": audit.roll_ms,
            "seed": audit.dice,
            "seed_leaf": audit.seed_leaf,
            "outcome": self.contest.outcome,
            "named": self.contest.elected + self.contest.advancing,
            "risk_limit_ppm": audit.risk_limit_ppm,
            "risk_ppm": risk_ppm,
            "assertions": [{**assertion.claim, "margin": margin} for assertion, margin in claims],
            "units": len(self.batches),
            "units_counted": len(self.errors),
            "initial_draws": self.initial_draws,
            "draws": len(draws),
            "sample": [self.describe_unit(index, times[index]) for index in listed],
        }
