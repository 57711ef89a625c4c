#include "lifecycle/dispatch/envelope.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "lifecycle/rules/admission_snapshot.h"
#include "lifecycle/testing/memory_env.h"
#include "lifecycle/testing/workload_samples.h"

namespace lifecycle::dispatch {
namespace {

constexpr char kNamespace[] = "app";

template <class T>
T Named(const std::string& namespace_, const std::string& name) {
  T object;
  object.mutable_metadata()->set_namespace_(namespace_);
  object.mutable_metadata()->set_name(name);
  return object;
}

// A Job that refers to an existing ServiceAccount, RuntimeClass and PriorityClass.
class EnvelopeTest : public ::testing::Test {
 protected:
  EnvelopeTest() : client_(env_, "manager") {
    api::ExecutionSpec& execution = *sample_.migration.mutable_spec()->mutable_execution();
    execution.set_service_account_name("runner");
    execution.set_runtime_class_name("sandboxed");
    execution.set_priority_class_name("batch");
    env_.Put(lifecycle::testing::DefaultAccount("app"));
    env_.Put(Named<api::ServiceAccount>(kNamespace, "runner"));
    env_.Put(Named<api::RuntimeClass>("", "sandboxed"));
    env_.Put(Named<api::PriorityClass>("", "batch"));
  }

  absl::StatusOr<api::AdmissionSnapshot> Resolve() {
    return ResolveSnapshot(sample_.Build(), sample_.claim(), client_);
  }
  void NameNothing() { sample_.migration.mutable_spec()->clear_execution(); }
  void AddClass(const std::string& name, bool global_default) {
    auto one = Named<api::PriorityClass>("", name);
    one.set_global_default(global_default);
    env_.Put(one);
  }

