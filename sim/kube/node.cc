#include "sim/kube/node.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/kind.h"
#include "sim/kube/kubelet.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

constexpr char kNodeLost[] = "NodeLost";

class NodeOffers {
 public:
  NodeOffers(const KubeContext& context, const World& world, std::vector<WorldStep>& steps)
      : context_(context), world_(world), steps_(steps) {}

  void Offer(const PodRun& run) {
    const Entry* entry = PodOf(world_, run);
    if (entry == nullptr) return;  // The Pod is already deleted.
    key_ = entry->object->key;
    if (run.lost_at_ms != 0) {
      if (context_.rules.nodes_stay_lost) return;
      return OfferAfterwards(run, entry->object->As<api::Pod>());
    }
    if (!context_.rules.lost_nodes || run.state == RunState::kEnded || run.mislaid) return;
    // Inject only into the first attempt. Retries behave the same under other names.
    const OperationTruth* operation = OperationOf(world_, run.operation_id);
    if (operation != nullptr && operation->repeated) return;
    Add(NodeStep::kPartition, 1, "lose the node of");
    Add(NodeStep::kCrash, 1, "lose the node and the executor of");
  }

 private:
  void OfferAfterwards(const PodRun& run, const api::Pod& pod) {
    const bool alive = run.state != RunState::kEnded;
    if (alive && pod.metadata().deletion_timestamp_ms() == 0 && !HasEnded(pod)) {
      Add(NodeStep::kReconnect, 1, "reconnect the node of");
    }
    if (world_.now_ms < NodeForgottenAtMs(run)) return;
    if (!HasEnded(pod)) return Add(NodeStep::kFailPod, 0, "fail unreachable");
    Add(NodeStep::kDeletePod, 0, "delete unreachable");
  }

  void Add(NodeStep::Mode mode, int32_t cost, absl::string_view verb) {
    OfferStep(steps_, {.action = NodeStep{mode}, .target = key_, .cost = cost},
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

}  // namespace

void OfferNodeSteps(const KubeContext& context, const World& world, std::vector<WorldStep>& steps) {
  NodeOffers offers(context, world, steps);
  for (const Cow<PodRun>& run : world.runs) offers.Offer(*run);
}

void TakeNodeStep(const KubeContext& context, World& world, const WorldStep& step) {
  const ApiServer& server = context.server;
  const Entry* entry = world.Find(step.target);
  STOPGAP_CHECK(entry != nullptr, "the step's Pod does not exist");
  const std::string uid = entry->object->As<api::Pod>().metadata().uid();
  if (step.Is(NodeStep::kPartition) || step.Is(NodeStep::kCrash)) {
    return Lose(context, world, uid, step.Is(NodeStep::kCrash));
  }
  if (step.Is(NodeStep::kReconnect)) {
    EditRun(world, uid)->lost_at_ms = 0;
    world.logs.Edit(uid).unreadable = false;
    return;
  }
  if (step.Is(NodeStep::kFailPod)) return FailPod(server, world, step.target, kNodeLost);
  // Like the Pod garbage collector, delete without a grace period.
  Delete(server, world, kKubelet, step.target);
  RemoveEndedPods(server, world);
}

}  // namespace sim
