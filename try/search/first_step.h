// Lets workloads that begin alike share the runs that end before their first step. A shared run is
// the one that the workload would have executed itself, so sharing changes no result.
// See: "Shared runs" in docs/internals/try-search.md

#ifndef TRY_SEARCH_FIRST_STEP_H_
#define TRY_SEARCH_FIRST_STEP_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "try/config/campaign.pb.h"
#include "try/sandbox/run.h"

namespace try_ {

// The runs of one beginning: the time from the initial snapshot to the first convergence point.
class FirstStep {
 public:
  // Notes that a workload plans a run that is to end there. Returns false if another one has.
  bool Claim(const RunRequest& request) { return claimed_.insert(request).second; }

  // Keeps a run if it has ended there, and would have in any workload.
  void Offer(const RunRequest& request, const RunRecord& record);

  bool Has(const RunRequest& request) const { return records_.contains(request); }

  // Returns a kept run, as it would have ended in `campaign`.
  std::optional<RunRecord> Find(const RunRequest& request, const config::Campaign& campaign) const;

 private:
  std::set<RunRequest> claimed_;
  std::map<RunRequest, RunRecord> records_;
};

// By BeginningOf. All workloads must have the same InstallationOf and snapshot directory.
using FirstSteps = std::map<std::string, FirstStep>;

// Identifies all settings other than the name and the steps.
std::string InstallationOf(config::Campaign campaign);

// Identifies all else that decides a run up to its first convergence point. `measured` is the run
// that the shortcuts were learnt from, and must have converged. `known_commits` is as in
// protocol::RunRequest.
std::string BeginningOf(const protocol::Opened& opened, const RunRecord& measured,
                        const std::string& known_commits);

}  // namespace try_

#endif  // TRY_SEARCH_FIRST_STEP_H_