  testing::MemoryEnv env_;
  api::Client client_;
  samples::MigrationApply sample_;
};

TEST_F(EnvelopeTest, BindsEachObjectByNameUidAndVersion) {
  env_.Put(Named<api::LimitRange>(kNamespace, "small"));
  env_.Put(Named<api::LimitRange>("elsewhere", "others"));
  const api::AdmissionSnapshot snapshot = *Resolve();
  EXPECT_TRUE(rules::ValidateSnapshot(snapshot).ok());
  EXPECT_EQ(snapshot.template_digest(), TemplateDigestOf(sample_.Build(), sample_.claim()));
  const auto expect_bound = [&](const api::BoundObject& bound, const api::Key& key) {
    const api::AnyStored stored = env_.Read(key);
    EXPECT_EQ(bound.name(), key.name);
    EXPECT_EQ(bound.uid(), api::MetaOf(*stored.object).uid());
    EXPECT_EQ(bound.resource_version(), absl::StrCat(stored.version));
  };
  expect_bound(snapshot.service_account().object(),
               {api::Kind::kServiceAccount, kNamespace, "runner"});
  expect_bound(snapshot.runtime_class().object(), {api::Kind::kRuntimeClass, "", "sandboxed"});
  expect_bound(snapshot.priority_class().object(), {api::Kind::kPriorityClass, "", "batch"});
  ASSERT_EQ(snapshot.limit_ranges_size(), 1);
  expect_bound(snapshot.limit_ranges(0).object(), {api::Kind::kLimitRange, kNamespace, "small"});
}

TEST_F(EnvelopeTest, FailsIfRequiredObjectIsMissing) {
  ASSERT_TRUE(Resolve().ok());
  for (const api::Key& key : {api::Key{api::Kind::kServiceAccount, kNamespace, "runner"},
                              api::Key{api::Kind::kRuntimeClass, "", "sandboxed"},
                              api::Key{api::Kind::kPriorityClass, "", "batch"}}) {
    const testing::MemoryEnv whole = env_;
    env_.Remove(key);
    EXPECT_TRUE(api::IsNotFound(Resolve().status())) << key.name;
    env_ = whole;
  }
}

TEST_F(EnvelopeTest, UsesDefaultServiceAccountAndPriorityClass) {
  NameNothing();
  EXPECT_EQ(Resolve()->service_account().object().name(), api::kDefaultServiceAccount);
  EXPECT_FALSE(Resolve()->has_runtime_class());
  EXPECT_FALSE(Resolve()->priority_class().has_object());
  AddClass("usual", true);
  EXPECT_EQ(Resolve()->priority_class().object().name(), "usual");
  AddClass("usual-too", true);
  EXPECT_EQ(Resolve().status().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(EnvelopeTest, IsUnresolvableWithMoreLimitRangesThanASnapshotHolds) {
  for (int i = 0; i < rules::kLimitRangesMax; ++i) {
    env_.Put(Named<api::LimitRange>(kNamespace, absl::StrCat("range-", i)));
  }
  ASSERT_TRUE(Resolve().ok());
  env_.Put(Named<api::LimitRange>(kNamespace, "one-more"));
  EXPECT_EQ(Resolve().status().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(EnvelopeTest, DetectsDeletedRecreatedEditedAndAddedObjects) {
  const api::AdmissionSnapshot snapshot = *Resolve();
  const api::Job job = sample_.Build();
  ASSERT_TRUE(CheckSnapshotCurrent(snapshot, job, env_).ok());
  const testing::MemoryEnv whole = env_;
  const auto moves = [&](auto change) {
    change();
    const bool moved = !CheckSnapshotCurrent(snapshot, job, env_).ok();
    env_ = whole;
    return moved;
  };
  for (const api::Key& key : {api::Key{api::Kind::kServiceAccount, kNamespace, "runner"},
                              api::Key{api::Kind::kRuntimeClass, "", "sandboxed"},
                              api::Key{api::Kind::kPriorityClass, "", "batch"}}) {
    EXPECT_TRUE(moves([&] { env_.Remove(key); })) << key.name;
  }
  EXPECT_TRUE(moves([&] { env_.Put(Named<api::ServiceAccount>(kNamespace, "runner")); }));
  EXPECT_TRUE(moves([&] {
    env_.Edit<api::RuntimeClass>("", "sandboxed",
                                 [](api::RuntimeClass& one) { one.set_handler("other"); });
  }));
  EXPECT_TRUE(moves([&] { env_.Put(Named<api::LimitRange>(kNamespace, "new")); }));
  EXPECT_FALSE(moves([&] { env_.Put(Named<api::LimitRange>("elsewhere", "new")); }));
  EXPECT_FALSE(moves([&] { env_.Put(Named<api::ServiceAccount>(kNamespace, "another")); }));
}

TEST_F(EnvelopeTest, PodMayDifferOnlyInServerDefaults) {
  NameNothing();
  AddClass("usual", true);
  const api::AdmissionSnapshot snapshot = *Resolve();
  const api::PodSpec made_of = sample_.Build().spec().template_().spec();
  EXPECT_FALSE(IsWithin(snapshot, made_of, made_of)) << "not admitted";
  api::PodSpec pod = lifecycle::testing::PodOf(sample_.Build(), "p").spec();
  EXPECT_FALSE(IsWithin(snapshot, made_of, pod)) << "no class";
  pod.set_priority_class_name("usual");
  pod.set_node_name("node");
  EXPECT_TRUE(IsWithin(snapshot, made_of, pod));
  api::PodSpec other = pod;
  other.set_priority_class_name("system-node-critical");
  EXPECT_FALSE(IsWithin(snapshot, made_of, other));
  other = pod;
  other.set_runtime_class_name("host");
  EXPECT_FALSE(IsWithin(snapshot, made_of, other));
  other = pod;
  other.mutable_containers(0)->set_image("another");
  EXPECT_FALSE(IsWithin(snapshot, made_of, other));
  other = pod;
  ASSERT_TRUE(api::FromObjectJson(R"({"runAsUser":0})", other.mutable_security_context()).ok());
  EXPECT_FALSE(IsWithin(snapshot, made_of, other));
}

TEST_F(EnvelopeTest, PodMayHaveTheDefaultOfAnyLimitRange) {
  NameNothing();
  api::AdmissionSnapshot snapshot = *Resolve();
  for (const char* cpu : {"1", "2"})
    (*snapshot.add_limit_ranges()->mutable_default_limits())["cpu"] = cpu;
  const api::Job job = sample_.Build();
  api::PodSpec pod = lifecycle::testing::PodOf(job, "p").spec();
  for (const std::string cpu : {"1", "2", "3"}) {
    for (api::Container* container : {pod.mutable_init_containers(0), pod.mutable_containers(0)}) {
      (*container->mutable_resources()->mutable_limits())["cpu"] = cpu;
    }
    EXPECT_EQ(IsWithin(snapshot, job.spec().template_().spec(), pod), cpu != "3") << cpu;
  }
}

}  // namespace
}  // namespace lifecycle::dispatch
