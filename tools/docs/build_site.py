#!/usr/bin/env python3
"""Builds the documentation as a searchable site, with mdBook, which it installs first.

The navigation follows the lists of docs/README.md. The site needs no other server: it has a page
for each source file that the documentation links to, and one real report of each program. It also
has the catalogues of properties, rules and writes, and the rows of `stopgap table --all`, which are
generated here and not checked in.

Exit codes: 0 built; 1 a link is broken, or a page is missing from docs/README.md; 2 a program
could not be installed or has failed.
"""

import argparse
import html
import html.parser
import json
import os
import pathlib
import re
import shutil
import string
import subprocess
import sys
import tempfile
import textwrap
import urllib.parse

HERE = pathlib.Path(__file__).resolve().parent
TREE = HERE.parents[1]
CONTENTS = "docs/README.md"
# The title, file and arguments of each example report. Each command finds a bug.
REPORTS = (
    ("The gate", "gate-report.html", "gate schema-job-deleted --exchange mark,create"),
    ("`try`", "try-report.html", "try --example"),
)
# A block of code, which is left alone, or the target of a relative link.
LINK = re.compile(r"(?ms)^```.*?^```|`[^`\n]*`|(?<=\]\()(?P<path>(?!\w+:)[^)\s#]+)")
# Code, a heading or a link, which is left alone, or else a name of three or more words.
NAME = re.compile(r"(?ms)^```.*?^```|^(?:    |#)[^\n]*|`[^`]*`|\[[^][]*\]\([^)]*\)"
                  r"|(?<![\w./#-])(?P<name>[a-z]+(?:-[a-z]+){2,})(?![\w/-]|\.\w)")


def summary(contents, catalogues):
    """Returns mdBook's SUMMARY.md for the text of docs/README.md.

    A heading starts a part. Each item of a list that begins with a link is a page. The catalogues
    are the last part.
    """
    lines = ["[Stopgap](README.md)", f"[Contents]({CONTENTS})",
             "[Example reports](example-reports.md)"]
    for line in contents.splitlines():
        if line.startswith("## "):
            lines += ["", f"# {line[3:]}", ""]
        elif item := re.match(r"- \[(.+?)\]\((\S+\.md)\)", line):
            lines.append(f"- [{item[1]}]({os.path.normpath('docs/' + item[2])})")
    lines += ["", "# Catalogues", ""]
    lines += [f"- [{text.splitlines()[0][2:]}]({page})" for page, text in catalogues.items()]
    return "\n".join(lines) + "\n"


def with_linked_names(page, text, entries):
    """Returns the text with a link from each name to its entry. `entries` has each name's page."""
    def link(match):
        if match["name"] not in entries:
            return match[0]
        return f"[{match[0]}]({os.path.relpath(entries[match[0]], page.parent)}#{match[0]})"

    return NAME.sub(link, text)


def source_page(path, text, contents):
    lines = "".join(f"<span>{html.escape(line)}</span>\n" for line in text.splitlines())
    return string.Template((HERE / "source_page.html").read_text("utf-8")).substitute(
        path=html.escape(path), lines=lines, contents=contents)


def write_page(tree, page, text, sources):
    """Writes a page, and the other files to which it links, to the directory `sources`.

    A browser would download a source file, so each gets a page that shows it.
    """
    def publish(link):
        if not link["path"] or link["path"].endswith(".md"):
            return link[0]
        path = os.path.normpath(page.parent / link["path"])
        if path.startswith("../") or not (tree / path).is_file():
            return link[0]  # broken_links reports it.
        # GitHub Pages leaves out hidden directories.
        copy = sources / "files" / path.lstrip(".")
        copy.parent.mkdir(parents=True, exist_ok=True)
        if path.endswith(".png"):
            shutil.copyfile(tree / path, copy)
        else:
            copy = copy.with_name(copy.name + ".html")
            contents = os.path.relpath((sources / CONTENTS).with_suffix(".html"), copy.parent)
            copy.write_text(source_page(path, (tree / path).read_text("utf-8"), contents), "utf-8")
        return os.path.relpath(copy, sources / page.parent)

    (sources / page).parent.mkdir(parents=True, exist_ok=True)
    (sources / page).write_text(LINK.sub(publish, text), "utf-8")


def run(command, expected_code=0, **options):
    """Returns the standard output. Exits with 2 after another exit code than the expected one."""
    done = subprocess.run(command, text=True, check=False, stdout=subprocess.PIPE, **options)
    if done.returncode != expected_code:
        print(f"{done.stdout}{command[0]} exited with {done.returncode}, not {expected_code}",
              file=sys.stderr)
        sys.exit(2)
    return done.stdout


