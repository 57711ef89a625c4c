#include "lifecycle/dispatch/harvest.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/cluster_samples.h"
#include "lifecycle/testing/memory_env.h"
#include "lifecycle/testing/workload_samples.h"

namespace lifecycle::dispatch {
namespace {

using api::PassResult;

// A PtahMigration claim: an Apply, unless the test changes its type.
class Holder final : public ClaimHolder {
 public:
  Holder(const api::PtahMigration& migration, rules::Family family)
      : migration_(migration), family_(family) {}
  rules::Family family() const override { return family_; }
  const api::ObjectMeta& metadata() const override { return migration_.metadata(); }
  const api::ActiveOperation& claim() const override {
    return migration_.status().active_operation();
  }
  const api::ExecutionBinding& binding() const override {
    return migration_.status().execution_binding();
  }
  absl::Status ShowLeaseWait(bool) override { return absl::OkStatus(); }
  absl::Status WriteClaim(ClaimEdit, api::Site) override { return absl::OkStatus(); }

 private:
  const api::PtahMigration& migration_;
  const rules::Family family_;
};

// A fake family that records which hook was called.
class Recorded final : public Harvest {
 public:
  Recorded(const ClaimHolder& holder, const api::Stored<api::Job>& job, const Context& context,
           int64_t now_ms)
      : Harvest(holder, job, context), now_ms_(now_ms) {}
  std::string asked;
  bool stands_in = false;

 private:
  int64_t NowMs() override { return now_ms_; }
  const Conditions& conditions() const override { return conditions_; }
  PassResult UseFrame(const api::FramePayload&) override { return Say("frame"); }
  StepResult StandIn(const api::FrameResult&, const std::string&) override {
    if (!stands_in) return std::nullopt;
    return Say("stand-in");
  }
  PassResult Unaccounted(absl::string_view) override { return Say("unaccounted"); }
  PassResult Fail(absl::string_view) override { return Say("fail"); }
  PassResult Discard(absl::string_view) override { return Say("discard"); }
  PassResult Say(const char* what) {
    asked = what;
    return PassResult::Now();
  }

  const int64_t now_ms_;
  const Conditions conditions_;
};

class HarvestTest : public ::testing::Test {
 protected:
  HarvestTest() {
    sample_.TakeSnapshot();
    api::Job job = sample_.Build();
    job.mutable_metadata()->set_uid("job-uid");
    api::JobCondition* ended = job.mutable_status()->add_conditions();
    ended->set_type(api::condition::kJobComplete);
    ended->set_status(api::condition_status::kTrue);
    ended->set_last_transition_time_ms(kEnded);
    job_.object = std::make_shared<api::Job>(std::move(job));
  }

  void PutPod(const std::string& name, bool ended = true) {
    api::Pod pod = lifecycle::testing::PodOf(*job_, name);
    pod.mutable_status()->set_phase(api::pod_phase::kSucceeded);
    api::ContainerStatus* executor = pod.mutable_status()->add_container_statuses();
    executor->set_name("ptah");
    if (ended) executor->mutable_state()->mutable_terminated();
    env_.Put(pod);
  }

  void MakeReading() {
    sample_.migration.mutable_status()->mutable_active_operation()->set_type(
        api::operation::kVerify);
  }

  // Returns the hook that was called, or "wait" and the delay.
  std::string Read() { return Ask(/*inputs_hold=*/true); }
  std::string Ask(bool inputs_hold) {
    const Holder holder(sample_.migration, family_);
    Recorded harvest(holder, job_, context_, now_ms_);
    harvest.stands_in = stands_in_;
    const PassResult result = inputs_hold ? harvest.Read() : harvest.SettleMovedInputs();
    if (!result.status.ok()) return "error";
    if (!harvest.asked.empty()) return harvest.asked;
    return "wait " + std::to_string(result.requeue_after_ms.value_or(-1));
  }
  std::string Frame(int64_t protocol_version) const {
    const bool apply = sample_.claim().type() == api::operation::kApply;
    api::FramePayload payload;
    payload.set_protocol_version(protocol_version);
    payload.set_operation(apply ? api::runner_operation::kMigrationApply
                                : api::runner_operation::kVerify);
    payload.set_operation_id(sample_.claim().id());
    return api::RenderFrame(payload);
  }
  int64_t Protocol() const { return configuration_.runner_protocol_version; }
  bool Journaled(const std::string& rule) const {
    return std::count(env_.journal().begin(), env_.journal().end(), rule) > 0;
  }

