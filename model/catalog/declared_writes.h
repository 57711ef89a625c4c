// Declares durable writes by the kind of their object and their fields.
//
// See: docs/gate/extending.md#add-a-durable-write.

#ifndef MODEL_CATALOG_DECLARED_WRITES_H_
#define MODEL_CATALOG_DECLARED_WRITES_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"

namespace model {

using lifecycle::api::Verb;

struct WriteDeclaration {
  absl::string_view name;     // Unique among all writes: "receipt-written".
  absl::string_view kinds;    // Separated by spaces: "PtahSchema PtahMigration".
  Verb verb = Verb::kUpdate;  // Or kCreate or kDelete. A patch counts as an update.
  // JSON paths, separated by spaces: "status.note metadata.annotations[example.com/receipt]". A
  // request is this write if it changes a field at or below one of them, and is no recognized
  // write. The object of a create or a delete must have such a field, unless there are none. A key
  // may end in "*".
  // "spec.type=pin" also requires that value of a string, to tell the objects of one kind apart.
  absl::string_view fields = {};
  absl::string_view title;  // A short noun phrase for tables: "audit receipt".
  absl::string_view does;   // A verb phrase for traces: "writes the audit receipt".
  absl::string_view definition;
  bool schema = true;  // Whether this family makes the write. The gate must reach it for each.
  bool migration = true;
  // Leaves it out of the table of an Apply. `stopgap table --all` has every write.
  bool only_in_all = false;
};

std::vector<WriteDeclaration> DeclaredWrites();

}  // namespace model

#endif  // MODEL_CATALOG_DECLARED_WRITES_H_
