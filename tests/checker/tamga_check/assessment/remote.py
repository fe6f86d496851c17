"""The claims about a constituency's remote total, on a ledger of protocols."""

from ..rules.coverage import HAND
from ..rules4.state import SignedTotal, State
from .accounts import Account, Figure, count_moved
from .acts import find_endorsement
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
        if (exported := state.exports.find_ballots(REMOTE_KINDS, number, max(confirmations, default=0))) is not None:
            # No difference of unknown counts is slight.
            self.differing.append(Account("protocol"))
            self.differing[-1].add(Figure(number, "unread", exported), max(exported, self.in_force.ballots, 2))
        self.has_objection = self.in_force.ballots > self.ceiling and not confirmations

    @property
    def needs_attention(self) -> bool:
        differences = (account.difference for account in self.differing)
        return self.has_objection or not is_slight(max(differences, default=0), self.in_force.ballots)

    def _agrees(self, total: SignedTotal) -> bool:
        return (total.ballots, total.counts) == (self.in_force.ballots, self.in_force.counts)

    def _compare(self, basis: int, total: SignedTotal) -> Account:
        account = Account("protocol" if basis == HAND else "scanner", total.leaf)
        if not self._agrees(total):
            figure = Figure(self.number, "counts" if total.counts else "unread", total.ballots, tuple(total.counts))
            moved = count_moved(total.counts, self.in_force.counts, self.in_force.ballots)
            account.add(figure, moved if total.counts else max(total.ballots, self.in_force.ballots))
        return account
