// The safety records: status fields that a controller relies on to recover from a crash.
//
// The records of each family are derived from the API types, and writes are detected by diffing
// stored objects. Reports can therefore flag a record that is never written, or that is written by
// the wrong family.
//
// See: docs/gate/safety-state.md.

#ifndef MODEL_CATALOG_SAFETY_RECORDS_H_
#define MODEL_CATALOG_SAFETY_RECORDS_H_

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/apiserver/interner.h"
#include "sim/state/truth.h"

namespace model {

struct SafetyRecord {
  absl::string_view field;    // The field of the status message.
  absl::string_view path;     // The JSON path: "status.activeOperation".
  absl::string_view purpose;  // A description for the safety-state table.
};

inline constexpr size_t kSafetyRecordCount = 7;
// Returns the records in the order of docs/gate/safety-state.md.
const std::array<SafetyRecord, kSafetyRecordCount>& SafetyRecords();

// The families whose status type has a given record.
struct RecordKeepers {
  bool schema = false;
  bool migration = false;
};
// Returns the families that have SafetyRecords()[record]. Requires `record < kSafetyRecordCount`.
RecordKeepers KeepersOf(size_t record);

// A write to SafetyRecords()[record] in an object of family `of` by the controller of family `by`.
struct RecordWrite {
  size_t record = 0;
  sim::Family of = sim::Family::kSchema;
  sim::Family by = sim::Family::kSchema;
  friend auto operator<=>(const RecordWrite&, const RecordWrite&) = default;
};

// Returns the records that differ between two versions of an object. A null handle, or an object
// that is neither a PtahSchema nor a PtahMigration, has no records.
std::vector<RecordWrite> RecordsWritten(sim::Family by, sim::Handle before, sim::Handle after);

}  // namespace model

#endif  // MODEL_CATALOG_SAFETY_RECORDS_H_
