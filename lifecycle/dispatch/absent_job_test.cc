#include "lifecycle/dispatch/absent_job.h"

#include "gtest/gtest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::dispatch {
namespace {

// A marked Apply claim whose writes return a configurable status.
class Holder final : public ClaimHolder {
 public:
  Holder() {
    metadata_.set_uid("resource");
    claim_.set_type("Apply");
    claim_.set_id("first");
    claim_.set_dispatch_started(true);
  }
  rules::Family family() const override { return rules::Family::kMigration; }
  const api::ObjectMeta& metadata() const override { return metadata_; }
  const api::ActiveOperation& claim() const override { return claim_; }
  const api::ExecutionBinding& binding() const override { return binding_; }
  absl::Status ShowLeaseWait(bool) override { return absl::OkStatus(); }
  absl::Status WriteClaim(ClaimEdit edit, api::Site) override {
    if (response.ok()) edit(claim_);
    return response;
  }
  void Become(const char* id) { claim_.set_id(id); }

  absl::Status response;

 private:
  api::ObjectMeta metadata_;
  api::ActiveOperation claim_;
  api::ExecutionBinding binding_;
};

class AbsentJobTest : public ::testing::Test {
 protected:
  absl::Status Conflict() { return api::ToStatus({409, api::kConflict, "conflict"}); }

  testing::MemoryEnv env_;
  api::Client client_{env_, "manager"};
  api::Memory memory_;
  api::Configuration configuration_;
  api::Timing timing_;
  Design design_ = CurrentDesign();
  Context context_{client_, memory_, configuration_, timing_, design_};
  Holder holder_;
};

TEST_F(AbsentJobTest, UnseenJobIsLostOnlyAfterCreateWindow) {
  const StepResult first = AwaitTheCreate(holder_, context_);
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(first->requeue_after_ms, timing_.create_window_ms);
  env_.Advance(timing_.create_window_ms - 1);
  EXPECT_EQ(AwaitTheCreate(holder_, context_)->requeue_after_ms, 1);
  env_.Advance(1);
  EXPECT_FALSE(AwaitTheCreate(holder_, context_).has_value());
  EXPECT_TRUE(memory_.absent_jobs.empty());
}

TEST_F(AbsentJobTest, RetriesWithdrawalAfterConflict) {
  holder_.response = Conflict();
  EXPECT_FALSE(WithdrawDispatchMark(holder_, context_).ok());
  EXPECT_FALSE(AwaitTheCreate(holder_, context_)->status.ok());
  holder_.response = absl::OkStatus();
  EXPECT_EQ(AwaitTheCreate(holder_, context_)->requeue_after_ms, 0);
  EXPECT_FALSE(holder_.claim().dispatch_started());
  EXPECT_TRUE(memory_.absent_jobs.empty());
}

TEST_F(AbsentJobTest, AWithdrawalIsForTheClaimWhoseCreateWasRefused) {
  holder_.response = Conflict();
  EXPECT_FALSE(WithdrawDispatchMark(holder_, context_).ok());
  holder_.response = absl::OkStatus();
  holder_.Become("second");
  EXPECT_EQ(AwaitTheCreate(holder_, context_)->requeue_after_ms, timing_.create_window_ms);
  EXPECT_TRUE(holder_.claim().dispatch_started());
}

TEST_F(AbsentJobTest, DoesNotRetryWithdrawalAfterLostResponse) {
  holder_.response = api::ToStatus({504, api::kTimeout, "no response"});
  EXPECT_FALSE(WithdrawDispatchMark(holder_, context_).ok());
  holder_.response = absl::OkStatus();
  EXPECT_EQ(AwaitTheCreate(holder_, context_)->requeue_after_ms, timing_.create_window_ms);
  EXPECT_TRUE(holder_.claim().dispatch_started());
}

TEST_F(AbsentJobTest, ForgetsOtherClaims) {
  ASSERT_TRUE(AwaitTheCreate(holder_, context_).has_value());
  ForgetOtherClaims(holder_.metadata(), "first", memory_);
  EXPECT_EQ(memory_.absent_jobs.size(), 1);
  ForgetOtherClaims(holder_.metadata(), "", memory_);
  EXPECT_TRUE(memory_.absent_jobs.empty());
}

}  // namespace
}  // namespace lifecycle::dispatch
