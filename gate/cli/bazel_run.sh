#!/bin/bash
# Runs the gate for `bazel run //:gate`, on the checkout's scenarios and in the caller's directory.
set -euo pipefail

readonly PROGRAM=$PWD/gate/cli/stopgap-gate
export STOPGAP_ROOT=${BUILD_WORKSPACE_DIRECTORY:?is not set; use bazel run //:gate}
export STOPGAP_CALLED=$STOPGAP_ROOT/stopgap  # For the commands that the gate prints.
cd "${BUILD_WORKING_DIRECTORY:?}"
exec "$PROGRAM" gate "$@"
