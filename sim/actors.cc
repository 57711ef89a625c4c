#include "sim/actors.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sim/kube/clock.h"
#include "sim/kube/informers.h"
#include "sim/kube/job_controller.h"
#include "sim/kube/kubelet.h"
#include "sim/kube/node.h"
#include "sim/kube/stall.h"
#include "sim/ptah/orphan.h"
#include "sim/ptah/rival.h"
#include "sim/ptah/runner_process.h"
#include "sim/state/actor.h"
#include "sim/users/cluster_restore.h"
#include "sim/users/field_mutations.h"
#include "sim/users/rejections.h"
#include "sim/users/users.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

// An in-flight write can be delayed arbitrarily.
void OfferDeliveries(const World& world, std::vector<WorldStep>& steps) {
  for (size_t at = 0; at < world.in_flight.size(); ++at) {
    const api::Key& key = world.in_flight[at].request.key;
    for (const DeliverStep::Mode mode : {DeliverStep::kStore, DeliverStep::kDrop}) {
      const WorldStep step{.action = DeliverStep{mode, at}, .target = key, .may_be_delayed = true};
      OfferStep(steps, step,
                absl::StrCat(StepName(step), " the write of ", api::ShortName(key), " in flight"));
    }
  }
}

// Admission runs now, unless the request has already passed it.
void Deliver(const ApiServer& server, World& world, const WorldStep& step) {
  const size_t index = step.As<DeliverStep>().request;
  const InFlight request = world.in_flight[index];
  world.in_flight.erase(world.in_flight.begin() + index);
  if (step.Is(DeliverStep::kStore)) {
    if (request.admitted) {
      server.Store(world, Admitted{.request = request.request});
    } else {
      server.Write(world, request.request);
    }
  }
  CountInFlightCreates(world);
}

std::vector<int64_t> RivalDeadlines(const World& world) {
  std::vector<int64_t> deadlines_ms;
  for (const Rival& rival : world.rivals) deadlines_ms.push_back(RivalTimeOf(world, rival));
  return deadlines_ms;
}

}  // namespace

std::optional<int64_t> NextClockTarget(const World& world) {
  return NextDeadline(RunnerProcess(), world, RivalDeadlines(world));
}

Actors::Actors(const ApiServer& server, WorldRules rules)
    : server_(server), rules_(std::move(rules)) {}

void Actors::OfferFieldMutations(std::vector<FieldMutation> mutations) {
  mutations_ = std::move(mutations);
}

void Actors::FollowPolls(PollTimeout polls) { polls_ = std::move(polls); }

std::vector<WorldStep> Actors::Offer(const World& world, bool slow_people) const {
  WorldRules rules = rules_;
  rules.slow_people |= slow_people;
  const KubeContext context{{server_, rules}, RunnerProcess()};
  std::vector<WorldStep> steps;
  OfferJobSteps(context, world, steps);
  OfferPodSteps(context, world, steps);
  OfferOrphanSteps(world, steps);
  OfferNodeSteps(context, world, steps);
  OfferGarbage(context, world, steps);
  OfferUserSteps(context, mutations_, world, steps);
  OfferLift(world, steps);
  OfferRivals(context, world, steps);
  OfferDeliveries(world, steps);
  OfferInformers(context, world, steps);
  OfferClusterRestores(context, world, steps);
  OfferStalls(context, world, steps);
  OfferClock(context, world, RivalDeadlines(world), polls_, steps);
  return steps;
}

bool Actors::AwaitsApproval(const World& world, const api::Key& resource) const {
  return sim::AwaitsApproval(server_, world, resource);
}

bool Actors::AwaitsAcknowledgment(const World& world, const api::Key& resource) const {
  return sim::AwaitsAcknowledgment(server_, world, resource);
}

void Actors::Take(World& world, const WorldStep& step) const {
  const KubeContext context{{server_, rules_}, RunnerProcess()};
  if (step.Is(RunStep::kCommitOrphan) || step.Is(RunStep::kRollBackOrphan))
    return TakeOrphanStep(world, step);
  switch (step.kind()) {
    case StepKind::kStartPod:
      return step.target.kind == api::Kind::kJob ? TakeJobStep(context, world, step)
                                                 : TakePodStep(context, world, step);
    case StepKind::kRun:
    case StepKind::kKillPod:
    case StepKind::kLoseLog:
      return TakePodStep(context, world, step);
    case StepKind::kFinishJob:
    case StepKind::kCollect:
      return TakeJobStep(context, world, step);
    case StepKind::kAdvanceClock:
      TakeClockStep(context, world, RivalDeadlines(world), polls_);
      return EndOverdueRivals(world);
    case StepKind::kPerson:
      return TakeUserStep(context, mutations_, world, step);
    case StepKind::kRival:
      return TakeRivalStep(context, world, step);
    case StepKind::kDeliver:
      return Deliver(server_, world, step);
    case StepKind::kInformers:
      return TakeInformersStep(world, step);
    case StepKind::kNode:
      return TakeNodeStep(context, world, step);
    case StepKind::kRestore:
      return RestoreCluster(context, world, step);
    case StepKind::kStall:
      return TakeStallStep(server_, world, step);
  }
}

}  // namespace sim
