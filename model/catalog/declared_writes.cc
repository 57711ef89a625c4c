// Paste the declaration that the gate prints for a new write here, and reword its texts.
// declared_writes.h explains the fields. An edit rebuilds only this file.

#include "model/catalog/declared_writes.h"

namespace model {

std::vector<WriteDeclaration> DeclaredWrites() {
  return {
      {.name = "plan-chunk-created",
       .kinds = "PtahSchemaPlanChunk",
       .verb = Verb::kCreate,
       .title = "chunk of the plan",
       .does = "stores a chunk of the plan",
       .definition = "Stores one chunk of a schema's plan. Chunks are created in index order.",
       .migration = false,
       .only_in_all = true},
  };
}

}  // namespace model
