#include "operator/conformance/trace.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "engine/replay.h"
#include "model/scenarios/setup.h"
#include "operator/conformance/limits.h"
#include "sim/state/actor.h"

namespace conformance {
namespace {

namespace api = lifecycle::api;

sim::LoggedWrite RestoreRequest(api::Verb verb, sim::Handle before, sim::Handle object) {
  sim::LoggedWrite write;
  write.request.verb = verb;
  write.request.key = object->key;
  write.request.body = object->message;
  write.request.sender = sim::kRestoreUser;
  write.before = before;
  return write;
}

// Returns the requests that turn the objects of `from` into those of `to`.
std::vector<sim::LoggedWrite> RequestsBetween(const sim::World& from, const sim::World& to) {
  std::vector<sim::LoggedWrite> requests;
  for (const sim::Entry& entry : from.objects) {
    if (to.Find(entry.object->key) != nullptr) continue;
    requests.push_back(RestoreRequest(api::Verb::kDelete, entry.object, entry.object));
  }
  for (const sim::Entry& entry : to.objects) {
    const sim::Entry* old = from.Find(entry.object->key);
    const sim::Handle before = old == nullptr ? nullptr : old->object;
    if (before == entry.object) continue;
    const api::Verb verb = before == nullptr ? api::Verb::kCreate : api::Verb::kUpdate;
    requests.push_back(RestoreRequest(verb, before, entry.object));
    if (!api::HasStatusSubresource(entry.object->key.kind)) continue;
    requests.push_back(RestoreRequest(api::Verb::kUpdate, before, entry.object));
    requests.back().request.subresource = api::Subresource::kStatus;
  }
  return requests;
}

// Each write that is stored without a fault has two crash points; see FaultInjector::OfferCrashes.
void CutAtCrash(uint32_t ordinal, Pass& pass) {
  for (size_t at = 0; at < pass.writes.size(); ++at) {
    if (!pass.writes[at].stored || pass.writes[at].fault != model::WriteFault::kNone) continue;
    if (ordinal <= 2) {
      pass.crash = ordinal == 1 ? Pass::Crash::kBeforeLastWrite : Pass::Crash::kAfterLastWrite;
      pass.writes.resize(at + 1);
      return;
    }
    ordinal -= 2;
  }
  STOPGAP_UNREACHABLE("the pass has no such crash point");
}

}  // namespace

class Trace::Builder final : public model::SetupObserver {
 public:
  Builder(Trace& trace, sim::DigestOptions digest) : trace_(trace), digest_(digest) {}

  void Passed(const model::PassRecord& record) override {
    SeedUpTo(*record.trace.start);
    Add(StepOf(record, /*crash_ordinal=*/0));
  }

  void Stepped(const sim::World& before, const sim::WorldStep& step,
               const sim::World& end) override {
    Step taken = StepOf(before, step, end);
    taken.requests = trace_.log_;
    SeedUpTo(before);
    Add(std::move(taken));
  }

  // Adds a Seeding if setup has changed the store since the last step.
  void SeedUpTo(const sim::World& world) {
    Step step;
    step.label = "create the scenario's objects";
    if (!trace_.steps_.empty()) step.before = trace_.steps_.back().after;
    step.end = world;
    step.requests = RequestsBetween(step.before, world);
    if (!step.requests.empty()) Add(std::move(step));
  }

  void AddEntry(const sim::World& state, const engine::PathEntry& entry, size_t position) {
    model::OperatorSystem& system = trace_.bench_->system();
    std::vector<model::OperatorSystem::Step> offered;
    system.Steps(state, offered);
    const auto& chosen = *std::find_if(offered.begin(), offered.end(), [&](const auto& one) {
      return system.Label(state, one) == entry.step;
    });
    Step step = chosen.pass ? RunPass(state, chosen.id, entry) : Take(state, *chosen.world);
    step.label = entry.step;
    step.entry = position;
    Add(std::move(step));
  }

 private:
  static Step StepOf(const model::PassRecord& record, uint32_t crash_ordinal) {
    Step step;
    step.label =
        std::string(record.trace.entry->name) + " " + api::ShortName(record.trace.resource);
    step.before = *record.trace.start;
    step.end = record.end;
    step.limit = LimitOf(record);
    Pass& pass = step.action.emplace<Pass>();
    pass.resource = record.trace.resource;
    pass.writes = record.writes;
    pass.succeeded = record.result && record.result->status.ok();
    if (crash_ordinal == 0 || !step.limit.empty()) return step;
    CutAtCrash(crash_ordinal, pass);
    const model::SentWrite& last = pass.writes.back();
    step.end = pass.crash == Pass::Crash::kAfterLastWrite ? *last.world_after : *last.world_before;
    return step;
  }

  static Step StepOf(const sim::World& before, const sim::WorldStep& action,
                     const sim::World& end) {
    Step step;
    step.label = action.label;
    step.action = action;
    step.before = before;
    step.end = end;
    step.limit = LimitOf(before, action, end);
    return step;
  }

  Step RunPass(const sim::World& state, model::PassId id, const engine::PathEntry& entry) {
    engine::Picks picks;
    for (const engine::Choice& choice : entry.choices)
      picks.push_back({choice.point, choice.picked});
    engine::FindingList findings;
    engine::Retaken<sim::World> unused;
    engine::OneCrashPoint<sim::World> no_crash(0, unused);
    engine::StepRun<sim::World> run(findings, no_crash);
    run.Start({.picks = picks, .faults = 0, .describing = true});
    return StepOf(trace_.bench_->runner().Record(state, id, &run), entry.crash_point.ordinal);
  }

  Step Take(const sim::World& state, const sim::WorldStep& action) {
    sim::World end = state;
    trace_.log_.clear();
    trace_.bench_->actors().Take(end, action);
    Step step = StepOf(state, action, end);
    step.requests = trace_.log_;
    return step;
  }

  void Add(Step step) {
    step.after = step.end;
    sim::EndStep(step.after, digest_);
    trace_.steps_.push_back(std::move(step));
    trace_.log_.clear();
  }

  Trace& trace_;
  const sim::DigestOptions digest_;
};

absl::StatusOr<std::unique_ptr<Trace>> Trace::Make(const model::LoadedScenario& scenario,
                                                   const engine::ScheduleFile& file) {
  std::unique_ptr<Trace> trace(new Trace);
  ASSIGN_OR_RETURN(model::CheckOptions options, model::OptionsOf(file));
  Builder builder(*trace, {.exact = options.exact});
  options.setup_observer = &builder;
  options.write_log = &trace->log_;
  trace->design_ = options.design.name;
  ASSIGN_OR_RETURN(trace->bench_, model::Workbench::Make(scenario, options));
  builder.SeedUpTo(trace->bench_->initial());
  trace->steps_.front().limit = LimitOf(*scenario.scenario, trace->bench_->initial());

  const engine::Path& path = file.schedule.path;
  const engine::Replayed<sim::World> replayed = engine::Replay(trace->bench_->system(), path);
  if (replayed.divergence) {
    return absl::FailedPreconditionError(absl::StrCat("the simulator no longer follows step ",
                                                      replayed.divergence->entry, ": ",
                                                      replayed.divergence->text));
  }
  for (size_t at = 0; at < path.entries.size(); ++at) {
    builder.AddEntry(at == 0 ? *replayed.start : *replayed.steps[at - 1].state, path.entries[at],
                     at);
  }
  return trace;
}

}  // namespace conformance
