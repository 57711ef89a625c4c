#!/usr/bin/env python3
"""Explains a name or term and lists the code, scenarios and documentation that use it.

    ./stopgap explain NAME

NAME is a property, assumption, durable write, rule, verdict, API field, condition or Event reason,
documentation heading, scenario, simulated action ("drop-status") or scenario setting
("lost_nodes"). The command reads the source tree and needs no build.

Exit codes: 0 success; 2 unknown name.
"""

import collections
import difflib
import pathlib
import re
import sys
import textwrap
import tomllib

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tools"))
import vocabulary  # noqa: E402

COLUMNS = 100
# The directories searched for a name, with their output labels.
PLACES = (("enforced in", "lifecycle"), ("used in", "model"))
CHECKED = "checked in"  # Replaces "used in" for properties.
# Files that only enumerate names and are left out of the results.
LISTS = (*(kind.listed_in for kind in vocabulary.KINDS), "model/scenarios/rules.h")
MAX_ITEMS = 12


def section(text, heading):
    """Returns the lines between `heading` and the next heading, formatted for a terminal."""
    lines = text.split("\n")[heading.line:]
    fenced = False
    for index, line in enumerate(lines):
        fenced ^= line.startswith("```")
        if not fenced and re.match(r"#+ ", line):
            lines = lines[:index]
            break
    plain = re.sub(r"\[([^\]]+)\]\([^)]+\)", r"\1", "\n".join(lines).strip("\n"))
    return _reflowed(plain.replace("**", "").split("\n"))


def _reflowed(lines):
    """Rewraps paragraphs, leaving tables and code blocks unchanged."""
    result, fenced, filling = [], False, False
    for line in lines:
        fence = line.startswith("```")
        fenced ^= fence
        verbatim = fenced or fence or not line or line.startswith("|")
        if filling and not verbatim and not re.match(r"\s*([-*]|\d+\.) ", line):
            result[-1] += " " + line.strip()
        else:
            result.append(line)
        filling = not verbatim
    wrapped = []
    for line in result:
        if line.startswith(("|", " ", "`")) or len(line) <= COLUMNS - 2:
            wrapped.append(line)
            continue
        indent = " " * len(re.match(r"([-*] |\d+\. )?", line).group(0))
        wrapped += textwrap.wrap(line, COLUMNS - 2, subsequent_indent=indent,
                                 break_long_words=False, break_on_hyphens=False)
    return wrapped


def mentions(name):
    """Returns a pattern that matches `name` as a whole word."""
    return re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")


def code_places(root, pattern, directory, tests=False):
    """Returns "path:line,line" for each matching source, or each test, under `directory`."""
    found = []
    for path in sorted((root / directory).rglob("*")):
        relative = path.relative_to(root).as_posix()
        if path.suffix not in (".h", ".cc") or relative in LISTS or ("_test" in path.name) != tests:
            continue
        lines = path.read_text(encoding="utf-8").split("\n")
        hits = [str(index + 1) for index, line in enumerate(lines) if pattern.search(line)]
        if hits:
            found.append(f"{relative}:{','.join(hits)}")
    return found


def scenarios_about(root, name):
    """Returns the scenarios that mention `name`."""
    return [path.stem for path in sorted((root / "scenarios").rglob("*.textproto"))
            if mentions(name).search(path.read_text(encoding="utf-8").replace('"\n       "', ""))]


def writing_rules(lines, names):
    """Returns the rules in the "Made by" item of a write's documentation."""
    made_by = re.search(r"(?ms)^ *- Made by:(.*?)(?:^ *- |\Z)", "\n".join(lines))
    words = re.findall(r"[a-z]+(?:-[a-z]+)+", made_by.group(1)) if made_by else []
    return [word for word in words if word in names and names[word].enumeration is None]


def mutants_about(root, name):
    """Returns the mutants that must violate the property `name`."""
    entries = tomllib.loads((root / "tools" / "mutants.toml").read_text(encoding="utf-8"))
    return [entry["name"] for entry in entries["mutant"] if name in entry["fails"]]


def related_names(known, name):
    """Returns the other names whose documentation mentions `name`."""
    return [heading.text for text, heading in known
            if heading.text != name and mentions(name).search("\n".join(section(text, heading)))]


