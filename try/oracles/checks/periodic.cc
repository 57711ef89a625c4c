#include "try/oracles/checks/periodic.h"

#include <algorithm>
#include <optional>
#include <ranges>

#include "absl/strings/str_cat.h"
#include "try/faults/lists.h"
#include "try/oracles/json.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

using Creations = std::vector<const WriteRecord*>;

// Creations that are closer than this belong to one tick of the timer.
constexpr int64_t kTickMs = 2'000;

Creations CreationsOf(const Subject& glob, const RunRecord& run, const SnapshotStore& snapshots) {
  Creations all;
  for (const WriteRecord& write : run.writes) {
    if (write.by() != WriteRecord::CONTROLLER || !IsCreation(write)) continue;
    const Subject object =
        ObjectNamed(snapshots.KindOf(KindOf(write)), write.namespace_(), write.name());
    if (Covers(glob, object) && !snapshots.mask().lasting_objects.contains(object))
      all.push_back(&write);
  }
  return all;
}

// Adds the paths whose values differ. A key that only one object has may itself vary.
void AddVarying(const Fields& one, const Fields& other, Texts& varying) {
  for (const std::string& path : ChangedPaths(one, other)) {
    const bool is_in_both = one.contains(path) && other.contains(path);
    const size_t end = is_in_both ? path.npos : path.find_last_of(".[");
    varying.insert(path.substr(0, std::min(end, path.find("[#"))));
  }
}

Fields StableFields(Fields fields, const Texts& varying) {
  std::erase_if(fields, [&](const auto& field) {
    return IsWithin(field.first, "status") || std::ranges::any_of(varying, [&](const auto& path) {
             return IsWithin(field.first, path);
           });
  });
  return fields;
}

// Counts the creations that follow `first` within `window_ms` and in its step, and itself.
int64_t CountFrom(const WriteRecord& first, int64_t window_ms, const Creations& all) {
  return std::ranges::count_if(all, [&](const WriteRecord* one) {
    return one->step() == first.step() && one->ms() >= first.ms() &&
           one->ms() <= first.ms() + window_ms;
  });
}

int64_t MostWithin(int64_t window_ms, const Creations& all) {
  int64_t most = 0;
  for (const WriteRecord* one : all) most = std::max(most, CountFrom(*one, window_ms, all));
  return most;
}

// Returns the times between the ticks.
std::vector<int64_t> GapsIn(const Creations& all) {
  std::vector<int64_t> gaps;
  for (const auto [earlier, later] : all | std::views::pairwise) {
    if (later->ms() - earlier->ms() > kTickMs) gaps.push_back(later->ms() - earlier->ms());
  }
  return gaps;
}

// Returns how many objects a restart of the idle controller adds to its period.
int64_t SurplusOfRestart(const Creations& all, const RunRecord& restarted) {
  const auto next =
      std::ranges::lower_bound(all, restarted.starts.back().ms(), {}, &WriteRecord::ms);
  const Creations before(all.begin(), next);
  const std::vector<int64_t> gaps = GapsIn(before);
  if (gaps.empty()) return 0;
  const int64_t usual = MostWithin(kTickMs, before), almost_period_ms = gaps.back() * 9 / 10;
  const Creations around(next - std::min(usual, std::ssize(before)), all.end());
  return std::max<int64_t>(0, MostWithin(almost_period_ms, around) - usual);
}

