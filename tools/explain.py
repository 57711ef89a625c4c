#!/usr/bin/env python3
"""Says what a name or a word of this project means, and where it is kept, checked and tried.

    ./stopgap explain NAME

NAME is a property, a durable write or a rule of a pass, as reports, timelines and comments name it;
a heading of docs/; a field of the objects; what a pass concludes; a scenario, something that
happens in one ("drop-status") or a setting of one ("lost_nodes"); or what a resource shows: the
reason of a condition or of an Event. Everything is read from the clone, so nothing has to be built.
Exit codes: 0 it was explained; 2 there is no such word.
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
# Where a name turns up: the lifecycle keeps it, and the model asks for it.
PLACES = (("kept in", "lifecycle"), ("used in", "model"))
CHECKED = "checked in"  # So the model uses a property.
# What only lists names.
LISTS = (*(kind.listed_in for kind in vocabulary.KINDS), "model/scenarios/rules.h")
SHOWN = 12


def section(text, heading):
    """Returns the lines under a heading, up to the next one, as people read them on a terminal."""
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
    """Returns the lines, sentences filled up again; tables, code and drawings stay as they are."""
    result, fenced, filling = [], False, False
    for line in lines:
        fence = line.startswith("```")
        fenced ^= fence
        as_it_is = fenced or fence or not line or line.startswith("|")
        if filling and not as_it_is and not re.match(r"\s*([-*]|\d+\.) ", line):
            result[-1] += " " + line.strip()
        else:
            result.append(line)
        filling = not as_it_is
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
    """Returns the pattern of a name that stands alone."""
    return re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")


def code_places(root, pattern, folder):
    """Returns "path:line,line" of each source under `folder` that has the pattern, tests apart."""
    found = []
    for path in sorted((root / folder).rglob("*")):
        relative = path.relative_to(root).as_posix()
        if path.suffix not in (".h", ".cc") or relative in LISTS or "_test" in path.name:
            continue
        lines = path.read_text(encoding="utf-8").split("\n")
        hits = [str(index + 1) for index, line in enumerate(lines) if pattern.search(line)]
        if hits:
            found.append(f"{relative}:{','.join(hits)}")
    return found


def scenarios_about(root, name):
    """Returns the scenarios that were written for it or speak of it."""
    return [path.stem for path in sorted((root / "scenarios").rglob("*.textproto"))
            if mentions(name).search(path.read_text(encoding="utf-8").replace('"\n       "', ""))]


def makers(lines, names):
    """Returns the rules by which a write is made, as the text under its heading names them."""
    made_by = re.search(r"(?ms)^ *- Made by:(.*?)(?:^ *- |\Z)", "\n".join(lines))
    words = re.findall(r"[a-z]+(?:-[a-z]+)+", made_by.group(1)) if made_by else []
    return [word for word in words if word in names and names[word].enumeration is None]


def mutants_about(root, name):
    """Returns the mistakes that this property has to catch."""
    entries = tomllib.loads((root / "tools" / "mutants.toml").read_text(encoding="utf-8"))
    return [entry["name"] for entry in entries["mutant"] if name in entry["fails"]]


def named_beside(known, name):
    """Returns the other names of the code whose headings speak of this one."""
    return [heading.text for text, heading in known
            if heading.text != name and mentions(name).search("\n".join(section(text, heading)))]


def row(label, items):
    """Returns one wrapped line of results; none for no results."""
    if not items:
        return []
    more = [f"and {len(items) - SHOWN} more"] if len(items) > SHOWN else []
    text = ", ".join([*items[:SHOWN], *more])
    return textwrap.wrap(text, COLUMNS, initial_indent=f"{label:<12}", subsequent_indent=" " * 12,
                         break_long_words=False, break_on_hyphens=False)


def explain_heading(root, text, heading, names, known):
    """Returns the lines that explain what stands under a heading, and where it lives."""
    kind = names.get(heading.text)
    lines = [f"{heading.text}: {kind.what}" if kind else heading.text, ""]
    lines += [f"  {line}".rstrip() for line in section(text, heading)] + [""]
    for rule in makers(lines, names) if kind else ():
        lines += row("made in", code_places(root, mentions(rule), "lifecycle"))
    if kind:
        spelled = vocabulary.enumerator(heading.text, kind)
        for label, folder in PLACES:
            # What the model only mentions it does not check; the lifecycle knows no enumerators.
            pattern = (re.compile(rf"\b{spelled}\b") if spelled and folder == "model"
                       else mentions(heading.text))
            if folder == "model" and kind.enumeration == "Property":
                label = CHECKED
            lines += row(label, code_places(root, pattern, folder))
        lines += row("scenarios", scenarios_about(root, heading.text))
        lines += row("mutants", mutants_about(root, heading.text))
        lines += row("see also", named_beside(known, heading.text))
    return lines + row("read on", [f"{heading.path}#{heading.anchor}"])


def explain_scenario(root, name):
    """Returns the lines that say what a scenario is about."""
    path = next((root / "scenarios").rglob(f"{name}.textproto"))
    text = path.read_text(encoding="utf-8")
    about = re.search(r'^about: ((?:\s*"[^\n]*"\n)+)', text, re.MULTILINE)
    said = "".join(re.findall(r'"(.*)"\n', about.group(1))) if about else ""
    return [f"{name}: a scenario", "",
            *textwrap.wrap(said, COLUMNS, initial_indent="  ", subsequent_indent="  "), "",
            *row("for", re.findall(r'^(?:rules|writes): "([^"]+)"', text, re.MULTILINE)),
            *row("explore it", [f"./stopgap gate {name}"]),
            *row("read on", [path.relative_to(root).as_posix()])]


def explain_rows(read, wanted):
    """Returns the lines of every table whose first column names the word, as the name of a field
    or what a pass concludes."""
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
                    said = re.sub(r"\[([^\]]+)\]\([^)]+\)", r"\1", cell).replace("`", "")
                    lines += textwrap.wrap(f"{label}: {said}", COLUMNS, initial_indent="  ",
                                           subsequent_indent="    ")
                lines += ["", *row("read on", [f"{path}#{vocabulary.anchor_of(heading)}"])]
    return lines


# What a word of C++ stands for, by where it is declared.
DECLARED = (("sim", "happens in scenarios"), ("lifecycle/api", "shown on resources"))
CONSTANT = re.compile(r'^\s*inline constexpr char \w+\[\] =\s*"([^"]+)";')
ACT = re.compile(r"^  k(\w+),$")  # An enumerator of sim::Act; kEditSpec is "edit-spec".
SETTING = re.compile(r"^\s*(?:repeated |optional )?\w+ (\w+) = \d+;")


def comment_above(lines, index):
    """Returns what a declaration's comment says. Neighbours without one share that of the first."""
    while index > 0 and re.match(r"\s*(inline constexpr|\w+ \w+ = \d+;)", lines[index - 1]):
        index -= 1
    first = index
    while first > 0 and lines[first - 1].strip().startswith("//"):
        first -= 1
    return " ".join(line.strip().lstrip("/ ") for line in lines[first:index])


