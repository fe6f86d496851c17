"""Tells false data from data that is damaged, missing or short of signatures (FORMAT.md §17)."""

from collections.abc import Callable, Iterable

from . import Fault

# The findings that prove something false. The others only say that the check is incomplete.
REFUTING = frozenset({101, 102, 103, 104, 105, 106, 107, 201, 202, 203, 206, 301, 302})
HOLE = bytes(64)


class Contradiction(Fault):
    """Complete, well-formed data contradicts a signed statement. No other fault accuses anybody."""


def refutes(findings: Iterable[tuple[int | None, int | None, str]]) -> bool:
    return any(number in REFUTING for number, _, _ in findings)


def looks_zero_filled(data: bytes) -> bool:
    return data.endswith(bytes(2)) or HOLE in data


def is_zero_filled(item: bytes, is_last: bool, is_intact: Callable[[bytes], bool]) -> bool:
    """Whether `item` fails `is_intact`, and zeros explain why. `is_last`: zeros or the end of the file follow it."""
    if not item or HOLE in item or (is_last and looks_zero_filled(item)):
        return not is_intact(item)
    # One signature in 16 ends in a zero, so that byte only explains the failure if another value repairs it.
    repairs = (item[:-1] + bytes([last]) for last in range(1, 256))
    return is_last and item[-1] == 0 and not is_intact(item) and any(map(is_intact, repairs))


def is_text(data: bytes) -> bool:
    """Whether a file that should be binary is a web page or other text."""
    return len(data) >= 256 and all(byte >= 32 or byte in b"\t\n\r" for byte in data[:512])
