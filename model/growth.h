// What grows in a space of states that has no end.
//
// A search that never closes follows a counter: each layer adds about as many states as the one
// before. This notes which part of the world was last new, and in what it differed from the value
// before it, so that a person can see what counts up there.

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

  // Of each distinct state, once, in the order of the search.
  void See(const sim::World& state);

  // Returns the parts that were new most often among the last states, and the first few lines in
  // which the last two values of the foremost one differ: "job (new in 412 of the last 1000
  // states): ...".
  std::string Describe() const;

 private:
  struct Part {
    absl::flat_hash_set<uint64_t> seen;  // Looked up, never walked.
    std::vector<uint64_t> new_at;        // The numbers of the last states in which it was new.
    sim::World last, before_last;        // Two of the last states in which it was new.
  };

  sim::DigestOptions digest_;
  uint64_t states_ = 0;
  std::map<std::string, Part> parts_;
};

}  // namespace model

#endif  // MODEL_GROWTH_H_
