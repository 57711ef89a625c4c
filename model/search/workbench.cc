#include "model/search/workbench.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/timing.h"
#include "model/checks/sampled/sampler.h"
#include "model/passes/admission_memo.h"
#include "model/passes/polls.h"
#include "model/passes/releases.h"
#include "model/scenarios/relevant_mutations.h"
#include "model/scenarios/scenario.pb.h"
#include "model/scenarios/setup.h"
#include "model/search/designs.h"
#include "sim/state/names.h"
#include "sim/state/world_hooks.h"
#include "sim/users/administrator.h"
#include "sim/users/field_mutations.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// The operator's webhook in a design that does not register it for deletions.
class WithoutDeletions final : public api::Admission {
 public:
  explicit WithoutDeletions(const api::Admission& webhook) : webhook_(webhook) {}

  api::AdmissionResponse Review(const api::AdmissionRequest& request,
                                const api::DirectReader& reader) const override {
    return request.verb == api::Verb::kDelete ? api::AdmissionResponse()
                                              : webhook_.Review(request, reader);
  }

 private:
  const api::Admission& webhook_;
};

std::vector<std::string> AskedGoals(const LoadedScenario& loaded) {
  const Scenario& scenario = *loaded.scenario;
  std::vector<std::string> goals(scenario.reaches().begin(), scenario.reaches().end());
  // A scenario with several operations must reach the last one.
  if (scenario.operations() > 1) goals.emplace_back(kLastOperation);
  return goals;
}

}  // namespace

struct Caches {
  explicit Caches(sim::Memoization memoization)
      : interner(&sim::ContentOfAnyAttempt, memoization) {}

  sim::Interner interner;
  const ReleaseAdmission webhook{sim::Releases()};
  const AdmissionMemo remembered{webhook};
  PassMemo passes;
  PassMemo setup_passes;  // Setup has its own design.
  AgreedVariations agreed;
  sampled::CarefulPasses careful;
};

std::shared_ptr<Caches> MakeCaches() { return std::make_shared<Caches>(sim::Memoization::kOn); }

void VerifyEveryPass(Caches& caches) {
  caches.setup_passes.VerifyEveryPass();
  caches.passes.VerifyEveryPass();
}

namespace {

std::shared_ptr<Caches> CachesFor(const CheckOptions& options) {
  if (!options.memo) return std::make_shared<Caches>(sim::Memoization::kOff);
  return options.caches != nullptr ? options.caches : MakeCaches();
}

}  // namespace

struct Workbench::Tools {
  Tools(const LoadedScenario& loaded, const CheckOptions& options)
      : scenario(loaded.scenario),
        design(options.design),
        timing(options.timing),
        digest{.exact = options.exact},
        caches(CachesFor(options)),
        reviewer(options.memo ? caches->remembered : webhook),
        server(interner, {design.policy.reviews_deletions ? &reviewer : &without_deletions},
               sim::WorldHooks(), options.write_log),
        runner(server, design, timing, digest),
        varied(server, design, timing, digest),
        comparer(
            interner, webhook, varied,
            {.digest = digest,
             .vary_jobs = options.vary_jobs,
             .vary_in_search = scenario->vary_inputs() || options.faults_max == engine::kNoLimit,
             .agreed = options.memo ? &caches->agreed : nullptr}),
        actors(server, RulesOf(*scenario)),
        goals(AskedGoals(loaded)) {}

  const std::shared_ptr<const Scenario> scenario;
  const lifecycle::dispatch::Design design;
  const lifecycle::api::Timing timing;
  const sim::DigestOptions digest;
  const std::shared_ptr<Caches> caches;
  sim::Interner& interner = caches->interner;
  const api::Admission& webhook = caches->webhook;
  const api::Admission& reviewer;
  const WithoutDeletions without_deletions{reviewer};
  const sim::ApiServer server;
  PassRunner runner;
  PassRunner varied;  // Runs passes on modified states for comparisons.
  Comparer comparer;
  sim::Actors actors;
  const Goals goals;
  sim::World initial;
  std::optional<sampled::Sampler> sampler;
  std::optional<OperatorSystem> system;
};

Workbench::Workbench(std::unique_ptr<Tools> parts) : parts_(std::move(parts)) {}
Workbench::~Workbench() = default;

OperatorSystem& Workbench::system() { return *parts_->system; }
const sim::World& Workbench::initial() const { return parts_->initial; }
PassRunner& Workbench::runner() { return parts_->runner; }
const sim::Actors& Workbench::actors() const { return parts_->actors; }
const sim::ApiServer& Workbench::server() const { return parts_->server; }
const Comparer& Workbench::comparer() const { return parts_->comparer; }
const Goals& Workbench::goals() const { return parts_->goals; }
const sampled::WhatIfs* Workbench::what_ifs() const {
  return parts_->sampler ? &parts_->sampler->what_ifs() : nullptr;
}

