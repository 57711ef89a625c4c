"""Code that the tests share. The fixtures are in tests/conftest.py."""

import pathlib

import pytest

pytest.register_assert_rewrite("support.programs", "support.selection")

TREE = pathlib.Path(__file__).resolve().parents[2]
