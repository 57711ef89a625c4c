// Prints about one workload, and makes the parts of its reports. It hides the inherited values and
// the Secrets of the session's quoted runs, so its callers need not.
// See: docs/try/findings.md#secrets

#ifndef TRY_RESULTS_OUTPUT_H_
#define TRY_RESULTS_OUTPUT_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/results/evidence.h"
#include "try/search/environment.h"
#include "try/search/reference.h"
#include "try/search/schedule.h"

namespace try_ {

class Output {
 public:
  // `session` must outlive the output.
  explicit Output(Session& session) : session_(session) {}

  // These print to standard error.

  // Prints one line.
  void Warn(const std::string& line) const;
  // The same, unless `printed` has that line. Adds it there.
  void WarnOnce(const std::string& line, std::set<std::string>& printed) const;
  // The same for a message that may include several lines of the controller's output.
  void WarnAtLength(const std::string& message) const;
  // Prints "LABEL: LINE" for the first few lines, each shortened, and counts the others.
  void WarnOfEach(const std::string& label, const std::vector<std::string>& lines) const;
  // Prints a bug that the search has just found, and the command that replays it, if there is one.
  void WarnOfBug(const std::string& prefix, const RunResult& bug, const std::string& replay) const;
  // These return the redacted results of UnreachableText and SettingsToReach.
  std::string TextOfUnreachable(const protocol::Unreachable& call) const;
  std::string SettingsFor(protocol::Unreachable call) const;
  // Prints the stuck Pods of a reference run that has not worked, and the controller's calls that
  // have reached no server, had no answer or were rejected.
  void WarnOfFailedCalls(const Reference& reference) const;

  // These print to standard output.

  void Print(const std::string& text) const;
  // Prints its timeline, and then the `output` of the controller.
  void PrintHistory(const RunResult& run, const std::vector<std::string>& output) const;
  void PrintLog(const RunResult& run) const;  // The controller's whole output.

  // These return the parts of reports and files.

  // The message of the reference's status, and its lines of MissingEvidence.
  std::string ProblemOf(const Reference& reference) const;
  std::vector<std::string> MissingEvidenceOf(const Reference& reference) const;
  // Describes Reference::broken_step, which must be set.
  std::string LineOfBrokenStep(const Reference& reference) const;
  // Returns a line for the simulated Pods that have ended by themselves, and one for those of
  // `long-running`.
  Texts AssumptionsOf(const Reference& reference) const;
  // See DescriptionOf and ResultOf in result.h.
  reports::CauseReport FindingOf(const SearchView& search, const Cause& cause) const;
  reports::Result ResultOfSearch(const SearchView& search,
                                 const std::vector<std::string>& schedules = {},
                                 const std::string& input_file = "") const;
  // The result of a replay in which `run` has repeated the recording of `finding` exactly.
  reports::Result ResultOfRepetition(const RunResult& run, const RunRecord& reference,
                                     reports::CauseReport finding) const;
  // Hides the secrets in a part of the table.
  void Redact(reports::TableDraft& draft) const { Redactor().RedactFields(draft); }
  // The text of a schedule file, and a trigger as a regression stores it.
  std::string TextOfSchedule(schedule::Schedule schedule) const;
  schedule::Trigger RegressionOf(const schedule::Trigger& trigger) const;
  // Returns the texts without those that contain a hidden value.
  std::vector<std::string> WithoutSecrets(std::vector<std::string> texts) const;

  // See SaveReference in evidence.h.
  SavedReference Save(const std::string& schedule_dir, const SearchView& search,
                      const std::string& title, ReferenceLog log) const;

  // It hides only inherited values, which a schedule must be able to expand again.
  const Environment& environment() const { return session_.options().environment; }

 private:
  // Returns the environment that hides the secrets of the runs so far.
  Environment Redactor() const;
  void WarnOfTakenPorts(const RunRecord& run) const;

  Session& session_;
};

}  // namespace try_

#endif  // TRY_RESULTS_OUTPUT_H_
