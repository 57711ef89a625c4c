// The material for debugging a finding of `try`: its run next to the reference run, and the logs
// and final objects of both. See docs/try/findings.md#debugging-a-finding.

#ifndef TRY_RESULTS_EVIDENCE_H_
#define TRY_RESULTS_EVIDENCE_H_

#include <vector>

#include "reports/render/schedule_directory.h"
#include "reports/result.pb.h"
#include "try/search/environment.h"
#include "try/search/exploration.h"

namespace try_ {

// Fills the `comparison` of the cause's report. It is not redacted.
void AddEvidence(const SearchView& search, const Cause& cause, reports::CauseReport& report);

// A server's or a condition's message may quote a Secret, so an upload has neither. These return
// the response to a write, and add the last conditions of the reference run.
std::string ShownResponse(const std::string& response, const Session& session);
void AddConditions(const SearchView& search, reports::CampaignReport& campaign);

// Returns the controller's whole output, in which a line marks each step. It is not redacted.
std::string LogWithSteps(const RunRecord& run, SnapshotStore& snapshots);

// A log may show a Secret in any encoding, so it stays out of the files that CI uploads.
enum class ReferenceLog : uint8_t { kOmitted, kSaved };

// Saves the page, log, objects and Events of the reference run in a new directory under
// `schedule_dir`, or only the log if Open has failed. An upload gets only the page. `title` heads
// the page.
struct SavedReference {
  std::string paths = {};  // As a shell pattern. Empty if nothing was saved.
  std::string page = {};   // Empty if there is none.
};
SavedReference SaveReference(const std::string& schedule_dir, const SearchView& search,
                             const Environment& redactor, const std::string& title,
                             ReferenceLog wanted);

// Saves the findings of one campaign in a new directory. Prints a warning for a file that cannot be
// written.
class FindingFiles {
 public:
  // `schedule_dir` is the parent of that directory.
  explicit FindingFiles(const std::string& schedule_dir) : directory_(schedule_dir) {}

  // Saves the text of a schedule while the search is running, so that it survives SIGKILL. Returns
  // its replay command, or "" on failure.
  std::string SaveEarly(const std::string& schedule, const Session& session);

  // Saves each finding's `schedule` and rules, and sets their paths and the replay
  // command. Only a shard's result keeps the contents. If all bugs are saved, removes the early
  // files.
  void SaveAll(reports::Result& result);

  // Saves the HTML report. Returns its path, or "" on failure.
  std::string SavePage(const reports::Result& result);

 private:
  reports::ScheduleDirectory directory_;
  std::vector<std::string> early_files_;
};

}  // namespace try_

#endif  // TRY_RESULTS_EVIDENCE_H_
