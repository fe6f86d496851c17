"""Apportions seats with Martin Lackner's `apportionment` library, for the test in library.rs.

The argument is a JSON file of [method, votes, seats, threshold in per cent]. Prints each case's seats, or null for a
tie.
"""

import importlib
import json
import sys
from fractions import Fraction
from pathlib import Path

# The library has no type annotations.
methods = importlib.import_module("apportionment.methods")


def apportion(method: str, votes: list[int], seats: int, threshold: int) -> list[int] | None:
    try:
        won = methods.compute(
            method.replace("-", "_"),
            votes,
            seats,
            fractions=True,
            threshold=Fraction(threshold, 100),
            tiesallowed=False,
        )
    except methods.TiesException:
        return None
    return [int(number) for number in won]


print(json.dumps([apportion(*case) for case in json.loads(Path(sys.argv[1]).read_bytes())]))
