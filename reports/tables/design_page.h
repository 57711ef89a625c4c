// Builds the durable-write table of a design other than the current one. The hand-written rows
// describe only the current design, so these rows come from the exploration alone.
//
// See: docs/gate/designs.md.

#ifndef REPORTS_TABLES_DESIGN_PAGE_H_
#define REPORTS_TABLES_DESIGN_PAGE_H_

#include <string>

#include "reports/report.pb.h"
#include "reports/tables/published.pb.h"

namespace reports {

// Returns a page for Published() with one row per family and write at which `report` has a stop.
// Its limits are the admitted windows, the violated properties and the limits of `current`.
WritesPage PageOfDesign(const std::string& design, const WritesPage& current,
                        const GateReport& report);

}  // namespace reports

#endif  // REPORTS_TABLES_DESIGN_PAGE_H_
