// Tests of the three digests and of EndStep.

#include "sim/state/world.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "sim/state/names.h"
#include "sim/testing/world_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr DigestOptions kExact{.exact = true};

// Returns a World in which every part is populated.
std::unique_ptr<TestStore> FullStore() {
  auto store = std::make_unique<TestStore>();
  World& world = store->world;
  api::PtahSchema schema = store->Create(Named<api::PtahSchema>("a"));
  schema.mutable_status()->set_next_reconciliation_time_ms(world.now_ms + 60'000);
  store->PatchStatus(schema);
  store->Create(Named<api::ServiceAccount>(api::kDefaultServiceAccount));
  api::Pod pod = store->Create(Named<api::Pod>("p"));
  world.logs.Edit(pod.metadata().uid()).text = std::make_shared<std::string>("log");
  world.processes.push_back(Manager());
  world.processes[0].work.push_back(WorkOn(api::KeyOf(schema)));
  api::LeaseObservation& seen = world.processes[0].memories[0].Edit().leases["lease"];
  seen.holder = "another";
  seen.duration_seconds = 10;
  seen.first_seen_ms = world.now_ms;
  seen.version = 1;
  OperationTruth& operation = world.truth.operations.Edit("operation");
  operation.id = "operation";
  operation.mutating = true;
  operation.execution_not_after_ms = world.now_ms + 60'000;
  world.truth.databases.emplace_back();
  world.truth.databases[0].Edit().statements = 3;
  world.runs.emplace_back();
  world.runs[0].Edit().pod_uid = pod.metadata().uid();
  world.rivals.emplace_back();
  world.rivals[0].holder = "rival";
  world.person.Edit(Act::kApprove) = 1;
  EndStep(world, {});
  return store;
}

// Returns the digests that `change` affects: "v" (view), "m" (memory), "t" (truth).
std::string Moved(const std::function<void(TestStore&)>& change,
                  const DigestOptions& options = {}) {
  const auto store = FullStore();
  const World before = store->world;
  change(*store);
  std::string moved;
  if (ViewDigest(before, options) != ViewDigest(store->world, options)) moved += "v";
  if (MemoryDigest(before, options) != MemoryDigest(store->world, options)) moved += "m";
  if (TruthDigest(before, options) != TruthDigest(store->world, options)) moved += "t";
  EXPECT_EQ(moved.empty(), StateKey(before, options) == StateKey(store->world, options));
  return moved;
}

Process& ProcessOf(TestStore& store) { return store.world.processes[0]; }
Work& WorkOf(TestStore& store) { return ProcessOf(store).work[0]; }
api::LeaseObservation& SeenBy(TestStore& store) {
  return ProcessOf(store).memories[0].Edit().leases["lease"];
}

TEST(WorldTest, FindsPutsAndErasesInKeyOrder) {
  TestStore store;
  store.Create(Named<api::ConfigMap>("b"));
  store.Create(Named<api::PtahSchema>("z"));
  store.Create(Named<api::ConfigMap>("a"));
  ASSERT_EQ(store.world.objects.size(), 3u);
  for (size_t i = 1; i < store.world.objects.size(); ++i) {
    EXPECT_LT(store.world.objects[i - 1].object->key, store.world.objects[i].object->key);
  }
  EXPECT_NE(store.world.Get<api::ConfigMap>("ns", "a"), nullptr);
  EXPECT_EQ(store.world.Get<api::ConfigMap>("other", "a"), nullptr);
  store.world.Erase(api::KeyOf(Named<api::ConfigMap>("a")));
  EXPECT_EQ(store.world.Get<api::ConfigMap>("ns", "a"), nullptr);
}

TEST(WorldTest, ACopyIsAValue) {
  const auto store = FullStore();
  const World copy = store->world;
  const base::Hash128 before = StateKey(copy, {});
  store->Create(Named<api::ConfigMap>("c"));
  SeenBy(*store).holder = "another";
  store->world.truth.operations.Edit("operation").marked = true;
  store->world.truth.databases[0].Edit().in_force = 1;
  store->world.runs[0].Edit().statement = 1;
  store->world.person.Edit(Act::kApprove) = 0;
  store->world.logs.Edit(copy.logs.begin()->first).lost = true;
  EXPECT_EQ(StateKey(copy, {}), before);
  EXPECT_NE(StateKey(store->world, {}), before);
}

// ---- Digest contents ----

TEST(DigestTest, ObjectsAndLogsAreTheView) {
  EXPECT_EQ(Moved([](TestStore&) {}), "");
  EXPECT_EQ(Moved([](TestStore& store) { store.Create(Named<api::ConfigMap>("c")); }), "v");
  EXPECT_EQ(Moved([](TestStore& store) {
              store.world.logs.Edit(store.world.logs.begin()->first).lost = true;
            }),
            "v");
  EXPECT_EQ(Moved([](TestStore& store) {
              store.world.logs.Edit(store.world.logs.begin()->first).content = {1, 2};
            }),
            "v");
}

TEST(DigestTest, VersionsAreInTheMemoryDigest) {
  EXPECT_EQ(Moved([](TestStore& store) { store.world.objects[0].version = 2; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) { SeenBy(store).version = 2; }), "m");
}

TEST(DigestTest, ProcessStateIsInTheMemoryDigest) {
  EXPECT_EQ(Moved([](TestStore& store) { SeenBy(store).holder = "x"; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) { SeenBy(store).duration_seconds = 7; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) {
              ProcessOf(store).memories[0].Edit().log_failures["pod"].first_failed_ms = 1;
            }),
            "m");
  EXPECT_EQ(Moved([](TestStore& store) { ProcessOf(store).running = false; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) { ProcessOf(store).wall_offset_ms = 5; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) {
              ProcessOf(store).cache = std::make_shared<std::vector<Entry>>(store.world.objects);
            }),
            "m");
  EXPECT_EQ(Moved([](TestStore& store) {
              ProcessOf(store).configuration.Edit().controller_revision = "r2";
            }),
            "m");
  EXPECT_EQ(Moved([](TestStore& store) { WorkOf(store).due = {.when = Due::When::kNever}; }), "m");
  EXPECT_EQ(Moved([](TestStore& store) { WorkOf(store).paused = std::make_shared<PausedPass>(); }),
            "m");
  EXPECT_EQ(Moved([](TestStore& store) {
              store.world.in_flight.push_back(
                  {.request = TestStore::CreateRequest(Named<api::Job>("j"))});
            }),
            "m");
}

TEST(DigestTest, APausedPassReadsTheMonotonicClockFromAnyOrigin) {
  // The pass has read the clock a minute ago, when it had watched a Lease of 10 s for `watched_ms`.
  const auto key = [](int64_t uptime_ms, int64_t watched_ms) {
    const std::unique_ptr<TestStore> store = FullStore();
    ProcessOf(*store).started_ms = store->world.now_ms - uptime_ms;
    const auto pass = std::make_shared<PausedPass>();
    const int64_t read_ms = uptime_ms - 60'000;
    pass->responses.emplace_back().time_ms = read_ms;
    pass->monotonic_readings = {0};
    WorkOf(*store).paused = pass;
    ProcessOf(*store).memories[0].Edit().leases["lease"].first_seen_ms = read_ms - watched_ms;
    return StateKey(store->world, {});
  };
  EXPECT_EQ(key(100'000, 9'000), key(200'000, 9'000));
  EXPECT_EQ(key(100'000, 10'000), key(100'000, 20'000));
  EXPECT_NE(key(100'000, 9'000), key(100'000, 10'000));
}

TEST(DigestTest, GroundTruthIsInTheTruthDigest) {
  const auto of_operation = [](const std::function<void(OperationTruth&)>& change) {
    return Moved([&](TestStore& store) { change(store.world.truth.operations.Edit("operation")); });
  };
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.created = Count::kOne; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.creates_in_flight = Count::kOne; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.read_back = {"u"}; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.effect = {FileEffect{}}; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.reading = Reading{}; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.disturbed = true; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.open = false; }), "t");
  EXPECT_EQ(of_operation([](OperationTruth& o) { o.execution_not_after_ms += 1; }), "t");
  EXPECT_EQ(
      Moved([](TestStore& store) { store.world.truth.approvals.Edit("a").consumed_by = "o"; }),
      "t");
  EXPECT_EQ(Moved([](TestStore& store) { store.world.truth.databases[0].Edit().in_force = 1; }),
            "t");
  EXPECT_EQ(Moved([](TestStore& store) { store.world.truth.apply_claims = 1; }), "t");
  EXPECT_EQ(Moved([](TestStore& store) { store.world.runs[0].Edit().state = RunState::kEnded; }),
            "t");
  EXPECT_EQ(Moved([](TestStore& store) { store.world.rivals[0].rounds_left = 1; }), "t");
  EXPECT_EQ(Moved([](TestStore& store) { store.world.person.Edit(Act::kApprove) = 0; }), "t");
}

