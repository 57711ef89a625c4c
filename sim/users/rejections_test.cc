#include "sim/users/rejections.h"

#include <gtest/gtest.h>

#include <utility>

#include "lifecycle/api/errors.h"
#include "sim/apiserver/refusals.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

api::Request PatchOf(api::Kind kind, const char* name, api::Subresource subresource) {
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.key = {kind, "shop", name};
  request.subresource = subresource;
  return request;
}

TEST(RejectionTest, MatchesLaterRequestsOfTheSameType) {
  World world;
  const api::Request first = PatchOf(api::Kind::kJob, "a", api::Subresource::kMain);
  EXPECT_EQ(RejectionOf(world, first), nullptr);
  BeginRejection(world, first, /*everything=*/false, RefusalNamed("rbac"));
  const api::Request another = PatchOf(api::Kind::kJob, "b", api::Subresource::kMain);
  ASSERT_NE(RejectionOf(world, another), nullptr);
  EXPECT_EQ(api::ApiErrorOf(ResponseOf(*RejectionOf(world, another), another).status)->code, 403);
  EXPECT_EQ(RejectionOf(world, PatchOf(api::Kind::kJob, "a", api::Subresource::kStatus)), nullptr);
  EXPECT_EQ(RejectionOf(world, PatchOf(api::Kind::kLease, "a", api::Subresource::kMain)), nullptr);
}

TEST(RejectionTest, OverloadRejectsEveryWrite) {
  World world;
  BeginRejection(world, PatchOf(api::Kind::kJob, "a", api::Subresource::kMain),
                 /*everything=*/true, RefusalNamed("throttled"));
  const api::Request other = PatchOf(api::Kind::kLease, "b", api::Subresource::kMain);
  ASSERT_NE(RejectionOf(world, other), nullptr);
  EXPECT_EQ(api::ApiErrorOf(ResponseOf(*RejectionOf(world, other), other).status)->code, 429);
}

TEST(RejectionTest, LiftingWakesWaitingPasses) {
  World world;
  std::vector<WorldStep> steps;
  OfferLift(world, steps);
  EXPECT_TRUE(steps.empty());
  BeginRejection(world, PatchOf(api::Kind::kJob, "a", api::Subresource::kMain),
                 /*everything=*/false, RefusalNamed("rbac"));
  OfferLift(world, steps);
  ASSERT_EQ(steps.size(), 1);
  EXPECT_EQ(steps[0].cost, 0);
  world.processes.emplace_back();
  Work work;
  work.due.when = Due::When::kParked;
  work.due.at_ms = 5;
  world.processes[0].work.push_back(std::move(work));
  TakeLift(world);
  EXPECT_TRUE(world.truth.rejections.empty());
  EXPECT_EQ(world.processes[0].work[0].due.when, Due::When::kNow);
}

}  // namespace
}  // namespace sim
