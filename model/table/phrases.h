// The vocabulary of the durable-write table: facts about a state, actions of a pass, and hazards.
//
// Each phrase is written once, next to the code that recognizes it. None says how the lifecycle
// behaves: the exploration decides where a phrase appears.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef MODEL_TABLE_PHRASES_H_
#define MODEL_TABLE_PHRASES_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "model/passes/pass_record.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model::table {

// Among equally good conditions, the table prefers the earlier fact, so causes come first.
enum class Fact : uint8_t {
  kSchema,
  kDeleting,
  kSuspended,
  kSpecEdited,
  kBindingChanged,
  kTemplateChanged,
  kMarked,
  kExpired,
  kJobExists,
  kJobAltered,
  kNoResult,
  kJobFailed,
  kJobFinished,
  kLeaseHeld,
  kReleaseMatches,
  kLeaseLost,
  kEpochRecorded,

  kRunMayWrite,
  kLeftToExpire,
  kReleasePending,
  kProofPending,
  kUnresolved,
  kOutcomeRecorded,
  kExecutorMayRun,
  kOutcomeUnknown,
  kRetirement,
  kRetiredJob,
  kUidRecorded,
  kTtlSet,
  kSnapshot,
  kProjected,
  kApprovalSpent,
  kClaim,
  kFinalizer,
  kEvidenceGone,
  kSqlMayHaveStarted,
  kJobSucceeds,
};
inline constexpr int kFactCount = static_cast<int>(Fact::kJobSucceeds) + 1;

// A fact or its negation.
struct Literal {
  Fact fact = Fact::kSchema;
  bool value = true;
  friend auto operator<=>(const Literal&, const Literal&) = default;
};

// Returns a clause in lower case, such as "the Job exists".
absl::string_view PhraseOf(Literal literal);

// The value of each fact. A fact about something absent, such as a missing Job, has none.
class Facts {
 public:
  void Set(Fact fact, bool value) {
    known_ |= Bit(fact);
    true_ = value ? true_ | Bit(fact) : true_ & ~Bit(fact);
  }
  bool Has(Literal literal) const {
    return (known_ & Bit(literal.fact)) != 0 && ((true_ & Bit(literal.fact)) != 0) == literal.value;
  }
  // Convert to and from bits indexed by Fact, for a report.
  uint64_t known_bits() const { return known_; }
  uint64_t true_bits() const { return true_; }
  static Facts FromBits(uint64_t known_bits, uint64_t true_bits) {
    Facts facts;
    facts.known_ = known_bits;
    facts.true_ = true_bits;
    return facts;
  }

  friend auto operator<=>(const Facts&, const Facts&) = default;

 private:
  static uint64_t Bit(Fact fact) { return uint64_t{1} << static_cast<int>(fact); }
  static_assert(kFactCount <= 64);
  uint64_t known_ = 0;
  uint64_t true_ = 0;
};

// Returns the facts about `resource`, except kTemplateChanged and kJobSucceeds, which need two
// states.
Facts FactsOf(const sim::World& world, const lifecycle::api::Key& resource);

// Returns those facts just before a write on which the title of a row can depend.
Facts FactsBefore(const SentWrite& sent);

// Returns the name of the deadline that `resource` waits for, such as "`observeAfter`", or "" if it
// has none or its time has come.
std::string DeadlineOf(const sim::World& world, const lifecycle::api::Key& resource);

// Returns a number that identifies the Job template of the running manager.
int64_t TemplateOf(const sim::World& world);

// The effect of one stored write.
struct Action {
  enum class Role : uint8_t {
    kUnnamed,   // Never named: a Lease renewal, the copy before an outcome, a declared write.
    kRoutine,   // Named if every recovery begins with it.
    kNotable,   // Distinguishes one recovery from another.
    kDecisive,  // Ends the description of a recovery.
  };
  Role role = Role::kRoutine;
  std::string phrase;  // "adopts the Job".
  bool records_unknown = false;
  friend auto operator<=>(const Action&, const Action&) = default;
};

// Requires `sent.stored`.
Action ActionOf(const SentWrite& sent);

// Returns `action` as a notable one if it completes one of the `earlier` actions of a recovery.
Action AsSequelOf(const std::vector<Action>& earlier, const Action& action);

// Something that a reader of a row wants ruled out.
enum class Hazard : uint8_t {
  kCreate,
  kApprovalReused,
  kOtherTemplate,
  kOtherProjection,
  kSuccessExpires,
  kBothOrNeither,
  kReleaseForgotten,
  kWorkDuringRetirement,
  kRelease,
};

// Returns the sentence for a hazard that some run has, or that no run has.
absl::string_view SentenceOf(Hazard hazard, bool occurs);

// Returns the hazards of a stored write, as bits indexed by Hazard.
uint32_t HazardsOf(const SentWrite& sent);

// An event other than a stop, a failed write or an approval. A row describes only the runs whose
// disturbances it covers.
enum class Disturbance : uint8_t {
  kNone,
  kKilledPod,
  kDelay,
  kDeletedJob,
  kAnnotatedJob,
  kDeletedLease,
  kEditedSpec,
  kNewTemplate,
  kNewBinding,
  kOutage,  // The clock advances while the process is down.
  kPause,
  kSecondApply,  // The facts describe only one.
  kOther,
};
using Disturbances = std::set<Disturbance>;

// Returns a noun phrase, such as "a killed Pod".
absl::string_view PhraseOf(Disturbance disturbance);

Disturbance DisturbanceOf(const sim::World& before, const sim::WorldStep& step);
Disturbance DisturbanceOf(const PassRecord& record);

// Returns whether a stored write sets status.pendingLockRelease.
bool StagesRelease(const SentWrite& sent);

}  // namespace model::table

#endif  // MODEL_TABLE_PHRASES_H_
