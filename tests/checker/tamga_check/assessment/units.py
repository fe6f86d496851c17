"""Which of a unit's accounts are answered, what is wrong with its protocol, and its status."""

from collections import defaultdict

from ..hidden.context import UnitId
from ..rules.coverage import HAND
from ..rules.legal import annulled_units, in_force
from ..rules.sealing import VOTING
from ..rules4.capacity import CONFIRM, get_unblocked_protocol
from ..rules4.paper_state import AuditCount, PaperAudit
from ..rules4.publication import find_ceiling
from ..rules4.recounts import awaits_recount, list_orders
from ..rules4.state import Protocol, State
from .accounts import Account, Figure, Subject, get_majority_line, is_majority, list_accounts, list_seats

INTACT = 1


class AssessedUnit(Subject):
    def __init__(self, state: State, unit: UnitId) -> None:
        super().__init__(state, unit)
        self.confirmed_by = self._find_confirmation()
        self.accounts = list(list_accounts(self))
        earlier = [account for account in self.accounts if account.leaf < self.confirmed_by]
        for account in self.accounts:
            account.is_answered |= any(repeats(account, other) for other in earlier)
        # Each pile's unanswered counts by audit boards. A count that establishes nothing is None.
        self.board_counts: dict[int, list[AuditCount | None]] = defaultdict(list)
        for audit in state.paper_audits:
            for count in (count for counted, count in audit.all_counts() if counted == unit):
                self._add_board(audit, count)
        self.differing = [account for account in self.accounts if account.differs and not account.is_answered]
        self.figures = [figure for account in self.differing for figure in account.figures]
        is_usable = self.copy_status == "counted" or get_unblocked_protocol(state, unit, state.time)
        self.has_objection = bool(self.protocol) and not is_usable
        if self.protocol and not self.confirmed_by and not state.is_unofficial:
            self._object_to(self.protocol)
        self.status = self._find_status()

    @property
    def is_comparable(self) -> bool:
        return bool(self.protocol) or self.copy_status == "without-counts"

    @property
    def difference(self) -> int:
        return max((account.difference for account in self.differing if self.is_comparable), default=0)

    def is_size_attested(self, pile: int) -> bool:
        return any(one.attests_size and all(figure.pile != pile for figure in one.figures) for one in self.accounts)

    def _find_status(self) -> str:
        state = self.state
        if self.unit in annulled_units(state, state.time):
            return "explained"
        if self.has_objection or (self.is_comparable and self.differing):
            return "differs"
        if not (self.is_comparable or state.is_unused(self.unit)) or awaits_recount(state, self.unit, state.time):
            return "missing"
        is_answered = self.is_comparable and any(account.differs for account in self.accounts)
        return "explained" if is_answered or self.facts.has_late_entries else "agrees"

    def _find_confirmation(self) -> int:
        """Returns the entry of the latest act that confirms the figures in force, or 0."""
        keys = ("counts", "lines", "cells")
        protocol = self.protocol or {}
        same = [[one["id"]] for one in self.facts.hand_protocols if all(one[key] == protocol[key] for key in keys)]
        acts = ((act["leaf"], *act["body"][4]) for act in in_force(self.state, self.state.time))
        return max((int(leaf) for leaf, action, content in acts if action == CONFIRM and content in same), default=0)

    def _object_to(self, protocol: Protocol) -> None:
        state, home = self.state, self.home
        if self._is_set_aside(protocol):
            self.has_objection = True
            self.figures += [Figure(pile, "set-aside") for pile in self.piles]
        if state.has_roll:
            self.has_objection |= state.rules >= 5 and 0 < state.get_ceiling(self.unit[0]) < self.recorded.identified
        elif self.ballots[home] > (ceiling := find_ceiling(state, self.unit, state.time)):
            self.has_objection = True
            self.figures.append(Figure(home, "size", ceiling))
        if not self.has_admissions:
            return
        if home and self.recorded.collisions and self.ballots[home] > self.count_corroborated(home):
            self.figures.append(Figure(home, "size", self.count_corroborated(home)))
        if (line := dict(protocol["lines"]).get(get_majority_line(state))) is not None:
            served, ballots = state.count_served(self.unit), self.ballots.total()
            self.has_objection |= line < ballots or (line > max(served, ballots) and VOTING in state.seals)
            self.figures += [Figure(1, "line", value) for value in (served, max(served, ballots)) if value != line]

    def _is_set_aside(self, protocol: Protocol) -> bool:
        state, signers = self.state, protocol["signers"]
        orders = list_orders(state, self.unit, state.time)
        if state.rules < 6 and orders and orders[-1]["leaf"] < protocol["leaf"] and protocol["basis"] == HAND:
            return True
        if not self.counts and self.ballots[self.home] and state.may_show(self.ballots[self.home]):
            return True
        if protocol["transcribed"] or not state.has_roll:
            return False
        groups = list_seats(state, self.unit)
        if state.rules < 5 and not any(set(members) >= set(signers) for members, _ in groups):
            return True
        if not state.definition.revoked_keys:
            return False
        members, seats = groups[0]
        carried_keys = {key for key, *_ in state.definition.carried_keys}
        carried = [member for member in members if state.keys[member].key in carried_keys]
        if is_majority(state, *groups[1], signers):
            return state.rules >= 5 and 2 * len(carried) <= seats
        return not (is_majority(state, carried, seats, signers) if state.rules >= 5 else carried)

    def _add_board(self, audit: PaperAudit, count: AuditCount) -> None:
        piles = count.piles or audit.listed
        is_confirmed = self.confirmed_by > count.leaf and self.protocol and self.protocol["leaf"] > audit.leaf
        unanswered = [pile for pile in piles if not is_confirmed and not self._is_overruled(audit, count, pile)]
        account = self._compare_board(audit, count, piles)
        account.is_answered = not self._compare_board(audit, count, unanswered).differs
        account.figures = [figure for figure in account.figures if account.is_answered or figure.pile in unanswered]
        self.accounts.append(account)
        for pile in unanswered:
            alike = sum(
                (one.counts, one.line) == (count.counts, count.line) for one in audit.counts_of(self.unit, pile)
            )
            is_credible = alike > 1 or not self._is_impossible(audit, count, pile)
            is_read = all(figure.kind != "unread" for figure in self._compare_board(audit, count, [pile]).figures)
            self.board_counts[pile].append(count if count.condition == INTACT and is_read and is_credible else None)

    def _compare_board(self, audit: PaperAudit, count: AuditCount, piles: list[int]) -> Account:
        lines = [(get_majority_line(self.state), count.line)] if piles and count.condition == INTACT else []
        account = self.compare("audit", count.leaf, count.counts if self.home in piles else [], lines)
        frozen = audit.units[self.unit].cells if self.unit in audit.units else []
        cells = {cell.constituency: (cell.ballots, cell.commitment) for cell in frozen}
        for pile in piles:
            if pile in count.mismatches or count.condition != INTACT:
                self.reject_pile(account, pile, max(self.ballots[pile], int(pile in count.mismatches)))
            elif pile in cells:
                self.compare_cell(account, pile, cells[pile])
        return account

    def _is_impossible(self, audit: PaperAudit, count: AuditCount, pile: int) -> bool:
        if (frozen := audit.units.get(self.unit)) is None:
            return False
        hidden = (max(cell.ballots, cell.admitted) for cell in frozen.cells if cell.constituency == pile)
        most = next(hidden, max(sum(frozen.counts), frozen.admitted))
        return (pile == frozen.shown and sum(count.counts) > most) or count.line > max(most, frozen.line)

    def _is_overruled(self, audit: PaperAudit, count: AuditCount, pile: int) -> bool:
        both = audit.counts_of(self.unit, pile)
        if len(both) < 2:
            return False
        protocol = get_unblocked_protocol(self.state, self.unit, self.state.time)
        is_recounted = protocol and protocol["rank"] > 1 and protocol["leaf"] > both[0].leaf
        upheld = [one for one in both if is_recounted and not self._compare_board(audit, one, [pile]).differs]
        return count not in upheld if upheld else count == both[0] and self._is_impossible(audit, count, pile)


def repeats(account: Account, earlier: Account) -> bool:
    return set(account.figures) <= set(earlier.figures) and account.lines.items() <= earlier.lines.items()
