// Knows which values a session's output must hide. Ids do not depend on those values, so the search
// needs them too.
// See: docs/try/findings.md#secrets

#ifndef TRY_SEARCH_REDACTOR_H_
#define TRY_SEARCH_REDACTOR_H_

#include <string>
#include <vector>

#include "try/search/environment.h"
#include "try/search/session.h"

namespace try_ {

// Returns the session's environment, which also hides the Secrets of its quoted runs so far.
Environment RedactorOf(Session& session);

// Returns the same for the text of reports. It also hides what ids must not depend on: the words
// within a Secret's value, its short copies in the `shown` values, and for an upload the logs.
Environment RedactorOfReports(Session& session, const std::vector<std::string>& shown = {});

// Returns the root's id in reports and rules.
std::string RedactedIdOf(const Root& root, const Environment& redactor);

// Returns the value of schedule::Trigger::harm for a run with this leading difference.
std::string HarmIdOf(const Difference& difference, const Environment& redactor);

}  // namespace try_

#endif  // TRY_SEARCH_REDACTOR_H_
