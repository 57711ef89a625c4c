// Counts, per family, the rules that passes followed, the durable writes they made and the safety
// records they changed. Re-executing a step for another choice does not count its prefix again.
//
// A rule is reached when a pass logs it to the journal. The journal does not affect the search
// (CheckOptions::journal).
//
// See: docs/internals/design.md.

#ifndef MODEL_SEARCH_COVERAGE_H_
#define MODEL_SEARCH_COVERAGE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/run.h"
#include "model/catalog/safety_records.h"
#include "model/passes/new_writes.h"
#include "model/passes/pass.h"
#include "sim/state/truth.h"

namespace model {

// Returns "schema" or "migration".
absl::string_view FamilyName(sim::Family family);
// Returns the family that a pass over this resource belongs to.
sim::Family FamilyOf(const lifecycle::api::Key& resource);

// A durable write of one family: an entry of model/catalog/writes.cc.
struct WriteOfFamily {
  sim::Family family = sim::Family::kSchema;
  Write write = Write::kFinalizerAdded;
  friend auto operator<=>(const WriteOfFamily&, const WriteOfFamily&) = default;
};

// How often each API fault hit a write.
using FaultCounts = std::map<WriteFault, uint64_t>;

using RuleCounts = std::map<std::pair<sim::Family, std::string>, uint64_t>;

class Coverage {
 public:
  // Counts one use of `rule`, which must have static storage duration.
  void Follow(sim::Family family, absl::string_view rule);
  // Counts the rules and stored writes of a pass, except those that an earlier run has covered.
  void Add(const PassRecord& record);

  // By family and name.
  RuleCounts rules() const;
  const std::map<WriteOfFamily, uint64_t>& writes() const { return writes_; }
  // Counts only the first fault of a pass, at a write that the pass stores without that fault.
  const std::map<WriteOfFamily, FaultCounts>& faults() const { return faults_; }
  const std::map<RecordWrite, uint64_t>& records() const { return records_; }
  const std::vector<NewWrite>& new_writes() const { return new_writes_; }

 private:
  void Store(sim::Family family, const SentWrite& write);
  void CountFirstFault(sim::Family family, const PassRecord& record);

  struct Rules {
    absl::flat_hash_map<absl::string_view, size_t> places;  // Never iterated.
    std::vector<std::pair<absl::string_view, uint64_t>> counts;
  };
  Rules rules_[2];  // By family.
  std::map<WriteOfFamily, uint64_t> writes_;
  std::map<WriteOfFamily, FaultCounts> faults_;
  std::map<RecordWrite, uint64_t> records_;
  std::vector<NewWrite> new_writes_;
  // The requests of the last whole pass without a fault: each one's target, and what it stored.
  std::vector<std::pair<sim::Handle, WriteSet>> fault_free_;
};

}  // namespace model

#endif  // MODEL_SEARCH_COVERAGE_H_
