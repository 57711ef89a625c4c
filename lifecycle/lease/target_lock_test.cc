#include "lifecycle/lease/target_lock.h"

#include <gtest/gtest.h>

#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::lease {
namespace {

constexpr char kNamespace[] = "ptah-system";
constexpr int64_t kDurationSeconds = 60;

class TargetLockTest : public ::testing::Test {
 protected:
  TargetLockTest() : digest_(api::DigestOf("realm")), client_(env_, "manager") {}

  Request RequestOf(absl::string_view operation, absl::string_view expected = "") const {
    return {.coordination_digest = digest_,
            .resource_uid = "uid-schema",
            .operation_id = operation,
            .duration_seconds = kDurationSeconds,
            .expected_epoch = expected};
  }
  absl::StatusOr<Acquisition> Take(const std::string& operation, const std::string& expected = "") {
    return Acquire(client_, memory_, kNamespace, RequestOf(operation, expected));
  }
  absl::Status GiveBack(const std::string& operation, const std::string& epoch,
                        Match match = Match::kHolderAndEpoch) {
    api::PendingLockRelease release;
    release.set_coordination_digest(digest_);
    release.set_operation_id(operation);
    release.set_lease_duration_seconds(kDurationSeconds);
    release.set_lease_epoch(epoch);
    return Release(client_, memory_, kNamespace, "uid-schema", release, Fence::kNo, match).status();
  }
  const api::Lease& Lease() const {
    return env_.At<api::Lease>(kNamespace, rules::LeaseName(digest_));
  }
  // Stores a Lease held by another claimant.
  void StoreForeign(const std::string& holder) {
    api::Lease lease;
    lease.mutable_metadata()->set_namespace_(kNamespace);
    lease.mutable_metadata()->set_name(rules::LeaseName(digest_));
    (*lease.mutable_metadata()->mutable_annotations())[api::annotation::kLeaseEpoch] =
        api::EpochOf(std::string(16, 'f'));
    lease.mutable_spec()->set_holder_identity(holder);
    lease.mutable_spec()->set_lease_duration_seconds(kDurationSeconds);
    lease.mutable_spec()->set_renew_time_ms(5);
    lease.mutable_spec()->set_lease_transitions(3);
    env_.Put(lease);
  }