def explain_declared(root, wanted):
    """Returns the lines for what scenarios and resources say, from where it is declared."""
    sources = [(path, CONSTANT, what) for folder, what in DECLARED
               for path in sorted((root / folder).rglob("*.h"))]
    sources += [(path, ACT, DECLARED[0][1]) for path in root.glob("sim/state/act.h")]
    sources += [(path, SETTING, "a setting of scenarios")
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
            # A reason is spelled as one; the rest of those constants are values of fields.
            if what == DECLARED[1][1] and not re.match(r"[A-Z]\w+[A-Z]", found.group(1)):
                continue
            at = f"{path.relative_to(root).as_posix()}:{index + 1}"
            said = comment_above(text, index)
            lines += [""] if lines else []
            lines += [f"{name}: {what}", ""]
            lines += textwrap.wrap(said, COLUMNS, initial_indent="  ", subsequent_indent="  ")
            lines += [""] if said else []
            lines += row("scenarios", scenarios_about(root, name))
            if what == DECLARED[1][1]:
                constant = re.search(r"char (\w+)\[\]", line).group(1)
                lines += row("given in", code_places(root, mentions(constant), "lifecycle"))
            lines += row("told in", chapters_that_tell(root, name))
            lines += row("read on", [at])
    return lines


def chapters_that_tell(root, name):
    """Returns the headings of docs/ whose text has the name."""
    def read(path):
        return (root / path).read_text(encoding="utf-8")

    return [f"{heading.path}#{heading.anchor}"
            for path, text in vocabulary.chapters(read).items()
            for heading in vocabulary.headings(path, text)
            if mentions(name).search("\n".join(section(text, heading)))]


def explain(root, word):
    """Returns (lines, near): what the word means, or the nearest words if there is no such one."""
    def read(path):
        return (root / path).read_text(encoding="utf-8")

    names = vocabulary.names(read)
    known = collections.defaultdict(list)
    for path, text in vocabulary.chapters(read).items():
        for heading in vocabulary.headings(path, text):
            known[heading.text.lower()].append((text, heading))
    coded = [one for same in known.values() for one in same if one[1].text in names]
    wanted = word.strip().lower()
    # A name of the code has one heading of its own; a word may share its spelling with others.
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
        hint = f"; near it: {', '.join(near)}" if near else "; docs/README.md lists the chapters"
        print(f"stopgap: nothing is called \"{' '.join(arguments)}\"{hint}", file=sys.stderr)
        return 2
    print("\n".join(lines))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
