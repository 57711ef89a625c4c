// Pins the manager's metrics.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/names.h"
#include "model/judge/findings.h"
#include "model/passes/check_context.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// A counter other than that of started operations is not pinned.
void StartIsCountedOnce(const PassContext& context, Findings& findings) {
  std::vector<std::string> expected, counted;
  size_t writes_before = 0;
  for (size_t at = 0; at < context.record.writes.size(); ++at) {
    const SentWrite& write = context.record.writes[at];
    if (!write.writes.Has(Write::kJobRecorded) || !write.response.status.ok()) continue;
    const ResourceView view = ViewOf(write.after);
    expected.push_back(
        absl::StrCat(view.schema != nullptr ? "schema " : "migration ", view.claim->type()));
    writes_before = at + 1;
  }
  for (const SentCount& count : context.record.counts) {
    if (count.call.counter != api::kOperationsStartedCounter) continue;
    counted.push_back(
        absl::StrCat(count.call.family, " ", count.call.operation,
                     count.writes_before < writes_before ? " before its Job is recorded" : ""));
  }
  if (expected.empty() && counted.empty()) return;
  findings.Pin(counted == expected, [&] {
    return Deviation{.subject = "the operations that a pass counts as started",
                     .was = absl::StrJoin(expected, ", "),
                     .now = absl::StrJoin(counted, ", "),
                     .edit = "model/checks/telemetry.cc: StartIsCountedOnce"};
  });
}

}  // namespace

std::vector<PropertyInfo> TelemetryConventions() {
  return {
      {.name = "telemetry-follows-the-record",
       .level = Level::kConvention,
       .definition = "A pass counts a started operation exactly once, after it has recorded the "
                     "UID of the Job it created.",
       .check = "Each successful `job-recorded` write is followed by one increment with the "
                "claim's family and type, and the pass makes no other.",
       .after_pass = {StartIsCountedOnce}},
  };
}

}  // namespace model
