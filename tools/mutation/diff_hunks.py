"""Splits the difference between a Git revision and the work tree's lifecycle/ into hunks, and
returns the sources with any of them undone."""

import collections
import dataclasses
import re
import subprocess

HUNK_HEADER = re.compile(r"^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@ ?(.*)", re.MULTILINE)
NAME = re.compile(r"[A-Za-z_]\w*")
# The name in "Status Pass::Write(", or in an indented declaration of a member.
DECLARED = re.compile(r"^(?:  )?(?!return\b)[\w:\[][^=(]*[ *&:](\w+)\(")
COMMENT_OR_STRING = re.compile(r'//.*|"(?:\\.|[^"\\])*"')


@dataclasses.dataclass(frozen=True, order=True)
class Hunk:
    """Adjacent changed lines. `start` is the index of the first added line in the new file."""

    file: str
    start: int
    removed: tuple
    added: tuple
    heading: str = ""  # The nearest unindented line above, which usually names the function.


def lines_of(text):
    return re.findall(r".*\n|.+", text)


def code_of(lines):
    """Returns the lines without comments and indentation, and without those that are then empty."""
    stripped = (COMMENT_OR_STRING.sub(lambda match: "" if match[0][0] == "/" else match[0], line)
                for line in lines)
    return [line.strip() for line in stripped if line.strip()]


def names_in(lines):
    return set(NAME.findall(COMMENT_OR_STRING.sub("", "".join(lines))))


def declared_in(lines, file):
    """Returns the functions whose signatures are among `lines`."""
    return {match[1] for line in lines
            if (match := DECLARED.match(line)) and (file.endswith(".h") or line[0] != " ")}


def is_inert(hunk):
    """Whether the hunk has no effect by itself: it changes comments, or adds includes, or adds
    declarations to a header. Undoing it would only cost a build, or break one."""
    added = code_of(hunk.added)
    if code_of(hunk.removed):
        return code_of(hunk.removed) == added
    if all(line.startswith("#include") for line in added):
        return True
    code = [line for line in hunk.added if code_of([line])]
    return hunk.file.endswith(".h") and not code[0].startswith(" ") and not code[-1].startswith(" ")


def is_source(path):
    return (path.endswith((".cc", ".h")) and not path.endswith(("_test.cc", "_benchmark.cc"))
            and not path.startswith("lifecycle/testing/"))


def saved_property(schedule):
    """Returns the name of the property that the schedule's file was saved for, or None."""
    with open(schedule, encoding="utf-8", errors="replace") as file:
        match = re.search(r"""^\s*violates: *["']([\w-]+)""", file.read(), re.MULTILINE)
    return match and match[1]