std::optional<Difference> Repetition(const Subject& glob, const Creations& usual,
                                     const RunRecord& run, const SnapshotStore& snapshots,
                                     PeriodicWork::Restarted restarted) {
  const std::vector<int64_t> gaps = GapsIn(usual);
  if (gaps.empty() || run.injections.empty()) return std::nullopt;
  const int64_t window_ms = std::ranges::min(gaps) / 2, expected = MostWithin(window_ms, usual);
  const Creations all = CreationsOf(glob, run, snapshots);
  const int64_t restarts = std::ssize(run.starts) - 1 + run.restarts;
  // After a fault, a late object may come just before the next one that is due. So one full period
  // counts only if it has begun on time, before the fault had an effect.
  const int64_t unaffected_writes = run.injections[0].writes_before_effect();
  const bool is_retry = restarts == 0 && FaultThat(&FaultAction::hides_success, run.request);
  int64_t excused = restarts + std::ssize(run.injections), counted_until_ms = -1;
  for (const WriteRecord* first : all) {
    const int64_t count = CountFrom(*first, window_ms, all);
    if (count <= expected || first->ms() <= counted_until_ms) continue;
    counted_until_ms = first->ms() + window_ms;
    const bool is_on_time = first->faulted() || first - run.writes.data() < unaffected_writes;
    if (!is_on_time && excused-- > 0) continue;
    if (!is_retry) {
      const RunRecord* idle = restarted(first->step());
      if (idle == nullptr) continue;
      const int64_t surplus = SurplusOfRestart(CreationsOf(glob, *idle, snapshots), *idle);
      if (count <= expected + (surplus * std::max<int64_t>(1, restarts))) continue;
    }
    return Difference{.kind = CheckKind::kRepeated,
                      .object = glob,
                      .expected = absl::StrCat(expected),
                      .found = absl::StrCat(count),
                      .step = first->step()};
  }
  return std::nullopt;
}

}  // namespace

PeriodicWork::PeriodicWork(const RunRecord& reference, const std::vector<const RunRecord*>& varied,
                           SnapshotStore& snapshots)
    : reference_(reference), snapshots_(snapshots) {
  for (const Subject& glob : snapshots.mask().periodic_objects) {
    Series& series = series_[glob];
    std::map<int32_t, const Object*> first_of_step;
    std::vector<const RunRecord*> runs = {&reference};
    runs.append_range(varied);
    for (const RunRecord* run : runs) {
      for (const WriteRecord* write : CreationsOf(glob, *run, snapshots)) {
        const Object* object = snapshots.WrittenObject(*write);
        if (object == nullptr) continue;
        const Object* first = first_of_step.emplace(write->step(), object).first->second;
        AddVarying(first->fields, object->fields, series.varying);
      }
    }
    for (const Object* object : first_of_step | std::views::values)
      series.usual.push_back(StableFields(object->fields, series.varying));
  }
}

// A later object may have a later date or hour than any of the reference run.
Differences PeriodicWork::UnequalObjects(const Subject& glob, const RunRecord& run) const {
  const Series& series = series_.at(glob);
  for (const WriteRecord* write : CreationsOf(glob, run, snapshots_)) {
    const Object* object =
        write->ms() <= reference_.ms ? snapshots_.WrittenObject(*write) : nullptr;
    if (object == nullptr || series.usual.empty()) continue;
    const Fields found = StableFields(object->fields, series.varying);
    const Fields& nearest = *std::ranges::min_element(
        series.usual, {}, [&](const Fields& usual) { return ChangedPaths(usual, found).size(); });
    Differences differences;
    for (const std::string& path : ChangedPaths(nearest, found)) {
      const auto text_in = [&](const Fields& fields) {
        return fields.contains(path) ? PrintJson(fields.at(path).text) : "";
      };
      differences.push_back({.object = glob,
                             .field = path,
                             .expected = text_in(nearest),
                             .found = text_in(found),
                             .step = write->step()});
    }
    if (!differences.empty()) return differences;
  }
  return {};
}

Differences PeriodicWork::Check(const RunRecord& run, Restarted restarted) const {
  // The controller then rightly works from another version, or from other objects.
  const bool has_other_input = run.request.old_version ||
                               FaultThat(&FaultAction::edits_children, run.request) != nullptr ||
                               FaultThat(&FaultAction::distorts_state, run.request) != nullptr;
  if (has_other_input || run.request.faults.empty()) return {};
  Differences differences;
  for (const Subject& glob : series_ | std::views::keys) {
    const Creations usual = CreationsOf(glob, reference_, snapshots_);
    if (const auto one = Repetition(glob, usual, run, snapshots_, restarted))
      differences.push_back(*one);
    differences.append_range(UnequalObjects(glob, run));
  }
  return differences;
}

}  // namespace try_
