#include "try/oracles/bookkeeping.h"

#include <algorithm>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/health.h"
#include "try/oracles/state.h"

namespace try_ {
namespace {

// A small Go map has its rarest order in one of eight runs, so four seldom all repeat it.
constexpr uint32_t kOtherSeeds = 4;
// All histories share the idle restarts, so there can be enough to reach a usual limit of retries.
constexpr int kIdleRestarts = 5;

// An object as the reference run and the history leave it.
struct Versions {
  const Object& expected;
  const Object& found;
};

std::optional<Versions> VersionsOf(const Subject& subject, const Comparison& compared) {
  const Object* expected = compared.expected.state->Find(subject);
  const Object* found = compared.stage.state->Find(subject);
  if (expected == nullptr || found == nullptr) return std::nullopt;
  return Versions{*expected, *found};
}

std::optional<Counter> CounterOf(const Difference& one, const Comparison& compared) {
  const std::optional<Versions> versions = VersionsOf(one.object, compared);
  if (!versions || one.kind != Difference::Kind::kField) return std::nullopt;
  return CounterIn(versions->expected, versions->found, one.field);
}

bool AreDated(const Entries& entries) {
  return absl::c_all_of(entries,
                        [](const std::string& entry) { return absl::StrContains(entry, kTime); });
}

// Measures a counter or a log, and returns the rest of the object.
struct Gauge {
  std::function<std::optional<int64_t>(const Object&)> size;
  std::function<Fields(const Object&)> rest;
};

// Returns whether the size always starts at the same value, and then rises by one exactly in the
// updates that change certain other fields. `doubtful` fields do not count as such.
bool CountsChanges(const Gauge& gauge, const std::vector<Update>& updates, const Texts& doubtful) {
  std::set<int64_t> starts;
  Texts uncounted;
  std::vector<std::vector<std::string>> counted;
  for (const Update& update : updates) {
    const std::optional<int64_t> before = update.before ? gauge.size(*update.before) : std::nullopt;
    const std::optional<int64_t> after = gauge.size(*update.after);
    if (!before) {
      if (after) starts.insert(*after);
      continue;
    }
    std::vector<std::string> paths =
        ChangedPaths(gauge.rest(*update.before), gauge.rest(*update.after));
    if (after == before) {
      uncounted.insert(paths.begin(), paths.end());
    } else if (after == *before + 1) {
      counted.push_back(std::move(paths));
    } else {
      return false;
    }
  }
  const auto is_counted = [&](const std::string& path) {
    const auto contains = [&](const std::string& parent) { return IsWithin(path, parent); };
    return !uncounted.contains(path) && absl::c_none_of(doubtful, contains);
  };
  return starts.size() == 1 && absl::c_all_of(counted, [&](const auto& paths) {
           return absl::c_any_of(paths, is_counted);
         });
}

// Returns the paths of the other differences in the object of `place`.
Texts OthersThan(const Place& place, const Differences& differences) {
  Texts paths;
  for (const Difference& one : differences) {
    const Place other = PlaceOf(one, differences);
    if (other.subject == place.subject && !other.path.empty() && other != place)
      paths.insert(other.path);
  }
  return paths;
}

// Returns the entries that were added last, or nothing if an update has removed any.
std::optional<Entries> NewestEntries(const std::vector<Update>& updates, const std::string& path) {
  Entries newest;
  for (const Update& update : updates) {
    const Entries before = update.before ? EntriesIn(*update.before, path) : Entries();
    const Entries after = EntriesIn(*update.after, path);
    if (!Without(before, after).empty()) return std::nullopt;
    if (after != before) newest = Without(after, before);
  }
  return newest;
}

// Returns the text of a field or a list with its fresh values, which tell two versions apart.
std::string ContentAt(const Object& object, const std::string& path) {
  const auto fresh = object.symbols.find(path);
  return ValueAt(object, path) +
         (fresh == object.symbols.end() ? "" : absl::StrJoin(fresh->second, " "));
}

std::optional<Update> LastUpdateOf(const Place& place, const History& history, int64_t step,
                                   SnapshotStore& snapshots) {
  std::optional<Update> last;
  for (const Update& update : UpdatesOf(place.subject, history, step, snapshots)) {
    const std::string before = update.before ? ContentAt(*update.before, place.path) : "";
    if (before != ContentAt(*update.after, place.path)) last = update;
  }
  return last;
}

// Returns the history up to a crash right after the write with this index in its last segment.
History CrashAfter(size_t write, History history) {
  Segment& last = history.back();
  last.writes = write + 1;
  last.converged = absl::c_count_if(last.record->converged, [&](const protocol::Converged& point) {
    return point.writes() <= write;
  });
  last.snapshot = last.record->writes[write].snapshot();
  last.crashed = true;
  return history;
}

// Returns whether `later` has a higher number, further entries or another fresh value.
bool HasMovedOn(const Object* earlier, const Object* later, const std::string& path) {
  if (earlier == nullptr || later == nullptr) return false;
  if (const std::optional<Counter> counter = CounterIn(*earlier, *later, path))
    return NumberIn(*later, *counter).value() > NumberIn(*earlier, *counter).value_or(0);
  if (const Entries entries = EntriesIn(*later, path); !entries.empty()) {
    const Entries old = EntriesIn(*earlier, path);
    return entries.size() > old.size() && Without(old, entries).empty();
  }
  const bool has_same_form = ValueAt(*earlier, path) == ValueAt(*later, path);
  return has_same_form && ContentAt(*earlier, path) != ContentAt(*later, path);
}

// Returns whether the form of a value shows it to be a result, even though it has moved on.
bool IsResult(const Versions& versions, const std::string& path) {
  const auto& [expected, found] = versions;
  if (const std::optional<Counter> counter = CounterIn(expected, found, path)) {
    // A size or an amount from the spec. 0 and 1 would be there by chance.
    const int64_t usual = NumberIn(expected, *counter).value_or(0);
    return usual > 1 && absl::c_any_of(expected.fields, [&](const auto& field) {
             return IsWithin(field.first, "spec") && field.second.text == absl::StrCat(usual);
           });
  }
  if (const Entries entries = EntriesIn(found, path); !entries.empty()) {
    // Members that are listed twice.
    const Entries usual = EntriesIn(expected, path), added = Without(entries, usual);
    const auto is_duplicate = [&](const std::string& entry) { return usual.contains(entry); };
    return absl::c_all_of(added, is_duplicate) && !AreDated(added);
  }
  return absl::StrContains(ContentAt(found, path), "-----BEGIN ");  // A key or a certificate.
}

// Returns whether `one` lies in a structure with a timestamp that the reference run lacks
// altogether, such as the last failure. An item of a list, such as a condition, is none.
bool IsInDatedAddition(const Difference& one, const Versions& versions) {
  if (one.kind != Difference::Kind::kField || absl::StrContains(one.field, '[')) return false;
  const std::string parent = one.field.substr(0, one.field.rfind('.'));
  const bool is_nested = absl::StrContains(parent, '.') && !IsWithin(parent, "metadata");
  return is_nested && ValueAt(versions.expected, parent).empty() &&
         absl::StrContains(ValueAt(versions.found, parent), kTime);
}

bool FailsAWrite(const Fault& fault) {
  using enum Fault::Kind;
  return fault.kind == kLostRequest || fault.kind == kLostResponse ||
         fault.kind == kRejectedWrite || fault.kind == kConflict;
}

// Returns the fault for a restart that meets the same trouble as a run with `fault`.
Fault RepetitionOf(Fault fault) {
  if (FailsAWrite(fault)) {
    fault.write.occurrence = 1;
    return fault;
  }
  const bool affects_reads =
      fault.kind == Fault::Kind::kStaleState || fault.kind == Fault::Kind::kFailedRead;
  return affects_reads ? fault : Fault();
}

}  // namespace

Place PlaceOf(const Difference& one, const Differences& all) {
  // A list whose keys repeat in one run has numbered items there, and keyed ones in the other.
  for (const Difference& other : all) {
    const size_t item = other.field.find("[#");
    const std::string list = other.field.substr(0, item);
    if (other.object == one.object && item != std::string::npos && IsWithin(one.field, list))
      return {one.object, list};
  }
  return {one.object, one.field};
}

// Returns null if the history does not converge after `step`, or lacks the object then.
const Object* Bookkeeping::ObjectAt(const History& history, int64_t step, const Place& place) {
  const Object* object = nullptr;
  for (const Segment& segment : history) {
    for (size_t i = 0; i < segment.converged; ++i) {
      const protocol::Converged& point = segment.record->converged[i];
      if (point.step() == step) object = snapshots_.Get(point.snapshot()).Find(place.subject);
    }
  }
  return object;
}

bool Bookkeeping::IsHealthy(const History& history) const {
  const RunRecord& run = *history.back().record;
  return run.end == RunRecord::End::kConverged &&
         HealthOf(run).problems.size() <= HealthOf(*reference_[0].record).problems.size();
}

// Returns the healthy runs in which the controller sees fewer states, and has another value.
std::vector<History> Bookkeeping::CoarserRuns(const Place& place, const Comparison& compared) {
  const int64_t step = compared.stage.last;
  std::vector<RunRequest> requests = lagging_runs_;
  std::erase_if(requests, [&](const RunRequest& one) { return one.fault.write.step > step; });
  if (step > 0) {  // A fresh install of the current spec.
    const Fault early = {.kind = Fault::Kind::kEarlyStep, .steps = static_cast<uint32_t>(step)};
    requests.push_back({.snapshot = reference_[0].request.snapshot, .fault = early});
  }
  const std::string usual = ValueAt(*ObjectAt(reference_, step, place), place.path);
  std::vector<History> runs;
  for (const RunRequest& request : requests) {
    History run;
    if (!alternatives_.Extend(request, run) || !IsHealthy(run)) continue;
    const Object* object = ObjectAt(run, step, place);
    if (object != nullptr && ValueAt(*object, place.path) != usual) runs.push_back(run);
  }
  return runs;
}

bool Bookkeeping::IsVersion(const Difference& one, const Comparison& compared) {
  const std::optional<Counter> counter = CounterOf(one, compared);
  if (!counter) return false;
  const Place place = {one.object, one.field};
  const Gauge gauge = {[&](const Object& object) { return NumberIn(object, *counter); },
                       [&](const Object& object) { return FieldsWithout(object, *counter); }};
  const auto counts_changes_in = [&](const History& history) {
    std::vector<Update> updates =
        UpdatesOf(one.object, reference_, compared.stage.last, snapshots_);
    for (const Update& update : UpdatesOf(one.object, history, compared.stage.last, snapshots_))
      updates.push_back(update);
    return CountsChanges(gauge, updates, OthersThan(place, compared.differences));
  };
  return counts_changes_in(compared.history) &&
         absl::c_any_of(CoarserRuns(place, compared), counts_changes_in);
}

// The reference run shows what is a copy, and the history must have kept it up to date.
bool Bookkeeping::IsCopyOfVersion(const Difference& one, const Comparison& compared) {
  const std::optional<Counter> copy = CounterOf(one, compared);
  if (!copy) return false;
  const std::vector<Update> updates =
      UpdatesOf(one.object, reference_, compared.stage.last, snapshots_);
  return absl::c_any_of(compared.differences, [&](const Difference& other) {
    const std::optional<Counter> source = CounterOf(other, compared);
    if (!source || (other.object == one.object && other.field == one.field)) return false;
    const auto agree_in = [&](const Snapshot& state) {
      const Object* holder = state.Find(other.object);
      return holder != nullptr &&
             NumberIn(*holder, *source) == NumberIn(*state.Find(one.object), *copy);
    };
    const auto keeps_or_copies = [&](const Update& update) {
      const auto before = update.before ? NumberIn(*update.before, *copy) : std::nullopt;
      return before == NumberIn(*update.after, *copy) || agree_in(*update.state);
    };
    return agree_in(*compared.expected.state) && agree_in(*compared.stage.state) &&
           absl::c_all_of(updates, keeps_or_copies) && IsVersion(other, compared);
  });
}

bool Bookkeeping::IsLog(const Place& place, const Comparison& compared) {
  const std::optional<Versions> versions = VersionsOf(place.subject, compared);
  if (!versions) return false;
  const int64_t step = compared.stage.last;
  const Entries usual = EntriesIn(versions->expected, place.path);
  const Entries found = EntriesIn(versions->found, place.path);
  if (usual.empty() || found.empty()) return false;
  const Gauge gauge = {
      [&](const Object& object) {
        const int64_t size = std::ssize(EntriesIn(object, place.path));
        return size == 0 ? std::nullopt : std::optional(size);
      },
      [&](const Object& object) {
        Fields rest = object.fields;
        std::erase_if(rest, [&](const auto& field) { return IsWithin(field.first, place.path); });
        return rest;
      }};
  const std::vector<Update> usual_updates = UpdatesOf(place.subject, reference_, step, snapshots_);
  const std::optional<Entries> newest = NewestEntries(usual_updates, place.path);
  const auto is_log_in = [&](const History& history) {
    std::vector<Update> updates = UpdatesOf(place.subject, history, step, snapshots_);
    if (!newest || NewestEntries(updates, place.path) != newest) return false;
    updates.insert(updates.end(), usual_updates.begin(), usual_updates.end());
    return AreDated(usual) ||
           CountsChanges(gauge, updates, OthersThan(place, compared.differences));
  };
  if (!is_log_in(compared.history)) return false;
  // An entry may be missing only if a controller that sees fewer states lacks it too.
  Entries missing = Without(usual, found);
  bool varies = false;
  for (const History& run : CoarserRuns(place, compared)) {
    if (!is_log_in(run)) continue;
    varies = true;
    missing = Without(missing, Without(usual, EntriesIn(*ObjectAt(run, step, place), place.path)));
  }
  return varies && (missing.empty() || Without(missing, SkippedInDowntime(place, step)).empty());
}

// Returns the entries that a late restart lacks and a prompt one has, after a crash at the first
// write of each step that gives the built-in controllers work.
Entries Bookkeeping::SkippedInDowntime(const Place& place, int64_t step) {
  const std::vector<WriteRecord>& writes = reference_[0].record->writes;
  std::set<int64_t> steps;
  Entries skipped;
  for (size_t i = 0; i < writes.size() && writes[i].step() <= step; ++i) {
    const bool leaves_work = writes[i].by() == WriteRecord::CONTROLLER && writes[i].changed() &&
                             writes[i].cluster_pending();
    if (!leaves_work || !steps.insert(writes[i].step()).second) continue;
    const auto object_after = [&](const Fault& fault) {
      History run = CrashAfter(i, reference_);
      alternatives_.Extend({.snapshot = run.back().snapshot, .fault = fault}, run);
      return IsHealthy(run) ? ObjectAt(run, step, place) : nullptr;
    };
    const Object* prompt = object_after({});
    const Object* late =
        object_after({.kind = Fault::Kind::kDowntime, .seconds = kDowntimeSeconds});
    if (prompt != nullptr && late != nullptr)
      skipped.merge(Without(EntriesIn(*prompt, place.path), EntriesIn(*late, place.path)));
  }
  return skipped;
}

bool Bookkeeping::IsRevision(const Difference& one, const Comparison& compared) {
  return IsHealthy(compared.history) &&
         (IsVersion(one, compared) || IsCopyOfVersion(one, compared) ||
          IsLog(PlaceOf(one, compared.differences), compared));
}

bool Bookkeeping::IsReordered(const Difference& one, const Comparison& compared) {
  const std::optional<Versions> versions = VersionsOf(one.object, compared);
  if (!versions || !IsHealthy(compared.history)) return false;
  const std::string found = ValueAt(versions->found, one.field);
  const auto has_same_words = [&](const Object& object) {
    return WordsIn(object.Text(one.field)) == WordsIn(versions->found.Text(one.field));
  };
  if (versions->found.Text(one.field).empty() || !has_same_words(versions->expected)) return false;
  const Place place = {one.object, one.field};
  const int64_t step = compared.stage.last;
  const std::optional<Update> update = LastUpdateOf(place, compared.history, step, snapshots_);
  if (!update) return false;
  RunRequest request = compared.history[update->segment].request;
  for (uint32_t i = 0; i < kOtherSeeds; ++i) {
    request.seed += 0x100;  // Beyond those of other experiments.
    History again;
    if (!alternatives_.Extend(request, again)) return false;
    const Object* object = ObjectAt(again, step, place);
    if (object != nullptr && has_same_words(*object) && ValueAt(*object, one.field) != found)
      return true;
  }
  return false;
}

// Compares the reference run, `first`, and its repetitions. `first` has a verdict of its own, so
// only what the repetitions add to its errors is harm.
Bookkeeping::Trend Bookkeeping::Follow(const Probe& probe, const History& first, Repeat repeat,
                                       int repetitions) {
  const auto moves_on = [&](const History& from, const History& to, const Place& place) {
    return HasMovedOn(ObjectAt(from, probe.step, place), ObjectAt(to, probe.step, place),
                      place.path);
  };
  if (!moves_on(reference_, first, probe.place)) return Trend::kSteady;
  const Differences known = probe.judge(first);
  const auto is_known = [&](const Place& place) {
    return absl::c_any_of(known, [&](const auto& one) { return PlaceOf(one, known) == place; });
  };
  History last = first;
  for (int i = 0; i < repetitions; ++i) {
    const std::optional<History> next = repeat(last);
    if (!next || !IsHealthy(*next)) return Trend::kHarmful;
    // A log may be full after that.
    if (i == 0 && !moves_on(first, *next, probe.place)) return Trend::kSteady;
    const Differences errors = probe.judge(*next);
    for (const Difference& error : errors) {
      const Place place = PlaceOf(error, errors);
      const bool may_be_record = error.when.contains(Qualifier::kCumulative);
      const bool is_harmless = may_be_record ? is_known(place) || moves_on(first, *next, place)
                                             : FindAlike(known, error) != nullptr;
      if (!is_harmless) return Trend::kHarmful;
    }
    last = *next;
  }
  return Trend::kMovesOn;
}

// Explains only a value that one of these restarts leaves too.
Bookkeeping::Trend Bookkeeping::AfterIdleRestarts(const Probe& probe, const History& history) {
  const std::string found = ValueAt(*ObjectAt(history, probe.step, probe.place), probe.place.path);
  bool explains = false;
  const auto restart = [&](History run) -> std::optional<History> {
    if (!CutAfter(probe.step, run) || !alternatives_.Extend({.snapshot = run.back().snapshot}, run))
      return std::nullopt;
    const Object* object = ObjectAt(run, probe.step, probe.place);
    explains |= object != nullptr && ValueAt(*object, probe.place.path) == found;
    return run;
  };
  const std::optional<History> first = restart(reference_);
  if (!first) return Trend::kSteady;
  const Trend trend = Follow(probe, *first, restart, kIdleRestarts - 1);
  return trend == Trend::kMovesOn && !explains ? Trend::kSteady : trend;
}

// Fails the history's write once and then twice in one process, which may count in its memory.
Bookkeeping::Trend Bookkeeping::AfterRejections(const Probe& probe, const History& history) {
  if (!FailsAWrite(history[0].request.fault)) return Trend::kSteady;
  RunRequest request = {.snapshot = history[0].request.snapshot,
                        .fault = {.kind = Fault::Kind::kRejectedWrite,
                                  .write = history[0].request.fault.write,
                                  .code = 500,
                                  .rejections = 0}};
  const auto reject_more = [&](const History&) -> std::optional<History> {
    ++request.fault.rejections;
    History run;
    return alternatives_.Extend(request, run) ? std::optional(run) : std::nullopt;
  };
  const std::optional<History> first = reject_more({});
  return first ? Follow(probe, *first, reject_more, 1) : Trend::kSteady;
}

// Crashes the controller once it has stored the value, and restarts it with the same fault.
Bookkeeping::Trend Bookkeeping::AfterOwnFault(const Probe& probe, const History& history) {
  History first = history;
  if (RunRequest request = history[0].request; request.fault.kind == Fault::Kind::kLostResponse) {
    request.fault.kind = Fault::Kind::kLostRequest;  // A write that was stored is not made again.
    first.clear();
    if (!alternatives_.Extend(request, first)) return Trend::kSteady;
  }
  const auto again = [&](const History& run) -> std::optional<History> {
    const std::optional<Update> update = LastUpdateOf(probe.place, run, probe.step, snapshots_);
    if (!update) return run;
    History next = CrashAfter(update->write, {run.begin(), run.begin() + update->segment + 1});
    const RunRequest request = {.snapshot = next.back().snapshot,
                                .fault = RepetitionOf(next.back().request.fault)};
    return alternatives_.Extend(request, next) ? std::optional(next) : std::nullopt;
  };
  return Follow(probe, first, again, 1);
}

bool Bookkeeping::MovesOn(const Difference& one, const Comparison& compared, Judge judge) {
  const Place place = PlaceOf(one, compared.differences);
  const std::optional<Versions> versions = VersionsOf(place.subject, compared);
  const bool has_moved = versions && HasMovedOn(&versions->expected, &versions->found, place.path);
  if (!has_moved || IsResult(*versions, place.path)) return false;
  const History& history = compared.history;
  Probe probe = {place, 0, judge};  // At the first step in which it has moved.
  while (probe.step < compared.stage.last &&
         !HasMovedOn(ObjectAt(reference_, probe.step, place), ObjectAt(history, probe.step, place),
                     place.path)) {
    ++probe.step;
  }
  if (ObjectAt(history, probe.step, place) == nullptr) return false;
  // The experiments that most histories share come first.
  Trend trend = AfterIdleRestarts(probe, history);
  // A fresh value is a process's identity only if a mere restart replaces it.
  if (one.kind == Difference::Kind::kReplaced) return trend == Trend::kMovesOn;
  if (trend == Trend::kSteady) trend = AfterRejections(probe, history);
  if (trend == Trend::kSteady) trend = AfterOwnFault(probe, history);
  return trend == Trend::kMovesOn;
}

bool Bookkeeping::IsCumulative(const Difference& one, const Comparison& compared, Judge judge) {
  const std::optional<Versions> versions = VersionsOf(one.object, compared);
  if (!versions || !IsHealthy(compared.history)) return false;
  if (MovesOn(one, compared, judge)) return true;
  return IsInDatedAddition(one, *versions) &&
         absl::c_any_of(compared.differences, [&](const Difference& other) {
           return other.object == one.object && MovesOn(other, compared, judge);
         });
}

}  // namespace try_
