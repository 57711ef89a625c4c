// Renders a Result as a self-contained HTML page that works offline.

#ifndef REPORTS_RENDER_PAGE_H_
#define REPORTS_RENDER_PAGE_H_

#include <string>

#include "reports/result.pb.h"

namespace reports {

// Returns page.html with `result` embedded as JSON. The page shows each cause with its trace, one
// lane per actor, followed by the notices and the checks.
std::string RenderHtml(const Result& result);

}  // namespace reports

#endif  // REPORTS_RENDER_PAGE_H_
