"""A project whose controller is a shell script, for tests of what `stopgap try` checks and says."""

import json
import pathlib

import yaml

from support.programs import Program

# kubectl takes ten times as long to start as curl.
PRELUDE = """
server=$(grep -o 'https://[0-9.:]*' "$KUBECONFIG")
maps=api/v1/namespaces/default/configmaps jobs=apis/batch/v1/namespaces/default/jobs
api() { path=$1; shift; curl -sf -o /dev/null "http://${server#https://}/$path" "$@"; }
post() { api "$1" -H 'Content-Type: application/yaml' -d "$2"; }
job() {
  post $jobs "{metadata: {name: $1}, spec: {backoffLimit: 0, $2 template: {spec: {
    restartPolicy: Never, containers: [{name: main, image: work}]}}}}"
}
"""


def exists(name: str) -> str:
    """Returns the expression that an object of this name exists."""
    return f'objects.exists(o, o.metadata.name == "{name}")'


class ShellProject(Program):
    """A directory with a project file."""

    directory: pathlib.Path

    def write(self, name: str, text: str) -> str:
        """Writes a file of the project, and returns its name."""
        (self.directory / name).write_text(text)
        return name

    def configure(self, script: str, **settings: object) -> None:
        """Writes the project file. The script may use the functions of PRELUDE."""
        command = ["sh", "-c", f"{PRELUDE}{script}\nexec sleep infinity"]
        keys = {key.replace("_", "-"): value for key, value in settings.items()}
        self.write("stopgap.yaml", yaml.safe_dump(
            {"processes": [{"command": command}], "faults": ["crash"], "horizon": "2m", **keys}))

    def notes(self, name: str) -> list[str]:
        """Returns the notes of a JSON report."""
        return list(json.loads((self.directory / name).read_text()).get("notes", []))
