"""Quorums' statements (FORMAT.md §22). No verdict reads them."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable
from typing import NamedTuple

TOPIC = 3
PREFIX = "quorum: "
# The Statements that delay an erasure (§23) count against the same limit.
HOLD = re.compile("hold: [0-9]{4}-[0-9]{2}-[0-9]{2} ")
# So do the addresses of a successor, if they have a subject.
ADDRESS = re.compile(r"address: https?://(?!/)[A-Za-z0-9._:\[\]/-]+")
# The questions about a successor, which only a quorum with the commission can answer.
SUCCESSOR_QUESTION = re.compile(r"correction\Z|second round |repeat election ")
# How many different Statements of one key count.
STATEMENTS_MAX = 32_768


class Answer(NamedTuple):
    question: str
    text: str
    # Empty if the Statements have no subject.
    subject: bytes = b""


REJECT_LATER_RECORDS = Answer("archive", "reject later records")
START_RETENTION = Answer("retention", "start")


class CompleteAnswer(NamedTuple):
    answer: Answer
    leaf: int
    time: int


class Signed(NamedTuple):
    """A Statement, with the leaf and the time of its entry."""

    key: bytes
    text: str
    subject: bytes
    leaf: int
    time: int


def read_answer(text: str, subject: bytes) -> Answer | None:
    question, separator, answer = text.removeprefix(PREFIX).partition(" = ")
    return Answer(question, answer, subject) if text.startswith(PREFIX) and separator else None


class QuorumLog:
    def __init__(self) -> None:
        self._signers: dict[tuple[str, bytes], set[bytes]] = defaultdict(set)
        self._counted: Counter[bytes] = Counter()
        # The final answer to each question.
        self.final: dict[str, CompleteAnswer] = {}
        # The other answers that became complete, oldest first.
        self.contradictions: list[CompleteAnswer] = []

    def add(self, statement: Signed, is_quorum: Callable[[set[bytes]], bool], commission: bytes) -> None:
        """Counts a record key's Statement of topic 3 about the election."""
        key, text, subject, leaf, time = statement
        answer = read_answer(text, subject)
        is_address = subject and ADDRESS.fullmatch(text)
        if not (answer or HOLD.match(text) or is_address) or self._counted[key] >= STATEMENTS_MAX:
            return
        signers = self._signers[text, subject]
        self._counted[key] += key not in signers
        signers.add(key)
        if not answer or not is_quorum(signers):
            return
        if SUCCESSOR_QUESTION.match(answer.question) and commission not in signers:
            return
        if self.is_final(answer) or any(one.answer == answer for one in self.contradictions):
            return
        complete = CompleteAnswer(answer, leaf, time)
        if answer.question in self.final:
            self.contradictions.append(complete)
        else:
            self.final[answer.question] = complete

    def is_final(self, answer: Answer) -> bool:
        return answer.question in self.final and self.final[answer.question].answer == answer