TEST(DigestTest, DisplayOnlyFieldsAreInNoDigest) {
  EXPECT_EQ(Moved([](TestStore& store) { store.world.runs[0].Edit().started_ms = 5; }), "");
  EXPECT_EQ(Moved([](TestStore& store) { SeenBy(store).renew_time_ms = 5; }), "");
  EXPECT_EQ(Moved([](TestStore& store) { SeenBy(store).transitions = 1; }), "");
  EXPECT_EQ(Moved([](TestStore& store) {
              ProcessOf(store).started_ms += 1;
              SeenBy(store).first_seen_ms -= 1;
            }),
            "");
}

TEST(DigestTest, TheOrderOfApprovalsIsPartOfTheViewAlthoughTheirTimesAreNot) {
  const auto view = [](int64_t first_ms, int64_t second_ms) {
    TestStore store;
    store.world.now_ms = first_ms;
    store.Create(Named<api::PtahSchemaApproval>("a"));
    store.world.now_ms = second_ms;
    store.Create(Named<api::PtahSchemaApproval>("b"));
    return ViewDigest(store.world, {});
  };
  EXPECT_EQ(view(10, 20), view(100, 900));
  EXPECT_NE(view(10, 20), view(20, 10));
  EXPECT_NE(view(10, 20), view(10, 10));
}

