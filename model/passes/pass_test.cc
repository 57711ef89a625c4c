#include "model/passes/pass.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/retake.h"
#include "engine/run.h"
#include "model/catalog/objects.h"
#include "model/judge/checker.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/workbench.h"
#include "sim/users/external_edits.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

class PassTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const auto scenario = LoadNamedScenario("scenarios", GetParam());
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    auto bench = Workbench::Make(*scenario, {});
    ASSERT_TRUE(bench.ok()) << bench.status();
    bench_ = *std::move(bench);
  }

  sim::World RunWhole(const sim::World& world) { return bench_->runner().Run(world, {0, 0}); }

  // Returns the world before each due pass of a fault-free run.
  std::vector<sim::World> AlongTheRun(int passes) {
    std::vector<sim::World> worlds;
    sim::World world = bench_->initial();
    while (static_cast<int>(worlds.size()) < passes) {
      const sim::Process& process = world.processes[0];
      if (sim::IsDue(world, process, process.work[0])) {
        worlds.push_back(world);
        world = RunWhole(world);
        continue;
      }
      bool stepped = false;
      for (const sim::WorldStep& step : bench_->actors().Offer(world)) {
        if (step.cost != 0 || step.Is(sim::RunStep::kPause)) continue;
        bench_->actors().Take(world, step);
        sim::EndStep(world, {});
        stepped = true;
        break;
      }
      if (!stepped) break;
    }
    return worlds;
  }

  // The pass as a search runs it, and the choices it was offered.
  struct Searched {
    sim::World end;
    std::vector<uint32_t> pauses;  // The choice points that cost nothing: the possible pauses.
    size_t faults = 0;             // The choice points that are faults.
  };
  Searched Search(const sim::World& world, PassId id, engine::Picks picks) {
    engine::FindingList findings;
    engine::Retaken<sim::World> no_crash;
    engine::OneCrashPoint<sim::World> sink(0, no_crash);
    engine::StepRun<sim::World> run(findings, sink);
    run.Start({.picks = std::move(picks)});
    Searched searched{bench_->runner().Run(world, id, &run), {}, 0};
    for (uint32_t point = 0; point < run.points().size(); ++point) {
      if (run.points()[point].faults == 0) {
        searched.pauses.push_back(point);
      } else {
        ++searched.faults;
      }
    }
    return searched;
  }

  // Returns the first world in which a pass is paused just before its Job create.
  sim::World PausedBeforeItsCreate() {
    for (sim::World world : AlongTheRun(8)) {
      world.person.Edit(sim::Act::kPreempt) = 1;
      world.person.Edit(sim::Act::kSquatJob) = 1;
      for (const uint32_t point : Search(world, {0, 0}, {}).pauses) {
        const sim::World paused = Search(world, {0, 0}, {{point, 1}}).end;
        if (IsMarkedWithoutJob(paused)) return paused;
      }
    }
    ADD_FAILURE() << "no pass pauses before its create";
    return bench_->initial();
  }

  static bool IsMarkedWithoutJob(const sim::World& world) {
    const api::ActiveOperation* claim = ResourceOf(world).claim;
    return claim != nullptr && claim->dispatch_started() && CountJobs(world) == 0;
  }
  static ResourceView ResourceOf(const sim::World& world) {
    return ViewOf(world.Find(world.processes[0].work[0].resource)->object);
  }
  static int CountJobs(const sim::World& world) {
    return static_cast<int>(std::count_if(
        world.objects.begin(), world.objects.end(),
        [](const sim::Entry& entry) { return entry.object->key.kind == api::Kind::kJob; }));
  }

  std::unique_ptr<Workbench> bench_;
};

TEST_P(PassTest, PausesOnlyAroundDispatchWrites) {
  size_t pauses = 0;
  for (sim::World world : AlongTheRun(8)) {
    world.person.Edit(sim::Act::kPreempt) = 0;
    world.person.Edit(sim::Act::kSquatJob) = 1;
    EXPECT_TRUE(Search(world, {0, 0}, {}).pauses.empty()) << "passes are whole";
    const base::Hash128 whole = sim::StateKey(RunWhole(world), {});
    world.person.Edit(sim::Act::kPreempt) = 1;
    for (const uint32_t point : Search(world, {0, 0}, {}).pauses) {
      ++pauses;
      sim::World paused = Search(world, {0, 0}, {{point, 1}}).end;
      EXPECT_NE(paused.processes[0].work[0].paused, nullptr);
      EXPECT_TRUE(sim::IsDue(paused, paused.processes[0], paused.processes[0].work[0]));
      EXPECT_EQ(paused.person.Left(sim::Act::kPreempt), 0);
      EXPECT_EQ(sim::StateKey(RunWhole(paused), {}), whole);
    }
  }
  // Before the mark, before and after the create, before the UID is recorded.
  EXPECT_EQ(pauses, 4u);
}

