"""The cryptography of hidden cells (docs/reference/cell-proofs.md). It verifies only, and is not constant-time.

| module | sections |
|---|---|
| `group` | Notation |
| `merlin`, `context` | Transcripts |
| `cells` | Encodings, Verifying a proof, Link proof |
| `ranges` | Range proofs |
| `keys` | Key proofs |
| `shares` | Shares, Complaints, Sums |

A failed check raises a `Fault` whose name is the outcome that the specification gives.
"""
