#include "lifecycle/admission/pod_intent.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/cluster_samples.h"
#include "lifecycle/testing/memory_env.h"
#include "lifecycle/testing/migration_fixture.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::admission {
namespace {

using lifecycle::testing::MemoryEnv;

// The first Pod of the Job.
api::Pod PodOf(const api::Job& job) {
  api::Pod pod = lifecycle::testing::PodOf(job, job.metadata().name() + "-0");
  *pod.mutable_metadata()->mutable_labels() = job.spec().template_().metadata().labels();
  return pod;
}

void WriteOnAccount(MemoryEnv& store, const std::string& namespace_) {
  store.Edit<api::ServiceAccount>(namespace_, api::kDefaultServiceAccount,
                                  [](api::ServiceAccount& account) {
                                    (*account.mutable_metadata()->mutable_annotations())["a"] = "b";
                                  });
}

class MigrationPodTest : public ::testing::Test {
 protected:
  MigrationPodTest() : fixture_("Always") { fixture_.PassUntilRecorded(); }
  bool Admits(const api::Pod& pod) const { return ReviewPod(pod, fixture_.store).ok(); }

  migration::MigrationFixture fixture_;
};

TEST_F(MigrationPodTest, ThePodOfTheClaimsJobIsAdmitted) {
  EXPECT_TRUE(Admits(PodOf(fixture_.job())));
}

TEST_F(MigrationPodTest, RejectsPodIfSnapshotObjectsChanged) {
  const api::Pod pod = PodOf(fixture_.job());
  const MemoryEnv whole = fixture_.store;
  fixture_.store.Erase<api::ServiceAccount>("app", api::kDefaultServiceAccount);
  EXPECT_FALSE(Admits(pod)) << "gone";
  fixture_.store = whole;
  api::ServiceAccount another;
  another.mutable_metadata()->set_namespace_("app");
  another.mutable_metadata()->set_name(api::kDefaultServiceAccount);
  fixture_.store.Put(another);
  EXPECT_FALSE(Admits(pod)) << "recreated";
  fixture_.store = whole;
  WriteOnAccount(fixture_.store, "app");
  EXPECT_FALSE(Admits(pod)) << "edited";
  fixture_.store = whole;
  EXPECT_TRUE(Admits(pod));
}

TEST_F(MigrationPodTest, RejectsPodWithDifferentSpecOrSnapshot) {
  api::Pod pod = PodOf(fixture_.job());
  pod.mutable_spec()->mutable_containers(0)->set_image("another");
  EXPECT_FALSE(Admits(pod));
  pod = PodOf(fixture_.job());
  (*pod.mutable_metadata()->mutable_annotations())[api::annotation::kAdmissionSnapshotDigest] = "x";
  EXPECT_FALSE(Admits(pod));
  pod.mutable_metadata()->clear_annotations();
  EXPECT_FALSE(Admits(pod));
}

TEST_F(MigrationPodTest, RejectsPodOfARetiredClaim) {
  const api::Pod pod = PodOf(fixture_.job());
  fixture_.EditMigration(
      [](api::PtahMigration& migration) { migration.mutable_status()->clear_active_operation(); });
  EXPECT_FALSE(Admits(pod));
}

TEST_F(MigrationPodTest, RejectsPodOfADeletedMigration) {
  const api::Job job = fixture_.job();
  fixture_.store.Erase<api::PtahMigration>("app", job.metadata().owner_references(0).name());
  EXPECT_FALSE(Admits(PodOf(job)));
}

TEST_F(MigrationPodTest, ChecksPodOfAJobWithASecondOwner) {
  api::Pod pod = PodOf(fixture_.job());
  fixture_.store.Edit<api::Job>("app", fixture_.job().metadata().name(), [](api::Job& job) {
    job.mutable_metadata()->add_owner_references()->set_kind("ConfigMap");
  });
  EXPECT_TRUE(Admits(pod));
  pod.mutable_spec()->mutable_containers(0)->set_image("another");
  EXPECT_FALSE(Admits(pod));
}

TEST_F(MigrationPodTest, AdmitsPodOfAnUnownedJobOnlyWhileItIsRecorded) {
  const api::Pod pod = PodOf(fixture_.job());
  fixture_.store.Edit<api::Job>("app", fixture_.job().metadata().name(), [](api::Job& job) {
    job.mutable_metadata()->clear_owner_references();
  });
  EXPECT_TRUE(Admits(pod));
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_job_uid("another");
  });
  EXPECT_FALSE(Admits(pod));
}

