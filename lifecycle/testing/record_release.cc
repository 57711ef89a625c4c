// Prints what this version of the controllers stores in each phase, for tests/releases/.
//
// Each line is one of these. A history repeats only the objects and logs that have changed.
//
//   history NAME         starts with an empty cluster
//   object KIND JSON
//   log POD TEXT         with C escapes
//   state MS PHASE NEXT  the cluster so far, at the time MS. NEXT is the phase that follows the
//                        claim's Job if that has ended, and otherwise "-".

#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/migration_fixture.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::testing {
namespace {

// This file is a program. NOLINT(standard-output)
void PrintLine(const std::string& line) { std::puts(line.c_str()); }

class History {
 public:
  History(const char* name, const MemoryEnv& env) : env_(env) {
    PrintLine(absl::StrCat("history ", name));
  }

  // Prints the cluster, and then runs passes until one has read the result of the claim's Job.
  void Harvest(auto& fixture) {
    const std::string state = PrintState(fixture.status().phase());
    const std::string job = fixture.status().active_operation().job_name();
    for (int pass = 0; fixture.status().active_operation().job_name() == job; ++pass) {
      STOPGAP_CHECK(pass < 10, "the result of a Job is not read");
      fixture.Pass();
    }
    PrintLine(absl::StrCat(state, " ", fixture.status().phase()));
  }

  void Rest(const auto& fixture) { PrintLine(PrintState(fixture.status().phase()) + " -"); }

 private:
  // Returns the start of the line `state`.
  std::string PrintState(const std::string& phase) {
    for (const api::Kind kind : api::kAllKinds) {
      for (const api::AnyStored& stored : env_.List(kind, "")) {
        const std::string key = api::ShortName(api::KeyOf(*stored.object));
        // A Job is long, and gets only its TTL later.
        if (kind == api::Kind::kJob && printed_.contains(key)) continue;
        PrintIfChanged(key,
                       absl::StrCat("object ", KindName(kind), " ", api::ToJson(*stored.object)));
      }
    }
    for (const auto& [pod, log] : env_.logs)
      PrintIfChanged(pod, absl::StrCat("log ", pod, " ", absl::CEscape(log)));
    return absl::StrCat("state ", env_.wall_ms, " ", phase);
  }

  void PrintIfChanged(const std::string& key, const std::string& line) {
    if (std::exchange(printed_[key], line) != line) PrintLine(line);
  }

  const MemoryEnv& env_;
  std::map<std::string, std::string> printed_;
};

using migration::MigrationFixture;
using migration::TestDigest;
using schema::SchemaFixture;

void RunJobs(int count, SchemaFixture& fixture, History& history) {
  for (int job = 0; job < count; ++job) {
    const bool has_job =
        fixture.PassUntil([&] { return !fixture.status().active_operation().job_uid().empty(); });
    STOPGAP_CHECK(has_job, "no Job was recorded");
    fixture.RunJobs();
    history.Harvest(fixture);
  }
}

void RecordSchema() {
  SchemaFixture fixture;
  History history("schema-succeeds", fixture.env);
  fixture.report = [](api::FramePayload& frame) {
    frame.set_resolved_digest(api::DigestOf("artifact"));
    frame.set_resolved_reference("registry.example/orders@" + frame.resolved_digest());
  };
  history.Rest(fixture);
  fixture.Approve();
  RunJobs(3, fixture, history);  // The Apply and its proof.
  history.Rest(fixture);
  fixture.declared = false;
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.mutable_policy()->set_apply("Never"); });
  RunJobs(4, fixture, history);  // The readings.
  history.Rest(fixture);
  fixture.Suspend();
  fixture.Pass();
  history.Rest(fixture);
}

void RecordFailedSchema() {
  SchemaFixture fixture("Always");
  History history("schema-fails", fixture.env);
  fixture.report = [&](api::FramePayload& frame) {
    if (frame.operation() != api::runner_operation::kApply) return;
    fixture.declared = false;
    frame.mutable_error()->set_code("StatementFailed");
    frame.mutable_error()->set_message("division by zero");
  };
  history.Rest(fixture);
  RunJobs(3, fixture, history);
  history.Rest(fixture);
}

void RunJob(const char* type, const std::function<api::FramePayload()>& frame,
            MigrationFixture& fixture, History& history) {
  fixture.PassUntilClaimed(type);
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(frame());
  history.Harvest(fixture);
}

void RecordMigration() {
  MigrationFixture fixture("OnApproval");
  History history("migration-succeeds", fixture.store);
  const auto apply = [&] { return fixture.RunFrame("applied", {3, 4}); };
  const auto in_sync = [&] { return fixture.HistoryFrame({}); };
  const auto source = [&] {
    api::FramePayload frame = fixture.Frame();
    frame.set_resolved_digest(TestDigest('a'));
    frame.set_resolved_reference("registry.example/migrations@" + TestDigest('a'));
    frame.set_verification_policy_digest(fixture.claim().verification_policy_digest());
    return frame;
  };
  const auto not_found = [&] {
    api::FramePayload frame = fixture.Frame();
    frame.mutable_error()->set_code("ArtifactNotFound");
    return frame;
  };
  const auto ahead = [&] {
    api::FramePayload frame = fixture.HistoryFrame({});
    frame.mutable_migration_history()->set_current_version(5);
    frame.mutable_migration_history()->add_missing_versions(5);
    return frame;
  };
  history.Rest(fixture);
  RunJob(api::operation::kApply, apply, fixture, history);
  RunJob(api::operation::kHistory, in_sync, fixture, history);
  history.Rest(fixture);
  RunJob(api::operation::kResolve, source, fixture, history);
  RunJob(api::operation::kVerify, source, fixture, history);
  RunJob(api::operation::kHistory, ahead, fixture, history);
  history.Rest(fixture);
  RunJob(api::operation::kResolve, not_found, fixture, history);
  history.Rest(fixture);
  fixture.EditMigration([](api::PtahMigration& one) { one.mutable_spec()->set_suspend(true); });
  fixture.Pass();
  history.Rest(fixture);
}

void RecordUnfinishedMigration(const char* name, const char* outcome,
                               const std::vector<int64_t>& applied) {
  MigrationFixture fixture("Always");
  History history(name, fixture.store);
  history.Rest(fixture);
  const auto apply = [&] { return fixture.RunFrame(outcome, applied); };
  RunJob(api::operation::kApply, apply, fixture, history);
  history.Rest(fixture);
}

}  // namespace
}  // namespace lifecycle::testing

int main() {
  lifecycle::testing::RecordSchema();
  lifecycle::testing::RecordFailedSchema();
  lifecycle::testing::RecordMigration();
  lifecycle::testing::RecordUnfinishedMigration("migration-fails", "failed", {3});
  lifecycle::testing::RecordUnfinishedMigration("migration-is-partial", "partial", {3});
  return 0;
}
