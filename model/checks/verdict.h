// Derives a controller's verdicts from its writes and checks them against the ground truth.
//
// A verdict is the conclusion that a write implies. For example, creating a Job implies that it is
// safe to dispatch. The verdict is sound if that conclusion is true at the time of the write.

#ifndef MODEL_CHECKS_VERDICT_H_
#define MODEL_CHECKS_VERDICT_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/passes/pass.h"
#include "sim/state/world.h"

namespace model {

enum class Verdict : uint8_t {
  kDispatch,
  kDispatchReadOnly,
  kWithdraw,
  kAdopt,
  kRecord,
  kAccounted,
  kPartial,
  kUnaccounted,
  kRetry,
  kDiscard,
  kStageRelease,
  kRelease,
  kTakeOver,
  kAttribute,
  kSettleSchema,
  kSettleMigration,
  kAcknowledge,
  kRestore,
  kFinalizerOff,
};
inline constexpr int kVerdictCount = 19;

struct VerdictInfo {
  absl::string_view name;
  absl::string_view write;     // The write that implies it, as a verb phrase.
  absl::string_view sound_if;  // Its condition on the ground truth.
};

const VerdictInfo& InfoOf(Verdict verdict);

// Returns the verdict as reports print it, such as "unaccounted".
absl::string_view VerdictName(Verdict verdict);

// A set of verdicts.
class VerdictSet {
 public:
  void Add(Verdict verdict) { bits_ |= uint32_t{1} << static_cast<int>(verdict); }
  void Remove(Verdict verdict) { bits_ &= ~(uint32_t{1} << static_cast<int>(verdict)); }
  bool Has(Verdict verdict) const { return (bits_ >> static_cast<int>(verdict) & 1) != 0; }
  bool empty() const { return bits_ == 0; }
  uint32_t bits() const { return bits_; }
  VerdictSet& operator|=(VerdictSet other) {
    bits_ |= other.bits_;
    return *this;
  }
  friend bool operator==(const VerdictSet&, const VerdictSet&) = default;
  friend auto operator<=>(const VerdictSet&, const VerdictSet&) = default;

 private:
  uint32_t bits_ = 0;
};

// Summarizes a pass by its first verdict, for the durable-write table.
class NextVerdict {
 public:
  NextVerdict() = default;
  void Add(Verdict verdict) {
    if (number_ < kGoesOn) return;
    number_ = static_cast<uint8_t>(verdict);
  }
  void AddWrite() {
    if (number_ > kGoesOn) number_ = kGoesOn;
  }
  // Returns the first verdict's name. Without one, returns "go on" if the pass stored a write and
  // "wait" otherwise.
  absl::string_view name() const;
  friend auto operator<=>(const NextVerdict&, const NextVerdict&) = default;

 private:
  static constexpr uint8_t kGoesOn = kVerdictCount;
  static constexpr uint8_t kWaits = kVerdictCount + 1;
  uint8_t number_ = kWaits;
};

struct CheckedVerdict {
  Verdict verdict;
  std::string operation;               // The operation ID; empty if unknown.
  std::optional<std::string> unsound;  // Why the verdict is false; nullopt if it is sound.
  engine::Run::Position position;      // The position of the write.
  absl::string_view clause = {};       // The part that fails, if it has a name.
};

// Returns the verdicts that `write` implies, each checked against `write.world_before`.
std::vector<CheckedVerdict> VerdictsOf(const SentWrite& write);

// Returns the verdicts of all its writes.
VerdictSet VerdictsOfPass(const PassRecord& record);

// One verdict of a write, as its checks see it.
struct VerdictContext {
  const CheckedVerdict& checked;
  const SentWrite& write;
  bool is_fault_free;  // No fault precedes the write, not even the crash of a probe.
};

}  // namespace model

#endif  // MODEL_CHECKS_VERDICT_H_
