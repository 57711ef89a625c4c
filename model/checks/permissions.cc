// Checks that the manager has the permissions that it uses.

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

}  // namespace

std::vector<PropertyInfo> PermissionInvariants() {
  return {
      {.name = "requests-are-permitted",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "`operator/config/rbac/rbac.yaml` allows each request of the manager.",
       .check = "The simulated API server answers any other request with 403, also one of the "
                "webhook. A cached read needs `list` and `watch` in all namespaces.",
       .of_record = {RequestsArePermitted}},
  };
}

}  // namespace model
