#include "lifecycle/rules/admission_snapshot.h"

#include "gtest/gtest.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/api/time_fields.h"
#include "lifecycle/rules/variations.h"
#include "lifecycle/testing/job_fixture.h"

namespace lifecycle::rules {
namespace {

constexpr int64_t kAnyTimeMs = 1'700'000'000'000;

api::PodTemplateSpec Template() {
  return FixtureOf(Family::kSchema, "Apply").built.spec().template_();
}

TEST(TemplateDigestTest, ChangesWithEveryFieldOfTheTemplate) {
  const api::PodTemplateSpec pod_template = Template();
  const std::string before = TemplateDigest(pod_template, kAnyTimeMs);
  int changed = 0;
  for (const Variation& variation : VariationsOf(pod_template)) {
    const auto& varied = static_cast<const api::PodTemplateSpec&>(*variation.message);
    const std::string digest = TemplateDigest(varied, kAnyTimeMs);
    if (variation.path.find("admission-snapshot-digest") != std::string::npos) {
      EXPECT_EQ(digest, before) << variation.path;
    } else {
      EXPECT_NE(digest, before) << variation.path;
      ++changed;
    }
  }
  EXPECT_GT(changed, 100);
}

TEST(TemplateDigestTest, LeavesOutTheLabelsAServerGenerates) {
  api::PodTemplateSpec pod_template = Template();
  const std::string before = TemplateDigest(pod_template, kAnyTimeMs);
  for (const char* key : {api::label::kControllerUid, api::label::kJobName,
                          api::label::kLegacyControllerUid, api::label::kLegacyJobName}) {
    (*pod_template.mutable_metadata()->mutable_labels())[key] = "u";
    EXPECT_EQ(TemplateDigest(pod_template, kAnyTimeMs), before) << key;
  }
}

TEST(TemplateDigestTest, IgnoresServiceAccountAliasOnlyIfEqualToName) {
  api::PodTemplateSpec pod_template = Template();
  const std::string before = TemplateDigest(pod_template, kAnyTimeMs);
  pod_template.mutable_spec()->set_service_account("ptah-runner");
  EXPECT_EQ(TemplateDigest(pod_template, kAnyTimeMs), before);
  pod_template.mutable_spec()->set_service_account("root");
  EXPECT_NE(TemplateDigest(pod_template, kAnyTimeMs), before);
}

TEST(TemplateDigestTest, IsIndependentOfClaimStartTime) {
  api::PodTemplateSpec later = Template();
  for (api::EnvVar& variable : *later.mutable_spec()->mutable_containers(0)->mutable_env()) {
    if (variable.time_ms() != 0) variable.set_time_ms(variable.time_ms() + 60'000);
  }
  EXPECT_EQ(TemplateDigest(later, kAnyTimeMs + 60'000), TemplateDigest(Template(), kAnyTimeMs));
  EXPECT_NE(TemplateDigest(later, kAnyTimeMs), TemplateDigest(Template(), kAnyTimeMs));
}

// The template digest handles only this timestamp field and would miss a new one.
TEST(TemplateDigestTest, TemplateHasTimestampsOnlyInEnvVars) {
  for (const api::TimeField& field : api::TimeFieldsOf(api::PodTemplateSpec::descriptor())) {
    EXPECT_TRUE(field.path == "spec.initContainers.env.time" ||
                field.path == "spec.containers.env.time")
        << field.path;
  }
}

TEST(StartedAtTest, IsDerivedFromApplyDeadlines) {
  EXPECT_EQ(StartedAtOf(Template()), kAnyTimeMs);
  EXPECT_EQ(StartedAtOf(FixtureOf(Family::kSchema, "Plan").built.spec().template_()), 0);
}

TEST(StartedAtTest, AllowsForTheGraceOfAJobThatReservesTimeForSql) {
  api::PodTemplateSpec pod = Template();
  pod.mutable_spec()->set_active_deadline_seconds(pod.spec().active_deadline_seconds() + 60);
  for (api::EnvVar& variable : *pod.mutable_spec()->mutable_containers(0)->mutable_env()) {
    if (variable.name() == api::kEnvDispatchNotAfter) variable.set_time_ms(kAnyTimeMs + 1000);
  }
  EXPECT_EQ(StartedAtOf(pod), kAnyTimeMs);
}

TEST(SnapshotTest, IsValidAsItWasResolved) {
  EXPECT_TRUE(ValidateSnapshot(FixtureOf(Family::kSchema, "Apply").snapshot).ok());
}

TEST(SnapshotTest, AChangeOfAnyFieldMakesItInvalid) {
  api::AdmissionSnapshot snapshot = FixtureOf(Family::kSchema, "Apply").snapshot;
  for (int i = 0; i < 2; ++i) {
    api::BoundObject* range = snapshot.add_limit_ranges()->mutable_object();
    range->set_name(i == 0 ? "small" : "large");
    range->set_uid("range-uid");
    range->set_resource_version("3");
  }
  *snapshot.mutable_runtime_class()->mutable_object() = snapshot.limit_ranges(0).object();
  *snapshot.mutable_priority_class()->mutable_object() = snapshot.limit_ranges(1).object();
  snapshot.set_default_not_ready_toleration_seconds(300);
  snapshot.set_digest(SnapshotDigest(snapshot));
  ASSERT_TRUE(ValidateSnapshot(snapshot).ok());
  for (const Variation& variation : VariationsOf(snapshot)) {
    const auto& varied = static_cast<const api::AdmissionSnapshot&>(*variation.message);
    EXPECT_FALSE(ValidateSnapshot(varied).ok()) << variation.path;
  }
}

// The digest is recomputed after each change, so only the contents are invalid.
bool ValidAfter(void (*change)(api::AdmissionSnapshot*)) {
  api::AdmissionSnapshot snapshot = FixtureOf(Family::kSchema, "Apply").snapshot;
  change(&snapshot);
  snapshot.set_digest(SnapshotDigest(snapshot));
  return ValidateSnapshot(snapshot).ok();
}

TEST(SnapshotTest, UnboundObjectIsInvalidEvenWithCorrectDigest) {
  EXPECT_TRUE(ValidAfter([](api::AdmissionSnapshot*) {}));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) { s->set_version("v2"); }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) { s->set_template_digest("x"); }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) { s->clear_service_account(); }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) {
    s->mutable_service_account()->mutable_object()->clear_uid();
  }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) { s->add_limit_ranges(); }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) { s->mutable_runtime_class(); }));
  EXPECT_FALSE(
      ValidAfter([](api::AdmissionSnapshot* s) { s->mutable_priority_class()->mutable_object(); }));
  EXPECT_FALSE(ValidAfter([](api::AdmissionSnapshot* s) {
    for (int i = 0; i < kLimitRangesMax + 1; ++i) {
      *s->add_limit_ranges()->mutable_object() = s->service_account().object();
    }
  }));
}

}  // namespace
}  // namespace lifecycle::rules
