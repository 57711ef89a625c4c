// Pins the durable writes and their fields to the list in model/passes/writes.cc.

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/passes/check_context.h"
#include "model/properties/findings.h"

namespace model {
namespace {

namespace api = lifecycle::api;

void WriteIsListed(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  std::vector<std::string> undeclared = context.undeclared;
  if (!write.writes.empty()) std::erase(undeclared, "status.conditions");
  findings.Pin(!write.writes.empty() && undeclared.empty(), [&]() -> Deviation {
    const std::string fields = absl::StrJoin(undeclared, ", ");
    if (write.writes.empty()) {
      return {.subject = absl::StrCat("the writes to a ", api::KindName(write.request.key.kind)),
              .was = "only those of docs/lifecycle/writes.md",
              .now = "also one that changes " + (fields.empty() ? "the whole object" : fields),
              .edit = "model/passes/writes.cc: declare and recognize the new write"};
    }
    return {.subject = "the fields of the write " + WriteNames(write.writes),
            .was = "leaves " + fields + " alone",
            .now = "changes " + fields,
            .edit = "model/passes/writes.cc: the `fields` of " + WriteNames(write.writes)};
  });
}

}  // namespace

std::vector<PropertyInfo> WriteConventions() {
  return {
      {.name = "every-write-is-listed",
       .level = Level::kConvention,
       .definition = "Every change that a manager stores is a listed durable write, and changes "
                     "only the fields that the list declares.",
       .check = "At each stored write. Any listed write may also update the resource's conditions.",
       .at_write = {WriteIsListed}},
  };
}

}  // namespace model
