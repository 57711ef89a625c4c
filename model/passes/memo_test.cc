// Tests that memoization is exact: any difference causes either a cache miss or an abort.

#include "model/passes/memo.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/errors.h"
#include "model/passes/admission_memo.h"

namespace model {
namespace {

namespace api = lifecycle::api;

const api::Key kResource{api::Kind::kPtahSchema, "default", "orders"};

api::AnyStored StoredJob(const char* name, api::Version version) {
  auto job = std::make_shared<api::Job>();
  job->mutable_metadata()->set_name(name);
  return {job, version};
}

// Returns the responses that the test sets, and counts calls.
class ScriptedEnv final : public api::Env {
 public:
  api::Response Execute(const api::Call& call) override {
    ++calls;
    api::Response response;
    if (std::holds_alternative<api::WallClockCall>(call.body)) response.time_ms = now_ms;
    if (std::holds_alternative<api::ReadCall>(call.body)) {
      response.stored = job;
      if (job.object == nullptr) {
        response.status = api::ToStatus({404, "NotFound", "no such Job"});
      }
    }
    return response;
  }
  int64_t now_ms = 1000;
  api::AnyStored job;
  int calls = 0;
};

// Reads a clock, then a Job; requeues by the time it read.
class MemoTest : public testing::Test {
 protected:
  PassEnd Run() { return memo_.Run({kResource, configuration_, memory_}, env_, code_); }

