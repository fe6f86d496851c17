"""The shapes of docs/tamga.cddl that admission needs, as predicates over decoded values."""

from collections.abc import Callable


def _uint(limit):
    return lambda value: isinstance(value, int) and value <= limit


U8, U16, U32, NUM = _uint(0xFF), _uint(0xFFFF), _uint(0xFFFFFFFF), _uint((1 << 53) - 1)


def only(*values):
    return lambda value: isinstance(value, int) and value in values


def bytes_of(*lengths):
    return lambda value: isinstance(value, bytes) and (not lengths or len(value) in lengths)


def text(value):
    return isinstance(value, str)


def fixed(*fields):
    return lambda value: isinstance(value, list) and len(value) == len(fields) and all(f(v) for f, v in zip(fields, value))


def many(field, least=0, most=1 << 60):
    return lambda value: isinstance(value, list) and least <= len(value) <= most and all(field(one) for one in value)


def either(*shapes):
    return lambda value: any(shape(value) for shape in shapes)


B, B16, B32, B64 = bytes_of(), bytes_of(16), bytes_of(32), bytes_of(64)
MAYBE16, MAYBE32 = bytes_of(0, 16), bytes_of(0, 32)
TITLE = fixed(text, text, text)
UNIT = fixed(U32, U32)
SCOPE = either(
    fixed(only(0), only(0), only(0)), fixed(only(1), U32, only(0)), fixed(only(2), U32, only(0)), fixed(only(3), U32, U32)
)
RECORD = fixed(NUM, B32, U16, U16, SCOPE, many(B16), U32, NUM, NUM, MAYBE32, B16, B, MAYBE32)
SIGNED = fixed(B, many(B64))
SUBMISSION = fixed(SIGNED, B)
FLAG = fixed(U16, NUM)
ENTRY = fixed(NUM, NUM, U8, U16, many(FLAG), U8, B)
STUB = fixed(B32, U16, many(B16), U32, NUM)
NODE_KEYS = fixed(U32, text, B32, B32, B32, B32, B32)
CELL = fixed(U32, U32, B32)
ATTESTATION = fixed(B16, NUM, B16, B64)
BODIES = {
    1: fixed(
        U8, TITLE, text, fixed(text, text, B32, B32), U32, many(B32),
        many(fixed(text, TITLE, B32, B32, many(NODE_KEYS))), text, U32, NUM, many(fixed(text, NUM)),
        NUM, U32, NUM, U32, U32, U32,
    ),
    2: fixed(U8, U32, B),
    3: fixed(many(fixed(B32, U8, SCOPE, many(U16), NUM, NUM, B64))),
    4: fixed(many(B16), U8),
    5: fixed(U32, U32, U32, U32, B),
    6: fixed(U32, U8, MAYBE32, B, B, U32),
    7: fixed(U8, U32, fixed(*[U32] * 8), many(text), many(text), many(fixed(B16, U8)), NUM, MAYBE32),
    8: fixed(U8, U8, NUM),
    9: fixed(B32, U8),
    10: fixed(U32, many(CELL), U8),
    11: fixed(U8, U32, many(NUM), B32),
    12: fixed(
        text, U32, U8, many(fixed(text, NUM)), many(NUM), many(CELL), many(text), many(B16), many(B16), U32, MAYBE32, MAYBE16
    ),
    13: fixed(MAYBE32, U8, many(fixed(text, NUM)), many(NUM), MAYBE32),
    15: fixed(text, U32, many(B32), many(fixed(text, NUM)), many(NUM), many(B16), MAYBE32),
    16: fixed(
        text, text, U8, U32,
        either(
            fixed(only(1, 6), fixed()),
            fixed(only(2, 3), fixed(B32)),
            fixed(only(4, 5), fixed(U32)),
            fixed(only(7, 9), fixed(many(U32))),
            fixed(only(8), fixed(NUM)),
            fixed(only(10), fixed(U32, U32)),
        ),
        NUM, U8, B32,
    ),
    17: fixed(U8, U8, MAYBE32, NUM, MAYBE32, MAYBE32, B32),
    18: fixed(U8, text, U8, MAYBE16, MAYBE16, many(text), U32, text, MAYBE16),
    20: either(
        fixed(only(1), fixed(text, U8, NODE_KEYS)),
        fixed(only(2), fixed(U32, U8)),
        fixed(only(3), fixed(U32, U8)),
        fixed(only(4), fixed(NODE_KEYS, U8)),
        fixed(only(5), fixed(text, B32, B32, B64, U8)),
        fixed(only(16), fixed(U32, text)),
        fixed(only(18), fixed(U32, NUM, B32, B32, many(U32), many(U32))),
    ),
    21: fixed(U8, NUM, B32, B32, MAYBE32, MAYBE32),
    22: fixed(U32, NUM, NUM, many(fixed(MAYBE16, text, NUM))),
}
RELEASE = fixed(only(19), fixed(text, many(B32)))
PROVEN_CELLS = fixed(many(fixed(U32, U32, B32, B, B)), B32, many(B), B, many(B32))
BODIES_4 = {
    (4, 2): fixed(BODIES[4], B, B, B),
    (15, 2): fixed(U32, U32, BODIES[15]),
    (16, 1): either(BODIES[16], fixed(text, text, U8, U32, fixed(only(11), fixed(U32, U32)), NUM, U8, B32)),
    (20, 1): either(BODIES[20], RELEASE, fixed(only(20), fixed(NUM))),
    (25, 1): fixed(U8, many(fixed(text, B32, B32, B64, B64))),
    (26, 1): fixed(B32, U8, many(B32), PROVEN_CELLS),
    (27, 1): fixed(B32, fixed(B, B32, B64)),
    (28, 1): fixed(U8, many(fixed(U32, MAYBE32, B))),
    (29, 1): fixed(B32),
    (30, 1): fixed(U8),
    (31, 1): fixed(many(U32), U32, NUM),
    (32, 1): fixed(B32, text),
    (33, 1): fixed(many(fixed(UNIT, many(U32)))),
    (34, 1): fixed(B32, U8, many(NUM), many(U32), NUM),
    (35, 1): fixed(many(fixed(B16, B32, U8, SCOPE, B64)), U8),
}


