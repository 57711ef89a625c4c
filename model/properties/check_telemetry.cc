// Checks telemetry-follows-the-record.

#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

// Whether `count` describes the claim whose Job UID `write` recorded.
bool CountDescribes(const lifecycle::api::CountCall& count, const SentWrite& write) {
  const ResourceView view = ViewOf(write.after);
  return count.counter == lifecycle::api::kOperationsStartedCounter &&
         count.family == (view.schema != nullptr ? "schema" : "migration") &&
         count.operation == view.claim->type();
}

}  // namespace

void CheckTelemetry(const PassRecord& record, Findings& findings) {
  size_t starts = 0;
  for (size_t at = 0; at < record.writes.size(); ++at) {
    const SentWrite& write = record.writes[at];
    if (!write.writes.Has(Write::kJobRecorded) || !write.response.status.ok()) continue;
    const SentCount* count = starts < record.counts.size() ? &record.counts[starts] : nullptr;
    ++starts;
    const bool counted =
        count != nullptr && count->writes_before > at && CountDescribes(count->call, write);
    findings.Expect(Property::kTelemetryFollowsTheRecord, counted, [&] {
      return absl::StrCat(lifecycle::api::ShortName(record.trace.resource),
                          ": did not count its operation after recording the Job's UID");
    });
  }
  if (record.counts.size() <= starts) return;
  findings.Violate(Property::kTelemetryFollowsTheRecord, [&] {
    return absl::StrCat(lifecycle::api::ShortName(record.trace.resource),
                        ": counted more started operations than it recorded");
  });
}

}  // namespace model
