"""Runs the commands that a page of the documentation shows, and compares their output."""

import os
import re
import subprocess

from support import TREE, programs


def commands_of(page, section=""):
    """Returns (command, quoted output) for each `$ COMMAND` in the page's indented blocks.

    `section` is the start of a second-level heading, and selects the text under it.
    """
    text = (TREE / page).read_text("utf-8")
    if section:
        text, = (one for one in text.split("\n## ") if one.startswith(section))
    return [(command, re.sub(r"(?m)^    ", "", output).strip("\n")) for command, output in
            re.findall(r"(?m)^    \$ (.*)\n((?:    (?!\$ ).*\n|\n(?=    (?!\$ )))*)", text)]


def shows(output, quoted):
    """Whether the quoted lines are in the output, with no gap between them unless `...` says so.

    `...` stands for any lines if it is alone, and otherwise for the rest of its line.
    """
    def comparable(text):
        return re.sub(r"schedules/\d+/", "schedules/N/", programs.comparable(text))

    pattern = "".join(
        r"(?:.*\n)*?" if line.strip() == "..." else
        re.escape(line.removesuffix("...")) + (r".*\n" if line.endswith("...") else r"\n")
        for line in comparable(quoted).splitlines())
    return re.search("(?m)^" + pattern, comparable(output)) is not None


def follow(page, stopgap, exit_codes, only="", section=""):
    """Runs the page's commands in order, in the directory of the Program `stopgap`.

    `exit_codes` has one code for each command. `only` is a pattern that selects commands.
    """
    commands = [one for one in commands_of(page, section) if re.search(only, one[0])]
    assert len(commands) == len(exit_codes), f"{page} has these commands: {commands}"
    for (command, quoted), code in zip(commands, exit_codes):
        called = command.split()[0]
        # The directory's number depends on the commands that `only` leaves out.
        script = re.sub(r"schedules/\d+/", "schedules/latest/", command)
        script = re.sub(r"^(\./)?stopgap ", '"$0" ', script)
        done = subprocess.run(
            ["bash", "-c", script, stopgap.path], cwd=stopgap.directory, text=True, check=False,
            env=dict(os.environ, STOPGAP_ROOT=TREE, STOPGAP_CALLED=called, **stopgap.variables),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code, f"$ {command}\n{done.stdout}"
        assert shows(done.stdout, quoted), (
            f"{page} shows\n$ {command}\n{quoted}\nbut the output is\n{done.stdout}")
