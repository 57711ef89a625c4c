#include "gate/swarm.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "base/command.h"
#include "gate/progress.h"
#include "gate/workers.h"
#include "model/passes/prepare.h"
#include "model/search/swarm/swarm.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace gate {
namespace {

constexpr uint64_t kWalksPerTask = 100;

std::string WalksText(const reports::WalksReport& walks) {
  return absl::StrCat(walks.walks(), " of ", walks.planned(), " random walks with seed ",
                      walks.seed());
}

class Swarm {
 public:
  Swarm(const SwarmPart& part, const ExploreRequest& request)
      : part_(part), request_(request), options_(model::OptionsOfWalks(request.options)) {
    model::PrepareTypes();                  // Once, before forking.
    options_.caches = model::MakeCaches();  // A worker that shrinks a walk fills its copy.
    totals_.set_seed(part.seed);
    totals_.set_planned(EndOfShard(part.shard) - EndOfShard(part.shard - 1));
    totals_.mutable_premises()->Resize(static_cast<int>(model::Properties().size()), 0);
  }

  reports::ScenarioReport Run() {
    WalkAll();
    reports::ScenarioReport report = Summary();
    ShrinkFailures(report);
    ShowProgress(request_, "");
    if (request_.IsInterrupted()) error_ = "the run was interrupted";
    if (error_.empty() && totals_.walks() == 0 && totals_.planned() > 0)
      error_ = "no walk ended within the time limit";
    if (!report.violations().empty()) {
      report.set_verdict(reports::kUnreadable);
      if (!error_.empty()) base::Warn(error_);
    } else if (!error_.empty()) {
      report.set_verdict(reports::kUndecided);
      report.set_error(error_);
      report.clear_properties();
    }
    return report;
  }

 private:
  uint64_t EndOfShard(uint32_t shard) const { return part_.walks * shard / part_.shards; }

  uint64_t SeedAt(uint64_t at) const {
    return model::SeedOfWalk(part_.seed, EndOfShard(part_.shard - 1) + at);
  }

  void FailAt(uint64_t seed, absl::string_view what) {
    if (error_.empty())
      error_ = absl::StrCat(what, "; repeat the walk with --swarm 1 --seed ", seed);
  }

  // Runs in a worker. Returns the serialized WalksReport of the walks from `first` to `end` - 1.
  std::string WalkSome(uint64_t first, uint64_t end) const {
    reports::WalksReport report;
    model::WalkCounts counts;
    // Only neighbouring walks share much, and freed memory is cheaper to use than new memory.
    model::CheckOptions options = options_;
    options.caches = model::MakeCaches();
    for (uint64_t at = first; at < end && absl::Now() < deadline_; ++at) {
      const absl::StatusOr<model::Walked> walked = model::RunWalk(SeedAt(at), options, counts);
      if (!walked.ok()) {
        reports::WalksReport::Failure& unstarted = *report.add_unstarted();
        unstarted.set_seed(SeedAt(at));
        unstarted.set_text(std::string(walked.status().message()));
        continue;
      }
      report.set_walks(report.walks() + 1);
      if (walked->failure) {
        reports::WalksReport::Failure& failure = *report.add_failures();
        failure.set_seed(SeedAt(at));
        failure.set_property(std::string(model::InfoOf(walked->failure->property).name));
        failure.set_text(walked->failure->text);
        failure.set_steps(walked->moves.size());
      } else if (walked->end == engine::StateStatus::kWaiting) {
        report.set_waiting(report.waiting() + 1);
      }
    }
    *report.mutable_changes() = reports::ChangesOf(counts.deviations);
    for (const model::KnownWindow hole : counts.holes)
      report.add_holes(std::string(model::InfoOf(hole).name));
    report.set_steps(counts.steps);
    report.set_passes(counts.passes);
    report.set_stops(counts.crashes);
    report.set_faults(counts.faults);
    report.mutable_premises()->Assign(counts.premises.begin(), counts.premises.end());
    report.mutable_excused()->Assign(counts.excused.begin(), counts.excused.end());
    return report.SerializeAsString();
  }

