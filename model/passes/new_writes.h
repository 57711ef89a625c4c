// Describes the writes that are neither recognized nor declared, and proposes their declarations.
//
// See: docs/gate/extending.md#add-a-durable-write.

#ifndef MODEL_PASSES_NEW_WRITES_H_
#define MODEL_PASSES_NEW_WRITES_H_

#include <set>
#include <string>
#include <vector>

#include "lifecycle/api/env.h"

namespace model {

struct SentWrite;

// One write, as far as it was seen. Several lines may make it, such as one that sets an annotation
// and one that removes it.
struct NewWrite {
  std::set<std::string> sources;  // "lifecycle/migration/settle.cc:199".
  std::set<std::string> kinds;    // "PtahMigration".
  lifecycle::api::Verb verb = lifecycle::api::Verb::kUpdate;  // Never kPatch.
  std::set<std::string> fields;                               // JSON paths.
  bool schema = false;  // Whether a pass of this family has made it.
  bool migration = false;
};

// Requires that `write` is stored, and is Write::kUndeclared.
NewWrite NewWriteOf(const SentWrite& write);

// Adds `write` to `known`. It absorbs the entries with the same verb and a common line or field.
void AddNewWrite(NewWrite write, std::vector<NewWrite>& known);

// Returns "updates a PtahMigration: metadata.annotations[example.com/receipt]".
std::string DescribeNewWrite(const NewWrite& write);

// Returns the lines of an entry for declared_writes.cc. Its name and texts follow from a field.
std::string DeclarationOf(const NewWrite& write);

}  // namespace model

#endif  // MODEL_PASSES_NEW_WRITES_H_
