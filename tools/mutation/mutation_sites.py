"""Finds the mechanical mutants of lifecycle/ and instruments the sources with a sample of them.

The scanner works on clang-formatted text rather than a syntax tree, so that it also sees the
arguments of macros. It knows no types; the compiler rejects the few mutants that are ill-formed.

A mutant makes one of these changes to a function's body:

  negate            negates one operand of a condition
  drop a condition  removes one operand of && or ||, or makes a lone condition false
  drop a call       removes a call or an assignment
  ignore an error   turns an error into success
  swap a constant   uses the next enumerator or named string, the other boolean, or the next number
  swap a field      reads the next field of the same message and type
"""

import collections
import hashlib
import re

# `before` and `after` surround text[start:end]; "@" in them stands for the mutant's number.
Edit = collections.namedtuple("Edit", "operator start end before after change")
Mutant = collections.namedtuple("Mutant", "id file line last_line text edit")

# Test support, and code that only the simulator, the runner or the reports call. The headers of
# api/ are left out because every target includes them.
EXCLUDED_FILES = re.compile(
    r"_test\.|_benchmark\.|/testing/|/api/\w+\.h$"
    r"|/(describe_change|time_fields|configuration|decision_table|exact_inputs|variations|design)\.")
# Only the designs that do not ship call these.
EXCLUDED_FUNCTIONS = ("GiveUpCreate", "ReleaseOrRecord")
# Declarations, assertions, and the journal, which only reports read.
EXCLUDED_CODE = re.compile(
    r"\b(?:static|constexpr|using|static_assert|STOPGAP_\w+)\b(?<!if constexpr)[^;]*;"
    r"|\bcase [\w:]+:|(?:\bif \([^;{]*\)\s+)?[\w.()>-]*\bJournal\w*\([^;]*;")
RECEIVER = r"(?<![\w.>:])(?:\w+(?:\(\))?(?:\.|->))+"


def blank(text):
    """Blanks out comments, literals and preprocessor lines, preserving offsets."""
    pattern = re.compile(
        r'//[^\n]*|/\*.*?\*/|R"\(.*?\)"|"(?:[^"\\\n]|\\.)*"|(?<!\w)\'(?:[^\'\\\n]|\\.)*\''
        r'|^[ \t]*#(?:[^\n\\]|\\.)*', re.DOTALL | re.MULTILINE)
    return pattern.sub(
        lambda found: re.sub(r"[^\n]", "$" if found.group()[0] in "R\"'" else " ", found.group()),
        text)


def end_of(code, start, ends=""):
    """Returns the offset of the next unbracketed character in `ends`, or unmatched bracket."""
    depth = 0
    for at in range(start, len(code)):
        if depth == 0 and code[at] in ends:
            return at
        depth += (code[at] in "([{") - (code[at] in ")]}")
        if depth < 0:
            return at
    return len(code)


def top_level(code, start, end, pattern):
    """Returns the matches of `pattern` in code[start:end] that are outside all brackets."""
    return [match for match in re.compile(pattern).finditer(code, start, end)
            if sum((c in "([{") - (c in ")]}") for c in code[start:match.start()]) == 0]


def functions(code):
    """Yields (name, start, end) for each outermost function body."""
    end = 0
    for match in re.finditer(r"\)(?:\s+(?:const|override))*\s+\{", code):
        if match.start() >= end:
            head = re.split(r"[;}]\s*\n", code[end:match.end()])[-1]
            name = re.search(r"(\w+)\W*\(", head)
            end = end_of(code, match.end())
            yield name.group(1) if name else "lambda", match.end(), end


def expression_around(code, at):
    """Returns (start, end) of the logical expression that contains the operator at `at`."""
    openers = (*"([{,;?", " : ", "return ", " =\n", " = ", "|= ", "&= ")
    start, depth = at, 0
    while depth or not code.endswith(openers, 0, start):
        start -= 1
        depth += (code[start] in ")]}") - (code[start] in "([{")
    end = end_of(code, at, ",;?")
    colons = top_level(code, at, end, " : ")
    return start, colons[0].start() if colons else end


