// Bounds the derived edits of a plan, and plans faults for the variants that reach new code.
// See: docs/try/faults.md#derived-edits

#ifndef TRY_SEARCH_VARIANTS_H_
#define TRY_SEARCH_VARIANTS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "try/search/session.h"

namespace try_ {

class Variants {
 public:
  // The arguments must outlive this object.
  Variants(const RunRecord& reference, Session& session);

  // Removes the derived edits beyond their share of `runs`, which have one fault each.
  void Limit(std::vector<RunRequest>& runs);

  // The titles of the fields of all derived edits, including the removed ones.
  const Texts& fields() const { return fields_; }

  // Returns the runs that add a fault to `run`, whose only fault is a derived edit. The result
  // depends on the runs of the earlier edits, so it executes those that another shard has.
  std::vector<RunRequest> FaultsAfter(const RunRecord& run);

 private:
  std::vector<RunRequest> FaultsAtNewCode(const RunRecord& variant);

  const RunRecord& reference_;
  Session& session_;
  Texts fields_;
  std::vector<RunRequest> creations_;                     // The planned runs that create a variant.
  std::map<RunRequest, std::vector<RunRequest>> faults_;  // For the first of them.
  Texts reached_;  // The call sites and kinds of the reference run and of those.
  size_t runs_left_ = SIZE_MAX;
};

}  // namespace try_

#endif  // TRY_SEARCH_VARIANTS_H_
