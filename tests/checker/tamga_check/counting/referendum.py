"""The referendum. Each test is applied to the worst and to the best completion of the counts."""

from typing import NamedTuple

from ..rules4 import choices
from ..rules4.outcomes import Contest, Outcome
from .parameters import Parameters, Threshold, read_number, require


class Referendum(NamedTuple):
    """Without a `proposal`, any option can be adopted."""

    contest: Contest
    proposal: int | None
    majority: Threshold
    turnout: Threshold | None

    def decide(self) -> Outcome:
        return decide(*self)


def read_referendum(parameters: Parameters, contest: Contest) -> Referendum:
    text = parameters.take("proposal")
    proposal = None if text == "leading" else read_number(text)
    require(proposal is None or 1 <= proposal <= len(contest.candidates))
    majority = parameters.take_threshold("majority", "50%")
    turnout = parameters.take_threshold("turnout", base="all-ballots") if "turnout" in parameters else None
    require(turnout is None or (turnout.base != choices.ROLL and parameters.has_electorate))
    return Referendum(contest, proposal, majority, turnout)


def apply_test(contest: Contest, votes: int, threshold: Threshold) -> tuple[bool, bool]:
    """Returns whether the threshold is met in every completion, and whether it is met in some."""
    count = contest.count
    total = contest.find_base(threshold.base)
    is_fixed = threshold.base == choices.ROLL
    changed = total if is_fixed else total + count.missing - count.excess
    worst = changed + count.roll_growth if is_fixed else changed
    return threshold.is_met(votes - count.excess, worst), threshold.is_met(votes + count.missing, changed)


def decide(contest: Contest, proposal: int | None, majority: Threshold, turnout: Threshold | None) -> Outcome:
    votes = contest.most_votes if proposal is None else contest.runners.get(proposal, 0)
    tests = [apply_test(contest, votes, majority)]
    if turnout is not None:
        tests.append(apply_test(contest, contest.find_base(turnout.base), turnout._replace(base=choices.ROLL)))
    if proposal is not None:
        lead = votes - max((other for option, other in contest.runners.items() if option != proposal), default=0)
        uncertain = contest.count.uncertain
        tests.append((lead > uncertain, lead + uncertain > 0 and proposal in contest.runners))
    if not all(possibly for _, possibly in tests):
        return Outcome("rejected")
    if not all(certainly for certainly, _ in tests):
        return Outcome("undecided")
    if proposal is not None:
        return Outcome("adopted", adopted=[proposal])
    leading = contest.allocate(1)
    if leading.name != "elected":
        return leading
    return Outcome("adopted" if leading.elected else "rejected", adopted=leading.elected)
