#include "try/faults/lists.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// Returns the index of the first write that a fault can hit. One that has not begun hits none.
size_t FirstWriteOf(size_t fault, const RunRecord& run) {
  const protocol::Injection& injection = run.injections.at(fault);
  if (!injection.has_position()) return run.writes.size();
  const bool follows_write = run.request.faults[fault].trigger().moment() == Trigger::AFTER_WRITE;
  return std::max<size_t>(injection.position().writes(), follows_write) - follows_write;
}

}  // namespace

bool IsCrash(const Fault& fault) {
  return fault.action() == kCrash.name || fault.action() == kUpgrade.name;
}

const Fault* FaultThat(bool FaultAction::* trait, const RunRequest& request) {
  const auto found =
      std::ranges::find_if(request.faults, [&](const Fault& one) { return ActionOf(one).*trait; });
  return found == request.faults.end() ? nullptr : &*found;
}

const Fault* ClusterFaultIn(const RunRequest& request) {
  return FaultThat(&FaultAction::fails_cluster, request);
}

const Fault& FaultOfLastProcess(const RunRequest& request) {
  const bool has_one = !request.faults.empty() && !ActionOf(request.faults.back()).stops_controller;
  return has_one ? request.faults.back() : Fault::default_instance();
}

size_t CountStops(const RunRequest& request) {
  return std::ranges::count_if(request.faults,
                               [](const Fault& one) { return ActionOf(one).stops_controller; });
}

size_t CountIndependent(const RunRequest& request) {
  return std::ranges::count_if(request.faults, std::not_fn(IsDependent));
}

bool IsHolder(const Faults& faults, size_t index) {
  return index + 1 < faults.size() &&
         faults[index + 1].trigger().moment() == Trigger::WHILE_HELD_UP;
}

RunRequest With(RunRequest request, const Faults& faults) {
  request.faults.append_range(faults);
  return request;
}

RunRequest RequestUpTo(const RunRecord& run, const Position& position) {
  const auto later = std::ranges::find_if(run.injections, [&](const protocol::Injection& one) {
    return !one.has_position() || !IsUpTo(one.position(), position);
  });
  RunRequest request = run.request;
  request.faults.resize(later - run.injections.begin());
  return request;
}

std::vector<size_t> WritesHitBy(size_t fault, const RunRecord& run) {
  const Faults& faults = run.request.faults;
  const size_t first = FirstWriteOf(fault, run);
  if (first == run.writes.size()) return {};
  if (ActionOf(faults[fault]).stops_controller) {
    if (faults[fault].trigger().moment() != Trigger::AFTER_WRITE) return {};
    return {first};
  }
  const size_t next = fault + (IsHolder(faults, fault) ? 2 : 1);
  size_t end = next < faults.size() ? FirstWriteOf(next, run) : run.writes.size();
  if (next < faults.size() && ActionOf(faults[next]).stops_controller)
    end = WritesUntilRestart(run, std::max<size_t>(end, 1) - 1);
  std::vector<size_t> hit;
  for (size_t at = first; at < end; ++at) {
    if (run.writes[at].faulted()) hit.push_back(at);
  }
  return hit;
}

std::vector<DescribedFault> ClausesOf(const Faults& faults) {
  std::vector<DescribedFault> all;
  for (size_t at = 0; at < faults.size(); ++at) {
    if (IsHolder(faults, at)) {
      all.push_back({at, ClauseOf(faults[at], faults[at + 1])});
      ++at;
      continue;
    }
    all.push_back({at, ClauseOf(faults[at])});
    // A fault at the restart, such as a downtime, implies the new Pod.
    const bool is_explained = at + 1 < faults.size() && IsDependent(faults[at + 1]);
    if (faults[at].replaces_pod() && !is_explained)
      all.back().clause.after += ", and its Pod is replaced";
  }
  return all;
}

std::vector<std::string> FaultsIn(const RunRequest& request) {
  std::vector<std::string> texts;
  if (request.old_version) texts.emplace_back(kOldVersionRuns);
  for (const DescribedFault& one : ClausesOf(request.faults)) texts.push_back(one.clause.Text());
  return texts;
}

std::string Describe(const RunRequest& request) {
  const std::vector<std::string> faults = FaultsIn(request);
  return absl::StrCat(request.walk == 0 ? "" : absl::StrCat("walk ", request.walk, ": "),
                      faults.empty() ? "no faults" : absl::StrJoin(faults, "; then "));
}

}  // namespace try_
