// Digests of process memory, paused passes and in-flight writes.

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/message_walk.h"
#include "sim/state/world.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

void AbsorbKey(const api::Key& key, base::Hasher& hasher) {
  hasher.Int(static_cast<uint64_t>(key.kind)).Text(key.namespace_).Text(key.name);
}

// ---- Messages that are not stored ----

class Loose {
 public:
  Loose(int64_t now_ms, const DigestOptions& options, base::Hasher& hasher)
      : now_ms_(now_ms), options_(options), hasher_(hasher) {}

  void Message(const Walked& walked) {
    hasher_.Hash(walked.content);
    AbsorbTimes(walked.times, now_ms_, options_.exact, hasher_);
  }
  void Stored(const api::AnyStored& stored, WalkCache& walks) {
    hasher_.Bool(stored.object != nullptr);
    if (stored.object == nullptr) return;
    hasher_.Int(base::Bits(stored.version));
    Message(walks.Of(stored.object));
  }
  void Response(const api::Response& response, WalkCache& walks) {
    const auto& [status, stored, list, bytes, time_ms] = response;
    Status(status);
    Stored(stored, walks);
    hasher_.Int(list.size());
    for (const api::AnyStored& one : list) Stored(one, walks);
    hasher_.Text(bytes);
    // Clock readings are hashed relative to the current time.
    hasher_.Int(base::Bits(time_ms == 0 || options_.exact ? time_ms : time_ms - now_ms_));
  }
  void Request(const api::Request& request) {
    const auto& [verb, key, subresource, body, changed, version, uid, sender, propagation] =
        request;
    hasher_.Int(static_cast<uint64_t>(propagation));
    hasher_.Int(static_cast<uint64_t>(verb))
        .Int(static_cast<uint64_t>(subresource))
        .Int(base::Bits(version))
        .Text(uid)
        .Text(sender)
        .Int(changed.size());
    AbsorbKey(key, hasher_);
    if (body == nullptr) return;
    if (verb != api::Verb::kPatch) return Message(Walk(*body));
    for (const api::FieldPath& path : changed) {
      for (const auto* field : path.fields) hasher_.Int(field->number());
      hasher_.Int(0).Text(path.map_key.value_or(""));
    }
    // A patch sends only its changed fields.
    const std::unique_ptr<google::protobuf::Message> sent(body->New());
    api::ApplyPatch(changed, *body, sent.get());
    Message(Walk(*sent));
  }

 private:
  void Status(const absl::Status& status) {
    hasher_.Int(static_cast<uint64_t>(status.raw_code()));
    if (status.ok()) return;
    hasher_.Text(status.message());
    const std::optional<api::ApiError> error = api::ApiErrorOf(status);
    hasher_.Bool(error.has_value());
    if (error.has_value()) hasher_.Int(base::Bits(error->code)).Text(error->reason);
  }

  int64_t now_ms_;
  const DigestOptions& options_;
  base::Hasher& hasher_;
};

// ---- Memory ----

base::Hash128 ConfigurationDigest(const api::Configuration& configuration) {
  const auto& [state_version, ptah_version, executor_image, protocol_version, controller_image,
               controller_revision, runner_image, builder_revision, plan_chunk_bytes,
               coordination_namespace, user, uploads_results, record_retention_ms] = configuration;
  // Constant within a scenario.
  static_cast<void>(uploads_results);
  static_cast<void>(record_retention_ms);
  return base::Hasher()
      .Int(base::Bits(state_version))
      .Text(ptah_version)
      .Text(executor_image)
      .Int(base::Bits(protocol_version))
      .Text(controller_image)
      .Text(controller_revision)
      .Text(runner_image)
      .Int(base::Bits(builder_revision))
      .Int(base::Bits(plan_chunk_bytes))
      .Text(coordination_namespace)
      .Text(user)
      .Finish();
}

// Hashes how long each Lease has been observed, clamped to its duration. The Lease's timestamps
// only indicate changes, which its version already covers.
void AbsorbMemory(const api::Memory& memory, int64_t monotonic_ms, const DigestOptions& options,
                  base::Hasher& hasher) {
  const auto& [leases, log_failures, absent_jobs] = memory;
  hasher.Int(leases.size());
  for (const auto& [name, observation] : leases) {
    const auto& [version, uid, holder, duration_seconds, acquire_ms, renew_ms, transitions,
                 first_seen_ms] = observation;
    hasher.Text(name).Int(base::Bits(version)).Text(uid).Text(holder);
    hasher.Int(base::Bits(duration_seconds));
    if (options.exact) {
      hasher.Int(base::Bits(acquire_ms)).Int(base::Bits(renew_ms)).Int(base::Bits(first_seen_ms));
      hasher.Int(base::Bits(transitions));
    } else {
      hasher.Int(base::Bits(std::min(monotonic_ms - first_seen_ms, duration_seconds * 1000)));
    }
  }
  hasher.Int(log_failures.size());
  for (const auto& [pod_uid, failure] : log_failures) {
    const auto& [first_failed_ms] = failure;
    hasher.Text(pod_uid);
    hasher.Int(base::Bits(
        options.exact ? first_failed_ms
                      : std::min(monotonic_ms - first_failed_ms, options.log_failure_cap_ms)));
  }
  hasher.Int(absent_jobs.size());
  for (const auto& [resource_uid, absent] : absent_jobs) {
    const auto& [operation_id, first_missed_ms, refused] = absent;
    hasher.Text(resource_uid).Text(operation_id).Bool(refused);
    hasher.Int(base::Bits(
        options.exact ? first_missed_ms
                      : std::min(monotonic_ms - first_missed_ms, api::Timing{}.create_window_ms)));
  }
}

