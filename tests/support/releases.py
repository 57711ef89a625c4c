"""Lists what earlier releases have stored; see tests/releases/README.md."""

import pytest

from support import TREE

DIRECTORIES = sorted(path for path in (TREE / "tests/releases").iterdir() if path.is_dir())
each = pytest.mark.parametrize("release", DIRECTORIES, ids=lambda path: path.name)
