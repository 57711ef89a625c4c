#include "try/oracles/checks/future_times.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "try/oracles/checks/progress.h"

namespace try_ {
namespace {

// A controller may round a time to minutes, or compute it a while before its write.
constexpr int64_t kTimeSlackMs = 60'000;

// Returns when the time was first stored at `place`, unless it was past by then.
std::optional<int64_t> StoredMsOf(const Place& place, int64_t time_ms, const Stage& stage) {
  const auto times = stage.future_times.find(place);
  if (times == stage.future_times.end() || !times->second.contains(time_ms)) return std::nullopt;
  return times->second.at(time_ms);
}

// Returns a text such as "1d12h".
std::string SpanText(absl::Duration span) {
  const int64_t days = absl::IDivDuration(span, absl::Hours(24), &span);
  if (days == 0) return absl::FormatDuration(span);
  return absl::StrCat(days, "d", span == absl::ZeroDuration() ? "" : absl::FormatDuration(span));
}

std::string DistanceText(const Place& place, int64_t time_ms, const Stage& stage) {
  const std::optional<int64_t> stored_ms = StoredMsOf(place, time_ms, stage);
  if (!stored_ms) return "a past time";
  return SpanText(absl::Minutes((time_ms - *stored_ms + 30'000) / 60'000)) + " after its write";
}

// The times of one field in two runs.
struct TimeComparison {
  const Place& place;
  const Stage& expected;
  const Stage& found;
  int64_t slack_ms;

  // A time is counted from a fixed moment, from its write, or from an event in between. So it moves
  // by no more than its write or the end of a step has.
  bool Agree(int64_t usual_ms, int64_t time_ms) const {
    std::vector<int64_t> delays = {0};
    for (const auto& [step, ended_ms] : found.ended_ms) {
      if (expected.ended_ms.contains(step)) delays.push_back(ended_ms - expected.ended_ms.at(step));
    }
    const std::optional<int64_t> usual_write = StoredMsOf(place, usual_ms, expected);
    const std::optional<int64_t> write = StoredMsOf(place, time_ms, found);
    if (usual_write && write) delays.push_back(*write - *usual_write);
    const auto [least, most] = absl::c_minmax_element(delays);
    const int64_t shift_ms = time_ms - usual_ms;
    if (shift_ms >= *least - slack_ms && shift_ms <= *most + slack_ms) return true;
    // A shorter run still awaits a tick of a schedule that the other run has seen pass.
    return usual_write && time_ms <= *usual_write + slack_ms && time_ms >= found.state->time_ms &&
           StoredMsOf(place, time_ms, expected).has_value();
  }

  // Returns a future time of either run that agrees with none of the other, and the nearest of
  // those. The usual one comes first.
  std::optional<std::pair<int64_t, int64_t>> Mismatch(const std::set<int64_t>& usual,
                                                      const std::set<int64_t>& times) const {
    const auto nearest = [](int64_t to_ms, const std::set<int64_t>& all) {
      return *absl::c_min_element(
          all, [&](int64_t a, int64_t b) { return std::abs(a - to_ms) < std::abs(b - to_ms); });
    };
    for (const int64_t time_ms : times) {
      const auto agrees = [&](int64_t usual_ms) { return Agree(usual_ms, time_ms); };
      if (IsFutureTime(place, time_ms, found) && absl::c_none_of(usual, agrees))
        return std::pair(nearest(time_ms, usual), time_ms);
    }
    for (const int64_t usual_ms : usual) {
      const auto agrees = [&](int64_t time_ms) { return Agree(usual_ms, time_ms); };
      if (IsFutureTime(place, usual_ms, expected) && absl::c_none_of(times, agrees))
        return std::pair(usual_ms, nearest(usual_ms, times));
    }
    return std::nullopt;
  }
};

}  // namespace

std::map<Place, std::set<int64_t>> TimesIn(const Snapshot& state) {
  std::map<Place, std::set<int64_t>> all;
  for (const auto& [subject, object] : state.objects) {
    for (const auto& [path, times] : object->times)
      all[{object->family, path}].insert(times.begin(), times.end());
  }
  return all;
}

bool IsFutureTime(const Place& place, int64_t time_ms, const Stage& stage) {
  return time_ms > StoredMsOf(place, time_ms, stage).value_or(time_ms) + kTimeSlackMs;
}

Differences CompareFutureTimes(const Stage& expected, const Stage& found, int64_t horizon_ms,
                               const SnapshotStore& snapshots) {
  if (expected.future_times.empty() && found.future_times.empty()) return {};
  const auto usual_times = TimesIn(*expected.state);
  const Differences periodic = RecurringIn(expected, CheckKind::kKeepsChanging, snapshots);
  Differences differences;
  for (const auto& [place, times] : TimesIn(*found.state)) {
    if (!usual_times.contains(place)) continue;  // The states differ.
    // A fault shifts the phase of a periodic write by up to its period.
    const bool is_periodic = absl::c_any_of(periodic, [&subject = place.subject](const auto& one) {
      return Covers(FamilyOf(one.object), subject);
    });
    const TimeComparison comparison = {place, expected, found,
                                       kTimeSlackMs + (is_periodic ? horizon_ms : 0)};
    const auto mismatch = comparison.Mismatch(usual_times.at(place), times);
    if (!mismatch) continue;
    differences.push_back(
        {.kind = CheckKind::kFutureTime,
         .object = place.subject,
         .field = place.path,
         .found = absl::StrCat(DistanceText(place, mismatch->second, found), ", expected ",
                               DistanceText(place, mismatch->first, expected))});
  }
  return differences;
}

int64_t DelayOfWriteMs(const Place& place, const Stage& expected, const Stage& found) {
  if (!expected.future_times.contains(place) || !found.future_times.contains(place)) return 0;
  const auto last_write_ms = [&](const Stage& stage) {
    int64_t last_ms = 0;
    for (const auto& [time_ms, stored_ms] : stage.future_times.at(place))
      last_ms = std::max(last_ms, stored_ms);
    return last_ms;
  };
  return std::max<int64_t>(0, last_write_ms(found) - last_write_ms(expected));
}

Differences MovedTimes(const Stage& before, const Stage& after) {
  const auto new_times = TimesIn(*after.state);
  Differences moved;
  for (const auto& [place, times] : TimesIn(*before.state)) {
    if (!new_times.contains(place)) continue;
    std::vector<int64_t> lost, gained;
    absl::c_set_difference(times, new_times.at(place), std::back_inserter(lost));
    absl::c_set_difference(new_times.at(place), times, std::back_inserter(gained));
    if (lost.empty() || gained.empty() || !IsFutureTime(place, lost.back(), before)) continue;
    if (lost.back() <= StoredMsOf(place, gained.back(), after).value_or(after.state->time_ms))
      continue;
    const int64_t shift_ms = gained.back() - lost.back();
    moved.push_back({.kind = CheckKind::kMovedByRestart,
                     .object = place.subject,
                     .field = place.path,
                     .found = absl::StrCat("a restart of the idle controller sets it ",
                                           SpanText(absl::Milliseconds(std::abs(shift_ms))),
                                           shift_ms > 0 ? " later" : " earlier"),
                     .step = before.last,
                     .requirement = "A restart alone moves no time that lies in the future."});
  }
  return moved;
}

}  // namespace try_