class Diff:
    """`old` and `new` have the text of every source by its path. `suspects` are the `hunks` that
    can be undone."""

    def __init__(self, old, new, hunks):
        self.old, self.new, self.hunks = old, new, sorted(hunks)
        self.suspects = [hunk for hunk in self.hunks if not is_inert(hunk)]
        old_names, new_names = (names_in(texts.values()) for texts in (old, new))
        self.unshared_names = old_names ^ new_names

    @classmethod
    def read(cls, root, base):
        """Raises CalledProcessError if Git fails, as it does for an unknown `base`."""
        def git(*arguments):
            # Without this setting, `git diff` may write the index.
            return subprocess.run(["git", "-c", "diff.autoRefreshIndex=false", *arguments],
                                  cwd=root, check=True, capture_output=True, text=True).stdout

        new = {name: path.read_text() for path in root.glob("lifecycle/**/*")
               if is_source(name := str(path.relative_to(root)))}
        listed = git("ls-tree", "-r", "-z", "--name-only", base, "--", "lifecycle").split("\0")
        old = {file: git("show", f"{base}:./{file}") for file in filter(is_source, listed)}
        hunks = []
        for file in old.keys() | new.keys():
            before, after = (tuple(lines_of(texts.get(file, ""))) for texts in (old, new))
            if before == after:
                continue
            if not before or not after:
                hunks.append(Hunk(file, 0, before, after))
                continue
            patch = git("diff", "--no-ext-diff", "--no-textconv", "--no-color", "--histogram",
                        "--unified=0", "--inter-hunk-context=0", base, "--", file)
            for match in HUNK_HEADER.finditer(patch):
                removed, added = span_of(*match.group(1, 2)), span_of(*match.group(3, 4))
                hunks.append(Hunk(file, added.start, before[removed], after[added], match[5]))
        return cls(old, new, hunks)

    def texts_with(self, kept):
        """Returns the sources that differ from the work tree if only the suspects `kept` remain."""
        lines = {}
        for hunk in reversed(self.suspects):
            if hunk not in kept:
                file = lines.setdefault(hunk.file, lines_of(self.new.get(hunk.file, "")))
                file[hunk.start:hunk.start + len(hunk.added)] = hunk.removed
        texts = {file: "".join(text) for file, text in lines.items()}
        # The build does not know a deleted file, so a source beside it takes its code.
        for file in sorted(texts.keys() - self.new.keys()):
            if file.endswith(".cc"):
                directory = file.rpartition("/")[0]
                host = min((one for one in self.new if one.endswith(".cc")),
                           key=lambda one, at=directory: (one.rpartition("/")[0] != at, one))
                texts[host] = texts.pop(file) + texts.get(host, self.new[host])
        return texts

    def groups(self):
        """Returns the suspects in lists that probably build only together: those of one function,
        and those that share a new name, a removed name or a changed signature. Lists with a header
        come last, because each variant of a header costs many units."""
        linking = set(self.unshared_names)
        for hunk in self.suspects:
            linking |= declared_in(hunk.removed + hunk.added, hunk.file)
        groups = []
        for hunk in self.suspects:
            links = names_in(hunk.removed + hunk.added) & linking | {(hunk.file, hunk.heading)}
            joined = [group for group in groups if group.links & links]
            groups = [group for group in groups if group not in joined]
            groups.append(Group(links.union(*(group.links for group in joined)),
                                sorted([hunk, *(one for group in joined for one in group.hunks)])))
        return sorted((group.hunks for group in groups),
                      key=lambda hunks: (any(one.file.endswith(".h") for one in hunks), hunks))

    def renamings(self, hunks):
        """Returns for each removed name the set of `hunks` that remove it. No part of such a set
        builds alone."""
        names = self.unshared_names & names_in(line for hunk in hunks for line in hunk.removed)
        return [{hunk for hunk in hunks if name in names_in(hunk.removed)}
                for name in sorted(names)]

    def with_definitions(self, hunks):
        """Returns `hunks` and the inert ones that define their new names, sorted."""
        hunks = set(hunks)
        while True:
            used = names_in(line for hunk in hunks for line in hunk.added) & self.unshared_names
            more = {hunk for hunk in self.hunks
                    if is_inert(hunk) and not code_of(hunk.removed) and names_in(hunk.added) & used}
            if more <= hunks:
                return sorted(hunks)
            hunks |= more

    def text_of(self, hunk):
        """Returns the hunk's place and its lines, with one more on each side."""
        lines, end = lines_of(self.new.get(hunk.file, "")), hunk.start + len(hunk.added)
        marked = [(" ", lines[max(hunk.start - 1, 0):hunk.start]), ("-", hunk.removed),
                  ("+", hunk.added), (" ", lines[end:end + 1])]
        return f"{hunk.file}:{hunk.start + 1}\n" + "".join(
            f"  {mark} {line}".rstrip() + "\n" for mark, some in marked for line in some)


Group = collections.namedtuple("Group", "links hunks")


def span_of(first, count):
    """Returns the slice for "first,count" in a hunk's header. An empty one follows line `first`."""
    count = 1 if count is None else int(count)
    start = int(first) - 1 if count else int(first)
    return slice(start, start + count)