def operands(code, start, end, neutral="false"):
    """Yields (start, end, the value that removes it) for each operand of a logical expression."""
    start += len(code[start:end]) - len(code[start:end].lstrip())
    end = start + len(code[start:end].rstrip())
    for pattern, value in ((r"\|\|", "false"), (" &&", "true")):
        if marks := top_level(code, start, end, pattern):
            for begin, stop in zip([start] + [mark.end() for mark in marks],
                                   [mark.start() for mark in marks] + [end]):
                yield from operands(code, begin, stop, value)
            return
    if code[start:end] not in ("true", "false"):
        yield start, end, neutral


def condition_edits(code, start, end):
    found = set()
    for match in re.compile(r"\b(?:if|while) \(").finditer(code, start, end):
        begin, stop = match.end(), end_of(code, match.end())
        begin = max([begin] + [mark.end() for mark in top_level(code, begin, stop, ";")])
        if declared := top_level(code, begin, stop, r"(\w+) =\s"):
            yield Edit("drop-condition", begin, stop, "",
                       f"; ::mutation::Force(@, false, bool({declared[0].group(1)}))", "false")
        else:
            found.update(operands(code, begin, stop))
    for match in re.compile(r" (?:&&|\|\||\?|[=!]=)\s").finditer(code, start, end):
        found.update(operands(code, *expression_around(code, match.start())))
    for begin, stop, neutral in sorted(found):
        yield Edit("negate", begin, stop,
                   "::mutation::Negate(@, static_cast<bool>(", "))", "negated")
        yield Edit("drop-condition", begin, stop,
                   f"::mutation::Force(@, {neutral}, static_cast<bool>(", "))", neutral)


def statement_edits(code, start, end):
    """Drops calls and assignments, but not declarations or jumps."""
    statement = re.compile(
        r"(?<=[;{})])\s+(?!ASSIGN_OR_RETURN)((?:\(?\*|\+\+|--)?[\w:]+(?:[(.\[]|->| [+|&-]?=\s))")
    for match in statement.finditer(code, start - 1, end):
        stop = end_of(code, match.start(1), ";")
        if code[stop] == ";" and code[end_of(code, stop)] == "}":
            yield Edit("drop-call", match.start(1), stop,
                       "if (::mutation::On(@)) {} else ", "", "removed")


def error_edits(code, start, end):
    pattern = re.compile(r"\b(RETURN_IF_ERROR|ASSIGN_OR_RETURN|PassResult::Error)\(")
    for match in pattern.finditer(code, start, end):
        begin = match.end()
        if match.group(1) == "ASSIGN_OR_RETURN":
            begin = end_of(code, begin, ",") + 1
        yield Edit("ignore-error", begin, end_of(code, begin), "::mutation::Ignore(@, ", ")", "OK")


def constant_edits(code, start, end, siblings):
    pattern = re.compile(r"(?<![\w:.'<])(?:(?:\w+::)*(\w+::k\w+)|true|false|\d[\d']*)(?![\w.>'])")
    for match in pattern.finditer(code, start, end):
        old = match.group()
        if match.group(1):
            new = siblings.get(match.group(1))
            new = new and old[:old.rindex(":") + 1] + new
        else:
            new = {"true": "false", "false": "true"}.get(old, f"{old} + 1")
        if new:
            yield Edit("swap-constant", *match.span(), f"(::mutation::On(@) ? {new} : ", ")", new)


def field_edits(code, start, end, siblings):
    for match in re.compile(rf"({RECEIVER})(\w+(?:\(\))?)").finditer(code, start, end):
        if new := siblings.get(match.group(2)):
            other = match.group(1) + new
            yield Edit("swap-field", *match.span(),
                       f"({other} != {match.group()} && ::mutation::On(@) ? {other} : ", ")", new)


def following(names):
    """Maps each name to the others, starting with its successor."""
    return {name: names[at + 1:] + names[:at] for at, name in enumerate(names)}