  PassMemo memo_;
  ScriptedEnv env_;
  api::Configuration configuration_ = api::DefaultConfiguration();
  sim::Cow<api::Memory> memory_;
  int runs_ = 0;
  std::string asks_for_ = "job";
  int64_t adds_ms_ = 0;
  PassMemo::Code code_ = [this](api::Env& env, api::Memory& memory) {
    ++runs_;
    api::Client client(env, "manager");
    const int64_t now_ms = client.WallMs();
    const auto job = client.Get<api::Job>("default", asks_for_);
    if (!job.ok()) return api::PassResult::Error(job.status());
    memory.log_failures["pod"].first_failed_ms = now_ms;
    return api::PassResult::After(now_ms + adds_ms_);
  };
};

TEST_F(MemoTest, IdenticalResponsesHitTheCache) {
  env_.job = StoredJob("job", 1);
  const PassEnd first = Run();
  const PassEnd second = Run();
  EXPECT_EQ(memo_.executed(), 1u);
  EXPECT_EQ(env_.calls, 4);
  EXPECT_EQ(second.result.requeue_after_ms, first.result.requeue_after_ms);
  EXPECT_EQ(second.memory->log_failures.at("pod").first_failed_ms, 1000);
}

TEST_F(MemoTest, ADifferentObjectVersionTimeOrErrorMisses) {
  env_.job = StoredJob("job", 1);
  Run();
  env_.job.version = 2;
  Run();
  EXPECT_EQ(memo_.executed(), 2u);
  env_.job = StoredJob("job", 1);  // An equal object that is not the same one.
  Run();
  EXPECT_EQ(memo_.executed(), 3u);
  env_.now_ms = 1001;
  EXPECT_EQ(Run().result.requeue_after_ms, 1001);
  EXPECT_EQ(memo_.executed(), 4u);
  env_.job = {};
  EXPECT_TRUE(api::IsNotFound(Run().result.status));
  EXPECT_EQ(memo_.executed(), 5u);
}

TEST_F(MemoTest, AMissDoesNotRepeatEarlierCalls) {
  env_.job = StoredJob("job", 1);
  Run();
  env_.calls = 0;
  env_.job.version = 2;
  Run();
  EXPECT_EQ(memo_.executed(), 2u);
  EXPECT_EQ(env_.calls, 2);
}

TEST_F(MemoTest, FindsEachOfManyResponsesAgain) {
  env_.job = StoredJob("job", 1);
  for (int round = 0; round < 2; ++round) {
    for (env_.job.version = 1; env_.job.version <= 50; ++env_.job.version) Run();
    EXPECT_EQ(memo_.executed(), 50u);
  }
}

TEST_F(MemoTest, AnotherMemoryConfigurationOrResourceIsAnotherPass) {
  env_.job = StoredJob("job", 1);
  Run();
  memory_.Edit().log_failures["other"].first_failed_ms = 5;
  Run();
  EXPECT_EQ(memo_.executed(), 2u);
  configuration_.executor_image = "another";
  Run();
  EXPECT_EQ(memo_.executed(), 3u);
  const api::Key other{api::Kind::kPtahSchema, "default", "other"};
  memo_.Run({other, configuration_, memory_}, env_, code_);
  EXPECT_EQ(memo_.executed(), 4u);
  Run();
  EXPECT_EQ(memo_.executed(), 4u);
}

TEST_F(MemoTest, NoticesAnotherCallAfterTheSameResponses) {
  env_.job = StoredJob("job", 1);
  Run();
  asks_for_ = "another";
  env_.job.version = 2;
  EXPECT_EQ(memo_.TakeNondeterminism(), "");
  Run();
  EXPECT_THAT(memo_.TakeNondeterminism(),
              testing::ContainsRegex("led to read job/job.* before, and to read job/another"));
  Run();
  EXPECT_EQ(memo_.TakeNondeterminism(), "");
}

TEST_F(MemoTest, ASampleIsRunOnRealCodeAndCompared) {
  env_.job = StoredJob("job", 1);
  Run();
  adds_ms_ = 1;
  for (int i = 0; i < 64; ++i) Run();
  EXPECT_THAT(memo_.TakeNondeterminism(),
              testing::HasSubstr("ended differently after the same responses"));
}

TEST_F(MemoTest, RepeatsANewRouteAtOnce) {
  env_.job = StoredJob("job", 1);
  Run();
  EXPECT_EQ(runs_, 2);
  env_.job.version = 2;
  Run();
  EXPECT_EQ(runs_, 3);
}

TEST_F(MemoTest, CanVerifyEveryPass) {
  memo_.VerifyEveryPass();
  env_.job = StoredJob("job", 1);
  Run();
  EXPECT_EQ(runs_, 2);
  adds_ms_ = 1;
  Run();
  EXPECT_NE(memo_.TakeNondeterminism(), "");
}

// A webhook that admits a request only if a certain Job exists.
class NamedAfter final : public api::Admission {
 public:
  api::AdmissionResponse Review(const api::AdmissionRequest& request,
                                const api::DirectReader& reader) const override {
    ++asked;
    const api::AnyStored read = reader.Read({api::Kind::kJob, "default", "job"});
    if (read.object == nullptr) return {absl::NotFoundError(request.key.name), nullptr};
    return {};
  }
  mutable int asked = 0;
};

class OneJob final : public api::DirectReader {
 public:
  api::AnyStored Read(const api::Key&) const override { return job; }
  std::vector<api::AnyStored> List(api::Kind, const std::string&) const override { return {}; }
  int64_t WallMs() const override { return now_ms; }
  api::AnyStored job;
  int64_t now_ms = 0;
};

TEST(AdmissionMemoTest, CachesByRequestAndReads) {
  const NamedAfter webhook;
  const AdmissionMemo memo(webhook);
  OneJob reader;
  reader.job = StoredJob("job", 1);
  api::AdmissionRequest request;
  request.key = kResource;
  request.after = std::make_shared<api::Job>();
  EXPECT_TRUE(memo.Review(request, reader).status.ok());
  reader.now_ms = 5;  // Not read, so it changes nothing.
  EXPECT_TRUE(memo.Review(request, reader).status.ok());
  EXPECT_EQ(webhook.asked, 1);

  reader.job = {};
  EXPECT_FALSE(memo.Review(request, reader).status.ok());
  EXPECT_EQ(webhook.asked, 2);

  request.sender = "another user";
  EXPECT_FALSE(memo.Review(request, reader).status.ok());
  EXPECT_EQ(webhook.asked, 3);
  EXPECT_EQ(memo.asked(), 3u);
}

}  // namespace
}  // namespace model