// ---- Time ----

// The same world, an hour later in everything.
World LaterByAnHour() {
  constexpr int64_t kHourMs = 3'600'000;
  static Interner interner;  // The handles outlive the test's own store.
  const auto store = FullStore();
  World world = store->world;
  for (Entry& entry : world.objects) {
    if (entry.object->key.kind == api::Kind::kPtahSchema) {
      auto schema = std::make_shared<api::PtahSchema>(entry.object->As<api::PtahSchema>());
      schema->mutable_metadata()->set_creation_timestamp_ms(
          schema->metadata().creation_timestamp_ms() + kHourMs);
      schema->mutable_status()->set_next_reconciliation_time_ms(
          schema->status().next_reconciliation_time_ms() + kHourMs);
      entry.object = interner.Intern(entry.object->key.kind, schema);
    } else {
      const std::shared_ptr<google::protobuf::Message> other(entry.object->message->New());
      other->CopyFrom(*entry.object->message);
      api::ObjectMeta& meta = *api::MutableMetaOf(other.get());
      meta.set_creation_timestamp_ms(meta.creation_timestamp_ms() + kHourMs);
      entry.object = interner.Intern(entry.object->key.kind, other);
    }
  }
  world.now_ms += kHourMs;
  world.processes[0].started_ms += kHourMs;
  world.truth.operations.Edit("operation").execution_not_after_ms += kHourMs;
  return world;
}

