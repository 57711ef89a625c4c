"""Lists what earlier releases have stored; see tests/releases/README.md."""

import pytest

from support import TREE


def having(name):
    """Returns the directories with a file. The two programs may be recorded at other revisions."""
    return sorted(file.parent for file in (TREE / "tests/releases").glob(f"*/{name}"))


def each_of(directories):
    return pytest.mark.parametrize("release", directories, ids=lambda path: path.name)


DIRECTORIES = having("gate.schedule")
each = each_of(DIRECTORIES)
each_of_try = each_of(having("try.schedule"))
