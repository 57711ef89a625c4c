"""Puts the listed mutants behind switches, as alternative bodies of the functions they edit."""

import collections

import mutation_sites

# The `text` that replaces [start:end] of `file`, which is a function's body without its braces.
Body = collections.namedtuple("Body", "file start end line last_line text")


def split(text):
    """Returns (the offsets of each function's body, the texts around the bodies)."""
    spans = [(start, end) for _, start, end in mutation_sites.functions(mutation_sites.blank(text))]
    edges = [0, *(edge for span in spans for edge in span), len(text)]
    return spans, [text[start:end] for start, end in zip(edges[::2], edges[1::2])]


def changed_bodies(root, texts):
    """Returns each Body in which `texts` differ from the tree, or None if they differ elsewhere."""
    bodies = []
    for file, text in texts.items():
        original = (root / file).read_text()
        (spans, around), (new_spans, new_around) = split(original), split(text)
        if around != new_around:
            return None
        for (start, end), new_span in zip(spans, new_spans):
            if (new := text[slice(*new_span)]) != original[start:end]:
                line, last_line = (original.count("\n", 0, at) + 1 for at in (start, end))
                last_line = max(last_line, line + new.count("\n"))
                bodies.append(Body(file, start, end, line, last_line, new))
    return bodies


def instrument(root, numbered):
    """Returns {path: text} with switches for {number: bodies}. Line numbers are preserved."""
    branches = collections.defaultdict(str)
    for number, bodies in numbered.items():
        for body in bodies:
            branches[body.file, body.start, body.end] += (
                f"if (::mutation::Selected({number})) {{{body.text}}} else\n#line {body.line}\n")
    texts = {}
    for (file, start, end), alternatives in sorted(branches.items(), reverse=True):
        text = texts.get(file) or (root / file).read_text()
        texts[file] = f"{text[:start]}{alternatives}{{{text[start:end]}}}{text[end:]}"
    return texts
