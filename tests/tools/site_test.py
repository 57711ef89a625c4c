"""Builds the documentation's site, and uses it in a browser."""

import pathlib
import re

import pytest

import build_site
from support import TREE, browser, programs

# One group, so that the site is built once.
pytestmark = [pytest.mark.installs("mdbook"), pytest.mark.xdist_group("site")]
DOCS = "docs"  # Keeps the linter from taking the invented pages below for dead links.


@pytest.fixture(scope="module")
def site(module_directory, stopgap_program, gate_program, try_program, catalogues, sandbox):
    with pytest.MonkeyPatch.context() as patch:
        for name, value in (("ROOT", TREE), ("GATE", gate_program), ("TRY", try_program)):
            patch.setenv(f"STOPGAP_{name}", str(value))
        patch.setenv("GITHUB_ACTIONS", "true")
        assert build_site.build(TREE, module_directory, stopgap_program,
                                build_site.read_catalogues(catalogues)) == []
    return module_directory / "site"


@pytest.fixture
def visit(site, chromium):
    """Opens an address of the site in a window of some width."""
    def open_address(address, width=1280):
        browser.page_width(chromium, width)
        chromium.get(f"{site.as_uri()}/{address}")
        return chromium

    return open_address


def select(page, selector):
    return page.find_elements("css selector", selector)


def search(visit, words):
    """Returns the address of each result, from the site's root."""
    page = visit(f"index.html?search={words}")
    programs.wait_until(lambda: select(page, "#mdbook-searchresults a"))
    return [one.get_dom_attribute("href") for one in select(page, "#mdbook-searchresults a")]


def test_the_site_has_a_real_report_of_each_program(site):
    assert "an SQL statement that had already been" in (site / "gate-report.html").read_text()
    assert "was run more than once" in (site / "try-report.html").read_text()
    assert "./stopgap replay" in (site / "try-report.html").read_text()
    assert "::error" not in (site / "example-reports.html").read_text()


@pytest.mark.installs("full-test")
@pytest.mark.nightly
class TestInABrowser:
    @pytest.mark.parametrize("query", ["", "?highlight=sandbox%20state%20claim%20search"])
    def test_diagrams_are_drawn_also_after_a_search(self, visit, query):
        drawn = [page for page in TREE.glob("docs/**/*.md") if "```mermaid" in page.read_text()]
        assert len(drawn) >= 4
        for path in drawn:
            page = visit(f"{path.relative_to(TREE).with_suffix('.html')}{query}")
            programs.wait_until(lambda page=page: select(page, ".mermaid > svg"))
            assert not select(page, "[aria-roledescription=error]"), path
            assert bool(select(page, "main mark")) == bool(query), path
            assert browser.page_width(page, 375) == 375, path

    @pytest.mark.parametrize("address, width", [
        ("lifecycle/troubleshooting", 375), ("gate/promises", 1280), ("gate/failures", 1280)])
    def test_no_cell_of_a_table_is_cut_off(self, visit, address, width):
        page = visit(f"docs/{address}.html", width)
        assert page.execute_script("""
            const right = element => element.getBoundingClientRect().right;
            return Math.max(...[...document.querySelectorAll('td')].map(right)) -
                   right(document.querySelector('main'))""") <= 1

    def test_the_search_leads_to_the_exit_codes_first(self, visit):
        assert any("gate/pull-request.html" in address for address in search(visit, "blame"))
        assert {re.sub(r"\?.*#", "#", address) for address in search(visit, "exit%20code")[:2]} == {
            "docs/gate/reference.html#exit-codes", "docs/try/findings.html#exit-codes"}

    def test_the_keyboard_reaches_every_page(self, visit, site):
        page = visit("index.html")
        reachable = page.execute_script("""
            return [...document.querySelectorAll('.chapter a[href]')].filter(link => {
              link.focus();
              return document.activeElement === link;
            }).map(link => link.href)""")
        assert {path.as_uri() for path in site.glob("docs/*/*.html")} <= set(reachable)

    def test_a_name_leads_to_its_entry_in_a_catalogue(self, visit):
        page = visit("docs/gate/reference.html")
        page.get(page.find_element("link text", "adopt-the-job").get_attribute("href"))
        assert select(page, "h3:target")[0].text == "adopt-the-job"

    def test_a_source_page_copies_only_its_file(self, visit):
        page = visit("files/docs/ci/github.yml.html")
        text = (TREE / "docs/ci/github.yml").read_text()
        selected = page.execute_script(
            "document.execCommand('selectAll'); return getSelection().toString()")
        assert selected.strip() == text.strip()
        page.execute_script("navigator.clipboard.writeText = async text => window.copied = text")
        select(page, "button")[0].click()
        assert page.execute_script("return window.copied") == text

    def test_a_source_page_is_readable_on_a_phone(self, visit):
        page = visit("files/engine/explorer.h.html", 390)
        assert browser.page_width(page, 390) == 390
        size, number = page.execute_script("""
            const style = getComputedStyle(document.querySelector('pre > span'), '::before');
            return [parseFloat(style.fontSize) * visualViewport.scale, style.content]""")
        assert (size >= 12, number) == (True, "counter(line)")
        select(page, "header a")[0].click()
        assert page.current_url.endswith("docs/README.html")


def test_only_names_in_prose_become_links():
    kept = "# a-b-c\n`a-b-c`, [a-b-c](x), a-b-c.h, a-b-c-d\n\n    a-b-c\n```\na-b-c\n```\n"
    linked = build_site.with_linked_names(pathlib.Path("x/p"), kept + "a-b-c.", {"a-b-c": "y/q"})
    assert linked == kept + "[a-b-c](../y/q#a-b-c)."


@pytest.mark.nightly
def test_the_site_has_the_rows_of_all_writes(stopgap_program, gate_program, monkeypatch):
    monkeypatch.setenv("STOPGAP_ROOT", str(TREE))
    monkeypatch.setenv("STOPGAP_GATE", str(gate_program))
    (page,) = build_site.further_writes(stopgap_program).values()
    assert "## Every write of a reading" in page
    assert "row `apply/lease-held`" in page
    assert "| The Job's create |" not in page


@pytest.mark.parametrize("text, problems", [
    ("[a](b.md#title) [b](../main.cc) [c](https://example.com/x) `[d](e)`", []),
    ("[a](c.md)", ["docs/a.html: broken link: c.html"]),
    ("[a](b.md#other)", ["docs/a.html: broken link: b.html#other"]),
    ("[a](../gone.cc)", ["docs/a.html: broken link: ../gone.cc"]),
    (None, [f"{DOCS}/c.md: not listed in docs/README.md"]),
], ids=["sound", "no-page", "no-heading", "no-source", "unlisted"])
def test_a_broken_link_fails_the_site(directory, monkeypatch, text, problems):
    files = {"README.md": "# Top", "CHANGELOG.md": "", "main.cc": "a < b",
             f"{DOCS}/a.md": text or "", f"{DOCS}/b.md": "# Title",
             "docs/README.md": "## Part\n- [A](a.md)\n- [B](b.md)\n- [C](../CHANGELOG.md)"}
    if text is None:
        files[f"{DOCS}/c.md"] = ""
    (directory / "tree/docs").mkdir(parents=True)
    for name, content in files.items():
        (directory / "tree" / name).write_text(content + "\n")
    monkeypatch.setattr(build_site, "REPORTS", ())
    assert build_site.build(directory / "tree", directory / "book", None, {}) == problems
    if not problems:
        assert "a &lt; b" in (directory / "book/site/files/main.cc.html").read_text()
