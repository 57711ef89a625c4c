// Checks that the manager has the permissions that it uses.

#include "model/passes/permissions.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "model/judge/findings.h"
#include "model/judge/properties.h"
#include "model/passes/pass_record.h"

namespace model {
namespace {

void RequestsArePermitted(const PassRecord& record, Findings& findings) {
  const PassTrace& trace = record.trace;
  findings.Blaming(trace.denied_at).Expect(trace.denied.empty(), [&] {
    return absl::StrCat(lifecycle::api::ShortName(trace.resource), ": ", trace.denied);
  });
}

// The simulator delivers changes without informers, so no pass would miss these permissions.
void WatchesArePermitted(const sim::World&, Findings& findings) {
  static const auto& denial = *new absl::Status(AuthorizeWatches(sim::ShippedRbac({})));
  findings.Expect(denial.ok(), [&] {
    return absl::StrCat("the manager cannot start its watches: ", denial.message());
  });
}

}  // namespace

std::vector<PropertyInfo> PermissionInvariants() {
  return {
      {.name = "requests-are-permitted",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "`operator/config/rbac/rbac.yaml` allows each request of the manager.",
       .check = "The simulated API server answers any other request with 403, also one of the "
                "webhook. A cached read, and each kind of `lifecycle/api/watched_kinds.h`, needs "
                "`list` and `watch` in all namespaces.",
       .in_state = {WatchesArePermitted},
       .of_record = {RequestsArePermitted}},
  };
}

}  // namespace model
