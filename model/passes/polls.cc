#include "model/passes/polls.h"

#include <algorithm>

namespace model {
namespace {

// Twice the longest Apply window.
constexpr int64_t kLookAheadMs = 48 * 3'600'000;

// Compares one parked poll with the same poll at later times.
class PollSearch {
 public:
  PollSearch(const PassRunner& runner, const sim::World& world, PassId id)
      : runner_(runner), world_(world), id_(id), first_(runner.Record(world, id)) {}

  // Returns the first time up to `last_ms` at which the poll must run, or nullopt.
  std::optional<int64_t> Find(int64_t last_ms) const {
    if (!ActsAt(last_ms)) return HidesATimer() ? std::optional(last_ms) : std::nullopt;
    int64_t idle_ms = world_.now_ms;
    int64_t acts_ms = last_ms;
    int64_t delay_ms = std::max(first_.result->requeue_after_ms.value_or(0), kPollResolutionMs);
    while (acts_ms - idle_ms > kPollResolutionMs) {
      const int64_t half = std::max<int64_t>(1, (acts_ms - idle_ms) / kPollResolutionMs / 2);
      const int64_t at_ms = idle_ms + std::min(delay_ms, half * kPollResolutionMs);
      (ActsAt(at_ms) ? acts_ms : idle_ms) = at_ms;
      delay_ms = std::min(2 * delay_ms, kLookAheadMs);
    }
    return acts_ms;
  }

 private:
  static size_t RejectedWrites(const PassRecord& poll) {
    return std::count_if(poll.writes.begin(), poll.writes.end(),
                         [](const SentWrite& write) { return !write.stored; });
  }

  // Renewing a Lease or a retry time changes only timestamps, and so is not an action. A rejected
  // write is one.
  bool ActsAt(int64_t at_ms) const {
    sim::World later = world_;
    later.now_ms = at_ms;
    const PassRecord poll = runner_.Record(later, id_);
    return poll.writes.size() < first_.writes.size() ||
           RejectedWrites(poll) != RejectedWrites(first_) ||
           poll.result->status.ok() != first_.result->status.ok() ||
           sim::ContentDigest(poll.end) != sim::ContentDigest(world_);
  }

  // A failing pass may not get as far as its in-memory timers. The last retry before the next
  // deadline covers the case that they expire before the failure ends.
  bool HidesATimer() const {
    const sim::Process& process = world_.processes[id_.process];
    const int64_t now_ms = world_.now_ms - process.started_ms;
    if (first_.result->status.ok()) return false;
    for (const auto& [resource, absent] : process.MemoryOf(id_.work)->absent_jobs) {
      if (absent.first_missed_ms == now_ms) return true;
    }
    for (const auto& [pod, failure] : process.MemoryOf(id_.work)->log_failures) {
      if (failure.first_failed_ms == now_ms) return true;
    }
    return false;
  }

  const PassRunner& runner_;
  const sim::World& world_;
  const PassId id_;
  const PassRecord first_;  // The poll at the current time.
};

// A paused pass cannot be run ahead, so its pause may instead outlast every timeout. Returns that
// time, counted from the pass's last clock reading, or nullopt if it has been reached.
std::optional<int64_t> EndOfLongestPause(const sim::World& world) {
  int64_t read_ms = 0;
  for (const sim::Process& process : world.processes) {
    for (const sim::Work& work : process.work) {
      if (!process.running || work.paused == nullptr) continue;
      for (const auto& response : work.paused->responses) {
        read_ms = std::max(read_ms, response.time_ms);
      }
    }
  }
  if (read_ms == 0 || read_ms + kLookAheadMs <= world.now_ms) return std::nullopt;
  return read_ms + kLookAheadMs;
}

}  // namespace

std::vector<PassId> ParkedPolls(const sim::World& world) {
  std::vector<PassId> parked;
  for (size_t process = 0; process < world.processes.size(); ++process) {
    const sim::Process& one = world.processes[process];
    for (size_t work = 0; one.running && work < one.work.size(); ++work) {
      if (one.work[work].due.when == sim::Due::When::kParked && !one.work[work].AwaitsRequests())
        parked.push_back({process, work});
    }
  }
  return parked;
}

std::optional<int64_t> NextPollTimeout(const PassRunner& runner, const sim::World& world,
                                       std::optional<int64_t> limit_ms) {
  std::optional<int64_t> first_ms;
  for (const PassId id : ParkedPolls(world)) {
    const int64_t last_ms =
        first_ms.value_or(limit_ms.value_or(world.now_ms + kLookAheadMs)) - kPollResolutionMs;
    if (last_ms <= world.now_ms) break;
    if (const auto found_ms = PollSearch(runner, world, id).Find(last_ms)) first_ms = found_ms;
  }
  return first_ms || limit_ms ? first_ms : EndOfLongestPause(world);
}

}  // namespace model
