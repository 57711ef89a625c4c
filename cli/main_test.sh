#!/bin/bash
# Tests the executable's exit codes and its handling of unwritable outputs.
set -euo pipefail

readonly STOPGAP=$1

fail() {
  echo "main_test: $*" >&2
  exit 1
}

for help in --help -h --version; do
  "$STOPGAP" "$help" >/dev/null || fail "$help does not exit with 0"
done

"$STOPGAP" gate -h | grep -q -- '--json' || fail "gate --help omits --json"

status=0
output=$("$STOPGAP" --help 2>&1 >/dev/full) || status=$?
[[ $status == 2 ]] || fail "exit code $status on a full disk, expected 2"
[[ $output == *"standard output cannot be written"* ]] || fail "unexpected message: $output"

# Output paths are checked before the search starts.
status=0
output=$("$STOPGAP" try --json /tmp -- /bin/true 2>&1) || status=$?
[[ $status == 2 && $output == *"/tmp"* ]] || fail "try --json /tmp ends with $status: $output"