TEST_P(PassTest, PausesForTheExternalEditsOfAnyUser) {
  size_t of_readings = 0;
  for (sim::World world : AlongTheRun(16)) {
    const auto pauses = [&](const char* user) {
      world.person = {};
      world.person.Edit(sim::Act::kPreempt) = 1;
      world.person.Edit(sim::ActKey{.act = sim::Act::kSquatJob, .user = user}) = 1;
      return Search(world, {0, 0}, {}).pauses.size();
    };
    EXPECT_EQ(pauses("bob"), pauses(""));
    const api::ActiveOperation* claim = ResourceOf(world).claim;
    if (claim != nullptr && !IsApply(*claim)) of_readings += pauses("bob");
  }
  EXPECT_GT(of_readings, 0u);
}

TEST_P(PassTest, DoesNotPauseWithoutAConcurrentActor) {
  for (sim::World world : AlongTheRun(8)) {
    world.person = {};
    world.person.Edit(sim::Act::kPreempt) = 1;
    EXPECT_TRUE(Search(world, {0, 0}, {}).pauses.empty());
  }
}

// 1. The first manager marks its claim and pauses before the create.
// 2. A minute later the second finds a mark and still no Job, so the outcome is unknown: the claim
//    goes.
// 3. The first goes on: its create is refused, and it withdraws no mark.
TEST_P(PassTest, ACreateThatComesAfterItsClaimWasRetiredIsRefused) {
  sim::World world = PausedBeforeItsCreate();
  world.processes.push_back(world.processes[0]);
  world.processes[1].name = "second";
  world.processes[1].work[0].paused = nullptr;
  world = bench_->runner().Run(world, {1, 0});
  ASSERT_NE(ResourceOf(world).claim, nullptr) << "its Job may show yet";
  world.now_ms += 60'000;
  world = bench_->runner().Run(world, {1, 0});
  ASSERT_EQ(ResourceOf(world).claim, nullptr);
  const sim::Handle settled = world.Find(world.processes[0].work[0].resource)->object;
  world = RunWhole(world);
  EXPECT_EQ(CountJobs(world), 0);
  EXPECT_EQ(world.Find(world.processes[0].work[0].resource)->object, settled);
}

// Pauses the pass before each of its calls in turn and resumes it.
TEST_P(PassTest, ResumingAfterAnyCallGivesTheSameState) {
  for (const sim::World& world : AlongTheRun(8)) {
    const base::Hash128 whole = sim::StateKey(RunWhole(world), {});
    for (size_t calls = 0;; ++calls) {
      const auto paused = bench_->runner().PauseAfter(world, {0, 0}, calls);
      if (!paused) break;
      SCOPED_TRACE(absl::StrCat("paused before call ", calls));
      ASSERT_NE(paused->processes[0].work[0].paused, nullptr);
      sim::World resumed = RunWhole(*paused);
      // A poll that was paused is repeated, instead of being parked.
      const sim::Due due = RunWhole(world).processes[0].work[0].due;
      if (due.when == sim::Due::When::kParked) resumed.processes[0].work[0].due = due;
      EXPECT_EQ(sim::StateKey(resumed, {}), whole);
    }
  }
}

TEST_P(PassTest, APausedPassIsPartOfTheStateKey) {
  const sim::World& world = bench_->initial();
  const auto first = bench_->runner().PauseAfter(world, {0, 0}, 1);
  const auto second = bench_->runner().PauseAfter(world, {0, 0}, 2);
  ASSERT_TRUE(first && second);
  EXPECT_NE(sim::StateKey(*first, {}), sim::StateKey(world, {}));
  EXPECT_NE(sim::StateKey(*first, {}), sim::StateKey(*second, {}));
}

