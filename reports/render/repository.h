// Names files as GitHub and GitLab resolve them: from the root of the repository.

#ifndef REPORTS_RENDER_REPOSITORY_H_
#define REPORTS_RENDER_REPOSITORY_H_

#include "reports/result.pb.h"

namespace reports {

// Returns `result` with the sources and input files of its causes relative to the repository that
// has the working directory. A file that is not found there keeps its name.
Result WithRepositoryPaths(Result result);

}  // namespace reports

#endif  // REPORTS_RENDER_REPOSITORY_H_