def write_reports(stopgap, sources):
    page = "# Example reports\n\nThese commands ran while this site was built. Each finds a bug.\n"
    # On GitHub, each bug would also be printed as an annotation.
    environment = {name: value for name, value in os.environ.items() if name != "GITHUB_ACTIONS"}
    for title, file, arguments in REPORTS:
        command = f"./stopgap {arguments} --html {file}"
        with tempfile.TemporaryDirectory() as directory:
            # A report repeats the path by which the program was called.
            pathlib.Path(directory, "stopgap").symlink_to(stopgap)
            output = run(command.split(), 1, cwd=directory, env=environment)
            shutil.copyfile(pathlib.Path(directory, file), sources / file)
        session = f"$ {command}\n{output}"
        page += (f"\n## {title}\n\n**[Open the HTML report]({file})**, which this command wrote:"
                 f"\n\n{textwrap.indent(session, '    ')}")
    (sources / "example-reports.md").write_text(page, "utf-8")


class Page(html.parser.HTMLParser):
    """The anchors of an HTML file, and the addresses to which it refers."""

    def __init__(self, path):
        super().__init__()
        self.anchors, self.links = set(), []
        self.feed(path.read_text("utf-8"))

    def handle_starttag(self, tag, attrs):
        self.anchors.update(value for name, value in attrs if name == "id")
        self.links += [value for name, value in attrs if name in ("href", "src") and tag != "base"]


def broken_links(site):
    """Returns a message for each link to a file or an anchor that the site lacks."""
    pages = {path: Page(path) for path in sorted(site.rglob("*.html"))}
    broken = []
    for path, page in pages.items():
        for link in dict.fromkeys(page.links):
            url = urllib.parse.urlsplit(link)
            if url.scheme:
                continue
            target = pathlib.Path(os.path.normpath(path.parent / url.path)) if url.path else path
            anchor = urllib.parse.unquote(url.fragment)
            if not (target.is_file() and target.is_relative_to(site)) or (
                    anchor and target in pages and anchor not in pages[target].anchors):
                broken.append(f"{path.relative_to(site)}: broken link: {link}")
    return broken


def read_catalogues(program):
    """Returns the text of each catalogue by its path in the tree."""
    return {pathlib.Path("docs", name): text
            for name, text in sorted(json.loads(run([program])).items())}


def further_writes(stopgap):
    """Returns the page of the rows that `table --all` adds, by its path, like read_catalogues."""
    rows = run([stopgap, "table", "--all"]).partition("\n# All durable writes\n")[2]
    return {pathlib.Path("docs", "gate", "further-writes.md"): f"# Rows of all writes\n{rows}"}


def build(tree, book, stopgap, catalogues):
    """Builds the site in `book`/site, and returns the problems. `book` is an empty directory."""
    sources = book / "src"
    pages = sorted(path.relative_to(tree) for path in (*tree.glob("*.md"),
                                                       *tree.glob("docs/**/*.md")))
    navigation = summary((tree / CONTENTS).read_text("utf-8"), catalogues)
    if unlisted := [page for page in pages if f"]({page})" not in navigation]:
        return [f"{page}: not listed in {CONTENTS}" for page in unlisted]
    texts = {page: (tree / page).read_text("utf-8") for page in pages} | catalogues
    entries = {name: page for page, text in catalogues.items()
               for name in re.findall(r"(?m)^##+ (\S+)$", text)}
    for page, text in texts.items():
        write_page(tree, page, with_linked_names(page, text, entries), sources)
    (sources / "SUMMARY.md").write_text(navigation, "utf-8")
    write_reports(stopgap, sources)

    programs = [f"{TREE}/.stopgap/{name}/bin" for name in ("mdbook", "mdbook-mermaid")]
    environment = dict(os.environ, PATH=os.pathsep.join([*programs, *os.get_exec_path()]),
                       MDBOOK_LOG="warn", RUST_LOG="warn")
    (book / "book.toml").touch()
    run(["mdbook-mermaid", "install", book], env=environment)  # Writes mermaid.min.js.
    for name in ("book.toml", "diagrams.js", "site.css", "tables.js"):
        shutil.copyfile(HERE / name, book / name)
    run(["mdbook", "build", book], env=environment)
    return broken_links(book / "site")


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.parse_args()
    run([TREE / "tools/install", "mdbook"])
    book = TREE / ".stopgap/book"
    shutil.rmtree(book, ignore_errors=True)
    book.mkdir()
    catalogues = read_catalogues(run([TREE / "tools/setup/build", "catalogues"]))
    catalogues |= further_writes(str(TREE / "stopgap"))
    if problems := build(TREE, book, str(TREE / "stopgap"), catalogues):
        sys.exit("\n".join(problems))
    print(f"Open {book}/site/index.html")


if __name__ == "__main__":
    main()
