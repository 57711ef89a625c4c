// Every row of the webhook's table, admitted and refused.

#include "lifecycle/admission/operator_admission.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/plan_object.h"
#include "lifecycle/schema/projection.h"
#include "lifecycle/testing/memory_env.h"
#include "lifecycle/testing/migration_fixture.h"
#include "lifecycle/testing/workload_samples.h"

namespace lifecycle::admission {
namespace {

using dispatch::samples::Digest;
using dispatch::samples::Epoch;
using lifecycle::testing::MemoryEnv;
using migration::MigrationFixture;

class Webhook {
 public:
  explicit Webhook(const MemoryEnv& store,
                   api::Configuration configuration = api::DefaultConfiguration())
      : store_(store), configuration_(std::move(configuration)) {}

  template <class T>
  api::AdmissionResponse Create(const T& object, const std::string& sender) const {
    return Ask(api::Verb::kCreate, api::Subresource::kMain, nullptr, std::make_shared<T>(object),
               sender);
  }
  template <class T>
  bool AdmitsCreate(const T& object) const {
    return Create(object, configuration_.user).status.ok();
  }
  template <class T>
  api::AdmissionResponse Update(const T& before, const T& after, const std::string& sender) const {
    return Ask(api::Verb::kPatch, api::Subresource::kMain, std::make_shared<T>(before),
               std::make_shared<T>(after), sender);
  }
  template <class T>
  bool AdmitsUpdate(const T& before, const T& after, const std::string& sender,
                    api::Subresource subresource = api::Subresource::kMain) const {
    return Ask(api::Verb::kPatch, subresource, std::make_shared<T>(before),
               std::make_shared<T>(after), sender)
        .status.ok();
  }
  const std::string& manager() const { return configuration_.user; }

 private:
  api::AdmissionResponse Ask(api::Verb verb, api::Subresource subresource, api::MessagePtr before,
                             api::MessagePtr after, const std::string& sender) const {
    return OperatorAdmission(configuration_)
        .Review({.verb = verb,
                 .key = api::KeyOf(*after),
                 .subresource = subresource,
                 .before = std::move(before),
                 .after = std::move(after),
                 .sender = sender,
                 .request = "request-7"},
                store_);
  }

  const MemoryEnv& store_;
  const api::Configuration configuration_;
};

// --- Jobs of a migration -------------------------------------------------------------------------

class MigrationJobTest : public ::testing::Test {
 protected:
  MigrationJobTest() : fixture_("Always"), webhook_(fixture_.store) {
    fixture_.PassUntilRecorded();
  }

  // Sets up a marked claim without a Job UID, and its Job.
  api::Job Submitted() {
    api::Job job = fixture_.job();
    fixture_.store.Remove({api::Kind::kJob, "app", job.metadata().name()});
    fixture_.EditMigration([](api::PtahMigration& migration) {
      migration.mutable_status()->mutable_active_operation()->clear_job_uid();
    });
    return job;
  }
  api::Job Ended() {
    fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
    return fixture_.job();
  }
  static api::Job WithTtl(api::Job job, int seconds = 300) {
    job.mutable_spec()->set_ttl_seconds_after_finished(seconds);
    return job;
  }

  MigrationFixture fixture_;
  Webhook webhook_;
};

TEST_F(MigrationJobTest, TheClaimsOwnJobIsAdmitted) {
  const api::Job job = Submitted();
  EXPECT_TRUE(webhook_.AdmitsCreate(job));
}

TEST_F(MigrationJobTest, RejectsCreateOnAnyMismatch) {
  const api::Job job = Submitted();
  const api::PtahMigration reserved = fixture_.migration();
  using Migration = api::PtahMigration;
  const auto claim = [](Migration& migration) {
    return migration.mutable_status()->mutable_active_operation();
  };
  const std::vector<std::pair<const char*, std::function<void(Migration&)>>> variations = {
      {"no claim", [](Migration& m) { m.mutable_status()->clear_active_operation(); }},
      {"another name", [&](Migration& m) { claim(m)->set_job_name("other"); }},
      {"a recorded UID", [&](Migration& m) { claim(m)->set_job_uid("uid"); }},
      {"another owner UID", [](Migration& m) { m.mutable_metadata()->set_uid("other"); }},
      {"a deleting owner",
       [](Migration& m) { m.mutable_metadata()->set_deletion_timestamp_ms(1); }},
      {"another epoch in force",
       [](Migration& m) {
         m.mutable_status()->mutable_execution_binding()->set_epoch(Epoch('f'));
       }},
      {"another attempt", [&](Migration& m) { claim(m)->set_id(Digest('f')); }},
      {"no snapshot", [&](Migration& m) { claim(m)->clear_admission_snapshot(); }},
      {"a replaced plan", [&](Migration& m) { claim(m)->mutable_plan_ref()->set_uid("other"); }},
      {"another deadline",
       [&](Migration& m) {
         claim(m)->set_execution_not_after_ms(claim(m)->execution_not_after_ms() + 1000);
       }},
  };
  for (const auto& [what, vary] : variations) {
    SCOPED_TRACE(what);
    api::PtahMigration varied = reserved;
    vary(varied);
    fixture_.store.Put(varied);
    EXPECT_FALSE(webhook_.AdmitsCreate(job));
  }
  fixture_.store.Put(reserved);
  EXPECT_TRUE(webhook_.AdmitsCreate(job));
}

TEST_F(MigrationJobTest, AJobThatIsNotWhatTheClaimBuildsIsRefused) {
  api::Job job = Submitted();
  job.mutable_spec()->set_parallelism(2);
  EXPECT_FALSE(webhook_.AdmitsCreate(job));
  job.mutable_metadata()->clear_owner_references();
  EXPECT_FALSE(webhook_.AdmitsCreate(job));
}

TEST_F(MigrationJobTest, TheCleanupTtlOfTheClaimsEndedJobIsAdmitted) {
  const api::Job job = Ended();
  EXPECT_TRUE(webhook_.AdmitsUpdate(job, WithTtl(job), webhook_.manager()));
  // A deleting resource may still clean up.
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_metadata()->set_deletion_timestamp_ms(1);
  });
  EXPECT_TRUE(webhook_.AdmitsUpdate(job, WithTtl(job), webhook_.manager()));
}

TEST_F(MigrationJobTest, AnythingButTheTtlFromAbsentTo300IsRefused) {
  const api::Job job = Ended();
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, WithTtl(job, 299), webhook_.manager()));
  EXPECT_FALSE(webhook_.AdmitsUpdate(WithTtl(job), job, webhook_.manager()));
  api::Job more = WithTtl(job);
  more.mutable_spec()->set_suspend(true);
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, more, webhook_.manager()));
  api::Job relabelled = WithTtl(job);
  (*relabelled.mutable_metadata()->mutable_labels())["a"] = "b";
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, relabelled, webhook_.manager()));
}