void AbsorbDue(const Due& due, int64_t now_ms, const DigestOptions& options, base::Hasher& hasher) {
  const auto& [when, at_ms, seen] = due;
  // After EndStep this equals ContentDigest(), which the view covers.
  static_cast<void>(seen);
  hasher.Int(static_cast<uint64_t>(when));
  if (when != Due::When::kAt) return;
  hasher.Int(base::Bits(options.exact ? at_ms : std::max<int64_t>(0, at_ms - now_ms)));
}

void AbsorbProcess(const Process& process, int64_t now_ms, const DigestOptions& options,
                   base::Hasher& hasher) {
  const auto& [name, running, configuration, memories, started_ms, wall_offset_ms, works, cache,
               restarts_slowly, is_down] = process;
  if (restarts_slowly) hasher.Bool(is_down);
  hasher.Text(name).Bool(running).Int(base::Bits(wall_offset_ms));
  hasher.Hash(configuration.Digest(ConfigurationDigest));
  if (options.exact) hasher.Int(base::Bits(started_ms));
  for (const auto& memory : memories) AbsorbMemory(*memory, now_ms - started_ms, options, hasher);
  // A deadline that the process has read is not past while its own clock is behind it.
  const int64_t slower_ms = std::min(now_ms, now_ms + wall_offset_ms);
  hasher.Int(works.size());
  for (const Work& work : works) {
    const auto& [resource, due, paused, entry, worker, request] = work;
    // This and the worker follow from the position of the work.
    static_cast<void>(entry);
    if (request != nullptr) hasher.Hash(request->digest);
    AbsorbKey(resource, hasher);
    hasher.Bool(paused != nullptr);
    AbsorbDue(due, now_ms, options, hasher);
    if (paused == nullptr) continue;
    const auto& [responses, monotonic_readings, tokens, walks, progress] = *paused;
    Loose loose(slower_ms, options, hasher);
    hasher.Int(responses.size());
    for (size_t index = 0; index < responses.size(); ++index) {
      if (!std::ranges::binary_search(monotonic_readings, index)) {
        loose.Response(responses[index], *walks);
        continue;
      }
      // This clock has its own origin. The pass compares its memory with the reading, not with now.
      const int64_t read_ms = responses[index].time_ms;
      hasher.Int(base::Bits(now_ms - started_ms - read_ms));
      AbsorbMemory(*memories[worker], read_ms, options, hasher);
    }
    for (const std::string& token : tokens) hasher.Text(token);
  }
  if (cache != nullptr) hasher.Hash(EntriesDigest(*cache, slower_ms, options));
}

// Versions are not in the view, because a client can only compare them with versions that it holds.
// Most are 1 after EndStep.
void AbsorbVersions(const World& world, base::Hasher& hasher) {
  for (size_t i = 0; i < world.objects.size(); ++i) {
    if (world.objects[i].version != 1) hasher.Int(i).Int(base::Bits(world.objects[i].version));
  }
  hasher.Int(base::Bits(world.removed_version));
}

void AbsorbInFlight(const InFlight& one, int64_t now_ms, const DigestOptions& options,
                    base::Hasher& hasher) {
  const auto& [request, admitted, sender_gone] = one;
  hasher.Bool(admitted).Bool(sender_gone);
  Loose(now_ms, options, hasher).Request(request);
}

}  // namespace

base::Hash128 MemoryDigest(const World& world, const DigestOptions& options) {
  base::Hasher hasher;
  hasher.Int(world.processes.size());
  for (const Process& process : world.processes) {
    AbsorbProcess(process, world.now_ms, options, hasher);
  }
  hasher.Int(world.in_flight.size());
  for (const InFlight& one : world.in_flight) {
    AbsorbInFlight(one, world.now_ms, options, hasher);
  }
  for (const auto& [request, reply] : world.exchanges)
    hasher.Hash(request->digest).Int(static_cast<uint64_t>(reply));
  AbsorbVersions(world, hasher);
  return hasher.Finish();
}

base::Hash128 RequestDigest(const InFlight& one, int64_t now_ms, const DigestOptions& options) {
  base::Hasher hasher;
  AbsorbInFlight(one, now_ms, options, hasher);
  return hasher.Finish();
}

}  // namespace sim