def forms(rules: int) -> dict[tuple[int, int], Callable[[object], bool]]:
    """The shape of each body by kind and kind version, as a ledger of this version of the rules knows them."""
    known = {(kind, 1): shape for kind, shape in BODIES.items()}
    if rules >= 2:
        known |= {
            (20, 1): either(BODIES[20], RELEASE), (21, 2): fixed(BODIES[21], many(UNIT)), (23, 1): fixed(U8),
            (24, 1): fixed(U8, MAYBE32, text),
        }
    if rules >= 4:
        known |= BODIES_4
    if rules >= 5:
        known[16, 1] = either(known[16, 1], fixed(text, text, U8, U32, fixed(only(12), fixed(B32)), NUM, U8, B32))
        known[3, 2] = fixed(text, many(fixed(B32, many(U16), many(UNIT), B64)))
        known[13, 2] = fixed(NUM, text, many(NUM))
        known[31, 2] = fixed(known[31, 1], fixed(U32, U32, U32))
        known[34, 2] = fixed(known[34, 1], many(U32))
    if rules >= 6:
        claim = fixed(U32, B32, MAYBE32)
        known[12, 2] = fixed(known[12, 1], B32)
        known[16, 1] = either(known[16, 1], fixed(text, text, U8, U32, fixed(only(13), fixed()), NUM, U8, B32))
        known[16, 1] = either(known[16, 1], fixed(text, text, U8, U32, fixed(only(14), fixed(U32)), NUM, U8, B32))
        known[16, 2] = fixed(known[16, 1], claim)
        known[21, 3] = fixed(known[21, 1], claim)
        known[31, 3] = fixed(known[31, 2], claim)
        known[36, 1] = fixed(U8, NUM, many(NUM), U32)
        known[37, 1] = fixed(B32, B32)
        known[38, 1] = known[13, 2]
        known[39, 1] = fixed(B32, text)
    return known