TEST_F(MigrationJobTest, TheTtlOfARunningJobOrOfAnotherIsRefused) {
  const api::Job running = fixture_.job();
  EXPECT_FALSE(webhook_.AdmitsUpdate(running, WithTtl(running), webhook_.manager()));
  const api::Job job = Ended();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_job_uid("other");
  });
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, WithTtl(job), webhook_.manager()));
  fixture_.EditMigration(
      [](api::PtahMigration& migration) { migration.mutable_status()->clear_active_operation(); });
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, WithTtl(job), webhook_.manager()));
}

// controller-and-webhook-agree across builder revisions: a create must match the release's rebuilt
// Job, while a cleanup only has to match the envelope.
TEST(TwoBuildersTest, CreateNeedsSameBuilderButCleanupDoesNot) {
  MigrationFixture fixture("Always");
  fixture.configuration.builder_revision = 2;
  fixture.PassUntilRecorded();
  const Webhook second(fixture.store, fixture.configuration);
  const Webhook first(fixture.store);
  const api::Job submitted = fixture.job();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  const api::Job ended = fixture.job();
  api::Job cleaned = ended;
  cleaned.mutable_spec()->set_ttl_seconds_after_finished(300);
  EXPECT_TRUE(second.AdmitsUpdate(ended, cleaned, second.manager()));
  EXPECT_TRUE(first.AdmitsUpdate(ended, cleaned, first.manager()));

  // Reset the claim to marked, without a Job UID.
  fixture.store.Remove({api::Kind::kJob, "app", submitted.metadata().name()});
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  EXPECT_TRUE(second.AdmitsCreate(submitted));
  EXPECT_FALSE(first.AdmitsCreate(submitted));
}

TEST_F(MigrationJobTest, TheClusterItselfWritesJobStatusFreely) {
  const api::Job job = fixture_.job();
  EXPECT_TRUE(webhook_.AdmitsUpdate(job, job, "system:job-controller", api::Subresource::kStatus));
}

// --- Plans of a migration, and decisions ---------------------------------------------------------

class MigrationDecisionTest : public ::testing::Test {
 protected:
  MigrationDecisionTest() : fixture_("OnApproval"), webhook_(fixture_.store) {
    approval_ = fixture_.approval();
    approval_.mutable_metadata()->clear_uid();
    approval_.mutable_spec()->clear_approver();
    approval_.mutable_spec()->clear_approved_at_ms();
    approval_.mutable_spec()->clear_mutation_request_uid();
  }

  api::PtahMigrationPlan Plan() const {
    api::PtahMigrationPlan plan =
        fixture_.store.At<api::PtahMigrationPlan>("app", fixture_.plan_name);
    plan.mutable_metadata()->clear_uid();
    return plan;
  }

  MigrationFixture fixture_;
  Webhook webhook_;
  api::PtahMigrationApproval approval_;
};

TEST_F(MigrationDecisionTest, AdmitsPlanDerivedFromStatus) {
  api::PtahMigrationPlan plan = Plan();
  plan.mutable_spec()->set_created_at_ms(5);
  EXPECT_TRUE(webhook_.AdmitsCreate(plan));
}

TEST_F(MigrationDecisionTest, APlanThatDiffersFromTheStoredEvidenceIsRefused) {
  api::PtahMigrationPlan longer = Plan();
  longer.mutable_spec()->add_migrations()->set_version(5);
  EXPECT_FALSE(webhook_.AdmitsCreate(longer));

  api::PtahMigrationPlan renamed = Plan();
  renamed.mutable_metadata()->set_name("other");
  EXPECT_FALSE(webhook_.AdmitsCreate(renamed));

  api::PtahMigrationPlan other_sequence = Plan();
  other_sequence.mutable_spec()->mutable_migrations(0)->set_checksum("x");
  EXPECT_FALSE(webhook_.AdmitsCreate(other_sequence));

  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_history()->set_fingerprint(Digest('e'));
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Plan()));
}

TEST_F(MigrationDecisionTest, NoPlanIsPublishedWhileARunIsUnresolved) {
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_unresolved_run()->set_outcome("Unknown");
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Plan()));
}

TEST_F(MigrationDecisionTest, ApprovalRecordsUserTimeAndRequest) {
  approval_.mutable_spec()->mutable_approver()->set_username("mallory");
  const api::AdmissionResponse response = webhook_.Create(approval_, "alice");
  ASSERT_TRUE(response.status.ok()) << response.status;
  const auto& stamped = static_cast<const api::PtahMigrationApproval&>(*response.mutated);
  EXPECT_EQ(stamped.spec().approver().username(), "alice");
  EXPECT_EQ(stamped.spec().approved_at_ms(), fixture_.store.wall_ms);
  EXPECT_EQ(stamped.spec().mutation_request_uid(), "request-7");
  EXPECT_FALSE(stamped.has_status());
}

TEST_F(MigrationDecisionTest, AnApprovalIsRefusedUnlessItsPlanIsAwaitedAndCurrent) {
  const api::PtahMigration waiting = fixture_.migration();
  using Migration = api::PtahMigration;
  const std::vector<std::pair<const char*, std::function<void(Migration&)>>> variations = {
      {"deleting", [](Migration& m) { m.mutable_metadata()->set_deletion_timestamp_ms(1); }},
      {"another UID", [](Migration& m) { m.mutable_metadata()->set_uid("other"); }},
      {"another phase", [](Migration& m) { m.mutable_status()->set_phase("Planning"); }},
      {"no approval required",
       [](Migration& m) { m.mutable_status()->mutable_conditions(0)->set_status("False"); }},
      {"an active operation",
       [](Migration& m) { m.mutable_status()->mutable_active_operation()->set_type("Resolve"); }},
      {"another plan", [](Migration& m) { m.mutable_status()->mutable_plan()->set_uid("other"); }},
      {"no plan", [](Migration& m) { m.mutable_status()->clear_plan(); }},
      {"another history",
       [](Migration& m) { m.mutable_status()->mutable_history()->set_fingerprint(Digest('e')); }},
      {"another database",
       [](Migration& m) {
         m.mutable_status()->mutable_history()->set_target_identity_digest(Digest('e'));
       }},
      {"another artifact",
       [](Migration& m) { m.mutable_status()->mutable_artifact()->set_digest(Digest('e')); }},
      {"another epoch",
       [](Migration& m) {
         m.mutable_status()->mutable_execution_binding()->set_epoch(Epoch('e'));
       }},
      {"another realm",
       [](Migration& m) { m.mutable_spec()->mutable_target()->set_coordination_key("other"); }},
      {"another apply policy",
       [](Migration& m) { m.mutable_spec()->mutable_policy()->set_transaction_mode("none"); }},
  };
  for (const auto& [what, vary] : variations) {
    SCOPED_TRACE(what);
    api::PtahMigration varied = waiting;
    vary(varied);
    fixture_.store.Put(varied);
    EXPECT_FALSE(webhook_.Create(approval_, "alice").status.ok());
  }
  fixture_.store.Put(waiting);
  EXPECT_TRUE(webhook_.Create(approval_, "alice").status.ok());
}

