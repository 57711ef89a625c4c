"""Follows the gate's tutorial and how-to guides. changes_test.py adds the durable write."""

import re

import pytest

from support import TREE, guides
from support.programs import Program


@pytest.fixture
def stopgap(stopgap_program, gate_program, directory):
    return Program(stopgap_program, directory, STOPGAP_GATE=gate_program)


@pytest.mark.parametrize("page, exit_codes", [
    ("tutorial", [0, 0, 1, 1, 0]),
    pytest.param("pull-request", [0, 0, 0, 0, 0, 0], marks=pytest.mark.nightly),
])
def test_the_gate_prints_what_the_page_shows(stopgap, page, exit_codes):
    guides.follow(f"docs/gate/{page}.md", stopgap, exit_codes)


def test_the_scenario_of_the_guide_reaches_its_goals(stopgap):
    page = "docs/gate/extending.md"
    parts = re.findall(r"(?s)```textproto\n(.*?)```", (TREE / page).read_text("utf-8"))
    (stopgap.directory / "suspended-job-deleted.textproto").write_text("".join(parts))
    guides.follow(page, stopgap, [0, 0], only="suspended-job-deleted")


@pytest.mark.parametrize("quoted, is_shown", [
    ("one\ntwo 2", True), ("one\n...\nthree", True), ("two ...\nthree", True),
    ("one\nthree", False), ("three\n...\none", False), ("two", False), ("wo 2", False),
])
def test_a_quotation_must_match_line_by_line(quoted, is_shown):
    assert guides.shows("one\ntwo 2\nthree\n", quoted) == is_shown


def test_the_glossary_has_each_term_that_a_report_defines():
    terms = re.findall(r'(?m)^    \{"([\w-]+)",', (TREE / "reports/render/terms.cc").read_text())
    words = set(re.findall(r"[\w-]+", (TREE / "docs/glossary.md").read_text("utf-8")))
    assert terms and set(terms) - words == set()
