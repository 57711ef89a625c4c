#include "try/search/walk.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/hash.h"
#include "try/faults/selection.h"
#include "try/search/order.h"

namespace try_ {
namespace {

constexpr int kFaultsMin = 2, kFaultsMax = 4;

// Returns an index with a probability in proportion to its weight, of which one must be positive.
size_t Draw(const std::vector<uint64_t>& weights, base::Random& random) {
  uint64_t left = random.Below(std::ranges::fold_left(weights, uint64_t{0}, std::plus()));
  size_t index = 0;
  while (left >= weights[index]) left -= weights[index++];
  return index;
}

// A controller need not recover from these, so no requirement holds after them.
bool IsExcusable(const FaultAction* action) {
  return action->edits_children || action->distorts_state || action->removes_inputs;
}

}  // namespace

PlannerOptions OptionsOfWalks(PlannerOptions options) {
  std::vector<std::string> selected;
  for (const FaultAction* action : kFaultActions) {
    if (IsSelected(*action, options)) selected.emplace_back(action->name);
  }
  if (!selected.empty()) options.faults = std::move(selected);
  options.thorough = options.combines_all = true;
  return options;
}

Walk::Walk(uint64_t seed, uint32_t number, const RunRecord& reference, const Planner& planner)
    : planner_(&planner),
      last_(&reference),
      number_(number),
      random_(base::Hasher().Int(seed).Int(number).Finish().lo),
      actions_(planner.ActionsFor(reference)),
      length_(random_.Between(kFaultsMin, kFaultsMax)) {
  for (const WriteRecord& write : reference.writes) usual_.insert(GroupOf(write));
  std::erase_if(actions_, IsExcusable);
  // Few actions meet each other more often. An action with more turns is left out less often.
  const int percent = random_.OneOf({10, 25, 50});
  std::vector<const FaultAction*> subset = actions_;
  std::erase_if(subset, [&](const FaultAction* action) {
    return !random_.Percent(action->turns > 1 ? 60 : percent);
  });
  if (!subset.empty()) actions_ = std::move(subset);
}

// A step that a fault takes back is compared with that same step, so none may come early.
bool Walk::MayAdd(const FaultAction& action) const {
  const RunRequest& request = last_->request;
  if (&action == &kEarlyStep) return FaultThat(&FaultAction::undoes_step, request) == nullptr;
  return !action.undoes_step ||
         !std::ranges::contains(request.faults, kEarlyStep.name, &Fault::action);
}

// Prefers a risky write, one that only a recovery makes, and a moment soon after the last fault.
uint64_t Walk::WeightOf(const RunRequest& request, const PlanInput& input) const {
  constexpr uint64_t kScale = 1024, kNearWrites = 4;
  const Trigger& trigger = request.faults.at(last_->request.faults.size()).trigger();
  const Position at = FurtherPositionOf(trigger, *last_, input.targets).value_or(Position());
  Risk risk = Risk::kMedium;
  if (trigger.has_write() && trigger.moment() != Trigger::AT_RESTART && at.writes() > 0) {
    const WriteRecord& write = last_->writes[at.writes() - 1];
    const bool is_new = write.by() == WriteRecord::CONTROLLER && !usual_.contains(GroupOf(write));
    risk = is_new ? Risk::kHighest : RiskOfWrite(*last_, at.writes() - 1, input.snapshots);
  }
  const uint64_t weight = kScale << 2 * std::to_underlying(risk);
  if (last_->request.faults.empty()) return weight;
  const uint32_t from = AfterLastFault(*last_).writes();
  return 1 + weight / (1 + (std::max(at.writes(), from) - from) / kNearWrites);
}

std::optional<RunRequest> Walk::Next() {
  if (CountIndependent(last_->request) >= length_ || draws_++ == 2 * length_) return std::nullopt;
  const PlanInput input = planner_->WithAllStops(*last_);
  std::vector<const FaultAction*> left = actions_;
  // A walk has at least one fault, even if none of its subset applies.
  for (const bool is_subset : {true, false}) {
    std::erase_if(left, [&](const auto* one) { return IsExcusable(one) || !MayAdd(*one); });
    while (!left.empty()) {
      std::vector<uint64_t> weights;
      for (const FaultAction* action : left) {
        const bool is_used =
            std::ranges::contains(last_->request.faults, action->name, &Fault::action);
        weights.push_back((action->turns > 1 ? 2 : 1) * (is_used ? 1 : 4));
      }
      const auto action = left.begin() + Draw(weights, random_);
      std::vector<RunRequest> requests = ExtensionsBy(**action, input);
      left.erase(action);
      if (requests.empty()) continue;
      weights.clear();
      for (const RunRequest& request : requests) weights.push_back(WeightOf(request, input));
      RunRequest& drawn = requests[Draw(weights, random_)];
      drawn.walk = number_;
      return std::move(drawn);
    }
    if (!is_subset || !last_->request.faults.empty()) break;
    left = planner_->ActionsFor(*last_);
  }
  return std::nullopt;
}

}  // namespace try_