  void WalkAll() {
    std::vector<Task> tasks;
    for (uint64_t first = 0; first < totals_.planned(); first += kWalksPerTask) {
      tasks.push_back([this, first] {
        return WalkSome(first, std::min(first + kWalksPerTask, totals_.planned()));
      });
    }
    // Results are added in the order of the tasks, which does not depend on timing.
    std::map<size_t, std::optional<std::string>> finished;
    size_t next = 0;
    std::optional<size_t> crashed;
    const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
      for (finished[task] = bytes; finished.contains(next); finished.erase(next++)) {
        reports::WalksReport some;
        if (!finished[next] || !some.ParseFromString(*finished[next])) {
          crashed = crashed.value_or(next);
          continue;
        }
        Add(some);
        const bool fails_fast = options_.stop_at_level && !shortest_.empty();
        const bool is_out_of_time = some.walks() == 0 && some.unstarted().empty();
        if (fails_fast || is_out_of_time) return false;
      }
      return true;
    };
    ProgressLog log(totals_.planned(), "walks", absl::Now());
    const auto keep_going = [&] {
      if (!request_.quiet) log.Print(totals_.walks());
      return !request_.IsInterrupted();
    };
    RunTasks(tasks, request_.parallel, take, keep_going, kWorkerBytes);
    if (crashed && !request_.IsInterrupted()) FindCrash(*crashed * kWalksPerTask);
  }

  void Add(const reports::WalksReport& some) {
    reports::AddWalks(some, totals_);
    for (const auto& unstarted : some.unstarted()) FailAt(unstarted.seed(), unstarted.text());
    for (const reports::ChangeReport& change : some.changes())
      changes_.emplace(change.property(), change);
    for (const reports::WalksReport::Failure& failure : some.failures()) {
      const model::Level level = model::LevelOf(model::PropertyNamed(failure.property()));
      if (options_.stop_at_level && level > *options_.stop_at_level) continue;
      const auto [known, is_new] = shortest_.emplace(failure.property(), failure);
      if (failure.steps() < known->second.steps()) known->second = failure;
      if (!is_new || request_.quiet) continue;
      ShowProgress(request_, "");
      base::Warn(absl::StrCat("walk ", failure.seed(), " violates ", failure.property()));
    }
    ShowProgress(request_, absl::StrCat(totals_.walks(), " of ", totals_.planned(), " walks, ",
                                        totals_.failures_size(), " failed"));
  }

  // Repeats the walks of a task one by one, to name the one that ends its worker.
  void FindCrash(uint64_t first) {
    constexpr char kCrashed[] = "a worker process exited unexpectedly";
    deadline_ = absl::InfiniteFuture();
    std::vector<Task> tasks;
    for (uint64_t at = first; at < std::min(first + kWalksPerTask, totals_.planned()); ++at) {
      tasks.push_back([this, at] { return WalkSome(at, at + 1); });
    }
    const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
      if (!bytes) FailAt(SeedAt(first + task), kCrashed);
      return bytes.has_value();
    };
    RunTasks(tasks, 1, take, [this] { return !request_.IsInterrupted(); }, kWorkerBytes);
    if (error_.empty()) error_ = kCrashed;
  }

  reports::ScenarioReport Summary() const {
    model::CheckResult result;
    result.scenario = part_.Name();
    result.family = "swarm";
    result.design = options_.design.name;
    result.statistics.states = totals_.steps();
    result.statistics.passes = totals_.passes();
    result.statistics.crash_points = totals_.stops();
    for (const uint64_t premises : totals_.premises())
      result.properties.push_back({.premises = premises});
    for (const reports::WalksReport::Failure& failure : totals_.failures()) {
      ++result.properties[static_cast<size_t>(model::PropertyByName(failure.property()).value())]
            .violations;
    }
    std::copy(totals_.excused().begin(), totals_.excused().end(), result.excused.begin());
    reports::ScenarioReport report = reports::Summarize(result);
    report.set_covers(WalksText(totals_));
    for (const auto& [property, change] : changes_) *report.add_changes() = change;
    *report.mutable_walks() = totals_;
    report.mutable_walks()->clear_premises();
    report.mutable_walks()->clear_excused();
    return report;
  }

  // Runs in a worker. Returns a serialized ScenarioReport with the one violation of the walk.
  std::string ShrinkOne(uint64_t seed) const {
    model::WalkCounts counts;
    model::CheckResult result;
    result.violations.push_back(
        model::Shrink(model::RunWalk(seed, options_, counts).value(), options_));
    return reports::Summarize(result).SerializeAsString();
  }

  void ShrinkFailures(reports::ScenarioReport& report) {
    std::vector<uint64_t> seeds;
    std::vector<Task> tasks;
    for (const auto& [property, failure] : shortest_) {
      seeds.push_back(failure.seed());
      tasks.push_back([this, seed = failure.seed()] { return ShrinkOne(seed); });
    }
    std::vector<reports::ScenarioReport> shrunk(tasks.size());
    ShowProgress(request_, "shrinking the failed walks");
    const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
      if (!bytes || !shrunk[task].ParseFromString(*bytes))
        FailAt(seeds[task], "a failed walk could not be shrunk");
      return true;
    };
    // An interruption ends only the walks. Without this step, their failures would get no report.
    RunTasks(tasks, request_.parallel, take, [] { return true; });
    for (const reports::ScenarioReport& one : shrunk)
      report.mutable_violations()->MergeFrom(one.violations());
  }

  const SwarmPart& part_;
  const ExploreRequest& request_;
  model::CheckOptions options_;
  absl::Time deadline_ = request_.deadline;
  reports::WalksReport totals_;
  std::map<std::string, reports::WalksReport::Failure> shortest_;  // By property.
  std::map<std::string, reports::ChangeReport> changes_;           // Likewise.
  std::string error_;
};

