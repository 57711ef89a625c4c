#!/bin/bash
# Fails if the checked-in CRDs differ from the protos. The API server would prune a missing field.
set -euo pipefail

# Versions of yaml-cpp quote different strings.
normalize() {
  python3 -c 'import sys, yaml; yaml.dump_all(yaml.safe_load_all(sys.stdin), sys.stdout)'
}

cd operator
crdgen/crdgen crdgen/additions.yaml | normalize | diff -u <(normalize <config/crd/crds.yaml) - ||
  { echo "the CRDs are out of date; run tools/generate_crds"; exit 1; }
