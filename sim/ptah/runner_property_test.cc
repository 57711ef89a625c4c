// Property tests that compare a run's report with its effects, for random migrations and exits.

#include <algorithm>
#include <vector>

#include "gtest/gtest.h"
#include "lifecycle/api/names.h"
#include "rapidcheck/gtest.h"
#include "sim/ptah/database.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

std::vector<TestFile> AnyFiles() {
  const int count = *rc::gen::inRange(1, 4);
  std::vector<TestFile> files;
  for (int at = 0; at < count; ++at) {
    TestFile file;
    file.statements = *rc::gen::inRange(1, 4);
    file.transactional = *rc::gen::arbitrary<bool>();
    if (*rc::gen::inRange(0, 4) == 0) file.fails_at = *rc::gen::inRange(0, file.statements);
    files.push_back(file);
  }
  return files;
}

std::vector<int64_t> RecordedVersions(const Database& database) {
  std::vector<int64_t> versions;
  for (const Database::File& file : database.files) {
    if (file.recorded) versions.push_back(VersionNumber(file));
  }
  return versions;
}

bool LeftSomethingUnrecorded(const Database& database) {
  return std::any_of(database.files.begin(), database.files.end(), [](const Database::File& file) {
    return file.committed > 0 && !file.recorded;
  });
}

// Takes a random step that ends the run.
void EndSomehow(ActorWorld& at) {
  std::vector<WorldStep> ends;
  for (const WorldStep& step : at.Offer()) {
    if (step.kind() == StepKind::kKillPod || step.Is(RunStep::kFinish)) {
      ends.push_back(step);
    }
  }
  RC_ASSERT(!ends.empty());
  at.Take(ends[*rc::gen::inRange<size_t>(0, ends.size())]);
}

RC_GTEST_PROP(RunnerPropertyTest, ReportMatchesTheDatabase, ()) {
  ActorWorld at;
  at.UseMigration(AnyFiles());
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EndSomehow(at);

  const auto frame = at.Frame();
  if (!frame.has_value()) {
    RC_ASSERT(at.Log().empty());
    return;
  }
  if (!frame->has_migration_run()) {
    RC_ASSERT(frame->child_exit_code() == -1);
    RC_ASSERT(RecordedVersions(at.TheDatabase()).empty());
    return;
  }
  const auto& run = frame->migration_run();
  RC_ASSERT(std::vector<int64_t>(run.applied().begin(), run.applied().end()) ==
            RecordedVersions(at.TheDatabase()));
  RC_ASSERT((run.outcome() == api::report_outcome::kPartial) ==
            LeftSomethingUnrecorded(at.TheDatabase()));
  RC_ASSERT((run.outcome() == api::report_outcome::kApplied) == at.TheOperation().finished_ok);
  RC_ASSERT(frame->uncertain() == (run.outcome() == api::report_outcome::kPartial));
}

RC_GTEST_PROP(RunnerPropertyTest, GroundTruthRecordsEachFilesEffect, ()) {
  ActorWorld at;
  at.UseMigration(AnyFiles());
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EndSomehow(at);

  const std::vector<FileEffect>& effect = at.TheOperation().effect;
  RC_ASSERT(effect.size() == at.TheDatabase().files.size());
  for (size_t file = 0; file < effect.size(); ++file) {
    RC_ASSERT(effect[file].version == at.TheDatabase().files[file].version);
    RC_ASSERT(effect[file].committed == at.TheDatabase().files[file].committed);
    RC_ASSERT(effect[file].recorded == at.TheDatabase().files[file].recorded);
  }
}

RC_GTEST_PROP(RunnerPropertyTest, SummaryAgreesWithTheFrame, ()) {
  ActorWorld at;
  at.UseMigration(AnyFiles());
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EndSomehow(at);

  const auto summary = at.Summary();
  if (!summary.has_value()) return;
  const auto frame = at.Frame();
  RC_ASSERT(frame.has_value());
  RC_ASSERT(summary->migration().outcome() == frame->migration_run().outcome());
  RC_ASSERT(summary->migration().applied_count() == frame->migration_run().applied_size());
  RC_ASSERT(summary->uncertain() == frame->uncertain());
}

RC_GTEST_PROP(RunnerPropertyTest, APauseChangesNothing, ()) {
  const std::vector<TestFile> files = AnyFiles();
  ActorWorld straight;
  straight.UseMigration(files);
  straight.AddJob();
  straight.Take(StepKind::kStartPod);
  straight.Take(RunStep::kFinish);

  ActorWorld paused;
  paused.UseMigration(files);
  paused.AddJob();
  paused.Take(StepKind::kStartPod);
  while (paused.Find(RunStep{RunStep::kPause, 1}).has_value()) {
    paused.Take(RunStep{RunStep::kPause, 1});
  }
  paused.Take(RunStep::kFinish);
  RC_ASSERT(paused.Log() == straight.Log());
  RC_ASSERT(ViewDigest(paused.world, {}) == ViewDigest(straight.world, {}));
  RC_ASSERT(RecordedVersions(paused.TheDatabase()) == RecordedVersions(straight.TheDatabase()));
}

}  // namespace
}  // namespace sim
