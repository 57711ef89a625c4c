"""Reads the names of properties, writes, rules and assumptions from their tables in model/."""

import collections
import re

# A kind of name: the file that declares the names, and its C++ enum or None.
Kind = collections.namedtuple("Kind", "listed_in enumeration")
KINDS = (
    Kind("model/properties/properties.cc", "Property"),
    Kind("model/passes/writes.cc", "Write"),
    Kind("model/scenarios/rules.cc", None),
    Kind("model/scenarios/assumptions.cc", None),
)


def names(read):
    """Returns {name: Kind} in definition order. `read` maps a root-relative path to its text."""
    listed = re.compile(r'\.name = "([a-z-]+)",')
    return {name: kind for kind in KINDS for name in listed.findall(read(kind.listed_in))}