using SwarmParts = google::protobuf::RepeatedPtrField<reports::ScenarioReport>;

// Adds, for each property, the violation of the first part with its shortest failed walk.
void JoinViolations(const SwarmParts& parts, reports::ScenarioReport& whole) {
  std::map<std::string, std::pair<uint64_t, const reports::ViolationReport*>> shortest;
  for (const reports::ScenarioReport& part : parts) {
    for (const reports::ViolationReport& violation : part.violations()) {
      uint64_t steps = UINT64_MAX;
      for (const reports::WalksReport::Failure& failure : part.walks().failures()) {
        if (failure.property() == violation.property()) steps = std::min(steps, failure.steps());
      }
      auto& known = shortest[violation.property()];
      if (known.second == nullptr || steps < known.first) known = {steps, &violation};
    }
  }
  for (const auto& [property, one] : shortest) *whole.add_violations() = *one.second;
}

void JoinExcuses(const SwarmParts& parts, reports::ScenarioReport& whole) {
  for (const auto& excuse : model::Excuses()) {
    reports::ExcuseReport sum;
    sum.set_assumption(std::string(model::InfoOf(excuse.assumption).name));
    sum.set_property(std::string(model::InfoOf(excuse.property).name));
    for (const reports::ScenarioReport& part : parts) {
      for (const reports::ExcuseReport& one : part.excused()) {
        if (one.assumption() == sum.assumption() && one.property() == sum.property())
          sum.set_cases(sum.cases() + one.cases());
      }
    }
    if (sum.cases() > 0) *whole.add_excused() = sum;
  }
}

void AddCounts(const reports::ScenarioReport& part, reports::ScenarioReport& whole) {
  reports::AddWalks(part.walks(), *whole.mutable_walks());
  whole.set_states(whole.states() + part.states());
  whole.set_passes(whole.passes() + part.passes());
  whole.set_stops(whole.stops() + part.stops());
  for (int at = 0; at < std::min(whole.properties_size(), part.properties_size()); ++at) {
    reports::PropertyReport& sum = *whole.mutable_properties(at);
    sum.set_premises(sum.premises() + part.properties(at).premises());
    sum.set_violations(sum.violations() + part.properties(at).violations());
  }
}

}  // namespace

std::string SwarmPart::Name() const {
  return shards == 1 ? "swarm" : absl::StrCat("swarm ", shard, "/", shards);
}

void JoinSwarm(reports::GateReport& report) {
  const SwarmParts& parts = report.scenarios();
  const auto is_complete_part = [](const reports::ScenarioReport& one) {
    return one.has_walks() && one.error().empty();
  };
  if (parts.empty() || !std::all_of(parts.begin(), parts.end(), is_complete_part)) return;
  reports::ScenarioReport whole = parts[0];
  for (int at = 1; at < parts.size(); ++at) AddCounts(parts[at], whole);
  whole.set_scenario(SwarmPart().Name());
  whole.set_covers(WalksText(whole.walks()));
  whole.clear_violations();
  JoinViolations(parts, whole);
  whole.clear_excused();
  JoinExcuses(parts, whole);
  std::map<std::string, reports::ChangeReport> changes;  // The first for each property.
  for (const reports::ScenarioReport& part : parts) {
    if (part.verdict() != reports::kReadable) whole.set_verdict(part.verdict());
    for (const reports::ChangeReport& change : part.changes())
      changes.emplace(change.property(), change);
  }
  whole.clear_changes();
  for (const auto& [property, change] : changes) *whole.add_changes() = change;
  report.clear_scenarios();
  *report.add_scenarios() = std::move(whole);
}

reports::ScenarioReport RunSwarm(const SwarmPart& part, const ExploreRequest& request) {
  return Swarm(part, request).Run();
}

}  // namespace gate
