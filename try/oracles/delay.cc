#include "try/oracles/delay.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "try/oracles/state.h"

namespace try_ {

Differences CheckDelay(const Stage& stage, const Outcomes& outcomes) {
  constexpr int64_t kSlackMs = 59'000;  // Clear of common timers, which would make the result vary.
  int64_t usual_ms = 0;
  for (const Outcome& outcome : outcomes) usual_ms = std::max(usual_ms, outcome.delay_ms);
  const int64_t delay_ms = stage.converged->delay_ms();
  if (delay_ms <= 2 * usual_ms + kSlackMs || stage.stalled == nullptr) return {};
  Differences wrong = Compare(*stage.state, *stage.stalled);
  std::erase_if(wrong, [](const Difference& one) { return one.severity != Severity::kError; });
  if (wrong.empty()) return {};
  const Difference& first = *std::min_element(wrong.begin(), wrong.end());
  const std::string more =
      wrong.size() == 1 ? "" : absl::StrCat(" (and ", wrong.size() - 1, " more)");
  return {{.kind = Difference::Kind::kHealsLate,
           .object = first.object,
           .field = first.field,
           .found = absl::StrCat("after ", (delay_ms + 500) / 1000, " s instead of ",
                                 (usual_ms + 500) / 1000, " s; until then ",
                                 first.field.empty() ? "it " : "", Describe(first), more),
           .severity = Severity::kWarning}};
}

}  // namespace try_
