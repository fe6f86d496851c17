"""Every verdict (RULES.md), section by section.

| file | sections |
|---|---|
| `state` | 1, 2, 3: the state, what every leaf does, what every record has to keep |
| `registering` | 4, 6 to 7a: Election, Key, KeyRevocation, RollChunk, RollAmendment |
| `defining` | 5: DefinitionPart |
| `phases` | 8: StationPhase |
| `hours` | 8, 9, 14: hours of a unit |
| `voting` | 9, 9a: Identification, IdentificationVoid |
| `counting` | 10, 11: BallotBatch, TotalOpening, Protocol |
| `coverage` | 10, 14: what a nationwide total covers |
| `copies` | 11a, 11b: Countersign, SummaryTable |
| `custody` | 11c: Custody |
| `deciding` | 12, 13a: Governance, RefusalSummary |
| `sealing`, `tally` | 13: Seal, the tally |
| `legal` | 14: LegalAct, Case, acts in force, seats |
| `closing` | 16: UnitClosure, a closed unit that goes on |
| `majority` | 16: one seat by more than half of the votes |
| `stating` | 16: Statement, releases |
| `unseen` | FORMAT.md §17: stubs, and identifications without their confidential body |

The genesis record says which version of the rules judges (`Judge.rules`). What sections 16 and 17 change stands beside what
it replaces. Version 3 has all that is said of version 2.
"""

from .state import Judge

__all__ = ["Judge"]