def row(label, items):
    """Returns the wrapped lines of a labelled list, or no lines if `items` is empty."""
    if not items:
        return []
    more = [f"and {len(items) - MAX_ITEMS} more"] if len(items) > MAX_ITEMS else []
    text = ", ".join([*items[:MAX_ITEMS], *more])
    return textwrap.wrap(text, COLUMNS, initial_indent=f"{label:<12}", subsequent_indent=" " * 12,
                         break_long_words=False, break_on_hyphens=False)


def explain_heading(root, text, heading, names, known):
    """Returns the output lines for a documentation section and its cross-references."""
    kind = names.get(heading.text)
    lines = [f"{heading.text}: {kind.what}" if kind else heading.text, ""]
    lines += [f"  {line}".rstrip() for line in section(text, heading)] + [""]
    for rule in writing_rules(lines, names) if kind else ():
        lines += row("written in", code_places(root, mentions(rule), "lifecycle"))
    if kind:
        spelled = vocabulary.enumerator(heading.text, kind)
        for label, directory in PLACES:
            # In model/, match enumerators to skip mere comments. lifecycle/ uses only names.
            pattern = (re.compile(rf"\b{spelled}\b") if spelled and directory == "model"
                       else mentions(heading.text))
            if directory == "model" and kind.enumeration == "Property":
                label = CHECKED
            lines += row(label, code_places(root, pattern, directory))
        lines += row("tested in", code_places(root, mentions(heading.text), "lifecycle", True))
        lines += row("scenarios", scenarios_about(root, heading.text))
        lines += row("mutants", mutants_about(root, heading.text))
        lines += row("see also", related_names(known, heading.text))
    return lines + row("source", [f"{heading.path}#{heading.anchor}"])


def explain_scenario(root, name):
    """Returns the output lines for a scenario."""
    path = next((root / "scenarios").rglob(f"{name}.textproto"))
    text = path.read_text(encoding="utf-8")
    about = re.search(r'^about: ((?:\s*"[^\n]*"\n)+)', text, re.MULTILINE)
    summary = "".join(re.findall(r'"(.*)"\n', about.group(1))) if about else ""
    return [f"{name}: a scenario", "",
            *textwrap.wrap(summary, COLUMNS, initial_indent="  ", subsequent_indent="  "), "",
            *row("covers", re.findall(r'^(?:rules|writes): "([^"]+)"', text, re.MULTILINE)),
            *row("run", [f"./stopgap gate {name}"]),
            *row("source", [path.relative_to(root).as_posix()])]


def explain_rows(read, wanted):
    """Returns the output lines for documentation table rows whose first cell is `wanted`."""
    lines = []
    for path, text in vocabulary.chapters(read).items():
        heading, header = None, None
        for line in text.split("\n"):
            if re.match(r"#+ ", line):
                heading, header = line.lstrip("# "), None
            cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
            if not cells:
                header = None
            elif header is None:
                header = cells
            elif cells[0].strip("`").lower() == wanted:
                lines += [""] if lines else []
                lines += [f"{cells[0].strip('`')}: {header[0].lower()}, under \"{heading}\"", ""]
                for label, cell in zip(header[1:], cells[1:]):
                    summary = re.sub(r"\[([^\]]+)\]\([^)]+\)", r"\1", cell).replace("`", "")
                    lines += textwrap.wrap(f"{label}: {summary}", COLUMNS, initial_indent="  ",
                                           subsequent_indent="    ")
                lines += ["", *row("source", [f"{path}#{vocabulary.anchor_of(heading)}"])]
    return lines


# The description of a string constant, by the directory that declares it.
DECLARED = (("sim", "a simulated action"), ("lifecycle/api", "shown on resources"))
CONSTANT = re.compile(r'^\s*inline constexpr char \w+\[\] =\s*"([^"]+)";')
ACT = re.compile(r"^  k(\w+),$")  # An enumerator of sim::Act; kEditSpec is "edit-spec".
SETTING = re.compile(r"^\s*(?:repeated |optional )?\w+ (\w+) = \d+;")


def comment_above(lines, index):
    """Returns a declaration's comment. Consecutive declarations share the first one's comment."""
    while index > 0 and re.match(r"\s*(inline constexpr|\w+ \w+ = \d+;)", lines[index - 1]):
        index -= 1
    first = index
    while first > 0 and lines[first - 1].strip().startswith("//"):
        first -= 1
    return " ".join(line.strip().lstrip("/ ") for line in lines[first:index])


