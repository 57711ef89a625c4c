// The order in which the gate explores its scenarios: smallest first, so that most bugs are
// reported early. The sizes are measured and checked in, so that all runs agree on the order.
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

// Returns the indices of `scenarios` in the file's order. Those that it does not list, such as new
// ones, come first.
std::vector<size_t> SmallestFirst(const std::vector<model::LoadedScenario>& scenarios);

}  // namespace gate

#endif  // GATE_ORDER_H_
