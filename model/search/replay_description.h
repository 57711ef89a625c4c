// Describes a replayed path: its timeline, the properties that it violates, and a hang after it.
//
// `gate` and `replay` share this code, so that both describe a path identically.

#ifndef MODEL_SEARCH_REPLAY_DESCRIPTION_H_
#define MODEL_SEARCH_REPLAY_DESCRIPTION_H_

#include <optional>
#include <set>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/key.h"
#include "engine/replay.h"
#include "engine/timeline.pb.h"
#include "model/judge/properties.h"
#include "model/search/lost_writes.h"
#include "model/search/short_names.h"
#include "model/search/system.h"

namespace model {

// Parses the property from a schedule's `violates` field, "unmarked-apply-has-no-job: ...".
std::optional<Property> ViolatedBy(absl::string_view violates);

struct ReplayDescription {
  engine::Timeline timeline;
  std::vector<Property> violated;  // In order of first occurrence.
  Deviations deviations;
  ShortNames names;  // Of all its states. The timeline does not use them yet.
  // The steps after those of the path, and the number of the first.
  engine::Replayed<sim::World> continuation;
  int continuation_from = 0;
};

// What is known about the futures without faults. Similar paths soon reach equal states.
struct KnownFutures {
  std::set<engine::Key128> recovering;  // See Walk::RunQuietPhase().
  std::set<engine::Key128> without_lasso;
  std::optional<LostWrites> lost_writes;  // It remembers where runs come to rest.
};

// `claimed` is the property that the path was saved for. If its steps do not violate it, the
// description goes on without faults. Calls may share `futures` if their `system` and `claimed`
// are the same.
ReplayDescription DescribeReplay(OperatorSystem& system,
                                 const engine::Replayed<sim::World>& replayed,
                                 std::optional<Property> claimed, KnownFutures& futures);

// Fills the fields of each step that only detailed replays show.
void AddDetails(OperatorSystem& system, const engine::Replayed<sim::World>& replayed,
                engine::Timeline& timeline);

}  // namespace model

#endif  // MODEL_SEARCH_REPLAY_DESCRIPTION_H_
