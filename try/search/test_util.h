// Sets up searches against the scripted controllers of try/testing/fake_sandbox.cc.

#ifndef TRY_SEARCH_TEST_UTIL_H_
#define TRY_SEARCH_TEST_UTIL_H_

#include <string>
#include <vector>

#include "try/search/search.h"

namespace try_ {

inline config::Campaign& CampaignIn(SearchOptions& options) {
  return *options.pool.open.mutable_campaign();
}

inline void AddStep(SearchOptions& options) { CampaignIn(options).add_steps()->set_apply("edit"); }

inline void AddRule(const std::string& field, const std::string& action, SearchOptions& options) {
  config::Rule& rule = *CampaignIn(options).add_rules();
  rule.mutable_match()->add_field(field);
  rule.set_action(action);
  rule.set_reason("Intended.");
}

// Returns `options` with the fake sandbox and one process. `directory` must exist.
inline SearchOptions WithFake(const std::vector<std::string>& command, const std::string& directory,
                              SearchOptions options = {}) {
  options.pool.sandbox = {"try/testing/fake_sandbox"};
  options.pool.directory = directory;
  CampaignIn(options).add_processes()->mutable_command()->Assign(command.begin(), command.end());
  return options;
}

// Opens the search and executes its reference runs.
inline absl::Status Begin(Search& search) {
  const absl::Status status = search.Open();
  return status.ok() ? search.Begin() : status;
}

}  // namespace try_

#endif  // TRY_SEARCH_TEST_UTIL_H_
