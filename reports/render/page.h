// An outcome as a page for a browser: one file that needs nothing else, not even a network.

#ifndef REPORTS_RENDER_PAGE_H_
#define REPORTS_RENDER_PAGE_H_

#include <string>

#include "reports/result.pb.h"

namespace reports {

// Returns the page: the causes, each with its run in lanes, and what was looked at.
std::string PageOf(const Outcome& outcome);

}  // namespace reports

#endif  // REPORTS_RENDER_PAGE_H_
