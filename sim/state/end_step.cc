// Canonicalizes a World after a step, so that equivalent states have equal keys.

#include <google/protobuf/message.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// ---- Versions ----

api::Key LeaseKey(const Process& process, const std::string& name) {
  return api::Key{api::Kind::kLease, process.configuration->coordination_namespace, name};
}

// Calls `visit(key, version)` for every resourceVersion held outside the store.
template <class Visit>
void ForEachHeld(const World& world, Visit visit) {
  const auto in_stored = [&](const api::AnyStored& stored) {
    if (stored.object != nullptr) visit(api::KeyOf(*stored.object), stored.version);
  };
  for (const Process& process : world.processes) {
    for (const auto& memory : process.memories) {
      for (const auto& [name, lease] : memory->leases) {
        visit(LeaseKey(process, name), lease.version);
      }
    }
    if (process.cache != nullptr) {
      for (const Entry& entry : *process.cache) visit(entry.object->key, entry.version);
    }
    for (const Work& work : process.work) {
      if (work.paused == nullptr) continue;
      for (const api::Response& response : work.paused->responses) {
        in_stored(response.stored);
        for (const api::AnyStored& one : response.list) in_stored(one);
      }
    }
  }
  for (const InFlight& one : world.in_flight) {
    if (one.request.version != 0) visit(one.request.key, one.request.version);
  }
}

// The Rewrite functions replace each held version with `rank(key, version)`, copying shared data
// first.
template <class Rank>
void RewriteMemory(const Process& process, Cow<api::Memory>& memory, Rank rank) {
  const auto& leases = memory->leases;
  const bool changes = std::any_of(leases.begin(), leases.end(), [&](const auto& one) {
    return rank(LeaseKey(process, one.first), one.second.version) != one.second.version;
  });
  if (!changes) return;
  for (auto& [name, lease] : memory.Edit().leases) {
    lease.version = rank(LeaseKey(process, name), lease.version);
  }
}

template <class Rank>
void RewriteCache(Process& process, Rank rank) {
  if (process.cache == nullptr) return;
  std::vector<Entry> next = *process.cache;
  for (Entry& entry : next) entry.version = rank(entry.object->key, entry.version);
  process.cache = std::make_shared<const std::vector<Entry>>(std::move(next));
}

template <class Rank>
std::shared_ptr<const PausedPass> Rewritten(const PausedPass& paused, Rank rank) {
  auto next = std::make_shared<PausedPass>(paused);
  const auto in_stored = [&](api::AnyStored& stored) {
    if (stored.object != nullptr) stored.version = rank(api::KeyOf(*stored.object), stored.version);
  };
  for (api::Response& response : next->responses) {
    in_stored(response.stored);
    for (api::AnyStored& one : response.list) in_stored(one);
  }
  return next;
}

template <class Rank>
void RewriteHeld(World& world, Rank rank) {
  for (Process& process : world.processes) {
    for (auto& memory : process.memories) RewriteMemory(process, memory, rank);
    RewriteCache(process, rank);
    for (Work& work : process.work) {
      if (work.paused != nullptr) work.paused = Rewritten(*work.paused, rank);
    }
  }
  for (InFlight& one : world.in_flight) {
    if (one.request.version != 0) one.request.version = rank(one.request.key, one.request.version);
  }
}

// Only the relative order of versions matters. Kinds covered by admission snapshots are not
// renumbered, because a snapshot's digest includes their versions.
void RenumberVersions(World& world) {
  std::map<api::Key, std::vector<api::Version>> held;
  ForEachHeld(world,
              [&](const api::Key& key, api::Version version) { held[key].push_back(version); });
  for (auto& [key, versions] : held) {
    if (const Entry* entry = world.Find(key); entry != nullptr) versions.push_back(entry->version);
    std::sort(versions.begin(), versions.end());
    versions.erase(std::unique(versions.begin(), versions.end()), versions.end());
  }
  const auto rank = [&](const api::Key& key, api::Version version) -> api::Version {
    if (api::ShapesPods(key.kind)) return version;
    const auto found = held.find(key);
    if (found == held.end()) return 1;
    const auto at = std::lower_bound(found->second.begin(), found->second.end(), version);
    return at - found->second.begin() + 1;
  };
  for (Entry& entry : world.objects) {
    entry.version = rank(entry.object->key, entry.version);
  }
  if (!held.empty()) RewriteHeld(world, rank);
}

// ---- Logs ----

void DropLogsOfGonePods(World& world) {
  std::vector<std::string> gone;
  for (const auto& [uid, log] : world.logs) {
    const auto is_its_pod = [&pod_uid = uid](const Entry& entry) {
      return entry.object->key.kind == api::Kind::kPod &&
             entry.object->As<api::Pod>().metadata().uid() == pod_uid;
    };
    if (std::none_of(world.objects.begin(), world.objects.end(), is_its_pod)) gone.push_back(uid);
  }
  for (const std::string& uid : gone) DropLog(world, uid);
}

// ---- Due ----

void WakePollsIfChanged(World& world) {
  std::optional<base::Hash128> content;
  for (Process& process : world.processes) {
    for (Work& work : process.work) {
      if (work.due.when != Due::When::kParked) continue;
      if (!content.has_value()) content = ContentDigest(world);
      if (work.due.seen != *content) work.due = Due{.when = Due::When::kNow};
    }
  }
}

// The order in which requests were sent does not matter.
void SortInFlight(World& world, const DigestOptions& options) {
  if (world.in_flight.size() < 2) return;
  std::stable_sort(
      world.in_flight.begin(), world.in_flight.end(), [&](const InFlight& a, const InFlight& b) {
        return RequestDigest(a, world.now_ms, options) < RequestDigest(b, world.now_ms, options);
      });
}

}  // namespace

api::Version LargestHeldVersion(const World& world, const api::Key& key) {
  api::Version largest = world.removed_version;
  ForEachHeld(world, [&](const api::Key& of, api::Version version) {
    if (of == key) largest = std::max(largest, version);
  });
  return largest;
}

void EndStep(World& world, const DigestOptions& options) {
  world.removed_version = 0;
  world.acting_user.clear();
  CountInFlightCreates(world);
  ForgetSettled(world, options);
  DropLogsOfGonePods(world);
  if (!options.exact) RenumberVersions(world);
  SortInFlight(world, options);
  WakePollsIfChanged(world);
}

}  // namespace sim
