// The text format of a schema plan. A Plan operation prints it, plan chunks store it, and an Apply
// runs it.
//
// The manager takes the dialect, destructive flag, privilege changes and statement count only from
// these bytes, so an approval describes exactly the SQL that runs.
//
//     -- ptah plan v1
//     -- dialect: postgres
//     -- destructive: false
//     -- privileges: grant,revoke
//     ALTER TABLE t ADD COLUMN c1 integer;
//
// See: authorize-the-claim, docs/lifecycle/objects.md#ptahschemaplan.

#ifndef LIFECYCLE_API_PLAN_CONTENT_H_
#define LIFECYCLE_API_PLAN_CONTENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace lifecycle::api {

struct PlanContent {
  std::string dialect;  // "postgres" or "mysql".
  bool destructive = false;
  std::vector<std::string> privilege_changes;  // Sorted; for example "grant".
  std::vector<std::string> statements;         // Without the semicolon; one line each.
  friend bool operator==(const PlanContent&, const PlanContent&) = default;
};

// Returns the plan's bytes; equal contents give equal bytes.
std::string RenderPlanContent(const PlanContent& content);

// Parses the output of RenderPlanContent. Errors: InvalidArgument, naming the malformed line.
absl::StatusOr<PlanContent> ParsePlanContent(absl::string_view bytes);

// Maps an engine name or alias, ignoring case, to "postgres" or "mysql". Returns an empty string
// for an unsupported engine.
std::string DialectOfEngine(absl::string_view engine);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_PLAN_CONTENT_H_
