"""Reads the names of properties, writes, rules and assumptions from model/."""

import collections
import re

# A kind of name: the file that declares the names, and its C++ enum or None.
Kind = collections.namedtuple("Kind", "listed_in enumeration")
KINDS = (
    Kind("model/catalog/writes.cc", "Write"),
    Kind("model/catalog/declared_writes.cc", None),
    Kind("model/catalog/rules.cc", None),
    Kind("model/catalog/assumptions.cc", None),
)


def names(read):
    """Returns {name: Kind} in definition order. `read` maps a root-relative path to its text."""
    listed = re.compile(r'\.name = "([a-z-]+)",')
    return {name: kind for kind in KINDS for name in listed.findall(read(kind.listed_in))}


def properties(read, paths):
    """Returns {name: "guarantee", "invariant" or "convention"} as declared in these files."""
    guarantees = re.findall(r'\.name = "([a-z-]+)",', read("model/guarantees/spec.cc"))
    declared = re.compile(r'\.name = "([a-z-]+)",\s*\.level = Level::k(\w+)')
    return dict.fromkeys(guarantees, "guarantee") | {
        name: level.lower() for path in paths if path.startswith("model/")
        for name, level in declared.findall(read(path))}