TEST(DigestTest, AWorldIsTheSameAnHourLater) {
  const auto store = FullStore();
  const World later = LaterByAnHour();
  EXPECT_EQ(ViewDigest(store->world, {}), ViewDigest(later, {}));
  EXPECT_EQ(MemoryDigest(store->world, {}), MemoryDigest(later, {}));
  EXPECT_EQ(TruthDigest(store->world, {}), TruthDigest(later, {}));
  EXPECT_NE(StateKey(store->world, kExact), StateKey(later, kExact));
}

TEST(DigestTest, TimeMattersOnlyUntilTheLastDeadline) {
  const auto advance = [](int64_t by_ms) {
    return [by_ms](TestStore& store) { store.world.now_ms += by_ms; };
  };
  EXPECT_EQ(Moved(advance(1)), "vmt");
  // Once every deadline is past and the Lease was watched for long enough, nothing moves any more.
  // That of a Pod which has not started can be a day away.
  const auto store = FullStore();
  store->world.now_ms += 90'000'000;
  const base::Hash128 late = StateKey(store->world, {});
  store->world.now_ms += 100'000;
  EXPECT_EQ(StateKey(store->world, {}), late);
}

// Without an observed exit, the controller waits for the grace period and then for the Job.
TEST(DigestTest, ARunPastItsDeadlineCountsUntilItsGraceIsOver) {
  const auto store = FullStore();
  OperationTruth& operation = store->world.truth.operations.Edit("operation");
  operation.grace_ms = 30'000;
  const int64_t deadline_ms = operation.execution_not_after_ms;
  const auto truth_after = [&](int64_t past_ms) {
    store->world.now_ms = deadline_ms + past_ms;
    return TruthDigest(store->world, {});
  };
  EXPECT_NE(truth_after(20'000), truth_after(29'999));
  EXPECT_NE(truth_after(29'999), truth_after(30'000));
  const int64_t over_ms = 30'000 + api::Timing{}.migration_job_grace_ms;
  EXPECT_NE(truth_after(over_ms - 1), truth_after(over_ms));
  EXPECT_EQ(truth_after(over_ms), truth_after(over_ms + 10'000));
}

TEST(DigestTest, ContentIsWithoutAnyTime) {
  const auto store = FullStore();
  const base::Hash128 before = ContentDigest(store->world);
  store->world.now_ms += 100'000;
  EXPECT_EQ(ContentDigest(store->world), before);
  store->Create(Named<api::ConfigMap>("c"));
  EXPECT_NE(ContentDigest(store->world), before);
}

TEST(DigestTest, DueTimesAreRelative) {
  const auto due_in = [](Due::When when, int64_t by_ms) {
    return [=](TestStore& store) {
      WorkOf(store).due = Due{.when = when, .at_ms = store.world.now_ms + by_ms};
    };
  };
  const auto key = [](const std::function<void(TestStore&)>& change) {
    const auto store = FullStore();
    change(*store);
    return MemoryDigest(store->world, {});
  };
  EXPECT_NE(key(due_in(Due::When::kAt, 5)), key(due_in(Due::When::kAt, 6)));
  EXPECT_EQ(key(due_in(Due::When::kAt, 0)), key(due_in(Due::When::kAt, -9)));
  EXPECT_EQ(key(due_in(Due::When::kNow, 5)), key(due_in(Due::When::kNow, 6)));
  EXPECT_EQ(key(due_in(Due::When::kNever, 5)), key(due_in(Due::When::kNever, 6)));
  EXPECT_NE(key(due_in(Due::When::kAt, 0)), key(due_in(Due::When::kParked, 0)));
}

// ---- The end of a step ----

TEST(EndStepTest, UnheldVersionsBecomeOne) {
  TestStore store;
  api::PtahSchema schema = store.Create(Named<api::PtahSchema>("a"));
  schema.mutable_spec()->set_suspend(true);
  store.Patch(schema);
  EXPECT_EQ(store.VersionOf<api::PtahSchema>("a"), 2);
  EndStep(store.world, {});
  EXPECT_EQ(store.VersionOf<api::PtahSchema>("a"), 1);
}

TEST(EndStepTest, ExactKeepsVersionsAsTheyAre) {
  TestStore store;
  api::PtahSchema schema = store.Create(Named<api::PtahSchema>("a"));
  schema.mutable_spec()->set_suspend(true);
  store.Patch(schema);
  EndStep(store.world, kExact);
  EXPECT_EQ(store.VersionOf<api::PtahSchema>("a"), 2);
}

TEST(EndStepTest, HeldVersionsAreNumberedByRankAndStayDistinct) {
  TestStore store;
  api::Lease lease = Named<api::Lease>("l");
  lease.mutable_metadata()->set_namespace_("ptah-system");
  lease = store.Create(lease);
  store.world.processes.push_back(Manager());
  auto& leases = store.world.processes[0].memories[0].Edit().leases;
  leases["l"].version = 1;
  for (int i = 0; i < 4; ++i) {
    lease.mutable_spec()->set_lease_transitions(i);
    lease = store.Patch(lease);
  }
  EndStep(store.world, {});
  const Entry* entry = store.world.Find(api::KeyOf(lease));
  EXPECT_EQ(entry->version, 2);  // Changed since: later than what is held.
  EXPECT_EQ(store.world.processes[0].memories[0]->leases.at("l").version, 1);
  // Seen again: equal, and so the only one.
  store.world.processes[0].memories[0].Edit().leases["l"].version = 2;
  EndStep(store.world, {});
  EXPECT_EQ(store.world.Find(api::KeyOf(lease))->version, 1);
  EXPECT_EQ(store.world.processes[0].memories[0]->leases.at("l").version, 1);
}

TEST(EndStepTest, RenumbersInFlightRequestsAndPausedPasses) {
  TestStore store;
  api::PtahSchema schema = store.Create(Named<api::PtahSchema>("a"));
  const auto change = [&](int value) {
    schema.mutable_spec()->set_interval_seconds(value);
    schema = store.Patch(schema);
  };
  change(1);
  change(2);
  store.world.in_flight.push_back({.request = store.PatchRequest(schema)});  // Version 3.
  change(3);
  auto pass = std::make_shared<PausedPass>();
  pass->responses.push_back(store.server.Read(store.world, {.key = api::KeyOf(schema)}));  // 4.
  change(4);
  store.world.processes.push_back(Manager());
  store.world.processes[0].work.push_back(WorkOn(api::KeyOf(schema)));
  store.world.processes[0].work[0].paused = pass;
  EndStep(store.world, {});
  EXPECT_EQ(store.world.in_flight[0].request.version, 1);
  EXPECT_EQ(store.world.processes[0].work[0].paused->responses[0].stored.version, 2);
  EXPECT_EQ(store.VersionOf<api::PtahSchema>("a"), 3);
  EXPECT_EQ(pass->responses[0].stored.version, 4);  // The shared original is unchanged.
}

TEST(EndStepTest, RecreatedObjectGetsAnUnheldVersion) {
  TestStore store;
  const api::PtahSchema schema = store.Create(Named<api::PtahSchema>("a"));
  store.world.in_flight.push_back({.request = store.UpdateRequest(schema)});
  store.Delete<api::PtahSchema>("a");
  EndStep(store.world, {});
  store.Create(Named<api::PtahSchema>("a"));
  EndStep(store.world, {});
  EXPECT_NE(store.VersionOf<api::PtahSchema>("a"), store.world.in_flight[0].request.version);
}

TEST(EndStepTest, LogsOfPodsThatAreGoneAreDropped) {
  const auto store = FullStore();
  EXPECT_EQ(store->world.logs.size(), 1u);
  store->Delete<api::Pod>("p");
  EndStep(store->world, {});
  EXPECT_TRUE(store->world.logs.empty());
}

// Returns a store with a schema whose read-only claim has this attempt number and Job name.
std::unique_ptr<TestStore> StoreAtAttempt(int64_t attempt, const std::string& job_name) {
  auto store = std::make_unique<TestStore>();
  api::PtahSchema schema = store->Create(Named<api::PtahSchema>("a"));
  for (int64_t at = 1; at <= attempt; ++at) {
    api::ActiveOperation* claim = schema.mutable_status()->mutable_active_operation();
    claim->set_id("operation");
    claim->set_type(api::operation::kVerify);
    claim->set_attempt(at);
    claim->set_job_name(at == attempt ? job_name : absl::StrCat("ptah-verify-", at));
    schema = store->PatchStatus(schema);
    EndStep(store->world, {});
  }
  return store;
}

TEST(EndStepTest, UnstartedRetriesAreOneState) {
  const auto key = [](int64_t attempt, const std::string& name, bool has_job = false) {
    const auto store = StoreAtAttempt(attempt, name);
    if (has_job) store->Create(Named<api::Job>(name));
    EndStep(store->world, {});
    return StateKey(store->world, {});
  };
  EXPECT_EQ(key(2, "ptah-verify-x"), key(3, "ptah-verify-y"));
  EXPECT_EQ(key(3, "ptah-verify-y"), key(100, "ptah-verify-z"));
  EXPECT_NE(key(1, "ptah-verify-x"), key(2, "ptah-verify-x")) << "only the first is disturbed";
  EXPECT_NE(key(2, "ptah-verify-x", true), key(3, "ptah-verify-y", true));
}

TEST(EndStepTest, RemovesUnreferencedFinishedJobsAndPods) {
  const auto store = StoreAtAttempt(1, "ptah-verify-x");
  store->Create(Named<api::ServiceAccount>(api::kDefaultServiceAccount));
  api::Job job = store->Create(Named<api::Job>("ptah-verify-x"));
  api::Pod pod = Named<api::Pod>("ptah-verify-x-1");
  SetOwner(job, &pod);
  pod = store->Create(pod);
  const auto is_there = [&] {
    EndStep(store->world, {});
    EXPECT_EQ(store->Get<api::Job>("ptah-verify-x") != nullptr,
              store->Get<api::Pod>("ptah-verify-x-1") != nullptr);
    return store->Get<api::Job>("ptah-verify-x") != nullptr;
  };
  api::JobCondition* condition = job.mutable_status()->add_conditions();
  condition->set_type(api::condition::kJobComplete);
  condition->set_status(api::condition_status::kTrue);
  store->PatchStatus(job);
  EXPECT_TRUE(is_there()) << "a claim names it";
  api::PtahSchema schema = *store->Get<api::PtahSchema>("a");
  schema.mutable_status()->clear_active_operation();
  store->PatchStatus(schema);
  EXPECT_TRUE(is_there()) << "its Pod has not ended";
  pod.mutable_status()->set_phase(api::pod_phase::kSucceeded);
  store->PatchStatus(pod);
  EXPECT_FALSE(is_there());
}

TEST(EndStepTest, AParkedPollIsDueOnceSomethingHappens) {
  const auto store = FullStore();
  Due& due = WorkOf(*store).due;
  due = Due{.when = Due::When::kParked, .seen = ContentDigest(store->world)};
  EndStep(store->world, {});
  EXPECT_EQ(due.when, Due::When::kParked);
  api::PtahSchema schema = *store->Get<api::PtahSchema>("a");
  schema.mutable_status()->set_phase("Pending");
  schema = store->PatchStatus(schema);
  EndStep(store->world, {});
  EXPECT_EQ(due, Due{.when = Due::When::kNow});
  // Reverting the change does not park the poll again.
  schema.mutable_status()->clear_phase();
  store->PatchStatus(schema);
  EndStep(store->world, {});
  EXPECT_EQ(due.when, Due::When::kNow);
}

TEST(EndStepTest, InFlightOrderDoesNotMatter) {
  const auto key = [](const std::string& first, const std::string& second) {
    TestStore store;
    store.world.in_flight.push_back({.request = TestStore::CreateRequest(Named<api::Job>(first))});
    store.world.in_flight.push_back({.request = TestStore::CreateRequest(Named<api::Job>(second))});
    EndStep(store.world, {});
    return StateKey(store.world, {});
  };
  EXPECT_EQ(key("job-1", "job-2"), key("job-2", "job-1"));
}

TEST(EndStepTest, IsIdempotent) {
  const auto store = FullStore();
  const base::Hash128 key = StateKey(store->world, {});
  EndStep(store->world, {});
  EXPECT_EQ(StateKey(store->world, {}), key);
}

// ---- Paths ----

// A write that sets one object to `value`.
struct Change {
  int object = 0;  // Each writes one object of its own.
  int value = 0;
};

void Do(TestStore& store, const Change& change) {
  const std::string name = absl::StrCat("c", change.object);
  if (change.value == 0) {
    if (store.Get<api::ConfigMap>(name) != nullptr) store.Delete<api::ConfigMap>(name);
  } else if (const api::ConfigMap* stored = store.Get<api::ConfigMap>(name); stored != nullptr) {
    api::ConfigMap next = *stored;
    (*next.mutable_data())["value"] = absl::StrCat(change.value);
    store.Patch(next);
  } else {
    api::ConfigMap next = Named<api::ConfigMap>(name);
    (*next.mutable_data())["value"] = absl::StrCat(change.value);
    store.Create(next);
  }
  EndStep(store.world, {});
}

rc::Gen<Change> AnyChange() {
  return rc::gen::build<Change>(rc::gen::set(&Change::object, rc::gen::inRange(0, 3)),
                                rc::gen::set(&Change::value, rc::gen::inRange(0, 3)));
}

// Writes the final result of `changes` without the intermediate states.
void DoDirectly(TestStore& store, const std::vector<Change>& changes) {
  for (int object = 2; object >= 0; --object) {
    int value = 0;
    for (const Change& change : changes) {
      if (change.object == object) value = change.value;
    }
    if (value != 0) Do(store, {object, value});
  }
}

RC_GTEST_PROP(PathTest, EqualWorldsHaveEqualKeysWhateverLedToThem, ()) {
  const auto changes = *rc::gen::container<std::vector<Change>>(AnyChange());
  TestStore wandering, direct;
  for (const Change& change : changes) Do(wandering, change);
  DoDirectly(direct, changes);
  RC_ASSERT(StateKey(wandering.world, {}) == StateKey(direct.world, {}));
}

RC_GTEST_PROP(PathTest, IndependentStepsCommute, ()) {
  const auto before = *rc::gen::container<std::vector<Change>>(AnyChange());
  const Change one{0, *rc::gen::inRange(0, 3)};
  const Change other{1, *rc::gen::inRange(0, 3)};
  TestStore first, second;
  for (const Change& change : before) {
    Do(first, change);
    Do(second, change);
  }
  Do(first, one);
  Do(first, other);
  Do(second, other);
  Do(second, one);
  RC_ASSERT(StateKey(first.world, {}) == StateKey(second.world, {}));
}

TEST(PathTest, TheKeyIsTheSameInEveryRun) {
  // Two runs intern in different orders, so their handles have nothing in common.
  TestStore first, second;
  second.Create(Named<api::ConfigMap>("unrelated"));
  second.Delete<api::ConfigMap>("unrelated");
  for (TestStore* store : {&first, &second}) {
    store->Create(Named<api::PtahSchema>("a"));
    EndStep(store->world, {});
  }
  EXPECT_EQ(StateKey(first.world, {}), StateKey(second.world, {}));
}

}  // namespace
}  // namespace sim
