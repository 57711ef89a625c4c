// Pins the durable writes and their fields to the lists in model/passes/.

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/judge/findings.h"
#include "model/passes/check_context.h"
#include "model/passes/new_writes.h"

namespace model {
namespace {

void WriteIsListed(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  if (write.writes.Has(Write::kUndeclared))
    return findings.Pin(false, [&] { return DeviationOf(NewWriteOf(write)); });
  std::vector<std::string> undeclared;
  for (const lifecycle::api::FieldPath& path : context.undeclared) {
    if (!path.IsUnder("status.conditions")) undeclared.push_back(path.ToString());
  }
  findings.Pin(undeclared.empty(), [&]() -> Deviation {
    const std::string fields = absl::StrJoin(undeclared, ", ");
    const char* file = HasUnrecognized(write.writes) ? "declared_writes.cc" : "writes.cc";
    return {.subject = absl::StrCat("the fields of the write ", WriteNames(write.writes), " at ",
                                    write.source()),
            .was = "leaves " + fields + " alone",
            .now = "changes " + fields,
            .edit = absl::StrCat("model/catalog/", file, ": the `fields` of ",
                                 WriteNames(write.writes))};
  });
}

}  // namespace

std::vector<PropertyInfo> WriteConventions() {
  return {
      {.name = "every-write-is-listed",
       .level = Level::kConvention,
       .definition = "Every change that a manager stores is a listed durable write, and changes "
                     "only the fields that the list declares.",
       .check = "At each stored write. Any listed write may also update the resource's conditions. "
                "A new write is checked like any other, and is reported with a declaration.",
       .at_write = {WriteIsListed}},
  };
}

}  // namespace model
