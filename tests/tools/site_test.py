"""Builds the documentation's site, and uses it in a browser."""

import pytest

import build_site
from support import TREE, browser, programs

pytestmark = pytest.mark.installs("mdbook")
DOCS = "docs"  # Keeps the linter from taking the invented pages below for dead links.


@pytest.fixture(scope="module")
def site(module_directory, stopgap_program, gate_program, try_program, sandbox):
    with pytest.MonkeyPatch.context() as patch:
        for name, value in (("ROOT", TREE), ("GATE", gate_program), ("TRY", try_program)):
            patch.setenv(f"STOPGAP_{name}", str(value))
        patch.setenv("GITHUB_ACTIONS", "true")
        assert build_site.build(TREE, module_directory, stopgap_program) == []
    return module_directory / "site"


# One test, so that the site is built once.
@pytest.mark.installs("full-test")
def test_the_site_has_reports_diagrams_and_a_search(site, chromium):
    assert "an SQL statement that had already been" in (site / "gate-report.html").read_text()
    assert "was run more than once" in (site / "try-report.html").read_text()
    assert "./stopgap replay" in (site / "try-report.html").read_text()
    assert "::error" not in (site / "example-reports.html").read_text()

    def count(selector):
        return len(chromium.find_elements("css selector", selector))

    drawn = [page for page in TREE.glob("docs/**/*.md") if "```mermaid" in page.read_text()]
    assert len(drawn) >= 4
    for page in drawn:
        chromium.get((site / page.relative_to(TREE)).with_suffix(".html").as_uri())
        programs.wait_until(lambda: count(".mermaid svg[aria-roledescription]"))
        assert count(".mermaid [aria-roledescription=error]") == 0, page
        assert browser.page_width(chromium, 375) == 375, page

    chromium.get((site / "docs/lifecycle/troubleshooting.html").as_uri())
    assert browser.page_width(chromium, 375) == 375
    assert chromium.execute_script(
        "return Math.max(...[...document.querySelectorAll('td')].map("
        "cell => cell.getBoundingClientRect().right))") <= 375

    chromium.get((site / "index.html").as_uri() + "?search=blame")
    programs.wait_until(lambda: count("#mdbook-searchresults a"))
    assert count("#mdbook-searchresults a[href*='gate/debug.html']") > 0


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
    assert build_site.build(directory / "tree", directory / "book", None) == problems
    if not problems:
        assert "a &lt; b" in (directory / "book/site/files/main.cc.html").read_text()
