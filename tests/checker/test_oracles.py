"""Compares the paper audit's arithmetic with figures from Arlo and SHANGRLA, which are stored outside the repository.

    TAMGA_DATA=FOLDER python test_oracles.py
"""

import json
import math
import os
import unittest
from fractions import Fraction
from pathlib import Path
from typing import Any

from tamga_check.paper_audit.method import MILLION, ONE, divide_up, to_ppm, update_risk

ORACLES = Path(os.environ["TAMGA_DATA"]) / "oracles"


class OracleTest(unittest.TestCase):
    def read_cases(self, name: str) -> list[Any]:
        cases: list[Any] = json.loads((ORACLES / name).read_text(), parse_float=Fraction)["cases"]
        self.assertTrue(cases)
        return cases

    def test_the_betting_test_agrees_with_shangrla(self) -> None:
        for case in self.read_cases("audit-betting.json"):
            risk = ONE
            draws = 0
            while to_ppm(risk) > 50_000 and draws < 10_000:
                draws += 1
                error = int(case["taints_by_draw"].get(str(draws), 0) * ONE)
                risk = update_risk(risk, case["U"] * ONE, ONE, ONE, error, int(case["stake"] * MILLION))
            self.assertEqual(draws, case["draws_to_5_percent"])
            self.assertEqual(to_ppm(risk), math.ceil(case["risk_at_that_draw"] * MILLION))

    def test_kaplan_markov_and_a_full_stake_agree_with_exact_fractions(self) -> None:
        for case in self.read_cases("audit-stations.json"):
            total = Fraction(case["U"])
            weight = divide_up(total.numerator * ONE, total.denominator)
            for stake_ppm in (None, MILLION):
                risk = ONE
                for draw in case["draws"]:
                    taint = Fraction(draw["taint"])
                    for _ in range(draw["times"]):
                        risk = update_risk(risk, weight, ONE, taint.denominator, taint.numerator, stake_ppm)
                    self.assertEqual(to_ppm(risk), min(math.ceil(draw["risk_after"] * MILLION), MILLION), case["name"])


if __name__ == "__main__":
    unittest.main()
