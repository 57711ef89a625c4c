// The order in which the gate explores its scenarios, and their division among shards. A
// scenario's size is its CPU time in milliseconds. The sizes are checked in, so that all runs agree
// on both.
//
// Neither changes a verdict, so the file need not be up to date. The file also has each scenario's
// states, and the gate stops a search that has many times as many.

#ifndef GATE_ORDER_H_
#define GATE_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gate/ranking.h"
#include "model/scenarios/scenario.h"
#include "reports/report.pb.h"

namespace gate {

// Returns the path of scenarios/order.txt.
std::string OrderPath();

// Returns an estimate of the memory that each scenario adds to its worker, or 0 if it is unlisted.
std::vector<size_t> BytesOf(const std::vector<std::string>& names);

// The size of the durable-write table's check, which the last shard of a full gate makes.
inline constexpr uint64_t kSizeOfTheTable = 24'000;

// Returns the contents for that file: a line "NAME SIZE STATES RANK" for each scenario of `report`,
// by name.
std::string OrderText(const reports::GateReport& report);

// Returns the states of the scenario's full search, or nullopt if the file does not have them.
std::optional<uint64_t> RecordedStatesOf(const std::string& name);

enum class SizeOrder {
  kSmallestFirst,  // Finds most bugs early.
  kLargestFirst,   // Ends sooner, because no worker is left alone with a large scenario.
};

// Returns the indices of `scenarios` by their size in that file. Those that it does not list, such
// as new ones, come first in either order.
std::vector<size_t> BySize(const std::vector<model::LoadedScenario>& scenarios,
                           SizeOrder size_order);

// Returns the indices of `scenarios` by the weight of a suspect for its time, and otherwise by
// their rank in that file (ranking.h). Unlisted ones come first.
std::vector<size_t> ByRank(const std::vector<model::LoadedScenario>& scenarios,
                           const Suspects& suspects = {});

// Returns the indices of `scenarios` in the order in which to start them, if all are explored.
// Large and unlisted ones come first, as in kLargestFirst. The others are grouped by how they
// begin, so that a worker finds more of their passes in its cache.
std::vector<size_t> BySimilarity(const std::vector<model::LoadedScenario>& scenarios);

// Returns the shard of each scenario, from 1 to `shards`, so that their sizes add up about equally.
// One that the file does not list counts as of average size. The last shard has other work of
// `size_in_last`.
std::vector<uint32_t> ShardsOf(const std::vector<model::LoadedScenario>& scenarios, uint32_t shards,
                               uint64_t size_in_last = 0);

}  // namespace gate

#endif  // GATE_ORDER_H_