TEST_P(PassTest, ACrashDropsMemoryAndPausedPasses) {
  const auto paused = bench_->runner().PauseAfter(bench_->initial(), {0, 0}, 1);
  ASSERT_TRUE(paused);
  const sim::World stopped = Stopped(*paused, 0, {});
  EXPECT_EQ(stopped.processes[0].work[0].paused, nullptr);
  EXPECT_EQ(*stopped.processes[0].memories[0], api::Memory{});
  EXPECT_EQ(stopped.processes[0].work[0].due.when, sim::Due::When::kNow);
}

TEST_P(PassTest, DirectReadsCanTimeOut) {
  const sim::World world = bench_->initial();
  const size_t before = Search(world, {0, 0}, {}).faults;
  bench_->runner().OfferFailingReads();
  const Searched normal = Search(world, {0, 0}, {});
  EXPECT_GT(normal.faults, before);
  // The first call of a pass reads its resource: if that fails, it only returns an error.
  const Searched failed = Search(world, {0, 0}, {{0, 1}});
  EXPECT_EQ(sim::ViewDigest(failed.end, {}), sim::ViewDigest(world, {}));
  EXPECT_NE(sim::ViewDigest(normal.end, {}), sim::ViewDigest(world, {}));
  EXPECT_TRUE(sim::IsDue(failed.end, failed.end.processes[0], failed.end.processes[0].work[0]));
}

TEST_P(PassTest, ACrashDropsTheStaleCache) {
  sim::World world = bench_->initial();
  world.processes[0].cache = std::make_shared<const std::vector<sim::Entry>>(world.objects);
  EXPECT_EQ(Stopped(world, 0, {}).processes[0].cache, nullptr);
}

TEST_P(PassTest, RecordsTheWorldAndTraceAtEachWrite) {
  const auto find = [](const sim::World& world, const api::Key& key) -> sim::Handle {
    const sim::Entry* entry = world.Find(key);
    return entry == nullptr ? nullptr : entry->object;
  };
  size_t most_writes = 0;
  for (const sim::World& world : AlongTheRun(8)) {
    const PassRecord record = bench_->runner().Record(world, {0, 0});
    most_writes = std::max(most_writes, record.writes.size());
    WriteSet so_far;
    for (const SentWrite& write : record.writes) {
      so_far |= write.writes;
      EXPECT_EQ(write.trace.writes, so_far);
      EXPECT_EQ(find(*write.world_before, write.request.key), write.before);
      EXPECT_EQ(find(*write.world_after, write.request.key), write.after);
    }
  }
  EXPECT_GT(most_writes, 2u);
}

TEST_P(PassTest, IsTheSameEveryTime) {
  for (const sim::World& world : AlongTheRun(8)) {
    EXPECT_EQ(sim::StateKey(RunWhole(world), {}), sim::StateKey(RunWhole(world), {}));
  }
}

TEST_P(PassTest, SeveralProcessesPassOverOneResource) {
  for (const sim::World& world : AlongTheRun(6)) {
    sim::World two = world;
    two.processes.push_back(two.processes[0]);
    two.processes[1].name = "second";
    const sim::World after = bench_->runner().Run(two, {1, 0});
    // The second process did a pass of its own, and drew tokens of its own; the first still has its
    // pass to make.
    EXPECT_EQ(after.objects.size(), RunWhole(world).objects.size());
    EXPECT_TRUE(sim::IsDue(after, after.processes[0], after.processes[0].work[0]));
    EXPECT_EQ(*after.processes[0].memories[0], *world.processes[0].memories[0]);
  }
}

INSTANTIATE_TEST_SUITE_P(Families, PassTest, testing::Values("schema-always", "migration-always"),
                         [](const auto& info) {
                           std::string name = info.param;
                           for (char& c : name) {
                             if (c == '-') c = '_';
                           }
                           return name;
                         });

TEST(WriteFaultTest, ACreateOfAJobMayBeRefusedAndLostEitherWay) {
  api::Request request;
  request.verb = api::Verb::kCreate;
  request.key.kind = api::Kind::kJob;
  EXPECT_EQ(
      WriteFaultsOf(request),
      (std::vector<WriteFault>{WriteFault::kNone, WriteFault::kRefused, WriteFault::kLostNotStored,
                               WriteFault::kLostStored, WriteFault::kErrorStored}));
}

TEST(WriteFaultTest, APatchMayConflictFailAndBeLost) {
  EXPECT_EQ(WriteFaultsOf(api::Request{}),
            (std::vector<WriteFault>{WriteFault::kNone, WriteFault::kConflict,
                                     WriteFault::kLostNotStored, WriteFault::kLostStored}));
}

}  // namespace
}  // namespace model
