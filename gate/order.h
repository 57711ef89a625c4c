// The order in which the gate explores its scenarios. The sizes are measured and checked in, so
// that all runs agree on the order.
//
// The order changes no verdict, so the file need not be up to date.

#ifndef GATE_ORDER_H_
#define GATE_ORDER_H_

#include <cstddef>
#include <string>
#include <vector>

#include "model/scenarios/scenario.h"
#include "reports/report.pb.h"

namespace gate {

// Returns the path of scenarios/order.txt.
std::string OrderPath();

// Returns the contents for that file: the scenarios of `report`, with the fewest passes first.
std::string OrderText(const reports::GateReport& report);

enum class SizeOrder {
  kSmallestFirst,  // Finds most bugs early.
  kLargestFirst,   // Ends sooner, because no worker is left alone with a large scenario.
};

// Returns the indices of `scenarios` by their size in that file. Those that it does not list, such
// as new ones, come first in either order.
std::vector<size_t> BySize(const std::vector<model::LoadedScenario>& scenarios,
                           SizeOrder size_order);

}  // namespace gate

#endif  // GATE_ORDER_H_