def find_siblings(texts):
    """Maps "Scope::kName", "field()" and Timing's members to the next of the same scope and type.

    A name that is declared several times gets a sibling that all its declarations have.
    """
    options = collections.defaultdict(list)
    for code in map(blank, texts):
        for kind, scope, body in re.findall(
                r"\b(enum class|namespace|message|struct) (\w+)(?: : \w+)? \{([^{}]*)\}", code):
            groups = collections.defaultdict(list)
            if kind == "message":
                for type_, name in re.findall(r"^ *(?:optional )?(\S.*) (\w+) = \d", body, re.M):
                    scalar = re.fullmatch(r"string|bool|int\d+", type_)
                    getter = "namespace_()" if name == "namespace" else f"{name}()"
                    groups[type_ if scalar else name].append(getter)
            elif kind != "struct":
                groups[kind] = re.findall(r"\b(k[A-Z]\w*)" + r"\[\]" * (kind == "namespace"), body)
            elif scope == "Timing":
                groups[kind] = re.findall(r"(\w+_ms) =", body)
            for names in groups.values():
                for name, others in following(names).items():
                    key = name if kind in ("message", "struct") else f"{scope}::{name}"
                    options[key].append(others)
    for name in ("size()", "message()", "status()", "data()", "value()", "code()", "index()"):
        options.pop(name, None)  # Also members of library types.
    return {name: next((one for one in lists[0] if all(one in other for other in lists)), None)
            for name, lists in options.items()}


def mutants_of(file, text, siblings):
    """Yields the mutants of one source. An ID survives edits that leave its own line unchanged."""
    code = blank(text)
    lines = text.split("\n")
    seen = collections.Counter()
    for function, start, end in functions(code):
        if function in EXCLUDED_FUNCTIONS:
            continue
        excluded = [match.span() for match in EXCLUDED_CODE.finditer(code, start, end)]
        for edit in (*condition_edits(code, start, end), *statement_edits(code, start, end),
                     *error_edits(code, start, end), *constant_edits(code, start, end, siblings),
                     *field_edits(code, start, end, siblings)):
            if any(begin <= edit.start < stop for begin, stop in excluded):
                continue
            first, last = (text.count("\n", 0, at) + 1 for at in (edit.start, edit.end))
            shown = " ".join(text[edit.start:edit.end].split())
            key = f"{function} {edit.operator} {shown} {edit.change} {lines[first - 1].strip()}"
            seen[key] += 1
            digest = hashlib.sha256(f"{key} {seen[key]}".encode()).hexdigest()[:6]
            yield Mutant(f"{file.removeprefix('lifecycle/')}:{function}:{digest}",
                         file, first, last, shown, edit)


def find_mutants(root):
    """Returns every mutant of root/lifecycle."""
    texts = {str(path.relative_to(root)): path.read_text()
             for path in sorted((root / "lifecycle").rglob("*"))
             if path.suffix in (".cc", ".h", ".proto")}
    siblings = find_siblings(texts.values())
    return [mutant for file, text in texts.items()
            if not file.endswith(".proto") and not EXCLUDED_FILES.search(file)
            for mutant in mutants_of(file, text, siblings)]


def shuffled(mutants, seed):
    """Orders mutants by a hash of seed and ID, so that editing the code changes a sample little."""
    return sorted(mutants, key=lambda one: hashlib.sha256(f"{seed} {one.id}".encode()).digest())


def instrument(text, numbered):
    """Returns a source with a switch for each of {number: mutant}. Line numbers are preserved."""
    inserts = []
    for number, mutant in numbered.items():
        edit = mutant.edit
        name = str(-number if mutant.file.startswith("lifecycle/api/") else number)
        # Where edits share a boundary, the longer one is outside, and a swap is innermost.
        size = (edit.end - edit.start, not edit.operator.startswith("swap"), number)
        inserts.append((edit.start, 1, [-part for part in size], edit.before.replace("@", name)))
        inserts.append((edit.end, 0, list(size), edit.after.replace("@", name)))
    for at, _, _, insert in sorted(inserts, reverse=True):
        text = text[:at] + insert + text[at:]
    return text
