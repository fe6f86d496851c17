"""The claims about a constituency's remote total, on a ledger of protocols."""

import copy

from ..rules import legal
from ..rules.coverage import HAND
from ..rules4.publication import find_ceiling
from ..rules4.state import SignedTotal, State
from .accounts import Account, Figure, count_moved
from .acts import Acts, covers, find_endorsement, get_effect
from .exports import REMOTE_KINDS
from .units import answer_claims, is_slight


class AssessedRemoteTotal:
    def __init__(self, state: State, number: int) -> None:
        self.state = state
        self.number = number
        self.ceiling = state.get_remote_ceiling(number)
        self.in_force = state.signed_totals.get((HAND, number)) or SignedTotal(0, b"", 0, [])
        logged = state.logged_totals[number]
        same = [total for basis, total in logged if basis == HAND and self._agrees(total)]
        confirmations = [leaf for total in same if (leaf := find_endorsement(state, total.id))]
        accounts = [self._compare(basis, total) for basis, total in logged]
        answer_claims(state, accounts, confirmations)
        self.differing = [account for account in accounts if account.differs and not account.is_answered]
        exported = state.exports.find_ballots(REMOTE_KINDS, number, max(confirmations, default=0), state.cutoff)
        if exported is not None:
            # No difference of unknown counts is slight.
            self.differing.append(Account("protocol"))
            self.differing[-1].add(Figure(number, "unread", exported), max(exported, self.in_force.ballots, 2))
        self.has_objection = self.in_force.ballots > self.ceiling and not confirmations
        self.since = max([self.in_force.leaf, *confirmations])

    def count_changed_visitors(self, acts: Acts | None) -> tuple[int, int]:
        """Returns the most ballots that later acts have removed and added, including the open ones among `acts`."""
        state = self.state
        if not self.in_force.leaf or state.is_revision_2 or all(act["leaf"] < self.since for act in state.acts):
            return 0, 0
        earlier = copy.copy(state)
        earlier.acts = [act for act in state.acts if act["leaf"] < self.since]
        then = legal.annulled_units(earlier, state.time)
        now = legal.annulled_units(state, state.time)
        later = [act for act in legal.in_force(state, state.time) if act["leaf"] >= self.since]
        later_open = [act for act in (acts.open if acts else []) if act["leaf"] >= self.since]
        removed = added = 0
        for unit in state.list_units():
            effects = [get_effect(act) for act in later if covers(act, unit)]
            open_effects = [get_effect(act) for act in later_open if covers(act, unit)]
            may_recount = acts is not None and legal.RECOUNT in open_effects and acts.has_open_recount(unit)
            is_recounted = (legal.RECOUNT in effects or may_recount) and unit not in now
            is_annulled = (unit in now or legal.ANNUL in open_effects) and unit not in then
            may_count = unit not in now or (acts is not None and acts.has_open_annulment(unit))
            ceiling = find_ceiling(state, unit, state.time)
            removed += ceiling * (is_recounted or is_annulled)
            added += ceiling * (is_recounted or (unit in then and may_count))
        return removed, min(added, self.ceiling)

    @property
    def needs_attention(self) -> bool:
        differences = (account.difference for account in self.differing)
        has_changed = any(self.count_changed_visitors(None))
        return self.has_objection or has_changed or not is_slight(max(differences, default=0), self.in_force.ballots)

    def _agrees(self, total: SignedTotal) -> bool:
        return (total.ballots, total.counts) == (self.in_force.ballots, self.in_force.counts)

    def _compare(self, basis: int, total: SignedTotal) -> Account:
        account = Account("protocol" if basis == HAND else "scanner", total.leaf)
        if not self._agrees(total):
            figure = Figure(self.number, "counts" if total.counts else "unread", total.ballots, tuple(total.counts))
            moved = count_moved(total.counts, self.in_force.counts, self.in_force.ballots)
            account.add(figure, moved if total.counts else max(total.ballots, self.in_force.ballots))
        return account
