// Per-component digests of a World, used to report where two states differ.

#ifndef SIM_STATE_PARTS_H_
#define SIM_STATE_PARTS_H_

#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "sim/state/world.h"

namespace sim {

// Returns (name, digest) pairs in a fixed order: stored objects by kind, logs, memory and ground
// truth.
std::vector<std::pair<std::string, base::Hash128>> PartDigests(const World& world,
                                                               const DigestOptions& options);

}  // namespace sim

#endif  // SIM_STATE_PARTS_H_
