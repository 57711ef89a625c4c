// Growth diagnoses a state space that does not converge.
//
// The usual cause is an unbounded counter. Growth tracks which components of the simulated world
// keep taking new values, and shows how two recent values differ.

#ifndef MODEL_GROWTH_H_
#define MODEL_GROWTH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sim/state/world.h"

namespace model {

class Growth {
 public:
  explicit Growth(const sim::DigestOptions& digest) : digest_(digest) {}

  // Records a state. Call once per distinct state, in search order.
  void See(const sim::World& state);

  // Lists the components that most often had a new value recently, with a sample diff of the first:
  // "of the last 1000 states: job (new in 412); such as ...".
  std::string Describe() const;

 private:
  struct Part {
    absl::flat_hash_set<uint64_t> seen;  // Never iterated.
    std::vector<uint64_t> new_at;        // Indices of recent states with a new value.
    sim::World last, before_last;        // Two recent sampled states with a new value.
  };

  sim::DigestOptions digest_;
  uint64_t states_ = 0;
  std::map<std::string, Part> parts_;
};

}  // namespace model

#endif  // MODEL_GROWTH_H_
