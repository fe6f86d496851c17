"""What a document's lines claim, by the definition and by the relations of its form (assessment.md, "Claims")."""

from collections.abc import Iterator
from typing import Any, Literal

from ..rules4 import choices
from ..rules4.state import State

Quantity = Literal["size", "line", "electorate"]
EQUALS, AT_LEAST = 0, 1


def get_majority_line(state: State) -> str | None:
    kind, code = state.choices.majority_base
    return code if state.majority and kind == choices.LINE else None


def list_meanings(state: State) -> list[tuple[Quantity, list[str]]]:
    """Returns each quantity with the lines that add up to it."""
    settings = state.definition.protocols_only
    code = get_majority_line(state)
    meanings: list[tuple[Quantity, list[str]]] = [
        ("size", settings.took_part_lines if settings else []),
        ("electorate", settings.electorate_lines if settings else []),
        ("line", [code] if code else []),
    ]
    return [(quantity, codes) for quantity, codes in meanings if codes]


def read_lines(state: State, lines: dict[str, int]) -> Iterator[tuple[Quantity, int]]:
    for quantity, codes in list_meanings(state):
        if lines.keys() >= set(codes):
            yield quantity, sum(lines[code] for code in codes)


def mend_relations(
    state: State, form: Any, lines: dict[str, int], in_force: dict[str, int], counts: list[int]
) -> Iterator[tuple[Quantity, int]]:
    """Yields each figure that would mend a broken relation. The lines `in_force` only complete sums of lines."""
    sums = dict(read_lines(state, {**in_force, **lines}))
    withheld = {code for code, _, discloses in form[2] if discloses and not counts}
    values = {code: value for code, value in lines.items() if code not in withheld}
    if counts:
        values |= {"@invalid": counts[-1], "@against_all": counts[-2]}
        values |= {"@valid": sum(counts[:-1]), "@candidates": sum(counts[:-2])}
    for left, comparator, right, _ in form[3]:
        if not all(code in values for _, code in left + right):
            continue
        gap = sum(factor * values[code] for factor, code in left) - sum(factor * values[code] for factor, code in right)
        if gap == 0 or (comparator != EQUALS and (gap > 0) == (comparator == AT_LEAST)):
            continue
        for side, change in ((left, -gap), (right, gap)):
            named = {code for _, code in side}
            if any(code.startswith("@") for code in named):
                yield "size", max(sum(counts) + change, 0)
            for quantity, codes in list_meanings(state):
                if named.intersection(codes) and quantity in sums:
                    yield quantity, max(sums[quantity] + change, 0)