FORMS = {rules: forms(rules) for rules in (1, 2, 3, 4, 5, 6)}
CONFIDENTIAL = {8: fixed(B32, B32, U32, U8, many(ATTESTATION))}
PARTS = {
    1: many(fixed(U32, TITLE, U32, many(fixed(U32, text, text, U8)))),
    2: many(fixed(U32, U8, U32, text, NUM, NUM, many(U32))),
    3: many(
        fixed(
            text, U32, many(fixed(text, TITLE, U8)),
            many(fixed(many(fixed(U32, text)), U8, many(fixed(U32, text)), U8)),
        )
    ),
    4: fixed(U32, B32),
    5: fixed(U8),
}
BASE = fixed(U8, text)
PARTS_4 = {
    6: fixed(
        U8, U8, U8, BASE, BASE, BASE, U8, fixed(U32, U32, U8), U8, many(many(U32)), U8, U8, fixed(U32, U8, U8),
        fixed(NUM, NUM, NUM, NUM), U32, NUM, many(fixed(U8, text, text, U8)),
    ),
    7: many(fixed(U32, U32, TITLE, many(U8), many(U32))),
    8: many(UNIT),
    9: fixed(B32, NUM, B32, NUM, NUM, many(fixed(B32, U8, SCOPE, many(U16))), many(B16)),
}
PARTS_5 = {**PARTS_4, 10: many(fixed(U32, U32, U32, U32)), 11: fixed(U32, U32, MAYBE32)}
PARTS_6 = {
    **PARTS_5,
    12: fixed(only(0, 1), many(text), many(text), many(U32)),
    13: many(fixed(U32, text, text, U32)),
    14: many(fixed(U32, many(U32))),
    15: fixed(U16, only(0, 1), only(0, 1), many(fixed(TITLE, text))),
    16: many(fixed(U32, text, many(fixed(text, text)))),
}
RECEIPT = fixed(NUM, NUM, B, many(B32), many(B32), text)
HISTORY = fixed(NUM, many(B))
BUNDLE = either(fixed(only(1), B, B), fixed(only(2), B, B, B))
SEALED = fixed(B, B64)
BATCHED_PROMISE = fixed(B, B64, NUM, NUM, many(B32))
BATCH = fixed(NUM, B32, U32, NUM, NUM, NUM, U32, only(0, 1), many(B, 0, 4_096))
JUDGED = fixed(NUM, NUM, only(0, 1, 2), U16, many(FLAG, 0, 48))
PROMISE = fixed(NUM, B32, B32, U32, NUM, many(JUDGED, 0, 1))
EVIDENCE = fixed(text, B32, B, many(B), NUM, B)
EVIDENCE_CONTENTS = {
    1: fixed(text, text, many(fixed(only(0, 1), B32, many(B32, 0, 64)), 0, 1)),
    2: fixed(B, B),
    3: fixed(B, NUM, many(B32, 0, 32)),
    4: fixed(B, text, only(0, 1), many(B)),
    5: fixed(B, B),
    6: fixed(B32, B, B),
    7: fixed(B32, B, B64),
}
COURT = fixed(
    text, text,
    either(
        fixed(only(1, 2), U32, fixed()),
        lambda value: fixed(only(3), only(0), many(B32, 1))(value) and value[2] == sorted(set(value[2])),
    ),
    text, B, many(fixed(text, many(B32, 0, 64), many(B32, 0, 64))), many(fixed(NUM, only(0, 1), B, B)), many(B32), many(B32),
)
