// Enables one mutant, or observes where many would take effect in an unmutated run.
//
// The state is global, because instrumented code reaches it through mutation::Infects.
//
// See: tools/mutation/mutation_score.py; Just, Ernst and Fraser, "Efficient mutation analysis by
// propagating and partitioning infected execution states" (2014).

#ifndef TOOLS_MUTATION_OBSERVER_H_
#define TOOLS_MUTATION_OBSERVER_H_

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"

namespace mutation {

// Enables the mutant for the rest of the process. Numbers start at 1.
void Enable(int number);

// Starts recording the passes and reviews in which these mutants would change a value.
void Observe(const std::vector<int>& numbers);

// Returns whether the observed mutant would have changed any value.
bool WasInfected(int number);

// Enables the observed mutant, reruns the recorded passes, and calls `visit` with the shape of each
// that behaves differently. A shape is a hash of call sites and response codes. Also visits the
// shape of each infected review, and 0 for an infection elsewhere. The mutant may crash or hang, so
// call this in a child process.
void ForEachEffect(int number, absl::FunctionRef<void(uint64_t shape)> visit);

}  // namespace mutation

#endif  // TOOLS_MUTATION_OBSERVER_H_
