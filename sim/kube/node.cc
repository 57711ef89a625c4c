#include "sim/kube/node.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "sim/kube/kubelet.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

// Whether the kubelet could continue to report the run: neither it nor its Pod has been ended.
bool MayReconnect(const World& world, const PodRun& run) {
  const Entry* entry = PodOf(world, run);
  if (entry == nullptr || run.state == RunState::kEnded) return false;
  const api::Pod& pod = entry->object->As<api::Pod>();
  return !run.is_paused && pod.metadata().deletion_timestamp_ms() == 0 && !HasEnded(pod);
}

// Only the control plane's mark is simulated of the condition Ready.
// See: MarkPodsNotReady in pkg/controller/util/node/controller_utils.go.
void SetUnready(const ApiServer& server, World& world, const api::Key& key, bool is_unready) {
  const api::Pod& stored = world.Find(key)->object->As<api::Pod>();
  if (IsMarkedUnready(stored) == is_unready) return;
  auto pod = StatusBodyOf(stored);
  pod->mutable_status()->clear_conditions();
  if (is_unready) {
    api::PodCondition* ready = pod->mutable_status()->add_conditions();
    ready->set_type(api::condition::kReady);
    ready->set_status(api::condition_status::kFalse);
  }
  CheckSucceeded(Update(server, world, kKubelet, std::move(pod), api::Subresource::kStatus));
}

class NodeOffers {
 public:
  NodeOffers(const KubeContext& context, const World& world, std::vector<WorldStep>& steps)
      : context_(context), world_(world), steps_(steps) {}

  void Offer(const PodRun& run) {
    key_ = {api::Kind::kPod, run.namespace_, run.pod_name};
    if (run.is_paused) Add(NodeStep::kResume, 0, "resume the node of");
    const Entry* entry = PodOf(world_, run);
    if (entry == nullptr) return;  // The Pod is already deleted.
    if (run.lost_at_ms != 0) {
      const api::Pod& pod = entry->object->As<api::Pod>();
      if (context_.rules.unready_pods && !HasEnded(pod) && !IsMarkedUnready(pod))
        Add(NodeStep::kMarkPod, 0, "mark unreachable");
      if (context_.rules.nodes_stay_lost) return;
      return OfferAfterwards(run, pod);
    }
    if (run.state == RunState::kEnded || run.mislaid) return;
    if (context_.rules.paused_nodes && !run.is_paused &&
        context_.process.StatementsLeft(world_, run) > 0) {
      Add(NodeStep::kPause, 1, "pause the node of");
    }
    if (!context_.rules.lost_nodes) return;

    const OperationTruth* operation = OperationOf(world_, run.operation_id);
    if (operation != nullptr && operation->repeated && !context_.rules.faults_in_retries) return;
    Add(NodeStep::kPartition, 1, "lose the node of");
    Add(NodeStep::kCrash, 1, "lose the node and the executor of");
  }

 private:
  void OfferAfterwards(const PodRun& run, const api::Pod& pod) {
    if (MayReconnect(world_, run)) Add(NodeStep::kReconnect, 1, "reconnect the node of");
    if (world_.now_ms < NodeForgottenAtMs(run)) return;
    if (!HasEnded(pod)) return Add(NodeStep::kFailPod, 0, "fail unreachable");
    const bool awaits_only_finalizers = pod.metadata().deletion_timestamp_ms() != 0 &&
                                        pod.metadata().deletion_grace_period_seconds() == 0;
    if (!awaits_only_finalizers) Add(NodeStep::kDeletePod, 0, "delete unreachable");
  }

  void Add(NodeStep::Mode mode, int32_t cost, absl::string_view verb) {
    OfferStep(steps_,
              {.action = NodeStep{mode},
               .target = key_,
               .cost = cost,
               .may_be_delayed = mode == NodeStep::kResume},
              absl::StrCat(verb, " ", api::ShortName(key_)));
  }

  const KubeContext& context_;
  const World& world_;
  std::vector<WorldStep>& steps_;
  api::Key key_;
};

void Lose(const KubeContext& context, World& world, const std::string& uid, bool executor_dies) {
  EditRun(world, uid)->lost_at_ms = world.now_ms;
  world.logs.Edit(uid).unreadable = true;
  if (OperationTruth* operation = EditOperation(world, RunOf(world, uid)->operation_id)) {
    operation->disturbed = true;
  }
  if (!executor_dies) return;
  EndContainer(context, world, uid,
               {.cause = ExitCause::kKilled, .output = Output::kNone, .disturbed = true});
}

void Reconnect(const ApiServer& server, World& world, const std::string& uid) {
  SetUnready(server, world, PodOf(world, *RunOf(world, uid))->object->key, false);
  EditRun(world, uid)->lost_at_ms = 0;
  world.logs.Edit(uid).unreadable = false;
}

void PauseNode(const KubeContext& context, World& world, const std::string& uid) {
  context.process.Advance(world, uid, 0);
  Lose(context, world, uid, /*executor_dies=*/false);
  EditRun(world, uid)->is_paused = true;
}

// An overdue process races with its own timer: it can send SQL until the clock next advances.
void ResumeNode(const ApiServer& server, World& world, const std::string& uid) {
  EditRun(world, uid)->is_paused = false;
  if (MayReconnect(world, *RunOf(world, uid))) Reconnect(server, world, uid);
}

}  // namespace

bool IsMarkedUnready(const api::Pod& pod) {
  return std::ranges::any_of(pod.status().conditions(), [](const api::PodCondition& condition) {
    return condition.type() == api::condition::kReady;
  });
}

void OfferNodeSteps(const KubeContext& context, const World& world, std::vector<WorldStep>& steps) {
  NodeOffers offers(context, world, steps);
  for (const Cow<PodRun>& run : world.runs) offers.Offer(*run);
}

void TakeNodeStep(const KubeContext& context, World& world, const WorldStep& step) {
  const ApiServer& server = context.server;
  const std::string uid = RunUidOf(world, step.target);
  if (step.Is(NodeStep::kPartition) || step.Is(NodeStep::kCrash)) {
    return Lose(context, world, uid, step.Is(NodeStep::kCrash));
  }
  if (step.Is(NodeStep::kReconnect)) return Reconnect(server, world, uid);
  if (step.Is(NodeStep::kPause)) return PauseNode(context, world, uid);
  if (step.Is(NodeStep::kResume)) return ResumeNode(server, world, uid);
  if (step.Is(NodeStep::kMarkPod)) return SetUnready(server, world, step.target, true);
  if (step.Is(NodeStep::kFailPod))
    return FailPod(server, world, step.target, api::reason::kNodeLost);
  // Like the Pod garbage collector, delete without a grace period.
  Delete(server, world, kKubelet, step.target);
  RemoveEndedPods(server, world);
}

}  // namespace sim
