"""Which of a unit's accounts are answered, what is wrong with its protocol, and its status."""

from collections import defaultdict

from ..hidden.context import UnitId
from ..rules.coverage import HAND
from ..rules.legal import annulled_units
from ..rules.sealing import VOTING
from ..rules4.capacity import CONFIRM, find_maximum, get_unblocked_protocol
from ..rules4.paper_state import AuditCount, PaperAudit
from ..rules4.publication import count_voters, find_ceiling
from ..rules4.recounts import awaits_recount, list_orders
from ..rules4.results import count_electorate
from ..rules4.state import Protocol, State
from .accounts import Account, Figure, Subject, is_majority, list_accounts, list_seats
from .acts import Acts, find_endorsement
from .exports import STATION_KINDS
from .lines import get_majority_line

INTACT = 1


class AssessedUnit(Subject):
    def __init__(self, state: State, unit: UnitId, acts: Acts) -> None:
        super().__init__(state, unit)
        confirmations = self._list_confirmations(acts)
        self.confirmed_by = max(confirmations, default=0)
        self.is_annulled = unit in annulled_units(state, state.time)
        self.accounts = list(list_accounts(self))
        answer_claims(state, self.accounts, confirmations)
        for account in self.accounts:
            account.is_answered |= bool(account.order) and acts.is_cancelled_by_agreement(account.order)
        # Each pile's unanswered counts by audit boards. A count that establishes nothing is None.
        self.board_counts: dict[int, list[AuditCount | None]] = defaultdict(list)
        # The leaf of each pile's latest count that matches the protocol in force.
        self._matched: dict[int, int] = {}
        for audit in state.paper_audits:
            for count in (count for counted, count in audit.all_counts() if counted == unit):
                self._add_board(audit, count)
        for account in self.accounts:
            self._answer_by_counts(account)
        self.differing = [account for account in self.accounts if account.differs and not account.is_answered]
        weighed = (account for account in self.differing if not self._is_cut_off(account))
        claimed = ((figure, figure in one.limited) for one in weighed for figure in one.figures)
        self.figures = [self._clip(figure) if is_limited else figure for figure, is_limited in claimed]
        self.figures += [self._clip(figure) for figure in self.mended if figure.kind != "size" and not confirmations]
        self.has_objection = bool(self.protocol) and not self.is_unblocked
        if self.protocol and not self.confirmed_by and not state.is_unofficial:
            self._object_to(self.protocol)
        if (exported := state.exports.find_ballots(STATION_KINDS, unit[0], self.confirmed_by, state.cutoff)) is not None:
            self.figures.append(Figure(self.home, "unread", exported))
            self.figures += [Figure(self.home, "set-aside")] if self.protocol else []
        if state.exports.find_ballots(STATION_KINDS, unit[0], self.confirmed_by) is not None:
            self.has_objection |= bool(self.protocol)
        self.status = self._find_status()

    @property
    def is_comparable(self) -> bool:
        return bool(self.protocol) or self.copy_status == "without-counts"

    @property
    def difference(self) -> int:
        return max((account.difference for account in self.differing if self.is_comparable), default=0)

    @property
    def needs_attention(self) -> bool:
        """Whether the unit needs attention even if it is part of no dispute."""
        sizes = [one.figures for one in self.differing if one.source in ("admissions", "stated-voters")]
        is_stuffed = any(one.kind == "size" and one.number < self.ballots[one.pile] for own in sizes for one in own)
        is_denied = any(one.source in ("copy", "official") and one.is_of_hand_protocol for one in self.differing)
        is_grave = self.has_objection or is_stuffed or is_denied or not is_slight(self.difference, self.ballots.total())
        return self.status == "differs" and is_grave

    def is_size_attested(self, pile: int) -> bool:
        return any(one.attests_size and all(figure.pile != pile for figure in one.figures) for one in self.accounts)

    def _is_cut_off(self, account: Account) -> bool:
        is_later = self.protocol is not None and self.protocol["leaf"] < account.leaf
        return account.leaf >= self.state.cutoff and is_later and account.source not in ("admissions", "batches")

    def _answer_by_counts(self, account: Account) -> None:
        piles = [pile for pile, leaf in self._matched.items() if leaf > account.leaf]
        if piles and not account.is_answered and account.source in ("protocol", "batches", "scanner", "copy"):
            rest = [figure for figure in account.figures if figure.pile not in piles and figure.kind != "line"]
            account.is_answered = not rest
            account.figures = rest or account.figures

    def _find_status(self) -> str:
        state = self.state
        if self.is_annulled:
            return "explained"
        if self.has_objection or (self.is_comparable and self.differing):
            return "differs"
        if not (self.is_comparable or state.is_unused(self.unit)) or awaits_recount(state, self.unit, state.time):
            return "missing"
        is_answered = self.is_comparable and any(account.differs for account in self.accounts)
        return "explained" if is_answered or self.facts.has_late_entries else "agrees"

    def _list_confirmations(self, acts: Acts) -> list[int]:
        """Returns how many entries the signers of each confirmation of the figures in force had seen."""
        same = [protocol["id"] for protocol in self.list_same_protocols()]
        if self.state.rules < 5:
            return [leaf for protocol in same if (leaf := find_endorsement(self.state, protocol))]
        own = (act for act in acts.firm if act["body"][4][0] == CONFIRM and act["body"][4][1][0] in same)
        return [min(find_endorsement(self.state, act["id"]) or act["leaf"], act["leaf"]) for act in own]

    def _clip(self, figure: Figure) -> Figure:
        """Cuts a figure's number to the pile's limit. Its counts stay as they are."""
        state, station, pile = self.state, self.unit[0], figure.pile
        if state.is_unofficial or not (state.count_roll(station) or state.get_ceiling(station)):
            return figure
        others = (one for account in self.accounts for one in account.figures if one not in account.limited)
        limits = [one.number for one in others if one.pile == pile and one.kind in ("counts", "unread", "size")]
        limits += [self.ballots[pile], state.count_roll(station) + self.recorded.collisions]
        limits.append(find_ceiling(state, self.unit, state.time))
        if VOTING in state.seals and state.has_roll:
            limits.append(find_maximum(state, self.unit, pile, state.time))
        return figure._replace(number=min(figure.number, max(limits) * (2 if figure.kind == "electorate" else 1)))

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
        if state.is_protocols_only:
            roll = count_electorate(state, self.unit[0])
            voters = max(count_voters(state, self.unit, protocol), self.ballots[home], roll)
            self.has_objection |= 0 < max(roll, state.get_label(self.unit[0]).electorate) < self.ballots[home]
            electorates = (state.get_label(self.unit[0]).electorate or roll, voters)
            self.figures += [Figure(home, "electorate", value) for value in electorates if value != roll]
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
        if not state.has_vacated_seats(self.unit[0]):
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
            own = self._compare_board(audit, count, [pile])
            is_read = count.condition == INTACT and pile not in count.mismatches
            is_read = is_read and all(figure.kind != "unread" for figure in own.figures)
            if count.leaf < self.state.cutoff:
                self.board_counts[pile].append(count if is_read and is_credible else None)
            cells = audit.units[self.unit].cells if self.unit in audit.units else []
            has_cell = any(cell.constituency == pile for cell in cells)
            is_compared = bool(self.counts) if pile == self.home and count.counts else has_cell
            if is_read and is_compared and not own.differs:
                self._matched[pile] = max(self._matched.get(pile, 0), count.leaf)

    def _compare_board(self, audit: PaperAudit, count: AuditCount, piles: list[int]) -> Account:
        lines = [(get_majority_line(self.state), count.line)] if piles and count.condition == INTACT else []
        account = self.compare("audit", count.leaf, count.counts if self.home in piles else [], lines)
        frozen = audit.units[self.unit].cells if self.unit in audit.units else []
        cells = {cell.constituency: (cell.ballots, cell.commitment) for cell in frozen}
        for pile in piles:
            if pile in count.mismatches and count.leaf in self.state.without_code:
                continue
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


def is_slight(difference: int, ballots: int) -> bool:
    return difference <= min(max(ballots // 50, 1), 10)


def answer_claims(state: State, accounts: list[Account], confirmations: list[int]) -> None:
    """Marks the accounts that the confirmations of the figures in force answer."""
    latest = max(confirmations, default=0)
    earlier = [account for account in accounts if account.leaf < latest and account.differs]
    for account in accounts:
        is_repeated = account.source == "copy" and any(repeats(account, other) for other in earlier)
        alike = [one for one in earlier if one.source == account.source and one.author and account.author]
        own = [one for one in alike if state.is_same_author(one.author, account.author)]
        rounds = {min(leaf for leaf in confirmations if leaf > one.leaf) for one in own}
        account.is_answered |= account.leaf < latest or is_repeated or len(rounds) >= 2


def repeats(account: Account, earlier: Account) -> bool:
    return set(account.figures) <= set(earlier.figures) and account.lines.items() <= earlier.lines.items()
