// Goals are named events that a search must reach, such as "phase InSync" or "act suspend". A
// scenario fails if one of its goals is unreachable, so that it cannot pass vacuously.

#ifndef MODEL_SCENARIOS_GOALS_H_
#define MODEL_SCENARIOS_GOALS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "model/checks/verdict.h"
#include "sim/actors.h"

namespace model {

class Scenario;

// Reached when a finished run's log is lost, with or without a termination summary.
inline constexpr char kLogLostSummarized[] = "log lost, summarized";
inline constexpr char kLogLostUnsummarized[] = "log lost, unsummarized";

// Reached when the account of the scenario's last Apply is settled.
inline constexpr char kLastOperation[] = "last operation";

// Reached when a call of an entry point pauses, and when its reply is lost.
inline constexpr char kPauseGoal[] = "pause";
inline constexpr char kLostReplyGoal[] = "lost reply";

// Reached when a manager crashes. Every scenario has crashes, so this is only for a witness.
inline constexpr char kCrashGoal[] = "crash";

// The families present in a scenario, which determine the valid phases and outcomes.
struct GoalFamilies {
  bool schema = true;
  bool migration = true;
};

// Returns the families of the scenario's resources.
GoalFamilies FamiliesOf(const Scenario& scenario);

// Validates a goal name. Returns "" if it is valid for `families`, otherwise the text to follow
// "expected " in an error message.
std::string ExpectedGoal(absl::string_view name, const GoalFamilies& families);

// Assigns the numbers by which the engine identifies goals.
class Goals {
 public:
  // `asked` lists the scenario's goals. Verdicts, windows, excuses and step kinds always have a
  // number; other goals have one only if listed.
  explicit Goals(const std::vector<std::string>& asked);

  uint32_t OfVerdict(Verdict verdict) const;
  uint32_t OfStep(sim::StepKind kind) const;
  // Returns the number of the goal "<kind> <name>", or nullopt if it is not tracked.
  std::optional<uint32_t> OfText(absl::string_view kind, absl::string_view name) const;
  // As above, given the full name.
  std::optional<uint32_t> OfName(absl::string_view name) const;

  // Returns whether any goal is a durable write.
  bool watches_writes() const { return watches_writes_; }

  size_t size() const { return names_.size(); }
  const std::string& NameOf(uint32_t goal) const { return names_[goal]; }
  const std::vector<uint32_t>& asked() const { return asked_; }

 private:
  std::vector<std::string> names_;
  absl::flat_hash_map<std::string, uint32_t> numbers_;  // Never iterated.
  std::vector<uint32_t> asked_;
  bool watches_writes_ = false;
};

// Returns the name used in a "step NAME" goal, such as "lose-log".
absl::string_view StepKindName(sim::StepKind kind);

}  // namespace model

#endif  // MODEL_SCENARIOS_GOALS_H_