TEST_F(MigrationDecisionTest, AnApprovalIsRefusedWhenItDoesNotDescribeThePlanOrThePolicyMoved) {
  api::PtahMigrationApproval other = approval_;
  other.mutable_spec()->set_plan_fingerprint(Digest('e'));
  EXPECT_FALSE(webhook_.Create(other, "alice").status.ok());
  using Spec = api::PtahMigrationApprovalSpec;
  const std::vector<void (*)(Spec&)> copies = {
      [](Spec& spec) { spec.set_history_fingerprint(Digest('e')); },
      [](Spec& spec) { spec.set_artifact_digest(Digest('e')); },
      [](Spec& spec) { spec.set_coordination_digest(Digest('e')); },
      [](Spec& spec) { spec.set_target_identity_digest(Digest('e')); },
      [](Spec& spec) { spec.set_policy_fingerprint(Digest('e')); },
      [](Spec& spec) { spec.set_verification_policy_uid("other"); },
      [](Spec& spec) { spec.set_verification_policy_digest(Digest('e')); },
      [](Spec& spec) { spec.set_execution_binding_id(Epoch('e')); },
  };
  for (size_t i = 0; i < copies.size(); ++i) {
    other = approval_;
    copies[i](*other.mutable_spec());
    EXPECT_FALSE(webhook_.Create(other, "alice").status.ok()) << i;
  }
  api::ConfigMap policy = fixture_.store.At<api::ConfigMap>("app", "policy");
  policy.mutable_metadata()->set_uid("recreated");
  fixture_.store.Put(policy);
  EXPECT_FALSE(webhook_.Create(approval_, "alice").status.ok());
}

// docs/lifecycle/objects.md#spec-authors.
class AuthorTest : public MigrationDecisionTest {
 protected:
  // The migration as it is stored once this user has made the change.
  template <class Change>
  api::PtahMigration Written(const api::PtahMigration& stored, const char* user, Change change) {
    api::PtahMigration next = stored;
    change(next);
    next.mutable_metadata()->set_generation(stored.metadata().generation() + 1);
    const api::AdmissionResponse response = webhook_.Update(stored, next, user);
    EXPECT_TRUE(response.status.ok()) << response.status;
    return response.mutated == nullptr ? next
                                       : static_cast<const api::PtahMigration&>(*response.mutated);
  }
  static std::string StampOf(const api::PtahMigration& migration) {
    const auto& annotations = migration.metadata().annotations();
    const auto found = annotations.find(api::kSpecAuthor);
    return found == annotations.end() ? "" : found->second;
  }
  static void Retime(api::PtahMigration& migration, int64_t seconds) {
    migration.mutable_spec()->mutable_policy()->set_lock_timeout_seconds(seconds);
  }
  void Store(const std::string& stamp) {
    fixture_.EditMigration([&](api::PtahMigration& migration) {
      migration.mutable_spec()->mutable_policy()->set_require_distinct_approver(true);
      auto& annotations = *migration.mutable_metadata()->mutable_annotations();
      annotations.clear();
      if (!stamp.empty()) annotations[api::kSpecAuthor] = stamp;
    });
    // The plan is bound to the approver rule.
    auto plan = fixture_.store.At<api::PtahMigrationPlan>("app", fixture_.plan_name);
    plan.mutable_spec()->set_policy_fingerprint(
        migration::PolicyFingerprintOf(fixture_.migration().spec()));
    fixture_.store.Put(plan);
    approval_.mutable_spec()->set_policy_fingerprint(plan.spec().policy_fingerprint());
  }
  bool MayApprove(const char* user) { return webhook_.Create(approval_, user).status.ok(); }
};

TEST_F(AuthorTest, TracksFieldAuthorsAndCannotBeForged) {
  api::PtahMigration migration =
      Written(fixture_.migration(), "alice", [](api::PtahMigration& next) {
        Retime(next, 61);
        (*next.mutable_metadata()->mutable_annotations())[api::kSpecAuthor] = "spec=mallory";
      });
  EXPECT_EQ(StampOf(migration), "spec=alice") << "the first recorded author owns the whole spec";
  migration = Written(migration, "bob", [](api::PtahMigration& next) { Retime(next, 62); });
  EXPECT_EQ(StampOf(migration), "spec=alice\nspec.policy.lockTimeout=bob");
  migration = Written(migration, "mallory", [](api::PtahMigration& next) {
    (*next.mutable_metadata()->mutable_annotations())[api::kSpecAuthor] = "spec=carol";
  });
  EXPECT_EQ(StampOf(migration), "spec=alice\nspec.policy.lockTimeout=bob");
  migration = Written(migration, "alice", [](api::PtahMigration& next) { Retime(next, 63); });
  EXPECT_EQ(StampOf(migration), "spec=alice") << "alice overwrote the field";
}

TEST_F(AuthorTest, IgnoresTimingAndApprovalSettings) {
  const api::PtahMigration signed_ =
      Written(fixture_.migration(), "alice", [](api::PtahMigration& next) { Retime(next, 61); });
  const std::vector<void (*)(api::PtahMigrationSpec&)> untracked = {
      [](api::PtahMigrationSpec& spec) { spec.set_suspend(true); },
      [](api::PtahMigrationSpec& spec) { spec.set_interval_seconds(61); },
      [](api::PtahMigrationSpec& spec) { spec.mutable_policy()->set_apply("Never"); },
      [](api::PtahMigrationSpec& spec) {
        spec.mutable_policy()->set_require_distinct_approver(true);
      },
      [](api::PtahMigrationSpec& spec) {
        spec.mutable_execution()->set_service_account_name("another");
      },
  };
  for (size_t i = 0; i < untracked.size(); ++i) {
    const api::PtahMigration next = Written(
        signed_, "bob", [&](api::PtahMigration& one) { untracked[i](*one.mutable_spec()); });
    EXPECT_EQ(StampOf(next), "spec=alice") << i;
  }
}

