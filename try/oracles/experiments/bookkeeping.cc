#include "try/oracles/experiments/bookkeeping.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <ranges>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/faults/actions.h"
#include "try/faults/lists.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/reference/health.h"

namespace try_ {
namespace {

// A small Go map has its rarest order in one of eight runs, so four seldom all repeat it.
constexpr uint32_t kOtherSeeds = 4;
// All histories share the idle restarts, so there can be enough to reach a usual limit of retries.
constexpr int kIdleRestarts = 5;

// An object as the reference run and the run leave it.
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
  if (!versions || one.kind != CheckKind::kField) return std::nullopt;
  return CounterIn(versions->expected, versions->found, one.field);
}

bool IsDated(const std::string& value) { return absl::StrContains(value, kTime); }

bool AreDated(const Entries& entries) { return absl::c_all_of(entries, IsDated); }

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

// What the updates of an object have added to a list.
struct Log {
  Entries all;      // Also those that it has dropped since.
  Entries newest;   // Of the last update that added any.
  size_t size = 0;  // In the end.

  // Whether it has dropped entries at a size that `other` exceeds, and so not for lack of room.
  bool DropsSoonerThan(const Log& other) const { return size < all.size() && size < other.size; }
};

// Returns nothing if an update removes entries, other than the oldest ones to make room.
std::optional<Log> ReadLog(const std::vector<Update>& updates, const std::string& path) {
  Log log;
  std::deque<Entries> batches;  // The entries that remain of each update, oldest first.
  for (const Update& update : updates) {
    const Entries before = update.before ? EntriesIn(*update.before, path) : Entries();
    const Entries after = EntriesIn(*update.after, path);
    if (after.size() < before.size()) return std::nullopt;
    if (update.before == nullptr) {
      batches.clear();
      log = {};
    }
    log.size = after.size();
    for (Entries dropped = Without(before, after); !dropped.empty();) {
      if (batches.empty()) return std::nullopt;
      Entries kept = Without(batches.front(), dropped);
      dropped = Without(dropped, batches.front());
      if (!kept.empty() && !dropped.empty()) return std::nullopt;
      batches.pop_front();
      if (!kept.empty()) batches.push_front(std::move(kept));
    }
    if (after == before) continue;
    log.newest = Without(after, before);
    log.all.insert(log.newest.begin(), log.newest.end());
    batches.push_back(log.newest);
  }
  return log;
}

// Returns whether the built-in controllers go on before a restarted controller can act, because it
// is down or waits for its lock.
bool StartsLate(const protocol::Start& restart, const RunRecord& run, int64_t step) {
  const size_t first = restart.position().writes();
  bool has_cluster_moved = false;
  for (size_t i = first; i < WritesUntilRestart(run, first); ++i) {
    const WriteRecord& write = run.writes[i];
    if (!write.changed()) continue;
    if (write.election()) return has_cluster_moved;
    if (write.by() != WriteRecord::CLUSTER || write.step() > step) break;
    has_cluster_moved = true;
  }
  const Faults begun = RequestUpTo(run, restart.position()).faults;
  return has_cluster_moved && !begun.empty() && ActionOf(begun.back()).delays_start;
}

bool MissesStates(const RunRecord& run, int64_t step) {
  return std::ranges::any_of(run.starts | std::views::drop(1), [&](const protocol::Start& restart) {
    return StartsLate(restart, run, step);
  });
}

// Returns the text of a field or a list with its fresh values, which tell two versions apart.
std::string ContentAt(const Object& object, const std::string& path) {
  const auto fresh = object.symbols.find(path);
  return ValueAt(object, path) +
         (fresh == object.symbols.end() ? "" : absl::StrJoin(fresh->second, " "));
}

std::optional<Update> LastUpdateOf(const Place& place, const RunRecord& run, int64_t step,
                                   SnapshotStore& snapshots) {
  std::optional<Update> last;
  for (const Update& update : UpdatesOf(place.subject, run, step, snapshots)) {
    const std::string before = update.before ? ContentAt(*update.before, place.path) : "";
    if (before != ContentAt(*update.after, place.path)) last = update;
  }
  return last;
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

// Returns the path of the field or structure around `one` that the reference run lacks altogether,
// such as the last failure. An item of a list, such as a condition, is none.
std::optional<std::string> AdditionAround(const Difference& one, const Versions& versions) {
  if (one.kind != CheckKind::kField || absl::StrContains(one.field, '[')) return std::nullopt;
  const std::string parent = one.field.substr(0, one.field.rfind('.'));
  const bool is_nested = absl::StrContains(parent, '.') && !IsWithin(parent, "metadata");
  if (is_nested && ValueAt(versions.expected, parent).empty()) return parent;
  if (versions.expected.Text(one.field).empty()) return one.field;
  return std::nullopt;
}

bool IsAlike(const WriteTarget& target, const WriteRecord& write) {
  return target.verb() == write.verb() && target.group() == write.group() &&
         target.kind() == write.kind() && target.subresource() == write.subresource();
}

// Returns the controller's first write that fails, or null.
const WriteRecord* FirstFailedWrite(const RunRecord& run) {
  constexpr int64_t kBadRequest = 400;
  for (const WriteRecord& write : run.writes) {
    const bool is_own = write.by() == WriteRecord::CONTROLLER && !write.election();
    if (is_own && write.code() >= kBadRequest) return &write;
  }
  return nullptr;
}

// Returns the faults for a restart that meets the same trouble as a process with `fault`.
Faults RepetitionOf(Fault fault) {
  const FaultAction& action = ActionOf(fault);
  if (action.fails_write && fault.call().empty()) {
    fault.mutable_trigger()->mutable_write()->set_occurrence(1);
  } else if (action.serves_old_state || action.fails_reads || action.fails_write) {
    fault.mutable_trigger()->set_moment(Trigger::AT_RESTART);
  } else {
    return {};
  }
  return {fault};
}

// Returns the fault that the controller's first process has, or an empty one.
const Fault& FirstFaultOf(const RunRecord& run) {
  const Faults& faults = run.request.faults;
  return faults.empty() || IsHolder(faults, 0) ? Fault::default_instance() : faults[0];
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

// Returns null if the run does not converge after `step`, or lacks the object then.
const Object* Bookkeeping::ObjectAt(const RunRecord& run, int64_t step, const Place& place) {
  const Snapshot* state = StateAfter(step, run, snapshots_);
  return state == nullptr ? nullptr : state->Find(place.subject);
}

bool Bookkeeping::IsHealthy(const RunRecord& run) const {
  return run.end == RunRecord::End::kConverged &&
         HealthOf(run).problems.size() <= HealthOf(reference_).problems.size();
}

// Returns the healthy runs in which the controller sees fewer states, and has another value.
std::vector<const RunRecord*> Bookkeeping::CoarserRuns(const Place& place,
                                                       const Comparison& compared) {
  const int64_t step = compared.stage.last;
  if (MissesStates(compared.run, step)) return {&compared.run};
  std::vector<RunRequest> requests = lagging_runs_;
  std::erase_if(requests, [&](const RunRequest& one) { return StepOf(one.faults[0]) > step; });
  if (step > 0) {  // A fresh install of the current spec.
    const Fault early = StepsBeforeStart(static_cast<uint32_t>(step));
    requests.push_back({.faults = {early}});
  }
  const std::string usual = ValueAt(*ObjectAt(reference_, step, place), place.path);
  std::vector<const RunRecord*> runs;
  for (const RunRequest& request : requests) {
    const RunRecord* run = alternatives_.Converging(request);
    if (run == nullptr || !IsHealthy(*run)) continue;
    const Object* object = ObjectAt(*run, step, place);
    if (object != nullptr && ValueAt(*object, place.path) != usual) runs.push_back(run);
  }
  return runs;
}

bool Bookkeeping::IsVersion(const Difference& one, const Comparison& compared) {
  const std::optional<Counter> counter = CounterOf(one, compared);
  if (!counter || !NumberIn(*compared.expected.state->Find(one.object), *counter)) return false;
  const Place place = {one.object, one.field};
  const Gauge gauge = {[&](const Object& object) { return NumberIn(object, *counter); },
                       [&](const Object& object) { return FieldsWithout(object, *counter); }};
  const auto counts_changes_in = [&](const RunRecord& run) {
    std::vector<Update> updates =
        UpdatesOf(one.object, reference_, compared.stage.last, snapshots_);
    for (const Update& update : UpdatesOf(one.object, run, compared.stage.last, snapshots_))
      updates.push_back(update);
    return CountsChanges(gauge, updates, OthersThan(place, compared.differences));
  };
  return counts_changes_in(compared.run) &&
         absl::c_any_of(CoarserRuns(place, compared),
                        [&](const RunRecord* run) { return counts_changes_in(*run); });
}

// The reference run shows what is a copy, and the run must have kept it up to date.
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
  if (usual.empty() || EntriesIn(versions->found, place.path).empty()) return false;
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
  const std::optional<Log> expected = ReadLog(usual_updates, place.path);
  if (!expected) return false;
  // Returns nothing unless the list is a log with the right newest entry.
  const auto entries_skipped_in = [&](const RunRecord& run) -> std::optional<Entries> {
    std::vector<Update> updates = UpdatesOf(place.subject, run, step, snapshots_);
    const std::optional<Log> log = ReadLog(updates, place.path);
    if (!log || log->newest != expected->newest) return std::nullopt;
    if (log->DropsSoonerThan(*expected) || expected->DropsSoonerThan(*log)) return std::nullopt;
    updates.insert(updates.end(), usual_updates.begin(), usual_updates.end());
    const bool is_log =
        AreDated(usual) || CountsChanges(gauge, updates, OthersThan(place, compared.differences));
    return is_log ? std::optional(Without(expected->all, log->all)) : std::nullopt;
  };
  std::optional<Entries> missing = entries_skipped_in(compared.run);
  if (!missing) return false;
  // An entry may be missing only if a controller that sees fewer states lacks it too.
  bool varies = false;
  for (const RunRecord* run : CoarserRuns(place, compared)) {
    const std::optional<Entries> skipped = entries_skipped_in(*run);
    if (!skipped) continue;
    varies = true;
    missing = Without(*missing, *skipped);
  }
  return varies && missing->empty();
}

// A number that runs without faults disagree on is what the controller happened to see last. One
// that was down has seen another one again, or a zero, which may be omitted.
bool Bookkeeping::IsLastSighting(const Place& place, const Comparison& compared) {
  const int64_t step = compared.stage.last;
  const Object* usual = ObjectAt(reference_, step, place);
  if (usual == nullptr || !MissesStates(compared.run, step)) return false;
  const std::string text = usual->Text(place.path);
  if (text.empty() || !absl::c_all_of(text, absl::ascii_isdigit)) return false;
  const Permitted orders = alternatives_.Orders(reference_);
  return absl::c_any_of(orders.runs, [&](const RunRecord* run) {
    const Object* other = ObjectAt(*run, step, place);
    return other != nullptr && ValueAt(*other, place.path) != ValueAt(*usual, place.path);
  });
}

bool Bookkeeping::IsRevision(const Difference& one, const Comparison& compared) {
  const Place place = PlaceOf(one, compared.differences);
  return IsHealthy(compared.run) &&
         (IsVersion(one, compared) || IsCopyOfVersion(one, compared) || IsLog(place, compared) ||
          (IsInStatus(one) && IsLastSighting(place, compared)));
}

bool Bookkeeping::IsReordered(const Difference& one, const Comparison& compared) {
  const std::optional<Versions> versions = VersionsOf(one.object, compared);
  if (!versions || !IsHealthy(compared.run)) return false;
  const std::string found = ValueAt(versions->found, one.field);
  const auto has_same_words = [&](const Object& object) {
    return WordsIn(object.Text(one.field)) == WordsIn(versions->found.Text(one.field));
  };
  if (versions->found.Text(one.field).empty() || !has_same_words(versions->expected)) return false;
  const Place place = {one.object, one.field};
  const int64_t step = compared.stage.last;
  if (!LastUpdateOf(place, compared.run, step, snapshots_)) return false;
  RunRequest request = compared.run.request;
  for (uint32_t i = 0; i < kOtherSeeds; ++i) {
    request.seed += 0x100;  // Beyond those of other experiments.
    const RunRecord* again = alternatives_.Converging(request);
    const Object* object = again == nullptr ? nullptr : ObjectAt(*again, step, place);
    if (object != nullptr && has_same_words(*object) && ValueAt(*object, one.field) != found)
      return true;
  }
  return false;
}

// Compares the reference run, `first`, and its repetitions. `first` has a verdict of its own, so
// only what the repetitions add to its errors is harm.
Bookkeeping::Trend Bookkeeping::Follow(const Probe& probe, const RunRecord& first, Repeat repeat,
                                       int repetitions) {
  const auto moves_on = [&](const RunRecord& from, const RunRecord& to, const Place& place) {
    return HasMovedOn(ObjectAt(from, probe.step, place), ObjectAt(to, probe.step, place),
                      place.path);
  };
  if (!moves_on(reference_, first, probe.place)) return Trend::kSteady;
  const Differences known = probe.judge(first);
  const auto is_known = [&](const Place& place) {
    return absl::c_any_of(known, [&](const auto& one) { return PlaceOf(one, known) == place; });
  };
  const RunRecord* last = &first;
  for (int i = 0; i < repetitions; ++i) {
    const RunRecord* next = repeat(*last);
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
    last = next;
  }
  return Trend::kMovesOn;
}

// Explains only a value that one of these restarts leaves too.
Bookkeeping::Trend Bookkeeping::AfterIdleRestarts(const Probe& probe, const RunRecord& run) {
  const std::string found = ValueAt(*ObjectAt(run, probe.step, probe.place), probe.place.path);
  bool explains = false;
  const auto restart = [&](const RunRecord& before) -> const RunRecord* {
    const RunRecord* next = alternatives_.Restarted(before, probe.step);
    const Object* object = next == nullptr ? nullptr : ObjectAt(*next, probe.step, probe.place);
    explains |= object != nullptr && ValueAt(*object, probe.place.path) == found;
    return next;
  };
  const RunRecord* first = restart(reference_);
  if (!first) return Trend::kSteady;
  const Trend trend = Follow(probe, *first, restart, kIdleRestarts - 1);
  return trend == Trend::kMovesOn && !explains ? Trend::kSteady : trend;
}

// Returns runs that reject one write up to `step` once: the target of the run's fault, one like
// the write that failed in it, and the first of all. The first two may be the write that records
// failures.
std::vector<RunRequest> Bookkeeping::Rejections(const RunRecord& run, int64_t step) const {
  std::vector<RunRequest> requests;
  const auto add = [&](const WriteTarget& target) {
    RunRequest request = {.faults = {kRejectedWrite.At(BeforeWrite(target))}};
    request.faults[0].set_code(500);
    request.faults[0].set_max_rejections(1);
    if (target.step() <= step && !absl::c_linear_search(requests, request))
      requests.push_back(request);
  };
  const Fault& first = FirstFaultOf(run);
  if (ActionOf(first).fails_write && first.call().empty()) add(first.trigger().write());
  if (const WriteRecord* failed = FirstFailedWrite(run)) {
    const auto alike = std::find_if(targets_.rbegin(), targets_.rend(), [&](const auto& target) {
      return target.step() <= step && IsAlike(target, *failed);
    });
    if (alike != targets_.rend()) add(*alike);
  }
  if (!targets_.empty()) add(targets_.front());
  return requests;
}

// Fails a write once and then twice in one process, which may count in its memory.
Bookkeeping::Trend Bookkeeping::AfterRejections(const Probe& probe, const RunRecord& run) {
  for (RunRequest request : Rejections(run, probe.step)) {
    const RunRecord* first = alternatives_.Converging(request);
    if (first == nullptr) continue;
    const auto reject_more = [&](const RunRecord&) {
      request.faults[0].set_max_rejections(request.faults[0].max_rejections() + 1);
      return alternatives_.Converging(request);
    };
    Trend trend = Follow(probe, *first, reject_more, 1);
    // The rejections may be over before a slow retry.
    if (trend == Trend::kSteady) trend = AfterOwnFault(probe, *first);
    if (trend != Trend::kSteady) return trend;
  }
  return Trend::kSteady;
}

// Crashes the controller once it has stored the value, and restarts it with the same fault.
Bookkeeping::Trend Bookkeeping::AfterOwnFault(const Probe& probe, const RunRecord& run) {
  const RunRecord* first = &run;
  if (const Fault& fault = FirstFaultOf(run); ActionOf(fault).hides_success) {
    // A write that was stored is not made again.
    first = alternatives_.Converging(
        {.faults = {kLostRequest.At(BeforeWrite(fault.trigger().write()))}});
    if (first == nullptr) return Trend::kSteady;
  }
  const auto again = [&](const RunRecord& last) {
    const std::optional<Update> update = LastUpdateOf(probe.place, last, probe.step, snapshots_);
    if (!update) return &last;
    // The faults that begin at this very write came too late to affect it.
    Position before = PositionAfterWrite(last, update->write);
    before.set_writes(before.writes() - 1);
    const RunRequest request = RequestUpTo(last, before);
    const Fault crash = kCrash.At(AfterWrite(TargetAt(last, update->write, snapshots_)));
    return alternatives_.Converging(
        With(With(request, {crash}), RepetitionOf(FaultOfLastProcess(request))));
  };
  return Follow(probe, *first, again, 1);
}

// Returns whether a number's surplus is a multiple of an amount above 1 that the reference run
// adds.
bool Bookkeeping::RepeatsAmount(const Difference& one, const Comparison& compared) {
  const std::optional<Counter> counter = CounterOf(one, compared);
  if (!counter) return false;
  const auto number_in = [&](const Object* object) {
    return object == nullptr ? 0 : NumberIn(*object, *counter).value_or(0);
  };
  const int64_t surplus = number_in(compared.stage.state->Find(one.object)) -
                          number_in(compared.expected.state->Find(one.object));
  return std::ranges::any_of(UpdatesOf(one.object, reference_, compared.stage.last, snapshots_),
                             [&](const Update& update) {
                               const int64_t amount =
                                   number_in(update.after) - number_in(update.before);
                               return amount > 1 && surplus % amount == 0;
                             });
}

bool Bookkeeping::IsTotal(const Difference& one, const Comparison& compared) {
  const std::optional<Counter> counter = CounterOf(one, compared);
  const Object* usual = compared.expected.state->Find(one.object);
  if (!counter || NumberIn(*usual, *counter).value_or(0) == 0) return false;
  const int64_t step = compared.stage.last;
  const RunRecord* restarted = alternatives_.Restarted(reference_, step);
  return restarted != nullptr &&
         !HasMovedOn(usual, ObjectAt(*restarted, step, {one.object, one.field}), one.field);
}

bool Bookkeeping::MovesOn(const Difference& one, const Comparison& compared, Judge judge) {
  const Place place = PlaceOf(one, compared.differences);
  const std::optional<Versions> versions = VersionsOf(place.subject, compared);
  const bool has_moved = versions && HasMovedOn(&versions->expected, &versions->found, place.path);
  if (!has_moved || IsResult(*versions, place.path) || RepeatsAmount(one, compared)) return false;
  const RunRecord& run = compared.run;
  Probe probe = {place, 0, judge};  // At the first step in which it has moved.
  while (probe.step < compared.stage.last &&
         !HasMovedOn(ObjectAt(reference_, probe.step, place), ObjectAt(run, probe.step, place),
                     place.path)) {
    ++probe.step;
  }
  if (ObjectAt(run, probe.step, place) == nullptr) return false;
  // The experiments that most histories share come first.
  Trend trend = AfterIdleRestarts(probe, run);
  // A fresh value is a process's identity only if a mere restart replaces it.
  if (one.kind == CheckKind::kReplaced) return trend == Trend::kMovesOn;
  if (trend == Trend::kSteady) trend = AfterRejections(probe, run);
  if (trend == Trend::kSteady) trend = AfterOwnFault(probe, run);
  return trend == Trend::kMovesOn;
}

// Fails one request with two errors, which must both leave the value: with its time, or each with
// another text.
bool Bookkeeping::IsLastFailure(const Place& place, const Comparison& compared) {
  constexpr uint32_t kOtherCode = 403;  // Reads and writes can fail with it, and no client retries.
  const int64_t step = compared.stage.last;
  const auto value_after = [&](const RunRequest& request) -> std::string {
    const RunRecord* run = alternatives_.Converging(request);
    if (run == nullptr || !IsHealthy(*run)) return "";
    const Object* object = ObjectAt(*run, step, place);
    return object == nullptr ? "" : ValueAt(*object, place.path);
  };
  std::vector<RunRequest> requests = Rejections(compared.run, step);
  if (Fault read = FaultOfLastProcess(compared.run.request); ActionOf(read).fails_reads) {
    read.set_code(504);
    *read.mutable_trigger() = AtStart();
    requests.insert(requests.begin(), {.faults = {read}});
  }
  return absl::c_any_of(requests, [&](RunRequest request) {
    const std::string first = value_after(request);
    if (first.empty() || IsDated(first)) return !first.empty();
    request.faults[0].set_code(kOtherCode);
    const std::string second = value_after(request);
    return !second.empty() && second != first;
  });
}

bool Bookkeeping::IsCumulative(const Difference& one, const Comparison& compared, Judge judge) {
  const std::optional<Versions> versions = VersionsOf(one.object, compared);
  if (!versions || !IsHealthy(compared.run)) return false;
  if (MovesOn(one, compared, judge)) return true;
  const std::optional<std::string> addition = AdditionAround(one, *versions);
  if (!addition) return false;
  // What the reference run sets and then clears marks work in progress.
  const auto sets_it = [&](const Update& update) {
    const Object& object = *update.after;
    const bool is_empty_text = object.fields.contains(*addition) && object.Text(*addition).empty();
    return !is_empty_text && !ValueAt(object, *addition).empty();
  };
  if (absl::c_any_of(UpdatesOf(one.object, reference_, compared.stage.last, snapshots_), sets_it))
    return false;
  const auto is_counter_beside_it = [&](const Difference& other) {
    return other.object == one.object && MovesOn(other, compared, judge);
  };
  const bool dates_a_counter = IsDated(ValueAt(versions->found, *addition)) &&
                               absl::c_any_of(compared.differences, is_counter_beside_it);
  return dates_a_counter || IsLastFailure({one.object, *addition}, compared);
}

}  // namespace try_
