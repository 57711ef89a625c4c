// The declaration of a property, and the list of all. Each property is declared in the file that
// checks it, and the site's catalogue is generated from the declarations.
//
// A property's premise is the condition under which it applies. Premises are counted, and a full
// gate fails if that of a property or of one of its hooks never held, since that was only vacuously
// true.
//
// See: docs/internals/design.md#judging-a-run.

#ifndef MODEL_JUDGE_PROPERTIES_H_
#define MODEL_JUDGE_PROPERTIES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace sim {
struct World;
}

namespace model {

enum class Level : uint8_t {
  kGuarantee,   // What users rely on.
  kInvariant,   // How this design achieves it, and any other outcome that a user would notice.
  kConvention,  // A detail, such as a delay or an Event. A change of it is no violation.
};

// How a property is checked: at every step, on the state graph, on a sample of the steps, or by
// unit tests. kTest has no premise count.
enum class PropertyKind : uint8_t { kStep, kRecovery, kComparison, kTest };

// The possible consequence of a violation, most severe first.
enum class Risk : uint8_t {
  kSqlTwice,
  kTwoAtOnce,
  kUnauthorized,
  kHalfApplied,
  kForgotten,
  kMisreported,
  kWrongValue,
  kStuck,
  kNoPause,
  kMistimed,
  kUnforeseen,
  kNone
};

class Findings;
struct CheckContext;
struct PassContext;
struct PassRecord;
struct ResourceContext;
struct StepContext;
struct VerdictContext;

// The entry points to whose calls a hook applies. A forgotten scope raises a false alarm, and skips
// no check.
enum class Scope : uint8_t { kEveryEntry, kReconcilers };

// A check of a property at one kind of moment. Its `Findings` report under that property.
template <class Context>
struct Hook {
  // Implicit, because most hooks are only a function.
  Hook(void (*check)(const Context&, Findings&), Scope only = Scope::kEveryEntry)
      : check(check), only(only) {}

  void (*check)(const Context&, Findings&);
  Scope only;
};
template <class Context>
using Hooks = std::vector<Hook<Context>>;

struct PropertyInfo {
  absl::string_view name;  // "one-job-per-claim".
  Level level;
  PropertyKind kind = PropertyKind::kStep;
  Risk risk = Risk::kNone;
  bool may_stop_sql = false;     // A violation may also stop running SQL.
  absl::string_view definition;  // Reports print it without context.
  absl::string_view check;       // When and how it is checked.
  absl::string_view test = {};   // kTest only: the test file and test names, space-separated.

  Hooks<sim::World> in_state = {};
  Hooks<ResourceContext> of_resource = {};  // For each PtahSchema and PtahMigration of a state.
  Hooks<StepContext> at_step = {};          // Of an actor other than a manager.
  Hooks<VerdictContext> at_verdict = {};
  Hooks<CheckContext> at_request = {};  // For each write request, stored or not.
  Hooks<CheckContext> at_write = {};    // For each stored write.
  Hooks<CheckContext> at_change = {};   // For each stored update of the resource itself.
  Hooks<PassRecord> of_record = {};     // When a pass pauses or ends.
  Hooks<PassContext> after_pass = {};   // When a reconciler has seen an existing resource.
};

// Returns the names of a property's hooks in the order of the members above, such as
// "at_change[1]".
std::vector<std::string> HookNamesOf(const PropertyInfo& info);
// Returns the position among those of `hooks.front()`, where `hooks` is a member of `info`.
size_t FirstHookOf(const PropertyInfo& info, const void* hooks);
// Says to which entry points the property's hooks apply, if some apply only to reconcilers.
std::string ScopeText(const PropertyInfo& info);

// How often the premise of each hook was true, by property and then by hook.
using HookPremises = std::vector<std::vector<uint64_t>>;
HookPremises NoHookPremises();

// An index into Properties().
enum class Property : uint32_t {};

// Returns the guarantees, then the invariants, then the conventions.
const std::vector<PropertyInfo>& Properties();
const PropertyInfo& InfoOf(Property property);
inline Level LevelOf(Property property) { return InfoOf(property).level; }

// Return the property of this name. For any other text, they return nullopt and abort.
std::optional<Property> PropertyByName(absl::string_view name);
Property PropertyNamed(absl::string_view name);

// The properties that the search itself must know.
inline constexpr char kRecoveryEnds[] = "recovery-ends";
inline constexpr char kEveryWriteIsListed[] = "every-write-is-listed";
inline constexpr char kStopLosesNoWrite[] = "stop-loses-no-write";
inline constexpr char kNoSpin[] = "no-spin";
inline constexpr char kMemoryIsLostInACrash[] = "memory-is-lost-in-a-crash";
inline constexpr char kEditedStatesFollowTheRules[] = "edited-states-follow-the-rules";

absl::string_view LevelName(Level level);
absl::string_view PropertyKindName(PropertyKind kind);
// Says what a violation of the property may lead to. Only an open Apply has SQL to stop.
std::string RiskText(const PropertyInfo& info, bool apply_is_open = true);

// How the code departs from a convention.
struct Deviation {
  std::string subject;  // "the delay while waiting for the Job".
  std::string was;      // "5000 ms". Empty stands for "none", here and in `now`.
  std::string now;
  std::string edit;  // "FILE: PLACE", to edit if the change is intended.
  // Only for a new write: its source lines, and the text to paste into `edit`.
  std::vector<std::string> sources = {};
  std::string declaration = {};
  // Only for a what-if script: "NAME: SENTENCE" of its rule.
  std::string rule = {};

  // The search engine carries a finding as one text. It carries no script's.
  std::string Encode() const;
  static Deviation Decode(absl::string_view text);
};

struct NewWrite;

// Returns the deviation from every-write-is-listed that reports `write`.
Deviation DeviationOf(const NewWrite& write);

// The first deviation from each convention that has changed.
using Deviations = std::map<Property, Deviation>;

}  // namespace model

#endif  // MODEL_JUDGE_PROPERTIES_H_
