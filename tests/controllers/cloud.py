"""A fake cloud API that assigns sequential or random ids.

    cloud.py sequential|random

POST /TAG creates a resource and returns its id. GET returns all resources, and PUT replaces them.
"""

import os
import sys

import wire

resources = {}


def respond(method, path, body):
    if method == "POST":
        key = f"net-{os.urandom(8).hex() if sys.argv[1] == 'random' else len(resources)}"
        resources[key] = path[1:]
        return wire.to_json(key)
    if method == "PUT":
        resources.clear()
        resources.update(wire.from_json(body))
        return "null"
    lines = [f"{wire.to_json(key)}: {wire.to_json(tag)}" for key, tag in resources.items()]
    return "{\n" + ",\n".join(lines) + "\n}" if lines else "{}"


wire.serve_http(18099, respond)
