// Tells the user on standard error what the searches of all workloads are doing.

#ifndef TRY_COMMANDS_PROGRESS_H_
#define TRY_COMMANDS_PROGRESS_H_

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "try/commands/options.h"
#include "try/results/evidence.h"
#include "try/search/exploration.h"

namespace try_ {

class Progress final : public Listener {
 public:
  // The time budget starts now. `options` must outlive this object.
  explicit Progress(const TryOptions& options) : options_(options) {}

  void OnProgress(Session& session) override;
  void OnSuspicion(Session& session, const std::string& title) override;
  void OnBug(const SearchView& search) override;
  bool IsOutOfTime() override;

  // From now on, each line about a workload starts with its name.
  void NameWorkloads() { names_workloads_ = true; }
  std::string PrefixOf(const Session& session) const;

  // From now on, each bug is saved there before it is announced.
  void SaveBugsTo(FindingFiles& files) { files_ = &files; }

  // The estimate of the time left includes a session between these two calls.
  void Add(Session& session) { sessions_.push_back(&session); }
  void Remove(Session& session) { std::erase(sessions_, &session); }

  // Prints a line that several workloads may have.
  void WarnOnce(const std::string& line);

 private:
  const TryOptions& options_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  bool names_workloads_ = false;
  FindingFiles* files_ = nullptr;
  std::vector<Session*> sessions_;
  std::set<std::string> warned_;
  Roots announced_;  // Of the bugs of all workloads so far.
};

// Erases the progress line of a terminal.
void ClearProgress();

}  // namespace try_

#endif  // TRY_COMMANDS_PROGRESS_H_
