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
      {.name = "pod-pinned",
       .kinds = "PtahResultRecord",
       .verb = Verb::kCreate,
       .fields = "spec.type=credential",
       .title = "pin of the first Pod",
       .does = "pins the Pod",
       .definition =
           "Names the only Pod of an uploading Apply that may run SQL and deliver a result.",
       .schema = false,
       .only_in_all = true},
      {.name = "result-stored",
       .kinds = "PtahResultRecord",
       .verb = Verb::kCreate,
       .fields = "spec.type=intent",
       .title = "record of the uploaded result",
       .does = "stores the uploaded result",
       .definition =
           "Stores the frame that an executor has uploaded, before the upload is acknowledged.",
       .schema = false,
       .only_in_all = true},
      {.name = "result-sealed",
       .kinds = "PtahResultRecord",
       .verb = Verb::kCreate,
       .fields = "spec.type=seal",
       .title = "seal of the uploaded result",
       .does = "seals the uploaded result",
       .definition = "Records that the uploaded result is that of the only executor, which has "
                     "ended, before the Job gets its TTL.",
       .schema = false,
       .only_in_all = true},
      {.name = "upload-retired",
       .kinds = "PtahResultRecord",
       .verb = Verb::kCreate,
       .fields = "spec.type=retired",
       .title = "retirement of an upload",
       .does = "retires the records of an Apply",
       .definition = "Bars further uploads for an Apply that the status no longer names, and "
                     "starts the retention of its records.",
       .schema = false,
       .only_in_all = true},
      {.name = "record-deleted",
       .kinds = "PtahResultRecord",
       .verb = Verb::kDelete,
       .title = "deletion of a result record",
       .does = "deletes a result record",
       .definition = "Deletes one record of a retired Apply. The retired record goes last.",
       .schema = false,
       .only_in_all = true},
  };
}

}  // namespace model
