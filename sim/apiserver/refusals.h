// The recorded answers with which the API server refuses a write (refusals.tsv).
//
// See: docs/lifecycle/overview.md#retry-a-rejected-create.

#ifndef SIM_APISERVER_REFUSALS_H_
#define SIM_APISERVER_REFUSALS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"

namespace sim {

// The text of refusals.tsv.
extern const char kRefusalsTable[];

struct RecordedRefusal {
  std::string name;
  bool only_of_creates = false;
  int code = 0;
  std::string content_type;
  bool has_retry_after = false;
  std::string reason;
  std::string message;  // With names in braces.
};

// Returns the rows of the table, in order, and then a webhook's denial with other codes.
const std::vector<RecordedRefusal>& RecordedRefusals();

// Returns the index of the row with this name, which must exist.
uint8_t RefusalNamed(absl::string_view name);

// Returns the error that the manager's client makes of that row's answer to `request`.
absl::Status RefusalError(uint8_t index, const lifecycle::api::Request& request);

}  // namespace sim

#endif  // SIM_APISERVER_REFUSALS_H_
