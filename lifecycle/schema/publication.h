// Publishes a PtahSchemaPlan: creates the plan and its chunks, then marks the plan Ready.
//
// Names derive from the plan's fingerprint, so any manager can resume an interrupted publication.
// The Ready condition is the commit point. A plan cannot be approved or applied without it.
//
// See: record-a-reading, settle-the-proof, schema-plan-created, plan-chunk-created,
// plan-made-ready, recovery-ends, docs/lifecycle/objects.md#ptahschemaplan,
// lifecycle/api/schema.proto.

#ifndef LIFECYCLE_SCHEMA_PUBLICATION_H_
#define LIFECYCLE_SCHEMA_PUBLICATION_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/schema/pass.h"
#include "lifecycle/schema/plan_object.h"

namespace lifecycle::schema {

struct Published {
  // The Ready plan, or nullopt if none was published; `why_not` then explains why.
  std::optional<StoredPlan> plan = std::nullopt;
  std::string why_not = "";
  // Another object has the name of the plan or a chunk. Otherwise the frame has no valid plan.
  bool name_is_occupied = false;
};

// Publishes the plan in the active Plan claim's result frame, or resumes publishing it. Propagates
// API errors. Does not modify the claim.
absl::StatusOr<Published> PublishPlan(Pass& pass, const api::FramePayload& frame);

// Splits `bytes` into chunks of `chunk_bytes`, which must be positive. The last chunk may be
// shorter. Empty input gives no chunks.
std::vector<std::string> SplitIntoChunks(const std::string& bytes, size_t chunk_bytes);

// Builds the plan object to create. Fills in the fingerprint and chunk references; all other fields
// of `plan` must be set.
api::PtahSchemaPlan PlanObjectOf(const api::PtahSchema& schema, api::PtahSchemaPlanSpec plan,
                                 const std::vector<std::string>& chunks);

// Builds the chunk object at `index`, owned by the already stored `plan`.
api::PtahSchemaPlanChunk ChunkObjectOf(const api::PtahSchema& schema,
                                       const api::PtahSchemaPlan& plan, int64_t index,
                                       const std::string& data);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PUBLICATION_H_
