#include "try/commands/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "reports/render/colour.h"
#include "try/commands/publish.h"
#include "try/results/output.h"
#include "try/results/schedule_file.h"

namespace try_ {
namespace {

// Updates one line on a terminal; otherwise logs a line every minute.
void ShowProgress(const std::string& line) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    winsize size = {};  // A line that wraps could not be replaced.
    const int columns =
        ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
    std::fprintf(stderr, "\r\033[K%.*s", columns - 1, reports::Printable(line).c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(60);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", line.c_str());
}

// Returns the complete schedule of the only cause of a search.
std::string ScheduleOfOnlyBug(const SearchView& search, const TryOptions& options) {
  const Cause& cause = search.exploration.causes.at(0);
  reports::CauseReport finding = Output(search.session).FindingOf(search, cause);
  finding.set_schedule(ScheduleTextOf(search, cause, options));
  AddFindingToSchedule(finding);
  return finding.schedule();
}

}  // namespace

void Progress::OnProgress(Session& session) {
  int64_t others_ms = 0;
  for (Session* other : sessions_) {
    if (other != &session) others_ms += RemainingMs(*other);
  }
  ShowProgress(PrefixOf(session) + ProgressOf(session, others_ms));
}

void Progress::OnSuspicion(Session& session, const std::string& title) {
  ClearProgress();
  Output(session).WarnOnce("unconfirmed: " + title, warned_);
}

// Another workload may have shown the bug.
void Progress::OnBug(const SearchView& search) {
  const RunResult& bug = search.exploration.results.at(0);
  if (absl::c_any_of(bug.roots, [&](const Root& root) { return announced_.contains(root); }))
    return;
  announced_.insert(bug.roots.begin(), bug.roots.end());
  ClearProgress();
  const std::string replay =
      files_ == nullptr ? ""
                        : files_->SaveEarly(ScheduleOfOnlyBug(search, options_), search.session);
  Output(search.session).WarnOfBug(PrefixOf(search.session), bug, replay);
}

bool Progress::IsOutOfTime() {
  return absl::FromChrono(std::chrono::steady_clock::now() - start_) >= options_.time_budget;
}

std::string Progress::PrefixOf(const Session& session) const {
  return names_workloads_ ? session.campaign().name() + ": " : "";
}

void Progress::WarnOnce(const std::string& line) {
  if (!warned_.insert(line).second) return;
  ClearProgress();
  base::Warn(line);
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

}  // namespace try_
