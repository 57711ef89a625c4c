// Parses and validates what-if scripts. what_if.h runs them.
//
// See: docs/gate/extending.md#what-if-scripts.

#ifndef MODEL_CHECKS_SAMPLED_SCRIPT_H_
#define MODEL_CHECKS_SAMPLED_SCRIPT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/timing.h"
#include "model/checks/sampled/field_path.h"

namespace model {
class Scenario;
}

namespace model::sampled {

// How deeply shorthands may nest.
inline constexpr int kShorthandDepthMax = 8;

// Splits at the first occurrence of `separator`. The second part is empty if there is none.
std::pair<std::string, std::string> SplitOnce(absl::string_view text, const char* separator = " ");

// The functions below return InvalidArgument for a text that does not parse.

absl::StatusOr<int64_t> NumberIn(const std::string& text);

// Returns a field of `timing` in seconds. `name` is without the unit: "frame_window".
absl::StatusOr<int64_t> SecondsOf(const lifecycle::api::Timing& timing, const std::string& name);

// Returns one script for each alternative of `script`, which follows the statements in `given`. All
// groups "<a|b>" advance together, and "<>" repeats the first.
absl::StatusOr<std::vector<std::string>> AlternativesOf(const std::string& given,
                                                        const std::string& script);

// Replaces each "$(EXPRESSION)" with its value, from the inside out.
absl::StatusOr<std::string> Expand(
    std::string text, absl::FunctionRef<absl::StatusOr<std::string>(const std::string&)> evaluate);

// A statement that contains no other, and no expression.
struct Statement {
  enum class Kind { kPass, kStart, kReview, kReseal, kWait, kFail, kDeploy, kEdit, kCheck };
  Kind kind = Kind::kPass;
  bool fails = false;  // The pass, the start or the review must fail.
  int64_t number = 0;  // The seconds to wait, or the code of the error.
  std::string path = {};
  FieldEdit edit = FieldEdit::kSet;
  std::string test = {};  // "==", "!=", "~", "has" or "no".
  // The operand, the verb of the review, the release, or the reason and message of the error.
  std::string value = {};
};
absl::StatusOr<Statement> ParseStatement(const std::string& text);

// Checks everything that does not depend on the code under test: statements, kinds, fields, values
// and requests. The error quotes the statement.
absl::Status ValidateScript(const Scenario& scenario, const std::string& given,
                            const std::string& script);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_SCRIPT_H_
