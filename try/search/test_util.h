// Sets up searches against the scripted controllers of try/testing/fake_sandbox.cc.

#ifndef TRY_SEARCH_TEST_UTIL_H_
#define TRY_SEARCH_TEST_UTIL_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "try/search/executor.h"

namespace try_ {

struct FakeListener final : Listener {
  void OnProgress(Session& session) override { progress(ProgressOf(session)); }
  void OnSuspicion(Session&, const std::string& title) override { suspect(title); }
  void OnBug(const SearchView& search) override { announce(search.exploration.results.at(0)); }
  bool IsOutOfTime() override { return is_out_of_time(); }

  std::function<void(const std::string&)> progress = [](const std::string&) {};
  std::function<void(const std::string&)> suspect = [](const std::string&) {};
  std::function<void(const RunResult&)> announce = [](const RunResult&) {};
  std::function<bool()> is_out_of_time = [] { return false; };
};

struct FakeOptions : SearchOptions {
  std::optional<size_t> runs_max = {};
  uint32_t walks = 0;  // If there are any, they replace the plan.
  FakeListener on = {};
};

inline config::Campaign& CampaignIn(FakeOptions& options) {
  return *options.pool.open.mutable_campaign();
}

inline void AddStep(FakeOptions& options) { CampaignIn(options).add_steps()->set_apply("edit"); }

inline void AddRule(const std::string& field, const std::string& action, FakeOptions& options) {
  config::Rule& rule = *CampaignIn(options).add_rules();
  rule.mutable_match()->add_field(field);
  rule.set_action(action);
  rule.set_reason("Intended.");
}

// Returns `options` with the fake sandbox and one process. `directory` must exist.
inline FakeOptions WithFake(const std::vector<std::string>& command, const std::string& directory,
                            FakeOptions options = {}) {
  options.pool.sandbox = {"try/testing/fake_sandbox"};
  options.pool.directory = directory;
  CampaignIn(options).add_processes()->mutable_command()->Assign(command.begin(), command.end());
  return options;
}

// The phases of one workload, and their values so far.
struct FakeSearch {
  explicit FakeSearch(const FakeOptions& options)
      : listener(options.on),
        session(WithListener(options)),
        runs_max(options.runs_max),
        walks(options.walks) {}

  SearchOptions WithListener(SearchOptions options) {
    options.listener = &listener;
    return options;
  }

  // Opens the session and executes its reference runs.
  absl::Status Begin() {
    const absl::Status status = session.Open();
    reference = status.ok() ? RunReference(session) : Reference{.status = status};
    return reference.status;
  }

  // Returns an executor with the selected runs in its queue.
  Executor Queued() {
    Executor executor(Plan(reference, session), reference, session);
    const Plan& plan = executor.plan();
    executor.Queue(walks > 0 ? SelectWalks(walks, 0, 1, session)
                             : SelectRuns(plan, OrderAlone(plan, runs_max), reference, session));
    return executor;
  }

  void Explore() { exploration = Queued().Finish(); }

  SearchView view() { return {session, reference, exploration}; }

  FakeListener listener;
  Session session;
  std::optional<size_t> runs_max;
  uint32_t walks;
  Reference reference;
  Exploration exploration;
};

}  // namespace try_

#endif  // TRY_SEARCH_TEST_UTIL_H_