  const std::string digest_;
  testing::MemoryEnv env_;
  api::Memory memory_;
  api::Client client_;
};

// Another manager retires the operation just after this one has confirmed it.
TEST_F(TargetLockTest, AFencingReleaseDefeatsAnAcquisitionThatIsUnderWay) {
  for (const std::string state : {"missing", "free", "emptied", "lapsed"}) {
    if (state != "missing") StoreForeign(state == "lapsed" ? "another" : "");
    if (state == "lapsed") {
      ASSERT_FALSE(Take("op")->acquired);
      memory_.leases.begin()->second.first_seen_ms -= kDurationSeconds * 1000;
    }
    bool is_retired = false;
    Request request = RequestOf("op");
    request.confirm = [&] {
      if (std::exchange(is_retired, true)) return absl::CancelledError("retired");
      api::PendingLockRelease release;
      release.set_coordination_digest(digest_);
      release.set_operation_id("op");
      // A Lease that a user has emptied still has the operation's epoch.
      release.set_lease_epoch(api::EpochOf(std::string(16, state == "emptied" ? 'f' : 'r')));
      return Release(client_, memory_, kNamespace, "uid-schema", release, Fence::kYes).status();
    };
    EXPECT_TRUE(absl::IsCancelled(Acquire(client_, memory_, kNamespace, request).status()))
        << state;
    EXPECT_EQ(Lease().spec().holder_identity(), "") << state;
  }
}

TEST_F(TargetLockTest, FirstAcquisitionGetsNewEpoch) {
  const auto taken = Take("op");
  ASSERT_TRUE(taken.ok()) << taken.status();
  EXPECT_TRUE(taken->acquired);
  EXPECT_FALSE(taken->continuity_lost);
  EXPECT_TRUE(api::IsEpoch(taken->epoch));
  EXPECT_EQ(Lease().spec().holder_identity(), rules::HolderIdentity("uid-schema", "op"));
  EXPECT_EQ(Lease().spec().lease_transitions(), 0);
  EXPECT_EQ(Lease().spec().lease_duration_seconds(), kDurationSeconds);
  EXPECT_EQ(Lease().metadata().annotations().at(api::annotation::kLeaseEpoch), taken->epoch);
}

TEST_F(TargetLockTest, TheHolderRenewsUnderTheEpochItHas) {
  const auto taken = Take("op");
  env_.wall_ms += 1000;
  const auto renewed = Take("op", taken->epoch);
  ASSERT_TRUE(renewed.ok());
  EXPECT_EQ(renewed->epoch, taken->epoch);
  EXPECT_FALSE(renewed->continuity_lost);
  EXPECT_EQ(Lease().spec().renew_time_ms(), env_.wall_ms);
}

TEST_F(TargetLockTest, RenewalNeverMovesATimeBackwards) {
  const auto taken = Take("op");
  const int64_t before = Lease().spec().renew_time_ms();
  env_.wall_ms -= 10'000;
  ASSERT_TRUE(Take("op", taken->epoch).ok());
  EXPECT_EQ(Lease().spec().renew_time_ms(), before);
}

TEST_F(TargetLockTest, AnEpochThatIsNotTheExpectedOneIsALossOfContinuity) {
  const auto taken = Take("op");
  const auto again = Take("op", rules::ExpectedLeaseToken(api::DigestOf("op")));
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(again->epoch, taken->epoch);
  EXPECT_TRUE(again->continuity_lost);
}

TEST_F(TargetLockTest, WaitsForOtherHolderOnMonotonicClock) {
  StoreForeign("other");
  const auto first = Take("op");
  ASSERT_TRUE(first.ok());
  EXPECT_FALSE(first->acquired);
  EXPECT_EQ(first->wait_ms, kDurationSeconds * 1000);

  env_.monotonic_ms += 20'000;
  EXPECT_EQ(Take("op")->wait_ms, 40'000);

  env_.monotonic_ms += 40'000;
  const auto taken = Take("op", api::EpochOf(std::string(16, 'x')));
  ASSERT_TRUE(taken.ok());
  EXPECT_TRUE(taken->acquired);
  EXPECT_TRUE(taken->continuity_lost);
  EXPECT_EQ(Lease().spec().lease_transitions(), 4);
  EXPECT_TRUE(memory_.leases.empty());
}

TEST_F(TargetLockTest, ExpiryIgnoresWallClock) {
  StoreForeign("other");
  env_.wall_ms += 100 * kDurationSeconds * 1000;
  EXPECT_FALSE(Take("op")->acquired);
}

TEST_F(TargetLockTest, OneRenewalOfTheHolderStartsTheWaitAgain) {
  StoreForeign("other");
  ASSERT_TRUE(Take("op").ok());
  env_.monotonic_ms += 59'000;
  env_.Edit<api::Lease>(kNamespace, rules::LeaseName(digest_),
                        [](api::Lease& lease) { lease.mutable_spec()->set_renew_time_ms(6); });
  EXPECT_EQ(Take("op")->wait_ms, kDurationSeconds * 1000);
}

TEST_F(TargetLockTest, ARenewalJustBeforeTheEvictionKeepsTheLease) {
  StoreForeign("other");
  ASSERT_FALSE(Take("op")->acquired);
  env_.monotonic_ms += kDurationSeconds * 1000;
  env_.refuse = [&](const api::Request&) {
    env_.Edit<api::Lease>(kNamespace, rules::LeaseName(digest_),
                          [](api::Lease& lease) { lease.mutable_spec()->set_renew_time_ms(6); });
    env_.refuse = nullptr;
    return api::ToStatus(api::ApiError{409, api::kConflict, "changed"});
  };
  Request request = RequestOf("op");
  request.confirm = [] { return absl::OkStatus(); };
  EXPECT_FALSE(Acquire(client_, memory_, kNamespace, request)->acquired);
  EXPECT_EQ(Lease().spec().holder_identity(), "other");
}

TEST_F(TargetLockTest, ARestartedProcessWaitsAgain) {
  StoreForeign("other");
  ASSERT_TRUE(Take("op").ok());
  env_.monotonic_ms += 59'000;
  memory_ = api::Memory();
  EXPECT_EQ(Take("op")->wait_ms, kDurationSeconds * 1000);
}

TEST_F(TargetLockTest, AForeignHolderThatCouldNeverLapseIsAnError) {
  StoreForeign("other");
  env_.Edit<api::Lease>(kNamespace, rules::LeaseName(digest_), [](api::Lease& lease) {
    lease.mutable_spec()->clear_lease_duration_seconds();
  });
  EXPECT_EQ(Take("op").status().code(), absl::StatusCode::kFailedPrecondition);
  StoreForeign("other");
  env_.Edit<api::Lease>(kNamespace, rules::LeaseName(digest_),
                        [](api::Lease& lease) { lease.mutable_spec()->clear_renew_time_ms(); });
  EXPECT_EQ(Take("op").status().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(TargetLockTest, AForeignRecordIsForgottenOnceTheLeaseIsOursEmptyOrAbsent) {
  const std::string ours = rules::HolderIdentity("uid-schema", "op");
  for (const std::string& next : {std::string("absent"), std::string(), ours}) {
    SCOPED_TRACE(next);
    StoreForeign("other");
    ASSERT_FALSE(Take("op")->acquired);
    ASSERT_EQ(memory_.leases.size(), 1u);
    if (next == "absent") {
      env_.Erase<api::Lease>(kNamespace, rules::LeaseName(digest_));
    } else {
      StoreForeign(next);
    }
    EXPECT_TRUE(Take("op")->acquired);
    EXPECT_TRUE(memory_.leases.empty());
  }
}

TEST_F(TargetLockTest, RetriesEveryKindOfLostRace) {
  for (const api::ApiError& lost : {api::ApiError{409, api::kAlreadyExists, "made by another"},
                                    api::ApiError{409, api::kConflict, "changed"},
                                    api::ApiError{404, api::kNotFound, "gone"}}) {
    SCOPED_TRACE(lost.reason);
    int attempts = 0;
    env_.refuse = [&](const api::Request&) {
      return ++attempts == 1 ? api::ToStatus(lost) : absl::OkStatus();
    };
    const auto taken = Take("op");
    ASSERT_TRUE(taken.ok()) << taken.status();
    EXPECT_EQ(attempts, 2);
    attempts = 0;
    EXPECT_TRUE(GiveBack("op", taken->epoch).ok());
    EXPECT_EQ(attempts, 2);
    EXPECT_TRUE(Lease().spec().holder_identity().empty());
  }
}

TEST_F(TargetLockTest, AReleaseGivesUpAfterFiveLostRacesAndAtOnceOnAnyOtherError) {
  const auto taken = Take("op");
  int attempts = 0;
  env_.refuse = [&](const api::Request&) {
    ++attempts;
    return api::ToStatus({409, api::kConflict, "changed"});
  };
  EXPECT_EQ(GiveBack("op", taken->epoch).code(), absl::StatusCode::kAborted);
  EXPECT_EQ(attempts, 5);
  env_.refuse = [](const api::Request&) { return api::ToStatus({500, api::kInternalError, "no"}); };
  EXPECT_EQ(GiveBack("op", taken->epoch).message(), "no");
}

TEST_F(TargetLockTest, GivesUpAfterFiveLostRaces) {
  int attempts = 0;
  env_.refuse = [&](const api::Request&) {
    ++attempts;
    return api::ToStatus({409, api::kConflict, "changed"});
  };
  EXPECT_EQ(Take("op").status().code(), absl::StatusCode::kAborted);
  EXPECT_EQ(attempts, 5);
}

TEST_F(TargetLockTest, ReturnsOtherErrors) {
  env_.refuse = [](const api::Request&) { return api::ToStatus({500, api::kInternalError, "no"}); };
  EXPECT_EQ(Take("op").status().message(), "no");
}

TEST_F(TargetLockTest, AReleaseEmptiesTheHolderAndLeavesTheEpoch) {
  const auto taken = Take("op");
  env_.wall_ms += 1'000;
  ASSERT_TRUE(GiveBack("op", taken->epoch).ok());
  EXPECT_EQ(Lease().spec().renew_time_ms(), env_.wall_ms);
  EXPECT_TRUE(Lease().spec().holder_identity().empty());
  EXPECT_EQ(Lease().metadata().annotations().at(api::annotation::kLeaseEpoch), taken->epoch);

  const auto next = Take("other");
  ASSERT_TRUE(next.ok());
  EXPECT_NE(next->epoch, taken->epoch);
  EXPECT_EQ(Lease().spec().lease_transitions(), 1);
}

TEST_F(TargetLockTest, MismatchedReleaseWritesNothing) {
  const auto taken = Take("op");
  env_.ForgetWrites();
  EXPECT_TRUE(GiveBack("op", api::EpochOf(std::string(16, 'x'))).ok());
  EXPECT_TRUE(GiveBack("other", taken->epoch).ok());
  EXPECT_TRUE(env_.writes().empty());
  EXPECT_FALSE(Lease().spec().holder_identity().empty());
}

TEST_F(TargetLockTest, AReleaseByHolderFreesAnyEpochOfThatHolder) {
  const auto taken = Take("op");
  EXPECT_TRUE(GiveBack("other", taken->epoch, Match::kHolder).ok());
  EXPECT_FALSE(Lease().spec().holder_identity().empty());
  EXPECT_TRUE(GiveBack("op", api::EpochOf(std::string(16, 'x')), Match::kHolder).ok());
  EXPECT_TRUE(Lease().spec().holder_identity().empty());
}

TEST_F(TargetLockTest, AReleaseOfAnAbsentLeaseIsDone) {
  EXPECT_TRUE(GiveBack("op", api::EpochOf(std::string(16, 'x'))).ok());
}

TEST_F(TargetLockTest, AReleaseWithoutAnEpochIsAnError) {
  ASSERT_TRUE(Take("op").ok());
  EXPECT_FALSE(GiveBack("op", "").ok());
}

// acquireTime is enough without renewTime.
TEST_F(TargetLockTest, AForeignLeaseThatWasNeverRenewedLapsesAsWell) {
  StoreForeign("other");
  env_.Edit<api::Lease>(kNamespace, rules::LeaseName(digest_), [](api::Lease& lease) {
    lease.mutable_spec()->clear_renew_time_ms();
    lease.mutable_spec()->set_acquire_time_ms(5);
  });
  const auto first = Take("op");
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_FALSE(first->acquired);
  env_.monotonic_ms += kDurationSeconds * 1000;
  EXPECT_TRUE(Take("op")->acquired);
}

// docs/lifecycle/objects.md#lease: neither timestamp decreases on takeover.
TEST_F(TargetLockTest, ATakeoverNeverMovesATimeBackwards) {
  const auto taken = Take("op");
  ASSERT_TRUE(GiveBack("op", taken->epoch).ok());
  const int64_t acquired_ms = Lease().spec().acquire_time_ms();
  const int64_t renewed_ms = Lease().spec().renew_time_ms();
  env_.wall_ms -= 10'000;
  ASSERT_TRUE(Take("other")->acquired);
  EXPECT_EQ(Lease().spec().acquire_time_ms(), acquired_ms);
  EXPECT_EQ(Lease().spec().renew_time_ms(), renewed_ms);
}

}  // namespace
}  // namespace lifecycle::lease
