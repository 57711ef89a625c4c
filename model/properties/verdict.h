// Verdicts: what a pass concludes, read off what it does at the door, and whether it is true.
//
// A verdict is a stored change or a call, never what the code says of itself. Each is judged at the
// instant it lands, for every pass of every process, against the truth.
//
// See: docs/gate/properties.md#verdicts.

#ifndef MODEL_PROPERTIES_VERDICT_H_
#define MODEL_PROPERTIES_VERDICT_H_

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
  kAdopt,   // jobUID recorded of a Job that another pass created.
  kRecord,  // The same by the pass that created it.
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

// Returns the verdict as reports print it, such as "unaccounted".
absl::string_view VerdictName(Verdict verdict);

// A set of verdicts.
class VerdictSet {
 public:
  void Add(Verdict verdict) { bits_ |= uint32_t{1} << static_cast<int>(verdict); }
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

// What a pass makes of what it finds, by what it does first that is a verdict.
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
  // "adopt"; "go on" when the pass only prepares or shows something; "wait" when it stores nothing.
  absl::string_view name() const;
  friend auto operator<=>(const NextVerdict&, const NextVerdict&) = default;

 private:
  static constexpr uint8_t kGoesOn = kVerdictCount;
  static constexpr uint8_t kWaits = kVerdictCount + 1;
  uint8_t number_ = kWaits;
};

struct CheckedVerdict {
  Verdict verdict;
  std::string operation;               // The operation it is about; empty when none is known.
  std::optional<std::string> unsound;  // Why it is not true; nullopt when it is.
  Run::Position position;              // The position of the write.
};

// Returns the verdicts that one write of a manager is, each judged against the truth at its
// instant.
std::vector<CheckedVerdict> VerdictsOf(const SentWrite& write);

}  // namespace model

#endif  // MODEL_PROPERTIES_VERDICT_H_
