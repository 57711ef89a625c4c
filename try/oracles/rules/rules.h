// Decides whether a difference fails, warns or is forgiven, by the user's rules and then those of
// default_rules.yaml.

#ifndef TRY_ORACLES_RULES_RULES_H_
#define TRY_ORACLES_RULES_RULES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/rules/injected_fault.h"
#include "try/sandbox/run.h"

namespace try_ {

// What rules can match, apart from the difference itself.
struct Circumstances {
  InjectedFaults faults = {};
  const protocol::Converged* point = nullptr;
  std::set<std::string> ids = {};  // Of the run's roots. They are known only after the other rules.
};

enum class Action : uint8_t { kIgnore, kWarn, kAsk, kFail };

// Returns the action of a rule that has been validated.
Action ActionOf(const config::Rule& rule);

// Returns whether the rule is about a known bug, as opposed to a difference that is always correct.
inline bool IsForKnownBug(const config::Rule& rule) {
  return !rule.match().fault().empty() || !rule.match().id().empty();
}

// Returns whether the difference fits each key of `match`.
bool Matches(const config::Match& match, const Difference& one, const Circumstances& around);

// Returns the rules of default_rules.yaml.
std::vector<config::Rule> DefaultRules();

class Rules {
 public:
  // The default rules follow `own`.
  explicit Rules(std::vector<config::Rule> own = {});

  // Sets the severity and the reason of `difference`, and returns false if it is no finding. If one
  // of the own rules decides, adds its index to `used`, and those of the later ones that would do
  // the same.
  bool Apply(Difference& difference, const Circumstances& circumstances,
             std::set<size_t>& used) const;

  // Returns whether the difference is an error.
  bool Fails(Difference difference, const Circumstances& circumstances) const;

  // Returns whether a rule accepts the difference after any fault.
  bool Accepts(const Difference& difference) const { return !Fails(difference, {}); }

 private:
  std::vector<config::Rule> rules_;
  size_t own_;
};

}  // namespace try_

#endif  // TRY_ORACLES_RULES_RULES_H_