def explain_declared(root, wanted):
    """Returns the output lines for an action, scenario setting or reason declared in the code."""
    sources = [(path, CONSTANT, what) for directory, what in DECLARED
               for path in sorted((root / directory).rglob("*.h"))]
    sources += [(path, ACT, DECLARED[0][1]) for path in root.glob("sim/state/act.h")]
    sources += [(path, SETTING, "a scenario setting")
                for path in sorted((root / "model").rglob("scenario.proto"))]
    lines = []
    for path, pattern, what in sources:
        text = path.read_text(encoding="utf-8").split("\n")
        for index, line in enumerate(text):
            found = pattern.match(line)
            if found is None:
                continue
            name = found.group(1)
            if pattern is ACT:
                if not comment_above(text, index):
                    continue
                name = re.sub(r"\B(?=[A-Z])", "-", name).lower()
            if name.lower() != wanted:
                continue
            # Reasons are multi-word CamelCase; the other constants are field values.
            if what == DECLARED[1][1] and not re.match(r"[A-Z]\w+[A-Z]", found.group(1)):
                continue
            at = f"{path.relative_to(root).as_posix()}:{index + 1}"
            summary = comment_above(text, index)
            lines += [""] if lines else []
            lines += [f"{name}: {what}", ""]
            lines += textwrap.wrap(summary, COLUMNS, initial_indent="  ", subsequent_indent="  ")
            lines += [""] if summary else []
            lines += row("scenarios", scenarios_about(root, name))
            if what == DECLARED[1][1]:
                constant = re.search(r"char (\w+)\[\]", line).group(1)
                lines += row("used in", code_places(root, mentions(constant), "lifecycle"))
            lines += row("docs", sections_mentioning(root, name))
            lines += row("source", [at])
    return lines


def sections_mentioning(root, name):
    """Returns the documentation sections that mention `name`."""
    def read(path):
        return (root / path).read_text(encoding="utf-8")

    return [f"{heading.path}#{heading.anchor}"
            for path, text in vocabulary.chapters(read).items()
            for heading in vocabulary.headings(path, text)
            if mentions(name).search("\n".join(section(text, heading)))]


def explain(root, word):
    """Returns (output lines, []), or ([], suggestions) if `word` is unknown."""
    def read(path):
        return (root / path).read_text(encoding="utf-8")

    names = vocabulary.names(read)
    known = collections.defaultdict(list)
    for path, text in vocabulary.chapters(read).items():
        for heading in vocabulary.headings(path, text):
            known[heading.text.lower()].append((text, heading))
    coded = [one for same in known.values() for one in same if one[1].text in names]
    wanted = word.strip().lower()
    # A rule, write or property has one heading; other terms may have several.
    if wanted in known:
        exact = ([one for one in known[wanted] if one[1].text in names]
                 or [one for one in known[wanted] if any(section(*one))] or known[wanted])
        lines = []
        for text, heading in exact:
            lines += ([""] if lines else []) + explain_heading(root, text, heading,
                                                               names, coded)
        return lines, []
    declared = explain_declared(root, wanted) if wanted else []
    scenarios = [path.stem for path in sorted((root / "scenarios").rglob("*.textproto"))]
    if wanted in scenarios:
        return explain_scenario(root, wanted), []
    rows = explain_rows(read, wanted) if wanted else []
    if declared or rows:
        return declared + ([""] if declared and rows else []) + rows, []
    words = sorted({*known, *scenarios})
    near = difflib.get_close_matches(wanted, words, n=3, cutoff=0.6)
    near += [one for one in words if wanted and wanted in one and one not in near]
    return [], near[:8]


def main(arguments):
    if arguments in (["--help"], ["-h"]):
        print("\n".join(__doc__.strip().split("\n")))
        return 0
    if len(arguments) == 0:
        print("stopgap: explain needs a NAME; try explain --help", file=sys.stderr)
        return 2
    lines, near = explain(ROOT, " ".join(arguments))
    if not lines:
        hint = f"; similar: {', '.join(near)}" if near else "; docs/README.md lists the chapters"
        print(f"stopgap: unknown name \"{' '.join(arguments)}\"{hint}", file=sys.stderr)
        return 2
    print("\n".join(lines))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
