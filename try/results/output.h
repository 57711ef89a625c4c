// Prints about one workload. It hides the inherited values and the Secrets of the session's quoted
// runs, so its callers need not. See: docs/try/findings.md#secrets

#ifndef TRY_RESULTS_OUTPUT_H_
#define TRY_RESULTS_OUTPUT_H_

#include <string>
#include <utility>

#include "try/results/environment.h"
#include "try/search/reference.h"

namespace try_ {

class Output {
 public:
  // `session` must outlive the output.
  Output(Session& session, Environment environment)
      : session_(session), environment_(std::move(environment)) {}

  // Prints one line to standard error.
  void Warn(const std::string& line) const;
  // The same for a message that may include several lines of the controller's output.
  void WarnAtLength(const std::string& message) const;
  // Prints the hosts and ports that the controller could not reach, if any.
  void WarnOfUnreachable(const Reference& reference) const;

  // These print to standard output.
  void Print(const std::string& text) const;
  void PrintHistory(const RunResult& run) const;  // Its timeline and its last output.

  // Returns the environment that hides the secrets of the runs so far, for reports and files.
  Environment Redactor() const;

  // It hides only inherited values, which a schedule must be able to expand again.
  const Environment& environment() const { return environment_; }

 private:
  Session& session_;
  const Environment environment_;
};

}  // namespace try_

#endif  // TRY_RESULTS_OUTPUT_H_
