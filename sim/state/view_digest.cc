// The view digest and the state key.
//
// Digests hash fields in a fixed order and never hash a Handle. Times are relative to the current
// time, so shifting a World in time preserves its key. Structured bindings make a new struct member
// a compile error here, so that it cannot be omitted by accident.

#include <algorithm>
#include <string>
#include <vector>

#include "lifecycle/api/kind.h"
#include "lifecycle/api/time_fields.h"
#include "sim/state/names.h"
#include "sim/state/world.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// The oldest approval or acknowledgment wins, so creation order matters even though creation times
// do not.
void AbsorbCreationOrder(const std::vector<Entry>& objects, base::Hasher& hasher) {
  for (const Entry& entry : objects) {
    const StoredObject& object = *entry.object;
    if (!api::CreationOrderMatters(object.key.kind)) continue;
    uint64_t older = 0;
    for (const Entry& other : objects) {
      if (other.object->key.kind == object.key.kind &&
          other.object->created_ms < object.created_ms) {
        ++older;
      }
    }
    hasher.Int(older);
  }
}

void AbsorbObjects(const std::vector<Entry>& objects, base::Hasher& hasher) {
  hasher.Int(objects.size());
  for (const Entry& entry : objects) hasher.Hash(entry.object->content);
  AbsorbCreationOrder(objects, hasher);
}

// Hashes the objects, ignoring the attempt number of a retry that has not started.
void AbsorbStore(const World& world, const DigestOptions& options, base::Hasher& hasher) {
  hasher.Int(world.objects.size());
  for (const Entry& entry : world.objects) {
    const bool any_attempt = !options.exact && NameOfNextAttempt(world, entry) != nullptr;
    hasher.Hash(any_attempt ? *entry.object->content_of_any_attempt : entry.object->content);
  }
  AbsorbCreationOrder(world.objects, hasher);
}

// A stored deadline is past only once it is past by every clock.
int64_t SlowestClockMs(const World& world) {
  int64_t slowest_ms = world.now_ms;
  for (const Process& process : world.processes)
    slowest_ms = std::min(slowest_ms, world.now_ms + process.wall_offset_ms);
  return slowest_ms;
}

void AbsorbObjectTimes(const std::vector<Entry>& objects, int64_t now_ms,
                       const DigestOptions& options, base::Hasher& hasher) {
  for (const Entry& entry : objects) {
    if (entry.object->times_matter || options.exact) {
      AbsorbTimes(entry.object->times, now_ms, options.exact, hasher);
    }
  }
}

void AbsorbLogs(const World& world, base::Hasher& hasher) {
  hasher.Int(world.logs.size());
  world.logs.ForEachDigest(
      [](const std::string& pod_uid, const PodLog& log) {
        const auto& [text, content, lost, unreadable, faulted] = log;
        static_cast<void>(faulted);
        base::Hasher hasher;
        hasher.Text(pod_uid).Bool(lost).Bool(unreadable);
        // The content of an unreadable log is not observable.
        if (!unreadable) hasher.Bool(text != nullptr).Hash(content);
        return hasher.Finish();
      },
      [&](const base::Hash128& digest, const PodLog&) { hasher.Hash(digest); });
}

}  // namespace

base::Hash128 ContentDigest(const World& world) {
  base::Hasher hasher;
  AbsorbObjects(world.objects, hasher);
  AbsorbLogs(world, hasher);
  return hasher.Finish();
}

base::Hash128 ViewDigest(const World& world, const DigestOptions& options) {
  base::Hasher hasher;
  AbsorbStore(world, options, hasher);
  AbsorbLogs(world, hasher);
  AbsorbObjectTimes(world.objects, SlowestClockMs(world), options, hasher);
  if (options.exact) hasher.Int(static_cast<uint64_t>(world.now_ms));
  return hasher.Finish();
}

base::Hash128 EntriesDigest(const std::vector<Entry>& entries, int64_t now_ms,
                            const DigestOptions& options) {
  base::Hasher hasher;
  AbsorbObjects(entries, hasher);
  AbsorbObjectTimes(entries, now_ms, options, hasher);
  for (const Entry& entry : entries) hasher.Int(static_cast<uint64_t>(entry.version));
  return hasher.Finish();
}

base::Hash128 StateKey(const World& world, const DigestOptions& options) {
  // Add any new member to one of the three digests. removed_version and acting_user are unset
  // between steps.
  [[maybe_unused]] const auto& [now_ms, objects, logs, removed_version] =
      static_cast<const Cluster&>(world);
  [[maybe_unused]] const auto& [in_flight, runs, processes, rivals, person, truth, acting_user,
                                exchanges] = static_cast<const Environment&>(world);
  return base::Hasher()
      .Hash(ViewDigest(world, options))
      .Hash(MemoryDigest(world, options))
      .Hash(TruthDigest(world, options))
      .Finish();
}

}  // namespace sim