TEST_F(AuthorTest, ResetsOnceSpecIsApplied) {
  api::PtahMigration migration =
      Written(fixture_.migration(), "alice", [](api::PtahMigration& next) { Retime(next, 61); });
  api::Condition* ready = migration.mutable_status()->add_conditions();
  ready->set_type(api::condition::kReady);
  ready->set_status(api::condition_status::kTrue);
  ready->set_observed_generation(migration.metadata().generation());
  const api::PtahMigration next =
      Written(migration, "bob", [](api::PtahMigration& one) { Retime(one, 62); });
  EXPECT_EQ(StampOf(next), "spec=\nspec.policy.lockTimeout=bob");
  ready->set_observed_generation(migration.metadata().generation() - 1);
  const api::PtahMigration early =
      Written(migration, "bob", [](api::PtahMigration& one) { Retime(one, 62); });
  EXPECT_EQ(StampOf(early), "spec=alice\nspec.policy.lockTimeout=bob");
}

TEST_F(AuthorTest, AuthorCannotApprove) {
  Store("spec=alice\nspec.policy.lockTimeout=bob");
  EXPECT_FALSE(MayApprove("alice"));
  EXPECT_FALSE(MayApprove("bob"));
  EXPECT_TRUE(MayApprove("carol"));
  Store("spec=\nspec.policy.lockTimeout=bob");
  EXPECT_TRUE(MayApprove("alice"));
  Store("");
  EXPECT_FALSE(MayApprove("carol")) << "no author is recorded";
}

TEST_F(MigrationDecisionTest, OnlyDecisionMetadataIsMutable) {
  const api::PtahMigrationApproval& stored = fixture_.approval();
  api::PtahMigrationApproval next = stored;
  (*next.mutable_metadata()->mutable_labels())["a"] = "b";
  EXPECT_TRUE(webhook_.AdmitsUpdate(stored, next, "alice"));
  next.mutable_spec()->set_plan_fingerprint(Digest('e'));
  EXPECT_FALSE(webhook_.AdmitsUpdate(stored, next, "alice"));
}

TEST_F(MigrationDecisionTest, OnlyTheRunThatIsUnresolvedCanBeAcknowledged) {
  api::PtahMigrationRunAcknowledgment acknowledgment;
  acknowledgment.mutable_metadata()->set_namespace_("app");
  acknowledgment.mutable_metadata()->set_name("known");
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_name("m");
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_uid("m-uid");
  acknowledgment.mutable_spec()->set_operation_id(Digest('1'));
  EXPECT_FALSE(webhook_.Create(acknowledgment, "alice").status.ok());
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_unresolved_run()->set_operation_id(Digest('1'));
  });
  const api::AdmissionResponse response = webhook_.Create(acknowledgment, "alice");
  ASSERT_TRUE(response.status.ok()) << response.status;
  const auto& stamped = static_cast<const api::PtahMigrationRunAcknowledgment&>(*response.mutated);
  EXPECT_EQ(stamped.spec().acknowledged_by().username(), "alice");
  EXPECT_NE(stamped.spec().acknowledged_at_ms(), 0);
  acknowledgment.mutable_spec()->set_operation_id(Digest('2'));
  EXPECT_FALSE(webhook_.Create(acknowledgment, "alice").status.ok());
  acknowledgment.mutable_spec()->set_operation_id(Digest('1'));
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_uid("other");
  EXPECT_FALSE(webhook_.Create(acknowledgment, "alice").status.ok());
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_uid("m-uid");
  EXPECT_TRUE(webhook_.Create(acknowledgment, "alice").status.ok());
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_metadata()->set_deletion_timestamp_ms(1);
  });
  EXPECT_FALSE(webhook_.Create(acknowledgment, "alice").status.ok());
}

TEST_F(MigrationDecisionTest, OnlyManagerWritesDecisionStatus) {
  const api::PtahMigrationApproval& approval = fixture_.approval();
  const api::PtahSchemaApproval schema_approval;
  const api::PtahMigrationRunAcknowledgment acknowledgment;
  const auto status = api::Subresource::kStatus;
  EXPECT_FALSE(webhook_.AdmitsUpdate(approval, approval, "alice", status));
  EXPECT_FALSE(webhook_.AdmitsUpdate(schema_approval, schema_approval, "alice", status));
  EXPECT_FALSE(webhook_.AdmitsUpdate(acknowledgment, acknowledgment, "alice", status));
  EXPECT_TRUE(webhook_.AdmitsUpdate(approval, approval, webhook_.manager(), status));
}

TEST_F(MigrationDecisionTest, OnlyManagerWritesResourceStatus) {
  const api::PtahMigration& stored = fixture_.migration();
  api::PtahMigration next = stored;
  next.mutable_status()->clear_unresolved_run();
  next.mutable_status()->set_phase("Planning");
  EXPECT_FALSE(webhook_.AdmitsUpdate(stored, next, "alice", api::Subresource::kStatus));
  EXPECT_TRUE(webhook_.AdmitsUpdate(stored, next, webhook_.manager(), api::Subresource::kStatus));
  const auto refuses = [&](auto object) {
    object.mutable_metadata()->set_name("s");
    return !webhook_.AdmitsUpdate(object, object, "alice", api::Subresource::kStatus);
  };
  EXPECT_TRUE(refuses(api::PtahSchema()));
  EXPECT_TRUE(refuses(api::PtahSchemaPlan()));
}

// --- Schemas -------------------------------------------------------------------------------------

// The schema app/a with a published, projected plan of two chunks and an undispatched Apply claim.
class SchemaTest : public ::testing::Test {
 protected:
  SchemaTest() : webhook_(store_) {
    LayDownPolicy();
    LayDownEvidence();
    LayDownPlan();
    sample_.TakeSnapshot();
    store_.Put(sample_.schema);
    store_.Put(sample_.plan);
    for (const auto& chunk : chunks_) {
      store_.Put(chunk);
      store_.Put(schema::ProjectionOf(sample_.schema, sample_.plan, chunk));
    }
  }

  void LayDownPolicy() {
    policy_.mutable_metadata()->set_namespace_("app");
    policy_.mutable_metadata()->set_name("policy");
    policy_.mutable_metadata()->set_uid("policy-uid");
    (*policy_.mutable_data())["policy"] = "signed";
    store_.Put(policy_);
  }

