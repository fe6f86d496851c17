"""Puts the tables into the Markdown files, between `<!--table:NAME-->` and `<!--/table-->`."""

import re
from pathlib import Path

from .bench import BenchmarkError, RefusalError

PAGE = "docs/reference/PERFORMANCE.md"
README = "README.md"
# Words are counted as `wc -w` does, so the borders of tables count too.
PAGE_WORDS_MAX = 1_200
BLOCK = re.compile(r"<!--table:([a-z-]+)-->\n(?:(?!<!--table:).)*?<!--/table-->", re.DOTALL)


def fill_pages(root: Path, tables: dict[str, str]) -> dict[str, str]:
    """Returns the new text of both files. Every table must have exactly one place in them."""
    texts = {name: (root / name).read_text(encoding="utf-8") for name in (PAGE, README)}
    places = [name for text in texts.values() for name in BLOCK.findall(text)]
    wrong = sorted(name for name in {*places, *tables} if name not in tables or places.count(name) != 1)
    if wrong:
        raise BenchmarkError(f"{PAGE} and {README} have missing, repeated or unknown markers: {', '.join(wrong)}")

    def fill(block: re.Match[str]) -> str:
        return f"<!--table:{block[1]}-->\n\n{tables[block[1]]}\n\n<!--/table-->"

    texts = {name: BLOCK.sub(fill, text) for name, text in texts.items()}
    words = len(texts[PAGE].split())
    if words > PAGE_WORDS_MAX:
        raise RefusalError(f"{PAGE} would have {words} words, and may have {PAGE_WORDS_MAX}. Shorten its text.")
    return texts


def write_pages(root: Path, tables: dict[str, str]) -> None:
    for name, text in fill_pages(root, tables).items():
        (root / name).write_text(text, encoding="utf-8")
