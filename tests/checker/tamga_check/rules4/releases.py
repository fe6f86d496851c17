"""Release: the holders propose a set of cells, approve it, and open its total."""

from collections.abc import Callable, Iterable

from ..hidden.shares import add_sharings, is_good_share, open_total
from ..record import Record
from ..rules.base import Refused, need
from ..rules.sealing import VOTING
from .choices import ascends
from .holders import require_holder
from .sets import digest_set, find_next_set, find_repaired_set
from .state import Decision, Proposal, RemoteTotal, State, count_flags

PROPOSE, APPROVE, SUM = 1, 2, 3
# Applies one item, once all items of the record have passed.
Change = Callable[[], None]


def judge_release(state: State, record: Record, time: int) -> Decision:
    context, holder = require_holder(state, record)
    step, items = record.body
    need(PROPOSE <= step <= SUM and items and ascends(item[0] for item in items), 107)
    for constituency, digest, summed in items:
        need(state.constituency(constituency) is not None, 107)
        need(bool(digest) == (step != PROPOSE) and bool(summed) == (step == SUM), 107)
    need(VOTING in state.seals and time >= state.embargo_end(record.scope, time), 248)
    changes = []
    second_releases = repairs = 0
    for constituency, digest, summed in items:
        total = state.remote_totals[constituency]
        if step == PROPOSE:
            changes.append(check_proposal(state, constituency, holder, time))
        elif step == APPROVE:
            change, released = check_approval(total, holder, digest, context.threshold)
            changes.append(change)
            if released is not None:
                repairs += released.is_repair
                second_releases += not released.is_repair and bool(total.releases)
        else:
            release = require_proposal(reversed(total.releases), digest)
            positions = state.count_positions(constituency)
            changes.append(check_sum(total, release, holder, summed, positions, context.threshold))

    def effect(_leaf: int, _time: int) -> None:
        for change in changes:
            change()

    return count_flags((52, second_releases), (78, repairs)), effect


def require_proposal(proposals: Iterable[Proposal], digest: bytes) -> Proposal:
    for proposal in proposals:
        if proposal.digest == digest:
            return proposal
    raise Refused(252)


def check_proposal(state: State, constituency: int, holder: int, time: int) -> Change:
    total = state.remote_totals[constituency]
    cells, order = find_next_set(state, constituency, time)
    digest = digest_set(state, constituency, cells)
    need(holder not in total.pending or total.pending[holder].digest != digest, 253)
    is_repair = find_repaired_set(state, constituency) is not None

    def change() -> None:
        same_set = (proposal for proposal in total.pending.values() if proposal.digest == digest)
        total.pending[holder] = next(same_set, Proposal(digest, cells, is_repair=is_repair, order=order))

    return change


def check_approval(total: RemoteTotal, holder: int, digest: bytes, threshold: int) -> tuple[Change, Proposal | None]:
    """Also returns the proposal, if this approval turns it into a release."""
    proposal = require_proposal([*total.pending.values(), *reversed(total.releases)], digest)
    need(holder not in proposal.approvals, 253)
    releases = len(proposal.approvals) + 1 == threshold

    def change() -> None:
        proposal.approvals.add(holder)
        if releases:
            if proposal.is_repair:
                total.releases.pop()
            total.releases.append(proposal)
            total.pending.clear()

    return change, proposal if releases else None


def check_sum(
    total: RemoteTotal, release: Proposal, holder: int, summed: bytes, positions: int, threshold: int
) -> Change:
    need(holder not in release.sums, 253)
    sharing = add_sharings(cell.sharing for cell in release.cells.values())
    need(is_good_share(summed, holder, positions, sharing), 254)

    def change() -> None:
        release.sums[holder] = summed
        if len(release.sums) == threshold:
            release.counts, _ = open_total(release.sums, sharing)
            total.pending = {number: one for number, one in total.pending.items() if not one.is_repair}

    return change