  void LayDownEvidence() {
    api::PtahSchema& schema = sample_.schema;
    schema.mutable_spec()->mutable_target()->set_engine("postgres");
    schema.mutable_spec()->mutable_target()->set_coordination_key("main");
    schema.mutable_spec()->mutable_policy()->set_apply("Always");
    schema.mutable_spec()->mutable_desired()->mutable_verification_policy_from()->set_name(
        "policy");
    schema.mutable_spec()->mutable_desired()->mutable_verification_policy_from()->set_key("policy");
    api::SourceRecord* source = schema.mutable_status()->mutable_source();
    source->set_digest(Digest('6'));
    source->set_verification_policy_uid("policy-uid");
    source->set_verification_policy_digest(api::DigestOf("signed"));
    schema.mutable_status()->mutable_target()->set_identity_digest(Digest('5'));
    schema.mutable_status()->mutable_target()->set_coordination_digest(
        schema::CoordinationDigest(schema));
  }

  void LayDownPlan() {
    api::PtahSchemaPlan& plan = sample_.plan;
    api::PtahSchema& schema = sample_.schema;
    api::PtahSchemaPlanSpec* spec = plan.mutable_spec();
    spec->clear_chunks();
    spec->set_contract_version(3);
    spec->mutable_schema_ref()->set_name("a");
    spec->mutable_schema_ref()->set_uid("schema-uid");
    spec->set_content_digest(api::DigestOf("onetwo"));
    spec->set_size(6);
    spec->set_artifact_digest(Digest('6'));
    spec->set_coordination_digest(schema::CoordinationDigest(schema));
    spec->set_target_identity_digest(Digest('5'));
    spec->set_policy_fingerprint(schema::PolicyFingerprint(schema));
    spec->set_verification_policy_uid("policy-uid");
    spec->set_verification_policy_digest(api::DigestOf("signed"));
    spec->set_execution_binding_id(Epoch('1'));
    spec->set_controller_image(sample_.configuration.controller_image);
    spec->set_controller_revision(sample_.configuration.controller_revision);
    spec->set_controller_state_version(sample_.configuration.controller_state_version);
    spec->set_ptah_version(sample_.configuration.ptah_version);
    spec->set_executor_image(sample_.configuration.executor_image);
    spec->set_runner_image(sample_.configuration.runner_image);
    spec->set_runner_protocol_version(sample_.configuration.runner_protocol_version);
    spec->set_fingerprint(schema::PlanFingerprint(*spec));
    plan.mutable_metadata()->set_name(rules::PlanName(spec->fingerprint()));
    Own(api::Kind::kPtahSchema, schema.metadata(), plan.mutable_metadata());
    int index = 0;
    for (const char* data : {"one", "two"}) AddChunk(index++, data);
    api::Condition* ready = plan.mutable_status()->add_conditions();
    ready->set_type("Ready");
    ready->set_status("True");
    *schema.mutable_status()->mutable_plan() = schema::RecordOf(plan);
  }

  void AddChunk(int index, const std::string& data) {
    api::PtahSchemaPlan& plan = sample_.plan;
    const std::string name = rules::ChunkName(plan.metadata().name(), index);
    api::PlanChunkRef* ref = plan.mutable_spec()->add_chunks();
    ref->set_name(name);
    ref->set_index(index);
    ref->set_digest(api::DigestOf(data));
    ref->set_size(static_cast<int64_t>(data.size()));
    api::PtahSchemaPlanChunk chunk;
    chunk.mutable_metadata()->set_namespace_("app");
    chunk.mutable_metadata()->set_name(name);
    chunk.mutable_metadata()->set_uid(name + "-uid");
    Own(api::Kind::kPtahSchemaPlan, plan.metadata(), chunk.mutable_metadata());
    chunk.mutable_spec()->set_data(data);
    chunks_.push_back(chunk);
    api::PublishedChunk* published = plan.mutable_status()->add_published_chunks();
    published->set_name(name);
    published->set_uid(name + "-uid");
    published->set_index(index);
  }

  static void Own(api::Kind kind, const api::ObjectMeta& owner, api::ObjectMeta* metadata) {
    api::OwnerReference* reference = metadata->add_owner_references();
    reference->set_api_version(api::kGroupVersion);
    reference->set_kind(api::KindName(kind));
    reference->set_name(owner.name());
    reference->set_uid(owner.uid());
    reference->set_controller(true);
    reference->set_block_owner_deletion(true);
  }

  api::ConfigMap Projection(int index) const {
    return schema::ProjectionOf(sample_.schema, sample_.plan, chunks_[index]);
  }
  // Claims a Plan, and returns its Job, which has succeeded and is not stored.
  api::Job SucceededPlanJob() {
    api::ActiveOperation* claim = sample_.schema.mutable_status()->mutable_active_operation();
    claim->set_type("Plan");
    claim->clear_admission_snapshot();
    const auto build = [&] {
      return *dispatch::BuildSchemaJob(sample_.schema, *claim, nullptr, sample_.configuration);
    };
    *claim->mutable_admission_snapshot() = dispatch::samples::SnapshotOf(build(), *claim);
    claim->set_job_uid("job-uid");
    store_.Put(sample_.schema);
    api::Job job = build();
    job.mutable_metadata()->set_uid("job-uid");
    api::JobCondition* complete = job.mutable_status()->add_conditions();
    complete->set_type("Complete");
    complete->set_status("True");
    return job;
  }

  api::Job Submitted() const {
    api::Job job = sample_.Build();
    job.mutable_metadata()->set_uid("job-uid");
    return job;
  }
  template <class Edit>
  void EditSchema(Edit edit) {
    edit(*sample_.schema.mutable_status());
    store_.Put(sample_.schema);
  }

  MemoryEnv store_;
  Webhook webhook_;
  dispatch::samples::SchemaApply sample_;
  api::ConfigMap policy_;
  std::vector<api::PtahSchemaPlanChunk> chunks_;
};

TEST_F(SchemaTest, AnApplyJobIsAdmittedWithItsPlanManifestAndProjection) {
  EXPECT_TRUE(webhook_.AdmitsCreate(Submitted()));
}

// docs/lifecycle/objects.md#reauthorization-at-create-time.
TEST_F(SchemaTest, RejectsApplyJobAfterApprovalIsRevoked) {
  api::PtahSchemaApproval approval;
  approval.mutable_metadata()->set_namespace_("app");
  approval.mutable_metadata()->set_name("yes");
  approval.mutable_metadata()->set_uid("yes-uid");
  api::Condition* consumed = approval.mutable_status()->add_conditions();
  consumed->set_type(api::condition::kConsumed);
  consumed->set_status(api::condition_status::kTrue);
  store_.Put(approval);
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_plan()->mutable_approval()->set_name("yes");
    status.mutable_plan()->mutable_approval()->set_uid("yes-uid");
  });
  EXPECT_TRUE(webhook_.AdmitsCreate(Submitted()));
  api::PtahSchemaApproval unspent = approval;
  unspent.clear_status();
  store_.Put(unspent);
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
  api::PtahSchemaApproval going = approval;
  going.mutable_metadata()->set_deletion_timestamp_ms(1);
  store_.Put(going);
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
  store_.Remove({api::Kind::kPtahSchemaApproval, "app", "yes"});
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
}

