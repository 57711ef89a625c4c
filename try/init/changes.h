// Turns a sample into the workload of `stopgap init`.

#ifndef TRY_INIT_CHANGES_H_
#define TRY_INIT_CHANGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/init/samples.h"

namespace try_::config {

// Steps that only make sense together.
struct Change {
  enum class Kind : uint8_t { kScaling, kRollout, kDeletion, kRecreation };
  Kind kind;
  std::vector<std::string> steps = {};  // In YAML, one line each.
  std::string why_omitted = {};         // A sentence. If it is set, the steps become comments.
};

// Returns the changes that scale the sample, give it another image, delete it and create it again.
// `edits` are the merge patches that the sandbox has derived from the sample. They name its image,
// and its count if the CRD has no scale subresource.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// whose bugs mostly need one of these sequences.
std::vector<Change> ChangesFor(const Sample& sample, const Survey& survey,
                               const std::vector<Yaml>& edits);

// Returns an entry of `workloads`.
std::string WorkloadText(const Sample& sample, const std::vector<Change>& changes);

}  // namespace try_::config

#endif  // TRY_INIT_CHANGES_H_
