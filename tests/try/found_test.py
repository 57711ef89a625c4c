"""Derives the table of docs/found.md, and the README's count of bugs, from their data file."""

import re
import tomllib

import pytest

from support import TREE

pytestmark = pytest.mark.quick

OPERATORS = tomllib.loads((TREE / "tests/try/public_operators.toml").read_text("utf-8"))["operator"]
BUGS = [(operator, bug) for operator in OPERATORS for bug in operator.get("bug", ())]


def rows():
    for operator, bug in BUGS:
        name = operator["name"]
        if "url" in operator and bug is operator["bug"][0]:
            name = f"[{name}]({operator['url']})"
        known = ""
        if "issue" in bug:
            known = f"[{bug['issue'].rpartition('/')[2]}]({bug['issue']})"
        elif "undone" in bug:
            known = f"fix {bug['undone']}"
        yield f"| {name} | {bug['summary']} | {known} | `{bug['revision']}` |"


def test_the_page_has_a_row_for_each_bug():
    shown = re.findall(r"(?m)^\|.*", (TREE / "docs/found.md").read_text("utf-8"))[2:]
    assert shown == list(rows()), "the rows should be:\n" + "\n".join(rows())


@pytest.mark.parametrize("page", ["README.md", "docs/found.md"])
def test_the_count_follows_from_the_table_and_says_how_it_was_made(page):
    found = [operator["name"] for operator, bug in BUGS if "undone" not in bug]
    text = " ".join((TREE / page).read_text("utf-8").split())
    assert f"{len(found)} bugs in {len(set(found))} public projects" in text
    assert f"{len(BUGS) - len(found)} more" in text
    assert re.search("model-labelled from the operators' source, without a cluster", text)
