"""The words of this project: which names the code has, and which heading explains each.

A property, a durable write and a rule of a pass are named once in model/, and each name is a
heading of docs/. Everything else that has a heading there is a word too.
"""

import collections
import re

# Where each kind of name is listed, and the enumeration that code writes it by, if there is one.
Kind = collections.namedtuple("Kind", "what listed_in enumeration")
KINDS = (
    Kind("a property", "model/properties/properties.cc", "Property"),
    Kind("a durable write", "model/passes/writes.cc", "Write"),
    Kind("a rule of a pass", "model/scenarios/rules.cc", None),
)
# Chapters that no person writes, and so explain nothing.
GENERATED = ("docs/gate/durable-writes.md", "docs/gate/safety-state.md")

Heading = collections.namedtuple("Heading", "path line level text anchor")


def names(read):
    """Returns {name: Kind} of the code, each kind in its own order. `read` gives the text of a path
    from the root."""
    listed = re.compile(r'^    \{"([a-z]+(?:-[a-z]+)+)", ', re.MULTILINE)
    return {name: kind for kind in KINDS for name in listed.findall(read(kind.listed_in))}


def enumerator(name, kind):
    """Returns how code writes the name: "Write::kDispatchMark", or "" where it is only quoted."""
    if kind.enumeration is None:
        return ""
    return f"{kind.enumeration}::k{''.join(word.capitalize() for word in name.split('-'))}"


def anchor_of(text):
    """Returns what a link to this heading ends with, as GitHub makes it."""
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
    """Returns {path: text} of the chapters that people write, in the order of docs/README.md."""
    listed = re.findall(r"^- \[[^\]]+\]\(([\w/-]+\.md)\)", read("docs/README.md"), re.MULTILINE)
    paths = [f"docs/{name}" for name in listed if f"docs/{name}" not in GENERATED]
    return {path: read(path) for path in paths}
