"""Gives the custom kind and all custom fields random names if $RENAME holds a seed.

The controllers keep their source. kube.py renames their requests, and renames the responses back.
"""

import os

CONVENTIONS = ("conditions", "observedGeneration")  # Kubernetes defines these for every kind.


def swaps(seed):
    """Returns a translation table that exchanges pairs of letters, and so is its own inverse."""
    import random  # See wire.py.
    import string

    letters = "".join(random.Random(seed).sample(string.ascii_lowercase, 26))
    return str.maketrans(letters + letters.upper(), letters[::-1] + letters[::-1].upper())


TABLE = swaps(os.environ["RENAME"]) if "RENAME" in os.environ else {}
KIND = "App".translate(TABLE)


def word(name):
    return name if name in CONVENTIONS or "kubernetes.io/" in name else name.translate(TABLE)


def fields(value):
    if isinstance(value, dict):
        return {word(key): item if key in CONVENTIONS else fields(item)
                for key, item in value.items()}
    return [fields(item) for item in value] if isinstance(value, list) else value


def body(url, value):
    """Renames an object, a patch or a list that is sent to or received from `url`."""
    if not TABLE or not isinstance(value, dict) or not url.startswith("/api"):
        return value
    if "items" in value:
        return {**value, "items": [body(url, item) for item in value["items"]]}
    custom = ("spec", "status") if "example.dev" in url else ("data", "stringData")
    value = {key: fields(item) if key in custom else item for key, item in value.items()}
    metadata = value["metadata"] = dict(value.get("metadata", {}))
    if "annotations" in metadata:
        metadata["annotations"] = fields(metadata["annotations"])
    if "ownerReferences" in metadata:
        metadata["ownerReferences"] = [dict(one) for one in metadata["ownerReferences"]]
    for typed in (value, *metadata.get("ownerReferences", [])):
        if typed.get("kind") in ("App", KIND):
            typed["kind"] = word(typed["kind"])
    return value


def text(source):
    """Renames the kind and its fields in a manifest or in settings."""
    import re  # See wire.py.

    source = re.sub(r"\b(App|app)(s?)\b(?!\.py|\.yaml|-stub|/v1)", lambda m: word(m[1]) + m[2],
                    source)
    source = re.sub(r"(?<=status\.)(?!lastSuccessfulTime|succeeded)\w+", lambda m: word(m[0]),
                    source)
    return re.sub(r"(?<=^spec: )\{image: (.*), size", lambda m: (
        f"{{{word('image')}: {m[1]}, {word('size')}"), source, flags=re.M)
