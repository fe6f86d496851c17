"""The verdicts of rules versions 4 to 6.

Whatever these modules do not override is judged as under version 3 (`rules/`). Where the versions differ
(the appendix of RULES.md), the code tests `state.rules`.

| module | page under docs/reference |
|---|---|
| `state`, `judge` | what these versions add to the state, and which function judges each kind |
| `choices`, `definition`, `keys`, `tables`, `acts` | RULES.md §5, §6, §11b, §14 |
| `units`, `capacity`, `protocols`, `seals`, `stubs`, `acts` | RULES.md §1 to §3a, §8 to §11d, §13, §14 |
| `seats`, `final_checks` | RULES.md §6b, §14b |
| `parallel` | RULES.md §14c |
| `holders`, `proofs`, `sets`, `releases` | remote-totals.md |
| `paper_records`, `paper_state` | RULES.md §14a |
| `claims`, `late`, `publication`, `publication_parts` | RULES.md §5, §9, §14b, §14d |
| `results`, `bounds`, `outcomes` | certain-results.md |
| `account_log` | the claims and endorsements that assessment.md reads |
"""

from .judge import Judge4

__all__ = ["Judge4"]