TEST_F(SchemaTest, AnApplyJobIsRefusedWithoutItsPlanOrAnyPartOfIt) {
  const std::string chunk = chunks_[1].metadata().name();
  store_.Remove({api::Kind::kConfigMap, "app", chunk});
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
  api::ConfigMap other = Projection(1);
  (*other.mutable_binary_data())[dispatch::kProjectionKey] = "owt";
  store_.Put(other);
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
  store_.Put(Projection(1));
  EXPECT_TRUE(webhook_.AdmitsCreate(Submitted()));
  store_.Remove({api::Kind::kPtahSchemaPlanChunk, "app", chunk});
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
  store_.Put(chunks_[1]);
  store_.Remove({api::Kind::kPtahSchemaPlan, "app", sample_.plan.metadata().name()});
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
}

TEST_F(SchemaTest, TheTtlOfARunningApplyIsAdmittedAndOfARunningReadingIsNot) {
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_job_uid("job-uid");
  });
  api::Job ttl = Submitted();
  ttl.mutable_spec()->set_ttl_seconds_after_finished(300);
  EXPECT_TRUE(webhook_.AdmitsUpdate(Submitted(), ttl, webhook_.manager()));
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_type("Observe");
  });
  EXPECT_FALSE(webhook_.AdmitsUpdate(Submitted(), ttl, webhook_.manager()));
}

// --- Jobs a rotation left --------------------------------------------------------------------

class RetiredJobTest : public SchemaTest {
 protected:
  using Edit = std::function<void(api::PtahSchemaStatus&)>;

  static api::Job Ended(api::Job job) {
    job.mutable_metadata()->set_uid("job-uid");
    api::JobCondition* failed = job.mutable_status()->add_conditions();
    failed->set_type("Failed");
    failed->set_status("True");
    return job;
  }
  bool AdmitsTtl(const api::Job& job) const {
    api::Job next = job;
    next.mutable_spec()->set_ttl_seconds_after_finished(300);
    return webhook_.AdmitsUpdate(job, next, webhook_.manager());
  }
  // Retires the claim's epoch and names its Job in the retirement record.
  static void Rotate(const char* operation, api::PtahSchemaStatus& status) {
    api::PendingBindingRetirement* record = status.mutable_pending_binding_retirement();
    record->set_retired_epoch(status.execution_binding().epoch());
    record->mutable_job()->set_operation(operation);
    record->mutable_job()->set_name("apply-a-0123456789abcdef");
    record->mutable_job()->set_uid("job-uid");
    status.mutable_execution_binding()->set_epoch(Epoch('f'));
    status.clear_plan();
  }
  void RefusesWhenVaried(const api::Job& job,
                         const std::vector<std::pair<const char*, Edit>>& variations) {
    const api::PtahSchema retired = sample_.schema;
    for (const auto& [what, vary] : variations) {
      SCOPED_TRACE(what);
      sample_.schema = retired;
      EditSchema(vary);
      EXPECT_FALSE(AdmitsTtl(job));
    }
    sample_.schema = retired;
    store_.Put(retired);
    EXPECT_TRUE(AdmitsTtl(job));
  }
};

TEST_F(RetiredJobTest, RetiredReadOnlyJobTtlRequiresMatchingRecord) {
  api::ActiveOperation* claim = sample_.schema.mutable_status()->mutable_active_operation();
  claim->set_type("Plan");
  claim->clear_admission_snapshot();
  api::Job job = *dispatch::BuildSchemaJob(sample_.schema, *claim, nullptr, sample_.configuration);
  *claim->mutable_admission_snapshot() = dispatch::samples::SnapshotOf(job, *claim);
  claim->set_job_uid("job-uid");
  job = Ended(*dispatch::BuildSchemaJob(sample_.schema, *claim, nullptr, sample_.configuration));
  EditSchema([](api::PtahSchemaStatus& status) { Rotate("Plan", status); });
  RefusesWhenVaried(
      job,
      {{"no record", [](auto& s) { s.clear_pending_binding_retirement(); }},
       {"another operation",
        [](auto& s) {
          s.mutable_pending_binding_retirement()->mutable_job()->set_operation("Observe");
        }},
       {"another name",
        [](auto& s) { s.mutable_pending_binding_retirement()->mutable_job()->set_name("b"); }},
       {"another UID",
        [](auto& s) { s.mutable_pending_binding_retirement()->mutable_job()->set_uid("b"); }},
       {"no UID",
        [](auto& s) { s.mutable_pending_binding_retirement()->mutable_job()->clear_uid(); }},
       {"another epoch",
        [](auto& s) { s.mutable_pending_binding_retirement()->set_retired_epoch(Epoch('e')); }},
       {"no claim", [](auto& s) { s.clear_active_operation(); }},
       {"a claim of another Job", [](auto& s) { s.mutable_active_operation()->set_job_name("b"); }},
       {"an Apply claim", [](auto& s) { s.mutable_active_operation()->set_type("Apply"); }},
       {"another snapshot",
        [](auto& s) { s.mutable_active_operation()->clear_admission_snapshot(); }}});
  api::Job running = job;
  running.clear_status();
  EXPECT_FALSE(AdmitsTtl(running));
  // A deleting schema may still clean up.
  sample_.schema.mutable_metadata()->set_deletion_timestamp_ms(1);
  store_.Put(sample_.schema);
  EXPECT_TRUE(AdmitsTtl(job));
}