namespace {

std::set<lifecycle::api::Kind> KindsAltered(const Scenario& scenario) {
  std::set<lifecycle::api::Kind> kinds;
  for (const Scenario::Act& act : scenario.person()) {
    const std::optional<sim::ActKey> key = sim::ParseAct(act.what());
    if (key && key->kind) kinds.insert(*key->kind);
  }
  return kinds;
}

Readings ReadingsOf(const Scenario& scenario) {
  if (scenario.endless()) return Readings::kEndless;
  if (scenario.from_start()) return Readings::kAll;
  return scenario.from_last_reading() ? Readings::kOfChain : Readings::kOfRuns;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Workbench>> Workbench::Make(const LoadedScenario& scenario,
                                                           const CheckOptions& options) {
  auto parts = std::make_unique<Tools>(scenario, options);
  // Setup always uses the current design. The design under test applies from the initial state on.
  const lifecycle::dispatch::Design current = lifecycle::dispatch::CurrentDesign();
  PassRunner setup_runner(parts->server, current, parts->timing, parts->digest);
  if (options.memo) {
    setup_runner.UseMemo(parts->caches->setup_passes);
    parts->caches->passes.BeginScenario();
    parts->runner.UseMemo(parts->caches->passes);
    parts->varied.UseMemo(parts->caches->passes);
  }
  absl::StatusOr<sim::World> initial =
      InitialWorld(*parts->scenario, parts->server, setup_runner, parts->actors, parts->digest,
                   options.setup_observer);
  if (!initial.ok()) {
    return absl::Status(initial.status().code(),
                        absl::StrCat(scenario.path, ": ", initial.status().message()));
  }
  parts->initial = *std::move(initial);
  AdaptWorld(parts->runner.concessions(), parts->initial);
  if (const std::set<lifecycle::api::Kind> kinds = KindsAltered(*parts->scenario); !kinds.empty()) {
    parts->actors.OfferFieldMutations(RelevantFieldMutations(
        parts->initial, kinds, OperationsOf(*parts->scenario), parts->server, setup_runner,
        parts->actors, parts->digest, parts->scenario->mutation_seed(), options.replayed_steps));
  }
  if (!options.journal) {
    parts->runner.SilenceJournal();
    parts->varied.SilenceJournal();
  }
  if (parts->scenario->world().failing_reads()) parts->runner.OfferFailingReads();
  if (parts->scenario->world().long_pauses() || parts->scenario->endless())
    parts->runner.CountPauses();
  if (parts->scenario->world().pauses_anywhere()) parts->runner.OfferPausesAnywhere();
  if (parts->scenario->world().late_creates()) parts->runner.OfferLateCreates();
  if (parts->scenario->world().persistent_rejections()) parts->runner.OfferRejections();
  if (parts->scenario->world().recorded_refusals()) parts->runner.OfferRecordedRefusals();
  parts->actors.FollowPolls(std::bind_front(NextPollTimeout, std::cref(parts->runner)));
  if (!options.search_only) {
    parts->sampler.emplace(sampled::Sampler::Options{
        *parts->scenario, scenario.path, scenario.script_sources, parts->webhook, parts->timing,
        parts->design, options.vary_jobs && parts->scenario->vary_inputs(),
        options.memo ? &parts->caches->careful : nullptr});
  }
  parts->system.emplace(
      parts->initial, parts->runner, parts->actors, parts->goals,
      OperatorSystem::Options{
          .operations = OperationsOf(*parts->scenario),
          .readings = ReadingsOf(*parts->scenario),
          .all_minor = parts->scenario->combine() == Scenario::NOWHERE,
          .digest = parts->digest,
          .resync = options.resync,
          .follow_replanning = options.follow_replanning,
          .probe = options.probe,
          .finds_lost_writes = options.design.name == current.name && !options.search_only,
          .comparer = options.search_only ? nullptr : &parts->comparer,
          .sampler = parts->sampler ? &*parts->sampler : nullptr,
          .memos = {&parts->caches->setup_passes, &parts->caches->passes}});
  return std::unique_ptr<Workbench>(new Workbench(std::move(parts)));
}

absl::StatusOr<lifecycle::dispatch::Design> DesignWithExchange(absl::string_view names) {
  return lifecycle::dispatch::Exchanged(lifecycle::dispatch::CurrentDesign(), names);
}

}  // namespace model
