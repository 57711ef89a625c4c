#include "live/system.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "live/cause.h"

namespace live {
namespace {

constexpr uint32_t kCrashCost = 1;
constexpr uint32_t kFaultCost = 2;
// Sample sizes without --thorough.
constexpr size_t kTerminationsMax = 4;
constexpr size_t kStaleStatesMax = 10;
// HTTP status codes.
constexpr int64_t kRefused = 400;
constexpr int64_t kConflict = 409;
constexpr char kStart[] = "start";
constexpr char kCrashWhenIdle[] = "the controller crashes while idle";

std::string Ordinal(size_t number) {
  if (number == 2) return "2nd";
  if (number == 3) return "3rd";
  return absl::StrCat(number, "th");
}

std::string LabelOf(const WriteRecord& write, SnapshotStore& snapshots) {
  const char* by = write.by() == WriteRecord::CLUSTER ? "the cluster: "
                   : write.by() == WriteRecord::USER  ? "the user: "
                                                      : "";
  if (write.by() == WriteRecord::EXTERNAL) return "a change to external state";
  if (write.verb() == "exec")
    return absl::StrCat(by, "run a command in ", snapshots.TitleOf(write));
  const std::string part =
      write.subresource().empty() ? "" : absl::StrCat(" (", write.subresource(), ")");
  return absl::StrCat(by, write.verb(), " ", snapshots.TitleOf(write), part);
}

// Returns the 1-based positions of the controller's writes that changed the state. No-op writes are
// common, and losing one has no effect.
std::vector<uint32_t> ChangesOf(const RunRecord& record, const std::string& start,
                                SnapshotStore& snapshots) {
  std::vector<uint32_t> positions;
  model::Key128 last = snapshots.KeyOf(start);
  for (uint32_t i = 0; i < record.writes.size(); ++i) {
    const WriteRecord& write = record.writes[i];
    if (write.snapshot().empty()) continue;
    const model::Key128 key = snapshots.KeyOf(write.snapshot());
    if (key != last && write.by() == WriteRecord::CONTROLLER) positions.push_back(i + 1);
    last = key;
  }
  return positions;
}

// Returns up to `most` evenly spaced elements, including the first and the last.
std::vector<uint32_t> Spread(const std::vector<uint32_t>& all, size_t most) {
  if (all.size() <= most) return all;
  std::vector<uint32_t> some;
  for (size_t i = 0; i < most; ++i) some.push_back(all[i * (all.size() - 1) / (most - 1)]);
  return some;
}

}  // namespace

bool HasEarlyStep(const TraceStep& last) {
  for (const TraceStep* trace = &last; trace != nullptr; trace = trace->before.get()) {
    if (trace->fault.kind == Fault::Kind::kEarlyStep) return true;
  }
  return false;
}

std::vector<model::PathEntry> EntriesOf(const TraceStep& last) {
  std::vector<model::PathEntry> entries;
  for (const TraceStep* trace = &last; trace != nullptr; trace = trace->before.get()) {
    entries.push_back(trace->entry);
  }
  std::reverse(entries.begin(), entries.end());
  return entries;
}

std::vector<std::string> LabelsOf(const RunRecord& record, SnapshotStore& snapshots) {
  std::vector<std::string> labels;
  std::map<std::string, size_t> times;
  for (const WriteRecord& write : record.writes) {
    const std::string label = LabelOf(write, snapshots);
    const size_t number = ++times[label];
    labels.push_back(number == 1 ? label : absl::StrCat(label, ", ", Ordinal(number), " time"));
  }
  return labels;
}

std::map<std::string, const WriteRecord*> RejectedWrites(const RunRecord& record,
                                                         SnapshotStore& snapshots) {
  std::map<std::string, const WriteRecord*> last;
  for (const WriteRecord& write : record.writes) {
    if (write.by() == WriteRecord::CONTROLLER) last[LabelOf(write, snapshots)] = &write;
  }
  std::erase_if(last, [](const auto& write) {
    return write.second->code() < kRefused || write.second->code() == kConflict;
  });
  return last;
}

System::System(Runner& runner, SnapshotStore& snapshots, Oracle& oracle, const RunRecord& reference,
               SystemOptions options)
    : runner_(runner),
      snapshots_(snapshots),
      oracle_(oracle),
      reference_(reference),
      options_(std::move(options)),
      labels_(LabelsOf(reference, snapshots)),
      changes_(ChangesOf(reference, options_.start, snapshots)) {}

std::vector<System::State> System::Initial() {
  return {{.snapshot = options_.start, .key = snapshots_.KeyOf(options_.start)}};
}

// A converged state has no steps, so it must differ from a crash that leaves the same snapshot.
model::Key128 System::Key(const State& state) {
  return {state.key.hi, state.key.lo ^ (state.converged ? 1 : 0)};
}

model::StateStatus System::Check(const State& state, model::Visit&) {
  return state.converged ? model::StateStatus::kSettled : model::StateStatus::kOpen;
}

void System::Steps(const State& state, std::vector<Step>& steps) {
  if (state.converged) return;
  steps.push_back({.traits = {.recovers = true, .pass = true}, .label = kStart});
  if (state.key == snapshots_.KeyOf(options_.start)) {
    AddWriteFaults(steps);
    AddTerminations(steps);
    AddWatchFaults(steps);
    if (options_.thorough) AddFault(kFaultCost, {.kind = Fault::Kind::kSecondProcess}, 0, steps);
    if (options_.thorough || options_.busy) {
      AddFault(kFaultCost, {.kind = Fault::Kind::kBusyCluster}, 0, steps);
    }
  }
  if (state.key == snapshots_.KeyOf(reference_.snapshot)) {
    AddStaleStates(steps);
    if (options_.thorough) {
      for (const uint32_t hours : {1u, 24u * 7}) {
        AddFault(kCrashCost, {.kind = Fault::Kind::kDowntime, .seconds = hours * 3600}, 0, steps);
      }
    }
  }
  const size_t step = snapshots_.Get(state.snapshot).steps_done;
  if (step < options_.workload.size()) {
    AddFault(kCrashCost, {.kind = Fault::Kind::kEarlyStep, .target = options_.workload[step]}, 0,
             steps);
  }
}

// `position` is the 1-based position of the targeted write, or 0 if there is none.
void System::AddFault(uint32_t cost, Fault fault, uint32_t position,
                      std::vector<Step>& steps) const {
  std::vector<std::string> writes;
  if (position > 0) writes.push_back(labels_[position - 1]);
  steps.push_back({.traits = {.faults = cost},
                   .label = absl::StrCat(kStart, ", and ", Describe(fault, writes)),
                   .fault = std::move(fault),
                   .position = position});
}

void System::AddWriteFaults(std::vector<Step>& steps) const {
  for (const uint32_t position : changes_) {
    const uint32_t write = reference_.writes[position - 1].number();
    AddFault(kFaultCost, {.kind = Fault::Kind::kLostResponse, .write = write}, position, steps);
    AddFault(kFaultCost, {.kind = Fault::Kind::kLostRequest, .write = write}, position, steps);
    if (!options_.thorough) continue;
    for (const uint32_t code : {409u, 403u, 429u, 500u}) {
      AddFault(kFaultCost, {.kind = Fault::Kind::kRejectedWrite, .write = write, .code = code},
               position, steps);
    }
  }
}

// SIGTERM usually leaves the same state as a crash, so a sample is enough.
void System::AddTerminations(std::vector<Step>& steps) const {
  for (const uint32_t position :
       options_.thorough ? changes_ : Spread(changes_, kTerminationsMax)) {
    const uint32_t write = reference_.writes[position - 1].number();
    AddFault(kCrashCost, {.kind = Fault::Kind::kTermination, .write = write}, position, steps);
  }
}

// Delays or disconnects the watch on each kind that is both watched and written.
void System::AddWatchFaults(std::vector<Step>& steps) const {
  const std::set<std::string> watched(reference_.watched.begin(), reference_.watched.end());
  std::map<std::string, std::map<std::string, size_t>> changes;  // Write counts by kind and object.
  for (const WriteRecord& write : reference_.writes) {
    if (watched.count(KindOf(write)) > 0) ++changes[KindOf(write)][snapshots_.TitleOf(write)];
  }
  for (const auto& [kind, objects] : changes) {
    AddFault(kFaultCost, {.kind = Fault::Kind::kDelayedWatch, .target = kind}, 0, steps);
    // An object that changes only once has no intermediate state to miss.
    const bool again = std::any_of(objects.begin(), objects.end(),
                                   [](const auto& object) { return object.second > 1; });
    if (!again && !options_.thorough) continue;
    AddFault(kFaultCost, {.kind = Fault::Kind::kDisconnectedWatch, .write = 1, .target = kind}, 0,
             steps);
  }
}

// Returns the snapshot before the reference run's write at the 1-based `position`.
const std::string& System::SnapshotBefore(uint32_t position) const {
  for (uint32_t i = position - 1; i-- > 0;) {
    if (!reference_.writes[i].snapshot().empty()) return reference_.writes[i].snapshot();
  }
  return options_.start;
}

// Restarts the controller against a lagging API server, which serves the state before a write.
void System::AddStaleStates(std::vector<Step>& steps) const {
  for (const uint32_t position : options_.thorough ? changes_ : Spread(changes_, kStaleStatesMax)) {
    const std::string& before = SnapshotBefore(position);
    if (snapshots_.KeyOf(before) == snapshots_.KeyOf(reference_.snapshot)) continue;
    AddFault(kCrashCost, {.kind = Fault::Kind::kStaleState, .snapshot = before}, position, steps);
  }
}

// Snapshots with equal keys share their runs.
RunRequest System::RequestOf(const State& state, const Fault& fault) {
  return {.snapshot = known_.emplace(state.key, state.snapshot).first->second, .fault = fault};
}

void System::Expect(const State& state, uint32_t faults, uint32_t faults_left) {
  std::vector<Step> steps;
  Steps(state, steps);
  for (const Step& step : steps) {
    if (step.traits.faults > faults_left) continue;
    runner_.Prefetch(RequestOf(state, step.fault), faults + step.traits.faults);
  }
}

std::optional<System::State> System::Execute(const State& state, const Step& step,
                                             model::StepRun<State>& run) {
  const RunRequest request = RequestOf(state, step.fault);
  const RunRecord* record = runner_.Run(request);
  if (record == nullptr) return std::nullopt;
  if (record->end == RunRecord::End::kError) {
    errors_.push_back(record->hint);
    return std::nullopt;
  }
  if (!record->writes.empty()) run.Wrote();
  OfferCrashPoints(state, step, *record, run);
  if (record->end == RunRecord::End::kTerminated) {
    return End(state, step, *record);
  }
  const bool converged = record->end == RunRecord::End::kConverged;
  State end = End(state, step, *record);
  end.converged = true;
  Differences differences = oracle_.Check(*record, HasEarlyStep(*end.trace));
  for (const Difference& difference : differences) {
    run.Violate(static_cast<uint32_t>(difference.kind),
                [&] { return absl::StrCat(difference.object, " ", Describe(difference)); });
  }
  // A new finding must be reproduced. The rerun mostly waits, so start it now.
  if (!differences.empty() && seen_.insert(Roots(differences)).second) {
    runner_.Prefetch(Rerun(request), 0);
  }
  results_.push_back({.trace = end.trace,
                      .request = request,
                      .faults = run.faults(),
                      .differences = std::move(differences)});
  if (!converged) return std::nullopt;
  return end;
}

// Returns the state after a step, or after a crash at the write at the 1-based `position`.
System::State System::After(const State& state, const Step& step, const RunRecord& record,
                            const std::string& snapshot, const model::CrashPoint& crash_point,
                            const std::string& write, uint32_t position) {
  const model::Key128 key = snapshots_.KeyOf(snapshot);
  const auto trace = std::make_shared<const TraceStep>(TraceStep{
      .before = state.trace,
      .entry = {.step = step.label, .choices = {}, .crash_point = crash_point, .key = key},
      .fault = step.fault,
      .write = write,
      .position = position,
      .record = &record});
  return {.snapshot = snapshot, .key = key, .trace = trace};
}

System::State System::End(const State& state, const Step& step, const RunRecord& record) {
  std::string write = step.position == 0 ? "" : labels_[step.position - 1];
  // Writes vary between runs, so name the write that the fault actually hit.
  for (size_t i = 0; step.position > 0 && i < record.writes.size(); ++i) {
    if (record.writes[i].number() > 0 && record.writes[i].number() == step.fault.write)
      write = LabelsOf(record, snapshots_)[i];
  }
  return After(state, step, record, record.snapshot, {}, write, step.position);
}

// A built-in controller's write to an unwatched kind is not a crash point, because the restarted
// controller would observe no difference.
bool System::IsCrashPoint(const WriteRecord& write, const RunRecord& record) const {
  if (write.snapshot().empty()) return false;
  const std::vector<std::string>& watched = record.watched;
  return write.by() != WriteRecord::CLUSTER || watched.empty() ||
         std::find(watched.begin(), watched.end(), KindOf(write)) != watched.end();
}

void System::OfferCrashPoints(const State& state, const Step& step, const RunRecord& record,
                              model::StepRun<State>& run) {
  const std::vector<std::string> labels = LabelsOf(record, snapshots_);
  std::string last = state.snapshot;
  uint32_t ordinal = 0;
  const auto offer = [&](const std::string& label, const std::string& write,
                         const std::string& snapshot, uint32_t position) {
    ++ordinal;
    run.CrashPoint(
        {.faults = kCrashCost}, [&] { return snapshots_.KeyOf(snapshot); },
        [&] {
          return After(state, step, record, snapshot, {ordinal, label}, write, position);
        },
        [&] { return label; });
  };
  for (uint32_t i = 0; i < record.writes.size(); ++i) {
    const std::string& snapshot = record.writes[i].snapshot();
    if (!IsCrashPoint(record.writes[i], record) || snapshot == last) continue;
    last = snapshot;
    offer(Describe({}, {labels[i]}), labels[i], snapshot, i + 1);
  }
  if (record.end == RunRecord::End::kConverged) {
    offer(kCrashWhenIdle, "", record.snapshot, static_cast<uint32_t>(record.writes.size() + 1));
  }
}

}  // namespace live