TEST_F(MigrationPodTest, RejectsPodOfADeletedJob) {
  const api::Job job = fixture_.job();
  fixture_.store.Erase<api::Job>("app", job.metadata().name());
  EXPECT_FALSE(Admits(PodOf(job)));
}

TEST_F(MigrationPodTest, AdmitsPodOfNoOperation) {
  api::Pod pod = PodOf(fixture_.job());
  pod.mutable_spec()->mutable_containers(0)->set_image("another");
  pod.mutable_metadata()->clear_labels();
  ASSERT_FALSE(Admits(pod));
  fixture_.store.Edit<api::Job>("app", fixture_.job().metadata().name(), [](api::Job& job) {
    job.mutable_metadata()->clear_owner_references();
  });
  EXPECT_TRUE(Admits(pod));
  pod.mutable_metadata()->mutable_owner_references(0)->set_uid("another");
  EXPECT_TRUE(Admits(pod));
  pod.mutable_metadata()->clear_owner_references();
  EXPECT_TRUE(Admits(pod));
}

// Fails the read with the given zero-based index.
class FailingReader final : public api::DirectReader {
 public:
  FailingReader(const MemoryEnv& store, int index) : store_(store), remaining_(index) {}
  api::AnyStored Read(const api::Key& key) const override {
    return remaining_-- == 0 ? api::AnyStored{} : store_.Read(key);
  }
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override {
    return remaining_-- == 0 ? std::vector<api::AnyStored>{} : store_.List(kind, namespace_);
  }
  int64_t WallMs() const override { return store_.WallMs(); }
  absl::Status status() const override {
    return remaining_ < 0 ? absl::DeadlineExceededError("timeout") : absl::OkStatus();
  }

 private:
  const MemoryEnv& store_;
  mutable int remaining_;
};

TEST_F(MigrationPodTest, RejectsPodIfAnyReadFails) {
  api::AdmissionRequest request;
  request.after = std::make_shared<api::Pod>(PodOf(fixture_.job()));
  request.key = api::KeyOf(*request.after);
  const OperatorAdmission webhook(api::DefaultConfiguration());
  for (int index = 0;; ++index) {
    const FailingReader reader(fixture_.store, index);
    const absl::Status reviewed = webhook.Review(request, reader).status;
    if (reader.status().ok()) {
      EXPECT_TRUE(reviewed.ok()) << reviewed;
      EXPECT_GE(index, 3) << "the Job, its owner and the service account are read";
      break;
    }
    EXPECT_EQ(reviewed, absl::UnavailableError("a read failed: timeout")) << index;
  }
}

TEST(SchemaPodTest, ChecksPodAgainstClaimAndThenProof) {
  schema::SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const api::ActiveOperation claim = fixture.status().active_operation();
  const api::Pod pod =
      PodOf(fixture.env.At<api::Job>(schema::SchemaFixture::kNamespace, claim.job_name()));
  EXPECT_TRUE(ReviewPod(pod, fixture.env).ok());
  fixture.EditStatus([&](api::PtahSchemaStatus& status) {
    status.clear_active_operation();
    status.mutable_pending_observation()->set_apply_job_name(claim.job_name());
    *status.mutable_pending_observation()->mutable_admission_snapshot() =
        claim.admission_snapshot();
  });
  EXPECT_TRUE(ReviewPod(pod, fixture.env).ok());
  WriteOnAccount(fixture.env, schema::SchemaFixture::kNamespace);
  EXPECT_FALSE(ReviewPod(pod, fixture.env).ok());
  fixture.EditStatus([](api::PtahSchemaStatus& status) { status.clear_pending_observation(); });
  const absl::Status unnamed = ReviewPod(pod, fixture.env);
  EXPECT_TRUE(absl::StrContains(unnamed.message(), "no claim or proof")) << unnamed;
}

TEST(SchemaPodTest, RejectsPodOfAnApplyThatWasSuspendedAndResumed) {
  schema::SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string name = fixture.status().active_operation().job_name();
  const api::Pod pod = PodOf(fixture.env.At<api::Job>(schema::SchemaFixture::kNamespace, name));
  EXPECT_TRUE(ReviewPod(pod, fixture.env).ok());

  // Each of the two edits raises the generation, and nothing else shows them.
  fixture.env.Edit<api::Job>(schema::SchemaFixture::kNamespace, name,
                             [](api::Job& job) { job.mutable_metadata()->set_generation(3); });
  const absl::Status second = ReviewPod(pod, fixture.env);
  EXPECT_TRUE(absl::StrContains(second.message(), "may already have had a Pod")) << second;
}

}  // namespace
}  // namespace lifecycle::admission
