#!/bin/bash
# Fails if the checked-in CRDs differ from the protos. The API server would prune a missing field.
set -euo pipefail

# Versions of yaml-cpp quote different strings.
normalize() {
  python3 -c 'import sys, yaml; yaml.dump_all(yaml.safe_load_all(sys.stdin), sys.stdout)'
}

# Compares the file $1 with the CRD of the kind $2, or with those of the default installation.
check() {
  crdgen/crdgen crdgen/additions.yaml "${@:2}" | normalize | diff -u <(normalize <"$1") - ||
    { echo "$1 is out of date; run tools/generate_crds"; exit 1; }
}

cd operator
check config/crd/crds.yaml
check config/upload/crd.yaml PtahResultRecord
