#!/bin/bash
# Fails if the checked-in CRDs differ from the protos. The API server would prune a missing field.
set -euo pipefail

cd operator
crdgen/crdgen crdgen/additions.yaml | diff -u config/crd/crds.yaml - ||
  { echo "the CRDs are out of date; run tools/generate_crds"; exit 1; }