  static constexpr int64_t kEnded = samples::kStartedMs + 60'000;
  testing::MemoryEnv env_;
  api::Client client_{env_, "manager"};
  api::Memory memory_;
  api::Configuration configuration_ = api::DefaultConfiguration();
  api::Timing timing_;
  Design design_;
  Context context_{client_, memory_, configuration_, timing_, design_};
  samples::MigrationApply sample_;
  api::Stored<api::Job> job_;
  rules::Family family_ = rules::Family::kMigration;
  int64_t now_ms_ = kEnded + 1'000;
  bool stands_in_ = false;
};

TEST_F(HarvestTest, PassesTrustedFrameToFamily) {
  PutPod("pod");
  env_.logs["pod"] = Frame(Protocol());
  EXPECT_EQ(Read(), "frame");
}

TEST_F(HarvestTest, TwoPodsMeanUnknownOutcomeOrRetry) {
  PutPod("one");
  PutPod("two");
  env_.logs["one"] = Frame(Protocol());
  EXPECT_EQ(Read(), "unaccounted");
  MakeReading();
  EXPECT_EQ(Read(), "fail");
  EXPECT_TRUE(Journaled("gather-pod-evidence"));
  EXPECT_TRUE(Journaled("unknown-if-executed-twice"));
  EXPECT_TRUE(Journaled("retry-over-two-pods"));
}

TEST_F(HarvestTest, WaitsTenSecondsForAPod) {
  now_ms_ = samples::kStartedMs + 9'999;
  EXPECT_EQ(Read(), "wait 2000");
  now_ms_ = kEnded + 30'000;
  EXPECT_EQ(Read(), "unaccounted");
}

TEST_F(HarvestTest, FrameWindowStartsWhenJobEnds) {
  PutPod("pod", /*ended=*/false);
  now_ms_ = kEnded + 29'999;
  EXPECT_EQ(Read(), "wait 2000");
  EXPECT_TRUE(Journaled("trust-only-ended-pods"));
  now_ms_ = kEnded + 30'000;
  EXPECT_EQ(Read(), "unaccounted");
  MakeReading();
  EXPECT_EQ(Read(), "fail");
}

TEST_F(HarvestTest, TransientLogErrorChangesNothing) {
  PutPod("pod");
  env_.log_error = api::ToStatus({500, api::kInternalError, "kubelet"});
  now_ms_ = kEnded + 100'000;
  EXPECT_EQ(Read(), "wait 5000");
  EXPECT_EQ(env_.events(), (std::vector<std::string>{"ResultUnreadable"}));
  env_.Advance(timing_.log_loss_window_ms);
  EXPECT_EQ(Read(), "unaccounted");
}

TEST_F(HarvestTest, HandlesProtocolMismatchByOperationType) {
  PutPod("pod");
  env_.logs["pod"] = Frame(Protocol() + 1);
  stands_in_ = true;
  EXPECT_EQ(Read(), "stand-in");
  EXPECT_EQ(env_.events(), (std::vector<std::string>{"RunnerProtocolRefused"}));
  family_ = rules::Family::kSchema;
  EXPECT_EQ(Read(), "unaccounted");
  MakeReading();
  EXPECT_EQ(Read(), "fail");
}

TEST_F(HarvestTest, OnlyMutatingClaimFallsBackToSummary) {
  PutPod("pod");
  now_ms_ = kEnded + 30'000;
  stands_in_ = true;
  EXPECT_EQ(Read(), "stand-in");
  MakeReading();
  EXPECT_EQ(Read(), "fail");
}

TEST_F(HarvestTest, IgnoresResultIfInputsChanged) {
  PutPod("pod");
  env_.logs["pod"] = Frame(Protocol());
  EXPECT_EQ(Ask(/*inputs_hold=*/false), "unaccounted");
  MakeReading();
  EXPECT_EQ(Ask(/*inputs_hold=*/false), "discard");
  EXPECT_TRUE(Journaled("leave-results-of-moved-inputs-unread"));
}

}  // namespace
}  // namespace lifecycle::dispatch
