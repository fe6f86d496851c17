"""The files that are attached to a court bundle (FORMAT.md §21)."""

from collections.abc import Iterable

from blake3 import blake3

from . import Fault, cbor
from .damage import Contradiction

TRAILER = b"TAMGA/AT"
PAGE_LIST = b"TAMGA/PL"
FILES_MAX = 16_384
# The field in which each kind of record names its document.
DOCUMENT_FIELDS = {12: 10, 13: 4, 16: 7, 17: 6, 37: 1}
# Version 2 of these kinds wraps the fields of version 1.
WRAPPED_KINDS = {12, 16}
REJECTED = 2


def split_bundle(data: bytes) -> tuple[bytes, list[bytes]]:
    """Returns the bundle itself, and its attached files."""
    if not data.endswith(TRAILER):
        return data, []
    start = int.from_bytes(data[-12:-8], "big")
    rest = memoryview(data)[start:-12]
    files: list[bytes] = []
    while rest:
        end = 4 + int.from_bytes(rest[:4], "big")
        if end > len(rest) or len(files) == FILES_MAX:
            raise Fault("the attached files are damaged")
        files.append(bytes(rest[4:end]))
        rest = rest[end:]
    return data[:start], files


def check_files(files: list[bytes], entries: Iterable[bytes]) -> None:
    """Raises `Contradiction` unless one of the verified entries names each file, directly or through a page list."""
    attached = {blake3(file).digest(): file for file in files}
    named = {digest for entry in entries for digest in _list_named(entry)}
    for root in [attached[digest] for digest in named & attached.keys()]:
        if root.startswith(PAGE_LIST):
            named.update(page[4] for page in cbor.decode(root[len(PAGE_LIST) :]))
    if attached.keys() - named:
        raise Contradiction("no record names an attached file")


def _list_named(entry: bytes) -> list[bytes]:
    _, _, verdict, _, _, is_stub, payload = cbor.decode(entry)
    if is_stub or verdict == REJECTED:
        return []
    record = cbor.decode(cbor.decode(payload)[0])
    kind = record[2]
    if kind not in DOCUMENT_FIELDS:
        return []
    fields = cbor.decode(record[11])
    if kind in WRAPPED_KINDS and record[3] == 2:
        fields = fields[0]
    return list(fields[DOCUMENT_FIELDS[kind] :][:1])
