#include "try/faults/action.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

std::string PodLabelOf(const Fault& fault) {
  if (fault.pod_index() == 0) return fault.pod();
  return absl::StrCat(fault.pod(), " (the ", Ordinal(fault.pod_index() + 1), ")");
}

// Replaces the variables of FaultAction::description. The caller has removed a quoted write.
std::string Expanded(absl::string_view text, const Fault& fault) {
  return absl::StrReplaceAll(
      text, {{"$steps", fault.step_labels()},
             {"$stage",
              StepOf(fault) == 0 ? "of the first start" : absl::StrCat("of step ", StepOf(fault))},
             {"$kind", TargetKindOf(fault)},
             {"$pod", PodLabelOf(fault)},
             {"$container", fault.container()},
             {"$call", fault.call()},
             {"$write",
              StepOf(fault) == 0 ? "the first convergence" : absl::StrCat("step ", StepOf(fault))},
             {"$code", fault.code() == 0 ? "" : absl::StrCat(" with HTTP ", fault.code())},
             {"$duration", absl::FormatDuration(absl::Seconds(fault.seconds()))}});
}

std::string TemplateOf(const Fault& fault) {
  const FaultAction& action = ActionOf(fault);
  return action.describe != nullptr ? action.describe(fault) : action.description;
}

Clause ClauseFrom(const std::string& text, const Fault& fault) {
  if (fault.order() != 0)
    return {Expanded(text, fault) + " (order ", absl::StrCat(fault.order()), ")"};
  const std::vector<std::string> parts = absl::StrSplit(text, "$write");
  const bool quotes_write = parts.size() > 1 && fault.trigger().has_write();
  if (!quotes_write) return {Expanded(text, fault)};
  return {Expanded(parts[0], fault), "\"" + LabelOf(fault.trigger().write()) + "\"",
          Expanded(parts[1], fault)};
}

}  // namespace

Fault FaultAction::At(const Trigger& trigger) const {
  Fault fault;
  fault.set_action(name);
  *fault.mutable_trigger() = trigger;
  return fault;
}

size_t RankOf(absl::string_view name) {
  const auto has_name = [&](const FaultAction* action) { return action->name == name; };
  return absl::c_find_if(kFaultActions, has_name) - kFaultActions.begin();
}

const FaultAction* FindAction(absl::string_view name) {
  if (name == kUpgrade.name) return &kUpgrade;
  const size_t rank = RankOf(name);
  return rank < kFaultActions.size() ? kFaultActions[rank] : nullptr;
}

const FaultAction& ActionOf(const Fault& fault) {
  static constexpr FaultAction kNoAction = {.name = "", .family = {}, .description = ""};
  if (fault.action().empty()) return kNoAction;
  const FaultAction* action = FindAction(fault.action());
  STOPGAP_CHECK(action != nullptr, "a fault has an unknown action");
  return action == &kLostResponse && !fault.pod().empty() ? kLostResponseOfPod : *action;
}

std::string MissingPartOf(const Fault& fault, bool is_holder) {
  const FaultAction& action = ActionOf(fault);
  const Trigger::Moment moment = fault.trigger().moment();
  const bool is_at_write = moment == Trigger::BEFORE_WRITE || moment == Trigger::AFTER_WRITE;
  const bool acts_on_write = (action.fails_write && fault.call().empty()) || action.edits_children;
  if (&action == &kDerivedEdit && fault.edit().patch().empty()) return "edit";
  if (acts_on_write && !is_at_write) return "moment BEFORE_WRITE or AFTER_WRITE";
  const std::string text =
      is_holder && action.with_step != nullptr ? action.with_step : TemplateOf(fault);
  if (absl::StrContains(text, "$pod") && fault.pod().empty()) return "pod";
  if (absl::StrContains(text, "$container") && fault.container().empty()) return "container";
  if (absl::StrContains(text, "$kind") && fault.group_kind().empty()) return "group_kind";
  return "";
}

Clause ClauseOf(const Fault& fault) {
  // An edit quotes the user's text, in which "$" is no variable.
  return fault.has_edit() ? Clause{TemplateOf(fault)} : ClauseFrom(TemplateOf(fault), fault);
}

std::string Describe(const Fault& fault) { return ClauseOf(fault).Text(); }

Clause ClauseOf(const Fault& holder, const Fault& step) {
  const char* text = ActionOf(holder).with_step;
  STOPGAP_CHECK(text != nullptr, "the fault cannot hold up the controller");
  Fault both = holder;
  both.set_step_labels(step.step_labels());
  return ClauseFrom(text, both);
}

}  // namespace try_