TEST_F(RetiredJobTest, TheTtlOfARetiredApplysJobIsAdmittedWhileItsOutcomeIsUnknown) {
  const api::Job job = Ended(sample_.Build());
  EditSchema([&](api::PtahSchemaStatus& status) {
    api::PendingObservation* proof = status.mutable_pending_observation();
    const api::ActiveOperation& claim = status.active_operation();
    proof->set_outcome("OutcomeUnknown");
    proof->set_apply_operation_id(claim.id());
    proof->set_apply_job_name(claim.job_name());
    proof->set_apply_job_uid("job-uid");
    *proof->mutable_admission_snapshot() = claim.admission_snapshot();
    *proof->mutable_plan() = status.plan();
    status.clear_active_operation();
    Rotate("Apply", status);
  });
  RefusesWhenVaried(
      job,
      {{"no record", [](auto& s) { s.clear_pending_binding_retirement(); }},
       {"another UID",
        [](auto& s) { s.mutable_pending_binding_retirement()->mutable_job()->set_uid("b"); }},
       {"no UID",
        [](auto& s) { s.mutable_pending_binding_retirement()->mutable_job()->clear_uid(); }},
       {"another epoch",
        [](auto& s) { s.mutable_pending_binding_retirement()->set_retired_epoch(Epoch('e')); }},
       {"an outcome that was read",
        [](auto& s) { s.mutable_pending_observation()->set_outcome("ApplySucceeded"); }},
       {"no proof", [](auto& s) { s.clear_pending_observation(); }},
       {"a proof of another Job",
        [](auto& s) { s.mutable_pending_observation()->set_apply_job_uid("b"); }},
       {"a proof of another attempt",
        [](auto& s) { s.mutable_pending_observation()->set_apply_operation_id(Digest('f')); }},
       {"another plan",
        [](auto& s) {
          s.mutable_pending_observation()->mutable_plan()->set_fingerprint(Digest('f'));
        }},
       {"a claim", [](auto& s) { s.mutable_active_operation()->set_type("Observe"); }}});
  api::Job running = job;
  running.clear_status();
  EXPECT_FALSE(AdmitsTtl(running));
}

TEST_F(SchemaTest, AJobOfARetiredEpochIsNeverCreated) {
  EXPECT_TRUE(webhook_.AdmitsCreate(Submitted()));
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_execution_binding()->set_epoch(Epoch('f'));
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
}

TEST_F(SchemaTest, AChunkItsManifestListsIsAdmittedAndAnyOtherRefused) {
  EXPECT_TRUE(webhook_.AdmitsCreate(chunks_[0]));
  api::PtahSchemaPlanChunk other = chunks_[0];
  other.mutable_spec()->set_data("eno");
  EXPECT_FALSE(webhook_.AdmitsCreate(other));
  other = chunks_[0];
  other.mutable_metadata()->set_name("other");
  EXPECT_FALSE(webhook_.AdmitsCreate(other));
  other = chunks_[0];
  other.mutable_metadata()->mutable_owner_references(0)->set_uid("other");
  EXPECT_FALSE(webhook_.AdmitsCreate(other));
}

TEST_F(SchemaTest, ProjectionRequiresUndispatchedApply) {
  EXPECT_TRUE(webhook_.AdmitsCreate(Projection(0)));
  api::ConfigMap mutable_one = Projection(0);
  mutable_one.clear_immutable();
  EXPECT_FALSE(webhook_.AdmitsCreate(mutable_one));
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_dispatch_started(true);
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Projection(0)));
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_dispatch_started(false);
    status.mutable_active_operation()->set_type("Plan");
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Projection(0)));
}

TEST_F(SchemaTest, APlanIsAdmittedOnlyFromItsSucceededJob) {
  api::Job job = SucceededPlanJob();
  api::PtahSchemaPlan plan = sample_.plan;
  plan.clear_status();

  api::Job running = job;
  running.clear_status();
  store_.Put(running);
  EXPECT_FALSE(webhook_.AdmitsCreate(plan));
  store_.Put(job);
  EXPECT_TRUE(webhook_.AdmitsCreate(plan)) << "its cleanup may be rejected permanently";
  job.mutable_spec()->set_ttl_seconds_after_finished(300);
  store_.Put(job);
  EXPECT_TRUE(webhook_.AdmitsCreate(plan));

  EXPECT_FALSE(webhook_.AdmitsCreate(sample_.plan));  // With a status.
  api::PtahSchemaPlan renamed = plan;
  renamed.mutable_metadata()->set_name("other");
  EXPECT_FALSE(webhook_.AdmitsCreate(renamed));
  api::PtahSchemaPlan other_manager = plan;
  other_manager.mutable_spec()->set_controller_revision("r2");
  EXPECT_FALSE(webhook_.AdmitsCreate(other_manager));
  api::PtahSchemaPlan malformed = plan;
  malformed.mutable_spec()->mutable_chunks(1)->set_size(4);
  EXPECT_FALSE(webhook_.AdmitsCreate(malformed));
  job.mutable_status()->mutable_conditions(0)->set_type("Failed");
  store_.Put(job);
  EXPECT_FALSE(webhook_.AdmitsCreate(plan));
}

// docs/lifecycle/objects.md#constants: sixteen chunks at the most.
TEST_F(SchemaTest, APlanHasUpToSixteenChunks) {
  api::Job job = SucceededPlanJob();
  job.mutable_spec()->set_ttl_seconds_after_finished(300);
  store_.Put(job);
  for (int chunks = 3; chunks <= 17; ++chunks) {
    AddChunk(chunks - 1, "x");
    api::PtahSchemaPlan plan = sample_.plan;
    plan.clear_status();
    plan.mutable_spec()->set_size(6 + chunks - 2);
    plan.mutable_spec()->set_fingerprint(schema::PlanFingerprint(plan.spec()));
    const std::string name = rules::PlanName(plan.spec().fingerprint());
    plan.mutable_metadata()->set_name(name);
    for (int i = 0; i < chunks; ++i) {
      plan.mutable_spec()->mutable_chunks(i)->set_name(rules::ChunkName(name, i));
    }
    EXPECT_EQ(webhook_.AdmitsCreate(plan), chunks <= 16) << chunks;
  }
}

