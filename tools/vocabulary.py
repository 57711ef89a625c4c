"""Reads property, write, rule and assumption names from model/, and headings from docs/.

Each name is defined once in model/ and documented under a heading of the same name.
"""

import collections
import re

# A kind of name: its description, the file that defines the names, and its C++ enum or None.
Kind = collections.namedtuple("Kind", "what listed_in enumeration")
KINDS = (
    Kind("a property", "model/properties/properties.cc", "Property"),
    Kind("a durable write", "model/passes/writes.cc", "Write"),
    Kind("a lifecycle rule", "model/scenarios/rules.cc", None),
    Kind("an assumption", "model/scenarios/assumptions.cc", None),
)
# Generated pages, which define no terms.
GENERATED = ("docs/gate/durable-writes.md", "docs/gate/safety-state.md")

Heading = collections.namedtuple("Heading", "path line level text anchor")


def names(read):
    """Returns {name: Kind} in definition order. `read` maps a root-relative path to its text."""
    listed = re.compile(r'^    (?:\{| \.name = )"([a-z]+(?:-[a-z]+)+)",', re.MULTILINE)
    return {name: kind for kind in KINDS for name in listed.findall(read(kind.listed_in))}


def enumerator(name, kind):
    """Returns the C++ enumerator, such as "Write::kDispatchMark", or "" if `kind` has no enum."""
    if kind.enumeration is None:
        return ""
    return f"{kind.enumeration}::k{''.join(word.capitalize() for word in name.split('-'))}"


def anchor_of(text):
    """Returns GitHub's anchor for the heading `text`."""
    return re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")


def headings(path, text):
    """Returns the headings of one Markdown file."""
    found, seen, fenced = [], collections.Counter(), False
    for index, line in enumerate(text.split("\n")):
        fenced ^= line.startswith("```")
        match = None if fenced else re.match(r"(#+) (.+?)\s*$", line)
        if match:
            title = match.group(2).replace("`", "")
            anchor = anchor_of(title)
            seen[anchor] += 1
            if seen[anchor] > 1:
                anchor += f"-{seen[anchor] - 1}"
            found.append(Heading(path, index + 1, len(match.group(1)), title, anchor))
    return found


def chapters(read):
    """Returns {path: text} for the hand-written pages, in the order of docs/README.md."""
    listed = re.findall(r"^- \[[^\]]+\]\(([\w/-]+\.md)\)", read("docs/README.md"), re.MULTILINE)
    paths = [f"docs/{name}" for name in listed if f"docs/{name}" not in GENERATED]
    return {path: read(path) for path in paths}
