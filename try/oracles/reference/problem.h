// A reason to doubt that the controller did its work in a run. See health.h.

#ifndef TRY_ORACLES_REFERENCE_PROBLEM_H_
#define TRY_ORACLES_REFERENCE_PROBLEM_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "try/state/subject.h"

namespace try_ {

struct Problem {
  enum class Kind : uint8_t {
    kError,    // A panic, a lasting error, an unserved API or a rejected Pod.
    kRefusal,  // A request that RBAC or validation has rejected for a minute, and never accepted.
    // A custom resource that is not ready, untouched or still terminating, or a Pod that cannot
    // start.
    kUnready,
    kUnmet,  // An expectation, a step or a comparison that the user asks for is impossible.
  };
  Kind kind = Kind::kError;
  Subject object = {};       // For kUnready.
  std::string request = {};  // For kRefusal: "VERB RESOURCE[/SUBRESOURCE]".
  std::string text = {};     // One line for the user.
  std::string cause = {};    // For kUnready, the chain of owners down to a stuck object, if any.
  bool lacks_input = false;  // For kUnready, whether it is about a Pod that cannot start.
  bool has_stopped = false;  // For kError, whether it is a logged error that no longer recurs.
  std::string line = {};     // For a logged error, its whole line, which a rule may match too.
};
using Problems = std::vector<Problem>;

void Append(const Problems& more, Problems& problems);

// Sorts by text, object, request and line, and keeps one of the problems that are equal in these.
Problems Sorted(Problems problems);

// Returns UTF-8 `text` without newlines and tabs, and cut off by "..." after `bytes_max`.
std::string OneLine(absl::string_view text, size_t bytes_max = 600);

// Joins the parts of a path such as "shop/a/status", omitting empty ones.
std::string JoinPath(std::initializer_list<absl::string_view> parts);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_PROBLEM_H_