TEST_F(SchemaTest, AnApprovalIsAdmittedWhileThePlanIsAwaitedAndNoneIsRecorded) {
  api::PtahSchemaApproval approval;
  approval.mutable_metadata()->set_namespace_("app");
  approval.mutable_metadata()->set_name("ok");
  approval.mutable_spec()->mutable_schema_ref()->set_name("a");
  approval.mutable_spec()->mutable_schema_ref()->set_uid("schema-uid");
  approval.mutable_spec()->mutable_plan_ref()->set_name(sample_.plan.metadata().name());
  approval.mutable_spec()->mutable_plan_ref()->set_uid("plan-uid");
  approval.mutable_spec()->set_plan_fingerprint(sample_.plan.spec().fingerprint());
  EXPECT_FALSE(webhook_.Create(approval, "alice").status.ok());
  EditSchema([](api::PtahSchemaStatus& status) {
    status.clear_active_operation();
    status.set_phase("AwaitingApproval");
    api::Condition* required = status.add_conditions();
    required->set_type("ApprovalRequired");
    required->set_status("True");
  });
  const api::AdmissionResponse response = webhook_.Create(approval, "alice");
  ASSERT_TRUE(response.status.ok()) << response.status;
  EXPECT_EQ(
      static_cast<const api::PtahSchemaApproval&>(*response.mutated).spec().approver().username(),
      "alice");
  using Spec = api::PtahSchemaApprovalSpec;
  const std::vector<void (*)(Spec&)> others = {
      [](Spec& spec) { spec.mutable_schema_ref()->set_name("other"); },
      [](Spec& spec) { spec.mutable_schema_ref()->set_uid("other"); },
      [](Spec& spec) { spec.mutable_plan_ref()->set_name("other"); },
      [](Spec& spec) { spec.mutable_plan_ref()->set_uid("other"); },
      [](Spec& spec) { spec.set_plan_fingerprint(Digest('e')); },
  };
  for (size_t i = 0; i < others.size(); ++i) {
    api::PtahSchemaApproval other = approval;
    others[i](*other.mutable_spec());
    EXPECT_FALSE(webhook_.Create(other, "alice").status.ok()) << i;
    EXPECT_FALSE(webhook_.AdmitsUpdate(approval, other, "alice")) << i;
  }
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_plan()->mutable_approval()->set_name("earlier");
  });
  EXPECT_FALSE(webhook_.Create(approval, "alice").status.ok());
  EditSchema([](api::PtahSchemaStatus& status) { status.mutable_plan()->clear_approval(); });
  // The evidence can change without a new generation.
  api::PtahSchema repointed = sample_.schema;
  repointed.mutable_status()->mutable_target()->set_identity_digest(Digest('e'));
  store_.Put(repointed);
  EXPECT_FALSE(webhook_.Create(approval, "alice").status.ok());
  store_.Put(sample_.schema);
  EXPECT_TRUE(webhook_.Create(approval, "alice").status.ok());
  policy_.mutable_metadata()->set_uid("recreated");
  store_.Put(policy_);
  EXPECT_FALSE(webhook_.Create(approval, "alice").status.ok());
}

// projection-is-exactly-its-plan: the projection must match the plan's manifest, not just the
// chunk.
TEST_F(SchemaTest, AnApplyJobIsRefusedWhenAChunkAndItsProjectionWereExchangedTogether) {
  api::PtahSchemaPlanChunk other = chunks_[1];
  other.mutable_spec()->set_data("owt");
  store_.Put(other);
  store_.Put(schema::ProjectionOf(sample_.schema, sample_.plan, other));
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
}

// projection-is-exactly-its-plan, plan-projected.
TEST_F(SchemaTest, AProjectionOfAnExchangedChunkIsRefused) {
  api::PtahSchemaPlanChunk other = chunks_[0];
  other.mutable_spec()->set_data("eno");
  store_.Put(other);
  EXPECT_FALSE(webhook_.AdmitsCreate(schema::ProjectionOf(sample_.schema, sample_.plan, other)));
}

// docs/lifecycle/objects.md#controller-write-webhook: a projection is made for the Apply that runs
// its plan, and for no other.
TEST_F(SchemaTest, RejectsProjectionWithoutApplyClaim) {
  EditSchema([](api::PtahSchemaStatus& status) { status.mutable_plan()->set_uid("another"); });
  EXPECT_FALSE(webhook_.AdmitsCreate(Projection(0)));
}

// docs/lifecycle/objects.md#controller-write-webhook, only-the-authorized-plan: the plan may have
// changed since the controller authorized it.
TEST_F(SchemaTest, AnApplyJobIsRefusedOnceItsPlanIsNoLongerCurrent) {
  EditSchema([](api::PtahSchemaStatus& status) {
    status.mutable_target()->set_identity_digest(Digest('e'));
  });
  EXPECT_FALSE(webhook_.AdmitsCreate(Submitted()));
}

// docs/lifecycle/objects.md#controller-write-webhook: binding, source and target equal status.
TEST_F(SchemaTest, APlanOfAnotherDatabaseIsNotPublished) {
  api::Job job = SucceededPlanJob();
  job.mutable_spec()->set_ttl_seconds_after_finished(300);
  store_.Put(job);
  api::PtahSchemaPlan plan = sample_.plan;
  plan.clear_status();
  for (const char digit : {'5', 'e'}) {  // The plan's own, and another.
    EditSchema([&](api::PtahSchemaStatus& status) {
      status.mutable_target()->set_identity_digest(Digest(digit));
    });
    EXPECT_EQ(webhook_.AdmitsCreate(plan), digit == '5') << digit;
  }
}

// docs/lifecycle/objects.md#ptahschemaplan, lifecycle/api/schema.proto: immutability ensures that
// the approved SQL is the SQL that runs.
TEST_F(SchemaTest, APublishedPlanAndItsChunksNeverChange) {
  api::PtahSchemaPlanChunk chunk = chunks_[0];
  chunk.mutable_spec()->set_data("other statements");
  EXPECT_FALSE(webhook_.AdmitsUpdate(chunks_[0], chunk, "alice"));
  EXPECT_FALSE(webhook_.AdmitsUpdate(chunks_[0], chunk, webhook_.manager()));
  api::PtahSchemaPlan plan = sample_.plan;
  plan.mutable_spec()->set_destructive(true);
  EXPECT_FALSE(webhook_.AdmitsUpdate(sample_.plan, plan, "alice"));
}

// docs/lifecycle/objects.md#ptahmigrationplan.
TEST_F(MigrationDecisionTest, APublishedSequenceNeverChanges) {
  const api::PtahMigrationPlan stored = Plan();
  api::PtahMigrationPlan next = stored;
  next.mutable_spec()->mutable_migrations(1)->set_checksum("another file");
  EXPECT_FALSE(webhook_.AdmitsUpdate(stored, next, "alice"));
  EXPECT_FALSE(webhook_.AdmitsUpdate(stored, next, webhook_.manager()));
}

// cleanup-of-own-jobs-only: from absent only.
TEST_F(MigrationJobTest, ExistingCleanupTtlCannotBeReplaced) {
  const api::Job job = Ended();
  EXPECT_FALSE(webhook_.AdmitsUpdate(WithTtl(job, 299), WithTtl(job), webhook_.manager()));
}

// docs/lifecycle/objects.md#controller-write-webhook: the claim names the Job by its UID too.
TEST_F(MigrationJobTest, TheTtlOfAJobThatItsClaimHasNotRecordedIsRefused) {
  const api::Job job = Ended();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  EXPECT_FALSE(webhook_.AdmitsUpdate(job, WithTtl(job), webhook_.manager()));
}

}  // namespace
}  // namespace lifecycle::admission
