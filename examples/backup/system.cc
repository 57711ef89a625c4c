#include "examples/backup/system.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "examples/backup/kind.h"
#include "lifecycle/api/errors.h"

namespace backup {
namespace {

namespace api = lifecycle::api;

constexpr char kName[] = "nightly";

const Backup& Stored(const World& world) { return *world.Get<Backup>("default", kName); }

api::Response Write(const sim::ApiServer& server, World& world, api::Verb verb,
                    std::shared_ptr<Backup> backup) {
  api::Request request;
  request.verb = verb;
  request.key = api::KeyOf(*backup);
  const sim::Entry* entry = world.Find(request.key);
  request.version = entry == nullptr ? 0 : entry->version;
  request.body = std::move(backup);
  request.sender = "person";
  return server.Write(world, request);
}

// The API server and storage as seen by a pass. Injects crashes and lost responses at each write.
class Environment final : public api::Env, public Storage {
 public:
  Environment(const sim::ApiServer& server, World& world, engine::StepRun<World>& run)
      : server_(server), world_(world), run_(run) {}

  api::Response Execute(const api::Call& call) override {
    if (const auto* read = std::get_if<api::ReadCall>(&call.body)) {
      return server_.Read(world_, *read);
    }
    const auto* write = std::get_if<api::Request>(&call.body);
    STOPGAP_CHECK(write != nullptr, "the controller may only read and write objects");
    const uint32_t write_fault = run_.Choose(2, 1, [](uint32_t picked) {
      return engine::ChoiceText{"the write", picked == 0 ? "succeeds" : "loses its response"};
    });
    StopAfter("the copy");
    api::Response response = server_.Write(world_, *write);
    if (response.status.ok()) run_.Wrote();
    StopAfter("the write");
    if (write_fault != 0)
      response.status = api::ToStatus({504, "Timeout", "the outcome is unknown"});
    return response;
  }

  bool Has(int64_t copy) const override { return world_.made[copy - 1] > 0; }
  void Make(int64_t copy) override { ++world_.made[copy - 1]; }

 private:
  void StopAfter(const char* what) {
    run_.CrashPoint(
        {}, [&] { return world_; }, [&] { return absl::StrCat("the process stops after ", what); });
  }

  const sim::ApiServer& server_;
  World& world_;
  engine::StepRun<World>& run_;
};

}  // namespace

const char* PropertyName(uint32_t property) {
  return property == kNoCopyIsMadeTwice ? "no copy is made twice" : "every copy is made";
}

BackupSystem::BackupSystem(const Scenario& scenario)
    : scenario_(scenario), server_(interner_, {}, hooks_) {}

std::vector<World> BackupSystem::Initial() {
  World world;
  world.asks_left = scenario_.asks();
  world.made.resize(scenario_.asks());
  auto backup = std::make_shared<Backup>();
  backup->mutable_metadata()->set_name(kName);
  backup->mutable_metadata()->set_namespace_("default");
  STOPGAP_CHECK(Write(server_, world, api::Verb::kCreate, std::move(backup)).status.ok(), kName);
  return {std::move(world)};
}

// Resource versions are omitted, because no client holds one between steps.
engine::Key128 BackupSystem::Key(const World& world) const {
  base::Hasher hasher;
  for (const sim::Entry& entry : world.objects) hasher.Hash(entry.object->content);
  for (const int times : world.made) hasher.Int(static_cast<uint64_t>(times));
  const base::Hash128 hash = hasher.Int(static_cast<uint64_t>(world.asks_left)).Finish();
  return {hash.hi, hash.lo};
}

void BackupSystem::Steps(const World& world, std::vector<Step>& steps) const {
  if (Stored(world).status().made() < Stored(world).spec().wanted()) {
    steps.push_back({{.recovers = true, .pass = true, .due_now = true}, true});
  }
  if (world.asks_left > 0) steps.push_back({{}, false});
}

std::string BackupSystem::Label(const World&, const Step& step) const {
  return step.pass ? "a pass of the controller" : "the user requests another copy";
}

std::optional<World> BackupSystem::Execute(const World& world, const Step& step,
                                           engine::StepRun<World>& run) {
  World next = world;
  if (step.pass) {
    Environment environment(server_, next, run);
    api::Client client(environment, "controller");
    // A pass that fails is repeated: the Backup still lacks a copy.
    Reconcile(client, environment, {.careless = scenario_.careless(), .hasty = scenario_.hasty()},
              kName)
        .IgnoreError();
    return next;
  }
  --next.asks_left;
  auto backup = std::make_shared<Backup>(Stored(next));
  backup->mutable_spec()->set_wanted(backup->spec().wanted() + 1);
  STOPGAP_CHECK(Write(server_, next, api::Verb::kUpdate, std::move(backup)).status.ok(), kName);
  return next;
}

engine::StateStatus BackupSystem::Check(const World& world, engine::Visit& visit) const {
  visit.Premise(kNoCopyIsMadeTwice);
  visit.Premise(kEveryCopyIsMade);
  const auto twice =
      std::find_if(world.made.begin(), world.made.end(), [](int times) { return times > 1; });
  if (twice != world.made.end()) {
    visit.Violate(kNoCopyIsMadeTwice, [&] {
      return absl::StrCat("copy ", twice - world.made.begin() + 1, " was made ", *twice, " times");
    });
  }
  // Use the ground truth, not the status that the controller wrote.
  const auto there =
      std::count_if(world.made.begin(), world.made.end(), [](int times) { return times > 0; });
  const bool settled = there == Stored(world).spec().wanted();
  return settled ? engine::StateStatus::kSettled : engine::StateStatus::kOpen;
}

}  // namespace backup
